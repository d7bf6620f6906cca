//! One coordinator on a directory of its own: proposing, reading, stopping, being killed.

mod members;

use std::io::{BufRead, BufReader};
use std::process::{Command as Process, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::timeout;

use super::test_link::submit;
use super::*;
use crate::model::{JobId, JobStatus, Level};

fn options(directory: &Path) -> Options {
    Options {
        data_dir: directory.to_path_buf(),
        advertise: "127.0.0.1:7900".to_owned(),
        node_id: None,
        clock: Arc::new(SystemClock),
        accept_clock: false,
        log_reserve: 1 << 20,
        others: None,
    }
}

/// The parts of two states that a restart must not change: it adds entries of raft's own.
fn content(state: &State) -> State {
    State {
        applied: LogIndex(0),
        now: LogTime(0),
        ran: RanTime(0),
        ..state.clone()
    }
}

#[tokio::test]
async fn what_was_accepted_is_there_after_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let first = Coordinator::open(options(directory.path())).await.unwrap();
    for job in 1..=20 {
        let outcome = first.propose(submit(job)).await;
        assert_eq!(outcome, Ok(Outcome::Submitted(JobId(job))));
    }
    let cancel = Command::CancelJob {
        job: JobId(7),
        workspace: "w".to_owned(),
    };
    assert_eq!(first.propose(cancel).await, Ok(Outcome::Accepted));
    let before = first.read().await.unwrap();
    first.shutdown().await;
    assert_eq!(first.propose(submit(99)).await, Err(ProposeError::Stopped));

    let second = Coordinator::open(options(directory.path())).await.unwrap();
    assert_eq!(content(&second.state()), content(&before));
    assert_eq!(second.state().jobs[&JobId(7)].status, JobStatus::Cancelled);
    assert_eq!(second.identity().node_id, first.identity().node_id);
    assert_eq!(second.identity().cluster_id, first.identity().cluster_id);
    assert_ne!(second.identity().incarnation, first.identity().incarnation);
    second.shutdown().await;
}

#[tokio::test]
async fn a_restart_from_a_snapshot_is_the_same_as_one_from_the_log() {
    let directory = tempfile::tempdir().unwrap();
    let first = Coordinator::open(options(directory.path())).await.unwrap();
    for job in 1..=5 {
        first.propose(submit(job)).await.unwrap();
    }
    first.inner.group.member.snapshot().await.unwrap();
    first.propose(submit(6)).await.unwrap();
    let before = first.state();
    first.shutdown().await;
    let second = Coordinator::open(options(directory.path())).await.unwrap();
    assert_eq!(content(&second.state()), content(&before));
    second.shutdown().await;
}

#[tokio::test]
async fn the_founder_leads_and_says_so() {
    let directory = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::open(options(directory.path())).await.unwrap();
    assert!(matches!(
        *coordinator.leadership().borrow(),
        Leadership::Leader { .. }
    ));
    let status = coordinator.raft_status();
    assert_eq!(status.state, RaftRole::Leader);
    assert_eq!(status.leader_id, Some(coordinator.identity().node_id));
    assert_eq!(status.voters.len(), 1);
    assert_eq!(status.voters[0].address, "127.0.0.1:7900");
    assert!(status.voters[0].reachable);

    let mut applied = coordinator.applied();
    let seen = *applied.borrow_and_update();
    coordinator.propose(submit(1)).await.unwrap();
    applied.changed().await.unwrap();
    assert!(*applied.borrow() > seen);
    coordinator.shutdown().await;
    assert_eq!(*coordinator.leadership().borrow(), Leadership::Other);
}

#[tokio::test]
async fn reads_that_wait_together_all_see_what_was_committed_before_them() {
    let directory = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::open(options(directory.path())).await.unwrap();
    for job in 1..=4 {
        coordinator.propose(submit(job)).await.unwrap();
        let reads = futures::future::join_all((0..50).map(|_| coordinator.read())).await;
        for read in reads {
            assert!(read.unwrap().jobs.contains_key(&JobId(job)));
        }
    }
    coordinator.shutdown().await;
    assert_eq!(coordinator.read().await.unwrap_err(), ReadError::Stopped);
}

#[tokio::test]
async fn a_directory_in_use_is_refused_with_a_clear_error() {
    let directory = tempfile::tempdir().unwrap();
    let first = Coordinator::open(options(directory.path())).await.unwrap();
    let error = Coordinator::open(options(directory.path()))
        .await
        .unwrap_err();
    assert!(matches!(error, Error::InUse { .. }), "{error}");
    first.shutdown().await;
}

#[tokio::test]
async fn another_nodes_directory_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let first = Coordinator::open(options(directory.path())).await.unwrap();
    first.shutdown().await;
    let mut other = options(directory.path());
    other.node_id = Some(NodeId(first.identity().node_id.0 + 1));
    let error = Coordinator::open(other).await.unwrap_err();
    assert!(matches!(error, Error::Identity { .. }), "{error}");
}

#[tokio::test]
async fn an_orderly_stop_is_not_a_failure() {
    let directory = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::open(options(directory.path())).await.unwrap();
    let failed = tokio::spawn({
        let coordinator = coordinator.clone();
        async move { coordinator.failed().await }
    });
    coordinator.shutdown().await;
    let wait = timeout(Duration::from_millis(100), failed).await;
    assert!(wait.is_err(), "failed() returned after a stop");
}

#[tokio::test]
async fn a_disk_that_fails_stops_the_member_and_says_why() {
    let directory = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::open(options(directory.path())).await.unwrap();
    coordinator.propose(submit(1)).await.unwrap();
    coordinator.inner.group.member.break_disk();
    assert_eq!(
        coordinator.propose(submit(2)).await,
        Err(ProposeError::Unknown)
    );
    let reason = timeout(Duration::from_secs(30), coordinator.failed())
        .await
        .unwrap();
    assert!(reason.contains("the disk is broken"), "{reason}");
    assert_eq!(
        coordinator.propose(submit(3)).await,
        Err(ProposeError::Stopped)
    );
    assert_eq!(*coordinator.leadership().borrow(), Leadership::Other);
    coordinator.shutdown().await;

    let again = Coordinator::open(options(directory.path())).await.unwrap();
    assert!(again.state().jobs.contains_key(&JobId(1)));
    again.shutdown().await;
}

#[tokio::test]
async fn a_new_cluster_is_of_the_newest_level() {
    let directory = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::open(options(directory.path())).await.unwrap();
    assert_eq!(coordinator.state().level, Level::NEWEST);
    let (now, ran) = coordinator.times();
    assert!(now >= coordinator.state().now && ran >= coordinator.state().ran);
    coordinator.shutdown().await;
}

/// A machine whose clocks the test sets.
#[derive(Debug, Default)]
struct Machine {
    wall: AtomicU64,
    boot: AtomicU64,
}

impl MachineClock for Machine {
    fn wall(&self) -> LogTime {
        LogTime(self.wall.load(Ordering::Relaxed))
    }

    fn boot(&self) -> Duration {
        Duration::from_millis(self.boot.load(Ordering::Relaxed))
    }
}

#[tokio::test]
async fn an_accepted_wall_clock_stays_accepted_until_log_time_agrees_with_it() {
    const MINUTE: u64 = 60_000;
    let directory = tempfile::tempdir().unwrap();
    let machine = Arc::new(Machine::default());
    let start = async |wall: u64, accept_clock| {
        machine.wall.store(wall * MINUTE, Ordering::Relaxed);
        let options = Options {
            clock: Arc::clone(&machine) as Arc<dyn MachineClock>,
            accept_clock,
            ..options(directory.path())
        };
        let coordinator = Coordinator::open(options).await.unwrap();
        // It runs for ten minutes.
        machine.boot.fetch_add(10 * MINUTE, Ordering::Relaxed);
        coordinator.propose(Command::ExpireUploads).await.unwrap();
        let noted = coordinator.clock_note().is_some();
        let now = coordinator.state().now.0 / MINUTE;
        coordinator.shutdown().await;
        (now, noted)
    };
    assert_eq!(start(10_000, false).await, (10_010, false));
    // The wall clock was wrong by an hour, and is put right.
    assert_eq!(start(9_950, false).await, (10_020, true));
    assert_eq!(start(9_960, true).await, (10_025, false));
    assert_eq!(
        start(9_970, false).await,
        (10_030, false),
        "half rate still"
    );
    assert_eq!(start(9_900, false).await, (10_040, true), "another clock");
    assert_eq!(start(10_060, false).await, (10_070, false));
    assert_eq!(start(9_980, false).await, (10_080, true), "it is over");
}

#[tokio::test]
async fn the_lag_of_a_paused_machine_is_noted_and_skipped_at_the_next_start() {
    const DAY: u64 = 86_400_000;
    let directory = tempfile::tempdir().unwrap();
    let machine = Arc::new(Machine::default());
    let open = async || {
        let options = Options {
            clock: Arc::clone(&machine) as Arc<dyn MachineClock>,
            ..options(directory.path())
        };
        Coordinator::open(options).await.unwrap()
    };
    let doubted = directory.path().join("raft/clock-doubted");
    machine.wall.store(DAY, Ordering::Relaxed);
    let coordinator = open().await;
    // A wall clock that is wrong for a while leaves no trace.
    for (day, lags) in [(5, true), (1, false), (30, true)] {
        machine.wall.store(day * DAY, Ordering::Relaxed);
        until(|| doubted.try_exists().unwrap() == lags).await;
        assert_eq!(coordinator.clock_note().is_some(), lags);
    }
    let note = coordinator.clock_note().unwrap().to_string();
    assert!(note.contains("2505600 s ahead of cluster time"), "{note}");
    coordinator.propose(Command::ExpireUploads).await.unwrap();
    assert_eq!(coordinator.state().now, LogTime(DAY));
    coordinator.shutdown().await;

    let restarted = open().await;
    let jump = Coordinator::last_clock_jump(directory.path());
    assert_eq!(jump, Some(LogTime(DAY)..LogTime(30 * DAY)));
    assert_eq!(restarted.clock_note(), None);
    restarted.shutdown().await;
}

#[tokio::test]
async fn entries_stay_behind_a_snapshot_until_the_disk_is_full() {
    let directory = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::open(options(directory.path())).await.unwrap();
    for job in 1..=5 {
        coordinator.propose(submit(job)).await.unwrap();
    }
    coordinator.inner.group.member.snapshot().await.unwrap();
    coordinator.propose(submit(6)).await.unwrap();
    assert_eq!(coordinator.inner.group.member.purged(), None);
    std::fs::remove_file(directory.path().join("raft/spare")).unwrap();
    std::fs::create_dir(directory.path().join("raft/spare")).unwrap();
    until(|| coordinator.is_disk_full()).await;
    coordinator.propose(Command::ExpireUploads).await.unwrap();
    until(|| coordinator.inner.group.member.purged().is_some()).await;
    coordinator.shutdown().await;
}

#[tokio::test]
async fn a_log_raised_beyond_this_build_stops_it_with_a_clear_error() {
    let directory = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::open(options(directory.path())).await.unwrap();
    let beyond = Command::RaiseLevel(Level(Level::NEWEST.0 + 1));
    assert_eq!(
        coordinator.propose(beyond).await,
        Err(ProposeError::Unknown)
    );
    let reason = timeout(Duration::from_secs(30), coordinator.failed())
        .await
        .unwrap();
    assert!(reason.contains("upgrade framelane"), "{reason}");
    coordinator.shutdown().await;
    let refusal = Coordinator::open(options(directory.path())).await;
    let refusal = refusal.unwrap_err().to_string();
    assert!(refusal.contains("upgrade framelane"), "{refusal}");
}

#[tokio::test]
async fn a_full_disk_takes_only_what_ends_work_until_there_is_space() {
    let directory = tempfile::tempdir().unwrap();
    let coordinator = Coordinator::open(options(directory.path())).await.unwrap();
    coordinator.propose(submit(1)).await.unwrap();
    assert!(!coordinator.is_disk_full());
    // The reserve cannot be made whole while a directory has the name of its file.
    let spare = directory.path().join("raft/spare");
    std::fs::remove_file(&spare).unwrap();
    std::fs::create_dir(&spare).unwrap();
    until(|| coordinator.is_disk_full()).await;
    assert_eq!(
        coordinator.propose(submit(2)).await,
        Err(ProposeError::DiskFull)
    );
    let cancel = Command::CancelJob {
        job: JobId(1),
        workspace: "w".to_owned(),
    };
    assert_eq!(coordinator.propose(cancel).await, Ok(Outcome::Accepted));
    std::fs::remove_dir(&spare).unwrap();
    until(|| !coordinator.is_disk_full()).await;
    coordinator.propose(submit(2)).await.unwrap();
    coordinator.shutdown().await;
}

async fn until(mut holds: impl FnMut() -> bool) {
    let wait = async {
        while !holds() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(Duration::from_secs(60), wait).await.unwrap();
}

/// Names the data directory of the child process that the next test kills.
const VICTIM_DIR: &str = "FRAMELANE_TEST_VICTIM_DIR";

/// Not a test of its own: the child process of the next one.
#[tokio::test]
async fn victim() {
    let Ok(directory) = std::env::var(VICTIM_DIR) else {
        return;
    };
    let coordinator = Coordinator::open(options(Path::new(&directory)))
        .await
        .unwrap();
    let mut out = std::io::stderr();
    for job in 1..=u128::MAX {
        coordinator.propose(submit(job)).await.unwrap();
        std::io::Write::write_all(&mut out, format!("accepted {job}\n").as_bytes()).unwrap();
    }
}

#[tokio::test]
async fn a_kill_loses_nothing_that_was_acknowledged() {
    let directory = tempfile::tempdir().unwrap();
    let mut child = Process::new(std::env::current_exe().unwrap())
        .args(["--exact", "coordinator::tests::victim", "--nocapture"])
        .env(VICTIM_DIR, directory.path())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let acknowledged: Vec<u128> = BufReader::new(child.stderr.take().unwrap())
        .lines()
        .map_while(Result::ok)
        .filter_map(|line| line.strip_prefix("accepted ")?.parse().ok())
        .take(60)
        .collect();
    child.kill().unwrap();
    child.wait().unwrap();
    assert_eq!(acknowledged, (1..=60).collect::<Vec<_>>());

    let coordinator = Coordinator::open(options(directory.path())).await.unwrap();
    let state = coordinator.state();
    for job in acknowledged {
        assert!(
            state.jobs.contains_key(&JobId(job)),
            "{job} was acknowledged"
        );
    }
    let next = coordinator.propose(submit(1_000_000)).await;
    assert_eq!(next, Ok(Outcome::Submitted(JobId(1_000_000))));
    coordinator.shutdown().await;
}
