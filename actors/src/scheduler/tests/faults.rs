//! Failures that are not the render's own.

use super::farm::{Farm, Fate, failure};
use super::*;

#[test]
fn downloads_go_to_the_node_with_space() {
    // The nodes, the one with space, and the renders that fail.
    for (nodes, with_space, failed) in [(4, Some(4), 0), (40, Some(40), 0), (4, None, 40)] {
        let mut farm = Farm::new(&vec![1; nodes]);
        for job in 1..=40 {
            farm.submit(job, true);
        }
        farm.run(|node, _, task| match task.kind {
            TaskKind::Fetch if Some(node) == with_space => Fate::Takes(5),
            TaskKind::Fetch => Fate::Fails(failure("storage_unavailable", "storage is full")),
            _ => Fate::Takes(1),
        });
        assert_eq!(farm.failed().len(), failed, "{nodes} nodes");
    }
}

#[test]
fn renders_that_wait_for_an_origin_hold_no_place() {
    let mut farm = Farm::new(&[1]);
    farm.bench.core = SchedulerCore::new(Timings::default(), 2, farm.bench.now);
    for job in 1..=61 {
        farm.submit(job, true);
    }
    while !farm.bench.state.active.is_empty() {
        let second = farm.second;
        farm.step(|_, _, task| match task.kind {
            TaskKind::Fetch if task.job != JobId(61) && second < 300 => Fate::Refused(100),
            _ => Fate::Takes(1),
        });
        let state = &farm.bench.state;
        let running = state.leasing().filter(|job| !state.is_paused(job));
        assert!(running.count() <= 2);
    }
    assert_eq!(farm.failed(), [0; 0]);
    assert!(farm.ended[&JobId(61)] < 60, "{:?}", farm.ended);
    let first = TaskRef {
        job: JOB,
        kind: TaskKind::Fetch,
    };
    let attempts = farm.granted.iter().filter(|(_, task)| *task == first);
    assert_eq!(attempts.count(), 4, "one for each Retry-After");
}

#[test]
fn an_origin_that_stays_down_fails_its_render_within_ten_minutes() {
    for (delay, seconds) in [(20, 580..=605), (601, 0..=3)] {
        let mut farm = Farm::new(&[1, 1]);
        farm.submit(JOB.0, true);
        farm.run(|_, _, _| Fate::Refused(delay));
        assert_eq!(
            farm.job(JOB.0).error.as_ref().unwrap().code,
            "source_unreachable"
        );
        assert!(seconds.contains(&farm.second), "{}", farm.second);
    }
}
