//! URLs into the store: sources of compositions, named by what is in them, and imports.
//!
//! This is the only place that connects to servers named by clients, and [`Guard`] decides
//! to which. For compositions any bytes are fine here, and probing checks them; the kind
//! of an import is found from its first bytes, because a web page is searched for its video.

mod ahead;
mod answer;
mod cookies;
mod credentials;
mod download;
mod error;
mod excerpt;
mod guard;
mod gzip;
mod hls;
mod import;
mod limits;
mod pace;
mod pages;
mod partial;
mod pauses;
mod progress;
mod relay;
mod retry_after;
pub mod share;
mod sniff;
mod storing;
#[cfg(test)]
mod tests;
mod trim;
mod turns;
mod validators;

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use framelane_types::{AssetId, ObjectKey, ObjectRef, SizeLimit};
use reqwest::Client;
use tokio::io::AsyncReadExt;
use tokio::sync::{Mutex, Semaphore};
use url::Url;

pub use credentials::with_credentials;
pub use error::{FetchError, is_full};
pub use excerpt::{MIN_EXCERPTED, Wanted};
pub use guard::{Forbidden, Guard, Names, NoWay, SystemNames, is_public};
pub use hls::ListedLength;
pub use import::Imported;
pub use limits::FetchLimits;
pub use pages::YtDlp;
pub use pauses::{Patience, Requester, Unfetched};
pub use progress::Progress;
pub use retry_after::retry_after;
pub use sniff::{LOOK, Sniffed, sniff};
pub use trim::Needs;
pub use trim::Undeleted;

use crate::source_cache::SourceCache;
use crate::{Marks, ObjectStore, Purpose, StoreError};
use download::{Body, Download, Downloaded};
use pauses::Pauses;
use progress::Meter;
use share::{Direct, ShareService};
use turns::{Turn, Turns};
use validators::{Known, Validators};

/// Files that are put into the store at one time.
const PUTS: usize = 4;

/// Longest page that is read, in bytes.
const PAGE_BYTES: u64 = 1 << 20;

/// Fetches sources. One per node, shared by its slots.
pub struct Fetcher {
    store: Arc<dyn ObjectStore>,
    client: Client,
    guard: Guard,
    limits: FetchLimits,
    /// Asked for the videos of web pages.
    pages: Option<YtDlp>,
    /// Whether HLS playlists are imported also without `pages`.
    imports_playlists: bool,
    /// The name of the program on `PATH` that remuxes playlists.
    ffmpeg: &'static str,
    /// Stands in for every service of shared files.
    #[cfg(test)]
    service: Option<Url>,
    validators: Validators,
    turns: Turns,
    pauses: Pauses,
    /// Held to where the disk has no room for more.
    marks: Option<Arc<Marks>>,
    /// Gets a link to each download.
    cache: Option<Arc<SourceCache>>,
    /// How long a source stays that nothing needs.
    kept_unused: Duration,
    /// When this process last used which source.
    uses: std::sync::Mutex<HashMap<ObjectKey, Instant>>,
    /// Held while sources are trimmed, and while one that is there is taken into use.
    storing: Mutex<()>,
    /// Files that are put at one time: each takes memory and a share of the way to the store.
    puts: Semaphore,
    /// The same for files that are put while they arrive.
    relays: Semaphore,
}

impl std::fmt::Debug for Fetcher {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Fetcher")
            .field("guard", &self.guard)
            .field("limits", &self.limits)
            .finish_non_exhaustive()
    }
}

impl Fetcher {
    /// A fetcher into `store` that keeps its records of URLs in the file `memory`.
    ///
    /// # Errors
    /// When the TLS library or its trust roots cannot be set up.
    pub fn new(
        store: Arc<dyn ObjectStore>,
        guard: Guard,
        limits: FetchLimits,
        memory: &Path,
    ) -> Result<Self, reqwest::Error> {
        let client = guard
            .client()
            .connect_timeout(limits.connect)
            // Paused downloads fill their stream windows, which must not stall the connection's range requests.
            .http2_initial_connection_window_size(1 << 30)
            .build()?;
        Ok(Self {
            store,
            client,
            guard,
            turns: Turns::new(limits.downloads),
            pauses: Pauses::default(),
            limits,
            pages: None,
            imports_playlists: false,
            ffmpeg: "ffmpeg",
            cache: None,
            #[cfg(test)]
            service: None,
            validators: Validators::open(memory),
            marks: None,
            kept_unused: trim::KEPT_UNUSED,
            uses: std::sync::Mutex::default(),
            storing: Mutex::new(()),
            puts: Semaphore::new(PUTS),
            relays: Semaphore::new(PUTS),
        })
    }

    /// Has imports ask `pages` for the video of a web page. Without, they are unsupported.
    #[must_use]
    pub fn with_pages(mut self, pages: Option<YtDlp>) -> Self {
        self.pages = pages;
        self
    }

    /// Has imports read HLS playlists, which [`Self::with_pages`] enables too.
    #[must_use]
    pub fn with_playlists(mut self, is_enabled: bool) -> Self {
        self.imports_playlists = is_enabled;
        self
    }

    /// Keeps to the marks of the disk that files in the making lie on.
    #[must_use]
    pub fn within(mut self, marks: Arc<Marks>) -> Self {
        self.marks = Some(marks);
        self
    }

    /// Brings what `url` leads to into the store, for `requester`. `progress` counts bytes
    /// received; temporary files go into the directory `scratch`. `limit` is that of the expected kind of file, if it
    /// has its own.
    ///
    /// # Errors
    /// [`FetchError`], after all retries.
    pub async fn fetch(
        &self,
        requester: impl Into<Requester<'_>>,
        url: &str,
        limit: Option<SizeLimit>,
        scratch: &Path,
        progress: &AtomicU64,
    ) -> Result<ObjectRef, FetchError> {
        let admitted = self.guard.admit(url)?;
        let requester = requester.into();
        let _turn = self.turn(requester, &admitted, progress).await?;
        let download = || Download {
            patience: requester.patience,
            ..self.download(admitted.clone(), limit, progress)
        };
        let file = Scratch::within(scratch);
        if let Some(known) = self.validators.get(url) {
            if self.store.head(&known.object.key).await? == Some(known.object.size) {
                let obtained = self.obtain(None, download(), &file.0, Some(&known));
                match obtained.await? {
                    Downloaded::Unchanged if self.holds(&known.object).await? => {
                        return Ok(known.object);
                    }
                    Downloaded::Unchanged => {}
                    Downloaded::Body(body) => {
                        return self.keep(url, &body, &file, progress).await;
                    }
                }
            }
            self.validators.forget(url);
        }
        match self.obtain(None, download(), &file.0, None).await? {
            Downloaded::Body(body) => self.keep(url, &body, &file, progress).await,
            Downloaded::Unchanged => Err(UNASKED),
        }
    }

    /// Keeps downloads in this node's cache, so that it does not read them back from the store.
    #[must_use]
    pub fn caching_in(mut self, cache: Option<Arc<SourceCache>>) -> Self {
        self.cache = cache;
        self
    }

    /// This node's source cache.
    pub fn cache(&self) -> Option<&Arc<SourceCache>> {
        self.cache.as_ref()
    }

    /// Waits for a download's turn, as long as the download itself may take. A paused origin gives none.
    async fn turn(
        &self,
        requester: Requester<'_>,
        url: &Url,
        meter: &dyn Meter,
    ) -> Result<Turn<'_>, FetchError> {
        if let Some(marks) = &self.marks {
            marks.admit(Purpose::Source, 0)?;
        }
        self.pauses.check(requester, url)?;
        let turn = self.turns.wait(requester.workspace, url, meter);
        let turn = tokio::time::timeout(self.limits.total, turn);
        let turn = turn.await.map_err(|_| {
            FetchError::Connection(format!(
                "too many concurrent downloads from this host; all hosts share a limit of {}",
                self.limits.downloads
            ))
        })?;
        self.pauses.check(requester, url)?;
        Ok(turn)
    }

    /// Downloads what a URL means: itself, or the file behind a share link.
    async fn obtain(
        &self,
        owner: Option<AssetId>,
        download: Download<'_>,
        file: &Path,
        known: Option<&Known>,
    ) -> Result<Downloaded, FetchError> {
        let meter = download.meter;
        let limit = download.size_limit;
        let work = async move {
            match share::direct(&download.url) {
                Some(shared) => self.obtain_shared(shared, limit, file, known, meter).await,
                None => download.run(file, known).await,
            }
        };
        self.relaying(owner, file, meter, Box::pin(work)).await
    }

    async fn obtain_shared(
        &self,
        shared: Direct,
        limit: Option<SizeLimit>,
        file: &Path,
        known: Option<&Known>,
        meter: &dyn Meter,
    ) -> Result<Downloaded, FetchError> {
        let service = shared.service;
        let mut download = self.download(self.placed(shared.url), limit, meter);
        // The second is the one that a button on the first's page leads to.
        let mut may_confirm = service == ShareService::GoogleDrive;
        loop {
            let body = match download.run(file, known).await {
                Ok(Downloaded::Body(body)) => body,
                Ok(Downloaded::Unchanged) => return Ok(Downloaded::Unchanged),
                Err(FetchError::Refused(401 | 403)) => {
                    return Err(FetchError::NotShared(service.name()));
                }
                Err(error) => return Err(error),
            };
            let Some(page) = page_in(file, &body).await? else {
                return Ok(Downloaded::Body(body));
            };
            let target = share::confirm(&page, &body.answer.url).filter(|_| may_confirm);
            let Some(target) = target else {
                return Err(share::refusal(service, &page, &body.answer.url));
            };
            may_confirm = false;
            body.cookies.hand_over(&body.answer.url, &target);
            download = self.download(target, limit, meter);
            download.cookies = body.cookies;
        }
    }

    fn download<'a>(
        &'a self,
        url: Url,
        size_limit: Option<SizeLimit>,
        meter: &'a dyn Meter,
    ) -> Download<'a> {
        Download {
            client: &self.client,
            guard: &self.guard,
            limits: &self.limits,
            url,
            size_limit,
            cookies: cookies::Jar::default(),
            range: None,
            patience: Patience::Restarts,
            pause: std::sync::Mutex::default(),
            meter,
            marks: self.marks.as_deref(),
        }
    }

    #[cfg(not(test))]
    fn placed(&self, url: Url) -> Url {
        url
    }

    #[cfg(test)]
    fn placed(&self, mut url: Url) -> Url {
        if let Some(service) = &self.service {
            url.set_scheme(service.scheme()).unwrap();
            url.set_host(service.host_str()).unwrap();
            url.set_port(service.port()).unwrap();
        }
        url
    }

    /// Whether a source is in the store; if so it counts as used now, so that it is not
    /// trimmed while a render that began before this moment needs it.
    async fn holds(&self, object: &ObjectRef) -> Result<bool, FetchError> {
        let _alone = self.storing.lock().await;
        // Long retries under the lock would add up until waiting tasks count as stalled.
        let store = crate::fail_fast(&*self.store);
        if store.head(&object.key).await? != Some(object.size) {
            return Ok(false);
        }
        match store.touch(&object.key).await {
            Ok(()) => {
                self.note_use(&object.key);
                Ok(true)
            }
            // Another process has trimmed it just now.
            Err(StoreError::NotFound(_)) => Ok(false),
            // Storing it again protects it from eviction just as well.
            Err(error) if error.is_outage() => {
                tracing::debug!(%error, key = %object.key, "failed to record a source's use");
                Ok(false)
            }
            Err(error) => Err(error.into()),
        }
    }

    fn note_use(&self, key: &ObjectKey) {
        self.uses().insert(key.clone(), Instant::now());
    }

    fn uses(&self) -> MutexGuard<'_, HashMap<ObjectKey, Instant>> {
        self.uses.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stores what was downloaded and remembers how to ask for it again.
    async fn keep(
        &self,
        url: &str,
        body: &Body,
        file: &Scratch,
        meter: &dyn Meter,
    ) -> Result<ObjectRef, FetchError> {
        let object = self.put_body(None, body, &file.0, meter).await?;
        self.validators.store(url, &body.answer, &object);
        Ok(object)
    }
}

const UNASKED: FetchError = FetchError::Malformed("304 Not Modified for an unconditional request");

/// The text of a download that turned out to be a web page.
async fn page_in(file: &Path, body: &Body) -> Result<Option<String>, FetchError> {
    let head = read_head(file, LOOK as u64).await?;
    let answer = &body.answer;
    if sniff(&head, answer.content_type.as_deref(), answer.url.path()) != Sniffed::Html {
        return Ok(None);
    }
    let page = read_head(file, PAGE_BYTES).await?;
    Ok(Some(String::from_utf8_lossy(&page).into_owned()))
}

async fn read_head(file: &Path, length: u64) -> Result<Vec<u8>, FetchError> {
    let read = async {
        let mut head = Vec::new();
        let file = tokio::fs::File::open(file).await?;
        file.take(length).read_to_end(&mut head).await?;
        Ok(head)
    };
    read.await.map_err(|error| FetchError::from_io(&error))
}

/// A file that is removed when the fetch is over, however it ends.
struct Scratch(PathBuf);

impl Scratch {
    fn within(directory: &Path) -> Self {
        Self(directory.join(format!("fetch-{:016x}", rand::random::<u64>())))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Gone already when the store moved it away.
        let _ = std::fs::remove_file(&self.0);
    }
}
