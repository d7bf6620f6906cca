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
        ("unknown_animation_preset", "elements[0].animation_preset")
    );
    assert!(message.ends_with("did you mean typewriter?"), "{message}");
    let words = json!({"style": "box", "words": [{"text": "x", "start": 0, "end": 1}]});
    let ignored = warned(json!({"animation_preset": "fade", "word_animation": words}));
    assert_eq!(ignored.len(), 1, "{ignored:?}");
}
