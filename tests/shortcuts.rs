//! Every shortcut of both backends against the reference, on real footage.

use framelane::media::Plane;
use framelane::render::path::Path;
use framelane::render::planar::PlanarCompositor;
use framelane::render::{Graph, reference};
use serde_json::{Value, json};
use shaders::cpu::simd::with_baseline;

use crate::support::backends::on_gpu;
use crate::support::footage::{MAX_BLOCK_SHIFT, MIN_PSNR, errors, samples};
use crate::support::golden::staged_at;

/// Holds the frame at 1 s to the bounds, as the CPU draws it by `path` and as the GPU does. Returns the largest error
/// of a luma sample.
#[expect(clippy::print_stdout, reason = "--nocapture shows the figures")]
fn check(path: Path, elements: &[Value], transitions: &[Value]) -> f64 {
    let composition = json!({
        "width": 640, "height": 360, "duration": 2, "background_color": "#405060",
        "elements": elements, "transitions": transitions,
    });
    let (scene, pictures) = staged_at(&composition, 30);
    let graph = Graph::whole(&scene, &pictures);
    let on_cpu = || {
        PlanarCompositor::new(0)
            .draw(&graph, &pictures)
            .unwrap()
            .unwrap()
    };
    let (taken, frame) = on_cpu();
    assert_eq!(taken, path);
    assert!(
        samples(&frame) == samples(&with_baseline(on_cpu).1),
        "the instruction set changes the frame"
    );
    let mut frames = vec![("CPU", frame)];
    on_gpu(true, |gpu| {
        frames.push(("GPU", gpu.draw_i420(&graph, &pictures).unwrap()));
    });
    let expected = samples(&reference::draw_i420(&scene, &pictures).unwrap());
    let luma_errors = frames.iter().map(|(backend, frame)| {
        let actual = samples(frame);
        let planes = [0, 1, 2].map(|n| errors(&actual[n], &expected[n], 640 >> n.min(1)));
        println!("{backend}: {planes:.1?}");
        for ((psnr, shift, _), min_psnr) in planes.into_iter().zip(MIN_PSNR) {
            assert!(
                psnr >= min_psnr && shift <= MAX_BLOCK_SHIFT,
                "{backend}: {planes:.1?}"
            );
        }
        planes[0].2
    });
    luma_errors.fold(0.0, f64::max)
}

fn clip(mut fields: Value) -> Value {
    let object = fields.as_object_mut().unwrap();
    object
        .entry("source_url")
        .or_insert(json!("http://media.test/footage.mp4"));
    object.insert("type".to_owned(), json!("video"));
    fields
}

macro_rules! cases {
    ($($name:ident: $path:ident, [$($fields:tt),+];)*) => {$(
        #[test]
        fn $name() {
            check(Path::$path, &[$(clip(json!($fields))),+], &[]);
        }
    )*};
}

cases! {
    cropped: Copy, [{"width": 1280, "height": 720}];
    at_an_odd_pixel: Planes, [{"width": 1280, "height": 720, "x": 321, "y": 177}];
    reduced: Planes, [{}];
    enlarged_and_flipped: Planes, [{"width": 1900, "height": 1100, "flip_horizontal": true, "flip_vertical": true}];
    between_pixels_and_faded: Planes, [{}, {"width": 401.3, "height": 233.7, "x": 300.4, "opacity": 60, "z_index": 1}];
    mip_mapped: Planes, [{"width": 250, "height": 70, "fit": "fill", "crop_left": 0.13}];
    blurred: Planes, [{"blur": 15}];
    widely_blurred: Planes, [{"blur": 90}];
    other_matrix_range_and_siting: Planes, [{"source_url": "http://media.test/footage-jpeg.mp4", "width": 1280, "height": 720}];
    graded_after_reduction: Composite, [{"contrast": 20, "saturation": 30}];
    graded_at_full_size: Composite, [{"contrast": 20, "saturation": 30, "width": 1280, "height": 720}];
    echoed: Composite, [{"width": 1280, "height": 720, "effects": [{"type": "echo"}]}];
    tilted: Composite, [{"y_rotation": 25, "crop_top": 0.1}];
    rotated: Composite, [{"z_rotation": 5}];
    rotated_inset: Composite, [{"z_rotation": 33, "width": 251, "height": 141, "crop_left": 0.13}];
    tilted_backwards: Composite, [{"x_rotation": 30, "width": 160, "height": 90}];
    decorated_inset: Planes, [{}, {
        "width": 300, "height": 170, "z_index": 1, "z_rotation": 5, "border_radius": 20,
        "shadow_color": "#000000", "shadow_blur": 24
    }];
    luma_matte: Planes, [{"mask": "m", "mask_mode": "luminance"}, {"id": "m", "flip_horizontal": true}];
    masked_between_pixels: Planes, [{"mask": "m", "opacity": 80}, {"id": "m", "width": 301.4, "height": 171, "z_rotation": 5}];
    inset_with_a_hole: Planes, [{"mask": "m", "mask_mode": "alpha_inverted", "width": 401.3}, {"id": "m", "height": 99}];
    blend_mode_in_its_rectangle: Planes, [{}, {"width": 301, "height": 171, "z_index": 1, "blend_mode": "overlay"}];
}

#[test]
fn ken_burns_over_a_photo() {
    let photo = json!({
        "type": "image", "id": "photo", "source_url": "http://media.test/footage.png", "duration": 2,
        "motion": [{"type": "ken_burns_in"}],
    });
    check(Path::Composite, &[photo], &[]);
}

#[test]
fn mip_levels_keep_a_transparent_edge() {
    let sliver = json!({
        "type": "image", "id": "sliver", "source_url": "http://media.test/disc.png", "duration": 2,
        "width": 1, "height": 48, "x": 20.5, "fit": "fill",
    });
    let largest = check(Path::Composite, &[sliver], &[]);
    assert!(largest <= 4.0, "a luma sample is off by {largest}");
}

#[test]
fn dissolved() {
    let clips = [
        json!({"duration": 1.1}),
        json!({"time": 1.1, "width": "70%", "flip_horizontal": true}),
    ];
    check(
        Path::Planes,
        &clips.map(clip),
        &[json!({"type": "cross_dissolve", "duration": 1})],
    );
}

#[test]
fn text_and_logos_stay_sharp() {
    let text = json!({"type": "text", "text": "Sharp edges", "duration": 2, "font_size": 31, "y": 61.3, "text_color": "#ffd000"});
    let logo = |size: u32| {
        json!({
            "type": "image", "id": size.to_string(), "source_url": "http://media.test/disc.png", "duration": 2,
            "width": size, "height": size, "x": 10 * size + 1,
        })
    };
    let largest = check(Path::Composite, &[text, logo(48), logo(23), logo(10)], &[]);
    assert!(largest <= 4.0, "a luma sample is off by {largest}");
}

#[test]
fn nv12_gives_the_samples_of_i420_at_odd_sizes_and_with_padded_rows() {
    let elements = [
        clip(json!({"y_rotation": 25, "width": "50%"})),
        clip(json!({"contrast": 20})),
    ];
    let composition = json!({"width": 722, "height": 402, "duration": 2, "elements": elements});
    let (scene, mut i420) = staged_at(&composition, 30);
    for picture in &mut i420 {
        picture.id = 1;
        picture.frame.width = 1001;
        picture.frame.height = 563;
    }
    let mut nv12 = i420.clone();
    for picture in &mut nv12 {
        picture.id = 2;
        picture.frame = picture.frame.to_nv12().unwrap();
        let chroma = &mut picture.frame.planes[1];
        let rows = chroma.data.chunks(chroma.stride);
        *chroma = Plane {
            data: rows.collect::<Vec<_>>().join(&[0; 6][..]).into(),
            stride: chroma.stride + 6,
        };
    }
    let graph = Graph::whole(&scene, &i420);
    let [expected, actual] = [&i420, &nv12].map(|pictures| {
        let drawn = PlanarCompositor::new(0).draw(&graph, pictures);
        samples(&drawn.unwrap().unwrap().1)
    });
    assert!(actual == expected, "on the CPU");
    on_gpu(true, |gpu| {
        let expected = gpu.draw_i420(&graph, &i420).unwrap();
        let actual = gpu.begin_nv12(&graph, &nv12).unwrap()().unwrap();
        assert!(actual.is_nv12());
        assert!(samples(&actual.deinterleaved().unwrap()) == samples(&expected));
    });
}
