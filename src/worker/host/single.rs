//! A worker process beside those of the slots: it carries out one order at a time, for whoever waits for the answer.
//! It stays warm for a while, because starting it, its fonts and its compositor takes longer than a frame.

use std::io::{self, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::{Duration, Instant};

use actors::WorkerCommand;
use actors::protocol::{
    FromWorker, ProtocolError, SLOT_VARIABLE, ToWorker, read_reply, write_message,
};
use cluster::model::Failure;
use tokio::sync::oneshot;

use super::stage::Unfinished;
use super::turns::Turn;
use crate::{failure, program};

/// How long it is kept without an order.
const IDLE: Duration = Duration::from_secs(300);
/// The longest frame that is finished although its caller has gone. Killing the process for a faster one would cost
/// the next preview more than waiting: a start, and the decoders and images that it has cached.
const GRACE: Duration = Duration::from_secs(1);
/// The interval at which an order in progress is checked.
const POLL: Duration = Duration::from_millis(50);

/// The descriptions of an order's outputs.
type Answer = Result<Vec<Vec<u8>>, Failure>;

/// An order and who waits for its outputs. It holds the files and the turn while the process works, even if the caller
/// has gone, and releases them in that order.
struct Job {
    order: Vec<u8>,
    limit: Duration,
    grace: Duration,
    _files: Arc<Unfinished>,
    turn: Arc<Turn>,
    answer: oneshot::Sender<Answer>,
}

/// The way to the process.
#[derive(Debug)]
pub(super) struct SingleWorker {
    jobs: Sender<Job>,
    grace: Duration,
}

impl SingleWorker {
    /// One that works in the directories of `slot`; its process starts with the first order.
    ///
    /// # Errors
    /// When no thread can be started.
    pub(super) fn new(command: WorkerCommand, slot: usize) -> io::Result<Self> {
        let (jobs, inbox) = mpsc::channel();
        let thread = Thread {
            command,
            slot,
            process: None,
        };
        // The process dies with the thread that started it.
        thread::Builder::new()
            .name("preview".to_owned())
            .spawn(move || thread.serve(&inbox))?;
        Ok(Self { jobs, grace: GRACE })
    }

    /// Carries out one order within `limit`; a process that takes longer is killed. If another workspace waits, it stops
    /// after the current output. So it does if this future is dropped, unless that output outlasts [`GRACE`]: the
    /// process is then killed.
    ///
    /// # Errors
    /// The failure that the worker reports, or that of its process.
    pub(super) async fn carry_out(
        &self,
        order: Vec<u8>,
        files: &Arc<Unfinished>,
        turn: &Arc<Turn>,
        limit: Duration,
    ) -> Answer {
        let (answer, outputs) = oneshot::channel();
        let gone = || failure::engine("the preview worker has exited");
        self.jobs
            .send(Job {
                order,
                limit,
                grace: self.grace,
                _files: Arc::clone(files),
                turn: Arc::clone(turn),
                answer,
            })
            .map_err(|_| gone())?;
        outputs.await.map_err(|_| gone())?
    }
}

/// What the thread works with.
struct Thread {
    command: WorkerCommand,
    slot: usize,
    process: Option<Process>,
}

struct Process {
    child: KilledOnDrop,
    pipes: Pipes,
}

struct KilledOnDrop(Child);

impl Drop for KilledOnDrop {
    fn drop(&mut self) {
        // It may have ended by itself; waiting leaves no zombie.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

struct Pipes {
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
}

impl Pipes {
    /// Sends an order and reads its outputs. `frame_starts` gets the time at which the process starts each.
    fn exchange(
        &mut self,
        order: Vec<u8>,
        must_yield: impl Fn() -> bool,
        frame_starts: &Sender<Instant>,
    ) -> Result<Answer, ProtocolError> {
        write_message(&mut self.stdin, &ToWorker::RunGated { order })?;
        let mut outputs = Vec::new();
        let ended = || io::Error::new(io::ErrorKind::UnexpectedEof, "the worker has exited");
        loop {
            match read_reply(&mut self.stdout)?.ok_or_else(ended)? {
                FromWorker::Output { body, output } => {
                    outputs.push(body);
                    crate::telemetry::metrics::preview_frame();
                    let output = output.saturating_add(1);
                    let next = if must_yield() {
                        ToWorker::StopBefore { output }
                    } else {
                        ToWorker::Proceed { output }
                    };
                    write_message(&mut self.stdin, &next)?;
                }
                FromWorker::Failed { failure, .. } => return Ok(Err(failure)),
                FromWorker::Finished => return Ok(Ok(outputs)),
                FromWorker::Progress { .. } => continue,
                FromWorker::Ready { .. } => {}
            }
            // The receiver outlives the exchange.
            let _ = frame_starts.send(Instant::now());
        }
    }
}

impl Job {
    /// Releases the files and the turn, and returns the way to the caller.
    fn finish(self) -> oneshot::Sender<Answer> {
        self.answer
    }

    /// Waits for the end of the exchange, which closes `frame_starts`. `frame_start` is `None` while the process
    /// starts: killing it then would only repeat the start.
    ///
    /// # Errors
    /// The reason to kill the process.
    fn supervise(
        &self,
        mut frame_start: Option<Instant>,
        frame_starts: &Receiver<Instant>,
    ) -> Result<(), Failure> {
        let start = Instant::now();
        loop {
            match frame_starts.recv_timeout(POLL) {
                Ok(time) => frame_start = Some(time),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return Ok(()),
            }
            if start.elapsed() >= self.limit {
                let message = format!(
                    "the preview timed out after {} s",
                    super::previews::LIMIT.as_secs()
                );
                return Err(failure::passing("render_timeout", message, None));
            }
            let is_slow = frame_start.is_some_and(|time| time.elapsed() >= self.grace);
            if is_slow && self.answer.is_closed() {
                tracing::debug!("killing the preview worker, whose frame was abandoned");
                return Err(failure::engine("the preview was abandoned"));
            }
        }
    }
}

impl Thread {
    fn serve(mut self, inbox: &Receiver<Job>) {
        loop {
            match inbox.recv_timeout(IDLE) {
                Ok(mut job) => {
                    let answer = self
                        .carry_out(&mut job)
                        .unwrap_or_else(|error| Err(failure::engine(error.to_string())));
                    // Whoever asked may have gone.
                    let _ = job.finish().send(answer);
                }
                Err(RecvTimeoutError::Timeout) => self.process = None,
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
    }

    /// Keeps the process only if it is fit for another order.
    fn carry_out(&mut self, job: &mut Job) -> Result<Answer, ProtocolError> {
        let order = std::mem::take(&mut job.order);
        let job = &*job;
        let frame_start = self.process.is_some().then(Instant::now);
        let mut process = match self.process.take() {
            Some(process) => process,
            None => self.start()?,
        };
        let Process { child, pipes } = &mut process;
        let (sender, frame_starts) = mpsc::channel();
        let must_yield = || job.turn.is_contended() || job.answer.is_closed();
        // Reads and writes block for as long as the process hangs, so they have a thread of their own.
        let (verdict, answer) = thread::scope(|scope| {
            let exchange = thread::Builder::new()
                .name("preview-io".to_owned())
                .spawn_scoped(scope, move || pipes.exchange(order, must_yield, &sender))?;
            let verdict = job.supervise(frame_start, &frame_starts);
            if verdict.is_err() {
                // It may have ended by itself.
                let _ = child.0.kill();
            }
            let answer = exchange.join();
            answer
                .map(|answer| (verdict, answer))
                .map_err(|_| io::Error::other("the exchange with the worker panicked"))
        })?;
        if let Err(reason) = verdict {
            return Ok(Err(reason));
        }
        let answer = answer?;
        if !answer.as_ref().is_err_and(Failure::spoils_worker) {
            self.process = Some(process);
        }
        Ok(answer)
    }

    fn start(&self) -> io::Result<Process> {
        let mut child = Command::new(&self.command.program)
            .arg0(program::NAME)
            .args(&self.command.args)
            .env_clear()
            .env(SLOT_VARIABLE, self.slot.to_string())
            .envs(self.command.envs.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let stderr = child.stderr.take();
        let pid = child.id();
        let child = KilledOnDrop(child);
        if let Some(stderr) = stderr {
            let slot = self.slot;
            thread::Builder::new()
                .name("preview-err".to_owned())
                .spawn(move || actors::forward_worker_log(stderr, slot, pid, || None, |_| {}))?;
        }
        let (stdin, stdout) = pipes.ok_or_else(|| io::Error::other("the worker has no pipes"))?;
        let pipes = Pipes {
            stdin,
            stdout: BufReader::new(stdout),
        };
        Ok(Process { child, pipes })
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::pin::pin;

    use actors::protocol::VERSION;
    use futures::{FutureExt as _, poll};
    use tempfile::TempDir;

    use super::super::turns::Turns;
    use super::*;

    /// A worker whose processes run a shell script in a directory of their own.
    struct Scripted {
        worker: SingleWorker,
        turns: Turns,
        home: TempDir,
    }

    impl Scripted {
        /// The files `ready` and `finished` hold these replies. Each process first adds a line to `starts`.
        fn new(script: &str) -> Self {
            let home = tempfile::tempdir().unwrap();
            let directory = home.path().display();
            let command = WorkerCommand {
                program: "/bin/sh".into(),
                args: vec![
                    "-c".to_owned(),
                    format!("cd {directory}; echo >>starts; {script}; exec sleep 600"),
                ],
                envs: crate::settings::inherited_variables(),
            };
            let scripted = Self {
                worker: SingleWorker::new(command, 0).unwrap(),
                turns: Turns::default(),
                home,
            };
            scripted.store("ready", &FromWorker::Ready { version: VERSION });
            scripted.store("finished", &FromWorker::Finished);
            scripted
        }

        fn file(&self, name: &str) -> PathBuf {
            self.home.path().join(name)
        }

        fn store(&self, name: &str, reply: &FromWorker) {
            let mut file = std::fs::File::create(self.file(name)).unwrap();
            write_message(&mut file, reply).unwrap();
        }

        fn starts(&self) -> u64 {
            self.file("starts").metadata().unwrap().len()
        }

        async fn order(&self, limit: Duration) -> Answer {
            let turn = self.turns.worker().await;
            let files = Arc::new(Unfinished(None));
            let answer = self.worker.carry_out(Vec::new(), &files, &turn, limit);
            answer.await
        }

        /// Sends an order, and hangs up. Returns the files of that order.
        async fn abandon(&self, limit: Duration) -> Arc<Unfinished> {
            let turn = self.turns.worker().await;
            let files = Arc::new(Unfinished(None));
            let answer = self.worker.carry_out(Vec::new(), &files, &turn, limit);
            assert!(answer.now_or_never().is_none());
            files
        }
    }

    const SECOND_FINISHES: &str = "[ $(wc -l <starts) = 1 ] && cat ready || cat finished";
    /// Far longer than any step takes. It only ends a test that hangs.
    const PATIENCE: Duration = Duration::from_secs(60);

    #[tokio::test]
    async fn the_worker_is_replaced_after_a_failure_of_memory_or_of_the_engine() {
        let source = |message| failure::permanent("invalid_source", message, None);
        let limit = failure::permanent("limit_exceeded", "raise render.worker_memory", None);
        let allocation = failure::of_io(&io::ErrorKind::OutOfMemory.into());
        for (failure, is_replaced) in [
            (failure::engine("the encoder failed"), true),
            (source("raise render.worker_memory"), true),
            (allocation, true),
            (source("it has no video track"), false),
            (limit, false),
        ] {
            // Each process fails its first order, and finishes its second.
            let scripted = Scripted::new("cat failed finished");
            let failed = FromWorker::Failed {
                output: 0,
                failure: failure.clone(),
            };
            scripted.store("failed", &failed);
            for is_first in [true, false] {
                let answer = scripted.order(IDLE).await;
                let expected = (is_first || is_replaced).then_some(&failure);
                assert_eq!(answer.as_ref().err(), expected, "{failure:?}");
            }
        }
    }

    #[tokio::test]
    async fn an_abandoned_slow_frame_is_killed_and_the_next_order_gets_a_new_process() {
        let mut scripted = Scripted::new(SECOND_FINISHES);
        scripted.worker.grace = POLL * 4;
        scripted.abandon(IDLE).await;
        let next = tokio::time::timeout(PATIENCE, scripted.order(IDLE));
        assert_eq!(next.await, Ok(Ok(Vec::new())));
        assert_eq!(scripted.starts(), 2);
    }

    #[tokio::test]
    async fn an_abandoned_fast_frame_or_start_keeps_its_process_files_and_turn() {
        for (first, grace) in [("cat ready", IDLE), ("true", Duration::ZERO)] {
            let wait = "until [ -e go ]; do sleep 0.01; done";
            let mut scripted = Scripted::new(&format!("{first}; {wait}; cat finished finished"));
            scripted.worker.grace = grace;
            let files = scripted.abandon(IDLE).await;
            let mut next = pin!(scripted.order(IDLE));
            assert!(poll!(&mut next).is_pending());
            tokio::time::sleep(POLL * 4).await;
            assert_eq!(Arc::strong_count(&files), 2, "{first}");
            std::fs::write(scripted.file("go"), "").unwrap();
            assert_eq!(next.await, Ok(Vec::new()));
            assert_eq!(Arc::strong_count(&files), 1);
            assert_eq!(scripted.starts(), 1, "{first}");
        }
    }

    #[tokio::test]
    async fn a_slow_frame_that_is_awaited_gets_its_whole_limit_from_its_turn() {
        let mut scripted = Scripted::new("cat ready");
        scripted.worker.grace = Duration::ZERO;
        let limit = POLL * 4;
        let start = Instant::now();
        let (first, second) = tokio::join!(scripted.order(limit), scripted.order(limit));
        assert!(start.elapsed() >= 2 * limit);
        for answer in [first, second] {
            assert_eq!(answer.unwrap_err().code, "render_timeout");
        }
    }

    #[tokio::test]
    async fn an_abandoned_order_whose_process_never_starts_ends_at_its_limit() {
        let scripted = Scripted::new("true");
        scripted.abandon(POLL).await;
        let turn = tokio::time::timeout(PATIENCE, scripted.turns.worker());
        assert!(turn.await.is_ok());
    }
}
