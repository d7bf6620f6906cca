//! Explains a source that failed to open because it is another kind of file than its field takes.

use cluster::model::Failure;

use super::order::FetchedSource;
use crate::composition::SourceKind;
use crate::store::fetch::{Sniffed, sniff};
use framelane_types::file_kind::{mistaken, search};

/// Replaces the parser's message with what the file is and where to use it, if that is the cause.
pub(super) fn explain(mut failure: Failure, source: &FetchedSource) -> Failure {
    if failure.code == "invalid_source"
        && let Ok(head) = search::read_head(&source.file)
        && let Some(advice) = advice(&head, source.kind)
    {
        failure.message = format!("{}: {advice}", source.path);
    }
    failure
}

/// Whether the file's first bytes are those of an image.
pub(super) fn is_image(source: &FetchedSource) -> bool {
    search::read_head(&source.file).is_ok_and(|head| matches!(sniff(&head, None, ""), Sniffed::Media(content_type) if content_type.starts_with("image/")))
}

fn advice(head: &[u8], expected: SourceKind) -> Option<String> {
    use SourceKind::{Audio, Captions, Font, Image, Table, Video};
    let Sniffed::Media(content_type) = sniff(head, None, "") else {
        return mistaken(head).map(str::to_owned);
    };
    let (family, format) = content_type.split_once('/')?;
    let (kind, usage, fits): (_, _, &[_]) = match (family, format) {
        ("video", _) => ("a video", "in a `video` element", &[Video, Audio]),
        ("audio", _) => ("audio", "in an `audio` element", &[Video, Audio]),
        ("image", _) => (
            "an image",
            "in an `image` element, which also plays animated GIF, WebP and APNG",
            &[Image, Table],
        ),
        ("font", _) => ("a font", "as `font_url`", &[Font]),
        (_, "x-cube") => ("a LUT", "as `lut_url`", &[Table]),
        _ => (
            "a caption file",
            "as `captions_url` of a `text` element",
            &[Captions],
        ),
    };
    let format = format
        .trim_start_matches("x-")
        .trim_end_matches("+xml")
        .to_uppercase();
    (!fits.contains(&expected)).then(|| format!("the file is {kind} ({format}); use it {usage}"))
}
