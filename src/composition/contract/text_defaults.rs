//! The text fields that a composition, scene or box passes on to the texts in it.

use super::typography::FONT_SIZE;
use super::{Composition, Element, ElementKind};
use crate::Rgba;
use crate::fields::numbers::Integer;
use crate::fields::object::object;
use crate::fields::references::MEDIA_URL;
use crate::fields::report::member;
use crate::fields::spelled::{COLOR, NAME};

object! {
    /// The font and colour of the texts in a container.
    InheritedStyle / InheritedStyleGiven = "inherited_style" {
        /// Font family that its texts inherit.
        font_family: String, optional = crate::fields::adapters::Synonym { kind: NAME, spelling: "", meaning: None };
        /// URL of a font that its texts inherit. Overrides `font_family`.
        font_url: String, optional = MEDIA_URL;
        /// Font size that its texts inherit, in pixels or viewport units.
        font_size: f64, optional = FONT_SIZE;
        /// Font weight that its texts inherit, 100 to 900.
        font_weight: u16, optional = Integer { min: 100, max: 900 };
        /// Text colour that its texts inherit, in CSS notation.
        text_color: Rgba, optional = COLOR;
    }
}

/// A box, a scene or the composition.
struct Container<'a> {
    path: &'a str,
    style: &'a InheritedStyle,
}

impl Composition {
    /// The containers of an element, innermost first.
    fn containers(&self, element: &Element) -> impl Iterator<Item = Container<'_>> {
        let scenes = self.ancestors(element).filter_map(|parent| {
            Some(Container {
                path: parent.path(),
                style: &parent.scene()?.text_style,
            })
        });
        scenes.chain([Container {
            path: "",
            style: &self.text_style,
        }])
    }

    /// The nearest container that names a font. Family and URL inherit as a pair: an outer URL would override an inner family.
    fn font_container(&self, element: &Element) -> Option<Container<'_>> {
        self.containers(element)
            .find(|Container { style, .. }| style.font_family.is_some() || style.font_url.is_some())
    }

    /// Each field's value in the nearest container that sets it.
    pub fn inherited_style(&self, element: &Element) -> InheritedStyle {
        let styles = || self.containers(element).map(|container| container.style);
        let font = self
            .font_container(element)
            .map(|container| container.style);
        InheritedStyle {
            font_family: font.and_then(|style| style.font_family.clone()),
            font_url: font.and_then(|style| style.font_url.clone()),
            font_size: styles().find_map(|style| style.font_size),
            font_weight: styles().find_map(|style| style.font_weight),
            text_color: styles().find_map(|style| style.text_color),
        }
    }

    /// The path of an element's field in the request. That of an inherited font is in a container.
    pub fn field_path(&self, element: &Element, field: &str) -> String {
        let container = self
            .font_container(element)
            .filter(|Container { style, .. }| match (&element.kind, field) {
                (ElementKind::Text(text), "font_url") => style.font_url == text.style.font_url,
                (ElementKind::Text(text), "font_family") => {
                    style.font_family.as_ref() == Some(&text.style.font_family)
                }
                _ => false,
            });
        member(
            container.map_or(element.path(), |container| container.path),
            field,
        )
    }
}
