//! The result of an expansion, which restates what is found in it in terms of the template and its values.

use std::collections::BTreeSet;

use framelane_composition::{
    AppliedCorrection, Composition, Json, Violation, ViolationCode, Warning,
};

use super::UnfilledFields;
use super::expand::Filled;
use super::links::Notes;
use super::origins::{Origin, Origins};

/// A composition made from a template.
#[derive(Debug)]
pub struct Expanded {
    /// The composition, not yet validated.
    pub json: Json,
    pub(super) origins: Origins,
    pub(super) filled: Filled,
    pub(super) notes: Notes,
    pub(super) fuel: u64,
}

impl Expanded {
    /// A composition that needs no expansion, or no further one. `warnings` are those that it no longer shows.
    pub fn verbatim(json: Json, warnings: Vec<Warning>) -> Self {
        Self {
            json,
            origins: Origins::default(),
            filled: Filled::new(),
            fuel: 0,
            notes: Notes {
                warnings,
                ..Notes::default()
            },
        }
    }

    /// The fuel that its expressions consumed.
    pub fn fuel(&self) -> u64 {
        self.fuel
    }

    /// Adds what is known of tables that were read before the expansion.
    #[must_use]
    pub fn with_unfilled(mut self, unfilled: UnfilledFields) -> Self {
        self.notes.unfilled.extend(unfilled);
        self
    }

    /// Replaces its `output_filename`.
    #[must_use]
    pub fn with_file_name(mut self, stem: &str) -> Self {
        let mut composition = self.json.into_value();
        if let Some(name) = composition.get_mut("output_filename") {
            *name = stem.into();
        }
        self.json = Json::new(composition);
        self
    }

    /// The template's path for one of the composition, and which copy of the innermost repeat it is in.
    pub fn origin(&self, path: &str) -> (String, Option<usize>) {
        let Origin { path, copy } = self.origins.of(path);
        let copy = self.origins.repeats(copy).next();
        (path, copy.map(|copy| copy.index))
    }

    /// The path of the outermost use whose definition has the element at `path` of the composition.
    pub fn used_at(&self, path: &str) -> Option<String> {
        let outermost = self.origins.uses(self.origins.of(path).copy).last();
        outermost.map(|used| used.path.clone())
    }

    /// The paths of the kept variants of the element at `path` of the composition, in the order in which they apply.
    pub fn variants(&self, path: &str) -> Vec<String> {
        let layers = self
            .origins
            .layers
            .get(&self.origins.of(path))
            .into_iter()
            .flatten();
        let variants = layers.filter(|layer| layer.is_variant);
        variants.map(|layer| layer.origin.path.clone()).collect()
    }

    /// Warnings about the template and its values, which the composition no longer shows.
    pub fn warnings(&self) -> &[Warning] {
        &self.notes.warnings
    }

    /// Those, followed by the `warnings` of its `composition` with the template's paths. All are judged.
    pub fn all_warnings(&self, composition: &Composition, warnings: Vec<Warning>) -> Vec<Warning> {
        let mut all = [self.warnings(), &self.locate(warnings)].concat();
        composition.judge(&mut all);
        all
    }

    /// What a render is rejected for, among its own warnings and the judged `warnings` of its `composition`.
    pub fn failures(&self, composition: &Composition, warnings: &[Warning]) -> Vec<Violation> {
        let own = self.all_warnings(composition, Vec::new());
        let mut failures: Vec<_> = own.iter().filter_map(Warning::violation).collect();
        let others: Vec<_> = warnings.iter().filter_map(Warning::violation).collect();
        if !others.is_empty() {
            failures.extend(self.blame(others));
        }
        failures
    }

    /// Whether the blamed `path` is that of a value, or of a field that values went into.
    pub fn is_of_value(&self, path: &str) -> bool {
        path.starts_with("values.") || self.filled.keys().any(|field| field.starts_with(path))
    }

    /// Gives warnings the template's paths.
    pub fn locate(&self, mut warnings: Vec<Warning>) -> Vec<Warning> {
        for warning in &mut warnings {
            let Origin { path, copy } = self.origins.of(&warning.path);
            self.origins.name_uses(&mut warning.message, copy);
            if let Some(rest) = warning.message.strip_prefix(&format!("{} ", warning.path)) {
                warning.message = format!("{path} {rest}");
            }
            warning.path = path;
        }
        warnings
    }

    /// Gives corrections the template's paths. Equal ones of the copies of an element are listed once.
    pub fn locate_corrections(
        &self,
        mut corrections: Vec<AppliedCorrection>,
    ) -> Vec<AppliedCorrection> {
        let mut listed = BTreeSet::new();
        corrections.retain_mut(|correction| {
            correction.used_at = self.used_at(&correction.path);
            correction.path = self.origin(&correction.path).0;
            let AppliedCorrection {
                path,
                used_at,
                message,
                ..
            } = correction.clone();
            listed.insert((path, used_at, message))
        });
        corrections
    }

    /// Restates violations of the composition in terms of the template and its values.
    pub fn blame(&self, violations: Vec<Violation>) -> Vec<Violation> {
        let mut blamed: Vec<Violation> = Vec::new();
        for mut violation in violations {
            let Origin { path: field, copy } = self.origins.of(&violation.path);
            // A shape whose `qr` is null is reported as lacking `path`.
            let field = field
                .strip_suffix(".path")
                .map(|shape| format!("{shape}.qr"))
                .filter(|qr| {
                    violation.code == ViolationCode::Required && self.filled.contains_key(qr)
                })
                .unwrap_or(field);
            if let Some(cause) = self.notes.causes.get(&field) {
                violation.message.clone_from(cause);
            }
            let source = self.filled.get(&field).and_then(Option::as_ref);
            violation.path = match source.and_then(|value| self.origins.value_path(value, copy)) {
                Some(value) => {
                    let is_null = violation.code == ViolationCode::Required;
                    let remedy = if is_null {
                        "; give the element an `if`, or the variable a default"
                    } else {
                        ""
                    };
                    violation.message = format!("{field}: {}{remedy}", violation.message);
                    value
                }
                None => field,
            };
            self.origins.name_uses(&mut violation.message, copy);
            // The copies of an element share its faults.
            if self.origins.tagged.is_empty() || !blamed.contains(&violation) {
                blamed.push(violation);
            }
        }
        self.notes.unfilled.explain(blamed)
    }
}
