//! The commands of level 16, for the fixtures.

use cluster::command::{Command, ErasureStep, RecordId};
use cluster::model::*;

pub(crate) fn commands() -> [(&'static str, Command); 7] {
    let workspace = || "acme".to_owned();
    let step = |step| Command::ContinueErasure {
        workspace: workspace(),
        step,
    };
    let key = super::level_9::key(1);
    let restrictions = KeyRestrictions {
        scope: KeyScope::Write,
        expires_at: Some(LogTime(1_800_000_000_000)),
    };
    let change = WorkspaceChange {
        suspended: Some(true),
        render_minutes: Some(Some(50)),
        bytes: Some(None),
        provider_characters: None,
    };
    let records = vec![
        RecordId::Job(JobId(1)),
        RecordId::Asset(AssetId {
            kind: AssetKind::Import,
            ulid: 2,
        }),
        RecordId::Project(ProjectId(3)),
        RecordId::Batch(BatchId(4)),
    ];
    [
        (
            "create_restricted_key",
            Command::CreateRestrictedKey { key, restrictions },
        ),
        ("record_key_use", Command::RecordKeyUse(vec![KeyId(1)])),
        (
            "update_workspace",
            Command::UpdateWorkspace {
                workspace: workspace(),
                change,
            },
        ),
        (
            "erase_workspace",
            Command::EraseWorkspace {
                workspace: workspace(),
            },
        ),
        ("continue_erasure_cancel", step(ErasureStep::Cancel)),
        (
            "continue_erasure_forget",
            step(ErasureStep::Forget(records)),
        ),
        ("continue_erasure_finish", step(ErasureStep::Finish)),
    ]
}
