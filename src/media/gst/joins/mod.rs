//! Segments and sound into the published file, each kind of file in its own way.

mod concat;
mod mp4;
mod splice;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::moov::{self, Intended};
use crate::stored::Reader;
use crate::{Frame, JoinSettings, MediaError, PixelFormat, Plane, gif, mp3, stills, wave, webm};
use framelane_composition::output::{Container, SoundCodec};

/// Joins `segments` and `audio` into `out`. A pipeline in which nothing moves for `stall` is given up.
pub(super) fn join(
    segments: &[PathBuf],
    audio: Option<&Path>,
    settings: &JoinSettings,
    out: &Path,
    stall: Duration,
) -> Result<(), MediaError> {
    let sound = || {
        let sound = audio.zip(settings.samples);
        sound.ok_or_else(|| MediaError::Invalid("no audio to write".into()))
    };
    if matches!(settings.container, Container::Png | Container::Jpg)
        && let Some(contents) = super::image_segment::read(segments)?
    {
        return Ok(fs::write(out, contents.image)?);
    }
    match settings.container {
        Container::Mp4 | Container::Mov => mp4::join(segments, audio, settings, out, stall),
        Container::Webm => webm::join(segments, audio, settings, out),
        Container::Gif => gif::join(segments, settings, out),
        Container::Png => Ok(fs::write(
            out,
            stills::png(&stored_frame(segments.first(), 0)?, false)?,
        )?),
        Container::Jpg => {
            let picture = stored_frame(segments.first(), 0)?;
            Ok(fs::write(
                out,
                stills::jpeg(&picture, settings.jpeg_quality)?,
            )?)
        }
        Container::M4a => {
            let (file, samples) = sound()?;
            let intended = Intended {
                container: Container::M4a,
                video: None,
                sound: Some((SoundCodec::Aac, samples)),
                priming: moov::priming(file, samples)?,
            };
            moov::rewrite(file, out, &intended)?;
            Ok(())
        }
        Container::Mp3 => {
            let (file, samples) = sound()?;
            mp3::write(file, samples, out)
        }
        Container::Wav => wave::copy(sound()?.0, out),
    }
}

/// Frame `offset` of a losslessly stored segment.
pub(super) fn stored_frame(segment: Option<&PathBuf>, offset: u64) -> Result<Frame, MediaError> {
    let missing = || MediaError::Invalid("no frame to write".into());
    let mut reader = Reader::open(segment.ok_or_else(missing)?)?;
    let (width, height) = reader.size;
    for _ in 0..offset {
        reader.next()?;
    }
    let pixels = reader.next()?.ok_or_else(missing)?;
    Ok(Frame {
        width,
        height,
        format: PixelFormat::Rgba,
        planes: vec![Plane {
            data: pixels.to_vec().into(),
            stride: width as usize * 4,
        }],
    })
}
