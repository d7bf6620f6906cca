//! A running server's admin API, for commands of operators.

use std::time::Duration;

use anyhow::{Context, bail, ensure};
use bytes::Bytes;
use clap::Args;
use reqwest::header::CONTENT_TYPE;
use reqwest::{Method, Response};
use serde_json::Value;

use super::ConfigFlags;
use crate::settings::is_workspace_name;

/// How long a server may take to answer.
const TIMEOUT: Duration = Duration::from_secs(100);
/// Adding a coordinator takes longer with a larger state. The server has its own timeout, which this must exceed.
const JOIN_TIMEOUT: Duration = Duration::from_secs(3600);
/// A server that takes longer to answer a read is frozen.
const READ_TIMEOUT: Duration = Duration::from_secs(15);

/// Which server to ask, and with which key.
#[derive(Debug, Args)]
pub(super) struct ServerChoice {
    /// Base URL of the server. Default: the address in `admin.listen`, else `edge.listen`.
    #[arg(long)]
    pub(super) server: Option<String>,
    /// Admin key for the server.
    #[arg(long, env = "FRAMELANE_ADMIN_KEY", hide_env_values = true)]
    pub(super) admin_key: Option<String>,
    #[command(flatten)]
    pub(super) config: ConfigFlags,
}

/// A server to ask, and how to print its answer.
#[derive(Debug, Args)]
pub(super) struct AdminCall {
    #[command(flatten)]
    server: ServerChoice,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

impl AdminCall {
    /// Sends the server a request below `/admin/v1`, and has `print` show the answer, unless it is to be
    /// printed as it is.
    ///
    /// # Errors
    /// When the server does not answer, or refuses.
    pub(super) fn ask(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
        print: impl FnOnce(&Value),
    ) -> anyhow::Result<Value> {
        let answer = self.fetch(method, path, body)?;
        if self.json {
            outln!("{answer}");
        } else {
            print(&answer);
        }
        Ok(answer)
    }

    /// The response to a request below `/admin/v1`, which is not printed.
    pub(super) fn fetch(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> anyhow::Result<Value> {
        let path = format!("/admin/v1{path}");
        runtime()?.block_on(self.server.api()?.ask(method, &path, body))
    }

    /// The CSV file at a path below `/admin/v1`.
    pub(super) fn get_csv(&self, path: &str) -> anyhow::Result<Bytes> {
        let api = self.server.api()?;
        runtime()?.block_on(api.get_csv(&format!("/admin/v1{path}")))
    }
}

pub(super) fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("failed to start the async runtime")
}

pub(super) fn workspace_name(text: &str) -> Result<String, &'static str> {
    if is_workspace_name(text) {
        Ok(text.to_owned())
    } else {
        Err(
            "a workspace name must be 1 to 63 characters from a-z, 0-9, _ and -, starting with a letter or digit",
        )
    }
}

impl ServerChoice {
    /// The server that was chosen.
    pub(super) fn api(&self) -> anyhow::Result<AdminApi> {
        let base = match &self.server {
            Some(base) => base.trim_end_matches('/').to_owned(),
            None => {
                let settings = self.config.load()?;
                let mut address = settings.admin.address().unwrap_or(settings.edge.listen);
                if address.port() == 0 {
                    bail!("the configured port is 0: pass the server's URL with --server");
                }
                if address.ip().is_unspecified() {
                    address.set_ip([127, 0, 0, 1].into());
                }
                format!("http://{address}")
            }
        };
        let admin_key = self.admin_key.clone();
        Ok(AdminApi { base, admin_key })
    }
}

/// A JSON string on one line; `-` if it is missing.
pub(super) fn printable(value: &Value) -> String {
    super::terminal::one_line(value.as_str().unwrap_or("-"))
}

/// A client of the admin API.
pub(super) struct AdminApi {
    base: String,
    admin_key: Option<String>,
}

impl AdminApi {
    /// The answer's body, or an error with the server's reason.
    pub(super) async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> anyhow::Result<Value> {
        let response = self.send(method, path, body).await?;
        self.json(response).await
    }

    async fn get_csv(&self, path: &str) -> anyhow::Result<Bytes> {
        let response = self.send(Method::GET, path, None).await?;
        let content_type = response.headers().get(CONTENT_TYPE);
        let is_csv = content_type.is_some_and(|value| value.as_bytes().starts_with(b"text/csv"));
        ensure!(is_csv, "{} did not respond with CSV", self.base);
        Ok(response.bytes().await?)
    }

    async fn json(&self, response: Response) -> anyhow::Result<Value> {
        let status = response.status();
        serde_json::from_slice(&response.bytes().await?)
            .with_context(|| format!("{} responded with {status} and no JSON", self.base))
    }

    /// A 2xx response, or an error with the server's reason.
    async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> anyhow::Result<Response> {
        let timeout = if method == Method::GET {
            READ_TIMEOUT
        } else if path.starts_with("/admin/v1/raft/members?") {
            JOIN_TIMEOUT
        } else {
            TIMEOUT
        };
        let client = reqwest::Client::builder().timeout(timeout).build()?;
        let mut request = client.request(method, format!("{}{path}", self.base));
        if let Some(key) = &self.admin_key {
            request = request.bearer_auth(key);
        }
        if let Some(body) = body {
            request = request
                .header("content-type", "application/json")
                .body(body.to_string());
        }
        let answer = request
            .send()
            .await
            .with_context(|| format!("failed to connect to {}", self.base))?;
        let status = answer.status();
        if status.is_success() {
            return Ok(answer);
        }
        let message = super::api::ApiError(self.json(answer).await?);
        if status.as_u16() == 401 && self.admin_key.is_none() {
            bail!("set FRAMELANE_ADMIN_KEY to an admin key: {message}");
        }
        bail!("{status}: {message}")
    }
}
