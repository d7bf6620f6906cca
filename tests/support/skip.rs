//! The report of a test that this machine cannot run. Other crates include this file with `#[path]`.

use std::fs::OpenOptions;
use std::io::Write as _;

/// Reports that the current test skips all or some of its checks. `make test` reads the names from the file
/// `FRAMELANE_SKIP_LOG`. Call this on the test's own thread, which has the test's name.
pub fn report(reason: &str) {
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("unnamed");
    // The harness would capture `eprintln!`.
    let notice = format!("SKIPPED: {test}: {reason}\n");
    let _ = std::io::stderr().write_all(notice.as_bytes());
    if let Some(path) = std::env::var_os("FRAMELANE_SKIP_LOG") {
        // One write, so that concurrent tests do not mix their lines.
        let line = format!("{test}\n");
        OpenOptions::new()
            .create(true)
            .append(true)
            .open(path)
            .and_then(|mut log| log.write_all(line.as_bytes()))
            .expect("FRAMELANE_SKIP_LOG is writable");
    }
}
