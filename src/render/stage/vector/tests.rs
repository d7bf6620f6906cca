//! A map of 100,000 units, of which a crop shows a square of 100: a white disc on blue, whose true coverage is known.

use std::sync::LazyLock;

use framelane_timeline::scene::Rect;
use framelane_types::Digest;
use shaders::programs::grade::Step;

use super::super::stills::Stills;
use super::*;
use crate::testing::{layer, scene, shift};
use crate::text::TextEngine;
use crate::{Backend, Graph, Picture};

const SIDE: u32 = 200;
const MAP: &str = "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 100000 100000'>\
    <rect width='100000' height='100000' fill='blue'/><circle cx='30040' cy='60055' r='30' fill='white'/></svg>";

fn cropped(transform: Homography) -> Layer {
    Layer {
        part: Rect {
            x: 0.3,
            y: 0.6,
            width: 0.001,
            height: 0.001,
        },
        ..layer((200.0, 200.0), transform)
    }
}

/// The mean error of red along the disc's outline, in levels.
fn edge_error(layer: &Layer) -> f64 {
    static TEXT: LazyLock<TextEngine> = LazyLock::new(TextEngine::new);
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), MAP).unwrap();
    let scene = scene((SIDE, SIDE), vec![layer.clone()]);
    let (form, window) = raster(&scene, layer, 1 << 24);
    let still = Stills::new(1 << 24)
        .get((Digest([1; 32]), form), file.path(), &TEXT)
        .unwrap();
    assert!(still.frame.width.max(still.frame.height) <= 2 * SIDE);
    let picture = Picture {
        is_vector: true,
        ..Picture::new(1, still.frame, layer.area)
    };
    let pictures = [picture.with_window(&window.unwrap())];
    let mut compositor = Backend::Cpu.open("auto", 1 << 28).unwrap();
    let frame = compositor
        .draw(&Graph::whole(&scene, &pictures), &pictures)
        .unwrap();
    let centre = layer.transform.apply((80.0, 110.0));
    let mut errors = Vec::new();
    for y in 0..SIDE {
        let row = crate::pixels::row(&frame.planes[0], y, SIDE as usize * 4);
        for (x, [red, ..]) in (0_u32..).zip(row.as_chunks::<4>().0) {
            let depth = 60.0 - (f64::from(x) + 0.5 - centre.0).hypot(f64::from(y) + 0.5 - centre.1);
            if depth.abs() < 2.0 {
                errors.push((f64::from(*red) - 255.0 * (depth + 0.5).clamp(0.0, 1.0)).abs());
            }
        }
    }
    errors.iter().sum::<f64>() / errors.len() as f64
}

#[test]
fn a_tiny_crop_is_sharp_wherever_its_layer_lies() {
    let mirrored = Homography {
        a: -1.0,
        ..shift(200.0, 0.0)
    };
    let rotated = Homography {
        a: 0.8,
        b: 0.6,
        c: -0.6,
        d: 0.8,
        ..shift(90.0, -40.0)
    };
    let blurless = Layer {
        passes: vec![Pass::Blur { sigma: 0.0 }],
        ..cropped(Homography::IDENTITY)
    };
    let only_red = Step::Between([0.0; 3], [1.0, 0.0, 0.0]);
    let recoloured = |is_resizing: bool| Layer {
        passes: vec![Pass::Grade(vec![only_red])],
        is_resizing,
        ..cropped(shift(-50.3, 20.6))
    };
    for (layer, bound) in [
        // Its colours are mapped in the pixels of the canvas.
        (recoloured(true), 6.0),
        (recoloured(false), 15.0),
        (cropped(Homography::IDENTITY), 6.0),
        (cropped(shift(-50.3, 20.6)), 6.0),
        (cropped(mirrored), 6.0),
        (blurless, 6.0),
        // It is resampled once.
        (cropped(rotated), 15.0),
    ] {
        let error = edge_error(&layer);
        assert!(error < bound, "{error} with {:?}", layer.transform);
    }
}

#[test]
fn a_growing_svg_shares_few_rasters_and_is_never_enlarged() {
    let canvas = scene((1920, 1080), Vec::new());
    let mut sizes = Vec::new();
    for width in 400..=1600 {
        let growing = Layer {
            is_resizing: true,
            ..layer(
                (f64::from(width), f64::from(width) / 2.0),
                Homography::IDENTITY,
            )
        };
        let (Form::Vector(size), None) = raster(&canvas, &growing, u64::MAX) else {
            panic!("a window at a width of {width}");
        };
        assert!(
            (width..width * 3 / 2).contains(&size.0) && size.1 >= width / 2,
            "{size:?}"
        );
        sizes.push(size);
    }
    sizes.dedup();
    assert_eq!(sizes.len(), 5);
}

#[test]
fn the_raster_of_a_magnified_svg_with_passes_follows_the_canvas() {
    let canvas = scene((1920, 1080), Vec::new());
    let tint = Pass::Grade(vec![Step::Tint([1.0, 0.0, 0.0], 1.0)]);
    for (pass, is_resizing, max_canvases) in [
        (tint.clone(), true, 1),
        (tint, false, 2),
        (Pass::Blur { sigma: 9.0 }, true, 2),
    ] {
        let zoom = Homography {
            a: 4.2,
            d: 4.2,
            ..shift(-3000.3, -1500.6)
        };
        let layer = Layer {
            passes: vec![pass],
            is_resizing,
            detail: 4.2,
            ..layer((1920.0, 1080.0), zoom)
        };
        let (Form::VectorWindow { size, .. }, _) = raster(&canvas, &layer, u64::MAX) else {
            panic!("no window for {:?}", layer.passes);
        };
        assert!(size.0 * size.1 <= max_canvases * 1920 * 1080, "{size:?}");
    }
}
