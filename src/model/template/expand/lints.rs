//! Warnings about expressions that are valid, but do not do what they do in other template languages, and about their results.

use std::sync::LazyLock;

use regex::Regex;

use super::Expansion;
use crate::composition::{Warning, WarningCode};
use crate::template::expression::Expression;
use crate::template::origins::ValuePath;
use crate::template::{MAX_VIOLATIONS, format};

/// A tag or an entity, as feeds and reviews have them.
static HTML: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r"(?i-u)</?(?:a|b|br|div|em|h[1-6]|i|img|li|p|span|strong|ul)(?: ?/?>| [a-z-]+=)|&(?:#x?[0-9a-f]+|[a-z]{2,6});").ok()
});

impl Expansion<'_> {
    fn warn(&mut self, path: &str, message: &str) {
        self.warn_with(WarningCode::SuspiciousExpression, path, message);
    }

    fn warn_with(&mut self, code: WarningCode, path: &str, message: &str) {
        let is_same = |warning: &Warning| warning.path == path && warning.message == message;
        if self.warnings.len() < MAX_VIOLATIONS && !self.warnings.iter().any(is_same) {
            self.warnings
                .push(Warning::of(path.to_owned(), code, message));
        }
    }

    /// Warns if the `result` of a placeholder would show HTML.
    pub(super) fn lint_html(&mut self, result: &str, path: &str) {
        let is_drawn = path.ends_with("].text");
        if is_drawn
            && result.contains(['<', '&'])
            && HTML.as_ref().is_some_and(|html| html.is_match(result))
        {
            let message = "a value has HTML, such as <br> or &amp;, which is drawn as it is; remove it with the filter striptags, in the template or in columns";
            self.warn_with(WarningCode::SuspiciousValue, path, message);
        }
    }

    /// Reports a required text that leaves the `placeholder` in the field at `path` blank. `source` is that of an expression.
    pub(super) fn lint_empty(&mut self, placeholder: &str, source: Option<ValuePath>, path: &str) {
        let is_output = [
            "].text",
            ".speech.text",
            ".counter.prefix",
            ".counter.suffix",
        ];
        let is_expected = placeholder.split_whitespace().any(|word| word == "if");
        if is_output.iter().any(|field| path.ends_with(field))
            && !is_expected
            && let Some(value) = source.or_else(|| self.named_value(placeholder))
            && self.is_blank_required(&value)
        {
            let value = self.value_path(Some(value));
            let message = "the required text is empty, but is drawn or spoken; give it a value, or declare \"default\": \"\"";
            self.warn_with(
                WarningCode::TextEmpty,
                value.as_deref().unwrap_or(path),
                message,
            );
        }
    }

    /// Drops the reports of [`Self::lint_empty`] from the warning `first` on.
    pub(super) fn forget_empty_texts(&mut self, first: usize) {
        let is_empty = |warning: &mut Warning| warning.code == WarningCode::TextEmpty.as_str();
        self.warnings.extract_if(first.., is_empty).for_each(drop);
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
