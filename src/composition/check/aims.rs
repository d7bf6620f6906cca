//! Rules for elements that aim at others.

use crate::aim::{Aim, AimedField};
use crate::fields::report::Report;
use crate::{Composition, Element, ViolationCode};

/// Elements in a row of which each aims at the next.
const MAX_LINKS: usize = 4;
/// The poses that one element's position may take to compute. Each link multiplies them by its keyframes and scenes.
const MAX_POSES: usize = 2000;

/// Why `element` cannot aim at `target`.
pub(super) fn unsuitable(
    composition: &Composition,
    element: &Element,
    aim: &Aim,
    target: &Element,
) -> Option<&'static str> {
    if target.visual().is_none() {
        Some("it is not a visual element")
    } else if aim.field == AimedField::Focus && element.scene().is_none() {
        Some(
            "only the focus of a scene or box can follow an element; put both into a scene, and set its zoom and focus",
        )
    } else if lineage(composition, element, aim, target).is_none() {
        Some(match aim.field {
            AimedField::Focus => "it must be inside this scene or box",
            AimedField::X | AimedField::Y => {
                "it must be in the same list as this element, or inside an element of that list"
            }
        })
    } else if element.is_visible() && !target.is_visible() {
        Some("it has visible: false; to hide it, set opacity to 0 instead")
    } else {
        None
    }
}

/// The `target` and those of its scenes that move it as seen from `element`. `None`: it is elsewhere.
fn lineage<'a>(
    composition: &'a Composition,
    element: &Element,
    aim: &Aim,
    target: &'a Element,
) -> Option<Vec<&'a Element>> {
    let mut lineage: Vec<_> = std::iter::once(target)
        .chain(composition.ancestors(target))
        .collect();
    let container = aim.field.container(element);
    let outermost = lineage
        .iter()
        .position(|one| one.common().parent == container)?;
    lineage.truncate(outermost + 1);
    Some(lineage)
}

/// Rejects circles and long chains. Every reference is valid.
pub(super) fn check_chains(composition: &Composition, report: &mut Report<'_>) {
    let mut chains = Chains {
        composition,
        known: vec![None; composition.elements.len()],
    };
    for element in &composition.elements {
        let Some(first) = element.aims().first() else {
            continue;
        };
        let (aim, code, message) = match chains.cost(element, 0) {
            Ok(cost) if cost.links <= MAX_LINKS && cost.poses <= MAX_POSES => continue,
            Ok(cost) if cost.links <= MAX_LINKS => (
                first,
                ViolationCode::LimitExceeded,
                format!("the position depends on {} poses of other elements, and the limit is {MAX_POSES}; shorten the chain of targets", cost.poses),
            ),
            Err(Fault::Circle(aim)) => (
                aim.unwrap_or(first),
                ViolationCode::Conflict,
                "targets form a circle: an element's position depends on itself; give one of them numbers".to_owned(),
            ),
            Ok(_) | Err(Fault::TooLong) => (
                first,
                ViolationCode::LimitExceeded,
                format!("a chain of elements that aim at one another exceeds the limit of {MAX_LINKS} links"),
            ),
        };
        report.violation(&format!("{}.{}", element.path(), aim.path()), code, message);
        // The other elements of the chain would repeat it.
        return;
    }
}

#[derive(Clone, Copy)]
struct Cost {
    links: usize,
    poses: usize,
}

enum Fault<'a> {
    /// With the aim that leads into it.
    Circle(Option<&'a Aim>),
    TooLong,
}

#[derive(Clone, Copy)]
enum Known {
    Pending,
    Done(Cost),
}

struct Chains<'a> {
    composition: &'a Composition,
    /// By element.
    known: Vec<Option<Known>>,
}

impl<'a> Chains<'a> {
    /// What it takes to place `element`, which is reached by `depth` links.
    fn cost(&mut self, element: &'a Element, depth: usize) -> Result<Cost, Fault<'a>> {
        match self.known[element.index] {
            Some(Known::Done(cost)) => return Ok(cost),
            Some(Known::Pending) => return Err(Fault::Circle(None)),
            None if depth > MAX_LINKS => return Err(Fault::TooLong),
            None => self.known[element.index] = Some(Known::Pending),
        }
        let composition = self.composition;
        let mut total = Cost { links: 0, poses: 1 };
        if let Some(shape) = element.offset_path().and_then(|id| composition.element(id)) {
            total = self.cost(shape, depth)?;
            total.poses += 1;
        }
        for track in element.aims().chunk_by(|a, b| a.field == b.field) {
            let mut dearest = 0;
            for aim in track {
                let target = composition.element(&aim.target.of);
                let lineage = target.and_then(|target| lineage(composition, element, aim, target));
                let mut poses = 0;
                for moved in lineage.into_iter().flatten() {
                    let cost = self.cost(moved, depth + 1).map_err(|fault| match fault {
                        Fault::Circle(_) => Fault::Circle(Some(aim)),
                        Fault::TooLong => Fault::TooLong,
                    })?;
                    total.links = total.links.max(cost.links + 1);
                    poses += cost.poses;
                }
                dearest = dearest.max(poses);
            }
            // Between two keyframes, both are evaluated.
            total.poses += dearest * track.len().min(2);
        }
        self.known[element.index] = Some(Known::Done(total));
        Ok(total)
    }
}
