//! Run-time selection of the instruction set, and scalar operations that vectorise.
//!
//! Kernels are plain loops, compiled once for the target's baseline (SSE2, NEON) and once for AVX2. Rust neither
//! reorders nor fuses floating-point operations, so both versions give the same bits.

use std::cell::Cell;

thread_local! {
    static FORCE_BASELINE: Cell<bool> = const { Cell::new(false) };
}

/// Whether kernels on this thread use AVX2. True only if the CPU supports it.
#[must_use]
#[inline]
pub fn uses_avx2() -> bool {
    #[cfg(target_arch = "x86_64")]
    return is_x86_feature_detected!("avx2") && !FORCE_BASELINE.get();
    #[cfg(not(target_arch = "x86_64"))]
    false
}

/// Runs `work` with the baseline version of every kernel, to compare instruction sets.
pub fn with_baseline<T>(work: impl FnOnce() -> T) -> T {
    let previous = FORCE_BASELINE.replace(true);
    let result = work();
    FORCE_BASELINE.set(previous);
    result
}

/// Runs `kernel` compiled for the best available instruction set. Use it through [`simd!`](crate::simd).
#[inline(always)]
pub fn dispatch<T>(kernel: impl FnOnce() -> T) -> T {
    #[cfg(target_arch = "x86_64")]
    if uses_avx2() {
        #[target_feature(enable = "avx2")]
        fn avx2<T>(kernel: impl FnOnce() -> T) -> T {
            kernel()
        }
        #[expect(unsafe_code, reason = "calls a function with a target feature")]
        // SAFETY: the CPU supports AVX2.
        return unsafe { avx2(kernel) };
    }
    kernel()
}

/// Evaluates a call with the best available instruction set. The callee, and every function in its loops, must be
/// `#[inline(always)]`. Dispatch once per row, never per pixel.
#[macro_export]
macro_rules! simd {
    ($call:expr) => {
        $crate::cpu::simd::dispatch(
            #[inline(always)]
            || $call,
        )
    };
}

/// Asks for the cache line at `address`, which need not be valid. Only x86-64 has a stable intrinsic for it.
#[inline(always)]
pub fn prefetch<T>(address: *const T) {
    #[cfg(target_arch = "x86_64")]
    #[expect(unsafe_code, reason = "calls a function with a target feature")]
    // SAFETY: every x86-64 CPU supports SSE, and a prefetch never faults.
    unsafe {
        std::arch::x86_64::_mm_prefetch::<{ std::arch::x86_64::_MM_HINT_T0 }>(address.cast());
    }
    #[cfg(not(target_arch = "x86_64"))]
    let _ = address;
}

/// Adding 2²³ rounds a small non-negative number to an integer, which is then in the low mantissa bits.
const ROUNDING_BIAS: f32 = 8_388_608.0;

/// The minimum in one instruction; `b` if either is NaN.
#[inline(always)]
pub fn min(a: f32, b: f32) -> f32 {
    if a < b { a } else { b }
}

/// The maximum in one instruction; `b` if either is NaN.
#[inline(always)]
pub fn max(a: f32, b: f32) -> f32 {
    if a > b { a } else { b }
}

/// Clamps to 0–1. NaN becomes 0.
#[inline(always)]
pub fn saturate(value: f32) -> f32 {
    min(max(value, 0.0), 1.0)
}

/// Linear interpolation.
#[inline(always)]
pub fn lerp(from: f32, to: f32, t: f32) -> f32 {
    from + (to - from) * t
}

/// The smoothstep from 0 to 1.
#[inline(always)]
pub fn smooth(t: f32) -> f32 {
    let t = saturate(t);
    t * t * (3.0 - 2.0 * t)
}

/// The nearest integer to a value in 0–2²³. Unlike `as`, it vectorises.
#[inline(always)]
pub fn to_int(value: f32) -> u32 {
    (value + ROUNDING_BIAS).to_bits() & 0x7f_ffff
}

/// The nearest 8-bit code to a value on the scale 0–255.
#[inline(always)]
pub fn to_code(value: f32) -> u8 {
    to_int(min(max(value, 0.0), 255.0)).to_le_bytes()[0]
}

/// Rounds a value in 0–1 to 8-bit precision. The bias sends ties up, as in the reference.
#[inline(always)]
pub fn quantize(value: f32) -> f32 {
    (value * 255.0 + 0.002 + ROUNDING_BIAS - ROUNDING_BIAS) * (1.0 / 255.0)
}

/// The coordinate of the centre of a column or row.
#[inline(always)]
#[expect(clippy::cast_possible_truncation, reason = "images are far smaller")]
pub fn centre(index: usize) -> f32 {
    index as i32 as f32 + 0.5
}

/// Converts a parameter to single precision.
#[inline(always)]
#[expect(
    clippy::cast_possible_truncation,
    reason = "kernels use single precision"
)]
pub fn single(value: f64) -> f32 {
    value as f32
}
