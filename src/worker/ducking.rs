//! The warning that a `duck` never changes. It travels to the join inside the audio file, so the cache retains it.

use std::io;
use std::path::Path;

use super::carried::{self, Name};
use crate::composition::{Warning, WarningCode};
use crate::media::StuckDuck;
use crate::timeline::Timeline;

const NAME: Name = *b"framelane ducked";
/// Clips that are reported.
const MAX_CLIPS: usize = 100;

pub(super) fn record(file: &Path, stuck: &[StuckDuck]) -> io::Result<()> {
    if stuck.is_empty() {
        return Ok(());
    }
    let message = |stuck: &StuckDuck| match stuck.level {
        None => "never ducks: the elements of duck.under are silent".to_owned(),
        Some(floor) if stuck.is_always => format!(
            "always ducks: while they play, the elements of duck.under stay at {floor} dBFS or more; if that is noise, set duck.threshold \
             to about {}",
            (floor + 6.0).min(0.0)
        ),
        Some(peak) => format!(
            "never ducks: the elements of duck.under reach only {peak} dBFS; set duck.threshold to about {}, or raise \
             their gain_db",
            (peak - 15.0).max(-90.0)
        ),
    };
    let messages: Vec<_> = stuck
        .iter()
        .take(MAX_CLIPS)
        .map(|stuck| (stuck.clip, message(stuck)))
        .collect();
    carried::append(file, &NAME, &serde_json::to_vec(&messages)?)
}

pub(super) fn warnings(audio: &Path, timeline: &Timeline) -> io::Result<Vec<Warning>> {
    let Some(payload) = carried::read(audio, &NAME)? else {
        return Ok(Vec::new());
    };
    let messages: Vec<(usize, String)> = serde_json::from_slice(&payload)?;
    let elements = timeline.heard_elements();
    let warning = |(clip, message): (usize, String)| {
        Some(Warning::of(
            format!(
                "{}.duck",
                timeline.composition.path_of(*elements.get(clip)?)
            ),
            WarningCode::DuckIneffective,
            message,
        ))
    };
    Ok(messages.into_iter().filter_map(warning).collect())
}
