//! A job as its client reads it: applied state, the objects behind it and the progress of its
//! open work in one [`RenderBody`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cluster::model::{
    Artifact, DestinationStatus, FrameIndex, FrameRate, JobError, JobId, JobStatus, Label, LogTime,
};
use cluster::state::Job;
use framelane_timeline::faces::FACES;
use framelane_timeline::speech::SPEAK;

use super::accepted::AcceptedRequest;
use super::body::{
    BatchRefBody, CompositionBody, CutsBody, DestinationBody, FramesBody, OutputBody, RenderBody,
    RenderErrorBody, TimingBody, WarningBody,
};
use super::context::Shared;
use super::details::Details;
use super::error::{ApiError, Detail};
use super::high_water::Reached;
use super::signing::{FileName, FilePart, SignedLink};
use super::status;
use super::timestamp::rfc3339;
use crate::composition::time::MediaTime;
use crate::composition::{Outline, Warning};
use crate::output::Holds;
use crate::store::{ObjectAbout, keys};
use crate::timeline::subtitle_file;

/// Progress of a render that is not completed stays below this.
const ALMOST_DONE: f64 = 0.999;

impl Shared {
    /// The job as its client reads it, with fresh links. For answers to what is committed already: if
    /// the store does not answer, they are without what it keeps.
    pub(super) async fn describe(&self, job: &Arc<Job>) -> Result<RenderBody, ApiError> {
        self.body(job, &self.details(job).await).await
    }

    /// The job with all that there is to show of it.
    ///
    /// # Errors
    /// 503 if the store does not answer.
    pub(super) async fn describe_whole(&self, job: &Arc<Job>) -> Result<RenderBody, ApiError> {
        self.body(job, &self.details(job).await.whole()?).await
    }

    /// The job as an item of a list. If the store does not answer, its `composition` is null, so that
    /// `metadata` and `warnings` are not taken for all there are.
    pub(super) async fn describe_item(&self, job: &Arc<Job>) -> Result<RenderBody, ApiError> {
        let details = self.details_of_item(job).await;
        let body = self.body(job, &details).await?;
        let composition = body.composition.filter(|_| details.is_whole);
        Ok(RenderBody {
            composition,
            ..body
        })
    }

    async fn body(&self, job: &Arc<Job>, details: &Details) -> Result<RenderBody, ApiError> {
        let output = match &job.artifact {
            Some(artifact) if job.status == JobStatus::Completed => {
                Some(self.output(job, artifact, details).await?)
            }
            _ => None,
        };
        let observed = (!job.status.is_terminal())
            .then(|| self.parts.observer.progress(job.id))
            .flatten();
        let reached = self.reached(
            job,
            observed.map_or(Reached::default(), |observed| Reached {
                frames: observed.frames_done,
                fraction: observed.fraction,
            }),
        );
        let request = details.request.as_deref();
        let origin = self
            .state()
            .library
            .origins
            .get(&job.id)
            .copied()
            .unwrap_or_default();
        let body = RenderBody {
            id: job.id.to_string(),
            object: "render",
            status: job.status.name(),
            sequence: job.sequence.0,
            created_at: rfc3339(job.submitted_at),
            started_at: job.started_at.map(rfc3339),
            finished_at: job.finished_at.map(rfc3339),
            progress: reached.fraction,
            eta_seconds: observed.and_then(|observed| observed.eta_seconds),
            frames: frames(job, reached.frames, request),
            composition: request.map(|request| summary(request, job, details)),
            output,
            error: job.error.as_ref().map(RenderErrorBody::from),
            metadata: request.map_or_else(BTreeMap::new, |request| {
                request.composition.metadata.clone()
            }),
            warnings: warnings(details),
            idempotency_key: job.idempotency_key.clone(),
            timing: TimingBody {
                frames_copied: Some(
                    details
                        .found
                        .as_ref()
                        .map_or(0, |found| found.frames_copied),
                ),
                ..timing(job)
            },
            kind: "render",
            workspace_id: job.workspace.clone(),
            updated_at: rfc3339(
                job.finished_at
                    .or(job.started_at)
                    .unwrap_or(job.submitted_at),
            ),
            completed_at: job.finished_at.map(rfc3339),
            progress_percent: percent(reached.fraction),
            progress_stage: stage(job),
            waiting_reason: self.waiting_reason_of(job).await,
            task_type: None,
            project: origin.project.map(Into::into),
            batch: origin.batch.map(|(id, index)| BatchRefBody {
                id: id.to_string(),
                row: index + 1,
            }),
            cuts: details
                .found
                .iter()
                .flat_map(|found| &found.removed)
                .map(CutsBody::from)
                .collect(),
        };
        Ok(if job.is_render() {
            body
        } else {
            body.into_task(job)
        })
    }

    /// The job's progress, never less than was reported before.
    pub(super) fn reached(&self, job: &Job, observed: Reached) -> Reached {
        match job.status {
            JobStatus::Completed => {
                self.high_water.forget(job.id);
                Reached {
                    frames: job.frames.unwrap_or(job.frames_done),
                    fraction: 1.0,
                }
            }
            JobStatus::Queued
            | JobStatus::Processing
            | JobStatus::Failed
            | JobStatus::Cancelled => {
                let committed = committed_fraction(job);
                let total = job.frames.unwrap_or(u64::MAX);
                self.high_water.raise(
                    job.id,
                    Reached {
                        frames: observed.frames.max(job.frames_done).min(total),
                        fraction: observed.fraction.max(committed).clamp(0.0, ALMOST_DONE),
                    },
                )
            }
        }
    }

    async fn output(
        &self,
        job: &Job,
        artifact: &Artifact,
        details: &Details,
    ) -> Result<OutputBody, ApiError> {
        let is_kept = self.keeps_files_of(job);
        let link = if is_kept {
            Some(self.link(job, artifact, FilePart::Output, details).await?)
        } else {
            None
        };
        let thumbnail = match artifact.thumbnail.as_ref().filter(|_| job.is_render()) {
            Some(_) if is_kept => Some(
                self.link(job, artifact, FilePart::Thumbnail, details)
                    .await?,
            ),
            _ => None,
        };
        let captions = if is_kept && keys::captions_of(&artifact.object).is_some() {
            Some(
                self.link(job, artifact, FilePart::Captions, details)
                    .await?,
            )
        } else {
            None
        };
        let format = artifact.filename.rsplit_once('.');
        let is_seen = artifact.width > 0;
        Ok(OutputBody {
            expires_at: link.as_ref().map(|link| rfc3339(link.expires_at)),
            url: link.map(|link| link.url),
            format: format.map_or_else(String::new, |(_, extension)| extension.to_owned()),
            width: is_seen.then_some(artifact.width),
            height: is_seen.then_some(artifact.height),
            duration: status::seconds(artifact.frames, artifact.rate),
            frame_rate: is_seen.then(|| status::rate(artifact.rate)),
            filename: artifact.filename.clone(),
            size_bytes: artifact.object.size,
            sha256: artifact.object.sha256.to_string(),
            thumbnail_url: thumbnail.map(|link| link.url),
            captions_url: captions.map(|link| link.url),
            destination: destination(job, details, self.state().superseded_by(job.id)),
        })
    }

    /// Whether the files of a completed job are neither purged nor expired.
    pub(super) fn keeps_files_of(&self, job: &Job) -> bool {
        let now = u128::from(self.now().0);
        let state = self.state();
        !state.is_purged(job.id)
            && state.retained_from(job).is_none_or(|start| {
                u128::from(start.0) + self.artifact_retention().as_millis() > now
            })
    }

    /// A fresh link to a file of a completed job: the store's own where it gives any.
    pub(super) async fn link(
        &self,
        job: &Job,
        artifact: &Artifact,
        part: FilePart,
        details: &Details,
    ) -> Result<SignedLink, ApiError> {
        self.link_for(self.config().url_ttl, job, artifact, part, details)
            .await
    }

    /// The same, valid for `ttl`.
    pub(super) async fn link_for(
        &self,
        ttl: Duration,
        job: &Job,
        artifact: &Artifact,
        part: FilePart,
        details: &Details,
    ) -> Result<SignedLink, ApiError> {
        let key = part.object_of(artifact).ok_or_else(ApiError::internal)?.key;
        let (filename, content_type) = match part {
            FilePart::Output => (artifact.filename.clone(), artifact.content_type.as_str()),
            FilePart::Thumbnail => ("thumbnail.jpg".to_owned(), "image/jpeg"),
            FilePart::Captions => (
                subtitle_file::name_beside(&artifact.filename, "srt"),
                subtitle_file::SRT_TYPE,
            ),
        };
        let about = ObjectAbout {
            content_type: content_type.to_owned(),
            // A browser shows a thumbnail instead of saving it.
            filename: (!matches!(part, FilePart::Thumbnail)).then(|| filename.clone()),
        };
        if let Some(url) = self.parts.store.presign_download(key, ttl, about) {
            let millis = u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX);
            return Ok(SignedLink {
                url: url.await?,
                expires_at: LogTime(self.now().0.saturating_add(millis)),
            });
        }
        let base = match (&self.config().public_url, &details.request) {
            (Some(url), _) => url.trim_end_matches('/'),
            (None, Some(request)) if !request.public_url.is_empty() => request.public_url.as_str(),
            (None, _) => self.config().listen_url.trim_end_matches('/'),
        };
        let file = FileName {
            job: job.id,
            part,
            filename: &filename,
        };
        self.signer.link(base, file, self.now(), ttl)
    }

    /// The time, for links.
    pub(super) fn now(&self) -> LogTime {
        self.parts.clock.log_time()
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "progress is from 0 to 1, and is rounded down"
)]
fn percent(progress: f64) -> u8 {
    (progress * 100.0) as u8
}

fn stage(job: &Job) -> Option<&'static str> {
    match job.status {
        JobStatus::Processing if job.plan.is_none() => {
            let latest = job
                .auxiliary_tasks()
                .last()
                .map(|(kind, _)| job.label(kind));
            Some(match latest {
                Some(Label::TRANSCRIBE) => "transcribing",
                Some(FACES) => "analysing",
                Some(SPEAK) => "speaking",
                _ => status::FIRST_STAGE,
            })
        }
        JobStatus::Processing if job.rendered_at.is_none() => Some("compositing"),
        JobStatus::Processing => Some("encoding"),
        JobStatus::Completed if job.destination == Some(DestinationStatus::Pending) => {
            Some("uploading")
        }
        _ => None,
    }
}

fn committed_fraction(job: &Job) -> f64 {
    #[expect(clippy::cast_precision_loss, reason = "a fraction for people to read")]
    match job.frames {
        Some(total) if total > 0 => job.frames_done as f64 / total as f64,
        _ => 0.0,
    }
}

/// A render's progress in frames. The plan of audio-only output counts samples, which are converted.
pub(super) fn frames(job: &Job, done: u64, request: Option<&AcceptedRequest>) -> FramesBody {
    let rates = planned_rate(job).zip(request.map(|request| frame_rate(&request.composition, job)));
    let convert = |count| match rates {
        Some((planned, own)) if planned != own && count > 0 => {
            MediaTime::of_frame(FrameIndex(count), planned).frame_count(own)
        }
        _ => count,
    };
    FramesBody {
        total: job.frames.map(convert),
        done: convert(done),
    }
}

fn planned_rate(job: &Job) -> Option<FrameRate> {
    let planned = job.plan.as_ref().map(|plan| plan.facts.rate);
    planned.or_else(|| job.artifact.as_ref().map(|artifact| artifact.rate))
}

/// The output's frame rate, which a source may have decided. That of an audio-only plan is its sample rate.
fn frame_rate(composition: &Outline, job: &Job) -> FrameRate {
    let has_frames = composition.output_format.facts().holds != Holds::Sound;
    planned_rate(job)
        .filter(|_| has_frames)
        .unwrap_or(composition.frame_rate)
}

/// The composition in short, with the length and format that its sources gave it.
fn summary(request: &AcceptedRequest, job: &Job, details: &Details) -> CompositionBody {
    let composition = &request.composition;
    let probed = job.frames.zip(planned_rate(job));
    let output = match (&job.artifact, &details.found) {
        (Some(artifact), _) => (artifact.width, artifact.height),
        (None, Some(found)) => (found.width, found.height),
        (None, None) => (0, 0),
    };
    // The default canvas takes the shape of a video that it would crop. Rounding changes a shape far less.
    let ratio = |(width, height): (u32, u32)| f64::from(width) / f64::from(height);
    let canvas = (composition.width, composition.height);
    let is_reshaped = composition.output_format.facts().holds != Holds::Sound
        && output.0.min(output.1) > 0
        && !(0.7..1.5).contains(&(ratio(output) / ratio(canvas)));
    let (width, height) = if request.has_late_size || is_reshaped {
        output
    } else {
        canvas
    };
    CompositionBody {
        width: u64::from(width),
        height: u64::from(height),
        duration: composition
            .duration
            .map(MediaTime::as_f64)
            .or_else(|| probed.map(|(frames, rate)| status::seconds(frames, rate))),
        frame_rate: status::rate(frame_rate(composition, job)),
        output_format: composition.output_format.facts().name.to_owned(),
        element_count: composition.element_count,
    }
}

fn destination(
    job: &Job,
    details: &Details,
    superseded_by: Option<JobId>,
) -> Option<DestinationBody> {
    let status = job.destination.as_ref()?;
    let (bucket, key) = details.request.as_ref()?.composition.destination.clone()?;
    let (name, delivered_at, error) = match status {
        DestinationStatus::Pending => ("pending", None, None),
        DestinationStatus::Delivered { at } => ("delivered", Some(rfc3339(*at)), None),
        DestinationStatus::Failed(error) => ("failed", None, Some(error.into())),
    };
    // The state may be newer than `job`.
    let superseded_by = superseded_by.filter(|_| delivered_at.is_some());
    Some(DestinationBody {
        kind: "s3",
        bucket,
        key,
        status: name,
        delivered_at,
        superseded_by: superseded_by.map(|later| later.to_string()),
        error,
    })
}

pub(super) fn warnings(details: &Details) -> Vec<WarningBody> {
    let request = details.request.as_deref();
    let accepted = request.map_or(&[][..], |request| request.warnings.as_slice());
    merged_warnings(
        accepted,
        details.found.as_ref().map_or(&[], |found| &found.warnings),
    )
}

/// Layout is checked at admission and again after probing; each finding is listed once.
pub(super) fn merged_warnings(accepted: &[Warning], probed: &[Warning]) -> Vec<WarningBody> {
    let known: std::collections::BTreeSet<_> = accepted
        .iter()
        .map(|warning| (&warning.path, &warning.code))
        .collect();
    // Validation leaves it to the render whether some of its warnings are failures.
    let is_replaced = |warning: &Warning| {
        probed.iter().any(|failure| {
            failure.path == warning.path
                && failure
                    .fallback_code()
                    .is_some_and(|code| code.as_str() == warning.code)
        })
    };
    let probed = probed.iter();
    accepted
        .iter()
        .filter(|warning| !is_replaced(warning))
        .chain(probed.filter(|warning| !known.contains(&(&warning.path, &warning.code))))
        .map(WarningBody::from)
        .collect()
}

impl From<&Warning> for WarningBody {
    fn from(warning: &Warning) -> Self {
        Self {
            path: warning.path.clone(),
            code: warning.code.clone(),
            message: warning.message.clone(),
            from: warning.from,
            to: warning.to,
            fails: warning.fails,
        }
    }
}

impl From<&JobError> for RenderErrorBody {
    fn from(error: &JobError) -> Self {
        Self {
            code: error.code.clone(),
            message: error.message.clone(),
            details: error
                .field()
                .into_iter()
                .map(|path| Detail {
                    path: path.to_owned(),
                    code: error.code.clone(),
                    message: error.message.clone(),
                    suggestion: None,
                    other_row: None,
                })
                .collect(),
        }
    }
}

/// Where the job's time went.
pub(super) fn timing(job: &Job) -> TimingBody {
    TimingBody {
        queued_ms: job
            .started_at
            .or(job.finished_at)
            .map(|until| until.millis_since(job.submitted_at)),
        render_ms: job
            .started_at
            .zip(job.rendered_at)
            .map(|(from, until)| until.millis_since(from)),
        join_ms: job.artifact.as_ref().map(|artifact| artifact.join_millis),
        segments: job.segment_count,
        segments_from_cache: job.segments_from_cache,
        frames_copied: None,
    }
}
