//! The last stages of a layer: the blur, glitch or tiles of its motions.

use framelane_timeline::scene::{Homography, Rect};
use shaders::pose::{Breakup, Distortion};
use shaders::raster::Pass;

use super::{Bench, aligned, pixels};
use crate::geometry::drawn_region;
use crate::{Part, PixelRect};

/// The side of an explosion's tile, in pixels at 1080p.
const TILE: f64 = 90.0;

impl Bench {
    /// `None`: nothing of the layer is visible.
    pub(super) fn distort(&mut self, distortion: &Distortion) -> Option<()> {
        let Rect {
            x,
            y,
            width,
            height,
        } = drawn_region(&self.layer, &self.area)?;
        let Homography { a, c, .. } = self.layer.rest.unwrap_or(self.layer.transform);
        // Canvas pixels per unit of the box, and the canvas's y axis in the box.
        let scale = self.layer.distortion_scale();
        let down = [c, a].map(|part| part / libm::hypot(a, c).max(f64::EPSILON));
        // A transparent border, for filters that repeat the edge.
        let [dx, dy] = distortion.reach(down).map(|reach| {
            if reach > 0.0 {
                reach / scale + 1.0
            } else {
                0.0
            }
        });
        let (region, size) = aligned(
            &self.layer,
            self.layer.detail,
            [x - dx, y - dy, x + width + dx, y + height + dy],
        );
        let detail = f64::from(size.0) / region.width;
        let mut filter = distortion.filter(detail / scale, down);
        filter.frame =
            Some([x - region.x, y - region.y, width, height].map(|length| length * detail));
        self.stage(region, size, vec![Pass::filter(filter)])?;
        match &distortion.explosion {
            Some(explosion) => self.explode(explosion, TILE * explosion.unit() * detail / scale),
            None => Some(()),
        }
    }

    /// Cuts the last stage into tiles of about `side` pixels. They overlap by one, so that no seam shows.
    fn explode(&mut self, explosion: &Breakup, side: f64) -> Option<()> {
        let spans = |length: u32| {
            let count = pixels((f64::from(length) / side).round())
                .clamp(4, 16)
                .min(length);
            (0..count).map(move |n| {
                (
                    n * length / count,
                    ((n + 1) * length / count + 1).min(length),
                )
            })
        };
        let units = |pixels: u32| f64::from(pixels) * self.area.width / f64::from(self.texels.0);
        let mut tiles = Vec::new();
        for (y, bottom) in spans(self.texels.1) {
            for (x, right) in spans(self.texels.0) {
                let (width, height) = (right - x, bottom - y);
                let area = Rect {
                    x: self.area.x + units(x),
                    y: self.area.y + units(y),
                    width: units(width),
                    height: units(height),
                };
                tiles.push(Part {
                    unit: Some(tiles.len()),
                    texels: PixelRect {
                        x,
                        y,
                        width,
                        height,
                    },
                    area,
                    pivot: (area.x + area.width / 2.0, area.y + area.height / 2.0),
                    reach: (0.0, 0.0),
                    is_faded: false,
                    split_units: Default::default(),
                });
            }
        }
        let poses: Vec<_> = (0..tiles.len())
            .map(|tile| explosion.tile_pose(tile))
            .collect();
        self.gather(&tiles, &poses, &[])
    }
}
