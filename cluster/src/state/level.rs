//! The level of the state: what `apply` does, which commands exist, how snapshots are
//! written. Builds differ, logs are replayed, and every copy must come to the same state: so
//! a change of any of these is a new level, and a command raises it once every voter can.
//!
//! | level | since then |
//! | --- | --- |
//! | 0 | logs and snapshots without a level |
//! | 1 | running time beside log time; runs in attempts; boots in registrations; a lost lease counts only where its command says so; misfit reports count as failures; retention by age; fetch tasks |
//! | 2 | the log of a workspace's deliveries is held to a number |
//! | 3 | fetching sources again takes back the failures of the prepare that missed them |
//! | 4 | failures of the object store count for nothing |
//! | 5 | a job whose plan cannot be read is prepared anew; a draining node is not quarantined; secrets are sealed anew |
//! | 6 | nodes that cannot read a plan make the next one; a replan drops the plan; nodes are forgotten |
//! | 7 | a plan of sound alone has no segments |
//! | 8 | renders are purged and assets deleted; a job is bound to the fingerprint of the node whose plan is accepted |
//! | 9 | keys create keys that share their rate limit; workspace secrets are rotated; a purge reduces the stored request to its outline |
//! | 10 | projects and batches |
//! | 11 | prepare waits for transcribed chunks; transcription tasks |
//! | 12 | a purge removes the output's file name, also from renders that were purged earlier |
//! | 13 | stages of auxiliary tasks; standalone tasks of any type; usage counters; costs of attempts; uncharged restarts |
//! | 14 | usage counts also if it is reported after its job has ended |
//! | 15 | rows of batches are erased, and retries leave them out |
//! | 16 | workspace statuses, quota overrides and erasure; the scope, expiry and last use of keys |
//! | 17 | an output's key may name its subtitle file |
//! | 18 | a batch skips the rows that inherit the nil render |
//! | 19 | setbacks: waits for origins, free faults of nodes, one change of fingerprint; restarts count as losses, with backoff and probation |
//! | 20 | a stage without tasks pins its job to a capability; a standalone task may have a plan |
//! | 21 | a request or an import may name a render's stored file; a webhook URL may have credentials, and 2,083 characters |
//! | 22 | the CPU time of attempts is a usage counter |
//! | 23 | a failed delivery to a destination has an event, and is retried on request; admitting a job renews its assets; the state records that a key has existed |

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
        if previous < Level(12) && self.level >= Level(12) {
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
        Outcome::Accepted
    }
}
