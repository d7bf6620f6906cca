//! The processes and the bucket that the operator works on.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::{join_all, try_join, try_join_all};
use rustix::process::Signal;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::api::Answer;
use crate::claim::Bench;
use crate::client::{Client, Keys};
use crate::cluster::{Cluster, add_member, leader};
use crate::experiment::surroundings::BUCKET;
use crate::node::{Node, NodeOptions, free_port};
use crate::s3::S3Server;

pub(super) const SERVERS: usize = 3;
/// A bound against hangs.
pub(super) const TIMEOUT: Duration = Duration::from_secs(90);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Restore {
    Plain,
    Forced,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    /// [`SERVERS`] servers and a render node, with S3.
    Cluster,
    /// One process, with the store in its data directory.
    SingleServer,
}

pub(super) struct Deployment {
    pub(super) layout: Layout,
    /// The directory behind the object store.
    pub(super) store: PathBuf,
    /// The servers of the cluster with the newest state.
    pub(super) servers: Vec<Node>,
    /// The server of a mistaken restore.
    rival: Option<Node>,
    /// Started on demand.
    render_node: Option<Node>,
    /// Stopped processes, for their logs.
    pub(super) retired: Vec<Node>,
    /// What was done so far, for the report of a failure.
    pub(super) steps: Vec<String>,
    cluster: Cluster,
    common: NodeOptions,
    admin: Client,
    /// Whether the build has `cluster restore --force`.
    has_force: bool,
    bucket: S3Server,
    directory: TempDir,
}

impl Deployment {
    pub(super) async fn start(bench: &Bench, layout: Layout) -> Result<Self> {
        let directory = tempfile::tempdir_in(bench.scratch())?;
        let bucket = S3Server::start(&directory.path().join("objects"), &[BUCKET]).await?;
        let mut common = bench
            .node()
            .slots(1)
            .with("RENDER__BACKEND", &"cpu")
            .with("SPEECH__MODEL", &"off")
            .with("MEDIA__YT_DLP", &"")
            .home_in(directory.path());
        let mut count = 1;
        if layout == Layout::Cluster {
            common = common
                .with("ROLES", &r#"["edge", "coordinator"]"#)
                .in_bucket(&bucket, BUCKET);
            count = SERVERS;
        }
        let help = common.call(&["cluster", "restore", "--help"]).await?;
        let cluster = new_cluster(&common, count).await?;
        let mut options = cluster.servers();
        if let [single] = &mut options[..] {
            // A server with peers needs a shared store.
            *single = single.clone().with("CLUSTER__PEERS", &"[]");
        }
        let servers = try_join_all(options.iter().map(NodeOptions::start)).await?;
        let admin = Keys::new(&servers[0].api()?).await?.admin().clone();
        let store = match layout {
            Layout::Cluster => directory
                .path()
                .join("objects")
                .join(BUCKET)
                .join("framelane"),
            Layout::SingleServer => servers[0].data_dir().join("objects"),
        };
        Ok(Self {
            layout,
            store,
            servers,
            rival: None,
            render_node: None,
            retired: Vec::new(),
            steps: Vec::new(),
            cluster,
            common,
            admin,
            has_force: help.contains("--force"),
            bucket,
            directory,
        })
    }

    pub(super) fn processes(&self) -> impl Iterator<Item = &Node> {
        self.retired
            .iter()
            .chain(&self.servers)
            .chain(&self.rival)
            .chain(&self.render_node)
    }

    pub(super) fn admin(&self) -> Client {
        self.admin.clone()
    }

    /// Sends later requests to the first running server. Every start changes a server's port.
    pub(super) fn connect(&mut self) -> Result<()> {
        let server = self.servers.iter().find(|server| server.is_running());
        self.admin = self
            .admin
            .at(server.context("no server is running")?.api()?);
        Ok(())
    }

    pub(super) async fn leader(&self) -> Result<usize> {
        leader(&self.servers, &self.admin).await
    }

    /// The path of a scratch file.
    pub(super) fn file(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// The file or directory behind a key of the object store.
    pub(super) fn object(&self, key: &str) -> PathBuf {
        self.store.join(key)
    }

    /// The URL of a server of this run.
    pub(super) fn own_url(&self) -> &str {
        &self.bucket.endpoint
    }

    pub(super) async fn ensure_render_node(&mut self) -> Result<()> {
        if self.layout == Layout::Cluster && self.render_node.is_none() {
            self.render_node = Some(self.cluster.render_node().start().await?);
        }
        Ok(())
    }

    pub(super) fn freeze(&self) -> Result<()> {
        for server in &self.servers {
            server.process()?.signal(Signal::STOP)?;
        }
        Ok(())
    }

    /// Kills every process.
    pub(super) async fn stop(&mut self) -> Result<()> {
        let processes = self
            .servers
            .iter_mut()
            .chain(&mut self.rival)
            .chain(&mut self.render_node);
        for process in processes.filter(|process| process.is_running()) {
            process.kill().await?;
        }
        self.retired.extend(self.rival.take());
        self.retired.extend(self.render_node.take());
        Ok(())
    }

    pub(super) async fn restart(&mut self, server: usize, options: NodeOptions) -> Result<()> {
        self.servers[server].kill().await?;
        self.servers[server].reconfigure(options);
        self.servers[server].start_again().await?;
        self.connect()
    }

    /// Restarts the cluster so that `server` wins the election: the only other candidate lacks a log entry.
    pub(super) async fn restart_as_leader(
        &mut self,
        server: usize,
        options: NodeOptions,
    ) -> Result<()> {
        let stale = (server + 1) % SERVERS;
        let last = (server + 2) % SERVERS;
        self.servers[stale].kill().await?;
        self.connect()?;
        let key = json!({"workspace": "unused"});
        succeed(&self.admin, "POST", "/admin/v1/keys", Some(&key)).await?;
        self.servers[last].kill().await?;
        self.servers[server].kill().await?;
        self.servers[server].reconfigure(options);
        let candidates = self.servers.get_disjoint_mut([server, stale])?;
        try_join_all(candidates.map(Node::start_again)).await?;
        self.servers[last].start_again().await?;
        self.connect()
    }

    /// Restores a backup on another machine, with the same store, and starts that server.
    pub(super) async fn restore_beside(&mut self, backup: &Path, how: Restore) -> Result<()> {
        let cluster = new_cluster(&self.common, SERVERS).await?;
        self.rival = Some(self.restore(&cluster, backup, how).await?);
        Ok(())
    }

    /// Starts the stopped servers.
    pub(super) async fn start_again(&mut self) -> Result<()> {
        let stopped = self
            .servers
            .iter_mut()
            .filter(|server| !server.is_running());
        try_join_all(stopped.map(Node::start_again)).await?;
        self.connect()
    }

    /// The options of a sole server on another machine, with the same store.
    pub(super) async fn elsewhere(&self) -> Result<NodeOptions> {
        let options = new_cluster(&self.common, 1).await?.servers().remove(0);
        Ok(match self.layout {
            Layout::Cluster => options,
            Layout::SingleServer => {
                options.with("STORAGE__URL", &format!("file://{}", self.store.display()))
            }
        })
    }

    pub(super) async fn restore_in_place(&mut self, backup: &Path) -> Result<()> {
        let name = backup.file_name().unwrap_or_default().display();
        self.steps.push(format!("restore {name} in place"));
        let backup = backup.display().to_string();
        self.servers[0]
            .call(&["cluster", "restore", &backup, "--replace"])
            .await
            .map(drop)
    }

    /// The documented recovery: stops everything, restores the backup, and adds the other servers.
    pub(super) async fn recover(&mut self, backup: &Path) -> Result<()> {
        self.recover_first_server(backup).await?;
        self.add_other_servers().await
    }

    pub(super) async fn recover_first_server(&mut self, backup: &Path) -> Result<()> {
        self.stop().await?;
        if self.layout == Layout::SingleServer {
            self.restore_in_place(backup).await?;
            return self.start_again().await;
        }
        self.retired.append(&mut self.servers);
        self.cluster = new_cluster(&self.common, SERVERS).await?;
        let cluster = self.cluster.clone();
        let first = self.restore(&cluster, backup, Restore::Plain).await?;
        self.servers.push(first);
        self.connect()
    }

    pub(super) async fn add_other_servers(&mut self) -> Result<()> {
        let cluster = &self.cluster;
        for (options, address) in cluster.servers().iter().zip(cluster.addresses()).skip(1) {
            let added = add_member(&self.admin, address, TIMEOUT);
            let (server, ()) = try_join(options.start(), added).await?;
            self.servers.push(server);
        }
        Ok(())
    }

    async fn restore(&mut self, cluster: &Cluster, backup: &Path, how: Restore) -> Result<Node> {
        let name = backup.file_name().unwrap_or_default().display();
        self.steps.push(format!("restore {name} ({how:?})"));
        let home = tempfile::tempdir_in(self.directory.path())?;
        let data_dir = home.path().join("data").display().to_string();
        let backup = backup.display().to_string();
        let mut arguments = vec!["cluster", "restore", &backup, "--data-dir", &data_dir];
        if !self.has_force {
            self.delete_markers()?;
        } else if how == Restore::Forced {
            arguments.push("--force");
        }
        let options = &cluster.servers()[0];
        options.call(&arguments).await?;
        options.start_in(home).await
    }

    /// What the manual of 0.1.2 advises when a restore finds another cluster's marker.
    fn delete_markers(&self) -> Result<()> {
        for entry in std::fs::read_dir(self.object("markers"))? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with("cluster-") {
                std::fs::remove_file(entry.path())?;
            }
        }
        Ok(())
    }
}

/// New addresses, on a loopback address of this process: concurrent runs cannot take a stopped server's port.
async fn new_cluster(common: &NodeOptions, servers: usize) -> Result<Cluster> {
    let [_, high, middle, low] = std::process::id().to_be_bytes();
    let host = Ipv4Addr::new(127, high + 1, middle, low);
    let mut addresses = Vec::new();
    for _ in 0..servers {
        addresses.push(format!("{host}:{}", free_port().await?));
    }
    Ok(Cluster::at(addresses, common))
}

/// Resumes the servers of a cluster that was taken over, and waits for their exit. Returns a complaint if one had to
/// be killed, or did not say why it exited.
pub(super) async fn resume_until_exit(servers: &mut [Node]) -> Result<Option<String>> {
    let mut running: Vec<_> = servers
        .iter_mut()
        .filter(|server| server.is_running())
        .collect();
    for server in &running {
        server.process()?.signal(Signal::CONT)?;
    }
    let exits = join_all(running.iter_mut().map(|server| server.ended(TIMEOUT))).await;
    let have_exited = exits.iter().all(Result::is_ok);
    let have_said_why = running
        .iter()
        .all(|server| server.log().contains("was taken over by cluster"));
    let complaint = "a server of a cluster that was taken over did not exit with that reason";
    Ok((!have_exited || !have_said_why).then(|| complaint.to_owned()))
}

pub(super) async fn until(what: &str, holds: impl AsyncFn() -> Result<bool>) -> Result<()> {
    let start = Instant::now();
    while !holds().await? {
        ensure!(start.elapsed() < TIMEOUT, "timed out waiting until {what}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Sends a request, and retries it after a 503.
pub(super) async fn call(
    client: &Client,
    method: &str,
    path: &str,
    body: Option<&Value>,
) -> Result<Answer> {
    let start = Instant::now();
    loop {
        let response = client.call(method, path, body).await?;
        if response.status != 503 {
            return Ok(response);
        }
        ensure!(
            start.elapsed() < TIMEOUT,
            "{method} {path}: {}",
            response.body
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Like [`call`], for a request that must succeed.
pub(super) async fn succeed(
    client: &Client,
    method: &str,
    path: &str,
    body: Option<&Value>,
) -> Result<Answer> {
    let response = call(client, method, path, body).await?;
    ensure!(response.status < 300, "{method} {path}: {}", response.body);
    Ok(response)
}
