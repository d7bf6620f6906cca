//! Renders that kill their node, and renders whose nodes die for other reasons.

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::farm::{Farm, Fate};
use super::*;

fn is_segment(task: TaskRef) -> bool {
    matches!(task.kind, TaskKind::Segment(_))
}

#[test]
fn a_render_that_kills_its_node_fails_and_its_neighbours_complete() {
    // A restart is seen after 3 s, and a pod in CrashLoopBackOff by its leases.
    for (nodes, restart, segments) in [
        (1, 3, 1),
        (1, 40, 1),
        (1, 3, 40),
        (3, 3, 1),
        (3, 40, 40),
        (8, 3, 40),
    ] {
        let case = format!("{nodes} nodes, {restart} s, {segments} segments");
        let mut farm = Farm::new(&vec![1; nodes]);
        farm.restart = restart;
        farm.segments.insert(JOB, segments);
        for job in 1..=30 {
            farm.submit(job, false);
        }
        let mut company = Vec::new();
        farm.run(|_, node, task| {
            if task.job == JOB && is_segment(task) {
                company.push(node.tasks().len());
                return Fate::KillsNode;
            }
            Fate::Takes(if is_segment(task) { 4 } else { 1 })
        });
        assert_eq!(farm.failed(), [JOB.0], "{case}");
        let message = &farm.job(JOB.0).error.as_ref().unwrap().message;
        assert!(message.contains("memory"), "{message}");
        assert_eq!(company[company.len() - 3..], [1, 1, 1], "{case}");
        // The first loss can take every node that had a segment, and the other four one each.
        let first = u32::try_from(nodes)
            .unwrap()
            .min(u32::try_from(segments).unwrap());
        assert!(
            (5..=4 + first).contains(&farm.kills),
            "{case}: {}",
            farm.kills
        );
        if restart == 3 {
            assert!(
                farm.ended[&JobId(3)] < farm.ended[&JOB],
                "{case}: the queue waited"
            );
        }
    }
}

#[test]
fn a_render_whose_segments_fit_a_node_only_singly_completes() {
    let mut farm = Farm::new(&[1]);
    farm.segments.insert(JOB, 120);
    farm.submit(JOB.0, false);
    farm.run(|_, node, _| {
        if node.tasks().len() > 1 {
            Fate::KillsNode
        } else {
            Fate::Takes(2)
        }
    });
    assert_eq!(farm.failed(), [0; 0]);
    assert!((1..=8).contains(&farm.kills), "{}", farm.kills);
}

#[test]
fn many_renders_that_kill_nodes_leave_half_of_the_nodes_to_others() {
    let mut farm = Farm::new(&[1; 4]);
    for job in 1..=40 {
        farm.submit(job, false);
    }
    while !farm.bench.state.active.is_empty() {
        farm.step(|_, _, task| match task.job.0 {
            ..=8 if is_segment(task) => Fate::KillsNode,
            _ => Fate::Takes(2),
        });
        let tasks = farm
            .bench
            .state
            .leasing()
            .flat_map(|job| job.tasks.values());
        let polls = |node: NodeId| farm.nodes[&node.0].tasks().len() == 1;
        let alone = tasks
            .filter(|task| task.runs_alone())
            .flat_map(|task| &task.live);
        assert!(alone.filter(|attempt| polls(attempt.node)).count() <= 2);
        assert!(farm.second < 5_000);
    }
    assert_eq!(farm.failed(), Vec::from_iter(1..=8));
}

#[test]
fn renders_complete_on_spot_nodes_that_vanish_every_minute() {
    for seed in 0..5 {
        let mut random = StdRng::seed_from_u64(seed);
        let mut farm = Farm::new(&[1; 3]);
        farm.restart = u64::MAX;
        for job in 1..=12 {
            farm.segments.insert(JobId(job), 40);
            farm.submit(job, true);
        }
        let mut live = [1, 2, 3];
        while !farm.bench.state.active.is_empty() {
            farm.step(|_, _, task| Fate::Takes(if is_segment(task) { 10 } else { 2 }));
            if farm.second.is_multiple_of(60) {
                let new = 3 + farm.second / 60;
                farm.kill(std::mem::replace(&mut live[random.random_range(0..3)], new));
                farm.add_node(new, 1);
            }
        }
        assert_eq!(farm.failed(), [0; 0], "seed {seed}");
        // The segments alone take 800 s on six slots.
        assert!(
            farm.kills >= 13 && farm.second < 1_200,
            "seed {seed}: {} s",
            farm.second
        );
    }
}

#[test]
fn a_render_completes_through_many_unrelated_restarts() {
    let mut farm = Farm::new(&[1]);
    farm.segments.insert(JOB, 100);
    farm.submit(JOB.0, false);
    while !farm.bench.state.active.is_empty() {
        farm.step(|_, _, _| Fate::Takes(3));
        if farm.second.is_multiple_of(17) {
            farm.kill(1);
        }
    }
    assert_eq!(farm.failed(), [0; 0]);
    assert!(farm.kills > 10, "{}", farm.kills);
}
