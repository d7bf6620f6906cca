//! Sparse overlays and stencils against the dense overlay of the same pixels.

use framelane_media::Frame;
use framelane_timeline::YuvColor;
use proptest::prelude::*;
use shaders::cpu::Rows;
use shaders::cpu::simd::with_baseline;

use super::{Canvas, Overlay, PreparedOverlay, SparseOverlay, Stencil};
use crate::cpu::frames::Bitmap;
use crate::cpu::place::stack;
use crate::scanlines::Scanlines;
use crate::scanlines::tests::{graphic, largest_difference};
use crate::{PixelRect, damage, i420_frame, rgba_frame};

/// A canvas of noise that an image at an offset fits into with `margin`, and the rectangles of both.
fn placed(image: &Frame, (x, y, margin): (u32, u32, u32)) -> (Frame, PixelRect, PixelRect) {
    let rect = PixelRect {
        x,
        y,
        width: image.width,
        height: image.height,
    };
    let canvas = PixelRect::sized(x + rect.width + margin, y + rect.height + margin).even();
    let planes = [1, 4, 4].map(|share| {
        let samples = 0..canvas.width * canvas.height / share;
        samples.map(|n| (n * 37 + share).to_le_bytes()[0]).collect()
    });
    let base = i420_frame(canvas.width, canvas.height, YuvColor::OUTPUT, planes);
    (base, rect, damage::grown(rect, canvas.width, canvas.height))
}

fn dense(image: &Frame, rect: PixelRect, at: PixelRect) -> Overlay {
    let rows = Bitmap::new(image.clone()).all_rows().with_alpha();
    PreparedOverlay::from_rows(stack(vec![(rect, rows)], at), at).into()
}

/// `base` after `paint`, which must give the same samples in NV12 and without AVX2.
fn painted(base: &Frame, paint: impl Fn(&mut Canvas)) -> Frame {
    let on = |base: Frame| {
        let mut canvas = Canvas::of(base);
        paint(&mut canvas);
        canvas.finish()
    };
    let frame = on(base.clone());
    let nv12 = with_baseline(|| on(base.to_nv12().unwrap()));
    assert_eq!(
        largest_difference(&frame, &nv12.deinterleaved().unwrap()),
        0
    );
    frame
}

proptest! {
    #[test]
    fn a_sparse_overlay_blends_as_a_dense_one(
        image in graphic(),
        offset in (0_u32..4, 0_u32..3, 0_u32..3),
        opacity in prop_oneof![Just(1.0_f32), 0.0_f32..1.0],
    ) {
        let (base, rect, at) = placed(&image, offset);
        let sparse = || -> Overlay {
            SparseOverlay::new(Scanlines::copied(image.planes[0].clone(), (0, 0), rect), at).into()
        };
        let expected = painted(&base, |canvas| canvas.blend(&dense(&image, rect, at), opacity));
        let actual = painted(&base, |canvas| canvas.blend(&sparse(), opacity));
        let expanded = painted(&base, |canvas| canvas.blend(&sparse().dense().into(), opacity));
        prop_assert!(largest_difference(&actual, &expected) <= 2);
        prop_assert_eq!(largest_difference(&actual, &expanded), 0);
    }

    #[test]
    fn a_stencil_blends_as_an_image_of_its_colour(
        image in graphic(),
        offset in (0_u32..4, 0_u32..3, 0_u32..3),
        [r, g, b, a]: [u8; 4],
    ) {
        let (base, rect, at) = placed(&image, offset);
        let color = [r, g, b, 255].map(|code| f32::from(code) / 255.0 * f32::from(a) / 255.0);
        let alpha: Vec<u8> = image.planes[0].data.iter().skip(3).step_by(4).copied().collect();
        let pixels = alpha.iter().flat_map(|alpha| {
            color.map(|channel| shaders::cpu::simd::to_code(channel * f32::from(*alpha)))
        });
        let tinted = rgba_frame(image.width, image.height, pixels.collect());
        let expected = painted(&base, |canvas| canvas.blend(&dense(&tinted, rect, at), 1.0));
        let (size, (left, top)) = (rect.size(), rect.offset_in(at));
        let coverage = Rows::new(at.size(), 1, move |y, row| {
            row[0].fill(0.0);
            if let Some(alpha) = y.checked_sub(top).and_then(|y| alpha.chunks(size.0).nth(y)) {
                for (out, alpha) in row[0][left..].iter_mut().zip(alpha) {
                    *out = f32::from(*alpha) / 255.0;
                }
            }
        });
        let stencil = Overlay::Stencil(Stencil::new(at, color.map(f64::from), coverage));
        let actual = painted(&base, |canvas| canvas.blend(&stencil, 1.0));
        prop_assert!(largest_difference(&actual, &expected) <= 2);
    }
}
