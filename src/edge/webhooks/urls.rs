//! The URLs of receivers, which may have credentials.

use cluster::model::Level;
use url::Url;

use crate::context::Edge;
use crate::error::ApiError;
use crate::passwords::MASK;

/// The limit of nodes below [`Level::LINKS`].
const EARLIER_LIMIT: usize = 1024;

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

impl Edge {
    /// A 503 for a URL that older nodes would reject, or show with its password.
    pub(crate) fn require_level_for_webhook(&self, url: Option<&str>) -> Result<(), ApiError> {
        match url {
            Some(url) if url.len() > EARLIER_LIMIT || with_credentials(url).is_some() => self
                .require_level(
                    "use a webhook URL with credentials or over 1,024 characters",
                    Level::LINKS,
                ),
            _ => Ok(()),
        }
    }
}
