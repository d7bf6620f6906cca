//! Leaves out the failures that are about no frame of the output.

use std::cell::LazyCell;
use std::collections::HashMap;

use framelane_composition::{Element, Warning, WarningCode};

use crate::{ResolveError, Timeline};

/// The times of a warning are rounded to this many seconds.
const ROUNDING: f64 = 0.001;

impl Timeline {
    /// Like [`Composition::judge`](framelane_composition::Composition::judge), but only what the output shows fails it.
    pub fn judge(&self, warnings: &mut Vec<Warning>) {
        let window = self.window();
        let overlaps = |(from, to): (f64, f64)| {
            from + ROUNDING < window.end.as_f64() && window.start.as_f64() + ROUNDING < to
        };
        let by_path = LazyCell::new(|| {
            let elements = self.composition.elements.iter();
            HashMap::from_iter(elements.map(|element| (element.path(), element)))
        });
        self.composition.judge_shown(warnings, |code, warning| {
            // What is cut off is never in the output.
            if code == WarningCode::SpeechCutOff && self.composition.window.is_none() {
                return true;
            }
            let element = element_at(&by_path, &warning.path);
            if element.is_some_and(|element| !element.is_visible()) {
                return false;
            }
            let of_element = || {
                let (start, end) = self.span(element?)?;
                // An element that plays nothing may do so because of the failure.
                (start < end).then(|| (start.as_f64() - ROUNDING, end.as_f64()))
            };
            let span = warning.from.zip(warning.to).or_else(of_element);
            span.is_none_or(overlaps)
        });
    }

    /// Judges the `warnings` of a render.
    ///
    /// # Errors
    /// The first one that fails it.
    pub fn check_warnings(&self, warnings: &mut Vec<Warning>) -> Result<(), ResolveError> {
        self.judge(warnings);
        self.composition
            .failure(warnings)
            .map_or(Ok(()), |warning| {
                Err(ResolveError {
                    code: warning.code.clone(),
                    message: warning.message.clone(),
                    path: warning.path.clone(),
                })
            })
    }
}

/// The innermost element that has the field at `path`.
fn element_at<'a>(by_path: &HashMap<&str, &'a Element>, path: &str) -> Option<&'a Element> {
    let mut prefixes = path.rmatch_indices(']').map(|(end, _)| &path[..=end]);
    prefixes.find_map(|prefix| by_path.get(prefix).copied())
}
