//! Finds the warnings and failures of a resolved timeline, and what its frames cost.

pub(super) mod backdrops;
pub(crate) mod clipping;
pub(super) mod contrast;
mod covering;
pub(super) mod cropping;
pub(super) mod cut_speech;
mod failures;
pub(super) mod gaps;
pub(super) mod losses;
pub(crate) mod masks;
mod overlaps;
pub(super) mod qr;
pub(super) mod shown;
mod slipping;
pub(super) mod slips;
pub(super) mod stills;
pub(super) mod text_overflow;
pub(super) mod visibility;
pub(super) mod voices;
pub(super) mod warnings;
