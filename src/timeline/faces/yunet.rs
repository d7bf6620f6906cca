//! The output of the `YuNet` face detector: <https://github.com/opencv/opencv_zoo/tree/main/models/face_detection_yunet>.

use super::Face;

/// The side of its square input, in pixels. A frame is in the top left corner.
pub const SIDE: u32 = 640;
/// The cell sizes of its three grids.
pub const STRIDES: [u32; 3] = [8, 16, 32];

const MIN_SCORE: f64 = 0.6;
/// The intersection over union above which two boxes are one face.
const MAX_OVERLAP: f64 = 0.3;
/// Of a crowd, the largest are kept.
const MAX_FACES: usize = 12;

/// The tensors of one grid, row by row.
#[derive(Debug, Clone, Copy)]
pub struct Grid<'a> {
    /// One of [`STRIDES`].
    pub stride: u32,
    /// `cls`.
    pub classes: &'a [f32],
    /// `obj`.
    pub objects: &'a [f32],
    /// `bbox`: the centre's offset in cells, and the logarithm of the size in cells.
    pub boxes: &'a [[f32; 4]],
}

/// The faces of a frame that has `size` pixels in the input.
pub fn faces(grids: &[Grid<'_>], size: [u32; 2]) -> Vec<Face> {
    let mut candidates = Vec::new();
    for grid in grids {
        let columns = SIDE / grid.stride;
        for (((class, object), values), index) in grid
            .classes
            .iter()
            .zip(grid.objects)
            .zip(grid.boxes)
            .zip(0..)
        {
            let score = f64::from(class * object).sqrt();
            if score > MIN_SCORE {
                let cell = [index % columns, index / columns].map(f64::from);
                let fraction = |axis: usize, cells: f64| {
                    rounded(cells * f64::from(grid.stride) / f64::from(size[axis]))
                };
                candidates.push(Face {
                    centre: [0, 1].map(|axis| fraction(axis, cell[axis] + f64::from(values[axis]))),
                    size: [0, 1]
                        .map(|axis| fraction(axis, libm::exp(values[axis + 2].into())).min(1.0)),
                    score: rounded(score.min(1.0)),
                });
            }
        }
    }
    candidates.retain(|face| face.centre.iter().all(|at| (0.0..=1.0).contains(at)));
    candidates.sort_by(|one, other| other.score.total_cmp(&one.score));
    let mut faces: Vec<Face> = Vec::new();
    for candidate in candidates {
        if faces
            .iter()
            .all(|face| overlap(face, &candidate) <= MAX_OVERLAP)
        {
            faces.push(candidate);
        }
    }
    faces.sort_by(|one, other| other.size[1].total_cmp(&one.size[1]));
    faces.truncate(MAX_FACES);
    faces
}

/// Finer digits are noise, and would be stored.
fn rounded(value: f64) -> f64 {
    (value * 1000.0).round() / 1000.0
}

fn overlap(one: &Face, other: &Face) -> f64 {
    let [width, height] = [0, 1].map(|axis| {
        let shared = one.size[axis].midpoint(other.size[axis])
            - (one.centre[axis] - other.centre[axis]).abs();
        shared.min(one.size[axis]).min(other.size[axis]).max(0.0)
    });
    width * height / (one.size[0] * one.size[1] + other.size[0] * other.size[1] - width * height)
}
