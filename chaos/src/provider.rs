//! An OpenAI-compatible speech provider with faults. It speaks every text as a second of a tone.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::node::NodeOptions;

/// The provider's name in requests.
pub const NAME: &str = "narrator";

/// The provider's behaviour, and its record of calls.
#[derive(Debug, Default)]
pub struct Account {
    /// The status of every response during an outage.
    pub outage: Option<u16>,
    /// The voices that always get 500.
    pub failing_voices: Vec<String>,
    /// Concurrent calls above this number get 429.
    pub limit: Option<usize>,
    /// The time that a call takes.
    pub latency: Duration,
    /// How many of the next calls get no response.
    pub hangs: usize,
    /// The body of a response instead of the tone.
    pub body: Option<Vec<u8>>,
    /// The bodies of the next responses, before `body` applies.
    pub next_bodies: VecDeque<Vec<u8>>,
    /// The text of each call that it has accepted.
    pub accepted: Vec<String>,
    /// Those of them that got no response.
    pub hung: Vec<String>,
    /// The status of each call that it has refused.
    pub refused: Vec<u16>,
    /// Each call in progress holds a clone.
    calls: Arc<()>,
}

impl Account {
    /// The number of calls in progress.
    pub fn active(&self) -> usize {
        Arc::strong_count(&self.calls) - 1
    }
}

/// A running provider. It stops when this is dropped.
#[derive(Debug)]
pub struct Provider {
    address: SocketAddr,
    account: Arc<Mutex<Account>>,
    listener: JoinSet<()>,
}

impl Provider {
    /// Starts one on loopback.
    ///
    /// # Errors
    /// When no port is free.
    pub async fn start() -> Result<Self> {
        let mut provider = Self {
            address: ([127, 0, 0, 1], crate::node::free_port().await?).into(),
            account: Arc::default(),
            listener: JoinSet::new(),
        };
        provider.listen().await?;
        Ok(provider)
    }

    /// Accepts connections again after [`Self::close`].
    ///
    /// # Errors
    /// When its port is taken.
    pub async fn listen(&mut self) -> Result<()> {
        let listener = TcpListener::bind(self.address).await?;
        self.listener
            .spawn(accept(listener, Arc::clone(&self.account)));
        Ok(())
    }

    /// Closes its connections, and refuses new ones.
    pub async fn close(&mut self) {
        self.listener.shutdown().await;
    }

    /// Its base URL.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Its behaviour and record.
    pub fn account(&self) -> MutexGuard<'_, Account> {
        lock(&self.account)
    }

    /// `options` with this provider, and with further `settings` of it, such as `("TIMEOUT", "5s")`.
    pub fn configure(&self, mut options: NodeOptions, settings: &[(&str, &str)]) -> NodeOptions {
        let url = self.url();
        let required = [
            ("KIND", "openai"),
            ("URL", &url),
            ("MODEL", "m"),
            ("VOICE", "v"),
            ("FORMAT", "pcm"),
        ];
        for (key, value) in required.iter().chain(settings) {
            options = options.with(
                &format!("SPEECH__PROVIDERS__{}__{key}", NAME.to_uppercase()),
                value,
            );
        }
        options
    }
}

fn lock(account: &Mutex<Account>) -> MutexGuard<'_, Account> {
    account.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn accept(listener: TcpListener, account: Arc<Mutex<Account>>) {
    let mut connections = JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        let account = Arc::clone(&account);
        let service = service_fn(move |request| respond(Arc::clone(&account), request));
        let builder = hyper::server::conn::http1::Builder::new();
        connections.spawn(builder.serve_connection(TokioIo::new(stream), service));
        while connections.try_join_next().is_some() {}
    }
}

async fn respond(
    account: Arc<Mutex<Account>>,
    request: Request<Incoming>,
) -> Result<Response<Full<Bytes>>> {
    let request: Value = serde_json::from_slice(&request.collect().await?.to_bytes())?;
    // With a body of that protocol, it also stands in for `elevenlabs`.
    let text = request["input"]
        .as_str()
        .or(request["text"].as_str())
        .context("no input")?;
    let _call;
    let latency = {
        let mut account = lock(&account);
        let is_over_limit = account.limit.is_some_and(|limit| account.active() >= limit);
        let voice_fails = account
            .failing_voices
            .iter()
            .any(|voice| request["voice"] == *voice);
        let failure = account.outage.or(voice_fails.then_some(500));
        if let Some(status) = failure.or(is_over_limit.then_some(429)) {
            account.refused.push(status);
            return Ok(Response::builder().status(status).body(Full::default())?);
        }
        _call = Arc::clone(&account.calls);
        account.accepted.push(text.to_owned());
        if account.hangs > 0 {
            account.hangs -= 1;
            account.hung.push(text.to_owned());
            Duration::MAX
        } else {
            account.latency
        }
    };
    tokio::time::sleep(latency).await;
    let sawtooth = || {
        (0..24_000_i16)
            .flat_map(|index| (index % 80 * 100 - 4000).to_le_bytes())
            .collect()
    };
    let mut account = lock(&account);
    let next = account.next_bodies.pop_front();
    let body = next
        .or_else(|| account.body.clone())
        .unwrap_or_else(sawtooth);
    Ok(Response::new(body.into()))
}
