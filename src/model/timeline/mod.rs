//! The composition seen as a function of time: which layers a frame shows. Pure.

mod captioning;
mod checking;
mod correcting;
mod evaluating;
mod resolving;
mod sources;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;

pub use crate::scene::Evaluated;
pub use captioning::cues::Caption;
pub use captioning::transcripts::{Missing, speech_tracks};
pub(crate) use captioning::words;
pub use captioning::{subtitle_file, subtitles};
pub use checking::stills::StillsBeyond;
pub use checking::unprobed::layout_warnings;
pub(crate) use correcting::may_depend_on;
pub use correcting::{AppliedCorrection, Checked, Resolver, applied_corrections};
pub use evaluating::boxes::{ElementBox, ElementSpan, FrameLayout};
pub use evaluating::transitions::Passage;
pub(crate) use resolving::auto_hold;
pub use resolving::cuts::Removed;
pub use resolving::fake_measure::FakeMeasure;
pub use resolving::groups::Groups;
pub use resolving::late::{Decision, Listen, Tail};
pub use resolving::layout_cache::LayoutCache;
pub use resolving::mix::{Course, MixClip, MixDenoise, MixDuck, MixPlan, SAMPLE_RATE};
pub(crate) use resolving::placeholder;
pub use resolving::resolve::{ResolveError, Resolved, TextBlock, TextMeasure, Timeline};
pub use resolving::voices::{Unheard, unheard};
pub use sources::frame_table::FrameTable;
pub use sources::source::{AudioInfo, Matrix, MediaInfo, Notice, Source, VideoInfo, YuvColor};
