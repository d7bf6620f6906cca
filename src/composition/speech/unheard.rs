//! Speech that need not be synthesised, because it starts after the output's end whatever the sources' lengths are.

use std::collections::BTreeSet;

use framelane_types::FrameIndex;

use crate::time::MediaTime;
use crate::timing_order::{Unknown, dependencies, timing_order};
use crate::{Composition, Element, ElementKind};

impl Composition {
    /// The URLs of the utterances that the output neither plays nor takes a time from.
    pub fn unheard_speech(&self) -> BTreeSet<&str> {
        let Some(end) = self.utterances().next().and_then(|_| latest_end(self)) else {
            return BTreeSet::new();
        };
        let needed = needed_times(self, end);
        let mut heard = BTreeSet::new();
        let mut unheard = BTreeSet::new();
        for (element, _) in self.utterances() {
            // Trim points and cuts are checked against the real length.
            let is_trimmed = element.clip().is_some_and(|clip| {
                clip.in_point > MediaTime::ZERO
                    || clip.out_point.is_some()
                    || clip.cut_field().is_some()
            });
            let url = element.kind.source().map(|(url, _)| url);
            if is_trimmed || needed.contains(&Unknown::Duration(element.index)) {
                heard.extend(url);
            } else {
                unheard.extend(url);
            }
        }
        &unheard - &heard
    }
}

/// The time from which a start has no effect. `None`: it depends on the sources.
fn latest_end(composition: &Composition) -> Option<MediaTime> {
    let rate = composition.frame_rate;
    let duration = composition.duration.or_else(|| derived_end(composition))?;
    // A transition shows the next scene before it starts.
    let scenes = composition.elements.iter().filter_map(Element::scene);
    let transitions = scenes
        .flat_map(|scene| &scene.transitions)
        .chain(&composition.transitions);
    let lead = transitions.map(|transition| transition.duration).max();
    let end = MediaTime::of_frame(FrameIndex(duration.frame_count(rate)), rate);
    Some(end + lead.unwrap_or(MediaTime::ZERO))
}

/// The end of an output without `duration`, if all elements that decide it have absolute times.
fn derived_end(composition: &Composition) -> Option<MediaTime> {
    if !composition.possible_voices().is_empty() {
        return None;
    }
    let mut end = None;
    for element in composition
        .timed_children(None)
        .into_iter()
        .filter(|element| element.is_visible())
    {
        if element.visual().is_none() && element.clip()?.out_point.is_none() {
            continue;
        }
        element.visual().filter(|_| !element.has_relative_start())?;
        end = end.max(Some(element.common().time + element.common().duration?));
    }
    end.filter(|_| composition.relative_end.is_none())
}

/// A lower bound of each element's start.
fn earliest_starts(composition: &Composition) -> Vec<MediaTime> {
    let elements = &composition.elements;
    let mut starts: Vec<MediaTime> = elements
        .iter()
        .map(|element| element.common().time)
        .collect();
    for unknown in timing_order(composition).unwrap_or_default() {
        let Unknown::Start(index) = unknown else {
            continue;
        };
        let element = &elements[index];
        let common = element.common();
        let origin = common
            .parent
            .map_or(MediaTime::ZERO, |parent| starts[parent]);
        let time = common.relative_time.as_ref();
        let offset = MediaTime::from_f64(time.map_or(0.0, |time| time.offset));
        let with = time.and_then(|time| composition.element(time.with.as_ref()?));
        let after = match time {
            Some(time) => time.after.as_ref().and_then(|id| composition.element(id)),
            None => element
                .scene()
                .and_then(|scene| elements.get(scene.follows?)),
        };
        let start = match (with, after) {
            (Some(other), _) => starts[other.index] + offset,
            (None, Some(other)) => {
                // A clip may be shorter than its `duration`.
                let length = other.common().duration.filter(|_| other.clip().is_none());
                let start = starts[other.index] + length.unwrap_or(MediaTime::ZERO) + offset;
                start.min(start.on_frame(composition.frame_rate))
            }
            (None, None) => origin + common.time,
        };
        starts[index] = start.max(origin);
    }
    starts
}

/// The starts and durations of the elements that may start before `end` or that those listen to, and all that they depend on.
fn needed_times(composition: &Composition, end: MediaTime) -> BTreeSet<Unknown> {
    let starts = earliest_starts(composition);
    let dependencies = dependencies(composition);
    let times = |element: &Element| {
        [
            Unknown::Start(element.index),
            Unknown::Duration(element.index),
        ]
    };
    // Captions show nothing before their clip starts, but in a box they take space.
    let is_early = |element: &&Element| {
        let is_in_box = composition
            .parent(element)
            .is_some_and(|parent| parent.flex().is_some());
        let clip = element
            .followed()
            .filter(|_| !is_in_box)
            .and_then(|id| composition.element(id));
        starts[element.index] < end && clip.is_none_or(|clip| starts[clip.index] < end)
    };
    let early = composition.elements.iter().filter(is_early);
    let mut pending: Vec<Unknown> = early.flat_map(times).collect();
    let mut needed = BTreeSet::new();
    while let Some(time) = pending.pop() {
        if !needed.insert(time) {
            continue;
        }
        pending.extend(dependencies.get(&time).into_iter().flatten());
        if let Unknown::Duration(index) = time {
            let clips = listened_to(&composition.elements[index]);
            pending.extend(
                clips
                    .into_iter()
                    .filter_map(|id| composition.element(id))
                    .flat_map(times),
            );
        }
    }
    needed
}

/// The IDs of the clips whose audio an element shows, follows or ducks under.
fn listened_to(element: &Element) -> Vec<&str> {
    let mut ids = Vec::from_iter(element.followed());
    if let ElementKind::Waveform(waveform) = &element.kind {
        ids.push(&waveform.audio_source);
    }
    if let Some(clip) = element.clip() {
        ids.extend(clip.follow.as_deref());
        ids.extend(
            clip.duck
                .iter()
                .flat_map(|duck| &duck.under)
                .map(String::as_str),
        );
    }
    ids
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::{Json, Limits, validate};

    fn voice(id: &str, time: &Value) -> Value {
        json!({"type": "audio", "id": id, "time": time, "speech": {"text": id.trim_end_matches('2')}})
    }

    #[test]
    fn speech_is_unheard_if_it_is_late_and_no_time_depends_on_it() {
        let early = voice("a", &json!(0));
        let late = voice("b", &json!(5));
        let title = |duration: Value| json!({"type": "text", "text": "x", "duration": duration});
        let scene =
            |id| json!({"type": "scene", "duration": 5, "elements": [voice(id, &json!(0))]});
        for (composition, expected) in [
            (json!({"duration": 5, "elements": [early, late]}), "b"),
            (
                json!({"duration": 5, "elements": [late, {"type": "text", "transcript_source": "b"}]}),
                "b",
            ),
            (json!({"duration": 5.1, "elements": [early, late]}), ""),
            (json!({"elements": [early, late]}), ""),
            (json!({"elements": [title(json!(4)), late]}), ""),
            (
                json!({"output_format": "gif", "elements": [title(json!(4)), late]}),
                "b",
            ),
            (
                json!({"duration": {"until": "b"}, "elements": [title(json!(4)), late]}),
                "",
            ),
            (
                json!({"duration": 5, "elements": [title(json!({"of": "b"})), late]}),
                "",
            ),
            (
                json!({"duration": 5, "elements": [late, voice("c", &json!({"after": "b"}))]}),
                "bc",
            ),
            (
                json!({"duration": 5, "elements": [late, voice("c", &json!({"after": "b", "offset": -2}))]}),
                "",
            ),
            (
                json!({"duration": 5, "elements": [early, voice("c", &json!({"after": "a"}))]}),
                "",
            ),
            (
                json!({"duration": 5, "elements": [early, voice("a2", &json!(9))]}),
                "",
            ),
            (
                json!({"duration": 5, "elements": [scene("a"), scene("b"), scene("c")]}),
                "bc",
            ),
            (
                json!({"duration": 5, "elements": [{"type": "scene", "elements": [early, late]}]}),
                "",
            ),
        ] {
            let json = Json::parse(composition.to_string().as_bytes()).unwrap();
            let (valid, _) = validate(&json, &Limits::default()).unwrap();
            let unheard = valid.unheard_speech().into_iter();
            let mut texts =
                Vec::from_iter(unheard.map(|url| &*valid.utterance_at(url).unwrap().text));
            texts.sort_unstable();
            assert_eq!(texts.concat(), expected, "{composition}");
        }
    }
}
