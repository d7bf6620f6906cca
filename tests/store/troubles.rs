//! A server that fails for a while is asked again; one that is not there, or does not want us,
//! is an error soon.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use chaos::s3::{Operation, Trouble};
use framelane::store::s3::{Credentials, Destination, S3Limits, S3Options, S3Store};
use framelane::store::{ObjectStore, PromptStore, StoreError, probe, probe_once};
use futures::{StreamExt, TryStreamExt, stream};

use super::bench::{Bench, PART, bytes, key, options};

/// Long enough for every retry there is, and far from for ever.
const SOON: Duration = Duration::from_secs(20);

#[tokio::test]
async fn a_server_that_recovers_is_asked_again() {
    for trouble in [Trouble::Status(503), Trouble::HangsUp, Trouble::LosesAnswer] {
        let bench = Bench::s3().await;
        let (store, server) = (&bench.store, bench.server());
        let whole = bytes(2 * PART + 10);

        server.trouble("PUT", trouble, 2);
        let put = store.put(key("a/b"), Bytes::from("hello")).await.unwrap();

        // One of them hits a part.
        server.trouble("PUT", trouble, 2);
        server.trouble("POST", trouble, 1);
        let once = stream::iter([Ok(Bytes::from(whole.clone()))]).boxed();
        let large = store.put_stream(key("a/large"), once).await;
        let large = large.unwrap_or_else(|error| panic!("{trouble:?}: {error:?}"));

        server.trouble("GET", trouble, 2);
        assert_eq!(store.get(&put.key).await.unwrap(), "hello", "{trouble:?}");
        server.trouble("GET", trouble, 2);
        let file = store.local_file(&large, bench.scratch.path()).await;
        assert!(std::fs::read(file.unwrap()).unwrap() == whole);
        server.trouble("GET", trouble, 1);
        assert_eq!(store.list("a/").await.unwrap().len(), 2);
        server.trouble("HEAD", trouble, 2);
        assert_eq!(store.head(&put.key).await.unwrap(), Some(5));
        server.trouble("PUT", trouble, 2);
        store.copy(&put.key, &key("a/copy")).await.unwrap();
        server.trouble("POST", trouble, 2);
        store.delete(&put.key).await.unwrap();
        server.trouble("POST", trouble, 1);
        store.delete_prefix("a/").await.unwrap();
        assert_eq!(server.troubles_left(), 0);
        assert_eq!(store.list("a/").await.unwrap(), []);
    }
}

#[tokio::test]
async fn a_body_that_breaks_off_goes_on_where_it_broke_off() {
    let bench = Bench::s3().await;
    let whole = bytes(1_000_000);
    let put = bench.store.put(key("a/b"), whole.clone().into()).await;
    let put = put.unwrap();
    let file = async || {
        bench.server().trouble("GET", Trouble::CutsBody, 2);
        let file = bench.store.local_file(&put, bench.scratch.path()).await;
        std::fs::read(file.unwrap()).unwrap()
    };
    let streamed = async || {
        bench.server().trouble("GET", Trouble::CutsBody, 2);
        let read = bench.store.read(&put.key, Some(1000..999_000)).await;
        let chunks: Vec<Bytes> = read.unwrap().try_collect().await.unwrap();
        chunks.concat()
    };
    assert!(file().await == whole);
    assert!(streamed().await == whole[1000..999_000]);
    assert_eq!(bench.server().troubles_left(), 0);
}

#[tokio::test]
async fn a_server_that_does_not_recover_is_an_error() {
    let bench = Bench::s3().await;
    bench.server().trouble("PUT", Trouble::Status(503), 100);
    let put = bench.store.put(key("a/b"), Bytes::from("x")).await;
    assert!(matches!(put, Err(StoreError::Io(_))), "{put:?}");
    // The first try and three more.
    assert_eq!(bench.server().troubles_left(), 96);
    // Nothing was put, though parts of it could be: nothing of it stays.
    let bench = Bench::s3().await;
    bench.server().trouble("PUT", Trouble::Status(503), 100);
    let once = stream::iter([Ok(Bytes::from(bytes(3 * PART)))]).boxed();
    let put = bench.store.put_stream(key("a/b"), once).await;
    assert!(matches!(put, Err(StoreError::Io(_))), "{put:?}");
    bench.assert_nothing_is_left("a/").await;
}

#[tokio::test]
async fn a_server_that_knows_no_conditions_is_asked_what_is_there() {
    let bench = Bench::s3().await;
    let put = |bytes| bench.store.put_if_absent(key("a/b"), Bytes::from(bytes));
    // The put with the condition, which is not repeated.
    bench.server().trouble("PUT", Trouble::Status(501), 1);
    assert!(put("first").await.unwrap());
    assert_eq!(bench.server().troubles_left(), 0);
    // Another node stores the object just after the first HEAD.
    bench.server().trouble("HEAD", Trouble::Status(404), 1);
    bench.server().trouble("PUT", Trouble::Status(501), 1);
    assert!(!put("late").await.unwrap());
    assert_eq!(bench.server().troubles_left(), 0);
    // A server that ignores the condition would accept a PUT.
    bench.server().trouble("PUT", Trouble::Status(200), 1);
    assert!(!put("second").await.unwrap());
    assert_eq!(bench.server().troubles_left(), 1);
    assert_eq!(bench.store.get(&key("a/b")).await.unwrap(), "first");
}

#[tokio::test]
async fn a_full_server_is_full() {
    let bench = Bench::s3().await;
    // What is not of passing nature is not asked again.
    let cases = [
        (Trouble::Status(507), 4),
        (Trouble::Code(403, "QuotaExceeded"), 1),
    ];
    for (trouble, times) in cases {
        bench.server().trouble("PUT", trouble, times);
        let put = bench.store.put(key("a/b"), Bytes::from("x")).await;
        assert!(matches!(put, Err(StoreError::Full)), "{put:?}");
        assert_eq!(bench.server().troubles_left(), 0);
    }
}

#[tokio::test]
async fn a_server_that_is_not_there_is_an_error_soon() {
    // A port without a listener, and one that takes connections and never answers.
    let mut bench = Bench::s3().await;
    let options = options(bench.server());
    drop(bench.server.take());
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let silent = S3Options {
        endpoint: Some(format!("http://{}", silent.local_addr().unwrap())),
        limits: S3Limits {
            idle: Duration::from_millis(300),
            ..options.limits.clone()
        },
        ..options.clone()
    };
    for options in [options, silent] {
        let store = S3Store::open(options).unwrap();
        let put = store.put(key("a/b"), Bytes::from("x")).await;
        assert!(matches!(put, Err(StoreError::Io(_))), "{put:?}");
        let got = store.get(&key("a/b")).await;
        assert!(matches!(got, Err(StoreError::Io(_))), "{got:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_probe_ends_at_its_deadline() {
    let bench = Bench::s3().await;
    bench.server().begin_outage(Operation::Put, Trouble::Stalls);
    let deadline = Duration::from_secs(2);
    let result = tokio::time::timeout(2 * deadline, probe(&*bench.store, deadline)).await;
    assert!(result.unwrap().unwrap_err().is_outage());
}

fn with_default_retries(bench: &Bench) -> S3Store {
    let limits = S3Limits {
        part_bytes: PART,
        ..S3Limits::default()
    };
    S3Store::open(S3Options {
        limits,
        ..options(bench.server())
    })
    .unwrap()
}

#[tokio::test]
async fn ten_seconds_of_slow_down_abort_neither_an_upload_nor_a_start() {
    let (uploading, starting) = (Bench::s3().await, Bench::s3().await);
    let stores = [&uploading, &starting].map(with_default_retries);
    let slow_down = Trouble::Code(503, "SlowDown");
    uploading
        .server()
        .begin_outage(Operation::Multipart, slow_down);
    starting.server().begin_outage(Operation::Put, slow_down);
    let whole = Bytes::from(bytes(PART + 1));
    let upload = stores[0].put_stream(key("a/b"), stream::iter([Ok(whole.clone())]).boxed());
    let recovery = async {
        tokio::time::sleep(Duration::from_secs(10)).await;
        uploading.server().end_outage();
        starting.server().end_outage();
    };
    let (uploaded, started, ()) = tokio::join!(upload, probe(&stores[1], 3 * SOON), recovery);
    started.unwrap();
    assert!(stores[0].get(&uploaded.unwrap().key).await.unwrap() == whole);
}

#[tokio::test]
async fn api_requests_and_probes_get_the_cause_after_seven_attempts() {
    let bench = Bench::s3().await;
    let (store, server) = (with_default_retries(&bench), bench.server());
    server.trouble("PUT", Trouble::Code(503, "SlowDown"), 7);
    let error = probe_once(&store, SOON).await.unwrap_err();
    assert!(format!("{error:?}").contains("SlowDown"), "{error:?}");
    server.trouble("PUT", Trouble::Status(507), 14);
    assert!(matches!(probe(&store, SOON).await, Err(StoreError::Full)));
    let edge = PromptStore(Arc::new(store));
    let put = edge.put(key("a/b"), Bytes::new()).await;
    assert!(matches!(put, Err(StoreError::Full)), "{put:?}");
    assert_eq!(server.troubles_left(), 0);
}

#[tokio::test]
async fn a_destination_with_object_lock_gets_checksums() {
    let bench = Bench::s3().await;
    bench.server().require_checksums();
    let open = |algorithm: Option<&str>| Destination::open(options(bench.server()), algorithm);
    assert!(open(Some("md5")).is_err());
    assert!(open(None).unwrap().probe(SOON).await.is_err());
    let destination = open(Some("sha256")).unwrap();
    destination.probe(SOON).await.unwrap();
    let file = bench.scratch.path().join("output");
    for size in [10, PART + 1] {
        std::fs::write(&file, bytes(size)).unwrap();
        destination.put_file_at("a/b", &file, None).await.unwrap();
        assert!(bench.store.get(&key("a/b")).await.unwrap() == bytes(size));
    }
}

#[tokio::test]
async fn refused_credentials_are_reported() {
    let bench = Bench::s3().await;
    let wrong_secret = S3Options {
        credentials: Credentials::Key {
            id: bench.server().access_key.clone(),
            secret: "not-the-secret".to_owned(),
        },
        ..options(bench.server())
    };
    assert!(!format!("{wrong_secret:?}").contains("not-the-secret"));
    let stranger = S3Store::open(wrong_secret).unwrap();
    let refused = probe(&stranger, SOON).await.unwrap_err();
    let no_bucket = Trouble::Code(404, "NoSuchBucket");
    bench.server().trouble("PUT", no_bucket, 1);
    let nowhere = probe(&*bench.store, SOON).await.unwrap_err();
    let cases = [
        (refused, "rejected the credentials"),
        (nowhere, "bucket does not exist"),
    ];
    for (error, expected) in cases {
        let StoreError::Io(error) = error else {
            panic!("{error:?}");
        };
        assert!(error.to_string().contains(expected), "{error}");
        assert!(!error.to_string().contains("not-the-secret"), "{error}");
    }
}

#[tokio::test]
async fn what_the_server_will_not_copy_goes_through_us() {
    let bench = Bench::s3().await;
    let mut options = options(bench.server());
    options.limits.copy_bytes = 1000;
    let store = S3Store::open(options).unwrap();
    let whole = bytes(1_000_000);
    store.put(key("a/b"), whole.clone().into()).await.unwrap();
    store.copy(&key("a/b"), &key("a/c")).await.unwrap();
    assert!(store.get(&key("a/c")).await.unwrap() == whole);
}

#[tokio::test]
async fn a_streamed_delivery_is_visible_only_if_its_digest_matches() {
    let bench = Bench::s3().await;
    let destination = Destination::open(options(bench.server()), None).unwrap();
    let about = framelane::store::ObjectAbout {
        content_type: "video/mp4".to_owned(),
        filename: None,
    };
    for size in [10, 2 * PART + 1] {
        let intact = bench
            .store
            .put(key("jobs/output"), bytes(size).into())
            .await
            .unwrap();
        let mut damaged = intact.clone();
        damaged.sha256.0[0] ^= 1;
        let deliver = async |name, object: &cluster::model::ObjectRef| {
            let read = framelane::store::read_verified(bench.store.clone(), object.clone());
            destination
                .put_stream_at(name, object, read.await?, &about)
                .await
        };
        assert!(matches!(
            deliver("bad/out", &damaged).await,
            Err(StoreError::Damaged(_))
        ));
        bench.assert_nothing_is_left("bad/").await;
        deliver("good/out", &intact).await.unwrap();
        assert!(bench.store.get(&key("good/out")).await.unwrap() == bytes(size));
    }
}

#[tokio::test]
async fn an_older_object_of_the_same_size_does_not_pass_for_a_delivery() {
    let bench = Bench::s3().await;
    let destination = Destination::open(options(bench.server()), None).unwrap();
    let older = bytes(2 * PART + 1);
    let object = bench.store.put(key("a/b"), older.clone().into());
    let object = object.await.unwrap();
    let about = framelane::store::ObjectAbout {
        content_type: "audio/wav".to_owned(),
        filename: None,
    };
    // The upload reads its last part after its first POST, and completes with the second.
    let (started, start) = tokio::sync::oneshot::channel();
    let (resume, resumed) = tokio::sync::oneshot::channel();
    let last = stream::once(async move {
        started.send(()).unwrap();
        resumed.await.unwrap();
        Ok(Bytes::from_static(&[0]))
    });
    let parts = stream::iter([Ok(Bytes::from(vec![0; 2 * PART]))]).chain(last);
    let deny = async {
        start.await.unwrap();
        let denied = Trouble::Code(403, "AccessDenied");
        bench.server().trouble("POST", denied, 1);
        resume.send(()).unwrap();
    };
    let put = destination.put_stream_at("a/b", &object, parts.fuse().boxed(), &about);
    assert!(tokio::join!(put, deny).0.is_err());
    assert_eq!(bench.server().troubles_left(), 0);
    assert!(bench.store.get(&key("a/b")).await.unwrap() == older);
}
