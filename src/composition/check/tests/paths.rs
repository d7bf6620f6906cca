//! Local paths in URL fields.

use super::*;

#[test]
fn a_local_path_in_a_media_field_points_to_uploads() {
    for (path, code) in [
        ("clip.mp4", Type),
        ("/media/clip.mp4", Type),
        ("file:///media/clip.mp4", Range),
        (r"C:\media\clip.mp4", Range),
    ] {
        for body in [
            with("video", &json!({"source_url": path})),
            with("image", &json!({"source_url": path})),
            with("audio", &json!({"source_url": path})),
            with("video", &json!({"lut_url": path})),
            with("text", &json!({"font_url": path})),
            with(
                "text",
                &json!({"text": null, "captions_url": path, "word_animation": {"style": "box"}}),
            ),
            json!({"background_image_url": path}),
        ] {
            let violations = check(&body).expect_err(path);
            let [violation] = violations.as_slice() else {
                panic!("{body}: {violations:?}");
            };
            assert_eq!(violation.code, code, "{body}");
            for hint in ["POST /v1/uploads", "CLI accepts paths"] {
                assert!(violation.message.contains(hint), "{violation:?}");
            }
        }
    }
}

#[test]
fn other_invalid_urls_do_not_point_to_uploads() {
    for body in [
        json!({"webhook_url": "/hooks"}),
        json!({"background_image_url": "ftp://a.example/b.png"}),
    ] {
        let violations = check(&body).expect_err("an invalid URL");
        assert!(!violations[0].message.contains("upload"), "{violations:?}");
    }
}
