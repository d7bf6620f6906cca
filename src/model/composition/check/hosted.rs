//! The defaults of the hosted dialect.

use serde_json::Value;

use crate::composition::fields::report::element_at;
use crate::composition::{Composition, ElementKind, Fit};

pub(super) fn apply(composition: &mut Composition, request: &Value) {
    if !composition.is_hosted() {
        return;
    }
    if composition.alpha {
        composition.background_color = None;
    }
    for element in &mut composition.elements {
        let fields = element_at(request, element.path());
        if let ElementKind::Image(image) = &mut element.kind
            && fields["fit"].is_null()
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
