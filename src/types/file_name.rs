//! The names under which files are saved.

/// `name` with `_` for each directional embedding, override and isolate, which can make `4pm.exe` look like `exe.mp4`.
pub fn without_bidi_controls(name: &str) -> String {
    name.replace(
        |character| matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'),
        "_",
    )
}
