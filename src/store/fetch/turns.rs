//! Whose download is next: all of a node's are counted, those of each host, and of those the ones
//! of each workspace, so that neither a slow host nor a workspace that fetches much from a popular one
//! takes the room of all others.
//!
//! A download cannot be taken back from a slow host, so room is kept for those that come later: a
//! host that has as many downloads as there is room left begins no other, and neither does a
//! workspace that has as many from a host as that host has room left.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;
use url::Url;

use super::progress::Meter;

const ALIVE: Duration = Duration::from_secs(5);

/// The downloads that go on.
#[derive(Debug)]
pub(super) struct Turns {
    most: usize,
    /// Between two signs of life of a download that waits.
    alive: Duration,
    /// By host and port, then by workspace; none is 0.
    going_on: Mutex<BTreeMap<String, BTreeMap<String, usize>>>,
    ended: Notify,
}

/// A download's turn; it is over when this is dropped.
#[derive(Debug)]
pub(super) struct Turn<'a> {
    turns: &'a Turns,
    host: String,
    workspace: String,
}

impl Turns {
    /// Room for `most` downloads at once.
    pub(super) fn new(most: usize) -> Self {
        Self {
            most: most.max(1),
            alive: ALIVE,
            going_on: Mutex::default(),
            ended: Notify::new(),
        }
    }

    /// Waits until there is room for a download of `workspace` from the host of `url`.
    pub(super) async fn wait(&self, workspace: &str, url: &Url, meter: &dyn Meter) -> Turn<'_> {
        let port = url.port_or_known_default().unwrap_or(0);
        let host = format!("{}:{port}", url.host_str().unwrap_or_default());
        loop {
            let mut ended = std::pin::pin!(self.ended.notified());
            // From here on no end goes unseen.
            ended.as_mut().enable();
            if let Some(turn) = self.begin(workspace, &host) {
                return turn;
            }
            tokio::select! {
                () = ended => {}
                () = tokio::time::sleep(self.alive) => meter.waiting(),
            }
        }
    }

    fn begin(&self, workspace: &str, host: &str) -> Option<Turn<'_>> {
        let mut going_on = self.lock();
        let all: usize = going_on.values().flat_map(BTreeMap::values).sum();
        let of_host = going_on.get(host);
        let own = of_host.and_then(|of_host| of_host.get(workspace));
        let own = own.copied().unwrap_or(0);
        let of_host = of_host.map_or(0, |of_host| of_host.values().sum());
        let room = self.most.saturating_sub(all);
        // Each that the host begins is one more of its own and one less of the room.
        let room_of_host = room.saturating_sub(of_host).div_ceil(2);
        if own >= room_of_host {
            return None;
        }
        let of_host = going_on.entry(host.to_owned()).or_default();
        of_host.insert(workspace.to_owned(), own + 1);
        Some(Turn {
            turns: self,
            host: host.to_owned(),
            workspace: workspace.to_owned(),
        })
    }

    // Held for one map operation; a poisoned lock still guards whole values.
    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, BTreeMap<String, usize>>> {
        self.going_on.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let mut going_on = self.turns.lock();
        if let Some(of_host) = going_on.get_mut(&self.host) {
            if let Some(count) = of_host.get_mut(&self.workspace) {
                *count -= 1;
            }
            of_host.retain(|_, count| *count > 0);
            if of_host.is_empty() {
                going_on.remove(&self.host);
            }
        }
        drop(going_on);
        self.turns.ended.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    fn url(text: &str) -> Url {
        Url::parse(text).unwrap()
    }

    /// Begins downloads from `host` until one has to wait.
    fn fill<'a>(turns: &'a Turns, workspace: &str, host: &str) -> Vec<Turn<'a>> {
        std::iter::from_fn(|| turns.begin(workspace, host)).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_workspace_waits_alive_until_one_of_its_downloads_ends() {
        let mut turns = Turns::new(8);
        turns.alive = Duration::from_millis(1);
        let alive = AtomicU64::new(0);
        let slow = url("http://slow.example/a");
        let mut held = vec![
            turns.wait("one", &slow, &alive).await,
            turns.wait("one", &slow, &alive).await,
        ];
        let wait = turns.wait("one", &slow, &alive);
        let third = tokio::time::timeout(Duration::from_millis(100), wait);
        assert!(third.await.is_err());
        assert!(alive.load(Ordering::Relaxed) > 0, "it waits alive");
        // Another port is another host.
        let other = url("http://slow.example:8080/a");
        turns.wait("one", &other, &alive).await;
        let third = turns.wait("one", &slow, &alive);
        tokio::pin!(third);
        assert!(futures::poll!(third.as_mut()).is_pending());
        drop(held.pop());
        third.await;
        assert_eq!(held.len(), 1);
    }

    #[test]
    fn neither_a_host_nor_a_workspace_takes_the_room_of_others() {
        let turns = Turns::new(64);
        let first = fill(&turns, "first", "popular:443");
        assert_eq!(first.len(), 16, "half of what the host may have");
        let second = fill(&turns, "second", "popular:443");
        assert_eq!(second.len(), 8);
        let third = fill(&turns, "third", "popular:443");
        assert_eq!(third.len(), 4, "there is room for whoever comes next");
        assert!(!fill(&turns, "first", "other:443").is_empty());
        drop((first, second, third));
        assert!(turns.lock().is_empty());
        assert_eq!(fill(&Turns::new(1), "only", "only:443").len(), 1);
    }
}
