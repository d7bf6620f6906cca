//! The primitives of generated kernels, on eight lanes of AVX2.
#![expect(unsafe_code, reason = "AVX2 intrinsics")]

use std::arch::x86_64::*;

use bytemuck::cast;

type V = __m256;
const LANES: usize = 8;

/// Inlined wrappers. `#[target_feature]` cannot be combined with `#[inline(always)]`.
macro_rules! primitives {
    ($($name:ident($($argument:ident),*) -> $result:ty = $body:expr;)*) => {$(
        #[inline(always)]
        fn $name($($argument: V),*) -> $result {
            // SAFETY: the only way into this module is `run`, which requires AVX2.
            unsafe { $body }
        }
    )*};
}

primitives! {
    int(a) -> __m256i = _mm256_castps_si256(a);
    fadd(a, b) -> V = _mm256_add_ps(a, b);
    fsub(a, b) -> V = _mm256_sub_ps(a, b);
    fmul(a, b) -> V = _mm256_mul_ps(a, b);
    fdiv(a, b) -> V = _mm256_div_ps(a, b);
    fmin(a, b) -> V = _mm256_min_ps(a, b);
    fmax(a, b) -> V = _mm256_max_ps(a, b);
    flt(a, b) -> V = _mm256_cmp_ps::<_CMP_LT_OQ>(a, b);
    fle(a, b) -> V = _mm256_cmp_ps::<_CMP_LE_OQ>(a, b);
    sqrt(a) -> V = _mm256_sqrt_ps(a);
    floor(a) -> V = _mm256_floor_ps(a);
    iadd(a, b) -> V = cast(_mm256_add_epi32(int(a), int(b)));
    isub(a, b) -> V = cast(_mm256_sub_epi32(int(a), int(b)));
    imul(a, b) -> V = cast(_mm256_mullo_epi32(int(a), int(b)));
    ieq(a, b) -> V = cast(_mm256_cmpeq_epi32(int(a), int(b)));
    and(a, b) -> V = _mm256_and_ps(a, b);
    or(a, b) -> V = _mm256_or_ps(a, b);
    xor(a, b) -> V = _mm256_xor_ps(a, b);
    shl(a, b) -> V = cast(_mm256_sllv_epi32(int(a), int(and(b, splat(31)))));
    shr(a, b) -> V = cast(_mm256_srlv_epi32(int(a), int(and(b, splat(31)))));
    to_float(a) -> V = _mm256_cvtepi32_ps(int(a));
    to_int(a) -> V = cast(_mm256_cvttps_epi32(a));
    select(mask, a, b) -> V = _mm256_blendv_ps(b, a, mask);
    any(mask) -> bool = _mm256_movemask_ps(mask) != 0;
}

/// An index out of range reads the last texel.
///
/// Lanes usually read neighbours within one row. Two loads and a permutation then replace the gather instruction, which is
/// slow on AMD, and on Intel with the Downfall microcode.
#[inline(always)]
fn gather(texels: &[u32], index: V) -> V {
    let last = i32::try_from(texels.len().wrapping_sub(1)).expect("a texture has 1 to 2³¹ texels");
    // SAFETY: AVX2 as above. The gather's indices are within 0..=last; the other loads are checked.
    unsafe {
        let index = _mm256_min_epu32(int(index), _mm256_set1_epi32(last));
        let last_lane = _mm256_permutevar8x32_epi32(index, _mm256_set1_epi32(7));
        let start = _mm256_castsi256_si128(_mm256_min_epi32(index, last_lane));
        let offsets = _mm256_sub_epi32(index, _mm256_broadcastd_epi32(start));
        let start = _mm_cvtsi128_si32(start).cast_unsigned() as usize;
        if _mm256_testz_si256(offsets, _mm256_set1_epi32(!15)) != 0
            && let Some(window) = texels[start..].first_chunk::<16>()
        {
            let [low, high]: [V; 2] = cast(*window);
            return select(
                cast(_mm256_slli_epi32::<28>(offsets)),
                _mm256_permutevar8x32_ps(high, offsets),
                _mm256_permutevar8x32_ps(low, offsets),
            );
        }
        _mm256_i32gather_ps::<4>(texels.as_ptr().cast(), index)
    }
}

super::lanes::kernels!("/avx2.rs");

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{LANES, cast, gather};

    proptest! {
        #[test]
        fn gather_reads_each_lanes_texel(
            count in 1_u32..80,
            start in 0_u32..90,
            step in -3_i32..=3,
            jitter in prop::array::uniform8(prop_oneof![20 => Just(0), 2 => -20..20, 1 => any::<i32>()]),
        ) {
            if !is_x86_feature_detected!("avx2") {
                return Ok(());
            }
            let texels: Vec<u32> = (100..100 + count).collect();
            let mut next = start;
            let indices = jitter.map(|jitter| {
                next = next.wrapping_add_signed(step);
                next.wrapping_add_signed(jitter)
            });
            let read: [u32; LANES] = cast(gather(&texels, cast(indices)));
            prop_assert_eq!(read, indices.map(|index| 100 + index.min(count - 1)));
        }
    }
}
