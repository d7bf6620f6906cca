//! Imports: one URL of any kind becomes one object that compositions may use.

use std::path::Path;

use framelane_types::file_kind::{mistaken, search};
use framelane_types::{AssetId, ObjectRef};
use url::Url;

use super::answer::clean;
use super::download::Downloaded;
use super::error::FetchError;
use super::hls::{self, ListedLength};
use super::progress::{Meter as _, Progress};
use super::sniff::{Sniffed, sniff};
use super::{Fetcher, Scratch, UNASKED};
use crate::landing::blocking;
use crate::{hash_file, moving_file};

const PLAYLISTS_DISABLED: &str =
    "imports of HLS playlists are disabled, because media.yt_dlp is empty";

/// An import that is there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Imported {
    /// Its bytes.
    pub object: ObjectRef,
    /// Their type, found from the bytes alone.
    pub content_type: String,
    /// Its name, where the server or the link gives one.
    pub filename: Option<String>,
}

impl Fetcher {
    /// Imports for `workspace` what a direct link, a share link, an HLS playlist or a web page's address leads
    /// to. Temporary files go into the directory `scratch`. With an `owner`, the object is that asset's alone, and is
    /// never evicted. Also returns the lengths that an HLS playlist lists, for a comparison with the probed one.
    ///
    /// # Errors
    /// [`FetchError`], after all retries.
    pub async fn import(
        &self,
        owner: Option<AssetId>,
        workspace: &str,
        url: &str,
        scratch: &Path,
        progress: &Progress,
    ) -> Result<(Imported, Vec<ListedLength>), FetchError> {
        let given = self.guard.admit(url)?;
        let _turn = self.turn(workspace.into(), &given, progress).await?;
        {
            let file = Scratch::within(scratch);
            let download = self.download(given.clone(), None, progress);
            let Downloaded::Body(body) = self.obtain(owner, download, &file.0, None).await? else {
                return Err(UNASKED);
            };
            let filename = body.answer.filename(&given);
            let head = head_of(&file.0).await?;
            let declared = body.answer.content_type.as_deref();
            match sniff(&head, declared, filename.as_deref().unwrap_or_default()) {
                _ if hls::is_playlist(&head) => {
                    if self.pages.is_none() && !self.imports_playlists {
                        return Err(FetchError::WrongKind(PLAYLISTS_DISABLED));
                    }
                    let directory = tempfile::tempdir_in(scratch)
                        .map_err(|error| FetchError::from_io(&error))?;
                    let work = Box::pin(hls::import(
                        self,
                        &file.0,
                        &body,
                        directory.path(),
                        progress,
                    ));
                    let joined = tokio::time::timeout(self.limits.total, work).await;
                    let (joined, lengths) =
                        joined.map_err(|_| FetchError::TooLong(self.limits.total))??;
                    let title = filename
                        .as_deref()
                        .and_then(|name| Path::new(name).file_stem()?.to_str());
                    let imported = self.import_file(owner, &joined, title, progress).await?;
                    return Ok((imported, lengths));
                }
                Sniffed::Media(content_type) => {
                    let imported = Imported {
                        object: self.put_body(owner, &body, &file.0, progress).await?,
                        content_type: content_type.to_owned(),
                        filename,
                    };
                    return Ok((imported, Vec::new()));
                }
                Sniffed::Other => {
                    return Err(rejection(&head));
                }
                Sniffed::Html => {}
            }
        }
        let imported = self.import_page(owner, &given, scratch, progress).await?;
        Ok((imported, Vec::new()))
    }

    async fn import_page(
        &self,
        owner: Option<AssetId>,
        url: &Url,
        scratch: &Path,
        progress: &Progress,
    ) -> Result<Imported, FetchError> {
        let Some(pages) = &self.pages else {
            return Err(FetchError::Unsupported(
                "the URL returned a web page; importing video pages needs yt-dlp, which is not \
                 installed"
                    .to_owned(),
            ));
        };
        let found = pages
            .download(&self.guard, &self.limits, url, scratch, progress)
            .await?;
        self.import_file(owner, &found.file, found.title.as_deref(), progress)
            .await
    }

    /// Stores the file that a page or a playlist has led to.
    async fn import_file(
        &self,
        owner: Option<AssetId>,
        path: &Path,
        title: Option<&str>,
        progress: &Progress,
    ) -> Result<Imported, FetchError> {
        let head = head_of(path).await?;
        let name = path.file_name().map(|name| name.to_string_lossy());
        let Sniffed::Media(content_type) = sniff(&head, None, &name.unwrap_or_default()) else {
            return Err(rejection(&head));
        };
        let file = path.to_owned();
        let size = tokio::fs::metadata(&file).await;
        let size = size.map_err(|error| FetchError::from_io(&error))?.len();
        if size > self.limits.bytes {
            return Err(FetchError::TooLarge(self.limits.bytes));
        }
        let hashing = blocking(move || Ok(hash_file(&file)?));
        let (sha256, _) = moving_file(size, || progress.waiting(), hashing).await?;
        let extension = path.extension().and_then(|end| end.to_str());
        let filename = title.and_then(|title| {
            // A title is no path: its slashes are part of it.
            clean(&format!(
                "{}.{}",
                title.replace(['/', '\\'], " "),
                extension?
            ))
        });
        Ok(Imported {
            object: self.put(owner, (sha256, size), path, progress).await?,
            content_type: content_type.to_owned(),
            filename,
        })
    }
}

async fn head_of(file: &Path) -> Result<Vec<u8>, FetchError> {
    let file = file.to_owned();
    let head = blocking(move || Ok(search::read_head(&file))).await?;
    head.map_err(|error| FetchError::from_io(&error))
}

fn rejection(head: &[u8]) -> FetchError {
    mistaken(head).map_or(FetchError::NotMedia, FetchError::WrongKind)
}
