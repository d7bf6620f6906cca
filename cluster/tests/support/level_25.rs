//! The commands of level 25, for the fixtures and for random histories.

use std::collections::BTreeSet;

use cluster::command::{Command, NewReader};
use cluster::model::JobId;

/// `command` as a reader of `renders` with the name of its fixture, or unchanged without one.
pub(crate) fn reading(
    command: Command,
    renders: BTreeSet<JobId>,
) -> (Option<&'static str>, Command) {
    let (name, new) = match command {
        Command::AdmitRender(new) => ("create_reader_render", NewReader::Render(new)),
        Command::AdmitTask(new, label) => ("create_reader_task", NewReader::Task(new, label)),
        Command::AdmitFrom(new, origin) => ("create_reader_row", NewReader::From(new, origin)),
        Command::CreateAsset(new) => ("create_reader_asset", NewReader::Asset(new)),
        Command::CreateBatch(new) => ("create_reader_batch", NewReader::Batch(new)),
        other => return (None, other),
    };
    (Some(name), new.reading(renders))
}
