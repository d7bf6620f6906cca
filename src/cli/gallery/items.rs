//! The composition that shows each item of the catalogue.

use serde_json::{Value, json};
use shaders::catalogue::{EFFECTS, MOTIONS, Motion, TRANSITIONS};

pub(super) const KINDS: [&str; 3] = ["effects", "motions", "transitions"];

/// Four seconds of the user's clip, uploaded.
pub(super) struct Proxy {
    pub(super) url: Value,
    pub(super) size: [u32; 2],
}

enum Row {
    Effect,
    Motion(&'static Motion),
    Transition,
}

pub(super) struct Item {
    pub(super) kind: &'static str,
    pub(super) name: &'static str,
    pub(super) about: &'static str,
    /// Such a loop plays only on request.
    pub(super) flashes: bool,
    row: Row,
}

pub(super) fn all() -> Vec<Item> {
    let item = |kind: usize, name, about, row| Item {
        kind: KINDS[kind],
        name,
        about,
        flashes: false,
        row,
    };
    let effects = EFFECTS.iter().map(|row| Item {
        flashes: row.is_photosensitive(),
        ..item(0, row.name, row.about, Row::Effect)
    });
    let motions = MOTIONS
        .iter()
        .map(|row| item(1, row.name, row.about, Row::Motion(row)));
    let transitions = TRANSITIONS
        .iter()
        .filter(|row| row.is_rendered())
        .map(|row| item(2, row.name, row.about, Row::Transition));
    effects.chain(motions).chain(transitions).collect()
}

impl Item {
    pub(super) fn matches(&self, name: &str) -> bool {
        name == self.kind || name == self.name
    }

    pub(super) fn file(&self) -> String {
        format!("{}-{}.mp4", self.kind, self.name)
    }

    /// Two seconds. Entrances, exits and transitions run from 0.3 s to 1.5 s.
    pub(super) fn composition(&self, proxy: &Proxy) -> Value {
        let Proxy {
            url,
            size: [width, height],
        } = proxy;
        let mut composition =
            json!({"width": width, "height": height, "duration": 2, "background_color": "#1e2233"});
        composition["elements"] = match self.row {
            Row::Effect => {
                json!([{"type": "video", "id": "clip", "source_url": url, "effects": [{"type": self.name}]}])
            }
            Row::Motion(row) => motion(row, proxy),
            Row::Transition if self.name == "morph" => {
                composition["transitions"] =
                    json!([{"type": self.name, "duration": 1.2, "easing": "sine_in_out"}]);
                morph(proxy)
            }
            Row::Transition => {
                composition["transitions"] =
                    json!([{"type": self.name, "duration": 1.2, "from_id": "a", "to_id": "b"}]);
                json!([
                    {"type": "video", "id": "a", "source_url": url, "duration": 1.5},
                    {"type": "video", "id": "b", "source_url": url, "time": 0.3, "in_point": 2,
                     "flip_horizontal": true, "effects": [{"type": "duotone"}]},
                ])
            }
        };
        if self.name == "chroma_key" {
            // Few clips have a green screen, so foliage is keyed too.
            composition["elements"][0]["effects"][0]["chroma_settings"] = json!({"hue_min": 55});
        }
        composition
    }
}

/// The clip shrinks into a card, and its title moves beside that.
fn morph(Proxy { url, size }: &Proxy) -> Value {
    let side = size[0].min(size[1]);
    json!([
        {"type": "scene", "duration": 0.9, "elements": [
            {"type": "text", "morph_name": "title", "text": "Morph", "duration": "end", "font_weight": 900,
             "font_size": side / 4},
            {"type": "video", "morph_name": "clip", "source_url": url, "duration": "end"}]},
        {"type": "scene", "duration": 1.1, "elements": [
            {"type": "text", "morph_name": "title", "text": "Morph", "duration": "end", "font_weight": 900,
             "font_size": side / 9, "x": "75%", "y": "75%"},
            {"type": "video", "morph_name": "clip", "source_url": url, "duration": "end", "in_point": 0.9, "x": "30%",
             "y": "40%", "width": "40%", "height": "50%", "z_rotation": -6, "border_radius": side / 16}]},
    ])
}

/// The clip as a card, and a title in character scope where the motion has one.
fn motion(row: &Motion, Proxy { url, size }: &Proxy) -> Value {
    let motion = if row.hides {
        json!({"type": row.name, "time": 0.3, "duration": 1.2})
    } else {
        json!({"type": row.name, "duration": 2})
    };
    let side = size[0].min(size[1]);
    let mut title = json!({"type": "text", "text": "Framelane", "duration": 2, "font_weight": 900, "motion": [motion]});
    if row.blend.is_some() {
        title["font_size"] = (size[0] / 6).into();
        return json!([{"type": "video", "source_url": url}, title]);
    }
    let mut card = json!({"type": "video", "id": "clip", "source_url": url, "width": "56%", "height": "56%",
                          "border_radius": side / 24, "motion": [motion]});
    if !row.moves_characters {
        return json!([card]);
    }
    (card["y"], title["y"], title["font_size"]) = ("39%".into(), "82%".into(), (side / 6).into());
    title["motion"][0]["scope"] = "character".into();
    json!([card, title])
}
