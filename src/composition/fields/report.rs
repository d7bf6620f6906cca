//! What validation has found so far.

use crate::steps;
use crate::{Limits, Violation, ViolationCode, Warning, WarningCode};

/// Violations beyond this many are not looked for: no client reads them, and a body of a few
/// megabytes could otherwise cost a second of work and an answer of hundreds of megabytes.
const MAX_VIOLATIONS: usize = 1000;

/// Collects violations and warnings, so that a client gets all of them at once.
#[derive(Debug)]
pub(crate) struct Report<'a> {
    /// What the server allows.
    pub(crate) limits: &'a Limits,
    /// In the order they were found.
    pub(crate) violations: Vec<Violation>,
    /// In the order they were found.
    pub(crate) warnings: Vec<Warning>,
    /// Keyframes read so far.
    pub(crate) keyframes: usize,
    /// The size that viewport units refer to.
    pub(crate) canvas: (f64, f64),
    /// The path of the first field whose value the sources decide.
    pub(crate) late_field: Option<String>,
}

impl<'a> Report<'a> {
    pub(crate) fn new(limits: &'a Limits) -> Self {
        Self {
            limits,
            violations: Vec::new(),
            warnings: Vec::new(),
            keyframes: 0,
            canvas: (1280.0, 720.0),
            late_field: None,
        }
    }

    /// Whether the list is complete: everything that loops over what a client sent stops then.
    pub(crate) fn is_full(&self) -> bool {
        self.violations.len() > MAX_VIOLATIONS
    }

    /// Whether there is a violation at `path` already.
    pub(crate) fn has_at(&self, path: &str) -> bool {
        self.violations.iter().any(|found| found.path == path)
    }

    pub(crate) fn violation(
        &mut self,
        path: &str,
        code: ViolationCode,
        message: impl Into<String>,
    ) {
        self.suggesting(path, code, message, None);
    }

    pub(crate) fn suggesting(
        &mut self,
        path: &str,
        code: ViolationCode,
        message: impl Into<String>,
        suggestion: Option<&str>,
    ) {
        if self.violations.len() < MAX_VIOLATIONS {
            self.violations.push(Violation {
                path: path.to_owned(),
                code,
                message: message.into(),
                suggestion: suggestion.map(str::to_owned),
            });
        } else if self.violations.len() == MAX_VIOLATIONS {
            self.violations.push(Violation {
                path: String::new(),
                code: ViolationCode::LimitExceeded,
                message: format!("only the first {MAX_VIOLATIONS} violations are listed"),
                suggestion: None,
            });
        }
    }

    pub(crate) fn warning(&mut self, path: &str, code: WarningCode, message: impl Into<String>) {
        self.warnings.push(Warning::of(path, code, message));
    }
}

/// The path of a member of the object at `path`.
pub fn member(path: &str, name: &str) -> String {
    const LONGEST: usize = 64;
    steps::charge(steps::ALLOCATION);
    let plain = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '-';
    if name.is_empty() || name.len() > LONGEST || !name.chars().all(plain) {
        let shown: String = name.chars().take(LONGEST).collect();
        return format!("{path}[{shown:?}]");
    }
    if path.is_empty() {
        name.to_owned()
    } else {
        [path, ".", name].concat()
    }
}

/// The path of an item of the list at `path`.
pub fn item(path: &str, index: usize) -> String {
    steps::charge(steps::ALLOCATION);
    format!("{path}[{index}]")
}

/// The part of `request` at the path of an element.
pub(crate) fn element_at<'a>(request: &'a serde_json::Value, path: &str) -> &'a serde_json::Value {
    let steps = path.split(['[', ']', '.']).filter(|step| !step.is_empty());
    steps.fold(request, |value, step| match step.parse::<usize>() {
        Ok(index) => &value[index],
        Err(_) => &value[step],
    })
}
