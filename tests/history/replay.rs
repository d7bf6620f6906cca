//! Applies the commands of a render's life, with the results of one real render.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, Result, bail, ensure};
use cluster::State;
use cluster::command::{Command, Grant, Outcome, Report, Round, Stamped};
use cluster::model::{
    Admission, Artifact, BatchId, FrameRange, IdempotencyRow, JobId, JobStatus, LogIndex, LogTime,
    NewBatch, NewRender, NodeInfo, ObjectKey, ObjectRef, Origin, PlanFacts, Submission, TaskKind,
    TaskOutput,
};
use cluster::state::Job;
use framelane_store::keys;

/// Only the last renders of each series can appear on the claim's pages, so only they get stored objects.
const PAGE: u32 = 10;

#[derive(Clone, Copy)]
pub(crate) enum Ending {
    Completed,
    Cancelled,
}

pub(crate) struct Replay<'a> {
    /// The time of the next command.
    pub(crate) now: LogTime,
    /// Milliseconds between renders.
    pub(crate) interval: u64,
    state: &'a mut State,
    store: &'a Path,
    node: NodeInfo,
    model: Arc<Job>,
    artifact: Artifact,
    findings: ObjectRef,
}

impl<'a> Replay<'a> {
    pub(crate) fn new(state: &'a mut State, store: &'a Path) -> Result<Self> {
        let model = state
            .jobs
            .values()
            .next()
            .cloned()
            .context("the seed has no job")?;
        let node = state
            .nodes
            .values()
            .next()
            .cloned()
            .context("the seed has no render node")?;
        Ok(Self {
            now: state.now,
            interval: 0,
            artifact: model
                .artifact
                .clone()
                .context("the seed's oldest job has no output")?,
            findings: model
                .findings
                .clone()
                .context("the seed's oldest job has no findings")?,
            state,
            store,
            node,
            model,
        })
    }

    /// Sets the log time to `millis` before the seed's jobs, which no command can do.
    pub(crate) fn rewind(&mut self, millis: u64) -> LogTime {
        self.state.now = self.model.submitted_at.minus_millis(millis);
        self.state.now
    }

    pub(crate) fn project(&self, name: &str) -> Result<Origin> {
        let mut projects = self.state.library.projects.values();
        let project = projects.find(|project| project.name.as_deref() == Some(name));
        let project = project.with_context(|| format!("the seed has no project `{name}`"))?;
        Ok(Origin {
            project: Some((project.id, project.version)),
            batch: None,
        })
    }

    pub(crate) fn apply(&mut self, command: Command) -> Result<Outcome> {
        let index = LogIndex(self.state.applied.0 + 1);
        let stamped = Stamped {
            at: self.now,
            ran: None,
            command,
        };
        match self.state.apply(index, stamped) {
            Outcome::Rejected(rejection) => bail!("entry {index} was rejected: {rejection}"),
            outcome => Ok(outcome),
        }
    }

    pub(crate) fn batch(&mut self, workspace: &str, mut origin: Origin, rows: u32) -> Result<()> {
        let id = BatchId(self.ulid());
        let batch = NewBatch {
            id,
            workspace: workspace.to_owned(),
            input: ObjectRef {
                key: keys::batch_input(id),
                ..self.model.request
            },
            details: None,
            rows,
            project: origin.project,
            assets: Vec::new(),
            webhook_url: None,
            row_events: false,
            inherited: Vec::new(),
            idempotency: None,
        };
        self.apply(Command::CreateBatch(batch))?;
        origin.batch = Some((id, 0));
        self.renders(workspace, origin, rows, Ending::Completed)
    }

    pub(crate) fn renders(
        &mut self,
        workspace: &str,
        mut origin: Origin,
        count: u32,
        ending: Ending,
    ) -> Result<()> {
        let model_id = self.model.id.to_string();
        for row in 0..count {
            let job = JobId(self.ulid());
            let id = job.to_string();
            let rename = |object: &ObjectRef| ObjectRef {
                key: ObjectKey(object.key.0.replace(&model_id, &id)),
                ..*object
            };
            let request = rename(&self.model.request);
            let findings = rename(&self.findings);
            let artifact = Artifact {
                object: rename(&self.artifact.object),
                thumbnail: self.artifact.thumbnail.as_ref().map(rename),
                filename: self.artifact.filename.replace(&model_id, &id),
                content_type: self.artifact.content_type.clone(),
                ..self.artifact
            };
            if count - row <= PAGE {
                self.link(&self.model.request, &request)?;
                self.link(&self.findings, &findings)?;
            }
            origin.batch = origin.batch.map(|(batch, _)| (batch, row));
            self.admit(job, workspace, request, origin)?;
            match ending {
                Ending::Completed => self.complete(job, artifact, findings)?,
                Ending::Cancelled => {
                    let workspace = workspace.to_owned();
                    self.apply(Command::CancelJob { job, workspace })?;
                }
            }
            self.now = self.now.plus_millis(self.interval);
        }
        Ok(())
    }

    fn ulid(&self) -> u128 {
        (u128::from(self.now.0) << 80) | u128::from(self.state.applied.0)
    }

    fn link(&self, original: &ObjectRef, copy: &ObjectRef) -> Result<()> {
        let path = self.store.join(&copy.key.0);
        fs::create_dir_all(path.parent().context("the key has no directory")?)?;
        Ok(fs::hard_link(self.store.join(&original.key.0), path)?)
    }

    fn admit(
        &mut self,
        job: JobId,
        workspace: &str,
        request: ObjectRef,
        origin: Origin,
    ) -> Result<Outcome> {
        let is_single = origin == Origin::default();
        let idempotency = is_single.then(|| IdempotencyRow {
            key: format!("{:032x}", job.0),
            scope: "POST /v1/renders".to_owned(),
            body: request.sha256,
        });
        let submission = Submission {
            job,
            workspace: workspace.to_owned(),
            priority: 0,
            request,
            idempotency,
        };
        let admission = Admission {
            submission,
            assets: Vec::new(),
            webhook_url: None,
            has_destination: false,
        };
        let render = NewRender {
            admission,
            has_remote_sources: false,
        };
        self.apply(if is_single {
            Command::AdmitRender(render)
        } else {
            Command::AdmitFrom(render, origin)
        })
    }

    /// One segment is enough: a finished record has neither plan nor tasks, nor their objects.
    fn complete(&mut self, job: JobId, artifact: Artifact, findings: ObjectRef) -> Result<()> {
        let facts = PlanFacts {
            frames: artifact.frames,
            rate: artifact.rate,
            segments: vec![FrameRange {
                start: 0,
                end: artifact.frames,
            }],
            has_audio: false,
        };
        let planned = TaskOutput::Planned {
            object: findings.clone(),
            facts,
            findings,
        };
        let segment = TaskOutput::Segment {
            object: artifact.object.clone(),
            from_cache: false,
        };
        let published = TaskOutput::Published {
            artifact,
            findings: None,
        };
        // Each round reports one task and grants the next.
        let mut round = Round::default();
        for (kind, output) in [
            (TaskKind::Prepare, planned),
            (TaskKind::Segment(0), segment),
            (TaskKind::Join, published),
        ] {
            round.grants.push(Grant {
                job,
                tasks: vec![kind],
                node: self.node.id,
                incarnation: self.node.incarnation,
                fingerprint: self.node.fingerprint,
                extra: false,
            });
            let Outcome::Round(outcome) = self.apply(Command::Round(std::mem::take(&mut round)))?
            else {
                bail!("a round of {job} has no outcome");
            };
            let granted = outcome
                .grants
                .into_iter()
                .flatten()
                .next()
                .context("no grant")??;
            round.reports.push(Report {
                task: granted.task,
                epoch: granted.epoch,
                generation: granted.generation,
                result: Ok(output),
                retry_after_millis: 0,
            });
        }
        self.apply(Command::Round(round))?;
        let status = self.state.jobs.get(&job).map(|job| job.status);
        ensure!(status == Some(JobStatus::Completed), "{job} is {status:?}");
        Ok(())
    }
}
