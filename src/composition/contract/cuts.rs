//! The parts of a source that a clip leaves out.

use super::Clip;
use crate::fields::adapters::Array;
use crate::fields::nested::Nested;
use crate::fields::numbers::{Number, Seconds};
use crate::fields::object::object;
use crate::time::MediaTime;

pub(super) const RANGES: Array<Nested<SourceRange>> = Array {
    of: Nested::NEW,
    min: 0,
    max: 2000,
};

object! {
    /// A range of source time.
    SourceRange / SourceRangeGiven = "source_range" {
        /// Start in seconds of source time.
        start: MediaTime, required = Seconds::MOMENT;
        /// End in seconds of source time; must be greater than `start`.
        end: MediaTime, required = Seconds::MOMENT;
    }

    /// Which pauses in speech are cut.
    SilenceRemoval / SilenceRemovalGiven = "remove_silence" {
        /// Shortest pause that is cut, in seconds, 0.1 to 60.
        min_duration: f64, or "0.7" = Number { min: 0.1, max: 60.0, above: false };
        /// Seconds of the pause that are kept before and after speech, 0 to 10.
        padding: f64, or "0.15" = Number { min: 0.0, max: 10.0, above: false };
    }
}

impl Clip {
    /// The first field that cuts it.
    pub fn cut_field(&self) -> Option<&'static str> {
        let fields = [
            ("keep", self.keep.is_some()),
            ("remove", !self.remove.is_empty()),
            ("remove_silence", self.remove_silence.is_some()),
            ("follow", self.follow.is_some()),
        ];
        fields
            .into_iter()
            .find_map(|(name, is_set)| is_set.then_some(name))
    }
}
