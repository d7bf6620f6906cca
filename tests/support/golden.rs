//! The golden harness: a composition is drawn by the reference and by both backends; the first has
//! to equal the stored hash, the others the first within fixed bounds.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use cluster::model::Digest;
use framelane::composition::time::FrameIndex;
use framelane::composition::{Json, Limits, SourceKind, validate};
use framelane::media::{Frame, FrameTable, Matrix, MediaInfo, PixelFormat, VideoInfo, YuvColor};
use framelane::render::image::probe_image;
use framelane::render::text::TextEngine;
use framelane::render::{
    Compositor, Graph, Picture, PixelRect, RenderError, Stage, i420_frame, reference, rgba_frame,
};
use framelane::scene::{Evaluated, Scene};
use framelane::timeline::{Source, Timeline, subtitles};
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use shaders::raster::Pass;

use super::ROOT;
use super::backends::each_backend;
use super::footage::footage;

/// Codes a backend may differ by on nearly every pixel, and how many may differ by more.
const CODES: u8 = 2;
const SHARE: f64 = 0.001;
/// Codes it may differ by anywhere but beside an edge.
const FAR: u8 = 24;
const FLIP_MEAN: f32 = 0.005;
/// The same where a picture is filtered: smooth colours that differ by one code count for much.
const FLIP_MEAN_FILTERED: f32 = 0.02;

/// The file of every composition that names one.
const CAPTIONS: &str = "WEBVTT\n\n00:00.500 --> 00:01.500\n<i>HIH</i> <00:01.000>HEH\n\n00:01.500 --> 00:02.000\nHTH\n";

/// A finished picture to ask about.
#[derive(Debug)]
pub struct Pixels {
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
    /// Premultiplied RGBA.
    pub bytes: Vec<u8>,
}

impl Pixels {
    /// The pixels of an RGBA frame.
    pub fn of(frame: &Frame) -> Self {
        Self {
            width: frame.width,
            height: frame.height,
            bytes: frame.planes[0].data.to_vec(),
        }
    }

    /// Writes them to a file.
    pub fn save(&self, file: &Path) {
        let bytes = self.bytes.clone();
        let picture = image::RgbaImage::from_raw(self.width, self.height, bytes).unwrap();
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        picture.save(file).unwrap();
    }

    /// The premultiplied colour at (`x`, `y`).
    pub fn at(&self, x: u32, y: u32) -> [u8; 4] {
        let at = usize::try_from((y * self.width + x) * 4).unwrap();
        self.bytes[at..at + 4].try_into().unwrap()
    }

    /// Whether the colour at (`x`, `y`) is `want`, give or take one code.
    pub fn is(&self, x: u32, y: u32, want: [u8; 3]) {
        let got = self.at(x, y);
        let close = got
            .iter()
            .zip(want)
            .all(|(got, want)| got.abs_diff(want) <= 1);
        assert!(close, "({x}, {y}) is {got:?}, not {want:?}");
    }

    /// Left, top, right and bottom of what is not black.
    pub fn ink(&self) -> [u32; 4] {
        let mut ink = [u32::MAX, u32::MAX, 0, 0];
        for y in 0..self.height {
            for x in 0..self.width {
                if self.at(x, y)[..3].iter().any(|channel| *channel > 16) {
                    ink = [ink[0].min(x), ink[1].min(y), ink[2].max(x), ink[3].max(y)];
                }
            }
        }
        ink
    }

    /// The mean difference of all channels, in codes.
    pub fn distance(&self, other: &Self) -> f64 {
        let both = self.bytes.iter().zip(&other.bytes);
        let differences = both.map(|(a, b)| f64::from(a.abs_diff(*b)));
        differences.sum::<f64>() / f64::from(self.width * self.height * 4)
    }

    /// The mean of a channel over everything.
    pub fn mean(&self, channel: usize) -> f64 {
        let values = self.bytes.iter().skip(channel).step_by(4);
        values.map(|value| f64::from(*value)).sum::<f64>() / f64::from(self.width * self.height)
    }
}

/// Holds `composition` to the hash of NAME, asks `claim` about it, and sees that
/// setting the field at `mutation.0` to `mutation.1` changes the picture.
pub fn golden(name: &str, composition: &Value, claim: impl Fn(&Pixels), mutation: (&str, Value)) {
    golden_over_time(name, composition, &[0], |shown| claim(&shown[0]), mutation);
}

/// The same of several output frames, which are stored one below the other.
pub fn golden_over_time(
    name: &str,
    composition: &Value,
    frames: &[u64],
    claim: impl Fn(&[Pixels]),
    mutation: (&str, Value),
) {
    let draw = |composition: &Value| -> Vec<(Scene, Vec<Picture>, Pixels)> {
        let moments = frames.iter().map(|frame| {
            let (scene, pictures) = staged_at(composition, *frame);
            let pixels = drawn(&scene, &pictures);
            (scene, pictures, pixels)
        });
        moments.collect()
    };
    let moments = draw(composition);
    let pixels = |moments: &[(Scene, Vec<Picture>, Pixels)]| -> Vec<Pixels> {
        let all = moments.iter().map(|(.., pixels)| Pixels {
            bytes: pixels.bytes.clone(),
            ..*pixels
        });
        all.collect()
    };
    let shown = pixels(&moments);
    golden_of_many(name, &moments);
    claim(&shown);
    let mut changed = composition.clone();
    set(&mut changed, mutation.0, mutation.1);
    let others = pixels(&draw(&changed));
    let is_same = others
        .iter()
        .zip(&shown)
        .all(|(a, b)| (a.width, &a.bytes) == (b.width, &b.bytes));
    assert!(!is_same, "changing {} changes nothing", mutation.0);
}

/// Holds pictures, stored one below the other, to the hash of NAME, and both backends to each of them.
pub fn golden_of_many(name: &str, drawn: &[(Scene, Vec<Picture>, Pixels)]) {
    let all = drawn.iter().map(|(.., pixels)| pixels);
    let stacked = Pixels {
        width: drawn[0].2.width,
        height: all.clone().map(|one| one.height).sum(),
        bytes: all.flat_map(|one| one.bytes.clone()).collect(),
    };
    against_stored(name, &stacked);
    for (scene, pictures, reference) in drawn {
        against_reference(name, scene, pictures, reference);
    }
}

/// Compares every backend with the `reference`.
pub fn against_reference(name: &str, scene: &Scene, pictures: &[Picture], reference: &Pixels) {
    each_backend(|backend| on_backend(backend, name, scene, pictures, reference));
}

/// All of it, as the reference draws it.
pub fn drawn(scene: &Scene, pictures: &[Picture]) -> Pixels {
    let whole = PixelRect {
        x: 0,
        y: 0,
        width: scene.width,
        height: scene.height,
    };
    Pixels::of(&reference::draw(scene, pictures, whole).unwrap())
}

fn set(value: &mut Value, pointer: &str, to: Value) {
    let (parent, key) = pointer.rsplit_once('/').unwrap();
    value.pointer_mut(parent).unwrap()[key] = to;
}

/// The first frame of a composition, ready to draw.
pub fn staged(composition: &Value) -> (Scene, Vec<Picture>) {
    staged_at(composition, 0)
}

/// An output frame of a composition, ready to draw.
pub fn staged_at(composition: &Value, frame: u64) -> (Scene, Vec<Picture>) {
    staged_frames(composition, Some(frame)).unwrap().remove(0)
}

/// One frame as a preview draws it, or else all. `None`: that render fails.
pub fn staged_frames(composition: &Value, only: Option<u64>) -> Option<Vec<(Scene, Vec<Picture>)>> {
    static ENGINE: OnceLock<Arc<TextEngine>> = OnceLock::new();
    let engine = Arc::clone(ENGINE.get_or_init(|| Arc::new(TextEngine::new())));
    let limits = Limits::default();
    let json = Json::parse(composition.to_string().as_bytes()).unwrap();
    let (valid, _) = validate(&json, &limits).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let mut sources = Vec::new();
    let mut files = Vec::new();
    for used in valid.source_urls() {
        let name = used.url.rsplit('/').next().unwrap().to_owned();
        let file = folder.path().join(&name);
        let info = if used.kind == SourceKind::Table {
            std::fs::write(&file, table(&name)).unwrap();
            MediaInfo::of_table()
        } else if used.kind == SourceKind::Captions {
            MediaInfo::of_captions(subtitles::read(CAPTIONS.as_bytes()).unwrap())
        } else if name == "footage.png" {
            let frame = footage("footage.mp4");
            Pixels::of(&reference::rgba_from_i420(&frame, YuvColor::OUTPUT)).save(&file);
            probe_image(&file, 1 << 24, &engine).unwrap()
        } else if name.ends_with(".png") || name.ends_with(".svg") {
            std::fs::write(&file, still(&name)).unwrap();
            probe_image(&file, 1 << 24, &engine).unwrap()
        } else {
            video_info(&name)
        };
        sources.push(Source {
            digest: digest_of(&name),
            info,
        });
        files.push(file);
    }
    let (timeline, warnings) =
        Timeline::resolve(valid, sources, &[], engine.as_ref(), &limits).unwrap();
    let mut stage = Stage::new(engine, &timeline, &files, 1 << 24);
    let frames = only.map_or(0..timeline.frames, |frame| frame..frame + 1);
    let staged = frames.map(|frame| {
        let shown = timeline.evaluate(FrameIndex(frame));
        let pictures = pictures_of(&shown, &timeline, &files, &mut stage);
        (shown.scene, pictures)
    });
    (only.is_some() || timeline.check_warnings(&mut warnings.clone()).is_ok())
        .then(|| staged.collect())
}

/// The picture of each layer. The reference draws nested scenes.
pub fn pictures_of(
    shown: &Evaluated,
    timeline: &Timeline,
    files: &[PathBuf],
    stage: &mut Stage,
) -> Vec<Picture> {
    let layers = shown.scene.layers().zip(&shown.elements);
    let pictures = layers.map(|(layer, element)| {
        let nested = layer.nested.as_ref().map(|nested| {
            let pixels = drawn(&nested.scene, &pictures_of(nested, timeline, files, stage));
            rgba_frame(pixels.width, pixels.height, pixels.bytes)
        });
        let decode = |frame| {
            if let Some(nested) = &nested {
                return Ok(nested.clone());
            }
            let (source, _) = timeline.source_of(element.unwrap()).unwrap();
            let name = files[source].file_name().unwrap().to_str().unwrap();
            Ok::<Frame, RenderError>(match name {
                "dot.mp4" => dot(frame),
                _ if name.starts_with("footage") => footage(name),
                _ => video(name),
            })
        };
        stage.picture(&shown.scene, layer, decode).unwrap()
    });
    pictures.collect()
}

/// Pictures of one name are equal in all tests, which share the GPU's textures.
fn digest_of(name: &str) -> Digest {
    let mut letters = name.bytes().cycle();
    Digest(std::array::from_fn(|_| letters.next().unwrap()))
}

/// Tables of colours.
fn table(name: &str) -> Vec<u8> {
    match name {
        // Red and blue change places.
        "swap.cube" => {
            "LUT_3D_SIZE 2\n0 0 0\n0 0 1\n0 1 0\n0 1 1\n1 0 0\n1 0 1\n1 1 0\n1 1 1\n".into()
        }
        "shaper.cube" => {
            "LUT_1D_SIZE 3\nLUT_3D_SIZE 2\nLUT_3D_INPUT_RANGE 0 2\n0 0 0\n1.5 1 0.5\n2 2 2\n\
                          0 0 0\n0 0 1\n0 1 0\n0 1 1\n1 0 0\n1 0 1\n1 1 0\n1 1 1\n"
                .into()
        }
        "video-in.cube" => "LUT_IN_VIDEO_RANGE\nLUT_1D_SIZE 2\n0 0 0\n1 1 1\n".into(),
        "video-out.cube" => "LUT_1D_SIZE 2\nLUT_OUT_VIDEO_RANGE\n0 0 0\n1 1 1\n".into(),
        "10-bit.cube" => "LUT_1D_SIZE 2\n0 0 0\n1023 511.5 1023\n".into(),
        "dark.cube" => "LUT_1D_SIZE 3\n0 0 0\n0.25 0.25 0.5\n1 1 1\n".into(),
        _ => {
            let negative = image::RgbImage::from_fn(512, 512, |x, y| {
                let place = [x % 64, y % 64, y / 64 * 8 + x / 64];
                image::Rgb(place.map(|n| 255 - byte((n * 510 + 63) / 126)))
            });
            let mut bytes = std::io::Cursor::new(Vec::new());
            negative
                .write_to(&mut bytes, image::ImageFormat::Png)
                .unwrap();
            bytes.into_inner()
        }
    }
}

/// Pictures that are easy to reason about.
fn still(name: &str) -> Vec<u8> {
    if name.ends_with(".svg") {
        return std::fs::read(format!("{ROOT}/tests/graphics/drawings/{name}")).unwrap();
    }
    let (width, height) = match name {
        "ramp.png" => (64, 36),
        "quad.png" | "white.png" => (40, 40),
        "disc.png" => (48, 48),
        "fine.png" => (160, 90),
        "above.png" | "below.png" => (40, 25),
        _ => (33, 17),
    };
    let picture = image::RgbaImage::from_fn(width, height, |x, y| {
        image::Rgba(match name {
            "above.png" | "below.png" => {
                let [r, g, b] = scattered(y * width + x, name == "above.png");
                [r, g, b, 255]
            }
            "white.png" => [255; 4],
            "ramp.png" => [byte(x * 4), byte(y * 7), 128, 255],
            "quad.png" => match (x < 20, y < 20) {
                (true, true) => [255, 0, 0, 255],
                (false, true) => [0, 255, 0, 255],
                (true, false) => [0, 0, 255, 255],
                (false, false) => [255, 255, 255, 255],
            },
            "disc.png" => {
                let (dx, dy) = (f64::from(x) - 23.5, f64::from(y) - 23.5);
                let inside = (20.5 - dx.hypot(dy)).clamp(0.0, 1.0);
                [255, 160, 0, if inside > 0.5 { 200 } else { 0 }]
            }
            "fine.png" if (x + y) % 2 == 0 => [255, 255, 255, 255],
            "fine.png" => [0, 0, 0, 255],
            _ => [
                byte(x * 7),
                if y % 4 < 2 { 255 } else { 0 },
                byte(y * 15),
                255,
            ],
        })
    });
    let mut bytes = std::io::Cursor::new(Vec::new());
    picture
        .write_to(&mut bytes, image::ImageFormat::Png)
        .unwrap();
    bytes.into_inner()
}

/// A colour of no order: `tests/golden/formulas.py` knows the same.
fn scattered(index: u32, is_above: bool) -> [u8; 3] {
    let seed = index * 2 + u32::from(is_above) + 1;
    let word = seed.wrapping_mul(2_654_435_761);
    let [_, r, g, b] = (word ^ (word >> 15)).to_le_bytes();
    [r, g, b]
}

fn byte(value: u32) -> u8 {
    u8::try_from(value.min(255)).unwrap()
}

fn color_of(name: &str) -> YuvColor {
    YuvColor {
        matrix: if name == "bars601.mp4" {
            Matrix::Bt601
        } else {
            Matrix::Bt709
        },
        full_range: name == "full.mp4",
        centered_chroma: name == "centered.mp4",
    }
}

fn video_info(name: &str) -> MediaInfo {
    MediaInfo {
        container: "mp4".to_owned(),
        video: Some(VideoInfo {
            track: 0,
            codec: "h264".to_owned(),
            width: 320,
            height: 180,
            coded_width: 320,
            coded_height: 180,
            rotation: 0,
            mirrored: false,
            plain: false,
            color: color_of(name),
            frames: if name == "dot.mp4" {
                FrameTable::constant(20, 1, 40)
            } else {
                FrameTable::from_nanos(&[0], 2_000_000_000)
            },
        }),
        sounds: Vec::new(),
        notices: Vec::new(),
        refusal: None,
        cues: Vec::new(),
    }
}

/// A white square of 8 px on black, which moves to the right by its own width with each frame.
fn dot(frame: u64) -> Frame {
    let left = usize::try_from(frame * 8).unwrap();
    let luma = (0..320 * 180).map(|at| {
        let (x, y) = (at % 320, at / 320);
        let is_white = (left..left + 8).contains(&x) && (86..94).contains(&y);
        if is_white { 235 } else { 16 }
    });
    let grey = vec![128; 160 * 90];
    let planes = [luma.collect(), grey.clone(), grey];
    i420_frame(320, 180, color_of("dot.mp4"), planes)
}

/// Four bars of 80 columns: white, red, green, black in BT.709 limited codes.
fn video(name: &str) -> Frame {
    let codes = [
        [235, 128, 128],
        [63, 102, 240],
        [173, 42, 26],
        [16, 128, 128],
    ];
    let plane = |n: usize, width: usize, height: usize| {
        (0..width * height)
            .map(|at| codes[at % width * 4 / width][n])
            .collect::<Vec<u8>>()
    };
    let planes = [plane(0, 320, 180), plane(1, 160, 90), plane(2, 160, 90)];
    i420_frame(320, 180, color_of(name), planes)
}

fn output(name: &str, kind: &str) -> PathBuf {
    let root = Path::new(ROOT).join("target/golden");
    std::fs::create_dir_all(&root).unwrap();
    root.join(format!("{name}-{kind}.png"))
}

/// Holds a picture to its hash in `tests/golden/hashes.txt`. With `UPDATE_GOLDEN` set, the hash is replaced. The picture
/// itself is left in `target/golden` whenever it was not what it should be; `make golden-diff` draws the one before.
fn against_stored(name: &str, reference: &Pixels) {
    static FILE: Mutex<()> = Mutex::new(());
    let mut digest = Sha256::new();
    digest.update(reference.width.to_be_bytes());
    digest.update(&reference.bytes);
    let hash = hex::encode(digest.finalize());
    let updates = std::env::var_os("UPDATE_GOLDEN").is_some();
    if updates || std::env::var_os("DRAW_GOLDEN").is_some() {
        reference.save(&output(name, "picture"));
    }
    let _turn = FILE.lock().unwrap_or_else(PoisonError::into_inner);
    let path = Path::new(ROOT).join("tests/golden/hashes.txt");
    let text = std::fs::read_to_string(&path).unwrap_or_default();
    let mut hashes: BTreeMap<&str, &str> = text
        .lines()
        .filter_map(|line| line.split_once(' '))
        .collect();
    if updates {
        hashes.insert(name, &hash);
        let lines = hashes.iter().map(|(name, hash)| format!("{name} {hash}\n"));
        std::fs::write(&path, lines.collect::<String>()).unwrap();
    } else if hashes.get(name) != Some(&hash.as_str()) {
        reference.save(&output(name, "picture"));
        panic!("{name} is another picture than before; see target/golden and `make golden-diff`");
    }
}

fn on_backend(
    backend: &mut dyn Compositor,
    name: &str,
    scene: &Scene,
    pictures: &[Picture],
    reference: &Pixels,
) {
    let device = backend.fingerprint();
    let graph = Graph::whole(scene, pictures);
    let actual = Pixels::of(&backend.draw(&graph, pictures).unwrap());
    let is_filter = |pass: &Pass| !matches!(pass, Pass::Grade(_));
    let mut passes = scene.layers().flat_map(|layer| &layer.passes);
    let flip_mean = if passes.any(is_filter) {
        FLIP_MEAN_FILTERED
    } else {
        FLIP_MEAN
    };
    if let Err(why) = compare(&actual, reference, flip_mean) {
        actual.save(&output(name, "actual"));
        reference.save(&output(name, "expected"));
        difference(&actual, reference).save(&output(name, "diff"));
        panic!("{name} on {device}: {why}; see target/golden");
    }
    let planes = backend.draw_i420(&graph, pictures).unwrap();
    let wanted = reference::draw_i420(scene, pictures).unwrap();
    compare_planes(&planes, &wanted)
        .unwrap_or_else(|why| panic!("{name} as I420 on {device}: {why}"));
}

fn gap(a: [u8; 4], b: [u8; 4]) -> u8 {
    a.iter().zip(b).map(|(a, b)| a.abs_diff(b)).max().unwrap()
}

/// Whether the reference has an edge within one pixel of (`x`, `y`).
fn beside_edge(reference: &Pixels, x: u32, y: u32) -> bool {
    let here = reference.at(x, y);
    (y.saturating_sub(1)..=(y + 1).min(reference.height - 1)).any(|row| {
        (x.saturating_sub(1)..=(x + 1).min(reference.width - 1))
            .any(|column| gap(reference.at(column, row), here) > FAR)
    })
}

fn compare(actual: &Pixels, reference: &Pixels, flip_mean: f32) -> Result<(), String> {
    let mut off = 0u32;
    for y in 0..reference.height {
        for x in 0..reference.width {
            let gap = gap(actual.at(x, y), reference.at(x, y));
            if gap > CODES {
                off += 1;
            }
            if gap > FAR && !beside_edge(reference, x, y) {
                return Err(format!("({x}, {y}) differs by {gap}"));
            }
        }
    }
    let share = f64::from(off) / f64::from(reference.width * reference.height);
    if share > SHARE {
        return Err(format!("{off} pixels differ by more than {CODES}"));
    }
    let rgb = |pixels: &Pixels| {
        let bytes: Vec<u8> = pixels
            .bytes
            .chunks_exact(4)
            .flat_map(|p| p[..3].to_vec())
            .collect();
        nv_flip::FlipImageRgb8::with_data(pixels.width, pixels.height, &bytes)
    };
    let map = nv_flip::flip(
        rgb(reference),
        rgb(actual),
        nv_flip::DEFAULT_PIXELS_PER_DEGREE,
    );
    let mean = nv_flip::FlipPool::from_image(&map).mean();
    if mean > flip_mean {
        return Err(format!("FLIP mean {mean}"));
    }
    Ok(())
}

fn compare_planes(actual: &Frame, wanted: &Frame) -> Result<(), String> {
    assert_eq!(actual.format, PixelFormat::I420(YuvColor::OUTPUT));
    assert_eq!((actual.width, actual.height), (wanted.width, wanted.height));
    assert!(wanted.width.is_multiple_of(2) && wanted.height.is_multiple_of(2));
    for (n, (actual, wanted)) in actual.planes.iter().zip(&wanted.planes).enumerate() {
        let mut off = 0;
        let rows = actual
            .data
            .chunks(actual.stride)
            .zip(wanted.data.chunks(wanted.stride));
        for (actual, wanted) in rows {
            off += actual
                .iter()
                .zip(wanted)
                .filter(|(a, b)| a.abs_diff(**b) > CODES)
                .count();
        }
        // A thousandth, as of pixels; planes here have fewer than 2^20 samples.
        if off * 1000 > wanted.data.len() {
            return Err(format!(
                "{off} samples of plane {n} differ by more than {CODES}"
            ));
        }
    }
    Ok(())
}

fn difference(actual: &Pixels, reference: &Pixels) -> Pixels {
    let pairs = actual
        .bytes
        .chunks_exact(4)
        .zip(reference.bytes.chunks_exact(4));
    let bytes = pairs
        .flat_map(|(a, b)| {
            let [r, g, b] = [0, 1, 2].map(|n| a[n].abs_diff(b[n]).saturating_mul(8));
            [r, g, b, 255]
        })
        .collect();
    Pixels {
        width: reference.width,
        height: reference.height,
        bytes,
    }
}
