//! Which sources a run or a preview needs, and which spans of the large ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use actors::ports::Assignment;
use cluster::model::{Digest, ObjectRef, TaskKind};

use super::excerpts::Excerpt;
use super::segment_cache::{self, KnownPlan};
use super::{Shared, audio, stages};
use crate::composition::{Composition, SourceKind};
use crate::plan::{self, Reads, Spans};
use crate::store::fetch::MIN_EXCERPTED;

/// The sources of which less than the whole is enough, by their digests.
#[derive(Debug, Default)]
pub(super) struct Needs {
    excerpts: BTreeMap<Digest, Excerpt>,
    unused: BTreeSet<Digest>,
}

/// Whether the task gets a free second attempt with whole sources if less turns out not to be enough.
fn can_fall_back(assignment: &Assignment) -> bool {
    !assignment.no_cache
}

impl Needs {
    /// Those of a preview at any time. `object` gives the stored file of a URL.
    pub(super) fn of_preview<'a>(
        composition: &Composition,
        object: impl Fn(&str) -> Option<&'a ObjectRef>,
    ) -> Self {
        Self::by(composition, object, |is_source| {
            plan::excerpt(composition, is_source)
        })
    }

    /// Those of a prepare: only a file's index, unless it looks for speech or for GOPs to copy.
    pub(super) fn of_prepare<'a>(
        assignment: &Assignment,
        composition: &Composition,
        object: impl Fn(&str) -> Option<&'a ObjectRef>,
    ) -> Self {
        if !can_fall_back(assignment) {
            return Self::default();
        }
        let spoken = composition.spoken_clips();
        let mut heard = composition.listened_urls();
        heard.extend(spoken.filter_map(|clip| Some(clip.kind.source()?.0)));
        Self::by(composition, object, |is_source| {
            if composition.encoding.smart_copy || heard.iter().any(|url| is_source(url)) {
                plan::render_excerpt(composition, is_source)
            } else {
                Some(Spans::new())
            }
        })
    }

    /// Those of a task that decodes one `span` of `object`.
    pub(super) fn of_span(assignment: &Assignment, object: &ObjectRef, span: (i64, i64)) -> Self {
        let mut needs = Self::default();
        if can_fall_back(assignment) && object.size >= MIN_EXCERPTED {
            let excerpt = Excerpt {
                spans: vec![span],
                is_checked: false,
            };
            needs.excerpts.insert(object.sha256, excerpt);
        }
        needs
    }

    fn by<'a>(
        composition: &Composition,
        object: impl Fn(&str) -> Option<&'a ObjectRef>,
        spans: impl Fn(&dyn Fn(&str) -> bool) -> Option<Spans>,
    ) -> Self {
        let mut needs = Self::default();
        for used in composition.source_urls() {
            if matches!(used.kind, SourceKind::Video | SourceKind::Audio)
                && let Some(large) = object(&used.url).filter(|object| object.size >= MIN_EXCERPTED)
                && let Some(spans) =
                    spans(&|url| object(url).is_some_and(|other| other.sha256 == large.sha256))
            {
                needs.excerpts.insert(
                    large.sha256,
                    Excerpt {
                        spans,
                        is_checked: true,
                    },
                );
            }
        }
        needs
    }

    /// Those of tasks that have a plan.
    pub(super) async fn of_run(shared: &Shared, run: &[Assignment]) -> Self {
        let reduced = async {
            let cache = shared.fetcher.cache()?;
            let first = run.first().filter(|_| run.iter().all(can_fall_back))?;
            let known = segment_cache::plan(shared, first.plan.as_ref()?).await?;
            let sources = known.hasher.plan().sources.iter();
            let lacking: Vec<&ObjectRef> = sources.filter(|source| !cache.has(source)).collect();
            if lacking.is_empty() {
                return None;
            }
            let mut needs = Self::default();
            let reads = reads(shared, run, &known).await?;
            for source in lacking {
                match reads.0.get(&source.sha256).cloned() {
                    None => {
                        needs.unused.insert(source.sha256);
                    }
                    Some(Some(spans)) if source.size >= MIN_EXCERPTED => {
                        needs.excerpts.insert(
                            source.sha256,
                            Excerpt {
                                spans,
                                is_checked: false,
                            },
                        );
                    }
                    Some(_) => {}
                }
            }
            Some(needs)
        };
        reduced.await.unwrap_or_default()
    }

    pub(super) fn excerpt(&self, object: &ObjectRef) -> Option<&Excerpt> {
        self.excerpts.get(&object.sha256)
    }

    pub(super) fn is_unused(&self, object: &ObjectRef) -> bool {
        self.unused.contains(&object.sha256)
    }
}

async fn reads(shared: &Shared, run: &[Assignment], known: &Arc<KnownPlan>) -> Option<Reads> {
    let plan = known.hasher.plan();
    let mut reads = Reads::default();
    for assignment in run {
        match (assignment.granted.task.kind, stages::work(assignment)) {
            (TaskKind::Segment(index), _) => {
                let known = Arc::clone(known);
                let evaluate = move || known.segment_reads(index as usize).cloned();
                reads.extend(&tokio::task::spawn_blocking(evaluate).await.ok()??);
            }
            (TaskKind::Audio, _) => {
                let mix = plan.timeline.mix()?;
                let chunk = match plan.timeline.audio_window() {
                    Some(window) if mix.loudness.is_none() => mix.chunk_around(&window),
                    _ => mix.chunk(0..mix.samples),
                };
                return plan.audio_reads(&chunk);
            }
            (_, Some((audio::MIX, index))) => {
                return plan.audio_reads(&audio::chunk(shared, assignment, index).await.ok()?);
            }
            _ => return None,
        }
    }
    Some(reads)
}
