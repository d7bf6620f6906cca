//! AVIF pictures, whose alpha is a picture of its own.

use framelane::media::{Access, MediaEngine, PixelFormat};

use crate::media::engine;
use crate::support::clips::ffmpeg;

#[test]
fn colours_and_alpha_of_both_depths_come_back() {
    let dir = tempfile::tempdir().unwrap();
    // Red on the left, half transparent blue on the right.
    let row = [[255_u8, 0, 0, 255], [0, 0, 255, 128]].map(|pixel| pixel.repeat(16));
    let pixels = row.concat().repeat(32);
    for (name, color, alpha) in [
        ("8.avif", "yuv444p", "gray"),
        ("10.avif", "yuv420p10le", "gray10le"),
    ] {
        let file = dir.path().join(name);
        let filter = format!(
            "[0]split[a][b];[a]format={color}[color];[b]alphaextract,format={alpha},setparams=colorspace=unknown[alpha]"
        );
        let raw = "-f rawvideo -pix_fmt rgba -s 32x32 -i - -filter_complex";
        let coded = "-map [color] -map [alpha] -frames:v 1 -c:v libaom-av1 -still-picture 1 -crf 5";
        let mut arguments: Vec<&str> = raw.split(' ').collect();
        arguments.push(&filter);
        arguments.extend(coded.split(' '));
        ffmpeg(&arguments, &pixels, &file);
        let info = engine().probe(&file).expect("probed");
        let video = info.video.as_ref().expect("a picture");
        assert_eq!((info.container.as_str(), info.is_still()), ("avif", true));
        assert_eq!((video.width, video.height, video.frames.len()), (32, 32, 1));
        let mut source = engine()
            .open(&file, video, 0, Access::Sequential)
            .expect("opened");
        let frame = source.frame(0).expect("decoded");
        assert_eq!(frame.format, PixelFormat::Rgba, "{name}");
        for (x, expected) in [(5, [255, 0, 0, 255]), (26, [0, 0, 128, 128])] {
            let at = 16 * frame.planes[0].stride + x * 4;
            let found = &frame.planes[0].data[at..at + 4];
            let mut channels = found.iter().zip(expected);
            let is_near = channels.all(|(one, other)| one.abs_diff(other) <= 6);
            assert!(is_near, "{name} at {x}: {found:?} for {expected:?}");
        }
    }
}
