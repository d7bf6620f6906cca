//! Which of several idle nodes gets a render.

use super::farm::{Farm, Fate};
use super::*;

#[test]
fn idle_nodes_take_turns() {
    for has_remote_sources in [false, true] {
        let mut farm = Farm::new(&[1, 1, 1]);
        for job in 1..=6 {
            farm.submit(job, has_remote_sources);
            farm.run(|_, _, _| Fate::Takes(1));
        }
        let nodes: Vec<_> = (1..=6)
            .flat_map(|job| farm.nodes_of(|task| task.job == JobId(job)))
            .collect();
        assert_eq!(nodes, [1, 2, 3, 1, 2, 3]);
    }
}
