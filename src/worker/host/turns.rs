//! Fair use of the preview worker: workspaces take turns frame by frame, and each has a bounded queue.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use framelane_timeline::preview::{PREVIEWS_PER_NODE, PREVIEWS_PER_WORKSPACE};
use tokio::sync::{Mutex as Queue, MutexGuard as Head, OwnedMutexGuard};

/// Both levels of queues are FIFO, and only the head of a workspace's queue waits for the worker: a round robin.
#[derive(Debug, Default)]
pub(super) struct Turns {
    workspaces: Mutex<HashMap<String, Weak<Queue<()>>>>,
    worker: Arc<Queue<()>>,
    /// The range lookups of all renders, which take turns like one workspace.
    renders: Queue<()>,
    /// One reference for each workspace that waits for the worker, and this one.
    waiting: Arc<()>,
}

/// An admitted preview.
#[derive(Debug)]
pub(super) struct Ticket(Arc<Queue<()>>);

/// The exclusive use of the worker.
#[derive(Debug)]
pub(super) struct Turn {
    _head: OwnedMutexGuard<()>,
    waiting: Weak<()>,
}

impl Turns {
    /// `None`: the workspace's queue or the node's is full.
    pub(super) fn admit(&self, workspace: &str) -> Option<Ticket> {
        let mut workspaces = self
            .workspaces
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        workspaces.retain(|_, queue| queue.strong_count() > 0);
        let total: usize = workspaces.values().map(Weak::strong_count).sum();
        let known = workspaces.entry(workspace.to_owned()).or_default();
        if known.strong_count() >= PREVIEWS_PER_WORKSPACE || total >= PREVIEWS_PER_NODE {
            return None;
        }
        let queue = known.upgrade().unwrap_or_default();
        *known = Arc::downgrade(&queue);
        Some(Ticket(queue))
    }

    /// Waits for the earlier range lookups of renders.
    pub(super) async fn first_of_renders(&self) -> Head<'_, ()> {
        self.renders.lock().await
    }

    /// Waits for the worker. An order in progress shares the turn, so the worker is idle when the next one starts.
    pub(super) async fn worker(&self) -> Arc<Turn> {
        let waiting = Arc::clone(&self.waiting);
        let head = Arc::clone(&self.worker).lock_owned().await;
        Arc::new(Turn {
            _head: head,
            waiting: Arc::downgrade(&waiting),
        })
    }
}

impl Ticket {
    /// Waits for the workspace's earlier previews.
    pub(super) async fn first_in_line(&self) -> Head<'_, ()> {
        self.0.lock().await
    }
}

impl Turn {
    /// Whether another workspace waits for the worker.
    pub(super) fn is_contended(&self) -> bool {
        self.waiting.strong_count() > 1
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures::{FutureExt as _, poll};

    use super::*;

    #[test]
    fn a_full_workspace_is_rejected_and_others_are_not() {
        let turns = Turns::default();
        let mut sheets: Vec<_> = (0..30).filter_map(|_| turns.admit("busy")).collect();
        assert_eq!(sheets.len(), 16);
        assert!(turns.admit("other").is_some());
        sheets.pop();
        assert!(turns.admit("busy").is_some());
    }

    #[tokio::test]
    async fn a_waiting_workspace_gets_the_next_frame() {
        let turns = Turns::default();
        let drawing = turns.worker().await;
        assert!(!drawing.is_contended());
        let mut other = pin!(turns.worker());
        assert!(poll!(&mut other).is_pending());
        assert!(drawing.is_contended());
        drop(drawing);
        assert!(turns.worker().now_or_never().is_none());
        assert!(poll!(other).is_ready());
    }
}
