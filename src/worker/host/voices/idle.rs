//! Engines that wait for the next text of their render, with their model loaded.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cluster::model::JobId;
use tokio::time::Instant;

use crate::host::engine_process::Engine;

/// Long enough for the grant of the next task.
const LINGER: Duration = Duration::from_secs(2);

#[derive(Debug)]
struct Idle {
    job: JobId,
    voice: String,
    until: Instant,
    engine: Engine,
}

/// An idle engine has the memory of the slot that it ran in, so every task that starts takes one or stops one.
#[derive(Debug, Clone, Default)]
pub(super) struct IdleEngines(Arc<Mutex<Vec<Idle>>>);

impl IdleEngines {
    fn all(&self) -> MutexGuard<'_, Vec<Idle>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn take(&self, job: JobId, voice: &str) -> Option<Engine> {
        let mut all = self.all();
        let Some(own) = all
            .iter()
            .position(|idle| idle.job == job && idle.voice == voice)
        else {
            all.pop();
            return None;
        };
        Some(all.remove(own).engine)
    }

    pub(super) fn stop_one(&self) {
        self.all().pop();
    }

    pub(super) fn keep(&self, job: JobId, voice: &str, engine: Engine) {
        let until = Instant::now() + LINGER;
        self.all().push(Idle {
            job,
            voice: voice.to_owned(),
            until,
            engine,
        });
        let engines = self.clone();
        tokio::spawn(async move {
            tokio::time::sleep_until(until).await;
            engines.all().retain(|idle| idle.until > until);
        });
    }
}
