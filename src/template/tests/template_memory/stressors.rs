//! The ways in which a small template can become large. A new filter needs a row in [`EXPRESSIONS`], a field with its
//! own parser or substitution one in [`FIELDS`], and anything else that multiplies two sizes one in [`STRESSORS`].

use serde_json::{Value, json};

use crate::request::{Request, Size, fields, nested, text_with};

/// Expressions over the variables of [`Request::new`]. `@` becomes a different number in each placeholder.
pub(crate) const EXPRESSIONS: &[&str] = &[
    "e",
    "nil",
    "long",
    "choice",
    "n+@",
    "(n/7+0.1)**@",
    "long or '@'",
    "long ~ long ~ @",
    "long|upper|lower|trim",
    "long|title|capitalize",
    "long|trim(choice)",
    "long|truncate(@, end=choice)",
    "long|replace('', long)",
    "long|striptags|wordcount",
    "long|graphemes|first",
    "long|initials(@)",
    "long[@:]",
    "long|list|first",
    "e|default(long, true)",
    "[long, choice]|max",
    "rows|join(long, 'f')",
    "rows|map(attribute='f')|join",
    "rows|selectattr('f')|length",
    "rows|sort(attribute='f')|reverse|length",
    "[long, long, choice]|sort|first|reverse",
    "range(1000)|ticks(999)|join(long)",
    "1e300|plural(other=long)",
    "1e300|number(20)",
    "1e300|currency('EUR')",
    "1e300|currency('EUR', 20)",
    "1e300|percent",
    "long|date",
    "long|time",
    "long|contrast_color",
    "long|int",
    "undeclared@",
];

/// Paths in a text element.
pub(crate) const FIELDS: &[&str] = &[
    "text",
    "id",
    "time",
    "if",
    "repeat",
    "let",
    "let.a",
    "text_color",
    "words",
    "spans",
    "spans.0.text",
    "word_boost.0",
    "word_animation.words",
    "keyframes.x.0.value",
    "keyframes.x.0.easing",
    "captions_url",
    "speech.pronunciations.a",
    "duck.under",
    "mask",
    "elements",
    "transitions",
    "unknown",
];

/// Contents for any field, with an expression.
pub(crate) const CONTENTS: &[fn(Size, &str) -> Value] = &[
    |size, expression| placeholders(size, expression).into(),
    |size, expression| size.array(|index| placeholder(expression, index).into()),
    |size, expression| size.array(|index| json!({"word": placeholder(expression, index)})),
    |size, _| size.text(r"\{{")[..size.bytes / 4 * 3].into(),
    |size, _| size.array(|_| json!(0)),
    |size, _| size.array(|_| json!({})),
    |size, _| size.array(|_| json!([[[[0]]]])),
    |size, _| size.array(|_| nested("", json!(0))),
    |size, _| fields(size.bytes / 12, &json!(0)),
];

fn placeholder(expression: &str, index: usize) -> String {
    ["{{", &expression.replace('@', &index.to_string()), "}}"].concat()
}

fn placeholders(size: Size, expression: &str) -> String {
    let count = size.bytes / placeholder(expression, size.bytes).len();
    (0..count)
        .map(|index| placeholder(expression, index))
        .collect()
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Stressor {
    pub(crate) name: &'static str,
    /// A size at which copying would exceed the bound, or the largest that the limits accept.
    pub(crate) size: Size,
    /// Part of a violation at that size. `None`: the request is valid.
    pub(crate) violation: Option<&'static str>,
    pub(crate) add: fn(&mut Request, Size),
}

pub(crate) const STRESSORS: &[Stressor] = &[
    Stressor {
        name: "a long option in many placeholders",
        size: Size {
            bytes: 220_000,
            copies: 1,
        },
        violation: None,
        add: |request, size| {
            let half = size.divided(2);
            let declaration = json!({"type": "enum", "options": [half.text("x"), ""]});
            let name = request.variable(declaration, json!(""));
            request.element(text_with("text", placeholders(half, &name)));
        },
    },
    Stressor {
        name: "a long default in many items",
        size: Size {
            bytes: 1_000_000,
            copies: 1000,
        },
        violation: None,
        add: |request, size| {
            let declared = json!({"f": {"type": "text", "default": size.text("x")}});
            let list = request.list(&declared, vec![json!({}); size.copies]);
            request.element(text_with("if", format!("{list}[0].f")));
        },
    },
    Stressor {
        name: "many defaults in many lists",
        size: Size {
            bytes: 100_000,
            copies: 1000,
        },
        violation: None,
        add: |request, size| {
            let declared = fields(100, &json!({"type": "number", "default": 1}));
            for _ in 0..(size.bytes / 7000).min(30) {
                request.list(&declared, vec![json!({}); size.copies]);
            }
            request.element(text_with("if", "n > 0"));
        },
    },
    Stressor {
        name: "empty placeholders in a repeat",
        size: Size {
            bytes: 11_000,
            copies: 500,
        },
        violation: None,
        add: |request, size| {
            request.repeated(text_with("text", size.text("{{e}}")), size.copies);
        },
    },
    Stressor {
        name: "as many elements as the limit allows",
        size: Size {
            bytes: 300,
            copies: 1000,
        },
        violation: None,
        add: |request, size| {
            let text = text_with("text", size.text("a"));
            let card = json!({"type": "box", "duration": 1, "elements": vec![text; 4]});
            request.repeated(card, size.copies);
        },
    },
    Stressor {
        name: "different expressions",
        size: Size {
            bytes: 300_000,
            copies: 1,
        },
        violation: None,
        add: |request, size| {
            request.element(text_with("text", placeholders(size, "e and @")));
        },
    },
    Stressor {
        name: "a long replacement for every character",
        size: Size {
            bytes: 30_000,
            copies: 1,
        },
        violation: Some("10000 fuel"),
        add: |request, size| {
            let name = request.variable(json!({"type": "text"}), json!(size.text("x")));
            request.element(text_with("if", format!("{name}|replace('x', {name})")));
        },
    },
    Stressor {
        name: "concatenated samples",
        size: Size {
            bytes: 600_000,
            copies: 1,
        },
        violation: None,
        add: |request, size| {
            let expression = format!("'' if n else {}@", "choice~".repeat(65));
            request.element(text_with("text", placeholders(size, &expression)));
        },
    },
    Stressor {
        name: "a chain of names that doubles a sample",
        size: Size {
            bytes: 0,
            copies: 99,
        },
        violation: None,
        add: |request, size| {
            let mut names = json!({"a0": "choice"});
            for index in 0..size.copies {
                names[format!("a{}", index + 1)] = json!(format!("a{index} ~ a{index}"));
            }
            request.element(text_with("let", names));
        },
    },
    Stressor {
        name: "many names for long texts",
        size: Size {
            bytes: 150_000,
            copies: 100,
        },
        violation: Some("in scope exceed"),
        add: |request, size| {
            let name = request.variable(json!({"type": "text"}), json!(size.text("x")));
            let names = fields(size.copies, &json!(format!("{name} ~ n")));
            request.element(text_with("let", names));
        },
    },
    Stressor {
        name: "the most names for the longest lists",
        size: Size {
            bytes: 0,
            copies: 1000,
        },
        violation: None,
        add: |request, size| {
            let list = request.list(&json!({}), vec![json!({}); size.copies]);
            request.element(text_with(
                "let",
                fields(100, &json!(format!("{list}|list"))),
            ));
        },
    },
    Stressor {
        name: "a long default list in many items",
        size: Size {
            bytes: 0,
            copies: 1000,
        },
        violation: None,
        add: |request, size| {
            let items = vec![json!({}); size.copies];
            let declared = json!({"f": {"type": "list", "fields": {}, "default": items}});
            let list = request.list(&declared, items);
            let names = fields(20, &json!(format!("{list}|map(attribute='f')")));
            request.element(text_with("let", names));
        },
    },
    Stressor {
        name: "many inner items, and copies of copies of an empty object",
        size: Size {
            bytes: 1_500_000,
            copies: 1000,
        },
        violation: Some("of memory"),
        add: |request, size| {
            let declared = json!({"f": {"type": "list", "fields": {}}});
            let item = json!({"f": vec![json!({}); size.copies]});
            let list = request.list(&declared, vec![item; size.bytes / 3010]);
            let inner = json!([{"repeat": {"over": "a.f", "as": "b"}}]);
            request.element(text_with(
                "x",
                json!([{"repeat": {"over": list, "as": "a"}, "x": inner}]),
            ));
        },
    },
    Stressor {
        name: "dropped IDs in four levels of repeats",
        size: Size {
            bytes: 2000,
            copies: 500,
        },
        violation: Some("exceeds the limit"),
        add: |request, size| {
            let children = size.array(|index| json!({"id": format!("d{index}")}));
            let mut scene = json!({"type": "scene", "if": "no", "elements": children});
            for alias in ["a", "b", "c"] {
                scene["repeat"] = json!({"over": "[1, 2]", "as": alias});
                scene = json!({"type": "scene", "elements": [scene]});
            }
            request.repeated(scene, size.copies);
        },
    },
    Stressor {
        name: "the densest valid composition",
        size: Size {
            bytes: 65_000,
            copies: 46,
        },
        violation: None,
        add: |request, size| {
            let words = size.array(|_| json!({"word": "a"}));
            request.repeated(text_with("words", words), size.copies);
        },
    },
    Stressor {
        name: "the most dropped IDs",
        size: Size {
            bytes: 464,
            copies: 1000,
        },
        violation: None,
        add: |request, size| {
            let children = size.array(|index| json!({"id": format!("d{index:05}")}));
            let time = json!({"with": "start", "offset": 1});
            request.element(text_with("id", "start"));
            request.repeated(
                json!({"type": "scene", "if": "no", "time": time, "elements": children}),
                size.copies,
            );
        },
    },
    Stressor {
        name: "small objects in a repeat",
        size: Size {
            bytes: 20_000,
            copies: 500,
        },
        violation: Some("of memory"),
        add: |request, size| {
            let objects = size.array(|_| nested("", json!(0)));
            request.repeated(text_with("x", objects), size.copies);
        },
    },
    Stressor {
        name: "placeholders with long paths",
        size: Size {
            bytes: 100_000,
            copies: 1,
        },
        violation: Some("of memory"),
        add: |request, size| {
            let placeholders = size.array(|_| json!("{{n}}"));
            request.element(text_with("x", nested(&"\u{7f}".repeat(64), placeholders)));
        },
    },
    Stressor {
        name: "an element that is no object in a repeat",
        size: Size {
            bytes: 1_000_000,
            copies: 200,
        },
        violation: Some("of memory"),
        add: |request, size| {
            request.repeated(
                json!({"type": "scene", "elements": [size.text("x")]}),
                size.copies,
            );
        },
    },
    Stressor {
        name: "a long time for many dropped IDs",
        size: Size {
            bytes: 500_000,
            copies: 500,
        },
        violation: Some("of memory"),
        add: |request, size| {
            let children = vec![json!({"id": "d"}); size.copies];
            request.element(
                json!({"type": "scene", "if": "no", "time": size.text("x"), "elements": children}),
            );
        },
    },
    Stressor {
        name: "a long time for the scenes after a dropped one",
        size: Size {
            bytes: 500_000,
            copies: 400,
        },
        violation: Some("of memory"),
        add: |request, size| {
            request.element(json!({"type": "scene", "if": "no", "time": size.text("x")}));
            request.repeated(json!({"type": "scene", "visible": false}), size.copies);
        },
    },
    Stressor {
        name: "many references to all copies",
        size: Size {
            bytes: 300_000,
            copies: 500,
        },
        violation: Some("of memory"),
        add: |request, size| {
            let id = "r".repeat(200);
            request.repeated(text_with("id", id.as_str()), size.copies);
            request.group(json!({"id": "all", "member_ids": size.array(|_| json!(id))}));
        },
    },
    Stressor {
        name: "a large group in a repeated scene",
        size: Size {
            bytes: 1_000_000,
            copies: 200,
        },
        violation: Some("of memory"),
        add: |request, size| {
            request.repeated(
                json!({"type": "scene", "elements": [text_with("id", "m")]}),
                size.copies,
            );
            request.group(json!({"id": size.text("g"), "member_ids": ["m"]}));
        },
    },
    Stressor {
        name: "long options in many violations",
        size: Size {
            bytes: 1_900_000,
            copies: 100,
        },
        violation: Some("unknown option"),
        add: |request, size| {
            let declared = json!({"f": {"type": "enum", "options": [size.text("x")]}});
            request.list(&declared, vec![json!({"f": "?"}); size.copies]);
        },
    },
    Stressor {
        name: "many violations of declarations",
        size: Size {
            bytes: 1_500_000,
            copies: 1,
        },
        violation: Some("unknown field"),
        add: |request, size| {
            let mut declaration = fields(100, &json!(0));
            declaration["type"] = json!("text");
            let name = |index| format!("{index}{}", "\u{7f}".repeat(64));
            let declared: Value = (0..100)
                .map(|index| (name(index), declaration.clone()))
                .collect();
            for _ in 0..size.bytes / 90_000 {
                request.list(&declared, Value::Null);
            }
        },
    },
    Stressor {
        name: "a list in a string",
        size: Size {
            bytes: 1_000_000,
            copies: 1,
        },
        violation: Some("1000 items"),
        add: |request, size| {
            let items = size.text("[[[[[[[[0]]]]]]]],");
            request.list(&json!({}), format!("[{items}0]"));
        },
    },
    Stressor {
        name: "a group with the ID of its member's copy",
        size: Size {
            bytes: 0,
            copies: 1,
        },
        violation: Some("of memory"),
        add: |request, size| {
            request.repeated(
                json!({"type": "scene", "elements": [text_with("id", "c")]}),
                size.copies,
            );
            request.group(json!({"id": "c.1", "member_ids": ["c"]}));
        },
    },
    Stressor {
        name: "many values, a full cache and a full tree",
        size: Size {
            bytes: 1_900_000,
            copies: 500,
        },
        violation: Some("of memory"),
        add: |request, size| {
            let text = json!({"type": "text"});
            let declared = json!({"a": text, "b": text, "c": text});
            for _ in 0..size.bytes / 23_500 {
                request.list(&declared, vec![json!({"a": "", "b": "", "c": ""}); 1000]);
            }
            let small = size.divided(75);
            request.element(text_with("text", placeholders(small, "n+@")));
            request.repeated(
                text_with("x", small.array(|_| nested("", json!(0)))),
                size.copies,
            );
        },
    },
];
