//! The compositors that tests share.

use framelane::render::Compositor;
use framelane::render::cpu::CpuCompositor;

/// Runs `test` on the CPU and on the GPU, without shortcuts.
pub(crate) fn each_backend(mut test: impl FnMut(&mut dyn Compositor)) {
    test(&mut CpuCompositor::new(u64::MAX));
    on_gpu(false, test);
}

#[cfg(not(feature = "gpu"))]
pub(crate) fn on_gpu(_: bool, _: impl FnOnce(&mut dyn Compositor)) {}

/// Skips `test` on a machine without an adapter, unless `FRAMELANE_REQUIRE_GPU` is set.
#[cfg(feature = "gpu")]
#[expect(
    clippy::print_stderr,
    reason = "reports why half of a test was skipped"
)]
pub(crate) fn on_gpu(shortcuts: bool, test: impl FnOnce(&mut dyn Compositor)) {
    use std::sync::{Mutex, OnceLock, PoisonError};

    use framelane::render::RenderError;
    use framelane::render::gpu::GpuCompositor;

    static GPUS: [OnceLock<Result<Mutex<GpuCompositor>, RenderError>>; 2] =
        [const { OnceLock::new() }; 2];
    let opened = GPUS[usize::from(shortcuts)].get_or_init(|| {
        let gpu = GpuCompositor::new("auto")?;
        Ok(Mutex::new(if shortcuts {
            gpu.with_shortcuts()
        } else {
            gpu
        }))
    });
    match opened {
        Ok(gpu) => test(&mut *gpu.lock().unwrap_or_else(PoisonError::into_inner)),
        Err(error) => {
            assert!(
                std::env::var_os("FRAMELANE_REQUIRE_GPU").is_none(),
                "{error}"
            );
            eprintln!("skipped on the GPU: {error}");
        }
    }
}
