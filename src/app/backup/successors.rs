//! Whether the acts of a backup's successors count.
//!
//! A cluster that changed after its takeover has run beside its successor, as production does beside a drill on a copy of
//! its store. Only the operator knows whether that successor's erasures were meant.

use std::collections::BTreeMap;

use cluster::backup::Backup;
use ulid::Ulid;

use crate::roles::ownership::takeover::succession;
use crate::store::{ObjectStore, StoreError, keys};

/// What a restore does with such acts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum SuccessorActs {
    /// They were meant.
    Repeat,
    /// They were part of a drill.
    Ignore,
}

impl SuccessorActs {
    /// The content of a [`keys::acts_choice`].
    fn name(self) -> &'static str {
        match self {
            Self::Repeat => "repeat",
            Self::Ignore => "ignore",
        }
    }

    async fn read(store: &dyn ObjectStore, cluster: &str) -> Result<Option<Self>, StoreError> {
        match store.get(&keys::acts_choice(cluster)).await {
            Ok(name) => Ok([Self::Repeat, Self::Ignore]
                .into_iter()
                .find(|choice| name == choice.name())),
            Err(StoreError::NotFound(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }
}

/// The clusters that followed a backup's cluster on a store.
#[derive(Debug, Default)]
pub(super) struct Successors {
    /// The backup's cluster and its successors, in order.
    pub(super) line: Vec<String>,
    /// The clusters whose acts are not repeated.
    pub(super) ignored: Vec<String>,
    /// The acts that need a choice, if none was given.
    undecided: Vec<String>,
    /// The choices to record.
    chosen: Vec<(String, SuccessorActs)>,
}

impl Successors {
    /// `choice` applies to the successors that need one. If none does, it corrects the recorded choices, and
    /// without those it applies to all successors.
    pub(super) async fn read(
        store: &dyn ObjectStore,
        backup: &Backup,
        choice: Option<SuccessorActs>,
    ) -> Result<Self, StoreError> {
        let mut successors = Self {
            line: succession(store, &backup.cluster_id).await?,
            ..Self::default()
        };
        let mut choices = BTreeMap::new();
        let mut forked = Vec::new();
        let mut is_forked = false;
        for cluster in successors.line.iter().skip(1) {
            // Its ID dates the takeover, because a copy of the store has other modification times.
            is_forked |=
                Ulid::from_string(cluster).is_ok_and(|id| id.timestamp_ms() < backup.state.now.0);
            if let Some(recorded) = SuccessorActs::read(store, cluster).await? {
                choices.insert(cluster.clone(), recorded);
                // The restore that recorded it continued the backup's log.
                is_forked = false;
            } else if is_forked {
                forked.push(cluster.clone());
            }
        }
        if let Some(choice) = choice {
            if forked.is_empty() {
                forked.extend(choices.keys().cloned());
            }
            if forked.is_empty() {
                forked.extend(successors.line.iter().skip(1).cloned());
            }
            successors.chosen = forked
                .into_iter()
                .map(|cluster| (cluster, choice))
                .collect();
            choices.extend(successors.chosen.clone());
        } else {
            for cluster in forked {
                let acts = store.list(&keys::act(&cluster, &"").0).await?;
                successors
                    .undecided
                    .extend(acts.into_iter().map(|act| act.key.0));
                // Recorded only if none has acts, so that the next restore does not ask about this one's cluster.
                successors
                    .chosen
                    .push((cluster.clone(), SuccessorActs::Repeat));
                // For the report of a check.
                choices.insert(cluster, SuccessorActs::Ignore);
            }
            successors.undecided.sort_unstable();
        }
        // An ignored drill can also precede the backup's cluster, and a revocation applies to any backup.
        for cluster in store.children(keys::ACTS).await? {
            let choice = if successors.line.contains(&cluster) {
                choices.get(&cluster).copied()
            } else {
                SuccessorActs::read(store, &cluster).await?
            };
            if choice == Some(SuccessorActs::Ignore) {
                successors.ignored.push(cluster);
            }
        }
        Ok(successors)
    }

    /// Whether a drill may have deleted files since the last restore of this log.
    pub(super) fn may_include_drill(&self) -> bool {
        !self.chosen.is_empty()
    }

    /// Why the restore needs the operator's choice.
    pub(super) fn problem(&self) -> Option<String> {
        const SHOWN: usize = 20;
        if self.undecided.is_empty() {
            return None;
        }
        let describe = |key: &String| Some(key.splitn(3, '.').nth(2)?.replace('.', " "));
        let mut acts: Vec<String> = self
            .undecided
            .iter()
            .take(SHOWN)
            .filter_map(describe)
            .collect();
        if self.undecided.len() > SHOWN {
            acts.push(format!(
                "and {} more in `{}`",
                self.undecided.len() - SHOWN,
                keys::ACTS
            ));
        }
        Some(format!(
            "the backup's cluster kept changing after another restore had taken this store over, as when a drill \
             runs on a copy of the store. The restored cluster has these acts: {}. If they were part of a drill, \
             add --successor-acts ignore; if they were meant, add --successor-acts repeat",
            acts.join(", ")
        ))
    }

    /// Stores the operator's choice for later restores.
    pub(super) async fn record(&self, store: &dyn ObjectStore) -> Result<(), StoreError> {
        for (cluster, choice) in &self.chosen {
            store
                .put(keys::acts_choice(cluster), choice.name().into())
                .await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use cluster::State;
    use cluster::model::{LogTime, ObjectKey};

    use super::*;
    use crate::roles::ownership::takeover::take_over;
    use crate::store::LocalStore;

    #[tokio::test]
    async fn each_drill_needs_one_choice() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let [production, drill, next] =
            [1, 100, 300].map(|time| Ulid::from_parts(time, 0).to_string());
        let read = async |cluster: &str, changed, choice| {
            let mut state = State::default();
            state.now = LogTime(changed);
            let backup = Backup {
                cluster_id: cluster.to_owned(),
                state,
            };
            Successors::read(&store, &backup, choice).await.unwrap()
        };
        let erase = async |cluster: &str| {
            store
                .put(keys::act(cluster, &"9.9.erase.a"), "".into())
                .await
                .unwrap()
        };

        take_over(&store, &production, &drill).await.unwrap();
        assert_eq!(
            read(&production, 200, None).await.problem(),
            None,
            "no acts"
        );
        erase(&drill).await;
        let older = read(&production, 50, None).await;
        assert!(older.problem().is_none() && older.ignored.is_empty());
        assert!(!older.may_include_drill());
        // A rehearsal while production was stopped.
        let rehearsed = read(&production, 50, Some(SuccessorActs::Ignore)).await;
        assert_eq!(rehearsed.ignored, [&*drill]);
        let problem = read(&production, 200, None).await.problem().unwrap();
        assert!(problem.contains("these acts: erase a."), "{problem}");

        let chosen = read(&production, 200, Some(SuccessorActs::Ignore)).await;
        assert_eq!(chosen.ignored, [&*drill]);
        chosen.record(&store).await.unwrap();
        // A stored format.
        let marker = ObjectKey(format!("markers/acts-choice-v1-{drill}"));
        assert_eq!(store.get(&marker).await.unwrap(), "ignore");
        take_over(&store, &production, &next).await.unwrap();
        erase(&next).await;
        for (cluster, changed) in [(&production, 50), (&production, 200), (&next, 400)] {
            let later = read(cluster, changed, None).await;
            assert_eq!(later.problem(), None);
            assert_eq!(later.ignored, [&*drill]);
        }
        assert!(read(&drill, 150, None).await.ignored.is_empty());
        assert!(
            read(&production, 200, Some(SuccessorActs::Repeat))
                .await
                .ignored
                .is_empty()
        );

        // Production has also outlived the second restore.
        assert!(read(&production, 400, None).await.problem().is_some());
        assert_eq!(
            read(&production, 400, Some(SuccessorActs::Repeat))
                .await
                .ignored,
            [&*drill]
        );
    }
}
