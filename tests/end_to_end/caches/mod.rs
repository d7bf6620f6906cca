//! The source and segment caches, and the placement of renders and previews on nodes.
#![expect(clippy::print_stdout, reason = "--nocapture shows the figures")]

mod audio_chunks;
mod edits;
mod faults;
mod fields;
mod morphs;
mod origins;
mod personal;
mod placement;
mod previews;
mod ranges;
mod requests;
mod sequences;
mod sources;
mod spans;
mod transfers;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use chaos::client::{Client, Sent};
use chaos::cluster::Cluster;
use chaos::fixture;
use chaos::node::{Node, NodeOptions};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::observe::{TIMEOUT, metric, wait_until};

const CACHE_BYTES: u64 = 1 << 30;
/// Frames per segment.
const SEGMENT: u64 = 5;

/// What a render gives its client. No cache may change it.
#[derive(Debug, PartialEq)]
struct Output {
    /// The SHA-256 of the download, or the error code.
    file: Result<String, Value>,
    warnings: Value,
}

/// The output of a render, and its segment cache hits.
async fn outcome(client: &Client, id: &str) -> Result<(Output, u64)> {
    let mut render = client.ended(id, TIMEOUT).await?;
    let file = match render["output"]["url"].as_str() {
        Some(url) => Ok(hex::encode(Sha256::digest(client.api().bytes(url).await?))),
        None => Err(render["error"]["code"].take()),
    };
    let hits = render["timing"]["segments_from_cache"]
        .as_u64()
        .unwrap_or(0);
    Ok((
        Output {
            file,
            warnings: render["warnings"].take(),
        },
        hits,
    ))
}

/// Like [`outcome`], for a new render that must complete.
async fn render(client: &Client, composition: &Value) -> Result<(Output, u64)> {
    let id = client.make("/v1/renders", composition).await?;
    let render = client.ended(&id, TIMEOUT).await?;
    ensure!(render["status"] == "completed", "{render}");
    outcome(client, &id).await
}

/// The frame digest of a preview that must succeed.
async fn preview(client: &Client, composition: &Value, at: f64) -> Result<String> {
    let mut request = composition.clone();
    request["at"] = at.into();
    let response = client.call("POST", "/v1/preview", Some(&request)).await?;
    ensure!(response.status == 200, "{response:?}");
    Ok(response.header("x-frame-digest").to_owned())
}

/// Writes four seconds of video and audio, in the format of the file's extension. No two frames are equal.
async fn media(file: &Path, seed: u32, options: &str) -> Result<Vec<u8>> {
    let arguments = format!(
        "-v error -y -f lavfi -i testsrc2=160x90:10:4,hue=h={seed}0,noise=alls=30:allf=t \
         -f lavfi -i anoisesrc=d=4:a=0.2:seed={seed} -g 5 {options}"
    );
    fixture::write(arguments.split_whitespace().chain(file.to_str())).await?;
    Ok(std::fs::read(file)?)
}

/// Uploads a video, and returns its source URL once it is ready.
async fn upload(client: &Client, bytes: &[u8]) -> Result<Value> {
    let Sent::Arrived(mut upload) = client.upload("video/mp4", bytes.to_vec()).await? else {
        bail!("the upload was rejected");
    };
    let id = upload["id"].as_str().context("no upload ID")?;
    client.ready(&format!("/v1/uploads/{id}"), TIMEOUT).await?;
    Ok(upload["source_url"].take())
}

/// Eight segments, all of which show the title.
fn titled(source_url: &Value, title: &str) -> Value {
    json!({"width": 160, "height": 90, "frame_rate": 10, "elements": [
        {"type": "video", "source_url": source_url, "duration": 4},
        {"type": "text", "text": title, "duration": 4},
    ]})
}

/// Options for a server without the render role, and for its render nodes.
async fn roles(common: NodeOptions) -> Result<(NodeOptions, NodeOptions)> {
    let cluster = Cluster::new(1, &common.slots(1).segment_frames(SEGMENT)).await?;
    let server = cluster.servers().pop().context("no server")?;
    Ok((
        server.with("ROLES", &r#"["edge", "coordinator"]"#),
        cluster.render_node(),
    ))
}

/// The files below a directory, which may be missing or changing.
pub(super) fn files(directory: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(directory)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path());
    paths
        .flat_map(|path| {
            if path.is_dir() {
                files(&path)
            } else {
                vec![path]
            }
        })
        .collect()
}

/// The size of a node's source cache on disk, partial downloads included.
fn cached_bytes(node: &Node) -> u64 {
    let files = files(&node.data_dir().join("cache"));
    files
        .iter()
        .filter_map(|file| Some(file.metadata().ok()?.len()))
        .sum()
}

/// A render's tasks of one kind, as the admin API shows them.
async fn tasks(client: &Client, id: &str, kind: &str) -> Result<Vec<Value>> {
    let job = client.api().job(id).await?.0;
    let all = job["tasks"].as_array().context("no tasks")?;
    Ok(all
        .iter()
        .filter(|task| task["kind"] == kind)
        .cloned()
        .collect())
}

async fn ffmpeg(arguments: &str, out: &Path) -> Result<()> {
    fixture::write(
        ["-v", "error", "-y"]
            .into_iter()
            .chain(arguments.split_whitespace())
            .chain(out.to_str()),
    )
    .await?;
    Ok(())
}
