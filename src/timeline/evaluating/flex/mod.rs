//! Boxes in a frame: their viewports and backgrounds, their visible overflow, and the children that are out of view.

pub(crate) mod culling;
pub(crate) mod drawing;
pub(crate) mod overflow;
