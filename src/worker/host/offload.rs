//! Keeps a task's work off the async threads, which also serve HTTP and the actors. Between its reads and writes, a task
//! parses, validates and walks compositions and plans, at a cost that the client determines.

use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use futures::FutureExt as _;
use futures::future::BoxFuture;
use tokio::sync::Notify;
use tracing::Span;

/// Polls `work` on blocking threads, and holds none while it waits. It does not see the caller's task-local values.
pub fn offload<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> BoxFuture<'static, T> {
    drive(work.boxed()).boxed()
}

async fn drive<T: Send + 'static>(mut work: BoxFuture<'static, T>) -> T {
    let wakeup = Arc::new(Wakeup(Notify::new()));
    loop {
        let waker = Waker::from(Arc::clone(&wakeup));
        let span = Span::current();
        let poll = tokio::task::spawn_blocking(move || {
            let _entered = span.enter();
            let polled = work.poll_unpin(&mut Context::from_waker(&waker));
            (polled, work)
        });
        work = match poll.await {
            Ok((Poll::Ready(output), _)) => return output,
            Ok((Poll::Pending, pending)) => pending,
            Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            // The runtime is shutting down, and drops the caller too.
            Err(_) => return std::future::pending().await,
        };
        wakeup.0.notified().await;
    }
}

struct Wakeup(Notify);

impl Wake for Wakeup {
    fn wake(self: Arc<Self>) {
        self.0.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use cluster::model::CostMeter;
    use tokio::sync::oneshot;

    use super::*;
    use crate::host::metering::metered;

    #[tokio::test]
    async fn a_task_that_computes_leaves_the_async_thread_free() {
        let (started, start) = oneshot::channel();
        let (release, held) = std::sync::mpsc::channel::<()>();
        let task = tokio::spawn(metered(CostMeter::default(), async move {
            tokio::task::yield_now().await;
            started.send(()).unwrap();
            held.recv_timeout(Duration::from_secs(60))
        }));
        start.await.unwrap();
        release.send(()).unwrap();
        task.await.unwrap().unwrap();
    }

    #[tokio::test]
    async fn a_panic_reaches_the_caller_and_abandoned_work_is_dropped() {
        let panicked = tokio::spawn(offload::<()>(async { panic!("on purpose") }));
        assert!(panicked.await.unwrap_err().is_panic());
        let (owned, dropped) = oneshot::channel::<()>();
        let endless = offload(async move {
            let _owned = owned;
            std::future::pending::<()>().await;
        });
        assert!(endless.now_or_never().is_none());
        assert!(dropped.await.is_err());
    }
}
