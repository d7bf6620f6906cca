//! Voices, scripts and page breaks, from the request to the captions.

use framelane_composition::{Json, Limits, validate};
use framelane_types::Digest;
use serde_json::{Value, json};

use crate::speech::{Chunk, Coverage, Speech, Synthesised, TimedWord, Timing, Transcribed};
use crate::testing::{Lines, sound};
use crate::{Source, Timeline};

fn request(audio: &Value, text: &Value) -> Value {
    let mut elements = [
        json!({"type": "audio", "id": "v"}),
        json!({"type": "text", "transcript_source": "v"}),
    ];
    for (element, fields) in elements.iter_mut().zip([audio, text]) {
        element
            .as_object_mut()
            .unwrap()
            .extend(fields.as_object().unwrap().clone());
    }
    json!({"elements": elements})
}

fn parsed(body: &Value) -> Json {
    Json::parse(body.to_string().as_bytes()).unwrap()
}

#[test]
fn captions_show_the_text_in_pages_that_end_at_clauses() {
    let audio = json!({"speech": {"text": "Hi, Dr. Lee! 🎉 It costs $19.99 today."}});
    for (fields, timing, expected, codes) in [
        (
            json!({"max_words": 3}),
            Timing::Reported,
            "Hi,|Dr. Lee! 🎉|It costs $19.99|today.",
            "",
        ),
        (
            json!({}),
            Timing::Pending,
            "Hi,|Dr. Lee! 🎉|It costs $19.99 today.",
            "speech_pending",
        ),
        (
            json!({"page_breaks": "words"}),
            Timing::Estimated,
            "Hi, Dr. Lee! 🎉|It costs $19.99 today.",
            "word_times_estimated",
        ),
        (
            json!({"script": "Hi, Dr. Li."}),
            Timing::Reported,
            "Hi,|Dr. Li.",
            "script_mismatch",
        ),
        (
            json!({"script": "Hi\n2. Lee\nit costs\n- $19.99 today"}),
            Timing::Reported,
            "Hi|2. Lee it costs|- $19.99 today",
            "",
        ),
        (
            json!({"max_words": 9}),
            Timing::Transcribed,
            "Hi,|Dr. Lee! 🎉|It costs $19.99 today.",
            "word_times_estimated",
        ),
    ] {
        let (composition, slips) =
            validate(&parsed(&request(&audio, &fields)), &Limits::default()).unwrap();
        assert_eq!(slips, []);
        let speech = Speech {
            synthesised: Some(Synthesised {
                timing,
                words: Vec::new(),
                unread: 0,
                misreadings: Vec::new(),
                coverage: None,
            }),
            regions: [(1, Vec::new())].into(),
            ..Speech::default()
        };
        let source = Source {
            digest: Digest([1; 32]),
            info: sound(4),
        };
        let (timeline, warnings) = Timeline::resolve(
            composition.clone(),
            vec![source],
            &[speech],
            &Lines,
            &Limits::default(),
        )
        .unwrap();
        assert!(timeline.is_of(composition));
        let pages: Vec<_> = timeline
            .captions
            .iter()
            .filter_map(|page| page.style.text.clone())
            .collect();
        assert_eq!(pages.join("|"), expected);
        assert_eq!(
            warnings
                .iter()
                .map(|warning| &*warning.code)
                .collect::<String>(),
            codes
        );
    }
}

#[test]
fn invalid_speech_is_rejected_at_its_field() {
    let long = "a".repeat(255);
    for (audio, field) in [
        (json!({}), "source_url"),
        (json!({"source_url": "speech:00"}), "source_url"),
        (
            json!({"source_url": "https://a.example/a", "speech": {"text": "a"}}),
            "speech",
        ),
        (json!({"speech": "a"}), "speech"),
        (json!({"speech": {}}), "speech.text"),
        (json!({"speech": {"text": "é".repeat(4097)}}), "speech.text"),
        (json!({"speech": {"text": "a", "rate": 2}}), "speech.rate"),
        (
            json!({"speech": {"text": "a", "voice": ".."}}),
            "speech.voice",
        ),
        (
            json!({"speech": {"text": "a", "pronunciations": {"a": 1}}}),
            "speech.pronunciations",
        ),
        (
            json!({"speech": {"text": "a ".repeat(99), "pronunciations": {"a": long}}}),
            "speech.pronunciations",
        ),
    ] {
        let violations =
            validate(&parsed(&request(&audio, &json!({}))), &Limits::default()).unwrap_err();
        let paths: Vec<_> = violations.iter().map(|violation| &violation.path).collect();
        assert_eq!(paths, [&format!("elements[0].{field}")], "{audio}");
    }
}

#[test]
fn missing_words_fail_unless_only_a_transcript_suggests_them() {
    let text = "Morning comes slowly to this green meadow and a big rabbit wakes up there.";
    let timed = |count| {
        let words = text.split(' ').take(count).zip((0..).step_by(400));
        Vec::from_iter(words.map(|(word, start)| TimedWord::new(word, (start, start + 400))))
    };
    // The words that are unread, audible, timed by the provider, and transcribed.
    for (text, [unread, audible, reported, heard], expected) in [
        (
            "Hello Дмитрий",
            [1, 2, 0, 0],
            Some(("words_unspoken", true)),
        ),
        ("Hello 🎉", [0, 2, 0, 0], None),
        ("€", [1, 0, 0, 0], Some(("speech_unreadable", false))),
        (text, [0, 14, 14, 14], None),
        (text, [0, 2, 0, 0], Some(("speech_truncated", true))),
        (text, [0, 8, 8, 0], Some(("speech_truncated", true))),
        (text, [0, 8, 0, 8], Some(("speech_incomplete", false))),
    ] {
        let body =
            json!({"elements": [{"type": "audio", "speech": {"text": text, "provider": "cloud"}}]});
        let (composition, _) = validate(&parsed(&body), &Limits::default()).unwrap();
        let span = (0, 400 * i64::try_from(audible).unwrap());
        let speech = Speech {
            synthesised: Some(Synthesised {
                timing: Timing::Reported,
                words: Vec::new(),
                unread,
                misreadings: Vec::new(),
                coverage: Some(Coverage {
                    audible: vec![span],
                    timed: timed(reported),
                }),
            }),
            chunks: vec![Transcribed {
                chunk: Chunk {
                    span,
                    track: 0,
                    regions: Vec::new(),
                    language: None,
                    prompt: String::new(),
                },
                language: "en".to_owned(),
                words: timed(heard),
                omitted_terms: None,
            }],
            ..Speech::default()
        };
        let sources = vec![Source {
            digest: Digest([1; 32]),
            info: sound(6),
        }];
        let (timeline, mut warnings) =
            Timeline::resolve(composition, sources, &[speech], &Lines, &Limits::default()).unwrap();
        timeline.judge(&mut warnings);
        let found = warnings
            .iter()
            .find(|one| one.path.ends_with(".speech.text"));
        assert_eq!(found.map(|one| (&*one.code, one.fails)), expected, "{text}");
    }
}
