//! How slow a server may be.

use super::*;

/// Serves a body of `count` pieces of `size` bytes, one every `pause`.
async fn dripping(count: usize, size: usize, pause: Duration) -> String {
    let drip = move || async move {
        let pieces = futures::stream::iter(0..count).then(move |_| async move {
            tokio::time::sleep(pause).await;
            Ok::<_, std::io::Error>(vec![b'x'; size])
        });
        Body::from_stream(pieces)
    };
    let app = Router::new().route("/drip", get(drip));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, app).await });
    format!("http://{address}/drip")
}

fn bench(min_rate: u64, window: Duration, idle: Duration) -> Bench {
    let limits = FetchLimits {
        idle,
        min_rate,
        rate_window: window,
        ..FetchLimits::default()
    };
    Bench::within(true, limits)
}

const PAUSE: Duration = Duration::from_millis(20);
const WINDOW: Duration = Duration::from_millis(300);
const LONG: Duration = Duration::from_secs(60);

#[tokio::test]
async fn a_source_slower_than_the_least_rate_over_a_window_is_given_up() {
    // About 50 bytes a second; the whole would take a minute.
    let url = dripping(3000, 1, PAUSE).await;
    let error = bench(10_000, WINDOW, LONG).fetch(&url).await.unwrap_err();
    assert!(matches!(error, FetchError::TooSlow { .. }), "{error}");
    assert_eq!(error.code(), "source_unreachable");
    assert!(!error.is_permanent(), "a bad spell may pass: {error}");
    let message = error.to_string();
    assert!(
        message.contains("bytes/s") && message.contains("the minimum is 10000"),
        "{message}"
    );

    // The window ends in the middle of a silence, too.
    let url = dripping(10, 1, LONG).await;
    let error = bench(10_000, WINDOW, LONG).fetch(&url).await.unwrap_err();
    assert!(
        matches!(error, FetchError::TooSlow { rate: 0, .. }),
        "{error}"
    );
}

#[tokio::test]
async fn a_source_that_is_fast_enough_may_take_many_windows() {
    // At least 1,000 bytes in every window, however late its pieces are.
    let url = dripping(40, 10_000, PAUSE).await;
    let object = bench(1_000, WINDOW, LONG).fetch(&url).await.unwrap();
    assert_eq!(object.size, 400_000);
    // Without a least rate, any byte will do.
    let url = dripping(40, 1, PAUSE).await;
    let object = bench(0, WINDOW, LONG).fetch(&url).await.unwrap();
    assert_eq!(object.size, 40);
}

/// Sends half of what it is asked for and then nothing more; the rest to whoever asks for that.
async fn half_of_it(headers: HeaderMap) -> Response {
    const WHOLE: usize = 4 << 20;
    let tag = ("etag", "\"v1\"".to_owned());
    if let Some(range) = headers.get("range") {
        let from = range.to_str().unwrap().strip_prefix("bytes=").unwrap();
        let from: usize = from.strip_suffix('-').unwrap().parse().unwrap();
        let part = format!("bytes {from}-{}/{WHOLE}", WHOLE - 1);
        let fields = [tag, ("content-range", part)];
        return (StatusCode::PARTIAL_CONTENT, fields, vec![1; WHOLE - from]).into_response();
    }
    let half = futures::stream::iter([Ok::<_, std::io::Error>(vec![1; WHOLE / 2])]);
    let body = Body::from_stream(half.chain(futures::stream::pending()));
    let length = ("content-length", WHOLE.to_string());
    ([tag, length], body).into_response()
}

#[tokio::test]
async fn a_download_that_turns_slow_goes_on_where_it_was() {
    let app = Router::new().route("/", get(half_of_it));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, app).await });
    // Only the silence after the first half may reach these limits.
    let window = Duration::from_secs(1);
    for (min_rate, idle) in [(10_000, LONG), (0, window)] {
        let object = bench(min_rate, window, idle).fetch(&url).await.unwrap();
        assert_eq!(object.size, 4 << 20);
    }
}

#[tokio::test]
async fn time_in_which_our_disk_takes_nothing_is_not_held_against_the_server() {
    let (window, blocked) = (Duration::from_secs(1), Duration::from_millis(1500));
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    for _ in 0..(threads / 2).max(1) {
        // The threads that write what is downloaded.
        tokio::spawn(crate::bulk::run(move || {
            std::thread::park_timeout(blocked);
            Ok::<_, std::io::Error>(())
        }));
    }
    let app = Router::new().route("/", get(|| async { vec![1; 2 << 20] }));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, app).await });
    // More than comes in any second of which a part is lost.
    let object = bench(1 << 30, window, LONG).fetch(&url).await.unwrap();
    assert_eq!(object.size, 2 << 20);
}
