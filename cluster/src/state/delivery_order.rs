//! The order of deliveries to one key of a bucket. They run one at a time, and none replaces the file of a request that
//! was accepted later. A delivery that waits for its turn has no transfer job yet.

use imbl::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};

use super::transfer_jobs::cancellation;
use super::{Job, State};
use crate::command::{Adoption, KeyedRender, NewReader, Outcome, RecordId, Rejection};
use crate::model::{
    DestinationStatus, Digest, JobError, JobId, JobStatus, Level, LogIndex, LogTime,
};

/// This is a stored format.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct DeliveryOrder {
    /// Of every batch, and every render with a destination. A row has its batch's, and a retry its original's.
    pub(super) accepted: OrdMap<RecordId, Accepted>,
    /// The renders whose requests have been read.
    pub(super) renders: OrdMap<JobId, Keyed>,
    /// The pending deliveries. The last of a key is the running one, or else the next.
    pub(super) queue: OrdSet<(Digest, Turn, Accepted, JobId)>,
    /// The latest render that has been delivered to each key. It outlives that render's record.
    pub(super) delivered: OrdMap<Digest, (Accepted, JobId)>,
}

/// When a request was first accepted. The index orders those of one millisecond.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Accepted(LogTime, LogIndex);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Keyed {
    key: Option<Digest>,
    /// Whether its output had expired when it was adopted.
    is_expired: bool,
    superseded_by: Option<JobId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Turn {
    Waiting,
    Running,
}

impl Job {
    /// Whether it is a render with a destination.
    pub(super) fn has_destination(&self) -> bool {
        self.is_render() && self.destination.is_some()
    }
}

impl State {
    /// The later render whose file was at the key when the turn of `render` came, so that nothing was written.
    pub fn superseded_by(&self, render: JobId) -> Option<JobId> {
        self.order.renders.get(&render)?.superseded_by
    }

    /// When `retention.artifacts` starts for a finished job: at the end of time, while its output is undelivered.
    pub fn retained_from(&self, job: &Job) -> Option<LogTime> {
        let keyed = self.order.renders.get(&job.id);
        if job.artifact.is_none() || keyed.is_none_or(|keyed| keyed.is_expired) {
            return job.finished_at;
        }
        match job.destination {
            Some(DestinationStatus::Delivered { at }) => Some(at),
            _ => Some(LogTime(u64::MAX)),
        }
    }

    /// The renders that wait for an [`Adoption`], newest first.
    pub fn unadopted(&self) -> impl Iterator<Item = JobId> {
        let renders = self.index.unadopted.iter().rev().copied();
        renders.take_while(|_| self.level >= Level::DELIVERY_ORDER)
    }

    /// Notes that a batch, or a render with a destination, is accepted by the current command.
    pub(super) fn note_accepted(&mut self, record: RecordId) {
        if self.level >= Level::DELIVERY_ORDER {
            let accepted = Accepted(self.now, self.applied);
            self.order.accepted.insert(record, accepted);
        }
    }

    /// Gives a row or a retry the age of `original`.
    pub(super) fn inherit_age(&mut self, record: RecordId, original: RecordId) {
        if let Some(&accepted) = self.order.accepted.get(&original)
            && let Some(own) = self.order.accepted.get_mut(&record)
        {
            *own = accepted;
        }
    }

    /// Gives their ages to the records from below [`Level::DELIVERY_ORDER`].
    pub(super) fn date_records(&mut self) {
        let mut accepted = OrdMap::new();
        for &id in self.library.batches.keys() {
            let at = self.first_submission(id).unwrap_or_default();
            accepted.insert(RecordId::Batch(id), Accepted(at, LogIndex(0)));
        }
        for job in self.jobs.values().filter(|job| job.has_destination()) {
            let origin = self.library.origins.get(&job.id);
            let batch = origin.and_then(|origin| origin.batch);
            let of_batch = batch.and_then(|(id, _)| accepted.get(&RecordId::Batch(id)).copied());
            let index = job.reached.first().map_or(LogIndex(0), |(index, _)| *index);
            let own = Accepted(job.submitted_at, index);
            accepted.insert(RecordId::Job(job.id), of_batch.unwrap_or(own));
        }
        self.order.accepted = accepted;
    }

    pub(super) fn admit_keyed(&mut self, render: KeyedRender) -> Outcome {
        let id = render.new.admission.submission.job;
        let is_repeated = self.jobs.contains_key(&id);
        let original = render.original.map(RecordId::Job);
        if !is_repeated && original.is_some_and(|record| self.owner_of(record).is_none()) {
            return Outcome::Rejected(Rejection::UnknownJob);
        }
        let new = render.new;
        let outcome = match render.origin {
            Some(origin) if render.renders.is_empty() => self.admit_from(new, origin),
            None if render.renders.is_empty() => self.submit(new.admission, new.has_remote_sources),
            Some(origin) => self.create_reader(NewReader::From(new, origin), render.renders),
            None => self.create_reader(NewReader::Render(new), render.renders),
        };
        if is_repeated {
            return outcome;
        }
        if let Some(original) = original {
            self.inherit_age(RecordId::Job(id), original);
        }
        self.adopt(Adoption {
            render: id,
            key: Some(render.key),
            is_expired: false,
        });
        outcome
    }

    pub(super) fn adopt_all(&mut self, adoptions: &[Adoption]) -> Outcome {
        for adoption in adoptions {
            self.adopt(*adoption);
        }
        Outcome::Accepted
    }

    fn adopt(&mut self, adoption: Adoption) {
        let id = adoption.render;
        let job = self.jobs.get(&id).filter(|job| job.has_destination());
        let Some(job) = job.cloned() else {
            return;
        };
        if self.order.renders.contains_key(&id) {
            return;
        }
        self.note_job(id);
        let keyed = Keyed {
            key: adoption.key,
            is_expired: adoption.is_expired,
            superseded_by: None,
        };
        self.order.renders.insert(id, keyed);
        let Some((key, accepted)) = self.key_and_age(id) else {
            return;
        };
        match job.destination {
            Some(DestinationStatus::Delivered { .. }) => self.note_delivered(key, accepted, id),
            // Without a key, it has started without waiting.
            Some(DestinationStatus::Pending) if job.status == JobStatus::Completed => {
                self.order.queue.insert((key, Turn::Running, accepted, id));
            }
            _ => {}
        }
    }

    pub(super) fn key_and_age(&self, render: JobId) -> Option<(Digest, Accepted)> {
        let key = self.order.renders.get(&render)?.key?;
        let accepted = self.order.accepted.get(&RecordId::Job(render))?;
        Some((key, *accepted))
    }

    /// Whether the delivery of `render` is in the queue, with this `turn`.
    pub(super) fn has_turn(&self, render: JobId, turn: Turn) -> bool {
        self.key_and_age(render).is_some_and(|(key, accepted)| {
            self.order.queue.contains(&(key, turn, accepted, render))
        })
    }

    /// Starts the delivery of a completed render once its key is free.
    pub(super) fn queue_delivery(&mut self, render: JobId) {
        let Some((key, accepted)) = self.key_and_age(render) else {
            return self.begin_deliver(render);
        };
        self.order
            .queue
            .insert((key, Turn::Waiting, accepted, render));
        self.start_next(key);
    }

    /// Records the result of a transfer job, and passes its key on.
    pub(super) fn end_delivery(&mut self, render: JobId, error: Option<JobError>) {
        let is_delivered = error.is_none();
        self.settle_destination(render, error);
        let Some((key, accepted)) = self.key_and_age(render) else {
            return;
        };
        if is_delivered {
            self.note_delivered(key, accepted, render);
        }
        self.order
            .queue
            .remove(&(key, Turn::Running, accepted, render));
        self.start_next(key);
    }

    fn note_delivered(&mut self, key: Digest, accepted: Accepted, render: JobId) {
        let new = (accepted, render);
        let latest = self.order.delivered.entry(key).or_insert(new);
        *latest = new.max(*latest);
    }

    /// Starts the latest of the deliveries that wait for a free `key`. If it succeeds, the others need not write.
    fn start_next(&mut self, key: Digest) {
        while let Some((Turn::Waiting, accepted, render)) = self.last_in_queue(key) {
            self.order
                .queue
                .remove(&(key, Turn::Waiting, accepted, render));
            let latest = self.order.delivered.get(&key).copied();
            let workspace = self.owner_of(RecordId::Job(render));
            if let Some((_, later)) = latest.filter(|(latest, _)| *latest > accepted) {
                if let Some(keyed) = self.order.renders.get_mut(&render) {
                    keyed.superseded_by = Some(later);
                }
                self.settle_destination(render, None);
            } else if workspace.is_none_or(|name| self.workspace_status(name).is_closed()) {
                self.settle_destination(render, Some(cancellation()));
            } else {
                self.order
                    .queue
                    .insert((key, Turn::Running, accepted, render));
                self.begin_deliver(render);
            }
        }
    }

    pub(super) fn last_in_queue(&self, key: Digest) -> Option<(Turn, Accepted, JobId)> {
        let never = Accepted(LogTime(u64::MAX), LogIndex(u64::MAX));
        let end = (key, Turn::Running, never, JobId(u128::MAX));
        let &(found, turn, accepted, render) = self.order.queue.get_prev(&end)?;
        (found == key).then_some((turn, accepted, render))
    }

    /// Removes a render whose delivery is not running.
    pub(super) fn forget_delivery(&mut self, render: JobId) {
        if let Some((key, accepted)) = self.key_and_age(render) {
            self.order
                .queue
                .remove(&(key, Turn::Waiting, accepted, render));
        }
        self.order.renders.remove(&render);
        self.order.accepted.remove(&RecordId::Job(render));
    }

    /// Expires the keys whose files nothing can supersede any more, because no older request is left to deliver or retry.
    pub(super) fn sweep_delivered_keys(&mut self) {
        let mut records = self.index.accepted.iter();
        // The index still has the records that this command has removed.
        let oldest = records.find(|(_, record)| self.order.accepted.contains_key(record));
        for (accepted, key) in &self.index.delivered_keys {
            if oldest.is_some_and(|(oldest, _)| oldest < accepted) {
                break;
            }
            self.order.delivered.remove(key);
        }
    }
}
