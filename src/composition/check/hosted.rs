//! The defaults of the hosted dialect.

use crate::{Composition, ElementKind, Fit};

pub(super) fn apply(composition: &mut Composition) {
    if !composition.is_hosted() {
        return;
    }
    if composition.alpha {
        composition.background_color = None;
    }
    for element in &mut composition.elements {
        if let ElementKind::Image(image) = &mut element.kind
            && !image.common.stated.has("fit")
        {
            image.fit = Fit::Cover;
        }
        if let Some(visual) = element.visual_mut() {
            visual.is_centered = !visual.is_in_flow() && visual.offset_path.is_none();
        }
        if let Some(look) = element.look_mut() {
            look.adjusts_last = true;
        }
    }
}
