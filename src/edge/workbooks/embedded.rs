//! Finds `{"workbook": "<Base64>"}` in a JSON body, as a batch's `rows` or a list in `values`, without building its tree.

use std::ops::Range;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_PAD_INDIFFERENT;
use serde::de::{Deserializer as _, Error as _, MapAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;

use super::{FILTERED_ROWS, SHEET, member};
use crate::composition::{Violation, ViolationCode};
use crate::template::SheetOptions;

pub(super) const FIELD: &str = "workbook";
/// Each takes a process.
const MAX_WORKBOOKS: usize = 8;
/// More than a request or its `values` can have.
const MAX_MEMBERS: usize = 256;

pub(super) fn may_have_workbook(json: &[u8]) -> bool {
    memchr::memmem::find(json, b"\"workbook\"").is_some()
}

type Members<'a> = Vec<(String, &'a RawValue)>;

struct MembersVisitor;

impl<'a> Visitor<'a> for MembersVisitor {
    type Value = Members<'a>;

    fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut object: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::new();
        while let Some(entry) = object.next_entry()? {
            members.push(entry);
            if members.len() > MAX_MEMBERS {
                return Err(A::Error::custom("too many members"));
            }
        }
        Ok(members)
    }
}

/// Those of an object. Other JSON has none, and is judged by its route.
fn members(json: &[u8]) -> Members<'_> {
    let mut reader = serde_json::Deserializer::from_slice(json);
    reader.deserialize_map(MembersVisitor).unwrap_or_default()
}

/// Collects the values in the object at `path` that may be tables, with their paths.
fn tables<'a>(json: &'a [u8], path: &str, found: &mut Members<'a>) {
    for (name, value) in members(json) {
        let inner = member(path, &name);
        match (path, name.as_str()) {
            ("", "render_request" | "values") | ("render_request", "values") => {
                tables(value.get().as_bytes(), &inner, found);
            }
            ("", "rows") | ("values" | "render_request.values", _) => found.push((inner, value)),
            _ => {}
        }
    }
}

pub(super) struct Embedded {
    /// That of its object, such as `values.days`.
    pub(super) path: String,
    /// The bytes of that object in the body.
    pub(super) range: Range<usize>,
    pub(super) file: Vec<u8>,
    pub(super) options: SheetOptions,
    /// The object's other members, each after a comma.
    others: String,
}

impl Embedded {
    /// Those of a body, in order.
    pub(super) fn all(body: &[u8]) -> Result<Vec<Self>, Vec<Violation>> {
        let mut candidates = Vec::new();
        tables(body, "", &mut candidates);
        let mut found = Vec::new();
        for (path, table) in candidates {
            let table = table.get().as_bytes();
            let members = members(table);
            // A column of that name has an array.
            if !members
                .iter()
                .any(|(name, value)| name == FIELD && !value.get().starts_with('['))
            {
                continue;
            }
            if found.len() == MAX_WORKBOOKS {
                let message = format!("a request has at most {MAX_WORKBOOKS} workbooks");
                return Err(rejected(path, ViolationCode::LimitExceeded, &message));
            }
            let start = table.as_ptr().addr() - body.as_ptr().addr();
            found.push(Self::read(path, start..start + table.len(), members)?);
        }
        Ok(found)
    }

    fn read(
        path: String,
        range: Range<usize>,
        members: Members<'_>,
    ) -> Result<Self, Vec<Violation>> {
        let mut file = Vec::new();
        let mut options = SheetOptions {
            annotated: true,
            ..SheetOptions::default()
        };
        let mut others = String::new();
        for (name, value) in members {
            let invalid = |code, message| rejected(member(&path, &name), code, message);
            let text = || {
                let text = serde_json::from_str::<Option<String>>(value.get());
                text.map_err(|_| invalid(ViolationCode::Type, "must be a string"))
            };
            match name.as_str() {
                FIELD => {
                    let encoded = text()?.unwrap_or_default().replace(['\r', '\n'], "");
                    file = STANDARD_PAD_INDIFFERENT.decode(encoded).map_err(|_| {
                        invalid(
                            ViolationCode::Type,
                            "must be the bytes of an .xlsx file in Base64",
                        )
                    })?;
                }
                SHEET => options.sheet = text()?,
                FILTERED_ROWS => {
                    let choice = text()?.map(|choice| choice.parse()).transpose();
                    options.filtered_rows =
                        choice.map_err(|problem| invalid(ViolationCode::Enum, problem))?;
                }
                "csv" | "rows" => {
                    return Err(invalid(ViolationCode::Conflict, "excludes workbook"));
                }
                _ => others += &format!(",{}:{value}", Value::from(name.as_str())),
            }
        }
        Ok(Self {
            path,
            range,
            file,
            options,
            others,
        })
    }

    /// The object that replaces it.
    pub(super) fn table(&self, csv: &str) -> String {
        format!("{{\"csv\":{}{}}}", Value::from(csv), self.others)
    }
}

fn rejected(path: String, code: ViolationCode, message: &str) -> Vec<Violation> {
    vec![Violation {
        path,
        code,
        message: message.to_owned(),
        suggestion: None,
    }]
}
