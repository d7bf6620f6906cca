//! A frame depends on the element's time and id, not on earlier output, the frame rate or the job.

use framelane_render::planar::PlanarCompositor;
use serde_json::json;

use super::backends::planes;
use super::cases::{Case, FRAMES, Kind, all, check, with_fields};
use super::compare::{each_frame, equal, equal_clips, require};
use super::footage::{Footage, SMALL, TINY};

#[test]
fn a_frame_alone_equals_the_frame_in_a_segment() {
    let chart = Footage::chart(TINY);
    check(all(), |case| {
        let mut composition = case.composition(TINY);
        if !case.is_text() {
            // Only a source that does not change can hit a stale cache entry.
            composition = with_fields(composition, &json!({"freeze_at": 0}));
        }
        let clip = chart.clip(composition);
        let mut segment = PlanarCompositor::new(u64::MAX);
        each_frame(0..60, |frame| {
            let in_segment = planes(&mut segment, &clip, frame);
            let alone = || planes(&mut PlanarCompositor::new(0), &clip, frame);
            require(frame % 7 != 3 || in_segment == alone(), "differs")
        })
    });
}

#[test]
fn frame_rates_agree_at_common_times() {
    let chart = Footage::chart(TINY);
    check(all(), |case| {
        let [at_24, at_30, at_60] = [24, 30, 60].map(|rate| {
            let mut composition = case.composition(TINY);
            composition["frame_rate"] = json!(rate);
            chart.clip(composition)
        });
        // The viewfinder's timecode counts output frames within the second.
        let common = [10, 25, 30, 50]
            .into_iter()
            .filter(|frame| case.name != "viewfinder" || *frame == 30);
        each_frame(common, |frame| {
            let expected = at_30.frame(frame);
            equal(&at_24.frame(frame * 4 / 5), &expected)?;
            equal(&at_60.frame(frame * 2), &expected)
        })
    });
}

fn has_noise(case: &Case) -> bool {
    let names = "vintage polaroid portra super8 filmic add_grain thermal displacement_map vhs vhs_overlay \
        television night_vision glitch compression_glitch lens_flare light_leaks film_burn snow explode \
        evaporate glitch_pop glitch_memories signal_glitch burn crosshatch";
    names.split(' ').any(|name| name == case.name) || case.name == "bounce_motion" && case.is_text()
}

#[test]
fn another_id_changes_the_noise_and_nothing_else() {
    let chart = Footage::chart(SMALL);
    check(all(), |case| {
        let mut renamed = case.composition(SMALL);
        renamed["elements"][0]["id"] = json!("other");
        if case.kind == Kind::Transition {
            renamed["transitions"][0]["from_id"] = json!("other");
        }
        let outcome = equal_clips(&case.clip(&chart), &chart.clip(renamed));
        if has_noise(case) {
            require(outcome.is_err(), "has the same noise")
        } else {
            outcome
        }
    });
}

#[test]
fn the_same_id_has_the_same_noise_in_another_job() {
    let chart = Footage::chart(SMALL);
    check(all().filter(has_noise), |case| {
        let mut later = with_fields(
            case.composition(SMALL),
            &json!({"time": 0.7, "name": "later"}),
        );
        let title = json!({"type": "text", "text": "Title", "duration": 0.5});
        later["elements"].as_array_mut().unwrap().insert(0, title);
        let (first, later) = (case.clip(&chart), chart.clip(later));
        each_frame(FRAMES, |frame| {
            equal(&first.frame(frame), &later.frame(frame + 21))
        })
    });
}
