//! Colours and places held to the formulas of the contract, which `tests/golden/formulas.py` works out apart from the
//! renderer.

use framelane::render::Graph;
use serde_json::{Value, json};

use crate::support::backends::each_backend;
use crate::support::golden::{Pixels, drawn, staged};

const FORMULAS: &str = include_str!("golden/formulas.txt");

/// Two pictures of 1,000 colours on one another, the upper one with `fields`.
fn colours(fields: &Value) -> Value {
    let place = json!({ "x": 0, "y": 0, "x_anchor": 0, "y_anchor": 0, "width": 40, "height": 25, "duration": 1 });
    let mut above = place.clone();
    for (name, value) in fields.as_object().unwrap() {
        above[name] = value.clone();
    }
    let picture = |mut element: Value, name: &str| {
        element["type"] = json!("image");
        element["id"] = json!(name);
        element["source_url"] = json!(format!("http://media.test/{name}.png"));
        element
    };
    json!({
        "width": 40, "height": 25, "duration": 1,
        "elements": [picture(above, "above"), picture(place, "below")],
    })
}

fn holds(pixels: &Pixels, wanted: &[u8], what: &str) {
    for (at, want) in (0_u32..).zip(wanted.chunks(3)) {
        let got = pixels.at(at % 40, at / 40);
        let is_near = got
            .iter()
            .zip(want)
            .all(|(got, want)| got.abs_diff(*want) <= 1);
        assert!(is_near, "{what}, colour {at}: {got:?} instead of {want:?}");
    }
}

#[test]
fn a_thousand_colours_are_within_a_code_of_every_formula() {
    let mut tried = 0;
    for line in FORMULAS.lines().filter(|line| !line.starts_with("corners")) {
        let [field, value, codes] = line.split(' ').collect::<Vec<_>>().try_into().unwrap();
        let number = value
            .parse::<i32>()
            .map_or_else(|_| json!(value), |n| json!(n));
        let (scene, pictures) = staged(&colours(&json!({ field: number })));
        let wanted = hex::decode(codes).unwrap();
        assert_eq!(wanted.len(), 3000);
        holds(&drawn(&scene, &pictures), &wanted, line.get(..24).unwrap());
        each_backend(|backend| {
            let frame = backend
                .draw(&Graph::whole(&scene, &pictures), &pictures)
                .unwrap();
            holds(&Pixels::of(&frame), &wanted, line.get(..24).unwrap());
        });
        tried += 1;
    }
    assert_eq!(tried, 22);
}

#[test]
fn corners_of_tilted_boxes_lie_where_the_camera_sees_them() {
    let mut tried = 0;
    for line in FORMULAS
        .lines()
        .filter_map(|line| line.strip_prefix("corners "))
    {
        let (given, corners) = line.split_once(' ').unwrap();
        let given: Vec<f64> = given.split(',').map(|one| one.parse().unwrap()).collect();
        let [x, y, width, height, x_rotation, y_rotation, z_rotation] = given.try_into().unwrap();
        let composition = json!({ "width": 320, "height": 180, "duration": 1, "elements": [{
            "type": "image", "id": "a", "source_url": "http://media.test/quad.png", "duration": 1, "fit": "fill",
            "x": x, "y": y, "width": width, "height": height,
            "x_rotation": x_rotation, "y_rotation": y_rotation, "z_rotation": z_rotation,
        }]});
        let (scene, _) = staged(&composition);
        let layer = scene.layers().next().unwrap();
        let places = [(0.0, 0.0), (width, 0.0), (width, height), (0.0, height)];
        for (place, want) in places.into_iter().zip(corners.split(' ')) {
            let (across, down) = want.split_once(',').unwrap();
            let (across, down): (f64, f64) = (across.parse().unwrap(), down.parse().unwrap());
            let got = layer.transform.apply(place);
            let distance = (got.0 - across).hypot(got.1 - down);
            assert!(
                distance < 0.25,
                "{given:?} {place:?}: {got:?} instead of {want}",
                given = line
            );
        }
        tried += 1;
    }
    assert_eq!(tried, 20);
}
