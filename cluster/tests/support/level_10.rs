//! The commands of level 10, for the fixtures and for random histories.

use cluster::State;
use cluster::command::Command;
use cluster::model::*;

/// Commands that mostly fit `state`. `pick` chooses their IDs and options.
pub(crate) fn commands(state: &State, pick: [u8; 4]) -> [(&'static str, Command); 9] {
    let (project, batch) = (
        ProjectId(200 + u128::from(pick[0] % 2)),
        BatchId(300 + u128::from(pick[0] % 2)),
    );
    let workspace = || "acme".to_owned();
    let object = ObjectRef {
        key: ObjectKey(format!("object-{}", pick[1])),
        sha256: Digest([pick[1]; 32]),
        size: 300,
    };
    let key = |scope: &str| {
        pick[2].is_multiple_of(2).then(|| IdempotencyRow {
            key: "key".to_owned(),
            scope: scope.to_owned(),
            body: Digest([pick[3] % 2; 32]),
        })
    };
    let assets = vec![AssetId {
        kind: AssetKind::Upload,
        ulid: 100,
    }];
    let version = state
        .library
        .projects
        .get(&project)
        .map_or(1, |known| known.version + 1);
    let put = ProjectVersion {
        project,
        workspace: workspace(),
        name: Some("Year in review".to_owned()),
        version,
        document: object.clone(),
        assets: assets.clone(),
        idempotency: key("POST /v1/projects"),
        limit: 1000,
    };
    let new = NewBatch {
        id: batch,
        workspace: workspace(),
        input: object.clone(),
        details: Some(object.clone()),
        rows: 2,
        project: Some((project, 1)),
        assets,
        webhook_url: Some("https://a.example/".to_owned()),
        row_events: true,
        inherited: pick[1]
            .is_multiple_of(2)
            .then_some((1, JobId(99)))
            .into_iter()
            .collect(),
        idempotency: key("POST /v1/batches"),
    };
    let admit = |row| {
        let submission = Submission {
            job: JobId(u128::from(pick[1] % 5)),
            workspace: workspace(),
            priority: -1,
            request: object.clone(),
            idempotency: None,
        };
        let admission = Admission {
            submission,
            assets: Vec::new(),
            webhook_url: None,
            has_destination: false,
        };
        let origin = Origin {
            project: Some((project, 1)),
            batch: Some((batch, row)),
        };
        Command::AdmitFrom(
            NewRender {
                admission,
                has_remote_sources: false,
            },
            origin,
        )
    };
    let error = JobError {
        code: "validation_failed".to_owned(),
        message: "invalid row".to_owned(),
        path: None,
    };
    [
        ("put_project", Command::PutProject(put)),
        (
            "delete_project",
            Command::DeleteProject {
                project,
                workspace: workspace(),
            },
        ),
        ("create_batch", Command::CreateBatch(new.clone())),
        (
            "create_batch_plain",
            Command::CreateBatch(NewBatch {
                details: None,
                project: None,
                webhook_url: None,
                row_events: false,
                ..new
            }),
        ),
        ("admit_from", admit(0)),
        ("admit_from_later_row", admit(1)),
        (
            "admit_from_next_row",
            admit(
                state
                    .library
                    .batches
                    .get(&batch)
                    .map_or(2, |known| known.next_row),
            ),
        ),
        (
            "stop_batch",
            Command::StopBatch {
                batch,
                workspace: workspace(),
                error: pick[2].is_multiple_of(2).then_some(error),
            },
        ),
        (
            "purge_batch",
            Command::PurgeBatch {
                batch,
                workspace: workspace(),
            },
        ),
    ]
}
