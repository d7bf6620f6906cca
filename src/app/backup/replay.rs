//! Repeats on a backup what was taken away after it.

use cluster::State;
use cluster::backup::Backup;
use cluster::command::{Command, Outcome};
use cluster::model::JobId;
use cluster::state::Act;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use super::restore::Report;
use super::successors::Successors;
use crate::plan::RequestObject;
use crate::store::{ObjectStore, StoreError, keys};

/// Concurrent requests to the store.
const CONCURRENCY: usize = 8;

/// Repeats, in order, the acts of the backup's cluster after the backup, and all those of its successors. Those of a log
/// that the cluster abandoned come first.
pub(super) async fn acts(
    store: &dyn ObjectStore,
    backup: &mut Backup,
    successors: &Successors,
    report: &mut Report,
) -> Result<(), StoreError> {
    for cluster in &successors.ignored {
        report
            .facts
            .push(format!("not repeated: the acts of cluster {cluster}"));
    }
    let state = &mut backup.state;
    let mut recorded = Vec::new();
    for object in store.list(keys::ACTS).await? {
        let parsed = keys::act_of(&object.key);
        let Some((cluster, Some(act))) = parsed.map(|(cluster, act)| (cluster, Act::parse(act)))
        else {
            let key = object.key;
            report
                .warnings
                .push(format!("{key} is an act that this release cannot repeat"));
            continue;
        };
        if !successors.ignored.iter().any(|id| id == cluster) {
            let generation = successors.line.iter().position(|id| id == cluster);
            recorded.push((generation, act));
        }
    }
    // By time, because the indexes of one cluster repeat after a rollback.
    recorded.sort_by_key(|(generation, act)| (*generation, act.at, act.index));
    let own = recorded
        .iter()
        .filter(|(generation, _)| *generation == Some(0));
    let own: Vec<&Act> = own.map(|(_, act)| act).collect();
    let has_had_key = state.has_had_key() || recorded.iter().any(|(_, act)| act.proves_key());
    let mut due = Vec::new();
    for act in state.abandoned_acts(&own) {
        let (act, warning) = act.as_abandoned();
        due.push(act);
        report.warnings.extend(warning);
    }
    for (generation, act) in recorded {
        let is_later = match generation {
            Some(0) => act.follows(state),
            Some(_) => true,
            None => false,
        };
        if is_later || act.is_final() {
            due.push(act);
        }
    }
    for act in due {
        match state.repeat(&act) {
            Ok(done) => report
                .facts
                .extend(done.map(|done| format!("repeated: {done}"))),
            Err(warning) => report.warnings.push(warning),
        }
    }
    report.facts.dedup();
    if has_had_key && state.keys.is_empty() {
        state.note_former_key();
        report.warnings.push(
            "the restored cluster has no API key, and stays closed unless auth.required is false; create keys with \
             `framelane keys create`"
                .to_owned(),
        );
    }
    Ok(())
}

/// Purges those of `jobs`, whose outputs are gone, that the store shows to have been purged: only the outline of their
/// request is left.
pub(super) async fn purges(
    store: &dyn ObjectStore,
    state: &mut State,
    jobs: Vec<JobId>,
    successors: &Successors,
    report: &mut Report,
) -> Result<(), StoreError> {
    let if_purged = |job: JobId| async move {
        let request = match store.get(&keys::composition(job)).await {
            Err(StoreError::NotFound(_) | StoreError::Damaged(_)) => return Ok(None),
            request => RequestObject::from_bytes_or_purged(&request?),
        };
        let is_purged = request.is_ok_and(|request| request.version == RequestObject::PURGED);
        Ok::<_, StoreError>(is_purged.then_some(job))
    };
    let reads = stream::iter(jobs).map(if_purged).buffered(CONCURRENCY);
    let purged: Vec<Option<JobId>> = reads.try_collect().await?;
    let mut count = 0_usize;
    for job in purged.into_iter().flatten() {
        let workspace = state.jobs[&job].workspace.clone();
        if successors.may_include_drill() {
            report.warnings.push(format!(
                "{job} of workspace {workspace}: it was purged in this store, perhaps by a drill. To keep it, copy \
                 `{}` from the original store, and repeat the restore",
                keys::job_prefix(job)
            ));
        }
        count +=
            usize::from(state.amend(Command::PurgeRender { job, workspace }) == Outcome::Accepted);
    }
    if count > 0 {
        report
            .facts
            .push(format!("repeated: purge of {count} renders and tasks"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use cluster::model::{
        ApiKey, AssetId, AssetKind, KeyId, Level, LogIndex, LogTime, NewAsset, WorkspaceChange,
        WorkspaceStatus,
    };

    use super::*;
    use crate::edge::{draw_key, store_act};
    use crate::roles::ownership::takeover::take_over;
    use crate::store::LocalStore;

    fn key(id: u128, workspace: &str) -> Command {
        let key = draw_key(Some(workspace.to_owned()), String::new()).kept;
        Command::CreateKey(ApiKey {
            id: KeyId(id),
            ..key
        })
    }

    fn upload(ulid: u128) -> Command {
        Command::CreateAsset(NewAsset {
            asset: AssetId {
                kind: AssetKind::Upload,
                ulid,
            },
            workspace: "a".to_owned(),
            content_type: None,
            filename: None,
            size: None,
            parts: None,
            url: None,
            base: String::new(),
            valid_for_millis: 60_000,
            idempotency: None,
        })
    }

    fn suspend(workspace: &str) -> Command {
        Command::UpdateWorkspace {
            workspace: workspace.to_owned(),
            change: WorkspaceChange {
                suspended: Some(true),
                ..WorkspaceChange::default()
            },
        }
    }

    async fn restored(store: &dyn ObjectStore, cluster: &str, state: &State) -> (State, Report) {
        let mut backup = Backup {
            cluster_id: cluster.to_owned(),
            state: state.clone(),
        };
        let mut report = Report::default();
        let successors = Successors::read(store, &backup, None).await.unwrap();
        acts(store, &mut backup, &successors, &mut report)
            .await
            .unwrap();
        // As a new cluster loads it.
        let snapshot = cluster::state::encode(&backup.state).unwrap();
        (cluster::state::decode(&snapshot).unwrap(), report)
    }

    async fn record(store: &dyn ObjectStore, cluster: &str, state: &State) {
        for act in state.acts_after(LogIndex(0)) {
            store_act(store, cluster, &act).await.unwrap();
        }
    }

    fn uploads(state: &State) -> Vec<u128> {
        state.assets.keys().map(|id| id.ulid).collect()
    }

    #[tokio::test]
    async fn acts_after_a_backup_are_repeated_in_order_across_restores() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let mut state = State::default();
        for command in [
            Command::RaiseLevel(Level::NEWEST),
            key(1, "a"),
            key(2, "b"),
            key(3, "c"),
            upload(1),
        ] {
            assert!(!matches!(state.amend(command), Outcome::Rejected(_)));
        }
        let monday = state.clone();
        // `a` is erased and reopened, and gets a new key and upload.
        for act in ["0.0.erase.a", "0.0.resume.a"] {
            state.repeat(&Act::parse(act).unwrap()).unwrap();
        }
        for command in [key(4, "a"), upload(2), Command::RevokeKey { key: KeyId(2) }] {
            assert!(!matches!(state.amend(command), Outcome::Rejected(_)));
        }
        let tuesday = state.clone();
        record(&store, "A", &state).await;

        let (mut state, report) = restored(&store, "A", &monday).await;
        assert_eq!(report.warnings, [""; 0]);
        assert_eq!(Vec::from_iter(state.keys.keys()), [&KeyId(3)]);
        assert_eq!(state.workspace_status("a"), WorkspaceStatus::Active);
        assert_eq!(uploads(&state), [0; 0]);

        // The cluster that was restored from Monday's backup has lower log indexes than Tuesday's.
        take_over(&store, "A", "B").await.unwrap();
        state.applied = monday.applied;
        state.amend(suspend("c"));
        record(&store, "B", &state).await;
        let (state, report) = restored(&store, "A", &tuesday).await;
        assert_eq!(report.facts, ["repeated: suspend c"]);
        assert_eq!(uploads(&state), [2]);
        assert_eq!(Vec::from_iter(state.keys.keys()), [&KeyId(3), &KeyId(4)]);
        assert_eq!(state.workspace_status("c"), WorkspaceStatus::Suspended);
    }

    /// The keys are literal, because they are stored formats.
    #[tokio::test]
    async fn the_api_stays_closed_when_every_key_was_revoked() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        for key in [
            "acts-v1/A/00000000000000000009.5.revoke.key_00000000000000000000000001",
            "acts-v1/A/00000000000000000010.5.suspend.a",
            "acts-v1/A/00000000000000000011.5.of-a-later-release.a",
            "acts-v1/UNRELATED/00000000000000000012.5.erase.a",
        ] {
            let key = cluster::model::ObjectKey(key.to_owned());
            store.put(key, "".into()).await.unwrap();
        }
        let mut state = State::default();
        state.amend(Command::RaiseLevel(Level(11)));
        state.amend(key(1, "a"));
        let (state, report) = restored(&store, "A", &state).await;
        assert_eq!(state.workspace_status("a"), WorkspaceStatus::Suspended);
        assert!(state.keys.is_empty() && state.has_had_key());
        let [unknown, closed] = &report.warnings[..] else {
            panic!("{report:?}");
        };
        assert!(unknown.contains("of-a-later-release"), "{unknown}");
        assert!(closed.contains("keys create"), "{closed}");
    }

    #[tokio::test]
    async fn a_backup_from_before_the_first_key_does_not_open_the_api() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let mut state = State::default();
        state.amend(Command::RaiseLevel(Level::NEWEST));
        let keyless = state.clone();
        assert!(!restored(&store, "A", &keyless).await.0.has_had_key());
        state.amend(key(1, "a"));
        record(&store, "A", &state).await;
        let recorded = store.list(keys::ACTS).await.unwrap();
        assert_eq!(
            recorded[0].key.0,
            "acts-v1/A/00000000000000000002.0.require.keys"
        );
        assert!(restored(&store, "A", &keyless).await.0.has_had_key());
    }

    #[tokio::test]
    async fn an_abandoned_log_only_suspends() {
        use WorkspaceStatus::{Active, Suspended};
        // The backup is at index 50 and time 900. Its status, the acts, the status afterwards, and the warnings.
        for (before, recorded, after, warnings) in [
            (Active, "60.100.suspend", Suspended, 0),
            (Active, "60.100.suspend 61.101.resume", Suspended, 0),
            (Active, "60.100.suspend 61.101.erase", Suspended, 1),
            (Suspended, "5.5.suspend 60.100.resume", Suspended, 0),
            (Suspended, "5.5.suspend 60.100.erase", Suspended, 1),
            // The new log has passed their indexes.
            (Active, "10.100.suspend", Suspended, 0),
            (Active, "10.100.suspend 11.101.erase", Suspended, 1),
            (
                Active,
                "10.100.suspend 11.101.erase 12.102.resume",
                Suspended,
                1,
            ),
            // The backup is from the first log, and the act from the second.
            (Active, "10.950.suspend", Suspended, 0),
            // The backup's own log has the last word.
            (Active, "10.100.suspend 11.101.resume", Active, 0),
            (Active, "60.100.suspend 20.500.resume", Active, 0),
            (Active, "60.100.suspend 51.950.resume", Active, 0),
        ] {
            let directory = tempfile::tempdir().unwrap();
            let store = LocalStore::open(directory.path()).unwrap();
            for act in recorded.split(' ') {
                store_act(&store, "A", &Act::parse(&format!("{act}.a")).unwrap())
                    .await
                    .unwrap();
            }
            let mut state = State::default();
            for command in [Command::RaiseLevel(Level::NEWEST), key(1, "a"), upload(1)] {
                state.amend(command);
            }
            if before == Suspended {
                state.amend(suspend("a"));
            }
            state.applied = LogIndex(50);
            state.now = LogTime(900);
            let (state, report) = restored(&store, "A", &state).await;
            assert_eq!(state.workspace_status("a"), after, "{recorded}");
            assert_eq!(report.warnings.len(), warnings, "{recorded}");
            assert_eq!(uploads(&state), [1], "{recorded}");
        }
    }
}
