//! What a change of one thing sets off elsewhere: events for receivers, jobs that waited,
//! transfer jobs, usage. Written down while a command changes something, carried out before it ends.

use super::State;
use crate::command::RecordId;
use crate::model::{
    AssetId, AssetKind, AssetStatus, Day, EventKind, JobId, JobStatus, Level, Seq, Subject, Target,
};

/// Something that has effects beyond what it changed.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum SideEffect {
    /// A job reached a status.
    JobReached {
        job: JobId,
        status: JobStatus,
        sequence: Seq,
    },
    /// An asset became ready or failed.
    AssetSettled(AssetId),
}

impl State {
    /// Carries out what the command has set off, and what that sets off in turn. Ends:
    /// statuses only move forward.
    pub(super) fn carry_out_side_effects(&mut self) {
        while !self.side_effects.is_empty() {
            for side_effect in std::mem::take(&mut self.side_effects) {
                match side_effect {
                    SideEffect::JobReached {
                        job,
                        status,
                        sequence,
                    } => self.job_reached(job, status, sequence),
                    SideEffect::AssetSettled(asset) => self.asset_settled(asset),
                }
            }
        }
    }

    fn job_reached(&mut self, id: JobId, status: JobStatus, sequence: Seq) {
        if status.is_terminal() {
            self.readers.remove(&RecordId::Job(id));
        }
        let Some((job, editor)) = self.open_job(id) else {
            return;
        };
        if job.is_transfer() {
            if status.is_terminal() {
                self.settle_transfer(id);
            }
            return;
        }
        let workspace = job.workspace.clone();
        let has_later_event = editor.level >= Level::REDELIVERY && job.is_undelivered();
        let own_url = if status.is_terminal() && !has_later_event {
            job.webhook_url.take()
        } else {
            job.webhook_url.clone()
        };
        if job.kind.task_type().is_some() {
            return self.task_reached(&workspace, (id, status, sequence), own_url);
        }
        let is_completed = status == JobStatus::Completed;
        let wants_delivery = is_completed && job.destination.is_some();
        let kind = EventKind::of_status(status);
        if self.sends_events(id) {
            self.announce(
                &workspace,
                kind,
                Subject::Job(id),
                sequence,
                own_url.map(Target::Url),
            );
        }
        self.row_reached(id, status);
        if is_completed {
            self.count_render(id, Day::of(self.now));
        }
        if wants_delivery {
            self.queue_delivery(id);
        }
    }

    fn asset_settled(&mut self, id: AssetId) {
        self.open_assets.remove(&id);
        self.readers.remove(&RecordId::Asset(id));
        let Some(asset) = self.assets.get(&id).cloned() else {
            return;
        };
        // Probes have no events: the client that asks for one waits for the answer.
        if id.kind == AssetKind::Probe {
            return;
        }
        let kind = if asset.status == AssetStatus::Ready {
            EventKind::AssetReady
        } else {
            EventKind::AssetFailed
        };
        self.announce(
            &asset.new.workspace,
            kind,
            Subject::Asset(id),
            asset.sequence,
            None,
        );
        self.release_waiting(&asset);
    }
}
