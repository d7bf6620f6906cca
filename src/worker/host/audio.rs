//! The node's side of `render.parallel_audio`. The audio task asks for a stage that mixes the chunks, then for stages
//! that encode them until the loudness is right, and finally concatenates them.

use actors::ports::Assignment;
use cluster::model::{Digest, Failure, Label, ObjectRef, Stage, TaskOutput};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde::{Deserialize, Serialize};

use super::files::{CONCURRENT_READS, Files};
use super::mixed::{Mixed, Slice};
use super::{Shared, accept, segment_cache, stage, stages};
use crate::failure;
use crate::media::chunks::Encode;
use crate::order::{self, AudioStep};
use crate::plan::{MixChunk, Plan};
use crate::scratch::RunDirs;
use crate::store::digest;
use crate::timeline::MixPlan;

pub(super) const MIX: Label = Label::new("audio_mix").expect("a valid label");
pub(super) const ENCODE: Label = Label::new("audio_encode").expect("a valid label");

/// An entry in the payload of an [`ENCODE`] stage. That of a [`MIX`] stage is the plan.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct EncodeTask {
    encode: Encode,
    input: Vec<Slice>,
}

fn invalid() -> Failure {
    failure::engine("the audio chunks do not match the plan")
}

/// The mix of a task's plan, if it is in chunks.
async fn mix(shared: &Shared, assignment: &Assignment) -> Result<MixPlan, Failure> {
    let object = assignment.plan.as_ref().ok_or_else(invalid)?;
    let of = |plan: &Plan| {
        plan.timeline
            .mix()
            .filter(|_| plan.parallel_audio)
            .ok_or_else(invalid)
    };
    if let Some(known) = segment_cache::plan(shared, object).await {
        return of(known.hasher.plan());
    }
    let bytes = shared
        .store
        .get(&object.key)
        .await
        .map_err(|error| failure::of_store(&error))?;
    of(&Plan::from_bytes(&bytes).map_err(|error| failure::of_plan(&error))?)
}

/// The chunk of a [`MIX`] task.
pub(super) async fn chunk(
    shared: &Shared,
    assignment: &Assignment,
    index: u32,
) -> Result<MixChunk, Failure> {
    let mix = mix(shared, assignment).await?;
    let range = mix.mix_ranges().into_iter().nth(index as usize);
    Ok(mix.chunk(range.ok_or_else(invalid)?))
}

async fn encode_task(
    shared: &Shared,
    assignment: &Assignment,
    index: u32,
) -> Result<EncodeTask, Failure> {
    let stage = assignment.extension.stage.as_ref().ok_or_else(invalid)?;
    let tasks: Vec<EncodeTask> = stages::payload(shared, stage).await?;
    tasks.into_iter().nth(index as usize).ok_or_else(invalid)
}

/// The cache key of a chunk's task. An encode counts by its input samples, whichever clips they came from.
pub(super) async fn cache_key(
    shared: &Shared,
    assignment: &Assignment,
    salt: &(impl Serialize + Sync),
) -> Option<Digest> {
    match stages::work(assignment)? {
        (MIX, index) => {
            let known = segment_cache::plan(shared, assignment.plan.as_ref()?).await?;
            known
                .hasher
                .mix_chunk(chunk(shared, assignment, index).await.ok()?, salt)
        }
        (ENCODE, index) => {
            let task = encode_task(shared, assignment, index).await.ok()?;
            let input: Vec<_> = task
                .input
                .iter()
                .map(|slice| (slice.start, slice.checksum))
                .collect();
            Some(digest(
                &order::encode(&(ENCODE, salt, task.encode, input)).ok()?,
            ))
        }
        _ => None,
    }
}

/// Stages an [`ENCODE`] task.
pub(super) async fn stage_encode(
    shared: &Shared,
    files: &Files<'_>,
    assignment: &Assignment,
    index: u32,
) -> Result<AudioStep, Failure> {
    let task = encode_task(shared, assignment, index).await?;
    let reads = stream::iter(task.input).map(|slice| slice.read(files));
    let pcm = reads.buffered(CONCURRENT_READS).try_collect().await;
    Ok(AudioStep::Encode(
        task.encode,
        pcm.map_err(|error| stages::lost(&error))?,
    ))
}

/// Stages an audio task whose chunks are mixed.
pub(super) async fn stage_assembly(
    shared: &Shared,
    files: &Files<'_>,
    assignment: &Assignment,
    dirs: &RunDirs,
) -> Result<AudioStep, Failure> {
    let mix = mix(shared, assignment).await?;
    let chunks: Vec<_> = stages::outputs(assignment, MIX)
        .cloned()
        .zip(mix.mix_ranges())
        .collect();
    let reads = stream::iter(chunks)
        .map(|(object, range)| Mixed::open(files, object, mix.chunk(range).stored()));
    let read = reads.buffered(CONCURRENT_READS).try_collect().await;
    let (mixed, summaries): (Vec<Mixed>, _) = read.map_err(|error| stages::lost(&error))?;
    stage::keep(dirs, &mixed).await?;
    let mut encoded = Vec::new();
    for (stage, outputs) in &assignment.extension.finished {
        if stage.label == ENCODE {
            let tasks: Vec<EncodeTask> = stages::payload(shared, stage).await?;
            let outputs = files.each(outputs).try_collect().await;
            let outputs: Vec<_> = outputs.map_err(|error| stages::lost(&error))?;
            encoded.extend(tasks.into_iter().map(|task| task.encode).zip(outputs));
        }
    }
    Ok(AudioStep::Assemble { summaries, encoded })
}

pub(super) fn deferred(label: Label, payload: ObjectRef, tasks: usize) -> TaskOutput {
    TaskOutput::Deferred(vec![Stage::new(
        label,
        payload,
        u32::try_from(tasks).unwrap_or(u32::MAX),
    )])
}

/// The first report of the audio task.
pub(super) async fn mix_stage(
    shared: &Shared,
    assignment: &Assignment,
) -> Result<TaskOutput, Failure> {
    let plan = assignment
        .plan
        .clone()
        .filter(|_| assignment.extension.finished.is_empty());
    let tasks = mix(shared, assignment).await?.mix_ranges().len();
    Ok(deferred(MIX, plan.ok_or_else(invalid)?, tasks))
}

/// The payload for the encodes that a worker asks for.
pub(super) async fn encode_tasks(
    shared: &Shared,
    assignment: &Assignment,
    dirs: &RunDirs,
    encodes: Vec<Encode>,
) -> Result<Vec<EncodeTask>, Failure> {
    let mix = mix(shared, assignment).await?;
    if encodes.len() > mix.encode_ranges().len() || !encodes.iter().all(|encode| encode.is_of(&mix))
    {
        return Err(invalid());
    }
    let mixed: Vec<Mixed> = accept::read_json(&stage::kept_order(dirs)).await?;
    let task = |encode: Encode| EncodeTask {
        input: mixed
            .iter()
            .filter_map(|chunk| chunk.slice(&encode.input()))
            .collect(),
        encode,
    };
    Ok(encodes.into_iter().map(task).collect())
}
