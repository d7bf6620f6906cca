//! What assets, deliveries, batches and projects contribute to the index.

use super::Index;
use super::change::{Change, edit};
use crate::model::{
    Arrival, Asset, AssetKind, AssetStatus, Delivery, DeliveryAttempt, DeliveryStatus, EndpointId,
    Project, Target,
};
use crate::state::RenderBatch;
use crate::state::trim::is_transient;

/// What lists of assets can filter on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct AssetGroup {
    pub(super) kind: AssetKind,
    /// The asset's status.
    pub status: AssetStatus,
    /// Whether it is ready, and was detected as video or audio.
    pub is_playable: bool,
}

/// What lists of deliveries can filter on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeliveryGroup {
    /// `None` for a request's own webhook URL.
    pub endpoint: Option<EndpointId>,
    /// The delivery's status.
    pub status: DeliveryStatus,
    /// Whether a logged attempt got a 2xx response.
    pub has_success: bool,
    /// Whether a logged attempt did not.
    pub has_failure: bool,
}

impl Index {
    pub(super) fn asset(&mut self, change: Change, asset: &Asset) {
        let id = asset.id();
        let file = asset.ingested.as_ref();
        let has_type =
            |prefix: &str| file.is_some_and(|file| file.content_type.starts_with(prefix));
        let group = AssetGroup {
            kind: id.kind,
            status: asset.status,
            is_playable: has_type("video/") || has_type("audio/"),
        };
        let arrival = asset.arrival.as_ref();
        let arrived = arrival.map(|(Arrival::Whole { size, .. } | Arrival::Parts { size })| *size);
        edit(&mut self.workspaces, &asset.new.workspace, |own| {
            change.member_at(&mut own.assets, &group, id.ulid);
            if id.kind == AssetKind::Probe {
                return;
            }
            if asset.status != AssetStatus::Failed {
                let size = file
                    .map(|file| file.object.size)
                    .or(arrived)
                    .or(asset.new.size);
                change.total(&mut own.input_bytes, size.unwrap_or(0));
            } else if let Some((at, size)) = asset.settled_at.zip(arrived) {
                change.total_at(&mut own.failed_bytes, &at, size);
            }
        });
        let Some(at) = asset.settled_at else {
            return;
        };
        let retained = (asset.retained_from().unwrap_or(at), id);
        if is_transient(asset) {
            change.member(&mut self.transient_assets, retained);
        } else {
            change.member(&mut self.ready_assets, retained);
        }
        if id.kind == AssetKind::Upload {
            change.member(&mut self.upload_deadlines, (at, id));
            change.member(&mut self.upload_deadlines, (at.max(asset.expires_at), id));
        }
    }

    pub(super) fn delivery(&mut self, change: Change, delivery: &Delivery) {
        let is_success = |attempt: &DeliveryAttempt| matches!(attempt.status, Some(200..=299));
        let group = DeliveryGroup {
            endpoint: match delivery.target {
                Target::Endpoint(endpoint) => Some(endpoint),
                Target::Url(_) => None,
            },
            status: delivery.status,
            has_success: delivery.attempts.iter().any(is_success),
            has_failure: !delivery.attempts.iter().all(is_success),
        };
        edit(&mut self.workspaces, &delivery.workspace, |own| {
            change.member_at(&mut own.deliveries, &group, delivery.id.0);
            if let Some(at) = delivery.settled_at {
                change.member(&mut own.settled_deliveries, (at, delivery.id));
            }
            if let Some((endpoint, attempt)) = group.endpoint.zip(delivery.attempts.last()) {
                change.member_at(&mut own.last_attempts, &endpoint, (attempt.at, delivery.id));
            }
        });
    }

    pub(super) fn batch(&mut self, change: Change, batch: &RenderBatch) {
        edit(&mut self.workspaces, &batch.new.workspace, |own| {
            change.member_at(&mut own.batches, &batch.status, batch.new.id.0);
            for object in batch.objects() {
                change.total(&mut own.input_bytes, object.size);
            }
        });
        if let Some(at) = batch.finished_at {
            change.member(&mut self.finished_batches, (at, batch.new.id));
        }
    }

    pub(super) fn project(&mut self, change: Change, project: &Project) {
        edit(&mut self.workspaces, &project.workspace, |own| {
            change.member(&mut own.projects, project.id.0);
            for document in project.documents.values() {
                change.total(&mut own.input_bytes, document.size);
            }
        });
    }
}
