//! Who stands for election, and when.

use std::time::Duration;

use super::group::{Group, MEMBERS, Running};
use super::tests::{cut_off, end, founded};
use super::world::World;
use super::{in_simulated_time, watch};

fn term(running: &Running) -> u64 {
    running.raft.metrics().borrow().current_term
}

fn followers(leader: &Running) -> Vec<u64> {
    MEMBERS.filter(|id| *id != leader.life.member).collect()
}

async fn assert_leads_for(group: &Group, leader: &Running, seconds: u64, case: &str) {
    let before = term(leader);
    let is_deposed = |group: &Group| {
        let leaders = group.leaders();
        leaders.len() != 1 || leaders[0].life.member != leader.life.member || term(leader) != before
    };
    let was_deposed = watch(group, Duration::from_secs(seconds), is_deposed).await;
    assert!(!was_deposed, "{case}: {:#?}", group.status());
}

async fn restart_at_a_new_address(world: &World, group: &Group, id: u64) {
    group.crash(id);
    tokio::time::sleep(Duration::from_secs(3)).await;
    world.lock().moved.insert(id);
    group.start(id).await;
}

#[test]
fn a_follower_at_a_new_address_deposes_nobody() {
    for seed in 0..10 {
        in_simulated_time(async {
            let (world, group, leader) = founded(seed).await;
            let case = format!("seed {seed}");
            for id in followers(&leader) {
                restart_at_a_new_address(&world, &group, id).await;
                assert_leads_for(&group, &leader, 25, &case).await;
                world.lock().moved.clear();
                assert_leads_for(&group, &leader, 5, &case).await;
            }
            end(&world, &group).await;
        });
    }
}

#[test]
fn a_leader_that_restarts_immediately_resumes_only_if_it_is_reachable() {
    for seed in 0..20 {
        in_simulated_time(async {
            let (world, group, leader) = founded(seed).await;
            let id = leader.life.member;
            let has_moved = seed % 4 != 0;
            group.crash(id);
            world.pause(100..if has_moved { 2_000 } else { 500 }).await;
            if has_moved {
                world.lock().moved.insert(id);
            }
            group.start(id).await;
            watch(&group, Duration::from_secs(8), |_| false).await;
            let next = group.leaders().pop().unwrap();
            assert_eq!(next.life.member != id, has_moved, "seed {seed}");
            assert_leads_for(&group, &next, 20, &format!("seed {seed}")).await;
            end(&world, &group).await;
        });
    }
}

#[test]
fn a_leader_rejects_an_unreachable_candidate_of_a_previous_build() {
    for seed in 0..10 {
        in_simulated_time(async {
            let (world, group, leader) = founded(seed).await;
            let id = followers(&leader)[0];
            world.lock().previous_builds.insert(id);
            restart_at_a_new_address(&world, &group, id).await;
            assert_leads_for(&group, &leader, 25, &format!("seed {seed}")).await;
            assert!(term(&group.running(id).unwrap()) > term(&leader));
            end(&world, &group).await;
        });
    }
}

#[test]
fn a_follower_that_returns_from_a_partition_deposes_nobody() {
    for seed in 0..10 {
        in_simulated_time(async {
            let (world, group, leader) = founded(seed).await;
            let case = format!("seed {seed}");
            let id = followers(&leader)[0];
            if seed % 2 == 0 {
                cut_off(&world, id);
            } else {
                world.lock().cut.insert((leader.life.member, id));
            }
            assert_leads_for(&group, &leader, 10, &case).await;
            world.lock().cut.clear();
            assert_leads_for(&group, &leader, 5, &case).await;
            end(&world, &group).await;
        });
    }
}

#[test]
fn a_follower_stands_after_1600_to_2000_ms_of_silence() {
    // The number of followers of a previous build, and whether the leader still runs.
    for (previous_builds, is_cut_off) in [(0, false), (1, false), (2, false), (0, true)] {
        for seed in 0..10 {
            in_simulated_time(async {
                let (world, group, leader) = founded(seed).await;
                let previous = followers(&leader).into_iter().take(previous_builds);
                world.lock().previous_builds.extend(previous);
                let before = term(&leader);
                if is_cut_off {
                    cut_off(&world, leader.life.member);
                } else {
                    group.crash(leader.life.member);
                }
                let begun = world.elapsed();
                let stands = || {
                    let mut running = MEMBERS.filter_map(|id| group.running(id));
                    running.any(|running| term(&running) > before)
                };
                while !stands() {
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
                // The last heartbeat was up to 225 ms old, and the timer is checked as often.
                let silence = (world.elapsed() - begun).as_millis();
                assert!(
                    (1_350..2_250).contains(&silence),
                    "seed {seed}, {previous_builds}, {is_cut_off}: {silence} ms"
                );
                end(&world, &group).await;
            });
        }
    }
}
