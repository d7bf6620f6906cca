//! Finds the credentials of URLs. Stored documents need not be valid, and their URLs may have placeholders or stand in
//! expressions. So this searches the text, and then lets the URL parser check the result.

use std::ops::Range;

use url::Url;

use super::MASK;

/// They end the authority of an HTTP URL.
const DELIMITERS: [char; 4] = ['/', '\\', '?', '#'];

/// The string `text` of the field `field`, without the password of any URL in it. A username alone is a token.
pub(super) fn masked(field: &str, text: &str) -> String {
    let outside_placeholders = replaced(text, credentials(&opaque_placeholders(text)));
    let masked = replaced(&outside_placeholders, credentials(&outside_placeholders));
    let parsed = Url::parse(&masked).ok().filter(Url::has_host);
    let is_url_field = field == "webhook_url";
    match parsed {
        Some(url) if is_exposed(&url) && (is_url_field || !is_prose(&url, text)) => {
            without_password(&masked)
        }
        // A field that is meant as a URL, but is malformed.
        None if is_url_field && masked == text => without_userinfo(text),
        _ => masked,
    }
}

/// `url` without the password or token that the URL parser reads.
pub(crate) fn without_password(url: &str) -> String {
    let Some(mut parsed) = Url::parse(url).ok().filter(is_exposed) else {
        return url.to_owned();
    };
    let result = match parsed.password() {
        Some(_) => parsed.set_password(Some(MASK)),
        None => parsed.set_username(MASK),
    };
    result.map_or_else(|()| MASK.to_owned(), |()| parsed.into())
}

/// `text` without all that precedes its last `@`.
pub(super) fn without_userinfo(text: &str) -> String {
    match text.rsplit_once('@') {
        Some((_, rest)) => format!("{MASK}@{rest}"),
        None => text.to_owned(),
    }
}

/// The hosts of URLs in `text` that a placeholder fills, wholly or in part.
pub(super) fn hosts_with_placeholders(text: &str) -> Vec<&str> {
    let opaque = opaque_placeholders(text);
    let hosts = opaque.match_indices("://").map(|(offset, separator)| {
        let start = offset + separator.len();
        let rest = &opaque[start..];
        let length = rest.find(|c: char| DELIMITERS.contains(&c) || c.is_whitespace());
        let authority = &rest[..length.unwrap_or(rest.len())];
        let host_start = authority.rfind('@').map_or(0, |at| at + 1);
        &text[start + host_start..start + authority.len()]
    });
    hosts.filter(|host| host.contains("{{")).collect()
}

fn is_exposed(url: &Url) -> bool {
    !matches!(url.password().unwrap_or(url.username()), "" | MASK)
}

/// Whether the parser has taken a URL, some words or lines, and an email address for one URL.
fn is_prose(url: &Url, text: &str) -> bool {
    const SPACE: &str = "%20";
    (url.username().contains(SPACE) || text.trim().contains('\n'))
        && url
            .password()
            .is_none_or(|password| password.contains(SPACE))
}

/// `text` with letters in place of its placeholders, so that no character of an expression counts as part of a URL.
/// Offsets stay the same.
fn opaque_placeholders(text: &str) -> String {
    let mut opaque = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(start) = rest.find("{{")
        && let Some(length) = rest[start..].find("}}")
    {
        let end = start + length + "}}".len();
        opaque.push_str(&rest[..start]);
        opaque.push_str(&"x".repeat(end - start));
        rest = &rest[end..];
    }
    opaque + rest
}

/// The ranges of passwords and tokens, in order.
fn credentials(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut start = 0;
    for segment in text.split(DELIMITERS) {
        if let Some((userinfo, _)) = segment.rsplit_once('@') {
            let end = start + userinfo.len();
            let colons = userinfo.match_indices(':');
            let after_colons = colons.map(|(colon, _)| start + colon + 1);
            let mut candidates = std::iter::once(start).chain(after_colons);
            ranges.extend(candidates.find_map(|candidate| secret_of(text, candidate..end)));
        }
        start += segment.len() + 1;
    }
    ranges
}

/// The password or token, if the range `userinfo` of `text` follows the scheme of a URL.
fn secret_of(text: &str, userinfo: Range<usize>) -> Option<Range<usize>> {
    let before = &text[..userinfo.start];
    // After these schemes, the parser accepts any number of slashes and backslashes.
    let head = before.trim_end_matches(['/', '\\']).strip_suffix(':')?;
    let scheme = head.rsplit(|c: char| !c.is_ascii_alphabetic()).next()?;
    let is_http = scheme.eq_ignore_ascii_case("http") || scheme.eq_ignore_ascii_case("https");
    if !is_http && !before.ends_with("://") {
        return None;
    }
    let whole = &text[userinfo.clone()];
    let colon = whole.find(':');
    let username = &whole[..colon.unwrap_or(whole.len())];
    let start = userinfo.start + colon.map_or(0, |colon| colon + 1);
    // Otherwise it is prose, with an email address after a URL.
    (!username.contains(char::is_whitespace)).then_some(start..userinfo.end)
}

fn replaced(text: &str, ranges: Vec<Range<usize>>) -> String {
    let mut masked = String::new();
    let mut end = 0;
    for range in ranges {
        masked.push_str(&text[end..range.start]);
        masked.push_str(MASK);
        end = range.end;
    }
    masked + &text[end..]
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::select;

    use super::*;

    #[test]
    fn only_passwords_and_tokens_are_masked() {
        const HOOK: &str = "webhook_url";
        for (field, text, expected) in [
            (HOOK, "https://u:pw@h/a", "https://u:***@h/a"),
            (HOOK, "https://token@h", "https://***@h"),
            (HOOK, "https://to ken@h", "https://***@h/"),
            (HOOK, "https://u:p @w@h/?a@b", "https://u:***@h/?a@b"),
            (HOOK, "http://u:pw@h/{{ a }}", "http://u:***@h/{{ a }}"),
            (HOOK, "https://u:p/w@h/a", "***@h/a"),
            (HOOK, "u:pw@h/a", "***@h/a"),
            ("a", "https://{{ u }}:pw@h", "https://{{ u }}:***@h"),
            ("a", "https://u:{{ b or 'p/w' }}@h", "https://u:***@h"),
            ("a", "http:/user:pw@host/a", "http:/user:***@host/a"),
            ("a", "HTTPS:u:pw@h", "HTTPS:u:***@h"),
            ("a", r"https:\\/u:pw@h", r"https:\\/u:***@h"),
            ("a", "ht\ttp:/\n/u:pw@h", "http://u:***@h/"),
            ("a", "https://my name:pw@h", "https://my%20name:***@h/"),
            ("a", r"redis://u:p\w@h", "redis://u:***@h"),
            (
                "a",
                "{{ 'http://u:é@h/' if a else 'http:t@i/' }}",
                "{{ 'http://u:***@h/' if a else 'http:***@i/' }}",
            ),
        ] {
            assert_eq!(masked(field, text), expected);
        }
        assert_eq!(masked(HOOK, "https://h/?to=a@b"), "https://h/?to=a@b");
        for text in [
            "https://h or a@b",
            "https://h\na@b",
            "https://h\nEmail: a@b",
            "https://h at 10:30, or write to: a@b",
            "https://{{ site }} {{ name }}@b",
            "https://h/@name",
            "12:30@home",
            "mailto:a@b",
            "logo@2x.png",
            "file:///logo@2x.png",
        ] {
            assert_eq!(masked("text", text), text);
        }
    }

    proptest! {
        #[test]
        fn no_password_that_the_parser_reads_survives(
            scheme in select(vec!["http", " HTTPS", "ht\ntp", "ftp", "redis"]),
            slashes in "[/\\\\\t]{0,3}",
            username in "[a-z é@\t{}]{0,4}",
            padding in "[a-z:@é\t{}]{0,3}",
            rest in "(/[a-z:@ {}]{0,6})?",
        ) {
            let text = format!("{scheme}:{slashes}{username}:{padding}SECRET@host{rest}");
            let url = Url::parse(&text).ok();
            let has_password = url.is_some_and(|url| url.password().is_some());
            let shown = masked("text", &text);
            prop_assert!(!has_password || !shown.contains("SECRET"), "{}", shown);
        }
    }
}
