//! Runs the acceptance list at full size and prints what it measured:
//! `cargo run --release -p chaos --bin acceptance -- all`.
#![forbid(unsafe_code)]
#![expect(clippy::print_stdout, reason = "a program for people at a terminal")]

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Instant;

use anyhow::{Context as _, Result, bail, ensure};
use chaos::claim::{
    Bench, Figures, Scale, Tried, av_sync, cancel, captions, catalogue, clock, copied, corpus,
    crash, destination, determinism, disk, edge, events, faces, forgetting, forming,
    frame_exactness, growth, history, hostile, idempotency, imports, kills, latency, limits,
    minimal, mutants, names, previews, queue, scaling, speed, turns, uploads, webhooks,
};
use chaos::timestamp;
use clap::Parser;

/// Runs the acceptance claims and prints their measurements.
#[derive(Debug, Parser)]
#[command(after_help = names::help())]
struct Arguments {
    /// Claims to run, by name or alias. `all` runs every claim except `growth` and `faces`.
    #[arg(default_value = "all")]
    claims: Vec<String>,
    /// The binary under test.
    #[arg(long, default_value = "target/release/framelane")]
    binary: PathBuf,
    /// An earlier build, for the claim `growth`.
    #[arg(long)]
    former: Option<PathBuf>,
    /// The directory with the model and the clips of the claim `faces`.
    #[arg(long)]
    faces: Option<PathBuf>,
    /// Run the short versions that `make test` uses.
    #[arg(long)]
    small: bool,
    /// Prints the wall clock and the clock that counts from boot, and ends: for the claim `clock`.
    #[arg(long, hide = true)]
    clocks: bool,
}

#[tokio::main]
async fn main() -> Result<ExitCode> {
    let arguments = Arguments::parse();
    if arguments.clocks {
        let (wall, boot) = timestamp::clocks()?;
        println!("{wall} {boot}");
        return Ok(ExitCode::SUCCESS);
    }
    let scale = if arguments.small {
        Scale::Small
    } else {
        Scale::Full
    };
    let place = tempfile::tempdir()?;
    let binary = copied(&arguments.binary, place.path())?;
    let mut failed = false;
    for name in names::resolve(&arguments.claims)? {
        let scratch = tempfile::tempdir()?;
        let bench = Bench::new(&binary, scratch.path());
        let bench = bench.with_former(arguments.former.clone());
        let begun = Instant::now();
        let outcome = match name {
            names::FACES => faces::check(&bench, arguments.faces.as_deref()).await,
            _ => try_claim(name, &bench, scale).await,
        };
        let tried = Tried {
            name: name.to_owned(),
            took: begun.elapsed(),
            outcome,
        };
        failed |= tried.outcome.is_err();
        println!("{tried}");
    }
    Ok(ExitCode::from(u8::from(failed)))
}

async fn try_claim(name: &str, bench: &Bench, scale: Scale) -> Result<Figures> {
    match name {
        "minimal" => minimal::check(bench, scale).await,
        "frame-exactness" => frame_exactness::check(bench, scale).await,
        "av-sync" => av_sync::check(bench, scale).await,
        "catalogue" => catalogue::check(bench, scale).await,
        "determinism" => determinism::check(bench, scale).await,
        "idempotency" => idempotency::check(bench, scale).await,
        "cancel" => cancel::check(bench, scale).await,
        "crash" => crash::check(bench, scale).await,
        "captions" => captions::check(bench, scale).await,
        "previews" => previews::check(bench, scale).await,
        "corpus" => corpus::check(bench, scale).await,
        "limits" => limits::check(bench, scale).await,
        "mutants" => mutants::check(bench, scale).await,
        "imports" => imports::check(bench, scale).await,
        "webhooks" => webhooks::check(bench, scale).await,
        "uploads" => uploads::check(bench, scale).await,
        "destination" => destination::check(bench, scale).await,
        "events" => events::check(bench, scale).await,
        "hostile" => hostile::check(bench, scale).await,
        "turns" => turns::check(bench, scale).await,
        "kills" => kills::check(bench, scale).await,
        "disk" => disk::check(bench, scale).await,
        "clock" => clock::check(bench, scale).await,
        "queue" => queue::check(bench, scale).await,
        "edge" => edge::check(bench, scale).await,
        "scaling" => scaling::check(bench, scale).await,
        "forgetting" => forgetting::check(bench, scale).await,
        "history" => history::check(bench, scale, generate_history).await,
        "forming" => forming::check(bench, scale).await,
        "latency" => latency::check(bench, scale).await,
        names::GROWTH => growth::check(bench, scale).await,
        "speed" => speed::check(bench, scale).await,
        _ => bail!("claim `{name}` has no check"),
    }
}

/// Runs the generator that `make acceptance` builds beside this program.
async fn generate_history(arguments: Vec<String>) -> Result<()> {
    let program = std::env::current_exe()?.with_file_name("history-generator");
    let status = tokio::process::Command::new(&program)
        .args(arguments)
        .status()
        .await;
    let status = status.with_context(|| format!("failed to run {}", program.display()))?;
    ensure!(
        status.success(),
        "{} ended with {status}",
        program.display()
    );
    Ok(())
}
