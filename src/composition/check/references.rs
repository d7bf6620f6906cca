//! References by ID or name: they must exist, be unambiguous, suit their use and form no cycle.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::fields::report::Report;
use crate::late::LateFields;
use crate::timing_order::Unknown;
use crate::{
    Composition, Element, ElementKind, Motion, RelativeDuration, ViolationCode, clip_id_fields,
};

const MAX_GROUP_DEPTH: usize = 16;

pub(super) fn check(
    composition: &Composition,
    request: &Value,
    late: &LateFields,
    report: &mut Report<'_>,
) {
    let mut references = References {
        composition,
        report,
    };
    for parent in composition.lists() {
        for (index, transition) in composition.transitions_in(parent).iter().enumerate() {
            let ids = transition.from_id.iter().chain(&transition.to_id);
            for (field, id) in ["from_id", "to_id"].iter().zip(ids) {
                let path = format!("{}.{field}", composition.transition_path(parent, index));
                if references
                    .find(id, &path)
                    .is_some_and(Element::has_backdrop)
                {
                    references.conflict(&path, "an element with a backdrop filter cannot be in a transition; put it in a scene with what it covers");
                }
            }
        }
    }
    for element in &composition.elements {
        let path = element.path().to_owned();
        references.audio_source(element, &path);
        references.followed(element, &path);
        references.leader(element, &path);
        references.timing(element, &path);
        references.mask(element, &path);
        super::speech::check(element, references.report);
        references.duck(element, &path);
        references.offset_path(element, &path);
        references.aims(element, &path);
        references.motions(
            element.visual().map_or(&[], |visual| &visual.motion),
            &format!("{path}.motion"),
        );
    }
    if let Some(end) = &composition.relative_end {
        references.find_timed(&end.until, "duration.until");
    }
    if let Some(id) = request["format_source"].as_str() {
        references.find(id, "format_source");
    }
    if let Err(time) = late.timing_order(composition) {
        let is_scene = matches!(time, Unknown::Duration(index) | Unknown::Start(index) if composition.elements[index].scene().is_some());
        let message = if is_scene {
            "relative times form a cycle: an element refers to this scene or a later one, whose time depends on that \
             element; give the scene a duration"
        } else {
            "relative times form a cycle; give one of them in seconds"
        };
        references.conflict(&time.path(composition), message);
    }
    let has_aims = composition
        .elements
        .iter()
        .any(|element| !element.aims().is_empty());
    if has_aims && references.report.violations.is_empty() {
        super::aims::check_chains(composition, references.report);
    }
    references.groups();
    references.animation_names();
}

pub(super) fn unknown_id(id: &str, is_group: bool) -> String {
    if is_group {
        format!(
            "{id:?} is a group, which has no time of its own; put its members in a scene and refer to that"
        )
    } else {
        format!("no element has the id {id:?}")
    }
}

struct References<'a, 'l> {
    composition: &'a Composition,
    report: &'a mut Report<'l>,
}

impl<'a> References<'a, '_> {
    fn conflict(&mut self, path: &str, message: impl Into<String>) {
        self.report
            .violation(path, ViolationCode::Conflict, message);
    }

    fn find(&mut self, id: &str, path: &str) -> Option<&'a Element> {
        let is_duplicate = self.composition.is_duplicate_id(id);
        match (self.composition.element(id), is_duplicate) {
            (Some(element), false) => return Some(element),
            (None, _) => self.report.violation(
                path,
                ViolationCode::UnknownReference,
                unknown_id(
                    id,
                    self.composition.groups.iter().any(|group| group.id == id),
                ),
            ),
            _ => self.report.violation(
                path,
                ViolationCode::DuplicateId,
                format!("several elements have the id {id:?}"),
            ),
        }
        None
    }

    /// The sources of invisible elements are not probed.
    fn find_timed(&mut self, id: &str, path: &str) {
        let composition = self.composition;
        let needs_probe = |element: &Element| {
            element.captions_url().is_some()
                || composition
                    .parent(element)
                    .is_some_and(|scene| !scene.is_visible())
                || element.scene().is_some() && element.common().duration.is_none()
                || element.clip().is_some_and(|clip| clip.out_point.is_none())
                || element.has_cuts()
        };
        if self
            .find(id, path)
            .is_some_and(|element| !element.is_visible() && needs_probe(element))
        {
            self.conflict(
                path,
                format!("the duration of {id:?} is unknown while visible is false"),
            );
        }
    }

    fn timing(&mut self, element: &Element, path: &str) {
        let common = element.common();
        match common
            .relative_time
            .as_ref()
            .map(|time| (&time.after, &time.with))
        {
            Some((Some(id), None)) => self.find_timed(id, &format!("{path}.time.after")),
            Some((None, Some(id))) => _ = self.find(id, &format!("{path}.time.with")),
            Some(_) => self.conflict(
                &format!("{path}.time"),
                "a relative time requires exactly one of after and with",
            ),
            None => {}
        }
        match &common.relative_duration {
            Some(RelativeDuration::Of(share)) => {
                self.find_timed(&share.of, &format!("{path}.duration.of"));
            }
            // The default of a waveform or of captions, whose source is checked already.
            Some(RelativeDuration::Until(_))
                if clip_id_fields().any(|field| self.report.has_at(&format!("{path}.{field}"))) => {
            }
            Some(RelativeDuration::Until(end)) => {
                self.find_timed(&end.until, &format!("{path}.duration.until"));
            }
            Some(RelativeDuration::End) | None => {}
        }
    }

    fn mask(&mut self, element: &Element, path: &str) {
        if let Some(id) = element.mask_id()
            && let Some(mask) = self.find(id, &format!("{path}.mask"))
        {
            super::track_mattes::check(self.composition, element, mask, self.report);
        }
    }

    fn audio_source(&mut self, element: &Element, path: &str) {
        if let ElementKind::Waveform(waveform) = &element.kind {
            let path = format!("{path}.audio_source");
            match self.find(&waveform.audio_source, &path) {
                Some(source) if source.clip().is_none() => {
                    self.conflict(&path, "must be the id of a video or audio element");
                }
                Some(source) if element.is_visible() && !source.is_visible() => {
                    self.conflict(&path, "the source has visible: false; to show it without playing it, set muted instead");
                }
                _ => {}
            }
        }
    }

    fn followed(&mut self, element: &Element, path: &str) {
        let (ElementKind::Text(text), Some(id)) = (&element.kind, element.followed()) else {
            return;
        };
        let field = if text.style.transcript_source.is_some() {
            "transcript_source"
        } else {
            "follow"
        };
        let path = format!("{path}.{field}");
        match self.find(id, &path) {
            Some(clip) if clip.clip().is_none() => {
                self.conflict(&path, "must be the id of a video or audio element");
            }
            Some(Element {
                kind: ElementKind::Video(video),
                ..
            }) if video.freeze_at.is_some() => {
                self.conflict(&path, "captions cannot follow a video with freeze_at");
            }
            Some(clip) if element.is_visible() && !clip.is_visible() => {
                self.conflict(&path, "the clip has visible: false; to caption it without playing it, use a muted audio element");
            }
            _ => {}
        }
    }

    /// The clip whose cuts a clip takes.
    fn leader(&mut self, element: &Element, path: &str) {
        let path = format!("{path}.follow");
        let Some(leader) = element
            .clip()
            .and_then(|clip| self.find(clip.follow.as_ref()?, &path))
        else {
            return;
        };
        let message = match leader.clip() {
            None => "must be the id of a video or audio element",
            Some(clip) if clip.follow.is_some() => {
                "that clip has follow too; name the one that has the cuts"
            }
            Some(_) if element.is_visible() && !leader.is_visible() => {
                "the clip has visible: false; to take its cuts without playing it, use a muted audio element"
            }
            Some(_) => return,
        };
        self.conflict(&path, message);
    }

    fn duck(&mut self, element: &Element, path: &str) {
        let duck = element.clip().and_then(|clip| clip.duck.as_ref());
        for (index, id) in duck.iter().flat_map(|duck| &duck.under).enumerate() {
            let path = format!("{path}.duck.under[{index}]");
            if self
                .find(id, &path)
                .is_some_and(|other| other.clip().is_none() || other.index == element.index)
            {
                self.conflict(&path, "must be the id of another video or audio element");
            }
        }
    }

    fn offset_path(&mut self, element: &Element, path: &str) {
        let Some(id) = element.offset_path() else {
            return;
        };
        let path = format!("{path}.offset_path");
        if let Some(target) = self.find(id, &path)
            && let Some(reason) = super::offset_path::unsuitable(element, target)
        {
            self.conflict(&path, format!("cannot follow {id:?}: {reason}"));
        }
    }

    fn aims(&mut self, element: &Element, path: &str) {
        for aim in element.aims() {
            let id = &aim.target.of;
            let path = format!("{path}.{}", aim.path());
            if self.composition.groups.iter().any(|group| group.id == *id) {
                self.conflict(
                    &path,
                    format!("cannot aim at {id:?}: it is a group; aim at one of its members"),
                );
            } else if let Some(target) = self.find(id, &path)
                && let Some(reason) =
                    super::aims::unsuitable(self.composition, element, aim, target)
            {
                self.conflict(&path, format!("cannot aim at {id:?}: {reason}"));
            }
        }
    }

    fn motions(&mut self, motions: &[Motion], path: &str) {
        for (index, motion) in motions.iter().enumerate() {
            if let Some(name) = &motion.custom
                && self.composition.custom_animations.named(name).is_none()
            {
                self.report.violation(
                    &format!("{path}[{index}].custom"),
                    ViolationCode::UnknownReference,
                    format!("custom_animations has no animation named {name:?}"),
                );
            }
        }
    }

    fn animation_names(&mut self) {
        let (animations, mut names) = (&self.composition.custom_animations, BTreeSet::new());
        for (field, list) in [("element", &animations.element), ("text", &animations.text)] {
            for (index, _) in list
                .iter()
                .enumerate()
                .filter(|(_, animation)| !names.insert(&animation.name))
            {
                self.report.violation(
                    &format!("custom_animations.{field}[{index}].name"),
                    ViolationCode::DuplicateId,
                    "another animation has this name",
                );
            }
        }
    }

    fn groups(&mut self) {
        let groups = &self.composition.groups;
        let group_of = |id: &String| groups.iter().position(|group| group.id == *id);
        let mut parents = BTreeMap::new();
        for (number, group) in groups.iter().enumerate() {
            if group_of(&group.id) != Some(number) || self.composition.element(&group.id).is_some()
            {
                self.report.violation(
                    &format!("groups[{number}].id"),
                    ViolationCode::DuplicateId,
                    format!("id {:?} is already used", group.id),
                );
            }
            self.motions(&group.animations, &format!("groups[{number}].animations"));
            for (index, id) in group.member_ids.iter().enumerate() {
                let path = format!("groups[{number}].member_ids[{index}]");
                if let Some(other) = parents.insert(id, number) {
                    self.conflict(
                        &path,
                        format!(
                            "{id:?} is already a member of groups[{other}]; nest the groups instead"
                        ),
                    );
                } else if group_of(id).is_none()
                    && self
                        .find(id, &path)
                        .is_some_and(|element| element.visual().is_none())
                {
                    self.conflict(&path, "an audio element cannot be in a group");
                }
            }
        }
        // The list that the members of each outermost group are in.
        let mut lists = BTreeMap::new();
        for element in &self.composition.elements {
            let own = element
                .common()
                .id
                .as_ref()
                .and_then(|id| parents.get(id).copied());
            let chain =
                std::iter::successors(own, |group| parents.get(&groups[*group].id).copied());
            if let Some((own, root)) = own.zip(chain.take(groups.len()).last())
                && *lists.entry(root).or_insert(element.common().parent) != element.common().parent
            {
                let message = format!(
                    "the members of a group must be in one scene or all at the top level, unlike {}",
                    element.path()
                );
                self.conflict(&format!("groups[{own}].member_ids"), message);
            }
        }
        for number in 0..groups.len() {
            let ancestors = std::iter::successors(Some(number), |group| {
                parents.get(&groups[*group].id).copied()
            });
            let ancestors: Vec<_> = ancestors.skip(1).take(groups.len()).collect();
            let path = format!("groups[{number}].member_ids");
            if ancestors.contains(&number) {
                self.conflict(&path, "groups form a cycle: this group contains itself");
            } else if ancestors.len() == MAX_GROUP_DEPTH {
                self.report.violation(
                    &path,
                    ViolationCode::LimitExceeded,
                    format!("groups are nested deeper than the limit of {MAX_GROUP_DEPTH}"),
                );
            }
        }
    }
}
