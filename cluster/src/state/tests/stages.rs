//! Auxiliary tasks, usage counters and costs.

use super::world::*;
use crate::command::{Command, Round};
use crate::model::{
    Cost, Day, Failure, JobStatus, Label, Level, Requirement, Stage, TaskKind, TaskOutput,
};
use crate::state::{TaskPhase, decode, encode};

const WORK: Label = Label::new("work").unwrap();

/// Has `parent` ask for stages with so many tasks. Returns the open tasks.
fn defer(world: &mut World, parent: TaskKind, sizes: &[u32]) -> Vec<TaskKind> {
    let granted = world.grant(parent).unwrap();
    let stages = sizes
        .iter()
        .map(|size| Stage::new(WORK, object("payload"), *size));
    world
        .report(&granted, Ok(TaskOutput::Deferred(stages.collect())))
        .unwrap();
    let open = world
        .job()
        .auxiliary_tasks()
        .filter(|(_, task)| !task.is_done());
    open.map(|(kind, _)| kind).collect()
}

fn fail(world: &mut World, kind: TaskKind, path: &str) {
    let granted = world.grant(kind).unwrap();
    let failure = Failure {
        path: Some(path.to_owned()),
        ..failure(false)
    };
    world.report(&granted, Err(failure)).unwrap();
}

#[test]
fn a_task_runs_again_with_the_outputs_of_its_stages() {
    for (mut world, parent) in [
        (World::submitted(), TaskKind::Prepare),
        (World::planned(), TaskKind::Audio),
        (World::rendered(), TaskKind::Join),
    ] {
        for sizes in [&[2, 1][..], &[3]] {
            for kind in defer(&mut world, parent, sizes) {
                assert_eq!(world.task(parent).phase, TaskPhase::Blocked);
                assert_eq!(world.job().label(kind), WORK);
                assert_eq!(world.job().is_bound(kind), parent != TaskKind::Prepare);
                world.state = decode(&encode(&world.state).unwrap()).unwrap();
                world.do_task(kind);
            }
        }
        let outputs = world.job().stage_outputs(parent);
        assert_eq!(
            Vec::from_iter(outputs.iter().map(|stage| stage.1.len())),
            [2, 1, 3]
        );
        world.do_task(parent);
    }
}

#[test]
fn a_pin_lasts_until_a_replan_opens_it_to_any_version() {
    let any = Requirement::new("people", "pull it");
    let pin = |world: &mut World, version| {
        let granted = world.grant(TaskKind::Prepare).unwrap();
        let stage = Stage::pin(WORK, object("request"), any.of_version(version));
        world
            .report(&granted, Ok(TaskOutput::Deferred(vec![stage])))
            .unwrap();
        world.state = decode(&encode(&world.state).unwrap()).unwrap();
    };
    for is_planned in [false, true] {
        let mut world = World::submitted();
        pin(&mut world, 1);
        pin(&mut world, 2);
        if is_planned {
            world.do_task(TaskKind::Prepare);
        }
        assert_eq!(world.job().pin(), Some(&any.of_version(2)));
        let generation = world.job().generation;
        world.apply(Command::Replan {
            job: JOB,
            generation,
        });
        assert_eq!(world.job().pin(), Some(&any));
        assert_eq!(world.task(TaskKind::Prepare).phase, TaskPhase::Open);
    }
    let mut older = World::of_level(Level::FAULTS);
    older.apply(Command::SubmitJob(submission(JOB)));
    pin(&mut older, 1);
    assert_eq!(
        (older.job().pin(), older.task(TaskKind::Prepare).failures),
        (None, 1)
    );
}

#[test]
fn invalid_stages_fail_the_attempt() {
    for (parent, sizes) in [
        (TaskKind::Audio, &[][..]),
        (TaskKind::Audio, &[0]),
        (TaskKind::Audio, &[20_001]),
        (TaskKind::Audio, &[1; 1_001]),
        (TaskKind::Segment(0), &[1]),
    ] {
        let mut world = World::planned();
        assert_eq!(defer(&mut world, parent, sizes), []);
        assert_eq!(world.task(parent).failures, 1);
    }
}

#[test]
fn a_replan_retains_only_the_stages_of_prepare() {
    let mut world = World::submitted();
    let before = defer(&mut world, TaskKind::Prepare, &[1]);
    world.do_task(before[0]);
    world.do_task(TaskKind::Prepare);
    defer(&mut world, TaskKind::Audio, &[2]);
    let generation = world.job().generation;
    world.apply(Command::Replan {
        job: JOB,
        generation,
    });
    assert_eq!(
        Vec::from_iter(world.job().auxiliary_tasks().map(|task| task.0)),
        before
    );
}

#[test]
fn lost_outputs_restart_the_stages_a_few_times() {
    let mut world = World::planned();
    for restarts in 0..3 {
        let kind = defer(&mut world, TaskKind::Audio, &[2])[1];
        assert_eq!(world.task(kind).no_cache, restarts > 0);
        fail(&mut world, kind, "stages");
        assert_eq!(world.job().stages, []);
    }
    for _ in 0..3 {
        fail(&mut world, TaskKind::Audio, "stages");
    }
    assert_eq!(world.job().status, JobStatus::Failed);
    assert_eq!(world.job().error.as_ref().unwrap().path, None);
}

#[test]
fn a_failed_shortcut_is_free_once() {
    let mut world = World::planned();
    let kind = TaskKind::Segment(0);
    for failures in [0, 1] {
        fail(&mut world, kind, "shortcut");
        assert!(world.task(kind).no_cache);
        assert_eq!(world.task(kind).failures, failures);
    }
}

#[test]
fn a_repeated_report_counts_its_usage_and_cost_once() {
    let mut world = World::submitted();
    let kind = defer(&mut world, TaskKind::Prepare, &[1])[0];
    let granted = world.grant(kind).unwrap();
    let output = TaskOutput::Auxiliary {
        object: object("out"),
        from_cache: false,
        usage: vec![(WORK, 7)],
    };
    let round = Round {
        reports: vec![report(&granted, Ok(output))],
        ..Round::default()
    };
    let cost = Cost {
        bytes_in: 5,
        cpu_micros: 2_500,
        ..Cost::default()
    };
    for _ in 0..2 {
        world.apply(Command::MeteredRound(
            round.clone(),
            vec![(granted.task, granted.epoch, cost)],
        ));
    }
    world.state = decode(&encode(&world.state).unwrap()).unwrap();
    assert_eq!(world.task(kind).costs, [(granted.epoch, cost)]);
    assert_eq!(
        world.state.counters_since("acme", Day(0)),
        [(WORK, 7), (crate::state::CPU_MILLIS, 3)].into()
    );
    assert!(world.state.counters_since("abc", Day(0)).is_empty());
}

#[test]
fn a_transcription_continues_across_the_upgrade() {
    let mut world = World::of_level(Level(12));
    world.apply(Command::SubmitJob(submission(JOB)));
    assert_eq!(defer(&mut world, TaskKind::Prepare, &[1]), []);
    let granted = world.grant(TaskKind::Prepare).unwrap();
    let chunks = TaskOutput::SpeechNeeded {
        object: object("list"),
        chunks: 2,
    };
    world.report(&granted, Ok(chunks)).unwrap();
    world.do_task(TaskKind::Transcribe(0));
    world.apply(Command::RaiseLevel(Level::STAGES));
    assert_eq!(
        *world.job().stage_of(TaskKind::Transcribe(1)).unwrap(),
        Stage::transcription(object("list"), 2)
    );
    world.do_task(TaskKind::Transcribe(1));
    let later = defer(&mut world, TaskKind::Prepare, &[1]);
    world.do_task(later[0]);
    assert_eq!(world.job().transcribed().len(), 2);
    world.do_task(TaskKind::Prepare);
    assert!(world.job().plan.is_some());
}

#[test]
fn usage_that_is_reported_after_a_cancel_counts_once() {
    for (level, expected) in [(Level::STAGES, 7), (Level::LATE_USAGE, 14)] {
        let mut world = World::of_level(level);
        world.apply(Command::SubmitJob(submission(JOB)));
        let kinds = defer(&mut world, TaskKind::Prepare, &[2]);
        let early = world.grant(kinds[0]).unwrap();
        let late = world.grant(kinds[1]).unwrap();
        let output = TaskOutput::Auxiliary {
            object: object("out"),
            from_cache: false,
            usage: vec![(WORK, 7)],
        };
        world.report(&early, Ok(output.clone())).unwrap();
        world.apply(Command::CancelJob {
            job: JOB,
            workspace: "acme".to_owned(),
        });
        for granted in [&late, &early, &late] {
            assert!(world.report(granted, Ok(output.clone())).is_err());
            world.state = decode(&encode(&world.state).unwrap()).unwrap();
        }
        assert_eq!(
            world.state.counters_since("acme", Day(0)),
            [(WORK, expected)].into()
        );
    }
}
