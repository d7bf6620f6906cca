//! The stored objects of a backup: project versions and the input of unfinished batches, which only users could recreate.
//! The store changes after a backup, so a restore also reconciles the state with it.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use bytes::Bytes;
use cluster::State;
use cluster::backup::{BackupObjects, BackupWriter};
use cluster::command::{Command, InputReplacement, Outcome};
use cluster::model::{Level, ObjectKey, ObjectRef, Project};
use cluster::state::RenderBatch;
use futures::{StreamExt as _, stream};

use crate::edge::{assets_of_version, erased_rows};
use crate::roles::storage;
use crate::settings::Settings;
use crate::store::{ObjectStore, StoreError, digest, keys};

/// Concurrent requests to the store.
const CONCURRENCY: usize = 8;

/// Those of a workspace that is being erased are neither copied nor restored.
pub(super) fn carried_objects(state: &State) -> Vec<ObjectRef> {
    let is_open = |workspace: &str| !state.workspace_status(workspace).is_closed();
    let mut objects = Vec::new();
    let projects = state.library.projects.values();
    for project in projects.filter(|project| is_open(&project.workspace)) {
        objects.extend(project.documents.values().cloned());
    }
    let batches = state.library.unfinished();
    for batch in batches.filter(|batch| is_open(&batch.new.workspace)) {
        objects.push(batch.new.input.clone());
        objects.extend(batch.new.details.clone());
    }
    objects
}

/// An object's content; `None` if it is missing or damaged.
async fn read(store: &dyn ObjectStore, key: &ObjectKey) -> Result<Option<Bytes>, StoreError> {
    match store.get(key).await {
        Ok(bytes) => Ok(Some(bytes)),
        Err(StoreError::NotFound(_) | StoreError::Damaged(_)) => Ok(None),
        Err(error) => Err(error),
    }
}

async fn read_verified(
    store: &dyn ObjectStore,
    object: &ObjectRef,
) -> Result<Option<Bytes>, StoreError> {
    Ok(read(store, &object.key)
        .await?
        .filter(|bytes| digest(bytes) == object.sha256))
}

/// Adds the objects to a backup, and returns those that are missing or damaged. The outer error is the file's, and the
/// inner one the store's.
pub(super) async fn copy(
    settings: &Settings,
    state: &State,
    writer: &mut BackupWriter<'_>,
) -> io::Result<anyhow::Result<BTreeSet<ObjectKey>>> {
    let objects = carried_objects(state);
    let mut missing = BTreeSet::new();
    if objects.is_empty() {
        return Ok(Ok(missing));
    }
    let store = match storage::inspect(settings) {
        Ok(store) => store,
        Err(error) => return Ok(Err(error)),
    };
    let store = &*store;
    let mut reads = stream::iter(objects)
        .map(|object| async move { (read_verified(store, &object).await, object.key) })
        .buffered(CONCURRENCY);
    while let Some((content, key)) = reads.next().await {
        match content {
            Ok(Some(bytes)) => writer.add(&key, &bytes)?,
            Ok(None) => {
                missing.insert(key);
            }
            Err(error) => return Ok(Err(error.into())),
        }
    }
    Ok(Ok(missing))
}

/// Whether a restore changes the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Restore,
    Check,
}

/// The result of [`restore`].
#[derive(Debug)]
pub(super) struct Restored {
    /// The objects that the store lacked and the backup has.
    pub(super) objects: Vec<ObjectKey>,
    /// A line for each loss.
    pub(super) losses: Vec<String>,
}

/// Stores the backup's objects again, and removes from `state` the project versions that no longer exist.
pub(super) async fn restore(
    store: &dyn ObjectStore,
    mut carried: BackupObjects,
    state: &mut State,
    mode: Mode,
) -> anyhow::Result<Restored> {
    let mut objects = Vec::new();
    let mut lost = Vec::new();
    let mut checks = stream::iter(carried_objects(state))
        .map(|object| async move { (read_verified(store, &object).await, object.key) })
        .buffered(CONCURRENCY);
    while let Some((stored, key)) = checks.next().await {
        if stored?.is_none() {
            let Some(content) = carried.get(&key)? else {
                lost.push(key);
                continue;
            };
            if mode == Mode::Restore {
                store.put(key.clone(), content.into()).await?;
            }
            objects.push(key);
        }
    }
    lost.sort_unstable();
    // First, because it applies commands, and direct edits leave the state's index stale until it is loaded again.
    let mut losses = adopt_erasures(store, state).await?;
    for (id, project) in state.library.projects.clone() {
        let mut project = Arc::unwrap_or_clone(project);
        if let Some(loss) = reconcile(store, state, &mut project, &lost).await? {
            losses.push(format!(
                "project {id} of workspace {}: {loss}",
                project.workspace
            ));
        }
        if project.documents.is_empty() {
            state.library.projects.remove(&id);
            let keys = state.library.keys.clone().into_iter();
            state.library.keys = keys.filter(|(_, (ulid, ..))| *ulid != id.0).collect();
        } else {
            state.library.projects.insert(id, Arc::new(project));
        }
    }
    Ok(Restored { objects, losses })
}

/// Gives each finished batch its newest stored input, because an erasure since the backup has deleted the one that `state`
/// names, and repeats those erasures. Returns a line for each that it cannot repeat.
async fn adopt_erasures(
    store: &dyn ObjectStore,
    state: &mut State,
) -> Result<Vec<String>, StoreError> {
    let mut losses = Vec::new();
    let mut adopted = Vec::new();
    let mut rewritten = store.list(keys::BATCHES).await?;
    rewritten.retain(|object| keys::version_of(&object.key).is_some());
    for (id, batch) in state.library.batches.clone() {
        let inputs = rewritten.iter().filter_map(|object| {
            let version = keys::version_of(&object.key)?;
            let [input, details] = keys::batch_version(id, version, keys::ulid_of(&object.key)?);
            (input == object.key).then_some((version, input, details))
        });
        let Some((version, input, details)) = inputs.max() else {
            continue;
        };
        if Some(version) <= keys::version_of(&batch.new.input.key) {
            continue;
        }
        if !batch.status.is_terminal() {
            losses.push(format!(
                "{id} of workspace {}: rows were erased after the backup; erase them again once it has finished",
                batch.new.workspace
            ));
        } else if let Some(input) = reference(store, input).await? {
            let content = store.get(&input.key).await?;
            match erased_rows(&content, &batch.new) {
                Some(rows) => losses.extend(erase_renders(state, &batch, &rows)),
                None => losses.push(format!(
                    "{id} of workspace {}: its template and rows are damaged; purge it and repeat its erasures",
                    batch.new.workspace
                )),
            }
            adopted.push((id, input, reference(store, details).await?));
        }
    }
    for (id, input, details) in adopted {
        if let Some(batch) = state.library.batches.get_mut(&id) {
            let new = Arc::make_mut(&mut Arc::make_mut(batch).new);
            new.input = input;
            new.details = details;
        }
    }
    Ok(losses)
}

/// Purges the batch's own renders of `rows` and erases their texts. Returns a line for each rejection.
fn erase_renders(state: &mut State, batch: &RenderBatch, rows: &[u32]) -> Vec<String> {
    // The cluster that erased them had reached this level.
    state.amend(Command::RaiseLevel(Level::ERASURE));
    let new = &batch.new;
    let mut losses = Vec::new();
    for &row in rows {
        let Some(&(job, _)) = batch.rows.get(&row) else {
            continue;
        };
        let origin = state.library.origins.get(&job);
        if origin.and_then(|origin| origin.batch) != Some((new.id, row)) {
            continue;
        }
        let unchanged = InputReplacement {
            previous: new.input.key.clone(),
            input: new.input.clone(),
            details: new.details.clone(),
        };
        let command = Command::EraseRow {
            job,
            workspace: new.workspace.clone(),
            replacement: (!batch.is_purged).then_some(unchanged),
        };
        if let Outcome::Rejected(reason) = state.amend(command) {
            losses.push(format!(
                "{job} of workspace {}: failed to erase its record ({reason}); erase its row again",
                new.workspace
            ));
        }
    }
    losses
}

async fn reference(
    store: &dyn ObjectStore,
    key: ObjectKey,
) -> Result<Option<ObjectRef>, StoreError> {
    let content = read(store, &key).await?;
    Ok(content.map(|content| ObjectRef {
        key,
        sha256: digest(&content),
        size: content.len() as u64,
    }))
}

/// Drops a project's `lost` versions. If its newest is among them, the newest stored version takes its place.
async fn reconcile(
    store: &dyn ObjectStore,
    state: &State,
    project: &mut Project,
    lost: &[ObjectKey],
) -> Result<Option<String>, StoreError> {
    let newest = project.version;
    let before = project.documents.len();
    project
        .documents
        .retain(|_, object| lost.binary_search(&object.key).is_err());
    if project.documents.contains_key(&newest) {
        let count = before - project.documents.len();
        return Ok((count > 0).then(|| format!("{count} earlier versions are missing")));
    }
    let listed = store.list(&keys::project_prefix(project.id)).await?;
    let mut stored: Vec<(u32, ObjectKey)> = listed
        .into_iter()
        .filter(|object| lost.binary_search(&object.key).is_err())
        .filter_map(|object| Some((keys::version_of(&object.key)?, object.key)))
        .collect();
    stored.sort_unstable();
    while let Some((version, key)) = stored.pop() {
        let content = read(store, &key).await?.unwrap_or_default();
        let Some(mut assets) = assets_of_version(&content) else {
            continue;
        };
        assets.retain(|id| {
            state
                .assets
                .get(id)
                .is_some_and(|asset| asset.new.workspace == project.workspace)
        });
        let object = ObjectRef {
            key,
            sha256: digest(&content),
            size: content.len() as u64,
        };
        project.version = version;
        project.documents.retain(|other, _| *other < version);
        project.documents.insert(version, object);
        project.assets.retain(|_, last_use| *last_use < version);
        project
            .assets
            .extend(assets.into_iter().map(|asset| (asset, version)));
        return Ok(Some(format!(
            "version {newest} is missing; restored at version {version}, the newest stored one"
        )));
    }
    project.documents.clear();
    Ok(Some(
        "every version is missing; it is not restored".to_owned(),
    ))
}

#[cfg(test)]
mod tests {
    use cluster::command::Stamped;
    use cluster::model::{
        Admission, BatchId, JobError, JobId, LogIndex, LogTime, NewBatch, NewRender, Origin,
        Submission,
    };

    use super::*;
    use crate::store::LocalStore;

    #[tokio::test]
    async fn a_backup_from_before_an_erasure_gets_the_newest_input() {
        const BATCH: BatchId = BatchId(1);
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let put = async |key: ObjectKey| store.put(key, "rows".into()).await.unwrap();
        let new = NewBatch {
            id: BATCH,
            workspace: "w".into(),
            input: put(keys::batch_input(BATCH)).await,
            details: None,
            rows: 1,
            project: None,
            assets: Vec::new(),
            webhook_url: None,
            row_events: false,
            inherited: vec![(0, JobId(7))],
            idempotency: None,
        };
        store.delete(&new.input.key).await.unwrap();
        let mut state = State::default();
        state.level = Level::LATE_USAGE;
        let stamped = Stamped {
            at: LogTime(1),
            ran: None,
            command: Command::CreateBatch(new),
        };
        state.apply(LogIndex(1), stamped);
        for version in [9, 10] {
            let [input, details] = keys::batch_version(BATCH, version, 5);
            let input = put(input).await;
            let details = put(details).await;
            let mut restored = state.clone();
            adopt_erasures(&store, &mut restored).await.unwrap();
            let batch = &restored.library.batches[&BATCH].new;
            assert_eq!((&batch.input, &batch.details), (&input, &Some(details)));
            let files = super::super::inventory::Inventory::list(&store)
                .await
                .unwrap();
            let retention = Settings::default().retention;
            assert_eq!(files.missing(&restored, &retention, LogTime(1)), [""; 0]);
        }
    }

    #[tokio::test]
    async fn the_renders_of_rows_erased_since_a_backup_are_purged_and_lose_their_texts() {
        const BATCH: BatchId = BatchId(1);
        const INPUT: &str = r#"[1,{"document":{},"values":{},"priority":0,"base":"",
            "table":{"columns":[],"rows":[null,{},null]}}]"#;
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let original = store
            .put(keys::batch_input(BATCH), "rows".into())
            .await
            .unwrap();
        let [key, _] = keys::batch_version(BATCH, 2, 5);
        store.put(key, INPUT.into()).await.unwrap();
        let new = NewBatch {
            id: BATCH,
            workspace: "w".into(),
            input: original.clone(),
            details: None,
            rows: 3,
            project: None,
            assets: Vec::new(),
            webhook_url: None,
            row_events: false,
            inherited: Vec::new(),
            idempotency: None,
        };
        let mut state = State::default();
        state.level = Level::LATE_USAGE;
        state.amend(Command::CreateBatch(new));
        let jobs = [7, 8, 9].map(JobId);
        for (row, job) in (0..).zip(jobs) {
            let submission = Submission {
                job,
                workspace: "w".into(),
                priority: 0,
                request: original.clone(),
                idempotency: None,
            };
            let admission = Admission {
                submission,
                assets: Vec::new(),
                webhook_url: None,
                has_destination: false,
            };
            let render = NewRender {
                admission,
                has_remote_sources: false,
            };
            let origin = Origin {
                project: None,
                batch: Some((BATCH, row)),
            };
            state.amend(Command::AdmitFrom(render, origin));
            let error = JobError {
                code: format!("error_{row}"),
                message: format!("person {row}"),
                path: None,
            };
            state.amend(Command::FailJob { job, error });
        }

        assert!(adopt_erasures(&store, &mut state).await.unwrap().is_empty());
        assert_eq!(jobs.map(|job| state.is_purged(job)), [true, false, true]);
        assert_eq!(state.deletions.queued.len(), 2);
        let snapshot = cluster::state::encode(&state).unwrap();
        let text = String::from_utf8_lossy(&snapshot);
        let kept = ["person 0", "person 1", "person 2"].map(|name| text.contains(name));
        assert_eq!(kept, [false, true, false]);
    }
}
