//! Times and audio levels that depend on other elements.

use serde::{Deserialize, Serialize};

use crate::fields::adapters::Array;
use crate::fields::numbers::{Integer, Number, Seconds};
use crate::fields::object::object;
use crate::fields::spelled::{NAME, PHRASE};

const OFFSET: Number = Number {
    min: -1e6,
    max: 1e6,
    above: false,
};
const OCCURRENCE: Integer<u16> = Integer {
    min: 1,
    max: 10_000,
};
const RAMP: Number = Number {
    min: 0.0,
    max: 10.0,
    above: false,
};

object! {
    /// An element's start, relative to another element.
    RelativeTime / RelativeTimeGiven = "relative_time" {
        /// Starts when the element with this ID ends.
        after: String, optional = NAME;
        /// Starts when the element with this ID starts. Excludes `after`.
        with: String, optional = NAME;
        /// Seconds to add; may be negative.
        offset: f64, or "0" = OFFSET;
    } late {
        /// Words that the video or audio element speaks, up to 4,096 characters. `with` then means their start, and
        /// `after` their end.
        phrase = PHRASE;
        /// Which match of `phrase` in the clip, 1 to 10,000. Defaults to the first.
        occurrence = OCCURRENCE;
        /// Seconds into the source of the video or audio element. Starts when those are played. Excludes `phrase`.
        source_time = Seconds::MOMENT;
    }

    /// A multiple of another element's duration.
    Share / ShareGiven = "relative_duration" {
        /// ID of that element.
        of: String, required = NAME;
        /// Factor of its duration.
        factor: f64, or "1" = Number { min: 0.0, max: 1000.0, above: true };
        /// Seconds to add; may be negative.
        offset: f64, or "0" = OFFSET;
    }

    /// The end of the output or of an element, relative to another element's end.
    RelativeEnd / RelativeEndGiven = "relative_end" {
        /// ID of that element.
        until: String, required = NAME;
        /// Seconds to add; may be negative.
        offset: f64, or "0" = OFFSET;
    } late {
        /// Words that the video or audio element speaks, up to 4,096 characters. `until` then means their end.
        phrase = PHRASE;
        /// Which match of `phrase` in the clip, 1 to 10,000. Defaults to the first that ends after this element starts.
        occurrence = OCCURRENCE;
        /// Seconds into the source of the video or audio element. Ends when those are played. Excludes `phrase`.
        source_time = Seconds::MOMENT;
    }

    /// Lowers an element's audio while others are audible.
    Duck / DuckGiven = "duck" {
        /// IDs of video or audio elements. One counts as audible above `threshold`.
        under: Vec<String>, required = Array { of: NAME, min: 1, max: 500 };
        /// Attenuation in dB, 0 to 60.
        db: f64, or "12" = Number { min: 0.0, max: 60.0, above: false };
        /// Seconds to reach the attenuation, 0 to 10.
        attack: f64, or "0.15" = RAMP;
        /// Seconds to return to full level, 0 to 10.
        release: f64, or "0.5" = RAMP;
        /// Level above which an element counts as audible, in dBFS after its volume, −90 to 0. A DC offset is ignored.
        threshold: f64, or "-40" = Number { min: -90.0, max: 0.0, above: false };
    }
}

/// An element's duration, relative to the output or another element.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum RelativeDuration {
    /// Until its scene or the output ends.
    End,
    /// A multiple of another element's duration.
    Of(Share),
    /// Until another element ends.
    Until(RelativeEnd),
}
