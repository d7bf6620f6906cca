//! Removes the stored bodies of events once no delivery refers to the event any more, or where
//! the disk has no room for them. A body that is missed, by a stop or a failure, goes with
//! the [orphans](super::orphans).

use std::collections::BTreeSet;

use actors::ports::Coordinator;
use cluster::State;
use cluster::model::{DeliveryId, Event, LogTime, ObjectKey, Subject};

use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, keys};

/// The bodies of events with a delivery that was settled before `time`.
pub(super) fn settled_before(state: &State, time: LogTime) -> BTreeSet<ObjectKey> {
    state
        .deliveries_settled_before(time)
        .iter()
        .filter_map(|id| state.deliveries.get(id))
        .map(|delivery| keys::event_body(delivery.event.id))
        .collect()
}

/// Removes those of `bodies` that no delivery needs; gives how many.
pub(super) async fn remove(
    sweep: &Sweep,
    bodies: BTreeSet<ObjectKey>,
    coordinator: &dyn Coordinator,
    store: &dyn ObjectStore,
) -> usize {
    if bodies.is_empty() {
        return 0;
    }
    // Read after the bodies were found: one is only ever written for a delivery that is there.
    let state = coordinator.state();
    let unneeded = bodies
        .into_iter()
        .filter(|body| event_of(&state, body).is_none())
        .collect();
    sweep.delete(store, unneeded).await.len()
}

/// Removes the bodies of renders' events, which hold what clients sent along and are made again
/// when the event is sent; gives how many. Those of assets are short, and an asset that failed is
/// kept for less time than its event is tried.
///
/// # Errors
/// When the bodies cannot be listed.
pub(super) async fn remove_renewable(
    sweep: &Sweep,
    state: &State,
    store: &dyn ObjectStore,
) -> Result<usize, StoreError> {
    let kept = store.list(keys::EVENT_BODIES).await?;
    let is_renewable = |event: Event| match event.subject {
        Subject::Job(job) => state.jobs.contains_key(&job),
        Subject::Asset(_) | Subject::Batch(_) => false,
    };
    let kept = kept.into_iter().map(|listed| listed.key);
    let bodies = kept
        .filter(|body| event_of(state, body).is_some_and(is_renewable))
        .collect();
    Ok(sweep.delete(store, bodies).await.len())
}

/// The event of `body`, if it still has a delivery. The IDs of its deliveries directly follow its own.
fn event_of(state: &State, body: &ObjectKey) -> Option<Event> {
    let id = keys::event_of(body)?;
    let (_, delivery) = state.deliveries.range(DeliveryId(id.0)..).next()?;
    (delivery.event.id == id).then_some(delivery.event)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use actors::ports::{Leadership, ProposeError};
    use bytes::Bytes;
    use cluster::command::{Command, Outcome, Stamped};
    use cluster::model::{
        AssetId, AssetKind, Delivery, DeliveryStatus, Digest, EventId, EventKind, JobId, LogIndex,
        ObjectRef, RanTime, Seq, Submission, Target,
    };
    use futures::future::BoxFuture;
    use tokio::sync::watch;

    use super::*;
    use crate::store::LocalStore;

    /// Applied state that does not change.
    struct Still(Arc<State>);

    impl Coordinator for Still {
        fn propose(&self, _: Command) -> BoxFuture<'static, Result<Outcome, ProposeError>> {
            unreachable!("removing proposes nothing")
        }

        fn state(&self) -> Arc<State> {
            Arc::clone(&self.0)
        }

        fn applied(&self) -> watch::Receiver<LogIndex> {
            unreachable!("removing follows nothing")
        }

        fn leadership(&self) -> watch::Receiver<Leadership> {
            unreachable!("removing follows nothing")
        }
    }

    fn delivery(id: u128, event: u128, settled_at: Option<u64>) -> Arc<Delivery> {
        Arc::new(Delivery {
            id: DeliveryId(id),
            workspace: "acme".to_owned(),
            event: Event {
                id: EventId(event),
                kind: EventKind::RenderQueued,
                subject: Subject::Job(JobId(1)),
                sequence: Seq(1),
                at: LogTime(1),
            },
            target: Target::Url("http://a.example/".to_owned()),
            status: DeliveryStatus::Pending,
            due: RanTime(1),
            lease: None,
            tries: 0,
            attempts: Vec::new(),
            settled_at: settled_at.map(LogTime),
        })
    }

    #[tokio::test]
    async fn a_body_stays_for_as_long_as_a_delivery_refers_to_it() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        for event in 1..=3 {
            let key = keys::event_body(EventId(event));
            store.put(key, Bytes::from_static(b"{}")).await.unwrap();
        }
        // Event 1 was delivered to one of two, event 2 to all; event 3 is nobody's.
        let mut state = State::default();
        for one in [
            delivery(1, 1, Some(5)),
            delivery(2, 1, None),
            delivery(3, 2, Some(5)),
        ] {
            state.deliveries.insert(one.id, one);
        }
        // Decoding indexes them.
        let mut state = cluster::state::decode(&cluster::state::encode(&state).unwrap()).unwrap();
        let old = settled_before(&state, LogTime(6));
        assert_eq!(old.len(), 2);
        assert!(settled_before(&state, LogTime(5)).is_empty());
        state.deliveries.remove(&DeliveryId(1));
        state.deliveries.remove(&DeliveryId(3));
        let log = Still(Arc::new(state));

        let sweep = Sweep::new("event_bodies");
        assert_eq!(remove(&sweep, old, &log, &store).await, 1, "event 2");
        let left = store.list(keys::EVENT_BODIES).await.unwrap();
        let mut left: Vec<_> = left.into_iter().map(|listed| listed.key).collect();
        left.sort();
        assert_eq!(left, [1, 3].map(|event| keys::event_body(EventId(event))));
    }

    #[tokio::test]
    async fn for_room_only_bodies_go_that_can_be_made_again() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        for event in 1..=3 {
            let key = keys::event_body(EventId(event));
            store.put(key, Bytes::from_static(b"{}")).await.unwrap();
        }
        let mut state = State::default();
        let job = JobId(1);
        let submission = Submission {
            job,
            workspace: "acme".to_owned(),
            priority: 0,
            request: ObjectRef {
                key: keys::composition(job),
                sha256: Digest([0; 32]),
                size: 1,
            },
            idempotency: None,
        };
        let stamped = Stamped {
            at: LogTime(1),
            ran: None,
            command: Command::SubmitJob(submission),
        };
        state.apply(LogIndex(1), stamped);
        let asset = AssetId {
            kind: AssetKind::Import,
            ulid: 1,
        };
        // Event 1 is of a render, event 2 of one that is gone, event 3 of an import.
        let subjects = [
            Subject::Job(job),
            Subject::Job(JobId(2)),
            Subject::Asset(asset),
        ];
        for (event, subject) in (1..).zip(subjects) {
            let mut one = Delivery::clone(&delivery(event, event, None));
            one.event.subject = subject;
            state.deliveries.insert(one.id, Arc::new(one));
        }
        let sweep = Sweep::new("relief");
        assert_eq!(remove_renewable(&sweep, &state, &store).await.unwrap(), 1);
        let gone = keys::event_body(EventId(1));
        assert_eq!(store.head(&gone).await.unwrap(), None);
        assert_eq!(remove_renewable(&sweep, &state, &store).await.unwrap(), 0);
    }
}
