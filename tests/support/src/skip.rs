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

/// Finds an installed program. Skips the test if it is missing.
pub fn program(name: &str, package: &str) -> Option<std::path::PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    // Servers are not on every user's path.
    let dirs = std::env::split_paths(&path).chain(["/usr/sbin".into(), "/usr/bin".into()]);
    let found = dirs.map(|dir| dir.join(name)).find(|path| path.is_file());
    if found.is_none() {
        skip(&format!("{name} (Debian package {package})"));
    }
    found
}
