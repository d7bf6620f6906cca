//! The worker's part in reframing: it analyses sections of sources, and plans cameras from the results.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::BufReader;
use std::path::{Path, PathBuf};

use cluster::model::{Digest, Failure};
use framelane_timeline::faces::yunet::SIDE;
use framelane_timeline::faces::{Analysis, Face, Sample, Section, THUMBNAIL, scan};

use super::child::Run;
use super::face_detector::Detector;
use super::order::{FetchedSource, Made};
use super::prepare::{self, Known};
use super::tools::Tools;
use super::{failure, wrong_kind};
use crate::composition::SourceKind;
use crate::media::{
    Access, FrameSource, MediaError, MediaInfo, VideoInfo, Window, WindowAxis, analysis,
};
use crate::render::image::{Animation, decode_image};

/// Bytes of a frame above which it is reduced at once. Cut detection holds five.
const LARGE_FRAME: usize = 16 << 20;

/// The file beside a source in which the node puts its known analyses, one JSON object after another.
pub(crate) fn analyses_file(source: &Path) -> PathBuf {
    source.with_extension("faces")
}

/// Plans the cameras of a timeline. Returns the sections that are missing, each with the digest of its source's object.
pub(super) fn reframe(
    known: &mut Known,
    stills: &BTreeMap<Digest, Analysis>,
    run: &Run,
) -> Vec<(Digest, Section)> {
    let mut missing = Vec::new();
    for (index, source) in reframed_sources(known) {
        let file = File::open(analyses_file(&source.file)).into_iter();
        let stored = file.flat_map(|file| {
            serde_json::Deserializer::from_reader(BufReader::new(file)).into_iter()
        });
        let analyses = stills
            .get(&source.digest())
            .cloned()
            .into_iter()
            .chain(stored.map_while(Result::ok));
        let analysed = analyses
            .map(|analysis| (analysis.section, analysis.samples))
            .collect();
        let sections = known
            .timeline
            .reframe(index, &analysed, &mut known.warnings, || run.advance(1));
        missing.extend(
            sections
                .into_iter()
                .map(|section| (source.object.sha256, section)),
        );
    }
    missing
}

/// The sources of the elements that follow a face, with their indices. Placeholders are left out.
fn reframed_sources(known: &Known) -> Vec<(usize, FetchedSource)> {
    let timeline = &known.timeline;
    let indices: BTreeSet<usize> = timeline
        .composition
        .reframed()
        .filter_map(|element| timeline.element_sources[element.index])
        .collect();
    let fetched = |index: usize| {
        known
            .media
            .iter()
            .find(|source| source.file == known.files[index])
    };
    indices
        .into_iter()
        .filter_map(|index| Some((index, fetched(index)?.clone())))
        .collect()
}

/// Analyses the still images of a preview, if this node has the model.
pub(super) fn detect_in_stills(tools: &mut Tools, known: &Known, run: &Run) -> Result<(), Failure> {
    /// Images whose faces a worker remembers between previews.
    const REMEMBERED: usize = 1000;
    if tools.still_faces.len() > REMEMBERED {
        tools.still_faces.clear();
    }
    for (index, source) in reframed_sources(known) {
        let info = &known.timeline.sources[index].info;
        let is_known = tools.still_faces.contains_key(&source.digest())
            || analyses_file(&source.file).is_file();
        if info.is_still() && !is_known && tools.settings().faces.is_some() {
            let (analysis, _) = analyse(tools, (&source, info), Section(0), run)?;
            tools.still_faces.insert(source.digest(), analysis);
        }
    }
    Ok(())
}

/// An analysis task.
pub(super) fn task(
    tools: &mut Tools,
    mut source: FetchedSource,
    section: Section,
    out: &Path,
    run: &Run,
) -> Result<(), Failure> {
    if !run.begin(0) {
        return Ok(());
    }
    if wrong_kind::is_image(&source) {
        source.kind = SourceKind::Image;
    }
    let info = prepare::probe(tools, &source)?;
    let (analysis, is_damaged) = analyse(tools, (&source, &info), section, run)?;
    if is_damaged && tools.has_partial_sources {
        return Err(failure::engine("a frame of a source is damaged"));
    }
    let file = out.join("faces.json");
    let json = serde_json::to_vec(&analysis).map_err(std::io::Error::from);
    json.and_then(|json| fs::write(&file, json))
        .map_err(|error| failure::of_io(&error))?;
    // Another excerpt of the source may have the frames that this one lacks.
    let is_partial = is_damaged && source.identity.is_some();
    run.made(&Made::Auxiliary { file, is_partial })
}

/// The analysis, and whether it has met damage. A section may reach beyond what is played, so damage is no error here.
fn analyse(
    tools: &Tools,
    (source, info): (&FetchedSource, &MediaInfo),
    section: Section,
    run: &Run,
) -> Result<(Analysis, bool), Failure> {
    let failed =
        |error: anyhow::Error| failure::engine(format!("face detection failed: {error:#}"));
    let files = tools.settings().faces.as_ref();
    let mut detector =
        Detector::load(files.ok_or_else(|| failure::engine("this node has no face model"))?)
            .map_err(failed)?;
    let video = info
        .video
        .as_ref()
        .ok_or_else(|| failure::engine("the source has no video track"))?;
    let size = fitted(video, SIDE);
    let max_pixels = tools.settings().pixels;
    let mut detect = |frame: &_| {
        run.advance(1);
        let faces = detector.detect(frame, size).map_err(failed)?;
        if info.moves() || faces.iter().any(Face::is_certain) {
            return Ok(faces);
        }
        // A close-up exceeds the face sizes that the model was trained on.
        detector
            .detect(frame, fitted(video, SIDE / 3))
            .map_err(failed)
    };
    if !info.is_played() {
        let still = decode_image(&source.file, max_pixels)
            .map_err(|error| failure::of_render(&error, Some(&source.path)))?;
        let samples = vec![Sample {
            time: 0,
            is_cut: false,
            faces: detect(&still.frame)?,
            luma: String::new(),
        }];
        return Ok((Analysis { section, samples }, still.is_damaged));
    }
    let engine = tools.engine()?;
    let mut decoder: Option<Box<dyn FrameSource>> = None;
    let mut is_damaged = false;
    let [columns, rows] = size.map(|pixels| WindowAxis {
        pixels,
        edges: [0.0, 1.0],
        crop: [0.0, 1.0],
    });
    let mut read = |index: u64, time: i64| -> Result<_, MediaError> {
        let decoder = match &mut decoder {
            Some(decoder) => decoder,
            None if info.has_video_codec() => {
                decoder.insert(engine.open(&source.file, video, index, Access::Sequential)?)
            }
            None => decoder.insert(Box::new(Animation::open(&source.file, max_pixels, index)?)),
        };
        let mut frame = match decoder.window(index, &Window { columns, rows })? {
            Some(reduced) => reduced,
            None => decoder.frame(index)?,
        };
        is_damaged |= decoder.is_damaged();
        if frame
            .planes
            .iter()
            .any(|plane| plane.data.len() > LARGE_FRAME)
        {
            frame = analysis::resized(&frame, size)?;
        }
        run.advance(1);
        Ok((time, analysis::luma(&frame, THUMBNAIL)?, frame))
    };
    let (from, to) = section.reads();
    let mut error = None;
    let times = (0..).zip(video.frames.times());
    let times = times
        .skip_while(|(_, time)| *time < from && Section::at(*time) != section)
        .take_while(|(_, time)| *time < to);
    let frames = times
        .map_while(|(index, time)| read(index, time).map_err(|found| error = Some(found)).ok());
    let analysis = scan(section, frames, detect)?;
    match error {
        None => Ok((analysis, is_damaged)),
        Some(MediaError::Invalid(_)) => Ok((analysis, true)),
        Some(error) => Err(failure::of_media(&error, Some(&source.path))),
    }
}

/// The display size of a video, scaled so that its longer side is `side`.
fn fitted(video: &VideoInfo, side: u32) -> [u32; 2] {
    let longer = u64::from(video.width.max(video.height).max(1));
    [video.width, video.height].map(|own| {
        u32::try_from(u64::from(own) * u64::from(side) / longer)
            .unwrap_or(side)
            .max(1)
    })
}
