//! Inputs of a run to files that its worker may read, and the order that names them.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use actors::ports::{Assignment, Staged};
use cluster::model::{AssetId, AssetKind, Failure, ObjectRef, TaskKind, TaskOutput};
use futures::{FutureExt as _, StreamExt, TryStreamExt};

use super::auxiliary::{Attempt, Driver};
use super::files::Files;
use super::ingest::Taken;
use super::needs::Needs;
use super::request::Request;
use super::transfer::{self, FetchedSources, SOURCES_AT_ONCE};
use super::{Shared, audio, faces, people, speech, voices};
use crate::composition::{LateRequest, SourceUse};
use crate::failure;
use crate::order::{
    self, AudioOrder, AudioStep, Envelope, FetchedSource, IngestOrder, JoinOrder, Order,
    PrepareOrder, SegmentsOrder,
};
use crate::plan::{Plan, asset_of};
use crate::scratch::RunDirs;
use crate::store::Purpose;

/// How often a join writes the bytes of its inputs: once as its output, and once as downloads or as the muxer's file.
const JOINED: u64 = 2;

/// The node's record of a prepare.
#[derive(serde::Serialize, serde::Deserialize)]
pub(super) struct Prepared {
    pub(super) order: PrepareOrder,
    pub(super) late: Option<LateRequest>,
}

/// Brings a run's inputs here. They are removed with the guard, unless the caller takes them out of it.
pub(super) async fn stage(
    shared: &Shared,
    slot: usize,
    run: &[Assignment],
    to_probe: Option<&[u8]>,
    progress: &Arc<AtomicU64>,
) -> Result<(Staged, Unfinished), Failure> {
    let Some(first) = run.first() else {
        return Err(failure::engine("the run has no tasks"));
    };
    // The run may go to a worker that has just started; the log then says what is wrong with it.
    shared.libraries.replaced();
    let label = match first.granted.task.kind {
        TaskKind::Prepare => "prepare",
        TaskKind::Audio => "audio",
        TaskKind::Segment(_) => "segments",
        TaskKind::Join => "join",
        TaskKind::Ingest => "ingest",
        TaskKind::Transcribe(_) | TaskKind::Auxiliary(_) => "auxiliary",
        TaskKind::Fetch | TaskKind::Deliver => {
            return Err(failure::engine(
                "this task type does not run in a worker slot",
            ));
        }
    };
    if let Some(voices) = &shared.voices.local
        && super::stages::work(first)
            .is_none_or(|(label, _)| label != framelane_timeline::speech::SPEAK)
    {
        voices.vacate_slot();
    }
    // What would only fail at its end is not begun. A delivery writes nothing here.
    let purpose = match first.granted.task.kind {
        TaskKind::Ingest => Purpose::Source,
        TaskKind::Deliver => Purpose::Record,
        _ => Purpose::Render,
    };
    let dirs = shared
        .scratch
        .admit(purpose, 0)
        .and_then(|()| shared.scratch.fresh(slot, label))
        .map_err(|error| failure::of_io(&error))?;
    let unfinished = Unfinished(Some(dirs.clone()));
    if first.granted.task.kind == TaskKind::Join {
        let inputs = first.inputs.iter().map(|input| input.size);
        let bytes = inputs.fold(0, u64::saturating_add).saturating_mul(JOINED);
        let reserved = shared.scratch.reserve(&dirs, bytes);
        reserved.map_err(|error| failure::of_io(&error))?;
    }
    let mut files = Files::new(shared, &dirs, progress);
    let (order, late) = if first.granted.task.kind == TaskKind::Prepare {
        Box::pin(prepare(&mut files, first)).await?
    } else {
        (order(&mut files, first, run, to_probe).await?, None)
    };
    let draws_frames = matches!(order, Order::Segments(_));
    let envelope = Envelope {
        order,
        late,
        workspace: draws_frames.then(|| first.workspace.clone()),
        has_partial_sources: files.is_partial.into_inner(),
    };
    let bytes = order::encode(&envelope).map_err(|error| unwritten(&error))?;
    let staged = Staged {
        order: bytes,
        scratch: dirs.output,
    };
    Ok((staged, unfinished))
}

/// Keeps the node's own record of a run, where the worker cannot reach it.
pub(super) async fn keep<T: serde::Serialize>(dirs: &RunDirs, known: &T) -> Result<(), Failure> {
    let kept = order::encode(known).map_err(|error| unwritten(&error))?;
    tokio::fs::write(kept_order(dirs), kept)
        .await
        .map_err(|error| failure::of_io(&error))
}

/// Where the node keeps what it asked of a run, to hold the answer to it.
pub(super) fn kept_order(dirs: &RunDirs) -> PathBuf {
    dirs.own.join("order.json")
}

/// The order of a task that the node has done itself. Its `output` is reported once the worker has confirmed.
async fn finished(dirs: &RunDirs, output: TaskOutput) -> Result<Order, Failure> {
    keep(dirs, &output).await.map(|()| Order::Confirm)
}

fn unwritten(error: &serde_json::Error) -> Failure {
    failure::engine(format!("failed to serialise the worker request: {error}"))
}

/// Removes a run's directories.
pub(super) fn remove(dirs: &RunDirs) {
    if let Err(error) = dirs.remove() {
        // The next start sweeps it.
        tracing::warn!(path = %dirs.output.display(), %error, "failed to remove the scratch directory");
    }
}

/// Directories that go again unless staging comes to its end: when it fails, and when it is
/// dropped half-way.
pub(super) struct Unfinished(pub(super) Option<RunDirs>);

impl Drop for Unfinished {
    fn drop(&mut self) {
        if let Some(dirs) = self.0.take() {
            remove(&dirs);
        }
    }
}

async fn order(
    files: &mut Files<'_>,
    first: &Assignment,
    run: &[Assignment],
    to_probe: Option<&[u8]>,
) -> Result<Order, Failure> {
    let Files {
        shared,
        dirs,
        progress,
        ..
    } = *files;
    let out = dirs.output.clone();

    if let Some(driver) = Driver::of(shared, first).await? {
        return match driver.run(progress).await? {
            Some(output) => finished(dirs, output).await,
            None => driver.task.order(files, first).await,
        };
    }
    if first.granted.task.kind == TaskKind::Audio {
        let mut step = None;
        if !first.extension.finished.is_empty() {
            step = Some(audio::stage_assembly(shared, files, first, dirs).await?);
        }
        return audio_order(files, first, step).await;
    }
    if let Some(asset) = &first.ingest {
        let bytes = to_probe.ok_or_else(|| failure::engine("the ingest task has no file"))?;
        let taken: Taken = order::decode(bytes).map_err(|error| {
            failure::engine(format!("failed to parse the ingest result: {error}"))
        })?;
        keep(dirs, &taken).await?;
        return Ok(Order::Ingest(IngestOrder {
            file: files.one(&taken.object).await?,
            content_type: taken.content_type,
            in_full: asset.id().kind == AssetKind::Probe,
        }));
    }
    let plan_file = plan_file(files, first).await?;
    Ok(match first.granted.task.kind {
        TaskKind::Join => {
            let mut segments = files.inputs(&first.inputs).await?;
            let audio = if first.has_audio {
                segments.pop()
            } else {
                None
            };
            Order::Join(JoinOrder {
                plan: plan_file,
                segments,
                audio,
                out,
            })
        }
        _ => {
            let plan = read_plan(&plan_file).await?;
            files.needs = Needs::of_run(shared, run).await;
            let fonts: Vec<_> = plan.fonts.into_iter().map(|font| font.object).collect();
            Order::Segments(SegmentsOrder {
                plan: plan_file,
                sources: files.all(&plan.sources).await?,
                fonts: files.all(&fonts).await?,
                segments: segment_indices(run)?,
                out,
            })
        }
    })
}

async fn plan_file(files: &Files<'_>, assignment: &Assignment) -> Result<PathBuf, Failure> {
    let missing = || failure::engine("the task has no plan");
    let plan = assignment.plan.as_ref().ok_or_else(missing)?;
    files
        .plan(plan)
        .await
        .map_err(|error| failure::of_store(&error))
}

/// The order for the whole audio, or for a `step` of it.
pub(super) async fn audio_order(
    files: &mut Files<'_>,
    assignment: &Assignment,
    step: Option<AudioStep>,
) -> Result<Order, Failure> {
    let mut order = AudioOrder {
        plan: plan_file(files, assignment).await?,
        sources: Vec::new(),
        out: files.dirs.output.clone(),
    };
    if matches!(step, None | Some(AudioStep::Mix(_))) {
        let plan = read_plan(&order.plan).await?;
        if plan.parallel_audio && step.is_none() {
            return Ok(Order::Confirm);
        }
        files.needs = Needs::of_run(files.shared, std::slice::from_ref(assignment)).await;
        order.sources = files.all(&plan.sources).await?;
    }
    Ok(match step {
        Some(step) => Order::AudioStep(order, step),
        None => Order::Audio(order),
    })
}

fn segment_indices(run: &[Assignment]) -> Result<Vec<u32>, Failure> {
    run.iter()
        .map(|assignment| match assignment.granted.task.kind {
            TaskKind::Segment(index) => Ok(index),
            _ => Err(failure::engine("unexpected task type in a segment run")),
        })
        .collect()
}

async fn prepare(
    files: &mut Files<'_>,
    assignment: &Assignment,
) -> Result<(Order, Option<LateRequest>), Failure> {
    let shared = files.shared;
    let request = Request::read(&*shared.store, &assignment.request).await?;
    if let Some(failure) = request.failure {
        return Err(failure);
    }
    let composition = &request.composition;
    if let Some(pin) = people::pin(shared, assignment, composition)? {
        return Ok((finished(files.dirs, pin).await?, None));
    }
    let attempt = Attempt { shared, assignment };
    let recordings = voices::tasks::Recordings::of(attempt, composition).await?;
    if let Some(stages) = recordings.missing(attempt).await? {
        return Ok((finished(files.dirs, stages).await?, None));
    }
    let fetched = match assignment.fetched {
        Some(epoch) => {
            let job = assignment.granted.task.job;
            Some(transfer::fetched(shared, job, epoch).await?)
        }
        None => None,
    };
    files.needs = Needs::of_prepare(assignment, &request.for_range_reads(), |url| {
        stored(url, &assignment.assets, fetched.as_ref())
    });
    let (files, uses) = (&*files, composition.source_urls());
    let mut sources: Vec<_> = futures::stream::iter(uses)
        .map(|used| match composition.utterance_at(&used.url) {
            Some(utterance) => {
                voices::source::of_render(files, assignment, (used, utterance), &recordings).boxed()
            }
            None => obtain(files, used, assignment, fetched.as_ref()).boxed(),
        })
        .buffered(SOURCES_AT_ONCE)
        .try_collect()
        .await?;
    speech::Cache::of(shared, assignment)
        .fill(composition, &mut sources, &speech::results(assignment))
        .await?;
    if let Some(stages) = recordings.retakes(attempt, composition, &sources).await? {
        return Ok((finished(files.dirs, stages).await?, None));
    }
    faces::give_results(shared, assignment, &sources).await?;
    let order = PrepareOrder {
        is_transcription: request.is_transcription,
        composition: request.composition,
        sources,
        cuts: shared.settings.cuts,
        max_duration: shared.settings.limits.duration,
        max_render_pixels: shared.settings.limits.render_pixels,
        out: files.dirs.output.clone(),
    };
    let prepared = Prepared {
        order,
        late: request.late,
    };
    keep(files.dirs, &prepared).await?;
    Ok((Order::Prepare(prepared.order), prepared.late))
}

/// A source's bytes: from the store if its URL is that of an upload or import, whatever its
/// host, or was fetched before; else from where the URL leads.
async fn obtain(
    files: &Files<'_>,
    used: SourceUse,
    assignment: &Assignment,
    fetched: Option<&FetchedSources>,
) -> Result<FetchedSource, Failure> {
    let (shared, own) = (files.shared, &files.dirs.own);
    let (stored, file) = match (asset_of(&used.url), fetched) {
        (Some(asset), _) => {
            let object = asset_object(asset, &assignment.assets, &used)?;
            let file = files.one(&object).await?;
            ((object, None), file)
        }
        (None, Some(fetched)) => {
            let source = fetched.by_url.get(&used.url).cloned().ok_or_else(|| {
                failure::engine(format!("{} is missing from the fetched sources", used.path))
            })?;
            let file = files.local(source.object()).await;
            (
                source.into_parts(),
                file.map_err(|error| transfer::lost(&error))?,
            )
        }
        // A render that was admitted before there were fetches.
        (None, None) => {
            let workspace = &assignment.workspace;
            let source = transfer::fetch_one(
                shared,
                workspace,
                (&used, None),
                files.reader,
                own,
                files.progress,
            )
            .await?;
            let file = files.one(source.object()).await?;
            (source.into_parts(), file)
        }
    };
    Ok(FetchedSource::new(used, stored, file))
}

/// The stored file of a URL: an upload's or import's, or a fetched one.
pub(super) fn stored<'a>(
    url: &str,
    assets: &'a [(AssetId, ObjectRef)],
    fetched: Option<&'a FetchedSources>,
) -> Option<&'a ObjectRef> {
    match asset_of(url) {
        Some(asset) => assets
            .iter()
            .find(|(id, _)| *id == asset)
            .map(|(_, object)| object),
        None => Some(fetched?.by_url.get(url)?.object()),
    }
}

pub(super) fn asset_object(
    asset: AssetId,
    assets: &[(AssetId, ObjectRef)],
    used: &SourceUse,
) -> Result<ObjectRef, Failure> {
    let known = assets.iter().find(|(id, _)| *id == asset);
    let (_, object) = known.ok_or_else(|| {
        let message = format!("{asset} not found");
        failure::permanent("source_not_found", message, Some(&used.path))
    })?;
    Ok(object.clone())
}

async fn read_plan(file: &Path) -> Result<Plan, Failure> {
    let bytes = tokio::fs::read(file)
        .await
        .map_err(|error| failure::of_io(&error))?;
    Plan::from_bytes(&bytes).map_err(|error| failure::of_plan(&error))
}
