//! The recordings of an utterance as a WAV file, which the worker gets as a source.

use std::io::{self, SeekFrom};
use std::path::{Path, PathBuf};

use actors::ports::Assignment;
use cluster::model::{Failure, ObjectKey, ObjectRef, TaskId};
use framelane_timeline::speech::{Speech, Synthesised, TimedWord, Timing};
use tokio::fs::File;
use tokio::io::{AsyncSeekExt as _, AsyncWriteExt as _};

use super::recording::Recording;
use super::tasks::{self, Recordings};
use crate::composition::{SourceUse, Utterance};
use crate::failure;
use crate::host::files::Files;
use crate::host::speech::Cache;
use crate::order::FetchedSource;
use crate::store::{ObjectAbout, hash_file, keys};

/// The pace that a preview assumes.
const CHARACTERS_PER_SECOND: f64 = 15.0;
/// The sample rate of silence.
const SILENCE_RATE: u32 = 8_000;
const HEADER_BYTES: u32 = 44;

/// The source of a render, which is stored with it.
pub(in crate::host) async fn of_render(
    files: &Files<'_>,
    prepare: &Assignment,
    (used, utterance): (SourceUse, &Utterance),
    recordings: &Recordings,
) -> Result<FetchedSource, Failure> {
    let shared = files.shared;
    let granted = &prepare.granted;
    let of_io = |error| failure::of_io(&error);
    let file = files.dirs.own.join(&used.url);
    let mut track = Track::create(&file).await.map_err(of_io)?;
    let outputs = recordings.by_url.get(&used.url);
    if outputs.is_none() {
        track
            .estimate(utterance, Timing::Unheard)
            .await
            .map_err(of_io)?;
    }
    for output in outputs.map_or(&[][..], Vec::as_slice) {
        let recording = Recording::read(shared, output).await?;
        if utterance.is_local() && utterance.voice.is_none() {
            let first = recordings
                .default_voice
                .get_or_init(|| recording.voice.clone());
            if *first != recording.voice {
                let message = format!(
                    "render nodes have different default voices, {first} and {}; set voice, or the same speech.voice on all",
                    recording.voice
                );
                return Err(failure::permanent(
                    "engine_error",
                    message,
                    Some(&used.path),
                ));
            }
        }
        track.append(utterance, recording).await.map_err(of_io)?;
    }
    if utterance.has_words()
        && track.result.timing == Timing::Reported
        && track.result.words.is_empty()
    {
        let path = format!("{}.text", used.path);
        let message =
            format!("the voice cannot read any word of {path}; use a voice of the text's language");
        return Err(failure::permanent("invalid_source", message, Some(&path)));
    }
    let speech = track.finish().await.map_err(of_io)?;
    let key = keys::attempt(granted.task.job, granted.task.kind, granted.epoch, "wav");
    let object = shared
        .store
        .put_file(key, &file, Some(&about(prepare)))
        .await;
    let object = object.map_err(|error| failure::of_store(&error))?;
    let file = files.one(&object).await?;
    Ok(source(used, object, file, speech))
}

/// The type and name of the audio as the output of a standalone task.
pub(in crate::host) fn about(prepare: &Assignment) -> ObjectAbout {
    ObjectAbout {
        content_type: "audio/wav".to_owned(),
        filename: Some(format!("{}.wav", TaskId(prepare.granted.task.job.0))),
    }
}

/// The source of a preview, at `file`: the cached speech, or else silence of its estimated length.
pub(in crate::host) async fn of_preview(
    cache: Cache<'_>,
    (used, utterance): (SourceUse, &Utterance),
    file: PathBuf,
) -> io::Result<FetchedSource> {
    let mut track = Track::create(&file).await?;
    for request in framelane_timeline::speech::synthesis_requests(utterance) {
        let Some(recording) = tasks::cached(cache, &request).await else {
            track.estimate(utterance, Timing::Pending).await?;
            break;
        };
        track.append(utterance, recording).await?;
    }
    let speech = track.finish().await?;
    let hashed = file.clone();
    let (sha256, size) = tokio::task::spawn_blocking(move || hash_file(&hashed)).await??;
    let key = ObjectKey(String::new());
    Ok(source(used, ObjectRef { key, sha256, size }, file, speech))
}

fn source(used: SourceUse, object: ObjectRef, file: PathBuf, speech: Speech) -> FetchedSource {
    FetchedSource {
        speech,
        ..FetchedSource::new(used, (object, None), file)
    }
}

/// A WAV file that is being written.
struct Track {
    file: File,
    /// `None`: it is a provider's file, which has its header.
    sample_rate: Option<u32>,
    samples: u32,
    result: Synthesised,
}

impl Track {
    async fn create(path: &Path) -> io::Result<Self> {
        Ok(Self {
            file: File::create(path).await?,
            sample_rate: Some(SILENCE_RATE),
            samples: 0,
            result: Synthesised {
                timing: Timing::Reported,
                words: Vec::new(),
                unread: 0,
                misreadings: Vec::new(),
                coverage: None,
            },
        })
    }

    fn millis(&self) -> i64 {
        self.sample_rate
            .map_or(0, |rate| i64::from(self.samples) * 1000 / i64::from(rate))
    }

    fn bytes(&self) -> u32 {
        HEADER_BYTES + 2 * self.samples
    }

    async fn append(&mut self, utterance: &Utterance, recording: Recording) -> io::Result<()> {
        if !utterance.is_local() {
            self.result.coverage = recording.coverage();
        }
        let offset = self.millis();
        match recording.words {
            Some(words) => self
                .result
                .words
                .extend(words.into_iter().map(|word| TimedWord {
                    start: word.start + offset,
                    end: word.end + offset,
                    ..word
                })),
            None if recording.can_transcribe => self.result.timing = Timing::Transcribed,
            None => self.result.timing = Timing::Estimated,
        }
        self.result.unread += recording.unread;
        self.result.misreadings.extend(recording.misreadings);
        self.result.misreadings.sort_unstable();
        self.result.misreadings.dedup();
        self.sample_rate = recording.sample_rate;
        if self.sample_rate.is_some() {
            self.file.seek(SeekFrom::Start(self.bytes().into())).await?;
            self.samples += u32::try_from(recording.audio.len() / 2).map_err(io::Error::other)?;
        }
        self.file.write_all(&recording.audio).await?;
        self.file.flush().await
    }

    /// Replaces its content by silence that lasts about as long as `utterance`.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the text's length is limited"
    )]
    async fn estimate(&mut self, utterance: &Utterance, timing: Timing) -> io::Result<()> {
        let seconds = framelane_timeline::speech::spoken_characters(utterance) as f64
            / CHARACTERS_PER_SECOND
            / utterance.rate
            + utterance.pause_seconds();
        self.sample_rate = Some(SILENCE_RATE);
        self.samples = (seconds * f64::from(SILENCE_RATE)) as u32;
        self.result.timing = timing;
        self.result.words.clear();
        self.file.set_len(0).await
    }

    async fn finish(mut self) -> io::Result<Speech> {
        if let Some(rate) = self.sample_rate {
            // A source cannot be empty.
            self.samples = self.samples.max(rate / 1000);
            let header: [&[u8]; 7] = [
                b"RIFF",
                &(self.bytes() - 8).to_le_bytes(),
                // PCM, one channel.
                b"WAVEfmt \x10\0\0\0\x01\0\x01\0",
                &rate.to_le_bytes(),
                &(rate * 2).to_le_bytes(),
                // Two bytes a sample, 16 bits.
                b"\x02\0\x10\0data",
                &(self.samples * 2).to_le_bytes(),
            ];
            self.file.set_len(self.bytes().into()).await?;
            self.file.rewind().await?;
            self.file.write_all(&header.concat()).await?;
            self.file.flush().await?;
        }
        let mut speech = Speech::default();
        if matches!(self.result.timing, Timing::Pending | Timing::Unheard) {
            // So that `remove_silence` leaves it whole.
            speech.regions.insert(0, vec![(0, self.millis())]);
        }
        speech.synthesised = Some(self.result);
        Ok(speech)
    }
}
