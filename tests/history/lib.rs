//! Adds 90 days of finished renders to a copy of a real server's data, for the `history` claim.
//!
//! Nine in ten are rows of the batches of `films` and `news`, and the rest are single renders of `shop`. For filters
//! that match few records, `dormant` has three more, and `films` has three cancelled ones of its project `retired`.

mod replay;

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use cluster::backup::Backup;
use cluster::command::{Command, Retention};
use cluster::model::{LogTime, Origin};
use framelane_store::keys;

use crate::replay::{Ending, Replay};

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;
const DAYS: u32 = 90;
/// The oldest days last a minute each. Retention runs once a minute, so each of its rounds expires a day's records.
const SHORT_DAYS: u32 = 15;
const BATCH_ROWS: u32 = 10_000;
const RARE_RECORDS: u32 = 3;

#[derive(Clone, Copy)]
enum Shape {
    Batches,
    Singles,
}

/// Takes `SEED DATA_DIR RECORDS ADDRESS SHAPE`, and writes the data directory of a new cluster's first coordinator.
///
/// `SEED` is the data directory of a killed server, with its store in `objects`. Its oldest job is the model of all
/// records, and must be a completed render. `films` must have the projects `current` and `retired`. `SHAPE` is
/// `batches`, or `singles` for a history without batch rows.
///
/// # Errors
/// When the seed is incomplete, a command is rejected, or a file cannot be written.
pub async fn run(arguments: Vec<String>) -> Result<()> {
    let [seed, data_dir, records, address, shape] = arguments.as_slice() else {
        bail!("usage: history-generator SEED DATA_DIR RECORDS ADDRESS SHAPE");
    };
    let shape = match shape.as_str() {
        "batches" => Shape::Batches,
        "singles" => Shape::Singles,
        _ => bail!("SHAPE must be `batches` or `singles`, not {shape:?}"),
    };
    let records: u32 = records.parse().context("RECORDS must be an integer")?;
    ensure!(records >= DAYS, "RECORDS must be at least {DAYS}");
    let mut backup = Box::pin(Backup::of_stopped(Path::new(seed))).await?;

    fs::create_dir(data_dir).with_context(|| format!("failed to create {data_dir}"))?;
    let store = Path::new(data_dir).join("objects");
    let copied = tokio::process::Command::new("cp")
        .arg("-r")
        .arg(Path::new(seed).join("objects"))
        .arg(&store)
        .status()
        .await?;
    ensure!(copied.success(), "failed to copy the objects of {seed}");
    fs::remove_file(store.join(keys::cluster(&backup.cluster_id).0))?;
    // A server that had run all this time would have no cleanup to catch up on.
    let now = backup.state.now;
    for (files, retention) in [("working", HOUR), ("finished", 30 * DAY)] {
        let cleaned_until = now.minus_millis(retention).to_string();
        fs::write(store.join(keys::cleaned(files).0), cleaned_until)?;
    }

    add_history(
        &mut Replay::new(&mut backup.state, &store)?,
        records,
        shape,
        now,
    )?;
    Box::pin(backup.restore(Path::new(data_dir), address)).await?;
    Ok(())
}

fn add_history(replay: &mut Replay<'_>, records: u32, shape: Shape, now: LogTime) -> Result<()> {
    let current = replay.project("current")?;
    let retired = replay.project("retired")?;
    let start = replay.rewind(u64::from(DAYS) * DAY);
    for day in 0..DAYS {
        let count = records / DAYS + u32::from(day < records % DAYS);
        let length = if day < SHORT_DAYS { MINUTE } else { DAY };
        replay.now = start.plus_millis(u64::from(day) * length);
        replay.interval = length / u64::from(count + 2 * RARE_RECORDS);

        let rows = count - count / 10;
        let batch_rows = rows.min(BATCH_ROWS);
        let batches = match shape {
            Shape::Batches => rows / batch_rows,
            Shape::Singles => 0,
        };
        for _ in 0..batches {
            match day % 3 {
                0 => replay.batch("news", Origin::default(), batch_rows)?,
                _ => replay.batch("films", current, batch_rows)?,
            }
        }
        let singles = count - batches * batch_rows;
        replay.renders("shop", Origin::default(), singles, Ending::Completed)?;
        if day == SHORT_DAYS {
            replay.renders(
                "dormant",
                Origin::default(),
                RARE_RECORDS,
                Ending::Completed,
            )?;
            replay.renders("films", retired, RARE_RECORDS, Ending::Cancelled)?;
        }
    }
    replay.now = now;
    replay.apply(Command::Retain(Retention {
        idempotency: DAY,
        ..Retention::NONE
    }))?;
    Ok(())
}
