//! The copy of the cluster's [acts](Act) in the object store, which outlives the Raft log.
//!
//! Every server writes the acts that it applies, and the one that proposed an act does so before it responds. An act never
//! depends on the store: during an outage it is committed as usual, and written later.

use std::time::Duration;

use cluster::state::Act;
use tokio_util::sync::CancellationToken;

use crate::context::{Edge, Shared};
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, keys};

const PERIOD: Duration = Duration::from_secs(2);

/// How long a response waits for the store.
const RESPONSE_DELAY: Duration = Duration::from_secs(2);

/// Writes an act of `cluster`, unless another server has.
///
/// # Errors
/// Those of the store.
pub async fn store_act(
    store: &dyn ObjectStore,
    cluster: &str,
    act: &Act,
) -> Result<(), StoreError> {
    let key = keys::act(cluster, act);
    if store.head(&key).await?.is_none() {
        store.put(key, bytes::Bytes::new()).await?;
    }
    Ok(())
}

/// Writes the acts that this server applies, until `stop` is cancelled.
pub async fn record_acts(edge: Edge, stop: CancellationToken) {
    let sweep = Sweep::new("acts");
    let rounds = async {
        loop {
            if let Err(error) = edge.store_acts().await {
                sweep.report("write", &keys::ACTS, error);
            }
            tokio::time::sleep(PERIOD).await;
        }
    };
    let _: Option<()> = stop.run_until_cancelled(rounds).await;
}

impl Shared {
    /// Gives the store a moment to take an act that was just committed. [`record_acts`] reports and retries a failure.
    pub(crate) async fn try_to_store_acts(&self) {
        let _ = tokio::time::timeout(RESPONSE_DELAY, self.store_acts()).await;
    }

    async fn store_acts(&self) -> Result<(), StoreError> {
        let mut stored = self.acts_stored.lock().await;
        for act in self.state().acts_after(*stored) {
            let cluster = self.parts.observer.raft().cluster_id;
            store_act(&*self.parts.store, &cluster, &act).await?;
            *stored = act.index;
        }
        Ok(())
    }
}
