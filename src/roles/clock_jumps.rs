//! Log time that does not count towards retention, because a correction of the clock skipped it. The object store has the
//! list, so that it applies on every server and after a restore.

use std::ops::Range;
use std::time::Duration;

use cluster::model::LogTime;
use serde::{Deserialize, Serialize};

use crate::store::{ObjectStore, StoreError, keys};

/// Disjoint spans, oldest first. Its JSON is a stored format.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClockJumps(Vec<Range<LogTime>>);

impl ClockJumps {
    pub(crate) async fn read(store: &dyn ObjectStore) -> Result<Self, StoreError> {
        let key = keys::clock_jumps();
        match store.get(&key).await {
            Ok(json) => serde_json::from_slice(&json).map_err(|_| StoreError::Damaged(key)),
            Err(StoreError::NotFound(_)) => Ok(Self::default()),
            Err(error) => Err(error),
        }
    }

    /// Reads the list at a start, and adds the last jump of this server's own log to it.
    pub(crate) async fn publish(
        store: &dyn ObjectStore,
        own: Option<Range<LogTime>>,
    ) -> anyhow::Result<Self> {
        let stored = match Self::read(store).await {
            Err(StoreError::Damaged(key)) => anyhow::bail!(
                "`{key}` is damaged. It lists the time that clock corrections have skipped, without which files \
                 could expire early. Restore it from a copy of the store. If there is none, add the skipped time to \
                 the retention settings, and delete it"
            ),
            stored => stored?,
        };
        let jumps = stored.with(own);
        if jumps != stored {
            let json = serde_json::json!(jumps).to_string();
            match store.put(keys::clock_jumps(), json.into()).await {
                // The next start retries.
                Err(StoreError::Full) => {
                    tracing::error!("failed to record the clock's jump: the object store is full");
                }
                written => drop(written?),
            }
        }
        Ok(jumps)
    }

    /// The union with `others`. A restored backup can skip the same time again.
    fn with(&self, others: impl IntoIterator<Item = Range<LogTime>>) -> Self {
        let mut spans: Vec<Range<LogTime>> = self.0.iter().cloned().chain(others).collect();
        spans.sort_by_key(|span| span.start);
        let mut merged: Vec<Range<LogTime>> = Vec::new();
        for span in spans {
            match merged.last_mut() {
                Some(last) if span.start <= last.end => last.end = last.end.max(span.end),
                _ => merged.push(span),
            }
        }
        Self(merged)
    }

    /// Those that are over. Log time can be within a jump again after a restore.
    pub(crate) fn ended_by(&self, now: LogTime) -> Self {
        let ended = self.0.iter().filter(|jump| jump.end <= now);
        Self(ended.cloned().collect())
    }

    /// The log time before `now` that contains `retention` of counted time. Nothing older is before its
    /// [`Self::expiry`].
    pub(crate) fn extend(&self, retention: Duration, now: LogTime) -> Duration {
        let mut extended = retention;
        for jump in self.0.iter().rev().filter(|jump| jump.start <= now) {
            if between(jump.end, now) < extended {
                extended = extended.saturating_add(between(jump.start, jump.end));
            }
        }
        extended
    }

    /// When `retention` of counted time has passed since `start`.
    pub(crate) fn expiry(&self, start: LogTime, retention: Duration) -> LogTime {
        let mut expiry =
            start.plus_millis(u64::try_from(retention.as_millis()).unwrap_or(u64::MAX));
        for jump in &self.0 {
            if jump.start <= expiry {
                expiry = expiry.plus_millis(jump.end.millis_since(jump.start.max(start)));
            }
        }
        expiry
    }
}

fn between(start: LogTime, end: LogTime) -> Duration {
    Duration::from_millis(end.millis_since(start))
}

#[cfg(test)]
mod tests {
    use cluster::model::ObjectKey;

    use super::*;
    use crate::store::LocalStore;

    /// The key and its content are literal, because they are stored formats.
    #[tokio::test]
    async fn a_record_expires_after_its_retention_of_counted_time() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let json = r#"[{"start":100,"end":135},{"start":150,"end":160}]"#;
        store
            .put(ObjectKey("markers/clock-jumps-v1".into()), json.into())
            .await
            .unwrap();
        ClockJumps::publish(&store, Some(LogTime(145)..LogTime(200)))
            .await
            .unwrap();
        let jumps = ClockJumps::read(&store).await.unwrap();

        let retention = Duration::from_millis(30);
        let ticks = || (0..100).chain(135..145).chain(200..300).map(LogTime);
        for (created, expiry) in ticks().zip(ticks().skip(30)) {
            assert_eq!(jumps.expiry(created, retention), expiry);
            for time in ticks() {
                let is_expired = between(created, time) >= jumps.extend(retention, time);
                assert_eq!(is_expired, time >= expiry, "{created} {time}");
            }
        }
        assert_eq!(jumps.extend(Duration::MAX, LogTime(300)), Duration::MAX);

        // Also while log time is within a jump.
        for created in (0..300).map(LogTime) {
            for time in (0..jumps.expiry(created, retention).0).map(LogTime) {
                assert!(
                    between(created, time) < jumps.extend(retention, time),
                    "{created} {time}"
                );
            }
        }
    }

    #[tokio::test]
    async fn a_damaged_list_stays_and_names_its_remedy() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        for damaged in ["", "[{"] {
            store
                .put(keys::clock_jumps(), damaged.into())
                .await
                .unwrap();
            let own = Some(LogTime(1)..LogTime(2));
            let error = ClockJumps::publish(&store, own)
                .await
                .unwrap_err()
                .to_string();
            assert!(
                error.contains("markers/clock-jumps-v1") && error.contains("Restore it"),
                "{error}"
            );
            assert_eq!(store.get(&keys::clock_jumps()).await.unwrap(), damaged);
        }
    }
}
