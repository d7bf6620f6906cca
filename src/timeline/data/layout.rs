//! Where a box lies on the canvas and where the picture lies in its box.
//!
//! Only exact arithmetic and `libm` here: every machine must place a layer alike.

use framelane_composition::{Fit, Size, Visual};
use shaders::pose::Pose;

use crate::scene::{Homography, Rect};

/// Distance of the camera, in canvas heights.
const CAMERA: f64 = 1.5;

/// Most pixels of a picture for each unit of its box.
pub(crate) const MOST_DETAIL: f64 = 2.0;

/// Most pixels along a side of a text's box for the sake of sharpness.
const LONGEST_TEXT: f64 = 8192.0;

/// Most pixels of text across for each one down, or down for each across.
const STRETCHED: f64 = 4.0;

/// A box in pixels, and how it gets onto the canvas.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Placement {
    /// Width and height before `transform`.
    pub(crate) size: (f64, f64),
    /// Box to canvas at rest.
    pub(crate) transform: Homography,
    space: Space,
}

/// What a box asks of its content when an axis is automatic.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Natural {
    /// A picture's own size.
    Picture(f64, f64),
    /// The height of a text's lines.
    Lines(f64),
}

/// Lays a box out on a canvas of `canvas` pixels.
pub(crate) fn place(visual: &Visual, canvas: (f64, f64), natural: Natural) -> Placement {
    place_in(visual, canvas, canvas, natural)
}

/// The same with the perspective of a `viewport` that is not the parent's box.
pub(crate) fn place_in(
    visual: &Visual,
    canvas: (f64, f64),
    viewport: (f64, f64),
    natural: Natural,
) -> Placement {
    let size = box_size(visual, canvas, natural);
    let mut at = (visual.x.pixels(canvas.0), visual.y.pixels(canvas.1));
    if visual.is_centered {
        at.0 += visual.x_anchor.pixels(size.0) - size.0 / 2.0;
        at.1 += visual.y_anchor.pixels(size.1) - size.1 / 2.0;
    }
    let flat = about_anchor(visual, size);
    let turn = turn(visual, viewport);
    let corner = turn((flat.e, flat.f));
    let space = Space {
        right: turn((flat.a, flat.b)),
        bottom: turn((flat.c, flat.d)),
        corner: [at.0 + corner[0], at.1 + corner[1], corner[2]],
    };
    Placement {
        size,
        transform: space.seen_from(space.middle(size)),
        space,
    }
}

/// `pose` as a transform of the canvas about `pivot`.
pub(crate) fn about(pivot: (f64, f64), pose: &Pose, canvas: (f64, f64)) -> Homography {
    let space = Space {
        right: [1.0, 0.0, 0.0],
        bottom: [0.0, 1.0, 0.0],
        corner: [0.0; 3],
    };
    Placement {
        size: (2.0 * pivot.0, 2.0 * pivot.1),
        transform: Homography::IDENTITY,
        space,
    }
    .moved(pose, canvas)
}

impl Placement {
    /// This placement in its groups, for [`Self::bounds`].
    pub(crate) fn within(self, groups: &Homography) -> Self {
        Self {
            transform: self.transform.then(groups),
            ..self
        }
    }

    /// Box to canvas while it is on its way. The camera stays before the place of rest.
    pub(crate) fn moved(&self, pose: &Pose, canvas: (f64, f64)) -> Homography {
        let (sin, cos) = sin_cos_degrees(pose.turn);
        let middle = self.space.middle(self.size);
        let turned = |[across, down, before]: [f64; 3]| {
            let (across, down) = (across * pose.scale.0, down * pose.scale.1);
            tilted(
                [cos * across - sin * down, sin * across + cos * down, before],
                pose.tilt,
                CAMERA * canvas.1,
            )
        };
        let [x, y, before] = self.space.corner;
        let from_middle = turned([x - middle.0, y - middle.1, before]);
        let moved = Space {
            right: turned(self.space.right),
            bottom: turned(self.space.bottom),
            corner: [
                middle.0 + from_middle[0] + pose.shift.0,
                middle.1 + from_middle[1] + pose.shift.1,
                from_middle[2],
            ],
        };
        moved.seen_from(middle)
    }

    /// Left, top, right and bottom of what has these edges in the box's coordinates. What lies behind the camera in part
    /// takes all of the canvas.
    pub(crate) fn bounds(&self, canvas: (f64, f64), edges: Edges) -> Edges {
        bounds(&self.transform, canvas, edges)
    }
}

/// As [`Placement::bounds`], for any transform.
pub(crate) fn bounds(transform: &Homography, canvas: (f64, f64), edges: Edges) -> Edges {
    finite_bounds(transform, edges).unwrap_or([0.0, 0.0, canvas.0, canvas.1])
}

/// The bounds of a transformed rectangle. `None`: a part of it is behind the camera.
pub(crate) fn finite_bounds(
    transform: &Homography,
    [left, top, right, bottom]: Edges,
) -> Option<Edges> {
    let corners = [(left, top), (right, top), (left, bottom), (right, bottom)];
    if corners
        .iter()
        .any(|corner| transform.weight(*corner) <= 0.0)
    {
        return None;
    }
    let corners = corners.map(|corner| transform.apply(corner));
    let least = |axis: [f64; 4]| axis.into_iter().fold(f64::INFINITY, f64::min);
    let most = |axis: [f64; 4]| axis.into_iter().fold(f64::NEG_INFINITY, f64::max);
    let (x, y) = (
        corners.map(|corner| corner.0),
        corners.map(|corner| corner.1),
    );
    Some([least(x), least(y), most(x), most(y)])
}

/// Rotates a vector of a [`Space`] around the y axis, then the x axis.
fn tilted([x, y, depth]: [f64; 3], degrees: (f64, f64), camera: f64) -> [f64; 3] {
    if degrees == (0.0, 0.0) {
        return [x, y, depth];
    }
    let ((sin_x, cos_x), (sin_y, cos_y)) = (sin_cos_degrees(degrees.0), sin_cos_degrees(degrees.1));
    let (x, z) = (
        x * cos_y + depth * camera * sin_y,
        depth * camera * cos_y - x * sin_y,
    );
    [x, y * cos_x - z * sin_x, (y * sin_x + z * cos_x) / camera]
}

/// A box before the canvas: where its corner lies, and where one unit to the right and one down lead. Canvas pixels to
/// the right and down; towards whoever looks, parts of the camera's distance.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Space {
    right: [f64; 3],
    bottom: [f64; 3],
    corner: [f64; 3],
}

impl Space {
    /// Where the middle of a box of `size` lies.
    fn middle(&self, size: (f64, f64)) -> (f64, f64) {
        let at = |axis: usize| {
            self.right[axis] * size.0 / 2.0 + self.bottom[axis] * size.1 / 2.0 + self.corner[axis]
        };
        (at(0), at(1))
    }

    /// Box to canvas, as a camera sees it that stands before (`x`, `y`).
    fn seen_from(&self, (x, y): (f64, f64)) -> Homography {
        let Self {
            right,
            bottom,
            corner,
        } = *self;
        let flat = Homography {
            a: right[0],
            b: right[1],
            c: bottom[0],
            d: bottom[1],
            e: corner[0],
            f: corner[1],
            ..Homography::IDENTITY
        };
        if [right[2], bottom[2], corner[2]] == [0.0; 3] {
            return flat;
        }
        Homography {
            a: flat.a - x * right[2],
            b: flat.b - y * right[2],
            c: flat.c - x * bottom[2],
            d: flat.d - y * bottom[2],
            e: flat.e - x * corner[2],
            f: flat.f - y * corner[2],
            g: -right[2],
            h: -bottom[2],
            i: 1.0 - corner[2],
        }
    }
}

/// From box coordinates to those with their origin at the anchor: mirrored within the box, scaled and turned.
fn about_anchor(visual: &Visual, size: (f64, f64)) -> Homography {
    let (sin, cos) = sin_cos_degrees(visual.z_rotation);
    let axis = |is_flipped: bool, length: f64| {
        if is_flipped {
            (-1.0, length)
        } else {
            (1.0, 0.0)
        }
    };
    let (right, left_edge) = axis(visual.flip_horizontal, size.0);
    let (down, top_edge) = axis(visual.flip_vertical, size.1);
    let scale = visual.scales();
    let corner = (
        (left_edge - visual.x_anchor.pixels(size.0)) * scale.0,
        (top_edge - visual.y_anchor.pixels(size.1)) * scale.1,
    );
    // y points down, so this turns clockwise for positive angles.
    Homography {
        a: cos * (right * scale.0),
        b: sin * (right * scale.0),
        c: -sin * (down * scale.1),
        d: cos * (down * scale.1),
        e: cos * corner.0 - sin * corner.1,
        f: sin * corner.0 + cos * corner.1,
        ..Homography::IDENTITY
    }
}

/// Turns points of the canvas's plane, given from the anchor, about the anchor's y axis, then about its x axis.
fn turn(visual: &Visual, canvas: (f64, f64)) -> impl Fn((f64, f64)) -> [f64; 3] {
    let (sin_x, cos_x) = sin_cos_degrees(visual.x_rotation);
    let (sin_y, cos_y) = sin_cos_degrees(visual.y_rotation);
    let is_flat = (sin_x, cos_x, sin_y, cos_y) == (0.0, 1.0, 0.0, 1.0);
    let distance = CAMERA * canvas.1;
    move |(across, down)| {
        if is_flat {
            return [across, down, 0.0];
        }
        let before = down * sin_x - across * sin_y * cos_x;
        [
            across * cos_y,
            down * cos_x + across * sin_y * sin_x,
            before / distance,
        ]
    }
}

/// Pixels for each unit of a box, of text and of pictures that something is done to: what is enlarged stays sharp. Text
/// that is stretched along one axis alone would take memory for nothing, and a picture has only so much to show. `drawn`
/// are the edges of what is drawn.
pub(crate) fn detail(visual: &Visual, group_scale: f64, natural: Natural, drawn: Edges) -> f64 {
    let (across, down) = (
        visual.scales().0.abs() * group_scale,
        visual.scales().1.abs() * group_scale,
    );
    let wanted = across.max(down);
    match natural {
        Natural::Picture(..) => wanted.clamp(1.0, MOST_DETAIL),
        Natural::Lines(_) => {
            let longer = (drawn[2] - drawn[0]).max(drawn[3] - drawn[1]);
            let most = (across.min(down) * STRETCHED).min(LONGEST_TEXT / longer);
            wanted.min(most).max(1.0)
        }
    }
}

/// The width that a text's lines are broken to.
pub(crate) fn text_width(visual: &Visual, axis: f64) -> f64 {
    match visual.width {
        Size::Length(length) => length.pixels(axis),
        // Until the text is fitted.
        Size::Auto => axis,
    }
}

pub(crate) fn box_size(visual: &Visual, canvas: (f64, f64), natural: Natural) -> (f64, f64) {
    let given = |size: Size, axis: f64| match size {
        Size::Length(length) => Some(length.pixels(axis)),
        Size::Auto => None,
    };
    let width = given(visual.width, canvas.0);
    let height = given(visual.height, canvas.1);
    match natural {
        Natural::Lines(lines) => {
            let width = width.unwrap_or(canvas.0);
            let automatic = visual.aspect_ratio.map_or(lines, |ratio| width / ratio);
            (width, height.unwrap_or(automatic))
        }
        Natural::Picture(natural_width, natural_height) => {
            // Kept as a fraction: with the source's own ratio the other axis comes out exact.
            let (across, down) = match visual.aspect_ratio {
                Some(ratio) => (ratio, 1.0),
                None => (natural_width, natural_height),
            };
            match (width, height) {
                (Some(width), Some(height)) => (width, height),
                (Some(width), None) => (width, width * down / across),
                (None, Some(height)) => (height * across / down, height),
                (None, None) => (natural_width, natural_width * down / across),
            }
        }
    }
}

/// Where a picture of `natural` pixels lies in a box of `size`, centred.
pub(crate) fn content_rect(fit: Fit, size: (f64, f64), natural: (f64, f64)) -> Rect {
    let (box_width, box_height) = size;
    // Compares the ratios without dividing: equal ratios make exactly the box.
    let wide = natural.0 * box_height;
    let tall = natural.1 * box_width;
    let match_width = match fit {
        Fit::Fill => {
            return Rect {
                x: 0.0,
                y: 0.0,
                width: box_width,
                height: box_height,
            };
        }
        Fit::Contain => wide >= tall,
        Fit::Cover => wide <= tall,
    };
    let (width, height) = if match_width {
        (box_width, natural.1 * box_width / natural.0)
    } else {
        (natural.0 * box_height / natural.1, box_height)
    };
    Rect {
        x: (box_width - width) / 2.0,
        y: (box_height - height) / 2.0,
        width,
        height,
    }
}

/// Whether no point of the placed box lies on the canvas.
pub(crate) fn is_off_canvas(
    (width, height): (f64, f64),
    transform: &Homography,
    canvas: (f64, f64),
) -> bool {
    let corners = [(0.0, 0.0), (width, 0.0), (0.0, height), (width, height)];
    if corners
        .iter()
        .any(|corner| transform.weight(*corner) <= 0.0)
    {
        return false;
    }
    let corners = corners.map(|corner| transform.apply(corner));
    corners.iter().all(|corner| corner.0 <= 0.0)
        || corners.iter().all(|corner| corner.1 <= 0.0)
        || corners.iter().all(|corner| corner.0 >= canvas.0)
        || corners.iter().all(|corner| corner.1 >= canvas.1)
}

/// Sine and cosine of an angle in degrees; exact at every quarter turn.
pub(crate) fn sin_cos_degrees(degrees: f64) -> (f64, f64) {
    let turn = degrees.rem_euclid(360.0);
    if turn == 0.0 || turn == 360.0 {
        (0.0, 1.0)
    } else if turn == 90.0 {
        (1.0, 0.0)
    } else if turn == 180.0 {
        (0.0, -1.0)
    } else if turn == 270.0 {
        (-1.0, 0.0)
    } else {
        libm::sincos(turn * (std::f64::consts::PI / 180.0))
    }
}

/// Left, top, right and bottom in the coordinates of a box.
pub(crate) type Edges = [f64; 4];

#[cfg(test)]
mod tests;
