//! Five chaos experiments, once and under little load. `make chaos` runs them all at full size.

use std::path::Path;

use anyhow::{Context as _, Result};
use chaos::experiment::{Experiment, Intensity, run};

use crate::support::server::turn;

const SEED: u64 = 1;

async fn once(experiment: Experiment) -> Result<()> {
    // Alone: its seven servers need the memory of several shares.
    let turn = turn().await?;
    // Logs of a failure are kept beside it.
    let runs = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{experiment}.jsonl"));
    if runs.try_exists()? {
        std::fs::remove_file(&runs)?;
    }
    let held = run(experiment, &turn.bench, Intensity::Low, 1, SEED, &runs).await;
    held.map(drop).with_context(|| experiment.to_string())
}

#[tokio::test]
async fn a_leader_that_wakes_up_beside_its_successor_does_no_harm() -> Result<()> {
    once(Experiment::LeaderSuspended).await
}

#[tokio::test]
async fn a_key_has_one_render_though_the_leader_dies() -> Result<()> {
    once(Experiment::OneKey).await
}

#[tokio::test]
async fn all_goes_on_after_a_power_cut() -> Result<()> {
    once(Experiment::PowerOff).await
}

#[tokio::test]
async fn a_narrated_batch_survives_its_provider() -> Result<()> {
    once(Experiment::ProviderFails).await
}

#[tokio::test]
async fn a_wrong_restore_loses_no_file_and_revives_no_key() -> Result<()> {
    once(Experiment::Operator).await
}
