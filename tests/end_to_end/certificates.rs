//! Who may call the coordinator of a cluster with certificates.

use anyhow::{Context as _, Result, ensure};
use chaos::cluster::Cluster;
use framelane::internal::{CallError, Client, Credentials, Handshake};
use framelane::settings;

use super::observe::TIMEOUT;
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
