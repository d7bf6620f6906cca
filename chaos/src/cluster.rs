//! Processes on loopback that are one cluster: servers, or coordinators and edges apart, and render
//! nodes.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join;
use serde_json::Value;

use crate::api::{Api, list};
use crate::client::Client;
use crate::node::{Node, NodeOptions, free_port};

/// Servers without a leader for this long have none.
const ELECTION_LIMIT: Duration = Duration::from_secs(60);

/// How to start the processes of one cluster.
#[derive(Debug, Clone)]
pub struct Cluster {
    /// Where the coordinators' internal listeners are.
    addresses: Vec<String>,
    common: NodeOptions,
}

impl Cluster {
    /// A cluster with so many coordinators. `common` are options of every process, among them the object
    /// store.
    ///
    /// # Errors
    /// When no ports are free.
    pub async fn new(coordinators: usize, common: &NodeOptions) -> Result<Self> {
        let mut addresses = Vec::new();
        while addresses.len() < coordinators {
            let address = format!("127.0.0.1:{}", free_port().await?);
            if !addresses.contains(&address) {
                addresses.push(address);
            }
        }
        Ok(Self::at(addresses, common))
    }

    /// A cluster whose coordinators have their internal listeners at these addresses.
    pub fn at(addresses: Vec<String>, common: &NodeOptions) -> Self {
        let common = common
            .clone()
            .with("CLUSTER__SECRET", &"between us")
            .with("CLUSTER__PEERS", &format!("{addresses:?}"));
        Self { addresses, common }
    }

    /// Starts one more coordinator and makes it a member beside `coordinators`, which may not be those that the
    /// cluster was formed with. There may be no leader for a while.
    ///
    /// # Errors
    /// When it is no member after `limit`.
    pub async fn add_coordinator(
        &self,
        coordinators: &[Node],
        admin: &Client,
        limit: Duration,
    ) -> Result<Node> {
        let address = format!("127.0.0.1:{}", free_port().await?);
        let mut peers = Vec::new();
        for member in coordinators {
            let member = member.printed("cluster")?.as_str();
            peers.push(member.context("no address")?.to_owned());
        }
        peers.push(address.clone());
        let options = Self::at(peers, &self.common).coordinators();
        let options = options.last().context("no options")?;
        // It listens once it belongs to the cluster.
        let added = add_member(admin, &address, limit);
        let (node, ()) = try_join(options.start(), added).await?;
        Ok(node)
    }

    /// The addresses of the coordinators' internal listeners.
    pub(crate) fn addresses(&self) -> &[String] {
        &self.addresses
    }

    /// Options for each coordinator, with all roles.
    pub fn servers(&self) -> Vec<NodeOptions> {
        let own = |address| self.common.clone().with("CLUSTER__LISTEN", address);
        self.addresses.iter().map(own).collect()
    }

    /// Options for each coordinator, with no other role.
    pub fn coordinators(&self) -> Vec<NodeOptions> {
        let servers = self.servers().into_iter();
        let alone = servers.map(|server| server.with("ROLES", &r#"["coordinator"]"#));
        alone.collect()
    }

    /// Options for a process that only serves the API.
    pub fn edge(&self) -> NodeOptions {
        self.common.clone().with("ROLES", &r#"["edge"]"#)
    }

    /// Options for a process that only renders.
    pub fn render_node(&self) -> NodeOptions {
        self.common.clone().with("ROLES", &r#"["render"]"#)
    }
}

/// The group of coordinators as a server sees it.
///
/// # Errors
/// When it does not answer with 200.
pub async fn raft(admin: &Client) -> Result<Value> {
    let answer = admin.call("GET", "/admin/v1/raft", None).await?;
    ensure!(answer.status == 200, "{}", answer.body);
    Ok(answer.body)
}

/// The highest Raft term of the servers. Every election raises it, even one that fails.
pub(crate) async fn term(servers: &[Node], admin: &Client) -> Result<u64> {
    let mut highest = 0_u64;
    for server in servers {
        let group = raft(&admin.at(server.api()?)).await?;
        highest = highest.max(group["term"].as_u64().context("no term")?);
    }
    Ok(highest)
}

/// Which of the running servers leads. `admin` is a client of any of them that may use `/admin`.
///
/// # Errors
/// When none does for a minute.
pub async fn leader(servers: &[Node], admin: &Client) -> Result<usize> {
    let begun = Instant::now();
    loop {
        for (number, server) in servers.iter().enumerate() {
            let Ok(api) = server.api() else {
                continue;
            };
            if raft(&admin.at(api)).await?["state"] == "leader" {
                return Ok(number);
            }
        }
        ensure!(begun.elapsed() < ELECTION_LIMIT, "no server leads");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// The internal address of the coordinator that leads. `admin` is a client of any server that may use `/admin`.
///
/// # Errors
/// When none does for a minute.
pub async fn leader_address(admin: &Client) -> Result<String> {
    let begun = Instant::now();
    loop {
        let group = raft(admin).await?;
        let mut voters = list(&group["voters"]).iter();
        let leader = voters.find(|voter| voter["id"] == group["leader_id"]);
        if let Some(address) = leader.and_then(|leader| leader["address"].as_str()) {
            return Ok(address.to_owned());
        }
        ensure!(begun.elapsed() < ELECTION_LIMIT, "nobody leads: {group}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

pub(crate) async fn add_member(admin: &Client, address: &str, limit: Duration) -> Result<()> {
    let path = format!("/admin/v1/raft/members?address={address}");
    let begun = Instant::now();
    loop {
        let answer = admin.call("POST", &path, None).await?;
        // A request whose outcome was unknown may have added it: then all further ones are refused.
        if answer.status == 200 || has_vote(&raft(admin).await?, address) {
            return Ok(());
        }
        ensure!(begun.elapsed() < limit, "{address}: {}", answer.body);
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

pub(crate) fn has_vote(group: &Value, address: &str) -> bool {
    let mut voters = list(&group["voters"]).iter();
    voters.any(|voter| voter["address"] == address)
}

/// The first running server that is not number `lost`.
///
/// # Errors
/// When there is none.
pub fn other(servers: &[Node], lost: usize) -> Result<Api> {
    let others = servers
        .iter()
        .enumerate()
        .filter(|(number, _)| *number != lost);
    let mut apis = others.filter_map(|(_, server)| server.api().ok());
    apis.next().context("no other server runs")
}
