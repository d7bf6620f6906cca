//! What the attempts of random histories report.

use cluster::model::{
    Artifact, FrameRange, FrameRate, Ingested, Label, Level, PlanFacts, Requirement, Stage,
    TaskKind, TaskOutput, TaskRef,
};

use super::{Step, object};

impl Step {
    pub(super) fn output(&self, level: Level, task: TaskRef) -> TaskOutput {
        let object = object(self.pick[3], 7);
        let from_cache = self.pick[3].is_multiple_of(5);
        let artifact = Artifact {
            object: object.clone(),
            filename: "out.mp4".to_owned(),
            content_type: "video/mp4".to_owned(),
            width: 640,
            height: 360,
            frames: 10,
            rate: FrameRate::new(25, 1).expect("25 is a rate"),
            thumbnail: None,
            join_millis: 5,
        };
        match task.kind {
            _ if self.spoil == 0 => TaskOutput::Audio { object, from_cache },
            TaskKind::Prepare | TaskKind::Audio | TaskKind::Join
                if level >= Level::STAGES && self.spoil % 5 == 2 =>
            {
                let mut stage =
                    Stage::new(Label::TRANSCRIBE, object, 1 + u32::from(self.pick[2] % 2));
                stage.takes_slot = !from_cache;
                TaskOutput::Deferred(vec![stage])
            }
            TaskKind::Prepare if level >= Level::PINS && self.spoil % 5 == 3 => {
                let pin = Requirement::new("people", "pull it").of_version(self.pick[2] % 2);
                TaskOutput::Deferred(vec![Stage::pin(Label::TRANSCRIBE, object, pin)])
            }
            TaskKind::Auxiliary(_) => TaskOutput::Auxiliary {
                object,
                from_cache,
                usage: vec![(Label::TRANSCRIBE, 3)],
            },
            TaskKind::Prepare if level > Level(10) && self.pick[1] % 4 == 1 => {
                TaskOutput::SpeechNeeded {
                    object,
                    chunks: u32::from(self.pick[2] % 3),
                }
            }
            TaskKind::Prepare if level > Level(10) && task.job.0 == 3 && self.pick[1] % 4 > 1 => {
                TaskOutput::Published {
                    artifact,
                    findings: Some(object),
                }
            }
            TaskKind::Transcribe(_) => TaskOutput::Transcribed(object),
            TaskKind::Prepare => {
                // A job that is prepared anew has the same frames.
                let segments = if task.job.0.is_multiple_of(2) { 1 } else { 3 };
                let facts = PlanFacts {
                    frames: segments * 10 + u64::from(self.spoil == 1),
                    rate: FrameRate::new(25, 1).expect("25 is a rate"),
                    segments: (0..segments)
                        .filter_map(|at| FrameRange::new(at * 10, at * 10 + 10))
                        .collect(),
                    has_audio: self.pick[2].is_multiple_of(2),
                };
                if level == Level(0) {
                    TaskOutput::Plan { object, facts }
                } else {
                    TaskOutput::Planned {
                        findings: object.clone(),
                        object,
                        facts,
                    }
                }
            }
            TaskKind::Segment(_) => TaskOutput::Segment { object, from_cache },
            TaskKind::Audio => TaskOutput::Audio { object, from_cache },
            TaskKind::Join => TaskOutput::Artifact(artifact),
            TaskKind::Ingest => TaskOutput::Ingested(Ingested {
                object,
                content_type: "video/mp4".to_owned(),
                filename: None,
                probe: String::new(),
            }),
            TaskKind::Deliver => TaskOutput::Delivered,
            TaskKind::Fetch => TaskOutput::Fetched,
        }
    }
}
