//! The synthesis tasks that a prepare asks for, and the work of one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use async_trait::async_trait;
use bytes::Bytes;
use cluster::model::{Digest, Failure, Label, ObjectKey, ObjectRef, TaskOutput};
use framelane_composition::capability::Capability;
use framelane_timeline::speech::{PROVIDER_CHARACTERS, SPEAK, SynthesisRequest};
use serde::{Deserialize, Serialize};

use super::recording::Recording;
use super::{Speaker, retake};
use crate::composition::Composition;
use crate::failure;
use crate::host::auxiliary::{Attempt, AuxiliaryTask, CacheKey};
use crate::host::speech::Cache;
use crate::host::stages;
use crate::order::FetchedSource;
use crate::store::{digest, keys};

/// The usage counter of characters that local voices have spoken.
const VOICE_CHARACTERS: Label = Label::new("voice_characters").expect("a valid label");

/// One request to a voice. Its cache entry and result are a [`Recording`].
#[derive(Serialize, Deserialize)]
pub(in crate::host) struct Speak {
    /// That of the first `speech` field that needs it.
    path: String,
    request: SynthesisRequest,
    /// The incomplete recording, if this is its [`retake`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    replaces: Option<ObjectRef>,
}

/// The speech of a render, as far as its tasks have synthesised it.
pub(in crate::host) struct Recordings {
    /// By the URL of their utterance, in order. Speech after the output's end has no entry.
    pub(super) by_url: BTreeMap<String, Vec<ObjectRef>>,
    /// The voice of the first recording whose utterance names none.
    pub(super) default_voice: OnceLock<String>,
    missing: Vec<Speak>,
    /// The requests whose retake has finished.
    retaken: BTreeSet<Digest>,
}

impl Recordings {
    pub(in crate::host) async fn of(
        prepare: Attempt<'_>,
        composition: &Composition,
    ) -> Result<Self, Failure> {
        let results = stages::results::<Speak>(prepare.shared, prepare.assignment, SPEAK).await?;
        let mut done = BTreeMap::new();
        let mut retaken = BTreeSet::new();
        // A retake comes after the task whose output it replaces.
        for (task, output) in results {
            let digest = task.request.digest();
            done.insert(digest, output);
            retaken.extend(task.replaces.map(|_| digest));
        }
        let unheard = composition.unheard_speech();
        let mut by_url = BTreeMap::new();
        let mut missing = Vec::new();
        let mut seen = BTreeSet::new();
        for (element, utterance) in composition.utterances() {
            let url = utterance.url();
            if unheard.contains(&*url) || by_url.contains_key(&url) {
                continue;
            }
            let outputs: &mut Vec<ObjectRef> = by_url.entry(url).or_default();
            for request in framelane_timeline::speech::synthesis_requests(utterance) {
                let digest = request.digest();
                if let Some(output) = done.get(&digest) {
                    outputs.push(output.clone());
                } else if seen.insert(digest) {
                    let path = format!("{}.speech", element.path());
                    missing.push(Speak {
                        path,
                        request,
                        replaces: None,
                    });
                }
            }
        }
        Ok(Self {
            by_url,
            default_voice: OnceLock::new(),
            missing,
            retaken,
        })
    }

    /// The report that asks for the missing recordings, if there are any.
    pub(in crate::host) async fn missing(
        &self,
        prepare: Attempt<'_>,
    ) -> Result<Option<TaskOutput>, Failure> {
        Speak::stages(prepare, &self.missing).await
    }

    /// The report that asks for the retakes of incomplete `sources`, if there are any.
    pub(in crate::host) async fn retakes(
        &self,
        prepare: Attempt<'_>,
        composition: &Composition,
        sources: &[FetchedSource],
    ) -> Result<Option<TaskOutput>, Failure> {
        let retake = |source: &FetchedSource| {
            // A provider gets the whole text in one request.
            let first = self.by_url.get(&source.url)?.first()?;
            let utterance = composition.utterance_at(&source.url)?;
            framelane_timeline::speech::omission(utterance, &source.speech)?;
            Some(Speak {
                path: source.path.clone(),
                request: framelane_timeline::speech::synthesis_requests(utterance).pop()?,
                replaces: Some(first.clone()),
            })
        };
        let mut seen = self.retaken.clone();
        let mut tasks: Vec<Speak> = sources.iter().filter_map(retake).collect();
        tasks.retain(|task| seen.insert(task.request.digest()));
        Speak::stages(prepare, &tasks).await
    }
}

impl Speak {
    async fn stages(prepare: Attempt<'_>, tasks: &[Self]) -> Result<Option<TaskOutput>, Failure> {
        if tasks.is_empty() {
            return Ok(None);
        }
        let needs = |task: &Self| match &task.request.provider {
            Some(name) => Some(Capability::Provider(name.clone())),
            None => Some(Capability::Voice(task.request.voice.clone())),
        };
        stages::of_tasks(prepare, SPEAK, tasks, needs)
            .await
            .map(Some)
    }

    fn speaker<'a>(&self, attempt: Attempt<'a>) -> Result<Speaker<'a>, Failure> {
        let workspace = &attempt.assignment.workspace;
        let speaker = attempt.shared.voices.speaker(&self.request, workspace)?;
        // This precedes the cache, which may hold a recording whose rate was ignored.
        if let Speaker::Provider(provider) = speaker {
            provider.check(&self.request, &self.path)?;
        }
        Ok(speaker)
    }
}

#[async_trait]
impl AuxiliaryTask for Speak {
    async fn load(attempt: Attempt<'_>, index: u32) -> Result<Self, Failure> {
        stages::task(attempt, index).await
    }

    async fn cache_key(&self, attempt: Attempt<'_>) -> Result<CacheKey, Failure> {
        let name = self.speaker(attempt)?.entry().await;
        Ok(CacheKey::Model {
            source: self.request.digest(),
            name: name.ok_or_else(|| failure::engine("failed to read the voice's model"))?,
        })
    }

    async fn run(&self, attempt: Attempt<'_>) -> Result<Option<Bytes>, Failure> {
        let speaker = self.speaker(attempt)?;
        let mut recording;
        if let Some(first) = &self.replaces {
            recording = retake::run(attempt, speaker, &self.request, &self.path, first).await?;
        } else {
            recording = speaker.speak(attempt, &self.request, &self.path).await?;
            recording.job = attempt.assignment.granted.task.job.to_string();
        }
        recording.can_transcribe = attempt.shared.speech.is_some();
        Ok(Some(recording.to_bytes()))
    }

    fn parse(&self, attempt: Attempt<'_>, entry: &Bytes) -> Option<Bytes> {
        let mut recording = Recording::from_bytes(entry)?.checked(&self.request).ok()?;
        recording.can_transcribe = attempt.shared.speech.is_some();
        let is_wanted = self.replaces.is_none() || recording.is_final;
        (is_wanted && !recording.has_expired(&self.request)).then(|| recording.to_bytes())
    }

    fn usage(&self) -> Option<(Label, u64)> {
        Some(usage(&self.request))
    }

    fn paid_key(&self, attempt: Attempt<'_>) -> Option<ObjectKey> {
        let job = attempt.assignment.granted.task.job;
        let mut name = self.request.digest();
        if self.replaces.is_some() {
            name = digest(format!("retake of {name}").as_bytes());
        }
        Some(keys::recording(job, name))
    }

    fn is_free(&self, result: &Bytes) -> bool {
        self.replaces.is_some()
            && Recording::from_bytes(result).is_some_and(|recording| recording.job.is_empty())
    }

    fn is_unreported(&self, attempt: Attempt<'_>, result: &Bytes) -> bool {
        let granted = &attempt.assignment.granted;
        let is_own = |recording: Recording| recording.job == granted.task.job.to_string();
        granted.attempt > 1 && Recording::from_bytes(result).is_some_and(is_own)
    }
}

/// The counter and the characters of a request.
pub(super) fn usage(request: &SynthesisRequest) -> (Label, u64) {
    let counter = match request.provider {
        Some(_) => PROVIDER_CHARACTERS,
        None => VOICE_CHARACTERS,
    };
    (counter, request.text().chars().count() as u64)
}

/// The cached recording for a preview. A node that cannot speak the request takes that of any model.
pub(super) async fn cached(cache: Cache<'_>, request: &SynthesisRequest) -> Option<Recording> {
    let entries = cache.entries(request.digest())?;
    let wanted = match cache.shared.voices.speaker(request, cache.workspace) {
        Ok(speaker) => speaker.entry().await?,
        Err(_) if request.provider.is_some() => Speaker::PROVIDER_ENTRIES.to_owned(),
        Err(_) => Speaker::LOCAL_ENTRIES.to_owned(),
    };
    let found = entries.read(|name| name.starts_with(&wanted)).await;
    let recordings = found.iter().filter_map(Recording::from_bytes);
    recordings
        .filter_map(|recording| recording.checked(request).ok())
        .find(|recording| !recording.has_expired(request))
}
