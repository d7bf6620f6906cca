//! An upload as its client reads it.

use std::collections::BTreeMap;

use cluster::model::{Asset, AssetStatus, KeyScope};
use serde::Serialize;
use utoipa::ToSchema;

use super::arrival::{part_length, parts_there};
use super::links::Piece;
use crate::assets::{AssetErrorBody, ProbeBody, status_name};
use crate::context::Shared;
use crate::error::ApiError;
use crate::timestamp::rfc3339;

/// An upload.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Upload)]
pub(crate) struct UploadBody {
    /// ID: `upload_` and a ULID.
    #[schema(example = "upload_01JABCDEFGHJKMNPQRSTVWXYZ0")]
    pub(crate) id: String,
    /// Always `upload`.
    pub(crate) object: &'static str,
    /// `pending`, `processing`, `ready` or `failed`; the last two are final.
    pub(crate) status: &'static str,
    /// Filename.
    pub(crate) filename: Option<String>,
    /// Declared MIME type; the detected type once ready.
    pub(crate) content_type: Option<String>,
    /// Declared size in bytes; the actual size once ready.
    pub(crate) size_bytes: Option<u64>,
    /// URL to use in compositions; valid immediately.
    #[schema(format = "uri")]
    pub(crate) source_url: String,
    /// Signed URL for sending the whole file, while pending. Null for a `read` key.
    #[schema(format = "uri")]
    pub(crate) upload_url: Option<String>,
    /// HTTP method for `upload_url`: always `PUT`.
    pub(crate) method: &'static str,
    /// Headers to send with the file.
    pub(crate) headers: BTreeMap<&'static str, String>,
    /// Size in bytes of every part but the last, for a multipart upload.
    pub(crate) part_size: Option<u64>,
    /// Parts of a pending multipart upload; an alternative to `upload_url`. Null in lists, and for a `read` key.
    pub(crate) parts: Option<Vec<PartBody>>,
    /// Deadline for receiving the file, after which the upload fails.
    #[schema(format = DateTime)]
    pub(crate) expires_at: String,
    /// Creation time.
    #[schema(format = DateTime)]
    pub(crate) created_at: String,
    /// End of its retention, once ready; each render or task that uses it renews that. It is deleted then, or once
    /// no project or unfinished render or batch uses it.
    #[schema(format = DateTime)]
    pub(crate) retained_until: Option<String>,
    /// Media properties, once ready.
    pub(crate) probe: Option<ProbeBody>,
    /// Failure reason.
    pub(crate) error: Option<AssetErrorBody>,
}

impl UploadBody {
    /// Removes the writable URLs unless `scope` may write.
    pub(super) fn for_scope(mut self, scope: KeyScope) -> Self {
        if scope < KeyScope::Write {
            self.upload_url = None;
            self.parts = None;
        }
        self
    }
}

/// A part of an upload.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = UploadPart)]
pub(crate) struct PartBody {
    /// Part number, from 1.
    pub(crate) number: u32,
    /// Signed URL to `PUT` the part to.
    #[schema(format = "uri")]
    pub(crate) url: String,
    /// Required size in bytes.
    pub(crate) size_bytes: u64,
    /// Whether the part is stored.
    pub(crate) received: bool,
}

/// A page of uploads, newest first.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = UploadList)]
pub(crate) struct UploadListBody {
    /// The uploads.
    pub(crate) data: Vec<UploadBody>,
    /// Pass as `cursor` to get the next page.
    pub(crate) next_cursor: Option<String>,
    /// Whether there is a next page.
    pub(crate) has_more: bool,
}

impl Shared {
    /// The upload as its client reads it, with fresh links.
    pub(crate) async fn describe_upload(&self, asset: &Asset) -> Result<UploadBody, ApiError> {
        let mut body = self.describe_upload_item(asset).await?;
        if let (AssetStatus::Pending, Some(layout)) = (asset.status, asset.new.parts) {
            body.parts = Some(self.describe_parts(asset, layout.count).await?);
        }
        Ok(body)
    }

    /// The upload as an item of a list: without its parts, which take a request to the store.
    pub(super) async fn describe_upload_item(&self, asset: &Asset) -> Result<UploadBody, ApiError> {
        let new = &asset.new;
        let is_pending = asset.status == AssetStatus::Pending;
        let taken = asset.ingested.as_ref();
        let upload_url = if is_pending {
            self.put_link(asset, Piece::Whole).await?
        } else {
            None
        };
        let content_type = new.content_type.clone().unwrap_or_default();
        Ok(UploadBody {
            id: asset.id().to_string(),
            object: "upload",
            status: status_name(asset.status),
            filename: new.filename.clone(),
            content_type: taken
                .map(|taken| taken.content_type.clone())
                .or_else(|| new.content_type.clone()),
            size_bytes: taken.map(|taken| taken.object.size).or(new.size),
            source_url: self.source_url(asset),
            upload_url,
            method: "PUT",
            headers: BTreeMap::from([("Content-Type", content_type)]),
            part_size: new.parts.map(|layout| layout.part_size),
            parts: None,
            expires_at: rfc3339(asset.expires_at),
            created_at: rfc3339(asset.created_at),
            retained_until: self.retained_until(asset),
            probe: ProbeBody::of(asset),
            error: AssetErrorBody::of(asset),
        })
    }

    async fn describe_parts(&self, asset: &Asset, count: u32) -> Result<Vec<PartBody>, ApiError> {
        let there = parts_there(self.parts.store.as_ref(), asset).await?;
        let mut parts = Vec::new();
        for number in 1..=count {
            let size = part_length(asset, number).unwrap_or_default();
            if let Some(url) = self.put_link(asset, Piece::Part(number)).await? {
                parts.push(PartBody {
                    number,
                    url,
                    size_bytes: size,
                    received: there.get(&number) == Some(&size),
                });
            }
        }
        Ok(parts)
    }
}
