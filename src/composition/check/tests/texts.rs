//! Texts, where they come from and how they come.

use super::*;

#[test]
fn a_text_or_its_captions_are_given() {
    let one = |fields: Value| {
        let mut text = json!({"type": "text", "duration": 1});
        let object = text.as_object_mut().expect("an object");
        object.extend(fields.as_object().expect("fields").clone());
        json!({"elements": [text]})
    };
    let url = "https://a.example/a.srt";
    let words = json!([{"text": "x", "start": 0, "end": 1}]);
    let style = json!({"style": "glow"});
    for allowed in [
        json!({"text": "x"}),
        json!({"captions_url": url}),
        json!({"captions_url": url, "word_animation": style}),
    ] {
        let (composition, warnings) = check(&one(allowed.clone())).expect("no violations");
        assert_eq!(warnings, [], "{allowed}");
        let sources = composition.source_urls();
        let kinds: Vec<_> = sources.iter().map(|used| used.kind).collect();
        let has_file = allowed["captions_url"].is_string();
        assert_eq!(kinds, vec![SourceKind::Captions; usize::from(has_file)]);
    }
    for (fields, path, code) in [
        (json!({}), "text", Required),
        (json!({"text": null}), "text", Required),
        (
            json!({"text": "x", "captions_url": url}),
            "captions_url",
            Conflict,
        ),
        (
            json!({"text": "x", "word_animation": style}),
            "word_animation.words",
            Range,
        ),
        (
            json!({"captions_url": url, "word_animation": {"style": "glow", "words": words}}),
            "word_animation.words",
            Conflict,
        ),
    ] {
        assert_eq!(wrong(&one(fields)), [(format!("elements[0].{path}"), code)]);
    }
}

#[test]
fn presets_that_change_nothing_are_reported() {
    let warned = |fields: Value| {
        let mut text = json!({"type": "text", "text": "x", "duration": 1});
        let object = text.as_object_mut().expect("an object");
        object.extend(fields.as_object().expect("fields").clone());
        let (_, warnings) = check(&json!({"elements": [text]})).expect("no violations");
        let warnings = warnings.into_iter();
        let warnings = warnings.map(|one| (one.code, one.path, one.message));
        warnings.collect::<Vec<_>>()
    };
    for name in ["typewriter", "slideUp", "burst", "none"] {
        assert_eq!(warned(json!({"animation_preset": name})), [], "{name}");
    }
    let unknown = warned(json!({"animation_preset": "typewritr"}));
    let (code, path, message) = &unknown[0];
    assert_eq!(
        (code.as_str(), path.as_str()),
        ("preset_not_found", "elements[0].animation_preset")
    );
    assert!(message.ends_with("did you mean typewriter?"), "{message}");
    let words = json!({"style": "box", "words": [{"text": "x", "start": 0, "end": 1}]});
    let ignored = warned(json!({"animation_preset": "fade", "word_animation": words}));
    let codes = Vec::from_iter(ignored.iter().map(|(code, ..)| code));
    assert_eq!(codes, ["unknown_animation_preset"]);
}

/// A text in a box in a scene, with the fields of the composition, the scene, the box and the text.
fn nested(levels: &Value) -> Composition {
    let [mut body, mut scene, mut flex, mut text] = [0, 1, 2, 3].map(|level| levels[level].clone());
    text["type"] = json!("text");
    text["position"] = json!("absolute");
    text["transcript_source"] = json!("a");
    flex["type"] = json!("box");
    flex["elements"] = json!([text]);
    scene["type"] = json!("scene");
    scene["elements"] =
        json!([{"type": "audio", "id": "a", "source_url": "https://a.example/a"}, flex]);
    body["elements"] = json!([scene]);
    check(&body).expect("no violations").0
}

#[test]
fn inherited_fields_are_as_if_written_on_the_text() {
    let all = json!({"font_family": "Lora", "font_size": "5vmin", "font_weight": 300, "text_color": "red"});
    let defaults =
        json!({"font_family": "Inter", "font_size": 16, "font_weight": 400, "text_color": "white"});
    let family = json!({"font_family": "Lora"});
    let url = json!({"font_url": "https://a.example/f"});
    let mixed =
        json!({"font_family": "Lora", "font_size": 9, "font_weight": 900, "text_color": "red"});
    for (levels, written) in [
        (json!([all, {}, {}, {}]), &all),
        (json!([defaults, all, {}, {}]), &all),
        (json!([{}, defaults, all, {"font_size": null}]), &all),
        (json!([all, all, all, defaults]), &defaults),
        (
            json!([all, {"font_size": 9}, {"font_weight": 900}, {}]),
            &mixed,
        ),
        (json!([url, family, {}, {}]), &family),
        (json!([{}, {}, url, family]), &family),
        (json!([family, url, {}, {}]), &url),
        (json!([family, {}, {}, url]), &url),
    ] {
        let expected = nested(&json!([{}, {}, {}, written]));
        assert_eq!(
            nested(&levels).elements[3],
            expected.elements[3],
            "{levels}"
        );
    }
}

#[test]
fn a_font_is_fetched_only_if_used_and_named_where_it_is_written() {
    let url = json!({"font_url": "https://a.example/f"});
    let other = json!({"font_url": "https://a.example/g"});
    for (levels, expected) in [
        (json!([url, {}, {}, {}]), vec!["font_url"]),
        (json!([url, other, {}, {}]), vec!["elements[0].font_url"]),
        (
            json!([url, {}, {}, other]),
            vec!["elements[0].elements[1].elements[0].font_url"],
        ),
        (json!([url, {}, {"font_family": "Lora"}, {}]), vec![]),
    ] {
        let sources = nested(&levels).source_urls();
        let paths: Vec<_> = sources[1..].iter().map(|font| font.path.as_str()).collect();
        assert_eq!(paths, expected, "{levels}");
    }
}

#[test]
fn an_inherited_colour_takes_no_keyframes() {
    for kind in ["scene", "box"] {
        let keyframes = json!({"text_color": [{"time": 0, "value": "red"}]});
        let body = json!({"elements": [{"type": kind, "duration": 1, "keyframes": keyframes}]});
        let path = "elements[0].keyframes.text_color".to_owned();
        assert_eq!(wrong(&body), [(path, UnsupportedCombination)]);
    }
}

#[test]
fn spans_are_the_only_content_and_have_limits() {
    let spans = |count, text| json!(vec![json!({"text": text}); count]);
    let body = with("text", &json!({"text": null, "spans": spans(5000, "éé")}));
    assert_eq!(check(&body).expect("both limits").1, []);
    for (field, value, path, code) in [
        ("text", json!("x"), "spans", Conflict),
        ("words", json!([{"word": "x"}]), "spans", Conflict),
        (
            "captions_url",
            json!("https://a.example/a"),
            "spans",
            Conflict,
        ),
        ("transcript_source", json!("a"), "spans", Conflict),
        ("counter", json!({"to_value": 1}), "spans", Conflict),
        ("spans", json!("x"), "spans", Type),
        (
            "spans",
            json!([{"text": "x"}, {}]),
            "spans[1].text",
            Required,
        ),
        ("spans", spans(5001, ""), "spans", LimitExceeded),
        ("spans", spans(3334, "abc"), "spans", LimitExceeded),
    ] {
        let mut fields = json!({"text": null, "spans": spans(1, "x")});
        fields[field] = value;
        assert_eq!(
            wrong(&with("text", &fields)),
            [(format!("elements[0].{path}"), code)],
            "{field}"
        );
    }
}

#[test]
fn a_marquee_rejects_what_it_cannot_repeat() {
    for mut fields in [
        json!({"text": null, "captions_url": "https://a.example/a"}),
        json!({"counter": {"to_value": 1}}),
        json!({"word_animation": {"style": "box", "words": [{"text": "x", "start": 0, "end": 1}]}}),
        json!({"animation_preset": "typewriter"}),
        json!({"motion": [{"type": "fade", "scope": "character"}]}),
        json!({"background": true, "background_style": "line_round"}),
        json!({"width": "auto"}),
        json!({"max_width": 100}),
    ] {
        fields["marquee"] = json!({"speed": 10});
        let expected = ("elements[0].marquee".to_owned(), UnsupportedCombination);
        assert_eq!(wrong(&with("text", &fields)), [expected], "{fields}");
    }
}
