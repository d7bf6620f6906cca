//! `WebM` files of pictures and sound that are encoded already, with transparency: `GStreamer` 1.22 writes none. Their
//! index lies in front, and equal streams make equal files.

mod ebml;
mod stream;

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

use ebml::{Element, head};
use stream::{Block, Part, Streams};

use super::{JoinSettings, MediaError};

/// Longest stretch of time in one cluster, in ms: players read whole ones.
const LONGEST_CLUSTER: i64 = 5_000;

/// Joins `segments` and `audio` into `out`.
///
/// # Errors
/// [`MediaError::Invalid`] when they don't fit together or to `settings`, [`MediaError::Io`].
pub(super) fn join(
    segments: &[PathBuf],
    audio: Option<&Path>,
    settings: &JoinSettings,
    out: &Path,
) -> Result<(), MediaError> {
    let mut streams = Streams::new(settings.coding, settings.rate);
    for segment in segments {
        streams.add_pictures(segment)?;
    }
    if streams.frames != settings.frames {
        return Err(MediaError::Invalid(format!(
            "the segments have {} frames, expected {}",
            streams.frames, settings.frames
        )));
    }
    match (audio, settings.samples) {
        (Some(file), Some(samples)) => streams.add_sound(file, samples)?,
        (None, None) => {}
        _ => {
            return Err(MediaError::Invalid(
                "the audio input is missing or unexpected".into(),
            ));
        }
    }
    write(streams, out)
}

/// Puts pictures and their opacity, each a stream of its own, into one file, and answers the frames.
///
/// # Errors
/// As [`join`].
pub(super) fn pair(
    color: &Path,
    opacity: &Path,
    settings: &super::EncodeSettings,
    out: &Path,
) -> Result<u64, MediaError> {
    let mut streams = Streams::new(settings.coding, settings.rate);
    streams.add_pair(color, opacity)?;
    let frames = streams.frames;
    write(streams, out)?;
    Ok(frames)
}

type Piece = Element<Part>;

fn write(mut streams: Streams, out: &Path) -> Result<(), MediaError> {
    let mut blocks = std::mem::take(&mut streams.blocks);
    // No two blocks of a track share a millisecond, and this sort needs no second buffer.
    blocks.sort_unstable_by_key(|block| (block.at, block.track));
    let clusters = clusters(&blocks);
    let info = Piece::of(
        0x1549_a966,
        [
            Piece::number(0x002a_d7b1, 1_000_000),
            Piece::float(0x4489, streams.millis()),
            Piece::bytes(0x4d80, b"framelane"),
            Piece::bytes(0x5741, b"framelane"),
        ],
    );
    let tracks = streams.tracks();
    let lengths: Vec<u64> = clusters.iter().map(|one| cluster(one).length()).collect();
    // Places are written in full length: what lies before the clusters is as long with any.
    let front = |places: &Places| {
        [
            places.seek_head(),
            info.clone(),
            tracks.clone(),
            places.cues(&clusters),
        ]
    };
    let mut places = Places {
        front: [0; 4],
        clusters: vec![0; clusters.len()],
    };
    let mut at = 0;
    for (piece, place) in front(&places).iter().zip(0..) {
        places.front[place] = at;
        at += piece.length();
    }
    for (place, length) in places.clusters.iter_mut().zip(&lengths) {
        *place = at;
        at += length;
    }

    let mut file = BufWriter::new(File::create(out)?);
    let mut copy = |part: &Part, out: &mut BufWriter<File>| -> Result<(), MediaError> {
        out.write_all(streams.read(part)?)?;
        Ok(())
    };
    kind().write(&mut file, &mut copy)?;
    file.write_all(&head(0x1853_8067, at))?;
    for piece in front(&places) {
        piece.write(&mut file, &mut copy)?;
    }
    for one in &clusters {
        cluster(one).write(&mut file, &mut copy)?;
    }
    file.flush()?;
    Ok(())
}

/// What kind of file it is.
fn kind() -> Piece {
    let numbers = [
        (0x4286, 1),
        (0x42f7, 1),
        (0x42f2, 4),
        (0x42f3, 8),
        (0x4287, 4),
        (0x4285, 2),
    ];
    let mut fields: Vec<_> = numbers.map(|(id, value)| Piece::number(id, value)).into();
    fields.push(Piece::bytes(0x4282, b"webm"));
    Piece::of(0x1a45_dfa3, fields)
}

/// Blocks in order of time, in stretches that begin with a keyframe where there are pictures.
fn clusters(mut blocks: &[Block]) -> Vec<&[Block]> {
    let mut clusters = Vec::new();
    while let Some((first, following)) = blocks.split_first() {
        let members = following
            .iter()
            .take_while(|block| !block.is_keyframe && block.at - first.at <= LONGEST_CLUSTER);
        let (cluster, rest) = blocks.split_at(1 + members.count());
        clusters.push(cluster);
        blocks = rest;
    }
    clusters
}

fn cluster(blocks: &[Block]) -> Piece {
    let start = blocks.first().map_or(0, |block| block.at);
    let mut parts = vec![Piece::number(0xe7, start.unsigned_abs())];
    parts.extend(blocks.iter().map(|block| block.piece(start)));
    Piece::of(0x1f43_b675, parts)
}

/// Where the parts of a file lie, from the first byte behind the segment's head on.
struct Places {
    /// Of the index of parts, the description, the tracks and the cues.
    front: [u64; 4],
    clusters: Vec<u64>,
}

impl Places {
    /// Where the other parts in front are.
    fn seek_head(&self) -> Piece {
        let ids: [u32; 3] = [0x1549_a966, 0x1654_ae6b, 0x1c53_bb6b];
        let entries = ids
            .iter()
            .zip(self.front.iter().skip(1))
            .map(|(id, place)| {
                let id = Piece::bytes(0x53ab, &id.to_be_bytes());
                Piece::of(0x4dbb, [id, Piece::place(0x53ac, *place)])
            });
        Piece::of(0x114d_9b74, entries.collect::<Vec<_>>())
    }

    /// Where players can begin.
    fn cues(&self, clusters: &[&[Block]]) -> Piece {
        let first = clusters.iter().zip(&self.clusters);
        let first = first.filter_map(|(blocks, place)| Some((blocks.first()?, *place)));
        let points = first
            .filter(|(block, _)| block.is_keyframe)
            .map(|(block, place)| {
                let track = Piece::number(0xf7, block.track);
                let position = Piece::of(0xb7, [track, Piece::place(0xf1, place)]);
                Piece::of(
                    0xbb,
                    [Piece::number(0xb3, block.at.unsigned_abs()), position],
                )
            });
        Piece::of(0x1c53_bb6b, points.collect::<Vec<_>>())
    }
}
