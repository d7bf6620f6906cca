//! What of the sources turned out to be damaged, or to have no clear matte, while segments and sound were made. Their files
//! carry it to the join, which makes warnings of it.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::carried::{self, Name};
use crate::composition::time::{FrameIndex, MediaTime};
use crate::composition::{Warning, WarningCode};
use crate::plan::Plan;
use crate::timeline::Timeline;

/// Stands for the background image where an element's index is expected.
pub(super) const BACKGROUND: usize = usize::MAX;
/// Spans of one element; what is beyond is added to the last.
const SPANS: usize = 8;
/// Elements that are reported.
const ELEMENTS: usize = 100;
/// Damage that lies closer together than this, in nanoseconds, is one span.
const TOGETHER: i64 = 200_000_000;
const NAME: Name = *b"framelane damage";
/// That of the box for uncertain mattes, which older builds skip.
const MATTES: Name = *b"framelane mattes";
const NOBODY: Name = *b"framelane nobody";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Damage {
    /// Where an element shows or plays damaged media.
    damaged: Spans,
    /// Where `remove_background` has no clear result.
    uncertain: Spans,
    /// The segments of those in which it finds nobody. One with people carries no mark, so that it can be cached for
    /// other compositions.
    nobody: Spans,
}

/// Spans of the output, in nanoseconds, by element.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Spans(BTreeMap<usize, Vec<(i64, i64)>>);

impl Spans {
    /// Adds a span of an element, which begins no earlier than those before it.
    fn add(&mut self, element: usize, from: i64, to: i64) {
        if self.0.len() >= ELEMENTS && !self.0.contains_key(&element) {
            return;
        }
        let spans = self.0.entry(element).or_default();
        let is_full = spans.len() >= SPANS;
        match spans.last_mut() {
            Some(last) if is_full || from <= last.1.saturating_add(TOGETHER) => {
                *last = (last.0.min(from), last.1.max(to));
            }
            _ => spans.push((from, to)),
        }
    }

    /// Appends the spans of a later segment.
    fn extend(&mut self, later: &Self) {
        for (element, spans) in &later.0 {
            for &(from, to) in spans {
                self.add(*element, from, to);
            }
        }
    }

    fn moved(&self, plan: &Plan, frames: u64) -> Self {
        let rate = plan.timeline.composition.frame_rate;
        // Spans are whole frames, rounded down to nanoseconds.
        let frame = |nanos: i64| MediaTime::from_nanos(nanos.saturating_add(1)).frame_at(rate);
        let later = |nanos| {
            i64::try_from(
                MediaTime::of_frame(FrameIndex(frame(nanos) + frames), rate).floor_nanos(),
            )
            .unwrap_or(i64::MAX)
        };
        let mut moved = Self::default();
        for (&element, spans) in &self.0 {
            for &(from, to) in spans {
                let (original, duplicate) =
                    (FrameIndex(frame(from)), FrameIndex(frame(from) + frames));
                let counterpart = match element {
                    BACKGROUND => None,
                    _ => plan.counterpart(element, original, duplicate),
                };
                moved.add(counterpart.unwrap_or(element), later(from), later(to));
            }
        }
        moved
    }
}

impl Damage {
    /// Adds a damaged span of an element, which begins no earlier than those before it.
    pub(super) fn add(&mut self, element: usize, from: i64, to: i64) {
        self.damaged.add(element, from, to);
    }

    /// The same for one with an uncertain matte.
    pub(super) fn add_uncertain(&mut self, element: usize, from: i64, to: i64) {
        self.uncertain.add(element, from, to);
    }

    /// The same for one in which no frame has a person.
    pub(super) fn add_nobody(&mut self, element: usize, from: i64, to: i64) {
        self.nobody.add(element, from, to);
    }

    pub(super) fn is_damaged(&self) -> bool {
        !self.damaged.0.is_empty()
    }

    /// Appends the spans of a later segment.
    pub(super) fn extend(&mut self, later: &Self) {
        self.damaged.extend(&later.damaged);
        self.uncertain.extend(&later.uncertain);
        self.nobody.extend(&later.nobody);
    }

    /// That of a duplicate segment that is `frames` later.
    pub(super) fn moved(&self, plan: &Plan, frames: u64) -> Self {
        Self {
            damaged: self.damaged.moved(plan, frames),
            uncertain: self.uncertain.moved(plan, frames),
            nobody: self.nobody.moved(plan, frames),
        }
    }

    /// Writes it at the end of a file of boxes, unless it is empty.
    pub(super) fn append_to(&self, file: &Path) -> std::io::Result<()> {
        for (name, spans) in [
            (&NAME, &self.damaged),
            (&MATTES, &self.uncertain),
            (&NOBODY, &self.nobody),
        ] {
            if !spans.0.is_empty() {
                carried::append(file, name, &serde_json::to_vec(spans)?)?;
            }
        }
        Ok(())
    }

    /// The damage that a file of boxes carries; empty if it carries none.
    pub(super) fn of(file: &Path) -> std::io::Result<Self> {
        let read = |name| -> std::io::Result<Spans> {
            match carried::read(file, name)? {
                Some(payload) => Ok(serde_json::from_slice(&payload)?),
                None => Ok(Spans::default()),
            }
        };
        Ok(Self {
            damaged: read(&NAME)?,
            uncertain: read(&MATTES)?,
            nobody: read(&NOBODY)?,
        })
    }

    /// One warning for each span, or one failure for an element that is wrong throughout.
    pub(super) fn warnings(&self, timeline: &Timeline) -> Vec<Warning> {
        let mut warnings = Vec::new();
        for (&element, spans) in &self.damaged.0 {
            let (path, source) = match element {
                BACKGROUND => ("background_image_url", timeline.background_source()),
                _ => (
                    timeline.composition.path_of(element),
                    timeline.source_of(element),
                ),
            };
            if source.is_some_and(|(_, info)| info.is_still()) {
                warnings.push(incomplete_image(path));
            } else {
                let message =
                    "the source is damaged in this time range; the decodable part is used";
                warnings.extend(during(
                    spans,
                    Warning::of(path, WarningCode::SourceDamaged, message),
                ));
            }
        }
        for (&element, spans) in &self.uncertain.0 {
            let path = timeline.composition.path_of(element);
            if self.lacks_people(timeline, element) == Some(true) {
                let message = "remove_background found nobody, so the element is transparent; use footage of people \
                    near the camera, a green screen or a matte";
                warnings.push(Warning::of(path, WarningCode::PersonNotFound, message));
            } else {
                let message = "remove_background found nobody, or no clear outline, in this time range; it is for people near the camera";
                warnings.extend(during(
                    spans,
                    Warning::of(path, WarningCode::BackgroundUncertain, message),
                ));
            }
        }
        warnings
    }

    /// Whether a cutout is empty in all its frames, and no copy of its source fills the gap.
    fn lacks_people(&self, timeline: &Timeline, index: usize) -> Option<bool> {
        let element = timeline.composition.elements.get(index)?;
        let frames = timeline.output_frames(element)?;
        let rate = timeline.composition.frame_rate;
        let nanos = |frame| MediaTime::of_frame(FrameIndex(frame), rate).floor_nanos();
        let is_still = timeline.source_of(index)?.1.is_still();
        let covers = |&(from, to): &(i64, i64)| {
            is_still
                || i128::from(from) <= nanos(frames.start) && nanos(frames.end) <= i128::from(to)
        };
        Some(
            self.nobody.0.get(&index)?.first().is_some_and(covers)
                && !timeline.has_uncut_copy(element),
        )
    }
}

/// The failure of the still image at `path`, which decodes only in part.
pub(super) fn incomplete_image(path: &str) -> Warning {
    let message = "the image is truncated or corrupt, and decodes only in part; replace the file";
    Warning::of(path, WarningCode::ImageIncomplete, message)
}

/// A copy of `warning` for each span.
fn during(spans: &[(i64, i64)], warning: Warning) -> impl Iterator<Item = Warning> {
    let timed = move |&(from, to): &_| warning.clone().between(seconds(from), seconds(to));
    spans.iter().map(timed)
}

#[expect(
    clippy::cast_precision_loss,
    reason = "microseconds of an output are far below 2^52"
)]
fn seconds(nanos: i64) -> f64 {
    nanos.div_euclid(1_000) as f64 / 1e6
}

#[cfg(test)]
mod tests {
    use cluster::model::Digest;
    use serde_json::{Value, json};

    use super::*;
    use crate::composition::{Json, Limits, SourceKind, validate};
    use crate::render::text::TextEngine;
    use crate::timeline::{FrameTable, MediaInfo, Source, VideoInfo, YuvColor};

    const SECOND: i64 = 1_000_000_000;

    /// Three seconds of a background image and of `elements`. These have one source of so many `frames`: a video, or a JPEG of 1.
    fn timeline(elements: &Value, frames: u64) -> Timeline {
        let mut elements = elements.clone();
        for element in elements.as_array_mut().unwrap() {
            element["type"] = if frames == 1 { "image" } else { "video" }.into();
            element["source_url"] = "http://a.example/a".into();
            element["duration"] = 3.into();
        }
        let body = json!({"width": 64, "height": 64, "frame_rate": 30, "elements": elements,
            "background_image_url": "http://a.example/b"});
        let (composition, _) = validate(
            &Json::parse(body.to_string().as_bytes()).unwrap(),
            &Limits::default(),
        )
        .unwrap();
        let uses = composition.source_urls().into_iter().zip(0..);
        let sources = uses.map(|(used, number)| {
            let is_image = used.kind == SourceKind::Image;
            let video = VideoInfo {
                track: 0,
                codec: "mjpeg".to_owned(),
                width: 64,
                height: 64,
                coded_width: 64,
                coded_height: 64,
                rotation: 0,
                mirrored: false,
                plain: false,
                color: YuvColor::OUTPUT,
                frames: FrameTable::constant(30, 1, if is_image { 1 } else { frames }),
            };
            let info = MediaInfo {
                container: if is_image { "jpeg" } else { "mp4" }.to_owned(),
                video: Some(video),
                ..MediaInfo::of_table()
            };
            Source {
                digest: Digest([number; 32]),
                info,
            }
        });
        let (sources, limits) = (sources.collect(), Limits::default());
        Timeline::resolve(composition, sources, &[], &TextEngine::new(), &limits)
            .unwrap()
            .0
    }

    fn failure(damage: &Damage, timeline: &Timeline) -> Option<String> {
        let error = timeline
            .check_warnings(&mut damage.warnings(timeline))
            .err()?;
        Some(format!("{} {}", error.code, error.path))
    }

    #[test]
    fn a_damaged_still_fails_and_a_damaged_video_does_not() {
        for (element, frames, expected) in [
            (0, 1, Some("image_incomplete elements[0]")),
            (
                BACKGROUND,
                90,
                Some("image_incomplete background_image_url"),
            ),
            (0, 90, None),
        ] {
            let mut damage = Damage::default();
            damage.add(element, 0, SECOND);
            assert_eq!(
                failure(&damage, &timeline(&json!([{}]), frames)).as_deref(),
                expected
            );
        }
    }

    #[test]
    fn a_cutout_fails_if_no_segment_has_a_person() {
        let cutout = json!({"remove_background": true});
        // Each letter is a segment of a second: it has nobody, a blurry outline, or a clear one.
        for (elements, frames, segments, fails) in [
            (json!([cutout]), 90, "nnn", true),
            (json!([cutout, cutout]), 90, "nnn", true),
            (json!([cutout]), 90, "nbn", false),
            (json!([cutout]), 90, "ncn", false),
            (json!([cutout]), 90, "nnc", false),
            (json!([cutout]), 90, "cnn", false),
            (json!([cutout, {}]), 90, "nnn", false),
            (json!([cutout]), 1, "n", true),
            (json!([cutout]), 1, "bbb", false),
        ] {
            let mut damage = Damage::default();
            for (verdict, from) in segments.chars().zip([0, SECOND, 2 * SECOND]) {
                if verdict != 'c' {
                    damage.add_uncertain(0, from, from + SECOND);
                }
                if verdict == 'n' {
                    damage.add_nobody(0, from, from + SECOND);
                }
            }
            let found = failure(&damage, &timeline(&elements, frames));
            let expected = fails.then_some("person_not_found elements[0]");
            assert_eq!(found.as_deref(), expected, "{elements} {segments}");
        }
    }

    #[test]
    fn damage_is_carried_at_the_end_of_a_file_of_boxes() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("segment.mp4");
        let boxes = [
            &8_u32.to_be_bytes()[..],
            b"free",
            &12_u32.to_be_bytes(),
            b"mdat",
            b"abcd",
        ];
        std::fs::write(&file, boxes.concat()).unwrap();
        assert_eq!(Damage::of(&file).unwrap(), Damage::default());
        Damage::default().append_to(&file).unwrap();
        assert_eq!(std::fs::metadata(&file).unwrap().len(), 20);
        let mut damage = Damage::default();
        damage.add(3, 1_000_000_000, 1_040_000_000);
        damage.add(3, 1_040_000_000, 1_080_000_000);
        damage.add(3, 2_000_000_000, 2_040_000_000);
        damage.append_to(&file).unwrap();
        let read = Damage::of(&file).unwrap();
        assert_eq!(read, damage);
        let warnings = read.warnings(&timeline(&json!([{}, {}, {}, {}]), 90));
        assert_eq!(warnings.len(), 2);
        assert_eq!(warnings[0].path, "elements[3]");
        assert_eq!((warnings[0].from, warnings[0].to), (Some(1.0), Some(1.08)));
    }

    #[test]
    fn the_box_of_released_builds_is_read_and_written_beside_that_of_mattes() {
        const RELEASED: &[u8] = br#"{"3":[[0,40]]}"#;
        let [old, new] = [(); 2].map(|()| tempfile::NamedTempFile::new().unwrap());
        carried::append(old.path(), b"framelane damage", RELEASED).unwrap();
        let mut damage = Damage::default();
        damage.add(3, 0, 40);
        assert_eq!(Damage::of(old.path()).unwrap(), damage);
        damage.add_uncertain(1, 40, 80);
        damage.add_nobody(1, 40, 80);
        damage.append_to(new.path()).unwrap();
        assert_eq!(carried::read(new.path(), &NAME).unwrap().unwrap(), RELEASED);
        assert_eq!(Damage::of(new.path()).unwrap(), damage);
    }

    #[test]
    fn a_stored_box_of_segments_without_people_is_read() {
        const STORED: &[u8] = b"\0\0\0\x29uuidframelane nobody{\"2\":[[0,9]]}\0\0\0\x29";
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), STORED).unwrap();
        let mut expected = Damage::default();
        expected.add_nobody(2, 0, 9);
        assert_eq!(Damage::of(file.path()).unwrap(), expected);
    }

    #[test]
    fn damage_over_and_over_stays_bounded() {
        let mut damage = Damage::default();
        for n in 0..10_000_i64 {
            damage.add(
                usize::try_from(n % 300).unwrap(),
                n * 1_000_000_000,
                n * 1_000_000_000 + 1,
            );
        }
        assert_eq!(
            damage.damaged.0.values().flatten().count(),
            ELEMENTS * SPANS
        );
    }
}
