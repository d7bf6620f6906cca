//! The shipped configuration of nginx, under a sub-path and without TLS.

use std::fs;
use std::io::Write as _;
use std::os::unix::fs::FileExt as _;

use anyhow::{Context as _, Result, ensure};
use chaos::api::Api;
use chaos::node::{Node, NodeOptions, free_port};
use chaos::s3::S3Server;
use serde_json::{Value, json};
use tokio::process::{Child, Command};

use super::observe::{TIMEOUT, until_finished, wait_until};
use crate::support::server::{Turn, node, shared_turn};

struct Proxied {
    server: Node,
    api: Api,
    _nginx: Child,
}

impl Proxied {
    /// A server that needs no key, also through the proxy.
    async fn open(turn: &Turn, options: NodeOptions) -> Result<Self> {
        Self::start(turn, options.with("AUTH__REQUIRED", &false)).await
    }

    async fn start(turn: &Turn, options: NodeOptions) -> Result<Self> {
        let address = format!("127.0.0.1:{}", free_port().await?);
        let url = format!("http://{address}/video");
        let server = options.with("EDGE__PUBLIC_URL", &url).start().await?;
        let site = include_str!("../../config/proxy/nginx.conf")
            .replace(
                "127.0.0.1:8080",
                server.api()?.edge().trim_start_matches("http://"),
            )
            .replace("443 ssl http2", &address)
            .replace("ssl_certificate", "#")
            .replace("/var/log/nginx/", "")
            .replace("location = /", "location = /video/")
            .replace("location /", "location /video/");
        let mut file = fs::File::create(turn.bench.file("nginx.conf"))?;
        write!(
            file,
            "daemon off; master_process off; pid pid; events {{}} http {{ access_log off;"
        )?;
        for kind in ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"] {
            writeln!(file, "{kind}_temp_path {kind};")?;
        }
        write!(file, "{site} }}")?;
        let nginx = Command::new("/usr/sbin/nginx")
            .args(["-e", "stderr", "-c", "nginx.conf", "-p"])
            .arg(turn.bench.file("."))
            .kill_on_drop(true)
            .spawn()
            .context("failed to start nginx")?;
        let api = Api::new(&url, &url)?;
        wait_until("nginx listens", async || {
            Ok(api.get("/healthz").await.is_ok())
        })
        .await?;
        Ok(Self {
            server,
            api,
            _nginx: nginx,
        })
    }

    async fn create(&self, path: &str, body: Value) -> Result<Value> {
        let response = self
            .api
            .request("POST", path, &[], Some(body.to_string()))
            .await?;
        ensure!(response.body["id"].is_string(), "{}", response.body);
        Ok(response.body)
    }
}

#[tokio::test]
async fn a_server_without_keys_is_not_open_through_the_proxy() -> Result<()> {
    let turn = shared_turn().await?;
    let proxied = Proxied::start(&turn, node()).await?;
    assert_eq!(proxied.server.api()?.get("/v1/renders").await?.status, 200);
    assert_eq!(proxied.api.get("/v1/renders").await?.status, 401);
    Ok(())
}

#[tokio::test]
async fn clients_get_the_rejections_of_uploads_and_of_private_routes() -> Result<()> {
    let turn = shared_turn().await?;
    let proxied = Proxied::open(&turn, node()).await?;
    let upload = proxied
        .create("/v1/uploads", json!({"content_type": "video/mp4"}))
        .await?;
    let url = upload["upload_url"].as_str().context("no URL")?;
    // After an early response, nginx closes the connection without announcing it.
    let client = reqwest::Client::builder()
        .pool_max_idle_per_host(0)
        .build()?;
    for _ in 0..50 {
        let request = client
            .put(url)
            .header("content-type", "image/png")
            .body(vec![0; 3 << 20]);
        assert_eq!(request.send().await?.status(), 415);
    }
    for (path, status) in [("/admin/v1/keys", 401), ("/metrics", 404)] {
        assert_eq!(proxied.server.api()?.get(path).await?.status, 200);
        assert_eq!(proxied.api.get(path).await?.status, status, "{path}");
    }
    Ok(())
}

#[tokio::test]
async fn a_broken_archive_fails_to_download() -> Result<()> {
    let turn = shared_turn().await?;
    let proxied = Proxied::open(&turn, node()).await?;
    let upload = proxied
        .create("/v1/uploads", json!({"content_type": "audio/mpeg"}))
        .await?;
    let url = upload["upload_url"].as_str().context("no URL")?;
    proxied
        .api
        .put(
            url,
            "audio/mpeg",
            fs::read("docs/examples/media/voice-over.mp3")?,
        )
        .await?;
    let request = json!({"output_format": "wav", "elements": [{"type": "audio", "source_url": upload["source_url"]}]});
    let batch = proxied
        .create(
            "/v1/batches",
            json!({"render_request": request, "rows": [{}]}),
        )
        .await?;
    let path = format!("/v1/batches/{}", batch["id"].as_str().context("no ID")?);
    until_finished(&proxied.api, &path).await?;
    let url = format!("{}{path}/download", proxied.api.edge());
    assert!(reqwest::get(&url).await?.bytes().await?.len() > 1_000_000);

    for output in super::docs::files(&proxied.server.data_dir().join("objects"), "wav")? {
        fs::File::options()
            .write(true)
            .open(output)?
            .write_all_at(b"damage", 1_000_000)?;
    }
    let response = reqwest::get(&url).await?.error_for_status()?;
    assert!(response.bytes().await.is_err());
    Ok(())
}

#[tokio::test]
async fn a_long_redirect_to_the_bucket_passes() -> Result<()> {
    let turn = shared_turn().await?;
    let bucket = S3Server::start(&turn.bench.file("s3"), &["films"]).await?;
    let options = node()
        .in_bucket(&bucket, "films")
        .variable("AWS_SESSION_TOKEN", &"a+/".repeat(700));
    let proxied = Proxied::open(&turn, options).await?;
    let text = json!({"type": "text", "text": "A", "duration": 1});
    let request = json!({"output_format": "png", "elements": [text]});
    let id = proxied.api.submit(&request).await?;
    proxied.api.completed(&id, TIMEOUT).await?;
    let client = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none());
    let url = format!("{}/v1/renders/{id}/download", proxied.api.edge());
    let response = client.build()?.get(url).send().await?;
    assert!(response.status().is_redirection(), "{response:?}");
    assert!(response.headers()["location"].len() > 4096);
    Ok(())
}
