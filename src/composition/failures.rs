//! Decides which warnings fail a render: those of an output that is known to be wrong.

use std::collections::BTreeSet;

use super::fields::names::Named;
use super::fields::object::Part;
use super::{Composition, Violation, ViolationCode, Warning, WarningCode, WarningSeverity};
use crate::output::Holds;

/// What of an output a failure spoils.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Medium {
    Picture,
    Sound,
    /// That of the field at its path.
    OfField,
    Any,
}

impl WarningCode {
    /// What a failure spoils, and the warning that it is where it does not apply. `None`: it is no failure, or one
    /// that always applies.
    fn fallback(self) -> Option<(Medium, Self)> {
        use Medium::{Any, OfField, Picture, Sound};
        Some(match self {
            Self::SpeechCutOff => (Sound, Self::AudioCutOff),
            Self::WordsUnspoken => (Sound, Self::SpeechUnreadable),
            Self::SpeechTruncated => (Sound, Self::SpeechIncomplete),
            Self::AudioUndecodable => (Sound, Self::CodecUnsupported),
            Self::TextTooLong => (Picture, Self::TextOffCanvas),
            Self::TextUnreadable => (Picture, Self::LowContrast),
            Self::GlyphUnavailable => (Picture, Self::MissingGlyph),
            Self::FontNotInstalled => (Picture, Self::FontSubstituted),
            Self::PresetNotFound => (Picture, Self::UnknownAnimationPreset),
            Self::ElementCovered | Self::ClipsOverlap => (Picture, Self::ElementHidden),
            Self::QrUnreadable => (Picture, Self::QrUnscannable),
            Self::ImageIncomplete => (Picture, Self::SourceDamaged),
            Self::PersonNotFound => (Picture, Self::BackgroundUncertain),
            Self::PlaceholderUnfilled => (OfField, Self::PlaceholderIgnored),
            Self::UnitMistaken => (OfField, Self::SuspiciousUnit),
            Self::TextEmpty | Self::FormulaError | Self::ListEmpty => (Any, Self::SuspiciousValue),
            Self::CurrencyMismatch => (Any, Self::UnusedData),
            Self::HtmlDrawn => (Picture, Self::SuspiciousValue),
            Self::TimeZoneUnknown => (Any, Self::SuspiciousExpression),
            Self::RedactionUncovered => (Picture, Self::BackdropUncovered),
            Self::FitRequired => (Picture, Self::SourceCropped),
            Self::CutsAfterEnd => (Any, Self::Clamped),
            Self::CuesMissing => (Any, Self::CaptionsEmpty),

            Self::SvgLabelsMissing => (Picture, Self::TracksIgnored),
            Self::SourceIncomplete => (Any, Self::SourceDamaged),
            _ => return None,
        })
    }

    /// Whether a row of a batch that has this failure is invalid, as one with an unreadable cell is.
    pub fn invalidates_row(self) -> bool {
        matches!(
            self,
            Self::CurrencyMismatch | Self::FormulaError | Self::HtmlDrawn | Self::TimeZoneUnknown
        )
    }

    /// Damage, missing speech and uncovered footage fail in every dialect.
    fn fails_if_hosted(self) -> bool {
        matches!(
            self,
            Self::SourceIncomplete
                | Self::ImageIncomplete
                | Self::AudioUndecodable
                | Self::WordsUnspoken
                | Self::SpeechTruncated
                | Self::RedactionUncovered
        )
    }
}

/// A failure that `allow` can name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Allowed(WarningCode);

impl Named for Allowed {
    fn all() -> impl Iterator<Item = Self> + Clone {
        let codes = WarningCode::ALL.iter().copied();
        codes.filter(|code| code.fallback().is_some()).map(Self)
    }

    fn name(self) -> &'static str {
        self.0.as_str()
    }
}

impl Part for Allowed {
    type Given = Self;

    fn build(given: Self) -> Option<Self> {
        Some(given)
    }
}

impl Warning {
    /// Its code, if that is one of a wrong output.
    pub fn failure_code(&self) -> Option<WarningCode> {
        WarningCode::parse(&self.code).filter(|code| code.severity() == WarningSeverity::Failure)
    }

    /// The ordinary warning that says the same as this failure.
    pub fn fallback_code(&self) -> Option<WarningCode> {
        Some(self.failure_code()?.fallback()?.1)
    }

    /// Makes a failure that ordinary warning.
    pub fn demote(&mut self) {
        if let Some(code) = self.fallback_code() {
            code.as_str().clone_into(&mut self.code);
            self.fails = false;
        }
    }

    /// The violation that a render is rejected for, if it fails one.
    pub fn violation(&self) -> Option<Violation> {
        Some(Violation {
            code: ViolationCode::Failure(self.failure_code().filter(|_| self.fails)?),
            path: self.path.clone(),
            message: self.message.clone(),
            suggestion: None,
        })
    }
}

impl Composition {
    /// Sets [`Warning::fails`], and demotes the failures that the dialect or the output format does not have.
    pub fn judge(&self, warnings: &mut Vec<Warning>) {
        self.judge_shown(warnings, |_, _| true);
    }

    /// The same for an output of which only some warnings are about a part.
    pub fn judge_shown(
        &self,
        warnings: &mut Vec<Warning>,
        is_shown: impl Fn(WarningCode, &Warning) -> bool,
    ) {
        // A failure replaces the ordinary warning about its field.
        let mut replaced = BTreeSet::new();
        let mut is_failure = vec![false; warnings.len()];
        for (warning, is_failure) in warnings.iter_mut().zip(&mut is_failure) {
            let Some(code) = warning.failure_code() else {
                continue;
            };
            *is_failure = true;
            let Some((medium, fallback)) = code.fallback() else {
                warning.fails = is_shown(code, warning);
                continue;
            };
            replaced.insert((warning.path.clone(), fallback.as_str()));
            let applies = !self.is_hosted() || code.fails_if_hosted();
            if applies && self.has_medium(medium, &warning.path) && is_shown(code, warning) {
                warning.fails = !self.allow.contains(&Allowed(code));
            } else {
                warning.demote();
            }
        }
        let mut is_failure = is_failure.into_iter();
        warnings.retain(|warning| {
            is_failure.next() == Some(true)
                || replaced.is_empty()
                || !replaced.contains(&(warning.path.clone(), warning.code.as_str()))
        });
    }

    /// The first of the judged `warnings` that fails this render.
    pub fn failure<'a>(&self, warnings: &'a [Warning]) -> Option<&'a Warning> {
        warnings
            .iter()
            .find(|warning| warning.fails && !self.is_preview)
    }

    fn has_medium(&self, medium: Medium, path: &str) -> bool {
        let facts = self.output_format.facts();
        let is_heard = || path.ends_with(".volume") || path.ends_with(".speech.text");
        match medium {
            Medium::Any => true,
            Medium::Sound => facts.sound.is_some(),
            Medium::OfField if is_heard() => facts.sound.is_some(),
            Medium::Picture | Medium::OfField => facts.holds != Holds::Sound,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::{Json, Limits, validate};

    fn judged(request: Value, codes: &[WarningCode]) -> Vec<(String, bool)> {
        let (composition, _) = validate(&Json::new(request), &Limits::default()).unwrap();
        let warning = |code: &WarningCode| Warning::of("elements[0]", *code, "");
        let mut warnings = codes.iter().map(warning).collect();
        composition.judge(&mut warnings);
        let judged = warnings.into_iter();
        judged.map(|one| (one.code, one.fails)).collect()
    }

    #[test]
    fn a_failure_depends_on_allow_the_dialect_and_the_medium() {
        use WarningCode::*;
        let hosted = || json!({"dialect": "hosted"});
        let format = |name| json!({"output_format": name});
        let allow = || json!({"allow": ["text_too_long"]});
        for (request, code, expected) in [
            (json!({}), TextTooLong, ("text_too_long", true)),
            (json!({"allow": []}), Clamped, ("clamped", false)),
            (allow(), TextTooLong, ("text_too_long", false)),
            (allow(), QrUnreadable, ("qr_unreadable", true)),
            (hosted(), TextTooLong, ("text_off_canvas", false)),
            (hosted(), SpeechCutOff, ("audio_cut_off", false)),
            (hosted(), SourceIncomplete, ("source_incomplete", true)),
            (hosted(), WordsUnspoken, ("words_unspoken", true)),
            (hosted(), FilterHidden, ("filter_hidden", true)),
            (format("wav"), TextTooLong, ("text_off_canvas", false)),
            (format("wav"), SpeechCutOff, ("speech_cut_off", true)),
            (format("gif"), SpeechCutOff, ("audio_cut_off", false)),
        ] {
            let expected = [(expected.0.to_owned(), expected.1)];
            assert_eq!(judged(request.clone(), &[code]), expected, "{request}");
        }
    }

    #[test]
    fn a_failure_replaces_the_warning_about_its_field() {
        let codes = [WarningCode::SuspiciousUnit, WarningCode::UnitMistaken];
        assert_eq!(judged(json!({}), &codes), [("unit_mistaken".into(), true)]);
        let hosted = judged(json!({"dialect": "hosted"}), &codes);
        assert_eq!(hosted, [("suspicious_unit".into(), false)]);
    }

    #[test]
    fn every_failure_but_a_hidden_filter_can_be_allowed() {
        let mut refused = Vec::new();
        for code in WarningCode::ALL {
            let request = Json::new(json!({"allow": [code.as_str()]}));
            let found = validate(&request, &Limits::default()).err();
            if code.severity() != WarningSeverity::Failure {
                assert_eq!(found.unwrap()[0].path, "allow[0]");
            } else if found.is_some() {
                refused.push(code.as_str());
            }
        }
        assert_eq!(refused, ["filter_hidden"]);
    }
}
