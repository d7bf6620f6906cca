//! A `usvg` tree as text. A tree is immutable, so it is changed by writing it, editing the text and parsing that.

use resvg::usvg::filtra_types::Primitive;
use resvg::usvg::roxmltree::Document;
use resvg::usvg::{
    Group, ImageHrefResolver, ImageKind, Indent, Node, Options, Resolvers, ShapeRendering, Tree,
    WriteOptions,
};

use super::invalid;
use crate::RenderError;

/// The estimated bytes of each element and point.
const ELEMENT_BYTES: usize = 128;
const POINT_BYTES: usize = 24;

/// The text of `tree`, or the feature that `usvg` would lose in writing it.
pub(super) fn write(tree: &Tree) -> Result<String, &'static str> {
    let gradients = tree.radial_gradients();
    if gradients.iter().any(|one| one.fr().get() > 0.0) {
        return Err("a gradient with `fr`");
    }
    let clips = tree.clip_paths();
    if clips.iter().any(|clip| has_outer_transform(clip.root())) {
        return Err("nested transforms in a clip path");
    }
    let has_no_id = |root: &Group| {
        root.children()
            .first()
            .is_some_and(|node| node.id().is_empty())
    };
    if filter_images(tree).any(has_no_id) {
        return Err("an `feImage` of a group");
    }
    let options = WriteOptions {
        id_prefix: Some("own-".to_owned()),
        coordinates_precision: 12,
        transforms_precision: 12,
        indent: Indent::None,
        ..WriteOptions::default()
    };
    // It does not escape the ampersands of IDs.
    Ok(tree.to_string(&options).replace('&', "&amp;"))
}

/// The tree of a written text.
pub(super) fn parse(text: &str) -> Result<Tree, RenderError> {
    let resolvers = Resolvers {
        image_href: ImageHrefResolver {
            resolve_data: ImageHrefResolver::default_data_resolver(),
            resolve_string: Box::new(|_, _, _| None),
        },
        ..Resolvers::default()
    };
    let document = Document::parse(text).map_err(invalid)?;
    let options = Options {
        max_depth: 2 * super::DEEPEST,
        ..Options::default()
    };
    Tree::from_xmltree(&document, &options, &resolvers).map_err(invalid)
}

/// Whether a group with a transform has another group inside.
fn has_outer_transform(group: &Group) -> bool {
    group.children().iter().any(|node| match node {
        Node::Group(inner) => !group.transform().is_identity() || has_outer_transform(inner),
        _ => false,
    })
}

/// The content of a tree's patterns, clip paths, masks and filters, whose transform depends on what uses them.
pub(super) fn definitions(tree: &Tree) -> impl Iterator<Item = &Group> {
    let patterns = tree.patterns().iter().map(|pattern| pattern.root());
    let clips = tree.clip_paths().iter().map(|clip| clip.root());
    let masks = tree.masks().iter().map(|mask| mask.root());
    patterns
        .chain(clips)
        .chain(masks)
        .chain(filter_images(tree))
}

/// The content of each `feImage`.
fn filter_images(tree: &Tree) -> impl Iterator<Item = &Group> {
    let steps = tree.filters().iter().flat_map(|filter| filter.nodes());
    steps.filter_map(|step| match &step.primitive {
        Primitive::Image(root) => Some::<&Group>(root),
        _ => None,
    })
}

/// What groups contain, and their estimated size as text.
#[derive(Default)]
pub(super) struct Survey {
    pub(super) has_fixed_stroke: bool,
    pub(super) has_embedded_svg: bool,
    pub(super) bytes: usize,
}

impl Survey {
    pub(super) fn add(&mut self, group: &Group) {
        for node in group.children() {
            self.bytes += ELEMENT_BYTES;
            match node {
                Node::Group(group) => self.add(group),
                Node::Text(text) => self.add(text.flattened()),
                Node::Image(image) => match image.kind() {
                    ImageKind::SVG(tree) => {
                        self.has_embedded_svg = true;
                        self.add(tree.root());
                    }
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
