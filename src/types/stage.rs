//! Auxiliary tasks: work that a prepare, audio or join task hands to other slots before it runs again.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::ObjectRef;

/// The name of a kind of work or of a usage counter: 1 to 24 of `a-z`, `0-9` and `_`. It appears in metrics and APIs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Label([u8; Self::MAX_LEN]);

impl Label {
    const MAX_LEN: usize = 24;

    /// Transcription, which has its own variants below level 13.
    pub const TRANSCRIBE: Self = Self::new("transcribe").expect("a valid label");

    /// `None`: `text` is not a label.
    pub const fn new(text: &str) -> Option<Self> {
        let text = text.as_bytes();
        if text.is_empty() || text.len() > Self::MAX_LEN {
            return None;
        }
        let mut bytes = [0; Self::MAX_LEN];
        let mut index = 0;
        while index < text.len() {
            if !matches!(text[index], b'a'..=b'z' | b'0'..=b'9' | b'_') {
                return None;
            }
            bytes[index] = text[index];
            index += 1;
        }
        Some(Self(bytes))
    }

    /// Its text.
    pub fn as_str(&self) -> &str {
        str::from_utf8(&self.0)
            .unwrap_or_default()
            .trim_end_matches('\0')
    }
}

impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_str().fmt(f)
    }
}

impl TryFrom<String> for Label {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::new(&text).ok_or("a label has 1 to 24 of a-z, 0-9 and _")
    }
}

impl From<Label> for String {
    fn from(label: Label) -> Self {
        label.as_str().to_owned()
    }
}

/// Tasks of one kind that run concurrently.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stage {
    /// The kind of work.
    pub label: Label,
    /// The description of all its tasks. Only nodes read it.
    pub payload: ObjectRef,
    /// The number of tasks.
    pub tasks: u32,
    /// `false`: they call an external service, without a worker.
    pub takes_slot: bool,
    /// What a node must offer to run them.
    pub requirement: Option<Requirement>,
}

impl Stage {
    /// Tasks that take a slot of any node.
    pub fn new(label: Label, payload: ObjectRef, tasks: u32) -> Self {
        Self {
            label,
            payload,
            tasks,
            takes_slot: true,
            requirement: None,
        }
    }

    /// A stage without tasks. The prepare that asks for it runs again immediately, and from then on the job's prepare and
    /// segments need `requirement`. Nothing reads `payload`.
    pub fn pin(label: Label, payload: ObjectRef, requirement: Requirement) -> Self {
        Self {
            requirement: Some(requirement),
            ..Self::new(label, payload, 0)
        }
    }

    /// The requirement, if it is a [`Self::pin`].
    pub fn as_pin(&self) -> Option<&Requirement> {
        self.requirement.as_ref().filter(|_| self.tasks == 0)
    }

    /// The transcription of the `chunks` that `list` describes.
    pub fn transcription(list: ObjectRef, chunks: u32) -> Self {
        let advice = "no render node with a speech model is available (see `framelane doctor`)";
        Self {
            requirement: Some(Requirement::new(Requirement::SPEECH, advice)),
            ..Self::new(Label::TRANSCRIBE, list, chunks)
        }
    }
}

/// A capability that only some nodes have.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requirement {
    /// Its name in a node's inventory.
    pub capability: String,
    /// The job's error message if no such node arrives.
    pub advice: String,
}

impl Requirement {
    /// The capability of a node with a speech engine and a model.
    pub const SPEECH: &str = "speech";

    /// The requirement of `capability`.
    pub fn new(capability: &str, advice: &str) -> Self {
        Self {
            capability: capability.to_owned(),
            advice: advice.to_owned(),
        }
    }

    /// The same for one `version` of the capability. A node announces both names.
    pub fn of_version(&self, version: impl fmt::Display) -> Self {
        Self::new(&format!("{}@{version}", self.capability), &self.advice)
    }

    /// The same for any version.
    pub fn of_any_version(&self) -> Self {
        let name = self.capability.split('@').next().unwrap_or_default();
        Self::new(name, &self.advice)
    }
}

/// One task of a [`Stage`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StageTask {
    /// The stage's position in its job.
    pub stage: u16,
    /// The task's position in the stage.
    pub index: u32,
    /// [`Stage::takes_slot`], for code that has no job at hand.
    pub takes_slot: bool,
}
