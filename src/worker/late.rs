//! The worker's part in late values: it decides them between probing and resolving, and reports the numbers. The host
//! validates the request with those again, and holds the plan to the result.

use std::cell::RefCell;
use std::collections::BTreeMap;

use cluster::model::Failure;
use framelane_timeline::{Decision, Tail};

use super::child::Run;
use super::prepare::Probed;
use super::tools::Tools;
use super::{failure, listening};
use crate::composition::time::MediaTime;
use crate::composition::{Composition, LateNumbers, LateRequest, Limits, ViolationCode, Warning};
use crate::media::speech;

/// The output of a prepare with the numbers that it has decided.
pub(crate) const NUMBERS_FILE: &str = "numbers.json";

/// The limits that late values can exceed. The edge has applied the others.
pub(crate) fn limits(duration: MediaTime, pixels: u64, render_pixels: u64) -> Limits {
    Limits {
        duration,
        pixels,
        render_pixels,
        ..Limits::none()
    }
}

/// Decides the late values, after listening to the recordings that may lengthen the output.
pub(crate) fn decide(
    tools: &Tools,
    late: &LateRequest,
    probed: &mut Probed,
    run: &Run,
) -> Result<Decision, Failure> {
    let decision = decide_once(tools, late, probed, run)?;
    if decision.unheard.is_empty() {
        return Ok(decision);
    }
    listening::listen(tools, probed, decision.unheard, run)?;
    decide_once(tools, late, probed, run)
}

fn decide_once(
    tools: &Tools,
    late: &LateRequest,
    probed: &Probed,
    run: &Run,
) -> Result<Decision, Failure> {
    let measure = |tail: Tail| {
        run.advance(1);
        let end = if tail.is_speech_only {
            speech::speech_end
        } else {
            speech::audible_end
        };
        // The mix reports audio that cannot be decoded.
        end(
            &*tools.engine().ok()?,
            probed.files.get(tail.source)?,
            tail.track,
            tail.span,
        )
        .ok()?
    };
    let known = RefCell::new(BTreeMap::new());
    let listen = |tail: Tail| {
        *known
            .borrow_mut()
            .entry(tail)
            .or_insert_with(|| measure(tail))
    };
    framelane_timeline::decide_late_values(
        late,
        probed.composition.clone(),
        &probed.infos,
        &probed.speech,
        &listen,
    )
    .map_err(|error| failure::permanent(&error.code, error.message, Some(&error.path)))
}

/// The second validation. Its violations are final: every node would find them.
pub(crate) fn validate(
    late: &LateRequest,
    numbers: &LateNumbers,
    limits: &Limits,
) -> Result<(Composition, Vec<Warning>), Failure> {
    late.validate(numbers, limits).map_err(|violations| {
        let Some(first) = violations.into_iter().next() else {
            return failure::engine("the composition is not valid");
        };
        let code = match first.code {
            ViolationCode::LimitExceeded => "limit_exceeded",
            _ => "invalid_source",
        };
        failure::permanent(code, first.message, Some(&first.path))
    })
}

/// The same for a render, which may be the reduced preview of a window.
pub(crate) fn validate_render(
    late: &LateRequest,
    stand_in: &Composition,
    numbers: &LateNumbers,
    limits: &Limits,
) -> Result<(Composition, Vec<Warning>), Failure> {
    let (mut composition, warnings) = validate(late, numbers, limits)?;
    composition.render_scale = composition.window_scale(late.preview_width);
    composition.is_preview = stand_in.is_preview;
    Ok((composition, warnings))
}
