//! The credentials and the `User-Agent` of a download.

use std::sync::Mutex;

use super::*;

/// The header `name` that an origin gets for a URL with `userinfo`.
async fn received(guard: Guard, userinfo: &str, name: &'static str) -> Vec<String> {
    let values = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&values);
    let origin = Router::new().fallback(async move |headers: HeaderMap| {
        let own = headers.get_all(name).into_iter();
        *seen.lock().unwrap() = Vec::from_iter(own.map(|value| value.to_str().unwrap().to_owned()));
        BODY
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{userinfo}{}/", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, origin).into_future());
    let directory = tempfile::tempdir().unwrap();
    let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
    let memory = directory.path().join("validators.json");
    let fetcher = Fetcher::new(store, guard, FetchLimits::default(), &memory).unwrap();
    let progress = AtomicU64::new(0);
    let fetched = fetcher.fetch(OWN, &url, None, directory.path(), &progress);
    fetched.await.unwrap();
    values.lock().unwrap().clone()
}

#[tokio::test]
async fn credentials_are_sent_as_their_bytes() {
    for (userinfo, expected) in [
        ("me:50%de@", &["Basic bWU6NTDe"][..]),
        ("%de:50@", &["Basic 3jo1MA=="]),
        ("me:50%25de@", &["Basic bWU6NTAlZGU="]),
        ("me:50%@", &["Basic bWU6NTAl"]),
        ("me:ü@", &["Basic bWU6w7w="]),
        ("me@", &["Basic bWU6"]),
        (":50@", &["Basic OjUw"]),
        ("", &[]),
    ] {
        let values = received(Guard::new(true), userinfo, "authorization").await;
        assert_eq!(values, expected, "{userinfo}");
    }
}

#[tokio::test]
async fn the_user_agent_has_the_contact() {
    for (contact, comment) in [("", ""), ("ops@example.com", " (ops@example.com)")] {
        assert_eq!(
            received(Guard::new(true).with_contact(contact), "", "user-agent").await,
            [format!("framelane/{}{comment}", env!("CARGO_PKG_VERSION"))]
        );
    }
}
