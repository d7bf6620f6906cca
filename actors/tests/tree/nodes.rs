//! Several nodes, one of which is at fault.

use std::time::Duration;

use actors::ports::Coordinator as _;
use actors::start_node;
use actors::testkit::{FakeHost, node};
use cluster::command::Command;
use cluster::model::{Incarnation, JobStatus, NodeId, NodeState, TaskKind};

use crate::support::{Tree, node_config, timings};

const OTHER: NodeId = NodeId(7);

fn state_of(tree: &Tree, node: NodeId) -> Option<NodeState> {
    let state = tree.coordinator.state();
    state.nodes.get(&node).map(|info| info.state)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_fails_everything_is_quarantined_until_its_golden_render_succeeds() {
    let tree = Tree::start(1, 1, 2, false).await;
    let host = FakeHost::new(1, 2, false);
    let broken = node_config(node(OTHER.0, 1, 4), host.clone(), "broken");
    let leader = tree.handle.leader();
    let broken = start_node(broken, leader, timings()).await.unwrap();
    tree.until("all slots are free", |tree| {
        let nodes = tree.handle.nodes();
        nodes.iter().map(|node| node.slots_free).sum::<u32>() == 5
    })
    .await;
    for id in 1..=3 {
        let ended = tree.ended(tree.submit(id)).await;
        assert_eq!(ended.status, JobStatus::Completed, "{:?}", ended.error);
    }
    tree.until("it is quarantined", |tree| {
        state_of(tree, OTHER) == Some(NodeState::Quarantined)
    })
    .await;
    assert_eq!(state_of(&tree, NodeId(1)), Some(NodeState::Ready));

    host.mend();
    tree.until("it is given work again", |tree| {
        state_of(tree, OTHER) == Some(NodeState::Ready)
    })
    .await;
    broken.stop().await;
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_source_that_no_node_can_use_ends_its_job_and_no_node() {
    let tree = Tree::start(1, 1, 10, false).await;
    let host = FakeHost::new(1, 10, false);
    let other = node_config(node(OTHER.0, 1, 1), host.clone(), "");
    let other = start_node(other, tree.handle.leader(), timings()).await;
    let other = other.unwrap();
    tree.until("both nodes have a free slot", |tree| {
        let nodes = tree.handle.nodes();
        nodes.iter().map(|node| node.slots_free).sum::<u32>() == 2
    })
    .await;
    for id in 1..=3 {
        for host in [&tree.host, &host] {
            for _ in 0..3 {
                host.trick(TaskKind::Segment(0), "die");
            }
        }
        let ended = tree.ended(tree.submit(id)).await;
        assert_eq!(ended.status, JobStatus::Failed);
    }
    let log = tree.coordinator.log();
    let grants = log.iter().filter_map(|command| match command {
        Command::Round(round) | Command::MeteredRound(round, _) => Some(&round.grants),
        _ => None,
    });
    let nodes: Vec<NodeId> = grants
        .flatten()
        .filter(|grant| grant.tasks == [TaskKind::Segment(0)])
        .map(|grant| grant.node)
        .collect();
    assert_eq!(nodes.len(), 9, "three attempts at each");
    for of_job in nodes.chunks(3) {
        assert_ne!(of_job[0], of_job[1], "the second on another node");
    }
    for node in [NodeId(1), OTHER] {
        assert_eq!(state_of(&tree, node), Some(NodeState::Ready));
    }
    other.drain(Duration::from_millis(50)).await;
    other.stop().await;
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_was_forgotten_registers_again_and_works() {
    let tree = Tree::start(1, 1, 2, false).await;
    tree.until("the slot is free", Tree::is_all_free).await;
    let nodes = vec![(NodeId(1), Incarnation(1))];
    tree.coordinator.apply(Command::ForgetNodes(nodes));
    tree.until("it has registered again", |tree| {
        let log = tree.coordinator.log();
        let registrations = log.iter();
        let registrations = registrations.filter(|one| matches!(one, Command::Register(_)));
        registrations.count() == 2
    })
    .await;
    assert_eq!(
        tree.ended(tree.submit(1)).await.status,
        JobStatus::Completed
    );
    tree.stop().await;
}
