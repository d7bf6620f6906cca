//! The node's side of taking in an asset: the bytes of an upload, or of the URL of an import,
//! to one immutable object of its own. Renders use that object and never what a
//! client can still write to.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use cluster::model::{
    Arrival, Asset, AssetKind, Cause, Digest, Failure, Ingested, ObjectKey, ObjectRef,
};
use futures::StreamExt;
use serde::{Deserialize, Serialize};

use super::excerpts::Reader;
use super::{Shared, goes_on, sources, transfer};
use crate::composition::{ContentType, Named as _, Warning, WarningCode};
use crate::failure::{self, FetchFailure};
use crate::media::Report;
use crate::plan::{OwnFile, Probe};
use crate::store::fetch::{ListedLength, Patience, Progress, Requester, Sniffed, Unfetched, sniff};
use crate::store::{BulkFile, Purpose, StoreError, keys, moving_file};
use framelane_types::file_kind::{SUPPORTED, mistaken, search};

/// Time between two looks at how far an import is.
const LOOK_EVERY: Duration = Duration::from_millis(250);

/// What is known of an asset before its file is looked into. Kept by the node while the worker
/// does that.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Taken {
    pub(super) object: ObjectRef,
    pub(super) content_type: String,
    pub(super) filename: Option<String>,
    /// Those of an HLS import.
    lengths: Vec<ListedLength>,
}

impl Taken {
    /// What is reported to the coordinator once the file was probed.
    pub(super) fn probed(self, mut probe: Probe, report: Option<Report>) -> Ingested {
        // A worker's own would be unbounded.
        probe.warnings.clear();
        if let Some(message) = self
            .lengths
            .iter()
            .find_map(|length| length.mismatch(probe.duration?))
        {
            probe.warnings.push(Warning::of(
                "url",
                WarningCode::PlaylistLengthMismatch,
                message,
            ));
        }
        Ingested {
            object: self.object,
            content_type: self.content_type,
            filename: self.filename,
            probe: match report {
                Some(report) => report.bounded().to_json(),
                None => probe.bounded().to_json(),
            },
        }
    }
}

/// Brings an asset's bytes into the store.
pub(super) async fn take_in(
    shared: &Shared,
    asset: &Asset,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<Taken, FetchFailure> {
    match (&asset.arrival, &asset.new.url) {
        (Some(arrival), _) => Ok(upload(shared, asset, arrival, scratch, progress).await?),
        (None, Some(stored)) => match OwnFile::of_import(stored) {
            (_, Some(file)) => Ok(copied(shared, asset, file, scratch, progress).await?),
            (url, None) if asset.id().kind == AssetKind::Probe => {
                Ok(fetched(shared, asset, &url, scratch, progress).await?)
            }
            (url, None) => import(shared, asset, &url, scratch, progress).await,
        },
        (None, None) => Err(failure::engine("the asset has neither an upload nor a URL").into()),
    }
}

async fn import(
    shared: &Shared,
    asset: &Asset,
    url: &str,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<Taken, FetchFailure> {
    let seen = Progress::default();
    let workspace = &asset.new.workspace;
    let importing = shared
        .fetcher
        .import(Some(asset.id()), workspace, url, scratch, &seen);
    let importing = shared.fetcher.pausing(workspace, url, Box::pin(importing));
    tokio::pin!(importing);
    let mut ticks = tokio::time::interval(LOOK_EVERY);
    let mut last = (0, 0);
    let imported = loop {
        tokio::select! {
            done = &mut importing => break done,
            _ = ticks.tick() => {
                let now = (seen.received(), seen.waits());
                // Falls back where a download begins again: any change is a sign of life.
                if now != last {
                    let moved = now.0.abs_diff(last.0).max(1);
                    progress.fetch_add(moved, Ordering::Relaxed);
                    last = now;
                }
            }
        }
    };
    let (imported, lengths) =
        imported.map_err(|unfetched| without_element(&unfetched, "the URL"))?;
    Ok(Taken {
        object: imported.object,
        content_type: imported.content_type,
        filename: asset.new.filename.clone().or(imported.filename),
        lengths,
    })
}

/// An import or a probe of a render's file.
async fn copied(
    shared: &Shared,
    asset: &Asset,
    file: OwnFile,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<Taken, Failure> {
    let owner = Some(asset.id()).filter(|id| id.kind != AssetKind::Probe);
    let copy = transfer::copy_own(shared, owner, &file, None, "the URL", progress).await;
    let object = copy.map_err(|mut failure| {
        failure.path.take_if(|path| *path != Cause::Store.path());
        failure
    })?;
    let local =
        sources::local_file(shared, (&object, None), Reader::Render, scratch, progress).await;
    let (local, _pinned) = local.map_err(|error| failure::of_store(&error))?;
    Ok(Taken {
        content_type: sniffed(&local, None, &file.filename).await?,
        object,
        filename: asset.new.filename.clone().or(Some(file.filename)),
        lengths: Vec::new(),
    })
}

/// A failure that names no element: an asset has none.
fn without_element(unfetched: &Unfetched, subject: &str) -> FetchFailure {
    let mut failed = FetchFailure::new(unfetched, subject);
    failed
        .failure
        .path
        .take_if(|path| *path != Cause::Store.path());
    failed
}

/// A source that is only looked at: fetched as a render's is, neither pages nor share links.
async fn fetched(
    shared: &Shared,
    asset: &Asset,
    url: &str,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<Taken, Failure> {
    let workspace = &asset.new.workspace;
    let requester = Requester {
        workspace,
        patience: Patience::Interactive,
    };
    let download = Box::pin(
        shared
            .fetcher
            .fetch(requester, url, None, scratch, progress),
    );
    let fetched = shared.fetcher.pausing(workspace, url, download).await;
    let object = fetched.map_err(|unfetched| {
        let mut failed = without_element(&unfetched, "source_url");
        // A client is waiting for the response.
        failed.failure.permanent |= failed.retry_after.is_some();
        failed.failure
    })?;
    let file =
        sources::local_file(shared, (&object, None), Reader::Render, scratch, progress).await;
    let (file, _pinned) = file.map_err(|error| failure::of_store(&error))?;
    Ok(Taken {
        content_type: sniffed(&file, None, "").await?,
        object,
        filename: None,
        lengths: Vec::new(),
    })
}

async fn upload(
    shared: &Shared,
    asset: &Asset,
    arrival: &Arrival,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<Taken, Failure> {
    let (pieces, size) = match arrival {
        Arrival::Whole { key, size } => (vec![key.clone()], *size),
        Arrival::Parts { size } => {
            let count = asset.new.parts.map_or(0, |parts| parts.count);
            let parts = (1..=count).map(|number| keys::upload_part(asset.id(), number));
            (parts.collect(), *size)
        }
    };
    if size > shared.settings.source_bytes {
        let most = shared.settings.source_bytes;
        let message = format!("the file has {size} bytes, more than the limit of {most}");
        return Err(failure::permanent("source_too_large", message, None));
    }
    let declared = asset
        .new
        .content_type
        .as_deref()
        .and_then(ContentType::parse);
    let name = asset.new.filename.as_deref().unwrap_or_default();
    if let Some(limit) = declared.and_then(|declared| declared.size_limit(name))
        && size > limit.bytes
    {
        return Err(failure::permanent(limit.code, limit.to_string(), None));
    }
    let arrived = Arrived {
        size,
        declared: asset.new.size.unwrap_or(size),
    };
    let known = match arrival {
        // A client that has a link to the store itself can write there again.
        Arrival::Whole { key, .. } if *key != keys::upload_raw(asset.id()) => {
            let reading = shared.store.object_ref(key);
            let known = moving_file(size, goes_on(progress), reading).await;
            known.map_err(|error| gone(&error))?
        }
        _ => None,
    };
    let (object, content_type) = match known {
        Some(known) => link(shared, asset, known, arrived, scratch, progress).await?,
        None => {
            let file = scratch.join("upload");
            let (sha256, written) = gather(shared, &pieces, size, &file, progress).await?;
            arrived.check(written)?;
            let content_type = judge(&file, asset).await?;
            let key = key_of(asset, sha256);
            let object = ObjectRef { key, sha256, size };
            if let Some(cache) = shared.fetcher.cache() {
                cache.adopt(&object, &file);
            }
            if !pieces.contains(&object.key) {
                let putting = shared.store.put_file(object.key.clone(), &file, None);
                let putting = shared.fetcher.indexing(&object, &file, putting);
                let put = moving_file(size, goes_on(progress), putting).await;
                put.map_err(|error| failure::of_store(&error))?;
            }
            (object, content_type)
        }
    };
    Ok(Taken {
        object,
        content_type,
        filename: asset.new.filename.clone(),
        lengths: Vec::new(),
    })
}

/// How many bytes of an upload there should be.
#[derive(Debug, Clone, Copy)]
struct Arrived {
    /// Those that were counted when it arrived.
    size: u64,
    /// Those that its client declared.
    declared: u64,
}

impl Arrived {
    /// A client may write to the store itself: what came is what counts.
    fn check(self, written: u64) -> Result<(), Failure> {
        if written == self.size && written == self.declared {
            return Ok(());
        }
        let message = format!(
            "incomplete upload: received {written} of {} bytes",
            self.declared
        );
        Err(failure::permanent("invalid_source", message, None))
    }
}

/// Ingests a complete, immutable upload by linking it to a second object key, without
/// copying its bytes.
async fn link(
    shared: &Shared,
    asset: &Asset,
    upload: ObjectRef,
    arrived: Arrived,
    scratch: &Path,
    progress: &AtomicU64,
) -> Result<(ObjectRef, String), Failure> {
    arrived.check(upload.size)?;
    let bringing = shared.store.local_file(&upload, scratch);
    let file = moving_file(upload.size, goes_on(progress), bringing).await;
    let file = file.map_err(|error| gone(&error))?;
    let content_type = judge(&file, asset).await?;
    let object = ObjectRef {
        key: key_of(asset, upload.sha256),
        ..upload
    };
    if object.key != upload.key {
        let copying = shared.store.copy(&upload.key, &object.key);
        let copying = shared.fetcher.indexing(&object, &file, copying);
        let copied = moving_file(upload.size, goes_on(progress), copying).await;
        copied.map_err(|error| gone(&error))?;
        // A hard link has the upload's age, and could be trimmed before the log names it.
        let touched = shared.store.touch(&object.key).await;
        touched.map_err(|error| failure::of_store(&error))?;
    }
    Ok((object, content_type))
}

/// The key of an asset's file. A probe of another asset reads that asset's file in place.
fn key_of(asset: &Asset, digest: Digest) -> ObjectKey {
    match (&asset.arrival, asset.id().kind) {
        (Some(Arrival::Whole { key, .. }), AssetKind::Probe) => key.clone(),
        _ => keys::asset_source(asset.id(), digest),
    }
}

/// Writes the pieces of an upload one behind the other.
async fn gather(
    shared: &Shared,
    pieces: &[ObjectKey],
    size: u64,
    file: &Path,
    progress: &AtomicU64,
) -> Result<(Digest, u64), Failure> {
    let of_io = |error: std::io::Error| failure::of_io(&error);
    let mut out = BulkFile::create(file).map_err(of_io)?;
    for key in pieces {
        let mut bytes = shared
            .store
            .read(key, None)
            .await
            .map_err(|error| gone(&error))?;
        while let Some(chunk) = bytes.next().await {
            let chunk = chunk.map_err(|error| failure::of_store(&error))?;
            let more = chunk.len() as u64;
            if out.length() + more > size {
                let message = format!("the upload exceeds its declared size of {size} bytes");
                return Err(failure::permanent("invalid_source", message, None));
            }
            let admitted = shared.scratch.admit(Purpose::Source, more);
            admitted.map_err(of_io)?;
            out.append(&chunk).await.map_err(of_io)?;
            progress.fetch_add(more, Ordering::Relaxed);
        }
    }
    out.finish().await.map_err(of_io)
}

fn gone(error: &StoreError) -> Failure {
    match error {
        StoreError::NotFound(_) => failure::permanent(
            "source_not_found",
            "the uploaded data is no longer available",
            None,
        ),
        other => failure::of_store(other),
    }
}

/// What the bytes are. They must be of the family that was declared: a video declared as one
/// in another container is fine, a web page is not.
async fn judge(file: &Path, asset: &Asset) -> Result<String, Failure> {
    let declared = asset
        .new
        .content_type
        .as_deref()
        .and_then(ContentType::parse);
    let declared = declared
        .filter(|one| *one != ContentType::Unknown)
        .map(ContentType::name);
    let name = asset.new.filename.as_deref().unwrap_or_default();
    sniffed(file, declared, name).await
}

async fn sniffed(file: &Path, declared: Option<&str>, name: &str) -> Result<String, Failure> {
    let file = file.to_owned();
    let head = tokio::task::spawn_blocking(move || search::read_head(&file))
        .await
        .unwrap_or_else(|error| Err(std::io::Error::other(error)))
        .map_err(|error| failure::of_io(&error))?;
    match sniff(&head, declared, name) {
        Sniffed::Media(found) if is_allowed(declared, found) => Ok(found.to_owned()),
        Sniffed::Media(found) => {
            let declared = declared.unwrap_or("nothing");
            let message = format!("the file is {found}, not {declared} as declared");
            Err(failure::permanent("invalid_source", message, None))
        }
        Sniffed::Html | Sniffed::Other => {
            let unknown = || format!("the file is not in a supported media format; {SUPPORTED}");
            let message = mistaken(&head).map_or_else(unknown, str::to_owned);
            Err(failure::permanent("invalid_source", message, None))
        }
    }
}

/// Sound and pictures share containers: either may turn out as the other.
fn is_allowed(declared: Option<&str>, found: &str) -> bool {
    let family = |text: &str| match text.split('/').next().unwrap_or_default() {
        "video" | "audio" => "av".to_owned(),
        // One reader takes all caption formats, whatever a file is called.
        _ if ["text/vtt", "application/x-subrip", "text/x-ssa"].contains(&text) => {
            "captions".to_owned()
        }
        other => other.to_owned(),
    };
    declared.is_none_or(|declared| family(declared) == family(found))
}
