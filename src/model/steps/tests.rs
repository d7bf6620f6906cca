use std::process::Command;
use std::rc::Rc;

use framelane_types::Digest;
use serde_json::{Value, json};

use super::*;
use crate::composition::{Dialect, Json, Limits, TextStyle, validate, validate_request};
use crate::template::{Missing, Template};
use crate::timeline::{FakeMeasure, TextBlock};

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

struct Lines;

impl FakeMeasure for Lines {
    fn block(&self, style: &TextStyle, _: f64) -> TextBlock {
        TextBlock {
            digest: Digest([0; 32]),
            height: style.font_size,
            ink: [0.0, 0.0, 40.0, style.font_size],
            units: 1,
        }
    }
}

/// The warnings of a template that uses the model's statics.
fn dry_run() -> Value {
    let text = json!({"type": "text", "text": "{{name|upper}}", "x": "{{canvas.width * 2}}", "duration": 1});
    let voice = json!({"type": "audio", "speech": {"text": "HOST: **Hi** [1] <break/>"}});
    let body = json!({
        "variables": {"name": {"type": "text", "default": "Ana"}},
        "elements": [{"type": "scene", "elements": [text]}, voice],
    });
    let template = Template::new(body, Dialect::Native).unwrap();
    let expanded = template.expand(&[], Missing::Reject, 100, 1 << 20).unwrap();
    let validated = validate_request(&expanded.json, &Limits::default()).unwrap();
    json!(validated.with_layout_warnings(&Lines).warnings)
}

/// It runs itself in a new process, in which no other test has initialised the statics.
#[test]
#[expect(clippy::print_stdout, reason = "the parent process reads it")]
fn a_stop_anywhere_poisons_nothing_and_prints_nothing() {
    const IS_CHILD: &str = "FRAMELANE_STEPS_CHILD";
    const NAME: &str = "steps::tests::a_stop_anywhere_poisons_nothing_and_prints_nothing";
    const WARNINGS: &str = "warnings: ";
    if std::env::var_os(IS_CHILD).is_some() {
        let mut limits = (0..).step_by(usize::try_from(ALLOCATION).unwrap());
        let first = limits.find_map(|limit| limited(limit, dry_run)).unwrap();
        assert!(first.steps > 1000, "{first:?}");
        return println!("{WARNINGS}{}", first.value);
    }
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", NAME, "--nocapture"])
        .env(IS_CHILD, "1")
        .output()
        .unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    let expected = format!("{WARNINGS}{}", dry_run());
    assert!(String::from_utf8_lossy(&output.stdout).contains(&expected));
}
