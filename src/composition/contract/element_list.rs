//! Reads nested elements into one list, in which each scene precedes its elements.

use serde_json::{Map, Value, json};

use super::flex::{AUTO_HEIGHT, AUTO_WIDTH, BOX, FlexContainer, FlexItem, Position, UNTIL_END};
use super::media::MEDIA;
use super::stated::Stated;
use super::{
    Audio, Element, ElementGiven, ElementKind, ElementType, Image, SceneElement, Shape, Text,
    Video, Waveform,
};
use crate::ViolationCode;
use crate::fields::names::{Choice, Named};
use crate::fields::nested::{Items, each};
use crate::fields::object::{Change, Described, Kind, Object, Part, Table, reader};
use crate::fields::report::{Report, item, member};
use crate::fields::schema::{define, reference};
use crate::fields::type_name;

/// Levels of scenes and boxes.
const MAX_DEPTH: usize = 8;

impl Part for Vec<Element> {
    type Given = Items<ElementGiven>;

    fn build(given: Self::Given) -> Option<Self> {
        let elements = given.into_iter().map(|(index, given)| {
            Some(Element {
                index,
                kind: ElementKind::build(given)?,
            })
        });
        elements.collect()
    }
}

/// The list of elements; which object each is depends on its `type`.
pub(crate) struct Elements;

impl Elements {
    /// The objects, in the order of [`ElementType`].
    pub(crate) const TABLES: [&'static Table; 9] = [
        Video::TABLE,
        Image::TABLE,
        Text::TABLE,
        Audio::TABLE,
        Shape::TABLE,
        Waveform::TABLE,
        SceneElement::TABLE,
        BOX,
        MEDIA,
    ];

    /// The element types that have a field, as a phrase.
    pub(crate) fn types_with(field: &str) -> Option<String> {
        let has_field = |table: &&Table| {
            table
                .fields()
                .iter()
                .any(|known| known.name == field && known.is_rendered)
        };
        let names: Vec<_> = Self::TABLES
            .into_iter()
            .filter(has_field)
            .map(|table| table.name)
            .collect();
        (!names.is_empty()).then(|| format!("{} elements", names.join(", ")))
    }
}

impl Described for Elements {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        for table in Self::TABLES {
            define(table, definitions);
        }
        let element = Self::TABLES.map(|table| reference(table.name));
        definitions.insert("element".into(), json!({ "oneOf": element }));
        json!({ "type": "array", "items": reference("element") })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!([{ "type": "text", "text": "other", "duration": 1 }])
    }
}

impl Kind for Elements {
    type Given = Items<ElementGiven>;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        let (count, limit) = (count(value), report.limits.elements);
        if count > limit {
            let message = format!(
                "{count} elements exceed the limit of {limit}, the server's setting limits.elements"
            );
            report.violation(path, ViolationCode::LimitExceeded, message);
            return None;
        }
        let mut flat = Vec::new();
        flatten(value, path, (None, 0), &mut flat, report)?;
        Some(flat)
    }
}

/// The elements of a scene, which [`Elements`] reads. The member is their number.
pub(super) struct Children;

impl Described for Children {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        Elements.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        Elements.another()
    }
}

impl Kind for Children {
    type Given = usize;

    fn read(&self, value: &Value, _: &str, _: &mut Report<'_>) -> Option<usize> {
        Some(value.as_array().map_or(0, Vec::len))
    }
}

fn count(list: &Value) -> usize {
    list.as_array()
        .into_iter()
        .flatten()
        .map(|element| 1 + count(&element["elements"]))
        .sum()
}

/// Appends `list`, which is in `depth` scenes.
fn flatten(
    list: &Value,
    path: &str,
    (parent, depth): (Option<usize>, usize),
    flat: &mut Items<ElementGiven>,
    report: &mut Report<'_>,
) -> Option<()> {
    let is_in_box = parent.is_some_and(|parent| flat[parent].1.is_box());
    let elements = each(list, path, report, |value, path, report| {
        element(value, is_in_box, path, report)
    })?;
    for (position, mut given) in elements {
        let (index, path, children) = (
            flat.len(),
            item(path, position),
            &list[position]["elements"],
        );
        let common = given.common_mut();
        (common.parent, common.path) = (parent, path.clone());
        let is_scene = matches!(given, ElementGiven::Scene(_));
        flat.push((index, given));
        if is_scene && depth == MAX_DEPTH {
            let message =
                format!("scenes and boxes are nested deeper than the limit of {MAX_DEPTH}");
            report.violation(&path, ViolationCode::LimitExceeded, message);
        } else if is_scene && !children.is_null() {
            flatten(
                children,
                &member(&path, "elements"),
                (Some(index), depth + 1),
                flat,
                report,
            );
        }
    }
    Some(())
}

fn element(
    value: &Value,
    is_in_box: bool,
    path: &str,
    report: &mut Report<'_>,
) -> Option<ElementGiven> {
    let Value::Object(map) = value else {
        let message = format!("must be an object, not {}", type_name(value));
        report.violation(path, ViolationCode::Type, message);
        return None;
    };
    let type_path = member(path, "type");
    let Some(kind) = map.get("type").filter(|kind| !kind.is_null()) else {
        let names: Vec<_> = ElementType::all().map(Named::name).collect();
        let message = format!("element requires a type: one of {}", names.join(", "));
        report.violation(&type_path, ViolationCode::Required, message);
        return None;
    };
    let kind = Choice::<ElementType>::NEW.read(kind, &type_path, report)?;
    let table = Elements::TABLES[kind as usize];
    let stated = Stated::of(map);
    let mut overrides = if is_in_box {
        child_defaults(kind, value, stated)
    } else {
        Vec::new()
    };
    if kind == ElementType::Media
        && (value["hold"] == true
            || stated.has("freeze_at")
            || !value["keyframes"]["speed"].is_null())
    {
        overrides.push(Change::default("loop", "false"));
    }
    if matches!(kind, ElementType::Box | ElementType::Media) {
        overrides.extend(table.groups.iter().flat_map(|group| group.changes));
    }
    let reader = &mut reader(table, &overrides, value, path, report)?;
    let mut given = match kind {
        ElementType::Video | ElementType::Media => {
            let mut video = Video::read(reader);
            video.may_be_image = kind == ElementType::Media;
            ElementGiven::Video(video)
        }
        ElementType::Scene | ElementType::Box => {
            let mut scene = SceneElement::read(reader);
            scene.flex = (kind == ElementType::Box).then(|| FlexContainer::read(reader));
            ElementGiven::Scene(scene)
        }
        ElementType::Image => ElementGiven::Image(Image::read(reader)),
        ElementType::Text => ElementGiven::Text(Text::read(reader)),
        ElementType::Shape => ElementGiven::Shape(Shape::read(reader)),
        ElementType::Waveform => ElementGiven::Waveform(Waveform::read(reader)),
        ElementType::Audio => ElementGiven::Audio(Audio::read(reader)),
    };
    if let Some(visual) = given
        .visual_mut()
        .filter(|_| is_in_box || kind == ElementType::Box)
    {
        let item = visual.item.insert(FlexItem::read(reader));
        if !is_in_box {
            item.position = Some(Position::Absolute);
        }
    }
    given.common_mut().stated = stated;
    given.common_mut().aims = super::aim::read(&given, value, path, report);
    Some(given)
}

/// The defaults that differ in a box.
fn child_defaults(kind: ElementType, fields: &Value, stated: Stated) -> Vec<Change> {
    let needs_duration = match kind {
        ElementType::Image | ElementType::Media | ElementType::Shape => true,
        ElementType::Text => stated.lacks(&["captions_url", "transcript_source", "follow"]),
        ElementType::Video | ElementType::Audio => {
            fields["loop"] == true || stated.has("freeze_at")
        }
        // That of a scene depends on its elements: see `check::defaults`.
        ElementType::Waveform | ElementType::Scene | ElementType::Box => false,
    };
    let mut defaults = Vec::from_iter(needs_duration.then_some(UNTIL_END));
    if fields["position"] != "absolute" {
        defaults.extend([
            AUTO_WIDTH,
            AUTO_HEIGHT,
            Change::default("text_align", "\"start\""),
        ]);
    }
    defaults
}
