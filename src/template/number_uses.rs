//! The units in which a template shows its numbers.

use std::collections::{BTreeMap, BTreeSet};

use minijinja::machinery::ast::{BinOp, BinOpKind, CallArg, Expr, Filter};
use serde_json::{Map, Value};

use super::expression::{keeps_ratio, mapped_name, string_literal};
use super::notation::Written;
use super::placeholders::{Part, parts_with_signs, sole_placeholder, unbraced};
use super::slips::unindexed;
use super::{Template, definitions, expression, units};

/// For one variable. Each is compared with every row.
const MAX_UNITS: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Unit {
    /// The filter `percent` reads it, and takes `38%` for 0.38.
    Percent,
    /// It must be a ratio, but `38%` would be 38: in `1 - x`, and through a name of `let` or `repeat`.
    Ratio,
    /// It is printed beside a currency sign, and keeps two written decimals.
    Cents,
    /// A branch of a condition scales it, which may convert its currency.
    Converted,
    /// It becomes the result of a computed column, in its own unit.
    Result,
    /// A code or symbol.
    Currency(String),
    /// The currency is the value of this variable.
    CurrencyVariable(String),
    /// The currency is this field of the repeat's item.
    CurrencyField(String),
}

/// The units of one value.
#[derive(Debug, Clone, Default)]
pub(super) struct Shown(pub(super) BTreeSet<Unit>);

impl Shown {
    pub(super) fn has(&self, unit: &Unit) -> bool {
        self.0.contains(unit)
    }

    pub(super) fn has_currency(&self) -> bool {
        let is_currency = |unit: &Unit| {
            matches!(
                unit,
                Unit::Currency(_) | Unit::CurrencyVariable(_) | Unit::CurrencyField(_)
            )
        };
        self.0.iter().any(is_currency)
    }

    /// Whether an amount in `written` is shown only in other currencies. `look_up` gives one that is not literal.
    pub(super) fn contradicts<'a>(
        &'a self,
        written: &str,
        look_up: impl Fn(&Unit) -> Option<&'a str>,
    ) -> bool {
        let currencies = self.0.iter().filter_map(|unit| match unit {
            Unit::Currency(currency) => Some(Some(currency.as_str())),
            Unit::CurrencyVariable(_) | Unit::CurrencyField(_) => Some(look_up(unit)),
            _ => None,
        });
        let mut currencies = currencies.peekable();
        currencies.peek().is_some()
            && currencies.all(|shown| shown.is_some_and(|shown| !units::may_show(written, shown)))
    }

    /// Whether the number in a cell may give another result or failure than its text does.
    pub(super) fn needs_text(&self, cell: &str) -> bool {
        if self.0.is_empty() {
            return false;
        }
        let is_needed = match Written::of(cell) {
            Written::Percent => self.has(&Unit::Percent) || self.has(&Unit::Ratio),
            Written::Cents => self.has(&Unit::Cents),
            Written::Plain => false,
        };
        // The currency of a variable may be any other.
        is_needed || units::of(cell).is_some_and(|unit| self.contradicts(unit, |_| Some("XXX")))
    }
}

#[derive(Debug, Default)]
pub(super) struct NumberUses {
    /// By the paths of values, without list indices.
    pub(super) values: BTreeMap<String, Shown>,
    /// The literal currencies of all expressions.
    pub(super) currencies: BTreeSet<String>,
    /// Whether a branch of `a if c else b` is being visited.
    is_in_branch: bool,
    /// The units of the parameters of each definition that has been visited.
    parameters: BTreeMap<String, Vec<(String, Shown)>>,
}

impl Template {
    pub(super) fn number_uses(&self) -> &NumberUses {
        self.number_uses
            .get_or_init(|| NumberUses::of(self.body.value()))
    }

    /// The units of the value at `path`.
    pub(super) fn shown(&self, path: &str) -> &Shown {
        static NONE: Shown = Shown(BTreeSet::new());
        let values = &self.number_uses().values;
        values.get(&unindexed(path)).unwrap_or(&NONE)
    }
}

/// The names of `let` and `repeat` in scope, innermost last.
#[derive(Default)]
struct Aliases(Vec<Alias>);

#[derive(Clone)]
struct Alias {
    name: String,
    /// The path of the list that its items come from.
    list: Option<String>,
}

impl Aliases {
    fn push(&mut self, name: &str, source: &str) {
        let expr = expression::parse(source).ok();
        self.0.push(Alias {
            name: name.to_owned(),
            list: expr.and_then(|expr| self.list_of(&expr)),
        });
    }

    /// The path of the list that `expr` selects one or more items of.
    fn list_of(&self, expr: &Expr<'_>) -> Option<String> {
        match expr {
            Expr::Var(variable) => match self.0.iter().rfind(|alias| alias.name == variable.id) {
                Some(alias) => alias.list.clone(),
                None => Some(format!("values.{}", variable.id)),
            },
            Expr::GetAttr(field) => Some(format!("{}.{}", self.list_of(&field.expr)?, field.name)),
            Expr::GetItem(access) => self.list_of(&access.expr),
            Expr::Slice(slice) => self.list_of(&slice.expr),
            Expr::List(list) => self.list_of(list.items.first()?),
            Expr::Filter(filter) if filter.name != "map" => self.list_of(filter.expr.as_ref()?),
            _ => None,
        }
    }
}

impl NumberUses {
    fn of(template: &Value) -> Self {
        let mut uses = Self::default();
        uses.visit(template, template, &mut Aliases::default());
        uses
    }

    /// Those of a computed column, whose values are the cells.
    pub(super) fn of_column(text: &str) -> Self {
        let mut uses = Self::default();
        match sole_placeholder(text).map(expression::parse) {
            Some(Ok(expr)) => uses.visit_expr(&expr, Some(&Unit::Result), &Aliases::default()),
            _ => uses.visit_text(text, &Aliases::default()),
        }
        uses
    }

    fn visit(&mut self, template: &Value, value: &Value, aliases: &mut Aliases) {
        match value {
            Value::Object(_) => self.visit_object(template, value, false, aliases),
            Value::Array(items) => {
                for item in items {
                    match item {
                        Value::Object(_) => self.visit_object(template, item, true, aliases),
                        _ => self.visit(template, item, aliases),
                    }
                }
            }
            Value::String(text) => self.visit_text(text, aliases),
            _ => {}
        }
    }

    fn visit_object(
        &mut self,
        template: &Value,
        object: &Value,
        is_item: bool,
        aliases: &mut Aliases,
    ) {
        let outer = aliases.0.len();
        let repeat = &object["repeat"];
        let repeat = repeat["as"].as_str().zip(repeat["over"].as_str());
        if let Some((alias, over)) = repeat {
            aliases.push(alias, unbraced(over));
        }
        let definitions = object
            .get("let")
            .and_then(|written| definitions::ordered(written, "").ok())
            .unwrap_or_default();
        for definition in &definitions {
            aliases.push(&definition.name, &definition.source);
        }
        for (key, field) in object.as_object().into_iter().flatten() {
            // A definition is visited where it is used.
            if key != "define" {
                self.visit(template, field, aliases);
            }
        }
        if is_item {
            self.visit_use(template, object, aliases);
        }
        for definition in definitions.iter().rev() {
            self.visit_name(&definition.name, &definition.source, aliases);
        }
        if let Some((alias, over)) = repeat {
            self.visit_name(alias, unbraced(over), aliases);
        }
        aliases.0.truncate(outer);
    }

    /// Gives the `values` of an item the units that its definition shows its parameters in.
    fn visit_use(&mut self, template: &Value, item: &Value, aliases: &Aliases) {
        let name = item["use"].as_str().unwrap_or_default();
        let Some(definition) = template["define"].get(name) else {
            return;
        };
        if !self.parameters.contains_key(name) {
            self.visit_definition(template, name, aliases);
        }
        for (parameter, shown) in self.parameters[name].clone() {
            let is_number = definition["variables"][&parameter]["type"] == "number";
            let source = item["values"][&parameter]
                .as_str()
                .and_then(sole_placeholder);
            let Some(Ok(expr)) = source.filter(|_| is_number).map(expression::parse) else {
                continue;
            };
            // A value keeps its notation, which a result lacks.
            let is_value = matches!(expr, Expr::Var(_) | Expr::GetAttr(_));
            for unit in shown.0 {
                match unit {
                    Unit::Cents if !is_value => {}
                    Unit::Percent if !is_value => {
                        self.visit_expr(&expr, Some(&Unit::Ratio), aliases);
                    }
                    _ => self.visit_expr(&expr, Some(&unit), aliases),
                }
            }
        }
    }

    /// Collects the units of a definition's parameters, which hide the variables of their names.
    fn visit_definition(&mut self, template: &Value, name: &str, aliases: &Aliases) {
        // Ends a cycle through a group, whose `use` is an unknown field.
        self.parameters.insert(name.to_owned(), Vec::new());
        let definition = &template["define"][name];
        let declared = definition["variables"].as_object().into_iter().flatten();
        let path = |parameter: &str| format!("values.{parameter}");
        let hidden =
            declared.map(|(parameter, _)| (parameter, self.values.remove(&path(parameter))));
        let hidden = Vec::from_iter(hidden);
        let root_names = template["let"].as_object().map_or(0, Map::len);
        let mut own = Aliases(aliases.0.iter().take(root_names).cloned().collect());
        self.visit_object(template, definition, true, &mut own);
        let mut parameters = Vec::new();
        for (parameter, hidden) in hidden {
            let shown = self.values.remove(&path(parameter));
            parameters.extend(shown.map(|shown| (parameter.clone(), shown)));
            self.values
                .extend(hidden.map(|hidden| (path(parameter), hidden)));
        }
        self.parameters.insert(name.to_owned(), parameters);
    }

    /// A name has collected units like a variable, and passes them on to its expression. Its value is a plain number.
    fn visit_name(&mut self, name: &str, source: &str, aliases: &Aliases) {
        let shown = self.values.remove(&format!("values.{name}"));
        let Ok(expr) = expression::parse(source) else {
            return;
        };
        self.visit_expr(&expr, None, aliases);
        for unit in shown.unwrap_or_default().0 {
            match unit {
                Unit::Cents => {}
                Unit::Percent => self.visit_expr(&expr, Some(&Unit::Ratio), aliases),
                _ => self.visit_expr(&expr, Some(&unit), aliases),
            }
        }
    }

    fn visit_text(&mut self, text: &str, aliases: &Aliases) {
        for (part, sign) in parts_with_signs(text) {
            if let Part::Placeholder(source) = part
                && let Ok(expr) = expression::parse(source)
            {
                let unit = sign.map(|sign| Unit::Currency(sign.to_owned()));
                self.visit_expr(&expr, unit.as_ref(), aliases);
                if unit.is_some() && matches!(expr, Expr::Var(_) | Expr::GetAttr(_)) {
                    self.visit_expr(&expr, Some(&Unit::Cents), aliases);
                }
            }
        }
    }

    /// The result of `expr` is shown in `unit`.
    fn visit_expr(&mut self, expr: &Expr<'_>, unit: Option<&Unit>, aliases: &Aliases) {
        if let Some(Unit::Currency(currency)) = unit
            && self.currencies.len() < MAX_UNITS
        {
            self.currencies.insert(currency.clone());
        }
        match expr {
            Expr::Var(variable) => self.add(format!("values.{}", variable.id), unit),
            Expr::GetAttr(field) => self.add_field(&field.expr, field.name, unit, aliases),
            Expr::GetItem(access) => match string_literal(&access.subscript_expr) {
                Some(name) => self.add_field(&access.expr, name, unit, aliases),
                None => self.visit_expr(&access.expr, unit, aliases),
            },
            Expr::Slice(slice) => self.visit_expr(&slice.expr, unit, aliases),
            Expr::List(list) => {
                for item in &list.items {
                    self.visit_expr(item, unit, aliases);
                }
            }
            Expr::Filter(filter) => self.visit_filter(filter, unit, aliases),
            Expr::IfExpr(choice) => {
                let outer = std::mem::replace(&mut self.is_in_branch, true);
                self.visit_expr(&choice.true_expr, unit, aliases);
                if let Some(other) = &choice.false_expr {
                    self.visit_expr(other, unit, aliases);
                }
                self.is_in_branch = outer;
            }
            Expr::UnaryOp(operation) => self.visit_expr(&operation.expr, unit, aliases),
            Expr::BinOp(operation) => self.visit_operation(operation, unit, aliases),
            _ => {}
        }
    }

    fn visit_filter(&mut self, filter: &Filter<'_>, unit: Option<&Unit>, aliases: &Aliases) {
        let outer = unit;
        let unit = match mapped_name(filter).unwrap_or(filter.name) {
            "percent" => Some(Unit::Percent),
            "currency" => currency(&filter.args),
            "length" | "plural" => None,
            _ => unit.cloned(),
        };
        let Some(input) = &filter.expr else {
            return;
        };
        self.visit_expr(input, unit.as_ref(), aliases);
        for argument in &filter.args {
            let (CallArg::Pos(argument) | CallArg::Kwarg(_, argument)) = argument else {
                continue;
            };
            match (filter.name, string_literal(argument)) {
                ("map" | "sum", Some(name)) => self.add_field(input, name, outer, aliases),
                ("default", _) => self.visit_expr(argument, unit.as_ref(), aliases),
                _ => self.visit_expr(argument, None, aliases),
            }
        }
    }

    fn visit_operation(&mut self, operation: &BinOp<'_>, unit: Option<&Unit>, aliases: &Aliases) {
        let is_sum = matches!(operation.op, BinOpKind::Add | BinOpKind::Sub);
        // `1 - discount` takes a ratio.
        if is_sum
            && unit != Some(&Unit::Percent)
            && matches!(&operation.left, Expr::Const(one) if one.value.as_i64() == Some(1))
            && let Expr::Var(_) | Expr::GetAttr(_) = &operation.right
        {
            self.visit_expr(&operation.right, Some(&Unit::Ratio), aliases);
        }
        let unit = match (unit, operation.op) {
            (Some(Unit::Percent | Unit::Ratio), _) => unit.filter(|_| keeps_ratio(operation)),
            (_, BinOpKind::Add | BinOpKind::Sub | BinOpKind::ScOr) => unit,
            // A product or quotient may convert the unit.
            (Some(_), BinOpKind::Mul | BinOpKind::Div) if self.is_in_branch => {
                Some(&Unit::Converted)
            }
            _ => None,
        };
        self.visit_expr(&operation.left, unit, aliases);
        self.visit_expr(&operation.right, unit, aliases);
    }

    fn add_field(&mut self, owner: &Expr<'_>, name: &str, unit: Option<&Unit>, aliases: &Aliases) {
        if let Some(list) = aliases.list_of(owner) {
            self.add(format!("{list}.{name}"), unit);
        }
    }

    fn add(&mut self, path: String, unit: Option<&Unit>) {
        if let Some(unit) = unit {
            let Shown(known) = self.values.entry(path).or_default();
            if known.len() < MAX_UNITS {
                known.insert(unit.clone());
            }
        }
    }
}

/// `None`: the code is computed.
fn currency(args: &[CallArg<'_>]) -> Option<Unit> {
    let code = args.iter().find_map(|arg| match arg {
        CallArg::Pos(code) | CallArg::Kwarg("code", code) => Some(code),
        _ => None,
    })?;
    match code {
        Expr::Const(code) => Some(Unit::Currency(code.value.as_str()?.to_owned())),
        Expr::Var(variable) => Some(Unit::CurrencyVariable(variable.id.to_owned())),
        Expr::GetAttr(field) => Some(Unit::CurrencyField(field.name.to_owned())),
        _ => None,
    }
}
