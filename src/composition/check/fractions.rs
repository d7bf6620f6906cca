//! Bare numbers that are more likely factors than percentages or pixels.

use serde_json::Value;

use crate::fields::report::member;

/// The unit of a field, if a small number in it is probably a factor.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Unit {
    /// With the largest such number.
    Percent(f64),
    Pixels,
}

impl Unit {
    fn of(field: &str) -> Option<Self> {
        Some(match field {
            "amount" => Self::Percent(0.99),
            "opacity" | "offset_distance" | "background_opacity" | "volume" | "denoise"
            | "lut_intensity" | "intensity" => Self::Percent(1.0),
            "scale" | "x_scale" | "y_scale" | "zoom" => Self::Percent(4.0),
            "x" | "y" | "width" | "height" | "x_anchor" | "y_anchor" => Self::Pixels,
            _ => return None,
        })
    }

    fn is_factor(self, value: f64) -> bool {
        match self {
            Self::Percent(max) => value > 0.0 && value <= max,
            Self::Pixels => value > 0.0 && value < 1.0,
        }
    }
}

/// A field, or all of its keyframes, with such a number.
#[derive(Debug)]
pub struct Fraction<'a> {
    /// The name of the field or the track.
    pub field: &'a str,
    /// Whether it is a track of `keyframes`.
    pub is_track: bool,
    /// The value, or that of the track which is farthest from 0.
    value: f64,
    unit: Unit,
}

impl Fraction<'_> {
    /// Its path in the object at `owner`.
    pub fn path(&self, owner: &str) -> String {
        if self.is_track {
            member(&member(owner, "keyframes"), self.field)
        } else {
            member(owner, self.field)
        }
    }

    /// What the number means, and what was probably meant.
    pub fn message(&self) -> String {
        let Self { field, value, .. } = self;
        let percent = value * 100.0;
        match self.unit {
            Unit::Percent(_) => {
                format!("{field} is in percent, so {value} is {value}%; did you mean {percent:.0}?")
            }
            Unit::Pixels => format!(
                "{field} is in pixels, so {value} is {value} px; did you mean \"{percent:.0}%\"?"
            ),
        }
    }
}

/// Those among the `fields` of an element, an effect or a motion, and among its keyframes.
pub fn fractions(fields: &Value) -> impl Iterator<Item = Fraction<'_>> {
    let own = fields.as_object().into_iter().flatten();
    let own = own.filter_map(|(field, value)| Some((field, value.as_f64()?, false)));
    let tracks = fields["keyframes"].as_object().into_iter().flatten();
    let tracks = tracks.filter_map(|(field, track)| Some((field, peak(track)?, true)));
    own.chain(tracks).filter_map(|(field, value, is_track)| {
        let unit = Unit::of(field).filter(|unit| unit.is_factor(value))?;
        Some(Fraction {
            field,
            is_track,
            value,
            unit,
        })
    })
}

/// The largest magnitude in a track that has only bare numbers.
fn peak(track: &Value) -> Option<f64> {
    let mut keys = track.as_array()?.iter();
    keys.try_fold(0.0, |peak, key| {
        Some(key["value"].as_f64()?.abs().max(peak))
    })
}
