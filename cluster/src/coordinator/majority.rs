//! Rejects a membership change that no majority could commit. Raft uses a new membership as soon as it is appended, so such
//! a change would block every later write, including the one that undoes it.

use std::collections::BTreeMap;

use futures::future::join_all;

use super::{ChangeError, MemberLink, RaftStatus, Recipient};
use crate::model::NodeId;
use crate::replica::member_status;

/// The addresses of voters.
type Voters<'a> = BTreeMap<NodeId, &'a str>;

fn voters(status: &RaftStatus) -> Voters<'_> {
    let voters = status.voters.iter();
    voters.map(|voter| (voter.id, &*voter.address)).collect()
}

/// Checks the removal of `id` by the leader, whose status this is.
pub(super) async fn check_removal(
    link: &dyn MemberLink,
    status: &RaftStatus,
    id: NodeId,
) -> Result<(), ChangeError> {
    let before = voters(status);
    let mut after = before.clone();
    // `Member::remove` names what else is wrong, and a learner has no vote.
    if after.remove(&id).is_none() || after.is_empty() {
        return Ok(());
    }
    let unreachable = unreachable(link, status.node_id, &before).await;
    check(
        &format!("remove member {id}"),
        [&after, &before],
        &unreachable,
    )
}

/// The same for the addition of `id`, which has just responded at `address`.
pub(super) async fn check_addition(
    link: &dyn MemberLink,
    status: &RaftStatus,
    id: NodeId,
    address: &str,
) -> Result<(), ChangeError> {
    let before = voters(status);
    let mut after = before.clone();
    after.remove(&id);
    let unreachable = unreachable(link, status.node_id, &after).await;
    after.insert(id, address);
    check(&format!("add {address}"), [&after, &before], &unreachable)
}

async fn unreachable<'a>(link: &dyn MemberLink, own: NodeId, voters: &Voters<'a>) -> Voters<'a> {
    let others = voters.iter().filter(|(id, _)| **id != own);
    let probes = others.map(|(&id, &address)| async move {
        let node = Some(id);
        let response = member_status(link, Recipient { address, node }).await;
        response.is_err().then_some((id, address))
    });
    join_all(probes).await.into_iter().flatten().collect()
}

/// A change needs a majority of the voters after it, and of those before.
fn check(
    operation: &str,
    memberships: [&Voters<'_>; 2],
    unreachable: &Voters<'_>,
) -> Result<(), ChangeError> {
    for voters in memberships {
        let reachable = voters.keys().filter(|id| !unreachable.contains_key(id));
        let (reachable, all) = (reachable.count(), voters.len());
        if reachable * 2 <= all {
            let lost = unreachable.iter();
            let lost: Vec<_> = lost.map(|(id, at)| format!("{id} at {at}")).collect();
            return Err(ChangeError::Refused(format!(
                "cannot {operation}: only {reachable} of {all} voters would be reachable, which is no \
                 majority. First start or remove the unreachable ones: {}",
                lost.join(", ")
            )));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_needs_both_majorities() {
        let voters = |ids: &[u64]| ids.iter().map(|id| (NodeId(*id), "a:1")).collect();
        type Ids = &'static [u64];
        let cases: [(Ids, Ids, Ids, bool); 6] = [
            (&[1, 2, 3], &[1, 2], &[], true),
            (&[1, 2, 3], &[1, 2], &[3], true),
            (&[1, 2, 3], &[1, 3], &[3], false),
            (&[1, 2, 3], &[1, 2, 3, 4], &[3], true),
            (&[1, 2], &[1, 2, 3], &[2], false),
            (&[1, 2, 3, 4, 5], &[1, 2, 4, 5], &[4, 5], false),
        ];
        for (before, after, lost, is_allowed) in cases {
            let result = check("change", [&voters(after), &voters(before)], &voters(lost));
            assert_eq!(result.is_ok(), is_allowed, "{before:?} {after:?} {lost:?}");
        }
    }
}
