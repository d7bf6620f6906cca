//! The stills of one run, each at the size that its layer needs.

use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use framelane_composition::HanForms;
use framelane_timeline::scene::Rect;
use framelane_types::Digest;

use super::still_cache::{Form, Key, StillCache, Value};
use crate::RenderError;
use crate::image::{Level, Still, Svg, crop_edges, decode_image, decode_raster};
use crate::text::TextEngine;

/// Bytes of decoded stills that are kept where no other bound is set.
const DEFAULT_BUDGET: usize = 512 << 20;

#[derive(Debug)]
pub(super) struct Stills {
    cache: StillCache,
    /// Bytes that the cache may hold.
    pub(super) budget: usize,
    max_pixels: u64,
    /// Those of the composition's locale, for the text in SVGs.
    han_forms: Option<HanForms>,
    /// The reductions and crops that need the full size. Such a reduction may be evicted.
    sharp_crops: HashSet<(Key, [u64; 4])>,
    /// The SVG of the latest window. A moving window needs it in every frame.
    parsed: Mutex<Option<(Digest, Svg)>>,
    /// [`Svg::depends_on_viewport`] of the SVGs that were read.
    need_viewport: HashMap<Digest, bool>,
}

impl Stills {
    pub(super) fn new(max_pixels: u64) -> Self {
        Self {
            cache: StillCache::default(),
            budget: DEFAULT_BUDGET,
            max_pixels,
            han_forms: None,
            sharp_crops: HashSet::new(),
            parsed: Mutex::default(),
            need_viewport: HashMap::new(),
        }
    }

    pub(super) fn with_han_forms(mut self, han_forms: Option<HanForms>) -> Self {
        self.han_forms = han_forms;
        self
    }

    /// Continues with the stills of earlier runs. Those of other sources get little memory, because this run's
    /// decoders and encoder may need it.
    pub(super) fn resume(&mut self, cache: StillCache, is_source: impl Fn(Digest) -> bool) {
        cache.trim(self.budget / 4, |entry| !is_source(entry.key.0));
        self.cache = cache;
    }

    pub(super) fn start_frame(&self) {
        // A window that the previous frame did not show is unlikely to return.
        self.cache.trim(0, |entry| {
            !entry.is_shown && matches!(entry.key.1, Form::VectorWindow { .. })
        });
        for entry in self.cache.entries().iter_mut() {
            entry.is_shown = false;
        }
    }

    pub(super) fn get(
        &self,
        key: Key,
        file: &Path,
        text: &TextEngine,
    ) -> Result<Still, RenderError> {
        let cached = self.cache.take(key);
        let is_new = cached.is_none();
        let value = cached.map_or_else(|| self.compute(key, file, text), Ok)?;
        self.cache.insert(key, value.clone());
        let Value::Still(still) = value else {
            return self.get((key.0, Form::Raster(Level::FULL)), file, text);
        };
        if is_new {
            self.cache
                .trim(self.budget, |entry| entry.key.1 == Form::Decoded);
            self.cache.trim(self.budget, |entry| !entry.is_shown);
        }
        Ok(still)
    }

    /// The same, but at its full size if a reduction would show what the crop `part` removes.
    pub(super) fn get_for_crop(
        &mut self,
        key: Key,
        part: Rect,
        file: &Path,
        text: &TextEngine,
    ) -> Result<Still, RenderError> {
        let crop = (
            key,
            [part.x, part.y, part.width, part.height].map(f64::to_bits),
        );
        if !self.sharp_crops.contains(&crop) {
            let still = self.get(key, file, text)?;
            let is_reduced = matches!(key.1, Form::Raster(level) if level != Level::FULL);
            if !is_reduced || crop_edges::are_smooth(&still.frame, part) {
                return Ok(still);
            }
            self.sharp_crops.insert(crop);
            for entry in self.cache.entries().iter_mut() {
                entry.is_shown &= entry.key != key;
            }
        }
        self.get((key.0, Form::Raster(Level::FULL)), file, text)
    }

    /// Whether the raster of an SVG depends on its viewport.
    pub(super) fn needs_viewport(
        &mut self,
        source: Digest,
        file: &Path,
        text: &TextEngine,
    ) -> Result<bool, RenderError> {
        if let Some(known) = self.need_viewport.get(&source) {
            return Ok(*known);
        }
        let svg = self.take_svg(source, file, text)?;
        let is_needed = svg.depends_on_viewport();
        self.need_viewport.insert(source, is_needed);
        *self.parsed() = Some((source, svg));
        Ok(is_needed)
    }

    fn parsed(&self) -> MutexGuard<'_, Option<(Digest, Svg)>> {
        self.parsed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take_svg(&self, source: Digest, file: &Path, text: &TextEngine) -> Result<Svg, RenderError> {
        let parsed = self.parsed().take().filter(|(own, _)| *own == source);
        parsed.map_or_else(
            || Svg::open_in(file, self.max_pixels, text, self.han_forms),
            |(_, svg)| Ok(svg),
        )
    }

    fn compute(
        &self,
        (source, form): Key,
        file: &Path,
        text: &TextEngine,
    ) -> Result<Value, RenderError> {
        let max_pixels = self.max_pixels;
        let decoded = match self.cache.take((source, Form::Decoded)) {
            Some(Value::Decoded(decoded)) => Some(decoded),
            _ => None,
        };
        Ok(match (form, decoded) {
            (Form::Vector(size), _) => Value::Still(Still {
                frame: self.take_svg(source, file, text)?.draw(size)?,
                is_damaged: false,
            }),
            (
                Form::VectorWindow {
                    size,
                    edges,
                    viewport,
                },
                _,
            ) => {
                let mut svg = self.take_svg(source, file, text)?;
                if let Some(viewport) = viewport {
                    svg.set_viewport(viewport.map(f64::from_bits).into())?;
                }
                let frame = svg.draw_part(size, edges.map(|axis| axis.map(f64::from_bits)))?;
                *self.parsed() = Some((source, svg));
                Value::Still(Still {
                    frame,
                    is_damaged: false,
                })
            }
            (Form::Raster(level), decoded) if level != Level::FULL => {
                let decoded = decoded.map_or_else(|| decode_raster(file, max_pixels), Ok)?;
                let reduced = decoded.reduced(level, max_pixels);
                self.cache
                    .insert((source, Form::Decoded), Value::Decoded(decoded));
                reduced.map_or(Value::NeedsFullSize, Value::Still)
            }
            (_, Some(decoded)) => Value::Still(decoded.into_still(max_pixels)),
            (_, None) => Value::Still(decode_image(file, max_pixels)?),
        })
    }
}

impl Drop for Stills {
    /// Leaves only what later runs can use, and memory for tasks of other kinds.
    fn drop(&mut self) {
        self.start_frame();
        self.cache
            .entries()
            .retain(|entry| matches!(entry.key.1, Form::Raster(_)));
        self.cache.trim(self.budget / 2, |_| true);
    }
}

#[cfg(test)]
mod tests;
