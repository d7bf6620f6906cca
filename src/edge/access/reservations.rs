//! What requests are about to add to applied state. It counts from the check of a limit until
//! applied state has it, so that of many requests at once no more are admitted than one after the
//! other.
//!
//! Limits of a workspace are checked in its turn ([`Edge::in_turn`]): nothing else of it is
//! reserved between a look at the reservations and the next one. Who checks reads reservations
//! first and applied state after that: what is no longer reserved by then is in the state.
//!
//! [`Edge::in_turn`]: crate::context::Edge::in_turn

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// What is reserved, by the ULID of what is to be made.
#[derive(Debug)]
pub(crate) struct Reservations<T>(Mutex<BTreeMap<u128, T>>);

/// A reservation. Dropping it ends it; by then applied state has what it was for, or that was not
/// made.
#[derive(Debug)]
pub(crate) struct Reserved<T> {
    id: u128,
    reservations: Arc<Reservations<T>>,
}

impl<T: Clone> Reservations<T> {
    /// None yet.
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self(Mutex::default()))
    }

    /// Those that `is_meant` selects.
    pub(super) fn select(&self, is_meant: impl Fn(&T) -> bool) -> Vec<T> {
        let all = self.lock();
        all.values()
            .filter(|reserved| is_meant(reserved))
            .cloned()
            .collect()
    }

    /// Reserves `wanted` under the id of what it is for.
    pub(super) fn add(self: &Arc<Self>, id: u128, wanted: T) -> Reserved<T> {
        self.lock().insert(id, wanted);
        Reserved {
            id,
            reservations: Arc::clone(self),
        }
    }
}

impl<T> Reservations<T> {
    // A std mutex, never held across an await.
    fn lock(&self) -> MutexGuard<'_, BTreeMap<u128, T>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T> Drop for Reserved<T> {
    fn drop(&mut self) {
        self.reservations.lock().remove(&self.id);
    }
}
