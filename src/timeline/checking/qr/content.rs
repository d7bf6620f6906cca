//! Finds links and records that a scanner decodes, but cannot use.

use std::sync::LazyLock;

use regex::Regex;
use url::Url;

/// The `KEY:value;` fields of a record. A backslash escapes only the reserved characters.
static FIELDS: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"^(?:[A-Z][A-Z0-9-]*:(?:[^\\;]|\\[\\;,:"])*;)+;?$"#).ok());

/// A value's trailing backslash, which escapes the end of its field.
static LOST_SEPARATOR: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"[^\\](?:\\\\)*\\;(?:;$|[A-Z]+:)").ok());

/// What is wrong with a code's text, with the remedy. It quotes nothing, because the text may hold a password.
pub(super) fn fault(text: &str) -> Option<&'static str> {
    let (scheme, rest) = text.trim().split_once(':')?;
    match scheme.to_ascii_lowercase().as_str() {
        "http" | "https" | "mailto"
            if text.contains(|c: char| c.is_whitespace() || c.is_control()) =>
        {
            Some(
                "the QR code's link contains white space or a control character; apply the trim filter, or write a space as %20",
            )
        }
        "http" | "https" if !has_host(text, rest) => Some(
            "the QR code's link has no valid host; check for an empty value or a repeated https://",
        ),
        "http" | "https" if has_second_query(rest) => Some(
            "the QR code's link has a second ?, so what follows it is no parameter; join parameters with &",
        ),
        // After a space, it is prose such as "WiFi: ask at the bar".
        "wifi" | "mecard" | "matmsg"
            if !rest.starts_with(' ')
                && (!FIELDS.as_ref()?.is_match(rest)
                    || LOST_SEPARATOR.as_ref()?.is_match(rest)) =>
        {
            Some(
                "the QR code's text is not a list of KEY:value; fields; put a backslash before each semicolon and backslash \
             in a value, as the qr_escape filter does",
            )
        }
        "wifi" if rest.starts_with("S:;") || rest.contains(";S:;") => {
            Some("the QR code's network name is empty; give the field S a value")
        }
        _ => None,
    }
}

/// Whether a parameter's value contains `?name=`, without being a link or a path itself.
fn has_second_query(link: &str) -> bool {
    let query = link.split('#').next().and_then(|link| link.split_once('?'));
    let parameters = query.into_iter().flat_map(|(_, query)| query.split('&'));
    parameters
        .filter_map(|parameter| parameter.split_once('?'))
        .any(|(before, after)| !before.contains('/') && after.contains('='))
}

/// `rest` follows the scheme's colon. The URL parser alone would take the path of `https:///a` for the host.
fn has_host(link: &str, rest: &str) -> bool {
    let authority = rest
        .strip_prefix("//")
        .and_then(|rest| rest.split(['/', '?', '#']).next());
    authority.is_some_and(|authority| !authority.is_empty() && !authority.ends_with(':'))
        && Url::parse(link).is_ok()
}
