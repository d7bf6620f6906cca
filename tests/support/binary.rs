//! The program under test.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The binary of this test run, unless `FRAMELANE_BINARY` names another, such as a release build.
pub fn binary() -> &'static Path {
    static BINARY: LazyLock<PathBuf> = LazyLock::new(|| {
        let path =
            std::env::var_os("FRAMELANE_BINARY").map_or_else(|| built("framelane"), PathBuf::from);
        // Some tests start it in another directory.
        std::path::absolute(path).expect("FRAMELANE_BINARY is not empty")
    });
    &BINARY
}

/// Copies [`binary`] to `path` in another process. A child that another test forks meanwhile would inherit this one's
/// descriptor, and the copy would fail to start with `ETXTBSY`.
pub async fn copy_binary(path: &Path) -> anyhow::Result<()> {
    let mut copy = tokio::process::Command::new("cp");
    let status = copy.arg(binary()).arg(path).status().await?;
    anyhow::ensure!(status.success(), "failed to copy the binary: {status}");
    Ok(())
}

/// A program of this build, such as `examples/hostile`.
pub fn built(name: &str) -> PathBuf {
    // Cargo gives a library no `CARGO_BIN_EXE_framelane`. The test programs are some levels below the binaries.
    let test_program = std::env::current_exe().expect("the test program has a path");
    let mut candidates = test_program.ancestors().map(|level| level.join(name));
    candidates
        .find(|program| program.is_file())
        .unwrap_or_else(|| {
            panic!("{name} is not built; run: cargo build --workspace --all-targets")
        })
}
