//! Placement of auxiliary tasks.

use cluster::model::{Label, Requirement, Stage, TaskOutput};

use super::*;
use crate::Inventory;
use crate::testkit::object;

#[test]
fn a_stage_goes_to_nodes_that_meet_its_requirement() {
    for takes_slot in [true, false] {
        let mut bench = Bench::new(newest());
        for (id, capability) in [(1, "other"), (3, "voice")] {
            bench.apply(Command::RegisterNode(node(id, 1, 4)));
            let inventory = Inventory {
                capabilities: [capability.to_owned()].into(),
                ..Inventory::default()
            };
            bench
                .core
                .inventories
                .update(NodeId(id), inventory, &bench.state);
        }
        bench.apply(Command::SubmitJob(submission(JOB)));
        let prepare = bench
            .ask(&poll(1, 1, &[]))
            .unwrap()
            .assign
            .remove(0)
            .remove(0);

        let mut stage = Stage::new(Label::new("speak").unwrap(), object("payload", 1), 2);
        stage.takes_slot = takes_slot;
        stage.requirement = Some(Requirement::new("voice", "pull a voice"));
        let report = Report {
            task: prepare.granted.task,
            epoch: prepare.granted.epoch,
            generation: prepare.granted.generation,
            result: Ok(TaskOutput::Deferred(vec![stage.clone()])),
            retry_after_millis: 0,
        };
        let idle = |id| Poll {
            free_transfers: if takes_slot { 0 } else { 4 },
            ..poll(id, if takes_slot { 4 } else { 0 }, &[])
        };
        bench.send(&Poll {
            reports: vec![report],
            ..idle(1)
        });
        assert_eq!(bench.round().unwrap().grants, []);

        let assigned = bench.ask(&idle(3)).unwrap().assign.concat();
        assert_eq!(assigned.len(), 2);
        for assignment in assigned {
            assert_eq!(assignment.extension.stage.as_ref(), Some(&stage));
            assert_eq!(assignment.granted.task.kind.is_transfer(), !takes_slot);
        }
    }
}

#[test]
fn calls_need_no_transfer_capacity_and_go_to_a_node_that_serves_their_workspace() {
    let mut bench = Bench::new(newest());
    let submitted = submission(JOB);
    for (id, workspace) in [(1, "another"), (2, submitted.workspace.as_str())] {
        bench.apply(Command::RegisterNode(node(id, 1, 4)));
        let service = crate::Service {
            concurrency: 3,
            workspaces: vec![workspace.to_owned()],
            waiting_reason: None,
        };
        let inventory = Inventory {
            capabilities: ["provider".to_owned()].into(),
            services: [("provider".to_owned(), service)].into(),
            ..Inventory::default()
        };
        bench
            .core
            .inventories
            .update(NodeId(id), inventory, &bench.state);
    }
    bench.apply(Command::SubmitJob(submitted));
    let prepare = bench
        .ask(&poll(1, 1, &[]))
        .unwrap()
        .assign
        .concat()
        .remove(0);
    let mut stage = Stage::new(Label::new("speak").unwrap(), object("payload", 1), 4);
    stage.takes_slot = false;
    stage.requirement = Some(Requirement::new("provider", "configure it"));
    let report = Report {
        task: prepare.granted.task,
        epoch: prepare.granted.epoch,
        generation: prepare.granted.generation,
        result: Ok(TaskOutput::Deferred(vec![stage; 5])),
        retry_after_millis: 0,
    };
    bench.send(&Poll {
        reports: vec![report],
        free_transfers: 16,
        ..poll(1, 4, &[])
    });
    assert_eq!(bench.round().unwrap().grants, []);

    let busy = Poll {
        free_transfers: 0,
        ..poll(2, 0, &[])
    };
    assert_eq!(bench.ask(&busy).unwrap().assign.len(), 6);
    assert_eq!(bench.round(), None);
    assert!(!bench.core.leases.has_transfers());
}
