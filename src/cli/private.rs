//! A server that lives as long as one call of the command line, by default on a temporary data directory,
//! with one key that is never given out.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context;
use framelane_composition::capability::SpeechUse;
use tokio::signal::unix::{SignalKind, signal};

use super::api::Api;
use super::{ConfigFlags, LAST_CALLS};
use crate::app::App;
use crate::roles::render::Lifetime;
use crate::settings::{Admin, Cluster, Quota, Settings, Storage};
use crate::worker::program;

/// Options of the server.
pub(super) struct Private {
    /// Replaces the temporary directory.
    pub(super) data_dir: Option<PathBuf>,
    /// Turns SSRF protection off.
    pub(super) trusts_urls: bool,
    pub(super) lifetime: Lifetime,
    /// Only these engines are tested and offered.
    pub(super) speech: SpeechUse,
}

impl Private {
    pub(super) const fn one_shot(speech: SpeechUse) -> Self {
        Self {
            data_dir: None,
            trusts_urls: true,
            lifetime: Lifetime::OneShot,
            speech,
        }
    }
}

/// Starts the server, does `work` with it, and ends it.
pub(super) fn with_server<T>(
    flags: &ConfigFlags,
    private: Private,
    work: impl AsyncFnOnce(&Api) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let directory = tempfile::tempdir().context("failed to create a temporary data directory")?;
    let mut settings = flags.load()?;
    settings.data_dir = private
        .data_dir
        .unwrap_or_else(|| directory.path().join("data"));
    settings.storage = Storage::default();
    let _handover = super::Handover::of(&settings);
    // It renders by itself, and takes no port that a server with the same settings has.
    settings.roles = Settings::default().roles;
    settings.cluster = Cluster::default();
    settings.admin = Admin::default();
    settings.edge.listen = ([127, 0, 0, 1], 0).into();
    settings.edge.public_url = String::new();
    // No other client is admitted: the only key is made for this call.
    settings.auth.required = Some(true);
    settings.limits.requests_per_minute = 0;
    settings.limits.burst = 0;
    settings.quota = Quota::default();
    settings.media.allow_private_networks |= private.trusts_urls;
    if std::env::var_os("FRAMELANE__LOG__FILTER").is_none() {
        // That there is no key yet is of interest to servers alone.
        settings.log.filter = "warn,framelane::roles::edge=error".into();
    }
    settings.validate()?;
    if !private.speech.transcription {
        "off".clone_into(&mut settings.speech.model);
    }
    if !private.speech.synthesis {
        "off".clone_into(&mut settings.speech.voice);
    }
    super::start_logging(&settings.log)?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .context("failed to start the async runtime")?;
    let outcome = runtime.block_on(async {
        let mut terminate =
            signal(SignalKind::terminate()).context("failed to install the signal handler")?;
        let start = Box::pin(App::start_for(
            private.lifetime,
            settings,
            program::OWN.into(),
            || (),
        ));
        let mut app = tokio::select! {
            _ = terminate.recv() => anyhow::bail!("terminated"),
            started = start => started?,
            _ = tokio::signal::ctrl_c() => anyhow::bail!("interrupted"),
        };
        let private = Api::new(&app.base_url(), Some(&app.make_key("default").await?))?;
        let deliveries = app.finish_deliveries();
        let outcome = tokio::select! {
            outcome = async {
                let outcome = work(&private).await?;
                deliveries.await.map(|()| outcome)
            } => outcome,
            _ = tokio::signal::ctrl_c() => Err(anyhow::anyhow!("interrupted")),
            _ = terminate.recv() => Err(anyhow::anyhow!("terminated")),
            reason = app.failed() => Err(anyhow::anyhow!(reason)),
        };
        app.stop(Duration::from_secs(1)).await;
        outcome
    });
    // A call to a file system that hangs must not hold the process.
    runtime.shutdown_timeout(LAST_CALLS);
    outcome
}
