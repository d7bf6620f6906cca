//! Rules for `format_source`, `phrase`, `source_time`, `fit_speed` and percentages of a source. They have no members, so
//! they are collected from the JSON.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::contract::fit_speed::FitSpeed;
use crate::contract::{CompositionGiven, ElementGiven};
use crate::fields::object::{Part as _, read};
use crate::fields::percentages::percentage;
use crate::fields::report::{Report, element_at, member};
use crate::late::{FittedClip, LateFields, Phrase, Point, Relation, SourceShare};
use crate::timing_order::{Unknown, dependencies};
use crate::{Clip, Composition, Element, ElementKind, Limits, Typed, ViolationCode};

/// The default lowest speeds. Slowed voices sound wrong.
const MIN_VIDEO_SPEED: f64 = 0.5;
const MIN_AUDIO_SPEED: f64 = 1.0;

/// The clips with `fit_speed`. Each gets its lowest speed, at which it ends when the fitted clip does.
pub(super) fn fitted_clips(given: &mut CompositionGiven, request: &Value) -> Vec<FittedClip> {
    let limits = Limits::none();
    let fitted = |(index, element): &mut (usize, ElementGiven)| {
        let path = element.path().to_owned();
        let (clip, default_min) = match element {
            ElementGiven::Video(video) => (&mut video.clip, MIN_VIDEO_SPEED),
            ElementGiven::Audio(audio) => (&mut audio.clip, MIN_AUDIO_SPEED),
            _ => return None,
        };
        let bounds = element_at(request, &path).get("fit_speed")?;
        let bounds = FitSpeed::build(read::<FitSpeed>(bounds, "", &mut Report::new(&limits))?)?;
        let min = bounds.min.unwrap_or(default_min);
        clip.speed = Some(min);
        Some(FittedClip {
            element: *index,
            path,
            min,
            max: bounds.max,
        })
    };
    given
        .elements
        .iter_mut()
        .flatten()
        .filter_map(fitted)
        .collect()
}

/// Checks and collects the late values. Unknown IDs and cycles are left to `references`.
pub(super) fn check(
    composition: &mut Composition,
    fits: Vec<FittedClip>,
    request: &Value,
    report: &mut Report<'_>,
) -> LateFields {
    for fit in &fits {
        fit_speed(&composition.elements[fit.element], fit, request, report);
    }
    let phrases = phrases(composition, request, report);
    for unused in phrases.iter().filter(|phrase| phrase.clip.is_none()) {
        unused.assume(unused.zero(), composition);
    }
    LateFields {
        format_source: format_source(composition, request, report),
        phrases,
        fits,
        shares: composition
            .elements
            .iter()
            .flat_map(|element| shares(element, request, report))
            .collect(),
    }
}

fn shares(element: &Element, request: &Value, report: &mut Report<'_>) -> Vec<SourceShare> {
    let fields = element_at(request, element.path());
    let percent = |point: Point| percentage(&fields[point.name()]);
    let end = percent(Point::Out).unwrap_or(100.0);
    if percent(Point::In).is_some_and(|start| start >= end) {
        let message = format!("must be less than the end of the clip, which is {end}%");
        report.violation(
            &member(element.path(), "in_point"),
            ViolationCode::Range,
            message,
        );
    }
    let share = |point: Point| {
        Some(SourceShare {
            fraction: percent(point)? / 100.0,
            element: element.index,
            path: member(element.path(), point.name()),
            point,
        })
    };
    [Point::In, Point::Out, Point::Freeze]
        .into_iter()
        .filter_map(share)
        .collect()
}

fn format_source(
    composition: &Composition,
    request: &Value,
    report: &mut Report<'_>,
) -> Option<usize> {
    let element = composition.element(request["format_source"].as_str()?)?;
    let message = match element.kind {
        ElementKind::Video(_) | ElementKind::Image(_) if element.is_visible() => {
            return Some(element.index);
        }
        ElementKind::Video(_) | ElementKind::Image(_) => {
            "the element has visible: false, so its source is not probed"
        }
        _ => "must be the id of a video, image or media element",
    };
    report.violation("format_source", ViolationCode::Conflict, message);
    None
}

fn fit_speed(element: &Element, fit: &FittedClip, request: &Value, report: &mut Report<'_>) {
    let fields = element_at(request, &fit.path);
    let path = member(&fit.path, "fit_speed");
    if element.common().duration.is_none() && element.common().relative_duration.is_none() {
        let message = "duration is required when fit_speed is set";
        report.violation(
            &member(&fit.path, "duration"),
            ViolationCode::Required,
            message,
        );
    }
    if fit.min > fit.max {
        let field = if fields["fit_speed"]["min"].is_null() {
            "max"
        } else {
            "min"
        };
        let message = format!("min ({}) must not exceed max ({})", fit.min, fit.max);
        report.violation(&member(&path, field), ViolationCode::Range, message);
    }
    let excluded = [
        element.common().stated.has("speed").then_some("speed"),
        element.has_speed_ramp().then_some("keyframes of speed"),
        element.is_frozen().then_some("freeze_at"),
        element.clip().and_then(Clip::cut_field),
    ];
    for other in excluded.into_iter().flatten() {
        let message = format!("fit_speed cannot be combined with {other}; remove one");
        report.violation(&path, ViolationCode::Conflict, message);
    }
}

/// The times that the output or a visible element depends on.
fn used_times(composition: &Composition) -> BTreeSet<Unknown> {
    let mut needs = dependencies(composition);
    let is_visible = |time: &Unknown| {
        time.element()
            .is_none_or(|index| composition.elements[index].is_visible())
    };
    let mut open: Vec<Unknown> = needs.keys().copied().filter(is_visible).collect();
    let mut used = BTreeSet::new();
    while let Some(time) = open.pop() {
        used.insert(time);
        open.extend(needs.remove(&time).into_iter().flatten());
    }
    used
}

fn phrases(composition: &Composition, request: &Value, report: &mut Report<'_>) -> Vec<Phrase> {
    let used = used_times(composition);
    let times = (0..composition.elements.len())
        .flat_map(|index| [Unknown::Start(index), Unknown::Duration(index)]);
    let phrase = |time: Unknown| {
        let path = time.path(composition);
        let fields = element_at(request, &path);
        let occurrence: Option<u16> =
            serde::Deserialize::deserialize(Typed(&fields["occurrence"])).ok()?;
        if occurrence.is_some() && fields["phrase"].is_null() {
            report.violation(
                &member(&path, "occurrence"),
                ViolationCode::Conflict,
                "occurrence requires phrase",
            );
        }
        let text = fields["phrase"].as_str();
        let source_time = fields["source_time"].as_f64();
        if text.is_some() == source_time.is_some() {
            if text.is_some() {
                let message = "source_time cannot be combined with phrase; remove one";
                report.violation(
                    &member(&path, "source_time"),
                    ViolationCode::Conflict,
                    message,
                );
            }
            return None;
        }
        let relation = Relation::ALL
            .into_iter()
            .find(|relation| fields[relation.name()].is_string())?;
        let mut phrase = Phrase {
            time,
            path,
            clip: None,
            relation,
            text: text.unwrap_or_default().to_owned(),
            occurrence: occurrence.map(usize::from),
            offset: fields["offset"].as_f64().unwrap_or(0.0),
            source_time,
        };
        if used.contains(&time) {
            let element = composition.element(fields[relation.name()].as_str()?)?;
            if let Some(reason) = unplayable(element, phrase.field()) {
                report.violation(&phrase.field_path(), ViolationCode::Conflict, reason);
            }
            phrase.clip = Some(element.index);
        }
        Some(phrase)
    };
    times
        .chain([Unknown::OutputEnd])
        .filter_map(phrase)
        .collect()
}

/// Why an element cannot play what `field` refers to.
fn unplayable(element: &Element, field: &str) -> Option<String> {
    if element.clip().is_none() {
        Some(format!(
            "{field} requires the id of a video or audio element"
        ))
    } else if element.is_frozen() {
        Some(format!("{field} cannot refer to a video with freeze_at"))
    } else if !element.is_visible() {
        Some(format!(
            "the clip has visible: false; to use it for {field} without playing it, use a muted audio element"
        ))
    } else {
        None
    }
}
