//! The fonts text is drawn with: families by name, faces by weight and slant, and which of them has a character.
//! Nothing is asked of the system, so that every machine with the same files draws the same.

mod bundled;
mod bundled_files;
mod file;
mod library;
mod names;
mod svg;
mod unpack;

use std::collections::HashMap;
use std::sync::Arc;

use framelane_composition::HanForms;
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use sha2::{Digest, Sha256};
use unicode_segmentation::UnicodeSegmentation;

pub use file::FaceInfo;
pub(super) use file::Font;
use file::{Bytes, NORMAL_WIDTH, describe};
use library::LazyFile;
pub use library::{FontPlaces, Library, is_font};
pub(super) use names::{Found, Resolved};
pub(crate) use svg::variation_of;
pub use unpack::LARGEST as LARGEST_FONT;
use unpack::unpacked;

use crate::RenderError;

/// What `sans-serif` means, and what unknown families are replaced by.
pub(super) const DEFAULT_FAMILY: &str = "Inter";
/// Draws pictures, not outlines.
const EMOJI_FAMILY: &str = "Noto Color Emoji";
/// Stands in [`FALLBACKS`] for the family of Chinese, Japanese and Korean that suits the text.
const EAST_ASIAN: &str = "Noto Sans CJK";
/// Where a character is looked for when the wanted family has no glyph, in this order.
const FALLBACKS: &[&str] = &[
    DEFAULT_FAMILY,
    "Noto Sans",
    "Noto Sans Arabic",
    "Noto Sans Hebrew",
    "Noto Sans Devanagari",
    "Noto Sans Thai",
    EAST_ASIAN,
    "Droid Sans Fallback",
    "NanumGothic",
    "Noto Sans Armenian",
    "Noto Sans Bengali",
    "Noto Sans Ethiopic",
    "Noto Sans Georgian",
    "Noto Sans Gujarati",
    "Noto Sans Gurmukhi",
    "Noto Sans Kannada",
    "Noto Sans Khmer",
    "Noto Sans Lao",
    "Noto Sans Malayalam",
    "Noto Sans Myanmar",
    "Noto Sans Sinhala",
    "Noto Sans Tamil",
    "Noto Sans Telugu",
    "Noto Sans Math",
    "Noto Sans Symbols",
    "Noto Sans Symbols2",
    "Noto Sans Oriya",
    "Noto Sans Meetei Mayek",
    "Noto Sans Ol Chiki",
    "Noto Sans Thaana",
    "Noto Sans Tifinagh",
    EMOJI_FAMILY,
];
/// From this weight on text is bold: a family without such a face has its letters thickened.
const BOLD: u16 = 600;

/// SHA-256 over the bundled fonts and those of `library`, in hexadecimal: part of the render fingerprint.
#[must_use]
pub fn fonts_digest(library: &Library) -> String {
    let mut hash = Sha256::new();
    hash.update(bundled::DIGESTS);
    for digest in library.digests() {
        hash.update(digest);
    }
    hex::encode(hash.finalize())
}

/// Every face that is compiled into the program.
#[must_use]
pub fn bundled_faces() -> Vec<FaceInfo> {
    let faces = bundled::FACES.iter();
    faces.map(|(_, face)| face.clone()).collect()
}

/// The files of a library, each read once when a text first needs it. Copies share what is read.
#[derive(Debug, Clone, Default)]
pub struct FontFiles(Arc<Vec<Arc<LazyFile>>>);

impl From<Library> for FontFiles {
    fn from(library: Library) -> Self {
        Self(Arc::new(library.lazy().collect()))
    }
}

/// Families in which a character is looked for, the first before all others.
#[derive(Debug, Clone)]
pub(super) struct Choices {
    wanted: FamilyId,
    others: Vec<FamilyId>,
}

impl Choices {
    /// The first.
    pub(super) fn wanted(&self) -> FamilyId {
        self.wanted
    }
}

/// A family, by its place among the known ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct FamilyId(usize);

/// An opened face, by its place among them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct FontId(usize);

/// How letters of a family are drawn in a wanted weight and slant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Cut {
    pub(super) font: FontId,
    /// There is no italic face: outlines are slanted.
    pub(super) slanted: bool,
    /// There is no bold face: outlines are thickened.
    pub(super) thickened: bool,
}

struct Family {
    name: String,
    faces: Vec<Face>,
    /// Whether a composition may name it.
    is_named: bool,
    /// The face that it stands for, if it has none of its own.
    pin: Option<Pin>,
}

/// A family in the style that a name such as `Montserrat-Bold` ends with.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Pin {
    family: FamilyId,
    weight: u16,
    is_italic: bool,
}

#[derive(Clone)]
enum Place {
    Memory(Bytes),
    File(Arc<LazyFile>),
}

struct Face {
    place: Place,
    info: FaceInfo,
}

/// The fonts there are.
pub(super) struct Fonts {
    families: Vec<Family>,
    by_name: HashMap<String, FamilyId>,
    by_url: HashMap<String, FamilyId>,
    opened: Vec<Font>,
    /// By family, face and weight. `None`: it cannot be opened.
    opened_by: HashMap<(FamilyId, usize, u16), Option<FontId>>,
    covered: HashMap<(FontId, char), bool>,
    /// Why a file that was there at the server's start cannot be used now.
    pub(super) trouble: Option<String>,
}

impl Fonts {
    /// The bundled fonts, and those of `files`. Of two equal faces the bundled one is used.
    pub(super) fn new(files: &FontFiles) -> Self {
        let mut fonts = Self {
            families: Vec::new(),
            by_name: HashMap::new(),
            by_url: HashMap::new(),
            opened: Vec::new(),
            opened_by: HashMap::new(),
            covered: HashMap::new(),
            trouble: None,
        };
        for (bytes, info) in bundled::FACES.iter() {
            fonts.add(Place::Memory(bytes.clone()), info.clone());
        }
        for file in files.0.iter() {
            for info in file.faces() {
                fonts.add(Place::File(Arc::clone(file)), info.clone());
            }
        }
        fonts
    }

    fn add(&mut self, place: Place, mut info: FaceInfo) {
        if let Some(family) = info.width_family.take() {
            self.add(
                place.clone(),
                FaceInfo {
                    family,
                    ..info.clone()
                },
            );
        }
        let family = self.find(&info.family);
        let family = family.unwrap_or_else(|| {
            let family = FamilyId(self.families.len());
            self.families.push(Family {
                name: info.family.clone(),
                faces: Vec::new(),
                is_named: true,
                pin: None,
            });
            self.by_name.insert(key(&info.family), family);
            family
        });
        self.families[family.0].faces.push(Face { place, info });
    }

    /// Families a client may name, sorted.
    pub(super) fn known(&self) -> Vec<String> {
        let named = self.families.iter().filter(|family| family.is_named);
        let mut names: Vec<String> = named.map(|family| family.name.clone()).collect();
        names.sort();
        names
    }

    /// What a family is called.
    pub(super) fn name(&self, family: FamilyId) -> &str {
        &self.families[family.0].name
    }

    /// Makes a font file usable and answers the family name it is used by.
    pub(super) fn load(&mut self, bytes: Vec<u8>) -> Result<String, RenderError> {
        let refuse = |why: &str| Err(RenderError::Font(why.to_owned()));
        // Under a name of its own, so that no other family is shadowed by it.
        let name = format!("loaded-{}", hex::encode(Sha256::digest(&bytes)));
        if self.find(&name).is_some() {
            return Ok(name);
        }
        let bytes = match unpacked(bytes) {
            Ok(bytes) => bytes,
            Err(why) => return refuse(&why),
        };
        let mut faces = describe(&bytes);
        let Some(first) = faces.first().map(|face| face.family.clone()) else {
            return refuse(file::why_unreadable(&bytes));
        };
        let bytes = Bytes::Read(Arc::new(bytes));
        faces.retain(|face| {
            file::base_family(&face.family) == file::base_family(&first)
                && Font::open(&bytes, face.index, face.weights.0).is_some()
        });
        if faces.is_empty() {
            return refuse("the file has no usable face");
        }
        let faces = faces.into_iter().map(|info| Face {
            place: Place::Memory(bytes.clone()),
            info,
        });
        let family = FamilyId(self.families.len());
        self.families.push(Family {
            name: name.clone(),
            faces: faces.collect(),
            is_named: false,
            pin: None,
        });
        self.by_name.insert(key(&name), family);
        Ok(name)
    }

    /// Lets `font_url` mean a loaded family.
    pub(super) fn bind(&mut self, url: &str, family: &str) {
        if let Some(family) = self.find(family) {
            self.by_url.insert(url.to_owned(), family);
        }
    }

    fn find(&self, name: &str) -> Option<FamilyId> {
        self.by_name.get(&key(name)).copied()
    }

    /// `family` in a weight and slant, as near as its faces come to them.
    pub(super) fn cut(&mut self, family: FamilyId, weight: u16, italic: bool) -> Option<Cut> {
        if let Some(pin) = self.families[family.0].pin {
            let weight = if weight >= BOLD {
                weight.max(pin.weight)
            } else {
                pin.weight
            };
            return self.cut(pin.family, weight, italic || pin.is_italic);
        }
        let is_emoji = self.name(family) == EMOJI_FAMILY;
        let faces = self.families[family.0].faces.iter().enumerate();
        let (index, face) = faces.min_by_key(|(_, face)| {
            let (lightest, boldest) = face.info.weights;
            let nearest = weight.clamp(lightest, boldest);
            // Between two equally near weights, the bolder of bold and the lighter of light.
            let off_side = (nearest > weight) != (weight >= 500);
            // As in CSS, the width decides first, and narrower faces precede wider ones.
            (
                face.info.width > NORMAL_WIDTH,
                face.info.width.abs_diff(NORMAL_WIDTH),
                face.info.italic != italic,
                nearest.abs_diff(weight),
                off_side,
            )
        })?;
        let (lightest, boldest) = face.info.weights;
        let nearest = weight.clamp(lightest, boldest);
        let slanted = italic && !face.info.italic && !is_emoji;
        let Self {
            opened, trouble, ..
        } = self;
        let font = self.opened_by.entry((family, index, nearest));
        let font = *font.or_insert_with(|| {
            let bytes = match &face.place {
                Place::Memory(bytes) => Ok(bytes.clone()),
                Place::File(file) => file.bytes(),
            };
            let bytes = bytes.map_err(|why| *trouble = Some(why)).ok()?;
            opened.push(Font::open(&bytes, face.info.index, nearest)?);
            Some(FontId(opened.len() - 1))
        });
        let font = font?;
        Some(Cut {
            font,
            slanted,
            thickened: weight >= BOLD && nearest < BOLD && !is_emoji,
        })
    }

    /// An opened face.
    pub(super) fn font(&self, font: FontId) -> &Font {
        &self.opened[font.0]
    }

    /// Where the characters of a text in `font` are looked for. Without `forms`, Han characters have the simplified ones.
    pub(super) fn choices(&self, font: &Resolved, forms: Option<HanForms>) -> Choices {
        let region = forms.unwrap_or(HanForms::Simplified).suffix();
        let fallbacks = FALLBACKS.iter().filter_map(|name| match *name {
            EAST_ASIAN => self.find(&format!("{EAST_ASIAN} {region}")),
            name => self.find(name),
        });
        Choices {
            wanted: font.family,
            others: font.later.iter().copied().chain(fallbacks).collect(),
        }
    }

    /// The first family that has all of `characters`; colour pictures before others, where they are meant.
    pub(super) fn family_with(&mut self, choices: &Choices, characters: &str) -> Option<FamilyId> {
        if wants_emoji(characters)
            && let Some(pictures) = self.find(EMOJI_FAMILY)
            && self.covers(pictures, characters)
        {
            return Some(pictures);
        }
        let mut families = [choices.wanted].into_iter().chain(choices.others.clone());
        families.find(|family| self.covers(*family, characters))
    }

    /// The first letter or digit of `text` that `family` lacks, if it came from a `font_url`.
    pub(super) fn first_lacking(&mut self, family: FamilyId, text: &str) -> Option<char> {
        let Family { is_named, pin, .. } = &self.families[family.0];
        if *is_named || pin.is_some() {
            return None;
        }
        let mut letters = text
            .graphemes(true)
            .filter(|one| one.starts_with(char::is_alphanumeric) && !wants_emoji(one));
        letters
            .find(|letter| !self.covers(family, letter))?
            .chars()
            .next()
    }

    /// Whether `family` has a glyph for every visible one of `characters`, or of what they are composed to or taken
    /// apart into.
    fn covers(&mut self, family: FamilyId, characters: &str) -> bool {
        let Some(Cut { font, .. }) = self.cut(family, 400, false) else {
            return false;
        };
        if self.has_all(font, characters) {
            return true;
        }
        !characters.is_ascii() && {
            let composed = ComposingNormalizerBorrowed::new_nfc().normalize(characters);
            let apart = DecomposingNormalizerBorrowed::new_nfd().normalize(characters);
            self.has_all(font, &composed) || self.has_all(font, &apart)
        }
    }

    fn has_all(&mut self, font: FontId, characters: &str) -> bool {
        let Self {
            opened, covered, ..
        } = self;
        let mut seen = characters.chars().filter(|c| !is_ignorable(*c));
        seen.all(|character| {
            *covered.entry((font, character)).or_insert_with(|| {
                let font = &opened[font.0];
                let glyph = font.outlines().charmap().map(character);
                // Parts of emoji sequences may be blank on purpose.
                glyph != 0 && !(character.is_alphanumeric() && super::colr::is_blank(font, glyph))
            })
        })
    }
}

/// Names are the same in any case, with and without spaces and hyphens.
fn key(name: &str) -> String {
    let letters = name.chars().filter(|c| c.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}

/// Characters that shape others but need no glyph of their own.
pub(super) fn is_ignorable(character: char) -> bool {
    character.is_control()
        || matches!(character,
            '\u{00AD}' | '\u{034F}' | '\u{061C}' | '\u{200B}'..='\u{200F}'
            | '\u{2028}'..='\u{202E}' | '\u{2060}'..='\u{206F}' | '\u{FE00}'..='\u{FE0F}'
            | '\u{FEFF}' | '\u{E0000}'..='\u{E0FFF}')
}

/// Whether a cluster is meant as a colour picture: by its variation selector, as a sequence,
/// or by default.
fn wants_emoji(cluster: &str) -> bool {
    if cluster.contains('\u{FE0E}') {
        return false;
    }
    cluster.contains('\u{FE0F}')
        || cluster.chars().next().is_some_and(|first| {
            matches!(first,
                '\u{1F000}'..='\u{1FAFF}'
                | '⌚' | '⌛' | '⏩'..='⏬' | '⏰' | '⏳' | '◽' | '◾' | '☔' | '☕'
                | '♈'..='♓' | '♿' | '⚓' | '⚡' | '⚪' | '⚫' | '⚽' | '⚾' | '⛄' | '⛅'
                | '⛎' | '⛔' | '⛪' | '⛲' | '⛳' | '⛵' | '⛺' | '⛽' | '✅' | '✊' | '✋'
                | '✨' | '❌' | '❎' | '❓'..='❕' | '❗' | '➕'..='➗' | '➰' | '➿'
                | '⬛' | '⬜' | '⭐' | '⭕')
        })
}
