//! Phrases from real scripts, in real transcripts. One word is spoken per second.

use serde_json::json;

use super::tests::{at, narrated, span, until};
use crate::tests::scene_tests::with;

#[test]
fn the_closest_whole_match_wins_and_any_other_warns() {
    for (speech, phrase, expected) in [
        ("So. Why? Because.", "Why? [pause]", "1"),
        ("Hi. Buy now!", "**Narrator:** Buy *now*!", "1"),
        ("get free [upbeat Music] shipping", "free shipping", "1"),
        ("so [Music] then", "[Music]", "1"),
        ("so Okay, go", "OK go", "1 warns"),
        ("Okay go. OK go", "OK go", "2"),
        ("the café", "cafe", "1 warns"),
        ("a green medow", "green meadow", "1 warns"),
        (
            "no setup, your desk joins",
            "setup—your guest joins",
            "fails",
        ),
        (
            "no setup, your desk joins",
            "No setup—your guest joins",
            "0 warns",
        ),
        ("so it's payas who go", "It's pay-as-you-go", "1 warns"),
        (
            "so wait, got her half the notes ready",
            "wait, gotta have the notes ready",
            "1 warns",
        ),
        ("a green field", "green meadow", "fails"),
        ("tip sixteen", "tip sixty", "fails"),
        ("tip nine", "tip line", "fails"),
        ("first step. One thing, step one", "step one", "4"),
        ("first step. One thing", "step one", "1 warns"),
        ("Ready. Go", "Ready, go", "0"),
        ("only $25 or $5", "$5", "3"),
        ("only $25", "$5", "fails"),
        ("only $25", "25", "1"),
        ("twenty five dollars or five dollars", "$5", "4"),
        ("three two one", "two", "1"),
        ("a part falls apart", "apart", "3"),
        ("apart from a part", "a part", "2"),
        ("some ice cream", "icecream", "1"),
        ("قال مرحبا بكم", "مَرْحَبًا بِكُمْ", "1 warns"),
        ("قال انا الى", "أنا إلى", "1 warns"),
        ("אמר שלום", "שָׁלוֹם", "1 warns"),
        ("好 廣州市 的 經濟", "广州市的经济", "1 warns"),
        ("好 广州 市场", "廣州市", "1 warns"),
        ("visit acme dot com today", "acme.com", "1 warns"),
        ("visit Acme.com. Bye", "acme dot com", "1 warns"),
        ("my favorite color is", "favourite colour", "1 warns"),
        ("my favored colors", "favourite colour", "fails"),
    ] {
        let outcome = match narrated(
            speech,
            json!({}),
            &[at(&json!({"with": "clip", "phrase": phrase}))],
        ) {
            Ok((timeline, warnings)) => format!(
                "{}{}",
                span(&timeline, 0)[0],
                " warns".repeat(warnings.len())
            ),
            Err(_) => "fails".to_owned(),
        };
        assert_eq!(outcome, expected, "{phrase} in {speech}");
    }
}

#[test]
fn an_element_takes_the_match_in_its_scene() {
    let answer = json!({"elements": [{"type": "text", "text": "a", "time": {"with": "clip", "phrase": "the answer"}, "duration": 1}]});
    let scenes =
        ["Paris", "Rome", "Oslo", "Bern"].map(|last| with(until(last, json!({})), answer.clone()));
    let speech =
        "France? The answer Paris. Italy? The answers Rome. Norway? Oslo. Next? The answer Bern.";
    let (timeline, _) = narrated(speech, json!({}), &scenes).unwrap();
    assert_eq!(
        [1, 3, 5, 7].map(|index| span(&timeline, index)[0]),
        [1.0, 5.0, 8.0, 11.0]
    );
}

#[test]
fn an_exact_match_yields_if_a_later_scene_would_have_none() {
    let speech = "Small steps at up. Walk daily. Small steps add up. Bye.";
    let ends = |lines: &[&str]| {
        let scenes = Vec::from_iter(lines.iter().map(|line| until(line, json!({}))));
        narrated(speech, json!({}), &scenes).map(|(timeline, _)| {
            Vec::from_iter((0..lines.len()).map(|index| span(&timeline, index)[1]))
        })
    };
    let line = "Small steps add up";
    assert_eq!(ends(&[line, "Walk daily", line]).unwrap(), [4.0, 6.0, 10.0]);
    assert_eq!(ends(&[line, "Bye"]).unwrap(), [10.0, 11.0]);
    assert!(
        ends(&[line, "Walk daily", "unsaid"])
            .unwrap_err()
            .starts_with("elements[2]")
    );
}

#[test]
fn a_line_of_markup_alone_lasts_until_the_next_word() {
    let ends = |speech: &str, lines: &[&str]| {
        let scenes = Vec::from_iter(lines.iter().map(|line| until(line, json!({}))));
        let (timeline, warnings) = narrated(speech, json!({"time": 2}), &scenes).unwrap();
        let pauses = warnings.iter().filter(|one| one.contains("only markup"));
        let ends = (0..lines.len()).map(|index| span(&timeline, index)[1]);
        (Vec::from_iter(ends), pauses.count())
    };
    let script = [
        "[INTRO MUSIC FADES IN]",
        "Hello.",
        "(Beat)",
        "The best.",
        "[pause]",
    ];
    assert_eq!(
        ends("Hello. The best.", &script),
        (vec![2.0, 3.0, 3.033, 5.0, 5.033], 3)
    );
    assert_eq!(ends("Hello [Music] bye", &["[Music]"]), (vec![4.0], 0));
    assert_eq!(ends("intro musing fades in", &script[..1]), (vec![6.0], 0));
}

#[test]
fn a_parenthesis_is_left_out_only_if_it_is_not_spoken() {
    for (speech, end) in [
        ("Buy it now with free shopping. Bye", 6.0),
        ("Buy it now. Bye", 3.0),
    ] {
        let (timeline, _) = narrated(
            speech,
            json!({}),
            &[until("Buy it now (with free shipping).", json!({}))],
        )
        .unwrap();
        assert_eq!(span(&timeline, 0)[1], end, "{speech}");
    }
}
