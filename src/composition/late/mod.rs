//! Late values: `format_source`, `phrase`, `source_time`, `fit_speed` and percentages of a source. They stand for numbers
//! that only the sources know.
//!
//! A request with them is validated with stand-ins. Once its sources are probed, the numbers are written into its JSON,
//! which is validated again. The plan and every later stage therefore see an ordinary composition.

mod numbers;
mod stand_in;

use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::numbers::Format;
pub use self::numbers::LateNumbers;
pub use self::stand_in::captions_of;
use super::fields::report::element_at;
use super::timing_order::{Unknown, dependencies, order_of};
use super::{Composition, Element, ElementKind, RelativeDuration, Warning};

/// A valid request.
#[derive(Debug, Clone)]
pub struct Validated {
    /// With `late`, a stand-in that has the same sources and needs the same models. It must not be drawn.
    pub composition: Composition,
    /// Those that hold whatever the sources decide.
    pub warnings: Vec<Warning>,
    /// `None`: the request has no late values.
    pub late: Option<LateRequest>,
}

/// A valid request that waits for its numbers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LateRequest {
    pub(crate) json: Value,
    /// Its late values.
    pub fields: LateFields,
    /// The warnings of the first validation.
    pub(super) reported: Vec<Warning>,
    /// The width in pixels that a preview is reduced to.
    pub preview_width: Option<u32>,
    /// See [`Self::accept_image`].
    #[serde(default)]
    pub(super) accepts_image: bool,
}

/// The late values of a request. Elements are given by index.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct LateFields {
    /// The index of the element that `format_source` names.
    pub format_source: Option<usize>,
    /// The times that are phrases.
    pub phrases: Vec<Phrase>,
    /// The clips with `fit_speed`.
    pub fits: Vec<FittedClip>,
    /// The source times that are percentages.
    #[serde(default)]
    pub shares: Vec<SourceShare>,
}

/// A source time that is a fraction of the source's length.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SourceShare {
    /// The clip's index.
    pub element: usize,
    /// The field.
    pub point: Point,
    /// The path of its field.
    pub path: String,
    /// The percentage, as a fraction.
    pub fraction: f64,
}

/// A field that holds a source time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Point {
    /// `in_point`.
    In,
    /// `out_point`.
    Out,
    /// `freeze_at`.
    Freeze,
}

impl Point {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::In => "in_point",
            Self::Out => "out_point",
            Self::Freeze => "freeze_at",
        }
    }
}

/// A time that is relative to what a clip plays: spoken words, or a time of its source.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Phrase {
    /// The time that it decides.
    pub time: Unknown,
    /// The path of that time's field.
    pub(crate) path: String,
    /// `None`: nothing visible depends on the time, so the words are not searched for.
    pub clip: Option<usize>,
    /// How the time relates to the words.
    pub relation: Relation,
    /// The words to search for.
    pub text: String,
    /// The occurrence that the request selects.
    pub occurrence: Option<usize>,
    /// Seconds that are added to the time.
    pub offset: f64,
    /// Seconds of the source, which stand in place of `text`.
    #[serde(default)]
    pub source_time: Option<f64>,
}

/// The field that names a phrase's clip.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Relation {
    /// `with`.
    With,
    /// `after`.
    After,
    /// `until`.
    Until,
}

impl Relation {
    pub(crate) const ALL: [Self; 3] = [Self::With, Self::After, Self::Until];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::With => "with",
            Self::After => "after",
            Self::Until => "until",
        }
    }
}

/// A clip with `fit_speed`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FittedClip {
    /// The clip's index.
    pub element: usize,
    pub(crate) path: String,
    /// The lowest speed.
    pub min: f64,
    /// The highest speed.
    pub max: f64,
}

impl FittedClip {
    /// The source time that is inspected on each side of the cut at `max`.
    pub const TAIL_SECONDS: f64 = 10.0;
}

impl Phrase {
    /// The scene in which the phrase starts an element.
    pub fn scene<'a>(&self, composition: &'a Composition) -> Option<&'a Element> {
        let element = self
            .time
            .element()
            .filter(|_| self.relation != Relation::Until && self.has_words())?;
        composition
            .ancestors(&composition.elements[element])
            .find(|parent| !parent.is_open_box())
    }

    /// Whether it needs the words of its clip.
    pub fn has_words(&self) -> bool {
        self.source_time.is_none()
    }

    pub(crate) fn field(&self) -> &'static str {
        if self.has_words() {
            "phrase"
        } else {
            "source_time"
        }
    }

    /// The path of the field that states it.
    pub fn field_path(&self) -> String {
        format!("{}.{}", self.path, self.field())
    }
}

impl LateRequest {
    /// Whether a source decides a side of the canvas of `request`.
    pub fn has_late_size(request: &Value) -> bool {
        !request["format_source"].is_null()
            && (request["width"].is_null() || request["height"].is_null())
    }

    /// Lets the source of a task's only element, a video, be an image instead. A still then gives a PNG, and an animation
    /// plays once.
    pub fn accept_image(&mut self, stand_in: &mut Composition) {
        self.accepts_image = true;
        if let Some(ElementKind::Video(video)) =
            stand_in.elements.first_mut().map(|only| &mut only.kind)
        {
            video.may_be_image = true;
        }
    }

    /// Whether the request has a value at `path`.
    pub fn states(&self, path: &str) -> bool {
        !element_at(&self.json, path).is_null()
    }
}

impl LateFields {
    /// The order in which times can be resolved, or one that is part of a cycle. A phrase needs its clip's start, and
    /// its duration only if the speed depends on that.
    pub fn timing_order(&self, composition: &Composition) -> Result<Vec<Unknown>, Unknown> {
        let mut needs = dependencies(composition);
        let has_derived_end = composition.duration.is_none() && composition.relative_end.is_none();
        for phrase in &self.phrases {
            let Some(clip) = phrase.clip else {
                continue;
            };
            let mut inputs = vec![Unknown::Start(clip)];
            if self.fits.iter().any(|fit| fit.element == clip)
                || composition.elements[clip].has_speed_ramp()
            {
                inputs.push(Unknown::Duration(clip));
            }
            match phrase.time {
                Unknown::Start(index) => {
                    let parent = composition.elements[index].common().parent;
                    inputs.extend(parent.map(Unknown::Start));
                }
                Unknown::Duration(index) => {
                    inputs.push(Unknown::Start(index));
                    // Otherwise a voice that is fitted to its own scenes would get the default duration.
                    if has_derived_end && composition.elements[index].scene().is_some() {
                        needs
                            .entry(Unknown::OutputEnd)
                            .or_default()
                            .push(phrase.time);
                    }
                }
                Unknown::OutputEnd => {}
            }
            needs.insert(phrase.time, inputs);
        }
        // A match within a scene is preferred, so its end comes first unless that is circular.
        let mut preferred = needs.clone();
        for phrase in &self.phrases {
            if let Some(scene) = phrase.scene(composition)
                && let Some(RelativeDuration::Until(_) | RelativeDuration::Of(_)) =
                    scene.common().relative_duration
            {
                preferred
                    .entry(phrase.time)
                    .or_default()
                    .push(Unknown::Duration(scene.index));
            }
        }
        order_of(preferred).or_else(|_| order_of(needs))
    }
}
