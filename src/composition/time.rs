//! Exact time: rational seconds, and the frame types of the whole workspace.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Add;

pub use framelane_types::{FrameIndex, FrameRange, FrameRate};
use num_rational::Ratio;
use serde::{Deserialize, Serialize};

use crate::steps;

/// Seconds as an exact fraction; never a binary float.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(into = "(i128, i128)", try_from = "(i128, i128)")]
pub struct MediaTime(Ratio<i128>);

/// A serialised fraction whose denominator is not positive.
#[derive(Debug, thiserror::Error)]
#[error("invalid time: the denominator must be positive")]
pub struct BadFraction;

impl From<MediaTime> for (i128, i128) {
    fn from(time: MediaTime) -> Self {
        (*time.0.numer(), *time.0.denom())
    }
}

impl TryFrom<(i128, i128)> for MediaTime {
    type Error = BadFraction;

    fn try_from((numerator, denominator): (i128, i128)) -> Result<Self, BadFraction> {
        if denominator <= 0 {
            return Err(BadFraction);
        }
        Ok(Self::new(numerator, denominator))
    }
}

impl MediaTime {
    /// The beginning.
    pub const ZERO: Self = Self(Ratio::new_raw(0, 1));

    /// `numerator / denominator` seconds; `denominator` must be positive.
    pub fn new(numerator: i128, denominator: i128) -> Self {
        debug_assert!(denominator > 0, "time needs a positive denominator");
        steps::charge(steps::ARITHMETIC);
        let denominator = denominator.max(1);
        // `Ratio` is several times slower in 128 bits.
        let (Ok(top), Ok(bottom)) = (i64::try_from(numerator), i64::try_from(denominator)) else {
            return Self(Ratio::new(numerator, denominator));
        };
        let divisor = if bottom == 1 { 1 } else { gcd(top, bottom) };
        if divisor == 1 {
            return Self(Ratio::new_raw(numerator, denominator));
        }
        Self(Ratio::new_raw(
            (top / divisor).into(),
            (bottom / divisor).into(),
        ))
    }

    /// The numerator and the positive denominator, if each fits 63 bits, so that products cannot overflow.
    #[inline]
    fn small(self) -> Option<(i128, i128)> {
        const LIMIT: i128 = 1 << 62;
        let (numerator, denominator) = self.0.into_raw();
        (-LIMIT < numerator && numerator < LIMIT && 0 < denominator && denominator < LIMIT)
            .then_some((numerator, denominator))
    }

    /// The index of the first frame of `rate` that is not before this time.
    pub fn ceil_frames(self, rate: FrameRate) -> i128 {
        -Self(-self.0).floor_frames(rate)
    }

    fn floor_frames(self, rate: FrameRate) -> i128 {
        match self.small() {
            Some((top, bottom)) => (top * i128::from(rate.numerator()))
                .div_euclid(bottom * i128::from(rate.denominator())),
            None => (self.0 * rational(rate)).floor().to_integer(),
        }
    }

    fn of_frames(frames: i128, rate: FrameRate) -> Self {
        Self::new(
            frames * i128::from(rate.denominator()),
            rate.numerator().into(),
        )
    }

    /// A fraction of the duration of a frame.
    fn frame_over(divisor: i128, rate: FrameRate) -> Self {
        Self::new(
            rate.denominator().into(),
            divisor * i128::from(rate.numerator()),
        )
    }

    /// Whole nanoseconds.
    pub fn from_nanos(nanos: i64) -> Self {
        Self::new(i128::from(nanos), 1_000_000_000)
    }

    /// The seconds that a decimal such as `-1.25` or `5e-1` means, exactly. Digits beyond the
    /// 18th decimal are dropped; `None` for other text and for 10^12 seconds and more.
    pub fn from_decimal_str(text: &str) -> Option<Self> {
        const DECIMALS: i32 = 18;
        let (mantissa, exponent) = match text.split_once(['e', 'E']) {
            Some((mantissa, exponent)) => (mantissa, exponent.parse::<i32>().ok()?),
            None => (text, 0),
        };
        let (negative, digits) = match mantissa.strip_prefix('-') {
            Some(digits) => (true, digits),
            None => (false, mantissa),
        };
        let (whole, decimals) = digits.split_once('.').unwrap_or((digits, ""));
        if whole.is_empty() || !(whole.bytes().chain(decimals.bytes())).all(|b| b.is_ascii_digit())
        {
            return None;
        }
        // Where the point stands among the digits once the exponent has moved it.
        let point = i32::try_from(whole.len()).ok()?.checked_add(exponent)?;
        let mut units: i128 = 0;
        let mut place = point.checked_add(DECIMALS)?;
        for digit in whole.bytes().chain(decimals.bytes()) {
            place -= 1;
            if place < 0 {
                break;
            }
            units = units
                .checked_mul(10)?
                .checked_add(i128::from(digit - b'0'))?;
            if units >= 10_i128.pow(30) {
                return None;
            }
        }
        while place > 0 && units > 0 {
            units = units.checked_mul(10).filter(|&u| u < 10_i128.pow(30))?;
            place -= 1;
        }
        let units = if negative { -units } else { units };
        Some(Self::new(units, 10_i128.pow(18)))
    }

    /// The seconds that the shortest decimal of `value` means: what a client wrote, as long
    /// as it wrote no more digits than a double holds.
    pub fn from_json_number(value: f64) -> Option<Self> {
        Self::from_decimal_str(&value.to_string())
    }

    /// When output frame `frame` is shown at `rate`.
    pub fn of_frame(frame: FrameIndex, rate: FrameRate) -> Self {
        Self::of_frames(frame.0.into(), rate)
    }

    /// The time of a frame of `rate` that lies within a microsecond, or this one. Sums of decimals, as clients make them,
    /// miss frames by a little.
    #[must_use]
    pub fn snapped(self, rate: FrameRate) -> Self {
        let nearest = (self + Self::frame_over(2, rate)).floor_frames(rate);
        let frame = Self::of_frames(nearest, rate);
        if (self - frame).as_f64().abs() <= 1e-6 {
            frame
        } else {
            self
        }
    }

    /// The nearest multiple of `1 / per_second`, halves up, as a count of them.
    pub fn round_to(self, per_second: u32) -> i128 {
        let per_second = i128::from(per_second);
        if let Some((top, bottom)) = self.small() {
            return (2 * top * per_second + bottom).div_euclid(2 * bottom);
        }
        let (whole, part) = self.split();
        // The part is under one second: scaling it alone cannot overflow, as scaling the
        // whole fraction could.
        let scaled = part * Ratio::from_integer(per_second) + Ratio::new_raw(1, 2);
        whole * per_second + scaled.floor().to_integer()
    }

    /// Whole nanoseconds, rounded down.
    pub fn floor_nanos(self) -> i128 {
        let (whole, part) = self.split();
        let scaled = part * Ratio::from_integer(1_000_000_000);
        whole * 1_000_000_000 + scaled.floor().to_integer()
    }

    /// Whole seconds, rounded down, and what is left.
    fn split(self) -> (i128, Ratio<i128>) {
        let whole = self.0.floor();
        (whole.to_integer(), self.0 - whole)
    }

    /// The frame of `rate` that is shown at this time. A time that was rounded down to milliseconds means its frame.
    pub fn frame_at(self, rate: FrameRate) -> u64 {
        let margin = Self(Ratio::new_raw(501, 1_000_000));
        u64::try_from((self + margin).floor_frames(rate)).unwrap_or(0)
    }

    /// The largest difference from a frame's time that is taken for a rounding error: that of a start, an in point and
    /// an out point in milliseconds, but at most a quarter of a frame.
    pub fn rounding(rate: FrameRate) -> Self {
        Self(Ratio::new_raw(1, 500)).min(Self::frame_over(4, rate))
    }

    /// The time of the first frame that is not before this time, rounding errors aside.
    pub fn next_frame(self, rate: FrameRate) -> Self {
        Self::of_frames((self - Self::rounding(rate)).ceil_frames(rate), rate)
    }

    /// The time of the frame that this time misses by a rounding error, or this time.
    pub fn on_frame(self, rate: FrameRate) -> Self {
        let frame = self.next_frame(rate);
        if frame <= self + Self::rounding(rate) {
            frame
        } else {
            self
        }
    }

    /// The nearest nanosecond.
    #[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
    pub fn from_f64(seconds: f64) -> Self {
        Self::from_nanos((seconds * 1e9).round() as i64)
    }

    /// The product, to the nearest nanosecond.
    pub fn times(self, factor: f64) -> Self {
        Self::from_f64(self.as_f64() * factor)
    }

    /// The number of frames of `rate` in this time, halves up, at least one.
    pub fn frame_count(self, rate: FrameRate) -> u64 {
        self.nearest_frame(rate).max(1)
    }

    /// The frame of `rate` whose time is nearest, halves up.
    pub fn nearest_frame(self, rate: FrameRate) -> u64 {
        let frames = self.0 * rational(rate) + Ratio::new_raw(1, 2);
        u64::try_from(frames.floor().to_integer()).unwrap_or(0)
    }

    /// Whole nanoseconds, rounded to nearest.
    pub fn nanos(self) -> i128 {
        self.round_to(1_000_000_000)
    }

    /// An approximation for people and for pixels that move.
    pub fn as_f64(self) -> f64 {
        #[expect(
            clippy::cast_precision_loss,
            reason = "an approximation is what is asked for"
        )]
        let seconds = *self.0.numer() as f64 / *self.0.denom() as f64;
        seconds
    }

    /// The fraction itself.
    pub fn ratio(self) -> Ratio<i128> {
        self.0
    }
}

impl From<Ratio<i128>> for MediaTime {
    fn from(ratio: Ratio<i128>) -> Self {
        Self(ratio)
    }
}

impl Add for MediaTime {
    type Output = Self;
    fn add(self, other: Self) -> Self {
        match (self.small(), other.small()) {
            (Some((a, b)), Some((c, d))) => Self::new(a * d + c * b, b * d),
            _ => Self(self.0 + other.0),
        }
    }
}

impl std::ops::Sub for MediaTime {
    type Output = Self;
    fn sub(self, other: Self) -> Self {
        self.add(Self(-other.0))
    }
}

impl Ord for MediaTime {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        steps::charge(steps::ACCESS);
        match (self.small(), other.small()) {
            (Some((a, b)), Some((c, d))) => (a * d).cmp(&(c * b)),
            _ => self.0.cmp(&other.0),
        }
    }
}

impl PartialOrd for MediaTime {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Debug for MediaTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}s", self.0)
    }
}

impl fmt::Display for MediaTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3}s", self.as_f64())
    }
}

/// The greatest common divisor, for a positive `denominator`. Stein's algorithm, after a step of Euclid's.
fn gcd(numerator: i64, denominator: i64) -> i64 {
    let mut rest = (numerator % denominator).abs();
    if rest == 0 {
        return denominator;
    }
    let twos = (rest | denominator).trailing_zeros();
    let mut odd = denominator >> denominator.trailing_zeros();
    while rest != 0 {
        rest >>= rest.trailing_zeros();
        (odd, rest) = (odd.min(rest), (odd - rest).abs());
    }
    odd << twos
}

fn rational(rate: FrameRate) -> Ratio<i128> {
    Ratio::new(i128::from(rate.numerator()), i128::from(rate.denominator()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_over_the_rate_is_the_moment_of_that_frame() {
        let rate = FrameRate::new(30, 1).unwrap();
        for frame in 0..60_u32 {
            let time = MediaTime::from_json_number(f64::from(frame) / 30.0).unwrap();
            assert_eq!(time.frame_at(rate), u64::from(frame));
        }
    }

    #[test]
    fn the_short_arithmetic_equals_that_of_fractions() {
        let numerators = [
            i64::MIN.into(),
            -1001,
            -1,
            0,
            1,
            15,
            501,
            48_048,
            (1 << 62) - 1,
            1 << 62,
        ];
        let denominators = [1, 2, 60, 1000, 30_000, 10_i128.pow(18)];
        let pairs = numerators
            .iter()
            .flat_map(|top| denominators.map(|bottom| (*top, bottom)));
        let times: Vec<_> = pairs
            .map(|(top, bottom)| (MediaTime::new(top, bottom), Ratio::new(top, bottom)))
            .collect();
        for &(time, ratio) in &times {
            assert_eq!(time.0.into_raw(), ratio.into_raw());
            assert_eq!(
                time.round_to(1000),
                (ratio * 1000 + Ratio::new(1, 2)).floor().to_integer()
            );
            for rate in [FrameRate::new(30, 1), FrameRate::new(30_000, 1001)].map(Option::unwrap) {
                assert_eq!(
                    time.floor_frames(rate),
                    (ratio * rational(rate)).floor().to_integer()
                );
                assert_eq!(
                    time.ceil_frames(rate),
                    (ratio * rational(rate)).ceil().to_integer()
                );
            }
            for &(other, fraction) in &times {
                assert_eq!(time.cmp(&other), ratio.cmp(&fraction));
                assert_eq!((time + other).0.into_raw(), (ratio + fraction).into_raw());
                assert_eq!((time - other).0.into_raw(), (ratio - fraction).into_raw());
            }
        }
    }
}
