//! What an attempt owes an external service. The host and the node actor share it, so that a request that has been sent
//! is neither dropped by a drain nor left uncounted by a cancel.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cluster::model::Label;

/// The billable request of one attempt. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct Billing(Arc<Mutex<Account>>);

#[derive(Debug, Default)]
struct Account {
    usage: Option<(Label, u64)>,
    is_closed: bool,
}

impl Billing {
    /// Records a request that is about to be sent. `false`: the attempt is being stopped, and must not send it.
    #[must_use]
    pub fn charge(&self, usage: (Label, u64)) -> bool {
        let mut account = self.lock();
        if !account.is_closed {
            account.usage = Some(usage);
        }
        !account.is_closed
    }

    /// Records that the service has refused the request.
    pub fn refund(&self) {
        self.lock().usage = None;
    }

    /// Forbids further requests. Returns the usage of the one that was sent, unless it was refused.
    pub(crate) fn close(&self) -> Option<(Label, u64)> {
        let mut account = self.lock();
        account.is_closed = true;
        account.usage
    }

    fn lock(&self) -> MutexGuard<'_, Account> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// It is no part of its assignment's identity.
impl PartialEq for Billing {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Billing {}
