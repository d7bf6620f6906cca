//! JSON that stores a table by column, as Open-Meteo and pandas do.

use serde_json::Value;

use crate::{Table, Values};

/// The bytes of the keys, which each row repeats.
const MAX_KEY_BYTES: usize = 32 << 20;

fn is_scalar(value: &Value) -> bool {
    !value.is_array() && !value.is_object()
}

/// The cells of a column: an array, or an object whose keys are those of the `first` column.
fn cells<'a>(column: &'a Value, first: &Value) -> Option<Vec<&'a Value>> {
    let cells = match (column, first) {
        (Value::Array(cells), Value::Array(other)) if cells.len() == other.len() => {
            Vec::from_iter(cells)
        }
        (Value::Object(cells), Value::Object(other))
            if cells.keys().eq(other.keys())
                && cells.keys().all(|key| key.parse::<u64>().is_ok()) =>
        {
            Vec::from_iter(cells.values())
        }
        _ => return None,
    };
    (!cells.is_empty() && cells.iter().all(|cell| is_scalar(cell))).then_some(cells)
}

/// Each column's name and cells.
fn columns(table: &Values) -> Option<Vec<(&str, Vec<&Value>)>> {
    // pandas' `orient="split"`.
    if let (Some(Value::Array(names)), Some(Value::Array(rows))) =
        (table.get("columns"), table.get("data"))
        && rows
            .iter()
            .all(|row| row.as_array().is_some_and(|row| row.len() == names.len()))
    {
        let named = names.iter().enumerate();
        return named
            .map(|(index, name)| {
                Some((name.as_str()?, rows.iter().map(|row| &row[index]).collect()))
            })
            .collect();
    }
    let first = table.values().next().filter(|_| table.len() > 1)?;
    table
        .iter()
        .map(|(name, column)| Some((name.as_str(), cells(column, first)?)))
        .collect()
}

impl Table {
    /// The rows of an object with two or more columns of one length. `None`: it is no such object.
    pub fn rows_of_columns(table: &Value) -> Option<impl Iterator<Item = Value>> {
        let columns = columns(table.as_object()?)?;
        let count = columns.first()?.1.len();
        let key_bytes: usize = columns.iter().map(|(name, _)| name.len()).sum();
        let row = move |index| {
            columns
                .iter()
                .map(|(name, cells): &(&str, Vec<&Value>)| (*name, Value::clone(cells[index])))
                .collect()
        };
        (key_bytes.saturating_mul(count) <= MAX_KEY_BYTES).then(|| (0..count).map(row))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn columns_become_rows() {
        let rows = |table: Value| Table::rows_of_columns(&table).map(Value::from_iter);
        let expected = Some(json!([{"day": "a", "rain": 1}, {"day": "b", "rain": null}]));
        assert_eq!(
            rows(json!({"day": ["a", "b"], "rain": [1, null]})),
            expected
        );
        assert_eq!(
            rows(json!({"day": {"0": "a", "1": "b"}, "rain": {"0": 1, "1": null}})),
            expected
        );
        assert_eq!(
            rows(
                json!({"columns": ["day", "rain"], "index": [0, 1], "data": [["a", 1], ["b", null]]})
            ),
            expected
        );
        for other in [
            json!({"day": ["a"]}),
            json!({"day": ["a"], "rain": [1, 2]}),
            json!({"a": {"x": 1}, "b": {"x": 2}}),
        ] {
            assert_eq!(rows(other), None);
        }
    }
}
