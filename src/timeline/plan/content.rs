//! Digests of what a segment shows and what the audio mix plays: the basis of the segment cache's keys.
//!
//! A worker writes the plan, so the digests inside it are not trusted: the node checks those of sources when it accepts the
//! plan, fonts count by their objects, and texts by their style.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{ElementKind, TextStyle};
use framelane_types::{Digest, FrameRange};
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use shaders::catalogue::{Mixing, Moment};

use super::{MixChunk, Plan};
use crate::scene::{Change, Content, Node};
use crate::{MixClip, MixPlan, TextBlock, Timeline};

/// Most character poses that are evaluated for one segment's digest, about 0.4 s of CPU time. Servers compute digests, so
/// a costlier segment is not cached.
pub(super) const MAX_CHARACTER_POSES: u64 = 250_000;

/// The identity of a segment or a mix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ContentDigest {
    /// Equal for equal frames or samples and equal settings, in any composition and at any position.
    pub content: Digest,
    /// Its position and element indices, which only warnings refer to.
    pub context: Digest,
}

/// Computes the content digests of one plan.
#[derive(Debug)]
pub struct ContentHasher {
    plan: Plan,
    /// Each source's bytes and probe, and the Han forms of an SVG.
    sources: Vec<Digest>,
    /// Each text's style and font file, by the name that scenes use.
    texts: BTreeMap<Digest, Digest>,
    people_model: Option<Digest>,
}

impl ContentHasher {
    /// `None`: the plan is inconsistent, and nothing of it is to be cached.
    pub fn new(mut plan: Plan) -> Option<Self> {
        plan.timeline.index_spans();
        let timeline = &plan.timeline;
        if plan.sources.len() != timeline.sources.len() {
            return None;
        }
        let texts = styled_texts(timeline).map(|(style, lines)| {
            let font = plan
                .fonts
                .iter()
                .rfind(|font| style.font_url.as_ref() == Some(&font.url));
            let style = TextStyle {
                font_url: None,
                ..style.without_origin()
            };
            let bytes = encoded(&(style, font.map(|font| font.object.sha256)))?;
            // Evaluating a frame allocates for each unit.
            (lines.units <= bytes.len())
                .then(|| (lines.digest, Digest(Sha256::digest(bytes).into())))
        });
        let han_forms = timeline.composition.han_forms();
        let sources = timeline.sources.iter().map(|source| {
            let han_forms = han_forms.filter(|_| source.info.is_vector());
            digest(&(source, han_forms))
        });
        Some(Self {
            sources: sources.collect::<Option<_>>()?,
            texts: texts.collect::<Option<_>>()?,
            people_model: None,
            plan,
        })
    }

    /// The same on a node with this model for `remove_background`. Only the segments that use it depend on it.
    #[must_use]
    pub fn with_people_model(self, people_model: Option<Digest>) -> Self {
        Self {
            people_model,
            ..self
        }
    }

    /// The plan.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// The identity of `frames`. `settings` is whatever else decides their bytes.
    /// Gives up as soon as `is_wanted` returns false.
    pub fn segment(
        &self,
        frames: FrameRange,
        settings: &impl Serialize,
        is_wanted: impl Fn() -> bool,
    ) -> Option<ContentDigest> {
        let timeline = &self.plan.timeline;
        if timeline.character_poses(frames) > MAX_CHARACTER_POSES {
            return None;
        }
        let mut content = Sha256::new_with_prefix(encoded(&("segment", settings))?);
        let mut context = Sha256::new_with_prefix(encoded(&frames)?);
        let mut inputs = BTreeSet::new();
        for frame in frames.iter() {
            if !is_wanted() {
                return None;
            }
            let mut evaluated = timeline.evaluate(frame);
            for node in &mut evaluated.scene.nodes {
                if let Node::Change(transition) = node {
                    content.update(take_seed(transition)?);
                }
            }
            let layers = evaluated.all_layers();
            let elements: Vec<_> = layers.iter().map(|(_, element)| *element).collect();
            for (layer, element) in layers {
                if layer.removes_background {
                    content.update(encoded(&self.people_model)?);
                }
                inputs.insert(match layer.content {
                    // The scene holds all of it.
                    Content::Shape | Content::Scene { .. } => continue,
                    Content::Text { text } => (text, *self.texts.get(&text)?),
                    Content::Video { source, .. } | Content::Still { source, .. } => {
                        let (index, _) = element.map_or(timeline.background_source(), |index| {
                            timeline.source_of(index)
                        })?;
                        (source, *self.sources.get(index)?)
                    }
                });
            }
            content.update(encoded(&evaluated.scene)?);
            context.update(encoded(&elements)?);
        }
        content.update(encoded(&inputs)?);
        Some(ContentDigest {
            content: Digest(content.finalize().into()),
            context: Digest(context.finalize().into()),
        })
    }

    /// The identity of a chunk of the audio mix.
    pub fn mix_chunk(&self, mut chunk: MixChunk, settings: &impl Serialize) -> Option<Digest> {
        let clips = self.by_content(std::mem::take(&mut chunk.clips))?;
        digest(&("audio_mix", settings, chunk, clips))
    }

    /// Clips with the digests of their sources instead of the indices.
    fn by_content(&self, clips: Vec<MixClip>) -> Option<Vec<(Digest, MixClip)>> {
        let sources = &self.plan.timeline.sources;
        clips
            .into_iter()
            .map(|clip| {
                Some((
                    sources.get(clip.source)?.digest,
                    MixClip { source: 0, ..clip },
                ))
            })
            .collect()
    }

    /// The identity of the audio mix.
    pub fn audio(&self, settings: &impl Serialize) -> Option<ContentDigest> {
        let MixPlan {
            samples,
            clips,
            codec,
            kbps,
            loudness,
        } = self.plan.timeline.mix()?;
        let clips = self.by_content(clips)?;
        let settings = (
            settings,
            self.plan.copied_audio().is_some(),
            self.plan.parallel_audio,
            self.plan.timeline.audio_window(),
        );
        Some(ContentDigest {
            content: digest(&("audio", settings, samples, clips, codec, kbps, loudness))?,
            context: digest(&self.plan.timeline.heard_elements())?,
        })
    }
}

/// Every text and caption with its measured lines.
pub(super) fn styled_texts(timeline: &Timeline) -> impl Iterator<Item = (&TextStyle, &TextBlock)> {
    let elements = timeline.composition.elements.iter().zip(&timeline.texts);
    let titles = elements.filter_map(|(element, lines)| match &element.kind {
        ElementKind::Text(text) => Some((&text.style, lines.as_ref()?)),
        _ => None,
    });
    let cues = timeline.captions.iter().map(|cue| (&cue.style, &cue.lines));
    titles.chain(cues)
}

/// Replaces a transition's seed, which derives from IDs or URLs, by its effect: only some filters use it.
fn take_seed(transition: &mut Change) -> Option<Vec<u8>> {
    let moment = moment(transition);
    transition.clock.seed = 0;
    let Some(Mixing::Filter(filter)) = transition.transition.mixing else {
        return Some(Vec::new());
    };
    encoded(&filter(&moment))
}

pub(super) fn moment(transition: &Change) -> Moment {
    let part = transition.part;
    Moment {
        progress: transition.progress,
        speed: transition.speed,
        edges: [part.x, part.y, part.x + part.width, part.y + part.height],
        clock: transition.clock,
        duration: transition.duration,
    }
}

pub(super) fn encoded(value: &impl Serialize) -> Option<Vec<u8>> {
    bincode::serde::encode_to_vec(value, bincode::config::standard()).ok()
}

fn digest(value: &impl Serialize) -> Option<Digest> {
    Some(Digest(Sha256::digest(encoded(value)?).into()))
}

#[cfg(test)]
mod tests {
    use framelane_types::{ObjectKey, ObjectRef};
    use serde_json::{Value, json};

    use super::*;
    use crate::MediaInfo;
    use crate::plan::Reuse;
    use crate::testing::{frames, picture, timeline, video, with_sound};

    /// Three seconds: a title in the first, and a transition in the second.
    fn body(url: &str, transition: &str) -> Value {
        json!({"transitions": [{"type": transition, "duration": 0.5}], "elements": [
            {"type": "text", "text": "Title", "duration": 1},
            {"type": "video", "source_url": url, "out_point": 1.5},
            {"type": "video", "source_url": url, "time": 1.5, "in_point": 3, "out_point": 4.5},
        ]})
    }

    fn plan(body: &Value) -> Plan {
        plan_of(body, with_sound(video(16, 9, frames(0, 30, 300)), 10))
    }

    fn plan_of(body: &Value, source: MediaInfo) -> Plan {
        let timeline = timeline(body, vec![source]);
        let object = ObjectRef {
            key: ObjectKey(String::new()),
            sha256: timeline.sources[0].digest,
            size: 1,
        };
        Plan {
            timeline,
            sources: vec![object],
            fonts: Vec::new(),
            segments: Vec::new(),
            encoder_threads: 0,
            parallel_audio: false,
            reuse: Reuse::default(),
        }
    }

    /// Which seconds differ; 3 is the audio.
    fn changed(before: &Value, after: &Value) -> Vec<u64> {
        let hashers = [before, after].map(|body| ContentHasher::new(plan(body)).unwrap());
        let key = |hasher: &ContentHasher, part: u64| match part {
            3 => hasher.audio(&()).unwrap().content,
            _ => {
                hasher
                    .segment(
                        FrameRange::new(part * 30, part * 30 + 30).unwrap(),
                        &(),
                        || true,
                    )
                    .unwrap()
                    .content
            }
        };
        (0..4)
            .filter(|part| key(&hashers[0], *part) != key(&hashers[1], *part))
            .collect()
    }

    #[test]
    fn an_edit_changes_only_the_keys_of_what_it_touches() {
        let before = body("https://example.com/a", "cross_dissolve");
        // The test's text engine gives every text the same digest, as a hostile worker could.
        for (element, field, value, expected) in [
            (0, "text", json!("Other"), vec![0]),
            (0, "overflow_wrap", json!("anywhere"), vec![0]),
            (0, "marquee", json!({"speed": 50}), vec![0]),
            (2, "contrast", json!(10), vec![1, 2]),
            (2, "volume", json!(50), vec![3]),
            (1, "name", json!("Intro"), vec![]),
        ] {
            let mut after = before.clone();
            after["elements"][element][field] = value;
            assert_eq!(changed(&before, &after), expected, "{field}");
        }
    }

    #[test]
    fn a_redaction_changes_the_keys_of_its_frames() {
        let plain = body("https://example.com/a", "cross_dissolve");
        let mut before = plain.clone();
        before["elements"][2]["redact"] =
            json!([{"x": "0%", "y": "0%", "width": "50%", "height": "50%", "start": 3.5}]);
        assert_eq!(changed(&plain, &before), [2]);
        let moves = json!({"x": [{"time": 4, "value": "0%"}, {"time": 5, "value": "9%"}]});
        for (field, value, expected) in [
            ("width", json!("51%"), vec![2]),
            ("style", json!("blur"), vec![2]),
            ("keyframes", moves, vec![2]),
            ("start", json!(3.4), vec![1]),
            ("end", json!(9), vec![]),
        ] {
            let mut after = before.clone();
            after["elements"][2]["redact"][0][field] = value;
            assert_eq!(changed(&before, &after), expected, "{field}");
        }
    }

    #[test]
    fn a_boundary_between_spans_changes_the_key() {
        let [before, after] = [["a", "aa"], ["aa", "a"]].map(|[plain, bold]| {
            let mut body = body("https://example.com/a", "cross_dissolve");
            body["elements"][0]["text"] = Value::Null;
            body["elements"][0]["spans"] =
                json!([{"text": plain}, {"text": bold, "style": {"bold": true}}]);
            body
        });
        assert_eq!(changed(&before, &after), [0]);
    }

    #[test]
    fn graphics_change_the_keys_of_their_frames() {
        let mut before = body("https://example.com/a", "cross_dissolve");
        let shape =
            json!({"type": "shape", "path": "M0 0H9V9", "stroke": "red", "time": 1, "duration": 2});
        before["elements"].as_array_mut().unwrap().push(shape);
        let blue = json!([{"time": 0, "value": "blue"}]);
        let trim = json!([{"time": 2, "end": 1}, {"time": 3, "end": 0}]);
        for (element, field, value, expected) in [
            (3, "path", json!("M0 0V9H9"), vec![1, 2]),
            (3, "keyframes", json!({"fill": blue}), vec![1, 2]),
            (3, "trim_keyframes", trim, vec![2]),
            (0, "keyframes", json!({"text_color": blue}), vec![0]),
            (0, "counter", json!({"to_value": 9}), vec![0]),
            (1, "mask_shape", json!("star"), vec![0, 1]),
        ] {
            let mut after = before.clone();
            after["elements"][element][field] = value;
            assert_eq!(changed(&before, &after), expected, "{field}");
        }
        let mut after = before.clone();
        after["background_gradient"] = json!("linear-gradient(red, blue)");
        assert_eq!(changed(&before, &after), [0, 1, 2]);
    }

    #[test]
    fn a_hold_a_frosted_box_and_a_slide_change_the_keys_of_their_frames() {
        let before = json!({"duration": 3, "elements": [
            {"type": "video", "source_url": "https://example.com/a", "out_point": 2, "hold": false},
            {"type": "box", "duration": 1.5, "width": 90, "height": 90, "backdrop_blur": 4,
                "motion": [{"type": "slide_up", "distance": 9}]},
        ]});
        for (pointer, value, expected) in [
            ("/elements/0/hold", json!(true), vec![2]),
            ("/elements/1/backdrop_blur", json!(5), vec![0, 1]),
            ("/elements/1/motion/0/distance", json!(10), vec![0]),
        ] {
            let mut after = before.clone();
            *after.pointer_mut(pointer).unwrap() = value;
            assert_eq!(changed(&before, &after), expected, "{pointer}");
        }
    }

    #[test]
    fn a_path_changes_the_keys_of_its_followers() {
        let mut before = body("https://example.com/a", "cross_dissolve");
        let line = |y| json!([{"x": 0, "y": 0}, {"x": 9, "y": y}]);
        before["transitions"] = json!([]);
        before["elements"][0]["offset_path"] = json!("line");
        before["elements"].as_array_mut().unwrap().extend([
            json!({"type": "shape", "id": "line", "points": line(1), "time": 2, "duration": 1}),
            json!({"type": "shape", "qr": "a", "time": 1, "duration": 1}),
        ]);
        for (element, field, value, expected) in [
            (0, "offset_distance", json!(50), vec![0]),
            (0, "offset_rotate", json!("auto"), vec![0]),
            (3, "points", line(2), vec![0, 2]),
            (4, "qr", json!("b"), vec![1]),
        ] {
            let mut after = before.clone();
            after["elements"][element][field] = value;
            assert_eq!(changed(&before, &after), expected, "{field}");
        }
    }

    #[test]
    fn the_locale_changes_only_the_keys_of_localized_counters() {
        for (localized, expected) in [(true, vec![0]), (false, vec![])] {
            let mut before = body("https://example.com/a", "cross_dissolve");
            before["elements"][0]["counter"] = json!({"to_value": 9000, "localized": localized});
            let mut after = before.clone();
            after["locale"] = json!("de-DE");
            assert_eq!(changed(&before, &after), expected);
        }
    }

    #[test]
    fn the_han_forms_of_a_locale_change_the_keys_of_texts() {
        let before = body("https://example.com/a", "cross_dissolve");
        let mut after = before.clone();
        after["locale"] = json!("ja-JP");
        assert_eq!(changed(&before, &after), [0]);
    }

    #[test]
    fn the_han_forms_of_a_locale_change_the_key_of_an_svg_but_not_of_a_photo() {
        for (container, is_changed) in [("svg", true), ("png", false)] {
            let [english, japanese] = ["en", "ja"].map(|locale| {
                let body = json!({"locale": locale, "duration": 1, "background_image_url": "https://example.com/a"});
                let mut image = picture(16, 9);
                image.container = container.into();
                let hasher = ContentHasher::new(plan_of(&body, image)).unwrap();
                let frames = FrameRange::new(0, 1).unwrap();
                hasher.segment(frames, &(), || true).unwrap().content
            });
            assert_eq!(english != japanese, is_changed, "{container}");
        }
    }

    #[test]
    fn the_audio_key_covers_gain_keyframes_ducking_and_loudness() {
        let clip =
            |id: &str| json!({"type": "audio", "id": id, "source_url": "https://example.com/a"});
        let before = json!({"encoding": {"loudness": -16}, "elements": [{
            "type": "audio", "source_url": "https://example.com/a", "muted": false, "gain_db": 3,
            "denoise": 50, "audio_channel": "left",
            "duck": {"under": ["a"], "db": 12, "attack": 0.1, "release": 0.5},
            "keyframes": {"volume": [{"time": 0, "value": 0}, {"time": 1, "value": 50, "easing": "linear"}]},
        }, clip("a"), clip("b")]});
        for (pointer, value) in [
            ("/encoding/loudness", json!(-14)),
            ("/elements/0/muted", json!(true)),
            ("/elements/0/gain_db", json!(4)),
            ("/elements/0/denoise", json!(60)),
            ("/elements/0/audio_channel", json!("mono")),
            ("/elements/0/duck/under/0", json!("b")),
            ("/elements/0/duck/db", json!(6)),
            ("/elements/0/duck/attack", json!(1)),
            ("/elements/0/duck/release", json!(1)),
            ("/elements/0/keyframes/volume/1/time", json!(2)),
            ("/elements/0/keyframes/volume/1/value", json!(60)),
            ("/elements/0/keyframes/volume/1/easing", json!("hold")),
        ] {
            let mut after = before.clone();
            *after.pointer_mut(pointer).unwrap() = value;
            assert_eq!(changed(&before, &after), [3], "{pointer}");
        }
    }

    #[test]
    fn a_url_counts_only_where_it_seeds_noise() {
        for (transition, expected) in [
            ("cross_dissolve", vec![]),
            ("swirl", vec![]),
            ("crosshatch", vec![1]),
        ] {
            let [a, b] =
                ["https://example.com/a", "https://example.com/b"].map(|url| body(url, transition));
            assert_eq!(changed(&a, &b), expected, "{transition}");
        }
    }

    #[test]
    fn a_mask_changes_the_keys_of_its_elements_frames() {
        let before = json!({"elements": [
            {"type": "video", "source_url": "https://example.com/a", "duration": 2, "mask": "m"},
            {"type": "text", "id": "m", "text": "Mask", "time": 1, "duration": 2},
        ]});
        for (element, field, value, expected) in [
            (0, "mask", Value::Null, vec![0, 1, 2]),
            (0, "mask_mode", json!("luminance"), vec![1]),
            (0, "mask_mode", json!("alpha_inverted"), vec![0, 1]),
            (1, "text", json!("Other"), vec![1]),
            (1, "z_index", json!(-5), vec![]),
        ] {
            let mut after = before.clone();
            after["elements"][element][field] = value;
            assert_eq!(changed(&before, &after), expected, "{field}");
        }
    }

    #[test]
    fn hashing_is_bounded_and_stops_on_request() {
        let mut body = body("https://example.com/a", "cross_dissolve");
        body["elements"][0]["motion"] =
            json!(vec![json!({"type": "fade", "scope": "character"}); 30]);
        let mut plan = plan(&body);
        plan.timeline.texts[0].as_mut().unwrap().units = 10_000;
        let hasher = ContentHasher {
            plan,
            ..ContentHasher::new(self::plan(&body)).unwrap()
        };
        let frames_hashed = |start, limit| {
            let asked = std::cell::Cell::new(0);
            let frames = FrameRange::new(start, start + 30).unwrap();
            let digest = hasher.segment(frames, &(), || asked.replace(asked.get() + 1) < limit);
            (digest.is_some(), asked.get().min(limit))
        };
        assert_eq!(frames_hashed(0, 30), (false, 0), "300,000 poses a frame");
        assert_eq!(frames_hashed(60, 30), (true, 30));
        assert_eq!(frames_hashed(60, 5), (false, 5));
    }
}
