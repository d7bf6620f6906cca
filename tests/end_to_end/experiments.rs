//! One chaos experiment, once and under little load. `make chaos` runs them all at full size.

use std::path::Path;

use anyhow::Result;
use chaos::experiment::{Experiment, Intensity, run};

use crate::support::server::turn;

const SEED: u64 = 1;

#[tokio::test]
async fn a_key_has_one_render_though_the_leader_dies() -> Result<()> {
    let turn = turn().await?;
    // Logs of a failure are kept beside it.
    let runs = Path::new(env!("CARGO_TARGET_TMPDIR")).join("one-key.jsonl");
    if runs.try_exists()? {
        std::fs::remove_file(&runs)?;
    }
    run(
        Experiment::OneKey,
        &turn.bench,
        Intensity::Low,
        1,
        SEED,
        &runs,
    )
    .await?;
    Ok(())
}
