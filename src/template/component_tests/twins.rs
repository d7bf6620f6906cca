//! A random template with uses and variants expands as its twin does, in which every field is written where it applies.

use proptest::prelude::*;
use proptest::test_runner::TestRng;
use serde_json::{Map, Value, json};

use super::{checked, with};
use crate::Missing;

const FIELDS: [&str; 4] = ["x", "y", "time", "z_rotation"];
/// Each with whether it holds.
const CONDITIONS: [(&str, bool); 4] = [
    ("yes", true),
    ("not yes", false),
    ("canvas.portrait", true),
    ("canvas.width > 2000", false),
];

/// A value as the template writes it, and as the twin does.
#[derive(Clone)]
struct Pair(Value, Value);

/// What can be written at one place.
#[derive(Clone)]
struct Site {
    numbers: Vec<Pair>,
    /// The twin's prefix of the IDs there.
    prefix: String,
    repeats: usize,
}

struct Generator {
    rng: TestRng,
    define: Map<String, Value>,
    names: usize,
}

fn placeholder(name: &str) -> Value {
    format!("{{{{{name}}}}}").into()
}

impl Generator {
    fn below(&mut self, count: usize) -> usize {
        self.rng.next_u32() as usize % count
    }

    fn name(&mut self, letter: char) -> String {
        self.names += 1;
        format!("{letter}{}", self.names)
    }

    fn number(&mut self, site: &Site) -> Pair {
        let literal = json!(self.below(99));
        let named = site.numbers.get(self.below(site.numbers.len() + 2));
        named.cloned().unwrap_or(Pair(literal.clone(), literal))
    }

    /// Random fields, some of them null, which replace those of the `twin` if they are kept.
    fn fields(&mut self, site: &Site, mut twin: Option<&mut Map<String, Value>>) -> Value {
        let mut written = json!({});
        for field in FIELDS {
            let Pair(own, other) = match self.below(5) {
                0 => Pair(Value::Null, Value::Null),
                1 | 2 => self.number(site),
                _ => continue,
            };
            written[field] = own;
            if let Some(twin) = &mut twin {
                twin.insert(field.to_owned(), other);
            }
        }
        written
    }

    /// An item or a definition, with up to `uses` definitions below it. One of them is to have the `elements`, if `depth` allows.
    fn layer(
        &mut self,
        site: &Site,
        inner_prefix: &str,
        [uses, depth]: [usize; 2],
        twin: &mut Map<String, Value>,
    ) -> Value {
        let mut written = json!({});
        if uses > 0 {
            // The parameter `n` hides the variable.
            let (n, p) = (self.number(site), self.number(site));
            let inner = Site {
                numbers: vec![Pair(placeholder("n"), n.1), Pair(placeholder("p"), p.1)],
                prefix: inner_prefix.to_owned(),
                repeats: site.repeats,
            };
            let mut definition = self.layer(&inner, inner_prefix, [uses - 1, depth], twin);
            definition["variables"] = json!({"n": {"type": "number"}, "p": {"type": "number"}});
            let name = self.name('d');
            self.define.insert(name.clone(), definition);
            written = json!({"use": name, "values": {"n": n.0, "p": p.0}});
        } else {
            written["type"] = json!(if depth > 0 { "scene" } else { "text" });
            twin.insert("type".to_owned(), written["type"].clone());
        }
        written = with(written, &self.fields(site, Some(twin)));
        if depth > 0 && (uses == 0 || self.below(3) == 0) {
            let Pair(own, other) = self.list(site, depth - 1);
            written["elements"] = own;
            twin.insert("elements".to_owned(), other);
        }
        let mut variants = Vec::new();
        for _ in 0..self.below(3) {
            let (condition, holds) = CONDITIONS[self.below(CONDITIONS.len())];
            let is_negated = self.below(2) == 0;
            let mut variant = self.fields(site, (holds != is_negated).then_some(&mut *twin));
            variant[if is_negated { "unless" } else { "if" }] = json!(condition);
            variants.push(variant);
        }
        if !variants.is_empty() {
            written["variants"] = variants.into();
        }
        written
    }

    /// Elements, of which each may be dropped or repeated, and may last until the end of the one before.
    fn list(&mut self, site: &Site, depth: usize) -> Pair {
        let (mut items, mut twins) = (Vec::new(), Vec::new());
        let mut previous: Option<String> = None;
        for _ in 0..=self.below(3) {
            let mut site = site.clone();
            let mut directives = json!({});
            if site.repeats < 3 && self.below(4) == 0 {
                let alias = self.name('r');
                let over = ["[3, 4]", "range(0)"][self.below(5) / 4];
                directives["repeat"] = json!({"over": over, "as": alias});
                site.numbers
                    .push(Pair(placeholder(&alias), placeholder(&alias)));
                site.repeats += 1;
            }
            if self.below(5) == 0 {
                directives["unless"] = json!("yes");
            }
            let id = self.name('e');
            let whole_id = format!("{}{id}", site.prefix);
            let mut twin = Map::new();
            let sizes = [self.below(3), self.below(depth + 1)];
            let mut item = self.layer(&site, &format!("{whole_id}/"), sizes, &mut twin);
            twin.retain(|_, value| !value.is_null());
            let mut twin = Value::Object(twin);
            (item["id"], twin["id"]) = (json!(id), json!(whole_id));
            // With it, a plain item drops its nulls too.
            if item["variants"].is_null() {
                item["variants"] = json!([]);
            }
            if let Some(previous) = previous.replace(id) {
                item["duration"] = json!({"until": previous});
                twin["duration"] = json!({"until": format!("{}{previous}", site.prefix)});
            }
            items.push(with(item, &directives));
            twins.push(with(twin, &directives));
        }
        Pair(items.into(), twins.into())
    }
}

fn pair(rng: TestRng) -> (Value, Value) {
    let mut generator = Generator {
        rng,
        define: Map::new(),
        names: 0,
    };
    let site = Site {
        numbers: vec![Pair(placeholder("n"), placeholder("n"))],
        prefix: String::new(),
        repeats: 0,
    };
    let Pair(items, twins) = generator.list(&site, 3);
    let variables =
        json!({"n": {"type": "number", "default": 5}, "yes": {"type": "boolean", "default": true}});
    (
        json!({"variables": variables, "aspect_ratio": "4:5", "define": generator.define, "elements": items}),
        json!({"variables": variables, "width": 1080, "height": 1350, "elements": twins}),
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn uses_and_variants_expand_as_their_twin((template, twin) in Just(()).prop_perturb(|(), rng| pair(rng))) {
        let [actual, expected] = [&template, &twin].map(|request| {
            let expanded = checked(request).unwrap().expand(&[], Missing::Reject, 5000, 2 << 20);
            expanded.unwrap().json.into_value()
        });
        prop_assert!(actual == expected, "{template}\ngives {actual}\ninstead of {expected}");
    }
}
