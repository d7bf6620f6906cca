//! CPU time of a segment, by stage.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::media::cpu_time;

/// CPU time of decoding, compositing and encoding.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StageTimes([Duration; 3]);

impl StageTimes {
    /// The totals of this process. The calling thread composites, except for `reading`, its time in decoders. What
    /// no decoder's thread used counts as encoding, including a software Vulkan driver's threads.
    pub(super) fn now(reading: Duration) -> Self {
        let decode = cpu_time::decoder_threads() + reading;
        let composite = cpu_time::thread().saturating_sub(reading);
        Self([
            decode,
            composite,
            cpu_time::process().saturating_sub(decode + composite),
        ])
    }

    pub(super) fn since(self, start: Self) -> Self {
        Self(std::array::from_fn(|n| {
            self.0[n].saturating_sub(start.0[n])
        }))
    }

    /// Each stage's metric label and time.
    pub fn iter(self) -> impl Iterator<Item = (&'static str, Duration)> {
        ["decode", "composite", "encode"].into_iter().zip(self.0)
    }
}
