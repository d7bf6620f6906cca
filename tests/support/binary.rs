//! The program under test.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The binary of this test run, unless `FRAMELANE_BINARY` names another, such as a release build.
pub fn binary() -> &'static Path {
    static BINARY: LazyLock<PathBuf> = LazyLock::new(|| {
        let path = std::env::var_os("FRAMELANE_BINARY").map_or_else(built_binary, PathBuf::from);
        // Some tests start it in another directory.
        std::path::absolute(path).expect("FRAMELANE_BINARY is not empty")
    });
    &BINARY
}

/// Cargo gives a library no `CARGO_BIN_EXE_framelane`. It stores the test programs in `deps`, below the binary.
fn built_binary() -> PathBuf {
    let test_program = std::env::current_exe().expect("the test program has a path");
    let deps = test_program.parent().expect("it is in a directory");
    deps.with_file_name("framelane")
}
