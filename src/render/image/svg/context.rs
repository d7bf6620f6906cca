//! The budget and the warnings that an SVG shares with the SVGs embedded in it.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

use framelane_composition::{HanForms, WarningCode};
use framelane_timeline::Notice;

use crate::RenderError;
use crate::text::TextEngine;

/// A step is about one byte of CSS that is compared or applied.
const MAX_STEPS: usize = 50_000_000;
/// Warnings that are listed for each code.
const MAX_NOTICES: usize = 10;

pub(super) struct Context<'a> {
    pub(super) text: &'a TextEngine,
    pub(super) max_pixels: u64,
    /// Those of the composition's locale.
    pub(super) han_forms: Option<HanForms>,
    steps: AtomicUsize,
    notices: Mutex<Vec<Notice>>,
}

impl<'a> Context<'a> {
    pub(super) fn new(text: &'a TextEngine, max_pixels: u64, han_forms: Option<HanForms>) -> Self {
        Self {
            text,
            max_pixels,
            han_forms,
            steps: AtomicUsize::new(0),
            notices: Mutex::default(),
        }
    }

    pub(super) fn spend(&self, steps: usize) -> Result<(), RenderError> {
        if self.steps.fetch_add(steps, Ordering::Relaxed) + steps <= MAX_STEPS {
            return Ok(());
        }
        Err(RenderError::Limit(format!(
            "the SVG's CSS exceeds the limit of {MAX_STEPS} matching steps; export it with presentation attributes"
        )))
    }

    pub(super) fn warn(&self, code: WarningCode, message: &str) {
        let mut notices = self.notices.lock().unwrap_or_else(PoisonError::into_inner);
        let mut same = notices.iter().filter(|notice| notice.code == code.as_str());
        if same.clone().count() < MAX_NOTICES && same.all(|notice| notice.message != message) {
            notices.push(Notice::of(code, message));
        }
    }

    pub(super) fn ignored(&self, message: &str) {
        self.warn(WarningCode::TracksIgnored, message);
    }

    pub(super) fn external(&self) {
        self.ignored("the SVG references external files, which are not loaded; embed them");
    }

    pub(super) fn animated(&self) {
        self.warn(
            WarningCode::FramesSkipped,
            "the SVG's animation is not played; convert it to APNG, WebP or video",
        );
    }

    pub(super) fn unsupported_css(&self, css: &str) {
        self.ignored(&format!(
            "the SVG's CSS `{css:.80}` is invalid or unsupported and is ignored; use a plain attribute value"
        ));
    }

    pub(super) fn into_notices(self) -> Vec<Notice> {
        self.notices
            .into_inner()
            .unwrap_or_else(PoisonError::into_inner)
    }
}
