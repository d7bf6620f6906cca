//! Masking by a track matte. Each mode is a transition that the catalogue does not list: A is the element, B its mask.

use serde::{Deserialize, Serialize};

use crate::catalogue::{Mixing, Moment, Transition};
use crate::filter::{Filter, Node, kernels};

/// The property of a mask that becomes the opacity of the masked element.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MaskMode {
    /// Its alpha.
    Alpha,
    /// Its BT.709 luma over black.
    Luminance,
    /// One minus its alpha.
    AlphaInverted,
    /// One minus its luma.
    LuminanceInverted,
}

/// In the order of [`MaskMode`].
pub(crate) static MATTES: [Transition; 4] = [
    matte("alpha", |_| MaskMode::Alpha.filter()),
    matte("luminance", |_| MaskMode::Luminance.filter()),
    matte("alpha_inverted", |_| MaskMode::AlphaInverted.filter()),
    matte("luminance_inverted", |_| {
        MaskMode::LuminanceInverted.filter()
    }),
];

const fn matte(name: &'static str, filter: fn(&Moment) -> Filter) -> Transition {
    Transition {
        name,
        about: "A, masked by B.",
        mixing: Some(Mixing::Filter(filter)),
    }
}

impl MaskMode {
    /// Every mode.
    pub const ALL: [Self; 4] = [
        Self::Alpha,
        Self::Luminance,
        Self::AlphaInverted,
        Self::LuminanceInverted,
    ];

    /// The transition that draws it, which has the mode's name in the API.
    #[must_use]
    pub fn transition(self) -> &'static Transition {
        &MATTES[self as usize]
    }

    /// The mode that `transition` draws. `None`: it is a transition of the catalogue.
    #[must_use]
    pub fn of(transition: &Transition) -> Option<Self> {
        let mut modes = Self::ALL.into_iter();
        modes.find(|mode| mode.transition() == transition)
    }

    /// Whether the element shows where the mask is absent.
    #[must_use]
    pub fn is_inverted(self) -> bool {
        matches!(self, Self::AlphaInverted | Self::LuminanceInverted)
    }

    /// Whether the mask's colour counts.
    #[must_use]
    pub fn is_luminance(self) -> bool {
        matches!(self, Self::Luminance | Self::LuminanceInverted)
    }

    fn filter(self) -> Filter {
        let kernel = kernels::Matte {
            color: Node::source(),
            mask: Node::input(1),
            luminance: f64::from(self.is_luminance()),
            inverted: f64::from(self.is_inverted()),
        };
        Filter {
            cuts_alpha: true,
            ..kernel.finish()
        }
    }
}
