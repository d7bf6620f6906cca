//! What the output of a node depends on: its render fingerprint. A worker process finds it
//! out, so that the server itself never opens a driver.
//!
//! Nobody has to remember to raise a number: the fingerprint holds the identity of every file
//! whose code ran while the golden render (`worker::golden`) was made, and that render's bytes, which
//! differ where a library takes another way on another processor.

mod cards;
mod installed;
mod libraries;
mod selection;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use cluster::model::{Cause, Digest, Fingerprint};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::program::{self, AskError};
use super::settings::WorkerSettings;
use super::tools::Tools;
use super::{NodeCodecs, codec_check, golden, gpu_check, trial};
use crate::media::CodecSelection;
use crate::render::text::{self, FontPlaces, fonts_digest};
use crate::render::{Adapter, Backend};

pub use installed::InstalledLibraries;
pub use libraries::Library;

/// Longest that finding out may take: drivers are slow to start on a loaded machine, and each card is tested in turn.
const PATIENCE: Duration = Duration::from_secs(300);

/// Longest that the golden render may take. It takes a fraction of a second; a device that hangs is
/// then a reason in words, and not the end of a node that has other work.
const GOLDEN_LIMIT: Duration = Duration::from_secs(30);
/// Address space for the code of the plugins that GStreamer loads on first use. Without it, libavcodec's dependencies would take
/// about a sixth of a 1 GiB worker's memory.
const CODEC_LIBRARIES: u64 = 256 << 20;

/// What a node can do and what its output depends on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RenderFacts {
    /// Digest of everything below but `paths`, `reserved`, the adapter lists, `warnings` and the words of a failure.
    #[serde(with = "as_hex")]
    pub fingerprint: Fingerprint,
    /// The backend that `render.backend` selects here.
    #[serde(default)]
    pub backend: Backend,
    /// `CPU`, or the adapter and its driver.
    pub gpu: String,
    /// The media engine in words, or why there is none.
    pub media: String,
    /// Digest of the fonts: the bundled ones, and those that the machine has beside them.
    pub fonts: String,
    /// SHA-256 of the golden render's file in hexadecimal; none where it failed, or a one-shot node skipped it.
    pub golden: Option<String>,
    /// Why the golden render failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub golden_failure: Option<String>,
    /// The program and every library whose code was mapped after the golden render.
    pub libraries: Vec<Library>,
    /// Where the libraries are.
    #[serde(default)]
    pub paths: Vec<PathBuf>,
    /// Address space that the libraries and the driver took before anything was drawn, and that codecs will take, in bytes.
    #[serde(default)]
    pub reserved: u64,
    /// All Vulkan adapters; empty if `render.backend` is `cpu`, or a one-shot node has no GPU device.
    #[serde(default)]
    pub adapters: Vec<Adapter>,
    /// Those that workers use.
    #[serde(default)]
    pub gpus: Vec<Adapter>,
    /// Cards that are present but not used, and why; codecs that fall back to software.
    #[serde(default)]
    pub warnings: Vec<String>,
}

/// All results of a node's startup test.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Examination {
    /// What its output depends on.
    #[serde(flatten)]
    pub facts: RenderFacts,
    /// Its decoders and encoders.
    #[serde(default)]
    pub codecs: NodeCodecs,
    /// The names of the output codecs that the node cannot encode.
    #[serde(default)]
    pub missing_encoders: Vec<String>,
}

impl Examination {
    /// As [`RenderFacts::ask`].
    pub async fn ask(program: &Path, settings: &WorkerSettings) -> Result<Self, AskError> {
        program::ask(program, "--fingerprint", settings.environment(), PATIENCE).await
    }
}

impl RenderFacts {
    /// Asks a worker process of `program` (`framelane worker --fingerprint`).
    ///
    /// # Errors
    /// [`AskError`] when it does not answer.
    pub async fn ask(program: &Path, settings: &WorkerSettings) -> Result<Self, AskError> {
        Ok(Examination::ask(program, settings).await?.facts)
    }

    /// SHA-256 over the facts, each with its length before it.
    fn digest(&self) -> Fingerprint {
        let mut hasher = Sha256::new();
        let mut add = |part: &str| {
            hasher.update((part.len() as u64).to_be_bytes());
            hasher.update(part);
        };
        add(self.backend.name());
        add(&self.gpu);
        add(&self.media);
        add(&self.fonts);
        // Of a failure only that it failed: its words may name a moment or a directory.
        add(self.golden.as_deref().unwrap_or("none"));
        for library in &self.libraries {
            add(&library.name);
            add(&library.id);
        }
        Fingerprint(Digest(hasher.finalize().into()))
    }
}

/// Tests the GPU and the selected codecs, and makes the golden render, all inside the sandbox.
/// A one-shot node on the CPU omits the golden render, the fonts and the libraries.
fn examine(mut tools: Tools, directory: PathBuf, memory: &File) -> anyhow::Result<Examination> {
    let (backend, selected) = (tools.backend(), tools.settings().codecs);
    let gpu = tools.compositor()?.fingerprint();
    let engine = tools.engine().map_err(|failure| failure.message);
    let mut codecs = NodeCodecs::default();
    if selected != CodecSelection::default() {
        let engine = engine.clone().map_err(anyhow::Error::msg)?;
        codecs = NodeCodecs::of(&engine, codec_check::run(&*engine, selected, &directory)?)?;
    }
    // The golden render also decides whether a GPU is usable, and explains a broken media engine.
    let skips_golden = tools.settings().is_one_shot
        && backend == Backend::Cpu
        && !tools.settings().has_hardware_codecs()
        && engine.is_ok();
    let usable = engine
        .clone()
        .ok()
        .and_then(|engine| codecs.apply(engine).ok());
    let missing_encoders = usable.map_or_else(Vec::new, |engine| engine.missing_encoders());
    let missing_encoders: Vec<String> = missing_encoders.into_iter().map(str::to_owned).collect();
    let media = engine.map_or_else(|message| message, |engine| engine.fingerprint());
    if tools.settings().has_hardware_codecs() {
        // Their output is not reproducible.
        tools.use_default_codecs();
    }
    let mut facts = RenderFacts {
        fingerprint: Fingerprint(Digest([0; 32])),
        backend,
        gpu,
        media: codecs.fingerprint.clone().unwrap_or(media),
        fonts: String::new(),
        golden: None,
        golden_failure: None,
        libraries: Vec::new(),
        paths: Vec::new(),
        reserved: reserved() + CODEC_LIBRARIES,
        adapters: Vec::new(),
        gpus: Vec::new(),
        warnings: codecs.warnings(),
    };
    // The scheduler relies on nodes of one fingerprint having the same encoders.
    for codec in &missing_encoders {
        facts.media.push_str(&format!("; no {codec} encoder"));
    }
    if skips_golden {
        facts.fingerprint = facts.digest();
        return Ok(Examination {
            facts,
            codecs,
            missing_encoders,
        });
    }
    // The second trial of a card, which has this limit, need not compile the shaders again.
    if backend == Backend::Gpu && tools.settings().address_space == 0 {
        gpu_check::run(&mut tools, &directory)?;
    }
    #[cfg(feature = "gst")]
    facts.media.push_str(&denoise_digest());
    facts.fonts = fonts_digest(&tools.settings().library());
    let (sender, golden) = mpsc::channel();
    // The thread is abandoned if it hangs.
    thread::Builder::new()
        .name("golden".to_owned())
        .spawn(move || {
            let _ = sender.send(golden::render(&mut tools, &directory));
            // Dropping them would unload the drivers before they are listed.
            std::mem::forget(tools);
        })?;
    let golden = match golden.recv_timeout(GOLDEN_LIMIT) {
        Ok(Err(failure)) if failure.cause() == Some(Cause::Device) => {
            anyhow::bail!(failure.message)
        }
        Ok(result) => result.map_err(|failure| failure.message),
        Err(RecvTimeoutError::Timeout) => Err(format!("timed out after {GOLDEN_LIMIT:?}")),
        Err(RecvTimeoutError::Disconnected) => Err("the golden render panicked".to_owned()),
    };
    facts.golden = golden.as_ref().ok().map(ToString::to_string);
    facts.golden_failure = golden.err();
    facts.libraries = libraries::of_this_process(memory).context(libraries::FAILURE)?;
    facts.paths = libraries::paths_of_this_process().context(libraries::FAILURE)?;
    facts.fingerprint = facts.digest();
    Ok(Examination {
        facts,
        codecs,
        missing_encoders,
    })
}

/// The samples are hashed directly, because AAC in the golden render could hide a difference in their last bits.
#[cfg(feature = "gst")]
fn denoise_digest() -> String {
    let mut hasher = Sha256::new();
    for sample in crate::media::sound::denoise_reference() {
        hasher.update(sample.to_le_bytes());
    }
    format!("; denoise {}", hex::encode(&hasher.finalize()[..8]))
}

/// The most address space this process has had, in bytes; 0 where nobody says.
fn reserved() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmPeak:"));
    let kib = peak.and_then(|value| value.split_whitespace().next()?.parse::<u64>().ok());
    kib.unwrap_or(0) << 10
}

/// Prints this machine's facts as JSON: `framelane worker --fingerprint`. The process searches for plugins and adapters,
/// and then runs itself in the sandbox, once per card.
///
/// # Errors
/// When the configured adapter, encoder or decoder does not work, or stdout cannot be written.
pub fn print() -> anyhow::Result<()> {
    use std::io::Write;
    if trial::directory().is_some() {
        // A process that is not dumpable cannot open it.
        let memory = File::open("/proc/self/mem")?;
        return trial::respond(|tools, directory| examine(tools, directory, &memory));
    }
    // Libraries that print while they are asked must not spoil the answer.
    let mut output = super::child::take_stdout()?;
    let mut settings = WorkerSettings::from_environment()?;
    // Called by hand, it indexes the fonts as a node does: the golden render draws with them.
    let directory = golden::directory(&settings).map_err(|failure| anyhow!(failure.message))?;
    if settings.fonts.is_none() {
        let index = directory.path().join("fonts.json");
        text::Library::find(&FontPlaces::new(None), &text::Library::default()).save(&index)?;
        settings.fonts = Some(index);
    }
    let facts = selection::select(&settings)?;
    serde_json::to_writer(&mut output, &facts)?;
    writeln!(output)?;
    Ok(())
}

/// A fingerprint as lowercase hexadecimal.
mod as_hex {
    use cluster::model::{Digest, Fingerprint};
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(
        fingerprint: &Fingerprint,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&fingerprint.0)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Fingerprint, D::Error> {
        let text = String::deserialize(deserializer)?;
        let mut bytes = [0_u8; 32];
        hex::decode_to_slice(text, &mut bytes).map_err(D::Error::custom)?;
        Ok(Fingerprint(Digest(bytes)))
    }
}
