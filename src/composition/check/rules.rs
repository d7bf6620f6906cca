//! Rules between the fields of a composition.

use std::collections::BTreeMap;

use serde_json::Value;

use super::element_rules;
use super::references::unknown_id;
use crate::ViolationCode;
use crate::contract::{CompositionGiven, ElementGiven, EncodingGiven, TransitionGiven};
use crate::fields::names::Named;
use crate::fields::report::{Report, element_at, item, member};
use crate::output::{Container, Holds, VideoCodec};
use crate::time::{FrameIndex, MediaTime};
use crate::{Clip, Dialect, WarningCode};

/// Players take a shorter delay between the pictures of a GIF for a long one.
const MOST_GIF_FRAMES: u32 = 50;

/// Checks the composition as a whole; `request` is what it was read from. Fields that were wrong by
/// themselves are missing and are not checked again.
pub(super) fn check(composition: &CompositionGiven, request: &Value, report: &mut Report<'_>) {
    canvas(composition, request, report);
    length(composition, report);
    size(composition, report);
    output(composition, report);
    destination(composition, report);
    thumbnail(composition, report);
    window(composition, report);
    let ids = ids(composition, report);
    let mut lists = vec![(None, String::new(), &composition.transitions)];
    for (index, element) in elements(composition) {
        let fields = element_at(request, element.path());
        element_rules::check(element, fields, report);
        super::flex::child_fields(composition, element, fields, report);
        if let ElementGiven::Scene(scene) = element {
            lists.push((Some(*index), element.path().to_owned(), &scene.transitions));
        }
    }
    for (parent, path, transitions) in lists {
        for (index, transition) in transitions.iter().flatten() {
            let path = item(&member(&path, "transitions"), *index);
            transition_ends(composition, transition, &path, &ids, report);
            transition_meets(composition, transition, (parent, &path), &ids, report);
        }
    }
}

fn elements(composition: &CompositionGiven) -> impl Iterator<Item = &(usize, ElementGiven)> {
    composition.elements.iter().flatten()
}

fn canvas(composition: &CompositionGiven, request: &Value, report: &mut Report<'_>) {
    let is_given = |name: &str| request.get(name).is_some_and(|value| !value.is_null());
    for (present, missing) in [("width", "height"), ("height", "width")] {
        if is_given(present) && !is_given(missing) && !is_given("format_source") {
            let message = format!("{missing} is required when {present} is set");
            report.violation(missing, ViolationCode::Required, message);
        }
    }
    let Some((width, height)) = composition.render_size() else {
        return;
    };
    let field = if is_given("render_scale") {
        "render_scale"
    } else {
        "width"
    };
    if width.min(height) < 16 || width.max(height) > 8192 {
        let message =
            format!("the scaled canvas is {width}x{height}; each side must be from 16 to 8192");
        report.violation(field, ViolationCode::Range, message);
    }
    let pixels = u64::from(width) * u64::from(height);
    if pixels > report.limits.pixels {
        let message = format!(
            "canvas {width}x{height} has {pixels} pixels; the limit is {}",
            report.limits.pixels
        );
        report.violation(field, ViolationCode::LimitExceeded, message);
    }
}

/// When an element ends whose length is its own. Sound alone makes no output longer that has pictures.
fn own_end(element: &ElementGiven) -> Option<MediaTime> {
    let common = element.common();
    let is_seen = element.visual().is_some() && common.visible == Some(true);
    let counts = element.lasts_as_asked() && is_seen && common.parent.is_none();
    counts.then_some(common.time? + common.duration?)
}

fn length(composition: &CompositionGiven, report: &mut Report<'_>) {
    let limit = report.limits.duration;
    if let Some(duration) = composition.duration {
        if duration > limit {
            let message = format!("output duration {duration} exceeds the limit of {limit}");
            report.violation("duration", ViolationCode::LimitExceeded, message);
        }
        return;
    }
    // Without a length of its own the output lasts as long as its latest element.
    for (_, element) in elements(composition) {
        if let Some(end) = own_end(element).filter(|end| *end > limit) {
            report.violation(
                &member(element.path(), "duration"),
                ViolationCode::LimitExceeded,
                format!("element ends at {end}; the output duration limit is {limit}"),
            );
        }
    }
}

/// How much there is to render, as far as it is known before the sources are.
fn size(composition: &CompositionGiven, report: &mut Report<'_>) {
    let ends = elements(composition).filter_map(|(_, element)| own_end(element));
    let known = composition.duration.or_else(|| ends.max());
    let (Some(duration), Some(rate)) = (known, composition.frame_rate) else {
        return;
    };
    let Some((width, height)) = composition.render_size() else {
        return;
    };
    let frames = duration.frame_count(rate);
    let refused = report
        .limits
        .refuse_render(frames, u64::from(width), u64::from(height));
    if let Some(message) = refused {
        report.violation("duration", ViolationCode::LimitExceeded, message);
    }
}

fn output(composition: &CompositionGiven, report: &mut Report<'_>) {
    let container = composition.output_format;
    let keeps_alpha = container.is_none_or(|container| container.facts().keeps_alpha);
    if composition.alpha == Some(true) && !keeps_alpha {
        report.violation(
            "alpha",
            ViolationCode::UnsupportedCombination,
            "alpha requires output_format webm or mov",
        );
    }
    if let (Some(Container::Gif), Some(rate)) = (container, composition.frame_rate)
        && rate.numerator() > MOST_GIF_FRAMES * rate.denominator()
    {
        report.violation(
            "frame_rate",
            ViolationCode::UnsupportedCombination,
            format!("gif output supports at most {MOST_GIF_FRAMES} fps"),
        );
    }
    let Some(encoding) = &composition.encoding else {
        return;
    };
    if let (Some(codec), Some(container)) = (encoding.video_codec, container)
        && !container.facts().codecs.contains(&codec)
    {
        report.violation(
            "encoding.video_codec",
            ViolationCode::UnsupportedCombination,
            format!(
                "output_format {} does not support codec {}",
                container.name(),
                codec.name()
            ),
        );
    }
    if let Some(codec) = encoding.video_codec.filter(|codec| !codec.keeps_alpha())
        && composition.alpha == Some(true)
        && keeps_alpha
    {
        report.violation(
            "encoding.video_codec",
            ViolationCode::UnsupportedCombination,
            format!(
                "codec {} does not support alpha; use vp9 (webm) or prores (mov)",
                codec.name()
            ),
        );
    }
    if encoding.video_codec == Some(VideoCodec::H265) {
        h265_size(composition, report);
    }
    still(composition, encoding, report);
    profile(composition, encoding, report);
    if encoding.crf.is_some() && encoding.video_bitrate.is_some() {
        report.violation(
            "encoding.video_bitrate",
            ViolationCode::Conflict,
            "video_bitrate cannot be combined with crf; remove one",
        );
    }
}

fn profile(composition: &CompositionGiven, encoding: &EncodingGiven, report: &mut Report<'_>) {
    let (Some(profile), Some(container)) = (encoding.profile, composition.output_format) else {
        return;
    };
    let codec = encoding
        .video_codec
        .or(container.facts().codecs.first().copied());
    let message = if codec != Some(VideoCodec::H264) || composition.alpha == Some(true) {
        "profile requires the codec h264"
    } else if profile != crate::output::Profile::High && encoding.smart_copy == Some(true) {
        "smart_copy keeps the profile of its source; remove one of the two"
    } else {
        return;
    };
    report.violation(
        "encoding.profile",
        ViolationCode::UnsupportedCombination,
        message,
    );
}

/// x265 needs a frame of at least one CTU, so a side under 32 pixels forces 16×16 CTUs.
fn h265_size(composition: &CompositionGiven, report: &mut Report<'_>) {
    let limit = VideoCodec::H265_MAX_SIDE_WITH_SMALL_CTU;
    if let Some((width, height)) = composition.render_size()
        && width.min(height).next_multiple_of(2) < 32
        && width.max(height) > limit
    {
        report.violation(
            "encoding.video_codec",
            ViolationCode::UnsupportedCombination,
            format!(
                "codec h265 does not support {width}x{height}; make the short side at least 32 \
                 pixels or the long side at most {limit}, or use h264"
            ),
        );
    }
}

/// A moment is that of the one picture of a file.
fn still(composition: &CompositionGiven, encoding: &EncodingGiven, report: &mut Report<'_>) {
    let (Some(_), Some(container)) = (encoding.at, composition.output_format) else {
        return;
    };
    if container.facts().holds != Holds::Still {
        report.violation(
            "encoding.at",
            ViolationCode::UnsupportedCombination,
            format!(
                "encoding.at requires output_format png or jpg, not {}",
                container.name()
            ),
        );
    }
}

/// An image has only one frame to choose from, and audio has none.
fn thumbnail(composition: &CompositionGiven, report: &mut Report<'_>) {
    if let (Some(_), Some(container)) = (composition.thumbnail_time, composition.output_format)
        && matches!(container.facts().holds, Holds::Still | Holds::Sound)
    {
        let message = format!(
            "thumbnail_time has no effect with output_format {}; remove it",
            container.name()
        );
        report.warning("thumbnail_time", WarningCode::FieldWithoutEffect, message);
    }
}

/// Without a `duration`, only the timeline can tell whether the window starts before the end.
fn window(composition: &CompositionGiven, report: &mut Report<'_>) {
    let Some(window) = &composition.window else {
        return;
    };
    if let Some(container) = composition.output_format
        && container.facts().holds == Holds::Still
    {
        let message = format!(
            "window cannot be combined with output_format {}; use encoding.at",
            container.name()
        );
        report.violation("window", ViolationCode::UnsupportedCombination, message);
    }
    let Some(from) = window.from else {
        return;
    };
    if let Some(to) = window.to.filter(|to| *to <= from) {
        let message = format!("window.to ({to}) must be greater than window.from ({from})");
        report.violation("window.to", ViolationCode::Range, message);
    }
    if let Some(end) = composition.duration.filter(|end| *end <= from) {
        let message = format!("window.from is {from}, but the composition ends at {end}");
        report.violation("window.from", ViolationCode::Range, message);
    }
}

/// A bucket must be one the operator set up.
fn destination(composition: &CompositionGiven, report: &mut Report<'_>) {
    let s3 = composition
        .destination
        .as_ref()
        .and_then(|destination| destination.s3.as_ref());
    let (Some(bucket), Some(known)) = (
        s3.and_then(|s3| s3.bucket.as_ref()),
        &report.limits.destinations,
    ) else {
        return;
    };
    if known.contains(bucket) {
        return;
    }
    let message = if known.is_empty() {
        format!("unknown destination {bucket:?}: this server has no destinations configured")
    } else {
        format!("unknown destination {bucket:?}: use a name from the server configuration")
    };
    report.violation(
        "destination.s3.bucket",
        ViolationCode::UnknownReference,
        message,
    );
}

type Ids<'a> = BTreeMap<&'a str, &'a ElementGiven>;

/// The elements by their ids.
fn ids<'a>(composition: &'a CompositionGiven, report: &mut Report<'_>) -> Ids<'a> {
    let mut ids = Ids::new();
    for (_, element) in elements(composition) {
        let Some(id) = element.common().id.as_deref() else {
            continue;
        };
        // The hosted dialect rejects a repeated ID only where it is referred to.
        if let Some(first) = ids
            .get(id)
            .filter(|_| composition.dialect != Some(Dialect::Hosted))
        {
            report.violation(
                &member(element.path(), "id"),
                ViolationCode::DuplicateId,
                format!("id {id:?} is already used by {}", first.path()),
            );
        } else {
            ids.insert(id, element);
        }
    }
    ids
}

fn transition_ends(
    composition: &CompositionGiven,
    transition: &TransitionGiven,
    path: &str,
    ids: &Ids<'_>,
    report: &mut Report<'_>,
) {
    let ends = [
        ("from_id", transition.from_id.as_deref()),
        ("to_id", transition.to_id.as_deref()),
    ];
    for ((name, id), (other, other_id)) in [(ends[0], ends[1]), (ends[1], ends[0])] {
        match id {
            Some(id) if !ids.contains_key(id) => report.violation(
                &member(path, name),
                ViolationCode::UnknownReference,
                unknown_id(
                    id,
                    composition
                        .groups
                        .iter()
                        .flatten()
                        .any(|(_, group)| group.id.as_deref() == Some(id)),
                ),
            ),
            Some(_) if other_id.is_none() => report.violation(
                &member(path, other),
                ViolationCode::Required,
                format!("{other} is required when {name} is set"),
            ),
            _ => {}
        }
    }
}

/// A change needs two elements that can be seen, and that meet as far as their ends are known.
fn transition_meets(
    composition: &CompositionGiven,
    transition: &TransitionGiven,
    (parent, path): (Option<usize>, &str),
    ids: &Ids<'_>,
    report: &mut Report<'_>,
) {
    let named = |id: &Option<String>| ids.get(id.as_deref()?).copied();
    let (from, to) = (named(&transition.from_id), named(&transition.to_id));
    for (name, end) in [("from_id", from), ("to_id", to)] {
        let is_visual = transition
            .kind
            .is_some_and(shaders::catalogue::Transition::is_rendered);
        if is_visual && end.is_some_and(|element| element.visual().is_none()) {
            let message =
                "a transition requires a visual element; use the type cut to crossfade audio";
            report.violation(&member(path, name), ViolationCode::Conflict, message);
        }
        if let Some(element) = end.filter(|element| element.common().parent != parent) {
            let message = format!(
                "a transition joins elements of the list beside it, but this is {}",
                element.path()
            );
            report.violation(&member(path, name), ViolationCode::Conflict, message);
            return;
        }
    }
    let Some((from, to)) = from.zip(to) else {
        return;
    };
    if from.path() == to.path() {
        let message = "from_id and to_id must refer to different elements";
        report.violation(&member(path, "to_id"), ViolationCode::Conflict, message);
    }
    if [from, to].iter().any(|element| {
        element.common().relative_time.is_some() || matches!(element, ElementGiven::Scene(_))
    }) {
        return;
    }
    let begin = |element: &ElementGiven| element.common().time;
    let frame = composition
        .frame_rate
        .map(|rate| MediaTime::of_frame(FrameIndex(1), rate));
    let apart = |before: &ElementGiven, after: &ElementGiven| {
        let gap = begin(after)? - known_end(before)?;
        (gap > frame?).then_some(gap)
    };
    if let Some(gap) = apart(from, to).or_else(|| apart(to, from)) {
        let message = format!("transition elements must be adjacent or overlap; the gap is {gap}");
        report.violation(path, ViolationCode::Conflict, message);
    }
}

/// When an element ends, as far as that does not depend on its source.
fn known_end(element: &ElementGiven) -> Option<MediaTime> {
    let common = element.common();
    let trimmed = element
        .trimmed_seconds()
        .and_then(MediaTime::from_json_number);
    let length = if element.lasts_as_asked() {
        common.duration
    } else {
        trimmed.map(|length| Clip::length(length, common.duration))
    };
    Some(common.time? + length?)
}
