//! What a worker caches between runs, for the segments of a render, the rows of a batch and previews.

use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::time::Duration;
use std::{io, thread};

use crate::child::release_free_memory;
use crate::render::StillCache;
use crate::segment::DecoderCache;
use crate::timeline::LayoutCache;

/// The longest time for which an unused entry stays in memory. A purge relies on it.
pub(super) const MAX_IDLE: Duration = Duration::from_secs(60);

/// Handles to the caches, which hold the data of the latest workspace only.
#[derive(Debug, Clone, Default)]
pub(super) struct WorkspaceCaches {
    pub(super) stills: StillCache,
    pub(super) decoders: DecoderCache,
    pub(super) layouts: LayoutCache,
    workspace: String,
}

impl WorkspaceCaches {
    /// Evicts the data of any other workspace.
    pub(super) fn switch_to(&mut self, workspace: String) {
        if self.workspace != workspace {
            self.clear();
            self.workspace = workspace;
        }
    }

    pub(super) fn clear(&self) {
        self.expire(Duration::ZERO);
    }

    /// Evicts what has not been used for `max_idle`. Returns whether there was any.
    fn expire(&self, max_idle: Duration) -> bool {
        self.stills.expire(max_idle)
            | self.decoders.expire(max_idle)
            | self.layouts.expire(max_idle)
    }

    /// Evicts unused entries within `max_idle`, whether the worker is busy or idle, until the result is dropped.
    pub(super) fn start_expiry(&self, max_idle: Duration) -> io::Result<Sender<()>> {
        let interval = max_idle / 12;
        let caches = self.clone();
        let (guard, dropped) = mpsc::channel();
        thread::Builder::new()
            .name("expiry".to_owned())
            .spawn(move || {
                while dropped.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
                    if caches.expire(max_idle - interval) {
                        release_free_memory();
                    }
                }
            })?;
        Ok(guard)
    }
}
