//! The shortcuts of warps and streaks against the plain kernels.

use framelane_timeline::scene::{Homography, Layer, Rect};
use shaders::pose::Streak;
use shaders::raster::Pass;

use super::*;
use crate::pixels::rgba_frame;
use crate::testing::{layer, scene, shift};

const SIDE: u32 = 256;

/// Concentric stripes of every frequency and direction, where a weak filter shows moiré.
fn zone_plate() -> Frame {
    let pixels = (0..SIDE * SIDE).flat_map(|n| {
        let [x, y] = [n % SIDE, n / SIDE].map(|at| at.abs_diff(SIDE / 2));
        let phase = (x * x + y * y) % (2 * SIDE);
        let grey = u8::try_from(phase.abs_diff(SIDE)).unwrap_or(u8::MAX);
        [grey, grey, grey, u8::MAX]
    });
    rgba_frame(SIDE, SIDE, pixels.collect())
}

/// A crop of `frame` at `density` texels per pixel, on a canvas of about its size.
fn warped(frame: &Frame, density: (f64, f64), degrees: f64, tilt: f64) -> (Graph, [Picture; 1]) {
    let part = Rect {
        x: 0.1,
        y: 0.03,
        width: 0.875,
        height: 0.875,
    };
    let size = [density.0, density.1].map(|density| f64::from(SIDE) * part.width / density);
    let (sin, cos) = libm::sincos(degrees.to_radians());
    let rotation = Homography {
        a: cos,
        b: sin,
        c: -sin,
        d: cos,
        h: tilt,
        ..Homography::IDENTITY
    };
    let [x, y] = size.map(|side| side / 2.0);
    let transform = shift(-x, -y).then(&rotation).then(&shift(x, y));
    let layer = Layer {
        part,
        ..layer(size.into(), transform)
    };
    let pictures = [Picture::new(1, frame.clone(), layer.area)];
    let canvas = size.map(|side| u32::try_from(crate::pixels::whole(side)).unwrap());
    (
        Graph::whole(&scene(canvas.into(), vec![layer]), &pictures),
        pictures,
    )
}

fn pixels(cpu: &mut CpuCompositor, graph: &Graph, pictures: &[Picture]) -> Vec<u8> {
    cpu.draw(graph, pictures).unwrap().planes[0].data.to_vec()
}

/// Of the red channel.
fn psnr(fast: &[u8], plain: &[u8]) -> f64 {
    let reds = fast.iter().zip(plain).step_by(4);
    let squares: f64 = reds
        .clone()
        .map(|(a, b)| f64::from(a.abs_diff(*b)).powi(2))
        .sum();
    10.0 * libm::log10(255.0 * 255.0 * reds.len() as f64 / squares)
}

#[test]
fn a_reduced_warp_matches_the_plain_one_across_the_thresholds() {
    const MIN_PSNR: f64 = 42.0;
    let frame = zone_plate();
    for (density, degrees, tilt, is_reduced) in [
        ((3.4, 3.4), 7.0, 0.0, false),
        ((3.5, 3.5), 7.0, 0.0, true),
        ((4.0, 4.0), 90.0, 0.0, true),
        ((5.3, 5.3), 225.0, 0.0, true),
        ((1.5, 6.0), 5.0, 0.0, true),
        ((6.0, 6.0), 0.0, 0.0, false),
        ((6.0, 6.0), 7.0, 0.004, false),
        ((7.0, 7.0), 7.0, 0.004, true),
    ] {
        let (graph, pictures) = warped(&frame, density, degrees, tilt);
        let fast = pixels(
            &mut CpuCompositor::new(0).with_shortcuts(),
            &graph,
            &pictures,
        );
        let plain = pixels(&mut CpuCompositor::new(0), &graph, &pictures);
        assert_eq!(fast != plain, is_reduced, "{density:?}");
        let psnr = psnr(&fast, &plain);
        assert!(psnr >= MIN_PSNR, "{density:?}: {psnr:.1} dB");
    }
}

#[test]
fn a_rotating_still_is_reduced_once() {
    let frame = zone_plate();
    let blank = rgba_frame(SIDE, SIDE, vec![0; index(SIDE * SIDE * 4)]);
    let mut warm = CpuCompositor::new(u64::MAX).with_shortcuts();
    for step in 0..6 {
        let degrees = 1.0 + 13.7 * f64::from(step);
        let (graph, mut pictures) = warped(&frame, (5.55, 5.55), degrees, 0.0);
        let cold = pixels(
            &mut CpuCompositor::new(0).with_shortcuts(),
            &graph,
            &pictures,
        );
        if step > 0 {
            // The ID stays, so only a cache miss reads this.
            pictures[0].frame = blank.clone();
        }
        assert!(pixels(&mut warm, &graph, &pictures) == cold, "{degrees}°");
    }
}

/// The pixels with shortcuts, and the reference renderer's.
fn against_reference(layer: Layer, frame: Frame, canvas: (u32, u32)) -> [Vec<u8>; 2] {
    let pictures = [Picture::new(1, frame, layer.area)];
    let scene = scene(canvas, vec![layer]);
    let graph = Graph::whole(&scene, &pictures);
    let reference = crate::reference::draw(&scene, &pictures, graph.region).unwrap();
    let mut cpu = CpuCompositor::new(0).with_shortcuts();
    [
        pixels(&mut cpu, &graph, &pictures),
        reference.planes[0].data.to_vec(),
    ]
}

#[test]
fn an_integer_warp_keeps_fine_stripes_at_the_widest_radius_of_each_tap_count() {
    let frame = zone_plate();
    for (density, degrees, tilt) in [
        (0.7, 33.0, 0.0),
        (1.0, 4.0, 0.0),
        (1.06, 4.0, 0.0),
        (1.56, 100.0, 0.0),
        (2.06, 200.0, 0.0),
        (1.0, 0.0, 0.001),
        (1.5, 7.0, 0.0015),
    ] {
        let (graph, pictures) = warped(&frame, (density, density), degrees, tilt);
        let [fast, plain] = [
            CpuCompositor::new(0).with_shortcuts(),
            CpuCompositor::new(0),
        ]
        .map(|mut cpu| pixels(&mut cpu, &graph, &pictures));
        let psnr = psnr(&fast, &plain);
        assert!(
            (45.0..f64::INFINITY).contains(&psnr),
            "{density}, {tilt}: {psnr:.1} dB"
        );
    }
}

#[test]
fn a_shifted_streak_matches_the_reference() {
    let side = f64::from(SIDE);
    let mut words = zone_plate().planes[0].data.to_vec();
    for (n, pixel) in words.as_chunks_mut().0.iter_mut().enumerate() {
        if n % 97 < 30 || n / index(SIDE) % 50 < 20 {
            *pixel = [0; 4];
        }
    }
    for frame in [zone_plate(), rgba_frame(SIDE, SIDE, words)] {
        for (x, y) in [(41.3, 0.0), (0.0, -9.0), (-20.0, 33.3)] {
            let poses =
                (-4..=4).map(|step| shift(x * f64::from(step) / 8.0, y * f64::from(step) / 8.0));
            let streak = Streak::steady(&Vec::from_iter(poses), libm::hypot(x, y)).unwrap();
            let layer = Layer {
                passes: vec![Pass::filter(streak.filter((0.0, 0.0)))],
                ..layer((side, side), shift(-10.0, 6.0))
            };
            let picture = Picture::new(1, frame.clone(), layer.area);
            let (stages, _) = crate::offscreen::stages(&layer, &picture).unwrap();
            assert!(streak::shifts(&stages[0], (SIDE, SIDE)).is_some());
            let [fast, reference] = against_reference(layer, frame.clone(), (SIDE, SIDE));
            let mut codes = fast.iter().zip(&reference);
            assert!(codes.all(|(a, b)| a.abs_diff(*b) <= 2), "{x}, {y}");
        }
    }
}
