//! The `user:password@` of a URL.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use percent_encoding::percent_decode_str;
use reqwest::header::{AUTHORIZATION, HeaderValue};
use reqwest::{Client, Method, RequestBuilder};
use url::Url;

/// A request with the URL's percent-decoded credentials as Basic authentication. reqwest would drop those that are not UTF-8.
pub fn with_credentials(client: &Client, method: Method, mut url: Url) -> RequestBuilder {
    if url.username().is_empty() && url.password().is_none() {
        return client.request(method, url);
    }
    let pair = format!("{}:{}", url.username(), url.password().unwrap_or_default());
    let pair = BASE64_STANDARD.encode(Vec::from_iter(percent_decode_str(&pair)));
    let mut value = HeaderValue::try_from(format!("Basic {pair}")).expect("Base64 is ASCII");
    value.set_sensitive(true);
    // They fail only for a URL that cannot have credentials.
    let _ = url.set_username("");
    let _ = url.set_password(None);
    client.request(method, url).header(AUTHORIZATION, value)
}
