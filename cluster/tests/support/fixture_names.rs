//! Names of the command fixtures.

#[path = "level_25.rs"]
mod level_25;

use cluster::command::{Adoption, Command, KeyedRender};
use cluster::model::{Digest, JobId};

/// Adds the commands of level 26, with the first row of a batch in `all`.
pub(crate) fn with_keys(mut all: Vec<(&str, Command)>) -> Vec<(&str, Command)> {
    let key = Digest([26; 32]);
    let keyed = all.iter().find_map(|(_, command)| match command {
        Command::AdmitFrom(new, origin) => Some(KeyedRender {
            new: new.clone(),
            origin: Some(*origin),
            renders: [JobId(7)].into(),
            key,
            original: Some(JobId(8)),
        }),
        _ => None,
    });
    let keyed = Box::new(keyed.expect("a row"));
    let adoption = Adoption {
        render: JobId(7),
        key: Some(key),
        is_expired: true,
    };
    all.push(("admit_keyed", Command::AdmitKeyed(keyed)));
    all.push(("adopt_renders", Command::AdoptRenders(vec![adoption])));
    all
}

/// Adds the first command of each kind that can be a reader once more, as one.
pub(crate) fn with_readers(mut all: Vec<(&str, Command)>) -> Vec<(&str, Command)> {
    for (_, command) in all.clone() {
        if let (Some(fixture), reader) = level_25::reading(command, [JobId(7)].into())
            && all.iter().all(|(known, _)| *known != fixture)
        {
            all.push((fixture, reader));
        }
    }
    all
}

/// The name that a command's fixture must have: adding a variant without one does not
/// compile.
pub(crate) fn name(command: &Command) -> &'static str {
    match command {
        Command::SubmitJob(_) => "submit_job",
        Command::CancelJob { .. } => "cancel_job",
        Command::FailJob { .. } => "fail_job",
        Command::Batch(_) => "batch",
        Command::RegisterNode(_) => "register_node",
        Command::SetNodeState { .. } => "set_node_state",
        Command::ReopenTasks { .. } => "reopen_tasks",
        Command::Replan { .. } => "replan",
        Command::SetPriority { .. } => "set_priority",
        Command::SettleOutbox { .. } => "settle_outbox",
        Command::Sweep { .. } => "sweep",
        Command::Admit(_) => "admit",
        Command::CreateAsset(_) => "create_asset",
        Command::AssetArrived { .. } => "asset_arrived",
        Command::AbandonAsset { .. } => "abandon_asset",
        Command::ExpireUploads => "expire_uploads",
        Command::CreateKey(_) => "create_key",
        Command::CreateRestrictedKey { .. } => "create_restricted_key",
        Command::RecordKeyUse(_) => "record_key_use",
        Command::UpdateWorkspace { .. } => "update_workspace",
        Command::EraseWorkspace { .. } => "erase_workspace",
        Command::ContinueErasure { .. } => "continue_erasure",
        Command::RevokeKey { .. } => "revoke_key",
        Command::CreateEndpoint(_) => "create_endpoint",
        Command::DeleteEndpoint { .. } => "delete_endpoint",
        Command::RotateSecret { .. } => "rotate_secret",
        Command::KeepSecret { .. } => "keep_secret",
        Command::DeliveryRound(_) => "delivery_round",
        Command::RetryDelivery { .. } => "retry_delivery",
        Command::Trim(_) => "trim",
        Command::RaiseLevel(_) => "raise_level",
        Command::Round(_) => "round",
        Command::Register(_) => "register",
        Command::Retain(_) => "retain",
        Command::AdmitRender(_) => "admit_render",
        Command::ForgetDeliveries(_) => "forget_deliveries",
        Command::Reseal(_) => "reseal",
        Command::ForgetNodes(_) => "forget_nodes",
        Command::PurgeRender { .. } => "purge_render",
        Command::DeleteAsset { .. } => "delete_asset",
        Command::FinishDeletions(_) => "finish_deletions",
        Command::CreateWorkspaceKey { .. } => "create_workspace_key",
        Command::RotateWorkspaceSecret { .. } => "rotate_workspace_secret",
        Command::PutProject(_) => "put_project",
        Command::DeleteProject { .. } => "delete_project",
        Command::CreateBatch(_) => "create_batch",
        Command::AdmitFrom(..) => "admit_from",
        Command::AdmitTranscription(_) => "admit_transcription",
        Command::AdmitTask(..) => "admit_task",
        Command::MeteredRound(..) => "metered_round",
        Command::StopBatch { .. } => "stop_batch",
        Command::PurgeBatch { .. } => "purge_batch",
        Command::EraseRow { .. } => "erase_row",
        Command::RetryBatch { .. } => "retry_batch",
        Command::Redeliver { .. } => "redeliver",
        Command::CreateReader(..) => "create_reader",
        Command::AdmitKeyed(_) => "admit_keyed",
        Command::AdoptRenders(_) => "adopt_renders",
    }
}
