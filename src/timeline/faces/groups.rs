//! Widens the framing from the subject to the people whom its crop would cut through.

use super::Face;
use super::camera::{Camera, Played, View, mix};
use super::tracks::{self, PATIENCE, SECOND, Track};

/// The ratio of face heights up to which someone is the subject's peer, rather than in the background.
const MAX_RATIO: f64 = 1.6;
/// The speed relative to the subject, in face heights a second, above which someone is passing by.
const MAX_SPEED: f64 = 0.6;
/// Samples that a group must last, unless the shot is short.
const MIN_LENGTH: usize = 4 * SECOND;
/// Samples over which the framing widens or narrows within a shot.
const RAMP: usize = 3 * SECOND / 2;
/// People who join the subject in one shot. Each has the shot planned again.
const MAX_COMPANIONS: usize = 12;

/// The box that the camera keeps in view, in fractions of the source.
#[derive(Debug, Clone, Copy)]
pub(super) struct Framing {
    pub(super) centre: [f64; 2],
    pub(super) size: [f64; 2],
    pub(super) is_group: bool,
}

impl Framing {
    fn of(face: Face) -> Self {
        Self {
            centre: face.centre,
            size: face.size,
            is_group: false,
        }
    }

    /// The box after it has grown by `progress`, 0 to 1, of what it takes to include `face`.
    fn widened(mut self, face: &Face, progress: f64) -> Self {
        for axis in [0, 1] {
            let own = Span::around(self.centre[axis], self.size[axis]);
            let other = Span::around(face.centre[axis], face.size[axis]);
            let start = mix(own.start, own.start.min(other.start), progress);
            let end = mix(own.end, own.end.max(other.end), progress);
            self.centre[axis] = start.midpoint(end);
            self.size[axis] = end - start;
        }
        self.is_group = true;
        self
    }

    fn fits_with(self, face: &Face, views: &[View; 2]) -> bool {
        let both = self.widened(face, 1.0);
        views
            .iter()
            .zip(both.size)
            .all(|(view, size)| size.min(view.part.1 - view.part.0) <= view.window)
    }
}

/// An interval on one axis.
struct Span {
    start: f64,
    end: f64,
}

impl Span {
    fn around(centre: f64, size: f64) -> Self {
        Self {
            start: centre - size / 2.0,
            end: centre + size / 2.0,
        }
    }

    /// The crop of `size` at `focus`. An edge that the source's own stops is infinite, since it cuts nothing off.
    fn of_crop(view: &View, focus: f64, size: f64) -> Self {
        let (start, end) = view.part;
        let free = Self::around(focus, size);
        let crop_start = free.start.min(end - size);
        let crop_end = free.end.max(start + size);
        Self {
            start: if crop_start > start {
                crop_start
            } else {
                f64::NEG_INFINITY
            },
            end: if crop_end < end {
                crop_end
            } else {
                f64::INFINITY
            },
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Visibility {
    Hidden,
    Cut,
    Whole,
}

fn visibility(face: &Face, camera: &Camera, (sample, views): &Played<'_>) -> Visibility {
    let focus: [f64; 2] = camera.at(sample.time).unwrap_or_default().into();
    let [across, down] = [0, 1].map(|axis| {
        let view = &views[axis];
        let face = Span::around(face.centre[axis], face.size[axis]);
        let narrowest = Span::of_crop(view, focus[axis], view.window);
        let widest = Span::of_crop(view, focus[axis], view.widest);
        if narrowest.start <= face.start && face.end <= narrowest.end {
            Visibility::Whole
        } else if widest.start < face.end && face.start < widest.end {
            Visibility::Cut
        } else {
            Visibility::Hidden
        }
    });
    across.min(down)
}

/// The camera of a shot. It follows the `subject` alone, unless a group shows more whole faces.
pub(super) fn camera(
    shot: &[Played<'_>],
    people: &[Track],
    subject: &[Option<Face>],
    aspect: f64,
) -> Camera {
    let peers: Vec<Track> = people
        .iter()
        .map(|track| as_peer(track, subject, aspect))
        .collect();
    let whole_faces = |camera: &Camera| {
        let faces = peers.iter().flatten();
        faces
            .filter(|(index, face)| visibility(face, camera, &shot[*index]) == Visibility::Whole)
            .count()
    };
    let mut framings: Vec<_> = subject.iter().map(|face| face.map(Framing::of)).collect();
    let solo = Camera::following(shot, &framings);
    let mut best = solo.clone();
    let mut latest = solo.clone();
    let mut waiting: Vec<&Track> = peers.iter().collect();
    for _ in 0..MAX_COMPANIONS {
        let is_cropped = |index: usize, face: &Face| match visibility(face, &latest, &shot[index]) {
            Visibility::Whole => false,
            Visibility::Cut => true,
            // Making room for one person has pushed out another.
            Visibility::Hidden => visibility(face, &solo, &shot[index]) != Visibility::Hidden,
        };
        let Some(joined) = waiting
            .iter()
            .position(|peer| join(&mut framings, peer, shot, is_cropped))
        else {
            break;
        };
        waiting.remove(joined);
        latest = Camera::following(shot, &framings);
        if whole_faces(&latest) > whole_faces(&best) {
            best.clone_from(&latest);
        }
    }
    best
}

/// The detections in which someone stays beside the subject, at a similar size.
fn as_peer(track: &Track, subject: &[Option<Face>], aspect: f64) -> Track {
    let mut beside = Track::new();
    let mut offsets = Vec::new();
    for (index, face) in track {
        if let Some(subject) = subject[*index]
            && subject != *face
            && tracks::size_ratio(&subject, face) <= MAX_RATIO
        {
            beside.push((*index, *face));
            offsets.push(Face {
                centre: [0, 1].map(|axis| face.centre[axis] - subject.centre[axis]),
                ..*face
            });
        }
    }
    let staying = (0..beside.len()).filter(|position| {
        let from = position.saturating_sub(SECOND);
        let to = (position + SECOND).min(beside.len() - 1);
        let seconds = (to - from) as f64 / SECOND as f64;
        tracks::distance(&offsets[from], &offsets[to], aspect) <= MAX_SPEED * seconds
    });
    staying.map(|position| beside[position]).collect()
}

/// Adds a peer to the `framings`, in each stretch in which it fits and `is_cropped`. Returns whether there is one.
fn join(
    framings: &mut [Option<Framing>],
    peer: &Track,
    shot: &[Played<'_>],
    is_cropped: impl Fn(usize, &Face) -> bool,
) -> bool {
    let cropped: Vec<usize> = peer
        .iter()
        .filter(|(index, face)| is_cropped(*index, face))
        .map(|(index, _)| *index)
        .collect();
    // A second, or a quarter of a short shot.
    let min_gains = SECOND.min(
        framings
            .iter()
            .flatten()
            .take(4 * SECOND)
            .count()
            .div_ceil(4),
    );
    if cropped.len() < min_gains {
        return false;
    }
    // Positions in this list skip the samples in which the subject is lost.
    let mut framed: Vec<(usize, &mut Framing)> = framings
        .iter_mut()
        .enumerate()
        .filter_map(|(index, framing)| Some((index, framing.as_mut()?)))
        .collect();
    let length = framed.len();
    let fitting: Vec<usize> = (0..length)
        .filter(|position| {
            let (index, framing) = &framed[*position];
            nearest(peer, *index).is_some_and(|face| framing.fits_with(face, &shot[*index].1))
        })
        .collect();
    let mut has_joined = false;
    for stretch in fitting.chunk_by(|one, next| next - one <= SECOND) {
        // A short misfit is bridged at the ends of the shot too.
        let first = Some(stretch[0]).filter(|first| *first >= SECOND);
        let last = stretch
            .last()
            .copied()
            .filter(|last| last + SECOND < length);
        let positions = first.unwrap_or(0)..last.map_or(length, |last| last + 1);
        let gains = stretch
            .iter()
            .filter(|position| cropped.binary_search(&framed[**position].0).is_ok());
        let is_lasting = stretch.len() >= MIN_LENGTH.min(length.div_ceil(2));
        let mostly_fits = stretch.len() * 10 >= positions.len() * 9;
        if !is_lasting || !mostly_fits || gains.count() < min_gains {
            continue;
        }
        has_joined = true;
        for position in positions {
            let ends = first.into_iter().chain(last);
            let from_end = ends
                .map(|end| end.abs_diff(position))
                .fold(RAMP, usize::min);
            let (index, framing) = &mut framed[position];
            if let Some(face) = nearest(peer, *index) {
                **framing = framing.widened(face, from_end as f64 / RAMP as f64);
            }
        }
    }
    has_joined
}

/// The detection that is closest to sample `index`, unless the person is gone.
fn nearest(track: &Track, index: usize) -> Option<&Face> {
    let next = track.partition_point(|(seen, _)| *seen < index);
    let neighbours = track.iter().skip(next.saturating_sub(1)).take(2);
    let (seen, face) = neighbours.min_by_key(|(seen, _)| seen.abs_diff(index))?;
    (seen.abs_diff(index) <= PATIENCE).then_some(face)
}
