//! The commands of level 13, for the fixtures.

use cluster::command::Command;
use cluster::model::{Cost, Label, Stage, StageTask, TaskKind, TaskOutput};

pub(crate) fn commands() -> [(&'static str, Command); 2] {
    let [
        (_, Command::AdmitTranscription(new)),
        (_, Command::Round(mut round)),
    ] = super::level_11::commands()
    else {
        panic!("level 11 has other commands");
    };
    let object = new.admission.submission.request.clone();
    let label = Label::new("speak").expect("a label");
    round.reports[0].result = Ok(TaskOutput::Deferred(vec![Stage::transcription(
        object.clone(),
        2,
    )]));
    round.reports[1].task.kind = TaskKind::Auxiliary(StageTask {
        stage: 1,
        index: 2,
        takes_slot: false,
    });
    round.reports[1].result = Ok(TaskOutput::Auxiliary {
        object,
        from_cache: true,
        usage: vec![(label, 300)],
    });
    let cost = Cost {
        cpu_micros: 1,
        bytes_in: 2,
        bytes_out: 3,
    };
    let costs = vec![(round.reports[0].task, round.reports[0].epoch, cost)];
    [
        ("admit_task", Command::AdmitTask(new, label)),
        ("metered_round", Command::MeteredRound(round, costs)),
    ]
}
