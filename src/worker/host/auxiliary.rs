//! The driver of auxiliary tasks. It looks results up in the cache, validates, caches and stores them, and counts their
//! usage. A kind of task implements [`AuxiliaryTask`], and has a row in [`KINDS`].

use std::path::Path;
use std::sync::atomic::AtomicU64;

use actors::ports::Assignment;
use async_trait::async_trait;
use bytes::Bytes;
use cluster::model::{Digest, Failure, Label, ObjectKey, ObjectRef, TaskKind, TaskOutput};
use framelane_timeline::faces::FACES;
use framelane_timeline::speech::SPEAK;
use futures::future::BoxFuture;

use super::files::Files;
use super::speech::Cache;
use super::{Shared, accept, audio, faces, segment_cache, speech, stages, voices, with_progress};
use crate::failure;
use crate::order::Order;
use crate::plan::ContentDigest;
use crate::store::speech_cache::Entries;
use crate::store::{StoreError, keys};
use crate::telemetry::metrics;

type Load = for<'a> fn(Attempt<'a>, u32) -> BoxFuture<'a, Result<Box<dyn AuxiliaryTask>, Failure>>;

static KINDS: [(Label, Load); 5] = [
    (Label::TRANSCRIBE, load::<speech::Transcribe>),
    (SPEAK, load::<voices::tasks::Speak>),
    (FACES, load::<faces::DetectFaces>),
    (audio::MIX, load::<audio::MixAudio>),
    (audio::ENCODE, load::<audio::EncodeAudio>),
];

/// The labels of all kinds of auxiliary task.
pub fn auxiliary_labels() -> impl Iterator<Item = &'static str> {
    KINDS.iter().map(|(label, _)| label.as_str())
}

fn load<T: AuxiliaryTask>(
    attempt: Attempt<'_>,
    index: u32,
) -> BoxFuture<'_, Result<Box<dyn AuxiliaryTask>, Failure>> {
    Box::pin(async move { Ok(Box::new(T::load(attempt, index).await?) as Box<dyn AuxiliaryTask>) })
}

/// An attempt on this node.
#[derive(Clone, Copy)]
pub(super) struct Attempt<'a> {
    pub(super) shared: &'a Shared,
    pub(super) assignment: &'a Assignment,
}

impl Attempt<'_> {
    /// A new key for an output.
    pub(super) fn key(self, extension: &str) -> ObjectKey {
        let granted = &self.assignment.granted;
        keys::attempt(
            granted.task.job,
            granted.task.kind,
            granted.epoch,
            extension,
        )
    }
}

/// Where a result is cached.
pub(super) enum CacheKey {
    /// Among the results of models for `source`, where previews find it too.
    Model { source: Digest, name: String },
    /// Like a segment: a large file is copied unread, and its readers verify it. `None`: nowhere.
    File(Option<ContentDigest>),
}

/// What differs between the kinds of task. One implements either `run` or `order`.
#[async_trait]
pub(super) trait AuxiliaryTask: Send + Sync + 'static {
    /// Reads the task `index` of the attempt's stage.
    async fn load(attempt: Attempt<'_>, index: u32) -> Result<Self, Failure>
    where
        Self: Sized;

    async fn cache_key(&self, attempt: Attempt<'_>) -> Result<CacheKey, Failure>;

    /// Computes the cache entry on the node, within a timeout. `None`: that takes a worker.
    async fn run(&self, _attempt: Attempt<'_>) -> Result<Option<Bytes>, Failure> {
        Ok(None)
    }

    /// Stages the inputs of the worker.
    async fn order(
        &self,
        _files: &mut Files<'_>,
        _assignment: &Assignment,
    ) -> Result<Order, Failure> {
        Err(failure::engine("this task type does not run in a worker"))
    }

    /// Validates the entry of a [`CacheKey::Model`], wherever it comes from, and returns the task's result.
    fn parse(&self, _attempt: Attempt<'_>, _entry: &Bytes) -> Option<Bytes> {
        None
    }

    /// Completes the worker's file of a [`CacheKey::File`].
    async fn seal(&self, _file: &Path) -> std::io::Result<()> {
        Ok(())
    }

    /// The counter and amount that computing it adds.
    fn usage(&self) -> Option<(Label, u64)> {
        None
    }

    /// The fixed key of a result that may cost money. Retries reuse it, and concurrent tasks share one computation.
    fn paid_key(&self, _attempt: Attempt<'_>) -> Option<ObjectKey> {
        None
    }

    /// Whether a result of `run` only repeats an existing one, and so adds no usage.
    fn is_free(&self, _result: &Bytes) -> bool {
        false
    }

    /// Whether an existing result was computed by an earlier attempt, whose report was lost.
    fn is_unreported(&self, _attempt: Attempt<'_>, _result: &Bytes) -> bool {
        false
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Computed,
    Reused,
}

/// An attempt at an auxiliary task.
pub(super) struct Driver<'a> {
    pub(super) task: Box<dyn AuxiliaryTask>,
    attempt: Attempt<'a>,
    label: &'static str,
    key: CacheKey,
}

impl<'a> Driver<'a> {
    /// `None`: the task is not auxiliary.
    pub(super) async fn of(
        shared: &'a Shared,
        assignment: &'a Assignment,
    ) -> Result<Option<Self>, Failure> {
        let Some((label, index)) = stages::work(assignment) else {
            return Ok(None);
        };
        let unknown =
            || failure::engine(format!("this node cannot run `{label}` tasks; upgrade it"));
        let (label, load) = KINDS
            .iter()
            .find(|(known, _)| *known == label)
            .ok_or_else(unknown)?;
        let attempt = Attempt { shared, assignment };
        let task = load(attempt, index).await?;
        let key = task.cache_key(attempt).await?;
        Ok(Some(Self {
            task,
            attempt,
            label: label.as_str(),
            key,
        }))
    }

    /// The output, if the result exists.
    pub(super) async fn reuse(&self) -> Result<Option<TaskOutput>, Failure> {
        if let CacheKey::File(key) = self.key {
            let restored = segment_cache::restore_as(self.attempt, self.label, key).await;
            return Ok(restored.map(|object| self.output(object, Origin::Reused)));
        }
        let mut result = self.paid_result().await?;
        if let Some((entries, name)) = self.entries().filter(|_| result.is_none()) {
            result = entries
                .get(name)
                .await
                .and_then(|entry| self.task.parse(self.attempt, &entry));
            result
                .iter()
                .for_each(|hit| metrics::cache_hit(self.label, hit.len() as u64));
        }
        let Some(result) = result else {
            return Ok(None);
        };
        let origin = if self.task.is_unreported(self.attempt, &result) {
            Origin::Computed
        } else {
            Origin::Reused
        };
        self.store(result, origin).await.map(Some)
    }

    /// The output, unless it takes a worker.
    pub(super) async fn run(&self, progress: &AtomicU64) -> Result<Option<TaskOutput>, Failure> {
        if matches!(self.key, CacheKey::File(_)) {
            return Ok(None);
        }
        let work = async {
            if let Some(output) = self.reuse().await? {
                return Ok(Some(output));
            }
            let lock = match self.task.paid_key(self.attempt).and(self.entries()) {
                Some((entries, name)) => {
                    entries.lock(self.attempt.shared.store.clone(), name).await
                }
                None => None,
            };
            // The previous holder may have cached it.
            if lock.is_some()
                && let Some(output) = self.reuse().await?
            {
                return Ok(Some(output));
            }
            if self.entries().is_some() {
                metrics::cache_miss(self.label);
            }
            match self.task.run(self.attempt).await? {
                Some(entry) => self.accept(entry, self.entries()).await.map(Some),
                None => Ok(None),
            }
        };
        with_progress(progress, Box::pin(work)).await
    }

    /// The output for a worker's `file`. One that `is_partial` is not cached.
    pub(super) async fn publish(
        &self,
        file: &Path,
        is_partial: bool,
    ) -> Result<TaskOutput, Failure> {
        let CacheKey::File(key) = self.key else {
            let entry = accept::read(file).await?.into();
            return self
                .accept(entry, self.entries().filter(|_| !is_partial))
                .await;
        };
        self.task
            .seal(file)
            .await
            .map_err(|error| failure::of_io(&error))?;
        let stored = self
            .attempt
            .shared
            .store
            .put_file(self.attempt.key("bin"), file, None);
        let object = stored.await.map_err(|error| failure::of_store(&error))?;
        let has_warnings = false;
        segment_cache::save_as(self.attempt, self.label, key, &object, has_warnings).await;
        Ok(self.output(object, Origin::Computed))
    }

    fn entries(&self) -> Option<(Entries<'a>, &str)> {
        let CacheKey::Model { source, name } = &self.key else {
            return None;
        };
        let cache = Cache::of(self.attempt.shared, self.attempt.assignment);
        Some((cache.entries(*source)?, name))
    }

    async fn paid_result(&self) -> Result<Option<Bytes>, Failure> {
        let Some(key) = self.task.paid_key(self.attempt) else {
            return Ok(None);
        };
        match self.attempt.shared.store.get(&key).await {
            Ok(bytes) => Ok(self.task.parse(self.attempt, &bytes)),
            Err(StoreError::NotFound(_) | StoreError::Damaged(_)) => Ok(None),
            Err(error) => Err(failure::of_store(&error)),
        }
    }

    async fn accept(
        &self,
        entry: Bytes,
        cache: Option<(Entries<'_>, &str)>,
    ) -> Result<TaskOutput, Failure> {
        let invalid = || {
            failure::engine(format!(
                "a `{}` task returned an invalid result",
                self.label
            ))
        };
        let result = self.task.parse(self.attempt, &entry).ok_or_else(invalid)?;
        if let Some((entries, name)) = cache
            && let Err(error) = entries.save(name, entry).await
        {
            tracing::debug!(%error, task = self.label, "failed to cache a result");
        }
        let origin = if self.task.is_free(&result) {
            Origin::Reused
        } else {
            Origin::Computed
        };
        self.store(result, origin).await
    }

    async fn store(&self, result: Bytes, origin: Origin) -> Result<TaskOutput, Failure> {
        let key = self
            .task
            .paid_key(self.attempt)
            .unwrap_or_else(|| self.attempt.key("json"));
        let stored = self.attempt.shared.store.put(key, result).await;
        Ok(self.output(stored.map_err(|error| failure::of_store(&error))?, origin))
    }

    fn output(&self, object: ObjectRef, origin: Origin) -> TaskOutput {
        match self.attempt.assignment.granted.task.kind {
            TaskKind::Transcribe(_) => TaskOutput::Transcribed(object),
            _ => TaskOutput::Auxiliary {
                object,
                from_cache: origin == Origin::Reused,
                usage: Vec::from_iter(self.task.usage().filter(|_| origin == Origin::Computed)),
            },
        }
    }
}
