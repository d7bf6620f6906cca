//! A font file: what its faces are called, and one of them opened for shaping and drawing.

use std::fmt;
use std::sync::Arc;

use framelane_types::file_kind;
use harfrust::Tag;
use harfrust::font::{Font as ShapingFont, Variation};
use serde::{Deserialize, Serialize};
use skrifa::MetadataProvider as _;
use skrifa::string::StringId;
use swash::{CacheKey, FontDataRef, FontRef, Metrics, Setting, Style};

/// Bitmap sizes in one font. swash loops over the declared count for every glyph, even past the end of the table.
const MAX_STRIKES: usize = 256;
const WEIGHT: &str = "wght";
/// Its values in the names of families.
const WEIGHTS: [&str; 9] = [
    "Thin",
    "ExtraLight",
    "Light",
    "Regular",
    "Medium",
    "SemiBold",
    "Bold",
    "ExtraBold",
    "Black",
];
pub(super) const NORMAL_WIDTH: u16 = 100;
/// Most faces that are read of a collection.
const MOST_FACES: usize = 64;

/// The bytes of a font file; copies share them.
#[derive(Clone)]
pub(super) enum Bytes {
    Bundled(&'static [u8]),
    Read(Arc<Vec<u8>>),
}

impl AsRef<[u8]> for Bytes {
    fn as_ref(&self) -> &[u8] {
        match self {
            Self::Bundled(bytes) => bytes,
            Self::Read(bytes) => bytes,
        }
    }
}

impl fmt::Debug for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.as_ref().len())
    }
}

/// What one face of a font file is called and looks like.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaceInfo {
    /// Its family, as the file names it, in English if it does; empty if it does not.
    pub family: String,
    /// Its number in a collection; 0 in other files.
    pub index: u32,
    /// Lightest and boldest weight: different in variable fonts only.
    pub weights: (u16, u16),
    /// Whether its letters are slanted.
    pub italic: bool,
    /// Its width as in CSS, in percent.
    pub width: u16,
    /// The family that holds only the faces of its width, such as `DejaVu Sans Condensed`, if that is another one.
    pub width_family: Option<String>,
}

/// The faces of a font file that have glyphs; none if it is not TrueType or OpenType, or not whole. Fonts made for web
/// pages may have no family's name.
pub(super) fn describe(bytes: &[u8]) -> Vec<FaceInfo> {
    let Some(file) = FontDataRef::new(bytes) else {
        return Vec::new();
    };
    let faces = (0..file.len().min(MOST_FACES)).filter_map(|index| {
        let font = file.get(index)?;
        let strikes = font.color_strikes().len().max(font.alpha_strikes().len());
        if !is_whole(&font) || strikes > MAX_STRIKES {
            return None;
        }
        // swash panics on name records that are out of bounds.
        let names = skrifa::FontRef::from_index(bytes, u32::try_from(index).ok()?).ok()?;
        let name = |id| {
            let found = names.localized_strings(id).english_or_first()?;
            let name: String = found
                .chars()
                .filter(|c| !c.is_control())
                .take(100)
                .collect();
            let name = name.trim();
            (!name.is_empty()).then(|| name.to_owned())
        };
        let family =
            name(StringId::TYPOGRAPHIC_FAMILY_NAME).or_else(|| name(StringId::FAMILY_NAME));
        let family = family.unwrap_or_default();
        let cut =
            name(StringId::TYPOGRAPHIC_SUBFAMILY_NAME).or_else(|| name(StringId::SUBFAMILY_NAME));
        if font.glyph_metrics(&[]).glyph_count() < 2 {
            return None;
        }
        let attributes = font.attributes();
        let weight = match attributes.weight().0 {
            // What old programs need in the place of 100 and 200.
            250..=275 if cut.is_some_and(|cut| cut.contains("Light")) => 200,
            250..=275 => 100,
            weight => weight.clamp(1, 1000),
        };
        let axis = font
            .variations()
            .find_by_tag(swash::tag_from_str_lossy(WEIGHT));
        let weights = axis.as_ref().map_or((weight, weight), |axis| {
            (whole(axis.min_value()), whole(axis.max_value()))
        });
        let width = whole(attributes.stretch().to_percentage());
        let legacy = name(StringId::FAMILY_NAME).map(|legacy| base_family(&legacy).to_owned());
        Some(FaceInfo {
            width,
            width_family: legacy
                .filter(|legacy| width != NORMAL_WIDTH && legacy != base_family(&family)),
            // Variable fonts are called after the design that they start from.
            family: match family.rsplit_once(' ') {
                Some((family, last)) if axis.is_some() && WEIGHTS.contains(&last) => {
                    family.to_owned()
                }
                _ => family,
            },
            index: u32::try_from(index).ok()?,
            weights: (weights.0.min(weights.1), weights.1),
            italic: attributes.style() != Style::Normal,
        })
    });
    faces.collect()
}

/// The weight that a name such as `SemiBold` stands for.
pub(super) fn weight_named(name: &str) -> Option<u16> {
    let mut weights = WEIGHTS.iter().zip((100..).step_by(100));
    Some(
        weights
            .find(|(known, _)| known.eq_ignore_ascii_case(name))?
            .1,
    )
}

/// A family's name without a trailing weight.
pub(super) fn base_family(family: &str) -> &str {
    let split = family
        .rsplit_once(' ')
        .filter(|(_, last)| weight_named(last).is_some());
    split.map_or(family, |(base, _)| base)
}

/// What a file without faces is, and what to use instead.
pub(super) fn why_unreadable(bytes: &[u8]) -> &'static str {
    let text = file_kind::text(&bytes[..bytes.len().min(file_kind::LOOK)]).unwrap_or_default();
    if file_kind::is_page(&text) {
        "the file is a web page; use the URL of the font file itself"
    } else if text.contains("@font-face") || text.contains("@import") {
        "the file is a CSS style sheet; use the URL of a font file from its `src: url(…)`"
    } else if bytes.starts_with(b"PK\x03\x04") {
        "the file is a ZIP archive; extract it and use one of its font files"
    } else {
        "expected a complete TrueType, OpenType, WOFF or WOFF2 file with glyphs"
    }
}

/// Whether the file holds all tables that it lists for a face: of one that is cut short letters would be missing.
fn is_whole(font: &FontRef<'_>) -> bool {
    /// Where a table ends may be rounded up to whole words.
    const PADDING: usize = 3;
    let bytes = font.data;
    let number = |at: usize| {
        let four = bytes.get(at..)?.first_chunk()?;
        usize::try_from(u32::from_be_bytes(*four)).ok()
    };
    let Ok(start) = usize::try_from(font.offset) else {
        return false;
    };
    // Behind the kind of the outlines, the number of tables; 12 bytes on, what each is called, its checksum, place, length.
    let Some(tables) = number(start + 4).map(|tables| tables >> 16) else {
        return false;
    };
    (0..tables).all(|table| {
        let record = start + 12 + table * 16;
        let end = number(record + 8).zip(number(record + 12));
        end.is_some_and(|(place, length)| place + length <= bytes.len() + PADDING)
    })
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "between 1 and 1000 by now"
)]
fn whole(weight: f32) -> u16 {
    weight.clamp(1.0, 1000.0) as u16
}

/// A face at one weight, opened.
pub(in crate::text) struct Font {
    pub(super) bytes: Bytes,
    pub(super) index: u32,
    has_colr: bool,
    offset: u32,
    key: CacheKey,
    coords: Vec<i16>,
    shaping: ShapingFont,
}

impl Font {
    /// Opens face `index` of a file, a variable one at `weight`; `None` if it cannot be shaped or drawn.
    pub(super) fn open(bytes: &Bytes, index: u32, weight: u16) -> Option<Self> {
        let outlines = FontRef::from_index(bytes.as_ref(), usize::try_from(index).ok()?)?;
        let shaping = match bytes {
            Bytes::Bundled(bytes) => ShapingFont::new(*bytes, index)?,
            Bytes::Read(bytes) => {
                let shared: Arc<dyn AsRef<[u8]> + Send + Sync> = Arc::<Vec<u8>>::clone(bytes);
                ShapingFont::new(shared, index)?
            }
        };
        if shaping.units_per_em() == 0 {
            return None;
        }
        let weight = f32::from(weight);
        let coords: Vec<i16> = outlines
            .variations()
            .normalized_coords([Setting::from((WEIGHT, weight))])
            .collect();
        let varied = !coords.is_empty();
        let shaping = if varied {
            let setting = Variation::new(Tag::new(b"wght"), weight);
            shaping.instance_builder().variations([setting]).build()
        } else {
            shaping
        };
        Some(Self {
            index,
            has_colr: outlines.table(swash::tag_from_bytes(b"COLR")).is_some(),
            offset: outlines.offset,
            key: if varied {
                CacheKey::new()
            } else {
                outlines.key
            },
            bytes: bytes.clone(),
            coords,
            shaping,
        })
    }

    /// For outlines, pictures and the table of characters.
    pub(in crate::text) fn outlines(&self) -> FontRef<'_> {
        FontRef {
            data: self.bytes.as_ref(),
            offset: self.offset,
            key: self.key,
        }
    }

    /// For colour glyphs.
    pub(in crate::text) fn tables(&self) -> Option<skrifa::FontRef<'_>> {
        skrifa::FontRef::from_index(self.bytes.as_ref(), self.index).ok()
    }

    pub(in crate::text) fn has_colr(&self) -> bool {
        self.has_colr
    }

    /// Where a variable font is drawn between its designs.
    pub(in crate::text) fn coords(&self) -> &[i16] {
        &self.coords
    }

    /// For shaping.
    pub(in crate::text) fn shaping(&self) -> &ShapingFont {
        &self.shaping
    }

    /// Its heights at `size` pixels per em.
    pub(in crate::text) fn metrics(&self, size: f32) -> Metrics {
        self.outlines().metrics(&self.coords).scale(size)
    }
}
