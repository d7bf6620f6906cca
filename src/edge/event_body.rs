//! What the events of a render's stream carry, as JSON in their `data`.

use cluster::model::JobStatus;
use cluster::state::Job;
use serde::Serialize;
use utoipa::ToSchema;

use super::accepted::AcceptedRequest;
use super::body::{FramesBody, OutputBody, RenderBody, RenderErrorBody, status_schema};
use super::high_water::Reached;
use super::ports::ObservedProgress;
use super::timestamp::rfc3339;

/// The `data` of a server-sent event; the event name selects the variant.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = RenderEvent)]
#[serde(untagged)]
#[expect(dead_code, reason = "only its schema is used")]
#[expect(
    clippy::large_enum_variant,
    reason = "a description that is never made"
)]
pub(crate) enum RenderEventBody {
    /// Data of a `status` event.
    Status(StatusEventBody),
    /// Data of a `segment` event.
    Segment(SegmentEventBody),
    /// Data of a `progress` event.
    Progress(ProgressEventBody),
}

/// A status change. Fields other than `status` and `at` are current when the event is sent.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = StatusEvent)]
pub(crate) struct StatusEventBody {
    /// Render ID.
    pub(crate) id: String,
    /// The new status.
    #[schema(schema_with = status_schema)]
    pub(crate) status: &'static str,
    /// Time of the status change.
    #[schema(format = DateTime)]
    pub(crate) at: Option<String>,
    /// Version number; increases with every change.
    pub(crate) sequence: u64,
    /// Progress from 0 to 1.
    #[schema(minimum = 0, maximum = 1)]
    pub(crate) progress: f64,
    /// Frame counts.
    pub(crate) frames: FramesBody,
    /// The output file, if `completed`.
    pub(crate) output: Option<OutputBody>,
    /// Failure reason, if `failed`.
    pub(crate) error: Option<RenderErrorBody>,
}

/// Segments have finished. A segment later found corrupt is rendered and reported again.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SegmentEvent)]
pub(crate) struct SegmentEventBody {
    /// Render ID.
    pub(crate) id: String,
    /// The newly finished segments.
    pub(crate) segments: Vec<SegmentBody>,
    /// Number of segments finished so far.
    pub(crate) done: usize,
    /// Total number of segments.
    pub(crate) total: u32,
}

/// One segment of a render.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Segment)]
pub(crate) struct SegmentBody {
    /// Segment index, from 0.
    pub(crate) index: u32,
    /// Frame range of the segment: start (inclusive) and end (exclusive).
    pub(crate) frames: Option<[u64; 2]>,
}

/// Progress of the render; never less than an earlier event reported.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ProgressEvent)]
pub(crate) struct ProgressEventBody {
    /// Render ID.
    pub(crate) id: String,
    /// Progress from 0 to 1.
    #[schema(minimum = 0, maximum = 1)]
    pub(crate) progress: f64,
    /// Frame counts.
    pub(crate) frames: FramesBody,
    /// Recent render speed in frames per second, if known.
    pub(crate) fps: Option<f64>,
    /// Estimated seconds until completion, if known.
    pub(crate) eta_seconds: Option<f64>,
}

impl StatusEventBody {
    /// `job`, described as `render`, reached `status`.
    pub(crate) fn new(job: &Job, status: JobStatus, render: RenderBody) -> Self {
        let at = match status {
            JobStatus::Queued => Some(job.submitted_at),
            JobStatus::Processing => job.started_at,
            JobStatus::Completed | JobStatus::Failed | JobStatus::Cancelled => job.finished_at,
        };
        let is_current = status == job.status;
        Self {
            id: render.id,
            status: status.name(),
            at: at.map(rfc3339),
            sequence: render.sequence,
            progress: render.progress,
            frames: render.frames,
            output: render.output.filter(|_| is_current),
            error: render.error.filter(|_| is_current),
        }
    }
}

impl SegmentEventBody {
    /// These segments of `job` are done.
    pub(crate) fn new(job: &Job, segments: &[u32]) -> Self {
        let segment = |index: &u32| SegmentBody {
            index: *index,
            frames: job
                .segment_frames(*index)
                .map(|range| [range.start, range.end]),
        };
        Self {
            id: job.id.to_string(),
            segments: segments.iter().map(segment).collect(),
            done: job.accepted.len(),
            total: job.segment_count,
        }
    }
}

impl ProgressEventBody {
    /// `job` has got as far as `reached`, at the pace that was `observed`.
    pub(crate) fn new(
        job: &Job,
        reached: Reached,
        observed: &ObservedProgress,
        request: Option<&AcceptedRequest>,
    ) -> Self {
        Self {
            id: job.id.to_string(),
            progress: reached.fraction,
            frames: super::describe::frames(job, reached.frames, request),
            fps: observed.fps,
            eta_seconds: observed.eta_seconds,
        }
    }
}
