//! Media that an output would show or play, but its source does not give.

use std::collections::BTreeMap;
use std::ops::Range;

use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;
use framelane_composition::{
    Clip, Composition, Element, ElementKind, RelativeDuration, Warning, WarningCode,
};

use crate::data::cuts::Span;
use crate::data::cuts::without;
use crate::data::span::rounding_gap;
use crate::resolving::cuts::listed_holes;
use crate::{MediaInfo, Timeline};

/// The seconds of the output that a truncated source may lack.
const MAX_MISSING: f64 = 0.5;

/// The elements with a stated `duration` by index, and the output as `None`. Each has the ID that it lasts until, if any.
pub(crate) struct StatedEnds(BTreeMap<Option<usize>, Option<String>>);

impl StatedEnds {
    /// Those of a composition whose times are not resolved yet.
    pub(crate) fn of(composition: &Composition) -> Self {
        let mut ends = BTreeMap::new();
        let until = composition
            .relative_end
            .as_ref()
            .map(|end| end.until.clone());
        if composition.duration.is_some() || until.is_some() {
            ends.insert(None, until);
        }
        for element in &composition.elements {
            let common = element.common();
            let until = match &common.relative_duration {
                Some(RelativeDuration::Until(end)) => Some(end.until.clone()),
                _ => None,
            };
            ends.extend(
                common
                    .stated
                    .has("duration")
                    .then_some((Some(element.index), until)),
            );
        }
        Self(ends)
    }
}

impl Timeline {
    /// The failures of all clips, once the output's window is known.
    pub(crate) fn losses(&self, stated: &StatedEnds) -> Vec<Warning> {
        let mut warnings = Vec::new();
        for element in self
            .composition
            .elements
            .iter()
            .filter(|one| one.is_visible())
        {
            if let Some((clip, (_, info))) = element.clip().zip(self.source_of(element.index)) {
                warnings.extend(self.incomplete_source(element, clip, info, stated));
                warnings.extend(self.undecodable_audio(element, clip, info));
            }
        }
        warnings
    }

    /// The failure of a clip that would play what its truncated source lacks.
    fn incomplete_source(
        &self,
        element: &Element,
        clip: &Clip,
        info: &MediaInfo,
        stated: &StatedEnds,
    ) -> Option<Warning> {
        let shows = self.composition.output_format.facts().holds != Holds::Sound;
        let video = info
            .video
            .as_ref()
            .filter(|_| shows && element.visual().is_some());
        let audio = info.sound(clip.audio_track.as_ref());
        let audio = audio.filter(|_| self.plays_audio(element));
        let tracks = [
            ("video", video.map(|video| video.track)),
            ("audio", audio.map(|audio| audio.track)),
        ];
        tracks.into_iter().find_map(|(medium, track)| {
            let (from, to) = info.missing(track?)?;
            let (from, to) = (MediaTime::from_nanos(from), MediaTime::from_nanos(to));
            let seconds = self.time_lost(element, clip, (from, to), stated)?.as_f64();
            (seconds > MAX_MISSING).then(|| {
                let message = format!(
                    "the file is truncated: its {medium} ends at {:.1} s of the {:.1} s that it states, so {seconds:.1} s \
                     of this element are missing; replace the file, or set out_point",
                    from.as_f64(),
                    to.as_f64(),
                );
                Warning::of(element.path(), WarningCode::SourceIncomplete, message)
            })
        })
    }

    /// The failure of an audible video whose audio tracks all cannot be decoded.
    fn undecodable_audio(
        &self,
        element: &Element,
        clip: &Clip,
        info: &MediaInfo,
    ) -> Option<Warning> {
        let length = self.played_length(element, clip)?;
        let is_silenced = info.sounds.is_empty()
            && self.plays_audio(element)
            && !self.audible_parts(element, clip, length).is_empty();
        let mut notices = info.notices.iter().filter(|_| is_silenced);
        let refusal = notices.find(|one| one.code == WarningCode::CodecUnsupported.as_str())?;
        let message = format!("{}; transcode the audio, or set muted", refusal.message);
        Some(Warning::of(
            element.path(),
            WarningCode::AudioUndecodable,
            message,
        ))
    }

    /// The frames of the output that are within an element's time.
    pub fn output_frames(&self, element: &Element) -> Option<Range<u64>> {
        let (first, last) = self.frames_of_element(element)?;
        let end = (last + 1).saturating_sub(self.first).min(self.frames);
        let frames = first.saturating_sub(self.first)..end;
        (element.is_visible() && !frames.is_empty()).then_some(frames)
    }

    /// Whether another element shows the source of a cutout, with its background, at the same time.
    pub fn has_uncut_copy(&self, cutout: &Element) -> bool {
        let digest =
            |element: &Element| Some(self.sources[self.source_of(element.index)?.0].digest);
        let own = self.output_frames(cutout).unwrap_or_default();
        let overlaps = |other: Range<u64>| other.start < own.end && own.start < other.end;
        self.composition.elements.iter().any(|other| {
            other.visual().is_some()
                && !other.removes_background()
                && digest(other) == digest(cutout)
                && self.output_frames(other).is_some_and(overlaps)
        })
    }

    fn plays_audio(&self, element: &Element) -> bool {
        self.composition.output_format.facts().sound.is_some()
            && self.gain(element) > 0.0
            && frozen_at(element).is_none()
    }

    /// The output time in which a clip would play the `missing` source time, if its source were whole.
    fn time_lost(
        &self,
        element: &Element,
        clip: &Clip,
        missing: Span,
        stated: &StatedEnds,
    ) -> Option<MediaTime> {
        let (start, end) = self.span(element)?;
        if let Some(moment) = frozen_at(element) {
            return (missing.0 < moment)
                .then(|| (end - start).min(moment.min(missing.1) - missing.0));
        }
        let from = missing.0.max(clip.in_point);
        let to = clip.out_point.map_or(missing.1, |out| out.min(missing.1));
        let wanted = without(&[(from, to.max(from))], listed_holes(clip));
        let lost = wanted
            .iter()
            .fold(MediaTime::ZERO, |sum, (from, to)| sum + (*to - *from));
        let before = (self.cut(element, from) - self.in_point(element, clip)).max(MediaTime::ZERO);
        let [first, last] =
            [before, before + lost].map(|played| start + self.elapsed(element, clip, played));
        let limit = self.fixed_end(element, end, stated);
        Some(limit.map_or(last, |limit| last.min(limit)) - first)
    }

    /// The time at which a clip that now ends at `end` would be cut off, however long its source were.
    fn fixed_end(
        &self,
        element: &Element,
        end: MediaTime,
        stated: &StatedEnds,
    ) -> Option<MediaTime> {
        let is_fixed = |index| {
            let until = stated.0.get(&index);
            until.is_some_and(|id| id.is_none() || *id != element.common().id)
        };
        // A video lengthens its scene and the output. Audio does so only where it is what ends them.
        let limit = |is_fixed: bool, outer: MediaTime| {
            let ends_it = (end - rounding_gap()..=end + self.time_of(1)).contains(&outer);
            (is_fixed || element.visual().is_none() && !ends_it).then_some(outer)
        };
        let scenes = self.composition.ancestors(element);
        let scenes =
            scenes.filter_map(|scene| limit(is_fixed(Some(scene.index)), self.span(scene)?.1));
        let is_excerpt = self.first + self.frames <= self.last;
        let output = limit(is_excerpt || is_fixed(None), self.window().end);
        let common = element.common();
        let duration = common.duration.filter(|_| is_fixed(Some(element.index)));
        let own = duration.map(|duration| common.time + duration);
        scenes.chain(output).chain(own).min()
    }
}

fn frozen_at(element: &Element) -> Option<MediaTime> {
    match &element.kind {
        ElementKind::Video(video) => video.freeze_at,
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::Notice;
    use crate::testing::{frames, try_resolve, video, with_sound};
    use crate::tests::scene_tests::with;

    const SECOND: i64 = 1_000_000_000;

    /// Whether `code` fails a request with these `fields`, whose first element is a video with `own` ones.
    fn fails(code: &str, source: &MediaInfo, own: &Value, fields: &Value) -> bool {
        let clip = json!({"type": "video", "source_url": "http://a.example/a.mp4"});
        let mut elements = vec![with(clip, own.clone())];
        let mut fields = fields.clone();
        if let Some(scene) = fields.as_object_mut().unwrap().remove("scene") {
            elements = vec![with(json!({"type": "scene", "elements": elements}), scene)];
        }
        if let Some(seconds) = fields.as_object_mut().unwrap().remove("title") {
            elements.push(json!({"type": "text", "text": "a", "duration": seconds}));
        }
        let body = with(
            json!({"width": 64, "height": 36, "elements": elements}),
            fields,
        );
        let (timeline, mut warnings) = try_resolve(&body, vec![source.clone()]).unwrap();
        timeline.judge(&mut warnings);
        warnings.iter().any(|one| one.code == code && one.fails)
    }

    /// It has 5 s, of the 10 s that it states for the video, the audio, or both.
    fn truncated(has_video: bool, has_audio: bool) -> MediaInfo {
        let mut info = with_sound(video(64, 36, frames(0, 30, 150)), 5);
        info.sounds[0].track = 1;
        for (track, is_whole) in [(0, has_video), (1, has_audio)] {
            let notice = Notice::missing(track, 5 * SECOND, 10 * SECOND);
            info.notices.extend((!is_whole).then_some(notice));
        }
        info
    }

    #[test]
    fn a_truncated_source_fails_if_over_half_a_second_would_play() {
        let range = |start, end| json!([{"start": start, "end": end}]);
        let music = || json!({"type": "audio"});
        let mut wrong = Vec::new();
        for (own, fields, expected) in [
            (json!({}), json!({}), true),
            (json!({}), json!({"dialect": "hosted"}), true),
            (json!({}), json!({"allow": ["source_incomplete"]}), false),
            (json!({}), json!({"title": 5.2}), true),
            (json!({"out_point": 5.4}), json!({}), false),
            (json!({"out_point": 5.6}), json!({}), true),
            (json!({"out_point": 5.6, "speed": 2}), json!({}), false),
            (json!({"in_point": 2, "duration": 3.4}), json!({}), false),
            (json!({"in_point": 2, "duration": 3.6}), json!({}), true),
            (json!({"in_point": 6, "out_point": 8}), json!({}), true),
            (json!({"loop": true, "duration": 8}), json!({}), true),
            (json!({"freeze_at": 4, "duration": 8}), json!({}), false),
            (json!({"freeze_at": 7, "duration": 2}), json!({}), true),
            (json!({"keep": range(1, 4)}), json!({}), false),
            (json!({"keep": range(1, 7)}), json!({}), true),
            (json!({"remove": range(4, 10)}), json!({}), false),
            (json!({"remove": range(1, 2)}), json!({}), true),
            (json!({}), json!({"duration": 5.4}), false),
            (json!({}), json!({"duration": 6}), true),
            (json!({}), json!({"window": {"to": 3}}), false),
            (json!({}), json!({"output_format": "png"}), false),
            (json!({}), json!({"scene": {}}), true),
            (
                json!({"id": "a"}),
                json!({"duration": {"until": "a"}}),
                true,
            ),
            (json!({}), json!({"scene": {"duration": 5}}), false),
            (music(), json!({"output_format": "wav"}), true),
            (music(), json!({"title": 3}), false),
            (music(), json!({"title": 5.2}), false),
            (music(), json!({"title": 8}), true),
        ] {
            if fails("source_incomplete", &truncated(false, false), &own, &fields) != expected {
                wrong.push(format!("{own} in {fields}"));
            }
        }
        assert_eq!(wrong, [""; 0]);
    }

    #[test]
    fn only_tracks_that_play_count() {
        let mut dts = video(64, 36, frames(0, 30, 150));
        dts.notices = vec![Notice::of(
            WarningCode::CodecUnsupported,
            "DTS is not supported",
        )];
        let second_track = with_sound(dts.clone(), 5);
        let (incomplete, undecodable) = ("source_incomplete", "audio_undecodable");
        let format = |name| json!({"output_format": name});
        let muted = || json!({"muted": true});
        for (code, source, own, fields, expected) in [
            (
                incomplete,
                &truncated(true, true),
                json!({}),
                json!({}),
                false,
            ),
            (
                incomplete,
                &truncated(true, false),
                json!({}),
                json!({}),
                true,
            ),
            (
                incomplete,
                &truncated(true, false),
                muted(),
                json!({}),
                false,
            ),
            (
                incomplete,
                &truncated(true, false),
                json!({}),
                format("gif"),
                false,
            ),
            (
                incomplete,
                &truncated(false, true),
                muted(),
                json!({}),
                true,
            ),
            (
                incomplete,
                &truncated(false, true),
                json!({}),
                format("wav"),
                false,
            ),
            (undecodable, &dts, json!({}), json!({}), true),
            (undecodable, &dts, muted(), json!({}), false),
            (
                undecodable,
                &dts,
                json!({"freeze_at": 1, "duration": 1}),
                json!({}),
                false,
            ),
            (undecodable, &dts, json!({}), format("gif"), false),
            (undecodable, &second_track, json!({}), json!({}), false),
        ] {
            assert_eq!(
                fails(code, source, &own, &fields),
                expected,
                "{code}: {own} in {fields}"
            );
        }
    }
}
