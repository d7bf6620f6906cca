//! A large download reads ahead in ranges, and falls back to its first response.

use super::*;
use crate::fetch::ahead::MIN_LENGTH;

#[tokio::test]
async fn a_download_is_whole_whatever_happens_to_its_ranges() {
    let length = usize::try_from(MIN_LENGTH).unwrap() + 7;
    let pattern: Vec<u8> = (0..251).collect();
    let file = Bytes::from(pattern.repeat(length / 251 + 1)).slice(..length);
    let expected = crate::digest(&file);
    for fault in ["none", "forbidden", "replaced", "shifted", "short"] {
        let file = file.clone();
        let respond = move |headers: HeaderMap| async move {
            let response = Response::builder();
            let Some(range) = headers.get("range") else {
                // Without a fault, only ranges can complete the download.
                let sent = if fault == "none" {
                    file.slice(..1 << 20)
                } else {
                    file
                };
                let body = futures::stream::iter([Ok::<_, std::io::Error>(sent)])
                    .chain(futures::stream::pending());
                let response = response
                    .header("etag", "\"a\"")
                    .header("content-length", length);
                return response.body(Body::from_stream(body)).unwrap();
            };
            let (first, last) = range.to_str().unwrap()[6..].split_once('-').unwrap();
            let [first, last]: [usize; 2] = [first, last].map(|bound| bound.parse().unwrap());
            let fault = if first > 12 << 20 { fault } else { "none" };
            let (status, etag, body) = match fault {
                "forbidden" => (403, "\"a\"", Bytes::new()),
                "replaced" => (
                    206,
                    "\"b\"",
                    [&file[first..last], &[255][..]].concat().into(),
                ),
                "shifted" => (206, "\"a\"", file.slice(first - 1..last)),
                "short" => (206, "\"a\"", file.slice(first..last)),
                _ => (206, "\"a\"", file.slice(first..=last)),
            };
            let response = response.status(status).header("etag", etag);
            response
                .header("content-range", format!("bytes {first}-{last}/{length}"))
                .body(Body::from(body))
                .unwrap()
        };
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let app = Router::new().route("/", get(respond));
        tokio::spawn(async move { axum::serve(listener, app).await });
        let limits = FetchLimits {
            tries: 1,
            ..FetchLimits::default()
        };
        let object = Bench::within(true, limits).fetch(&url).await.unwrap();
        assert_eq!(object.sha256, expected, "{fault}");
    }
}
