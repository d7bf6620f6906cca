//! Requests to a model hub, with its token and with retries.

use std::cmp::Reverse;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use reqwest::header::HeaderMap;
use reqwest::{Client, Response, StatusCode, header, redirect};
use serde_json::Value;
use url::Url;

use crate::store::fetch::retry_after;

/// Of one request, in a row without progress.
const ATTEMPTS: u32 = 6;
const MAX_REDIRECTS: u32 = 10;
/// The longest requested delay that is waited for. Hugging Face counts requests in windows of five minutes.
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

/// Whether the hub has responded with a status that a retry would get again.
pub(super) fn is_refusal(error: &anyhow::Error) -> bool {
    error.downcast_ref().is_some_and(|rejected: &Rejected| {
        !rejected.status.is_server_error() && !matches!(rejected.status.as_u16(), 408 | 429)
    })
}

fn advice(status: StatusCode) -> &'static str {
    match status {
        StatusCode::TOO_MANY_REQUESTS => "; an access token in HF_TOKEN raises the rate limit",
        StatusCode::UNAUTHORIZED => "; check HF_TOKEN",
        StatusCode::FORBIDDEN => {
            "; check that HF_TOKEN has access to the model, and that no mirror or proxy blocks it"
        }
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
                        retry_after: requested_delay(status, response.headers())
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

/// `RateLimit` may accompany any response, but explains only a 429.
fn requested_delay(status: StatusCode, headers: &HeaderMap) -> Option<Duration> {
    let reset = rate_limit_reset(headers).filter(|_| status == StatusCode::TOO_MANY_REQUESTS);
    retry_after(headers).or(reset)
}

/// The time until the limit with the fewest remaining requests is reset. Each is `"NAME";r=REMAINING;t=SECONDS`:
/// <https://huggingface.co/docs/hub/rate-limits>.
fn rate_limit_reset(headers: &HeaderMap) -> Option<Duration> {
    let parameter = |limit: &str, prefix: &str| {
        let mut parameters = limit.split(';');
        parameters.find_map(|text| text.trim().strip_prefix(prefix)?.parse::<u64>().ok())
    };
    let tightest = headers
        .get_all("ratelimit")
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|list| list.split(','))
        .min_by_key(|limit| {
            let remaining = parameter(limit, "r=").unwrap_or(u64::MAX);
            (remaining, Reverse(parameter(limit, "t=")))
        })?;
    parameter(tightest, "t=").map(Duration::from_secs)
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
        let is_transient = !is_refusal(&error) && !error.is::<std::io::Error>();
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

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_rate_limit_delays_the_retry_until_its_reset() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let hub = Hub::new(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
        for (status, header, seconds) in [
            (429, r#""resolvers";r=0;t=55"#, Some(55)),
            (429, r#""api"; t=55; r=0"#, Some(55)),
            (429, r#""a";r=9;t=900, "b";r=0;t=5, "c";r=0;t=55"#, Some(55)),
            (429, "\"a\";r=9;t=900\r\nRateLimit: \"b\";r=0;t=5", Some(5)),
            (429, "\"api\";r=0;t=55\r\nRetry-After: 7", Some(7)),
            (429, r#""api";r=0;t=-1"#, None),
            (429, "", None),
            (503, r#""api";r=499;t=55"#, None),
        ] {
            let serve = async {
                let mut stream = BufReader::new(listener.accept().await.unwrap().0);
                while stream.read_line(&mut String::new()).await.unwrap() > 2 {}
                let response = format!(
                    "HTTP/1.1 {status} -\r\nConnection: close\r\nRateLimit: {header}\r\n\r\n"
                );
                stream.write_all(response.as_bytes()).await.unwrap();
            };
            let (response, ()) = tokio::join!(hub.get("file", 0), serve);
            let rejected: Rejected = response.unwrap_err().downcast().unwrap();
            assert_eq!(
                rejected.retry_after,
                seconds.map(Duration::from_secs),
                "{header}"
            );
        }
    }
}
