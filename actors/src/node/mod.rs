//! The node actor: polls the leader for work and carries it out in its slots.
//!
//! A thin shell round the pure [`book::Book`]. Transfers, staging, publishing and polling are
//! tasks it owns; their results come back as messages. Rendering happens in the slots' children.

pub(crate) mod book;
mod costs;
mod fence;
mod register;
pub(crate) mod slots;
mod standing;
#[cfg(test)]
mod tests;
mod work;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cluster::model::{Boot, Epoch, Failure, NodeInfo, TaskOutput, TaskRef};
use ractor::{Actor, ActorProcessingErr, ActorRef, RpcReplyPort, async_trait};
use tokio::sync::Notify;
use tokio::task::{AbortHandle, JoinSet};

use self::book::Book;
use self::fence::Fence;
use self::register::Registered;
use self::slots::{RunId, SlotClass, SlotIndex, SlotState};
use crate::config::{Timings, WorkerCommand};
use crate::mailbox::{Mailbox, Probe};
use crate::poll::{Leader, LeaderRank, Poll, PollAnswer, PollError};
use crate::ports::{GoldenRender, SourcePins, Staged, TaskHost, Transferred};
use crate::slot::{SlotEvent, SlotHandle, SlotSystem};
use crate::tree::ActorNode;

/// How long all slots together may take to kill and reap their children.
const CLOSE_LIMIT: Duration = Duration::from_secs(5);

/// Messages that the [`NodeActor`] handles.
#[derive(Debug)]
pub(crate) enum NodeMsg {
    /// The node is known to the cluster, or will not be.
    Registered(Registered),
    /// The leader's answer to the poll sent at that moment.
    Answered(Instant, PollAnswer),
    /// An event of a slot.
    Slot(SlotIndex, SlotEvent),
    /// A run's bytes were moved, or cannot be.
    Transferred(RunId, Result<Transferred, Failure>),
    /// A delivery was stopped, because its lease may have expired.
    Fenced(TaskRef, Epoch),
    /// The cache has this output of a run, or not.
    LookedUp(RunId, (TaskRef, Epoch), Option<TaskOutput>),
    /// A run's sources have to be downloaded.
    Downloading(RunId),
    /// That download has ended.
    Downloaded(RunId, Result<SourcePins, Failure>),
    /// A run's inputs are here, or cannot be had.
    Staged(RunId, Result<Staged, Failure>),
    /// An output is durable, or could not be made so.
    Published(RunId, u32, Result<TaskOutput, Failure>),
    /// Time has passed.
    Tick,
    /// Take nothing new, hand back what is unfinished after the grace, answer when idle.
    Drain(Duration, RpcReplyPort<()>),
    /// Asks what an operator would see.
    Look(RpcReplyPort<ActorNode>),
    /// Measures the mailbox.
    Probe(Probe),
}

/// Runs attempts on this node.
pub(crate) struct NodeActor;

/// What the node actor needs.
#[derive(Clone)]
pub(crate) struct NodeArgs {
    pub(crate) info: NodeInfo,
    pub(crate) boot: Boot,
    pub(crate) probe_slots: u32,
    pub(crate) transfers: u32,
    pub(crate) worker: WorkerCommand,
    pub(crate) timings: Timings,
    pub(crate) host: Arc<dyn TaskHost>,
    pub(crate) golden: Arc<dyn GoldenRender>,
    pub(crate) leader: Arc<dyn Leader>,
}

/// The book with the slots and tasks that carry it out.
pub(crate) struct NodeActorState {
    mailbox: Mailbox,
    args: NodeArgs,
    book: Book,
    costs: costs::Costs,
    fence: Fence,
    slots: Vec<SlotHandle>,
    system: Option<SlotSystem>,
    tasks: JoinSet<()>,
    /// Tasks of a run, to be ended with it.
    work: BTreeMap<RunId, Vec<AbortHandle>>,
    polls: Polls,
    /// Wakes the task that announces the inventory.
    leader_changed: Arc<Notify>,
    drain: Option<Drain>,
}

/// The node is about to stop.
#[derive(Debug)]
struct Drain {
    began: Instant,
    /// What is unfinished by then is handed back.
    deadline: Instant,
    /// A poll sent since it began has ended, so that a leader that can be reached grants this node
    /// nothing more. What it granted to a node that is gone would wait until the lease expires.
    is_announced: bool,
    /// Those who wait until the node is idle.
    waiting: Vec<RpcReplyPort<()>>,
}

/// When to poll next.
#[derive(Debug)]
struct Polls {
    is_registered: bool,
    is_wanted: bool,
    open: u32,
    last_sent: Option<Instant>,
    last_answer: Option<Instant>,
    not_before: Option<Instant>,
    /// The latest leadership that answered.
    rank: Option<LeaderRank>,
}

#[async_trait]
impl Actor for NodeActor {
    type Msg = NodeMsg;
    type State = NodeActorState;
    type Arguments = NodeArgs;

    async fn pre_start(
        &self,
        myself: ActorRef<NodeMsg>,
        args: NodeArgs,
    ) -> Result<NodeActorState, ActorProcessingErr> {
        let mut tasks = JoinSet::new();
        tasks.spawn(tick(args.timings.poll / 10, myself.clone()));
        tasks.spawn(register::register(args.clone(), myself.clone()));
        tasks.spawn(standing::regain(args.clone()));
        let leader_changed = Arc::new(Notify::new());
        tasks.spawn(announce(args.clone(), Arc::clone(&leader_changed)));
        let render = usize::try_from(args.info.slots).unwrap_or(usize::MAX);
        let probe = usize::try_from(args.probe_slots).unwrap_or(usize::MAX);
        let transfers = usize::try_from(args.transfers).unwrap_or(usize::MAX);
        let regular = render.saturating_add(probe);
        let count = regular.saturating_add(args.host.has_overflow_slot().into());
        let (command, timings) = (args.worker.clone(), args.timings);
        // Starting threads blocks for a moment.
        let (system, slots) =
            tokio::task::spawn_blocking(move || start_slots(count, &command, timings, &myself))
                .await??;
        let mut book = Book::new(args.timings, render, probe, transfers);
        for (index, slot) in slots.iter().enumerate().take(regular) {
            if args.host.starts_workers_on_demand() {
                book.slots.ready(index);
            } else {
                slot.start_worker();
            }
        }
        if count > regular {
            book.slots.add_overflow();
        }
        book.caches_outputs = args.host.caches_outputs();
        Ok(NodeActorState {
            mailbox: Mailbox::default(),
            book,
            costs: costs::Costs::default(),
            fence: Fence::new(),
            args,
            slots,
            system: Some(system),
            tasks,
            work: BTreeMap::new(),
            polls: Polls {
                is_registered: false,
                is_wanted: true,
                open: 0,
                last_sent: None,
                last_answer: None,
                not_before: None,
                rank: None,
            },
            leader_changed,
            drain: None,
        })
    }

    async fn handle(
        &self,
        myself: ActorRef<NodeMsg>,
        message: NodeMsg,
        state: &mut NodeActorState,
    ) -> Result<(), ActorProcessingErr> {
        state.mailbox.count();
        while state.tasks.try_join_next().is_some() {}
        let now = Instant::now();
        let effects = match message {
            NodeMsg::Probe(probe) => {
                state.mailbox.probe(probe, &myself, NodeMsg::Probe);
                return Ok(());
            }
            NodeMsg::Registered(outcome) => state.registered(outcome),
            NodeMsg::Answered(sent, answer) => state.answered(sent, answer, now, &myself),
            NodeMsg::Slot(slot, event) => {
                state.report_worker_death(slot, &event);
                state.charge_worker(slot, &event);
                state.book.slot(slot, event, now)
            }
            NodeMsg::Transferred(run, result) => state.book.transferred(run, result, now),
            NodeMsg::Fenced(task, epoch) => state.book.fenced((task, epoch)),
            NodeMsg::LookedUp(run, lease, hit) => state.book.looked_up(run, lease, hit, now),
            NodeMsg::Downloading(run) => state.book.downloading(run),
            NodeMsg::Downloaded(run, result) => state.book.downloaded(run, result),
            NodeMsg::Staged(run, result) => state.book.staged(run, result, now),
            NodeMsg::Published(run, output, result) => state.book.published(run, output, result),
            NodeMsg::Tick => state.tick(now),
            NodeMsg::Drain(grace, reply) => {
                let drain = state.drain.get_or_insert(Drain {
                    began: now,
                    deadline: now + grace,
                    is_announced: false,
                    waiting: Vec::new(),
                });
                drain.waiting.push(reply);
                state.book.drain()
            }
            NodeMsg::Look(reply) => {
                // Fails only if the caller has stopped waiting.
                let _ = reply.send(state.look(now));
                Vec::new()
            }
        };
        for effect in effects.into_iter().chain(state.book.resume(now)) {
            state.carry_out(effect, &myself);
        }
        state.answer_drain();
        state.poll_if_wanted(now, &myself);
        Ok(())
    }

    async fn post_stop(
        &self,
        _myself: ActorRef<NodeMsg>,
        state: &mut NodeActorState,
    ) -> Result<(), ActorProcessingErr> {
        state.tasks.abort_all();
        let closing = state.slots.iter().map(|slot| slot.close(CLOSE_LIMIT));
        futures::future::join_all(closing).await;
        state.slots.clear();
        if let Some(mut system) = state.system.take() {
            tokio::task::spawn_blocking(move || system.stop()).await?;
        }
        Ok(())
    }
}

impl NodeActorState {
    fn registered(&mut self, outcome: Registered) -> Vec<book::Effect> {
        match outcome {
            Registered::Accepted => {
                self.polls.is_registered = true;
                self.leader_changed.notify_one();
                self.polls.is_wanted = true;
                Vec::new()
            }
            Registered::Refused(rejection) => {
                tracing::error!(%rejection, "registration was rejected; this node accepts no work");
                Vec::new()
            }
        }
    }

    fn answered(
        &mut self,
        sent: Instant,
        answer: PollAnswer,
        now: Instant,
        myself: &ActorRef<NodeMsg>,
    ) -> Vec<book::Effect> {
        self.polls.open = self.polls.open.saturating_sub(1);
        if let Some(drain) = &mut self.drain {
            drain.is_announced |= sent >= drain.began;
        }
        let interval = self.args.timings.poll;
        let is_outdated = answer.rank < self.polls.rank;
        if answer.rank > self.polls.rank {
            self.leader_changed.notify_one();
        }
        self.polls.rank = self.polls.rank.max(answer.rank);
        let reply = if is_outdated {
            Err(PollError::NoLeader)
        } else {
            answer.reply
        };
        match reply {
            Ok(reply) => {
                self.polls.last_answer = Some(now);
                self.fence.renew(sent.into(), self.args.timings.lease);
                // One that was parked to the end, or brought news, is followed by the next
                // at once; else the interval is kept (see `tick`).
                let was_parked = now.saturating_duration_since(sent) >= interval / 2;
                self.polls.is_wanted |= was_parked || !reply.is_empty();
                self.costs.track(&reply);
                self.book.reply(reply, now)
            }
            Err(PollError::NoLeader) => {
                self.polls.not_before = Some(now + interval / 4);
                self.polls.is_wanted = true;
                Vec::new()
            }
            Err(PollError::Unregistered) => {
                if self.polls.is_registered {
                    self.polls.is_registered = false;
                    self.tasks
                        .spawn(register::register(self.args.clone(), myself.clone()));
                }
                Vec::new()
            }
            Err(PollError::Superseded) => {
                tracing::error!("another incarnation of this node has registered; stopping work");
                self.polls.is_registered = false;
                self.book.abandon_all()
            }
        }
    }

    fn tick(&mut self, now: Instant) -> Vec<book::Effect> {
        let is_due = self
            .polls
            .last_sent
            .is_none_or(|sent| now.saturating_duration_since(sent) >= self.args.timings.poll);
        self.polls.is_wanted |= is_due && self.polls.open == 0;
        self.work.retain(|_, handles| {
            handles.retain(|handle| !handle.is_finished());
            !handles.is_empty()
        });
        let mut effects = self.book.tick(now);
        if let Some(drain) = &mut self.drain
            && now >= drain.deadline
        {
            // Once is enough; what is handed back is then only waited for.
            drain.deadline = now + Duration::from_secs(3600);
            effects.extend(self.book.hand_back_all());
        }
        effects
    }

    fn answer_drain(&mut self) {
        if !self.book.is_idle() {
            return;
        }
        let is_registered = self.polls.is_registered;
        if let Some(drain) = &mut self.drain
            && (drain.is_announced || !is_registered)
        {
            for reply in drain.waiting.drain(..) {
                // Fails only if the caller has stopped waiting.
                let _ = reply.send(());
            }
        }
    }

    /// Sends a poll if one is wanted. Two may be open: the leader parks one that has no
    /// answer yet, and answers it when the next arrives.
    fn poll_if_wanted(&mut self, now: Instant, myself: &ActorRef<NodeMsg>) {
        let may = self.polls.is_registered
            && self.polls.open < 2
            && self.polls.not_before.is_none_or(|earliest| now >= earliest);
        if !(may && self.polls.is_wanted) {
            return;
        }
        self.polls.is_wanted = false;
        self.polls.open += 1;
        self.polls.last_sent = Some(now);
        let held = self.book.held();
        let answer = self.args.leader.poll(Poll {
            node: self.args.info.id,
            incarnation: self.args.info.incarnation,
            costs: self.costs.collect(&held, self.book.reports()),
            held,
            reports: self.book.reports().to_vec(),
            handed_back: self.book.handed_back().to_vec(),
            free_slots: u32::try_from(self.book.free_slots()).unwrap_or(u32::MAX),
            settling_slots: u32::try_from(self.book.settling_slots()).unwrap_or(u32::MAX),
            free_transfers: u32::try_from(self.book.free_transfers()).unwrap_or(u32::MAX),
            draining: self.book.is_draining(),
        });
        let myself = myself.clone();
        self.tasks.spawn(async move {
            let answer = answer.await;
            // Fails only when the node has stopped.
            let _ = myself.cast(NodeMsg::Answered(now, answer));
        });
    }

    fn look(&self, now: Instant) -> ActorNode {
        let age = |moment: Option<Instant>| {
            moment.map_or_else(
                || "never".to_owned(),
                |moment| format!("{} ms", now.saturating_duration_since(moment).as_millis()),
            )
        };
        let mut node = ActorNode::new("NodeActor", format!("node {}", self.args.info.id))
            .with("slots_free", self.book.slots.free(SlotClass::Render))
            .with("probe_slots_free", self.book.slots.free(SlotClass::Probe))
            .with("transfers_free", self.book.free_transfers())
            .with("slots", self.slots.len())
            .with("held", self.book.held().len())
            .with("reports_open", self.book.reports().len())
            .with("outputs_made", self.book.outputs_made)
            .with("is_draining", self.book.is_draining())
            .with("last_answer_age", age(self.polls.last_answer));
        for (index, state) in self.book.slots.states().iter().enumerate() {
            let state = match state {
                SlotState::Down => "down".to_owned(),
                SlotState::Free => "free".to_owned(),
                SlotState::Busy(run) => format!("busy with run {}", run.0),
            };
            let mut slot = ActorNode::new("Slot", format!("slot {index}")).with("state", state);
            if let Some(pid) = self.slots.get(index).and_then(SlotHandle::pid) {
                slot = slot.with("worker_pid", pid);
            }
            let restarts = self.slots.get(index).map_or(0, SlotHandle::restarts);
            node.children.push(slot.restarted(restarts));
        }
        node
    }
}

fn start_slots(
    count: usize,
    command: &WorkerCommand,
    timings: Timings,
    node: &ActorRef<NodeMsg>,
) -> std::io::Result<(SlotSystem, Vec<SlotHandle>)> {
    let system = SlotSystem::start()?;
    let mut slots = Vec::new();
    for index in 0..count {
        let node = node.clone();
        let events = Arc::new(move |slot, event| {
            // Fails only when the node has stopped; its slots are then closed.
            let _ = node.cast(NodeMsg::Slot(slot, event));
        });
        slots.push(SlotHandle::start(
            &system,
            index,
            command.clone(),
            timings,
            events,
        )?);
    }
    Ok((system, slots))
}

/// Sends the leader this node's inventory when it grows, when the leader is new or has registered the node, and
/// regularly.
async fn announce(args: NodeArgs, leader_changed: Arc<Notify>) {
    loop {
        args.leader
            .announce(args.info.id, args.host.inventory().await)
            .await;
        tokio::time::sleep(args.timings.poll / 10).await;
        tokio::select! {
            () = tokio::time::sleep(args.timings.poll * 2) => {}
            () = args.host.inventory_changed() => {}
            () = leader_changed.notified() => {}
        }
    }
}

async fn tick(period: Duration, node: ActorRef<NodeMsg>) {
    let mut interval = tokio::time::interval(period.max(Duration::from_millis(5)));
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        interval.tick().await;
        if node.cast(NodeMsg::Tick).is_err() {
            return;
        }
    }
}
