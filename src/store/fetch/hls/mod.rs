//! Imports an HLS playlist. Every URL is downloaded here, behind the address guard. `FFmpeg` only measures and remuxes
//! the local bytes.

mod audio_format;
mod ffmpeg;
mod lengths;
mod periods;
mod playlist;
#[cfg(test)]
mod recording_tests;
mod remux;
mod session;
#[cfg(test)]
mod tests;
mod track;

use std::path::{Path, PathBuf};

use self::ffmpeg::Ffmpeg;
pub use self::lengths::ListedLength;
use self::playlist::Playlist;
use self::session::Session;
use super::download::Body;
use super::progress::Meter;
use super::{FetchError, Fetcher, read_head};
use crate::Purpose;

const MAX_BYTES: u64 = 32 << 20;

pub(super) fn is_playlist(head: &[u8]) -> bool {
    head.strip_prefix("\u{feff}".as_bytes())
        .unwrap_or(head)
        .starts_with(b"#EXTM3U")
}

fn unsupported(problem: impl std::fmt::Display) -> FetchError {
    FetchError::Unsupported(format!("the HLS playlist {problem}"))
}

async fn read(file: &Path) -> Result<Playlist, FetchError> {
    let bytes = read_head(file, MAX_BYTES + 1).await?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(FetchError::TooLarge(MAX_BYTES));
    }
    Playlist::parse(&String::from_utf8_lossy(&bytes))
}

/// Makes one file in `directory` of the playlist in `file`, which is that of `body`.
pub(super) async fn import(
    fetcher: &Fetcher,
    file: &Path,
    body: &Body,
    directory: &Path,
    meter: &dyn Meter,
) -> Result<(PathBuf, Vec<ListedLength>), FetchError> {
    let answer = &body.answer;
    let session = Session::new(fetcher, body.cookies.clone(), directory, meter);
    let mut playlists = Vec::new();
    match read(file).await? {
        Playlist::Media(media) => playlists.push((answer.url.clone(), media)),
        Playlist::Master { variant, audio } => {
            for uri in std::iter::once(variant).chain(audio) {
                let (base, file) = session.playlist(&answer.url, &uri).await?;
                let Playlist::Media(media) = read(&file).await? else {
                    return Err(unsupported(
                        "names another master playlist; import that one",
                    ));
                };
                playlists.push((base, media));
            }
        }
    }
    let ffmpeg = Ffmpeg::find(fetcher.ffmpeg, directory, fetcher.limits.bytes, meter);
    let has_discontinuity = playlists[0].1.segments[1..]
        .iter()
        .any(|segment| segment.is_discontinuity);
    if ffmpeg.is_none() && (playlists.len() > 1 || has_discontinuity) {
        return Err(unsupported(
            "has separate audio or a discontinuity; install ffmpeg on the render nodes",
        ));
    }
    let mut tracks = Vec::new();
    for ((base, media), name) in playlists.iter().zip(["variant", "audio"]) {
        tracks.push(session.track(name, base, media).await?);
    }
    let mut lengths = Vec::from_iter(
        tracks
            .iter()
            .map(|track| track.length(0..track.segments.len())),
    );
    let Some(ffmpeg) = ffmpeg else {
        return Ok((directory.join(tracks[0].name), lengths));
    };
    if let Some(marks) = &fetcher.marks {
        // The spliced streams and the result.
        marks.admit(
            Purpose::Source,
            2 * tracks.iter().map(track::Track::size).sum::<u64>(),
        )?;
    }
    let parts = periods::of_tracks(&ffmpeg, &tracks).await?;
    for (length, track) in lengths.iter_mut().zip(&tracks) {
        length.measured = periods::measured_seconds(&parts, track);
    }
    let is_one_stream = tracks.len() == 1 && parts.len() == 1 && tracks[0].init == 0;
    match remux::to_mp4(&ffmpeg, &parts).await {
        // MP4 does not take an audio frame that a loss has cut in two. Renders conceal it.
        Err(FetchError::Unsupported(_)) if is_one_stream => {
            Ok((directory.join(tracks[0].name), lengths))
        }
        remuxed => Ok((remuxed?, lengths)),
    }
}
