//! The holds of shots that the request does not state. A shot holds only over bare background.

mod possible;

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, ElementKind, Fill};
use shaders::catalogue::Blend;

pub(crate) use self::possible::possible;
use super::covers::{self, Edge, Subject};
use super::relative::RequestedLengths;
use crate::Timeline;
use crate::data::holds::{HeldElements, Hold, Motions};
use crate::data::span::speed;
use crate::evaluating::footprint::is_captions;
use crate::evaluating::footprint::{
    Footprint, Frames, Opacity, count, covers_most, meet, overlap, shared, without,
};
use crate::evaluating::stacking::{EVERYWHERE, Kinds, Stacking};
use crate::speech::negligible_tail;

fn holds_unasked(composition: &Composition) -> bool {
    !composition.is_hosted()
        && !composition.alpha
        && composition.output_format.facts().holds != Holds::Sound
}

fn can_hold(element: &Element) -> bool {
    !element.refuses_hold() && !element.is_reflowed()
}

fn has_duration(element: &Element) -> bool {
    element.common().stated.has("duration")
}

/// Whether an element ends only because its source, its content or its list does.
fn is_open_ended(requested: &RequestedLengths, element: &Element) -> bool {
    !has_duration(element) || requested.is_open(element)
}

/// Where a video would end if its source were long enough.
fn stated_end(element: &Element) -> Option<MediaTime> {
    let ElementKind::Video(video) = &element.kind else {
        return None;
    };
    let clip = &video.clip;
    let trimmed = clip
        .out_point
        .filter(|_| !element.has_cuts() && !element.has_speed_ramp())
        .map(|out_point| MediaTime::from((out_point - clip.in_point).ratio() / speed(clip)));
    Some(video.common.time + video.common.duration.or(trimmed)?)
}

/// The video that is below all else and in no sequence, if it has a `duration`. The output lasts at least until that ends.
pub(super) fn lone_clip(timeline: &Timeline) -> Option<(&Element, MediaTime)> {
    let composition = &timeline.composition;
    holds_unasked(composition).then_some(())?;
    let mut list = None;
    loop {
        let children = composition.children(list).filter(|child| {
            child.is_visible()
                && child.visual().is_some()
                && !child.is_mask()
                && !child.has_backdrop()
        });
        let lowest = children.clone().min_by_key(|child| timeline.order(child))?;
        let (start, end) = timeline
            .own_span(lowest)
            .filter(|_| timeline.is_timed(lowest))?;
        let mut shots = children.filter(|child| child.look().is_some() && child.flex().is_none());
        if !can_hold(lowest) || !shots.all(|shot| (start..end).contains(&shot.common().time)) {
            return None;
        }
        match &lowest.kind {
            ElementKind::Video(video) => return Some((lowest, start + video.common.duration?)),
            ElementKind::Scene(_) if !has_duration(lowest) => list = Some(lowest.index),
            _ => return None,
        }
    }
}

/// The timeline's holds, and those of the clips whose source ends before their `duration` or `out_point`.
pub(crate) fn to_stated_ends(
    timeline: &Timeline,
    requested: &RequestedLengths,
    output_end: MediaTime,
) -> HeldElements {
    let composition = &timeline.composition;
    let mut held = timeline.holds.clone();
    let lone = lone_clip(timeline).map(|(clip, _)| clip.index);
    let wanted = |clip: &Element| {
        let mut end = stated_end(clip).filter(|_| can_hold(clip))?.min(output_end);
        if lone != Some(clip.index) {
            end = end.min(list_end(timeline, clip.common().parent, output_end));
        }
        let (_, played_end) = timeline.held_span(clip)?;
        (timeline.frame_from(played_end) < timeline.frame_from(end)).then_some((clip.index, end))
    };
    let short = Vec::from_iter(composition.elements.iter().filter_map(wanted));
    if short.is_empty() || !holds_unasked(composition) {
        return held;
    }
    let stacking = Stacking::of(timeline);
    for (index, end) in short {
        let Some(clip) = stacking.at(index) else {
            continue;
        };
        // A shot that takes over from above keeps its cut.
        let frames = clip.frames.end..timeline.frame_from(end);
        let upper = stacking.near(Kinds::FOOTAGE, clip.reach, &frames, stacking.above(clip));
        let upper =
            upper.filter(|shot| shot.opacity == Opacity::Opaque && covers_most(shot.ink, clip.ink));
        if without(&[frames], upper.map(|shot| shot.frames.clone())).is_empty() {
            continue;
        }
        if let Some(hold) = hold(&stacking, clip, end, Voice::Silent) {
            // The scenes of a lone clip hold too, from the innermost.
            let keeps = |child: &Element| child.index == index || is_open_ended(requested, child);
            let scenes = composition.ancestors(clip.element);
            for part in [clip.element].into_iter().chain(scenes) {
                let scene_end = list_end(timeline, part.common().parent, output_end);
                let until = hold.until.min(scene_end);
                held.extend_with(timeline, part, Hold { until, ..hold }, keeps);
            }
        }
    }
    held
}

/// The end of the scene with this index, or of the output.
fn list_end(timeline: &Timeline, list: Option<usize>, output_end: MediaTime) -> MediaTime {
    let scene = list.and_then(|index| timeline.composition.elements.get(index));
    let end = scene.and_then(|scene| timeline.holds.shown_until(timeline, scene));
    end.map_or(output_end, |end| end.min(output_end))
}

/// The timeline's holds, and those of the shots that end before their scene or the output does.
pub(crate) fn to_list_ends(
    timeline: &Timeline,
    requested: &RequestedLengths,
    output_end: MediaTime,
) -> HeldElements {
    let composition = &timeline.composition;
    let mut held = timeline.holds.clone();
    let ends_early = |element: &Element| {
        let end = list_end(timeline, element.common().parent, output_end);
        let span = timeline.held_span(element);
        !has_duration(element) && element.look().is_some() && span.is_some_and(|span| span.1 < end)
    };
    if !holds_unasked(composition)
        || timeline.voices.is_empty() && !composition.elements.iter().any(ends_early)
    {
        return held;
    }
    let stacking = Stacking::of(timeline);
    let mut survey = Survey::new(&stacking, requested);
    // The children of a box that lasts until the end count as elements of the list around it.
    let mut lists = BTreeMap::<Option<usize>, Vec<&Footprint<'_>>>::new();
    for footprint in stacking.all().iter().filter(|one| !one.own.is_empty()) {
        let mut scenes = composition.ancestors(footprint.element);
        let list = scenes.find(|scene| scene.flex().is_none() || !requested.is_open(scene));
        lists
            .entry(list.map(|scene| scene.index))
            .or_default()
            .push(footprint);
    }
    let mut holds = Vec::new();
    for (list, members) in &lists {
        holds.extend(survey.holds(*list, members, list_end(timeline, *list, output_end)));
    }
    // Inner lists first: a scene holds what its last frame shows, held shots included.
    for Shot {
        element,
        hold,
        voice,
    } in holds.into_iter().rev()
    {
        let keeps = |child: &Element| voice != Voice::Silent || is_open_ended(requested, child);
        held.extend_with(timeline, element, hold, keeps);
    }
    held
}

/// What is heard after a shot.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Voice {
    Silent,
    Plays,
    /// A voice outlasts all that has an end of its own in the shot's list.
    PlaysOn,
}

/// An element that holds, and why it may.
#[derive(Clone, Copy)]
struct Shot<'a> {
    element: &'a Element,
    hold: Hold,
    voice: Voice,
}

/// What an element does for the frame of its list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Overlay,
    /// It fills the frame.
    Shot,
    /// The same, and it ends only because its source does.
    OpenShot,
}

struct Survey<'a> {
    stacking: &'a Stacking<'a>,
    requested: &'a RequestedLengths,
    /// By rank.
    roles: Vec<Role>,
    /// The frames in which each voice may say a word.
    voices: Vec<Frames>,
    /// The end of the last voice in each list, or in the scenes of that.
    voice_ends: BTreeMap<Option<usize>, u64>,
    /// The scenes that are the last shot under a voice that plays on.
    last_scenes: BTreeSet<usize>,
}

impl<'a> Survey<'a> {
    fn new(stacking: &'a Stacking<'a>, requested: &'a RequestedLengths) -> Self {
        let timeline = stacking.timeline;
        let composition = &timeline.composition;
        let mut voices = Vec::new();
        let mut voice_ends = BTreeMap::new();
        for voice in timeline
            .voices
            .iter()
            .filter_map(|index| composition.elements.get(*index))
        {
            let Some((start, end)) = timeline.span(voice) else {
                continue;
            };
            let end = timeline.cut_end(voice).map_or(end, |cut| cut.min(end));
            let end = timeline.frame_from((end - negligible_tail()).max(start));
            voices.push(timeline.frame_from(start)..end);
            let scenes = composition.ancestors(voice).map(|scene| Some(scene.index));
            for list in scenes.chain([None]) {
                let latest = voice_ends.entry(list).or_insert(end);
                *latest = end.max(*latest);
            }
        }
        Self {
            stacking,
            requested,
            roles: roles(stacking),
            voices,
            voice_ends,
            last_scenes: BTreeSet::new(),
        }
    }

    /// The holds among the `members` of a list that lasts until `end`. A scene precedes the lists in it.
    fn holds(
        &mut self,
        list: Option<usize>,
        members: &[&'a Footprint<'a>],
        end: MediaTime,
    ) -> Vec<Shot<'a>> {
        let stacking = self.stacking;
        let end_frame = stacking.timeline.frame_from(end);
        let is_shot = |one: &Footprint<'_>| {
            let is_background = is_colour_card(stacking, one) && one.frames.end >= end_frame;
            self.roles[one.rank()] != Role::Overlay
                && one.element.common().parent == list
                && !is_background
        };
        let shots = ending_last(members, is_shot);
        let has_own_end = |one: &Footprint<'_>| {
            let mut parts = stacking.parts(one).iter();
            !self.requested.is_open(one.element)
                && parts.any(|part| stacking.is(part, Kinds::DRAWN) && !is_captions(part.element))
        };
        let last = ending_last(members, has_own_end);
        let is_last_scene = list.is_some_and(|scene| self.last_scenes.contains(&scene));
        let voice_end = if is_last_scene {
            Some(end_frame)
        } else {
            self.voice_ends.get(&list).copied()
        };
        let plays_on = voice_end.is_some_and(|voice| last.iter().all(|one| one.frames.end < voice));
        if plays_on {
            self.last_scenes
                .extend(shots.iter().map(|shot| shot.element.index));
        }
        let is_filled = shots.iter().any(|shot| shot.frames.end >= end_frame);
        if is_filled || !shots.iter().all(|shot| can_hold(shot.element)) {
            return Vec::new();
        }
        let held = |one: &'a Footprint<'a>, voice| {
            let hold = hold(stacking, one, end, voice)?;
            Some(Shot {
                element: one.element,
                hold,
                voice,
            })
        };
        // A background image is meant to be seen.
        let is_bare = stacking.timeline.background.is_none() || list.is_some();
        let of_shot = |shot: &&'a Footprint<'a>| {
            let gap = shot.frames.end..end_frame;
            let voice = match self.voices.iter().any(|voice| overlap(voice, &gap)) {
                _ if plays_on => Voice::PlaysOn,
                true => Voice::Plays,
                false => Voice::Silent,
            };
            let may_hold =
                voice != Voice::Silent || is_bare && self.roles[shot.rank()] == Role::OpenShot;
            (may_hold && (plays_on || !self.has_end_card(shot, &gap))).then_some(())?;
            held(shot, voice)
        };
        let mut holds = Vec::from_iter(shots.iter().filter_map(of_shot));
        let is_running = |one: &&Footprint<'_>| {
            matches!(
                one.element.kind,
                ElementKind::Video(_) | ElementKind::Waveform(_)
            ) && one.frames.end >= end_frame
        };
        if plays_on
            && !holds.iter().any(|shot| shot.hold.until == end)
            && !members.iter().any(is_running)
        {
            let last = last.into_iter().filter(|one| can_hold(one.element));
            holds.extend(last.filter_map(|one| held(one, Voice::PlaysOn)));
        }
        // The title on a colour card is a part of that.
        for shot in holds.clone() {
            let card = stacking
                .get(shot.element)
                .filter(|card| is_colour_card(stacking, card));
            let texts = card
                .into_iter()
                .flat_map(|card| covers::texts_ending_with(stacking, card));
            holds.extend(texts.map(|text| Shot {
                element: text.element,
                ..shot
            }));
        }
        holds
    }

    /// Whether the `gap` after a shot has content of its own. That may start up to a second earlier.
    fn has_end_card(&self, shot: &Footprint<'_>, gap: &Frames) -> bool {
        let stacking = self.stacking;
        let second = stacking.timeline.frame_from(MediaTime::new(1, 1));
        let mut near = stacking.near(Kinds::DRAWN, EVERYWHERE, gap, 0..stacking.all().len());
        near.any(|title| {
            let own = &title.own;
            (self.roles[title.rank()] == Role::Overlay || is_colour_card(stacking, title))
                && !is_captions(title.element)
                && own.start > shot.frames.start
                && own.start + second >= gap.start
                && gap.contains(&own.start.midpoint(own.end))
        })
    }
}

/// Those among the `members` that count, and share the latest end.
fn ending_last<'a>(
    members: &[&'a Footprint<'a>],
    counts: impl Fn(&Footprint<'_>) -> bool,
) -> Vec<&'a Footprint<'a>> {
    let mut last = Vec::from_iter(members.iter().copied().filter(|one| counts(one)));
    let end = last.iter().map(|one| one.frames.end).max();
    last.retain(|one| Some(one.frames.end) == end);
    last
}

/// Whether it is an opaque shape that fills the frame.
fn is_colour_card(stacking: &Stacking<'_>, footprint: &Footprint<'_>) -> bool {
    let ElementKind::Shape(shape) = &footprint.element.kind else {
        return false;
    };
    !matches!(shape.fill, Fill::Solid(color) if color.a < u8::MAX)
        && is_solid(footprint.element)
        && stacking.timeline.fills_canvas(footprint.element)
}

fn is_solid(element: &Element) -> bool {
    let visual = element.visual();
    visual.is_some_and(|visual| visual.opacity >= 1.0 && visual.blend_mode == Blend::NONE)
}

/// The role of each footprint.
fn roles(stacking: &Stacking<'_>) -> Vec<Role> {
    let timeline = stacking.timeline;
    let mut roles = vec![Role::Overlay; stacking.all().len()];
    // The elements of a scene follow it, and have passed their roles on to it.
    for footprint in stacking.all().iter().rev() {
        let element = footprint.element;
        let of_children = roles[footprint.rank()];
        let mut role = match (&element.kind, footprint.opacity) {
            _ if !timeline.fills_canvas(element) || !is_solid(element) => Role::Overlay,
            (ElementKind::Video(_), Opacity::Opaque) => Role::OpenShot,
            (ElementKind::Image(_), Opacity::Opaque) => Role::Shot,
            (ElementKind::Image(_), Opacity::Unknown) if !is_over_shot(stacking, footprint) => {
                Role::Shot
            }
            (ElementKind::Shape(_), _) if is_colour_card(stacking, footprint) => Role::Shot,
            (ElementKind::Scene(scene), _) if scene.background_color.a == u8::MAX => {
                of_children.max(Role::Shot)
            }
            (ElementKind::Scene(_), _) => of_children,
            _ => Role::Overlay,
        };
        if has_duration(element) || covers::has_exit(timeline, element) {
            role = role.min(Role::Shot);
        }
        roles[footprint.rank()] = role;
        if let Some(scene) = stacking.ancestors(footprint).next() {
            let is_last = footprint.frames.end == scene.frames.end;
            let passed = if is_last { role } else { role.min(Role::Shot) };
            roles[scene.rank()] = roles[scene.rank()].max(passed);
        }
    }
    roles
}

/// Whether an image is over full-frame footage for half the time of either, as a frame or a watermark is.
fn is_over_shot(stacking: &Stacking<'_>, image: &Footprint<'_>) -> bool {
    let mut below = stacking.near(Kinds::FOOTAGE, image.reach, &image.frames, 0..image.rank());
    below.any(|shot| {
        let together = shared(&image.frames, &shot.frames).map_or(0, |frames| count(&frames));
        2 * together > count(&image.frames).min(count(&shot.frames))
            && stacking.timeline.fills_canvas(shot.element)
    })
}

/// The hold of `shot` until `end`, or until it or its covers would hide something. `None`: they would from the start.
fn hold(
    stacking: &Stacking<'_>,
    shot: &Footprint<'_>,
    end: MediaTime,
    voice: Voice,
) -> Option<Hold> {
    let timeline = stacking.timeline;
    let frames = shot.frames.end..timeline.frame_from(end);
    let frame = frames.start.checked_sub(1).filter(|_| !frames.is_empty())?;
    // The shots of a scene may be held until its last frame.
    let edges = match shot.element.scene() {
        Some(_) => stacking.hull(shot, Kinds::DRAWN, &shot.frames)?,
        None => shot.reach_at(timeline, frame),
    };
    let is_opaque = |scene: &&Footprint<'_>| {
        let scene = scene.element.scene();
        scene.is_some_and(|scene| scene.background_color.a == u8::MAX)
    };
    let floor = stacking
        .ancestors(shot)
        .find(is_opaque)
        .map_or(0, Footprint::rank);
    let is_background = |lower: &Footprint<'_>| {
        shot.is_part_of(lower) || voice != Voice::Silent && is_colour_card(stacking, lower)
    };
    let mut limit = frames.end;
    for lower in stacking.near(Kinds::DRAWN, edges, &frames, floor..shot.rank()) {
        if overlap(&lower.frames, &frames)
            && (lower.travels || meet(lower.reach, edges))
            && !is_background(lower)
        {
            limit = limit.min(lower.frames.start);
            (limit > frames.start).then_some(())?;
        }
    }
    if voice == Voice::Silent {
        let subject = Subject {
            footprint: shot,
            edges,
            edge: Edge::Last,
            frame,
            shown: frames.clone(),
        };
        limit = limit.min(first_frame_hidden_by_covers(stacking, &subject, end).unwrap_or(limit));
    }
    (limit > frames.start).then(|| Hold {
        until: if limit < frames.end {
            timeline.time_of(limit)
        } else {
            end
        },
        motions: Motions::Stretched,
    })
}

/// The start of the first element that the covers of `subject` would hide if they stayed until `end`.
fn first_frame_hidden_by_covers(
    stacking: &Stacking<'_>,
    subject: &Subject<'_>,
    end: MediaTime,
) -> Option<u64> {
    let covers = covers::of(stacking, subject);
    let staying = covers::staying(stacking, subject.footprint, covers, end);
    let hidden = staying.into_iter().flat_map(|(cover, until)| {
        let frames = cover.frames.end..stacking.timeline.frame_from(until);
        let edges = stacking
            .hull(cover, Kinds::DRAWN, &cover.frames)
            .unwrap_or_default();
        let between = subject.footprint.parts.end..cover.rank();
        let near = stacking.near(Kinds::DRAWN, edges, &frames, between);
        near.filter(move |later| {
            frames.contains(&later.frames.start) && covers_most(edges, later.ink)
        })
    });
    hidden.map(|later| later.frames.start).min()
}

#[cfg(test)]
mod tests;
