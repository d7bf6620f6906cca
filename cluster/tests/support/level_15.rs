//! The commands of level 15, for the fixtures and for random histories.

use cluster::command::{Command, InputReplacement};
use cluster::model::*;

/// Commands about a batch whose `input` was read, and whose first row has the render `job`.
pub(crate) fn commands(batch: BatchId, input: &str, job: JobId) -> [(&'static str, Command); 3] {
    let previous = ObjectKey(input.to_owned());
    let object = ObjectRef {
        key: ObjectKey(format!("after-{input}")),
        sha256: Digest([15; 32]),
        size: 200,
    };
    let erase = |replacement| Command::EraseRow {
        job,
        workspace: "acme".to_owned(),
        replacement,
    };
    let replacement = InputReplacement {
        previous: previous.clone(),
        input: object.clone(),
        details: Some(object.clone()),
    };
    let retry = Command::RetryBatch {
        new: NewBatch {
            id: BatchId(batch.0 + 1),
            workspace: "acme".to_owned(),
            input: object,
            details: None,
            rows: 2,
            project: None,
            assets: Vec::new(),
            webhook_url: None,
            row_events: false,
            inherited: Vec::new(),
            idempotency: None,
        },
        source: (batch, previous),
        erased: vec![(0, job)],
    };
    [
        ("erase_row", erase(Some(replacement))),
        ("erase_row_without_input", erase(None)),
        ("retry_batch", retry),
    ]
}
