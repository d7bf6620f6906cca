//! The commands of level 9, for the fixtures.

use cluster::command::Command;
use cluster::model::{ApiKey, Digest, KeyId, LogTime, Sealed};

/// They follow `CreateKey(key(1))`.
pub(crate) fn commands() -> [(&'static str, Command); 2] {
    let (workspace, secret, overlap_millis) = ("acme".to_owned(), Sealed(vec![7; 4]), 86_400_000);
    [
        (
            "create_workspace_key",
            Command::CreateWorkspaceKey {
                key: key(2),
                creator: KeyId(1),
            },
        ),
        (
            "rotate_workspace_secret",
            Command::RotateWorkspaceSecret {
                workspace,
                secret,
                overlap_millis,
            },
        ),
    ]
}

pub(crate) fn key(id: u8) -> ApiKey {
    ApiKey {
        id: KeyId(id.into()),
        workspace: "acme".to_owned(),
        name: "site".to_owned(),
        is_admin: false,
        digest: Digest([id; 32]),
        hint: "9f3a".to_owned(),
        created_at: LogTime(0),
    }
}
