//! `/v1/projects`: stored, versioned compositions. Each version is an immutable object that the Raft log refers to.

pub(super) mod read;
pub(super) mod render;
pub(super) mod store;

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::body::Bytes;
use cluster::model::{AssetId, ObjectRef, Project, ProjectId};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::composition::{Warning, WarningCode};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::memory::parsed_size;
use crate::plan::asset_of;
use crate::shares::Share;
use crate::store::StoreError;
use crate::template::Document;

/// The version of their stored objects, which are JSON: `[FORMAT, content]`.
const FORMAT: u32 = 1;

pub(super) fn encode(content: &impl Serialize) -> Result<Bytes, ApiError> {
    let bytes = serde_json::to_vec(&(FORMAT, content));
    Ok(bytes
        .map_err(|error| ApiError::unexpected("serialise an object", error))?
        .into())
}

/// Parses what [`encode`] wrote. An error calls it `subject`.
pub(super) fn decode<'a, T: Deserialize<'a>>(
    bytes: &'a [u8],
    subject: &str,
) -> Result<T, ApiError> {
    match serde_json::from_slice::<(u32, T)>(bytes) {
        Ok((FORMAT, content)) => Ok(content),
        Ok((format, _)) => Err(ApiError::unexpected(
            "read a stored format",
            (subject, format),
        )),
        Err(error) => {
            tracing::error!(%error, "failed to parse {subject}");
            Err(lost(subject))
        }
    }
}

/// The 410 for a stored object that no retry brings back.
pub(super) fn lost(subject: &str) -> ApiError {
    let message = format!("Cannot read {subject}: the stored object is missing or damaged.");
    ApiError::new(Code::ArtifactExpired, message)
}

/// The error for a failed read of `subject`.
pub(super) fn read_error(error: StoreError, subject: &str) -> ApiError {
    let is_lost = matches!(error, StoreError::NotFound(_) | StoreError::Damaged(_));
    // The conversion also logs and counts it.
    let error = ApiError::from(error);
    if is_lost { lost(subject) } else { error }
}

pub(super) fn size_of_object(object: &ObjectRef) -> usize {
    usize::try_from(object.size).unwrap_or(usize::MAX)
}

/// Stands in for the `path` of an item whose stored object cannot be read, so that the item does not fail its list.
pub(super) fn unreadable(path: &str) -> Warning {
    let message = format!(
        "failed to read the stored {path}; it is missing or damaged, or the object store is unavailable"
    );
    Warning::of(path, WarningCode::StorageUnavailable, message)
}

/// Adds the uploads and imports that any string in `value` names.
pub(super) fn named_assets(value: &Value, assets: &mut BTreeSet<AssetId>) {
    match value {
        Value::String(text) if text.contains("{{") => assets.extend(quoted_assets(text)),
        Value::String(text) => assets.extend(asset_of(text)),
        Value::Array(items) => items.iter().for_each(|item| named_assets(item, assets)),
        Value::Object(fields) => {
            // These expressions need no braces.
            let definitions = value["let"].as_object().into_iter().flatten();
            let expressions = definitions
                .map(|(_, expression)| expression)
                .chain([&value["repeat"]["over"]]);
            assets.extend(
                expressions
                    .filter_map(Value::as_str)
                    .flat_map(quoted_assets),
            );
            assets.extend(value["csv"].as_str().into_iter().flat_map(assets_in_table));
            for field in fields.values() {
                named_assets(field, assets);
            }
        }
        _ => {}
    }
}

/// The assets in the string literals of an expression.
fn quoted_assets(expression: &str) -> impl Iterator<Item = AssetId> {
    expression.split(['\'', '"']).filter_map(asset_of)
}

/// The assets in the cells of a list's table. A project need not be valid, so this does not parse it.
fn assets_in_table(csv: &str) -> impl Iterator<Item = AssetId> {
    let is_separator =
        |character: char| character.is_whitespace() || ",;|\"'()".contains(character);
    csv.split(is_separator)
        .flat_map(crate::template::values_and_links)
        .filter_map(asset_of)
}

/// The uploads and imports that a stored project version names; `None` if `content` is not one.
pub fn assets_of_version(content: &[u8]) -> Option<BTreeSet<AssetId>> {
    let (format, document): (u32, Document) = serde_json::from_slice(content).ok()?;
    let mut assets = BTreeSet::new();
    named_assets(&document.render_request, &mut assets);
    (format == FORMAT).then_some(assets)
}

impl Edge {
    /// Reads what [`encode`] wrote. An error calls it `subject`.
    pub(super) async fn load<T: DeserializeOwned + Send + 'static>(
        &self,
        workspace: &str,
        object: &ObjectRef,
        subject: String,
    ) -> Result<T, ApiError> {
        let bytes = self.parts.store.get(&object.key).await;
        let bytes = bytes.map_err(|error| read_error(error, &subject))?;
        self.reads
            .run(workspace, move || decode::<T>(&bytes, &subject))
            .await?
    }

    /// Reserves the memory for any version of a project, if it exists, and for a request's body.
    pub(super) async fn reserve_project(
        &self,
        workspace: &str,
        id: &str,
        body_bytes: usize,
    ) -> Share {
        let project = self.project(workspace, id).ok();
        let largest =
            project.and_then(|project| project.documents.values().map(size_of_object).max());
        let bytes = parsed_size(largest.unwrap_or(0) + body_bytes);
        self.memory.projects.take(workspace, bytes).await
    }

    /// The workspace's project, or a 404.
    pub(super) fn project(&self, workspace: &str, id: &str) -> Result<Arc<Project>, ApiError> {
        let project = id
            .parse::<ProjectId>()
            .ok()
            .and_then(|id| self.state().library.projects.get(&id).cloned());
        project
            .filter(|project| project.workspace == workspace)
            .ok_or_else(|| ApiError::not_found("project"))
    }

    /// A retained version, by default the newest, with its number. The caller has reserved its memory.
    pub(super) async fn document(
        &self,
        project: &Project,
        version: Option<u32>,
    ) -> Result<(Document, u32), ApiError> {
        let version = version.unwrap_or(project.version);
        let object = project.documents.get(&version).ok_or_else(|| {
            let oldest = project.documents.keys().next().unwrap_or(&1);
            ApiError::new(
                Code::NotFound,
                format!(
                    "There is no version {version}: the project has {oldest} to {}.",
                    project.version
                ),
            )
        })?;
        let subject = format!("version {version} of {}", project.id);
        let document = self.load(&project.workspace, object, subject).await;
        let is_retained = |now: &Arc<Project>| now.documents.contains_key(&version);
        if document.is_err()
            && !self
                .state()
                .library
                .projects
                .get(&project.id)
                .is_some_and(is_retained)
        {
            return Err(ApiError::not_found("project version"));
        }
        Ok((document?, version))
    }
}
