//! The forms that levels 25 and 26 give to the admissions of a history.

#[path = "level_25.rs"]
mod level_25;

use std::collections::BTreeSet;

use cluster::State;
use cluster::command::{Adoption, Command, KeyedRender};
use cluster::model::{Digest, JobId, Level};

use super::Step;

impl Step {
    pub(super) fn wrap(&self, state: &State, command: Command) -> Command {
        let is_read = |_: &JobId| state.level >= Level::READERS && self.later % 2 == 0;
        let renders: BTreeSet<_> = state.jobs.keys().copied().take(3).filter(is_read).collect();
        let has_keys = state.level >= Level::DELIVERY_ORDER && self.later % 3 != 0;
        let key = Digest([u8::from(self.spoil > 200); 32]);
        let original = state.jobs.keys().next().copied();
        match command {
            Command::AdmitRender(new) if has_keys => Command::AdmitKeyed(Box::new(KeyedRender {
                new,
                origin: None,
                renders,
                key,
                original: original.filter(|_| self.spoil < 99),
            })),
            Command::ExpireUploads if has_keys && state.unadopted().next().is_some() => {
                let adoption = |render| Adoption {
                    render,
                    key: (!self.is_spoilt()).then_some(key),
                    is_expired: self.pick[0] < 60,
                };
                Command::AdoptRenders(state.jobs.keys().copied().map(adoption).collect())
            }
            other => level_25::reading(other, renders).1,
        }
    }
}
