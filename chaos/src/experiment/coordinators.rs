//! The coordinator that leads is taken away: another one must take over, and know all that was
//! acknowledged.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use futures::future::{join, try_join_all};
use rand::RngExt as _;
use rand::rngs::StdRng;
use rustix::process::Signal;
use tokio::sync::Notify;
use tokio::time::timeout;

use super::busy_cluster::BusyCluster;
use super::kind::{Effect, UNTIL_ACCEPTED};
use super::load::{Load, RENDER_LIMIT, Work};
use super::processes::ensure_no_attempt_failed;
use crate::cluster::raft;
use crate::timestamp::{clocks, unix_millis};

/// How long a leader is suspended: longer than its successor needs.
const SUSPENDED: Duration = Duration::from_secs(10);
/// One that wakes up may try to undo what its successor did for this long.
const AWAKE: Duration = Duration::from_secs(2);
/// The longest that a leader on a full disk leads.
const LIMIT: Duration = Duration::from_secs(60);
/// How long the time is watched after a switch: the leader looks at the clocks of all coordinators every ten seconds.
const WATCHED: Duration = Duration::from_secs(13);
/// Milliseconds that a time may be ahead.
const AHEAD: i64 = 3_000;
/// Milliseconds that a time may be behind: at each election it goes on from where it was last, until the clocks of
/// a majority agree.
const BEHIND: i64 = 30_000;
/// Elections until a certain coordinator leads: either of two may win.
const ELECTIONS: usize = 12;
/// Submits under one key.
const CLIENTS: usize = 100;

/// Kills it at any moment.
pub(super) async fn killed(busy: &mut BusyCluster, random: &mut StdRng) -> Result<Effect> {
    tokio::time::sleep(Duration::from_millis(random.random_range(500..4_000))).await;
    let lost = busy.leader().await?;
    busy.coordinators[lost].kill().await?;
    let accepted = until_accepted(&busy.load).await?;
    start_again(busy, lost).await?;
    Ok(Effect::Done([(UNTIL_ACCEPTED, accepted)].into()))
}

/// Suspends it, so that it wakes up beside its successor.
pub(super) async fn suspended(busy: &mut BusyCluster) -> Result<Effect> {
    tokio::time::sleep(Duration::from_secs(2)).await;
    let leader = busy.leader().await?;
    let before = raft(&busy.load.admin()).await?["term"].clone();
    let process = busy.coordinators[leader].process()?;
    process.signal(Signal::STOP)?;
    let begun = Instant::now();
    let accepted = until_accepted(&busy.load).await;
    tokio::time::sleep(SUSPENDED.saturating_sub(begun.elapsed())).await;
    let term = raft(&busy.load.admin()).await?["term"].clone();
    process.signal(Signal::CONT)?;
    let accepted = accepted?;
    tokio::time::sleep(AWAKE).await;
    ensure_no_attempt_failed(busy).await?;
    Ok(if term == before {
        Effect::NotRun("it went on leading".to_owned())
    } else {
        Effect::Done([(UNTIL_ACCEPTED, accepted)].into())
    })
}

/// Kills it while many clients submit under one key, at the latest once the first of them is answered.
pub(super) async fn one_key(busy: &mut BusyCluster, random: &mut StdRng) -> Result<Effect> {
    let key = format!("shared-{:016x}", random.random::<u64>());
    let life = Duration::from_millis(random.random_range(0..100));
    let lost = busy.leader().await?;
    let (load, work) = (Arc::clone(&busy.load), Work::tiny());
    let workspace = &load.workspaces()[0];
    let answered = Notify::new();
    let clients = (0..CLIENTS).map(|_| async {
        // The checkers hold that all have the same render.
        load.accept_under(&key, workspace, &work).await?;
        answered.notify_one();
        anyhow::Ok(Instant::now())
    });
    let kill = async {
        // Whichever comes first.
        let _ = timeout(life, answered.notified()).await;
        busy.coordinators[lost].kill().await?;
        let killed = Instant::now();
        anyhow::Ok((killed, until_accepted(&load).await?))
    };
    let (accepted, killed) = join(try_join_all(clients), kill).await;
    let (killed, next) = killed?;
    let is_late = accepted?.into_iter().max() < Some(killed);
    start_again(busy, lost).await?;
    Ok(if is_late {
        Effect::NotRun("all were answered before".to_owned())
    } else {
        Effect::Done([(UNTIL_ACCEPTED, next)].into())
    })
}

/// Fills its disk until another one leads, and has accepted a render.
pub(super) async fn disk_filled(busy: &mut BusyCluster) -> Result<Effect> {
    let full = busy.leader().await?;
    let begun = Instant::now();
    let file = busy.facilities.small_disks[full].fill()?;
    let accepted = async {
        while busy.leader().await? == full {
            ensure!(begun.elapsed() < LIMIT, "it leads on a full disk");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        until_accepted(&busy.load).await?;
        anyhow::Ok(begun.elapsed())
    };
    let accepted = accepted.await;
    std::fs::remove_file(file)?;
    Ok(Effect::Done([(UNTIL_ACCEPTED, accepted?)].into()))
}

async fn until_accepted(load: &Load) -> Result<Duration> {
    let begun = Instant::now();
    load.accept(&Work::tiny()).await?;
    Ok(begun.elapsed())
}

async fn start_again(busy: &mut BusyCluster, lost: usize) -> Result<()> {
    let lost = &mut busy.coordinators[lost];
    let started = lost.start_again().await;
    started.with_context(|| lost.log_tail())
}

/// Switches the wall clock of a coordinator, the leader in every other run, and then starts it with a wrong one.
pub(super) async fn clock_switched(busy: &mut BusyCluster, number: usize) -> Result<Effect> {
    let leader = busy.leader().await?;
    let wrong = (leader + number % 2) % busy.coordinators.len();
    let maps = format!("/proc/{}/maps", busy.coordinators[wrong].process()?.pid);
    if !std::fs::read_to_string(maps)?.contains("libfaketime") {
        return Ok(Effect::NotRun("the clock cannot be switched".to_owned()));
    }
    for by in ["+1h", "-1h", "+25h", "+400d"] {
        busy.facilities.clocks[wrong].set(by)?;
        time_is_right(busy).await.context(by)?;
    }
    for by in ["-1h", "+400d"] {
        busy.facilities.clocks[wrong].set(by)?;
        start_until_it_leads(busy, wrong).await?;
        time_is_right(busy).await.context(by)?;
    }
    busy.facilities.clocks[wrong].set("+0")?;
    Ok(Effect::Done([].into()))
}

/// Starts a coordinator again, and kills whoever leads then, until it leads itself. At each start it draws how long
/// it waits before it stands for election.
async fn start_until_it_leads(busy: &mut BusyCluster, number: usize) -> Result<()> {
    for _ in 0..ELECTIONS {
        busy.coordinators[number].kill().await?;
        start_again(busy, number).await?;
        let leader = busy.leader().await?;
        if leader != number {
            busy.coordinators[leader].kill().await?;
            until_accepted(&busy.load).await?;
            start_again(busy, leader).await?;
        }
        if busy.leader().await? == number {
            return Ok(());
        }
    }
    bail!("another coordinator leads after {ELECTIONS} elections")
}

/// Has renders made for a while, and compares their times with the true one.
async fn time_is_right(busy: &BusyCluster) -> Result<()> {
    let begun = Instant::now();
    while begun.elapsed() < WATCHED {
        let before = clocks()?.0;
        let accepted = busy.load.accept(&Work::tiny()).await?;
        let after = clocks()?.0;
        let render = accepted.client.ended(&accepted.id, RENDER_LIMIT).await?;
        let created = render["created_at"].as_str().and_then(unix_millis);
        let created = created.context("no time")?;
        ensure!(
            (before - BEHIND..after + AHEAD).contains(&created),
            "a render that was submitted between {before} and {after} was created at {created}"
        );
    }
    Ok(())
}
