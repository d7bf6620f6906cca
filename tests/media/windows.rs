//! HDR video that is resampled before tone mapping, against the whole frame scaled by the compositor.

use std::path::Path;

use framelane::media::{Access, FrameSource, MediaEngine};
use framelane::render::planar::PlanarCompositor;
use framelane::render::{Graph, Picture, video_window};
use serde_json::{Value, json};

use crate::media::engine;
use crate::support::backends::on_gpu;
use crate::support::clips::ffmpeg;
use crate::support::footage::{errors, samples};
use crate::support::golden::staged_at;

const TRANSFERS: [&str; 2] = ["arib-std-b67", "smpte2084"];
const MIN_PSNR: f64 = 41.0;

/// One 10-bit frame of the vendored clip at 640×360, after `filter`.
fn hdr_source(dir: &Path, transfer: &str, filter: &str) -> Box<dyn FrameSource> {
    let file = dir.join(format!("{transfer}.mp4"));
    let clip = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/media/bigbuckbunny.mp4");
    let options = format!(
        "-an -frames:v 1 -vf crop=640:360,zscale=min=709:tin=709:pin=709:m=2020_ncl:t={transfer}:p=2020:npl=203,\
         format=yuv420p10le,{filter} -c:v libx264 -preset ultrafast -qp 4 \
         -x264-params colorprim=bt2020:colormatrix=bt2020nc:transfer={transfer}"
    );
    let arguments = ["-i", clip].into_iter().chain(options.split(' '));
    ffmpeg(&Vec::from_iter(arguments), &[], &file);
    let video = engine().probe(&file).unwrap().video.unwrap();
    engine().open(&file, &video, 0, Access::Sequential).unwrap()
}

/// The lowest PSNR of any plane and backend, and the largest luma error, of a video element with `fields`.
fn difference(source: &mut dyn FrameSource, fields: &Value) -> (f64, f64) {
    let mut element = fields.clone();
    element["type"] = json!("video");
    element["source_url"] = json!("http://media.test/footage.mp4");
    let composition = json!({"width": 320, "height": 180, "duration": 2, "elements": [element]});
    let (scene, _) = staged_at(&composition, 30);
    let layer = scene.layers().next().unwrap();
    let window = video_window(&scene, layer, (640, 360)).unwrap();
    let resampled = source.window(0, &window).unwrap().unwrap();
    assert!(
        resampled.width * resampled.height <= 640 * 360 / 2,
        "{fields}"
    );
    // Tests share the GPU's textures by ID.
    let id = rand::random();
    let pictures = [
        [Picture::new(id, resampled, layer.area).with_window(&window)],
        [Picture::new(id, source.frame(0).unwrap(), layer.area)],
    ];
    let mut pairs = vec![pictures.each_ref().map(|pictures| {
        let graph = Graph::whole(&scene, pictures);
        PlanarCompositor::new(0)
            .draw(&graph, pictures)
            .unwrap()
            .unwrap()
            .1
    })];
    on_gpu(true, |gpu| {
        pairs.push(pictures.each_ref().map(|pictures| {
            gpu.draw_i420(&Graph::whole(&scene, pictures), pictures)
                .unwrap()
        }));
    });
    let mut lowest = f64::INFINITY;
    let mut largest = 0.0_f64;
    for pair in &pairs {
        let [actual, expected] = pair.each_ref().map(samples);
        let planes = [0, 1, 2].map(|n| errors(&actual[n], &expected[n], 320 >> n.min(1)));
        lowest = planes.iter().map(|plane| plane.0).fold(lowest, f64::min);
        largest = largest.max(planes[0].2);
    }
    (lowest, largest)
}

#[test]
fn a_window_looks_like_the_whole_frame_in_every_placement() {
    let cases = [
        json!({}),
        json!({"width": 201.3, "height": 133.7, "x": 150.4, "fit": "cover"}),
        json!({"crop_left": 0.13, "crop_bottom": 0.2, "flip_horizontal": true}),
        json!({"width": 900, "height": 500, "flip_vertical": true}),
        json!({"motion": [{"type": "ken_burns_in"}]}),
        json!({"contrast": 20, "saturation": 30}),
        json!({"width": 200, "height": 100, "border_radius": 20, "z_rotation": 5}),
        json!({"width": 128, "height": 72, "z_rotation": 33}),
        json!({"width": 96, "height": 54}),
    ];
    for transfer in TRANSFERS {
        let dir = tempfile::tempdir().unwrap();
        let mut source = hdr_source(dir.path(), transfer, "null");
        for fields in &cases {
            let (psnr, _) = difference(&mut *source, fields);
            assert!(psnr >= MIN_PSNR, "{transfer}, {fields}: {psnr:.1} dB");
        }
    }
}

#[test]
fn stripes_and_small_highlights_survive_a_zoom() {
    // Luma codes, and the largest error in 8 bits. A highlight is 2×2 pixels.
    let patterns = [
        ("400+40*mod(X,3)", 4.0),
        ("if(lt(mod(X,61),2)*lt(mod(Y,61),2),720,300)", 40.0),
    ];
    for transfer in TRANSFERS {
        for (luma, max_error) in patterns {
            let dir = tempfile::tempdir().unwrap();
            let filter = format!("geq=lum='{luma}':cb=512:cr=512");
            let mut source = hdr_source(dir.path(), transfer, &filter);
            for width in [213, 320, 331, 554] {
                let fields = json!({"width": width, "height": width * 9 / 16});
                let (psnr, error) = difference(&mut *source, &fields);
                assert!(
                    psnr >= MIN_PSNR && error <= max_error,
                    "{transfer}, {luma}, {width}: {psnr:.1} dB, off by {error}"
                );
            }
        }
    }
}
