//! How the members of a group reach one another. The binary carries the requests: this crate knows
//! no network.

use std::fmt::Debug;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::BoxStream;

use super::Timing;
use crate::model::NodeId;

/// What one member asks of another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberCall {
    /// To take entries of the log, or a heartbeat.
    Append,
    /// To vote for it.
    Vote,
    /// To take a part of a snapshot.
    Snapshot,
    /// For its clock and level.
    Facts,
    /// To propose a command, as the leader.
    Propose,
    /// How far the log has come, as the leader.
    Read,
    /// Who it is, and to which cluster it belongs.
    Contact,
    /// To belong to a cluster from now on.
    Promise,
    /// To change who the members are, as the leader.
    Change,
    /// How the group is.
    Status,
    /// For what it applies, as a [`Feed`](crate::replica::Feed).
    Follow,
}

impl MemberCall {
    /// All of them.
    pub const ALL: [Self; 11] = [
        Self::Append,
        Self::Vote,
        Self::Snapshot,
        Self::Facts,
        Self::Propose,
        Self::Read,
        Self::Contact,
        Self::Promise,
        Self::Change,
        Self::Status,
        Self::Follow,
    ];

    /// Its name in a URL.
    pub fn name(self) -> &'static str {
        match self {
            Self::Append => "append",
            Self::Vote => "vote",
            Self::Snapshot => "snapshot",
            Self::Facts => "facts",
            Self::Propose => "propose",
            Self::Read => "read",
            Self::Contact => "contact",
            Self::Promise => "promise",
            Self::Change => "change",
            Self::Status => "status",
            Self::Follow => "follow",
        }
    }

    /// Whether replicas call it, too. The others are for members alone.
    pub fn is_for_replicas(self) -> bool {
        match self {
            Self::Propose | Self::Read | Self::Change | Self::Status | Self::Follow => true,
            Self::Append
            | Self::Vote
            | Self::Snapshot
            | Self::Facts
            | Self::Contact
            | Self::Promise => false,
        }
    }
}

/// Why a request to another member has no answer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    /// The other side has not carried it out and will not.
    #[error("{0}")]
    NotSent(String),
    /// The other side may have carried it out.
    #[error("{0}")]
    Unknown(String),
}

/// Whom a request is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Recipient<'a> {
    /// Where it is.
    pub address: &'a str,
    /// The member that must be there; `None`: any. Addresses are given to other machines: a member that
    /// answered for another one would count twice in a majority.
    pub node: Option<NodeId>,
}

impl<'a> From<&'a str> for Recipient<'a> {
    fn from(address: &'a str) -> Self {
        Self {
            address,
            node: None,
        }
    }
}

impl<'a> From<&'a String> for Recipient<'a> {
    fn from(address: &'a String) -> Self {
        address.as_str().into()
    }
}

/// Carries requests to the [`MemberService`](super::MemberService) of other members.
pub trait MemberLink: Debug + Send + Sync + 'static {
    /// This process belongs to the cluster with this id: from now on requests from and to processes of
    /// others must be refused. Fails if it belongs to another one.
    fn join(&self, cluster: &str) -> Result<(), String>;

    /// The timing that suits the latency of this link.
    fn timing(&self) -> Timing;

    /// Sends `body` to a member, and gives its answer. `limit` covers all of it.
    fn call(
        &self,
        to: Recipient<'_>,
        call: MemberCall,
        body: Vec<u8>,
        limit: Duration,
    ) -> BoxFuture<'static, Result<Vec<u8>, LinkError>>;

    /// The same for an answer of any length. `limit` covers the time to its beginning.
    fn stream(
        &self,
        address: &str,
        call: MemberCall,
        body: Vec<u8>,
        limit: Duration,
    ) -> BoxFuture<'static, Result<ByteStream, LinkError>>;
}

/// An answer that arrives piece by piece.
pub type ByteStream = BoxStream<'static, std::io::Result<Bytes>>;

/// Calls a member and decodes its answer.
///
/// # Errors
/// [`LinkError::Unknown`] also for an answer that cannot be decoded.
pub(crate) async fn ask<'a, T: serde::de::DeserializeOwned>(
    link: &dyn MemberLink,
    to: impl Into<Recipient<'a>>,
    call: MemberCall,
    request: &(impl serde::Serialize + Sync),
    limit: Duration,
) -> Result<T, LinkError> {
    let body = crate::codec::encode(request);
    let body = body.map_err(|error| LinkError::NotSent(error.to_string()))?;
    let to = to.into();
    let answer = link.call(to, call, body, limit).await?;
    crate::codec::decode(&answer).map_err(|error| {
        LinkError::Unknown(format!(
            "failed to decode the response from {}: {error}",
            to.address
        ))
    })
}
