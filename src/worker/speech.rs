//! The worker's part in speech: it detects regions, and decodes the chunks that the engine is to transcribe.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use cluster::model::{Digest, Failure};
use framelane_timeline::speech::{Chunk, Span, Speech};

use super::child::Run;
use super::failure;
use super::order::{FetchedSource, Made};
use super::prepare::Known;
use super::tools::Tools;
use crate::composition::WarningCode;
use crate::media::{MediaEngine, speech};
use crate::timeline::Source;

/// The output with the regions that a run has detected, for the cache.
pub(crate) const REGIONS_FILE: &str = "regions.json";

/// Its content: the digest of a source's object, a track, and its regions.
pub(crate) type Detected = Vec<(Digest, usize, Vec<Span>)>;

/// What is known of each source's speech, with the regions of `tracks`. `media` has no entry for a placeholder.
pub(super) fn detect(
    tools: &Tools,
    tracks: BTreeSet<(usize, usize)>,
    (sources, files): (&[Source], &[PathBuf]),
    media: &[FetchedSource],
    out: &Path,
    run: &Run,
) -> Result<Vec<Speech>, Failure> {
    let fetched = |file: &PathBuf| media.iter().find(|source| source.file == *file);
    let mut known: Vec<Speech> = files
        .iter()
        .map(|file| {
            fetched(file)
                .map(|source| source.speech.clone())
                .unwrap_or_default()
        })
        .collect();
    // An earlier turn of a preview may have left them.
    let earlier = fs::read(out.join(REGIONS_FILE)).unwrap_or_default();
    let mut detected: Detected = serde_json::from_slice(&earlier).unwrap_or_default();
    for (index, track) in tracks {
        let Some(source) =
            fetched(&files[index]).filter(|source| !source.speech.regions.contains_key(&track))
        else {
            continue;
        };
        let same = detected
            .iter()
            .find(|(digest, other, _)| (*digest, *other) == (source.object.sha256, track));
        let regions = if let Some((.., regions)) = same {
            regions.clone()
        } else {
            let sound = sources[index]
                .info
                .sounds
                .iter()
                .find(|sound| sound.track == track);
            let regions = speech::regions(
                &*tools.engine()?,
                &source.file,
                track,
                sound.map_or(0, |sound| sound.end / 1_000_000),
                || run.advance(1),
            );
            let regions = regions.map_err(|error| failure::of_media(&error, Some(&source.path)))?;
            detected.push((source.object.sha256, track, regions.clone()));
            write_json(&out.join(REGIONS_FILE), &detected)?;
            regions
        };
        known[index].regions.insert(track, regions);
    }
    Ok(known)
}

/// What prepare makes instead of a plan: the audio of missing chunks, or a task's transcript.
pub(super) fn instead_of_plan(
    engine: &dyn MediaEngine,
    known: &Known,
    is_transcription: bool,
    out: &Path,
    run: &Run,
) -> Result<Option<Made>, Failure> {
    let (timeline, mut chunks, mut result) = (&known.timeline, BTreeSet::new(), None);
    let is_shown = timeline.composition.output_format.facts().holds != crate::output::Holds::Sound;
    for (element, text) in timeline
        .composition
        .transcribed_texts()
        .filter(|(_, text)| is_shown || is_transcription || text.style.exports_cues())
    {
        let (transcript, missing) = timeline
            .transcript(element, text, &known.speech)
            .map_err(|error| failure::permanent(&error.code, error.message, Some(&error.path)))?;
        chunks.extend(missing.into_iter().flatten());
        result = Some(transcript);
    }
    if !chunks.is_empty() {
        return needed(engine, &known.media, chunks, out, run).map(Some);
    }
    let Some(mut transcript) = result.filter(|_| is_transcription) else {
        return Ok(None);
    };
    let span = timeline
        .composition
        .elements
        .first()
        .and_then(|audio| timeline.span(audio));
    transcript.audio_duration =
        span.map_or(0.0, |(_, end)| (end.as_f64() * 1000.0).round() / 1000.0);
    let (file, mut warnings) = (out.join("transcript.json"), known.warnings.clone());
    // Those about drawing the captions do not apply.
    warnings.retain(|warning| {
        matches!(
            WarningCode::parse(&warning.code),
            Some(
                WarningCode::CaptionsEmpty
                    | WarningCode::SpeechWithoutWords
                    | WarningCode::ScriptMismatch
            )
        ) || warning.path.ends_with(".word_boost")
            || warning.path.ends_with(".script")
            || !warning.path.starts_with("elements[1]")
    });
    write_json(&file, &transcript)?;
    Ok(Some(Made::Transcript { file, warnings }))
}

/// Decodes the `chunks` that are to be transcribed. Each has the index of its source in `media`.
pub(super) fn needed(
    engine: &dyn MediaEngine,
    media: &[FetchedSource],
    chunks: BTreeSet<(usize, Chunk)>,
    out: &Path,
    run: &Run,
) -> Result<Made, Failure> {
    let file = out.join("speech.pcm");
    let mut pcm = File::create(&file).map_err(|error| failure::of_io(&error))?;
    for (index, chunk) in &chunks {
        let source = &media[*index];
        let read = speech::read(engine, &source.file, chunk.track, chunk.span, |samples| {
            run.advance(1);
            #[expect(clippy::cast_possible_truncation, reason = "it saturates")]
            let bytes: Vec<u8> = samples
                .iter()
                .flat_map(|sample| ((sample * 32_768.0) as i16).to_le_bytes())
                .collect();
            Ok(pcm.write_all(&bytes)?)
        });
        read.map_err(|error| failure::of_media(&error, Some(&source.path)))?;
    }
    let chunks = chunks
        .into_iter()
        .map(|(index, chunk)| (media[index].object.sha256, chunk));
    Ok(Made::SpeechNeeded {
        file,
        chunks: chunks.collect(),
    })
}

pub(super) fn write_json(file: &Path, value: &impl serde::Serialize) -> Result<(), Failure> {
    let json = serde_json::to_vec(value).map_err(std::io::Error::from);
    json.and_then(|json| fs::write(file, json))
        .map_err(|error| failure::of_io(&error))
}
