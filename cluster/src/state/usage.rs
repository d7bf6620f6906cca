//! What each workspace had rendered, by day.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, RangeInclusive};

use imbl::OrdMap;

use super::State;
use crate::model::{Day, DayUsage, Epoch, JobId, Label, Level};

/// The usage counter of the CPU time that a workspace's attempts took, in milliseconds.
pub const CPU_MILLIS: Label = Label::new("cpu_ms").expect("a valid label");

/// How long a repeated report is recognised. A node repeats it until a leader has confirmed it.
const REPEAT_WINDOW_MILLIS: u64 = 3_600_000;

/// The usage of one workspace on one day (UTC).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UsageRow {
    /// The day.
    pub day: Day,
    /// The workspace.
    pub workspace: String,
    /// Completed renders.
    pub usage: DayUsage,
    /// Completed tasks.
    pub tasks: u64,
    /// Named counters.
    pub counters: BTreeMap<Label, u64>,
}

/// The workspaces in a map, with one lookup for each.
fn workspaces_in<V>(map: &OrdMap<(String, Day), V>) -> impl Iterator<Item = &str> {
    let firsts = std::iter::successors(map.keys().next(), move |(workspace, _)| {
        let last = (workspace.clone(), Day(u32::MAX));
        let mut later = map.range((Bound::Excluded(last), Bound::Unbounded));
        later.next().map(|(key, _)| key)
    });
    firsts.map(|(workspace, _)| workspace.as_str())
}

impl State {
    pub(super) fn workspaces_with_usage(&self) -> BTreeSet<&str> {
        workspaces_in(&self.usage)
            .chain(workspaces_in(&self.task_counts))
            .chain(workspaces_in(&self.counters))
            .collect()
    }

    /// The usage of one workspace or of all, by day and then by name, without idle days.
    pub fn daily_usage(&self, workspace: Option<&str>, days: RangeInclusive<Day>) -> Vec<UsageRow> {
        let (first, last) = days.into_inner();
        let names = match workspace {
            _ if first > last => BTreeSet::new(),
            Some(name) => BTreeSet::from([name]),
            None => self.workspaces_with_usage(),
        };
        let mut keys = BTreeSet::<&(String, Day)>::new();
        for name in names {
            let range = (name.to_owned(), first)..=(name.to_owned(), last);
            keys.extend(self.usage.range(range.clone()).map(|(key, _)| key));
            keys.extend(self.task_counts.range(range.clone()).map(|(key, _)| key));
            keys.extend(self.counters.range(range).map(|(key, _)| key));
        }
        let row = |key: &(String, Day)| UsageRow {
            day: key.1,
            workspace: key.0.clone(),
            usage: self.usage.get(key).copied().unwrap_or_default(),
            tasks: self.task_counts.get(key).copied().unwrap_or_default(),
            counters: self.counters.get(key).cloned().unwrap_or_default(),
        };
        let mut rows: Vec<UsageRow> = keys.into_iter().map(row).collect();
        rows.sort_by_key(|row| row.day);
        rows
    }

    pub(super) fn count_render(&mut self, job: JobId, day: Day) {
        let Some(job) = self.jobs.get(&job) else {
            return;
        };
        let Some(artifact) = &job.artifact else {
            return;
        };
        let rate = artifact.rate;
        let millis = u128::from(artifact.frames) * u128::from(rate.denominator()) * 1000
            / u128::from(rate.numerator());
        let entry = (job.workspace.clone(), day);
        let usage = self.usage.entry(entry).or_default();
        usage.renders += 1;
        usage.output_millis = usage
            .output_millis
            .saturating_add(u64::try_from(millis).unwrap_or(u64::MAX));
        usage.output_bytes = usage.output_bytes.saturating_add(artifact.object.size);
    }

    /// Counts the usage of the attempt `epoch`, once.
    pub(super) fn add_to_counters(
        &mut self,
        workspace: &str,
        epoch: Epoch,
        amounts: &[(Label, u64)],
    ) {
        if self.level >= Level::LATE_USAGE && !amounts.is_empty() {
            if self.counted.contains_key(&epoch) {
                return;
            }
            while let Some(&(oldest, time)) = self.counted.get_min()
                && self.ran.millis_since(time) > REPEAT_WINDOW_MILLIS
            {
                self.counted.remove(&oldest);
            }
            self.counted.insert(epoch, self.ran);
        }
        for &(name, amount) in amounts {
            self.add_to_counter(workspace.to_owned(), name, amount);
        }
    }

    pub(super) fn add_to_counter(&mut self, workspace: String, name: Label, amount: u64) {
        let day = self.counters.entry((workspace, Day::of(self.now)));
        let total = day.or_default().entry(name).or_default();
        *total = total.saturating_add(amount);
    }

    /// The named usage counters of `workspace` from `day` on.
    pub fn counters_since(&self, workspace: &str, day: Day) -> BTreeMap<Label, u64> {
        let mut totals = BTreeMap::<Label, u64>::new();
        let days = self.counters.range((workspace.to_owned(), day)..);
        for (name, amount) in days
            .take_while(|((owner, _), _)| owner == workspace)
            .flat_map(|(_, counters)| counters)
        {
            let total = totals.entry(*name).or_default();
            *total = total.saturating_add(*amount);
        }
        totals
    }

    /// What `workspace` had rendered from `day` on.
    pub fn usage_since(&self, workspace: &str, day: Day) -> DayUsage {
        let from = (workspace.to_owned(), day);
        self.usage
            .range(from..)
            .take_while(|((owner, _), _)| owner == workspace)
            .fold(DayUsage::default(), |sum, (_, day)| DayUsage {
                renders: sum.renders + day.renders,
                output_millis: sum.output_millis.saturating_add(day.output_millis),
                output_bytes: sum.output_bytes.saturating_add(day.output_bytes),
            })
    }
}
