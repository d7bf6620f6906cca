//! The node's side of tasks that only move bytes: they take no slot, however slow the network.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use actors::ports::{Assignment, LOST_SOURCES, Transferred};
use cluster::model::{Digest, Epoch, Failure, JobId, ObjectRef, TaskKind, TaskOutput};
use framelane_types::SizeLimit;
use futures::{StreamExt, TryStreamExt};
use serde::{Deserialize, Serialize};

use super::auxiliary::Driver;
use super::excerpts::{Excerpt, WantedSpans};
use super::{Shared, deliver, ingest, request};
use crate::composition::{SourceKind, SourceUse};
use crate::plan::{self, Spans};
use crate::store::fetch::Wanted;
use crate::store::{ObjectStore, StoreError, keys};
use crate::{failure, order};

/// Sources of one composition that are fetched at once.
pub const SOURCES_AT_ONCE: usize = 4;

/// The remote sources of one render: what its fetch leaves to the prepare that follows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FetchedSources {
    /// Where the bytes of each URL are in the store.
    pub(super) by_url: BTreeMap<String, Fetched>,
}

/// One remote source. An older build fails to parse the second form, so a newer node prepares such a render.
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
        let taken = ingest::take_in(shared, asset, scratch, progress).await?;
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

/// Brings the remote sources of a render into the store, and keeps where they are.
async fn fetch(
    shared: &Shared,
    assignment: &Assignment,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<(), Failure> {
    let composition = request::composition(&*shared.store, &assignment.request).await?;
    let mut uses = composition.source_urls();
    uses.retain(SourceUse::is_remote);
    let composition = &composition;
    let by_url = futures::stream::iter(uses)
        .map(|used| async move {
            let workspace = &assignment.workspace;
            let spans = plan::render_excerpt(composition, |url| url == used.url);
            let fetched = fetch_one(
                shared,
                workspace,
                (&used, spans.as_ref()),
                scratch,
                progress,
            )
            .await?;
            let object = fetched.object();
            let name = keys::digest_of(&object.key).unwrap_or(object.sha256);
            let marker = keys::source_use(assignment.granted.task.job, name);
            let recorded = shared.store.put(marker, bytes::Bytes::new()).await;
            recorded.map_err(|error| failure::of_store(&error))?;
            Ok::<_, Failure>((used.url, fetched))
        })
        .buffered(SOURCES_AT_ONCE)
        .try_collect()
        .await?;
    let sources = FetchedSources { by_url };
    let bytes = order::encode(&sources).map_err(|error| failure::engine(error.to_string()))?;
    let key = keys::fetched(assignment.granted.task.job, assignment.granted.epoch);
    let written = shared.store.put(key, bytes.into()).await;
    written.map(drop).map_err(|error| failure::of_store(&error))
}

/// Fetches a source that an element names, for `workspace`: only its `spans`, if that saves much.
pub(super) async fn fetch_one(
    shared: &Shared,
    workspace: &str,
    (used, spans): (&SourceUse, Option<&Spans>),
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<Fetched, Failure> {
    let fetcher = &shared.fetcher;
    let limit = match used.kind {
        SourceKind::Captions => Some(SizeLimit::CAPTIONS),
        SourceKind::Table => Some(SizeLimit::LUT),
        SourceKind::Font => Some(SizeLimit::FONT),
        SourceKind::Video | SourceKind::Image | SourceKind::Audio => None,
    };
    let fetched = if limit.is_some() {
        fetcher
            .fetch_limited(workspace, &used.url, limit, scratch, progress)
            .await
            .map(Fetched::Whole)
    } else {
        let wanted = spans.map(|spans| {
            WantedSpans(
                shared,
                Excerpt {
                    spans: spans.clone(),
                    is_checked: true,
                },
            )
        });
        let wanted = wanted.as_ref().map(|wanted| wanted as &dyn Wanted);
        let fetched = fetcher
            .fetch_wanted(workspace, &used.url, wanted, scratch, progress)
            .await;
        fetched.map(|(object, identity)| {
            if identity == object.sha256 {
                Fetched::Whole(object)
            } else {
                Fetched::Identified { object, identity }
            }
        })
    };
    fetched.map_err(|error| failure::of_fetch(&error, &used.path))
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
            path: Some(LOST_SOURCES.to_owned()),
            ..failure::of_store(error)
        },
        StoreError::Full | StoreError::Io(_) => failure::of_store(error),
    }
}
