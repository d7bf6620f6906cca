//! Digital errors.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use image::RgbaImage;

use super::{chart, effect};
use crate::clip::{max_difference, photo};
use crate::measure::{assert_in, assert_near, blocks, channel, mean, share};

/// White noise, in which any corruption changes nearly every pixel.
fn noise(width: u32, height: u32) -> RgbaImage {
    chart(width, height, |x, y| {
        let [r, g, b, ..] = BuildHasherDefault::<DefaultHasher>::new()
            .hash_one((x, y))
            .to_le_bytes();
        [r, g, b]
    })
}

#[test]
fn glitch_comes_in_bursts_and_keeps_the_green_mean() {
    // On a triangle wave of 8 codes a pixel, |R − B| = 8 · 28u · strength: 2.7 when quiet, at least 9 in a burst.
    let wave = chart(192, 108, |x, _| [8 * (x % 48).abs_diff(24) as u8; 3]);
    let source = photo(192, 108);
    let [probe, clip] = [&wave, &source].map(|image| effect("glitch").frame_rate(12).on(image));
    let green = |image: &RgbaImage| mean(image.pixels().map(channel(1)));
    let expected = green(&source);
    let (mut bursts, mut total) = (0.0, 0.0);
    for tick in 0..240 {
        let frame = clip.frame(tick);
        total += green(&frame);
        if share(probe.frame(tick).pixels().map(|p| p[0].abs_diff(p[2]) > 5)) > 0.5 {
            bursts += 1.0;
        } else {
            // The split does not move green.
            let changed = frame
                .pixels()
                .zip(source.pixels())
                .map(|(a, b)| a[1].abs_diff(b[1]) > 20);
            assert_in(share(changed), 0.0..=0.03);
        }
    }
    // Over time: one burst replaces up to a tenth of the blocks.
    assert_near(total / 240.0, expected, 0.03 * expected);
    assert_near(bursts / 240.0, 0.42, 0.08);
}

#[test]
fn glitch_changes_at_12_hz() {
    let clip = effect("glitch").frame_rate(60).on(&photo(192, 108));
    for tick in 0..6 {
        let [first, last, next] = [0, 4, 5].map(|frame| clip.frame(5 * tick + frame));
        assert!(first == last && last != next, "tick {tick}");
    }
}

#[test]
fn compression_glitch_is_clean_after_each_keyframe() {
    let source = noise(320, 180);
    let clip = effect("compression_glitch").on(&source);
    for frame in [0, 4, 60, 64] {
        assert_eq!(
            max_difference(&clip.frame(frame), &source),
            0,
            "frame {frame}"
        );
    }
}

#[test]
fn compression_glitch_corrupts_whole_blocks() {
    let source = noise(960, 540);
    let frame = effect("compression_glitch").on(&source).frame(57);
    // A macroblock of 16 pixels may be split in four.
    let corrupt = blocks(&frame, 8).zip(blocks(&source, 8)).map(|(a, b)| {
        let changed = share(a.pixels().zip(b.pixels()).map(|(a, b)| a != b));
        assert!(changed == 0.0 || changed > 0.9, "{changed} of a block");
        changed > 0.0
    });
    assert_in(share(corrupt), 0.3..=0.6);
}

#[test]
fn signal_glitch_splits_red_from_cyan_in_every_frame() {
    let stripes = chart(960, 540, |x, _| [if x / 20 % 2 == 0 { 0 } else { 255 }; 3]);
    let clip = effect("signal_glitch").frame_rate(15).on(&stripes);
    let shares =
        (0..24).map(|tick| share(clip.frame(tick).pixels().map(|p| p[0].abs_diff(p[1]) > 100)));
    let (quiet, burst) = shares.fold((1.0, 0.0), |(min, max), share| {
        (share.min(min), share.max(max))
    });
    assert!(quiet > 0.1 && burst > 0.6, "{quiet}, {burst}");
}
