//! Coordinators that restart at a new address, as pods do, while their names still resolve to the old one.

use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use chaos::api::Api;
use chaos::client::Client;
use chaos::cluster::{Cluster, leader_address, raft};
use chaos::compositions::plain;
use chaos::hosts::Hosts;
use chaos::node::{Node, NodeOptions, free_port};
use futures::future::try_join_all;
use tokio::net::TcpListener;
use tokio::time::sleep;

use super::observe::{TIMEOUT, until_raised};
use crate::support::server::{node, shared_turn};
use crate::support::skip;

/// How long a name resolves to the old address.
const STALE: Duration = Duration::from_secs(25);
/// Twice the default, so that a busy machine causes no election.
const HEARTBEAT: &str = "300ms";

/// How long the longest run of failed requests for `path` lasts during `work`; `None` if none fails.
async fn longest_outage(
    edge: &Api,
    path: &str,
    work: impl Future<Output = Result<()>>,
) -> Result<Option<Duration>> {
    let mut longest = None;
    let poll = async {
        let mut succeeded = Instant::now();
        loop {
            if edge.get(path).await?.status == 200 {
                succeeded = Instant::now();
            } else {
                longest = longest.max(Some(succeeded.elapsed()));
            }
            sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::select! {
        done = work => done?,
        failed = poll => return failed,
    }
    Ok(longest)
}

struct Pod {
    name: String,
    port: u16,
    address: Ipv4Addr,
}

impl Pod {
    fn advertised(&self) -> String {
        format!("{}:{}", self.name, self.port)
    }

    fn listening(&self, options: NodeOptions) -> NodeOptions {
        let listen = format!("{}:{}", self.address, self.port);
        options
            .with("CLUSTER__ADVERTISE", &self.advertised())
            .with("CLUSTER__LISTEN", &listen)
    }

    async fn replace(&mut self, process: &mut Node, hosts: &mut Hosts) -> Result<()> {
        process.stop(TIMEOUT).await?;
        // Like a deleted pod's address, it neither responds nor refuses.
        let _silent = TcpListener::bind((self.address, self.port)).await?;
        self.address = Ipv4Addr::from_bits(self.address.to_bits() + 256);
        process.reconfigure(self.listening(process.options().clone()));
        let expiry = async {
            sleep(STALE).await;
            hosts.set(&self.name, self.address)
        };
        tokio::try_join!(process.start_again(), expiry)?;
        // What `minReadySeconds` leaves after the name has expired.
        sleep(Duration::from_secs(3)).await;
        Ok(())
    }
}

#[tokio::test]
async fn a_rollout_with_stale_names_costs_one_failover() -> Result<()> {
    let turn = shared_turn().await?;
    let file = |name: &str| turn.bench.file(name).display().to_string();
    let mut hosts = Hosts::new(turn.bench.file("hosts"));
    let mut pods = Vec::new();
    for number in 1..=3 {
        let pod = Pod {
            name: format!("coordinator-{number}.test"),
            port: free_port().await?,
            address: Ipv4Addr::new(127, 77, 1, number),
        };
        hosts.set(&pod.name, pod.address)?;
        pods.push(pod);
    }
    let common = node().launched_by(&hosts.launcher());
    if let Err(reason) = common.call(&["--version"]).await {
        skip::report(&format!("this system forbids user namespaces: {reason}"));
        return Ok(());
    }
    let (authority, certificates) = (file("ca"), file("certificates"));
    let init = ["cluster", "init-ca", "--dir", &authority];
    node().call(&init).await?;
    let issue = ["cluster", "cert", "all", "--role", "coordinator", "--role"];
    let rest = ["edge", "--dir", &authority, "--out", &certificates];
    node().call(&[&issue[..], &rest].concat()).await?;
    let common = common
        .with("STORAGE__URL", &format!("file://{}", file("objects")))
        .with("CLUSTER__CERTIFICATES", &certificates)
        .with("CLUSTER__HEARTBEAT_INTERVAL", &HEARTBEAT);
    let cluster = Cluster::at(pods.iter().map(Pod::advertised).collect(), &common);
    let options = pods.iter().zip(cluster.coordinators());
    let options: Vec<_> = options.map(|(pod, own)| pod.listening(own)).collect();
    let mut processes = try_join_all(options.iter().map(NodeOptions::start)).await?;
    let edge = cluster.edge().start().await?;
    until_raised(&edge).await?;
    let api = edge.api()?;
    let path = format!("/v1/renders/{}", api.submit(&plain("waits")).await?);
    let admin = Client::open(api.clone());
    let leader = leader_address(&admin).await?;
    let leader = pods.iter().position(|pod| pod.advertised() == leader);
    let leader = leader.context("the leader is no pod")?;
    let term = raft(&admin).await?["term"].clone();

    for follower in (0..3).filter(|number| *number != leader) {
        let replace = pods[follower].replace(&mut processes[follower], &mut hosts);
        let outage = longest_outage(&api, &path, replace).await?;
        ensure!(outage.is_none(), "requests failed for {outage:?}");
        ensure!(raft(&admin).await?["term"] == term, "there was an election");
    }
    let replace = pods[leader].replace(&mut processes[leader], &mut hosts);
    let outage = longest_outage(&api, &path, replace).await?;
    ensure!(outage < Some(STALE / 2), "requests failed for {outage:?}");
    Ok(())
}
