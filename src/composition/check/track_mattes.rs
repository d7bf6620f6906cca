//! Rules for `mask`, and the link from each mask to its element.

use shaders::catalogue::{Blend, MaskMode};

use crate::fields::report::{Report, member};
use crate::{Composition, Element, ViolationCode, WarningCode};

/// Marks each mask with the first element that names it.
pub(super) fn link(composition: &mut Composition) {
    for index in 0..composition.elements.len() {
        let id = composition.elements[index].mask_id();
        if let Some(mask) = id.and_then(|id| Some(composition.element(id)?.index))
            && let Some(visual) = composition.elements[mask].visual_mut()
        {
            visual.masked_element.get_or_insert(index);
        }
    }
}

/// Checks that `mask`, which `element` names, can mask it.
pub(super) fn check(
    composition: &Composition,
    element: &Element,
    mask: &Element,
    report: &mut Report<'_>,
) {
    let path = member(element.path(), "mask");
    let id = element.mask_id().unwrap_or_default();
    if mask.visual().is_none() || mask.common().parent != element.common().parent {
        let message =
            format!("the mask {id:?} must be a visual element in the same list as this one");
        return report.violation(&path, ViolationCode::Conflict, message);
    }
    let transitions = composition.transitions_in(element.common().parent);
    let is_in_transition = |one: &Element| {
        let id = &one.common().id;
        id.is_some()
            && transitions
                .iter()
                .any(|transition| transition.from_id == *id || transition.to_id == *id)
    };
    let problem = if mask.index == element.index {
        "is this element itself; name another one"
    } else if mask.masked_element() != Some(element.index) {
        "already masks another element; put both into a scene and mask that, or give each its own mask"
    } else if mask.mask_id().is_some() {
        "has a mask itself; put those two into a scene, and use that as the mask"
    } else if element.is_visible() && !mask.is_visible() {
        "has visible: false; remove that, since a mask is never drawn"
    } else if element.has_backdrop() || mask.has_backdrop() {
        "cannot be combined with a backdrop filter on either element; put the filter into a scene with what it covers"
    } else if is_in_transition(element) || is_in_transition(mask) {
        "cannot be combined with a transition of either element; put both into a scene, and give the transition to that"
    } else {
        return;
    };
    let message = format!("the mask {id:?} {problem}");
    report.violation(&path, ViolationCode::UnsupportedCombination, message);
}

/// Warns of fields that need a mask, or that a mask ignores.
pub(super) fn warn(element: &Element, report: &mut Report<'_>) {
    let Some(visual) = element.visual() else {
        return;
    };
    let mut ignored = |field: &str, message: &str| {
        report.warning(
            &member(element.path(), field),
            WarningCode::FieldWithoutEffect,
            message,
        );
    };
    if visual.mask.is_none() && visual.mask_mode != MaskMode::Alpha {
        ignored(
            "mask_mode",
            "mask_mode has no effect without mask; set both on the masked element",
        );
    }
    if element.is_mask() && visual.blend_mode != Blend::NONE {
        ignored(
            "blend_mode",
            "blend_mode has no effect on a mask; set it on the masked element",
        );
    }
}
