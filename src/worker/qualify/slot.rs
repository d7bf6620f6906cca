//! A slot's worker process, driven without a node.

use std::io::{BufRead as _, BufReader};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use actors::protocol::{FromWorker, SLOT_VARIABLE, ToWorker, read_reply, write_message};
use anyhow::{Context as _, bail, ensure};

use crate::order::{self, Envelope, Made, Order};
use crate::program;

/// The default of `render.stall_timeout`.
const STALL: Duration = Duration::from_secs(60);
/// The wait for the last log lines of a worker that was killed.
const LOG_GRACE: Duration = Duration::from_secs(1);

pub(super) struct Slot {
    child: Child,
    stdin: ChildStdin,
    messages: Receiver<FromWorker>,
    log: Receiver<String>,
}

impl Slot {
    /// Starts a worker, which dies with the calling thread, and waits until it is ready.
    pub(super) fn start(index: usize, environment: &[(String, String)]) -> anyhow::Result<Self> {
        let mut child = Command::new(program::OWN)
            .arg0(program::NAME)
            .arg("worker")
            .env_clear()
            .env(SLOT_VARIABLE, index.to_string())
            .envs(environment.iter().cloned())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        let stdin = child.stdin.take().context("the worker has no stdin")?;
        let mut stdout = BufReader::new(child.stdout.take().context("the worker has no stdout")?);
        let stderr = BufReader::new(child.stderr.take().context("the worker has no stderr")?);
        let (sender, messages) = mpsc::channel();
        thread::Builder::new().spawn(move || {
            std::iter::from_fn(|| read_reply(&mut stdout).ok()?)
                .all(|message| sender.send(message).is_ok())
        })?;
        let (sender, log) = mpsc::channel();
        thread::Builder::new().spawn(move || {
            let mut lines = stderr.split(b'\n').map_while(Result::ok);
            lines.all(|line| {
                sender
                    .send(String::from_utf8_lossy(&line).into_owned())
                    .is_ok()
            })
        })?;
        let mut slot = Self {
            child,
            stdin,
            messages,
            log,
        };
        slot.receive()?;
        Ok(slot)
    }

    pub(super) fn carry_out(&mut self, order: &Order) -> anyhow::Result<Vec<Made>> {
        let order = order::encode(&Envelope::new(order.clone()))?;
        write_message(&mut self.stdin, &ToWorker::Run { order })?;
        let mut made: Vec<Made> = Vec::new();
        let mut position: (u32, u64) = (0, 0);
        let mut moved = Instant::now();
        loop {
            match self.receive()? {
                FromWorker::Progress { output, units } if (output, units) != position => {
                    position = (output, units);
                    moved = Instant::now();
                }
                FromWorker::Progress { .. } | FromWorker::Ready { .. } => {
                    ensure!(moved.elapsed() < STALL, "the worker stalled for {STALL:?}");
                }
                FromWorker::Output { body, .. } => made.push(order::decode(&body)?),
                FromWorker::Failed { failure, .. } => bail!(failure.message),
                FromWorker::Finished => return Ok(made),
            }
        }
    }

    /// Its peak resident memory in KiB.
    pub(super) fn peak_memory(&self) -> Option<u64> {
        let status = Path::new("/proc")
            .join(self.child.id().to_string())
            .join("status");
        let status = std::fs::read_to_string(status).ok()?;
        let value = status
            .lines()
            .find_map(|line| line.strip_prefix("VmHWM:"))?;
        value.split_whitespace().next()?.parse().ok()
    }

    /// Kills the worker, and returns its log.
    pub(super) fn stop(&mut self) -> Vec<String> {
        // It may have exited by itself.
        let _ = self.child.kill();
        std::iter::from_fn(|| self.log.recv_timeout(LOG_GRACE).ok()).collect()
    }

    fn receive(&mut self) -> anyhow::Result<FromWorker> {
        match self.messages.recv_timeout(STALL) {
            Ok(message) => Ok(message),
            Err(RecvTimeoutError::Timeout) => bail!("the worker did not respond for {STALL:?}"),
            Err(RecvTimeoutError::Disconnected) => {
                let last_line = std::iter::from_fn(|| self.log.recv_timeout(LOG_GRACE).ok()).last();
                self.stop();
                bail!(
                    "the worker exited with {}: {}",
                    self.child.wait()?,
                    last_line.unwrap_or_default()
                )
            }
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.stop();
        // A process that hangs in a driver cannot be waited for.
        let _ = self.child.try_wait();
    }
}
