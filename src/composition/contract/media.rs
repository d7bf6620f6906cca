//! The media element: a video element that becomes an image element if its source is an image.

use super::{Clip, Common, Composition, Element, ElementKind, Image, PictureLook, Video, Visual};
use crate::fields::object::{Change, Group, Object as _, Table, tag};

pub(super) const MEDIA: &Table = &Table {
    name: "media",
    tag: tag!("media" tagged),
    fields: Video::TABLE.fields,
    groups: &[
        Group {
            table: Common::TABLE,
            changes: &[Change::required("duration")],
        },
        Group {
            table: Clip::TABLE,
            changes: &[Change::default("loop", "true")],
        },
        Group {
            table: Visual::TABLE,
            changes: &[],
        },
        Group {
            table: PictureLook::TABLE,
            changes: &[],
        },
    ],
};

impl Element {
    /// Turns a media element into an image element. Other elements are unchanged.
    pub fn become_image(&mut self) {
        if let ElementKind::Video(video) = &self.kind
            && video.may_be_image
        {
            let mut video = video.clone();
            if let Some(keyframes) = &mut video.common.keyframes {
                keyframes.speed = None;
                keyframes.volume = None;
            }
            self.kind = ElementKind::Image(Image {
                source_url: video.source_url,
                fit: video.fit,
                letterbox: video.letterbox,
                redact: video.redact,
                plays_once: video.hold,
                common: video.common,
                visual: video.visual,
                look: video.look,
            });
        }
    }
}

impl Composition {
    /// Whether a media element shows `url`, so that its content decides how it is probed.
    pub fn has_media_element(&self, url: &str) -> bool {
        self.elements.iter().any(|element| {
            matches!(&element.kind, ElementKind::Video(video) if video.may_be_image && video.source_url == url)
        })
    }
}
