//! Classes of characters that decide whether a text may lose them.

use icu_properties::CodePointMapData;
use icu_properties::props::{GeneralCategory, Script};

/// Whether it is a currency sign.
pub fn is_currency_sign(character: char) -> bool {
    CodePointMapData::<GeneralCategory>::new().get(character) == GeneralCategory::CurrencySymbol
}

/// Whether it is a hieroglyph or a cuneiform sign, which Unicode counts as a letter, and user names have as decoration.
pub fn is_ornament(character: char) -> bool {
    matches!(
        CodePointMapData::<Script>::new().get(character),
        Script::EgyptianHieroglyphs | Script::Cuneiform
    )
}

/// Whether `text` is wrong without this character of it.
pub fn is_essential(character: char, text: &str) -> bool {
    let is_letter = |one: char| one.is_alphanumeric() && !is_ornament(one);
    is_letter(character)
        || is_currency_sign(character)
        || is_ornament(character) && !text.contains(is_letter)
}
