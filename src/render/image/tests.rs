//! Pictures of files that the tests write.

use super::*;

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
fn a_picture_over_the_limit_is_refused_by_its_header_alone() {
    let mut bomb = png(1, 1, [0; 4]);
    // The header claims 60000 × 60000; its checksum is made right.
    bomb[16..24].copy_from_slice(&[0, 0, 0xEA, 0x60, 0, 0, 0xEA, 0x60]);
    let sum = crc(&bomb[12..29]).to_be_bytes();
    bomb[29..33].copy_from_slice(&sum);
    let (_folder, path) = saved("bomb.png", &bomb);
    for result in [
        probe_image(&path, 33_177_600).map(|_| ()),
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
    let info = probe_image(&path, 1000).unwrap();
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
    let info = probe_image(&path, 600).unwrap();
    assert_eq!(info.notices[0].code, "clamped");
    let video = info.video.unwrap();
    assert_eq!((video.width, video.height), (16, 32));
    let frame = decode_image(&path, 600).unwrap().frame;
    assert_eq!((frame.width, frame.height), (16, 32));
    assert!(probe_image(&path, 30).is_err());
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
    let report = framelane_media::Report::of(&probe_image(&path, 100).unwrap());
    let [track] = &report.tracks[..] else {
        panic!("{report:?}");
    };
    let video = track.video.as_ref().unwrap();
    assert_eq!((video.width, video.height, video.frames), (7, 5, 1));
    assert_eq!((track.codec.as_str(), track.used), ("png", true));
    assert_eq!(report.duration, None);
}

#[test]
fn pictures_behind_the_first_are_noted() {
    let mut file = png(2, 2, [1, 2, 3, 255]);
    let info = |bytes: &[u8]| {
        let (_folder, path) = saved("a.png", bytes);
        probe_image(&path, 100).unwrap()
    };
    assert_eq!(info(&file).notices, []);
    // An animation of one frame, declared in front of the data.
    let mut chunk = b"acTL\0\0\0\x01\0\0\0\0".to_vec();
    chunk.extend(crc(&chunk).to_be_bytes());
    file.splice(33..33, [&[0, 0, 0, 8][..], &chunk].concat());
    assert_eq!(info(&file).notices[0].code, "frames_skipped");
}

#[test]
fn known_kinds_that_are_not_read_are_named() {
    for (head, name) in [
        (&b"BM\0\0\0\0"[..], "BMP"),
        (b"\0\0\0\x1cftypheic\0\0\0\0", "HEIF"),
    ] {
        let (_folder, path) = saved("a", head);
        let message = probe_image(&path, 100).unwrap_err().to_string();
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
