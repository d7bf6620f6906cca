//! Transitions. They last 1,000 frames; every easing is at one half in frame 500.

use image::{Rgba, RgbaImage, imageops};
use serde_json::{Value, json};
use shaders::catalogue::TRANSITIONS;

use crate::clip::{A, B, Clip, flat, max_difference, mean_difference, photo, still};
use crate::measure::{assert_in, assert_near, assert_rgb, channel, mean, mean_luma, share};

fn composition(name: &str, (width, height): (u32, u32)) -> Value {
    let elements = [("a", A), ("b", B)]
        .map(|(id, url)| json!({"type": "video", "id": id, "source_url": url, "duration": 10}));
    json!({"width": width, "height": height, "frame_rate": 100, "output_format": "webm", "alpha": true, "elements": elements,
           "transitions": [{"type": name, "duration": 10, "from_id": "a", "to_id": "b"}]})
}

fn between(name: &str, a: &RgbaImage, b: &RgbaImage) -> Clip {
    Clip::new(&composition(name, a.dimensions()), vec![still(a), still(b)])
}

fn grey(code: u8) -> RgbaImage {
    flat(200, 120, [code; 3])
}

fn black_to_white(name: &str) -> Clip {
    between(name, &grey(0), &grey(255))
}

/// Red is x and green is y.
fn coordinates() -> RgbaImage {
    RgbaImage::from_fn(200, 120, |x, y| Rgba([x as u8, y as u8, 0, 255]))
}

#[test]
fn all_start_at_a_and_end_at_b() {
    let (a, b) = (photo(200, 120), coordinates());
    for name in TRANSITIONS
        .iter()
        .filter(|row| row.is_rendered())
        .map(|row| row.name)
    {
        let clip = between(name, &a, &b);
        assert_eq!(max_difference(&clip.frame(0), &a), 0, "{name}");
        let is_warp = [
            "cross_zoom",
            "swirl",
            "water_drop",
            "dreamy",
            "glitch_memories",
        ]
        .contains(&name);
        let (frame, codes) = if is_warp { (980, 3.0) } else { (999, 0.5) };
        assert!(mean_difference(&clip.frame(frame), &b) <= codes, "{name}");
    }
}

#[test]
fn all_work_on_small_translucent_elements_in_motion() {
    let images = [[128, 0, 0, 128], [0, 0, 200, 200]]
        .map(|color| RgbaImage::from_pixel(60, 40, Rgba(color)));
    let clip = |composition: &Value| Clip::new(composition, images.iter().map(still).collect());
    for name in TRANSITIONS
        .iter()
        .filter(|row| row.is_rendered())
        .map(|row| row.name)
    {
        let mut composition = composition(name, (200, 120));
        for element in composition["elements"].as_array_mut().unwrap() {
            (element["width"], element["height"], element["x"]) = (60.into(), 40.into(), 50.into());
            element["motion"] = json!([{"type": "loop_orbit", "duration": 5}]);
        }
        let both = clip(&composition);
        assert!(
            both.frame(400)
                .enumerate_pixels()
                .all(|(x, _, pixel)| x < 90 || pixel[3] == 0),
            "{name}"
        );
        composition["transitions"] = json!([]);
        for (hidden, frame) in [(1, 0), (0, 999)] {
            let mut alone = composition.clone();
            alone["elements"][hidden]["visible"] = false.into();
            assert!(
                mean_difference(&both.frame(frame), &clip(&alone).frame(frame)) < 0.1,
                "{name}, frame {frame}"
            );
        }
    }
}

#[test]
fn the_share_of_b_only_rises() {
    let names = "cross_dissolve wipe_left wipe_right wipe_up wipe_down diagonal_wipe iris circle_open heart angular \
        pinwheel gradient_wipe band_wipe box_wipe window_slice squares_wire crosshatch color_phase";
    for name in names.split(' ') {
        let clip = black_to_white(name);
        assert!(
            (0..20)
                .map(|step| mean_luma(&clip.frame(50 * step)))
                .is_sorted(),
            "{name}"
        );
    }
    for name in ["page_turn", "burn"] {
        let clip = between(name, &grey(0), &flat(200, 120, [0, 0, 255]));
        assert!(
            (0..20)
                .map(|step| share(clip.frame(50 * step).pixels().map(|p| p[2] > p[0])))
                .is_sorted(),
            "{name}"
        );
    }
}

#[test]
fn masks_have_their_shape_half_way() {
    // Pixels of B, then of A. A corner is 116.6 pixels from the centre.
    for (name, of_b, of_a) in [
        ("wipe_right", [(0, 5), (96, 100)], [(103, 100), (199, 5)]),
        ("box_wipe", [(147, 60), (100, 31)], [(152, 60), (100, 28)]),
        ("iris", [(100, 60), (130, 60)], [(127, 60), (100, 87)]),
        ("band_wipe", [(97, 7), (102, 22)], [(102, 7), (97, 22)]),
        (
            "circle_open",
            [(150, 60), (100, 10)],
            [(166, 60), (150, 105)],
        ),
        ("angular", [(105, 5), (108, 115)], [(95, 5), (92, 115)]),
        // Blades cover 27°–49.5° and 72°–94.5° from 12 o'clock.
        ("pinwheel", [(130, 20), (150, 53)], [(113, 11), (143, 35)]),
        ("window_slice", [(15, 60), (140, 60)], [(59, 60), (150, 60)]),
        ("squares_wire", [(90, 70), (16, 110)], [(98, 70), (190, 10)]),
        // On black, the edge spans 0.39 to 0.61 of 0.65 x.
        ("gradient_wipe", [(0, 60), (119, 60)], [(188, 60), (199, 0)]),
        // Of size 43.7: its cleft is at y = 21, its tip at 108.5.
        ("heart", [(122, 15), (100, 100)], [(100, 15), (130, 100)]),
    ] {
        let frame = black_to_white(name).frame(500);
        assert_eq!(
            [of_b, of_a].map(|pixels| pixels.map(|at| frame[at][0])),
            [[255; 2], [0; 2]],
            "{name}"
        );
    }
    assert_eq!(
        between("gradient_wipe", &grey(255), &grey(0)).frame(500)[(81, 60)][0],
        255
    );
    // The centre's threshold is at most 0.5, a corner's at least.
    let hatch = black_to_white("crosshatch");
    assert_eq!(
        (hatch.frame(550)[(100, 60)][0], hatch.frame(450)[(0, 0)][0]),
        (255, 0)
    );
}

#[test]
fn color_phase_changes_red_first() {
    assert_rgb(
        black_to_white("color_phase").frame(300)[(9, 9)],
        [128, 19, 0],
        1,
    );
}

#[test]
fn the_heart_is_symmetric_and_covers_any_aspect_ratio() {
    for width in [48, 120, 300] {
        let white = flat(width, 120, [255; 3]);
        let clip = between("heart", &flat(width, 120, [0; 3]), &white);
        let early = clip.frame(300);
        assert!(early == imageops::flip_horizontal(&early) && early[(width / 2, 60)][0] == 255);
        assert!(clip.frame(999) == white, "{width}");
    }
}

#[test]
fn burn_has_a_thin_band_of_embers() {
    let frame = between("burn", &grey(0), &grey(0)).frame(500);
    let embers = || frame.pixels().filter(|pixel| pixel[0] > 30);
    assert!(embers().all(|p| p[0] >= p[1] && p[1] > p[2]));
    assert!(mean(embers().map(channel(0))) > mean(embers().map(channel(1))));
    // The core, where red clips. Its share depends on the noise, so several seeds are averaged.
    let cores = (0..16).map(|seed| {
        let composition = composition("burn", (200, 120))
            .to_string()
            .replace("\"a\"", &format!("\"a{seed}\""));
        let clip = Clip::new(
            &composition.parse().unwrap(),
            vec![still(&grey(0)), still(&grey(0))],
        );
        share(clip.frame(500).pixels().map(|pixel| pixel[0] == 255))
    });
    assert_in(mean(cores), 0.01..=0.04);
    assert!(black_to_white("burn").frame(999) == grey(255));
}

#[test]
fn warps_sample_where_their_formulas_say() {
    let source = coordinates();
    let half_way = |name| between(name, &source, &source).frame(500);
    // 80.5 pixels from the centre, zoomed by 1.6 and by 1 to 1.34: a mean of 80.5 / 1.6 × ln 1.34 / 0.34.
    assert_near(
        half_way("cross_zoom")[(180, 60)][0].into(),
        99.5 + 43.3,
        1.0,
    );
    // 0.14 heights behind the front, the wave is 0.707 × 0.529 × 0.75: 1.3 pixels outwards and 5 % brighter.
    assert_near(
        half_way("water_drop")[(165, 60)][0].into(),
        166.3 * 1.05,
        2.0,
    );
    // Screened with 48 % of itself.
    assert_rgb(
        between("dreamy", &grey(128), &grey(128)).frame(500)[(9, 9)],
        [159; 3],
        1,
    );
    let zoom = between("cross_zoom", &grey(90), &grey(90));
    assert!((1..10).all(|tenth| zoom.frame(100 * tenth) == grey(90)));
}

#[test]
fn swirl_keeps_point_symmetry() {
    let bar = RgbaImage::from_fn(200, 120, |x, _| {
        Rgba([(2 * x).abs_diff(199) as u8, 0, 0, 255])
    });
    let frame = between("swirl", &bar, &bar).frame(500);
    assert!(max_difference(&frame, &imageops::rotate180(&frame)) <= 1);
    // At 64.5 pixels from the centre, the twist is 90°.
    assert!(frame[(164, 60)][0] <= 4);
}

#[test]
fn glitch_memories_holds_for_a_fifteenth_of_a_second() {
    let clip = between("glitch_memories", &coordinates(), &grey(255));
    assert!(clip.frame(500) == clip.frame(506) && clip.frame(506) != clip.frame(507));
}

#[test]
fn doors_and_cube_half_way() {
    let blue = flat(200, 120, [0, 0, 255]);
    let clip = |name| between(name, &coordinates(), &blue);
    assert_rgb(
        clip("barn_doors_horizontal").frame(500)[(10, 7)],
        [60, 7, 0],
        0,
    );
    assert_rgb(
        clip("barn_doors_vertical").frame(500)[(7, 6)],
        [7, 36, 0],
        0,
    );
    assert_rgb(clip("doorway").frame(500)[(100, 60)], [0, 0, 172], 1);
    // At 7 % of the way, the gap is about two pixels of 400.
    let wide = between(
        "doorway",
        &flat(400, 240, [255, 0, 0]),
        &flat(400, 240, [0, 0, 255]),
    );
    assert_rgb(wide.frame(250)[(200, 120)], [0, 0, 101], 1);
    let cube = between("cube", &flat(200, 120, [255, 0, 0]), &blue).frame(500);
    assert_rgb(cube[(99, 60)], [165, 0, 0], 1);
    assert!((0..200).all(|x| cube[(x, 60)][0].abs_diff(cube[(199 - x, 60)][2]) <= 1));
}

#[test]
fn the_back_of_the_page_shows_a_mirrored_and_faint() {
    let clip = between("page_turn", &coordinates(), &grey(0));
    // Half way, the flap mirrors about the centre line at 18°: (20, 60) shows (163.5, 106.3), and (60, 60) shows (131.2, 82.8).
    let frame = clip.frame(500);
    assert_rgb(frame[(20, 60)], [221, 206, 179], 1);
    assert_rgb(frame[(60, 60)], [214, 201, 179], 1);
    assert!((0..10).all(|tenth| {
        clip.frame(100 * tenth)
            .pixels()
            .all(|pixel| pixel[3] == 255)
    }));
}

#[test]
fn a_push_moves_both_a_slide_only_b_and_a_whip_blurs() {
    let blue = flat(200, 120, [0, 0, 255]);
    // Half way: a pixel of A with the source position that it shows, and a pixel of B.
    for (direction, of_a, pushed, of_b) in [
        ("left", (99, 7), [199, 7], (100, 7)),
        ("right", (100, 7), [0, 7], (99, 7)),
        ("up", (7, 59), [7, 119], (7, 60)),
        ("down", (7, 60), [7, 0], (7, 59)),
    ] {
        let [push, slide] = ["push", "slide"]
            .map(|kind| between(&format!("{kind}_{direction}"), &coordinates(), &blue).frame(500));
        assert_eq!(
            [push[of_a].0, push[of_b].0],
            [[pushed[0], pushed[1], 0, 255], [0, 0, 255, 255]]
        );
        assert_eq!(
            [slide[of_a], slide[of_b]],
            [coordinates()[of_a], blue[of_b]]
        );
        let whip = black_to_white(&format!("whip_{direction}")).frame(500);
        assert!(
            0 < whip[of_a][0] && whip[of_a][0] < whip[of_b][0] && whip[of_b][0] < 255,
            "{direction}"
        );
    }
}
