//! The filters of effects, transitions and motions. Each folder has WGSL kernels, and the Rust that connects them and
//! computes their time-dependent parameters.

pub(crate) mod backdrop;
pub(crate) mod bend;
pub(crate) mod bloom;
pub(crate) mod digital;
pub(crate) mod film;
pub(crate) mod halftone;
pub(crate) mod hud;
pub(crate) mod light;
pub(crate) mod matte;
pub(crate) mod motion;
pub(crate) mod outline;
pub(crate) mod shift;
pub(crate) mod space;
pub(crate) mod tape;
pub(crate) mod tone;
pub(crate) mod tube;
pub(crate) mod warp;
pub(crate) mod wipe;

/// The cosine and sine of an angle in turns.
fn unit_vector(turns: f64) -> [f64; 2] {
    let (sin, cos) = libm::sincos(std::f64::consts::TAU * turns);
    [cos, sin]
}

/// Maps 0–1 to ±1.
fn signed(random: f64) -> f64 {
    2.0 * random - 1.0
}
