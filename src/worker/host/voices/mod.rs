//! Speech synthesis on a node.
//!
//! Before it runs, a prepare asks for a task for each request of its utterances that has no [`recording`] yet. A task stores
//! its recording with the render, so that no retry repeats it, and in the cache. The prepare then joins the recordings of each
//! utterance into a WAV file, which is a [`source`] like any other. If a provider's audio is incomplete, it asks for a [`retake`].

mod audio;
mod idle;
mod local;
mod protocols;
mod provider;
mod recording;
mod retake;
mod settings;
pub(super) mod source;
pub(super) mod tasks;
mod throttle;

use std::collections::{BTreeMap, BTreeSet};

use cluster::model::Failure;
use framelane_composition::capability::Capability;
use framelane_timeline::speech::SynthesisRequest;

pub use local::{LocalVoice, LocalVoices};
pub use provider::Provider;
pub use settings::{ProviderFormat, ProviderKind, ProviderSettings};

use self::recording::Recording;
use super::auxiliary::Attempt;
use crate::failure;

/// The voices and providers of a node.
#[derive(Debug, Default)]
pub struct Voices {
    /// `None`: no local voice works.
    pub local: Option<LocalVoices>,
    /// By name.
    pub providers: BTreeMap<String, Provider>,
}

impl Voices {
    /// Its names in the node's inventory.
    pub(super) fn capabilities(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for name in self.local.iter().flat_map(LocalVoices::names) {
            names.insert(Capability::Voice(None).name());
            names.insert(Capability::Voice(Some(name.to_owned())).name());
        }
        for (name, provider) in &self.providers {
            names.insert(Capability::Provider(name.clone()).name());
            let workspaces = &provider.settings.workspaces;
            if workspaces.is_empty() {
                names.insert(Capability::providers_of(None) + name);
            }
            for workspace in workspaces {
                names.insert(Capability::providers_of(Some(workspace)) + name);
            }
        }
        names
    }

    /// The current state of its providers, by capability.
    pub(super) fn services(&self) -> BTreeMap<String, actors::Service> {
        let providers = self.providers.iter();
        providers
            .map(|(name, provider)| {
                (
                    Capability::Provider(name.clone()).name(),
                    provider.service(),
                )
            })
            .collect()
    }

    /// What speaks a request of `workspace` here.
    fn speaker(&self, request: &SynthesisRequest, workspace: &str) -> Result<Speaker<'_>, Failure> {
        let Some(name) = &request.provider else {
            let local = self.local.as_ref();
            let speaker = local.and_then(|local| {
                Some(Speaker::Local(local, local.get(request.voice.as_deref())?))
            });
            return speaker
                .ok_or_else(|| failure::engine(Capability::Voice(request.voice.clone()).advice()));
        };
        let provider = self
            .providers
            .get(name)
            .filter(|provider| provider.serves(workspace));
        provider
            .map(Speaker::Provider)
            .ok_or_else(|| failure::engine(Capability::Provider(name.clone()).advice()))
    }
}

#[derive(Clone, Copy)]
enum Speaker<'a> {
    Local(&'a LocalVoices, &'a LocalVoice),
    Provider(&'a Provider),
}

impl Speaker<'_> {
    /// The start of the names of local voices' cached recordings. The number rises when the same request and model give other audio.
    const LOCAL_ENTRIES: &'static str = "voice-4-";
    /// The same for providers. With another number, every text would be paid for again.
    const PROVIDER_ENTRIES: &'static str = "voice-1-";

    /// The name of its cache entry for any request. `None`: its model cannot be read.
    async fn entry(self) -> Option<String> {
        Some(match self {
            Self::Local(_, voice) => format!("{}{}", Self::LOCAL_ENTRIES, voice.digest().await?),
            Self::Provider(provider) => format!("{}{}", Self::PROVIDER_ENTRIES, provider.digest()),
        })
    }

    /// `path` is that of the `speech` field.
    async fn speak(
        self,
        attempt: Attempt<'_>,
        request: &SynthesisRequest,
        path: &str,
    ) -> Result<Recording, Failure> {
        match self {
            Self::Local(engine, voice) => {
                let spoken = engine
                    .speak(attempt.assignment.granted.task.job, voice, request)
                    .await;
                spoken.map_err(|reason| failure::passing("engine_error", reason, Some(path)))
            }
            Self::Provider(provider) => provider.speak(attempt, request, path).await,
        }
    }
}
