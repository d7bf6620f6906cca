//! An expensive request, and the evidence that the server did its work.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use hyper::body::Bytes;
use reqwest::Method;
use serde_json::Value;

use crate::client::Client;

/// The hostile workspace may have to wait, but not for ever.
const TIMEOUT: Duration = Duration::from_secs(600);
const RETRY_PAUSE: Duration = Duration::from_millis(500);

#[derive(Debug, Clone)]
pub(super) struct Request {
    client: Client,
    path: String,
    /// The content type and body of a POST.
    content: Option<(&'static str, Bytes)>,
    status: u16,
    /// Text that the response has only if the input was processed.
    evidence: String,
}

impl Request {
    pub(super) fn get(client: &Client, path: &str, evidence: &str) -> Self {
        Self {
            client: client.clone(),
            path: path.to_owned(),
            content: None,
            status: 200,
            evidence: evidence.to_owned(),
        }
    }

    pub(super) fn post(client: &Client, path: &str, body: &impl ToString, evidence: &str) -> Self {
        Self {
            content: Some(("application/json", Bytes::from(body.to_string()))),
            ..Self::get(client, path, evidence)
        }
    }

    pub(super) fn content_type(mut self, content_type: &'static str) -> Self {
        self.content = self.content.map(|(_, body)| (content_type, body));
        self
    }

    pub(super) fn status(mut self, status: u16) -> Self {
        self.status = status;
        self
    }

    pub(super) fn name(&self) -> String {
        match &self.content {
            Some((_, body)) => format!("POST {} {:.70}", self.path, String::from_utf8_lossy(body)),
            None => format!("GET {}", self.path),
        }
    }

    /// Checks the response. If the request has queued something, cancels that and returns its path.
    pub(super) async fn send(&self) -> Result<Option<String>> {
        let response = self.response().await?;
        let status = response.status().as_u16();
        let text = response.text().await?;
        ensure!(
            status == self.status && text.contains(&self.evidence),
            "expected {} with `{}`, got {status}: {text:.500}",
            self.status,
            self.evidence
        );
        if status != 202 && self.path != "/mcp" {
            return Ok(None);
        }
        let path = queued_path(&text);
        if let Some(path) = &path {
            let cancelled = self
                .client
                .request(Method::DELETE, path)
                .timeout(TIMEOUT)
                .send()
                .await?;
            let status = cancelled.status().as_u16();
            // 409: it has already finished.
            ensure!(matches!(status, 200 | 409), "DELETE {path} got {status}");
        }
        Ok(path)
    }

    /// Retries while the server sheds load.
    async fn response(&self) -> Result<reqwest::Response> {
        let started = Instant::now();
        loop {
            let request = match &self.content {
                Some((content_type, body)) => self
                    .client
                    .request(Method::POST, &self.path)
                    .header("content-type", *content_type)
                    .body(body.clone()),
                None => self.client.request(Method::GET, &self.path),
            };
            let result = request.timeout(TIMEOUT).send().await;
            let is_shed = match &result {
                Ok(response) => matches!(response.status().as_u16(), 408 | 429 | 503),
                // A rejection can close the connection while the body is being sent.
                Err(error) => !error.is_connect(),
            };
            if !is_shed || started.elapsed() > TIMEOUT {
                return Ok(result?);
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }
}

/// The path of the render, batch or task in a response of the API or of an MCP tool.
fn queued_path(response: &str) -> Option<String> {
    let outer: Value = serde_json::from_str(response).ok()?;
    let tool_result = outer["result"]["content"][0]["text"].as_str();
    let object: Value = serde_json::from_str(tool_result.unwrap_or(response)).ok()?;
    let id = object["id"].as_str()?;
    let collection = match id.split_once('_')?.0 {
        "render" => "renders",
        "batch" => "batches",
        "task" => "tasks",
        _ => return None,
    };
    Some(format!("/v1/{collection}/{id}"))
}
