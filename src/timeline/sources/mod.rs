//! What probing has found out about sources, which every phase reads.

pub(crate) mod cue;
pub(super) mod frame_table;
pub(super) mod language;
pub(super) mod source;
