//! Links the faces of a shot into people, and chooses whom to follow.

use std::ops::Range;

use super::Face;

/// From one detection of a person to the next: the distance in face heights, and the ratio of the heights.
const MAX_DISTANCE: f64 = 1.5;
const MAX_RATIO: f64 = 1.6;
/// Samples in a second. Counting them, rather than time, ignores what the edit has removed.
const SECOND: usize = 5;
/// Fewer detections are a false one, unless the shot is as short.
const MIN_DETECTIONS: usize = 3;
/// How long the camera waits for its subject before it turns to someone who was there too.
const PATIENCE: usize = 5 * SECOND;
/// Samples on each side of a change of subject in which the camera is free to pan.
const PAN: usize = 3;

/// One person: indices of samples, in order, with the face in each.
type Track = Vec<(usize, Face)>;

/// The face to follow in each of the `samples` of a shot. `aspect` is the frame's width over its height.
pub(super) fn subject(samples: &[Vec<Face>], aspect: f64) -> Vec<Option<Face>> {
    let weight = |track: &Track| {
        track
            .iter()
            .map(|(_, face)| face.size[1] * face.score)
            .sum::<f64>()
    };
    let mut tracks = link(samples, aspect);
    tracks.retain(|track| {
        track.len() >= MIN_DETECTIONS.min(samples.len().div_ceil(2))
            && track.iter().any(|(_, face)| face.is_certain())
    });
    tracks.sort_by(|one, other| weight(other).total_cmp(&weight(one)));
    let mut chosen = vec![None; samples.len()];
    for track in &tracks {
        // Someone who is never seen with the subject is the same person elsewhere, or follows a cut that was missed.
        let together = track
            .iter()
            .filter(|(index, _)| chosen[*index].is_some())
            .count();
        let is_bystander = together * 10 > track.len();
        for gap in gaps(&chosen) {
            let [first, end] =
                [gap.start, gap.end].map(|edge| track.partition_point(|(index, _)| *index < edge));
            let needed = if is_bystander { PATIENCE } else { SECOND + PAN };
            if gap.len() == samples.len() || end - first >= needed {
                for (index, face) in &track[first..end] {
                    chosen[*index] = Some(*face);
                }
            }
        }
    }
    let seen: Track = chosen
        .iter()
        .enumerate()
        .filter_map(|(index, face)| Some((index, (*face)?)))
        .collect();
    for [(last, from), (first, to)] in seen.array_windows() {
        if distance(from, to, aspect) > 2.0 * MAX_DISTANCE && first - last < 2 * PAN {
            let middle = last.midpoint(first + 1);
            chosen[middle.saturating_sub(PAN).max(seen[0].0 + 1)..samples.len().min(middle + PAN)]
                .fill(None);
        }
    }
    chosen
}

/// In face heights.
fn distance(one: &Face, other: &Face, aspect: f64) -> f64 {
    let across = (one.centre[0] - other.centre[0]) * aspect;
    libm::hypot(across, one.centre[1] - other.centre[1]) / one.size[1].max(other.size[1])
}

/// A track never expires: someone who turns away is found at the same position again.
fn link(samples: &[Vec<Face>], aspect: f64) -> Vec<Track> {
    let mut tracks: Vec<Track> = Vec::new();
    for (index, faces) in samples.iter().enumerate() {
        let mut links = Vec::new();
        for (track, (seen, last)) in tracks.iter().filter_map(|track| track.last()).enumerate() {
            for (number, face) in faces.iter().enumerate() {
                let distance = distance(last, face, aspect);
                let ratio = (last.size[1] / face.size[1]).max(face.size[1] / last.size[1]);
                if distance <= MAX_DISTANCE && ratio <= MAX_RATIO {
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
