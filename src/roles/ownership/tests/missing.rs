//! A store whose mount is missing.

use cluster::command::Command;
use cluster::model::{JobId, Submission};

use super::*;

/// Stores a request past the fence, and commits its render.
async fn submit(server: &Server, job: JobId) {
    let request = server
        .ownership
        .0
        .store
        .put(keys::composition(job), "{}".into());
    let submission = Submission {
        job,
        workspace: "w".into(),
        priority: 0,
        request: request.await.unwrap(),
        idempotency: None,
    };
    server
        .coordinator
        .propose(Command::SubmitJob(submission))
        .await
        .unwrap();
}

#[tokio::test]
async fn a_missing_store_is_an_outage_until_it_returns() {
    let directory = tempfile::tempdir().unwrap();
    let objects = directory.path().join("objects");
    let unmounted = directory.path().join("unmounted");
    let server = Server::open(&directory, "data").await;
    server.claim().await.unwrap();
    submit(&server, JobId(1)).await;
    server.round().await;
    let render_node = Ownership::new(store(&directory), server.id(), &server.settings, None);

    std::fs::rename(&objects, &unmounted).unwrap();
    presence::ensure_directory(&server.settings, &server.coordinator.state()).unwrap_err();
    std::fs::create_dir(&objects).unwrap();
    presence::ensure_directory(&server.settings, &server.coordinator.state()).unwrap_err();
    let mount_point = store(&directory);
    let error = server.claim().await.unwrap_err().to_string();
    assert!(error.contains("If the store is really lost"), "{error}");
    // A file that was on its way does not make the mount point the store.
    tokio::time::sleep(Duration::from_millis(5)).await;
    submit(&server, JobId(2)).await;
    server.round().await;
    let request = keys::composition(JobId(1));
    for fenced in [server.ownership.fenced(), render_node.fenced()] {
        assert!(fenced.get(&request).await.unwrap_err().is_outage());
        assert!(
            fenced
                .put(key("jobs/new"), "".into())
                .await
                .unwrap_err()
                .is_outage()
        );
        assert!(fenced.delete(&request).await.unwrap_err().is_outage());
    }
    assert_eq!(mount_point.list(keys::MARKERS).await.unwrap(), []);

    std::fs::remove_dir_all(&objects).unwrap();
    std::fs::rename(&unmounted, &objects).unwrap();
    server.round().await;
    for fenced in [server.ownership.fenced(), render_node.fenced()] {
        assert_eq!(fenced.get(&request).await.unwrap(), "{}");
        assert!(!fenced.get(&key("jobs/new")).await.unwrap_err().is_outage());
    }
    server.shutdown().await;
}

#[tokio::test]
async fn a_store_without_markers_is_accepted_with_one_file_or_an_empty_state() {
    for jobs in [0, 20] {
        let directory = tempfile::tempdir().unwrap();
        let server = Server::open(&directory, "data").await;
        let store = store(&directory);
        for job in 0..jobs {
            store.delete_prefix(keys::JOBS).await.unwrap();
            submit(&server, JobId(job)).await;
        }
        server.claim().await.unwrap();
        assert!(
            store
                .head(&keys::cluster(server.id()))
                .await
                .unwrap()
                .is_some()
        );
        server.shutdown().await;
    }
}

#[tokio::test]
async fn heartbeats_vouch_for_a_store_whose_other_files_have_expired() {
    // A single beat may have been written to an empty mount point.
    for (beats, is_accepted) in [(1, false), (2, true), (20, true)] {
        let directory = tempfile::tempdir().unwrap();
        let store = store(&directory);
        let server = Server::open(&directory, "data").await;
        server.claim().await.unwrap();
        submit(&server, JobId(1)).await;
        for _ in 0..beats {
            server.round().await;
        }
        let marker = keys::cluster(server.id());
        store.delete_prefix(keys::JOBS).await.unwrap();
        store.delete(&marker).await.unwrap();
        server.round().await;
        let fenced = server.ownership.fenced();
        let written = fenced.put(key("jobs/new"), "".into()).await;
        assert_eq!(written.is_ok(), is_accepted, "{beats}");
        assert_eq!(store.head(&marker).await.unwrap().is_some(), is_accepted);
        server.shutdown().await;

        store.delete(&marker).await.unwrap();
        let restarted = Server::open(&directory, "data").await;
        assert_eq!(restarted.claim().await.is_ok(), is_accepted, "{beats}");
        restarted.shutdown().await;
    }
}
