//! The scheduler's decisions, pure: applied state, polls and time go in; a round to
//! propose and answers to polls come out.
//!
//! ```text
//! poll ──► facts ──► round ──► (committed) ──► settled ──► answers
//!                      ▲                                        │
//!                 applied state                          assign, revoke,
//!                                                       confirmed reports
//! ```
//! Which leases are live is read from applied state alone; the facts only add when a node
//! last listed them. So a lost proposal, a lost answer or a new leader needs no repair.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use cluster::State;
use cluster::command::{Command, Granted, Release, ReleaseCause, Report, Round, RoundOutcome};
use cluster::model::{NodeId, RunNumber};

use super::facts::{Lease, NodeFacts, Ticket};
use super::leases::Leases;
use super::locality::{JobNeeds, Locality};
use super::quarantine::Evidence;
use super::seen_jobs::SeenJobs;
use super::{calls, fair, isolation, select, spread};
use crate::config::Timings;
use crate::inventory::Inventories;
use crate::live::{LiveFacts, LiveNode};
use crate::poll::Poll;
use crate::ports::{ProposeError, Times};
use crate::served::Served;

/// Misses after which a lease is sent once more, and after which it is released.
const MISSES_BEFORE_RESEND: u32 = 2;
const MISSES_BEFORE_RELEASE: u32 = 4;

/// How long after a proposal without outcome the next one waits.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_millis(250);

/// The scheduler's memory and decisions.
#[derive(Debug)]
pub(super) struct SchedulerCore {
    pub(super) timings: Timings,
    /// Renders of one workspace that go on at once; 0: as many as there are slots for.
    concurrent_per_workspace: u32,
    pub(super) nodes: BTreeMap<NodeId, NodeFacts>,
    pub(super) leases: Leases,
    pub(super) inventories: Inventories,
    pub(super) job_needs: JobNeeds,
    seen: SeenJobs,
    /// Runs whose segments that have not begun are wanted back.
    wanted_back: BTreeSet<RunNumber>,
    /// When their nodes were last asked for them.
    asked_back: BTreeMap<RunNumber, Instant>,
    /// Which workspace was given a slot when.
    served: Served,
    /// The grants that it has decided on.
    turns: u64,
    /// What is known against nodes.
    pub(super) evidence: Evidence,
    pub(super) started: Instant,
    /// When its actor last took its turn.
    last_turn: Instant,
    /// When it last looked for nodes that are gone.
    pub(super) looked_for_gone: Instant,
    /// Nodes whose poll arrived since the last answers.
    pub(super) polled: BTreeSet<NodeId>,
    /// When all nodes were last scanned for answers. `None`: a round has settled since.
    pub(super) scanned_at: Option<Instant>,
    in_flight: Option<InFlight>,
    is_dirty: bool,
    last_round: Option<Instant>,
    not_before: Instant,
}

/// What the round in flight is made of, in its order.
#[derive(Debug)]
struct InFlight {
    reports: Vec<(NodeId, Lease)>,
    handed_back: Vec<(NodeId, Lease)>,
    grants: Vec<NodeId>,
    /// Whose leases it releases.
    released: BTreeSet<NodeId>,
}

impl SchedulerCore {
    pub(super) fn new(timings: Timings, concurrent_per_workspace: u32, now: Instant) -> Self {
        Self {
            timings,
            concurrent_per_workspace,
            nodes: BTreeMap::new(),
            leases: Leases::default(),
            inventories: Inventories::default(),
            job_needs: JobNeeds::new(),
            seen: SeenJobs::default(),
            wanted_back: BTreeSet::new(),
            asked_back: BTreeMap::new(),
            served: Served::default(),
            turns: 0,
            evidence: Evidence::default(),
            started: now,
            last_turn: now,
            looked_for_gone: now,
            polled: BTreeSet::new(),
            scanned_at: None,
            in_flight: None,
            is_dirty: true,
            last_round: None,
            not_before: now,
        }
    }

    /// Takes in a poll. Gives back the same node's earlier poll if that still waited: it is
    /// to be answered with nothing, because this one carries everything anew.
    pub(super) fn poll(&mut self, ticket: Ticket, poll: &Poll, now: Instant) -> Option<Ticket> {
        let node = self
            .nodes
            .entry(poll.node)
            .or_insert_with(|| NodeFacts::new(poll.incarnation, now));
        let older = node.ticket.map(|(older, _)| older);
        if node.incarnation != poll.incarnation {
            *node = NodeFacts::new(poll.incarnation, now);
        }
        let is_news = !poll.reports.is_empty()
            || !poll.handed_back.is_empty()
            || poll.free_slots > node.free_slots
            || poll.settling_slots < node.settling_slots
            || poll.free_transfers > node.free_transfers;
        node.ticket = Some((ticket, now));
        node.looked_at = None;
        node.last_poll = now;
        node.free_slots = poll.free_slots;
        node.settling_slots = poll.settling_slots;
        node.free_transfers = poll.free_transfers;
        node.is_draining = poll.draining;
        let is_rendering = poll.held.iter().any(|held| !held.task.kind.is_transfer());
        if poll.free_slots > 0 || is_rendering {
            node.had_worker = now;
        }
        node.held.clone_from(&poll.held);
        node.reports.clone_from(&poll.reports);
        node.costs.clone_from(&poll.costs);
        node.handed_back.clone_from(&poll.handed_back);
        self.polled.insert(poll.node);
        self.renew(poll, now);
        self.is_dirty |= is_news;
        older
    }

    /// Renews what the poll lists and counts a miss for what it should have listed.
    fn renew(&mut self, poll: &Poll, now: Instant) {
        let units: BTreeMap<Lease, u64> = poll
            .held
            .iter()
            .map(|held| ((held.task, held.epoch), held.units))
            .collect();
        let ended: BTreeSet<Lease> = poll
            .reports
            .iter()
            .map(|report| (report.task, report.epoch))
            .chain(poll.handed_back.iter().copied())
            .collect();
        // Polls come faster than the interval when a node has news; such a poll may have
        // left before an assignment arrived, so only one an interval counts as a miss.
        let spacing = self.timings.poll * 4 / 5;
        let mut has_missed = false;
        self.leases.update_node(poll.node, |lease, facts| {
            if let Some(&units) = units.get(&lease) {
                facts.units = facts.units.max(units);
                if units > 0 {
                    facts.began.get_or_insert(now);
                }
            } else if !ended.contains(&lease) {
                if now.saturating_duration_since(facts.marked) >= spacing {
                    facts.misses += 1;
                    facts.marked = now;
                    has_missed = true;
                }
                return;
            }
            facts.is_listed = true;
            facts.misses = 0;
            facts.renewed = now;
            facts.marked = now;
        });
        self.is_dirty |= has_missed;
    }

    /// The actor takes its turn, which it does many times a second. If the last one is long ago, this process was
    /// suspended and took in no polls meanwhile: no lease expires for want of them.
    pub(super) fn begin_turn(&mut self, now: Instant) {
        let pause = now.saturating_duration_since(self.last_turn);
        self.last_turn = now;
        if pause > self.timings.suspect {
            tracing::warn!(?pause, "this process was paused: renewing all leases");
            self.leases.renew_all(now);
            // Nodes that wait to be heard are not gone.
            self.looked_for_gone = now;
        }
    }

    /// Something outside changed: the next [`SchedulerCore::wants_round`] returns true.
    pub(super) fn wake(&mut self) {
        self.is_dirty = true;
    }

    pub(super) fn is_proposing(&self) -> bool {
        self.in_flight.is_some()
    }

    pub(super) fn lease_count(&self) -> usize {
        self.leases.all().len()
    }

    /// Whether a round is to begin now: at once after news, else from time to time (for
    /// what only time changes: retry delays, expiry, misses).
    pub(super) fn wants_round(&self, now: Instant) -> bool {
        self.in_flight.is_none()
            && now >= self.not_before
            && (self.is_dirty
                || self.last_round.is_none_or(|last| {
                    now.saturating_duration_since(last) >= self.timings.round * 4
                }))
    }

    /// Decides one round; `None` if there is nothing to propose.
    pub(super) fn round(
        &mut self,
        state: &State,
        now: Instant,
        times: Times,
        jitter: &mut dyn FnMut() -> f64,
    ) -> Option<Round> {
        self.is_dirty = false;
        self.last_round = Some(now);
        self.follow(state, now);
        let mut in_flight = InFlight {
            reports: Vec::new(),
            handed_back: Vec::new(),
            grants: Vec::new(),
            released: BTreeSet::new(),
        };
        let mut round = Round {
            reports: self.reports(state, now, jitter, &mut in_flight),
            releases: self.releases(now, &mut in_flight),
            grants: Vec::new(),
        };
        for ((node, _), report) in in_flight.reports.iter().zip(&round.reports) {
            self.evidence.note(state, *node, report, times.now);
            if let Some(facts) = self.nodes.get_mut(node) {
                facts.note_transfer(report, now);
            }
        }
        let ahead = spread::ahead(state, times, &round);
        let mut slots = self.free_slots(&ahead, now);
        let busy = self.busy(&ahead, false);
        let transferring = self.busy(&ahead, true);
        let capacity = self.capacity(&ahead, now);
        let reported = round.reports.iter().map(|one| (one.task, one.epoch));
        let released = round.releases.iter().map(|one| (one.task, one.epoch));
        let ended: BTreeSet<Lease> = reported.chain(released).collect();
        let backlogged = self.backlogged(&ahead, &slots, &ended);
        let mut served = std::mem::take(&mut self.served);
        let locality = Locality::new(
            &ahead,
            &self.inventories,
            self.by_needs(state, &slots, now),
            &backlogged,
            &slots,
        );
        let ran = times.ran.max(state.ran);
        round.grants = calls::select(&ahead, ran, &slots, &self.leases, &locality);
        let isolation = isolation::isolate(
            &ahead,
            &self.seen,
            ran,
            &mut slots,
            &locality,
            (&self.leases, &ended),
        );
        round.grants.extend(isolation.grants);
        let selection = select::select(
            &ahead,
            &self.seen,
            ran,
            &mut slots,
            &locality,
            select::Shares {
                busy,
                transferring,
                capacity,
                served: &mut served,
                overflow: &|slots| self.overflow_slots(&ahead, slots),
                concurrent_per_workspace: self.concurrent_per_workspace,
            },
        );
        self.served = served;
        for (node, task) in selection.overflow {
            self.nodes
                .entry(node)
                .and_modify(|facts| facts.overflow = Some(task));
        }
        round.grants.extend(selection.grants);
        let leases = self.leases.all();
        self.wanted_back = fair::wanted_back(&ahead, &selection.waiting, leases, &ended);
        self.wanted_back.extend(isolation.wanted_back);
        // What waits while slots are free waits for other nodes.
        if slots.iter().any(|node| node.free > 0) {
            let inventories = &self.inventories;
            let mut moved = spread::steal(
                &ahead,
                &self.seen,
                &mut slots,
                leases,
                &ended,
                &backlogged,
                inventories,
            );
            if moved.is_empty() && round == Round::default() {
                let (seen, total) = (&self.seen, capacity.slots);
                let copied =
                    spread::copy_straggler(&ahead, seen, &slots, total, leases, inventories, now);
                moved.extend(copied);
            }
            for moved in moved {
                round.releases.extend(moved.releases);
                round.grants.push(moved.grant);
            }
        }
        if round == Round::default() {
            return None;
        }
        for grant in &round.grants {
            self.turns += 1;
            self.nodes
                .entry(grant.node)
                .and_modify(|facts| facts.last_turn = self.turns);
        }
        in_flight.grants = round.grants.iter().map(|grant| grant.node).collect();
        let released = round.releases.iter();
        let released = released.filter_map(|one| leases.get(&(one.task, one.epoch)));
        in_flight.released = released.map(|facts| facts.node).collect();
        self.in_flight = Some(in_flight);
        Some(round)
    }

    /// The command for the round in flight, with the costs of its reports.
    pub(super) fn command(&self, round: Round) -> Command {
        let reports = self.in_flight.iter().flat_map(|round| &round.reports);
        let costs: Vec<_> = reports
            .filter_map(|(node, lease)| {
                let mut costs = self.nodes.get(node)?.costs.iter().copied();
                costs.find(|(task, epoch, _)| (*task, *epoch) == *lease)
            })
            .collect();
        if costs.is_empty() {
            return Command::Round(round);
        }
        Command::MeteredRound(round, costs)
    }

    /// Takes in what came of the round in flight.
    pub(super) fn settled(&mut self, outcome: Result<RoundOutcome, ProposeError>, now: Instant) {
        let Some(in_flight) = self.in_flight.take() else {
            return;
        };
        self.scanned_at = None;
        let Ok(outcome) = outcome else {
            // Reports are still with their nodes' facts and go into the next round. Grants
            // that were committed after all show up in applied state and are sent once
            // their nodes do not list them.
            self.is_dirty = true;
            self.not_before = now + PAUSE_AFTER_FAILURE;
            return;
        };
        self.is_dirty = true;
        for ((node, lease), result) in in_flight.reports.into_iter().zip(outcome.reports) {
            self.begin_next(lease, now);
            if let Some(facts) = self.nodes.get_mut(&node) {
                facts
                    .reports
                    .retain(|report| (report.task, report.epoch) != lease);
                facts.confirmed.push((lease.0, lease.1, result));
            }
        }
        for node in in_flight.released {
            // It is to stop at once.
            if let Some(facts) = self.nodes.get_mut(&node) {
                facts.looked_at = None;
            }
        }
        for (node, lease) in in_flight.handed_back {
            if let Some(facts) = self.nodes.get_mut(&node) {
                facts.handed_back.retain(|back| *back != lease);
                facts.confirmed.push((lease.0, lease.1, Ok(())));
            }
        }
        for (node, run) in in_flight.grants.into_iter().zip(outcome.grants) {
            let mut sent: Vec<Granted> = Vec::new();
            for result in run {
                match result {
                    Ok(granted) => {
                        let lease = (granted.task, granted.epoch);
                        self.leases.insert(lease, node, granted.run, now);
                        // It may have ended meanwhile.
                        self.seen.look_again(granted.task);
                        sent.push(granted);
                    }
                    Err(rejection) => tracing::debug!(%node, %rejection, "grant was rejected"),
                }
            }
            if let Some(facts) = self.nodes.get_mut(&node)
                && !sent.is_empty()
            {
                facts.to_send.push(sent);
            }
        }
    }

    /// The leader's facts for those who only look.
    pub(super) fn live(&self, now: Instant) -> LiveFacts {
        let oldest = self.leases.oldest_renewals();
        let nodes = self
            .nodes
            .iter()
            .map(|(&id, facts)| {
                let first_expiry = oldest.get(&id).map(|&renewed| renewed + self.timings.lease);
                let live = LiveNode {
                    incarnation: facts.incarnation,
                    last_poll: facts.last_poll,
                    free_slots: facts.free_slots,
                    held: u32::try_from(facts.held.len()).unwrap_or(u32::MAX),
                    is_draining: facts.is_draining,
                    can_render: facts.can_render(now, &self.timings),
                    first_expiry,
                };
                (id, live)
            })
            .collect();
        let units = self
            .leases
            .all()
            .iter()
            .filter(|(_, facts)| facts.units > 0)
            .map(|(&lease, facts)| (lease, facts.units))
            .collect();
        LiveFacts {
            nodes,
            units,
            inventories: self.inventories.clone(),
        }
    }

    /// Brings the leases in line with the live attempts of applied state.
    fn follow(&mut self, state: &State, now: Instant) {
        for task in self.seen.follow(state) {
            let job = state.jobs.get(&task.job);
            let applied = job.and_then(|job| job.tasks.get(&task.kind));
            let live = applied.map_or(&[][..], |applied| &applied.live);
            // Another leader's grant: a whole lease long it may be renewed from now on.
            self.leases.follow(task, live, now.max(self.started));
        }
    }

    fn reports(
        &self,
        state: &State,
        now: Instant,
        jitter: &mut dyn FnMut() -> f64,
        in_flight: &mut InFlight,
    ) -> Vec<Report> {
        let mut reports = Vec::new();
        for (&id, node) in &self.nodes {
            for report in &node.reports {
                let mut report = report.clone();
                self.judge(state, id, &mut report, now, jitter);
                in_flight.reports.push((id, (report.task, report.epoch)));
                reports.push(report);
            }
        }
        reports
    }

    fn releases(&self, now: Instant, in_flight: &mut InFlight) -> Vec<Release> {
        let mut releases = Vec::new();
        for (&id, node) in &self.nodes {
            for &lease in &node.handed_back {
                in_flight.handed_back.push((id, lease));
                releases.push(Release {
                    task: lease.0,
                    epoch: lease.1,
                    cause: ReleaseCause::HandedBack,
                });
            }
        }
        let reported: BTreeSet<Lease> = in_flight
            .reports
            .iter()
            .chain(&in_flight.handed_back)
            .map(|(_, lease)| *lease)
            .collect();
        let cutoff = now.checked_sub(self.timings.lease);
        for (&lease, facts) in self.leases.all() {
            let is_lost = cutoff.is_some_and(|cutoff| facts.renewed < cutoff);
            let is_over = is_lost || facts.misses >= MISSES_BEFORE_RELEASE;
            if is_over && !reported.contains(&lease) {
                tracing::debug!(job = %lease.0.job, task = ?lease.0.kind, epoch = %lease.1,
                    node = %facts.node, is_lost, "lease released");
                let cause = if is_lost {
                    let is_charged = self.is_suspect(facts.node, lease);
                    ReleaseCause::Expired { is_charged }
                } else {
                    ReleaseCause::HandedBack
                };
                releases.push(Release {
                    task: lease.0,
                    epoch: lease.1,
                    cause,
                });
            }
        }
        releases
    }

    /// The task after `ended` in its run is worked on from now on.
    fn begin_next(&mut self, ended: Lease, now: Instant) {
        if let Some(next) = self.leases.next_of_run(ended) {
            next.began.get_or_insert(now);
        }
    }

    /// Leases to send once more, run by run: two polls did not list them.
    pub(super) fn due_again(&mut self, node: NodeId) -> Vec<Vec<Lease>> {
        let mut due: BTreeMap<RunNumber, Vec<Lease>> = BTreeMap::new();
        self.leases.update_node(node, |lease, facts| {
            if facts.misses >= MISSES_BEFORE_RESEND && !facts.is_resent {
                facts.is_resent = true;
                due.entry(facts.run).or_default().push(lease);
            }
        });
        due.into_values().collect()
    }

    /// Runs of `node` whose segments that have not begun are wanted back, each at most once a
    /// poll interval: an answer that asks for them is followed by a poll at once.
    pub(super) fn ask_back(&mut self, node: NodeId, now: Instant) -> Vec<RunNumber> {
        let wanted = &self.wanted_back;
        self.asked_back.retain(|run, _| wanted.contains(run));
        if wanted.is_empty() {
            return Vec::new();
        }
        let own = self.leases.of_node(node).map(|(_, facts)| facts.run);
        let own: BTreeSet<RunNumber> = own.filter(|run| wanted.contains(run)).collect();
        let runs: BTreeSet<RunNumber> = own
            .into_iter()
            .filter(|run| {
                self.asked_back
                    .get(run)
                    .is_none_or(|&asked| now.saturating_duration_since(asked) >= self.timings.poll)
            })
            .collect();
        self.asked_back.extend(runs.iter().map(|&run| (run, now)));
        runs.into_iter().collect()
    }
}
