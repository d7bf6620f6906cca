//! Point operations on colour, and the chroma key.

use std::collections::BTreeSet;

use framelane_render::i420_frame;
use framelane_timeline::YuvColor;

use super::{effect, grey_ramp};
use crate::clip::{flat, max_difference, photo};
use crate::measure::{assert_near, assert_rgb, centre, channel, columns, crop, luma, mean_luma};

#[test]
fn invert_is_a_negative() {
    assert_rgb(effect("invert").map([51, 128, 230]), [204, 127, 25], 0);
    let half = effect("invert").intensity(50).apply(&grey_ramp());
    assert!(
        half.pixels()
            .all(|pixel| matches!(pixel.0, [127 | 128, 127 | 128, 127 | 128, 255]))
    );
    let source = photo(160, 90);
    let twice = effect("invert").apply(&effect("invert").apply(&source));
    assert!(max_difference(&twice, &source) <= 1);
}

#[test]
fn sepia_is_brown_with_a_vignette() {
    let grey = effect("sepia").apply(&flat(160, 90, [128; 3]));
    assert_rgb(grey[(80, 45)], [173, 156, 124], 2);
    assert_near(luma(&grey[(0, 0)]) / luma(&grey[(80, 45)]), 0.55, 0.011);
    let toned = effect("sepia").apply(&photo(160, 90));
    assert!(toned.pixels().all(|p| p[0] >= p[1] && p[1] >= p[2]));
}

#[test]
fn duotone_maps_luma_to_a_line_between_two_inks() {
    let ramp = effect("duotone").apply(&grey_ramp());
    assert_rgb(ramp[(0, 0)], [31, 17, 71], 0);
    assert_rgb(ramp[(255, 0)], [255, 178, 140], 0);
    assert!(columns(&ramp, luma).is_sorted());
    for pixel in effect("duotone").apply(&photo(160, 90)).pixels() {
        let along = (f64::from(pixel[0]) - 31.0) / 224.0;
        assert_near(pixel[1].into(), 17.0 + 161.0 * along, 1.0);
        assert_near(pixel[2].into(), 71.0 + 69.0 * along, 1.0);
    }
}

#[test]
fn cross_process_has_blue_shadows_and_monotone_curves() {
    let ramp = effect("cross_process").apply(&grey_ramp());
    assert_rgb(ramp[(0, 0)], [0, 0, 46], 3);
    assert_near(ramp[(255, 0)][2].into(), 209.0, 3.0);
    for n in 0..3 {
        assert!(columns(&ramp, channel(n)).is_sorted(), "channel {n}");
    }
}

#[test]
fn bleach_bypass_raises_contrast_and_halves_saturation() {
    // Code 128 is 0.502, where the curve has a slope of 2.
    for (grey, expected) in [(64, 0.125), (128, 0.504), (191, 0.875)] {
        assert_near(
            luma(&effect("bleach_bypass").map([grey; 3])) / 255.0,
            expected,
            0.004,
        );
    }
    let patch = effect("bleach_bypass").map([200, 110, 60]);
    assert_near(f64::from(patch[0] - patch[2]) / 140.0, 0.5, 0.05);
}

#[test]
fn posterize_has_fewer_levels_with_intensity() {
    for (intensity, count) in [(100, 4), (75, 7), (50, 17), (25, 60)] {
        let ramp = effect("posterize").intensity(intensity).apply(&grey_ramp());
        let levels: BTreeSet<_> = ramp.pixels().map(|pixel| pixel.0).collect();
        assert_eq!(levels.len(), count);
        assert_rgb(ramp[(0, 0)], [0; 3], 0);
        assert_rgb(ramp[(255, 0)], [255; 3], 0);
    }
}

#[test]
fn thermal_rises_through_the_ironbow_palette() {
    // The mean of a flat field removes the noise.
    let response = |grey| mean_luma(&effect("thermal").apply(&flat(32, 32, [grey; 3])));
    // The palette clips below code 14 and above 241.
    assert!(
        (14..=241)
            .step_by(4)
            .map(response)
            .is_sorted_by(|a, b| a < b)
    );
    // A stop's input is (stop − 0.5)/1.12 + 0.5, rounded to a code.
    for (grey, expected) in [
        (48, 15.0),
        (87, 39.0),
        (128, 81.0),
        (164, 132.0),
        (200, 196.0),
    ] {
        assert_near(response(grey), expected, 1.5);
    }
    assert_rgb(effect("thermal").map([0; 3]), [0, 0, 20], 0);
    assert_rgb(effect("thermal").map([255; 3]), [255, 255, 235], 0);
}

#[test]
fn strobe_light_is_dark_for_half_of_each_cycle() {
    for (fps, period) in [(30, 4), (60, 8)] {
        let clip = effect("strobe_light")
            .frame_rate(fps)
            .on(&flat(16, 16, [255; 3]));
        for frame in 0..4 * fps {
            let level = if frame % period < period / 2 { 255 } else { 0 };
            assert_eq!(
                clip.frame(frame)[(8, 8)].0,
                [level, level, level, 255],
                "frame {frame} at {fps} fps"
            );
        }
    }
}

#[test]
fn strobe_light_flash_decays() {
    let clip = effect("strobe_light").on(&flat(16, 16, [0; 3]));
    assert_rgb(clip.frame(0)[(8, 8)], [89; 3], 1);
    assert_rgb(clip.frame(1)[(8, 8)], [22; 3], 1);
}

#[test]
fn chroma_key_removes_green_and_spill() {
    let keyed = |color| effect("chroma_key").with_alpha().map(color).0;
    for green in [[0, 255, 0], [0, 177, 64], [60, 120, 60]] {
        assert_eq!(keyed(green), [0; 4], "{green:?}");
    }
    assert_eq!(keyed([224, 172, 138]), [224, 172, 138, 255]);
    assert_eq!(keyed([255, 255, 0]), [255, 255, 0, 255]);
    assert_eq!(keyed([80, 100, 80]), [80, 80, 80, 255]);
}

#[test]
fn chroma_key_matte_is_soft_and_solid_on_subsampled_chroma() {
    // A skin-coloured square on green, in BT.709.
    let planes = [(64, 171, 173), (32, 107, 42), (32, 152, 26)].map(|(side, skin, green)| {
        let is_inside = |n| (side / 4..side * 3 / 4).contains(&n);
        (0..side * side)
            .map(|n| {
                if is_inside(n % side) && is_inside(n / side) {
                    skin
                } else {
                    green
                }
            })
            .collect()
    });
    let frame = i420_frame(64, 64, YuvColor::OUTPUT, planes);
    let keyed = effect("chroma_key")
        .with_alpha()
        .on_video(Box::new(move |_| frame.clone()))
        .frame(0);
    for (x, y) in [
        (0..32, 32..33),
        (32..64, 32..33),
        (32..33, 0..32),
        (32..33, 32..64),
    ] {
        let line = crop(&keyed, x, y);
        assert!(line.pixels().filter(|p| (1..255).contains(&p[3])).count() >= 2);
    }
    assert!(centre(&keyed, 28, 28).pixels().all(|p| p[3] == 255));
    assert!(crop(&keyed, 0..14, 0..64).pixels().all(|p| p[3] == 0));
}
