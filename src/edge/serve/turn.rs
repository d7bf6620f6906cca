//! Whose turn it is on a connection: between two requests only hyper itself writes, and what
//! it writes then is an error that none of our handlers has seen.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use axum::body::Body;

use crate::held_body::HeldBody;

/// No request is being answered.
const IDLE: u8 = 0;
/// The router has a request, or its answer is being read.
const ANSWERING: u8 = 1;
/// The answer has ended; some of it may not have been sent.
const ANSWERED: u8 = 2;

/// The state of one connection, shared by its two ends: the service and the socket.
#[derive(Debug, Default)]
pub(super) struct Turn(AtomicU8);

/// An answer on its way. Dropping it ends the turn.
#[derive(Debug)]
pub(super) struct Answer(Arc<Turn>);

impl Turn {
    /// The router has a request.
    pub(super) fn begin(self: &Arc<Self>) -> Answer {
        self.0.store(ANSWERING, Ordering::Release);
        Answer(Arc::clone(self))
    }

    /// Everything that was written has been sent.
    pub(super) fn flushed(&self) {
        let _ = self
            .0
            .compare_exchange(ANSWERED, IDLE, Ordering::AcqRel, Ordering::Acquire);
    }

    /// No request is being answered.
    pub(super) fn is_idle(&self) -> bool {
        self.0.load(Ordering::Acquire) == IDLE
    }
}

impl Drop for Answer {
    fn drop(&mut self) {
        self.0.0.store(ANSWERED, Ordering::Release);
    }
}

impl Answer {
    /// The turn lasts as long as `body`.
    pub(super) fn over(self, body: Body) -> HeldBody<Self> {
        HeldBody::new(body, self)
    }
}
