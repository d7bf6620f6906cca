//! A cluster of three coordinators, two edges and two render nodes at work.

mod aftermath;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::{try_join_all, try_join3};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::task::JoinSet;

use self::aftermath::ended;
use super::load::{Load, Work};
use super::site::{COORDINATORS, Certificates};
use super::surroundings::{BUCKET, Facilities, Surroundings};
use super::transfers::Files;
use super::undisturbed::Undisturbed;
use crate::api::{Api, list};
use crate::claim::Bench;
use crate::client::{Client, Keys};
use crate::clips;
use crate::cluster::{Cluster, leader, leader_address};
use crate::network::Network;
use crate::node::{Node, NodeOptions};
use crate::origin::Origin;
use crate::receiver::Receiver;

/// Longest until all renders are over, and all events delivered, once the clients have ended.
const CALM_LIMIT: Duration = Duration::from_secs(300);
/// Longest until the first keys and webhooks are made: there may be no leader at first.
const START_LIMIT: Duration = Duration::from_secs(60);
/// Before a request is repeated that was answered with 503.
const PAUSE: Duration = Duration::from_millis(200);
/// A server gives up a change whose outcome it does not know within this time.
const UNKNOWN_LIMIT: Duration = Duration::from_secs(31);
/// Of a sound that does not fit in one request to a bucket, nor in one part of an upload: 35 MB.
const SOUND_SECONDS: u32 = 360;

/// How much work there is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Intensity {
    /// More than ten submits a second beside a video of a minute.
    Full,
    /// Three submits a second beside a video of five seconds.
    Low,
}

impl Intensity {
    /// What starts a render node. In a full run, it yields the CPU to the coordinators and the clients. A small run
    /// shares its machine with other work, which would then starve it.
    pub(super) fn render_node_launcher(self) -> [&'static str; 3] {
        match self {
            Self::Full => ["nice", "-n", "10"],
            Self::Low => ["nice", "-n", "0"],
        }
    }

    /// Submits a second, and the length of the video in seconds.
    fn work(self) -> (u32, u32) {
        match self {
            // The acceptance list asks for ten submits in any second: clients may be a little late.
            Self::Full => (12, 60),
            Self::Low => (3, 5),
        }
    }
}

/// A cluster at work. Its processes end when it is dropped, and its files go with it.
#[derive(Debug)]
pub(super) struct BusyCluster {
    pub(super) coordinators: Vec<Node>,
    pub(super) edges: Vec<Node>,
    pub(super) render_nodes: Vec<Node>,
    pub(super) load: Arc<Load>,
    /// Of a workspace whose renders are not judged.
    pub(super) stranger: Client,
    /// The build under test.
    pub(super) binary: PathBuf,
    pub(super) facilities: Facilities,
    /// `None`: all processes are on loopback.
    pub(super) network: Option<Network>,
    /// `None`: they have a shared secret.
    pub(super) certificates: Option<Certificates>,
    pub(super) options: Cluster,
    clients: JoinSet<Result<()>>,
    /// Operations in the history before the clients began.
    loaded_from: usize,
    receiver: Receiver,
    undisturbed: Undisturbed,
    /// What the clients render.
    works: Vec<Work>,
    /// The last entry of the log when a process got its copy of the state, by the process's data directory. Those
    /// that are not here were there from the start.
    joined: BTreeMap<PathBuf, u64>,
    origin: Origin,
    /// The last field, so that processes and mounted disks are gone when it is removed.
    place: TempDir,
}

impl BusyCluster {
    /// Starts everything, and then has the clients begin.
    ///
    /// # Errors
    /// When a process does not come up.
    pub(super) async fn start(
        bench: &Bench,
        intensity: Intensity,
        surroundings: Surroundings,
        render_node_launcher: &[&str],
    ) -> Result<Self> {
        let clip = bench.file("long.mp4");
        if !clip.try_exists()? {
            let source = bench.repository_file("tests/media/bigbuckbunny.mp4")?;
            clips::remade(&source, &clip, (1280, 720), 10).await?;
        }
        // An earlier build may make other bytes.
        let known = match surroundings {
            Surroundings::FormerBuild => "undisturbed-former.json",
            _ => "undisturbed.json",
        };
        let undisturbed = Undisturbed::open(bench.file(known))?;
        let place = tempfile::Builder::new()
            .prefix("cluster-")
            .tempdir_in(bench.scratch())?;
        let (facilities, site) = surroundings.prepare(bench, place.path()).await?;
        let here = match &site.network {
            Some(_) => Network::ROUTER,
            None => Ipv4Addr::LOCALHOST,
        };
        let origin = Origin::start_at(here, bench.scratch()).await?;
        let receiver = Receiver::start_at(here).await?;
        let render_nodes = site.render_nodes.iter();
        let render_nodes = render_nodes.map(|one| one.clone().launched_by(render_node_launcher));
        let render_nodes: Vec<_> = render_nodes.collect();
        let (coordinators, edges, render_nodes) = try_join3(
            try_join_all(site.coordinators.iter().map(NodeOptions::start)),
            try_join_all(site.edges.iter().map(NodeOptions::start)),
            try_join_all(render_nodes.iter().map(NodeOptions::start)),
        )
        .await?;
        let apis: Vec<Api> = edges.iter().map(Node::api).collect::<Result<_>>()?;
        let keys = match &site.network {
            // Only an edge on loopback answers before there is a key.
            Some(_) => Keys::with(&apis[0], first_key(&coordinators[0]).await?),
            None => Keys::new(&apis[0]).await?,
        };
        let load = Arc::new(Load::new(apis, &keys).await?);
        let stranger = keys.client("stranger").await?;
        let hook = json!({"url": receiver.url, "events": ["render.completed"]});
        for workspace in load.workspaces() {
            register(workspace, &hook).await?;
        }
        let mut busy = Self {
            coordinators,
            edges,
            render_nodes,
            load,
            stranger,
            binary: bench.binary().to_owned(),
            facilities,
            network: site.network,
            certificates: site.certificates,
            options: site.cluster,
            clients: JoinSet::new(),
            loaded_from: 0,
            receiver,
            undisturbed,
            works: Vec::new(),
            joined: BTreeMap::new(),
            origin,
            place,
        };
        busy.begin(intensity).await?;
        if surroundings == Surroundings::Bucket {
            let sound = bench.file("large.wav");
            clips::tone(&sound, 440.0, SOUND_SECONDS).await?;
            let files = Files {
                sound,
                url: busy.origin.url("large.wav"),
                objects: busy.facilities.objects.join(BUCKET).join("framelane"),
            };
            let load = Arc::clone(&busy.load);
            busy.clients.spawn(load.transfer_steadily(files));
        }
        Ok(busy)
    }

    /// Has the clients begin, after one render of each kind.
    async fn begin(&mut self, intensity: Intensity) -> Result<()> {
        let (rate, seconds) = intensity.work();
        let clip = self.origin.url("long.mp4");
        let (tiny, video) = (Work::tiny(), Work::video(&clip, seconds));
        self.render_reference(&tiny).await?;
        self.render_reference(&video).await?;
        self.works = vec![tiny.clone(), video.clone()];
        self.loaded_from = self.load.history().operations().len();
        let load = || Arc::clone(&self.load);
        self.clients.spawn(load().submit_steadily(tiny, rate));
        self.clients.spawn(load().render_steadily(video));
        self.clients.spawn(load().read_steadily());
        self.clients.spawn(load().operate_steadily());
        Ok(())
    }

    /// Has `work` made; gives the digest of its file.
    async fn digest_of(&self, work: &Work) -> Result<String> {
        let accepted = self.load.accept(work).await?;
        let render = accepted.client.ended(&accepted.id, CALM_LIMIT).await?;
        let render = ended(&accepted.client, &self.load.edges()[1], &render).await?;
        ensure!(render.status == "completed", "{render:?}");
        Ok(render.downloaded)
    }

    /// Has `work` made once, if it was not yet: every later file of it must be the same.
    pub(super) async fn render_reference(&mut self, work: &Work) -> Result<()> {
        if self.undisturbed.digests().contains_key(&work.name) {
            return Ok(());
        }
        let digest = self.digest_of(work).await?;
        self.undisturbed.insert(&work.name, digest)
    }

    /// Renders the references again once all processes are upgraded: output is reproducible only within a build.
    pub(super) async fn render_upgraded_references(&mut self) -> Result<()> {
        for work in self.works.clone() {
            let name = crate::history::upgraded_name(&work.name);
            self.render_reference(&Work { name, ..work }).await?;
        }
        Ok(())
    }

    /// A directory that lasts as long as its processes.
    pub(super) fn place(&self) -> &Path {
        self.place.path()
    }

    /// Which of the coordinators leads.
    pub(super) async fn leader(&self) -> Result<usize> {
        if self.network.is_none() {
            return leader(&self.coordinators, &self.load.admin()).await;
        }
        // Their own listeners are out of reach. An edge knows whom it sends writes to.
        let address = leader_address(&self.load.admin()).await?;
        let mut numbers = (0..COORDINATORS).filter(|number| {
            let host = Network::address(*number).to_string();
            address.split(':').next() == Some(&host)
        });
        numbers.next().context("an unknown coordinator leads")
    }

    /// The process with this data directory has a copy of the state from now on, not from the start.
    pub(super) async fn note_joined(&mut self, data_dir: PathBuf) -> Result<()> {
        let applied = self.applied().await?;
        self.joined.insert(data_dir, applied);
        Ok(())
    }

    /// Copies what all processes logged to `directory`, for whoever looks into what did not hold.
    pub(super) fn save_logs(&self, directory: &Path) -> Result<()> {
        std::fs::create_dir_all(directory)?;
        let nodes = [
            ("coordinator", &self.coordinators),
            ("edge", &self.edges),
            ("render-node", &self.render_nodes),
        ];
        for (role, nodes) in nodes {
            for (number, node) in nodes.iter().enumerate() {
                std::fs::write(directory.join(format!("{role}-{number}.log")), node.log())?;
            }
        }
        Ok(())
    }
}

/// Makes the first key of a cluster, through one of its coordinators.
async fn first_key(coordinator: &Node) -> Result<String> {
    let create = ["keys", "create", "--admin", "--json"];
    let begun = Instant::now();
    let made = loop {
        match coordinator.call(&create).await {
            Ok(made) => break made,
            Err(error) => ensure!(begun.elapsed() < START_LIMIT, "no key is made: {error:#}"),
        }
        tokio::time::sleep(PAUSE).await;
    };
    let made: Value = serde_json::from_str(&made)?;
    let key = made["key"].as_str().map(str::to_owned);
    key.with_context(|| format!("no key was made: {made}"))
}

/// Registers `hook` for a workspace, once: a second endpoint would get each event under another id.
async fn register(workspace: &Client, hook: &Value) -> Result<()> {
    let path = "/v1/webhooks";
    let begun = Instant::now();
    loop {
        let answer = workspace.call("POST", path, Some(hook)).await?;
        if answer.status < 300 {
            return Ok(());
        }
        let is_to_repeat = answer.status == 503 && begun.elapsed() < START_LIMIT;
        ensure!(is_to_repeat, "no webhook is made: {}", answer.body);
        let is_unknown = answer.error_code() == "commit_unknown";
        let pause = if is_unknown { UNKNOWN_LIMIT } else { PAUSE };
        tokio::time::sleep(pause).await;
        let known = workspace.call("GET", path, None).await?.body;
        if !list(&known["data"]).is_empty() {
            return Ok(());
        }
    }
}
