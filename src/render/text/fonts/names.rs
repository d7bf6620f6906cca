//! The families that a `font_family` or a `font_url` means.

use framelane_composition::{FaceName, family_names, without_foundry};

use super::{DEFAULT_FAMILY, EMOJI_FAMILY, Family, FamilyId, Fonts, Pin, key};

/// Names that no installed family needs to have.
struct Class {
    /// Those of CSS, as keys.
    generic: &'static [&'static str],
    /// Proprietary families, as keys.
    similar: &'static [&'static str],
    /// The first that is installed stands for them.
    families: &'static [&'static str],
}

const CLASSES: [Class; 7] = [
    Class {
        generic: &["sansserif", "systemui", "uisansserif", "uirounded"],
        similar: &["arial", "helvetica", "helveticaneue"],
        families: &[DEFAULT_FAMILY],
    },
    Class {
        generic: &["serif", "uiserif"],
        similar: &["times", "timesnewroman", "timesroman"],
        families: &["Source Serif 4", "Lora"],
    },
    Class {
        generic: &["monospace", "uimonospace"],
        similar: &["courier", "couriernew"],
        families: &["Roboto Mono", "JetBrains Mono"],
    },
    Class {
        generic: &["cursive"],
        similar: &[],
        families: &["Dancing Script"],
    },
    Class {
        generic: &["fantasy"],
        similar: &[],
        families: &["Bangers"],
    },
    Class {
        generic: &["math"],
        similar: &[],
        families: &["Noto Sans Math"],
    },
    Class {
        generic: &["emoji"],
        similar: &[],
        families: &[EMOJI_FAMILY],
    },
];

/// The names that Google Fonts has for the CJK families, and Adobe's earlier ones.
const SYNONYMS: [(&str, &str); 7] = [
    ("Noto Sans JP", "Noto Sans CJK JP"),
    ("Noto Sans KR", "Noto Sans CJK KR"),
    ("Noto Sans SC", "Noto Sans CJK SC"),
    ("Noto Sans TC", "Noto Sans CJK TC"),
    ("Noto Sans HK", "Noto Sans CJK HK"),
    ("Source Sans Pro", "Source Sans 3"),
    ("Source Serif Pro", "Source Serif 4"),
];

/// How a family was found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::text) enum Found {
    /// The style names it, or its generic family.
    Named,
    /// It stands in for a well-known family.
    Substitute,
    /// The default stands in for families of which nothing is known.
    Nothing,
}

/// The families of a style.
#[derive(Debug)]
pub(in crate::text) struct Resolved {
    pub(in crate::text) family: FamilyId,
    pub(in crate::text) found: Found,
    /// The further installed families of its list, for the characters that the first one lacks.
    pub(super) later: Vec<FamilyId>,
}

impl Resolved {
    pub(super) fn only(family: FamilyId, found: Found) -> Self {
        Self {
            family,
            found,
            later: Vec::new(),
        }
    }
}

impl Fonts {
    /// The families meant by a style's `font_family` and `font_url`.
    pub(in crate::text) fn resolve(&mut self, list: &str, url: Option<&str>) -> Resolved {
        match url.map(|url| self.by_url.get(url)) {
            Some(Some(bound)) => Resolved::only(*bound, Found::Named),
            Some(None) => Resolved {
                found: Found::Substitute,
                ..self.of_list(list)
            },
            None => self.of_list(list),
        }
    }

    /// The names of the resolved families. Styles with the same ones are drawn alike.
    pub(in crate::text) fn canonical_name(&mut self, list: &str, url: Option<&str>) -> String {
        let Resolved { family, later, .. } = self.resolve(list, url);
        let names = [family]
            .into_iter()
            .chain(later)
            .map(|family| self.name(family));
        Vec::from_iter(names).join(", ")
    }

    fn of_list(&mut self, list: &str) -> Resolved {
        if let Some(family) = self.find(list) {
            return Resolved::only(family, Found::Named);
        }
        let mut named = Vec::new();
        for name in family_names(list) {
            // After the first family, the usual fallbacks do the work of a generic one.
            let generic = class(name, |class| class.generic).filter(|_| named.is_empty());
            let installed = self.styled(name, Self::installed);
            named.extend(installed.or_else(|| self.member(generic?)));
        }
        if let Some((&family, later)) = named.split_first() {
            return Resolved {
                family,
                found: Found::Named,
                later: later.to_vec(),
            };
        }
        let default = self.find(DEFAULT_FAMILY).unwrap_or(FamilyId(0));
        let substitute = |fonts: &Self, name: &str| {
            let class =
                class(name, |class| class.similar).or(class(name, |class| class.generic))?;
            Some(fonts.member(class).unwrap_or(default))
        };
        match family_names(list).find_map(|name| self.styled(name, substitute)) {
            Some(family) => Resolved::only(family, Found::Substitute),
            None => Resolved::only(default, Found::Nothing),
        }
    }

    /// The family of this name, or the same design under another.
    pub(super) fn installed(&self, name: &str) -> Option<FamilyId> {
        self.find(name).or_else(|| {
            let name = key(name);
            let (_, other) = SYNONYMS.iter().find(|(synonym, _)| key(synonym) == name)?;
            self.find(other)
        })
    }

    fn member(&self, class: &Class) -> Option<FamilyId> {
        class.families.iter().find_map(|name| self.find(name))
    }

    /// The family that `find` has for `name`, or else for its start, pinned to the style that it ends with.
    fn styled(
        &mut self,
        name: &str,
        find: impl Fn(&Self, &str) -> Option<FamilyId>,
    ) -> Option<FamilyId> {
        let find = |fonts: &Self, name: &str| {
            find(fonts, name).or_else(|| find(fonts, without_foundry(name)))
        };
        if let Some(family) = find(self, name) {
            return Some(family);
        }
        let FaceName {
            family,
            weight,
            is_italic,
        } = FaceName::parse(name)?;
        let family = find(self, family)?;
        let pin = Some(Pin {
            family,
            weight,
            is_italic,
        });
        let known = self.families.iter().position(|known| known.pin == pin);
        Some(FamilyId(known.unwrap_or_else(|| {
            let slant = if is_italic { " italic" } else { "" };
            self.families.push(Family {
                name: format!("{} ({weight}{slant})", self.name(family)),
                faces: Vec::new(),
                is_named: false,
                pin,
            });
            self.families.len() - 1
        })))
    }
}

fn class(name: &str, keys: fn(&Class) -> &'static [&'static str]) -> Option<&'static Class> {
    let name = key(name);
    CLASSES
        .iter()
        .find(|class| keys(class).contains(&name.as_str()))
}

#[cfg(test)]
mod tests {
    use super::super::{FaceInfo, FontFiles, Place, bundled};
    use super::*;

    /// The bundled fonts, and a face for each family, width and weight.
    fn fonts(faces: &[(&str, u16, u16)]) -> Fonts {
        let mut fonts = Fonts::new(&FontFiles::default());
        let (bytes, info) = &bundled::FACES[0];
        for &(family, width, weight) in faces {
            let info = FaceInfo {
                family: family.to_owned(),
                width,
                width_family: (width < 100).then(|| format!("{family} Condensed")),
                weights: (weight, weight),
                italic: false,
                ..info.clone()
            };
            fonts.add(Place::Memory(bytes.clone()), info);
        }
        fonts
    }

    #[test]
    fn a_family_is_found_under_its_other_names() {
        let mut fonts = fonts(&[("Noto Sans CJK JP", 100, 400), ("Source Sans 3", 100, 400)]);
        for (name, family, found) in [
            ("Noto Sans JP", "Noto Sans CJK JP", Found::Named),
            ("Source Sans Pro", "Source Sans 3", Found::Named),
            ("SourceSansPro-Bold", "Source Sans 3 (700)", Found::Named),
            ("Inter DemiBold", "Inter (600)", Found::Named),
            ("ArialMT", "Inter", Found::Substitute),
            ("Arial-BoldMT", "Inter (700)", Found::Substitute),
            ("Noto Sans KR", "Inter", Found::Nothing),
            ("Inter Condensed", "Inter", Found::Nothing),
            ("GillSansMT", "Inter", Found::Nothing),
        ] {
            let resolved = fonts.resolve(name, None);
            assert_eq!(
                (fonts.name(resolved.family), resolved.found),
                (family, found),
                "{name}"
            );
        }
    }

    #[test]
    fn the_normal_width_is_preferred_to_the_nearer_weight() {
        let mut fonts = fonts(&[("Sans", 87, 400), ("Sans", 87, 700), ("Sans", 100, 400)]);
        let mut lacks_bold = |name| {
            let family = fonts.resolve(name, None).family;
            fonts.cut(family, 700, false).unwrap().thickened
        };
        assert!(lacks_bold("Sans"));
        assert!(!lacks_bold("Sans Condensed"));
    }
}
