//! Polls a future on other threads than the async ones, and holds none while it waits.

use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use futures::FutureExt as _;
use futures::future::BoxFuture;
use tokio::sync::Notify;

/// The output of a future, or the job again if it is pending.
pub type Polled<T> = ControlFlow<T, Job<T>>;

/// A future between two polls.
pub struct Job<T> {
    future: BoxFuture<'static, T>,
    waker: Waker,
}

impl<T> Job<T> {
    /// Polls the future once.
    pub fn poll(mut self) -> Polled<T> {
        match self
            .future
            .poll_unpin(&mut Context::from_waker(&self.waker))
        {
            Poll::Ready(output) => ControlFlow::Break(output),
            Poll::Pending => ControlFlow::Continue(self),
        }
    }
}

impl<T> fmt::Debug for Job<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Job").finish_non_exhaustive()
    }
}

/// Tells when a future is worth polling.
#[derive(Debug)]
pub struct Wakeup(Notify);

impl Wakeup {
    /// Waits for that.
    pub async fn wait(&self) {
        self.0.notified().await;
    }
}

impl Wake for Wakeup {
    fn wake(self: Arc<Self>) {
        self.0.notify_one();
    }
}

/// Awaits `future`. For each poll, `run` waits for the wakeup, and then polls the job on a thread of its choice.
///
/// # Errors
/// The first error of `run`.
pub async fn drive<T, E, R: Future<Output = Result<Polled<T>, E>>>(
    future: BoxFuture<'static, T>,
    run: impl Fn(Arc<Wakeup>, Job<T>) -> R,
) -> Result<T, E> {
    let wakeup = Arc::new(Wakeup(Notify::new()));
    wakeup.0.notify_one();
    let waker = Waker::from(Arc::clone(&wakeup));
    let mut job = Job { future, waker };
    loop {
        match run(Arc::clone(&wakeup), job).await? {
            ControlFlow::Break(output) => return Ok(output),
            ControlFlow::Continue(pending) => job = pending,
        }
    }
}
