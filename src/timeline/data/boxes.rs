//! The stored layouts of boxes.

use std::collections::BTreeMap;

use framelane_composition::{Length, Size, Visual};
use serde::{Deserialize, Serialize};

use crate::data::reflow::Reflow;

/// x, y, width and height in the parent's box.
pub(crate) type Bounds = [f32; 4];

/// The results of the layout that are not in the elements.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Layouts {
    pub(crate) reflow: Reflow,
    /// The most pixels by which an element exceeds its parent, by element index.
    pub(crate) overflows: BTreeMap<usize, f32>,
    /// The elements other than boxes that got no width or no height.
    pub(crate) collapsed: Vec<usize>,
    /// The [painted](crate::TextMeasure::painted) bounds of the texts that a box or the canvas may cut off, by element index.
    pub(crate) painted: BTreeMap<usize, [f64; 4]>,
}

/// Sets the size, and the position unless it is an outermost box.
pub(crate) fn place(visual: &mut Visual, [x, y, width, height]: [f64; 4]) {
    visual.width = Size::Length(Length::Px(width.max(0.0)));
    visual.height = Size::Length(Length::Px(height.max(0.0)));
    if visual.is_in_flow() {
        visual.x = Length::Px(x + visual.x_anchor.pixels(width));
        visual.y = Length::Px(y + visual.y_anchor.pixels(height));
    }
}
