//! Translates a WGSL function to Rust that computes one pixel per SIMD lane.
//!
//! Every value is flattened to scalars, and each scalar is one untyped register `V`. Functions are pure, so a branch
//! that any lane takes runs on all lanes, and the other lanes get their variables back afterwards. A loop must have the
//! same trip count in all lanes.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

use naga::valid::FunctionInfo;
use naga::{
    Arena, Block, Expression, Function, Handle, Literal, Module, ScalarKind, Statement, TypeInner,
};

use crate::builtins;

/// The Rust expression of each scalar of a value.
pub(crate) type Value = Vec<String>;

pub(crate) fn list(items: impl IntoIterator<Item = String>) -> String {
    items.into_iter().collect::<Vec<_>>().join(", ")
}

/// The number of scalars in a type, or in what it points to.
pub(crate) fn width(module: &Module, ty: &TypeInner) -> usize {
    let of = |ty: Handle<naga::Type>| width(module, &module.types[ty].inner);
    match *ty {
        TypeInner::Scalar(_)
        | TypeInner::Image { .. }
        | TypeInner::ValuePointer { size: None, .. } => 1,
        TypeInner::Vector { size, .. } => size as usize,
        TypeInner::Pointer { base, .. } => of(base),
        TypeInner::Array {
            base,
            size: naga::ArraySize::Constant(size),
            ..
        } => of(base) * size.get() as usize,
        TypeInner::Struct { ref members, .. } => members.iter().map(|member| of(member.ty)).sum(),
        ref other => panic!("unsupported type {other:?}"),
    }
}

fn elements(array: &str, count: usize) -> Value {
    (0..count)
        .map(|index| format!("{array}[{index}]"))
        .collect()
}

fn constant(module: &Module, arena: &Arena<Expression>, handle: Handle<Expression>) -> Value {
    match arena[handle] {
        Expression::Literal(Literal::F32(value)) => vec![builtins::float(value)],
        Expression::Literal(Literal::U32(value)) => vec![format!("splat({value})")],
        Expression::Literal(Literal::I32(value)) => {
            vec![format!("splat({})", value.cast_unsigned())]
        }
        Expression::Literal(Literal::Bool(value)) => {
            vec![format!("splat({})", u32::from(value).wrapping_neg())]
        }
        Expression::Constant(named) => constant(
            module,
            &module.global_expressions,
            module.constants[named].init,
        ),
        Expression::ZeroValue(ty) => {
            vec!["splat(0)".to_owned(); width(module, &module.types[ty].inner)]
        }
        Expression::Splat { size, value } => {
            vec![constant(module, arena, value).concat(); size as usize]
        }
        Expression::Compose { ref components, .. } => components
            .iter()
            .flat_map(|part| constant(module, arena, *part))
            .collect(),
        ref other => panic!("unsupported expression {other:?}"),
    }
}

/// The Rust function `f_<name>`.
pub(crate) fn function(module: &Module, function: &Function, info: &FunctionInfo) -> String {
    let mut writer = Writer {
        module,
        function,
        info,
        values: HashMap::new(),
        conditions: Vec::new(),
        stored: BTreeSet::new(),
        has_returned: false,
    };
    let arguments = list(
        function
            .arguments
            .iter()
            .enumerate()
            .map(|(index, argument)| match &module.types[argument.ty].inner {
                TypeInner::Image { .. } => format!("a{index}: [Texture<'_>; 1]"),
                ty => format!("a{index}: [V; {}]", width(module, ty)),
            }),
    );
    let results = function
        .result
        .as_ref()
        .map_or(0, |result| width(module, &module.types[result.ty].inner));
    let mut body = format!("let (mut done, mut result) = (splat(0), [splat(0); {results}]);\n");
    for (handle, local) in function.local_variables.iter() {
        let initial = match local.init {
            Some(value) => list(constant(module, &function.expressions, value)),
            None => format!("splat(0); {}", width(module, &module.types[local.ty].inner)),
        };
        body += &format!("let mut l{} = [{initial}];\n", handle.index());
    }
    body += &writer.block(&function.body);
    format!(
        "fn f_{}({arguments}) -> [V; {results}] {{\n{body}result }}\n",
        function.name.as_deref().unwrap_or_default()
    )
}

struct Writer<'a> {
    module: &'a Module,
    function: &'a Function,
    info: &'a FunctionInfo,
    values: HashMap<Handle<Expression>, Value>,
    /// The lane masks of the enclosing branches.
    conditions: Vec<String>,
    /// The scalars that the current branch assigns.
    stored: BTreeSet<String>,
    /// Whether some lanes may have returned early.
    has_returned: bool,
}

impl Writer<'_> {
    fn type_of(&self, handle: Handle<Expression>) -> &TypeInner {
        self.info[handle].ty.inner_with(&self.module.types)
    }

    fn width_of(&self, handle: Handle<Expression>) -> usize {
        width(self.module, self.type_of(handle))
    }

    fn kind_of(&self, handle: Handle<Expression>) -> ScalarKind {
        self.type_of(handle)
            .scalar_kind()
            .expect("an operand is a scalar or a vector")
    }

    fn value(&self, handle: Handle<Expression>) -> Value {
        let array =
            match self.function.expressions[handle] {
                Expression::FunctionArgument(index) => format!("a{index}"),
                Expression::LocalVariable(local) => format!("l{}", local.index()),
                Expression::CallResult(_) => format!("e{}", handle.index()),
                _ => {
                    return self.values.get(&handle).cloned().unwrap_or_else(|| {
                        constant(self.module, &self.function.expressions, handle)
                    });
                }
            };
        elements(&array, self.width_of(handle))
    }

    fn block(&mut self, block: &Block) -> String {
        block
            .iter()
            .map(|statement| self.statement(statement))
            .collect()
    }

    fn statement(&mut self, statement: &Statement) -> String {
        match statement {
            Statement::Emit(range) => range.clone().map(|handle| self.emit(handle)).collect(),
            Statement::Block(block) => self.block(block),
            Statement::If {
                condition,
                accept,
                reject,
            } => {
                let mask = self.value(*condition).concat();
                self.branch(&mask, accept) + &self.branch(&format!("not({mask})"), reject)
            }
            Statement::Loop {
                body,
                continuing,
                break_if: None,
            } => format!(
                "loop {{\n{}{}}}\n",
                self.block(body),
                self.block(continuing)
            ),
            Statement::Break => "break;\n".to_owned(),
            Statement::Store { pointer, value } => {
                let targets = self.value(*pointer);
                self.stored.extend(targets.clone());
                targets
                    .iter()
                    .zip(self.value(*value))
                    .map(|(target, value)| format!("{target} = {value};\n"))
                    .collect()
            }
            Statement::Call {
                function,
                arguments,
                result: Some(result),
            } => {
                let arguments = list(
                    arguments
                        .iter()
                        .map(|argument| format!("[{}]", list(self.value(*argument)))),
                );
                let name = self.module.functions[*function]
                    .name
                    .as_deref()
                    .unwrap_or_default();
                format!("let e{} = f_{name}({arguments});\n", result.index())
            }
            Statement::Return { value: Some(value) } => self.finish(self.value(*value)),
            other => panic!(
                "unsupported statement in {:?}: {other:?}",
                self.function.name
            ),
        }
    }

    fn branch(&mut self, mask: &str, block: &Block) -> String {
        if block.is_empty() {
            return String::new();
        }
        let outer = std::mem::take(&mut self.stored);
        self.conditions.push(mask.to_owned());
        let mut body = self.block(block);
        self.conditions.pop();
        for (index, target) in self.stored.iter().enumerate() {
            body = format!(
                "let s{index} = {target};\n{body}{target} = select({mask}, {target}, s{index});\n"
            );
        }
        self.stored.extend(outer);
        format!("if any({mask}) {{\n{body}}}\n")
    }

    /// A `return`. Lanes keep the first value that they return.
    fn finish(&mut self, mut value: Value) -> String {
        if std::mem::replace(&mut self.has_returned, true) {
            for (index, scalar) in value.iter_mut().enumerate() {
                *scalar = format!("select(done, result[{index}], {scalar})");
            }
        }
        let active = self
            .conditions
            .iter()
            .cloned()
            .reduce(|outer, inner| format!("and({outer}, {inner})"));
        let early = active.map(|active| {
            format!("done = or(done, {active});\nif !any(not(done)) {{ return result; }}\n")
        });
        format!("result = [{}];\n{}", list(value), early.unwrap_or_default())
    }

    /// The scalars of member or element `index` of `base`, which are `count`.
    fn member(&self, base: Handle<Expression>, index: usize, count: usize) -> Range<usize> {
        let ty = match self.type_of(base) {
            TypeInner::Pointer { base, .. } => &self.module.types[*base].inner,
            ty => ty,
        };
        let start = match ty {
            TypeInner::Struct { members, .. } => members[..index]
                .iter()
                .map(|one| width(self.module, &self.module.types[one.ty].inner))
                .sum(),
            _ => index * count,
        };
        start..start + count
    }

    /// Names an expression. Those that only rearrange scalars need no code.
    fn emit(&mut self, handle: Handle<Expression>) -> String {
        let (count, mut code) = (self.width_of(handle), String::new());
        let value = match self.function.expressions[handle] {
            Expression::Compose { ref components, .. } => components
                .iter()
                .flat_map(|part| self.value(*part))
                .collect(),
            Expression::Splat { value, .. } => vec![self.value(value).concat(); count],
            Expression::Swizzle {
                vector, pattern, ..
            } => pattern[..count]
                .iter()
                .map(|index| self.value(vector).remove(*index as usize))
                .collect(),
            Expression::AccessIndex { base, index } => {
                self.value(base)[self.member(base, index as usize, count)].to_vec()
            }
            ref expression => {
                let names: Value = (0..count)
                    .map(|index| format!("e{}_{index}", handle.index()))
                    .collect();
                code = match *expression {
                    Expression::ImageLoad {
                        image, coordinate, ..
                    } => {
                        format!(
                            "let [{}] = texel({});\n",
                            names.join(", "),
                            list([self.value(image), self.value(coordinate)].concat())
                        )
                    }
                    _ => names
                        .iter()
                        .enumerate()
                        .map(|(index, name)| {
                            format!("let {name} = {};\n", self.scalar(expression, index, count))
                        })
                        .collect(),
                };
                names
            }
        };
        self.values.insert(handle, value);
        code
    }

    /// Scalar `component` of the `count` that an expression has.
    fn scalar(&self, expression: &Expression, component: usize, count: usize) -> String {
        // A scalar operand applies to every component.
        let of = |operand: Handle<Expression>| {
            self.value(operand)
                .remove(component % self.width_of(operand))
        };
        match *expression {
            Expression::Load { pointer } => of(pointer),
            Expression::Access { base, index } => {
                let (index, candidates) = (
                    of(index),
                    self.value(base).into_iter().skip(component).step_by(count),
                );
                candidates
                    .enumerate()
                    .fold("splat(0)".to_owned(), |others, (n, one)| {
                        format!("select(ieq({index}, splat({n})), {one}, {others})")
                    })
            }
            Expression::ImageQuery {
                image,
                query: naga::ImageQuery::Size { .. },
            } => format!("splat({}.size[{component}])", of(image)),
            Expression::Select {
                condition,
                accept,
                reject,
            } => format!("select({}, {}, {})", of(condition), of(accept), of(reject)),
            Expression::Unary { op, expr } => builtins::unary(op, self.kind_of(expr), &of(expr)),
            Expression::Binary { op, left, right } => {
                builtins::binary(op, self.kind_of(left), &of(left), &of(right))
            }
            Expression::Bitcast { expr, .. } => of(expr),
            Expression::As { expr, target } => {
                builtins::convert(self.kind_of(expr), target.kind, &of(expr))
            }
            Expression::Math {
                fun: naga::MathFunction::Dot,
                arg,
                arg1: Some(other),
                ..
            } => builtins::dot(&self.value(arg), &self.value(other)),
            Expression::Math {
                fun: naga::MathFunction::Length,
                arg,
                ..
            } => format!(
                "sqrt({})",
                builtins::dot(&self.value(arg), &self.value(arg))
            ),
            Expression::Math {
                fun,
                arg,
                arg1,
                arg2,
                ..
            } if self.kind_of(arg) == ScalarKind::Float => builtins::math(
                fun,
                &[Some(arg), arg1, arg2]
                    .into_iter()
                    .flatten()
                    .map(of)
                    .collect::<Value>(),
            ),
            ref other => panic!(
                "unsupported expression in {:?}: {other:?}",
                self.function.name
            ),
        }
    }
}
