//! Placement by fonts and by downloads in progress.

use futures::FutureExt as _;

use super::*;
use crate::{Inventory, Needs};

#[test]
fn a_job_waits_for_the_node_that_has_its_font() {
    for (family, expected) in [("brand sans", 2), ("Installed Nowhere", 1)] {
        let mut bench = Bench::new(newest());
        for (id, fonts) in [(1, vec!["Inter"]), (2, vec!["Inter", "BrandSans"])] {
            bench.apply(Command::RegisterNode(node(id, 1, 1)));
            let inventory = Inventory {
                fonts: fonts.into_iter().map(str::to_owned).collect(),
                ..Inventory::default()
            };
            bench
                .core
                .inventories
                .update(NodeId(id), inventory, &bench.state);
        }
        bench
            .core
            .inventories
            .read_needs_with(Box::new(|_| std::future::pending().boxed()));
        bench.apply(Command::SubmitJob(submission(JOB)));
        bench.send(&poll(1, 1, &[]));
        bench.send(&poll(2, 0, &[]));
        assert_eq!(bench.core.needs_to_read(&bench.state, bench.now).len(), 1);
        assert_eq!(bench.core.needs_to_read(&bench.state, bench.now), []);
        assert_eq!(bench.round(), None, "its fonts are not known yet");
        let needs = Needs {
            fonts: [family.to_owned()].into(),
            ..Needs::default()
        };
        bench.core.needs_read(JOB, needs);
        let while_busy = bench.round();
        bench.send(&poll(2, 1, &[]));
        let round = while_busy.or_else(|| bench.round()).unwrap();
        assert_eq!(round.grants[0].node, NodeId(expected), "{family}");
    }
}

#[test]
fn slots_that_a_download_frees_go_to_other_jobs() {
    let mut bench = Bench::new(open(32, 30));
    let slots = bench.state.nodes[&NodeId(1)].slots;
    bench.ask(&poll(1, slots, &[])).unwrap();
    let downloading = Poll {
        held: bench.held(),
        ..poll(1, slots, &[])
    };
    bench.send(&downloading);
    assert_eq!(bench.round(), None);
    bench.apply(Command::SubmitJob(submission(JobId(2))));
    assert_eq!(
        runs(&bench.ask(&downloading).unwrap()),
        [[TaskKind::Prepare]]
    );
}
