//! Layers that are much larger than the canvas, of which only the visible part is processed.

use framelane_render::cpu::CpuCompositor;
use framelane_render::offscreen::stages;
use framelane_render::{Compositor, Graph};
use image::RgbaImage;
use serde_json::{Value, json};

use crate::clip::{A, Clip, image_of, max_difference, photo, still};

fn clip(canvas: (u32, u32), source: &RgbaImage, fields: &[&Value]) -> Clip {
    let mut element = json!({"type": "video", "source_url": A, "width": source.width(), "height": source.height()});
    for (name, value) in fields.iter().flat_map(|fields| fields.as_object().unwrap()) {
        element[name] = value.clone();
    }
    let composition = json!({"width": canvas.0, "height": canvas.1, "elements": [element]});
    Clip::new(&composition, vec![still(source)])
}

fn looks() -> [Value; 6] {
    [
        json!({"filter_blur": 4}),
        json!({"filter_blur": 21}),
        json!({"blur": 10}),
        json!({"brightness": 10, "sharpness": 50}),
        json!({"border_radius": 60, "border_width": 9, "border_color": "red"}),
        json!({"filter_blur": 3, "contrast": 20, "shadow_color": "lime", "shadow_blur": 12, "shadow_x": -30}),
    ]
}

#[test]
fn a_large_photo_fits_a_worker_of_1_gib() {
    let source = RgbaImage::new(5760, 3240);
    for look in looks() {
        let (scene, pictures) = clip((1920, 1080), &source, &[&look]).staged(0);
        let bytes = Graph::whole(&scene, &pictures).draws[0].bytes(&pictures);
        assert!(bytes <= 256 << 20, "{look}: {} MiB", bytes >> 20);
    }
}

#[test]
fn a_crop_changes_no_visible_pixel() {
    let source = photo(720, 480);
    let placements = [
        json!({}),
        json!({"x": 360.3, "y": 260}),
        json!({"x": -300, "y": -200, "z_rotation": 10}),
    ];
    let vignette = json!({"vignette": 80});
    for look in looks().iter().chain([&vignette]) {
        for placement in &placements {
            let (scene, pictures) = clip((96, 64), &source, &[look, placement]).staged(0);
            let cropped = Graph::whole(&scene, &pictures);
            let mut whole = cropped.clone();
            let draw = &mut whole.draws[0];
            (draw.stages, draw.placement) =
                stages(scene.layers().next().unwrap(), &pictures[0]).unwrap();
            let is_smaller = cropped.draws[0].bytes(&pictures) < draw.bytes(&pictures);
            assert_eq!(is_smaller, *look != vignette, "{look} {placement}");
            let [actual, expected] = [cropped, whole].map(|graph| {
                let frame = CpuCompositor::new(u64::MAX).draw(&graph, &pictures);
                image_of(&frame.unwrap())
            });
            let difference = max_difference(&actual, &expected);
            assert!(difference <= 1, "{look} {placement}: {difference}");
        }
    }
}
