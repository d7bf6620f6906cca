//! Downloads the playlists, keys and segments of one import.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use base64::Engine as _;
use futures::{StreamExt as _, stream};
use url::Url;

use super::playlist::{Media, Resource};
use super::track::{Arrived, Track};
use super::unsupported;
use crate::fetch::cookies::Jar;
use crate::fetch::download::{Body, Downloaded};
use crate::fetch::progress::Meter;
use crate::fetch::{FetchError, Fetcher, UNASKED, read_head};
use crate::landing::blocking;

const KEY_BYTES: usize = 16;
const CONCURRENT_SEGMENTS: usize = 4;

pub(super) struct Session<'a> {
    fetcher: &'a Fetcher,
    directory: &'a Path,
    meter: Cumulative<'a>,
    cookies: Jar,
    /// The bytes of the finished downloads.
    downloaded: AtomicU64,
}

/// What the next segment of a track may use again.
#[derive(Default)]
struct Latest {
    /// The latest key, with its URI.
    key: Option<(Arc<str>, [u8; KEY_BYTES])>,
    /// The URL and size of the whole file that the latest download has left, if its host ignores ranges.
    whole: Option<(Url, u64)>,
}

/// Reports the bytes of all downloads as those of one.
struct Cumulative<'a> {
    meter: &'a dyn Meter,
    received: AtomicU64,
}

impl Meter for Cumulative<'_> {
    fn arrived(&self, more: u64, _so_far: u64) {
        let before = self.received.fetch_add(more, Ordering::Relaxed);
        self.meter.arrived(more, before + more);
    }

    fn waiting(&self) {
        self.meter.waiting();
    }
}

impl<'a> Session<'a> {
    pub(super) fn new(
        fetcher: &'a Fetcher,
        cookies: Jar,
        directory: &'a Path,
        meter: &'a dyn Meter,
    ) -> Self {
        Self {
            fetcher,
            directory,
            meter: Cumulative {
                meter,
                received: AtomicU64::new(0),
            },
            cookies,
            downloaded: AtomicU64::new(0),
        }
    }

    async fn download(
        &self,
        url: &Url,
        range: Option<Range<u64>>,
        file: &Path,
    ) -> Result<Box<Body>, FetchError> {
        let mut download = self.fetcher.download(url.clone(), None, &self.meter);
        download.cookies = self.cookies.clone();
        download.range = range.map(|range| (range, None));
        let Downloaded::Body(body) = Box::pin(download.run(file, None)).await? else {
            return Err(UNASKED);
        };
        self.check_size(self.downloaded.fetch_add(body.size, Ordering::Relaxed) + body.size)?;
        Ok(body)
    }

    fn check_size(&self, bytes: u64) -> Result<(), FetchError> {
        let limit = self.fetcher.limits.bytes;
        if bytes > limit {
            Err(FetchError::TooLarge(limit))
        } else {
            Ok(())
        }
    }

    /// A media playlist's URL after redirects, and its file.
    pub(super) async fn playlist(
        &self,
        base: &Url,
        uri: &str,
    ) -> Result<(Url, PathBuf), FetchError> {
        let file = self.directory.join("playlist");
        let body = self
            .download(&joined(base, uri)?, None, &file)
            .await
            .map_err(|error| about("a media playlist", error))?;
        Ok((body.answer.url, file))
    }

    /// Joins the decrypted segments in the file `name`.
    pub(super) async fn track(
        &self,
        name: &'static str,
        base: &Url,
        media: &Media,
    ) -> Result<Track, FetchError> {
        let mut latest = Latest::default();
        let mut track = Track::new(name, self.directory);
        track.is_rounded = !media.has_decimals;
        let init = media.init.iter().map(|init| (init, None));
        let segments = media.segments.iter().map(|segment| {
            (
                &segment.resource,
                Some((segment.seconds, segment.is_discontinuity)),
            )
        });
        let resources = Vec::from_iter(init.chain(segments));
        // A host that ignores ranges would send its whole file for each one.
        let has_ranges = resources
            .iter()
            .any(|(resource, _)| resource.range.is_some());
        let prefetches = stream::iter(0..resources.len())
            .map(|index| self.prefetch(base, resources[index].0, index));
        let mut prefetches =
            (!has_ranges).then(|| prefetches.buffered(CONCURRENT_SEGMENTS).boxed());
        for &(resource, listed) in &resources {
            let subject = match listed {
                Some(_) => format!("segment {} of its {name}", track.segments.len() + 1),
                None => format!("the EXT-X-MAP of its {name}"),
            };
            let key = self
                .key(base, resource, &mut latest)
                .await
                .map_err(|error| about("its key", error))?;
            let prefetched = match &mut prefetches {
                Some(prefetches) => prefetches.next().await,
                None => None,
            };
            let (file, bytes) = match prefetched {
                Some(Ok(prefetched)) => prefetched,
                Some(Err(error @ FetchError::TooLarge(_))) => return Err(error),
                _ => {
                    // The host may allow only one connection.
                    prefetches = None;
                    let file = self.directory.join("segment");
                    let bytes = self
                        .bytes(
                            &joined(base, &resource.uri)?,
                            resource.range.clone(),
                            &file,
                            &mut latest,
                        )
                        .await
                        .map_err(|error| about(&subject, error))?;
                    (file, bytes)
                }
            };
            let arrived = Arrived {
                file,
                bytes,
                key,
                iv: resource.iv,
                subject,
            };
            track = blocking(move || Ok(track.append(&arrived, listed).map(|()| track))).await??;
            self.meter.waiting();
            self.check_size(track.size())?;
        }
        Ok(track)
    }

    /// Downloads the resource at `index` into a file that no concurrent download has.
    async fn prefetch(
        &self,
        base: &Url,
        resource: &Resource,
        index: usize,
    ) -> Result<(PathBuf, Range<u64>), FetchError> {
        let file = self
            .directory
            .join(format!("segment-{}", index % CONCURRENT_SEGMENTS));
        let body = self
            .download(&joined(base, &resource.uri)?, None, &file)
            .await?;
        Ok((file, 0..body.size))
    }

    /// Where in `file` the resource is.
    async fn bytes(
        &self,
        url: &Url,
        range: Option<Range<u64>>,
        file: &Path,
        latest: &mut Latest,
    ) -> Result<Range<u64>, FetchError> {
        let known = latest.whole.take().filter(|(whole, _)| whole == url);
        if let Some(range) = range.as_ref().filter(|_| known.is_none()) {
            let expected = format!("bytes {}-{}/", range.start, range.end - 1);
            match self.download(url, Some(range.clone()), file).await {
                Ok(body)
                    if body.size == range.end - range.start
                        && body
                            .part
                            .as_ref()
                            .is_some_and(|part| part.starts_with(&expected)) =>
                {
                    return Ok(0..body.size);
                }
                Ok(_) | Err(FetchError::Malformed(_) | FetchError::Refused(_)) => {}
                Err(error) => return Err(error),
            }
        }
        let size = match known {
            Some((_, size)) => size,
            None => self.download(url, None, file).await?.size,
        };
        latest.whole = Some((url.clone(), size));
        match range {
            Some(range) if range.end > size => Err(unsupported(format!(
                "has a byte range up to {}, in a file of {size} bytes",
                range.end
            ))),
            range => Ok(range.unwrap_or(0..size)),
        }
    }

    async fn key(
        &self,
        base: &Url,
        resource: &Resource,
        latest: &mut Latest,
    ) -> Result<Option<[u8; KEY_BYTES]>, FetchError> {
        let Some(uri) = &resource.key else {
            return Ok(None);
        };
        if let Some((_, key)) = latest.key.as_ref().filter(|(known, _)| known == uri) {
            return Ok(Some(*key));
        }
        let bytes = if let Some((_, encoded)) = uri
            .strip_prefix("data:")
            .and_then(|data| data.split_once("base64,"))
        {
            base64::engine::general_purpose::STANDARD
                .decode(encoded)
                .unwrap_or_default()
        } else {
            let file = self.directory.join("key");
            self.download(&joined(base, uri)?, None, &file).await?;
            read_head(&file, KEY_BYTES as u64 + 1).await?
        };
        let key = bytes
            .try_into()
            .map_err(|_| unsupported("names an AES-128 key that is not 16 bytes long"))?;
        latest.key = Some((Arc::clone(uri), key));
        Ok(Some(key))
    }
}

fn joined(base: &Url, uri: &str) -> Result<Url, FetchError> {
    base.join(uri)
        .map_err(|error| unsupported(format!("has an invalid URI: {error}")))
}

/// Names the file that failed. The playlist itself was found.
fn about(subject: &str, error: FetchError) -> FetchError {
    match error {
        FetchError::NotFound(_) | FetchError::Refused(_) => {
            unsupported(format!("lacks {subject}: {error}"))
        }
        _ if error.is_worth_retrying() => FetchError::PlaylistPart {
            subject: subject.to_owned(),
            cause: Box::new(error),
        },
        _ => error,
    }
}
