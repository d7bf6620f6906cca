//! What only decoding tells about a source. Each is decoded only if a check depends on it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use super::child::Run;
use super::tools::Tools;
use crate::composition::{Composition, Element, ElementKind, SourceUse, WarningCode};
use crate::media::speech::audible_end;
use crate::render::image::inspect_image;
use crate::render::occlusion::is_opaque_source;
use crate::timeline::{Checked, Inspected, Source};

/// A track that is silent for this many milliseconds counts as silent throughout.
const MAX_LISTENING: i64 = 120_000;

/// The transparency and the colours of each source.
pub(super) fn of_images(
    composition: &Composition,
    sources: &[Source],
    files: &[PathBuf],
    max_pixels: u64,
) -> Vec<Inspected> {
    let mut masks = BTreeSet::new();
    let mut depending = BTreeSet::new();
    // Whether a list has a later element that an image would hide by mistake.
    let mut has_overlay = BTreeMap::new();
    for element in composition
        .elements
        .iter()
        .rev()
        .filter(|one| one.is_visible())
    {
        let is_stacked = !element.common().stated.has("z_index");
        let has_overlay: &mut bool = has_overlay.entry(element.common().parent).or_default();
        if let Some((url, _)) = element.kind.source() {
            masks.extend(element.is_mask().then_some(url));
            depending
                .extend((element.may_cover_mask() || is_stacked && *has_overlay).then_some(url));
        }
        *has_overlay |= is_stacked && is_overlay(element);
    }
    let inspect = |((used, source), file): ((SourceUse, &Source), &PathBuf)| {
        let is_opaque = is_opaque_source(&source.info, file);
        let needs_pixels = if is_opaque { &masks } else { &depending };
        let decoded = (source.info.is_still() && needs_pixels.contains(used.url.as_str()))
            .then(|| inspect_image(file, max_pixels));
        decoded.flatten().unwrap_or(Inspected::opaque(is_opaque))
    };
    let uses = composition.source_urls().into_iter();
    uses.zip(sources).zip(files).map(inspect).collect()
}

/// A shape, or footage that has a size of its own.
fn is_overlay(element: &Element) -> bool {
    !element.is_in_flow()
        && (matches!(
            element.kind,
            ElementKind::Shape(_) | ElementKind::Waveform(_)
        ) || element.is_footage() && !element.common().stated.lacks(&["width", "height"]))
}

/// Listens to the videos that start where clips overlap. Returns whether one of them is silent.
pub(super) fn find_silence(
    tools: &Tools,
    checked: &Checked,
    files: &[PathBuf],
    inspected: &mut [Inspected],
    run: &Run,
) -> bool {
    let timeline = &checked.timeline;
    let overlaps = checked
        .layout_warnings
        .iter()
        .filter(|one| one.code == WarningCode::ClipsOverlap.as_str());
    let paths = BTreeSet::from_iter(overlaps.map(|one| one.path.as_str()));
    let videos = timeline
        .composition
        .elements
        .iter()
        .filter(|one| matches!(one.kind, ElementKind::Video(_)));
    let start = |video: &Element| Some(timeline.span(video)?.0);
    let starts = BTreeSet::from_iter(
        videos
            .clone()
            .filter(|one| paths.contains(one.path()))
            .map(start),
    );
    let mut tracks = BTreeSet::new();
    for video in videos.filter(|video| !starts.is_empty() && starts.contains(&start(video))) {
        let track = timeline.source_of(video.index).and_then(|(source, info)| {
            let audio = info.sound(video.clip()?.audio_track.as_ref())?;
            Some((
                source,
                audio.track,
                (audio.end / 1_000_000).min(MAX_LISTENING),
            ))
        });
        tracks.extend(track);
    }
    let mut is_found = false;
    for (source, track, end) in tracks {
        run.advance(1);
        let heard = tools
            .engine()
            .ok()
            .and_then(|engine| audible_end(&*engine, &files[source], track, (0, end)).ok());
        inspected[source].is_silent = heard == Some(None);
        is_found |= inspected[source].is_silent;
    }
    is_found
}
