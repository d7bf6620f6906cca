//! Rewrites an SVG into the subset that `usvg` reads: style sheets inlined, `var()` substituted, colours in
//! hexadecimal, non-scaling strokes marked. Warns of what is left out.

use std::collections::{BTreeMap, HashMap};

use resvg::usvg::roxmltree::{Document, NS_XML_URI, Node};
use simplecss::DeclarationTokenizer;

use super::context::Context;
use super::css::{self, Declaration, StyleSheet};
use super::languages::Languages;
use super::{DEEPEST, fixed_strokes, too_many_elements, transform};
use framelane_composition::WarningCode;

use crate::RenderError;

const SVG: &str = "http://www.w3.org/2000/svg";
pub(super) const XLINK: &str = "http://www.w3.org/1999/xlink";
const COLOR_PROPERTIES: [&str; 6] = [
    "fill",
    "stroke",
    "color",
    "stop-color",
    "flood-color",
    "lighting-color",
];
const PAINT_KEYWORDS: [&str; 5] = [
    "none",
    "inherit",
    "currentColor",
    "context-fill",
    "context-stroke",
];
/// The elements that `vector-effect` applies to. It is not inherited.
const STROKED: [&str; 8] = [
    "path", "line", "polyline", "polygon", "rect", "circle", "ellipse", "text",
];
const MARKERS: [&str; 4] = ["marker", "marker-start", "marker-mid", "marker-end"];
/// A longer chain of `var()` references is taken for a cycle.
const MAX_VAR_DEPTH: usize = 16;

pub(super) fn normalize(
    document: &Document<'_>,
    languages: &Languages,
    context: &Context<'_>,
) -> Result<String, RenderError> {
    let mut styles = Vec::new();
    let mut has_scaled_marker = false;
    for node in document.descendants() {
        if node.has_tag_name("style")
            && matches!(node.attribute("type"), None | Some("text/css" | ""))
        {
            let texts = node.children().filter(Node::is_text);
            let text: String = texts.filter_map(|text| text.text()).collect();
            styles.push(css::preprocess(&text));
        } else if node.pi().is_some_and(|pi| pi.target == "xml-stylesheet") {
            context.external();
        } else if node.has_tag_name("marker") {
            has_scaled_marker |= node.attribute("markerUnits") != Some("userSpaceOnUse");
        }
    }
    let mut sheet = StyleSheet::default();
    for style in &styles {
        sheet.add(style, context);
    }
    let mut writer = Writer {
        sheet,
        languages,
        context,
        scopes: Vec::new(),
        has_scaled_marker,
        out: String::new(),
    };
    writer.element(document.root_element(), Markers::None)?;
    Ok(writer.out)
}

struct Writer<'a> {
    sheet: StyleSheet<'a>,
    languages: &'a Languages,
    context: &'a Context<'a>,
    /// The custom properties of each open element.
    scopes: Vec<HashMap<String, String>>,
    /// Whether a marker takes its size from the stroke.
    has_scaled_marker: bool,
    out: String,
}

/// Whether an element sets or inherits a marker.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Markers {
    None,
    Some,
}

impl<'a> Writer<'a> {
    fn element(&mut self, node: Node<'a, '_>, mut markers: Markers) -> Result<(), RenderError> {
        if !self.is_drawn(node) {
            return Ok(());
        }
        if self.scopes.len() > DEEPEST as usize {
            return Err(too_many_elements());
        }
        let inline = css::preprocess(node.attribute("style").unwrap_or_default());
        let blocks = self.sheet.matching(node, self.context)?;
        let mut style: Vec<_> = blocks.into_iter().flat_map(css::declarations).collect();
        style.extend(css::declarations(&inline));
        style.sort_by_key(|declaration| declaration.important);
        let custom = style.iter().filter(|one| one.name.starts_with("--"));
        let custom: HashMap<_, _> = custom
            .map(|one| (one.name.into(), one.value.into()))
            .collect();
        let tag = node.tag_name().name();
        if tag == "use"
            && let Some(name) = custom.keys().min()
        {
            self.context.unsupported_css(&format!("use {{ {name} }}"));
        }
        self.scopes.push(custom);
        let mut attributes = self.attributes(node, &style)?;
        let is_marker = |name| property(&attributes, name).is_some_and(|value| value != "none");
        if self.has_scaled_marker && MARKERS.into_iter().any(is_marker) {
            markers = Markers::Some;
        }
        match property(&attributes, "vector-effect") {
            Some("non-scaling-stroke") if STROKED.contains(&tag) => {
                if markers == Markers::Some {
                    return Err(fixed_strokes::unsupported("on a path with markers"));
                }
                *attributes.entry("style").or_default() += fixed_strokes::MARK;
            }
            None | Some("none" | "non-scaling-stroke") => {}
            Some(other) => self
                .context
                .unsupported_css(&format!("vector-effect: {other}")),
        }
        self.out.extend(["<", tag]);
        for (name, value) in attributes {
            self.out.extend([" ", name, "=\""]);
            escape(&mut self.out, &value);
            self.out.push('"');
        }
        self.out.push('>');
        for child in node.children() {
            if child.is_element() {
                self.element(child, markers)?;
            } else if child.is_text() {
                escape(&mut self.out, child.text().unwrap_or_default());
            }
        }
        self.out.extend(["</", tag, ">"]);
        self.scopes.pop();
        Ok(())
    }

    fn is_drawn(&self, node: Node<'_, '_>) -> bool {
        if !matches!(node.tag_name().namespace(), None | Some(SVG)) {
            return false;
        }
        let extension = node.attribute("requiredExtensions").unwrap_or_default();
        match node.tag_name().name() {
            "style" | "metadata" => {}
            // Illustrator's private data, which no browser draws.
            "foreignObject" if extension.contains("ns.adobe.com") => {}
            "foreignObject" if is_only_label(node) => self.context.warn(
    WarningCode::SvgLabelsMissing,
    "the SVG's text is HTML in a `foreignObject`, which is left out; export it with plain text, or as PNG",
),
"animate" | "animateColor" | "animateMotion" | "animateTransform" | "set" => {
                self.context.animated();
            }
            tag @ ("foreignObject" | "flowRoot" | "meshgradient" | "script" | "video") => {
                self.context.ignored(&format!(
                    "the SVG's `{tag}` element is unsupported and is left out; convert it to paths, or export a PNG"
                ));
            }
            _ => return true,
        }
        false
    }

    fn attributes(
        &self,
        node: Node<'a, '_>,
        style: &[Declaration<'_>],
    ) -> Result<BTreeMap<&'a str, String>, RenderError> {
        let mut attributes = BTreeMap::new();
        for attribute in node.attributes() {
            let name = match (attribute.namespace(), attribute.name()) {
                (_, "style" | "class") => continue,
                (Some(XLINK), "href") if !attributes.contains_key("href") => "href",
                (Some(NS_XML_URI), "space") => "xml:space",
                (None | Some(SVG), name) => name,
                _ => continue,
            };
            let value = match name {
                "href" | "id" => Some(attribute.value().to_owned()),
                _ => self.value(name, attribute.value())?,
            };
            attributes.extend(value.map(|value| (name, value)));
        }
        attributes.extend(self.languages.attribute(node));
        let href = attributes.get("href").filter(|_| node.has_tag_name("use"));
        if href.is_some_and(|href| !href.trim_start().starts_with('#')) {
            self.context.external();
        }
        let mut inline = String::new();
        for declaration in style.iter().filter(|one| !one.name.starts_with('-')) {
            let name = declaration.name.to_ascii_lowercase();
            let Some(value) = self.value(&name, declaration.value)? else {
                continue;
            };
            // `usvg` reads nested functions in attributes only, and drops all that follows an error in a style.
            let text = format!("{name}:{value};");
            if name == "filter" {
                attributes.insert("filter", value);
            } else if name == "transform" {
                match transform::to_attribute(&value) {
                    Some(value) => drop(attributes.insert("transform", value)),
                    None => self.context.unsupported_css(&text),
                }
            } else if matches!(&*name, "translate" | "rotate" | "scale") && value != "none" {
                self.context.unsupported_css(&text);
            } else if DeclarationTokenizer::from(&*text)
                .next()
                .is_some_and(|read| read.value == value)
            {
                inline += &text;
            } else if !value.is_empty() {
                self.context.unsupported_css(&text);
            }
        }
        if attributes.contains_key("transform") && inline.contains("transform-box:fill-box") {
            self.context.unsupported_css("transform-box:fill-box");
        }
        attributes.extend((!inline.is_empty()).then_some(("style", inline)));
        Ok(attributes)
    }

    /// The value to write for a property; `None` if it is invalid.
    fn value(&self, name: &str, given: &str) -> Result<Option<String>, RenderError> {
        let value = self.substitute(given, 0)?.and_then(|value| match name {
            "font" => Some(without_line_height(value)),
            _ if COLOR_PROPERTIES.contains(&name) => paint(value.trim()),
            _ => Some(fixed_strokes::unmarked_hint(name, &value).map_or(value, str::to_owned)),
        });
        if value.is_none() && !given.is_empty() {
            self.context.unsupported_css(&format!("{name}: {given}"));
        }
        Ok(value)
    }

    /// Replaces each `var()`; `None` if one has neither a value nor a fallback.
    fn substitute(&self, mut text: &str, depth: usize) -> Result<Option<String>, RenderError> {
        let mut out = String::new();
        while let Some((before, call)) = text.split_once("var(") {
            let (arguments, after) = css::split(call, b')');
            let (name, fallback) = css::split(arguments, b',');
            let defined = self
                .scopes
                .iter()
                .rev()
                .find_map(|scope| scope.get(name.trim()));
            let value = defined.map_or(fallback.trim(), String::as_str);
            self.context
                .spend(value.len() + name.len() * self.scopes.len())?;
            if value.is_empty() || depth == MAX_VAR_DEPTH {
                return Ok(None);
            }
            let Some(value) = self.substitute(value, depth + 1)? else {
                return Ok(None);
            };
            out.extend([before, &value]);
            text = after;
        }
        Ok(Some(out + text))
    }
}

/// A property among the attributes that are written for an element.
fn property<'a>(attributes: &'a BTreeMap<&str, String>, name: &str) -> Option<&'a str> {
    let declarations = attributes
        .get("style")
        .into_iter()
        .flat_map(|style| style.rsplit(';'));
    let mut values = declarations.filter_map(|one| one.strip_prefix(name)?.strip_prefix(':'));
    values
        .next()
        .or_else(|| attributes.get(name).map(|value| value.trim()))
}

fn paint(value: &str) -> Option<String> {
    let value = match value.strip_prefix("light-dark(") {
        Some(pair) => css::split(pair, b',').0.trim(),
        None => value.split(" icc-color(").next()?,
    };
    let keyword = PAINT_KEYWORDS
        .into_iter()
        .find(|word| word.eq_ignore_ascii_case(value));
    if keyword.is_some() || value.starts_with("url(") {
        return Some(keyword.unwrap_or(value).to_owned());
    }
    // The parser recurses into relative colours.
    if value.matches('(').count() > MAX_VAR_DEPTH {
        return None;
    }
    let rgba = csscolorparser::parse(value).ok()?.to_rgba8();
    Some(format!("#{:08x}", u32::from_be_bytes(rgba)))
}

/// `12px/1.5 Inter` as `12px Inter`.
fn without_line_height(font: String) -> String {
    let (size, rest) = css::split(&font, b'/');
    match rest.trim_start().split_once(' ') {
        Some((_, families)) => format!("{size} {families}"),
        None => font,
    }
}

pub(super) fn escape(out: &mut String, text: &str) {
    for character in text.chars() {
        match character {
            '&' => *out += "&amp;",
            '<' => *out += "&lt;",
            '>' => *out += "&gt;",
            '"' => *out += "&quot;",
            other => out.push(other),
        }
    }
}

/// Whether a `foreignObject` has text, and no fallback after it in a `switch`.
fn is_only_label(node: Node<'_, '_>) -> bool {
    let has_fallback = node
        .parent_element()
        .is_some_and(|parent| parent.has_tag_name("switch"))
        && node.next_sibling_element().is_some();
    let is_words = |part: Node<'_, '_>| {
        part.is_text()
            && !part
                .parent_element()
                .is_some_and(|parent| parent.has_tag_name("style"))
            && part.text().is_some_and(|text| !text.trim().is_empty())
    };
    !has_fallback && node.descendants().any(is_words)
}
