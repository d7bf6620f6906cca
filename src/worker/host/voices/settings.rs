//! The settings of a speech provider.

use std::time::Duration;

use reqwest::Url;
use serde::{Deserialize, Serialize};

/// A provider's protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ProviderKind {
    /// `POST /v1/audio/speech`, of any compatible server.
    OpenAi,
    /// `POST /v1/text-to-speech/{voice}/with-timestamps`.
    ElevenLabs,
}

/// The `response_format` that an `openai` provider is asked for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ProviderFormat {
    /// A WAV file.
    #[default]
    Wav,
    /// An MP3 file.
    Mp3,
    /// Mono s16le audio without a header.
    Pcm,
}

/// `[speech.providers.NAME]`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProviderSettings {
    /// The protocol.
    pub kind: ProviderKind,
    /// The base URL; one without a path gets `/v1`. Empty: the service's own.
    #[serde(default)]
    pub url: String,
    /// The model's name.
    pub model: String,
    /// The default voice.
    pub voice: String,
    /// The environment variable that holds the API key; empty: none is sent.
    #[serde(default)]
    pub api_key_env: String,
    /// The workspaces that may use it; empty: all.
    #[serde(default)]
    pub workspaces: Vec<String>,
    /// The timeout of a call.
    #[serde(default = "default_timeout", with = "humantime_serde")]
    pub timeout: Duration,
    /// How long calls wait while the provider refuses them.
    #[serde(default = "default_outage_timeout", with = "humantime_serde")]
    pub outage_timeout: Duration,
    /// The most concurrent calls of one node.
    #[serde(default = "default_concurrency")]
    pub concurrency: u16,
    /// The audio format of an `openai` provider.
    #[serde(default)]
    pub format: ProviderFormat,
    /// The sample rate of the format `pcm`, in Hz.
    #[serde(default = "default_sample_rate")]
    pub sample_rate: u32,
}

fn default_sample_rate() -> u32 {
    24_000
}

fn default_timeout() -> Duration {
    Duration::from_secs(300)
}

fn default_outage_timeout() -> Duration {
    Duration::from_mins(15)
}

fn default_concurrency() -> u16 {
    2
}

impl ProviderSettings {
    /// Whether the model applies a `speed`. The `eleven_v3` models ignore it, also behind a gateway.
    pub(super) fn has_speed(&self) -> bool {
        !self.model.contains("eleven_v3")
    }

    /// Checks the values, and returns the base URL without a slash at its end.
    ///
    /// # Errors
    /// The key that is invalid, and why.
    pub fn check(&self) -> Result<String, &'static str> {
        if self.model.is_empty() || matches!(&*self.voice, "" | "." | "..") {
            return Err("model and voice must be names");
        }
        if self.concurrency == 0 || self.timeout.is_zero() {
            return Err("concurrency and timeout must be greater than 0");
        }
        if !self
            .workspaces
            .iter()
            .all(|name| framelane_types::is_workspace_name(name))
        {
            return Err("workspaces has an invalid name");
        }
        if self.outage_timeout > Duration::from_hours(24) {
            return Err("outage_timeout must be at most 24h");
        }
        if self.kind != ProviderKind::OpenAi && self.format != ProviderFormat::Wav {
            return Err("format applies to the kind openai only");
        }
        if self.format != ProviderFormat::Pcm && self.sample_rate != default_sample_rate() {
            return Err("sample_rate applies to the format pcm only");
        }
        if !(8_000..=96_000).contains(&self.sample_rate) {
            return Err("sample_rate must be from 8000 to 96000");
        }
        let is_base = |url: &Url| {
            matches!(url.scheme(), "http" | "https")
                && url.query().or(url.fragment()).or(url.password()).is_none()
        };
        match Url::parse(&self.url).ok().filter(is_base) {
            _ if self.url.is_empty() => Ok(self.kind.default_url().to_owned()),
            Some(url) if url.path() == "/" => Ok(format!("{url}v1")),
            Some(url) => Ok(url.as_str().trim_end_matches('/').to_owned()),
            None => Err("url must be an HTTP(S) URL without a password or query"),
        }
    }
}
