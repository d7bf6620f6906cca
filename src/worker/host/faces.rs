//! The node's part in reframing: the analysis tasks that a prepare asks for, their cache, and their results as inputs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use actors::ports::Assignment;
use bytes::Bytes;
use cluster::model::{Digest, Failure, ObjectRef, TaskOutput};
use framelane_model::capability::Capability;
use framelane_model::faces::{Analysis, FACES, Section};
use futures::{StreamExt as _, TryStreamExt as _};
use serde::{Deserialize, Serialize};
use tokio::io::AsyncWriteExt as _;

use super::files::{CONCURRENT_READS, Files};
use super::needs::Needs;
use super::speech::Cache;
use super::{Shared, accept, stage, stages};
use crate::composition::{Composition, SourceKind, SourceUse};
use crate::faces::analyses_file;
use crate::failure;
use crate::order::{FetchedSource, Order};
use crate::store::keys;
use crate::telemetry::metrics;

/// Tasks in one stage, each of which reads the list of them all.
const STAGE_TASKS: usize = 500;
/// Bytes of an analysis: a crowd, and a cut in every frame.
const MAX_BYTES: usize = 4 << 20;

#[derive(Serialize, Deserialize)]
struct Task {
    object: ObjectRef,
    identity: Option<Digest>,
    kind: SourceKind,
    /// The field that names the source.
    path: String,
    section: Section,
}

impl Task {
    fn source(&self) -> Digest {
        self.identity.unwrap_or(self.object.sha256)
    }

    fn entry(&self, shared: &Shared) -> String {
        format!("{}{}", entries(shared), self.section.0)
    }
}

/// The start of the names of cache entries. A node without a model, which only previews, takes those of any.
fn entries(shared: &Shared) -> String {
    let model = shared.face_model.map(|model| format!("{model}-"));
    format!("faces-{}-{}", Analysis::VERSION, model.unwrap_or_default())
}

/// The section that stored bytes describe, unless they are invalid.
fn section_of(bytes: &[u8]) -> Option<Section> {
    let Analysis { section, samples } = serde_json::from_slice(bytes).ok()?;
    let is_valid = bytes.len() <= MAX_BYTES
        && samples.is_sorted_by_key(|sample| sample.time)
        && samples
            .iter()
            .all(|sample| Section::at(sample.time) == section);
    is_valid.then_some(section)
}

/// The report of a prepare that lacks `sections` of its `sources`.
pub(super) async fn deferred(
    shared: &Shared,
    prepare: &Assignment,
    sources: &[FetchedSource],
    sections: Vec<(Digest, Section)>,
) -> Result<TaskOutput, Failure> {
    let tasks = BTreeSet::from_iter(sections)
        .into_iter()
        .map(|(digest, section)| {
            let source = sources
                .iter()
                .find(|source| source.object.sha256 == digest)?;
            Some(Task {
                object: source.object.clone(),
                identity: source.identity,
                kind: source.kind,
                path: source.path.clone(),
                section,
            })
        });
    let tasks: Option<Vec<Task>> = tasks.collect();
    let tasks =
        tasks.ok_or_else(|| failure::engine("the worker asked for faces of an unknown source"))?;
    let mut deferred = Vec::new();
    for tasks in tasks.chunks(STAGE_TASKS) {
        deferred.push(stages::of_tasks(shared, prepare, FACES, &Capability::Faces, tasks).await?);
    }
    Ok(TaskOutput::Deferred(deferred))
}

/// The order of an analysis task. The worker only confirms one that is cached.
pub(super) async fn order(
    files: &mut Files<'_>,
    assignment: &Assignment,
    out: PathBuf,
) -> Result<Order, Failure> {
    let shared = files.shared;
    let task: Task = stages::task(shared, assignment).await?;
    if let Some(entries) = Cache::of(shared, assignment).entries(task.source()) {
        let cached = entries.get(&task.entry(shared)).await;
        if let Some(bytes) = cached.filter(|bytes| section_of(bytes) == Some(task.section)) {
            metrics::cache_hit("faces", bytes.len() as u64);
            let object = store(shared, assignment, bytes).await?;
            return stage::finished(
                files.dirs,
                TaskOutput::Auxiliary {
                    object,
                    from_cache: true,
                    usage: Vec::new(),
                },
            )
            .await;
        }
        metrics::cache_miss("faces");
    }
    files.needs = Needs::of_span(assignment, &task.object, task.section.reads());
    let file = files.one(&task.object).await?;
    let used = SourceUse {
        url: String::new(),
        path: task.path,
        kind: task.kind,
    };
    let source = FetchedSource::new(used, (task.object, task.identity), file);
    Ok(Order::Faces {
        source,
        section: task.section,
        out,
    })
}

/// Stores and caches a worker's analysis.
pub(super) async fn publish(
    shared: &Shared,
    assignment: &Assignment,
    file: &Path,
    is_damaged: bool,
) -> Result<TaskOutput, Failure> {
    let task: Task = stages::task(shared, assignment).await?;
    let bytes = Bytes::from(accept::read(file).await?);
    if section_of(&bytes) != Some(task.section) {
        return Err(failure::engine("the worker returned an invalid analysis"));
    }
    // Another excerpt of the source may have the frames that this one lacks.
    let is_final = !is_damaged || task.identity.is_none();
    if let Some(entries) = Cache::of(shared, assignment)
        .entries(task.source())
        .filter(|_| is_final)
        && let Err(error) = entries.save(&task.entry(shared), bytes.clone()).await
    {
        tracing::debug!(%error, "failed to cache faces");
    }
    let object = store(shared, assignment, bytes).await?;
    Ok(TaskOutput::Auxiliary {
        object,
        from_cache: false,
        usage: Vec::new(),
    })
}

async fn store(
    shared: &Shared,
    assignment: &Assignment,
    bytes: Bytes,
) -> Result<ObjectRef, Failure> {
    let granted = &assignment.granted;
    let key = keys::attempt(granted.task.job, granted.task.kind, granted.epoch, "json");
    shared
        .store
        .put(key, bytes)
        .await
        .map_err(|error| failure::of_store(&error))
}

/// Gives the `sources` of a prepare the results of its tasks.
pub(super) async fn give_results(
    shared: &Shared,
    prepare: &Assignment,
    sources: &[FetchedSource],
) -> Result<(), Failure> {
    for (stage, outputs) in &prepare.extension.finished {
        if stage.label != FACES {
            continue;
        }
        let tasks: Vec<Task> = stages::payload(shared, stage).await?;
        let reads: Vec<_> = outputs
            .iter()
            .map(|output| stages::verified(shared, output))
            .collect();
        let mut results = futures::stream::iter(reads).buffered(CONCURRENT_READS);
        for task in tasks {
            let bytes = results.try_next().await?.unwrap_or_default();
            for source in sources {
                if source.object.sha256 == task.object.sha256 {
                    append(source, &bytes).await?;
                }
            }
        }
    }
    Ok(())
}

/// Gives a source of a preview its cached analyses.
pub(super) async fn give_cached(
    cache: Cache<'_>,
    composition: &Composition,
    source: &FetchedSource,
) -> Result<(), Failure> {
    let is_reframed = composition.reframed().any(|element| {
        element
            .kind
            .source()
            .is_some_and(|(url, _)| url == source.url)
    });
    if let Some(cached) = cache.entries(source.digest()).filter(|_| is_reframed) {
        let wanted = entries(cache.shared);
        for bytes in cached.read(|name| name.starts_with(&wanted)).await {
            append(source, &bytes).await?;
        }
    }
    Ok(())
}

async fn append(source: &FetchedSource, analysis: &[u8]) -> Result<(), Failure> {
    let written = async {
        let mut file = tokio::fs::File::options()
            .create(true)
            .append(true)
            .open(analyses_file(&source.file))
            .await?;
        file.write_all(analysis).await?;
        file.flush().await
    };
    written.await.map_err(|error| failure::of_io(&error))
}
