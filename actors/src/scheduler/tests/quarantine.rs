//! Which nodes are quarantined for what they fail.

use cluster::command::Grant;
use cluster::model::{
    Digest, Fingerprint, FrameRange, FrameRate, NodeState, PlanFacts, TaskOutput,
};

use super::*;
use crate::testkit;

fn bench(nodes: u64) -> Bench {
    let mut bench = Bench::new(newest());
    for id in 1..=nodes {
        bench.apply(Command::RegisterNode(node(id, 1, 1)));
        bench.send(&poll(id, 0, &[]));
    }
    bench
}

fn broken(message: &str) -> Failure {
    Failure {
        code: "engine_error".to_owned(),
        message: message.to_owned(),
        path: None,
        permanent: false,
    }
}

/// Has `on` try to prepare a render, and report what came of it.
fn attempt(bench: &mut Bench, job: u128, on: u64, failure: Option<Failure>) {
    if !bench.state.jobs.contains_key(&JobId(job)) {
        bench.apply(Command::SubmitJob(submission(JobId(job))));
    }
    let info = bench.state.nodes[&NodeId(on)].clone();
    let outcome = bench.apply(Command::Round(Round {
        grants: vec![Grant {
            job: JobId(job),
            tasks: vec![TaskKind::Prepare],
            node: info.id,
            incarnation: info.incarnation,
            fingerprint: info.fingerprint,
            extra: false,
        }],
        ..Round::default()
    }));
    let Outcome::Round(outcome) = outcome else {
        panic!("{outcome:?}");
    };
    let granted = outcome.grants[0][0].clone().expect("the node takes it");
    let plan = TaskOutput::Plan {
        object: testkit::object("plan", 1),
        facts: PlanFacts {
            frames: 30,
            rate: FrameRate::new(30, 1).unwrap(),
            segments: FrameRange::new(0, 30).into_iter().collect(),
            has_audio: false,
        },
    };
    let mut news = poll(on, 0, &[]);
    news.reports = vec![Report {
        task: granted.task,
        epoch: granted.epoch,
        generation: granted.generation,
        result: failure.map_or(Ok(plan), Err),
        retry_after_millis: 0,
    }];
    bench.send(&news);
    bench.round();
}

fn to_quarantine(bench: &mut Bench) -> Option<u64> {
    let (now, log_time) = (bench.now, bench.times().now);
    let judged = bench.core.next_quarantine(&bench.state, now, log_time);
    judged.map(|(node, _)| node.0)
}

#[test]
fn a_node_is_quarantined_for_what_others_then_do() {
    let unstored = |path: &str| Failure {
        path: Some(path.to_owned()),
        ..broken("nothing can be stored")
    };
    let crash = || broken("worker exited: signal 6");
    let exhausted = || broken("worker reached its memory limit; raise render.worker_memory");
    let exhausted_device = Failure {
        path: Some("gpu".to_owned()),
        ..exhausted()
    };
    // Jobs that fail on node 1, how, on how many other nodes too, and minutes between them.
    let cases = [
        ("three jobs", 3, crash(), 0, 0, Some(1)),
        ("two jobs", 2, crash(), 0, 0, None),
        ("a render's memory", 5, exhausted(), 0, 0, None),
        ("its memory on a device", 5, exhausted_device, 0, 0, None),
        ("poison", 5, crash(), 2, 0, None),
        ("a full store", 5, unstored("storage"), 2, 0, None),
        ("a store that is back", 3, unstored("store"), 0, 0, None),
        ("its way to the store", 4, unstored("store"), 0, 0, Some(1)),
        ("its disk", 4, unstored("storage"), 0, 0, Some(1)),
        ("seldom", 5, crash(), 0, 5, None),
    ];
    for (what, jobs, failure, others, minutes, want) in cases {
        let mut bench = bench(3);
        for job in 1..=jobs {
            for on in 1..=others + 1 {
                attempt(&mut bench, job, on, Some(failure.clone()));
            }
            if others == 0 {
                attempt(&mut bench, job, 2, None);
            }
            bench.pass(Duration::from_secs(60 * minutes));
        }
        for id in 1..=3 {
            bench.send(&poll(id, 1, &[]));
        }
        assert_eq!(to_quarantine(&mut bench), want, "{what}");
        assert_eq!(to_quarantine(&mut bench), None, "{what}: it is on its way");
    }
}

#[test]
fn the_last_node_of_a_fingerprint_goes_on_though_it_lost_its_device() {
    let lost = || {
        Some(Failure {
            path: Some("gpu".to_owned()),
            ..broken("any message")
        })
    };
    let mut bench = bench(2);
    let mut other = node(3, 1, 1);
    other.fingerprint = Fingerprint(Digest([2; 32]));
    bench.apply(Command::RegisterNode(other));
    bench.send(&poll(3, 0, &[]));
    attempt(&mut bench, 1, 1, lost());
    attempt(&mut bench, 1, 2, lost());
    assert_eq!(to_quarantine(&mut bench), Some(1));
    assert_eq!(
        to_quarantine(&mut bench),
        None,
        "not before that is committed"
    );
    let set = |state| Command::SetNodeState {
        node: NodeId(1),
        state,
    };
    bench.apply(set(NodeState::Quarantined));
    assert_eq!(to_quarantine(&mut bench), None, "the last one");
    bench.apply(set(NodeState::Ready));
    assert_eq!(to_quarantine(&mut bench), Some(2), "not the last any more");
}

#[test]
fn what_a_node_failed_before_its_quarantine_does_not_count_after_it() {
    let mut bench = bench(2);
    for job in 1..=6 {
        attempt(&mut bench, job, 1, Some(broken("worker exited: signal 6")));
    }
    for job in 1..=3 {
        attempt(&mut bench, job, 2, None);
    }
    assert_eq!(to_quarantine(&mut bench), Some(1));
    for state in [NodeState::Quarantined, NodeState::Ready] {
        let node = NodeId(1);
        bench.apply(Command::SetNodeState { node, state });
        assert_eq!(to_quarantine(&mut bench), None);
    }
    for job in 4..=6 {
        attempt(&mut bench, job, 2, None);
    }
    assert_eq!(to_quarantine(&mut bench), None);
}

#[test]
fn a_quarantined_node_that_is_gone_keeps_no_other_one_at_work() {
    for (still_poll, want) in [(4, None), (3, Some(1))] {
        let mut bench = bench(4);
        bench.apply(Command::SetNodeState {
            node: NodeId(4),
            state: NodeState::Quarantined,
        });
        bench.pass(Timings::default().suspect * 2);
        for id in 1..=still_poll {
            bench.send(&poll(id, 0, &[]));
        }
        attempt(
            &mut bench,
            1,
            1,
            Some(Failure {
                path: Some("gpu".to_owned()),
                ..broken("GPU device was lost")
            }),
        );
        assert_eq!(to_quarantine(&mut bench), want, "{still_poll} nodes poll");
    }
}
