//! Backups of a cluster's state, and new clusters made from them.

mod inventory;
mod objects;
mod replay;
mod restore;
mod series;
mod successors;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use cluster::backup::{Backup, BackupWriter};
use cluster::coordinator::{MachineClock as _, MemberLink as _, SystemClock};
use cluster::model::ObjectKey;
use cluster::replica::{ReplicaOptions, has_quorum};
use cluster::{ReadReplica, State};

use super::keys::KeyStore;
use crate::internal::{Client, Credentials, Handshake};
use crate::roles::coordinator::{InternalLink, advertised};
use crate::roles::storage;
use crate::settings::Settings;
use crate::store::{fail_fast, keys};

pub(crate) use restore::{Options, Report, Takeover, check, restore};
pub(crate) use series::write_series;
pub(crate) use successors::SuccessorActs;

/// Longest wait for the state of a running cluster.
const LIMIT: Duration = Duration::from_secs(600);
/// Long enough for an election.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(8);

/// Writes everything that was committed before the call to `file`: of the cluster that the server of
/// this machine belongs to, or of the data directory if no server has it. `from_disk`: what the data directory has,
/// although there are others.
///
/// # Errors
/// When no coordinator answers, or the file cannot be written. If only the object store fails, or has lost a
/// project or batch, the file is still written, with the state.
pub async fn write(settings: &Settings, file: &Path, from_disk: bool) -> anyhow::Result<()> {
    let backup = take(settings, from_disk).await?;
    let lost = save(settings, &backup, file, from_disk).await?;
    ensure_whole(file, &lost)?;
    if let Err(error) = note_time(settings, &backup.cluster_id).await {
        tracing::warn!("failed to record the backup's time for monitoring: {error:#}");
    }
    Ok(())
}

async fn take(settings: &Settings, from_disk: bool) -> anyhow::Result<Backup> {
    if from_disk {
        Ok(Backup::of_stopped(&settings.data_dir).await?)
    } else {
        committed(settings).await
    }
}

/// Writes the file, and returns the objects that it lacks although the cluster still names them.
async fn save(
    settings: &Settings,
    backup: &Backup,
    file: &Path,
    from_disk: bool,
) -> anyhow::Result<BTreeSet<ObjectKey>> {
    let failed = || format!("failed to write `{}`", file.display());
    let mut writer = BackupWriter::create(backup, file).with_context(failed)?;
    let copied = objects::copy(settings, &backup.state, &mut writer)
        .await
        .with_context(failed)?;
    writer.finish().with_context(failed)?;
    let incomplete = || {
        format!(
            "`{}` has the cluster state, but not all projects and batches",
            file.display()
        )
    };
    let missing = copied.with_context(incomplete)?;
    if missing.is_empty() {
        return Ok(missing);
    }
    // An edit or a deletion since the state was read also removes objects.
    let current = Box::pin(take(settings, from_disk))
        .await
        .with_context(incomplete)?;
    let named = objects::carried_objects(&current.state).into_iter();
    Ok(named
        .map(|object| object.key)
        .filter(|key| missing.contains(key))
        .collect())
}

fn ensure_whole(file: &Path, lost: &BTreeSet<ObjectKey>) -> anyhow::Result<()> {
    for key in lost {
        tracing::warn!(%key, "not in the backup: the object is missing or damaged");
    }
    ensure!(
        lost.is_empty(),
        "wrote `{}` with the cluster state, but without {} of its projects' and batches' objects, which the object \
         store has lost. To put them back, stop all servers, take another backup with --from-disk, restore an \
         earlier backup that has them, and then restore the new one. Or delete those projects and batches",
        file.display(),
        lost.len()
    );
    Ok(())
}

/// Records in the store of `cluster` that a backup was just made.
async fn note_time(settings: &Settings, cluster: &str) -> anyhow::Result<()> {
    let store = storage::connect_to_cluster(settings, cluster).await?;
    let now = SystemClock.wall().to_string();
    fail_fast(&*store)
        .put(keys::last_backup(), now.into())
        .await?;
    Ok(())
}

async fn committed(settings: &Settings) -> anyhow::Result<Backup> {
    Ok(match Credentials::load(&settings.cluster).await? {
        Some(credentials) if KeyStore::is_served(settings)? || !KeyStore::exists(settings) => {
            let read = read_running(settings, credentials);
            let read = tokio::time::timeout(LIMIT, read).await;
            read.context("failed to fetch the state from any coordinator")??
        }
        _ => {
            ensure!(
                !KeyStore::is_served(settings)?,
                "a running server has locked this data directory: stop it, or set \
                 cluster.secret for an online backup"
            );
            ensure!(
                KeyStore::exists(settings),
                "this data directory contains no cluster state"
            );
            let kept = KeyStore::open(settings).await?;
            let backup = kept.backup();
            kept.close().await;
            backup
        }
    })
}

async fn read_running(settings: &Settings, credentials: Credentials) -> anyhow::Result<Backup> {
    let handshake = Handshake::default();
    let client = Client::new(credentials, handshake.clone());
    let own = advertised(&settings.cluster, settings.cluster.listen);
    let mut peers = settings.cluster.peers.clone();
    if !peers.contains(&own) {
        peers.push(own);
    }
    let link = Arc::new(InternalLink::new(&client, &handshake, &settings.cluster));
    let caught_up = async {
        let replica = ReadReplica::open(ReplicaOptions {
            link: link.clone(),
            peers: peers.clone(),
            clock: Arc::new(SystemClock),
        });
        let replica = replica.await?;
        while replica.catch_up().await.is_err() {}
        anyhow::Ok(replica)
    };
    let replica = tokio::select! {
        replica = caught_up => replica?,
        () = quorum_lost(&link, &peers) => bail!(
            "failed to reach a quorum of coordinators. Start the missing ones, or stop a surviving \
             server and back up its data directory with --from-disk"
        ),
    };
    let backup = Backup {
        cluster_id: replica.cluster_id().to_owned(),
        state: State::clone(&replica.state()),
    };
    replica.shutdown();
    Ok(backup)
}

async fn quorum_lost(link: &InternalLink, peers: &[String]) {
    let mut confirmed = Instant::now();
    while confirmed.elapsed() < link.timing().scale(QUORUM_TIMEOUT) {
        if has_quorum(link, peers).await {
            confirmed = Instant::now();
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}
