//! The composition seen as a function of time: which layers a frame shows. Pure.

#[cfg(test)]
mod aim_tests;
mod aims;
#[cfg(test)]
mod animation_tests;
mod backdrops;
mod boxes;
mod captions;
mod contrast;
mod covers;
mod cropping;
mod cue_track;
mod cues;
#[cfg(test)]
mod cut_tests;
mod cuts;
mod drawn;
#[cfg(test)]
mod easing_tests;
mod evaluate;
mod fake_measure;
mod filter_blur;
mod flex;
mod follow;
mod footprint;
mod frame_table;
mod gaps;
mod graphics;
mod groups;
#[cfg(test)]
mod handle_tests;
mod hidden_filters;
mod hold;
mod joins;
mod keyframes;
mod keywords;
mod language;
mod late;
mod layout;
mod layout_cache;
mod looks;
mod masks;
mod mix;
mod motion_blur;
mod motions;
mod nesting;
mod offset_path;
#[cfg(test)]
mod outline_tests;
mod paging;
pub(crate) mod placeholder;
mod planned;
mod poses;
mod presets;
mod qr;
mod ramp;
#[cfg(test)]
mod redaction_tests;
mod reframing;
mod relative;
mod resolve;
mod scene_backdrop;
#[cfg(test)]
mod scene_tests;
mod scenes;
#[cfg(test)]
mod script_tests;
mod scripts;
mod seams;
mod sequence;
mod shots;
mod shown;
#[cfg(test)]
mod slide_tests;
mod slips;
mod slow_moves;
mod source;
mod span;
mod span_index;
#[cfg(test)]
mod speech_tests;
mod stack;
mod steady_text;
mod stills;
pub mod subtitle_file;
mod subtitle_lines;
pub mod subtitles;
#[cfg(test)]
pub(crate) mod testing;
mod text_fit;
#[cfg(test)]
mod text_span_tests;
mod text_units;
mod thumbnail;
#[cfg(test)]
mod timing_tests;
mod transcripts;
mod transitions;
mod unprobed;
mod visibility;
mod voices;
#[cfg(test)]
mod warning_tests;
mod warnings;
mod window;
pub(crate) mod words;
#[cfg(test)]
mod writing_tests;
mod zoom;

pub use crate::scene::Evaluated;
pub use boxes::{ElementBox, ElementSpan, FrameLayout};
pub use cues::Caption;
pub use cuts::Removed;
pub use fake_measure::FakeMeasure;
pub use frame_table::FrameTable;
pub use groups::Groups;
pub use late::{Decision, Listen, Tail};
pub use layout_cache::LayoutCache;
pub use mix::{Course, MixClip, MixDenoise, MixDuck, MixPlan, SAMPLE_RATE};
pub use resolve::{ResolveError, Resolved, TextBlock, TextMeasure, Timeline};
pub use source::{AudioInfo, Matrix, MediaInfo, Notice, Source, VideoInfo, YuvColor};
pub use stills::StillsBeyond;
pub use transcripts::{Missing, speech_tracks};
pub use transitions::Passage;
pub use unprobed::layout_warnings;
