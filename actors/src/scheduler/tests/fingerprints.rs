//! Nodes that differ in their encoders and fonts, or fail what others can do.

use futures::FutureExt as _;

use super::farm::{Farm, Fate, failure};
use super::*;
use crate::Inventory;

/// Nodes with these fingerprints, and jobs that need VP9 and the font Brand.
fn farm(fingerprints: &[u8]) -> Farm {
    let mut farm = Farm::new(fingerprints);
    farm.needs.fonts.insert("Brand".to_owned());
    farm.needs.encoders.insert("vp9".to_owned());
    let inventories = &farm.bench.core.inventories;
    inventories.read_needs_with(Box::new(|_| std::future::pending().boxed()));
    farm
}

fn announce(farm: &Farm, node: u64, font: &str, missing_encoder: Option<&str>) {
    let missing = missing_encoder.map(|codec| format!("{}{codec}", Inventory::MISSING_ENCODER));
    let inventory = Inventory {
        fonts: [font.to_owned()].into(),
        capabilities: missing.into_iter().collect(),
        ..Inventory::default()
    };
    let bench = &farm.bench;
    bench
        .core
        .inventories
        .update(NodeId(node), inventory, &bench.state);
}

#[test]
fn a_render_goes_to_a_node_that_can_encode_it() {
    // The font and the missing encoder of each node, and the nodes that get renders.
    type Case<'a> = ([(&'a str, Option<&'a str>); 2], &'a [u64]);
    let cases: [Case<'_>; 4] = [
        ([("Brand", Some("vp9")), ("Brand", None)], &[2]),
        ([("Brand", Some("vp9")), ("Inter", None)], &[2]),
        ([("Brand", Some("h264")), ("Brand", None)], &[1, 2]),
        ([("Brand", Some("vp9")), ("Brand", Some("vp9"))], &[1, 2]),
    ];
    for (inventories, expected) in cases {
        let mut farm = farm(&[1, 2]);
        for (node, (font, missing)) in (1..).zip(inventories) {
            announce(&farm, node, font, missing);
        }
        for job in 1..=30 {
            farm.submit(job, false);
        }
        farm.run(|_, _, _| Fate::Takes(1));
        assert_eq!(
            Vec::from_iter(farm.nodes_of(|_| true)),
            expected,
            "{inventories:?}"
        );
    }
}

#[test]
fn after_a_restart_a_render_waits_for_the_inventories() {
    // The second in which node 2 announces itself, the node that gets the render, and when that ends at the latest.
    for (fingerprints, own_font, announced, node, end) in [
        ([1, 2], "Inter", 4, 2, 9),
        ([1, 2], "Inter", 100, 1, 15),
        ([1, 2], "Brand", 100, 1, 4),
        ([1, 1], "Inter", 100, 1, 4),
    ] {
        let mut farm = farm(&fingerprints);
        announce(&farm, 1, own_font, None);
        farm.submit(JOB.0, false);
        while !farm.bench.state.active.is_empty() {
            if farm.second == announced {
                announce(&farm, 2, "Brand", None);
            }
            farm.step(|_, _, _| Fate::Takes(1));
        }
        assert_eq!(
            farm.nodes_of(|_| true),
            [node].into(),
            "{own_font} {announced}"
        );
        assert!(
            farm.second <= end,
            "{own_font} {announced}: {}",
            farm.second
        );
    }
}

#[test]
fn a_render_that_keeps_failing_is_planned_once_more_on_another_fingerprint() {
    let crash = failure("engine_error", "worker exited: signal 11");
    let permanent = Failure {
        permanent: true,
        ..crash.clone()
    };
    let killed = failure("engine_error", "worker exited: signal 9");
    let exhausted = failure("engine_error", "raise render.worker_memory");
    // The failure, the nodes that meet it, the other nodes' font, a loss before it, and the number of plans.
    for (failure, failing, font, is_lost, plans) in [
        (&crash, 1, "Brand", false, 2),
        (&crash, 3, "Brand", false, 2),
        (&crash, 1, "Inter", false, 1),
        (&crash, 1, "Brand", true, 1),
        (&permanent, 1, "Brand", false, 1),
        (&killed, 1, "Brand", false, 1),
        (&exhausted, 1, "Brand", false, 1),
    ] {
        let case = format!("{failure:?} {failing} {font} {is_lost}");
        let mut farm = farm(&[1, 2, 3]);
        for (node, font) in [(1, "Brand"), (2, font), (3, font)] {
            announce(&farm, node, font, None);
        }
        farm.submit(JOB.0, false);
        let mut kills = is_lost;
        farm.run(|node, _, task| match task.kind {
            TaskKind::Segment(_) if std::mem::take(&mut kills) => Fate::KillsNode,
            TaskKind::Segment(_) if node <= failing => Fate::Fails(failure.clone()),
            _ => Fate::Takes(1),
        });
        assert_eq!(
            farm.nodes_of(|task| task.kind == TaskKind::Prepare).len(),
            plans,
            "{case}"
        );
        assert_eq!(
            farm.failed().is_empty(),
            plans == 2 && failing == 1,
            "{case}"
        );
    }
}

#[test]
fn a_render_waits_a_minute_for_the_only_node_that_suits_it() {
    for (font, missing) in [("Inter", None), ("Brand", Some("vp9"))] {
        for (restart, node) in [(50, 2), (100, 1)] {
            let mut farm = farm(&[1, 2]);
            announce(&farm, 1, font, missing);
            announce(&farm, 2, "Brand", None);
            farm.step(|_, _, _| Fate::Takes(1));
            farm.restart = restart;
            farm.kill(2);
            for _ in 0..10 {
                farm.step(|_, _, _| Fate::Takes(1));
            }
            farm.submit(JOB.0, false);
            farm.run(|_, _, _| Fate::Takes(1));
            assert_eq!(farm.nodes_of(|_| true), [node].into(), "{font} {restart}");
            assert!(farm.second < 70, "{}", farm.second);
        }
    }
}
