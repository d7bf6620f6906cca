//! Scripts with markup, from the request to the voice and the captions.

use framelane_composition::speech::markup::Script;
use framelane_composition::speech::words;
use framelane_composition::{Json, Limits, Utterance, Violation, Warning, example, validate};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::script::{self, Reader, Scripted};
use super::{SynthesisRequest, TimedWord, spoken_forms};

fn cases(file: &str) -> impl Iterator<Item = String> {
    let lines = file
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with("//"));
    lines.map(|line| line.replace('⏎', "\n"))
}

fn utterance(text: &str, provider: &str) -> Utterance {
    example(
        &json!({"text": text, "provider": provider, "markup": true, "pronunciations": {"SQL": "sequel"}}),
    )
}

fn validated(speech: &Value) -> Result<Vec<Warning>, Vec<Violation>> {
    let body = json!({"elements": [{"type": "audio", "speech": speech}]});
    let json = Json::parse(body.to_string().as_bytes()).unwrap();
    validate(&json, &Limits::default()).map(|(_, warnings)| warnings)
}

/// What a voice gets, with the milliseconds of its pauses in braces.
fn sent(text: &str, provider: &str) -> String {
    sent_for(&utterance(text, provider))
}

fn sent_for(utterance: &Utterance) -> String {
    let mut sent = String::new();
    for mut request in crate::speech::synthesis_requests(utterance) {
        for pause in request.pauses.iter().rev() {
            request
                .spoken
                .insert(pause.before, format!("{{{}}}", pause.millis));
        }
        sent += &request.spoken.concat();
    }
    sent
}

/// The words of a provider that takes a millisecond for each character.
fn timed(request: &SynthesisRequest) -> Vec<TimedWord> {
    let text = request.text();
    request.timed(
        text.split_inclusive(|_| true)
            .zip((0..).map(|at| (at, at + 1))),
    )
}

/// The captions of a person who says a word of the `transcript` every 400 ms.
fn captions(script: &str, transcript: &str) -> Scripted {
    let slots = transcript.split_whitespace().zip((0..).step_by(400));
    let heard =
        Vec::from_iter(slots.map(|(word, start)| TimedWord::new(word, (start, start + 400))));
    let regions = Vec::from_iter(heard.iter().map(|word| (word.start, word.end)));
    let reading = spoken_forms::as_heard(&Script::parse(script), &heard);
    script::apply(&reading.text, &heard, &regions, Reader::Human).unwrap()
}

#[test]
fn markup_is_shown_spoken_or_left_out() {
    let mut text = String::new();
    let mut failures = Vec::new();
    for line in cases(include_str!("markup_cases.txt")) {
        let (key, expected) = line.split_once(' ').unwrap();
        let checked = validated(&json!({"text": text, "markup": true}));
        let found = match key {
            "text" | "prose" => {
                text = expected.to_owned();
                let body = json!({"dialect": "hosted", "elements": [{"type": "audio", "speech": {"text": text}}]});
                let (_, warnings) = validate(&Json::new(body), &Limits::default()).unwrap();
                if warnings
                    .iter()
                    .any(|warning| warning.code == "markup_ignored")
                    != (key == "text")
                {
                    failures.push(format!("{text:?}: {warnings:?}"));
                }
                if key == "text" {
                    continue;
                }
                sent(&text, "local")
            }
            "shown" => words::split(&utterance(&text, "local").reading().text).join(" "),
            "local" | "provider" => sent(&text, key),
            "omitted" => checked.unwrap()[0]
                .message
                .split_once(": ")
                .unwrap()
                .1
                .to_owned(),
            "rejected" => checked.unwrap_err().remove(0).message,
            _ => panic!("{line}"),
        };
        if found != expected && !(key == "rejected" && found.contains(expected)) {
            failures.push(format!("{text:?}: {key} is {found:?}, not {expected:?}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn emphasis_ssml_and_pauses_are_parsed_by_default() {
    let read = |dialect: &str, speech: Value| {
        let body = json!({"dialect": dialect, "elements": [{"type": "audio", "speech": speech}]});
        let (composition, warnings) = validate(&Json::new(body), &Limits::default()).unwrap();
        let sent = sent_for(composition.utterances().next().unwrap().1);
        (
            sent,
            warnings.iter().any(|one| one.code == "markup_ignored"),
        )
    };
    for (text, expected, warns) in [
        ("A **big**, *new* <b>sale</b>.", "A big, new sale.", false),
        ("***Sale*** and **Host:**Hi", "Sale and Host:Hi", false),
        (r#"One. <break time="1s"/> Two."#, "One. {1000}Two.", false),
        ("One. [pause] Two.", "One. {700}Two.", false),
        (
            "<speak>It&#39;s <sub alias='web'>WWW</sub> &amp; more</speak>",
            "It's web & more",
            false,
        ),
        ("2 * 3 < 7", "2 * 3 < 7", false),
        (
            "**Go**: 2*3*4, press <Enter>",
            "Go: 2*3*4, press <Enter>",
            false,
        ),
        (
            "HOST: [sighs] Now ~~cheap~~ **free**",
            "HOST: [sighs] Now ~~cheap~~ free",
            true,
        ),
        ("[sighs] Well (pause) go", "[sighs] Well (pause) go", true),
        (
            "Type `[pause]` or <volume>",
            "Type `[pause]` or <volume>",
            true,
        ),
    ] {
        assert_eq!(
            read("native", json!({"text": text})),
            (expected.to_owned(), warns)
        );
        let literal = read("native", json!({"text": text, "markup": false}));
        assert_eq!(literal, (text.to_owned(), false));
        assert_eq!(read("hosted", json!({"text": text})).0, text);
    }
    let provider = json!({"text": "**One** [pause] two", "provider": "cloud"});
    assert_eq!(read("native", provider).0, "One [pause] two");
}

#[test]
fn a_script_shows_what_was_said() {
    for case in cases(include_str!("script_cases.txt")) {
        let [script, transcript, expected] = Vec::from_iter(case.split(" | "))[..] else {
            panic!("{case}");
        };
        let scripted = captions(script, transcript);
        let mut has_times = expected.split(' ').map(|word| word.contains('@'));
        let words = scripted.words.iter().map(|word| match has_times.next() {
            Some(true) => format!("{}@{}", word.text, word.start),
            _ => word.text.clone(),
        });
        assert_eq!(Vec::from_iter(words).join(" "), expected);
        assert_eq!(scripted.differences, [], "{case}");
    }
}

#[test]
fn the_time_of_a_tag_belongs_to_no_word() {
    let requests = crate::speech::synthesis_requests(&utterance(
        "[sighs] Oh <break/> <w>no</w>! [laughs]",
        "cloud",
    ));
    let expected = [
        TimedWord::new("Oh", (8, 10)),
        TimedWord::new("no!", (23, 25)),
    ];
    assert_eq!(timed(&requests[0]), expected);
}

#[test]
fn pauses_keep_their_places_across_chunks() {
    let text = "Breathe in and out. [pause] ".repeat(100) + "End.";
    assert_eq!(
        crate::speech::synthesis_requests(&utterance(&text, "local")).len(),
        3
    );
    assert_eq!(sent(&text, "local"), text.replace("[pause] ", "{700}"));
}

#[test]
fn pronunciations_win_over_notation() {
    let pronunciations =
        json!({"3M": "Three Em", "1/2": "one slash two", "Dr.": "Doctor", "VIII": "eight"});
    let utterance: Utterance = example(
        &json!({"text": "3M views 1/2 Henry VIII Maple Dr.", "pronunciations": pronunciations}),
    );
    assert_eq!(
        framelane_notation::english(&crate::speech::synthesis_requests(&utterance)[0].spoken)
            .concat(),
        "Three Em views one slash two Henry eight Maple Doctor"
    );
}

#[test]
fn a_literal_request_keeps_its_released_cache_key() {
    let utterance: Utterance =
        example(&json!({"text": "[pause] **Hi**", "provider": "cloud", "markup": false}));
    assert_eq!(
        serde_json::to_string(&crate::speech::synthesis_requests(&utterance)).unwrap(),
        r#"[{"provider":"cloud","voice":null,"rate":1.0,"written":["[pause]","**Hi**"],"spoken":["[pause] ","**Hi**"]}]"#
    );
}

/// Its words start with letters that no word of the vocabulary starts with.
const PROSE: &str = r#"([XÉ][a-zé]{1,8}( (x[a-z]{1,8}('s|-x|_x)?|[$#]?[0-9]{1,4}%?|[*<>&=—]|\(x[a-z]{2,5}\)|"xy"|東京|🎉)[,;]?){0,9}(\.|!|\?|\.\.\.)( |  |\n|\n\n)){0,6}End\."#;
const MARKUP: &str = r#"(one|Two|12|SQL|東京| | | |\n|[*_`#>|.,:"()\[\]\\-]|\*\*|&#39;|HOST: |\[pause\]|\[sighs\]|\(laughs\)|<break/>|</?s>|<sub alias="x">|</sub>){0,40}"#;

fn is_in_order(words: &[TimedWord]) -> bool {
    words
        .iter()
        .flat_map(|word| [word.start, word.end])
        .is_sorted()
}

proptest! {
    #[test]
    fn plain_prose_is_unchanged(text in PROSE, provider in "local|cloud") {
        let parsed = utterance(&text, &provider);
        let literal = Utterance { markup: Some(false), ..parsed.clone() };
        prop_assert_eq!(crate::speech::synthesis_requests(&parsed), crate::speech::synthesis_requests(&literal));
        prop_assert!(!Script::parse(&text).has_markup());
    }

    #[test]
    fn every_shown_word_has_a_time_in_order(text in MARKUP, is_stated: bool, transcript in "((one|two|twelve|1|2|1212|host|sighs) ){0,20}") {
        let utterance = Utterance { markup: is_stated.then_some(true), ..utterance(&text, "cloud") };
        let shown = utterance.reading().text;
        for request in crate::speech::synthesis_requests(&utterance) {
            let words = timed(&request);
            prop_assert_eq!(Vec::from_iter(words.iter().map(|word| word.text.clone())), words::split(&shown));
            prop_assert!(is_in_order(&words), "{words:?}");
            prop_assert_eq!(utterance.characters(), request.text().chars().count());
            prop_assert_eq!(script::apply(&shown, &words, &[], Reader::Voice).unwrap().words.len(), words.len());
        }
        let words = captions(&text, &transcript).words;
        prop_assert!(is_in_order(&words), "{words:?}");
    }
}
