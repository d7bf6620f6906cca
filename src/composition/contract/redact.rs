//! The field `redact`: regions of a source that are hidden before anything else happens to its frames.

use serde_json::{Map, Value, json};

use super::{Element, ElementKind};
use crate::fields::adapters::Array;
use crate::fields::animated::track;
use crate::fields::misfit::{Misfit, keep};
use crate::fields::names::{Choice, names};
use crate::fields::nested::Nested;
use crate::fields::numbers::Seconds;
use crate::fields::object::{Described, Kind, Part as _, object};
use crate::fields::percentages::percentage;
use crate::fields::report::{Report, item, member};
use crate::fields::spelled::COLOR;
use crate::time::MediaTime;
use crate::{Keyframe, Rgba, ViolationCode};

pub(super) const REDACTIONS: Array<CheckedRedaction> = Array {
    of: CheckedRedaction,
    min: 0,
    max: 100,
};

/// The largest position and size, in percent of the source.
const MAX_PERCENT: f64 = 1000.0;
const POSITION: SourcePercent = SourcePercent { min: -MAX_PERCENT };
const SIZE: SourcePercent = SourcePercent { min: 0.0 };
const KEYFRAME_SCHEMA: &str = "region_keyframe";

names! {
    /// How a region is hidden.
    RedactStyle {
        /// Cells of their mean colour.
        Pixelate = "pixelate";
        /// A gradient between the same cells.
        Blur = "blur";
        /// One colour.
        Fill = "fill";
    }
}

object! {
    /// A region of a source that is hidden.
    Redaction / RedactionGiven = "redaction" {
        /// Left edge as a percentage of the upright, uncropped source's width, such as `"62%"`. Required without keyframes.
        x: f64, optional = POSITION;
        /// Top edge as a percentage of the source's height. Required without keyframes.
        y: f64, optional = POSITION;
        /// Width as a percentage of the source's width. Required without keyframes.
        width: f64, optional = SIZE;
        /// Height as a percentage of the source's height. Required without keyframes.
        height: f64, optional = SIZE;
        /// Start in seconds of source time.
        start: MediaTime, or "0" = Seconds::MOMENT;
        /// End in seconds of source time; must be greater than `start`. Defaults to the end of the source.
        end: MediaTime, optional = Seconds::MOMENT;
        /// `pixelate` draws cells of their mean colour, `blur` a gradient between those, and `fill` one `color`.
        style: RedactStyle, or "\"pixelate\"" = Choice::<RedactStyle>::NEW;
        /// Opaque colour of the style `fill`. Defaults to black.
        color: Rgba, optional = COLOR;
        /// Keyframes of `x`, `y`, `width` and `height`, with times in seconds of source time.
        keyframes: RedactionKeyframes, optional = Nested::<RedactionKeyframes>::NEW;
    }

    /// The animated fields of a redaction.
    RedactionKeyframes / RedactionKeyframesGiven = "redaction_keyframes" {
        /// Keyframes of `x`.
        x: Vec<Keyframe<f64>>, optional = SourceTrack(POSITION);
        /// Keyframes of `y`.
        y: Vec<Keyframe<f64>>, optional = SourceTrack(POSITION);
        /// Keyframes of `width`.
        width: Vec<Keyframe<f64>>, optional = SourceTrack(SIZE);
        /// Keyframes of `height`.
        height: Vec<Keyframe<f64>>, optional = SourceTrack(SIZE);
    }
}

impl Element {
    /// Its `redact`.
    pub fn redactions(&self) -> &[Redaction] {
        match &self.kind {
            ElementKind::Video(video) => &video.redact,
            ElementKind::Image(image) => &image.redact,
            _ => &[],
        }
    }
}

/// The position or the size of a redaction along one axis, as a fraction of the source.
#[derive(Debug, Clone, Copy)]
pub enum Coordinate<'a> {
    /// A constant.
    Fixed(f64),
    /// A track.
    Keyframed(&'a [Keyframe<f64>]),
}

impl<'a> Coordinate<'a> {
    fn of(value: Option<f64>, track: Option<&'a [Keyframe<f64>]>) -> Self {
        track.map_or(Self::Fixed(value.unwrap_or(0.0)), Self::Keyframed)
    }

    /// Its value at `seconds` of source time.
    pub fn at(self, seconds: f64) -> f64 {
        match self {
            Self::Fixed(value) => value,
            Self::Keyframed(keys) => {
                Keyframe::interpolate(keys, seconds, |value| value).unwrap_or(0.0)
            }
        }
    }

    /// Empty if it is fixed.
    pub fn keyframes(self) -> &'a [Keyframe<f64>] {
        match self {
            Self::Fixed(_) => &[],
            Self::Keyframed(keys) => keys,
        }
    }

    fn min(self) -> f64 {
        let values = self.keyframes().iter().map(|key| key.value);
        values.fold(self.at(0.0), f64::min)
    }

    fn max(self) -> f64 {
        let values = self.keyframes().iter().map(|key| key.value);
        values.fold(self.at(0.0), f64::max)
    }
}

impl Redaction {
    /// Its `x`, `y`, `width` and `height`.
    pub fn coordinates(&self) -> [Coordinate<'_>; 4] {
        let keys = self.keyframes.as_ref();
        [
            Coordinate::of(self.x, keys.and_then(|keys| keys.x.as_deref())),
            Coordinate::of(self.y, keys.and_then(|keys| keys.y.as_deref())),
            Coordinate::of(self.width, keys.and_then(|keys| keys.width.as_deref())),
            Coordinate::of(self.height, keys.and_then(|keys| keys.height.as_deref())),
        ]
    }

    /// The fields because of which it would hide nothing, or not as it says.
    fn misfits(&self) -> Vec<(&'static str, Misfit)> {
        let mut misfits = Vec::new();
        let [x, y, width, height] = self.coordinates();
        for (position_name, position, size_name, size) in
            [("x", x, "width", width), ("y", y, "height", height)]
        {
            if size.max() <= 0.0 {
                let message = "must be greater than 0%: the region is empty";
                misfits.push((size_name, Misfit::range(message)));
            } else if position.min() >= 1.0 || position.max() + size.max() <= 0.0 {
                let message = format!(
                    "the region is wholly outside the source, which spans 0% to 100%: \
                     {position_name} is {:.1}% and {size_name} is {:.1}%",
                    100.0 * position.at(0.0),
                    100.0 * size.at(0.0)
                );
                misfits.push((position_name, Misfit::range(message)));
            }
        }
        if let Some(end) = self.end.filter(|end| *end <= self.start) {
            let message = format!("must be greater than start ({}), not {end}", self.start);
            misfits.push(("end", Misfit::range(message)));
        }
        if self.color.is_some() && self.style != RedactStyle::Fill {
            let conflict = Misfit {
                code: ViolationCode::Conflict,
                message: "color requires \"style\": \"fill\"".to_owned(),
                suggestion: None,
            };
            misfits.push(("color", conflict));
        } else if self.color.is_some_and(|color| color.a < u8::MAX) {
            let message = "must be opaque, or the region would show through it";
            misfits.push(("color", Misfit::range(message)));
        }
        misfits
    }
}

/// A [`Redaction`] with the rules between its fields.
pub(super) struct CheckedRedaction;

impl Described for CheckedRedaction {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        Nested::<Redaction>::NEW.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!({"x": "10%", "y": "10%", "width": "10%", "height": "10%"})
    }
}

impl Kind for CheckedRedaction {
    type Given = RedactionGiven;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<RedactionGiven> {
        let earlier_violations = report.violations.len();
        let given = Nested::<Redaction>::NEW.read(value, path, report)?;
        for name in ["x", "y", "width", "height"] {
            if value[name].is_null() && value["keyframes"][name].is_null() {
                let message = format!("redaction requires the field {name}, or keyframes of it");
                report.violation(&member(path, name), ViolationCode::Required, message);
            }
        }
        if report.violations.len() == earlier_violations
            && let Some(redaction) = Redaction::build(given.clone())
        {
            for (name, misfit) in redaction.misfits() {
                keep::<()>(Err(misfit), &member(path, name), report);
            }
        }
        Some(given)
    }
}

/// A percentage of the source's width or height, which is read as a fraction.
#[derive(Clone, Copy)]
struct SourcePercent {
    min: f64,
}

impl Described for SourcePercent {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({"type": "string", "pattern": r"^-?[0-9]+(\.[0-9]+)?%$"})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!("10%")
    }
}

impl Kind for SourcePercent {
    type Given = f64;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<f64> {
        let fraction = match percentage(value) {
            Some(percent) if (self.min..=MAX_PERCENT).contains(&percent) => Ok(percent / 100.0),
            Some(percent) => Err(Misfit::range(format!(
                "must be from {}% to {MAX_PERCENT}%, not {percent}%",
                self.min
            ))),
            None => Err(Misfit::of_type(
                "a percentage of the source such as \"25%\"",
                value,
            )),
        };
        keep(fraction, path, report)
    }
}

/// Keyframes in source time. They take no percentage, which elsewhere refers to the element's duration.
struct SourceTrack(SourcePercent);

impl Described for SourceTrack {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        let schema = track(KEYFRAME_SCHEMA, self.0).schema(definitions);
        let mut time = Seconds::MOMENT.schema(definitions);
        time["description"] = json!("Seconds of source time. Ascending.");
        definitions[KEYFRAME_SCHEMA]["properties"]["time"] = time;
        schema
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        track(KEYFRAME_SCHEMA, self.0).another()
    }
}

impl Kind for SourceTrack {
    type Given = Vec<(usize, Keyframe<f64>)>;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        let keyframes = track(KEYFRAME_SCHEMA, self.0).read(value, path, report)?;
        for (index, key) in &keyframes {
            if key.at.fraction.is_some() {
                let misfit = Misfit::of_type("seconds of source time", &value[*index]["time"]);
                keep::<()>(Err(misfit), &member(&item(path, *index), "time"), report);
            }
        }
        Some(keyframes)
    }
}
