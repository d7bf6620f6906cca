//! How pushes, slides, whips and the cube move their sides, and the covers of those.

use framelane_composition::Element;
use framelane_composition::time::MediaTime;
use framelane_types::{FrameIndex, FrameRange};
use shaders::catalogue::{Mixing, Moment};
use shaders::clock::Clock;

use super::drawn::of_rect;
use super::motion_blur::translation;
use crate::scene::{Homography, Rect};
use crate::{Passage, Timeline};

/// The side of a moving transition that an element is drawn in.
#[derive(Clone, Copy)]
struct Side<'a> {
    passage: &'a Passage,
    is_next: bool,
    /// The frames in which the element goes with it.
    frames: FrameRange,
}

impl Side<'_> {
    fn is_at(&self, frame: FrameIndex) -> bool {
        (self.frames.start..self.frames.end).contains(&frame.0)
    }

    /// Whether the element has yet to come with it, or has left with it.
    fn is_away_at(&self, frame: FrameIndex) -> bool {
        if self.is_next {
            frame.0 < self.frames.start
        } else {
            frame.0 >= self.frames.end
        }
    }
}

impl Timeline {
    /// The frame whose transitions apply at `at`. They have no motion blur, so they stand still during its exposure.
    pub(crate) fn transition_frame(&self, at: MediaTime) -> FrameIndex {
        FrameIndex(at.nearest_frame(self.composition.frame_rate))
    }

    /// The transition that is moving `element` at `at`.
    pub(crate) fn moving_transition(&self, element: &Element, at: MediaTime) -> Option<&Passage> {
        let frame = self.transition_frame(at);
        let side = self.sides(element.index).find(|side| side.is_at(frame))?;
        Some(side.passage)
    }

    /// A transition, and what it does to `element` in its parent at `at`. An element that is not shown waits where its
    /// transition starts, or stays where that ends.
    pub(crate) fn transition_move(
        &self,
        element: &Element,
        at: MediaTime,
    ) -> Option<(&Passage, Homography)> {
        if self.passages.is_empty() {
            return None;
        }
        let frame = self.transition_frame(at);
        let sides = || self.sides(element.index);
        let (side, progress) = match sides().find(|side| side.is_at(frame)) {
            Some(side) => (side, side.passage.progress(frame)),
            None if self.drawn_at(element, self.time_of(frame.0)).is_some() => return None,
            None => {
                let side = sides().find(|side| side.is_away_at(frame))?;
                (side, if side.is_next { 0.0 } else { 1.0 })
            }
        };
        Some((side.passage, self.side_move(side, progress, at)?))
    }

    fn sides(&self, element: usize) -> impl Iterator<Item = Side<'_>> {
        let passages = self.passages.iter();
        let own = passages
            .filter(move |passage| passage.touches(element))
            .map(move |passage| Side {
                passage,
                is_next: passage.to == element,
                frames: passage.frames,
            });
        let covers = self.carried.of_element(element).iter();
        let carried = covers.filter_map(move |cover| {
            let mut passages = self.passages_at(FrameIndex(cover.frames.start));
            let passage = passages.find(|passage| passage.touches(cover.side))?;
            Some(Side {
                passage,
                is_next: passage.to == cover.side,
                frames: cover.frames,
            })
        });
        own.chain(carried).filter(move |side| {
            matches!(
                self.mixing_of(side.passage),
                Some(Mixing::Shift(..) | Mixing::Faces(_))
            )
        })
    }

    fn mixing_of(&self, passage: &Passage) -> Option<Mixing> {
        self.transition_of(passage)?.kind.mixing
    }

    /// `None`: the side faces away.
    fn side_move(&self, side: Side<'_>, progress: f64, at: MediaTime) -> Option<Homography> {
        let passage = side.passage;
        let from = self.composition.elements.get(passage.from)?;
        let (width, height) = self.canvas_at(from, Some(at));
        // Without the parent's overflow, which may depend on the pose that is asked for.
        let part = self.part_of(passage, [0.0, 0.0, width, height], at)?;
        let (progress, speed) = self.eased_mix(passage, progress);
        let moment = |edges| Moment {
            progress,
            speed,
            edges,
            clock: Clock {
                time: (0, 1),
                seed: 0,
            },
            duration: self.time_of(passage.frames.count()).as_f64(),
        };
        match self.mixing_of(passage)? {
            Mixing::Shift(shift, direction) => {
                // The sides cross what their scene's zoom shows of the part, by whole pixels of the output.
                let scene = self.composition.parent(from);
                let zoom = scene.and_then(|scene| Some(self.keyframed(scene, at)?.look()?.zoom));
                let zoom = zoom.unwrap_or(1.0);
                let shown = Rect {
                    width: width.min(part.width * zoom),
                    height: height.min(part.height * zoom),
                    ..part
                };
                let view = self.output_view();
                let [left, top, right, bottom] = of_rect(view.of_rect(shown));
                let [left, top] = [left, top].map(|edge| (edge + 1e-6).floor());
                let [right, bottom] = [right, bottom].map(|edge| (edge - 1e-6).ceil());
                let shift = shift(&moment([left, top, right, bottom]), direction);
                let [x, y] = if side.is_next { shift.to } else { shift.from };
                let (x, y) = view.transform().inverse()?.apply((x.into(), y.into()));
                Some(translation((x / zoom, y / zoom)))
            }
            Mixing::Faces(faces) => {
                let faces = faces(&moment(of_rect(part)));
                let face = faces.iter().find(|face| face.is_next == side.is_next)?;
                Some(translation((-part.x, -part.y)).then(&face.map))
            }
            Mixing::Pixels(_) | Mixing::Filter(_) => None,
        }
    }
}
