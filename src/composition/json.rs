//! Request bodies as JSON trees. Stricter than a plain parser: an object that names a key
//! twice or a tree that is too deep is refused. The meaning of the tree is not checked here.

use std::borrow::Cow;
use std::cell::Cell;
use std::fmt;
use std::sync::Arc;

use serde::de::{self, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

use super::{Dialect, Named};
use crate::charset;

/// How many arrays and objects may lie within one another.
pub const MAX_DEPTH: usize = 64;
/// The memory of an object's field, and the spare capacity that comes with its first one.
const FIELD_BYTES: usize = 136;
const OBJECT_BYTES: usize = 256;
/// `serde_json` would not read an object with this key back as it was stored.
const RESERVED_KEY: &str = "$serde_json::private::RawValue";

/// A JSON tree without duplicate keys, at most [`MAX_DEPTH`] deep. Clones share it: a tree can take ten times the
/// memory of its text.
#[derive(Debug, Clone, PartialEq)]
pub struct Json(Arc<Value>);

/// Why bytes are not a JSON tree; a 400 `invalid_json`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct ParseError {
    /// A sentence fragment with the position.
    pub message: String,
}

impl Json {
    /// A tree that is no deeper than a parsed one.
    pub fn new(value: Value) -> Self {
        Self(Arc::new(value))
    }

    /// The tree, by value.
    pub fn into_value(self) -> Value {
        Arc::unwrap_or_clone(self.0)
    }

    /// Reads one JSON value that fills `bytes`: UTF-8, or UTF-16 with a byte order mark.
    ///
    /// # Errors
    /// [`ParseError`] for malformed JSON, a key named twice and a tree deeper than
    /// [`MAX_DEPTH`].
    pub fn parse(bytes: &[u8]) -> Result<Self, ParseError> {
        Self::parse_within(bytes, usize::MAX, None)
    }

    /// Like [`Self::parse`], for a tree of at most about `max_memory` bytes, not counting its strings. `on_row` receives
    /// each item of a top-level array `rows`, which then leaves the tree.
    pub fn parse_within(
        bytes: &[u8],
        max_memory: usize,
        on_row: Option<&dyn Fn(Value)>,
    ) -> Result<Self, ParseError> {
        let (text, _, has_errors) = charset::decode(bytes, Some(charset::UTF_8));
        // The parser finds the invalid bytes, and names their place.
        let bytes = if has_errors {
            bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes)
        } else {
            text.as_bytes()
        };
        let mut deserializer = serde_json::Deserializer::from_slice(bytes);
        let memory = Cell::new(0);
        let strict = Strict {
            depth: 0,
            memory: &memory,
            max_memory,
            on_row,
        };
        let value = strict
            .deserialize(&mut deserializer)
            .and_then(|value| deserializer.end().map(|()| value))
            .map_err(|error| ParseError {
                message: explained(&error, bytes),
            })?;
        Ok(Self::new(value))
    }

    /// Takes a field away from the object that the tree is, if it has it.
    pub fn take(&mut self, field: &str) -> Option<Value> {
        Arc::make_mut(&mut self.0)
            .as_object_mut()?
            .shift_remove(field)
    }

    /// This composition with `dialect` filled in, unless it has its own. An absent field means native,
    /// so that default changes nothing.
    pub fn with_default_dialect(&self, dialect: Dialect) -> Cow<'_, Self> {
        let mut json = Cow::Borrowed(self);
        if dialect != Dialect::Native && self.0.is_object() && self.0["dialect"].is_null() {
            Arc::make_mut(&mut json.to_mut().0)["dialect"] = dialect.name().into();
        }
        json
    }

    /// The tree.
    pub fn value(&self) -> &Value {
        &self.0
    }
}

/// Builds a [`Value`], counting its depth and memory.
#[derive(Clone, Copy)]
struct Strict<'a> {
    depth: usize,
    memory: &'a Cell<usize>,
    max_memory: usize,
    /// Set only for the top-level value and its `rows`.
    on_row: Option<&'a dyn Fn(Value)>,
}

impl Strict<'_> {
    fn charge<E: de::Error>(self, bytes: usize) -> Result<(), E> {
        self.memory.set(self.memory.get() + bytes);
        if self.memory.get() > self.max_memory {
            return Err(E::custom(format_args!(
                "too many values in one row or in the template: they exceed {} MiB of memory",
                self.max_memory >> 20
            )));
        }
        Ok(())
    }

    fn within<E: de::Error>(self) -> Result<Self, E> {
        if self.depth >= MAX_DEPTH {
            return Err(E::custom(format_args!(
                "nested more than {MAX_DEPTH} levels deep"
            )));
        }
        Ok(Self {
            depth: self.depth + 1,
            on_row: None,
            ..self
        })
    }
}

impl<'de> DeserializeSeed<'de> for Strict<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Strict<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(Value::Bool(value))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(Value::from(value))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(Value::from(value))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(Value::from(value))
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(Value::from(value))
    }

    fn visit_string<E>(self, value: String) -> Result<Value, E> {
        Ok(Value::from(value))
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let inner = self.within()?;
        let mut list = Vec::new();
        let memory_before = self.memory.get();
        while let Some(item) = items.next_element_seed(inner)? {
            if let Some(on_row) = self.on_row.filter(|_| self.depth == 1) {
                on_row(item);
                self.memory.set(memory_before);
            } else {
                self.charge::<A::Error>(size_of::<Value>())?;
                list.push(item);
            }
        }
        list.shrink_to_fit();
        Ok(Value::Array(list))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Value, A::Error> {
        let inner = self.within()?;
        let mut object = Map::new();
        while let Some(key) = entries.next_key::<String>()? {
            if object.contains_key(&key) {
                return Err(de::Error::custom(format_args!("duplicate key {key:?}")));
            }
            if key == RESERVED_KEY {
                return Err(de::Error::custom(format_args!("reserved key {key:?}")));
            }
            let spare = if object.is_empty() { OBJECT_BYTES } else { 0 };
            self.charge::<A::Error>(FIELD_BYTES + spare)?;
            let on_row = self.on_row.filter(|_| self.depth == 0 && key == "rows");
            let value = entries.next_value_seed(Self { on_row, ..inner })?;
            object.insert(key, value);
        }
        Ok(Value::Object(object))
    }
}

/// The parser's message. For mistakes that it names in jargon, it says what was done and what to do instead.
fn explained(error: &serde_json::Error, bytes: &[u8]) -> String {
    let message = error.to_string();
    let (mistake, remedy) = if message.starts_with("control character") {
        (
            "a string contains a raw line break or another control character",
            "write a line break as \\n, or build the body with a JSON library",
        )
    } else if message.starts_with("invalid escape") {
        (
            "a string has a backslash that starts no escape",
            "double it, as in C:\\\\Videos, or build the body with a JSON library",
        )
    } else if message.starts_with("invalid unicode code point") && str::from_utf8(bytes).is_err() {
        (
            "a string is not UTF-8",
            "encode the body as UTF-8, not as Latin-1 or Windows-1252",
        )
    } else if [
        "lone leading surrogate",
        "unexpected end of hex escape",
        "invalid unicode code point",
    ]
    .iter()
    .any(|start| message.starts_with(start))
    {
        (
            "a string has half of a character, such as an emoji,",
            "shorten texts by characters, not by UTF-16 code units",
        )
    } else {
        return message;
    };
    format!(
        "{mistake} at line {} column {}; {remedy}",
        error.line(),
        error.column()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(text: &str) -> String {
        Json::parse(text.as_bytes()).expect_err(text).message
    }

    #[test]
    fn byte_order_marks_are_read() {
        let text = "\u{feff}{\"text\": \"é😀\"}\r\n";
        let utf16 = [u16::to_le_bytes, u16::to_be_bytes]
            .map(|order| text.encode_utf16().flat_map(order).collect());
        for bytes in utf16.into_iter().chain([text.as_bytes().to_vec()]) {
            assert_eq!(Json::parse(&bytes).expect("JSON").value()["text"], "é😀");
        }
    }

    #[test]
    fn common_mistakes_in_strings_are_named_with_their_remedy() {
        for (body, remedy) in [
            (&b"[\"one\ntwo\"]"[..], "write a line break as \\n"),
            (br#"["C:\Users"]"#, "double it"),
            (b"[\"caf\xe9\"]", "encode the body as UTF-8"),
            (br#"["a\ud83d"]"#, "shorten texts by characters"),
            (br#"["\ud83d\u0041"]"#, "shorten texts by characters"),
            (br#"["\ude00a"]"#, "shorten texts by characters"),
        ] {
            let message = Json::parse(body).expect_err(remedy).message;
            assert!(
                message.contains(remedy) && message.contains(" column "),
                "{message}"
            );
        }
    }

    #[test]
    fn malformed_json_is_refused_with_its_position() {
        for text in ["", "{", "[1,]", "{\"a\":1} x", "nul", "\"\u{1}\"", "01"] {
            let message = refusal(text);
            assert!(
                message.contains("line 1 column"),
                "{text:?} gave {message:?}"
            );
        }
        assert!(Json::parse(&[b'"', 0xff, b'"']).is_err());
        assert!(refusal("1e400").contains("out of range"));
        assert!(refusal(&format!("{{{RESERVED_KEY:?}: 1}}")).contains("reserved key"));
    }

    #[test]
    fn a_key_named_twice_is_refused_at_any_depth() {
        let message = refusal(r#"{"a":[{"b":1,"c":2,"b":1}]}"#);
        assert!(message.contains("duplicate key \"b\""), "{message}");
        // Equal after unescaping is equal.
        assert!(refusal(r#"{"a":1,"\u0061":2}"#).contains("duplicate key"));
    }

    #[test]
    fn nesting_is_allowed_to_the_limit_and_no_further() {
        let nested = |levels: usize| format!("{}{}", "[".repeat(levels), "]".repeat(levels));
        assert!(Json::parse(nested(MAX_DEPTH).as_bytes()).is_ok());
        assert!(refusal(&nested(MAX_DEPTH + 1)).contains("nested more than"));
        let in_object = format!("{}{{}}{}", "[".repeat(MAX_DEPTH), "]".repeat(MAX_DEPTH));
        assert!(refusal(&in_object).contains("nested more than"));
        assert!(refusal(&"[".repeat(100_000)).contains("nested more than"));
    }
}
