//! Clients of single workspaces, each with a key of its own, and the making of those keys.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::api::{Answer, Api, is_terminal};

/// Longest until a key is made. A cluster may have no leader at first.
const KEY_LIMIT: Duration = Duration::from_secs(60);
/// Before a request is repeated that was answered with 503.
const PAUSE: Duration = Duration::from_millis(100);

/// Makes keys. From the first one on, the server refuses requests without a key.
#[derive(Debug)]
pub struct Keys {
    api: Api,
    admin: Client,
}

impl Keys {
    /// Makes an admin key on a server that is still open.
    ///
    /// # Errors
    /// When it is refused.
    pub async fn new(api: &Api) -> Result<Self> {
        let open = Client {
            api: api.clone(),
            key: String::new(),
        };
        let key = made_key(&open, &json!({"admin": true})).await?;
        Ok(Self::with(api, key))
    }

    /// Makes keys with an admin key that is there.
    pub fn with(api: &Api, key: String) -> Self {
        Self {
            api: api.clone(),
            admin: Client {
                api: api.clone(),
                key,
            },
        }
    }

    /// The client that makes them, which may use `/admin`.
    pub fn admin(&self) -> &Client {
        &self.admin
    }

    /// A client of `workspace`, with a fresh key.
    ///
    /// # Errors
    /// When none is made.
    pub async fn client(&self, workspace: &str) -> Result<Client> {
        let key = made_key(&self.admin, &json!({"workspace": workspace})).await?;
        Ok(Client {
            api: self.api.clone(),
            key,
        })
    }
}

async fn made_key(maker: &Client, wanted: &Value) -> Result<String> {
    let begun = Instant::now();
    loop {
        let answer = maker.call("POST", "/admin/v1/keys", Some(wanted)).await?;
        if let Some(key) = answer.body["key"].as_str() {
            return Ok(key.to_owned());
        }
        // A key that was made although the answer is 503 does no harm.
        let is_to_repeat = answer.status == 503 && begun.elapsed() < KEY_LIMIT;
        ensure!(is_to_repeat, "a key was refused: {}", answer.body);
        tokio::time::sleep(PAUSE).await;
    }
}

/// A client of one workspace.
#[derive(Debug, Clone)]
pub struct Client {
    api: Api,
    key: String,
}

impl Client {
    /// A client without a key, for a server that has none.
    pub fn open(api: Api) -> Self {
        Self {
            api,
            key: String::new(),
        }
    }

    /// The same workspace at another address of the server.
    #[must_use]
    pub fn at(&self, api: Api) -> Self {
        Self {
            api,
            key: self.key.clone(),
        }
    }

    /// A client of the same server with another key.
    pub(crate) fn with_key(&self, key: &str) -> Self {
        Self {
            api: self.api.clone(),
            key: key.to_owned(),
        }
    }

    /// Where its server is.
    pub fn api(&self) -> &Api {
        &self.api
    }

    /// Its key; empty without one.
    pub fn key(&self) -> &str {
        &self.key
    }

    /// Any request.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn call(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Answer> {
        self.send(method, path, body.map(Value::to_string)).await
    }

    /// Any request, its body as it stands.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn send(&self, method: &str, path: &str, body: Option<String>) -> Result<Answer> {
        self.send_with(&[], method, path, body).await
    }

    /// Submits a composition under an idempotency key, its body as it stands.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn submit_under(&self, key: &str, body: &str) -> Result<Answer> {
        let headers = [("idempotency-key", key)];
        let body = Some(body.to_owned());
        self.send_with(&headers, "POST", "/v1/renders", body).await
    }

    pub(crate) async fn send_with(
        &self,
        headers: &[(&'static str, &str)],
        method: &str,
        path: &str,
        body: Option<String>,
    ) -> Result<Answer> {
        let bearer = format!("Bearer {}", self.key);
        let mut headers = headers.to_vec();
        if !self.key.is_empty() {
            headers.push(("authorization", &bearer));
        }
        self.api.request(method, path, &headers, body).await
    }

    /// A request with its key, for another content type or timeout.
    pub(crate) fn request(&self, method: reqwest::Method, path: &str) -> reqwest::RequestBuilder {
        self.api.builder(method, path).bearer_auth(&self.key)
    }

    /// Creates a render, batch or task, and waits until it has completed.
    pub(crate) async fn complete(
        &self,
        path: &str,
        body: &Value,
        limit: Duration,
    ) -> Result<Answer> {
        let deadline = Instant::now() + limit;
        let id = self.make(path, body).await?;
        let collection = if id.starts_with("task_") {
            "/v1/tasks"
        } else {
            path
        };
        let path = format!("{collection}/{id}?wait=50");
        loop {
            let response = self.call("GET", &path, None).await?;
            if response.body["status"] == "completed" {
                return Ok(response);
            }
            let is_pending = matches!(response.status, 200 | 503) && !is_terminal(&response.body);
            ensure!(
                is_pending && Instant::now() < deadline,
                "{id} did not complete: {}",
                response.body
            );
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Makes what `body` asks for at `path`; gives its id.
    ///
    /// # Errors
    /// When it is refused.
    pub async fn make(&self, path: &str, body: &Value) -> Result<String> {
        let answer = self.call("POST", path, Some(body)).await?;
        ensure!(
            answer.status < 300,
            "{path} was answered {}: {}",
            answer.status,
            answer.body
        );
        answer.id()
    }

    /// Everything of a list, page by page.
    ///
    /// # Errors
    /// When it is refused.
    pub async fn list(&self, path: &str) -> Result<Vec<Value>> {
        let (mut all, mut cursor) = (Vec::new(), String::new());
        loop {
            let path = format!("{path}?limit=100{cursor}");
            let page = self.call("GET", &path, None).await?;
            ensure!(page.status == 200, "{}", page.body);
            let items = page.body["data"].as_array().context("no list")?;
            all.extend(items.iter().cloned());
            let Some(next) = page.body["next_cursor"].as_str() else {
                return Ok(all);
            };
            cursor = format!("&cursor={next}");
        }
    }

    /// The render once it is terminal.
    ///
    /// # Errors
    /// When that takes longer than `limit`.
    pub async fn ended(&self, id: &str, limit: Duration) -> Result<Value> {
        let deadline = Instant::now() + limit;
        loop {
            let left = deadline.saturating_duration_since(Instant::now()).as_secs();
            let path = format!("/v1/renders/{id}?wait={}", left.clamp(1, 50));
            let answer = self.call("GET", &path, None).await?;
            let (status, render) = (answer.status, answer.body);
            ensure!(status == 200 || status == 503, "{id}: {render}");
            if is_terminal(&render) {
                return Ok(render);
            }
            ensure!(Instant::now() < deadline, "{id} does not end: {render}");
            // A 503 comes at once, unlike the answer to a long poll.
            if status == 503 {
                tokio::time::sleep(PAUSE).await;
            }
        }
    }

    /// Has a render made; gives the time from the submit until it was known to be completed.
    ///
    /// # Errors
    /// When it does not complete within `limit`.
    pub async fn rendered(&self, composition: &Value, limit: Duration) -> Result<Duration> {
        let begun = Instant::now();
        let id = self.make("/v1/renders", composition).await?;
        let render = self.ended(&id, limit).await?;
        ensure!(render["status"] == "completed", "{render}");
        Ok(begun.elapsed())
    }

    /// An upload link that nothing is put to; gives the `source_url`.
    ///
    /// # Errors
    /// When it is refused.
    pub async fn pending_source(&self) -> Result<String> {
        let wanted = json!({"content_type": "image/png", "filename": "later.png"});
        let upload = self.call("POST", "/v1/uploads", Some(&wanted)).await?.body;
        let source = upload["source_url"].as_str().map(str::to_owned);
        source.with_context(|| format!("no source_url in {upload}"))
    }

    /// Uploads a file whole; gives the upload, or the refusal of any of the two requests.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn upload(&self, content_type: &str, bytes: Vec<u8>) -> Result<Sent> {
        let wanted = json!({"content_type": content_type, "filename": "file"});
        let created = self.call("POST", "/v1/uploads", Some(&wanted)).await?;
        if created.status != 201 {
            return Ok(Sent::Refused(created));
        }
        let url = created.body["upload_url"].as_str().context("no link")?;
        let put = self.api.put(url, content_type, bytes).await?;
        Ok(if put.status < 300 {
            Sent::Arrived(created.body)
        } else {
            Sent::Refused(put)
        })
    }

    /// The upload or import at `path` once it is ready. Answers of 503 are repeated.
    ///
    /// # Errors
    /// When it fails, or `limit` passes.
    pub async fn ready(&self, path: &str, limit: Duration) -> Result<Value> {
        let deadline = Instant::now() + limit;
        loop {
            let answer = self.call("GET", path, None).await?;
            let (status, seen) = (answer.status, answer.body);
            let is_under_way = match seen["status"].as_str() {
                Some("ready") => return Ok(seen),
                Some("pending" | "processing") => true,
                _ => status == 503,
            };
            let is_to_repeat = is_under_way && Instant::now() < deadline;
            ensure!(is_to_repeat, "{path} came to {seen}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}

/// What became of an upload.
#[derive(Debug)]
pub enum Sent {
    /// It arrived; the upload as it was created.
    Arrived(Value),
    /// It was refused with this.
    Refused(Answer),
}
