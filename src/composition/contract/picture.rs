//! What becomes of the pictures of videos and images before they are placed.

use shaders::catalogue;

use super::inner_keyframes::EffectKeyframes;
use super::target::{CENTRE, OrTarget};
use crate::fields::focus::{IsFace, PointOrFace};
use crate::fields::names::Choice;
use crate::fields::nested::{Limited, List, Nested};
use crate::fields::numbers::{Bool, Clamped, Number, Percent};
use crate::fields::object::object;
use crate::fields::references::MEDIA_URL;
use crate::fields::spelled::{ANGLE, ZOOM};

/// Degrees of a hue.
const HUE: Number = Number {
    min: 0.0,
    max: 360.0,
    above: false,
};

object! {
    /// Cropping, colour correction and effects of a video or image.
    PictureLook / PictureLookGiven = "picture" {
        /// Fraction of the source height cropped from the top, 0 to 1.
        crop_top: f64, or "0" = Number::UNIT;
        /// Fraction of the source height cropped from the bottom, 0 to 1. The sum with `crop_top` must be below 1.
        crop_bottom: f64, or "0" = Number::UNIT;
        /// Fraction of the source width cropped from the left, 0 to 1.
        crop_left: f64, or "0" = Number::UNIT;
        /// Fraction of the source width cropped from the right, 0 to 1. The sum with `crop_left` must be below 1.
        crop_right: f64, or "0" = Number::UNIT;
        /// URL of a LUT: a `.cube` file or a LUT image.
        lut_url: String, optional = MEDIA_URL;
        /// LUT strength in percent, 0 to 100.
        lut_intensity: f64, or "100" = Percent::FROM_ZERO;
        /// Effects, applied in order after the colour adjustments and the LUT.
        effects: Vec<Effect>, or "[]" = Limited(List::<Effect>::NEW, |limits| limits.stacked);
        /// Exposure in hundredths of a stop, -100 to 100.
        exposure: f64, or "0" = Clamped::BOTH_WAYS;
        /// Brightness offset, -100 to 100. 100 adds half of the full range to each channel.
        brightness: f64, or "0" = Clamped::BOTH_WAYS;
        /// Contrast around mid-grey, -100 (flat grey) to 100.
        contrast: f64, or "0" = Clamped::BOTH_WAYS;
        /// Saturation change in percent, -100 (greyscale) to 100 (doubled).
        saturation: f64, or "0" = Clamped::BOTH_WAYS;
        /// Hue rotation in degrees. Luma is preserved.
        hue_rotate: f64, or "0" = ANGLE;
        /// Unsharp mask strength, 0 to 100.
        sharpness: f64, or "0" = Clamped::ONE_WAY;
        /// Gaussian blur strength, 0 to 100. At 100, sigma is 5% of the box's shorter side.
        blur: f64, or "0" = Clamped::ONE_WAY;
        /// Film grain strength, 0 to 100.
        noise: f64, or "0" = Clamped::ONE_WAY;
        /// Vignette strength: darkening of the corners in percent, 0 to 100.
        vignette: f64, or "0" = Clamped::ONE_WAY;
        /// White balance, −100 (cool) to 100 (warm).
        temperature: f64, or "0" = Clamped::BOTH_WAYS;
        /// White balance, −100 (green) to 100 (magenta).
        tint: f64, or "0" = Clamped::BOTH_WAYS;
        /// The point of the source that `cover` keeps in view, and that `zoom` and Ken Burns motions move towards. On a video
        /// or image, `"face"` follows a face, and makes `fit` default to `cover`. On a scene or box, a target
        /// follows an element inside it.
        focus: (f64, f64), optional = OrTarget(PointOrFace, CENTRE);
        /// Whether `focus` is `"face"`.
        follows_face ["focus"]: bool, implied = IsFace;
        /// Magnification inside the box in percent, 100 to 1000. It centres `focus` as far as the edges allow.
        zoom: f64, or "100" = ZOOM;
        /// Keeps only the people near the camera, and makes the rest of a video or image transparent. It applies after crops,
        /// and before colour adjustments. Needs the model `people`.
        remove_background: bool, or "false" = Bool;
    } derived {
        /// Hosted dialect: colour adjustments apply after the effects.
        adjusts_last: bool;
    }

    /// A point of a source.
    Focus / FocusGiven = "focus" {
        /// Fraction of the width from the left, 0 to 1.
        x: f64, or "0.5" = Number::UNIT;
        /// Fraction of the height from the top, 0 to 1.
        y: f64, or "0.5" = Number::UNIT;
    }

    /// An effect on a video or image.
    Effect / EffectGiven = "effect" {
        /// Effect type.
        kind ["type"]: &'static catalogue::Effect, required = Choice::<&'static catalogue::Effect>::NEW;
        /// Effect strength in percent, 0 (off) to 100.
        intensity: f64, or "100" = Percent::FROM_ZERO;
        /// Colour range that `chroma_key` makes transparent. The defaults match a green screen.
        chroma_settings: ChromaSettings, or "{}" = Nested::<ChromaSettings>::NEW;
        /// Animates `intensity`.
        keyframes: EffectKeyframes, optional = Nested::<EffectKeyframes>::NEW;
    }

    /// The HSL colour range that `chroma_key` makes transparent.
    ChromaSettings / ChromaSettingsGiven = "chroma_settings" {
        /// Start of the hue range in degrees, 0 to 360. If greater than `hue_max`, the range wraps through 0.
        hue_min: f64, or "90" = HUE;
        /// End of the hue range in degrees, 0 to 360.
        hue_max: f64, or "150" = HUE;
        /// Minimum HSL saturation, 0 to 1.
        sat_min: f64, or "0.3" = Number::UNIT;
        /// Maximum HSL saturation, 0 to 1.
        sat_max: f64, or "1" = Number::UNIT;
        /// Minimum HSL lightness, 0 to 1.
        lum_min: f64, or "0.1" = Number::UNIT;
        /// Maximum HSL lightness, 0 to 1.
        lum_max: f64, or "0.95" = Number::UNIT;
    }
}
