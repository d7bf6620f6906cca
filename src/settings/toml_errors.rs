//! TOML errors without the offending line or value, which may be a secret.

use std::path::Path;

use super::SettingsError;

pub(super) fn syntax(path: &Path, text: &str, error: &toml::de::Error) -> SettingsError {
    let before = error
        .span()
        .and_then(|span| text.get(..span.start))
        .unwrap_or(text);
    let line = before.split('\n').count();
    let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
    SettingsError::Parse(format!(
        "{}, line {line}, column {column}: {}",
        path.display(),
        redacted(error.message())
    ))
}

pub(super) fn value(error: &toml::de::Error) -> SettingsError {
    SettingsError::Parse(redacted(&error.to_string()))
}

fn redacted(message: &str) -> String {
    match message.rsplit_once(", expected ") {
        Some((found, expected)) if found.starts_with("invalid type") => {
            format!("invalid type, expected {expected}")
        }
        _ => message.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use crate::settings::Settings;

    #[test]
    fn an_invalid_size_says_what_is_expected() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (value, expected) in [("-1", "non-negative"), ("'lots'", "1 MiB")] {
            std::fs::write(&file, format!("[cache]\nmax_bytes = {value}")).unwrap();
            let error = Settings::load(Some(file.path()), []).unwrap_err();
            let message = error.to_string();
            assert!(
                message.contains(expected) && message.contains("cache.max_bytes"),
                "{message}"
            );
        }
    }

    #[test]
    fn errors_locate_a_secret_without_quoting_it() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (text, location) in [
            ("[cluster]\nsecret = \"31337", "line 2, column 16"),
            ("[cluster]\nsecret = x31337", "line 2"),
            ("[cluster]\nsecret 31337", "line 2"),
            ("[cluster]\nsecret = 'a'\nsecret = '31337'", "line 3"),
            ("[cluster]\nsecret = 31337", "cluster.secret"),
            ("[cluster]\nsecret = 3133700000000000000000000000", "line 2"),
            (
                "[cluster]\nprevious_secrets = '31337'",
                "cluster.previous_secrets",
            ),
            ("redis = 'redis://:31337@host'", "redis"),
        ] {
            std::fs::write(&file, text).unwrap();
            let message = Settings::load(Some(file.path()), [])
                .unwrap_err()
                .to_string();
            assert!(
                message.contains(location) && !message.contains("31337"),
                "{message}"
            );
        }
    }
}
