//! Warnings about expressions that are valid, but do not do what they do in other template languages.

use super::Expansion;
use crate::composition::{Warning, WarningCode};
use crate::template::expression::Expression;
use crate::template::{MAX_VIOLATIONS, format};

impl Expansion<'_> {
    fn warn(&mut self, path: &str, message: &str) {
        let is_same = |warning: &Warning| warning.path == path && warning.message == message;
        if self.warnings.len() < MAX_VIOLATIONS && !self.warnings.iter().any(is_same) {
            self.warnings.push(Warning::of(
                path.to_owned(),
                WarningCode::SuspiciousExpression,
                message,
            ));
        }
    }

    /// Warns about `{{- v }}`. `source` is the placeholder's content, and a slice of `field`.
    pub(super) fn lint_whitespace_control(&mut self, field: &str, source: &str, path: &str) {
        let has_lone_minus = source
            .strip_prefix('-')
            .is_some_and(|rest| rest.starts_with(char::is_whitespace));
        let offset = source.as_ptr().addr() - field.as_ptr().addr();
        if has_lone_minus && field[..offset].ends_with("{{") {
            self.warn(path, "the minus in {{- negates the value, and trims no white space; remove it, or write {{ -value }} to negate");
        }
    }

    /// Warns, once for each field, if the last expression ordered text against time, or formatted a time with a doubtful zone.
    pub(super) fn lint_text_order(&mut self, path: &str) {
        if let Some(message) = self.calendar.lint.take()
            && self.warnings.len() < MAX_VIOLATIONS
            && self.misordered.insert(path.to_owned())
        {
            self.warn(path, &message);
        }
    }

    /// Warns about forms of `plural` that the locale never selects.
    pub(super) fn lint_plural_forms(&mut self, expression: &Expression, path: &str) {
        for form in &expression.rare_plural_forms {
            // Another of the template's locales may need the form, but `zero` is usually meant for the number 0.
            let may_serve_other_locale = self.locale_varies && *form != "zero";
            if !may_serve_other_locale && format::lacks_plural_category(&self.locale, form) {
                let message = format!(
                    "plural never uses the form {form}, because the locale has no such category; test the number, as in {{{{ 'none' if n == 0 else n|plural(…) }}}}"
                );
                self.warn(path, &message);
            }
        }
    }
}
