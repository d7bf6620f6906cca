//! The timeline, what its passes store in it, and the geometry and spans that follow from that alone.

pub(crate) mod boxes;
pub(crate) mod correction;
pub(crate) mod cuts;
pub(crate) mod groups;
pub(crate) mod holds;
pub(crate) mod intervals;
pub(crate) mod layout;
pub(crate) mod layout_cache;
pub(crate) mod measured;
pub(crate) mod motion_times;
pub(crate) mod passages;
pub(crate) mod ramp;
pub(crate) mod reflow;
pub(crate) mod span;
pub(crate) mod texts;
pub(crate) mod timeline;
