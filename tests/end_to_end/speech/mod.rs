//! Cuts, transcription and voices with the real detector, engine and `tiny` model.

mod auxiliary;
mod cluster;
mod cuts;
mod damaged_models;
mod engine;
mod faces;
mod models;
mod people;
mod people_cluster;
mod people_footage;
mod phrases;
mod portraits;
mod provider_faults;
mod providers;
mod pull_voices;
mod retakes;
mod stand_ins;
mod tasks;
mod voices;

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use chaos::api::Api;
use chaos::claim::Bench;
use chaos::node::NodeOptions;
use serde_json::Value;
use tokio::process::Command;
use tokio::sync::OnceCell;

use super::observe::until_finished;
use crate::support::server::node;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

fn framelane(models: &Path) -> Command {
    let mut command = Command::from(crate::support::server::cli());
    command
        .env("FRAMELANE__SPEECH__DIRECTORY", models)
        .env_remove("FRAMELANE_URL")
        .current_dir(ROOT);
    command
}

/// The directory with the `tiny` model, which is downloaded once.
async fn models() -> Result<&'static Path> {
    static PULLED: OnceCell<PathBuf> = OnceCell::const_new();
    Ok(PULLED.get_or_try_init(|| pull("tiny", "models")).await?)
}

/// A directory with the `base` model, for the long tests.
async fn base_model() -> Result<&'static Path> {
    static PULLED: OnceCell<PathBuf> = OnceCell::const_new();
    Ok(PULLED
        .get_or_try_init(|| pull("base", "base-model"))
        .await?)
}

async fn pull(model: &str, directory: &str) -> Result<PathBuf> {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(directory);
    let done = framelane(&directory)
        .args(["models", "pull", model])
        .output()
        .await?;
    ensure!(
        done.status.success(),
        "the speech tests need a network once, to download their model: {}",
        String::from_utf8_lossy(&done.stderr)
    );
    Ok(directory)
}

async fn with_model(options: NodeOptions) -> Result<NodeOptions> {
    Ok(options.with("SPEECH__DIRECTORY", &models().await?.display()))
}

async fn server() -> Result<chaos::node::Node> {
    with_model(node().segment_cache(1 << 30))
        .await?
        .start()
        .await
}

/// The words of `speech.opus`, with their start and end in milliseconds.
fn reference() -> Vec<(String, i64, i64)> {
    serde_json::from_str(include_str!("../../media/speech.json")).unwrap_or_default()
}

/// Runs ffmpeg in the repository. Its output is `name` in the bench.
async fn ffmpeg(bench: &Bench, arguments: &str, name: &str) -> Result<()> {
    let done = Command::from(chaos::measure::command("ffmpeg"))
        .args(["-v", "error"])
        .args(arguments.split(' '))
        .arg(bench.file(name))
        .current_dir(ROOT)
        .output()
        .await?;
    ensure!(done.status.success(), "{done:?}");
    Ok(())
}

async fn post(api: &Api, path: &str, body: &Value) -> Result<chaos::api::Answer> {
    api.request("POST", path, &[], Some(body.to_string())).await
}

/// A new task, once it has finished.
async fn transcribed(api: &Api, body: &Value) -> Result<Value> {
    finished(api, &post(api, "/v1/tasks/transcribe", body).await?.id()?).await
}

async fn finished(api: &Api, id: &str) -> Result<Value> {
    until_finished(api, &format!("/v1/tasks/{id}")).await
}

async fn result(api: &Api, task: &Value) -> Result<Value> {
    ensure!(task["status"] == "completed", "{task}");
    Ok(serde_json::from_slice(
        &api.bytes(task["output"]["url"].as_str().unwrap_or_default())
            .await?,
    )?)
}

/// A new synthesis task, once it has finished.
async fn spoken(api: &Api, body: &Value) -> Result<Value> {
    finished(api, &post(api, "/v1/tasks/speak", body).await?.id()?).await
}

/// The words of a synthesis task.
async fn words(api: &Api, task: &Value) -> Result<Value> {
    ensure!(task["status"] == "completed", "{task}");
    let id = task["id"].as_str().unwrap_or_default();
    Ok(api
        .get(&format!("/v1/tasks/{id}/download?format=json"))
        .await?
        .body)
}

async fn counter(api: &Api, name: &str) -> Result<u64> {
    let usage = api.get("/v1/workspace/usage").await?.body;
    Ok(usage["counters"][name].as_u64().unwrap_or(0))
}

fn warning_codes(job: &Value) -> Vec<String> {
    let warnings = chaos::api::list(&job["warnings"]).iter();
    warnings
        .filter_map(|warning| Some(warning["code"].as_str()?.to_owned()))
        .collect()
}

async fn preview_warnings(api: &Api, composition: &Value) -> Result<Vec<String>> {
    let json = [("accept", "application/json")];
    let preview = api
        .request("POST", "/v1/preview", &json, Some(composition.to_string()))
        .await?;
    ensure!(preview.status == 200, "{}", preview.body);
    Ok(warning_codes(&preview.body))
}
