//! The GPU backend against the CPU backend.

#[path = "../../../../../tests/support/skip.rs"]
#[expect(unreachable_pub, reason = "it is public in `test-support`")]
mod skip;

use std::sync::{LazyLock, Mutex, PoisonError};

use framelane_render::RenderError;
use framelane_render::gpu::GpuCompositor;
use serde_json::json;

use super::backends::{LARGE, reduced};
use super::cases::{FRAMES, MIDDLE, STACKS, all, check, stacked, with_fields};
use super::compare::{Outcome, Tolerance, close, close_on_average, each_frame, require, tolerance};
use super::footage::{Footage, SMALL};
use crate::clip::{Clip, max_difference};

/// Skips `test` on a machine without an adapter, unless `FRAMELANE_REQUIRE_GPU` is set.
fn on_gpu(test: impl FnOnce(&mut GpuCompositor)) {
    static GPU: LazyLock<Result<Mutex<GpuCompositor>, RenderError>> =
        LazyLock::new(|| GpuCompositor::new("auto").map(Mutex::new));
    match &*GPU {
        Ok(gpu) => test(&mut gpu.lock().unwrap_or_else(PoisonError::into_inner)),
        Err(error) => {
            assert!(
                std::env::var_os("FRAMELANE_REQUIRE_GPU").is_none(),
                "{error}"
            );
            skip::report(&format!("no GPU: {error}"));
        }
    }
}

fn agrees(gpu: &mut GpuCompositor, close: Tolerance, clip: &Clip, frames: &[u64]) -> Outcome {
    each_frame(frames.iter().copied(), |frame| {
        close(&clip.frame_on(gpu, frame), &clip.frame(frame))
    })
}

#[test]
fn agrees_on_a_photo() {
    let photo = Footage::photo(SMALL);
    on_gpu(|gpu| {
        check(all(), |case| {
            agrees(gpu, tolerance(case), &case.clip(&photo), &FRAMES)
        });
    });
}

#[test]
fn agrees_on_a_transparent_logo() {
    let logo = Footage::logo(SMALL);
    on_gpu(|gpu| {
        check(all(), |case| {
            agrees(gpu, tolerance(case), &case.clip(&logo), &[MIDDLE])
        });
    });
}

#[test]
fn agrees_on_cropped_rotated_translucent_layers() {
    let photo = Footage::photo(SMALL);
    let fields =
        json!({"width": 120, "height": 70, "crop_left": 0.2, "z_rotation": 20, "opacity": 60});
    on_gpu(|gpu| {
        check(all().filter(|case| !case.is_text()), |case| {
            let clip = photo.clip(with_fields(case.composition(SMALL), &fields));
            // Resampled values can be within rounding of a posterize threshold.
            let close = if case.name == "posterize" {
                close_on_average
            } else {
                tolerance(case)
            };
            agrees(gpu, close, &clip, &[MIDDLE])
        });
    });
}

#[test]
fn agrees_at_reduced_resolution() {
    let photo = Footage::photo(LARGE);
    on_gpu(|gpu| {
        check(reduced(), |case| {
            agrees(gpu, tolerance(case), &case.clip(&photo), &[MIDDLE])
        });
    });
}

#[test]
fn agrees_on_stacked_effects() {
    // Half-float rounding adds up over the passes of five effects.
    let stacked_tolerance: Tolerance =
        |a, b| close(a, b).or_else(|error| require(max_difference(a, b) <= 2, &error));
    on_gpu(|gpu| {
        for footage in [Footage::photo(SMALL), Footage::logo(SMALL)] {
            let outcomes = STACKS.map(|names| {
                agrees(
                    gpu,
                    stacked_tolerance,
                    &footage.clip(stacked(names, SMALL)),
                    &FRAMES,
                )
            });
            assert!(outcomes.iter().all(Result::is_ok), "{outcomes:?}");
        }
    });
}

#[test]
fn black_and_white_are_keyed() {
    on_gpu(|gpu| crate::luma_key::assert_keys_by_lightness(gpu));
}
