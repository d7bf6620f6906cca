//! What this build understands and what of it renders, listed from what fields take.

use std::collections::BTreeMap;

use serde::Serialize;
use shaders::catalogue::{Blend, EFFECTS, Effect, Exit, MOTIONS, Motion, PRESETS, Transition};

use super::contract::{ElementType, Fit, Quality, RedactStyle, WordStyle};
use super::fields::names::Named;
use crate::output::{Container, VideoCodec};

/// The lists behind `GET /v1/capabilities`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Capabilities {
    /// Kinds of elements.
    pub elements: FeatureList,
    /// Containers.
    pub output_formats: FeatureList,
    /// Picture codecs.
    pub video_codecs: FeatureList,
    /// Named encoder settings.
    pub qualities: FeatureList,
    /// Ways a picture fills its box.
    pub fits: FeatureList,
    /// Ways a layer mixes with what lies under it.
    pub blend_modes: FeatureList,
    /// Movements of elements.
    pub motions: FeatureList,
    /// What each motion can be for a whole element: `entrance`, `exit` or `continuous`.
    pub motion_roles: BTreeMap<&'static str, Vec<&'static str>>,
    /// Names for how a text comes.
    pub animation_presets: FeatureList,
    /// Looks of spoken words.
    pub word_animations: FeatureList,
    /// Styles of `redact`.
    pub redact_styles: FeatureList,
    /// Looks of pictures.
    pub effects: FeatureList,
    /// Effects that flash faster than WCAG 2.3.1 allows.
    pub photosensitive_effects: Vec<&'static str>,
    /// Changes from one element to the next.
    pub transitions: FeatureList,
}

/// Names of one kind of feature.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FeatureList {
    /// They render.
    pub supported: Vec<&'static str>,
    /// The contract has them; this build answers `unsupported_feature`.
    pub unsupported: Vec<&'static str>,
}

impl FeatureList {
    fn of<T: Named>() -> Self {
        let names = |is_rendered| {
            let those = T::all().filter(move |one| one.is_rendered() == is_rendered);
            those.map(T::name).collect()
        };
        Self {
            supported: names(true),
            unsupported: names(false),
        }
    }
}

fn roles(motion: &Motion) -> Vec<&'static str> {
    match motion.exit {
        Exit::Never if motion.loops || !motion.hides => vec!["continuous"],
        Exit::Never | Exit::ReversedByCharacter => vec!["entrance"],
        Exit::Reversed => vec!["entrance", "exit"],
        Exit::Always => vec!["exit"],
    }
}

/// What this build can do.
pub fn capabilities() -> Capabilities {
    Capabilities {
        elements: FeatureList::of::<ElementType>(),
        output_formats: FeatureList::of::<Container>(),
        video_codecs: FeatureList::of::<VideoCodec>(),
        qualities: FeatureList::of::<Quality>(),
        fits: FeatureList::of::<Fit>(),
        blend_modes: FeatureList::of::<&'static Blend>(),
        motions: FeatureList::of::<&'static Motion>(),
        motion_roles: MOTIONS.iter().map(|row| (row.name, roles(row))).collect(),
        animation_presets: FeatureList {
            supported: PRESETS.iter().map(|row| row.name).collect(),
            unsupported: Vec::new(),
        },
        word_animations: FeatureList::of::<WordStyle>(),
        redact_styles: FeatureList::of::<RedactStyle>(),
        effects: FeatureList::of::<&'static Effect>(),
        photosensitive_effects: EFFECTS
            .iter()
            .filter(|row| row.is_photosensitive())
            .map(|row| row.name)
            .collect(),
        transitions: FeatureList::of::<&'static Transition>(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_separate_what_renders_from_what_the_contract_has() {
        let capabilities = capabilities();
        let formats = [
            "mp4", "webm", "mov", "gif", "png", "jpg", "mp3", "m4a", "wav",
        ];
        assert_eq!(capabilities.output_formats.supported, formats);
        assert!(capabilities.output_formats.unsupported.is_empty());
        assert_eq!(capabilities.blend_modes.supported.len(), 12);
        assert_eq!(capabilities.fits.supported, ["cover", "contain", "fill"]);
        assert_eq!(
            capabilities.redact_styles.supported,
            ["pixelate", "blur", "fill"]
        );
        assert!(capabilities.motions.supported.contains(&"ken_burns_in"));
        let lists = [
            capabilities.effects,
            capabilities.motions,
            capabilities.transitions,
        ];
        assert_eq!(
            lists.map(|list| (list.supported.len(), list.unsupported.len())),
            [(47, 0), (43, 0), (45, 0)]
        );
        assert_eq!(capabilities.photosensitive_effects, ["strobe_light"]);
        let roles = ["fade", "zoom_in", "zoom_out", "ken_burns_in", "loop_orbit"]
            .map(|name| capabilities.motion_roles[name].join(" "));
        assert_eq!(
            roles,
            [
                "entrance exit",
                "entrance",
                "exit",
                "continuous",
                "continuous"
            ]
        );
    }
}
