use std::rc::Rc;

use serde_json::json;

use super::*;
use crate::{Json, Limits, validate};

fn spend(steps: u64) {
    (0..steps).for_each(|_| charge(1));
}

#[test]
fn work_is_stopped_by_the_first_step_beyond_its_limit() {
    for limit in [0, 1, CHECK_INTERVAL, 2 * CHECK_INTERVAL + 7] {
        assert_eq!(limited(limit, || spend(limit)).unwrap().steps, limit);
        assert!(limited(limit, || spend(limit + 1)).is_none(), "{limit}");
    }
    // The thread has no limit afterwards.
    spend(3 * CHECK_INTERVAL);
}

#[test]
fn an_inner_counter_replaces_the_outer_one() {
    let outer = limited(10, || {
        spend(4);
        unlimited(|| spend(100));
        assert!(limited(20, || spend(21)).is_none());
        spend(6);
    });
    assert_eq!(outer.unwrap().steps, 10);
    assert!(limited(10, || (unlimited(|| ()), spend(11))).is_none());
}

#[test]
fn abandoned_work_stops_inside_any_counter() {
    let done = Rc::new(Cell::new(0));
    let seen = Rc::clone(&done);
    let work = || {
        for _ in 0..3 * CHECK_INTERVAL {
            charge(1);
            done.set(done.get() + 1);
        }
    };
    let result = abandonable(move || seen.get() > 5, || limited(u64::MAX, work));
    assert!(result.is_none());
    assert_eq!(done.get(), CHECK_INTERVAL);
    unlimited(|| spend(1));
}

#[test]
fn a_destructor_may_charge_during_a_stop() {
    struct Charging;
    impl Drop for Charging {
        fn drop(&mut self) {
            charge(1);
        }
    }
    let work = || {
        let _guard = Charging;
        spend(2);
    };
    assert!(limited(1, work).is_none());
}

#[test]
#[should_panic = "a bug"]
fn a_panic_stays_a_panic() {
    let _: Option<Option<Counted<()>>> = abandonable(|| false, || limited(1, || panic!("a bug")));
}

/// A pass that knows nothing of steps.
#[test]
fn a_slow_pass_is_stopped_by_the_helpers_that_it_calls() {
    let text = json!({"type": "text", "text": "a", "duration": 1});
    let json = Json::parse(json!({"elements": [text]}).to_string().as_bytes()).unwrap();
    let (composition, _) = validate(&json, &Limits::default()).unwrap();
    let element = &composition.elements[0];
    let time = element.common().time;
    let helpers: [&dyn Fn() -> bool; 7] = [
        &|| element.is_visible(),
        &|| element.visual().is_some(),
        &|| element.clip().is_none(),
        &|| element.scene().is_none(),
        &|| composition.element("absent").is_none(),
        &|| time.cmp(&time).is_eq(),
        &|| time + time == time,
    ];
    for (index, helper) in helpers.into_iter().enumerate() {
        let pass = || (0..10_000).all(|_| helper());
        assert!(limited(1000, pass).is_none(), "helper {index}");
    }
}
