//! Names, defaults and zero intensity.

use framelane_composition::{Json, Limits, ViolationCode, validate};
use serde_json::json;

use super::cases::{Kind, all, check, effects, merge, motions};
use super::compare::{equal_clips, require};
use super::footage::{Footage, SMALL, TINY};

#[test]
fn zero_intensity_equals_no_effect() {
    // A scaled source would show an extra resampling pass.
    let logo = Footage::logo(SMALL);
    check(effects(), |case| {
        let skipped = case.with(&json!({"intensity": 0})).composition(TINY);
        equal_clips(&logo.clip(skipped), &logo.clip(case.input(TINY)))
    });
}

#[test]
fn an_absent_field_equals_its_default() {
    let chart = Footage::chart(TINY);
    check(effects().chain(motions()), |case| {
        let mut defaults = match (case.kind, case.name) {
            (_, "chroma_key") => json!({"intensity": 100, "chroma_settings": {
                "hue_min": 90, "hue_max": 150, "sat_min": 0.3, "sat_max": 1, "lum_min": 0.1, "lum_max": 0.95,
            }}),
            (Kind::Effect, _) => json!({"intensity": 100}),
            _ => json!({
                "time": 0, "delay": 0, "easing": "ease_in_out", "reversed": false, "scope": "element", "loop": false,
            }),
        };
        merge(&mut defaults, &case.entry);
        equal_clips(&case.with(&defaults).clip(&chart), &case.clip(&chart))
    });
}

#[test]
fn a_misspelled_name_is_rejected() {
    check(all(), |case| {
        let misspelled = case.with(&json!({"type": format!("{}x", case.name)}));
        let json = Json::parse(misspelled.composition(TINY).to_string().as_bytes()).unwrap();
        let violations = validate(&json, &Limits::default())
            .err()
            .ok_or("accepted")?;
        let is_named = matches!(&violations[..], [only] if only.code == ViolationCode::Enum && only.path.ends_with("[0].type"));
        require(is_named, &format!("{violations:?}"))
    });
}
