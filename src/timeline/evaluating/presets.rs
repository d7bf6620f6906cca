//! How far the characters of a text are that comes by a preset.

use framelane_composition::Motion;
use framelane_composition::speech::words;
use framelane_composition::time::MediaTime;
use framelane_composition::{Element, TextStyle};
use num_rational::Ratio;
use shaders::catalogue::{Preset, Rhythm};
use shaders::curves::bezier;
use shaders::pose::{UnitCourse, UnitPose};
use unicode_segmentation::UnicodeSegmentation;

use super::looks;
use super::written::Written;
use crate::Timeline;

/// An entrance takes this part of the text's time at most.
const LONGEST: f64 = 0.6;
/// Sums of decimals miss a frame by less, in seconds.
const SLACK: f64 = 1e-9;
/// The easing of motions that name none.
const EASING: [f64; 4] = [0.42, 0.0, 0.58, 1.0];
/// Where a band of light is at the beginning of a round, and how far it comes, in widths of the text.
const LIGHT: (f64, f64) = (-0.3, 1.6);

/// A text on its way.
pub(crate) struct Coming<'a> {
    pub(crate) preset: &'static Preset,
    pub(crate) style: &'a TextStyle,
    /// When it is there.
    pub(crate) span: (MediaTime, MediaTime),
    /// Characters with something to see.
    pub(crate) count: usize,
    /// Width and height of the canvas.
    pub(crate) canvas: (f64, f64),
    /// Of what is left to chance.
    pub(crate) seed: u32,
    /// The motion that names the preset and sets its timing.
    pub(crate) motion: Option<&'a Motion>,
}

/// Two movements of the same characters. Empty: all are at rest.
pub(crate) fn both(one: Vec<UnitPose>, other: Vec<UnitPose>) -> Vec<UnitPose> {
    match (one.is_empty(), other.is_empty()) {
        (true, _) => other,
        (_, true) => one,
        _ => {
            let pairs = one.into_iter().zip(other);
            pairs.map(|(one, other)| one.and(other)).collect()
        }
    }
}

impl Timeline {
    /// How a text comes that has a preset.
    pub(crate) fn comings<'a>(
        &self,
        element: &'a Element,
        written: Option<Written<'a>>,
        canvas: (f64, f64),
    ) -> Vec<Coming<'a>> {
        let (Some(Written { style, lines, span }), Some(visual)) = (written, element.visual())
        else {
            return Vec::new();
        };
        let named = visual
            .motion
            .iter()
            .filter_map(|motion| Some((Preset::called(motion.preset.as_ref()?)?, Some(motion))));
        let presets = style
            .preset()
            .map(|preset| (preset, None))
            .into_iter()
            .chain(named);
        presets
            .map(|(preset, motion)| Coming {
                preset,
                style,
                span,
                count: lines.units,
                canvas,
                seed: looks::seed(element, 0, preset.name),
                motion,
            })
            .collect()
    }
}

impl Coming<'_> {
    /// Seconds into an entrance that takes `length` on its own. A motion moves, stretches, repeats or reverses it.
    fn elapsed(&self, at: MediaTime, length: f64) -> f64 {
        let Some(motion) = self.motion else {
            return (at - self.span.0).as_f64();
        };
        let duration = motion
            .length(self.span.1 - self.span.0)
            .map_or(length, MediaTime::as_f64);
        let usual = if motion.reversed {
            self.span.1.as_f64() - duration
        } else {
            self.span.0.as_f64()
        };
        let progress = ((at - motion.delay).as_f64()
            - motion.time.map_or(usual, MediaTime::as_f64))
            / duration;
        let progress = if motion.repeats && progress > 0.0 {
            progress.fract()
        } else {
            progress
        };
        length
            * if motion.reversed {
                1.0 - progress
            } else {
                progress
            }
    }

    /// The phase of a loop with a period of `seconds`, from 0 to 1.
    fn phase(&self, at: MediaTime, seconds: f64) -> f64 {
        match self.motion {
            Some(_) => (self.elapsed(at, seconds) / seconds).max(0.0).fract(),
            None => part_of_round(at - self.span.0, seconds),
        }
    }

    /// Seconds that an entrance takes on its own. `None`: the preset is no entrance.
    fn length(&self) -> Option<f64> {
        let natural = match self.preset.rhythm {
            Rhythm::Typed(speed) => float(self.places().all) / speed,
            Rhythm::Entrance {
                longest: (base, each),
                ..
            } => base + each * float(self.count),
            Rhythm::Words(most) => most,
            Rhythm::Still | Rhythm::Light(_) | Rhythm::Round(_) => return None,
        };
        Some(natural.min(LONGEST * (self.span.1 - self.span.0).as_f64()))
    }

    /// When the text has entered. `None`: the preset is no entrance, or a motion reverses or repeats it.
    pub(crate) fn end(&self) -> Option<MediaTime> {
        let ((from, to), length) = (self.span, MediaTime::from_f64(self.length()?));
        let Some(motion) = self.motion else {
            return Some(from + length);
        };
        let begin = motion.time.unwrap_or(from) + motion.delay;
        (!motion.reversed && !motion.repeats)
            .then(|| begin + motion.length(to - from).unwrap_or(length))
    }

    /// Where each character is at `at`. Empty: all are at rest.
    pub(crate) fn units(&self, at: MediaTime) -> Vec<UnitPose> {
        let length = self.length().unwrap_or_default();
        let count = float(self.count);
        match self.preset.rhythm {
            Rhythm::Still | Rhythm::Light(_) => Vec::new(),
            Rhythm::Typed(_) => {
                let places = self.places();
                let all = float(places.all);
                let gone = self.elapsed(at, length);
                if gone >= length {
                    return Vec::new();
                }
                let typed = places.characters.iter();
                let typed = typed.map(|place| gone + SLACK >= float(*place) * length / all);
                let pose = |is_there| {
                    if is_there {
                        UnitPose::REST
                    } else {
                        UnitPose::HIDDEN
                    }
                };
                typed.map(pose).collect()
            }
            Rhythm::Entrance { stagger, .. } => {
                let own = length / (1.0 + stagger * (count - 1.0).max(0.0));
                let begin = |number: usize| float(number) * stagger * own;
                self.entering(self.elapsed(at, length), length, own, begin)
            }
            Rhythm::Words(_) => {
                let places = self.places();
                let last = places.words.last().copied().unwrap_or(0);
                let own = length / (1.0 + 0.2 * float(last));
                let word = |number: usize| places.words.get(number).copied().unwrap_or(last);
                self.entering(self.elapsed(at, length), length, own, |number| {
                    float(word(number)) * 0.2 * own
                })
            }
            Rhythm::Round(seconds) => {
                let way = self.phase(at, seconds);
                let pose = |number| (self.preset.pose)(&self.course(number, way, seconds));
                (0..self.count).map(pose).collect()
            }
        }
    }

    /// Where a band of light is at `at`, from the text's left edge at 0 to its right one at 1.
    pub(crate) fn light(&self, at: MediaTime) -> Option<f64> {
        let Rhythm::Light(seconds) = self.preset.rhythm else {
            return None;
        };
        let way = self.phase(at, seconds);
        Some(LIGHT.0 + LIGHT.1 * way)
    }

    /// All of them, `length` seconds together and `own` seconds each.
    fn entering(
        &self,
        gone: f64,
        length: f64,
        own: f64,
        begin: impl Fn(usize) -> f64,
    ) -> Vec<UnitPose> {
        if gone + SLACK >= length {
            return Vec::new();
        }
        let pose = |number| match (gone - begin(number)) / own + SLACK {
            ..0.0 => UnitPose::HIDDEN,
            1.0.. => UnitPose::REST,
            way => (self.preset.pose)(&self.course(number, way, own)),
        };
        (0..self.count).map(pose).collect()
    }

    fn course(&self, number: usize, way: f64, seconds: f64) -> UnitCourse {
        let em = self.style.font_size;
        UnitCourse {
            eased: bezier(EASING, way),
            even: way,
            leaves: false,
            em,
            line: em * self.style.leading,
            canvas: self.canvas,
            seconds,
            number,
            count: self.count,
            seed: self.seed,
        }
    }

    /// Where the characters stand among all that are written.
    fn places(&self) -> Places {
        let caption = self.style.caption();
        let (mut all, mut word, mut is_within) = (0, 0, false);
        let mut seen = Vec::new();
        let starts = match self.preset.rhythm {
            Rhythm::Words(_) if caption.text.contains(words::is_unspaced) => {
                words::starts(&caption.text)
            }
            _ => Vec::new(),
        };
        let characters = caption.text.grapheme_indices(true);
        for (byte, character) in characters.filter(|(_, one)| *one != "\n") {
            if character.trim().is_empty() {
                is_within = false;
            } else {
                word += usize::from(!is_within || starts.binary_search(&byte).is_ok());
                is_within = true;
                seen.push((all, word - 1));
            }
            all += 1;
        }
        // Letters that are written as one are one character there.
        let of = |number: usize| seen.get(number * seen.len() / self.count.max(1));
        let of = |number: usize| of(number).copied().unwrap_or_default();
        Places {
            all: all.max(1),
            characters: (0..self.count).map(|number| of(number).0).collect(),
            words: (0..self.count).map(|number| of(number).1).collect(),
        }
    }
}

/// Where the visible characters of a text stand.
struct Places {
    /// Characters with all spaces.
    all: usize,
    /// The number of each among all.
    characters: Vec<usize>,
    /// The number of the word that each is in.
    words: Vec<usize>,
}

/// How far a round of so many whole seconds is, exactly.
fn part_of_round(gone: MediaTime, seconds: f64) -> f64 {
    #[expect(clippy::cast_possible_truncation, reason = "a few seconds")]
    let seconds = Ratio::from_integer(seconds as i128);
    let rounds = gone.ratio() / seconds;
    MediaTime::from(rounds - rounds.floor()).as_f64()
}

#[expect(clippy::cast_precision_loss, reason = "characters of a text")]
fn float(number: usize) -> f64 {
    number as f64
}

#[cfg(test)]
mod tests {
    use framelane_composition::example;
    use serde_json::json;

    use super::*;

    fn there(name: &str, text: &str, count: usize, millis: i128) -> usize {
        let style: TextStyle = example(&json!({"text": text}));
        let coming = Coming {
            motion: None,
            preset: Preset::called(name).unwrap(),
            style: &style,
            span: (MediaTime::new(1, 1), MediaTime::new(5, 1)),
            count,
            canvas: (100.0, 100.0),
            seed: 1,
        };
        let units = coming.units(MediaTime::new(1000 + millis, 1000));
        let seen = units.iter().filter(|pose| pose.opacity > 0.0).count();
        if units.is_empty() { count } else { seen }
    }

    #[test]
    fn a_typewriter_shows_one_character_after_the_other() {
        let typed = |millis| there("typewriter", "abcdefghij", 10, millis);
        assert_eq!([0, 55, 56, 499, 500].map(typed), [1, 1, 2, 9, 10]);
        // A space is typed too.
        let typed = |millis| there("typewriter", "a b", 2, millis);
        assert_eq!([0, 56, 111, 112].map(typed), [1, 1, 1, 2]);
    }

    #[test]
    fn blocks_come_word_by_word() {
        let seen = |millis| there("block", "ab cd ef", 6, millis);
        assert_eq!([1, 140, 300, 900].map(seen), [2, 4, 6, 6]);
        let seen = |millis| there("block", "東京の天気。", 6, millis);
        assert_eq!([1, 140, 300].map(seen), [2, 3, 6]);
    }
}
