//! What a render node lacks that others have. Which node gets a render then decides its fate, so the node list warns.

use std::collections::BTreeSet;

use actors::Inventory;
use cluster::model::NodeId;

/// The capability that states `media.allow_private_networks`.
pub(crate) fn private_networks(is_allowed: bool) -> String {
    let value = if is_allowed { "allowed" } else { "denied" };
    format!("private-networks:{value}")
}

/// What the live nodes have between them.
pub(super) struct Fleet {
    fonts: BTreeSet<String>,
    /// The codecs that no node can encode.
    unencodable: BTreeSet<String>,
    /// A node that may download from private networks.
    permissive: Option<NodeId>,
}

impl Fleet {
    pub(super) fn of(live: &[(NodeId, &Inventory)]) -> Self {
        let inventories = || live.iter().map(|(_, inventory)| *inventory);
        let missing =
            inventories().map(|node| node.missing_encoders().map(str::to_owned).collect());
        let allowed = private_networks(true);
        Self {
            fonts: inventories()
                .flat_map(|node| node.fonts.iter().cloned())
                .collect(),
            unencodable: missing
                .reduce(|all: BTreeSet<String>, own| &all & &own)
                .unwrap_or_default(),
            permissive: live
                .iter()
                .find(|(_, node)| node.capabilities.contains(&allowed))
                .map(|(id, _)| *id),
        }
    }

    pub(super) fn missing_fonts(&self, node: &Inventory) -> Vec<String> {
        self.fonts.difference(&node.fonts).cloned().collect()
    }

    /// The node's own warnings, and those about its differences.
    pub(super) fn warnings(&self, node: &Inventory) -> Vec<String> {
        let mut warnings = node.warnings.clone();
        for codec in node
            .missing_encoders()
            .filter(|codec| !self.unencodable.contains(*codec))
        {
            warnings.push(format!(
                "it has no {codec} encoder, so such renders go to other nodes (see `framelane doctor`)"
            ));
        }
        if let Some(other) = self.permissive
            && node.capabilities.contains(&private_networks(false))
        {
            warnings.push(format!(
                "media.allow_private_networks is off here and on for node {other}, so sources in a private network \
                 fail at random: give all nodes the same [media] settings"
            ));
        }
        warnings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_differences_are_warned_of() {
        let denied = "private-networks:denied";
        let allowed = "private-networks:allowed";
        let no_vp9 = "missing-encoder:vp9";
        // A node's capability, another one's, and a part of the first one's warning.
        for (own, other, warning) in [
            (denied, allowed, Some("off here and on for node 2")),
            (denied, denied, None),
            (allowed, denied, None),
            ("speech", allowed, None),
            (no_vp9, "speech", Some("no vp9 encoder")),
            (no_vp9, no_vp9, None),
        ] {
            let [own, other] = [own, other].map(|capability| Inventory {
                capabilities: [capability.to_owned()].into(),
                ..Inventory::default()
            });
            let warnings = Fleet::of(&[(NodeId(1), &own), (NodeId(2), &other)]).warnings(&own);
            assert_eq!(
                warnings.len(),
                usize::from(warning.is_some()),
                "{warnings:?}"
            );
            assert!(
                warning.is_none_or(|part| warnings[0].contains(part)),
                "{warnings:?}"
            );
        }
    }
}
