//! Animated pictures: their frames one after the other, each as it looks once it is drawn over those before.
//!
//! Only the canvas is held, never the frames: a later one is reached by drawing all before it.

use std::path::Path;

use image::{DynamicImage, RgbaImage};

use super::super::{RenderError, icc};
use super::apng::Apng;
use super::gif::Gif;
use super::webp::WebP;
use crate::pixels::rgba_frame;
use framelane_media::{Frame, FrameSource, MediaError};
use framelane_timeline::FrameTable;

/// Most frames of an animation.
pub(super) const MOST_FRAMES: usize = 100_000;
/// Most pixels of all frames together. The last one can be reached in half a minute.
const MOST_PIXELS: u64 = 1 << 32;
/// A frame of no more milliseconds than this is not meant to be that short …
const TOO_SHORT: u32 = 10;
/// … and lasts so many, as in browsers.
const USUAL: u32 = 100;

/// A frame as its file has it.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Patch {
    /// Left and top edge on the canvas.
    pub(super) at: (u32, u32),
    /// Width and height.
    pub(super) size: (u32, u32),
    /// RGBA, not premultiplied.
    pub(super) pixels: Vec<u8>,
    /// It replaces what lies under it; otherwise that shows through.
    pub(super) replaces: bool,
    /// What becomes of it before the next frame is drawn.
    pub(super) after: After,
    /// Its end is missing.
    pub(super) is_damaged: bool,
}

/// What becomes of a frame before the next one is drawn.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum After {
    /// It stays.
    Stays,
    /// Its place becomes transparent.
    Clears,
    /// What was there before it comes back.
    Restores,
}

/// What the header of an animation and of its frames say.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Course {
    /// Width and height of the canvas.
    pub(super) size: (u32, u32),
    /// Milliseconds that each frame lasts, as written.
    pub(super) lengths: Vec<u32>,
    /// The file ends before its last frame does.
    pub(super) is_damaged: bool,
}

impl Course {
    /// When each frame is shown.
    ///
    /// # Errors
    /// [`RenderError::Limit`] when it has too many.
    pub(super) fn table(&self) -> Result<FrameTable, RenderError> {
        let (width, height) = self.size;
        let frames = self.lengths.len() as u64;
        let pixels = u64::from(width) * u64::from(height) * frames;
        if pixels > MOST_PIXELS || self.lengths.len() > MOST_FRAMES {
            return Err(RenderError::Limit(format!(
                "an animation of {frames} frames at {width}×{height} is too long; the maximum is \
                 {MOST_FRAMES} frames and {MOST_PIXELS} pixels in total"
            )));
        }
        let mut times = Vec::with_capacity(self.lengths.len());
        let mut at = 0_i64;
        for &length in &self.lengths {
            times.push(at);
            let length = if length <= TOO_SHORT { USUAL } else { length };
            at += i64::from(length);
        }
        Ok(FrameTable::new(1000, 1, &times, at))
    }
}

/// The frames of a file, in order.
enum Frames {
    Gif(Box<Gif>),
    WebP(WebP),
    Apng(Box<Apng>),
}

/// An animated picture that is read forward.
pub struct Animation {
    frames: Frames,
    canvas: Canvas,
    profile: Option<Vec<u8>>,
    /// Frames that were drawn.
    drawn: u64,
    /// The frame that was asked for last.
    shown: Option<(u64, Frame)>,
    is_damaged: bool,
}

impl std::fmt::Debug for Animation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Animation")
            .field("drawn", &self.drawn)
            .finish_non_exhaustive()
    }
}

impl Animation {
    /// Opens a GIF, APNG or `WebP` file to read from frame `first` on. Its canvas has at most `max_pixels`.
    ///
    /// # Errors
    /// [`RenderError::Picture`] when it is none of them, [`RenderError::Limit`] when it is too large.
    pub fn open(file: &Path, max_pixels: u64, first: u64) -> Result<Self, RenderError> {
        let (frames, size, profile, drawn) = if super::is_gif(file) {
            let gif = Gif::open(file, max_pixels)?;
            let size = gif.size();
            let profile = gif.profile();
            (Frames::Gif(Box::new(gif)), size, profile, 0)
        } else if super::is_png(file) {
            let apng = Apng::open(file, max_pixels)?;
            let (size, profile) = (apng.size(), apng.profile());
            (Frames::Apng(Box::new(apng)), size, profile, 0)
        } else {
            let mut webp = WebP::open(file, max_pixels)?;
            let begin = webp.begin_for(first);
            let (size, profile) = (webp.size(), webp.profile());
            (Frames::WebP(webp), size, profile, begin)
        };
        super::within(size, max_pixels)?;
        Ok(Self {
            frames,
            canvas: Canvas::new(size),
            profile,
            drawn,
            shown: None,
            is_damaged: false,
        })
    }

    fn draw_next(&mut self) -> Result<(), RenderError> {
        let patch = match &mut self.frames {
            Frames::Gif(gif) => gif.next(),
            Frames::WebP(webp) => webp.next(),
            Frames::Apng(apng) => apng.next().map(Some),
        };
        let is_first = self.drawn == 0;
        self.drawn += 1;
        match patch {
            Ok(Some(mut patch)) => {
                self.is_damaged = patch.is_damaged;
                if let Some(profile) = &self.profile {
                    patch.pixels = in_srgb(patch.size, patch.pixels, profile);
                }
                self.canvas.draw(&patch);
            }
            // What was drawn last stays where the rest is lost.
            Ok(None) | Err(RenderError::Picture(_)) if !is_first => self.is_damaged = true,
            Ok(None) => {
                return Err(RenderError::Picture(
                    "the animation has no frames".to_owned(),
                ));
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// The picture of frame `index`, premultiplied RGBA. `index` never goes backwards.
    ///
    /// # Errors
    /// [`RenderError::Picture`] when no frame can be read.
    pub fn picture(&mut self, index: u64) -> Result<Frame, RenderError> {
        if let Some((_, frame)) = self.shown.as_ref().filter(|(shown, _)| *shown == index) {
            return Ok(frame.clone());
        }
        while self.drawn <= index {
            self.draw_next()?;
        }
        let frame = self.canvas.frame();
        self.shown = Some((index, frame.clone()));
        Ok(frame)
    }
}

impl FrameSource for Animation {
    fn frame(&mut self, index: u64) -> Result<Frame, MediaError> {
        Ok(self.picture(index)?)
    }

    fn is_damaged(&self) -> bool {
        self.is_damaged
    }
}

fn in_srgb((width, height): (u32, u32), pixels: Vec<u8>, profile: &[u8]) -> Vec<u8> {
    match RgbaImage::from_raw(width, height, pixels) {
        Some(picture) => icc::to_srgb(DynamicImage::from(picture), profile, None)
            .into_rgba8()
            .into_raw(),
        None => Vec::new(),
    }
}

/// What frames are drawn on.
struct Canvas {
    size: (u32, u32),
    /// Premultiplied RGBA.
    pixels: Vec<u8>,
    /// The place of the last frame, and what becomes of it.
    last: (After, Place),
    /// What lay under the last frame, where it comes back.
    under: Vec<u8>,
}

/// A part of a canvas: first and behind last column, first and behind last row.
#[derive(Debug, Clone, Copy)]
struct Place {
    columns: (usize, usize),
    rows: (usize, usize),
}

impl Canvas {
    fn new(size: (u32, u32)) -> Self {
        let pixels = size.0 as usize * size.1 as usize;
        let nothing = Place {
            columns: (0, 0),
            rows: (0, 0),
        };
        Self {
            size,
            pixels: vec![0; pixels * 4],
            last: (After::Stays, nothing),
            under: Vec::new(),
        }
    }

    fn frame(&self) -> Frame {
        rgba_frame(self.size.0, self.size.1, self.pixels.clone())
    }

    /// The bytes of each row of a place.
    fn rows(&mut self, place: Place) -> impl Iterator<Item = &mut [u8]> {
        let stride = self.size.0 as usize * 4;
        let (from, to) = (place.columns.0 * 4, place.columns.1 * 4);
        let rows = self.pixels.chunks_exact_mut(stride.max(1));
        rows.take(place.rows.1)
            .skip(place.rows.0)
            .filter_map(move |row| row.get_mut(from..to))
    }

    fn draw(&mut self, patch: &Patch) {
        let (after, place) = self.last;
        match after {
            After::Stays => {}
            After::Clears => self.rows(place).for_each(|row| row.fill(0)),
            After::Restores => self.pixels.clone_from(&self.under),
        }
        if patch.after == After::Restores {
            self.under.clone_from(&self.pixels);
        }
        let along = |at: u32, length: u32, most: u32| {
            let begin = at.min(most);
            (begin as usize, at.saturating_add(length).min(most) as usize)
        };
        let place = Place {
            columns: along(patch.at.0, patch.size.0, self.size.0),
            rows: along(patch.at.1, patch.size.1, self.size.1),
        };
        let stride = (patch.size.0 as usize * 4).max(1);
        let replaces = patch.replaces;
        for (row, drawn) in self.rows(place).zip(patch.pixels.chunks_exact(stride)) {
            let pixels = row.chunks_exact_mut(4).zip(drawn.chunks_exact(4));
            for (under, over) in pixels {
                blend(under, over, replaces);
            }
        }
        self.last = (patch.after, place);
    }
}

/// Puts a pixel that is not premultiplied over, or in place of, one that is.
fn blend(under: &mut [u8], over: &[u8], replaces: bool) {
    let &[red, green, blue, alpha] = over else {
        return;
    };
    let alpha = u32::from(alpha);
    let left = if replaces { 0 } else { 255 - alpha };
    for (old, new) in under.iter_mut().zip([red, green, blue, 255]) {
        let sum = u32::from(*old) * left + u32::from(new) * alpha;
        *old = u8::try_from((sum + 127) / 255).unwrap_or(255);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RED: [u8; 4] = [255, 0, 0, 255];
    const BLUE: [u8; 4] = [0, 0, 255, 255];
    const NONE: [u8; 4] = [0; 4];

    fn patch(at: u32, pixels: &[[u8; 4]], replaces: bool, after: After) -> Patch {
        Patch {
            at: (at, 0),
            size: (u32::try_from(pixels.len()).unwrap(), 1),
            pixels: pixels.as_flattened().to_vec(),
            replaces,
            after,
            is_damaged: false,
        }
    }

    fn drawn(patches: &[Patch]) -> Vec<Vec<u8>> {
        let mut canvas = Canvas::new((3, 1));
        let draw = |patch| {
            canvas.draw(patch);
            canvas.pixels.clone()
        };
        patches.iter().map(draw).collect()
    }

    #[test]
    fn frames_stay_vanish_and_give_back_what_they_covered() {
        let cases = [
            (After::Stays, [RED, BLUE, BLUE]),
            (After::Clears, [RED, NONE, BLUE]),
            (After::Restores, [RED, RED, BLUE]),
        ];
        for (after, expected) in cases {
            let frames = drawn(&[
                patch(0, &[RED, RED], false, After::Stays),
                patch(1, &[BLUE], false, after),
                // The second is beyond the canvas.
                patch(2, &[BLUE, RED], false, After::Stays),
            ]);
            assert_eq!(frames[1][4..8], BLUE, "{after:?}");
            assert_eq!(frames[2], expected.as_flattened(), "{after:?}");
        }
    }

    #[test]
    fn what_lies_under_a_frame_shows_through_unless_it_is_replaced() {
        let half = [0, 0, 255, 51];
        for (replaces, expected) in [
            (false, [[204, 0, 51, 255], RED, NONE]),
            (true, [[0, 0, 51, 51], NONE, NONE]),
        ] {
            let frames = drawn(&[
                patch(0, &[RED, RED], false, After::Stays),
                patch(0, &[half, NONE], replaces, After::Stays),
            ]);
            assert_eq!(frames[1], expected.as_flattened(), "{replaces}");
        }
    }

    #[test]
    fn frames_that_are_too_short_last_as_long_as_in_browsers() {
        let course = |lengths: Vec<u32>| Course {
            size: (8, 8),
            lengths,
            is_damaged: false,
        };
        let table = course(vec![0, 10, 20, 500]).table().unwrap();
        let times: Vec<i64> = table.times().map(|nanos| nanos / 1_000_000).collect();
        assert_eq!(times, [0, 100, 200, 220]);
        assert_eq!(table.end(), 720_000_000);
        let endless = course(vec![0; MOST_FRAMES + 1]).table();
        assert!(matches!(endless, Err(RenderError::Limit(_))));
    }
}
