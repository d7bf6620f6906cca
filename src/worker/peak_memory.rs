//! Names the memory limit in the failures that it probably caused. Codecs report a failed allocation like any other error.

use cluster::model::Failure;

/// The error of libvpx when it cannot allocate its buffers, one of which exceeds a GiB at 8K.
const ENCODER_SETUP: &str = "Failed to initialize encoder";

/// The most private memory that this process has had, in bytes. The kernel records only the peak of the whole address
/// space, whose other parts hardly change.
fn peak() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let kib = |field: &str| -> Option<u64> {
        let value = status.lines().find_map(|line| line.strip_prefix(field))?;
        value.split_whitespace().next()?.parse().ok()
    };
    Some((kib("VmPeak:")? + kib("VmData:")?).checked_sub(kib("VmSize:")?)? << 10)
}

/// Runs a task in a worker that may have `limit` bytes; 0: any number.
pub(super) fn explain(
    limit: u64,
    task: impl FnOnce() -> Result<(), Failure>,
) -> Result<(), Failure> {
    // The allocation that failed is not part of the peak, and an 8K frame in an encoder takes a quarter of a GiB.
    let near_limit = || peak().filter(|peak| limit > 0 && *peak > limit / 4 * 3);
    let was_near = near_limit().is_some();
    let Err(mut failure) = task() else {
        return Ok(());
    };
    let may_be_caused = match failure.code.as_str() {
        "engine_error" => true,
        // It is not retried, so an earlier peak is another task's.
        "invalid_source" => !was_near,
        _ => false,
    };
    let suspect = if limit > 0 && failure.message.contains(ENCODER_SETUP) {
        peak()
    } else {
        near_limit()
    };
    if let Some(peak) = suspect.filter(|_| may_be_caused) {
        let remedy = format!(
            "the worker probably reached its memory limit, with a peak of {} of {} MiB: raise render.worker_memory; ",
            peak.min(limit) >> 20,
            limit >> 20
        );
        // The remedy follows the field and precedes the cause, because the cluster stores only the start of a long message.
        let field = failure.field().map(|path| format!("{path}: "));
        let field = field.filter(|field| failure.message.starts_with(field));
        let start = field.map_or(0, |field| field.len());
        failure.message.insert_str(start, &remedy);
    }
    Err(failure)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure;

    #[test]
    fn far_below_the_limit_only_an_encoder_that_fails_to_start_names_it() {
        for (message, is_named) in [
            ("Failed to initialize encoder (vp9enc)", true),
            ("stalled", false),
        ] {
            let failure = explain(1 << 50, || Err(failure::engine(message))).unwrap_err();
            assert_eq!(failure.message.contains("render.worker_memory"), is_named);
        }
    }

    #[test]
    fn the_remedy_follows_the_field_and_precedes_the_codecs_message() {
        for (path, field) in [(None, ""), (Some("elements[2]"), "elements[2]: ")] {
            let mut failure = failure::engine(format!("{field}{ENCODER_SETUP}"));
            failure.path = path.map(str::to_owned);
            let message = explain(1 << 50, || Err(failure)).unwrap_err().message;
            let start = format!("{field}the worker probably");
            let end = format!("raise render.worker_memory; {ENCODER_SETUP}");
            assert!(
                message.starts_with(&start) && message.ends_with(&end),
                "{message}"
            );
        }
    }
}
