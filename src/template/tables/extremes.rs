//! The rows of a batch that have each column's longest and shortest values, which are the likeliest to break a design.

use std::borrow::Borrow;

use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::variables::{Kind, Variables};
use crate::{Template, Values};

/// The first row with a column's longest, shortest, largest or smallest value.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = BatchExtreme)]
pub struct Extreme {
    /// Row number, from 1, without the header and blank rows.
    pub row: usize,
    /// A variable, or a field of all items of a list, such as `slides.title`.
    pub column: String,
    /// `longest` or `shortest` for a text or list; `largest` or `smallest` for a number.
    pub kind: &'static str,
    /// The characters of a text, the items of a list, or the number itself.
    pub size: f64,
}

#[derive(Clone, Copy)]
struct Cell {
    index: usize,
    size: f64,
}

/// The sizes of one variable's values.
#[derive(Default)]
struct Column {
    min: Option<Cell>,
    max: Option<Cell>,
    /// Whether a row has no number here.
    has_gap: bool,
    /// One for each field of a list.
    fields: Vec<Self>,
}

impl Column {
    fn add(&mut self, kind: &Kind, value: &Value, index: usize) {
        let converted = kind.converted(value);
        let value = converted.as_ref().unwrap_or(value);
        let size = match kind {
            Kind::Text { .. } => Some(value.as_str().unwrap_or_default().chars().count() as f64),
            Kind::Number { .. } | Kind::Duration { .. } => value.as_f64(),
            Kind::List(fields) => {
                let items = value.as_array().map(Vec::as_slice).unwrap_or_default();
                for item in items.iter().filter_map(Value::as_object) {
                    self.add_fields(fields, item, index);
                }
                Some(items.len() as f64)
            }
            Kind::Date { .. } | Kind::Boolean | Kind::Color | Kind::Url | Kind::Enum(_) => return,
        };
        let Some(size) = size else {
            self.has_gap = true;
            return;
        };
        if self.min.is_none_or(|min| size < min.size) {
            self.min = Some(Cell { index, size });
        }
        if self.max.is_none_or(|max| size > max.size) {
            self.max = Some(Cell { index, size });
        }
    }

    fn add_fields(&mut self, variables: &Variables, values: &Values, index: usize) {
        self.fields.resize_with(variables.0.len(), Self::default);
        for (variable, column) in variables.0.iter().zip(&mut self.fields) {
            let value = values.get(&variable.name).unwrap_or(&Value::Null);
            column.add(&variable.kind, value, index);
        }
    }
}

#[derive(Default)]
struct Extremes {
    maxima: Vec<Extreme>,
    minima: Vec<Extreme>,
}

impl Extremes {
    fn collect(&mut self, variables: &Variables, columns: &[Column], prefix: &str) {
        for (variable, column) in variables.0.iter().zip(columns) {
            let Some((min, max)) = column.min.zip(column.max) else {
                continue;
            };
            let name = format!("{prefix}{}", variable.name);
            let extreme = |cell: Cell, kind| Extreme {
                row: cell.index + 1,
                column: name.clone(),
                kind,
                size: cell.size,
            };
            let is_number = matches!(variable.kind, Kind::Number { .. } | Kind::Duration { .. });
            if min.size < max.size || column.has_gap {
                let kind = if is_number { "largest" } else { "longest" };
                self.maxima.push(extreme(max, kind));
            }
            if min.size < max.size {
                let kind = if is_number { "smallest" } else { "shortest" };
                self.minima.push(extreme(min, kind));
            }
            if let Kind::List(fields) = &variable.kind {
                self.collect(fields, &column.fields, &format!("{name}."));
            }
        }
    }
}

impl Template {
    /// The maximum of each column that varies among `rows`, then the minima. Each row comes with its index.
    pub fn extremes<V: Borrow<Values>>(
        &self,
        rows: impl Iterator<Item = (usize, V)>,
    ) -> Vec<Extreme> {
        let Some(variables) = &self.variables else {
            return Vec::new();
        };
        let mut table = Column::default();
        for (index, values) in rows {
            table.add_fields(variables, values.borrow(), index);
        }
        let mut extremes = Extremes::default();
        extremes.collect(variables, &table.fields, "");
        [extremes.maxima, extremes.minima].concat()
    }
}

#[cfg(test)]
mod tests {
    use framelane_composition::Dialect;
    use serde_json::json;

    use super::*;

    #[test]
    fn each_column_that_varies_has_its_extremes() {
        let variables = json!({"name": {"type": "text"}, "price": {"type": "number"}, "photo": {"type": "url"},
            "bars": {"type": "list", "fields": {"value": {"type": "number"}}}});
        let template = Template::new(json!({"variables": variables}), Dialect::Native).unwrap();
        for (rows, expected) in [
            (
                json!([{"name": "Ana", "price": 1, "photo": "a"}, {"name": "Bob", "price": 1, "photo": "bb"}]),
                "",
            ),
            (
                json!([{"name": "ééé"}, {"name": 1234}, {"name": "Anna"}]),
                "2 longest name 4, 1 shortest name 3",
            ),
            (
                json!([{"name": "Ana"}, {}]),
                "1 longest name 3, 2 shortest name 0",
            ),
            (
                json!([{"price": 9}, {}, {"price": "$10"}, {"price": -2}]),
                "3 largest price 10, 4 smallest price -2",
            ),
            (json!([{}, {"price": 7}]), "2 largest price 7"),
            (
                json!([{"bars": [{"value": 2}, {"value": 1}]}, {"bars": "[{\"value\": 5}]"}, {"bars": []}]),
                "1 longest bars 2, 2 largest bars.value 5, 3 shortest bars 0, 1 smallest bars.value 1",
            ),
        ] {
            let values = rows.as_array().unwrap().iter().filter_map(Value::as_object);
            let found: Vec<_> = template
                .extremes(values.enumerate())
                .iter()
                .map(|one| format!("{} {} {} {}", one.row, one.kind, one.column, one.size))
                .collect();
            assert_eq!(found.join(", "), expected, "{rows}");
        }
    }
}
