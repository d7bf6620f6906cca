//! The cluster's two clocks, as its leader stamps them on what it proposes.
//!
//! *Running time* adds up the boot clock of whoever leads; while nobody does it stands still.
//! *Log time* is wall time for people and retention. It runs on the boot clock from an
//! anchor, so no step of a wall clock reaches it while a process runs; it never goes back,
//! and where it turns out to be ahead of reality it runs at half rate until reality has
//! caught up.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::State;
use crate::model::{Level, LogTime, RanTime};

/// A wall clock this far ahead of the stored log time is believed at a start: the machine may
/// have been off that long.
const MAX_ABSENCE: Duration = Duration::from_secs(30 * 24 * 3600);

/// Voters whose wall clocks lie this close to the median agree with it.
const AGREEMENT: Duration = Duration::from_secs(60);

/// The clocks of a machine.
pub trait MachineClock: std::fmt::Debug + Send + Sync + 'static {
    /// Wall time; may step either way at any time.
    fn wall(&self) -> LogTime;
    /// Time since the machine started, suspended or not; never steps.
    fn boot(&self) -> Duration;
}

/// This machine's clocks.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemClock;

impl MachineClock for SystemClock {
    fn wall(&self) -> LogTime {
        #[expect(
            clippy::disallowed_methods,
            reason = "the one reading of wall time in this crate; apply takes stamps from the log"
        )]
        let since = SystemTime::now().duration_since(UNIX_EPOCH);
        LogTime(since.map_or(0, millis))
    }

    fn boot(&self) -> Duration {
        let time = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
        // The boot clock is not negative.
        Duration::try_from(time).unwrap_or_default()
    }
}

/// A wall clock that was not believed at a start, or that log time has fallen behind since.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockNote {
    /// What the wall clock said.
    pub wall: LogTime,
    /// The log time that goes on instead.
    pub now: LogTime,
}

impl std::fmt::Display for ClockNote {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (ahead, behind) = (
            self.wall.millis_since(self.now) / 1000,
            self.now.millis_since(self.wall) / 1000,
        );
        if (1..=MAX_ABSENCE.as_secs()).contains(&ahead) {
            return write!(
                f,
                "the wall clock is {ahead} s ahead of cluster time, as after a paused VM: if it is correct, restart \
                 the server, which then skips this time without expiring files"
            );
        }
        let (seconds, side) = if ahead > 0 {
            (ahead, "ahead of")
        } else {
            (behind, "behind")
        };
        write!(
            f,
            "the wall clock is {seconds} s {side} the last Raft log timestamp: continuing from \
             log time; start with --accept-clock to use the wall clock"
        )
    }
}

/// A moment of log time and the boot clock's reading at it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Anchor {
    time: LogTime,
    boot: Duration,
}

/// Log time between two anchorings, pure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct LogClock {
    /// What is held to be true.
    reality: Anchor,
    /// What was said last: never gone below, left at half rate where it is ahead.
    said: Anchor,
}

impl LogClock {
    /// A clock that goes on from `now`, the last log time known.
    pub(super) fn new(now: LogTime, boot: Duration) -> Self {
        let anchor = Anchor { time: now, boot };
        Self {
            reality: anchor,
            said: anchor,
        }
    }

    /// Log time at a later reading of the boot clock.
    pub(super) fn at(&self, boot: Duration) -> LogTime {
        let since = |anchor: Anchor| millis(boot.saturating_sub(anchor.boot));
        let real = self.reality.time.plus_millis(since(self.reality));
        let slow = self.said.time.plus_millis(since(self.said) / 2);
        real.max(slow)
    }

    /// Takes `reality` as the true time at `boot`.
    pub(super) fn anchor(&mut self, reality: LogTime, boot: Duration) {
        let said = self.at(boot);
        self.said = Anchor { time: said, boot };
        self.reality = Anchor {
            time: reality,
            boot,
        };
    }
}

/// The time that a majority of all voters agrees on: the median of the wall clocks that are
/// known, if more than half of all voters lie within [`AGREEMENT`] of it.
pub(super) fn agreed(walls: &[Option<LogTime>]) -> Option<LogTime> {
    let mut known: Vec<LogTime> = walls.iter().flatten().copied().collect();
    known.sort_unstable();
    let median = *known.get(known.len() / 2)?;
    let near = known
        .iter()
        .filter(|wall| {
            let apart = wall.millis_since(median).max(median.millis_since(**wall));
            apart <= millis(AGREEMENT)
        })
        .count();
    (near * 2 > walls.len()).then_some(median)
}

/// What the only voter of a cluster makes of its wall clock at its start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum WallClock {
    /// It agrees with log time.
    Believed,
    /// It does not, but goes on from what an operator accepted.
    Accepted,
    /// It does not.
    Doubted,
}

impl WallClock {
    /// `accepted` is the wall time at an operator's acceptance.
    pub(super) fn judge(stored: LogTime, wall: LogTime, accepted: Option<LogTime>) -> Self {
        let follows =
            |last: LogTime| wall >= last && wall.millis_since(last) <= millis(MAX_ABSENCE);
        if stored == LogTime(0) || follows(stored) {
            Self::Believed
        } else if accepted.is_some_and(follows) {
            Self::Accepted
        } else {
            Self::Doubted
        }
    }
}

/// Both clocks of one process, anchored anew whenever it begins to lead.
#[derive(Debug)]
pub(crate) struct Clocks {
    machine: Arc<dyn MachineClock>,
    leading: Mutex<Option<Leading>>,
    /// What the leader's clocks showed last, while another process leads.
    followed: Mutex<Option<Followed>>,
    note: Mutex<Option<ClockNote>>,
    /// The wall clock that the only voter's log time has fallen behind since its start.
    lag: Mutex<Option<ClockNote>>,
}

/// A reading of the leader's clocks, and the boot clock's at that time.
#[derive(Debug, Clone, Copy)]
struct Followed {
    now: LogTime,
    ran: RanTime,
    boot: Duration,
}

#[derive(Debug)]
struct Leading {
    term: u64,
    log: LogClock,
    /// Running time at a reading of the boot clock; `None` at level 0.
    ran: Option<(RanTime, Duration)>,
}

impl Clocks {
    pub(crate) fn new(machine: Arc<dyn MachineClock>) -> Self {
        Self {
            machine,
            leading: Mutex::new(None),
            followed: Mutex::new(None),
            note: Mutex::new(None),
            lag: Mutex::new(None),
        }
    }

    /// The stamps of a proposal made now by the leader of `term`, whose applied state is
    /// `state`. Running time is `None` at level 0.
    pub(super) fn stamp(&self, term: u64, state: &State) -> (LogTime, Option<RanTime>) {
        let boot = self.machine.boot();
        let mut leading = lock(&self.leading);
        let known = leading.take_if(|leading| leading.term == term);
        let mut current = known.unwrap_or_else(|| Leading {
            term,
            log: LogClock::new(state.now, boot),
            ran: None,
        });
        if state.level >= Level::RUNNING_TIME && current.ran.is_none() {
            current.ran = Some((state.ran, boot));
        }
        let stamps = (
            current.log.at(boot).max(state.now),
            current
                .ran
                .map(|(ran, since)| ran.plus_millis(millis(boot.saturating_sub(since)))),
        );
        *leading = Some(current);
        stamps
    }

    /// The only voter of a cluster has begun to lead: its wall clock is believed or not, and
    /// steps of it that follow are not seen. `accepted` is the wall time at an operator's
    /// acceptance; returns it as long as it is needed.
    pub(super) fn start_alone(
        &self,
        term: u64,
        state: &State,
        accepted: Option<LogTime>,
    ) -> Option<LogTime> {
        let (wall, boot) = (self.machine.wall(), self.machine.boot());
        let judged = WallClock::judge(state.now, wall, accepted);
        let note = (judged == WallClock::Doubted).then_some(ClockNote {
            wall,
            now: state.now,
        });
        if let Some(note) = note {
            tracing::warn!("{note}");
        }
        *lock(&self.note) = note;
        let mut log = LogClock::new(state.now, boot);
        log.anchor(note.map_or(wall, |note| note.now), boot);
        self.set(term, log);
        accepted.filter(|_| judged != WallClock::Believed)
    }

    /// Takes what the voters of a larger cluster agree on, if they do. Asking them takes a
    /// while: what they said to the leader of an earlier term is of no use to a later one.
    pub(super) fn follow(&self, term: u64, state: &State, walls: &[Option<LogTime>]) {
        let boot = self.machine.boot();
        let known = lock(&self.leading)
            .as_ref()
            .filter(|leading| leading.term >= term)
            .map(|leading| (leading.term, leading.log));
        let mut log = match known {
            Some((later, _)) if later > term => return,
            Some((_, log)) => log,
            None => LogClock::new(state.now, boot),
        };
        match agreed(walls) {
            Some(reality) => log.anchor(reality, boot),
            None => tracing::warn!("clock skew: the voters' wall clocks disagree"),
        }
        self.set(term, log);
    }

    fn set(&self, term: u64, log: LogClock) {
        let mut leading = lock(&self.leading);
        let ran = leading
            .as_ref()
            .filter(|leading| leading.term == term)
            .and_then(|leading| leading.ran);
        *leading = Some(Leading { term, log, ran });
    }

    /// Notes what the leader's clocks show, in another process.
    pub(crate) fn follow_leader(&self, (now, ran): (LogTime, RanTime)) {
        let boot = self.machine.boot();
        *lock(&self.followed) = Some(Followed { now, ran, boot });
    }

    /// The cluster's clocks as far as a process knows them that does not lead, and whose applied
    /// state is `state`.
    pub(crate) fn followed_times(&self, state: &State) -> (LogTime, RanTime) {
        let Some(followed) = *lock(&self.followed) else {
            return (state.now, state.ran);
        };
        let since = millis(self.machine.boot().saturating_sub(followed.boot));
        (
            followed.now.plus_millis(since).max(state.now),
            followed.ran.plus_millis(since).max(state.ran),
        )
    }

    /// This machine's wall clock.
    pub(super) fn wall(&self) -> LogTime {
        self.machine.wall()
    }

    /// Compares log time `now` with the wall clock, and returns whether it lags. `None`: that has not changed, or the
    /// wall clock was not believed at the start.
    pub(super) fn measure_lag(&self, now: LogTime) -> Option<bool> {
        if lock(&self.note).is_some() {
            return None;
        }
        let wall = self.machine.wall();
        let mut lag = lock(&self.lag);
        let did_lag = lag.is_some();
        *lag = (wall.millis_since(now) > millis(AGREEMENT)).then_some(ClockNote { wall, now });
        Some(lag.is_some()).filter(|lags| *lags != did_lag)
    }

    /// The wall clock that log time does not follow, if there is one.
    pub(super) fn note(&self) -> Option<ClockNote> {
        let lag = *lock(&self.lag);
        lock(&self.note).or(lag)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    // What is behind these locks is replaced in one step.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    const HOUR: u64 = 3_600_000;
    const DAY: u64 = 24 * HOUR;

    #[derive(Debug, Default)]
    struct Machine {
        wall: AtomicU64,
        boot: AtomicU64,
    }

    impl Machine {
        fn set_wall(&self, millis: u64) {
            self.wall.store(millis, Ordering::Relaxed);
        }

        fn pass(&self, millis: u64) {
            self.wall.fetch_add(millis, Ordering::Relaxed);
            self.boot.fetch_add(millis, Ordering::Relaxed);
        }
    }

    impl MachineClock for Machine {
        fn wall(&self) -> LogTime {
            LogTime(self.wall.load(Ordering::Relaxed))
        }

        fn boot(&self) -> Duration {
            Duration::from_millis(self.boot.load(Ordering::Relaxed))
        }
    }

    fn clocks() -> (Arc<Machine>, Clocks) {
        let machine = Arc::new(Machine::default());
        machine.set_wall(500 * DAY);
        let clocks = Clocks::new(Arc::clone(&machine) as Arc<dyn MachineClock>);
        (machine, clocks)
    }

    fn state_at(now: u64, ran: u64) -> State {
        State {
            level: Level(1),
            now: LogTime(now),
            ran: RanTime(ran),
            ..State::default()
        }
    }

    #[test]
    fn steps_of_the_wall_clock_are_not_seen_while_the_only_voter_runs() {
        let (machine, clocks) = clocks();
        let state = state_at(500 * DAY - HOUR, 7);
        clocks.start_alone(1, &state, None);
        assert_eq!(clocks.note(), None);
        for wall in [501 * DAY + HOUR, 499 * DAY, 900 * DAY, 1] {
            machine.set_wall(wall);
            assert_eq!(clocks.stamp(1, &state).0, LogTime(500 * DAY));
        }
        machine.pass(2_000);
        let stamps = (LogTime(500 * DAY + 2_000), Some(RanTime(2_007)));
        assert_eq!(clocks.stamp(1, &state), stamps);
    }

    #[test]
    fn a_follower_goes_on_from_what_the_leader_said() {
        let (machine, clocks) = clocks();
        let idle = state_at(100, 7);
        assert_eq!(clocks.followed_times(&idle), (LogTime(100), RanTime(7)));
        clocks.follow_leader((LogTime(500 * DAY), RanTime(50)));
        machine.set_wall(1);
        machine.pass(2_000);
        let times = (LogTime(500 * DAY + 2_000), RanTime(2_050));
        assert_eq!(clocks.followed_times(&idle), times);
        let ahead = state_at(501 * DAY, 3_000);
        assert_eq!(clocks.followed_times(&ahead), (ahead.now, ahead.ran));
    }

    #[test]
    fn at_a_start_the_wall_clock_is_believed_within_30_days() {
        use WallClock::{Accepted, Believed, Doubted};
        let stored = 500 * DAY;
        let (behind, ahead) = (stored - HOUR, stored + 400 * DAY);
        let cases = [
            // Stored, wall, accepted; what comes of it.
            (0, stored, None, Believed),
            (stored, stored, None, Believed),
            (stored, stored + 25 * HOUR, None, Believed),
            (stored, stored + 30 * DAY, None, Believed),
            (stored, stored + 31 * DAY, None, Doubted),
            (stored, ahead, Some(ahead), Accepted),
            (stored, behind, None, Doubted),
            (stored, behind, Some(behind), Accepted),
            // Started again: the wall clock has gone on from where it was accepted, or not.
            (stored, behind + HOUR / 2, Some(behind), Accepted),
            (stored, behind - HOUR, Some(behind), Doubted),
            (stored, ahead, Some(behind), Doubted),
            (stored, stored + HOUR, Some(behind), Believed),
        ];
        for (stored, wall, accepted, want) in cases {
            let judged = WallClock::judge(LogTime(stored), LogTime(wall), accepted.map(LogTime));
            assert_eq!(judged, want, "{stored} {wall} {accepted:?}");
        }
        let note = ClockNote {
            wall: LogTime(behind),
            now: LogTime(stored),
        };
        let text = note.to_string();
        assert!(text.contains("3600 s behind"), "{text}");
    }

    #[test]
    fn a_wall_clock_that_is_not_believed_lets_log_time_go_on() {
        let (machine, clocks) = clocks();
        let state = state_at(500 * DAY + HOUR, 7);
        clocks.start_alone(3, &state, None);
        let note = ClockNote {
            wall: LogTime(500 * DAY),
            now: LogTime(500 * DAY + HOUR),
        };
        assert_eq!(clocks.note(), Some(note));
        machine.pass(1_000);
        assert_eq!(clocks.stamp(3, &state).0, LogTime(500 * DAY + HOUR + 1_000));
    }

    #[test]
    fn log_time_that_is_ahead_runs_at_half_rate_until_reality_has_caught_up() {
        let boot = Duration::from_millis;
        let mut clock = LogClock::new(LogTime(10_000), boot(0));
        clock.anchor(LogTime(4_000), boot(0));
        let readings = [
            (0, 10_000),
            (2_000, 11_000),
            (12_000, 16_000),
            (13_000, 17_000),
        ];
        for (at, want) in readings {
            assert_eq!(clock.at(boot(at)), LogTime(want), "after {at} ms");
        }
        clock.anchor(LogTime(16_000), boot(13_000));
        assert_eq!(clock.at(boot(14_000)), LogTime(17_500));
        assert_eq!(clock.at(boot(16_000)), LogTime(19_000));
        clock.anchor(LogTime(50_000), boot(16_000));
        assert_eq!(clock.at(boot(16_000)), LogTime(50_000), "ahead at once");
    }

    #[test]
    fn voters_agree_if_a_majority_of_all_lies_within_a_minute_of_the_median() {
        let at = |minutes: u64| Some(LogTime(DAY + minutes * 60_000));
        type Case<'a> = (&'a str, &'a [Option<LogTime>], Option<LogTime>);
        let cases: [Case<'_>; 7] = [
            ("all alike", &[at(5), at(5), at(5)], at(5)),
            ("one is wrong", &[at(5), at(900), at(6)], at(6)),
            ("one is unreachable", &[at(5), None, at(6)], at(6)),
            ("two are unreachable", &[at(5), None, None], None),
            ("none agree", &[at(5), at(90), at(900)], None),
            ("two of five", &[at(5), at(5), at(90), at(900), None], None),
            ("nobody", &[], None),
        ];
        for (what, walls, want) in cases {
            assert_eq!(agreed(walls), want, "{what}");
        }
    }

    #[test]
    fn a_new_leader_goes_on_with_both_clocks_where_the_last_one_stood() {
        let (machine, clocks) = clocks();
        let state = state_at(600 * DAY, 70);
        clocks.follow(1, &state, &[]);
        machine.pass(10);
        let first = clocks.stamp(1, &state);
        assert_eq!(first, (LogTime(600 * DAY + 10), Some(RanTime(70))));
        machine.pass(5);
        assert_eq!(clocks.stamp(1, &state).1, Some(RanTime(75)));
        // Another one led meanwhile, and an hour passed without any.
        machine.pass(HOUR);
        let later = state_at(600 * DAY + 50, 110);
        let stamps = clocks.stamp(3, &later);
        assert_eq!(stamps, (LogTime(600 * DAY + 50), Some(RanTime(110))));
    }

    #[test]
    fn running_time_begins_when_the_level_has_it() {
        let (machine, clocks) = clocks();
        let mut state = State::default();
        clocks.start_alone(1, &state, None);
        machine.pass(10);
        assert_eq!(clocks.stamp(1, &state).1, None);
        state.level = Level(1);
        state.ran = RanTime(500);
        assert_eq!(clocks.stamp(1, &state).1, Some(RanTime(500)));
        machine.pass(10);
        assert_eq!(clocks.stamp(1, &state).1, Some(RanTime(510)));
    }
}
