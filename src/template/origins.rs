//! Where the parts of an expansion come from, in the template and in its values.

use std::collections::BTreeMap;

use framelane_composition::{item, member};

/// An index into [`Origins::copies`].
pub(super) type CopyId = usize;

/// The path of a value, for all copies of a field.
#[derive(Debug, Clone)]
pub(super) enum ValuePath {
    Variable(String),
    /// A field of the item of the repeat at this level.
    Field {
        level: usize,
        name: String,
    },
    /// A parameter of the innermost use.
    Parameter(String),
}

/// A use of a definition.
#[derive(Debug)]
pub(super) struct Use {
    /// The item that has `use`. It is empty while a definition is checked by itself.
    pub(super) path: String,
    /// The parameters that come from one value each, with that value where the use stands.
    pub(super) sources: Vec<(String, ValuePath)>,
}

/// One copy that a repeat has made of an item, or a use of its definition.
#[derive(Debug)]
pub(super) struct Copied {
    pub(super) outer: Option<CopyId>,
    pub(super) level: usize,
    pub(super) index: usize,
    /// Such as `values.slides[2]`, however the list was sorted or sliced. A computed item has none.
    pub(super) item_path: Option<String>,
    /// `None` for a repeat.
    pub(super) used: Option<Box<Use>>,
}

/// A path in the template, and the innermost copy around it.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Origin {
    pub(super) path: String,
    pub(super) copy: Option<CopyId>,
}

/// An array item that is a copy, or has another index than in the template.
#[derive(Debug)]
pub(super) struct Moved {
    pub(super) index: usize,
    pub(super) template_index: usize,
    pub(super) copy: Option<CopyId>,
}

/// A definition or a kept variant that gives an item some of its fields.
#[derive(Debug)]
pub(super) struct OriginLayer {
    pub(super) origin: Origin,
    /// Their keys, each followed by [`Self::SEPARATOR`].
    pub(super) keys: String,
    pub(super) is_variant: bool,
}

impl OriginLayer {
    pub(super) const SEPARATOR: &str = "\0";

    /// Whether it has the field with which `steps`, the rest of a path after the item, start.
    fn has(&self, steps: &str) -> bool {
        self.keys.split_terminator(Self::SEPARATOR).any(|key| {
            let rest = steps.strip_prefix(&member("_", key)[1..]);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
        })
    }
}

#[derive(Debug, Default)]
pub(super) struct Origins {
    /// Elements, transitions and groups, by their paths in the composition.
    pub(super) tagged: BTreeMap<String, Origin>,
    /// The items of other arrays, in order.
    pub(super) moved: BTreeMap<Origin, Vec<Moved>>,
    /// The layers of the items with `use` or `variants`, besides the item itself.
    pub(super) layers: BTreeMap<Origin, Vec<OriginLayer>>,
    pub(super) copies: Vec<Copied>,
}

impl Origins {
    /// The origin of a path in the composition.
    pub(super) fn of(&self, path: &str) -> Origin {
        let mut ends = path.rmatch_indices(']').map(|(index, _)| index + 1);
        let tagged = ends.find_map(|end| Some((self.tagged.get(&path[..end])?.clone(), end)));
        let (mut origin, end) = tagged.unwrap_or_default();
        for step in path[end..].split_inclusive(']') {
            let mut layers = self.layers.get(&origin).into_iter().flatten();
            if let Some(layer) = layers.find(|layer| layer.has(step)) {
                origin.clone_from(&layer.origin);
            }
            let (field, subscript) = step.split_at(step.rfind('[').unwrap_or(step.len()));
            origin.path += field;
            match self.moved_item(&origin, subscript) {
                Some(moved) => {
                    origin.path = item(&origin.path, moved.template_index);
                    origin.copy = moved.copy;
                }
                None => origin.path += subscript,
            }
        }
        origin
    }

    fn moved_item(&self, array: &Origin, subscript: &str) -> Option<&Moved> {
        let index: usize = subscript.trim_matches(['[', ']']).parse().ok()?;
        let items = self.moved.get(array)?;
        let position = items.binary_search_by_key(&index, |moved| moved.index);
        items.get(position.ok()?)
    }

    /// `copy` and those around it.
    fn around(&self, copy: Option<CopyId>) -> impl Iterator<Item = &Copied> {
        let innermost = copy.and_then(|id| self.copies.get(id));
        std::iter::successors(innermost, |copy| self.copies.get(copy.outer?))
    }

    /// The copies of the repeats around `copy`, innermost first.
    pub(super) fn repeats(&self, copy: Option<CopyId>) -> impl Iterator<Item = &Copied> {
        self.around(copy).filter(|copy| copy.used.is_none())
    }

    /// The uses around `copy`, innermost first.
    pub(super) fn uses(&self, copy: Option<CopyId>) -> impl Iterator<Item = &Use> {
        let uses = self.around(copy).filter_map(|copy| copy.used.as_deref());
        uses.filter(|used| !used.path.is_empty())
    }

    /// Appends the uses around `copy` to the `message` of a violation in a definition.
    pub(super) fn name_uses(&self, message: &mut String, copy: Option<CopyId>) {
        let paths = Vec::from_iter(self.uses(copy).map(|used| used.path.as_str()));
        if !paths.is_empty() {
            message.extend([" (used at ", &paths.join(", in the use at "), ")"]);
        }
    }

    /// The path of `value` in one copy, such as `values.slides[2].photo`.
    pub(super) fn value_path(&self, value: &ValuePath, copy: Option<CopyId>) -> Option<String> {
        match value {
            ValuePath::Variable(name) => Some(format!("values.{name}")),
            ValuePath::Field { level, name } => {
                let copy = self.repeats(copy).find(|copy| copy.level == *level)?;
                Some(format!("{}.{name}", copy.item_path.as_ref()?))
            }
            ValuePath::Parameter(name) => {
                let mut copies = self.around(copy);
                let (used, outer) =
                    copies.find_map(|copy| Some((copy.used.as_ref()?, copy.outer)))?;
                let source = used.sources.iter().find(|(parameter, _)| parameter == name);
                let value = source.and_then(|(_, source)| self.value_path(source, outer));
                let argument = || member(&member(&used.path, "values"), name);
                value.or_else(|| (!used.path.is_empty()).then(argument))
            }
        }
    }
}
