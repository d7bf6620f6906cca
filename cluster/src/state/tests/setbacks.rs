//! Failures and losses that use up none of a render's attempts, and their bounds.

use super::world::*;
use crate::command::{Command, Grant, Granted, Report};
use crate::model::*;
use crate::state::{Wait, decode, encode};

const SEGMENT: TaskKind = TaskKind::Segment(0);

fn passing(code: &str, path: &str) -> Failure {
    Failure {
        code: code.to_owned(),
        path: Some(path.to_owned()),
        ..failure(false)
    }
}

fn fetching() -> World {
    let mut world = World::new();
    world.apply(Command::AdmitRender(NewRender {
        admission: Admission {
            submission: submission(JOB),
            assets: Vec::new(),
            webhook_url: None,
            has_destination: false,
        },
        has_remote_sources: true,
    }));
    world
}

fn wait(world: &World) -> Option<Wait> {
    assert_eq!(decode(&encode(&world.state).unwrap()).unwrap(), world.state);
    world.state.wait_of(world.job())
}

fn grant_on(world: &mut World, node: NodeId, kinds: &[TaskKind]) -> Vec<Granted> {
    let info = &world.state.nodes[&node];
    let grant = Grant {
        tasks: kinds.to_vec(),
        node,
        incarnation: info.incarnation,
        fingerprint: info.fingerprint,
        ..grant(kinds[0])
    };
    world
        .try_run(grant)
        .into_iter()
        .map(Result::unwrap)
        .collect()
}

fn fail_on(world: &mut World, node: NodeId, kind: TaskKind, failure: &Failure) {
    let granted = grant_on(world, node, &[kind]).remove(0);
    world.report(&granted, Err(failure.clone())).unwrap();
}

fn restart(world: &mut World, id: NodeId) {
    let incarnation = world.state.nodes[&id].incarnation.0 + 1;
    world.apply(Command::RegisterNode(node(id, incarnation)));
}

fn finish(world: &mut World, kind: TaskKind) {
    let granted = grant_on(world, NODE, &[kind]).remove(0);
    world.report(&granted, Ok(output(kind))).unwrap();
}

fn is_on_probation(world: &World) -> bool {
    world
        .state
        .setbacks(JOB)
        .unwrap()
        .probation_from()
        .is_some()
}

#[test]
fn a_render_waits_ten_minutes_for_origins_in_all() {
    // The delay that each refusal asks for, how long it takes, and the refusal that fails the render.
    for (delay, duration, fatal) in [(20, 0, 31), (20, 10, 21), (600, 0, 2), (601, 0, 1)] {
        let mut world = fetching();
        for refusal in 1..=fatal {
            assert_eq!(world.job().error, None, "{delay} {refusal}");
            let granted = world.grant(TaskKind::Fetch).unwrap();
            assert!(!world.state.is_paused(world.job()));
            world.time += duration * 1000;
            let failure = passing(Failure::ORIGIN, "elements[0].source_url");
            let report = Report {
                retry_after_millis: delay * 1000,
                ..report(&granted, Err(failure))
            };
            world.try_report(report).unwrap();
            world.time += delay * 1000;
            if refusal < fatal {
                assert_eq!(wait(&world), Some(Wait::Origin));
                assert!(world.state.is_paused(world.job()));
                assert_eq!(world.task(TaskKind::Fetch).failures, 0);
            }
        }
        let error = world.job().error.clone().unwrap();
        assert_eq!(error.code, "source_unreachable");
        assert_eq!(error.path.as_deref(), Some("elements[0].source_url"));
        assert!(error.message.contains("10 minutes"), "{}", error.message);
        assert_eq!(wait(&world), None);
    }
}

#[test]
fn waits_for_the_store_and_for_space_show_until_a_retry_succeeds() {
    for (path, expected) in [("store", Wait::Store), ("storage", Wait::Space)] {
        let mut world = World::planned();
        for _ in 0..20 {
            world.time += 3_600_000;
            fail_on(
                &mut world,
                NODE,
                SEGMENT,
                &passing("storage_unavailable", path),
            );
        }
        world.do_task(TaskKind::Audio);
        assert_eq!(wait(&world), Some(expected));
        world.do_task(SEGMENT);
        assert_eq!(wait(&world), None);
    }
}

#[test]
fn a_fault_of_a_node_is_free_while_another_node_is_untried() {
    let full = passing("storage_unavailable", "elements[0].source_url");
    let lost_gpu = passing("engine_error", "gpu");
    // The nodes, and the attempts until the render fails.
    for (kind, failure, nodes, attempts) in [
        (TaskKind::Fetch, &full, 2, 1 + 3),
        (TaskKind::Fetch, &full, 10, 9 + 3),
        (SEGMENT, &lost_gpu, 2, 1 + 3),
        (SEGMENT, &lost_gpu, 10, 3 + 3),
    ] {
        let mut world = if kind == SEGMENT {
            World::planned()
        } else {
            fetching()
        };
        let nodes: Vec<_> = (0..nodes).map(|index| NodeId(NODE.0 + index)).collect();
        for id in &nodes {
            world.apply(Command::RegisterNode(node(*id, 1)));
        }
        for (attempt, id) in nodes.iter().cycle().take(attempts).enumerate() {
            assert_eq!(world.job().error, None, "{kind:?} {attempt}");
            fail_on(&mut world, *id, kind, failure);
            let is_free = attempt + 3 < attempts;
            assert_eq!(
                wait(&world),
                is_free.then_some(Wait::Node),
                "{kind:?} {attempt}"
            );
        }
        assert_eq!(world.job().error.clone().unwrap().code, failure.code);
    }
}

#[test]
fn a_render_leaves_one_fingerprint() {
    let mut world = World::planned();
    let leave = passing("engine_error", "fingerprint");
    fail_on(&mut world, NODE, SEGMENT, &leave);
    assert!(world.job().plan.is_none() && world.job().fingerprint.is_none());
    assert_eq!(
        world.state.setbacks(JOB).unwrap().left(),
        Some(fingerprint(1))
    );
    assert_eq!(wait(&world), Some(Wait::Node));
    world.do_task(TaskKind::Prepare);
    assert_eq!(wait(&world), None);
    for _ in 0..3 {
        fail_on(&mut world, NODE, SEGMENT, &leave);
    }
    assert_eq!(world.job().error.clone().unwrap().path, None);
}

#[test]
fn five_losses_of_a_task_fail_its_render_also_across_plans() {
    for replans in [false, true] {
        let mut world = World::planned();
        for (loss, backoff) in [1_000, 5_000, 15_000, 30_000].into_iter().enumerate() {
            let run = grant_on(&mut world, NODE, &[SEGMENT, TaskKind::Segment(1)]);
            if loss % 2 == 0 {
                restart(&mut world, NODE);
            } else {
                world.release(&run[0], LOST);
                world.release(&run[1], HANDED_BACK);
            }
            assert_eq!(
                world.task(SEGMENT).not_before,
                RanTime(world.time + backoff)
            );
            assert_eq!(world.task(SEGMENT).runs_alone(), loss > 0);
            assert_eq!(world.task(TaskKind::Segment(1)).losses, 0);
            assert_eq!(wait(&world), Some(Wait::Loss));
            world.time += backoff;
            if replans {
                let generation = world.job().generation;
                world.apply(Command::Replan {
                    job: JOB,
                    generation,
                });
                finish(&mut world, TaskKind::Prepare);
            }
        }
        grant_on(&mut world, NODE, &[SEGMENT]);
        restart(&mut world, NODE);
        let message = world.job().error.clone().unwrap().message;
        assert!(
            message.ends_with("more memory than the node or its container has"),
            "{message}"
        );
    }
}

#[test]
fn probation_doubles_until_a_task_ends_at_full_speed() {
    let mut world = World::submitted();
    let prepare = world.grant(TaskKind::Prepare).unwrap();
    world.report(&prepare, Ok(plan(20, false))).unwrap();
    let mut next = 0;
    for tasks in [1, 2, 4] {
        grant_on(&mut world, NODE, &[TaskKind::Segment(next)]);
        grant_on(&mut world, OTHER_NODE, &[TaskKind::Segment(next + 1)]);
        restart(&mut world, NODE);
        restart(&mut world, OTHER_NODE);
        for _ in 0..tasks {
            assert!(is_on_probation(&world));
            finish(&mut world, TaskKind::Segment(next));
            next += 1;
        }
        assert!(!is_on_probation(&world));
    }
    // A spot node vanishes, and the others go on.
    let survivor = grant_on(&mut world, NODE, &[TaskKind::Segment(10)]).remove(0);
    grant_on(&mut world, OTHER_NODE, &[TaskKind::Segment(11)]);
    restart(&mut world, OTHER_NODE);
    assert!(is_on_probation(&world));
    world
        .report(&survivor, Ok(output(TaskKind::Segment(10))))
        .unwrap();
    assert!(!is_on_probation(&world));
}

#[test]
fn a_download_is_no_suspect() {
    let mut world = fetching();
    for _ in 0..10 {
        grant_on(&mut world, NODE, &[TaskKind::Fetch]);
        restart(&mut world, NODE);
    }
    assert_eq!(world.task(TaskKind::Fetch).losses, 0);
    let held = |kinds: &[TaskKind]| {
        let attempts = (0..)
            .zip(kinds)
            .map(|(epoch, kind)| (*kind, RunNumber(epoch), Epoch(epoch)));
        Vec::from_iter(crate::state::suspects(attempts))
    };
    assert_eq!(held(&[TaskKind::Fetch, TaskKind::Ingest]), [Epoch(1)]);
    assert_eq!(held(&[TaskKind::Join, TaskKind::Ingest]), [Epoch(0)]);
    assert_eq!(held(&[TaskKind::Ingest, TaskKind::Ingest]), []);
}
