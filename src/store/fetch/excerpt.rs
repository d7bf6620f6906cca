//! Range reads: only the index of a long MP4 file and the packets that a composition uses. The server reads just the
//! headers of the top-level boxes; a sandboxed worker parses the index. The first request is a plain download, which
//! pauses while the ranges are read. Whenever anything is amiss, it resumes.

use std::ops::Range;
use std::path::Path;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use framelane_types::{Digest, EXCERPT_MAGIC, ObjectRef};
use futures::StreamExt as _;
use futures::future::BoxFuture;
use tokio::sync::oneshot;
use tokio_util::io::ReaderStream;

use super::answer::Answer;
use super::download::{Download, Downloaded};
use super::progress::Meter;
use super::{FetchError, Fetcher, Requester, Scratch, share};
use crate::blocks::BlockIndex;
use crate::sha256::Sha256;
use crate::source_cache::Pinned;
use crate::{BulkFile, Purpose, digest, keys};

/// Smaller files are fetched whole.
pub const MIN_EXCERPTED: u64 = 8 << 20;
const HEAD: u64 = Paused::HEAD as u64;
/// The first range request. These bytes are known, so it also exposes a server that sends other ones.
const TRIAL: Range<u64> = 1000..5000;
/// A server that handles one request at a time never responds while the download is open.
pub(super) const TRIAL_TIMEOUT: Duration = Duration::from_secs(3);
/// The most bytes in one request.
const CHUNK: u64 = 8 << 20;
/// A file with more top-level boxes is fragmented.
const MAX_BOXES: usize = 16;
/// The first keyframe, the spans, and the check that nothing is missing.
const ROUNDS: usize = 3;
const MAX_RANGES: usize = 4096;
/// Concurrent requests to the store for one range.
const CONCURRENT_CHUNKS: usize = 3;

/// What is wanted of a source.
pub trait Wanted: Sync {
    /// Equal for equal spans.
    fn digest(&self) -> Digest;
    /// The byte ranges that an excerpt lacks. `None`: the whole file is needed.
    fn missing<'a>(&'a self, excerpt: &'a Path) -> BoxFuture<'a, Option<Vec<Range<u64>>>>;

    /// Whether a finished excerpt has to be checked, which parses its index again. If not, its reader falls back by itself.
    fn needs_check(&self) -> bool;
}

/// A download that waits after its first bytes, until this is dropped.
pub(super) struct Paused {
    answer: Answer,
    /// Of the whole file.
    length: u64,
    head: Vec<u8>,
    _resume: oneshot::Sender<()>,
}

impl Paused {
    /// The bytes that every excerpt starts with.
    pub(super) const HEAD: usize = 64 << 10;

    /// Whether the file is large enough, and its version can be named in `If-Range`.
    pub(super) fn suits(answer: &Answer, length: u64) -> bool {
        let is_strong = answer
            .etag
            .as_ref()
            .is_some_and(|etag| !etag.starts_with("W/"));
        length >= MIN_EXCERPTED && is_strong && answer.is_reusable
    }

    /// Also returns what the download waits for.
    pub(super) fn new(
        answer: Answer,
        length: u64,
        mut head: Vec<u8>,
    ) -> (Self, oneshot::Receiver<()>) {
        let (resume, resumed) = oneshot::channel();
        head.truncate(Self::HEAD);
        (
            Self {
                answer,
                length,
                head,
                _resume: resume,
            },
            resumed,
        )
    }
}

enum Origin<'a> {
    /// The response to the first request.
    Url(&'a Answer),
    Object(&'a ObjectRef, &'a BlockIndex),
}

/// Writes one excerpt.
struct Builder<'a> {
    fetcher: &'a Fetcher,
    origin: Origin<'a>,
    length: u64,
    /// The first bytes, which need no further request.
    head: Vec<u8>,
    scratch: &'a Path,
    meter: &'a dyn Meter,
}

/// The key of a URL's latest excerpt among the validators.
fn record(url: &str) -> String {
    format!("excerpt {url}")
}

impl Fetcher {
    /// Like [`Self::fetch`], but only an excerpt if little is `wanted`. Also returns the source's identity in cache keys,
    /// which does not depend on the ranges.
    ///
    /// # Errors
    /// [`FetchError`], after all retries.
    pub async fn fetch_wanted(
        &self,
        requester: Requester<'_>,
        url: &str,
        wanted: Option<&dyn Wanted>,
        scratch: &Path,
        progress: &AtomicU64,
    ) -> Result<(ObjectRef, Digest), FetchError> {
        let (admitted, mut object) = (self.guard.admit(url)?, None);
        if let Some(wanted) = wanted.filter(|_| share::direct(&admitted).is_none()) {
            let _turn = self.turn(requester, &admitted, progress).await?;
            let mut download = self.download(admitted, None, progress);
            download.patience = requester.patience;
            object = self
                .fetch_ranges((url, download), wanted, scratch, progress)
                .await?;
        }
        let object = match object {
            Some((excerpt, Some(identity))) => return Ok((excerpt, identity)),
            Some((whole, None)) => whole,
            None => self.fetch(requester, url, None, scratch, progress).await?,
        };
        // An edit that outgrows its excerpts keeps its cache keys.
        let whole = self
            .validators
            .get(url)
            .filter(|whole| whole.object == object);
        let excerpt = self
            .validators
            .get(&record(url))
            .filter(|excerpt| whole.is_some_and(|whole| whole.is_version_of(excerpt)));
        let identity = excerpt
            .and_then(|known| known.excerpt)
            .map_or(object.sha256, |(identity, _)| identity);
        Ok((object, identity))
    }

    /// An excerpt with its identity, or the whole file. `None`: the cached file was evicted meanwhile.
    async fn fetch_ranges(
        &self,
        (url, mut download): (&str, Download<'_>),
        wanted: &dyn Wanted,
        scratch: &Path,
        meter: &dyn Meter,
    ) -> Result<Option<(ObjectRef, Option<Digest>)>, FetchError> {
        let excerpt = self.validators.get(&record(url));
        let excerpt = excerpt.filter(|known| {
            known
                .excerpt
                .is_some_and(|(_, spans)| spans == wanted.digest())
        });
        let mut known = None;
        for candidate in [excerpt, self.validators.get(url)].into_iter().flatten() {
            if self.store.head(&candidate.object.key).await? == Some(candidate.object.size) {
                known = Some(candidate);
            }
        }
        let file = Scratch::within(scratch);
        let (pause, paused) = oneshot::channel();
        download.pause = Some(pause).into();
        let excerpt = async {
            self.store_excerpt(url, &paused.await.ok()?, wanted, scratch, meter)
                .await
        };
        let whole = Box::pin(download.run(&file.0, known.as_ref()));
        let downloaded = tokio::select! {
            downloaded = self.relaying(None, &file.0, meter, whole) => downloaded?,
            Some((object, identity)) = Box::pin(excerpt) => return Ok(Some((object, Some(identity)))),
        };
        Ok(match (downloaded, known) {
            (Downloaded::Body(body), _) => Some((self.keep(url, &body, &file, meter).await?, None)),
            (Downloaded::Unchanged, Some(known)) if self.holds(&known.object).await? => {
                Some((known.object, known.excerpt.map(|(identity, _)| identity)))
            }
            (Downloaded::Unchanged, _) => None,
        })
    }

    /// Reads and stores an excerpt instead of a download, and returns it with its identity.
    async fn store_excerpt(
        &self,
        url: &str,
        download: &Paused,
        wanted: &dyn Wanted,
        scratch: &Path,
        meter: &dyn Meter,
    ) -> Option<(ObjectRef, Digest)> {
        let Paused {
            answer,
            length,
            head,
            ..
        } = download;
        let builder = Builder {
            fetcher: self,
            origin: Origin::Url(answer),
            length: *length,
            head: head.clone(),
            scratch,
            meter,
        };
        let file = Scratch::within(scratch);
        let (excerpt, index) = builder.build(wanted, &file.0).await?;
        let etag = answer.etag.as_ref()?;
        let identity = digest(format!("{}\n{etag}\n{length}\n{index}", answer.url).as_bytes());
        let object = self.put(None, excerpt, &file.0, meter).await.ok()?;
        self.validators.store_excerpt(
            &record(url),
            answer,
            &object,
            Some((identity, wanted.digest())),
        );
        Some((object, identity))
    }

    /// Reads an excerpt of a stored source into the node's source cache, and not into the store. `None`: the whole is needed.
    /// It starts from the excerpt `base` if there is one.
    pub async fn cache_excerpt(
        &self,
        object: &ObjectRef,
        index: &BlockIndex,
        base: Option<&Path>,
        wanted: &dyn Wanted,
        scratch: &Path,
        progress: &AtomicU64,
    ) -> Option<(ObjectRef, Pinned)> {
        let cache = self.cache.as_ref()?;
        let file = Scratch::within(scratch);
        let mut builder = Builder {
            fetcher: self,
            origin: Origin::Object(object, index),
            length: index.length,
            head: Vec::new(),
            scratch,
            meter: progress,
        };
        let (sha256, size) = if let Some(base) = base {
            builder.extend(base, wanted, &file.0).await?
        } else {
            builder.head = builder.read(&(0..HEAD.min(index.length))).await?;
            builder.build(wanted, &file.0).await?.0
        };
        let (excerpt, pinned) = (
            ObjectRef {
                key: keys::source(sha256),
                sha256,
                size,
            },
            cache.pin(sha256),
        );
        cache.adopt(&excerpt, &file.0);
        cache.has(&excerpt).then_some((excerpt, pinned))
    }
}

pub(super) fn content_range(range: &Range<u64>, length: u64) -> String {
    format!(
        "bytes {}-{}/{length}",
        range.start,
        range.end.saturating_sub(1)
    )
}

impl Builder<'_> {
    /// The excerpt's digest and length, and the digest of the `moov` box.
    async fn build(&self, wanted: &dyn Wanted, path: &Path) -> Option<((Digest, u64), Digest)> {
        self.head.get(4..8).filter(|kind| *kind == b"ftyp")?;
        if let Origin::Url(_) = self.origin {
            let received = tokio::time::timeout(TRIAL_TIMEOUT, self.request(&TRIAL))
                .await
                .ok()??;
            self.read(&TRIAL).await.filter(|known| *known == received)?;
        }
        let mut file = BulkFile::create(path).ok()?;
        file.append(&[EXCERPT_MAGIC, self.length.to_be_bytes()].concat())
            .await
            .ok()?;
        self.add(&mut file, 0..self.head.len() as u64, None).await?;
        let index = self.add_index(&mut file).await?;
        for _ in 0..ROUNDS {
            let written = file.finish().await.ok()?;
            let ranges = wanted.missing(path).await?;
            if ranges.is_empty() {
                return Some((written, index));
            }
            self.add_all(&mut file, ranges).await?;
        }
        None
    }

    /// Writes `base` and what it lacks. Returns the digest and length.
    async fn extend(&self, base: &Path, wanted: &dyn Wanted, path: &Path) -> Option<(Digest, u64)> {
        let ranges = wanted.missing(base).await?;
        let mut file = BulkFile::create(path).ok()?;
        let mut known =
            ReaderStream::with_capacity(tokio::fs::File::open(base).await.ok()?, 1 << 20);
        while let Some(bytes) = known.next().await {
            file.append(&bytes.ok()?).await.ok()?;
        }
        self.add_all(&mut file, ranges).await?;
        let written = file.finish().await.ok()?;
        (!wanted.needs_check() || wanted.missing(path).await?.is_empty()).then_some(written)
    }

    /// Appends ranges, unless the excerpt would exceed half of the source.
    async fn add_all(&self, file: &mut BulkFile, mut ranges: Vec<Range<u64>>) -> Option<()> {
        if ranges.len() > MAX_RANGES {
            return None;
        }
        let mut size = self.length;
        if let Origin::Object(object, index) = self.origin {
            size = object.size;
            let parts = ranges
                .into_iter()
                .flat_map(|range| index.stored_parts(range));
            ranges = parts.map(|(part, _)| part).take(2 * MAX_RANGES).collect();
        }
        let total = ranges.iter().try_fold(file.length(), |total, range| {
            total.checked_add(range.end.checked_sub(range.start)?)
        })?;
        if total > size / 2 {
            return None;
        }
        for range in ranges {
            self.add(file, range, None).await?;
        }
        Some(())
    }

    /// Adds the headers of the top-level boxes and the `moov` box, whose digest it returns.
    async fn add_index(&self, file: &mut BulkFile) -> Option<Digest> {
        let (mut offset, mut index) = (0, None);
        for _ in 0..MAX_BOXES {
            let header = self
                .add(file, offset..self.length.min(offset + 16), None)
                .await?;
            let size = match u32::from_be_bytes(*header.first_chunk()?) {
                0 => self.length - offset,
                1 => u64::from_be_bytes(*header.get(8..)?.first_chunk()?),
                size => size.into(),
            };
            let end = offset
                .checked_add(size)
                .filter(|end| size >= 8 && *end <= self.length)?;
            match header.get(4..8)? {
                b"moov" if index.is_none() && size <= self.length / 2 => {
                    self.add(file, offset..end, Some(index.insert(Sha256::default())))
                        .await?;
                }
                b"moov" | b"moof" => return None,
                _ => {}
            }
            if end == self.length {
                return index.map(Sha256::finish);
            }
            offset = end;
        }
        None
    }

    /// Appends a range to the excerpt, and returns its last chunk.
    async fn add(
        &self,
        file: &mut BulkFile,
        range: Range<u64>,
        mut hasher: Option<&mut Sha256>,
    ) -> Option<Vec<u8>> {
        file.append(
            [range.start, range.end - range.start]
                .map(u64::to_be_bytes)
                .as_flattened(),
        )
        .await
        .ok()?;
        let mut bytes = Vec::new();
        let end = range.end;
        let starts = futures::stream::iter(range.step_by(usize::try_from(CHUNK).ok()?));
        let reads = starts.map(|start| async move {
            self.read(&(start..end.min(start.saturating_add(CHUNK))))
                .await
        });
        let mut chunks = reads.buffered(match self.origin {
            Origin::Url(_) => 1,
            Origin::Object(..) => CONCURRENT_CHUNKS,
        });
        while let Some(chunk) = chunks.next().await {
            bytes = chunk?;
            if let Some(marks) = &self.fetcher.marks {
                marks.admit(Purpose::Source, bytes.len() as u64).ok()?;
            }
            if let Some(hasher) = &mut hasher {
                hasher.update(&bytes);
            }
            file.append(&bytes).await.ok()?;
        }
        Some(bytes)
    }

    /// Exactly these bytes, of the same version of the file as the first ones.
    async fn read(&self, range: &Range<u64>) -> Option<Vec<u8>> {
        if let Some(bytes) = self
            .head
            .get(usize::try_from(range.start).ok()?..usize::try_from(range.end).ok()?)
        {
            return Some(bytes.to_vec());
        }
        self.request(range).await
    }

    async fn request(&self, range: &Range<u64>) -> Option<Vec<u8>> {
        let bytes = match self.origin {
            Origin::Url(first) => {
                let (file, mut download) = (
                    Scratch::within(self.scratch),
                    self.fetcher.download(first.url.clone(), None, self.meter),
                );
                download.range = Some((range.clone(), first.etag.clone()));
                let Ok(Downloaded::Body(body)) = download.run(&file.0, None).await else {
                    return None;
                };
                // Some servers ignore `If-Range`.
                let is_same = (&body.answer.url, &body.answer.etag) == (&first.url, &first.etag);
                body.part
                    .filter(|part| is_same && *part == content_range(range, self.length))?;
                super::read_head(&file.0, CHUNK + 1).await.ok()?
            }
            Origin::Object(object, index) => {
                self.meter.waiting();
                let read = index
                    .read(&*self.fetcher.store, object, range.clone())
                    .await;
                read.inspect_err(|error| tracing::warn!(%error, "failed to read a range; reading the whole source")).ok()?
            }
        };
        (bytes.len() as u64 == range.end - range.start).then_some(bytes)
    }
}
