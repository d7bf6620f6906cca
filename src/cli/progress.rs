//! Progress on stderr: a bar on a terminal, a few plain lines elsewhere.

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use serde_json::Value;

use super::terminal::{escaped, one_line};

/// A bar that disappears when dropped. It is hidden unless stderr is a terminal.
pub(super) fn bar(template: &str, length: u64, is_quiet: bool) -> ProgressBar {
    if is_quiet {
        return ProgressBar::hidden();
    }
    let style =
        ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
    ProgressBar::new(length)
        .with_style(style)
        .with_finish(ProgressFinish::AndClear)
}

/// `text` as the message of a bar.
pub(super) fn message(text: &str) -> String {
    escaped(&one_line(text))
}

/// Progress of an upload or download of `bytes`.
pub(super) fn transfer(label: &str, bytes: u64, is_quiet: bool) -> ProgressBar {
    bar(
        "{bar:40} {bytes}/{total_bytes}  {wide_msg}",
        bytes,
        is_quiet,
    )
    .with_message(message(label))
}

/// Progress of a render.
pub(super) struct RenderProgress {
    bar: ProgressBar,
    is_plain: bool,
    /// The last quarter that a plain line reported.
    quarter: u64,
    /// The last `waiting_reason` that a plain line reported.
    reason: String,
}

impl RenderProgress {
    pub(super) fn start(render: &Value, is_quiet: bool) -> Self {
        let bar = bar("{bar:40} {pos}/{len} frames  {msg}", 0, is_quiet);
        let is_plain = bar.is_hidden() && !is_quiet;
        if is_plain {
            errln!("submitted {}", render["id"].as_str().unwrap_or_default());
        }
        Self {
            bar,
            is_plain,
            quarter: 0,
            reason: String::new(),
        }
    }

    pub(super) fn update(&mut self, render: &Value) {
        let [done, total] =
            ["done", "total"].map(|field| render["frames"][field].as_u64().unwrap_or(0));
        self.bar.set_length(total);
        self.bar.set_position(done);
        let reason = render["waiting_reason"].as_str();
        let status = match (reason, render["eta_seconds"].as_f64()) {
            (Some(reason), _) => format!("waiting: {reason}"),
            (None, Some(eta)) => format!("{:.1} fps, {eta:.0} s left", self.bar.per_sec()),
            (None, None) => render["status"].as_str().unwrap_or_default().to_owned(),
        };
        self.bar.set_message(message(&status));
        if let Some(reason) = reason.filter(|reason| self.is_plain && *reason != self.reason) {
            reason.clone_into(&mut self.reason);
            errln!("waiting: {reason}");
        }
        let quarter = done.saturating_mul(4) / total.max(1);
        if self.is_plain && quarter > self.quarter {
            self.quarter = quarter;
            errln!("rendered {done}/{total} frames");
        }
    }
}
