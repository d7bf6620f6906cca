//! Recognises a worker that has reached its memory limit. Rust and the native libraries abort then, and say why only on
//! stderr.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Exhaustion {
    Allocation,
    /// A thread's stack counts as memory. GStreamer only warns, and its pipeline then stalls.
    Thread,
}

/// The two parts of a line that each runtime prints.
const LINES: [(&str, &str, Exhaustion); 6] = [
    (
        "memory allocation of",
        "bytes failed",
        Exhaustion::Allocation,
    ),
    ("GLib-ERROR", "failed to allocate", Exhaustion::Allocation),
    ("terminate called", "std::bad_alloc", Exhaustion::Allocation),
    ("malloc of size", "failed", Exhaustion::Allocation),
    ("LLVM ERROR", "out of memory", Exhaustion::Allocation),
    (
        "Error creating thread",
        "Resource temporarily unavailable",
        Exhaustion::Thread,
    ),
];

impl Exhaustion {
    /// What a line of a worker's stderr reports.
    pub(super) fn of(line: &str) -> Option<Self> {
        let known = LINES
            .iter()
            .find(|(first, second, _)| line.contains(first) && line.contains(second));
        known.map(|(.., exhaustion)| *exhaustion)
    }

    pub(super) fn message(self) -> &'static str {
        match self {
            Self::Allocation => {
                "worker reached its memory limit; raise render.worker_memory, or lower the resolution"
            }
            Self::Thread => {
                "worker failed to start a thread: it reached its memory limit or the system's thread limit; raise \
                 render.worker_memory, or play fewer clips simultaneously"
            }
        }
    }
}
