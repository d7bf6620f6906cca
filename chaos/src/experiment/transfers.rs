//! A client that moves files: it imports, uploads in parts and deletes, which renders alone do not ask of the
//! object store.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::load::Load;
use crate::api::{Answer, list};
use crate::client::Client;
use crate::digest;

/// Longest until a file is taken in, an outage of the store included.
const LIMIT: Duration = Duration::from_secs(180);
/// Between two looks, or two tries.
const PAUSE: Duration = Duration::from_millis(250);

/// A sound that is too large for one request to the store.
#[derive(Debug, Clone)]
pub(super) struct Files {
    pub(super) sound: PathBuf,
    /// Where it is served.
    pub(super) url: String,
    /// Where the store keeps its objects.
    pub(super) objects: PathBuf,
}

impl Load {
    /// Moves the files again and again.
    pub(super) async fn transfer_steadily(self: Arc<Self>, files: Files) -> Result<()> {
        let client = &self.workspaces()[0];
        let mut sound = tokio::fs::read(&files.sound).await?;
        let [whole, in_parts] = [false, true].map(|in_parts| upload(&sound, in_parts));
        // The server looks for it in the store from time to time.
        call_until_accepted(client, "POST", "/v1/uploads", Some(&whole)).await?;
        while !self.is_over() {
            // What the store has already would not be sent to it.
            alter(&mut sound)?;
            tokio::fs::write(&files.sound, &sound).await?;
            let wanted = json!({"url": files.url});
            let import = call_until_accepted(client, "POST", "/v1/imports", Some(&wanted)).await?;
            let path = format!("/v1/imports/{}", import.id()?);
            client.ready(&path, LIMIT).await?;
            ensure_stored(&files.objects, &sound)?;

            alter(&mut sound)?;
            let sent = call_until_accepted(client, "POST", "/v1/uploads", Some(&in_parts)).await?;
            send(client, &sent.body, &sound).await?;
            let path = format!("/v1/uploads/{}", sent.id()?);
            call_until_accepted(client, "POST", &format!("{path}/complete"), None).await?;
            client.ready(&path, LIMIT).await?;
            ensure_stored(&files.objects, &sound)?;

            let given_up = call_until_accepted(client, "POST", "/v1/uploads", Some(&in_parts));
            let path = format!("/v1/uploads/{}", given_up.await?.id()?);
            call_until_accepted(client, "DELETE", &path, None).await?;
        }
        Ok(())
    }
}

fn upload(sound: &[u8], in_parts: bool) -> Value {
    json!({
        "content_type": "audio/wav", "filename": "large.wav",
        "size_bytes": sound.len(), "multipart": in_parts,
    })
}

/// Puts every part of `upload`, again if the store fails.
async fn send(client: &Client, upload: &Value, bytes: &[u8]) -> Result<()> {
    let size = upload["part_size"].as_u64().context("no part_size")?;
    let parts = bytes.chunks(usize::try_from(size)?);
    for (part, bytes) in list(&upload["parts"]).iter().zip(parts) {
        let url = part["url"].as_str().context("a part without a link")?;
        let begun = Instant::now();
        loop {
            let put = client.api().put(url, "audio/wav", bytes.to_vec());
            let put = tokio::time::timeout(LIMIT / 10, put).await;
            if matches!(put, Ok(Ok(answer)) if answer.status < 300) {
                break;
            }
            ensure!(begun.elapsed() < LIMIT, "a part does not arrive");
            tokio::time::sleep(PAUSE).await;
        }
    }
    Ok(())
}

/// Makes another sound of the same length.
fn alter(sound: &mut [u8]) -> Result<()> {
    let last = sound.last_chunk_mut().context("there is no sound")?;
    *last = u64::from_le_bytes(*last).wrapping_add(1).to_le_bytes();
    Ok(())
}

/// Fails unless the store has these bytes under their digest.
fn ensure_stored(objects: &Path, sound: &[u8]) -> Result<()> {
    let mut sources = std::fs::read_dir(objects.join("sources"))?.flatten();
    let source = sources.find(|entry| {
        entry
            .file_name()
            .to_string_lossy()
            .starts_with(&digest::of(sound))
    });
    let source = source.context("no source has the upload's digest")?.path();
    let stored = std::fs::read(&source)?;
    ensure!(stored == sound, "{} has other bytes", source.display());
    Ok(())
}

/// Repeats a request as long as it is to be repeated.
async fn call_until_accepted(
    client: &Client,
    method: &str,
    path: &str,
    body: Option<&Value>,
) -> Result<Answer> {
    let begun = Instant::now();
    loop {
        let answer = client.call(method, path, body).await;
        match answer {
            Ok(answer) if answer.status < 300 => return Ok(answer),
            Ok(answer) => {
                let (status, body) = (answer.status, answer.body);
                ensure!(status == 503, "{method} {path}: {status} {body}");
            }
            Err(_) => {}
        }
        ensure!(begun.elapsed() < LIMIT, "{method} {path} is not answered");
        tokio::time::sleep(PAUSE).await;
    }
}
