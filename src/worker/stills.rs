//! The decoded images that a worker caches between runs, for the segments of a render, the rows of a batch and previews.

use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::time::Duration;
use std::{io, thread};

use crate::child::release_free_memory;
use crate::render::StillCache;

/// The longest time for which an unused image stays in memory. A purge relies on it.
pub(super) const MAX_IDLE: Duration = Duration::from_secs(60);

/// The images of the latest workspace.
#[derive(Debug, Default)]
pub(super) struct WorkspaceStills {
    pub(super) cache: StillCache,
    workspace: String,
}

impl WorkspaceStills {
    /// Evicts the images of any other workspace.
    pub(super) fn switch_to(&mut self, workspace: String) {
        if self.workspace != workspace {
            self.cache.clear();
            self.workspace = workspace;
        }
    }

    /// Evicts unused images within `max_idle`, whether the worker is busy or idle, until the result is dropped.
    pub(super) fn start_expiry(&self, max_idle: Duration) -> io::Result<Sender<()>> {
        let interval = max_idle / 12;
        let cache = self.cache.clone();
        let (guard, dropped) = mpsc::channel();
        thread::Builder::new()
            .name("stills".to_owned())
            .spawn(move || {
                while dropped.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
                    if cache.expire(max_idle - interval) {
                        release_free_memory();
                    }
                }
            })?;
        Ok(guard)
    }
}
