//! Stops a delivery before its lease can expire. The log rejects a stale attempt's report, but a destination bucket would
//! accept its write, even over the file of a later render.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// The time until which this node's leases are certain.
#[derive(Debug, Clone)]
pub(super) struct Fence(watch::Sender<Instant>);

impl Fence {
    pub(super) fn new() -> Self {
        Self(watch::Sender::new(Instant::now()))
    }

    /// Notes the leader's response to a poll. A quarter of the `lease` is left for a request in flight, and for a deposed
    /// leader to notice.
    pub(super) fn renew(&self, sent: Instant, lease: Duration) {
        let renewed = sent + lease * 3 / 4;
        self.0.send_modify(|end| *end = renewed.max(*end));
    }

    /// The output of `work`, or `None` once the leases are in doubt.
    pub(super) async fn guard<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut work = pin!(work);
        loop {
            let end = *self.0.borrow();
            if Instant::now() >= end {
                return None;
            }
            let mut timer = pin!(sleep_until(end));
            let until_end = poll_fn(|context| {
                // A process that was paused can get here before its timers fire.
                if Instant::now() >= end || timer.as_mut().poll(context).is_ready() {
                    return Poll::Ready(None);
                }
                work.as_mut().poll(context).map(Some)
            });
            if let Some(output) = until_end.await {
                return Some(output);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;

    const LEASE: Duration = Duration::from_secs(20);

    #[tokio::test(start_paused = true)]
    async fn work_continues_for_three_quarters_of_a_lease_after_the_last_poll_was_sent() {
        for (seconds, expected) in [(24, Some(())), (26, None)] {
            let fence = Fence::new();
            let start = Instant::now();
            fence.renew(start, LEASE);
            let polls = async {
                sleep(Duration::from_secs(14)).await;
                fence.renew(start + Duration::from_secs(10), LEASE);
                // Responses can overtake each other.
                fence.renew(start + Duration::from_secs(1), LEASE);
            };
            let work = fence.guard(sleep(Duration::from_secs(seconds)));
            assert_eq!(tokio::join!(work, polls).0, expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn work_that_is_due_after_a_pause_of_the_process_does_not_run() {
        let fence = Fence::new();
        fence.renew(Instant::now(), LEASE);
        let work = fence.guard(sleep(Duration::from_secs(1)));
        assert_eq!(tokio::join!(work, tokio::time::advance(LEASE)).0, None);
    }
}
