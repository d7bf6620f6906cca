//! The dialogue and karaoke times of ASS and SSA subtitles.

use super::{CaptionsError, Defects, MAX_CUES, time};
use crate::sources::cue::{Cue, Piece};

/// The cues with their line numbers.
pub(super) fn parse(text: &str, defects: &mut Defects) -> Result<Vec<(Cue, usize)>, CaptionsError> {
    // The columns of the start, the end and the text, which is the last.
    let mut columns = [1, 2, 9];
    let mut cues = Vec::new();
    for (line, number) in text.lines().zip(1..) {
        let (key, fields) = line.trim_start().split_once(':').unwrap_or_default();
        if key.eq_ignore_ascii_case("format") {
            let column = |name| {
                fields
                    .split(',')
                    .position(|field| field.trim().eq_ignore_ascii_case(name))
            };
            if let [Some(start), Some(end), Some(text)] = ["start", "end", "text"].map(column) {
                columns = [start, end, text];
            }
        } else if key.eq_ignore_ascii_case("dialogue") {
            let field = |column: usize| fields.splitn(columns[2] + 1, ',').nth(column);
            let moment = |column| timestamp(field(column)?.trim());
            let (Some(start), Some(end), Some(text)) =
                (moment(columns[0]), moment(columns[1]), field(columns[2]))
            else {
                defects.add(
                    "invalid dialogue is skipped; check its fields, and times such as 0:00:01.50",
                    number,
                );
                continue;
            };
            let pieces = pieces(text, start, end);
            if pieces.iter().all(|piece| piece.text.trim().is_empty()) {
                continue;
            }
            if cues.len() == MAX_CUES {
                return Err(CaptionsError::Count(MAX_CUES));
            }
            cues.push((Cue { start, end, pieces }, number));
        }
    }
    Ok(cues)
}

/// Milliseconds. Some writers put a colon before the centiseconds.
fn timestamp(text: &str) -> Option<i64> {
    time(text).or_else(|| {
        let (seconds, fraction) = text.rsplit_once(':')?;
        time(&format!("{seconds}.{fraction}"))
    })
}

/// The text without override blocks and drawings, cut at each karaoke tag.
fn pieces(text: &str, start: i64, end: i64) -> Vec<Piece> {
    let mut pieces = vec![Piece {
        start,
        text: String::new(),
    }];
    let (mut rest, mut next_start, mut is_drawing) = (text, start, false);
    while !rest.is_empty() {
        let block = rest
            .split_once('{')
            .and_then(|(plain, tail)| Some((plain, tail.split_once('}')?)));
        let (plain, (tags, tail)) = block.unwrap_or((rest, ("", "")));
        if let Some(piece) = pieces.last_mut().filter(|_| !is_drawing) {
            let plain = plain.replace(char::is_control, " ");
            piece.text += &plain
                .replace("\\N", "\n")
                .replace("\\n", " ")
                .replace("\\h", "\u{a0}");
        }
        for tag in tags.split('\\').skip(1) {
            let (name, number) = tag.split_at(
                tag.find(|c: char| !c.is_ascii_alphabetic())
                    .unwrap_or(tag.len()),
            );
            match (name, number.trim().parse::<u32>()) {
                ("k" | "K" | "kf" | "ko", Ok(centiseconds)) => {
                    pieces.push(Piece {
                        start: next_start,
                        text: String::new(),
                    });
                    next_start = (next_start + 10 * i64::from(centiseconds)).min(end.max(start));
                }
                ("p", Ok(scale)) => is_drawing = scale > 0,
                _ => {}
            }
        }
        rest = tail;
    }
    if next_start > start {
        pieces.push(Piece {
            start: next_start,
            text: String::new(),
        });
    }
    // An empty piece is a pause, unless it has no duration.
    pieces.dedup_by(|next, previous| {
        let is_void = previous.text.is_empty() && previous.start == next.start;
        if is_void {
            previous.text = std::mem::take(&mut next.text);
        }
        is_void
    });
    pieces
}
