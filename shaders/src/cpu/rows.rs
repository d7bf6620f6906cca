//! Images that are computed row by row, on demand.

use std::fmt;
use std::ops::Range;

use super::Channel;
use super::simd::saturate;
use crate::simd;

/// One row, one vector per channel. Channels that the image lacks are unspecified.
pub type Row = [Channel; 4];

type Producer = Box<dyn FnMut(usize, &mut Row)>;

/// A lazy image. Rows may be read in any order; consecutive rows are cheapest.
pub struct Rows {
    /// Columns.
    pub width: usize,
    /// Rows.
    pub height: usize,
    /// 1: a single plane, on any scale. 3: opaque RGB in 0–1. 4: premultiplied RGBA in 0–1.
    pub channels: usize,
    producer: Producer,
}

impl fmt::Debug for Rows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Rows({}×{}×{})", self.width, self.height, self.channels)
    }
}

impl Rows {
    /// An image whose rows `producer` writes.
    pub fn new(
        (width, height): (usize, usize),
        channels: usize,
        producer: impl FnMut(usize, &mut Row) + 'static,
    ) -> Self {
        Self {
            width,
            height,
            channels,
            producer: Box::new(producer),
        }
    }

    /// A fully transparent image.
    #[must_use]
    pub fn transparent(size: (usize, usize)) -> Self {
        Self::new(size, 4, |_, row| {
            row.iter_mut().for_each(|channel| channel.fill(0.0));
        })
    }

    /// Width and height.
    #[must_use]
    pub fn size(&self) -> (usize, usize) {
        (self.width, self.height)
    }

    /// Whether it has an alpha channel.
    #[must_use]
    pub fn has_alpha(&self) -> bool {
        self.channels == 4
    }

    /// Storage for one row.
    #[must_use]
    pub fn buffer(&self) -> Row {
        std::array::from_fn(|channel| {
            Channel::new(if channel < self.channels {
                self.width
            } else {
                0
            })
        })
    }

    /// Computes row `y` into a [`Rows::buffer`].
    pub fn read(&mut self, y: usize, row: &mut Row) {
        (self.producer)(y, row);
    }

    /// Changes each row in place.
    #[must_use]
    pub fn map(mut self, mut change: impl FnMut(usize, &mut Row) + 'static) -> Self {
        Self::new(self.size(), self.channels, move |y, row| {
            self.read(y, row);
            change(y, row);
        })
    }

    /// Like [`Rows::map`], on straight (not premultiplied) colour.
    pub(crate) fn map_straight(self, mut change: impl FnMut(usize, &mut Row) + 'static) -> Self {
        if !self.has_alpha() {
            return self.map(change);
        }
        self.unpremultiplied().map(move |y, row| {
            change(y, row);
            let [color @ .., alpha] = row;
            for channel in color {
                simd!(multiply(channel, alpha, 1.0));
            }
        })
    }

    pub(crate) fn unpremultiplied(self) -> Self {
        if !self.has_alpha() {
            return self;
        }
        self.map(|_, [color @ .., alpha]| {
            for channel in color {
                simd!(divide(channel, alpha));
            }
        })
    }

    /// Adds an alpha channel to opaque RGB.
    #[must_use]
    pub fn with_alpha(self) -> Self {
        if self.has_alpha() {
            return self;
        }
        Self {
            channels: 4,
            ..self.map(|_, row| row[3].fill(1.0))
        }
    }

    /// Its alpha as a single channel.
    #[must_use]
    pub fn alpha(self) -> Self {
        let mut rows = self.with_alpha();
        let mut color = rows.buffer();
        Self::new(rows.size(), 1, move |y, row| {
            rows.read(y, &mut color);
            row[0].copy_from_slice(&color[3]);
        })
    }

    /// Multiplies every channel by a factor per column and a factor per row.
    #[must_use]
    pub fn scaled(self, columns: Vec<f32>, rows: Vec<f32>) -> Self {
        let channels = self.channels;
        self.map(move |y, row| {
            for channel in &mut row[..channels] {
                simd!(multiply(channel, &columns, rows[y]));
            }
        })
    }
}

#[inline(always)]
pub(crate) fn multiply(values: &mut [f32], factors: &[f32], scale: f32) {
    for (value, factor) in values.iter_mut().zip(factors) {
        *value *= factor * scale;
    }
}

#[inline(always)]
fn divide(values: &mut [f32], alpha: &[f32]) {
    for (value, alpha) in values.iter_mut().zip(alpha) {
        *value = saturate(*value / alpha);
    }
}

/// Replaces the colour of each column by `change` of it, clamped to 0–1.
#[inline(always)]
pub(crate) fn map_rgb([r, g, b, _]: &mut Row, change: impl Fn(usize, [f32; 3]) -> [f32; 3]) {
    for (x, ((r, g), b)) in r.iter_mut().zip(g).zip(b).enumerate() {
        let color = change(x, [*r, *g, *b]);
        (*r, *g, *b) = (saturate(color[0]), saturate(color[1]), saturate(color[2]));
    }
}

/// A sliding window over an image, for filters that read several rows.
pub(crate) struct RowCache {
    input: Rows,
    slots: Vec<(Option<usize>, Row)>,
}

impl RowCache {
    /// Holds up to `capacity` consecutive rows.
    pub(crate) fn new(input: Rows, capacity: usize) -> Self {
        let slots = vec![(None, input.buffer()); capacity.min(input.height).max(1)];
        Self { input, slots }
    }

    pub(crate) fn load(&mut self, rows: Range<usize>) {
        let capacity = self.slots.len();
        for y in rows {
            let (held, row) = &mut self.slots[y % capacity];
            if held.replace(y) != Some(y) {
                self.input.read(y, row);
            }
        }
    }

    /// A row of the range that was loaded last.
    pub(crate) fn get(&self, y: usize) -> &Row {
        &self.slots[y % self.slots.len()].1
    }
}
