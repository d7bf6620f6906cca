//! The overlays of shadows, sliding layers and layers of one colour, and spliced scenes, against the reference.

use std::sync::Arc;

use framelane_composition::Rgba;
use framelane_composition::output::Coding;
use framelane_timeline::scene::{Decoration, Homography, Layer, Rect, Scene, Shadow};
use shaders::catalogue::Backdrop;
use shaders::cpu::simd::with_baseline;
use shaders::pose::Distortion;
use shaders::programs::grade::Step;
use shaders::raster::Pass;

use super::*;
use crate::testing::{layer, scene, shift};
use crate::{NestedScene, reference, rgba_frame};

const CANVAS: (u32, u32) = (200, 160);
const MEMORY: u64 = 64 << 20;
/// In code values. The reference rounds RGB after each step, and the planes are rounded instead.
const MAX_ERROR: u8 = 3;
const PINK: Rgba = Rgba {
    r: 250,
    g: 40,
    b: 150,
    a: 200,
};

type Shortcut = fn(&mut PlanarCompositor, &Draw, &[Picture], PixelRect) -> Option<Overlay>;

/// 80×60 pixels of two ramps, with a transparent and a translucent hole.
fn ramps(layer: &Layer) -> Picture {
    let pixel = |x: u8, y: u8| match (x / 20, y / 20) {
        (1, 1) => [0; 4],
        (2, 1) => [x, y, 0, 128],
        _ => [3 * x, 4 * y, 200, 255],
    };
    let pixels = (0..60).flat_map(|y| (0..80).flat_map(move |x| pixel(x, y)));
    Picture::new(1, rgba_frame(80, 60, pixels.collect()), layer.area)
}

fn card(transform: Homography, sigma: f64) -> Layer {
    Layer {
        decoration: Some(Decoration {
            shadow: Some(Shadow {
                color: PINK,
                sigma,
                offset: (-7.5, 9.0),
            }),
            ..Decoration::NONE
        }),
        ..layer((80.0, 60.0), transform)
    }
}

fn rounded(mut layer: Layer, border: Option<(f64, Rgba)>) -> Layer {
    let decoration = layer.decoration.get_or_insert(Decoration::NONE);
    decoration.radius = 14.0;
    decoration.clips = true;
    decoration.border = border;
    layer
}

fn moving(layer: Layer) -> Layer {
    Layer {
        rest: Some(shift(60.0, 50.0)),
        ..layer
    }
}

fn faded(layer: Layer) -> Layer {
    Layer {
        opacity: 0.5,
        ..layer
    }
}

fn over_green(layers: Vec<Layer>) -> Scene {
    Scene {
        background: Rgba {
            r: 20,
            g: 190,
            b: 130,
            a: 255,
        },
        ..scene(CANVAS, layers)
    }
}

fn samples(frame: &Frame) -> Vec<u8> {
    let planes = frame.planes.iter();
    planes.flat_map(|plane| plane.data.to_vec()).collect()
}

fn drawn(planar: &mut PlanarCompositor, scene: &Scene, pictures: &[Picture]) -> Vec<u8> {
    let drawn = planar.draw(&Graph::whole(scene, pictures), pictures);
    samples(&drawn.unwrap().unwrap().1)
}

/// Draws each layer after the one before it, as the frames of a render. `shortcut` must take those that are marked.
fn check<const N: usize>(
    shortcut: Shortcut,
    picture: fn(&Layer) -> Picture,
    cases: [(&str, Layer, bool); N],
) {
    let mut warm = PlanarCompositor::new(MEMORY);
    for (name, layer, qualifies) in cases {
        let pictures = [picture(&layer)];
        let scene = over_green(vec![layer]);
        let graph = Graph::whole(&scene, &pictures);
        let mut cold = PlanarCompositor::new(0);
        let overlay = shortcut(&mut cold, &graph.draws[0], &pictures, graph.region);
        assert_eq!(overlay.is_some(), qualifies, "{name}");
        let actual = drawn(&mut warm, &scene, &pictures);
        let baseline = with_baseline(|| drawn(&mut cold, &scene, &pictures));
        assert!(actual == baseline, "{name}: caches or AVX2 change it");
        let expected = samples(&reference::draw_i420(&scene, &pictures).unwrap());
        let errors = actual.iter().zip(expected).map(|(a, b)| a.abs_diff(b));
        let error = errors.max().unwrap();
        assert!(error <= MAX_ERROR, "{name}: off by {error}");
    }
}

/// Scaled and rotated about the middle of the box, and tilted by `g`, in the middle of the canvas.
fn turned(scale: f64, degrees: f64, g: f64) -> Homography {
    let (sin, cos) = libm::sincos(degrees.to_radians());
    let turn = Homography {
        a: scale * cos,
        b: scale * sin,
        c: -scale * sin,
        d: scale * cos,
        g,
        ..Homography::IDENTITY
    };
    shift(-40.0, -30.0).then(&turn).then(&shift(100.3, 80.0))
}

#[test]
fn a_shadow_that_is_drawn_apart_matches_the_reference() {
    let middle = shift(61.0, 50.0);
    let mirrored = Homography {
        a: -1.0,
        ..shift(140.3, 50.0)
    };
    let zoomed = Layer {
        detail: 5.0,
        ..card(turned(5.0, 0.0, 0.0), 3.0)
    };
    let letterboxed = Layer {
        area: Rect {
            x: 20.0,
            y: 15.0,
            width: 40.0,
            height: 30.0,
        },
        ..card(middle, 7.0)
    };
    let border = Some((3.0, PINK));
    check(
        PlanarCompositor::shadowed_overlay,
        ramps,
        [
            ("hard", card(middle, 0.0), true),
            ("sharp", card(middle, 2.0), true),
            ("soft", card(middle, 13.0), true),
            ("faded", faded(card(middle, 13.0)), true),
            ("between pixels", card(shift(60.4, 49.7), 7.0), true),
            ("framed", rounded(card(middle, 7.0), border), true),
            ("framed with bars", rounded(letterboxed, border), true),
            (
                "in a corner",
                rounded(card(shift(-30.0, 130.0), 7.0), None),
                true,
            ),
            ("only the shadow", card(shift(204.0, 50.0), 7.0), true),
            ("cropped", rounded(zoomed, None), true),
            ("mirrored", card(mirrored, 7.0), true),
            ("reduced", card(turned(0.6, 0.0, 0.0), 14.0), true),
            ("rotated", card(turned(1.0, 20.0, 0.0), 13.0), true),
            ("rotating", moving(card(turned(1.0, 50.0, 0.0), 13.0)), true),
            ("growing", moving(card(turned(1.1, 0.0, 0.0), 13.0)), false),
            ("tilted", card(turned(1.2, 0.0, 0.001), 15.0), true),
            (
                "sharp and rotated",
                card(turned(1.0, 20.0, 0.0), 2.0),
                false,
            ),
            ("sharp and reduced", card(turned(0.2, 0.0, 0.0), 7.0), false),
        ],
    );
}

#[test]
fn a_sliding_layer_matches_the_reference() {
    let at = |x: f64, y: f64| moving(rounded(card(shift(x, y), 4.0), Some((3.0, PINK))));
    let graded = |x: f64, y: f64| Layer {
        passes: vec![Pass::Grade(vec![Step::Line(0.5, 0.2)])],
        ..moving(layer((80.0, 60.0), shift(x, y)))
    };
    check(
        PlanarCompositor::slide_overlay,
        ramps,
        [
            ("on even pixels", at(60.0, 50.0), true),
            ("on odd pixels", at(61.0, 49.0), true),
            ("between pixels", at(61.3, 48.5), true),
            ("almost on pixels", at(61.999, 48.001), true),
            ("faded", faded(at(20.7, 31.2)), true),
            ("at the top", at(40.6, -40.2), true),
            ("in the last corner", at(170.4, 130.9), true),
            ("without a margin", graded(51.2, 31.7), true),
            ("scaled", moving(card(turned(1.1, 0.0, 0.0), 4.0)), false),
        ],
    );
}

#[test]
fn a_layer_of_one_colour_matches_the_reference() {
    let plain = || layer((80.0, 60.0), shift(60.4, 49.0));
    let tinted = |amount: f64| Layer {
        passes: vec![Pass::Grade(vec![Step::Tint([1.0, 0.2, 0.6], amount)])],
        ..plain()
    };
    let shortcut = PlanarCompositor::monochrome_overlay;
    check(
        shortcut,
        ramps,
        [
            ("tinted", tinted(1.0), true),
            ("tinted and rounded", rounded(tinted(1.0), None), true),
            ("partly tinted", tinted(0.9), false),
            (
                "with a border",
                rounded(tinted(1.0), Some((3.0, Rgba::BLACK))),
                false,
            ),
            ("only rounded", rounded(plain(), None), false),
        ],
    );
    let distorted = |distortion: Distortion| Layer {
        distortion: Some(distortion),
        ..plain()
    };
    let blurred = Distortion {
        blur: 6.0,
        ..Distortion::NONE
    };
    let dimmed = Distortion {
        gain: 0.5,
        ..blurred
    };
    check(
        shortcut,
        |layer| Picture {
            color: Some([1.0, 0.0, 0.5]),
            ..Picture::new(1, rgba_frame(1, 1, vec![200, 0, 100, 200]), layer.area)
        },
        [
            ("rounded", rounded(plain(), None), true),
            ("blurred", distorted(blurred), true),
            ("blurred and moving", moving(distorted(blurred)), true),
            ("dimmed", distorted(dimmed), false),
        ],
    );
}

/// The picture of a nested `scene`, whose layers show ramps.
fn nested(scene: &Scene, layer: &Layer) -> Picture {
    let pictures: Vec<Picture> = scene.layers().map(ramps).collect();
    let nested = NestedScene::new(Graph::whole(scene, &pictures), pictures);
    let frame = nested.placeholder(Coding {
        codec: None,
        alpha: true,
        profile: None,
    });
    Picture {
        nested: Some(Arc::new(nested)),
        ..Picture::new(2, frame, layer.area)
    }
}

#[test]
fn a_transparent_scene_is_spliced_unless_it_needs_isolation() {
    let at = |x: f64| layer((80.0, 60.0), shift(x, x));
    let whole = layer((CANVAS.0.into(), CANVAS.1.into()), Homography::IDENTITY);
    let inner = scene(CANVAS, vec![at(31.0), faded(at(50.5))]);
    let blank = Picture::new(3, rgba_frame(1, 1, vec![255; 4]), at(0.0).area);
    let outer = over_green(vec![at(10.0), whole.clone(), at(70.0)]);
    let pictures = [blank.clone(), nested(&inner, &whole), blank.clone()];
    let twin = over_green(vec![at(10.0), at(31.0), faded(at(50.5)), at(70.0)]);
    let twins = [blank.clone(), ramps(&at(0.0)), ramps(&at(0.0)), blank];
    let mut planar = PlanarCompositor::new(MEMORY);
    assert!(drawn(&mut planar, &outer, &pictures) == drawn(&mut planar, &twin, &twins));

    let glass = Layer {
        backdrop: Some(Backdrop {
            sigma: 3.0,
            cell: 0.0,
        }),
        ..at(40.0)
    };
    let tinted = Scene {
        background: PINK,
        ..inner.clone()
    };
    let shifted = Layer {
        transform: shift(2.0, 0.0),
        ..whole.clone()
    };
    for (name, layer, inner) in [
        ("faded", faded(whole.clone()), inner.clone()),
        ("rounded", rounded(whole.clone(), None), inner.clone()),
        ("shifted", shifted, inner),
        ("with a background", whole.clone(), tinted),
        ("with a backdrop", whole, scene(CANVAS, vec![glass])),
    ] {
        let pictures = [nested(&inner, &layer)];
        let graph = Graph::whole(&over_green(vec![layer]), &pictures);
        assert!(splice::spliced(&graph, &pictures).is_none(), "{name}");
    }
}
