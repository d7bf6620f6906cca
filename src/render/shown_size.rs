//! The resolution of a source that a frame needs. It depends on the layer alone, so equal scenes still give equal pixels.

use framelane_timeline::scene::Layer;

use crate::{Picture, offscreen, rgba_frame};

/// The width and height to which the compositor scales the layer's whole upright image or video frame, including what a
/// crop or the box cuts off. At this size, one texel is one pixel of the first target: an effect's raster, or the canvas.
///
/// `None`: there is no single size, because the layer is tilted or draws nothing.
#[must_use]
pub fn shown_size(layer: &Layer) -> Option<(f64, f64)> {
    let one_texel = Picture::new(0, rgba_frame(1, 1, vec![0; 4]), layer.area);
    let (stages, on_canvas) = offscreen::stages(layer, &one_texel)?;
    let placement = match stages.first() {
        Some(stage) => &stage.instances.first()?.placement,
        None => &on_canvas,
    };
    let (across, down) = placement.density;
    (!placement.is_tilted() && across.min(down) > 0.0).then(|| (1.0 / across, 1.0 / down))
}

#[cfg(test)]
mod tests {
    use framelane_timeline::scene::Homography;
    use shaders::raster::Pass;

    use super::*;
    use crate::testing::layer;

    #[test]
    fn the_size_follows_scale_rotation_crop_camera_and_effects() {
        let size = |change: fn(&mut Layer)| {
            let mut layer = layer((400.0, 200.0), Homography::IDENTITY);
            change(&mut layer);
            shown_size(&layer).map(|(width, height)| (width.round(), height.round()))
        };
        assert_eq!(size(|_| {}), Some((400.0, 200.0)));
        assert_eq!(size(|layer| layer.transform.a = -0.5), Some((200.0, 200.0)));
        assert_eq!(size(|layer| layer.part.width = 0.25), Some((1600.0, 200.0)));
        assert_eq!(size(|layer| layer.camera.zoom = 1.5), Some((600.0, 300.0)));
        assert_eq!(size(|layer| layer.transform.g = 0.001), None);
        let rotated = size(|layer| {
            let map = &mut layer.transform;
            [map.a, map.b, map.c, map.d] = [0.6, 0.8, -0.8, 0.6];
        });
        assert_eq!(rotated, Some((400.0, 200.0)));
        let blurred = size(|layer| {
            layer.passes.push(Pass::Blur { sigma: 1.0 });
            layer.detail = 2.0;
        });
        assert_eq!(blurred, Some((800.0, 400.0)));
    }
}
