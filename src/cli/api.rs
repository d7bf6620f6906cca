//! The CLI's client of `/v1`: authentication, retries, error responses and cancellation on Ctrl-C.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use framelane_composition::capability::SpeechUse;
use reqwest::header::CONTENT_TYPE;
use reqwest::{Client, Method, RequestBuilder, Response};
use serde_json::Value;
use tokio::sync::Mutex;

use super::ConfigFlags;
use super::private::Private;
use crate::store::fetch::retry_after;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(90);
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3600);
const CANCEL_TIMEOUT: Duration = Duration::from_secs(5);
/// Long enough for a failover or a restart.
const RETRY_FOR: Duration = Duration::from_secs(60);

/// Selects a running server instead of a private one.
#[derive(Debug, Args)]
pub(super) struct ApiFlags {
    /// Base URL of a running server. Default: start a temporary server on this machine.
    #[arg(
        long,
        env = "FRAMELANE_URL",
        value_name = "URL",
        hide_env_values = true
    )]
    pub(super) server: Option<String>,
    /// API key for the server.
    #[arg(
        long,
        env = "FRAMELANE_API_KEY",
        value_name = "KEY",
        hide_env_values = true
    )]
    api_key: Option<String>,
    #[command(flatten)]
    config: ConfigFlags,
}

impl ApiFlags {
    /// Runs `work` against the selected server. A private one has only the engines of `speech`.
    pub(super) fn run<T>(
        &self,
        speech: SpeechUse,
        work: impl AsyncFnOnce(&Api) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        self.run_on(Private::one_shot(speech), work)
    }

    /// The same, with the options of the private server.
    pub(super) fn run_on<T>(
        &self,
        private: Private,
        work: impl AsyncFnOnce(&Api) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let Some(base) = self.server.as_deref().filter(|url| !url.is_empty()) else {
            return super::private::with_server(&self.config, private, work);
        };
        ensure!(
            url::Url::parse(base).is_ok_and(|url| matches!(url.scheme(), "http" | "https")),
            "invalid --server or FRAMELANE_URL `{base}`: expected a URL such as http://localhost:8080"
        );
        let base = base.trim_end_matches('/').trim_end_matches("/v1");
        let api = Api {
            retry_for: RETRY_FOR,
            ..Api::new(base, self.api_key.as_deref())?
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        runtime.block_on(async {
            // A request that creates something holds the lock, so its id is known before `work` is dropped.
            let interrupted = async {
                let _ = tokio::signal::ctrl_c().await;
                tokio::time::timeout(CANCEL_TIMEOUT, api.unfinished.lock()).await
            };
            let unfinished = tokio::select! {
                outcome = work(&api) => return outcome,
                unfinished = interrupted => unfinished,
            };
            let unfinished =
                unfinished.context("interrupted; the server may still accept the last request")?;
            for path in unfinished.iter() {
                let cancel = tokio::time::timeout(
                    CANCEL_TIMEOUT,
                    api.send(api.request(Method::DELETE, path)),
                );
                match cancel.await.context("timeout").flatten() {
                    Ok(_) => errln!("cancelled {path}"),
                    Err(error) => errln!("failed to cancel {path}: {error}"),
                }
            }
            bail!("interrupted")
        })
    }
}

/// A response body with an `error`. Displays the message and every violation.
#[derive(Debug, thiserror::Error)]
pub(super) struct ApiError(pub(super) Value);

impl fmt::Display for ApiError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let error = &self.0["error"];
        if error.is_null() && self.0["status"] == "cancelled" {
            return out.write_str("the render was cancelled");
        }
        if let Some([detail]) = error["details"].as_array().map(Vec::as_slice)
            && detail["message"] == error["message"]
        {
            return out.write_str(&describe(detail));
        }
        // The details repeat the violation that follows the count.
        let mut heading = error.clone();
        if let Some((count, _)) = error["message"]
            .as_str()
            .and_then(|message| message.split_once(". "))
            && count.starts_with("The request has ")
        {
            heading["message"] = format!("{count}.").into();
        }
        out.write_str(&describe(&heading))?;
        let mut details = error["details"].as_array().into_iter().flatten();
        details.try_for_each(|detail| write!(out, "\n  {}", describe(detail)))
    }
}

/// Adds the phrase of `request` that the error of `response` is about. The server omits it, since errors outlive a purge.
pub(super) fn quote_phrase(response: &mut Value, request: &Value) {
    let Some(error) = response.get_mut("error") else {
        return;
    };
    let path = error["details"][0]["path"]
        .as_str()
        .filter(|path| path.ends_with(".phrase"));
    let pointer = path.map(|path| format!("/{}", path.replace(['[', '.'], "/").replace(']', "")));
    if let Some(phrase) = pointer.and_then(|pointer| request.pointer(&pointer)) {
        for field in ["/message", "/details/0/message"] {
            if let Some(Value::String(message)) = error.pointer_mut(field) {
                *message += &format!(" (phrase: {phrase})");
            }
        }
    }
}

/// An error, violation or warning on one line: `path: message [code]`.
pub(super) fn describe(problem: &Value) -> String {
    let message = problem["message"].as_str().unwrap_or("no reason given");
    let path = problem["path"]
        .as_str()
        .filter(|path| !message.starts_with(path));
    let path = path.map(|path| format!("{path}: ")).unwrap_or_default();
    let code = problem["code"]
        .as_str()
        .map(|code| format!(" [{code}]"))
        .unwrap_or_default();
    super::terminal::one_line(&format!("{path}{message}{code}"))
}

/// A client of one server.
pub(super) struct Api {
    client: Client,
    base: String,
    key: Option<String>,
    retry_for: Duration,
    /// Before the first response, a connection error means a wrong address and is not retried.
    has_responded: AtomicBool,
    /// Paths of the uploads and renders that Ctrl-C cancels.
    unfinished: Mutex<Vec<String>>,
}

impl Api {
    /// A client that does not retry.
    pub(super) fn new(base: &str, key: Option<&str>) -> anyhow::Result<Self> {
        let client = Client::builder()
            .connect_timeout(CONNECT_TIMEOUT)
            .timeout(REQUEST_TIMEOUT);
        Ok(Self {
            client: client.build()?,
            base: base.to_owned(),
            key: key
                .map(str::trim)
                .filter(|key| !key.is_empty())
                .map(str::to_owned),
            retry_for: Duration::ZERO,
            has_responded: AtomicBool::new(false),
            unfinished: Mutex::default(),
        })
    }

    /// Another client of the same server, for requests that are not idempotent.
    pub(super) fn without_retries(&self) -> Self {
        Self {
            client: self.client.clone(),
            base: self.base.clone(),
            key: self.key.clone(),
            retry_for: Duration::ZERO,
            has_responded: AtomicBool::new(false),
            unfinished: Mutex::default(),
        }
    }

    pub(super) fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.client.request(method, format!("{}{path}", self.base));
        match &self.key {
            Some(key) => request.bearer_auth(key),
            None => request,
        }
    }

    /// A POST with a JSON body.
    pub(super) fn post(&self, path: &str, body: Vec<u8>) -> RequestBuilder {
        self.request(Method::POST, path)
            .header(CONTENT_TYPE, "application/json")
            .body(body)
    }

    /// A request to a signed URL. It has no API key: the host may be an S3 server.
    pub(super) fn transfer(&self, method: Method, url: &Value) -> anyhow::Result<RequestBuilder> {
        let url = url.as_str().context("the response has no signed URL")?;
        Ok(self.client.request(method, url).timeout(TRANSFER_TIMEOUT))
    }

    pub(super) async fn get(&self, path: &str) -> anyhow::Result<Value> {
        self.json(self.request(Method::GET, path)).await
    }

    /// Creates an upload or render, and returns its path and body. Ctrl-C cancels it until [`Self::finished`].
    pub(super) async fn create(
        &self,
        collection: &str,
        body: Vec<u8>,
    ) -> anyhow::Result<(String, Value)> {
        let mut unfinished = self.unfinished.lock().await;
        let key = hex::encode(rand::random::<[u8; 16]>());
        let created = self
            .json(self.post(collection, body).header("idempotency-key", key))
            .await?;
        let id = created["id"].as_str().context("the response has no id")?;
        let path = if collection.starts_with("/v1/tasks/") {
            format!("/v1/tasks/{id}")
        } else {
            format!("{collection}/{id}")
        };
        unfinished.push(path.clone());
        Ok((path, created))
    }

    pub(super) async fn finished(&self, path: &str) {
        self.unfinished.lock().await.retain(|other| other != path);
    }

    /// The response as JSON; a text file as a string.
    pub(super) async fn json(&self, request: RequestBuilder) -> anyhow::Result<Value> {
        let response = self.send(request).await?;
        if response
            .headers()
            .contains_key(reqwest::header::CONTENT_DISPOSITION)
        {
            return Ok(response.text().await?.into());
        }
        let body = response.bytes().await?;
        serde_json::from_slice(&body)
            .with_context(|| format!("{} did not respond with JSON", self.base))
    }

    /// Returns a 2xx response. Retries connection errors, 429 and 502–504, unless the body is a stream.
    pub(super) async fn send(&self, request: RequestBuilder) -> anyhow::Result<Response> {
        self.send_waiting(request, Duration::ZERO).await
    }

    /// Like [`Self::send`], for a caller that expects 429: that status is retried silently for `wait_on_429`.
    pub(super) async fn send_waiting(
        &self,
        mut request: RequestBuilder,
        wait_on_429: Duration,
    ) -> anyhow::Result<Response> {
        let start = Instant::now();
        let mut is_first = true;
        loop {
            let retry = request.try_clone();
            let mut is_expected = false;
            let (error, delay) = match request.send().await {
                Ok(response) => {
                    self.has_responded.store(true, Ordering::Relaxed);
                    if response.status().is_success() {
                        return Ok(response);
                    }
                    is_expected = response.status() == 429 && !wait_on_429.is_zero();
                    let is_transient = matches!(response.status().as_u16(), 429 | 502..=504);
                    let delay = retry_after(response.headers()).unwrap_or_default();
                    (
                        response_error(response).await,
                        is_transient.then_some(delay),
                    )
                }
                Err(error) => {
                    // The query of a signed URL is a secret.
                    let host = error.url().map_or_else(
                        || self.base.clone(),
                        |url| url.origin().ascii_serialization(),
                    );
                    let cause = anyhow::Error::new(error.without_url());
                    let error = anyhow::anyhow!("request to {host} failed: {}", cause.root_cause());
                    (
                        error,
                        self.has_responded
                            .load(Ordering::Relaxed)
                            .then_some(Duration::ZERO),
                    )
                }
            };
            let delay = delay.map(|delay| delay.max(Duration::from_secs(1)));
            let limit = if is_expected {
                wait_on_429
            } else {
                self.retry_for
            };
            let Some((retry, delay)) =
                retry.zip(delay.filter(|delay| start.elapsed().saturating_add(*delay) < limit))
            else {
                return Err(error);
            };
            if !is_expected && std::mem::take(&mut is_first) {
                errln!(
                    "retrying for up to {} s: {error:#}",
                    self.retry_for.as_secs()
                );
            }
            tokio::time::sleep(delay).await;
            request = retry;
        }
    }
}

async fn response_error(response: Response) -> anyhow::Error {
    let (status, host) = (
        response.status(),
        response.url().origin().ascii_serialization(),
    );
    let body: Value =
        serde_json::from_slice(&response.bytes().await.unwrap_or_default()).unwrap_or_default();
    if !body["error"].is_object() {
        anyhow::anyhow!("{host} responded with {status}")
    } else if status == reqwest::StatusCode::UNAUTHORIZED {
        anyhow::Error::new(ApiError(body)).context("check --api-key or FRAMELANE_API_KEY")
    } else {
        ApiError(body).into()
    }
}
