//! The signatures and result types of filters and tests.

use framelane_composition::{Violation, ViolationCode};
use minijinja::Value;
use minijinja::machinery::ast::{self, CallArg, Expr};

use super::check::{Checked, Checker, Typed, apply, constant, node, string_literal};
use super::colors::{parse_ratio, parse_share};
use super::comparisons::test_names;
use super::date_arithmetic::per_second;
use super::dates::parse_order;
use super::filters::{PLURAL_FORMS, decimals, precision};
use super::lists::tick_count;
use super::strings::{parse_count, qr_reserved};
use super::thinning::THIN;
use super::type_error;
use super::types::Type;
use crate::fields::{unknown, violation};
use crate::format;

/// A name, its parameters, and those that are required.
type Signature = (
    &'static str,
    &'static [&'static str],
    &'static [&'static str],
);

const MAP: &str = "map";
const FILTERS: &[Signature] = &[
    ("number", &["decimals"], &[]),
    ("currency", &["code", "decimals"], &["code"]),
    ("percent", &["decimals"], &[]),
    ("date", &["style", "order"], &[]),
    ("time", &[], &[]),
    ("from_unix", &["unit"], &[]),
    ("days_until", &["date", "order"], &["date"]),
    ("duration", &[], &[]),
    ("plural", &PLURAL_FORMS, &["other"]),
    ("abs", &[], &[]),
    ("default", &["default_value", "boolean"], &["default_value"]),
    ("first", &[], &[]),
    ("int", &[], &[]),
    ("join", &["d", "attribute"], &[]),
    ("last", &[], &[]),
    ("length", &[], &[]),
    ("lower", &[], &[]),
    (MAP, &["attribute"], &["attribute"]),
    ("max", &["attribute"], &[]),
    ("min", &["attribute"], &[]),
    ("round", &["precision", "method"], &[]),
    (
        "selectattr",
        &["attribute", "test", "value"],
        &["attribute"],
    ),
    (
        "rejectattr",
        &["attribute", "test", "value"],
        &["attribute"],
    ),
    ("sum", &["attribute"], &[]),
    ("upper", &[], &[]),
    ("trim", &["chars"], &[]),
    ("list", &[], &[]),
    ("capitalize", &[], &[]),
    ("graphemes", &[], &[]),
    ("initials", &["count"], &[]),
    ("replace", &["old", "new", "count"], &["old", "new"]),
    ("qr_escape", &["format"], &[]),
    ("split", &["sep", "maxsplit"], &[]),
    ("striptags", &[], &[]),
    ("title", &[], &[]),
    ("truncate", &["length", "killwords", "end", "leeway"], &[]),
    ("wordcount", &[], &[]),
    (
        "sort",
        &["reverse", "case_sensitive", "attribute", "order"],
        &[],
    ),
    ("unique", &["case_sensitive", "attribute"], &[]),
    ("groupby", &["attribute", "case_sensitive"], &["attribute"]),
    ("sum_by", &["key", "attribute"], &["key", "attribute"]),
    ("warn", &["message"], &["message"]),
    ("reverse", &[], &[]),
    (THIN, &["count", "attribute"], &["count"]),
    ("ticks", &["count"], &[]),
    ("sin", &[], &[]),
    ("cos", &[], &[]),
    ("color", &[], &[]),
    ("contrast_color", &[], &[]),
    ("hue", &[], &[]),
    ("luminance", &[], &[]),
    ("mix", &["other", "share"], &["other"]),
    ("readable_on", &["background", "ratio"], &["background"]),
];
/// The parameters that are printed like the input of a string filter, and restrict its result as that does.
const STRING_PARAMETERS: [&str; 5] = ["chars", "sep", "old", "new", "end"];
/// The filters that read a row's cells as numbers.
const NUMBER_FILTERS: [&str; 14] = [
    "from_unix",
    "number",
    "currency",
    "percent",
    "plural",
    "duration",
    "abs",
    "round",
    "sin",
    "cos",
    "int",
    "max",
    "min",
    "sum",
];
const TESTS: &[Signature] = &[
    ("even", &[], &[]),
    ("odd", &[], &[]),
    ("none", &[], &[]),
    ("timestamp", &[], &[]),
    ("in", &["value"], &["value"]),
];

fn signature(
    table: impl Iterator<Item = Signature> + Clone,
    what: &str,
    name: &str,
) -> Result<Signature, Violation> {
    let found = table.clone().find(|signature| signature.0 == name);
    found.ok_or_else(|| {
        let mut names = Vec::from_iter(table.map(|signature| signature.0));
        let mut error = unknown(
            "",
            ViolationCode::UnknownReference,
            what,
            name,
            names.iter().copied(),
        );
        if error.suggestion.is_none() {
            // `unknown` lists only the first names.
            names.sort_unstable();
            error.message = format!(
                "unknown {what} \"{name:.64}\"; expected one of {}",
                names.join(", ")
            );
        }
        error
    })
}

fn signature_of_test(name: &str) -> Result<Signature, Violation> {
    let comparisons = test_names().map(|name| -> Signature { (name, &["value"], &["value"]) });
    signature(TESTS.iter().copied().chain(comparisons), "test", name)
}

/// The filter that `filter` applies to each item, if it is like `map('int')`. For items with fields, the name is a field's.
pub(crate) fn mapped_name<'e>(filter: &'e ast::Filter<'_>) -> Option<&'e str> {
    match (filter.name, &filter.args[..]) {
        (MAP, [CallArg::Pos(name)]) => string_literal(name),
        (MAP, [CallArg::Kwarg("attribute", name)]) => {
            string_literal(name).filter(|name| *name == "length")
        }
        _ => None,
    }
}

/// A filter or test with its arguments, in the order of its parameters.
struct Call<'a> {
    name: &'static str,
    arguments: Vec<(&'static str, Option<Typed<'a>>)>,
}

impl<'a> Call<'a> {
    fn argument(&self, parameter: &str) -> Option<&Typed<'a>> {
        self.arguments
            .iter()
            .find(|(name, _)| *name == parameter)?
            .1
            .as_ref()
    }

    fn type_of(&self, parameter: &str) -> Type<'a> {
        self.argument(parameter)
            .map_or(Type::Null, |argument| argument.ty.clone())
    }

    fn literal(&self, parameter: &str) -> Option<&str> {
        string_literal(&self.argument(parameter)?.expr)
    }

    /// The type of the list's items, or of their field `attribute`.
    fn selected(&self, list: &Type<'a>) -> Result<Type<'a>, Violation> {
        let item = list.item(self.name)?;
        match self.literal("attribute") {
            Some(field) => item.field(field),
            None => Ok(item),
        }
    }

    fn check_test(&self, test: &str, subject: &Type<'a>) -> Result<(), Violation> {
        let (_, parameters, _) = signature_of_test(test)?;
        match (test, self.argument("value")) {
            (_, Some(_)) if parameters.is_empty() => {
                Err(type_error(format!("{test} takes no value")))
            }
            (_, None) if !parameters.is_empty() => Err(type_error(format!("{test} needs a value"))),
            ("in", Some(list)) if !list.ty.is_string() => match list.ty.item(test)? {
                Type::Null => Ok(()),
                item => subject.require_comparable(&item),
            },
            (_, Some(value)) => subject.require_comparable(&value.ty),
            ("timestamp", None) if !subject.is_string() => Err(subject.mismatch(test, "a date")),
            ("none" | "timestamp", None) => Ok(()),
            _ => subject.require_number(test),
        }
    }

    /// The result of `groupby` or `sum_by`.
    fn grouped(&self, list: Type<'a>) -> Result<Type<'a>, Violation> {
        let selected = self.selected(&list)?;
        let Some(key) = self.literal("key") else {
            selected.printed(self.name)?;
            return Ok(Type::List(Box::new(Type::Group(Box::new([
                selected, list,
            ])))));
        };
        selected.require_number(self.name)?;
        list.item(self.name)?.field(key)?.printed(self.name)?;
        Ok(list)
    }

    fn positional(mut self) -> Vec<CallArg<'static>> {
        while let Some((_, None)) = self.arguments.last() {
            self.arguments.pop();
        }
        let arguments = self.arguments.into_iter();
        arguments
            .map(|(_, argument)| {
                CallArg::Pos(
                    argument.map_or_else(|| constant(Value::UNDEFINED), |given| given.expr),
                )
            })
            .collect()
    }

    /// The key with which `map` and `sum` read the field `attribute`.
    fn field_key(
        &self,
        list: &Type<'a>,
        checker: &Checker<'a>,
    ) -> Result<Expr<'static>, Violation> {
        let field = self.literal("attribute").unwrap_or_default();
        Ok(match list.item(self.name)? {
            item @ Type::Item(_) => checker.key(field, &item.field(field)?),
            _ => constant(field),
        })
    }

    fn filter(self, mut input: Typed<'a>, checker: &Checker<'a>) -> Checked<'a> {
        let name = self.name;
        let ty = match name {
            "number" | "currency" | "percent" | "plural" | "duration" | "from_unix" => {
                input.ty.require_number(name)?;
                Type::Text
            }
            "date" | "time" if input.ty.is_string() => Type::Text,
            "days_until" if input.ty.is_string() => Type::Number,
            "date" | "days_until" => {
                return Err(input.ty.mismatch(name, "a string such as 2026-03-05"));
            }
            "time" => return Err(input.ty.mismatch(name, "a string such as 2026-03-05T14:30")),
            "color" | "contrast_color" | "hue" | "luminance" | "mix" | "readable_on" => {
                input = input.color(name)?;
                match name {
                    "hue" | "luminance" => Type::Number,
                    _ => Type::Color,
                }
            }
            "abs" | "round" | "sin" | "cos" => {
                input.expr = Typed::new(input.expr, input.ty).number(name)?;
                Type::Number
            }
            "int" => {
                input.ty.printed(name)?;
                Type::Number
            }
            "default" => input.ty.or(self.type_of("default_value")),
            "first" | "last" | "length" | "list" => {
                input = input.sequence(name)?;
                match name {
                    "length" => Type::Number,
                    "list" => Type::List(Box::new(input.ty)),
                    _ => input.ty,
                }
            }
            "join" => self
                .selected(&input.ty)?
                .printed(name)?
                .or(self.type_of("d").printed(name)?),
            MAP => {
                let attribute = CallArg::Kwarg("attribute", self.field_key(&input.ty, checker)?);
                let ty = Type::List(Box::new(self.selected(&input.ty)?));
                return Ok(Typed::new(apply(name, input.expr, vec![attribute]), ty));
            }
            "max" | "min" => {
                let key = self.selected(&input.ty)?;
                if !key.is_string() {
                    key.require_number(name)?;
                }
                input.ty.item(name)?
            }
            "sum" => {
                self.selected(&input.ty)?.require_number(name)?;
                if self.argument("attribute").is_some() {
                    let key = CallArg::Pos(self.field_key(&input.ty, checker)?);
                    return Ok(Typed::new(apply(name, input.expr, vec![key]), Type::Number));
                }
                Type::Number
            }
            "selectattr" | "rejectattr" => {
                let field = self.selected(&input.ty)?;
                match self.literal("test") {
                    Some(test) => self.check_test(test, &field)?,
                    None if self.argument("value").is_some() => {
                        return Err(type_error(format!("{name} needs a test for its value")));
                    }
                    None => {}
                }
                input.ty
            }
            "sort" | "unique" => match self.selected(&input.ty)? {
                Type::Null | Type::Number | Type::Boolean => input.ty,
                key if key.is_string() => input.ty,
                key => {
                    return Err(key.mismatch(name, "numbers, strings, or an attribute with them"));
                }
            },
            "groupby" | "sum_by" => self.grouped(input.ty)?,
            "warn" => input.ty,
            "reverse" if matches!(input.ty, Type::List(_)) => input.ty,
            "reverse" => {
                input = input.sequence(name)?;
                input.ty
            }
            "ticks" => match input.ty.item(name)? {
                Type::Null | Type::Number => Type::List(Box::new(Type::Number)),
                item => return Err(item.mismatch(name, "numbers, as from map(attribute='price')")),
            },
            // The string filters.
            _ => {
                input = input.string(name)?;
                match name {
                    "wordcount" => Type::Number,
                    "split" => Type::List(Box::new(input.ty.or(self.type_of("sep")))),
                    "graphemes" => Type::List(Box::new(input.ty)),
                    _ => STRING_PARAMETERS
                        .iter()
                        .fold(input.ty, |ty, parameter| ty.or(self.type_of(parameter))),
                }
            }
        };
        Ok(Typed::new(apply(name, input.expr, self.positional()), ty))
    }
}

/// Checks an argument's type, and the range of a literal.
fn check_argument(name: &str, parameter: &str, argument: &Typed<'_>) -> Result<(), Violation> {
    let ty = &argument.ty;
    match parameter {
        "decimals" | "precision" | "count" | "length" | "leeway" | "maxsplit" | "share"
        | "ratio" => {
            ty.require_number(parameter)?;
        }
        // Liquid's second argument is the ellipsis.
        "killwords" if ty.is_string() => return Err(ty.mismatch(parameter, "a boolean")),
        // Liquid's first argument is the field.
        "reverse" | "case_sensitive" if ty.is_string() => {
            return Err(type_error(format!(
                "{parameter} needs a boolean, not a string; name a field as in {name}(attribute='name')"
            )));
        }
        "attribute" | "test" | "key" if string_literal(&argument.expr).is_none() => {
            return Err(type_error(format!("{parameter} must be a name in quotes")));
        }
        "code" | "style" | "order" | "method" | "format" | "message" | "unit" | "date"
            if !ty.is_string() =>
        {
            return Err(ty.mismatch(parameter, "a string"));
        }
        // A `#` in a value must stay text.
        _ if name == "plural" && !matches!(ty, Type::Enum(_)) => {
            return Err(type_error(format!(
                "the plural form {parameter} must be a string literal or an enum"
            )));
        }
        _ => {}
    }
    let Expr::Const(literal) = &argument.expr else {
        return Ok(());
    };
    let text = literal.value.as_str().unwrap_or_default();
    let problem = match parameter {
        "decimals" => decimals(&literal.value).err(),
        "precision" => precision(&literal.value).err(),
        "count" if name == "ticks" => tick_count(&literal.value).err(),
        "count" | "length" | "leeway" | "maxsplit" => parse_count(&literal.value, parameter).err(),
        "share" => parse_share(&literal.value).err(),
        "ratio" => parse_ratio(&literal.value).err(),
        "code" => format::parse_currency(text).err(),
        "style" => format::parse_date_style(text).err(),
        "format" => qr_reserved(text).err(),
        "order" => parse_order(text).err(),
        "unit" => per_second(text).err(),
        "method" => format::parse_rounding(text).err(),
        _ => None,
    };
    problem.map_or(Ok(()), |message| {
        Err(violation("", ViolationCode::Range, message))
    })
}

impl<'a> Checker<'a> {
    pub(super) fn filter(&mut self, filter: &ast::Filter<'_>) -> Checked<'a> {
        let input = filter
            .expr
            .as_ref()
            .ok_or_else(|| type_error("a filter needs a value"))?;
        let mapped = mapped_name(filter);
        let applied = mapped.unwrap_or(filter.name);
        let input = if NUMBER_FILTERS.contains(&applied) {
            let reads_ratios = self.reads_ratios || applied == "percent";
            self.with_ratios(reads_ratios, |this| this.check_number(input))?
        } else {
            self.check(input)?
        };
        if applied == "round" {
            self.scales = Some(false);
        }
        if filter.name == "warn" && self.row.is_some() {
            return Err(type_error("warn is a filter of templates, not of tables"));
        }
        if let Some(name) = mapped
            && !input.ty.item(MAP)?.has_fields()
        {
            return self.map_filter(input, name);
        }
        if filter.name == THIN {
            return self.thin(input, &filter.args);
        }
        self.bind(
            signature(FILTERS.iter().copied(), "filter", filter.name)?,
            &filter.args,
        )?
        .filter(input, self)
    }

    /// `list|map('name')`. Each filter that checking `name` for one item gives is mapped over the list.
    fn map_filter(&mut self, list: Typed<'a>, name: &str) -> Checked<'a> {
        let item = Typed::new(constant(Value::UNDEFINED), list.ty.item(MAP)?);
        let call = self.bind(signature(FILTERS.iter().copied(), "filter", name)?, &[])?;
        let result = call.filter(item, self)?;
        let mut steps = Vec::new();
        let mut inner = Some(&result.expr);
        while let Some(Expr::Filter(step)) = inner {
            steps.push(step.name);
            inner = step.expr.as_ref();
        }
        let expr = steps.into_iter().rfold(list.expr, |list, step| {
            apply(MAP, list, vec![CallArg::Pos(constant(step))])
        });
        Ok(Typed::new(expr, Type::List(Box::new(result.ty))))
    }

    pub(super) fn test(&mut self, test: &ast::Test<'_>) -> Checked<'a> {
        let subject = match test.name {
            "even" | "odd" => self.check_number(&test.expr)?,
            _ => self.check(&test.expr)?,
        };
        let call = self.bind(signature_of_test(test.name)?, &test.args)?;
        call.check_test(call.name, &subject.ty)?;
        let test = ast::Test {
            name: call.name,
            expr: subject.expr,
            args: call.positional(),
        };
        Ok(Typed::new(Expr::Test(node(test)), Type::Boolean))
    }

    fn bind(
        &mut self,
        (name, parameters, required): Signature,
        given: &[CallArg<'_>],
    ) -> Result<Call<'a>, Violation> {
        let usage =
            |problem: &str| type_error(format!("{name}({}): {problem}", parameters.join(", ")));
        let arguments = parameters
            .iter()
            .map(|parameter| (*parameter, None))
            .collect();
        let mut call = Call { name, arguments };
        for (index, argument) in given.iter().enumerate() {
            let (index, expr) = match argument {
                CallArg::Pos(expr) => (index, expr),
                CallArg::Kwarg(keyword, expr) => {
                    let index = parameters.iter().position(|parameter| parameter == keyword);
                    (
                        index.ok_or_else(|| usage(&format!("unknown argument {keyword}")))?,
                        expr,
                    )
                }
                _ => return Err(usage("arguments cannot be unpacked")),
            };
            let Some((parameter, slot @ None)) = call.arguments.get_mut(index) else {
                return Err(usage("too many arguments"));
            };
            if name == "plural" && !matches!(*parameter, "zero" | "one" | "other") {
                self.rare_plural_forms.insert(*parameter);
            }
            let reads_ratios = self.reads_ratios && name == "default";
            let mut checked = self.with_ratios(reads_ratios, |this| this.check(expr))?;
            if STRING_PARAMETERS.contains(parameter) {
                checked = checked.string(name)?;
            } else if matches!(
                (name, *parameter),
                ("mix", "other") | ("readable_on", "background")
            ) {
                checked = checked.color(name)?;
            }
            check_argument(name, parameter, slot.insert(checked))?;
        }
        match required
            .iter()
            .find(|parameter| call.argument(parameter).is_none())
        {
            Some(missing) => Err(usage(&format!("{missing} is required"))),
            None => Ok(call),
        }
    }
}
