//! Ten times the elements allocate at most twelve times as much, from validation to the last frame's scene.

use framelane_composition::{Json, Limits, TextStyle, validate};
use framelane_timeline::{
    FakeMeasure, FrameTable, MediaInfo, Resolver, Source, TextBlock, VideoInfo, YuvColor,
    layout_warnings,
};
use framelane_types::{Digest, FrameIndex};
use serde_json::{Value, json};

const FEW: u32 = 200;
const MANY: u32 = 2000;
const BOUND: u64 = 12;
const PHOTO: &str = "http://a.example/photo.jpg";

struct OneLine;

impl FakeMeasure for OneLine {
    fn block(&self, style: &TextStyle, _: f64) -> TextBlock {
        TextBlock {
            digest: Digest([0; 32]),
            height: style.font_size,
            ink: [0.0, 0.0, 5.0 * style.font_size, style.font_size],
            units: 5,
        }
    }
}

fn photo() -> Source {
    let video = VideoInfo {
        track: 0,
        codec: "jpeg".into(),
        width: 640,
        height: 360,
        coded_width: 640,
        coded_height: 360,
        rotation: 0,
        mirrored: false,
        plain: true,
        color: YuvColor::OUTPUT,
        frames: FrameTable::constant(1, 1, 1),
    };
    Source {
        digest: Digest([1; 32]),
        info: MediaInfo {
            container: "jpeg".into(),
            video: Some(video),
            ..MediaInfo::of_table()
        },
    }
}

fn slides(count: u32) -> Vec<Value> {
    let slide = |n| json!({"type": "image", "source_url": PHOTO, "time": f64::from(n) * 0.4, "duration": 0.4});
    (0..count).map(slide).collect()
}

fn chat(count: u32) -> Vec<Value> {
    let message =
        |n| json!({"type": "text", "text": "Hello", "font_size": 60, "time": f64::from(n) / 10.0});
    let messages = Vec::from_iter((0..count).map(message));
    vec![
        json!({"type": "box", "width": "100%", "max_height": "100%", "flex_direction": "column", "justify_content": "end",
            "clip": true, "reflow": 0.3, "duration": count / 10, "elements": messages}),
    ]
}

fn filters(count: u32) -> Vec<Value> {
    let mut elements = slides(2);
    for n in 0..count / 2 {
        let x = 300 + n % 40;
        elements.extend([
            json!({"type": "image", "source_url": PHOTO, "z_index": 1, "x": x, "width": 40, "height": 30, "duration": 0.4}),
            json!({"type": "shape", "shape": "rectangle", "backdrop_blur": 2, "z_index": 2, "x": x, "width": 40, "height": 30,
                "duration": 0.4}),
        ]);
    }
    elements
}

/// The number of allocations, their bytes, and their peak.
fn allocations(elements: &[Value]) -> [u64; 3] {
    let transitions = json!([{"type": "cross_dissolve", "duration": 0.2}]);
    let body = json!({"width": 640, "height": 360, "frame_rate": 10, "transitions": transitions, "elements": elements});
    let json = Json::parse(body.to_string().as_bytes()).unwrap();
    let info = allocation_counter::measure(|| {
        let limits = Limits::default();
        let (composition, _) = validate(&json, &limits).unwrap();
        layout_warnings(&composition, &OneLine);
        let resolver = Resolver {
            sources: composition.source_urls().iter().map(|_| photo()).collect(),
            composition,
            speech: &[],
            measure: &OneLine,
            limits: &limits,
        };
        let timeline = resolver
            .resolve_checked(|_| framelane_timeline::Inspected::opaque(true))
            .unwrap()
            .timeline;
        for frame in 0..timeline.frames {
            timeline.evaluate(FrameIndex(frame));
        }
    });
    [info.count_total, info.bytes_total, info.bytes_max]
}

#[test]
fn allocations_grow_with_the_elements() {
    type Design = fn(u32) -> Vec<Value>;
    let designs: [(&str, Design); 3] = [("slides", slides), ("chat", chat), ("filters", filters)];
    for (name, design) in designs {
        let few = allocations(&design(FEW));
        let many = allocations(&design(MANY));
        let is_linear = few.iter().zip(many).all(|(few, many)| many <= BOUND * few);
        assert!(is_linear, "{name}: {few:?}, then {many:?}");
    }
}
