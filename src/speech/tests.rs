//! What the engine says of bad models. `tests/end_to_end/speech` runs it with a real one.

use std::io::{Seek as _, Write as _};
use std::process::Command;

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
            serde_json::json!({"model": model.path(), "sandbox": "auto", "prompt": ""})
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
