//! Calls of a text-to-speech service. Errors never quote a response or a URL, which may hold the key or the text.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use actors::Service;
use bytes::Bytes;
use cluster::model::{Digest, Failure};
use framelane_timeline::speech::SynthesisRequest;
use reqwest::header::{self, HeaderMap, HeaderValue};
use reqwest::{Client, Response, StatusCode, Url, redirect};
use serde_json::Value;

use super::audio::BadResponse;
use super::recording::Recording;
use super::settings::{ProviderFormat, ProviderSettings};
use super::throttle::{MAX_BACKOFF, Refusal, Throttle, Totals};
use crate::failure;
use crate::host::auxiliary::Attempt;
use crate::store::fetch::retry_after;
use crate::store::{ObjectStore, digest, keys};

const CODE: &str = "speech_provider_failed";
pub(super) const MAX_RESPONSE: usize = 64 << 20;
/// Server errors for one text, while other texts succeed, that end an attempt.
const MAX_OWN_ERRORS: u32 = 2;
/// How long a text is repeated that gets a 500 while no other call shows whether the provider is down.
const LONE_ERROR_TIMEOUT: Duration = Duration::from_secs(60);
/// Error codes and types of an account without credit, which may come with 400, 401, 402 or 429.
const NO_CREDIT: &[&str] = &[
    // OpenAI.
    "insufficient_quota",
    "credit_balance_exhausted",
    "billing_hard_limit_reached",
    "billing_not_active",
    "organization_spend_limit_exceeded",
    "organization_usage_limit_exceeded",
    "project_spend_limit_exceeded",
    // ElevenLabs.
    "quota_exceeded",
    "insufficient_credits",
    "payment_issue",
    "payment_required",
    // LiteLLM.
    "budget_exceeded",
];
/// Parts of the messages for such an account. A gateway may drop the code.
const NO_CREDIT_MESSAGES: [&str; 2] = ["exceeded your current quota", "no credits remaining"];

/// A configured service.
pub struct Provider {
    pub(super) settings: ProviderSettings,
    base: String,
    key: Option<String>,
    client: Client,
    throttle: Throttle,
    has_responded: AtomicBool,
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
    /// It was not billed, and can be repeated.
    Refused {
        refusal: Refusal,
        reason: String,
        retry_after: Duration,
    },
    /// It may have been billed, so it ends the attempt.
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
            let mut value = HeaderValue::from_bytes(value.as_bytes())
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
            throttle: Throttle::new(settings.concurrency, settings.outage_timeout),
            has_responded: AtomicBool::new(false),
            settings: settings.clone(),
            key,
        })
    }

    /// A notice for the operator, if its URL is that of a service that has been shut down.
    pub fn shutdown_notice(&self) -> Option<&'static str> {
        let url = Url::parse(&self.base).ok()?;
        let host = url.domain()?.trim_end_matches('.');
        // Regions have their own subdomains.
        (host == "api.openai.com" || host.ends_with(".api.openai.com")).then_some(
            "OpenAI announced the shutdown of all its Speech API models for 2027-01-06; \
             set the provider's url to a compatible server, or use another kind",
        )
    }

    /// Rejects a request with an option that the model would ignore. `path` is that of the `speech` field.
    pub(super) fn check(&self, request: &SynthesisRequest, path: &str) -> Result<(), Failure> {
        if request.rate == 1.0 || self.settings.has_speed() {
            return Ok(());
        }
        let message = format!(
            "the speech provider {:?} cannot speak at the rate {}: its model {} has no speed setting; remove `rate`, or use another provider",
            request.provider.as_deref().unwrap_or_default(),
            request.rate,
            self.settings.model
        );
        Err(failure::permanent(
            CODE,
            message,
            Some(&format!("{path}.rate")),
        ))
    }

    fn failure_message(&self, name: &str, reason: &str) -> String {
        let message = format!("the speech provider {name:?} failed: {reason}");
        match self.shutdown_notice() {
            Some(notice) => format!("{message}. {notice}"),
            None => message,
        }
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

    /// Its entry in the node's inventory.
    pub(super) fn service(&self) -> Service {
        let waiting_reason = self.throttle.refusal().map(|refusal| match refusal {
            Refusal::RateLimited => "provider_rate_limited".to_owned(),
            Refusal::Unavailable | Refusal::Failed | Refusal::Internal => {
                "provider_unavailable".to_owned()
            }
        });
        Service {
            concurrency: self.settings.concurrency.into(),
            workspaces: self.settings.workspaces.clone(),
            waiting_reason,
        }
    }

    /// Calls it until it accepts the request, or the outage times out. `path` is that of the `speech` field.
    pub(super) async fn speak(
        &self,
        attempt: Attempt<'_>,
        request: &SynthesisRequest,
        path: &str,
    ) -> Result<Recording, Failure> {
        let name = request.provider.as_deref().unwrap_or_default();
        let message = |reason: &str| self.failure_message(name, reason);
        let passing = |reason: &str| failure::passing(CODE, message(reason), Some(path));
        let permanent = |reason: &str| failure::permanent(CODE, message(reason), Some(path));
        let billing = &attempt.assignment.extension.billing;
        let mut first_refusal = None;
        let mut previous: Option<Totals> = None;
        let mut own_errors = 0;
        let mut is_alone = true;
        loop {
            let permit = self.throttle.acquire(self.voice(request)).await;
            if !billing.charge(super::tasks::usage(request)) {
                drop(permit);
                // The node is handing the task back, and drops this future.
                return std::future::pending().await;
            }
            let (refusal, reason, retry_after) =
                match self.call(&*attempt.shared.store, request).await {
                    Ok(recording) => {
                        permit.succeeded();
                        return Ok(recording);
                    }
                    Err(CallError::Refused {
                        refusal,
                        reason,
                        retry_after,
                    }) => (refusal, reason, retry_after),
                    Err(CallError::Transient(reason)) => return Err(passing(&reason)),
                    Err(CallError::Permanent(reason)) => return Err(permanent(&reason)),
                };
            billing.refund();
            if self.throttle.refusal().is_none() {
                tracing::warn!(
                    provider = name,
                    reason,
                    ?retry_after,
                    "speech provider refuses calls; backing off"
                );
            }
            let waited = first_refusal.get_or_insert_with(Instant::now).elapsed();
            if !permit.refused(refusal, retry_after) || waited > self.settings.outage_timeout {
                return Err(if retry_after > MAX_BACKOFF {
                    permanent(&format!("{reason}; retry in {} s", retry_after.as_secs()))
                } else {
                    passing(&format!(
                        "{reason}; the outage has exceeded its outage_timeout"
                    ))
                });
            }
            let totals = self.throttle.totals();
            is_alone &= refusal == Refusal::Internal;
            if let Some(previous) = previous.replace(totals) {
                is_alone &= totals.refusals == previous.refusals + 1;
                let is_suspect = matches!(refusal, Refusal::Internal | Refusal::Failed);
                own_errors += u32::from(is_suspect && totals.successes > previous.successes);
            }
            let reason = format!("{reason} repeatedly; check the text and the voice");
            if is_alone && waited > LONE_ERROR_TIMEOUT {
                return Err(permanent(&reason));
            }
            if own_errors == MAX_OWN_ERRORS {
                return Err(passing(&reason));
            }
        }
    }

    fn voice<'a>(&'a self, request: &'a SynthesisRequest) -> &'a str {
        request.voice.as_deref().unwrap_or(&self.settings.voice)
    }

    /// Whether it has ever responded to a node, so that a failed connection is an outage rather than a wrong URL.
    async fn has_responded(&self, store: &dyn ObjectStore) -> bool {
        let marker = keys::provider_responded(self.digest());
        self.has_responded.load(Ordering::Relaxed)
            || matches!(store.head(&marker).await, Ok(Some(_)))
    }

    async fn record_response(&self, store: &dyn ObjectStore) {
        if !self.has_responded.swap(true, Ordering::Relaxed)
            && let Err(error) = store
                .put(keys::provider_responded(self.digest()), Bytes::new())
                .await
        {
            tracing::debug!(%error, "failed to record that a speech provider has responded");
        }
    }

    async fn call(
        &self,
        store: &dyn ObjectStore,
        request: &SynthesisRequest,
    ) -> Result<Recording, CallError> {
        let voice = self.voice(request).to_owned();
        let (path, body) = self.settings.request(&voice, request);
        let sent = self
            .client
            .post(format!("{}/{path}", self.base))
            .body(body.to_string())
            .send();
        let response = match sent.await {
            Ok(response) => response,
            Err(error) if error.is_timeout() || !self.has_responded(store).await => {
                return Err(of_network(&error));
            }
            // A proxy in front of a stopped server accepts the connection, and then closes it.
            Err(error) => {
                return Err(CallError::Refused {
                    refusal: if error.is_connect() {
                        Refusal::Unavailable
                    } else {
                        Refusal::Failed
                    },
                    reason: "the connection failed".to_owned(),
                    retry_after: Duration::ZERO,
                });
            }
        };
        self.record_response(store).await;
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
        let retry_after = retry_after(response.headers()).unwrap_or_default();
        let body: Value = serde_json::from_slice(&bounded(response).await.unwrap_or_default())
            .unwrap_or_default();
        let code = error_codes(&body).find(|code| {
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
        let refused = |refusal| CallError::Refused {
            refusal,
            reason: reason.clone(),
            retry_after,
        };
        match status {
            _ if lacks_credit(&body) => permanent("check the account's credit"),
            StatusCode::PAYMENT_REQUIRED => permanent("check the account's credit and plan"),
            StatusCode::TOO_MANY_REQUESTS => refused(Refusal::RateLimited),
            StatusCode::INTERNAL_SERVER_ERROR => refused(Refusal::Internal),
            StatusCode::SERVICE_UNAVAILABLE => refused(Refusal::Unavailable),
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => permanent("check its API key"),
            StatusCode::REQUEST_TIMEOUT | StatusCode::CONFLICT | StatusCode::NOT_IMPLEMENTED => {
                CallError::Transient(reason)
            }
            _ if status.is_server_error() => refused(Refusal::Failed),
            _ if status.is_redirection() => permanent("redirects are not followed: check its url"),
            StatusCode::BAD_REQUEST if self.settings.model.starts_with("gpt-4o-mini-tts") => {
                permanent(
                    "check the voice and the text; this model takes at most 2,000 tokens, so split a long text over several elements",
                )
            }
            _ => permanent("check the voice and the text, and its url and model"),
        }
    }
}

/// The codes and types in an error response of either protocol, the most specific first.
fn error_codes(body: &Value) -> impl Iterator<Item = &str> {
    let fields = [
        &body["error"]["code"],
        &body["detail"]["status"],
        &body["detail"]["code"],
        &body["error"]["type"],
        &body["detail"]["type"],
    ];
    fields.into_iter().filter_map(Value::as_str)
}

fn lacks_credit(body: &Value) -> bool {
    let message = body["error"]["message"].as_str().unwrap_or_default();
    // LiteLLM names the upstream service. Google uses OpenAI's sentence for a rate limit.
    let is_from_openai = message.contains("OpenAIException");
    error_codes(body).any(|code| NO_CREDIT.contains(&code))
        || is_from_openai
            && NO_CREDIT_MESSAGES
                .iter()
                .any(|part| message.contains(*part))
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn missing_credit_is_told_from_a_rate_limit() {
        for body in [
            json!({"error": {"type": "insufficient_quota", "code": "credit_balance_exhausted"}}),
            json!({"error": {"type": "insufficient_quota", "code": null}}),
            json!({"error": {"code": "billing_not_active"}}),
            json!({"error": {"type": "budget_exceeded", "code": "429"}}),
            json!({"error": {"message": "OpenAIException - You have no credits remaining."}}),
            json!({"detail": {"status": "quota_exceeded"}}),
            json!({"detail": {"type": "payment_required"}}),
        ] {
            assert!(lacks_credit(&body), "{body}");
        }
        for body in [
            json!({"error": {"type": "requests", "code": "rate_limit_exceeded"}}),
            json!({"error": {"code": 429, "message": "You exceeded your current quota"}}),
            json!({"error": {"message": "OpenAIException - Rate limit reached"}}),
            json!({"detail": {"status": "too_many_concurrent_requests"}}),
            json!({"detail": "Too Many Requests"}),
            Value::Null,
        ] {
            assert!(!lacks_credit(&body), "{body}");
        }
    }

    #[test]
    fn a_failure_names_the_shutdown_only_at_the_url_of_openai() {
        for (kind, url, is_shut_down) in [
            ("openai", "", true),
            ("openai", "https://API.openai.com.:443/v1/", true),
            ("openai", "https://eu.api.openai.com", true),
            ("openai", "https://api.openai.com.example/v1", false),
            ("openai", "http://127.0.0.1:8880/api.openai.com", false),
            ("elevenlabs", "", false),
        ] {
            let settings = json!({"kind": kind, "url": url, "model": "m", "voice": "v"});
            let provider = Provider::new(&serde_json::from_value(settings).unwrap()).unwrap();
            let message = provider.failure_message("narrator", "it responded with 404");
            assert!(message.contains("it responded with 404"));
            assert_eq!(message.contains("2027-01-06"), is_shut_down, "{kind} {url}");
        }
    }
}
