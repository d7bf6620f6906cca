//! A TCP proxy in front of a server, which treats connections badly on demand.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::Result;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep_until};

/// Bytes forwarded at once.
const CHUNK: usize = 256 << 10;
/// Chunks in flight in one direction of a connection.
const IN_FLIGHT: usize = 256;

/// What happens to all connections through a proxy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Treatment {
    /// Bytes go on at once.
    Forwarded,
    /// Bytes go on this much later.
    Delayed(Duration),
    /// Bytes are taken and go nowhere, and no connection ends: the other machine has vanished.
    Swallowed,
    /// Bytes wait until connections are treated otherwise.
    Stalled,
    /// One byte of each chunk is another one.
    Altered,
    /// Connections are reset after a few bytes.
    Reset,
}

/// A running proxy; it ends with its connections when this is dropped.
#[derive(Debug)]
pub struct Proxy {
    /// Where it listens.
    pub address: SocketAddr,
    treatment: Arc<watch::Sender<Treatment>>,
    counters: Arc<Counters>,
    accepting: JoinHandle<()>,
}

#[derive(Debug, Default)]
struct Counters {
    treated: AtomicUsize,
    bytes: AtomicU64,
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

impl Proxy {
    /// Starts a proxy on loopback for the server at `to`, which may come later.
    ///
    /// # Errors
    /// When no port can be had.
    pub async fn start(to: SocketAddr) -> Result<Self> {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await?;
        let address = listener.local_addr()?;
        let treatment = Arc::new(watch::Sender::new(Treatment::Forwarded));
        let counters = Arc::new(Counters::default());
        let (of_all, count) = (Arc::clone(&treatment), Arc::clone(&counters));
        let accepting = tokio::spawn(accept(listener, to, of_all, count));
        Ok(Self {
            address,
            treatment,
            counters,
            accepting,
        })
    }

    /// Treats connections like this from now on, open ones too.
    pub fn treat(&self, treatment: Treatment) {
        self.treatment.send_replace(treatment);
    }

    /// How often bytes were not just forwarded.
    pub fn treated(&self) -> usize {
        self.counters.treated.load(Ordering::Relaxed)
    }

    /// The bytes that it has received, from both sides.
    pub(crate) fn bytes(&self) -> u64 {
        self.counters.bytes.load(Ordering::Relaxed)
    }
}

async fn accept(
    listener: TcpListener,
    to: SocketAddr,
    treatment: Arc<watch::Sender<Treatment>>,
    counters: Arc<Counters>,
) {
    // Dropped with this future: then every connection ends too.
    let mut connections = JoinSet::new();
    while let Ok((client, _)) = listener.accept().await {
        let (treatment, counters) = (treatment.subscribe(), Arc::clone(&counters));
        connections.spawn(async move {
            // Either side may end at any time.
            let _ = connect(client, to, treatment, &counters).await;
        });
        while connections.try_join_next().is_some() {}
    }
}

async fn connect(
    client: TcpStream,
    to: SocketAddr,
    treatment: watch::Receiver<Treatment>,
    counters: &Counters,
) -> std::io::Result<()> {
    let server = TcpStream::connect(to).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (from_client, to_client) = client.into_split();
    let (from_server, to_server) = server.into_split();
    // The first to end drops both connections.
    tokio::select! {
        ended = forward(from_client, to_server, treatment.clone(), counters) => ended,
        ended = forward(from_server, to_client, treatment, counters) => ended,
    }
}

/// Reads and writes concurrently, so that the delay of one chunk does not add to that of the next.
async fn forward(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    treatment: watch::Receiver<Treatment>,
    counters: &Counters,
) -> std::io::Result<()> {
    let (queue, mut queued) = mpsc::channel::<(Instant, Vec<u8>)>(IN_FLIGHT);
    let writing = async {
        while let Some((due, chunk)) = queued.recv().await {
            if due > Instant::now() {
                sleep_until(due).await;
            }
            to.write_all(&chunk).await?;
        }
        std::io::Result::Ok(())
    };
    // Chunks that precede a read error are still delivered.
    let reading =
        async { std::io::Result::Ok(receive(&mut from, queue, treatment, counters).await) };
    let (received, ()) = tokio::try_join!(reading, writing)?;
    if received? == Treatment::Reset {
        // Without this, the other side would see an orderly end.
        from.as_ref().set_zero_linger()?;
        to.as_ref().set_zero_linger()?;
    }
    Ok(())
}

/// Queues chunks with their delivery times. Returns the treatment under which the stream ended.
async fn receive(
    from: &mut OwnedReadHalf,
    queue: mpsc::Sender<(Instant, Vec<u8>)>,
    mut treatment: watch::Receiver<Treatment>,
    counters: &Counters,
) -> std::io::Result<Treatment> {
    let mut chunk = vec![0; CHUNK];
    loop {
        let count = from.read(&mut chunk).await?;
        counters.bytes.fetch_add(count as u64, Ordering::Relaxed);
        if *treatment.borrow() != Treatment::Forwarded {
            counters.treated.fetch_add(1, Ordering::Relaxed);
        }
        // An end is not passed on while bytes are not. Fails only once the proxy has ended.
        let holds = |now: &Treatment| match now {
            Treatment::Stalled => true,
            Treatment::Swallowed => count == 0,
            _ => false,
        };
        let now = treatment.wait_for(|now| !holds(now)).await;
        let now = *now.map_err(std::io::Error::other)?;
        if count == 0 {
            return Ok(now);
        }
        let mut due = Instant::now();
        match now {
            Treatment::Forwarded | Treatment::Stalled => {}
            Treatment::Delayed(by) => due += by,
            Treatment::Swallowed => continue,
            Treatment::Altered => chunk[count / 2] = chunk[count / 2].wrapping_add(1),
            Treatment::Reset => return Ok(now),
        }
        let sent = queue.send((due, chunk[..count].to_vec())).await;
        sent.map_err(std::io::Error::other)?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What comes back of `sent`, from a server that returns what it gets.
    async fn returned(proxy: &Proxy, sent: &[u8]) -> Vec<u8> {
        let mut stream = TcpStream::connect(proxy.address).await.unwrap();
        stream.write_all(sent).await.unwrap();
        let mut back = vec![0; sent.len()];
        let read = stream.read_exact(&mut back);
        let is_silent = matches!(
            *proxy.treatment.borrow(),
            Treatment::Swallowed | Treatment::Stalled
        );
        let limit = Duration::from_millis(if is_silent { 500 } else { 30_000 });
        match tokio::time::timeout(limit, read).await {
            Ok(Ok(_)) => back,
            Ok(Err(_)) | Err(_) => Vec::new(),
        }
    }

    #[tokio::test]
    async fn connections_are_treated_as_asked() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = listener.local_addr().unwrap();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(async move {
                    let (mut read, mut write) = stream.into_split();
                    tokio::io::copy(&mut read, &mut write).await
                });
            }
        });
        let proxy = Proxy::start(server).await.unwrap();
        let delay = Duration::from_millis(1);
        for (treatment, want) in [
            (Treatment::Forwarded, "abc"),
            (Treatment::Delayed(delay), "abc"),
            (Treatment::Swallowed, ""),
            (Treatment::Stalled, ""),
            (Treatment::Reset, ""),
            (Treatment::Forwarded, "abc"),
        ] {
            proxy.treat(treatment);
            let back = returned(&proxy, b"abc").await;
            assert_eq!(back, want.as_bytes(), "{treatment:?}");
        }
        proxy.treat(Treatment::Altered);
        // Once on the way there, once on the way back.
        assert_eq!(returned(&proxy, b"abc").await, b"adc");
        assert!(proxy.treated() > 0);
    }
}
