//! Selects a page of uploads or imports.

use std::ops::Bound;
use std::sync::Arc;

use cluster::State;
use cluster::model::{Asset, AssetId, AssetKind};

use super::pages::{Page, PageRequest};

/// Selects a workspace's assets of one kind that match `filter`, newest first.
pub(super) fn asset_page(
    kind: AssetKind,
    filter: impl Fn(&Asset) -> bool,
) -> impl FnOnce(&State, &str, &PageRequest) -> Page<Arc<Asset>> {
    move |state, workspace, page| {
        let id = |ulid| AssetId { kind, ulid };
        let end = page.after.map_or(Bound::Included(id(u128::MAX)), |after| {
            Bound::Excluded(id(after))
        });
        let assets = state
            .assets
            .range((Bound::Included(id(0)), end))
            .rev()
            .map(|(_, asset)| asset);
        let shown = assets.filter(|asset| asset.new.workspace == workspace && filter(asset));
        page.of(shown.map(Arc::clone), |asset| asset.id().ulid)
    }
}
