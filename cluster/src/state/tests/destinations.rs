//! What level 23 changes: failed deliveries to a destination, and the renewal of assets.

use super::world::*;
use crate::command::{Command, Outcome, Rejection};
use crate::model::*;
use crate::state::{decode, encode};

const URL: &str = "https://a.example/";

fn admission(assets: Vec<AssetUse>) -> Command {
    Command::Admit(Admission {
        submission: submission(JOB),
        assets,
        webhook_url: Some(URL.to_owned()),
        has_destination: true,
    })
}

fn deliver(world: &mut World, result: Result<TaskOutput, Failure>) {
    let is_delivery = |kind| kind == JobKind::Deliver(JOB);
    world.do_transfer(is_delivery, TaskKind::Deliver, result);
}

fn undelivered(level: Level) -> World {
    let mut world = World::of_level(level);
    world.apply(admission(Vec::new()));
    let granted = world.grant(TaskKind::Prepare).unwrap();
    world.report(&granted, Ok(plan(1, false))).unwrap();
    world.do_task(TaskKind::Segment(0));
    world.do_task(TaskKind::Join);
    deliver(&mut world, Err(failure(true)));
    world
}

fn failure_events(world: &World) -> Vec<Target> {
    let deliveries = world.state.deliveries.values();
    deliveries
        .filter(|one| one.event.kind == EventKind::RenderDeliveryFailed)
        .map(|one| one.target.clone())
        .collect()
}

fn redeliver(world: &mut World, workspace: &str) -> Outcome {
    world.apply(Command::Redeliver {
        job: JOB,
        workspace: workspace.to_owned(),
    })
}

#[test]
fn each_failure_goes_to_the_requests_url_which_is_dropped_after_a_delivery_or_purge() {
    for is_purged in [false, true] {
        let mut world = undelivered(Level::REDELIVERY);
        let unknown = Outcome::Rejected(Rejection::UnknownJob);
        assert_eq!(redeliver(&mut world, "other"), unknown);
        assert_eq!(redeliver(&mut world, "acme"), Outcome::Accepted);
        deliver(&mut world, Err(failure(true)));
        assert_eq!(failure_events(&world), vec![Target::Url(URL.into()); 2]);
        if is_purged {
            world.apply(Command::PurgeRender {
                job: JOB,
                workspace: "acme".to_owned(),
            });
        } else {
            redeliver(&mut world, "acme");
            deliver(&mut world, Ok(TaskOutput::Delivered));
        }
        assert_eq!(world.job().webhook_url, None);
        let rejected = Outcome::Rejected(Rejection::NothingToRedeliver);
        assert_eq!(redeliver(&mut world, "acme"), rejected);
    }
}

#[test]
fn a_failure_of_level_22_has_no_event_and_can_be_retried_after_the_raise() {
    let mut world = undelivered(Level(22));
    assert_eq!(failure_events(&world), []);
    let rejected = Outcome::Rejected(Rejection::WrongLevel);
    assert_eq!(redeliver(&mut world, "acme"), rejected);
    let defaults = EventKind::defaults(Level(22));
    world.apply(Command::CreateEndpoint(endpoint(1, &defaults)));
    world.apply(Command::CreateEndpoint(endpoint(2, &defaults[2..])));
    world.apply(Command::RaiseLevel(Level::REDELIVERY));
    assert_eq!(redeliver(&mut world, "acme"), Outcome::Accepted);
    deliver(&mut world, Err(failure(true)));
    assert_eq!(failure_events(&world), [Target::Endpoint(EndpointId(1))]);
}

#[test]
fn an_admission_renews_assets_from_level_23_on_and_snapshots_keep_that() {
    for (level, is_renewed) in [(Level(22), false), (Level::RENEWAL, true)] {
        let mut world = World::of_level(level);
        let asset = upload(5).asset;
        world.apply(Command::CreateAsset(upload(5)));
        let arrival = Arrival::Parts { size: 1 };
        world.apply(Command::AssetArrived { asset, arrival });
        let output = Ok(TaskOutput::Ingested(ingested()));
        let is_ingest = |kind| kind == JobKind::Ingest(asset);
        world.do_transfer(is_ingest, TaskKind::Ingest, output);
        world.time += 1000;
        let path = "elements[0].source_url".to_owned();
        world.apply(admission(vec![AssetUse { asset, path }]));
        let restored = decode(&encode(&world.state).unwrap()).unwrap();
        assert_eq!(
            restored.assets[&asset].retained_from() == Some(world.state.now),
            is_renewed
        );
        assert!(restored == world.state);
    }
}
