//! A node's way to the leader, over the internal network.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use actors::poll::{
    ExtendedAnswer, Leader, LeaderRank, Poll, PollAnswer, PollError, RegisterError, StandingQuery,
};
use cluster::model::{NodeId, NodeState, Registration};
use cluster::{Coordinator, codec};
use futures::FutureExt;
use futures::future::BoxFuture;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::watch;

use crate::internal::Client;
use crate::roles::coordinator::{
    CLUSTER, COORDINATORS, CoordinatorFacts, Drawn, INVENTORY, POLL, PREVIEW_ABANDONED,
    PREVIEW_DRAWN, PREVIEW_TAKE, REGISTER, STANDING, Taken, Welcome,
};
use crate::roles::processes::{ProcessReport, REPORT};

/// Longest wait for an answer. That to a poll takes up to a second; a registration, or the end of a
/// quarantine, has to be committed.
const LIMIT: Duration = Duration::from_secs(5);
const REGISTER_LIMIT: Duration = Duration::from_secs(12);
/// The same for a request that carries a picture.
const PICTURE_LIMIT: Duration = Duration::from_secs(20);

/// Pause before a coordinator that did not answer is asked again at the start.
const PAUSE: Duration = Duration::from_millis(500);

/// Where the leader may be.
#[derive(Debug)]
pub enum Places {
    /// At one of these addresses, which may change.
    Listed(Mutex<Vec<String>>),
    /// Where this process's coordinator says.
    Known(Coordinator),
}

/// Calls the leader. Clones share everything.
#[derive(Debug, Clone)]
pub struct RemoteLeader {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    client: Client,
    places: Places,
    /// Which of the listed addresses is asked.
    current: AtomicUsize,
    /// The latest problem of each address that does not answer. Each is logged once.
    problems: Mutex<BTreeMap<String, String>>,
    acceptance: watch::Sender<Acceptance>,
    /// The latest leadership that answered a poll.
    rank: Mutex<Option<LeaderRank>>,
}

/// What this process is to the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Acceptance {
    Unknown,
    Registered,
    /// It gets no work any more, for this reason.
    Dismissed(String),
}

impl RemoteLeader {
    /// Calls it with `client`.
    pub fn new(client: Client, places: Places) -> Self {
        Self {
            shared: Arc::new(Shared {
                client,
                places,
                current: AtomicUsize::new(0),
                problems: Mutex::default(),
                acceptance: watch::Sender::new(Acceptance::Unknown),
                rank: Mutex::default(),
            }),
        }
    }

    /// Asks until a coordinator answers.
    pub(crate) async fn welcome(&self) -> Welcome {
        loop {
            if let Some(welcome) = self.call(CLUSTER, &(), LIMIT, |_| true).await {
                return welcome;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Waits until the node is registered.
    ///
    /// # Errors
    /// Why it never will be.
    pub(crate) async fn registered(&self) -> Result<(), String> {
        let mut acceptance = self.shared.acceptance.subscribe();
        let decided = acceptance.wait_for(|acceptance| *acceptance != Acceptance::Unknown);
        match decided.await.as_deref() {
            Ok(Acceptance::Dismissed(reason)) => Err(reason.clone()),
            // The sender lives as long as `self`.
            Ok(Acceptance::Registered | Acceptance::Unknown) | Err(_) => Ok(()),
        }
    }

    /// Waits until the cluster gives this process no more work, and returns the reason.
    pub(crate) async fn dismissed(&self) -> String {
        let mut acceptance = self.shared.acceptance.subscribe();
        loop {
            if let Acceptance::Dismissed(reason) = &*acceptance.borrow_and_update() {
                return reason.clone();
            }
            if acceptance.changed().await.is_err() {
                // The sender lives as long as `self`.
                std::future::pending::<()>().await;
            }
        }
    }

    /// Sends the leader a description of this process, if one answers.
    pub(crate) async fn report(&self, report: &ProcessReport) {
        // The next report follows soon.
        let _ = self
            .call(REPORT, report, LIMIT, |is_noted: &bool| *is_noted)
            .await;
    }

    /// Who the coordinators are now, if one of them answers.
    pub(crate) async fn coordinators(&self) -> Option<CoordinatorFacts> {
        let shared = &*self.shared;
        let first = shared.current.load(Ordering::Relaxed);
        for index in first..first + shared.places.count() {
            let address = shared.places.at(index)?;
            let answer = shared.ask(&address, COORDINATORS, &(), LIMIT).await;
            match answer {
                Ok(facts) => {
                    shared.current.store(index, Ordering::Relaxed);
                    return Some(facts);
                }
                Err(problem) => {
                    tracing::debug!(address, problem, "failed to fetch the coordinator list");
                }
            }
        }
        None
    }

    /// The next preview that is to be drawn here for another server.
    pub(crate) async fn take_preview(&self, node: NodeId) -> Taken {
        let taken = self.shared.ask_current(PREVIEW_TAKE, &node, LIMIT).await;
        taken.unwrap_or(Taken::NotLeading)
    }

    /// Sends the answer to a preview that was taken. Its client repeats the request if that fails.
    pub(crate) async fn answer_preview(&self, drawn: &Drawn) {
        let sent = self
            .shared
            .ask_current::<bool>(PREVIEW_DRAWN, drawn, PICTURE_LIMIT);
        let _ = sent.await;
    }

    /// Those of the previews with these `numbers` that nobody waits for. Without a response, none.
    pub(crate) async fn abandoned_previews(&self, numbers: &[u64]) -> Vec<u64> {
        let abandoned = self.shared.ask_current(PREVIEW_ABANDONED, &numbers, LIMIT);
        abandoned.await.unwrap_or_default()
    }

    /// Looks for the leader at these addresses from now on.
    pub(crate) fn look_at(&self, addresses: Vec<String>) {
        let shared = &*self.shared;
        let Places::Listed(listed) = &shared.places else {
            return;
        };
        let mut listed = lock(listed);
        // The one that answers stays the first to be asked.
        let asked = shared.current.load(Ordering::Relaxed) % listed.len().max(1);
        let asked = listed.get(asked);
        let place = addresses.iter().position(|one| Some(one) == asked);
        shared.current.store(place.unwrap_or(0), Ordering::Relaxed);
        *listed = addresses;
    }

    fn note_acceptance(&self, now: Acceptance) {
        self.shared.acceptance.send_replace(now);
    }

    /// The answer of a coordinator that `is_answer`; `None` if none gives one. Problems are logged.
    /// The one that answered is asked first next time.
    async fn call<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &(impl Serialize + Sync),
        limit: Duration,
        is_answer: impl Fn(&T) -> bool,
    ) -> Option<T> {
        let ask =
            |address: String| async move { self.shared.ask(&address, path, body, limit).await };
        self.call_with(ask, is_answer).await
    }

    /// [`Self::call`], where `ask` makes the request to one address.
    async fn call_with<T, F: Future<Output = Result<T, String>>>(
        &self,
        ask: impl Fn(String) -> F,
        is_answer: impl Fn(&T) -> bool,
    ) -> Option<T> {
        let shared = &*self.shared;
        for _ in 0..shared.places.count() {
            let index = shared.current.load(Ordering::Relaxed);
            let address = shared.places.at(index)?;
            match ask(address.clone()).await {
                Ok(answer) => {
                    shared.note_answer(&address);
                    if is_answer(&answer) {
                        return Some(answer);
                    }
                }
                Err(problem) => shared.note_problem(&address, problem),
            }
            shared.current.store(index + 1, Ordering::Relaxed);
        }
        None
    }
}

impl Places {
    /// At one of these addresses.
    pub fn listed(addresses: Vec<String>) -> Self {
        Self::Listed(Mutex::new(addresses))
    }

    fn count(&self) -> usize {
        match self {
            Self::Listed(addresses) => lock(addresses).len(),
            Self::Known(_) => 1,
        }
    }

    fn at(&self, index: usize) -> Option<String> {
        match self {
            Self::Listed(addresses) => {
                let addresses = lock(addresses);
                addresses.get(index % addresses.len().max(1)).cloned()
            }
            Self::Known(coordinator) => coordinator.leader_elsewhere(),
        }
    }
}

fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    /// Whether an answer to a poll is that of a leader without a known successor.
    fn is_current(&self, answer: &PollAnswer) -> bool {
        let mut rank = lock(&self.rank);
        let is_outdated = answer.rank < *rank;
        *rank = (*rank).max(answer.rank);
        !is_outdated && answer.reply != Err(PollError::NoLeader)
    }

    async fn ask<T: DeserializeOwned>(
        &self,
        address: &str,
        path: &str,
        body: &(impl Serialize + Sync),
        limit: Duration,
    ) -> Result<T, String> {
        let body = codec::encode(body).map_err(|error| error.to_string())?;
        let answer = self.client.call(address, path, body.into(), limit).await;
        let answer = answer.map_err(|error| error.to_string())?;
        codec::decode(&answer).map_err(|error| format!("failed to decode the response: {error}"))
    }

    async fn poll(&self, address: String, poll: &Poll) -> Result<PollAnswer, String> {
        let body = (poll, Some(&poll.costs));
        let answer: ExtendedAnswer = self.ask(&address, POLL, &body, LIMIT).await?;
        Ok(answer.into())
    }

    /// Asks the one that answers polls. A failure is no reason to ask others or to warn.
    async fn ask_current<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &(impl Serialize + Sync),
        limit: Duration,
    ) -> Option<T> {
        let address = self.places.at(self.current.load(Ordering::Relaxed))?;
        let answer = self.ask(&address, path, body, limit).await;
        let noted = answer.inspect_err(|problem| {
            tracing::debug!(address, path, problem, "the leader did not respond");
        });
        noted.ok()
    }

    fn note_answer(&self, address: &str) {
        if lock(&self.problems).remove(address).is_some() {
            tracing::info!(address, "the coordinator is responding");
        }
    }

    fn note_problem(&self, address: &str, problem: String) {
        let mut problems = lock(&self.problems);
        if problems.get(address) != Some(&problem) {
            tracing::warn!(address, problem, "the coordinator is not responding");
            problems.insert(address.to_owned(), problem);
        }
    }
}

/// Without an answer nobody knows whether the leader has the message. That does no harm: nodes
/// repeat both kinds. Neither does a poll that overtakes another, because each is complete.
impl Leader for RemoteLeader {
    fn register(
        &self,
        registration: Registration,
    ) -> BoxFuture<'static, Result<(), RegisterError>> {
        let leader = self.clone();
        async move {
            let is_answer = |answer: &_| *answer != Err(RegisterError::NoOutcome);
            let answer = leader.call(REGISTER, &registration, REGISTER_LIMIT, is_answer);
            let answer = answer.await.unwrap_or(Err(RegisterError::NoOutcome));
            match &answer {
                Ok(()) => leader.note_acceptance(Acceptance::Registered),
                Err(error @ RegisterError::Refused(_)) => {
                    leader.note_acceptance(Acceptance::Dismissed(error.to_string()));
                }
                Err(RegisterError::NoOutcome) => {}
            }
            answer
        }
        .boxed()
    }

    fn poll(&self, poll: Poll) -> BoxFuture<'static, PollAnswer> {
        let leader = self.clone();
        async move {
            let is_answer = |answer: &PollAnswer| leader.shared.is_current(answer);
            let answer = leader.call_with(|address| leader.shared.poll(address, &poll), is_answer).await;
            let answer = answer.unwrap_or(PollAnswer::NO_LEADER);
            if answer.reply == Err(PollError::Superseded) {
                leader.note_acceptance(Acceptance::Dismissed(format!(
                    "another process has registered as node {}: is there a copy of its data directory?",
                    poll.node
                )));
            }
            answer
        }
        .boxed()
    }

    fn announce(&self, node: NodeId, inventory: actors::Inventory) -> BoxFuture<'static, ()> {
        let shared = Arc::clone(&self.shared);
        async move {
            if let Ok(json) = serde_json::to_string(&inventory) {
                shared
                    .ask_current::<()>(INVENTORY, &(node, json), LIMIT)
                    .await;
            }
        }
        .boxed()
    }

    fn standing(&self, query: StandingQuery) -> BoxFuture<'static, Option<NodeState>> {
        let shared = Arc::clone(&self.shared);
        async move {
            let state = shared.ask_current(STANDING, &query, REGISTER_LIMIT).await;
            state.flatten()
        }
        .boxed()
    }
}
