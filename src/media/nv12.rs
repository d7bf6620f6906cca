//! Lossless conversion between I420 and NV12, the format of hardware codecs.

use crate::{Frame, MediaError, PixelFormat, Plane, PlaneBuffer};

impl Frame {
    /// Whether U and V alternate in one plane. Only methods that name NV12 return such frames.
    pub fn is_nv12(&self) -> bool {
        matches!(self.format, PixelFormat::I420(_)) && self.planes.len() == 2
    }

    /// NV12 as I420. Any other frame is unchanged.
    ///
    /// # Errors
    /// When a plane is truncated.
    pub fn deinterleaved(&self) -> Result<Self, MediaError> {
        if !self.is_nv12() {
            return Ok(self.clone());
        }
        self.with_planes(to_i420(
            &self.planes,
            self.width as usize,
            self.height as usize,
        ))
    }

    /// I420 or NV12 as NV12.
    ///
    /// # Errors
    /// When a plane is missing or truncated.
    pub fn to_nv12(&self) -> Result<Self, MediaError> {
        if self.is_nv12() {
            return Ok(self.clone());
        }
        self.with_planes(from_i420(
            &self.planes,
            self.width as usize,
            self.height as usize,
        ))
    }

    fn with_planes(&self, planes: Option<Vec<Plane>>) -> Result<Self, MediaError> {
        let planes = planes.ok_or_else(|| {
            MediaError::Engine(
                "failed to convert between I420 and NV12: the frame is truncated".into(),
            )
        })?;
        Ok(Self { planes, ..*self })
    }
}

/// The NV12 planes of an I420 frame; `None` if a plane is missing or truncated.
fn from_i420(planes: &[Plane], width: usize, height: usize) -> Option<Vec<Plane>> {
    let [luma, u, v] = planes else { return None };
    let (columns, rows) = (width.div_ceil(2), height.div_ceil(2));
    let mut chroma = PlaneBuffer::new(columns * 2, rows);
    for y in 0..rows {
        let samples = row(u, y, columns)?.iter().zip(row(v, y, columns)?);
        for (pair, (&u, &v)) in chroma.row(y).as_chunks_mut::<2>().0.iter_mut().zip(samples) {
            *pair = [u, v];
        }
    }
    Some(vec![luma.clone(), chroma.freeze()])
}

/// The reverse of [`from_i420`].
fn to_i420(planes: &[Plane], width: usize, height: usize) -> Option<Vec<Plane>> {
    let [luma, chroma] = planes else { return None };
    let (columns, rows) = (width.div_ceil(2), height.div_ceil(2));
    let (mut u, mut v) = (
        PlaneBuffer::new(columns, rows),
        PlaneBuffer::new(columns, rows),
    );
    for y in 0..rows {
        let pairs = row(chroma, y, columns * 2)?.as_chunks::<2>().0;
        for ((u, v), pair) in u.row(y).iter_mut().zip(v.row(y)).zip(pairs) {
            [*u, *v] = *pair;
        }
    }
    Some(vec![luma.clone(), u.freeze(), v.freeze()])
}

fn row(plane: &Plane, y: usize, length: usize) -> Option<&[u8]> {
    plane
        .data
        .get(y.checked_mul(plane.stride)?..)?
        .get(..length)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chroma_is_interleaved_and_restored_without_padding() {
        let plane = |data: &[u8], stride: usize| Plane {
            data: data.to_vec().into(),
            stride,
        };
        let i420 = [
            plane(&[9; 20], 5),
            plane(&[1, 2, 0, 3, 4], 3),
            plane(&[5, 6, 7, 8], 2),
        ];
        let nv12 = from_i420(&i420, 4, 4).unwrap();
        assert_eq!(nv12[1].data.to_vec(), [1_u8, 5, 2, 6, 3, 7, 4, 8]);
        let restored = to_i420(&nv12, 4, 4).unwrap();
        let samples: Vec<Vec<u8>> = restored.iter().map(|plane| plane.data.to_vec()).collect();
        assert_eq!(
            samples,
            [vec![9_u8; 20], vec![1, 2, 3, 4], vec![5, 6, 7, 8]]
        );
        assert!(from_i420(&i420, 4, 6).is_none());
    }
}
