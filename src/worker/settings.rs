//! The settings of a worker process, passed through its environment: its stdin and stdout
//! belong to the protocol, and its arguments show in process lists.
//!
//! The environment holds nothing else of the server's: a server's variables have secrets in them.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::sandbox::{Mode, Policy};
use super::scratch::SlotDirs;
use crate::media::{CodecSelection, VideoDecoder, VideoEncoder};
use crate::render::text::Library;
use crate::render::{Adapter, Backend};

/// The environment variable that holds [`WorkerSettings`] as JSON.
pub const VARIABLE: &str = "FRAMELANE_WORKER";

/// Vulkan looks for a desktop session where this variable says, and logs an error where it is missing: its name, and a value
/// for machines without one.
pub const NO_SESSION: (&str, &str) = ("XDG_RUNTIME_DIR", "/nonexistent");

/// Microsoft's builds of ONNX Runtime have telemetry.
pub(crate) const NO_TELEMETRY: (&str, &str) = ("ORT_DISABLE_TELEMETRY", "1");

/// What libraries, loaders and drivers are steered by; passed on from the server's environment.
const INHERITED: [&str; 13] = [
    "PATH",
    "HOME",
    "TZ",
    "LANG",
    "XDG_CACHE_HOME",
    "XDG_RUNTIME_DIR",
    "XDG_DATA_DIRS",
    "RUST_BACKTRACE",
    "LD_LIBRARY_PATH",
    "LLVM_PROFILE_FILE",
    "CUDA_VISIBLE_DEVICES",
    "DRI_PRIME",
    "ORC_CODE",
];

/// Families of such variables.
const INHERITED_PREFIXES: [&str; 10] = [
    "LC_", "GST_", "VK_", "MESA_", "LIBGL_", "GALLIUM_", "LP_", "NVIDIA_", "RADV_", "__GLX_",
];

/// A worker's settings, the same for every worker of a node: they are part of what its output
/// depends on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct WorkerSettings {
    /// `render.backend`.
    pub backend: Backend,
    /// `render.adapter`.
    pub adapter: String,
    /// The adapters that the node has verified and registered, assigned to slots round-robin. They override `adapter`.
    pub gpus: Vec<Adapter>,
    /// A worker's share of its card's video memory, in bytes.
    pub gpu_memory: Option<u64>,
    /// `render.encoder` and `render.decoder`.
    pub codecs: CodecSelection,
    /// Largest picture of a source, in pixels.
    pub pixels: u64,
    /// `render.sandbox`.
    pub sandbox: Mode,
    /// `render.frame_digests`.
    pub frame_digests: bool,
    /// Private memory in bytes; 0: no limit.
    pub memory: u64,
    /// Address space in bytes; 0: no limit.
    pub address_space: u64,
    /// Where the slots' directories are.
    pub scratch: Option<PathBuf>,
    /// The media library's list of its plugins: made once by the node, read by every worker.
    pub registry: Option<PathBuf>,
    /// The list of font files beside the bundled ones: made once by the node, read by every worker.
    pub fonts: Option<PathBuf>,
    /// The files of face detection, if the node has them.
    pub faces: Option<super::OnnxModel>,
    /// Those of background removal.
    pub people: Option<super::OnnxModel>,
    /// The node and its data end with one CLI command, so nothing compares its fingerprint or downloads its thumbnails.
    pub is_one_shot: bool,
}

impl Default for WorkerSettings {
    fn default() -> Self {
        Self {
            backend: Backend::Auto,
            adapter: "auto".to_owned(),
            gpus: Vec::new(),
            gpu_memory: None,
            codecs: CodecSelection::default(),
            pixels: 33_177_600,
            sandbox: Mode::Auto,
            frame_digests: false,
            memory: 0,
            address_space: 0,
            scratch: None,
            registry: None,
            fonts: None,
            faces: None,
            people: None,
            is_one_shot: false,
        }
    }
}

impl WorkerSettings {
    /// The settings this process was started with; the defaults where there are none.
    ///
    /// # Errors
    /// When the variable is there and makes no sense.
    pub fn from_environment() -> Result<Self, serde_json::Error> {
        match std::env::var(VARIABLE) {
            Ok(json) => serde_json::from_str(&json),
            Err(_) => Ok(Self::default()),
        }
    }

    /// The whole environment of a process that finds out what the machine has, and may leave
    /// the list of plugins behind.
    pub fn environment(&self) -> Vec<(String, String)> {
        let json = serde_json::to_string(self).unwrap_or_default();
        let mut variables: Vec<_> = own_variables()
            .filter(|(name, _)| is_inherited(name) || self.is_needed_by_codecs(name))
            .collect();
        variables.push((VARIABLE.to_owned(), json));
        let (session, none) = NO_SESSION;
        if !variables.iter().any(|(name, _)| name == session) {
            variables.push((session.to_owned(), none.to_owned()));
        }
        // One software rasteriser thread a worker: there is a worker a core.
        variables.push(("LP_NUM_THREADS".to_owned(), "1".to_owned()));
        // Debian's libavfilter can load OpenBLAS, which reserves 136 MiB for each thread, one per CPU by default.
        variables.push(("OPENBLAS_NUM_THREADS".to_owned(), "1".to_owned()));
        // Without this each thread reserves 64 MiB for allocations of its own, which count against
        // the limit of address space.
        variables.push(("MALLOC_ARENA_MAX".to_owned(), "2".to_owned()));
        if self.faces.is_some() || self.people.is_some() {
            variables.push((NO_TELEMETRY.0.to_owned(), NO_TELEMETRY.1.to_owned()));
        }
        if self.uses_cuda() {
            // The media engine derives the CUDA index of a card from its PCI address.
            variables.push(("CUDA_DEVICE_ORDER".to_owned(), "PCI_BUS_ID".to_owned()));
        }
        if let Some(registry) = self.registry.as_deref().and_then(Path::to_str) {
            variables.push(("GST_REGISTRY".to_owned(), registry.to_owned()));
        }
        variables
    }

    /// The whole environment of a process that renders: the list of plugins is only read, and
    /// a stale one is read anew without another process.
    pub fn slot_environment(&self) -> Vec<(String, String)> {
        let mut variables = self.environment();
        for name in ["GST_REGISTRY_UPDATE", "GST_REGISTRY_FORK"] {
            variables.push((name.to_owned(), "no".to_owned()));
        }
        variables
    }

    /// The same for one that draws single frames, for whoever waits for them. It keeps the memory of its pictures: new
    /// pages, which the system clears, take a good part of a frame's time.
    pub fn preview_environment(&self) -> Vec<(String, String)> {
        let mut variables = self.slot_environment();
        for (name, bytes) in [
            // Above an 8-bit 4K frame. HDR ones would fragment the heap.
            ("MALLOC_MMAP_THRESHOLD_", 20_u64 << 20),
            ("MALLOC_TRIM_THRESHOLD_", 256 << 20),
        ] {
            variables.push((name.to_owned(), bytes.to_string()));
        }
        // Transparent huge pages, where the kernel grants them only on request: a frame spans thousands of small ones.
        variables.push((
            "GLIBC_TUNABLES".to_owned(),
            "glibc.malloc.hugetlb=1".to_owned(),
        ));
        variables
    }

    /// The same for one that renders segments. It reuses frame memory too: GStreamer allocates a copy of each decoded
    /// frame, and page faults for it took a quarter of the decoding time.
    pub fn segment_environment(&self) -> Vec<(String, String)> {
        let mut variables = self.preview_environment();
        // Each segment has new threads. With a second arena, both would retain an encoder's memory.
        variables.retain(|(name, _)| name != "MALLOC_ARENA_MAX");
        variables.push(("MALLOC_ARENA_MAX".to_owned(), "1".to_owned()));
        variables
    }

    /// The adapter of this worker process.
    pub(super) fn gpu(&self) -> Option<&Adapter> {
        self.gpus.get(
            super::child::slot()
                .unwrap_or(0)
                .checked_rem(self.gpus.len())?,
        )
    }

    /// Whether a GPU decodes or encodes.
    pub fn has_hardware_codecs(&self) -> bool {
        self.uses_cuda() || self.uses_va()
    }

    fn uses_cuda(&self) -> bool {
        self.codecs.encoder == VideoEncoder::Nvenc || self.codecs.decoder == VideoDecoder::Nvdec
    }

    fn uses_va(&self) -> bool {
        self.codecs.encoder == VideoEncoder::Va || self.codecs.decoder == VideoDecoder::Va
    }

    fn is_needed_by_codecs(&self, variable: &str) -> bool {
        self.uses_va() && variable.starts_with("LIBVA_")
    }

    /// The font files that workers may use.
    pub fn library(&self) -> Library {
        let Some(index) = &self.fonts else {
            return Library::default();
        };
        Library::load(index).unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to read the font list; using only the bundled fonts");
            Library::default()
        })
    }

    /// What a worker of `slot` is left with; without a slot, no directory at all.
    pub fn policy(&self, slot: Option<usize>) -> Policy {
        let dirs = self
            .scratch
            .as_ref()
            .zip(slot)
            .map(|(scratch, slot)| SlotDirs::of(scratch, slot));
        Policy {
            mode: self.sandbox,
            input: dirs.as_ref().map(|dirs| dirs.input.clone()),
            output: dirs.map(|dirs| dirs.output),
            // The list is read once more, by the tools.
            fonts: self
                .library()
                .paths()
                .map(Path::to_owned)
                .chain(self.fonts.clone())
                .collect(),
            registry: self.registry.clone().or_else(usual_registry),
            memory: self.memory,
            address_space: self.address_space,
            cuda: self.uses_cuda(),
            system_v_ipc: self.uses_va(),
            readable: self
                .faces
                .iter()
                .chain(&self.people)
                .flat_map(|files| [files.runtime.clone(), files.model.clone()])
                .collect(),
        }
    }
}

fn own_variables() -> impl Iterator<Item = (String, String)> {
    std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
}

/// The variables of this process that every child gets. They hold no secrets.
pub fn inherited_variables() -> Vec<(String, String)> {
    own_variables()
        .filter(|(name, _)| is_inherited(name))
        .collect()
}

fn is_inherited(name: &str) -> bool {
    INHERITED.contains(&name)
        || INHERITED_PREFIXES
            .iter()
            .any(|known| name.starts_with(known))
}

/// The directory in which the media library keeps its list by default.
pub fn usual_registry() -> Option<PathBuf> {
    let cache = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let home = || std::env::var_os("HOME").map(|home| PathBuf::from(home).join(".cache"));
    Some(cache.or_else(home)?.join("gstreamer-1.0"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn workers_get_one_openblas_thread() {
        let variable = ("OPENBLAS_NUM_THREADS".to_owned(), "1".to_owned());
        let environment = WorkerSettings::default().segment_environment();
        assert!(environment.contains(&variable));
    }

    #[test]
    fn driver_access_is_granted_only_to_the_selected_codecs() {
        for (encoder, decoder, cuda, va) in [
            (VideoEncoder::Software, VideoDecoder::Software, false, false),
            (VideoEncoder::Openh264, VideoDecoder::Openh264, false, false),
            (VideoEncoder::Nvenc, VideoDecoder::Software, true, false),
            (VideoEncoder::Software, VideoDecoder::Va, false, true),
            (VideoEncoder::Va, VideoDecoder::Nvdec, true, true),
        ] {
            let settings = WorkerSettings {
                codecs: CodecSelection { encoder, decoder },
                ..WorkerSettings::default()
            };
            assert_eq!(settings.policy(None).cuda, cuda);
            assert_eq!(settings.policy(None).system_v_ipc, va);
            assert_eq!(settings.is_needed_by_codecs("LIBVA_DRIVER_NAME"), va);
        }
    }

    #[test]
    fn a_servers_secrets_are_not_passed_on() {
        for (name, passed) in [
            ("FRAMELANE__CLUSTER__SECRET", false),
            ("AWS_SECRET_ACCESS_KEY", false),
            ("LD_PRELOAD", false),
            ("HTTP_PROXY", false),
            ("LIBVA_DRIVER_NAME", false),
            ("PATH", true),
            ("GST_PLUGIN_PATH", true),
            ("VK_DRIVER_FILES", true),
            ("LC_ALL", true),
        ] {
            assert_eq!(is_inherited(name), passed, "{name}");
        }
    }
}
