//! Reduced stills against the same stills at their full size.

use std::path::PathBuf;
use std::time::Duration;

use framelane_media::Frame;
use framelane_timeline::scene::{Homography, Layer};
use image::codecs::jpeg::JpegEncoder;
use image::{ExtendedColorType, ImageEncoder as _, Rgba, RgbaImage};

use super::*;
use crate::testing::{layer, scene};
use crate::{Backend, Compositor, Graph, Picture, rgba_frame};

const SIZE: (u32, u32) = (768, 512);
const SOURCE: Digest = Digest([1; 32]);
const MAX_PIXELS: u64 = 1 << 24;

/// A layer that shows an image at `scale`.
fn scaled((width, height): (u32, u32), scale: f64) -> Layer {
    layer(
        (f64::from(width) * scale, f64::from(height) * scale),
        Homography::IDENTITY,
    )
}

/// The level of a phone's photo at `scale`. The tests apply it to smaller images, which are faster.
fn level(scale: f64) -> Level {
    Level::of(&scaled((6144, 4096), scale), (6144, 4096))
}

fn get(stills: &Stills, file: &Path, scale: f64) -> Result<Still, RenderError> {
    static TEXT: std::sync::LazyLock<TextEngine> = std::sync::LazyLock::new(TextEngine::new);
    stills.get((SOURCE, Form::Raster(level(scale))), file, &TEXT)
}

/// A photo in Display P3 that EXIF turns upright.
fn portrait(folder: &Path) -> PathBuf {
    let photo =
        image::load_from_memory(include_bytes!("../../../../tests/bench/quality/grainy.jpg"));
    let photo = photo.unwrap().crop_imm(0, 0, SIZE.0, SIZE.1).into_rgb8();
    let mut jpeg = Vec::new();
    let mut encoder = JpegEncoder::new_with_quality(&mut jpeg, 90);
    let profile = moxcms::ColorProfile::new_display_p3().encode().unwrap();
    encoder.set_icc_profile(profile).unwrap();
    let exif = b"MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
    encoder.set_exif_metadata(exif.to_vec()).unwrap();
    encoder
        .write_image(&photo, SIZE.0, SIZE.1, ExtendedColorType::Rgb8)
        .unwrap();
    let file = folder.join("portrait.jpg");
    std::fs::write(&file, jpeg).unwrap();
    file
}

fn pattern(
    folder: &Path,
    name: &str,
    colors: [[u8; 4]; 2],
    is_second: fn(u32, u32) -> bool,
) -> PathBuf {
    let file = folder.join(name).with_extension("png");
    let image = RgbaImage::from_fn(SIZE.0, SIZE.1, |x, y| {
        Rgba(colors[usize::from(is_second(x, y))])
    });
    image.save(&file).unwrap();
    file
}

/// The CPU, and the GPU if there is an adapter.
fn compositors() -> Vec<Box<dyn Compositor>> {
    let opened = [Backend::Cpu, Backend::Gpu].map(|backend| backend.open("auto", u64::MAX));
    opened.into_iter().flatten().collect()
}

fn luma_psnr(one: &Frame, other: &Frame) -> f64 {
    let samples = |frame: &Frame| {
        let rows = (0..frame.height)
            .flat_map(|y| crate::pixels::row(&frame.planes[0], y, frame.width as usize));
        rows.map(|sample| f64::from(*sample)).collect::<Vec<_>>()
    };
    let squares: f64 = samples(one)
        .iter()
        .zip(samples(other))
        .map(|(a, b)| (a - b).powi(2))
        .sum();
    10.0 * (255.0 * 255.0 * f64::from(one.width * one.height) / squares).log10()
}

#[test]
fn a_zoom_matches_the_full_size_on_both_sides_of_every_threshold() {
    const INK: [[u8; 4]; 2] = [[255; 4], [0, 0, 0, 255]];
    const HIDDEN_GREEN: [[u8; 4]; 2] = [[0, 255, 0, 0], [200, 0, 90, 255]];
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let files = [
        portrait(folder),
        pattern(folder, "cutout", HIDDEN_GREEN, |x, y| {
            x * x + y * y < 200_000
        }),
        pattern(folder, "stripes", INK, |x, _| x % 3 == 0),
        pattern(folder, "rings", INK, |x, y| (x * x + y * y) / 2000 % 2 == 0),
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/pictures/text.png"),
    ];
    let scales: Vec<_> = (80..600).map(|n| f64::from(n) / 1000.0).collect();
    let thresholds = scales
        .windows(2)
        .filter(|pair| level(pair[0]) != level(pair[1]));
    let scales: Vec<f64> = thresholds.flatten().copied().collect();
    assert_eq!(scales.len(), 12);
    let mut compositors = compositors();
    let mut ids = 0_u64..;
    for file in &files {
        let stills = Stills::new(MAX_PIXELS);
        let full = decode_image(file, MAX_PIXELS).unwrap().frame;
        for &scale in &scales {
            let reduced = get(&stills, file, scale).unwrap().frame;
            if files[..2].contains(file) && scale < 0.5 {
                assert!(reduced.width < full.width, "{file:?} at {scale}");
            }
            if reduced.planes[0].data == full.planes[0].data {
                continue;
            }
            let layer = scaled((full.width, full.height), scale);
            let side = |length: f64| u32::try_from(crate::pixels::whole(length)).unwrap();
            let scene = scene(
                (side(layer.size.0), side(layer.size.1)),
                vec![layer.clone()],
            );
            for compositor in &mut compositors {
                let [expected, found] = [&full, &reduced].map(|frame| {
                    let pictures = [Picture::new(ids.next().unwrap(), frame.clone(), layer.area)];
                    compositor
                        .draw_i420(&Graph::whole(&scene, &pictures), &pictures)
                        .unwrap()
                });
                let psnr = luma_psnr(&expected, &found);
                assert!(
                    psnr >= 42.0,
                    "{file:?} at {scale} on {}: {psnr}",
                    compositor.fingerprint()
                );
            }
        }
    }
}

#[test]
fn a_cleared_compositor_remembers_no_image() {
    let layer = scaled((1, 1), 1.0);
    let scene = scene((1, 1), vec![layer.clone()]);
    for mut compositor in compositors() {
        for pixel in [[255, 0, 0, 255], [0, 0, 255, 255]] {
            let pictures = [Picture::new(
                0,
                rgba_frame(1, 1, pixel.to_vec()),
                layer.area,
            )];
            let drawn = compositor.draw(&Graph::whole(&scene, &pictures), &pictures);
            assert_eq!(drawn.unwrap().planes[0].data[..4], pixel);
            compositor.clear_caches();
        }
    }
}

#[test]
fn small_images_keep_their_size() {
    assert_eq!(Level::of(&scaled(SIZE, 0.1), SIZE), Level::FULL);
    let mut cropped = scaled((6000, 4000), 0.1);
    cropped.part.width = 0.9;
    assert_ne!(Level::of(&cropped, (6000, 4000)), Level::FULL);
}

#[test]
fn a_crop_is_reduced_unless_it_removes_a_border() {
    let folder = tempfile::tempdir().unwrap();
    let photo = portrait(folder.path());
    let colors = [[200, 180, 90, 255], [0, 0, 0, 255]];
    let bordered = pattern(folder.path(), "bordered", colors, |x, y| {
        x < 192 || y >= 384
    });
    let text = TextEngine::new();
    for (file, x, height, is_reduced) in [
        (&photo, 0.25, 0.75, true),
        (&bordered, 0.3, 0.7, true),
        (&bordered, 0.25, 0.7, false),
        (&bordered, 0.3, 0.75, false),
    ] {
        let part = Rect {
            x,
            y: 0.0,
            width: 1.0 - x,
            height,
        };
        let mut stills = Stills::new(MAX_PIXELS);
        for _frame in 0..2 {
            let key = (SOURCE, Form::Raster(level(0.3)));
            let frame = stills.get_for_crop(key, part, file, &text).unwrap().frame;
            assert_eq!(
                frame.width.max(frame.height) < SIZE.0,
                is_reduced,
                "{file:?} {part:?}"
            );
        }
    }
}

#[test]
fn a_damaged_photo_is_decoded_once_and_equals_an_uncached_one() {
    let folder = tempfile::tempdir().unwrap();
    let file = portrait(folder.path());
    let jpeg = std::fs::read(&file).unwrap();
    std::fs::write(&file, &jpeg[..jpeg.len() * 2 / 3]).unwrap();
    let scales = [0.1, 0.3, 0.5, 1.0];
    let uncached = scales.map(|scale| get(&Stills::new(MAX_PIXELS), &file, scale).unwrap().frame);
    let cache = StillCache::default();
    for _run in 0..2 {
        let mut stills = Stills::new(MAX_PIXELS);
        stills.resume(cache.clone(), |_| true);
        for (scale, expected) in scales.iter().zip(&uncached) {
            let still = get(&stills, &file, *scale).unwrap();
            assert!(still.is_damaged && still.frame.height > still.frame.width);
            assert!(
                still.frame.planes[0].data == expected.planes[0].data,
                "{scale}"
            );
            std::fs::write(&file, "no image").unwrap();
        }
    }
    assert!(!cache.expire(Duration::MAX));
    assert!(cache.expire(Duration::ZERO));
    assert_eq!(cache.bytes(), 0);
}

#[test]
fn the_cache_stays_within_its_budget_and_shrinks_between_runs() {
    const BUDGET: usize = 1 << 20;
    let folder = tempfile::tempdir().unwrap();
    let file = portrait(folder.path());
    let cache = StillCache::default();
    let start_run = |source: Digest| {
        let mut stills = Stills::new(MAX_PIXELS);
        stills.budget = BUDGET;
        stills.resume(cache.clone(), |other| other == source);
        stills
    };
    let stills = start_run(SOURCE);
    for scale in [0.5, 0.25, 0.3] {
        stills.start_frame();
        get(&stills, &file, scale).unwrap();
        assert!(cache.bytes() <= BUDGET, "{scale}");
    }
    drop(stills);
    drop(start_run(SOURCE));
    assert!((BUDGET / 4..=BUDGET / 2).contains(&cache.bytes()));
    drop(start_run(Digest([2; 32])));
    assert_eq!(cache.bytes(), 0);
}
