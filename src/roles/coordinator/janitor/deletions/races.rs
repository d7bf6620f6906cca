//! One workspace's cleanup against another's upload of the same bytes, in every order.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use actors::ports::{Assignment, TaskHost as _, Transferred};
use chaos::s3::S3Server;
use cluster::command::Granted;
use cluster::model::{
    AssetId, AssetStatus, Epoch, Generation, Incarnation, Ingested, RunNumber, TaskKind,
    TaskOutput, TaskRef,
};

use super::super::tests::{apply, done, new_asset, object, world};
use super::tests::janitor_of;
use super::*;
use crate::plan::CutSettings;
use crate::store::s3::{Credentials, S3Limits, S3Options, S3Store};
use crate::store::{LocalStore, ObjectStore, digest};
use crate::worker::scratch::Scratch;
use crate::worker::{Host, HostSettings};

const BYTES: &[u8] = include_bytes!("../../../../worker/golden/picture.jpg");

async fn arrive(state: &mut State, store: &dyn ObjectStore, asset: AssetId, workspace: &str) {
    let key = keys::upload_raw(asset);
    let size = store.put(key.clone(), BYTES.into()).await.unwrap().size;
    apply(state, Command::CreateAsset(new_asset(asset, workspace)));
    apply(
        state,
        Command::AssetArrived {
            asset,
            arrival: Arrival::Whole { key, size },
        },
    );
}

/// Has a node store the upload's file.
async fn ingest(host: &Host, state: &State, asset: AssetId) -> ObjectRef {
    let task = TaskRef {
        job: state.assets[&asset].job.unwrap(),
        kind: TaskKind::Ingest,
    };
    let assignment = Assignment {
        granted: Granted {
            task,
            epoch: Epoch(1),
            run: RunNumber(1),
            attempt: 1,
            generation: Generation(0),
            frames: None,
        },
        workspace: String::new(),
        request: object(0),
        plan: None,
        findings: None,
        inputs: Vec::new(),
        has_audio: false,
        no_cache: false,
        assets: Vec::new(),
        fetched: None,
        ingest: Some((*state.assets[&asset]).clone()),
        deliver: None,
        extension: Default::default(),
    };
    let Ok(Transferred::ToProbe(taken)) = host.transfer(assignment, Arc::default()).await else {
        panic!("the ingest failed");
    };
    let mut taken: serde_json::Value = serde_json::from_slice(&taken).unwrap();
    serde_json::from_value(taken["object"].take()).unwrap()
}

fn commit(state: &mut State, asset: AssetId, object: ObjectRef) {
    let ingested = Ingested {
        object,
        content_type: "image/jpeg".into(),
        filename: None,
        probe: "{}".into(),
    };
    let job = state.assets[&asset].job.unwrap();
    done(state, job, TaskKind::Ingest, TaskOutput::Ingested(ingested));
    assert_eq!(state.assets[&asset].status, AssetStatus::Ready);
}

/// B stores its file (step 0) and becomes ready (step 1). The leader reads the state before step `check`, and deletes by
/// it before step `delete`: A's purged upload, and all that the download cache holds.
async fn race(store: &Arc<dyn ObjectStore>, dir: &Path, check: usize, delete: usize) {
    let [a, b] = [1, 2].map(|ulid| AssetId {
        kind: AssetKind::Upload,
        ulid,
    });
    let mut state = world();
    let settings = HostSettings {
        limits: crate::composition::Limits::default(),
        cuts: CutSettings {
            segment_frames: 0,
            segment_pixels: 1,
            encoder_threads: 0,
            parallel_audio: false,
        },
        source_bytes: u64::MAX,
    };
    let (fetcher, scratch) = (
        janitor_of(world(), store.clone(), dir).fetcher,
        Scratch::open(dir, Incarnation(1), 1).unwrap(),
    );
    let host = Host::new(
        store.clone(),
        fetcher,
        scratch,
        settings,
        BTreeMap::new(),
        Arc::default(),
    );
    store
        .put(keys::source(digest(BYTES)), BYTES.into())
        .await
        .unwrap();
    arrive(&mut state, &**store, a, "a").await;
    let of_a = ingest(&host, &state, a).await;
    commit(&mut state, a, of_a.clone());
    apply(
        &mut state,
        Command::DeleteAsset {
            asset: a,
            workspace: "a".into(),
        },
    );
    arrive(&mut state, &**store, b, "b").await;
    let (mut checked, mut of_b) = (None, None);
    for step in 0..3 {
        if step == check {
            checked = Some(Sources {
                most: 0,
                ..janitor_of(state.clone(), store.clone(), dir)
            });
        }
        if step == delete {
            // Longer than a tick of the file system's clock.
            tokio::time::sleep(Duration::from_millis(20)).await;
            checked.as_mut().unwrap().trim().await.unwrap();
        }
        match step {
            0 => of_b = Some(ingest(&host, &state, b).await),
            1 => commit(&mut state, b, of_b.clone().unwrap()),
            _ => {}
        }
    }
    assert_eq!(
        store.get(&of_b.unwrap().key).await.unwrap(),
        BYTES,
        "{check} {delete}"
    );
    assert_eq!(
        store.head(&of_a.key).await.unwrap(),
        None,
        "{check} {delete}"
    );
    store.delete_prefix(keys::SOURCES).await.unwrap();
}

/// The bucket `objects` of `server`.
pub(super) fn store_in(server: &S3Server) -> S3Store {
    let s3 = S3Store::open(S3Options {
        bucket: "objects".into(),
        prefix: String::new(),
        endpoint: Some(server.endpoint.clone()),
        region: None,
        credentials: Credentials::Key {
            id: server.access_key.clone(),
            secret: server.secret_key.clone(),
        },
        limits: S3Limits::default(),
    });
    s3.unwrap()
}

#[tokio::test]
async fn a_ready_upload_keeps_its_bytes_whenever_another_is_cleaned_up() {
    let dir = tempfile::tempdir().unwrap();
    let server = S3Server::start(&dir.path().join("s3"), &["objects"])
        .await
        .unwrap();
    let disk = LocalStore::open(dir.path().join("objects")).unwrap();
    for store in [
        Arc::new(disk) as Arc<dyn ObjectStore>,
        Arc::new(store_in(&server)),
    ] {
        for delete in 0..3 {
            for check in 0..=delete {
                race(&store, dir.path(), check, delete).await;
            }
        }
    }
}
