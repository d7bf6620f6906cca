//! The cookies of one download or import. CDNs authorise segments with those of a playlist, or of a redirect to it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cookie_store::CookieStore;
use reqwest::header::{self, HeaderMap};
use url::Url;

const MAX_COOKIES: usize = 64;

/// Clones share their cookies.
#[derive(Debug, Clone, Default)]
pub(super) struct Jar(Arc<Mutex<CookieStore>>);

impl Jar {
    fn cookies(&self) -> MutexGuard<'_, CookieStore> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stores the cookies of a response from `url`.
    pub(super) fn store(&self, url: &Url, headers: &HeaderMap) {
        let values = headers.get_all(header::SET_COOKIE).iter();
        for value in values.filter_map(|value| value.to_str().ok()) {
            self.add(value, url);
        }
    }

    fn add(&self, cookie: &str, url: &Url) {
        let mut cookies = self.cookies();
        if cookies.iter_any().count() < MAX_COOKIES {
            // A browser ignores an invalid cookie too.
            let _ = cookies.parse(cookie, url);
        }
    }

    fn pairs(&self, url: &Url) -> Vec<String> {
        let cookies = self.cookies();
        let own = cookies.get_request_values(url);
        let mut pairs = Vec::from_iter(own.map(|(name, value)| format!("{name}={value}")));
        pairs.sort();
        pairs
    }

    /// The `Cookie` header of a request to `url`.
    pub(super) fn header(&self, url: &Url) -> Option<String> {
        Some(self.pairs(url).join("; ")).filter(|header| !header.is_empty())
    }

    /// Gives the cookies of a `page` to the `target` of its form.
    pub(super) fn hand_over(&self, page: &Url, target: &Url) {
        for pair in self.pairs(page) {
            self.add(&format!("{pair}; Path=/"), target);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_goes_where_a_browser_sends_it() {
        let jar = Jar::default();
        let headers = [
            "a=0",
            "a=1; Path=/",
            "b=2; Domain=.shop.example; Secure",
            "d=4; Path=/other",
            "e=5; Max-Age=0",
            "c=3; Domain=other.example",
        ]
        .map(|value| (header::SET_COOKIE, value.parse().unwrap()));
        jar.store(
            &"https://www.shop.example".parse().unwrap(),
            &HeaderMap::from_iter(headers),
        );
        for (url, expected) in [
            ("https://www.shop.example/a", Some("a=1; b=2")),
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
