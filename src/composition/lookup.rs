//! Finds elements by their IDs without a scan.

use std::collections::HashMap;
use std::sync::OnceLock;

use serde::{Deserialize, Serialize};

use super::{Composition, Element, Group};
use crate::steps;

/// What a composition says of each ID, built at the first lookup. It is no part of the composition's value: all are equal,
/// none is stored, and a clone, which may be edited, is empty.
#[derive(Default, Serialize, Deserialize)]
pub struct Lookup {
    #[serde(skip)]
    ids: OnceLock<HashMap<String, Mentions>>,
}

#[derive(Default, Clone, Copy)]
struct Mentions {
    /// The first element that has the ID.
    element: Option<usize>,
    is_duplicate: bool,
    /// The first group that has it as a member.
    group: Option<usize>,
    is_offset_path: bool,
    is_aim_target: bool,
}

impl Clone for Lookup {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl PartialEq for Lookup {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl std::fmt::Debug for Lookup {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("Lookup")
    }
}

fn mentions_of_ids(composition: &Composition) -> HashMap<String, Mentions> {
    let mut ids = HashMap::<String, Mentions>::new();
    for (index, element) in composition.elements.iter().enumerate() {
        if let Some(id) = &element.common().id {
            let mentions = ids.entry(id.clone()).or_default();
            mentions.is_duplicate = mentions.element.is_some();
            mentions.element.get_or_insert(index);
        }
        if let Some(id) = element.offset_path() {
            ids.entry(id.to_owned()).or_default().is_offset_path = true;
        }
        for aim in element.aims() {
            ids.entry(aim.target.of.clone()).or_default().is_aim_target = true;
        }
    }
    for (index, group) in composition.groups.iter().enumerate() {
        for id in &group.member_ids {
            let mentions = ids.entry(id.clone()).or_default();
            mentions.group.get_or_insert(index);
        }
    }
    ids
}

impl Composition {
    fn mentions(&self, id: &str) -> Mentions {
        steps::charge(steps::ARITHMETIC);
        let ids = self.lookup.ids.get_or_init(|| mentions_of_ids(self));
        ids.get(id).copied().unwrap_or_default()
    }

    fn mentions_of(&self, element: &Element) -> Mentions {
        let id = element.common().id.as_deref();
        id.map(|id| self.mentions(id)).unwrap_or_default()
    }

    /// Appends an element. Nothing else changes IDs or references after validation has read them.
    pub(super) fn push_element(&mut self, element: Element) {
        self.elements.push(element);
        self.lookup = Lookup::default();
    }

    /// The first element with this ID.
    pub fn element(&self, id: &str) -> Option<&Element> {
        self.elements.get(self.mentions(id).element?)
    }

    pub(crate) fn is_duplicate_id(&self, id: &str) -> bool {
        self.mentions(id).is_duplicate
    }

    /// Whether it is the `offset_path` of another element.
    pub fn is_offset_path(&self, element: &Element) -> bool {
        self.mentions_of(element).is_offset_path
    }

    /// Whether a field of another element has `element` as its target.
    pub fn is_aim_target(&self, element: &Element) -> bool {
        self.mentions_of(element).is_aim_target
    }

    /// The group that lists `element`.
    pub fn group_of(&self, element: &Element) -> Option<&Group> {
        if self.groups.is_empty() {
            return None;
        }
        self.groups.get(self.mentions_of(element).group?)
    }
}
