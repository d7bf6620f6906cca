//! Finds a segment's [`SegmentClass`] from its scenes.

use std::collections::BTreeMap;

use framelane_composition::{Element, Fill, Rgba};
use framelane_types::Digest;
use shaders::catalogue::Mixing;
use shaders::programs::grade::Step;
use shaders::raster::Pass;

use super::SegmentClass;
use super::color_shift::{ColorShift, Paint};
use crate::Timeline;
use crate::plan::content::{encoded, styled_texts};
use crate::plan::passes::streak_passes;
use crate::scene::{Change, Content, Evaluated, Layer, Node, Scene};

/// Layers are large if together they cover this share of the canvas.
pub(super) const LARGE_SHARE: f64 = 0.125;
/// A colour is dark if all its 8-bit channels are below this.
const DARK_LEVEL: u32 = 80;
/// A text whose em square covers this share of the canvas, as 144 pixels do at 1080p, has as few edges as a shape.
const HEADLINE_SHARE: f64 = 0.01;
/// The width of an average character, in em.
const CHARACTER_WIDTH: f64 = 0.5;

/// Takes the scenes of a segment in order.
#[derive(Default)]
pub(super) struct Classifier<'a> {
    elements: &'a [Element],
    /// The estimated size of each text on one line, by the name that scenes use. Its box may be much larger.
    text_sizes: BTreeMap<Digest, (f64, f64)>,
    has_video_or_noise: bool,
    color_shift: ColorShift,
    /// A large one, which at a constant QP bands behind whatever moves over it.
    has_dark_gradient: bool,
    /// Large images or gradients differ between two frames.
    has_large_change: bool,
    /// The frames after the first.
    compared_frames: u64,
    /// Those of them in which large moving images dominate.
    photo_frames: u64,
    /// Those in which much small text moves, as in a credit roll, which a constant QP makes a quarter larger.
    scrolling_frames: u64,
    /// The sorted states of the previous frame's textures.
    previous: Option<Vec<Vec<u8>>>,
}

/// A layer with detail, in one frame. Unlike flat colours, it loses some at the QP of a P-frame.
struct Texture {
    kind: Kind,
    placement: Placement,
}

#[derive(PartialEq)]
enum Kind {
    Image,
    Gradient,
    Text,
}

/// How a layer appears on the canvas.
struct Placement {
    /// The covered share of the canvas, 0–1, ignoring occlusion.
    share: f64,
    /// Equal in two frames if neither the layer nor the scenes around it have changed.
    state: Vec<u8>,
    paint: Paint,
}

impl<'a> Classifier<'a> {
    pub(super) fn new(timeline: &'a Timeline) -> Self {
        let sizes = styled_texts(timeline).map(|(style, lines)| {
            let characters = style.text.as_deref().unwrap_or_default().chars().count();
            let width = characters as f64 * CHARACTER_WIDTH * style.font_size;
            (lines.digest, (width, style.font_size))
        });
        Self {
            elements: &timeline.composition.elements,
            text_sizes: sizes.collect(),
            ..Self::default()
        }
    }

    pub(super) fn add(&mut self, frame: &Evaluated) {
        let canvas = Placement {
            share: 1.0,
            state: Vec::new(),
            paint: Paint::default(),
        };
        let mut textures = Vec::new();
        self.visit(frame, &canvas, &mut textures);
        self.color_shift.end_frame();
        if let Some(previous) = self.previous.take() {
            self.compare(&textures, &previous);
        }
        let mut states: Vec<_> = textures
            .into_iter()
            .map(|texture| texture.placement.state)
            .collect();
        states.sort_unstable();
        self.previous = Some(states);
    }

    /// The class of the frames so far. `None`: they need MB-tree, which saves bits on noise, and refines an image or a
    /// gradient once it is at rest or uncovered.
    pub(super) fn class(&self) -> Option<SegmentClass> {
        if self.has_video_or_noise {
            None
        } else if self.has_large_change {
            (self.photo_frames * 4 >= self.compared_frames * 3).then_some(SegmentClass::Photos)
        } else if self.has_dark_gradient {
            None
        } else if self.color_shift.is_found() {
            Some(SegmentClass::ColorShift)
        } else {
            Some(SegmentClass::Graphics)
        }
    }

    /// Whether much small text moves almost throughout. Unlike the class, it is known only after the last frame.
    pub(super) fn is_scrolling(&self) -> bool {
        self.scrolling_frames * 4 > self.compared_frames * 3
    }

    /// Whether no further frame can change the class.
    pub(super) fn is_final(&self) -> bool {
        self.has_video_or_noise
    }

    fn compare(&mut self, textures: &[Texture], previous: &[Vec<u8>]) {
        let mut changed = 0.0;
        let mut moving_images = 0.0;
        let mut moving_text = 0.0;
        let mut others = 0.0_f64;
        for texture in textures {
            let share = texture.placement.share;
            let has_changed = previous.binary_search(&texture.placement.state).is_err();
            if texture.kind == Kind::Text {
                moving_text += if has_changed { share } else { 0.0 };
                continue;
            }
            if has_changed {
                changed += share;
            }
            if has_changed && texture.kind == Kind::Image {
                moving_images += share;
            } else {
                others += share;
            }
        }
        self.compared_frames += 1;
        self.scrolling_frames += u64::from(moving_text >= LARGE_SHARE);
        self.has_large_change |= changed >= LARGE_SHARE;
        // Photos get less adaptive quantisation, so a gradient around them would band.
        let required = others.clamp(LARGE_SHARE, 1.0 - LARGE_SHARE);
        self.photo_frames += u64::from(moving_images >= required);
    }

    fn visit(&mut self, frame: &Evaluated, parent: &Placement, textures: &mut Vec<Texture>) {
        let scene = &frame.scene;
        self.color_shift
            .add_fill(scene.background, &parent.paint, parent.share);
        let mut indices = frame.elements.iter();
        for node in &scene.nodes {
            let mut transition = None;
            if let Node::Change(change) = node
                && let Some(mask) = &change.to
                && change.mask_mode().is_some()
            {
                // Any change in a mask uncovers or fades detail, as that of a gradient does.
                let mut placement = parent.place(mask, scene, None);
                placement
                    .state
                    .extend(encoded(&mask.content).unwrap_or_default());
                textures.push(Texture {
                    kind: Kind::Gradient,
                    placement,
                });
            } else if let Node::Change(change) = node {
                transition = Some(change);
                self.has_video_or_noise |=
                    matches!(change.transition.mixing, Some(Mixing::Filter(_)));
            }
            for layer in node.layers() {
                let element = indices
                    .next()
                    .and_then(|index| self.elements.get((*index)?));
                self.has_video_or_noise |= is_video_or_noise(layer, element);
                if let Some(nested) = &layer.nested {
                    self.visit(nested, &parent.place(layer, scene, transition), textures);
                } else {
                    textures.extend(self.visit_leaf(layer, scene, parent, transition));
                }
            }
        }
    }

    /// Takes a layer without a nested scene. `None`: it is flat.
    fn visit_leaf(
        &mut self,
        layer: &Layer,
        scene: &Scene,
        parent: &Placement,
        transition: Option<&Change>,
    ) -> Option<Texture> {
        let texture = |kind, layer| Texture {
            kind,
            placement: parent.place(layer, scene, transition),
        };
        let share = parent.share_of(layer, scene);
        let fill = layer.graphic.as_ref().map(|graphic| &graphic.fill);
        match (fill, layer.content) {
            (Some(Fill::Solid(color)), _) => {
                let paint = parent.paint.within(layer, transition);
                self.color_shift.add_fill(*color, &paint, share);
                None
            }
            (Some(Fill::Gradient(gradient)), _) => {
                let mut stops = gradient.stops.iter();
                self.has_dark_gradient |=
                    share >= LARGE_SHARE && stops.any(|stop| is_dark(stop.color, scene.background));
                Some(texture(Kind::Gradient, layer))
            }
            (None, Content::Still { .. }) => Some(texture(Kind::Image, layer)),
            (None, Content::Text { text }) => {
                // Only its movement and the keyframes of its colours count.
                let (width, em) = *self.text_sizes.get(&text)?;
                let sized = |size| Layer {
                    transform: layer.transform,
                    ..Layer::plain(layer.content, size)
                };
                let moved = sized((width, em));
                if let Some(overrides) = &layer.text_overrides {
                    let colors = (overrides.text_color, overrides.background_color);
                    let share = parent.share_of(&moved, scene);
                    self.color_shift.add(Paint::default().with(&colors), share);
                }
                let is_headline = parent.share_of(&sized((em, em)), scene) >= HEADLINE_SHARE;
                (!is_headline).then(|| texture(Kind::Text, &moved))
            }
            (None, _) => None,
        }
    }
}

impl Placement {
    /// The placement of a layer of `scene`, which has this one.
    fn place(&self, layer: &Layer, scene: &Scene, transition: Option<&Change>) -> Self {
        let mut own = layer.clone();
        if own.nested.is_some() {
            // A scene's digest changes with any layer in it.
            own.content = Content::Shape;
        }
        let progress = transition.map(|transition| transition.progress);
        let state = encoded(&(own, progress)).unwrap_or_default();
        Self {
            share: self.share_of(layer, scene),
            state: [self.state.as_slice(), &state].concat(),
            paint: self.paint.within(layer, transition),
        }
    }

    fn share_of(&self, layer: &Layer, scene: &Scene) -> f64 {
        let width = layer.area.width.min(layer.size.0);
        let height = layer.area.height.min(layer.size.1);
        let pixels = width * height * layer.transform.determinant().abs();
        let share = pixels / (f64::from(scene.width) * f64::from(scene.height));
        self.share * share.min(1.0)
    }
}

fn is_dark(color: Rgba, background: Rgba) -> bool {
    let alpha = u32::from(color.a);
    let blend =
        |top: u8, bottom: u8| (u32::from(top) * alpha + u32::from(bottom) * (255 - alpha)) / 255;
    blend(color.r, background.r) < DARK_LEVEL
        && blend(color.g, background.g) < DARK_LEVEL
        && blend(color.b, background.b) < DARK_LEVEL
}

/// Every filter graph but a motion blur counts as noise, since a scene does not tell which ones add any.
fn is_video_or_noise(layer: &Layer, element: Option<&Element>) -> bool {
    let is_noisy = |pass: &Pass| match pass {
        Pass::Grade(steps) => steps.iter().any(|step| matches!(step, Step::Noise(..))),
        Pass::Filter { .. } => {
            element.is_none_or(|element| streak_passes(element, layer).is_none())
        }
        _ => false,
    };
    let is_scattered = layer.distortion.as_ref().is_some_and(|distortion| {
        distortion.glitch.is_some()
            || distortion.evaporation.is_some()
            || distortion.explosion.is_some()
    });
    matches!(layer.content, Content::Video { .. })
        || layer.passes.iter().any(is_noisy)
        || is_scattered
}
