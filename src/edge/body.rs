//! Response bodies of the client API: what goes over the wire, spelled as API.md spells it.
//! No domain type is ever serialised to a client.

use std::collections::BTreeMap;

use cluster::model::ProjectId;
use serde::Serialize;
use utoipa::ToSchema;

/// A render, or a task.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = Render)]
pub(crate) struct RenderBody {
    /// ID: `render_` or `task_`, and a ULID.
    #[schema(example = "render_01JABCDEFGHJKMNPQRSTVWXYZ0")]
    pub(crate) id: String,
    /// `render` or `task`.
    #[schema(example = "render")]
    pub(crate) object: &'static str,
    /// `queued`, `processing`, `completed`, `failed` or `cancelled`; the last three are final.
    #[schema(schema_with = status_schema)]
    pub(crate) status: &'static str,
    /// Version number; increases with every change.
    pub(crate) sequence: u64,
    /// Creation time.
    #[schema(format = DateTime)]
    pub(crate) created_at: String,
    /// Start time.
    #[schema(format = DateTime)]
    pub(crate) started_at: Option<String>,
    /// Time at which the final status was reached.
    #[schema(format = DateTime)]
    pub(crate) finished_at: Option<String>,
    /// Progress from 0 to 1. Never decreases, and is 1 only when completed.
    #[schema(minimum = 0, maximum = 1)]
    pub(crate) progress: f64,
    /// Estimated seconds until completion, if known.
    pub(crate) eta_seconds: Option<f64>,
    /// Frames rendered.
    pub(crate) frames: FramesBody,
    /// Summary of the composition. Null for a task, and in a list while the object store is unavailable; `metadata`
    /// and `warnings` may then be incomplete too.
    pub(crate) composition: Option<CompositionBody>,
    /// The output file, once completed.
    pub(crate) output: Option<OutputBody>,
    /// Failure reason.
    pub(crate) error: Option<RenderErrorBody>,
    /// The request's `metadata`.
    pub(crate) metadata: BTreeMap<String, String>,
    /// Warnings: problems that did not stop the render.
    pub(crate) warnings: Vec<WarningBody>,
    /// The request's `Idempotency-Key`.
    pub(crate) idempotency_key: Option<String>,
    /// Time spent in each stage.
    pub(crate) timing: TimingBody,
    /// Same as `object`.
    #[schema(example = "render")]
    pub(crate) kind: &'static str,
    /// Workspace name.
    pub(crate) workspace_id: String,
    /// Time of the last status change.
    #[schema(format = DateTime)]
    pub(crate) updated_at: String,
    /// Same as `finished_at`.
    #[schema(format = DateTime)]
    pub(crate) completed_at: Option<String>,
    /// `progress` in percent, rounded down.
    #[schema(minimum = 0, maximum = 100)]
    pub(crate) progress_percent: u8,
    /// `downloading`, `speaking`, `transcribing`, `analysing`, `compositing` or `encoding` while processing; `uploading`
    /// during delivery to `destination`; otherwise null.
    pub(crate) progress_stage: Option<&'static str>,
    /// The outage or fault that holds it up: `source_unavailable`, `provider_unavailable`, `provider_rate_limited`,
    /// `storage_unavailable`, `storage_full`, `node_failed` or `node_lost`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) waiting_reason: Option<String>,
    /// `transcribe`, `speak` or `remove_background` for a task; null for a render.
    pub(crate) task_type: Option<String>,
    /// The project that it was made from, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) project: Option<ProjectRefBody>,
    /// The batch that it belongs to, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) batch: Option<BatchRefBody>,
    /// What `keep`, `remove` and `remove_silence` have cut out, once the sources are probed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub(crate) cuts: Vec<CutsBody>,
}

/// The cuts of one element.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = Cuts)]
pub(crate) struct CutsBody {
    /// The element, such as `elements[0]`.
    path: String,
    /// What was removed between its trim points. As its `remove`, it gives the same cuts.
    removed: Vec<RemovedBody>,
}

/// A range of source time.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = RemovedRange)]
struct RemovedBody {
    /// Start in seconds.
    start: f64,
    /// End in seconds.
    end: f64,
}

impl From<&crate::timeline::Removed> for CutsBody {
    fn from(cuts: &crate::timeline::Removed) -> Self {
        let removed = cuts
            .ranges
            .iter()
            .map(|&(start, end)| RemovedBody { start, end });
        Self {
            path: cuts.path.clone(),
            removed: removed.collect(),
        }
    }
}

/// A version of a project.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = ProjectRef)]
pub(crate) struct ProjectRefBody {
    /// Project ID.
    id: String,
    /// Version number.
    version: u32,
}

impl From<(ProjectId, u32)> for ProjectRefBody {
    fn from((id, version): (ProjectId, u32)) -> Self {
        Self {
            id: id.to_string(),
            version,
        }
    }
}

/// A row of a batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = BatchRef)]
pub(crate) struct BatchRefBody {
    /// Batch ID.
    pub(crate) id: String,
    /// Row number, from 1.
    pub(crate) row: u32,
}

/// Frame counts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Frames)]
pub(crate) struct FramesBody {
    /// Frames of the output; null until the sources are probed.
    pub(crate) total: Option<u64>,
    /// Frames rendered so far.
    pub(crate) done: u64,
}

/// Summary of a composition.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = CompositionSummary)]
pub(crate) struct CompositionBody {
    /// Canvas width in pixels. If `format_source` supplies it, the output's width, and 0 until the sources are probed.
    pub(crate) width: u64,
    /// Canvas height in pixels, likewise.
    pub(crate) height: u64,
    /// Duration in seconds. Unless set in the request, null until the sources are probed.
    pub(crate) duration: Option<f64>,
    /// Frames per second: a number, or a fraction such as `30000/1001`.
    #[schema(schema_with = rate_schema)]
    pub(crate) frame_rate: serde_json::Value,
    /// Output format.
    pub(crate) output_format: String,
    /// Number of elements.
    pub(crate) element_count: usize,
}

/// The output file.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = RenderOutput)]
pub(crate) struct OutputBody {
    /// Signed download URL, renewed in every response; null once the output has expired or was purged.
    #[schema(format = "uri")]
    pub(crate) url: Option<String>,
    /// Expiry time of `url`; null without one.
    #[schema(format = DateTime)]
    pub(crate) expires_at: Option<String>,
    /// Output format.
    pub(crate) format: String,
    /// Width in pixels; null for audio-only output.
    pub(crate) width: Option<u32>,
    /// Height in pixels; null for audio-only output.
    pub(crate) height: Option<u32>,
    /// Duration in seconds.
    pub(crate) duration: f64,
    /// Frames per second: a number, or a fraction such as `30000/1001`; null for audio-only output.
    #[schema(schema_with = output_rate_schema)]
    pub(crate) frame_rate: Option<serde_json::Value>,
    /// File name, with its extension.
    pub(crate) filename: String,
    /// File size in bytes.
    pub(crate) size_bytes: u64,
    /// SHA-256 of the file, in hexadecimal.
    pub(crate) sha256: String,
    /// Signed URL of a JPEG thumbnail, at most 640 pixels on the longer side; null for audio-only output
    /// and whenever `url` is.
    #[schema(format = "uri")]
    pub(crate) thumbnail_url: Option<String>,
    /// Signed URL of the SRT file that `captions_output` requests; null without any cue, and whenever `url` is.
    #[schema(format = "uri")]
    pub(crate) captions_url: Option<String>,
    /// Delivery to the request's `destination`.
    pub(crate) destination: Option<DestinationBody>,
}

/// Delivery of the output to an S3 bucket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = RenderDestination)]
pub(crate) struct DestinationBody {
    /// Always `s3`.
    #[serde(rename = "type")]
    pub(crate) kind: &'static str,
    /// The bucket's name in the server's configuration.
    pub(crate) bucket: String,
    /// The object's key.
    pub(crate) key: String,
    /// `pending`, `delivered` or `failed`.
    pub(crate) status: &'static str,
    /// Delivery time.
    #[schema(format = DateTime)]
    pub(crate) delivered_at: Option<String>,
    /// ID of a render that was accepted later and has been delivered to this key, so that nothing was written.
    pub(crate) superseded_by: Option<String>,
    /// Failure reason.
    pub(crate) error: Option<RenderErrorBody>,
}

/// Why a render failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = RenderError)]
pub(crate) struct RenderErrorBody {
    /// Machine-readable code, such as `source_not_found`.
    pub(crate) code: String,
    /// Human-readable message.
    pub(crate) message: String,
    /// The element at fault, where there is one.
    pub(crate) details: Vec<super::error::Detail>,
}

/// A problem that did not stop the render.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = Warning)]
pub(crate) struct WarningBody {
    /// Field path, such as `elements[1]`; empty for the whole composition.
    pub(crate) path: String,
    /// Machine-readable code, like `font_substituted`.
    pub(crate) code: String,
    /// Human-readable message.
    pub(crate) message: String,
    /// Start of the affected output range in seconds, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) from: Option<f64>,
    /// End of the affected output range in seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) to: Option<f64>,
    /// True if a render fails for it. A preview lists such warnings, and draws the frame.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub(crate) fails: bool,
}

/// Time spent in each stage of a render; null until the stage has finished.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Timing)]
pub(crate) struct TimingBody {
    /// Milliseconds from submission to the first task.
    pub(crate) queued_ms: Option<u64>,
    /// Milliseconds from the first task to the last segment.
    pub(crate) render_ms: Option<u64>,
    /// Milliseconds spent joining the segments.
    pub(crate) join_ms: Option<u64>,
    /// Total number of segments.
    pub(crate) segments: u32,
    /// Number of segments reused from the cache.
    pub(crate) segments_from_cache: u32,
    /// Number of frames that `encoding.smart_copy` takes from the sources. The admin API's job list omits it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(crate) frames_copied: Option<u64>,
}

/// A page of renders, newest first.
#[derive(Debug, ToSchema)]
#[schema(as = RenderList)]
#[expect(
    dead_code,
    reason = "describes the answer, which is written item by item"
)]
pub(crate) struct RenderListBody {
    /// The renders.
    pub(crate) data: Vec<RenderBody>,
    /// Pass as `cursor` to get the next page.
    pub(crate) next_cursor: Option<String>,
    /// Whether there is a next page.
    pub(crate) has_more: bool,
}

/// A download URL.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Download)]
pub(crate) struct DownloadBody {
    /// The signed URL.
    #[schema(format = "uri")]
    pub(crate) url: String,
    /// Expiry time of the URL.
    #[schema(format = DateTime)]
    pub(crate) expires_at: String,
}

pub(super) fn status_schema() -> utoipa::openapi::schema::Schema {
    utoipa::openapi::ObjectBuilder::new()
        .schema_type(utoipa::openapi::schema::Type::String)
        .enum_values(Some(super::status::NAMES.map(|(name, _)| name)))
        .build()
        .into()
}

fn output_rate_schema() -> utoipa::openapi::schema::Schema {
    use utoipa::openapi::schema::Type;
    let kinds = [Type::Number, Type::String, Type::Null];
    let kinds = kinds.map(|kind| utoipa::openapi::ObjectBuilder::new().schema_type(kind));
    let one = kinds
        .into_iter()
        .fold(utoipa::openapi::OneOfBuilder::new(), |one, kind| {
            one.item(kind)
        });
    one.build().into()
}

fn rate_schema() -> utoipa::openapi::schema::Schema {
    utoipa::openapi::OneOfBuilder::new()
        .item(
            utoipa::openapi::ObjectBuilder::new()
                .schema_type(utoipa::openapi::schema::Type::Number),
        )
        .item(
            utoipa::openapi::ObjectBuilder::new()
                .schema_type(utoipa::openapi::schema::Type::String),
        )
        .build()
        .into()
}
