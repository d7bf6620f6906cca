//! Binds `canvas`, and applies the composition's `aspect_ratio`.

use std::borrow::Cow;

use framelane_composition::{Violation, ViolationCode};
use serde_json::Value;

use super::Expansion;
use crate::canvas::{self, ASPECT_RATIO, CANVAS, SIZE_FIELDS};
use crate::expression::{Expression, Input, Item, Type, names_read};
use crate::fields::violation;
use crate::placeholders::{Part, Place, parts};
use crate::scope::{Binder, Bound, Provenance};

impl Expansion<'_> {
    /// Starts the scope with `canvas`, unless the template cannot read it.
    pub(super) fn bind_canvas(&mut self, template: &Value) {
        let is_hidden = self.values.variables.get(CANVAS).is_some();
        if is_hidden || !self.library.components.may_read_canvas {
            return;
        }
        let reads_later_name = |field: &str| {
            let parts = parts(template[field].as_str().unwrap_or_default());
            let mut names = parts.flat_map(|part| match part {
                Part::Placeholder(source) => names_read(source),
                Part::Literal(_) | Part::Unclosed => Vec::new(),
            });
            names.any(|name| name == CANVAS || template["let"].get(name).is_some())
        };
        let mut size = Value::Null;
        self.reads = Some(Provenance::default());
        // The composition's own fields report their violations.
        let error_count = self.errors.len();
        for field in SIZE_FIELDS {
            if reads_later_name(field) {
                self.canvas_fault = Some(
                    "the size of the canvas reads canvas or a let; compute it from variables alone",
                );
            } else {
                size[field] = self
                    .fill(&template[field], Place::Other, field)
                    .unwrap_or_default();
            }
        }
        self.errors.truncate(error_count);
        let provenance = self.reads.take().unwrap_or_default();
        let has_source = size.get("format_source").is_some_and(|id| !id.is_null());
        if has_source && (size["width"].is_null() || size["height"].is_null()) {
            self.canvas_fault =
                Some("format_source decides the size after the expansion; set width and height");
        }
        _ = canvas::apply_ratio(&mut size);
        let record = canvas::record(&size);
        let bound = Bound {
            ty: Type::Item(Cow::Owned(record.variables.clone())),
            value: minijinja::Value::from_object(Item::of(record)),
            provenance: Provenance {
                source: None,
                ..provenance
            },
            total_bytes: 0,
        };
        self.bind(CANVAS, "", Binder::Canvas, bound);
    }

    /// Rejects an expression that reads `canvas` although the size is not known.
    pub(super) fn require_known_canvas(&self, expression: &Expression) -> Result<(), Violation> {
        let Some(fault) = self.canvas_fault else {
            return Ok(());
        };
        let is_canvas = |input: &Input| match input {
            Input::Field { owner: name, .. } | Input::Binding(name) => {
                let binding = self.scope().get(name);
                binding.is_some_and(|binding| matches!(binding.binder, Binder::Canvas))
            }
            _ => false,
        };
        if expression.inputs.iter().any(is_canvas) {
            let message = format!("canvas cannot be read, because {fault}");
            return Err(violation(
                "",
                ViolationCode::UnsupportedCombination,
                message,
            ));
        }
        Ok(())
    }

    /// Replaces the `aspect_ratio` of an `expanded` composition with its sides.
    pub(super) fn apply_ratio(&mut self, template: &Value, expanded: &mut Value) {
        let varies = |field: &&str| {
            template[field]
                .as_str()
                .is_some_and(|text| text.contains("{{"))
        };
        let may_be_sample = self.keeps_all || !self.sampled.is_empty();
        let Err(mut error) = canvas::apply_ratio(expanded) else {
            return;
        };
        if may_be_sample && SIZE_FIELDS.iter().any(varies) {
            // Both sides, or neither, make a valid composition.
            for field in ["width", "height"] {
                expanded
                    .as_object_mut()
                    .and_then(|fields| fields.shift_remove(field));
            }
            return;
        }
        let source = self.filled.get(ASPECT_RATIO).cloned().flatten();
        if let Some(value) = self
            .value_path(source)
            .filter(|_| error.code == ViolationCode::Range)
        {
            error.message = format!("{ASPECT_RATIO}: {}", error.message);
            error.path = value;
        }
        self.errors.push(error);
    }
}
