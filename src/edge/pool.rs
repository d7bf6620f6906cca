//! Threads for the work whose cost a client determines. None of it runs on an async thread, however small the request: a
//! template of 4 kB can expand to seconds of validation. A workspace has one job at a time in each pool.
//!
//! A job that validates or lays out stops when its caller has left, and at its pool's limit of [`steps`].

use std::any::Any;
use std::pin::Pin;
use std::sync::Arc;

use actors::offload::{Job, Wakeup, drive};
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use futures::TryFutureExt as _;
use futures::future::BoxFuture;
use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;
use tracing::{Instrument as _, Span};

use super::access;
use super::context::Edge;
use super::error::ApiError;
use super::shares::Shares;
use super::{step_limit, steps};

/// More than a small machine has cores, so that the kernel interleaves a short job with the long ones of other workspaces.
const MIN_THREADS: usize = 4;

/// A result of any type. Generic work would compile tokio's tasks and channels again for every caller.
type Erased = Box<dyn Any + Send>;

fn erase<T: Send + 'static>(result: T) -> Erased {
    Box::new(result)
}

fn restore<T: 'static>(result: Erased) -> T {
    *result.downcast().expect("it has the type that was erased")
}

/// Runs jobs, a bounded number at a time.
#[derive(Debug)]
pub(super) struct Pool {
    threads: Shares,
    /// For each job.
    max_steps: u64,
}

impl Pool {
    /// A pool without a limit of steps.
    pub(super) fn new() -> Self {
        Self::with_limit(u64::MAX)
    }

    pub(super) fn with_limit(max_steps: u64) -> Self {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        Self {
            threads: Shares::new(1, MIN_THREADS.max(cores / 2)),
            max_steps,
        }
    }

    /// Runs `work` after the earlier jobs of `workspace`, until the caller leaves.
    ///
    /// # Errors
    /// 422 when it exceeded the limit of steps, and 500 when it panicked.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        workspace: &str,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        let work = Box::new(move || erase(work()));
        self.run_erased(workspace, work).await.map(restore)
    }

    async fn run_erased(
        &self,
        workspace: &str,
        work: Box<dyn FnOnce() -> Erased + Send>,
    ) -> Result<Erased, ApiError> {
        let left = CancellationToken::new();
        let _caller = left.clone().drop_guard();
        let max_steps = self.max_steps;
        let job = move || {
            let work = || step_limit::within(max_steps, work);
            steps::abandonable(move || left.is_cancelled(), work)
        };
        let result = self.submit(workspace, None, job).await;
        let result = result.map_err(|error| ApiError::unexpected("process a request", error))?;
        let result = result.expect("a job is abandoned only once this future is dropped");
        result.map_err(|exceeded| ApiError::validation(vec![exceeded]))
    }

    /// The same without a limit, for a request that was already accepted.
    ///
    /// # Errors
    /// 500 when it panicked.
    pub(super) async fn run_accepted<T: Send + 'static>(
        &self,
        workspace: &str,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        self.run(workspace, move || steps::unlimited(work)).await
    }

    /// Awaits `future`, each poll of which is a job. It holds no thread while it waits.
    ///
    /// # Errors
    /// 500 when it panicked.
    pub(super) async fn drive<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
        &self,
        workspace: &str,
        future: Pin<Box<F>>,
    ) -> Result<T, ApiError> {
        let run = |wakeup, job: Job<T>| self.submit(workspace, Some(wakeup), move || job.poll());
        let result = drive(future, run).await;
        result.map_err(|error| ApiError::unexpected("process a request", error))
    }

    /// A task of its own waits for the thread: the caller may be part of a response that its client has stopped reading.
    fn submit<T: Send + 'static>(
        &self,
        workspace: &str,
        after: Option<Arc<Wakeup>>,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> oneshot::Receiver<T> {
        let thread = self.threads.take(workspace, 1);
        let turn = async move {
            if let Some(wakeup) = after {
                wakeup.wait().await;
            }
            thread.await
        };
        let span = Span::current();
        let (mut sender, receiver) = oneshot::channel::<T>();
        tokio::spawn(async move {
            let thread = tokio::select! {
                thread = turn => Some(thread),
                () = sender.closed() => None,
            };
            // Abandoned work is dropped there too, because it may own large values.
            tokio::task::spawn_blocking(move || {
                let _thread = thread;
                if !sender.is_closed() {
                    drop(sender.send(span.in_scope(work)));
                }
            });
        });
        receiver
    }
}

/// Runs a whole handler off the async threads. For those that walk, serialise or drop large values between their jobs.
pub(super) async fn offload(
    State(edge): State<Edge>,
    request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let (parts, body) = request.into_parts();
    let client = access::client(&edge, &parts);
    let handler = next.run(Request::from_parts(parts, body));
    match client {
        Ok(client) => edge.reads.drive(&client.workspace, Box::pin(handler)).await,
        // The handler rejects it.
        Err(_) => Ok(handler.await),
    }
}

/// Runs a part of a streamed response in a task of its own, so that a client that stops reading cannot suspend it while it
/// holds memory or a lock.
pub(super) fn detached<T: Send + 'static>(
    work: impl Future<Output = Result<T, ApiError>> + Send + 'static,
) -> impl Future<Output = Result<T, ApiError>> + Send {
    let work: BoxFuture<'static, _> = Box::pin(work.map_ok(erase));
    let task = AbortOnDropHandle::new(tokio::spawn(work.in_current_span()));
    async move {
        let result = task.await;
        let result = result.map_err(|error| ApiError::unexpected("process a request", error))?;
        result.map(restore)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::thread;
    use std::time::Duration;

    use futures::{FutureExt as _, poll};
    use tokio::time::timeout;

    use super::*;

    const LIMIT: Duration = Duration::from_secs(60);

    /// Starts a job that runs until the result is dropped.
    async fn occupy(pool: &Pool, workspace: &str) -> mpsc::Sender<()> {
        let (release, held) = mpsc::channel::<()>();
        let (started, start) = oneshot::channel();
        let _result = pool.submit(workspace, None, move || (started.send(()), held.recv()));
        timeout(LIMIT, start).await.unwrap().unwrap();
        release
    }

    #[tokio::test]
    async fn one_workspace_has_one_job_at_a_time_and_others_their_own() {
        let pool = Pool::new();
        let first = occupy(&pool, "a").await;
        let _others = [occupy(&pool, "b").await, occupy(&pool, "c").await];
        let mut second = pool.run("a", || ()).boxed();
        assert!(poll!(&mut second).is_pending());
        let other = timeout(LIMIT, pool.run("d", || 7)).await;
        assert_eq!(other.unwrap().unwrap(), 7);
        assert!(poll!(&mut second).is_pending());
        drop(first);
        second.await.unwrap();
    }

    #[tokio::test]
    async fn an_abandoned_job_never_runs_and_a_stalled_caller_holds_no_thread() {
        let pool = Pool::new();
        let first = occupy(&pool, "a").await;
        let (ran, has_run) = oneshot::channel();
        assert!(pool.run("a", move || ran.send(())).now_or_never().is_none());
        let mut stalled = pool.run("a", || ()).boxed();
        assert!(poll!(&mut stalled).is_pending());
        drop(first);
        timeout(LIMIT, pool.run("a", || ())).await.unwrap().unwrap();
        assert!(has_run.await.is_err());
    }

    #[tokio::test]
    async fn a_driven_future_runs_on_the_pool_and_may_await_it() {
        let pool = Arc::new(Pool::new());
        let inner = Arc::clone(&pool);
        let handler = async move {
            let before = thread::current().id();
            inner.run("a", || ()).await.unwrap();
            tokio::task::yield_now().await;
            [before, thread::current().id()]
        };
        let threads = timeout(LIMIT, pool.drive("a", Box::pin(handler))).await;
        assert!(!threads.unwrap().unwrap().contains(&thread::current().id()));
    }
}
