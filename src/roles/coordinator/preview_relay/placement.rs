//! Chooses the render node for a preview.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use actors::Inventories;
use cluster::model::{NodeId, ObjectRef, Requirement};
use framelane_composition::capability::Capability;

use crate::plan::asset_of;
use crate::worker::host::PreviewRequest;
use crate::worker::order;

/// Previews in progress at which a node's cached sources stop being worth the wait.
const BUSY: usize = 4;

/// What a preview needs of a node.
#[derive(Debug, Default)]
pub(super) struct Needs {
    fonts: BTreeSet<String>,
    uploads: Vec<ObjectRef>,
    urls: Vec<String>,
    /// Unlike the others, this rules nodes out.
    requirement: Option<Requirement>,
}

impl Needs {
    /// Nothing, for a request that this build cannot read.
    pub(super) fn of(request: &[u8]) -> Self {
        let Ok((request, _)) = order::decode_with_late::<PreviewRequest>(request) else {
            return Self::default();
        };
        let urls: Vec<String> = request
            .shown_sources()
            .into_iter()
            .map(|used| used.url)
            .collect();
        let shown: BTreeSet<_> = urls.iter().filter_map(|url| asset_of(url)).collect();
        Self {
            fonts: request.composition.font_families(),
            requirement: request
                .composition
                .first_cutout()
                .map(|_| Capability::People.requirement()),
            uploads: request
                .assets
                .into_iter()
                .filter(|(id, _)| shown.contains(id))
                .map(|(_, object)| object)
                .collect(),
            urls,
        }
    }

    /// Whether `node` can draw it.
    pub(super) fn admits(&self, node: NodeId, inventories: &Inventories) -> bool {
        let meets = |requirement| inventories.of(node).meets(requirement);
        self.requirement.as_ref().is_none_or(meets)
    }

    /// Ties are broken by a hash of the URLs, so that scrubbing stays on the node that fetched and probed them.
    pub(super) fn best_node(
        &self,
        loads: &BTreeMap<NodeId, usize>,
        inventories: &Inventories,
    ) -> Option<NodeId> {
        let capable = loads
            .iter()
            .filter(|(node, _)| self.admits(**node, inventories));
        let ranked = capable.map(|(&node, &load)| {
            let has = inventories.of(node);
            let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one((&self.urls, node));
            (
                has.missing_fonts(&self.fonts),
                load / BUSY,
                has.missing_bytes(&self.uploads),
                load,
                hash,
                node,
            )
        });
        ranked.min().map(|(.., node)| node)
    }
}

#[cfg(test)]
mod tests {
    use actors::Inventory;
    use cluster::State;
    use cluster::model::{Digest, ObjectKey};

    use super::*;

    #[test]
    fn cached_sources_win_until_the_node_is_busy_and_fonts_always() {
        let upload = ObjectRef {
            key: ObjectKey(String::new()),
            sha256: Digest([1; 32]),
            size: 100,
        };
        let fonts = BTreeSet::from(["Brand".to_owned()]);
        let inventories = Inventories::default();
        let inventory = Inventory {
            sources: [Inventory::source_id(upload.sha256)].into(),
            fonts: fonts.clone(),
            ..Inventory::default()
        };
        inventories.update(NodeId(2), inventory, &State::default());
        let best = |needs: &Needs, load| {
            needs
                .best_node(&[(NodeId(1), 0), (NodeId(2), load)].into(), &inventories)
                .unwrap()
                .0
        };
        let clip = Needs {
            uploads: vec![upload],
            ..Needs::default()
        };
        let title = Needs {
            fonts,
            ..Needs::default()
        };
        assert_eq!([best(&clip, 3), best(&clip, 4), best(&title, 9)], [2, 1, 2]);
    }
}
