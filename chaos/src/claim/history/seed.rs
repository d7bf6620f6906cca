//! The data of a real server, with one resource of each kind. The generator adds its history.

use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Context as _, Result, bail};
use serde_json::json;

use crate::claim::{Bench, RENDER_LIMIT};
use crate::client::{Client, Keys, Sent};
use crate::cluster::Cluster;
use crate::compositions::plain;
use crate::provider::{self, Provider};
use crate::receiver::Receiver;

pub(super) struct Seed {
    pub(super) data_dir: PathBuf,
    /// When its first render was submitted. The generated history ends there.
    pub(super) created: Instant,
    pub(super) admin: Client,
    workspaces: Vec<(&'static str, Client)>,
    /// The resources of `films`, by their placeholders in paths.
    pub(super) ids: Vec<(&'static str, String)>,
    /// Later servers may repeat a delivery.
    _receiver: Receiver,
}

impl Seed {
    pub(super) async fn create(bench: &Bench) -> Result<Self> {
        let data_dir = bench.file("seed");
        std::fs::create_dir(&data_dir)?;
        let provider = Provider::start().await?;
        let receiver = Receiver::start().await?;
        let origin = bench.origin().await?;
        let options = provider
            .configure(bench.node().slots(1), &[])
            .data_in(data_dir.clone())
            .with(
                "STORAGE__URL",
                &format!("file://{}/objects", data_dir.display()),
            )
            .with("SPEECH__MODEL", &"off")
            .with("RENDER__FRAME_DIGESTS", &true);
        let options = Cluster::new(1, &options).await?.servers();
        let mut node = options[0].start().await?;
        let keys = Keys::new(&node.api()?).await?;
        let films = keys.client("films").await?;

        let endpoint = json!({"url": receiver.url, "events": ["render.completed"]});
        let webhook = films.make("/v1/webhooks", &endpoint).await?;
        let mut template = plain("{{n}}");
        template["variables"] = json!({"n": {"type": "number", "default": 0}});
        let project = |name: &str| json!({"name": name, "render_request": template});
        let current = films.make("/v1/projects", &project("current")).await?;
        let retired = films.make("/v1/projects", &project("retired")).await?;
        let unused = films.make("/v1/projects", &project("unused")).await?;

        let created = Instant::now();
        let render = films
            .complete("/v1/renders", &template, RENDER_LIMIT)
            .await?;
        let rows = json!({"project_id": current, "rows": [{"n": 1}]});
        let batch = films.complete("/v1/batches", &rows, RENDER_LIMIT).await?;
        let speech = json!({"text": "Hello.", "provider": provider::NAME});
        let task = films
            .complete("/v1/tasks/speak", &speech, RENDER_LIMIT)
            .await?;

        let audio = std::fs::read(bench.repository_file("tests/media/speech.opus")?)?;
        std::fs::write(bench.file("speech.opus"), &audio)?;
        let url = origin.url("speech.opus");
        let import = films.make("/v1/imports", &json!({"url": url})).await?;
        let probe = films.make("/v1/probe", &json!({"source_url": url})).await?;
        let upload = match films.upload("audio/ogg", audio).await? {
            Sent::Arrived(upload) => upload["id"].as_str().context("no upload ID")?.to_owned(),
            Sent::Refused(response) => bail!("the upload was rejected: {}", response.body),
        };
        for (collection, id) in [
            ("imports", &import),
            ("probe", &probe),
            ("uploads", &upload),
        ] {
            films
                .ready(&format!("/v1/{collection}/{id}"), RENDER_LIMIT)
                .await?;
        }

        let mut workspaces = vec![("films", films)];
        for name in ["shop", "dormant", "new"] {
            workspaces.push((name, keys.client(name).await?));
        }
        // The generator grants tasks to this node, so it must not drain.
        node.kill().await?;
        Ok(Self {
            data_dir,
            created,
            admin: keys.admin().clone(),
            workspaces,
            ids: vec![
                ("{webhook}", webhook),
                ("{current}", current),
                ("{retired}", retired),
                ("{unused}", unused),
                ("{render}", render.id()?),
                ("{batch}", batch.id()?),
                ("{task}", task.id()?),
                ("{import}", import),
                ("{probe}", probe),
                ("{upload}", upload),
            ],
            _receiver: receiver,
        })
    }

    pub(super) fn workspace(&self, name: &str) -> Result<&Client> {
        let found = self.workspaces.iter().find(|(own, _)| *own == name);
        found
            .map(|(_, client)| client)
            .with_context(|| format!("the seed has no workspace `{name}`"))
    }
}
