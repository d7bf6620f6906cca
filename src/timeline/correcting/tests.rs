//! Each correction against the request that states its result, and what stays as it is.

use framelane_composition::time::MediaTime;
use framelane_composition::{
    Composition, ElementKind, Json, Limits, SourceKind, TextAlign, TextStyle, validate,
    validate_request,
};
use framelane_types::{Digest, FrameIndex};
use serde_json::{Value, json};

use super::Resolver;
use crate::captioning::subtitles;
use crate::data::correction::Correction;
use crate::plan::placeholders;
use crate::testing::{frames, picture, video, with_sound};
use crate::tests::outline_tests::with;
use crate::{FakeMeasure, Source, TextBlock, Timeline, layout_warnings};

/// Glyphs that are half an em wide, in lines that never wrap.
struct Mono;

impl FakeMeasure for Mono {
    fn block(&self, style: &TextStyle, width: f64) -> TextBlock {
        let text = style.caption().text;
        let longest = text.lines().map(str::len).max().unwrap_or(0);
        let length = longest as f64 * style.font_size / 2.0;
        let height = text.lines().count() as f64 * style.font_size;
        let left = match style.text_align {
            TextAlign::Left => style.x_inset,
            _ => (width - length) / 2.0,
        };
        TextBlock {
            digest: Digest([0; 32]),
            height,
            ink: [left, 0.0, left + length, height],
            units: 1,
        }
    }
}

/// A name such as `90x160.mp4` gives the size. Videos last 2 s, and have audio unless their name says `silent`.
fn sources(composition: &Composition) -> Vec<Source> {
    let uses = composition.source_urls().into_iter().zip(1..);
    let source = |(used, number): (framelane_composition::SourceUse, u8)| {
        let name = used.url.rsplit('/').next().unwrap();
        let mut sides = name.split(['x', '.']).map(|side| side.parse().unwrap());
        let mut side = || sides.next().unwrap();
        let info = if used.kind == SourceKind::Captions {
            let long = "w".repeat(60);
            let file = format!(
                "WEBVTT\n\n00:00.000 --> 00:01.000\nShort\n\n00:01.000 --> 00:02.000\n{long}\n"
            );
            subtitles::probe(file.as_bytes()).unwrap()
        } else if !name.contains(".mp4") {
            picture(side(), side())
        } else if name.contains("silent") {
            video(side(), side(), frames(0, 30, 60))
        } else {
            with_sound(video(side(), side(), frames(0, 30, 60)), 2)
        };
        Source {
            digest: Digest([number; 32]),
            info,
        }
    };
    uses.map(source).collect()
}

/// The timeline of a render, and the codes of its warnings. Only PNG files have alpha.
pub(crate) fn rendered(body: &Value) -> (Timeline, String) {
    let limits = Limits::default();
    let validated = validate_request(&Json::new(body.clone()), &limits)
        .unwrap_or_else(|violations| panic!("{body}: {violations:?}"));
    let mut composition = validated.composition;
    let sources = sources(&composition);
    if let Some(late) = validated.late {
        let decision =
            crate::decide_late_values(&late, composition, &sources, &[], &|_| None).unwrap();
        (composition, _) = late.validate(&decision.numbers, &limits).unwrap();
    }
    let uses = composition.source_urls();
    let resolver = Resolver {
        composition,
        sources,
        speech: &[],
        measure: &Mono,
        limits: &limits,
    };
    let checked = resolver
        .resolve_checked(|index| crate::Inspected {
            is_flat: uses[index].url.contains(".flat"),
            ..crate::Inspected::opaque(!uses[index].url.contains(".png"))
        })
        .unwrap();
    assert!(checked.timeline.is_of(resolver.composition), "{body}");
    let warnings = [
        validated.warnings,
        checked.warnings,
        checked.layout_warnings,
    ]
    .concat();
    let codes = Vec::from_iter(warnings.iter().map(|warning| warning.code.as_str()));
    (checked.timeline, codes.join(", "))
}

/// The codes of the layout warnings that a request gets before its sources are probed.
pub(crate) fn unprobed(body: &Value) -> String {
    let (composition, _) = validate(&Json::new(body.clone()), &Limits::default()).unwrap();
    let warnings = layout_warnings(&composition, &Mono);
    Vec::from_iter(warnings.iter().map(|warning| warning.code.as_str())).join(", ")
}

/// Asserts that `body` has no warning and renders as `stated`, and that the hosted dialect keeps the warning `code`.
#[track_caller]
fn is_corrected(body: &Value, stated: &Value, code: &str) {
    let (timeline, warnings) = rendered(body);
    assert_eq!(warnings, "", "{body}");
    let (expected, _) = rendered(stated);
    assert_eq!(expected.corrections, [], "{stated}");
    assert_eq!(timeline.composition, expected.composition, "{body}");
    assert_eq!(
        timeline.evaluate(FrameIndex(30)),
        expected.evaluate(FrameIndex(30))
    );
    stays(&with(body.clone(), &json!({"dialect": "hosted"})), code);
}

#[track_caller]
pub(super) fn stays(body: &Value, codes: &str) {
    let (timeline, warnings) = rendered(body);
    assert_eq!(
        (&*timeline.corrections, &*warnings),
        (&[][..], codes),
        "{body}"
    );
}

pub(crate) fn source(kind: &str, name: &str, fields: &Value) -> Value {
    let url = format!("https://example.com/{name}");
    with(
        json!({"type": kind, "source_url": url, "duration": 2}),
        fields,
    )
}

pub(crate) fn all(elements: &[Value]) -> Value {
    json!({"elements": elements})
}

#[test]
fn an_opaque_image_fills_its_mask() {
    let avatar = |name, fields: &Value| {
        let circle = json!({"width": 300, "height": 300, "mask_shape": "circle"});
        all(&[source("image", name, &with(circle, fields))])
    };
    let cover = json!({"fit": "cover"});
    for name in ["90x160.jpg", "160x90.jpg"] {
        is_corrected(&avatar(name, &json!({})), &avatar(name, &cover), "");
    }
    let focus = json!({"focus": {"x": 0.5, "y": 0.2}});
    let stated = avatar("90x160.jpg", &with(focus.clone(), &cover));
    is_corrected(&avatar("90x160.jpg", &focus), &stated, "");
    for (name, fields) in [
        ("90x160.png", json!({})),
        ("90x160.jpg", json!({"fit": "contain"})),
        ("90x160.jpg", json!({"letterbox": "blur"})),
        ("90x160.jpg", json!({"mask_shape": null})),
        // It fills the circle as it is.
        ("90x90.jpg", json!({"width": 900})),
    ] {
        stays(&avatar(name, &fields), "");
    }
    let portrait = source("video", "90x160.mp4", &json!({"mask_shape": "circle"}));
    stays(&all(&[text(3, &json!({})), portrait]), "");
}

pub(super) fn text(letters: usize, fields: &Value) -> Value {
    let text = json!({"type": "text", "text": "w".repeat(letters), "font_size": 80, "duration": 2});
    with(text, fields)
}

fn font_size(timeline: &Timeline) -> f64 {
    match &timeline.composition.elements.last().unwrap().kind {
        ElementKind::Text(text) => text.style.font_size,
        _ => panic!("not a text"),
    }
}

pub(super) fn track(name: &str, keys: &[(f64, i32)]) -> Value {
    let keys = Vec::from_iter(
        keys.iter()
            .map(|(time, value)| json!({"time": time, "value": value})),
    );
    json!({"keyframes": {name: keys}})
}

#[test]
fn a_long_text_shrinks_until_it_has_a_margin() {
    // The margin is 14.4 px. Sixty letters are 30 em wide, of which 0.05 em on each side do not count.
    let centred = (1280.0 - 2.0 * 14.4) / 29.9;
    let left = json!({"text_align": "left", "x": 40, "x_anchor": 0});
    let lines = json!({"text": "w\n".repeat(12).trim_end()});
    for (element, size) in [
        (text(60, &json!({})), centred),
        (text(60, &json!({"width": "auto"})), centred),
        (text(60, &json!({"motion": [{"type": "fade"}]})), centred),
        (text(60, &track("y", &[(0.0, 0), (0.3, 300)])), centred),
        (text(60, &left), (1240.0 - 14.4) / 29.95),
        (text(0, &lines), (720.0 - 2.0 * 14.4) / 11.4),
        (
            json!({"type": "scene", "elements": [text(60, &json!({}))]}),
            centred,
        ),
    ] {
        let body = all(&[element]);
        let (timeline, warnings) = rendered(&body);
        assert_eq!((&*warnings, &*unprobed(&body)), ("", ""), "{body}");
        let shrunk = font_size(&timeline);
        assert!(
            (size - 0.3..=size).contains(&shrunk),
            "{shrunk} for {size}: {body}"
        );
    }
    assert_eq!(rendered(&all(&[text(100, &json!({}))])).1, "text_shrunk");
}

#[test]
fn the_texts_of_a_box_that_leaves_the_canvas_shrink_together() {
    let card = |letters, fields: &Value| {
        let texts = all(&[
            text(5, &json!({"font_size": 40})),
            text(letters, &json!({})),
        ]);
        let card = json!({"type": "box", "padding": 40, "duration": 2, "flex_direction": "column"});
        all(&[with(with(card, &texts), fields)])
    };
    let none = json!({});
    let (timeline, warnings) = rendered(&card(50, &none));
    assert_eq!(warnings, "");
    // Fifty letters are 25 em wide.
    assert!(
        (47.0..=48.1).contains(&font_size(&timeline)),
        "{}",
        font_size(&timeline)
    );
    assert!(rendered(&card(400, &none)).1.contains("text_too_long"));
    stays(&card(20, &none), "");
    stays(&card(60, &track("x", &[(0.0, 1240), (2.0, 40)])), "");
    stays(
        &card(60, &json!({"clip": true, "width": 900})),
        "text_overflow",
    );
}

#[test]
fn a_text_fails_only_below_its_smallest_size() {
    for (element, expected) in [
        (text(400, &json!({})), "text_too_long"),
        (text(60, &json!({"min_font_size": 44})), "text_too_long"),
        // It fits, although without a margin.
        (text(60, &json!({"min_font_size": 42.5})), ""),
    ] {
        let body = all(&[element]);
        assert_eq!(rendered(&body).1, expected, "{body}");
        assert_eq!(unprobed(&body), expected, "{body}");
    }
}

#[test]
fn a_text_that_is_meant_to_cross_an_edge_stays() {
    let credits = with(
        json!({"text": "w\n".repeat(12).trim_end()}),
        &track("y", &[(0.8, 500), (2.0, 100)]),
    );
    for element in [
        text(60, &json!({"text_fit": "none"})),
        text(60, &json!({"z_rotation": 5})),
        text(12, &json!({"font_size": 241})),
        text(5, &json!({"x": 0})),
        text(5, &json!({"y": "100%"})),
        text(0, &credits),
    ] {
        stays(&all(&[element]), "text_off_canvas");
    }
    let hosted = json!({"dialect": "hosted", "elements": [text(60, &json!({}))]});
    stays(&hosted, "text_off_canvas");
    stays(&all(&[text(32, &json!({}))]), "");
}

#[test]
fn each_caption_page_shrinks_by_itself_and_never_fails() {
    let file = json!({"text": null, "captions_url": "https://example.com/a.vtt"});
    for (fields, size, expected) in [
        (json!({}), 41.85, ""),
        (json!({"min_font_size": 60}), 60.0, "text_off_canvas"),
        (json!({"text_fit": "none"}), 80.0, "text_off_canvas"),
        (json!({"x": 0}), 80.0, "text_off_canvas"),
    ] {
        let (timeline, warnings) = rendered(&all(&[text(0, &with(file.clone(), &fields))]));
        assert_eq!(warnings, expected, "{fields}");
        let [short, long] = [0, 1].map(|page| &timeline.captions[page]);
        assert_eq!(short.style.font_size, 80.0, "{fields}");
        assert!(
            (size - 0.3..=size).contains(&long.style.font_size),
            "{fields}: {long:?}"
        );
        assert_eq!(long.lines, Mono.block(&long.style, 1280.0), "{fields}");
    }
}

#[test]
fn text_without_a_colour_turns_black_on_a_light_background() {
    let on = |color: &str, fields: &Value| json!({"background_color": color, "elements": [text(5, fields)]});
    let (none, black) = (json!({}), json!({"text_color": "black"}));
    for color in ["white", "#ffd400"] {
        is_corrected(&on(color, &none), &on(color, &black), "low_contrast");
        assert_eq!(unprobed(&on(color, &none)), "");
    }
    let plate = json!({"background": true, "background_color": "white"});
    is_corrected(
        &on("black", &plate),
        &on("black", &with(plate.clone(), &black)),
        "low_contrast",
    );

    let white = json!({"text_color": "white"});
    stays(&on("white", &white), "low_contrast");
    stays(&with(on("white", &none), &white), "low_contrast");
    let word = json!({"text": "a b", "words": [{"word": "b", "style": {"color": "navy"}}]});
    stays(&on("black", &word), "low_contrast");
    stays(&on("#808080", &none), "");
}

#[test]
fn a_fading_box_shows_its_resting_children() {
    let square = |fields: &Value| {
        let square = json!({"type": "shape", "shape": "rectangle", "position": "absolute", "width": 40, "height": 40});
        with(square, fields)
    };
    let card = |children: &[Value], fields: &Value| {
        let card = json!({"type": "box", "width": 200, "height": 100, "duration": 2, "motion": [{"type": "fade"}]});
        with(with(card, &all(children)), fields)
    };
    let (none, visible) = (json!({}), json!({"overflow": "visible"}));
    let badge = square(&json!({"x": "100%", "y": 0}));
    for child in [badge.clone(), square(&json!({"y": 20, "filter_blur": 10}))] {
        let [body, stated] =
            [&none, &visible].map(|fields| all(&[card(std::slice::from_ref(&child), fields)]));
        is_corrected(&body, &stated, "box_clipped");
    }
    let badge = [badge];
    // The outer box cuts the badge only once the inner one shows it.
    let [nested, stated] = [&none, &visible].map(|fields| {
        let wider = with(json!({"width": 210}), fields);
        all(&[card(&[card(&badge, fields)], &wider)])
    });
    is_corrected(&nested, &stated, "box_clipped");

    let sliding = square(&track("y", &[(0.0, 200), (0.5, 50)]));
    stays(&all(&[card(&badge, &json!({"clip": true}))]), "");
    stays(&all(&[card(std::slice::from_ref(&sliding), &none)]), "");
    stays(
        &all(&[card(&[badge[0].clone(), sliding], &none)]),
        "box_clipped",
    );
}

#[test]
fn a_photo_masks_by_its_luminance() {
    let masked = |kind: &str, name: &str, mode: Option<&str>| {
        let shape = json!({"type": "shape", "shape": "rectangle", "duration": 2, "mask": "m", "mask_mode": mode});
        all(&[shape, source(kind, name, &json!({"id": "m"}))])
    };
    for kind in ["image", "media"] {
        let photo = |mode| masked(kind, "16x9.jpg", mode);
        is_corrected(
            &photo(None),
            &photo(Some("luminance")),
            "field_without_effect",
        );
        assert_eq!(unprobed(&photo(None)), "");
        stays(&photo(Some("alpha")), "field_without_effect");
    }
    stays(&masked("image", "16x9.png", None), "");
    stays(&masked("image", "16x9.flat.jpg", None), "");
    let matte = |mode| masked("video", "16x9.mp4", mode);
    is_corrected(
        &matte(None),
        &matte(Some("luminance")),
        "field_without_effect",
    );
}

#[test]
fn the_default_canvas_takes_the_shape_of_its_only_video() {
    for (name, fields, width, height) in [
        ("1080x1920.mp4", json!({}), 720, 1280),
        ("180x320.mp4", json!({}), 180, 320),
        ("2000x2000.mp4", json!({}), 1280, 1280),
        ("3840x1080.mp4", json!({}), 1280, 360),
        ("900x1600.mp4", json!({"crop_bottom": 0.25}), 900, 1200),
    ] {
        let clip = source("video", name, &fields);
        for body in [
            all(&[json!({"type": "scene", "elements": [clip]})]),
            all(&[clip]),
        ] {
            let stated = with(body.clone(), &json!({"width": width, "height": height}));
            is_corrected(&body, &stated, "source_cropped");
        }
    }
}

#[test]
fn any_other_cropped_video_is_contained() {
    let portrait = |fields: &Value| source("video", "90x160.mp4", fields);
    let (none, contain) = (json!({}), json!({"fit": "contain"}));
    let first = source("video", "160x90.mp4", &json!({"id": "first", "time": 2}));
    let requests: [&dyn Fn(Value) -> Value; 4] = [
        &|clip| all(&[text(5, &json!({})), clip]),
        &|clip| all(&[with(clip, &json!({"width": 1280, "height": 720}))]),
        &|clip| json!({"render_scale": 0.1, "elements": [clip]}),
        &|clip| json!({"format_source": "first", "elements": [first, clip]}),
    ];
    for request in requests {
        is_corrected(
            &request(portrait(&none)),
            &request(portrait(&contain)),
            "source_cropped",
        );
    }
    let cover = portrait(&json!({"fit": "cover"}));
    stays(&requests[3](cover.clone()), "");
    stays(&all(&[cover]), "source_cropped");
    stays(
        &all(&[portrait(&json!({"focus": {"x": 0.5, "y": 0.2}}))]),
        "source_cropped",
    );
    stays(
        &json!({"width": 1280, "height": 720, "elements": [portrait(&none)]}),
        "",
    );
    stays(
        &json!({"output_format": "wav", "elements": [portrait(&none)]}),
        "",
    );
    stays(&all(&[source("video", "160x120.mp4", &none)]), "");
    for fields in [
        contain,
        json!({"width": "50%"}),
        json!({"crop_bottom": 0.6}),
    ] {
        stays(&all(&[portrait(&fields)]), "");
    }
}

#[test]
fn a_preview_probes_the_sources_that_corrections_depend_on() {
    let later = source("video", "90x160.mp4", &json!({"time": 1, "duration": null}));
    let titled = all(&[text(5, &json!({})), later.clone()]);
    for (body, expected) in [
        (all(&[later]), 0),
        (
            with(titled.clone(), &json!({"background_color": "white"})),
            0,
        ),
        (titled, 1),
    ] {
        let (composition, _) = validate(&Json::new(body.clone()), &Limits::default()).unwrap();
        let skipped = placeholders(&composition, &[MediaTime::ZERO], |_| None);
        assert_eq!(skipped.len(), expected, "{body}");
    }
}

#[test]
fn a_plan_cannot_claim_another_canvas_than_the_stated_one() {
    let body = json!({"width": 640, "height": 360, "elements": [source("video", "90x160.mp4", &json!({}))]});
    let (mut timeline, _) = rendered(&body);
    let request = timeline.composition.clone();
    timeline.corrections = vec![Correction::Canvas {
        width: 90,
        height: 160,
    }];
    (timeline.composition.width, timeline.composition.height) = (90, 160);
    assert!(!timeline.is_of(request));
}
