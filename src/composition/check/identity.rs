//! What seeds an element's noise: its `id`, or else a few values that the request states.

use std::collections::BTreeMap;

use sha2::{Digest as _, Sha256};

use crate::{Element, ElementKind};

/// An edit of another field, or of the start of a scene, keeps the noise, and so the cached segments.
pub(super) fn assign(elements: &mut [Element]) {
    // Equal elements, such as confetti, must not move in unison.
    let mut counts = BTreeMap::<_, usize>::new();
    for element in elements {
        let identity = element.common().id.clone().unwrap_or_else(|| {
            let (kind, content) = content(element);
            let start = element.common().time.as_f64();
            let digest = Sha256::digest(format!("{kind}\u{1f}{content}\u{1f}{start}"));
            let count = counts.entry(digest).or_default();
            *count += 1;
            format!("#{}-{count}", hex::encode(&digest[..8]))
        });
        element.common_mut().identity = identity;
    }
}

/// The part of a URL that stays when its file is uploaded or signed again.
fn lasting(url: &str) -> &str {
    let unsigned = url.split('?').next().unwrap_or_default();
    if unsigned.contains(crate::ASSET_PATH) {
        ""
    } else {
        unsigned
    }
}

/// The kind of its content, and its URL or text. A `media` element has the noise of the video or image that it becomes.
fn content(element: &Element) -> (&str, &str) {
    match &element.kind {
        ElementKind::Video(video) => ("source", lasting(&video.source_url)),
        ElementKind::Image(image) => ("source", lasting(&image.source_url)),
        ElementKind::Text(text) => ("text", text.style.text.as_deref().unwrap_or_default()),
        ElementKind::Audio(_) => ("audio", ""),
        ElementKind::Shape(_) => ("shape", ""),
        ElementKind::Waveform(_) => ("waveform", ""),
        ElementKind::Scene(_) => ("scene", ""),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::tests::check;

    fn identities(elements: &[Value]) -> Vec<String> {
        let (composition, _) = check(&json!({"elements": elements})).unwrap();
        let elements = composition.elements.iter();
        elements
            .map(|element| element.common().identity.clone())
            .collect()
    }

    #[test]
    fn only_the_id_or_the_content_and_start_seed_noise() {
        let text = json!({"type": "text", "text": "a", "duration": 1});
        let with = |field: &str, value: Value| {
            let mut text = text.clone();
            text[field] = value;
            identities(&[text]).remove(0)
        };
        // printf 'text\037a\0370' | sha256sum
        let plain = "#7de9398a99f505ae-1";
        assert_eq!(with("x", json!(5)), plain);
        assert_eq!(with("font_size", json!(9)), plain);
        assert_eq!(with("duration", json!(2)), plain);
        assert_ne!(with("text", json!("b")), plain);
        assert_ne!(with("time", json!(1)), plain);
        assert_eq!(with("id", json!("title")), "title");
    }

    #[test]
    fn equal_elements_differ_and_others_do_not_reseed_them() {
        let dot = json!({"type": "shape", "shape": "ellipse", "duration": 1});
        let text = json!({"type": "text", "text": "a", "duration": 1});
        let dots = identities(&[dot.clone(), dot.clone()]);
        assert_ne!(dots[0], dots[1]);
        assert_eq!(identities(&[text, dot.clone(), dot])[1..], dots);
    }

    #[test]
    fn a_file_has_the_same_noise_under_each_of_its_urls() {
        let of =
            |url: &str| identities(&[json!({"type": "image", "source_url": url, "duration": 1})]);
        assert_eq!(
            of("http://localhost:41/v1/sources/upl_1"),
            of("http://localhost:52/v1/sources/upl_2")
        );
        assert_eq!(
            of("https://example.com/a?sig=1"),
            of("https://example.com/a?sig=2")
        );
        assert_ne!(of("https://example.com/a"), of("https://example.com/b"));
    }
}
