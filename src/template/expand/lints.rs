//! Warnings about expressions that are valid, but do not do what they do in other template languages, and about their results.

use std::sync::LazyLock;

use framelane_composition::{ViolationCode, Warning, WarningCode};
use regex::Regex;
use serde_json::Value;

use super::Expansion;
use crate::expression::{Expression, Type};
use crate::origins::ValuePath;
use crate::placeholders::check_whitespace_control;
use crate::variables::Kind;
use crate::{add_warning, format, literals};

/// A closing tag or an entity, as feeds and reviews have them.
static HTML: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"(?i-u)</[a-z][a-z0-9]*>|&(?:#x?[0-9a-f]+|[a-z][a-z0-9]+);").ok());
/// The elements of HTML that feeds have. Not `s`, because `</s>` marks sarcasm as `</rant>` marks a rant.
const ELEMENTS: &str = "a abbr address article aside b big blockquote body button caption center cite code dd del details div dl dt em \
    figcaption figure font footer h1 h2 h3 h4 h5 h6 head header html i iframe ins label li main mark nav ol p pre q script section small \
    span strike strong style sub summary sup table tbody td tfoot th thead time title tr u ul video br";
/// Another tag, which a text may also mention.
static OPENING_TAG: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r"(?i-u)<(?:a|b|br|div|em|h[1-6]|i|img|li|p|span|strong|ul)(?: ?/?>| [a-z-]+=)").ok()
});

fn has_html(text: &str) -> bool {
    let mut found = HTML.iter().flat_map(|html| html.find_iter(text));
    // `Tom&Jerry;` is no entity.
    found.any(|part| match part.as_str().strip_prefix("</") {
        Some(tag) => ELEMENTS
            .split(' ')
            .any(|name| name.eq_ignore_ascii_case(tag.trim_end_matches('>'))),
        None => html_escape::decode_html_entities(part.as_str()) != part.as_str(),
    })
}

/// Whether `path` is the `text` of an element or a span, which is an array item or a definition.
fn is_drawn_text(path: &str) -> bool {
    path.strip_suffix(".text").is_some_and(|owner| {
        owner.ends_with(']')
            || owner
                .strip_prefix("define.")
                .is_some_and(|name| !name.contains('.'))
    })
}

impl Expansion<'_> {
    fn warn(&mut self, path: &str, message: &str) {
        self.warn_with(WarningCode::SuspiciousExpression, path, message);
    }

    fn warn_with(&mut self, code: WarningCode, path: &str, message: &str) {
        let warning = Warning::of(path.to_owned(), code, message);
        if !self.warnings.contains(&warning) {
            add_warning(&mut self.warnings, warning);
        }
    }

    /// Reports HTML in the `result` of a placeholder. That of an `enum` is the author's own.
    pub(super) fn lint_html(&mut self, result: &str, kind: &Kind, path: &str) {
        if !is_drawn_text(path) || !result.contains(['<', '&']) {
            return;
        }
        let code = match (has_html(result), kind) {
            (true, Kind::Enum(_)) => WarningCode::SuspiciousValue,
            (true, _) => WarningCode::HtmlDrawn,
            _ if OPENING_TAG.as_ref().is_some_and(|tag| tag.is_match(result)) => {
                WarningCode::SuspiciousValue
            }
            _ => return,
        };
        let message = "a value has HTML, such as </p> or &amp;, which is drawn as it is; remove it with the filter striptags, in the template or in columns";
        self.warn_with(code, path, message);
    }

    /// Reports a required text that leaves the `placeholder` in the field at `path` blank. `source` is that of an expression.
    pub(super) fn lint_empty(
        &mut self,
        placeholder: &str,
        source: Option<ValuePath>,
        path: &str,
        is_whole: bool,
    ) {
        let is_output = [".speech.text", ".counter.prefix", ".counter.suffix"];
        let is_expected = placeholder.split_whitespace().any(|word| word == "if");
        if (is_drawn_text(path) || is_output.iter().any(|field| path.ends_with(field)))
            && !is_expected
            && let Some(value) = source.or_else(|| self.named_value(placeholder))
            && self.is_blank_required(&value)
            && !(is_whole && is_drawn_text(path) && self.is_cell(&value))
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

    /// Whether a value is one of several fields of a list's item, as a cell of a table is.
    fn is_cell(&self, value: &ValuePath) -> bool {
        match value {
            ValuePath::Variable(_) => false,
            ValuePath::Parameter(name) => {
                let parameter = self.scope().parameter(name);
                let source = parameter.and_then(|one| one.argument.provenance.source.as_ref());
                matches!(source, Some(ValuePath::Field { .. }))
            }
            ValuePath::Field { level, .. } => self.scope().aliases().any(|alias| {
                alias.bound.provenance.level == *level
                    && matches!(&alias.bound.ty, Type::Item(fields) if fields.0.len() > 1)
            }),
        }
    }

    /// Revises the warnings from `first` on, which are about the expanded `element`. It may not be drawn, or show code.
    pub(super) fn revise_warnings(&mut self, first: usize, element: &Value) {
        let is_hidden = element["visible"] == false;
        if is_hidden {
            let is_empty = |warning: &mut Warning| warning.code == WarningCode::TextEmpty.as_str();
            self.warnings.extract_if(first.., is_empty).for_each(drop);
        }
        if is_hidden
            || element["font_family"]
                .as_str()
                .is_some_and(literals::is_monospaced)
        {
            let is_html = |warning: &mut Warning| warning.code == WarningCode::HtmlDrawn.as_str();
            for html in Vec::from_iter(self.warnings.extract_if(first.., is_html)) {
                self.warn_with(WarningCode::SuspiciousValue, &html.path, &html.message);
            }
        }
    }

    /// Rejects `{{- v }}`. `source` is the placeholder's content, and a slice of `field`.
    pub(super) fn check_whitespace_control(
        &mut self,
        field: &str,
        source: &str,
        path: &str,
    ) -> Option<()> {
        check_whitespace_control(field, source)
            .map_err(|message| self.reject(path, ViolationCode::Type, message))
            .ok()
    }

    /// Reports what the last expression has found, once for each field.
    pub(super) fn report_finding(&mut self, path: &str) {
        if let Some((code, message)) = self.calendar.take_finding() {
            let is_known =
                |warning: &Warning| warning.path == path && warning.code == code.as_str();
            if !self.warnings.iter().any(is_known) {
                self.warn_with(code, path, &message);
            }
        }
    }

    /// Warns about forms of `plural` that the locale never selects.
    pub(super) fn lint_plural_forms(&mut self, expression: &Expression, path: &str) {
        for form in &expression.rare_plural_forms {
            // Another of the template's locales may need the form.
            if !self.locale_varies && format::lacks_plural_category(&self.locale, form) {
                let message = format!(
                    "plural never uses the form {form}, because the locale has no such category; test the number, as in {{{{ 'a pair' if n == 2 else n|plural(…) }}}}"
                );
                self.warn(path, &message);
            }
        }
    }
}
