//! What each tool does. Results leave out what a model has just sent, or has no use for.

use std::time::Duration;

use anyhow::ensure;
use axum::http::Method;
use framelane_template::Declarations;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use rmcp::model::ContentBlock;
use serde_json::{Value, json};

use crate::{ApiError, Backend, Call, local_files, manual, previews, text};

/// Shorter than the request timeouts of common clients.
const WAIT_SECONDS: u32 = 25;
/// Rows that the result of a batch lists, failed ones first.
const LISTED_ROWS: usize = 20;
pub(crate) const STATE: [&str; 6] = ["id", "status", "progress", "rows", "warnings", "error"];

pub(crate) async fn run<B: Backend>(
    api: &B,
    tool: &str,
    mut arguments: Value,
) -> anyhow::Result<Vec<ContentBlock>> {
    let project = format!(
        "/v1/projects/{}",
        escaped(&take(&mut arguments, "project_id"))
    );
    let id = escaped(&take(&mut arguments, "render_id"));
    let render = format!(
        "/v1/{}/{id}",
        if id.starts_with("batch") {
            "batches"
        } else {
            "renders"
        }
    );
    if tool == "get_asset_preview"
        && let Some(listing) = api.list(arguments["source_url"].as_str().unwrap_or_default())
    {
        return Ok(text(listing));
    }
    if B::HAS_FILES && matches!(tool, "preview_project" | "render_project") {
        refresh(api, &project, &mut arguments).await?;
    }
    let version = Some(&arguments["version"])
        .filter(|version| !version.is_null())
        .map_or_else(String::new, |version| format!("&version={version}"));
    let full = format!("{project}?view=full{version}");
    if B::HAS_FILES {
        local_files::merge_includes(api, &mut arguments)?;
        let has_values = !arguments["values"].is_null() || !arguments["rows"].is_null();
        let mut stored = if has_values || local_files::has_values(&arguments["ops"]) {
            get(api, &full).await?
        } else {
            Value::Null
        };
        let variables = take(&mut stored, "variables");
        if let Some(Value::Array(ops)) = arguments.get_mut("ops") {
            let request = take(&mut stored, "render_request");
            local_files::upload_for_ops(api, ops, request).await?;
        } else {
            let declarations = Declarations {
                variables: &variables,
                ..Declarations::of(&stored["render_request"])
            };
            local_files::upload(api, &mut arguments, declarations, |_| true).await?;
        }
        read_tables(api, &mut arguments, &variables)?;
    }
    Ok(text(match tool {
        "get_capabilities" => match arguments["section"]
            .as_str()
            .filter(|name| !name.is_empty())
        {
            None => return Ok(vec![ContentBlock::text(manual::guide(B::HAS_FILES))]),
            Some(manual::SERVER) => get(api, "/v1/capabilities").await?,
            Some(name) => return Ok(vec![ContentBlock::text(manual::section(name)?)]),
        },
        "create_upload" => {
            arguments["content_type"] = arguments["content_type"]
                .as_str()
                .unwrap_or("application/octet-stream")
                .into();
            pick(
                &post(api, "/v1/uploads", &arguments).await?,
                &[
                    "source_url",
                    "upload_url",
                    "method",
                    "headers",
                    "expires_at",
                ],
            )
        }
        "get_asset_preview" => return previews::asset(api, arguments).await,
        "transcribe" => return transcribe(api, arguments).await,
        "list_templates" => {
            let page = get(
                api,
                &format!("/v1/projects?limit=50{}", cursor(&arguments["cursor"])),
            )
            .await?;
            let projects =
                items(&page).map(|project| pick(project, &["id", "name", "version", "variables"]));
            json!({"projects": Value::from_iter(projects), "next_cursor": page["next_cursor"]})
        }
        "create_project" => pick(
            &post(api, "/v1/projects", &arguments).await?,
            &["id", "version", "ok", "violations"],
        ),
        "get_project" => pick(
            &get(api, &full).await?,
            &[
                "id",
                "name",
                "version",
                "ok",
                "violations",
                "direction",
                "render_request",
            ],
        ),
        "edit_project" => pick(
            &post(api, &format!("{project}/ops"), &arguments).await?,
            &["version", "ok", "changed_ids", "violations"],
        ),
        "preview_project" => return previews::project(api, &project, arguments).await,
        "render_project" => {
            let idempotency_key = take(&mut arguments, "idempotency_key")
                .as_str()
                .map(str::to_owned);
            let is_valid = |key: &String| {
                (1..=255).contains(&key.len())
                    && key.bytes().all(|byte| matches!(byte, b' '..=b'~'))
            };
            ensure!(
                idempotency_key.as_ref().is_none_or(is_valid),
                "`idempotency_key` must have 1 to 255 printable ASCII characters."
            );
            let path = if arguments["rows"].is_null() {
                take(&mut arguments, "number_duplicates");
                take(&mut arguments, "skip_invalid");
                format!("{project}/renders")
            } else {
                arguments["project_id"] = project.rsplit('/').next().into();
                "/v1/batches".to_owned()
            };
            pick(
                &api.call(Call {
                    idempotency_key,
                    ..call(Method::POST, &path, Some(&arguments))
                })
                .await?,
                &STATE,
            )
        }
        "wait_for_render" => wait(api, &render, arguments["output_path"].as_str()).await?,
        _ => pick(
            &api.call(call(Method::DELETE, &render, None)).await?,
            &STATE,
        ),
    }))
}

/// Replaces `rows_file`, and each list's value of the form `@FILE`, with that file's table.
fn read_tables(api: &impl Backend, arguments: &mut Value, variables: &Value) -> anyhow::Result<()> {
    let sheet = take(arguments, "sheet");
    let filtered_rows = take(arguments, "filtered_rows");
    let read = |path: &str| api.table(path, sheet.as_str(), filtered_rows.as_str());
    if let Some(path) = take(arguments, "rows_file").as_str() {
        ensure!(arguments["rows"].is_null(), "give either rows or rows_file");
        let table = read(path)?;
        arguments["rows"] = table.get("rows").cloned().unwrap_or(table);
    }
    let values = arguments.get_mut("values").and_then(Value::as_object_mut);
    for (name, value) in values.into_iter().flatten() {
        let path = value.as_str().and_then(|text| text.strip_prefix('@'));
        if let Some(path) = path.filter(|_| variables[name]["type"] == "list") {
            *value = read(path)?;
        }
    }
    Ok(())
}

/// Stores a new version of a project whose local files have changed, unless the `arguments` ask for an earlier one.
async fn refresh(api: &impl Backend, project: &str, arguments: &mut Value) -> anyhow::Result<()> {
    let path = format!("{project}?view=full");
    let mut stored = get(api, &path).await?;
    if arguments
        .get("version")
        .is_some_and(|version| *version != stored["version"])
    {
        return Ok(());
    }
    loop {
        let mut request = stored["render_request"].clone();
        // A path that another client has stored must not make this one upload its files.
        let is_remote = |url: &str| url.starts_with("http://") || url.starts_with("https://");
        let declarations = Declarations::of(&stored["render_request"]);
        local_files::upload(api, &mut request, declarations, is_remote).await?;
        if request == stored["render_request"] {
            break;
        }
        let edit = json!({"if_version": stored["version"], "ops": [{"op": "replace_request", "render_request": request}]});
        match post(api, &format!("{project}/ops"), &edit).await {
            Ok(edited) => {
                stored = edited;
                break;
            }
            Err(error) => {
                // A concurrent call may have edited it first.
                stored = get(api, &path).await?;
                if stored["version"] == edit["if_version"] {
                    return Err(error);
                }
            }
        }
    }
    if let Some(version) = arguments.get_mut("version") {
        *version = stored["version"].take();
    }
    Ok(())
}

/// Starts a task, or continues with `task_id`. Returns its subtitles, or its state if it is unfinished.
async fn transcribe(api: &impl Backend, mut arguments: Value) -> anyhow::Result<Vec<ContentBlock>> {
    /// Bytes of subtitles in one result: about ten minutes.
    const PAGE: usize = 16_000;
    let (mut id, offset) = (
        take(&mut arguments, "task_id"),
        take(&mut arguments, "offset"),
    );
    let wants_words = take(&mut arguments, "words") == true;
    if id.is_null() {
        id = post(api, "/v1/tasks/transcribe", &arguments).await?["id"].take();
    }
    let task = get(
        api,
        &format!("/v1/tasks/{}?wait={WAIT_SECONDS}", escaped(&id)),
    )
    .await?;
    let mut result = pick(&task, &STATE);
    ensure!(task["status"] != "failed", ApiError(result));
    if task["status"] == "completed" {
        let (name, separator) = if wants_words {
            ("words", "\n")
        } else {
            ("srt", "\n\n")
        };
        let download = format!("/v1/tasks/{}/download?format={name}", escaped(&id));
        let all = get(api, &download).await?;
        let all = all.as_str().unwrap_or_default();
        let start = all.floor_char_boundary(usize::try_from(offset.as_u64().unwrap_or(0))?);
        let rest = &all[start..];
        let page = rest[..rest.floor_char_boundary(PAGE)]
            .rfind(separator)
            .map_or(rest, |end| &rest[..end + separator.len()]);
        result[name] = page.into();
        if page.len() < rest.len() {
            result["next_offset"] = (start + page.len()).into();
        }
    }
    Ok(text(result))
}

async fn wait(api: &impl Backend, path: &str, file: Option<&str>) -> anyhow::Result<Value> {
    let state = get(api, &format!("{path}?wait={WAIT_SECONDS}")).await?;
    let mut result = summary(api, &state, file).await?;
    ensure!(state["status"] != "failed", ApiError(result));
    if state["object"] != "batch" || state["finished_at"].is_null() {
        return Ok(result);
    }
    let mut rows = Vec::new();
    let mut unsaved = 0;
    for status in ["failed", "completed"] {
        let mut next = String::new();
        loop {
            let page = get(api, &format!("{path}/rows?limit=100&status={status}{next}")).await?;
            for row in items(&page) {
                let name = row["render"]["output"]["filename"]
                    .as_str()
                    .unwrap_or_default();
                // Without `output_filename`, the name is the render's ID.
                let name = name.replace(
                    row["render"]["id"].as_str().unwrap_or_default(),
                    &format!("{:03}", row["row"].as_u64().unwrap_or(0)),
                );
                let file = file.map(|directory| format!("{directory}/{name}"));
                // A file that cannot be saved costs only its row.
                let mut result = summary(api, &row["render"], file.as_deref()).await.unwrap_or_else(|error| {
                    unsaved += 1;
                    json!({"id": row["render"]["id"], "error": {"message": format!("{error:#}")}})
                });
                (result["row"], result["values"]) = (row["row"].clone(), row["values"].clone());
                rows.push(result);
            }
            next = cursor(&page["next_cursor"]);
            if next.is_empty() || file.is_none() {
                break;
            }
        }
    }
    rows.sort_by_key(|row| row["error"].is_null());
    rows.truncate(LISTED_ROWS);
    result["first_results"] = rows.into();
    if state["rows"]["invalid"].as_u64() > Some(0) {
        let page = get(
            api,
            &format!("{path}/rows?limit={LISTED_ROWS}&status=invalid"),
        )
        .await?;
        result["first_invalid_rows"] = items(&page)
            .map(|row| pick(row, &["row", "errors"]))
            .collect();
    }
    if unsaved > 0 {
        result["error"] = json!({"message": format!("failed to save {unsaved} of the outputs")});
        return Err(ApiError(result).into());
    }
    Ok(result)
}

/// The state of a render or batch. Saves its output, if it has one.
async fn summary(api: &impl Backend, state: &Value, file: Option<&str>) -> anyhow::Result<Value> {
    let (mut result, output) = (pick(state, &STATE), &state["output"]);
    if output.is_object() {
        result["output"] = pick(
            output,
            &[
                "url",
                "captions_url",
                "format",
                "duration",
                "width",
                "height",
                "size_bytes",
            ],
        );
        if let Some(file) = file {
            result["output"]["path"] = api.save(output, file).await?.into();
            take(&mut result["output"], "url");
        }
    }
    Ok(result)
}

fn call(method: Method, path: &str, body: Option<&Value>) -> Call {
    Call {
        method,
        path: path.to_owned(),
        body: body.map(Value::to_string).unwrap_or_default().into(),
        idempotency_key: None,
    }
}

async fn get(api: &impl Backend, path: &str) -> anyhow::Result<Value> {
    api.call(call(Method::GET, path, None)).await
}

async fn post(api: &impl Backend, path: &str, body: &Value) -> anyhow::Result<Value> {
    api.call(call(Method::POST, path, Some(body))).await
}

/// Retries for five seconds while an upload is being ingested.
pub(crate) async fn post_when_ready(
    api: &impl Backend,
    path: &str,
    body: &Value,
) -> anyhow::Result<Value> {
    let is_early = |ApiError(body): &ApiError| {
        matches!(
            body["error"]["code"].as_str(),
            Some("invalid_state" | "conflict")
        )
    };
    for _ in 0..10 {
        match post(api, path, body).await {
            Err(error) if error.downcast_ref().is_some_and(is_early) => {
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
            result => return result,
        }
    }
    post(api, path, body).await
}

pub(crate) fn take(object: &mut Value, name: &str) -> Value {
    object
        .as_object_mut()
        .and_then(|fields| fields.shift_remove(name))
        .unwrap_or_default()
}

pub(crate) fn pick(object: &Value, names: &[&str]) -> Value {
    names
        .iter()
        .filter(|name| !object[name].is_null())
        .map(|name| (*name, object[name].clone()))
        .collect()
}

fn items(page: &Value) -> impl Iterator<Item = &Value> {
    page["data"].as_array().into_iter().flatten()
}

/// A string as one segment of a path, or as a query value.
fn escaped(text: &Value) -> String {
    const RESERVED: &percent_encoding::AsciiSet = &NON_ALPHANUMERIC.remove(b'_').remove(b'-');
    utf8_percent_encode(text.as_str().unwrap_or_default(), RESERVED).to_string()
}

fn cursor(cursor: &Value) -> String {
    Some(escaped(cursor))
        .filter(|text| !text.is_empty())
        .map_or_else(String::new, |text| format!("&cursor={text}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Files;

    impl Backend for Files {
        async fn call(&self, _: Call) -> anyhow::Result<Value> {
            anyhow::bail!("no server")
        }

        async fn upload(&self, url: &mut Value) -> anyhow::Result<()> {
            *url = format!("http://a/{}", url.as_str().unwrap()).into();
            Ok(())
        }
    }

    #[tokio::test]
    async fn the_allowed_files_of_a_choice_are_uploaded() {
        let mut element =
            json!({"source_url": "{{ 'a' if plan == 'pro' else ['b', 'denied'][n] }}"});
        let none = Declarations::of(&Value::Null);
        local_files::upload(&Files, &mut element, none, |url| url != "denied")
            .await
            .unwrap();
        assert_eq!(
            element["source_url"],
            r#"{{ "http://a/a" if plan == 'pro' else ["http://a/b", 'denied'][n] }}"#
        );
    }

    #[tokio::test]
    async fn only_the_literals_that_reach_a_media_field_are_uploaded() {
        let template = |a: &str, b: &str| {
            let image = json!({"source_url": "{{photo}}", "name": "{{title}}", "repeat": {"over": format!("[{b}, logo][:n]"), "as": "photo"}});
            json!({"let": {"plain": a, "logo": "{{ own or plain }}", "title": "'c'", "font_url": "d"}, "elements": [image]})
        };
        let mut request = template("'a'", "'b'");
        let none = Declarations::of(&Value::Null);
        local_files::upload(&Files, &mut request, none, |_| true)
            .await
            .unwrap();
        assert_eq!(request, template(r#""http://a/a""#, r#""http://a/b""#));
    }

    #[tokio::test]
    async fn an_op_uploads_the_values_of_url_parameters() {
        let card = json!({"variables": {"photo": {"type": "url"}, "title": {"type": "text"}}});
        let ops = |photo: &str| {
            let values = json!({"photo": photo, "title": "b"});
            [
                json!({"op": "add_element", "element": {"id": "one", "use": "card", "values": values}}),
                json!({"op": "set_fields", "id": "one", "fields": {"values": values}}),
            ]
        };
        let mut sent = ops("a");
        let stored = json!({"define": {"card": card}});
        local_files::upload_for_ops(&Files, &mut sent, stored)
            .await
            .unwrap();
        assert_eq!(sent, ops("http://a/a"));
    }
}
