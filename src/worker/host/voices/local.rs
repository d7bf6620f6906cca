//! Local voices, which `framelane-speech` runs.

use std::path::PathBuf;

use cluster::model::{Digest, JobId};
use framelane_timeline::speech::{Misreading, Span, SynthesisRequest, TimedWord};
use serde::Deserialize;
use serde_json::json;
use tokio::sync::OnceCell;

use super::idle::IdleEngines;
use super::recording::{Recording, first_line};
use crate::host::engine_memory::EngineMemory;
use crate::host::engine_process::{self, CHECK_TIMEOUT, Engine};
use crate::sandbox::Mode;
use crate::store::{digest, hash_file};

/// The files of one voice.
#[derive(Debug)]
pub struct LocalVoice {
    name: String,
    model: PathBuf,
    /// Piper's configuration, or Kokoro's style vectors.
    file: PathBuf,
    digest: OnceCell<Option<Digest>>,
}

impl LocalVoice {
    /// The voice `name`, which has an ONNX `model` and a `file` of its own.
    pub fn new(name: &str, model: PathBuf, file: PathBuf) -> Self {
        Self {
            name: name.to_owned(),
            model,
            file,
            digest: OnceCell::new(),
        }
    }

    /// Its name in requests.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// That of both files, computed at first use.
    pub(super) async fn digest(&self) -> Option<Digest> {
        let files = [self.model.clone(), self.file.clone()];
        let hash = move || {
            let [model, file] = files.map(|file| hash_file(&file).ok().map(|(digest, _)| digest.0));
            Some(digest(&[model?, file?].concat()))
        };
        *self
            .digest
            .get_or_init(async || tokio::task::spawn_blocking(hash).await.ok()?)
            .await
    }
}

/// The engine and the voices that it has accepted.
#[derive(Debug)]
pub struct LocalVoices {
    program: PathBuf,
    runtime: PathBuf,
    sandbox: Mode,
    /// The first is the default.
    voices: Vec<LocalVoice>,
    memory: EngineMemory,
    idle: IdleEngines,
}

/// The first line of the engine's output.
#[derive(Deserialize)]
struct Header {
    sample_rate: u32,
    times: Vec<Option<Span>>,
    spoken: Vec<String>,
    unread: usize,
    misreadings: Vec<Misreading>,
}

impl LocalVoices {
    /// The engine `program` with the ONNX Runtime library `runtime`, and no voice yet.
    pub fn new(program: PathBuf, runtime: PathBuf, sandbox: Mode) -> Self {
        Self {
            program,
            runtime,
            sandbox,
            voices: Vec::new(),
            // Unlimited.
            memory: EngineMemory::new(0, 0, 0),
            idle: IdleEngines::default(),
        }
    }

    /// Adds a voice if the engine accepts it. The first one is the default.
    ///
    /// # Errors
    /// Why it does not.
    pub async fn add(&mut self, voice: LocalVoice) -> Result<(), String> {
        let request = self.request(&voice, &[], 1.0);
        engine_process::run(&self.program, &request, &[], CHECK_TIMEOUT).await?;
        self.voices.push(voice);
        Ok(())
    }

    /// The names of its voices, the default first.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.voices.iter().map(LocalVoice::name)
    }

    /// The estimated peak memory of one engine, in bytes.
    pub fn memory(&self) -> u64 {
        let sizes = self.voices.iter().flat_map(|voice| voice.model.metadata());
        sizes
            .map(|model| model.len() * 2 + (384 << 20))
            .max()
            .unwrap_or(0)
    }

    /// Runs only as many engines concurrently as fit into the `share` of bytes that each of `slots` has.
    #[must_use]
    pub fn within(mut self, share: u64, slots: u32) -> Self {
        self.memory = EngineMemory::new(self.memory(), share, slots);
        self
    }

    /// The voice `name`, or without one the default.
    pub(super) fn get(&self, name: Option<&str>) -> Option<&LocalVoice> {
        self.voices
            .iter()
            .find(|voice| name.is_none_or(|name| name == voice.name))
    }

    fn request(&self, voice: &LocalVoice, words: &[String], rate: f64) -> serde_json::Value {
        let [runtime, model, file] =
            [&self.runtime, &voice.model, &voice.file].map(|path| path.to_string_lossy());
        json!({
            "speak": {"runtime": runtime, "model": model, "voice": file, "rate": rate, "words": words},
            "sandbox": self.sandbox,
        })
    }

    /// Frees the memory of a slot for a task that is no synthesis.
    pub(in crate::host) fn vacate_slot(&self) {
        self.idle.stop_one();
    }

    /// The output for a request, from the render's idle engine or else a new one.
    async fn run(
        &self,
        job: JobId,
        voice: &str,
        request: &serde_json::Value,
    ) -> Result<Vec<u8>, String> {
        let reused = match self.idle.take(job, voice) {
            Some(engine) => engine.speak(request).await.ok(),
            None => None,
        };
        let (output, engine) = match reused {
            Some(response) => response,
            None => Engine::start(&self.program).await?.speak(request).await?,
        };
        if let Some(engine) = engine {
            self.idle.keep(job, voice, engine);
        }
        Ok(output)
    }

    pub(super) async fn speak(
        &self,
        job: JobId,
        voice: &LocalVoice,
        request: &SynthesisRequest,
    ) -> Result<Recording, String> {
        const INVALID: &str = "invalid output of the speech engine; install framelane and framelane-speech of the same version";
        let _permit = self.memory.acquire().await;
        let mut line = self.request(voice, &request.spoken, request.rate);
        line["speak"]["pauses"] = json!(request.pauses);
        let output = self.run(job, &voice.name, &line).await?;
        let (header, audio) = first_line(&output.into()).ok_or(INVALID)?;
        let header: Header = serde_json::from_slice(&header).map_err(|_| INVALID)?;
        if header.times.len() != request.written.len()
            || header.spoken.len() != request.written.len()
            || !(8_000..=96_000).contains(&header.sample_rate)
        {
            return Err(INVALID.to_owned());
        }
        let mut recording = Recording::new(&voice.name, Some(header.sample_rate), audio);
        let length = recording.millis();
        let words = request
            .written
            .iter()
            .zip(header.times)
            .zip(header.spoken)
            .filter_map(|((word, time), spoken)| {
                let (start, end) = time?;
                Some(TimedWord {
                    spoken: Some(spoken),
                    ..TimedWord::new(word, (start.clamp(0, length), end.clamp(0, length)))
                })
            });
        recording.words = Some(words.collect());
        recording.unread = header.unread.min(request.written.len());
        recording.misreadings = header.misreadings;
        Ok(recording)
    }
}
