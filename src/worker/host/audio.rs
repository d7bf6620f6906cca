//! The node's side of `render.parallel_audio`. The audio task asks for a stage that mixes the chunks, then for stages
//! that encode them until the loudness is right, and finally concatenates them.

use std::path::Path;

use actors::ports::Assignment;
use async_trait::async_trait;
use cluster::model::{Digest, Failure, Label, Stage, TaskOutput};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde::{Deserialize, Serialize};

use super::auxiliary::{Attempt, AuxiliaryTask, CacheKey};
use super::files::{CONCURRENT_READS, Files};
use super::mixed::{self, Mixed, Slice};
use super::{Shared, accept, segment_cache, stage, stages};
use crate::failure;
use crate::media::chunks::Encode;
use crate::order::{self, AudioStep, Order};
use crate::plan::{ContentDigest, MixChunk, Plan};
use crate::scratch::RunDirs;
use crate::store::digest;
use crate::timeline::MixPlan;

pub(super) const MIX: Label = Label::new("audio_mix").expect("a valid label");
pub(super) const ENCODE: Label = Label::new("audio_encode").expect("a valid label");

/// The mix of one chunk. The payload of its stage is the plan.
pub(super) struct MixAudio {
    index: u32,
    chunk: MixChunk,
}

/// The encode of one chunk.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct EncodeAudio {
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

fn cached_as(key: Option<Digest>) -> CacheKey {
    CacheKey::File(key.map(|content| ContentDigest {
        content,
        context: content,
    }))
}

#[async_trait]
impl AuxiliaryTask for MixAudio {
    async fn load(attempt: Attempt<'_>, index: u32) -> Result<Self, Failure> {
        let chunk = chunk(attempt.shared, attempt.assignment, index).await?;
        Ok(Self { index, chunk })
    }

    async fn cache_key(&self, attempt: Attempt<'_>) -> Result<CacheKey, Failure> {
        let Attempt { shared, assignment } = attempt;
        let key = async {
            let salt = segment_cache::salt(shared)?;
            let known = segment_cache::plan(shared, assignment.plan.as_ref()?).await?;
            known.hasher.mix_chunk(self.chunk.clone(), &salt)
        };
        Ok(cached_as(key.await))
    }

    async fn order(
        &self,
        files: &mut Files<'_>,
        assignment: &Assignment,
    ) -> Result<Order, Failure> {
        stage::audio_order(files, assignment, Some(AudioStep::Mix(self.index as usize))).await
    }

    async fn seal(&self, file: &Path) -> std::io::Result<()> {
        mixed::seal(file, self.chunk.stored()).await
    }
}

#[async_trait]
impl AuxiliaryTask for EncodeAudio {
    async fn load(attempt: Attempt<'_>, index: u32) -> Result<Self, Failure> {
        stages::task(attempt, index).await
    }

    /// An encode counts by its input samples, whichever clips they came from.
    async fn cache_key(&self, attempt: Attempt<'_>) -> Result<CacheKey, Failure> {
        let input = Vec::from_iter(self.input.iter().map(|slice| (slice.start, slice.checksum)));
        let salt = segment_cache::salt(attempt.shared);
        let key = salt.and_then(|salt| order::encode(&(ENCODE, salt, &self.encode, input)).ok());
        Ok(cached_as(key.map(|key| digest(&key))))
    }

    async fn order(
        &self,
        files: &mut Files<'_>,
        assignment: &Assignment,
    ) -> Result<Order, Failure> {
        let reads = Vec::from_iter(self.input.iter().map(|slice| slice.clone().read(files)));
        let pcm = stream::iter(reads)
            .buffered(CONCURRENT_READS)
            .try_collect()
            .await;
        let pcm = pcm.map_err(|error| stages::lost(&error))?;
        stage::audio_order(
            files,
            assignment,
            Some(AudioStep::Encode(self.encode.clone(), pcm)),
        )
        .await
    }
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
    let results = stages::results::<EncodeAudio>(shared, assignment, ENCODE).await?;
    let (tasks, outputs): (Vec<_>, Vec<_>) = results.into_iter().unzip();
    let outputs = files.each(&outputs).try_collect().await;
    let outputs: Vec<_> = outputs.map_err(|error| stages::lost(&error))?;
    let encoded = tasks
        .into_iter()
        .map(|task| task.encode)
        .zip(outputs)
        .collect();
    Ok(AudioStep::Assemble { summaries, encoded })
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
    let tasks = u32::try_from(tasks).unwrap_or(u32::MAX);
    let stage = Stage::new(MIX, plan.ok_or_else(invalid)?, tasks);
    Ok(TaskOutput::Deferred(vec![stage]))
}

/// The report of an audio task whose worker asks for `encodes`.
pub(super) async fn encode_stages(
    parent: Attempt<'_>,
    dirs: &RunDirs,
    encodes: Vec<Encode>,
) -> Result<TaskOutput, Failure> {
    let mix = mix(parent.shared, parent.assignment).await?;
    if encodes.len() > mix.encode_ranges().len() || !encodes.iter().all(|encode| encode.is_of(&mix))
    {
        return Err(invalid());
    }
    let mixed: Vec<Mixed> = accept::read_json(&stage::kept_order(dirs)).await?;
    let task = |encode: Encode| EncodeAudio {
        input: mixed
            .iter()
            .filter_map(|chunk| chunk.slice(&encode.input()))
            .collect(),
        encode,
    };
    let tasks = Vec::from_iter(encodes.into_iter().map(task));
    stages::of_tasks(parent, ENCODE, &tasks, |_| None).await
}
