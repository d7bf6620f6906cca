//! Calls in the book. They run like transfers, but take none of their capacity, and a request that was sent is paid for.

use cluster::command::Report;
use cluster::model::{Epoch, TaskOutput, TaskRef};

use super::{Book, Piece, Run};

impl Run {
    pub(super) fn is_call(&self) -> bool {
        self.pieces
            .iter()
            .any(|piece| piece.lease().0.kind.is_call())
    }

    /// Forbids further requests to a service. Returns whether one awaits its response.
    pub(super) fn close_billing(&self) -> bool {
        self.pieces
            .iter()
            .any(|piece| piece.assignment.extension.billing.close().is_some())
    }
}

impl Piece {
    /// The report of a revoked call whose request was sent. The leader rejects it, and only counts its usage.
    fn interrupted(&self) -> Option<Report> {
        let extension = &self.assignment.extension;
        let usage = extension.billing.close()?;
        Some(self.report(Ok(TaskOutput::Auxiliary {
            object: extension.stage.as_ref()?.payload.clone(),
            from_cache: false,
            usage: vec![usage],
        })))
    }
}

impl Book {
    /// The reports that carry the usage of attempts which the leader has revoked.
    pub(super) fn usage_of(&self, revoked: &[(TaskRef, Epoch)]) -> Vec<Report> {
        let finished = self.reports.iter().filter(|report| {
            revoked.contains(&(report.task, report.epoch))
                && matches!(&report.result, Ok(TaskOutput::Auxiliary { usage, .. }) if !usage.is_empty())
        });
        let pieces = self.runs.values().flat_map(|run| &run.pieces);
        let interrupted = pieces
            .filter(|piece| revoked.contains(&piece.lease()))
            .filter_map(Piece::interrupted);
        finished.cloned().chain(interrupted).collect()
    }
}
