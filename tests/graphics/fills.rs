//! Moving shapes against the area that their geometry covers in each pixel.

use framelane::render::Graph;
use framelane::render::planar::PlanarCompositor;
use serde_json::{Value, json};

use super::{canvas, with};
use crate::support::golden::{against_reference, drawn, staged_at};

/// Samples along each side of a pixel.
const SAMPLES: u32 = 16;

/// Whether a point is inside a shape, in that shape's units from its centre.
type Contains = fn(f64, f64) -> bool;

fn rounded_box(x: f64, y: f64, inset: f64) -> bool {
    let (x, y) = (x.abs() - 20.0, y.abs() - 10.0);
    x.max(0.0).hypot(y.max(0.0)) <= 10.0 - inset
}

#[test]
fn a_shape_that_turns_and_grows_has_the_edges_of_its_geometry() {
    let cases: [(Value, Contains); 4] = [
        (json!({"shape": "rectangle"}), |x, y| {
            x.abs() <= 30.0 && y.abs() <= 20.0
        }),
        (json!({"shape": "ellipse"}), |x, y| {
            (x / 30.0).hypot(y / 20.0) <= 1.0
        }),
        (
            json!({"shape": "rectangle", "border_radius": 10}),
            |x, y| rounded_box(x, y, 0.0),
        ),
        (
            json!({"shape": "rectangle", "border_radius": 10, "fill": "none", "border_width": 3, "border_color": "white"}),
            |x, y| rounded_box(x, y, 0.0) && !rounded_box(x, y, 3.0),
        ),
    ];
    let track = |from: f64, to: f64| json!([{"time": 0, "value": from}, {"time": 2, "value": to}]);
    let moving = json!({
        "type": "shape", "duration": 2, "width": 60, "height": 40, "fill": "white",
        "keyframes": {"x": track(90.0, 110.6), "scale": track(60.0, 200.0), "z_rotation": track(0.0, 46.0)},
    });
    // Halfway through the keyframes.
    let (centre, scale, (sin, cos)) = ((100.3, 50.0), 1.3, 23_f64.to_radians().sin_cos());
    for (fields, contains) in cases {
        let (scene, pictures) = staged_at(&canvas(&[with(moving.clone(), &fields)]), 10);
        let pixels = drawn(&scene, &pictures);
        against_reference("fills", &scene, &pictures, &pixels);
        let graph = Graph::whole(&scene, &pictures);
        let planar = PlanarCompositor::new(0).draw(&graph, &pictures).unwrap();
        let luma = &planar.unwrap().1.planes[0];
        for (pixel, luma) in (0..200 * 100).zip(&luma.data[..]) {
            let along =
                |pixel: u32, n: u32| f64::from(pixel) + (f64::from(n) + 0.5) / f64::from(SAMPLES);
            let inside = (0..SAMPLES * SAMPLES).filter(|n| {
                let x = (along(pixel % 200, n % SAMPLES) - centre.0) / scale;
                let y = (along(pixel / 200, n / SAMPLES) - centre.1) / scale;
                contains(x * cos + y * sin, y * cos - x * sin)
            });
            let expected = inside.count() as f64 / f64::from(SAMPLES * SAMPLES);
            let red = f64::from(pixels.bytes[4 * pixel as usize]) / 255.0;
            for actual in [red, (f64::from(*luma) - 16.0) / 219.0] {
                assert!(
                    (actual - expected).abs() < 0.06,
                    "{fields}, pixel {pixel}: {actual:.3}, not {expected:.3}"
                );
            }
        }
    }
}
