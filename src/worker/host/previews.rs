//! Single frames for whoever waits for them: drawn here, by a worker of their own, without the coordinator.

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use actors::WorkerCommand;
use cluster::model::Failure;
use framelane_timeline::preview::{Preview, PreviewError, PreviewRequest};

use super::excerpts::Reader;
use super::files::Files;
use super::needs::Needs;
use super::single::SingleWorker;
use super::stage::{Unfinished, asset_object, stored};
use super::take::take;
use super::transfer::Fetched;
use super::turns::{Ticket, Turns};
use super::{Host, Shared, accept, faces, speech, transfer, voices};
use crate::composition::{LateRequest, SourceUse};
use crate::failure;
use crate::order::{self, Envelope, FetchedSource, Made, Order, PreviewOrder};
use crate::plan::{self, Spans, asset_of};
use crate::scratch::RunDirs;
use crate::store::Purpose;

/// The longest time that a preview's turns may take together. A frame of a long video may be far behind a keyframe.
pub(super) const LIMIT: Duration = Duration::from_secs(60);
/// How long a fetched file stands for its URL without being asked for again: clients ask for many frames in a row.
const FRESH: Duration = Duration::from_secs(60);
/// URLs that are remembered.
const REMEMBERED: usize = 1_000;

/// A request whose sources are on this node. Its files are removed with it.
struct FetchedPreview {
    order: PreviewOrder,
    late: Option<LateRequest>,
    workspace: String,
    ticket: Ticket,
    dirs: RunDirs,
    removed: Arc<Unfinished>,
}

/// Draws previews on this node, one at a time.
pub struct Previews {
    shared: Arc<Shared>,
    single: Arc<PreviewWorker>,
    fetched: Mutex<Recent>,
}

/// What URLs stood for, by workspace, URL and spans.
type Recent = HashMap<(String, String, Option<Spans>), (Fetched, Instant)>;

/// The worker that draws previews, and lists the byte ranges of excerpts.
pub(super) struct PreviewWorker {
    pub(super) worker: SingleWorker,
    pub(super) slot: usize,
    pub(super) turns: Turns,
}

impl std::fmt::Debug for Previews {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Previews").finish_non_exhaustive()
    }
}

impl Host {
    /// What draws previews, by processes of `worker` in the directories of `slot`.
    ///
    /// # Errors
    /// When no thread can be started.
    pub fn previews(&self, worker: WorkerCommand, slot: usize) -> io::Result<Previews> {
        let single = Arc::new(PreviewWorker {
            worker: SingleWorker::new(worker, slot)?,
            slot,
            turns: Turns::default(),
        });
        self.shared.single.get_or_init(|| Arc::downgrade(&single));
        Ok(Previews {
            shared: Arc::clone(&self.shared),
            single,
            fetched: Mutex::default(),
        })
    }
}

impl Previews {
    /// Whether this node has the model that `request` needs, if any.
    pub fn can_draw(&self, request: &PreviewRequest) -> bool {
        self.shared.people_model.is_some() || request.composition.first_cutout().is_none()
    }

    /// Draws what is asked for, after those whose sources were there before. With `late`, the request's composition is
    /// its stand-in.
    ///
    /// # Errors
    /// [`PreviewError`].
    pub async fn draw(
        &self,
        request: PreviewRequest,
        late: Option<LateRequest>,
    ) -> Result<Preview, PreviewError> {
        let fetched = self.fetch(request, late).await?;
        self.draw_fetched(fetched).await
    }

    /// Brings the sources of `request` here.
    async fn fetch(
        &self,
        request: PreviewRequest,
        late: Option<LateRequest>,
    ) -> Result<FetchedPreview, PreviewError> {
        let ticket = self
            .single
            .turns
            .admit(&request.workspace)
            .ok_or(PreviewError::Busy)?;
        let scratch = &self.shared.scratch;
        let dirs = scratch
            .admit(Purpose::Render, 0)
            .and_then(|()| scratch.fresh(self.single.slot, "preview"))
            .map_err(|error| failure::of_io(&error))?;
        // Removed when this is over, however it ends.
        let removed = Arc::new(Unfinished(Some(dirs.clone())));
        let progress = Arc::default();
        let parked = RunDirs {
            input: parked_inputs(&dirs),
            ..dirs.clone()
        };
        rename(&dirs.input, &parked.input)?;
        let mut files = Files::new(&self.shared, &parked, &progress);
        files.reader = Reader::Preview;
        let reader = late
            .as_ref()
            .map(|late| Box::new(late.for_range_reads(request.composition.clone())));
        files.needs = Needs::of_preview(reader.as_deref().unwrap_or(&request.composition), |url| {
            stored(url, &request.assets, None)
        });
        let mut sources = Vec::new();
        let cache = self.speech(&request.workspace);
        for used in request.shown_sources() {
            let mut source = if let Some(utterance) = request.composition.utterance_at(&used.url) {
                let source =
                    voices::source::of_preview(cache, (used, utterance), files.next_path());
                source.await.map_err(|error| failure::of_io(&error))?
            } else {
                let source = self.source(&request, used, &files, &dirs.own, &progress);
                Box::pin(source).await?
            };
            faces::give_cached(cache, &request.composition, &source).await?;
            source.file = dirs.input.join(source.file.file_name().unwrap_or_default());
            sources.push(source);
        }
        cache.fill(&request.composition, &mut sources, &[]).await?;
        let limits = &self.shared.settings.limits;
        let order = PreviewOrder {
            composition: request.composition,
            sources,
            max_duration: limits.duration,
            max_render_pixels: limits.render_pixels,
            at: request.at,
            as_jpeg: request.as_jpeg,
            is_spread: request.is_spread,
            with_checkerboard: request.with_checkerboard,
            with_layout: request.with_layout,
            is_proof: request.is_proof,
            output_scale: request.output_scale,
            placeholders: request.placeholders,
            frames_done: 0,
            out: dirs.output.clone(),
        };
        Ok(FetchedPreview {
            order,
            late,
            workspace: request.workspace,
            ticket,
            dirs,
            removed,
        })
    }

    /// Draws a preview once it is its turn.
    async fn draw_fetched(&self, fetched: FetchedPreview) -> Result<Preview, PreviewError> {
        let FetchedPreview {
            mut order,
            late,
            workspace,
            ticket,
            dirs,
            removed,
        } = fetched;
        let _first = ticket.first_in_line().await;
        let (mut file, mut digests, mut warnings) = (PathBuf::new(), Vec::new(), Vec::new());
        let (mut time_left, mut layout) = (LIMIT, None);
        let mut corrections = Vec::new();
        while order.frames_done < order.at.len() {
            let turn = self.turn(
                &workspace,
                &order,
                late.as_ref(),
                &dirs,
                &removed,
                &mut time_left,
            );
            for output in turn.await? {
                let Ok(Made::Preview {
                    file: latest,
                    digests: digest,
                    warnings: mut found,
                    corrections: applied,
                    layout: first,
                }) = order::decode(&output)
                else {
                    return Err(
                        failure::engine("unexpected worker output: expected a preview").into(),
                    );
                };
                if order.frames_done == 0 {
                    corrections = applied;
                }
                order.frames_done += 1;
                file = latest;
                layout = layout.or(first);
                digests.extend(digest);
                found.retain(|warning| !warnings.contains(warning));
                warnings.append(&mut found);
            }
        }
        self.speech(&workspace)
            .keep_detected(&dirs, &order.sources)
            .await;
        accept::digests(&digests, order.at.len() as u64)?;
        let taken = tokio::task::spawn_blocking(move || {
            take(&dirs, &file).map_err(|error| failure::engine(error.to_string()))
        });
        let taken = taken
            .await
            .map_err(|error| failure::engine(error.to_string()))??;
        Ok(Preview {
            bytes: accept::read(&taken).await?,
            digests,
            warnings,
            corrections,
            layout,
        })
    }

    /// Draws frames until another workspace waits. The worker can read the sources only meanwhile.
    async fn turn(
        &self,
        workspace: &str,
        order: &PreviewOrder,
        late: Option<&LateRequest>,
        dirs: &RunDirs,
        files: &Arc<Unfinished>,
        time_left: &mut Duration,
    ) -> Result<Vec<Vec<u8>>, Failure> {
        let order = order::encode(&Envelope {
            order: Order::Preview(order.clone()),
            late: late.cloned(),
            workspace: Some(workspace.to_owned()),
            has_partial_sources: false,
        })
        .map_err(|error| failure::engine(error.to_string()))?;
        let turn = self.single.turns.worker().await;
        let start = Instant::now();
        rename(&parked_inputs(dirs), &dirs.input)?;
        let outputs = self
            .single
            .worker
            .carry_out(order, files, &turn, *time_left)
            .await;
        rename(&dirs.input, &parked_inputs(dirs))?;
        *time_left = time_left.saturating_sub(start.elapsed());
        outputs
    }

    /// Adds the bytes that a source's URL stands for to `files`.
    async fn source(
        &self,
        request: &PreviewRequest,
        used: SourceUse,
        files: &Files<'_>,
        own: &Path,
        progress: &Arc<AtomicU64>,
    ) -> Result<FetchedSource, Failure> {
        if let Some(asset) = asset_of(&used.url) {
            let object = Fetched::Whole(asset_object(asset, &request.assets, &used)?);
            let file = files.one(object.object()).await?;
            return Ok(FetchedSource::new(used, object.into_parts(), file));
        }
        let spans = plan::excerpt(&request.composition, |url| url == used.url);
        let key = (request.workspace.clone(), used.url.clone(), spans);
        let known = self.known().get(&key).cloned();
        // The store may have evicted or purged a recent object, which is then fetched again.
        if let Some((object, _)) = known.filter(|(_, since)| since.elapsed() < FRESH)
            && let Ok(file) = files.local(object.object()).await
        {
            return Ok(FetchedSource::new(used, object.into_parts(), file));
        }
        let object = transfer::fetch_one(
            &self.shared,
            &request.workspace,
            (&used, key.2.as_ref()),
            files.reader,
            own,
            progress,
        )
        .await?;
        let file = files.one(object.object()).await?;
        let mut known = self.known();
        if known.len() >= REMEMBERED {
            known.retain(|_, (_, since)| since.elapsed() < FRESH);
        }
        if known.len() < REMEMBERED {
            known.insert(key, (object.clone(), Instant::now()));
        }
        Ok(FetchedSource::new(used, object.into_parts(), file))
    }

    fn speech<'a>(&'a self, workspace: &'a str) -> speech::Cache<'a> {
        speech::Cache {
            shared: &self.shared,
            workspace,
            job: None,
        }
    }

    fn known(&self) -> std::sync::MutexGuard<'_, Recent> {
        self.fetched.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Where a preview's inputs wait for its turn, out of the worker's reach.
fn parked_inputs(dirs: &RunDirs) -> PathBuf {
    dirs.own.join("inputs")
}

fn rename(from: &Path, to: &Path) -> Result<(), Failure> {
    std::fs::rename(from, to).map_err(|error| failure::of_io(&error))
}
