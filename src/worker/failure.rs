//! Errors of the layers below as the failures that clients read: the API's codes, the
//! element at fault, and whether trying again can help. The one place that decides.

use std::time::Duration;

use actors::ports::Assignment;
use cluster::model::{Cause, Failure};

use crate::media::MediaError;
use crate::plan::PlanError;
use crate::render::RenderError;
use crate::store::StoreError;
use crate::store::fetch::{FetchError, Unfetched, is_full};

/// A failure that no retry mends.
pub fn permanent(code: &str, message: impl Into<String>, path: Option<&str>) -> Failure {
    Failure {
        code: code.to_owned(),
        message: message.into(),
        path: path.map(str::to_owned),
        permanent: true,
    }
}

/// A failure that another try, perhaps elsewhere, may not meet.
pub(super) fn passing(code: &str, message: impl Into<String>, path: Option<&str>) -> Failure {
    Failure {
        permanent: false,
        ..permanent(code, message, path)
    }
}

/// A failure of the engine itself, not of an element.
pub fn engine(message: impl Into<String>) -> Failure {
    passing("engine_error", message, None)
}

/// A plan that this build cannot read.
pub(super) fn of_plan(error: &PlanError) -> Failure {
    let message = format!("failed to read the plan: {error}");
    passing("engine_error", message, Some(&Cause::Plan.path()))
}

/// A source that could not be fetched; `path` names the field that uses it.
pub(super) fn of_fetch(error: &FetchError, path: &str) -> Failure {
    let is_of_store = matches!(error, FetchError::StoreOutage(_));
    Failure {
        code: error.code().to_owned(),
        message: format!("failed to fetch {path}: {error}"),
        path: Some(if is_of_store {
            Cause::Store.path()
        } else {
            path.to_owned()
        }),
        permanent: error.is_permanent(),
    }
}

/// A failed download, and when to retry it if its origin is overloaded or down.
#[derive(Debug)]
pub(super) struct FetchFailure {
    pub(super) failure: Failure,
    pub(super) retry_after: Option<Duration>,
}

impl FetchFailure {
    /// `path` names the field that uses the source.
    pub(super) fn new(unfetched: &Unfetched, path: &str) -> Self {
        let mut failure = of_fetch(&unfetched.error, path);
        if let Some(delay) = unfetched.retry_after {
            failure.message += &format!("; retry after {} s", delay.as_secs_f64().ceil());
        }
        Self {
            failure,
            retry_after: unfetched.retry_after,
        }
    }

    /// The failure of an attempt whose job waits for the origin.
    pub(super) fn waiting(self, assignment: &Assignment) -> Failure {
        if let Some(delay) = self.retry_after {
            assignment.extension.retry_after.set(delay);
        }
        self.failure
    }
}

impl From<Failure> for FetchFailure {
    fn from(failure: Failure) -> Self {
        Self {
            failure,
            retry_after: None,
        }
    }
}

impl From<FetchFailure> for Failure {
    fn from(failed: FetchFailure) -> Self {
        failed.failure
    }
}

/// Media that could not be read or written; `path` names the element it belongs to.
pub(super) fn of_media(error: &MediaError, path: Option<&str>) -> Failure {
    let subject = path.unwrap_or("output");
    match error {
        MediaError::Invalid(_) | MediaError::Unsupported(_) if path.is_some() => {
            permanent("invalid_source", format!("{subject}: {error}"), path)
        }
        MediaError::Limit(_) => permanent("limit_exceeded", format!("{subject}: {error}"), path),
        MediaError::Io(source) => of_io(source),
        MediaError::Invalid(_)
        | MediaError::Unsupported(_)
        | MediaError::Stalled(_)
        | MediaError::MissingElement(_)
        | MediaError::Engine(_) => passing("engine_error", format!("{subject}: {error}"), path),
    }
}

/// Something that could not be drawn; `path` names the element where one is at fault.
pub(super) fn of_render(error: &RenderError, path: Option<&str>) -> Failure {
    let message = match path {
        Some(path) => format!("{path}: {error}"),
        None => error.to_string(),
    };
    match error {
        RenderError::Font(_) => permanent("font_unavailable", message, path),
        RenderError::Picture(_) => permanent("invalid_source", message, path),
        RenderError::Limit(_) => permanent("limit_exceeded", message, path),
        RenderError::DeviceLost(why) => passing(
            "engine_error",
            format!("GPU device was lost: {why}"),
            Some(&Cause::Device.path()),
        ),
        RenderError::NoAdapter(_) => passing("engine_error", message, Some(&Cause::Device.path())),
        RenderError::OutOfMemory(_) => passing("limit_exceeded", message, path),
        RenderError::FontFile(_) => passing("engine_error", message, path),
    }
}

/// Elements that one message names.
const NAMED: usize = 20;

/// `elements` need more memory together than a worker may use for them.
pub(super) fn too_much_memory(
    what: &str,
    bytes: u64,
    most: u64,
    timeline: &crate::timeline::Timeline,
    elements: &[usize],
) -> Failure {
    let named = elements.iter().take(NAMED);
    let mut paths: Vec<String> = named
        .map(|index| timeline.composition.path_of(*index).to_owned())
        .collect();
    let first = paths.first().cloned();
    if elements.len() > NAMED {
        paths.push(format!("and {} more", elements.len() - NAMED));
    }
    let message = format!(
        "{what} {} MiB of memory, more than the {} MiB that render.worker_memory leaves for them: {}",
        bytes >> 20,
        most >> 20,
        paths.join(", ")
    );
    permanent("limit_exceeded", message, first.as_deref())
}

/// An object that could not be read or stored.
pub(super) fn of_store(error: &StoreError) -> Failure {
    match error {
        StoreError::Io(source) if error.is_outage() => passing(
            "storage_unavailable",
            format!("the object store is unavailable: {source}"),
            Some(&Cause::Store.path()),
        ),
        StoreError::Io(source) if source.raw_os_error().is_none() => passing(
            "storage_unavailable",
            format!("failed to access a stored object: {source}"),
            None,
        ),
        StoreError::Io(source) => of_io(source),
        StoreError::Full => no_space(),
        StoreError::NotFound(_) | StoreError::Damaged(_) => {
            passing("storage_unavailable", error.to_string(), None)
        }
    }
}

/// A join's inputs that are not what was committed, and why the first is not; their tasks have
/// to be done again.
pub(super) fn damaged_inputs(inputs: &[usize], first: &StoreError) -> Failure {
    let path = Cause::Inputs(
        inputs
            .iter()
            .filter_map(|&input| input.try_into().ok())
            .collect(),
    )
    .path();
    let others = match inputs.len() {
        0 | 1 => String::new(),
        count => format!(" (the first of {count})"),
    };
    Failure {
        path: Some(path),
        ..engine(format!("failed to read a join input{others}: {first}"))
    }
}

/// A failure of a task that had only parts of its sources.
pub(super) fn of_partial_sources(failure: Failure) -> Failure {
    let is_of_node = matches!(failure.cause(), Some(Cause::Device | Cause::Plan))
        || failure.is_for_want_of_space();
    if is_of_node || failure.permanent && failure.code != "invalid_source" {
        return failure;
    }
    let message = format!("retrying with whole sources: {}", failure.message);
    passing(&failure.code, message, Some(&Cause::Shortcut.path()))
}

/// There is no room for what was to be written.
fn no_space() -> Failure {
    let path = Cause::NoSpace.path();
    passing("storage_unavailable", "storage is full", Some(&path))
}

/// A scratch file that could not be read or written.
pub(super) fn of_io(error: &std::io::Error) -> Failure {
    if is_full(error) {
        return no_space();
    }
    // A read that cannot allocate its buffer is no fault of the node's disk.
    if error.kind() == std::io::ErrorKind::OutOfMemory {
        let message =
            format!("failed to read or write a file: {error}; raise render.worker_memory");
        return engine(message);
    }
    passing(
        "storage_unavailable",
        format!("scratch file I/O failed: {error}"),
        None,
    )
}
