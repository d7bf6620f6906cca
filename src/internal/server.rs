//! The internal listener.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode};
use axum::response::{IntoResponse, Response};
use futures::future::BoxFuture;
use hyper::body::Incoming;
use hyper::server::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

use super::credentials::{Credentials, Proof};
use super::follow::Followed;
use super::handshake::Handshake;
use super::identity::Peer;
use super::secret::Secret;
use super::{CONNECTION_WINDOW, HEAD, STREAM_WINDOW, is_loopback};

/// Most open connections. Each other process of the cluster has one.
const CONNECTIONS: usize = 4096;

/// Most connections that are not authenticated yet. Further ones wait to be accepted.
const HANDSHAKES: usize = 256;

/// Longest time for the TLS handshake.
const HANDSHAKE_LIMIT: Duration = Duration::from_secs(5);

/// Most concurrent requests on one connection. Further ones wait in the client.
const REQUESTS: u32 = 1024;

/// Most requests on one connection that their client has cancelled before this process read them;
/// more close the connection. There can be many after this process was suspended.
const CANCELLED: usize = 16 << 10;

/// Silence of a client after which it is pinged, and the longest time until the response.
const PING_AFTER: Duration = Duration::from_secs(10);

/// Time that requests in progress have to end when the server stops.
const GRACE: Duration = Duration::from_secs(1);

/// Delay after a failure to accept a connection.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);

/// Serves `router` to the processes of the cluster until `stop` is cancelled. Requests in progress
/// then have one second to end.
///
/// Every request has the calling [`Peer`] in its extensions. Routes that only some roles may call
/// need [`require`](super::require). Requests from another cluster or with an unknown protocol are
/// answered with 409 and reach no handler. Bodies are limited by axum's default of 2 MB; a route
/// can set another limit with [`axum::extract::DefaultBodyLimit`].
///
/// If `credentials` are a secret, connections that do not come from loopback are closed.
pub async fn serve(
    listener: TcpListener,
    router: Router,
    credentials: Credentials,
    handshake: Handshake,
    stop: CancellationToken,
) {
    let handshakes = Arc::new(Semaphore::new(HANDSHAKES));
    let mut connections = JoinSet::new();
    loop {
        let accepted = async {
            let permit = Arc::clone(&handshakes).acquire_owned().await;
            (permit, listener.accept().await)
        };
        let (permit, accepted) = tokio::select! {
            () = stop.cancelled() => break,
            Some(_) = connections.join_next() => continue,
            accepted = accepted => accepted,
        };
        match (permit, accepted) {
            (Ok(_), Ok((_, address))) if connections.len() >= CONNECTIONS => {
                tracing::warn!(%address, "internal connection rejected: too many open connections");
            }
            (Ok(permit), Ok((stream, address))) => {
                let connection = Connection {
                    address,
                    router: router.clone(),
                    handshake: handshake.clone(),
                    stop: stop.clone(),
                };
                connections.spawn(connection.serve_boxed(stream, permit, credentials.clone()));
            }
            (_, Err(error)) => {
                tracing::warn!(%error, "failed to accept an internal connection");
                sleep(ACCEPT_AGAIN).await;
            }
            // The semaphore is never closed.
            (Err(_), Ok(_)) => {}
        }
    }
    drop(listener);
    let ended = async { while connections.join_next().await.is_some() {} };
    if timeout(GRACE, ended).await.is_err() {
        tracing::debug!(
            connections = connections.len(),
            "internal connections were forcibly closed"
        );
    }
    connections.shutdown().await;
}

/// The connection of a client.
struct Connection {
    address: SocketAddr,
    router: Router,
    handshake: Handshake,
    stop: CancellationToken,
}

/// How the requests of a connection are authenticated.
#[derive(Clone)]
enum Caller {
    /// By the certificate of the connection.
    Known(Peer),
    /// Not at all: the certificate is valid but names no node. Holds the reason.
    Nameless(String),
    /// By the secret, in each request.
    WithSecret(Secret),
}

impl Connection {
    /// An async function is compiled in the crate that polls it. Boxing keeps HTTP/2 in this optimised one.
    fn serve_boxed(
        self,
        stream: TcpStream,
        permit: OwnedSemaphorePermit,
        credentials: Credentials,
    ) -> BoxFuture<'static, ()> {
        Box::pin(self.serve(stream, permit, credentials))
    }

    async fn serve(
        self,
        stream: TcpStream,
        permit: OwnedSemaphorePermit,
        credentials: Credentials,
    ) {
        // Messages are written in one piece; to wait for more data would only delay them.
        let _ = stream.set_nodelay(true);
        let address = self.address;
        let outcome = match credentials.proof() {
            Proof::Certificates(current) => self.secured(stream, permit, current.clone()).await,
            Proof::Secret(_) if !is_loopback(address.ip()) => {
                Err("a non-loopback peer requires mTLS: set cluster.certificates".to_owned())
            }
            Proof::Secret(secret) => {
                drop(permit);
                let caller = Caller::WithSecret(secret.clone());
                self.answer(stream, caller, std::future::pending()).await;
                Ok(())
            }
        };
        if let Err(problem) = outcome {
            tracing::warn!(%address, problem, "internal connection rejected");
        }
    }

    async fn secured(
        self,
        stream: TcpStream,
        permit: OwnedSemaphorePermit,
        current: Followed,
    ) -> Result<(), String> {
        let accepted = TlsAcceptor::from(Arc::clone(&current.tls().server)).accept(stream);
        let stream = match timeout(HANDSHAKE_LIMIT, accepted).await {
            Ok(accepted) => accepted.map_err(|error| error.to_string())?,
            Err(_) => {
                return Err(format!(
                    "the TLS handshake timed out after {HANDSHAKE_LIMIT:?}"
                ));
            }
        };
        drop(permit);
        let chain = stream
            .get_ref()
            .1
            .peer_certificates()
            .unwrap_or_default()
            .to_vec();
        let caller = match chain.first().map(Peer::from_certificate) {
            Some(Ok(peer)) => Caller::Known(peer),
            Some(Err(problem)) => Caller::Nameless(problem.to_string()),
            None => return Err("the peer presented no certificate".to_owned()),
        };
        self.answer(stream, caller, current.distrusted(chain)).await;
        Ok(())
    }

    /// Serves requests until the connection ends, `distrusted` completes or the server stops.
    async fn answer<T>(self, stream: T, caller: Caller, distrusted: impl Future<Output = String>)
    where
        T: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let (router, handshake) = (self.router, self.handshake);
        let service = hyper::service::service_fn(move |request: Request<Incoming>| {
            let (router, handshake, caller) = (router.clone(), handshake.clone(), caller.clone());
            async move {
                let mut request = request.map(Body::new);
                let mut response: Response = match admit(&mut request, caller, &handshake) {
                    Ok(()) => match router.oneshot(request).await {
                        Ok(response) => response,
                        Err(never) => match never {},
                    },
                    Err(refusal) => refusal.into_response(),
                };
                handshake.sign(response.headers_mut());
                Ok::<_, Infallible>(response)
            }
        });
        let connection = http2::Builder::new(TokioExecutor::new())
            .timer(TokioTimer::new())
            .max_concurrent_streams(REQUESTS)
            .max_pending_accept_reset_streams(CANCELLED)
            // The limit counts responses to requests whose body was not read to its end, over the
            // whole life of a connection.
            .max_local_error_reset_streams(None)
            .max_header_list_size(HEAD)
            .initial_stream_window_size(STREAM_WINDOW)
            .initial_connection_window_size(CONNECTION_WINDOW)
            .keep_alive_interval(PING_AFTER)
            .keep_alive_timeout(PING_AFTER)
            .serve_connection(TokioIo::new(stream), service);
        let mut connection = pin!(connection);
        let address = self.address;
        tokio::select! {
            // Errors of the connection reach the handlers through their requests.
            _ = &mut connection => return,
            problem = distrusted => {
                tracing::warn!(%address, problem, "an internal connection was closed");
                return;
            }
            () = self.stop.cancelled() => {}
        }
        connection.as_mut().graceful_shutdown();
        let _ = connection.await;
    }
}

/// Authenticates a request and checks its version headers. Adds the [`Peer`] to its extensions.
fn admit(
    request: &mut Request<Body>,
    caller: Caller,
    handshake: &Handshake,
) -> Result<(), (StatusCode, String)> {
    let peer = match caller {
        Caller::Known(peer) => peer,
        Caller::Nameless(problem) => return Err((StatusCode::FORBIDDEN, problem)),
        Caller::WithSecret(secret) if secret.verify(request.headers_mut()) => Peer::local(),
        Caller::WithSecret(_) => {
            let problem =
                "authentication failed: the request does not match this process's cluster.secret";
            return Err((StatusCode::UNAUTHORIZED, problem.to_owned()));
        }
    };
    let verified = handshake.verify(request.headers());
    verified.map_err(|problem| (StatusCode::CONFLICT, problem))?;
    request.extensions_mut().insert(peer);
    Ok(())
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;

    use super::*;
    use crate::settings::Cluster;

    #[tokio::test]
    async fn with_a_secret_only_loopback_is_served() {
        let settings = Cluster {
            secret: "s".to_owned(),
            ..Cluster::default()
        };
        let credentials = Credentials::load(&settings).await.unwrap().unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        for (address, is_served) in [("[::ffff:127.0.0.1]:9", true), ("192.0.2.1:9", false)] {
            let client = TcpStream::connect(listener.local_addr().unwrap()).await;
            let connection = Connection {
                address: address.parse().unwrap(),
                router: Router::new(),
                handshake: Handshake::default(),
                stop: CancellationToken::new(),
            };
            let (stream, _) = listener.accept().await.unwrap();
            let permit = Arc::new(Semaphore::new(1)).acquire_owned().await.unwrap();
            tokio::spawn(connection.serve(stream, permit, credentials.clone()));
            // An HTTP/2 server sends its settings first.
            let read = timeout(HANDSHAKE_LIMIT, client.unwrap().read(&mut [0; 64]))
                .await
                .unwrap();
            assert_eq!(read.unwrap() > 0, is_served, "{address}");
        }
    }
}
