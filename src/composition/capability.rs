//! What a composition needs of render nodes beyond rendering: models, voices and providers.

use std::collections::BTreeMap;

use framelane_types::{Label, Requirement};
use serde_json::Value;

use crate::output::Holds;
use crate::{Composition, Element};
use crate::{ElementKind, SourceNeed, Text};

/// The task type, and the label of the pin, of background removal.
pub const REMOVE_BACKGROUND: Label = Label::new("remove_background").expect("a valid label");

/// Something that only some nodes can do.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Capability {
    /// Speech recognition.
    Transcription,
    /// A local voice; `None`: the node's default.
    Voice(Option<String>),
    /// A speech provider.
    Provider(String),
    /// Face detection.
    Faces,
    /// Background removal.
    People,
}

impl Capability {
    /// The start of the names of voices in a node's inventory.
    pub const VOICES: &str = "voice:";

    /// The start of the names of the providers that `workspace` may use; `None`: that all may use.
    pub fn providers_of(workspace: Option<&str>) -> String {
        format!("provider-of:{}:", workspace.unwrap_or("*"))
    }

    /// Its name in a node's inventory.
    pub fn name(&self) -> String {
        match self {
            Self::Transcription => Requirement::SPEECH.to_owned(),
            Self::Faces => "faces".to_owned(),
            Self::People => "people".to_owned(),
            Self::Voice(None) => "voice".to_owned(),
            Self::Voice(Some(name)) => format!("{}{name}", Self::VOICES),
            Self::Provider(name) => format!("provider:{name}"),
        }
    }

    /// The error and its remedy if no node has it.
    pub fn advice(&self) -> String {
        let pull = |ability: &str, model: &str| {
            format!(
                "no render node {ability}; on one, run `framelane models pull {model}` and restart it (`framelane doctor` \
                 checks the engine)"
            )
        };
        match self {
            Self::Transcription => pull("can transcribe speech", "base"),
            Self::Faces => pull("can detect faces", "faces"),
            Self::People => pull("can remove backgrounds", "people"),
            Self::Voice(None) => pull("has a voice", "af_heart"),
            Self::Voice(Some(name)) => pull(&format!("has the voice {name:?}"), "VOICE"),
            Self::Provider(name) => format!(
                "no render node offers the provider {name:?} to this workspace; configure it in speech.providers"
            ),
        }
    }

    /// The requirement of a stage that needs it.
    pub fn requirement(&self) -> Requirement {
        Requirement::new(&self.name(), &self.advice())
    }
}

/// The speech engines that a request may use, known before it is validated: a superset of those in
/// [`Composition::capabilities`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SpeechUse {
    /// The recognition model.
    pub transcription: bool,
    /// The local voices.
    pub synthesis: bool,
}

impl SpeechUse {
    /// Neither engine.
    pub const NONE: Self = Self {
        transcription: false,
        synthesis: false,
    };
    /// Recognition alone.
    pub const TRANSCRIPTION: Self = Self {
        transcription: true,
        synthesis: false,
    };
    /// Both engines.
    pub const ALL: Self = Self {
        transcription: true,
        synthesis: true,
    };

    /// Those of a composition or template.
    pub fn of(request: &Value) -> Self {
        let synthesis = has_field(request, "speech");
        Self {
            // Recognition also times the words of a provider that returns no timestamps.
            transcription: synthesis
                || has_field(request, "transcript_source")
                || has_field(request, "phrase"),
            synthesis,
        }
    }
}

fn has_field(value: &Value, name: &str) -> bool {
    match value {
        Value::Object(fields) => {
            fields.contains_key(name) || fields.values().any(|field| has_field(field, name))
        }
        Value::Array(items) => items.iter().any(|item| has_field(item, name)),
        _ => false,
    }
}

impl Composition {
    /// The capabilities that it needs, each with the path of the first field that asks for it.
    pub fn capabilities(&self) -> BTreeMap<Capability, String> {
        let mut needed = BTreeMap::new();
        let mut add = |capability, element: &Element, field: &str| {
            needed.entry(capability).or_insert_with(|| {
                if element.is_stand_in() {
                    element.path().to_owned()
                } else {
                    format!("{}.{field}", element.path())
                }
            });
        };
        for (text, _) in self.transcribed_texts() {
            let clip = text.followed().and_then(|id| self.element(id));
            if clip.and_then(Element::utterance).is_none() {
                add(Capability::Transcription, text, "transcript_source");
            }
        }
        for (element, utterance) in self.utterances() {
            if utterance.has_words() {
                let field = if utterance.is_local() {
                    "speech.voice"
                } else {
                    "speech.provider"
                };
                add(utterance.capability(), element, field);
            }
        }
        for element in self.reframed() {
            add(Capability::Faces, element, "focus");
        }
        if let Some(element) = self.first_cutout() {
            add(Capability::People, element, "remove_background");
        }
        needed
    }

    /// The first element with `remove_background` that the output can show.
    pub fn first_cutout(&self) -> Option<&Element> {
        let is_shown = self.output_format.facts().holds != Holds::Sound;
        self.elements
            .iter()
            .find(|element| is_shown && element.removes_background() && element.is_visible())
    }
}

impl Composition {
    /// The visible texts with `transcript_source`.
    pub fn transcribed_texts(&self) -> impl Iterator<Item = (&Element, &Text)> {
        self.elements
            .iter()
            .filter_map(|element| match &element.kind {
                ElementKind::Text(text)
                    if element.is_visible() && text.style.transcript_source.is_some() =>
                {
                    Some((element, text))
                }
                _ => None,
            })
    }

    /// The visible clips whose speech regions are needed.
    pub fn spoken_clips(&self) -> impl Iterator<Item = &Element> {
        let visible = self.elements.iter().filter(|element| element.is_visible());
        visible.filter_map(|element| match self.need_of(element) {
            SourceNeed::Speech(clip) => Some(clip),
            SourceNeed::Content | SourceNeed::Timing | SourceNeed::Audio => None,
        })
    }
}

impl Element {
    /// Whether it has `"focus": "face"`.
    pub fn follows_face(&self) -> bool {
        self.look().is_some_and(|look| look.follows_face)
    }
}

impl Composition {
    /// The elements with `"focus": "face"` that the output can show.
    pub fn reframed(&self) -> impl Iterator<Item = &Element> {
        let is_shown = self.output_format.facts().holds != Holds::Sound;
        self.elements
            .iter()
            .filter(move |element| is_shown && element.is_visible() && element.follows_face())
    }
}
