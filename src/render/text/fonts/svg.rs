//! Font selection for `<text>` in SVG images: the same families and fallbacks as for text elements.

use framelane_composition::{HanForms, WarningCode};
use resvg::usvg::{Font, FontData, FontFamily, FontKey, FontResolver, FontStyle};

use super::{DEFAULT_FAMILY, EAST_ASIAN, FamilyId, Fonts};
use crate::text::TextEngine;

/// A resolver learns nothing of a text but its font, so a variation axis that no font has names its Han forms.
const HAN_AXES: [(HanForms, &str); 5] = [
    (HanForms::Simplified, "ZHSC"),
    (HanForms::Taiwan, "ZHTC"),
    (HanForms::HongKong, "ZHHK"),
    (HanForms::Japanese, "ZHJP"),
    (HanForms::Korean, "ZHKR"),
];

/// The `font-variation-settings` that give a text these `forms`.
pub(crate) fn variation_of(forms: HanForms) -> String {
    let axes = HAN_AXES.iter().filter(|(own, _)| *own == forms);
    axes.map(|(_, tag)| format!("'{tag}' 1")).collect()
}

fn own_forms(font: &Font) -> Option<HanForms> {
    let has = |tag: &str| {
        font.variations()
            .iter()
            .any(|one| one.tag == tag.as_bytes())
    };
    let (forms, _) = HAN_AXES.into_iter().find(|(_, tag)| has(tag))?;
    Some(forms)
}

impl TextEngine {
    /// A resolver that calls `warn` with the code and message of each substitution. `han_forms` apply to the texts
    /// without a [variation](variation_of).
    pub(crate) fn svg_fonts(
        &self,
        han_forms: Option<HanForms>,
        warn: impl Fn(WarningCode, &str) + Send + Sync,
    ) -> impl FontResolver {
        Resolver {
            engine: self,
            han_forms,
            warn,
        }
    }
}

struct Resolver<'a, W> {
    engine: &'a TextEngine,
    han_forms: Option<HanForms>,
    warn: W,
}

fn find(fonts: &Fonts, family: &FontFamily) -> Option<FamilyId> {
    match family {
        // Illustrator writes PostScript names, such as `Roboto-Bold`.
        FontFamily::Named(name) => fonts
            .installed(name)
            .or_else(|| fonts.installed(name.rsplit_once('-')?.0)),
        FontFamily::SansSerif => fonts.find(DEFAULT_FAMILY),
        _ => None,
    }
}

fn face(fonts: &mut Fonts, family: FamilyId, font: &Font) -> Option<FontKey> {
    let suffix = match font.families().first() {
        Some(FontFamily::Named(name)) => name.rsplit_once('-').map_or("", |(_, suffix)| suffix),
        _ => "",
    };
    let weight = super::file::weight_named(suffix.trim_end_matches("Italic"));
    let italic = font.style() != FontStyle::Normal || suffix.ends_with("Italic");
    let cut = fonts.cut(family, weight.unwrap_or(font.weight()), italic)?;
    Some(FontKey(cut.font.0 as u64))
}

impl<W: Fn(WarningCode, &str) + Send + Sync> FontResolver for Resolver<'_, W> {
    fn select_font(&self, font: &Font) -> Option<FontKey> {
        let fonts = &mut self.engine.state().fonts;
        let found = font.families().iter().find_map(|name| find(fonts, name));
        let family = found.or_else(|| fonts.find(DEFAULT_FAMILY))?;
        if let Some(wanted) = font.families().first()
            && find(fonts, wanted).is_none()
        {
            let message = format!(
                "the SVG's font family `{:.80}` is not installed; using {}. Convert the text to \
                 paths, or install the font with `framelane fonts add`",
                wanted.to_string().trim_matches('"'),
                fonts.name(family)
            );
            (self.warn)(WarningCode::FontSubstituted, &message);
        }
        face(fonts, family, font)
    }

    fn select_fallback(&self, character: char, font: &Font, _: &[FontKey]) -> Option<FontKey> {
        let fonts = &mut self.engine.state().fonts;
        let text = character.to_string();
        let default = fonts.resolve(DEFAULT_FAMILY, None);
        let forms = own_forms(font).or(self.han_forms);
        let choices = fonts.choices(&default, forms.or(HanForms::of_text(&text, None)));
        let family = fonts.family_with(&choices, &text);
        if family.is_none() {
            let message =
                format!("no font has a glyph for `{text}` in the SVG; convert the text to paths");
            (self.warn)(WarningCode::MissingGlyph, &message);
        }
        // `usvg` sets the whole run in a fallback font that covers it.
        if character.is_alphanumeric() {
            // The probe reports it, and does not know the locale that chooses the region.
            let name = fonts.name(family?);
            let name = if name.starts_with(EAST_ASIAN) {
                EAST_ASIAN
            } else {
                name
            };
            let message = format!(
                "the SVG's font lacks letters of its text; using {name}. Convert the text to paths"
            );
            (self.warn)(WarningCode::FontSubstituted, &message);
        }
        face(fonts, family?, font)
    }

    fn load(&self, key: FontKey) -> Option<FontData> {
        let fonts = &self.engine.state().fonts;
        let font = fonts.opened.get(usize::try_from(key.0).ok()?)?;
        Some(FontData::new(font.bytes.clone(), font.index))
    }
}
