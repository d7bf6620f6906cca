//! The warning that `encoding.loudness` was missed. It travels to the join inside the audio file, so the cache retains it.

use std::io;
use std::path::Path;

use super::carried::{self, Name};
use crate::composition::{Warning, WarningCode};
use crate::media::Loudness;

const NAME: Name = *b"framelane levels";
/// In LU.
const TOLERANCE: f64 = 0.5;
/// In dBTP.
const MAX_TRUE_PEAK: f64 = -1.0;

/// Records in the audio file how it misses `target`, if it does.
pub(super) fn record(file: &Path, target: f64, measured: Loudness) -> io::Result<()> {
    let Loudness { lufs, true_peak } = measured;
    let message = match lufs {
        None => {
            "the audio is not normalised: it is silent (below -70 LUFS) or shorter than 0.4 s; \
                 check the sources and their volume"
                .to_owned()
        }
        Some(lufs) if true_peak > MAX_TRUE_PEAK => format!(
            "the encoded audio has {lufs:.1} LUFS and peaks at {true_peak:.1} dBTP, above the limit of \
             {MAX_TRUE_PEAK} dBTP; raise audio_bitrate or lower loudness"
        ),
        Some(lufs) if (lufs - target).abs() > TOLERANCE => format!(
            "the audio reaches {lufs:.1} LUFS instead of {target:.1} within the peak limit of \
             {MAX_TRUE_PEAK} dBTP; lower loudness"
        ),
        Some(_) => return Ok(()),
    };
    carried::append(file, &NAME, message.as_bytes())
}

/// The warning of a render that has a loudness target.
pub(super) fn warning(audio: Option<&Path>) -> io::Result<Option<Warning>> {
    let message = match audio {
        Some(file) => {
            carried::read(file, &NAME)?.map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
        }
        None => {
            Some("the output has no audio to normalise; add audio or remove loudness".to_owned())
        }
    };
    Ok(message.map(|message| {
        Warning::of(
            "encoding.loudness",
            WarningCode::LoudnessNotReached,
            message,
        )
    }))
}
