//! A new cluster from a backup, and the rehearsal of that. Both reconcile the backup with the store in the same way.

use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, bail, ensure};
use cluster::State;
use cluster::backup::{Backup, BackupError, BackupObjects, RestoreTarget};
use cluster::coordinator::{Error, MachineClock as _, SystemClock};
use humantime_serde::re::humantime::{format_duration, format_rfc3339_seconds};

use super::inventory::Inventory;
use super::objects::{self, Mode};
use super::replay;
use super::successors::{SuccessorActs, Successors};
use crate::roles::coordinator::advertised;
use crate::roles::edge::existing_sealer;
use crate::roles::ownership::takeover::{self, Clusters};
use crate::roles::storage;
use crate::settings::Settings;
use crate::store::ObjectStore;
use crate::webhook::stored_secrets;

/// What a restore tells the operator.
#[derive(Debug, Default)]
pub(crate) struct Report {
    pub(crate) facts: Vec<String>,
    /// Everything that is missing or needs attention.
    pub(crate) warnings: Vec<String>,
}

/// When a restore takes the store from another cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Takeover {
    /// If the backup's cluster has used the store, and no cluster is running.
    #[default]
    IfStopped,
    Forced,
}

/// The operator's decisions about a restore.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Options {
    pub(crate) takeover: Takeover,
    /// Whether an existing Raft log is moved aside.
    pub(crate) replace: bool,
    pub(crate) successor_acts: Option<SuccessorActs>,
}

/// Restores the backup `file` into the data directory of `settings`, as the first coordinator of a new
/// cluster, and takes over the object store. Returns the new cluster's id, and a report.
///
/// # Errors
/// When the directory has a log already, the file is not a backup, or a cluster is running on the store.
pub(crate) async fn restore(
    settings: &Settings,
    file: &Path,
    options: Options,
) -> anyhow::Result<(String, Report)> {
    let (mut backup, carried) = read(file)?;
    let data_dir = &settings.data_dir;
    ensure!(
        !options.replace || !settings.storage.url.is_empty() || data_dir.try_exists()?,
        "there is no data directory `{}` to restore into: add the server's --config or --data-dir. On a new machine, \
         first copy `objects/` into it, or omit --replace to restore without uploads and outputs",
        data_dir.display()
    );
    settings.create_data_dir()?;
    let mut target = match RestoreTarget::lock(data_dir).await {
        Err(error @ BackupError::Coordinator(Error::InUse { .. })) => {
            bail!("{error}: stop the server, or rehearse with --check")
        }
        locked => locked.with_context(|| format!("failed to lock `{}`", data_dir.display()))?,
    };
    if !options.replace {
        target.ensure_unused()?;
    }
    let marks = storage::marks(settings, &settings.objects_dir());
    let store = storage::open(settings, &marks).await?;
    let previous = backup.cluster_id.clone();
    if options.takeover == Takeover::IfStopped {
        if let Some(problem) = unrelated_owner(settings, &*store, &previous).await? {
            bail!(problem);
        }
        ensure!(
            !takeover::is_running(&*store).await?,
            "a cluster is still running on the object store `{}`, and a restore would end it. Stop all of its \
             servers first. To rehearse, use --check; to end that cluster anyway, use --force",
            storage::place(settings)
        );
    }
    let successors = Successors::read(&*store, &backup, options.successor_acts).await?;
    if let Some(problem) = successors.problem() {
        bail!(problem);
    }
    let mut report = describe(&backup, file);
    reconcile(
        settings,
        &*store,
        &mut backup,
        carried,
        &successors,
        Mode::Restore,
        &mut report,
    )
    .await?;
    let address = advertised(&settings.cluster, settings.cluster.listen);
    let install = async {
        if options.replace
            && let Some(replaced) = target
                .move_aside()
                .context("failed to move `raft/` aside")?
        {
            report.facts.push(format!(
                "previous Raft log: moved to `{}`; delete it once you have checked the restored server",
                replaced.display()
            ));
        }
        let cluster = target.write(backup, &address).await?.cluster_id;
        let recorded = successors.record(&*store).await;
        recorded.context("failed to record --successor-acts in the object store")?;
        // Last, so that a restore which fails leaves the previous cluster able to start.
        let taken = takeover::take_over(&*store, &previous, &cluster).await;
        taken.context("failed to take over the object store: repeat the restore")?;
        anyhow::Ok(cluster)
    };
    match install.await {
        Ok(cluster) => Ok((cluster, report)),
        Err(error) => {
            let rolled_back = target.roll_back();
            rolled_back.with_context(|| format!("{error:#}; then failed to put `raft/` back"))?;
            Err(error)
        }
    }
}

/// The report of a restore, without a write to the store or the data directory.
pub(crate) async fn check(
    settings: &Settings,
    file: &Path,
    successor_acts: Option<SuccessorActs>,
) -> anyhow::Result<Report> {
    let (mut backup, carried) = read(file)?;
    let store = storage::inspect(settings)?;
    let mut report = describe(&backup, file);
    let problem = unrelated_owner(settings, &*store, &backup.cluster_id).await?;
    report.warnings.extend(problem);
    let successors = Successors::read(&*store, &backup, successor_acts).await?;
    report.warnings.extend(successors.problem());
    reconcile(
        settings,
        &*store,
        &mut backup,
        carried,
        &successors,
        Mode::Check,
        &mut report,
    )
    .await?;
    Ok(report)
}

fn read(file: &Path) -> anyhow::Result<(Backup, BackupObjects)> {
    let backup = Backup::read(file);
    backup.with_context(|| format!("failed to restore `{}`", file.display()))
}

/// The problem, if the store is another cluster's and has no trace of `cluster`.
async fn unrelated_owner(
    settings: &Settings,
    store: &dyn ObjectStore,
    cluster: &str,
) -> anyhow::Result<Option<String>> {
    let clusters = Clusters::read(store).await?;
    let other = clusters.other_owner(cluster);
    Ok(other.filter(|_| !clusters.knows(cluster)).map(|other| {
        format!(
            "the object store `{}` contains the marker of another cluster, {other}, and no trace of the \
             backup's cluster, {cluster}. Check storage.url; if it is right, restore with --force",
            storage::place(settings)
        )
    }))
}

fn describe(backup: &Backup, file: &Path) -> Report {
    let state = &backup.state;
    let when = |time: SystemTime| {
        let age = Duration::from_secs(time.elapsed().unwrap_or_default().as_secs());
        format!(
            "{} ({} ago)",
            format_rfc3339_seconds(time),
            format_duration(age)
        )
    };
    let mut facts = vec![format!("backup of cluster: {}", backup.cluster_id)];
    let written = std::fs::metadata(file).and_then(|file| file.modified());
    facts.extend(
        written
            .ok()
            .map(|time| format!("file written: {}", when(time))),
    );
    let changed = UNIX_EPOCH + Duration::from_millis(state.now.0);
    facts.push(format!("last change: {}", when(changed)));
    facts.push(format!(
        "records: renders and tasks {} (unfinished {}), uploads and imports {}, projects {}, batches {}, \
         API keys {}, webhook endpoints {}",
        state.jobs.values().filter(|job| !job.is_transfer()).count(),
        unfinished_jobs(state),
        state.assets.len(),
        state.library.projects.len(),
        state.library.batches.len(),
        state.keys.len(),
        state.endpoints.len(),
    ));
    Report {
        facts,
        warnings: Vec::new(),
    }
}

fn unfinished_jobs(state: &State) -> usize {
    let active = state.active.keys().filter_map(|id| state.jobs.get(id));
    active.filter(|job| !job.is_transfer()).count()
}

/// Brings the backup's state up to date with what the store shows of the time since.
async fn reconcile(
    settings: &Settings,
    store: &dyn ObjectStore,
    backup: &mut Backup,
    carried: BackupObjects,
    successors: &Successors,
    mode: Mode,
    report: &mut Report,
) -> anyhow::Result<()> {
    let failed = || {
        format!(
            "failed to compare the backup with `{}`",
            storage::place(settings)
        )
    };
    let now = SystemClock.wall();
    let cluster = &backup.cluster_id;
    if !Clusters::read(store)
        .await
        .with_context(failed)?
        .knows(cluster)
    {
        report.warnings.push(format!(
            "the object store `{}` has no trace of the backup's cluster, {cluster}, so keys that were revoked after the \
             backup work again. Check storage.url",
            storage::place(settings)
        ));
    }
    replay::acts(store, backup, successors, report)
        .await
        .with_context(failed)?;
    let state = &mut backup.state;
    let mut files = Inventory::list(store).await.with_context(failed)?;
    let outputs = files.lost_outputs(state, &settings.retention, now);
    replay::purges(store, state, outputs, successors, report)
        .await
        .with_context(failed)?;
    // After all commands, because it edits the state directly.
    let restored = objects::restore(store, carried, state, mode).await;
    let restored = restored.context("failed to restore the stored objects")?;
    files.add(restored.objects);
    report.warnings.extend(restored.losses);
    let missing = files.missing(state, &settings.retention, now);
    if mode == Mode::Check {
        report
            .facts
            .push(format!("missing files: {}", missing.len()));
    }
    report.warnings.extend(missing);
    report
        .facts
        .push(files.unknown(state).describe(&settings.retention));
    check_secrets(settings, state, report)
}

fn check_secrets(settings: &Settings, state: &State, report: &mut Report) -> anyhow::Result<()> {
    let sealer = existing_sealer(&settings.cluster, &settings.data_dir)?;
    let opens = |secret| sealer.as_ref().is_some_and(|it| it.open(secret).is_ok());
    let all = stored_secrets(state).count();
    let unreadable = stored_secrets(state)
        .filter(|secret| !opens(secret))
        .count();
    report.facts.push(format!(
        "webhook secrets: {} of {all} can be decrypted",
        all - unreadable
    ));
    if unreadable > 0 {
        report.warnings.push(format!(
            "{unreadable} of {all} webhook secrets were encrypted with another secret, so their webhooks cannot be \
             signed. Before you start the server, add the cluster.secret from the time of the backup to \
             cluster.previous_secrets; if there was none, copy the old sealing.key into the data directory"
        ));
    }
    Ok(())
}
