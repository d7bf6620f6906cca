//! What pictures can do beside lying on the canvas: a row each, from which validation, documents and
//! `/v1/capabilities` are made.

mod blends;
mod effects;
mod letters;
mod mixings;
mod motions;
mod moves;
mod poses;
mod presets;
mod transitions;

pub use crate::filters::backdrop::Backdrop;
pub use crate::filters::matte::MaskMode;
pub use crate::filters::outline::outline;
pub use crate::filters::shift::Shift;
pub use blends::{BLENDS, Blend};
pub use effects::{EFFECTS, Echo, Effect, Look, Program};
pub use motions::{Exit, MOTIONS, Motion};
pub use presets::{PRESETS, Preset, Rhythm};
pub use transitions::{Face, Mixing, Moment, TRANSITIONS, Transition};

/// A row of one of the lists. It is compared by its name, and written as that.
macro_rules! row {
    ($row:ident in $rows:ident $(or $unlisted:ident)?) => {
        impl PartialEq for $row {
            fn eq(&self, other: &Self) -> bool {
                self.name == other.name
            }
        }

        impl Eq for $row {}

        impl std::hash::Hash for $row {
            fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
                self.name.hash(state);
            }
        }

        impl serde::Serialize for $row {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.name)
            }
        }

        impl<'de> serde::Deserialize<'de> for &'static $row {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let name = <String as serde::Deserialize>::deserialize(deserializer)?;
                let row = $rows.iter()$(.chain(&$unlisted))?.find(|row| row.name == name);
                row.ok_or_else(|| serde::de::Error::custom(format!("no row is called `{name}`")))
            }
        }
    };
}
use row;

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn no_two_items_of_a_list_have_one_name() {
        let presets = PRESETS.iter();
        let lists: [Vec<&str>; 5] = [
            BLENDS.iter().map(|row| row.name).collect(),
            EFFECTS.iter().map(|row| row.name).collect(),
            MOTIONS.iter().map(|row| row.name).collect(),
            TRANSITIONS.iter().map(|row| row.name).collect(),
            presets
                .flat_map(|row| row.aliases.iter().copied().chain([row.name]))
                .collect(),
        ];
        assert_eq!(lists.each_ref().map(Vec::len), [12, 47, 43, 45, 34]);
        for list in lists {
            let distinct: BTreeSet<&str> = list.iter().copied().collect();
            assert_eq!(distinct.len(), list.len());
        }
    }
}
