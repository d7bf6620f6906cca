//! When uploads and imports expire.

use cluster::model::{Asset, AssetStatus, LogTime};

use crate::context::Shared;
use crate::timestamp::rfc3339;

/// The end of the year 9999, and of RFC 3339.
const LATEST: LogTime = LogTime(253_402_300_799_999);

impl Shared {
    /// The `retained_until` of an upload or import.
    pub(crate) fn retained_until(&self, asset: &Asset) -> Option<String> {
        let start = asset
            .retained_from()
            .filter(|_| asset.status == AssetStatus::Ready)?;
        let end = self.parts.observer.asset_expiry(start)?;
        (end <= LATEST).then(|| rfc3339(end))
    }
}
