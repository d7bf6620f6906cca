//! Acts: the commands that a restore must not undo, such as the revocation of a key.
//!
//! Servers copy them to the object store, and a restore repeats those that its backup lacks. The list in a state is local
//! to its process, like the journal: it is rebuilt from the log at a start, and no command reads it.

mod abandoned;

use std::fmt;

use imbl::Vector;

use super::State;
use crate::command::{Command, ErasureStep, Outcome, Stamped};
use crate::model::{
    BatchId, EndpointId, KeyId, Level, LogIndex, LogTime, WorkspaceChange, WorkspaceStatus,
};

/// The acts that a process remembers, and so the number that can wait for an object store that is down.
const MAX_ACTS: usize = 100_000;

/// An applied act. Its text form is a stored format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Act {
    /// Its log entry.
    pub index: LogIndex,
    /// The time of that entry.
    pub at: LogTime,
    kind: Kind,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Kind {
    /// The creation of the cluster's first key.
    RequireKeys,
    RevokeKey(KeyId),
    Suspend(String),
    Resume(String),
    Erase(String),
    DeleteEndpoint(EndpointId),
    RotateEndpoint(EndpointId),
    RotateWorkspace(String),
    PurgeBatch(BatchId),
}

impl Kind {
    pub(super) fn of(command: &Command) -> Option<Self> {
        Some(match command {
            Command::RevokeKey { key } => Self::RevokeKey(*key),
            Command::UpdateWorkspace { workspace, change } if change.suspended? => {
                Self::Suspend(workspace.clone())
            }
            Command::UpdateWorkspace { workspace, .. } => Self::Resume(workspace.clone()),
            Command::EraseWorkspace { workspace } => Self::Erase(workspace.clone()),
            Command::DeleteEndpoint { endpoint, .. } => Self::DeleteEndpoint(*endpoint),
            Command::RotateSecret { endpoint, .. } => Self::RotateEndpoint(*endpoint),
            Command::RotateWorkspaceSecret { workspace, .. } => {
                Self::RotateWorkspace(workspace.clone())
            }
            Command::PurgeBatch { batch, .. } => Self::PurgeBatch(*batch),
            _ => return None,
        })
    }
}

impl Act {
    /// Whether `command` is an act once it is accepted.
    pub fn is(command: &Command) -> bool {
        Kind::of(command).is_some()
    }

    /// Whether nothing can undo the act, so that it applies to a backup of any time.
    pub fn is_final(&self) -> bool {
        matches!(
            self.kind,
            Kind::RevokeKey(_) | Kind::DeleteEndpoint(_) | Kind::PurgeBatch(_)
        )
    }

    /// Whether it shows that its cluster has had an API key.
    pub fn proves_key(&self) -> bool {
        matches!(self.kind, Kind::RequireKeys | Kind::RevokeKey(_))
    }

    /// Parses the text form.
    pub fn parse(text: &str) -> Option<Self> {
        let [index, at, verb, subject] = text.split('.').collect::<Vec<_>>()[..] else {
            return None;
        };
        let kind = match verb {
            "require" if subject == "keys" => Kind::RequireKeys,
            "revoke" => Kind::RevokeKey(subject.parse().ok()?),
            "suspend" => Kind::Suspend(subject.to_owned()),
            "resume" => Kind::Resume(subject.to_owned()),
            "erase" => Kind::Erase(subject.to_owned()),
            "delete" => Kind::DeleteEndpoint(subject.parse().ok()?),
            "rotate" => Kind::RotateEndpoint(subject.parse().ok()?),
            "rotate-workspace" => Kind::RotateWorkspace(subject.to_owned()),
            "purge" => Kind::PurgeBatch(subject.parse().ok()?),
            _ => return None,
        };
        Some(Self {
            index: LogIndex(index.parse().ok()?),
            at: LogTime(at.parse().ok()?),
            kind,
        })
    }

    fn verb_and_subject(&self) -> (&'static str, &dyn fmt::Display) {
        match &self.kind {
            Kind::RequireKeys => ("require", &"keys"),
            Kind::RevokeKey(key) => ("revoke", key),
            Kind::Suspend(workspace) => ("suspend", workspace),
            Kind::Resume(workspace) => ("resume", workspace),
            Kind::Erase(workspace) => ("erase", workspace),
            Kind::DeleteEndpoint(endpoint) => ("delete", endpoint),
            Kind::RotateEndpoint(endpoint) => ("rotate", endpoint),
            Kind::RotateWorkspace(workspace) => ("rotate-workspace", workspace),
            Kind::PurgeBatch(batch) => ("purge", batch),
        }
    }
}

impl fmt::Display for Act {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (verb, subject) = self.verb_and_subject();
        write!(f, "{:020}.{}.{verb}.{subject}", self.index.0, self.at)
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Acts(Vector<Act>);

/// A state equals its snapshot.
impl PartialEq for Acts {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl State {
    pub(super) fn note_act(&mut self, kind: Kind) {
        if self.acts.0.len() >= MAX_ACTS {
            self.acts.0.pop_front();
        }
        self.acts.0.push_back(Act {
            index: self.applied,
            at: self.now,
            kind,
        });
    }

    /// The acts that this process applied after `index`, oldest first.
    pub fn acts_after(&self, index: LogIndex) -> Vec<Act> {
        let newer = self.acts.0.iter().rev().take_while(|act| act.index > index);
        let mut acts: Vec<Act> = newer.cloned().collect();
        acts.reverse();
        acts
    }

    /// Applies a command to the state of a backup, as its next log entry and at its time. No reader blocks a purge, because
    /// the files are gone already.
    pub fn amend(&mut self, command: Command) -> Outcome {
        self.release_files(&command);
        let stamped = Stamped {
            at: self.now,
            ran: None,
            command,
        };
        self.apply(LogIndex(self.applied.0 + 1), stamped)
    }

    /// Repeats `act` on the state of a backup. Returns its description, unless the backup lacks its subject.
    ///
    /// # Errors
    /// A warning for the operator, if the act cannot be repeated.
    pub fn repeat(&mut self, act: &Act) -> Result<Option<String>, String> {
        let (verb, subject) = act.verb_and_subject();
        let rotated = |owner: String| {
            format!("the webhook secret of {owner} was rotated after the backup; rotate it again")
        };
        let command = match &act.kind {
            Kind::RevokeKey(key) if self.keys.contains_key(key) => Command::RevokeKey { key: *key },
            Kind::Suspend(workspace) => self.prepare_status(workspace, WorkspaceStatus::Suspended),
            Kind::Resume(workspace) => self.prepare_status(workspace, WorkspaceStatus::Active),
            Kind::Erase(workspace) => {
                if self.workspace_status(workspace) == WorkspaceStatus::Active {
                    let suspend = self.prepare_status(workspace, WorkspaceStatus::Suspended);
                    self.amend(suspend);
                }
                Command::EraseWorkspace {
                    workspace: workspace.clone(),
                }
            }
            Kind::DeleteEndpoint(id) if let Some(endpoint) = self.endpoints.get(id) => {
                Command::DeleteEndpoint {
                    endpoint: *id,
                    workspace: endpoint.workspace.clone(),
                }
            }
            Kind::RotateEndpoint(id) if let Some(endpoint) = self.endpoints.get(id) => {
                return Err(rotated(format!("{id} of workspace {}", endpoint.workspace)));
            }
            Kind::RotateWorkspace(workspace) if self.secrets.contains_key(workspace) => {
                return Err(rotated(format!("workspace {workspace}")));
            }
            Kind::PurgeBatch(id)
                if let Some(batch) = self.library.batches.get(id)
                    && !batch.is_purged =>
            {
                let workspace = batch.new.workspace.clone();
                self.amend(Command::StopBatch {
                    batch: *id,
                    workspace: workspace.clone(),
                    error: None,
                });
                Command::PurgeBatch {
                    batch: *id,
                    workspace,
                }
            }
            _ => return Ok(None),
        };
        match self.amend(command) {
            Outcome::Rejected(reason) => Err(format!(
                "failed to {verb} {subject} again ({reason}); repeat it by hand"
            )),
            _ => Ok(Some(format!("{verb} {subject}"))),
        }
    }

    /// Makes the state accept a new status for `workspace`, and returns the command that sets it.
    fn prepare_status(&mut self, workspace: &str, status: WorkspaceStatus) -> Command {
        // The cluster that set the status had reached this level, and had finished any erasure.
        self.amend(Command::RaiseLevel(Level::WORKSPACES));
        if self.workspace_status(workspace) == WorkspaceStatus::Erasing {
            self.finish_erasure(workspace);
        }
        Command::UpdateWorkspace {
            workspace: workspace.to_owned(),
            change: WorkspaceChange {
                suspended: Some(status == WorkspaceStatus::Suspended),
                ..WorkspaceChange::default()
            },
        }
    }

    /// Drops the records of an erasing workspace, whose files are gone already.
    fn finish_erasure(&mut self, workspace: &str) {
        let records: Vec<_> = self.records_of(workspace).collect();
        let chunks = records.chunks(ErasureStep::MAX_RECORDS);
        let cancels = chunks.clone().map(|_| ErasureStep::Cancel);
        let forgets = chunks.map(|chunk| ErasureStep::Forget(chunk.to_vec()));
        for step in cancels.chain(forgets).chain([ErasureStep::Finish]) {
            self.amend(Command::ContinueErasure {
                workspace: workspace.to_owned(),
                step,
            });
        }
    }
}
