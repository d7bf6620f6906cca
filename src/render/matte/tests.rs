//! Scenes with a known matte: a red disc on blue. The stand-in model sees red, coarsely.

use super::*;
use crate::rgba_frame;
use crate::yuv::i420_from_rgba;

const SIZE: (u32, u32) = (960, 540);
const PERSON: [f32; 3] = [220.0, 60.0, 40.0];
const WALL: [f32; 3] = [30.0, 90.0, 230.0];

fn true_alpha(x: u32, y: u32, centre: f32) -> f32 {
    let distance = (x as f32 + 0.5 - centre).hypot(y as f32 + 0.5 - 270.0);
    saturate((150.0 - distance) / 2.0 + 0.5)
}

fn image(size: (u32, u32), pixel: impl Fn(u32, u32) -> [f32; 4]) -> Frame {
    let pixels = (0..size.1).flat_map(|y| (0..size.0).map(move |x| (x, y)));
    let bytes = pixels.flat_map(|(x, y)| pixel(x, y).map(shaders::cpu::simd::to_code));
    rgba_frame(size.0, size.1, bytes.collect())
}

fn scene(centre: f32) -> Frame {
    image(SIZE, |x, y| {
        let [r, g, b] = [0, 1, 2].map(|n| lerp(WALL[n], PERSON[n], true_alpha(x, y, centre)));
        [r, g, b, 255.0]
    })
}

/// Red is a person with this `confidence`, in blocks of 2 × 2.
fn estimate(frame: &Frame, confidence: f32) -> Estimate {
    let model = |input: Vec<f32>| {
        let red = |at: usize| input[at & !1 & !SIDE];
        let output = (0..SIDE * SIDE).map(|at| if red(at) > 0.49 { confidence } else { 0.0 });
        Ok::<_, RenderError>(output.collect())
    };
    Estimate::new(frame, model).unwrap()
}

fn pixel(frame: &Frame, x: u32, y: u32) -> [f32; 4] {
    let row = crate::pixels::row(&frame.planes[0], y, frame.width as usize * 4);
    row.as_chunks::<4>().0[x as usize].map(f32::from)
}

#[test]
fn alpha_follows_the_true_edge_and_has_no_spill() {
    // Off centre, so that a mirrored result would miss it.
    let rgb = scene(300.0);
    for (frame, max_spill) in [(i420_from_rgba(&rgb).to_nv12().unwrap(), 45.0), (rgb, 20.0)] {
        let estimate = estimate(&frame, 1.0);
        assert_eq!(estimate.verdict(), Verdict::Clear);
        let cutout = cut_out(&frame, &estimate, &[]).unwrap();
        let (mut wrong, mut edge, mut spill) = (0.0, 0.0, 0.0);
        for (x, y) in (0..SIZE.1).flat_map(|y| (0..SIZE.0).map(move |x| (x, y))) {
            let [.., blue, alpha] = pixel(&cutout, x, y);
            wrong += (alpha / 255.0 - true_alpha(x, y, 300.0)).abs();
            if (64.0..192.0).contains(&alpha) {
                edge += 1.0;
                spill += (blue * 255.0 / alpha - PERSON[2]).abs();
            }
        }
        // In pixels along the outline. The model's blocks are 4 to 8 wide.
        let offset = wrong / (std::f32::consts::TAU * 150.0);
        assert!(offset < 0.7, "{offset}");
        // The mixed pixels have about 95.
        assert!(spill / edge < max_spill, "{}", spill / edge);
    }
}

#[test]
fn previous_frames_fill_a_dropout_but_leave_no_trail() {
    let frame = scene(300.0);
    let seen = estimate(&frame, 1.0);
    let missed = estimate(&frame, 0.2);
    let alpha = |frame: &Frame, now: &Estimate, previous: &[&Estimate], x| {
        pixel(&cut_out(frame, now, previous).unwrap(), x, 270)[3]
    };
    assert_eq!(alpha(&frame, &missed, &[], 300), 0.0);
    assert_eq!(alpha(&frame, &missed, &[&seen, &seen], 300), 255.0);
    let moved = scene(700.0);
    let now = estimate(&moved, 1.0);
    assert_eq!(
        [300, 700].map(|x| alpha(&moved, &now, &[&seen, &seen], x)),
        [0.0, 255.0]
    );
}

#[test]
fn nobody_and_a_hesitant_model_are_uncertain() {
    assert_eq!(estimate(&scene(-500.0), 1.0).verdict(), Verdict::Nobody);
    assert_eq!(estimate(&scene(300.0), 0.8).verdict(), Verdict::Blurry);
    assert_eq!(estimate(&scene(300.0), f32::NAN).verdict(), Verdict::Nobody);
}

#[test]
fn existing_alpha_is_multiplied_at_any_size() {
    let other_size = estimate(&scene(300.0), 1.0);
    for size in [(1, 1), (3, 2000), (641, 1), (257, 255)] {
        let frame = image(size, |_, _| [160.0, 0.0, 0.0, 200.0]);
        let cutout = cut_out(&frame, &estimate(&frame, 1.0), &[&other_size]).unwrap();
        assert_eq!(
            pixel(&cutout, size.0 - 1, size.1 - 1),
            [160.0, 0.0, 0.0, 200.0]
        );
        let planar = i420_from_rgba(&frame);
        let odd = Frame {
            width: size.0,
            height: size.1,
            ..planar
        };
        assert_eq!(
            pixel(&cut_out(&odd, &estimate(&odd, 1.0), &[]).unwrap(), 0, 0)[3],
            255.0
        );
    }
}
