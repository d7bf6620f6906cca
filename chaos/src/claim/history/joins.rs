//! An edge and coordinators join through proxies, which count the bytes of the state's transfer.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join;
use reqwest::Method;

use super::{Server, snapshot};
use crate::claim::Scale;
use crate::claim::findings::Findings;
use crate::client::Client;
use crate::cluster::{Cluster, has_vote, raft};
use crate::node::{Node, NodeOptions, free_port};
use crate::proxy::Proxy;

const TIMEOUT: Duration = Duration::from_secs(300);
/// More bytes than the probes and log entries during a join, and fewer than the smallest state.
const CHATTER: u64 = 512 << 10;

/// A coordinator's internal listener, and the proxy that it advertises.
pub(super) struct Member {
    listen: String,
    proxy: Proxy,
}

impl Member {
    pub(super) async fn new() -> Result<Self> {
        let listen = format!("127.0.0.1:{}", free_port().await?);
        let proxy = Proxy::start(listen.parse()?).await?;
        Ok(Self { listen, proxy })
    }

    pub(super) fn address(&self) -> String {
        self.proxy.address.to_string()
    }

    pub(super) fn options(&self, common: &NodeOptions, others: &[Self]) -> Result<NodeOptions> {
        let peers = others.iter().chain([self]).map(Self::address).collect();
        let options = Cluster::at(peers, common)
            .servers()
            .pop()
            .context("no options")?;
        Ok(options
            .with("CLUSTER__LISTEN", &self.listen)
            .with("CLUSTER__ADVERTISE", &self.address()))
    }
}

/// Starts and stops an edge, while `server` is the only coordinator.
pub(super) async fn edge(server: &Server, scale: Scale, findings: &mut Findings) -> Result<()> {
    let member = &server.member;
    let options = Cluster::at(vec![member.address()], &server.common).edge();
    let before = member.proxy.bytes();
    let started = Instant::now();
    let edge = options.start().await?;
    // A transfer that is abandoned before its first byte shows only in the log.
    if scale == Scale::Full && edge.log().contains("reconnecting") {
        findings.fail(format!(
            "an edge reconnected while joining: {}",
            edge.log_tail()
        ));
    }
    judge(
        "an edge",
        started,
        member.proxy.bytes() - before,
        &server.node,
        findings,
    )
}

/// Starts a coordinator, and adds it to the cluster and to `members`.
pub(super) async fn coordinator(
    common: &NodeOptions,
    members: &mut Vec<Member>,
    admin: &Client,
    findings: &mut Findings,
) -> Result<Node> {
    let member = Member::new().await?;
    let options = member.options(common, members)?;
    let started = Instant::now();
    let (node, rejection) = try_join(options.start(), add(&member, admin)).await?;
    let name = format!("coordinator {}", members.len() + 1);
    if let Some(rejection) = rejection {
        findings.fail(format!("{name} had to be added again: {rejection}"));
    }
    judge(&name, started, member.proxy.bytes(), &node, findings)?;
    members.push(member);
    Ok(node)
}

/// Returns the first rejection after the transfer has started. Earlier ones mean that the process is still starting.
async fn add(member: &Member, admin: &Client) -> Result<Option<String>> {
    let address = member.address();
    let path = format!("/admin/v1/raft/members?address={address}");
    let started = Instant::now();
    let mut rejection = None;
    while !has_vote(&raft(admin).await?, &address) {
        let response = admin
            .request(Method::POST, &path)
            .timeout(TIMEOUT)
            .send()
            .await?;
        if response.status().is_success() {
            break;
        }
        let text = response.text().await?;
        ensure!(started.elapsed() < TIMEOUT, "{path}: {text}");
        if rejection.is_none() && member.proxy.bytes() > CHATTER {
            rejection = Some(text);
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    Ok(rejection)
}

/// Compares the transferred bytes with the snapshot of `holder`.
fn judge(
    name: &str,
    started: Instant,
    bytes: u64,
    holder: &Node,
    findings: &mut Findings,
) -> Result<()> {
    let size = snapshot(holder)?.metadata()?.len();
    let transferred = format!(
        "transferred {} % of the snapshot's size",
        100 * bytes / size
    );
    // An edge gets the current state, whose oldest records may have expired.
    if !(size * 4 / 5..size * 11 / 10 + CHATTER).contains(&bytes) {
        findings.fail(format!("{name} {transferred}"));
    }
    findings.report(
        format!("{name} joins"),
        format!("{:.1?}, {transferred}", started.elapsed()),
    );
    Ok(())
}
