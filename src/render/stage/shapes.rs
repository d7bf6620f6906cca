//! The rasters of the current and the previous frame's shapes.

use std::collections::BTreeMap;
use std::sync::Arc;

use framelane_timeline::scene::{Layer, Scene};

use super::{fraction, id, nothing, window};
use crate::pixels::index;
use crate::shape::{self, Shape, Target};
use crate::{Picture, RenderError};

const MAX_BYTES: usize = 1 << 30;

#[derive(Debug, Default)]
pub(super) struct Shapes {
    current: Rasters,
    previous: Rasters,
}

#[derive(Debug, Default)]
struct Rasters {
    pictures: BTreeMap<u64, Picture>,
    bytes: usize,
}

impl Rasters {
    /// `key` is new.
    fn insert(&mut self, key: u64, picture: Picture) {
        self.bytes += raster_bytes(&picture);
        self.pictures.insert(key, picture);
    }

    fn remove(&mut self, key: u64) -> Option<Picture> {
        let picture = self.pictures.remove(&key)?;
        self.bytes -= raster_bytes(&picture);
        Some(picture)
    }
}

fn raster_bytes(picture: &Picture) -> usize {
    index(picture.frame.width) * index(picture.frame.height) * 4
}

impl Shapes {
    pub(super) fn start_frame(&mut self) {
        self.previous = std::mem::take(&mut self.current);
    }

    pub(super) fn picture(&mut self, scene: &Scene, layer: &Layer) -> Result<Picture, RenderError> {
        // A moving shape is drawn whole, once, unless its points are too far apart for that.
        let is_too_large = layer
            .graphic
            .as_deref()
            .is_some_and(|graphic| shape::has_distant_points(graphic, layer.detail));
        let has_window = (layer.rest.is_none() || is_too_large) && layer.distortion.is_none();
        let target = Target {
            size: layer.size,
            detail: layer.detail,
            fraction: fraction(layer.rest.unwrap_or(layer.transform), layer.detail),
            window: window::visible(scene, layer).filter(|_| has_window),
        };
        let key = id(&serde_json::to_vec(&(&layer.graphic, target))
            .expect("strings and numbers always serialise"));
        if let Some(picture) = self.previous.remove(key) {
            self.current.insert(key, picture);
        }
        if let Some(picture) = self.current.pictures.get(&key) {
            return Ok(picture.clone());
        }
        let picture = match layer.graphic.as_deref() {
            Some(graphic) => {
                let shape = Arc::new(Shape::new(graphic, &target));
                Picture {
                    shape: Some(Arc::clone(&shape)),
                    ..Picture::new(key, shape.placeholder(), shape.area())
                }
            }
            None => Picture::new(key, nothing().frame, nothing().area),
        };
        self.current.insert(key, picture.clone());
        if self.current.bytes + self.previous.bytes > MAX_BYTES {
            self.previous = Rasters::default();
        }
        if self.current.bytes > MAX_BYTES {
            return Err(RenderError::Limit(format!(
                "the shapes of one frame need more than {} MiB; use fewer or smaller shapes",
                MAX_BYTES >> 20
            )));
        }
        Ok(picture)
    }
}
