//! Local files in compositions. The API accepts only HTTP URLs, so the CLI uploads every file that a media
//! field names by path or `file://` URL, and substitutes the upload's `source_url`.

use std::collections::BTreeMap;
use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use framelane_template::Included;
pub(super) use framelane_template::local_path;
use framelane_types::file_kind::{SUPPORTED, mistaken, search};
use futures::TryStreamExt as _;
use serde_json::{Value, json};
use tokio_util::io::ReaderStream;

use super::api::{Api, ApiError};
use super::values::ValueFlags;
use crate::composition::{Json, Violation, ViolationCode, is_media_field};
use crate::store::fetch::{Sniffed, sniff};

const CHUNK_BYTES: usize = 256 << 10;
/// Replaces paths that are not uploaded. It is never fetched.
pub(super) const PLACEHOLDER: &str = "https://local.invalid/file";

/// A media field that names a local file.
pub(super) struct LocalField<'a> {
    /// Such as `elements[0].source_url`.
    pub(super) name: String,
    pub(super) value: &'a mut Value,
    pub(super) file: PathBuf,
    /// The files of invisible elements need not exist.
    pub(super) is_used: bool,
}

/// Uploads the local files of `body`, the content of the file `composition`, and returns the body to submit.
pub(super) async fn upload(
    api: &Api,
    composition: &Path,
    body: Vec<u8>,
    is_quiet: bool,
) -> anyhow::Result<Vec<u8>> {
    // The server reports malformed JSON.
    let Ok(json) = Json::parse(&body) else {
        return Ok(body);
    };
    let mut tree = json.value().clone();
    if local_fields(&mut tree, composition).is_empty() {
        return Ok(body);
    }
    validate(api, composition, &json).await?;
    let mut urls: BTreeMap<PathBuf, Value> = BTreeMap::new();
    for field in local_fields(&mut tree, composition) {
        if field.is_used && !urls.contains_key(&field.file) {
            let failed = || {
                format!(
                    "{}: failed to upload `{}`",
                    field.name,
                    field.file.display()
                )
            };
            let mut upload = upload_file(api, &field.file, is_quiet)
                .await
                .with_context(failed)?;
            urls.insert(field.file.clone(), upload["source_url"].take());
        }
        *field.value = urls.get(&field.file).cloned().unwrap_or(PLACEHOLDER.into());
    }
    Ok(serde_json::to_vec(&tree)?)
}

/// The file `composition`, whose content is `body`, the files that it names or has included, and the file of its values.
pub(super) fn inputs(
    composition: &Path,
    body: &[u8],
    values: &ValueFlags,
    included: &Included,
) -> Vec<PathBuf> {
    let mut tree = serde_json::from_slice(body).unwrap_or_default();
    let named = local_fields(&mut tree, composition)
        .into_iter()
        .map(|field| field.file);
    named
        .chain([composition.to_owned()])
        .chain(values.file().cloned())
        .chain(super::includes::files(included, composition))
        .collect()
}

/// Has the server validate the composition before anything is uploaded for it.
async fn validate(api: &Api, composition: &Path, json: &Json) -> anyhow::Result<()> {
    let (json, unreadable) = check(composition, json)?;
    let mut body = json.value().clone();
    body["dry_run"] = true.into();
    let result = api
        .json(api.post("/v1/preview", serde_json::to_vec(&body)?))
        .await?;
    let findings = result["violations"].as_array().into_iter().flatten();
    let mut details: Vec<Value> = findings
        .filter(|one| one["severity"] == "error")
        .cloned()
        .collect();
    details.extend(unreadable.iter().map(|violation| json!(violation)));
    if !details.is_empty() {
        let error = json!({"code": "validation_failed", "message": "Invalid composition.", "details": details});
        bail!(ApiError(json!({"error": error})));
    }
    Ok(())
}

/// Returns `json` with placeholder URLs for local files, and a violation for each unusable file.
pub(super) fn check(composition: &Path, json: &Json) -> anyhow::Result<(Json, Vec<Violation>)> {
    let mut tree = json.value().clone();
    let mut violations = Vec::new();
    for field in local_fields(&mut tree, composition) {
        if field.is_used
            && let Err(error) = content_type(&field.file)
        {
            let message = format!("failed to read `{}`: {error}", field.file.display());
            violations.push(Violation {
                path: field.name,
                code: ViolationCode::UnknownReference,
                message,
                suggestion: None,
            });
        }
        *field.value = PLACEHOLDER.into();
    }
    Ok((Json::parse(&serde_json::to_vec(&tree)?)?, violations))
}

/// The fields of an expanded composition that name local files.
pub(super) fn local_fields<'a>(tree: &'a mut Value, composition: &Path) -> Vec<LocalField<'a>> {
    let directory = composition.parent().unwrap_or(Path::new(""));
    let mut fields = Vec::new();
    let mut add = |name: String, value: &'a mut Value, is_used: bool| {
        if let Some(path) = value.as_str().and_then(local_path) {
            let file = directory.join(path);
            fields.push(LocalField {
                name,
                value,
                file,
                is_used,
            });
        }
    };
    // Objects with their path, and whether they and their scenes are visible.
    let mut pending = VecDeque::from([(String::new(), tree, true)]);
    while let Some((path, object, is_used)) = pending.pop_front() {
        let is_used = is_used && object.get("visible") != Some(&Value::Bool(false));
        for (key, value) in object.as_object_mut().into_iter().flatten() {
            if key == "elements" {
                let elements = value.as_array_mut().into_iter().flatten().enumerate();
                pending.extend(elements.map(|(index, element)| {
                    (format!("{path}elements[{index}]."), element, is_used)
                }));
            } else if is_media_field(key) {
                add(format!("{path}{key}"), value, is_used);
            }
        }
    }
    fields
}

fn content_type(file: &Path) -> anyhow::Result<&'static str> {
    // Opening a FIFO would block.
    ensure!(file.metadata()?.is_file(), "not a regular file");
    let head = search::read_head(file)?;
    ensure!(!head.is_empty(), "the file is empty");
    match sniff(&head, None, &file.to_string_lossy()) {
        Sniffed::Media(content_type) => Ok(content_type),
        Sniffed::Html | Sniffed::Other => {
            let unknown = || format!("not a supported file; {SUPPORTED}");
            bail!(mistaken(&head).map_or_else(unknown, str::to_owned))
        }
    }
}

/// Returns the upload once it is ready.
pub(super) async fn upload_file(api: &Api, path: &Path, is_quiet: bool) -> anyhow::Result<Value> {
    let content_type = content_type(path)?;
    let file = tokio::fs::File::open(path).await?;
    let size = file.metadata().await?.len();
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let body = json!({"content_type": content_type, "filename": name, "size_bytes": size, "multipart": false});
    let (resource, upload) = api
        .create("/v1/uploads", serde_json::to_vec(&body)?)
        .await?;
    let bar = super::progress::transfer(&format!("uploading {name}"), size, is_quiet);
    let chunks = ReaderStream::with_capacity(file, CHUNK_BYTES)
        .inspect_ok(move |chunk| bar.inc(chunk.len() as u64));
    let put = api.transfer(reqwest::Method::PUT, &upload["upload_url"])?;
    let put = put
        .header("content-type", content_type)
        .header("content-length", size);
    api.send(put.body(reqwest::Body::wrap_stream(chunks)))
        .await?;
    // Previews do not wait for ingest.
    let mut delay = Duration::from_millis(20);
    loop {
        let upload = api.get(&resource).await?;
        match upload["status"].as_str() {
            Some("ready") => {
                api.finished(&resource).await;
                return Ok(upload);
            }
            Some("pending" | "processing") => tokio::time::sleep(delay).await,
            _ => bail!(ApiError(upload)),
        }
        delay = (delay * 3 / 2).min(Duration::from_secs(1));
    }
}
