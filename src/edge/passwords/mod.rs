//! Masks the passwords in URLs, and the variables that fill them, for keys that may only read.

mod urls;
mod variables;

use cluster::model::KeyScope;
use serde_json::Value;

pub(super) use self::urls::without_password;
pub(super) use self::variables::SecretVariables;
use crate::template::Document;

const MASK: &str = "***";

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
        if self == Self::Masked {
            mask_urls("", value);
        }
    }

    /// Masks the URLs of a document, which then is as valid as before. Returns the variables that remain to be masked.
    pub(super) fn apply_to_document(self, document: &mut Document) -> SecretVariables {
        if self == Self::Whole {
            return SecretVariables::default();
        }
        let secrets = SecretVariables::of(&document.render_request);
        self.apply(&mut document.render_request);
        for note in document
            .direction
            .iter_mut()
            .flat_map(|notes| notes.values_mut())
        {
            self.apply(note);
        }
        secrets
    }
}

/// `field` is the name under which `value` stands.
fn mask_urls(field: &str, value: &mut Value) {
    match value {
        Value::String(text) if text.contains('@') => *text = urls::masked(field, text),
        Value::Array(items) => items.iter_mut().for_each(|item| mask_urls(field, item)),
        Value::Object(fields) => {
            for (name, member) in fields {
                mask_urls(name, member);
            }
        }
        _ => {}
    }
}
