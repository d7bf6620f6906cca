//! What the leader may delete. Its own settings and state do not decide alone: either can be an operator's mistake.

use futures::FutureExt as _;
use futures::future::BoxFuture;

use crate::roles::drift::Drift;
use crate::roles::ownership::{Hold, Ownership};
use crate::settings::Retention;

/// The terms of one round of a loop that deletes.
pub(super) trait Policy: Send + Sync {
    /// How long files and records stay. `None` postpones all expiry.
    fn retention(&self) -> BoxFuture<'_, Option<Retention>>;

    /// The hold on inherited files, while it lasts.
    fn hold(&self) -> BoxFuture<'_, Option<Hold>>;
}

/// The longest retention of the coordinators, and the hold of the store.
pub(super) struct ClusterPolicy {
    pub(super) drift: Drift,
    pub(super) ownership: Ownership,
}

impl Policy for ClusterPolicy {
    fn retention(&self) -> BoxFuture<'_, Option<Retention>> {
        async { self.drift.compare().await.map(|_| self.drift.ages()) }.boxed()
    }

    fn hold(&self) -> BoxFuture<'_, Option<Hold>> {
        async {
            let Some(retention) = self.drift.compare().await else {
                return Some(Hold::ALL);
            };
            self.ownership.hold(retention.orphans).await
        }
        .boxed()
    }
}
