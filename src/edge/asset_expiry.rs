//! When uploads and imports expire. Using one does not extend its retention, so clients are told in time.

use std::time::Duration;

use cluster::model::{Asset, AssetStatus, LogTime};

use crate::composition::{Composition, Warning, WarningCode};
use crate::context::Shared;
use crate::plan::assets_used;
use crate::timestamp::rfc3339;

/// The end of the year 9999, and of RFC 3339.
const LATEST: LogTime = LogTime(253_402_300_799_999);

impl Shared {
    /// The `retained_until` of an upload or import.
    pub(crate) fn retained_until(&self, asset: &Asset) -> Option<String> {
        let (_, end) = self.retention_of(asset)?;
        (end <= LATEST).then(|| rfc3339(end))
    }

    fn retention_of(&self, asset: &Asset) -> Option<(Duration, LogTime)> {
        let ready = asset
            .settled_at
            .filter(|_| asset.status == AssetStatus::Ready)?;
        self.parts.observer.asset_retention(ready)
    }

    /// A warning for each file that `composition` uses in the last quarter of its retention, unless a project keeps it.
    pub(crate) fn expiry_warnings(
        &self,
        workspace: &str,
        composition: &Composition,
    ) -> Vec<Warning> {
        let state = self.state();
        let mut warnings = Vec::new();
        for (id, path) in assets_used(composition) {
            let asset = state
                .assets
                .get(&id)
                .filter(|asset| asset.new.workspace == workspace);
            let mut projects = state.library.projects.values();
            if let Some((retention, end)) = asset.and_then(|asset| self.retention_of(asset))
                && Duration::from_millis(end.millis_since(self.now())) <= retention / 4
                && end <= LATEST
                && !projects.any(|project| project.assets.contains_key(&id))
            {
                let message = format!(
                    "{id} is retained until {}, and later renders with it will fail; upload or import it again, or \
                     name it in a project",
                    rfc3339(end)
                );
                warnings.push(Warning::of(&path, WarningCode::SourceExpiring, message));
            }
        }
        warnings
    }
}
