//! The sending of one webhook: signed, past the network guard, with an end to every wait.

use std::time::Duration;

use bytes::Bytes;
use cluster::model::{LogTime, Secret};
use futures::StreamExt;
use reqwest::{Client, Method};

use super::seal::Sealer;
use super::sign::{KeyForm, Keys};
use crate::store::fetch::{Forbidden, Guard, NoWay, retry_after, with_credentials};

/// For one try, from the first look at the name to the last byte that is read.
const LIMIT: Duration = Duration::from_secs(10);

/// Bytes of an answer that are read: nothing of it is used.
const ANSWER: usize = 16 << 10;

/// Something to be sent once.
#[derive(Debug)]
pub struct Message<'a> {
    /// The same at every try, so that receivers know repetitions.
    pub id: String,
    /// The receiver.
    pub url: &'a str,
    /// What signs it.
    pub secret: &'a Secret,
    /// JSON.
    pub body: Bytes,
}

/// A receiver's response.
#[derive(Debug)]
pub struct Reply {
    /// Its HTTP status.
    pub status: u16,
    /// Why it is a failure; `None` for 2xx.
    pub error: Option<String>,
    /// The delay that a failure asks for.
    pub retry_after: Option<Duration>,
}

/// Posts to receivers, past the guard.
#[derive(Debug, Clone)]
pub struct Sender {
    guard: Guard,
    client: Client,
    sealer: Sealer,
}

impl Sender {
    /// A sender that the guard holds to public addresses. `sealer` opens the secrets of receivers.
    ///
    /// # Errors
    /// When the TLS library or its trust roots cannot be set up.
    pub fn new(guard: Guard, sealer: Sealer) -> Result<Self, reqwest::Error> {
        let client = guard
            .client()
            .connect_timeout(LIMIT)
            .timeout(LIMIT)
            .build()?;
        Ok(Self {
            guard,
            client,
            sealer,
        })
    }

    /// Posts `message`, and returns the receiver's response. The signatures state `wall`, which the receiver compares with
    /// its own clock. The log time `now` only ends the overlap of a rotated secret.
    ///
    /// # Errors
    /// Why there is no status. The text discloses nothing about the internal network.
    pub async fn send(
        &self,
        message: &Message<'_>,
        form: KeyForm,
        now: LogTime,
        wall: LogTime,
    ) -> Result<Reply, String> {
        let keys = Keys::open(message.secret, &self.sealer, now).map_err(|error| {
            tracing::error!(%error, "failed to sign a webhook");
            error.to_string()
        })?;
        let headers = keys.headers(form, &message.id, wall.0 / 1000, &message.body);
        match tokio::time::timeout(LIMIT, self.post(message, &headers)).await {
            Ok(outcome) => outcome,
            Err(_) => Err(format!("timed out after {} s", LIMIT.as_secs())),
        }
    }

    async fn post(
        &self,
        message: &Message<'_>,
        headers: &[(&'static str, String)],
    ) -> Result<Reply, String> {
        let url = self.guard.admit(message.url);
        let url = url.map_err(|error| forbidden(&error))?;
        let mut request = with_credentials(&self.client, Method::POST, url)
            .header("content-type", "application/json")
            .body(message.body.clone());
        for (name, value) in headers {
            request = request.header(*name, value);
        }
        let response = request.send().await.map_err(|error| unsent(&error))?;
        let status = response.status().as_u16();
        let mut error = format!("the receiver returned HTTP {status}");
        if let Some(target) = redirect_target(&response) {
            error = format!("{error}; its redirect to {target} is not followed");
            tracing::warn!(id = %message.id, status, %target, "a webhook receiver redirects, which counts as a failure; respond with 2xx, or use the final URL");
        }
        let has_failed = !response.status().is_success();
        let reply = Reply {
            status,
            error: has_failed.then_some(error),
            retry_after: retry_after(response.headers()).filter(|_| has_failed),
        };
        // The connection can be used again once its answer was read.
        let mut left = ANSWER;
        let mut answer = response.bytes_stream();
        while let Some(Ok(chunk)) = answer.next().await {
            left = left.saturating_sub(chunk.len());
            if left == 0 {
                break;
            }
        }
        Ok(reply)
    }
}

/// Where a response redirects to, without credentials, query and fragment.
fn redirect_target(response: &reqwest::Response) -> Option<String> {
    let location = response.headers().get(reqwest::header::LOCATION);
    let location = location.filter(|_| response.status().is_redirection())?;
    let target = response.url().join(location.to_str().ok()?).ok()?;
    let origin = target.origin();
    let shown = format!(
        "{:.200}{:.200}",
        origin.ascii_serialization(),
        target.path()
    );
    origin.is_tuple().then_some(shown)
}

/// The guard's refusal without the address that it refused.
fn forbidden(error: &Forbidden) -> String {
    match error {
        Forbidden::Address(_) => "the URL resolves to an address that is not public".to_owned(),
        other => other.to_string(),
    }
}

/// Why a request failed, without the addresses that a name resolved to.
fn unsent(error: &reqwest::Error) -> String {
    let mut cause: Option<&(dyn std::error::Error + 'static)> = Some(error);
    while let Some(now) = cause {
        if let Some(NoWay::Forbidden(refused)) = now.downcast_ref::<NoWay>() {
            return forbidden(refused);
        }
        cause = now.source();
    }
    let reason = if error.is_timeout() {
        "timed out waiting for the receiver's response"
    } else if error.is_connect() {
        "failed to connect to the receiver"
    } else {
        "the connection to the receiver was interrupted"
    };
    reason.to_owned()
}
