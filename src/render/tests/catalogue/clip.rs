//! Renders compositions whose sources are in memory.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};

use framelane_composition::{Json, Limits, validate};
use framelane_media::Frame;
use framelane_render::cpu::CpuCompositor;
use framelane_render::text::TextEngine;
use framelane_render::{Compositor, Graph, Picture, RenderError, Stage, rgba_frame};
use framelane_timeline::scene::Scene;
use framelane_timeline::{FrameTable, MediaInfo, Source, Timeline, VideoInfo, YuvColor};
use framelane_types::{Digest, FrameIndex};
use image::{Rgba, RgbaImage};
use serde_json::Value;

/// The `source_url` of the first and the second source.
pub(crate) const A: &str = "https://example.com/0";
pub(crate) const B: &str = "https://example.com/1";

/// The frames of a 30 fps video of 100 seconds, by index.
pub(crate) type Video = Box<dyn Fn(u64) -> Frame>;

static TEXT: LazyLock<Arc<TextEngine>> = LazyLock::new(|| Arc::new(TextEngine::new()));

/// All images here are premultiplied.
pub(crate) fn frame_of(image: &RgbaImage) -> Frame {
    rgba_frame(image.width(), image.height(), image.to_vec())
}

pub(crate) fn image_of(frame: &Frame) -> RgbaImage {
    RgbaImage::from_raw(frame.width, frame.height, frame.planes[0].data.to_vec()).unwrap()
}

/// A video that shows one image.
pub(crate) fn still(image: &RgbaImage) -> Video {
    let frame = frame_of(image);
    Box::new(move |_| frame.clone())
}

pub(crate) fn flat(width: u32, height: u32, [r, g, b]: [u8; 3]) -> RgbaImage {
    RgbaImage::from_pixel(width, height, Rgba([r, g, b, 255]))
}

/// A frame of *Big Buck Bunny*.
pub(crate) fn photo(width: u32, height: u32) -> RgbaImage {
    static PHOTO: LazyLock<RgbaImage> = LazyLock::new(|| {
        image::load_from_memory(include_bytes!(
            "../../../../docs/examples/media/photo-1.jpg"
        ))
        .unwrap()
        .into_rgba8()
    });
    let composition = serde_json::json!({"width": width, "height": height, "elements": [{"type": "video", "source_url": A}]});
    Clip::new(&composition, vec![still(&PHOTO)]).frame(0)
}

/// The mean difference of R, G and B in codes.
pub(crate) fn mean_difference(a: &RgbaImage, b: &RgbaImage) -> f64 {
    assert_eq!(a.dimensions(), b.dimensions());
    let differences = a
        .pixels()
        .zip(b.pixels())
        .flat_map(|(a, b)| (0..3).map(|n| u64::from(a[n].abs_diff(b[n]))));
    differences.sum::<u64>() as f64 / f64::from(3 * a.width() * a.height())
}

/// The largest difference of any channel in codes.
pub(crate) fn max_difference(a: &RgbaImage, b: &RgbaImage) -> u8 {
    assert_eq!(a.dimensions(), b.dimensions());
    a.iter()
        .zip(b.iter())
        .map(|(a, b)| a.abs_diff(*b))
        .max()
        .unwrap()
}

/// A resolved composition of `video` and `text` elements.
pub(crate) struct Clip {
    pub(crate) timeline: Timeline,
    videos: Vec<Video>,
    /// The index in `videos` of each source of the timeline.
    order: Vec<usize>,
}

impl Clip {
    pub(crate) fn new(composition: &Value, videos: Vec<Video>) -> Self {
        let limits = Limits::default();
        let (valid, _) = validate(
            &Json::parse(composition.to_string().as_bytes()).unwrap(),
            &limits,
        )
        .unwrap();
        let order: Vec<usize> = valid
            .source_urls()
            .iter()
            .map(|used| usize::from(used.url == B))
            .collect();
        let sources = order
            .iter()
            .map(|video| source(&videos[*video](0)))
            .collect();
        let (timeline, _) = Timeline::resolve(valid, sources, &[], TEXT.as_ref(), &limits).unwrap();
        Self {
            timeline,
            videos,
            order,
        }
    }

    pub(crate) fn staged(&self, frame: u64) -> (Scene, Vec<Picture>) {
        let shown = self.timeline.evaluate(FrameIndex(frame));
        let mut stage = Stage::new(Arc::clone(&TEXT), &self.timeline, &[], u64::MAX);
        let pictures = shown
            .scene
            .layers()
            .zip(&shown.elements)
            .map(|(layer, element)| {
                let decode = |frame| {
                    let (source, _) = self.timeline.source_of(element.unwrap()).unwrap();
                    Ok::<_, RenderError>(self.videos[self.order[source]](frame))
                };
                stage.picture(&shown.scene, layer, decode).unwrap()
            });
        let pictures = pictures.collect();
        (shown.scene, pictures)
    }

    /// An output frame from the CPU backend.
    pub(crate) fn frame(&self, frame: u64) -> RgbaImage {
        self.frame_on(&mut CpuCompositor::new(u64::MAX), frame)
    }

    pub(crate) fn frame_on(&self, backend: &mut dyn Compositor, frame: u64) -> RgbaImage {
        let (scene, pictures) = self.staged(frame);
        image_of(
            &backend
                .draw(&Graph::whole(&scene, &pictures), &pictures)
                .unwrap(),
        )
    }
}

/// Its digest is unique, because backends cache by digest.
fn source(frame: &Frame) -> Source {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    let number = COUNT.fetch_add(1, Ordering::Relaxed).to_le_bytes();
    let video = VideoInfo {
        track: 0,
        codec: "h264".to_owned(),
        width: frame.width,
        height: frame.height,
        coded_width: frame.width,
        coded_height: frame.height,
        rotation: 0,
        mirrored: false,
        plain: false,
        color: YuvColor::OUTPUT,
        frames: FrameTable::constant(30, 1, 3000),
    };
    Source {
        digest: Digest(std::array::from_fn(|n| number[n % 8])),
        info: MediaInfo {
            container: "mp4".to_owned(),
            video: Some(video),
            ..MediaInfo::of_table()
        },
    }
}
