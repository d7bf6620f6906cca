//! Downloads of large files, resumed and verified.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use reqwest::StatusCode;

use super::hub::{Backoff, Hub, is_refusal};
use crate::cli::progress;
use crate::store::hash_file;

pub(super) const MAIN: &str = "main";

/// A file in a repository of the hub.
pub(super) struct Remote {
    pub(super) repository: String,
    /// A branch or commit.
    pub(super) revision: &'static str,
    pub(super) path: String,
    pub(super) sha256: String,
    pub(super) size: u64,
}

/// The path of a file's content on the hub.
pub(super) fn resolve(repository: &str, path: &str) -> String {
    resolve_at(repository, MAIN, path)
}

fn resolve_at(repository: &str, revision: &str, path: &str) -> String {
    format!("{repository}/resolve/{revision}/{path}")
}

impl Remote {
    /// Takes checksum and size from the listing of the file's folder.
    pub(super) async fn find(hub: &Hub, repository: &str, path: &str) -> anyhow::Result<Self> {
        let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
        let listing = format!("api/models/{repository}/tree/main/{folder}");
        let missing = || format!("failed to find {path} in {repository}");
        let files = hub
            .json(listing.trim_end_matches('/'))
            .await
            .with_context(missing)?;
        let files = files.as_array().with_context(missing)?;
        let file = files
            .iter()
            .find(|file| file["path"] == path)
            .with_context(|| {
                let names = files
                    .iter()
                    .filter_map(|file| file["path"].as_str()?.rsplit('/').next());
                format!(
                    "{}; the folder has: {}",
                    missing(),
                    Vec::from_iter(names).join(", ")
                )
            })?;
        let (sha256, size) = file["lfs"]["oid"]
            .as_str()
            .zip(file["size"].as_u64())
            .with_context(|| format!("the hub lists no checksum for {path}"))?;
        Ok(Self {
            repository: repository.to_owned(),
            revision: MAIN,
            path: path.to_owned(),
            sha256: sha256.to_owned(),
            size,
        })
    }

    /// Downloads to `TARGET.part`, and returns that path.
    pub(super) async fn download(&self, hub: &Hub, target: &Path) -> anyhow::Result<PathBuf> {
        let part = target.with_added_extension("part");
        let size = self.size;
        fs::create_dir_all(target.with_file_name(""))?;
        let mut file = File::options().create(true).append(true).open(&part)?;
        let bar = progress::transfer(&self.path, size, false);
        let mut backoff = Backoff::default();
        let mut reached = file.metadata()?.len();
        while let Some(start) = Some(file.metadata()?.len()).filter(|start| *start < size) {
            let attempt = async {
                let mut response = hub
                    .get(
                        &resolve_at(&self.repository, self.revision, &self.path),
                        start,
                    )
                    .await?;
                if response.status() != StatusCode::PARTIAL_CONTENT {
                    file.set_len(0)?;
                }
                bar.set_position(file.metadata()?.len());
                while let Some(chunk) = response.chunk().await? {
                    file.write_all(&chunk)?;
                    bar.inc(chunk.len() as u64);
                }
                ensure!(file.metadata()?.len() >= size, "the response ended early");
                anyhow::Ok(())
            };
            if let Err(error) = attempt.await {
                if is_refusal(&error) {
                    return Err(error.context(format!("the hub refused {}", self.path)));
                }
                if file.metadata()?.len() > reached {
                    reached = file.metadata()?.len();
                    backoff = Backoff::default();
                }
                backoff
                    .wait(error)
                    .await
                    .context("the download was interrupted; run the command again to resume it")?;
            }
        }
        drop(bar);
        let is_intact = hash_file(&part)?.0.to_string() == self.sha256;
        if !is_intact {
            fs::remove_file(&part)?;
        }
        ensure!(
            is_intact,
            "the SHA-256 of {} is wrong; run the command again",
            self.path
        );
        Ok(part)
    }
}
