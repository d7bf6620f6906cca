//! What of the sources turned out to be damaged, or to have no clear matte, while segments and sound were made. Their files
//! carry it to the join, which makes warnings of it.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::carried::{self, Name};
use crate::composition::time::{FrameIndex, MediaTime};
use crate::composition::{Warning, WarningCode};
use crate::plan::Plan;

/// Spans of one element; what is beyond is added to the last.
const SPANS: usize = 8;
/// Elements that are reported.
const ELEMENTS: usize = 100;
/// Damage that lies closer together than this, in nanoseconds, is one span.
const TOGETHER: i64 = 200_000_000;
const NAME: Name = *b"framelane damage";
/// That of the box for uncertain mattes, which older builds skip.
const MATTES: Name = *b"framelane mattes";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Damage {
    /// Where an element shows or plays damaged media.
    damaged: Spans,
    /// Where `remove_background` has no clear result.
    uncertain: Spans,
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
                let counterpart = plan.counterpart(
                    element,
                    FrameIndex(frame(from)),
                    FrameIndex(frame(from) + frames),
                );
                moved.add(counterpart.unwrap_or(element), later(from), later(to));
            }
        }
        moved
    }

    fn iter(&self) -> impl Iterator<Item = (usize, (i64, i64))> {
        let elements = self.0.iter();
        elements.flat_map(|(element, spans)| spans.iter().map(|span| (*element, *span)))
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

    pub(super) fn is_damaged(&self) -> bool {
        !self.damaged.0.is_empty()
    }

    /// Appends the spans of a later segment.
    pub(super) fn extend(&mut self, later: &Self) {
        self.damaged.extend(&later.damaged);
        self.uncertain.extend(&later.uncertain);
    }

    /// That of a duplicate segment that is `frames` later.
    pub(super) fn moved(&self, plan: &Plan, frames: u64) -> Self {
        Self {
            damaged: self.damaged.moved(plan, frames),
            uncertain: self.uncertain.moved(plan, frames),
        }
    }

    /// Writes it at the end of a file of boxes, unless it is empty.
    pub(super) fn append_to(&self, file: &Path) -> std::io::Result<()> {
        for (name, spans) in [(&NAME, &self.damaged), (&MATTES, &self.uncertain)] {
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
        })
    }

    /// One warning for each span.
    pub(super) fn warnings<'a>(&self, path_of: impl Fn(usize) -> &'a str + Copy) -> Vec<Warning> {
        let kinds = [
            (
                &self.damaged,
                WarningCode::SourceDamaged,
                "the source is damaged in this time range; the decodable part is used",
            ),
            (
                &self.uncertain,
                WarningCode::BackgroundUncertain,
                "remove_background found nobody, or no clear outline, in this time range; it is for people near the camera",
            ),
        ];
        let spans = kinds.into_iter().flat_map(|(spans, code, message)| {
            spans.iter().map(move |(element, (from, to))| {
                Warning::of(path_of(element), code, message).between(seconds(from), seconds(to))
            })
        });
        spans.collect()
    }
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
    use super::*;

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
        let warnings = read.warnings(|element| if element == 3 { "elements[3]" } else { "" });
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
        damage.append_to(new.path()).unwrap();
        assert_eq!(carried::read(new.path(), &NAME).unwrap().unwrap(), RELEASED);
        assert_eq!(Damage::of(new.path()).unwrap(), damage);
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
        assert_eq!(damage.warnings(|_| "").len(), ELEMENTS * SPANS);
    }
}
