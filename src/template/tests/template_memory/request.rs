//! A template that stressors add to.

use serde_json::{Value, json};

/// The length of the variable `long`. An expression's fuel suffices for a few passes over it.
const LONG_BYTES: usize = 50_000;

/// The two factors of a stressor.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Size {
    /// About the bytes that it adds to the request.
    pub(crate) bytes: usize,
    /// The items of its list.
    pub(crate) copies: usize,
}

impl Size {
    /// `unit`, repeated to this size.
    pub(crate) fn text(self, unit: &str) -> String {
        unit.repeat(self.bytes / unit.len())
    }

    /// An array of this size, with an item for each index.
    pub(crate) fn array(self, item: impl Fn(usize) -> Value) -> Value {
        let longest = item(self.bytes).to_string().len() + 1;
        (0..self.bytes / longest).map(item).collect()
    }

    pub(crate) fn divided(self, parts: usize) -> Self {
        Self {
            bytes: self.bytes / parts,
            ..self
        }
    }
}

pub(crate) struct Request {
    pub(crate) body: Value,
}

impl Request {
    /// A valid template with the variables that stressors share.
    pub(crate) fn new() -> Self {
        let long = "#".repeat(LONG_BYTES);
        let variables = json!({
            "n": {"type": "number", "default": 1},
            "no": {"type": "boolean", "default": false},
            "nil": {"type": "number", "default": null},
            "e": {"type": "text", "default": ""},
            "choice": {"type": "enum", "options": ["𝄞".repeat(200), ""], "default": ""},
            "long": {"type": "enum", "options": [long], "default": long},
            "rows": {"type": "list", "fields": {"f": {"type": "text", "default": "x".repeat(200)}}, "default": vec![json!({}); 500]},
        });
        Self {
            body: json!({"duration": 1, "variables": variables, "elements": [], "groups": []}),
        }
    }

    /// Declares a variable, and returns its name.
    pub(crate) fn variable(&mut self, declaration: Value, value: Value) -> String {
        let name = format!("v{}", self.body["variables"].as_object().unwrap().len());
        self.body["variables"][&name] = declaration;
        self.body["values"][&name] = value;
        name
    }

    pub(crate) fn list(&mut self, fields: &Value, items: impl Into<Value>) -> String {
        self.variable(json!({"type": "list", "fields": fields}), items.into())
    }

    pub(crate) fn element(&mut self, element: Value) {
        self.body["elements"].as_array_mut().unwrap().push(element);
    }

    pub(crate) fn repeated(&mut self, mut element: Value, copies: usize) {
        let list = self.list(&json!({}), vec![json!({}); copies]);
        element["repeat"] = json!({"over": list, "as": "item"});
        self.element(element);
    }

    pub(crate) fn group(&mut self, group: Value) {
        self.body["groups"].as_array_mut().unwrap().push(group);
    }
}

/// A text element with `value` at a path such as `keyframes.x.0.value`.
pub(crate) fn text_with(path: &str, value: impl Into<Value>) -> Value {
    let mut element = json!({"type": "text", "text": "a", "duration": 1});
    let mut field = &mut element;
    for step in path.split('.') {
        field = if step == "0" {
            *field = json!([null]);
            &mut field[0]
        } else {
            &mut field[step]
        };
    }
    *field = value.into();
    element
}

/// An object with `count` fields of this value.
pub(crate) fn fields(count: usize, value: &Value) -> Value {
    (0..count)
        .map(|index| (format!("f{index}"), value.clone()))
        .collect()
}

/// `value` in 40 objects.
pub(crate) fn nested(key: &str, value: Value) -> Value {
    (0..40).fold(value, |inner, _| Value::from_iter([(key, inner)]))
}
