//! What a worker reports it made, checked against its order. A worker that was taken over can
//! spoil its own render; it must not name another's objects, nor put anything into the log or
//! before clients that does not follow from the composition.

use std::path::Path;

use cluster::model::{Failure, PlanFacts};
use serde::de::DeserializeOwned;

use crate::composition::{SourceKind, Warning, WarningCode};
use crate::failure;
use crate::order::{FetchedSource, PrepareOrder};
use crate::plan::{self, Findings, Plan};

/// Largest file of a worker that is read into memory.
const LARGEST: u64 = plan::MAX_BYTES as u64;

fn impossible(what: &str) -> Failure {
    failure::engine(format!("the worker returned an invalid plan: {what}"))
}

/// Reads a file of a worker as JSON, if it is of a size that a worker makes.
pub(super) async fn read_json<T: DeserializeOwned>(file: &Path) -> Result<T, Failure> {
    serde_json::from_slice(&read(file).await?).map_err(|error| impossible(&error.to_string()))
}

/// Reads a worker's plan.
pub(super) async fn read_plan(file: &Path) -> Result<Plan, Failure> {
    Plan::from_bytes(&read(file).await?).map_err(|error| impossible(&error.to_string()))
}

/// Reads a worker's output, unless that is larger than any can be.
pub(super) async fn read(file: &Path) -> Result<Vec<u8>, Failure> {
    let about = tokio::fs::metadata(file)
        .await
        .map_err(|error| failure::of_io(&error))?;
    if about.len() > LARGEST {
        return Err(impossible("too large"));
    }
    tokio::fs::read(file)
        .await
        .map_err(|error| failure::of_io(&error))
}

/// Warnings that a render is made of more than what prepare found.
const LATE_WARNINGS: usize = 2_000;

/// Holds what a join found to what a join can find.
pub(super) fn late_warnings(warnings: &[Warning]) -> Result<(), Failure> {
    let longest = |warning: &Warning| warning.path.len().max(warning.message.len());
    let is_possible = warnings.len() <= LATE_WARNINGS
        && warnings.iter().all(|warning| {
            matches!(
                WarningCode::parse(&warning.code),
                Some(
                    WarningCode::SourceDamaged
                        | WarningCode::ImageIncomplete
                        | WarningCode::BackgroundUncertain
                        | WarningCode::PersonNotFound
                        | WarningCode::DuckIneffective
                        | WarningCode::LoudnessNotReached
                )
            ) && longest(warning) <= 200
        });
    if is_possible {
        Ok(())
    } else {
        Err(failure::engine(
            "the worker returned an invalid damage report",
        ))
    }
}

/// Holds digests of frames to what they can be.
pub(super) fn digests(digests: &[String], frames: u64) -> Result<(), Failure> {
    let is_digest = |one: &String| one.len() == 64 && one.bytes().all(|c| c.is_ascii_hexdigit());
    if digests.len() as u64 == frames && digests.iter().all(is_digest) {
        Ok(())
    } else {
        Err(failure::engine("the worker returned invalid frame digests"))
    }
}

/// Checks a plan against its order, and against the worker's report of it.
pub(super) fn plan(
    order: &PrepareOrder,
    plan: &Plan,
    findings: &Findings,
    facts: &PlanFacts,
) -> Result<(), Failure> {
    let composition = &plan.timeline.composition;
    if !plan.timeline.is_of(order.composition.clone()) {
        return Err(impossible("composition mismatch"));
    }
    let objects = |kind: fn(SourceKind) -> bool| {
        let wanted = order.sources.iter().filter(move |one| kind(one.kind));
        wanted.map(|source| &source.object)
    };
    let fonts = plan.fonts.iter().map(|font| &font.object);
    // Cache keys are made of these.
    let media = order
        .sources
        .iter()
        .filter(|source| source.kind != SourceKind::Font);
    let same = media.map(FetchedSource::digest).eq(plan
        .timeline
        .sources
        .iter()
        .map(|source| source.digest))
        && objects(|kind| kind != SourceKind::Font).eq(plan.sources.iter())
        && objects(|kind| kind == SourceKind::Font).eq(fonts);
    if !same {
        return Err(impossible("source mismatch"));
    }
    let longest = order.max_duration.frame_count(composition.frame_rate);
    let frames = plan.timeline.frames;
    let last = plan.timeline.last;
    if frames == 0 || last >= longest || plan.timeline.first.saturating_add(frames) > last + 1 {
        return Err(impossible("frame count out of range"));
    }
    let is_consistent = facts.frames == frames
        && facts.rate == composition.frame_rate
        && facts.segments == plan.segments
        && findings.frames == frames
        && (findings.width, findings.height) == plan.output_size();
    if !is_consistent {
        return Err(impossible("summary mismatch"));
    }
    Ok(())
}
