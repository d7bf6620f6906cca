//! The locale of a composition.

use icu_locale_core::{Locale, locale};
use isolang::Language;

/// The locale of a request that states none.
pub const DEFAULT_LOCALE: Locale = locale!("en-US");
const MAX_LOCALE_BYTES: usize = 64;

/// A BCP 47 tag of an ISO 639 language, also with the underscore of POSIX.
/// ICU4X would silently use its root locale for a mistake such as `jp`.
pub fn parse_locale(tag: &str) -> Option<Locale> {
    if tag.len() > MAX_LOCALE_BYTES {
        return None;
    }
    let locale: Locale = tag.replace('_', "-").parse().ok()?;
    let language = locale.id.language.as_str();
    Language::from_639_1(language).or_else(|| Language::from_639_3(language))?;
    Some(locale)
}

/// Whether a language converts case in its own way. Greek is absent, because its rules apply in every locale.
pub fn has_case_rules(locale: &Locale) -> bool {
    matches!(locale.id.language.as_str(), "az" | "hy" | "lt" | "tr")
}

/// The message for a `tag` that [`parse_locale`] rejects.
pub fn invalid_locale(tag: &str) -> String {
    format!("must be a BCP 47 tag such as \"de-DE\", not \"{tag:.MAX_LOCALE_BYTES$}\"")
}
