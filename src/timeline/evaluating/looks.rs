//! What is done to an element's picture before it is placed: colour adjustments, effects, a colour over it.

use std::collections::BTreeSet;
use std::fmt::Display;

use framelane_composition::time::MediaTime;
use framelane_composition::{ChromaSettings, Element, ElementKind, PictureLook, Rgba, Visual};
use sha2::{Digest as _, Sha256};
use shaders::catalogue::{Look, Program};
use shaders::clock::Clock;
use shaders::noise;
use shaders::programs::grade::{LUMA, MOST_STEPS, Step};
use shaders::programs::key::Key;
use shaders::raster::Pass;

use crate::data::layout::sin_cos_degrees;
use crate::scene::{Decoration, Shadow};

/// Lines of a canvas on which an unsharp mask blurs by one pixel.
const SHARPENED_LINES: f64 = 1080.0;
/// The strongest blur, as a part of the box's shorter side.
const STRONGEST_BLUR: f64 = 0.05;
/// Where a vignette begins: 0 is the centre, 1 a corner.
const VIGNETTE: f64 = 0.4;

/// Lengths of effects are in so many parts of the picture's shorter side.
const UNITS: f64 = 1080.0;
/// Noise changes so many times a second, whatever the frame rate.
const NOISES: i128 = 24;

/// A text's shadow that has no colour of its own: half black, in em.
const SHADOW: Rgba = Rgba {
    a: 128,
    ..Rgba::BLACK
};
const SHADOW_SIGMA: f64 = 0.05;
const SHADOW_OFFSET: f64 = 0.05;

/// Passes in the order in which they are done.
#[derive(Default)]
struct Passes(Vec<Pass>);

impl Passes {
    /// Adds steps that belong together, to the last pass if it has room for them.
    fn grade(&mut self, steps: impl IntoIterator<Item = Step>) {
        let steps: Vec<Step> = steps.into_iter().collect();
        match self.0.last_mut() {
            _ if steps.is_empty() => {}
            Some(Pass::Grade(last)) if last.len() + steps.len() <= MOST_STEPS => last.extend(steps),
            _ => self.0.push(Pass::Grade(steps)),
        }
    }
}

/// What a picture is worked on for.
pub(crate) struct Setting {
    /// Lines of the canvas.
    pub(crate) canvas_height: f64,
    /// Width and height of the box.
    pub(crate) size: (f64, f64),
    /// The same of the part of it in which the picture is seen.
    pub(crate) shown: (f64, f64),
    /// Pixels for each unit of the box.
    pub(crate) detail: f64,
    /// Seconds since the element's time.
    pub(crate) time: MediaTime,
    /// Output frames per second.
    pub(crate) frame_rate: f64,
}

/// What is done to the picture of `element`.
pub(crate) fn passes(element: &Element, visual: &Visual, setting: &Setting) -> Vec<Pass> {
    let &Setting {
        canvas_height,
        size,
        shown,
        detail,
        time,
        frame_rate,
    } = setting;
    let mut passes = Passes::default();
    if let Some(look) = element.look() {
        passes.grade(adjustments(look).filter(|_| !look.adjusts_last));
        if look.sharpness > 0.0 {
            passes.0.push(Pass::Sharpen {
                sigma: canvas_height / SHARPENED_LINES * detail,
                amount: look.sharpness / 50.0,
            });
        }
        if look.blur > 0.0 {
            let shorter = size.0.min(size.1);
            passes.0.push(Pass::Blur {
                sigma: look.blur / 100.0 * STRONGEST_BLUR * shorter * detail,
            });
        }
        if look.noise > 0.0 {
            let seed = seed(element, 0, "noise");
            let tick = time.ratio() * NOISES;
            let tick = i64::try_from(tick.floor().to_integer()).unwrap_or(0);
            let stream = noise::stream(seed, tick, 1);
            passes.grade([Step::Noise(look.noise / 400.0, stream)]);
        }
        if look.vignette > 0.0 {
            passes.grade([Step::Vignette {
                from: VIGNETTE,
                amount: look.vignette / 100.0,
            }]);
        }
        if look.lut_url.is_some() && look.lut_intensity > 0.0 {
            let amount = look.lut_intensity;
            passes.0.push(Pass::Table { amount });
        }
        let before = passes.0.clone();
        let ages = ages(element);
        for (index, effect) in look
            .effects
            .iter()
            .enumerate()
            .filter(|(_, effect)| effect.intensity > 0.0)
        {
            let made = Look {
                intensity: effect.intensity,
                unit: shown.0.min(shown.1) * detail / UNITS,
                key: key(&effect.chroma_settings),
                size: [shown.0 * detail, shown.1 * detail].map(f64::ceil),
                clock: Clock {
                    time: time.ratio().into_raw(),
                    seed: seed(element, index, effect.kind.name),
                },
                frame_rate,
            };
            match effect.kind.program {
                Some(Program::Grade(steps)) => passes.grade(steps(effect.intensity)),
                Some(Program::Pass(pass)) => passes.0.push(pass(&made)),
                Some(Program::Passes(several)) => passes.0.extend(several(&made)),
                Some(Program::Filter(filter, [])) => passes.0.push(Pass::filter(filter(&made))),
                Some(Program::Filter(filter, own)) => passes.0.push(Pass::Filter {
                    filter: filter(&made),
                    history: own
                        .iter()
                        .filter_map(|age| ages.binary_search(age).ok())
                        .collect(),
                    before: before.clone(),
                }),
                Some(Program::Trail(echoes)) => {
                    let echoes = echoes(effect.intensity);
                    let copies = ages
                        .iter()
                        .map(|age| echoes.iter().find(|echo| echo.age == *age));
                    passes.0.push(Pass::Trail {
                        copies: copies
                            .map(|echo| echo.map_or((0.0, 1.0), |echo| (echo.strength, echo.size)))
                            .collect(),
                        before: before.clone(),
                    });
                }
                // Validation lets none through.
                None => {}
            }
        }
        passes.grade(adjustments(look).filter(|_| look.adjusts_last));
    }
    if let Some(Rgba { r, g, b, a }) = visual.color_overlay {
        let part = |channel: u8| f64::from(channel) / 255.0;
        passes.grade([Step::Tint([r, g, b].map(part), part(a))]);
    }
    passes.0
}

/// How many milliseconds before a moment the effects of `element` look back to, the shortest time first.
pub(crate) fn ages(element: &Element) -> Vec<u16> {
    let effects = element.look().into_iter().flat_map(|look| &look.effects);
    let mut ages = BTreeSet::new();
    for effect in effects.filter(|effect| effect.intensity > 0.0) {
        match effect.kind.program {
            Some(Program::Trail(echoes)) => {
                ages.extend(echoes(effect.intensity).iter().map(|echo| echo.age));
            }
            Some(Program::Filter(_, own)) => ages.extend(own),
            _ => {}
        }
    }
    ages.into_iter().collect()
}

fn key(settings: &ChromaSettings) -> Key {
    Key {
        hue: (settings.hue_min, settings.hue_max),
        saturation: (settings.sat_min, settings.sat_max),
        lightness: (settings.lum_min, settings.lum_max),
        amount: 1.0,
    }
}

/// The seed of one use of noise by an element.
pub(crate) fn seed(element: &Element, index: impl Display, kind: &str) -> u32 {
    seed_of(&element.common().identity, index, kind)
}

/// [`seed`] for the identity of an element, or the ID of a group.
pub(crate) fn seed_of(name: &str, index: impl Display, kind: &str) -> u32 {
    let digest = Sha256::digest(format!("{name}\u{1f}{index}\u{1f}{kind}"));
    let first = digest.first_chunk::<4>().copied();
    u32::from_le_bytes(first.unwrap_or_default())
}

/// What lies round the picture of an element in a box of `size`.
pub(crate) fn decoration(
    element: &Element,
    visual: &Visual,
    size: (f64, f64),
) -> Option<Decoration> {
    let shorter = size.0.min(size.1);
    let radius = visual.border_radius.pixels(shorter).min(shorter / 2.0);
    let width = visual.border_width.pixels(shorter).min(shorter / 2.0);
    let border = visual.border_color.filter(|_| width > 0.0);
    let shadow = visual.shadow_color.map(|color| Shadow {
        color,
        sigma: visual.shadow_blur.pixels(shorter) / 2.0,
        offset: (
            visual.shadow_x.pixels(shorter),
            visual.shadow_y.pixels(shorter),
        ),
    });
    // Without an offset and a blur, it is the colour of glowing words alone.
    let shadow = shadow.filter(|shadow| {
        let is_seen = shadow.sigma > 0.0 || shadow.offset != (0.0, 0.0);
        is_seen || !matches!(&element.kind, ElementKind::Text(text) if text.style.glows())
    });
    let own = match &element.kind {
        ElementKind::Text(text) if text.style.shadow => {
            let offset = text.style.font_size * SHADOW_OFFSET;
            Some(Shadow {
                color: SHADOW,
                sigma: text.style.font_size * SHADOW_SIGMA,
                offset: (offset, offset),
            })
        }
        _ => None,
    };
    let mut shadow = shadow.or(own);
    // A flip mirrors the decorated box, but is meant for its content.
    if let Some(Shadow { offset: (x, y), .. }) = &mut shadow {
        *x = if visual.flip_horizontal { -*x } else { *x };
        *y = if visual.flip_vertical { -*y } else { *y };
    }
    // The box of a picture ends it anyway.
    let clips = if element.look().is_some() {
        radius > 0.0
    } else {
        visual.clip || radius > 0.0 && matches!(element.kind, ElementKind::Shape(_))
    };
    let clips = clips || visual.mask_shape.is_some();
    let keyframes = element.common().keyframes.as_ref();
    let is_framed = clips || keyframes.is_some_and(|keys| keys.border_radius.is_some());
    let is_outlined = element.removes_background() && !is_framed;
    let border = border.map(|color| (width, color));
    (clips || border.is_some() || shadow.is_some()).then(|| Decoration {
        radius,
        clips,
        border: border.filter(|_| !is_outlined),
        outline: border.filter(|_| is_outlined),
        shadow,
        wipe: None,
        mask: visual.mask_shape,
    })
}

/// Those of single colours, in the order of the contract.
fn adjustments(look: &PictureLook) -> impl Iterator<Item = Step> {
    let [exposure, brightness, contrast, saturation] = [
        look.exposure,
        look.brightness,
        look.contrast,
        look.saturation,
    ]
    .map(|percent| percent / 100.0);
    let slope = if contrast > 0.0 {
        1.0 / (1.0 - contrast * 0.99)
    } else {
        1.0 + contrast
    };
    let hue = look.hue_rotate.rem_euclid(360.0);
    [
        ((look.temperature, look.tint) != (0.0, 0.0)).then(|| Step::Matrix(white_balance(look))),
        (exposure != 0.0).then(|| Step::Expose(libm::exp2(exposure))),
        (brightness != 0.0).then_some(Step::Line(1.0, brightness / 2.0)),
        (contrast != 0.0).then_some(Step::Line(slope, 0.5 - 0.5 * slope)),
        (saturation != 0.0).then(|| Step::Matrix(saturated(1.0 + saturation))),
        (hue != 0.0).then(|| Step::Matrix(hue_rotated(hue))),
    ]
    .into_iter()
    .flatten()
}

/// A colour's difference to its luma, times `factor`.
fn saturated(factor: f64) -> [[f64; 3]; 3] {
    std::array::from_fn(|row| {
        std::array::from_fn(|column| {
            let own = if row == column { factor } else { 0.0 };
            own + (1.0 - factor) * LUMA[column]
        })
    })
}

/// SVG's `hueRotate`: a turn about the grey axis that keeps luma.
fn hue_rotated(degrees: f64) -> [[f64; 3]; 3] {
    const GREY: [f64; 3] = [0.213, 0.715, 0.072];
    const SINE: [[f64; 3]; 3] = [
        [-0.213, -0.715, 0.928],
        [0.143, 0.140, -0.283],
        [-0.787, 0.715, 0.072],
    ];
    let (sin, cos) = sin_cos_degrees(degrees);
    std::array::from_fn(|row| {
        std::array::from_fn(|column| {
            let own = if row == column { 1.0 } else { 0.0 };
            GREY[column] + cos * (own - GREY[column]) + sin * SINE[row][column]
        })
    })
}

/// Channel gains of up to 25 %, scaled so that grey keeps its luma.
fn white_balance(look: &PictureLook) -> [[f64; 3]; 3] {
    let (warm, magenta) = (look.temperature / 400.0, look.tint / 400.0);
    let gains = [1.0 + warm, 1.0 - magenta, 1.0 - warm];
    let luma: f64 = gains
        .iter()
        .zip(LUMA)
        .map(|(gain, weight)| gain * weight)
        .sum();
    let [red, green, blue] = gains.map(|gain| gain / luma);
    [[red, 0.0, 0.0], [0.0, green, 0.0], [0.0, 0.0, blue]]
}
