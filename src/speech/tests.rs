//! What the engine says of bad models, and its phonemes. `tests/end_to_end/speech` runs it with a real model.

use std::io::{Seek as _, Write as _};
use std::process::Command;

use serde_json::{Value, json};
use unicode_normalization::UnicodeNormalization as _;

#[test]
fn a_bad_model_is_an_error_and_no_crash() {
    let header = |layers: u32| {
        [
            0x6767_6d6c,
            51_865,
            1500,
            384,
            6,
            4,
            448,
            384,
            6,
            layers,
            80,
        ]
        .map(u32::to_le_bytes)
        .concat()
    };
    for (bytes, expected) in [
        (b"ggml".to_vec(), "too short"),
        (vec![7; 64], "not a Whisper model"),
        (header(2), "2 decoder layers"),
        (header(4), "truncated"),
    ] {
        let (model, mut input) = (
            tempfile::NamedTempFile::new().unwrap(),
            tempfile::tempfile().unwrap(),
        );
        std::fs::write(&model, bytes).unwrap();
        write!(
            input,
            "{}\naudio",
            json!({"model": model.path(), "sandbox": "auto", "prompt": ""})
        )
        .unwrap();
        input.rewind().unwrap();
        let output = Command::new(env!("CARGO_BIN_EXE_framelane-speech"))
            .stdin(input)
            .output()
            .unwrap();
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(1) && message.contains(expected),
            "{}: {message}",
            output.status
        );
    }
}

#[test]
fn a_bad_voice_or_runtime_is_an_error_with_a_remedy_and_without_the_text() {
    let piper = |language: &str, kind: &str| {
        let config = json!({
            "audio": {"sample_rate": 22_050}, "espeak": {"voice": language}, "phoneme_type": kind, "num_speakers": 1,
            "inference": {"noise_scale": 1, "length_scale": 1, "noise_w": 1}, "phoneme_id_map": {"_": [0], "^": [1], "$": [2]},
        });
        config.to_string().into_bytes()
    };
    for (name, bytes, expected) in [
        ("af_heart.bin", vec![0; 1024], "models pull"),
        ("af_heart.bin", vec![0; 510 * 1024], "models.runtime"),
        ("jf_alpha.bin", vec![0; 510 * 1024], "choose a Kokoro voice"),
        ("a.onnx.json", b"{".to_vec(), "models pull"),
        ("a.onnx.json", piper("ja", "espeak"), "Japanese"),
        ("a.onnx.json", piper("uk", "text"), "phoneme_type"),
        (
            "a.onnx.json",
            piper("xx", "espeak"),
            "lacks the language `xx`",
        ),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join(name);
        std::fs::write(&file, bytes).unwrap();
        let speak =
            json!({"runtime": file, "model": file, "voice": file, "rate": 1, "words": ["secret"]});
        let mut input = tempfile::tempfile().unwrap();
        writeln!(input, "{}", json!({"speak": speak, "sandbox": "auto"})).unwrap();
        input.rewind().unwrap();
        let output = Command::new(env!("CARGO_BIN_EXE_framelane-speech"))
            .stdin(input)
            .output()
            .unwrap();
        let message = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(1), "{message}");
        assert!(
            message.lines().last().unwrap().contains(expected) && !message.contains("secret"),
            "{message}"
        );
    }
}

/// The engine's phonemes for `text`, with a Piper voice that has no model. `config` adds to its configuration.
fn phonemes(text: &str, mut config: Value) -> Value {
    let symbols = (' '..'\u{400}').map(String::from);
    config["phoneme_id_map"] = symbols.map(|symbol| (symbol, json!([0]))).collect();
    config["audio"] = json!({"sample_rate": 22_050});
    config["num_speakers"] = json!(1);
    config["inference"] = json!({"noise_scale": 1, "length_scale": 1, "noise_w": 1});
    let run = || {
        let voice = tempfile::NamedTempFile::new()?;
        std::fs::write(&voice, config.to_string())?;
        let file = voice.path();
        let words = Vec::from_iter(text.split_inclusive(' '));
        let speak =
            json!({"runtime": file, "model": file, "voice": file, "rate": 1, "words": words});
        let mut input = tempfile::tempfile()?;
        writeln!(
            input,
            "{}",
            json!({"speak": speak, "sandbox": "auto", "only_phonemes": true})
        )?;
        input.rewind()?;
        Command::new(env!("CARGO_BIN_EXE_framelane-speech"))
            .stdin(input)
            .output()
    };
    let output = run().expect("the engine starts");
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}

#[test]
fn phonemes_are_those_of_piper_or_come_with_a_warning() {
    let plain = |ipa: &str| String::from_iter(ipa.nfd()).replace([' ', 'ˈ', 'ˌ'], "");
    let cases = include_str!("phoneme_cases.txt").lines();
    for case in cases.filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let columns: Vec<&str> = case.split('|').map(str::trim).collect();
        let [language, version, text, expected, warning] = columns[..] else {
            panic!("{case}");
        };
        let result = phonemes(
            text,
            json!({"espeak": {"voice": language}, "piper_version": version}),
        );
        let sentences: Vec<String> = serde_json::from_value(result["phonemes"].clone()).unwrap();
        let is_right = plain(&sentences.concat()) == plain(expected);
        let warnings = Vec::from_iter((!is_right).then_some(warning));
        let mut found = result["misreadings"].as_array().unwrap().clone();
        found.extend((result["unread"] != 0).then(|| json!("unread")));
        assert_eq!(found, warnings, "{case}: {result}");
    }
}
