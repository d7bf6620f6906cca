//! A window of an SVG that has only paths in solid colours, such as a map. What is outside the window is dropped first,
//! because tiny-skia would stroke, copy and clip all of it in every frame of a zoom. The rest is drawn as `resvg` does.

use resvg::tiny_skia::{self, PathBuilder, PathSegment, Pixmap, Point, Rect, Transform};
use resvg::usvg::{FillRule, Group, Node, Opacity, Paint, PaintOrder, Path};

/// Pixels around the window within which all geometry is kept, for anti-aliasing and rounding.
const MARGIN: f32 = 4.0;

/// Whether [`draw`] can draw `group`.
pub(super) fn is_flat(group: &Group) -> bool {
    let is_solid = |paint: &Paint| matches!(paint, Paint::Color(_));
    group.children().iter().all(|node| match node {
        Node::Group(group) => !group.should_isolate() && is_flat(group),
        Node::Path(path) => {
            path.fill().is_none_or(|fill| is_solid(fill.paint()))
                && path.stroke().is_none_or(|stroke| is_solid(stroke.paint()))
        }
        Node::Image(_) | Node::Text(_) => false,
    })
}

/// Draws the children of a flat `group`.
pub(super) fn draw(group: &Group, transform: Transform, pixmap: &mut Pixmap) {
    for node in group.children() {
        match node {
            Node::Group(group) => draw(group, transform.pre_concat(group.transform()), pixmap),
            Node::Path(path) if path.is_visible() => {
                if path.paint_order() == PaintOrder::FillAndStroke {
                    fill(path, transform, pixmap);
                    stroke(path, transform, pixmap);
                } else {
                    stroke(path, transform, pixmap);
                    fill(path, transform, pixmap);
                }
            }
            Node::Path(_) | Node::Image(_) | Node::Text(_) => {}
        }
    }
}

fn fill(path: &Path, transform: Transform, pixmap: &mut Pixmap) -> Option<()> {
    let fill = path.fill()?;
    let bounds = path.data().bounds();
    if bounds.width() == 0.0 || bounds.height() == 0.0 {
        return None;
    }
    let rule = match fill.rule() {
        FillRule::NonZero => tiny_skia::FillRule::Winding,
        FillRule::EvenOdd => tiny_skia::FillRule::EvenOdd,
    };
    let paint = paint(path, fill.paint(), fill.opacity())?;
    match Window::of(pixmap, transform) {
        Some(window) if window.excludes(bounds) => {}
        Some(window) if !window.contains(bounds) => {
            pixmap.fill_path(
                &window.simplified(path.data())?,
                &paint,
                rule,
                transform,
                None,
            );
        }
        _ => pixmap.fill_path(path.data(), &paint, rule, transform, None),
    }
    Some(())
}

fn stroke(path: &Path, transform: Transform, pixmap: &mut Pixmap) -> Option<()> {
    let own = path.stroke()?;
    let stroke = own.to_tiny_skia();
    // A mitre reaches half this far at most, and so does the corner of a square cap.
    let reach = stroke.width * stroke.miter_limit.max(2.0);
    let bounds = path.data().bounds().outset(reach, reach);
    let window = Window::of(pixmap, transform);
    if !window
        .zip(bounds)
        .is_some_and(|(window, bounds)| window.excludes(bounds))
    {
        let paint = paint(path, own.paint(), own.opacity())?;
        pixmap.stroke_path(path.data(), &paint, &stroke, transform, None);
    }
    Some(())
}

fn paint(path: &Path, paint: &Paint, opacity: Opacity) -> Option<tiny_skia::Paint<'static>> {
    let Paint::Color(color) = paint else {
        return None;
    };
    let mut paint = tiny_skia::Paint {
        anti_alias: path.rendering_mode().use_shape_antialiasing(),
        ..tiny_skia::Paint::default()
    };
    paint.set_color_rgba8(color.red, color.green, color.blue, opacity.to_u8());
    Some(paint)
}

/// The bounding box of a pixmap in a path's coordinates.
#[derive(Clone, Copy)]
struct Window(Rect);

impl Window {
    fn of(pixmap: &Pixmap, transform: Transform) -> Option<Self> {
        let pixels = Rect::from_xywh(0.0, 0.0, pixmap.width() as f32, pixmap.height() as f32)?;
        let rect = pixels
            .outset(MARGIN, MARGIN)?
            .transform(transform.invert()?)?;
        // Far from the origin, the rounding of the inverse may exceed the margin.
        let [x, y] = [rect.x(), rect.y()].map(|edge| edge.abs() * 16.0 * f32::EPSILON);
        rect.outset(x, y).map(Self)
    }

    /// A bit for each of its edges that `point` is beyond.
    fn outcode(self, point: Point) -> u8 {
        u8::from(point.x < self.0.left())
            | u8::from(point.x > self.0.right()) << 1
            | u8::from(point.y < self.0.top()) << 2
            | u8::from(point.y > self.0.bottom()) << 3
    }

    fn corner_outcodes(self, rect: Rect) -> [u8; 2] {
        let corners = [(rect.left(), rect.top()), (rect.right(), rect.bottom())];
        corners.map(|(x, y)| self.outcode(Point::from_xy(x, y)))
    }

    fn excludes(self, rect: Rect) -> bool {
        let [first, last] = self.corner_outcodes(rect);
        first & last != 0
    }

    fn contains(self, rect: Rect) -> bool {
        self.corner_outcodes(rect) == [0; 2]
    }

    /// `path` with a line in place of each run of segments beyond one edge, which changes no winding number in the window.
    fn simplified(self, path: &tiny_skia::Path) -> Option<tiny_skia::Path> {
        let mut builder = PathBuilder::new();
        // The edges that the builder's last point and all skipped segments are beyond.
        let mut shared = 0;
        let mut skipped_to: Option<Point> = None;
        for segment in path.segments() {
            let (beyond, end) = match segment {
                PathSegment::MoveTo(_) | PathSegment::Close => (0, None),
                PathSegment::LineTo(to) => (self.outcode(to), Some(to)),
                PathSegment::QuadTo(a, to) => (self.outcode(a) & self.outcode(to), Some(to)),
                PathSegment::CubicTo(a, b, to) => (
                    self.outcode(a) & self.outcode(b) & self.outcode(to),
                    Some(to),
                ),
            };
            if shared & beyond != 0 {
                shared &= beyond;
                skipped_to = end;
                continue;
            }
            if let Some(to) = skipped_to.take() {
                builder.line_to(to.x, to.y);
            }
            match segment {
                PathSegment::MoveTo(to) => builder.move_to(to.x, to.y),
                PathSegment::LineTo(to) => builder.line_to(to.x, to.y),
                PathSegment::QuadTo(a, to) => builder.quad_to(a.x, a.y, to.x, to.y),
                PathSegment::CubicTo(a, b, to) => builder.cubic_to(a.x, a.y, b.x, b.y, to.x, to.y),
                PathSegment::Close => builder.close(),
            }
            shared = match segment {
                PathSegment::MoveTo(to) => self.outcode(to),
                _ => end.map_or(0, |to| self.outcode(to)),
            };
        }
        if let Some(to) = skipped_to {
            builder.line_to(to.x, to.y);
        }
        builder.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::super::Svg;
    use super::*;
    use crate::text::TextEngine;

    /// A contour of 40 segments around a point, at distances that vary from 20 to 180.
    fn contour(seed: u32, command: &str) -> String {
        let points = (0..120).map(|n| {
            let [hash, ..] = shaders::noise::pcg3d([n, seed, 0]);
            let radius = f64::from(20 + hash % 160);
            let (sin, cos) = libm::sincos(f64::from(3 * n).to_radians());
            format!(" {:.1} {:.1}", 200.0 + radius * cos, 200.0 + radius * sin)
        });
        format!("M380 200{command}{}", points.collect::<String>())
    }

    #[test]
    fn every_window_has_the_pixels_that_resvg_draws() {
        let [lines, quadratics, cubics] =
            [(1, "L"), (2, "Q"), (3, "C")].map(|(seed, command)| contour(seed, command));
        let text = format!(
            "<svg xmlns='http://www.w3.org/2000/svg' width='400' height='400'>\
            <path d='{lines}Z{cubics}' fill='#08f' fill-rule='evenodd'/>\
            <g transform='rotate(30 200 200)'><path d='{quadratics}Z{lines}' fill='#f80' fill-opacity='.5'/></g>\
            <path d='M10 90L95 95L10 100' fill='red' stroke='lime' stroke-width='4' stroke-miterlimit='40' paint-order='stroke'/>\
            <path d='M0 150H400' stroke='white' stroke-width='9' stroke-dasharray='7'/>\
            <rect width='400' height='400' visibility='hidden'/></svg>"
        );
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        let svg = Svg::open(file.path(), 1, &TextEngine::new()).unwrap();
        assert!(is_flat(svg.tree.root()));
        for window in 0..16_u8 {
            let [x, y] = [window % 4, window / 4].map(|n| -200.0 * f32::from(n));
            let transform = Transform::from_row(2.0, 0.0, 0.0, 2.0, x, y);
            let [mut own, mut expected] = [(); 2].map(|()| Pixmap::new(200, 200).unwrap());
            draw(svg.tree.root(), transform, &mut own);
            resvg::render(&svg.tree, transform, &mut expected.as_mut());
            assert!(own == expected, "window {window}");
        }
    }
}
