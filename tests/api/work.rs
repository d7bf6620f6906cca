//! The work on a render, done by hand: what a node and the scheduler would propose, step by
//! step, so that a test can stop anywhere.

use actors::ports::Coordinator;
use bytes::Bytes;
use cluster::command::{Command, Grant, Outcome, Report, Round};
use cluster::model::{
    Arrival, Artifact, AssetId, Digest, Epoch, Failure, Fingerprint, FrameRange, FrameRate,
    Generation, Incarnation, Ingested, JobId, JobKind, LogTime, NodeId, NodeInfo, NodeState,
    ObjectKey, ObjectRef, PlanFacts, Roles, Stage, TaskKind, TaskOutput, TaskRef,
};
use framelane::store::{ObjectStore, keys};
use framelane_timeline::speech::{PROVIDER_CHARACTERS, SPEAK};

use super::world::{START, World};

/// The fingerprint of the one node.
const FINGERPRINT: Fingerprint = Fingerprint(Digest([7; 32]));
pub(crate) const NODE: NodeId = NodeId(1);
const INCARNATION: Incarnation = Incarnation(1);

/// Who synthesises a job's speech.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Speaker {
    Provider,
    LocalVoice,
}

impl World {
    /// Takes the job from the queue to its finished file, of these bytes.
    pub(crate) async fn complete(&self, job: JobId, bytes: &'static [u8]) {
        self.begin(job).await;
        self.plan(job, 1).await;
        self.render(job, &[0]).await;
        self.join(job, bytes).await;
    }

    /// Has the running prepare ask for one recording, and returns that task.
    pub(crate) async fn defer(&self, job: JobId, speaker: Speaker) -> TaskKind {
        let mut stage = Stage::new(SPEAK, self.stored(job, "stage", b"[]").await, 1);
        stage.takes_slot = speaker == Speaker::LocalVoice;
        let epoch = self.live(job, TaskKind::Prepare);
        let output = TaskOutput::Deferred(vec![stage]);
        self.commit(vec![report(job, TaskKind::Prepare, epoch, 0, output)]);
        let state = self.coordinator.state();
        let mut tasks = state.jobs[&job].stages[0].kinds();
        tasks.next().expect("one task")
    }

    /// Completes a queued job, for which a provider speaks `characters`.
    pub(crate) async fn narrate(&self, job: JobId, characters: u64) {
        self.begin(job).await;
        let task = self.defer(job, Speaker::Provider).await;
        let epoch = self.grant(job, task);
        let output = TaskOutput::Auxiliary {
            object: self.stored(job, "recording", b"audio").await,
            from_cache: false,
            usage: vec![(PROVIDER_CHARACTERS, characters)],
        };
        self.commit(vec![report(job, task, epoch, 0, output)]);
        self.complete(job, b"video").await;
    }

    /// Reports the plan: 300 frames in so many equal segments.
    pub(crate) async fn plan(&self, job: JobId, segments: u64) {
        let length = 300 / segments;
        let segments = (0..segments)
            .map(|segment| FrameRange::new(segment * length, (segment + 1) * length))
            .map(|range| range.expect("a range"))
            .collect();
        let facts = PlanFacts {
            frames: 300,
            rate: FrameRate::new(30, 1).expect("a rate"),
            segments,
            has_audio: false,
        };
        let object = self.stored(job, "plan.json", b"{}").await;
        let epoch = self.live(job, TaskKind::Prepare);
        let plan = report(
            job,
            TaskKind::Prepare,
            epoch,
            0,
            TaskOutput::Plan { object, facts },
        );
        self.commit(vec![plan]);
    }

    /// Has these segments rendered, and accepted by one entry of the log.
    pub(crate) async fn render(&self, job: JobId, segments: &[u32]) {
        let mut reports = Vec::new();
        for segment in segments {
            let kind = TaskKind::Segment(*segment);
            let epoch = self.grant(job, kind);
            let object = self
                .stored(job, &format!("segment-{segment}.mp4"), b"segment")
                .await;
            let output = TaskOutput::Segment {
                object,
                from_cache: false,
            };
            reports.push(report(job, kind, epoch, 1, output));
        }
        self.commit(reports);
    }

    /// Has the rendered segments joined to a file of these bytes.
    pub(crate) async fn join(&self, job: JobId, bytes: &'static [u8]) {
        self.join_as(job, "holiday film.mp4", bytes).await;
    }

    /// The same with a file name.
    pub(crate) async fn join_as(&self, job: JobId, filename: &str, bytes: &'static [u8]) {
        self.grant(job, TaskKind::Join);
        let object = self.stored(job, "film.mp4", bytes).await;
        self.publish(job, TaskKind::Join, filename, object);
    }

    /// Has the running task `kind` complete the job with `object`.
    pub(crate) fn publish(&self, job: JobId, kind: TaskKind, filename: &str, object: ObjectRef) {
        let artifact = Artifact {
            object,
            filename: filename.to_owned(),
            content_type: "video/mp4".to_owned(),
            width: 1280,
            height: 720,
            frames: 300,
            rate: FrameRate::new(30, 1).expect("a rate"),
            thumbnail: None,
            join_millis: 12,
        };
        let output = TaskOutput::Published {
            artifact,
            findings: None,
        };
        let generation = u32::from(kind == TaskKind::Join);
        self.commit(vec![report(
            job,
            kind,
            self.live(job, kind),
            generation,
            output,
        )]);
    }

    /// Makes an upload or import ready, with four bytes.
    pub(crate) async fn ingest(&self, asset: AssetId) {
        self.ingest_as(asset, "video/mp4", "{}").await;
    }

    /// The same with a detected MIME type and the JSON of a probe.
    pub(crate) async fn ingest_as(&self, asset: AssetId, content_type: &str, probe: &str) {
        self.coordinator.apply(Command::RegisterNode(node()));
        let arrival = Arrival::Parts { size: 4 };
        self.coordinator
            .apply(Command::AssetArrived { asset, arrival });
        let job = self.coordinator.state().assets[&asset]
            .job
            .expect("an ingest job");
        let output = TaskOutput::Ingested(Ingested {
            object: self.stored(job, "source", b"clip").await,
            content_type: content_type.to_owned(),
            filename: None,
            probe: probe.to_owned(),
        });
        let epoch = self.grant(job, TaskKind::Ingest);
        self.commit(vec![report(job, TaskKind::Ingest, epoch, 0, output)]);
    }

    /// Ends the pending delivery of `render` to its destination.
    pub(crate) fn deliver(&self, render: JobId, result: Result<(), Failure>) {
        let state = self.coordinator.state();
        let mut jobs = state.jobs.values();
        let transfer = jobs.find(|job| job.kind == JobKind::Deliver(render));
        let job = transfer.expect("a pending delivery").id;
        let epoch = self.grant(job, TaskKind::Deliver);
        self.commit(vec![Report {
            result: result.map(|()| TaskOutput::Delivered),
            ..report(job, TaskKind::Deliver, epoch, 0, TaskOutput::Delivered)
        }]);
    }

    /// Registers the node, and has it fetch the job's remote sources.
    pub(crate) fn fetch(&self, job: JobId) {
        self.coordinator.apply(Command::RegisterNode(node()));
        let epoch = self.grant(job, TaskKind::Fetch);
        self.commit(vec![report(
            job,
            TaskKind::Fetch,
            epoch,
            0,
            TaskOutput::Fetched,
        )]);
    }

    /// Has the origin of the job's source refuse its fetch, which is due again immediately.
    pub(crate) fn refuse_fetch(&self, job: JobId) {
        self.coordinator.apply(Command::RegisterNode(node()));
        let epoch = self.grant(job, TaskKind::Fetch);
        let failure = Failure {
            code: Failure::ORIGIN.to_owned(),
            message: "the server returned HTTP 502".to_owned(),
            path: None,
            permanent: false,
        };
        self.commit(vec![Report {
            result: Err(failure),
            ..report(job, TaskKind::Fetch, epoch, 0, TaskOutput::Fetched)
        }]);
    }

    /// Registers the node and grants it the job's prepare.
    pub(crate) async fn begin(&self, job: JobId) {
        let outcome = self
            .coordinator
            .propose(Command::RegisterNode(node()))
            .await;
        assert_eq!(outcome, Ok(Outcome::Accepted));
        self.grant(job, TaskKind::Prepare);
    }

    pub(crate) fn grant(&self, job: JobId, kind: TaskKind) -> Epoch {
        let grant = Grant {
            job,
            tasks: vec![kind],
            node: NODE,
            incarnation: INCARNATION,
            fingerprint: FINGERPRINT,
            extra: false,
        };
        let round = Round {
            grants: vec![grant],
            ..Round::default()
        };
        match self.coordinator.apply(Command::Round(round)) {
            Outcome::Round(mut outcome) => match outcome.grants.remove(0).remove(0) {
                Ok(granted) => granted.epoch,
                Err(rejection) => panic!("{kind:?} was not granted: {rejection}"),
            },
            other => panic!("{other:?}"),
        }
    }

    fn live(&self, job: JobId, kind: TaskKind) -> Epoch {
        self.coordinator.state().jobs[&job].tasks[&kind].live[0].epoch
    }

    fn commit(&self, reports: Vec<Report>) {
        let expected = vec![Ok(()); reports.len()];
        let round = Round {
            reports,
            ..Round::default()
        };
        match self.coordinator.apply(Command::Round(round)) {
            Outcome::Round(outcome) => assert_eq!(outcome.reports, expected),
            other => panic!("{other:?}"),
        }
    }

    async fn stored(&self, job: JobId, name: &str, bytes: &'static [u8]) -> ObjectRef {
        let key = ObjectKey(format!("{}{name}", keys::job_prefix(job)));
        self.store
            .put(key, Bytes::from_static(bytes))
            .await
            .expect("room")
    }
}

fn node() -> NodeInfo {
    NodeInfo {
        id: NODE,
        incarnation: INCARNATION,
        address: "127.0.0.1:7900".to_owned(),
        version: "0.0.0-test".to_owned(),
        roles: Roles {
            edge: true,
            coordinator: true,
            render: true,
        },
        slots: 2,
        gpu: "none".to_owned(),
        fingerprint: FINGERPRINT,
        state: NodeState::Ready,
        registered_at: LogTime(START),
    }
}

fn report(job: JobId, kind: TaskKind, epoch: Epoch, generation: u32, output: TaskOutput) -> Report {
    Report {
        task: TaskRef { job, kind },
        epoch,
        generation: Generation(generation),
        result: Ok(output),
        retry_after_millis: 0,
    }
}
