//! Who may call the coordinator of a cluster with certificates, and when these expire.

use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result, ensure};
use chaos::cluster::Cluster;
use framelane::internal::{CallError, Client, Credentials, Handshake, Peer, authority};
use framelane::settings;

use super::observe::{TIMEOUT, metric, wait_until};
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn strangers_and_nodes_of_another_role_or_cluster_are_refused() -> Result<()> {
    let turn = shared_turn().await?;
    let at = |name: &str| turn.bench.file(name).display().to_string();
    for authority in ["own", "foreign"] {
        let init = ["cluster", "init-ca", "--dir", &at(authority)];
        node().call(&init).await?;
    }
    for (name, authority, role) in [
        ("coordinator", "own", "coordinator"),
        ("edge", "own", "edge"),
        ("render", "own", "render"),
        ("stranger", "foreign", "coordinator"),
    ] {
        let (authority, out) = (at(authority), at(name));
        let cert = ["cluster", "cert", name, "--role", role, "--dir", &authority];
        let cert = [&cert[..], &["--out", &out]].concat();
        node().call(&cert).await?;
    }
    // It trusts the coordinator, so that only the coordinator can refuse it.
    let own = std::fs::read(turn.bench.file("own").join("ca.pem"))?;
    let trusted = turn.bench.file("stranger").join("ca.pem");
    std::fs::write(&trusted, [std::fs::read(&trusted)?, own].concat())?;
    let common = node()
        .with("STORAGE__URL", &format!("file://{}", at("objects")))
        .with("CLUSTER__CERTIFICATES", &at("coordinator"));
    let cluster = Cluster::new(1, &common).await?;
    let options = cluster.coordinators().pop().context("no options")?;
    let coordinator = options.start().await?;
    let address = coordinator.printed("cluster")?.as_str();
    let address = address.context("no address")?.to_owned();

    let call = async |name: &str, path: &str, cluster: Option<&str>| -> Result<_> {
        let own = settings::Cluster {
            certificates: turn.bench.file(name),
            ..settings::Cluster::default()
        };
        let credentials = Credentials::load(&own).await?.context("no credentials")?;
        let handshake = Handshake::default();
        if let Some(cluster) = cluster {
            handshake.join(cluster)?;
        }
        let client = Client::new(credentials, handshake);
        Ok(client
            .call(&address, path, Vec::new().into(), TIMEOUT)
            .await)
    };
    let welcome = call("render", "/node/cluster", None).await?;
    ensure!(welcome.is_ok(), "a render node is refused: {welcome:?}");

    for (name, path) in [
        ("render", "/member/append"),
        ("render", "/member/propose"),
        ("edge", "/node/register"),
        ("edge", "/member/vote"),
    ] {
        let refused = call(name, path, None).await?;
        let is_forbidden =
            matches!(&refused, Err(CallError::Refused { status, .. }) if *status == 403);
        ensure!(is_forbidden, "{path} for the role {name}: {refused:?}");
    }
    let stranger = call("stranger", "/node/cluster", None).await?;
    ensure!(
        matches!(stranger, Err(CallError::NotSent(_))),
        "a certificate of another authority: {stranger:?}"
    );
    let other = call("render", "/node/cluster", Some("another")).await?;
    ensure!(
        matches!(other, Err(CallError::Refused { .. })),
        "a node of another cluster: {other:?}"
    );
    Ok(())
}

#[tokio::test]
async fn the_expiry_metrics_follow_a_reload() -> Result<()> {
    const DAY: Duration = Duration::from_secs(86_400);
    let turn = shared_turn().await?;
    let ca = turn.bench.file("ca");
    let files = turn.bench.file("certificates");
    let peer = Peer {
        name: "server".to_owned(),
        roles: vec![
            settings::Role::Coordinator,
            settings::Role::Edge,
            settings::Role::Render,
        ],
    };
    let overwrite = true;
    let ca_expiry = authority::create(&ca, 100 * DAY, overwrite)?;
    let node_expiry = authority::issue(&ca, &peer, &files, DAY, overwrite)?;
    let store = format!("file://{}", turn.bench.file("objects").display());
    let common = node()
        .slots(1)
        .with("STORAGE__URL", &store)
        .with("CLUSTER__CERTIFICATES", &files.display());
    let options = Cluster::new(1, &common).await?.servers().remove(0);
    let server = options.start().await?;
    let reports = async |file: &str, expiry: SystemTime| -> Result<()> {
        let series = format!("certificate_expiry_timestamp_seconds{{file={file:?}}}");
        let expected = expiry.duration_since(SystemTime::UNIX_EPOCH)?.as_secs();
        wait_until(&series, async || {
            Ok(metric(&server, &series).await? == expected)
        })
        .await
    };
    reports("node.pem", node_expiry).await?;
    reports("ca.pem", ca_expiry).await?;

    let second_ca = turn.bench.file("second-ca");
    let second_expiry = authority::create(&second_ca, 50 * DAY, overwrite)?;
    let mut trusted = std::fs::read(ca.join("ca.pem"))?;
    trusted.extend(std::fs::read(second_ca.join("ca.pem"))?);
    std::fs::write(ca.join("ca.pem"), trusted)?;
    let renewed_expiry = authority::issue(&ca, &peer, &files, 30 * DAY, overwrite)?;
    reports("node.pem", renewed_expiry).await?;
    reports("ca.pem", second_expiry).await
}
