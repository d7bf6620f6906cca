//! Pages about elements, made from the contract's descriptions: `UPDATE_DOCS=1 cargo test pages` writes them.

use std::fmt::Write as _;
use std::path::Path;

use serde_json::{Map, Value};
use shaders::catalogue::{BLENDS, EFFECTS, MOTIONS, PRESETS, TRANSITIONS};

use super::contract::Elements;
use super::fields::object::{Presence, Table};
use super::{Composition, Effect, Encoding, Motion, S3Destination, Transition, WordAnimation};
use crate::composition::fields::object::Object as _;

/// A list of names that is longer is on the page of the catalogue.
const LISTED: usize = 12;

/// What word styles look like.
const CAPTIONS: &str = "
Words are found in `text` in order, whatever their case and the signs at them. If one of them is not there, the words
themselves are written, with a warning (`words_differ`).

| style | before a word is spoken | while it is spoken | afterwards |
| --- | --- | --- | --- |
| `color` | like all others | in `background_color`, or yellow; of hollow letters, their outline | like all others |
| `box` | like all others | on a box of `background_color`, or violet | like all others |
| `glow` | 40 % opaque | light round it, in `shadow_color` or the colour of its letters | opaque |
| `scale_pop` | not there | pops up | stays |
| `slide_up` | not there | glides up to its place | stays |
| `fly_in` | not there | flies in from where the line goes on | stays |

With `background: true`, `background_color` is the plate's: `color` and `box` have colours of their own then. Without an
offset or a blur, the `shadow_color` of words that glow is their light's alone. A word stays marked over a pause of up to
0.15 s before the next one.

## `captions_url`

A file of captions, SRT or VTT in UTF-8 (or UTF-16 with a byte order mark), of 4 MiB and 10,000 captions at most: a URL, or an
upload of type `application/x-subrip` or `text/vtt`. Each caption is shown in the element's place and style at its own time, which
counts from the element's `time`, and none after its `duration`. Those that are there together are written below each other.
Colours, fonts, places and other marks in the file are left out, because the element has its own. With `word_animation`, the time of
a caption is spread over its words by their letters; times within the text of a WebVTT file say it exactly. Each caption comes by
the `animation_preset`; one that is added to others is there at once.

## `animation_preset`

How a text comes, character by character, in 60 % of its time at most; the loops go on. All names are
[in the catalogue](catalogue.md#animation-presets); `slideUp` is `slide_up`, `burst` is `explode` and `wavey` is `wave`. An
unknown name changes nothing, with a warning (`unknown_animation_preset`) that names the nearest one. With `motion`, both apply;
with `word_animation`, the preset is ignored, with the same warning.
";

/// What a field takes, in a few words.
fn takes(schema: &Value) -> String {
    if let Some(names) = schema["enum"].as_array() {
        let names: Vec<_> = names.iter().filter_map(Value::as_str).collect();
        return if names.len() > LISTED {
            format!("one of [{} names](catalogue.md)", names.len())
        } else {
            names.join(", ")
        };
    }
    if let Some(name) = schema["const"].as_str() {
        return name.to_owned();
    }
    if let Some(object) = schema["$ref"].as_str() {
        return object
            .rsplit('/')
            .next()
            .unwrap_or_default()
            .replace('_', " ");
    }
    if let Some(kinds) = schema["anyOf"]
        .as_array()
        .or_else(|| schema["oneOf"].as_array())
    {
        let mut kinds: Vec<String> = kinds.iter().map(takes).collect();
        kinds.dedup();
        return kinds.join(" or ");
    }
    let kind = schema["type"].as_str().unwrap_or("value");
    let bound = |names: [&str; 2]| names.into_iter().find_map(|name| schema[name].as_f64());
    let least = bound(["minimum", "exclusiveMinimum"]);
    let most = bound(["maximum", "exclusiveMaximum"]);
    match (kind, least, most) {
        ("array", ..) => format!("list of {}", takes(&schema["items"])),
        ("number" | "integer", Some(least), Some(most)) => format!("{kind}, {least} to {most}"),
        ("number" | "integer", Some(least), None) => format!("{kind}, from {least}"),
        _ => kind.to_owned(),
    }
}

fn fields(page: &mut String, table: &Table) {
    page.push_str("| field | takes | default | |\n| --- | --- | --- | --- |\n");
    for field in table.fields() {
        let default = match field.presence {
            Presence::Required => "required".to_owned(),
            Presence::Optional => "—".to_owned(),
            Presence::Default(json) => format!("`{json}`"),
        };
        let takes = takes(&field.kind.schema(&mut Map::new()));
        let about = field.doc.trim();
        let refused = if field.is_rendered {
            ""
        } else {
            " **Not rendered by this version.**"
        };
        let _ = writeln!(
            page,
            "| `{}` | {takes} | {default} | {about}{refused} |",
            field.name
        );
    }
}

fn element(table: &Table) -> String {
    let name = table.name;
    let mut page = format!(
        "# Elements of type `{name}`\n\nMade from the descriptions that requests are checked by: \
         `UPDATE_DOCS=1 cargo test -p framelane-model pages` writes this page. What a scene's pixels are is in \
         [rendering](../rendering.md).\n\n",
    );
    let pictures: &[(&str, &str)] = match name {
        "text" => &[("text", "Texts, their outlines, plates and captions")],
        "audio" => &[],
        _ => &[
            ("places", "Boxes, fits, crops and turns"),
            (
                "looks",
                "Adjustments, effects, tables of colours, borders and shadows",
            ),
        ],
    };
    for (file, about) in pictures {
        let _ = writeln!(page, "![{about}](../pictures/{file}.png)\n");
    }
    fields(&mut page, table);
    if name == "text" {
        let _ = writeln!(page, "\n## `word_animation`\n");
        fields(&mut page, WordAnimation::TABLE);
        page.push_str(CAPTIONS);
    }
    page
}

fn catalogue() -> String {
    let mut page = "# Motions, effects, transitions, presets and blend modes\n\nMade from the catalogue: \
                    `UPDATE_DOCS=1 cargo test -p framelane-model pages` writes this page. The pictures are those that the renderer is \
                    held to; motions and transitions are shown at several moments, one below the other.\n"
        .to_owned();
    let mut list =
        |title: &str, picture: &str, table: Option<&Table>, rows: Vec<(&str, &str, bool)>| {
            let _ = writeln!(page, "\n## {title}\n");
            if !picture.is_empty() {
                let _ = writeln!(page, "![{title}](../pictures/{picture}.png)\n");
            }
            if let Some(table) = table {
                fields(&mut page, table);
                page.push('\n');
            }
            page.push_str("| name | | |\n| --- | --- | --- |\n");
            for (name, about, is_rendered) in rows {
                let refused = if is_rendered { "" } else { "not rendered yet" };
                let _ = writeln!(page, "| `{name}` | {about} | {refused} |");
            }
        };
    let motions = MOTIONS
        .iter()
        .map(|row| (row.name, row.about, row.is_rendered()));
    list("Motions", "motions", Some(Motion::TABLE), motions.collect());
    let effects = EFFECTS
        .iter()
        .map(|row| (row.name, row.about, row.is_rendered()));
    list("Effects", "looks", Some(Effect::TABLE), effects.collect());
    let transitions = TRANSITIONS
        .iter()
        .map(|row| (row.name, row.about, row.is_rendered()));
    list(
        "Transitions",
        "transitions",
        Some(Transition::TABLE),
        transitions.collect(),
    );
    let presets = PRESETS.iter().map(|row| (row.name, row.about, true));
    list("Animation presets", "", None, presets.collect());
    let blends = BLENDS.iter().map(|row| (row.name, row.about, true));
    list("Blend modes", "blends", None, blends.collect());
    page
}

#[test]
fn pages_say_what_requests_are_checked_by() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/elements");
    let mut pages: Vec<(String, String)> = Elements::TABLES
        .iter()
        .map(|table| (format!("{}.md", table.name), element(table)))
        .collect();
    pages.push(("catalogue.md".to_owned(), catalogue()));
    let mut whole =
        "# The composition\n\nThe body of `POST /v1/renders`. Its elements: [video](video.md), \
                     [image](image.md), [text](text.md), [audio](audio.md).\n\n"
            .to_owned();
    fields(&mut whole, Composition::TABLE);
    for (name, table) in [
        ("encoding", Encoding::TABLE),
        ("destination.s3", S3Destination::TABLE),
    ] {
        let _ = writeln!(whole, "\n## `{name}`\n");
        fields(&mut whole, table);
    }
    pages.push(("README.md".to_owned(), whole));
    for (name, page) in pages {
        let file = folder.join(&name);
        if std::env::var_os("UPDATE_DOCS").is_some() {
            std::fs::create_dir_all(&folder).expect("a folder");
            std::fs::write(&file, page).expect("a page is written");
        } else {
            let kept = std::fs::read_to_string(&file).unwrap_or_default();
            assert!(
                kept == page,
                "docs/elements/{name} is old: UPDATE_DOCS=1 writes it anew"
            );
        }
    }
}
