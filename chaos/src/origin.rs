//! The web server that sources come from: serves a directory over loopback HTTP/1.1 and
//! misbehaves on demand.

use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::JoinHandle;

/// On loopback, the kernel would otherwise accept megabytes that nobody reads.
const SEND_BUFFER: u32 = 128 << 10;

/// What goes wrong with one path.
#[derive(Debug, Clone)]
pub enum Trouble {
    /// This status and nothing else.
    Status(u16),
    /// This status for the first so many requests, then the file.
    StatusAtFirst(u16, u32),
    /// The whole length is promised, half of the bytes come, the connection ends.
    Truncated,
    /// The headers come, the body never does.
    Stalls,
    /// The bytes come at this rate.
    Slow {
        /// Bytes a second.
        rate: usize,
    },
    /// This length is promised; zeros follow without an end.
    Endless {
        /// The promised length.
        length: u64,
    },
    /// Another address is named.
    Redirect(String),
    /// The connection ends before any answer.
    HangsUp,
    /// Another file is served instead after so many requests.
    Replaced {
        /// Its name.
        by: String,
        /// Requests that still get the first file.
        after: u32,
    },
}

/// A limit on the requests for all paths.
#[derive(Debug, Clone, Copy)]
pub struct RateLimit {
    /// Requests that are served in each window.
    pub requests: u32,
    /// The length of a window.
    pub window: Duration,
    /// The status of the others.
    pub status: u16,
    /// Whether their responses name the window's end in `Retry-After`.
    pub has_retry_after: bool,
}

#[derive(Debug)]
struct Window {
    limit: RateLimit,
    start: Instant,
    served: u32,
}

impl Window {
    /// The status and the headers with which the next request is refused, if it is.
    fn refusal(&mut self) -> Option<(u16, String)> {
        if self.start.elapsed() >= self.limit.window {
            self.start = Instant::now();
            self.served = 0;
        }
        if self.served < self.limit.requests {
            self.served += 1;
            return None;
        }
        let mut headers = "Content-Length: 0\r\n".to_owned();
        if self.limit.has_retry_after {
            let left = self.limit.window.saturating_sub(self.start.elapsed());
            headers += &format!("Retry-After: {}\r\n", left.as_secs_f64().ceil());
        }
        Some((self.limit.status, headers))
    }
}

#[derive(Debug, Default)]
struct Shared {
    window: Option<Window>,
    refused: u32,
    troubles: HashMap<String, Trouble>,
    requests: HashMap<String, u32>,
    bytes_sent: u64,
}

/// A running web server; it ends when this is dropped.
#[derive(Debug)]
pub struct Origin {
    root: PathBuf,
    base: String,
    shared: Arc<Mutex<Shared>>,
    accepting: JoinHandle<()>,
}

impl Drop for Origin {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

impl Origin {
    /// Serves the files in `root`.
    ///
    /// # Errors
    /// When no port can be had.
    pub async fn start(root: impl Into<PathBuf>) -> Result<Self> {
        Self::start_at(Ipv4Addr::LOCALHOST, root).await
    }

    /// Serves them at an address of this machine.
    ///
    /// # Errors
    /// When no port can be had.
    pub async fn start_at(host: Ipv4Addr, root: impl Into<PathBuf>) -> Result<Self> {
        let root = root.into();
        let socket = TcpSocket::new_v4()?;
        socket.set_send_buffer_size(SEND_BUFFER)?;
        socket.bind((host, 0).into())?;
        let listener = socket.listen(1024)?;
        let base = format!("http://{}", listener.local_addr()?);
        let shared = Arc::new(Mutex::new(Shared::default()));
        let accepting = {
            let (root, shared) = (root.clone(), Arc::clone(&shared));
            tokio::spawn(async move {
                while let Ok((stream, _)) = listener.accept().await {
                    let (root, shared) = (root.clone(), Arc::clone(&shared));
                    // A client may close its connection at any time.
                    tokio::spawn(async move { drop(serve(stream, &root, &shared).await) });
                }
            })
        };
        Ok(Self {
            root,
            base,
            shared,
            accepting,
        })
    }

    /// The address of a file.
    pub fn url(&self, name: &str) -> String {
        format!("{}/{name}", self.base)
    }

    /// The directory it serves.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// From now on, `name` misbehaves.
    pub fn trouble(&self, name: &str, trouble: Trouble) {
        let mut shared = self.shared.lock().unwrap_or_else(PoisonError::into_inner);
        shared.troubles.insert(format!("/{name}"), trouble);
    }

    /// From now on, it keeps to `limit`, or to none.
    pub fn limit(&self, limit: Option<RateLimit>) {
        let mut shared = self.shared.lock().unwrap_or_else(PoisonError::into_inner);
        shared.window = limit.map(|limit| Window {
            limit,
            start: Instant::now(),
            served: 0,
        });
    }

    /// The requests that its limits have refused.
    pub fn refused(&self) -> u32 {
        self.shared
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .refused
    }

    /// The address of a file that is served with a strong `ETag`.
    pub fn tagged_url(&self, name: &str) -> String {
        format!("{}?etag", self.url(name))
    }

    /// The bytes of files that were sent without trouble.
    pub fn bytes_sent(&self) -> u64 {
        self.shared
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .bytes_sent
    }

    /// How often `name` was asked for, within its limits.
    pub fn requests(&self, name: &str) -> u32 {
        let shared = self.shared.lock().unwrap_or_else(PoisonError::into_inner);
        shared
            .requests
            .get(&format!("/{name}"))
            .copied()
            .unwrap_or(0)
    }
}

#[derive(Debug)]
struct Request {
    method: String,
    path: String,
    range: Option<(u64, Option<u64>)>,
    is_tagged: bool,
    if_none_match: Option<String>,
}

async fn read_request(reader: &mut BufReader<TcpStream>) -> Result<Option<Request>> {
    let mut line = String::new();
    if reader.read_line(&mut line).await? == 0 {
        return Ok(None);
    }
    let mut words = line.split_whitespace();
    let method = words.next().context("no method")?.to_owned();
    let target = words.next().context("no path")?;
    let path = target.split('?').next().unwrap_or(target).to_owned();
    let (mut range, mut if_none_match) = (None, None);
    loop {
        let mut header = String::new();
        reader.read_line(&mut header).await?;
        let header = header.trim_end();
        if header.is_empty() {
            break;
        }
        match header.split_once(':') {
            Some((name, value)) if name.eq_ignore_ascii_case("range") => {
                range = parse_range(value.trim());
            }
            Some((name, value)) if name.eq_ignore_ascii_case("if-none-match") => {
                if_none_match = Some(value.trim().to_owned());
            }
            _ => {}
        }
    }
    Ok(Some(Request {
        method,
        path,
        range,
        is_tagged: target.ends_with("?etag"),
        if_none_match,
    }))
}

/// `bytes=from-[to]`; other forms are ignored, as the protocol allows.
fn parse_range(value: &str) -> Option<(u64, Option<u64>)> {
    let (from, to) = value.strip_prefix("bytes=")?.split_once('-')?;
    Some((from.parse().ok()?, to.parse().ok()))
}

async fn serve(stream: TcpStream, root: &Path, shared: &Mutex<Shared>) -> Result<()> {
    let mut reader = BufReader::new(stream);
    while let Some(mut request) = read_request(&mut reader).await? {
        let refusal = {
            let mut shared = shared.lock().unwrap_or_else(PoisonError::into_inner);
            let refusal = shared.window.as_mut().and_then(Window::refusal);
            shared.refused += u32::from(refusal.is_some());
            refusal
        };
        if let Some((status, headers)) = refusal {
            send_head(reader.get_mut(), status, &headers).await?;
            continue;
        }
        let trouble = {
            let mut shared = shared.lock().unwrap_or_else(PoisonError::into_inner);
            let count = shared.requests.entry(request.path.clone()).or_default();
            *count += 1;
            let count = *count;
            match shared.troubles.get(&request.path).cloned() {
                Some(Trouble::StatusAtFirst(status, times)) => {
                    (count <= times).then_some(Trouble::Status(status))
                }
                Some(Trouble::Replaced { by, after }) => {
                    if count > after {
                        request.path = format!("/{by}");
                    }
                    None
                }
                other => other,
            }
        };
        let stream = reader.get_mut();
        let keep = match trouble {
            None => send_file(stream, root, &request, shared).await?,
            Some(trouble) => misbehave(stream, root, &request, trouble).await?,
        };
        if !keep {
            break;
        }
    }
    Ok(())
}

/// The file's bytes; only plain names below `root` are served.
async fn file_of(root: &Path, path: &str) -> Option<Vec<u8>> {
    let name = path.trim_start_matches('/');
    if name
        .split('/')
        .any(|part| part.is_empty() || part.starts_with('.'))
    {
        return None;
    }
    tokio::fs::read(root.join(name)).await.ok()
}

async fn send_head(stream: &mut TcpStream, status: u16, headers: &str) -> Result<()> {
    let head = format!("HTTP/1.1 {status} -\r\n{headers}\r\n");
    Ok(stream.write_all(head.as_bytes()).await?)
}

async fn send_file(
    stream: &mut TcpStream,
    root: &Path,
    request: &Request,
    shared: &Mutex<Shared>,
) -> Result<bool> {
    let Some(bytes) = file_of(root, &request.path).await else {
        send_head(stream, 404, "Content-Length: 0\r\n").await?;
        return Ok(true);
    };
    let (total, etag) = (bytes.len(), format!("\"{}\"", request.path));
    if request.if_none_match.as_ref() == Some(&etag) {
        send_head(stream, 304, "").await?;
        return Ok(true);
    }
    let (status, from, to) = match request.range {
        None => (200, 0, total),
        Some((from, to)) => {
            let from = usize::try_from(from)?.min(total);
            let end = to.map_or(Ok(total), |to| usize::try_from(to).map(|to| to + 1))?;
            (206, from, end.clamp(from, total))
        }
    };
    let mut headers = format!(
        "Content-Type: application/octet-stream\r\nAccept-Ranges: bytes\r\nContent-Length: {}\r\n",
        to - from
    );
    // The client's receive buffer grows during a large response, and would take megabytes of a later, abandoned one.
    let is_kept_alive = to - from < SEND_BUFFER as usize;
    if !is_kept_alive {
        headers += "Connection: close\r\n";
    }
    if request.is_tagged {
        headers += &format!("ETag: {etag}\r\n");
    }
    if status == 206 {
        headers += &format!(
            "Content-Range: bytes {from}-{}/{total}\r\n",
            to.saturating_sub(1)
        );
    }
    send_head(stream, status, &headers).await?;
    if request.method != "HEAD" {
        // In chunks, so that a response that the client abandons counts only as far as it was sent.
        for chunk in bytes[from..to].chunks(SEND_BUFFER as usize) {
            shared
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .bytes_sent += chunk.len() as u64;
            stream.write_all(chunk).await?;
        }
    }
    Ok(is_kept_alive)
}

async fn misbehave(
    stream: &mut TcpStream,
    root: &Path,
    request: &Request,
    trouble: Trouble,
) -> Result<bool> {
    let bytes = file_of(root, &request.path).await.unwrap_or_default();
    let length = format!("Content-Length: {}\r\n", bytes.len());
    match trouble {
        Trouble::Status(status) | Trouble::StatusAtFirst(status, _) => {
            send_head(stream, status, "Content-Length: 0\r\n").await?;
            return Ok(true);
        }
        Trouble::Redirect(to) => {
            let headers = format!("Location: {to}\r\nContent-Length: 0\r\n");
            send_head(stream, 302, &headers).await?;
            return Ok(true);
        }
        Trouble::HangsUp | Trouble::Replaced { .. } => {}
        Trouble::Truncated => {
            send_head(stream, 200, &length).await?;
            stream.write_all(&bytes[..bytes.len() / 2]).await?;
        }
        Trouble::Stalls => {
            send_head(stream, 200, &length).await?;
            std::future::pending::<()>().await;
        }
        Trouble::Slow { rate } => {
            send_head(stream, 200, &length).await?;
            let chunk = (rate / 10).max(1);
            let share = u32::try_from(rate.max(1) / chunk)?;
            let pause = Duration::from_secs(1) / share;
            for chunk in bytes.chunks(chunk) {
                stream.write_all(chunk).await?;
                tokio::time::sleep(pause).await;
            }
        }
        Trouble::Endless { length } => {
            send_head(stream, 200, &format!("Content-Length: {length}\r\n")).await?;
            let zeros = vec![0; 1 << 16];
            loop {
                stream.write_all(&zeros).await?;
            }
        }
    }
    Ok(false)
}
