//! Lingering close. Closing a socket with unread bytes resets it, and the client then reports a failed write instead of the
//! response. A proxy also marks the server as failed.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::http::{StatusCode, header};
use axum::response::Response;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

/// The defaults of nginx's `lingering_time` and `lingering_timeout`.
const TOTAL: Duration = Duration::from_secs(30);
const IDLE: Duration = Duration::from_secs(5);
const BRIEF: Duration = Duration::from_secs(1);

/// The quarter of a listener's connections that may linger for longer than [`BRIEF`].
#[derive(Debug, Clone)]
pub(super) struct Lingering(Arc<Semaphore>);

impl Lingering {
    pub(super) fn new(connections: usize) -> Self {
        Self(Arc::new(Semaphore::new(
            (connections / 4).min(Semaphore::MAX_PERMITS),
        )))
    }

    pub(super) async fn close(&self, stream: TcpStream, stop: &CancellationToken) {
        let Ok(_permit) = self.0.try_acquire() else {
            return close_soon(stream).await;
        };
        let stopped = async {
            stop.cancelled().await;
            tokio::time::sleep(BRIEF).await;
        };
        tokio::select! {
            _ = timeout(TOTAL, discard_input(stream)) => {}
            () = stopped => {}
        }
    }
}

/// Whether `response` leaves a body unread. A client that was too slow gets no more time.
pub(super) fn is_needed_after(response: &Response) -> bool {
    let connection = response.headers().get(header::CONNECTION);
    connection.is_some_and(|value| value == "close")
        && response.status() != StatusCode::REQUEST_TIMEOUT
}

pub(super) async fn close_soon(stream: TcpStream) {
    // The connection ends in any case.
    let _ = timeout(BRIEF, discard_input(stream)).await;
}

async fn discard_input(mut stream: TcpStream) -> io::Result<()> {
    stream.shutdown().await?;
    let mut buffer = vec![0; super::BUFFER];
    while timeout(IDLE, stream.read(&mut buffer)).await?? > 0 {}
    Ok(())
}
