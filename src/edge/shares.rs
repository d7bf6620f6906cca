//! Threads or memory that workspaces share. A request waits for its workspace's part and then for the whole, each in order
//! of arrival. So a workspace is never ahead of another by more than its part, however many requests it has.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// A shared resource. A task that holds some must not wait for more of it.
#[derive(Debug)]
pub(super) struct Shares {
    per_workspace: u32,
    total: Arc<Semaphore>,
    /// The workspaces that hold or await a share.
    workspaces: Mutex<BTreeMap<String, Arc<Semaphore>>>,
}

/// An amount of the resource, until it is dropped.
#[derive(Debug)]
pub(super) struct Share([OwnedSemaphorePermit; 2]);

impl Shares {
    pub(super) fn new(per_workspace: u32, total: usize) -> Self {
        Self {
            per_workspace,
            total: Arc::new(Semaphore::new(total)),
            workspaces: Mutex::default(),
        }
    }

    /// Waits for `amount`, or for the workspace's whole part if that is less.
    pub(super) fn take(
        &self,
        workspace: &str,
        amount: usize,
    ) -> impl Future<Output = Share> + Send + use<> {
        let amount = u32::try_from(amount)
            .unwrap_or(u32::MAX)
            .min(self.per_workspace);
        let own = self.part_of(workspace);
        let total = Arc::clone(&self.total);
        async move {
            let own = own.acquire_many_owned(amount).await;
            let total = total.acquire_many_owned(amount).await;
            Share([own, total].map(|permit| permit.expect("the semaphores are never closed")))
        }
    }

    fn part_of(&self, workspace: &str) -> Arc<Semaphore> {
        let mut workspaces = self
            .workspaces
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        // One that only the map refers to is not in use.
        workspaces.retain(|_, part| Arc::strong_count(part) > 1);
        let part = workspaces
            .entry(workspace.to_owned())
            .or_insert_with(|| Arc::new(Semaphore::new(self.per_workspace as usize)));
        Arc::clone(part)
    }
}

impl Share {
    /// Releases what exceeds `amount`.
    pub(super) fn shrink_to(&mut self, amount: usize) {
        for permit in &mut self.0 {
            let excess = permit.num_permits().saturating_sub(amount);
            drop(permit.split(excess));
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt as _, poll};

    use super::*;

    #[tokio::test]
    async fn a_workspace_waits_for_its_own_part_and_then_in_order() {
        let shares = Shares::new(4, 8);
        let first = shares.take("a", usize::MAX).await;
        let mut second = shares.take("a", 3).boxed();
        assert!(poll!(&mut second).is_pending());
        let mut other = shares.take("b", 4).now_or_never().unwrap();
        let mut third = shares.take("c", 4).boxed();
        assert!(poll!(&mut third).is_pending());
        drop(first);
        assert!(poll!(&mut second).is_pending());
        let third = third.now_or_never().unwrap();
        other.shrink_to(1);
        assert!(second.now_or_never().is_some());
        drop((other, third));
        drop(shares.part_of("nobody"));
        assert_eq!(shares.workspaces.lock().unwrap().len(), 1);
    }
}
