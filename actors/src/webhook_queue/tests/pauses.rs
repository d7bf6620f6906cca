//! Receivers that respond with 429 or `Retry-After`.

use super::*;

const BUSY: EndpointId = EndpointId(1);

fn response(status: u16, retry_after: Option<u64>) -> Answered {
    Answered {
        status: Some(status),
        error: None,
        retry_after: retry_after.map(Duration::from_secs),
    }
}

/// Runs for `seconds`, and returns those in which the first endpoint got requests. The others accept theirs.
fn contacted(world: &mut World, busy: &Answered, seconds: u64) -> Vec<u64> {
    let mut contacted = Vec::new();
    for second in 0..seconds {
        for id in world.lease() {
            if world.state.deliveries[&id].target == Target::Endpoint(BUSY) {
                contacted.push(second);
                world.answered(id, busy, 5);
            } else {
                world.sent(id, Some(200));
            }
        }
        world.now += 1000;
    }
    contacted.dedup();
    contacted
}

#[test]
fn only_the_receiver_that_asks_is_paused_and_for_at_most_ten_minutes() {
    // A response takes 5 ms, so a pause ends just after its last second.
    for (status, retry_after, seconds, expected) in [
        (429, Some(20), 50, &[0, 21, 42][..]),
        (503, Some(20), 50, &[0, 21, 42]),
        (429, Some(u64::MAX), 700, &[0, 601]),
        (429, None, 200, &[0, 6, 37, 158]),
        (429, Some(0), 3, &[0, 1, 2]),
        (503, None, 3, &[0, 1, 2]),
    ] {
        let mut world = World::new(&["http://busy.example/", "http://good.example/"]);
        world.submit(12);
        let busy = response(status, retry_after);
        assert_eq!(contacted(&mut world, &busy, seconds), expected, "{busy:?}");
        world.lease();
        let deliveries = world.state.deliveries.values();
        let delivered = deliveries.filter(|one| one.status == DeliveryStatus::Delivered);
        assert_eq!(delivered.count(), 12, "{busy:?}");
    }
}

#[test]
fn a_pause_outlasts_a_concurrent_success_and_stops_progress_events() {
    let mut world = World::new(&["http://busy.example/"]);
    world.submit(5);
    let leased = world.lease();
    world.answered(leased[0], &response(429, Some(20)), 5);
    for id in &leased[1..] {
        world.sent(*id, Some(200));
    }
    assert!(world.core.is_throttled(BUSY, world.times().ran));
    assert_eq!(contacted(&mut world, &response(200, None), 30), [21]);
    assert!(!world.core.is_throttled(BUSY, world.times().ran));
}

#[test]
fn the_next_leader_does_not_retry_before_the_requested_time() {
    let mut world = World::new(&["http://busy.example/"]);
    world.submit(1);
    assert_eq!(contacted(&mut world, &response(503, Some(20)), 2), [0]);
    world.core = QueueCore::default();
    assert_eq!(contacted(&mut world, &response(200, None), 30), [19]);
}

#[test]
fn the_next_leader_keeps_the_pause_for_all_deliveries_of_the_receiver() {
    for (status, retry_after, first_contact) in [
        (429, Some(300), 299),
        (503, Some(300), 299),
        (500, Some(300), 299),
        (503, Some(6), 5),
        (503, Some(u64::MAX), 599),
        (503, None, 0),
        (500, None, 0),
    ] {
        let mut world = World::new(&["http://busy.example/", "http://good.example/"]);
        world.submit(4);
        let busy = response(status, retry_after);
        assert_eq!(contacted(&mut world, &busy, 2), [0]);
        world.core = QueueCore::default();
        assert!(world.core.is_throttled(BUSY, world.times().ran));
        world.submit_of("acme", 5..=8);
        let seconds = contacted(&mut world, &response(200, None), first_contact + 1);
        assert_eq!(seconds, [first_contact], "{busy:?}");
        assert!(!world.core.is_throttled(EndpointId(2), world.times().ran));
    }
}

#[test]
fn a_pause_is_told_from_a_scheduled_retry_with_any_jitter_and_after_an_outage() {
    const HOUR: u64 = 3_600_000;
    for (status, retry_after, attempts, outage, is_paused) in [
        (503, None, 3, 0, false),
        (503, Some(133), 3, 0, true),
        (503, Some(300), 1, HOUR, true),
        (503, None, 4, HOUR, false),
        (503, None, 5, HOUR, false),
        (500, None, 3, HOUR, false),
        (500, Some(300), 3, HOUR, true),
    ] {
        let mut world = World::new(&["http://busy.example/"]);
        let schedule = Schedule::default();
        let busy = response(status, retry_after);
        world.submit(1);
        for _ in 0..attempts {
            let ((due, _), ()) = world.state.due.get_min().unwrap();
            world.now = world.now.max(due.0);
            let id = world.lease()[0];
            let delivery = world.state.deliveries[&id].as_ref().clone();
            let began = world.times();
            let most_jitter = 1.0;
            world
                .core
                .sent(&delivery, began, &busy, began.ran, &schedule, most_jitter);
            world.lease();
        }
        let times = Times {
            now: LogTime(world.now + outage),
            ..world.times()
        };
        let mut next = QueueCore::default();
        next.round(&world.state, US, times, &schedule, false);
        assert_eq!(
            next.is_throttled(BUSY, times.ran),
            is_paused,
            "{busy:?} {attempts} times"
        );
    }
}

#[test]
fn the_backlog_of_a_receiver_that_always_asks_for_a_pause_ends() {
    let mut world = World::new(&["http://busy.example/"]);
    // Eight tries of each, at four in ten minutes, would take a week.
    world.submit(500);
    for _ in 0..4 * 24 * 6 {
        contacted(&mut world, &response(429, Some(600)), 1);
        world.now += 600_000;
    }
    assert!(world.state.due.is_empty());
}
