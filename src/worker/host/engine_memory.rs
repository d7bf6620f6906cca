//! Limits concurrent speech engines to the memory of the slots that their chunks occupy, whose workers are idle meanwhile.
//! A chunk that waits lends its slot's share to those that run.

use tokio::sync::{Mutex, watch};

#[derive(Debug)]
pub(super) struct EngineMemory {
    /// Bytes per engine.
    needed: u64,
    /// Bytes per slot.
    share: u64,
    /// The overflow slot is not among them.
    slots: u64,
    usage: watch::Sender<Usage>,
    /// Held by the chunk that starts next, so that chunks start in order.
    queue: Mutex<()>,
}

#[derive(Debug, Default)]
struct Usage {
    /// Waiting and running.
    chunks: u64,
    engines: u64,
}

/// One chunk's part of the [`Usage`].
pub(super) struct Permit<'a> {
    usage: &'a watch::Sender<Usage>,
    engines: u64,
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        self.usage.send_modify(|usage| {
            usage.chunks -= 1;
            usage.engines -= self.engines;
        });
    }
}

impl EngineMemory {
    pub(super) fn new(needed: u64, share: u64, slots: u32) -> Self {
        Self {
            needed,
            share,
            slots: slots.into(),
            usage: watch::Sender::default(),
            queue: Mutex::default(),
        }
    }

    /// Waits until another engine fits. One always runs.
    pub(super) async fn acquire(&self) -> Permit<'_> {
        self.usage.send_modify(|usage| usage.chunks += 1);
        let mut permit = Permit {
            usage: &self.usage,
            engines: 0,
        };
        let _next = self.queue.lock().await;
        let fits = |usage: &Usage| {
            usage.engines == 0
                || (usage.engines + 1) * self.needed
                    <= self.share.saturating_mul(usage.chunks.min(self.slots))
        };
        drop(self.usage.subscribe().wait_for(fits).await);
        self.usage.send_modify(|usage| usage.engines += 1);
        permit.engines = 1;
        permit
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test]
    async fn engines_stay_within_the_memory_of_their_chunks_slots() {
        // Eight slots of 100 bytes.
        for (needed, chunks, expected) in [
            (40, 9, 9),
            (100, 9, 8),
            (200, 8, 4),
            (200, 3, 1),
            (130, 4, 3),
            (900, 8, 1),
        ] {
            let memory = EngineMemory::new(needed, 100, 8);
            let running = Cell::new(0);
            let most = Cell::new(0);
            let chunk = async || {
                let _permit = memory.acquire().await;
                running.set(running.get() + 1);
                most.set(most.get().max(running.get()));
                for _ in 0..50 {
                    tokio::task::yield_now().await;
                }
                running.set(running.get() - 1);
            };
            futures::future::join_all((0..chunks).map(|_| chunk())).await;
            assert_eq!(most.get(), expected, "{chunks} chunks of {needed} bytes");
        }
    }
}
