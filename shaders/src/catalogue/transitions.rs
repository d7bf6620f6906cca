//! Changes from one element to the next. A is the one that leaves, B the one that comes.

use super::{mixings, row};
use crate::clock::Clock;
use crate::curves::bezier;
use crate::filter::Filter;
use crate::filters::matte::MATTES;
use crate::filters::shift::{Shift, push, slide, whip};
use crate::filters::{bend, digital, space, wipe};
use crate::homography::Homography;
use crate::programs::ramp::Mixture;

/// A change.
#[derive(Debug)]
pub struct Transition {
    /// Its name in the API.
    pub name: &'static str,
    /// What is seen, in a sentence.
    pub about: &'static str,
    /// How both are mixed; `None` for `cut`.
    pub mixing: Option<Mixing>,
}

/// How both elements are mixed at one moment.
#[derive(Debug, Clone, Copy)]
pub enum Mixing {
    /// Pixel by pixel.
    Pixels(fn(&Moment) -> Mixture),
    /// As faces in space, of which no two cover the same place.
    Faces(fn(&Moment) -> Vec<Face>),
    /// By a filter graph whose inputs are A and B.
    Filter(fn(&Moment) -> Filter),
    /// By moving them in a direction, which is the second member.
    Shift(fn(&Moment, [i32; 2]) -> Shift, [i32; 2]),
}

/// A moment of a change.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Moment {
    /// 0 is A alone, 1 B.
    pub progress: f64,
    /// Progress per second, if a requested easing has shaped the progress. That replaces the transition's own curve.
    pub speed: Option<f64>,
    /// Left, top, right and bottom of the part of the canvas that changes.
    pub edges: [f64; 4],
    /// The time since its start, and its seed.
    pub clock: Clock,
    /// Its length in seconds.
    pub duration: f64,
}

impl Moment {
    /// The progress along the transition's own Bézier curve, unless an easing replaces that.
    pub(crate) fn along(&self, curve: [f64; 4]) -> f64 {
        match self.speed {
            Some(_) => self.progress,
            None => bezier(curve, self.progress),
        }
    }

    /// The progress with CSS's `ease-in-out`.
    pub(crate) fn eased(&self) -> f64 {
        self.along([0.42, 0.0, 0.58, 1.0])
    }

    /// The progress with a steeper easing, for what moves in space.
    pub(crate) fn emphasised(&self) -> f64 {
        self.along([0.65, 0.0, 0.35, 1.0])
    }

    pub(crate) fn size(&self) -> [f64; 2] {
        let [left, top, right, bottom] = self.edges;
        [right - left, bottom - top]
    }
}

/// A picture of the part that changes, placed in space.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Face {
    /// Whether it shows B.
    pub is_next: bool,
    /// Pixels from the part's corner to those of the canvas.
    pub map: Homography,
    /// The part of its light that is left.
    pub light: f64,
}

row!(Transition in TRANSITIONS or MATTES);

const MORPH: &str = "morph";

impl Transition {
    /// Whether it has a visual effect.
    #[must_use]
    pub const fn is_rendered(&self) -> bool {
        self.mixing.is_some()
    }

    /// Whether it also moves the elements that have equal values of `morph_name`.
    #[must_use]
    pub fn is_morph(&self) -> bool {
        self.name == MORPH
    }

    const fn new(name: &'static str, about: &'static str) -> Self {
        Self {
            name,
            about,
            mixing: None,
        }
    }

    const fn mix(mut self, mix: fn(&Moment) -> Mixture) -> Self {
        self.mixing = Some(Mixing::Pixels(mix));
        self
    }

    const fn filter(mut self, filter: fn(&Moment) -> Filter) -> Self {
        self.mixing = Some(Mixing::Filter(filter));
        self
    }

    const fn shift(mut self, shift: fn(&Moment, [i32; 2]) -> Shift, direction: [i32; 2]) -> Self {
        self.mixing = Some(Mixing::Shift(shift, direction));
        self
    }

    const fn faces(mut self, faces: fn(&Moment) -> Vec<Face>) -> Self {
        self.mixing = Some(Mixing::Faces(faces));
        self
    }
}

/// Every change.
pub static TRANSITIONS: &[Transition] = &[
    Transition::new("cross_dissolve", "Crossfade from A to B.").mix(mixings::cross_dissolve),
    Transition::new("dip_to_black", "A fades to black, then black to B.")
        .mix(mixings::dip_to_black),
    Transition::new("dip_to_white", "A fades to white, then white to B.")
        .mix(mixings::dip_to_white),
    Transition::new("wipe_left", "Soft-edged wipe from right to left.").mix(mixings::wipe_left),
    Transition::new("wipe_right", "Soft-edged wipe from left to right.").mix(mixings::wipe_right),
    Transition::new("wipe_up", "Soft-edged wipe from bottom to top.").mix(mixings::wipe_up),
    Transition::new("wipe_down", "Soft-edged wipe from top to bottom.").mix(mixings::wipe_down),
    Transition::new("diagonal_wipe", "Soft-edged wipe from corner to corner.")
        .mix(mixings::diagonal_wipe),
    Transition::new(
        "barn_doors_horizontal",
        "A splits and slides left and right.",
    )
    .filter(|moment| space::barn_doors(moment, [1.0, 0.0])),
    Transition::new("barn_doors_vertical", "A splits and slides up and down.")
        .filter(|moment| space::barn_doors(moment, [0.0, 1.0])),
    Transition::new("iris", "Iris wipe: concentric rings open to reveal B.").mix(mixings::iris),
    Transition::new("page_turn", "Page curl from the bottom right corner.")
        .filter(space::page_turn),
    Transition::new(
        "cross_zoom",
        "Zooms into A and out of B with a radial blur.",
    )
    .filter(bend::cross_zoom),
    Transition::new(
        "gradient_wipe",
        "Soft wipe from left to right, whose edge runs ahead where A is dark.",
    )
    .filter(wipe::gradient_wipe),
    Transition::new("band_wipe", "Eight bands wipe from alternate sides.").filter(wipe::band_wipe),
    Transition::new("box_wipe", "A rectangle grows from the centre.").filter(wipe::box_wipe),
    Transition::new("swirl", "A twists into a vortex and B unwinds.").filter(bend::swirl),
    Transition::new("glitch_memories", "Blocks of A and B jump, with RGB split.")
        .filter(digital::glitch_memories),
    Transition::new(
        "window_slice",
        "Ten vertical blinds open from left to right.",
    )
    .filter(wipe::window_slice),
    Transition::new("cube", "3D cube rotation with A and B on adjacent faces.")
        .faces(mixings::cube),
    Transition::new(
        "doorway",
        "A swings open as a double door while B approaches.",
    )
    .filter(space::doorway),
    Transition::new("pinwheel", "Radial wipe with eight rotating blades.").filter(wipe::pinwheel),
    Transition::new("water_drop", "Ripples spread from the centre and reveal B.")
        .filter(bend::water_drop),
    Transition::new("crosshatch", "Diagonal strokes reveal B from the centre.")
        .filter(wipe::crosshatch),
    Transition::new("dreamy", "Wavy, glowing dissolve.").filter(bend::dreamy),
    Transition::new("angular", "Clock wipe from 12 o'clock.").filter(wipe::angular),
    Transition::new("burn", "A burns away upwards with glowing edges.").filter(wipe::burn),
    Transition::new("heart", "A heart grows from the centre.").filter(wipe::heart),
    Transition::new("circle_open", "A soft circle grows from the centre.")
        .filter(wipe::circle_open),
    Transition::new("color_phase", "Dissolves red, then green, then blue.")
        .filter(wipe::color_phase),
    Transition::new("squares_wire", "A grid of squares grows diagonally.")
        .filter(wipe::squares_wire),
    Transition::new("push_left", "B pushes A out to the left.").shift(push, [-1, 0]),
    Transition::new("push_right", "B pushes A out to the right.").shift(push, [1, 0]),
    Transition::new("push_up", "B pushes A out upwards.").shift(push, [0, -1]),
    Transition::new("push_down", "B pushes A out downwards.").shift(push, [0, 1]),
    Transition::new("slide_left", "B slides in to the left over A.").shift(slide, [-1, 0]),
    Transition::new("slide_right", "B slides in to the right over A.").shift(slide, [1, 0]),
    Transition::new("slide_up", "B slides in upwards over A.").shift(slide, [0, -1]),
    Transition::new("slide_down", "B slides in downwards over A.").shift(slide, [0, 1]),
    Transition::new(
        "whip_left",
        "Whip pan: a fast push to the left with motion blur.",
    )
    .shift(whip, [-1, 0]),
    Transition::new(
        "whip_right",
        "Whip pan: a fast push to the right with motion blur.",
    )
    .shift(whip, [1, 0]),
    Transition::new("whip_up", "Whip pan: a fast push upwards with motion blur.")
        .shift(whip, [0, -1]),
    Transition::new(
        "whip_down",
        "Whip pan: a fast push downwards with motion blur.",
    )
    .shift(whip, [0, 1]),
    Transition::new(
        MORPH,
        "Crossfade in which elements with the same morph_name glide from A to B.",
    )
    .mix(mixings::cross_dissolve),
    Transition::new("cut", "No visual transition: only the audio is crossfaded."),
];
