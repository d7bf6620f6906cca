//! Scanlines against floating-point rows, which skip nothing.

use framelane_media::Frame;
use proptest::prelude::*;
use shaders::cpu::Axis;
use shaders::cpu::simd::with_baseline;
use shaders::programs::blend::Mode;

use super::{Pixel, Scanlines, over};
use crate::cpu::frames::Bitmap;
use crate::pixels::{index, lay_over};
use crate::{PixelRect, rgba_frame};

/// Rectangles of one colour or of noise, on a transparent image.
pub(crate) fn graphic() -> impl Strategy<Value = Frame> {
    let patch = (
        0_u32..110,
        0_u32..9,
        1_u32..90,
        1_u32..9,
        any::<u32>(),
        0..4,
    );
    (1_u32..120, 1_u32..10, prop::collection::vec(patch, 0..5)).prop_map(
        |(width, height, patches)| {
            let pixels = (0..width * height).flat_map(|n| {
                let (x, y) = (n % width, n / width);
                let patch = patches.iter().find(|(left, top, width, height, ..)| {
                    (*left..left + width).contains(&x) && (*top..top + height).contains(&y)
                });
                let [r, g, b, a] = match patch {
                    None => 0,
                    Some((.., seed, 0)) => seed.wrapping_mul(n + 1),
                    Some((.., color, 1)) => *color,
                    Some((.., color, _)) => color | 0xff00_0000,
                }
                .to_le_bytes();
                [r.min(a), g.min(a), b.min(a), a]
            });
            rgba_frame(width, height, pixels.collect())
        },
    )
}

pub(crate) fn largest_difference(a: &Frame, b: &Frame) -> u8 {
    let planes = a.planes.iter().zip(&b.planes);
    let samples = planes.flat_map(|(a, b)| a.data.iter().zip(&b.data[..]));
    samples.map(|(a, b)| a.abs_diff(*b)).max().unwrap()
}

proptest! {
    #[test]
    fn resampling_skips_nothing_that_shows(
        image in graphic(),
        step in prop_oneof![Just(1.0), 0.2..4.5, -2.0..-0.5],
        (start, edge) in (-3.0..40.0, 0.0_f32..1.5),
        (width, height) in (1_u32..130, 1_u32..8),
    ) {
        let filters = [(width, image.width, start), (height, image.height, start / 20.0)];
        let filters = filters.map(|(count, length, start)| {
            let limits = (0, i64::from(length) - 1);
            let mut filter = Axis::tent(index(count), (start, step), f64::abs(step).max(1.0), limits);
            let mut coverage = vec![1.0; index(count)];
            coverage[0] = edge.min(1.0);
            filter.mask(0, &coverage);
            filter
        });
        let actual = || {
            let rect = PixelRect::sized(width, height);
            Scanlines::resampled(image.planes[0].clone(), filters.clone(), rect).unwrap().collect()
        };
        let [horizontal, vertical] = filters.clone();
        let rows = Bitmap::new(image.clone()).all_rows().with_alpha();
        let expected = Bitmap::collect(rows.resample(horizontal, vertical)).frame;
        prop_assert!(largest_difference(&actual(), &expected) <= 1);
        prop_assert_eq!(largest_difference(&actual(), &with_baseline(actual)), 0);
    }

    #[test]
    fn source_over_rounds_as_the_reference_does(above: Pixel, below: Pixel) {
        let mut expected = below.to_le_bytes();
        lay_over(&mut expected, above.to_le_bytes().map(f64::from), Mode::Normal);
        prop_assert_eq!(over(above, above >> 24, below).to_le_bytes(), expected);
    }
}
