//! Routes whisper.cpp's calls of `ggml_backend_graph_compute` through `threads.rs`.

fn main() {
    println!("cargo::rustc-link-arg-bins=-Wl,--wrap=ggml_backend_graph_compute");
    println!("cargo::rerun-if-changed=build.rs");
}
