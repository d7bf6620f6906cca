//! Looks of videos and images.

use super::row;
use crate::clock::Clock;
use crate::filter::Filter;
use crate::filters::{bloom, digital, film, halftone, hud, light, tape, tone, tube, warp};
use crate::programs::grade::{LUMA, Step};
use crate::programs::key::Key;
use crate::raster::Pass;

/// A look.
#[derive(Debug)]
pub struct Effect {
    /// Its name in the API.
    pub name: &'static str,
    /// What it looks like, in a sentence.
    pub about: &'static str,
    /// What draws it; `None`: this build does not.
    pub program: Option<Program>,
}

/// A program, and how what it does follows from a look's intensity, which is over 0 and at most 1.
#[derive(Debug, Clone, Copy)]
pub enum Program {
    /// Steps of `grade`.
    Grade(fn(f64) -> Vec<Step>),
    /// A pass of its own.
    Pass(fn(&Look) -> Pass),
    /// Copies of the picture as it was before.
    Trail(fn(f64) -> Vec<Echo>),
    /// Several passes.
    Passes(fn(&Look) -> Vec<Pass>),
    /// A filter graph, and the ages in milliseconds of the earlier frames that are its other inputs.
    Filter(fn(&Look) -> Filter, &'static [u16]),
}

/// A copy of an earlier picture.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Echo {
    /// Milliseconds before.
    pub age: u16,
    /// How strong it is, 0–1.
    pub strength: f64,
    /// How large it is against the picture.
    pub size: f64,
}

/// What a look is made for.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Look {
    /// Over 0, and at most 1.
    pub intensity: f64,
    /// Pixels of the raster for each 1,080th of its shorter side.
    pub unit: f64,
    /// What `chroma_key` removes.
    pub key: Key,
    /// Width and height of the raster.
    pub size: [f64; 2],
    /// The element's time and the effect's seed.
    pub clock: Clock,
    /// Output frames per second.
    pub frame_rate: f64,
}

row!(Effect in EFFECTS);

impl Effect {
    /// Whether this build renders it.
    #[must_use]
    pub const fn is_rendered(&self) -> bool {
        self.program.is_some()
    }

    /// Whether it flashes more than three times a second, the limit of WCAG 2.3.1.
    #[must_use]
    pub fn is_photosensitive(&self) -> bool {
        self.name == "strobe_light"
    }

    const fn new(name: &'static str, program: Program, about: &'static str) -> Self {
        Self {
            name,
            about,
            program: Some(program),
        }
    }

    const fn pass(name: &'static str, pass: fn(&Look) -> Pass, about: &'static str) -> Self {
        Self::new(name, Program::Pass(pass), about)
    }

    const fn grade(name: &'static str, steps: fn(f64) -> Vec<Step>, about: &'static str) -> Self {
        Self::new(name, Program::Grade(steps), about)
    }

    const fn filter(name: &'static str, filter: fn(&Look) -> Filter, about: &'static str) -> Self {
        Self::new(name, Program::Filter(filter, &[]), about)
    }
}

/// Every look.
pub static EFFECTS: &[Effect] = &[
    Effect::filter(
        "vintage",
        |look| film::VINTAGE.filter(look),
        "A faded 1970s print with grain, dust and scratches.",
    ),
    Effect::filter(
        "polaroid",
        |look| film::POLAROID.filter(look),
        "Instant film: lifted blue-green blacks and cream highlights.",
    ),
    Effect::filter(
        "portra",
        |look| film::PORTRA.filter(look),
        "Portrait negative film: warm skin tones, open shadows, fine grain.",
    ),
    Effect::filter(
        "super8",
        |look| film::SUPER8.filter(look),
        "Super 8 film: soft and warm, with weave, flicker and a rounded gate.",
    ),
    Effect::filter(
        "filmic",
        |look| film::FILMIC.filter(look),
        "Cinema print: teal shadows, warm highlights and halation.",
    ),
    Effect::filter(
        "add_grain",
        |look| film::GRAIN.filter(look),
        "Film grain without a colour grade.",
    ),
    Effect::pass(
        "rgb_split",
        rgb_split,
        "Offsets the red and blue channels horizontally.",
    ),
    Effect::new(
        "ghosting",
        Program::Filter(warp::ghosting, warp::GHOST_AGES),
        "Four translucent earlier frames lag and drift.",
    ),
    Effect::filter(
        "displacement_map",
        warp::displacement_map,
        "Turbulent displacement, like moving liquid.",
    ),
    Effect::grade(
        "posterize",
        posterize,
        "Quantises each channel, to 4 levels at full intensity.",
    ),
    Effect::pass("mosaic", mosaic, "Pixelates into square blocks."),
    Effect::new(
        "mosaic_blur",
        Program::Passes(mosaic_blur),
        "Pixelates, then blurs the blocks.",
    ),
    Effect::new(
        "mosaic_posterize",
        Program::Passes(mosaic_posterize),
        "Pixelates and posterizes.",
    ),
    Effect::filter(
        "cc_halftone",
        |look| halftone::print(look, None),
        "CMYK halftone dots.",
    ),
    Effect::filter(
        "cc_halftone_blue",
        |look| halftone::print(look, Some([28, 74, 208])),
        "Halftone dots in blue ink.",
    ),
    Effect::filter(
        "cc_halftone_green",
        |look| halftone::print(look, Some([14, 150, 72])),
        "Halftone dots in green ink.",
    ),
    Effect::filter(
        "cc_halftone_red",
        |look| halftone::print(look, Some([214, 32, 40])),
        "Halftone dots in red ink.",
    ),
    Effect::grade("invert", invert, "Inverts the colours (negative)."),
    Effect::filter(
        "optics_compensation",
        warp::optics_compensation,
        "Fisheye distortion, up to a 120° field of view.",
    ),
    Effect::filter(
        "viewfinder",
        hud::viewfinder,
        "Camcorder overlay with frame guides, REC, battery and timecode.",
    ),
    Effect::filter(
        "night_vision",
        tone::night_vision,
        "Green image intensifier with bloom and noise.",
    ),
    Effect::filter(
        "thermal",
        tone::thermal,
        "Maps luma to a thermal camera's ironbow palette.",
    ),
    Effect::filter(
        "camera_lens_blur",
        |look| bloom::lens_blur(look, 22.0, false),
        "Defocus with round bokeh; the radius is up to 22 pixels at 1080p.",
    ),
    Effect::filter(
        "camera_lens_blur_bg",
        |look| bloom::lens_blur(look, 26.0, true),
        "Defocuses everything outside a central ellipse.",
    ),
    Effect::pass(
        "box_blur",
        box_blur,
        "Box blur; the radius is up to 16 pixels at 1080p.",
    ),
    Effect::filter(
        "lens_flare",
        light::lens_flare,
        "A drifting sun with rays, an anamorphic streak and lens ghosts.",
    ),
    Effect::new(
        "strobe_light",
        Program::Pass(strobe_light),
        "Flashes at 7.5 Hz, which can trigger photosensitive seizures.",
    ),
    Effect::filter("snow", light::snow, "Falling snow at four depths."),
    Effect::filter("glow", bloom::glow, "Soft bloom around highlights."),
    Effect::grade("sepia", sepia, "Sepia tone with a vignette."),
    Effect {
        name: "echo",
        about: "Motion trails from five earlier frames, 0.1 s apart.",
        program: Some(Program::Trail(echo)),
    },
    Effect::filter(
        "chromatic_aberration",
        warp::chromatic_aberration,
        "Colour fringes that grow towards the corners.",
    ),
    Effect::filter(
        "vhs",
        tape::vhs,
        "VHS tape: chroma bleed, line jitter, tracking errors and dropouts.",
    ),
    Effect::filter(
        "vhs_overlay",
        tape::vhs_overlay,
        "Tape noise and a VCR's on-screen display over the sharp image.",
    ),
    Effect::filter(
        "crt",
        tube::crt,
        "Curved CRT monitor with scan lines and an aperture grille.",
    ),
    Effect::filter(
        "television",
        tube::television,
        "Analogue TV with poor reception: static, ghosting and a hum bar.",
    ),
    Effect::filter(
        "glitch",
        digital::glitch,
        "Bursts of torn slices, displaced blocks and RGB split.",
    ),
    Effect::new(
        "compression_glitch",
        Program::Filter(digital::compression_glitch, digital::REFERENCE_AGES),
        "Datamosh: corrupt macroblocks spread, and reset every 2 s.",
    ),
    Effect::filter(
        "signal_glitch",
        digital::signal_glitch,
        "A failing video signal: jitter, torn bands, RGB split, scan lines and static.",
    ),
    Effect::filter("scanlines", tube::scanlines, "Scrolling scan lines."),
    Effect::filter(
        "prism",
        warp::prism,
        "Three rotating refracted copies around a clear centre.",
    ),
    Effect::filter(
        "light_leaks",
        light::light_leaks,
        "Warm light leaks drift in from the edges.",
    ),
    Effect::filter(
        "film_burn",
        light::film_burn,
        "Fiery overexposure sweeps in from an edge every 3.2 s.",
    ),
    Effect::grade(
        "duotone",
        duotone,
        "Maps luma to indigo shadows and peach highlights.",
    ),
    Effect::filter(
        "cross_process",
        tone::cross_process,
        "Cross-processed slide film: hard greens and yellows, blue shadows.",
    ),
    Effect::filter(
        "bleach_bypass",
        tone::bleach_bypass,
        "High contrast at half the saturation.",
    ),
    Effect::pass(
        "chroma_key",
        chroma_key,
        "Green screen: makes the colour range in `chroma_settings` transparent.",
    ),
];

/// `steps`, mixed with the picture as it was.
fn mixed<const N: usize>(intensity: f64, steps: [Step; N]) -> Vec<Step> {
    let mut all = vec![Step::Keep];
    all.extend(steps);
    all.push(Step::Mix(intensity));
    all
}

fn invert(intensity: f64) -> Vec<Step> {
    mixed(intensity, [Step::Line(-1.0, 1.0)])
}

fn sepia(intensity: f64) -> Vec<Step> {
    let brown = [
        [0.393, 0.769, 0.189],
        [0.349, 0.686, 0.168],
        [0.272, 0.534, 0.131],
    ];
    let corners = Step::Vignette {
        from: 0.45,
        amount: 0.45,
    };
    // Contrast 0.94 about the middle, and a little lighter.
    let faded = Step::Line(0.94, 0.5 - 0.5 * 0.94 + 0.015);
    mixed(intensity, [Step::Matrix(brown), faded, corners])
}

fn duotone(intensity: f64) -> Vec<Step> {
    let (indigo, peach) = ([31.0, 17.0, 71.0], [255.0, 178.0, 140.0]);
    let inks = Step::Between(indigo.map(|c| c / 255.0), peach.map(|c| c / 255.0));
    let luma = Step::Matrix([LUMA; 3]);
    mixed(intensity, [luma, Step::Smooth(0.04, 0.92), inks])
}

/// From 256 levels a channel down to 4.
fn posterize(intensity: f64) -> Vec<Step> {
    let levels = libm::exp2(2.0 + 6.0 * libm::pow(1.0 - intensity, 1.5));
    vec![Step::Levels(levels.round())]
}

fn rgb_split(look: &Look) -> Pass {
    Pass::Split {
        shift: 12.0 * look.unit * look.intensity,
    }
}

fn strobe_light(look: &Look) -> Pass {
    let decay = 1.0 - 2.0 * look.clock.phase(7.5);
    let (level, amount) = if decay > 0.0 {
        (1.0, 0.35 * decay * decay)
    } else {
        (0.0, 1.0)
    };
    Pass::Grade(vec![Step::Tint([level; 3], amount * look.intensity)])
}

fn block_side(look: &Look) -> u32 {
    pixels(48.0 * look.unit * look.intensity).max(2)
}

fn mosaic(look: &Look) -> Pass {
    Pass::Cells {
        side: block_side(look),
    }
}

fn mosaic_blur(look: &Look) -> Vec<Pass> {
    let sigma = 0.35 * f64::from(block_side(look));
    vec![mosaic(look), Pass::Blur { sigma }]
}

fn mosaic_posterize(look: &Look) -> Vec<Pass> {
    vec![mosaic(look), Pass::Grade(posterize(look.intensity))]
}

fn box_blur(look: &Look) -> Pass {
    Pass::Box {
        radius: pixels(16.0 * look.unit * look.intensity),
    }
}

fn chroma_key(look: &Look) -> Pass {
    Pass::Key(Key {
        amount: look.intensity,
        ..look.key
    })
}

/// Every tenth of a second, each 0.62 times as strong as the one before, and a little larger.
fn echo(intensity: f64) -> Vec<Echo> {
    let echoes = (1_u16..=5).map(|n| Echo {
        age: 100 * n,
        strength: libm::pow(0.62, f64::from(n)) * intensity,
        size: 1.0 + 0.018 * f64::from(n),
    });
    echoes.collect()
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a few hundred at most"
)]
fn pixels(length: f64) -> u32 {
    length.round().max(0.0) as u32
}
