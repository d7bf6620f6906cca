//! The steps of a random history that manage workspaces and keys.

use cluster::State;
use cluster::command::{Command, ErasureStep};
use cluster::model::*;

use super::Step;

impl Step {
    /// Whether this step moves a suspended workspace towards its erasure and reopening, whatever its action. Otherwise
    /// most commands of a history would be rejected.
    pub(super) fn advances_erasure(&self, state: &State) -> bool {
        state.workspace_status("acme") != WorkspaceStatus::Active && self.pick[0] < 128
    }

    pub(super) fn manage_workspace(&self, state: &State) -> Command {
        let workspace = self.workspace();
        let update = |suspended| Command::UpdateWorkspace {
            workspace: self.workspace(),
            change: WorkspaceChange {
                suspended,
                render_minutes: Some(self.pick[2].checked_sub(64).map(u64::from)),
                ..WorkspaceChange::default()
            },
        };
        let key = KeyId(u128::from(self.pick[3] % 2));
        match (state.workspace_status("acme"), self.pick[1] % 8) {
            (_, 0) => Command::CreateRestrictedKey {
                key: ApiKey {
                    id: key,
                    workspace,
                    name: "site".to_owned(),
                    is_admin: false,
                    digest: Digest([self.pick[3] % 2; 32]),
                    hint: "9f3a".to_owned(),
                    created_at: LogTime(0),
                },
                restrictions: KeyRestrictions {
                    scope: KeyScope::Read,
                    expires_at: Some(state.now.plus_millis(60_000)),
                },
            },
            (_, 1) => update(Some(true)),
            (WorkspaceStatus::Active, 2) => update(None),
            (WorkspaceStatus::Active, 3) => Command::RevokeKey { key },
            (WorkspaceStatus::Active, 4) | (WorkspaceStatus::Suspended, _) => {
                Command::EraseWorkspace { workspace }
            }
            (WorkspaceStatus::Active, 5) | (WorkspaceStatus::Erasing, _) => {
                Command::ContinueErasure {
                    workspace,
                    step: self.erasure_step(state),
                }
            }
            (WorkspaceStatus::Active, _) => Command::RecordKeyUse(vec![KeyId(0), KeyId(1)]),
            (WorkspaceStatus::Erased, _) => update(Some(false)),
        }
    }

    /// Mostly the step that is due, and otherwise a later one.
    fn erasure_step(&self, state: &State) -> ErasureStep {
        let records = state
            .records_of("acme")
            .take(usize::from(self.pick[3] % 16));
        let records: Vec<_> = records.collect();
        if state.has_unfinished("acme") && self.pick[2] > 50 {
            ErasureStep::Cancel
        } else if records.is_empty() {
            ErasureStep::Finish
        } else {
            ErasureStep::Forget(records)
        }
    }
}
