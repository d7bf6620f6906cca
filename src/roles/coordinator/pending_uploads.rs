//! Uploads that clients put straight into the store, which does not report them: the leader looks
//! for them there. Each look is a request to the store, so a round has a number of them, and
//! workspaces take turns: one that has declared thousands of uploads delays only its own. A task
//! of its own, which no other work of the leader holds up.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use actors::ports::Coordinator;
use cluster::State;
use cluster::model::{Asset, AssetId, AssetKind, AssetStatus};
use tokio_util::sync::CancellationToken;

use super::rounds::{Rounds, leads};
use crate::edge::{ArrivalError, notice_arrival};
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, Presign, fail_fast, keys};

/// Between two rounds.
const ROUND: Duration = Duration::from_secs(1);

/// Looks in one round. Half of them are for uploads that no render waits for.
const LOOKS: usize = 64;

/// The timeout of one check. It is short, because renders wait for the next round.
const TIMEOUT: Duration = Duration::from_secs(5);

/// An upload that no render waits for is looked for in every so many rounds.
const IDLE_ROUNDS: u64 = 15;

/// Uploads that may arrive.
#[derive(Debug, Default)]
struct PendingUploads {
    round: u64,
    /// The round in which each was last looked for.
    looked: BTreeMap<AssetId, u64>,
}

impl PendingUploads {
    /// One round: has those taken in that are there.
    async fn notice(
        &mut self,
        sweep: &Sweep,
        coordinator: &dyn Coordinator,
        store: &dyn ObjectStore,
    ) {
        let state = coordinator.state();
        let chosen: Vec<AssetId> = self.next(&state).iter().map(|asset| asset.id()).collect();
        let assets = &state.assets;
        let check = |id: AssetId| async move {
            match notice_arrival(fail_fast(store), coordinator, &assets[&id]).await {
                Ok(_) => {}
                Err(ArrivalError::Store(error)) => return Err(error),
                Err(ArrivalError::Propose(error)) => {
                    tracing::debug!(%id, %error, "failed to commit an upload's arrival");
                }
            }
            Ok(())
        };
        sweep.each("check", chosen, check).await;
    }

    /// Those to look for in the next round.
    fn next(&mut self, state: &State) -> Vec<Arc<Asset>> {
        self.round += 1;
        let round = self.round;
        let open = state.open_assets.keys();
        let pending = open
            .filter_map(|id| state.assets.get(id))
            .filter(|asset| asset.status == AssetStatus::Pending)
            .filter(|asset| asset.id().kind == AssetKind::Upload);
        let used = state.assets_in_use();
        let (waited_for, mut idle): (Vec<_>, Vec<_>) =
            pending.partition(|asset| used.contains(&asset.id()));
        let last = |id: AssetId| self.looked.get(&id).copied();
        idle.retain(|asset| last(asset.id()).is_none_or(|at| round - at >= IDLE_ROUNDS));
        let idle = self.in_turns(idle, LOOKS / 2);
        let mut chosen = self.in_turns(waited_for, LOOKS - idle.len());
        chosen.extend(idle);
        self.looked
            .retain(|id, _| state.open_assets.contains_key(id));
        self.looked
            .extend(chosen.iter().map(|asset| (asset.id(), round)));
        chosen
    }

    /// The first `most`, one of each workspace in turn; of a workspace first those that were not
    /// looked for the longest.
    fn in_turns(&self, mut uploads: Vec<&Arc<Asset>>, most: usize) -> Vec<Arc<Asset>> {
        uploads.sort_by_key(|asset| (self.looked.get(&asset.id()), asset.id()));
        let mut turns: BTreeMap<&str, usize> = BTreeMap::new();
        let mut placed: Vec<(usize, &Arc<Asset>)> = uploads
            .into_iter()
            .map(|asset| {
                let turn = turns.entry(&asset.new.workspace).or_default();
                *turn += 1;
                (*turn, asset)
            })
            .collect();
        placed.sort_by_key(|(turn, _)| *turn);
        let first = placed.into_iter().take(most);
        first.map(|(_, asset)| Arc::clone(asset)).collect()
    }
}

/// Looks for pending uploads while this process leads, until `stop` is cancelled.
pub(super) async fn run(
    coordinator: Arc<dyn Coordinator>,
    store: Arc<dyn ObjectStore>,
    stop: CancellationToken,
) {
    let link = Presign::Get {
        key: keys::marker(),
        ttl: Duration::from_secs(1),
    };
    // Without links to the store everything arrives through a server, which reports it.
    if store.presign(&link).is_none() {
        return;
    }
    let mut uploads = PendingUploads::default();
    let sweep = Sweep::with_timeout("uploads", TIMEOUT);
    let mut rounds = Rounds::new(ROUND, stop);
    while rounds.next().await {
        if leads(&*coordinator) {
            uploads.notice(&sweep, &*coordinator, &*store).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use cluster::command::Command;
    use cluster::model::{Admission, AssetUse, JobId};

    use super::super::janitor::tests::{apply, new_asset, submission};
    use super::*;

    fn declare(state: &mut State, ulid: u128, workspace: &str) -> AssetId {
        let asset = AssetId {
            kind: AssetKind::Upload,
            ulid,
        };
        apply(state, Command::CreateAsset(new_asset(asset, workspace)));
        asset
    }

    /// A render that waits for an upload.
    fn wait_for(state: &mut State, asset: AssetId, workspace: &str) {
        let submission = submission(JobId(asset.ulid), workspace);
        let path = "elements[0].source_url".to_owned();
        apply(
            state,
            Command::Admit(Admission {
                submission,
                assets: vec![AssetUse { asset, path }],
                webhook_url: None,
                has_destination: false,
            }),
        );
    }

    #[test]
    fn many_uploads_of_one_workspace_delay_nobody_elses() {
        let mut state = State::default();
        let many = 10 * LOOKS as u128;
        for ulid in 0..many {
            let asset = declare(&mut state, ulid, "many");
            if ulid % 2 == 0 {
                wait_for(&mut state, asset, "many");
            }
        }
        let idle = declare(&mut state, many, "few");
        let used = declare(&mut state, many + 1, "few");
        wait_for(&mut state, used, "few");

        let mut pending = PendingUploads::default();
        let mut looks = || -> Vec<AssetId> {
            let chosen = pending.next(&state);
            chosen.iter().map(|asset| asset.id()).collect()
        };
        let first = looks();
        assert_eq!(first.len(), LOOKS);
        assert!(first.contains(&idle) && first.contains(&used));
        for _ in 1..IDLE_ROUNDS {
            let next = looks();
            assert!(next.contains(&used) && !next.contains(&idle));
        }
        assert!(looks().contains(&idle));
        let looked = pending.looked.len();
        assert_eq!(looked, state.open_assets.len(), "the many come too");
    }
}
