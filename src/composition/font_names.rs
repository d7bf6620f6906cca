//! The notation of `font_family`: a CSS list of names, each of which may end with a style.

/// By the `OS/2` weight classes. A name that ends with another comes first.
const WEIGHTS: [(&str, u16); 15] = [
    ("UltraLight", 200),
    ("DemiBold", 600),
    ("UltraBold", 800),
    ("Demi", 600),
    ("Book", 400),
    ("Heavy", 900),
    ("ExtraLight", 200),
    ("SemiBold", 600),
    ("ExtraBold", 800),
    ("Thin", 100),
    ("Light", 300),
    ("Regular", 400),
    ("Medium", 500),
    ("Bold", 700),
    ("Black", 900),
];

/// A name such as `Montserrat-BoldItalic`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FaceName<'a> {
    /// The name without its style.
    pub family: &'a str,
    /// 100 to 900.
    pub weight: u16,
    /// Whether it ends with `Italic` or `Oblique`.
    pub is_italic: bool,
}

impl<'a> FaceName<'a> {
    /// `None`: `name` ends with no style.
    pub fn parse(name: &'a str) -> Option<Self> {
        let name = without_foundry(name);
        let upright = without_suffix(name, "Italic").or_else(|| without_suffix(name, "Oblique"));
        let rest = upright.unwrap_or(name);
        let mut weights = WEIGHTS.into_iter();
        let weighted =
            weights.find_map(|(suffix, weight)| Some((without_suffix(rest, suffix)?, weight)));
        let (family, weight) = weighted.or(upright.map(|family| (family, 400)))?;
        Some(Self {
            family,
            weight,
            is_italic: upright.is_some(),
        })
    }
}

/// The names in a `font_family`, without their quotes.
pub fn family_names(list: &str) -> impl Iterator<Item = &str> {
    let names = list
        .split(',')
        .map(|name| name.trim_matches([' ', '"', '\'', ';']));
    names.filter(|name| !name.is_empty())
}

/// `name` without `suffix`, which may have any case, spaces and hyphens.
fn without_suffix<'a>(name: &'a str, suffix: &str) -> Option<&'a str> {
    suffix.chars().rev().try_fold(name, |rest, letter| {
        let rest = rest.strip_suffix(|last: char| last.eq_ignore_ascii_case(&letter))?;
        Some(rest.trim_end_matches([' ', '-', '_']))
    })
}

/// A PostScript name without Monotype's marks, as in `ArialMT` and `TimesNewRomanPS-BoldMT`.
pub fn without_foundry(name: &str) -> &str {
    name.trim_end_matches("MT").trim_end_matches("PS")
}
