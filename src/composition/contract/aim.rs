//! The targets of an element: the values of `x`, `y`, `focus` or their keyframes that are points on other elements.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::target::{Target, is_target};
use super::{Element, ElementGiven};
use crate::fields::nested::Items;
use crate::fields::object::{self, Part as _};
use crate::fields::report::{Report, member};

/// A field or a keyframe whose value is a point on another element.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Aim {
    /// The field whose value is the target.
    pub field: AimedField,
    /// The keyframe's index. `None`: the target is in the field itself.
    pub key: Option<usize>,
    /// The point on the other element.
    pub target: Target,
}

/// A field that may have a target.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum AimedField {
    /// `x`.
    X,
    /// `y`.
    Y,
    /// `focus`.
    Focus,
}

impl AimedField {
    /// Every such field.
    pub const ALL: [Self; 3] = [Self::X, Self::Y, Self::Focus];

    /// Its name in a request.
    pub fn name(self) -> &'static str {
        match self {
            Self::X => "x",
            Self::Y => "y",
            Self::Focus => "focus",
        }
    }

    /// The scene in whose content the target's point is measured. `None`: the canvas.
    pub(crate) fn container(self, follower: &Element) -> Option<usize> {
        match self {
            Self::X | Self::Y => follower.common().parent,
            Self::Focus => Some(follower.index),
        }
    }
}

impl Aim {
    /// The path of its `of` within the element.
    pub(crate) fn path(&self) -> String {
        let field = self.field.name();
        match self.key {
            Some(key) => format!("keyframes.{field}[{key}].value.of"),
            None => format!("{field}.of"),
        }
    }
}

impl Element {
    /// The targets in its fields and keyframes.
    pub fn aims(&self) -> &[Aim] {
        &self.common().aims
    }
}

/// Reads the targets among the `fields` of `element`. Keyframes replace a target in their field.
pub(super) fn read(
    element: &ElementGiven,
    fields: &Value,
    path: &str,
    report: &mut Report<'_>,
) -> Items<Aim> {
    let has_focus = element.look().is_some() || matches!(element, ElementGiven::Scene(_));
    let mut aims = Vec::new();
    for field in AimedField::ALL {
        if element.visual().is_none() || field == AimedField::Focus && !has_focus {
            continue;
        }
        let name = field.name();
        let mut read = |value: &Value, key: Option<usize>| {
            let value = is_target(value).then_some(value)?;
            let path = match key {
                Some(key) => format!("{path}.keyframes.{name}[{key}].value"),
                None => member(path, name),
            };
            let target = Target::build(object::read::<Target>(value, &path, report)?)?;
            Some(Aim { field, key, target })
        };
        let in_field = read(&fields[name], None);
        match fields["keyframes"][name].as_array() {
            Some(track) => {
                let keys = track.iter().enumerate();
                aims.extend(keys.filter_map(|(index, key)| read(&key["value"], Some(index))));
            }
            None => aims.extend(in_field),
        }
    }
    aims.into_iter().enumerate().collect()
}
