//! The text that an element shows at one time: its own, or a caption.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, TextStyle};

use crate::data::texts::Caption;
use crate::{TextBlock, Timeline};

/// What a text element shows at one moment.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Written<'a> {
    pub(crate) style: &'a TextStyle,
    pub(crate) lines: TextBlock,
    /// When that comes and goes.
    pub(crate) span: (MediaTime, MediaTime),
}

impl Written<'_> {
    /// The height of an automatic box.
    pub(crate) fn height(&self) -> f64 {
        self.lines.height + 2.0 * self.style.y_inset
    }
}

impl Timeline {
    /// What a text element shows at `at`; before and after its time, what it shows at the nearest frame of that.
    pub(crate) fn written<'a>(
        &'a self,
        element: &'a Element,
        at: MediaTime,
    ) -> Option<Written<'a>> {
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        if let Some(lines) = self.texts.get(element.index).copied().flatten() {
            return Some(Written {
                style: &text.style,
                lines,
                span: self.span(element)?,
            });
        }
        let at = self.nearest_moment(element, at)? + rounding();
        let own = self.captions_of(element.index);
        let next = own.partition_point(|caption| caption.span.0 <= at);
        let caption = own.get(next.checked_sub(1)?)?;
        // Subtitle editors leave a millisecond between consecutive cues.
        let following = own.get(next).map(|following| following.span.0);
        let is_held = following
            .is_some_and(|start| start <= caption.span.1 + crate::data::span::rounding_gap());
        (at < caption.span.1 || is_held).then_some(Written {
            style: &caption.style,
            lines: caption.lines,
            span: caption.whole,
        })
    }

    /// Height of the most lines that a text element shows, with their insets.
    pub(crate) fn tallest(&self, element: &Element) -> f64 {
        let own = self
            .written(element, element.common().time)
            .map(|written| written.height());
        let captions = self.captions_of(element.index).iter();
        let captions = captions.map(|caption| caption.lines.height + 2.0 * caption.style.y_inset);
        captions.chain(own).fold(0.0, f64::max)
    }

    /// Those of one element, in order.
    pub(crate) fn captions_of(&self, element: usize) -> &[Caption] {
        let first = self.captions.partition_point(|one| one.element < element);
        let rest = self.captions.get(first..).unwrap_or_default();
        let count = rest.partition_point(|one| one.element == element);
        rest.get(..count).unwrap_or_default()
    }
}

/// The error of cue times, which are rounded to milliseconds.
pub(crate) fn rounding() -> MediaTime {
    num_rational::Ratio::new_raw(1, 2000).into()
}
