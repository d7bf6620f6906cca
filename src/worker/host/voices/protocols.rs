//! The requests and responses of each kind of provider.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use bytes::Bytes;
use framelane_timeline::speech::{SynthesisRequest, TimedWord};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::{Value, json};

use super::audio::BadResponse;
use super::recording::Recording;
use super::settings::{ProviderFormat, ProviderKind, ProviderSettings};

/// All but the unreserved characters of RFC 3986.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~');
/// The highest rate of PCM that all subscriptions have. MP3 would add an encoder delay to the word times.
const PCM_RATE: u32 = 24_000;
/// Milliseconds by which word times may pass the end of the audio.
const MAX_OVERRUN: i64 = 1000;
/// A word that starts further than this after the end of the audio is not in it.
const MAX_DRIFT_PERCENT: i64 = 25;

impl ProviderKind {
    pub(super) fn default_url(self) -> &'static str {
        match self {
            Self::OpenAi => "https://api.openai.com/v1",
            Self::ElevenLabs => "https://api.elevenlabs.io/v1",
        }
    }

    /// The name and value of the header that carries `key`.
    pub(super) fn authorization(self, key: &str) -> (&'static str, String) {
        match self {
            Self::OpenAi => ("authorization", format!("Bearer {key}")),
            Self::ElevenLabs => ("xi-api-key", key.to_owned()),
        }
    }
}

impl ProviderSettings {
    /// The path below the base URL, and the body.
    pub(super) fn request(&self, voice: &str, request: &SynthesisRequest) -> (String, Value) {
        let text = request.text();
        let model = &self.model;
        match self.kind {
            ProviderKind::OpenAi => (
                "audio/speech".to_owned(),
                json!({"model": model, "input": text, "voice": voice, "response_format": self.format, "speed": request.rate}),
            ),
            ProviderKind::ElevenLabs => {
                let mut body = json!({"text": text, "model_id": model});
                // They override the settings that are stored with the voice.
                if request.rate != 1.0 {
                    body["voice_settings"] = json!({"speed": request.rate});
                }
                let voice = utf8_percent_encode(voice, RESERVED);
                (
                    format!("text-to-speech/{voice}/with-timestamps?output_format=pcm_{PCM_RATE}"),
                    body,
                )
            }
        }
    }

    /// The recording in a successful response.
    pub(super) fn recording(
        &self,
        voice: &str,
        request: &SynthesisRequest,
        body: Bytes,
    ) -> Result<Recording, BadResponse> {
        // Some servers ignore the format that they are asked for.
        let is_file = self.format != ProviderFormat::Pcm || super::audio::is_file(&body);
        match self.kind {
            _ if body.is_empty() => Err(BadResponse::Empty),
            ProviderKind::ElevenLabs => with_timestamps(voice, request, &body),
            ProviderKind::OpenAi if is_file => Ok(Recording::new(voice, None, body)),
            // An error page would play as noise.
            ProviderKind::OpenAi if !body.contains(&0) && str::from_utf8(&body).is_ok() => {
                Err(BadResponse::Foreign("PCM audio"))
            }
            ProviderKind::OpenAi if body.len() % 2 == 1 => Err(BadResponse::Truncated),
            ProviderKind::OpenAi => Ok(Recording::new(voice, Some(self.sample_rate), body)),
        }
    }
}

#[derive(Deserialize)]
struct WithTimestamps {
    audio_base64: String,
    /// That of the text as it was sent.
    alignment: Option<Alignment>,
}

#[derive(Deserialize)]
struct Alignment {
    characters: Vec<String>,
    character_start_times_seconds: Vec<f64>,
    character_end_times_seconds: Vec<f64>,
}

fn with_timestamps(
    voice: &str,
    request: &SynthesisRequest,
    body: &[u8],
) -> Result<Recording, BadResponse> {
    const INVALID: BadResponse = BadResponse::Foreign("JSON with audio_base64");
    let response: WithTimestamps = serde_json::from_slice(body).map_err(|error| {
        if error.is_eof() {
            BadResponse::Truncated
        } else {
            INVALID
        }
    })?;
    let audio = BASE64_STANDARD
        .decode(response.audio_base64)
        .map_err(|_| INVALID)?;
    let mut recording = Recording::new(voice, Some(PCM_RATE), audio.into());
    let length = recording.millis();
    let mut words = response
        .alignment
        .map(|alignment| alignment.words(request))
        .unwrap_or_default();
    if length == 0 {
        return Err(BadResponse::Empty);
    }
    if words
        .last()
        .is_some_and(|last| last.end > 2 * length + MAX_OVERRUN)
    {
        return Err(BadResponse::Truncated);
    }
    // Some models repeat one time for the rest of a long text, or drift from their audio.
    let is_stuck = words
        .array_windows()
        .any(|[first, _, third]| first.start == third.end);
    let is_usable = !is_stuck && words.last().is_some_and(|last| last.start < length);
    if is_usable {
        recording.words = Some(words);
    } else {
        let latest = length + length * MAX_DRIFT_PERCENT / 100;
        words.retain(|word| word.start < word.end.min(latest));
        recording.partly_timed = words;
    }
    Ok(recording)
}

impl Alignment {
    fn words(&self, request: &SynthesisRequest) -> Vec<TimedWord> {
        #[expect(clippy::cast_possible_truncation, reason = "it saturates")]
        let millis = |seconds: &f64| (seconds * 1000.0).round() as i64;
        let starts = self.character_start_times_seconds.iter().map(millis);
        let ends = self.character_end_times_seconds.iter().map(millis);
        request.timed(
            self.characters
                .iter()
                .map(String::as_str)
                .zip(starts.zip(ends)),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unusable_word_times_are_left_to_transcription() {
        let request = SynthesisRequest {
            provider: None,
            voice: None,
            rate: 1.0,
            written: Vec::new(),
            spoken: Vec::new(),
            pauses: Vec::new(),
        };
        let words = |step: f64, limit: f64| {
            let times = |first: u8| {
                Vec::from_iter((first..first + 11).map(|n| (f64::from(n) * step).min(limit)))
            };
            let body = json!({"audio_base64": "A".repeat(64_000), "alignment": {
                "characters": Vec::from_iter("é, b c d e.".chars()),
                "character_start_times_seconds": times(0),
                "character_end_times_seconds": times(1),
            }});
            with_timestamps("", &request, body.to_string().as_bytes())
                .map(|recording| recording.words)
        };
        let timed = words(0.05, 9.0).unwrap().unwrap();
        assert_eq!(
            timed[..2],
            [
                TimedWord::new("é,", (0, 50)),
                TimedWord::new("b", (150, 200))
            ]
        );
        assert_eq!(words(0.05, 0.2), Ok(None), "stuck");
        assert_eq!(words(0.12, 9.0), Ok(None), "drifting");
        assert_eq!(words(0.5, 9.0), Err(BadResponse::Truncated));
        let untimed = json!({"audio_base64": "A".repeat(640), "alignment": null}).to_string();
        assert_eq!(
            with_timestamps("", &request, untimed.as_bytes())
                .unwrap()
                .words,
            None
        );
    }
}
