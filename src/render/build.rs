//! Hashes the bundled fonts, which every node needs for its render fingerprint.

#[path = "text/fonts/bundled_files.rs"]
mod bundled_files;

use std::path::PathBuf;
use std::{env, fs, io};

use sha2::{Digest as _, Sha256};

fn main() -> io::Result<()> {
    // A changed font recompiles this script, which then runs again.
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets OUT_DIR"));
    let digests: Vec<u8> = bundled_files::FILES
        .iter()
        .flat_map(Sha256::digest)
        .collect();
    fs::write(out.join("font-digests"), digests)
}
