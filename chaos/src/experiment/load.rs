//! What the clients of a cluster at work share, and their single requests: each is sent to any edge, whatever is
//! done to the cluster, and written down with its answer.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use rand::RngExt as _;
use rand::seq::IteratorRandom as _;
use serde_json::{Value, json};

use crate::api::{Answer, Api};
use crate::client::{Client, Keys};
use crate::compositions::{long_clip, plain_for};
use crate::history::{Call, History, Operation, Seen, Submitted};

/// Whose renders are made.
const WORKSPACES: usize = 20;
/// Before a request is repeated.
const PAUSE: Duration = Duration::from_millis(50);
/// The longest that a small render takes: beside many others, and a large one of which a segment may take half a minute.
pub(super) const RENDER_LIMIT: Duration = Duration::from_secs(240);
/// Nothing is refused for longer than this.
const ACCEPT_LIMIT: Duration = Duration::from_secs(60);
/// Renders that are read again.
const RECENT: usize = 200;
/// Codes of 503 that clients repeat their request after.
const DOCUMENTED: [&str; 4] = ["no_leader", "commit_unknown", "draining", "not_ready"];

/// A composition with a name.
#[derive(Debug, Clone)]
pub(super) struct Work {
    pub(super) name: String,
    pub(super) composition: Value,
}

impl Work {
    /// Ten small frames with a letter on them.
    pub(super) fn tiny() -> Self {
        Self {
            name: "tiny".to_owned(),
            composition: json!({
                "width": 64, "height": 36, "duration": 0.4, "frame_rate": 25,
                "elements": [{"type": "text", "text": "a", "duration": 0.4}],
            }),
        }
    }

    /// Twenty seconds of a plain 720p picture, in eight segments.
    pub(super) fn segments() -> Self {
        let mut composition = plain_for("in segments", 20);
        composition["width"] = json!(1280);
        composition["height"] = json!(720);
        Self {
            name: "segments".to_owned(),
            composition,
        }
    }

    /// A 720p video of so many seconds, made of `clip`.
    pub(super) fn video(clip: &str, seconds: u32) -> Self {
        Self {
            name: format!("video of {seconds} s"),
            composition: long_clip(clip, (1280, 720), seconds),
        }
    }
}

/// A render that was accepted.
#[derive(Debug, Clone)]
pub(super) struct Accepted {
    pub(super) id: String,
    /// Its workspace's client.
    pub(super) client: Client,
}

/// What the clients share.
#[derive(Debug)]
pub(super) struct Load {
    workspaces: Vec<Client>,
    /// May use `/admin`.
    admin: Client,
    edges: Vec<Api>,
    begun: Instant,
    is_over: AtomicBool,
    submitted: AtomicUsize,
    history: Mutex<History>,
    /// The renders that were accepted last.
    recent: Mutex<VecDeque<Accepted>>,
}

impl Load {
    /// Makes a key for each workspace.
    pub(super) async fn new(edges: Vec<Api>, keys: &Keys) -> Result<Self> {
        let mut workspaces = Vec::new();
        for number in 0..WORKSPACES {
            workspaces.push(keys.client(&format!("workspace-{number}")).await?);
        }
        Ok(Self {
            workspaces,
            admin: keys.admin().clone(),
            edges,
            begun: Instant::now(),
            is_over: AtomicBool::new(false),
            submitted: AtomicUsize::new(0),
            history: Mutex::default(),
            recent: Mutex::default(),
        })
    }

    pub(super) fn workspaces(&self) -> &[Client] {
        &self.workspaces
    }

    /// A client that may use `/admin`, of any edge.
    pub(super) fn admin(&self) -> Client {
        self.admin.at(self.any_edge().clone())
    }

    pub(super) fn edges(&self) -> &[Api] {
        &self.edges
    }

    pub(super) fn history(&self) -> MutexGuard<'_, History> {
        lock(&self.history)
    }

    /// Ends the clients once they have what they wait for. Gives the time, since the history began.
    pub(super) fn end(&self) -> Duration {
        self.is_over.store(true, Ordering::Relaxed);
        self.begun.elapsed()
    }

    pub(super) fn is_over(&self) -> bool {
        self.is_over.load(Ordering::Relaxed)
    }

    fn any_edge(&self) -> &Api {
        &self.edges[rand::rng().random_range(0..self.edges.len())]
    }

    /// Submits under a fresh key until an edge accepts it, and reads the render at any of them.
    ///
    /// # Errors
    /// When nothing is accepted for a minute.
    pub(super) async fn accept(&self, work: &Work) -> Result<Accepted> {
        let number = self.submitted.fetch_add(1, Ordering::Relaxed);
        let workspace = &self.workspaces[number % self.workspaces.len()];
        let key = format!("key-{number}");
        let accepted = self.accept_under(&key, workspace, work).await?;
        self.read(&accepted.id, &accepted.client).await;
        let mut recent = lock(&self.recent);
        recent.truncate(RECENT - 1);
        recent.push_front(accepted.clone());
        Ok(accepted)
    }

    /// Submits under `key` until an edge accepts it.
    ///
    /// # Errors
    /// When none does for a minute.
    pub(super) async fn accept_under(
        &self,
        key: &str,
        workspace: &Client,
        work: &Work,
    ) -> Result<Accepted> {
        let client = || workspace.at(self.any_edge().clone());
        self.accept_by(key, client, work).await
    }

    /// Submits under `key` with the clients that `next` gives, until one of them is accepted.
    ///
    /// # Errors
    /// When none is for a minute.
    pub(super) async fn accept_by(
        &self,
        key: &str,
        next: impl Fn() -> Client,
        work: &Work,
    ) -> Result<Accepted> {
        let begun = Instant::now();
        loop {
            let client = next();
            let answer = self.submit(key, &client, work).await;
            if let Submitted::Accepted(id) = answer {
                return Ok(Accepted { id, client });
            }
            ensure!(
                begun.elapsed() < ACCEPT_LIMIT,
                "nothing is accepted for {ACCEPT_LIMIT:?}; at last {answer:?}"
            );
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Submits once, at the edge of `client`.
    pub(super) async fn submit(&self, key: &str, client: &Client, work: &Work) -> Submitted {
        let sent = self.begun.elapsed();
        let body = work.composition.to_string();
        let answer = submitted(client.submit_under(key, &body).await);
        let call = Call::Submit {
            key: key.to_owned(),
            work: work.name.clone(),
            answer: answer.clone(),
        };
        self.note(sent, call);
        answer
    }

    /// Reads a render at any edge.
    pub(super) async fn read(&self, id: &str, workspace: &Client) -> Seen {
        self.read_at(id, &workspace.at(self.any_edge().clone()))
            .await
    }

    /// Reads a render at the edge of `client`.
    pub(super) async fn read_at(&self, id: &str, client: &Client) -> Seen {
        let sent = self.begun.elapsed();
        let answer = client.call("GET", &format!("/v1/renders/{id}"), None).await;
        let answer = seen(answer);
        let id = id.to_owned();
        self.note(sent, Call::Read { id, answer });
        answer
    }

    /// One of the renders that were accepted last.
    pub(super) fn any_recent(&self) -> Option<Accepted> {
        let recent = lock(&self.recent);
        recent.iter().choose(&mut rand::rng()).cloned()
    }

    /// Looks at something that operators see, at the edge with number `first` or else at the other one. An edge that
    /// ends may break its answer off while the other one is about to end: each is asked twice before it counts that
    /// there is no answer.
    pub(super) async fn operate(&self, path: &str, first: usize) {
        let sent = self.begun.elapsed();
        let edges = self.edges.iter().cycle().skip(first % self.edges.len());
        let (mut status, mut is_down) = (None, false);
        for edge in edges.take(2 * self.edges.len()) {
            match self.admin.at(edge.clone()).call("GET", path, None).await {
                Ok(answer) => {
                    status = Some(answer.status);
                    break;
                }
                Err(error) => is_down |= is_unconnected(&error),
            }
            tokio::time::sleep(PAUSE).await;
        }
        // While an edge does not run, the other one may be about to end.
        if status.is_some() || !is_down {
            let path = path.to_owned();
            self.note(sent, Call::Operator { path, status });
        }
    }

    fn note(&self, sent: Duration, call: Call) {
        let answered = self.begun.elapsed();
        self.history().push(Operation {
            sent,
            answered,
            call,
        });
    }
}

fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// No connection came about.
fn is_unconnected(error: &anyhow::Error) -> bool {
    let error = error.downcast_ref::<reqwest::Error>();
    error.is_some_and(reqwest::Error::is_connect)
}

fn submitted(answer: Result<Answer>) -> Submitted {
    let answer = match answer {
        Ok(answer) => answer,
        Err(error) => {
            return if is_unconnected(&error) {
                Submitted::Unconnected
            } else {
                Submitted::Unanswered
            };
        }
    };
    if answer.status < 300
        && let Ok(id) = answer.id()
    {
        return Submitted::Accepted(id);
    }
    let code = answer.error_code().to_owned();
    let is_documented = DOCUMENTED.contains(&code.as_str());
    if answer.status == 503 && is_documented && !answer.header("retry-after").is_empty() {
        Submitted::Later(code)
    } else {
        Submitted::Refused(format!("{} {}", answer.status, answer.body))
    }
}

fn seen(answer: Result<Answer>) -> Seen {
    let answer = match answer {
        Ok(answer) => answer,
        Err(error) if is_unconnected(&error) => return Seen::Nothing,
        Err(_) => return Seen::Unanswered,
    };
    match (answer.status, answer.body["status"].as_str()) {
        (200, Some("queued")) => Seen::Queued,
        (200, Some("processing")) => Seen::Processing,
        (200, Some("completed")) => Seen::Completed,
        (200, Some("failed")) => Seen::Failed,
        (200, Some("cancelled")) => Seen::Cancelled,
        (404, _) => Seen::Missing,
        (503, _) => Seen::Nothing,
        _ => Seen::Refused,
    }
}
