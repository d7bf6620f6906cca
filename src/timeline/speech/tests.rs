use super::*;
use crate::subtitles;

fn chunk(regions: &[Span]) -> Chunk {
    Chunk {
        track: 0,
        span: (1000, 9000),
        regions: regions.to_vec(),
        language: None,
        prompt: String::new(),
    }
}

fn aligned(regions: &[Span], tokens: &[(&[u8], u16)]) -> Vec<(String, i64, i64)> {
    let tokens = tokens.iter().map(|&(bytes, end)| Token {
        bytes: bytes.to_vec(),
        end,
        probability: 0.5,
    });
    let recognized = Recognized {
        omitted_terms: String::new(),
        language: "en".to_owned(),
        tokens: tokens.collect(),
    };
    chunk(regions)
        .align(recognized)
        .words
        .into_iter()
        .map(|word| (word.text, word.start, word.end))
        .collect()
}

#[test]
fn an_amount_lasts_while_its_currency_is_spoken() {
    let words = aligned(
        &[(1000, 2000), (2200, 3000)],
        &[(b" $", 200), (b"5", 400), (b".", 1100), (b" Go", 1700)],
    );
    assert_eq!(
        words,
        [("$5.".into(), 1000, 2000), ("Go".into(), 2200, 2700)]
    );
}

#[test]
fn the_word_after_an_amount_and_a_pause_starts_after_the_pause() {
    for end in [1900, 2950, 3100] {
        let words = aligned(
            &[(1000, 3000), (4000, 5000)],
            &[
                (b" $3,456", 1400),
                (b".", 1500),
                (b" Your", end),
                (b" call", 3500),
            ],
        );
        assert_eq!((words[0].2, words[1].1), (3000, 4000), "{words:?}");
    }
}

#[test]
fn a_word_starts_where_the_previous_token_ends_and_within_its_speech() {
    let words = aligned(
        &[(1200, 2000), (4000, 5000)],
        &[
            (b" Hel", 400),
            (b"lo", 700),
            (b",", 800),
            (b" big", 1100),
            (b" world", 3600),
            (b".", 4000),
        ],
    );
    assert_eq!(
        words,
        [
            ("Hello,".into(), 1200, 1700),
            ("big".into(), 1800, 2000),
            ("world.".into(), 4000, 4600)
        ]
    );
}

#[test]
fn characters_that_tokens_split_are_joined_and_invalid_bytes_dropped() {
    let text = "你好，世界".as_bytes();
    let words = aligned(
        &[(1000, 9000)],
        &[
            (&text[..2], 200),
            (&text[2..7], 700),
            (&text[7..], 1500),
            (b"\xe4\0", 1600),
        ],
    );
    assert_eq!(
        words,
        [("你好，".into(), 1000, 1600), ("世界".into(), 1900, 2500)]
    );
}

#[test]
fn the_language_is_detected_once_and_only_chunks_in_use_are_asked_for() {
    let regions = vec![
        (100, 5000),
        (20_000, 27_000),
        (27_100, 50_000),
        (60_000, 61_000),
        (95_000, 96_000),
    ];
    let mut speech = Speech {
        regions: [(0, regions)].into(),
        ..Speech::default()
    };
    let missing = |speech: &Speech, language, prompt| {
        let (_, missing) = speech.transcript(0, language, prompt, |(start, _)| start < 70_000);
        missing
            .into_iter()
            .map(|chunk| (chunk.span, chunk.language))
            .collect::<Vec<_>>()
    };
    assert_eq!(missing(&speech, None, ""), [((27_000, 50_300), None)]);
    let chunk = speech.transcript(0, None, "", |_| true).1.remove(0);
    speech.chunks.push(Transcribed {
        omitted_terms: None,
        chunk,
        language: "de".to_owned(),
        words: Vec::new(),
    });
    let german = || Some("de".to_owned());
    assert_eq!(
        missing(&speech, None, ""),
        [((0, 27_100), german()), ((59_800, 61_300), german())]
    );
    assert_eq!(
        [Some("de"), Some("fr")].map(|language| missing(&speech, language, "").len()),
        [2, 3]
    );
    assert_eq!(missing(&speech, None, "Ada").len(), 3);
}

#[test]
fn subtitles_read_back_with_their_text_and_times() {
    let words = [
        ("a<b>", 1000),
        ("R&D", 1300),
        ("-->", 1500),
        ("ends.", 1700),
        ("你好，", 3_600_000),
        ("世界", 3_600_400),
    ];
    let words = words.map(|(text, start)| TimedWord {
        text: text.to_owned(),
        start,
        end: start + 200,
        confidence: 1.0,
        ends_line: false,
        spoken: None,
    });
    let transcript = Transcript::new(words.into(), None);
    assert_eq!(transcript.text, "a<b> R&D --> ends.你好，世界");
    assert!(
        transcript
            .to_srt()
            .ends_with("2\n01:00:00,000 --> 01:00:01,100\n你好，世界\n\n")
    );
    let pieces = subtitles::read(transcript.to_vtt().as_bytes())
        .unwrap()
        .into_iter()
        .flat_map(|cue| cue.pieces);
    let read: Vec<_> = pieces
        .filter(|piece| piece.text != " ")
        .map(|piece| (piece.text.trim().to_owned(), piece.start))
        .collect();
    assert_eq!(
        read,
        Vec::from_iter(
            transcript
                .words
                .iter()
                .map(|word| (word.text.clone(), word.start))
        )
    );
}

#[test]
fn subtitles_end_with_their_words_or_the_source() {
    let words = [("do", 0, 300), ("for", 310, 500), ("you", 900, 1200)];
    let words = words.map(|(text, start, end)| TimedWord {
        text: text.to_owned(),
        start,
        end,
        confidence: 1.0,
        ends_line: false,
        spoken: None,
    });
    let transcript = Transcript {
        audio_duration: 1.25,
        ..Transcript::new(words.into(), None)
    };
    assert_eq!(
        transcript.to_vtt(),
        "WEBVTT\n\n00:00:00.000 --> 00:00:01.200\ndo <00:00:00.310>for<00:00:00.500> <00:00:00.900>you\n"
    );
    assert!(transcript.to_srt().contains("--> 00:00:01,250"));
}

#[test]
fn version_1_of_a_cache_entry_is_read() {
    let entry = r#"{"regions":{"1":[[5,9]]},"chunks":[{"chunk":{"track":1,"span":[0,309],"regions":[[5,9]],"language":null,"prompt":""},
        "language":"en","words":[{"text":"A","start":5,"end":9,"confidence":0.5}]}]}"#;
    let (transcript, missing) =
        serde_json::from_str::<Speech>(entry)
            .unwrap()
            .transcript(1, None, "", |_| true);
    assert_eq!((&*transcript.text, missing.len()), ("A", 0));
}

#[test]
fn a_word_after_a_pause_starts_with_its_speech_and_none_is_an_instant() {
    let tokens: [(&[u8], u16); 6] = [
        (b" clubs", 900),
        (b".", 3320),
        (b" Seven", 3500),
        (b" young", 3500),
        (b" men", 4200),
        (b" go", 4200),
    ];
    let times: Vec<Span> = aligned(&[(1200, 2000), (4000, 5000)], &tokens)
        .iter()
        .map(|word| (word.1, word.2))
        .collect();
    assert_eq!(
        times,
        [
            (1200, 1900),
            (4000, 4500),
            (4500, 4560),
            (4560, 4940),
            (4940, 5000)
        ]
    );
}

#[test]
fn an_abbreviation_ends_no_cue() {
    let sentences = [
        "Ask Mr. Smith.",
        "Dr. J. Doe left the U.S. Navy.",
        "So did I.",
        "No. 5 costs approx. ten.",
        "No.",
        "Hola, Sra. Ruiz.",
    ];
    let words = sentences
        .iter()
        .flat_map(|sentence| sentence.split(' '))
        .zip((0..).step_by(200));
    let words = words.map(|(text, start)| TimedWord {
        text: text.to_owned(),
        start,
        end: start + 200,
        confidence: 1.0,
        ends_line: false,
        spoken: None,
    });
    let srt = Transcript::new(words.collect(), None).to_srt();
    assert_eq!(Vec::from_iter(srt.lines().skip(2).step_by(4)), sentences);
}

#[test]
fn the_language_of_another_excerpt_does_not_count() {
    let mut speech = Speech {
        regions: [(0, vec![(0, 20_000), (40_000, 50_000)])].into(),
        ..Speech::default()
    };
    let second = |speech: &Speech| speech.transcript(0, None, "", |(start, _)| start > 0).1;
    let cold = second(&speech);
    // The whole file: detection, then the other chunk.
    while let Some(chunk) = speech.transcript(0, None, "", |_| true).1.pop() {
        speech.chunks.push(Transcribed {
            omitted_terms: None,
            chunk,
            language: "en".to_owned(),
            words: Vec::new(),
        });
        assert_eq!(second(&speech), cold);
    }
    assert_eq!(speech.chunks.len(), 2);
}
