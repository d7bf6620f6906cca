//! A worker's output into the store under a fresh key, described for the coordinator.

use std::path::{Path, PathBuf};

use actors::ports::Assignment;
use cluster::model::{
    Artifact, Digest, Failure, FrameRate, ObjectKey, ObjectRef, PlanFacts, Stage, TaskId, TaskKind,
    TaskOutput,
};
use framelane_timeline::speech::{Chunk, Transcript};

use super::auxiliary::{Attempt, Driver};
use super::ingest::Taken;
use super::stage::Prepared;
use super::take::{TakeError, take};
use super::{Shared, accept, audio, faces, segment_cache, speech, stage, voices};
use crate::composition::Warning;
use crate::composition::time::MediaTime;
use crate::order::{self, Made};
use crate::plan::{self, Findings, Plan};
use crate::scratch::RunDirs;
use crate::store::{ObjectAbout, keys};
use crate::telemetry::metrics;
use crate::timeline::subtitle_file;
use crate::{failure, late};

/// Longest that joining can have taken: beyond this it is not the truth.
const LONGEST_JOIN: u64 = 24 * 3600 * 1000;

/// Stores one output. Nothing names it before this returns.
pub(super) async fn publish(
    shared: &Shared,
    assignment: &Assignment,
    scratch: &Path,
    body: &[u8],
) -> Result<TaskOutput, Failure> {
    let made: Made = order::decode(body).map_err(|error| {
        failure::engine(format!("failed to parse the worker's result: {error}"))
    })?;
    let dirs = RunDirs::of(scratch)
        .ok_or_else(|| failure::engine("the run has no working directories"))?;
    let output = Output {
        shared,
        assignment,
        dirs,
    };
    let unexpected = || failure::engine("unexpected worker output for this task type");
    // The kind of output must match the task.
    Ok(match (assignment.granted.task.kind, made) {
        (
            TaskKind::Prepare,
            Made::Plan {
                plan,
                findings,
                facts,
            },
        ) => output.plan(&plan, &findings, facts).await?,
        (TaskKind::Prepare, Made::SpeechNeeded { file, chunks }) => {
            output.chunks(&file, chunks).await?
        }
        (TaskKind::Prepare, Made::Transcript { file, warnings }) => {
            output.transcript(&file, warnings).await?
        }
        (TaskKind::Prepare, Made::FacesNeeded(sections)) => {
            faces::deferred(
                output.attempt(),
                &output.prepared().await?.order.sources,
                sections,
            )
            .await?
        }
        (TaskKind::Auxiliary(_), Made::Auxiliary { file, is_partial }) => {
            let driver = Driver::of(shared, assignment)
                .await?
                .ok_or_else(unexpected)?;
            driver
                .publish(&output.take(&file).await?, is_partial)
                .await?
        }
        (TaskKind::Prepare | TaskKind::Auxiliary(_) | TaskKind::Transcribe(_), Made::Confirmed) => {
            accept::read_json(&stage::kept_order(&output.dirs)).await?
        }
        (
            TaskKind::Segment(_),
            Made::Segment {
                file,
                paths,
                cpu,
                gpu,
            },
        ) => {
            let object = output.store(&file).await?;
            metrics::gpu_traffic(gpu.submits, gpu.bytes_up, gpu.bytes_down);
            for (decoder, frames) in gpu.codec_frames.decoders() {
                metrics::codec_frames("decoder", decoder, frames);
            }
            for (encoder, frames) in gpu.codec_frames.encoders() {
                metrics::codec_frames("encoder", encoder, frames);
            }
            for (stage, time) in cpu.iter() {
                metrics::stage_cpu(stage, time);
            }
            for (path, frames) in paths.iter() {
                metrics::frames_made(path.name(), frames);
            }
            TaskOutput::Segment {
                object,
                from_cache: false,
            }
        }
        (TaskKind::Audio, Made::Audio { file }) => TaskOutput::Audio {
            object: output.store(&file).await?,
            from_cache: false,
        },
        (TaskKind::Audio, Made::Confirmed) => audio::mix_stage(shared, assignment).await?,
        (TaskKind::Audio, Made::EncodesNeeded(encodes)) => {
            audio::encode_stages(output.attempt(), &output.dirs, encodes).await?
        }
        (TaskKind::Ingest, Made::Probed { probe, report }) => {
            let taken: Taken = accept::read_json(&stage::kept_order(&output.dirs)).await?;
            TaskOutput::Ingested(taken.probed(probe, report))
        }
        (
            TaskKind::Join,
            Made::Artifact {
                file,
                frames,
                thumbnail,
                join_millis,
                warnings,
            },
        ) => {
            let findings = output.with_late(warnings, frames.as_deref()).await?;
            let mut artifact = output.artifact(&file, join_millis).await?;
            if let Some(file) = thumbnail {
                artifact.thumbnail = Some(output.thumbnail(&file).await?);
            }
            TaskOutput::Published { artifact, findings }
        }
        _ => return Err(unexpected()),
    })
}

struct Output<'a> {
    shared: &'a Shared,
    assignment: &'a Assignment,
    dirs: RunDirs,
}

impl Output<'_> {
    /// The record of a prepare that has ended. Caches the speech regions and the voices that it detected.
    async fn prepared(&self) -> Result<Prepared, Failure> {
        let prepared: Prepared = accept::read_json(&stage::kept_order(&self.dirs)).await?;
        speech::Cache::of(self.shared, self.assignment)
            .keep_detected(&self.dirs, &prepared.order.sources)
            .await;
        Ok(prepared)
    }

    async fn chunks(
        &self,
        audio: &Path,
        chunks: Vec<(Digest, Chunk)>,
    ) -> Result<TaskOutput, Failure> {
        let (order, audio) = (self.prepared().await?.order, self.take(audio).await?);
        let audio = self.put(self.key("pcm"), &audio, None).await?;
        // A chunk that is known already would be asked for forever.
        let is_new = |digest: &Digest, chunk: &Chunk| {
            let mut own = order
                .sources
                .iter()
                .filter(|source| source.object.sha256 == *digest);
            own.any(|source| {
                source
                    .speech
                    .chunks
                    .iter()
                    .all(|known| known.chunk != *chunk)
            })
        };
        let sizes = chunks
            .iter()
            .map(|(digest, chunk)| speech::bytes_of(chunk).filter(|_| is_new(digest, chunk)));
        let count = u32::try_from(chunks.len())
            .ok()
            .filter(|_| sizes.sum::<Option<u64>>() == Some(audio.size));
        let count =
            count.ok_or_else(|| failure::engine("the worker returned invalid speech chunks"))?;
        let list = speech::ChunkList {
            first: 0,
            chunks,
            audio,
        };
        let object = self.put_json(self.key("json"), &list).await?;
        Ok(TaskOutput::Deferred(vec![Stage::transcription(
            object, count,
        )]))
    }

    async fn transcript(&self, file: &Path, warnings: Vec<Warning>) -> Result<TaskOutput, Failure> {
        let (order, taken) = (self.prepared().await?.order, self.take(file).await?);
        let transcript: Transcript = accept::read_json(&taken).await?;
        let filename = format!("{}.json", TaskId(self.assignment.granted.task.job.0));
        let about = ObjectAbout {
            content_type: "application/json".to_owned(),
            filename: Some(filename.clone()),
        };
        let duration =
            MediaTime::from_json_number(transcript.audio_duration).unwrap_or(MediaTime::ZERO);
        let rate = FrameRate::new(1000, 1).ok_or_else(|| failure::engine("invalid rate"))?;
        let mut artifact = Artifact {
            object: self.put(self.key("json"), &taken, Some(&about)).await?,
            filename,
            content_type: about.content_type,
            width: 0,
            height: 0,
            frames: duration.frame_count(rate),
            rate,
            thumbnail: None,
            join_millis: 0,
        };
        let spoken = order
            .sources
            .into_iter()
            .find(|source| source.speech.synthesised.is_some());
        if let Some(source) = spoken {
            // The words become the artifact's second file, so that they expire and are purged with the audio.
            artifact.thumbnail = Some(std::mem::replace(&mut artifact.object, source.object));
            let about = voices::source::about(self.assignment);
            artifact.filename = about.filename.unwrap_or_default();
            artifact.content_type = about.content_type;
        }
        let findings = Findings {
            version: plan::VERSION,
            frames: artifact.frames,
            warnings,
            ..Findings::default()
        };
        Ok(TaskOutput::Published {
            artifact,
            findings: Some(self.put_json(self.findings_key(), &findings).await?),
        })
    }

    async fn put_json(
        &self,
        key: ObjectKey,
        value: &(impl serde::Serialize + Sync),
    ) -> Result<ObjectRef, Failure> {
        let stored = self.shared.store.put(key, speech::json(value)?).await;
        stored.map_err(|error| failure::of_store(&error))
    }

    async fn plan(
        &self,
        plan: &Path,
        findings: &Path,
        facts: PlanFacts,
    ) -> Result<TaskOutput, Failure> {
        let (plan, findings) = (self.take(plan).await?, self.take(findings).await?);
        let Prepared { mut order, late } = self.prepared().await?;
        if let Some(late) = &late {
            let file = self.take(&order.out.join(late::NUMBERS_FILE)).await?;
            let numbers = accept::read_json(&file).await?;
            let limits = late::limits(
                order.max_duration,
                self.shared.settings.limits.pixels,
                order.max_render_pixels,
            );
            (order.composition, _) =
                late::validate_render(late, &order.composition, &numbers, &limits)?;
        }
        let read = accept::read_plan(&plan).await?;
        let found: Findings = accept::read_json(&findings).await?;
        accept::plan(&order, &read, &found, &facts)?;
        let findings = self.put_json(self.findings_key(), &found).await?;
        let object = self.put(self.key("plan"), &plan, None).await?;
        Ok(TaskOutput::Planned {
            object,
            facts,
            findings,
        })
    }

    /// What prepare found with what was found while the render was made; `None` if that is
    /// nothing.
    async fn with_late(
        &self,
        warnings: Vec<Warning>,
        frames: Option<&Path>,
    ) -> Result<Option<ObjectRef>, Failure> {
        if warnings.is_empty() && frames.is_none() {
            return Ok(None);
        }
        accept::late_warnings(&warnings)?;
        let job = self.assignment.granted.task.job;
        let key = match &self.assignment.findings {
            Some(findings) => findings.key.clone(),
            None => keys::findings_of_level_0(job),
        };
        let store = &self.shared.store;
        let bytes = store.get(&key).await;
        let bytes = bytes.map_err(|error| failure::of_store(&error))?;
        let mut findings: Findings = serde_json::from_slice(&bytes).map_err(|error| {
            failure::engine(format!("failed to parse the prepare results: {error}"))
        })?;
        for warning in warnings {
            if !findings.warnings.contains(&warning) {
                findings.warnings.push(warning);
            }
        }
        if let Some(frames) = frames {
            let digests: Vec<String> = accept::read_json(&self.take(frames).await?).await?;
            accept::digests(&digests, findings.frames)?;
            findings.frame_digests = digests;
        }
        self.put_json(self.findings_key(), &findings)
            .await
            .map(Some)
    }

    /// The published file, described by the plan, not by the worker, because clients see it.
    async fn artifact(&self, file: &Path, join_millis: u64) -> Result<Artifact, Failure> {
        let Some(plan) = &self.assignment.plan else {
            return Err(failure::engine("the join task has no plan"));
        };
        let bytes = self
            .shared
            .plan_bytes
            .get(&*self.shared.store, plan)
            .await
            .map_err(|error| failure::of_store(&error))?;
        // This is the render's last use of it.
        self.shared.plan_bytes.evict(plan);
        let plan = Plan::from_bytes(&bytes).map_err(|error| failure::of_plan(&error))?;
        let composition = &plan.timeline.composition;
        let job = self.assignment.granted.task.job;
        let container = composition.output_format.facts();
        let name = composition.output_filename.clone();
        let name = name.unwrap_or_else(|| job.to_string());
        let filename = format!("{name}.{}", container.name);
        let about = ObjectAbout {
            content_type: container.content_type.to_owned(),
            filename: Some(filename.clone()),
        };
        let taken = self.take(file).await?;
        let (width, height) = plan.output_size();
        let key = match subtitle_file::srt(&plan.timeline) {
            Some(srt) => {
                let captions = self.captions(srt, &filename).await?;
                keys::output_with_captions(&captions, container.name)
            }
            None => self.key(container.name),
        };
        Ok(Artifact {
            object: self.put(key, &taken, Some(&about)).await?,
            filename,
            content_type: about.content_type,
            width,
            height,
            frames: plan.timeline.frames,
            rate: composition.frame_rate,
            thumbnail: None,
            join_millis: join_millis.min(LONGEST_JOIN),
        })
    }

    async fn captions(&self, srt: String, output_name: &str) -> Result<ObjectRef, Failure> {
        let about = ObjectAbout {
            content_type: subtitle_file::SRT_TYPE.to_owned(),
            filename: Some(subtitle_file::name_beside(output_name, "srt")),
        };
        let file = self.dirs.own.join("captions.srt");
        let written = tokio::fs::write(&file, srt).await;
        written.map_err(|error| failure::of_io(&error))?;
        self.put(self.key("srt"), &file, Some(&about)).await
    }

    async fn thumbnail(&self, file: &Path) -> Result<ObjectRef, Failure> {
        let about = ObjectAbout {
            content_type: "image/jpeg".to_owned(),
            filename: None,
        };
        let taken = self.take(file).await?;
        self.put(self.key("thumbnail.jpg"), &taken, Some(&about))
            .await
    }

    fn findings_key(&self) -> ObjectKey {
        let granted = &self.assignment.granted;
        keys::findings(granted.task.job, granted.epoch)
    }

    fn attempt(&self) -> Attempt<'_> {
        Attempt {
            shared: self.shared,
            assignment: self.assignment,
        }
    }

    fn key(&self, extension: &str) -> ObjectKey {
        self.attempt().key(extension)
    }

    async fn store(&self, file: &Path) -> Result<ObjectRef, Failure> {
        let taken = self.take(file).await?;
        let has_warnings = segment_cache::has_warnings(&taken);
        let object = self.put(self.key("mp4"), &taken, None).await?;
        let cache = self.assignment.granted.task.kind.name();
        let key = segment_cache::key(self.shared, self.assignment).await;
        segment_cache::save_as(self.attempt(), cache, key, &object, has_warnings).await;
        Ok(object)
    }

    async fn take(&self, file: &Path) -> Result<PathBuf, Failure> {
        let (dirs, file) = (self.dirs.clone(), file.to_owned());
        let taken = tokio::task::spawn_blocking(move || take(&dirs, &file))
            .await
            .map_err(|error| failure::engine(error.to_string()))?;
        taken.map_err(|error| match error {
            TakeError::Io(source) => failure::of_io(&source),
            TakeError::Foreign | TakeError::NotPlain => failure::engine(error.to_string()),
        })
    }

    async fn put(
        &self,
        key: ObjectKey,
        taken: &Path,
        about: Option<&ObjectAbout>,
    ) -> Result<ObjectRef, Failure> {
        self.shared
            .store
            .put_file(key, taken, about)
            .await
            .map_err(|error| failure::of_store(&error))
    }
}
