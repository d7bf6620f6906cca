//! Masks in a list whose elements may be dropped.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde_json::{Map, Value};

use super::budget::{Budget, object_bytes};

/// The IDs that the elements of one list name as their masks.
pub(super) struct MaskIds<'a>(pub(super) BTreeSet<Cow<'a, str>>);

impl<'a> MaskIds<'a> {
    pub(super) fn of(list: &'a [Value]) -> Self {
        Self(
            list.iter()
                .filter_map(|element| element["mask"].as_str().map(Cow::Borrowed))
                .collect(),
        )
    }

    pub(super) fn has(&self, id: &str) -> bool {
        self.0.contains(id)
    }

    /// Those that nothing in `list` names any more. They would be drawn as ordinary elements.
    pub(super) fn unused(
        mut self,
        list: &mut [Value],
    ) -> impl Iterator<Item = &mut Map<String, Value>> {
        for id in MaskIds::of(list).0 {
            self.0.remove(&*id);
        }
        list.iter_mut()
            .filter(move |element| element["id"].as_str().is_some_and(|id| self.has(id)))
            .filter_map(Value::as_object_mut)
    }

    pub(super) fn disable_unused(self, expanded: &mut [Value], budget: &mut Budget) {
        for mask in self.unused(expanded) {
            // A new field can double the object's capacity.
            if budget.spend(object_bytes(2 * mask.len())) {
                disable(mask);
            }
        }
    }
}

pub(super) fn disable(mask: &mut Map<String, Value>) {
    mask.insert("visible".to_owned(), Value::Bool(false));
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::tests::{assert_violation, block, expand};

    fn template(elements: &Value) -> Value {
        json!({"elements": elements, "variables": {
            "show": {"type": "boolean", "default": false},
            "rows": {"type": "list", "fields": {"n": {"type": "number"}}, "default": [{"n": 1}, {"n": 2}]},
        }})
    }

    #[test]
    fn each_copy_has_its_own_mask_which_is_disabled_without_its_element() {
        let pair = [
            block(&json!({"mask": "m", "if": "row.n > 1"})),
            block(&json!({"id": "m"})),
        ];
        let scene = json!({"type": "scene", "duration": 1, "repeat": {"over": "rows", "as": "row"}, "elements": pair});
        let expanded = expand(&template(&json!([scene])), &json!({})).unwrap();
        let [first, second] = [0, 1].map(|copy| &expanded["elements"][copy]["elements"]);
        assert_eq!(
            *first,
            json!([block(&json!({"id": "m.1", "visible": false}))])
        );
        assert_eq!(
            *second,
            json!([block(&json!({"mask": "m.2"})), block(&json!({"id": "m.2"}))])
        );
    }

    #[test]
    fn removing_a_masked_element_from_a_project_disables_its_mask() {
        let document = crate::edit::Document {
            render_request: json!({"elements": [{"id": "photo", "mask": "m"}, {"id": "m"}, {"id": "title"}]}),
            is_hosted: false,
            direction: None,
        };
        let remove = json!({"op": "remove_element", "id": "photo"});
        let (edited, _) = document.edited(&[remove]).unwrap();
        assert_eq!(
            edited.render_request["elements"],
            json!([{"id": "m", "visible": false}, {"id": "title"}])
        );
    }

    #[test]
    fn a_dropped_or_shared_mask_is_reported_in_the_template() {
        let dropped = json!([
            block(&json!({"id": "m", "if": "show"})),
            block(&json!({"mask": "m"}))
        ]);
        assert_violation(
            expand(&template(&dropped), &json!({})),
            "elements[1].mask",
            "is dropped",
        );
        let repeated = block(&json!({"mask": "m", "repeat": {"over": "rows", "as": "row"}}));
        let shared = json!([repeated, block(&json!({"id": "m"}))]);
        assert_violation(
            expand(&template(&shared), &json!({})),
            "elements[0].mask",
            "already masks",
        );
    }

    #[test]
    fn a_mask_does_not_take_the_start_of_a_dropped_scene() {
        let scenes = json!([
            {"type": "scene", "duration": 1, "time": 2, "if": "show"},
            {"type": "scene", "duration": 3, "id": "m"},
            {"type": "scene", "duration": 1, "mask": "m"},
        ]);
        let expanded = expand(&template(&scenes), &json!({})).unwrap();
        let times = [0, 1].map(|index| expanded["elements"][index]["time"].as_f64());
        assert_eq!(times, [None, Some(2.0)]);
    }
}
