//! The URLs of receivers, which may have credentials.

use url::Url;

use crate::passwords::MASK;

fn with_credentials(url: &str) -> Option<Url> {
    Url::parse(url)
        .ok()
        .filter(|url| !url.username().is_empty() || url.password().is_some())
}

/// `url` without its password. A username alone is a token.
pub(super) fn masked(url: &str) -> String {
    let Some(mut parsed) = with_credentials(url) else {
        return url.to_owned();
    };
    let result = match parsed.password() {
        Some(_) => parsed.set_password(Some(MASK)),
        None => parsed.set_username(MASK),
    };
    result.map_or_else(|()| MASK.to_owned(), |()| parsed.into())
}
