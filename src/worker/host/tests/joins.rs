//! Joins that do not begin: inputs that are gone or damaged, and too little room.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use actors::ports::{Assignment, Staged, TaskHost, damaged_inputs};
use cluster::command::Granted;
use cluster::disk_space::DiskSpace;
use cluster::model::{
    Digest, Epoch, Failure, Generation, JobId, ObjectKey, ObjectRef, RunNumber, TaskKind, TaskRef,
};

use super::transfers::World;
use crate::store::Marks;

/// Has the join of `inputs` staged in a slot.
async fn stage(world: &World, inputs: Vec<ObjectRef>) -> Result<Staged, Failure> {
    let plan = world.put(ObjectKey("jobs/plan".to_owned()), b"plan").await;
    let join = Assignment {
        granted: Granted {
            task: TaskRef {
                job: JobId(1),
                kind: TaskKind::Join,
            },
            epoch: Epoch(9),
            run: RunNumber(9),
            attempt: 1,
            generation: Generation(1),
            frames: None,
        },
        workspace: "default".to_owned(),
        request: plan.clone(),
        plan: Some(plan),
        findings: None,
        fetched: None,
        inputs,
        has_audio: true,
        no_cache: false,
        assets: Vec::new(),
        ingest: None,
        deliver: None,
        extension: Default::default(),
    };
    world.host.stage(0, vec![join], None, Arc::default()).await
}

async fn segments(world: &World, count: u32) -> Vec<ObjectRef> {
    let mut inputs = Vec::new();
    for index in 0..count {
        let key = ObjectKey(format!("jobs/{index}"));
        inputs.push(world.put(key, format!("segment {index}").as_bytes()).await);
    }
    inputs
}

#[tokio::test]
async fn every_damaged_input_is_blamed_at_once() {
    let world = World::new(BTreeMap::new());
    let inputs = segments(&world, 6).await;
    let gone = ObjectRef {
        key: ObjectKey("jobs/gone".to_owned()),
        ..inputs[1].clone()
    };
    let damaged = |index: usize| ObjectRef {
        sha256: Digest([7; 32]),
        ..inputs[index].clone()
    };
    let inputs = vec![
        inputs[0].clone(),
        gone,
        inputs[2].clone(),
        damaged(3),
        inputs[4].clone(),
        damaged(5),
    ];
    let failure = stage(&world, inputs).await.unwrap_err();
    let path = failure.path.as_deref().unwrap();
    assert_eq!(damaged_inputs(path), Some(vec![1, 3, 5]), "{path}");
    assert!(!failure.permanent);
}

#[tokio::test]
async fn a_join_begins_once_there_is_room_for_all_that_it_writes() {
    // Six segments of nine bytes are written twice, and a hundred bytes stay free.
    let free = Arc::new(AtomicU64::new(207));
    let available = Arc::clone(&free);
    let look = move || {
        Ok(DiskSpace {
            available: available.load(Ordering::Relaxed),
            total: 1000,
        })
    };
    let marks = Marks::looking(Box::new(look), 25, 10);
    let world = World::on_disk(Some(Arc::new(marks)), BTreeMap::new());
    let inputs = segments(&world, 6).await;
    let failure = stage(&world, inputs.clone()).await.unwrap_err();
    assert!(failure.is_for_want_of_space(), "{failure:?}");

    free.store(208, Ordering::Relaxed);
    let first = stage(&world, inputs.clone()).await.unwrap();
    // The first has written nothing yet, and needs what is free.
    let failure = stage(&world, inputs.clone()).await.unwrap_err();
    assert!(failure.is_for_want_of_space(), "{failure:?}");
    world.host.clean(first.scratch).await;
    stage(&world, inputs).await.unwrap();
}
