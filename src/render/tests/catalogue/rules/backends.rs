//! Every other way to draw a frame on the CPU, against the CPU backend.

use framelane_media::Frame;
use framelane_render::cpu::CpuCompositor;
use framelane_render::planar::PlanarCompositor;
use framelane_render::{Compositor, Graph, PixelRect, reference};
use image::imageops;
use shaders::cpu::simd::with_baseline;

use super::cases::{Case, FRAMES, MIDDLE, all, check};
use super::compare::{Outcome, close_on_average, each_frame, equal, require, tolerance};
use super::footage::{Footage, SMALL, Size};
use crate::clip::{Clip, image_of, max_difference};

/// `lens_flare` and `vhs` need a shorter side of 1080 to reduce. Both sides are prime, so every step leaves a remainder.
pub(super) const LARGE: Size = (1091, 1087);

/// One item for each filter graph that runs partly at a reduced resolution on a [`LARGE`] canvas.
pub(super) fn reduced() -> impl Iterator<Item = Case> {
    let names = "super8 glow camera_lens_blur_bg cc_halftone_red lens_flare light_leaks film_burn night_vision \
        crt television vhs displacement_map compression_glitch mosaic_blur blur evaporate cross_zoom dreamy \
        gradient_wipe";
    names
        .split(' ')
        .map(|name| all().find(|case| case.name == name).unwrap())
}

fn baseline_is_equal(clip: &Clip, frame: u64) -> Outcome {
    equal(&with_baseline(|| clip.frame(frame)), &clip.frame(frame))
}

/// The regions have odd edges. One is inside the canvas, the other in its last corner.
fn regions_are_equal(clip: &Clip, frame: u64) -> Outcome {
    let whole = clip.frame(frame);
    let (scene, pictures) = clip.staged(frame);
    let (width, height) = ((scene.width / 3) | 1, (scene.height / 3) | 1);
    for (x, y) in [
        (width, height),
        (scene.width - width, scene.height - height),
    ] {
        let graph = Graph::compile(
            &scene,
            &pictures,
            PixelRect {
                x,
                y,
                width,
                height,
            },
        );
        let region = CpuCompositor::new(0).draw(&graph, &pictures).unwrap();
        // Rotated layers compute their coordinates from the region's origin, in single precision.
        let expected = imageops::crop_imm(&whole, x, y, width, height).to_image();
        require(
            max_difference(&image_of(&region), &expected) <= 1,
            "differs",
        )?;
    }
    Ok(())
}

#[test]
fn the_instruction_set_does_not_change_a_byte() {
    let (photo, logo) = (Footage::photo(SMALL), Footage::logo(SMALL));
    check(all(), |case| {
        let clip = case.clip(&photo);
        each_frame(FRAMES, |frame| baseline_is_equal(&clip, frame))?;
        baseline_is_equal(&case.clip(&logo), MIDDLE)
    });
}

#[test]
fn a_region_equals_that_part_of_the_whole() {
    let photo = Footage::photo(SMALL);
    check(all(), |case| {
        let clip = case.clip(&photo);
        each_frame(FRAMES, |frame| regions_are_equal(&clip, frame))
    });
}

#[test]
fn a_region_equals_that_part_of_the_whole_at_reduced_resolution() {
    let photo = Footage::photo(LARGE);
    check(reduced(), |case| {
        regions_are_equal(&case.clip(&photo), MIDDLE)
    });
}

#[test]
#[ignore = "slow: `make acceptance` runs it"]
fn the_reference_renderer_agrees() {
    let sources = [Footage::photo(SMALL).into_i420(), Footage::logo(SMALL)];
    check(all(), |case| {
        sources.iter().try_for_each(|footage| {
            let clip = case.clip(footage);
            let (scene, pictures) = clip.staged(MIDDLE);
            let canvas = Graph::whole(&scene, &pictures).region;
            let expected = reference::draw(&scene, &pictures, canvas).unwrap();
            // Both backends draw the reference's three boxes as one Gaussian, which differs at edges.
            let close = if case.name == "box_blur" {
                close_on_average
            } else {
                tolerance(case)
            };
            close(&clip.frame(MIDDLE), &image_of(&expected))
        })
    });
}

/// The planes of an I420 frame without padding.
fn samples(frame: &Frame) -> [Vec<u8>; 3] {
    [0, 1, 2].map(|n| {
        let [width, height] = [frame.width, frame.height].map(|side| side as usize >> n.min(1));
        let rows = frame.planes[n]
            .data
            .chunks(frame.planes[n].stride)
            .take(height);
        rows.map(|row| &row[..width]).collect::<Vec<_>>().concat()
    })
}

pub(super) fn planes(compositor: &mut PlanarCompositor, clip: &Clip, frame: u64) -> [Vec<u8>; 3] {
    let (scene, pictures) = clip.staged(frame);
    let drawn = compositor.draw(&Graph::whole(&scene, &pictures), &pictures);
    samples(&drawn.unwrap().unwrap().1)
}

fn psnr(a: &[u8], b: &[u8]) -> f64 {
    let squares: f64 = a
        .iter()
        .zip(b)
        .map(|(a, b)| f64::from(a.abs_diff(*b)).powi(2))
        .sum();
    10.0 * (255.0 * 255.0 * a.len() as f64 / squares).log10()
}

#[test]
fn the_planar_compositor_agrees_on_i420_video() {
    /// The bounds of every shortcut that stays in YUV.
    const MIN_PSNR: [f64; 3] = [45.0, 40.0, 40.0];
    let video = Footage::photo(SMALL).into_i420();
    // Posterizing turns the rounding of a conversion into whole levels.
    check(
        all().filter(|case| !case.name.ends_with("posterize")),
        |case| {
            let clip = case.clip(&video);
            each_frame(FRAMES, |frame| {
                let actual = planes(&mut PlanarCompositor::new(u64::MAX), &clip, frame);
                let (scene, pictures) = clip.staged(frame);
                let expected =
                    CpuCompositor::new(0).draw_i420(&Graph::whole(&scene, &pictures), &pictures);
                let expected = samples(&expected.unwrap());
                let psnr = [0, 1, 2].map(|n| psnr(&actual[n], &expected[n]));
                require(
                    (0..3).all(|n| psnr[n] >= MIN_PSNR[n]),
                    &format!("PSNR {psnr:.1?}"),
                )
            })
        },
    );
}
