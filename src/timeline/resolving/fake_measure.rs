//! Text layout without fonts, for tests and fuzzing.

use framelane_composition::TextStyle;
use unicode_segmentation::UnicodeSegmentation as _;

use crate::{TextBlock, TextMeasure};

/// A [`TextMeasure`] that states only its blocks. Its glyphs have an ascent of 0.8 em and a descent of 0.2 em, stay within
/// their lines, and are grapheme clusters that never wrap.
pub trait FakeMeasure {
    /// As [`TextMeasure::measure`].
    fn block(&self, style: &TextStyle, width: f64) -> TextBlock;
}

impl<T: FakeMeasure> TextMeasure for T {
    fn measure(&self, style: &TextStyle, width: f64) -> TextBlock {
        self.block(style, width)
    }

    fn baseline(&self, style: &TextStyle, _: f64) -> f64 {
        style.font_size * (style.leading / 2.0 + 0.3)
    }

    fn painted(&self, _: &TextStyle, _: f64) -> Option<[f64; 4]> {
        None
    }

    fn characters_by_line(&self, style: &TextStyle, _: f64) -> Vec<Vec<usize>> {
        let text = style.caption().text;
        let graphemes: Vec<_> = text.grapheme_indices(true).collect();
        let mut lines = Vec::new();
        for line in graphemes.split(|(_, grapheme)| *grapheme == "\n") {
            let visible = line.iter().filter(|(_, one)| !one.trim().is_empty());
            lines.push(visible.map(|(byte, _)| *byte).collect::<Vec<_>>());
        }
        lines.retain(|line| !line.is_empty());
        lines
    }
}
