//! Fields that take truth values and numbers.

use serde_json::{Map, Value, json};

use super::misfit::{Misfit, keep};
use super::object::{Described, Kind};
use super::report::Report;
use crate::WarningCode;
use crate::time::MediaTime;

/// Seconds that any time in a composition may be at most. Far beyond every limit on the
/// output; keeps exact arithmetic within its range.
const MAX_SECONDS: u32 = 1_000_000;

/// true or false.
pub(crate) struct Bool;

impl Described for Bool {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({ "type": "boolean" })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!(true)
    }
}

impl Kind for Bool {
    type Given = bool;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<bool> {
        let flag = value.as_bool();
        keep(
            flag.ok_or_else(|| Misfit::of_type("true or false", value)),
            path,
            report,
        )
    }
}

/// A [`Bool`] that is often given a colour, which belongs in the named field.
pub(crate) struct BoolBesideColor(pub(crate) &'static str);

impl Described for BoolBesideColor {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        Bool.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        Bool.another()
    }
}

impl Kind for BoolBesideColor {
    type Given = bool;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<bool> {
        if value
            .as_str()
            .is_none_or(|text| text.parse::<bool>().is_ok())
        {
            return Bool.read(value, path, report);
        }
        let mut misfit = Misfit::of_type("true or false", value);
        misfit.message = format!("{}; a colour belongs in {}", misfit.message, self.0);
        keep(Err(misfit), path, report)
    }
}

/// A whole number.
pub(crate) struct Integer<T> {
    /// Least value.
    pub(crate) min: T,
    /// Greatest value.
    pub(crate) max: T,
}

/// A whole number of any of the types that fields are read into.
pub(crate) trait Whole:
    Copy + PartialEq + std::fmt::Debug + Into<i128> + TryFrom<i128>
{
}

impl<T: Copy + PartialEq + std::fmt::Debug + Into<i128> + TryFrom<i128>> Whole for T {}

impl<T: Whole + Sync> Described for Integer<T> {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        let bound = |bound: T| i64::try_from(bound.into()).unwrap_or(i64::MAX);
        json!({ "type": "integer", "minimum": bound(self.min), "maximum": bound(self.max) })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!(i64::try_from(self.min.into()).unwrap_or(i64::MAX))
    }
}

impl<T: Whole + Sync> Kind for Integer<T> {
    type Given = T;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<T> {
        keep(whole(value, self.min, self.max), path, report)
    }
}

/// `value` as a whole number from `min` to `max`.
pub(super) fn whole<T: Whole>(value: &Value, min: T, max: T) -> Result<T, Misfit> {
    let wrong = || Misfit::of_type("an integer", value);
    let number = value.as_f64().ok_or_else(wrong)?;
    if number.fract() != 0.0 {
        return Err(wrong());
    }
    let (min, max): (i128, i128) = (min.into(), max.into());
    #[expect(
        clippy::cast_possible_truncation,
        reason = "whole, and the cast saturates far beyond every bound"
    )]
    let whole = number as i128;
    (min..=max)
        .contains(&whole)
        .then(|| T::try_from(whole).ok())
        .flatten()
        .ok_or_else(|| Misfit::range(format!("must be from {min} to {max}")))
}

/// A number.
pub(crate) struct Number {
    /// Least value, or what it must exceed.
    pub(crate) min: f64,
    /// Greatest value.
    pub(crate) max: f64,
    /// Whether `min` itself is excluded.
    pub(crate) above: bool,
}

impl Number {
    /// From 0 to 1.
    pub(crate) const UNIT: Self = Self {
        min: 0.0,
        max: 1.0,
        above: false,
    };

    fn check(&self, value: &Value) -> Result<f64, Misfit> {
        let Self { min, max, above } = *self;
        let number = value
            .as_f64()
            .ok_or_else(|| Misfit::of_type("a number", value))?;
        if number > max || number < min || (above && number == min) {
            return Err(Misfit::range(if above {
                format!("must be greater than {min} and at most {max}")
            } else {
                format!("must be from {min} to {max}")
            }));
        }
        // −0 is 0: equal requests stay equal.
        Ok(number + 0.0)
    }
}

impl Described for Number {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        let least = if self.above {
            "exclusiveMinimum"
        } else {
            "minimum"
        };
        json!({ "type": "number", least: self.min, "maximum": self.max })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!((self.min + self.max) / 2.0 + 0.25)
    }
}

impl Kind for Number {
    type Given = f64;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<f64> {
        keep(self.check(value), path, report)
    }
}

/// Percent from 0 to 100, read as a fraction.
pub(crate) struct Percent {
    /// Whether 0 itself is excluded.
    pub(crate) above: bool,
}

impl Percent {
    /// From 0 on.
    pub(crate) const FROM_ZERO: Self = Self { above: false };

    const fn number(&self) -> Number {
        Number {
            min: 0.0,
            max: 100.0,
            above: self.above,
        }
    }
}

impl Described for Percent {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        self.number().schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.number().another()
    }
}

impl Kind for Percent {
    type Given = f64;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<f64> {
        Some(self.number().read(value, path, report)? / 100.0)
    }
}

/// A number that is moved into its range, with a warning.
pub(crate) struct Clamped {
    /// Least value.
    pub(crate) min: f64,
    /// Greatest value.
    pub(crate) max: f64,
}

impl Clamped {
    /// From −100 to 100.
    pub(crate) const BOTH_WAYS: Self = Self {
        min: -100.0,
        max: 100.0,
    };
    /// From 0 to 100.
    pub(crate) const ONE_WAY: Self = Self {
        min: 0.0,
        max: 100.0,
    };
}

impl Described for Clamped {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({ "type": "number", "x-clamped": [self.min, self.max] })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!((self.min + self.max) / 2.0 + 0.25)
    }
}

impl Kind for Clamped {
    type Given = f64;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<f64> {
        let Self { min, max } = *self;
        let Some(number) = value.as_f64() else {
            return keep(Err(Misfit::of_type("a number", value)), path, report);
        };
        let within = number.clamp(min, max) + 0.0;
        if number < min || number > max {
            let message = format!("{number} is out of range ({min} to {max}); clamped to {within}");
            report.warning(path, WarningCode::Clamped, message);
        }
        Some(within)
    }
}

/// Seconds of a fade. Negative ones count as none, with a warning.
pub(crate) struct Fade;

impl Fade {
    const RANGE: Clamped = Clamped {
        min: 0.0,
        max: 1_000_000.0,
    };
}

impl Described for Fade {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        Self::RANGE.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!(0.25)
    }
}

impl Kind for Fade {
    type Given = MediaTime;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<MediaTime> {
        MediaTime::from_json_number(Self::RANGE.read(value, path, report)?)
    }
}

/// Seconds from zero on.
pub(crate) struct Seconds {
    /// Whether zero itself is excluded.
    pub(crate) above: bool,
}

impl Seconds {
    /// A moment: zero or later.
    pub(crate) const MOMENT: Self = Self { above: false };
    /// A length: more than zero.
    pub(crate) const LENGTH: Self = Self { above: true };

    fn check(&self, value: &Value) -> Result<MediaTime, Misfit> {
        let number = value.as_f64().ok_or_else(|| not_seconds(value))?;
        let most = MediaTime::new(i128::from(MAX_SECONDS), 1);
        let time = MediaTime::from_json_number(number).filter(|&time| time <= most);
        time.filter(|&time| time > MediaTime::ZERO || (time == MediaTime::ZERO && !self.above))
            .ok_or_else(|| {
                Misfit::range(if self.above {
                    format!("must be greater than 0 and at most {MAX_SECONDS} seconds")
                } else {
                    format!("must be from 0 to {MAX_SECONDS} seconds")
                })
            })
    }
}

/// The error for a time that is no number. A clock time, as `FFmpeg` takes it, gets its remedy.
fn not_seconds(value: &Value) -> Misfit {
    let mut misfit = Misfit::of_type("a number of seconds", value);
    let clock = value.as_str().filter(|text| text.contains(':'));
    if let Some(clock) = clock {
        let seconds = clock.splitn(3, ':').try_fold(0.0, |sum: f64, part| {
            Some(sum * 60.0 + part.replace(',', ".").parse::<f64>().ok()?)
        });
        let number = seconds
            .filter(|seconds| (0.0..1e6).contains(seconds) && !clock.contains('-'))
            .map_or("seconds".to_owned(), |seconds| {
                ((seconds * 1e6).round() / 1e6).to_string()
            });
        misfit.message +=
            &format!("; write {number}, or pass the time in a variable of type duration");
    }
    misfit
}

impl Described for Seconds {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        let least = if self.above {
            "exclusiveMinimum"
        } else {
            "minimum"
        };
        json!({ "type": "number", least: 0, "maximum": MAX_SECONDS })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!(0.5)
    }
}

impl Kind for Seconds {
    type Given = MediaTime;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<MediaTime> {
        keep(self.check(value), path, report)
    }
}
