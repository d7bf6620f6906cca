//! The checks of a proof beyond its frame.

use cluster::model::Failure;

use super::child::Run;
use super::damage::incomplete_image;
use super::failure;
use super::prepare::Known;
use super::tools::Tools;
use crate::composition::{SourceKind, Warning};
use crate::render::image::is_damaged_image;

/// Intact images that a worker remembers, because the rows of a batch share most of theirs.
const REMEMBERED: usize = 10_000;

/// Decodes every still image, of which a probe reads only the header. Warns of those that decode in part.
pub(super) fn decode_images(
    tools: &mut Tools,
    known: &Known,
    run: &Run,
) -> Result<Vec<Warning>, Failure> {
    if tools.intact_images.len() > REMEMBERED {
        tools.intact_images.clear();
    }
    let mut warnings = Vec::new();
    for source in &known.media {
        let digest = source.digest();
        let mut probed = known.timeline.sources.iter();
        let is_still = source.kind == SourceKind::Image
            && probed.any(|probed| probed.digest == digest && !probed.info.is_played());
        if !is_still || tools.intact_images.contains(&digest) {
            continue;
        }
        let is_damaged = is_damaged_image(&source.file, tools.settings().pixels)
            .map_err(|error| failure::of_render(&error, Some(&source.path)))?;
        if is_damaged {
            warnings.push(incomplete_image(&source.path));
        } else {
            tools.intact_images.insert(digest);
        }
        run.advance(1);
    }
    Ok(warnings)
}
