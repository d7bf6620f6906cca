//! Two pictures on their way from one to the other, as draws. Pure.

use shaders::catalogue::{MaskMode, Mixing, Moment, Shift};
use shaders::filter::Filter;
use shaders::programs::ramp::Mixture;

use super::geometry::{Placement, Quad};
use super::graph::{Draw, Source, draw};
use super::{Picture, PixelRect};
use framelane_timeline::scene::{Change, Homography, Rect, Scene};

/// Both pictures, and what is made of them.
#[derive(Debug, Clone, PartialEq)]
pub struct Changing {
    /// The part of the canvas that both are drawn for.
    pub area: PixelRect,
    /// What leaves.
    pub from: Option<Draw>,
    /// What comes.
    pub to: Option<Draw>,
    /// How they are mixed.
    pub mixed: Mixed,
    /// What the filter does, if it only moves the sides.
    pub(crate) shift: Option<Shift>,
    /// What the filter does, if `to` is the mask of `from`.
    pub(crate) mask_mode: Option<MaskMode>,
}

/// How two pictures are mixed.
#[derive(Debug, Clone, PartialEq)]
pub enum Mixed {
    /// Pixel by pixel, each at its place.
    Pixels(Mixture),
    /// As faces, whose light adds up: where two of them meet, each covers a part of the pixels.
    Faces(Vec<PlacedFace>),
    /// By a filter over the whole area.
    Filter(Filter),
}

/// One of the pictures, placed in space.
#[derive(Debug, Clone, PartialEq)]
pub struct PlacedFace {
    /// Whether it shows the picture that comes.
    pub is_next: bool,
    /// Where it lies.
    pub placement: Placement,
    /// The part of its light that is left.
    pub light: f64,
}

/// What is drawn of `change` in `region`. Its pictures begin at `first`. `None`: nothing.
pub(super) fn compile(
    scene: &Scene,
    change: &Change,
    first: usize,
    pictures: &[Picture],
    region: PixelRect,
) -> Option<Draw> {
    let whole = canvas(scene);
    let part = covering(&change.part, whole)?;
    let part = input_area(scene, change, pictures.get(first..)?, part)?;
    let mixed = mixed(change, part)?;
    let area = match &mixed {
        Mixed::Pixels(_) => region,
        Mixed::Faces(_) | Mixed::Filter(_) => part,
    };
    let second = first + usize::from(change.from.is_some());
    let side = |layer: &Option<_>, index: usize| {
        let layer: &Box<_> = layer.as_ref()?;
        draw(scene, layer, index, pictures.get(index)?, area)
    };
    let mut from = side(&change.from, first);
    let to = side(&change.to, second);
    let mask_mode = change.mask_mode();
    // A masked element fades as a whole, so that it stays cached.
    let opacity = match &mut from {
        Some(element) if mask_mode.is_some() => std::mem::replace(&mut element.opacity, 1.0),
        _ => 1.0,
    };
    let touched = [&from, &to].into_iter().flatten();
    let touched = touched.filter_map(|draw| draw.bounds.cut(area));
    let touched = touched.reduce(PixelRect::union)?;
    let (area, bounds) = match &mixed {
        Mixed::Pixels(_) => (touched, touched),
        Mixed::Filter(_) => area.meets(region).then_some((area, area))?,
        Mixed::Faces(faces) => {
            let bounds = faces.iter();
            let bounds = bounds.filter_map(|face| face.placement.bounds(whole.width, whole.height));
            (area, bounds.reduce(PixelRect::union)?.cut(region)?)
        }
    };
    let changing = Changing {
        area,
        from,
        to,
        mixed,
        shift: shift(change, part).filter(|shift| shift.blur == [0.0; 2]),
        mask_mode,
    };
    Some(Draw {
        source: Source::Change(Box::new(changing)),
        stages: Vec::new(),
        placement: at(bounds)?,
        spans: None,
        bounds,
        opacity,
        blend: change.blend.mode,
        backdrop: None,
        is_moving: false,
    })
}

/// `part`, and for a filter also what motions have moved out of it. For a mask, where the element can show, if anywhere.
/// `pictures` start with those of `change`.
pub(super) fn input_area(
    scene: &Scene,
    change: &Change,
    pictures: &[Picture],
    part: PixelRect,
) -> Option<PixelRect> {
    if !matches!(
        change.transition.mixing,
        Some(Mixing::Filter(_) | Mixing::Shift(..))
    ) {
        return Some(part);
    }
    let sides = change.from.iter().chain(&change.to).zip(pictures);
    let mut bounds =
        sides.map(|(layer, picture)| Some(draw(scene, layer, 0, picture, canvas(scene))?.bounds));
    match change.mask_mode() {
        Some(mode) if mode.is_inverted() => bounds.next()?,
        Some(_) => bounds.try_fold(part, |area, side| area.cut(side?)),
        None => Some(bounds.flatten().fold(part, PixelRect::union)),
    }
}

fn shift(change: &Change, area: PixelRect) -> Option<Shift> {
    let Some(Mixing::Shift(shift, direction)) = change.transition.mixing else {
        return None;
    };
    let Change {
        progress,
        speed,
        clock,
        duration,
        ..
    } = *change;
    let edges = [0, 0, area.width, area.height].map(f64::from);
    Some(shift(
        &Moment {
            progress,
            speed,
            edges,
            clock,
            duration,
        },
        direction,
    ))
}

/// The numbers of `change`, whose faces show pictures of `area`.
pub(super) fn mixed(change: &Change, area: PixelRect) -> Option<Mixed> {
    let part = &change.part;
    let moment = Moment {
        progress: change.progress,
        speed: change.speed,
        clock: change.clock,
        duration: change.duration,
        edges: [part.x, part.y, part.x + part.width, part.y + part.height],
    };
    // Validation lets no others through.
    Some(match change.transition.mixing? {
        Mixing::Pixels(mix) => Mixed::Pixels(mix(&moment)),
        Mixing::Filter(filter) => {
            let frame = covering(part, area)?;
            Mixed::Filter(Filter {
                frame: Some(
                    [
                        frame.x - area.x,
                        frame.y - area.y,
                        frame.width,
                        frame.height,
                    ]
                    .map(f64::from),
                ),
                ..filter(&moment)
            })
        }
        Mixing::Shift(..) => Mixed::Filter(shift(change, area)?.filter()),
        Mixing::Faces(faces) => {
            let placed = faces(&moment).into_iter().filter_map(|face| {
                Some(PlacedFace {
                    is_next: face.is_next,
                    placement: face_at(face.map, part, area)?,
                    light: face.light,
                })
            });
            Mixed::Faces(placed.collect())
        }
    })
}

/// A face whose texture shows `area` of the canvas, of which `part` is seen.
fn face_at(map: Homography, part: &Rect, area: PixelRect) -> Option<Placement> {
    let quad = Quad {
        transform: map,
        part: Rect::UNIT,
        area: Rect {
            x: f64::from(area.x) - part.x,
            y: f64::from(area.y) - part.y,
            width: f64::from(area.width),
            height: f64::from(area.height),
        },
        drawn: Rect {
            x: 0.0,
            y: 0.0,
            ..*part
        },
    };
    quad.place((area.width, area.height))
}

/// A texture that lies where it was drawn for.
pub(crate) fn at(bounds: PixelRect) -> Option<Placement> {
    let area = Rect {
        x: 0.0,
        y: 0.0,
        width: f64::from(bounds.width),
        height: f64::from(bounds.height),
    };
    let quad = Quad {
        transform: Homography {
            e: f64::from(bounds.x),
            f: f64::from(bounds.y),
            ..Homography::IDENTITY
        },
        part: Rect::UNIT,
        area,
        drawn: area,
    };
    quad.place((bounds.width, bounds.height))
}

/// The whole pixels of the canvas that `part` touches.
pub(super) fn covering(part: &Rect, canvas: PixelRect) -> Option<PixelRect> {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a part of the canvas"
    )]
    let pixel = |edge: f64| edge.max(0.0) as u32;
    let (x, y) = (pixel(part.x.floor()), pixel(part.y.floor()));
    let touched = PixelRect {
        x,
        y,
        width: pixel((part.x + part.width).ceil()).saturating_sub(x),
        height: pixel((part.y + part.height).ceil()).saturating_sub(y),
    };
    touched.cut(canvas)
}

/// Every pixel of the canvas.
pub(super) fn canvas(scene: &Scene) -> PixelRect {
    PixelRect {
        x: 0,
        y: 0,
        width: scene.width,
        height: scene.height,
    }
}
