//! Acts of a log that was abandoned, as when a disk was rolled back and the server continued from the older copy.
//!
//! The two logs have no common order, and a workspace may have got new data in the other. So such acts only ever close
//! a workspace, and delete nothing of it.

use std::collections::BTreeMap;

use super::{Act, Kind};
use crate::State;
use crate::command::Command;
use crate::model::{WorkspaceChange, WorkspaceStatus};

impl Act {
    /// Whether it can come after `state` in one log.
    pub fn follows(&self, state: &State) -> bool {
        self.index > state.applied && self.at >= state.now
    }

    /// Whether it can come before `state` in one log.
    fn precedes(&self, state: &State) -> bool {
        self.index <= state.applied && self.at <= state.now
    }

    /// The workspace that it suspends or erases.
    fn closes(&self) -> Option<&String> {
        match &self.kind {
            Kind::Suspend(workspace) | Kind::Erase(workspace) => Some(workspace),
            _ => None,
        }
    }

    /// What a restore repeats of it if its log was abandoned, and the warning about the difference.
    pub fn as_abandoned(&self) -> (Self, Option<String>) {
        let Kind::Erase(workspace) = &self.kind else {
            return (self.clone(), None);
        };
        let warning = format!(
            "workspace {workspace} was erased in a log that this backup does not continue, as after a rollback of \
             the disk. It is only suspended; erase it again, or resume it"
        );
        let suspension = Self {
            kind: Kind::Suspend(workspace.clone()),
            ..*self
        };
        (suspension, Some(warning))
    }
}

impl State {
    /// The suspensions, erasures and rotations among `acts` that are neither in this state's log nor after it. `acts`
    /// are all those of its cluster, in order of time.
    pub fn abandoned_acts<'a>(&self, acts: &[&'a Act]) -> Vec<&'a Act> {
        // The new log may have passed an act's index. So an active workspace is the evidence, unless a resume explains it.
        let mut unexplained: BTreeMap<&str, Vec<&Act>> = BTreeMap::new();
        let mut abandoned = Vec::new();
        for &act in acts.iter().filter(|act| !act.follows(self)) {
            match &act.kind {
                Kind::Suspend(workspace) | Kind::Erase(workspace) => {
                    unexplained.entry(workspace).or_default().push(act);
                }
                Kind::Resume(workspace) if act.precedes(self) => {
                    let earlier = unexplained.entry(workspace).or_default();
                    earlier.retain(|earlier| self.has_survived(earlier));
                }
                Kind::RotateEndpoint(_) | Kind::RotateWorkspace(_) if !act.precedes(self) => {
                    abandoned.push(act);
                }
                _ => {}
            }
        }
        let lacks = |act: &&Act| match act
            .closes()
            .map(|workspace| self.workspace_status(workspace))
        {
            Some(WorkspaceStatus::Active) => true,
            Some(WorkspaceStatus::Suspended) => matches!(act.kind, Kind::Erase(_)),
            _ => false,
        };
        abandoned.extend(unexplained.into_values().flatten().filter(lacks));
        abandoned
    }

    /// The commands that repeat the revocations and suspensions among `lost`, which are in order of time, each with its
    /// act. An erasure becomes a suspension, which no later resume lifts: the erased data and keys are back.
    pub fn closing_commands<'a>(&self, lost: &'a [Act]) -> Vec<(&'a Act, Command)> {
        let mut commands = Vec::new();
        let mut closed: BTreeMap<&str, Vec<&Act>> = BTreeMap::new();
        for act in lost {
            match &act.kind {
                Kind::RevokeKey(key) if self.keys.contains_key(key) => {
                    commands.push((act, Command::RevokeKey { key: *key }));
                }
                Kind::Suspend(workspace) | Kind::Erase(workspace) => {
                    closed.entry(workspace).or_default().push(act);
                }
                Kind::Resume(workspace) => closed.entry(workspace).or_default().retain(|earlier| {
                    matches!(earlier.kind, Kind::Erase(_))
                        && (!earlier.precedes(self) || self.has_survived(earlier))
                }),
                _ => {}
            }
        }
        for (workspace, acts) in closed {
            if let Some(&act) = acts.last()
                && self.workspace_status(workspace) == WorkspaceStatus::Active
            {
                let suspension = Command::UpdateWorkspace {
                    workspace: workspace.to_owned(),
                    change: WorkspaceChange {
                        suspended: Some(true),
                        ..WorkspaceChange::default()
                    },
                };
                commands.push((act, suspension));
            }
        }
        commands
    }

    /// Whether `act` is an erasure, and its workspace still has a key from before it.
    fn has_survived(&self, act: &Act) -> bool {
        let Kind::Erase(workspace) = &act.kind else {
            return false;
        };
        let mut keys = self.keys.values();
        keys.any(|key| !key.is_admin && key.workspace == *workspace && key.created_at < act.at)
    }
}
