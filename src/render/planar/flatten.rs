//! The inputs that only the GPU reads directly, nested scenes and NV12, as frames for the CPU's kernels.

use std::borrow::Cow;

use framelane_media::Frame;

use super::PlanarCompositor;
use crate::graph::Draw;
use crate::occlusion::is_opaque;
use crate::{Graph, Picture, RenderError};

impl PlanarCompositor {
    /// `pictures`, with all that are visible in `graph` as I420 or RGBA.
    ///
    /// # Errors
    /// [`RenderError::Picture`] for a missing or truncated frame.
    pub fn flatten<'a>(
        &mut self,
        graph: &Graph,
        pictures: &'a [Picture],
    ) -> Result<Cow<'a, [Picture]>, RenderError> {
        if pictures.iter().all(is_flat) {
            return Ok(Cow::Borrowed(pictures));
        }
        let mut flat = pictures.to_vec();
        for layer in graph.visible(pictures).flat_map(Draw::layers) {
            if let Some(picture) = flat.get_mut(layer) {
                self.flatten_picture(picture)?;
            }
        }
        Ok(Cow::Owned(flat))
    }

    fn flatten_picture(&mut self, picture: &mut Picture) -> Result<(), RenderError> {
        for earlier in &mut picture.earlier {
            self.flatten_picture(earlier)?;
        }
        if is_flat(picture) {
            return Ok(());
        }
        picture.frame = match self.flattened.get(&picture.id) {
            Some(frame) => frame.clone(),
            None => self.flat_frame(picture)?,
        };
        picture.nested = None;
        self.flattened.insert(picture.id, picture.frame.clone());
        Ok(())
    }

    fn flat_frame(&mut self, picture: &Picture) -> Result<Frame, RenderError> {
        let Some(scene) = &picture.nested else {
            let frame = picture.frame.deinterleaved();
            return frame.map_err(|error| RenderError::Picture(error.to_string()));
        };
        if is_opaque(&picture.frame)
            && let Some((_, frame)) = self.draw_nested(&scene.graph, &scene.pictures)?
        {
            return Ok(frame);
        }
        self.draw_nested_rgba(&scene.graph, &scene.pictures)
    }
}

fn is_flat(picture: &Picture) -> bool {
    picture.nested.is_none() && !picture.frame.is_nv12() && picture.earlier.iter().all(is_flat)
}
