//! Which nodes the cluster forgets.

use cluster::model::NodeState;

use super::*;

const MINUTE: Duration = Duration::from_secs(60);

/// The nodes to forget now.
fn gone(bench: &mut Bench) -> Vec<(NodeId, Incarnation)> {
    let (now, log_time) = (bench.now, bench.times().now);
    bench.core.gone(&bench.state, now, log_time)
}

#[test]
fn nodes_are_forgotten_after_a_long_silence() {
    let (ready, draining) = (NodeState::Ready, NodeState::Draining);
    let quarantined = NodeState::Quarantined;
    let day = 24 * 60;
    // State of the node, minutes since its last poll, and whether it is forgotten.
    let cases = [
        (ready, 60, false),
        (ready, 61, true),
        (draining, day, false),
        (draining, day + 1, true),
        (quarantined, day, false),
        (quarantined, day + 1, true),
    ];
    for (state, minutes, is_gone) in cases {
        let mut bench = Bench::new(newest());
        bench.apply(Command::RegisterNode(node(1, 1, 1)));
        bench.apply(Command::RegisterNode(node(2, 1, 1)));
        bench.pass(MINUTE * 100);
        bench.send(&poll(1, 0, &[]));
        let node_id = NodeId(1);
        bench.apply(Command::SetNodeState {
            node: node_id,
            state,
        });
        bench.pass(MINUTE * minutes);
        bench.send(&poll(2, 0, &[]));
        // It has not polled yet.
        bench.apply(Command::RegisterNode(node(3, 1, 1)));
        let want = Vec::from_iter(is_gone.then_some((node_id, Incarnation(1))));
        assert_eq!(gone(&mut bench), want, "{state:?} for {minutes} minutes");
    }
}

#[test]
fn a_node_that_holds_a_lease_is_not_forgotten() {
    let (state, epochs) = planned(JOB, 1, 30);
    let mut bench = Bench::new(state);
    bench.pass(MINUTE * 100);
    assert!(gone(&mut bench).is_empty());
    bench.apply(Command::Round(Round {
        releases: vec![Release {
            task: segment(0),
            epoch: epochs[0],
            cause: ReleaseCause::HandedBack,
        }],
        ..Round::default()
    }));
    assert_eq!(gone(&mut bench), [(NodeId(1), Incarnation(1))]);
}

#[test]
fn many_nodes_are_forgotten_in_turn_and_by_the_leader_too() {
    let mut bench = Bench::new(newest());
    for id in 1..=150 {
        bench.apply(Command::RegisterNode(node(id, 1, 1)));
        bench.send(&poll(id, 0, &[]));
    }
    bench.pass(MINUTE * 100);
    assert_eq!(bench.answers().len(), 150);
    for left in [50, 0] {
        let nodes = gone(&mut bench);
        bench.apply(Command::ForgetNodes(nodes));
        assert_eq!(bench.state.nodes.len(), left);
        gone(&mut bench);
        assert_eq!(bench.core.nodes.len(), left);
    }
}

#[test]
fn a_leader_looks_for_silent_nodes_once_a_minute() {
    let mut bench = Bench::new(newest());
    for (seconds, want) in [(59, false), (1, true), (1, false), (59, true)] {
        bench.pass(Duration::from_secs(seconds));
        assert_eq!(bench.core.looks_for_gone(bench.now), want);
    }
}
