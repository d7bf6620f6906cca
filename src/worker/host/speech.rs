//! The node's part in speech: the cache, the list of chunks that prepare asks for, and the transcription of one.

use std::sync::atomic::AtomicU64;

use actors::ports::Assignment;
use bytes::Bytes;
use cluster::model::{Digest, Failure, JobId, Label, ObjectKey, ObjectRef, TaskOutput};
use framelane_model::speech::{Chunk, SAMPLE_RATE, Speech, Transcribed};
use futures::{StreamExt as _, TryStreamExt as _};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::take::take;
use super::{Shared, accept, stages, with_progress};
use crate::composition::Composition;
use crate::failure;
use crate::order::FetchedSource;
use crate::scratch::RunDirs;
use crate::speech::{Detected, REGIONS_FILE};
use crate::store::digest;
use crate::store::speech_cache::Entries;
use crate::telemetry::metrics;

/// The start of the names of cached regions. Those of chunks start with their model's digest.
const REGIONS: &str = "regions";

/// The usage counter of audio that was transcribed for a task or render.
const TRANSCRIBED_MS: Label = Label::new("transcribed_ms").expect("a valid label");

/// The chunks that one prepare asked for.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ChunkList {
    /// The number of the first one's task: 0, except below level 13.
    pub(super) first: usize,
    /// Each with the digest of its source.
    pub(super) chunks: Vec<(Digest, Chunk)>,
    /// Their s16le audio, one after another.
    pub(super) audio: ObjectRef,
}

/// The bytes of a chunk's audio. `None`: no chunk has its span.
pub(super) fn bytes_of(chunk: &Chunk) -> Option<u64> {
    let millis = chunk
        .span
        .1
        .checked_sub(chunk.span.0)
        .filter(|millis| (1..=30_000).contains(millis))?;
    (0..1 << 40)
        .contains(&chunk.span.0)
        .then_some(millis.unsigned_abs() * u64::from(SAMPLE_RATE) / 1000 * 2)
}

/// One render's, task's or preview's access to the cache.
#[derive(Clone, Copy)]
pub(super) struct Cache<'a> {
    pub(super) shared: &'a Shared,
    pub(super) workspace: &'a str,
    /// `None`: a preview.
    pub(super) job: Option<JobId>,
}

impl<'a> Cache<'a> {
    pub(super) fn of(shared: &'a Shared, assignment: &'a Assignment) -> Self {
        Self {
            shared,
            workspace: &assignment.workspace,
            job: Some(assignment.granted.task.job),
        }
    }

    /// `None`: the cache is off.
    pub(super) fn entries(self, source: Digest) -> Option<Entries<'a>> {
        self.shared.segments.as_ref()?;
        Some(Entries {
            store: &*self.shared.store,
            workspace: self.workspace,
            source,
            job: self.job,
        })
    }

    async fn read(self, source: Digest, is_wanted: impl Fn(&str) -> bool) -> Speech {
        let mut speech = Speech::default();
        if let Some(entries) = self.entries(source) {
            entries
                .read(is_wanted)
                .await
                .iter()
                .flat_map(|json| serde_json::from_slice(json))
                .for_each(|entry| speech.extend(entry));
        }
        speech.chunks.retain(|chunk| !chunk.is_outdated());
        speech
    }

    async fn save(self, source: Digest, name: &str, entry: &Speech) {
        if let (Some(entries), Ok(json)) = (self.entries(source), json(entry))
            && let Err(error) = entries.save(name, json).await
        {
            tracing::debug!(%error, "failed to cache speech");
        }
    }

    async fn model(self) -> Option<String> {
        Some(self.shared.speech.as_ref()?.digest().await?.to_string())
    }

    /// Gives the sources whose speech matters what is cached of it, and what the job's `transcribed` chunks have found.
    pub(super) async fn fill(
        self,
        composition: &Composition,
        sources: &mut [FetchedSource],
        transcribed: &[ObjectRef],
    ) -> Result<(), Failure> {
        let urls: Vec<&str> = composition
            .spoken_clips()
            .filter_map(|element| Some(element.kind.source()?.0))
            .collect();
        let results = futures::stream::iter(transcribed.to_vec()).map(|object| async move {
            read_json::<(Digest, Transcribed)>(self.shared, &object.key).await
        });
        let results: Vec<_> = results.buffered(16).try_collect().await?;
        // Without a model of its own, a preview takes any model's words. A render leaves the lookup to its chunks' nodes.
        let model = match composition.transcribed_texts().count() {
            0 => None,
            _ => self
                .model()
                .await
                .or_else(|| self.job.is_none().then(String::new)),
        };
        for source in sources
            .iter_mut()
            .filter(|source| urls.contains(&&*source.url))
        {
            let own = results
                .iter()
                .filter(|(digest, _)| *digest == source.object.sha256);
            source.speech.chunks = own.map(|(_, chunk)| chunk.clone()).collect();
            let is_wanted = |name: &str| {
                name.starts_with(REGIONS)
                    || model.as_ref().is_some_and(|model| name.starts_with(model))
            };
            source
                .speech
                .extend(self.read(source.object.sha256, is_wanted).await);
        }
        Ok(())
    }

    /// Caches the regions that a run has detected in its `sources`.
    pub(super) async fn keep_regions(self, dirs: &RunDirs, sources: &[FetchedSource]) {
        let Ok(file) = take(dirs, &dirs.output.join(REGIONS_FILE)) else {
            return;
        };
        for (source, track, regions) in accept::read_json::<Detected>(&file)
            .await
            .unwrap_or_default()
        {
            if sources.iter().any(|known| known.object.sha256 == source) {
                self.save(
                    source,
                    &format!("{REGIONS}-{track}"),
                    &Speech {
                        regions: [(track, regions)].into(),
                        ..Speech::default()
                    },
                )
                .await;
            }
        }
    }
}

/// The results of the chunks that a prepare has asked for.
pub(super) fn results(prepare: &Assignment) -> Vec<ObjectRef> {
    let staged = stages::outputs(prepare, Label::TRANSCRIBE);
    prepare.inputs.iter().chain(staged).cloned().collect()
}

/// The report of a chunk whose result is stored as `object`.
pub(super) fn output(object: ObjectRef, chunk: &Chunk) -> TaskOutput {
    TaskOutput::Auxiliary {
        object,
        from_cache: false,
        usage: vec![(TRANSCRIBED_MS, chunk.span.1.abs_diff(chunk.span.0))],
    }
}

/// The words of chunk `number` with their source, from the cache or the engine.
pub(super) async fn transcribe(
    shared: &Shared,
    assignment: &Assignment,
    number: u32,
    progress: &AtomicU64,
) -> Result<(Digest, Transcribed), Failure> {
    let invalid = || failure::engine("the list of speech chunks is invalid");
    let engine = shared
        .speech
        .as_ref()
        .ok_or_else(|| failure::engine("this node has no speech model"))?;
    let list: ChunkList =
        read_json(shared, &assignment.plan.as_ref().ok_or_else(invalid)?.key).await?;
    let index = (number as usize)
        .checked_sub(list.first)
        .ok_or_else(invalid)?;
    let (source, chunk) = list.chunks.get(index).cloned().ok_or_else(invalid)?;
    let work = async {
        let cache = Cache::of(shared, assignment);
        let model = cache
            .model()
            .await
            .ok_or_else(|| failure::engine("failed to read the speech model"))?;
        let name = format!("{model}-{}", digest(&json(&chunk)?));
        if let Some(cached) = cache.read(source, |other| other == name).await.chunks.pop() {
            metrics::cache_hit("transcribe", json(&cached)?.len() as u64);
            return Ok(cached);
        }
        metrics::cache_miss("transcribe");
        let start: u64 = list.chunks[..index]
            .iter()
            .filter_map(|(_, chunk)| bytes_of(chunk))
            .sum();
        let range = start..start + bytes_of(&chunk).ok_or_else(invalid)?;
        let pcm = async {
            shared
                .store
                .read(&list.audio.key, Some(range))
                .await?
                .map_ok(Vec::from)
                .try_concat()
                .await
        };
        let pcm = pcm.await.map_err(|error| failure::of_store(&error))?;
        let recognized = engine
            .run(chunk.language.as_deref(), &chunk.prompt, &pcm)
            .await
            .map_err(failure::engine)?;
        let transcribed = chunk.clone().align(recognized);
        cache
            .save(
                source,
                &name,
                &Speech {
                    chunks: vec![transcribed.clone()],
                    ..Speech::default()
                },
            )
            .await;
        Ok(transcribed)
    };
    Ok((source, with_progress(progress, work).await?))
}

pub(super) fn json(value: &impl Serialize) -> Result<Bytes, Failure> {
    serde_json::to_vec(value)
        .map(Bytes::from)
        .map_err(|error| failure::engine(error.to_string()))
}

async fn read_json<T: DeserializeOwned>(shared: &Shared, key: &ObjectKey) -> Result<T, Failure> {
    let bytes = shared
        .store
        .get(key)
        .await
        .map_err(|error| failure::of_store(&error))?;
    serde_json::from_slice(&bytes)
        .map_err(|error| failure::engine(format!("{key} is invalid: {error}")))
}
