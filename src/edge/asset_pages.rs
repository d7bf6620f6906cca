//! Selects a page of uploads or imports.

use std::sync::Arc;

use cluster::State;
use cluster::model::{Asset, AssetKind};
use cluster::state::AssetGroup;

use super::pages::{Page, PageRequest};

/// Selects a workspace's assets of one kind that match `filter`, newest first.
pub(super) fn asset_page(
    kind: AssetKind,
    filter: impl Fn(AssetGroup) -> bool,
) -> impl FnOnce(&State, &str, &PageRequest) -> Page<Arc<Asset>> {
    move |state, workspace, page| {
        let shown = state.list_assets(page.range(workspace), kind, filter);
        page.of(shown.map(Arc::clone), |asset| asset.id().ulid)
    }
}
