//! The waveform element.

use super::{Common, Fill, Visual};
use crate::Length;
use crate::fields::css::Viewport;
use crate::fields::graphics::Fills;
use crate::fields::names::{Choice, names};
use crate::fields::numbers::{Integer, Number};
use crate::fields::object::{Change, object};
use crate::fields::references::CLIP_ID;
use crate::fields::spelled::DISTANCE;

names! {
    /// How audio is drawn.
    WaveformStyle {
        /// A spectrum whose bars rise from the bottom.
        Bars = "bars";
        /// A spectrum whose bars grow from the middle.
        Mirror = "mirror";
        /// An oscilloscope.
        Line = "line";
    }
}

object! {
    /// An animated spectrum or waveform of another element's audio.
    Waveform / WaveformGiven = "waveform", tagged {
        /// ID of the video or audio element that is visualised. Without `duration`, the waveform ends with it.
        audio_source: String, required = CLIP_ID;
        /// `bars` and `mirror` show the spectrum from 60 Hz to 12 kHz; `line` shows the samples.
        style: WaveformStyle, or "\"bars\"" = Choice::<WaveformStyle>::NEW;
        /// Number of bars, or of the line's points, 2 to 512.
        bars: u16, or "48" = Integer { min: 2, max: 512 };
        /// Space between bars, in pixels or percent of the distance from bar to bar.
        gap: Length, or "\"30%\"" = DISTANCE;
        /// A CSS colour, a gradient object or a CSS gradient.
        color: Fill, or "\"#ffffff\"" = Fills;
        /// The fraction of its height that a bar retains after 1/30 s of silence, 0 to 0.9. Bars always rise immediately.
        smoothing: f64, or "0" = Number { min: 0.0, max: 0.9, above: false };
        /// Width of the `line` in pixels, up to 100, or in viewport units.
        stroke_width: f64, or "4" = Viewport(Number { min: 0.0, max: 100.0, above: true });
    } including {
        /// Its timing.
        common: Common;
        /// Its position.
        visual: Visual [Change::default("width", "\"80%\""), Change::default("height", "\"25%\"")];
    }
}
