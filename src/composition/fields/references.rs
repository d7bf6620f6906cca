//! Fields that name a file or another element. Templates, the CLI and the MCP server find them by these declarations.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::{Map, Value};

use super::object::{Described, Kind, Object as _};
use super::report::Report;
use super::spelled::{HTTP_URL, NAME, Spelled};
use crate::Composition;
use crate::contract::Elements;

/// What a field refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Referent {
    File,
    Clip,
}

/// A string that refers to something.
pub(crate) struct Reference(Spelled<String>, Referent);

/// The URL of a source. It is the contract's only kind for one, so every media field is declared as such.
pub(crate) const MEDIA_URL: Reference = Reference(HTTP_URL, Referent::File);
/// The ID of the video or audio element that an element takes its content and timing from.
pub(crate) const CLIP_ID: Reference = Reference(NAME, Referent::Clip);
/// The ID of an element in the same list. Templates relink it like a [`CLIP_ID`].
pub(crate) const SIBLING_ID: Reference = CLIP_ID;

impl Described for Reference {
    fn referent(&self) -> Option<Referent> {
        Some(self.1)
    }

    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        self.0.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl Kind for Reference {
    type Given = String;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<String> {
        self.0.read(value, path, report)
    }
}

/// The referring fields of the composition and of all element types.
static FIELDS: LazyLock<BTreeMap<&'static str, Referent>> = LazyLock::new(|| {
    let mut referring = BTreeMap::new();
    for table in Elements::TABLES.into_iter().chain([Composition::TABLE]) {
        for field in table.fields() {
            referring.extend(field.kind.referent().map(|referent| (field.name, referent)));
        }
    }
    referring
});

/// Whether a field of this name, in a composition or an element, holds the URL of a source.
pub fn is_media_field(name: &str) -> bool {
    FIELDS.get(name) == Some(&Referent::File)
}

/// The fields that hold a `CLIP_ID` or a `SIBLING_ID`.
pub fn clip_id_fields() -> impl Iterator<Item = &'static str> {
    FIELDS
        .iter()
        .filter(|(_, referent)| **referent == Referent::Clip)
        .map(|(name, _)| *name)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Also catches a wrapping kind that does not pass its referent on, and a media field in a nested object.
    #[test]
    fn every_url_of_the_schema_but_the_webhook_is_a_media_field() {
        let schema = crate::json_schema();
        let objects = schema["$defs"]
            .as_object()
            .unwrap()
            .values()
            .chain([&schema]);
        let mut found = 0;
        for (name, field) in objects
            .filter_map(|object| object["properties"].as_object())
            .flatten()
        {
            let is_url = field.to_string().contains(r#""format":"uri""#) && name != "webhook_url";
            assert_eq!(is_media_field(name), is_url, "{name}");
            found += usize::from(is_url);
        }
        assert!(found >= 7, "{found}");
    }
}
