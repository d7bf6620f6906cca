//! What a node asks of its worker process, and what the worker reports it made. The actors carry
//! both as opaque bytes; both ends are always the same build.

use std::ops::Range;
use std::path::PathBuf;

use cluster::model::{Digest, ObjectRef, PlanFacts};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use framelane_timeline::faces::Section;
use framelane_timeline::speech::{Chunk, Speech};

use crate::composition::time::MediaTime;
use crate::composition::{Composition, LateRequest, SourceKind, SourceUse, Warning};
use crate::media::Report;
use crate::media::chunks::Encode;
use crate::plan::{CutSettings, Placeholder, Probe, Spans};
use crate::render::path::PathCounts;

/// What a node sends to its worker: an order, with what applies to any kind of them.
#[derive(Debug, Serialize, Deserialize)]
pub struct Envelope {
    /// The work.
    pub order: Order,
    /// With these values, the order's composition is a stand-in.
    pub late: Option<LateRequest>,
    /// The workspace of an order that draws frames. Decoded images are reused only within a workspace.
    pub workspace: Option<String>,
    /// The order's sources are incomplete. A failure that they may have caused asks for the whole ones.
    pub has_partial_sources: bool,
}

impl Envelope {
    /// An order with whole sources, and without late values or a workspace.
    pub fn new(order: Order) -> Self {
        Self {
            order,
            late: None,
            workspace: None,
            has_partial_sources: false,
        }
    }
}

/// One run's work. Every path is of a file on this machine.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Order {
    /// Probe, resolve and cut.
    Prepare(PrepareOrder),
    /// Render consecutive segments, one output each.
    Segments(SegmentsOrder),
    /// Mix the whole timeline's sound.
    Audio(AudioOrder),
    /// Make the published file.
    Join(JoinOrder),
    /// Look at an upload or import.
    Ingest(IngestOrder),
    /// Draw single frames.
    Preview(PreviewOrder),
    /// List the byte ranges that an excerpt lacks.
    Ranges {
        /// The excerpt so far.
        file: PathBuf,
        /// What is to be decoded.
        spans: Spans,
    },
    /// Only confirm: the node does the work.
    Confirm,
    /// One step of audio in chunks.
    AudioStep(AudioOrder, AudioStep),
    /// Find the faces and cuts in a section of a source.
    Faces {
        /// The video or image.
        source: FetchedSource,
        /// The part to analyse.
        section: Section,
        /// The file for the result.
        out: PathBuf,
    },
}

/// [`Order::AudioStep`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum AudioStep {
    /// Mix the chunk with this index.
    Mix(usize),
    /// Encode a chunk from files of PCM, each with the position of its first sample.
    Encode(Encode, Vec<(u64, PathBuf)>),
    /// Ask for the encodes that are missing, or concatenate them.
    Assemble {
        /// That of each mixed chunk.
        summaries: Vec<PathBuf>,
        /// All encodes so far.
        encoded: Vec<(Encode, PathBuf)>,
    },
}

/// [`Order::Ingest`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IngestOrder {
    /// The file's bytes.
    pub file: PathBuf,
    /// Its type, from its first bytes.
    pub content_type: String,
    /// Whether all that is in it is asked for.
    pub in_full: bool,
}

/// [`Order::Prepare`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PrepareOrder {
    /// What to render.
    pub composition: Composition,
    /// Its files, in the order of `Composition::source_urls`.
    pub sources: Vec<FetchedSource>,
    /// How the output is cut.
    pub cuts: CutSettings,
    /// `limits.duration`.
    pub max_duration: MediaTime,
    /// `limits.render_pixels`.
    pub max_render_pixels: u64,
    /// Makes the transcript of its captions instead of a plan.
    pub is_transcription: bool,
    /// Where outputs go.
    pub out: PathBuf,
}

/// [`Order::Preview`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PreviewOrder {
    /// What to draw.
    pub composition: Composition,
    /// Its files, in the order of `Composition::source_urls`.
    pub sources: Vec<FetchedSource>,
    /// `limits.duration`.
    pub max_duration: MediaTime,
    /// `limits.render_pixels`.
    pub max_render_pixels: u64,
    /// The moments to show, of which there is at least one. Several come on one sheet.
    pub at: Vec<MediaTime>,
    /// A JPEG instead of a PNG.
    pub as_jpeg: bool,
    /// Spaces as many frames as `at` has evenly over the output, and labels them with their times.
    pub is_spread: bool,
    /// Shows transparency as a checkerboard.
    pub with_checkerboard: bool,
    /// Also returns the layout of the first frame.
    pub with_layout: bool,
    /// Also decodes the images that the frames do not show.
    pub is_proof: bool,
    /// The `render_scale` of the render, if `composition` has a reduced one. Warnings refer to it.
    pub output_scale: Option<f64>,
    /// The sources that `sources` leaves out.
    pub placeholders: Vec<Placeholder>,
    /// Frames of a contact sheet that earlier runs have left in `out`. Each further frame is one output.
    pub frames_done: usize,
    /// Where outputs go.
    pub out: PathBuf,
}

/// A file the composition names, fetched.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FetchedSource {
    /// As the composition has it.
    pub url: String,
    /// Who names it first, like `elements[1].source_url`.
    pub path: String,
    /// What it is taken for there.
    pub kind: SourceKind,
    /// Its place in the store.
    pub object: ObjectRef,
    /// Its bytes.
    pub file: PathBuf,
    /// What stands for it in cache keys, if not the object's digest.
    pub identity: Option<Digest>,
    /// What is known of its speech.
    pub speech: Speech,
}

impl FetchedSource {
    /// One of which no analysis is known.
    pub(crate) fn new(
        used: SourceUse,
        (object, identity): (ObjectRef, Option<Digest>),
        file: PathBuf,
    ) -> Self {
        Self {
            url: used.url,
            path: used.path,
            kind: used.kind,
            object,
            file,
            identity,
            speech: Speech::default(),
        }
    }

    /// What stands for it in scenes and cache keys.
    pub(crate) fn digest(&self) -> Digest {
        self.identity.unwrap_or(self.object.sha256)
    }
}

/// [`Order::Segments`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SegmentsOrder {
    /// The plan object's bytes.
    pub plan: PathBuf,
    /// Source `n` of the plan.
    pub sources: Vec<PathBuf>,
    /// Font `n` of the plan.
    pub fonts: Vec<PathBuf>,
    /// Indices in the plan's cuts: output `i` of the run is segment `segments[i]`.
    pub segments: Vec<u32>,
    /// Where outputs go.
    pub out: PathBuf,
}

/// [`Order::Audio`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AudioOrder {
    /// The plan object's bytes.
    pub plan: PathBuf,
    /// Source `n` of the plan.
    pub sources: Vec<PathBuf>,
    /// Where outputs go.
    pub out: PathBuf,
}

/// [`Order::Join`]. The inputs' digests were checked when they were brought here.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinOrder {
    /// The plan object's bytes.
    pub plan: PathBuf,
    /// Segment files in order.
    pub segments: Vec<PathBuf>,
    /// The encoded sound.
    pub audio: Option<PathBuf>,
    /// Where outputs go.
    pub out: PathBuf,
}

/// One finished output, as the worker describes it to its node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Made {
    /// Of prepare.
    Plan {
        /// The plan object.
        plan: PathBuf,
        /// The findings object, for clients.
        findings: PathBuf,
        /// The facts that the coordinator uses.
        facts: PlanFacts,
    },
    /// One segment.
    Segment {
        /// The segment file.
        file: PathBuf,
        /// How its frames were made.
        paths: PathCounts,
        /// The CPU time that they took.
        cpu: super::StageTimes,
        /// Their GPU traffic.
        gpu: crate::render::GpuTraffic,
    },
    /// The sound.
    Audio {
        /// The file.
        file: PathBuf,
    },
    /// The published file.
    Artifact {
        /// The file.
        file: PathBuf,
        /// A list of the frames' digests, where they are kept.
        frames: Option<PathBuf>,
        /// A JPEG thumbnail.
        thumbnail: Option<PathBuf>,
        /// How long joining took.
        join_millis: u64,
        /// Damage of the sources that was met while segments and sound were made.
        warnings: Vec<Warning>,
    },
    /// Single frames.
    Preview {
        /// The picture.
        file: PathBuf,
        /// SHA-256 of each frame as it would go to the encoder, in hexadecimal digits.
        digests: Vec<String>,
        /// Beyond those that validation gave.
        warnings: Vec<Warning>,
        /// With the first frame: what was changed without being asked for.
        corrections: Vec<crate::timeline::AppliedCorrection>,
        /// That of the first frame, on request.
        layout: Option<crate::timeline::FrameLayout>,
    },
    /// The byte ranges that an excerpt lacks.
    Ranges(Vec<Range<u64>>),
    /// Prepare needs these chunks first.
    SpeechNeeded {
        /// Their audio, one after another, as s16le.
        file: PathBuf,
        /// Each with the digest of its source's object.
        chunks: Vec<(Digest, Chunk)>,
    },
    /// The result of a transcription task.
    Transcript {
        /// Its JSON.
        file: PathBuf,
        /// Beyond those that validation gave.
        warnings: Vec<Warning>,
    },
    /// The audio needs these chunks encoded first.
    EncodesNeeded(Vec<Encode>),
    /// Prepare needs these sections analysed first, each with the digest of its source's object.
    FacesNeeded(Vec<(Digest, Section)>),
    /// An auxiliary task has finished.
    Auxiliary {
        /// Its result.
        file: PathBuf,
        /// Whether that lacks frames which the whole source may have.
        is_partial: bool,
    },
    /// The answer to [`Order::Confirm`].
    Confirmed,
    /// What an upload or import is.
    Probed {
        /// What was found.
        probe: Probe,
        /// All of it, where that was asked for.
        report: Option<Report>,
    },
}

/// Bytes of an [`Envelope`] or an output's description.
///
/// # Errors
/// When a path is not valid UTF-8.
pub fn encode<T: Serialize>(value: &T) -> Result<Vec<u8>, serde_json::Error> {
    serde_json::to_vec(value)
}

/// Reads what [`encode`] wrote.
///
/// # Errors
/// When the bytes are something else.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, serde_json::Error> {
    serde_json::from_slice(bytes)
}

/// Bytes of a preview request. With `late`, its composition is a stand-in, and the bytes are a pair.
///
/// # Errors
/// As [`encode`].
pub fn encode_with_late<T: Serialize>(
    value: &T,
    late: Option<&LateRequest>,
) -> Result<Vec<u8>, serde_json::Error> {
    match late {
        Some(late) => encode(&(value, late)),
        None => encode(value),
    }
}

/// Reads what [`encode_with_late`] wrote.
///
/// # Errors
/// As [`decode`].
pub fn decode_with_late<T: DeserializeOwned>(
    bytes: &[u8],
) -> Result<(T, Option<LateRequest>), serde_json::Error> {
    if bytes.starts_with(b"[") {
        decode(bytes)
    } else {
        Ok((decode(bytes)?, None))
    }
}
