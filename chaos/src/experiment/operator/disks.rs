//! Mistakes with disks and virtual machines: clones, snapshots and missing mounts.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::deployment::{Layout, succeed, until};
use super::{Operator, SECOND_SWEEP};
use crate::api::list;

/// The time after which the store's heartbeat covers a commit.
const HEARTBEAT: Duration = Duration::from_secs(8);

impl Operator {
    /// A copy of a sole server starts beside it, and again while it is down.
    pub(super) async fn cloned_server(&mut self) -> Result<()> {
        const REASON: &str = "a copy of this data directory";
        if self.deployment.layout == Layout::Cluster {
            self.back_up().await?;
            let backup = self.backups.last().context("there is no backup")?;
            self.deployment.recover_first_server(backup).await?;
        }
        self.deployment.freeze()?;
        let copy = self.copy_log(0).await?;
        self.deployment.servers[0].process()?.signal(Signal::CONT)?;
        let options = self.deployment.elsewhere().await?.data_in(copy);
        let clone = options.start().await;
        self.tenants.store(&mut self.deployment).await?;
        if clone.is_ok() {
            tokio::time::sleep(SECOND_SWEEP).await;
        }
        self.expect_rejection(clone, REASON);
        self.deployment.stop().await?;
        self.expect_rejection(options.start().await, REASON);
        self.deployment.start_again().await?;
        self.deployment.add_other_servers().await
    }

    /// A frozen server stands for the snapshot. A copy of it works in its place, and then it resumes.
    pub(super) async fn resumed_snapshot(&mut self) -> Result<()> {
        self.deployment.freeze()?;
        let copy = self.copy_log(0).await?;
        let later = self
            .deployment
            .elsewhere()
            .await?
            .data_in(copy)
            .start()
            .await?;
        let snapshot = std::mem::replace(&mut self.deployment.servers[0], later);
        self.deployment.connect()?;
        self.commands().await?;
        self.back_up().await?;
        self.deployment.stop().await?;
        snapshot.process()?.signal(Signal::CONT)?;
        let later = std::mem::replace(&mut self.deployment.servers[0], snapshot);
        self.deployment.retired.push(later);
        tokio::time::sleep(SECOND_SWEEP).await;
        self.recover_from_newest_backup().await
    }

    /// The servers run on older copies of their logs, and then a newer backup is restored.
    pub(super) async fn rollback(&mut self) -> Result<()> {
        let copies = self.copy_logs().await?;
        self.commands().await?;
        self.back_up().await?;
        self.roll_back(copies).await?;
        self.wait_for_sweeps().await;
        self.recover_from_newest_backup().await?;
        if self.deployment.layout == Layout::SingleServer {
            self.tenants.resume_reopened(&mut self.deployment).await?;
        }
        Ok(())
    }

    /// The servers take a write on older copies of their logs, and are then restored as their log advises.
    pub(super) async fn abandoned_log(&mut self) -> Result<()> {
        self.tenants.note_backup();
        let copies = self.copy_logs().await?;
        self.tenants.suspend(&mut self.deployment).await?;
        self.tenants.store(&mut self.deployment).await?;
        self.roll_back(copies).await?;
        let key = json!({"workspace": "unused"});
        succeed(
            &self.deployment.admin(),
            "POST",
            "/admin/v1/keys",
            Some(&key),
        )
        .await?;
        let leader = self.deployment.leader().await?;
        self.deployment.stop().await?;
        self.write_backup(leader, &["--from-disk"]).await?;
        self.recover_from_newest_backup().await
    }

    /// The store is an empty directory while the servers run, and then while one starts.
    pub(super) async fn missing_store(&mut self) -> Result<()> {
        let store = self.deployment.store.clone();
        let unmounted = self.deployment.file("unmounted");
        for is_restart in [false, true] {
            fs::rename(&store, &unmounted)?;
            fs::create_dir_all(&store)?;
            self.until_store_status(|problem| problem.contains("none of this cluster's files"))
                .await?;
            if is_restart {
                self.deployment.servers[0].kill().await?;
                let started = self.deployment.servers[0].start_again().await;
                self.expect_rejection(started, "If the store is really lost");
            }
            // A request to the bucket can create its prefix again.
            let mount = async || {
                Ok(fs::remove_dir_all(&store)
                    .and(fs::rename(&unmounted, &store))
                    .is_ok())
            };
            until("the store is back", mount).await?;
            self.deployment.start_again().await?;
            self.until_store_status(str::is_empty).await?;
        }
        self.tenants.store(&mut self.deployment).await
    }

    /// Waits until every server's `/readyz` has the expected message about the store, which is empty if it works.
    async fn until_store_status(&self, is_expected: impl Fn(&str) -> bool) -> Result<()> {
        for server in &self.deployment.servers {
            until("/readyz has the store's status", async || {
                let body = server.api()?.get("/readyz").await?.body;
                let store = list(&body["error"]["details"])
                    .iter()
                    .find(|detail| detail["path"] == "store");
                let problem = store.and_then(|detail| detail["message"].as_str());
                Ok(is_expected(problem.unwrap_or_default()))
            })
            .await?;
        }
        Ok(())
    }

    /// Returns a new data directory with a copy of the `raft/` of a stopped or frozen server.
    async fn copy_log(&self, server: usize) -> Result<PathBuf> {
        let copy = tempfile::tempdir_in(self.deployment.file(""))?.keep();
        let raft = self.deployment.servers[server].data_dir().join("raft");
        let status = tokio::process::Command::new("cp")
            .arg("-a")
            .arg(raft)
            .arg(&copy)
            .status()
            .await?;
        ensure!(status.success(), "failed to copy a Raft log");
        Ok(copy)
    }

    async fn copy_logs(&mut self) -> Result<Vec<PathBuf>> {
        self.deployment.stop().await?;
        self.tenants.note_snapshot();
        let mut copies = Vec::new();
        for server in 0..self.deployment.servers.len() {
            copies.push(self.copy_log(server).await?);
        }
        self.deployment.start_again().await?;
        Ok(copies)
    }

    async fn roll_back(&mut self, copies: Vec<PathBuf>) -> Result<()> {
        tokio::time::sleep(HEARTBEAT).await;
        self.deployment.stop().await?;
        self.deployment.steps.push("roll back".to_owned());
        for (server, copy) in self.deployment.servers.iter().zip(copies) {
            let raft = server.data_dir().join("raft");
            fs::remove_dir_all(&raft)?;
            fs::rename(copy.join("raft"), raft)?;
        }
        self.deployment.start_again().await?;
        if self.deployment.layout == Layout::SingleServer {
            self.tenants.verify_closed(&self.deployment).await?;
        }
        Ok(())
    }
}
