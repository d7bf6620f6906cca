//! For each limit, the cheapest composition that reaches it.

use serde_json::{Value, json};

use crate::origin::Origin;

pub(super) struct Case {
    pub(super) name: &'static str,
    pub(super) limit: u64,
    pub(super) kind: Kind,
    /// The composition with that much of what is limited.
    pub(super) composition: fn(u64, &Origin) -> Value,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Also runs at the small scale.
    Quick,
    Slow,
    /// The request is padded to the limit.
    Body,
    /// Ends with the click clip.
    Long,
    /// Ends with the click clip, and must exceed the limit in bytes.
    LargeOutput,
    /// The first element's source is an upload of the limit's size.
    Upload,
    /// Cancelled after planning.
    Planned,
}

const fn case(
    name: &'static str,
    limit: u64,
    kind: Kind,
    composition: fn(u64, &Origin) -> Value,
) -> Case {
    Case {
        name,
        limit,
        kind,
        composition,
    }
}

#[rustfmt::skip]
pub(super) const CASES: &[Case] = &[
    case("body bytes", 2 << 20, Kind::Body, |_, _| long_texts(206, 10_000)),
    case("elements, shapes", 5000, Kind::Quick, |count, _| canvas(1, each(count, flash))),
    case("elements, consecutive videos", 5000, Kind::Slow, consecutive_videos),
    case("elements, 500 simultaneous videos", 5000, Kind::Slow, simultaneous_videos),
    case("elements, in scenes", 5000, Kind::Slow, |count, _| scenes(count)),
    case("characters", 10_000, Kind::Quick, |count, _| long_texts(1, count)),
    case("width", 8192, Kind::Quick, |width, _| with(one_shape(), json!({"width": width, "height": 16}))),
    case("height", 8192, Kind::Quick, |height, _| with(one_shape(), json!({"width": 16, "height": height}))),
    case("frame rate", 240, Kind::Quick, |rate, _| with(one_shape(), json!({"frame_rate": rate}))),
    case("keyframes", 10_000, Kind::Quick, |count, _| keyframes(count)),
    case("groups", 200, Kind::Quick, |count, _| groups(count)),
    case("group levels", 16, Kind::Quick, |levels, _| nested_groups(levels)),
    case("group members", 500, Kind::Quick, |count, _| one_group(count, 1)),
    case("group animations", 32, Kind::Quick, |count, _| one_group(1, count)),
    case("motions", 100, Kind::Quick, |count, origin| video_with(origin, "motion", each(count, fade))),
    case("effects", 100, Kind::Quick, |count, origin| video_with(origin, "effects", each(count, effect))),
    case("transitions", 20_000, Kind::Slow, |count, _| transitions(count)),
    case("scene levels", 8, Kind::Quick, |levels, _| nested_scenes(levels)),
    case("custom animations", 100, Kind::Quick, |count, _| custom_animations(count)),
    case("keep ranges", 2000, Kind::Slow, |count, origin| cuts("keep", count, origin)),
    case("remove ranges", 2000, Kind::Slow, |count, origin| cuts("remove", count, origin)),
    case("rounds of 100 followed cues", 1000, Kind::Slow, followed_loop),
    case("styled words", 5000, Kind::Quick, |count, _| styled_words(count)),
    case("pixels of canvas and source", 7680 * 4320, Kind::Slow, largest_frames),
    case("render pixels", 6_000_000_000_000, Kind::Planned, |pixels, _| render_pixels(pixels)),
    case("source bytes", 5 << 30, Kind::Upload, |_, origin| canvas(1, vec![video(origin, "tiny.mp4")])),
    case("output bytes", 4 << 30, Kind::LargeOutput, |_, origin| noise(origin)),
    case("seconds", 3 * 3600, Kind::Long, long_title),
];

fn each(count: u64, item: impl Fn(u64) -> Value) -> Vec<Value> {
    (0..count).map(item).collect()
}

fn with(mut object: Value, fields: Value) -> Value {
    if let (Some(object), Value::Object(fields)) = (object.as_object_mut(), fields) {
        object.extend(fields);
    }
    object
}

fn canvas(seconds: u64, elements: Vec<Value>) -> Value {
    json!({"width": 64, "height": 36, "frame_rate": 10, "duration": seconds, "elements": Value::Array(elements)})
}

fn shape(index: u64) -> Value {
    json!({"type": "shape", "shape": "ellipse", "id": format!("s{index}"), "fill": "orange", "duration": 1,
        "width": "50%", "height": "50%", "x": format!("{}%", 25 + index % 50)})
}

/// A shape in one of the ten frames of a second.
fn flash(index: u64) -> Value {
    with(
        shape(index),
        json!({"time": (index % 10) as f64 / 10.0, "duration": 0.1}),
    )
}

fn one_shape() -> Value {
    canvas(1, each(1, shape))
}

fn video(origin: &Origin, name: &str) -> Value {
    json!({"type": "video", "source_url": origin.url(name)})
}

fn video_with(origin: &Origin, field: &str, entries: Vec<Value>) -> Value {
    let mut video = video(origin, "tiny.mp4");
    video[field] = entries.into();
    canvas(1, vec![video])
}

fn fade(index: u64) -> Value {
    json!({"type": "fade", "delay": index as f64 / 1000.0, "duration": 0.2})
}

fn effect(_: u64) -> Value {
    json!({"type": "sepia", "intensity": 5})
}

/// Texts of one frame each.
fn long_texts(count: u64, characters: u64) -> Value {
    let text = |index: u64| {
        let phrase = format!("text {index} ");
        let text: String = phrase
            .chars()
            .cycle()
            .zip(0..characters)
            .map(|pair| pair.0)
            .collect();
        json!({"type": "text", "text": text, "font_size": 8, "text_fit": "none", "time": index as f64 / 10.0, "duration": 0.1})
    };
    with(
        canvas(count.div_ceil(10), each(count, text)),
        json!({"width": 640, "height": 360}),
    )
}

fn styled_words(count: u64) -> Value {
    let word = |index: u64| json!({"word": "a", "style": {"color": format!("#ff{index:04x}")}});
    let text = json!({"type": "text", "text": "a ".repeat(5000), "font_size": 8, "text_fit": "none", "duration": 1, "words": each(count, word)});
    with(canvas(1, vec![text]), json!({"width": 640, "height": 360}))
}

/// Each has audio and its own URL, and dissolves into the next.
fn consecutive_videos(count: u64, origin: &Origin) -> Value {
    let clip = |index: u64| {
        let video = video(origin, &format!("tiny.mp4?{index}"));
        with(
            video,
            json!({"time": index, "duration": 1, "in_point": (index % 1000) as f64 / 1000.0}),
        )
    };
    let transition = json!({"type": "cross_dissolve", "duration": 0.4, "audio": "crossfade"});
    with(
        canvas(count, each(count, clip)),
        json!({"transitions": [transition]}),
    )
}

/// A grid in which every clip has its own video and audio decoder. The other elements are shapes, because 5,000 clips need 59 GiB.
fn simultaneous_videos(count: u64, origin: &Origin) -> Value {
    let clip = |index: u64| {
        let tile = json!({"in_point": index as f64 / 2.0, "width": 8, "height": 8, "x": index % 25 * 8 + 4, "y": index / 25 * 8 + 4});
        with(video(origin, "long.mp4"), tile)
    };
    let element = |index| {
        if index < 500 {
            clip(index)
        } else {
            flash(index)
        }
    };
    with(
        canvas(1, each(count, element)),
        json!({"width": 200, "height": 160}),
    )
}

fn scenes(elements: u64) -> Value {
    let count = elements.div_ceil(2);
    let scenes = each(
        count,
        |index| json!({"type": "scene", "elements": [shape(index)]}),
    );
    with(
        canvas(count, scenes),
        json!({"transitions": [{"type": "cross_dissolve", "duration": 0.4}]}),
    )
}

fn nested_scenes(levels: u64) -> Value {
    let wrap = |inner, _| json!({"type": "scene", "opacity": 99, "elements": [inner]});
    canvas(1, vec![(0..levels).fold(shape(0), wrap)])
}

fn keyframes(count: u64) -> Value {
    let keyframe = |index: u64| json!({"time": index as f64 / count as f64, "value": index % 64});
    canvas(
        1,
        vec![with(
            shape(0),
            json!({"keyframes": {"x": each(count, keyframe)}}),
        )],
    )
}

fn groups(count: u64) -> Value {
    let group = |index| json!({"id": format!("g{index}"), "member_ids": [format!("s{index}")], "scale": 0.9});
    with(
        canvas(1, each(count, shape)),
        json!({"groups": each(count, group)}),
    )
}

fn nested_groups(levels: u64) -> Value {
    let group = |level| json!({"id": format!("s{}", level + 1), "member_ids": [format!("s{level}")], "rotation_degrees": 1});
    with(one_shape(), json!({"groups": each(levels, group)}))
}

fn one_group(members: u64, animations: u64) -> Value {
    let ids = each(members, |index| format!("s{index}").into());
    let group = json!({"id": "group", "member_ids": ids, "animations": each(animations, fade)});
    with(canvas(1, each(members, shape)), json!({"groups": [group]}))
}

/// Overlapping shapes, with transitions to their five successors. The short type keeps the request within its size.
fn transitions(count: u64) -> Value {
    let slide = |index: u64| with(shape(index), json!({"time": index as f64 / 10.0}));
    let transition = |index: u64| {
        let from = index / 5;
        let to = from + 1 + index % 5;
        json!({"type": "fade", "duration": 0.2, "from_id": format!("s{from}"), "to_id": format!("s{to}")})
    };
    with(
        canvas(count / 50 + 1, each(count / 5 + 6, slide)),
        json!({"transitions": each(count, transition)}),
    )
}

fn custom_animations(count: u64) -> Value {
    let list = |prefix: &str| {
        let keyframes = json!([{"time": 0, "scale": 0.99}, {"time": 1, "scale": 1}]);
        each(
            count,
            |index| json!({"name": format!("{prefix}{index}"), "keyframes": keyframes}),
        )
    };
    let user = |index| {
        with(
            shape(index),
            json!({"motion": [{"custom": format!("a{index}")}, {"custom": format!("b{index}")}]}),
        )
    };
    with(
        canvas(1, each(count, user)),
        json!({"custom_animations": {"element": list("a"), "text": list("b")}}),
    )
}

/// Every other tenth of a second.
fn cuts(field: &str, count: u64, origin: &Origin) -> Value {
    let range = |index: u64| json!({"start": (2 * index) as f64 / 10.0, "end": (2 * index + 1) as f64 / 10.0});
    let mut video = video(origin, "long.mp4");
    video[field] = each(count, range).into();
    canvas(count / 10, vec![video])
}

/// At the lowest frame rate. Only the captions are visible.
fn followed_loop(rounds: u64, origin: &Origin) -> Value {
    let clip = json!({"type": "audio", "id": "clip", "source_url": origin.url("tiny.mp4"), "out_point": 1, "loop": true,
        "duration": rounds});
    let captions = json!({"type": "text", "captions_url": origin.url("cues.srt"), "follow": "clip", "font_size": 16});
    with(
        canvas(rounds, vec![clip, captions]),
        json!({"frame_rate": 1}),
    )
}

fn largest_frames(pixels: u64, origin: &Origin) -> Value {
    let title = json!({"type": "text", "text": "8K", "font_size": 1000, "duration": 1});
    let size = json!({"width": 7680, "height": pixels.div_ceil(7680), "frame_rate": 30});
    with(canvas(1, vec![title, video(origin, "8k.mp4")]), size)
}

fn render_pixels(pixels: u64) -> Value {
    let seconds = pixels.div_ceil(5000 * 4000 * 30);
    let title = json!({"type": "text", "text": "x", "duration": seconds});
    with(
        canvas(seconds, vec![title]),
        json!({"width": 5000, "height": 4000, "frame_rate": 30}),
    )
}

/// 1080p30: `elements` until the click clip plays in the last two seconds.
fn ending_with_clicks(seconds: u64, elements: &[Value], origin: &Origin) -> Value {
    let ending = with(video(origin, "clicks.mp4"), json!({"time": seconds - 2}));
    let elements = elements
        .iter()
        .map(|element| with(element.clone(), json!({"duration": seconds - 2})));
    let size = json!({"width": 1920, "height": 1080, "frame_rate": 30});
    with(canvas(seconds, elements.chain([ending]).collect()), size)
}

/// Intra frames of noise. Equal segments are encoded once.
fn noise(origin: &Origin) -> Value {
    let image = json!({"type": "image", "source_url": origin.url("noise.png")});
    let encoding = json!({"crf": 1, "keyframe_interval": 1, "speed": "ultrafast"});
    with(
        ending_with_clicks(50, &[image], origin),
        json!({"encoding": encoding}),
    )
}

fn long_title(seconds: u64, origin: &Origin) -> Value {
    let title = json!({"type": "text", "text": "x"});
    let audio = json!({"type": "audio", "source_url": origin.url("clicks.mp4"), "loop": true});
    ending_with_clicks(seconds, &[title, audio], origin)
}
