//! The frames of layers with `remove_background`, and what is cached of them from one output frame to the next.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use cluster::model::Digest;

use crate::media::Frame;
use crate::render::matte::{Estimate, Verdict, cut_out};
use crate::render::{Picture, RenderError, Stage};
use crate::scene::{Content, Layer, Scene};

/// Runs the model: see [`Estimate::new`].
pub(super) trait Infer<E>: FnMut(Vec<f32>) -> Result<Vec<f32>, E> {}
impl<E, F: FnMut(Vec<f32>) -> Result<Vec<f32>, E>> Infer<E> for F {}

#[derive(Default)]
pub(super) struct Cutouts {
    /// Of the current video frames and their predecessors.
    estimates: BTreeMap<Content, Estimate>,
    videos: BTreeMap<Content, Frame>,
    /// By the ID of the uncut picture, whose size depends on its layer.
    stills: BTreeMap<u64, Frame>,
    /// The stills that the current output frame has used.
    used_stills: BTreeSet<u64>,
    /// Of each current frame and still.
    verdicts: BTreeMap<Content, Verdict>,
}

impl Cutouts {
    /// Starts an output frame with these `layers`, and evicts what they do not need.
    pub(super) fn begin_frame<'a>(&mut self, layers: impl Iterator<Item = &'a Layer>) {
        let (mut shown, mut read) = (BTreeSet::new(), BTreeSet::new());
        for layer in layers.filter(|layer| layer.removes_background) {
            shown.extend(layer.earlier.iter().chain([&layer.content]));
            read.extend(layer.reads());
        }
        self.estimates.retain(|content, _| read.contains(content));
        self.videos.retain(|content, _| shown.contains(content));
        self.verdicts.retain(|content, _| shown.contains(content));
        let used = std::mem::take(&mut self.used_stills);
        let has_stills = shown
            .iter()
            .any(|content: &Content| matches!(content, Content::Still { .. }));
        self.stills.retain(|id, _| has_stills && used.contains(id));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.verdicts.is_empty()
    }

    /// `None`: the current frame does not draw its cutout.
    pub(super) fn verdict(&self, content: Content) -> Option<Verdict> {
        self.verdicts.get(&content).copied()
    }

    /// Whether the cutout of `content` needs earlier frames decoded.
    pub(super) fn needs_history(&self, content: Content) -> bool {
        history(content).any(|earlier| !self.estimates.contains_key(&earlier))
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
        let mut picture = stage.picture(scene, layer, |frame| match layer.content {
            Content::Video { source, .. } => self.of_video(source, frame, decode, infer),
            _ => decode(frame),
        })?;
        self.finish(layer.content, &mut picture, infer)?;
        Ok(picture)
    }

    /// The cutout of a video frame. `decode` is asked for frames in ascending order.
    fn of_video<E: From<RenderError>>(
        &mut self,
        source: Digest,
        index: u64,
        decode: &mut impl FnMut(u64) -> Result<Frame, E>,
        infer: &mut impl Infer<E>,
    ) -> Result<Frame, E> {
        let content = Content::Video {
            source,
            frame: index,
        };
        if let Some(cutout) = self.videos.get(&content) {
            return Ok(cutout.clone());
        }
        for frame in index.saturating_sub(Layer::MATTE_HISTORY)..index {
            if let Entry::Vacant(missing) = self.estimates.entry(Content::Video { source, frame }) {
                missing.insert(Estimate::new(&decode(frame)?, &mut *infer)?);
            }
        }
        let frame = decode(index)?;
        let estimate = match self.estimates.remove(&content) {
            Some(estimate) => estimate,
            None => Estimate::new(&frame, infer)?,
        };
        let previous: Vec<_> = history(content)
            .map(|earlier| &self.estimates[&earlier])
            .collect();
        let cutout = cut_out(&frame, &estimate, &previous)?;
        self.verdicts.insert(content, estimate.verdict());
        self.estimates.insert(content, estimate);
        self.videos.insert(content, cutout.clone());
        Ok(cutout)
    }

    /// Completes the picture of a layer that shows `content`: it cuts stills out, and gives every cutout an ID of its own.
    fn finish<E: From<RenderError>>(
        &mut self,
        content: Content,
        picture: &mut Picture,
        infer: &mut impl Infer<E>,
    ) -> Result<(), E> {
        if matches!(content, Content::Still { .. }) {
            if !self.stills.contains_key(&picture.id) || !self.verdicts.contains_key(&content) {
                let estimate = Estimate::new(&picture.frame, &mut *infer)?;
                self.stills
                    .insert(picture.id, cut_out(&picture.frame, &estimate, &[])?);
                self.verdicts.insert(content, estimate.verdict());
            }
            self.used_stills.insert(picture.id);
            picture.frame = self.stills[&picture.id].clone();
        }
        picture.id = !picture.id;
        picture
            .earlier
            .iter_mut()
            .try_for_each(|earlier| self.finish(content, earlier, infer))
    }
}

/// The predecessors of a video frame, the oldest first.
fn history(content: Content) -> impl Iterator<Item = Content> {
    (1..=Layer::MATTE_HISTORY)
        .rev()
        .filter_map(move |age| content.before(age))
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
