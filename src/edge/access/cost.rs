//! What a request needs of its workspace's 30-day quotas.

use crate::composition::Outline;

/// Usage, as far as a request determines it.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Cost {
    /// Milliseconds of output.
    pub(crate) millis: u64,
    /// Characters for speech providers, whether or not their speech is cached.
    pub(crate) provider_characters: u64,
}

impl Cost {
    /// The cost of a render.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast saturates, and a duration is not negative"
    )]
    pub(crate) fn of(outline: &Outline) -> Self {
        Self {
            millis: (outline.planned_seconds * 1000.0) as u64,
            provider_characters: outline.provider_characters,
        }
    }
}
