//! A point on another element, as the value of `x`, `y`, `focus` or one of their keyframes.

use serde_json::{Map, Value, json};

use crate::Length;
use crate::fields::nested::Nested;
use crate::fields::object::{Described, Kind, object};
use crate::fields::report::Report;
use crate::fields::spelled::{NAME, POSITION};

object! {
    /// A point on another element.
    Target / TargetGiven = "target" {
        /// `id` of a visual element. For `x` and `y`, it is in the same list or inside one of that list's elements. For `focus`,
        /// it is inside the scene or box.
        of: String, required = NAME;
        /// The point's distance from the left edge of that element, in pixels or percent of its width.
        x_anchor: Length, or "\"50%\"" = POSITION;
        /// The point's distance from the top edge of that element, in pixels or percent of its height.
        y_anchor: Length, or "\"50%\"" = POSITION;
    }
}

/// The defaults of `x` and `y`, and of `focus`.
pub(crate) const MIDDLE: Length = Length::Percent(50.0);
pub(crate) const CENTRE: (f64, f64) = (0.5, 0.5);

pub(super) fn is_target(value: &Value) -> bool {
    ["of", "x_anchor", "y_anchor"]
        .iter()
        .any(|name| value.get(name).is_some())
}

/// A value of kind `K`, or a target, which [`super::aim::read`] reads. The member then has the field's default, which applies
/// while the target has no point.
pub(super) struct OrTarget<K, T>(pub(super) K, pub(super) T);

impl<K: Kind, T: Sync> Described for OrTarget<K, T> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        let own = self.0.schema(definitions);
        let mut kinds = own["anyOf"]
            .as_array()
            .cloned()
            .unwrap_or_else(|| vec![own]);
        kinds.push(Nested::<Target>::NEW.schema(definitions));
        json!({"anyOf": kinds})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl<K: Kind<Given = T>, T: Sync + PartialEq + Clone + std::fmt::Debug> Kind for OrTarget<K, T> {
    type Given = T;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<T> {
        if is_target(value) {
            return Some(self.1.clone());
        }
        self.0.read(value, path, report)
    }
}
