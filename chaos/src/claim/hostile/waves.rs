//! Templates and rows that are within the limits but expensive, on every route that takes them.

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use super::request::Request;
use crate::claim::Scale;
use crate::client::Client;
use crate::provider;

/// The voice for which the provider responds with 500.
pub(super) const FAILING_VOICE: &str = "broken";
/// The warning about `(laughs)`, which shows that the markup was parsed.
const PARSED: &str = "words_omitted";
/// With 10,000 rows, the CSV has 14 MB.
const COLUMNS: usize = 60;
/// With 10,000 rows, the JSON has 16 MB.
const LIST_ITEMS: usize = 200;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wave {
    Templates,
    Rows,
    UncachedReads,
    /// Its batch is not cancelled, so it runs last.
    WaitingBatch,
}

impl Wave {
    pub(super) const ALL: [Self; 4] = [
        Self::Templates,
        Self::Rows,
        Self::UncachedReads,
        Self::WaitingBatch,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Templates => "repeated markup",
            Self::Rows => "large CSV and JSON",
            Self::UncachedReads => "uncached batches",
            Self::WaitingBatch => "a batch behind dry runs",
        }
    }
}

/// The hostile workspace's clients.
#[derive(Debug)]
pub(super) struct Tenant {
    pub(super) leader: Client,
    pub(super) followers: [Client; 2],
    pub(super) scale: Scale,
}

impl Tenant {
    /// Stores what a wave needs, and returns its requests.
    pub(super) async fn prepare(&self, wave: Wave) -> Result<Vec<Request>> {
        match wave {
            Wave::Templates => self.templates().await,
            Wave::Rows => self.rows().await,
            Wave::UncachedReads => self.uncached_reads().await,
            Wave::WaitingBatch => self.waiting_batch().await,
        }
    }

    async fn templates(&self) -> Result<Vec<Request>> {
        let template = self.repeated_speech(self.scale.pick(2, 200));
        let id = self.project(&template).await?;
        let project = format!("/v1/projects/{id}");
        let post = |path: &str, body: Value| Request::post(&self.leader, path, &body, PARSED);
        let tool = |name: &str, arguments: Value| post("/mcp", tool_call(name, &arguments));
        let rows = json!([{"n": 1}]);
        let ops = json!([{"op": "set_request_fields", "fields": {"frame_rate": 25}}]);
        let batch = post("/v1/batches", json!({"project_id": id, "rows": rows}));
        let batch = batch.status(202).send().await?.context("no batch")?;

        let mut requests = vec![post("/v1/preview", with_flag(&template, "dry_run")); 3];
        requests.extend([
            post("/v1/preview", with_flag(&template, "layout")),
            post("/v1/renders", template.clone()).status(202),
            post("/v1/tasks/speak", self.speech("")).status(202),
            post("/v1/projects", json!({"render_request": template})).status(201),
            post("/v1/projects", json!({"source_project_id": id})).status(201),
            Request::get(&self.leader, &project, PARSED),
            post(&format!("{project}/ops"), json!({"ops": ops})),
            post(&format!("{project}/preview"), json!({"dry_run": true})),
            post(&format!("{project}/renders"), json!({})).status(202),
            post(
                "/v1/batches",
                json!({"render_request": template, "rows": rows, "dry_run": true}),
            ),
            post(&format!("{batch}/retry"), json!({})).status(202),
            tool("create_project", json!({"render_request": template})),
            tool("get_project", json!({"project_id": id})),
            tool("edit_project", json!({"project_id": id, "ops": ops})),
            tool(
                "preview_project",
                json!({"project_id": id, "options": {"at": 0}}),
            ),
            tool("render_project", json!({"project_id": id})),
        ]);
        Ok(requests)
    }

    async fn rows(&self) -> Result<Vec<Request>> {
        let count = self.row_count();
        let valid = format!(r#""valid":true,"row_count":{count},"#);
        let mut requests = vec![self.csv("&dry_run=true", &valid).await?; 9];
        requests.push(
            self.csv("&dry_run=true&include_rows=true", &cell(count))
                .await?,
        );

        let variables = json!({"items": {"type": "list", "fields": {"a": {"type": "number"}}}});
        let id = self.project(&title(&variables, "{{items|length}}")).await?;
        let row = json!({"items": vec![json!({"a": 1}); LIST_ITEMS]});
        let lines = vec![row.to_string(); count];
        let batch = format!(r#"{{"project_id":"{id}","rows":[{}]}}"#, lines.join(","));
        let dry_run = format!("/v1/batches?project_id={id}&dry_run=true");
        // An MCP request has at most 2 MiB.
        let tool_rows = count / 10;
        let arguments = json!({"project_id": id, "rows": vec![&row; tool_rows]});
        let call = tool_call("render_project", &arguments);
        requests.extend([
            Request::post(&self.leader, "/v1/batches", &batch, &self.total()).status(202),
            Request::post(&self.leader, &dry_run, &lines.join("\n"), &valid)
                .content_type("application/x-ndjson"),
            Request::post(
                &self.leader,
                "/mcp",
                &call,
                &format!(r#"\"total\":{tool_rows},"#),
            ),
        ]);
        Ok(requests)
    }

    /// Only the leader has read the two batches, and each route gets its own pair of a follower and a batch.
    async fn uncached_reads(&self) -> Result<Vec<Request>> {
        let retry = |client: &Client, batch: &str| {
            Request::post(client, &format!("{batch}/retry"), &"{}", &self.total()).status(202)
        };
        let create = self.csv("", &self.total()).await?.status(202);
        let batch = create.send().await?.context("no batch")?;
        let copy = retry(&self.leader, &batch)
            .send()
            .await?
            .context("no batch")?;
        let download = format!("{batch}/download?redirect=false");
        let link = self.leader.call("GET", &download, None).await?.body;
        let archive = link["url"]
            .as_str()
            .and_then(|url| url.strip_prefix(self.leader.api().edge()));
        let archive = archive.with_context(|| format!("{download}: {link}"))?;

        let [first, second] = &self.followers;
        let last_cell = cell(self.row_count());
        let manifest =
            |query: &str| Request::get(first, &format!("{batch}/manifest?{query}"), &last_cell);
        Ok([
            vec![manifest("format=csv"); 27],
            vec![manifest("format=json"); 3],
            vec![Request::get(second, archive, &last_cell); 8],
            vec![Request::get(second, &format!("{copy}/rows?limit=100"), &cell(1)); 30],
            vec![retry(first, &copy); 3],
        ]
        .concat())
    }

    async fn waiting_batch(&self) -> Result<Vec<Request>> {
        let batch = numbered_batch(self.row_count());
        self.leader.make("/v1/batches", &batch).await?;
        let body = with_flag(&self.repeated_speech(self.scale.pick(1, 20)), "dry_run");
        // The padding also defeats any shortcut for small bodies.
        let body = format!("{body}{}", " ".repeat(32 << 10));
        Ok(vec![
            Request::post(
                &self.leader,
                "/v1/preview",
                &body,
                PARSED
            );
            30
        ])
    }

    fn row_count(&self) -> usize {
        self.scale.pick(10, 10_000)
    }

    /// The evidence that a new batch has all rows.
    fn total(&self) -> String {
        format!(r#""total":{},"#, self.row_count())
    }

    async fn project(&self, template: &Value) -> Result<String> {
        let body = json!({"render_request": template});
        self.leader.make("/v1/projects", &body).await
    }

    async fn csv(&self, query: &str, evidence: &str) -> Result<Request> {
        let names = Vec::from_iter((0..COLUMNS).map(|column| format!("c{column}")));
        let variables: Value = names
            .iter()
            .map(|name| (name.clone(), json!({"type": "text"})))
            .collect();
        let id = self.project(&title(&variables, "{{c0}}")).await?;
        let mut lines = vec![names.join(",")];
        lines.extend((1..=self.row_count()).map(|row| [cell(row).as_str(); COLUMNS].join(",")));
        let path = format!("/v1/batches?project_id={id}{query}");
        Ok(
            Request::post(&self.leader, &path, &lines.join("\n"), evidence)
                .content_type("text/csv"),
        )
    }

    /// Each parenthesis is looked up as a possible direction.
    fn speech(&self, prefix: &str) -> Value {
        let text = format!(
            "{prefix}Narrator: (laughs) {}",
            "(a) ".repeat(self.scale.pick(20, 990))
        );
        json!({"text": text, "markup": true, "provider": provider::NAME, "voice": FAILING_VOICE})
    }

    /// A template of 4 kB, whose copies all have different texts.
    pub(super) fn repeated_speech(&self, copies: usize) -> Value {
        json!({
            "width": 160, "height": 90, "duration": 1,
            "variables": {"n": {"type": "number", "default": 0}},
            "elements": [{
                "type": "audio",
                "repeat": {"over": format!("range({copies})"), "as": "copy"},
                "speech": self.speech("{{n}} {{copy}} "),
            }],
        })
    }
}

/// A batch of tiny renders.
pub(super) fn numbered_batch(rows: usize) -> Value {
    let template = title(&json!({"n": {"type": "number"}}), "{{n}}");
    let rows = Vec::from_iter((0..rows).map(|row| json!({"n": row})));
    json!({"render_request": template, "rows": rows})
}

fn title(variables: &Value, text: &str) -> Value {
    json!({
        "width": 16, "height": 16, "duration": 0.1, "variables": variables,
        "elements": [{"type": "text", "text": text, "duration": 0.1}],
    })
}

fn cell(row: usize) -> String {
    format!("cell-{row:017}")
}

fn with_flag(template: &Value, flag: &str) -> Value {
    let mut body = template.clone();
    body[flag] = json!(true);
    body
}

fn tool_call(name: &str, arguments: &Value) -> Value {
    json!({"params": {"name": name, "arguments": arguments}, "method": "tools/call", "jsonrpc": "2.0", "id": 1})
}
