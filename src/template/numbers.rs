//! Numbers in text whose meaning depends on the template: on its locale, or on the unit that it shows.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{Warning, WarningCode, item, member};
use icu_locale_core::Locale;
use serde_json::Value;

use super::expression::{Calendar, Order, parse_order};
use super::format::{self, parse_locale};
use super::notation::{self, Mark, Written};
use super::number_uses::Unit;
use super::placeholders::sole_placeholder;
use super::record::Datum;
use super::variables::{Kind, Variable, Variables};
use super::{MAX_VIOLATIONS, Row, Template, Values, add_warning, units};
use crate::tables::cells::Column;
use crate::tables::item_columns::canonical;
use crate::tables::unused::OTHER_CURRENCY;

pub(super) const CURRENCY_MISMATCH: &str = "the amount would be shown in another currency than its own; correct the currency, or convert the amount in columns";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lint {
    OtherCurrency,
    /// The amount may be converted, or be a percentage in some rows.
    DoubtfulCurrency,
    PercentAsRatio,
    ByLocale(Mark),
    AgainstLocale,
}

impl Lint {
    fn warning(self, path: &str) -> Warning {
        let message = match self {
            Self::OtherCurrency => CURRENCY_MISMATCH,
            Self::DoubtfulCurrency => OTHER_CURRENCY,
            Self::PercentAsRatio => {
                "a number such as 38% is 38 in `1 - x` and in a `let`, where the template needs 0.38; divide it by 100 there"
            }
            Self::ByLocale(Mark::Point) => {
                "the number is ambiguous, and is read by the template's locale, in which a comma separates thousands and a point decimals"
            }
            Self::ByLocale(Mark::Comma) => {
                "the number is ambiguous, and is read by the template's locale, in which a point separates thousands and a comma decimals"
            }
            Self::AgainstLocale => {
                "the number is read with a decimal point, although the template's locale has a decimal comma; remove a thousands separator"
            }
        };
        let code = match self {
            Self::OtherCurrency => WarningCode::CurrencyMismatch,
            Self::DoubtfulCurrency => WarningCode::UnusedData,
            Self::PercentAsRatio => WarningCode::UnitMistaken,
            Self::ByLocale(_) | Self::AgainstLocale => WarningCode::SuspiciousValue,
        };
        Warning::of(path, code, message)
    }
}

/// Whether a price's currency is usually written with a decimal comma, so that `1.299 €` may mean 1299.
fn suggests_decimal_comma(price: &str) -> bool {
    units::of(price).is_some_and(|unit| !["%", "$", "£", "¥", "₹", "USD", "GBP"].contains(&unit))
}

/// A template with the values of one render, of which earlier objects take precedence.
pub(super) struct NumberReader<'a> {
    pub(super) template: &'a Template,
    pub(super) given: &'a [&'a Values],
}

impl NumberReader<'_> {
    /// The value or default of a text or enum.
    fn text(&self, name: &str) -> Option<&str> {
        let variable = self.template.variables.as_ref()?.get(name)?;
        match (variable.value_in(self.given), &variable.default) {
            (Some(value), _) => value.as_str(),
            (None, Some(Datum::Text(default))) => Some(default),
            _ => None,
        }
    }

    /// A top-level `field` that is literal or a variable; empty if it is not set. `None`: an expression computes it.
    fn setting(&self, field: &str) -> Option<&str> {
        let written = self.template.body.value()[field]
            .as_str()
            .unwrap_or_default();
        let Some(name) = sole_placeholder(written) else {
            return Some(written);
        };
        self.template.variables.as_ref()?.get(name)?;
        Some(self.text(name).unwrap_or_default().trim())
    }

    pub(super) fn locale(&self) -> Option<Locale> {
        match self.setting("locale")? {
            "" => Some(format::DEFAULT_LOCALE),
            tag => parse_locale(tag),
        }
    }

    /// The locale and time zone, as far as they are known without an expansion.
    pub(super) fn calendar(&self) -> Calendar {
        let zone = self.setting("time_zone").and_then(Calendar::zone);
        Calendar::new(self.locale().unwrap_or(format::DEFAULT_LOCALE), zone)
    }

    /// The locale's decimal mark. `None`: the locale is invalid, or an expression computes it.
    pub(super) fn locale_mark(&self) -> Option<Mark> {
        Mark::of_locale(&self.locale()?)
    }

    /// The order of each `date` variable and field that states one, by the canonical form of its names.
    pub(super) fn date_orders(&self) -> BTreeMap<String, Order> {
        let mut orders = BTreeMap::new();
        for (_, variable) in self.scalars() {
            let Kind::Date { order: Some(order) } = &variable.kind else {
                continue;
            };
            let order =
                sole_placeholder(order).map_or(Some(order.as_str()), |name| self.text(name));
            if let Some(order) = order.and_then(|order| parse_order(order).ok()) {
                let names = variable.aliases.iter().chain([&variable.name]);
                orders.extend(names.map(|name| (canonical(name), order)));
            }
        }
        orders
    }

    /// The paths of the numbers that the template shows in some unit.
    pub(super) fn numbers_with_units(&self) -> BTreeSet<String> {
        let numbers = self.scalars().filter(|(path, variable)| {
            matches!(variable.kind, Kind::Number { .. }) && !self.template.shown(path).0.is_empty()
        });
        numbers.map(|(path, _)| path).collect()
    }

    /// The variables and the fields of their items, which a column can fill, each with its path.
    fn scalars(&self) -> impl Iterator<Item = (String, &Variable)> {
        let variables = self.template.variables.iter().flat_map(|all| all.0.iter());
        variables.flat_map(|variable| {
            let path = format!("values.{}", variable.name);
            match &variable.kind {
                Kind::List(fields) => {
                    let fields = fields.0.iter();
                    Vec::from_iter(fields.map(|field| (format!("{path}.{}", field.name), field)))
                }
                _ => vec![(path, variable)],
            }
        })
    }

    /// The values of the variables that name a currency. Warnings about units depend on them.
    pub(super) fn currencies(&self) -> Vec<Option<String>> {
        let values = self.template.number_uses().values.values();
        let units = values.flat_map(|shown| &shown.0);
        let names: BTreeSet<&String> = units
            .filter_map(|unit| match unit {
                Unit::CurrencyVariable(name) => Some(name),
                _ => None,
            })
            .collect();
        let currency = |name: &String| self.text(name).map(str::to_owned);
        names.into_iter().map(currency).collect()
    }

    /// Compares a `written` unit with those of the value at `path`. `field` looks up a field of its list item.
    fn unit_lint<'f>(
        &'f self,
        written: &str,
        path: &str,
        field: impl Fn(&str) -> Option<&'f str>,
    ) -> Option<Lint> {
        let shown = self.template.shown(path);
        if written == "%" && shown.has(&Unit::Ratio) {
            return Some(Lint::PercentAsRatio);
        }
        let currency = |unit: &Unit| match unit {
            Unit::CurrencyVariable(name) => self.text(name),
            Unit::CurrencyField(name) => field(name),
            _ => None,
        };
        if !shown.contradicts(written, currency) || written == "%" && shown.has(&Unit::Percent) {
            None
        } else if written == "%" || shown.has(&Unit::Converted) {
            Some(Lint::DoubtfulCurrency)
        } else {
            Some(Lint::OtherCurrency)
        }
    }

    /// Whether the value at `path` is shown in another currency than `written`. One that `has_column` varies, and is unknown.
    pub(super) fn shows_other_currency(
        &self,
        written: &str,
        path: &str,
        has_column: impl Fn(&str) -> bool,
    ) -> bool {
        let mut shown = self.template.shown(path).0.iter();
        !shown.any(|unit| matches!(unit, Unit::CurrencyVariable(name) if has_column(name)))
            && self.unit_lint(written, path, |_| None).is_some()
    }

    /// Replacements for the values in `given` that only the locale makes numbers. Also warns about the other strings.
    pub(super) fn localized(
        &self,
        variables: &Variables,
        given: &[&Values],
        path: &str,
        warnings: &mut Vec<Warning>,
    ) -> Values {
        let mut replacements = Values::new();
        for variable in variables.0.iter() {
            if !matches!(
                variable.kind,
                Kind::Number { .. } | Kind::Duration { .. } | Kind::List(_)
            ) {
                continue;
            }
            let path = || member(path, &variable.name);
            let replacement = match (&variable.kind, variable.value_in(given)) {
                (Kind::Number { .. } | Kind::Duration { .. }, Some(Value::String(text))) => {
                    self.localized_number(text, given, &path(), warnings)
                }
                (Kind::List(fields), Some(Value::Array(items))) => {
                    self.localized_list(fields, items, &path(), warnings)
                }
                _ => None,
            };
            if let Some(value) = replacement {
                replacements.insert(variable.name.clone(), value);
            }
        }
        replacements
    }

    fn localized_number(
        &self,
        text: &str,
        given: &[&Values],
        path: &str,
        warnings: &mut Vec<Warning>,
    ) -> Option<Value> {
        let mut warn = |lint: Lint| add_warning(warnings, lint.warning(path));
        let field = |name: &str| given.first()?.get(name)?.as_str();
        if let Some(lint) = units::of(text).and_then(|unit| self.unit_lint(unit, path, field)) {
            warn(lint);
        }
        if !notation::is_ambiguous(text) {
            return None;
        }
        let mark = self.locale_mark()?;
        // A point is decimal, as in JSON, unless a `%` or currency code shows that the number is formatted.
        if text.contains(',') || units::affix(text).is_some() {
            warn(Lint::ByLocale(mark));
            let number = notation::number(text, mark)?;
            return Some(match Written::of(text) {
                Written::Percent => notation::with_unit(&number, "%"),
                _ => number,
            });
        }
        if mark == Mark::Comma {
            warn(Lint::AgainstLocale);
        } else if suggests_decimal_comma(text) {
            warn(Lint::ByLocale(mark));
        }
        None
    }

    fn localized_list(
        &self,
        fields: &Variables,
        items: &[Value],
        path: &str,
        warnings: &mut Vec<Warning>,
    ) -> Option<Value> {
        let mut copy: Option<Vec<Value>> = None;
        for (index, value) in items.iter().enumerate() {
            for (name, number) in
                self.localized(fields, &[value.as_object()?], &item(path, index), warnings)
            {
                copy.get_or_insert_with(|| items.to_vec())[index][name] = number;
            }
        }
        copy.map(Value::Array)
    }
}

/// The warnings about decimal marks for CSV, whose cells are read before expansion: each once for a column, with its first row.
pub(super) struct CellWarnings<'a> {
    template: &'a Template,
    shared: &'a Values,
    columns: &'a [Column<'a>],
    warnings: BTreeMap<(usize, Lint), Warning>,
}

impl<'a> CellWarnings<'a> {
    pub(super) fn new(
        template: &'a Template,
        shared: &'a Values,
        columns: &'a [Column<'a>],
    ) -> Self {
        Self {
            template,
            shared,
            columns,
            warnings: BTreeMap::new(),
        }
    }

    pub(super) fn add(&mut self, index: usize, row: &Row) {
        let Some((number, cells)) = &row.csv else {
            return;
        };
        let template = self.template;
        let warnings = &mut self.warnings;
        let reader = NumberReader {
            template,
            given: &[&row.values, self.shared, &template.values],
        };
        for column in self.columns {
            let Some(cell) = cells.get(column.index) else {
                break;
            };
            if !matches!(
                column.target.variable.kind,
                Kind::Number { .. } | Kind::Duration { .. }
            ) {
                continue;
            }
            let of_mark = if column.marks.is_guessed(cell) {
                match (column.marks.of(cell.trim()), reader.locale_mark()) {
                    (None, Some(mark)) => Some(Lint::ByLocale(mark)),
                    (Some(Mark::Point), Some(Mark::Comma)) => Some(Lint::AgainstLocale),
                    (Some(Mark::Point), Some(Mark::Point)) if suggests_decimal_comma(cell) => {
                        Some(Lint::ByLocale(Mark::Point))
                    }
                    _ => None,
                }
            } else {
                None
            };
            if let Some(lint) = of_mark.filter(|_| warnings.len() < MAX_VIOLATIONS) {
                warnings.entry((column.index, lint)).or_insert_with(|| {
                    let path = column
                        .target
                        .path()
                        .replacen("values", &item("rows", index), 1);
                    let mut warning = lint.warning(&path);
                    warning.message = format!("first in file row {number}: {}", warning.message);
                    warning
                });
            }
        }
    }

    pub(super) fn finish(self) -> Vec<Warning> {
        self.warnings.into_values().collect()
    }
}
