//! The storage of a text's [`Writing`]. `TextStyle` is released and can gain no field, so the values are BCP 47
//! private-use subtags of `case_locale`, as in `und-x-jp-rtl-dlr`.

use super::writing::Writing;
use super::{HanForms, TextDirection, TextStyle};

const PRIVATE_USE: &str = "-x-";
const UNDETERMINED: &str = "und";
const SPOKEN: &str = "spoken";
const RTL: &str = "rtl";
/// Starts a subtag that has one letter for the direction of each line.
const DIRECTIONS: char = 'd';
/// A subtag has at most eight characters.
const LINES_PER_SUBTAG: usize = 7;

impl TextStyle {
    /// The locale of `text_transform`.
    pub(crate) fn case_tag(&self) -> Option<&str> {
        let tag = self.case_locale.as_deref()?.split(PRIVATE_USE).next()?;
        (tag != UNDETERMINED).then_some(tag)
    }

    pub(crate) fn writing(&self) -> Writing {
        let tag = self.case_locale.as_deref().unwrap_or_default();
        let (_, subtags) = tag.split_once(PRIVATE_USE).unwrap_or_default();
        let mut writing = Writing::default();
        for subtag in subtags.split('-') {
            if let Some(letters) = subtag.strip_prefix(DIRECTIONS) {
                writing.lines.extend(letters.chars().map(direction));
            }
            writing.han_forms = writing.han_forms.or(HanForms::of_suffix(subtag));
            writing.has_spoken_forms |= subtag == SPOKEN;
            writing.has_rtl_language |= subtag == RTL;
        }
        writing
    }

    pub(crate) fn set_writing(&mut self, writing: &Writing) {
        let mut subtags = Vec::new();
        subtags.extend(writing.han_forms.map(|forms| forms.suffix().to_lowercase()));
        subtags.extend(writing.has_spoken_forms.then(|| SPOKEN.to_owned()));
        subtags.extend(writing.has_rtl_language.then(|| RTL.to_owned()));
        for lines in writing.lines.chunks(LINES_PER_SUBTAG) {
            let letters = String::from_iter(lines.iter().copied().map(letter));
            subtags.push(format!("{DIRECTIONS}{letters}"));
        }
        self.case_locale = if subtags.is_empty() {
            self.case_tag().map(str::to_owned)
        } else {
            let language = self.case_tag().unwrap_or(UNDETERMINED);
            Some(format!("{language}{PRIVATE_USE}{}", subtags.join("-")))
        };
    }
}

fn letter(direction: TextDirection) -> char {
    match direction {
        TextDirection::Auto => 'a',
        TextDirection::Ltr => 'l',
        TextDirection::Rtl => 'r',
    }
}

fn direction(letter: char) -> TextDirection {
    match letter {
        'l' => TextDirection::Ltr,
        'r' => TextDirection::Rtl,
        _ => TextDirection::Auto,
    }
}

#[cfg(test)]
mod tests {
    use icu_locale_core::Locale;
    use serde_json::json;

    use super::*;
    use crate::composition::{Text, example};

    #[test]
    fn the_tag_holds_the_writing_beside_the_case_rules() {
        use TextDirection::{Auto, Ltr, Rtl};
        let text: Text =
            example(&json!({"type": "text", "text": "i", "text_transform": "uppercase"}));
        let writing = Writing {
            han_forms: Some(HanForms::HongKong),
            has_spoken_forms: true,
            has_rtl_language: true,
            lines: [Rtl, Auto, Ltr].repeat(30),
        };
        for (case_locale, capital) in [(None, "I"), (Some("tr-TR"), "İ")] {
            let mut style = text.style.clone();
            style.case_locale = case_locale.map(str::to_owned);
            style.set_writing(&writing);
            assert_eq!(style.writing(), writing);
            assert_eq!(style.caption().text, capital);
            let tag = style.case_locale.as_deref().unwrap();
            tag.parse::<Locale>().unwrap();
            style.set_writing(&Writing::default());
            assert_eq!(style.case_locale.as_deref(), case_locale);
        }
    }
}
