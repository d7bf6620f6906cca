//! The compositors that tests share.

use framelane_render::cpu::CpuCompositor;
use framelane_render::gpu::GpuCompositor;
use framelane_render::{Compositor, RenderError};

/// Runs `test` on the CPU and on the GPU, without shortcuts.
pub fn each_backend(mut test: impl FnMut(&mut dyn Compositor)) {
    test(&mut CpuCompositor::new(u64::MAX));
    on_gpu(false, test);
}

/// Skips `test` on a machine without an adapter, unless `FRAMELANE_REQUIRE_GPU` is set.
pub fn on_gpu(shortcuts: bool, test: impl FnOnce(&mut dyn Compositor)) {
    use std::sync::{Mutex, OnceLock, PoisonError};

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
        Err(error) => skip_gpu(error),
    }
}

/// A compositor that no other test uses. `None` skips the test, as [`on_gpu`] does.
pub fn own_gpu() -> Option<GpuCompositor> {
    GpuCompositor::new("auto").inspect_err(skip_gpu).ok()
}

fn skip_gpu(error: &RenderError) {
    assert!(
        std::env::var_os("FRAMELANE_REQUIRE_GPU").is_none(),
        "{error}"
    );
    super::skip::report(&format!("no GPU: {error}"));
}
