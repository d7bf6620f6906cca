//! The regional forms of Han characters, as a text, the texts around it and a locale choose them.

use encoding_rs::{EUC_KR, SHIFT_JIS};
use icu_locale_core::{Locale, subtags};
use icu_properties::CodePointMapData;
use icu_properties::props::Script;
use serde::{Deserialize, Serialize};

use super::Composition;
use super::locale::parse_locale;

/// The last letters of particles and inflections. A borrowed name or word seldom ends with one.
const ENDINGS: &str = "をがはにでとへもすたるいてだ은는을를의에와과로다요";
/// The Han characters that one such ending outweighs: those of a long headline.
const ENDING_WEIGHT: usize = 20;

/// The regional forms of Han characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum HanForms {
    /// Mainland China and Singapore.
    Simplified,
    /// Traditional Chinese.
    Taiwan,
    /// Traditional Chinese of Hong Kong and Macao.
    HongKong,
    /// Kanji.
    Japanese,
    /// Hanja.
    Korean,
}

impl HanForms {
    /// Those of a Japanese or Korean sentence, else the `stated` ones, else those that a stray kana or Hangul implies.
    pub fn of_text(text: &str, stated: Option<Self>) -> Option<Self> {
        Evidence::of(text).forms(stated)
    }

    /// Those of a BCP 47 tag of Chinese, Japanese or Korean.
    pub fn of_tag(tag: &str) -> Option<Self> {
        Self::of_locale(&parse_locale(tag)?, None)
    }

    /// Those of a `locale`, or else the `outer` ones. Chinese without a script or a region takes only Chinese ones.
    pub fn of_locale(locale: &Locale, outer: Option<Self>) -> Option<Self> {
        let fallback = match (locale.id.language.as_str(), outer) {
            ("zh", None | Some(Self::Japanese | Self::Korean)) => Some(Self::Simplified),
            _ => outer,
        };
        Self::named_by(locale).or(fallback)
    }

    /// `None` for other languages, and for Chinese without a script or a region that has one.
    pub(crate) fn named_by(locale: &Locale) -> Option<Self> {
        let id = &locale.id;
        let script = id.script.as_ref().map(subtags::Script::as_str);
        let region = id.region.as_ref().map(subtags::Region::as_str);
        match (id.language.as_str(), script, region) {
            ("ja", ..) => Some(Self::Japanese),
            ("ko", ..) => Some(Self::Korean),
            ("zh" | "yue", Some("Hans"), _) | ("zh", None, Some("CN" | "SG" | "MY")) => {
                Some(Self::Simplified)
            }
            ("zh", _, Some("HK" | "MO")) | ("yue", ..) => Some(Self::HongKong),
            ("zh", Some("Hant"), _) | ("zh", _, Some("TW")) => Some(Self::Taiwan),
            _ => None,
        }
    }

    /// The suffix of its Noto Sans CJK family.
    pub fn suffix(self) -> &'static str {
        match self {
            Self::Simplified => "SC",
            Self::Taiwan => "TC",
            Self::HongKong => "HK",
            Self::Japanese => "JP",
            Self::Korean => "KR",
        }
    }

    /// Whether the national character set of Japanese or Korean has all Han characters of `text`. Most Chinese
    /// sentences have one that it lacks.
    fn can_write(self, text: &str) -> bool {
        let encoding = match self {
            Self::Japanese => SHIFT_JIS,
            Self::Korean => EUC_KR,
            Self::Simplified | Self::Taiwan | Self::HongKong => return true,
        };
        let scripts = CodePointMapData::<Script>::new();
        let han = String::from_iter(text.chars().filter(|one| scripts.get(*one) == Script::Han));
        let (_, _, has_unmappable) = encoding.encode(&han);
        !has_unmappable
    }
}

impl Composition {
    /// The forms that its `locale` states.
    pub fn han_forms(&self) -> Option<HanForms> {
        HanForms::of_tag(self.locale.as_deref()?)
    }
}

/// The weight of a text's letters for each language.
#[derive(Default)]
struct Evidence {
    han: usize,
    japanese: usize,
    korean: usize,
    /// Chinese names and advertisements use の for 的, so it has no weight.
    has_possessive: bool,
}

impl Evidence {
    fn of(text: &str) -> Self {
        let scripts = CodePointMapData::<Script>::new();
        let mut letters = text.chars().map(|one| (one, scripts.get(one))).peekable();
        let mut evidence = Self::default();
        while let Some((letter, script)) = letters.next() {
            let ends_run = letters.peek().is_none_or(|(_, next)| *next != script);
            let weight = || {
                if ends_run && ENDINGS.contains(letter) {
                    ENDING_WEIGHT
                } else {
                    1
                }
            };
            match script {
                Script::Han => evidence.han += 1,
                Script::Hiragana if letter == 'の' => evidence.has_possessive = true,
                Script::Hiragana | Script::Katakana => evidence.japanese += weight(),
                Script::Hangul => evidence.korean += weight(),
                _ => {}
            }
        }
        evidence
    }

    /// Whether it is Japanese or Korean, and not Chinese with a stray letter or a borrowed name.
    fn is_sentence(&self) -> bool {
        self.japanese.max(self.korean) > self.han
    }

    fn forms(&self, stated: Option<HanForms>) -> Option<HanForms> {
        let implied = if self.korean > self.japanese {
            Some(HanForms::Korean)
        } else {
            (self.japanese > 0 || self.has_possessive).then_some(HanForms::Japanese)
        };
        if self.is_sentence() {
            implied
        } else {
            stated.or(implied)
        }
    }
}

/// What the texts of one file, such as its cues, decide for those that have only Han characters.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct HanContext {
    stated: Option<HanForms>,
    /// Japanese or Korean, if the file is in that language.
    prevailing: Option<HanForms>,
}

impl HanContext {
    /// That of `texts` whose language or locale has the `stated` forms.
    pub fn new(texts: &[String], stated: Option<HanForms>) -> Self {
        let (mut japanese, mut korean) = (0, 0);
        let mut undecided = Vec::new();
        for text in texts {
            let evidence = Evidence::of(text);
            match evidence.forms(stated) {
                Some(HanForms::Japanese) => japanese += 1,
                Some(HanForms::Korean) => korean += 1,
                _ if evidence.han > 0 => undecided.push(text),
                _ => {}
            }
        }
        let (forms, votes, other_votes) = if korean > japanese {
            (HanForms::Korean, korean, japanese)
        } else {
            (HanForms::Japanese, japanese, korean)
        };
        // Half of a bilingual file is Chinese, so it takes a majority to overrule a stated language.
        let is_frequent = match stated {
            Some(_) => votes > undecided.len(),
            None => votes > 0 && 3 * votes >= undecided.len(),
        };
        let chinese = undecided.iter().filter(|text| !forms.can_write(text));
        let prevails = is_frequent && votes > 4 * (other_votes + chinese.count());
        Self {
            stated,
            prevailing: prevails.then_some(forms),
        }
    }

    /// The forms of a text that decides nothing itself.
    pub fn usual_forms(self) -> Option<HanForms> {
        self.prevailing.or(self.stated)
    }

    /// The forms of one of the texts.
    pub fn forms_of(self, text: &str) -> Option<HanForms> {
        let evidence = Evidence::of(text);
        let prevailing = self
            .prevailing
            .filter(|forms| evidence.is_sentence() || forms.can_write(text));
        evidence.forms(prevailing.or(self.stated))
    }
}
