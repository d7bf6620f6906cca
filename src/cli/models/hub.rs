//! Requests to a model hub, with its token and with retries.

use std::time::{Duration, SystemTime};

use anyhow::{Context as _, bail, ensure};
use reqwest::{Client, Response, StatusCode, header, redirect};
use serde_json::Value;
use url::Url;

/// Of one request, in a row without progress.
const ATTEMPTS: u32 = 6;
const MAX_REDIRECTS: u32 = 10;
/// The longest `Retry-After` that is waited for. Hugging Face counts requests in windows of five minutes.
const MAX_DELAY: Duration = Duration::from_secs(600);

pub(super) struct Hub {
    client: Client,
    base: Url,
    token: Option<String>,
}

/// A response with an error status.
#[derive(Debug, thiserror::Error)]
#[error("the hub responded with {status}{}", advice(*.status))]
struct Rejected {
    status: StatusCode,
    retry_after: Option<Duration>,
}

fn advice(status: StatusCode) -> &'static str {
    match status {
        StatusCode::TOO_MANY_REQUESTS => "; an access token in HF_TOKEN raises the rate limit",
        StatusCode::UNAUTHORIZED => "; check HF_TOKEN",
        StatusCode::NOT_FOUND => "; check the name",
        _ => "",
    }
}

impl Hub {
    pub(super) fn new(base: &str) -> anyhow::Result<Self> {
        let client = Client::builder()
            .connect_timeout(Duration::from_secs(20))
            .read_timeout(Duration::from_secs(120))
            .redirect(redirect::Policy::none())
            .build()?;
        let token = std::env::var("HF_TOKEN")
            .ok()
            .map(|token| token.trim().to_owned());
        Ok(Self {
            client,
            base: format!("{base}/").parse()?,
            token: token.filter(|token| !token.is_empty()),
        })
    }

    /// One attempt at a file, from byte `start` on. Redirects are followed here, so that only the hub gets the token.
    pub(super) async fn get(&self, path: &str, start: u64) -> anyhow::Result<Response> {
        let mut url = self.base.join(path)?;
        for _ in 0..=MAX_REDIRECTS {
            let mut request = self.client.get(url.clone());
            if start > 0 {
                request = request.header(header::RANGE, format!("bytes={start}-"));
            }
            if let Some(token) = self
                .token
                .as_ref()
                .filter(|_| url.origin() == self.base.origin())
            {
                request = request.bearer_auth(token);
            }
            let response = request.send().await?;
            let status = response.status();
            if !status.is_redirection() {
                ensure!(
                    status.is_success(),
                    Rejected {
                        status,
                        retry_after: retry_after(&response)
                    }
                );
                return Ok(response);
            }
            let location = response
                .headers()
                .get(header::LOCATION)
                .context("a redirect has no Location header")?;
            url = url.join(location.to_str()?)?;
        }
        bail!("more than {MAX_REDIRECTS} redirects")
    }

    pub(super) async fn json(&self, path: &str) -> anyhow::Result<Value> {
        let mut backoff = Backoff::default();
        loop {
            let attempt = async { anyhow::Ok(self.get(path, 0).await?.bytes().await?) };
            match attempt.await {
                Ok(bytes) => {
                    return serde_json::from_slice(&bytes)
                        .with_context(|| format!("{path} is not JSON"));
                }
                Err(error) => backoff.wait(error).await?,
            }
        }
    }
}

fn retry_after(response: &Response) -> Option<Duration> {
    let text = response.headers().get(header::RETRY_AFTER)?.to_str().ok()?;
    match text.parse() {
        Ok(seconds) => Some(Duration::from_secs(seconds)),
        Err(_) => httpdate::parse_http_date(text)
            .ok()?
            .duration_since(SystemTime::now())
            .ok(),
    }
}

/// Counts failures in a row.
#[derive(Default)]
pub(super) struct Backoff {
    failures: u32,
}

impl Backoff {
    /// Waits until the next attempt, or returns `error` if there is none.
    pub(super) async fn wait(&mut self, error: anyhow::Error) -> anyhow::Result<()> {
        let rejected = error.downcast_ref::<Rejected>();
        let is_transient = match rejected {
            Some(rejected) => {
                rejected.status.is_server_error() || matches!(rejected.status.as_u16(), 408 | 429)
            }
            None => !error.is::<std::io::Error>(),
        };
        let asked = rejected
            .and_then(|rejected| rejected.retry_after)
            .unwrap_or_default();
        let delay = asked.max(Duration::from_secs(1 << self.failures));
        self.failures += 1;
        if delay > MAX_DELAY {
            return Err(error.context(format!("retry in {} s", delay.as_secs())));
        }
        if !is_transient || self.failures == ATTEMPTS {
            return Err(error);
        }
        errln!("{error:#}; retrying in {} s", delay.as_secs());
        tokio::time::sleep(delay).await;
        Ok(())
    }
}
