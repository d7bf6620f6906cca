//! What becomes of the pictures of videos and images before they are placed.

use shaders::catalogue;

use crate::composition::fields::names::Choice;
use crate::composition::fields::nested::{List, Nested};
use crate::composition::fields::numbers::{Clamped, Number, Percent};
use crate::composition::fields::object::object;
use crate::composition::fields::spelled::{ANGLE, URL};

/// Degrees of a hue.
const HUE: Number = Number {
    min: 0.0,
    max: 360.0,
    above: false,
};

object! {
    /// What becomes of a picture before it is placed.
    PictureLook / PictureLookGiven = "picture" {
        /// Part of the picture that is cut off, 0–1.
        crop_top: f64, or "0" = Number::UNIT;
        /// Part of the picture that is cut off, 0–1.
        crop_bottom: f64, or "0" = Number::UNIT;
        /// Part of the picture that is cut off, 0–1.
        crop_left: f64, or "0" = Number::UNIT;
        /// Part of the picture that is cut off, 0–1.
        crop_right: f64, or "0" = Number::UNIT;
        /// A table of colours: a .cube file, or a picture of one.
        lut_url: String, optional = URL;
        /// How much of what the table gives is mixed in.
        lut_intensity: f64, or "100" = Percent::FROM_ZERO;
        /// Looks, one after the other.
        effects: Vec<Effect>, or "[]" = List::<Effect>::NEW;
        /// Stops of light, in hundredths.
        exposure: f64, or "0" = Clamped::BOTH_WAYS;
        /// Percent that is added; 100 adds half of the range.
        brightness: f64, or "0" = Clamped::BOTH_WAYS;
        /// Percent of difference to middle grey.
        contrast: f64, or "0" = Clamped::BOTH_WAYS;
        /// Percent of colour; -100 is grey.
        saturation: f64, or "0" = Clamped::BOTH_WAYS;
        /// Degrees about the grey axis; luma stays.
        hue_rotate: f64, or "0" = ANGLE;
        /// Percent of an unsharp mask.
        sharpness: f64, or "0" = Clamped::ONE_WAY;
        /// Percent of the strongest blur, which reaches over a twentieth of the box.
        blur: f64, or "0" = Clamped::ONE_WAY;
        /// Grain.
        noise: f64, or "0" = Clamped::ONE_WAY;
        /// Percent of light that the corners lose.
        vignette: f64, or "0" = Clamped::ONE_WAY;
    }

    /// A look.
    Effect / EffectGiven = "effect" {
        /// What it looks like.
        kind ["type"]: &'static catalogue::Effect, required = Choice::<&'static catalogue::Effect>::NEW;
        /// 0 leaves the picture as it is.
        intensity: f64, or "100" = Percent::FROM_ZERO;
        /// What `chroma_key` removes.
        chroma_settings: ChromaSettings, or "{}" = Nested::<ChromaSettings>::NEW;
    }

    /// The colours that `chroma_key` removes.
    ChromaSettings / ChromaSettingsGiven = "chroma_settings" {
        /// Degrees; may exceed `hue_max` and wraps.
        hue_min: f64, or "90" = HUE;
        /// Degrees.
        hue_max: f64, or "150" = HUE;
        /// HSL saturation.
        sat_min: f64, or "0.3" = Number::UNIT;
        /// HSL saturation.
        sat_max: f64, or "1" = Number::UNIT;
        /// HSL lightness.
        lum_min: f64, or "0.1" = Number::UNIT;
        /// HSL lightness.
        lum_max: f64, or "0.95" = Number::UNIT;
    }
}
