//! Random edits of a composition, derived from its JSON Schema.

use std::collections::HashSet;

use chaos::api::list;
use framelane::composition::{Json, Limits, json_schema, validate};
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, IteratorRandom as _};
use serde_json::{Value, json};

/// They decide whether and where a complete output is delivered.
const DELIVERY: [&str; 3] = ["allow", "webhook_url", "destination"];
const UNSUPPORTED: [&str; 4] = ["glow", "path_keyframes", "speed_ramp", "watermark_url"];
/// Candidates for all fields of a type: validation picks those that fit. They are small, to keep renders short.
const NUMBERS: [f64; 14] = [
    -20.0, 0.0, 0.1, 0.25, 0.4, 0.5, 0.8, 1.0, 1.5, 2.0, 3.0, 12.0, 30.0, 140.0,
];
const INTEGERS: [i32; 11] = [-1, 0, 1, 2, 3, 17, 32, 48, 96, 200, 700];
const STRINGS: [&str; 12] = [
    "Edit",
    "a",
    "b",
    "#e02080",
    "#20c04080",
    "35%",
    "15deg",
    "25/2",
    "explode",
    "typewriter",
    "M9 9H80V50Z",
    "linear-gradient(red, blue)",
];
/// The pattern of the coordinates of a redaction, which needs all four although its schema requires none.
const SOURCE_PERCENTAGE: &str = r"^-?[0-9]+(\.[0-9]+)?%$";
const ATTEMPTS: usize = 1000;

/// A field that an object of the composition has or could have.
pub(super) struct Field {
    /// JSON pointer to the object.
    pub(super) parent: String,
    pub(super) name: String,
    schema: Value,
}

pub(super) struct Editor {
    schema: Value,
    /// Values for URL fields.
    urls: Vec<String>,
}

impl Editor {
    pub(super) fn new(urls: Vec<String>) -> Self {
        Self {
            schema: json_schema(),
            urls,
        }
    }

    pub(super) fn fields(&self, composition: &Value) -> Vec<Field> {
        let mut fields = Vec::new();
        self.collect(&self.schema, composition, "", &mut fields);
        fields
    }

    /// A valid composition that differs in `field`, and the new value.
    pub(super) fn edit(
        &self,
        composition: &Value,
        field: &Field,
        rng: &mut StdRng,
    ) -> Option<(Value, Value)> {
        let mut tried = HashSet::new();
        (0..ATTEMPTS).find_map(|_| {
            let new = self
                .value(&field.schema, &field.name, rng)
                .filter(|new| tried.insert(new.to_string()))?;
            let mut edited = composition.clone();
            let slot = &mut edited.pointer_mut(&field.parent)?[&field.name];
            let old = if slot.is_null() {
                &field.schema["default"]
            } else {
                &*slot
            };
            let is_same =
                new == *slot || new == *old || new.is_number() && new.as_f64() == old.as_f64();
            slot.clone_from(&new);
            let json = Json::parse(edited.to_string().as_bytes()).ok()?;
            (!is_same && validate(&json, &Limits::default()).is_ok()).then_some((edited, new))
        })
    }

    /// The alternatives of a schema, with references resolved.
    fn variants<'a>(&'a self, schema: &'a Value) -> Vec<&'a Value> {
        if let Some(reference) = schema["$ref"].as_str() {
            return self.variants(
                self.schema
                    .pointer(&reference[1..])
                    .expect("a local reference"),
            );
        }
        match schema.get("anyOf").or(schema.get("oneOf")) {
            Some(variants) => list(variants)
                .iter()
                .flat_map(|variant| self.variants(variant))
                .collect(),
            None => vec![schema],
        }
    }

    fn collect(&self, schema: &Value, value: &Value, pointer: &str, fields: &mut Vec<Field>) {
        for variant in self.variants(schema) {
            for (index, item) in list(value).iter().enumerate() {
                self.collect(
                    &variant["items"],
                    item,
                    &format!("{pointer}/{index}"),
                    fields,
                );
            }
            let types = list(&variant["properties"]["type"]["enum"]);
            if !value.is_object() || !(types.is_empty() || types.contains(&value["type"])) {
                continue;
            }
            for (name, schema) in variant["properties"].as_object().into_iter().flatten() {
                if DELIVERY.contains(&name.as_str())
                    || UNSUPPORTED.contains(&name.as_str())
                    || list(&schema["enum"]).len() == 1
                {
                    continue;
                }
                self.collect(schema, &value[name], &format!("{pointer}/{name}"), fields);
                fields.push(Field {
                    parent: pointer.to_owned(),
                    name: name.clone(),
                    schema: schema.clone(),
                });
            }
        }
    }

    fn value(&self, schema: &Value, name: &str, rng: &mut StdRng) -> Option<Value> {
        let schema = *self.variants(schema).choose(rng)?;
        if let Some(constant) = list(&schema["enum"]).choose(rng).or(schema.get("const")) {
            // These servers have no face model.
            return Some(constant.clone()).filter(|constant| constant != "face");
        }
        let is_timing = ["duration", "frame_rate"].contains(&name);
        Some(match schema["type"].as_str()? {
            "null" => rng.random_bool(0.2).then_some(Value::Null)?,
            "boolean" => rng.random::<bool>().into(),
            "integer" => json!(INTEGERS.choose(rng)),
            "number" => json!(
                NUMBERS
                    .choose(rng)
                    .filter(|number| !is_timing || **number <= 12.0)?
            ),
            "string" if schema["format"] == "uri" => {
                json!(self.urls.choose(rng).filter(|url| suits(url, name))?)
            }
            "string" if name.ends_with("color") => json!(format!("#{:08x}", rng.random::<u32>())),
            "string" if schema["pattern"] == SOURCE_PERCENTAGE => {
                json!(format!("{}%", rng.random_range(5..60)))
            }
            "string" => json!(STRINGS.choose(rng)),
            "array" => (0..schema["minItems"].as_u64().unwrap_or(1).max(1))
                .map(|_| self.value(&schema["items"], name, rng))
                .collect::<Option<_>>()?,
            _ if schema["additionalProperties"].is_object() => {
                json!({"key": self.value(&schema["additionalProperties"], name, rng)?})
            }
            _ => {
                let required = list(&schema["required"]).iter().filter_map(Value::as_str);
                let names = schema["properties"].as_object().into_iter().flatten();
                let coordinates = names
                    .clone()
                    .filter(|(_, schema)| schema["anyOf"][0]["pattern"] == SOURCE_PERCENTAGE)
                    .map(|(name, _)| name.as_str());
                let optional = names.map(|(name, _)| name.as_str()).choose(rng);
                required
                    .chain(coordinates)
                    .chain(optional)
                    .map(|name| Some((name, self.value(&schema["properties"][name], name, rng)?)))
                    .collect::<Option<_>>()?
            }
        })
    }
}

fn suits(url: &str, field: &str) -> bool {
    match field {
        "lut_url" => url.ends_with(".cube"),
        "font_url" => url.ends_with(".woff2"),
        "captions_url" => url.ends_with(".srt"),
        _ => url.ends_with(".mp4") || url.ends_with(".png"),
    }
}
