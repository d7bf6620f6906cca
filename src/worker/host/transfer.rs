//! The node's side of tasks that only move bytes: they take no slot, however slow the network.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use actors::ports::{Assignment, Transferred};
use cluster::model::{
    AssetId, Cause, Digest, Epoch, Failure, JobId, ObjectKey, ObjectRef, TaskKind, TaskOutput,
};
use framelane_types::SizeLimit;
use framelane_types::fault::MAX_ORIGIN_WAIT;
use futures::StreamExt;
use serde::{Deserialize, Serialize};

use super::auxiliary::Driver;
use super::excerpts::{Excerpt, Reader, WantedSpans};
use super::request::Request;
use super::{Shared, deliver, goes_on, ingest};
use crate::composition::{SourceKind, SourceUse};
use crate::failure::FetchFailure;
use crate::plan::{self, OwnFile, Spans};
use crate::store::fetch::{Patience, Requester, Wanted};
use crate::store::{ObjectStore, StoreError, fail_fast, keys};
use crate::{failure, order};

/// Sources of one composition that are fetched at once.
pub const SOURCES_AT_ONCE: usize = 4;

/// The remote sources of one render: what its fetch leaves to the prepare that follows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FetchedSources {
    /// Where the bytes of each URL are in the store.
    pub(super) by_url: BTreeMap<String, Fetched>,
}

/// One remote source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum Fetched {
    Whole(ObjectRef),
    /// An excerpt, or a whole file that was first read as one.
    Identified {
        object: ObjectRef,
        identity: Digest,
    },
}

impl Fetched {
    pub(super) fn object(&self) -> &ObjectRef {
        let (Self::Whole(object) | Self::Identified { object, .. }) = self;
        object
    }

    pub(super) fn into_parts(self) -> (ObjectRef, Option<Digest>) {
        match self {
            Self::Whole(object) => (object, None),
            Self::Identified { object, identity } => (object, Some(identity)),
        }
    }
}

/// Moves the bytes of a transfer.
pub(super) async fn transfer(
    shared: &Shared,
    assignment: &Assignment,
    progress: &Arc<AtomicU64>,
) -> Result<Transferred, Failure> {
    if let Some(driver) = Driver::of(shared, assignment).await?
        && let Some(output) = driver.run(progress).await?
    {
        return Ok(Transferred::Done(Box::new(output)));
    }
    let kind = assignment.granted.task.kind;
    let label = match kind {
        TaskKind::Fetch => "fetch",
        TaskKind::Ingest => "ingest",
        TaskKind::Deliver => "deliver",
        _ => {
            return Err(failure::engine("expected a transfer task"));
        }
    };
    let scratch = shared.scratch.own(label);
    let scratch = scratch.map_err(|error| failure::of_io(&error))?;
    let scratch = scratch.path();
    if kind == TaskKind::Fetch {
        fetch(shared, assignment, scratch, progress).await?;
        return Ok(Transferred::Done(Box::new(TaskOutput::Fetched)));
    }
    if let Some(asset) = &assignment.ingest {
        let taken = ingest::take_in(shared, asset, scratch, progress).await;
        let taken = taken.map_err(|failed| failed.waiting(assignment))?;
        let taken = order::encode(&taken).map_err(|error| failure::engine(error.to_string()))?;
        return Ok(Transferred::ToProbe(taken));
    }
    let Some((render, artifact)) = &assignment.deliver else {
        return Err(failure::engine("the transfer has no task"));
    };
    let request = &assignment.request;
    deliver::deliver(shared, *render, artifact, request, scratch, progress).await?;
    Ok(Transferred::Done(Box::new(TaskOutput::Delivered)))
}

/// Brings the remote sources of a render into the store, and keeps where they are. If an origin refuses some, the
/// others are kept for the next attempt: with more sources than its rate limit allows at a time, none would end.
async fn fetch(
    shared: &Shared,
    assignment: &Assignment,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<(), Failure> {
    let job = assignment.granted.task.job;
    let (composition, own_files) = Request::read(&*shared.store, &assignment.request)
        .await?
        .into_sources();
    let mut uses = composition.source_urls();
    uses.retain(plan::is_remote);
    let composition = &composition;
    let own_files = &own_files;
    let earlier = &fetched_so_far(shared, assignment).await;
    let mut downloads = futures::stream::iter(uses)
        .map(|used| async move {
            if let Some(fetched) = earlier.get(&used.url)
                && shared.store.head(&fetched.object().key).await.ok()
                    == Some(Some(fetched.object().size))
            {
                return Ok((used.url, fetched.clone()));
            }
            let fetched = if let Some(file) = own_files.get(&used.url) {
                let limit = size_limit(used.kind);
                Fetched::Whole(copy_own(shared, None, file, limit, &used.path, progress).await?)
            } else {
                let workspace = &assignment.workspace;
                let spans = plan::render_excerpt(composition, |url| url == used.url);
                fetch_one(
                    shared,
                    workspace,
                    (&used, spans.as_ref()),
                    Reader::Render,
                    scratch,
                    progress,
                )
                .await?
            };
            let object = fetched.object();
            let name = keys::digest_of(&object.key).unwrap_or(object.sha256);
            let recorded = shared
                .store
                .put(keys::source_use(job, name), bytes::Bytes::new())
                .await;
            recorded.map_err(|error| failure::of_store(&error))?;
            Ok::<_, FetchFailure>((used.url, fetched))
        })
        .buffered(SOURCES_AT_ONCE);
    let mut by_url = BTreeMap::new();
    let mut refused: Option<FetchFailure> = None;
    while let Some(download) = downloads.next().await {
        match download {
            Ok((url, fetched)) => drop(by_url.insert(url, fetched)),
            Err(failed) if failed.retry_after.is_none() => return Err(failed.failure),
            Err(failed) if failed.retry_after > Some(MAX_ORIGIN_WAIT) => {
                return Err(failed.waiting(assignment));
            }
            Err(failed) => {
                let all = refused.into_iter().chain([failed]);
                refused = all.max_by_key(|failed| failed.retry_after);
            }
        }
    }
    if let Some(refused) = refused {
        if by_url != *earlier {
            // Without the list, the next attempt requests them again.
            let _ = store_list(shared, keys::fetched_so_far(job), by_url).await;
        }
        return Err(refused.waiting(assignment));
    }
    store_list(shared, keys::fetched(job, assignment.granted.epoch), by_url).await
}

async fn store_list(
    shared: &Shared,
    key: ObjectKey,
    by_url: BTreeMap<String, Fetched>,
) -> Result<(), Failure> {
    let sources = FetchedSources { by_url };
    let bytes = order::encode(&sources).map_err(|error| failure::engine(error.to_string()))?;
    let written = shared.store.put(key, bytes.into()).await;
    written.map(drop).map_err(|error| failure::of_store(&error))
}

/// The sources that an earlier attempt has stored, as far as that is known.
async fn fetched_so_far(shared: &Shared, assignment: &Assignment) -> BTreeMap<String, Fetched> {
    if assignment.granted.attempt == 1 {
        return BTreeMap::new();
    }
    let key = keys::fetched_so_far(assignment.granted.task.job);
    let bytes = fail_fast(&*shared.store)
        .get(&key)
        .await
        .unwrap_or_default();
    order::decode::<FetchedSources>(&bytes)
        .map_or_else(|_| BTreeMap::new(), |sources| sources.by_url)
}

fn size_limit(kind: SourceKind) -> Option<SizeLimit> {
    match kind {
        SourceKind::Captions => Some(SizeLimit::CAPTIONS),
        SourceKind::Table => Some(SizeLimit::LUT),
        SourceKind::Font => Some(SizeLimit::FONT),
        SourceKind::Video | SourceKind::Image | SourceKind::Audio => None,
    }
}

/// Copies a file of an earlier render, so that each render can be purged by itself. `path` names the field that uses it.
pub(super) async fn copy_own(
    shared: &Shared,
    owner: Option<AssetId>,
    file: &OwnFile,
    limit: Option<SizeLimit>,
    path: &str,
    progress: &AtomicU64,
) -> Result<ObjectRef, Failure> {
    let gone = || {
        let message = format!(
            "the file of {} was purged or has expired; render it again",
            file.render
        );
        failure::permanent("source_not_found", message, Some(path))
    };
    let original = file.object.as_ref().ok_or_else(gone)?;
    let copy = shared
        .fetcher
        .copy_of(owner, original, limit, goes_on(progress))
        .await;
    copy.map_err(|error| failure::of_fetch(&error, path))?
        .ok_or_else(gone)
}

/// Fetches a source that an element names, for `workspace`: only its `spans`, if that saves much.
pub(super) async fn fetch_one(
    shared: &Shared,
    workspace: &str,
    (used, spans): (&SourceUse, Option<&Spans>),
    reader: Reader,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<Fetched, FetchFailure> {
    let fetcher = &shared.fetcher;
    let limit = size_limit(used.kind);
    let requester = Requester {
        workspace,
        patience: match reader {
            Reader::Render => Patience::Resumes,
            Reader::Preview => Patience::Interactive,
        },
    };
    let download = async {
        if limit.is_some() {
            let fetched = fetcher.fetch(requester, &used.url, limit, scratch, progress);
            return Ok(Fetched::Whole(fetched.await?));
        }
        let wanted = spans.map(|spans| WantedSpans {
            shared,
            excerpt: Excerpt {
                spans: spans.clone(),
                is_checked: true,
            },
            reader,
        });
        let wanted = wanted.as_ref().map(|wanted| wanted as &dyn Wanted);
        let (object, identity) = fetcher
            .fetch_wanted(requester, &used.url, wanted, scratch, progress)
            .await?;
        Ok(if identity == object.sha256 {
            Fetched::Whole(object)
        } else {
            Fetched::Identified { object, identity }
        })
    };
    let fetched = fetcher
        .pausing(workspace, &used.url, Box::pin(download))
        .await;
    fetched.map_err(|unfetched| FetchFailure::new(&unfetched, &used.path))
}

/// Where the sources are that the fetch `epoch` of `job` brought into the store.
pub(super) async fn fetched(
    shared: &Shared,
    job: JobId,
    epoch: Epoch,
) -> Result<FetchedSources, Failure> {
    let bytes = shared.store.get(&keys::fetched(job, epoch)).await;
    let bytes = bytes.map_err(|error| lost(&error))?;
    order::decode(&bytes)
        .map_err(|error| failure::engine(format!("invalid list of fetched sources: {error}")))
}

/// The remote sources that the fetch `epoch` of `job` brought into the store.
///
/// # Errors
/// Those of the store; [`StoreError::Damaged`] when the list of them cannot be read.
pub async fn fetched_sources(
    store: &dyn ObjectStore,
    job: JobId,
    epoch: Epoch,
) -> Result<Vec<ObjectRef>, StoreError> {
    let key = keys::fetched(job, epoch);
    let bytes = store.get(&key).await?;
    let sources: FetchedSources =
        order::decode(&bytes).map_err(|_| StoreError::Damaged(key.clone()))?;
    Ok(sources
        .by_url
        .into_values()
        .map(|fetched| fetched.into_parts().0)
        .collect())
}

/// A fetched source that cannot be read. One that is gone has its fetch done again.
pub(super) fn lost(error: &StoreError) -> Failure {
    match error {
        StoreError::NotFound(_) | StoreError::Damaged(_) => Failure {
            path: Some(Cause::Sources.path()),
            ..failure::of_store(error)
        },
        StoreError::Full | StoreError::Io(_) => failure::of_store(error),
    }
}
