//! Memory for bodies while they arrive and until they are parsed. A client that sends many
//! bodies slowly holds what it has sent so far; so memory for each body is reserved before its
//! first byte is read, and one workspace gets no more than is left free for the others.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;

/// Memory for bodies, in bytes: at the default longest body, 32 of these.
const BYTES: usize = 64 << 20;

/// Bodies up to this length are not counted: connections are bounded.
pub(super) const SMALL: usize = 16 << 10;

/// The memory for bodies.
#[derive(Debug)]
pub(super) struct BodyMemory {
    bytes: usize,
    taken: Mutex<Taken>,
    /// Some was given back.
    freed: Notify,
}

#[derive(Debug, Default)]
struct Taken {
    total: usize,
    of: BTreeMap<String, usize>,
}

/// Memory for one body; given back when this is dropped.
#[derive(Debug)]
pub(super) struct ReservedMemory {
    memory: Arc<BodyMemory>,
    workspace: String,
    bytes: usize,
}

impl BodyMemory {
    /// Memory for bodies of at most `longest` bytes: at least for two of them.
    pub(super) fn new(longest: usize) -> Self {
        Self {
            bytes: BYTES.max(longest.saturating_mul(2)),
            taken: Mutex::default(),
            freed: Notify::new(),
        }
    }

    /// Waits for memory for a body of up to `bytes` bytes of `workspace`. Callers set the
    /// deadline.
    pub(super) async fn take(
        self: &Arc<Self>,
        workspace: &str,
        bytes: usize,
    ) -> Option<ReservedMemory> {
        if bytes <= SMALL {
            return None;
        }
        let mut freed = std::pin::pin!(self.freed.notified());
        loop {
            // Before looking, so that what is given back meanwhile is not missed.
            freed.as_mut().enable();
            if self.lock().admit(workspace, bytes, self.bytes) {
                return Some(ReservedMemory {
                    memory: Arc::clone(self),
                    workspace: workspace.to_owned(),
                    bytes,
                });
            }
            freed.as_mut().await;
            freed.set(self.freed.notified());
        }
    }

    fn lock(&self) -> MutexGuard<'_, Taken> {
        // Both counts change in one step.
        self.taken.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Taken {
    /// Takes `bytes` of `all` if the workspace then has no more than is free.
    fn admit(&mut self, workspace: &str, bytes: usize, all: usize) -> bool {
        let own = self.of.get(workspace).copied().unwrap_or(0) + bytes;
        let total = self.total + bytes;
        if total > all || own > all - total {
            return false;
        }
        self.total = total;
        self.of.insert(workspace.to_owned(), own);
        true
    }
}

impl Drop for ReservedMemory {
    fn drop(&mut self) {
        {
            let mut taken = self.memory.lock();
            taken.total = taken.total.saturating_sub(self.bytes);
            if let Some(own) = taken.of.get_mut(&self.workspace) {
                *own = own.saturating_sub(self.bytes);
            }
            taken.of.retain(|_, bytes| *bytes > 0);
        }
        self.memory.freed.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const BODY: usize = 2 << 20;

    #[tokio::test(start_paused = true)]
    async fn one_workspace_leaves_as_much_as_it_has_and_gets_more_when_it_gives_back() {
        let memory = Arc::new(BodyMemory::new(BODY));
        let limit = Duration::from_millis(200);
        let mut held = Vec::new();
        while let Ok(reserved) = tokio::time::timeout(limit, memory.take("hostile", BODY)).await {
            held.push(reserved);
        }
        assert_eq!(held.len() * BODY, BYTES / 2);
        let other = tokio::time::timeout(limit, memory.take("other", BODY)).await;
        assert!(other.is_ok_and(|reserved| reserved.is_some()));
        assert!(memory.take("hostile", SMALL).await.is_none());

        let waiting = tokio::spawn({
            let memory = Arc::clone(&memory);
            async move { memory.take("hostile", BODY).await.is_some() }
        });
        tokio::time::sleep(limit).await;
        assert!(!waiting.is_finished());
        held.pop();
        let taken = tokio::time::timeout(Duration::from_secs(30), waiting).await;
        assert!(taken.expect("in time").expect("no panic"));
        held.clear();
        assert_eq!(memory.lock().total, 0);
        assert!(memory.lock().of.is_empty());
    }

    #[tokio::test]
    async fn a_body_as_long_as_any_may_be_finds_memory() {
        let longest = 2 * BYTES;
        let memory = Arc::new(BodyMemory::new(longest));
        assert!(memory.take("any", longest).await.is_some());
    }
}
