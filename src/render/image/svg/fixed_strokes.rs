//! `vector-effect: non-scaling-stroke`, which `usvg` drops: a stroke whose width and dashes are in pixels of the viewport
//! (<https://www.w3.org/TR/SVG2/coords.html#VectorEffects>).
//!
//! Its elements are marked with a rendering hint, which `usvg` retains. `usvg` then writes the tree with each copy and
//! glyph as a path of its own, and each marked path is restated in the viewport's coordinates.

use std::collections::HashMap;
use std::ops::Range;

use kurbo::{Affine, BezPath};
use resvg::usvg::Tree;
use resvg::usvg::roxmltree::{Document, Node as XmlNode};

use super::invalid;
use super::normalize::escape;
use super::written::{self, Survey, definitions};
use crate::RenderError;

/// The declarations that mark a shape and a text. The paths of both get `ShapeRendering::CrispEdges`.
pub(super) const MARK: &str = "shape-rendering:crispEdges;text-rendering:optimizeSpeed;";
/// The most estimated bytes of the written tree.
const MAX_BYTES: usize = 64 << 20;

/// What replaces an author's own rendering hint that would be taken for the mark.
pub(super) fn unmarked_hint(name: &str, value: &str) -> Option<&'static str> {
    match (name, value.trim()) {
        ("shape-rendering", "crispEdges") => Some("optimizeSpeed"),
        ("text-rendering", "optimizeSpeed") => Some("optimizeLegibility"),
        _ => None,
    }
}

/// The error for such a stroke in a `place` where it cannot be drawn.
pub(super) fn unsupported(place: &str) -> RenderError {
    RenderError::Picture(format!(
        "the SVG has `vector-effect: non-scaling-stroke` {place}, which is unsupported; convert its strokes to paths, or export a PNG"
    ))
}

/// An SVG that has such strokes, as `usvg` writes it.
#[derive(Debug)]
pub(super) struct FixedStrokes(String);

impl FixedStrokes {
    /// `None`: no marked path of `tree` has a stroke.
    pub(super) fn of(tree: &Tree) -> Result<Option<Self>, RenderError> {
        let mut survey = Survey::default();
        for root in definitions(tree) {
            survey.add(root);
        }
        if survey.has_fixed_stroke {
            return Err(unsupported("in a pattern, mask or filter"));
        }
        survey.add(tree.root());
        if !survey.has_fixed_stroke {
            return Ok(None);
        }
        if survey.bytes > MAX_BYTES {
            return Err(unsupported("and over two million points"));
        }
        let text = written::write(tree).map_err(|lost| unsupported(&format!("and {lost}")))?;
        Ok(Some(Self(text)))
    }

    /// The tree for a viewport with `scale` pixels per unit of the SVG's size, along each axis.
    pub(super) fn tree(&self, scale: (f64, f64)) -> Result<Tree, RenderError> {
        written::parse(&self.restated(Affine::scale_non_uniform(scale.0, scale.1))?)
    }

    fn restated(&self, to_viewport: Affine) -> Result<String, RenderError> {
        let document = Document::parse(&self.0).map_err(invalid)?;
        let by_id: HashMap<_, _> = document
            .descendants()
            .filter(|node| {
                node.parent()
                    .is_some_and(|parent| parent.has_tag_name("defs"))
            })
            .filter_map(|node| Some((node.attribute("id")?, node)))
            .collect();
        let marked = document
            .descendants()
            .filter(|node| node.attribute("shape-rendering") == Some("crispEdges"));
        let mut text = String::new();
        let mut copied = 0;
        for path in marked {
            let Range { start, end } = path.range();
            text += &self.0[copied..start];
            copied = end;
            let outwards = path.ancestors().map(|node| matrix(node, "transform"));
            let to_viewport =
                to_viewport * outwards.fold(Affine::IDENTITY, |inner, outer| outer * inner);
            let to_viewport = to_viewport.with_translation(kurbo::Vec2::ZERO);
            if path.attribute("stroke") == Some("none") || !to_viewport.inverse().is_finite() {
                write_path(&mut text, path, &[]);
            } else {
                write_in_viewport(&mut text, path, to_viewport, &by_id)?;
            }
        }
        Ok(text + &self.0[copied..])
    }
}

/// Writes a path with its points and paint servers in the viewport's coordinates, and the transform that undoes that.
fn write_in_viewport(
    text: &mut String,
    path: XmlNode<'_, '_>,
    to_viewport: Affine,
    by_id: &HashMap<&str, XmlNode<'_, '_>>,
) -> Result<(), RenderError> {
    let outline = BezPath::from_svg(path.attribute("d").unwrap_or_default()).map_err(invalid)?;
    let back = matrix(path, "transform") * to_viewport.inverse();
    let mut changes = vec![
        ("d", (to_viewport * outline).to_svg()),
        ("transform", spelled(back)),
    ];
    for paint in ["fill", "stroke"] {
        let Some((original, server)) = path
            .attribute(paint)
            .and_then(|value| value.strip_prefix("url(#")?.strip_suffix(')'))
            .and_then(|id| by_id.get_key_value(id))
        else {
            continue;
        };
        let tag = server.tag_name().name();
        let name = if tag == "pattern" {
            "patternTransform"
        } else {
            "gradientTransform"
        };
        let id = format!("{paint}-{}", path.id().get());
        let transform = spelled(to_viewport * matrix(*server, name));
        text.extend([
            "<",
            tag,
            " id=\"",
            &id,
            "\" ",
            name,
            "=\"",
            &transform,
            "\" href=\"#",
        ]);
        escape(text, original);
        *text += "\"/>";
        changes.push((paint, format!("url(#{id})")));
    }
    write_path(text, path, &changes);
    Ok(())
}

/// Writes a path without its mark, and with `changes` to its attributes.
fn write_path(text: &mut String, path: XmlNode<'_, '_>, changes: &[(&str, String)]) {
    let own = path.attributes().map(|one| (one.name(), one.value()));
    let own = own.filter(|(name, _)| {
        *name != "shape-rendering" && changes.iter().all(|(changed, _)| changed != name)
    });
    *text += "<path";
    for (name, value) in own.chain(changes.iter().map(|(name, value)| (*name, &**value))) {
        text.extend([" ", name, "=\""]);
        escape(text, value);
        text.push('"');
    }
    *text += "/>";
}

/// A transform attribute, which `usvg` writes as `matrix(a b c d e f)`.
fn matrix(node: XmlNode<'_, '_>, name: &str) -> Affine {
    let parsed = node.attribute(name).and_then(|value| {
        let numbers = value.strip_prefix("matrix(")?.strip_suffix(')')?.split(' ');
        let numbers: Vec<f64> = numbers.map(|one| one.parse().ok()).collect::<Option<_>>()?;
        numbers.try_into().ok()
    });
    parsed.map_or(Affine::IDENTITY, Affine::new)
}

fn spelled(transform: Affine) -> String {
    let numbers = transform.as_coeffs().map(|number| number.to_string());
    format!("matrix({})", numbers.join(" "))
}
