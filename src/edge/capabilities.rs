//! `GET /v1/capabilities`: what this build renders, listed by the code that renders it, and
//! what this server allows.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use framelane_composition::capability::Capability;
use serde::Serialize;
use utoipa::ToSchema;

use super::context::Edge;
use super::error::ApiError;
use super::params::Params;
use crate::composition::{self, FeatureList};
use crate::openapi::errors;

/// Supported features and limits.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Capabilities)]
pub(crate) struct CapabilitiesBody {
    /// Build version.
    version: String,
    /// Element types.
    elements: Features,
    /// Output formats.
    formats: Features,
    /// Codecs.
    codecs: CodecsBody,
    /// Quality presets.
    qualities: Features,
    /// Fit modes.
    fits: Features,
    /// Blend modes.
    blend_modes: Features,
    /// Motion types.
    motions: Features,
    /// What each motion can be for a whole element: `entrance`, `exit` or `continuous`. An entrance needs `reversed`
    /// to be an exit.
    #[schema(value_type = BTreeMap<String, Vec<String>>)]
    motion_roles: BTreeMap<&'static str, Vec<&'static str>>,
    /// Text animation presets.
    animation_presets: Features,
    /// Word animation styles.
    word_animations: Features,
    /// Styles of `redact`.
    redact_styles: Features,
    /// Effect types.
    effects: Features,
    /// Effects that flash more than three times per second and can trigger seizures (WCAG 2.3.1).
    photosensitive_effects: Vec<&'static str>,
    /// Transition types.
    transitions: Features,
    /// Font families that need no `font_url`.
    fonts: Vec<String>,
    /// Local voices that a render node has.
    voices: Vec<String>,
    /// Speech providers that every workspace may use.
    speech_providers: Vec<String>,
    /// Whether a render node can detect faces, for `"focus": "face"`.
    faces: bool,
    /// Whether a render node can cut people out, for `remove_background`.
    people: bool,
    /// Request limits.
    limits: LimitsBody,
}

/// Names of one kind of feature.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = FeatureList)]
struct Features {
    /// Supported values.
    supported: Vec<&'static str>,
    /// Values that this build recognises but rejects with `unsupported_feature`.
    unsupported: Vec<&'static str>,
}

/// Output codecs.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Codecs)]
struct CodecsBody {
    /// Video codecs.
    video: Features,
    /// Audio codecs.
    audio: Features,
}

/// Request limits.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Limits)]
struct LimitsBody {
    /// Maximum request body size in bytes.
    body_bytes: usize,
    /// Maximum number of elements per composition.
    elements: usize,
    /// Maximum output duration in seconds.
    duration_seconds: f64,
    /// Maximum canvas size in pixels (width × height).
    pixels: u64,
    /// Maximum render size in pixels (frames × width × height).
    render_pixels: u64,
    /// Maximum text length in characters.
    text_chars: usize,
    /// Maximum source file size in bytes.
    source_bytes: u64,
    /// Maximum number of queued renders per workspace.
    queued_renders: usize,
}

/// Get supported features and limits.
///
/// Requires no API key.
#[utoipa::path(get, path = "/v1/capabilities", tag = "capabilities",
    operation_id = "get_capabilities", security(()),
    responses(
        (status = 200, body = CapabilitiesBody, description = "Supported features and limits"),
        errors::BadQuery,
    ))]
pub(crate) async fn capabilities(
    State(edge): State<Edge>,
    params: Params,
) -> Result<Json<CapabilitiesBody>, ApiError> {
    params.only(&[])?;
    let config = edge.config();
    let limits = &config.limits;
    let features = composition::capabilities();
    let offers = edge.recent_offers().await;
    Ok(Json(CapabilitiesBody {
        version: config.version.clone(),
        elements: features.elements.into(),
        formats: features.output_formats.into(),
        codecs: CodecsBody {
            video: features.video_codecs.into(),
            // That of the format: requests have no field to choose another.
            audio: Features {
                supported: vec!["aac", "opus", "mp3", "pcm"],
                unsupported: Vec::new(),
            },
        },
        qualities: features.qualities.into(),
        fits: features.fits.into(),
        blend_modes: features.blend_modes.into(),
        motions: features.motions.into(),
        motion_roles: features.motion_roles,
        animation_presets: features.animation_presets.into(),
        word_animations: features.word_animations.into(),
        redact_styles: features.redact_styles.into(),
        effects: features.effects.into(),
        photosensitive_effects: features.photosensitive_effects,
        transitions: features.transitions.into(),
        fonts: config.fonts.clone(),
        voices: offers.voices(),
        speech_providers: offers.providers(None),
        faces: offers.has(&Capability::Faces),
        people: offers.has(&Capability::People),
        limits: LimitsBody {
            body_bytes: limits.body_bytes,
            elements: limits.composition.elements,
            duration_seconds: limits.composition.duration.as_f64(),
            pixels: limits.composition.pixels,
            render_pixels: limits.composition.render_pixels,
            text_chars: limits.composition.text_chars,
            source_bytes: limits.source_bytes,
            queued_renders: limits.queued_per_workspace,
        },
    }))
}

impl From<FeatureList> for Features {
    fn from(list: FeatureList) -> Self {
        Self {
            supported: list.supported,
            unsupported: list.unsupported,
        }
    }
}
