//! An import as its client reads it.

use cluster::model::{Asset, AssetStatus};
use cluster::state::Wait;
use serde::Serialize;
use utoipa::ToSchema;

use crate::assets::{AssetErrorBody, ProbeBody, status_name};
use crate::context::Shared;
use crate::timestamp::rfc3339;

/// An import.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Import)]
pub(crate) struct ImportBody {
    /// ID: `import_` and a ULID.
    #[schema(example = "import_01JABCDEFGHJKMNPQRSTVWXYZ0")]
    pub(crate) id: String,
    /// Always `import`.
    pub(crate) object: &'static str,
    /// `processing`, `ready` or `failed`; the last two are final.
    pub(crate) status: &'static str,
    /// The outage or fault that holds it up, as for a render.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) waiting_reason: Option<&'static str>,
    /// Progress from 0 to 1, if known.
    #[schema(minimum = 0, maximum = 1)]
    pub(crate) progress: Option<f64>,
    /// The imported URL.
    #[schema(format = "uri")]
    pub(crate) url: Option<String>,
    /// Filename, once known.
    pub(crate) filename: Option<String>,
    /// Detected MIME type, once ready.
    pub(crate) content_type: Option<String>,
    /// File size in bytes, once ready.
    pub(crate) size_bytes: Option<u64>,
    /// URL to use in compositions, once ready.
    #[schema(format = "uri")]
    pub(crate) source_url: Option<String>,
    /// Creation time.
    #[schema(format = DateTime)]
    pub(crate) created_at: String,
    /// Time at which the final status was reached.
    #[schema(format = DateTime)]
    pub(crate) finished_at: Option<String>,
    /// End of its retention, once ready; each render or task that uses it renews that. It is deleted then, or once
    /// no project or unfinished render or batch uses it.
    #[schema(format = DateTime)]
    pub(crate) retained_until: Option<String>,
    /// Media properties, once ready.
    pub(crate) probe: Option<ProbeBody>,
    /// Failure reason.
    pub(crate) error: Option<AssetErrorBody>,
}

/// A page of imports, newest first.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ImportList)]
pub(crate) struct ImportListBody {
    /// The imports.
    pub(crate) data: Vec<ImportBody>,
    /// Pass as `cursor` to get the next page.
    pub(crate) next_cursor: Option<String>,
    /// Whether there is a next page.
    pub(crate) has_more: bool,
}

impl Shared {
    /// The import as its client reads it.
    pub(crate) fn describe_import(&self, asset: &Asset) -> ImportBody {
        let taken = asset.ingested.as_ref();
        let progress = match asset.status {
            AssetStatus::Ready => Some(1.0),
            AssetStatus::Pending | AssetStatus::Processing => asset
                .job
                .and_then(|job| self.parts.observer.progress(job))
                .map(|progress| progress.fraction.clamp(0.0, 1.0)),
            AssetStatus::Failed => None,
        };
        let state = self.state();
        let wait = asset
            .job
            .and_then(|job| state.wait_of(state.jobs.get(&job)?));
        ImportBody {
            id: asset.id().to_string(),
            object: "import",
            status: status_name(asset.status),
            waiting_reason: wait.map(Wait::name),
            progress,
            url: asset
                .new
                .url
                .as_deref()
                .map(|stored| crate::plan::OwnFile::of_import(stored).0),
            filename: asset
                .new
                .filename
                .clone()
                .or_else(|| taken?.filename.clone()),
            content_type: taken.map(|taken| taken.content_type.clone()),
            size_bytes: taken.map(|taken| taken.object.size),
            source_url: taken.map(|_| self.source_url(asset)),
            created_at: rfc3339(asset.created_at),
            finished_at: asset.settled_at.map(rfc3339),
            retained_until: self.retained_until(asset),
            probe: ProbeBody::of(asset),
            error: AssetErrorBody::of(asset),
        }
    }
}
