//! The worker's part in telling voices from music: it listens to the audio after a cut, and reports its verdicts for the
//! cache.

use std::collections::btree_map::{BTreeMap, Entry};
use std::fs;

use cluster::model::{Digest, Failure};
use framelane_timeline::Unheard;
use framelane_timeline::speech::{Remainder, Verdict};

use super::child::Run;
use super::failure;
use super::prepare::Probed;
use super::speech::write_json;
use super::tools::Tools;
use crate::media::{MediaError, speech};

/// The output with the verdicts of a run.
pub(crate) const VERDICTS_FILE: &str = "verdicts.json";

/// Its content. A digest is that of a source's object.
pub(crate) type Verdicts = Vec<((Digest, Remainder), Verdict)>;

/// Adds the verdicts about `unheard` to the speech of `probed`.
pub(super) fn listen(
    tools: &Tools,
    probed: &mut Probed,
    unheard: Unheard,
    run: &Run,
) -> Result<(), Failure> {
    if unheard.is_empty() {
        return Ok(());
    }
    let engine = tools.engine()?;
    let output = probed.out.join(VERDICTS_FILE);
    // An earlier turn of a preview may have left them.
    let earlier = fs::read(&output).unwrap_or_default();
    let earlier: Verdicts = serde_json::from_slice(&earlier).unwrap_or_default();
    let mut verdicts = BTreeMap::from_iter(earlier);
    for (index, remainder) in unheard {
        let file = &probed.files[index];
        let Some(source) = probed.media.iter().find(|source| source.file == *file) else {
            continue;
        };
        let verdict = match verdicts.entry((source.object.sha256, remainder)) {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(unknown) => match speech::verdict(&*engine, file, remainder) {
                Ok(verdict) => *unknown.insert(verdict),
                // The output may not need this part. The mix reports audio that it cannot decode.
                Err(MediaError::Invalid(_) | MediaError::Unsupported(_)) => continue,
                Err(error) => return Err(failure::of_media(&error, Some(&source.path))),
            },
        };
        probed.speech[index].verdicts.push((remainder, verdict));
        run.advance(1);
    }
    write_json(&output, &Verdicts::from_iter(verdicts))
}
