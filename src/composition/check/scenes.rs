//! Rules for scenes and speed ramps.

use shaders::catalogue::Program;

use crate::fields::report::Report;
use crate::timing_order::extending;
use crate::{Composition, Curve, Element, ElementKind, SceneElement, ViolationCode};

pub(super) fn check(composition: &Composition, report: &mut Report<'_>) {
    for element in &composition.elements {
        let (path, common) = (element.path(), element.common());
        let is_open = common.duration.is_none() && common.relative_duration.is_none();
        if let Some(scene) = element.scene() {
            if is_open && common.visible && extending(composition, element).next().is_none() {
                let message = "a scene requires duration unless one of its elements has an end other than \"end\"";
                report.violation(
                    &format!("{path}.duration"),
                    ViolationCode::Required,
                    message,
                );
            }
            unsupported(scene, path, report);
        }
        speed_ramp(element, is_open, report);
    }
}

fn unsupported(scene: &SceneElement, path: &str, report: &mut Report<'_>) {
    if scene.look.follows_face {
        let message =
            "faces are detected in videos and images only; set focus to \"face\" on one of those";
        report.violation(
            &format!("{path}.focus"),
            ViolationCode::UnsupportedCombination,
            message,
        );
    }
    for (index, effect) in scene.look.effects.iter().enumerate() {
        if matches!(
            effect.kind.program,
            Some(Program::Trail(_) | Program::Filter(_, [_, ..]))
        ) {
            let message = format!(
                "effect {} needs earlier frames, which a scene lacks; put it on the video",
                effect.kind.name
            );
            report.violation(
                &format!("{path}.effects[{index}].type"),
                ViolationCode::UnsupportedCombination,
                message,
            );
        }
    }
    if scene
        .common
        .keyframes
        .as_ref()
        .is_some_and(|keys| keys.volume.is_some())
    {
        let message = "volume cannot be animated on a scene; animate it on its elements";
        report.violation(
            &format!("{path}.keyframes.volume"),
            ViolationCode::UnsupportedCombination,
            message,
        );
    }
}

fn speed_ramp(element: &Element, is_open: bool, report: &mut Report<'_>) {
    let Some(keys) = element
        .common()
        .keyframes
        .as_ref()
        .and_then(|keys| keys.speed.as_ref())
    else {
        return;
    };
    let path = element.path();
    if is_open && keys.iter().any(|key| key.at.fraction.is_some()) {
        let message = "duration is required when keyframes of speed have times in percent";
        report.violation(
            &format!("{path}.duration"),
            ViolationCode::Required,
            message,
        );
    }
    for (index, key) in keys.iter().enumerate() {
        if matches!(key.at.easing, Curve::Named(name) if name.overshoots()) {
            let message = "back and elastic easings overshoot, and cannot animate speed; use another, such as cubic_out";
            report.violation(
                &format!("{path}.keyframes.speed[{index}].easing"),
                ViolationCode::UnsupportedCombination,
                message,
            );
        }
    }
    let is_frozen = matches!(&element.kind, ElementKind::Video(video) if video.freeze_at.is_some());
    if is_frozen || element.clip().is_some_and(|clip| clip.repeats) {
        let message = "keyframes of speed cannot be combined with loop or freeze_at";
        report.violation(
            &format!("{path}.keyframes.speed"),
            ViolationCode::UnsupportedCombination,
            message,
        );
    }
}
