//! Many seeds at once.

use std::io::Write;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::timeout;

use super::checker::Counts;
use super::client::Client;
use super::group::{Group, MEMBERS, Running};
use super::time_rules::{NEAR, check_settled};
use super::world::World;
use super::{in_simulated_time, run, watch};
use crate::command::Command;
use crate::coordinator::ProposeError;

/// Seeds run by default: about two CPU minutes in a test build.
const SEEDS: u64 = 80;

/// Seeds from which every kind of event must have occurred.
const REPRESENTATIVE: u64 = 12;

/// How many failed seeds are named.
const NAMED: usize = 10;

fn variable(name: &str) -> Option<u64> {
    let value = std::env::var(name).ok()?;
    Some(
        value
            .parse()
            .unwrap_or_else(|_| panic!("{name} must be a number")),
    )
}

#[test]
fn nothing_that_was_answered_is_lost_whatever_goes_wrong() {
    let seeds = match variable("SEED") {
        Some(seed) => seed..seed + 1,
        None => {
            // The suite's default seed, 1, starts the range at 0.
            let first = variable("FRAMELANE_SEED").map_or(0, |seed| seed.saturating_sub(1));
            first..first + variable("FRAMELANE_SEEDS").unwrap_or(SEEDS)
        }
    };
    let runs = seeds.end - seeds.start;
    let next = AtomicU64::new(seeds.start);
    let (counts, failed) = (Mutex::new(Counts::default()), Mutex::new(Vec::new()));
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= seeds.end {
                        return;
                    }
                    let run = run(seed);
                    counts.lock().unwrap().add(run.counts);
                    if let Some(violation) = run.violation {
                        failed.lock().unwrap().push((seed, violation));
                    }
                }
            });
        }
    });
    let counts = counts.into_inner().unwrap();
    let mut failed = failed.into_inner().unwrap();
    failed.sort();
    let number = failed.len();
    failed.truncate(NAMED);
    assert!(
        number == 0,
        "{number} seeds fail; SEED=n runs one again: {failed:#?}\n{counts:#?}"
    );
    if runs >= REPRESENTATIVE {
        // A run in which nothing happens proves nothing.
        assert!(counts.installs_beside_builds > runs / 10, "{counts:#?}");
        assert!(counts.answers > runs * 50, "{counts:#?}");
        assert!(counts.erasures > 0, "{counts:#?}");
        assert!(counts.runs_again > runs / 2, "{counts:#?}");
        assert!(counts.settled_clocks > runs / 2, "{counts:#?}");
    }
    let summary = format!("{runs} seeds, {seeds:?}: {counts:#?}\n");
    std::io::stderr().write_all(summary.as_bytes()).unwrap();
}

#[test]
fn a_seed_gives_the_same_run_again() {
    let history = run(3).history;
    assert_eq!(history, run(3).history);
    assert_ne!(history, run(4).history);
}

/// A group in which nothing goes wrong but what the test does, and the member that leads it.
pub(super) async fn founded(seed: u64) -> (World, Group, Running) {
    let world = World::new(seed);
    world.put_all_walls_right();
    world.lock().upgraded_at = Duration::ZERO;
    let group = Group::found(world.clone()).await;
    watch(&group, Duration::from_secs(15), |_| false).await;
    let leader = group.leaders().pop().unwrap();
    (world, group, leader)
}

/// Cuts the ways between one member and the others.
pub(super) fn cut_off(world: &World, id: u64) {
    let others = MEMBERS.filter(|other| *other != id);
    let ways = others.flat_map(|other| [(id, other), (other, id)]);
    world.lock().cut = ways.collect();
}

pub(super) async fn end(world: &World, group: &Group) {
    group.stop().await;
    assert_eq!(world.lock().checker.violation(), None);
}

#[test]
fn a_new_leader_dates_nothing_before_it_has_asked_for_the_time() {
    for seed in 0..10 {
        in_simulated_time(async {
            let (world, group, _) = founded(seed).await;
            MEMBERS.for_each(|id| group.crash(id));
            world.stay_off(30);
            for id in MEMBERS {
                group.start(id).await;
            }
            // As soon as there is a leader, as everybody does who waits for one.
            let stamped = loop {
                let running = MEMBERS.filter_map(|id| group.running(id));
                let stamp = |running: Running| running.proposer.stamp(Command::ExpireUploads).ok();
                if let Some(stamped) = running.filter_map(stamp).next() {
                    break stamped;
                }
                tokio::time::sleep(Duration::from_millis(1)).await;
            };
            let lead = stamped.at.0.cast_signed() - world.truth().0.cast_signed();
            assert!(lead.abs() < NEAR, "seed {seed}: {lead} ms");
            end(&world, &group).await;
        });
    }
}

#[test]
fn an_entry_that_the_next_leader_removes_has_an_unknown_end() {
    in_simulated_time(async {
        let (world, group, former) = founded(1).await;
        let id = former.life.member;
        cut_off(&world, id);
        tokio::time::sleep(Duration::from_secs(1)).await;
        let begun = world.elapsed();
        let stamped = former.proposer.stamp(Command::ExpireUploads).unwrap();
        let proposal = tokio::spawn(async move { former.member.propose(stamped).await });
        let has_successor = |group: &Group| {
            let mut leaders = group.leaders().into_iter();
            leaders.any(|leader| leader.life.member != id)
        };
        assert!(watch(&group, Duration::from_secs(5), has_successor).await);
        world.lock().cut.clear();
        assert_eq!(proposal.await.unwrap(), Err(ProposeError::Unknown));
        // That it took too long would be unknown, too.
        assert!(world.elapsed() - begun < Duration::from_millis(2_900));
        end(&world, &group).await;
    });
}

/// A send to the follower fails, and the leader may remove the entries that it lacks. That takes a
/// while, and a snapshot is to be sent next. Meanwhile the follower answers with a higher vote.
#[test]
fn a_follower_with_a_higher_vote_does_not_end_the_process_of_its_leader() {
    for seed in 0..20 {
        in_simulated_time(async {
            let (world, group, leader) = founded(seed).await;
            let id = leader.life.member;
            let follower = MEMBERS.clone().find(|other| *other != id).unwrap();
            world.lock().slow_purges = Some(id);
            cut_off(&world, follower);
            // It stands for election without a pre-vote.
            world.lock().previous_builds.insert(follower);
            watch(&group, Duration::from_secs(3), |_| false).await;
            // Each commit has the leader send it something.
            let proposer = Arc::clone(&leader.proposer);
            let commits = tokio::spawn(async move {
                while proposer.propose(Command::ExpireUploads).await.is_ok() {
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
            });
            tokio::time::sleep(Duration::from_millis(400)).await;
            let covered = || leader.raft.metrics().borrow().snapshot;
            let before = covered();
            let snapshot = async {
                while covered() == before {
                    group.snapshot(id).await;
                    tokio::time::sleep(Duration::from_millis(1)).await;
                }
            };
            timeout(Duration::from_secs(60), snapshot).await.unwrap();
            world.lock().cut.clear();
            watch(&group, Duration::from_secs(5), |_| false).await;
            commits.abort();
            assert_eq!(world.lock().checker.violation(), None, "seed {seed}");
            end(&world, &group).await;
        });
    }
}

#[test]
fn a_read_goes_on_after_lost_heartbeats() {
    in_simulated_time(async {
        let (world, group, leader) = founded(1).await;
        cut_off(&world, leader.life.member);
        let read = tokio::spawn(async move { leader.barrier.pass().await });
        tokio::time::sleep(Duration::from_millis(300)).await;
        world.lock().cut.clear();
        assert_eq!(read.await.unwrap(), Ok(()));
        end(&world, &group).await;
    });
}

#[test]
fn after_a_wrong_majority_log_time_is_right_again_as_fast_as_half_rate_allows() {
    const AHEAD: i64 = 600_000;
    in_simulated_time(async {
        let (world, group, _) = founded(1).await;
        let mut client = Client::new(group.clone(), 1);
        let wait = async |seconds| watch(&group, Duration::from_secs(seconds), |_| false).await;
        assert!(client.propose().await.unwrap().lead().abs() < NEAR);
        world.lock().wall_offsets.extend([(1, AHEAD), (2, AHEAD)]);
        wait(15).await;
        assert!((client.propose().await.unwrap().lead() - AHEAD).abs() < NEAR);
        world.put_walls_right();
        wait(15).await;
        let mut last = client.propose().await.unwrap();
        for _ in 0..20 {
            wait(60).await;
            let next = client.propose().await.unwrap();
            assert_eq!(next.leader, last.leader, "nothing went wrong");
            check_settled(&last, &next, false).unwrap();
            last = next;
        }
        assert!(last.lead().abs() < NEAR, "{last:?}");
        end(&world, &group).await;
    });
}
