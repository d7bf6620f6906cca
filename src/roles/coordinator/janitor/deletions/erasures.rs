//! Deletes the inputs and records that still have the cells of erased rows.

use std::collections::BTreeMap;

use cluster::State;
use cluster::model::{BatchId, JobId};
use cluster::state::Deletion;

use super::{Remainder, Sources};
use crate::edge::delete_erased;
use crate::store::fail_fast;

impl Sources {
    pub(super) async fn purge_erased(&self, state: &State, remainder: &mut Remainder) {
        let mut queued = Vec::new();
        let mut renders = BTreeMap::<BatchId, Vec<JobId>>::new();
        for (index, deletion) in &state.deletions.queued {
            if let Deletion::Batch { batch, jobs, .. } = deletion {
                queued.push((*index, *batch));
                renders.entry(*batch).or_default().extend_from_slice(jobs);
            }
        }
        let store = fail_fast(&*self.store);
        let batches = Vec::from_iter(renders.keys().copied());
        let work = |batch: BatchId| delete_erased(store, state, batch, &renders[&batch]);
        let deleted = self.deletions.sweep.each("erase", batches, work).await;
        for (index, batch) in queued {
            if !deleted.contains_key(&batch) {
                remainder.failed.insert((index, None));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use cluster::command::{Command, InputReplacement};
    use cluster::model::{Admission, Epoch, NewBatch, NewRender, ObjectKey, Origin};

    use super::super::super::tests::{apply, submission, world};
    use super::super::tests::janitor_of;
    use super::*;
    use crate::store::{LocalStore, ObjectStore as _, keys};

    const BATCH: BatchId = BatchId(1);
    const JOB: JobId = JobId(7);

    #[tokio::test]
    async fn the_leader_completes_an_erasure_whose_edge_crashed_after_the_commit() {
        let directory = tempfile::tempdir().unwrap();
        let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
        let put = async |key: ObjectKey| store.put(key, "cells".into()).await.unwrap();
        let input = |version, ulid| keys::batch_version(BATCH, version, ulid)[0].clone();
        let replaced = put(input(1, 1)).await;
        let current = put(input(2, 2)).await;
        let outrun = put(input(2, 3)).await;
        let uncommitted = put(input(3, 4)).await;
        let findings = put(keys::findings(JOB, Epoch(1))).await;
        // The orphan sweep must not take it to be as old as its batch.
        assert_eq!(keys::ulid_of(&uncommitted.key), Some(4));
        let new = NewBatch {
            id: BATCH,
            workspace: "w".into(),
            input: replaced.clone(),
            details: None,
            rows: 1,
            project: None,
            assets: Vec::new(),
            webhook_url: None,
            row_events: false,
            inherited: Vec::new(),
            idempotency: None,
        };
        let render = NewRender {
            admission: Admission {
                submission: submission(JOB, "w"),
                assets: Vec::new(),
                webhook_url: None,
                has_destination: false,
            },
            has_remote_sources: false,
        };
        let origin = Origin {
            project: None,
            batch: Some((BATCH, 0)),
        };
        let replacement = InputReplacement {
            previous: replaced.key.clone(),
            input: current.clone(),
            details: None,
        };
        let mut state = world();
        for command in [
            Command::CreateBatch(new),
            Command::AdmitFrom(render, origin),
            Command::CancelJob {
                job: JOB,
                workspace: "w".into(),
            },
            Command::EraseRow {
                job: JOB,
                workspace: "w".into(),
                replacement: Some(replacement),
            },
        ] {
            apply(&mut state, command);
        }
        let mut janitor = janitor_of(state, store.clone(), directory.path());
        janitor.trim().await.unwrap();
        for (object, is_kept) in [
            (replaced, false),
            (outrun, false),
            (findings, false),
            (current, true),
            (uncommitted, true),
        ] {
            let size = store.head(&object.key).await.unwrap();
            assert_eq!(size.is_some(), is_kept, "{}", object.key);
        }
    }
}
