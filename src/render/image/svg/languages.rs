//! The forms of the Han characters in an SVG's texts.

use framelane_composition::{HanContext, HanForms};
use resvg::usvg::roxmltree::{Document, NS_XML_URI, Node};

use crate::text::variation_of;

const VARIATIONS: &str = "font-variation-settings";

pub(super) struct Languages {
    context: HanContext,
    /// Whether the SVG sets font variations, which a text's own would hide.
    has_variations: bool,
}

impl Languages {
    /// `stated` are the forms of the composition's locale.
    pub(super) fn of(document: &Document<'_>, stated: Option<HanForms>) -> Self {
        let mut texts = Vec::new();
        let mut nodes = document.descendants();
        while let Some(text) = nodes.find(|node| node.has_tag_name("text")) {
            texts.push(content(text));
            // Texts within it would be read once for each level.
            nodes
                .by_ref()
                .take(text.descendants().count() - 1)
                .for_each(drop);
        }
        let declared = language(document.root_element()).and_then(HanForms::of_tag);
        Self {
            context: HanContext::new(&texts, declared.or(stated)),
            has_variations: !texts.is_empty() && document.input_text().contains(VARIATIONS),
        }
    }

    /// The forms of the texts without an [attribute](Self::attribute).
    pub(super) fn usual_forms(&self) -> Option<HanForms> {
        self.context.usual_forms()
    }

    /// The attribute that gives a `<text>` other than the usual forms.
    pub(super) fn attribute(&self, node: Node<'_, '_>) -> Option<(&'static str, String)> {
        if self.has_variations || !is_text(node) {
            return None;
        }
        let text = content(node);
        // The root's language is in the context.
        let mut inner = node
            .ancestors()
            .filter(|one| one.parent_element().is_some());
        let forms = match inner.find_map(language).and_then(HanForms::of_tag) {
            Some(own) => HanForms::of_text(&text, Some(own)),
            None => self.context.forms_of(&text),
        };
        let unusual = forms.filter(|forms| Some(*forms) != self.usual_forms())?;
        Some((VARIATIONS, variation_of(unusual)))
    }
}

/// Whether it is a `<text>` outside any other. SVG draws no nested one.
fn is_text(node: Node<'_, '_>) -> bool {
    node.has_tag_name("text") && !node.ancestors().skip(1).any(|one| one.has_tag_name("text"))
}

fn content(text: Node<'_, '_>) -> String {
    let parts = text.descendants().filter(Node::is_text);
    parts.filter_map(|part| part.text()).collect()
}

fn language<'a>(node: Node<'a, '_>) -> Option<&'a str> {
    node.attribute((NS_XML_URI, "lang"))
        .or(node.attribute("lang"))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use framelane_composition::{Json, Limits, validate};
    use framelane_timeline::{Source, Timeline};
    use framelane_types::{Digest, FrameIndex};
    use serde_json::json;

    use crate::image::probe_image;
    use crate::text::{FontPlaces, Library, TextEngine};
    use crate::{RenderError, Stage};

    /// The pixels of an SVG with this `content`, in a composition with this `locale`.
    fn drawn(engine: &Arc<TextEngine>, locale: Option<&str>, content: &str) -> Vec<u8> {
        let file = tempfile::NamedTempFile::new().unwrap();
        let svg = format!(
            "<svg xmlns='http://www.w3.org/2000/svg' width='400' height='100' font-size='40'>{content}</svg>"
        );
        std::fs::write(file.path(), svg).unwrap();
        let body = json!({"width": 400, "height": 100, "locale": locale, "elements": [
            {"type": "image", "source_url": "https://example.com/a.svg", "duration": 1}]});
        let limits = Limits::default();
        let json = Json::parse(body.to_string().as_bytes()).unwrap();
        let (composition, _) = validate(&json, &limits).unwrap();
        let source = Source {
            digest: Digest([1; 32]),
            info: probe_image(file.path(), 1 << 20, engine).unwrap(),
        };
        let (timeline, _) =
            Timeline::resolve(composition, vec![source], &[], engine.as_ref(), &limits).unwrap();
        let files = [file.path().to_owned()];
        let mut stage = Stage::new(Arc::clone(engine), &timeline, &files, 1 << 20);
        let scene = timeline.evaluate(FrameIndex(0)).scene;
        let layer = scene.layers().next().unwrap();
        let no_video = |_| Err(RenderError::Picture(String::new()));
        let picture = stage.picture(&scene, layer, no_video).unwrap();
        picture.frame.planes[0].data.to_vec()
    }

    /// The twin names the regional font of each line.
    #[test]
    fn text_has_the_forms_of_its_sentence_its_language_or_the_locale() {
        let library = Library::find(&FontPlaces::new(None), &Library::default());
        let engine = Arc::new(TextEngine::with(&library.into()));
        let svg = |lines: [&str; 2], attributes: [String; 2]| {
            let [first, second] = lines;
            let [upper, lower] = attributes;
            format!("<text y='40' {upper}>{first}</text><text y='90' {lower}>{second}</text>")
        };
        for (locale, attribute, lines, regions) in [
            (None, "", ["写真直骨", "直骨"], ["SC", "SC"]),
            (Some("ja"), "", ["写真直骨", "直骨"], ["JP", "JP"]),
            (Some("zh-TW"), "", ["の直骨", "直骨"], ["TC", "TC"]),
            (Some("zh-TW"), "", ["直骨を見る", "直骨"], ["JP", "TC"]),
            (None, "", ["直骨を見る", "直骨"], ["JP", "JP"]),
            (None, "", ["直骨を見る", "直骨汤"], ["JP", "SC"]),
            (
                Some("ja"),
                "xml:lang='zh-TW'",
                ["直骨", "直骨"],
                ["TC", "JP"],
            ),
            (None, "lang='ja'", ["直骨", "直骨"], ["JP", "SC"]),
        ] {
            let own = svg(lines, [attribute.to_owned(), String::new()]);
            let families = regions.map(|region| format!("font-family='Noto Sans CJK {region}'"));
            let is_equal =
                drawn(&engine, locale, &own) == drawn(&engine, None, &svg(lines, families));
            assert!(is_equal, "{own} in {locale:?}");
        }
        let lines = svg(["直骨"; 2], Default::default());
        assert!(drawn(&engine, Some("ja"), &lines) != drawn(&engine, None, &lines));
    }
}
