//! The models, voices and providers that render nodes offer, and the rejection of requests that need another.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use cluster::model::NodeState;
use cluster::state::Job;
use framelane_composition::capability::Capability;

use crate::admin::violation;
use crate::composition::{Violation, ViolationCode};
use crate::context::{Edge, Shared};
use crate::error::ApiError;
use crate::ports::{NodeDetails, NodeHealth};

/// The capabilities of all nodes.
#[derive(Debug, Clone, Default)]
pub(crate) struct Offers {
    names: BTreeSet<String>,
    /// The `waiting_reason` of those that refuse calls.
    outages: BTreeMap<String, String>,
}

impl Offers {
    fn of(nodes: &BTreeMap<u64, NodeDetails>) -> Self {
        let mut names: BTreeSet<String> = nodes
            .values()
            .flat_map(|node| &node.capabilities)
            .cloned()
            .collect();
        if nodes.values().any(|node| !node.speech_model.is_empty()) {
            names.insert(Capability::Transcription.name());
        }
        let outages = nodes
            .values()
            .flat_map(|node| node.outages.clone())
            .collect();
        Self { names, outages }
    }

    fn named(&self, prefix: &str) -> Vec<String> {
        let names = self
            .names
            .iter()
            .filter_map(|name| name.strip_prefix(prefix));
        names.map(str::to_owned).collect()
    }

    pub(crate) fn has(&self, capability: &Capability) -> bool {
        self.names.contains(&capability.name())
    }

    /// The local voices.
    pub(crate) fn voices(&self) -> Vec<String> {
        self.named(Capability::VOICES)
    }

    /// The providers that all workspaces may use, and those of `workspace`.
    pub(crate) fn providers(&self, workspace: Option<&str>) -> Vec<String> {
        let mut names = self.named(&Capability::providers_of(None));
        if workspace.is_some() {
            names.extend(self.named(&Capability::providers_of(workspace)));
        }
        names
    }

    /// Why `workspace` cannot have a capability.
    fn lack(&self, needed: &Capability, workspace: &str) -> Option<String> {
        let (name, offered) = match needed {
            Capability::Voice(Some(name)) => (name, self.voices()),
            Capability::Provider(name) => (name, self.providers(Some(workspace))),
            _ => return (!self.has(needed)).then(|| needed.advice()),
        };
        if offered.is_empty() {
            return Some(needed.advice());
        }
        (!offered.contains(name))
            .then(|| format!("{}, or use one of {}", needed.advice(), offered.join(", ")))
    }
}

impl Shared {
    /// The outage or fault, other than its own, that holds up `job`.
    pub(crate) async fn waiting_reason_of(&self, job: &Job) -> Option<String> {
        if !job.status.is_terminal()
            && let Some(wait) = self.state().wait_of(job)
        {
            return Some(wait.name().to_owned());
        }
        job.open_calls().next()?;
        let outages = self.recent_offers().await.outages;
        job.open_calls().find_map(|call| {
            outages
                .get(&call.stage.requirement.as_ref()?.capability)
                .cloned()
        })
    }

    /// The offers of up to a second ago, so that requests without an API key cannot load the leader.
    pub(crate) async fn recent_offers(&self) -> Offers {
        let mut recent = self.offers.lock().await;
        if let Some((offers, _)) = recent
            .as_ref()
            .filter(|(_, time)| time.elapsed() < Duration::from_secs(1))
        {
            return offers.clone();
        }
        let offers = Offers::of(&self.parts.observer.node_details().await);
        *recent = Some((offers.clone(), Instant::now()));
        offers
    }
}

impl Edge {
    /// A violation at the path of each `needed` capability that no node offers to `workspace`.
    pub(crate) async fn missing_capabilities(
        &self,
        workspace: &str,
        needed: &BTreeMap<Capability, String>,
    ) -> Result<Vec<Violation>, ApiError> {
        /// Nodes announce themselves to a new leader within some seconds.
        const ATTEMPTS: u32 = 80;
        let mut violations = Vec::new();
        for _ in 0..ATTEMPTS {
            if needed.is_empty() || self.is_scaled_to_zero() {
                return Ok(Vec::new());
            }
            let details = self.parts.observer.node_details().await;
            let offers = Offers::of(&details);
            let lacks = needed.iter().filter_map(|(capability, path)| {
                let message = offers.lack(capability, workspace)?;
                Some(violation(path, ViolationCode::UnsupportedFeature, &message))
            });
            violations = lacks.collect();
            if violations.is_empty() {
                return Ok(violations);
            }
            let nodes = self.parts.observer.nodes();
            if !details.is_empty()
                && nodes.iter().all(|(id, node)| {
                    node.health == NodeHealth::Dead || details.contains_key(&id.0)
                })
            {
                break;
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        // Without a leader, nothing is known.
        self.catch_up().await?;
        Ok(violations)
    }

    /// Whether the pool is empty by design, so that the capabilities of its next node are unknown.
    fn is_scaled_to_zero(&self) -> bool {
        let state = self.state();
        self.config().scale_to_zero
            && !self.parts.observer.nodes().iter().any(|(id, sight)| {
                let node = state.nodes.get(id);
                sight.health == NodeHealth::Live
                    && node.is_some_and(|node| node.state == NodeState::Ready)
            })
    }
}
