//! Where the parts of an expansion come from, in the template and in its values.

use std::collections::BTreeMap;

use crate::composition::item;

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
}

/// One copy that a repeat has made.
#[derive(Debug)]
pub(super) struct Copied {
    pub(super) outer: Option<CopyId>,
    pub(super) level: usize,
    pub(super) index: usize,
    /// Such as `values.slides[2]`, however the list was sorted or sliced. A computed item has none.
    pub(super) item_path: Option<String>,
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

#[derive(Debug, Default)]
pub(super) struct Origins {
    /// Elements, transitions and groups, by their paths in the composition.
    pub(super) tagged: BTreeMap<String, Origin>,
    /// The items of other arrays, in order.
    pub(super) moved: BTreeMap<Origin, Vec<Moved>>,
    pub(super) copies: Vec<Copied>,
}

impl Origins {
    /// The origin of a path in the composition.
    pub(super) fn of(&self, path: &str) -> Origin {
        let mut ends = path.rmatch_indices(']').map(|(index, _)| index + 1);
        let tagged = ends.find_map(|end| Some((self.tagged.get(&path[..end])?.clone(), end)));
        let (mut origin, end) = tagged.unwrap_or_default();
        for step in path[end..].split_inclusive(']') {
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

    /// The path of `value` in one copy, such as `values.slides[2].photo`.
    pub(super) fn value_path(&self, value: &ValuePath, copy: Option<CopyId>) -> Option<String> {
        match value {
            ValuePath::Variable(name) => Some(format!("values.{name}")),
            ValuePath::Field { level, name } => {
                let innermost = self.copies.get(copy?);
                let mut copies =
                    std::iter::successors(innermost, |copy| self.copies.get(copy.outer?));
                let copy = copies.find(|copy| copy.level == *level)?;
                Some(format!("{}.{name}", copy.item_path.as_ref()?))
            }
        }
    }
}
