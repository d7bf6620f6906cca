//! A render's subtitle file: the cues of texts with `captions_output`, in output time.

use std::collections::HashSet;
use std::ops::Range;

use framelane_composition::TextStyle;
use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;

use super::cues::millis;
use super::subtitle_lines;
use crate::Timeline;
use crate::data::texts::ExportedCue;
use crate::sources::cue::Cue;

/// The content type of an SRT file.
pub const SRT_TYPE: &str = "application/x-subrip; charset=utf-8";
/// The content type of a `WebVTT` file.
pub const VTT_TYPE: &str = "text/vtt; charset=utf-8";
/// The mark of a timing line in both formats.
const ARROW: &str = "-->";
/// Milliseconds below which the rest of a clipped cue cannot be read.
const MIN_REMNANT: i64 = 200;

/// The parts of `cues` within `shown`. Their times count from `origin`.
pub(crate) fn export(
    style: &TextStyle,
    cues: &[Cue],
    origin: MediaTime,
    shown: Range<MediaTime>,
) -> Vec<ExportedCue> {
    let cues = cues.iter().flat_map(|cue| match style.captions_url {
        None => subtitle_lines::broken(cue),
        // A line that a rolling caption repeats may have been cut.
        Some(_) if style.follow.is_some() => vec![cue.without_carried_line()],
        Some(_) => vec![cue.clone()],
    });
    cues.filter_map(|cue| {
        let Range { start, end } =
            clipped(origin + millis(cue.start)..origin + millis(cue.end), &shown)?;
        let text = plain_text(&cue);
        (!text.is_empty()).then_some(ExportedCue { start, end, text })
    })
    .collect()
}

/// The part of `cue` within `bounds`, unless it is a remnant: short, and less than half of both.
fn clipped(cue: Range<MediaTime>, bounds: &Range<MediaTime>) -> Option<Range<MediaTime>> {
    let part = cue.start.max(bounds.start)..cue.end.min(bounds.end);
    let length = part.end - part.start;
    let is_remnant = length < millis(MIN_REMNANT)
        && length + length < (cue.end - cue.start).min(bounds.end - bounds.start);
    (!part.is_empty() && !is_remnant).then_some(part)
}

/// A cue's text without blank lines and arrows, which would end it or start another. SRT has no escapes.
fn plain_text(cue: &Cue) -> String {
    let text: String = cue.pieces.iter().map(|piece| piece.text.as_str()).collect();
    let lines = text.split(['\n', '\r']).map(str::trim);
    let lines: Vec<_> = lines.filter(|line| !line.is_empty()).collect();
    lines.join("\n").replace(ARROW, "→")
}

/// The SRT file of the output. `None` if it has no cue.
pub fn srt(timeline: &Timeline) -> Option<String> {
    if timeline.composition.output_format.facts().holds == Holds::Still {
        return None;
    }
    let window = timeline.window();
    let in_output = |time: MediaTime| {
        let elapsed = time - window.start;
        i64::try_from(elapsed.round_to(1000)).unwrap_or(i64::MAX)
    };
    // Layered texts may show the same captions.
    let mut seen = HashSet::new();
    let mut cues = Vec::new();
    for cue in &timeline.exported_cues {
        let Some(part) = clipped(cue.start..cue.end, &window) else {
            continue;
        };
        let start = in_output(part.start);
        let end = in_output(part.end);
        if start < end && seen.insert((start, end, &cue.text)) {
            cues.push(((start, end), cue.text.clone()));
        }
    }
    cues.sort_by_key(|((start, _), _)| *start);
    (!cues.is_empty()).then(|| crate::speech::srt(cues.into_iter()))
}

/// Converts a result of [`srt`] to `WebVTT`. Its numbers become cue identifiers.
pub fn to_vtt(srt: &str) -> String {
    let mut vtt = "WEBVTT\n\n".to_owned();
    for line in srt.lines() {
        if line.contains(ARROW) {
            vtt.push_str(&line.replace(',', "."));
        } else {
            vtt.push_str(&html_escape::encode_text(line));
        }
        vtt.push('\n');
    }
    vtt
}

/// The name or S3 key of the subtitle file next to `output`. It never equals `output`.
pub fn name_beside(output: &str, extension: &str) -> String {
    let stem = match output.rsplit_once('.') {
        Some((stem, own)) if is_output_format(own) => stem,
        _ => output,
    };
    format!("{stem}.{extension}")
}

fn is_output_format(extension: &str) -> bool {
    let mut formats = framelane_composition::output::Container::ALL.iter();
    formats.any(|format| extension.eq_ignore_ascii_case(format.facts().name))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::captioning::subtitles;
    use crate::sources::cue::Piece;
    use crate::testing::try_resolve;

    fn text(output: &str, time: f64) -> Value {
        json!({"type": "text", "captions_url": "https://a.example/a.srt", "captions_output": output, "time": time, "max_words": 1})
    }

    fn resolve(body: &Value) -> Timeline {
        let file = "00:00:01,0 --> 00:00:02,0\na b\n\n00:00:03,0 --> 00:00:05,0\nc\n";
        let source = subtitles::probe(file.as_bytes()).unwrap();
        try_resolve(body, vec![source]).unwrap().0
    }

    #[test]
    fn captions_output_selects_the_frames_and_the_file() {
        for (output, pages, has_file) in [("video", 3, false), ("file", 0, true), ("both", 3, true)]
        {
            let timeline = resolve(&json!({"elements": [text(output, 0.0)]}));
            assert_eq!(timeline.captions.len(), pages, "{output}");
            assert_eq!(srt(&timeline).is_some(), has_file, "{output}");
        }
    }

    #[test]
    fn cues_are_unpaged_merged_and_clipped() {
        let file = text("file", 0.0);
        let scene = json!({"type": "scene", "time": 1, "duration": 4, "elements": [file]});
        for (body, expected) in [
            (
                json!({"elements": [text("both", 0.5), file, file]}),
                "1000-2000 a b, 1500-2500 a b, 3000-5000 c, 3500-5500 c",
            ),
            (
                json!({"duration": 9, "elements": [scene]}),
                "2000-3000 a b, 4000-5000 c",
            ),
            (
                json!({"window": {"from": 1.5, "to": 4}, "elements": [file]}),
                "0-500 a b, 1500-2500 c",
            ),
            (
                json!({"window": {"from": 1.9, "to": 3.1}, "elements": [file]}),
                "",
            ),
            (
                json!({"duration": 3.1, "elements": [file]}),
                "1000-2000 a b",
            ),
            (
                json!({"window": {"from": 2, "to": 3}, "elements": [file]}),
                "",
            ),
            (
                json!({"output_format": "png", "encoding": {"at": 1.5}, "elements": [file]}),
                "",
            ),
        ] {
            let cues = srt(&resolve(&body)).map(|file| subtitles::read(file.as_bytes()).unwrap());
            let found: Vec<_> = cues
                .iter()
                .flatten()
                .map(|cue| format!("{}-{} {}", cue.start, cue.end, plain_text(cue)))
                .collect();
            assert_eq!(found.join(", "), expected, "{body}");
        }
    }

    #[test]
    fn a_repeated_line_of_dialogue_stays() {
        let file = "1\n00:00:00,000 --> 00:00:01,000\nNo.\n\n2\n00:00:01,000 --> 00:00:02,000\nNo.\nPlease.\n\n";
        let source = subtitles::probe(file.as_bytes()).unwrap();
        let (timeline, _) =
            try_resolve(&json!({"elements": [text("file", 0.0)]}), vec![source]).unwrap();
        assert_eq!(srt(&timeline).unwrap(), file);
    }

    #[test]
    fn text_cannot_start_another_cue() {
        let text = "<b>, &\r \n0:01,0 --> 0:02,0".to_owned();
        let cue = Cue {
            start: 0,
            end: 500,
            pieces: vec![Piece { start: 0, text }],
        };
        let file = crate::speech::srt(std::iter::once(((0, 500), plain_text(&cue))));
        assert_eq!(
            to_vtt(&file),
            "WEBVTT\n\n1\n00:00:00.000 --> 00:00:00.500\n&lt;b&gt;, &amp;\n0:01,0 → 0:02,0\n\n"
        );
    }

    #[test]
    fn only_the_extension_of_an_output_is_replaced() {
        for (output, expected) in [
            ("a.b.MP4", "a.b.srt"),
            ("v1.2/a", "v1.2/a.srt"),
            ("a.srt", "a.srt.srt"),
        ] {
            assert_eq!(name_beside(output, "srt"), expected);
        }
    }
}
