//! The client of the internal network.

use std::collections::HashMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::http::{Method, Request, Response, Uri, Version};
use bytes::{Bytes, BytesMut};
use futures::future::{BoxFuture, Shared};
use futures::{FutureExt, Stream, StreamExt};
use h2::RecvStream;
use tokio::runtime::Handle;
use tokio::time::{Instant, timeout_at};

use super::connection::Connection;
use super::credentials::{Credentials, Proof};
use super::error::CallError;
use super::handshake::Handshake;
use super::identity::listed;
use super::tls::DNS_NAME;
use crate::settings::Role;

/// Largest response of a call, in bytes. Larger ones need a stream.
const ANSWER: usize = 64 << 20;

/// Most bytes that are kept of the text of a refusal.
const REFUSAL: usize = 16 << 10;

/// Attempts to send a request while connections close before they take it.
const TRIES: u32 = 3;

/// Calls other processes. All clones share one connection to each address. It is replaced when it
/// fails, and when this node's certificates change.
#[derive(Debug, Clone)]
pub struct Client {
    shared: Arc<Connections>,
    wanted: Option<Role>,
}

struct Connections {
    credentials: Credentials,
    handshake: Handshake,
    by_address: Mutex<HashMap<String, Opening>>,
    /// The runtime that created the client. It drives every connection, also one that a busier runtime asks for.
    runtime: Option<Handle>,
}

/// A connection that is open or being opened.
type Opening = Shared<BoxFuture<'static, Result<Connection, String>>>;

impl Client {
    /// Makes a client. `handshake` should be a clone of the one that this process's server has.
    pub fn new(credentials: Credentials, handshake: Handshake) -> Self {
        Self {
            shared: Arc::new(Connections {
                credentials,
                handshake,
                by_address: Mutex::default(),
                runtime: Handle::try_current().ok(),
            }),
            wanted: None,
        }
    }

    /// When the certificates in use expire. It follows reloads.
    pub fn certificate_expiry(&self) -> super::CertificateExpiry {
        self.shared.credentials.expiry()
    }

    /// The same client, restricted to nodes whose certificate has `role`. Without this, any node
    /// of the cluster that answers at an address is accepted.
    #[must_use]
    pub fn only(&self, role: Role) -> Self {
        Self {
            shared: Arc::clone(&self.shared),
            wanted: Some(role),
        }
    }

    /// Sends `body` with `POST` to `path` at `address` (host and port), and returns the whole
    /// response, of at most 64 MiB. `limit` covers all of it.
    ///
    /// # Errors
    /// [`CallError`], whose variant says whether the request may have been processed.
    pub async fn call(
        &self,
        address: &str,
        path: &str,
        body: Bytes,
        limit: Duration,
    ) -> Result<Bytes, CallError> {
        let deadline = Instant::now() + limit;
        let mut chunks = self.ask_boxed(address, path, body, deadline).await?;
        match timeout_at(deadline, chunks.whole(ANSWER)).await {
            Ok(collected) => collected,
            Err(_) => Err(CallError::Unknown(format!(
                "{address}: timed out reading the response"
            ))),
        }
    }

    /// Like [`Self::call`], but returns the response as a stream of any length. `limit` covers the
    /// time until its first byte only.
    ///
    /// If the other side stops responding, the stream ends with an error within seven seconds;
    /// handlers need not send anything to keep it open. They must not send empty chunks: a
    /// connection is closed after a hundred of them.
    ///
    /// # Errors
    /// [`CallError`], until the head of the response has arrived.
    pub async fn stream(
        &self,
        address: &str,
        path: &str,
        body: Bytes,
        limit: Duration,
    ) -> Result<Chunks, CallError> {
        self.ask_boxed(address, path, body, Instant::now() + limit)
            .await
    }

    /// An async function is compiled in the crate that polls it. Boxing keeps HTTP/2 in this optimised one.
    fn ask_boxed<'a>(
        &'a self,
        address: &'a str,
        path: &'a str,
        body: Bytes,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Chunks, CallError>> {
        Box::pin(self.ask(address, path, body, deadline))
    }

    /// Sends a request, and returns the body of a successful response.
    async fn ask(
        &self,
        address: &str,
        path: &str,
        body: Bytes,
        deadline: Instant,
    ) -> Result<Chunks, CallError> {
        let answer = self.send(address, path, body, deadline).await?;
        let (head, body) = answer.into_parts();
        let mut chunks = Chunks {
            address: address.to_owned(),
            body: Some(body),
        };
        if !head.status.is_success() {
            let text = timeout_at(deadline, chunks.text()).await;
            return Err(CallError::Refused {
                status: head.status,
                text: text.unwrap_or_default(),
            });
        }
        // The server has processed the request, although it should have refused it.
        let verified = self.shared.handshake.verify(&head.headers);
        verified.map_err(|problem| CallError::Unknown(format!("{address}: {problem}")))?;
        Ok(chunks)
    }

    async fn send(
        &self,
        address: &str,
        path: &str,
        body: Bytes,
        deadline: Instant,
    ) -> Result<Response<RecvStream>, CallError> {
        let mut tries = 1;
        loop {
            let opening = self.shared.connection(address);
            let connection = match timeout_at(deadline, opening).await {
                Ok(opened) => opened.map_err(CallError::NotSent)?,
                Err(_) => {
                    let problem = format!("timed out connecting to {address}");
                    return Err(CallError::NotSent(problem));
                }
            };
            self.hold_to_role(address, &connection)?;
            let request = self.shared.request(path)?;
            match connection.send(request, body.clone(), deadline).await {
                // The connection was closing. The next attempt uses a new one.
                Err(CallError::NotSent(_)) if tries < TRIES => tries += 1,
                Err(CallError::NotSent(problem)) => {
                    return Err(CallError::NotSent(format!("{address}: {problem}")));
                }
                Err(CallError::Unknown(problem)) => {
                    return Err(CallError::Unknown(format!("{address}: {problem}")));
                }
                answered => return answered,
            }
        }
    }

    fn hold_to_role(&self, address: &str, connection: &Connection) -> Result<(), CallError> {
        match self.wanted {
            Some(role) if !connection.peer.has_any(&[role]) => Err(CallError::NotSent(format!(
                "{address} is node `{}` with the role {}, but {} is required",
                connection.peer.name,
                listed(&connection.peer.roles),
                listed(&[role]),
            ))),
            _ => Ok(()),
        }
    }
}

impl Connections {
    /// The existing connection to `address` if it is usable, else a new one.
    fn connection(self: &Arc<Self>, address: &str) -> Opening {
        let is_usable = |opening: &Opening| match opening.peek() {
            None => true,
            Some(Ok(connection)) => connection.is_usable(&self.credentials),
            Some(Err(_)) => false,
        };
        let mut openings = self
            .by_address
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        if let Some(opening) = openings.get(address).filter(|opening| is_usable(opening)) {
            return opening.clone();
        }
        openings.retain(|_, opening| is_usable(opening));
        let (credentials, to) = (self.credentials.clone(), address.to_owned());
        let opening = async move { Connection::open(&to, &credentials).await };
        let runtime = self.runtime.clone().unwrap_or_else(Handle::current);
        let opening = runtime
            .spawn(opening)
            .map(|joined| joined.unwrap_or_else(|error| Err(error.to_string())))
            .boxed()
            .shared();
        // Completes even if all callers have given up waiting.
        runtime.spawn(opening.clone());
        openings.insert(address.to_owned(), opening.clone());
        opening
    }

    fn request(&self, path: &str) -> Result<Request<()>, CallError> {
        let proof = self.credentials.proof();
        let scheme = match proof {
            Proof::Certificates(_) => "https",
            Proof::Secret(_) => "http",
        };
        let uri = Uri::builder()
            .scheme(scheme)
            .authority(DNS_NAME)
            .path_and_query(path);
        let request = uri.build().and_then(|uri| {
            let request = Request::builder()
                .method(Method::POST)
                .version(Version::HTTP_2);
            request.uri(uri).body(())
        });
        let mut request =
            request.map_err(|error| CallError::NotSent(format!("{path}: {error}")))?;
        self.handshake.sign(request.headers_mut());
        if let Proof::Secret(secret) = proof {
            secret.sign(request.headers_mut());
        }
        Ok(request)
    }
}

impl std::fmt::Debug for Connections {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Connections").finish_non_exhaustive()
    }
}

/// The body of a response, as a stream of chunks. The other side can send up to 1 MiB that is not
/// read yet. Dropping this cancels the request.
#[derive(Debug)]
pub struct Chunks {
    address: String,
    /// `None` once it has ended.
    body: Option<RecvStream>,
}

impl Chunks {
    async fn whole(&mut self, most: usize) -> Result<Bytes, CallError> {
        let mut whole = BytesMut::new();
        while let Some(chunk) = self.next().await {
            let chunk = chunk?;
            if whole.len() + chunk.len() > most {
                let problem = format!("{}: the response exceeds {most} bytes", self.address);
                return Err(CallError::Unknown(problem));
            }
            whole.extend_from_slice(&chunk);
        }
        Ok(whole.freeze())
    }

    /// The first bytes as text, even if the rest fails.
    async fn text(&mut self) -> String {
        let mut text = BytesMut::new();
        while let Some(Ok(chunk)) = self.next().await {
            text.extend_from_slice(&chunk);
            if text.len() >= REFUSAL {
                text.truncate(REFUSAL);
                break;
            }
        }
        String::from_utf8_lossy(&text).into_owned()
    }
}

impl Stream for Chunks {
    type Item = Result<Bytes, CallError>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let Some(body) = &mut self.body else {
            return Poll::Ready(None);
        };
        let item = match ready!(body.poll_data(cx)) {
            Some(Ok(chunk)) => {
                // Lets the other side send more. Fails only if the stream has ended.
                let _ = body.flow_control().release_capacity(chunk.len());
                return Poll::Ready(Some(Ok(chunk)));
            }
            Some(Err(error)) => {
                let problem = format!("{}: {error}", self.address);
                Some(Err(CallError::Unknown(problem)))
            }
            None => None,
        };
        self.body = None;
        Poll::Ready(item)
    }
}
