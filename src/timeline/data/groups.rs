//! The stored layouts of groups.

use std::collections::BTreeMap;

use framelane_composition::Group;
use framelane_composition::time::MediaTime;
use serde::{Deserialize, Serialize};

use super::layout::Edges;
use crate::scene::Homography;

/// The groups of a composition, laid out.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Groups {
    /// By the ID of an element or a group.
    pub(crate) members: BTreeMap<String, Membership>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Membership {
    pub(crate) group: usize,
    /// The member's offset in a stack, followed by the group's own transform.
    pub(crate) transform: Homography,
    /// The group's pivot and extent after that transform.
    pub(crate) pivot: (f64, f64),
    pub(crate) extent: Extent,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) struct Extent {
    /// Of the boxes: what a stack lines up.
    pub(crate) boxes: Edges,
    /// With overflowing text and shadows: what a slide moves off the canvas.
    pub(crate) drawn: Edges,
    pub(crate) span: (MediaTime, MediaTime),
    /// The box of the members' scene.
    pub(crate) canvas: (f64, f64),
}

impl Groups {
    /// From a group's first start to its last end.
    pub(crate) fn span_of(&self, group: &Group) -> Option<(MediaTime, MediaTime)> {
        let mut members = group
            .member_ids
            .iter()
            .filter_map(|id| self.members.get(id));
        Some(members.next()?.extent.span)
    }
}
