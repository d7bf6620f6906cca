//! The program under test.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The binary of this test run, unless `FRAMELANE_BINARY` names another, such as a release build.
pub(crate) fn binary() -> &'static Path {
    static BINARY: LazyLock<PathBuf> = LazyLock::new(|| {
        let path = std::env::var_os("FRAMELANE_BINARY")
            .unwrap_or_else(|| env!("CARGO_BIN_EXE_framelane").into());
        // Some tests start it in another directory.
        std::path::absolute(path).expect("FRAMELANE_BINARY is not empty")
    });
    &BINARY
}
