//! The values of an element's `extra` fields, which the released structs cannot hold.

use serde::{Deserialize, Serialize};

use super::target::Target;
use super::{Element, KeyTime, Keyframes, Visual};
use crate::composition::{Keyframe, Length};

/// The largest sigma of `filter_blur` and `backdrop_blur`.
pub(crate) const MAX_BLUR: f64 = 500.0;

/// The default is an element without such fields.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Added {
    /// The sigma of `filter_blur`, in units of the box.
    pub(crate) filter_blur: f64,
    /// The exposure of its own or its inherited `motion_blur`, as a fraction of a frame. 0 is none.
    pub(crate) exposure: f64,
    /// An element with any also has `keyframes`, which may be empty.
    pub(crate) tracks: Vec<Track>,
    /// Ascending by field and keyframe.
    pub(crate) aims: Vec<Aim>,
    pub(crate) removes_background: bool,
}

/// A keyframe whose value is a point on another element. A target in the field itself becomes the field's only keyframe.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Aim {
    pub(crate) field: AimedField,
    /// The keyframe's index.
    pub(crate) key: usize,
    /// Whether the request has it in `keyframes`.
    pub(crate) is_keyframe: bool,
    pub(crate) target: Target,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum AimedField {
    X,
    Y,
    Focus,
}

impl AimedField {
    pub(crate) const ALL: [Self; 3] = [Self::X, Self::Y, Self::Focus];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::X => "x",
            Self::Y => "y",
            Self::Focus => "focus",
        }
    }

    /// The scene in whose content the target's point is measured. `None`: the canvas.
    pub(crate) fn container(self, follower: &Element) -> Option<usize> {
        match self {
            Self::X | Self::Y => follower.common().parent,
            Self::Focus => Some(follower.index),
        }
    }
}

impl Aim {
    /// The path of its `of` within the element.
    pub(crate) fn path(&self) -> String {
        let field = self.field.name();
        if self.is_keyframe {
            format!("keyframes.{field}[{}].value.of", self.key)
        } else {
            format!("{field}.of")
        }
    }
}

/// Keyframes that [`Keyframes`] has no member for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Track {
    pub(crate) property: Property,
    /// A plain number counts as pixels.
    pub(crate) keys: Vec<Keyframe<Length>>,
}

/// What a [`Track`] animates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Property {
    FilterBlur,
    BackdropBlur,
    ShadowBlur,
    ShadowX,
    ShadowY,
    /// Of the effect with this index.
    Intensity(usize),
    CounterValue,
}

impl Property {
    /// The path of its keyframes within the element.
    pub(crate) fn path(self) -> String {
        match self {
            Self::FilterBlur => "keyframes.filter_blur".to_owned(),
            Self::BackdropBlur => "keyframes.backdrop_blur".to_owned(),
            Self::ShadowBlur => "keyframes.shadow_blur".to_owned(),
            Self::ShadowX => "keyframes.shadow_x".to_owned(),
            Self::ShadowY => "keyframes.shadow_y".to_owned(),
            Self::Intensity(effect) => format!("effects[{effect}].keyframes.intensity"),
            Self::CounterValue => "counter.keyframes.value".to_owned(),
        }
    }
}

static NOTHING_ADDED: Added = Added {
    filter_blur: 0.0,
    exposure: 0.0,
    tracks: Vec::new(),
    aims: Vec::new(),
    removes_background: false,
};

impl Visual {
    pub(crate) fn added(&self) -> &Added {
        self.item
            .as_ref()
            .map_or(&NOTHING_ADDED, |item| &item.added)
    }

    /// `None`: it has no `extra` field.
    pub(crate) fn added_mut(&mut self) -> Option<&mut Added> {
        Some(&mut self.item.as_mut()?.added)
    }

    pub(crate) fn track(&self, property: Property) -> Option<&[Keyframe<Length>]> {
        let mut tracks = self.added().tracks.iter();
        Some(&tracks.find(|track| track.property == property)?.keys)
    }
}

impl Element {
    pub(crate) fn aims(&self) -> &[Aim] {
        self.visual().map_or(&[], |visual| &visual.added().aims)
    }

    /// Whether it has `remove_background`.
    #[doc(hidden)]
    pub fn removes_background(&self) -> bool {
        self.visual()
            .is_some_and(|visual| visual.added().removes_background)
    }

    /// Visits the times of each of its tracks, with the track's path within the element.
    pub(crate) fn visit_key_times(&mut self, mut visit: impl FnMut(&str, Vec<&mut KeyTime>)) {
        let own = self
            .common_mut()
            .keyframes
            .iter_mut()
            .flat_map(Keyframes::times_mut);
        for (name, times) in own.filter(|(_, times)| !times.is_empty()) {
            visit(&format!("keyframes.{name}"), times);
        }
        let added = self.visual_mut().and_then(Visual::added_mut);
        for track in added.into_iter().flat_map(|added| &mut added.tracks) {
            let times = track.keys.iter_mut().map(|key| &mut key.at);
            visit(&track.property.path(), times.collect());
        }
    }
}
