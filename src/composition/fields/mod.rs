//! What describing a contract takes: objects with their fields, and the kinds of values that fields
//! take. The contract itself is in [`super::contract`].

pub(crate) mod adapters;
pub(crate) mod animated;
pub(crate) mod css;
mod css_gradient;
pub(crate) mod focus;
pub(crate) mod graphics;
pub(crate) mod misfit;
pub(crate) mod names;
pub(crate) mod nested;
mod notation;
pub(crate) mod numbers;
pub(crate) mod object;
pub(crate) mod percentages;
pub(crate) mod references;
pub(super) mod report;
pub(crate) mod schema;
pub(crate) mod spelled;
pub(crate) mod suggest;
pub(crate) mod typed;

use std::collections::BTreeMap;

pub use misfit::type_name;

use super::time::{FrameRate, MediaTime};
use super::{Length, Rgba, Size, TrackChoice};

/// Values without parts of their own.
macro_rules! whole {
    ($($type:ty),* $(,)?) => { $(
        impl object::Part for $type {
            type Given = Self;

            fn build(given: Self) -> Option<Self> {
                Some(given)
            }
        }
    )* };
}

whole![
    super::Curve,
    super::Fill,
    super::CanvasOrigin,
    super::Lookup,
    super::PathData,
    super::PathFit,
    super::RadialGeometry,
    super::RelativeDuration,
    super::Writing,
    super::aim::Aim,
    super::contract::stated::Stated,
    bool,
    i8,
    i32,
    u8,
    u16,
    u32,
    u64,
    usize,
    (f64, f64),
    f64,
    String,
    MediaTime,
    FrameRate,
    Length,
    Size,
    [Length; 2],
    [Length; 4],
    [Size; 4],
    Rgba,
    TrackChoice,
    BTreeMap<String, String>,
];
