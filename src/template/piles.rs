//! The copies of a repeated element that cover one another.

use std::collections::HashSet;

use serde_json::Value;

/// The fields that decide when and where an element draws. Its content, colours and duration do not part two copies.
const PLACEMENT: [&str; 30] = [
    "time",
    "x",
    "y",
    "x_anchor",
    "y_anchor",
    "margin",
    "scale",
    "x_rotation",
    "y_rotation",
    "z_rotation",
    "flip_horizontal",
    "flip_vertical",
    "z_index",
    "keyframes",
    "motion",
    "offset_path",
    "offset_distance",
    "mask",
    "mask_mode",
    "path",
    "points",
    "view_box",
    "trim",
    "trim_keyframes",
    "stroke_dash",
    "text_align",
    "vertical_align",
    "word_animation",
    "justify_content",
    "align_items",
];
/// Copies that differ along both axes are concentric, as rings are. Along one axis, they are bars that lack a position.
const SIZES: [[&str; 2]; 4] = [
    ["width", "height"],
    ["width", "aspect_ratio"],
    ["height", "aspect_ratio"],
    ["x_scale", "y_scale"],
];

/// Whether two of a repeated element's `copies` have the same time and position. Scenes without `time` are in sequence,
/// and a box lays out its children.
pub(super) fn pile_up(container: &Value, copies: &[Value]) -> bool {
    let placed = Vec::from_iter(copies.iter().filter(|copy| {
        let is_laid_out =
            container["type"] == "box" && copy["position"] != "absolute" && copy["type"] != "audio";
        let is_transparent = copy["opacity"].as_f64() == Some(0.0) && copy["keyframes"].is_null();
        !is_laid_out
            && !is_transparent
            && copy["visible"] != false
            && (copy["type"] != "scene" || !copy["time"].is_null())
    }));
    // A fixed ratio passes a difference on to the other axis.
    let differs = |field: &&str| {
        placed.array_windows().any(|[one, next]| {
            one[field] != next[field] || *field == "aspect_ratio" && !one[field].is_null()
        })
    };
    let sizes = SIZES.iter().filter(|axes| axes.iter().all(differs));
    let sizes = Vec::from_iter(sizes.flatten());
    let mut seen = HashSet::new();
    placed.iter().any(|copy| {
        let mut values = Vec::from_iter(sizes.iter().map(|field| &copy[field]));
        add_placement(copy, &mut values);
        !seen.insert(values)
    })
}

/// Adds the placement of an `element`, and that of its children unless a background covers those of the other copies.
fn add_placement<'a>(element: &'a Value, values: &mut Vec<&'a Value>) {
    values.extend(PLACEMENT.map(|field| &element[field]));
    if element["background_color"].is_null() {
        for child in element["elements"].as_array().into_iter().flatten() {
            add_placement(child, values);
        }
    }
}

#[cfg(test)]
mod tests {
    use framelane_composition::Dialect;
    use serde_json::{Value, json};

    use crate::tests::block;
    use crate::{Missing, Template};

    /// Whether two copies of `element`, whose `item.n` is 0 and 1, get the warning.
    fn overlap(mut element: Value) -> bool {
        element["repeat"] = json!({"over": "items", "as": "item"});
        let items = json!({"type": "list", "fields": {"n": {"type": "number"}}, "default": [{"n": 0}, {"n": 1}]});
        let request = json!({"variables": {"items": items}, "elements": [element]});
        let template = Template::new(request, Dialect::Native).unwrap();
        let expanded = template.expand(&[], Missing::Reject, 500, 1 << 20).unwrap();
        let warnings = expanded.warnings();
        warnings.iter().any(|one| one.code == "copies_overlap")
    }

    #[test]
    fn only_copies_that_draw_in_the_same_place_overlap() {
        let size = "{{ 100 + 50 * item.n }}";
        let slice = json!({"start": "{{ item.n / 2 }}", "end": "{{ item.n / 2 + 0.5 }}"});
        let growing = json!([{"time": 0, "start": slice["start"], "end": slice["start"]},
            {"time": 1, "start": slice["start"], "end": slice["end"]}]);
        let text = |field: &str, value: &str| json!({"type": "text", "text": "a", "duration": 1, field: value});
        let boxed = |child: Value, color: Option<&str>| json!({"type": "box", "background_color": color, "elements": [block(&child)]});
        for (element, expected) in [
            (block(&json!({"trim": slice})), false),
            (block(&json!({"trim_keyframes": growing})), false),
            (block(&json!({"stroke_dash": [0, size, 50, 999]})), false),
            (block(&json!({"view_box": [size, 0, 100, 100]})), false),
            (block(&json!({"width": size, "height": size})), false),
            (block(&json!({"width": size, "aspect_ratio": 1})), false),
            (block(&json!({"x_scale": size, "y_scale": size})), false),
            (block(&json!({"y_rotation": size})), false),
            (block(&json!({"opacity": "{{ 100 * item.n }}"})), false),
            (
                text("text_align", "{{ 'left' if item.n else 'right' }}"),
                false,
            ),
            (
                boxed(json!({"position": "absolute", "x": size}), None),
                false,
            ),
            (
                boxed(json!({"position": "absolute", "x": size}), Some("red")),
                true,
            ),
            (boxed(json!({"width": size}), None), true),
            (block(&json!({"width": size, "height": 20})), true),
            (block(&json!({"aspect_ratio": 1})), true),
            (block(&json!({"duration": size})), true),
            (block(&json!({"trim": {"end": 0.5}})), true),
            (text("text", size), true),
            (text("font_size", size), true),
        ] {
            assert_eq!(overlap(element.clone()), expected, "{element}");
        }
    }
}
