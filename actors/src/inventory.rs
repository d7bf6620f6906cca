//! The sources, fonts and encoders that each node has. Nodes announce them every few seconds; they guide placement and are never
//! in the Raft log.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use cluster::State;
use cluster::model::{Digest, NodeId, ObjectRef, Requirement};
use cluster::state::Job;
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

/// The advice for work that needs a transcript, whether it is rejected or fails after waiting for a node.
pub const SPEECH_ADVICE: &str = "no render node can transcribe speech; on one, run `framelane models pull base` and restart it (`framelane doctor` checks the engine)";

/// What one node has. It travels as JSON, so that fields can be added.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Inventory {
    /// Its hostname; empty if it has announced nothing.
    pub name: String,
    /// Its compositing backend.
    pub backend: String,
    /// Size of its source cache.
    pub cache_bytes: u64,
    /// Its most recently used sources, by [`Inventory::source_id`].
    pub sources: BTreeSet<u64>,
    /// Its font families.
    pub fonts: BTreeSet<String>,
    /// Problems found at startup, such as an unusable GPU.
    pub warnings: Vec<String>,
    /// It takes one task beyond its slots, of a workspace that holds none.
    pub has_overflow_slot: bool,
    /// The name of its speech model; empty if it cannot transcribe.
    pub speech_model: String,
    /// What it offers to auxiliary tasks that have a [`Requirement`].
    pub capabilities: BTreeSet<String>,
    /// Those of its capabilities that are external services.
    pub services: BTreeMap<String, Service>,
}

/// An external service that a node calls, such as a speech provider.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Service {
    /// The most concurrent requests that the node sends.
    pub concurrency: u32,
    /// The workspaces that may use it on this node; empty: all.
    pub workspaces: Vec<String>,
    /// The `waiting_reason` of its renders, while it refuses requests.
    pub waiting_reason: Option<String>,
}

impl Inventory {
    /// The start of the capabilities that name a codec which the node cannot encode.
    pub const MISSING_ENCODER: &str = "missing-encoder:";

    /// The codecs that the node cannot encode.
    pub fn missing_encoders(&self) -> impl Iterator<Item = &str> {
        let capabilities = self.capabilities.iter();
        capabilities.filter_map(|name| name.strip_prefix(Self::MISSING_ENCODER))
    }

    /// How much of `needs` the node lacks. A missing encoder fails a render, and a missing font only changes it.
    pub(crate) fn lack(&self, needs: &Needs) -> Lack {
        let encoders = self.missing_encoders();
        Lack {
            encoders: encoders
                .filter(|codec| needs.encoders.contains(*codec))
                .count(),
            fonts: self.missing_fonts(&needs.fonts),
        }
    }

    fn renders_like(&self, other: &Self) -> bool {
        self.fonts == other.fonts && self.missing_encoders().eq(other.missing_encoders())
    }

    /// Whether the node meets `requirement`. A speech model is announced by its name.
    pub fn meets(&self, requirement: &Requirement) -> bool {
        self.capabilities.contains(&requirement.capability)
            || requirement.capability == Requirement::SPEECH && !self.speech_model.is_empty()
    }

    /// Whether the node meets `requirement` for a job of `workspace`.
    pub(crate) fn serves(&self, requirement: &Requirement, workspace: &str) -> bool {
        let service = self.services.get(&requirement.capability);
        let allowed = service.map_or(&[][..], |service| &service.workspaces);
        self.meets(requirement)
            && (allowed.is_empty() || allowed.iter().any(|name| name == workspace))
    }

    /// A prefix of the digest. A collision only costs a download.
    pub fn source_id(digest: Digest) -> u64 {
        u64::from_be_bytes(digest.0.first_chunk().copied().unwrap_or_default())
    }

    /// Bytes of `sources` that the node would have to download.
    pub fn missing_bytes<'a>(&self, sources: impl IntoIterator<Item = &'a ObjectRef>) -> u64 {
        let missing = sources
            .into_iter()
            .filter(|source| !self.sources.contains(&Self::source_id(source.sha256)));
        missing.map(|source| source.size).sum()
    }

    /// How many of `families` the node lacks. Names match as in the text engine: by letters and digits, in any case.
    pub fn missing_fonts(&self, families: &BTreeSet<String>) -> usize {
        fn letters(name: &str) -> impl Iterator<Item = char> {
            name.chars()
                .filter(|c| c.is_alphanumeric())
                .flat_map(char::to_lowercase)
        }
        let has = |family: &String| {
            self.fonts.contains(family)
                || self
                    .fonts
                    .iter()
                    .any(|own| letters(own).eq(letters(family)))
        };
        families.iter().filter(|family| !has(family)).count()
    }
}

/// What a render needs of the nodes that plan and render it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Needs {
    /// Its font families.
    pub fonts: BTreeSet<String>,
    /// The codecs of its output.
    pub encoders: BTreeSet<String>,
}

/// How many of a render's [`Needs`] a node does not meet; less is better.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Lack {
    pub(crate) encoders: usize,
    pub(crate) fonts: usize,
}

/// Reads the needs of a stored request.
pub type NeedsReader = Box<dyn Fn(ObjectRef) -> BoxFuture<'static, Needs> + Send + Sync>;

/// The inventories that were announced to this process. Clones share them.
#[derive(Clone, Default)]
pub struct Inventories {
    announced: Arc<Mutex<Announced>>,
    reader: Arc<OnceLock<NeedsReader>>,
}

#[derive(Default)]
struct Announced {
    nodes: BTreeMap<NodeId, Arc<Inventory>>,
    /// Whether nodes differ in their fonts or encoders.
    differ: bool,
}

impl std::fmt::Debug for Inventories {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Inventories").finish_non_exhaustive()
    }
}

impl Inventories {
    /// The inventory of `node`; empty if it has announced none.
    pub fn of(&self, node: NodeId) -> Arc<Inventory> {
        self.lock().nodes.get(&node).cloned().unwrap_or_default()
    }

    /// Whether `node` has the capability that `job` is pinned to, if any.
    pub(crate) fn meets_pin(&self, node: NodeId, job: &Job) -> bool {
        job.pin().is_none_or(|pin| self.of(node).meets(pin))
    }

    /// Lets the scheduler place renders by their fonts and codecs. Only the first call counts.
    pub fn read_needs_with(&self, reader: NeedsReader) {
        self.reader.get_or_init(|| reader);
    }

    /// Whether `node` has announced an inventory.
    pub(crate) fn knows(&self, node: NodeId) -> bool {
        self.lock().nodes.contains_key(&node)
    }

    /// Replaces the inventory of `node`. `state` tells which other nodes still exist.
    pub fn update(&self, node: NodeId, inventory: Inventory, state: &State) {
        let inventory = Arc::new(inventory);
        let mut announced = self.lock();
        let previous = announced.nodes.insert(node, Arc::clone(&inventory));
        if previous.is_none_or(|previous| !previous.renders_like(&inventory)) {
            announced
                .nodes
                .retain(|id, _| *id == node || state.nodes.contains_key(id));
            announced.differ = announced
                .nodes
                .values()
                .any(|other| !other.renders_like(&inventory));
        }
    }

    pub(crate) fn reader(&self) -> Option<&NeedsReader> {
        self.reader.get()
    }

    /// Whether the announced nodes differ in their fonts or encoders.
    pub(crate) fn differ(&self) -> bool {
        self.lock().differ
    }

    fn lock(&self) -> MutexGuard<'_, Announced> {
        self.announced
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}
