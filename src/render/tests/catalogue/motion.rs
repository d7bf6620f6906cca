//! Motions of whole elements. They last 100 frames, with linear easing.

use std::collections::BTreeSet;

use framelane_render::offscreen::stages;
use framelane_timeline::scene::Layer;
use image::RgbaImage;
use serde_json::{Value, json};
use shaders::catalogue::{Exit, MOTIONS};

use crate::clip::{A, Clip, flat, photo, still};
use crate::measure::{
    assert_in, assert_near, assert_rgb, centre, centroid, channel, columns, edge, luma, mean, rows,
};

fn linear(name: &str) -> Value {
    json!({"type": name, "time": 0, "duration": 1, "easing": "linear"})
}

/// The image in the centre of a transparent canvas of 400×300.
fn composition(motions: &[Value], image: &RgbaImage) -> Value {
    let element = json!({"type": "video", "id": "a", "source_url": A, "width": image.width(), "height": image.height(), "motion": motions});
    json!({"width": 400, "height": 300, "frame_rate": 100, "output_format": "webm", "alpha": true, "elements": [element]})
}

fn clip(motions: &[Value], image: &RgbaImage) -> Clip {
    Clip::new(&composition(motions, image), vec![still(image)])
}

fn white_box(name: &str) -> Clip {
    clip(&[linear(name)], &flat(80, 40, [255; 3]))
}

pub(crate) fn layer(clip: &Clip, frame: u64) -> Layer {
    clip.staged(frame).0.layers().next().unwrap().clone()
}

/// The frame at 35 % of the way from hidden to rest.
pub(crate) fn at_35_percent(name: &str) -> u64 {
    let is_exit = MOTIONS
        .iter()
        .any(|row| row.name == name && row.exit == Exit::Always);
    if is_exit { 65 } else { 35 }
}

#[test]
fn poses_follow_their_formulas() {
    // The top left and bottom right corners from the canvas's centre, and the opacity.
    for (name, corners, opacity) in [
        ("loop_wiggle", [-40.6, -20.2, 38.5, 21.6], 1.0),
        ("loop_rotate", [39.7, -20.6, -39.7, 20.6], 1.0),
        ("loop_3d_spin", [25.3, -21.5, -21.9, 18.7], 1.0),
        ("loop_3d_sway", [-39.6, -19.1, 37.3, 18.0], 1.0),
        ("blur", [-41.6, -20.8, 41.6, 20.8], 0.35),
        ("bounce_motion", [-44.6, -25.3, 44.6, 7.5], 1.0),
        ("rubber_in", [-41.7, -25.1, 41.7, 20.0], 1.0),
        ("whip_up", [-39.1, -12.6, 39.1, 30.9], 1.0),
        ("whip_down", [-40.8, -9.1, 40.8, 27.3], 0.957),
        ("drift_in", [-28.3, -17.7, 51.7, 22.3], 0.407),
        ("drift_out", [-51.7, -22.3, 28.3, 17.7], 0.407),
        ("loop_breathe", [-41.1, -20.6, 41.1, 20.6], 0.905),
        ("swing_in", [-37.9, -32.8, 25.0, 30.7], 1.0),
        ("swing_out", [-37.9, -32.8, 25.0, 30.7], 1.0),
        ("elastic_rise", [-40.0, -34.1, 40.0, 5.9], 1.0),
        ("elastic_drop", [-40.0, -34.1, 40.0, 5.9], 1.0),
        ("tilt_zoom", [-29.1, -0.8, 30.1, 24.6], 0.624),
        ("loop_orbit", [-33.9, -31.9, 46.1, 8.1], 1.0),
        ("smooth_pop", [-39.2, -19.6, 39.2, 19.6], 0.784),
    ] {
        let layer = layer(&white_box(name), at_35_percent(name));
        let got = [(0.0, 0.0), (80.0, 40.0)]
            .map(|corner| layer.transform.apply(corner))
            .map(|(x, y)| [x - 200.0, y - 150.0]);
        assert!(
            got.as_flattened()
                .iter()
                .zip(corners)
                .all(|(got, expected): (_, f64)| (got - expected).abs() < 0.06),
            "{name}: {got:?}"
        );
        assert_near(layer.opacity, opacity, 0.001);
    }
}

#[test]
fn only_the_smooth_rotation_is_eased() {
    for (name, degrees) in [
        ("loop_rotate", 90.0),
        ("loop_rotate_smooth", 360.0 * 0.12916),
    ] {
        let transform = layer(&clip(&[json!({"type": name})], &flat(8, 8, [255; 3])), 50).transform;
        assert_near(transform.b.atan2(transform.a).to_degrees(), degrees, 0.01);
    }
}

#[test]
fn rest_is_identical_to_no_motion_and_loops_repeat() {
    let image = photo(80, 40);
    let rest = clip(&[], &image).frame(0);
    for row in MOTIONS.iter().filter(|row| row.hides || row.loops) {
        let clip = clip(&[linear(row.name)], &image);
        let (at_rest, hidden) = if row.exit == Exit::Always {
            (0, 100)
        } else {
            (100, 0)
        };
        assert!(clip.frame(at_rest) == rest, "{}", row.name);
        if row.loops {
            assert!(
                clip.frame(0) == rest && clip.frame(37) == clip.frame(737),
                "{}",
                row.name
            );
        } else if row.name != "glitch_pop" {
            assert!(
                clip.frame(hidden).iter().all(|code| *code == 0),
                "{}",
                row.name
            );
        }
    }
}

#[test]
fn bounce_peaks_at_120_percent_and_swing_crosses_rest_three_times() {
    assert_near(layer(&white_box("bounce"), 24).transform.a, 1.2, 0.005);
    let swing = white_box("swing_in");
    let is_clockwise = [16, 17, 49, 51, 83, 84].map(|frame| layer(&swing, frame).transform.b > 0.0);
    assert_eq!(is_clockwise, [false, true, true, false, false, true]);
}

#[test]
fn an_entrance_and_an_exit_multiply() {
    let mut exit = linear("fade");
    exit["reversed"] = true.into();
    // 255 × 0.25 × 0.75.
    assert_eq!(
        clip(&[linear("fade"), exit], &flat(8, 8, [255; 3])).frame(25)[(200, 150)][3],
        48
    );
}

#[test]
fn blurs_bleed_out_of_the_box() {
    // An edge of standard deviation σ rises from 10 to 90 % in 2.563 σ.
    let sigma = |profile: &[f64]| (edge(profile)[2] - edge(profile)[0]) / 2.563;
    let focusing = centre(&white_box("blur").frame(50), 140, 2);
    assert_near(
        sigma(&columns(&focusing, luma)[..70]),
        0.03 * 300.0 * 0.5 * 1.03,
        0.2,
    );
    // It falls at 170 × 2 × 7.5625 × 0.25 pixels a second: a box of 10.7 pixels in 1/60 s.
    let falling = white_box("bounce_motion").frame(25);
    assert_near(sigma(&rows(&falling)[..60]), 10.7 / 12_f64.sqrt(), 0.2);
    assert_in(sigma(&columns(&falling, luma)[..200]), 0.0..=0.5);
}

#[test]
fn the_back_of_a_spinning_element_is_mirrored_and_darker() {
    let image = photo(80, 40);
    let back = centre(&clip(&[linear("loop_3d_spin")], &image).frame(50), 80, 40);
    for (x, y, pixel) in back.enumerate_pixels() {
        assert_near(luma(pixel), 0.75 * luma(&image[(79 - x, y)]), 1.0);
    }
}

#[test]
fn ken_burns_zooms_smoothly_and_always_covers_its_box() {
    let mut image = flat(200, 100, [0; 3]);
    image::imageops::replace(&mut image, &flat(100, 100, [255; 3]), 50, 0);
    let clip = clip(&[linear("ken_burns_in")], &image);
    let frames: Vec<_> = (0..=100)
        .map(|frame| centre(&clip.frame(frame), 200, 100))
        .collect();
    assert!(
        frames
            .iter()
            .flat_map(RgbaImage::pixels)
            .all(|pixel| pixel[3] == 255)
    );
    assert_near(
        columns(&frames[100], luma).iter().sum::<f64>() / 255.0,
        120.0,
        1.0,
    );
    let positions: Vec<_> = frames
        .iter()
        .map(|frame| centroid(frame, luma)[0])
        .collect();
    assert!(
        positions
            .windows(3)
            .all(|x| (x[0] - 2.0 * x[1] + x[2]).abs() < 0.1)
    );
}

#[test]
fn explode_scales_each_tile_and_its_distance_from_the_centre_alike() {
    let (scene, pictures) = clip(&[linear("explode")], &flat(200, 100, [255; 3])).staged(20);
    let (stages, placement) = stages(scene.layers().next().unwrap(), &pictures[0]).unwrap();
    let tiles = &stages.last().unwrap().instances;
    // Tiles of 25 pixels.
    assert_eq!(tiles.len(), 8 * 4);
    for tile in tiles {
        let to_canvas = placement
            .to_texel
            .then(&tile.placement.to_texel)
            .inverse()
            .unwrap();
        let [first, last] = tile.placement.texels;
        let rest = (
            (first.0 + last.0 + 1) as f64 / 2.0,
            (first.1 + last.1 + 1) as f64 / 2.0,
        );
        let (scale, (x, y)) = (to_canvas.determinant().sqrt(), to_canvas.apply(rest));
        // back(0.05 / 0.85) to back(0.2 / 0.85).
        assert_in(scale, 0.28..=0.86);
        assert_near(x - 200.0, (rest.0 - 100.0) * scale, 0.5);
        assert_near(y - 150.0, (rest.1 - 50.0) * scale, 0.5);
    }
}

#[test]
fn evaporate_thins_out_and_rises() {
    let clip = clip(&[linear("evaporate")], &flat(200, 100, [255; 3]));
    let frames: Vec<_> = (0..=10).map(|tenth| clip.frame(10 * tenth)).collect();
    let alpha: Vec<_> = frames
        .iter()
        .map(|frame| mean(frame.pixels().map(channel(3))))
        .collect();
    assert!(alpha.is_sorted_by(|a, b| a >= b), "{alpha:?}");
    // The box starts in row 100, and matter rises by up to 15 pixels.
    let top = |frame: &RgbaImage| rows(frame).iter().position(|level| *level > 0.0).unwrap();
    assert_eq!(top(&frames[0]), 100);
    assert!((85..100).contains(&top(&frames[4])));
}

#[test]
fn overlay_and_difference_keep_their_blend_mode() {
    let white = flat(80, 40, [255; 3]);
    for (name, backdrop, expected) in [
        ("difference", "#404040", 191),
        ("difference", "#808080", 127),
        ("overlay", "#404040", 128),
    ] {
        let mut composition = composition(&[linear(name)], &white);
        composition["background_color"] = backdrop.into();
        let clip = Clip::new(&composition, vec![still(&white)]);
        assert_rgb(clip.frame(300)[(200, 150)], [expected; 3], 1);
        assert_near(layer(&clip, 10).transform.a, 1.25 - 0.25 * 0.82562, 1e-4);
    }
}

#[test]
fn glitch_pop_has_at_most_six_images() {
    let clip = white_box("glitch_pop");
    let images: BTreeSet<_> = (0..100).map(|frame| clip.frame(frame).into_raw()).collect();
    assert!((2..=6).contains(&images.len()), "{}", images.len());
}

#[test]
fn shimmer_peaks_once_a_period_and_keeps_alpha() {
    let clip = clip(&[linear("loop_shimmer")], &flat(80, 40, [100; 3]));
    let frames: Vec<_> = (0..50).map(|frame| clip.frame(2 * frame)).collect();
    assert!(frames.iter().all(|frame| {
        frame
            .pixels()
            .map(channel(3))
            .eq(frames[0].pixels().map(channel(3)))
    }));
    let levels: Vec<_> = frames.iter().map(|frame| frame[(200, 150)][0]).collect();
    assert_near(levels[25].into(), 100.0 + 0.75 * 155.0, 2.0);
    assert_eq!(
        levels
            .windows(2)
            .filter(|pair| pair[0] <= 100 && pair[1] > 100)
            .count(),
        1
    );
}
