//! The frames of layers with `remove_background`, and what is cached of them from one output frame to the next.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use crate::media::Frame;
use crate::render::matte::{Estimate, Verdict, View, cut_out};
use crate::render::{Picture, RenderError, Stage};
use crate::scene::{Content, Layer, Scene};

/// Runs the model: see [`Estimate::new`].
pub(super) trait Infer<E>: FnMut(Vec<f32>) -> Result<Vec<f32>, E> {}
impl<E, F: FnMut(Vec<f32>) -> Result<Vec<f32>, E>> Infer<E> for F {}

/// A frame or still, and the part of it that is cut out.
type Key = (Content, View);

#[derive(Default)]
pub(super) struct Cutouts {
    /// Of the current video frames and their predecessors.
    estimates: BTreeMap<Key, Estimate>,
    videos: BTreeMap<Key, Frame>,
    /// By the ID of their picture, whose size depends on its layer.
    stills: BTreeMap<u64, Frame>,
    /// The stills that the current output frame has used.
    used_stills: BTreeSet<u64>,
    /// Of each current frame and still.
    verdicts: BTreeMap<Key, Verdict>,
}

impl Cutouts {
    /// Starts an output frame with these `layers`, and evicts what they do not need.
    pub(super) fn begin_frame<'a>(&mut self, layers: impl Iterator<Item = &'a Layer>) {
        let (mut shown, mut read) = (BTreeSet::new(), BTreeSet::new());
        for layer in layers.filter(|layer| layer.removes_background) {
            let view = View::of(layer);
            let contents = layer.earlier.iter().chain([&layer.content]);
            shown.extend(contents.map(|content| (*content, view)));
            read.extend(layer.reads().map(|content| (content, view)));
        }
        self.estimates.retain(|key, _| read.contains(key));
        self.videos.retain(|key, _| shown.contains(key));
        self.verdicts.retain(|key, _| shown.contains(key));
        let used = std::mem::take(&mut self.used_stills);
        let has_stills = shown
            .iter()
            .any(|(content, _): &Key| matches!(content, Content::Still { .. }));
        self.stills.retain(|id, _| has_stills && used.contains(id));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.verdicts.is_empty()
    }

    /// `None`: the current frame does not draw its cutout.
    pub(super) fn verdict(&self, layer: &Layer) -> Option<Verdict> {
        self.verdicts
            .get(&(layer.content, View::of(layer)))
            .copied()
    }

    /// Whether the cutout of `layer` needs earlier frames decoded.
    pub(super) fn needs_history(&self, layer: &Layer) -> bool {
        let view = View::of(layer);
        history(layer, layer.content).any(|earlier| !self.estimates.contains_key(&(earlier, view)))
    }

    /// [`Stage::picture`] for a layer with `remove_background`.
    pub(super) fn picture<E: From<RenderError>>(
        &mut self,
        stage: &mut Stage,
        scene: &Scene,
        layer: &Layer,
        decode: &mut impl FnMut(u64) -> Result<Frame, E>,
        infer: &mut impl Infer<E>,
    ) -> Result<Picture, E> {
        let view = View::of(layer);
        let mut picture =
            stage.derived_picture(scene, layer, decode, |index, frames| match layer.content {
                Content::Video { source, .. } => {
                    let content = layer.redactions.identify(Content::video(source, index));
                    self.of_video(layer, content, frames, infer)
                }
                _ => frames(index),
            })?;
        self.finish((layer.content, view), &mut picture, infer)?;
        Ok(picture)
    }

    /// The cutout of a frame of a layer's video. `decode` is asked for frames in ascending order.
    fn of_video<E: From<RenderError>>(
        &mut self,
        layer: &Layer,
        content: Content,
        decode: &mut dyn FnMut(u64) -> Result<Frame, E>,
        infer: &mut impl Infer<E>,
    ) -> Result<Frame, E> {
        let mut frame_of = |content: Content| decode(content.source_frame().unwrap_or(0));
        let view = View::of(layer);
        let key = (content, view);
        if let Some(cutout) = self.videos.get(&key) {
            return Ok(cutout.clone());
        }
        for earlier in history(layer, content) {
            if let Entry::Vacant(missing) = self.estimates.entry((earlier, view)) {
                missing.insert(Estimate::new(&frame_of(earlier)?, view, &mut *infer)?);
            }
        }
        let frame = frame_of(content)?;
        let estimate = match self.estimates.remove(&key) {
            Some(estimate) => estimate,
            None => Estimate::new(&frame, view, infer)?,
        };
        let previous: Vec<_> = history(layer, content)
            .map(|earlier| &self.estimates[&(earlier, view)])
            .collect();
        let cutout = cut_out(&frame, &estimate, &previous)?;
        self.verdicts.insert(key, estimate.verdict());
        self.estimates.insert(key, estimate);
        self.videos.insert(key, cutout.clone());
        Ok(cutout)
    }

    /// Completes the picture of a layer: it cuts stills out, and gives every cutout an ID of its own.
    fn finish<E: From<RenderError>>(
        &mut self,
        key @ (content, view): Key,
        picture: &mut Picture,
        infer: &mut impl Infer<E>,
    ) -> Result<(), E> {
        picture.id = BuildHasherDefault::<DefaultHasher>::new().hash_one((picture.id, view));
        if matches!(content, Content::Still { .. }) {
            if !self.stills.contains_key(&picture.id) || !self.verdicts.contains_key(&key) {
                let estimate = Estimate::new(&picture.frame, view, &mut *infer)?;
                self.stills
                    .insert(picture.id, cut_out(&picture.frame, &estimate, &[])?);
                self.verdicts.insert(key, estimate.verdict());
            }
            self.used_stills.insert(picture.id);
            picture.frame = self.stills[&picture.id].clone();
        }
        picture
            .earlier
            .iter_mut()
            .try_for_each(|earlier| self.finish(key, earlier, infer))
    }
}

/// The predecessors of a frame of a layer's video, the oldest first.
fn history(layer: &Layer, content: Content) -> impl Iterator<Item = Content> {
    (1..=Layer::MATTE_HISTORY)
        .rev()
        .filter_map(move |age| layer.before(content, age))
}

/// How the frames of a segment went for each element with `remove_background`.
#[derive(Default)]
pub(super) struct Verdicts(BTreeMap<usize, Tally>);

#[derive(Default)]
struct Tally {
    frames: u64,
    uncertain: u64,
    has_people: bool,
    /// The first and the last uncertain output frame.
    range: Option<(u64, u64)>,
}

impl Verdicts {
    pub(super) fn add(&mut self, element: usize, frame: u64, verdict: Verdict) {
        let tally = self.0.entry(element).or_default();
        tally.frames += 1;
        tally.has_people |= verdict != Verdict::Nobody;
        if verdict != Verdict::Clear {
            tally.uncertain += 1;
            tally.range.get_or_insert((frame, frame)).1 = frame;
        }
    }

    /// The elements whose frames were mostly uncertain, each with the first and last such frame, and whether any
    /// frame had people.
    pub(super) fn uncertain(self) -> impl Iterator<Item = (usize, (u64, u64), bool)> {
        let mostly = self
            .0
            .into_iter()
            .filter(|(_, tally)| 2 * tally.uncertain > tally.frames);
        mostly.filter_map(|(element, tally)| Some((element, tally.range?, tally.has_people)))
    }
}
