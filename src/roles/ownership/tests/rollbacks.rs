//! What a start repeats of a lost log, and what it does not.

use cluster::command::{Command, ErasureStep, Outcome};
use cluster::model::{KeyId, LogIndex, WorkspaceChange, WorkspaceStatus};

use super::copies::{age_heartbeat, production};
use super::*;
use crate::edge::{draw_key, store_act};

impl Server {
    /// Commits a command, and stores its act as an edge would.
    async fn commit(&self, command: Command) {
        let outcome = self.coordinator.propose(command).await.unwrap();
        assert_eq!(outcome, Outcome::Accepted);
        for act in self.coordinator.state().acts_after(LogIndex(0)) {
            let stored = store_act(&*self.ownership.0.store, self.id(), &act).await;
            stored.unwrap();
        }
    }

    async fn create_key(&self, workspace: &str) -> KeyId {
        let key = draw_key(Some(workspace.to_owned()), String::new()).kept;
        let id = key.id;
        self.commit(Command::CreateKey(key)).await;
        id
    }

    /// Runs steps such as `suspend`, `erase` and `resume`.
    async fn change(&self, name: &str, steps: &str) {
        for step in steps.split_whitespace() {
            let workspace = name.to_owned();
            let command = match step {
                "erase" => Command::EraseWorkspace { workspace },
                "finish" => Command::ContinueErasure {
                    workspace,
                    step: ErasureStep::Finish,
                },
                _ => Command::UpdateWorkspace {
                    workspace,
                    change: WorkspaceChange {
                        suspended: Some(step == "suspend"),
                        ..WorkspaceChange::default()
                    },
                },
            };
            self.commit(command).await;
        }
    }

    async fn start(directory: &tempfile::TempDir, name: &str) -> Self {
        age_heartbeat(directory);
        let server = Self::open(directory, name).await;
        server.claim().await.unwrap();
        server
    }

    async fn stop(&self) {
        self.round().await;
        self.shutdown().await;
    }

    fn has_key(&self, key: KeyId) -> bool {
        self.coordinator.state().keys.contains_key(&key)
    }
}

/// Stops `server`, copies its data directory to `snapshot`, and starts it again.
async fn snapshot(directory: &tempfile::TempDir, server: Server) -> Server {
    server.stop().await;
    let mut copy = std::process::Command::new("cp");
    copy.args(["-a", "data", "snapshot"]).current_dir(directory);
    assert!(copy.status().unwrap().success());
    Server::start(directory, "data").await
}

#[tokio::test]
async fn a_start_repeats_lost_revocations_and_suspensions_and_deletes_nothing() {
    use WorkspaceStatus::{Active, Suspended};
    const REOPENED: &str = "suspend erase finish resume";
    // The steps before and after the snapshot, and the status after the rollback.
    let cases = [
        ("", "", Active),
        ("", "suspend", Suspended),
        ("", "suspend resume", Active),
        ("", "suspend erase", Suspended),
        ("", REOPENED, Suspended),
        ("suspend", "resume", Suspended),
        ("suspend resume", "", Active),
        (REOPENED, "", Active),
    ];
    // An upgrade or `keys create` writes to the older copy before the server compares it with the store.
    for is_written_first in [false, true] {
        let directory = tempfile::tempdir().unwrap();
        let server = production(&directory).await;
        let revoked = server.create_key("revoked").await;
        let mut kept = Vec::new();
        for (number, (before, ..)) in cases.iter().enumerate() {
            // An erasure before the snapshot would revoke the key.
            let name = number.to_string();
            server.change(&name, before).await;
            kept.push(server.create_key(&name).await);
        }
        let server = snapshot(&directory, server).await;
        server.commit(Command::RevokeKey { key: revoked }).await;
        for (number, (_, after, _)) in cases.iter().enumerate() {
            server.change(&number.to_string(), after).await;
        }
        server.stop().await;

        if is_written_first {
            let offline = Server::open(&directory, "snapshot").await;
            offline.create_key("new").await;
            offline.shutdown().await;
        }
        // The second start finds the repetitions in its own log.
        for _ in 0..2 {
            let older = Server::start(&directory, "snapshot").await;
            assert!(!older.has_key(revoked));
            for (number, case) in cases.iter().enumerate() {
                let status = older
                    .coordinator
                    .state()
                    .workspace_status(&number.to_string());
                assert_eq!(status, case.2, "{case:?}, {is_written_first}");
                assert!(older.has_key(kept[number]), "{case:?}");
            }
            older.stop().await;
        }
    }
}

#[tokio::test]
async fn the_acts_of_a_second_writer_are_not_repeated() {
    let directory = tempfile::tempdir().unwrap();
    let original = production(&directory).await;
    let key = original.create_key("a").await;
    let original = snapshot(&directory, original).await;
    original.round().await;
    let clone = Server::start(&directory, "snapshot").await;
    clone.commit(Command::RevokeKey { key }).await;
    clone.change("a", "suspend").await;
    clone.round().await;
    original.round().await;
    assert_eq!(original.hold().await, Some(Hold::ALL));
    assert!(original.has_key(key));
    // The path and its content are a stored format.
    let noted = std::fs::read_to_string(directory.path().join("data/raft/second-writer-v1"));
    let clone_id = heartbeat::directory_id(&directory.path().join("snapshot"));
    assert_eq!(noted.unwrap(), clone_id);
    // The clone has the last beat, as the lost log of a rollback would.
    original.stop().await;
    clone.stop().await;
    let original = Server::start(&directory, "data").await;
    assert!(original.has_key(key));

    // Nor does a later rollback repeat them.
    let other = original.create_key("b").await;
    std::fs::remove_dir_all(directory.path().join("snapshot")).unwrap();
    let original = snapshot(&directory, original).await;
    original.commit(Command::RevokeKey { key: other }).await;
    original.stop().await;
    let older = Server::start(&directory, "snapshot").await;
    assert!(older.has_key(key) && !older.has_key(other));
    let status = older.coordinator.state().workspace_status("a");
    assert_eq!(status, WorkspaceStatus::Active);
    older.shutdown().await;
}

/// The keys are literal, because they are stored formats. Version 0.1.5 wrote the first.
#[tokio::test]
async fn a_start_closes_a_server_whose_store_shows_a_former_key() {
    const REVOCATION: &str = "00000000000000000002.5.revoke.key_00000000000000000000000001";
    for (cluster, act, is_closed) in [
        (None, REVOCATION, true),
        (None, "00000000000000000002.5.require.keys", true),
        (None, "00000000000000000002.5.suspend.default", false),
        (Some("OTHER"), REVOCATION, false),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let server = Server::open(&directory, "data").await;
        let name = format!("acts-v1/{}/{act}", cluster.unwrap_or(server.id()));
        put_aged(&directory, key(&name), "", 0).await;
        server.claim().await.unwrap();
        let state = server.coordinator.state();
        assert!(state.keys.is_empty());
        assert_eq!(state.has_had_key(), is_closed, "{name}");
        server.shutdown().await;
    }
}
