//! Seeded sequences of an operator's commands and mistakes, on three servers with S3 or on a single server. After each
//! mistake and its documented recovery, no stored file is lost and nothing that was revoked works.

mod deployment;
mod disks;
mod tenants;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};

use self::deployment::{Deployment, Layout, Restore, SERVERS};
use self::tenants::Tenants;
use super::kind::{Effect, Measured};
use super::results::{Results, Run};
use super::{Intensity, failed, recorded};
use crate::api::list;
use crate::claim::Bench;
use crate::cluster::raft;
use crate::fake_clock::FakeClock;

const MISTAKES_PER_RUN: usize = 3;
/// Commands before each mistake.
const COMMANDS: usize = 6;
/// The time for the first round of the loops that delete, which starts with the server.
const FIRST_SWEEP: Duration = Duration::from_secs(3);
/// The time for their second round.
const SECOND_SWEEP: Duration = Duration::from_secs(65);
/// S3 rejects requests whose clock is off by more than 15 minutes.
const CLOCK_OFFSETS: [&str; 2] = ["+10m", "-10m"];
const SHORTENED: [&str; 3] = [
    "RETENTION__ASSETS",
    "RETENTION__ARTIFACTS",
    "RETENTION__JOBS",
];

#[derive(Debug, Clone, Copy)]
enum Mistake {
    OldBackup,
    Rehearsal,
    ForcedRestore,
    FrozenCluster,
    ReturningMajority,
    WrongRemoval,
    ShorterRetention,
    ClockJump,
    OldBackupInPlace,
    RehearsalInPlace,
    ResumedSnapshot,
    Clone,
    Rollback,
    AbandonedLog,
    MissingStore,
}

/// The mistakes of both layouts, each with its name in the results.
const MISTAKES: [(Mistake, &str); 4] = [
    (Mistake::Clone, "a clone on the same store"),
    (Mistake::Rollback, "a rollback of the Raft log"),
    (Mistake::AbandonedLog, "a write after a rollback"),
    (Mistake::MissingStore, "a missing store"),
];

const SINGLE_SERVER_MISTAKES: [(Mistake, &str); 3] = [
    (
        Mistake::OldBackupInPlace,
        "a restore of any backup in place",
    ),
    (Mistake::RehearsalInPlace, "a restore over a live server"),
    (Mistake::ResumedSnapshot, "a resumed snapshot"),
];

const CLUSTER_MISTAKES: [(Mistake, &str); 8] = [
    (Mistake::OldBackup, "a restore of any backup"),
    (Mistake::Rehearsal, "a restore beside a live cluster"),
    (
        Mistake::ForcedRestore,
        "a forced restore beside a live cluster",
    ),
    (Mistake::FrozenCluster, "a restore beside a frozen cluster"),
    (
        Mistake::ReturningMajority,
        "two servers that return after a restore",
    ),
    (Mistake::WrongRemoval, "the removal of a healthy server"),
    (
        Mistake::ShorterRetention,
        "a leader with a shorter retention",
    ),
    (Mistake::ClockJump, "a leader with a wrong clock"),
];

/// Adds one run, on a deployment of its own, to `results`.
pub(super) async fn run(
    bench: &Bench,
    intensity: Intensity,
    random: StdRng,
    results: &mut Results,
) -> Result<()> {
    let layout = if results.count().is_multiple_of(2) {
        Layout::Cluster
    } else {
        Layout::SingleServer
    };
    let mut operator = Operator {
        deployment: Deployment::start(bench, layout).await?,
        tenants: Tenants::new(bench)?,
        backups: Vec::new(),
        random,
        missed_guards: Vec::new(),
    };
    match operator.run(intensity).await {
        Ok(measured) => results.push(Run {
            renders: operator.tenants.renders(),
            ..recorded(Effect::Done(measured), None)
        }),
        Err(error) => {
            let steps = operator.deployment.steps.join("; ");
            let error = error.context(format!("{layout:?}, after the steps [{steps}]"));
            failed(results, error, operator.deployment.processes())
        }
    }
}

struct Operator {
    deployment: Deployment,
    tenants: Tenants,
    /// Oldest first.
    backups: Vec<PathBuf>,
    random: StdRng,
    /// Rejections and warnings that were missing. They fail the run at its end, so that it first shows their damage.
    missed_guards: Vec<String>,
}

impl Operator {
    async fn run(&mut self, intensity: Intensity) -> Result<Measured> {
        self.tenants.set_up(&mut self.deployment).await?;
        self.back_up().await?;
        let measured = match intensity {
            Intensity::Full => self.drawn_sequence().await?,
            Intensity::Low => self.short_sequence().await?,
        };
        self.tenants.verify(&mut self.deployment).await?;
        ensure!(
            self.missed_guards.is_empty(),
            "{}",
            self.missed_guards.join("; ")
        );
        Ok(measured)
    }

    /// Forces the first backup on a live cluster, and recovers with a second that lacks a revocation.
    async fn short_sequence(&mut self) -> Result<Measured> {
        self.tenants.store(&mut self.deployment).await?;
        self.back_up().await?;
        self.tenants
            .revoke_backed_up_key(&mut self.deployment)
            .await?;
        let first = self.backups[0].clone();
        match self.deployment.layout {
            Layout::Cluster => self.take_over(first, Restore::Forced).await?,
            Layout::SingleServer => self.deployment.recover(&first).await?,
        }
        tokio::time::sleep(FIRST_SWEEP).await;
        self.recover_from_newest_backup().await?;
        Ok(Measured::new())
    }

    async fn drawn_sequence(&mut self) -> Result<Measured> {
        let mut mistakes = MISTAKES.to_vec();
        match self.deployment.layout {
            Layout::Cluster => mistakes.extend(CLUSTER_MISTAKES),
            Layout::SingleServer => mistakes.extend(SINGLE_SERVER_MISTAKES),
        }
        mistakes.shuffle(&mut self.random);
        let mut measured = Measured::new();
        for (mistake, name) in mistakes.into_iter().take(MISTAKES_PER_RUN) {
            self.commands().await?;
            let start = Instant::now();
            self.deployment.steps.push(name.to_uppercase());
            Box::pin(self.make(mistake)).await?;
            self.tenants.verify(&mut self.deployment).await?;
            measured.insert(name, start.elapsed());
        }
        // Every run ends with the loss of all servers.
        self.commands().await?;
        self.tenants
            .revoke_backed_up_key(&mut self.deployment)
            .await?;
        self.recover_from_newest_backup().await?;
        self.wait_for_sweeps().await;
        Ok(measured)
    }

    /// Stores files, which the earlier backups lack, and runs drawn commands. Half of the time, a backup is among them.
    async fn commands(&mut self) -> Result<()> {
        self.tenants.store(&mut self.deployment).await?;
        let backup_position = self.random.random_range(0..2 * COMMANDS);
        for position in 0..COMMANDS {
            if position == backup_position {
                self.back_up().await?;
            }
            self.tenants
                .command(&mut self.deployment, &mut self.random)
                .await?;
        }
        Ok(())
    }

    /// Makes the mistake, and recovers from it.
    async fn make(&mut self, mistake: Mistake) -> Result<()> {
        let leader = self.deployment.leader().await?;
        let backup = self.backups.choose(&mut self.random);
        let backup = backup.context("there is no backup")?.clone();
        match mistake {
            Mistake::OldBackup => {
                self.deployment.stop().await?;
                self.deployment
                    .restore_beside(&backup, Restore::Plain)
                    .await?;
            }
            Mistake::Rehearsal => {
                match self
                    .deployment
                    .restore_beside(&backup, Restore::Plain)
                    .await
                {
                    Err(error) if format!("{error:#}").contains("is still running") => {
                        return Ok(());
                    }
                    restored => restored?,
                }
                self.missed_guards
                    .push("a restore beside a live cluster was accepted".to_owned());
            }
            Mistake::ForcedRestore => self.take_over(backup, Restore::Forced).await?,
            Mistake::FrozenCluster => {
                self.deployment.freeze()?;
                self.take_over(backup, Restore::Plain).await?;
            }
            Mistake::ReturningMajority => return self.returning_majority(leader).await,
            Mistake::WrongRemoval => {
                if self.is_wrong_removal_rejected().await? {
                    return Ok(());
                }
                self.missed_guards
                    .push("a removal that loses the quorum was accepted".to_owned());
            }
            Mistake::ShorterRetention => return self.shorter_retention().await,
            Mistake::ClockJump => return self.clock_jump().await,
            Mistake::OldBackupInPlace => {
                self.deployment.recover(&backup).await?;
                self.wait_for_sweeps().await;
                return self.recover_from_newest_backup().await;
            }
            Mistake::RehearsalInPlace => {
                let restored = self.deployment.restore_in_place(&backup).await;
                self.expect_rejection(restored, "in use");
                return Ok(());
            }
            Mistake::ResumedSnapshot => return self.resumed_snapshot().await,
            Mistake::Clone => return self.cloned_server().await,
            Mistake::Rollback => return self.rollback().await,
            Mistake::AbandonedLog => return self.abandoned_log().await,
            Mistake::MissingStore => return self.missing_store().await,
        }
        self.wait_for_sweeps().await;
        if self.random.random() {
            return self.recover_from_newest_backup().await;
        }
        self.deployment.stop().await?;
        self.back_up_from_disk(leader).await?;
        self.recover_from_newest_backup().await
    }

    /// Notes a missed guard unless `result` is an error with `reason`.
    fn expect_rejection<T>(&mut self, result: Result<T>, reason: &str) {
        let outcome = result.map_or_else(|error| format!("{error:#}"), |_| "success".to_owned());
        if !outcome.contains(reason) {
            self.missed_guards.push(format!(
                "expected an error with {reason:?}, but got: {outcome}"
            ));
        }
    }

    /// Starts a restored server beside the cluster, whose servers must then exit.
    async fn take_over(&mut self, backup: PathBuf, how: Restore) -> Result<()> {
        self.deployment.restore_beside(&backup, how).await?;
        let missed = deployment::resume_until_exit(&mut self.deployment.servers).await?;
        self.missed_guards.extend(missed);
        Ok(())
    }

    /// Two servers freeze, the third is restored and stores new files, and then the two return.
    async fn returning_majority(&mut self, leader: usize) -> Result<()> {
        self.deployment.freeze()?;
        self.deployment.servers[leader].kill().await?;
        self.back_up_from_disk(leader).await?;
        let mut frozen = std::mem::take(&mut self.deployment.servers);
        self.recover_from_newest_backup().await?;
        self.commands().await?;
        let missed = deployment::resume_until_exit(&mut frozen).await?;
        self.missed_guards.extend(missed);
        self.deployment.retired.extend(frozen);
        Ok(())
    }

    /// Kills a server and removes another. If that is rejected, it starts the first again.
    async fn is_wrong_removal_rejected(&mut self) -> Result<bool> {
        let lost = self.random.random_range(0..SERVERS);
        let healthy = (lost + self.random.random_range(1..SERVERS)) % SERVERS;
        let id = self.deployment.servers[healthy].printed("node")?.clone();
        self.deployment.servers[lost].kill().await?;
        self.deployment.connect()?;
        let admin = self.deployment.admin();
        deployment::until("the status shows the lost server", async || {
            let group = raft(&admin).await?;
            let has_lost_one = list(&group["voters"])
                .iter()
                .any(|voter| voter["reachable"] == false);
            Ok(has_lost_one && group["has_quorum"] == true)
        })
        .await?;
        let path = format!("/admin/v1/raft/members/{id}");
        if deployment::call(&admin, "DELETE", &path, None)
            .await
            .is_ok_and(|response| response.status == 409)
        {
            self.deployment.servers[lost].start_again().await?;
            return Ok(true);
        }
        Ok(false)
    }

    async fn shorter_retention(&mut self) -> Result<()> {
        let server = self.random.random_range(0..SERVERS);
        let right = self.deployment.servers[server].options().clone();
        let wrong = SHORTENED
            .iter()
            .fold(right.clone(), |options, key| options.with(key, &"1s"));
        self.deployment.restart_as_leader(server, wrong).await?;
        self.wait_for_sweeps().await;
        let admin = self.deployment.admin();
        let reported = deployment::until("the status names the differing retention", async || {
            let group = raft(&admin).await?;
            Ok(list(&group["differing_settings"])
                .iter()
                .any(|setting| setting["name"] == "retention.assets"))
        });
        self.missed_guards
            .extend(reported.await.err().map(|error| error.to_string()));
        self.deployment.restart(server, right).await
    }

    /// Commands and a backup get the wrong time, and later ones the right time again.
    async fn clock_jump(&mut self) -> Result<()> {
        let server = self.random.random_range(0..SERVERS);
        let clock = FakeClock::new(self.deployment.file("clock"))?;
        clock.set(
            CLOCK_OFFSETS
                .choose(&mut self.random)
                .context("there is no offset")?,
        )?;
        let right = self.deployment.servers[server].options().clone();
        self.deployment
            .restart_as_leader(server, clock.on(right.clone()))
            .await?;
        self.commands().await?;
        self.back_up().await?;
        self.deployment.restart(server, right).await
    }

    async fn wait_for_sweeps(&mut self) {
        let wait = if self.random.random_ratio(1, 4) {
            SECOND_SWEEP
        } else {
            FIRST_SWEEP
        };
        tokio::time::sleep(wait).await;
    }

    async fn back_up(&mut self) -> Result<()> {
        let leader = self.deployment.leader().await?;
        self.tenants.note_backup();
        self.write_backup(leader, &[]).await
    }

    async fn back_up_from_disk(&mut self, server: usize) -> Result<()> {
        self.tenants.note_backup();
        self.write_backup(server, &["--from-disk"]).await
    }

    async fn write_backup(&mut self, server: usize, flags: &[&str]) -> Result<()> {
        let name = format!("backup-{}", self.backups.len());
        self.deployment
            .steps
            .push(format!("write {name} {flags:?}"));
        let file = self.deployment.file(&name);
        let path = file.display().to_string();
        let arguments = [&["cluster", "backup", &path], flags].concat();
        self.deployment.servers[server].call(&arguments).await?;
        self.backups.push(file);
        Ok(())
    }

    async fn recover_from_newest_backup(&mut self) -> Result<()> {
        let newest = self.backups.last().context("there is no backup")?;
        self.deployment.recover(newest).await?;
        self.tenants.note_restore();
        Ok(())
    }
}
