//! Generates the reference tables of `docs/elements` from the contract and the catalogue. Each is written between
//! `<!-- generated: NAME -->` and `<!-- end -->`; the prose around them is edited in place.
//! `make regenerate ONLY=pages` updates them.

use std::fmt::Write as _;
use std::path::Path;

use serde_json::{Map, Value};
use shaders::catalogue::{self, BLENDS, EFFECTS, Exit, MOTIONS, PRESETS, TRANSITIONS};

use super::contract::fit_speed::FitSpeed;
use super::contract::inner_keyframes::{CounterKeyframes, EffectKeyframes};
use super::contract::motion_blur::MotionBlur;
use super::contract::spans::TextSpan;
use super::contract::target::Target;
use super::contract::text_defaults::InheritedStyle;
use super::contract::text_marquee::Marquee;
use super::contract::{
    ChromaSettings, Clip, Common, Composition, Effect, Elements, Encoding, Motion, PictureLook,
    S3Destination, Transition, Visual, Word, WordAnimation,
};
use super::fields::object::{Change, Field, Object as _, Presence, Table};
use super::flex::FlexItem;
use super::{
    Counter, CustomAnimation, CustomAnimations, CustomKeyframe, Duck, Emphasis, Focus, Gradient,
    GradientStop, Group, KeyTime, Redaction, RelativeEnd, RelativeTime, Share, SilenceRemoval,
    SourceRange, StackLayout, StyledWord, TimeWindow, Trim, TrimKeyframe, Utterance,
};

/// Enums with more values are listed in the catalogue instead of the field table.
const MAX_LISTED: usize = 12;

/// The field groups that several elements include, each with its heading in `common.md`.
const COMMON: [(&Table, &str); 5] = [
    (Common::TABLE, "Identity and timing"),
    (Visual::TABLE, "Layout and compositing"),
    (PictureLook::TABLE, "Cropping and colour"),
    (Clip::TABLE, "Trimming and audio"),
    (InheritedStyle::TABLE, "Inherited text style"),
];

/// Elements that have all the fields of another, whose page documents them.
const BASES: [(&str, &str); 2] = [("box", "scene"), ("media", "video")];

/// Every object except the elements, with a link to the section that documents it.
const OBJECTS: [(&Table, &str); 40] = [
    (MotionBlur::TABLE, "animation.md#motion-blur"),
    (Target::TABLE, "animation.md#aiming-at-an-element"),
    (EffectKeyframes::TABLE, "animation.md#effects-and-counters"),
    (CounterKeyframes::TABLE, "animation.md#effects-and-counters"),
    (FitSpeed::TABLE, "late-values.md#fitted-speed"),
    (Utterance::TABLE, "audio.md#speech"),
    (FlexItem::TABLE, "box.md#children"),
    (SourceRange::TABLE, "video.md#cuts"),
    (SilenceRemoval::TABLE, "video.md#cuts"),
    (Redaction::TABLE, "video.md#redaction"),
    (Focus::TABLE, "image.md#focus"),
    (Trim::TABLE, "shape.md#trim"),
    (TrimKeyframe::TABLE, "shape.md#trim"),
    (Gradient::TABLE, "shape.md#gradients"),
    (GradientStop::TABLE, "shape.md#gradients"),
    (Counter::TABLE, "text.md#counters"),
    (StyledWord::TABLE, "text.md#word-styles"),
    (Emphasis::TABLE, "text.md#word-styles"),
    (TextSpan::TABLE, "text.md#spans"),
    (Marquee::TABLE, "text.md#marquee"),
    (KeyTime::TABLE, "animation.md#keyframes"),
    (Group::TABLE, "animation.md#groups"),
    (StackLayout::TABLE, "animation.md#stacks"),
    (CustomAnimations::TABLE, "animation.md#custom-animations"),
    (CustomAnimation::TABLE, "animation.md#custom-animations"),
    (CustomKeyframe::TABLE, "animation.md#custom-animations"),
    (RelativeTime::TABLE, "animation.md#relative-timing"),
    (Share::TABLE, "animation.md#relative-timing"),
    (RelativeEnd::TABLE, "animation.md#relative-timing"),
    (Duck::TABLE, "audio.md#ducking"),
    (Composition::TABLE, "README.md#fields"),
    (Encoding::TABLE, "README.md#encoding"),
    (TimeWindow::TABLE, "README.md#window"),
    (S3Destination::TABLE, "README.md#destination"),
    (Transition::TABLE, "README.md#transitions"),
    (Motion::TABLE, "catalogue.md#motions"),
    (Effect::TABLE, "catalogue.md#effects"),
    (ChromaSettings::TABLE, "catalogue.md#chroma-key"),
    (WordAnimation::TABLE, "captions.md#word-animation"),
    (Word::TABLE, "captions.md#word-timings"),
];

/// Formats names as comma-separated code spans.
fn code_list<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    let names: Vec<_> = names.into_iter().map(|name| format!("`{name}`")).collect();
    names.join(", ")
}

/// The type column of a field. Units and ranges are in its description.
fn type_label(schema: &Value) -> String {
    if let Some(names) = schema["enum"].as_array() {
        return if names.iter().any(|name| name == "ease_in") {
            "[easing](animation.md#easings) name".to_owned()
        } else if names.len() > MAX_LISTED {
            "[catalogue](catalogue.md) name".to_owned()
        } else {
            code_list(names.iter().filter_map(Value::as_str))
        };
    }
    if let Some(name) = schema["const"].as_str() {
        return format!("`{name}`");
    }
    if let Some(reference) = schema["$ref"].as_str() {
        let name = reference.rsplit('/').next().unwrap_or_default();
        let object = OBJECTS.iter().find(|(table, _)| table.name == name);
        return object.map_or_else(|| name.to_owned(), |(_, link)| format!("[{name}]({link})"));
    }
    if let Some(kinds) = schema["anyOf"].as_array() {
        let kinds: Vec<_> = kinds.iter().map(type_label).collect();
        return kinds.join(" or ");
    }
    match schema["type"].as_str().unwrap_or("value") {
        "array" => format!("array of {}", type_label(&schema["items"])),
        kind => kind.to_owned(),
    }
}

/// A Markdown table.
fn markdown<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let mut table = format!("| {} |\n|{}\n", head.join(" | "), " --- |".repeat(N));
    for row in rows {
        let _ = writeln!(table, "| {} |", row.join(" | "));
    }
    table
}

/// A table of the fields that are supported.
fn field_table(fields: &[Field]) -> String {
    let supported = fields.iter().filter(|field| field.is_rendered);
    let rows = supported.map(|field| {
        let default = match field.presence {
            Presence::Required => "required".to_owned(),
            Presence::Optional => "—".to_owned(),
            Presence::Default(json) => format!("`{json}`"),
        };
        let kind = type_label(&field.kind.schema(&mut Map::new()));
        [
            code_list([field.name]),
            kind,
            default,
            field.doc.trim().to_owned(),
        ]
    });
    markdown(["Field", "Type", "Default", "Description"], rows)
}

/// An element's changes to a field group. `None`: it does not include the group.
fn changes(element: &Table, common: &Table) -> Option<&'static [Change]> {
    element
        .groups
        .iter()
        .find(|group| group.table.name == common.name)
        .map(|group| group.changes)
}

fn change_label(change: &Change) -> String {
    let name = change.name;
    match change.presence {
        _ if !change.is_rendered => format!("`{name}` is not supported"),
        Presence::Required if name == "duration" => format!("`{name}` is required outside a box"),
        Presence::Required => format!("`{name}` is required"),
        Presence::Optional => format!("`{name}` is optional"),
        Presence::Default(json) => format!("`{name}` defaults to `{json}`"),
    }
}

/// Removes the fields that `other` documents.
fn remove_shared(fields: &mut Vec<Field>, other: &Table) {
    let shared = other.fields();
    fields.retain(|field| {
        shared
            .iter()
            .all(|other| (other.name, other.doc) != (field.name, field.doc))
    });
}

/// An element's own fields, then links to its other fields with what differs in it.
fn element_section(element: &Table) -> String {
    let mut own = element.fields();
    own.retain(|field| field.name != "type" && field.is_rendered);
    let mut links = Vec::new();
    let mut differences = Vec::new();
    for (common, heading) in COMMON {
        let Some(changes) = changes(element, common) else {
            continue;
        };
        remove_shared(&mut own, common);
        let title = heading.to_lowercase();
        links.push(format!("[{title}](common.md#{})", title.replace(' ', "-")));
        let listed = changes.iter().filter(|change| change.is_listed);
        differences.extend(listed.map(change_label));
    }
    let mut section = String::new();
    for base in Elements::TABLES {
        if BASES.contains(&(element.name, base.name)) {
            remove_shared(&mut own, base);
            let _ = writeln!(
                section,
                "It has the fields of a [{0}]({0}.md#fields).\n",
                base.name
            );
        }
    }
    if !own.is_empty() {
        section += &field_table(&own);
        section += "\n";
    }
    let _ = writeln!(
        section,
        "Its common fields are those for {}.",
        links.join(", ")
    );
    if !differences.is_empty() {
        let _ = writeln!(section, "Here, {}.", differences.join("; "));
    }
    section
}

/// The fields of an object other than an element. The composition's text style is on the common page.
fn object_table(object: &Table) -> String {
    let mut fields = object.fields();
    remove_shared(&mut fields, InheritedStyle::TABLE);
    field_table(&fields)
}

/// The elements that include a field group, then its fields.
fn common_section(common: &Table) -> String {
    let elements: Vec<_> = Elements::TABLES
        .into_iter()
        .filter(|element| changes(element, common).is_some())
        .map(|element| format!("[{0}]({0}.md)", element.name))
        .collect();
    let table = field_table(
        &Table {
            groups: &[],
            ..*common
        }
        .fields(),
    );
    format!("Elements: {}.\n\n{table}", elements.join(", "))
}

/// A table of catalogue names and their descriptions.
fn names(rows: impl Iterator<Item = (&'static str, &'static str)>) -> String {
    let rows = rows.map(|(name, about)| [code_list([name]), about.to_owned()]);
    markdown(["Name", "Description"], rows)
}

/// An item's description with its strip, and its measured cost.
fn item(kind: &str, name: &str, about: &str) -> [String; 2] {
    let key = format!("{kind}:{name}\t");
    let costs = include_str!("../timeline/plan/costs.tsv");
    let cost = costs.lines().find_map(|line| line.strip_prefix(&key));
    [
        format!("`{name}`: {about}<br>![{name}](../pictures/catalogue/{kind}s-{name}.jpg)"),
        cost.unwrap_or("not measured").to_owned(),
    ]
}

fn motion_parameters(row: &catalogue::Motion) -> String {
    let direction = match row.exit {
        Exit::Never if row.loops => "Loop",
        Exit::Never if !row.hides => "Camera move",
        Exit::Never => "Entrance",
        Exit::Reversed => "Entrance; exit with `reversed`",
        Exit::ReversedByCharacter => "Entrance; exit with `reversed` per character",
        Exit::Always => "Exit",
    };
    match (row.moves_characters, row.loops) {
        (false, _) => direction.to_owned(),
        (true, true) => format!("{direction}; character `scope`"),
        (true, false) => format!("{direction}; character `scope`, `spacing` {}", row.spacing),
    }
}

/// The transitions. Those that draw nothing come last, without a strip or a cost.
fn transition_table() -> String {
    let drawn = TRANSITIONS
        .iter()
        .filter(|row| row.is_rendered())
        .map(|row| item("transition", row.name, row.about));
    let mut table = markdown(["Type", "Cost"], drawn);
    for row in TRANSITIONS.iter().filter(|row| !row.is_rendered()) {
        let _ = writeln!(table, "| `{}`: {} | — |", row.name, row.about);
    }
    table
}

/// Every generated table, by the name in its marker.
fn tables() -> Vec<(&'static str, String)> {
    let motions = MOTIONS.iter().map(|row| {
        let [description, cost] = item("motion", row.name, row.about);
        [description, motion_parameters(row), cost]
    });
    let effects = EFFECTS
        .iter()
        .map(|row| item("effect", row.name, row.about));
    let mut tables = vec![
        ("motions", markdown(["Type", "Parameters", "Cost"], motions)),
        ("effects", markdown(["Type", "Cost"], effects)),
        ("transitions", transition_table()),
        (
            "presets",
            names(PRESETS.iter().map(|row| (row.name, row.about))),
        ),
        (
            "blends",
            names(BLENDS.iter().map(|row| (row.name, row.about))),
        ),
    ];
    tables.extend(Elements::TABLES.map(|table| (table.name, element_section(table))));
    tables.extend(COMMON.map(|(table, _)| (table.name, common_section(table))));
    tables.extend(OBJECTS.map(|(table, _)| (table.name, object_table(table))));
    tables
}

#[test]
fn field_groups_of_several_elements_are_on_the_common_page() {
    for group in Elements::TABLES.iter().flat_map(|element| element.groups) {
        let name = group.table.name;
        let users = Elements::TABLES
            .into_iter()
            .filter_map(|element| changes(element, group.table));
        let is_common = COMMON.iter().any(|(table, _)| table.name == name);
        assert_eq!(is_common, users.count() > 1, "field group {name}");
    }
}

#[test]
fn pages_say_what_requests_are_checked_by() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/elements");
    let mut remaining = tables();
    let elements = Elements::TABLES.map(|table| table.name);
    for name in elements.into_iter().chain([
        "README",
        "animation",
        "captions",
        "catalogue",
        "common",
        "late-values",
    ]) {
        let file = folder.join(format!("{name}.md"));
        let stored = std::fs::read_to_string(&file).expect("a page");
        let mut page = stored.clone();
        remaining.retain(|(name, table)| {
            let marker = format!("<!-- generated: {name} -->\n");
            let Some(start) = page.find(&marker).map(|at| at + marker.len()) else {
                return true;
            };
            let length = page[start..].find("<!-- end -->").expect("an end marker");
            page.replace_range(start..start + length, &format!("\n{table}\n"));
            false
        });
        if std::env::var_os("UPDATE_DOCS").is_some() {
            std::fs::write(&file, page).expect("a page is written");
        } else {
            assert!(
                stored == page,
                "docs/elements/{name}.md is out of date: run make regenerate ONLY=pages"
            );
        }
    }
    assert_eq!(remaining, [], "tables without a marker in docs/elements");
}
