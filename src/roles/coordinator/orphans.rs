//! Removes directories of the store that belong to no job and no upload, and bodies of events
//! without a delivery, and objects that no project or batch refers to: what a request left that was stored and never committed, and what a stop
//! left between a row's end and its files'.
//!
//! Runs on the leader. The store is listed first and applied state read after that, behind a read
//! barrier: what is committed by then is known. What is not yet may still be on its way, so only
//! ids from long before the log's time count; ids carry the time at which they were drawn.

use std::collections::BTreeSet;
use std::sync::Arc;

use cluster::State;
use cluster::coordinator::{Coordinator, ReadError};
use cluster::model::{AssetId, EventId, JobId, LogTime};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use ulid::Ulid;

use super::policy::Policy;
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, keys};

/// Reads applied state that holds everything committed before the call.
pub(super) trait Barrier: Send + Sync {
    fn read(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>>;
}

impl Barrier for Coordinator {
    fn read(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        Self::read(self).boxed()
    }
}

/// Removes orphans.
pub(super) struct Orphans {
    pub(super) store: Arc<dyn ObjectStore>,
    pub(super) barrier: Arc<dyn Barrier>,
    pub(super) policy: Arc<dyn Policy>,
    pub(super) deletions: Sweep,
}

impl Orphans {
    /// One sweep; gives how many directories and bodies it removed. `None`: it is postponed. During the hold on inherited
    /// files nothing else is old enough.
    ///
    /// # Errors
    /// When a listing fails.
    pub(super) async fn sweep(&self) -> Result<Option<usize>, StoreError> {
        let (Some(retention), None) = (self.policy.retention().await, self.policy.hold().await)
        else {
            return Ok(None);
        };
        let jobs = self.store.children(keys::JOBS).await?;
        let uploads = self.store.children(keys::UPLOADS).await?;
        let bodies = self.store.list(keys::EVENT_BODIES).await?;
        let mut library = self.store.list(keys::PROJECTS).await?;
        library.extend(self.store.list(keys::BATCHES).await?);
        let state = match self.barrier.read().await {
            Ok(state) => state,
            Err(error) => {
                tracing::debug!(%error, "orphan cleanup deferred to the next sweep");
                return Ok(None);
            }
        };
        let age = u64::try_from(retention.orphans.as_millis()).unwrap_or(u64::MAX);
        let before = LogTime(state.now.0.saturating_sub(age));
        let jobs = jobs.iter().filter_map(|name| {
            let id: JobId = name.parse().ok()?;
            let is_orphan = is_before(id.0, before) && !state.jobs.contains_key(&id);
            is_orphan.then(|| keys::job_prefix(id))
        });
        let uploads = uploads.iter().filter_map(|name| {
            let id: AssetId = name.parse().ok()?;
            let is_orphan = is_before(id.ulid, before) && !state.assets.contains_key(&id);
            is_orphan.then(|| keys::upload_prefix(id))
        });
        let prefixes: Vec<String> = jobs.chain(uploads).collect();
        let mut objects = Vec::new();
        let deliveries = state.deliveries.values();
        let events: BTreeSet<EventId> = deliveries.map(|delivery| delivery.event.id).collect();
        let is_orphan = |event: EventId| is_before(event.0, before) && !events.contains(&event);
        for body in bodies {
            if keys::event_of(&body.key).is_some_and(is_orphan) {
                objects.push(body.key);
            }
        }
        let referenced: BTreeSet<_> = state
            .library
            .objects()
            .map(|(_, object)| &object.key)
            .collect();
        for object in library {
            if !referenced.contains(&object.key)
                && keys::ulid_of(&object.key).is_some_and(|ulid| is_before(ulid, before))
            {
                objects.push(object.key);
            }
        }
        let prefixes = self.deletions.delete_prefixes(&*self.store, prefixes).await;
        for prefix in prefixes.keys() {
            tracing::info!(prefix, "removed orphaned files");
        }
        let objects = self.deletions.delete(&*self.store, objects).await;
        Ok(Some(prefixes.len() + objects.len()))
    }
}

/// Whether an id was drawn before `time`.
fn is_before(ulid: u128, time: LogTime) -> bool {
    Ulid(ulid).timestamp_ms() < time.0
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use bytes::Bytes;
    use cluster::command::{Command, Stamped};
    use cluster::model::{
        AssetKind, Digest, Endpoint, EndpointId, EventKind, LogIndex, ObjectKey, ObjectRef, Sealed,
        Secret, Submission,
    };

    use super::super::janitor::tests::policy;
    use super::*;
    use crate::roles::ownership::Hold;
    use crate::store::LocalStore;

    const DAY: u64 = 86_400_000;

    /// Applied state that gains a job only once the barrier is passed.
    struct Late(Mutex<State>, Option<JobId>);

    impl Barrier for Late {
        fn read(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
            let mut state = self.0.lock().unwrap();
            if let Some(job) = self.1 {
                submit(&mut state, job, 10 * DAY);
            }
            let state = Arc::new(state.clone());
            async move { Ok(state) }.boxed()
        }
    }

    struct NoLeader;

    impl Barrier for NoLeader {
        fn read(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
            async { Err(ReadError::NoLeader) }.boxed()
        }
    }

    fn submit(state: &mut State, job: JobId, at: u64) {
        let submission = Submission {
            job,
            workspace: "w".to_owned(),
            priority: 0,
            request: ObjectRef {
                key: ObjectKey("k".to_owned()),
                sha256: Digest([0; 32]),
                size: 1,
            },
            idempotency: None,
        };
        apply(state, at, Command::SubmitJob(submission));
    }

    fn apply(state: &mut State, at: u64, command: Command) {
        let stamped = Stamped {
            at: LogTime(at),
            ran: None,
            command,
        };
        let index = LogIndex(state.applied.0 + 1);
        state.apply(index, stamped);
    }

    fn endpoint() -> Endpoint {
        Endpoint {
            id: EndpointId(1),
            workspace: "w".to_owned(),
            url: "http://receiver.example/".to_owned(),
            events: EventKind::ALL.to_vec(),
            secret: Secret {
                current: Sealed(vec![1]),
                previous: None,
            },
            disabled: None,
            created_at: LogTime(0),
        }
    }

    fn job(at: u64) -> JobId {
        JobId::from_ulid(Ulid::from_parts(at, 7))
    }

    #[tokio::test]
    async fn only_what_is_unknown_after_the_barrier_and_old_goes() {
        let directory = tempfile::tempdir().unwrap();
        let store = Arc::new(LocalStore::open(directory.path()).unwrap());
        let (known, late, old, young) = (job(DAY), job(2 * DAY), job(3 * DAY), job(9 * DAY + 1));
        let upload = AssetId {
            kind: AssetKind::Upload,
            ulid: old.0,
        };
        let mut kept: Vec<ObjectKey> = [known, late, young].map(keys::composition).to_vec();
        kept.push(ObjectKey("jobs/by-hand/x".to_owned()));
        let mut state = State::default();
        apply(&mut state, DAY, Command::CreateEndpoint(endpoint()));
        submit(&mut state, known, DAY);
        let sent = state.deliveries.values().next().unwrap().event.id;
        // The log can be ahead of what this process has applied.
        let coming = EventId(Ulid::from_parts(9 * DAY + 1, 1).0);
        kept.extend([sent, coming].map(keys::event_body));
        let forgotten = keys::event_body(EventId(old.0));
        let orphans = [keys::composition(old), keys::upload_raw(upload), forgotten];
        for key in kept.iter().chain(&orphans) {
            store.put(key.clone(), Bytes::from("x")).await.unwrap();
        }
        let sweep = |barrier: Arc<dyn Barrier>, hold| Orphans {
            store: store.clone(),
            barrier,
            policy: policy(hold),
            deletions: Sweep::new("orphans"),
        };
        assert_eq!(sweep(Arc::new(NoLeader), None).sweep().await.unwrap(), None);
        let barrier = Arc::new(Late(Mutex::new(state), Some(late)));
        let held = sweep(barrier.clone(), Some(Hold::ALL));
        assert_eq!(held.sweep().await.unwrap(), None);
        assert_eq!(sweep(barrier, None).sweep().await.unwrap(), Some(3));
        for key in &kept {
            assert!(store.head(key).await.unwrap().is_some(), "{key}");
        }
        for key in &orphans {
            assert!(store.head(key).await.unwrap().is_none(), "{key}");
        }
    }
}
