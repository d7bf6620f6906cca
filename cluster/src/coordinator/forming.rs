//! How a process comes to belong to a cluster.
//!
//! One that belongs to none asks its peers. If they have a cluster, it waits to be added to it. If
//! none has, the peer with the lowest address founds one with all of them: it draws the cluster's
//! id, and every member promises, on its disk, to belong to that cluster and no other, before the
//! first entry of the log is written. So there are never two clusters, in whatever order processes
//! start, and whenever they are killed.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::identity::{draw_cluster_id, draw_node_id};
use super::link::{LinkError, MemberCall, MemberLink, ask};
use super::{ChangeError, Error};
use crate::codec::{self, CodecError};
use crate::model::{Level, NodeId};
use crate::raft::{Member, write_durably};

/// Between two looks at the peers.
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// A peer that does not answer within this is not there.
const CONTACT_LIMIT: Duration = Duration::from_secs(2);

/// What a process keeps on its disk before it is a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Promise {
    /// The cluster's id.
    pub(super) cluster: String,
    /// Who founds the cluster; `None`: it is there already.
    pub(super) founder: Option<NodeId>,
    /// Its first members, and where they are; of a cluster that is there, the new one alone.
    pub(super) members: BTreeMap<NodeId, String>,
}

/// What a process says of itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Contacted {
    pub(super) node: NodeId,
    /// The newest level that its build supports.
    pub(super) level: Level,
    pub(super) affiliation: Affiliation,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Affiliation {
    /// It belongs to no cluster, but may have promised to.
    Newcomer(Option<Promise>),
    Member(Belonging),
}

/// The cluster of a member, as it knows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Belonging {
    pub(super) cluster: String,
    pub(super) leads: bool,
    pub(super) members: BTreeMap<NodeId, String>,
}

/// What is kept in a data directory about the cluster that it is of with others.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Kept {
    pub(super) node: NodeId,
    pub(super) promise: Option<Promise>,
    /// Whether the member has a log of that cluster. It must not go on without it: it could vote
    /// twice, and acknowledge again what it has lost.
    pub(super) has_log: bool,
}

/// A process that belongs to no cluster yet.
#[derive(Debug)]
pub(super) struct Newcomer {
    path: PathBuf,
    node: NodeId,
    address: String,
    promise: watch::Sender<Option<Promise>>,
}

impl Newcomer {
    /// The newcomer whose file is at `path`, which others reach at `address`. Its id is drawn once.
    pub(super) fn open(path: &Path, address: &str, id: Option<NodeId>) -> Result<Self, Error> {
        let Kept { node, promise, .. } = match read(path)? {
            Some(kept) => kept,
            None => {
                let kept = Kept {
                    node: id.unwrap_or_else(draw_node_id),
                    promise: None,
                    has_log: false,
                };
                write(path, &kept)?;
                kept
            }
        };
        Ok(Self {
            path: path.to_owned(),
            node,
            address: address.to_owned(),
            promise: watch::Sender::new(promise),
        })
    }

    pub(super) fn node(&self) -> NodeId {
        self.node
    }

    /// Makes a promise durable, unless another one was made.
    fn keep(&self, promise: Promise) -> Result<(), String> {
        let mut outcome = Ok(());
        self.promise.send_if_modified(|known| {
            outcome = match known {
                Some(known) if *known == promise => Ok(()),
                Some(known) => Err(format!(
                    "{} is reserved for cluster {}: if that cluster was never formed, delete \
                     the node's data directory",
                    self.address, known.cluster
                )),
                None if promise.members.get(&self.node) != Some(&self.address) => Err(format!(
                    "{} is node {}, which is not a member",
                    self.address, self.node
                )),
                None => {
                    let kept = Kept {
                        node: self.node,
                        promise: Some(promise.clone()),
                        has_log: false,
                    };
                    let written = write(&self.path, &kept);
                    if written.is_ok() {
                        *known = Some(promise);
                        return true;
                    }
                    written.map_err(|error| error.to_string())
                }
            };
            false
        });
        outcome
    }

    pub(super) fn answer(
        &self,
        call: MemberCall,
        body: &[u8],
    ) -> Option<Result<Vec<u8>, CodecError>> {
        match call {
            MemberCall::Contact => Some(codec::encode(&Contacted {
                node: self.node,
                level: Level::NEWEST,
                affiliation: Affiliation::Newcomer(self.promise.borrow().clone()),
            })),
            MemberCall::Promise => {
                let promise = codec::decode(body);
                Some(promise.and_then(|promise| codec::encode(&self.keep(promise))))
            }
            _ => None,
        }
    }

    /// Waits until the process is to belong to a cluster: one that its peers have, or one that they
    /// form once `expected` of them are there.
    ///
    /// # Errors
    /// [`Error::Group`] when its address belongs to a member with another data directory.
    pub(super) async fn join(
        &self,
        link: &dyn MemberLink,
        peers: &[String],
        expected: usize,
    ) -> Result<Promise, Error> {
        let mut promised = self.promise.subscribe();
        let mut reason = String::new();
        loop {
            if let Some(promise) = promised.borrow_and_update().clone() {
                return Ok(promise);
            }
            let contacts = contact(link, peers, &self.address).await;
            match decide(self.node, &self.address, peers, expected, &contacts)? {
                Decision::Form(members) => {
                    let promise = Promise {
                        cluster: draw_cluster_id(),
                        founder: Some(self.node),
                        members,
                    };
                    if let Err(problem) = self.keep(promise) {
                        tracing::warn!(problem, "failed to start cluster bootstrap");
                        sleep(LOOK_EVERY).await;
                    }
                }
                Decision::Wait(now) => {
                    if now != reason {
                        tracing::info!("{now}");
                        reason = now;
                    }
                    // Whether a promise came or not, the loop looks.
                    let _ = timeout(LOOK_EVERY, promised.changed()).await;
                }
            }
        }
    }
}

/// Who answers at each address.
type Contacts = BTreeMap<String, Contacted>;

async fn contact(link: &dyn MemberLink, peers: &[String], own: &str) -> Contacts {
    let others = peers.iter().filter(|peer| *peer != own);
    let asked = others.map(|peer| async move {
        let limit = link.timing().scale(CONTACT_LIMIT);
        let contacted = ask(link, peer, MemberCall::Contact, &(), limit).await;
        let contacted = contacted.inspect_err(|error: &LinkError| {
            tracing::debug!(peer, %error, "peer is not responding");
        });
        Some((peer.clone(), contacted.ok()?))
    });
    join_all(asked).await.into_iter().flatten().collect()
}

#[derive(Debug, PartialEq, Eq)]
enum Decision {
    /// Nothing to do yet, for this reason.
    Wait(String),
    /// These form a cluster.
    Form(BTreeMap<NodeId, String>),
}

/// What the newcomer `node` at `own` makes of those who answered.
fn decide(
    node: NodeId,
    own: &str,
    peers: &[String],
    expected: usize,
    contacts: &Contacts,
) -> Result<Decision, Error> {
    let members = contacts.values().filter_map(|it| match &it.affiliation {
        Affiliation::Member(belonging) => Some(belonging),
        Affiliation::Newcomer(_) => None,
    });
    // The leader has the latest membership.
    if let Some(belonging) = members.max_by_key(|belonging| belonging.leads) {
        let cluster = &belonging.cluster;
        let same_address = belonging
            .members
            .iter()
            .find(|(_, address)| *address == own);
        if let Some((id, _)) = same_address.filter(|(id, _)| belonging.leads && **id != node) {
            return Err(Error::Group(format!(
                "{own} is member {id} of cluster {cluster}, but this is not that member's data \
                 directory. If the original is lost, run `framelane cluster remove {id}` on \
                 another coordinator, start this server, and run `framelane cluster add {own}`"
            )));
        }
        return Ok(Decision::Wait(format!(
            "the peers already form cluster {cluster}: waiting for `framelane cluster add \
             {own}` to be run on one of them"
        )));
    }
    let founder = peers.iter().min();
    if founder.is_none_or(|founder| founder != own) {
        let founder = founder.map_or("a peer", String::as_str);
        return Ok(Decision::Wait(format!(
            "waiting for {founder} to bootstrap the cluster"
        )));
    }
    let mut members = BTreeMap::from([(node, own.to_owned())]);
    for (address, contacted) in contacts {
        match &contacted.affiliation {
            Affiliation::Newcomer(Some(promise)) => {
                return Ok(Decision::Wait(format!(
                    "{address} is reserved for cluster {}, which does not include this process: \
                     if that cluster was never formed, move `raft/` out of the data directory of {address}",
                    promise.cluster
                )));
            }
            _ => members.insert(contacted.node, address.clone()),
        };
    }
    if members.len() < expected {
        let missing = peers
            .iter()
            .filter(|peer| *peer != own && !contacts.contains_key(*peer));
        let missing: Vec<&str> = missing.map(String::as_str).collect();
        return Ok(Decision::Wait(format!(
            "waiting for {}",
            missing.join(", ")
        )));
    }
    Ok(Decision::Form(members))
}

/// Has the cluster founded that `promise` is about, if `member` is its founder. Notes in the file at
/// `path` once the member has a log that others have, too.
pub(super) async fn settle(
    member: &Member,
    promise: Option<Promise>,
    link: &dyn MemberLink,
    path: &Path,
) {
    let own = member.status().node_id;
    let is_founded = !member.status().voters.is_empty();
    let founds = |promise: &Promise| !is_founded && promise.founder == Some(own);
    if let Some(promise) = promise.filter(founds) {
        let others = promise.members.iter().filter(|(id, _)| **id != own);
        for (_, address) in others {
            let mut problem = String::new();
            while let Err(now) = promised(link, address, &promise).await {
                if now != problem {
                    tracing::warn!("the cluster is not formed yet: {now}");
                    problem = now;
                }
                sleep(LOOK_EVERY).await;
            }
        }
        if let Err(error) = member.found(&promise.members).await {
            tracing::error!(%error, "failed to bootstrap the cluster");
            return;
        }
    }
    member.has_others().await;
    let status = member.status();
    let members = status.voters.into_iter().chain(status.learners);
    let kept = Kept {
        node: own,
        promise: Some(Promise {
            cluster: status.cluster_id,
            founder: None,
            members: members.map(|member| (member.id, member.address)).collect(),
        }),
        has_log: true,
    };
    let is_noted = matches!(read(path), Ok(Some(known)) if known.has_log);
    if !is_noted && let Err(error) = write(path, &kept) {
        tracing::warn!(%error, "failed to persist this process's cluster membership");
    }
}

/// Has the process at `address` promise the same.
async fn promised(link: &dyn MemberLink, address: &str, promise: &Promise) -> Result<(), String> {
    let limit = link.timing().scale(CONTACT_LIMIT);
    let promised: Result<Result<(), String>, LinkError> =
        ask(link, address, MemberCall::Promise, promise, limit).await;
    promised.map_err(|error| format!("{address} is not responding: {error}"))?
}

/// Has the process at `address` promise to belong to `cluster`, which is at `level`; gives its id.
pub(super) async fn invite(
    link: &dyn MemberLink,
    address: &str,
    cluster: &str,
    level: Level,
) -> Result<NodeId, ChangeError> {
    let refuse = |problem: String| ChangeError::Refused(problem);
    let unreachable = |error: LinkError| refuse(format!("{address} is not responding: {error}"));
    let limit = link.timing().scale(CONTACT_LIMIT);
    let contacted: Contacted = ask(link, address, MemberCall::Contact, &(), limit)
        .await
        .map_err(unreachable)?;
    let id = contacted.node;
    if contacted.level < level {
        return Err(refuse(format!(
            "{address} runs an older build that does not support feature level {level}"
        )));
    }
    if let Affiliation::Member(belonging) = contacted.affiliation {
        // A member that was removed, and comes back with its log.
        return if belonging.cluster == cluster {
            Ok(id)
        } else {
            Err(refuse(format!(
                "{address} belongs to cluster {}",
                belonging.cluster
            )))
        };
    }
    let promise = Promise {
        cluster: cluster.to_owned(),
        founder: None,
        members: BTreeMap::from([(id, address.to_owned())]),
    };
    let promised: Result<(), String> = ask(link, address, MemberCall::Promise, &promise, limit)
        .await
        .map_err(unreachable)?;
    promised.map(|()| id).map_err(refuse)
}

/// What the file at `path` holds; `None` if there is none.
pub(super) fn read(path: &Path) -> Result<Option<Kept>, Error> {
    let bytes = match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        bytes => bytes.map_err(|source| io_error(path, source))?,
    };
    codec::decode(&bytes)
        .map(Some)
        .map_err(|error| Error::Identity {
            path: path.to_owned(),
            reason: format!("is unreadable: {error}"),
        })
}

fn write(path: &Path, kept: &Kept) -> Result<(), Error> {
    let bytes = codec::encode(kept).map_err(|error| Error::Identity {
        path: path.to_owned(),
        reason: error.to_string(),
    })?;
    write_durably(path, &bytes).map_err(|source| io_error(path, source))
}

fn io_error(path: &Path, source: io::Error) -> Error {
    Error::Io {
        path: path.to_owned(),
        source,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEERS: [&str; 3] = ["a:1", "b:1", "c:1"];

    fn peers() -> Vec<String> {
        PEERS.map(str::to_owned).into()
    }

    fn contacts(affiliations: &[(usize, Affiliation)]) -> Contacts {
        let contacted = affiliations.iter().map(|(peer, affiliation)| {
            let contacted = Contacted {
                node: NodeId(*peer as u64),
                level: Level::NEWEST,
                affiliation: affiliation.clone(),
            };
            (PEERS[*peer].to_owned(), contacted)
        });
        contacted.collect()
    }

    fn promise(cluster: &str) -> Promise {
        Promise {
            cluster: cluster.to_owned(),
            founder: None,
            members: BTreeMap::from([(NodeId(7), "a:1".to_owned())]),
        }
    }

    /// What the node with this number makes of those who answer.
    fn decided(own: usize, affiliations: &[(usize, Affiliation)]) -> Result<Decision, Error> {
        let node = NodeId(own as u64);
        decide(node, PEERS[own], &peers(), 3, &contacts(affiliations))
    }

    #[test]
    fn the_lowest_address_forms_a_cluster_once_all_are_there() {
        let new = || Affiliation::Newcomer(None);
        let all = PEERS.iter().enumerate();
        let all = all.map(|(id, address)| (NodeId(id as u64), (*address).to_owned()));
        let formed = decided(0, &[(1, new()), (2, new())]).unwrap();
        assert_eq!(formed, Decision::Form(all.collect()));
        let waits = |own, affiliations: &[(usize, Affiliation)], word: &str| {
            let Decision::Wait(reason) = decided(own, affiliations).unwrap() else {
                panic!("{own} forms a cluster: {word}");
            };
            assert!(reason.contains(word), "{reason}");
        };
        waits(0, &[(1, new())], "waiting for c:1");
        waits(1, &[(0, new()), (2, new())], "a:1 to bootstrap");
        let elsewhere = Affiliation::Newcomer(Some(promise("X")));
        waits(
            0,
            &[(1, elsewhere), (2, new())],
            "move `raft/` out of the data directory of b:1",
        );
    }

    #[test]
    fn who_finds_a_cluster_waits_to_be_added_and_an_address_has_one_data_directory() {
        let cluster = |leads, member: (u64, &str)| {
            Affiliation::Member(Belonging {
                cluster: "X".to_owned(),
                leads,
                members: BTreeMap::from([(NodeId(member.0), member.1.to_owned())]),
            })
        };
        for found in [cluster(true, (1, "b:1")), cluster(false, (9, "a:1"))] {
            let Decision::Wait(reason) = decided(0, &[(1, found)]).unwrap() else {
                panic!("it forms another cluster");
            };
            assert!(reason.contains("cluster add a:1"), "{reason}");
        }
        let refused = decided(0, &[(1, cluster(true, (9, "a:1")))]).unwrap_err();
        assert!(
            refused.to_string().contains("cluster remove 9"),
            "{refused}"
        );
    }

    #[test]
    fn a_newcomer_promises_once_and_keeps_its_id_and_promise() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("founding");
        let open = || Newcomer::open(&path, "a:1", Some(NodeId(7))).unwrap();
        let newcomer = open();
        let stranger = Promise {
            members: BTreeMap::from([(NodeId(8), "a:1".to_owned())]),
            ..promise("X")
        };
        assert!(newcomer.keep(stranger).unwrap_err().contains("node 7"));
        for _ in 0..2 {
            assert_eq!(newcomer.keep(promise("X")), Ok(()));
        }
        let again = open();
        for newcomer in [newcomer, again] {
            assert!(
                newcomer
                    .keep(promise("Y"))
                    .unwrap_err()
                    .contains("cluster X")
            );
            assert_eq!(*newcomer.promise.borrow(), Some(promise("X")));
        }
    }
}
