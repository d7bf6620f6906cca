//! No frame shows what `redact` hides. `FRAMELANE_CASES` sets the number of random compositions.
//!
//! Each source has a twin in which the two colours of its marker have changed places. Their cells have the same means, so any
//! difference between the frames of both is a leak.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use cluster::model::{Digest, FrameIndex};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::super::cutouts::Cutouts;
use super::{Decoders, Painter};
use crate::composition::{Json, Limits, capabilities, validate};
use crate::media::gst::GstEngine;
use crate::media::{Access, Frame, MediaEngine, stills};
use crate::render::image::probe_image;
use crate::render::{Backend, RenderError, Stage, StillCache};
use crate::settings::WorkerSettings;
use crate::timeline::{MediaInfo, Source, Timeline};
use crate::tools::Tools;

const CASES: usize = 40;
const MAX_PIXELS: u64 = 1 << 24;
/// Codes by which rounding may make twins differ. Their markers differ by about 200.
const TOLERANCE: u8 = 8;
/// The marker's colours, which have the luma of the grey around them.
const YUV: [[u8; 3]; 3] = [[126, 176, 176], [126, 80, 80], [126, 128, 128]];
const RGB: [[u8; 3]; 3] = [[214, 92, 229], [42, 164, 27], [128, 128, 128]];
const LOSSLESS: &str = "-c:v libx264 -qp 0";

/// A source of 128 × 64 pixels, or 20 frames of them in two seconds.
struct Kind {
    name: &'static str,
    /// The `ffmpeg` options that convert it.
    options: &'static str,
    /// Pixels between the marker and the edge of its region, for a decoder that interpolates chroma.
    inset: usize,
}

const fn kind(name: &'static str, options: &'static str, inset: usize) -> Kind {
    Kind {
        name,
        options,
        inset,
    }
}

const KINDS: [Kind; 10] = [
    kind("plain.mp4", "-colorspace bt709", 0),
    kind("10-bit.mp4", "-pix_fmt yuv420p10le", 0),
    kind(
        "hlg.mp4",
        "-pix_fmt yuv420p10le -x264-params colorprim=bt2020:colormatrix=bt2020nc:transfer=arib-std-b67",
        4,
    ),
    kind("rotated.mp4", "-vf transpose=clock", 0),
    kind(
        "alpha.webm",
        "-pix_fmt yuva420p -c:v libvpx-vp9 -lossless 1",
        4,
    ),
    kind(
        "animated.gif",
        "-vf split[a][b];[a]palettegen[p];[b][p]paletteuse=dither=none",
        0,
    ),
    kind("photo.png", "-frames:v 1", 0),
    kind(
        "reduced.png",
        "-frames:v 1 -s 3072x1536 -sws_flags neighbor",
        0,
    ),
    kind(
        "rotated.jpg",
        "-frames:v 1 -vf transpose=cclock -pix_fmt yuvj444p -q:v 1",
        0,
    ),
    kind("drawing.svg", "", 0),
];

impl Kind {
    fn has_extension(&self, extensions: &[&str]) -> bool {
        extensions.iter().any(|one| self.name.ends_with(one))
    }

    fn is_video(&self) -> bool {
        self.has_extension(&["mp4", "webm"])
    }

    fn is_still(&self) -> bool {
        self.has_extension(&["png", "jpg", "svg"])
    }

    /// The region of its marker. In frames 2 to 16 of a moving source, that moves by 2 pixels per frame.
    fn region(&self, style: &str) -> Value {
        let mut region =
            json!({"x": "25%", "y": "25%", "width": "50%", "height": "50%", "style": style});
        if !self.is_still() {
            region["start"] = json!(0.2);
            region["end"] = json!(1.7);
            region["keyframes"] =
                json!({"x": [{"time": 0, "value": "0%"}, {"time": 2, "value": "31.25%"}]});
        }
        region
    }

    fn element(&self) -> Value {
        let url = format!("http://host/{}", self.name);
        let kind = if self.is_video() { "video" } else { "image" };
        json!({"type": kind, "source_url": url, "duration": 0.8, "fit": "cover"})
    }

    /// The index of a pixel's colour.
    fn color(&self, twin: usize, frame: usize, x: usize, y: usize) -> usize {
        let left = if self.is_still() { 32 } else { 2 * frame };
        let is_marker = (self.is_still() || (2..17).contains(&frame))
            && (left + self.inset..left + 64 - self.inset).contains(&x)
            && (16 + self.inset..48 - self.inset).contains(&y);
        if is_marker { twin ^ (y / 32) } else { 2 }
    }

    fn raw_frames(&self, twin: usize) -> Vec<u8> {
        let pixels = |step| {
            (0..64)
                .step_by(step)
                .flat_map(move |y| (0..128).step_by(step).map(move |x| (x, y)))
        };
        let mut bytes = Vec::new();
        for frame in 0..20 {
            let color = |(x, y)| self.color(twin, frame, x, y);
            if self.is_video() {
                for (plane, step) in [(0, 1), (1, 2), (2, 2)] {
                    bytes.extend(pixels(step).map(|at| YUV[color(at)][plane]));
                }
            } else {
                bytes.extend(pixels(1).flat_map(|at| RGB[color(at)]));
            }
        }
        bytes
    }

    fn write(&self, directory: &Path, twin: usize) -> PathBuf {
        let file = directory.join(format!("{twin}-{}", self.name));
        if self.has_extension(&["svg"]) {
            let [top, bottom] = [twin, 1 - twin]
                .map(|color| format!("rgb({},{},{})", RGB[color][0], RGB[color][1], RGB[color][2]));
            let svg = format!(
                "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 128 64'><rect width='128' height='64' fill='gray'/>\
                 <path d='M32 16h64v8h-64z' fill='{top}'/><path d='M32 40h64v8h-64z' fill='{bottom}'/></svg>"
            );
            std::fs::write(&file, svg).unwrap();
            return file;
        }
        let raw = directory.join("raw");
        std::fs::write(&raw, self.raw_frames(twin)).unwrap();
        let format = if self.is_video() { "yuv420p" } else { "rgb24" };
        let input = format!("-f rawvideo -pix_fmt {format} -s 128x64 -r 10");
        let codec = if self.has_extension(&["mp4"]) {
            LOSSLESS
        } else {
            ""
        };
        ffmpeg(&input, &raw, &format!("{codec} {}", self.options), &file);
        match self.name {
            "rotated.mp4" => {
                std::fs::rename(&file, &raw).unwrap();
                ffmpeg("", &raw, "-c copy -metadata:s:v rotate=90", &file);
            }
            "rotated.jpg" => {
                let exif = b"\xff\xe1\0\x22Exif\0\0MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
                let jpeg = std::fs::read(&file).unwrap();
                std::fs::write(&file, [&jpeg[..2], &exif[..], &jpeg[2..]].concat()).unwrap();
            }
            _ => {}
        }
        file
    }
}

fn ffmpeg(input_options: &str, input: &Path, options: &str, output: &Path) {
    let status = Command::new("ffmpeg")
        .args(["-v", "error", "-y"])
        .args(input_options.split_whitespace())
        .arg("-i")
        .arg(input)
        .args(options.split_whitespace())
        .arg(output)
        .status();
    assert!(status.unwrap().success(), "{options}");
}

/// The twins of some sources, and what draws them. All compositions share its caches.
struct Studio {
    _directory: tempfile::TempDir,
    engine: Arc<dyn MediaEngine>,
    tools: Tools,
    stills: StillCache,
    sources: Vec<(&'static str, [(PathBuf, MediaInfo); 2])>,
}

impl Studio {
    fn new<'a>(kinds: impl IntoIterator<Item = &'a Kind>) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let engine: Arc<dyn MediaEngine> = Arc::new(GstEngine::new().unwrap());
        let settings = WorkerSettings {
            backend: Backend::Cpu,
            ..WorkerSettings::default()
        };
        let mut tools = Tools::with_engine(&settings, Ok(Arc::clone(&engine)));
        let text = tools.text(&[]).unwrap();
        let mut sources = Vec::new();
        for kind in kinds {
            let twins = [0, 1].map(|twin| {
                let file = kind.write(directory.path(), twin);
                let info = if kind.is_video() {
                    engine.probe(&file).unwrap()
                } else {
                    probe_image(&file, MAX_PIXELS, &text).unwrap()
                };
                (file, info)
            });
            sources.push((kind.name, twins));
        }
        Self {
            _directory: directory,
            engine,
            tools,
            stills: StillCache::default(),
            sources,
        }
    }

    fn stage(&mut self, request: &Value, twin: u8) -> (Timeline, Stage, Vec<PathBuf>) {
        let limits = Limits::default();
        let json = Json::parse(request.to_string().as_bytes()).unwrap();
        let (composition, _) = validate(&json, &limits)
            .unwrap_or_else(|violations| panic!("{request}: {violations:?}"));
        let mut files = Vec::new();
        let mut sources = Vec::new();
        for used in composition.source_urls() {
            let mut known = (0_u8..).zip(&self.sources);
            let (number, (_, twins)) = known
                .find(|(_, (name, _))| used.url.ends_with(name))
                .unwrap();
            let (file, info) = twins[usize::from(twin)].clone();
            let digest = Digest([1 + 2 * number + twin; 32]);
            files.push(file);
            sources.push(Source { digest, info });
        }
        let text = self.tools.text(&[]).unwrap();
        let (timeline, _) =
            Timeline::resolve(composition, sources, &[], text.as_ref(), &limits).unwrap();
        let stage =
            Stage::new(text, &timeline, &files, MAX_PIXELS).with_still_cache(self.stills.clone());
        (timeline, stage, files)
    }

    /// The frames of a twin in RGBA. They are drawn for an encoder that takes NV12 if `metadata.nv12` is set.
    fn frames(&mut self, request: &Value, twin: u8) -> Vec<Vec<u8>> {
        let (timeline, stage, files) = self.stage(request, twin);
        let decoders = Decoders::new(Arc::clone(&self.engine), files, MAX_PIXELS);
        let mut painter = Painter::new(&mut self.tools, stage, &timeline, decoders);
        painter.prefers_nv12 = request["metadata"]["nv12"].is_string();
        let frames = (0..timeline.frames).map(|frame| {
            let begun = painter.begin(FrameIndex(frame)).unwrap();
            let frame = painter.finish(begun).unwrap().deinterleaved().unwrap();
            stills::rgba(&frame).unwrap().planes[0].data.to_vec()
        });
        frames.collect()
    }

    /// The frames in which the twins differ.
    fn leaks(&mut self, request: &Value) -> Vec<usize> {
        let [one, other] = [0, 1].map(|twin| self.frames(request, twin));
        let differs = |frame: &usize| {
            let mut samples = one[*frame].iter().zip(&other[*frame]);
            samples.any(|(one, other)| one.abs_diff(*other) > TOLERANCE)
        };
        (0..one.len()).filter(differs).collect()
    }
}

fn with(mut object: Value, fields: &Value) -> Value {
    for (name, value) in fields.as_object().unwrap() {
        object[name] = value.clone();
    }
    object
}

/// One of the objects of an array.
fn any<'a>(random: &mut StdRng, choices: &'a Value) -> &'a Value {
    choices.as_array().unwrap().choose(random).unwrap()
}

fn random_clip(random: &mut StdRng, kind: &Kind, index: usize) -> Value {
    let style = ["pixelate", "blur", "fill"].choose(random).unwrap();
    let motion = *capabilities().motions.supported.choose(random).unwrap();
    let grows = json!([{"time": 0, "value": 100}, {"time": 0.8, "value": 900}]);
    let framings = json!([
        {},
        {"fit": "fill", "flip_horizontal": true, "flip_vertical": true},
        {"fit": "contain", "letterbox": "blur"},
        {"crop_left": 0.4, "crop_top": 0.3},
        {"zoom": 400, "focus": {"x": 0.3, "y": 0.3}},
        {"keyframes": {"zoom": grows}, "focus": {"x": 0.4, "y": 0.3}},
        {"z_rotation": 25, "keyframes": {"scale": grows}},
        {"y_rotation": 40, "width": "70%", "height": "70%"},
        {"width": "60%", "height": "60%", "border_radius": 9, "shadow_color": "red", "shadow_blur": 4},
    ]);
    let looks = json!([
        {}, {},
        {"effects": [{"type": "echo"}]},
        {"effects": [{"type": "ghosting"}]},
        {"motion_blur": true},
        {"mask_shape": "star"},
        {"opacity": 70},
    ]);
    let timings = json!([
        {"in_point": 0.1},
        {"in_point": 1.1},
        {"speed": 2.3},
        {"in_point": 0.5, "speed": 0.4},
        {"freeze_at": 1.65},
        {"in_point": 1.4, "out_point": 1.7, "hold": true},
        {"in_point": 1.5, "out_point": 1.9, "loop": true},
    ]);
    let own =
        json!({"id": format!("clip{index}"), "morph_name": "clip", "redact": [kind.region(style)]});
    let mut clip = with(kind.element(), &own);
    clip = with(clip, any(random, &framings));
    clip = with(clip, any(random, &looks));
    if kind.is_video() {
        clip = with(clip, any(random, &timings));
    }
    if random.random_bool(0.6) {
        clip["motion"] = json!([{"type": motion, "duration": 0.4}]);
    }
    clip
}

/// Two clips in a transition, of which the first shows `kind`.
fn random_request(random: &mut StdRng, kind: &Kind) -> Value {
    let outputs = json!([
        {"width": 128, "height": 64},
        {"width": 128, "height": 64, "metadata": {"nv12": "yes"}},
        {"width": 54, "height": 96},
        {"width": 128, "height": 128, "render_scale": 0.5},
        {"width": 96, "height": 54, "output_format": "gif"},
        {"width": 96, "height": 54, "output_format": "webm", "alpha": true},
        {"width": 64, "height": 64, "output_format": "mov"},
    ]);
    let scenes = json!([{}, {"duration": 1}, {"zoom": 300}, {"z_rotation": 10, "opacity": 90}]);
    let other = KINDS.choose(random).unwrap();
    let mut elements = [random_clip(random, kind, 0), random_clip(random, other, 1)];
    let transition = if random.random_bool(0.25) {
        "morph"
    } else {
        *capabilities().transitions.supported.choose(random).unwrap()
    };
    if transition == "morph" || random.random_bool(0.3) {
        elements = elements.map(|clip| {
            with(
                json!({"type": "scene", "elements": [clip]}),
                any(random, &scenes),
            )
        });
    } else {
        elements[1]["time"] = json!(0.8);
    }
    let transitions =
        json!([{"type": transition, "duration": 0.4, "handles": random.random_bool(0.5)}]);
    let request = json!({"frame_rate": 10, "elements": elements, "transitions": transitions});
    with(request, any(random, &outputs))
}

fn without_redact(mut request: Value) -> Value {
    let fields = request.as_object_mut().unwrap();
    fields.remove("redact");
    if let Some(Value::Array(elements)) = fields.get_mut("elements") {
        *elements = elements.drain(..).map(without_redact).collect();
    }
    request
}

#[test]
fn no_frame_of_any_output_shows_a_marker_inside_redact() {
    let number = |name: &str| std::env::var(name).ok()?.parse::<usize>().ok();
    let seed = number("FRAMELANE_SEED").unwrap_or(1);
    let mut random = StdRng::seed_from_u64(seed as u64);
    let mut studio = Studio::new(&KINDS);
    let mut exposed = [false; KINDS.len()];
    for case in 0..number("FRAMELANE_CASES").unwrap_or(CASES).max(CASES) {
        let kind = case % KINDS.len();
        let request = random_request(&mut random, &KINDS[kind]);
        // The control comes first, and so leaves plain frames in the caches.
        if !exposed[kind] {
            let leaks = studio.leaks(&without_redact(request.clone()));
            exposed[kind] = leaks.first().is_some_and(|frame| *frame < 6);
        }
        let leaks = studio.leaks(&request);
        assert!(leaks.is_empty(), "seed {seed}, frames {leaks:?}: {request}");
    }
    assert_eq!(exposed, [true; KINDS.len()], "markers without `redact`");
}

#[test]
fn an_element_without_redact_shows_the_same_source_unchanged() {
    let kinds = KINDS
        .iter()
        .filter(|kind| ["plain.mp4", "photo.png", "drawing.svg"].contains(&kind.name));
    let mut studio = Studio::new(kinds.clone());
    for kind in kinds {
        let top = with(kind.element(), &json!({"height": 64, "y": 32}));
        let bottom = json!({"height": 64, "y": 96, "redact": [kind.region("pixelate")]});
        let bottom = with(kind.element(), &bottom);
        for elements in [[&top, &bottom], [&bottom, &top]] {
            let request = json!({"width": 128, "height": 128, "frame_rate": 10, "output_format": "gif", "elements": elements});
            let [hidden, twin] = [0, 1].map(|twin| studio.frames(&request, twin).remove(5));
            let plain = studio.frames(&without_redact(request), 0).remove(5);
            let half = hidden.len() / 2;
            assert!(hidden[..half] == plain[..half], "{}", kind.name);
            assert!(hidden[..half] != twin[..half], "{}", kind.name);
            assert!(hidden[half..] == twin[half..], "{}", kind.name);
        }
    }
}

#[test]
fn the_model_of_a_cutout_sees_only_redacted_frames() {
    let kind = &KINDS[0];
    let mut studio = Studio::new([kind]);
    // Frame 17 has no region, but the two before it have.
    let cutout = json!({"in_point": 1.7, "duration": 0.1, "remove_background": true, "redact": [kind.region("blur")]});
    let request = json!({"width": 128, "height": 64, "frame_rate": 10, "elements": [with(kind.element(), &cutout)]});
    let mut inputs = |request: &Value, twin: u8| {
        let (timeline, mut stage, files) = studio.stage(request, twin);
        let video = timeline.sources[0].info.video.as_ref().unwrap();
        let mut decoder = studio
            .engine
            .open(&files[0], video, 15, Access::Sequential)
            .unwrap();
        let mut decode =
            |index: u64| Ok::<Frame, RenderError>(decoder.frame_or_nv12(index).unwrap());
        let mut inputs = Vec::new();
        let mut infer = |rgb: Vec<f32>| {
            let person = vec![1.0_f32; rgb.len() / 3];
            inputs.push(rgb);
            Ok::<Vec<f32>, RenderError>(person)
        };
        let scene = timeline.evaluate(FrameIndex(0)).scene;
        let layer = scene.layers().next().unwrap();
        Cutouts::default()
            .picture(&mut stage, &scene, layer, &mut decode, &mut infer)
            .unwrap();
        inputs
    };
    assert!(inputs(&request, 0) == inputs(&request, 1));
    let plain = without_redact(request);
    assert!(inputs(&plain, 0) != inputs(&plain, 1));
}

#[test]
fn a_layer_that_has_lost_its_regions_is_not_drawn() {
    let kind = &KINDS[6];
    let redacted = with(kind.element(), &json!({"redact": [kind.region("fill")]}));
    let (timeline, mut stage, _) = Studio::new([kind]).stage(&json!({"elements": [redacted]}), 0);
    let scene = timeline.evaluate(FrameIndex(0)).scene;
    let layer = scene.layers().next().unwrap();
    let lost = crate::scene::Layer::plain(layer.content, layer.size);
    let picture = stage.picture(&scene, &lost, |_| Ok::<_, RenderError>(Frame::grey(2, 2)));
    assert!(picture.is_err_and(|error| error.to_string().contains("failed to redact")));
}
