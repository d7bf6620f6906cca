//! Metrics of renders, tasks, workers, background loops, disks, certificates and the Raft group.

use std::time::{Duration, SystemTime};

use metrics::{
    Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram,
};

const REJECTIONS: &str = "framelane_rejections_total";
const RENDERS: &str = "framelane_renders_total";
const RENDER_SECONDS: &str = "framelane_render_seconds";
const QUEUE_SECONDS: &str = "framelane_render_queue_seconds";
const BATCHES: &str = "framelane_batches_unfinished";
const BATCH_ROWS: &str = "framelane_batch_rows_waiting";
const PROJECTS: &str = "framelane_projects";
const ATTEMPTS: &str = "framelane_task_attempts_total";
const TASK_SECONDS: &str = "framelane_task_seconds";
const LEASE_EXPIRIES: &str = "framelane_lease_expiries_total";
const WORKER_DEATHS: &str = "framelane_worker_deaths_total";
const LEADER_CHANGES: &str = "framelane_raft_leader_changes_total";
const MEMBER_UP: &str = "framelane_raft_member_up";
const MEMBER_LAG: &str = "framelane_raft_member_lag_entries";
const QUORUM: &str = "framelane_raft_quorum";
const TOLERANCE: &str = "framelane_raft_failure_tolerance";
const DISK_FREE: &str = "framelane_disk_free_bytes";
const DISK_SIZE: &str = "framelane_disk_size_bytes";
const CERTIFICATE_EXPIRY: &str = "framelane_certificate_expiry_timestamp_seconds";
const LOOP_FAILURES: &str = "framelane_loop_failures_total";
const DELETION_OVERDUE: &str = "framelane_deletion_overdue_seconds";
const SETTING_DIFFERS: &str = "framelane_setting_differs";
const LAST_BACKUP: &str = "framelane_last_backup_timestamp_seconds";
const STORE_MISMATCH: &str = "framelane_store_mismatch";

/// The background loops over stored items.
const LOOPS: [&str; 16] = [
    "retention",
    "deletions",
    "erasure",
    "eviction",
    "relief",
    "orphans",
    "uploads",
    "event_bodies",
    "resealing",
    "batch_feed",
    "plan_check",
    "adoption",
    "deliveries",
    "node_cache",
    "acts",
    "heartbeat",
];

/// The codes of outputs that would be wrong, for which a request is rejected or a render fails.
pub const WRONG_OUTPUT_CODES: [&str; 29] = [
    "speech_cut_off",
    "words_unspoken",
    "speech_truncated",
    "text_too_long",
    "text_unreadable",
    "text_empty",
    "currency_mismatch",
    "formula_error",
    "html_drawn",
    "time_zone_unknown",
    "placeholder_unfilled",
    "glyph_unavailable",
    "font_not_installed",
    "unit_mistaken",
    "preset_not_found",
    "cuts_after_end",
    "element_covered",
    "clips_overlap",
    "qr_unreadable",
    "cues_missing",
    "list_empty",
    "svg_labels_missing",
    "source_incomplete",
    "image_incomplete",
    "audio_undecodable",
    "person_not_found",
    "filter_hidden",
    "redaction_uncovered",
    "fit_required",
];

/// Failure codes come from workers, so any other is counted as `other`.
const FAILURE_CODES: [&str; 13] = [
    "source_not_found",
    "source_forbidden",
    "source_unreachable",
    "source_too_large",
    "invalid_source",
    "import_unsupported",
    "font_unavailable",
    "speech_provider_failed",
    "limit_exceeded",
    "quota_exceeded",
    "storage_unavailable",
    "render_timeout",
    "engine_error",
];

/// Describes the metrics. Counters of rare events start at 0, or `increase()` would miss their first event.
pub(super) fn register() {
    describe_counter!(
        REJECTIONS,
        "Submissions that were rejected for a wrong output, by code"
    );
    describe_counter!(RENDERS, "Finished renders, by status and error code");
    describe_histogram!(
        RENDER_SECONDS,
        Unit::Seconds,
        "Time from a render's first task to its final status"
    );
    describe_histogram!(
        QUEUE_SECONDS,
        Unit::Seconds,
        "Time that finished renders were queued"
    );
    describe_gauge!(BATCHES, "Unfinished batches");
    describe_gauge!(
        BATCH_ROWS,
        "Rows of unfinished batches that have no render yet"
    );
    describe_gauge!(PROJECTS, "Stored projects");
    describe_counter!(ATTEMPTS, "Task attempts, by kind and outcome");
    describe_histogram!(
        TASK_SECONDS,
        Unit::Seconds,
        "Duration of successful tasks, without cache hits"
    );
    describe_counter!(
        LEASE_EXPIRIES,
        "Task leases that their node failed to renew"
    );
    describe_counter!(
        WORKER_DEATHS,
        "Worker processes that died or were killed, by cause"
    );
    describe_counter!(LEADER_CHANGES, "Leader changes seen by this server");
    describe_gauge!(MEMBER_UP, "Whether a coordinator responds to this server");
    describe_gauge!(MEMBER_LAG, "Log entries by which a coordinator is behind");
    describe_gauge!(QUORUM, "Whether a majority confirms a leader");
    describe_gauge!(
        TOLERANCE,
        "Further coordinator failures that keep the quorum"
    );
    describe_counter!(
        LOOP_FAILURES,
        "Items that a background loop failed to process, by loop"
    );
    describe_gauge!(
        DELETION_OVERDUE,
        Unit::Seconds,
        "Age of the oldest overdue deletion, by kind"
    );
    describe_gauge!(
        DISK_FREE,
        Unit::Bytes,
        "Free space of a directory's file system"
    );
    describe_gauge!(
        DISK_SIZE,
        Unit::Bytes,
        "Capacity of a directory's file system"
    );
    describe_gauge!(
        CERTIFICATE_EXPIRY,
        Unit::Seconds,
        "Unix time of the earliest expiry in a loaded certificate file"
    );
    describe_gauge!(
        SETTING_DIFFERS,
        "Whether a setting differs between coordinators"
    );
    describe_gauge!(LAST_BACKUP, Unit::Seconds, "Unix time of the last backup");
    last_backup(None);
    describe_gauge!(
        STORE_MISMATCH,
        "Whether the object store does not match the state, by reason"
    );
    for reason in ["second_writer", "missing"] {
        store_mismatch(reason, false);
    }
    // Other series appear when their setting first differs.
    setting_differs("retention.artifacts", false);
    for kind in ["working_files", "outputs", "purges"] {
        deletion_overdue(kind, Duration::ZERO);
    }
    for name in LOOPS {
        counter!(LOOP_FAILURES, "loop" => name).increment(0);
    }
    for code in WRONG_OUTPUT_CODES {
        counter!(REJECTIONS, "code" => code).increment(0);
    }
    let failures = failure_codes().map(|code| ("failed", code));
    for (status, code) in failures.chain([("completed", ""), ("cancelled", "")]) {
        counter!(RENDERS, "status" => status, "code" => code).increment(0);
    }
    for cause in ["task", "idle", "revoked"] {
        counter!(WORKER_DEATHS, "cause" => cause).increment(0);
    }
    for name in [LEASE_EXPIRIES, LEADER_CHANGES, super::PREVIEW_FRAMES] {
        counter!(name).increment(0);
    }
    counter!(super::STORE_ERRORS, "caller" => "edge").increment(0);
}

fn failure_codes() -> impl Iterator<Item = &'static str> {
    FAILURE_CODES.into_iter().chain(WRONG_OUTPUT_CODES)
}

/// A submission was rejected with details of these `codes`.
pub fn rejection(codes: &[&str]) {
    for code in WRONG_OUTPUT_CODES {
        if codes.contains(&code) {
            counter!(REJECTIONS, "code" => code).increment(1);
        }
    }
}

/// `duration` is `None` for a render that never started.
pub fn render_finished(
    status: &'static str,
    code: Option<&str>,
    queued: Duration,
    duration: Option<Duration>,
) {
    let code = code.map_or("", |code| {
        failure_codes()
            .find(|known| *known == code)
            .unwrap_or("other")
    });
    counter!(RENDERS, "status" => status, "code" => code).increment(1);
    histogram!(QUEUE_SECONDS).record(queued);
    if let Some(duration) = duration {
        histogram!(RENDER_SECONDS, "status" => status).record(duration);
    }
}

/// Sets the numbers of projects, unfinished batches and their waiting rows.
pub fn library(projects: usize, batches: usize, waiting_rows: usize) {
    gauge!(PROJECTS).set(projects as f64);
    gauge!(BATCHES).set(batches as f64);
    gauge!(BATCH_ROWS).set(waiting_rows as f64);
}

/// Counts an attempt by the kind of its task and its outcome.
pub fn attempt_ended(kind: &str, outcome: &'static str) {
    counter!(ATTEMPTS, "kind" => kind.to_owned(), "outcome" => outcome).increment(1);
}

/// Records the duration of a task of this kind.
pub fn task_duration(kind: &str, duration: Duration) {
    histogram!(TASK_SECONDS, "kind" => kind.to_owned()).record(duration);
}

/// An item of the background loop `name` failed or timed out.
pub fn loop_item_failed(name: &'static str) {
    debug_assert!(LOOPS.contains(&name), "{name} is not in LOOPS");
    counter!(LOOP_FAILURES, "loop" => name).increment(1);
}

/// The age is rounded up, so that only a leader without an overdue deletion reports 0.
pub fn deletion_overdue(kind: &'static str, age: Duration) {
    gauge!(DELETION_OVERDUE, "kind" => kind).set(age.as_secs_f64().ceil());
}

/// `None`, for a directory that is missing or unreadable, becomes NaN.
pub fn disk(directory: &'static str, free: Option<u64>, size: Option<u64>) {
    for (name, bytes) in [(DISK_FREE, free), (DISK_SIZE, size)] {
        gauge!(name, "directory" => directory).set(bytes.map_or(f64::NAN, |bytes| bytes as f64));
    }
}

/// `None`, for a process without certificates, becomes NaN.
pub fn certificate_expiry(file: &'static str, expiry: Option<SystemTime>) {
    let unix = expiry.and_then(|expiry| expiry.duration_since(SystemTime::UNIX_EPOCH).ok());
    gauge!(CERTIFICATE_EXPIRY, "file" => file)
        .set(unix.map_or(f64::NAN, |unix| unix.as_secs_f64()));
}

/// `None`, before the first backup and on a server that does not lead, becomes NaN.
pub fn last_backup(since_epoch: Option<Duration>) {
    gauge!(LAST_BACKUP).set(since_epoch.map_or(f64::NAN, |time| time.as_secs() as f64));
}

/// Sets whether the object store differs from the state for this reason.
pub fn store_mismatch(reason: &'static str, is_present: bool) {
    gauge!(STORE_MISMATCH, "reason" => reason).set(f64::from(is_present));
}

/// Sets whether a setting differs between the coordinators.
pub fn setting_differs(setting: &str, differs: bool) {
    gauge!(SETTING_DIFFERS, "setting" => setting.to_owned()).set(f64::from(differs));
}

/// Counts an expired lease.
pub fn lease_expired() {
    counter!(LEASE_EXPIRIES).increment(1);
}

/// Counts the end of a worker process.
pub fn worker_died(cause: &'static str) {
    counter!(WORKER_DEATHS, "cause" => cause).increment(1);
}

/// Counts a change of the leader.
pub fn leader_changed() {
    counter!(LEADER_CHANGES).increment(1);
}

/// `None` becomes NaN, which no alert matches: the recorder cannot drop the series of a removed member.
pub fn member(address: &str, is_up: Option<bool>, lag: Option<u64>) {
    gauge!(MEMBER_UP, "member" => address.to_owned()).set(is_up.map_or(f64::NAN, f64::from));
    gauge!(MEMBER_LAG, "member" => address.to_owned()).set(lag.map_or(f64::NAN, |lag| lag as f64));
}

/// Sets whether a majority of voters is reachable, and how many more may fail.
pub fn quorum(has_quorum: bool, failure_tolerance: usize) {
    gauge!(QUORUM).set(f64::from(has_quorum));
    gauge!(TOLERANCE).set(failure_tolerance as f64);
}
