//! Where tasks are tried again after they failed on a node.

use std::sync::Arc;

use cluster::model::{Digest, Fingerprint, NodeState};

use super::*;

/// What a node that works on something else lists.
const ELSEWHERE: &[(u32, Epoch, u64)] = &[(99, Epoch(999), 1)];

/// Node 1 reports that these segments failed, and hands back its others.
fn fail(bench: &mut Bench, failed: &[u32]) {
    fail_on(bench, 1, None, failed);
}

/// The same of another node, and of whatever `path` names.
fn fail_on(bench: &mut Bench, node: u64, path: Option<&str>, failed: &[u32]) {
    let job = &bench.state.jobs[&JOB];
    let mut news = poll(node, 0, &[]);
    for (index, task) in job.segments() {
        let Some(attempt) = task.live.first() else {
            continue;
        };
        if !failed.contains(&index) {
            news.handed_back.push((segment(index), attempt.epoch));
            continue;
        }
        news.reports.push(Report {
            task: segment(index),
            epoch: attempt.epoch,
            generation: job.generation,
            result: Err(Failure {
                code: "engine_error".to_owned(),
                message: "worker exited: signal 6".to_owned(),
                path: path.map(str::to_owned),
                permanent: false,
            }),
            retry_after_millis: 0,
        });
    }
    bench.send(&news);
    bench.round();
}

/// The node that gets the next task once node 1 has a free slot.
fn next_taker(bench: &mut Bench) -> Option<u64> {
    bench.send(&poll(1, 1, &[]));
    bench.round().map(|round| round.grants[0].node.0)
}

#[test]
fn a_failed_task_waits_for_another_node_that_could_do_it() {
    let (own, other) = (Digest([1; 32]), Digest([2; 32]));
    let ready = NodeState::Ready;
    let idle = poll(2, 1, &[]);
    let busy = poll(2, 0, ELSEWHERE);
    let without_worker = poll(2, 0, &[]);
    let stopping = Poll {
        draining: true,
        ..busy.clone()
    };
    let quarantined = NodeState::Quarantined;
    // The other node, its polls, seconds that pass, and who gets the task.
    let cases = [
        ("it is free", ready, own, Some(&idle), 2, Some(2)),
        ("it is busy", ready, own, Some(&busy), 2, None),
        ("busy for long", ready, own, Some(&busy), 40, Some(1)),
        ("it has not polled yet", ready, own, None, 2, None),
        ("it is silent", ready, own, None, 10, Some(1)),
        ("no worker", ready, own, Some(&without_worker), 31, Some(1)),
        ("it is stopping", ready, own, Some(&stopping), 2, Some(1)),
        ("quarantined", quarantined, own, Some(&busy), 2, Some(1)),
        (
            "it renders otherwise",
            ready,
            other,
            Some(&busy),
            2,
            Some(1),
        ),
    ];
    for (what, state, fingerprint, polls, seconds, want) in cases {
        let mut bench = Bench::new(open(1, 30));
        bench.ask(&poll(1, 1, &[])).unwrap();
        fail(&mut bench, &[0]);
        let mut info = node(2, 1, 1);
        info.state = state;
        info.fingerprint = Fingerprint(fingerprint);
        bench.apply(Command::RegisterNode(info));
        for time in [0, seconds] {
            bench.pass(Duration::from_secs(time));
            if let Some(other) = polls {
                bench.send(other);
            }
        }
        let got = next_taker(&mut bench);
        assert_eq!(got, want, "{what}");
    }
}

#[test]
fn a_node_that_never_has_space_is_not_waited_for() {
    for (times, want) in [(2, None), (3, Some(1))] {
        let mut bench = Bench::new(open(1, 30));
        bench.apply(Command::RegisterNode(node(2, 1, 1)));
        for _ in 0..times {
            bench.ask(&poll(2, 1, &[])).unwrap();
            fail_on(&mut bench, 2, Some("storage"), &[0]);
            // Until the store may have space.
            bench.pass(Duration::from_secs(5));
        }
        bench.ask(&poll(1, 1, &[])).unwrap();
        fail(&mut bench, &[0]);
        bench.pass(Duration::from_secs(2));
        bench.send(&poll(2, 0, ELSEWHERE));
        let got = next_taker(&mut bench);
        assert_eq!(got, want, "{times} failures");
    }
}

#[test]
fn only_what_failed_on_a_node_waits_for_another_one() {
    // Segments that failed on node 1, its free slots, and the runs that it gets: first and end.
    type Case<'a> = (&'a [u32], u32, &'a [(u32, u32)]);
    let cases: [Case<'_>; 4] = [
        (&[0], 1, &[(1, 4)]),
        (&[1], 2, &[(0, 1), (2, 4)]),
        (&[0, 1], 1, &[(2, 4)]),
        // It failed too many.
        (&[0, 1, 2], 1, &[]),
    ];
    for (failed, slots, want) in cases {
        let mut bench = Bench::new(open(4, 30));
        bench.ask(&poll(1, 1, &[])).unwrap();
        fail(&mut bench, failed);
        bench.apply(Command::RegisterNode(node(2, 1, 1)));
        bench.pass(Duration::from_secs(2));
        bench.send(&poll(2, 0, ELSEWHERE));
        bench.send(&poll(1, slots, &[]));
        let round = bench.round().unwrap_or_default();
        let got: Vec<_> = round.grants.iter().map(|run| run.tasks.clone()).collect();
        let want: Vec<_> = want
            .iter()
            .map(|&(first, end)| segments(first..end))
            .collect();
        assert_eq!(got, want, "{failed:?}");
    }
}

#[test]
fn a_node_takes_over_other_work_while_what_it_failed_waits() {
    let mut bench = Bench::new(open(6, 30));
    bench.ask(&poll(1, 1, &[])).unwrap();
    fail(&mut bench, &[0]);
    bench.apply(Command::RegisterNode(node(2, 1, 1)));
    bench.ask(&poll(2, 1, &[])).unwrap();
    bench.pass(Duration::from_secs(2));
    let mut rendering = poll(2, 0, &[]);
    rendering.held = bench.held();
    rendering.held[0].units = 3;
    bench.send(&rendering);
    bench.send(&poll(1, 1, &[]));
    let round = bench.round().unwrap();
    assert_eq!(round.grants[0].tasks, segments(4..6));
    assert_eq!(round.grants[0].node, NodeId(1));
    // The other one gets what waits as soon as it has a slot.
    rendering
        .held
        .retain(|held| held.task.kind < TaskKind::Segment(4));
    rendering.free_slots = 1;
    bench.send(&rendering);
    let round = bench.round().unwrap();
    assert_eq!(round.grants[0].tasks, segments(0..1));
    assert_eq!(round.grants[0].node, NodeId(2));
}

#[test]
fn a_node_that_fails_everything_does_not_fail_a_job_that_a_busy_one_could_do() {
    let mut bench = Bench::new(open(6, 30));
    bench.apply(Command::RegisterNode(node(2, 1, 1)));
    for _ in 0..300 {
        bench.pass(Duration::from_secs(1));
        bench.send(&poll(2, 0, ELSEWHERE));
        bench.ask(&poll(1, 1, &[]));
        let job = Arc::clone(&bench.state.jobs[&JOB]);
        let begun = job.segments().find(|(_, task)| !task.live.is_empty());
        if let Some((index, _)) = begun {
            fail(&mut bench, &[index]);
        }
    }
    let job = &bench.state.jobs[&JOB];
    assert!(!job.status.is_terminal(), "{:?}", job.error);
    let failures: u32 = job.segments().map(|(_, task)| task.failures).sum();
    assert_eq!(failures, 3, "then it gets no more of the job");
    bench.send(&poll(1, 0, &[]));
    bench.send(&poll(2, 1, &[]));
    let round = bench.round().unwrap();
    assert_eq!(round.grants[0].node, NodeId(2));
    assert_eq!(round.grants[0].tasks, segments(0..6));
}

#[test]
fn the_last_try_waits_for_a_node_that_has_not_failed_the_task() {
    let busy = poll(2, 0, ELSEWHERE);
    let without_worker = poll(2, 0, &[]);
    let stopping = Poll {
        draining: true,
        ..busy.clone()
    };
    // What the other node sends for ten minutes, and who gets the task then.
    let cases = [
        ("it is busy", Some(&busy), None),
        ("it is silent", None, Some(1)),
        ("it is stopping", Some(&stopping), Some(1)),
        ("no worker", Some(&without_worker), Some(1)),
    ];
    for (what, polls, want) in cases {
        let mut bench = Bench::new(open(1, 30));
        for _ in 0..2 {
            bench.pass(Duration::from_secs(5));
            bench.ask(&poll(1, 1, &[])).unwrap();
            fail(&mut bench, &[0]);
        }
        bench.apply(Command::RegisterNode(node(2, 1, 1)));
        for _ in 0..120 {
            bench.pass(Duration::from_secs(5));
            if let Some(other) = polls {
                bench.send(other);
            }
        }
        let got = next_taker(&mut bench);
        assert_eq!(got, want, "{what}");
    }
}

#[test]
fn a_node_that_failed_a_job_too_often_takes_over_nothing_of_it() {
    // Segments that failed on node 1, and whether it takes over part of the other node's run.
    let cases: [(&[u32], bool); 2] = [(&[0, 1], true), (&[0, 1, 2], false)];
    for (failed, takes_over) in cases {
        let mut bench = Bench::new(open(8, 30));
        bench.ask(&poll(1, 1, &[])).unwrap();
        fail(&mut bench, failed);
        bench.apply(Command::RegisterNode(node(2, 1, 1)));
        bench.ask(&poll(2, 1, &[])).unwrap();
        bench.pass(Duration::from_secs(2));
        let mut rendering = poll(2, 0, &[]);
        rendering.held = bench.held();
        rendering.held[0].units = 3;
        bench.send(&rendering);
        bench.send(&poll(1, 1, &[]));
        assert_eq!(bench.round().is_some(), takes_over, "{failed:?}");
    }
}
