//! Synthetic video for the codec self-test and the benchmark: a pan over a texture with changing grain.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use anyhow::Context as _;
use cluster::model::FrameRate;

use crate::media::{
    Access, EncodeMode, EncodeSettings, Frame, FrameSource, JoinSettings, MediaEngine, YuvColor,
};
use crate::output::{Coding, Container, VideoCodec};
use crate::render::i420_frame;

/// Width and height of the repeating texture.
const TILE: usize = 512;
/// Versions of the texture that differ in grain.
const VERSIONS: usize = 7;
/// Chroma rows per frame.
const PAN: usize = 5;

/// The versions, one after another.
static TEXTURE: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let tile = (0..TILE * TILE).map(|index| {
        let (x, y) = (index % TILE, index / TILE);
        let blocks = |size: usize| noise(y / size * TILE + x / size + size);
        32 + blocks(61) / 3 + blocks(13) / 3 + blocks(3) / 20
    });
    let mut texture = tile.collect::<Vec<u8>>().repeat(VERSIONS);
    for (index, sample) in texture.iter_mut().enumerate() {
        *sample += noise(index) / 50;
    }
    texture
});

pub(super) struct TestClip {
    width: u32,
    height: u32,
    coding: Coding,
    pub(super) rate: FrameRate,
}

impl TestClip {
    /// `width` and `height` are even.
    pub(super) fn new(codec: VideoCodec, width: u32, height: u32) -> anyhow::Result<Self> {
        Ok(Self {
            width,
            height,
            coding: Coding {
                codec: Some(codec),
                alpha: false,
                profile: None,
            },
            rate: FrameRate::new(30, 1).context("invalid frame rate")?,
        })
    }

    pub(super) fn frame(&self, index: u64) -> Frame {
        let index = usize::try_from(index).unwrap_or_default();
        let planes = [(1, 0), (2, 150), (2, 300)].map(|(subsampling, top)| {
            let (width, height) = (
                self.width as usize / subsampling,
                self.height as usize / subsampling,
            );
            let mut plane = Vec::with_capacity(width * height);
            for y in 0..height {
                let row = (top + y + index * 2 * PAN / subsampling) % TILE;
                let row = &TEXTURE[(index % VERSIONS * TILE + row) * TILE..][..TILE];
                for x in (0..width).step_by(TILE) {
                    plane.extend_from_slice(&row[..TILE.min(width - x)]);
                }
            }
            plane
        });
        i420_frame(self.width, self.height, YuvColor::OUTPUT, planes)
    }

    /// Encodes one segment with a composition's default settings, on one thread.
    pub(super) fn encode(
        &self,
        engine: &dyn MediaEngine,
        frames: Range<u64>,
        directory: &Path,
    ) -> anyhow::Result<PathBuf> {
        let count = frames.end - frames.start;
        let settings = EncodeSettings {
            coding: self.coding,
            width: self.width,
            height: self.height,
            rate: self.rate,
            crf: 20,
            preset: "veryfast".to_owned(),
            kbps: None,
            keyframe_interval: count.try_into()?,
            frames: count,
            threads: 1,
        };
        let file = directory.join(format!("test-{}.mp4", frames.start));
        let mut sink = engine.encode(&settings, &EncodeMode::Plain, &file)?;
        for index in frames {
            sink.push(&self.frame(index))?;
        }
        sink.finish()?;
        Ok(file)
    }

    pub(super) fn join(
        &self,
        engine: &dyn MediaEngine,
        segments: &[PathBuf],
        frames: u64,
        directory: &Path,
    ) -> anyhow::Result<PathBuf> {
        let settings = JoinSettings {
            container: Container::Mp4,
            coding: self.coding,
            jpeg_quality: 0,
            frames,
            rate: self.rate,
            samples: None,
        };
        let file = directory.join("test.mp4");
        engine.join(segments, None, &settings, &file)?;
        Ok(file)
    }
}

pub(super) fn open(engine: &dyn MediaEngine, file: &Path) -> anyhow::Result<Box<dyn FrameSource>> {
    let video = engine.probe(file)?.video.context("no video track")?;
    Ok(engine.open(file, &video, 0, Access::Sequential)?)
}

fn noise(seed: usize) -> u8 {
    const ODD: u64 = 0x9e37_79b9_7f4a_7c15;
    let mixed = (seed as u64).wrapping_mul(ODD);
    (mixed ^ (mixed >> 32)).wrapping_mul(ODD).to_be_bytes()[0]
}
