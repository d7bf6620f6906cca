//! The warning for a video that is cropped by a canvas which the request has not chosen.

use serde_json::Value;

use crate::composition::{Element, ElementKind, Fit, LateRequest, Warning, WarningCode};
use crate::output::Holds;
use crate::timeline::Timeline;
use crate::timeline::evaluating::layout::{Natural, box_size};

const DEFAULT_CANVAS: (u32, u32) = (1280, 720);
/// The share of a video's area that may be cropped without a warning. 4:3 loses a quarter.
const MAX_LOSS: f64 = 0.4;

impl Timeline {
    /// Whether a request leaves its size to the default, which a composition cannot tell.
    pub fn has_default_size(request: &Value) -> bool {
        request["width"].is_null() && request["format_source"].is_null()
    }

    /// The warnings that apply if the request has the default size.
    pub fn cropped_sources(&self) -> Vec<Warning> {
        let composition = &self.composition;
        if (composition.width, composition.height) != DEFAULT_CANVAS {
            return Vec::new();
        }
        let remedy = "set format_source to its id, or set width and height";
        drawn(self)
            .filter_map(|element| cropped(self, element, "default", remedy))
            .collect()
    }
}

impl LateRequest {
    /// The warnings for videos that the canvas of `format_source` crops. `None`: no source decides the canvas.
    pub fn cropped_sources(&self, timeline: &Timeline) -> Option<Vec<Warning>> {
        let is_unintended = |element: &&Element| {
            let states = |field: &str| self.states(&format!("{}.{field}", element.path()));
            self.fields.format_source != Some(element.index) && !states("fit") && !states("focus")
        };
        let remedy = "set fit to contain to show all of it, or to cover to accept that";
        let warnings = drawn(timeline)
            .filter(is_unintended)
            .filter_map(|element| cropped(timeline, element, "format_source", remedy));
        Self::has_late_size(&self.json).then(|| warnings.collect())
    }
}

fn drawn(timeline: &Timeline) -> impl Iterator<Item = &Element> {
    let has_frames = timeline.composition.output_format.facts().holds != Holds::Sound;
    let elements = timeline.composition.elements.iter();
    elements.filter(move |element| has_frames && element.is_visible() && !element.is_mask())
}

fn cropped(timeline: &Timeline, element: &Element, origin: &str, remedy: &str) -> Option<Warning> {
    let ElementKind::Video(video) = &element.kind else {
        return None;
    };
    let source = timeline.source_of(element.index)?.1.video.as_ref()?;
    let width = f64::from(source.width) * (1.0 - video.look.crop_left - video.look.crop_right);
    let height = f64::from(source.height) * (1.0 - video.look.crop_top - video.look.crop_bottom);
    let canvas = timeline.canvas();
    let size = box_size(
        &video.visual,
        timeline.canvas_of(element),
        Natural::Picture(width, height),
    );
    let fills = video.fit == Fit::Cover
        && !video.visual.is_in_flow()
        && size.0 >= canvas.0
        && size.1 >= canvas.1;
    let ratio = (width / height) / (canvas.0 / canvas.1);
    let loss = 1.0 - ratio.min(ratio.recip());
    // A backdrop, as behind a pillarboxed copy.
    let shows_all = |other: &Element| {
        other.is_visible()
            && other.fit() == Fit::Contain
            && other.kind.source() == element.kind.source()
    };
    (fills && loss > MAX_LOSS && !timeline.composition.elements.iter().any(shows_all)).then(|| {
        let message = format!(
            "the {origin} canvas of {}x{} crops {:.0} % of this {}x{} video; {remedy}",
            canvas.0,
            canvas.1,
            100.0 * loss,
            source.width,
            source.height
        );
        Warning::of(element.path(), WarningCode::SourceCropped, message)
    })
}
