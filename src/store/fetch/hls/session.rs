//! Downloads the playlists, keys and segments of one import.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use base64::Engine as _;
use url::{Origin, Url};

use super::playlist::{Media, Resource};
use super::track::{Arrived, Track};
use super::unsupported;
use crate::fetch::answer::Answer;
use crate::fetch::download::{Body, Downloaded};
use crate::fetch::progress::Meter;
use crate::fetch::{FetchError, Fetcher, UNASKED, read_head};
use crate::landing::blocking;

const KEY_BYTES: usize = 16;
const MAX_COOKIES: usize = 32;

pub(super) struct Session<'a> {
    fetcher: &'a Fetcher,
    directory: &'a Path,
    meter: Cumulative<'a>,
    /// The cookies that playlists have set, by name. CDNs authorise segments with them.
    cookies: HashMap<Origin, BTreeMap<String, String>>,
    /// The latest key, with its URI.
    key: Option<(Arc<str>, [u8; KEY_BYTES])>,
    /// The URL and size of the whole file that the latest download has left, if its host ignores ranges.
    whole: Option<(Url, u64)>,
}

/// Reports the bytes of all downloads as those of one.
struct Cumulative<'a> {
    meter: &'a dyn Meter,
    before: u64,
}

impl Meter for Cumulative<'_> {
    fn arrived(&self, more: u64, so_far: u64, _total: Option<u64>) {
        self.meter.arrived(more, self.before + so_far, None);
    }

    fn waiting(&self) {
        self.meter.waiting();
    }
}

impl<'a> Session<'a> {
    pub(super) fn new(
        fetcher: &'a Fetcher,
        first: &Answer,
        directory: &'a Path,
        meter: &'a dyn Meter,
    ) -> Self {
        let mut session = Self {
            fetcher,
            directory,
            meter: Cumulative { meter, before: 0 },
            cookies: HashMap::new(),
            key: None,
            whole: None,
        };
        session.store_cookies(first);
        session
    }

    fn store_cookies(&mut self, answer: &Answer) {
        let jar = self.cookies.entry(answer.url.origin()).or_default();
        for pair in answer.cookies.iter().take(MAX_COOKIES) {
            jar.insert(
                pair.split('=').next().unwrap_or_default().to_owned(),
                pair.clone(),
            );
        }
    }

    async fn download(
        &mut self,
        url: &Url,
        range: Option<Range<u64>>,
        file: &Path,
    ) -> Result<Box<Body>, FetchError> {
        let mut download = self.fetcher.download(url.clone(), None, &self.meter);
        let jar = self
            .cookies
            .get(&url.origin())
            .filter(|jar| !jar.is_empty());
        download.cookies = jar.map(|jar| Vec::from_iter(jar.values().cloned()).join("; "));
        download.range = range.map(|range| (range, None));
        let Downloaded::Body(body) = Box::pin(download.run(file, None)).await? else {
            return Err(UNASKED);
        };
        self.meter.before += body.size;
        self.check_size(self.meter.before)?;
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
        &mut self,
        base: &Url,
        uri: &str,
    ) -> Result<(Url, PathBuf), FetchError> {
        let file = self.directory.join("playlist");
        let body = self
            .download(&joined(base, uri)?, None, &file)
            .await
            .map_err(|error| about("a media playlist", error))?;
        self.store_cookies(&body.answer);
        Ok((body.answer.url, file))
    }

    /// Joins the decrypted segments in the file `name`.
    pub(super) async fn track(
        &mut self,
        name: &'static str,
        base: &Url,
        media: &Media,
    ) -> Result<Track, FetchError> {
        self.key = None;
        let mut track = Track::new(name, self.directory);
        let init = media.init.iter().map(|init| (init, None));
        let segments = media.segments.iter().map(|segment| {
            (
                &segment.resource,
                Some((segment.seconds, segment.is_discontinuity)),
            )
        });
        for (resource, listed) in Vec::from_iter(init.chain(segments)) {
            let subject = match listed {
                Some(_) => format!("segment {} of its {name}", track.segments.len() + 1),
                None => format!("the EXT-X-MAP of its {name}"),
            };
            let key = self
                .key(base, resource)
                .await
                .map_err(|error| about("its key", error))?;
            let file = self.directory.join("segment");
            let bytes = self
                .bytes(&joined(base, &resource.uri)?, resource.range.clone(), &file)
                .await
                .map_err(|error| about(&subject, error))?;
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

    /// Where in `file` the resource is.
    async fn bytes(
        &mut self,
        url: &Url,
        range: Option<Range<u64>>,
        file: &Path,
    ) -> Result<Range<u64>, FetchError> {
        let known = self.whole.take().filter(|(whole, _)| whole == url);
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
        self.whole = Some((url.clone(), size));
        match range {
            Some(range) if range.end > size => Err(unsupported(format!(
                "has a byte range up to {}, in a file of {size} bytes",
                range.end
            ))),
            range => Ok(range.unwrap_or(0..size)),
        }
    }

    async fn key(
        &mut self,
        base: &Url,
        resource: &Resource,
    ) -> Result<Option<[u8; KEY_BYTES]>, FetchError> {
        let Some(uri) = &resource.key else {
            return Ok(None);
        };
        if let Some((_, key)) = self.key.as_ref().filter(|(known, _)| known == uri) {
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
        self.key = Some((Arc::clone(uri), key));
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
        _ if error.is_worth_retrying() => {
            FetchError::Connection(format!("the HLS playlist lacks {subject}: {error}"))
        }
        _ => error,
    }
}
