//! The commands of level 11, for the fixtures.

use cluster::command::{Command, Report, Round};
use cluster::model::*;

pub(crate) fn commands() -> [(&'static str, Command); 2] {
    let (job, object) = (
        JobId(7),
        ObjectRef {
            key: ObjectKey("object".to_owned()),
            sha256: Digest([1; 32]),
            size: 300,
        },
    );
    let submission = Submission {
        job,
        workspace: "acme".to_owned(),
        priority: 0,
        request: object.clone(),
        idempotency: None,
    };
    let admission = Admission {
        submission,
        assets: Vec::new(),
        webhook_url: None,
        has_destination: false,
    };
    let outputs = [
        (
            TaskKind::Prepare,
            TaskOutput::SpeechNeeded {
                object: object.clone(),
                chunks: 2,
            },
        ),
        (TaskKind::Transcribe(1), TaskOutput::Transcribed(object)),
    ];
    let reports = outputs.map(|(kind, output)| Report {
        task: TaskRef { job, kind },
        epoch: Epoch(41),
        generation: Generation(0),
        result: Ok(output),
        retry_after_millis: 0,
    });
    [
        (
            "admit_transcription",
            Command::AdmitTranscription(NewRender {
                admission,
                has_remote_sources: true,
            }),
        ),
        (
            "round_of_speech",
            Command::Round(Round {
                reports: reports.into(),
                ..Round::default()
            }),
        ),
    ]
}
