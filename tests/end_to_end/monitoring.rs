//! What a cluster tells its operator: health, logs, metrics and the CLI.

use anyhow::{Context as _, Result, ensure};
use chaos::api::list;
use chaos::client::Client;
use chaos::cluster::{Cluster, leader};
use chaos::compositions::{plain, plain_for};
use chaos::node::{Node, NodeOptions};
use futures::future::try_join_all;
use serde_json::json;

use super::observe::{TIMEOUT, metric, wait_until};
use crate::support::server::{Turn, node, shared_turn, without_installed_fonts};

async fn cluster(turn: &Turn, coordinators: usize) -> Result<Cluster> {
    let store = format!("file://{}", turn.bench.file("objects").display());
    Cluster::new(
        coordinators,
        &without_installed_fonts(node())
            .slots(1)
            .with("STORAGE__URL", &store),
    )
    .await
}

async fn cli(server: &Node, command: &str) -> Result<String> {
    let line = format!("{command} --server {}", server.api()?.edge());
    server.call(&line.split(' ').collect::<Vec<_>>()).await
}

/// Waits for a log line with all `parts`, and checks that it is the only one.
async fn logged_once(server: &Node, parts: &[&str]) -> Result<()> {
    let count = || {
        server
            .log()
            .lines()
            .filter(|line| parts.iter().all(|part| line.contains(part)))
            .count()
    };
    wait_until(&format!("{parts:?} is logged"), async || Ok(count() > 0))
        .await
        .with_context(|| server.log())?;
    ensure!(count() == 1, "{parts:?} in {}", server.log());
    Ok(())
}

/// Waits until every running server reports exactly the stopped coordinators as unreachable.
async fn expect_health(servers: &[Node], has_quorum: bool, tolerance: u64) -> Result<()> {
    let running: Vec<_> = servers
        .iter()
        .filter(|server| server.is_running())
        .collect();
    let ids: Vec<_> = running
        .iter()
        .filter_map(|server| server.printed("node").ok())
        .collect();
    for server in running {
        wait_until("the health is right", async || {
            let group = server.api()?.get("/admin/v1/raft").await?.body;
            let mut is_right =
                group["has_quorum"] == has_quorum && group["failure_tolerance"] == tolerance;
            for voter in list(&group["voters"]) {
                let is_up = ids.contains(&&voter["id"]);
                let gauge = metric(
                    server,
                    &format!("raft_member_up{{member={}}}", voter["address"]),
                )
                .await?;
                is_right &= voter["reachable"] == is_up && gauge == u64::from(is_up);
            }
            Ok(is_right)
        })
        .await?;
    }
    Ok(())
}

#[tokio::test]
async fn every_server_reports_dead_coordinators_and_a_lost_quorum() -> Result<()> {
    let turn = shared_turn().await?;
    let cluster = cluster(&turn, 3).await?;
    let options = [cluster.coordinators(), vec![cluster.edge()]].concat();
    let mut servers = try_join_all(options.iter().map(NodeOptions::start)).await?;
    let admin = Client::open(servers[3].api()?);
    expect_health(&servers, true, 1).await?;
    ensure!(
        cli(&servers[3], "cluster status")
            .await?
            .contains("tolerates 1 more")
    );

    let first = leader(&servers[..3], &admin).await?;
    let followers = [1, 2].map(|offset| (first + offset) % 3);
    let dead = servers[followers[0]].printed("node")?.to_string();
    servers[followers[0]].kill().await?;
    expect_health(&servers, true, 0).await?;
    let status = cli(&servers[3], "cluster status").await?;
    ensure!(
        status.contains("tolerates 0 more") && status.contains("unreachable"),
        "{status}"
    );

    // A leader without followers still considers itself the leader.
    servers[followers[1]].kill().await?;
    expect_health(&servers, false, 0).await?;
    for command in ["cluster status", "cluster status --json"] {
        let error = cli(&servers[first], command).await.unwrap_err().to_string();
        ensure!(error.contains("no quorum"), "{error}");
    }
    let nodes = servers[first].api()?.get("/admin/v1/nodes").await?.body;
    assert_eq!(nodes["has_quorum"], false);
    let file = turn.bench.file("backup").display().to_string();
    let error = servers[first]
        .call(&["cluster", "backup", &file])
        .await
        .unwrap_err()
        .to_string();
    ensure!(error.contains("--from-disk"), "{error}");
    for server in [&servers[first], &servers[3]] {
        logged_once(server, &["coordinator is unreachable", &dead]).await?;
        let log = server.log();
        ensure!(
            log.contains("quorum lost") && log.lines().count() < 50 && !log.contains('\x1b'),
            "{log}"
        );
    }

    servers[first].kill().await?;
    let [one, two] = servers.get_disjoint_mut(followers)?;
    tokio::try_join!(one.start_again(), two.start_again())?;
    expect_health(&servers, true, 0).await?;
    wait_until("a leader change is counted", async || {
        Ok(metric(&servers[3], "raft_leader_changes_total").await? > 0)
    })
    .await
}

#[tokio::test]
async fn renders_attempts_and_worker_deaths_are_logged_and_counted() -> Result<()> {
    let turn = shared_turn().await?;
    let server = node()
        .slots(1)
        .segment_cache(1 << 30)
        .with("RENDER__WORKER_MEMORY", &"17 GiB")
        .start()
        .await?;
    ensure!(!server.log().contains("GiB of memory"), "{}", server.log());
    let (api, origin) = (server.api()?, turn.bench.origin().await?);
    let node = server.printed("node")?.to_string();
    let missing = json!({"elements": [{"type": "video", "source_url": origin.url("missing.mp4")}]});
    for (composition, status, shown) in [
        (plain("One"), "completed", "done"),
        (plain("One"), "completed", "done (cache hit)"),
        (missing, "failed", "failed: source_not_found"),
    ] {
        let id = api.submit(&composition).await?;
        logged_once(&server, &["render accepted", &id]).await?;
        logged_once(&server, &["render finished", &id, status]).await?;
        let job = cli(&server, &format!("jobs show {id}")).await?;
        ensure!(job.contains(&format!("on node {node}: {shown}")), "{job}");
    }
    logged_once(&server, &["attempt failed", &node, "source_not_found"]).await?;

    let long = plain_for("Long", 3000);
    let id = api.submit(&long).await?;
    api.progressed(&id, 0.0001, TIMEOUT).await?;
    wait_until("a worker is killed during a task", async || {
        if server.log().contains("worker died") {
            return Ok(true);
        }
        let before = worker_deaths(&server).await?;
        // An idle worker that was killed may have no successor yet.
        if let Ok(worker) = server.busiest_worker().await {
            worker.kill()?;
            let counted = wait_until("the death is counted", async || {
                Ok(worker_deaths(&server).await? > before)
            });
            // The death of a worker without a slot is never counted.
            tokio::time::timeout(TIMEOUT / 8, counted)
                .await
                .unwrap_or(Ok(()))?;
        }
        Ok(false)
    })
    .await?;
    logged_once(&server, &["worker died", &id, &node]).await?;
    logged_once(&server, &["attempt failed", &id, &node, "engine_error"]).await?;
    api.cancel(&id).await?;
    logged_once(&server, &["render finished", &id, "cancelled"]).await?;

    for (series, expected) in [
        (r#"renders_total{status="completed",code=""}"#, 2),
        (
            r#"renders_total{status="failed",code="source_not_found"}"#,
            1,
        ),
        (r#"render_seconds_count{status="cancelled"}"#, 1),
        ("render_queue_seconds_count", 4),
        (r#"task_seconds_count{kind="join"}"#, 2),
        (r#"worker_deaths_total{cause="task"}"#, 1),
        ("nodes_ready", 1),
        ("slots", 1),
        ("slots_total", 1),
    ] {
        assert_eq!(metric(&server, series).await?, expected, "{series}");
    }
    cli(&server, &format!("nodes drain {node}")).await?;
    assert_eq!(metric(&server, "nodes_ready").await?, 0);
    for directory in ["data", "raft", "scratch", "cache", "objects"] {
        let labels = format!("{{directory={directory:?}}}");
        let free = metric(&server, &format!("disk_free_bytes{labels}")).await?;
        let size = metric(&server, &format!("disk_size_bytes{labels}")).await?;
        ensure!(
            (1..size).contains(&free),
            "{directory}: {free} of {size} bytes"
        );
    }
    let exposed = api.get("/metrics").await?.body;
    let exposed = exposed.as_str().context("no metrics")?;
    let queries = [
        include_str!("../../config/monitoring/alerts.yaml"),
        include_str!("../../config/monitoring/dashboard.json"),
    ];
    for name in queries.into_iter().flat_map(metric_names) {
        ensure!(
            metric_names(exposed).any(|known| known == name),
            "{name} is not exposed"
        );
    }
    let documented = include_str!("../../docs/operations/monitoring.md");
    for name in exposed
        .lines()
        .filter(|line| line.starts_with("# TYPE"))
        .flat_map(metric_names)
    {
        ensure!(
            metric_names(documented).any(|known| known == name),
            "{name} is not documented"
        );
    }
    Ok(())
}

async fn worker_deaths(server: &Node) -> Result<u64> {
    let busy = metric(server, r#"worker_deaths_total{cause="task"}"#).await?;
    let idle = metric(server, r#"worker_deaths_total{cause="idle"}"#).await?;
    Ok(busy + idle)
}

fn metric_names(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_')
        .filter(|word| word.starts_with("framelane_"))
}

#[tokio::test]
async fn nodes_show_their_fonts_and_a_lost_one_expires_its_leases() -> Result<()> {
    let turn = shared_turn().await?;
    let cluster = cluster(&turn, 1).await?;
    let fonts = tempfile::tempdir()?;
    std::fs::write(
        fonts.path().join("brand.woff2"),
        include_bytes!("../fonts/quicksand-variable.woff2"),
    )?;
    let without = cluster
        .servers()
        .remove(0)
        .with("FONTS__DIRECTORY", &fonts.path().join("typo").display());
    let (with, edge) = (
        cluster
            .render_node()
            .with("FONTS__DIRECTORY", &fonts.path().display()),
        cluster.edge(),
    );
    let (server, mut with, edge) = tokio::try_join!(without.start(), with.start(), edge.start())?;
    logged_once(&server, &["WARN", "fonts.directory does not exist", "typo"]).await?;

    let id = server.printed("node")?.to_string();
    let details = format!("name={} backend=", framelane::roles::machine_name());
    wait_until("the edge lists the missing font", async || {
        let nodes = cli(&edge, "nodes list").await?;
        Ok(nodes.lines().count() == 2
            && nodes.lines().all(|line| {
                line.contains(&details)
                    && line.ends_with("missing fonts: Quicksand") == line.starts_with(&id)
            }))
    })
    .await?;

    cli(&edge, &format!("nodes drain {id}")).await?;
    let (api, lost) = (edge.api()?, with.printed("node")?.to_string());
    let render = api.submit(&plain_for("Long", 3000)).await?;
    api.progressed(&render, 0.0001, TIMEOUT).await?;
    with.kill().await?;
    wait_until("a lease expires", async || {
        Ok(server.log().lines().any(|line| {
            ["lease_expired", &render, &lost]
                .iter()
                .all(|part| line.contains(part))
        }))
    })
    .await?;
    ensure!(metric(&server, "lease_expiries_total").await? > 0);
    Ok(())
}

#[tokio::test]
async fn a_scrape_reports_readiness_without_any_other_request() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = node().start().await?;
    let passes = async |check| metric(&server, &format!("ready{{check={check:?}}}")).await;
    for check in ["render", "store", "data_dir"] {
        wait_until(check, async || Ok(passes(check).await? == 1)).await?;
    }
    std::fs::create_dir(server.data_dir().join(".write-probe"))?;
    wait_until("the check fails", async || {
        Ok(passes("data_dir").await? == 0)
    })
    .await
}
