//! Raft's requests as they travel between members. Entries travel as the rows of the log that they become.

use openraft::error::{Fatal, InstallSnapshotError, RaftError};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use serde::{Deserialize, Serialize};

use super::{Raft, RaftLogId, RaftVote, TypeConfig, election, entry};
use crate::codec::{self, CodecError};
use crate::coordinator::{MemberCall, Timing};

/// An [`AppendEntriesRequest`].
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Append {
    vote: RaftVote,
    previous: Option<RaftLogId>,
    rows: Vec<Vec<u8>>,
    committed: Option<RaftLogId>,
}

impl Append {
    pub(super) fn of(request: &AppendEntriesRequest<TypeConfig>) -> Result<Self, CodecError> {
        Ok(Self {
            vote: request.vote,
            previous: request.prev_log_id,
            rows: request
                .entries
                .iter()
                .map(entry::encode)
                .collect::<Result<_, _>>()?,
            committed: request.leader_commit,
        })
    }

    fn request(self) -> Result<AppendEntriesRequest<TypeConfig>, CodecError> {
        let entries = self.rows.iter().map(|row| entry::decode(row));
        Ok(AppendEntriesRequest {
            vote: self.vote,
            prev_log_id: self.previous,
            entries: entries.collect::<Result<_, _>>()?,
            leader_commit: self.committed,
        })
    }
}

/// Why a member did not do what raft asked it to.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Fault {
    /// The snapshot is to be sent from its beginning.
    Snapshot(InstallSnapshotError),
    /// Its core has stopped.
    Stopped(String),
    /// It objects to a pre-vote. Builds without this variant request none.
    HasLeader,
}

pub(super) type Appended = Result<AppendEntriesResponse<u64>, Fault>;
pub(super) type Voted = Result<VoteResponse<u64>, Fault>;
pub(super) type Installed = Result<InstallSnapshotResponse<u64>, Fault>;

fn stopped<E: std::error::Error>(error: &RaftError<u64, E>) -> Fault {
    Fault::Stopped(error.to_string())
}

/// Has `raft` answer a request of another member. `None`: the request is not one for raft.
pub(super) async fn answer(
    raft: &Raft,
    call: MemberCall,
    body: &[u8],
    timing: Timing,
) -> Result<Option<Vec<u8>>, CodecError> {
    let answer = match call {
        MemberCall::Append => {
            let request = codec::decode::<Append>(body)?.request()?;
            let appended: Appended = raft
                .append_entries(request)
                .await
                .map_err(|error| stopped(&error));
            codec::encode(&appended)?
        }
        MemberCall::Vote => {
            let request: VoteRequest<u64> = codec::decode(body)?;
            let is_pre_vote = request == election::pre_vote();
            let objects = is_pre_vote && election::has_leader(raft, timing).await == Ok(true);
            let voted: Voted = if objects {
                Err(Fault::HasLeader)
            } else {
                let voted = election::vote(raft, request, timing).await;
                voted.map_err(|error| stopped(&error))
            };
            codec::encode(&voted)?
        }
        MemberCall::Snapshot => {
            let request: InstallSnapshotRequest<TypeConfig> = codec::decode(body)?;
            // A task outlives a cancelled request. openraft would write the retry of a partly written chunk at the
            // wrong offset.
            let raft = raft.clone();
            let installing = tokio::spawn(async move { raft.install_snapshot(request).await });
            let installed = installing
                .await
                .unwrap_or(Err(RaftError::Fatal(Fatal::Panicked)));
            let installed: Installed = installed.map_err(|error| match error {
                RaftError::APIError(error) => Fault::Snapshot(error),
                fatal @ RaftError::Fatal(_) => stopped(&fatal),
            });
            codec::encode(&installed)?
        }
        _ => return Ok(None),
    };
    Ok(Some(answer))
}
