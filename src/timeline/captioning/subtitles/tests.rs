//! Caption files as tools and people write them.

use super::*;

/// Times and texts; pieces are parted by a bar, which says when the next one is spoken.
fn found(text: &str) -> Vec<(i64, i64, String)> {
    let cues = read(text.as_bytes()).expect("captions").into_iter();
    let cues = cues.map(|cue| {
        let mut text = String::new();
        for piece in &cue.pieces {
            if !text.is_empty() {
                text.push_str(&format!("|{}:", piece.start));
            }
            text.push_str(&piece.text);
        }
        (cue.start, cue.end, text)
    });
    cues.collect()
}

fn cue(start: i64, end: i64, text: &str) -> (i64, i64, String) {
    (start, end, text.to_owned())
}

#[test]
fn srt_files_are_read_however_they_are_written() {
    let plain = "1\n00:00:01,000 --> 00:00:02,500\nOne <i>line</i>\nand {\\an8}two\n\n2\n00:00:03,000 --> 00:00:04,000\n5 < 6 &amp; 7\n";
    let wanted = [
        cue(1000, 2500, "One line\nand two"),
        cue(3000, 4000, "5 < 6 & 7"),
    ];
    assert_eq!(found(plain), wanted);
    assert_eq!(
        found(&format!("\u{feff}{}", plain.replace('\n', "\r\n"))),
        wanted
    );
    // Without the empty line.
    assert_eq!(found(&plain.replace("two\n\n2", "two\n2")), wanted);
    let mut wide = vec![0xff, 0xfe];
    wide.extend(plain.encode_utf16().flat_map(u16::to_le_bytes));
    assert_eq!(read(&wide), read(plain.as_bytes()));
    // With what programs make of line ends.
    assert_eq!(found(&plain.replace('\n', "\r\r\n")), wanted);
    assert_eq!(found(&plain.replace('\n', "\n\n")), wanted);
    // An empty line, an arrow and a number within captions.
    let odd = "1\n00:00:01,000 --> 00:00:02,000\nStep 1 --> step 2\n\nthen\n1999\n\n00:00:03,000 --> 00:00:04,000\nx\n";
    assert_eq!(
        found(odd),
        [
            cue(1000, 2000, "Step 1 --> step 2\nthen\n1999"),
            cue(3000, 4000, "x")
        ]
    );
    // What is never seen is left out.
    assert_eq!(
        found("00:00:02,0 --> 00:00:01,0\nx\n\n00:00:02,0 --> 00:00:03,0\n<b></b>\n"),
        []
    );
}

#[test]
fn vtt_files_are_read_with_the_times_of_their_words() {
    let text = "WEBVTT - a title\nKind: captions\n\nNOTE\nnot --- shown\n\nSTYLE\n::cue { color: red }\n\n\
            intro\n00:01.000 --> 00:03.000 align:start position:10%\n<v Ann>Hello <00:00:02.000><c.big>wor&lrm;ld</c>\n\n\
            01:00:00.000 --> 01:00:01.000\nlate\n";
    assert_eq!(
        found(text),
        [
            cue(1000, 3000, "Hello |2000:wor\u{200e}ld"),
            cue(3_600_000, 3_601_000, "late")
        ]
    );
}

#[test]
fn a_line_of_one_space_does_not_end_a_caption() {
    // As automatic captions are written.
    let text = "WEBVTT\nKind: captions\n\n00:00:00.160 --> 00:00:02.350 align:start position:0%\n \n\
            hello<00:00:01.000><c> there</c>\n\n00:00:02.350 --> 00:00:02.360 align:start position:0%\nhello there\n \n";
    assert_eq!(
        found(text),
        [
            cue(160, 2350, "hello|1000: there"),
            cue(2350, 2360, "hello there|2350:")
        ]
    );
}

#[test]
fn what_is_wrong_is_said() {
    for (bytes, error) in [
        (&b"<!DOCTYPE html><!-- 404 -->"[..], CaptionsError::Empty),
        (b"plain text", CaptionsError::Empty),
        (b"1\nnow --> then\nx", CaptionsError::Time(2)),
        (
            b"00:00:00,0 --> 99999999:00:00,0\nx",
            CaptionsError::Time(1),
        ),
        (b"\0\0\0 ftyp", CaptionsError::Encoding),
    ] {
        assert_eq!(read(bytes), Err(error));
    }
    let many = "00:00:01,0 --> 00:00:02,0\nx\n\n".repeat(MAX_CUES + 1);
    assert_eq!(read(many.as_bytes()), Err(CaptionsError::Count(MAX_CUES)));
}

const TIMING: &str = "00:00:01,000 --> 00:00:02,000";

#[test]
fn markup_becomes_line_breaks_and_characters() {
    for (written, shown) in [
        ("Upper<br>Lower", "Upper\nLower"),
        ("Upper<BR />\nLower", "Upper\nLower"),
        ("Upper\\NLower\\hcase", "Upper\nLower\u{a0}case"),
        (
            "caf&eacute;&hellip; R&D &#233; &lt;br&gt;",
            "café… R&D é <br>",
        ),
        ("10:30 -> 11:45", "10:30 -> 11:45"),
        ("1:02.35 vs 1:02.40", "1:02.35 vs 1:02.40"),
        ("I <3 you\n>> Me too", "I <3 you\n>> Me too"),
        ("<<Bonjour>> <inaudible>", "<<Bonjour>> <inaudible>"),
        ("<I>a</I><font color=red>b<color=#fff>c</color>", "abc"),
        ("{i}a{/i}{Y:b} {laughs}", "a {laughs}"),
        ("&#147;a&#148; it\u{92}s", "“a” it’s"),
    ] {
        assert_eq!(
            found(&format!("{TIMING}\n{written}")),
            [cue(1000, 2000, shown)]
        );
    }
}

#[test]
fn mistyped_timings_and_concatenated_files_keep_their_cues() {
    let expected = [cue(1000, 2000, "a"), cue(3000, 4500, "b")];
    for header in ["", "WEBVTT\n\n"] {
        for arrow in [
            " -> ", "-->", " —> ", " -- > ", " → ", " --&gt; ", " - ", " -- ", " – ", " ", " to ",
        ] {
            let file = format!(
                "{header}1\n{TIMING}\na\n\n\u{feff}{header}2\n00:00:03,000{arrow}00:00:04:500\nb"
            );
            assert_eq!(found(&file), expected, "{file}");
            assert_eq!(probe(file.as_bytes()).unwrap().notices, []);
        }
    }
}

#[test]
fn encodings_and_line_ends_do_not_change_the_cues() {
    let text = "Café “déjà vu” – 5 €\nGrüße";
    for header in ["1", "\nWEBVTT\n\nintro"] {
        for line_end in ["\n", "\r\n", "\r", "\r\r\n", " \n"] {
            let file = format!("{header}\n{TIMING}\n{text}\n\n2\n{TIMING}\nb\n\x1a")
                .replace('\n', line_end);
            let mut files = vec![encoding_rs::WINDOWS_1252.encode(&file).0.into_owned()];
            let marked = format!("\u{feff}{file}");
            files.push(marked.encode_utf16().flat_map(u16::to_le_bytes).collect());
            files.push(marked.encode_utf16().flat_map(u16::to_be_bytes).collect());
            files.extend([marked.into_bytes(), file.into_bytes()]);
            for bytes in files {
                let info = probe(&bytes).unwrap();
                assert_eq!((&*info.cues[0].pieces[0].text, info.cues.len()), (text, 2));
                assert_eq!(info.notices, []);
            }
        }
    }
    for (encoding, text) in [
        (encoding_rs::WINDOWS_1251, "Привет, как ваши дела сегодня"),
        (encoding_rs::SHIFT_JIS, "こんにちは、今日はいい天気ですね"),
    ] {
        let info = probe(&encoding.encode(&format!("{TIMING}\n{text}")).0).unwrap();
        assert_eq!(info.cues[0].pieces[0].text, text);
        assert!(info.notices[0].message.contains(encoding.name()));
    }
}

#[test]
fn a_defect_is_a_notice_and_the_other_cues_stay() {
    let cases: [(&[u8], &[&str], &str); 7] = [
        (
            b"00:03.0 --> 00:04.0\n\xc3\xa9t\xc3\xa9\xe4\xbd",
            &["a", "été"],
            "line 7: invalid or split",
        ),
        (
            b"00:03.0 --> 00:04.0\ncaf\xc3\n\n00:04.0 --> 00:05.0\n\xa9b",
            &["a", "caf", "b"],
            "line 7: invalid or split",
        ),
        (
            b"-00:00:00,500 --> 00:00:01,000\nb",
            &["b", "a"],
            "line 6: a negative",
        ),
        (
            b"00:00:00,-50 --> 00:00:01,000\nb",
            &["b", "a"],
            "line 6: a negative",
        ),
        (b"00:03.0 --> 00:03.0\nb", &["a"], "line 6: a cue with zero"),
        (
            b"00:03.0 --> NaN\nb",
            &["a"],
            "line 6: a cue with invalid timing",
        ),
        (b"b", &["a"], "line 6: text outside a cue"),
    ];
    for (tail, texts, message) in cases {
        let info =
            probe(&[format!("WEBVTT\n\n{TIMING}\na\n\n").as_bytes(), tail].concat()).unwrap();
        let shown: Vec<_> = info.cues.iter().map(|cue| &*cue.pieces[0].text).collect();
        assert_eq!(shown, texts);
        assert!(
            matches!(&info.notices[..], [one] if one.message.contains(message)),
            "{info:?}"
        );
    }
    for file in ["", "\u{feff}\r\n", "WEBVTT\n\nNOTE silence\n"] {
        assert_eq!(
            probe(file.as_bytes()).unwrap().notices[0].code,
            "captions_empty"
        );
    }
}

#[test]
fn untidy_files_equal_the_clean_one() {
    let clean = format!("1\n{TIMING}\n漢字 a\n\n2\n00:00:02,000 --> 00:00:03,000\nb\n");
    let vtt = format!("WEBVTT\n\n{}", clean.replace(',', "."));
    for untidy in [
        format!("```srt\n{clean}```"),
        format!("{clean}```\n"),
        format!("Here you are:\n\n```vtt\n{vtt}\n```\n\nAnything else?"),
        clean.replace("02,000", "01,1000"),
        vtt.replace("02.000", "01.1000"),
        vtt.replace(".000", ".0000"),
        vtt.replace(
            "漢字",
            "<ruby>漢<rt>かん</rt>字<rp>(</rp><rt.small>じ</ruby>",
        ),
        format!("{vtt}\n{vtt}"),
    ] {
        assert_eq!(
            probe(untidy.as_bytes()),
            probe(clean.as_bytes()),
            "{untidy}"
        );
    }
    assert_eq!(
        found("00:00:01.1000 --> 00:00:02.5000\na"),
        [cue(1100, 2500, "a")]
    );
}

#[test]
fn a_word_of_zero_duration_joins_the_cue_that_it_touches() {
    let file = "00:01.0 --> 00:01.0\na\n\n00:01.0 --> 00:02.0\nb\n\n00:02.0 --> 00:02.0\nc\n";
    assert_eq!(
        found(file),
        [cue(1000, 2000, "a|1000: |1000:b|2000: |2000:c")]
    );
    assert_eq!(probe(file.as_bytes()).unwrap().notices, []);
}

#[test]
fn ass_gives_its_dialogue_and_karaoke_times() {
    let file = r"[Script Info]
Title: 0:00:01.00 --> 0:00:02.00

[V4+ Styles]
Format: Name, Fontname
Style: Default,Arial

[Events]
Format: Layer, Start, End, Style, Text
Comment: 0,0:00:00.00,0:00:09.00,Default,not shown
Dialogue: 0,0:00:04.00,0:00:06.00,Default,{\k20}{\kf50\c&HFF&}Un{\K30}til {\ko50}then
Dialogue: 0,0:00:01.50,0:00:03.00,Default,{\pos(1,2)\i1}One, <two>{note}\Nthree &amp; {
Dialogue: 1,0:00:01.50,0:00:03.00,Glow,{\blur5}One, <two>\Nthree &amp; {
Dialogue: 0,0:00:01.00,0:00:02.00,Default,{\p1}m 0 0 l 9 9{\p0}
Dialogue: 0,soon,0:00:02.00,Default,lost";
    let info = probe(file.as_bytes()).unwrap();
    let codes: Vec<_> = info.notices.iter().map(|one| &*one.code).collect();
    assert_eq!(codes, ["source_damaged", "styles_ignored"]);
    let karaoke = info.cues[1]
        .pieces
        .iter()
        .map(|piece| (piece.start, &*piece.text));
    assert!(karaoke.eq([
        (4000, ""),
        (4200, "Un"),
        (4700, "til "),
        (5000, "then"),
        (5500, "")
    ]));
    assert_eq!(
        (info.cues.len(), found(file).remove(0)),
        (2, cue(1500, 3000, "One, <two>\nthree &amp; {"))
    );
}

#[test]
fn ass_centiseconds_may_follow_a_colon() {
    let file = "[Events]\nFormat: Start, End, Text\nDialogue: 0:00:04:56,0:00:06,a";
    assert_eq!(found(file), [cue(4560, 6000, "a")]);
}
