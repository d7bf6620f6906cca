//! The composition seen as a function of time: which layers a frame shows, and how a render is cut into segments. No I/O, no
//! pixels. docs/internals/README.md has the order of its phases.

mod captioning;
mod checking;
mod correcting;
mod data;
mod evaluating;
pub mod faces;
pub mod plan;
pub mod preview;
mod resolve;
mod resolving;
pub mod scene;
mod sources;
pub mod speech;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;

pub use captioning::transcripts::{Missing, speech_tracks};
pub use captioning::{subtitle_file, subtitles};
pub use checking::slips::Inspected;
pub use checking::stills::StillsBeyond;
pub(crate) use correcting::may_depend_on;
pub use correcting::unprobed::{layout_warnings, with_layout_warnings};
pub use correcting::{AppliedCorrection, Checked, Resolver, applied_corrections};
pub use data::groups::Groups;
pub use data::layout_cache::LayoutCache;
pub use data::passages::Passage;
pub use data::span::Course;
pub use data::texts::Caption;
pub use data::timeline::{ResolveError, Resolved, TextBlock, TextMeasure, Timeline};
pub use evaluating::boxes::{ElementBox, ElementSpan, FrameLayout};
pub(crate) use resolving::auto_hold;
pub use resolving::cuts::Removed;
pub use resolving::fake_measure::FakeMeasure;
pub use resolving::late::{
    Decision, Listen, Tail, decide_late_values, drop_expected_warnings, dropped_frames,
};
pub use resolving::mix::{MixClip, MixDenoise, MixDuck, MixPlan, SAMPLE_RATE};
pub(crate) use resolving::placeholder;
pub use resolving::planned::outline_of;
pub use resolving::still::may_choose_frame;
pub use resolving::voices::{Unheard, unheard};
pub use sources::frame_table::FrameTable;
pub use sources::source::{AudioInfo, Matrix, MediaInfo, Notice, Source, VideoInfo, YuvColor};

pub use crate::scene::Evaluated;
