//! What a cluster cannot do until its level has risen.

use cluster::command::Command;
use cluster::model::Level;

use crate::context::Shared;
use crate::error::{ApiError, Code};

impl Shared {
    /// A 503 if `command` needs a higher level. An older member could not decode its log entry.
    pub(crate) fn require_level(&self, command: &Command) -> Result<(), ApiError> {
        let Some(problem) = self.wait_for(command.required_level()) else {
            return Ok(());
        };
        let error = ApiError::new(
            Code::NotReady,
            format!("Cannot accept the request: {problem}."),
        );
        Err(error.with_detail("level", "unavailable", problem))
    }

    /// What the raise to the level `needed` waits for. `None`: the cluster has that level.
    pub(crate) fn wait_for(&self, needed: Level) -> Option<String> {
        let level = self.state().level;
        if level >= needed {
            return None;
        }
        let voters = self.parts.observer.raft().voters;
        let silent = voters.iter().filter(|voter| !voter.reachable);
        let silent: Vec<String> = silent
            .map(|voter| format!("coordinator {} at {}", voter.id, voter.address))
            .collect();
        let remedy = if silent.is_empty() {
            "within 30 s after every coordinator and edge has been upgraded".to_owned()
        } else {
            format!(
                "once every coordinator responds with this version: upgrade, start or remove {}",
                silent.join(" and ")
            )
        };
        Some(format!(
            "the cluster is at level {level}, and needs level {needed}, which it reaches {remedy}"
        ))
    }
}
