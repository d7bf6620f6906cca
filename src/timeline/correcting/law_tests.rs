//! No correction overrules a stated width or a scroll, reveals footage, or makes a text unreadable.

use framelane_composition::ElementKind;
use serde_json::{Value, json};

use super::tests::{all, rendered, source, stays, text, track, unprobed};
use crate::Timeline;
use crate::data::correction::Correction;
use crate::tests::outline_tests::with;

/// A text of 80 px lines that lasts 6 s, with its top at `y`.
fn lines(count: usize, fields: &Value) -> Value {
    let column =
        json!({"text": "w\n".repeat(count).trim_end(), "y": 0, "y_anchor": 0, "duration": 6});
    text(0, &with(column, fields))
}

/// Sixty letters of 80 px, which are 2,400 px wide and last 6 s.
fn long(fields: &Value) -> Value {
    text(60, &with(json!({"duration": 6}), fields))
}

fn shrinks(body: &Value) -> bool {
    let (timeline, warnings) = rendered(body);
    assert!(!warnings.contains("text_too_long"), "{body}");
    assert!(!unprobed(body).contains("text_too_long"), "{body}");
    let mut corrections = timeline.corrections.iter();
    corrections.any(|one| {
        matches!(
            one,
            Correction::FontScale { .. } | Correction::PageSize { .. }
        )
    })
}

fn without_movement(mut element: Value) -> Value {
    let fields = element.as_object_mut().unwrap();
    fields.retain(|name, _| name != "keyframes" && name != "motion");
    if let Some(Value::Array(children)) = fields.get_mut("elements") {
        *children = children.drain(..).map(without_movement).collect();
    }
    element
}

#[test]
fn a_text_that_scrolls_keeps_its_size() {
    let slot = |child: Value| json!({"type": "scene", "width": 400, "height": 80, "duration": 6, "elements": [child]});
    let roll = track(
        "y",
        &[(0.0, 0), (1.8, 0), (2.0, -80), (3.8, -80), (4.0, -160)],
    );
    let page = |fields: &Value| {
        let paragraph = text(0, &json!({"text": "w\nw\nw\nw", "duration": 6}));
        let page = json!({"type": "box", "flex_direction": "column", "y": 300, "y_anchor": 0, "overflow": "visible",
            "duration": 6, "elements": [paragraph, paragraph]});
        with(page, fields)
    };
    let credits = json!({"duration": 12, "motion": [{"type": "slide_up", "duration": 5.5, "easing": "linear"}]});
    for element in [
        slot(lines(3, &roll)),
        slot(lines(2, &track("y", &[(5.0, 0), (5.2, -80)]))),
        // No size would fit these into their slot.
        slot(lines(30, &roll)),
        lines(12, &track("y", &[(4.0, 0), (5.0, -240)])),
        lines(12, &track("y", &[(5.5, 0), (6.0, -300)])),
        lines(12, &track("y", &[(0.0, 0), (0.5, -240)])),
        lines(12, &track("y", &[(2.0, 0), (2.5, -240), (3.0, 0)])),
        // It does not reach its end.
        lines(40, &track("y", &[(4.0, 0), (5.0, -200)])),
        long(&track("x", &[(4.0, 1200), (5.0, 80)])),
        lines(12, &credits),
        page(&track("y", &[(4.0, 300), (5.0, 60)])),
        // The second paragraph comes into view as an entrance would.
        page(&track("y", &[(0.5, 300), (1.0, 190)])),
    ] {
        let still = all(&[without_movement(element.clone())]);
        let body = all(&[element]);
        assert!(!shrinks(&body), "{body}");
        let (timeline, warnings) = rendered(&still);
        assert!(
            !timeline.corrections.is_empty() || warnings.contains("text_too_long"),
            "{still}"
        );
    }
}

#[test]
fn a_text_that_only_enters_leaves_or_sways_shrinks() {
    let fading = json!({"keyframes": {
        "x": [{"time": 0, "value": 200}, {"time": 0.6, "value": 640}],
        "opacity": [{"time": 0, "value": 0}, {"time": 0.6, "value": 100}]}});
    let card = json!({"type": "scene", "duration": 6, "elements": [long(&json!({}))]});
    for element in [
        long(&track(
            "x",
            &[(0.0, -1300), (1.0, 640), (5.0, 640), (6.0, 2600)],
        )),
        long(&track("x", &[(1.0, -1300), (2.0, 640)])),
        long(&fading),
        long(&track("x", &[(0.0, 600), (0.3, 640)])),
        long(&track("x", &[(0.0, 630), (6.0, 650)])),
        long(&track("y", &[(2.0, 100), (3.0, 600)])),
        long(&json!({"motion": [{"type": "slide_left", "duration": 3}]})),
        long(&json!({"motion": [{"type": "slide_left", "easing": "linear"}]})),
        long(&json!({"motion": [{"type": "slide_left", "distance": 60}]})),
        lines(
            12,
            &with(
                json!({"y_anchor": "50%"}),
                &track("y", &[(0.0, 1300), (1.0, 360)]),
            ),
        ),
        // Its scene clips it wherever that is.
        with(card, &track("x", &[(2.0, 640), (3.0, 200)])),
    ] {
        let body = all(&[element]);
        assert!(shrinks(&body), "{body}");
    }
}

#[test]
fn a_stated_width_beyond_the_canvas_stands() {
    let row = |width: &str| json!({"type": "box", "width": width, "x": 300, "x_anchor": 0, "elements": [text(28, &json!({}))]});
    let captions = |width: &str| {
        text(
            0,
            &json!({"text": null, "captions_url": "https://example.com/a.vtt", "width": width}),
        )
    };
    let growing = |width| long(&track("width", &[(0.0, 1280), (0.5, width)]));
    for (wide, narrow) in [
        (
            long(&json!({"width": "250%"})),
            long(&json!({"width": "100%"})),
        ),
        (long(&json!({"width": 1282})), long(&json!({"width": 1280}))),
        (
            long(&json!({"width": "250vw", "text_fit": "shrink"})),
            long(&json!({"width": "auto"})),
        ),
        (
            text(400, &json!({"width": "250%"})),
            long(&json!({"scale": 150})),
        ),
        (growing(3000), growing(1200)),
        (row("250%"), row("100%")),
        (captions("250%"), captions("100%")),
    ] {
        let [wide, narrow] = [wide, narrow].map(|element| all(&[element]));
        assert!(!shrinks(&wide), "{wide}");
        assert!(shrinks(&narrow), "{narrow}");
    }
}

fn footage(fields: &Value) -> Value {
    source("video", "160x90.mp4", fields)
}

/// The bounds of what the first element draws at 1 s, within the canvas.
fn drawn(timeline: &Timeline) -> [f64; 4] {
    let layout = timeline.frame_layout(framelane_types::FrameIndex(30));
    let own = layout.boxes.iter().find(|one| one.path == "elements[0]");
    let [left, top, _, _, right, bottom, _, _] = own.unwrap().corners;
    [
        left.max(0.0),
        top.max(0.0),
        right.min(1280.0),
        bottom.min(720.0),
    ]
}

#[test]
fn a_label_over_footage_shrinks_within_its_background() {
    let plate = json!({"background": true, "x_padding": 20, "y_padding": 10});
    for fields in [
        json!({}),
        json!({"width": "auto"}),
        json!({"background_style": "line_round"}),
        json!({"text_align": "left", "x": 60, "x_anchor": 0, "y": 700, "y_anchor": "100%"}),
        json!({"width": "auto", "x": 60, "x_anchor": 0, "y": 20, "y_anchor": 0}),
        json!({"text": "w\n".repeat(12).trim_end()}),
    ] {
        let label = text(50, &with(plate.clone(), &fields));
        let body = all(&[label.clone(), footage(&json!({}))]);
        let (timeline, warnings) = rendered(&body);
        assert_eq!(warnings, "", "{body}");
        let ElementKind::Text(shrunk) = &timeline.composition.elements[0].kind else {
            panic!("not a text");
        };
        assert!(shrunk.style.font_size < 60.0, "{body}");
        let unshrunk = with(label.clone(), &json!({"text_fit": "none"}));
        let before = drawn(&rendered(&all(&[unshrunk])).0);
        let encloses = |after: [f64; 4]| {
            (0..2).all(|axis| after[axis] <= before[axis] && before[axis + 2] <= after[axis + 2])
        };
        assert!(encloses(drawn(&timeline)), "{body}");
        // Without footage below it, the background shrinks too.
        let earlier = all(&[label, footage(&json!({"time": 2}))]);
        assert!(!encloses(drawn(&rendered(&earlier).0)), "{earlier}");
    }
}

#[test]
fn a_text_does_not_shrink_if_a_cover_or_its_footage_would_move() {
    let column = |fields: &Value, other: &[Value]| {
        let children = [&[text(28, &json!({}))], other].concat();
        let column = json!({"type": "box", "flex_direction": "column", "x": 300, "x_anchor": 0, "duration": 2, "elements": children});
        with(column, fields)
    };
    let none = json!({});
    let bar = json!({"type": "shape", "shape": "rectangle", "fill": "black", "width": 100, "height": 40, "duration": 2, "z_index": 2});
    let photo = source("image", "16x9.jpg", &json!({"width": 640, "height": 360}));
    let two_lines = json!({"text": format!("w\n{}", "w".repeat(60)), "background": true, "background_style": "line_hard"});
    for (upper, lower) in [
        (
            column(&json!({"background_color": "navy"}), &[]),
            footage(&none),
        ),
        (column(&none, std::slice::from_ref(&bar)), footage(&none)),
        (text(0, &two_lines), footage(&none)),
        (bar.clone(), column(&none, std::slice::from_ref(&photo))),
    ] {
        let body = all(&[upper.clone(), lower.clone()]);
        stays(&body, "text_too_long");
        assert_eq!(unprobed(&body), "text_off_canvas", "{body}");
        let apart = all(&[upper, with(lower, &json!({"time": 2}))]);
        assert!(shrinks(&apart), "{apart}");
    }
    // Neither a bare text nor a cover that keeps its size is affected.
    let scrim = json!({"background_color": "#0008", "width": "100%", "height": "100%"});
    for upper in [text(60, &none), column(&none, &[]), column(&scrim, &[])] {
        assert!(
            shrinks(&all(&[upper.clone(), bar.clone(), footage(&none)])),
            "{upper}"
        );
    }
    // Only the background crosses the edge.
    let padded = with(
        two_lines,
        &json!({"text": format!("w\n{}", "w".repeat(31)), "x_padding": 40}),
    );
    stays(&all(&[text(0, &padded), footage(&none)]), "text_off_canvas");
}

#[test]
fn covered_footage_is_not_reframed_and_a_cover_is_not_cut_out() {
    let bar = |time| json!({"type": "shape", "shape": "rectangle", "fill": "black", "width": 60, "height": 20, "time": time, "duration": 2, "z_index": 2});
    let avatar = source(
        "image",
        "90x160.jpg",
        &json!({"width": 300, "height": 300, "mask_shape": "circle"}),
    );
    let photo = source(
        "image",
        "16x9.jpg",
        &json!({"position": "absolute", "width": 320, "height": 180}),
    );
    let card = json!({"type": "box", "width": 200, "height": 100, "duration": 2, "motion": [{"type": "fade"}], "elements": [photo]});
    let masked = |time| with(bar(time), &json!({"mask": "m"}));
    let matte = |time| source("image", "16x9.jpg", &json!({"id": "m", "time": time}));
    // Each request with its cover over the footage, and after it.
    let requests: [(&dyn Fn(u32) -> Value, Correction); 3] = [
        (
            &|time| all(&[bar(time), avatar.clone()]),
            Correction::Cover(1),
        ),
        (
            &|time| all(&[bar(time), card.clone()]),
            Correction::VisibleOverflow(1),
        ),
        (
            &|time| all(&[masked(time), matte(time), footage(&json!({}))]),
            Correction::LuminanceMask(0),
        ),
    ];
    for (request, correction) in requests {
        assert_eq!(rendered(&request(0)).0.corrections, [], "{}", request(0));
        assert_eq!(rendered(&request(2)).0.corrections, [correction]);
    }
}

fn card(time: f64, end: f64, fields: &Value) -> Value {
    let card = json!({"type": "shape", "shape": "rectangle", "fill": "white", "time": time, "duration": end - time});
    with(card, fields)
}

fn title(fields: &Value) -> Value {
    text(5, &with(json!({"duration": 4}), fields))
}

#[test]
fn a_text_without_a_colour_fails_if_none_suits_all_its_backgrounds() {
    let none = json!({});
    let scene = |color: &str, duration| json!({"type": "scene", "background_color": color, "duration": duration, "elements": []});
    let fade = json!({"motion": [{"type": "fade", "duration": 0.3}]});
    for body in [
        all(&[title(&none), card(0.9, 4.0, &none)]),
        all(&[title(&none), card(0.9, 4.0, &fade)]),
        all(&[title(&none), card(2.0, 4.0, &none)]),
        all(&[title(&none), card(0.0, 0.9, &none)]),
        all(&[title(&none), card(0.0, 3.1, &none)]),
        all(&[
            title(&none),
            card(1.5, 2.4, &json!({"width": 400, "height": 200})),
        ]),
        all(&[title(&none), scene("navy", 1), scene("yellow", 3)]),
        json!({"background_color": "white", "elements": [title(&none), card(0.9, 4.0, &json!({"fill": "black"}))]}),
        json!({"frame_rate": 2, "elements": [title(&none), card(1.0, 4.0, &none)]}),
    ] {
        stays(&body, "text_unreadable");
        assert_eq!(unprobed(&body), "text_unreadable", "{body}");
        let hosted = rendered(&with(body, &json!({"dialect": "hosted"}))).1;
        assert!(!hosted.contains("text_unreadable"));
    }
}

#[test]
fn a_text_that_is_readable_while_it_rests_renders() {
    let none = json!({});
    let black = json!({"text_color": "black"});
    let fade = |seconds| json!({"motion": [{"type": "fade", "duration": seconds}]});
    for (fields, below) in [
        (fade(1.0), card(0.0, 4.0, &fade(1.0))),
        (fade(0.9), card(0.9, 4.0, &none)),
        (none.clone(), card(0.0, 4.0, &fade(0.9))),
        (none.clone(), card(0.4, 4.0, &none)),
        (
            json!({"motion": [{"type": "slide_up", "duration": 0.9}]}),
            card(0.9, 4.0, &none),
        ),
    ] {
        let body = all(&[title(&fields), below.clone()]);
        let (timeline, warnings) = rendered(&body);
        assert_eq!(
            (&*timeline.corrections, &*warnings),
            (&[Correction::BlackText(0)][..], ""),
            "{body}"
        );
    }
    // An end card hides the text once its own card has ended.
    let end_card = card(3.9, 5.0, &json!({"fill": "navy", "z_index": 2}));
    let covered = |fields: &Value| {
        let title = title(&with(json!({"duration": 5}), fields));
        all(&[end_card.clone(), title, card(0.0, 3.9, &none)])
    };
    assert!(!rendered(&covered(&none)).1.contains("text_unreadable"));
    for body in [
        all(&[title(&none), card(2.0, 2.4, &none)]),
        all(&[
            title(&none),
            card(0.9, 4.0, &json!({"x": 100, "width": 200})),
        ]),
        all(&[title(&json!({"shadow": true})), card(0.9, 4.0, &none)]),
        all(&[title(&json!({"opacity": 40})), card(0.9, 4.0, &none)]),
        all(&[
            title(&json!({"text_color": "white"})),
            card(2.0, 4.0, &none),
        ]),
        all(&[title(&none), card(2.0, 4.0, &none), footage(&none)]),
    ] {
        stays(&body, "");
    }
    let on_white = |fields: &Value| json!({"background_color": "white", "elements": [title(fields), card(2.0, 4.0, &json!({"fill": "yellow"}))]});
    assert_eq!(
        rendered(&on_white(&none)).0.composition,
        rendered(&on_white(&black)).0.composition
    );
}
