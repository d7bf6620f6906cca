//! Tables for the job driver.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cluster::command::Command;
use cluster::model::{
    Attempt, AttemptOutcome, Digest, Epoch, Failure, Fingerprint, JobId, LogTime, RanTime,
    SegmentMark, TaskKind,
};
use cluster::state::{Job, PlanState, Task, TaskPhase};

use super::driver::{Effect, JobDriver, JobEvent, Sight};
use crate::availability::Availability;
use crate::config::Timings;
use crate::progress::JobProgress;
use crate::testkit::{object, planned};

const JOB: JobId = JobId(1);
const OWN: Fingerprint = Fingerprint(Digest([1; 32]));
const OTHER: Fingerprint = Fingerprint(Digest([2; 32]));

fn sight(job: &Arc<Job>, stamp: u64, units: &[(u32, u64, u64)], nodes: &[Fingerprint]) -> JobEvent {
    JobEvent::Seen(Sight {
        job: Some(Arc::clone(job)),
        ran: RanTime(stamp),
        units: units
            .iter()
            .map(|&(segment, epoch, units)| ((TaskKind::Segment(segment), Epoch(epoch)), units))
            .collect(),
        unmet: None,
        is_pin_gone: false,
        nodes: Availability {
            ready: nodes.to_vec(),
            ..Availability::default()
        },
    })
}

/// Progress published while a planned job of 2 × 30 frames is looked at.
fn frames(effects: &[Effect]) -> Option<u64> {
    effects.iter().find_map(|effect| match effect {
        Effect::Publish(progress) => Some(progress.frames_done),
        Effect::Propose(_) | Effect::Stop => None,
    })
}

fn proposals(effects: &[Effect]) -> Vec<&Command> {
    effects
        .iter()
        .filter_map(|effect| match effect {
            Effect::Propose(command) => Some(command),
            Effect::Publish(_) | Effect::Stop => None,
        })
        .collect()
}

#[test]
fn only_live_attempts_count_and_progress_never_falls() {
    let (state, epochs) = planned(JOB, 2, 30);
    let job = &state.jobs[&JOB];
    let (first, second) = (epochs[0].0, epochs[1].0);
    let mut driver = JobDriver::new(JOB, Timings::default());
    let now = Instant::now();
    type Case<'a> = (&'a str, &'a [(u32, u64, u64)], Option<u64>);
    let cases: [Case<'_>; 5] = [
        ("the plan is there", &[], Some(0)),
        ("one is begun", &[(0, first, 10)], Some(10)),
        (
            "an epoch that is not live",
            &[(0, first, 10), (1, 999, 25)],
            None,
        ),
        (
            "more units than frames",
            &[(0, first, 10), (1, second, 90)],
            Some(40),
        ),
        ("the attempt was lost", &[(1, second, 5)], None),
    ];
    for (what, units, want) in cases {
        let effects = driver.on(sight(job, 0, units, &[OWN]), now);
        assert_eq!(frames(&effects), want, "{what}");
    }
    assert!(driver.progress().fraction < 1.0);
}

#[test]
fn progress_goes_on_from_what_was_last_shown_and_stays_when_the_plan_goes() {
    let (state, epochs) = planned(JOB, 2, 30);
    let job = &state.jobs[&JOB];
    let mut without_plan = Job::clone(job);
    without_plan.plan = None;
    without_plan.fingerprint = None;
    without_plan.tasks.clear();
    let mut driver = JobDriver::new(JOB, Timings::default());
    driver.resume(JobProgress {
        frames_done: 40,
        frames_total: Some(60),
        fraction: 0.7,
        fps: None,
        eta_seconds: None,
    });
    for job in [job, &Arc::new(without_plan)] {
        let look = sight(job, 0, &[(0, epochs[0].0, 10)], &[OTHER]);
        let effects = driver.on(look, Instant::now());
        assert!(proposals(&effects).is_empty());
        let shown = driver.progress();
        assert_eq!((shown.frames_done, shown.fraction), (40, 0.7));
    }
}

#[test]
fn an_ended_or_unknown_job_stops_its_actor() {
    let mut driver = JobDriver::new(JOB, Timings::default());
    let gone = JobEvent::Seen(Sight {
        unmet: None,
        is_pin_gone: false,
        job: None,
        ran: RanTime(0),
        units: BTreeMap::new(),
        nodes: Availability::default(),
    });
    assert_eq!(driver.on(gone, Instant::now()), [Effect::Stop]);
}

#[test]
fn limits_in_time_are_proposed_once_until_answered() {
    let (state, _) = planned(JOB, 2, 30);
    let job = &state.jobs[&JOB];
    let timings = Timings::default();
    let day = u64::try_from(timings.job_deadline.as_millis()).unwrap() + job.submitted_at.0;
    type Case<'a> = (&'a str, u64, Duration, &'a [Fingerprint], Option<&'a str>);
    let cases: [Case<'_>; 6] = [
        (
            "a day is over",
            day,
            Duration::ZERO,
            &[OWN],
            Some("render_timeout"),
        ),
        ("just under a day", day - 1, Duration::ZERO, &[OWN], None),
        (
            "no node for ten minutes",
            0,
            timings.no_node,
            &[],
            Some("engine_error"),
        ),
        ("no node for a while", 0, timings.no_node / 2, &[], None),
        (
            "only other fingerprints",
            0,
            timings.fingerprint_gone,
            &[OTHER],
            Some("replan"),
        ),
        (
            "its own as well",
            0,
            timings.fingerprint_gone,
            &[OTHER, OWN],
            None,
        ),
    ];
    for (what, stamp, wait, nodes, want) in cases {
        let mut driver = JobDriver::new(JOB, timings);
        let start = Instant::now();
        driver.on(sight(job, 0, &[], nodes), start);
        let effects = driver.on(sight(job, stamp, &[], nodes), start + wait);
        let got: Vec<&str> = proposals(&effects)
            .into_iter()
            .map(|command| match command {
                Command::FailJob { error, .. } => error.code.as_str(),
                Command::Replan { .. } => "replan",
                _ => "something else",
            })
            .collect();
        assert_eq!(got, Vec::from_iter(want), "{what}");
        let again = driver.on(sight(job, stamp, &[], nodes), start + wait);
        assert!(proposals(&again).is_empty(), "{what}: still in flight");
    }
}

#[test]
fn a_job_that_no_node_takes_ends_with_the_reason() {
    let (state, _) = planned(JOB, 1, 30);
    let timings = Timings::default();
    let mut driver = JobDriver::new(JOB, timings);
    let look = JobEvent::Seen(Sight {
        unmet: None,
        is_pin_gone: false,
        job: state.jobs.get(&JOB).cloned(),
        ran: RanTime(0),
        units: BTreeMap::new(),
        nodes: Availability {
            drained: 2,
            quarantined: 1,
            silent: 3,
            ..Availability::default()
        },
    });
    let start = Instant::now();
    driver.on(look.clone(), start);
    let effects = driver.on(look, start + timings.no_node);
    let Some(Command::FailJob { error, .. }) = proposals(&effects).pop() else {
        panic!("{effects:?}");
    };
    let want = "no render node accepted work for 10 minutes: 2 drained, 1 quarantined, 3 silent; \
                render fingerprint 010101010101";
    assert_eq!(error.message, want);
}

#[test]
fn a_job_whose_requirement_no_node_meets_fails_with_advice() {
    let (state, _) = planned(JOB, 1, 30);
    let timings = Timings::default();
    for (capability, advice) in [("speech", crate::SPEECH_ADVICE), ("other", "install it")] {
        let mut look = sight(&state.jobs[&JOB], 0, &[], &[OWN]);
        if let JobEvent::Seen(sight) = &mut look {
            sight.unmet = Some(cluster::model::Requirement::new(capability, "install it"));
        }
        let mut driver = JobDriver::new(JOB, timings);
        let start = Instant::now();
        assert!(proposals(&driver.on(look.clone(), start)).is_empty());
        let effects = driver.on(look, start + timings.no_node);
        let Some(Command::FailJob { error, .. }) = proposals(&effects).pop() else {
            panic!("{effects:?}");
        };
        assert_eq!(error.message, advice);
    }
}

#[test]
fn a_job_whose_pinned_version_is_gone_is_planned_again() {
    let (state, _) = planned(JOB, 1, 30);
    let timings = Timings::default();
    let mut look = sight(&state.jobs[&JOB], 0, &[], &[OWN]);
    if let JobEvent::Seen(sight) = &mut look {
        sight.is_pin_gone = true;
    }
    let mut driver = JobDriver::new(JOB, timings);
    let start = Instant::now();
    assert!(proposals(&driver.on(look.clone(), start)).is_empty());
    let effects = driver.on(look, start + timings.fingerprint_gone);
    assert!(matches!(proposals(&effects)[..], [Command::Replan { .. }]));
}

#[test]
fn a_node_that_comes_back_starts_the_wait_anew() {
    let (state, _) = planned(JOB, 1, 30);
    let job = &state.jobs[&JOB];
    let timings = Timings::default();
    let mut driver = JobDriver::new(JOB, timings);
    let start = Instant::now();
    driver.on(sight(job, 0, &[], &[]), start);
    driver.on(sight(job, 0, &[], &[OWN]), start + timings.no_node / 2);
    let effects = driver.on(sight(job, 0, &[], &[]), start + timings.no_node);
    assert!(proposals(&effects).is_empty());
}

#[test]
fn a_damaged_input_of_the_join_is_made_anew_once() {
    let (state, epochs) = planned(JOB, 2, 30);
    let mut job = Job::clone(&state.jobs[&JOB]);
    let spoil = |job: &mut Job, mark_epoch: Epoch, path: &str| {
        let made = job
            .tasks
            .get_mut(&TaskKind::Segment(1))
            .map(Arc::make_mut)
            .unwrap();
        let attempt = made
            .live
            .pop()
            .or(made.history.last().map(|last| last.0.clone()))
            .unwrap();
        made.phase = TaskPhase::Done(Some(SegmentMark {
            object: object("segment", 10),
            epoch: mark_epoch,
            from_cache: false,
            fingerprint: OWN,
        }));
        made.history = vec![(attempt.clone(), LogTime(1), AttemptOutcome::Done)];
        let failure = Failure {
            code: "engine_error".to_owned(),
            message: "input 1 of the join is damaged".to_owned(),
            path: Some(path.to_owned()),
            permanent: false,
        };
        let join = job
            .tasks
            .get_mut(&TaskKind::Join)
            .map(Arc::make_mut)
            .unwrap();
        let failed = Attempt {
            epoch: Epoch(100),
            ..attempt
        };
        join.history = vec![(failed, LogTime(2), AttemptOutcome::Failed(failure))];
    };
    let reopened = [Command::ReopenTasks {
        job: JOB,
        generation: job.generation,
        tasks: vec![TaskKind::Segment(1)],
    }];
    let cases = [
        (
            "made before the join that blames it",
            epochs[1],
            "inputs[1]",
            true,
        ),
        ("made anew since", Epoch(101), "inputs[1]", false),
        ("nothing is blamed", epochs[1], "elements[0]", false),
        (
            "several are blamed, one of them is made",
            epochs[1],
            "inputs[0,1,2]",
            true,
        ),
        ("not a list", epochs[1], "inputs[1,]", false),
        (
            "a task that is not done is blamed",
            epochs[1],
            "inputs[0]",
            false,
        ),
    ];
    for (what, mark_epoch, path, wants) in cases {
        spoil(&mut job, mark_epoch, path);
        let mut driver = JobDriver::new(JOB, Timings::default());
        let effects = driver.on(
            sight(&Arc::new(job.clone()), 0, &[], &[OWN]),
            Instant::now(),
        );
        let want: Vec<&Command> = reopened.iter().filter(|_| wants).collect();
        assert_eq!(proposals(&effects), want, "{what}");
    }
}

#[test]
fn all_damaged_inputs_of_a_join_are_made_anew_at_once() {
    let (state, epochs) = planned(JOB, 4, 30);
    let mut job = Job::clone(&state.jobs[&JOB]);
    let mut last = None;
    for index in 0..4 {
        let made = job
            .tasks
            .get_mut(&TaskKind::Segment(index))
            .map(Arc::make_mut)
            .unwrap();
        made.phase = TaskPhase::Done(Some(SegmentMark {
            object: object("segment", 10),
            // The third was made anew since.
            epoch: if index == 2 { Epoch(101) } else { epochs[1] },
            from_cache: false,
            fingerprint: OWN,
        }));
        last = made.live.pop().or(last);
    }
    let failure = Failure {
        code: "engine_error".to_owned(),
        message: "inputs of the join are damaged".to_owned(),
        path: Some("inputs[0,2,3]".to_owned()),
        permanent: false,
    };
    let failed = Attempt {
        epoch: Epoch(100),
        ..last.unwrap()
    };
    let join = job
        .tasks
        .get_mut(&TaskKind::Join)
        .map(Arc::make_mut)
        .unwrap();
    join.history = vec![(failed, LogTime(2), AttemptOutcome::Failed(failure))];
    let mut driver = JobDriver::new(JOB, Timings::default());
    let effects = driver.on(sight(&Arc::new(job), 0, &[], &[OWN]), Instant::now());
    let want = Command::ReopenTasks {
        job: JOB,
        generation: state.jobs[&JOB].generation,
        tasks: vec![TaskKind::Segment(0), TaskKind::Segment(3)],
    };
    assert_eq!(proposals(&effects), [&want]);
}

#[test]
fn sources_that_are_gone_are_fetched_again() {
    let (state, _) = planned(JOB, 1, 30);
    let mut job = Job::clone(&state.jobs[&JOB]);
    let attempt = job.tasks[&TaskKind::Segment(0)].live[0].clone();
    let mut fetch = Task::clone(&job.tasks[&TaskKind::Segment(0)]);
    fetch.live.clear();
    fetch.phase = TaskPhase::Done(None);
    fetch.history = vec![(attempt.clone(), LogTime(1), AttemptOutcome::Done)];
    job.tasks.insert(TaskKind::Fetch, Arc::new(fetch));
    let plan = job.plan.take();
    let ended = |epoch: u64, path: Option<&str>| {
        let failure = Failure {
            code: "storage_unavailable".to_owned(),
            message: "it is not there".to_owned(),
            path: path.map(str::to_owned),
            permanent: false,
        };
        let attempt = Attempt {
            epoch: Epoch(attempt.epoch.0 + epoch),
            ..attempt.clone()
        };
        vec![(attempt, LogTime(2), AttemptOutcome::Failed(failure))]
    };
    let lost = Some("sources");
    let cases = [
        ("nothing has failed", 1, None, false),
        ("they are not there", 1, lost, true),
        ("they were fetched since", 0, lost, false),
        ("another failure", 1, Some("elements[0]"), false),
    ];
    for (what, epoch, path, wants) in cases {
        let prepare = job.tasks.get_mut(&TaskKind::Prepare).map(Arc::make_mut);
        prepare.unwrap().history = ended(epoch, path);
        let reopen = Command::ReopenTasks {
            job: JOB,
            generation: job.generation,
            tasks: vec![TaskKind::Fetch],
        };
        let look = |job: &Job| {
            let mut driver = JobDriver::new(JOB, Timings::default());
            driver.on(
                sight(&Arc::new(job.clone()), 0, &[], &[OWN]),
                Instant::now(),
            )
        };
        let want: Vec<&Command> = wants.then_some(&reopen).into_iter().collect();
        assert_eq!(proposals(&look(&job)), want, "{what}");
        let mut planned = job.clone();
        planned.plan.clone_from(&plan);
        assert!(
            proposals(&look(&planned)).is_empty(),
            "{what}: a plan needs no sources"
        );
    }
}

#[test]
fn sound_alone_gets_on_by_its_samples() {
    let (state, epochs) = planned(JOB, 2, 30);
    let mut job = Job::clone(&state.jobs[&JOB]);
    // As if the plan had no segments: the first attempt is at the sound.
    let mut plan = PlanState::clone(job.plan.as_ref().expect("planned"));
    plan.facts.segments.clear();
    job.plan = Some(Arc::new(plan));
    let task = job.tasks.remove(&TaskKind::Segment(0)).expect("a segment");
    job.tasks.insert(TaskKind::Audio, task);
    job.tasks.remove(&TaskKind::Segment(1));
    let job = Arc::new(job);
    let mut driver = JobDriver::new(JOB, Timings::default());
    // 60 frames at 30 a second are 96,000 samples.
    for (samples, want) in [(0, Some(0)), (48_000, Some(30)), (200_000, Some(60))] {
        let JobEvent::Seen(mut sight) = sight(&job, 0, &[], &[OWN]) else {
            unreachable!("a sight");
        };
        sight.units.insert((TaskKind::Audio, epochs[0]), samples);
        let effects = driver.on(JobEvent::Seen(sight), Instant::now());
        assert_eq!(frames(&effects), want, "{samples}");
    }
}
