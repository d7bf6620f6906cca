//! The results of a long claim, which continues after a failure and reports all of them.

use anyhow::{Result, bail};

use super::{Figure, Figures};

#[derive(Debug, Default)]
pub(super) struct Findings {
    figures: Figures,
    failures: Vec<String>,
}

impl Findings {
    pub(super) fn report(&mut self, what: impl Into<String>, value: impl Into<String>) {
        self.figures.push(Figure::new(what, value));
    }

    pub(super) fn fail(&mut self, failure: String) {
        self.failures.push(failure);
    }

    /// The value of a step. Its error becomes a failure.
    pub(super) fn step<T>(&mut self, name: &str, result: Result<T>) -> Option<T> {
        if let Err(error) = &result {
            self.fail(format!("{name}: {error:#}"));
        }
        result.ok()
    }

    /// The figures, or an error with a line for each failure and figure.
    pub(super) fn finish(self) -> Result<Figures> {
        if self.failures.is_empty() {
            return Ok(self.figures);
        }
        let failures = self.failures.iter().map(|text| format!("FAILED {text}"));
        let figures = self
            .figures
            .iter()
            .map(|figure| format!("{:<56} {}", figure.what, figure.value));
        bail!(
            "{}",
            Vec::from_iter(failures.chain(figures)).join("\n     ")
        )
    }
}
