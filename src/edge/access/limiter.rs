//! Counts the requests of clients: in Redis, where all servers count together, or else in this process.
//! While Redis does not answer, each server lets its part of the rate pass.

use std::fmt;
use std::time::Instant;

use super::bucket::{Buckets, Holder, Level, Rate};
use super::shared_buckets::{Act, RedisAddress, SharedBuckets};
use crate::context::Parts;
use crate::telemetry::metrics;

/// Holds clients to a rate.
pub(crate) struct Limiter {
    rate: Rate,
    own: Buckets,
    together: Option<Together>,
}

/// What it takes to count together with other servers.
struct Together {
    buckets: SharedBuckets,
    /// How many servers there are, this one included.
    servers: Box<dyn Fn() -> u32 + Send + Sync>,
}

impl fmt::Debug for Limiter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Limiter")
            .field("rate", &self.rate)
            .finish_non_exhaustive()
    }
}

impl Limiter {
    /// As the operator decided; none for no limit.
    pub(crate) fn of(parts: &Parts) -> Option<Self> {
        let limits = &parts.config.limits;
        let rate = Rate::new(limits.requests_per_minute, limits.burst)?;
        let Some(redis) = &parts.config.redis else {
            return Some(Self::alone(rate));
        };
        let observer = parts.observer.clone();
        let cluster_id = observer.raft().cluster_id;
        let servers = move || observer.servers();
        Some(Self::together(rate, redis.clone(), &cluster_id, servers))
    }

    fn alone(rate: Rate) -> Self {
        Self {
            rate,
            own: Buckets::default(),
            together: None,
        }
    }

    fn together(
        rate: Rate,
        redis: RedisAddress,
        cluster_id: &str,
        servers: impl Fn() -> u32 + Send + Sync + 'static,
    ) -> Self {
        let together = Together {
            buckets: SharedBuckets::new(redis, cluster_id),
            servers: Box::new(servers),
        };
        Self {
            together: Some(together),
            ..Self::alone(rate)
        }
    }

    /// What clients are held to.
    pub(crate) fn rate(&self) -> Rate {
        self.rate
    }

    /// Takes a token, or returns what the bucket lacks.
    pub(crate) async fn take(&self, holder: &Holder, now: Instant) -> Result<Level, Level> {
        match self.ask(Act::Take, holder).await {
            Ok(answer) => {
                // Were the own bucket full when Redis goes, another burst would pass.
                if let (Ok(_), Some(together)) = (&answer, &self.together) {
                    let part = self.rate.part((together.servers)());
                    let _ = self.own.take(part, holder, now);
                }
                answer
            }
            Err(rate) => {
                if self.together.is_some() {
                    metrics::limited_without_redis();
                }
                self.own.take(rate, holder, now)
            }
        }
    }

    /// Puts back a token that was not used.
    pub(crate) async fn put_back(&self, holder: &Holder, now: Instant) -> Level {
        match self.ask(Act::PutBack, holder).await {
            Ok(Ok(level) | Err(level)) => level,
            Err(rate) => self.own.put_back(rate, holder, now),
        }
    }

    /// What the bucket holds.
    pub(crate) async fn look(&self, holder: &Holder, now: Instant) -> Level {
        match self.ask(Act::Look, holder).await {
            Ok(Ok(level) | Err(level)) => level,
            Err(rate) => self.own.look(rate, holder, now),
        }
    }

    /// What Redis answers, or else the rate that this process is to keep by itself.
    async fn ask(&self, act: Act, holder: &Holder) -> Result<Result<Level, Level>, Rate> {
        let Some(together) = &self.together else {
            return Err(self.rate);
        };
        let answer = together.buckets.ask(act, self.rate, holder).await;
        answer.ok_or_else(|| self.rate.part((together.servers)()))
    }
}

#[cfg(test)]
mod tests;
