//! Text to pictures: fonts, layout and rasterising behind one engine. Draws into memory; the
//! compositor places the picture.

mod colr;
mod coverage;
mod distort;
mod edge;
mod fonts;
mod glyph_cache;
mod layers;
mod layout;
mod lines;
mod magnified_rows;
mod overshoot;
mod paint;
mod parts;
mod presence;
mod raster;
mod rasteriser;
mod shape;
mod soften;
mod spans;
mod strike;
mod units;
mod words;

use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

pub(crate) use fonts::variation_of;
pub use fonts::{
    FaceInfo, FontFiles, FontPlaces, LARGEST_FONT, Library, bundled_faces, fonts_digest, is_font,
};
use fonts::{Fonts, Found, Resolved};
use framelane_types::Digest;
use glyph_cache::GlyphCache;
use layout::Block;
use magnified_rows::MagnifiedRows;
use paint::Paint;
use parts::Grid;
pub(crate) use presence::Presence;
use raster::Bounds;
use rasteriser::Rasteriser;
use sha2::{Digest as _, Sha256};
use shaders::pose::UnitPose;
use shape::Plans;
use spans::Spans;

use super::pixels::rgba_frame;
use super::{Part, RenderError};
use framelane_composition::TextStyle;
use framelane_composition::steps;
use framelane_media::Frame;
use framelane_timeline::scene::{BaselineGrid, Mark, Rect, TextSplit};
use framelane_timeline::{TextBlock, TextMeasure};

/// Pixels per em beyond which nothing is drawn: an outline's mask would fill the memory.
const MAX_SIZE: f64 = 16_384.0;
/// The [`steps`] of a layout, and of each byte of its text.
const LAYOUT_STEPS: u64 = 5000;
const STEPS_PER_BYTE: u64 = 200;

/// Lays out and draws text with the bundled fonts.
pub struct TextEngine {
    state: Mutex<State>,
}

struct State {
    fonts: Fonts,
    plans: Plans,
    stamps: GlyphCache,
}

/// Text as pixels.
#[derive(Debug, Clone)]
pub struct TextPicture {
    /// Premultiplied RGBA, just large enough for the ink.
    pub frame: Frame,
    /// Where the picture lies in box coordinates.
    pub area: Rect,
    /// What lies side by side in it, if it was taken apart.
    pub parts: Vec<Part>,
}

/// How a text is drawn.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Drawing<'a> {
    /// Width and height of its box.
    pub size: (f64, f64),
    /// Pixels for each unit of the box.
    pub detail: f64,
    /// Radius of a plate's corners, in units of the box.
    pub corners: f64,
    /// Where, within a canvas pixel, the box's corner lies: the glyphs are drawn for it, so that the picture's pixels are
    /// canvas pixels.
    pub fraction: (f64, f64),
    /// What of the box's coordinates is drawn.
    pub window: Rect,
    /// Where each character is on its way, which is drawn by itself then. Empty: all are at rest.
    pub units: &'a [UnitPose],
    /// The words and lines in motion, as in a layer.
    pub splits: &'a [TextSplit],
    /// Where the middle of a band of light is, from 0 at the left edge of the box to 1 at the right one.
    pub light: Option<f64>,
    /// Words that look different.
    pub marks: &'a [Mark],
}

/// What a client should know about how its text is drawn.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub enum TextNotice {
    /// No family of the list is installed, and none is known to be similar. A `font_not_installed` failure.
    FontNotInstalled(String),
    /// The family is not there; a similar one is used. A `font_substituted` warning.
    FontSubstituted {
        /// What was asked for.
        wanted: String,
        /// What is used.
        used: String,
    },
    /// No font has this character. A letter or digit is drawn as a box, and any other is left out.
    MissingGlyph(char),
    /// The first letter or digit that the font of `font_url` lacks. A `font_substituted` warning.
    NotInFontUrl(char),
    /// The font has OpenType-SVG colours only, which are not drawn. A `font_substituted` warning.
    SvgGlyphs,
}

impl TextEngine {
    /// An engine with the bundled fonts alone.
    #[must_use]
    pub fn new() -> Self {
        Self::with(&FontFiles::default())
    }

    /// An engine with the bundled fonts and those of `files`.
    #[must_use]
    pub fn with(files: &FontFiles) -> Self {
        Self {
            state: Mutex::new(State {
                fonts: Fonts::new(files),
                plans: Plans::new(),
                stamps: GlyphCache::default(),
            }),
        }
    }

    /// Makes a TrueType, OpenType, WOFF or WOFF2 file usable; the answer is the family name that selects
    /// it. Loading the same bytes again answers the same name.
    ///
    /// # Errors
    /// [`RenderError::Font`] when the bytes are not a usable font.
    pub fn load_font(&self, bytes: Vec<u8>) -> Result<String, RenderError> {
        self.state().fonts.load(bytes)
    }

    /// Lets styles whose `font_url` is `url` use a family that [`Self::load_font`] answered.
    pub fn bind_font(&self, url: &str, family: &str) {
        self.state().fonts.bind(url, family);
    }

    /// Families a composition may name, sorted.
    #[must_use]
    pub fn known_families(&self) -> Vec<String> {
        self.state().fonts.known()
    }

    /// Whether every font file that was needed until now could be read.
    ///
    /// # Errors
    /// [`RenderError::FontFile`] when one is gone, or not what it was when the server started.
    pub fn check(&self) -> Result<(), RenderError> {
        let trouble = self.state().fonts.trouble.clone();
        trouble.map_or(Ok(()), |why| Err(RenderError::FontFile(why)))
    }

    /// What about `style` is not drawn as asked.
    #[must_use]
    pub fn notices(&self, style: &TextStyle) -> Vec<TextNotice> {
        let mut state = self.state();
        let State { fonts, plans, .. } = &mut *state;
        let text = style.caption().text;
        let spans = Spans::new(fonts, style, &text);
        let missing = layout::missing(fonts, plans, style, &text, &spans);
        let own = spans.in_main_family(&text);
        let lacking = fonts.first_lacking(spans.choices.wanted(), &own);
        let font = fonts.resolve(&style.font_family, style.font_url.as_deref());
        let is_drawn = style.counter.is_some() || !own.trim().is_empty();
        let mut notices = font_notices(fonts, (&style.font_family, &font), style, is_drawn);
        notices.extend(lacking.map(TextNotice::NotInFontUrl));
        notices.extend(missing.into_iter().map(TextNotice::MissingGlyph));
        notices
    }

    /// The notices about the `font_family` of styled words, each with the word's index.
    #[must_use]
    pub fn word_notices(&self, style: &TextStyle) -> Vec<(usize, TextNotice)> {
        let mut state = self.state();
        let mut notices = Vec::new();
        let drawn = style.styled_ranges().len();
        for (index, word) in style.words.iter().enumerate() {
            if let Some(family) = &word.style.font_family {
                let font = state.fonts.resolve(family, None);
                let own = font_notices(&mut state.fonts, (family, &font), style, index < drawn);
                notices.extend(own.into_iter().map(|notice| (index, notice)));
            }
        }
        notices
    }

    /// Draws `style`. None: no ink.
    ///
    /// # Errors
    /// [`RenderError::Limit`] when the glyphs would be unreasonably large, [`RenderError::FontFile`] as [`Self::check`].
    pub fn draw(
        &self,
        style: &TextStyle,
        drawing: &Drawing<'_>,
    ) -> Result<Option<TextPicture>, RenderError> {
        self.draw_on(None, style, drawing)
    }

    /// The same with its baselines on the grid `baselines`, if there is one.
    pub(crate) fn draw_on(
        &self,
        baselines: Option<BaselineGrid>,
        style: &TextStyle,
        drawing: &Drawing<'_>,
    ) -> Result<Option<TextPicture>, RenderError> {
        let &Drawing {
            size,
            detail,
            fraction,
            ..
        } = drawing;
        let largest = style.largest_font_size();
        if largest > MAX_SIZE {
            return Err(RenderError::Limit(format!(
                "font size is {largest} pixels per em; the maximum is {MAX_SIZE}"
            )));
        }
        // What is larger is enlarged from there: a scale alone must not fail a render.
        let detail = detail.min(MAX_SIZE / largest);
        let mut state = self.state();
        let State {
            fonts,
            plans,
            stamps,
        } = &mut *state;
        let block = layout::lay_out(fonts, plans, style, size.0);
        if let Some(why) = &fonts.trouble {
            return Err(RenderError::FontFile(why.clone()));
        }
        let top = style.top(size.1, block.height);
        let origin = (fraction.0, fraction.1 + top * detail);
        let drawing = &Drawing { detail, ..*drawing };
        let rows = baselines.map(|grid| MagnifiedRows {
            grid,
            top,
            detail,
            fraction: fraction.1,
        });
        let paint = |block: &Block| Paint::new(style, block, origin, rows, drawing);
        let window = pixels_of(drawing.window, detail, fraction);
        let grid = Grid {
            detail,
            fraction,
            origin,
        };
        let ink = &mut Rasteriser {
            fonts,
            cache: stamps,
            origin,
            detail,
            rows,
            window,
        };
        let scale = words::Scale {
            detail,
            em: style.font_size * detail,
            window,
        };
        if !drawing.units.is_empty() {
            let drawn = parts::draw(&block, style, drawing, paint, ink, (grid, scale));
            return Ok(drawn.map(|(frame, parts)| TextPicture {
                frame,
                area: Rect::UNIT,
                parts,
            }));
        }
        let drawn = if words::are_apart(drawing.marks) {
            words::draw(&block, style, drawing.marks, paint, ink, scale)
        } else {
            ink.draw(&block.glyphs, paint(&block))
        };
        Ok(drawn.map(|drawn| {
            let (ink, pixels) = distort::lit(drawn, drawing, grid);
            picture(ink, &pixels, grid)
        }))
    }

    /// Charges the layout of `style` before it takes the lock.
    fn state_to_measure(&self, style: &TextStyle) -> MutexGuard<'_, State> {
        steps::charge(LAYOUT_STEPS + STEPS_PER_BYTE * style.caption().text.len() as u64);
        self.state()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic elsewhere leaves caches, not half-made fonts.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Default for TextEngine {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for TextEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TextEngine").finish_non_exhaustive()
    }
}

impl TextMeasure for TextEngine {
    fn measure(&self, style: &TextStyle, width: f64) -> TextBlock {
        let State { fonts, plans, .. } = &mut *self.state_to_measure(style);
        // The family that is used is called by what is in its file, if the composition brings it along.
        let mut meant = TextStyle {
            font_family: fonts.canonical_name(&style.font_family, style.font_url.as_deref()),
            font_url: None,
            ..style.clone()
        };
        for word in &mut meant.words {
            if let Some(family) = &mut word.style.font_family {
                *family = fonts.canonical_name(family, None);
            }
        }
        let text = serde_json::to_vec(&meant).expect("strings and numbers always serialise");
        let block = layout::lay_out(fonts, plans, style, width);
        TextBlock {
            digest: Digest(Sha256::digest(text).into()),
            height: block.height,
            ink: block.ink(),
            units: block.units.len(),
        }
    }

    fn baseline(&self, style: &TextStyle, width: f64) -> f64 {
        let State { fonts, plans, .. } = &mut *self.state_to_measure(style);
        layout::lay_out(fonts, plans, style, width).baseline
    }

    fn painted(&self, style: &TextStyle, width: f64) -> Option<[f64; 4]> {
        let State { fonts, plans, .. } = &mut *self.state_to_measure(style);
        let block = layout::lay_out(fonts, plans, style, width);
        overshoot::painted(fonts, style, &block)
    }

    fn characters_by_line(&self, style: &TextStyle, width: f64) -> Vec<Vec<usize>> {
        let State { fonts, plans, .. } = &mut *self.state_to_measure(style);
        let block = layout::lay_out(fonts, plans, style, width);
        let lines = block.units.chunk_by(|a, b| a.line == b.line);
        lines
            .map(|line| line.iter().map(|unit| unit.byte).collect())
            .collect()
    }
}

/// The notices about one font, in the weight and slant of `style`.
fn font_notices(
    fonts: &mut Fonts,
    (wanted, font): (&str, &Resolved),
    style: &TextStyle,
    is_drawn: bool,
) -> Vec<TextNotice> {
    let substituted = match font.found {
        Found::Named => None,
        Found::Nothing if is_drawn => Some(TextNotice::FontNotInstalled(wanted.to_owned())),
        Found::Nothing | Found::Substitute => Some(TextNotice::FontSubstituted {
            wanted: wanted.to_owned(),
            used: fonts.name(font.family).to_owned(),
        }),
    };
    let face = fonts.cut(font.family, style.weight(), style.is_italic());
    let is_svg = face.is_some_and(|face| colr::is_svg_only(fonts.font(face.font)));
    substituted
        .into_iter()
        .chain(is_svg.then_some(TextNotice::SvgGlyphs))
        .collect()
}

/// The ink with a transparent pixel round it, so that turned text fades out evenly.
fn picture(ink: Bounds, pixels: &[u8], grid: Grid) -> TextPicture {
    let row = ink.width() * 4;
    let (width, height) = (ink.width() + 2, ink.height() + 2);
    let mut framed = vec![0; width * height * 4];
    for (n, line) in pixels.chunks_exact(row).enumerate() {
        let start = ((n + 1) * width + 1) * 4;
        framed[start..start + row].copy_from_slice(line);
    }
    let side = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
    TextPicture {
        frame: rgba_frame(side(width), side(height), framed),
        area: grid.area(ink.framed()),
        parts: Vec::new(),
    }
}

/// Raster pixels that hold a window given in box coordinates.
#[expect(
    clippy::cast_possible_truncation,
    reason = "the cast saturates, and a window that large is everything"
)]
fn pixels_of(window: Rect, detail: f64, fraction: (f64, f64)) -> Bounds {
    Bounds {
        left: (window.x * detail + fraction.0).floor() as i32,
        top: (window.y * detail + fraction.1).floor() as i32,
        right: ((window.x + window.width) * detail + fraction.0).ceil() as i32,
        bottom: ((window.y + window.height) * detail + fraction.1).ceil() as i32,
    }
}

#[cfg(test)]
mod tests;
