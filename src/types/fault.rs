//! Whose fault a failed attempt is. The state, the scheduler and the API all ask here.

use std::time::Duration;

use super::{Cause, Failure, TaskKind};

/// The longest that a job waits for the origins of its sources, in all.
pub const MAX_ORIGIN_WAIT: Duration = Duration::from_secs(600);

/// The shortest interval between two probes of an origin or provider that is down.
pub const MIN_BACKOFF: Duration = Duration::from_secs(1);
/// The longest one.
pub const MAX_BACKOFF: Duration = Duration::from_secs(15);

/// The interval between probes during an outage of this `age`.
pub fn backoff(age: Duration) -> Duration {
    (age / 4).clamp(MIN_BACKOFF, MAX_BACKOFF)
}

/// Whose fault a failure is. Only a render's own always uses up one of its attempts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The render's, as far as anyone can tell.
    Render,
    /// That of an earlier result or an optimisation. The work is repeated without it.
    Input,
    /// The node's: its disk or its GPU.
    Node,
    /// Perhaps that of all nodes with the render's fingerprint.
    Fingerprint,
    /// The object store does not work.
    Store,
    /// There is no space for a render's files.
    Space,
    /// The origin of a source is overloaded or down.
    Origin,
}

impl Failure {
    /// The `code` with which the leader asks for a wait for an origin. It keeps its `path`, the source's field.
    pub const ORIGIN: &str = "source_unavailable";

    /// Whose fault it is, if a task of this `kind` has met it.
    pub fn fault(&self, kind: TaskKind) -> Fault {
        let is_download = matches!(kind, TaskKind::Fetch | TaskKind::Ingest);
        match self.cause() {
            _ if self.permanent => Fault::Render,
            Some(Cause::Store) => Fault::Store,
            // A source may fit on no disk, so a download does not wait for space.
            Some(Cause::NoSpace) if !kind.is_transfer() => Fault::Space,
            Some(Cause::Device) => Fault::Node,
            Some(Cause::Fingerprint) => Fault::Fingerprint,
            Some(
                Cause::Plan | Cause::Stages | Cause::Shortcut | Cause::Sources | Cause::Inputs(_),
            ) => Fault::Input,
            _ if self.code == Self::ORIGIN && is_download => Fault::Origin,
            // A delivery has this code for its destination too.
            _ if self.code == "storage_unavailable" && (is_download || !kind.is_transfer()) => {
                Fault::Node
            }
            _ => Fault::Render,
        }
    }

    /// Whether a lack of memory may have caused it. Stored failures may have only the signal of an OOM kill.
    pub fn is_of_memory(&self) -> bool {
        self.code == "limit_exceeded"
            || self.message.contains("render.worker_memory")
            || self.message.ends_with("signal 9")
    }

    /// Whether the worker that has reported it must be replaced. A codec that fails may never free its memory.
    pub fn spoils_worker(&self) -> bool {
        // Such a limit is checked before anything is allocated.
        let is_checked_limit = self.permanent && self.code == "limit_exceeded";
        self.code == "engine_error" || self.is_of_memory() && !is_checked_limit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_has_one_fault() {
        use TaskKind::{Deliver, Fetch, Ingest, Join};
        let element = Some("elements[0].source_url");
        let storage = "storage_unavailable";
        for (code, path, kind, fault) in [
            ("engine_error", None, Join, Fault::Render),
            ("source_unreachable", element, Fetch, Fault::Render),
            (Failure::ORIGIN, element, Fetch, Fault::Origin),
            (Failure::ORIGIN, None, Ingest, Fault::Origin),
            (Failure::ORIGIN, None, Join, Fault::Render),
            ("engine_error", Some("gpu"), Join, Fault::Node),
            (storage, None, Join, Fault::Node),
            (storage, element, Fetch, Fault::Node),
            (storage, Some("storage"), Ingest, Fault::Node),
            (storage, Some("storage"), Join, Fault::Space),
            (storage, Some("store"), Deliver, Fault::Store),
            (storage, None, Deliver, Fault::Render),
            (storage, Some("sources"), Join, Fault::Input),
            ("engine_error", Some("inputs[1,4]"), Join, Fault::Input),
        ] {
            let mut failure = Failure {
                code: code.to_owned(),
                message: String::new(),
                path: path.map(str::to_owned),
                permanent: false,
            };
            assert_eq!(failure.fault(kind), fault, "{failure:?} {kind:?}");
            failure.permanent = true;
            assert_eq!(failure.fault(kind), Fault::Render, "{failure:?}");
        }
    }
}
