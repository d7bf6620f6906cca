//! The prepare task: what the sources are, what the timeline comes to, where it is cut.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cluster::model::{Failure, FrameRange, PlanFacts};

use super::child::Run;
use super::memory::Budget;
use super::order::{FetchedSource, Made, PrepareOrder};
use super::smart_copy::{self, Search};
use super::tools::{Font, Tools, text_warnings};
use super::{faces, failure, inspection, late, listening, speech};
use crate::composition::time::MediaTime;
use crate::composition::{
    Composition, LateRequest, Limits, SourceKind, TextStyle, Warning, WarningCode,
};
use crate::media::{MediaInfo, VideoInfo};
use crate::output::Holds;
use crate::plan::{self, Boundaries, CutSettings, Findings, Placeholder, Plan, PlannedFont, Reuse};

use crate::render::lut;

use crate::render::text::TextEngine;
use crate::timeline::{
    Inspected, LayoutCache, MixPlan, Resolver, Source, TextBlock, TextMeasure, Timeline,
    speech_tracks, subtitles, unheard,
};
use framelane_timeline::speech::{Speech, Timing};

/// A composition whose sources are probed. The other fields are as in [`Known`].
#[derive(Clone)]
pub(super) struct Probed {
    pub(super) composition: Composition,
    pub(super) infos: Vec<Source>,
    pub(super) speech: Vec<Speech>,
    /// Those of late values.
    pub(super) warnings: Vec<Warning>,
    pub(super) media: Vec<FetchedSource>,
    pub(super) files: Vec<PathBuf>,
    /// The directory of the run's outputs.
    pub(super) out: PathBuf,
    fonts: Vec<FetchedSource>,
    text: Arc<TextEngine>,
    layouts: LayoutCache,
}

/// A composition whose sources are known.
pub(super) struct Known {
    pub(super) timeline: Timeline,
    /// What it shows and plays, in the timeline's order.
    pub(super) media: Vec<FetchedSource>,
    /// The file of each of the timeline's sources.
    pub(super) files: Vec<PathBuf>,
    pub(super) fonts: Vec<FetchedSource>,
    pub(super) text: Arc<TextEngine>,
    /// That of each of the timeline's sources.
    pub(super) speech: Vec<Speech>,
    /// Beyond those that validation gave.
    pub(super) warnings: Vec<Warning>,
}

/// Reports each layout as progress, so that fitting many cues is not taken for a stall.
pub(super) struct Counted<'a> {
    pub(super) engine: &'a TextEngine,
    pub(super) cache: LayoutCache,
    pub(super) run: &'a Run,
}

impl TextMeasure for Counted<'_> {
    fn measure(&self, style: &TextStyle, width: f64) -> TextBlock {
        self.run.advance(1);
        self.cache
            .get(&(style, width), || self.engine.measure(style, width))
    }

    fn baseline(&self, style: &TextStyle, width: f64) -> f64 {
        self.run.advance(1);
        self.engine.baseline(style, width)
    }

    fn painted(&self, style: &TextStyle, width: f64) -> Option<[f64; 4]> {
        self.run.advance(1);
        self.cache
            .get(&(style, width), || self.engine.painted(style, width))
    }

    fn characters_by_line(&self, style: &TextStyle, width: f64) -> Vec<Vec<usize>> {
        self.run.advance(1);
        self.cache.get(&(style, width), || {
            self.engine.characters_by_line(style, width)
        })
    }

    fn cache(&self) -> LayoutCache {
        self.cache.clone()
    }
}

/// Probes the sources of a composition. A preview detects speech only for cuts.
pub(super) fn probe_all(
    tools: &mut Tools,
    mut composition: Composition,
    sources: Vec<FetchedSource>,
    placeholders: &[Placeholder],
    (out, is_preview): (&Path, bool),
    run: &Run,
) -> Result<Probed, Failure> {
    let (fonts, mut media): (Vec<_>, Vec<_>) = sources
        .into_iter()
        .partition(|source| source.kind == SourceKind::Font);
    let layouts = if is_preview && !tools.settings().is_one_shot {
        let fonts: Vec<_> = fonts
            .iter()
            .map(|font| (&font.url, font.digest()))
            .collect();
        tools.caches.layouts.with_fonts(&fonts)
    } else {
        LayoutCache::default()
    };
    let mut infos = Vec::with_capacity(media.len());
    for source in &mut media {
        if source.kind == SourceKind::Video
            && composition.has_media_element(&source.url)
            && super::wrong_kind::is_image(source)
        {
            source.kind = SourceKind::Image;
        }
        let info = if source.kind == SourceKind::Captions {
            layouts.try_get(&source.object.sha256, || probe(tools, source))
        } else {
            probe(tools, source)
        };
        infos.push(Source {
            digest: source.digest(),
            info: info.map_err(|failure| super::wrong_kind::explain(failure, source))?,
        });
        run.advance(1);
    }
    let mut files: Vec<PathBuf> = media.iter().map(|source| source.file.clone()).collect();
    for placeholder in placeholders {
        if let Some(source) = placeholder.stand_in(&mut composition) {
            infos.insert(placeholder.index, source);
            files.insert(placeholder.index, PathBuf::new());
        }
    }
    let brought: Vec<_> = fonts
        .iter()
        .map(|font| Font {
            url: &font.url,
            file: &font.file,
            path: &font.path,
        })
        .collect();
    let text = tools.text(&brought)?;
    run.advance(1);

    let mut tracks = speech_tracks(&composition, &infos, false);
    if !is_preview {
        let captioned = speech_tracks(&composition, &infos, true).into_iter();
        tracks.extend(captioned.filter(|(source, _)| {
            let voice = media[*source].speech.synthesised.as_ref();
            voice.is_none_or(|voice| voice.timing != Timing::Reported)
        }));
    }
    let speech = speech::detect(tools, tracks, (&infos, &files), &media, out, run)?;
    Ok(Probed {
        composition,
        infos,
        speech,
        warnings: Vec::new(),
        media,
        files,
        out: out.to_owned(),
        fonts,
        text,
        layouts,
    })
}

/// Resolves a probed composition. `limits`: of its length, and of frames times pixels.
pub(super) fn resolve(
    tools: &Tools,
    mut probed: Probed,
    placeholders: &[Placeholder],
    limits: (MediaTime, u64),
    run: &Run,
) -> Result<Known, Failure> {
    let remainders = unheard(&probed.composition, &probed.infos, &probed.speech);
    listening::listen(tools, &mut probed, remainders, run)?;
    let Probed {
        composition,
        infos,
        speech,
        mut warnings,
        media,
        files,
        fonts,
        text,
        layouts,
        ..
    } = probed;
    let measure = Counted {
        engine: &text,
        cache: layouts,
        run,
    };
    let limits = Limits {
        duration: limits.0,
        pixels: tools.settings().pixels,
        render_pixels: limits.1,
        ..Limits::default()
    };
    let mut inspected = inspection::of_images(&composition, &infos, &files, limits.pixels);
    let resolver = Resolver {
        composition,
        sources: infos,
        speech: &speech,
        measure: &measure,
        limits: &limits,
    };
    let check = |inspected: &[Inspected]| {
        let checked = resolver.resolve_checked(|index| inspected[index]);
        checked.map_err(|error| failure::permanent(&error.code, error.message, Some(&error.path)))
    };
    let mut checked = check(&inspected)?;
    if inspection::find_silence(tools, &checked, &files, &mut inspected, run) {
        checked = check(&inspected)?;
    }
    let timeline = checked.timeline;
    warnings.extend(checked.warnings);
    warnings.extend(text_warnings(&text, &measure.cache, &timeline, run)?);
    warnings.extend(checked.layout_warnings);
    for element in placeholders
        .iter()
        .flat_map(|placeholder| &placeholder.elements)
    {
        let path = timeline.composition.path_of(*element);
        warnings.retain(|warning| {
            !warning.path.starts_with(path)
                && warning.code != WarningCode::TransitionIgnored.as_str()
        });
    }
    Budget(tools.settings().memory).check_stills(&timeline)?;
    run.advance(1);
    Ok(Known {
        files,
        timeline,
        media,
        fonts,
        text,
        speech,
        warnings,
    })
}

/// Probes, resolves and cuts; writes the plan and the findings for clients.
pub(super) fn prepare(
    tools: &mut Tools,
    order: PrepareOrder,
    late: Option<&LateRequest>,
    run: &Run,
) -> Result<(), Failure> {
    if !run.begin(0) {
        return Ok(());
    }
    let limits = (order.max_duration, order.max_render_pixels);
    let mut probed = probe_all(
        tools,
        order.composition,
        order.sources,
        &[],
        (&order.out, false),
        run,
    )?;
    if let Some(late) = late {
        let decision = late::decide(tools, late, &mut probed, run)?;
        if !decision.missing.is_empty() {
            let chunks = decision.missing.into_iter().collect();
            return run.made(&speech::needed(
                &*tools.engine()?,
                &probed.media,
                chunks,
                &order.out,
                run,
            )?);
        }
        let limits = late::limits(
            order.max_duration,
            tools.settings().pixels,
            order.max_render_pixels,
        );
        (probed.composition, probed.warnings) =
            late::validate_render(late, &probed.composition, &decision.numbers, &limits)?;
        probed.warnings.extend(decision.warnings);
        speech::write_json(&order.out.join(late::NUMBERS_FILE), &decision.numbers)?;
    }
    let mut known = resolve(tools, probed, &[], limits, run)?;
    known
        .timeline
        .check_warnings(&mut known.warnings)
        .map_err(|error| failure::permanent(&error.code, error.message, Some(&error.path)))?;
    if let Some(late) = late {
        framelane_timeline::drop_expected_warnings(
            late,
            &known.timeline.composition,
            &mut known.warnings,
        );
        known
            .warnings
            .extend(framelane_timeline::dropped_frames(late, &known.timeline));
    }
    if let Some(made) = speech::instead_of_plan(
        &*tools.engine()?,
        &known,
        order.is_transcription,
        &order.out,
        run,
    )? {
        return run.made(&made);
    }
    let sections = faces::reframe(&mut known, &BTreeMap::new(), run);
    if !sections.is_empty() {
        return run.made(&Made::FacesNeeded(sections));
    }
    let Known {
        timeline,
        media,
        files,
        fonts,
        mut warnings,
        ..
    } = known;
    let mut plan = Plan {
        timeline,
        sources: media.into_iter().map(|source| source.object).collect(),
        fonts: fonts
            .into_iter()
            .map(|font| PlannedFont {
                url: font.url,
                object: font.object,
            })
            .collect(),
        segments: Vec::new(),
        encoder_threads: order.cuts.encoder_threads,
        reuse: Reuse::default(),
        parallel_audio: false,
    };
    warnings.extend(plan_segments(
        tools,
        &mut plan,
        &files,
        (order.cuts, &order.out),
        run,
    )?);
    let mix = plan.timeline.mix();
    plan.parallel_audio = order.cuts.parallel_audio
        && plan.copied_audio().is_none()
        && plan.timeline.audio_window().is_none()
        && mix.as_ref().is_some_and(MixPlan::is_long);
    let facts = PlanFacts {
        frames: plan.timeline.frames,
        rate: plan.timeline.composition.frame_rate,
        segments: plan.segments.clone(),
        has_audio: mix.is_some(),
    };
    let (width, height) = plan.output_size();
    let findings = Findings {
        version: plan::VERSION,
        frames: facts.frames,
        width,
        height,
        frames_copied: plan
            .reuse
            .copies
            .values()
            .map(|copied| copied.frames.count())
            .sum(),
        removed: plan.timeline.removed(),
        warnings,
        frame_digests: Vec::new(),
    };
    let made = Made::Plan {
        plan: order.out.join("plan.bin"),
        findings: order.out.join("findings.json"),
        facts,
    };
    if let Made::Plan {
        plan: plan_file,
        findings: findings_file,
        ..
    } = &made
    {
        let bytes = plan.to_bytes().map_err(|error| match error {
            plan::PlanError::Size(_) => {
                failure::permanent("limit_exceeded", error.to_string(), Some("elements"))
            }
            _ => failure::engine(error.to_string()),
        })?;
        write(plan_file, &bytes)?;
        let json = serde_json::to_vec(&findings).map_err(|error| {
            failure::engine(format!("failed to serialise the results: {error}"))
        })?;
        write(findings_file, &json)?;
    }
    run.made(&made)
}

/// Sets the plan's segments and what of them is reused. Returns why smart copy is not used, if it was asked for.
fn plan_segments(
    tools: &Tools,
    plan: &mut Plan,
    files: &[PathBuf],
    (cuts, scratch): (CutSettings, &Path),
    run: &Run,
) -> Result<Vec<Warning>, Failure> {
    let (timeline, engine) = (&plan.timeline, tools.engine()?);
    let composition = &timeline.composition;
    let keyframes = timeline.sources.iter().zip(files).map(|(source, file)| {
        run.advance(1);
        let is_video = source.info.moves() && source.info.has_video_codec();
        if is_video {
            engine.keyframes(file)
        } else {
            Ok(Vec::new())
        }
    });
    let keyframes = &keyframes
        .collect::<Result<Vec<_>, _>>()
        .map_err(|error| failure::of_media(&error, None))?;
    let search = Search {
        engine: &*engine,
        plan,
        files,
        keyframes,
        scratch,
        run,
    };
    let mut warnings = Vec::new();
    let found = match composition
        .encoding
        .smart_copy
        .then(|| search.find(&mut warnings))
        .transpose()
    {
        Ok(found) => found,
        Err(_) if smart_copy::is_for_audio(plan) => None,
        Err(warning) => {
            warnings.push(warning);
            None
        }
    };
    if composition.output_format.facts().holds == Holds::Sound {
        return Ok(warnings);
    }
    let (avc_config, copies) = found.unzip();
    let (mut segments, mut reuse) = (
        Vec::new(),
        Reuse {
            avc_config,
            ..Reuse::default()
        },
    );
    let boundaries = Boundaries::new(timeline, keyframes, cuts);
    let mut start = 0;
    for copy in copies.into_iter().flatten().map(Some).chain([None]) {
        let gap = FrameRange::new(
            start,
            copy.map_or(timeline.frames, |(frames, _)| frames.start),
        );
        segments.extend(
            gap.into_iter()
                .flat_map(|gap| plan::split_by_passes(timeline, boundaries.segments(gap), cuts)),
        );
        if let Some((frames, copied)) = copy {
            reuse.copies.insert(segments.len(), copied);
            segments.push(frames);
            start = frames.end;
        }
        run.advance(1);
    }
    if segments.len() as u64 > plan::MAX_SEGMENTS {
        let (pixels, interval) = (
            plan::frame_pixels(timeline),
            composition.encoding.keyframe_interval,
        );
        segments = plan::cut(
            timeline.frames,
            pixels,
            composition.frame_rate,
            interval,
            cuts,
        );
        if std::mem::take(&mut reuse).avc_config.is_some() {
            warnings = vec![smart_copy::unused(
                "the render would have too many segments",
            )];
        }
    }
    (plan.segments, plan.reuse) = (segments, reuse);
    plan.reuse.duplicates = plan.find_duplicates(|| run.advance(1));
    Ok(warnings)
}

/// Finds out what a source is. Pictures are opened by the renderer, which draws them; all
/// else by the media engine.
pub(super) fn probe(tools: &mut Tools, source: &FetchedSource) -> Result<MediaInfo, Failure> {
    let digest = source.object.sha256;
    if let Some(info) = tools.known(digest, source.kind) {
        return Ok(info);
    }
    if source.object.size == 0 && source.kind != SourceKind::Captions {
        let message = format!("{} is empty", source.path);
        return Err(failure::permanent(
            "invalid_source",
            message,
            Some(&source.path),
        ));
    }
    let info = match source.kind {
        SourceKind::Image => tools.probe_image(&source.file, &source.path)?,
        SourceKind::Table => lut::probe(&source.file)
            .map_err(|error| failure::of_render(&error, Some(&source.path)))?,
        // Not among these probes: the cues of many files would fill the worker's memory.
        SourceKind::Captions => return captions(&source.file, &source.path),
        SourceKind::Video | SourceKind::Audio | SourceKind::Font => tools
            .engine()?
            .probe(&source.file)
            .map_err(|error| failure::of_media(&error, Some(&source.path)))?,
    };
    if let Some(video) = &info.video {
        check_size(tools, video, &source.path)?;
    }
    tools.remember(digest, source.kind, info.clone());
    Ok(info)
}

/// Reads a file of captions, which messages call `path`.
pub(super) fn captions(file: &Path, path: &str) -> Result<MediaInfo, Failure> {
    use std::io::Read as _;
    let mut bytes = Vec::new();
    // One byte more than any has: a larger file is refused by its reader.
    let most = subtitles::MAX_BYTES as u64 + 1;
    let file = fs::File::open(file);
    file.and_then(|file| file.take(most).read_to_end(&mut bytes))
        .map_err(|error| failure::of_io(&error))?;
    subtitles::probe(&bytes).map_err(|error| {
        failure::permanent("invalid_source", format!("{path}: {error}"), Some(path))
    })
}

/// The longest side that every adapter takes as a texture.
const LONGEST_SIDE: u32 = 16_384;

/// A picture of more pixels than allowed is refused before anything decodes it.
pub(super) fn check_size(tools: &Tools, video: &VideoInfo, path: &str) -> Result<(), Failure> {
    let most = tools.settings().pixels;
    let (width, height) = (video.coded_width, video.coded_height);
    let pixels = u64::from(width) * u64::from(height);
    let message = if pixels > most {
        format!("{path} has {width}×{height} pixels, more than the limit of {most}")
    } else if width.max(height) > LONGEST_SIDE {
        format!("{path} is {width}×{height}, more than the limit of {LONGEST_SIDE} pixels per side")
    } else {
        return Ok(());
    };
    Err(failure::permanent("limit_exceeded", message, Some(path)))
}

fn write(file: &Path, bytes: &[u8]) -> Result<(), Failure> {
    fs::write(file, bytes).map_err(|error| failure::of_io(&error))
}
