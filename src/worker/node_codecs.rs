//! The result of a node's codec test, which its workers get through their environment. A worker whose codecs differed would
//! write segments that cannot be joined with the others.

use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::codec_check::Fallback;
use crate::media::{CodecSelection, CodecUse, MediaEngine, MediaError};
use crate::settings::WorkerSettings;

const VARIABLE: &str = "FRAMELANE_WORKER_CODECS";
const VISIBLE_DEVICES: &str = "CUDA_VISIBLE_DEVICES";

/// What a node's workers use of the selected codecs. The default is whatever loads.
#[derive(Debug, Default, Clone, Serialize, Deserialize)]
pub struct NodeCodecs {
    pub(crate) fallbacks: Vec<Fallback>,
    /// The media engine's, after the fallbacks.
    pub(crate) fingerprint: Option<String>,
    /// The CUDA device for each of the node's cards. Workers see no other, because GStreamer opens sessions on all that it sees.
    pub(crate) cuda_devices: Vec<Option<u32>>,
    pub(crate) software_slots: Range<usize>,
}

impl NodeCodecs {
    /// The codecs of `engine`, except for `fallbacks` and those of the environment.
    pub(crate) fn of(
        engine: &Arc<dyn MediaEngine>,
        fallbacks: Vec<Fallback>,
    ) -> Result<Self, MediaError> {
        let mut codecs = Self::from_environment()?;
        for fallback in fallbacks {
            if !codecs.excludes(fallback.usage) {
                codecs.fallbacks.push(fallback);
            }
        }
        let engine = codecs.apply(Arc::clone(engine))?;
        codecs.fingerprint = Some(engine.fingerprint());
        codecs.cuda_devices = vec![
            engine
                .selected_codecs()
                .and_then(crate::media::SelectedCodecs::cuda_device),
        ];
        Ok(codecs)
    }

    pub(crate) fn from_environment() -> Result<Self, MediaError> {
        let Ok(json) = std::env::var(VARIABLE) else {
            return Ok(Self::default());
        };
        serde_json::from_str(&json)
            .map_err(|error| MediaError::Engine(format!("invalid {VARIABLE}: {error}")))
    }

    /// The entry of a worker's environment.
    pub fn variable(&self) -> (String, String) {
        (
            VARIABLE.to_owned(),
            serde_json::to_string(self).unwrap_or_default(),
        )
    }

    /// The workers of `slots` load no selected codec, so they also start while the card has no free session.
    #[must_use]
    pub fn with_software_slots(mut self, slots: Range<usize>) -> Self {
        self.software_slots = slots;
        self
    }

    /// Whether `usage` is left to software.
    pub fn excludes(&self, usage: CodecUse) -> bool {
        self.fallbacks
            .iter()
            .any(|fallback| fallback.usage == usage)
    }

    /// One sentence for each fallback.
    pub fn warnings(&self) -> Vec<String> {
        self.fallbacks.iter().map(Fallback::warning).collect()
    }

    /// Adapts `settings` and this process, which must have one thread, to `slot`.
    pub(crate) fn enter(&self, slot: usize, settings: &mut WorkerSettings) {
        if self.software_slots.contains(&slot) {
            settings.codecs = CodecSelection::default();
        }
        let visible = std::env::var(VISIBLE_DEVICES).ok();
        if let Some(device) = self.cuda_device(slot, visible.as_deref()) {
            #[expect(unsafe_code, reason = "CUDA reads only the environment")]
            // SAFETY: no other thread exists yet, which the sandbox requires too.
            unsafe {
                std::env::set_var(VISIBLE_DEVICES, device);
            }
        }
    }

    /// The device of `slot`. The test numbered the devices within `visible`, the operator's list.
    fn cuda_device(&self, slot: usize, visible: Option<&str>) -> Option<String> {
        let index = self.cuda_devices[slot.checked_rem(self.cuda_devices.len())?]?;
        match visible {
            Some(list) => list.split(',').nth(index as usize).map(str::to_owned),
            None => Some(index.to_string()),
        }
    }

    /// `engine` with exactly these codecs, or an error if it lacks one.
    pub(crate) fn apply(
        &self,
        engine: Arc<dyn MediaEngine>,
    ) -> Result<Arc<dyn MediaEngine>, MediaError> {
        let uses: Vec<CodecUse> = self
            .fallbacks
            .iter()
            .map(|fallback| fallback.usage)
            .collect();
        let reduced = engine.selected_codecs().map(|codecs| codecs.without(&uses));
        let engine = reduced.unwrap_or(engine);
        if self
            .fingerprint
            .as_ref()
            .is_some_and(|expected| *expected != engine.fingerprint())
        {
            return Err(MediaError::Engine(
                "this worker did not get its node's codecs: the GPU refused a session, or its driver has changed; \
                 if this persists, lower render.slots or restart the node"
                    .to_owned(),
            ));
        }
        Ok(engine)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slot_gets_the_cuda_device_of_its_card() {
        let codecs = NodeCodecs {
            cuda_devices: vec![Some(0), Some(2), None],
            ..NodeCodecs::default()
        };
        for (slot, visible, expected) in [
            (0, None, Some("0")),
            (4, None, Some("2")),
            (2, None, None),
            (1, Some("3,5,GPU-8f6d"), Some("GPU-8f6d")),
        ] {
            assert_eq!(codecs.cuda_device(slot, visible).as_deref(), expected);
        }
        assert_eq!(NodeCodecs::default().cuda_device(0, None), None);
    }
}
