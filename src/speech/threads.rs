//! Keeps ggml on one thread. whisper.cpp computes word times with ggml's default of four, whatever its parameters say, and
//! three of them spin during the median filter. The linker redirects that call here: see `build.rs`.

#![expect(unsafe_code, reason = "whisper.cpp has no parameter for this")]

use std::ffi::{c_int, c_void};

unsafe extern "C" {
    fn ggml_backend_is_cpu(backend: *mut c_void) -> bool;
    fn ggml_backend_cpu_set_n_threads(backend: *mut c_void, threads: c_int);
    fn __real_ggml_backend_graph_compute(backend: *mut c_void, graph: *mut c_void) -> c_int;
}

#[unsafe(no_mangle)]
unsafe extern "C" fn __wrap_ggml_backend_graph_compute(
    backend: *mut c_void,
    graph: *mut c_void,
) -> c_int {
    // SAFETY: the caller has passed a live backend and graph for the real function.
    unsafe {
        if ggml_backend_is_cpu(backend) {
            ggml_backend_cpu_set_n_threads(backend, 1);
        }
        __real_ggml_backend_graph_compute(backend, graph)
    }
}
