//! Caption files: SRT, `WebVTT` and ASS. One reader takes the first two, because files are called by either name
//! whatever is in them.

mod ass;
mod markup;

use std::collections::{BTreeMap, HashSet};

use framelane_composition::WarningCode;
use framelane_composition::charset::TextFile;
use framelane_types::{SizeLimit, file_kind};

use crate::sources::cue::{Cue, Piece};
use crate::{MediaInfo, Notice};

/// Bytes of the largest file that is read.
#[expect(clippy::cast_possible_truncation, reason = "a few MiB")]
pub const MAX_BYTES: usize = SizeLimit::CAPTIONS.bytes as usize;
/// Captions of a file.
const MAX_CUES: usize = 100_000;
/// The last moment that one may name, in milliseconds.
const LAST: i64 = 1_000_000_000;

impl Cue {
    pub(crate) fn joined_text(&self) -> String {
        self.pieces
            .iter()
            .map(|piece| piece.text.as_str())
            .collect()
    }

    /// The cue without the line that a rolling caption repeats.
    pub(crate) fn without_carried_line(&self) -> Self {
        let is_carried = matches!(&self.pieces[..], [first, next, ..]
            if first.start == next.start && next.text.chars().next().is_none_or(|first| first == '\n'));
        Self {
            pieces: self.pieces[usize::from(is_carried)..].to_vec(),
            ..*self
        }
    }
}

/// Why a file of captions cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CaptionsError {
    /// It is not text.
    #[error(
        "invalid caption file encoding: found binary data, or UTF-16 without a byte order mark; save it as SRT, WebVTT or ASS in UTF-8"
    )]
    Encoding,
    /// A time cannot be read.
    #[error(
        "invalid cue timing on line {0} of the captions: expected the form 00:00:01,000 --> 00:00:02,500"
    )]
    Time(usize),
    /// It is text of another kind.
    #[error("no captions found in the file: expected SRT, WebVTT or ASS")]
    Empty,
    /// There is too much in it.
    #[error("caption file has more than the limit of {0} cues; split it between text elements")]
    Count(usize),
    /// It is too large.
    #[error("caption file is larger than the limit of {0} bytes; split it between text elements")]
    Size(usize),
}

/// Reads a file of captions. Those that end before they begin, and those without a text, are left out.
///
/// # Errors
/// [`CaptionsError`] when it is none, or larger than any.
pub fn read(bytes: &[u8]) -> Result<Vec<Cue>, CaptionsError> {
    probe(bytes).map(|info| info.cues)
}

/// Reads a caption file, with a notice for each kind of defect that was skipped or repaired.
///
/// # Errors
/// As [`read`].
pub fn probe(bytes: &[u8]) -> Result<MediaInfo, CaptionsError> {
    if bytes.len() > MAX_BYTES {
        return Err(CaptionsError::Size(MAX_BYTES));
    }
    let decoded = TextFile::read(bytes, None).map_err(|_| CaptionsError::Encoding)?;
    if file_kind::is_page(&decoded.text.to_ascii_lowercase()) {
        return Err(CaptionsError::Empty);
    }
    let mut defects = Defects::default();
    if let Some(line) = decoded.damaged_line {
        defects.add(
            "invalid or split characters are omitted; save the file as valid UTF-8",
            line,
        );
    }
    let text = unfenced(&decoded.text);
    let is_ass = file_kind::is_ass(&text);
    let lines = if is_ass {
        ass::parse(&text, &mut defects)?
    } else {
        parse(&text, &mut defects)?
    };
    let mut cues = in_order(lines, &mut defects);
    mark_carried_lines(&mut cues);
    let mut notices = Vec::new();
    let mut notice = |code, message: String| notices.push(Notice::of(code, message));
    for (defect, (line, count)) in defects.0 {
        let more = if count > 1 {
            format!(" and {} more", count - 1)
        } else {
            String::new()
        };
        notice(
            WarningCode::SourceDamaged,
            format!("caption file, line {line}{more}: {defect}"),
        );
    }
    if let Some(name) = decoded.uncertain_encoding() {
        notice(
            WarningCode::FormatAssumed,
            format!(
                "the caption file is not UTF-8 and was read as {name}; if characters are wrong, save it as UTF-8"
            ),
        );
    }
    let has_tags = || {
        text.split('{').skip(1).any(|tags| {
            let mut tags = tags
                .split('}')
                .next()
                .unwrap_or_default()
                .split('\\')
                .skip(1);
            tags.any(|tag| !tag.starts_with(['k', 'K']))
        })
    };
    if is_ass && (text.lines().any(|line| line.starts_with("Style:")) || has_tags()) {
        notice(
            WarningCode::StylesIgnored,
            "the styles, positions and drawings of ASS subtitles are ignored; set them on the element".to_owned(),
        );
    }
    if cues.is_empty() {
        notice(
            WarningCode::CaptionsEmpty,
            "the caption file has no cues to show; check the file, or remove the element"
                .to_owned(),
        );
    }
    Ok(MediaInfo {
        notices,
        ..MediaInfo::of_captions(cues)
    })
}

/// The first line number and the count of each kind of defect.
#[derive(Default)]
struct Defects(BTreeMap<&'static str, (usize, usize)>);

impl Defects {
    fn add(&mut self, defect: &'static str, line: usize) {
        self.0.entry(defect).or_insert((line, 0)).1 += 1;
    }
}

/// Blanks the lines outside Markdown code fences, if the captions start in one, as in a language model's response.
fn unfenced(text: &str) -> String {
    let is_fence = |line: &str| line.trim_start().starts_with("```");
    let mut header = text
        .lines()
        .take_while(|line| !is_timing(line) && !line.starts_with("Dialogue:"));
    if !header.any(is_fence) {
        return text.trim_end().trim_end_matches("\n```").to_owned();
    }
    let lines = text.lines().scan(false, |is_inside, line| {
        *is_inside ^= is_fence(line);
        Some(if *is_inside && !is_fence(line) {
            line
        } else {
            ""
        })
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// Sorts cues, which come with their line numbers, and drops repetitions. Speech recognisers write words of zero
/// duration: these join the cue that they touch.
fn in_order(mut lines: Vec<(Cue, usize)>, defects: &mut Defects) -> Vec<Cue> {
    lines.sort_by_key(|(cue, _)| cue.start);
    let (mut cues, mut seen) = (Vec::<Cue>::new(), HashSet::new());
    let mut lines = lines
        .into_iter()
        .filter(|(cue, _)| seen.insert(cue.clone()))
        .peekable();
    let space = |start| Piece {
        start,
        text: " ".to_owned(),
    };
    while let Some((mut cue, line)) = lines.next() {
        while cue.start == cue.end
            && let Some((next, _)) =
                lines.next_if(|(next, _)| next.start == cue.end && next.end >= next.start)
        {
            cue.pieces.push(space(cue.end));
            cue.pieces.extend(next.pieces);
            cue.end = next.end;
        }
        match cues.last_mut() {
            _ if cue.start < cue.end => cues.push(cue),
            Some(previous) if [cue.start, cue.end] == [previous.end; 2] => {
                previous.pieces.push(space(cue.start));
                previous.pieces.extend(cue.pieces);
            }
            _ => defects.add(
                "a cue with zero or negative duration is skipped; correct its end time",
                line,
            ),
        }
    }
    cues
}

/// The cues of SRT or `WebVTT`, with their line numbers.
fn parse(text: &str, defects: &mut Defects) -> Result<Vec<(Cue, usize)>, CaptionsError> {
    let is_vtt = text
        .trim_start()
        .get(..6)
        .is_some_and(|word| word.eq_ignore_ascii_case("WEBVTT"));
    let mut cues = Vec::new();
    let mut lines = text.lines().zip(1..).peekable();
    let (mut has_timing, mut first_invalid) = (false, None);
    while let Some((line, number)) = lines.next() {
        // Anything before the first cue is a header.
        if !is_timing(line) {
            if line.contains("-->") && !is_vtt {
                first_invalid.get_or_insert(number);
            }
            continue;
        }
        let body = std::iter::from_fn(|| lines.next_if(|(line, _)| !is_timing(line)));
        let mut body: Vec<&str> = body.map(|(line, _)| line).collect();
        let has_next = lines.peek().is_some();
        if is_vtt && let Some(offset) = trim_vtt_body(&mut body, has_next) {
            defects.add("text outside a cue is skipped; remove the blank line before it, or add a timing line", number + 1 + offset);
        } else if has_next && !is_vtt {
            drop_number(&mut body);
        }
        let Some((start, end)) = span(line) else {
            first_invalid.get_or_insert(number);
            defects.add(
                "a cue with invalid timing is skipped; use the form 00:00:01,000 --> 00:00:02,500",
                number,
            );
            continue;
        };
        has_timing = true;
        let (is_negative, start) = (start < 0, start.max(0));
        let body = body.iter().map(|line| line.trim_ascii());
        let body: Vec<_> = body.filter(|line| !line.trim().is_empty()).collect();
        let pieces = markup::pieces(&body.join("\n"), (start, end));
        if pieces.is_empty() {
            continue;
        }
        if is_negative && end > start {
            defects.add(
                "a negative start time is read as 0; correct the time",
                number,
            );
        }
        if cues.len() == MAX_CUES {
            return Err(CaptionsError::Count(MAX_CUES));
        }
        cues.push((Cue { start, end, pieces }, number));
    }
    match first_invalid {
        Some(line) if !has_timing => Err(CaptionsError::Time(line)),
        None if !has_timing && !is_vtt && !text.trim().is_empty() => Err(CaptionsError::Empty),
        _ => Ok(cues),
    }
}

/// Reduces the lines between two `WebVTT` timing lines to the cue's text. Returns the offset of dropped text that is
/// neither metadata nor the next cue's identifier.
fn trim_vtt_body(body: &mut Vec<&str>, has_next: bool) -> Option<usize> {
    let is_blank = |line: &str| line.trim().is_empty();
    let is_metadata = |line: &str| {
        matches!(
            line.split_whitespace().next(),
            Some("NOTE" | "STYLE" | "REGION" | "WEBVTT")
        )
    };
    match body[..] {
        [.., blank, _] if has_next && (blank.is_empty() || body.len() > 2 && is_blank(blank)) => {
            body.truncate(body.len() - 1);
        }
        _ if has_next => drop_number(body),
        _ => {}
    }
    let first = body.iter().position(|line| !is_blank(line))?;
    // A line of spaces does not end a cue.
    let end = (first..body.len()).find(|&at| {
        let follows_blank = at > 0 && is_blank(body[at - 1]);
        body[at].is_empty() || body[at] == "WEBVTT" || follows_blank && is_metadata(body[at])
    })?;
    let stray = (end + 1..body.len())
        .find(|&at| is_blank(body[at - 1]) && !is_blank(body[at]) && !is_metadata(body[at]));
    body.truncate(end);
    stray
}

/// Rolling captions repeat the previous line above the new one. That line becomes a piece of zero duration, so that
/// its words count as already spoken.
fn mark_carried_lines(cues: &mut [Cue]) {
    /// Milliseconds of the longest gap, or bridging cue, between two rolling cues.
    const MAX_BRIDGE: i64 = 50;
    let (mut previous, mut previous_end) = (String::new(), 0);
    for cue in cues {
        let text: String = cue.pieces.iter().map(|piece| piece.text.as_str()).collect();
        let has_word_times = cue.pieces.len() > 1;
        let Some(first) = cue.pieces.first_mut() else {
            continue;
        };
        let is_repeat = |lines: &str| {
            (has_word_times || cue.start - previous_end <= MAX_BRIDGE)
                && previous.lines().last() == lines.trim().lines().last()
        };
        let words = |text: &str| text.split_whitespace().count();
        let carried = match first.text.rsplit_once('\n') {
            Some((old, new))
                if is_repeat(old) || has_word_times && words(old) > 1 && words(new) == 1 =>
            {
                Some(old.len())
            }
            None if cue.end - cue.start <= MAX_BRIDGE && is_repeat(&first.text) => {
                Some(first.text.len())
            }
            _ => None,
        };
        if let Some(length) = carried.filter(|_| first.start == cue.start) {
            let text = first.text.split_off(length);
            cue.pieces.insert(
                1,
                Piece {
                    start: cue.start,
                    text,
                },
            );
        }
        (previous, previous_end) = (text.trim().to_owned(), cue.end);
    }
}

/// Takes the next caption's number from the end of a caption's lines. It stands right before the next one's times, or
/// has an empty line around it as all lines have.
fn drop_number(written: &mut Vec<&str>) {
    let is_empty = |line: &str| line.trim().is_empty();
    let is_number = |line: &str| {
        let line = line.trim();
        !line.is_empty() && line.bytes().all(|byte| byte.is_ascii_digit())
    };
    let last = written.iter().rposition(|line| !is_empty(line));
    let Some(last) = last.filter(|last| is_number(written[*last])) else {
        return;
    };
    let is_spaced = written.iter().step_by(2).all(|line| is_empty(line));
    if last + 1 == written.len() || is_spaced {
        written.truncate(last);
    }
}

/// The start and end fields of a timing line. The arrow may be mistyped, autocorrected or missing.
fn timing_fields(line: &str) -> Option<(&str, &str)> {
    let (start, end) = line
        .split_once(['>', '→'])
        .or_else(|| line.split_once("&gt;"))
        .or_else(|| line.split_once(" - "))
        .or_else(|| full_timestamps(line.trim()))?;
    let start = start.trim_end_matches(|c: char| c.is_whitespace() || "-–—=".contains(c));
    let end = end.trim_start_matches('>').split_whitespace().next();
    Some((start.trim(), end.unwrap_or_default()))
}

/// The two timestamps of a line with little else. Only their full form counts: `1:02.35 vs 1:02.40` is text.
fn full_timestamps(line: &str) -> Option<(&str, &str)> {
    const LENGTH: usize = "00:00:00,000".len();
    let (start, rest) = line.split_at_checked(LENGTH)?;
    let (between, end) = rest.split_at_checked(rest.len().checked_sub(LENGTH)?)?;
    (between.len() < LENGTH && time(start).is_some() && time(end).is_some()).then_some((start, end))
}

/// Whether a line is meant as a cue's timing, valid or not. `10:30 -> 11:45` is text.
fn is_timing(line: &str) -> bool {
    let is_timestamp = |text: &str| {
        text.starts_with(|c: char| c.is_ascii_digit() || c == '-')
            && text.contains(':')
            && text.matches([':', '.', ',']).count() > 1
    };
    timing_fields(line).is_some_and(|(start, end)| {
        if line.contains("-->") {
            is_timestamp(start)
                || is_timestamp(end) && !start.starts_with("NOTE")
                || span(line).is_some()
        } else {
            is_timestamp(start)
                && is_timestamp(end)
                && (line.contains('>') || start.contains(['.', ',']))
        }
    })
}

/// When a caption is there. Settings behind the times say where on a screen it lies: here, its element does.
fn span(line: &str) -> Option<(i64, i64)> {
    let (start, end) = timing_fields(line)?;
    // Rounding 999.5 ms up yields `,1000`, unless the file has four decimal places throughout.
    let decimals = [start, end].map(|text| text.rsplit([',', '.', ':']).next().unwrap_or_default());
    let has_millis = decimals
        .iter()
        .all(|digits| digits.len() <= 3 || *digits == "1000");
    // Tools put the sign of a negative time before any of its fields.
    let signed = |text: &str| {
        let overflows = has_millis && (text.ends_with(",1000") || text.ends_with(".1000"));
        let magnitude = time(&text.replace('-', ""))? + if overflows { 900 } else { 0 };
        Some(if text.contains('-') {
            -magnitude
        } else {
            magnitude
        })
    };
    Some((signed(start)?, signed(end)?))
}

/// Milliseconds of hours, which may be left out, minutes, seconds and their parts.
fn time(text: &str) -> Option<i64> {
    let after_colon = || {
        text.rsplit_once(':')
            .filter(|(_, millis)| millis.len() == 3)
    };
    let (whole, part) = text
        .split_once(['.', ','])
        .or_else(after_colon)
        .unwrap_or((text, "0"));
    let is_number = |digits: &str| {
        (1..=9).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
    };
    let mut fields = whole.split(':').rev();
    let mut seconds: i64 = 0;
    for (length, is_required) in [(1, true), (60, true), (3_600, false)] {
        match fields.next() {
            Some(digits) if is_number(digits) => {
                seconds += digits.parse::<i64>().ok()?.checked_mul(length)?;
            }
            None if !is_required => {}
            _ => return None,
        }
    }
    if fields.next().is_some() || !is_number(part) {
        return None;
    }
    let millis: i64 = format!("{part:0<3}").get(..3)?.parse().ok()?;
    let time = seconds.checked_mul(1000)? + millis;
    (time <= LAST).then_some(time)
}

#[cfg(test)]
mod tests;
