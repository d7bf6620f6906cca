//! The `zoom` of a video, image or scene, and a face as its focus. It precedes effects, which therefore run at the output's resolution.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Fit, PictureLook};

use super::evaluate::focus;
use crate::Timeline;
use crate::data::layout;
use crate::scene::Content;
use crate::scene::{Homography, Rect};

/// The content's `area` in a box of `size`, after its zoom.
pub(crate) fn magnified(look: &PictureLook, area: Rect, size: (f64, f64)) -> Rect {
    if look.zoom == 1.0 {
        return area;
    }
    let (x, y) = focus(look).unwrap_or((0.5, 0.5));
    let width = area.width * look.zoom;
    let height = area.height * look.zoom;
    Rect {
        x: offset(width, size.0, x),
        y: offset(height, size.1, y),
        width,
        height,
    }
}

/// The start of content in a window, with `focus` as near the centre as the edges allow.
fn offset(content: f64, window: f64, focus: f64) -> f64 {
    if content <= window {
        return (window - content) / 2.0;
    }
    (window / 2.0 - focus * content)
        .max(window - content)
        .min(0.0)
}

impl Timeline {
    /// The transform from a scene's content to its box. `None`: it has no zoom then.
    pub(crate) fn scene_zoom(&self, scene: &Element, at: MediaTime) -> Option<Homography> {
        self.zoom_in_box(scene, at, None)
    }

    /// The same for a box that may have another `size` than its own.
    pub(crate) fn zoom_in_box(
        &self,
        scene: &Element,
        at: MediaTime,
        size: Option<(f64, f64)>,
    ) -> Option<Homography> {
        let mut animated = self.animated(scene, at)?;
        animated.look().filter(|look| look.zoom != 1.0)?;
        if let Some(focus) = self.aimed_focus(scene, at) {
            animated.to_mut().look_mut()?.focus = Some(focus);
        }
        let look = animated.look()?;
        let size = size.or_else(|| self.scene_box(scene, Some(at)))?;
        let area = magnified(look, layout::content_rect(Fit::Fill, size, size), size);
        Some(Homography {
            a: look.zoom,
            d: look.zoom,
            e: area.x,
            f: area.y,
            ..Homography::IDENTITY
        })
    }

    /// `transform`, which starts in a scene's box, for the scene's content.
    pub(crate) fn through_zoom(
        &self,
        scene: &Element,
        at: MediaTime,
        transform: Homography,
    ) -> Homography {
        self.scene_zoom(scene, at)
            .map_or(transform, |zoom| zoom.then(&transform))
    }
}

impl Timeline {
    /// The focus of an element that follows a face.
    pub(crate) fn face_focus(&self, element: &Element, at: MediaTime) -> Option<(f64, f64)> {
        self.cameras
            .get(&element.index)?
            .at(self.source_time(element, at)?)
    }

    /// The time of the source's frame that an element shows at `at`.
    pub(crate) fn source_time(&self, element: &Element, at: MediaTime) -> Option<i64> {
        let (_, info) = self.source_of(element.index)?;
        match self.content(element, at)? {
            Content::Video { frame, .. } => info.video.as_ref()?.frames.time(frame),
            _ => Some(0),
        }
    }
}
