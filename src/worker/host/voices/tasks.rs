//! The synthesis tasks that a prepare asks for, and the work of one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicU64;

use actors::ports::Assignment;
use cluster::model::{Failure, JobId, Label, Stage, TaskOutput};
use framelane_model::capability::Capability;
use framelane_model::speech::{PROVIDER_CHARACTERS, SPEAK, SynthesisRequest};
use futures::{StreamExt as _, TryStreamExt as _};
use serde::{Deserialize, Serialize};

use super::Speaker;
use super::recording::Recording;
use crate::composition::Composition;
use crate::failure;
use crate::host::files::CONCURRENT_READS;
use crate::host::speech::Cache;
use crate::host::{Shared, stages, with_progress};
use crate::store::{StoreError, keys};
use crate::telemetry::metrics;

/// The usage counter of characters that local voices have spoken.
const VOICE_CHARACTERS: Label = Label::new("voice_characters").expect("a valid label");

#[derive(Serialize, Deserialize)]
struct Task {
    /// That of the first `speech` field that needs it.
    path: String,
    request: SynthesisRequest,
}

/// A stage for each voice and provider of which a prepare lacks recordings.
pub(in crate::host) async fn missing(
    shared: &Shared,
    prepare: &Assignment,
    composition: &Composition,
) -> Result<Vec<Stage>, Failure> {
    let mut seen = BTreeSet::new();
    let mut checks = Vec::new();
    for (element, utterance) in composition.utterances() {
        for request in utterance.requests() {
            let key = keys::recording(prepare.granted.task.job, request.digest());
            let path = format!("{}.speech", element.path());
            if seen.insert(key.clone()) {
                checks.push(async move {
                    let is_missing = shared.store.head(&key).await?.is_none();
                    Ok::<_, StoreError>(
                        is_missing.then(|| (utterance.capability(), Task { path, request })),
                    )
                });
            }
        }
    }
    let checked = futures::stream::iter(checks)
        .buffered(CONCURRENT_READS)
        .try_collect::<Vec<_>>();
    let mut tasks: BTreeMap<Capability, Vec<Task>> = BTreeMap::new();
    for (capability, task) in checked
        .await
        .map_err(|error| failure::of_store(&error))?
        .into_iter()
        .flatten()
    {
        tasks.entry(capability).or_default().push(task);
    }
    let mut stages = Vec::new();
    for (capability, tasks) in tasks {
        let mut stage = stages::of_tasks(shared, prepare, SPEAK, &capability, &tasks).await?;
        stage.takes_slot = !matches!(capability, Capability::Provider(_));
        stages.push(stage);
    }
    Ok(stages)
}

/// Stores one recording with its job.
pub(in crate::host) async fn speak(
    shared: &Shared,
    assignment: &Assignment,
    progress: &AtomicU64,
) -> Result<TaskOutput, Failure> {
    let Task { path, request } = stages::task(shared, assignment).await?;
    let job = assignment.granted.task.job;
    let mut recording = match stored(shared, job, &request).await? {
        Some(recording) => recording,
        // The engine and the provider have timeouts of their own.
        None => {
            with_progress(
                progress,
                Box::pin(obtain(shared, assignment, &request, &path)),
            )
            .await?
        }
    };
    recording.can_transcribe = shared.speech.is_some();
    let object = shared
        .store
        .put(keys::recording(job, request.digest()), recording.to_bytes())
        .await;
    let from_cache = recording.job != job.to_string();
    let counter = request
        .provider
        .as_ref()
        .map_or(VOICE_CHARACTERS, |_| PROVIDER_CHARACTERS);
    let characters = request.text().chars().count() as u64;
    Ok(TaskOutput::Auxiliary {
        object: object.map_err(|error| failure::of_store(&error))?,
        from_cache,
        usage: Vec::from_iter((!from_cache).then_some((counter, characters))),
    })
}

/// The job's own recording. A damaged one is deleted, so that the next prepare asks for it again.
pub(super) async fn stored(
    shared: &Shared,
    job: JobId,
    request: &SynthesisRequest,
) -> Result<Option<Recording>, Failure> {
    let key = keys::recording(job, request.digest());
    let recording = match shared.store.get(&key).await {
        Ok(bytes) => Recording::from_bytes(&bytes),
        Err(StoreError::NotFound(_)) => return Ok(None),
        Err(StoreError::Damaged(_)) => None,
        Err(error) => return Err(failure::of_store(&error)),
    };
    if recording.is_none() {
        shared
            .store
            .delete(&key)
            .await
            .map_err(|error| failure::of_store(&error))?;
    }
    Ok(recording)
}

/// The cached recording. A node that cannot speak the request, and only previews it, takes that of any model.
pub(super) async fn cached(cache: Cache<'_>, request: &SynthesisRequest) -> Option<Recording> {
    let entries = cache.entries(request.digest())?;
    let wanted = match cache.shared.voices.speaker(request, cache.workspace) {
        Ok(speaker) => speaker.entry().await?,
        Err(_) => Speaker::ENTRIES.to_owned(),
    };
    let found = entries.read(|name| name.starts_with(&wanted)).await;
    found.iter().find_map(Recording::from_bytes)
}

/// A recording from the cache or the voice. Concurrent tasks of a workspace share one call.
async fn obtain(
    shared: &Shared,
    assignment: &Assignment,
    request: &SynthesisRequest,
    path: &str,
) -> Result<Recording, Failure> {
    let speaker = shared.voices.speaker(request, &assignment.workspace)?;
    let synthesise = || async {
        let mut recording = speaker.speak(request, path).await?;
        recording.job = assignment.granted.task.job.to_string();
        recording.can_transcribe = shared.speech.is_some();
        Ok::<_, Failure>(recording)
    };
    let cache = Cache::of(shared, assignment);
    let Some(entries) = cache.entries(request.digest()) else {
        return synthesise().await;
    };
    let name = speaker
        .entry()
        .await
        .ok_or_else(|| failure::engine("failed to read the voice's model"))?;
    let hit = || async {
        let recording = cached(cache, request).await?;
        metrics::cache_hit("speak", recording.audio.len() as u64);
        Some(recording)
    };
    if let Some(recording) = hit().await {
        return Ok(recording);
    }
    let fill = async {
        if let Some(recording) = hit().await {
            return Ok(recording);
        }
        metrics::cache_miss("speak");
        let recording = synthesise().await?;
        if let Err(error) = entries.save(&name, recording.to_bytes()).await {
            tracing::debug!(%error, "failed to cache a recording");
        }
        Ok(recording)
    };
    entries.exclusively(&name, Box::pin(fill)).await
}
