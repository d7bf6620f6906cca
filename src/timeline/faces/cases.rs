//! Runs `cases.json`: each case is drawn as thumbnails with ideal detections, then analysed and planned.

use serde::Deserialize;

use super::camera::{Camera, View, mix};
use super::{Face, SECOND, Sample, Section, THUMBNAIL, scan};

const RATE: i64 = 30;
const ASPECT: f64 = 16.0 / 9.0;
/// The part of the source's width or height, between two frames, above which the camera has jumped.
const JUMP: f64 = 0.07;

/// Times are seconds, and positions are fractions of a 16:9 source.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    name: String,
    /// 0 for a photo.
    seconds: i64,
    /// The width and height of the crop; 9:16 by default.
    window: Option<[f64; 2]>,
    shots: Vec<Shot>,
    /// The sections that were analysed by version 1.
    #[serde(default)]
    version_1: Vec<i64>,
    /// Expected: the times at which the camera jumps.
    #[serde(default)]
    jumps: Vec<f64>,
    /// Expected: the x at which the camera is still, before and after each jump.
    holds: Option<Vec<f64>>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Shot {
    /// The middle and the duration of the transition to it.
    at: f64,
    over: f64,
    by: Blend,
    /// The seed of its texture. 0 is black.
    background: f64,
    /// The speed of the background, in widths a second.
    pan: f64,
    /// The luma of its people on a plain backdrop of 128, which replaces the texture.
    on_grey: Option<f64>,
    people: Vec<Person>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Blend {
    #[default]
    Dissolve,
    Black,
    White,
    WipeRight,
    WipeLeft,
    WipeDown,
    Iris,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Person {
    x: f64,
    y: Option<f64>,
    height: Option<f64>,
    /// The amplitude in x and y, and the angular frequency.
    sway: [f64; 3],
    /// The start, the end and the distance.
    walk: [f64; 3],
    /// The start and the end of the time in which the detector misses the face.
    lost: [f64; 2],
    /// Otherwise, the face is expected to be whole in every frame of its shot.
    may_be_cut: bool,
    /// The start and the end of the time in which it may be cut all the same.
    except: [f64; 2],
    /// The time after which it may be cut too.
    until: Option<f64>,
}

impl Person {
    fn face(&self, time: f64) -> Face {
        let [across, down, frequency] = self.sway;
        let [start, end, distance] = self.walk;
        let swing = libm::sin(frequency * time);
        let walked = distance * ((time - start) / (end - start).max(1e-9)).clamp(0.0, 1.0);
        let height = self.height.unwrap_or(0.2);
        Face {
            centre: [
                self.x + walked + across * swing,
                self.y.unwrap_or(0.35) + down * swing,
            ],
            size: [0.45 * height, height],
            score: 0.9,
        }
    }
}

impl Shot {
    fn luma(&self, time: f64, [x, y]: [f64; 2]) -> f64 {
        let seed = self.background;
        let across = libm::sin((x + self.pan * time) * (7.0 + 4.0 * seed) + seed);
        let texture =
            seed.min(1.0) * (100.0 + 40.0 * across + 30.0 * libm::sin(y * 8.0 + 2.0 * seed));
        let mut luma = self.on_grey.map_or(texture, |_| 128.0);
        for person in &self.people {
            let Face { centre, size, .. } = person.face(time);
            // A body has soft edges, so that it moves by less than a square.
            let depth = (size[0] - (x - centre[0]).abs()).min(y - centre[1] + size[1]);
            luma = mix(
                luma,
                self.on_grey.unwrap_or(220.0),
                (0.5 + 16.0 * depth).clamp(0.0, 1.0),
            );
        }
        luma
    }

    fn progress(&self, time: f64) -> f64 {
        ((time - self.at) / self.over.max(1e-9) + 0.5 + f64::from(self.over == 0.0)).clamp(0.0, 1.0)
    }

    /// The opacities of the previous shot and of this one.
    fn opacities(&self, time: f64, [x, y]: [f64; 2]) -> [f64; 2] {
        let progress = self.progress(time);
        let own = match self.by {
            Blend::Dissolve => progress,
            Blend::Black | Blend::White => {
                return [1.0 - 2.0 * progress, 2.0 * progress - 1.0]
                    .map(|opacity| opacity.max(0.0));
            }
            Blend::WipeRight => f64::from(x < progress),
            Blend::WipeLeft => f64::from(1.0 - x < progress),
            Blend::WipeDown => f64::from(y < progress),
            Blend::Iris => f64::from(libm::hypot(x - 0.5, y - 0.5) < 0.71 * progress),
        };
        [1.0 - own, own]
    }
}

fn seconds(time: i64) -> f64 {
    time as f64 / SECOND as f64
}

impl Case {
    fn times(&self) -> impl Iterator<Item = i64> {
        (0..(self.seconds * RATE).max(1)).map(|frame| frame * SECOND / RATE)
    }

    /// The previous shot, and the last one that has started.
    fn shots_at(&self, time: f64) -> [&Shot; 2] {
        let index = self
            .shots
            .iter()
            .rposition(|shot| shot.progress(time) > 0.0)
            .unwrap();
        [&self.shots[index.saturating_sub(1)], &self.shots[index]]
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "from 0 to 255"
    )]
    fn thumbnail(&self, time: f64) -> Vec<u8> {
        /// The side of the squares that are drawn in one shade, for speed.
        const BLOCK: usize = 4;
        let [old, new] = self.shots_at(time);
        let colour = 255.0 * f64::from(matches!(new.by, Blend::White));
        let [columns, rows] = THUMBNAIL.map(|side| side as usize / BLOCK);
        let mut pixels = Vec::new();
        for row in 0..rows {
            let mut line = Vec::new();
            for column in 0..columns {
                let point = [
                    (column as f64 + 0.5) / columns as f64,
                    (row as f64 + 0.5) / rows as f64,
                ];
                let [fading, rising] = new.opacities(time, point);
                let luma = mix(colour, old.luma(time, point), fading)
                    + rising * (new.luma(time, point) - colour);
                line.extend([luma as u8; BLOCK]);
            }
            pixels.extend(line.repeat(BLOCK));
        }
        pixels
    }

    fn detect(&self, time: f64) -> Vec<Face> {
        let shots = self.shots_at(time);
        let mut faces = Vec::new();
        for (side, shot) in shots.iter().enumerate() {
            for person in &shot.people {
                let face = person.face(time);
                let is_duplicate = faces.contains(&face);
                let is_lost = (person.lost[0]..person.lost[1]).contains(&time);
                if shots[1].opacities(time, face.centre)[side] > 0.2
                    && (0.0..1.0).contains(&face.centre[0])
                    && !is_lost
                    && !is_duplicate
                {
                    faces.push(face);
                }
            }
        }
        faces
    }

    fn samples(&self) -> Vec<Sample> {
        let mut samples = Vec::new();
        for section in (0..=Section::at(self.seconds * SECOND).0).map(Section) {
            let (from, to) = section.reads();
            let times = self.times().filter(|time| (from..to).contains(time));
            let frames = times.map(|time| (time, self.thumbnail(seconds(time)), seconds(time)));
            let analysis = scan(section, frames, |time| Ok::<_, ()>(self.detect(*time)));
            for sample in analysis.unwrap().samples {
                let mut stored = serde_json::to_value(sample).unwrap();
                if self.version_1.contains(&section.0) {
                    stored.as_object_mut().unwrap().remove("luma");
                }
                samples.push(serde_json::from_value(stored).unwrap());
            }
        }
        samples
    }

    fn check(&self) -> Result<(), String> {
        let window = self.window.unwrap_or([9.0 / 16.0 / ASPECT, 1.0]);
        let views = window.map(|window| View {
            part: (0.0, 1.0),
            window,
            widest: window,
        });
        let samples = self.samples();
        let played: Vec<_> = samples.iter().map(|sample| (sample, views)).collect();
        let camera = Camera::plan(&played, &Vec::from_iter(&samples), ASPECT).ok_or("no face")?;
        let centre_at = |time| {
            let focus: [f64; 2] = camera.at(time).unwrap().into();
            [0, 1].map(|axis| focus[axis].clamp(window[axis] / 2.0, 1.0 - window[axis] / 2.0))
        };
        let mut jumps = Vec::new();
        let mut cut = Vec::new();
        let mut previous = centre_at(0);
        let mut holds = vec![previous[0]];
        let mut has_moved = false;
        for time in self.times() {
            let centre = centre_at(time);
            let time = seconds(time);
            if (0..2).any(|axis| (centre[axis] - previous[axis]).abs() > JUMP) {
                jumps.push(time);
                holds.push(centre[0]);
            } else {
                has_moved |= centre != previous;
            }
            previous = centre;
            let [_, shot] = self.shots_at(time);
            let is_cut = |person: &Person| {
                let face = person.face(time);
                let is_excused = person.may_be_cut
                    || person.until.is_some_and(|until| time > until)
                    || (person.except[0]..person.except[1]).contains(&time);
                !is_excused
                    && (0..2).any(|axis| {
                        2.0 * (face.centre[axis] - centre[axis]).abs() + face.size[axis]
                            > window[axis]
                    })
            };
            if shot.progress(time) == 1.0 && shot.people.iter().any(is_cut) {
                cut.push(time);
            }
        }
        if let Some(first) = cut.first() {
            return Err(format!(
                "a face is cut in {} frames, from {first:.2} s",
                cut.len()
            ));
        }
        if !are_close(&jumps, &self.jumps, 0.25) {
            return Err(format!("jumps at {jumps:.2?}"));
        }
        match &self.holds {
            Some(_) if has_moved => Err("the camera moves".to_owned()),
            Some(expected) if !are_close(&holds, expected, 0.015) => {
                Err(format!("holds at {holds:.3?}"))
            }
            _ => Ok(()),
        }
    }
}

fn are_close(found: &[f64], expected: &[f64], tolerance: f64) -> bool {
    found.len() == expected.len()
        && found
            .iter()
            .zip(expected)
            .all(|(one, other)| (one - other).abs() <= tolerance)
}

#[test]
fn nobody_is_cropped_out() {
    let cases: Vec<Case> = serde_json::from_str(include_str!("cases.json")).unwrap();
    let failures: Vec<String> = cases
        .iter()
        .filter_map(|case| Some(format!("{}: {}", case.name, case.check().err()?)))
        .collect();
    assert!(failures.is_empty(), "{failures:#?}");
}
