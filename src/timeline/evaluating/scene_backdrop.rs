//! The `backdrop_blur` of a box or scene: that of a rectangle in its place.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Fill, PathData, Rgba};
use kurbo::Shape as _;

use super::drawn::of_rect;
use super::graphics::backdrop_mask;
use super::nesting::View;
use super::stack::Placed;
use crate::Timeline;
use crate::scene::{Content, Graphic, Layer};

/// The node that blurs what is below the `parts` of a box or scene.
pub(crate) fn below(
    timeline: &Timeline,
    element: &Element,
    parts: &[Placed],
    at: MediaTime,
    view: View<'_>,
) -> Option<Placed> {
    let scene = element.scene().filter(|_| element.has_backdrop())?;
    let own = timeline
        .viewed_layer(element, at, view)
        .filter(|layer| layer.size.0 > 0.0 && layer.size.1 > 0.0)?;
    // Effects, zoom and Ken Burns motions apply to the content only.
    let rectangle = Layer {
        graphic: Some(Box::new(Graphic::rectangle(Fill::Solid(Rgba::BLACK)))),
        is_clipped: false,
        decoration: own.decoration,
        distortion: own.distortion,
        transform: own.transform,
        rest: own.rest,
        detail: own.detail,
        opacity: own.opacity,
        ..Layer::plain(Content::Shape, own.size)
    };
    let mut mask = backdrop_mask(&*timeline.keyframed(element, at)?, &rectangle)?;
    if !scene.is_plain {
        align_wipe(&mut mask, parts.first()?.node.layers().next()?);
    }
    Some(Placed::of(mask, Some(element.index)))
}

/// A wipe spans a layer's shadow and overflow. This gives `mask` those of `content`, invisibly, so that both edges coincide.
fn align_wipe(mask: &mut Layer, content: &Layer) {
    let Some(decoration) = mask.decoration.as_mut().filter(|own| own.wipe.is_some()) else {
        return;
    };
    decoration.shadow = content.decoration.and_then(|whole| whole.shadow);
    if let Some(shadow) = &mut decoration.shadow {
        shadow.color = Rgba::NOTHING;
    }
    if let Some(graphic) = mask.graphic.as_mut().filter(|_| !content.is_clipped) {
        let [left, top, right, bottom] = of_rect(content.area);
        graphic.path = PathData::of(&kurbo::Rect::new(left, top, right, bottom).to_path(1.0));
        graphic.view_box = [0.0, 0.0, mask.size.0, mask.size.1];
        decoration.clips = true;
    }
}

#[cfg(test)]
mod tests {
    use framelane_composition::{Json, Limits, validate};
    use serde_json::{Value, json};

    use crate::testing::timeline;
    use crate::tests::scene_tests::{block, clip, media, scene, with};
    use crate::tests::warning_tests::check;

    fn card(fields: Value) -> Value {
        let card = json!({"type": "box", "width": 300, "height": 200, "backdrop_blur": 9});
        with(card, fields)
    }

    #[test]
    fn a_frosted_box_is_reported_only_if_isolation_defeats_it() {
        let fading = json!({"type": "box", "motion": [{"type": "fade"}]});
        let shape = json!({"fill": "red", "backdrop_blur": 9, "width": 90, "z_index": 1});
        for (element, expected) in [
            (card(json!({})), ""),
            (card(fading.clone()), ""),
            (card(json!({"background_color": "red", "clip": true})), ""),
            (block(shape), ""),
            (
                scene(fading, &[card(json!({}))]),
                "redaction_uncovered [0].[0] 0..60",
            ),
        ] {
            let footage = media("video", json!({"duration": 2}));
            check(&json!({"elements": [element, footage]}), expected);
        }
    }

    #[test]
    fn transitions_reject_or_skip_a_frosted_scene() {
        let glass = |id| card(json!({"type": "scene", "id": id, "duration": 0.5}));
        let shot = |time| media("video", json!({"time": time, "duration": 2}));
        let mut body = json!({
            "elements": [glass("a"), glass("b"), shot(0), shot(2)],
            "transitions": [{"type": "cross_dissolve", "duration": 0.5}],
        });
        let passages = timeline(&body, vec![clip()]).passages;
        assert_eq!(
            Vec::from_iter(passages.iter().map(|one| [one.from, one.to])),
            [[2, 3]]
        );
        body["transitions"][0]["from_id"] = json!("a");
        body["transitions"][0]["to_id"] = json!("b");
        let violations = validate(&Json::new(body), &Limits::default()).unwrap_err();
        assert_eq!(violations[0].path, "transitions[0].from_id");
    }
}
