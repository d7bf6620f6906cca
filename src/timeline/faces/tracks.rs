//! Links the faces of a shot into people, and chooses whom to follow.

use std::ops::Range;

use super::Face;
use super::camera::mix;

/// From one detection of a person to the next: the distance in face heights, and the ratio of the heights.
const MAX_DISTANCE: f64 = 1.5;
const MAX_RATIO: f64 = 1.6;
/// The distance in frame heights that a face of any size may move between detections, if it is alone or moves on.
const MAX_STRIDE: f64 = 0.4;
/// Samples in a row in which motion blur may hide such a face.
const MAX_BLURRED: usize = 2;
/// Samples in a second. Counting them, rather than time, ignores what the edit has removed.
pub(super) const SECOND: usize = 5;
/// Fewer detections are a false one, unless the shot is as short.
const MIN_DETECTIONS: usize = 3;
/// How long the camera waits for its subject before it turns to someone who was there too.
pub(super) const PATIENCE: usize = 5 * SECOND;
/// Samples on each side of a change of subject in which the camera is free to pan.
const PAN: usize = 3;
/// Samples in which a transition may show the people of both its shots.
const MAX_OVERLAP: usize = 2 * SECOND;
/// The distance in face heights within which a face that returns may only have turned away.
const MAX_SHIFT: f64 = 1.0;
/// Samples by which the detector may lose a face before that reaches an edge.
pub(super) const LEAD: f64 = 2.0;
/// The distance in face heights, plus the relative change of height, within which a face has stayed in its position.
const MAX_DRIFT: f64 = 0.3;
/// Samples in which a walking person may be in one position.
const MAX_DWELL: usize = 3;
/// Samples for which a passer-by may hide a face.
const MAX_HIDDEN: usize = 2 * SECOND;
/// Samples within which a passer-by crosses the frame.
const MAX_CROSSING: usize = 3 * SECOND;
/// The prominence of a passer-by, relative to that of someone who stays for as long.
const PASSING_WEIGHT: f64 = 0.25;

/// One person: indices of samples, in order, with the face in each.
pub(super) type Track = Vec<(usize, Face)>;

/// The people in the `samples` of a shot, the most prominent first. `aspect` is the frame's width over its height.
pub(super) fn people(samples: &[Vec<Face>], aspect: f64) -> Vec<Track> {
    let weight = |track: &Track| {
        let factor = if is_passing(track) {
            PASSING_WEIGHT
        } else {
            1.0
        };
        track
            .iter()
            .map(|(_, face)| factor * face.size[1] * face.score)
            .sum::<f64>()
    };
    let mut tracks = link(samples, aspect);
    tracks.retain(|track| {
        track.len() >= MIN_DETECTIONS.min(samples.len().div_ceil(2))
            && track.iter().any(|(_, face)| face.is_certain())
    });
    tracks.sort_by(|one, other| weight(other).total_cmp(&weight(one)));
    tracks
}

/// Whether someone enters the frame on one side, and soon leaves it on the other.
fn is_passing(track: &Track) -> bool {
    let ([first, _, later, ..], [.., earlier, _, last]) = (&track[..], &track[..]) else {
        return false;
    };
    let ends = [
        extrapolated(later, first, first.0 as f64 - LEAD),
        extrapolated(earlier, last, last.0 as f64 + LEAD),
    ];
    last.0 - first.0 < MAX_CROSSING
        && ends.iter().any(|end| end.centre[0] < end.size[0] / 2.0)
        && ends
            .iter()
            .any(|end| end.centre[0] > 1.0 - end.size[0] / 2.0)
}

/// The face to follow in each sample of a shot that has `length` of them.
pub(super) fn subject(people: &[Track], length: usize, aspect: f64) -> Vec<Option<Face>> {
    let mut chosen = vec![None; length];
    let mut owners = vec![0; length];
    for (person, track) in people.iter().enumerate() {
        // Someone who is hardly seen with the subject is the same person elsewhere, or follows a transition that was missed.
        let together = track
            .iter()
            .filter(|(index, _)| chosen[*index].is_some())
            .count();
        let is_bystander = together * 10 > track.len() || is_passing(track);
        let overlaps_briefly = together <= MAX_OVERLAP.min(track.len() / 2);
        for gap in gaps(&chosen) {
            let [first, end] =
                [gap.start, gap.end].map(|edge| track.partition_point(|(index, _)| *index < edge));
            let before = gap.start.checked_sub(1).and_then(|index| chosen[index]);
            let after = chosen.get(gap.end).copied().flatten();
            let returns = before
                .zip(after)
                .is_some_and(|(before, after)| distance(&before, &after, aspect) <= MAX_SHIFT);
            let is_handover = overlaps_briefly && !returns;
            let needed = if is_handover || is_out_of_frame(&chosen, &owners, &gap) {
                SECOND
            } else if is_bystander {
                PATIENCE
            } else {
                SECOND + PAN
            };
            if gap.len() == length || end - first >= needed {
                for (index, face) in &track[first..end] {
                    chosen[*index] = Some(*face);
                    owners[*index] = person;
                }
            }
        }
    }
    let seen: Track = chosen
        .iter()
        .enumerate()
        .filter_map(|(index, face)| Some((index, (*face)?)))
        .collect();
    let turns: Vec<_> = seen
        .chunk_by(|(last, from), (first, to)| {
            owners[*last] == owners[*first] || distance(from, to, aspect) <= 2.0 * MAX_DISTANCE
        })
        .collect();
    for [old, new] in turns.array_windows() {
        let last = old[old.len() - 1].0;
        let first = new[0].0;
        if first - last < 2 * PAN {
            // The pans to and from someone leave the middle third of that person's turn.
            let middle = last.midpoint(first + 1);
            let start = middle
                .saturating_sub(PAN)
                .max(old[old.len() - 1 - old.len() / 3].0 + 1);
            let end = (middle + PAN).min(new[new.len() / 3].0);
            chosen[start..end].fill(None);
        }
    }
    chosen
}

/// Whether the subject walks out of the frame before `gap`, or into it afterwards.
fn is_out_of_frame(chosen: &[Option<Face>], owners: &[usize], gap: &Range<usize>) -> bool {
    let sighting = |index: Option<usize>| Some((index?, (*chosen.get(index?)?)?));
    let sides = [
        [3, 1].map(|offset| sighting(gap.start.checked_sub(offset))),
        [2, 0].map(|offset| sighting(gap.end.checked_add(offset))),
    ];
    sides.iter().zip([LEAD, -LEAD]).any(|(side, lead)| {
        let [Some(far), Some(near)] = side else {
            return false;
        };
        let centre = extrapolated(far, near, near.0 as f64 + lead).centre;
        owners[far.0] == owners[near.0] && centre.iter().any(|at| !(0.0..=1.0).contains(at))
    })
}

/// In face heights.
pub(super) fn distance(one: &Face, other: &Face, aspect: f64) -> f64 {
    let across = (one.centre[0] - other.centre[0]) * aspect;
    libm::hypot(across, one.centre[1] - other.centre[1]) / one.size[1].max(other.size[1])
}

/// The height of the larger face over that of the smaller one.
pub(super) fn size_ratio(one: &Face, other: &Face) -> f64 {
    (one.size[1] / other.size[1]).max(other.size[1] / one.size[1])
}

/// The face at sample `index`, if it keeps the velocity that it has between two detections.
pub(super) fn extrapolated(from: &(usize, Face), to: &(usize, Face), index: f64) -> Face {
    let progress = (index - from.0 as f64) / (to.0 as f64 - from.0 as f64);
    Face {
        centre: [0, 1].map(|axis| mix(from.1.centre[axis], to.1.centre[axis], progress)),
        ..to.1
    }
}

/// Whether the sample after two detections has a face where their motion leads.
fn moves_on(from: &(usize, Face), to: &(usize, Face), samples: &[Vec<Face>], aspect: f64) -> bool {
    let next = to.0 + 1;
    let expected = extrapolated(from, to, next as f64);
    let tolerance = distance(&to.1, &expected, aspect) / 2.0;
    let mut faces = samples.get(next).into_iter().flatten();
    faces.any(|face| distance(face, &expected, aspect) < tolerance)
}

/// Tells a face that passes in front of someone from that person's own motion.
struct Occlusions<'a> {
    samples: &'a [Vec<Face>],
    /// For each sample, the faces that are only briefly in their position.
    walking: Vec<Vec<Face>>,
    aspect: f64,
}

impl<'a> Occlusions<'a> {
    fn new(samples: &'a [Vec<Face>], aspect: f64) -> Self {
        let mut occlusions = Self {
            samples,
            walking: Vec::new(),
            aspect,
        };
        for (index, faces) in samples.iter().enumerate() {
            let mut walking = faces.clone();
            walking.retain(|face| {
                let mut sightings = occlusions
                    .around(index)
                    .filter(|other| occlusions.shows(*other, face));
                sightings.nth(MAX_DWELL).is_none()
            });
            occlusions.walking.push(walking);
        }
        occlusions
    }

    fn around(&self, index: usize) -> Range<usize> {
        index.saturating_sub(MAX_HIDDEN)..self.samples.len().min(index + MAX_HIDDEN + 1)
    }

    fn is_unmoved(&self, one: &Face, other: &Face) -> bool {
        distance(one, other, self.aspect) + size_ratio(one, other) - 1.0 <= MAX_DRIFT
    }

    fn shows(&self, index: usize, face: &Face) -> bool {
        self.samples[index]
            .iter()
            .any(|other| self.is_unmoved(face, other))
    }

    /// Whether `face`, in sample `index`, is someone else's: the person of `track` was still, is soon in the same position
    /// again, and is seen there while such a face walks by.
    fn is_passer_by(&self, track: &Track, index: usize, face: &Face) -> bool {
        let own = &track[track.len() - 1].1;
        let mut recent = track.iter().rev().take(MAX_DWELL);
        let is_similar =
            |walker: &Face| !self.is_unmoved(own, walker) && size_ratio(face, walker) <= MAX_RATIO;
        let shows_both =
            |other: usize| self.walking[other].iter().any(is_similar) && self.shows(other, own);
        !self.is_unmoved(own, face)
            && recent.all(|(_, earlier)| self.is_unmoved(own, earlier))
            && (index + 1..self.around(index).end).any(|later| self.shows(later, own))
            && self.around(index).any(shows_both)
    }
}

/// A track never expires: someone who turns away is found at the same position again.
fn link(samples: &[Vec<Face>], aspect: f64) -> Vec<Track> {
    let occlusions = Occlusions::new(samples, aspect);
    let mut tracks: Vec<Track> = Vec::new();
    for (index, faces) in samples.iter().enumerate() {
        let mut links = Vec::new();
        for (track, (seen, last)) in tracks.iter().filter_map(|track| track.last()).enumerate() {
            // Someone who does not stop slows down or keeps the speed.
            let expected =
                match &tracks[track][..] {
                    [.., from, to] if index - from.0 <= SECOND => Some([0.5, 1.0].map(|speed| {
                        extrapolated(from, to, mix(*seen as f64, index as f64, speed))
                    })),
                    _ => None,
                };
            let is_alone = faces.len() == 1 && samples[*seen].len() == 1;
            for (number, face) in faces.iter().enumerate() {
                let distances = expected
                    .iter()
                    .flatten()
                    .map(|at| distance(at, face, aspect));
                let distance = distances.fold(distance(last, face, aspect), f64::min);
                let ratio = size_ratio(last, face);
                let is_stride = index - seen <= MAX_BLURRED + 1
                    && distance * face.size[1] <= MAX_STRIDE
                    && (is_alone || moves_on(&(*seen, *last), &(index, *face), samples, aspect));
                if (distance <= MAX_DISTANCE || is_stride)
                    && ratio <= MAX_RATIO
                    && !occlusions.is_passer_by(&tracks[track], index, face)
                {
                    let staleness = if index - seen > SECOND {
                        MAX_DISTANCE / 2.0
                    } else {
                        0.0
                    };
                    links.push((distance + ratio + staleness, track, number));
                }
            }
        }
        links.sort_by(|one, other| one.0.total_cmp(&other.0));
        let mut unlinked: Vec<Option<Face>> = faces.iter().copied().map(Some).collect();
        for (_, track, number) in links {
            if tracks[track].last().is_some_and(|(seen, _)| *seen < index) {
                tracks[track].extend(unlinked[number].take().map(|face| (index, face)));
            }
        }
        tracks.extend(
            unlinked
                .into_iter()
                .flatten()
                .map(|face| vec![(index, face)]),
        );
    }
    tracks
}

/// The runs of samples without a subject.
fn gaps(chosen: &[Option<Face>]) -> Vec<Range<usize>> {
    let mut gaps = Vec::new();
    let mut start = 0;
    for run in chosen.chunk_by(|one, next| one.is_some() == next.is_some()) {
        gaps.extend(run[0].is_none().then_some(start..start + run.len()));
        start += run.len();
    }
    gaps
}
