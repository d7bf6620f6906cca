//! Tests that take a request through several phases.

pub(super) mod aim_tests;
pub(super) mod animation_tests;
pub(super) mod companion_tests;
pub(super) mod covering_tests;
pub(super) mod cut_tests;
pub(super) mod easing_tests;
pub(super) mod handle_tests;
pub(super) mod morph_tests;
pub(super) mod outline_tests;
pub(super) mod redaction_tests;
mod request_outline_tests;
pub(super) mod scene_tests;
pub(super) mod script_tests;
pub(super) mod slide_tests;
pub(super) mod speech_tests;
pub(super) mod text_span_tests;
pub(super) mod timing_tests;
pub(super) mod warning_tests;
pub(super) mod writing_tests;
