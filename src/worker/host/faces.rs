//! The node's part in reframing: the analysis tasks that a prepare asks for, their cache, and their results as inputs.

use std::collections::BTreeSet;

use actors::ports::Assignment;
use async_trait::async_trait;
use bytes::Bytes;
use cluster::model::{Digest, Failure, ObjectRef, TaskOutput};
use framelane_composition::capability::Capability;
use framelane_timeline::faces::{Analysis, FACES, Section};
use futures::{StreamExt as _, TryStreamExt as _};
use serde::{Deserialize, Serialize};
use tokio::io::AsyncWriteExt as _;

use super::auxiliary::{Attempt, AuxiliaryTask, CacheKey};
use super::files::{CONCURRENT_READS, Files};
use super::needs::Needs;
use super::speech::Cache;
use super::{Shared, stages};
use crate::composition::{Composition, SourceKind, SourceUse};
use crate::faces::analyses_file;
use crate::failure;
use crate::order::{FetchedSource, Order};

/// Bytes of an analysis: a crowd, and a cut in every frame.
const MAX_BYTES: usize = 4 << 20;

/// The analysis of one section of a source.
#[derive(Serialize, Deserialize)]
pub(super) struct DetectFaces {
    object: ObjectRef,
    identity: Option<Digest>,
    kind: SourceKind,
    /// The field that names the source.
    path: String,
    section: Section,
}

#[async_trait]
impl AuxiliaryTask for DetectFaces {
    async fn load(attempt: Attempt<'_>, index: u32) -> Result<Self, Failure> {
        stages::task(attempt, index).await
    }

    async fn cache_key(&self, attempt: Attempt<'_>) -> Result<CacheKey, Failure> {
        Ok(CacheKey::Model {
            source: self.identity.unwrap_or(self.object.sha256),
            name: format!("{}{}", entries(attempt.shared), self.section.0),
        })
    }

    async fn order(
        &self,
        files: &mut Files<'_>,
        assignment: &Assignment,
    ) -> Result<Order, Failure> {
        files.needs = Needs::of_span(assignment, &self.object, self.section.reads());
        let file = files.one(&self.object).await?;
        let used = SourceUse {
            url: String::new(),
            path: self.path.clone(),
            kind: self.kind,
        };
        Ok(Order::Faces {
            source: FetchedSource::new(used, (self.object.clone(), self.identity), file),
            section: self.section,
            out: files.dirs.output.clone(),
        })
    }

    fn parse(&self, _: Attempt<'_>, entry: &Bytes) -> Option<Bytes> {
        (section_of(entry)? == self.section).then(|| entry.clone())
    }
}

/// The start of the names of cache entries. A node without a model, which only previews, takes those of any.
fn entries(shared: &Shared) -> String {
    let model = shared.face_model.map(|model| format!("{model}-"));
    format!("faces-{}-{}", Analysis::VERSION, model.unwrap_or_default())
}

/// The section that stored bytes describe, unless they are invalid.
fn section_of(bytes: &[u8]) -> Option<Section> {
    let Analysis { section, samples } = serde_json::from_slice(bytes).ok()?;
    let is_valid = bytes.len() <= MAX_BYTES
        && samples.is_sorted_by_key(|sample| sample.time)
        && samples
            .iter()
            .all(|sample| Section::at(sample.time) == section);
    is_valid.then_some(section)
}

/// The report of a prepare that lacks `sections` of its `sources`.
pub(super) async fn deferred(
    prepare: Attempt<'_>,
    sources: &[FetchedSource],
    sections: Vec<(Digest, Section)>,
) -> Result<TaskOutput, Failure> {
    let tasks = BTreeSet::from_iter(sections)
        .into_iter()
        .map(|(digest, section)| {
            let source = sources
                .iter()
                .find(|source| source.object.sha256 == digest)?;
            Some(DetectFaces {
                object: source.object.clone(),
                identity: source.identity,
                kind: source.kind,
                path: source.path.clone(),
                section,
            })
        });
    let tasks: Option<Vec<DetectFaces>> = tasks.collect();
    let tasks =
        tasks.ok_or_else(|| failure::engine("the worker asked for faces of an unknown source"))?;
    stages::of_tasks(prepare, FACES, &tasks, |_| Some(Capability::Faces)).await
}

/// Gives the `sources` of a prepare the results of its tasks.
pub(super) async fn give_results(
    shared: &Shared,
    prepare: &Assignment,
    sources: &[FetchedSource],
) -> Result<(), Failure> {
    let results = stages::results::<DetectFaces>(shared, prepare, FACES).await?;
    let reads = futures::stream::iter(results).map(|(task, output)| async move {
        stages::verified(shared, &output)
            .await
            .map(|bytes| (task, bytes))
    });
    let mut analyses = reads.buffered(CONCURRENT_READS);
    while let Some((task, bytes)) = analyses.try_next().await? {
        for source in sources {
            if source.object.sha256 == task.object.sha256 {
                append(source, &bytes).await?;
            }
        }
    }
    Ok(())
}

/// Gives a source of a preview its cached analyses.
pub(super) async fn give_cached(
    cache: Cache<'_>,
    composition: &Composition,
    source: &FetchedSource,
) -> Result<(), Failure> {
    let is_reframed = composition.reframed().any(|element| {
        element
            .kind
            .source()
            .is_some_and(|(url, _)| url == source.url)
    });
    if let Some(cached) = cache.entries(source.digest()).filter(|_| is_reframed) {
        let wanted = entries(cache.shared);
        for bytes in cached.read(|name| name.starts_with(&wanted)).await {
            if section_of(&bytes).is_some() {
                append(source, &bytes).await?;
            }
        }
    }
    Ok(())
}

async fn append(source: &FetchedSource, analysis: &[u8]) -> Result<(), Failure> {
    let written = async {
        let mut file = tokio::fs::File::options()
            .create(true)
            .append(true)
            .open(analyses_file(&source.file))
            .await?;
        file.write_all(analysis).await?;
        file.flush().await
    };
    written.await.map_err(|error| failure::of_io(&error))
}
