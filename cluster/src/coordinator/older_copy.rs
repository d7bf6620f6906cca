//! Whether the log of this member is an older copy of what it once had. A member that has forgotten
//! what it acknowledged could take part in electing a leader without it.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};

use super::link::{MemberCall, MemberLink, ask};
use crate::raft::Member;
use crate::replica::GroupReport;

/// The others are asked at the start, and one that does not answer within this is passed over.
const ANSWERS: Duration = Duration::from_secs(1);

/// Asks the leader how much of the log this member had, and returns the reason to refuse the start
/// if it has less now. `peers` are asked, too: an old log may name former voters, or none.
pub(super) async fn problem(
    member: &Member,
    link: &dyn MemberLink,
    peers: &[String],
) -> Option<String> {
    let status = member.status();
    let own = status.node_id;
    let voters = status.voters.iter().filter(|other| other.id != own);
    let others: BTreeSet<&String> = voters.map(|other| &other.address).chain(peers).collect();
    let timeout = link.timing().scale(ANSWERS);
    let asked = others
        .into_iter()
        .map(|address| ask(link, address, MemberCall::Status, &(), timeout));
    let mut answers: FuturesUnordered<_> = asked.collect();
    while let Some(answer) = answers.next().await {
        let Ok(GroupReport { acknowledged, .. }) = answer else {
            continue;
        };
        let Some(had) = acknowledged.get(&own).copied() else {
            continue;
        };
        let has = status.last_log_index;
        return (has < had).then(|| {
            format!(
                "this data directory is an older copy: its Raft log ends at entry {has}, but \
                 member {own} acknowledged entries up to {had}. Run `framelane cluster remove \
                 {own}` on another coordinator, move `raft/` out of the data directory, restart, \
                 and run `framelane cluster add` with this server's address"
            )
        });
    }
    None
}
