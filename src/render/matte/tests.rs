//! Scenes with a known matte: a red disc on blue. The stand-in model sees red, coarsely.

use framelane_timeline::scene::{Homography, Layer, Rect};

use super::*;
use crate::rgba_frame;
use crate::testing::layer;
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
    Estimate::new(frame, View::WHOLE, model).unwrap()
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

/// Discs with a radius of 60 on the wall, within black bars above and below.
fn call(size: (u32, u32), centres: &[(f32, f32)], bar: u32) -> Frame {
    image(size, |x, y| {
        let inside =
            |(left, top): &(f32, f32)| (x as f32 + 0.5 - left).hypot(y as f32 + 0.5 - top) < 60.0;
        let [r, g, b] = if y < bar || y >= size.1 - bar {
            [0.0; 3]
        } else if centres.iter().any(inside) {
            PERSON
        } else {
            // A wall is not flat.
            WALL.map(|level| level - ((x / 8 + y / 8) % 2 * 20) as f32)
        };
        [r, g, b, 255.0]
    })
}

/// The cutout of a view, its verdict and the number of inferences. Like the real model, this one hesitates unless a person
/// fills a good part of its input.
fn short_sighted(frame: &Frame, view: View) -> (Frame, Verdict, usize) {
    let mut inferences = 0;
    let model = |input: Vec<f32>| {
        inferences += 1;
        let red = &input[..SIDE * SIDE];
        let runs = red
            .chunks(SIDE)
            .flat_map(|row| row.split(|value| *value <= 0.49));
        let (left, right) = (red[SIDE * SIDE / 2], red[SIDE * SIDE / 2 + SIDE - 1]);
        let is_sliver = left > 0.49 && right > 0.49;
        let is_near = runs.map(<[f32]>::len).max() > Some(SIDE / 6);
        let confidence = if is_near && !is_sliver { 1.0 } else { 0.3 };
        let output = red
            .iter()
            .map(|value| if *value > 0.49 { confidence } else { 0.0 });
        Ok::<_, RenderError>(output.collect())
    };
    let estimate = Estimate::new(frame, view, model).unwrap();
    (
        cut_out(frame, &estimate, &[]).unwrap(),
        estimate.verdict(),
        inferences,
    )
}

/// The intersection over union of a cutout with the red of its frame, within `[left, top, right, bottom]`.
fn overlap(cutout: &Frame, frame: &Frame, [left, top, right, bottom]: [u32; 4]) -> f64 {
    let (mut both, mut either) = (0.0, 0.0);
    for (x, y) in (top..bottom).flat_map(|y| (left..right).map(move |x| (x, y))) {
        let (is_kept, is_person) = (
            pixel(cutout, x, y)[3] > 127.0,
            pixel(frame, x, y)[0] > 127.0,
        );
        both += f64::from(is_kept && is_person);
        either += f64::from(is_kept || is_person);
    }
    both / either
}

/// A layer that is cropped to these pixels of a frame of `size`.
fn cropped(size: (u32, u32), edges: [u32; 4]) -> Layer {
    let [left, top, right, bottom] = edges.map(f64::from);
    let (width, height) = (f64::from(size.0), f64::from(size.1));
    Layer {
        part: Rect {
            x: left / width,
            y: top / height,
            width: (right - left) / width,
            height: (bottom - top) / height,
        },
        ..layer((100.0, 100.0), Homography::IDENTITY)
    }
}

#[test]
fn the_model_sees_what_a_crop_or_zoom_shows() {
    let size = (1600, 900);
    let frame = call(size, &[(1401.0, 700.0)], 0);
    let webcam = [1241, 581, 1561, 821];
    let zoomed = Layer {
        area: Rect {
            x: -1241.0,
            y: -581.0,
            width: 1600.0,
            height: 900.0,
        },
        ..layer((320.0, 240.0), Homography::IDENTITY)
    };
    assert_eq!(short_sighted(&frame, View::WHOLE).1, Verdict::Nobody);
    for source in [&frame, &i420_from_rgba(&frame)] {
        for view in [View::of(&cropped(size, webcam)), View::of(&zoomed)] {
            let (cutout, verdict, inferences) = short_sighted(source, view);
            assert_eq!((verdict, inferences), (Verdict::Clear, 2));
            let overlap = overlap(&cutout, &frame, webcam);
            assert!(overlap > 0.98, "{overlap}");
        }
    }
}

#[test]
fn a_crop_that_shows_too_little_is_cut_from_the_whole_frame() {
    let frame = call((320, 240), &[(160.0, 120.0)], 0);
    let sliver = [150, 0, 170, 240];
    let (cutout, verdict, _) = short_sighted(&frame, View::of(&cropped((320, 240), sliver)));
    assert_eq!(verdict, Verdict::Clear);
    assert!(overlap(&cutout, &frame, sliver) > 0.98);
}

#[test]
fn a_moving_crop_has_few_views_and_each_covers_it() {
    let size = (1000, 1000);
    let mut views = Vec::new();
    for left in 0..500 {
        let mut layer = cropped(size, [left, 0, left + 300, 1]);
        let [at_rest, _] = View::of(&layer).pixels((1000, 1000));
        assert!((300..=302).contains(&at_rest.len()), "{at_rest:?}");
        layer.is_resizing = true;
        let view = View::of(&layer);
        let [columns, rows] = view.pixels((1000, 1000));
        let left = left as usize;
        assert!(columns.start <= left && columns.end >= left + 300 && columns.len() < 340);
        assert!(rows.contains(&0));
        views.push(view);
    }
    views.dedup();
    assert!(views.len() <= 65, "{}", views.len());
    // `cover` alone changes nothing.
    let mut covering = layer((100.0, 100.0), Homography::IDENTITY);
    covering.area.width = 300.0;
    assert_eq!(View::of(&covering), View::WHOLE);
}

#[test]
fn only_an_uncertain_frame_is_tiled() {
    for (size, centres, bar, expected) in [
        ((480, 270), &[(240.0, 135.0)][..], 0, 2),
        ((960, 540), &[(240.0, 270.0), (720.0, 270.0)], 0, 1 + 3),
        // Between the bars, three tiles fit side by side. One person is on a seam.
        ((1440, 810), &[(240.0, 400.0), (960.0, 400.0)], 165, 1 + 5),
    ] {
        let frame = call(size, centres, bar);
        let (cutout, verdict, inferences) = short_sighted(&frame, View::WHOLE);
        assert_eq!(
            (verdict, inferences),
            (Verdict::Clear, expected),
            "{size:?}"
        );
        let overlap = overlap(&cutout, &frame, [0, 0, size.0, size.1]);
        assert!(overlap > 0.97, "{size:?}: {overlap}");
    }
}
