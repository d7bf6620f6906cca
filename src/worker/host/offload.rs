//! Keeps a task's work off the async threads, which also serve HTTP and the actors. Between its reads and writes, a task
//! parses, validates and walks compositions and plans, at a cost that the client determines.

use std::sync::Arc;

use actors::offload::{Job, Wakeup, drive};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tracing::Span;

/// Polls `work` on blocking threads, and holds none while it waits. It does not see the caller's task-local values.
pub fn offload<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> BoxFuture<'static, T> {
    on_blocking_threads(work.boxed()).boxed()
}

async fn on_blocking_threads<T: Send + 'static>(work: BoxFuture<'static, T>) -> T {
    let run = |wakeup: Arc<Wakeup>, job: Job<T>| async move {
        wakeup.wait().await;
        let span = Span::current();
        tokio::task::spawn_blocking(move || span.in_scope(|| job.poll())).await
    };
    match drive(work, run).await {
        Ok(output) => output,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        // The runtime is shutting down, and drops the caller too.
        Err(_) => std::future::pending().await,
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
