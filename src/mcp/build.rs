//! Rebuilds the crate when a file is added to an embedded directory: `include_dir!` tracks only the files that it found.

fn main() {
    for directory in ["elements", "examples"] {
        println!("cargo::rerun-if-changed=../../docs/{directory}");
    }
}
