//! The `speech` of audio elements: its source URL, its reading and what a node needs to speak it.

use framelane_types::Digest;
use serde::Serialize;
use sha2::{Digest as _, Sha256};

use crate::capability::Capability;
use crate::speech::markup::{Reading, Script};
use crate::speech::pronounced::Pronounced;
use crate::speech::words;
use crate::{Composition, Element, ElementKind, Utterance};

/// The scheme of the URL that stands for an utterance's audio. Requests cannot name it.
const SCHEME: &str = "speech:";

/// Whether `url` stands for an utterance's audio, which is synthesised instead of fetched.
pub fn is_synthesised(url: &str) -> bool {
    url.starts_with(SCHEME)
}

/// The SHA-256 of a value's JSON, which identifies speech in URLs and caches.
pub fn digest(value: &impl Serialize) -> Digest {
    Digest(Sha256::digest(serde_json::to_vec(value).unwrap_or_default()).into())
}

impl Utterance {
    /// The URL that stands for its audio. Equal utterances are one source.
    pub fn url(&self) -> String {
        format!("{SCHEME}{}", digest(self))
    }

    /// Whether a node's own voice speaks it.
    pub fn is_local(&self) -> bool {
        self.provider == "local"
    }

    /// Whether its text has only the markup that is parsed by default.
    pub(crate) fn is_fully_parsed(&self) -> bool {
        let script = Script::parse(&self.text);
        let default = script.by_default().filter(|_| self.markup.is_none());
        default.is_some_and(|reading| {
            words::split(&reading.text) == words::split(&script.for_voice().text)
        })
    }

    /// Its text as captions show it, and its markup.
    pub fn reading(&self) -> Reading {
        let parsed = match self.markup {
            Some(true) => Some(Script::parse(&self.text).for_voice()),
            Some(false) => None,
            None => Script::parse(&self.text).by_default(),
        };
        parsed.unwrap_or_else(|| Reading::literal(&self.text))
    }

    /// The seconds of the pauses that its markup asks of a local voice.
    pub fn pause_seconds(&self) -> f64 {
        if self.is_local() {
            self.reading().pause_seconds()
        } else {
            0.0
        }
    }

    /// Whether there is anything to speak.
    pub fn has_words(&self) -> bool {
        self.reading().text.contains(char::is_alphanumeric)
    }

    /// What a node needs to speak it.
    pub fn capability(&self) -> Capability {
        if self.is_local() {
            Capability::Voice(self.voice.clone())
        } else {
            Capability::Provider(self.provider.clone())
        }
    }

    /// The length of the text that its voice gets.
    pub fn characters(&self) -> usize {
        Pronounced::of(self).characters()
    }
}

impl Element {
    /// The `speech` of an audio element.
    pub fn utterance(&self) -> Option<&Utterance> {
        match &self.kind {
            ElementKind::Audio(audio) => audio.speech.as_ref(),
            _ => None,
        }
    }
}

impl Composition {
    /// The visible elements with `speech`.
    pub fn utterances(&self) -> impl Iterator<Item = (&Element, &Utterance)> {
        let visible = self.elements.iter().filter(|element| element.is_visible());
        visible.filter_map(|element| Some((element, element.utterance()?)))
    }

    /// The utterance that a source's URL stands for.
    pub fn utterance_at(&self, url: &str) -> Option<&Utterance> {
        let mut utterances = self.utterances();
        let found = utterances
            .find(|(element, _)| element.kind.source().is_some_and(|(own, _)| own == url));
        found.map(|(_, utterance)| utterance)
    }
}

impl Composition {
    /// Whether an element is a voice with nothing to speak, or its captions.
    pub fn is_unspoken(&self, element: &Element) -> bool {
        let clip = element.followed().and_then(|id| self.element(id));
        clip.unwrap_or(element)
            .utterance()
            .is_some_and(|utterance| !utterance.has_words())
    }
}
