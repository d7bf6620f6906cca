//! A finished batch as one ZIP archive.

use std::io::Write as _;
use std::sync::atomic::Ordering;

use actors::ports::Coordinator as _;
use axum::body::{Body, BodyDataStream};
use axum::http::Request;
use cluster::command::Command;
use cluster::model::{BatchId, JobId, NewBatch, ObjectKey};
use framelane::store::ObjectStore as _;
use futures::StreamExt as _;
use tower::ServiceExt as _;

use super::batches::{fail, feed, path_of, request, unfinished};
use super::projects::assert_has;
use super::world::World;
use crate::support::zip::Archive;

const DAY_MILLIS: u64 = 86_400_000;
const VIDEO: &[u8] = b"the frames of a video";

/// A batch whose rows are submitted one at a time.
struct Batch {
    world: World,
    path: String,
}

impl Batch {
    async fn start(rows: usize) -> Self {
        let world = World::with(|config| config.limits.queued_per_workspace = 2);
        feed(&world);
        let path = path_of(&world.post("/v1/batches", &request(rows)).await);
        Self { world, path }
    }

    async fn next_row(&self) -> JobId {
        unfinished(&self.world, 1).await[0]
    }

    /// Completes the next row.
    async fn complete(&self, name: &str, bytes: &'static [u8]) -> JobId {
        let job = self.next_row().await;
        self.world.begin(job).await;
        self.world.plan(job, 1).await;
        self.world.render(job, &[0]).await;
        self.world.join_as(job, name, bytes).await;
        job
    }

    fn download(&self, query: &str) -> String {
        format!("{}/download?{query}", self.path)
    }

    /// The signed URL, without its origin.
    async fn url(&self, query: &str) -> String {
        let response = self.world.get(&self.download(query)).await;
        assert_has(&response, 302, "");
        let url = response.header("location").unwrap();
        url.strip_prefix("http://localhost").unwrap().to_owned()
    }

    async fn archive(&self, query: &str) -> Archive {
        let response = self.world.get(&self.url(query).await).await;
        Archive::from_bytes(&response.bytes).unwrap()
    }

    /// Starts a download, and reads none of it.
    async fn open(&self) -> BodyDataStream {
        let request = Request::get(self.url("").await)
            .body(Body::empty())
            .unwrap();
        let response = self.world.router.clone().oneshot(request).await.unwrap();
        assert_eq!(response.status(), 200);
        response.into_body().into_data_stream()
    }

    fn output_key(&self, job: JobId) -> ObjectKey {
        let state = self.world.coordinator.state();
        let artifact = state.jobs[&job].artifact.as_ref().unwrap();
        artifact.object.key.clone()
    }

    fn advance_clock(&self, millis: u64) {
        self.world.clock.0.fetch_add(millis, Ordering::SeqCst);
    }

    async fn purge(&self, path: &str) {
        let response = self.world.ask("POST", &format!("{path}/purge"), None).await;
        assert_has(&response, 200, "");
    }

    async fn lose(&self, job: JobId, loss: Loss) {
        let store = &self.world.store;
        let key = self.output_key(job);
        match loss {
            Loss::Expired => self.advance_clock(30 * DAY_MILLIS),
            Loss::Purged => self.purge(&format!("/v1/renders/{job}")).await,
            Loss::BatchPurged => self.purge(&self.path).await,
            Loss::Deleted => store.delete(&key).await.unwrap(),
            Loss::Truncated => _ = store.put(key, VIDEO[..4].into()).await.unwrap(),
            Loss::Damaged => _ = store.put(key, vec![0; VIDEO.len()].into()).await.unwrap(),
            Loss::Outage => store.reads_fail_after.store(0, Ordering::SeqCst),
        }
    }
}

#[derive(Debug, Clone, Copy)]
enum Loss {
    Expired,
    Purged,
    BatchPurged,
    Deleted,
    Truncated,
    Damaged,
    Outage,
}

#[tokio::test]
async fn completed_rows_are_files_and_all_rows_are_in_the_manifest() {
    let mut batch = Batch::start(10).await;
    let world = batch.world.clone();
    batch.complete("Zoé 東京 🎬.mp4", VIDEO).await;
    fail(&world, batch.next_row().await);
    let unnamed = format!("{}.webm", batch.next_row().await);
    batch.complete(&unnamed, b"another video").await;
    assert_has(&world.get(&batch.download("")).await, 409, "unfinished");
    world.delete(&batch.path).await;

    let archive = batch.archive("").await;
    let numbered = format!("03-{unnamed}");
    assert_eq!(archive.names(), ["Zoé 東京 🎬.mp4", &numbered]);
    assert_eq!(archive.rows[1]["name"], "N2");
    assert_eq!(archive.rows[1]["render_error"], "404 [source_not_found]");
    assert_eq!(archive.rows[9]["render_status"], "cancelled");

    let retry = format!("{}/retry", batch.path);
    batch.path = path_of(&world.ask("POST", &retry, None).await);
    batch.complete("Bo.mp4", b"a third video").await;
    world.delete(&batch.path).await;
    let archive = batch.archive("").await;
    assert_eq!(archive.names(), ["Zoé 東京 🎬.mp4", "Bo.mp4", &numbered]);
}

#[tokio::test]
async fn names_are_portable_and_distinct() {
    let long = "語".repeat(100);
    let cut = [6, 7].map(|row| format!("{row}-{}", &long[..249]));
    let cases = [
        ("Q1: why?", "1-Q1_ why_"),
        ("q1| why*", "2-q1_ why_"),
        ("Zoé", "Zoé"),
        ("Zoe\u{301}", "Zoe\u{301}-2"),
        ("..v1.2", "..v1.2"),
        (&long[..], &cut[0][..]),
        (&long[..270], &cut[1][..]),
        ("Con", "8-Con"),
        ("Conny", "Conny"),
    ];
    let batch = Batch::start(cases.len()).await;
    for (stem, _) in cases {
        batch.complete(&format!("{stem}.mp4"), VIDEO).await;
    }
    let expected = cases.map(|(_, stem)| format!("{stem}.mp4"));
    assert_eq!(batch.archive("").await.names(), expected);
}

#[tokio::test]
async fn names_have_no_directional_controls() {
    let batch = Batch::start(1).await;
    let name = "a\u{202e}b\u{2066}\u{200c}\u{200d}c.mp4";
    batch.complete(name, VIDEO).await;
    let archive = batch.archive("").await;
    assert_eq!(archive.names(), ["a_b_\u{200c}\u{200d}c.mp4"]);
    let header = framelane_store::disposition("attachment", name);
    assert!(
        header.ends_with("''a_b_%E2%80%8C%E2%80%8Dc.mp4"),
        "{header}"
    );
}

#[tokio::test]
async fn the_url_opens_one_batch_on_any_server_until_it_expires() {
    let batch = Batch::start(1).await;
    let world = &batch.world;
    batch.complete("a.mp4", VIDEO).await;
    for query in ["expires_in=604801", "skip_expired=1", "redirect=no", "a=1"] {
        let response = world.get(&batch.download(query)).await;
        assert_has(&response, 400, query.split_once('=').unwrap().0);
    }
    let url = batch.url("expires_in=60").await;
    let link = world
        .get(&batch.download("expires_in=60&redirect=false"))
        .await;
    assert_has(&link, 200, &url);
    assert_has(&link, 200, "2026-01-01T00:01:00");

    let stranger = world.key(Some("another"));
    let response = world.ask("GET", &batch.download(""), Some(&stranger)).await;
    assert_eq!(response.status, 404);
    let id = batch.path.strip_prefix("/v1/batches/").unwrap();
    for altered in [
        url.replacen(id, &BatchId(7).to_string(), 1),
        url.replace("/archive/", "/partial-archive/"),
        url.replace(".zip", ".html"),
        url.replace("expires=", "expires=1"),
    ] {
        assert_has(&world.get(&altered).await, 403, "signature");
    }

    let response = world.beside(|_| {}).get(&url).await;
    assert_eq!(response.header("content-type"), Some("application/zip"));
    let disposition = response.header("content-disposition").unwrap();
    assert!(disposition.starts_with(&format!("attachment; filename=\"{id}.zip\"")));
    assert_eq!(response.bytes, world.get(&url).await.bytes);
    batch.advance_clock(60_000);
    assert_has(&world.get(&url).await, 403, "expired");
}

#[tokio::test]
async fn a_lost_output_is_an_error_unless_it_is_skipped() {
    for loss in [Loss::Expired, Loss::Purged, Loss::Deleted, Loss::Truncated] {
        let batch = Batch::start(2).await;
        let first = batch.complete("a.mp4", VIDEO).await;
        batch.lose(first, loss).await;
        batch.complete("b.mp4", VIDEO).await;
        let response = batch.world.get(&batch.download("")).await;
        assert_has(&response, 410, &format!("row 1 ({first})"));
        let archive = batch.archive("skip_expired=true").await;
        assert_eq!(archive.names(), ["b.mp4"], "{loss:?}");
        let error = archive.rows[0]["render_error"].as_str().unwrap();
        assert!(error.ends_with("[artifact_expired]"), "{loss:?}: {error}");
    }
}

#[tokio::test]
async fn a_retry_renders_a_lost_output_again() {
    for loss in [Loss::Deleted, Loss::Truncated] {
        let mut batch = Batch::start(2).await;
        let first = batch.complete("a.mp4", VIDEO).await;
        batch.complete("b.mp4", VIDEO).await;
        batch.lose(first, loss).await;
        let retry = format!("{}/retry", batch.path);
        batch.path = path_of(&batch.world.ask("POST", &retry, None).await);
        batch.complete("again.mp4", VIDEO).await;
        assert_eq!(batch.archive("").await.names(), ["again.mp4", "b.mp4"]);
    }
}

#[tokio::test]
async fn a_purge_ends_earlier_urls() {
    let batch = Batch::start(1).await;
    let job = batch.complete("a.mp4", VIDEO).await;
    let whole = batch.url("").await;
    let partial = batch.url("skip_expired=true").await;
    batch.lose(job, Loss::Purged).await;
    assert_has(&batch.world.get(&whole).await, 410, "row 1");
    batch.lose(job, Loss::BatchPurged).await;
    for url in [whole, partial, batch.download("skip_expired=true")] {
        assert_has(&batch.world.get(&url).await, 410, "The batch was purged");
    }
}

#[tokio::test]
async fn a_loss_during_the_download_fails_it_and_leaves_no_valid_archive() {
    static LARGE: [u8; 4 << 20] = [0; 4 << 20];
    for loss in [
        Loss::Expired,
        Loss::Purged,
        Loss::BatchPurged,
        Loss::Deleted,
        Loss::Truncated,
        Loss::Damaged,
        Loss::Outage,
    ] {
        let batch = Batch::start(2).await;
        batch.complete("a.mp4", &LARGE).await;
        let last = batch.complete("b.mp4", VIDEO).await;
        let mut body = batch.open().await;
        let mut received = Vec::new();
        // A server that read far ahead of its client would miss the loss.
        while received.len() < 1 << 20 {
            received.extend_from_slice(&body.next().await.unwrap().unwrap());
        }
        batch.lose(last, loss).await;
        tokio::time::pause();
        let rest: Vec<_> = body.collect().await;
        tokio::time::resume();
        assert!(rest.iter().any(Result::is_err), "{loss:?}");
        for chunk in rest.into_iter().flatten() {
            received.extend_from_slice(&chunk);
        }
        let error = Archive::from_bytes(&received).unwrap_err().to_string();
        assert!(error.contains("not a zip file"), "{loss:?}: {error}");
    }
}

#[tokio::test]
async fn interrupted_reads_of_the_store_resume() {
    let batch = Batch::start(1).await;
    batch.complete("a.mp4", VIDEO).await;
    let store = &batch.world.store;
    store.reads_fail_after.store(2, Ordering::SeqCst);
    assert_eq!(batch.archive("").await.names(), ["a.mp4"]);
}

#[tokio::test]
async fn concurrent_downloads_are_limited_until_a_client_disconnects() {
    let batch = Batch::start(1).await;
    batch.complete("a.mp4", VIDEO).await;
    let url = batch.url("").await;
    let mut stalled = Vec::new();
    for _ in 0..8 {
        let mut body = batch.open().await;
        body.next().await.unwrap().unwrap();
        stalled.push(body);
    }
    assert_has(&batch.world.get(&url).await, 429, "The limit is 8");
    assert_has(&batch.world.get(&batch.path).await, 200, "completed");
    drop(stalled.pop());
    assert_eq!(batch.archive("").await.names(), ["a.mp4"]);
}

#[tokio::test]
#[ignore = "slow: `make test-long` runs it"]
async fn the_largest_batch_has_a_file_for_every_row() {
    let mut batch = Batch::start(10_000).await;
    let job = batch.complete("a.mp4", VIDEO).await;
    // A retry in which every row inherits that render.
    let state = batch.world.coordinator.state();
    let first = state.library.batches.values().next().unwrap();
    let retry = NewBatch {
        id: BatchId(7),
        inherited: (0..10_000).map(|row| (row, job)).collect(),
        ..NewBatch::clone(&first.new)
    };
    batch.path = format!("/v1/batches/{}", retry.id);
    batch.world.coordinator.apply(Command::CreateBatch(retry));
    assert_eq!(batch.archive("").await.names()[9_999], "a-10000.mp4");
}

#[tokio::test]
#[ignore = "writes 4 GiB: `make test-long` runs it"]
async fn sizes_and_offsets_exceed_32_bits() {
    let batch = Batch::start(2).await;
    // Zeroed pages take no memory until they are written.
    let large = vec![0_u8; (4 << 30) + 1].leak();
    batch.complete("large.mov", large).await;
    batch.complete("after.mp4", VIDEO).await;
    let mut file = tempfile::NamedTempFile::new().unwrap();
    let mut body = batch.open().await;
    while let Some(chunk) = body.next().await {
        let chunk = chunk.unwrap();
        assert!(chunk.len() < 2 << 20, "{} bytes were buffered", chunk.len());
        file.write_all(&chunk).unwrap();
    }
    let archive = Archive::open(file.path()).unwrap();
    assert_eq!(archive.names(), ["large.mov", "after.mp4"]);
}
