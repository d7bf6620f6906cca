//! Prints the CLI's lines. They quote files, arguments and responses, none of which may control the terminal.

use std::fmt::Arguments;
use std::io::{self, Write as _};

/// `text` with its control characters escaped, except line feeds and tabs. The notation is JSON's, so JSON keeps its value.
pub(super) fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if character.is_control() && !matches!(character, '\n' | '\t') {
            escaped.push_str(&format!("\\u{:04x}", u32::from(character)));
        } else {
            escaped.push(character);
        }
    }
    escaped
}

/// `text` for a cell or an item of a list, where it must not start a line of its own.
pub(super) fn one_line(text: &str) -> String {
    text.replace(['\r', '\n', '\t'], " ")
}

/// For `outln!`. A closed pipe ends the output and not the command, whose exit code still counts.
pub(super) fn print_line(line: Arguments<'_>) {
    match writeln!(io::stdout(), "{}", escaped(&line.to_string())) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            errln!("framelane: failed to write to stdout: {error}");
        }
        _ => {}
    }
}

/// For `errln!`.
pub(super) fn print_message(line: Arguments<'_>) {
    let _ = writeln!(io::stderr(), "{}", escaped(&line.to_string()));
}

/// Prints clap's error or help. It loses its colours if it may quote a control character, such as one from a glob.
pub(super) fn exit_with_usage(error: &clap::Error) -> ! {
    let has_control =
        std::env::args_os().any(|argument| argument.to_string_lossy().contains(char::is_control));
    if !has_control || !error.use_stderr() {
        error.exit();
    }
    errln!("{}", error.to_string().trim_end());
    std::process::exit(error.exit_code())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn only_control_characters_change_and_json_keeps_its_value() {
        assert_eq!(
            escaped("a\x1b[2J\x07\r\x7f\u{9b}"),
            r"a\u001b[2J\u0007\u000d\u007f\u009b"
        );
        let ordinary = "C:\\clips\\Zoé 👩\u{200d}💻.mp4\n\tمرحبا\u{a0}";
        assert_eq!(escaped(ordinary), ordinary);
        let value = json!({"name": String::from_iter('\0'..='\u{ff}')});
        let printed = escaped(&value.to_string());
        assert!(!printed.contains(char::is_control));
        assert_eq!(serde_json::from_str::<Value>(&printed).unwrap(), value);
    }
}
