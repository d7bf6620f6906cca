//! Animated pictures against the frames that they were made of.

use framelane::plan::Probe;
use framelane::render::image::{Animation, probe_image};
use framelane::render::text::TextEngine;

use crate::support::clips::ffmpeg;

const WIDTH: usize = 24;
const HEIGHT: usize = 16;
const FRAMES: usize = 7;

/// A square that moves over nothing, and one that stays: RGBA.
fn frame(number: usize) -> Vec<u8> {
    let pixel = |at: usize| {
        let (x, y) = (at % WIDTH, at / WIDTH);
        if (number * 3..number * 3 + 5).contains(&x) && y > 4 {
            [255, 0, 0, 255]
        } else if x < 3 && y < 3 {
            [0, 0, 255, 255]
        } else {
            [0; 4]
        }
    };
    (0..WIDTH * HEIGHT).flat_map(pixel).collect()
}

#[test]
fn every_frame_is_what_it_was_before_it_was_coded() {
    let dir = tempfile::tempdir().unwrap();
    let frames: Vec<Vec<u8>> = (0..FRAMES).map(frame).collect();
    let raw = "-f rawvideo -pix_fmt rgba -s 24x16 -r 10 -i -";
    let palette =
        "-vf split[a][b];[a]palettegen=reserve_transparent=1[p];[b][p]paletteuse=dither=none";
    for (name, codec) in [
        ("whole.gif", format!("{palette} -gifflags 0")),
        (
            "parts.gif",
            format!("{palette} -gifflags +offsetting+transdiff"),
        ),
        ("a.apng", String::new()),
        ("a.webp", "-c:v libwebp_anim -lossless 1".to_owned()),
    ] {
        let file = dir.path().join(name);
        let arguments = format!("{raw} {codec}");
        let arguments: Vec<&str> = arguments.split_whitespace().collect();
        ffmpeg(&arguments, &frames.concat(), &file);
        let info = probe_image(&file, 1000, &TextEngine::new()).unwrap();
        let table = &info.video.as_ref().unwrap().frames;
        assert_eq!(
            (table.len(), table.end()),
            (FRAMES as u64, 700_000_000),
            "{name}"
        );
        assert_eq!(info.notices, [], "{name}");
        let probe = Probe::of(&info);
        assert_eq!(
            (probe.duration, probe.frame_rate),
            (Some(0.7), Some(10.0)),
            "{name}"
        );
        // Read from each frame on, as segments do.
        for first in 0..FRAMES as u64 {
            let mut pictures = Animation::open(&file, 1000, first).unwrap();
            for number in first..FRAMES as u64 {
                let picture = pictures.picture(number).unwrap();
                let expected = &frames[number as usize];
                assert!(
                    picture.planes[0].data == expected[..],
                    "{name}: {number} from {first}"
                );
            }
        }
    }
}

#[test]
fn an_animation_that_lacks_its_end_keeps_its_last_picture() {
    let dir = tempfile::tempdir().unwrap();
    let frames: Vec<u8> = (0..FRAMES).flat_map(frame).collect();
    let raw = "-f rawvideo -pix_fmt rgba -s 24x16 -r 10 -i -";
    for (name, codec) in [
        ("a.gif", ""),
        ("a.apng", ""),
        ("a.webp", "-c:v libwebp_anim -lossless 1"),
    ] {
        let file = dir.path().join(name);
        let arguments = format!("{raw} {codec}");
        let arguments: Vec<&str> = arguments.split_whitespace().collect();
        ffmpeg(&arguments, &frames, &file);
        let bytes = std::fs::read(&file).unwrap();
        for missing in [25, 40] {
            std::fs::write(&file, &bytes[..bytes.len() - missing]).unwrap();
            let info = probe_image(&file, 1000, &TextEngine::new()).unwrap();
            assert_eq!(info.notices[0].code, "image_incomplete", "{name}");
            let last = info.video.unwrap().frames.len() - 1;
            let mut pictures = Animation::open(&file, 1000, 0).unwrap();
            for number in 0..=last + 3 {
                pictures.picture(number).unwrap();
            }
        }
    }
}
