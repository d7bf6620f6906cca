//! The audio of one synthesis request. It is stored as a line with the SHA-256 of the rest, a line of JSON, and the audio.

use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use cluster::model::{Failure, ObjectRef};
use framelane_timeline::speech::{Misreading, SynthesisRequest, TimedWord};
use serde::{Deserialize, Serialize};

use crate::host::{Shared, stages};
use crate::store::{StoreError, digest};

/// A recording of another version counts as missing.
const VERSION: u32 = 1;
/// The seconds for which an incomplete retake is reused. They span a batch, but let a later render call again.
const INCOMPLETE_SECONDS: u64 = 3600;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Recording {
    version: u32,
    /// The voice's name.
    pub(super) voice: String,
    /// That of the audio, which is then mono s16le. `None`: the audio is a WAV file.
    pub(super) sample_rate: Option<u32>,
    /// The words that are spoken. `None`: the voice does not time them.
    pub(super) words: Option<Vec<TimedWord>>,
    /// The number of words that the voice cannot read.
    pub(super) unread: usize,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) misreadings: Vec<Misreading>,
    /// The ID of the job that it was synthesised for, and whose usage it counts in.
    pub(super) job: String,
    /// Whether the node that has stored it can transcribe it.
    pub(super) can_transcribe: bool,
    /// The words that a provider has timed within the audio, if its times are unusable as a whole.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) partly_timed: Vec<TimedWord>,
    /// Whether it is the result of a retake.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_final: bool,
    /// The Unix time of that retake.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    retaken_at: Option<u64>,
    #[serde(skip)]
    pub(super) audio: Bytes,
}

impl Recording {
    /// One without words.
    pub(super) fn new(voice: &str, sample_rate: Option<u32>, audio: Bytes) -> Self {
        Self {
            version: VERSION,
            voice: voice.to_owned(),
            sample_rate,
            words: None,
            unread: 0,
            misreadings: Vec::new(),
            job: String::new(),
            can_transcribe: false,
            partly_timed: Vec::new(),
            is_final: false,
            retaken_at: None,
            audio,
        }
    }

    /// The one that is the `output` of a task.
    pub(super) async fn read(shared: &Shared, output: &ObjectRef) -> Result<Self, Failure> {
        let damaged = || stages::lost(&StoreError::Damaged(output.key.clone()));
        Self::from_bytes(&stages::verified(shared, output).await?).ok_or_else(damaged)
    }

    /// Marks it as the result of a retake.
    pub(super) fn finalise(&mut self) {
        self.is_final = true;
        self.retaken_at = Some(unix_time());
    }

    /// Whether it is an old retake whose length or word times show that it lacks a part of `request`.
    pub(super) fn has_expired(&self, request: &SynthesisRequest) -> bool {
        let age = unix_time().saturating_sub(self.retaken_at.unwrap_or(0));
        let is_incomplete = || {
            self.coverage()
                .is_some_and(|coverage| coverage.omission(request, &[]).is_some())
        };
        self.is_final && age > INCOMPLETE_SECONDS && is_incomplete()
    }

    /// Its duration in milliseconds; 0 for a WAV file.
    pub(super) fn millis(&self) -> i64 {
        let samples = i64::try_from(self.audio.len() / 2).unwrap_or(0);
        (samples * 1000)
            .checked_div(self.sample_rate.unwrap_or(0).into())
            .unwrap_or(0)
    }

    pub(super) fn to_bytes(&self) -> Bytes {
        let mut bytes = serde_json::to_vec(self).unwrap_or_default();
        bytes.push(b'\n');
        bytes.extend_from_slice(&self.audio);
        [format!("{}\n", digest(&bytes)).into_bytes(), bytes]
            .concat()
            .into()
    }

    /// `None`: the bytes are damaged, or of another version.
    pub(super) fn from_bytes(bytes: &Bytes) -> Option<Self> {
        let (checksum, rest) = first_line(bytes)?;
        let (json, audio) = first_line(&rest).filter(|_| checksum == digest(&rest).to_string())?;
        let recording: Self = serde_json::from_slice(&json).ok()?;
        (recording.version == VERSION).then_some(Self { audio, ..recording })
    }
}

fn unix_time() -> u64 {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH);
    elapsed.unwrap_or_default().as_secs()
}

/// The first line, and what follows it.
pub(super) fn first_line(bytes: &Bytes) -> Option<(Bytes, Bytes)> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    Some((bytes.slice(..end), bytes.slice(end + 1..)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const VERSION_1: &str = concat!(
        r#"{"version":1,"voice":"a","sample_rate":1000,"words":[{"text":"Hi","start":0,"end":2,"confidence":1.0}],"#,
        r#""unread":0,"job":"","can_transcribe":false}"#,
        "\n\0\n\0\n"
    );

    #[test]
    fn only_an_incomplete_retake_expires_after_an_hour() {
        let request = SynthesisRequest {
            provider: Some("cloud".to_owned()),
            voice: None,
            rate: 1.0,
            written: vec!["morning".to_owned(); 10],
            spoken: vec!["morning ".to_owned(); 10],
            pauses: Vec::new(),
        };
        for (seconds, age, expected) in [
            (1, Some(3500), false),
            (1, Some(3700), true),
            (1, None, true),
            (5, Some(3700), false),
            (5, None, false),
        ] {
            let audio = [0, 16, 0, 0].repeat(seconds * 8000);
            let mut recording = Recording::new("a", Some(16_000), audio.into());
            assert!(!recording.has_expired(&request));
            recording.finalise();
            recording.retaken_at = recording.retaken_at.zip(age).map(|(now, age)| now - age);
            assert_eq!(
                recording.has_expired(&request),
                expected,
                "{seconds} s, {age:?}"
            );
        }
    }

    #[test]
    fn version_1_is_read_and_anything_else_is_missing() {
        let stored = |text: &str| Bytes::from(format!("{}\n{text}", digest(text.as_bytes())));
        let bytes = stored(VERSION_1);
        let recording = Recording::from_bytes(&bytes).unwrap();
        assert_eq!(recording.millis(), 2);
        assert_eq!(recording.to_bytes(), bytes);
        let retake = VERSION_1.replace(
            "false}",
            r#"false,"is_final":true,"retaken_at":1799366400}"#,
        );
        let retake = Recording::from_bytes(&stored(&retake)).unwrap();
        assert_eq!(
            (retake.is_final, retake.retaken_at),
            (true, Some(1_799_366_400))
        );
        assert_eq!(Recording::from_bytes(&bytes.slice(..bytes.len() - 2)), None);
        assert_eq!(
            Recording::from_bytes(&stored(&VERSION_1.replacen('1', "2", 1))),
            None
        );
    }
}
