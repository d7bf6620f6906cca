//! Rows as JSON text. As trees they would take up to 40 times as much memory, so they are parsed one at a time.

use std::cell::RefCell;
use std::marker::PhantomData;
use std::ops::Range;

use framelane_composition::steps;
use framelane_composition::{Json, ParseError, Violation, body_digest, canonical_bytes};
use framelane_types::Digest;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::groups::MAX_GROUPED_ROWS;
use super::json_rows::items_of;
use crate::budget::Budget;

/// A list of rows that came from parsed JSON or CSV.
#[derive(Debug)]
pub struct Packed<T> {
    /// The rows, separated by commas.
    text: Vec<u8>,
    ranges: Vec<Range<usize>>,
    row_type: PhantomData<T>,
}

impl<T> Default for Packed<T> {
    fn default() -> Self {
        Self {
            text: Vec::new(),
            ranges: Vec::new(),
            row_type: PhantomData,
        }
    }
}

impl<T: Serialize + DeserializeOwned> Packed<T> {
    /// Appends a row.
    pub fn push(&mut self, row: &T) {
        if !self.text.is_empty() {
            self.text.push(b',');
        }
        let start = self.text.len();
        serde_json::to_writer(&mut self.text, row).expect("a row is made of JSON values");
        self.ranges.push(start..self.text.len());
    }

    /// The number of rows.
    pub fn count(&self) -> usize {
        self.ranges.len()
    }

    /// The size of the text.
    pub fn bytes(&self) -> usize {
        self.text.len()
    }

    /// Parses the row at `index`, which must exist.
    pub fn get(&self, index: usize) -> T {
        steps::charge_copy(self.ranges[index].len());
        serde_json::from_slice(&self.text[self.ranges[index].clone()])
            .expect("a row is no deeper than parsed JSON")
    }

    /// Parses each row.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = T> + Clone {
        (0..self.count()).map(move |index| self.get(index))
    }

    /// The content of a JSON array of the rows, without its brackets.
    pub fn into_text(self) -> Vec<u8> {
        self.text
    }
}

impl Packed<Value> {
    /// The items of a batch's `rows`.
    ///
    /// # Errors
    /// It is no array.
    pub fn of_array(rows: Value) -> Result<Self, Vec<Violation>> {
        let mut packed = Self::default();
        for row in items_of(rows)? {
            packed.push(&row);
        }
        Ok(packed)
    }
}

/// The JSON body of a batch.
#[derive(Debug)]
pub struct BatchJson {
    /// The body, in which an array `rows` is empty.
    pub rest: Json,
    /// The items of that array, up to the first that exceeds the limit for grouped rows.
    pub rows: Packed<Value>,
}

impl BatchJson {
    /// Parses a body.
    ///
    /// # Errors
    /// As [`Json::parse`], and if the rest with one row takes more memory than an expansion to `max_bytes` may.
    pub fn parse(bytes: &[u8], max_bytes: usize) -> Result<Self, ParseError> {
        let rows = RefCell::new(Packed::<Value>::default());
        let on_row = |row: Value| {
            let mut rows = rows.borrow_mut();
            if rows.count() <= MAX_GROUPED_ROWS {
                rows.push(&row);
            }
        };
        let max_memory = Budget::for_expansion(max_bytes).limit;
        let rest = Json::parse_within(bytes, max_memory, Some(&on_row))?;
        Ok(Self {
            rest,
            rows: rows.into_inner(),
        })
    }

    /// The [`body_digest`] of the whole body.
    pub fn digest(&self) -> Digest {
        if self.rows.count() == 0 {
            return body_digest(&self.rest);
        }
        // The canonical form sorts the fields, so those up to `rows` give the offset of its items.
        let fields = self.rest.value().as_object().into_iter().flatten();
        let up_to_rows: Value = fields
            .filter(|(name, _)| name.as_str() <= "rows")
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect();
        let offset = canonical_bytes(&Json::new(up_to_rows)).len() - "]}".len();
        let rest = canonical_bytes(&self.rest);
        let mut hasher = Sha256::new();
        hasher.update(&rest[..offset]);
        for (index, row) in self.rows.iter().enumerate() {
            if index > 0 {
                hasher.update(b",");
            }
            hasher.update(canonical_bytes(&Json::new(row)));
        }
        hasher.update(&rest[offset..]);
        Digest(hasher.finalize().into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digests_and_errors_are_those_of_the_whole_body() {
        for (body, rows) in [
            (
                r#"{"values":{"rows":[1]},"rows":[{"b":1e1,"a":"é"},{"rows":[0.1]}],"row_events":true}"#,
                2,
            ),
            (r#"{"render_request":{"rows":[]},"rows":[[1]]}"#, 1),
            (r#"{"rows":[]}"#, 0),
            (r#"{"rows":{"rows":[1]}}"#, 0),
            (r#"[{"rows":[1]},[2]]"#, 0),
            (r#"{"rows":[{},{"a":1,"a":2}]}"#, 0),
            (r#"{"rows":[{}],"rows":[{}]}"#, 0),
        ] {
            let whole = Json::parse(body.as_bytes()).map(|json| (body_digest(&json), rows));
            let split = BatchJson::parse(body.as_bytes(), 0);
            assert_eq!(
                split.map(|json| (json.digest(), json.rows.count())),
                whole,
                "{body}"
            );
        }
    }

    #[test]
    fn the_memory_limit_applies_to_each_row() {
        let parse = |body: &str| Json::parse_within(body.as_bytes(), 1000, Some(&drop::<Value>));
        assert!(parse(r#"{"rows":[{"a":1},{"a":1},{"a":1}]}"#).is_ok());
        for body in [
            r#"{"rows":[{"a":{"a":1}}]}"#,
            r#"{"values":[{"a":1},{"a":1}]}"#,
        ] {
            assert!(parse(body).unwrap_err().message.contains("too many values"));
        }
    }
}
