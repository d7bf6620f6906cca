//! The effects, motions and transitions that a server lists, and compositions that use them.

use std::fmt;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::api::{Api, list};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Effect,
    Motion,
    CharacterMotion,
    Transition,
}

pub(super) struct Item {
    pub(super) kind: Kind,
    pub(super) name: String,
}

impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {}", self.kind, self.name)
    }
}

/// Reads `/v1/capabilities`. Dry runs tell which motions also have character scope.
pub(super) async fn listed(api: &Api) -> Result<Vec<Item>> {
    let capabilities = api.get("/v1/capabilities").await?.body;
    let lists = [
        (Kind::Effect, "effects", 46),
        (Kind::Motion, "motions", 43),
        (Kind::CharacterMotion, "motions", 18),
        (Kind::Transition, "transitions", 31),
    ];
    let mut items = Vec::new();
    for (kind, field, at_least) in lists {
        let unsupported = list(&capabilities[field]["unsupported"]);
        ensure!(
            unsupported.is_empty(),
            "unsupported {field}: {unsupported:?}"
        );
        let before = items.len();
        for name in list(&capabilities[field]["supported"])
            .iter()
            .filter_map(Value::as_str)
        {
            let item = Item {
                kind,
                name: name.to_owned(),
            };
            if kind != Kind::CharacterMotion || moves_characters(api, &item).await? {
                items.push(item);
            }
        }
        let count = items.len() - before;
        ensure!(
            count >= at_least,
            "{kind:?}: {count} items, expected {at_least}"
        );
    }
    Ok(items)
}

async fn moves_characters(api: &Api, item: &Item) -> Result<bool> {
    let mut request = item.alone([&Value::Null; 2], (320, 180));
    request["dry_run"] = json!(true);
    let answer = api
        .request("POST", "/v1/preview", &[], Some(request.to_string()))
        .await?;
    ensure!(answer.status == 200, "dry run of {item}: {}", answer.body);
    Ok(answer.body["valid"] == true)
}

impl Item {
    /// Two seconds of this item on the whole canvas.
    pub(super) fn alone(&self, sources: [&Value; 2], (width, height): (u32, u32)) -> Value {
        let mut sheet = Sheet::default();
        sheet.add(
            self,
            sources,
            &json!({"duration": 2, "width": width, "height": height}),
        );
        sheet.composition((width, height))
    }
}

/// A composition under construction.
#[derive(Default)]
pub(super) struct Sheet {
    elements: Vec<Value>,
    transitions: Vec<Value>,
}

impl Sheet {
    /// Adds `item` on the first source, or from the first to the second. `tile` has the timing and the box in pixels.
    pub(super) fn add(&mut self, item: &Item, [first, second]: [&Value; 2], tile: &Value) {
        let mut timed = json!({"type": item.name, "duration": tile["duration"]});
        match item.kind {
            Kind::Effect => self.element(first, tile)["effects"] = json!([{"type": item.name}]),
            Kind::Motion => self.element(first, tile)["motion"] = json!([timed]),
            Kind::CharacterMotion => {
                let font_size = tile["height"].as_f64().map(|height| height / 3.0);
                let text = json!({"type": "text", "text": "Wavy", "font_size": font_size, "text_color": "#e09030"});
                timed["scope"] = json!("character");
                self.element(&text, tile)["motion"] = json!([timed]);
            }
            Kind::Transition => {
                for (field, source, scale) in [("from_id", first, 100), ("to_id", second, 60)] {
                    let element = self.element(source, tile);
                    if item.name == "morph" {
                        element["morph_name"] = json!("tile");
                        element["scale"] = json!(scale);
                    } else if item.name == "cut" {
                        // It draws nothing, so an opaque first source would hide the second.
                        element["opacity"] = json!(80);
                    }
                    timed[field] = element["id"].clone();
                }
                self.transitions.push(timed);
            }
        }
    }

    fn element(&mut self, source: &Value, tile: &Value) -> &mut Value {
        let index = self.elements.len();
        let fields = [source, tile]
            .into_iter()
            .filter_map(Value::as_object)
            .flat_map(Clone::clone);
        let id = ("id".to_owned(), json!(format!("element-{index}")));
        self.elements.push(fields.chain([id]).collect());
        &mut self.elements[index]
    }

    pub(super) fn composition(self, (width, height): (u32, u32)) -> Value {
        json!({
            "width": width, "height": height, "background_color": "#4060a0",
            "elements": self.elements, "transitions": self.transitions,
        })
    }
}
