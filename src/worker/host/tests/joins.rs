//! Joins that do not begin: inputs that are gone or damaged, and too little room.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use actors::ports::{Assignment, Staged, TaskHost};
use cluster::command::Granted;
use cluster::disk_space::DiskSpace;
use cluster::model::{
    Digest, Epoch, Failure, Generation, JobId, ObjectKey, ObjectRef, RunNumber, TaskKind, TaskRef,
};

use super::transfers::World;
use crate::store::Marks;

/// Has the join of `inputs` staged in a slot.
async fn stage(world: &World, inputs: Vec<ObjectRef>) -> Result<Staged, Failure> {
    let join = join(world, inputs).await;
    world.host.stage(0, vec![join], None, Arc::default()).await
}

async fn join(world: &World, inputs: Vec<ObjectRef>) -> Assignment {
    let plan = world.put(ObjectKey("jobs/plan".to_owned()), b"plan").await;
    Assignment {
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
    }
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
    assert_eq!(path, "inputs[1,3,5]");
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

#[test]
fn a_cancel_after_any_poll_leaves_no_scratch_directory() {
    use std::task::Poll;

    let runtime = || {
        tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .unwrap()
    };
    let world = World::new(BTreeMap::new());
    let runs = || {
        let root = world.host.shared.scratch.root();
        ["own", "slot-0/in", "slot-0/out"].map(|name| root.join(name).read_dir().unwrap().count())
    };
    // With many inputs, links are still being created when the directory is removed.
    for inputs in [1, 32].repeat(10) {
        let join = runtime().block_on(async { join(&world, segments(&world, inputs).await).await });
        let before = runs();
        for polls in 1.. {
            let mut staging = world
                .host
                .stage(0, vec![join.clone()], None, Arc::default());
            let mut remaining = polls;
            let cancelled = std::future::poll_fn(move |context| {
                if remaining == 0 {
                    return Poll::Ready(None);
                }
                remaining -= 1;
                staging.as_mut().poll(context).map(Some)
            });
            // Dropping the runtime waits for its blocking threads.
            let staged = runtime().block_on(cancelled);
            if let Some(staged) = staged {
                assert!(staged.unwrap().scratch.is_dir());
                break;
            }
            assert_eq!(runs(), before, "after {polls} polls with {inputs} inputs");
        }
    }
}
