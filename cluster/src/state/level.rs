//! Raising the level, with the migrations that a level needs. [`Level`] names the rules.

use super::State;
use crate::command::{Outcome, Rejection};
use crate::model::{EventKind, Level};

impl State {
    /// Never lowers it. A level that this build does not know is refused: the code
    /// that feeds the log must reject it earlier, because other builds would raise the level.
    pub(super) fn raise_level(&mut self, level: Level) -> Outcome {
        if level.known().is_err() {
            return Outcome::Rejected(Rejection::WrongLevel);
        }
        let previous = self.level;
        self.level = previous.max(level);
        if previous < Level::PURGED_NAMES && self.level >= Level::PURGED_NAMES {
            for (job, ()) in self.deletions.purged.clone() {
                self.remove_filename(job);
            }
        }
        if previous < Level::FORMER_KEYS && self.level >= Level::FORMER_KEYS {
            self.has_former_key = self.has_trace_of_key();
        }
        if previous < Level::REDELIVERY && self.level >= Level::REDELIVERY {
            // An endpoint with the default events gets the new one too.
            let defaults = EventKind::defaults(previous);
            for (id, mut endpoint) in self.endpoints.clone() {
                if endpoint.events == defaults {
                    endpoint.events.push(EventKind::RenderDeliveryFailed);
                    self.endpoints.insert(id, endpoint);
                }
            }
        }
        if previous < Level::DELIVERY_ORDER && self.level >= Level::DELIVERY_ORDER {
            self.date_records();
        }
        Outcome::Accepted
    }
}
