//! What level 25 changes: work that reads a render's files blocks its purge.

use super::world::*;
use crate::command::{Command, NewReader, Outcome, RecordId, Rejection};
use crate::model::{Admission, BatchId, JobId, Label, Level, NewBatch, NewRender, Origin};
use crate::state::{decode, encode};

const BATCH: BatchId = BatchId(50);
const READER: JobId = JobId(60);

fn render(job: JobId, workspace: &str) -> NewRender {
    let mut submission = submission(job);
    submission.workspace = workspace.to_owned();
    submission.idempotency = None;
    NewRender {
        admission: Admission {
            submission,
            assets: Vec::new(),
            webhook_url: None,
            has_destination: false,
        },
        has_remote_sources: true,
    }
}

fn batch(id: BatchId) -> NewBatch {
    NewBatch {
        id,
        workspace: "acme".to_owned(),
        input: object("input"),
        details: None,
        rows: 1,
        project: None,
        assets: Vec::new(),
        webhook_url: None,
        row_events: false,
        inherited: Vec::new(),
        idempotency: None,
    }
}

fn finish(record: RecordId) -> Command {
    let workspace = "acme".to_owned();
    match record {
        RecordId::Job(job) => Command::CancelJob { job, workspace },
        RecordId::Asset(asset) => Command::AbandonAsset { asset, workspace },
        RecordId::Batch(batch) => Command::StopBatch {
            batch,
            workspace,
            error: None,
        },
        RecordId::Project(_) => unreachable!(),
    }
}

/// [`JOB`] is the finished row of [`BATCH`].
fn finished_row(level: Level) -> World {
    let mut world = World::of_level(level);
    let origin = Origin {
        project: None,
        batch: Some((BATCH, 0)),
    };
    world.apply(Command::CreateBatch(batch(BATCH)));
    world.apply(Command::AdmitFrom(render(JOB, "acme"), origin));
    world.apply(finish(RecordId::Job(JOB)));
    world
}

fn purges() -> [Command; 2] {
    let workspace = || "acme".to_owned();
    [
        Command::PurgeRender {
            job: JOB,
            workspace: workspace(),
        },
        Command::PurgeBatch {
            batch: BATCH,
            workspace: workspace(),
        },
    ]
}

fn blocked_by(reader: RecordId) -> Outcome {
    Outcome::Rejected(Rejection::FileInUse {
        render: JOB,
        reader,
    })
}

#[test]
fn every_reader_blocks_every_purge_until_it_finishes_but_no_restore() {
    let readers = [
        NewReader::Render(render(READER, "acme")),
        NewReader::Task(render(READER, "acme"), Label::TRANSCRIBE),
        NewReader::From(render(READER, "acme"), Origin::default()),
        NewReader::Asset(upload(70)),
        NewReader::Batch(batch(BatchId(80))),
    ];
    for reader in readers {
        let (id, _) = reader.record();
        let create = reader.reading([JOB].into());
        let too_early = finished_row(Level::ROW_FAILURES).apply(create.clone());
        assert_eq!(too_early, Outcome::Rejected(Rejection::WrongLevel));
        for purge in purges() {
            let mut world = finished_row(Level::READERS);
            assert_eq!(world.apply(create.clone()), world.apply(create.clone()));
            world.state = decode(&encode(&world.state).unwrap()).unwrap();
            assert_eq!(world.apply(purge.clone()), blocked_by(id));
            assert!(!world.state.is_purged(JOB));

            let mut restored = world.state.clone();
            assert_eq!(restored.amend(purge.clone()), Outcome::Accepted);
            assert!(restored.is_purged(JOB));

            world.apply(finish(id));
            // A proposal that arrives twice does not bring the reader back.
            world.apply(create.clone());
            assert_eq!(world.apply(purge), Outcome::Accepted, "{id:?}");
        }
    }
}

#[test]
fn another_workspace_neither_blocks_a_purge_nor_learns_of_a_reader() {
    let mut world = finished_row(Level::READERS);
    world.apply(NewReader::Render(render(JobId(61), "other")).reading([JOB].into()));
    world.apply(NewReader::Render(render(READER, "acme")).reading([JOB].into()));
    let foreign = Command::PurgeRender {
        job: JOB,
        workspace: "other".to_owned(),
    };
    assert_eq!(
        world.apply(foreign),
        Outcome::Rejected(Rejection::UnknownJob)
    );
    world.apply(finish(RecordId::Job(READER)));
    let [purge, _] = purges();
    assert_eq!(world.apply(purge), Outcome::Accepted);
}

#[test]
fn retries_of_a_batch_have_its_links_and_its_time() {
    let mut world = finished_row(Level::READERS);
    world.apply(NewReader::Batch(batch(BatchId(80))).reading([JOB].into()));
    let submitted = world.state.now;
    for id in 80..82 {
        world.apply(finish(RecordId::Batch(BatchId(id))));
        world.time += 1000;
        let retry = BatchId(id + 1);
        world.apply(Command::RetryBatch {
            new: batch(retry),
            source: (BatchId(id), object("input").key),
            erased: Vec::new(),
        });
        assert_eq!(world.state.first_submission(retry), Some(submitted));
        let [purge, _] = purges();
        assert_eq!(world.apply(purge), blocked_by(RecordId::Batch(retry)));
    }
}
