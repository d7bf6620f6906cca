//! Failures that are not the render's own.

use super::farm::{Farm, Fate, failure};
use super::*;

#[test]
fn downloads_go_to_the_node_with_space() {
    // The nodes, the one with space, and the renders that fail.
    for (nodes, with_space, failed) in [(4, Some(4), 0), (40, Some(40), 0), (4, None, 40)] {
        let mut farm = Farm::new(&vec![1; nodes]);
        for job in 1..=40 {
            farm.submit(job, true);
        }
        farm.run(|node, _, task| match task.kind {
            TaskKind::Fetch if Some(node) == with_space => Fate::Takes(5),
            TaskKind::Fetch => Fate::Fails(failure("storage_unavailable", "storage is full")),
            _ => Fate::Takes(1),
        });
        assert_eq!(farm.failed().len(), failed, "{nodes} nodes");
    }
}
