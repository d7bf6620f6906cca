//! Holds a workspace to the uploads, imports and probes that it may have open at once, and to the
//! bytes that it may keep.

use std::collections::BTreeSet;

use cluster::State;
use cluster::model::{Asset, AssetId, AssetKind, IdempotencyRow, NewAsset};

use super::quota::stored;
use super::reservations::Reserved;
use super::reserve::{coming, queue_full, reserved_by};
use crate::context::Edge;
use crate::creation::is_replayable;
use crate::error::{ApiError, Code};

/// Nobody knows the length of an import before it is there. Until then it counts as a tenth of the
/// quota, and at most as this many bytes: so few can be begun just below the line, and a small quota
/// still allows several.
const ASSUMED_IMPORT: u64 = 100 << 20;

/// An asset, or bytes of one, that applied state may not count yet.
#[derive(Debug, Clone)]
pub(crate) struct ComingAsset {
    asset: AssetId,
    workspace: String,
    /// As declared or announced; 0 where nobody knows.
    bytes: u64,
    /// Of several requests with one key one makes an asset.
    key: Option<IdempotencyRow>,
}

/// What a workspace has open and keeps, reservations included.
#[derive(Debug, Clone, Copy, Default)]
struct Holdings {
    /// Uploads, imports and probes that are not settled.
    open: usize,
    /// Those of them that are imports.
    imports: u64,
    /// Bytes that are stored, declared or announced. 0 without a quota.
    bytes: u64,
}

/// Reserves what a new upload, import or probe is about to take.
///
/// # Errors
/// 429 when the workspace has as many open as it may, 402 when it keeps as many bytes as it may or
/// would with this one.
pub(crate) async fn reserve_asset(
    edge: &Edge,
    new: &NewAsset,
) -> Result<Reserved<ComingAsset>, ApiError> {
    let wanted = ComingAsset {
        asset: new.asset,
        workspace: new.workspace.clone(),
        bytes: new.size.unwrap_or(0),
        key: new.idempotency.clone(),
    };
    let reserve = move |edge: &Edge| {
        let holdings = Holdings::of(edge, &wanted.workspace, wanted.key.as_ref());
        // A request that repeats one which came a moment earlier makes nothing.
        let is_made = wanted.key.as_ref().is_some_and(|row| {
            let place = (wanted.workspace.clone(), row.scope.clone(), row.key.clone());
            is_replayable(&edge.state(), &place)
        });
        if !is_made {
            let limit = edge.config().limits.queued_per_workspace;
            if holdings.open >= limit {
                let what = "unfinished uploads, imports and probes";
                return Err(queue_full(holdings.open, what, limit)?);
            }
            if wanted.asset.kind != AssetKind::Probe {
                holdings.admit_bytes(edge, &wanted.workspace, wanted.bytes)?;
            }
        }
        Ok(edge.coming_assets.add(wanted.asset.ulid, wanted))
    };
    edge.in_turn(&new.workspace, reserve).await?
}

/// Reserves the bytes of an upload whose length was not declared, before its body is read: as many
/// as the request announces, or all that the workspace may still keep. Returns how many they are;
/// nothing without a quota.
///
/// # Errors
/// 402 when the workspace keeps as much as it may, or would with the bytes announced.
pub(crate) async fn reserve_body(
    edge: &Edge,
    asset: &Asset,
    announced: Option<u64>,
) -> Result<Option<(Reserved<ComingAsset>, u64)>, ApiError> {
    let workspace = asset.new.workspace.clone();
    let Some(most) = edge.quota_of(&workspace).bytes else {
        return Ok(None);
    };
    let (id, owner) = (asset.id(), workspace.clone());
    let reserve = move |edge: &Edge| {
        let holdings = Holdings::of(edge, &owner, None);
        let left = most.saturating_sub(holdings.taken(most));
        let bytes = announced.unwrap_or(left);
        holdings.admit_bytes(edge, &owner, bytes)?;
        let coming = ComingAsset {
            asset: id,
            workspace: owner,
            bytes,
            key: None,
        };
        let reserved = edge.coming_assets.add(edge.fresh_ulid().0, coming);
        Ok(Some((reserved, bytes)))
    };
    edge.in_turn(&workspace, reserve).await?
}

/// Whether the workspace may begin another render, whose length nobody knows: one that keeps less
/// than it may can cross the line. Imports count with their bytes, once these are there. Called in
/// the turn of the workspace.
///
/// # Errors
/// 402 when it may not.
pub(crate) fn within_bytes(
    edge: &Edge,
    workspace: &str,
    key: Option<&IdempotencyRow>,
) -> Result<(), ApiError> {
    if edge.quota_of(workspace).bytes.is_none() {
        return Ok(());
    }
    let holdings = Holdings {
        imports: 0,
        ..Holdings::of(edge, workspace, key)
    };
    holdings.admit_bytes(edge, workspace, 0)
}

impl Holdings {
    /// Those of `workspace`, beside which a request with `key` is admitted. Called in the turn of
    /// the workspace.
    fn of(edge: &Edge, workspace: &str, key: Option<&IdempotencyRow>) -> Self {
        // Before applied state: what is no longer reserved by then is in it.
        let reserved = edge
            .coming_assets
            .select(|coming| coming.workspace == workspace);
        let renders = reserved_by(edge, workspace);
        let state = edge.state();
        let mut holdings = Self::default();
        if edge.quota_of(workspace).bytes.is_some() {
            holdings.bytes = coming(&state, &renders, key)
                .iter()
                .map(|render| render.request_bytes)
                .fold(stored(edge, &state, workspace), u64::saturating_add);
        }
        let open = state
            .open_assets
            .keys()
            .filter_map(|id| state.assets.get(id));
        for asset in open.filter(|asset| asset.new.workspace == workspace) {
            holdings.count(asset.id());
        }
        holdings.add_reserved(&state, &reserved, key);
        holdings
    }

    /// Adds what applied state does not count.
    fn add_reserved(
        &mut self,
        state: &State,
        reserved: &[ComingAsset],
        key: Option<&IdempotencyRow>,
    ) {
        let key_of = |row: &IdempotencyRow| (row.scope.clone(), row.key.clone());
        let mut keys: BTreeSet<_> = key.map(key_of).into_iter().collect();
        for coming in reserved {
            let is_counted = match state.assets.get(&coming.asset) {
                // The body of an upload whose length was not declared counts once it has arrived.
                Some(asset) => asset.new.size.is_some() || asset.arrival.is_some(),
                None => {
                    let key = coming.key.as_ref().map(key_of);
                    let is_repeated = key.is_some_and(|key| !keys.insert(key));
                    if !is_repeated {
                        self.count(coming.asset);
                    }
                    is_repeated
                }
            };
            if !is_counted {
                self.bytes = self.bytes.saturating_add(coming.bytes);
            }
        }
    }

    fn count(&mut self, asset: AssetId) {
        self.open += 1;
        self.imports += u64::from(asset.kind == AssetKind::Import);
    }

    /// Bytes set aside for imports that are under way, of a quota of `most`.
    fn assumed(self, most: u64) -> u64 {
        self.imports
            .saturating_mul((most / 10).clamp(1, ASSUMED_IMPORT))
    }

    /// What counts against a quota of `most`.
    fn taken(self, most: u64) -> u64 {
        self.bytes.saturating_add(self.assumed(most))
    }

    /// Whether the workspace may keep `more` bytes. Where nobody knows how many there will be, `more`
    /// is 0: then a workspace that is below the line may cross it.
    fn admit_bytes(self, edge: &Edge, workspace: &str, more: u64) -> Result<(), ApiError> {
        let Some(most) = edge.quota_of(workspace).bytes else {
            return Ok(());
        };
        let (bytes, assumed, taken) = (self.bytes, self.assumed(most), self.taken(most));
        if taken < most && taken.saturating_add(more) <= most {
            return Ok(());
        }
        let aside = match assumed {
            0 => String::new(),
            _ => format!(", and {assumed} more are reserved for imports in progress"),
        };
        let message = format!(
            "Storage quota exceeded: the workspace stores {bytes} of {most} bytes{aside}. \
             Uploads, outputs and the requests of renders count until they expire or are purged."
        );
        Err(ApiError::new(Code::QuotaExceeded, message))
    }
}
