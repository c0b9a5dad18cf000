//! Tests that need much time, or a program or a privilege that this machine may lack.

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

/// Returns whether the current test, a long fault scenario on a real cluster, should return
/// without running. If so, it is reported like any other [`skip`].
///
/// Such tests always run in CI, and elsewhere with `TREEWARDEN_LONG` or `TREEWARDEN_SOAK`.
#[must_use]
pub fn skips_long_test() -> bool {
    let switches = ["TREEWARDEN_LONG", "TREEWARDEN_SOAK", "TREEWARDEN_NO_SKIPS"];
    if switches.iter().any(|name| std::env::var_os(name).is_some()) {
        return false;
    }
    skip("about a minute; set TREEWARDEN_LONG=1 to run it");
    true
}
