//! Rules and warnings for the markup of `speech` and `script`.

use serde_json::Value;

use crate::fields::report::Report;
use crate::speech::markup::{self, Mark, Script};
use crate::{Element, ElementKind, ViolationCode, WarningCode};

/// The seconds of all pauses of a local voice's text, whose audio is held in memory.
const MAX_PAUSES: u32 = 300;

pub(super) fn check_pauses(element: &Element, report: &mut Report<'_>) {
    let Some(utterance) = element.utterance().filter(|speech| speech.is_local()) else {
        return;
    };
    let path = format!("{}.speech.text", element.path());
    let reading = utterance.reading();
    if let Some(tags) = markup::list(reading.marks.iter().filter(|mark| mark.is_invalid_pause())) {
        let message = format!("{tags} has no valid length; write time=\"1.5s\" or time=\"500ms\"");
        report.violation(&path, ViolationCode::Range, message);
    } else if reading.pause_seconds() > f64::from(MAX_PAUSES) {
        let message = format!(
            "its pauses last {} s; the limit is {MAX_PAUSES} s: start another element later",
            reading.pause_seconds()
        );
        report.violation(&path, ViolationCode::LimitExceeded, message);
    }
}

/// Warns about markup that is read literally by default, and about words and interpretations that a voice leaves out.
pub(super) fn warn(element: &Element, fields: &Value, report: &mut Report<'_>) {
    if let Some(utterance) = element.utterance() {
        let path = format!("{}.speech.text", element.path());
        if !utterance.is_fully_parsed() {
            warn_if_literal(&utterance.text, &fields["speech"], &path, report);
        }
        let is_omitted = |mark: &&Mark| {
            if utterance.is_local() {
                mark.has_words()
            } else {
                !mark.is_tag() && (mark.has_words() || mark.pause().is_some())
            }
        };
        let marks = utterance.reading().marks;
        if let Some(words) = markup::list(marks.iter().filter(is_omitted)) {
            let message = format!("labels and directions are neither spoken nor shown: {words}");
            report.warning(&path, WarningCode::WordsOmitted, message);
        }
        let unsupported = marks
            .iter()
            .filter(|mark| mark.has_unsupported_interpretation());
        if utterance.is_local()
            && let Some(tags) = markup::list(unsupported)
        {
            let message = format!(
                "a local voice ignores these tags, so write their content in words or use <sub>: {tags}"
            );
            report.warning(&path, WarningCode::MarkupIgnored, message);
        }
    } else if let ElementKind::Text(text) = &element.kind
        && let Some(script) = text.style.given_script()
    {
        warn_if_literal(
            script,
            fields,
            &format!("{}.script", element.path()),
            report,
        );
    }
}

fn warn_if_literal(text: &str, fields: &Value, path: &str, report: &mut Report<'_>) {
    if fields["markup"].is_null() && Script::parse(text).has_markup() {
        let message = "Markdown, tags, labels or directions are taken as text; set \"markup\": true to parse them, or false to keep them";
        report.warning(path, WarningCode::MarkupIgnored, message);
    }
}
