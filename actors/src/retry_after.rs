//! The delay that an origin has asked of an attempt. The host sets it, and the node actor reports it with the failure:
//! an older leader ignores it there, but would show a client anything that the failure itself held.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The delay before the next attempt. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct RetryAfter(Arc<AtomicU64>);

impl RetryAfter {
    /// Asks for a wait of `delay` instead of a failure.
    pub fn set(&self, delay: Duration) {
        let millis = u64::try_from(delay.as_millis()).unwrap_or(u64::MAX);
        self.0.store(millis, Ordering::Relaxed);
    }

    /// 0: none was asked for.
    pub fn millis(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// It is no part of its assignment's identity.
impl PartialEq for RetryAfter {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for RetryAfter {}
