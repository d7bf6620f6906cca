//! Grants for the overflow slot.

use super::*;
use crate::Inventory;

#[test]
fn a_workspace_without_a_slot_gets_one_task_on_a_full_node() {
    for has_overflow_slot in [false, true] {
        let mut bench = Bench::new(open(32, 30));
        let inventory = Inventory {
            has_overflow_slot,
            ..Inventory::default()
        };
        bench
            .core
            .inventories
            .update(NodeId(1), inventory, &bench.state);
        bench.ask(&poll(1, 2, &[])).unwrap();
        for (id, workspace) in [(2, "default"), (3, "b"), (4, "b"), (5, "c")] {
            let mut submission = submission(JobId(id));
            submission.workspace = if id == 2 {
                submission.workspace
            } else {
                workspace.to_owned()
            };
            bench.apply(Command::SubmitJob(submission));
        }
        let granted = |bench: &mut Bench| -> Vec<u128> {
            bench.send(&Poll {
                held: bench.held(),
                ..poll(1, 0, &[])
            });
            bench
                .round()
                .unwrap_or_default()
                .grants
                .iter()
                .map(|grant| grant.job.0)
                .collect()
        };
        if !has_overflow_slot {
            assert!(granted(&mut bench).is_empty());
            continue;
        }
        assert_eq!(granted(&mut bench), [3]);
        assert!(granted(&mut bench).is_empty(), "the slot is taken");
        bench.apply(Command::CancelJob {
            job: JobId(3),
            workspace: "b".to_owned(),
        });
        assert_eq!(granted(&mut bench), [5], "workspaces take turns");
    }
}
