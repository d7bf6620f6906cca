//! Calls of a text-to-speech service. Errors never quote a response or a URL, which may hold the key or the text.

use std::time::{Duration, SystemTime};

use bytes::Bytes;
use cluster::model::{Digest, Failure};
use framelane_model::speech::SynthesisRequest;
use reqwest::header::{self, HeaderMap, HeaderValue};
use reqwest::{Client, Response, StatusCode, redirect};
use serde_json::Value;
use tokio::sync::Semaphore;

use super::audio::BadResponse;
use super::recording::Recording;
use super::settings::{ProviderFormat, ProviderSettings};
use crate::failure;
use crate::store::digest;

const CODE: &str = "speech_provider_failed";
const MAX_RESPONSE: usize = 64 << 20;
/// Calls in one attempt while the provider is busy. Other failures may have been billed, so they end the attempt.
const BUSY_CALLS: u32 = 6;
/// The longest `Retry-After` that is waited for.
const MAX_DELAY: Duration = Duration::from_secs(120);

/// A configured service.
pub struct Provider {
    pub(super) settings: ProviderSettings,
    base: String,
    key: Option<String>,
    client: Client,
    calls: Semaphore,
}

impl std::fmt::Debug for Provider {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Provider")
            .field("kind", &self.settings.kind)
            .finish_non_exhaustive()
    }
}

/// Why a call has failed.
enum CallError {
    /// It can be repeated after this time.
    Busy(String, Duration),
    Transient(String),
    Permanent(String),
}

impl Provider {
    /// Reads its key from the environment.
    ///
    /// # Errors
    /// Why it cannot be called.
    pub fn new(settings: &ProviderSettings) -> Result<Self, String> {
        // Not the variable's name either: it may be the key, by mistake.
        const NO_KEY: &str =
            "the environment variable in api_key_env is unset, empty or not a valid key";
        let mut headers = HeaderMap::new();
        headers.insert(
            header::CONTENT_TYPE,
            HeaderValue::from_static("application/json"),
        );
        let mut key = None;
        if !settings.api_key_env.is_empty() {
            let read = std::env::var(&settings.api_key_env).unwrap_or_default();
            let key = key.insert(read.trim().to_owned());
            let (name, value) = settings.kind.authorization(key);
            let mut value = HeaderValue::from_str(&value)
                .ok()
                .filter(|_| !key.is_empty())
                .ok_or(NO_KEY)?;
            value.set_sensitive(true);
            headers.insert(name, value);
        }
        let client = Client::builder()
            .default_headers(headers)
            .user_agent(concat!("framelane/", env!("CARGO_PKG_VERSION")))
            .redirect(redirect::Policy::none())
            .connect_timeout(Duration::from_secs(10))
            .timeout(settings.timeout);
        Ok(Self {
            base: settings.check()?,
            client: client.build().map_err(|error| error.to_string())?,
            calls: Semaphore::new(settings.concurrency.into()),
            settings: settings.clone(),
            key,
        })
    }

    pub(super) fn serves(&self, workspace: &str) -> bool {
        let allowed = &self.settings.workspaces;
        allowed.is_empty() || allowed.iter().any(|name| name == workspace)
    }

    /// That of the settings that decide the audio.
    pub(super) fn digest(&self) -> Digest {
        let ProviderSettings {
            kind, model, voice, ..
        } = &self.settings;
        let mut decisive = serde_json::json!([kind, self.base, model, voice]).to_string();
        if self.settings.format != ProviderFormat::Wav {
            decisive +=
                &serde_json::json!([self.settings.format, self.settings.sample_rate]).to_string();
        }
        digest(decisive.as_bytes())
    }

    /// `path` is that of the `speech` field.
    pub(super) async fn speak(
        &self,
        request: &SynthesisRequest,
        path: &str,
    ) -> Result<Recording, Failure> {
        let name = request.provider.as_deref().unwrap_or_default();
        let message = |reason: &str| format!("the speech provider {name:?} failed: {reason}");
        // Held while waiting too, so that a busy provider gets no further calls.
        let _permit = self.calls.acquire().await;
        let mut calls = 0;
        loop {
            calls += 1;
            match self.call(request).await {
                Ok(recording) => return Ok(recording),
                Err(CallError::Busy(_, asked)) if calls < BUSY_CALLS && asked <= MAX_DELAY => {
                    tokio::time::sleep(asked.max(Duration::from_millis(500 << calls))).await;
                }
                Err(CallError::Busy(reason, asked)) if !asked.is_zero() => {
                    let reason = format!("{reason}; retry in {} s", asked.as_secs());
                    return Err(failure::permanent(CODE, message(&reason), Some(path)));
                }
                Err(CallError::Busy(reason, _) | CallError::Transient(reason)) => {
                    return Err(failure::passing(CODE, message(&reason), Some(path)));
                }
                Err(CallError::Permanent(reason)) => {
                    return Err(failure::permanent(CODE, message(&reason), Some(path)));
                }
            }
        }
    }

    async fn call(&self, request: &SynthesisRequest) -> Result<Recording, CallError> {
        let voice = request
            .voice
            .as_ref()
            .unwrap_or(&self.settings.voice)
            .clone();
        let (path, body) = self.settings.request(&voice, request);
        let sent = self
            .client
            .post(format!("{}/{path}", self.base))
            .body(body.to_string())
            .send();
        let response = sent.await.map_err(|error| of_network(&error))?;
        if !response.status().is_success() {
            return Err(self.rejection(response).await);
        }
        let body = bounded(response).await?;
        let request = request.clone();
        let settings = self.settings.clone();
        let parse = move || {
            settings
                .recording(&voice, &request, body)?
                .checked(&request)
        };
        let parsed = tokio::task::spawn_blocking(parse).await;
        parsed
            .unwrap_or(Err(BadResponse::Undecodable))
            .map_err(|error| match error {
                BadResponse::Foreign(_) => CallError::Permanent(error.to_string()),
                _ => CallError::Transient(error.to_string()),
            })
    }

    async fn rejection(&self, response: Response) -> CallError {
        let status = response.status();
        let delay = retry_after(response.headers()).unwrap_or_default();
        let body: Value = serde_json::from_slice(&bounded(response).await.unwrap_or_default())
            .unwrap_or_default();
        let code = body["error"]["code"]
            .as_str()
            .or(body["detail"]["status"].as_str());
        let code = code.filter(|code| {
            code.len() <= 40
                && code
                    .bytes()
                    .all(|byte| byte.is_ascii_lowercase() || byte == b'_')
                && self.key.as_deref().is_none_or(|key| !code.contains(key))
        });
        let reason = match code {
            Some(code) => format!("it responded with {status} ({code})"),
            None => format!("it responded with {status}"),
        };
        let permanent = |advice: &str| CallError::Permanent(format!("{reason}; {advice}"));
        match status {
            _ if matches!(code, Some("insufficient_quota" | "quota_exceeded")) => {
                permanent("check the account's credit")
            }
            StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE => {
                CallError::Busy(reason, delay)
            }
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => permanent("check its API key"),
            StatusCode::REQUEST_TIMEOUT | StatusCode::CONFLICT => CallError::Transient(reason),
            _ if status.is_server_error() => CallError::Transient(reason),
            _ if status.is_redirection() => permanent("redirects are not followed: check its url"),
            _ => permanent("check the voice and the text, and its url and model"),
        }
    }
}

fn of_network(error: &reqwest::Error) -> CallError {
    let reason = if error.is_timeout() {
        "the call timed out"
    } else if error.is_connect() {
        "the connection failed; check its url"
    } else {
        &BadResponse::Truncated.to_string()
    };
    CallError::Transient(reason.to_owned())
}

async fn bounded(mut response: Response) -> Result<Bytes, CallError> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(|error| of_network(&error))? {
        if body.len() + chunk.len() > MAX_RESPONSE {
            return Err(CallError::Permanent(format!(
                "the response exceeds {} MiB",
                MAX_RESPONSE >> 20
            )));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body.into())
}

fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(header::RETRY_AFTER)?.to_str().ok()?;
    match text.parse() {
        Ok(seconds) => Duration::try_from_secs_f64(seconds).ok(),
        Err(_) => httpdate::parse_http_date(text)
            .ok()?
            .duration_since(SystemTime::now())
            .ok(),
    }
}
