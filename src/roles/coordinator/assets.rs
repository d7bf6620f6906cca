//! Looks after uploads and imports: ends those that never came, removes what arrived once it was
//! taken in, and drops what retention no longer keeps, the log of webhooks among it. Works on the
//! leader; a lost round is made up for by the next.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use actors::ports::{Clock, Coordinator};
use cluster::State;
use cluster::command::{Command, Retention as Ages};
use cluster::model::{Asset, AssetId, AssetStatus, DeliveryId, LogTime};
use cluster::state::ARRIVED_KEPT_MILLIS;
use tokio_util::sync::CancellationToken;

use super::event_bodies;
use super::janitor::millis;
use super::policy::Policy;
use super::rounds::{Rounds, leads};
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, keys};

/// Settled deliveries that the log of a workspace keeps, however young they are.
const LOGGED: usize = 10_000;

/// Deliveries dropped by one entry of the log.
const FORGOTTEN: usize = 20_000;

/// Between two rounds.
const ROUND: Duration = Duration::from_secs(1);

/// Retention is looked at in every so many rounds.
const TRIM_ROUNDS: u64 = 60;

/// A request that was being sent when its upload was settled has ended by then.
const GRACE_MILLIS: u64 = ARRIVED_KEPT_MILLIS;

/// Usage is kept for the longest period that can be asked for, and a little.
const USAGE: Duration = Duration::from_secs(400 * 24 * 3600);

/// Looks after assets.
pub(super) struct AssetJanitor {
    coordinator: Arc<dyn Coordinator>,
    clock: Arc<dyn Clock>,
    store: Arc<dyn ObjectStore>,
    policy: Arc<dyn Policy>,
    round: u64,
    /// Uploads were cleaned for each of their deadlines before this time.
    cleaned_before: LogTime,
    /// The later deadlines for which they were.
    cleaned: BTreeSet<(LogTime, AssetId)>,
    /// Whether it was looked up which uploads have bytes, when this process began to lead.
    has_listed: bool,
    uploads: Sweep,
    bodies: Sweep,
}

impl AssetJanitor {
    pub(super) fn new(
        coordinator: Arc<dyn Coordinator>,
        clock: Arc<dyn Clock>,
        store: Arc<dyn ObjectStore>,
        policy: Arc<dyn Policy>,
    ) -> Self {
        Self {
            coordinator,
            clock,
            store,
            policy,
            round: 0,
            cleaned_before: LogTime(0),
            cleaned: BTreeSet::new(),
            has_listed: false,
            uploads: Sweep::new("uploads"),
            bodies: Sweep::new("event_bodies"),
        }
    }

    async fn round(&mut self) {
        let round = self.round;
        self.round = round.wrapping_add(1);
        if !leads(&*self.coordinator) {
            return;
        }
        let state = self.coordinator.state();
        let now = self.clock.log_time();
        let is_due = |asset: &Arc<Asset>| is_pending(asset) && asset.expires_at <= now;
        if open(&state).any(is_due) {
            self.propose(Command::ExpireUploads).await;
        }
        self.clean(&state, now).await;
        self.forget(&state).await;
        if round.is_multiple_of(TRIM_ROUNDS) {
            self.trim(&state, now).await;
        }
    }

    /// The copy that renders use is elsewhere: what arrived is not needed any more. What came
    /// late, by a link that still worked, goes in a second turn.
    async fn clean(&mut self, state: &State, now: LogTime) {
        let mut due: Vec<(LogTime, AssetId)> = state
            .upload_deadlines(self.cleaned_before)
            .take_while(|(at, _)| now.millis_since(*at) >= GRACE_MILLIS)
            .filter(|deadline| !self.cleaned.contains(deadline))
            .collect();
        if !self.has_listed && !due.is_empty() {
            let listed = match self.store.children(keys::UPLOADS).await {
                Ok(listed) => BTreeSet::from_iter(listed),
                Err(error) => {
                    self.uploads.report("list", &keys::UPLOADS, error);
                    return;
                }
            };
            due.retain(|(at, id)| {
                let has_bytes = listed.contains(&id.to_string());
                if !has_bytes {
                    self.cleaned.insert((*at, *id));
                }
                has_bytes
            });
            self.has_listed = true;
        }
        let prefixes: BTreeSet<_> = due.iter().map(|(_, id)| keys::upload_prefix(*id)).collect();
        let removed = self
            .uploads
            .delete_prefixes(&*self.store, Vec::from_iter(prefixes))
            .await;
        // Deadlines that are added from now on are at the log's time or later.
        let mut cleaned_before = now.minus_millis(GRACE_MILLIS).min(state.now);
        for (at, id) in due {
            if removed.contains_key(&keys::upload_prefix(id)) {
                self.cleaned.insert((at, id));
            } else {
                cleaned_before = cleaned_before.min(at);
            }
        }
        self.cleaned_before = cleaned_before;
        self.cleaned.retain(|(at, _)| *at >= cleaned_before);
    }

    async fn trim(&self, state: &State, now: LogTime) {
        let Some(retention) = self.policy.retention().await else {
            return;
        };
        let ages = Ages {
            deliveries: millis(retention.webhook_log),
            assets: millis(retention.assets),
            failed_assets: millis(retention.failed_assets),
            usage: millis(USAGE),
            ..Ages::NONE
        };
        let trim = ages.trim_at(now);
        let bodies = event_bodies::settled_before(state, trim.deliveries_before);
        if state.needs_trim(&trim) {
            self.propose(Command::Retain(ages)).await;
        }
        event_bodies::remove(&self.bodies, bodies, &*self.coordinator, &*self.store).await;
    }

    /// Drops what the log of deliveries of a workspace has beyond its number.
    async fn forget(&self, state: &State) {
        let beyond = beyond_log(state);
        if beyond.is_empty() {
            return;
        }
        let bodies = beyond
            .iter()
            .filter_map(|id| state.deliveries.get(id))
            .map(|delivery| keys::event_body(delivery.event.id))
            .collect();
        self.propose(Command::ForgetDeliveries(beyond)).await;
        event_bodies::remove(&self.bodies, bodies, &*self.coordinator, &*self.store).await;
    }

    async fn propose(&self, command: Command) {
        if let Err(error) = self.coordinator.propose(command).await {
            tracing::debug!(%error, "failed to commit an asset update");
        }
    }
}

/// Settled deliveries that the log of each workspace has beyond [`LOGGED`], oldest first; of all
/// at most [`FORGOTTEN`].
fn beyond_log(state: &State) -> Vec<DeliveryId> {
    state.deliveries_beyond(LOGGED).take(FORGOTTEN).collect()
}

fn open(state: &State) -> impl Iterator<Item = &Arc<Asset>> {
    state
        .open_assets
        .keys()
        .filter_map(|id| state.assets.get(id))
}

fn is_pending(asset: &Asset) -> bool {
    asset.status == AssetStatus::Pending
}

/// Sweeps assets until `stop` is cancelled.
pub(super) async fn run(mut janitor: AssetJanitor, stop: CancellationToken) {
    let mut rounds = Rounds::new(ROUND, stop);
    while rounds.next().await {
        janitor.round().await;
    }
}

#[cfg(test)]
mod tests {
    use actors::ports::Leadership;
    use cluster::command::{Outcome, Stamped};
    use cluster::model::{
        AssetKind, Digest, Endpoint, EndpointId, EventKind, JobId, Level, LogIndex, ObjectKey,
        ObjectRef, RanTime, Sealed, Secret, Submission,
    };

    use super::super::janitor::tests::{Log, NOW, Still, apply_at, new_asset, policy, world};
    use super::*;
    use crate::store::LocalStore;

    fn apply(state: &mut State, command: Command) -> Outcome {
        let index = LogIndex(state.applied.0 + 1);
        let stamped = Stamped {
            at: LogTime(index.0),
            ran: (state.level > Level(0)).then_some(RanTime(index.0)),
            command,
        };
        state.apply(index, stamped)
    }

    fn submit(state: &mut State, workspace: &str, jobs: std::ops::RangeInclusive<u128>) {
        for job in jobs {
            let request = ObjectRef {
                key: ObjectKey("request".to_owned()),
                sha256: Digest([0; 32]),
                size: 1,
            };
            let submission = Submission {
                job: JobId(job),
                workspace: workspace.to_owned(),
                priority: 0,
                request,
                idempotency: None,
            };
            apply(state, Command::SubmitJob(submission));
        }
    }

    #[test]
    fn the_log_of_each_workspace_keeps_its_youngest() {
        let mut state = State::default();
        apply(&mut state, Command::RaiseLevel(Level::NEWEST));
        for (id, workspace) in [(1, "many"), (2, "few")] {
            apply(
                &mut state,
                Command::CreateEndpoint(Endpoint {
                    id: EndpointId(id),
                    workspace: workspace.to_owned(),
                    url: "http://receiver.example/".to_owned(),
                    events: EventKind::ALL.to_vec(),
                    secret: Secret {
                        current: Sealed(vec![1]),
                        previous: None,
                    },
                    disabled: None,
                    created_at: LogTime(0),
                }),
            );
        }
        submit(&mut state, "few", 1..=9);
        submit(&mut state, "many", 10..=LOGGED as u128 + 14);
        assert_eq!(beyond_log(&state), [], "they are pending");
        for (id, workspace) in [(1, "many"), (2, "few")] {
            let command = Command::DeleteEndpoint {
                endpoint: EndpointId(id),
                workspace: workspace.to_owned(),
            };
            apply(&mut state, command);
        }
        let beyond = beyond_log(&state);
        assert_eq!(beyond.len(), 5);
        let before = state.deliveries.len();
        apply(&mut state, Command::ForgetDeliveries(beyond.clone()));
        assert_eq!(state.deliveries.len(), before - 5);
        assert!(beyond.iter().all(|id| !state.deliveries.contains_key(id)));
        assert_eq!(beyond_log(&state), []);
        let few = state
            .deliveries
            .values()
            .filter(|one| one.workspace == "few");
        assert_eq!(few.count(), 9);
    }

    #[tokio::test]
    async fn an_upload_is_cleaned_once_after_it_settles_and_once_after_its_url_expires() {
        let directory = tempfile::tempdir().unwrap();
        let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
        let mut state = world();
        let asset = AssetId {
            kind: AssetKind::Upload,
            ulid: 1,
        };
        apply_at(
            &mut state,
            NOW.0,
            Command::CreateAsset(new_asset(asset, "w")),
        );
        let workspace = "w".to_owned();
        apply_at(
            &mut state,
            NOW.0,
            Command::AbandonAsset { asset, workspace },
        );
        let log = Arc::new(Log::new(state.clone()));
        let mut janitor = AssetJanitor::new(log, Arc::new(Still(NOW)), store.clone(), policy(None));
        let key = ObjectKey(format!("{}content", keys::upload_prefix(asset)));
        let expiry = state.assets[&asset].expires_at;
        for (now, is_removed) in [
            (NOW.plus_millis(GRACE_MILLIS - 1), false),
            (NOW.plus_millis(GRACE_MILLIS), true),
            (expiry.plus_millis(GRACE_MILLIS - 1), false),
            (expiry.plus_millis(GRACE_MILLIS), true),
            (expiry.plus_millis(GRACE_MILLIS + 1), false),
        ] {
            store.put(key.clone(), "x".into()).await.unwrap();
            janitor.clean(&state, now).await;
            assert_eq!(
                store.head(&key).await.unwrap().is_none(),
                is_removed,
                "{now:?}"
            );
        }
    }

    #[tokio::test]
    async fn the_leader_drops_abandoned_uploads_by_their_age() {
        const DAY: u64 = 86_400_000;
        let directory = tempfile::tempdir().unwrap();
        let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
        let mut state = world();
        let [old, young] = [1, 2].map(|ulid| AssetId {
            kind: AssetKind::Upload,
            ulid,
        });
        for (asset, at) in [(old, 10), (young, NOW.0)] {
            apply_at(&mut state, at, Command::CreateAsset(new_asset(asset, "w")));
            let workspace = "w".to_owned();
            apply_at(&mut state, at, Command::AbandonAsset { asset, workspace });
        }
        let log = Arc::new(Log::new(state));
        for (leadership, kept) in [
            (Leadership::Other, vec![old, young]),
            (Leadership::Leader { term: 3 }, vec![young]),
        ] {
            log.leadership.send_replace(leadership);
            // Its own clock is far ahead of the log's.
            let clock = Arc::new(Still(NOW.plus_millis(400 * DAY)));
            let mut janitor = AssetJanitor::new(log.clone(), clock, store.clone(), policy(None));
            janitor.round().await;
            let left: Vec<AssetId> = log.state().assets.keys().copied().collect();
            assert_eq!(left, kept, "{leadership:?}");
        }
    }
}
