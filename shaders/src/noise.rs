//! Noise that is the same on every machine: hashes of pixel and time.

/// PCG3D by Jarzynski and Olano, on wrapping 32-bit words.
#[must_use]
#[inline(always)]
pub fn pcg3d(words: [u32; 3]) -> [u32; 3] {
    let [mut x, mut y, mut z] =
        words.map(|word| word.wrapping_mul(1_664_525).wrapping_add(1_013_904_223));
    let mut mix = || {
        x = x.wrapping_add(y.wrapping_mul(z));
        y = y.wrapping_add(z.wrapping_mul(x));
        z = z.wrapping_add(x.wrapping_mul(y));
        [x, y, z]
    };
    let [a, b, c] = mix();
    (x, y, z) = (a ^ (a >> 16), b ^ (b >> 16), c ^ (c >> 16));
    x = x.wrapping_add(y.wrapping_mul(z));
    y = y.wrapping_add(z.wrapping_mul(x));
    z = z.wrapping_add(x.wrapping_mul(y));
    [x, y, z]
}

/// The third word to hash of a use of noise: `tick` is what it changes with, `salt` which use of its `seed` it is.
#[must_use]
pub fn stream(seed: u32, tick: i64, salt: u32) -> u32 {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the low 32 bits count"
    )]
    let tick = tick as u32;
    seed.wrapping_add(tick.wrapping_mul(0x9E37_79B9))
        .wrapping_add(salt.wrapping_mul(0x85EB_CA6B))
}

/// A word as a number from 0 to 1, 1 excluded.
#[must_use]
pub fn uniform(word: u32) -> f64 {
    f64::from(word >> 8) / 16_777_216.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_have_the_published_values() {
        assert_eq!(pcg3d([0; 3]), [0x9baf_d7c6, 0xa8e8_8a6b, 0x3f15_482c]);
        assert_eq!(pcg3d([1, 2, 3]), [0xfa9f_79a6, 0x48f2_f44c, 0x596f_5ab1]);
        let hashed = pcg3d([3, 4, stream(0xba5d_2c36, 7, 1)]);
        assert_eq!(hashed, [0x6ba6_bf0b, 0x592a_d90d, 0x9ea7_14ed]);
        assert!((uniform(hashed[0]) - 0.420_513).abs() < 1e-6);
    }
}
