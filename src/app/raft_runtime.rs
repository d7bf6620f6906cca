//! The threads of Raft and the internal listener. No handler, actor or background loop runs on them, so none can delay a
//! heartbeat.

use std::future::{pending, poll_fn};

use anyhow::Context as _;
use futures::FutureExt as _;
use tokio::runtime::{Builder, Runtime};

/// A runtime that a task of another one can drop.
struct Owned(Option<Runtime>);

impl Drop for Owned {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

/// Awaits `start`, whose tasks, timers and sockets go to a new runtime. That lasts as long as the caller's.
pub(super) async fn isolate<T>(
    mut start: impl Future<Output = anyhow::Result<T>> + Unpin,
) -> anyhow::Result<T> {
    let runtime = Builder::new_multi_thread()
        .thread_name("raft")
        .enable_all()
        .build()
        .context("failed to start Raft's threads")?;
    let handle = runtime.handle().clone();
    let runtime = Owned(Some(runtime));
    tokio::spawn(async move {
        let _runtime = runtime;
        pending::<()>().await;
    });
    poll_fn(|context| {
        let _entered = handle.enter();
        start.poll_unpin(context)
    })
    .await
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test]
    async fn heartbeats_continue_while_the_other_runtime_is_blocked() {
        let (sender, heartbeats) = std::sync::mpsc::channel();
        let start = async {
            tokio::task::yield_now().await;
            let mut interval = tokio::time::interval(Duration::from_millis(1));
            tokio::spawn(async move { while sender.send(interval.tick().await).is_ok() {} });
            Ok(())
        };
        isolate(Box::pin(start)).await.unwrap();
        for _ in 0..3 {
            heartbeats.recv_timeout(Duration::from_secs(60)).unwrap();
        }
    }
}
