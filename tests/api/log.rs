//! The log of a test's edge.

use std::collections::HashSet;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, mpsc};
use std::thread::ThreadId;
use std::time::Duration;

use actors::ports::{Clock, Coordinator, Leadership, ProposeError, ReadError};
use cluster::State;
use cluster::command::{Command, Outcome, Stamped};
use cluster::model::{Level, LogIndex};
use framelane_composition::steps;
use framelane_composition::time::MediaTime;
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::{oneshot, watch};

use super::world::StillClock;

/// A log of one: what is proposed is applied after whatever can run before it has run.
#[derive(Clone)]
pub(crate) struct Log {
    state: Arc<Mutex<Arc<State>>>,
    applied: watch::Sender<LogIndex>,
    leadership: watch::Sender<Leadership>,
    clock: Arc<StillClock>,
    /// What proposals come to instead of being applied.
    pub(crate) fault: Arc<Mutex<Option<ProposeError>>>,
    /// What is committed, but not known here before the next read that waits for the latest state.
    pub(crate) coming: Arc<Mutex<Vec<Command>>>,
    /// Whether the latest state cannot be known.
    pub(crate) is_cut_off: Arc<AtomicBool>,
    /// How long a commit takes, in milliseconds.
    pub(crate) delay: Arc<AtomicU64>,
    /// The threads that applied state was read on.
    pub(crate) readers: Arc<Mutex<HashSet<ThreadId>>>,
    trap: Arc<Mutex<Option<Trap>>>,
    slow_pass: Arc<Mutex<Option<oneshot::Sender<SlowPass>>>>,
}

/// Blocks the next thread but the test's that reads applied state.
struct Trap {
    test: ThreadId,
    caught: oneshot::Sender<mpsc::Sender<()>>,
}

/// A pass that runs until it is stopped, or until this is dropped. Awaiting it waits for the stop.
pub(crate) type SlowPass = oneshot::Receiver<()>;

impl Log {
    pub(crate) fn new(clock: Arc<StillClock>) -> Self {
        Self {
            clock,
            state: Arc::new(Mutex::new(Arc::new(newest()))),
            applied: watch::channel(LogIndex(0)).0,
            leadership: watch::channel(Leadership::Leader { term: 1 }).0,
            fault: Arc::default(),
            coming: Arc::default(),
            is_cut_off: Arc::default(),
            delay: Arc::default(),
            readers: Arc::default(),
            trap: Arc::default(),
            slow_pass: Arc::default(),
        }
    }

    /// Waits until a job on a pool reads applied state, and blocks it until the result is dropped.
    pub(crate) async fn block_next_job(&self) -> mpsc::Sender<()> {
        let (caught, release) = oneshot::channel();
        let test = std::thread::current().id();
        *self.trap.lock().expect("no test panics in here") = Some(Trap { test, caught });
        release.await.expect("the log exists")
    }

    /// Adds a slow pass to the next job on a pool that reads applied state. The result arrives when that pass starts.
    pub(crate) fn slow_down_next_job(&self) -> oneshot::Receiver<SlowPass> {
        let (started, start) = oneshot::channel();
        *self.slow_pass.lock().expect("no test panics in here") = Some(started);
        start
    }

    fn run_slow_pass(&self) {
        let mut armed = self.slow_pass.lock().expect("no test panics in here");
        let Some(started) = armed.take_if(|_| steps::is_abandonable()) else {
            return;
        };
        drop(armed);
        let (running, pass) = oneshot::channel();
        drop(started.send(pass));
        // Like a real pass, it only calls a shared helper.
        while !running.is_closed() {
            std::hint::black_box(MediaTime::new(1, 3));
        }
    }

    /// Takes over what another log has made.
    pub(crate) fn restore(&self, state: &Arc<State>) {
        *self.state.lock().expect("no test panics in here") = Arc::clone(state);
        self.applied.send_replace(state.applied);
    }

    /// Applies `command`.
    pub(crate) fn apply(&self, command: Command) -> Outcome {
        let mut shared = self.state.lock().expect("no test panics in here");
        let mut state = State::clone(&shared);
        let index = LogIndex(state.applied.0 + 1);
        let outcome = state.apply(
            index,
            Stamped {
                at: self.clock.log_time(),
                ran: Some(self.clock.ran()),
                command,
            },
        );
        *shared = Arc::new(state);
        self.applied.send_replace(index);
        outcome
    }
}

/// An empty state of the newest level.
fn newest() -> State {
    let mut state = State::default();
    state.level = Level::NEWEST;
    state
}

impl Coordinator for Log {
    fn propose(&self, command: Command) -> BoxFuture<'static, Result<Outcome, ProposeError>> {
        let log = self.clone();
        async move {
            // As a real commit does: requests that come meanwhile do not see it yet.
            match log.delay.load(Ordering::SeqCst) {
                0 => tokio::task::yield_now().await,
                delay => tokio::time::sleep(Duration::from_millis(delay)).await,
            }
            let fault = *log.fault.lock().expect("no test panics in here");
            fault.map_or_else(|| Ok(log.apply(command)), Err)
        }
        .boxed()
    }

    fn state(&self) -> Arc<State> {
        self.run_slow_pass();
        let reader = std::thread::current().id();
        let trap = self
            .trap
            .lock()
            .expect("no test panics in here")
            .take_if(|trap| trap.test != reader);
        if let Some(trap) = trap {
            let (release, released) = mpsc::channel();
            drop(trap.caught.send(release));
            let _ = released.recv();
        }
        let mut readers = self.readers.lock().expect("no test panics in here");
        readers.insert(reader);
        self.state.lock().expect("no test panics in here").clone()
    }

    fn applied(&self) -> watch::Receiver<LogIndex> {
        self.applied.subscribe()
    }

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }

    fn catch_up(&self) -> BoxFuture<'static, Result<(), ReadError>> {
        let log = self.clone();
        async move {
            if log.is_cut_off.load(Ordering::SeqCst) {
                return Err(ReadError::NoLeader);
            }
            let coming = std::mem::take(&mut *log.coming.lock().expect("no test panics in here"));
            for command in coming {
                log.apply(command);
            }
            Ok(())
        }
        .boxed()
    }
}
