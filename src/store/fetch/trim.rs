//! Which sources leave the store: those that were not used for as long as uploads and imports are
//! kept, and, where there are too many or the disk is short of room, those that were used longest
//! ago.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use framelane_types::{LogTime, ObjectKey};

use super::Fetcher;
use crate::sweep::Sweep;
use crate::{StoreError, keys};

/// The default of `retention.assets`.
pub(super) const KEPT_UNUSED: Duration = Duration::from_secs(30 * 86_400);

/// Which sources must stay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Needs {
    /// One used at or after this moment may be needed, by the clock of the store.
    pub used_from: LogTime,
    /// The same by this process's clock, for its own uses. Nothing: before it began.
    pub used_here_from: Option<Instant>,
    /// These are uploads' and imports', which cannot be fetched again, and those that renders
    /// under way are known to use.
    pub named: BTreeSet<ObjectKey>,
}

impl Needs {
    fn is_recent(&self, used: Instant) -> bool {
        self.used_here_from.is_none_or(|from| used >= from)
    }
}

/// The unwanted sources that are still stored.
#[derive(Debug, Default)]
pub struct Undeleted {
    /// Those that may be needed.
    pub in_use: BTreeSet<ObjectKey>,
    /// Those whose deletion has to be retried.
    pub failed: BTreeSet<ObjectKey>,
}

impl Fetcher {
    /// Has [`Fetcher::trim`] remove what was not used for `unused`, however much room there is.
    #[must_use]
    pub fn keeping_for(mut self, unused: Duration) -> Self {
        self.kept_unused = unused;
        self
    }

    /// Deletes the `unwanted` sources as a round of `sweep`, except those that `needs()` may cover.
    ///
    /// # Errors
    /// When the sources cannot be listed.
    pub async fn delete(
        &self,
        sweep: &Sweep,
        unwanted: &BTreeSet<ObjectKey>,
        needs: impl FnOnce() -> Needs + Send,
    ) -> Result<Undeleted, StoreError> {
        let mut kept = Undeleted::default();
        if unwanted.is_empty() {
            return Ok(kept);
        }
        let _alone = self.storing.lock().await;
        let mut sources = self.store.list(keys::SOURCES).await?;
        sources.retain(|source| unwanted.contains(&source.key));
        let needs = needs();
        let mut due = Vec::new();
        for source in sources {
            let is_used_here = self
                .uses()
                .get(&source.key)
                .is_some_and(|at| needs.is_recent(*at));
            if is_used_here
                || source.used_at >= needs.used_from
                || needs.named.contains(&source.key)
            {
                kept.in_use.insert(source.key);
            } else {
                due.push(source.key);
            }
        }
        let deleted = sweep.delete(&*self.store, due.clone()).await;
        kept.failed = due
            .into_iter()
            .filter(|key| !deleted.contains_key(key))
            .collect();
        Ok(kept)
    }

    /// Removes the sources that were not used for long. Of the others those go that were used
    /// longest ago, until `max_bytes` hold the rest and the disk has room for more. Those of
    /// `needs()` and the files that assets own stay and do not count; `needs` is called once nothing can be taken into use.
    /// A source that `sweep` cannot delete displaces others only if the disk is short of space.
    ///
    /// # Errors
    /// When the sources cannot be listed.
    pub async fn trim(
        &self,
        sweep: &Sweep,
        max_bytes: u64,
        needs: impl FnOnce() -> Needs + Send,
    ) -> Result<(), StoreError> {
        let _alone = self.storing.lock().await;
        let needs = needs();
        let mut sources = self.store.list(keys::SOURCES).await?;
        sources.retain(|source| {
            keys::owner_of(&source.key).is_none() && !needs.named.contains(&source.key)
        });
        sources.sort_by_key(|source| source.used_at);
        let total: u64 = sources.iter().map(|source| source.size).sum();
        let mut shortage = self.marks.as_ref().map_or(0, |marks| marks.shortage());
        let mut excess = total.saturating_sub(max_bytes);
        // `used_from` is never later than the store's present time. The clock of this machine is
        // not compared with the store's.
        let unused = u64::try_from(self.kept_unused.as_millis()).unwrap_or(u64::MAX);
        let kept_from = needs.used_from.minus_millis(unused);
        self.uses().retain(|_, at| needs.is_recent(*at));
        let mut due = Vec::new();
        for source in sources {
            let may_stay = excess == 0 && shortage == 0 && source.used_at >= kept_from;
            if may_stay || source.used_at >= needs.used_from {
                break;
            }
            if self.uses().contains_key(&source.key) {
                continue;
            }
            excess = excess.saturating_sub(source.size);
            if sweep.failures_of("delete", &source.key) == 0 {
                shortage = shortage.saturating_sub(source.size);
            }
            due.push(source.key);
        }
        sweep.delete(&*self.store, due).await;
        Ok(())
    }
}
