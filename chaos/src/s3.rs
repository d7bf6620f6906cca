//! An S3 server on loopback over a directory. It checks every signature, and fails on demand.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::{Context as _, Result, anyhow};
use futures::StreamExt as _;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, BodyStream, Full, StreamBody};
use hyper::body::{Body as _, Bytes, Frame, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use s3s::auth::SimpleAuth;
use s3s::service::{S3Service, S3ServiceBuilder};
use s3s_fs::FileSystem;
use tokio::net::TcpListener;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

/// `s3s_fs` names an object's metadata file after its whole key. Beyond about this length, it stores the object and then
/// fails on that name. S3 allows 1,024 bytes, and the keys of cached transcripts, voices and faces have up to 250.
const LONG_PATH: usize = 160;

/// What goes wrong with one request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trouble {
    /// This status and nothing else; nothing is done.
    Status(u16),
    /// This status with one of S3's error codes; nothing is done.
    Code(u16, &'static str),
    /// The connection ends before any answer; nothing is done.
    HangsUp,
    /// It is done, and the connection ends before any answer.
    LosesAnswer,
    /// Half of the answer's body comes, then the connection ends.
    CutsBody,
    /// Nothing is done, and no answer comes.
    Stalls,
}

/// What a request does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    /// Writes a whole object.
    Put,
    /// Reads one.
    Get,
    /// Looks at one.
    Head,
    /// Lists keys.
    List,
    /// Deletes objects.
    Delete,
    /// Begins, sends, completes or gives up an object in parts.
    Multipart,
}

impl Operation {
    /// All of them.
    pub const ALL: [Self; 6] = [
        Self::Put,
        Self::Get,
        Self::Head,
        Self::List,
        Self::Delete,
        Self::Multipart,
    ];

    fn of(method: &str, query: &str) -> Option<Self> {
        let has = |name: &str| {
            let names = query.split('&').filter_map(|pair| pair.split('=').next());
            names.into_iter().any(|one| one == name)
        };
        match method {
            _ if has("uploads") || has("uploadId") => Some(Self::Multipart),
            "GET" if has("list-type") => Some(Self::List),
            "POST" if has("delete") => Some(Self::Delete),
            "PUT" => Some(Self::Put),
            "GET" => Some(Self::Get),
            "HEAD" => Some(Self::Head),
            "DELETE" => Some(Self::Delete),
            _ => None,
        }
    }
}

/// Every request of one kind fails.
#[derive(Debug)]
struct Outage {
    operation: Operation,
    trouble: Trouble,
    /// How many have.
    met: usize,
}

type Error = Box<dyn std::error::Error + Send + Sync>;
type Body = UnsyncBoxBody<Bytes, Error>;

#[derive(Debug, Default)]
struct Shared {
    /// A method, and what happens to the next request that has it.
    troubles: VecDeque<(String, Trouble)>,
    outage: Option<Outage>,
    /// Part of the paths whose writes get 429.
    throttled: Option<String>,
    /// Operations that get 403, each with a part of the keys.
    denied: Vec<(Operation, String)>,
    requires_checksums: bool,
    /// Method, path and query of every request.
    requests: Vec<String>,
    /// Path and response size of every successful read.
    reads: Vec<(String, u64)>,
    /// Part of the paths whose reads are paused, and whether one has been.
    pause: Option<(String, watch::Sender<bool>)>,
    /// Part of the path of the read to hold.
    hold: Option<(String, oneshot::Sender<HeldRead>)>,
    directory: PathBuf,
}

/// A read that starts when this is dropped.
#[derive(Debug)]
pub struct HeldRead {
    /// The object's file.
    pub file: PathBuf,
    _release: oneshot::Sender<()>,
}

/// Paused reads continue when this is dropped.
#[derive(Debug)]
pub struct Pause(watch::Receiver<bool>);

impl Pause {
    /// Waits until a read is paused.
    ///
    /// # Errors
    /// When another pause has replaced this one.
    pub async fn reached(&mut self) -> Result<()> {
        self.0.wait_for(|is_reached| *is_reached).await?;
        Ok(())
    }
}

/// A running server; it ends when this is dropped.
#[derive(Debug)]
pub struct S3Server {
    /// Where it is: `http://127.0.0.1:…`.
    pub endpoint: String,
    /// The one access key it accepts.
    pub access_key: String,
    /// That key's secret.
    pub secret_key: String,
    shared: Arc<Mutex<Shared>>,
    accepting: JoinHandle<()>,
}

impl Drop for S3Server {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

impl S3Server {
    /// Serves `directory`, with these buckets in it.
    ///
    /// # Errors
    /// When no port can be had, or the directory cannot be used.
    pub async fn start(directory: &Path, buckets: &[&str]) -> Result<Self> {
        for bucket in buckets {
            std::fs::create_dir_all(directory.join(bucket))
                .with_context(|| format!("bucket {bucket}"))?;
        }
        let (access_key, secret_key) = ("framelane-tests", "a-secret-of-the-tests");
        let files = FileSystem::new(directory)
            .map_err(|error| anyhow!("{} cannot be served: {error:?}", directory.display()))?;
        let mut service = S3ServiceBuilder::new(files);
        service.set_auth(SimpleAuth::from_single(access_key, secret_key));
        let service = service.build();
        let listener = TcpListener::bind(("127.0.0.1", 0)).await?;
        let endpoint = format!("http://{}", listener.local_addr()?);
        let shared = Arc::new(Mutex::new(Shared {
            directory: directory.to_owned(),
            ..Shared::default()
        }));
        let accepting = tokio::spawn(accept(listener, service, Arc::clone(&shared)));
        Ok(Self {
            endpoint,
            access_key: access_key.to_owned(),
            secret_key: secret_key.to_owned(),
            shared,
            accepting,
        })
    }

    /// The next `times` requests with this method meet `trouble`.
    pub fn trouble(&self, method: &str, trouble: Trouble, times: usize) {
        let troubles = std::iter::repeat_n((method.to_owned(), trouble), times);
        lock(&self.shared).troubles.extend(troubles);
    }

    /// From now on, every request that does `operation` meets `trouble`.
    pub fn begin_outage(&self, operation: Operation, trouble: Trouble) {
        lock(&self.shared).outage = Some(Outage {
            operation,
            trouble,
            met: 0,
        });
    }

    /// Ends what [`S3Server::begin_outage`] began; gives how many requests have failed.
    pub fn end_outage(&self) -> usize {
        let outage = lock(&self.shared).outage.take();
        outage.map_or(0, |outage| outage.met)
    }

    /// Responds with 429 to every write whose path contains `part`, as R2 does for a contended key.
    pub fn throttle_writes(&self, part: &str) {
        lock(&self.shared).throttled = Some(part.to_owned());
    }

    /// Responds with 403 to `operation` on keys that contain `part`. A bulk delete with such a key fails as a whole.
    pub fn deny(&self, operation: Operation, part: &str) {
        lock(&self.shared).denied.push((operation, part.to_owned()));
    }

    /// Ends [`S3Server::deny`] for `part`.
    pub fn allow(&self, part: &str) {
        lock(&self.shared)
            .denied
            .retain(|(_, denied)| denied != part);
    }

    /// Rejects objects and parts without a SHA-256 checksum, like a bucket with Object Lock.
    pub fn require_checksums(&self) {
        lock(&self.shared).requires_checksums = true;
    }

    /// How many troubles no request has met yet.
    pub fn troubles_left(&self) -> usize {
        lock(&self.shared).troubles.len()
    }

    /// Every request so far, such as `GET /bucket/key?list-type=2`.
    pub fn requests(&self) -> Vec<String> {
        lock(&self.shared).requests.clone()
    }

    /// Bytes read so far from objects whose path contains `part`. An interrupted response counts in full.
    pub fn bytes_read(&self, part: &str) -> u64 {
        let shared = lock(&self.shared);
        shared
            .reads
            .iter()
            .filter(|(path, _)| path.contains(part))
            .map(|(_, size)| size)
            .sum()
    }

    /// Pauses reads of objects whose path contains `part`, halfway through the body.
    pub fn pause_reads(&self, part: &str) -> Pause {
        let (sender, receiver) = watch::channel(false);
        lock(&self.shared).pause = Some((part.to_owned(), sender));
        Pause(receiver)
    }

    /// Holds the next read of an existing object whose path contains `part`.
    pub fn hold_read(&self, part: &str) -> oneshot::Receiver<HeldRead> {
        let (sender, receiver) = oneshot::channel();
        lock(&self.shared).hold = Some((part.to_owned(), sender));
        receiver
    }

    /// Files that uploads in parts have left, unfinished.
    ///
    /// # Errors
    /// When the directory cannot be read.
    pub fn unfinished(&self) -> Result<Vec<String>> {
        let mut found = Vec::new();
        for entry in std::fs::read_dir(&lock(&self.shared).directory)? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            if name.contains(".upload") || name.starts_with(".tmp.") {
                found.push(name);
            }
        }
        Ok(found)
    }
}

async fn accept(listener: TcpListener, service: S3Service, shared: Arc<Mutex<Shared>>) {
    // Dropped with this future: then every connection ends too.
    let mut connections = tokio::task::JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        let (service, shared) = (service.clone(), Arc::clone(&shared));
        let answer =
            service_fn(move |request| with_cors(service.clone(), Arc::clone(&shared), request));
        let connection = hyper::server::conn::http1::Builder::new();
        let connection = connection.serve_connection(TokioIo::new(stream), answer);
        // A client may close its connection at any time.
        connections.spawn(async move { drop(connection.await) });
        while connections.try_join_next().is_some() {}
    }
}

/// Responds like a bucket whose CORS rules admit every origin.
async fn with_cors(
    service: S3Service,
    shared: Arc<Mutex<Shared>>,
    request: Request<Incoming>,
) -> Result<Response<Body>, Error> {
    let mut response = if request.method() == "OPTIONS" {
        refusal(204, String::new())?
    } else {
        answer(service, shared, request).await?
    };
    for name in [
        "access-control-allow-origin",
        "access-control-allow-methods",
        "access-control-allow-headers",
    ] {
        response.headers_mut().insert(name, "*".parse()?);
    }
    Ok(response)
}

async fn answer(
    service: S3Service,
    shared: Arc<Mutex<Shared>>,
    request: Request<Incoming>,
) -> Result<Response<Body>, Error> {
    let trouble = {
        let mut shared = lock(&shared);
        let (method, target) = (request.method().as_str(), request.uri());
        shared.requests.push(format!("{method} {target}"));
        if method == "PUT" {
            if shared
                .throttled
                .as_deref()
                .is_some_and(|part| target.path().contains(part))
            {
                return refusal(429, String::new());
            }
            if shared.requires_checksums && !request.headers().contains_key("x-amz-checksum-sha256")
            {
                return refusal(400, "Object Lock requires a checksum".to_owned());
            }
        }
        let operation = Operation::of(method, target.query().unwrap_or_default());
        let met = shared.troubles.iter().position(|(of, _)| of == method);
        let planned = met.and_then(|at| shared.troubles.remove(at));
        let outage = shared.outage.as_mut();
        let outage = outage.filter(|outage| Some(outage.operation) == operation);
        let outage = outage.map(|outage| {
            outage.met += 1;
            outage.trouble
        });
        planned.map(|(_, trouble)| trouble).or(outage)
    };
    match trouble {
        Some(Trouble::Status(status)) => return refusal(status, String::new()),
        Some(Trouble::Code(status, code)) => {
            let body = format!("<?xml version=\"1.0\"?><Error><Code>{code}</Code></Error>");
            return refusal(status, body);
        }
        Some(Trouble::HangsUp) => return Err("the connection is closed on demand".into()),
        // The client ends it.
        Some(Trouble::Stalls) => return std::future::pending().await,
        _ => {}
    }
    let Some(request) = unless_denied(&shared, request).await? else {
        return refusal(403, "<Error><Code>AccessDenied</Code></Error>".to_owned());
    };
    let (is_get, path) = (request.method() == "GET", request.uri().path().to_owned());
    let file = lock(&shared).directory.join(path.trim_start_matches('/'));
    let hold = lock(&shared)
        .hold
        .take_if(|(part, _)| is_get && path.contains(&*part) && file.is_file());
    if let Some((_, holder)) = hold {
        let (release, released) = oneshot::channel();
        drop(holder.send(HeldRead {
            file,
            _release: release,
        }));
        // It only ever ends by a drop.
        let _ = released.await;
    }
    let is_long_put = request.method() == "PUT" && path.len() > LONG_PATH;
    let answer = service
        .call(request)
        .await
        .map_err(|error| format!("{error:?}"))?;
    if is_long_put && answer.status() == 500 {
        let mut stored = refusal(200, String::new())?;
        stored.headers_mut().insert("etag", "\"0\"".parse()?);
        return Ok(stored);
    }
    if is_get && answer.status().is_success() {
        let size = answer
            .headers()
            .get("content-length")
            .and_then(|size| size.to_str().ok()?.parse().ok());
        lock(&shared).reads.push((path.clone(), size.unwrap_or(0)));
        let pause = lock(&shared).pause.clone();
        if let Some((_, pause)) =
            pause.filter(|(part, pause)| path.contains(part) && !pause.is_closed())
        {
            return paused(answer, pause).await;
        }
    }
    match trouble {
        Some(Trouble::LosesAnswer) => Err("the answer is dropped on demand".into()),
        Some(Trouble::CutsBody) => Ok(answer.map(cut)),
        _ => Ok(answer.map(http_body_util::BodyExt::boxed_unsync)),
    }
}

async fn unless_denied(
    shared: &Mutex<Shared>,
    request: Request<Incoming>,
) -> Result<Option<Request<s3s::Body>>, hyper::Error> {
    let (head, body) = request.into_parts();
    let operation = Operation::of(head.method.as_str(), head.uri.query().unwrap_or_default());
    let mut keys = head.uri.path().to_owned();
    let body = if operation == Some(Operation::Delete) {
        let xml = http_body_util::BodyExt::collect(body).await?.to_bytes();
        keys.push_str(&String::from_utf8_lossy(&xml));
        s3s::Body::from(xml)
    } else {
        s3s::Body::from(body)
    };
    let is_denied = lock(shared)
        .denied
        .iter()
        .any(|(denied, part)| Some(*denied) == operation && keys.contains(part));
    Ok((!is_denied).then(|| Request::from_parts(head, body)))
}

async fn paused(
    response: Response<s3s::Body>,
    pause: watch::Sender<bool>,
) -> Result<Response<Body>, Error> {
    let (head, body) = response.into_parts();
    let mut rest = http_body_util::BodyExt::collect(body).await?.to_bytes();
    let first = futures::stream::iter([rest.split_to(rest.len() / 2)]);
    let halves = first.chain(futures::stream::once(async move {
        pause.send_replace(true);
        pause.closed().await;
        rest
    }));
    let body = StreamBody::new(halves.map(|half| Ok(Frame::data(half))));
    Ok(Response::from_parts(head, body.boxed_unsync()))
}

fn refusal(status: u16, body: String) -> Result<Response<Body>, Error> {
    let body = Full::from(body).map_err(|never: Infallible| match never {});
    Ok(Response::builder()
        .status(status)
        .body(body.boxed_unsync())?)
}

/// The first half of a body, then an error.
fn cut(body: s3s::Body) -> Body {
    let half = body.size_hint().exact().unwrap_or(0) / 2;
    let frames = BodyStream::new(body).scan(half, |left, frame| {
        let next = match frame {
            Ok(frame) if *left > 0 => match frame.into_data() {
                Ok(mut bytes) => {
                    bytes.truncate(usize::try_from(*left).unwrap_or(usize::MAX));
                    *left -= u64::try_from(bytes.len()).unwrap_or(u64::MAX);
                    Ok(Frame::data(bytes))
                }
                Err(other) => Ok(other),
            },
            Ok(_) => Err("the body is cut on demand".into()),
            Err(error) => Err(error),
        };
        futures::future::ready(Some(next))
    });
    StreamBody::new(frames).boxed_unsync()
}

fn lock(shared: &Mutex<Shared>) -> MutexGuard<'_, Shared> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_known_by_method_and_query() {
        let kind = |method, query| Operation::of(method, query);
        assert_eq!(kind("PUT", ""), Some(Operation::Put));
        let part = "partNumber=1&uploadId=x";
        assert_eq!(kind("PUT", part), Some(Operation::Multipart));
        assert_eq!(kind("POST", "uploads"), Some(Operation::Multipart));
        assert_eq!(kind("GET", "list-type=2&prefix=a"), Some(Operation::List));
        assert_eq!(kind("POST", "delete="), Some(Operation::Delete));
        assert_eq!(kind("OPTIONS", ""), None);
    }
}
