//! The order in which relative times can be resolved.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Composition, Element, RelativeDuration};

/// A time that may depend on others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Unknown {
    /// The start of the element with this index.
    Start(usize),
    /// The duration of the element with this index.
    Duration(usize),
    /// The end of the output.
    OutputEnd,
}

impl Unknown {
    /// The index of its element.
    pub fn element(self) -> Option<usize> {
        match self {
            Self::Start(index) | Self::Duration(index) => Some(index),
            Self::OutputEnd => None,
        }
    }

    /// The path of the field that states it.
    pub fn path(self, composition: &Composition) -> String {
        match self {
            Self::Start(index) => format!("{}.time", composition.path_of(index)),
            Self::Duration(index) => format!("{}.duration", composition.path_of(index)),
            Self::OutputEnd => "duration".to_owned(),
        }
    }
}

/// The elements that a scene without `duration` lasts for.
pub fn extending<'a>(
    composition: &'a Composition,
    scene: &Element,
) -> impl Iterator<Item = &'a Element> + use<'a> {
    let children = composition.timed_children(Some(scene.index));
    children.into_iter().filter(|child| {
        child.is_visible() && child.common().relative_duration != Some(RelativeDuration::End)
    })
}

/// The scenes that can cut off the clip `id` but not `captions`, if those follow it.
pub fn scenes_of_followed<'a>(
    composition: &'a Composition,
    captions: &'a Element,
    id: &str,
) -> impl Iterator<Item = &'a Element> + use<'a> {
    let clip = composition
        .element(id)
        .filter(|_| captions.followed() == Some(id));
    let scenes = clip
        .into_iter()
        .flat_map(|clip| composition.ancestors(clip));
    scenes.filter(|scene| {
        composition
            .ancestors(captions)
            .all(|own| own.index != scene.index)
    })
}

/// The times that each relative time is computed from.
pub(crate) fn dependencies(composition: &Composition) -> BTreeMap<Unknown, Vec<Unknown>> {
    let index_of = |id: &String| Some(composition.element(id)?.index);
    let end_of = |index: Option<usize>| {
        index
            .into_iter()
            .flat_map(|index| [Unknown::Start(index), Unknown::Duration(index)])
    };
    let mut needs: BTreeMap<Unknown, Vec<Unknown>> = BTreeMap::new();
    let last = composition
        .relative_end
        .as_ref()
        .and_then(|end| index_of(&end.until));
    needs.insert(Unknown::OutputEnd, end_of(last).collect());
    for element in &composition.elements {
        let (start, common) = (Unknown::Start(element.index), element.common());
        if element.has_relative_start() {
            let time = common.relative_time.as_ref();
            let after = time.and_then(|time| index_of(time.after.as_ref()?));
            let after = after.or_else(|| element.scene()?.follows);
            let with = time.and_then(|time| index_of(time.with.as_ref()?));
            let starts = with.into_iter().chain(common.parent).map(Unknown::Start);
            needs.insert(start, end_of(after).chain(starts).collect());
        }
        let inputs = match &common.relative_duration {
            Some(RelativeDuration::End) if common.parent.is_none() => {
                vec![start, Unknown::OutputEnd]
            }
            Some(RelativeDuration::End) => end_of(common.parent).chain([start]).collect(),
            Some(RelativeDuration::Of(share)) => {
                Vec::from_iter(index_of(&share.of).map(Unknown::Duration))
            }
            Some(RelativeDuration::Until(end)) => {
                let scenes = scenes_of_followed(composition, element, &end.until);
                let ends = scenes.flat_map(|scene| end_of(Some(scene.index)));
                end_of(index_of(&end.until))
                    .chain(ends)
                    .chain([start])
                    .collect()
            }
            None if element.scene().is_some() && common.duration.is_none() => {
                let ends =
                    extending(composition, element).flat_map(|child| end_of(Some(child.index)));
                ends.chain([start]).collect()
            }
            None => continue,
        };
        needs.insert(Unknown::Duration(element.index), inputs);
    }
    needs
}

/// Each relative time after those that it needs, or one that is part of a cycle. The output's end comes as late as
/// possible, so that it can be derived from all elements that do not depend on it.
pub fn timing_order(composition: &Composition) -> Result<Vec<Unknown>, Unknown> {
    order_of(dependencies(composition))
}

/// The same for given dependencies.
pub(crate) fn order_of(
    mut needs: BTreeMap<Unknown, Vec<Unknown>>,
) -> Result<Vec<Unknown>, Unknown> {
    let mut dependents = BTreeMap::<Unknown, Vec<Unknown>>::new();
    let mut waiting = BTreeMap::new();
    for (time, inputs) in &needs {
        let mut count = 0_usize;
        for input in inputs.iter().filter(|input| needs.contains_key(input)) {
            dependents.entry(*input).or_default().push(*time);
            count += 1;
        }
        waiting.insert(*time, count);
    }
    let unblocked = waiting.iter().filter(|(_, count)| **count == 0);
    let mut ready: BTreeSet<Unknown> = unblocked.map(|(time, _)| *time).collect();
    let mut order = Vec::new();
    while let Some(time) = ready.pop_first() {
        needs.remove(&time);
        order.push(time);
        for dependent in dependents.remove(&time).unwrap_or_default() {
            if let Some(count) = waiting.get_mut(&dependent) {
                *count -= 1;
                ready.extend((*count == 0).then_some(dependent));
            }
        }
    }
    if let Some(&first) = needs.keys().next() {
        let blocker = |time: &Unknown| {
            let mut inputs = needs[time].iter().copied();
            inputs.find(|input| needs.contains_key(input))
        };
        let mut chain = std::iter::successors(Some(first), blocker);
        return Err(chain.nth(needs.len()).unwrap_or(first));
    }
    Ok(order)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_first_time_that_is_ready_comes_next(
            needs in prop::collection::btree_map(0..12_usize, prop::collection::vec(0..24_usize, 0..3), 0..12),
        ) {
            let starts = |inputs: Vec<usize>| Vec::from_iter(inputs.into_iter().map(Unknown::Start));
            let mut needs: BTreeMap<_, _> = needs.into_iter().map(|(index, inputs)| (Unknown::Start(index), starts(inputs))).collect();
            let order = order_of(needs.clone());
            let mut expected = Vec::new();
            while let Some(ready) = needs.keys().copied().find(|time| needs[time].iter().all(|input| !needs.contains_key(input))) {
                needs.remove(&ready);
                expected.push(ready);
            }
            match order {
                Ok(order) => prop_assert!(needs.is_empty() && order == expected),
                Err(time) => prop_assert!(needs.values().flatten().any(|input| *input == time) && needs.contains_key(&time)),
            }
        }
    }
}
