//! Tests that need a program or a privilege that this machine may lack.

use std::io::Write;

/// Reports that the current test cannot run because `missing` is not available.
///
/// The caller returns afterwards. The notice bypasses the test harness's output capture, so it is
/// visible although the test passes.
///
/// # Panics
///
/// Panics if `TREEWARDEN_NO_SKIPS` is set. The scripts in `.ci` set it, so a skip fails there.
#[track_caller]
pub fn skip(missing: &str) {
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("a test");
    assert!(
        std::env::var_os("TREEWARDEN_NO_SKIPS").is_none(),
        "{test} needs {missing}, and TREEWARDEN_NO_SKIPS does not allow it to be skipped"
    );
    let notice = format!("SKIPPED {test}: it needs {missing}\n");
    // A closed stderr is no reason to fail the test.
    let _ = std::io::stderr().write_all(notice.as_bytes());
}
