//! Plans smart copy: which GOPs of the sources the output shows unchanged, or why there are none.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use cluster::model::{FrameIndex, FrameRange};

use super::child::Run;
use super::segment::encode_settings;
use crate::composition::{Element, ElementKind, Warning, WarningCode};
use crate::media::bitstream::{self, Chroma, Coded};
use crate::media::container::{self, Input, Packets};
use crate::media::{
    Conformance, EncodeMode, Frame, MediaEngine, MediaError, PictureReport, VideoInfo,
};
use crate::output::{Holds, VideoCodec};
use crate::plan::{Copied, Plan};
use crate::render::path;
use crate::scene::Content;
use crate::timeline::{Matrix, Timeline, YuvColor};

/// Consecutive GOPs are one task up to this many frames.
const MAX_FRAMES: u64 = 900;
/// Fewer frames of a GOP are not worth a task and a keyframe. They also agree by chance if speed or rate differ slightly.
const MIN_PREFIX: u64 = 12;
/// The most consecutive B-frames.
const MAX_REORDER: u64 = 16;
const MAX_WARNINGS: usize = 10;
const OTHER_SETTINGS: &str =
    "its SPS or PPS differs from that of the copied clips; encode all with the same settings";

/// Output frames with the source frames that they show, in order.
pub(super) type Copies = Vec<(FrameRange, Copied)>;

/// The search for GOPs to copy.
pub(super) struct Search<'a> {
    pub(super) engine: &'a dyn MediaEngine,
    /// It has no segments yet.
    pub(super) plan: &'a Plan,
    /// The file and the keyframes of each source.
    pub(super) files: &'a [PathBuf],
    pub(super) keyframes: &'a [Vec<u64>],
    pub(super) scratch: &'a Path,
    pub(super) run: &'a Run,
}

/// The warning of a render in which nothing is copied.
pub(super) fn unused(reason: &str) -> Warning {
    Warning::of(
        "encoding.smart_copy",
        WarningCode::SmartCopyUnused,
        format!("no frames were copied: {reason}"),
    )
}

/// Whether the audio is copied, and the output shows no video that could be.
pub(super) fn is_for_audio(plan: &Plan) -> bool {
    let composition = &plan.timeline.composition;
    let shows_video = composition.output_format.facts().holds != Holds::Sound
        && composition.elements.iter().any(is_video);
    !shows_video && plan.copied_audio().is_some()
}

/// Whether only its matrix differs from the output's, as far as the SPS does not tell. Untagged SD counts as BT.601.
fn is_bt601(video: &VideoInfo) -> bool {
    video.color
        == YuvColor {
            matrix: Matrix::Bt601,
            ..YuvColor::OUTPUT
        }
        && (video.width, video.height) == (video.coded_width, video.coded_height)
        && video.rotation == 0
        && !video.mirrored
}

fn frame_count(copies: &Copies) -> u64 {
    copies.iter().map(|(frames, _)| frames.count()).sum()
}

fn is_video(element: &Element) -> bool {
    element.is_visible() && matches!(element.kind, ElementKind::Video(_))
}

impl Search<'_> {
    /// The `avcC` record that covers most frames, and its copies.
    pub(super) fn find(&self, warnings: &mut Vec<Warning>) -> Result<(Vec<u8>, Copies), Warning> {
        let timeline = &self.plan.timeline;
        let composition = &timeline.composition;
        if composition.coding().codec != Some(VideoCodec::H264) {
            return Err(unused("the output is not H.264"));
        }
        if composition.encoding.keyframe_interval.is_some() {
            return Err(unused(
                "copied GOPs keep their length; remove `keyframe_interval`",
            ));
        }
        let (mut by_config, mut reasons) = (BTreeMap::<_, Copies>::new(), BTreeMap::new());
        for (frames, copied) in self.unchanged_gops() {
            match self.longest_prefix(copied) {
                Ok((config, prefix)) => {
                    let frames = FrameRange {
                        end: frames.start + prefix.frames.count(),
                        ..frames
                    };
                    extend(by_config.entry(config).or_default(), frames, prefix);
                }
                Err(error) => drop(reasons.insert(copied.source, reason(error))),
            }
            self.run.advance(1);
        }
        let mut candidates: Vec<_> = by_config.into_iter().collect();
        // Encoded frames are BT.709.
        candidates.retain(|(_, copies)| {
            let video = timeline.sources[copies[0].1.source].info.video.as_ref();
            video.is_some_and(|video| video.plain) || frame_count(copies) == timeline.frames
        });
        candidates.sort_by_cached_key(|(_, copies)| frame_count(copies));
        while let Some((config, copies)) = candidates.pop() {
            let is_complete = frame_count(&copies) == timeline.frames;
            match if is_complete {
                Ok(())
            } else {
                self.try_encoder(&config)
            } {
                Ok(()) => {
                    for (_, other) in candidates.iter().flat_map(|(_, copies)| copies) {
                        reasons.insert(other.source, OTHER_SETTINGS.to_owned());
                    }
                    warnings.extend(self.omitted_clips(&copies, &reasons));
                    return Ok((config, copies));
                }
                Err(error) => drop(reasons.insert(copies[0].1.source, reason(error))),
            }
            self.run.advance(1);
        }
        let videos = composition
            .elements
            .iter()
            .filter(|element| is_video(element));
        let longest =
            videos.max_by_key(|element| timeline.span(element).map(|(start, end)| end - start));
        let reason = longest.and_then(|element| explain(self, element, &reasons));
        Err(unused(reason.as_deref().unwrap_or(
            "the composition has no video element, and its audio is not a single unprocessed clip of 48 kHz stereo AAC",
        )))
    }

    /// A warning for each played clip of which no frame is among the `copies`.
    fn omitted_clips(&self, copies: &Copies, reasons: &BTreeMap<usize, String>) -> Vec<Warning> {
        let timeline = &self.plan.timeline;
        let videos = timeline
            .composition
            .elements
            .iter()
            .filter(|element| is_video(element));
        if videos.count() == 1 || frame_count(copies) == timeline.frames {
            return Vec::new();
        }
        let mut shown = BTreeSet::new();
        let mut copied = BTreeSet::new();
        for frame in 0..timeline.frames {
            self.run.advance(1);
            let next = copies.get(copies.partition_point(|(frames, _)| frames.end <= frame));
            let elements = timeline
                .evaluate(FrameIndex(frame))
                .elements
                .into_iter()
                .flatten();
            if next.is_some_and(|(frames, _)| frames.start <= frame) {
                copied.extend(elements);
            } else {
                shown.extend(elements);
            }
        }
        let omitted = shown
            .difference(&copied)
            .map(|index| &timeline.composition.elements[*index]);
        let played = omitted.filter(|element| matches!(&element.kind, ElementKind::Video(video) if video.freeze_at.is_none()));
        let warning = |element: &Element| {
            let message = format!(
                "the whole clip is encoded: {}",
                explain(self, element, reasons)?
            );
            Some(Warning::of(
                element.path(),
                WarningCode::SmartCopyPartial,
                message,
            ))
        };
        played.filter_map(warning).take(MAX_WARNINGS).collect()
    }

    /// The start of a GOP without the B-frames that refer to a frame after it, and its `avcC` record.
    fn longest_prefix(&self, mut copied: Copied) -> Result<(Vec<u8>, Copied), MediaError> {
        let shortest = copied.frames.count().saturating_sub(MAX_REORDER).max(2);
        loop {
            match self.engine.check_copy(
                &self.files[copied.source],
                copied.frames,
                self.plan.timeline.composition.frame_rate,
            ) {
                Err(_) if copied.frames.count() > shortest => copied.frames.end -= 1,
                result => return Ok((result?, copied)),
            }
        }
    }

    /// Of each GOP, the first frames that follow one another in the output, each alone on the canvas.
    fn unchanged_gops(&self) -> Copies {
        let mut gops = Copies::new();
        let timeline = &self.plan.timeline;
        for frame in 0..timeline.frames {
            self.run.advance(1);
            let Some((source, index)) = unchanged_frame(timeline, frame) else {
                continue;
            };
            let single = |start: u64| FrameRange {
                start,
                end: start + 1,
            };
            if self
                .keyframes
                .get(source)
                .is_some_and(|keyframes| keyframes.binary_search(&index).is_ok())
            {
                gops.push((
                    single(frame),
                    Copied {
                        source,
                        frames: single(index),
                    },
                ));
            } else if let Some((frames, gop)) = gops.last_mut()
                && (frames.end, gop.source, gop.frames.end) == (frame, source, index)
            {
                frames.end += 1;
                gop.frames.end += 1;
            }
        }
        gops.retain(|(frames, gop)| {
            let video = timeline.sources[gop.source].info.video.as_ref();
            let is_whole = self.keyframes[gop.source]
                .binary_search(&gop.frames.end)
                .is_ok()
                || video.is_some_and(|video| video.frames.len() == gop.frames.end);
            frames.count() >= if is_whole { 2 } else { MIN_PREFIX }
        });
        gops
    }

    /// Encodes two frames for `config`, so that no segment fails for it later.
    fn try_encoder(&self, config: &[u8]) -> Result<(), MediaError> {
        let (settings, file) = (
            encode_settings(self.plan, FrameRange { start: 0, end: 2 }),
            self.scratch.join("trial.mp4"),
        );
        let mode = EncodeMode::Conformed(Conformance {
            avc_config: Some(config.to_vec()),
            holds: Vec::new(),
        });
        let mut sink = self.engine.encode(&settings, &mode, &file)?;
        let frame = Frame::grey(settings.width, settings.height);
        sink.push(&frame)?;
        sink.push(&frame)?;
        sink.finish()?;
        Ok(std::fs::remove_file(file)?)
    }
}

fn reason(error: MediaError) -> String {
    match error {
        MediaError::Unsupported(reason) => reason,
        other => other.to_string(),
    }
}

/// Appends a GOP, to the last copy if it continues that.
fn extend(copies: &mut Copies, frames: FrameRange, gop: Copied) {
    match copies.last_mut() {
        Some((last, copied))
            if (last.end, copied.source, copied.frames.end)
                == (frames.start, gop.source, gop.frames.start)
                && frames.end - last.start <= MAX_FRAMES =>
        {
            (last.end, copied.frames.end) = (frames.end, gop.frames.end);
        }
        _ => copies.push((frames, gop)),
    }
}

/// The source and its frame that output frame `frame` equals.
fn unchanged_frame(timeline: &Timeline, frame: u64) -> Option<(usize, u64)> {
    let shown = timeline.evaluate(FrameIndex(frame));
    let (source, info) = timeline.source_of((*shown.elements.last()?)?)?;
    let video = info
        .video
        .as_ref()
        .filter(|video| video.codec == "h264" && (video.plain || is_bt601(video)))?;
    let is_alone = path::base(&shown.scene, |_| Some((video.width, video.height)))? + 1
        == shown.scene.nodes.len();
    match shown.scene.layers().last()?.content {
        Content::Video { frame, .. } if is_alone => Some((source, frame)),
        _ => None,
    }
}

/// Why a video element is not copied. `reasons` are the media engine's, by source.
fn explain(
    search: &Search<'_>,
    element: &Element,
    reasons: &BTreeMap<usize, String>,
) -> Option<String> {
    let timeline = &search.plan.timeline;
    let composition = &timeline.composition;
    let path = element.path();
    let (source, info) = timeline.source_of(element.index)?;
    let video = info.video.as_ref()?;
    let rate = f64::from(composition.frame_rate.numerator())
        / f64::from(composition.frame_rate.denominator());
    let source_rate = video.frames.nominal_rate().unwrap_or(rate);
    let (width, height) = composition.render_size();
    let changes = [
        (
            (video.width != width),
            format!("`width` to {}", video.width),
        ),
        (
            (video.height != height),
            format!("`height` to {}", video.height),
        ),
        (
            (source_rate - rate).abs() > 0.001,
            format!("`frame_rate` to {source_rate}"),
        ),
    ];
    let mut changes: Vec<_> = changes
        .into_iter()
        .filter_map(|(applies, change)| applies.then_some(change))
        .collect();
    if composition.render_scale != 1.0 && (width, height) != (video.width, video.height) {
        changes.push("`render_scale` to 1".to_owned());
    }
    Some(if video.codec != "h264" {
        format!("{path} is {}, not H.264", video.codec)
    } else if video.rotation != 0 || video.mirrored {
        format!("{path} is stored rotated or mirrored")
    } else if !video.plain {
        let report = search
            .engine
            .report(&search.files[source], &timeline.sources[source].info);
        let track = report.ok().and_then(|report| {
            report
                .tracks
                .into_iter()
                .find_map(|track| track.video.filter(|_| track.used))
        });
        let found = track
            .zip(headers(&search.files[source], video.track))
            .map(|(track, headers)| conversions(video, &track, &headers));
        let found = found
            .filter(|found| !found.is_empty())
            .unwrap_or_else(|| "needs a colour conversion to BT.709".to_owned());
        let condition = if is_bt601(video) {
            "; such clips are copied only if every frame of the output can be"
        } else {
            ""
        };
        format!("{path} {found}{condition}")
    } else if let Some(reason) = reasons.get(&source) {
        format!("{path} does not qualify, because {reason}")
    } else if changes.is_empty() && !element.redactions().is_empty() {
        format!(
            "{path} shows no whole GOP unchanged, and frames with a region of `redact` are never copied"
        )
    } else if changes.is_empty() && !video.frames.is_constant(2 * video.frames.tolerance()) {
        format!(
            "{path} has a variable frame rate, nominally {source_rate}, and shows no whole GOP unchanged"
        )
    } else if changes.is_empty() {
        format!("{path} shows no whole GOP unchanged, at normal speed and with nothing on top")
    } else {
        format!(
            "{path} does not match the output; set {}",
            changes.join(", ")
        )
    })
}

/// What the SPS of a file's video track declares.
fn headers(file: &Path, track: usize) -> Option<Coded> {
    let contents = container::read(file).ok()?;
    let track = contents.tracks.get(track)?;
    let description = track.descriptions.first()?;
    let mut bytes = Vec::new();
    let keyframe = track.packets.iter().find(|packet| packet.flags.is_sync)?;
    // An excerpt lacks the packet, but then the container has the SPS.
    _ = Packets::new(Input::open(file).ok()?).read(track, keyframe, &mut bytes);
    bitstream::coded(&description.codec, &description.config, &bytes)
}

/// The properties for which a track's frames are converted, as a predicate.
fn conversions(video: &VideoInfo, track: &PictureReport, headers: &Coded) -> String {
    let color = &track.color;
    let matrix = format!(
        "has the colour matrix {} ({}), not bt709",
        color.matrix, color.matrix_from
    );
    let depth = format!("is {}-bit, not 8-bit", headers.depth);
    let properties = [
        (headers.is_interlaced, "is interlaced"),
        (headers.depth != 8, &depth),
        (headers.chroma != Chroma::Yuv420, "is not 4:2:0"),
        (
            track
                .pixel_aspect
                .or(headers.pixel_aspect)
                .is_some_and(|(width, height)| width != height)
                && video.width != video.coded_width,
            "has non-square pixels",
        ),
        (track.crop != [0; 4], "is cropped by its container"),
        (color.curve != "sdr", "is HDR"),
        (color.range == "full", "is full-range, not limited-range"),
        (color.matrix != "bt709", &matrix),
        (
            video.color.centered_chroma,
            "has centred chroma, not left-sited",
        ),
    ];
    let found: Vec<&str> = properties
        .into_iter()
        .filter_map(|(applies, property)| applies.then_some(property))
        .collect();
    found.join(" and ")
}
