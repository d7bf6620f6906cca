//! The rows of a batch pass those that wait for the origin of a source.

use actors::ports::Coordinator as _;
use cluster::model::TaskKind;
use serde_json::json;

use super::batches::{feed, path_of, request, unfinished};
use super::world::World;

/// Creates a batch whose first `refused` rows wait for their origin. Returns its path.
async fn batch_with_refusals(world: &World, refused: usize) -> String {
    feed(world);
    let image =
        json!({"type": "image", "source_url": "https://a.example/{{n}}.png", "duration": 1});
    let template = json!({"variables": {"n": {"type": "number"}}, "elements": [image]});
    let rows = Vec::from_iter((0..60).map(|n| json!({"n": n})));
    let batch = json!({"render_request": template, "rows": rows});
    let path = path_of(&world.post("/v1/batches", &batch).await);
    for row in 0..refused {
        world.refuse_fetch(unfinished(world, row + 1).await[row]);
    }
    path
}

#[tokio::test]
async fn rows_that_wait_for_an_origin_hold_up_no_other() {
    for refused in [1, 16, 20] {
        let world = World::new();
        batch_with_refusals(&world, refused).await;
        let rows = unfinished(&world, refused + 1).await;
        // A retry that is in progress holds up nothing either.
        world.grant(rows[0], TaskKind::Fetch);
        world.fetch(rows[refused]);
        world.complete(rows[refused], b"video").await;
        let later = unfinished(&world, refused + 16).await;
        assert_eq!(later[..refused], rows[..refused]);
    }
}

#[tokio::test]
async fn they_fill_half_the_queue_and_other_batches_continue() {
    let world = World::with(|config| config.limits.queued_per_workspace = 12);
    let path = batch_with_refusals(&world, 6).await;
    let reason = world.get(&path).await.json()["waiting_reason"].take();
    assert_eq!(reason, "source_unavailable");
    path_of(&world.post("/v1/batches", &request(9)).await);
    let first = unfinished(&world, 7).await[6];
    world.complete(first, b"video").await;
    unfinished(&world, 9).await;
    let state = world.coordinator.state();
    let admitted = state.library.unfinished().map(|batch| batch.next_row);
    assert_eq!(Vec::from_iter(admitted), [6, 4]);
}
