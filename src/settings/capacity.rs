//! Slot count and memory per worker, from the settings and the machine.

use std::path::Path;
use std::sync::LazyLock;

use bytesize::ByteSize;

use super::cgroup::Cgroup;
use super::{Render, Settings};
use crate::render::Adapter;

const MIN_WORKER_MEMORY: u64 = 1 << 30;
const MIN_WORKER_VIDEO_MEMORY: u64 = 512 << 20;
const MIN_SERVER_MEMORY: u64 = 512 << 20;
/// Private memory per pixel of the largest canvas: an encoder looks ahead over dozens of frames.
const MEMORY_PER_PIXEL: u64 = 256;

/// The NVENC sessions that all consumer cards of a system share, since driver 550.
const GEFORCE_SESSIONS: u32 = 8;

/// Read once, so that the slot count cannot change while a node starts.
static MACHINE: LazyLock<Machine> = LazyLock::new(|| {
    let system = rustix::system::sysinfo();
    let ram = system
        .totalram
        .saturating_mul(u64::from(system.mem_unit).max(1));
    let cgroup = Cgroup::read(Path::new("/"));
    Machine {
        cores: std::thread::available_parallelism().map_or(1, |cores| count(cores.get())),
        memory: cgroup.limit.map_or(ram, |limit| limit.min(ram)),
        has_limit: cgroup.limit.is_some_and(|limit| limit < ram),
        oom_kills_all: cgroup.kills_all,
        has_geforce: has_geforce(Path::new("/")),
    }
});

struct Machine {
    cores: u32,
    memory: u64,
    /// Whether `memory` is a cgroup's limit.
    has_limit: bool,
    oom_kills_all: bool,
    has_geforce: bool,
}

/// Asks the kernel driver, because a node with the CPU backend loads no Vulkan driver.
fn has_geforce(root: &Path) -> bool {
    let cards = root
        .join("proc/driver/nvidia/gpus")
        .read_dir()
        .into_iter()
        .flatten()
        .flatten();
    cards
        .flat_map(|card| std::fs::read_to_string(card.path().join("information")))
        .any(|text| text.contains("GeForce") || text.contains("TITAN"))
}

impl Machine {
    /// The memory for workers, and how many of them besides the render slots need a share. The probe and preview
    /// workers are mostly idle, so they overcommit where an OOM kill only costs a retry.
    fn budget(&self, render: &Render) -> (u64, u64) {
        if self.oom_kills_all {
            let server = (self.memory / 10).max(MIN_SERVER_MEMORY);
            (
                self.memory.saturating_sub(server),
                u64::from(render.probe_slots) + 1,
            )
        } else {
            (self.memory / 5 * 4, 0)
        }
    }

    fn slots_that_fit(&self, render: &Render) -> u32 {
        let (budget, others) = self.budget(render);
        count((budget / fixed_memory(render).unwrap_or(MIN_WORKER_MEMORY)).saturating_sub(others))
    }

    /// The slots that can each open an encoder.
    fn encoder_slots(&self, render: &Render) -> u32 {
        if self.has_geforce && render.encoder == "nvenc" {
            GEFORCE_SESSIONS - u32::from(render.overflow_slot)
        } else {
            u32::MAX
        }
    }

    fn slots(&self, render: &Render) -> u32 {
        let most = self.cores.min(self.encoder_slots(render));
        match render.slots {
            0 if self.oom_kills_all => self.slots_that_fit(render).clamp(1, most),
            0 => most,
            slots => slots,
        }
    }

    fn worker_memory(&self, render: &Render) -> Option<u64> {
        if render.worker_memory != "auto" {
            return fixed_memory(render);
        }
        Some(self.share(render).max(MIN_WORKER_MEMORY))
    }

    fn share(&self, render: &Render) -> u64 {
        let (budget, others) = self.budget(render);
        budget / (u64::from(self.slots(render)) + others)
    }

    fn warning(&self, render: &Render) -> Option<String> {
        let (slots, (budget, others)) = (self.slots(render), self.budget(render));
        let each = ByteSize(self.worker_memory(render)?);
        let consequence = if self.oom_kills_all {
            "an OOM kill stops all of it"
        } else {
            "tasks that exceed it are killed"
        };
        let is_limited = self.has_limit || self.oom_kills_all;
        (is_limited && slots > self.slots_that_fit(render)).then(|| {
            format!(
                "{} workers may use {each} each, but the container has {} for them, and {consequence}: \
                 raise its memory limit, or lower render.slots, render.probe_slots or render.worker_memory",
                u64::from(slots) + others,
                ByteSize(budget)
            )
        })
    }
}

fn fixed_memory(render: &Render) -> Option<u64> {
    let size: ByteSize = render.worker_memory.parse().ok()?;
    Some(size.as_u64()).filter(|bytes| *bytes >= MIN_WORKER_MEMORY)
}

fn count(number: impl TryInto<u32>) -> u32 {
    number.try_into().unwrap_or(u32::MAX)
}

impl Settings {
    /// The machine's memory in bytes, or the cgroup's limit if that is lower.
    pub fn machine_memory() -> u64 {
        MACHINE.memory
    }

    /// `render.slots`, or one per core. A node's cards may lower it.
    pub fn slot_count(&self) -> u32 {
        MACHINE.slots(&self.render)
    }

    /// Private memory limit of a worker in bytes; `None` if the setting is invalid.
    pub fn worker_memory(&self) -> Option<u64> {
        MACHINE.worker_memory(&self.render)
    }

    /// A slot's share of the machine's memory in bytes, whatever `render.worker_memory` allows.
    pub(crate) fn slot_memory(&self) -> u64 {
        MACHINE.share(&self.render)
    }

    /// A warning if one speech engine of `bytes` can get the whole container OOM-killed while the other slots render.
    pub(crate) fn speech_memory_warning(&self, bytes: u64) -> Option<String> {
        (MACHINE.oom_kills_all && bytes > self.slot_memory()).then(|| {
            format!(
                "the speech engine needs about {}, but the container has {} per slot, and an OOM kill stops all of it: \
                 raise its memory limit, lower render.slots, or use a smaller speech.model or voice",
                ByteSize(bytes), ByteSize(self.slot_memory())
            )
        })
    }

    /// Private memory that a worker may need for frames of `limits.pixels`, in bytes.
    pub fn memory_of_largest(&self) -> u64 {
        self.limits.pixels.saturating_mul(MEMORY_PER_PIXEL)
    }

    /// A warning if the workers may use more than their cgroup's memory limit.
    pub(crate) fn memory_warning(&self) -> Option<String> {
        MACHINE.warning(&self.render)
    }

    /// The most slots that host memory and `gpus` have room for.
    pub(crate) fn max_slots(&self, gpus: &[Adapter]) -> u32 {
        MACHINE.slots_that_fit(&self.render).clamp(
            1,
            self.max_gpu_slots(gpus)
                .min(MACHINE.encoder_slots(&self.render)),
        )
    }

    /// These settings, with `render.slots` resolved for a node that uses `gpus`.
    pub(crate) fn on_gpus(&self, gpus: &[Adapter]) -> Self {
        let mut settings = self.clone();
        if self.render.slots == 0 || self.render.slots_per_gpu > 0 {
            settings.render.slots = self.slot_count().min(self.max_gpu_slots(gpus));
        }
        settings
    }

    /// One worker's share of a card's memory. The preview worker gets one too.
    pub(crate) fn worker_video_memory(&self, gpus: &[Adapter]) -> Option<u64> {
        let slots = self.slot_count().div_ceil(count(gpus.len().max(1)));
        Some(self.video_memory(gpus)? / (u64::from(slots) + 1))
    }

    fn max_gpu_slots(&self, gpus: &[Adapter]) -> u32 {
        let per_card = match (self.render.slots_per_gpu, self.video_memory(gpus)) {
            _ if gpus.is_empty() => return u32::MAX,
            (0, None) => u32::MAX,
            (0, Some(bytes)) => count(bytes / MIN_WORKER_VIDEO_MEMORY).max(2) - 1,
            (slots, _) => slots,
        };
        per_card.saturating_mul(count(gpus.len()))
    }

    fn video_memory(&self, gpus: &[Adapter]) -> Option<u64> {
        let smallest = gpus.iter().filter_map(|gpu| gpu.memory).min();
        match self.render.gpu_memory.as_u64() {
            0 => smallest.map(|bytes| bytes / 5 * 4),
            bytes => Some(bytes.min(smallest.unwrap_or(bytes))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::AdapterKind;

    #[test]
    fn all_workers_fit_into_a_container_that_is_killed_as_a_whole() {
        for (gib, oom_kills_all, slots, worker_memory, expected) in [
            (10, false, 0, "auto", (6, 1365, false)),
            (1, false, 2, "auto", (2, 1024, true)),
            (4, false, 2, "2 GiB", (2, 2048, true)),
            (20, true, 0, "auto", (6, 2048, false)),
            (5, true, 0, "auto", (1, 1152, false)),
            (20, true, 0, "3 GiB", (3, 3072, false)),
            (20, true, 4, "3 GiB", (4, 3072, true)),
            (2, true, 0, "auto", (1, 1024, true)),
        ] {
            let machine = Machine {
                cores: 6,
                memory: gib << 30,
                has_limit: true,
                oom_kills_all,
                has_geforce: false,
            };
            let render = Render {
                slots,
                worker_memory: worker_memory.to_owned(),
                ..Render::default()
            };
            let mib = machine.worker_memory(&render).unwrap() >> 20;
            assert_eq!(
                (
                    machine.slots(&render),
                    mib,
                    machine.warning(&render).is_some()
                ),
                expected
            );
        }
    }

    #[test]
    fn geforce_cards_share_one_nvenc_session_limit() {
        for (model, encoder, slots, expected) in [
            ("GeForce RTX 4090", "nvenc", 0, 7),
            ("GeForce RTX 4090", "nvenc", 11, 11),
            ("GeForce RTX 4090", "auto", 0, 32),
            ("L4", "nvenc", 0, 32),
        ] {
            let root = tempfile::tempdir().unwrap();
            for address in ["0000:01:00.0", "0000:02:00.0"] {
                let card = root.path().join("proc/driver/nvidia/gpus").join(address);
                std::fs::create_dir_all(&card).unwrap();
                std::fs::write(
                    card.join("information"),
                    format!("Model: \t NVIDIA {model}\n"),
                )
                .unwrap();
            }
            let machine = Machine {
                cores: 32,
                memory: 64 << 30,
                has_limit: false,
                oom_kills_all: false,
                has_geforce: has_geforce(root.path()),
            };
            let render = Render {
                slots,
                encoder: encoder.to_owned(),
                ..Render::default()
            };
            assert_eq!(machine.slots(&render), expected, "{model} {encoder}");
        }
    }

    #[test]
    fn slots_and_video_memory_are_bounded_per_card() {
        let gpus = [0, 1].map(|index| Adapter {
            index,
            name: String::new(),
            driver: String::new(),
            kind: AdapterKind::Discrete,
            pci_address: None,
            memory: Some(5 << 30),
            fingerprint: String::new(),
        });
        let mut settings = Settings::default();
        assert_eq!(settings.max_gpu_slots(&gpus), 14);
        settings.render.slots = 64;
        assert_eq!(settings.on_gpus(&gpus).slot_count(), 64);
        settings.render.slots_per_gpu = 3;
        assert_eq!(settings.on_gpus(&[]).slot_count(), 64);
        let mut settings = settings.on_gpus(&gpus);
        assert_eq!(
            (settings.slot_count(), settings.worker_video_memory(&gpus)),
            (6, Some(1 << 30))
        );
        settings.render.gpu_memory = ByteSize::gib(2);
        assert_eq!(settings.worker_video_memory(&gpus), Some(512 << 20));
    }
}
