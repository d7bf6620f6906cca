//! Synthesises chunks with Piper or Kokoro, on one thread.
//!
//! Stdout gets a line of JSON with the sample rate and the times and spoken forms of the items, and then `bytes` of mono s16le.
//! Each further line of stdin is another request for the same voice.
//! Without items it only checks the libraries and the voice file, and that the model is complete.

mod asides;
mod espeak;
mod kokoro;
mod noise;
mod onnx;
mod phonemes;
mod piper;
mod reader;
mod text;
mod track;
mod voice;

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use framelane_sandbox::{Mode, Policy};
use ort::environment::Environment;
use serde::Deserialize;
use serde_json::json;

use self::espeak::Espeak;
use self::reader::Reader;
use self::track::{Pause, Track};
use self::voice::{Model, Voice};
use crate::unusable;

#[derive(Deserialize)]
pub(crate) struct Request {
    speak: Chunk,
    sandbox: Mode,
    /// Whether to print the phonemes of each utterance instead. That needs neither the model nor the runtime.
    #[serde(default)]
    only_phonemes: bool,
}

#[derive(Deserialize)]
struct Chunk {
    /// The library of ONNX Runtime.
    runtime: PathBuf,
    model: PathBuf,
    /// Piper's `NAME.onnx.json` or Kokoro's `NAME.bin`.
    voice: PathBuf,
    rate: f32,
    /// The items that get times. One may hold any number of words.
    words: Vec<String>,
    /// In order.
    #[serde(default)]
    pauses: Vec<Pause>,
}

pub(crate) fn run(request: &Request) -> anyhow::Result<()> {
    let chunk = &request.speak;
    let size = chunk
        .model
        .metadata()
        .with_context(|| unusable(&chunk.model))?
        .len();
    let runtime = std::path::absolute(&chunk.runtime)?;
    let policy = Policy {
        mode: request.sandbox,
        readable: vec![runtime, chunk.model.clone(), chunk.voice.clone()],
        memory: 3 * size + (2 << 30),
        ..Policy::default()
    };
    framelane_sandbox::confine(&policy)?.seal()?;
    let voice = open_voice(&chunk.voice)?;
    let mut espeak = Espeak::load()?;
    let mut model = None;
    speak(request, voice.as_ref(), &mut espeak, &mut model)?;
    for line in io::stdin().lines() {
        let next = serde_json::from_str::<Request>(&line?).ok();
        let next =
            next.filter(|next| next.speak.model == chunk.model && next.speak.voice == chunk.voice);
        speak(
            &next.context("invalid request, or one for another voice")?,
            voice.as_ref(),
            &mut espeak,
            &mut model,
        )?;
    }
    Ok(())
}

fn load_runtime(chunk: &Chunk) -> anyhow::Result<Environment> {
    let runtime = std::path::absolute(&chunk.runtime)?;
    voice::load_runtime(&runtime).with_context(|| {
        format!(
            "failed to load ONNX Runtime from `{}` (run `make speech`, or set models.runtime to version 1.21 or newer)",
            runtime.display()
        )
    })
}

/// Responds to one request. The first with words loads the `model`.
fn speak<'a>(
    request: &Request,
    voice: &'a dyn Voice,
    espeak: &mut Espeak,
    model: &mut Option<Model<'a>>,
) -> anyhow::Result<()> {
    let chunk = &request.speak;
    ensure!(
        (0.5..=2.0).contains(&chunk.rate),
        "the rate {} is not between 0.5 and 2",
        chunk.rate
    );
    let mut reader = Reader::new(espeak, voice.language(), voice.piper_version())?;
    let (mut words, mut unread) = text::words(&chunk.words, voice.language());
    let spoken = spoken_forms(&words, chunk.words.len());
    if let Some(last) = words.last_mut() {
        last.mark.get_or_insert('.');
    }
    let mut phonemise = |text: &str| voice.symbols(&reader.ipa(text));
    let mut utterances = Vec::new();
    for passage in passages(words, &chunk.pauses) {
        utterances.extend(phonemes::utterances(passage, &mut unread, &mut phonemise));
    }
    let mut header =
        json!({"spoken": spoken, "unread": unread.len(), "misreadings": reader.misreadings});
    let mut stdout = io::stdout().lock();
    if request.only_phonemes {
        header["phonemes"] = utterances
            .iter()
            .map(|utterance| String::from_iter(&utterance.symbols))
            .collect();
        return Ok(writeln!(stdout, "{header}")?);
    }

    let mut track = Track::new(voice.sample_rate(), chunk.rate, chunk.words.len());
    track.pauses.clone_from(&chunk.pauses);
    if utterances.is_empty() {
        if model.is_none() {
            load_runtime(chunk)?;
        }
        onnx::check_complete(&chunk.model).with_context(|| unusable(&chunk.model))?;
    } else {
        let model = match model {
            Some(model) => model,
            None => model.insert(
                Model::load(&load_runtime(chunk)?, &chunk.model, voice)
                    .with_context(|| unusable(&chunk.model))?,
            ),
        };
        model.reset();
        for utterance in &utterances {
            let audio = model
                .speak(&utterance.symbols, chunk.rate)
                .with_context(|| unusable(&chunk.model))?;
            track.append(utterance, &audio);
        }
    }
    track.pause_before(chunk.words.len());
    header["sample_rate"] = json!(voice.sample_rate());
    header["bytes"] = json!(track.samples.as_flattened().len());
    header["times"] = json!(track.times);
    writeln!(stdout, "{header}")?;
    stdout.write_all(track.samples.as_flattened())?;
    Ok(stdout.flush()?)
}

/// The words between `pauses`. A pause ends a clause.
fn passages(mut words: Vec<text::Word>, pauses: &[Pause]) -> Vec<Vec<text::Word>> {
    let mut passages = Vec::new();
    for pause in pauses {
        let count = words.partition_point(|word| word.item < pause.before);
        if let Some(last) = words[..count].last_mut() {
            last.mark.get_or_insert(',');
        }
        passages.push(words.drain(..count).collect());
    }
    passages.push(words);
    passages
}

/// The words of each item, with their punctuation.
fn spoken_forms(words: &[text::Word], items: usize) -> Vec<String> {
    let mut forms = vec![String::new(); items];
    for word in words {
        let form = &mut forms[word.item];
        if !form.is_empty() {
            form.push(' ');
        }
        form.push_str(&word.text);
        form.extend(word.spoken_mark());
    }
    forms
}

fn open_voice(path: &Path) -> anyhow::Result<Box<dyn Voice>> {
    let bytes = std::fs::read(path).with_context(|| unusable(path))?;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if let Some(name) = name.strip_suffix(".bin") {
        let voice = kokoro::Kokoro::new(kokoro::language(name)?, &bytes);
        return Ok(Box::new(voice.with_context(|| unusable(path))?));
    }
    let voice: piper::Piper = serde_json::from_slice(&bytes).with_context(|| unusable(path))?;
    voice
        .check()
        .with_context(|| format!("`{name}` is not supported (choose another voice)"))?;
    Ok(Box::new(voice))
}
