//! `framelane doctor --qualify`: tests every card and hardware codec, and recommends settings.

mod machine;
mod report;
mod steps;

use std::fs::File;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use tokio::signal::unix::{SignalKind, signal};

use self::report::{Report, Verdict};
use self::steps::Qualification;
use crate::cli::ConfigFlags;
use crate::settings::Settings;
use crate::worker::qualify::Scope;

pub(in crate::cli) fn run(
    file: &Path,
    as_json: bool,
    is_brief: bool,
    flags: &ConfigFlags,
) -> anyhow::Result<ExitCode> {
    let scope = if is_brief { Scope::BRIEF } else { Scope::FULL };
    let output = File::create(file)
        .with_context(|| format!("failed to create the report `{}`", file.display()))?;
    let mut report = Report::new(output, scope);
    report.save()?;
    let settings = settings(flags).unwrap_or_else(|error| {
        // The error may quote a secret, so it stays out of the file.
        errln!("warning: testing with the default settings: {error:#}");
        report.note("The configuration is invalid, so the default settings were tested.");
        Settings::default()
    });
    match temporary_directory(file) {
        Ok(directory) => {
            let path = directory.path().to_owned();
            report = interruptible(move || {
                if let Err(error) = Qualification::new(settings, &path, scope, &mut report).run() {
                    report.problem("qualification", &format!("{error:#}"));
                }
                report
            })?;
        }
        Err(error) => report.problem("temporary directory", &error.to_string()),
    }
    report.save()?;
    if as_json {
        outln!("{}", serde_json::to_string(&report)?);
    } else {
        report.print(file);
    }
    Ok(match report.verdict {
        Verdict::Qualified => ExitCode::SUCCESS,
        _ => ExitCode::FAILURE,
    })
}

/// The default settings, with the configured capacity and sandbox.
fn settings(flags: &ConfigFlags) -> anyhow::Result<Settings> {
    let configured = flags.load()?.render;
    let mut settings = Settings::default();
    settings.render.slots = configured.slots;
    settings.render.slots_per_gpu = configured.slots_per_gpu;
    settings.render.worker_memory = configured.worker_memory;
    settings.render.gpu_memory = configured.gpu_memory;
    settings.render.sandbox = configured.sandbox;
    settings.validate()?;
    Ok(settings)
}

/// A container's root file system may be read-only, but the directory of the `report` is not.
fn temporary_directory(report: &Path) -> std::io::Result<tempfile::TempDir> {
    tempfile::tempdir().or_else(|_| tempfile::tempdir_in(report.parent().unwrap_or(report)))
}

/// Returns early on a signal, so that the caller removes its directory.
fn interruptible(work: impl FnOnce() -> Report + Send + 'static) -> anyhow::Result<Report> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        let (sender, result) = tokio::sync::oneshot::channel();
        std::thread::Builder::new().spawn(move || drop(sender.send(work())))?;
        tokio::select! {
            biased;
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
            report = result => return report.context("the qualification panicked"),
        }
        bail!("interrupted; the report has the steps that finished")
    })
}
