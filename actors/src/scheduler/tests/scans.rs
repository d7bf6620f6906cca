//! Answers between two scans of all nodes.

use super::*;

#[test]
fn a_new_poll_does_not_wait_for_the_next_scan_and_parked_ones_are_not_forgotten() {
    let mut bench = Bench::new(newest());
    for id in 1..=100 {
        bench.apply(Command::RegisterNode(node(id, 1, 1)));
        bench.send(&poll(id, 1, &[]));
    }
    assert_eq!(bench.answers(), []);

    let draining = bench.send(&Poll {
        draining: true,
        ..poll(7, 1, &[])
    });
    assert_eq!(bench.answers(), [(draining, PollReply::default())]);

    bench.pass(Timings::default().poll);
    assert_eq!(bench.answers().len(), 99);
}
