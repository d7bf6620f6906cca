//! Several coordinators of one process, linked by a function call.

use std::time::Duration;

use futures::future::join_all;
use tokio::time::timeout;

use super::*;
use crate::coordinator::forming;
use crate::coordinator::test_link::{TestLink, clock_tolerance};

/// Everything here takes a few seconds at most.
const LIMIT: Duration = Duration::from_secs(60);

const ADDRESSES: [&str; 3] = ["a:1", "b:1", "c:1"];

async fn formed(link: &TestLink, places: &[tempfile::TempDir]) -> Vec<Coordinator> {
    let opened = ADDRESSES.iter().zip(places).rev().enumerate();
    let opened = opened.map(|(order, (address, place))| async move {
        tokio::time::sleep(Duration::from_millis(300 * order as u64)).await;
        link.open(place.path(), address, &ADDRESSES).await.unwrap()
    });
    let mut opened = timeout(LIMIT, join_all(opened)).await.unwrap();
    opened.reverse();
    opened
}

fn places() -> [tempfile::TempDir; 3] {
    std::array::from_fn(|_| tempfile::tempdir().unwrap())
}

async fn leading(members: &[Coordinator]) -> usize {
    let leads = |member: &Coordinator| *member.leadership().borrow() != Leadership::Other;
    until(|| members.iter().any(leads)).await;
    members.iter().position(leads).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_form_one_cluster_and_lose_nothing_with_their_leader() {
    let (link, places) = (TestLink::default(), places());
    let mut members = formed(&link, &places).await;
    let clusters: Vec<_> = members.iter().map(|it| &it.identity().cluster_id).collect();
    assert!(clusters.iter().all(|id| *id == clusters[0]), "{clusters:?}");

    // Whoever is asked: what it has answered is seen by all.
    let first = leading(&members).await;
    for (job, member) in (1..).zip(&members) {
        assert_eq!(
            member.propose(submit(job)).await,
            Ok(Outcome::Submitted(JobId(job)))
        );
        for member in &members {
            assert!(member.read().await.unwrap().jobs.contains_key(&JobId(job)));
        }
    }
    for member in &members {
        let (now, _) = member.times();
        let apart = now
            .millis_since(SystemClock.wall())
            .max(SystemClock.wall().millis_since(now));
        assert!(apart < clock_tolerance(), "{apart} ms off");
    }

    let lost = members.remove(first);
    lost.shutdown().await;
    let begun = tokio::time::Instant::now();
    let next = loop {
        match members[0].propose(submit(9)).await {
            Err(ProposeError::NoLeader) => assert!(begun.elapsed() < LIMIT),
            outcome => break outcome,
        }
    };
    assert_eq!(next, Ok(Outcome::Submitted(JobId(9))));

    let place = places[first].path();
    let back = link
        .open(place, ADDRESSES[first], &ADDRESSES)
        .await
        .unwrap();
    assert_eq!(back.identity().node_id, lost.identity().node_id);
    until(|| back.raft_status().leader_id.is_some()).await;
    assert!(back.read().await.unwrap().jobs.contains_key(&JobId(9)));
    members.push(back);
    join_all(members.iter().map(Coordinator::shutdown)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_whose_disk_is_full_makes_room_for_one_that_has_space() {
    let (link, places) = (TestLink::default(), places());
    let members = formed(&link, &places).await;
    // Four rounds, so that one member's disk fills a second time.
    for job in 1..=4 {
        let full = leading(&members).await;
        members[full].pretend_full_disk(true);
        let accepted = async {
            loop {
                match members[full].propose(submit(job)).await {
                    Err(ProposeError::DiskFull | ProposeError::NoLeader) => {
                        tokio::time::sleep(Duration::from_millis(20)).await;
                    }
                    outcome => return outcome,
                }
            }
        };
        let outcome = timeout(LIMIT, accepted).await.unwrap();
        assert_eq!(outcome, Ok(Outcome::Submitted(JobId(job))));
        assert_ne!(leading(&members).await, full);
        members[full].pretend_full_disk(false);
    }

    // With no space anywhere one of them leads all the same: work can be ended.
    members.iter().for_each(|it| it.pretend_full_disk(true));
    tokio::time::sleep(Duration::from_secs(16)).await;
    let cancel = Command::CancelJob {
        job: JobId(1),
        workspace: "w".to_owned(),
    };
    let cancelled = async { while members[0].propose(cancel.clone()).await.is_err() {} };
    timeout(LIMIT, cancelled).await.unwrap();
    let refused = members[0].propose(submit(5)).await;
    assert_eq!(refused, Err(ProposeError::DiskFull));
    join_all(members.iter().map(Coordinator::shutdown)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_of_one_grows_to_three_and_shrinks() {
    let (link, places) = (TestLink::default(), places());
    // It was alone, and known by another address.
    let alone = Coordinator::open(options(places[0].path())).await.unwrap();
    alone.propose(submit(1)).await.unwrap();
    alone.shutdown().await;
    let first = link
        .open(places[0].path(), ADDRESSES[0], &[])
        .await
        .unwrap();
    let refused = first.add_member("nowhere:1").await.unwrap_err();
    assert!(refused.to_string().contains("nowhere:1"), "{refused}");

    let mut members = vec![first];
    for (place, address) in places.iter().zip(ADDRESSES).skip(1) {
        let joining = tokio::spawn({
            let (link, place) = (link.clone(), place.path().to_owned());
            async move { link.open(&place, address, &ADDRESSES).await.unwrap() }
        });
        let added = async {
            // It may not have started to listen.
            while members[0].add_member(address).await.is_err() {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        timeout(LIMIT, added).await.unwrap();
        members.push(joining.await.unwrap());
    }
    for member in &members {
        assert!(member.read().await.unwrap().jobs.contains_key(&JobId(1)));
        // The status trails the applied state.
        until(|| member.raft_status().voters.len() == 3).await;
    }
    let again = members[1].add_member(ADDRESSES[2]).await.unwrap_err();
    assert!(again.to_string().contains("already"), "{again}");

    // One that promises and does not get the log gets no vote: the others need nobody new.
    let place = tempfile::tempdir().unwrap();
    let (path, lost) = (place.path().to_owned(), "d:1");
    let joining = tokio::spawn({
        let link = link.clone();
        async move { link.open(&path, lost, &ADDRESSES).await.map(drop) }
    });
    let listening = async {
        let contact = || ask::<forming::Contacted>(&link, lost, MemberCall::Contact, &(), LIMIT);
        while contact().await.is_err() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(LIMIT, listening).await.unwrap();
    link.withhold_log(lost);
    let problem = members[0].add_member(lost).await.unwrap_err();
    assert!(
        problem.to_string().contains("remains a learner"),
        "{problem}"
    );
    joining.await.unwrap().unwrap();
    let status = members[0].raft_status();
    assert_eq!((status.voters.len(), status.learners.len()), (3, 1));
    members[0]
        .remove_member(status.learners[0].id)
        .await
        .unwrap();

    // The one that is removed notices, and its data directory is of no use to others.
    let gone = members.pop().unwrap();
    members[1]
        .remove_member(gone.identity().node_id)
        .await
        .unwrap();
    let reason = timeout(LIMIT, gone.failed()).await.unwrap();
    assert!(reason.contains("was removed"), "{reason}");
    members[0].propose(submit(2)).await.unwrap();
    join_all(members.iter().chain([&gone]).map(Coordinator::shutdown)).await;
    let refused = Coordinator::open(options(places[0].path()))
        .await
        .unwrap_err();
    assert!(
        refused.to_string().contains("belongs to multi-member"),
        "{refused}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_whose_data_is_gone_is_not_taken_for_the_former_one() {
    let (link, places) = (TestLink::default(), places());
    let members = formed(&link, &places).await;
    let first = leading(&members).await;
    let lost = (first + 1) % 3;
    let raft = places[lost].path().join("raft");
    let noted = || forming::read(&raft.join("founding"));
    until(|| matches!(noted(), Ok(Some(kept)) if kept.has_log)).await;
    members[lost].shutdown().await;

    // Its log alone.
    std::fs::rename(raft.join("log.redb"), places[lost].path().join("log.redb")).unwrap();
    let open = || link.open(places[lost].path(), ADDRESSES[lost], &ADDRESSES);
    let refused = open().await.unwrap_err().to_string();
    assert!(refused.contains("log of this member"), "{refused}");

    // All of it.
    std::fs::remove_dir_all(&raft).unwrap();
    let refused = timeout(LIMIT, open())
        .await
        .unwrap()
        .unwrap_err()
        .to_string();
    assert!(refused.contains("cluster remove"), "{refused}");
    for (number, member) in members.iter().enumerate() {
        if number != lost {
            member.shutdown().await;
        }
    }
}

#[tokio::test]
async fn a_cluster_of_one_peer_has_the_time_of_its_clock() {
    let (link, place) = (TestLink::default(), tempfile::tempdir().unwrap());
    let member = link.open(place.path(), "a:1", &["a:1"]).await.unwrap();
    leading(std::slice::from_ref(&member)).await;
    member.propose(submit(1)).await.unwrap();
    let submitted = member.state().jobs[&JobId(1)].submitted_at;
    assert!(SystemClock.wall().millis_since(submitted) < 60_000);
    member.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_older_copy_of_a_members_data_is_refused() {
    let (link, places) = (TestLink::default(), places());
    let (address, place) = (ADDRESSES[2], places[2].path());
    // The first copy has an empty log, which names no voters. The second one has entries.
    link.withhold_log(address);
    let mut members = formed(&link, &places).await;
    let mut member = members.pop().unwrap();
    leading(&members).await;
    let open = |path| link.open(path, address, &ADDRESSES);
    let copies = [(); 2].map(|()| tempfile::tempdir().unwrap());
    for (job, copy) in (1..).zip(&copies) {
        member.shutdown().await;
        link.resume_log();
        let mut copying = Process::new("cp");
        copying.arg("-a").arg(place.join("raft")).arg(copy.path());
        assert!(copying.status().unwrap().success());

        member = open(place).await.unwrap();
        let leader = &members[leading(&members).await];
        leader.propose(submit(job)).await.unwrap();
        let (id, last) = (
            member.identity().node_id,
            leader.read().await.unwrap().applied,
        );
        until(|| leader.inner.group.member.acknowledged().get(&id) >= Some(&last)).await;
    }
    member.shutdown().await;
    for copy in &copies {
        let refused = open(copy.path()).await.map(drop).unwrap_err().to_string();
        assert!(refused.contains("older copy"), "{refused}");
    }
    members.push(open(place).await.unwrap());
    join_all(members.iter().map(Coordinator::shutdown)).await;
}

/// A machine that was given the address of another member would count twice in a majority.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_answers_for_no_other_one() {
    let (link, places) = (TestLink::default(), places());
    let members = formed(&link, &places).await;
    let [own, other] = [0, 1].map(|at| members[at].identity().node_id);
    for (node, is_answered) in [(Some(own), true), (None, true), (Some(other), false)] {
        let to = Recipient {
            address: ADDRESSES[0],
            node,
        };
        let answer: Result<Voter, LinkError> = ask(&link, to, MemberCall::Facts, &(), LIMIT).await;
        assert_eq!(answer.is_ok(), is_answered, "{node:?}: {answer:?}");
        assert!(is_answered || matches!(answer, Err(LinkError::NotSent(_))));
    }
    for member in members {
        member.shutdown().await;
    }
}

#[tokio::test]
async fn what_only_a_leader_decides_is_taken_from_nobody_else() {
    let (link, place) = (TestLink::default(), tempfile::tempdir().unwrap());
    let member = link.open(place.path(), "a:1", &[]).await.unwrap();
    let raise = Command::RaiseLevel(Level(Level::NEWEST.0 + 1));
    let refused = propose_at(&link, "a:1", &raise).await;
    assert_eq!(refused, Err(ProposeError::NoLeader));
    let Leadership::Leader { term } = *member.leadership().borrow() else {
        panic!("it is alone");
    };
    let late = member.propose_in(term - 1, submit(1)).await;
    assert_eq!(late, Err(ProposeError::NoLeader));
    assert!(member.state().jobs.is_empty());
    let now = member.propose_in(term, submit(1)).await;
    assert_eq!(now, Ok(Outcome::Submitted(JobId(1))));
    member.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_longer_heartbeat_tolerates_a_slow_link() {
    // At the default timing, both appends and a follower's reads time out on this link.
    let latency = Duration::from_millis(300);
    let link = TestLink::with_latency(latency, Timing::new(latency * 3));
    let places = places();
    let members = formed(&link, &places).await;
    let clients = (1..).zip(&members).map(|(job, member)| async move {
        while member.read().await.is_err() {}
        let outcome = member.propose(submit(job)).await;
        assert_eq!(outcome, Ok(Outcome::Submitted(JobId(job))));
    });
    timeout(LIMIT * 2, join_all(clients)).await.unwrap();
    join_all(members.iter().map(Coordinator::shutdown)).await;
}
