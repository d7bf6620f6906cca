//! Long reflows: runs change no layout and no frame, and bound the work.

use framelane_composition::time::MediaTime;
use proptest::prelude::*;
use proptest::sample::select;

use super::super::events::{self, TreeLayout};
use super::super::runs::with_runs;
use super::super::tree::Tree;
use super::*;
use crate::evaluating::span_index::candidates;

/// The one tree of a request, in runs of `length`, and whether it has any.
fn laid_out(body: &Value, length: Option<usize>, max_steps: usize) -> (Option<TreeLayout>, bool) {
    let (composition, _) = validate(&request(body), &Limits::default()).unwrap();
    let mut timeline = Timeline::new(composition, Vec::new());
    timeline.resolve_relative_times().unwrap();
    let mut tree = Tree::new(&timeline, &timeline.composition.flex_trees()[0], &Squares);
    if let Some(length) = length {
        tree = with_runs(tree, length);
    }
    let has_runs = tree.nodes.iter().any(|node| node.is_run);
    (events::lay_out(tree, max_steps), has_runs)
}

/// Compares the layouts with and without runs. Returns whether there are any.
fn assert_same_in_runs(body: &Value) -> bool {
    const PIXELS: f64 = 0.05;
    let (nested, has_runs) = laid_out(body, Some(2), usize::MAX);
    if !has_runs {
        return false;
    }
    let nested = nested.unwrap();
    let flat = laid_out(body, None, usize::MAX).0.unwrap();
    let is_near = |a: [f64; 4], b: [f64; 4]| (0..4).all(|n| (a[n] - b[n]).abs() < PIXELS);
    assert!(flat.first.keys().eq(nested.first.keys()), "{body}");
    for (element, expected) in &flat.first {
        let firsts = [expected, &nested.first[element]].map(|placed| placed.bounds.map(f64::from));
        assert!(
            is_near(firsts[0], firsts[1]),
            "{element}: {firsts:?}: {body}"
        );
        let [a, b] = [&flat, &nested].map(|layout| layout.overflows.get(element).copied());
        let difference = f64::from(a.unwrap_or(0.0) - b.unwrap_or(0.0));
        assert!(difference.abs() < PIXELS, "{element}: {a:?}, {b:?}: {body}");
        for seconds in (0..80).map(|step| f64::from(step) * 0.137) {
            let [a, b] = [&flat, &nested]
                .map(|layout| layout.tracks.bounds(expected.node, seconds).unwrap());
            assert!(
                is_near(a, b),
                "{element} at {seconds}: {a:?}, {b:?}: {body}"
            );
        }
    }
    true
}

/// A box with `reflow` whose children enter in order.
fn list(fields: &Value, child: &Value, count: u32) -> Value {
    let children = (0..count).map(|n| {
        let time = 9.0 * f64::from(n) / f64::from(count);
        with(json!({"time": time}), child)
    });
    let own = json!({"reflow": 0.5, "elements": children.collect::<Vec<_>>()});
    boxed(&with(own, fields))
}

fn chat() -> Value {
    json!({"flex_direction": "column", "width": "100%", "max_height": "100%", "justify_content": "end", "clip": true})
}

fn bubble() -> Value {
    json!({"type": "box", "max_width": "70%", "padding": 3, "elements": [{"type": "text", "text": "hello", "font_size": 10}]})
}

#[test]
fn runs_are_used_where_children_move_together() {
    let column = json!({"flex_direction": "column", "gap": 3});
    let wall = json!({"flex_wrap": "wrap", "width": "100%", "justify_content": "center"});
    let rigid = square(&json!({"flex_shrink": 0}));
    let varied = |base: &Value, fields: Value| with(base.clone(), &fields);
    for (fields, child, expected) in [
        (chat(), bubble(), true),
        (varied(&chat(), json!({"width": "auto"})), bubble(), true),
        (chat(), rigid.clone(), true),
        (chat(), square(&json!({})), false),
        (chat(), varied(&rigid, json!({"flex_grow": 1})), false),
        (chat(), varied(&rigid, json!({"height": "10%"})), false),
        (chat(), varied(&rigid, json!({"margin": "auto 0"})), false),
        (chat(), varied(&rigid, json!({"margin": "2 auto"})), true),
        (
            varied(&chat(), json!({"justify_content": "space_between"})),
            bubble(),
            false,
        ),
        (column.clone(), square(&json!({})), true),
        (
            varied(&column, json!({"flex_direction": "column_reverse"})),
            bubble(),
            true,
        ),
        (json!({"justify_content": "center"}), rigid.clone(), true),
        (json!({}), varied(&rigid, json!({"width": "10%"})), false),
        (wall.clone(), square(&json!({"width": "30%"})), true),
        (varied(&wall, json!({"width": "auto"})), bubble(), true),
        (wall.clone(), square(&json!({"duration": 0.5})), false),
        (
            varied(&wall, json!({"height": "100%"})),
            rigid.clone(),
            false,
        ),
        (
            varied(&wall, json!({"height": "100%", "align_content": "end"})),
            rigid,
            true,
        ),
    ] {
        let body = list(&fields, &child, 40);
        assert_eq!(assert_same_in_runs(&body), expected, "{fields}, {child}");
    }
}

/// One of the objects in a JSON array.
fn one_of(choices: Value) -> impl Strategy<Value = Value> {
    select(serde_json::from_value::<Vec<Value>>(choices).unwrap())
}

fn random_box() -> impl Strategy<Value = Value> {
    let direction = one_of(json!([
        {"flex_direction": "column"}, {"flex_direction": "column_reverse"}, {}, {"flex_direction": "row_reverse"},
        {"flex_wrap": "wrap"}, {"flex_wrap": "wrap", "flex_direction": "row_reverse", "align_content": "center"},
    ]));
    let size = one_of(json!([
        {}, {"width": 150}, {"width": "100%", "max_height": "100%", "clip": true}, {"height": 90}, {"min_height": 400, "max_width": 90},
    ]));
    let alignment = one_of(json!([
        {}, {"justify_content": "end"}, {"justify_content": "center", "align_items": "center"},
        {"justify_content": "flex_end", "align_items": "end"}, {"justify_content": "space_around"},
    ]));
    let spacing =
        one_of(json!([{}, {"gap": "2 3.3", "padding": "4 7"}, {"reflow": 0}, {"reflow": 3}]));
    (direction, size, alignment, spacing).prop_map(|(direction, size, alignment, spacing)| {
        [size, alignment, spacing].iter().fold(direction, with)
    })
}

fn random_children() -> impl Strategy<Value = Vec<Value>> {
    let text = |text: &str| json!({"type": "text", "text": text, "font_size": 7});
    let inner = json!({"type": "box", "reflow": 0.2, "flex_direction": "column",
        "elements": [text("first"), with(text("a later line"), &json!({"time": 0.45}))]});
    let kind = one_of(json!([
        text("hi"), text("a text that is wider than any of the boxes"), inner,
        {"type": "box", "padding": 2, "max_width": 60, "elements": [text("in a bubble")]},
        square(&json!({})), square(&json!({"width": 33.3, "height": 9})), square(&json!({"height": "auto", "aspect_ratio": 2})),
    ]));
    let item = one_of(
        json!([{}, {}, {"margin": "1 2 3 4"}, {"align_self": "end"}, {"align_self": "center", "min_height": 25}]),
    );
    let children =
        prop::collection::vec((kind, item, 0..90_u8, prop::option::of(1..40_u8)), 30..50);
    let order = (
        any::<bool>(),
        prop::bool::weighted(0.2),
        prop::bool::weighted(0.3),
    );
    (children, order).prop_map(|(mut children, (only_appends, shrinks, has_inner_reflow))| {
        if only_appends {
            children.sort_by_key(|(_, _, start, _)| *start);
        }
        if !has_inner_reflow {
            children.retain(|(kind, ..)| kind.get("reflow").is_none());
        }
        let child = |(kind, item, start, length): (Value, Value, u8, Option<u8>)| {
            let length = length.filter(|_| !only_appends);
            let duration = length.map_or(json!("end"), |length| json!(f64::from(length) / 10.0));
            let fields = json!({"time": f64::from(start) / 10.0, "duration": duration, "flex_shrink": u8::from(shrinks)});
            with(with(kind, &item), &fields)
        };
        children.into_iter().map(child).collect()
    })
}

fn cases() -> u32 {
    std::env::var("FRAMELANE_CASES").map_or(48, |cases| cases.parse().unwrap())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(cases()))]

    #[test]
    fn runs_change_no_layout(fields in random_box(), children in random_children(), is_nested in any::<bool>()) {
        let mut fields = with(json!({"reflow": 0.5, "elements": children}), &fields);
        if is_nested {
            let list = with(json!({"type": "box"}), &fields);
            let title = square(&json!({"time": 3, "duration": 2}));
            fields = json!({"flex_direction": "column", "width": 180, "reflow": 1, "elements": [title, list]});
        }
        assert_same_in_runs(&boxed(&fields));
    }
}

#[test]
fn steps_grow_with_the_children_and_a_flat_list_stops_at_the_limit() {
    let body = list(&chat(), &bubble(), 400);
    // Flat, each of 400 events moves 200 children on average.
    let max_steps = 20 * 400;
    assert!(laid_out(&body, Some(8), max_steps).0.is_some());
    assert!(laid_out(&body, None, max_steps).0.is_none());
}

#[test]
fn a_frame_visits_only_the_runs_near_its_view_and_shows_the_same() {
    let queue =
        json!({"flex_direction": "column", "width": "100%", "height": "100%", "clip": true});
    let mut leaving = list(&queue, &bubble(), 300);
    for child in leaving["elements"][0]["elements"].as_array_mut().unwrap() {
        child["duration"] = json!(child["time"].take().as_f64().unwrap() + 0.1);
    }
    let ticker = json!({"width": "100%", "justify_content": "end"});
    let rigid = square(&json!({"flex_shrink": 0}));
    for body in [
        list(&chat(), &bubble(), 300),
        leaving,
        list(&ticker, &rigid, 300),
    ] {
        let (plain, _) = resolve(&body, Vec::new());
        let mut indexed = plain.clone();
        indexed.index_spans();
        for frame in 0..plain.frames {
            let frame = FrameIndex(frame);
            assert_eq!(indexed.evaluate(frame), plain.evaluate(frame), "{frame:?}");
            let at = MediaTime::of_frame(frame, plain.composition.frame_rate);
            let visited = candidates(&indexed, Some(0), at, indexed.output_view()).len();
            assert!(visited <= 64, "{visited} at {at}");
        }
    }
}
