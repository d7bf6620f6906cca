//! What a workspace's ready uploads and imports tell about a request before it is planned.

use std::sync::Arc;

use actors::ports::Coordinator;
use cluster::model::LogTime;
use serde_json::Value;

use crate::composition::Outline;
use crate::context::Shared;
use crate::plan::{Probe, asset_of};

/// The uploads and imports of one workspace that were ready at one time.
pub(crate) struct ReadyAssets {
    coordinator: Arc<dyn Coordinator>,
    workspace: String,
    time: LogTime,
}

impl Shared {
    /// Those that are ready now.
    pub(crate) fn ready_assets(&self, workspace: &str) -> ReadyAssets {
        ReadyAssets {
            coordinator: Arc::clone(&self.parts.coordinator),
            workspace: workspace.to_owned(),
            time: self.now(),
        }
    }
}

impl ReadyAssets {
    /// Those that were ready at `time`.
    pub(crate) fn ready_by(self, time: LogTime) -> Self {
        Self { time, ..self }
    }

    /// The probe of the one that `url` names.
    pub(crate) fn probe(&self, url: &str) -> Option<Probe> {
        let id = asset_of(url)?;
        let state = self.coordinator.state();
        let asset = state.assets.get(&id)?;
        if asset.new.workspace != self.workspace || asset.settled_at? > self.time {
            return None;
        }
        serde_json::from_str(&asset.ingested.as_ref()?.probe).ok()
    }

    /// The outline of a composition, whose planned duration includes their lengths.
    pub(crate) fn outline(&self, composition: &Value) -> Option<Outline> {
        crate::plan::outline_with_probes(composition, &|url| self.probe(url))
    }
}
