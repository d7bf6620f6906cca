//! Coverage against areas that are known by formula or by point sampling.

use std::f64::consts::PI;

use framelane_composition::FillRule;
use kurbo::{Affine, BezPath, Circle, Point, Shape as _};
use proptest::prelude::*;

use super::outline::to_skia;
use super::scan::Scanner;

fn coverage(path: &BezPath, rule: FillRule, to_grid: Affine, size: (usize, usize)) -> Vec<f64> {
    let path = to_skia(path.elements()).unwrap();
    let mut scanner = Scanner::new(&path, rule, to_grid, size);
    let mut pixels = vec![0.0; size.0 * size.1];
    for (y, row) in pixels.chunks_mut(size.0).enumerate() {
        scanner.scan(y, |span, coverage| row[span].fill(coverage.into()));
    }
    pixels
}

fn polygons(polygons: &[Vec<(f64, f64)>]) -> BezPath {
    let mut path = BezPath::new();
    for corners in polygons {
        path.move_to(corners[0]);
        corners[1..].iter().for_each(|corner| path.line_to(*corner));
        path.close_path();
    }
    path
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn crossing_polygons_cover_what_point_samples_find(
        corners in prop::collection::vec(prop::collection::vec((-6.0..18.0, -6.0..14.0), 3..7), 1..3),
        is_even_odd: bool,
    ) {
        const SAMPLES: u32 = 32;
        let path = polygons(&corners);
        let rule = if is_even_odd { FillRule::EvenOdd } else { FillRule::NonZero };
        let actual = coverage(&path, rule, Affine::IDENTITY, (12, 8));
        for (pixel, actual) in (0_u32..).zip(actual) {
            let along = |pixel: u32, n: u32| f64::from(pixel) + (f64::from(n) + 0.5) / f64::from(SAMPLES);
            let inside = (0..SAMPLES * SAMPLES).filter(|n| {
                let point = Point::new(along(pixel % 12, n % SAMPLES), along(pixel / 12, n / SAMPLES));
                let winding = path.winding(point);
                if is_even_odd { winding % 2 != 0 } else { winding != 0 }
            });
            let expected = inside.count() as f64 / f64::from(SAMPLES * SAMPLES);
            prop_assert!((actual - expected).abs() < 0.06, "pixel {pixel}: {actual}, not {expected}");
        }
    }
}

#[test]
fn a_disc_has_its_area_at_any_scale_and_angle() {
    let disc = Circle::new((0.0, 0.0), 1.0).to_path(1e-6);
    for radius in [0.8, 3.3, 47.0, 240.0] {
        let to_grid =
            Affine::translate((250.3, 249.6)) * Affine::rotate(radius) * Affine::scale(radius);
        let area: f64 = coverage(&disc, FillRule::NonZero, to_grid, (500, 500))
            .iter()
            .sum();
        let mean_radius = (area / PI).sqrt();
        assert!(
            (mean_radius - radius).abs() < 0.015,
            "{mean_radius}, not {radius}"
        );
    }
}

#[test]
fn shared_edges_leave_no_seam_and_repeated_ones_count_once() {
    let rectangle = |from: f64, to: f64| vec![(from, 0.0), (to, 0.0), (to, 1.0), (from, 1.0)];
    let cases = [
        (
            "the same direction",
            [rectangle(0.5, 1.5), rectangle(1.5, 2.25)],
        ),
        (
            "opposite directions",
            [rectangle(0.5, 1.5), rectangle(2.25, 1.5)],
        ),
        ("twice", [rectangle(0.5, 2.25), rectangle(0.5, 2.25)]),
    ];
    for (name, parts) in cases {
        let actual = coverage(
            &polygons(&parts),
            FillRule::NonZero,
            Affine::IDENTITY,
            (3, 1),
        );
        for (actual, expected) in actual.iter().zip([0.5, 1.0, 0.25]) {
            assert!(
                (actual - expected).abs() < 1e-4,
                "{name}: {actual}, not {expected}"
            );
        }
    }
}

#[test]
fn a_disc_far_larger_than_the_grid_has_a_straight_edge_in_it() {
    let disc = Circle::new((0.0, 0.0), 1.0).to_path(1e-6);
    for radius in [1e6, 1e9, 1e12] {
        let to_grid = Affine::translate((4.5 - radius, 2.0)) * Affine::scale(radius);
        for row in coverage(&disc, FillRule::NonZero, to_grid, (6, 4)).chunks(6) {
            for (actual, expected) in row.iter().zip([1.0, 1.0, 1.0, 1.0, 0.5, 0.0]) {
                assert!((actual - expected).abs() < 0.02, "{radius}: {row:?}");
            }
        }
    }
}
