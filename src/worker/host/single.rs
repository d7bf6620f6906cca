//! A worker process beside those of the slots: it carries out one order at a time, for whoever waits for the answer.
//! It stays warm for a while, because starting it, its fonts and its compositor takes longer than a frame.

use std::io::{self, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use actors::WorkerCommand;
use actors::protocol::{
    FromWorker, ProtocolError, SLOT_VARIABLE, ToWorker, read_reply, write_message,
};
use cluster::model::Failure;
use tokio::sync::{oneshot, watch};

use super::turns::Contention;
use crate::{failure, program};

/// How long it is kept without an order.
const IDLE: Duration = Duration::from_secs(300);

/// The descriptions of an order's outputs.
type Answer = Result<Vec<Vec<u8>>, Failure>;

/// An order and who waits for its outputs.
struct Job {
    order: Vec<u8>,
    contention: Contention,
    answer: oneshot::Sender<Answer>,
    unfinished: watch::Receiver<()>,
}

/// The way to the process.
#[derive(Debug)]
pub(super) struct SingleWorker {
    jobs: Sender<Job>,
    /// Each unfinished order holds a receiver.
    unfinished: watch::Sender<()>,
    running: Running,
}

/// The process, where it can be killed from outside.
#[derive(Debug, Clone, Default)]
struct Running(Arc<Mutex<Option<Child>>>);

impl SingleWorker {
    /// One that works in the directories of `slot`; its process starts with the first order.
    ///
    /// # Errors
    /// When no thread can be started.
    pub(super) fn new(command: WorkerCommand, slot: usize) -> io::Result<Self> {
        let (jobs, inbox) = mpsc::channel();
        let running = Running::default();
        let thread = Thread {
            command,
            slot,
            running: running.clone(),
            pipes: None,
        };
        // The process dies with the thread that started it.
        thread::Builder::new()
            .name("preview".to_owned())
            .spawn(move || thread.serve(&inbox))?;
        Ok(Self {
            jobs,
            unfinished: watch::Sender::new(()),
            running,
        })
    }

    /// Waits until no order is in progress. One whose caller has gone still finishes its current frame.
    pub(super) async fn idle(&self) {
        self.unfinished.closed().await;
    }

    /// Carries out one order within `limit`; a process that takes longer is killed. Under `contention`, it stops after
    /// the current output.
    ///
    /// # Errors
    /// The failure that the worker reports, or that of its process.
    pub(super) async fn carry_out(
        &self,
        order: Vec<u8>,
        contention: Contention,
        limit: Duration,
    ) -> Answer {
        let (answer, outputs) = oneshot::channel();
        let gone = || failure::engine("the preview worker has exited");
        self.jobs
            .send(Job {
                order,
                contention,
                answer,
                unfinished: self.unfinished.subscribe(),
            })
            .map_err(|_| gone())?;
        match tokio::time::timeout(limit, outputs).await {
            Ok(answer) => answer.map_err(|_| gone())?,
            Err(_) => {
                self.running.kill();
                let message = format!(
                    "the preview timed out after {} s",
                    super::previews::LIMIT.as_secs()
                );
                Err(failure::passing("render_timeout", message, None))
            }
        }
    }
}

impl Running {
    fn kill(&self) {
        if let Some(mut child) = self.lock().take() {
            // It may have ended by itself; waiting leaves no zombie.
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    fn lock(&self) -> MutexGuard<'_, Option<Child>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What the thread works with.
struct Thread {
    command: WorkerCommand,
    slot: usize,
    running: Running,
    pipes: Option<Pipes>,
}

struct Pipes {
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
}

impl Thread {
    fn serve(mut self, inbox: &Receiver<Job>) {
        loop {
            match inbox.recv_timeout(IDLE) {
                Ok(job) => {
                    let answer = self.carry_out(job.order, || {
                        job.contention.is_contended() || job.answer.is_closed()
                    });
                    let is_reusable = match &answer {
                        Ok(Ok(_)) => true,
                        Ok(Err(failure)) => !failure.spoils_worker(),
                        Err(_) => false,
                    };
                    if !is_reusable {
                        self.end();
                    }
                    let answer =
                        answer.unwrap_or_else(|error| Err(failure::engine(error.to_string())));
                    drop(job.unfinished);
                    // Whoever asked may have gone.
                    let _ = job.answer.send(answer);
                }
                Err(RecvTimeoutError::Timeout) => self.end(),
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        self.end();
    }

    fn end(&mut self) {
        self.pipes = None;
        self.running.kill();
    }

    fn carry_out(
        &mut self,
        order: Vec<u8>,
        must_yield: impl Fn() -> bool,
    ) -> Result<Answer, ProtocolError> {
        let mut pipes = match self.pipes.take() {
            Some(pipes) => pipes,
            None => self.start()?,
        };
        write_message(&mut pipes.stdin, &ToWorker::RunGated { order })?;
        let mut outputs = Vec::new();
        let ended = || io::Error::new(io::ErrorKind::UnexpectedEof, "the worker has exited");
        let answer = loop {
            match read_reply(&mut pipes.stdout)?.ok_or_else(ended)? {
                FromWorker::Output { body, output } => {
                    outputs.push(body);
                    crate::telemetry::metrics::preview_frame();
                    let output = output.saturating_add(1);
                    let next = if must_yield() {
                        ToWorker::StopBefore { output }
                    } else {
                        ToWorker::Proceed { output }
                    };
                    write_message(&mut pipes.stdin, &next)?;
                }
                FromWorker::Failed { failure, .. } => break Err(failure),
                FromWorker::Finished => break Ok(outputs),
                FromWorker::Ready { .. } | FromWorker::Progress { .. } => {}
            }
        };
        self.pipes = Some(pipes);
        Ok(answer)
    }

    fn start(&self) -> io::Result<Pipes> {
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
        *self.running.lock() = Some(child);
        if let Some(stderr) = stderr {
            let slot = self.slot;
            thread::Builder::new()
                .name("preview-err".to_owned())
                .spawn(move || actors::forward_worker_log(stderr, slot, pid, || None, |_| {}))?;
        }
        let (stdin, stdout) = pipes.ok_or_else(|| io::Error::other("the worker has no pipes"))?;
        Ok(Pipes {
            stdin,
            stdout: BufReader::new(stdout),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::turns::Turns;
    use super::*;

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
            let mut replies = tempfile::NamedTempFile::new().unwrap();
            let failed = FromWorker::Failed {
                output: 0,
                failure: failure.clone(),
            };
            write_message(&mut replies, &failed).unwrap();
            write_message(&mut replies, &FromWorker::Finished).unwrap();
            let command = WorkerCommand {
                program: "/bin/sh".into(),
                args: vec![
                    "-c".to_owned(),
                    format!("cat {}; cat >/dev/null", replies.path().display()),
                ],
                envs: crate::settings::inherited_variables(),
            };
            let worker = SingleWorker::new(command, 0).unwrap();
            let turns = Turns::default();
            for is_first in [true, false] {
                let (_turn, contention) = turns.worker().await;
                let answer = worker.carry_out(Vec::new(), contention, IDLE).await;
                let expected = (is_first || is_replaced).then_some(&failure);
                assert_eq!(answer.as_ref().err(), expected, "{failure:?}");
            }
        }
    }
}
