//! Statuses, overrides, restricted keys, daily usage and erasure.

use super::world::{JOB, World, endpoint, submission, upload};
use crate::command::{Command, ErasureStep, Outcome, RecordId, Rejection};
use crate::model::*;

fn update(change: WorkspaceChange) -> Command {
    let workspace = "acme".to_owned();
    Command::UpdateWorkspace { workspace, change }
}

fn set_status(status: WorkspaceStatus) -> Command {
    update(WorkspaceChange {
        suspended: Some(status == WorkspaceStatus::Suspended),
        ..WorkspaceChange::default()
    })
}

fn erase() -> Command {
    let workspace = "acme".to_owned();
    Command::EraseWorkspace { workspace }
}

fn step(step: ErasureStep) -> Command {
    let workspace = "acme".to_owned();
    Command::ContinueErasure { workspace, step }
}

fn key(id: u8) -> ApiKey {
    ApiKey {
        id: KeyId(id.into()),
        workspace: "acme".to_owned(),
        name: String::new(),
        is_admin: false,
        digest: Digest([id; 32]),
        hint: String::new(),
        created_at: LogTime(0),
    }
}

#[test]
fn overrides_are_merged_and_removed() {
    let mut world = World::new();
    for (render_minutes, bytes, expected) in [
        (Some(Some(5)), None, (Some(5), None)),
        (None, Some(Some(0)), (Some(5), Some(0))),
        (Some(None), Some(None), (None, None)),
    ] {
        world.apply(update(WorkspaceChange {
            render_minutes,
            bytes,
            ..WorkspaceChange::default()
        }));
        let overrides = world.state.quota_overrides("acme");
        assert_eq!((overrides.render_minutes, overrides.bytes), expected);
    }
    assert!(world.state.workspace_names().is_empty());
}

#[test]
fn a_child_key_expires_with_its_creator() {
    let mut world = World::new();
    let restrictions = KeyRestrictions {
        scope: KeyScope::Full,
        expires_at: Some(LogTime(9_000)),
    };
    world.apply(Command::CreateRestrictedKey {
        key: key(1),
        restrictions,
    });
    world.apply(Command::CreateWorkspaceKey {
        key: key(2),
        creator: KeyId(1),
    });
    world.apply(Command::RevokeKey { key: KeyId(1) });
    world.apply(Command::RecordKeyUse(vec![KeyId(1), KeyId(2)]));
    assert_eq!(world.state.key_restrictions(KeyId(2)), restrictions);
    assert_eq!(world.state.key_last_used(KeyId(2)), Some(world.state.now));
}

#[test]
fn daily_usage_joins_renders_tasks_and_counters() {
    let mut state = World::new().state;
    let on = |name: &str, day| (name.to_owned(), Day(day));
    state.usage.insert(on("a", 3), DayUsage::default());
    state
        .counters
        .insert(on("b", 2), [(Label::TRANSCRIBE, 9)].into());
    for (name, day) in [("a", 1), ("a", 3), ("a", 4), ("ab", 2)] {
        state.task_counts.insert(on(name, day), 7);
    }
    let rows = state.daily_usage(None, Day(2)..=Day(3));
    let rows = rows
        .iter()
        .map(|row| (row.day.0, row.workspace.as_str(), row.tasks));
    assert_eq!(
        Vec::from_iter(rows),
        [(2, "ab", 7), (2, "b", 0), (3, "a", 7)]
    );
    assert_eq!(state.daily_usage(Some("a"), Day(0)..=Day(9)).len(), 3);
}

#[test]
fn an_erasure_takes_its_steps_in_order_and_leaves_only_usage() {
    let mut world = World::rendered();
    world.apply(Command::CreateEndpoint(endpoint(1, &EventKind::ALL)));
    world.do_task(TaskKind::Join);
    world.apply(Command::CreateKey(key(1)));
    world.apply(Command::CreateKey(ApiKey {
        is_admin: true,
        ..key(2)
    }));
    world.apply(Command::CreateAsset(upload(9)));
    world.apply(Command::SubmitJob(submission(JobId(2))));
    let foreign = JobId(3);
    world.apply(Command::SubmitJob(Submission {
        workspace: "acme2".to_owned(),
        ..submission(foreign)
    }));
    let mut records = Vec::from_iter(world.state.records_of("acme"));
    records.push(RecordId::Job(foreign));
    let forget = || step(ErasureStep::Forget(records.clone()));
    let submit = || Command::SubmitJob(submission(JOB));
    for (command, rejection) in [
        (erase(), Some(Rejection::WorkspaceActive)),
        (set_status(WorkspaceStatus::Suspended), None),
        (step(ErasureStep::Cancel), Some(Rejection::WorkspaceActive)),
        (erase(), None),
        (
            set_status(WorkspaceStatus::Active),
            Some(Rejection::WorkspaceErased),
        ),
        (Command::CreateKey(key(3)), Some(Rejection::WorkspaceErased)),
        (forget(), Some(Rejection::Unfinished)),
        (step(ErasureStep::Cancel), None),
        (step(ErasureStep::Finish), Some(Rejection::Unfinished)),
        (forget(), None),
        (step(ErasureStep::Finish), None),
        (erase(), None),
        (submit(), Some(Rejection::WorkspaceErased)),
    ] {
        let expected = rejection.map_or(Outcome::Accepted, Outcome::Rejected);
        assert_eq!(world.apply(command.clone()), expected, "{command:?}");
    }
    let state = &world.state;
    assert_eq!(state.workspace_status("acme"), WorkspaceStatus::Erased);
    assert_eq!(state.usage_since("acme", Day(0)).renders, 1);
    assert_eq!(Vec::from_iter(state.active.keys()), [&foreign]);
    assert_eq!(Vec::from_iter(state.keys.keys()), [&KeyId(2)]);
    assert_eq!(state.events_after(LogIndex(0)).count(), 1);

    world.apply(set_status(WorkspaceStatus::Active));
    assert_eq!(world.apply(submit()), Outcome::Submitted(JOB));
}
