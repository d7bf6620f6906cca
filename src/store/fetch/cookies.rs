//! The cookies of one download or import. CDNs authorise segments with those of a playlist, or of a redirect to it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use reqwest::header::{self, HeaderMap};
use url::Url;

const MAX_COOKIES: usize = 64;

/// Clones share their cookies. A jar is short-lived and has one user, so `Path` and expiry are ignored.
#[derive(Debug, Clone, Default)]
pub(super) struct Jar(Arc<Mutex<Vec<Cookie>>>);

#[derive(Debug)]
struct Cookie {
    name: String,
    value: String,
    /// The URL whose response has set it.
    url: Url,
    /// Its `Domain`. Without one, it goes only to the origin of `url`.
    domain: Option<String>,
}

fn is_in_domain(url: &Url, domain: &str) -> bool {
    let subdomain = url.domain().and_then(|host| host.strip_suffix(domain));
    domain.contains('.') && subdomain.is_some_and(|name| name.is_empty() || name.ends_with('.'))
}

impl Cookie {
    fn parse(header: &str, url: &Url) -> Option<Self> {
        let mut parts = header.split(';').map(|part| part.trim().split_once('='));
        let (name, value) = parts.next()??;
        let domain = parts
            .flatten()
            .find(|(attribute, _)| attribute.eq_ignore_ascii_case("domain"))
            .map(|(_, domain)| domain.trim_start_matches('.').to_ascii_lowercase());
        Some(Self {
            name: name.to_owned(),
            value: value.to_owned(),
            url: url.clone(),
            domain: domain.filter(|domain| is_in_domain(url, domain)),
        })
    }

    fn applies_to(&self, url: &Url) -> bool {
        match &self.domain {
            Some(domain) => {
                is_in_domain(url, domain) && ["https", self.url.scheme()].contains(&url.scheme())
            }
            None => url.origin() == self.url.origin(),
        }
    }
}

impl Jar {
    fn cookies(&self) -> MutexGuard<'_, Vec<Cookie>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stores the cookies of a response from `url`.
    pub(super) fn store(&self, url: &Url, headers: &HeaderMap) {
        let mut cookies = self.cookies();
        let values = headers.get_all(header::SET_COOKIE).iter();
        for new in values.filter_map(|value| Cookie::parse(value.to_str().ok()?, url)) {
            cookies.retain(|old| old.name != new.name || !old.applies_to(url));
            if cookies.len() < MAX_COOKIES {
                cookies.push(new);
            }
        }
    }

    /// The `Cookie` header of a request to `url`.
    pub(super) fn header(&self, url: &Url) -> Option<String> {
        let cookies = self.cookies();
        let own = cookies.iter().filter(|cookie| cookie.applies_to(url));
        let pairs = Vec::from_iter(own.map(|cookie| format!("{}={}", cookie.name, cookie.value)));
        (!pairs.is_empty()).then(|| pairs.join("; "))
    }

    /// Gives the cookies of a `page` to the `target` of its form.
    pub(super) fn hand_over(&self, page: &Url, target: &Url) {
        for cookie in self
            .cookies()
            .iter_mut()
            .filter(|cookie| cookie.applies_to(page))
        {
            cookie.url.clone_from(target);
            cookie.domain = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_goes_to_its_origin_or_its_own_domain() {
        let jar = Jar::default();
        let headers = [
            "a=0",
            "a=1; Path=/",
            "b=2; Domain=.shop.example",
            "c=3; Domain=other.example",
        ]
        .map(|value| (header::SET_COOKIE, value.parse().unwrap()));
        jar.store(
            &"https://www.shop.example".parse().unwrap(),
            &HeaderMap::from_iter(headers),
        );
        for (url, expected) in [
            ("https://www.shop.example/a", Some("a=1; b=2; c=3")),
            ("https://cdn.shop.example", Some("b=2")),
            ("http://cdn.shop.example", None),
            ("https://workshop.example", None),
            ("https://other.example", None),
        ] {
            assert_eq!(
                jar.header(&url.parse().unwrap()).as_deref(),
                expected,
                "{url}"
            );
        }
    }
}
