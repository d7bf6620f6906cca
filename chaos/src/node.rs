//! One `framelane serve` as a child process: started, asked, killed, started again on the
//! same data.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use rand::RngExt as _;
use rustix::process::Signal;
use serde_json::Value;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::process::{Child, Command};

use crate::api::Api;
use crate::process::{Process, descendants};
use crate::s3::S3Server;

/// A node that prints no line that it listens or is ready within this time has failed to start.
const START_LIMIT: Duration = Duration::from_secs(300);

/// The worker memory of test servers: the smallest default, so that a large machine hides no fault.
pub const WORKER_MEMORY: &str = "1 GiB";

/// A port that is not in use. It lies below those that connections are made from, so that none takes
/// it meanwhile. Ports are handed out in sequence, so that no caller gets one whose server has yet to
/// start or is restarting.
///
/// # Errors
/// When none is found.
pub async fn free_port() -> Result<u16> {
    const FIRST: u32 = 20_000;
    const COUNT: u32 = 10_000;
    // A random start keeps processes apart.
    static NEXT: LazyLock<AtomicU32> =
        LazyLock::new(|| AtomicU32::new(rand::rng().random_range(0..COUNT)));
    for _ in 0..COUNT {
        let port = u16::try_from(FIRST + NEXT.fetch_add(1, Ordering::Relaxed) % COUNT)?;
        if TcpListener::bind(("127.0.0.1", port)).await.is_ok() {
            return Ok(port);
        }
    }
    bail!("no port is free")
}

/// How to start a node.
#[derive(Debug, Clone)]
pub struct NodeOptions {
    binary: PathBuf,
    settings: Vec<(String, String)>,
    arguments: Vec<String>,
    host: Ipv4Addr,
    port: u16,
    /// A program that becomes the node, with its own arguments; empty: none.
    launcher: Vec<String>,
    /// Where its data directory is made; `None`: where temporary files are.
    place: Option<PathBuf>,
    /// Where its data is instead, apart from its log.
    data: Option<PathBuf>,
}

impl NodeOptions {
    /// A node of `binary` that may fetch from loopback and keeps no segment cache, so that
    /// every render is really rendered.
    pub fn new(binary: impl Into<PathBuf>) -> Self {
        Self::former(binary)
            .with("CACHE__NODE_MAX_BYTES", &"10 GiB")
            .with("RENDER__WORKER_MEMORY", &WORKER_MEMORY)
            .segment_cache(0)
    }

    /// Like [`Self::new`], without the settings that earlier releases reject. All caches are off.
    pub fn former(binary: impl Into<PathBuf>) -> Self {
        Self {
            binary: binary.into(),
            settings: Vec::new(),
            arguments: Vec::new(),
            host: Ipv4Addr::LOCALHOST,
            port: 0,
            launcher: Vec::new(),
            place: None,
            data: None,
        }
        .with("MEDIA__ALLOW_PRIVATE_NETWORKS", &true)
        .with("CACHE__MAX_BYTES", &"0")
    }

    /// Sets one configuration key, `SECTION__KEY`.
    #[must_use]
    pub fn with(mut self, key: &str, value: &impl ToString) -> Self {
        self.settings
            .push((format!("FRAMELANE__{key}"), value.to_string()));
        self
    }

    /// Sets a variable of its environment that is no configuration key.
    #[must_use]
    pub fn variable(mut self, name: &str, value: &str) -> Self {
        self.settings.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Runs the self-test at every start, instead of reusing the result of another server of `make test`.
    #[must_use]
    pub fn with_own_self_test(self) -> Self {
        self.variable("FRAMELANE_SHARED_SELF_TESTS", "")
    }

    /// Adds an argument to `framelane serve`.
    #[must_use]
    pub fn argument(mut self, argument: &str) -> Self {
        self.arguments.push(argument.to_owned());
        self
    }

    /// Keeps objects in a bucket of `server`, under `framelane/`.
    #[must_use]
    pub fn in_bucket(mut self, server: &S3Server, bucket: &str) -> Self {
        let credentials = [
            ("AWS_ACCESS_KEY_ID", &server.access_key),
            ("AWS_SECRET_ACCESS_KEY", &server.secret_key),
        ];
        let credentials = credentials.map(|(name, value)| (name.to_owned(), value.clone()));
        self.settings.extend(credentials);
        self.with("STORAGE__URL", &format!("s3://{bucket}/framelane"))
            .with("STORAGE__ENDPOINT", &server.endpoint)
    }

    /// Starts another build with the same options.
    #[must_use]
    pub fn binary(mut self, binary: &Path) -> Self {
        binary.clone_into(&mut self.binary);
        self
    }

    /// Makes its data directory in this one.
    #[must_use]
    pub fn home_in(mut self, directory: &Path) -> Self {
        self.place = Some(directory.to_owned());
        self
    }

    /// Has its data in this directory, which is there already, and its log elsewhere.
    #[must_use]
    pub fn data_in(mut self, directory: PathBuf) -> Self {
        self.data = Some(directory);
        self
    }

    /// Listens on this port, through all starts, instead of a fresh one each time.
    #[must_use]
    pub fn port(mut self, port: u16) -> Self {
        self.port = port;
        self
    }

    /// Starts the node by a program that takes its command line as last arguments and becomes it, such as
    /// `nice -n 10`.
    #[must_use]
    pub fn launched_by(mut self, program: &[impl ToString]) -> Self {
        let words = program.iter().map(ToString::to_string);
        self.launcher.extend(words);
        self
    }

    /// Listens on this address instead of loopback.
    #[must_use]
    pub fn host(mut self, host: Ipv4Addr) -> Self {
        self.host = host;
        self
    }

    /// The number of worker processes.
    #[must_use]
    pub fn slots(self, slots: u32) -> Self {
        self.with("RENDER__SLOTS", &slots)
    }

    /// The size of the segment cache; 0: off.
    #[must_use]
    pub fn segment_cache(self, bytes: u64) -> Self {
        self.with("CACHE__SEGMENT_MAX_BYTES", &format!("{bytes} B"))
    }

    /// The length of a segment in frames.
    #[must_use]
    pub fn segment_frames(self, frames: u64) -> Self {
        self.with("RENDER__SEGMENT_FRAMES", &frames)
    }

    /// Starts a node on a data directory of its own.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn start(&self) -> Result<Node> {
        let mut home = tempfile::Builder::new();
        let home = home.prefix("framelane-");
        let home = match &self.place {
            Some(directory) => home.tempdir_in(directory),
            None => home.tempdir(),
        };
        let home = home.context("failed to make a data directory")?;
        if let Some(data) = &self.data {
            std::os::unix::fs::symlink(data, home.path().join("data"))?;
        }
        self.start_in(home).await
    }

    /// Starts a node on the data directory `data` in `home`, which may be there already.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn start_in(&self, home: TempDir) -> Result<Node> {
        let running = Running::start(self, home.path()).await?;
        Ok(Node {
            options: self.clone(),
            running: Some(running),
            home,
        })
    }

    /// The program without arguments.
    fn command(&self) -> Command {
        let mut words = self.launcher.iter();
        let Some(launcher) = words.next() else {
            return Command::new(&self.binary);
        };
        let mut command = Command::new(launcher);
        command.args(words).arg(&self.binary);
        command
    }

    /// Has the program carry out another command with these settings, and gives what it prints.
    ///
    /// # Errors
    /// When it fails, with what it says.
    pub async fn call(&self, arguments: &[&str]) -> Result<String> {
        let mut command = self.command();
        command
            .args(arguments)
            .envs(self.settings.iter().map(|(key, value)| (key, value)))
            .kill_on_drop(true);
        let output = tokio::time::timeout(START_LIMIT, command.output()).await;
        let output = output.context("the command does not end")??;
        let problem = String::from_utf8_lossy(&output.stderr);
        anyhow::ensure!(output.status.success(), "{arguments:?}: {problem}");
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }
}

/// A running node and its data. Dropping it kills it and removes the data.
#[derive(Debug)]
pub struct Node {
    options: NodeOptions,
    running: Option<Running>,
    home: TempDir,
}

#[derive(Debug)]
struct Running {
    child: Child,
    process: Process,
    /// What it printed once it was started.
    line: Value,
    listening: Instant,
}

impl Running {
    async fn start(options: &NodeOptions, home: &Path) -> Result<Self> {
        let log = std::fs::OpenOptions::new()
            .create(true)
            .append(true)
            .open(home.join("stderr.log"))
            .context("failed to open the node's log")?;
        let mut child = options
            .command()
            .args(["serve", "--listen"])
            .arg(format!("{}:{}", options.host, options.port))
            .arg("--data-dir")
            .arg(home.join("data"))
            .args(&options.arguments)
            .envs(options.settings.iter().map(|(key, value)| (key, value)))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(log)
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("failed to start {}", options.binary.display()))?;
        let pid = child.id().context("the node ended at once")?;
        let process = Process::of(pid).context("the node ended at once")?;
        let stdout = child.stdout.take().context("the node has no stdout")?;
        let line = match tokio::time::timeout(START_LIMIT, listening_line(stdout)).await {
            Ok(Ok(line)) => line,
            Ok(Err(error)) => bail!("{error:#}; its log ends: {}", log_tail(home)),
            Err(_) => bail!(
                "no listening line in time; its log ends: {}",
                log_tail(home)
            ),
        };
        Ok(Self {
            process,
            line,
            listening: Instant::now(),
            child,
        })
    }
}

/// Reads up to the line of a process that serves an API, or of a render node that is ready. What follows on
/// stdout is read and dropped, so that the node never blocks on a full pipe.
async fn listening_line(stdout: tokio::process::ChildStdout) -> Result<Value> {
    let mut lines = BufReader::new(stdout).lines();
    while let Some(line) = lines.next_line().await? {
        let Ok(value) = serde_json::from_str::<Value>(&line) else {
            continue;
        };
        let event = value.get("event").and_then(Value::as_str);
        if matches!(event, Some("listening" | "ready")) {
            tokio::spawn(async move { while let Ok(Some(_)) = lines.next_line().await {} });
            return Ok(value);
        }
    }
    bail!("the node ended before it listened")
}

fn log_tail(home: &Path) -> String {
    let log = std::fs::read_to_string(home.join("stderr.log")).unwrap_or_default();
    let lines: Vec<&str> = log.lines().collect();
    lines[lines.len().saturating_sub(20)..].join("\n")
}

impl Node {
    fn running(&self) -> Result<&Running> {
        self.running.as_ref().context("the node is not running")
    }

    /// Whether it was started, and neither killed nor stopped since.
    pub fn is_running(&self) -> bool {
        self.running.is_some()
    }

    /// What it printed under `name` once it was started.
    ///
    /// # Errors
    /// When the node is not running, or printed no such thing.
    pub fn printed(&self, name: &str) -> Result<&Value> {
        let value = self.running()?.line.get(name);
        value.with_context(|| format!("the node printed no {name}"))
    }

    /// A client of its API; without the edge role, of that for operators alone.
    ///
    /// # Errors
    /// When the node is not running.
    pub fn api(&self) -> Result<Api> {
        let admin = self.printed("admin")?.as_str();
        let admin = admin.context("admin is no address")?;
        let edge = self.printed("edge").ok().and_then(Value::as_str);
        Api::new(edge.unwrap_or(admin), admin)
    }

    /// When its listening line was read.
    ///
    /// # Errors
    /// When the node is not running.
    pub fn listening_since(&self) -> Result<Instant> {
        Ok(self.running()?.listening)
    }

    /// The server process.
    ///
    /// # Errors
    /// When the node is not running.
    pub fn process(&self) -> Result<Process> {
        Ok(self.running()?.process)
    }

    /// Its data directory.
    pub fn data_dir(&self) -> PathBuf {
        self.home.path().join("data")
    }

    /// Has the program carry out another command with the settings and the data directory of this node, and
    /// gives what it prints.
    ///
    /// # Errors
    /// When it fails, with what it says.
    pub async fn call(&self, arguments: &[&str]) -> Result<String> {
        let data_dir = self.data_dir().display().to_string();
        let options = self.options.clone().with("DATA_DIR", &data_dir);
        options.call(arguments).await
    }

    /// Its options.
    pub fn options(&self) -> &NodeOptions {
        &self.options
    }

    /// From the next start on, these options.
    pub fn reconfigure(&mut self, options: NodeOptions) {
        self.options = options;
    }

    /// Everything it logged.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.home.path().join("stderr.log")).unwrap_or_default()
    }

    /// The last lines it logged.
    pub fn log_tail(&self) -> String {
        log_tail(self.home.path())
    }

    /// Its worker processes.
    ///
    /// # Errors
    /// When the node is not running.
    pub fn workers(&self) -> Result<Vec<Process>> {
        Ok(descendants(self.process()?.pid)
            .into_iter()
            .filter(|process| {
                process
                    .arguments()
                    .get(1)
                    .is_some_and(|arg| arg == "worker")
            })
            .collect())
    }

    /// The worker that uses most processor time during the next moments.
    ///
    /// # Errors
    /// When there is no worker.
    pub async fn busiest_worker(&self) -> Result<Process> {
        let workers = self.workers()?;
        let before: Vec<u64> = workers.iter().map(|worker| worker.cpu_ticks()).collect();
        tokio::time::sleep(Duration::from_millis(60)).await;
        workers
            .into_iter()
            .zip(before)
            .max_by_key(|(worker, before)| worker.cpu_ticks().saturating_sub(*before))
            .map(|(worker, _)| worker)
            .context("the node has no worker")
    }

    /// Gives it no new tasks until [`Self::undrain`] or a restart. It must serve the API without keys.
    ///
    /// # Errors
    /// When the request is rejected.
    pub async fn drain(&self) -> Result<()> {
        self.administer("drain").await
    }

    /// Ends a [`Self::drain`].
    ///
    /// # Errors
    /// When the request is rejected.
    pub async fn undrain(&self) -> Result<()> {
        self.administer("undrain").await
    }

    async fn administer(&self, action: &str) -> Result<()> {
        let path = format!("/admin/v1/nodes/{}/{action}", self.printed("node")?);
        let response = self.api()?.request("POST", &path, &[], None).await?;
        anyhow::ensure!(response.status == 200, "{path}: {}", response.body);
        Ok(())
    }

    /// Kills the server outright, as a power cut would, and reaps it.
    ///
    /// # Errors
    /// When the node is not running.
    pub async fn kill(&mut self) -> Result<()> {
        let mut running = self.running.take().context("the node is not running")?;
        running
            .child
            .kill()
            .await
            .context("failed to kill the node")
    }

    /// Asks the server to stop, and waits until it has.
    ///
    /// # Errors
    /// When it is not running or does not stop within `limit`.
    pub async fn stop(&mut self, limit: Duration) -> Result<()> {
        let mut running = self.running.take().context("the node is not running")?;
        running.process.signal(Signal::TERM)?;
        let status = tokio::time::timeout(limit, running.child.wait())
            .await
            .context("the node did not stop in time")??;
        anyhow::ensure!(status.success(), "the node stopped with {status}");
        Ok(())
    }

    /// Waits until the server ends by itself, whatever its status.
    ///
    /// # Errors
    /// When it is not running, or does not end within `limit`.
    pub async fn ended(&mut self, limit: Duration) -> Result<()> {
        let mut running = self.running.take().context("the node is not running")?;
        let ended = tokio::time::timeout(limit, running.child.wait()).await;
        ended.with_context(|| format!("the node goes on: {}", self.log_tail()))??;
        Ok(())
    }

    /// Starts the server again on the same data.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn start_again(&mut self) -> Result<()> {
        self.running = Some(Running::start(&self.options, self.home.path()).await?);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::free_port;

    #[tokio::test]
    async fn a_port_is_not_handed_out_twice() {
        let mut ports = HashSet::new();
        for _ in 0..500 {
            assert!(ports.insert(free_port().await.unwrap()));
        }
    }
}
