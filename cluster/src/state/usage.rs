//! What each workspace had rendered, by day.

use std::collections::BTreeMap;

use super::State;
use crate::model::{Day, DayUsage, Epoch, JobId, Label, Level};

/// How long a repeated report is recognised. A node repeats it until a leader has confirmed it.
const REPEAT_WINDOW_MILLIS: u64 = 3_600_000;

impl State {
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
            let day = self
                .counters
                .entry((workspace.to_owned(), Day::of(self.now)))
                .or_default();
            let total = day.entry(name).or_default();
            *total = total.saturating_add(amount);
        }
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
