//! Random compositions of all that pictures can do: whatever validates is drawn, and the GPU draws what the reference does.
//!
//! `FRAMELANE_CASES` sets how many there are.

use std::collections::{BTreeMap, BTreeSet};

use framelane::composition::capabilities;
use framelane::render::planar::PlanarCompositor;
use framelane::render::{Compositor, Graph, Picture, PixelRect, reference};
use framelane::scene::Scene;
use serde_json::{Map, Value, json};
use shaders::cpu::simd::with_baseline;

use crate::support::backends::each_backend;
use crate::support::footage::samples;
use crate::support::golden::{Pixels, drawn, staged_at};

/// Compositions where nothing else is asked for.
const CASES: usize = 150;
/// Mean difference of all channels in codes: contrast, levels and cells turn one code into many.
const DISTANCE: f64 = 1.0;

/// Numbers without order, the same on every run.
pub(crate) struct Dice {
    state: u64,
    /// How often each list was asked: every name of a list has its turn.
    turns: BTreeMap<&'static str, usize>,
    seen: BTreeSet<String>,
}

impl Dice {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            state: seed,
            turns: BTreeMap::new(),
            seen: BTreeSet::new(),
        }
    }

    fn roll(&mut self) -> f64 {
        self.state ^= self.state << 13;
        self.state ^= self.state >> 7;
        self.state ^= self.state << 17;
        f64::from(u32::try_from(self.state >> 32).unwrap()) / f64::from(u32::MAX)
    }

    pub(crate) fn between(&mut self, least: f64, most: f64) -> f64 {
        ((least + (most - least) * self.roll()) * 100.0).round() / 100.0
    }

    /// A whole number from 0 on.
    pub(crate) fn below(&mut self, end: u32) -> u32 {
        let word = u32::try_from(self.state >> 32).unwrap();
        self.roll();
        word % end
    }

    pub(crate) fn chance(&mut self, share: f64) -> bool {
        self.roll() < share
    }

    pub(crate) fn next(&mut self, list: &'static str, names: &[&str]) -> Value {
        let turn = self.turns.entry(list).or_default();
        let name = names[*turn % names.len()];
        *turn += 1;
        self.seen.insert(format!("{list} {name}"));
        json!(name)
    }

    fn color(&mut self) -> Value {
        let word = self.state;
        self.roll();
        json!(format!(
            "#{:08x}",
            u32::try_from(word & 0xffff_ffff).unwrap()
        ))
    }

    /// Each of `fields` with a chance of one in three.
    fn some(&mut self, fields: &[(&str, f64, f64)], into: &mut Map<String, Value>) {
        for (name, least, most) in fields {
            if self.chance(0.33) {
                into.insert((*name).to_owned(), json!(self.between(*least, *most)));
            }
        }
    }

    fn visual(&mut self, is_text: bool) -> Map<String, Value> {
        let mut element = Map::new();
        let numbers = [
            ("x", -20.0, 110.0),
            ("y", -10.0, 60.0),
            ("width", 1.0, 120.0),
            ("height", 1.0, 70.0),
            ("x_rotation", -80.0, 80.0),
            ("y_rotation", -80.0, 80.0),
            ("z_rotation", -180.0, 180.0),
            ("x_scale", 0.1, 2.0),
            ("y_scale", 0.1, 2.0),
            ("opacity", 10.0, 100.0),
            ("border_radius", 0.0, 20.0),
            ("border_width", 0.0, 10.0),
            ("shadow_blur", 0.0, 20.0),
            ("shadow_x", -9.0, 9.0),
            ("shadow_y", -9.0, 9.0),
        ];
        self.some(&numbers, &mut element);
        for name in ["x_scale", "y_scale"] {
            if let Some(scale) = element.get(name).and_then(Value::as_f64) {
                element.insert(name.into(), json!(format!("{}%", (scale * 100.0).round())));
            }
        }
        for name in ["flip_horizontal", "flip_vertical", "clip"] {
            element.insert(name.into(), json!(self.chance(0.2)));
        }
        for name in ["color_overlay", "border_color", "shadow_color"] {
            if self.chance(0.2) {
                element.insert(name.into(), self.color());
            }
        }
        if self.chance(0.5) {
            let names = capabilities().blend_modes.supported;
            element.insert("blend_mode".into(), self.next("blend_mode", &names));
        }
        if self.chance(0.6) {
            let names = capabilities().motions.supported;
            let kind = self.next("motion", &names);
            let easings = ["linear", "ease_in", "ease_out", "ease_in_out"];
            let mut motion = json!({
                "type": kind, "time": self.between(0.0, 0.5), "duration": self.between(0.2, 1.5),
                "easing": self.next("easing", &easings), "loop": self.chance(0.2),
            });
            let row = shaders::catalogue::MOTIONS
                .iter()
                .find(|row| kind == row.name)
                .unwrap();
            if is_text && row.moves_characters && self.chance(0.6) {
                motion["scope"] = json!("character");
                motion["reversed"] = json!(self.chance(0.5) && row.leaves(true));
            } else if row.leaves(false) {
                motion["reversed"] = json!(self.chance(0.5));
            }
            element.insert("motion".into(), json!([motion]));
        }
        element
    }

    fn picture(&mut self, id: usize) -> Value {
        let mut element = self.visual(false);
        let numbers = [
            ("crop_top", 0.0, 0.45),
            ("crop_left", 0.0, 0.45),
            ("exposure", -100.0, 100.0),
            ("brightness", -100.0, 100.0),
            ("contrast", -100.0, 70.0),
            ("saturation", -100.0, 100.0),
            ("hue_rotate", -180.0, 180.0),
            ("sharpness", 0.0, 100.0),
            ("blur", 0.0, 100.0),
            ("noise", 0.0, 100.0),
            ("vignette", 0.0, 100.0),
            ("lut_intensity", 0.0, 100.0),
        ];
        self.some(&numbers, &mut element);
        if self.chance(0.2) {
            let tables = ["swap.cube", "dark.cube"];
            let name = self.next("lut", &tables);
            let url = format!("http://media.test/{}", name.as_str().unwrap());
            element.insert("lut_url".into(), json!(url));
        }
        if self.chance(0.6) {
            let names = capabilities().effects.supported;
            let effect = json!({ "type": self.next("effect", &names), "intensity": self.between(0.0, 100.0) });
            element.insert("effects".into(), json!([effect]));
        }
        element.insert(
            "fit".into(),
            self.next("fit", &["cover", "contain", "fill"]),
        );
        element.insert("id".into(), json!(format!("e{id}")));
        element.insert("duration".into(), json!(1));
        if self.chance(0.3) {
            element.insert("type".into(), json!("video"));
            element.insert("source_url".into(), json!("http://media.test/bars.mp4"));
            element.insert("volume".into(), json!(0));
            element.insert("speed".into(), json!(self.between(0.25, 4.0)));
            element.insert("loop".into(), json!(self.chance(0.3)));
        } else {
            let names = ["ramp", "quad", "disc", "odd"];
            let name = self.next("picture", &names);
            let url = format!("http://media.test/{}.png", name.as_str().unwrap());
            element.insert("type".into(), json!("image"));
            element.insert("source_url".into(), json!(url));
        }
        Value::Object(element)
    }

    fn text(&mut self) -> Value {
        let mut element = self.visual(true);
        let numbers = [
            ("font_size", 4.0, 60.0),
            ("leading", 0.5, 2.0),
            ("tracking", -2.0, 9.0),
            ("stroke_width", 0.0, 0.2),
            ("background_opacity", 0.0, 100.0),
            ("x_padding", 0.0, 9.0),
            ("y_padding", 0.0, 9.0),
        ];
        self.some(&numbers, &mut element);
        let lists: [(&str, &[&str]); 5] = [
            ("font_style", &["normal", "italic", "bold", "bolditalic"]),
            ("text_align", &["left", "center", "right"]),
            ("vertical_align", &["top", "middle", "bottom"]),
            ("text_decoration", &["none", "underline", "strikethrough"]),
            ("text_wrap", &["wrap", "nowrap"]),
        ];
        for (name, names) in lists {
            element.insert(name.into(), self.next(name, names));
        }
        for name in ["text_color", "stroke_color", "background_color"] {
            if self.chance(0.4) {
                element.insert(name.into(), self.color());
            }
        }
        let flag = self.next("flag", &["background", "stroke", "shadow", "name"]);
        let flag = flag.as_str().unwrap();
        element.insert(
            flag.into(),
            if flag == "name" {
                json!("x")
            } else {
                json!(true)
            },
        );
        if self.chance(0.3) {
            let words = json!([{ "text": "Ab", "start": 0, "end": 0.6 }, { "text": "g", "start": 0.6, "end": 2 }]);
            let styles = capabilities().word_animations.supported;
            let style = self.next("word_animation", &styles);
            element.insert(
                "word_animation".into(),
                json!({ "style": style, "words": words }),
            );
        }
        if self.chance(0.4) {
            let names = capabilities().animation_presets.supported;
            element.insert(
                "animation_preset".into(),
                self.next("animation_preset", &names),
            );
        }
        element.insert("type".into(), json!("text"));
        element.insert("text".into(), json!("Ab g\n\u{1F600} ."));
        element.insert("duration".into(), json!(2));
        Value::Object(element)
    }

    fn composition(&mut self) -> Value {
        let mut elements: Vec<Value> = (0..2).map(|id| self.picture(id)).collect();
        // One follows the other, so that there is something to change.
        elements[1]["time"] = json!(1);
        if self.chance(0.6) {
            elements.push(self.text());
        }
        let names = capabilities().transitions.supported;
        let transition =
            json!({ "type": self.next("transition", &names), "duration": self.between(0.2, 2.0) });
        let mut composition = json!({
            "width": 96, "height": 54, "duration": 2, "frame_rate": 10, "background_color": self.color(),
            "elements": elements, "transitions": [transition],
        });
        if self.chance(0.1) {
            composition["background_image_url"] = json!("http://media.test/ramp.png");
        }
        composition
    }
}

/// How far a backend's picture is from the reference's. A part of it drawn by itself must be the same.
fn distance(
    backend: &mut dyn Compositor,
    scene: &Scene,
    pictures: &[Picture],
    wanted: &Pixels,
    part: PixelRect,
) -> Result<f64, String> {
    let mut draw = |graph| Pixels::of(&backend.draw(&graph, pictures).unwrap());
    let whole = draw(Graph::whole(scene, pictures));
    let alone = draw(Graph::compile(scene, pictures, part));
    for y in 0..part.height {
        for x in 0..part.width {
            let (one, other) = (alone.at(x, y), whole.at(part.x + x, part.y + y));
            let gap = one.iter().zip(other).map(|(a, b)| a.abs_diff(b)).max();
            if gap > Some(1) {
                let place = format!("({x}, {y}) of {part:?}");
                return Err(format!("{place} is {one:?} drawn alone, {other:?} else"));
            }
        }
    }
    Ok(whole.distance(wanted))
}

/// The planar path gives the same bytes with warm caches and AVX2 as with neither, and stays near the reference.
fn check_planar(
    warm: &mut PlanarCompositor,
    scene: &Scene,
    pictures: &[Picture],
) -> Result<(), String> {
    let graph = Graph::whole(scene, pictures);
    let draw =
        |planar: &mut PlanarCompositor| samples(&planar.draw(&graph, pictures).unwrap().unwrap().1);
    let cold = with_baseline(|| draw(&mut PlanarCompositor::new(0)));
    if draw(warm) != cold || draw(warm) != cold {
        return Err("caches or the instruction set change the planes".to_owned());
    }
    let (actual, expected) = (
        cold.concat(),
        samples(&reference::draw_i420(scene, pictures).unwrap()).concat(),
    );
    let total: f64 = actual
        .iter()
        .zip(expected)
        .map(|(a, b)| f64::from(a.abs_diff(b)))
        .sum();
    match total / actual.len() as f64 {
        ..=DISTANCE => Ok(()),
        mean => Err(format!("the planes differ by {mean:.1} codes")),
    }
}

#[test]
fn whatever_validates_is_drawn_alike_by_both() {
    let cases = std::env::var("FRAMELANE_CASES").ok();
    let cases = cases.and_then(|cases| cases.parse().ok()).unwrap_or(CASES);
    let mut dice = Dice::new(0x2545_f491_4f6c_dd1d);
    let mut planar = PlanarCompositor::new(u64::MAX);
    let drawn_apart = (0..cases).filter_map(|case| {
        let composition = dice.composition();
        // Also while one follows the other.
        let frame = if case % 2 == 0 {
            10
        } else {
            u64::try_from(case % 20).unwrap()
        };
        let (scene, pictures) = staged_at(&composition, frame);
        let wanted = drawn(&scene, &pictures);
        assert_eq!((wanted.width, wanted.height), (96, 54));
        let (x, y) = (dice.below(90), dice.below(50));
        let part = PixelRect {
            x,
            y,
            width: 1 + dice.below(96 - x),
            height: 1 + dice.below(54 - y),
        };
        let mut problems = Vec::from_iter(check_planar(&mut planar, &scene, &pictures).err());
        each_backend(|backend| {
            let problem = match distance(backend, &scene, &pictures, &wanted, part) {
                Ok(distance) if distance <= DISTANCE => return,
                Ok(distance) => format!("{distance:.1} codes"),
                Err(problem) => problem,
            };
            problems.push(format!("{}: {problem}", backend.fingerprint()));
        });
        (!problems.is_empty()).then(|| format!("{problems:?} on frame {frame} of {composition}"))
    });
    let off: Vec<String> = drawn_apart.collect();
    assert!(
        off.is_empty(),
        "{} of {cases}:\n{}",
        off.len(),
        off.join("\n")
    );
    let all = capabilities();
    let lists = [
        ("blend_mode", all.blend_modes.supported),
        ("motion", all.motions.supported),
        ("effect", all.effects.supported),
        ("transition", all.transitions.supported),
        ("animation_preset", all.animation_presets.supported),
        ("word_animation", all.word_animations.supported),
    ];
    for (list, names) in lists {
        for name in names {
            assert!(
                dice.seen.contains(&format!("{list} {name}")),
                "{list} {name} was never drawn"
            );
        }
    }
}

#[test]
fn a_plain_scene_changes_no_frame() {
    let mut dice = Dice::new(0x5eed_5ce2e);
    for _ in 0..60 {
        let mut flat = dice.composition();
        let mut scene = json!({"type": "scene", "duration": flat["duration"], "transitions": flat["transitions"]});
        for element in flat["elements"].as_array_mut().unwrap() {
            // Without an ID, its fields seed its noise.
            element["id"] = Value::Null;
        }
        scene["elements"] = flat["elements"].clone();
        if let Some(time) = flat["elements"][1]["motion"][0]["time"].as_f64() {
            flat["elements"][1]["motion"][0]["time"] =
                json!((100.0 * time + 100.0).round() / 100.0);
        }
        for delay in [0, 7] {
            scene["time"] = json!(f64::from(delay) / 10.0);
            let mut wrapped = flat.clone();
            (
                wrapped["elements"],
                wrapped["transitions"],
                wrapped["duration"],
            ) = (json!([scene]), Value::Null, Value::Null);
            for frame in [dice.below(20), 10] {
                let [expected, actual] = [(&flat, frame), (&wrapped, frame + delay)]
                    .map(|(body, frame)| staged_at(body, frame.into()));
                // Word animations are computed in floating point, so their scenes may differ invisibly.
                let pixels =
                    |(scene, pictures): &(Scene, Vec<Picture>)| drawn(scene, pictures).bytes;
                assert!(
                    expected.0 == actual.0 || pixels(&expected) == pixels(&actual),
                    "frame {frame} of {wrapped}"
                );
            }
        }
    }
}
