//! The open decoders of a run. Each use of a video has its own, opened at the first frame it
//! shows and read forward from there, over the joints of segments too. At a cut, the next element of the same source
//! takes it over.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use super::DecoderCache;
use crate::media::{Access, Frame, FrameSource, MediaEngine, MediaError, Window};
use crate::order::FetchedSource;
use crate::render::image::Animation;
use crate::timeline::MediaInfo;

/// Samples of audio that are decoded at a time: 4 s. Lossy decoders depend on where they start, so that is a fixed grid.
const BLOCK: usize = 192_000;
/// Cached blocks, 25 MB.
const MAX_BLOCKS: usize = 32;

/// Decoders by what they are for.
pub(super) struct Decoders {
    engine: Arc<dyn MediaEngine>,
    files: Vec<PathBuf>,
    /// Most pixels of a picture file.
    max_pixels: u64,
    access: Access,
    open: BTreeMap<Use, Open>,
    /// Decoders whose use ended with the previous frame.
    released: Vec<Open>,
    /// Mono audio by source, track and block number; the latest is last.
    blocks: Vec<((usize, usize, u64), Vec<f32>)>,
}

/// What a decoder is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Use {
    /// The element; `None`: the picture under everything.
    pub(super) element: Option<usize>,
    /// Whether it reads the end of the round before, which effects look back to after a source has begun again.
    pub(super) is_round_before: bool,
}

pub(super) struct Open {
    /// The index in `files`.
    file: usize,
    source: Box<dyn FrameSource>,
    /// The last frame read: a decoder never goes back.
    read: Option<u64>,
    /// Frames that effects look back to.
    recent: BTreeMap<u64, Frame>,
}

impl Decoders {
    /// None open yet; `files[n]` is source `n` of the plan.
    pub(super) fn new(engine: Arc<dyn MediaEngine>, files: Vec<PathBuf>, max_pixels: u64) -> Self {
        Self {
            engine,
            files,
            max_pixels,
            access: Access::Sequential,
            open: BTreeMap::new(),
            released: Vec::new(),
            blocks: Vec::new(),
        }
    }

    /// The same for frames that do not follow one another.
    pub(super) fn for_single_frames(self) -> Self {
        Self {
            access: Access::Single,
            ..self
        }
    }

    /// The same for one frame, which continues with the cached decoders of `sources`.
    pub(super) fn resumed(mut self, cache: &DecoderCache, sources: &[FetchedSource]) -> Self {
        self.access = Access::Stepping;
        for (digest, mut open) in cache.take() {
            if let Some(source) = sources.iter().find(|source| source.object.sha256 == digest)
                && let Some(file) = self.files.iter().position(|file| *file == source.file)
                && open.source.relocate(&source.file)
            {
                self.released.push(Open { file, ..open });
            }
        }
        self
    }

    /// Leaves the decoders of the latest frame in `cache`.
    pub(super) fn suspend(self, cache: &DecoderCache, sources: &[FetchedSource]) {
        for mut open in self.open.into_values() {
            open.recent.clear();
            if let Some(source) = sources
                .iter()
                .find(|source| source.file == self.files[open.file])
            {
                cache.insert(source.object.sha256, open);
            }
        }
    }

    /// The picture of frame `index` of `source`. Frames from `oldest` on are asked for again later.
    pub(super) fn frame(
        &mut self,
        at: Use,
        source: usize,
        index: u64,
        oldest: Option<u64>,
        info: &MediaInfo,
    ) -> Result<Frame, MediaError> {
        let now = Use {
            is_round_before: false,
            ..at
        };
        // What read the round that has just ended goes on with its end.
        if at.is_round_before
            && !self.open.contains_key(&at)
            && let Some(open) = self.open.remove(&now)
        {
            self.open.insert(at, open);
        }
        let open = self.open.get(&at);
        if let Some(frame) = open.and_then(|open| open.recent.get(&index)) {
            return Ok(frame.clone());
        }
        let open = self.decoder(at, source, index, info)?;
        let Some(oldest) = oldest else {
            open.read = Some(index);
            open.recent.clear();
            return open.source.frame_or_nv12(index);
        };
        open.recent.retain(|at, _| *at >= oldest);
        // None between may be left out: later frames look back to them.
        let next = open.read.map_or(index, |read| read + 1).max(oldest);
        for at in next.min(index)..index {
            let frame = open.source.frame_or_nv12(at)?;
            open.recent.insert(at, frame);
        }
        let frame = open.source.frame_or_nv12(index)?;
        open.read = Some(index);
        open.recent.insert(index, frame.clone());
        Ok(frame)
    }

    /// `window` of frame `index` of `source`. `None`: the decoder only offers the whole frame.
    pub(super) fn window(
        &mut self,
        at: Use,
        source: usize,
        index: u64,
        window: &Window,
        info: &MediaInfo,
    ) -> Result<Option<Frame>, MediaError> {
        let open = self.decoder(at, source, index, info)?;
        open.read = Some(index);
        open.source.window(index, window)
    }

    /// The decoder of `at`, positioned at or before frame `index`.
    fn decoder(
        &mut self,
        at: Use,
        file: usize,
        index: u64,
        info: &MediaInfo,
    ) -> Result<&mut Open, MediaError> {
        let own = self
            .open
            .remove(&at)
            .filter(|open| open.read <= Some(index));
        let open = match own {
            Some(open) => open,
            None => Open {
                file,
                source: self.reuse_or_open(file, index, info)?,
                read: None,
                recent: BTreeMap::new(),
            },
        };
        Ok(self.open.entry(at).or_insert(open))
    }

    /// The released decoder that is closest before frame `index`, or a new one. A decoder seeks by itself if that is cheaper.
    fn reuse_or_open(
        &mut self,
        file: usize,
        index: u64,
        info: &MediaInfo,
    ) -> Result<Box<dyn FrameSource>, MediaError> {
        let closest = self
            .released
            .iter()
            .enumerate()
            .filter(|(_, open)| open.file == file && open.read <= Some(index))
            .max_by_key(|(_, open)| open.read);
        if let Some((position, _)) = closest {
            return Ok(self.released.swap_remove(position).source);
        }
        // The memory budget only counts the decoders that are in use.
        self.close_released();
        let (Some(file), Some(video)) = (self.files.get(file), &info.video) else {
            return Err(MediaError::Invalid("no video track".to_owned()));
        };
        if !info.has_video_codec() {
            return Ok(Box::new(Animation::open(file, self.max_pixels, index)?));
        }
        self.engine.open(file, video, index, self.access)
    }

    /// Fills `out` with the mono samples of a source's audio track, from sample `from` on.
    pub(super) fn audio(
        &mut self,
        source: usize,
        track: usize,
        mut from: u64,
        mut out: &mut [f32],
    ) -> Result<(), MediaError> {
        while !out.is_empty() {
            let (key, offset) = (
                (source, track, from / BLOCK as u64),
                usize::try_from(from % BLOCK as u64).unwrap_or(0),
            );
            let block =
                if let Some(position) = self.blocks.iter().position(|(known, _)| *known == key) {
                    self.blocks.remove(position).1
                } else {
                    let file = self
                        .files
                        .get(source)
                        .ok_or_else(|| MediaError::Invalid("no audio track".to_owned()))?;
                    let mut stereo = vec![[0.0; 2]; BLOCK];
                    self.engine
                        .open_audio(file, track, key.2 * BLOCK as u64)?
                        .read(&mut stereo)?;
                    crate::media::sound::mono(&stereo).collect()
                };
            let (now, rest) = out.split_at_mut((BLOCK - offset).min(out.len()));
            now.copy_from_slice(&block[offset..offset + now.len()]);
            (from, out) = (from + now.len() as u64, rest);
            self.blocks.push((key, block));
            self.blocks
                .drain(..self.blocks.len().saturating_sub(MAX_BLOCKS));
        }
        Ok(())
    }

    /// Whether the picture that an element was given last is damaged.
    pub(super) fn is_damaged(&self, element: Option<usize>) -> bool {
        let mut open = self.open.iter().filter(|(at, _)| at.element == element);
        open.any(|(_, open)| open.source.is_damaged())
    }

    /// Releases the decoders that are not used, so that other elements can take them over.
    pub(super) fn keep(&mut self, is_used: impl Fn(Use) -> bool) {
        let unused = self.open.extract_if(.., |at, _| !is_used(*at));
        self.released.extend(unused.map(|(_, open)| open));
    }

    /// Closes the released decoders that no element has taken over.
    pub(super) fn close_released(&mut self) {
        self.released.clear();
    }
}
