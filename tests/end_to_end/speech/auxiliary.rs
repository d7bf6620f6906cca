//! What holds for every kind of auxiliary task.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result, bail, ensure};
use chaos::claim::RENDER_LIMIT;
use chaos::client::{Client, Keys};
use chaos::node::Node;
use chaos::origin::Origin;
use chaos::provider::{NAME, Provider};
use chaos::s3::S3Server;
use framelane_worker::host::auxiliary_labels;
use serde_json::{Value, json};

use super::super::observe::wait_until;
use super::stand_ins::faceless_model;
use super::{ffmpeg, models};
use crate::support::server::{node, shared_turn};

const BUCKET: &str = "objects";

struct Case {
    /// A composition that needs such a task.
    composition: Value,
    /// Part of the keys of its results.
    results: &'static str,
}

fn case(label: &str, origin: &Origin) -> Result<Case> {
    let long = json!([{"type": "audio", "source_url": origin.url("long.wav")}]);
    let (results, elements) = match label {
        "transcribe" => (
            "/stage-0/",
            json!([
                {"type": "audio", "id": "a", "source_url": origin.url("short.wav")},
                {"type": "text", "transcript_source": "a", "language": "en"},
            ]),
        ),
        "speak" => (
            "/recordings/",
            json!([{"type": "audio", "speech": {"text": "Hello", "provider": NAME}}]),
        ),
        "faces" => (
            "/stage-0/",
            json!([{"type": "image", "source_url": origin.url("a.png"), "duration": 1, "focus": "face"}]),
        ),
        "audio_mix" => ("/stage-0/", long),
        "audio_encode" => ("/stage-1/", long),
        _ => bail!("add a case for `{label}` tasks"),
    };
    let composition = json!({"width": 32, "height": 64, "frame_rate": 1, "elements": elements});
    Ok(Case {
        composition,
        results,
    })
}

fn files(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    entries
        .map(|entry| entry.path())
        .flat_map(|path| {
            if path.is_dir() {
                files(&path)
            } else {
                vec![path]
            }
        })
        .collect()
}

/// The only render of a workspace.
struct Render {
    id: String,
    client: Client,
    cache: PathBuf,
    directory: PathBuf,
}

impl Render {
    async fn submit(keys: &Keys, bucket: &Path, workspace: &str, case: &Case) -> Result<Self> {
        let workspace = workspace.replace('_', "-");
        let client = keys.client(&workspace).await?;
        let id = client.make("/v1/renders", &case.composition).await?;
        let cache = bucket
            .join(framelane::store::keys::SEGMENTS)
            .join(workspace);
        Ok(Self {
            directory: bucket.join("jobs").join(&id),
            cache,
            id,
            client,
        })
    }

    async fn digest(&self) -> Result<Value> {
        let render = self.client.ended(&self.id, RENDER_LIMIT).await?;
        ensure!(render["status"] == "completed", "{render}");
        Ok(render["output"]["sha256"].clone())
    }

    /// The files of its tasks, except the request, the output and the warnings.
    fn working_files(&self) -> Vec<PathBuf> {
        let is_working = |file: &PathBuf| {
            let name = file
                .strip_prefix(&self.directory)
                .unwrap_or(file)
                .to_string_lossy();
            let is_kept = ["composition.json", "join/", "findings"]
                .iter()
                .any(|kept| name.starts_with(kept));
            !is_kept && file.metadata().is_ok_and(|about| about.len() > 0)
        };
        files(&self.directory)
            .into_iter()
            .filter(is_working)
            .collect()
    }

    async fn purge(&self, server: &Node) -> Result<()> {
        ensure!(
            !files(&self.cache).is_empty(),
            "nothing is cached in {:?}",
            self.cache
        );
        let path = format!("/v1/renders/{}/purge", self.id);
        let purged = self
            .client
            .at(server.api()?)
            .call("POST", &path, None)
            .await?;
        ensure!(purged.status == 200, "{}", purged.body);
        self.until_gone().await
    }

    async fn until_gone(&self) -> Result<()> {
        let left = || [files(&self.cache), self.working_files()].concat();
        let gone = wait_until("no object holds its data", async || Ok(left().is_empty()));
        gone.await.with_context(|| format!("{:?}", left()))
    }
}

#[tokio::test]
async fn every_kind_survives_a_bad_result_and_leaves_no_data() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    ffmpeg(bench, "-f lavfi -i testsrc -frames:v 1", "a.png").await?;
    ffmpeg(bench, "-i tests/media/speech.opus -t 2", "short.wav").await?;
    ffmpeg(bench, "-f lavfi -i sine=r=48000:d=1,apad -t 64", "long.wav").await?;
    std::fs::write(
        bench.file(framelane_worker::OnnxModel::FACES),
        faceless_model(),
    )?;
    for model in std::fs::read_dir(models().await?)?.flatten() {
        std::os::unix::fs::symlink(model.path(), bench.scratch().join(model.file_name()))?;
    }
    let s3 = S3Server::start(&bench.file("s3"), &[BUCKET]).await?;
    let bucket = &bench.file("s3").join(BUCKET).join("framelane");
    let provider = Provider::start().await?;
    let mut server = provider
        .configure(node(), &[])
        .in_bucket(&s3, BUCKET)
        .segment_cache(1 << 30)
        .segment_frames(64)
        .with("SPEECH__DIRECTORY", &bench.scratch().display())
        .with("SPEECH__VOICE", &"off")
        .with("RENDER__PARALLEL_AUDIO", &true)
        .start()
        .await?;
    let keys = &Keys::new(&server.api()?).await?;

    let mut to_purge = Vec::new();
    let mut to_expire = Vec::new();
    for label in auxiliary_labels() {
        let case = &case(label, &origin)?;
        let submit = async |fault: &str| {
            Render::submit(keys, bucket, &format!("{label}-{fault}"), case).await
        };
        let until_read = async |fault: &str| {
            let read = tokio::time::timeout(RENDER_LIMIT, s3.hold_read(case.results));
            let render = submit(fault).await?;
            let read = tokio::select! {
                read = read => read??,
                ended = render.digest() => bail!("no result of {label} was read: {ended:?}"),
            };
            let path = format!("/admin/v1/jobs/{}", render.id);
            let job = keys.admin().call("GET", &path, None).await?.body;
            let own = chaos::api::list(&job["tasks"])
                .iter()
                .find(|task| task["kind"] == label);
            ensure!(
                own.is_some_and(|task| task["from_cache"] == false),
                "no hit crosses workspaces: {job}"
            );
            Ok((render, read))
        };
        let plain = submit("plain").await?;
        let expected = plain.digest().await?;
        to_expire.push(plain);

        let (render, read) = until_read("lost").await?;
        std::fs::remove_file(&read.file)?;
        drop(read);
        assert_eq!(render.digest().await?, expected, "{label}, lost");
        render.purge(&server).await?;

        let (render, read) = until_read("damaged").await?;
        let damaged = std::fs::read(&read.file)?.into_iter().map(|byte| byte ^ 1);
        std::fs::write(&read.file, Vec::from_iter(damaged))?;
        drop(read);
        assert_eq!(render.digest().await?, expected, "{label}, damaged");
        to_purge.push(render);

        let (render, _read) = until_read("cancelled").await?;
        let path = format!("/v1/renders/{}", render.id);
        let cancelled = render.client.call("DELETE", &path, None).await?;
        assert_eq!(cancelled.body["status"], "cancelled", "{label}");
        render.purge(&server).await?;
    }
    assert_eq!(
        provider.account().accepted.len(),
        4,
        "one call for each workspace"
    );

    server.stop(RENDER_LIMIT).await?;
    let long_ago = SystemTime::now() - Duration::from_hours(31 * 24);
    for render in &to_expire {
        let entries = files(&render.cache);
        assert!(!entries.is_empty(), "a purge spares other workspaces");
        let uses = files(&bucket.join("used").join(render.cache.strip_prefix(bucket)?));
        for file in entries.iter().chain(&uses) {
            std::fs::File::open(file)?.set_modified(long_ago)?;
        }
    }
    server.reconfigure(
        server
            .options()
            .clone()
            .with("RETENTION__ATTEMPT_FILES", &"1ms"),
    );
    server.start_again().await?;
    for render in &to_purge {
        wait_until("working files expire", async || {
            Ok(render.working_files().is_empty())
        })
        .await?;
        render.purge(&server).await?;
    }
    for render in &to_expire {
        render.until_gone().await?;
    }
    Ok(())
}
