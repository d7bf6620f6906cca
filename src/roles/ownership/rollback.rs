//! What a state that is older than its store has lost, and the [acts](Act) in the store still show. A coordinator repeats
//! only what closes access, and deletes nothing.

use anyhow::Context as _;
use cluster::command::Command;
use cluster::model::{Level, LogIndex, LogTime};
use cluster::state::Act;
use cluster::{Coordinator, State};

use super::heartbeat::Beat;
use crate::edge::draw_key;
use crate::store::{ObjectStore, keys};

/// A log that the store has seen, and that the state does not continue.
#[derive(Debug, Clone, Copy)]
pub(super) struct LostLog {
    /// The last entry that the state shares with it. `None`: unknown, because the state has changed since.
    fork: Option<(LogTime, LogIndex)>,
}

impl LostLog {
    /// `beat` is its last one.
    pub(super) fn new(state: &State, beat: Option<&Beat>) -> Self {
        let is_unchanged = beat.is_some_and(|beat| state.now <= beat.time);
        Self {
            fork: is_unchanged.then_some((state.now, state.applied)),
        }
    }

    /// Commits its revocations and suspensions again.
    pub(super) async fn repeat(
        self,
        coordinator: &Coordinator,
        store: &dyn ObjectStore,
    ) -> anyhow::Result<()> {
        let mut acts = stored_acts(coordinator, store).await?;
        // An earlier act that the state lacks is a second writer's.
        acts.retain(|act| self.fork.is_none_or(|fork| (act.at, act.index) > fork));
        for (act, command) in coordinator.state().closing_commands(&acts) {
            let committed = coordinator.propose(command).await;
            committed.with_context(|| format!("failed to repeat the lost act {act}"))?;
            tracing::warn!(%act, "repeated a lost revocation or suspension; an erasure only suspends");
        }
        Ok(())
    }
}

/// Closes a cluster whose state does not show that it has had a key, although an act does. That state is from before
/// [`Level::FORMER_KEYS`], or from before the key. Returns whether the level allowed the check.
pub(super) async fn recall_former_key(
    coordinator: &Coordinator,
    store: &dyn ObjectStore,
) -> anyhow::Result<bool> {
    let state = coordinator.state();
    if state.level < Level::FORMER_KEYS {
        return Ok(false);
    }
    if state.has_had_key() {
        return Ok(true);
    }
    let mut acts = stored_acts(coordinator, store).await?;
    acts.extend(state.acts_after(LogIndex(0)));
    if acts.iter().any(Act::proves_key) {
        // Nobody gets its secret.
        let key = draw_key(None, "placeholder".to_owned()).kept;
        let revocation = Command::RevokeKey { key: key.id };
        for command in [Command::CreateKey(key), revocation] {
            let committed = coordinator.propose(command).await;
            committed.context("failed to record that the cluster has had an API key")?;
        }
    }
    Ok(true)
}

/// The acts of the coordinator's own cluster, in order of time.
async fn stored_acts(
    coordinator: &Coordinator,
    store: &dyn ObjectStore,
) -> anyhow::Result<Vec<Act>> {
    let prefix = keys::act(&coordinator.identity().cluster_id, &"");
    let objects = store.list(&prefix.0).await;
    let objects =
        objects.with_context(|| format!("failed to list `{prefix}` in the object store"))?;
    let mut acts: Vec<Act> = objects
        .iter()
        .filter_map(|object| Act::parse(keys::act_of(&object.key)?.1))
        .collect();
    acts.sort_by_key(|act| (act.at, act.index));
    Ok(acts)
}
