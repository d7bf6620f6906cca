//! The costs of this node's attempts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cluster::command::{AttemptCost, Report};
use cluster::model::{CostMeter, Epoch, process_cpu_time};

use crate::poll::{Held, PollReply};

#[derive(Debug, Default)]
pub(super) struct Costs {
    meters: BTreeMap<Epoch, CostMeter>,
    /// The process ID of each slot's worker, and its CPU time at the last sample.
    workers: BTreeMap<usize, (u32, Duration)>,
}

impl Costs {
    /// Starts metering the assignments of `reply`. One that is sent again keeps its meter.
    pub(super) fn track(&mut self, reply: &PollReply) {
        for assignment in reply.assign.iter().flatten() {
            self.meters
                .entry(assignment.granted.epoch)
                .or_insert_with(|| assignment.extension.meter.clone());
        }
    }

    /// Charges `attempt` the CPU time that a slot's worker has used since the last sample.
    pub(super) fn sample(&mut self, slot: usize, pid: u32, attempt: Option<Epoch>) {
        let Some(now) = process_cpu_time(pid) else {
            return;
        };
        let previous = self
            .workers
            .insert(slot, (pid, now))
            .filter(|(previous, _)| *previous == pid);
        if let Some(meter) = attempt.and_then(|epoch| self.meters.get(&epoch)) {
            meter.add_cpu(now.saturating_sub(previous.map_or(Duration::ZERO, |(_, time)| time)));
        }
    }

    /// The costs of `reports`. Drops the meters of attempts that are neither among them nor `held`.
    pub(super) fn collect(&mut self, held: &[Held], reports: &[Report]) -> Vec<AttemptCost> {
        let reported = reports.iter().map(|report| report.epoch);
        let known: BTreeSet<Epoch> = held.iter().map(|held| held.epoch).chain(reported).collect();
        self.meters.retain(|epoch, _| known.contains(epoch));
        let cost = |report: &Report| {
            Some((
                report.task,
                report.epoch,
                self.meters.get(&report.epoch)?.total(),
            ))
        };
        reports.iter().filter_map(cost).collect()
    }
}
