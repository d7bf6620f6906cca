//! Pictures of files that the tests write.

use super::*;

fn probe(file: &Path, max_pixels: u64) -> Result<MediaInfo, RenderError> {
    probe_image(file, max_pixels, &TextEngine::new())
}

fn saved(name: &str, bytes: &[u8]) -> (tempfile::TempDir, std::path::PathBuf) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(name);
    std::fs::write(&path, bytes).unwrap();
    (folder, path)
}

fn png(width: u32, height: u32, pixel: [u8; 4]) -> Vec<u8> {
    let picture = image::RgbaImage::from_pixel(width, height, image::Rgba(pixel));
    let mut bytes = std::io::Cursor::new(Vec::new());
    picture.write_to(&mut bytes, ImageFormat::Png).unwrap();
    bytes.into_inner()
}

/// An EXIF segment with nothing but the orientation, put behind a JPEG's first marker.
fn with_orientation(jpeg: &[u8], orientation: u8) -> Vec<u8> {
    let mut exif = b"Exif\0\0MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0".to_vec();
    exif.extend([orientation, 0, 0, 0, 0, 0, 0]);
    let length = u16::try_from(exif.len() + 2).unwrap().to_be_bytes();
    let mut bytes = jpeg[..2].to_vec();
    bytes.extend([0xFF, 0xE1]);
    bytes.extend(length);
    bytes.extend(exif);
    bytes.extend(&jpeg[2..]);
    bytes
}

#[test]
fn colours_are_premultiplied() {
    let (_folder, path) = saved("a.png", &png(3, 2, [200, 100, 0, 128]));
    let frame = decode_image(&path, 6).unwrap().frame;
    assert_eq!((frame.width, frame.height), (3, 2));
    assert_eq!(frame.planes[0].data[..4], [100, 50, 0, 128]);
}

#[test]
fn an_unused_alpha_channel_is_opaque() {
    for (alpha, expected) in [(255, true), (254, false)] {
        let (_folder, path) = saved("a.png", &png(3, 2, [200, 100, 0, alpha]));
        assert_eq!(inspect_image(&path, 6).unwrap().is_opaque, expected);
    }
}

#[test]
fn a_picture_over_the_limit_is_refused_by_its_header_alone() {
    let mut bomb = png(1, 1, [0; 4]);
    // The header claims 60000 × 60000; its checksum is made right.
    bomb[16..24].copy_from_slice(&[0, 0, 0xEA, 0x60, 0, 0, 0xEA, 0x60]);
    let sum = crc(&bomb[12..29]).to_be_bytes();
    bomb[29..33].copy_from_slice(&sum);
    let (_folder, path) = saved("bomb.png", &bomb);
    for result in [
        probe(&path, 33_177_600).map(|_| ()),
        decode_image(&path, 33_177_600).map(|_| ()),
    ] {
        assert!(matches!(result, Err(RenderError::Limit(_))), "{result:?}");
    }
}

fn crc(bytes: &[u8]) -> u32 {
    !bytes.iter().fold(!0u32, |sum, byte| {
        (0..8).fold(sum ^ u32::from(*byte), |sum, _| {
            if sum & 1 == 1 {
                (sum >> 1) ^ 0xEDB8_8320
            } else {
                sum >> 1
            }
        })
    })
}

#[test]
fn exif_orientation_turns_the_picture() {
    let picture = image::RgbImage::from_fn(16, 8, |x, _| {
        image::Rgb(if x < 8 { [255, 0, 0] } else { [0, 0, 255] })
    });
    let mut bytes = std::io::Cursor::new(Vec::new());
    picture.write_to(&mut bytes, ImageFormat::Jpeg).unwrap();
    let turned = with_orientation(&bytes.into_inner(), 6);
    let (_folder, path) = saved("a.jpg", &turned);
    let info = probe(&path, 1000).unwrap();
    let video = info.video.unwrap();
    assert_eq!((video.width, video.height), (8, 16));
    let frame = decode_image(&path, 1000).unwrap().frame;
    assert_eq!((frame.width, frame.height), (8, 16));
    // Turned clockwise: what was left is on top.
    let data = &frame.planes[0].data;
    assert!(data[0] > 200 && data[2] < 60, "{:?}", &data[..4]);
    assert!(data[15 * 8 * 4] < 60 && data[15 * 8 * 4 + 2] > 200);
}

#[test]
fn a_photograph_beyond_the_limit_is_shown_from_a_smaller_one() {
    let picture = image::RgbImage::from_pixel(64, 32, image::Rgb([0, 255, 0]));
    let mut bytes = std::io::Cursor::new(Vec::new());
    picture.write_to(&mut bytes, ImageFormat::Jpeg).unwrap();
    let (_folder, path) = saved("a.jpg", &with_orientation(&bytes.into_inner(), 6));
    let info = probe(&path, 600).unwrap();
    assert_eq!(info.notices[0].code, "clamped");
    let video = info.video.unwrap();
    assert_eq!((video.width, video.height), (16, 32));
    let frame = decode_image(&path, 600).unwrap().frame;
    assert_eq!((frame.width, frame.height), (16, 32));
    assert!(probe(&path, 30).is_err());
}

#[test]
fn a_profile_is_converted_to_srgb() {
    let profile = moxcms::ColorProfile::new_display_p3().encode().unwrap();
    let mut bytes = std::io::Cursor::new(Vec::new());
    let mut encoder = image::codecs::png::PngEncoder::new(&mut bytes);
    image::ImageEncoder::set_icc_profile(&mut encoder, profile).unwrap();
    let pixels = [200, 80, 40].repeat(4);
    let kind = image::ExtendedColorType::Rgb8;
    image::ImageEncoder::write_image(encoder, &pixels, 2, 2, kind).unwrap();
    let (_folder, path) = saved("p3.png", &bytes.into_inner());
    let frame = decode_image(&path, 100).unwrap().frame;
    // The same colour is more saturated in the smaller space.
    let [r, g, b] = [0, 1, 2].map(|channel| frame.planes[0].data[channel]);
    assert!(
        (212..=222).contains(&r) && (66..=76).contains(&g) && b < 30,
        "{r} {g} {b}"
    );
}

#[test]
fn a_picture_that_lacks_its_end_is_shown_and_called_damaged() {
    let picture = image::RgbImage::from_fn(160, 120, |x, y| {
        image::Rgb([x, y, x * y].map(|one| one.to_le_bytes()[0]))
    });
    let mut bytes = std::io::Cursor::new(Vec::new());
    picture.write_to(&mut bytes, ImageFormat::Jpeg).unwrap();
    let whole = bytes.into_inner();
    let (_folder, path) = saved("a.jpg", &whole);
    assert!(!decode_image(&path, 20_000).unwrap().is_damaged);
    let (_folder, path) = saved("a.jpg", &whole[..whole.len() * 3 / 5]);
    let still = decode_image(&path, 20_000).unwrap();
    assert!(still.is_damaged);
    assert_eq!((still.frame.width, still.frame.height), (160, 120));
}

#[test]
fn a_still_is_reported_as_a_track_of_one_frame() {
    let (_folder, path) = saved("a.png", &png(7, 5, [1, 2, 3, 255]));
    let report = framelane_media::Report::of(&probe(&path, 100).unwrap());
    let [track] = &report.tracks[..] else {
        panic!("{report:?}");
    };
    let video = track.video.as_ref().unwrap();
    assert_eq!((video.width, video.height, video.frames), (7, 5, 1));
    assert_eq!((track.codec.as_str(), track.used), ("png", true));
    assert_eq!(report.duration, None);
}

#[test]
fn tiled_and_rotated_heic_and_avif_are_decoded() {
    let opaque = [
        [255, 0, 0, 255],
        [0, 255, 0, 255],
        [0, 0, 255, 255],
        [200, 80, 40, 255],
    ];
    let half = opaque.map(|pixel| pixel.map(|channel: u8| channel / 2));
    // Rotated clockwise, and converted from Display P3.
    let photo = [opaque[2], opaque[0], [216, 69, 20, 255], opaque[1]];
    for (name, limit, size, corners) in [
        ("tiled.heic", 20_000, (100, 120), photo),
        ("tiled.heic", 7680, (80, 96), photo),
        ("tiled.avif", 20_000, (128, 128), opaque),
        ("tiled-10-bit-alpha.avif", 20_000, (128, 128), half),
        ("premultiplied.avif", 20_000, (128, 128), half),
    ] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("../../tests/images")
            .join(name);
        let info = probe(&path, limit).unwrap();
        assert!(
            info.is_still() && !info.is_played() && !has_video_codec(&path),
            "{name}"
        );
        assert_eq!(info.notices.len(), usize::from(limit < 20_000), "{name}");
        let (video, frame) = (
            info.video.unwrap(),
            decode_image(&path, limit).unwrap().frame,
        );
        assert_eq!(
            [(video.width, video.height), (frame.width, frame.height)],
            [size; 2]
        );
        let (pixels, width) = (frame.planes[0].data.as_chunks::<4>().0, size.0 as usize);
        let found = [0, width - 1, pixels.len() - width, pixels.len() - 1].map(|at| pixels[at]);
        let mut channels = found.as_flattened().iter().zip(corners.as_flattened());
        assert!(
            channels.all(|(a, b)| a.abs_diff(*b) <= 5),
            "{name}: {found:?}"
        );
        assert!(matches!(probe(&path, 5000), Err(RenderError::Limit(_))));
        let bytes = std::fs::read(path).unwrap();
        let (_folder, cut) = saved(name, &bytes[..bytes.len() - 40]);
        assert!(decode_image(&cut, limit).is_err(), "{name}");
        let message = probe(&cut, limit).unwrap_err().to_string();
        assert!(
            message.contains("truncated") && !message.contains('\n'),
            "{message}"
        );
    }
}

#[test]
fn a_panorama_is_downscaled_to_the_longest_side() {
    let image =
        image::GrayImage::from_fn(17_000, 30, |x, _| [if x < 8500 { 0 } else { 255 }].into());
    for format in [ImageFormat::Jpeg, ImageFormat::Png] {
        let (_folder, path) = saved("a", b"");
        image.save_with_format(&path, format).unwrap();
        let info = probe(&path, 1 << 20).unwrap();
        assert_eq!(
            (&*info.notices[0].code, info.video.unwrap().coded_width),
            ("clamped", 16_384)
        );
        let frame = decode_image(&path, 1 << 20).unwrap().frame;
        assert_eq!((frame.width, frame.height), (16_384, 28));
        let last = &frame.planes[0].data[27 * 16_384 * 4..];
        assert!(last[8191 * 4] < 20 && last[8192 * 4] > 235);
    }
}

#[test]
fn an_apng_skips_its_poster_image_and_does_not_drift() {
    let mut bytes = Vec::new();
    let mut encoder = png::Encoder::new(&mut bytes, 1, 1);
    encoder.set_animated(3, 0).unwrap();
    encoder.set_sep_def_img(true).unwrap();
    encoder.set_frame_delay(1, 30).unwrap();
    let mut writer = encoder.write_header().unwrap();
    for gray in [99, 0, 1, 2] {
        writer.write_image_data(&[gray]).unwrap();
    }
    writer.finish().unwrap();
    let (_folder, path) = saved("a.png", &bytes);
    let frames = probe(&path, 100).unwrap().video.unwrap().frames;
    assert_eq!((frames.len(), frames.end()), (3, 100_000_000));
    let mut animation = Animation::open(&path, 100, 0).unwrap();
    for gray in 0..3_u8 {
        let frame = animation.picture(gray.into()).unwrap();
        assert_eq!(frame.planes[0].data[..], [gray, gray, gray, 255]);
    }
}

#[test]
fn known_kinds_that_are_not_read_are_named() {
    for (head, name) in [
        (&b"\0\0\x01\0\x01\0"[..], "ICO"),
        (b"\0\0\0\x1cftypheic\0\0\0\0", "HEIF"),
    ] {
        let (_folder, path) = saved("a", head);
        let message = probe(&path, 100).unwrap_err().to_string();
        assert!(message.contains(name), "{message}");
    }
}

#[test]
fn what_is_no_picture_is_refused() {
    let truncated = &png(40, 40, [1, 2, 3, 255])[..60];
    for bytes in [&b"plain text"[..], b"", truncated] {
        let (_folder, path) = saved("a.png", bytes);
        assert!(matches!(
            decode_image(&path, 10_000),
            Err(RenderError::Picture(_))
        ));
    }
    assert!(!is_image(b"plain text"));
    assert!(is_image(&png(1, 1, [0; 4])));
}
