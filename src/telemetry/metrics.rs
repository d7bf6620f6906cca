//! Every metric: its name, unit, labels and buckets. Labels come from closed sets, never from
//! what a client sends and never from an id.
#![expect(clippy::disallowed_macros, reason = "the one file that names metrics")]

pub mod operations;

use std::time::Duration;

use axum::http::{self, StatusCode};
use metrics::{
    Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram,
};
use metrics_exporter_prometheus::{
    Matcher, PrometheusBuilder, PrometheusHandle, PrometheusRecorder,
};
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;

use super::TelemetryError;

/// Bounds in seconds: from a cached answer to the longest wait and beyond.
const SECONDS: [f64; 14] = [
    0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0, 30.0, 60.0, 120.0, 300.0, 1200.0,
];

/// Between two times at which measurements are added up.
const UPKEEP: Duration = Duration::from_secs(5);

const HTTP_REQUESTS: &str = "framelane_http_requests_total";
const HTTP_SECONDS: &str = "framelane_http_request_seconds";
const SUBMISSIONS: &str = "framelane_submissions_total";
const COMMIT_SECONDS: &str = "framelane_commit_seconds";
const STORE_ERRORS: &str = "framelane_store_errors_total";
const FRAMES: &str = "framelane_frames_total";
const STAGE_CPU: &str = "framelane_segment_cpu_seconds";
const GPU_SUBMITS: &str = "framelane_gpu_submits_total";
const GPU_TRANSFER_BYTES: &str = "framelane_gpu_transfer_bytes_total";
const CODEC_FRAMES: &str = "framelane_codec_frames_total";
const CACHE_HITS: &str = "framelane_cache_hits_total";
const CACHE_MISSES: &str = "framelane_cache_misses_total";
const CACHE_HIT_BYTES: &str = "framelane_cache_hit_bytes_total";
const CACHE_FILL_BYTES: &str = "framelane_cache_fill_bytes_total";
const CACHE_BYTES: &str = "framelane_cache_bytes";
const PREVIEW_FRAMES: &str = "framelane_preview_frames_total";
const QUEUE_DEPTH: &str = "framelane_queue_depth";
const QUEUE_AGE: &str = "framelane_queue_oldest_seconds";
const PROCESSING: &str = "framelane_renders_processing";
const APPLIED_INDEX: &str = "framelane_raft_applied_index";
const NODES: &str = "framelane_nodes_ready";
const SLOTS: &str = "framelane_slots";
const SLOTS_DEPRECATED: &str = "framelane_slots_total";
const SLOTS_BUSY: &str = "framelane_slots_busy";
const SLOTS_WANTED: &str = "framelane_slots_wanted";
const SCALE_TO_ZERO: &str = "framelane_scale_to_zero";
const READY: &str = "framelane_ready";
const EVENT_STREAMS: &str = "framelane_event_streams_open";
const CONNECTIONS: &str = "framelane_http_connections_open";
const CONNECTIONS_REFUSED: &str = "framelane_http_connections_refused_total";
const LONG_POLLS: &str = "framelane_long_polls_waiting";
const LIMITED_WITHOUT_REDIS: &str = "framelane_rate_limits_without_redis_total";
const RETAINED_JOBS: &str = "framelane_retained_jobs";
const WEBHOOKS: &str = "framelane_webhook_attempts_total";
const WEBHOOKS_PENDING: &str = "framelane_webhook_deliveries_pending";

/// What /metrics shows. Cheap to clone.
#[derive(Clone)]
pub struct Exposition(PrometheusHandle);

impl std::fmt::Debug for Exposition {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Exposition").finish_non_exhaustive()
    }
}

impl Exposition {
    /// Records everything this process measures from now on.
    ///
    /// # Errors
    /// [`TelemetryError::Metrics`] if something records it already.
    pub fn install() -> Result<Self, TelemetryError> {
        let recorder = recorder();
        let exposition = Self(recorder.handle());
        metrics::set_global_recorder(recorder).map_err(|_| TelemetryError::Metrics)?;
        describe();
        operations::register();
        Ok(exposition)
    }

    /// Shows nothing: nothing is recorded into it.
    pub fn detached() -> Self {
        Self(recorder().handle())
    }

    /// Adds up what was measured, until `stop` is cancelled: each measurement takes memory before that, and nobody may
    /// ever ask for the metrics.
    pub async fn keep_up(self, stop: CancellationToken) {
        let mut ticks = tokio::time::interval(UPKEEP);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while stop.run_until_cancelled(ticks.tick()).await.is_some() {
            self.0.run_upkeep();
        }
    }

    /// Everything recorded, in Prometheus' text format.
    pub fn render(&self) -> String {
        self.0.run_upkeep();
        self.0.render()
    }
}

fn recorder() -> PrometheusRecorder {
    PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".to_owned()), &SECONDS)
        .expect("the list of bounds is not empty")
        .build_recorder()
}

fn describe() {
    describe_counter!(HTTP_REQUESTS, "HTTP requests, by route, method and status");
    describe_histogram!(
        HTTP_SECONDS,
        Unit::Seconds,
        "HTTP request latency, including long polling"
    );
    describe_counter!(SUBMISSIONS, "Submitted compositions, by outcome");
    describe_histogram!(
        COMMIT_SECONDS,
        Unit::Seconds,
        "Raft commit latency, from proposal to outcome"
    );
    describe_counter!(STORE_ERRORS, "Failed object store operations, by caller");
    describe_counter!(FRAMES, "Rendered frames, by rendering path");
    describe_histogram!(STAGE_CPU, Unit::Seconds, "CPU time of a segment, by stage");
    describe_counter!(GPU_SUBMITS, "Submissions to the GPU's queue");
    describe_counter!(
        GPU_TRANSFER_BYTES,
        "Bytes uploaded to and read back from the GPU, by direction"
    );
    describe_counter!(
        CODEC_FRAMES,
        "Frames of finished segments, by decoder and encoder"
    );
    describe_counter!(CACHE_HITS, "Cache hits, by cache");
    describe_counter!(CACHE_MISSES, "Cache misses, by cache");
    describe_counter!(CACHE_HIT_BYTES, "Bytes served from a cache");
    describe_counter!(CACHE_FILL_BYTES, "Bytes added to a cache after misses");
    describe_gauge!(CACHE_BYTES, "Size of a cache");
    describe_counter!(PREVIEW_FRAMES, "Frames drawn for previews");
    describe_gauge!(QUEUE_DEPTH, "Queued renders");
    describe_gauge!(QUEUE_AGE, Unit::Seconds, "Age of the oldest queued render");
    describe_gauge!(PROCESSING, "Renders in progress");
    describe_gauge!(APPLIED_INDEX, "Index of the last applied Raft log entry");
    describe_gauge!(
        NODES,
        "Live render nodes that are neither drained nor quarantined"
    );
    describe_gauge!(SLOTS, "Render slots on live nodes");
    describe_gauge!(SLOTS_DEPRECATED, "Deprecated: use framelane_slots");
    describe_gauge!(SLOTS_BUSY, "Busy render slots");
    describe_gauge!(
        SLOTS_WANTED,
        "Slots that running and runnable work could use"
    );
    describe_gauge!(SCALE_TO_ZERO, "Whether cluster.scale_to_zero is set");
    describe_gauge!(READY, "Whether a check of /readyz passes");
    describe_gauge!(EVENT_STREAMS, "Open render event streams (SSE)");
    describe_gauge!(CONNECTIONS, "Open client connections");
    describe_counter!(
        CONNECTIONS_REFUSED,
        "Connections rejected by the per-peer or total connection limit"
    );
    describe_gauge!(
        LONG_POLLS,
        "Long-polling requests waiting for a render to finish"
    );
    describe_counter!(
        LIMITED_WITHOUT_REDIS,
        "Rate limit checks that fell back from Redis to this server's share of the rate"
    );
    describe_gauge!(RETAINED_JOBS, "Job records in memory, finished or not");
    describe_counter!(WEBHOOKS, "Webhook delivery attempts, by outcome");
    describe_gauge!(WEBHOOKS_PENDING, "Pending webhook deliveries");
}

/// A request's method, from a closed set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// GET.
    Get,
    /// HEAD.
    Head,
    /// POST.
    Post,
    /// PUT.
    Put,
    /// PATCH.
    Patch,
    /// DELETE.
    Delete,
    /// Whatever else a client made up.
    Other,
}

impl Method {
    /// The set's member for `method`.
    pub fn of(method: &http::Method) -> Self {
        [
            Self::Get,
            Self::Head,
            Self::Post,
            Self::Put,
            Self::Patch,
            Self::Delete,
        ]
        .into_iter()
        .find(|known| known.as_str() == method.as_str())
        .unwrap_or(Self::Other)
    }

    /// Its name.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Head => "HEAD",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
            Self::Other => "OTHER",
        }
    }
}

/// A request was answered. `route` is the pattern that matched, or `unmatched`.
pub fn http_request(route: &str, method: Method, status: StatusCode, took: Duration) {
    let labels = [
        ("route", route.to_owned()),
        ("method", method.as_str().to_owned()),
        ("status", status.as_str().to_owned()),
    ];
    counter!(HTTP_REQUESTS, &labels).increment(1);
    histogram!(HTTP_SECONDS, "route" => route.to_owned(), "method" => method.as_str())
        .record(took.as_secs_f64());
}

/// A request was refused before it could be read whole.
pub fn unread_request(status: StatusCode) {
    let labels = [
        ("route", "unread".to_owned()),
        ("method", Method::Other.as_str().to_owned()),
        ("status", status.as_str().to_owned()),
    ];
    counter!(HTTP_REQUESTS, &labels).increment(1);
}

/// A connection was not served.
pub fn connection_refused() {
    counter!(CONNECTIONS_REFUSED).increment(1);
}

/// What came of a submitted composition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Submission {
    /// A new render.
    Accepted,
    /// An idempotency key found its render.
    Replayed,
    /// An idempotency key was used with another body.
    Conflict,
    /// It broke the contract.
    Invalid,
    /// The queue was full.
    QueueFull,
    /// The workspace has had its minutes.
    OverQuota,
}

/// A composition was submitted.
pub fn submission(outcome: Submission) {
    let outcome = match outcome {
        Submission::Accepted => "accepted",
        Submission::Replayed => "replayed",
        Submission::Conflict => "conflict",
        Submission::Invalid => "invalid",
        Submission::OverQuota => "over_quota",
        Submission::QueueFull => "queue_full",
    };
    counter!(SUBMISSIONS, "outcome" => outcome).increment(1);
}

/// A proposal of the edge came back, with an outcome or without.
pub fn commit(took: Duration, has_outcome: bool) {
    let outcome = if has_outcome { "applied" } else { "failed" };
    histogram!(COMMIT_SECONDS, "outcome" => outcome).record(took.as_secs_f64());
}

/// Redis did not answer how many requests a client has left.
pub fn limited_without_redis() {
    counter!(LIMITED_WITHOUT_REDIS).increment(1);
}

/// A webhook was sent; `status` is the receiver's, if it answered.
pub fn webhook(status: Option<u16>) {
    let outcome = match status {
        Some(200..=299) => "delivered",
        Some(_) => "refused",
        None => "unanswered",
    };
    counter!(WEBHOOKS, "outcome" => outcome).increment(1);
    if outcome != "delivered" {
        operations::loop_item_failed("deliveries");
    }
}

/// The number of job records in the state.
pub fn retained_jobs(count: usize) {
    #[expect(clippy::cast_precision_loss, reason = "a count for people to read")]
    gauge!(RETAINED_JOBS).set(count as f64);
}

/// How many webhooks are still to be taken.
pub fn webhooks_pending(count: usize) {
    #[expect(clippy::cast_precision_loss, reason = "a count for people to read")]
    gauge!(WEBHOOKS_PENDING).set(count as f64);
}

/// The object store failed `caller`.
pub fn store_error(caller: &'static str) {
    counter!(STORE_ERRORS, "caller" => caller).increment(1);
}

/// `count` frames of a finished segment were made by `path`.
pub fn frames_made(path: &'static str, count: u64) {
    counter!(FRAMES, "path" => path).increment(count);
}

/// A finished segment took this CPU time in `stage`.
pub fn stage_cpu(stage: &'static str, time: Duration) {
    histogram!(STAGE_CPU, "stage" => stage).record(time);
}

/// GPU queue submissions, and the bytes uploaded and read back.
pub fn gpu_traffic(submits: u64, bytes_up: u64, bytes_down: u64) {
    counter!(GPU_SUBMITS).increment(submits);
    counter!(GPU_TRANSFER_BYTES, "direction" => "up").increment(bytes_up);
    counter!(GPU_TRANSFER_BYTES, "direction" => "down").increment(bytes_down);
}

/// `role` is `decoder` or `encoder`.
pub fn codec_frames(role: &'static str, implementation: &'static str, count: u64) {
    counter!(CODEC_FRAMES, "role" => role, "implementation" => implementation).increment(count);
}

/// `cache` is `source`, `segment`, `audio`, `audio_mix`, `audio_encode`, `transcribe`, `speak` or `faces`.
pub fn cache_hit(cache: &'static str, bytes: u64) {
    counter!(CACHE_HITS, "cache" => cache).increment(1);
    counter!(CACHE_HIT_BYTES, "cache" => cache).increment(bytes);
}

/// Counts a lookup that `cache` could not serve.
pub fn cache_miss(cache: &'static str) {
    counter!(CACHE_MISSES, "cache" => cache).increment(1);
}

/// Counts the bytes that were added to `cache`.
pub fn cache_filled(cache: &'static str, bytes: u64) {
    counter!(CACHE_FILL_BYTES, "cache" => cache).increment(bytes);
}

/// Sets the current size of `cache`.
#[expect(clippy::cast_precision_loss, reason = "gauges are doubles")]
pub fn cache_size(cache: &'static str, bytes: u64) {
    gauge!(CACHE_BYTES, "cache" => cache).set(bytes as f64);
}

/// Counts a frame that was drawn for a preview.
pub fn preview_frame() {
    counter!(PREVIEW_FRAMES).increment(1);
}

/// How many renders wait and run, and how long the first of them has waited.
#[expect(clippy::cast_precision_loss, reason = "gauges are doubles")]
pub fn queue(queued: usize, processing: usize, oldest: Duration) {
    gauge!(QUEUE_DEPTH).set(queued as f64);
    gauge!(PROCESSING).set(processing as f64);
    gauge!(QUEUE_AGE).set(oldest.as_secs_f64());
}

/// How far this process has applied the log.
pub fn applied_index(index: u64) {
    #[expect(clippy::cast_precision_loss, reason = "a gauge is a double")]
    gauge!(APPLIED_INDEX).set(index as f64);
}

/// How many render nodes poll, and what their slots do.
pub fn nodes(ready: u32, slots: u32, busy: u32) {
    gauge!(NODES).set(ready);
    gauge!(SLOTS).set(slots);
    gauge!(SLOTS_DEPRECATED).set(slots);
    gauge!(SLOTS_BUSY).set(busy);
}

/// The demand for render slots, and whether the pool may be empty without it.
#[expect(clippy::cast_precision_loss, reason = "gauges are doubles")]
pub fn demand(slots_wanted: usize, scale_to_zero: bool) {
    gauge!(SLOTS_WANTED).set(slots_wanted as f64);
    gauge!(SCALE_TO_ZERO).set(f64::from(scale_to_zero));
}

/// The result of a readiness check.
pub fn ready(check: &'static str, passes: bool) {
    gauge!(READY, "check" => check).set(f64::from(passes));
}

/// A waiting request, counted for as long as this lives.
#[derive(Debug)]
pub struct Waiting(&'static str);

impl Waiting {
    /// An open stream of a render's events.
    pub fn on_stream() -> Self {
        Self::on(EVENT_STREAMS)
    }

    /// An open connection.
    pub fn on_connection() -> Self {
        Self::on(CONNECTIONS)
    }

    /// A request that waits for a render's end.
    pub fn on_long_poll() -> Self {
        Self::on(LONG_POLLS)
    }

    fn on(name: &'static str) -> Self {
        gauge!(name).increment(1);
        Self(name)
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        gauge!(self.0).decrement(1);
    }
}
