//! The `Retry-After` header of a response.

use std::time::{Duration, SystemTime};

use reqwest::header::{HeaderMap, RETRY_AFTER};

/// The delay that a server requests, in seconds or as an HTTP date. `None` if it is absent, invalid or past.
pub fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?;
    match text.parse() {
        Ok(seconds) => Duration::try_from_secs_f64(seconds).ok(),
        Err(_) => httpdate::parse_http_date(text)
            .ok()?
            .duration_since(SystemTime::now())
            .ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delay_is_seconds_or_a_future_date() {
        let delay = |text: &str| {
            retry_after(&HeaderMap::from_iter([(
                RETRY_AFTER,
                text.parse().unwrap(),
            )]))
        };
        assert_eq!(delay("1.5"), Some(Duration::from_millis(1500)));
        for invalid in ["", "-1", "NaN", "1e99", "Thu, 01 Jan 1970 00:00:00 GMT"] {
            assert_eq!(delay(invalid), None, "{invalid}");
        }
        let later = httpdate::fmt_http_date(SystemTime::now() + Duration::from_secs(5400));
        assert_eq!(delay(&later).unwrap().as_secs() / 3600, 1);
    }
}
