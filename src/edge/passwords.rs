//! Masks the passwords in URLs, for keys that may only read. Stored documents need not be valid, and may have placeholders,
//! so this works on text.

use cluster::model::KeyScope;
use serde_json::Value;
use url::Url;

use crate::template::Document;

pub(super) const MASK: &str = "***";

/// How a response shows the passwords in URLs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Passwords {
    Whole,
    Masked,
}

impl From<KeyScope> for Passwords {
    /// A key that can save a project must get back what it has saved.
    fn from(scope: KeyScope) -> Self {
        match scope {
            KeyScope::Read => Self::Masked,
            KeyScope::Write | KeyScope::Full => Self::Whole,
        }
    }
}

impl Passwords {
    /// Applies to every string, because a template can take its `webhook_url` from a variable, a row or a `let`.
    pub(super) fn apply(self, value: &mut Value) {
        match value {
            _ if self == Self::Whole => {}
            Value::String(text) if text.contains('@') => *text = masked_text(text),
            Value::Array(items) => items.iter_mut().for_each(|item| self.apply(item)),
            Value::Object(fields) => {
                for (name, field) in fields {
                    match field {
                        Value::String(url) if name == "webhook_url" => *url = masked_url(url),
                        field => self.apply(field),
                    }
                }
            }
            _ => {}
        }
    }

    pub(super) fn apply_to_document(self, document: &mut Document) {
        self.apply(&mut document.render_request);
        for note in document
            .direction
            .iter_mut()
            .flat_map(|notes| notes.values_mut())
        {
            self.apply(note);
        }
    }
}

/// `text` without the password of any URL in it. A username alone is a token.
fn masked_text(text: &str) -> String {
    let mut masked = String::new();
    let mut rest = text;
    while let Some(scheme_end) = rest.find("://") {
        let (before, after) = rest.split_at(scheme_end + "://".len());
        masked.push_str(before);
        rest = after;
        let authority = after.split(['/', '\\', '?', '#']).next().unwrap_or(after);
        let Some((userinfo, _)) = authority.rsplit_once('@') else {
            continue;
        };
        let password_start = userinfo.find(':').map(|colon| colon + 1);
        let username = &userinfo[..password_start.unwrap_or(userinfo.len())];
        // Otherwise it is prose, with an email address after a URL.
        if !username.contains(char::is_whitespace) {
            masked.push_str(&userinfo[..password_start.unwrap_or(0)]);
            masked.push_str(MASK);
            rest = &after[userinfo.len()..];
        }
    }
    masked + rest
}

/// The same for a field that is meant as one URL. A malformed one loses all before its last `@`.
fn masked_url(url: &str) -> String {
    let masked = masked_text(url);
    let is_plain = Url::parse(url)
        .is_ok_and(|url| url.has_host() && url.username().is_empty() && url.password().is_none());
    match url.rsplit_once('@') {
        Some((_, rest)) if masked == url && !is_plain => format!("{MASK}@{rest}"),
        _ => masked,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_passwords_and_tokens_are_masked() {
        for (field, text, expected) in [
            ("webhook_url", "https://u:pw@h/a", "https://u:***@h/a"),
            ("webhook_url", "https://token@h", "https://***@h"),
            (
                "webhook_url",
                "https://u:p @w@h/?a@b",
                "https://u:***@h/?a@b",
            ),
            (
                "webhook_url",
                "http://u:pw@h/{{ a }}",
                "http://u:***@h/{{ a }}",
            ),
            ("webhook_url", "https://{{ u }}:pw@h", "***@h"),
            ("webhook_url", "https://u:p/w@h/a", "***@h/a"),
            ("webhook_url", "https:u:pw@h", "***@h"),
            ("webhook_url", "https:///u:pw@h", "***@h"),
            ("webhook_url", "u:pw@h/a", "***@h/a"),
            ("webhook_url", "https://h/?to=a@b", "https://h/?to=a@b"),
            (
                "hook",
                "a ? 'http://u:é@h/' : 'http://t@i/'",
                "a ? 'http://u:***@h/' : 'http://***@i/'",
            ),
            ("text", "https://h or a@b", "https://h or a@b"),
            ("text", "https://h/@name", "https://h/@name"),
            ("text", "12:30@home", "12:30@home"),
        ] {
            let mut value = json!([{field: text}]);
            Passwords::Masked.apply(&mut value);
            assert_eq!(value, json!([{field: expected}]));
        }
    }
}
