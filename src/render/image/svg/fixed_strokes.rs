//! `vector-effect: non-scaling-stroke`, which `usvg` drops: a stroke whose width and dashes are in pixels of the viewport
//! (<https://www.w3.org/TR/SVG2/coords.html#VectorEffects>).
//!
//! Its elements are marked with a rendering hint, which `usvg` retains. `usvg` then writes the tree with each copy and
//! glyph as a path of its own, and each marked path is restated in the viewport's coordinates.

use std::collections::HashMap;
use std::ops::Range;

use kurbo::{Affine, BezPath};
use resvg::usvg::filtra_types::Primitive;
use resvg::usvg::roxmltree::{Document, Node as XmlNode};
use resvg::usvg::{
    Group, ImageHrefResolver, ImageKind, Indent, Node, Options, Resolvers, ShapeRendering, Tree,
    WriteOptions,
};

use super::invalid;
use super::normalize::escape;
use crate::RenderError;

/// The declarations that mark a shape and a text. The paths of both get [`ShapeRendering::CrispEdges`].
pub(super) const MARK: &str = "shape-rendering:crispEdges;text-rendering:optimizeSpeed;";
/// The estimated bytes of the written tree: at most, and for each element and point.
const MAX_BYTES: usize = 64 << 20;
const ELEMENT_BYTES: usize = 128;
const POINT_BYTES: usize = 24;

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
        // `usvg` does not write these.
        if tree
            .radial_gradients()
            .iter()
            .any(|one| one.fr().get() > 0.0)
        {
            return Err(unsupported("and a gradient with `fr`"));
        }
        if tree
            .clip_paths()
            .iter()
            .any(|clip| has_outer_transform(clip.root()))
        {
            return Err(unsupported("and nested transforms in a clip path"));
        }
        let options = WriteOptions {
            id_prefix: Some("own-".to_owned()),
            coordinates_precision: 12,
            transforms_precision: 12,
            indent: Indent::None,
            ..WriteOptions::default()
        };
        // It does not escape the ampersands of IDs.
        Ok(Some(Self(tree.to_string(&options).replace('&', "&amp;"))))
    }

    /// The tree for a viewport with `scale` pixels per unit of the SVG's size, along each axis.
    pub(super) fn tree(&self, scale: (f64, f64)) -> Result<Tree, RenderError> {
        let text = self.restated(Affine::scale_non_uniform(scale.0, scale.1))?;
        let resolvers = Resolvers {
            image_href: ImageHrefResolver {
                resolve_data: ImageHrefResolver::default_data_resolver(),
                resolve_string: Box::new(|_, _, _| None),
            },
            ..Resolvers::default()
        };
        let document = Document::parse(&text).map_err(invalid)?;
        let options = Options {
            max_depth: 2 * super::DEEPEST,
            ..Options::default()
        };
        Tree::from_xmltree(&document, &options, &resolvers).map_err(invalid)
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

/// Whether a group with a transform has another group inside.
fn has_outer_transform(group: &Group) -> bool {
    group.children().iter().any(|node| match node {
        Node::Group(inner) => !group.transform().is_identity() || has_outer_transform(inner),
        _ => false,
    })
}

/// The content of a tree's patterns, clip paths, masks and filters, whose transform depends on what uses them.
fn definitions(tree: &Tree) -> impl Iterator<Item = &Group> {
    let steps = tree.filters().iter().flat_map(|filter| filter.nodes());
    let images = steps.filter_map(|step| match &step.primitive {
        Primitive::Image(root) => Some::<&Group>(root),
        _ => None,
    });
    let patterns = tree.patterns().iter().map(|pattern| pattern.root());
    let clips = tree.clip_paths().iter().map(|clip| clip.root());
    let masks = tree.masks().iter().map(|mask| mask.root());
    patterns.chain(clips).chain(masks).chain(images)
}

/// Whether groups have a marked stroke, and their size as text.
#[derive(Default)]
struct Survey {
    has_fixed_stroke: bool,
    bytes: usize,
}

impl Survey {
    fn add(&mut self, group: &Group) {
        for node in group.children() {
            self.bytes += ELEMENT_BYTES;
            match node {
                Node::Group(group) => self.add(group),
                Node::Text(text) => self.add(text.flattened()),
                Node::Image(image) => match image.kind() {
                    ImageKind::SVG(tree) => self.add(tree.root()),
                    ImageKind::JPEG(data)
                    | ImageKind::PNG(data)
                    | ImageKind::GIF(data)
                    | ImageKind::WEBP(data) => self.bytes += data.len() * 4 / 3,
                },
                Node::Path(path) => {
                    self.bytes += POINT_BYTES * path.data().points().len();
                    self.has_fixed_stroke |= path.stroke().is_some()
                        && path.rendering_mode() == ShapeRendering::CrispEdges;
                }
            }
        }
    }
}
