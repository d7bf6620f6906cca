//! Turns a valid composition and its probed sources into a timeline, whose times and lengths are all numbers.

pub(crate) mod auto_hold;
pub(super) mod carried;
pub(super) mod covers;
pub(super) mod cuts;
pub(crate) mod duration;
pub(super) mod fake_measure;
pub(super) mod flex;
pub(super) mod groups;
pub(super) mod hidden_filters;
pub(super) mod hold;
pub(super) mod joins;
pub(super) mod late;
pub(super) mod mix;
pub(super) mod morphs;
pub(crate) mod passages;
pub(crate) mod placeholder;
pub(super) mod planned;
pub(super) mod reframing;
pub(super) mod relative;
pub(super) mod sequence;
pub(super) mod shots;
mod source_checks;
pub(super) mod still;
pub(super) mod text_fit;
pub(super) mod thumbnail;
pub(super) mod voices;
pub(super) mod window;
