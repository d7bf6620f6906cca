//! The node's part in speech: the cache, the list of chunks that prepare asks for, and the transcription of one.

use std::collections::BTreeSet;

use actors::ports::Assignment;
use async_trait::async_trait;
use bytes::Bytes;
use cluster::model::{Digest, Failure, JobId, Label, ObjectRef};
use framelane_timeline::speech::{Chunk, Remainder, SAMPLE_RATE, Speech, Transcribed, Verdict};
use futures::{StreamExt as _, TryStreamExt as _};
use serde::{Deserialize, Serialize};

use super::auxiliary::{Attempt, AuxiliaryTask, CacheKey};
use super::take::take;
use super::{Shared, accept, stages};
use crate::composition::Composition;
use crate::failure;
use crate::listening::{VERDICTS_FILE, Verdicts};
use crate::order::FetchedSource;
use crate::scratch::RunDirs;
use crate::speech::{Detected, REGIONS_FILE};
use crate::store::speech_cache::Entries;
use crate::store::{StoreError, digest};

/// The start of the names of cached regions.
const REGIONS: &str = "regions";
/// The same for chunks, before their model's digest. The number rises when the alignment changes: another version of the
/// whole cache would also discard the recordings that were paid for.
const CHUNKS: &str = "words-1-";

/// The name of a source's verdicts. They share an entry, because one song may be cut at thousands of times. The number rises
/// when the detector's thresholds change.
const VERDICTS: &str = "verdicts-1";
/// The latest verdicts that it keeps.
const MAX_VERDICTS: usize = 256;

/// The usage counter of audio that was transcribed for a task or render.
const TRANSCRIBED_MS: Label = Label::new("transcribed_ms").expect("a valid label");

/// The chunks that one prepare asked for.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ChunkList {
    /// The number of the first one's task: 0, except in lists that were stored below level 13.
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

    async fn verdicts(self, source: Digest) -> Vec<(Remainder, Verdict)> {
        let Some(entries) = self.entries(source) else {
            return Vec::new();
        };
        let json = entries.get(VERDICTS).await.unwrap_or_default();
        serde_json::from_slice::<Speech>(&json).map_or_else(|_| Vec::new(), |entry| entry.verdicts)
    }

    /// The start of the names of the chunks that this node's model has transcribed.
    async fn model(self) -> Option<String> {
        let digest = self.shared.speech.as_ref()?.digest().await?;
        Some(format!("{CHUNKS}{digest}"))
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
            stages::read_json::<(Digest, Transcribed)>(self.shared, &object).await
        });
        let results: Vec<_> = results.buffered(16).try_collect().await?;
        // Without a model of its own, a preview takes any model's words. A render leaves the lookup to its chunks' nodes.
        let model = match composition.transcribed_texts().count() {
            0 => None,
            _ => self
                .model()
                .await
                .or_else(|| self.job.is_none().then(|| CHUNKS.to_owned())),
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
        let listened = composition.listened_urls();
        for source in sources {
            if listened.contains(source.url.as_str()) {
                source.speech.verdicts = self.verdicts(source.object.sha256).await;
            }
        }
        Ok(())
    }

    /// Caches what a run has detected in its `sources`.
    pub(super) async fn keep_detected(self, dirs: &RunDirs, sources: &[FetchedSource]) {
        self.keep_regions(dirs, sources).await;
        self.keep_verdicts(dirs, sources).await;
    }

    /// Of concurrent runs, the last one wins. The others' verdicts are then found again.
    async fn keep_verdicts(self, dirs: &RunDirs, sources: &[FetchedSource]) {
        let Ok(file) = take(dirs, &dirs.output.join(VERDICTS_FILE)) else {
            return;
        };
        let found: Verdicts = accept::read_json(&file).await.unwrap_or_default();
        let digests = BTreeSet::from_iter(sources.iter().map(|source| source.object.sha256));
        for source in digests {
            let mut added = Vec::new();
            for &((digest, remainder), verdict) in &found {
                if digest == source {
                    added.push((remainder, verdict));
                }
            }
            if added.is_empty() {
                continue;
            }
            let mut verdicts = self.verdicts(source).await;
            verdicts.append(&mut added);
            verdicts.drain(..verdicts.len().saturating_sub(MAX_VERDICTS));
            let entry = Speech {
                verdicts,
                ..Speech::default()
            };
            self.save(source, VERDICTS, &entry).await;
        }
    }

    async fn keep_regions(self, dirs: &RunDirs, sources: &[FetchedSource]) {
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

/// The `transcribe` task of one chunk. Its cache entry is a [`Speech`], and its result the source's digest with the words.
pub(super) struct Transcribe {
    source: Digest,
    chunk: Chunk,
    audio: ObjectRef,
    /// The chunk's bytes in `audio`.
    range: std::ops::Range<u64>,
}

fn no_model() -> Failure {
    failure::engine("this node has no readable speech model")
}

#[async_trait]
impl AuxiliaryTask for Transcribe {
    async fn load(attempt: Attempt<'_>, number: u32) -> Result<Self, Failure> {
        let invalid = || failure::engine("the list of speech chunks is invalid");
        let payload = attempt.assignment.plan.as_ref().ok_or_else(invalid)?;
        let ChunkList {
            first,
            chunks,
            audio,
        } = stages::read_json(attempt.shared, payload).await?;
        let index = (number as usize).checked_sub(first).ok_or_else(invalid)?;
        let (source, chunk) = chunks.get(index).cloned().ok_or_else(invalid)?;
        let earlier = chunks[..index].iter();
        let start: u64 = earlier.filter_map(|(_, chunk)| bytes_of(chunk)).sum();
        let range = start..start + bytes_of(&chunk).ok_or_else(invalid)?;
        Ok(Self {
            source,
            chunk,
            audio,
            range,
        })
    }

    async fn cache_key(&self, attempt: Attempt<'_>) -> Result<CacheKey, Failure> {
        let cache = Cache::of(attempt.shared, attempt.assignment);
        let model = cache.model().await.ok_or_else(no_model)?;
        let name = format!("{model}-{}", digest(&json(&self.chunk)?));
        Ok(CacheKey::Model {
            source: self.source,
            name,
        })
    }

    async fn run(&self, attempt: Attempt<'_>) -> Result<Option<Bytes>, Failure> {
        let engine = attempt.shared.speech.as_ref().ok_or_else(no_model)?;
        let key = &self.audio.key;
        let pcm = async {
            let read = attempt.shared.store.read(key, Some(self.range.clone()));
            let pcm: Vec<u8> = read.await?.map_ok(Vec::from).try_concat().await?;
            let is_whole = pcm.len() as u64 == self.range.end - self.range.start;
            is_whole
                .then_some(pcm)
                .ok_or_else(|| StoreError::Damaged(key.clone()))
        };
        let pcm = pcm.await.map_err(|error| stages::lost(&error))?;
        let recognized = engine.run(self.chunk.language.as_deref(), &self.chunk.prompt, &pcm);
        let recognized = recognized.await.map_err(failure::engine)?;
        let entry = Speech {
            chunks: vec![self.chunk.clone().align(recognized)],
            ..Speech::default()
        };
        json(&entry).map(Some)
    }

    fn parse(&self, _: Attempt<'_>, entry: &Bytes) -> Option<Bytes> {
        let words = serde_json::from_slice::<Speech>(entry).ok()?.chunks.pop();
        let words = words.filter(|words| words.chunk == self.chunk && !words.is_outdated())?;
        json(&(self.source, words)).ok()
    }

    fn usage(&self) -> Option<(Label, u64)> {
        let (start, end) = self.chunk.span;
        Some((TRANSCRIBED_MS, end.abs_diff(start)))
    }
}

pub(super) fn json(value: &impl Serialize) -> Result<Bytes, Failure> {
    serde_json::to_vec(value)
        .map(Bytes::from)
        .map_err(|error| failure::engine(error.to_string()))
}
