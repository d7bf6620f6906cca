//! Gauges of free disk space and certificate expiry, for a process of any role.

use std::path::PathBuf;
use std::time::Duration;

use cluster::disk_space::DiskSpace;
use tokio_util::sync::CancellationToken;

use super::coordinator::Rounds;
use crate::internal::Client;
use crate::settings::{Role, Settings};
use crate::telemetry::metrics::operations as metrics;

const INTERVAL: Duration = Duration::from_secs(2);

/// The directories that the process writes, by label. Each may be a mount of its own.
fn directories(settings: &Settings) -> Vec<(&'static str, PathBuf)> {
    let mut directories = vec![("data", settings.data_dir.clone())];
    for (role, name) in [
        (Role::Coordinator, "raft"),
        (Role::Render, "scratch"),
        (Role::Render, "cache"),
    ] {
        if settings.runs(role) {
            directories.push((name, settings.data_dir.join(name)));
        }
    }
    if settings.bucket().is_none() {
        directories.push(("objects", settings.objects_dir()));
    }
    directories
}

/// Updates the gauges until `stop` is cancelled. A process without a `client` has no certificates.
pub(crate) fn report(
    settings: &Settings,
    client: Option<Client>,
    stop: CancellationToken,
) -> impl Future<Output = ()> + use<> {
    // Each has its own loop, because a network file system can hang.
    let disks: Vec<_> = directories(settings)
        .into_iter()
        .map(|(label, path)| report_disk(label, path, stop.clone()))
        .collect();
    async move {
        tokio::join!(
            futures::future::join_all(disks),
            report_certificates(client, stop)
        );
    }
}

async fn report_disk(label: &'static str, path: PathBuf, stop: CancellationToken) {
    let mut rounds = Rounds::new(INTERVAL, stop);
    while rounds.next().await {
        let mut path = path.clone();
        let measure = move || {
            // The cache is created on first use.
            if label == "cache" && matches!(path.try_exists(), Ok(false)) {
                path.pop();
            }
            DiskSpace::of(&path)
        };
        let measured = tokio::task::spawn_blocking(measure).await;
        let space = measured.ok().and_then(Result::ok);
        metrics::disk(
            label,
            space.map(|space| space.available),
            space.map(|space| space.total),
        );
    }
}

async fn report_certificates(client: Option<Client>, stop: CancellationToken) {
    let mut rounds = Rounds::new(INTERVAL, stop);
    while rounds.next().await {
        let expiry = client
            .as_ref()
            .map(Client::certificate_expiry)
            .unwrap_or_default();
        metrics::certificate_expiry("node.pem", expiry.node);
        metrics::certificate_expiry("ca.pem", expiry.authority);
    }
}
