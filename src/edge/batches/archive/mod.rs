//! A finished batch as one ZIP archive behind a signed URL. The archive is never stored: any edge streams it.

mod contents;
mod zip;

use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, Uri, header};
use axum::response::{IntoResponse, Response};
use cluster::model::BatchId;
use futures::TryStreamExt;

use self::contents::Contents;
use super::rows::MAX_LINK_TTL;
use crate::access::{NO_CONNECTION, ensure_active};
use crate::body::DownloadBody;
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::Workspace;
use crate::openapi::errors;
use crate::params::Params;
use crate::renders::LinkForm;
use crate::signing::{Claim, SignedLink, signed_query};
use crate::store::disposition;

const TOO_MANY: &str = "The workspace is downloading too many batches concurrently.";

/// The treatment of a completed row whose output is gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum OnExpired {
    Reject,
    Skip,
}

impl OnExpired {
    /// The `part` in the archive's URL.
    fn part(self) -> &'static str {
        match self {
            Self::Reject => "archive",
            Self::Skip => "partial-archive",
        }
    }
}

/// The text that an archive's URL signs.
fn subject(id: BatchId, on_expired: OnExpired, filename: &str) -> String {
    let part = on_expired.part();
    format!("framelane batch link v1\n{id}\n{part}\n{filename}")
}

fn link(
    edge: &Edge,
    base: &str,
    id: BatchId,
    on_expired: OnExpired,
    ttl: Duration,
) -> Result<SignedLink, ApiError> {
    let mut expires_at = edge
        .now()
        .plus_millis(ttl.as_secs().max(1).saturating_mul(1000));
    // The URL has whole seconds.
    expires_at.0 -= expires_at.0 % 1000;
    let filename = format!("{id}.zip");
    let query = signed_query(
        &edge.signer,
        &subject(id, on_expired, &filename),
        expires_at,
    )?;
    Ok(SignedLink {
        url: format!("{base}/files/{id}/{}/{filename}?{query}", on_expired.part()),
        expires_at,
    })
}

/// Download a finished batch as one ZIP archive.
///
/// Redirects to a signed URL, or with `redirect=false` returns it as JSON. The archive is uncompressed, and holds
/// `manifest.csv` and the output of every completed row.
#[utoipa::path(get, path = "/v1/batches/{id}/download", tag = "batches", operation_id = "download_batch",
    params(
        ("id" = String, Path, description = "Batch ID"),
        ("redirect" = Option<bool>, Query, description = "`false` returns the URL as JSON instead of redirecting"),
        ("expires_in" = Option<u64>, Query, minimum = 1, maximum = 604_800, description = "Validity of the URL in seconds; default: `storage.url_ttl`"),
        ("skip_expired" = Option<bool>, Query, description = "`true` omits expired and purged outputs instead of failing; the manifest marks their rows"),
    ),
    responses(
        (status = 302, description = "Redirect to the archive", headers(("Location" = String))),
        (status = 200, body = DownloadBody, description = "The signed URL, with `redirect=false`"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the batch is unfinished"),
        (status = 410, body = ErrorBody, description = "`artifact_expired`: the batch was purged, or its input or an output is gone"),
        errors::BadQuery, errors::NotFound, errors::ReadFailed,
    ))]
pub(crate) async fn download(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    Path(id): Path<String>,
    params: Params,
    headers: HeaderMap,
    uri: Uri,
) -> Result<Response, ApiError> {
    let params = params.only(&["redirect", "expires_in", "skip_expired"])?;
    let form = LinkForm::of(&params)?;
    let ttl = params
        .integer("expires_in", 1..=MAX_LINK_TTL.as_secs())?
        .map_or(edge.config().url_ttl, Duration::from_secs);
    let choices = [("true", OnExpired::Skip), ("false", OnExpired::Reject)];
    let on_expired = params
        .choice("skip_expired", &choices)?
        .unwrap_or(OnExpired::Reject);
    let batch = edge.batch(&workspace, &id)?;
    if !batch.status.is_terminal() {
        return Err(ApiError::new(
            Code::InvalidState,
            "Cannot download the batch: it is unfinished. Cancel it or wait for it to finish.",
        ));
    }
    // The caller can report an error better than a browser that follows the URL.
    let _place = edge.places.archives.admit(&workspace, TOO_MANY)?;
    Contents::of(&edge, &batch, on_expired).await?;
    let base = edge.public_url(&headers, &uri);
    form.respond(link(&edge, &base, batch.new.id, on_expired, ttl)?)
}

/// Streams the archive that a signed URL names.
pub(crate) async fn serve(
    edge: &Edge,
    id: BatchId,
    part: &str,
    filename: &str,
    claim: Claim<'_>,
) -> Result<Response, ApiError> {
    let on_expired = [OnExpired::Reject, OnExpired::Skip]
        .into_iter()
        .find(|choice| choice.part() == part)
        .ok_or_else(|| ApiError::not_found("file"))?;
    edge.signer
        .check_subject(&subject(id, on_expired, filename), claim, edge.now())?;
    // It is unfinished only on a server that lags without a leader, where `access::latest` turns the 410 into a 503.
    let batch = edge.state().library.batches.get(&id).cloned();
    let batch = batch
        .filter(|batch| batch.status.is_terminal())
        .ok_or_else(|| ApiError::new(Code::ArtifactExpired, "The batch has expired."))?;
    let workspace = &batch.new.workspace;
    ensure_active(&edge.state(), workspace)?;
    let connection = edge.places.requests.admit(workspace, NO_CONNECTION)?;
    let place = edge.places.archives.admit(workspace, TOO_MANY)?;
    let contents = Contents::of(edge, &batch, on_expired).await?;
    // An error breaks the connection.
    let chunks = zip::archive(contents.entries().await?).inspect_err(move |error| {
        tracing::warn!(batch = %id, %error, "aborted the download of a batch");
    });
    let attachment = disposition("attachment", filename);
    let headers = [
        (header::CONTENT_TYPE, "application/zip"),
        (header::CONTENT_DISPOSITION, attachment.as_str()),
        (header::ACCEPT_RANGES, "none"),
        (header::CACHE_CONTROL, "private, no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    let response = (headers, Body::from_stream(chunks)).into_response();
    Ok(connection.until_read(place.until_read(response)))
}
