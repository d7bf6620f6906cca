//! The shortcuts of the planar compositor against its plain paths.

use framelane_timeline::scene::{Homography, Layer};

use super::*;
use crate::pixels::rgba_frame;
use crate::testing::{layer, scene, shift};

const MEMORY: u64 = 64 << 20;

/// Premultiplied noise that fills `layer`.
fn noise(id: u32, layer: &Layer, (width, height): (u32, u32), alpha: u8) -> Picture {
    let pixels = (0..width * height).flat_map(|n| {
        let [hash, ..] = shaders::noise::pcg3d([n, id, 0]);
        let [r, g, b, _] = hash.to_le_bytes().map(|code| code.min(alpha));
        [r, g, b, alpha]
    });
    Picture::new(
        id.into(),
        rgba_frame(width, height, pixels.collect()),
        layer.area,
    )
}

fn samples(frame: &Frame) -> Vec<u8> {
    frame
        .planes
        .iter()
        .flat_map(|plane| plane.data.to_vec())
        .collect()
}

#[test]
fn a_photo_scaled_in_yuv_differs_from_rgb_by_rounding_alone() {
    let mirrored = Homography {
        a: -1.0,
        d: -1.0,
        ..shift(571.3, 563.1)
    };
    let layers = [
        layer((1701.0, 1603.0), shift(-300.3, -200.7)),
        layer((540.0, 530.0), shift(10.0, 20.0)),
        layer((540.0, 530.0), shift(11.0, 21.0)),
        layer((540.4, 530.0), shift(10.3, 20.8)),
        layer((640.0, 610.0), shift(-9.1, 36.8)),
        layer((540.0, 530.0), mirrored),
    ];
    for (case, layer) in layers.into_iter().enumerate() {
        let opaque = [noise(0, &layer, (501, 477), 255)];
        let translucent = [noise(1, &layer, (501, 477), 254)];
        let graph = Graph::whole(&scene((600, 580), vec![layer]), &opaque);
        let draw = &graph.draws[0];
        let mut cpu = CpuCompositor::new(MEMORY).with_shortcuts();
        let mut photos = FrameCache::new(MEMORY);
        for at in [draw.bounds.even(), damage::grown(draw.bounds, 600, 580)] {
            assert!(photo::overlay(&mut photos, draw, &translucent, at).is_none());
            let fast = photo::overlay(&mut photos, draw, &opaque, at).unwrap();
            let plain = PreparedOverlay::from_rows(cpu.layer(draw, &opaque, at), at);
            let [fast, plain] = [fast, plain].map(|overlay| {
                let mut canvas = Canvas::new(graph.region, [200, 90, 30, 255]);
                canvas.blend(&overlay.into(), 1.0);
                samples(&canvas.finish())
            });
            let errors = fast
                .iter()
                .zip(&plain)
                .map(|(a, b)| i32::from(*a) - i32::from(*b));
            assert!(errors.clone().all(|error| error.abs() <= 1), "case {case}");
            let bias = f64::from(errors.sum::<i32>()) / plain.len() as f64;
            assert!(bias.abs() < 0.01, "case {case}: {bias}");
        }
    }
}

#[test]
fn a_cached_base_gives_the_bytes_of_a_first_frame() {
    let mut warm = PlanarCompositor::new(MEMORY);
    for frame in 0..24 {
        let mut wash = layer((64.0, 48.0), shift(0.0, 0.0));
        wash.opacity = if frame == 9 { 0.5 } else { 1.0 };
        // The tiles share chroma samples, and the right one changes in every frame.
        let left = layer((21.0, 20.0), shift(4.0, 6.0));
        let right = layer((21.0, 20.0), shift(25.0, 6.0));
        let pictures = [
            noise(frame / 20, &wash, (64, 48), 128),
            noise(10 + frame / 4, &left, (21, 20), 255),
            noise(20 + frame, &right, (21, 20), 255),
        ];
        let mut graph = Graph::whole(&scene((64, 48), vec![wash, left, right]), &pictures);
        if frame >= 14 {
            graph.background = [200, 90, 30, 255];
        }
        let [cached, plain] = [&mut warm, &mut PlanarCompositor::new(0)].map(|compositor| {
            let (_, drawn) = compositor.draw(&graph, &pictures).unwrap().unwrap();
            samples(&drawn)
        });
        assert!(cached == plain, "frame {frame}");
        graph.draws.pop();
        let base = warm.overlays.get(&Key::new(Kind::Base, graph, &pictures));
        assert_eq!(
            base.is_some(),
            frame % 4 != 0 && frame != 9,
            "frame {frame}"
        );
    }
}

#[test]
fn a_cached_panel_follows_a_dot_that_passes_below_it() {
    let panel = Layer {
        backdrop: Some(shaders::catalogue::Backdrop {
            sigma: 3.0,
            cell: 0.0,
        }),
        ..layer((40.0, 40.0), shift(60.0, 10.0))
    };
    let mut running = PlanarCompositor::new(MEMORY);
    // From far outside, through the blur's reach, to the middle.
    for x in [0.0, 10.0, 38.0, 42.0, 46.0, 52.0, 76.0] {
        let layers = vec![layer((8.0, 8.0), shift(x, 26.0)), panel.clone()];
        let pictures = [
            noise(0, &layers[0], (8, 8), 255),
            noise(1, &layers[1], (40, 40), 255),
        ];
        let graph = Graph::whole(&scene((120, 60), layers), &pictures);
        let [cached, fresh] = [&mut running, &mut PlanarCompositor::new(MEMORY)]
            .map(|compositor| samples(&compositor.draw(&graph, &pictures).unwrap().unwrap().1));
        assert_eq!(cached, fresh, "{x}");
        let in_rgb =
            crate::yuv::i420_from_rgba(&CpuCompositor::new(MEMORY).compose(&graph, &pictures));
        let mut luma = cached.iter().zip(&in_rgb.planes[0].data);
        assert!(luma.all(|(own, plain)| own.abs_diff(*plain) <= 1), "{x}");
    }
}

#[test]
fn a_photo_that_zooms_within_its_decoration_matches_the_plain_path() {
    use framelane_composition::Rgba;
    use framelane_timeline::scene::{Decoration, Shadow};

    let color = Rgba {
        r: 250,
        g: 40,
        b: 90,
        a: 160,
    };
    let ramps = (0..=255).flat_map(|y| (0..=255).flat_map(move |x| [x, y, 255 - x, 255]));
    let photo = rgba_frame(256, 256, ramps.collect());
    let mut warm = PlanarCompositor::new(MEMORY);
    for (x, y, border) in [
        (40.0, 30.0, None),
        (41.0, 30.6, Some((5.0, color))),
        (-20.3, 90.0, None),
    ] {
        for zoom in [1.05, 1.1] {
            let mut card = layer((300.0, 270.0), shift(x, y));
            card.is_clipped = true;
            card.camera.zoom = zoom;
            card.decoration = Some(Decoration {
                radius: 24.0,
                clips: true,
                border,
                shadow: Some(Shadow {
                    sigma: 8.0,
                    offset: (4.0, 6.0),
                    color,
                }),
                ..Decoration::NONE
            });
            let pictures = [Picture::new(7, photo.clone(), card.area)];
            let graph = Graph::whole(&scene((400, 340), vec![card]), &pictures);
            let draw = &graph.draws[0];
            let rows = CpuCompositor::new(0).layer(draw, &pictures, graph.region);
            let [cached, uncached, plain] = [
                warm.framed_overlay(draw, &pictures, graph.region),
                PlanarCompositor::new(0).framed_overlay(draw, &pictures, graph.region),
                Some(PreparedOverlay::from_rows(rows, graph.region)),
            ]
            .map(|overlay| {
                let mut canvas = Canvas::new(graph.region, [20, 190, 130, 255]);
                canvas.blend(&overlay.unwrap().into(), 1.0);
                samples(&canvas.finish())
            });
            assert!(cached == uncached, "{x} at {zoom}");
            let error = cached.iter().zip(plain).map(|(a, b)| a.abs_diff(b)).max();
            assert!(error <= Some(2), "{x} at {zoom}: {error:?}");
        }
    }
}
