//! What is open while no API key exists, and to whom. Loopback is open to this machine only: web
//! pages that a browser here shows are not this machine, so the host they address, and the origin
//! they come from, must be this server's.

use std::net::{IpAddr, SocketAddr};

use axum::http::header::{self, HeaderName};
use axum::http::{HeaderMap, Uri, uri};
use cluster::State;

use crate::config::{Access, EdgeConfig};
use crate::error::{ApiError, Code};

impl Access {
    /// Whether a server may begin to serve. A listener that others reach needs a key, or a
    /// setting that it is meant to be open.
    pub fn may_start(self, has_keys: bool) -> bool {
        has_keys || self.is_on_loopback || self.required.is_some()
    }

    /// Whether /v1 needs no key now. The first key closes every listener, one that
    /// `auth.required = false` had opened too. Only that setting opens it again.
    pub fn is_open(self, state: &State) -> bool {
        match self.required {
            Some(required) => !required && state.keys.is_empty(),
            None => self.is_on_loopback && !state.has_had_key(),
        }
    }
}

/// Refuses what reaches an open listener on loopback by way of a misused browser: a
/// name that resolves to loopback for a moment, or another site's script.
pub(super) fn check_names(
    config: &EdgeConfig,
    headers: &HeaderMap,
    uri: &Uri,
) -> Result<(), ApiError> {
    if !config.access.is_on_loopback {
        // The names under which such a listener is reached are not configured.
        return Ok(());
    }
    let own_host = config.public_url.as_deref().and_then(url_host);
    let is_own = |host: &str| is_loopback_name(host) || own_host.as_deref() == Some(&plain(host));
    let mut hosts = headers
        .get_all(header::HOST)
        .iter()
        .map(|value| value.to_str().ok()?.parse::<uri::Authority>().ok())
        .chain(uri.authority().map(|authority| Some(authority.clone())))
        .peekable();
    let has_host = hosts.peek().is_some();
    let hosts_are_ours =
        hosts.all(|authority| authority.is_some_and(|authority| is_own(authority.host())));
    if !has_host || !hosts_are_ours {
        return Err(ApiError::new(
            Code::Forbidden,
            "Host not allowed: until an API key exists, this server accepts only localhost, \
             loopback addresses and the host of `edge.public_url`.",
        ));
    }
    let origins_are_ours = headers.get_all(header::ORIGIN).iter().all(|value| {
        let host = value.to_str().ok().and_then(url_host);
        host.is_some_and(|host| is_own(&host))
    });
    if !origins_are_ours || is_from_another_page(config, headers, uri) {
        return Err(ApiError::new(
            Code::Forbidden,
            "Origin not allowed: until an API key exists, this server rejects cross-origin \
             requests.",
        ));
    }
    Ok(())
}

/// Whether a browser sent the request for a page of another origin, such as another port of this machine, that
/// `edge.cors_origins` does not admit. Comparing `Origin` with `Host` would reject a development proxy too.
fn is_from_another_page(config: &EdgeConfig, headers: &HeaderMap, uri: &Uri) -> bool {
    let (Some(site), Some(origin)) = (headers.get("sec-fetch-site"), headers.get(header::ORIGIN))
    else {
        return false;
    };
    let is_listed = config
        .cors_origins
        .iter()
        .any(|listed| listed == "*" || listed == origin);
    site != "same-origin" && !(is_listed && uri.path().starts_with("/v1/"))
}

/// Whether a request comes directly from this machine: one that a proxy passed on does not,
/// whatever its address.
pub(super) fn is_direct(peer: Option<SocketAddr>, headers: &HeaderMap) -> bool {
    peer.is_some_and(|peer| peer.ip().to_canonical().is_loopback()) && !is_forwarded(headers)
}

/// Whether a proxy says that it passed the request on.
pub(super) fn is_forwarded(headers: &HeaderMap) -> bool {
    headers
        .keys()
        .map(HeaderName::as_str)
        .any(|name| name == "forwarded" || name.starts_with("x-forwarded-"))
}

fn is_loopback_name(host: &str) -> bool {
    let host = plain(host);
    host == "localhost"
        || host
            .parse::<IpAddr>()
            .is_ok_and(|address| address.to_canonical().is_loopback())
}

fn url_host(url: &str) -> Option<String> {
    let url = url::Url::parse(url).ok()?;
    url.host_str().map(plain)
}

/// A host in lower case, without the brackets of an address and the dot at a name's end.
fn plain(host: &str) -> String {
    let host = host.strip_suffix('.').unwrap_or(host);
    let inner = host
        .strip_prefix('[')
        .and_then(|host| host.strip_suffix(']'));
    inner.unwrap_or(host).to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use cluster::command::Command;

    use super::*;
    use crate::access::draw_key;

    #[test]
    fn what_is_open_follows_from_setting_listener_and_keys() {
        // required, on loopback, has keys: may start, is open
        for (required, is_on_loopback, has_keys, starts, open) in [
            (None, true, false, true, true),
            (None, true, true, true, false),
            (None, false, false, false, false),
            (None, false, true, true, false),
            (Some(true), true, false, true, false),
            (Some(true), false, false, true, false),
            (Some(true), false, true, true, false),
            (Some(false), true, false, true, true),
            (Some(false), false, false, true, true),
            (Some(false), false, true, true, false),
        ] {
            let access = Access {
                required,
                is_on_loopback,
            };
            assert_eq!(access.may_start(has_keys), starts, "{access:?} {has_keys}");
            let mut state = State::default();
            if has_keys {
                state.amend(Command::CreateKey(draw_key(None, String::new()).kept));
            }
            assert_eq!(access.is_open(&state), open, "{access:?} {has_keys}");
        }
    }

    #[test]
    fn loopback_has_these_names_only() {
        for host in [
            "localhost",
            "LocalHost",
            "localhost.",
            "127.0.0.1",
            "127.9.9.9",
            "[::1]",
        ] {
            assert!(is_loopback_name(host), "{host}");
        }
        for host in [
            "localhost.example.com",
            "example.com",
            "127.0.0.1.example.com",
            "0.0.0.0",
            "[::]",
            "10.0.0.1",
            "2130706433",
            "",
        ] {
            assert!(!is_loopback_name(host), "{host}");
        }
    }
}
