//! What the frames of a transition show.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Transition};
use framelane_types::{FrameIndex, FrameRange};
use shaders::catalogue::Blend;
use shaders::clock::Clock;

use super::carried;
use super::drawn::{both, drawn};
use super::looks;
use super::morph;
use super::nesting::View;
use super::stack::{Order, Placed};
use crate::Timeline;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::data::passages::Passage;
use crate::scene::{Change, Layer, Node, Rect};

/// A part of the canvas that is all of it for the eye.
const NEARLY_ALL: f64 = 0.98;

impl Timeline {
    /// The transitions that are in progress at `frame`.
    pub(crate) fn passages_at(&self, frame: FrameIndex) -> impl Iterator<Item = &Passage> {
        super::span_index::passages_at(self, frame).into_iter()
    }

    /// When an element is drawn: from its `time` to its end, and while it comes or leaves in a change, or goes
    /// through one as a cover.
    pub(crate) fn drawn_span(&self, element: &Element) -> Option<(MediaTime, MediaTime)> {
        let rate = self.composition.frame_rate;
        let at = |frame| MediaTime::of_frame(FrameIndex(frame), rate);
        let widened = |(from, to): (MediaTime, MediaTime), frames: FrameRange| {
            (from.min(at(frames.start)), to.max(at(frames.end)))
        };
        let own = self.passage_frames(element.index).into_iter();
        let (from, to) = own.fold(self.frame_span(element)?, widened);
        let carried = self.carried.of_element(element.index).iter();
        let carried = carried.map(|cover| cover.frames);
        let Some(scene) = self.composition.parent(element) else {
            return Some(carried.fold((from, to), widened));
        };
        // The scene cuts it off, and its transitions hold the edge frames.
        let ((start, end), (first, last)) = (self.frame_span(scene)?, self.drawn_span(scene)?);
        let in_scene = (
            if from <= start { first } else { from },
            if to >= end { last } else { to.min(last) },
        );
        (from < end).then(|| carried.fold(in_scene, widened))
    }

    /// The scene whose elements a passage joins.
    pub(crate) fn list_of(&self, passage: &Passage) -> Option<usize> {
        self.composition.elements.get(passage.from)?.common().parent
    }

    pub(crate) fn transition_of(&self, passage: &Passage) -> Option<&Transition> {
        self.composition
            .transitions_in(self.list_of(passage))
            .get(passage.transition)
    }

    /// [`Change::progress`] and [`Change::speed`] after a fraction of a transition's time.
    pub(crate) fn eased_mix(&self, passage: &Passage, elapsed: f64) -> (f64, Option<f64>) {
        /// The speed is the mean within this fraction before and after.
        const STEP: f64 = 1.0 / 256.0;
        let Some(easing) = self.transition_of(passage).and_then(|asked| asked.easing) else {
            return (elapsed, None);
        };
        let mix = |elapsed: f64| easing.apply(elapsed).clamp(0.0, 1.0);
        let seconds = 2.0 * STEP * self.time_of(passage.frames.count()).as_f64();
        let speed = (mix(elapsed + STEP) - mix(elapsed - STEP)) / seconds;
        (mix(elapsed), Some(speed))
    }

    /// The stacking order of a transition within its list.
    pub(crate) fn order_of(&self, passage: &Passage) -> Option<Order> {
        let order = |index: usize| self.order(self.composition.elements.get(index)?);
        let (z_index, depth, _) = order(passage.from)?.max(order(passage.to)?);
        Some((
            self.transition_of(passage)?.z_index.unwrap_or(z_index),
            depth,
            None,
        ))
    }

    /// The [`View::footage_time`] that `handles` gives one side of a transition outside its own frames.
    fn footage_time(
        &self,
        element: &Element,
        frame: FrameIndex,
        handles: Option<bool>,
    ) -> Option<MediaTime> {
        let plays_on = handles?;
        let (first, last) = self.frames_of_element(element)?;
        let edge = FrameIndex(frame.0.clamp(first, last));
        let shown = if plays_on { frame } else { edge };
        (edge != frame).then(|| MediaTime::of_frame(shown, self.composition.frame_rate))
    }

    /// Both elements of a change at `frame`. `None`: nothing of them is seen.
    pub(crate) fn change(
        &self,
        passage: &Passage,
        frame: FrameIndex,
        view: View<'_>,
    ) -> Option<Placed> {
        let asked = self.transition_of(passage)?;
        let element = |index: usize| self.composition.elements.get(index);
        let (from, to) = (element(passage.from)?, element(passage.to)?);
        let order = self.order_of(passage)?;
        let at = MediaTime::of_frame(frame, self.composition.frame_rate);
        let (width, height) = self.canvas_at(from, Some(at));
        let mut whole = [0.0, 0.0, width, height];
        if let Some(parent) = self.composition.parent(from) {
            whole = self.with_overflow(parent, at, whole);
        }
        let part = view.of_rect(self.part_of(passage, whole, at)?);
        // A survey finds the elements in their own places.
        let morph = self.morph_of(passage).filter(|_| !view.is_survey);
        let moves = morph.and_then(|morph| morph::moves(self, morph, frame));
        let layer = |element| {
            let mut view = view;
            view.moves = moves.as_ref().or(view.moves);
            view.footage_time = self
                .footage_time(element, frame, asked.plays_on())
                .or(view.footage_time);
            let draw = |view: View<'_>| {
                let layer = self.layer(element, at, view)?;
                let blend = Blend::NONE;
                Some(Layer { blend, ..layer })
            };
            carried::with_covers(self, element, frame, part, view, draw).map(Box::new)
        };
        let seconds =
            |frames: u64| MediaTime::of_frame(FrameIndex(frames), self.composition.frame_rate);
        let (progress, speed) = self.eased_mix(passage, passage.progress(frame));
        let change = Change {
            transition: asked.kind,
            progress,
            speed,
            clock: Clock {
                time: seconds(frame.0 - passage.frames.start).ratio().into_raw(),
                seed: looks::seed(from, &to.common().identity, asked.kind.name),
            },
            duration: seconds(passage.frames.count()).as_f64(),
            part,
            from: layer(from),
            to: layer(to),
            blend: common_blend(from, to).unwrap_or(Blend::NONE),
        };
        let sides = [(&change.from, from), (&change.to, to)];
        let shown = sides.iter().filter(|(layer, _)| layer.is_some());
        let elements: Vec<_> = shown.map(|(_, element)| Some(element.index)).collect();
        (!elements.is_empty()).then_some(Placed {
            order,
            elements,
            node: Node::Change(change),
            smear: None,
        })
    }

    /// The part of the `whole` canvas that both elements and their covers take at rest; all of it, if that is nearly all, or
    /// if nothing of them is on it then.
    pub(super) fn part_of(&self, passage: &Passage, whole: Edges, at: MediaTime) -> Option<Rect> {
        let from = self.composition.elements.get(passage.from)?;
        let to = self.composition.elements.get(passage.to)?;
        let canvas = self.canvas_at(from, Some(at));
        let [left, top, right, bottom] = whole;
        let bounds = |element: &Element| {
            if element.captions_url().is_some()
                || element.followed().is_some()
                || !self.captions_of(element.index).is_empty()
                || self.composition.overrides(element)
            {
                // Its lines are not the same all the time.
                return Some(whole);
            }
            let visual = element.visual()?;
            let text = self.written(element, element.common().time);
            let natural = self.natural(element, self.tallest(element))?;
            let placement = layout::place(visual, canvas, natural);
            let decoration = looks::decoration(element, visual, placement.size);
            let drawn = drawn(element, text, visual, placement.size, decoration.as_ref());
            Some(placement.bounds(canvas, self.with_overflow(element, at, drawn)))
        };
        let covers = carried::of_passage(self, passage);
        let resting = covers.filter(|cover| !self.composition.overrides(cover));
        let a = resting.filter_map(&bounds).fold(bounds(from)?, both);
        let b = bounds(to)?;
        let (x, y) = (a[0].min(b[0]).max(left), a[1].min(b[1]).max(top));
        let part = Rect {
            x,
            y,
            width: a[2].max(b[2]).min(right) - x,
            height: a[3].max(b[3]).min(bottom) - y,
        };
        let is_off = part.width <= 0.0 || part.height <= 0.0;
        let is_nearly_all =
            part.width * part.height >= NEARLY_ALL * (right - left) * (bottom - top);
        Some(if is_off || is_nearly_all {
            Rect {
                x: left,
                y: top,
                width: right - left,
                height: bottom - top,
            }
        } else {
            part
        })
    }
}

/// The blend mode that both have.
pub(crate) fn common_blend(from: &Element, to: &Element) -> Option<&'static Blend> {
    let [from, to] = [from, to].map(|element| element.visual().map(super::motions::blend));
    from.filter(|_| from == to)
}
