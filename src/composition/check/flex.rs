//! Rules for boxes and their children.

use serde_json::Value;

use crate::contract::{CompositionGiven, ElementGiven};
use crate::fields::object::Object as _;
use crate::fields::report::{Report, element_at, member};
use crate::flex::{FlexItem, Overflow};
use crate::{Composition, ElementKind, ViolationCode, WarningCode};

/// Rejects child fields outside a box, and warns of those that an absolute child ignores.
pub(super) fn child_fields(
    composition: &CompositionGiven,
    element: &ElementGiven,
    fields: &Value,
    report: &mut Report<'_>,
) {
    let parent = element
        .common()
        .parent
        .and_then(|index| composition.elements.as_ref()?.get(index));
    let is_in_box = parent.is_some_and(|(_, parent)| parent.is_box());
    if element.visual().is_none() || is_in_box && fields["position"] != "absolute" {
        return;
    }
    for (name, value) in fields.as_object().into_iter().flatten() {
        let applies = match name.as_str() {
            _ if value.is_null() || !FlexItem::TABLE.has(name) => continue,
            "position" => is_in_box,
            "max_width" if matches!(element, ElementGiven::Text(_)) => true,
            "min_width" | "max_width" | "min_height" | "max_height" => element.is_box(),
            _ => false,
        };
        let path = member(element.path(), name);
        if !applies && is_in_box {
            let message = format!("{name} has no effect with \"position\": \"absolute\"");
            report.warning(&path, WarningCode::FieldWithoutEffect, message);
        } else if !applies {
            let message = format!(
                "{name} requires the element to be in a box; outside one, use x, y, width and height"
            );
            report.violation(&path, ViolationCode::UnknownField, message);
        }
    }
}

fn ignored_overflow(composition: &Composition, report: &mut Report<'_>) {
    for element in &composition.elements {
        let overflow = element.flex().map(|flex| flex.overflow);
        if overflow == Some(Overflow::Visible) && element.asks_to_clip() {
            let message = "overflow has no effect with clip, mask_shape, zoom or a Ken Burns motion, which crop the box";
            report.warning(
                &member(element.path(), "overflow"),
                WarningCode::FieldWithoutEffect,
                message,
            );
        }
    }
}

/// Rejects what contradicts the layout of a box.
pub(super) fn check(composition: &Composition, request: &Value, report: &mut Report<'_>) {
    const REMEDY: &str = "set \"position\": \"absolute\"";
    ignored_overflow(composition, report);
    for element in composition
        .elements
        .iter()
        .filter(|element| element.is_in_flow())
    {
        let path = element.path();
        let fields = element_at(request, path);
        for name in ["x", "y", "keyframes.x", "keyframes.y", "offset_path"] {
            if !element_at(fields, name).is_null() {
                let message = format!(
                    "the box positions this element; remove {name}, use margin or a motion, or {REMEDY}"
                );
                report.violation(&format!("{path}.{name}"), ViolationCode::Conflict, message);
            }
        }
        let groups = std::iter::successors(composition.group_of(element), |inner| {
            composition
                .groups
                .iter()
                .find(|outer| outer.member_ids.contains(&inner.id))
        });
        // Groups may form a cycle, which is reported elsewhere.
        if let Some(stack) = groups
            .take(composition.groups.len())
            .find(|group| group.layout.is_some())
        {
            let message = format!(
                "the box positions this element; remove it from the stack {:?}, or {REMEDY}",
                stack.id
            );
            report.violation(&member(path, "id"), ViolationCode::Conflict, message);
        }
        if matches!(&element.kind, ElementKind::Text(text) if text.style.has_pages()) {
            for name in ["width", "height"] {
                if fields[name].is_null() || fields[name] == "auto" {
                    let message = format!(
                        "captions in a box require {name}, because their text changes; or {REMEDY}"
                    );
                    report.violation(&member(path, name), ViolationCode::Required, message);
                }
            }
        }
    }
}
