//! Tests that change the whole process, such as its signal handlers, logger or allocator counts.

use std::process::{Command, Stdio};

/// Names the test that a child process was started for.
const ISOLATED: &str = "TREEWARDEN_ISOLATED_TEST";

/// Runs the current test again in a process of its own, so that it needs no separate test binary.
///
/// Returns `true` in that process, where the test continues. In the original process it waits for
/// the result and returns `false`. Call it first, on the test's own thread:
///
/// ```ignore
/// if !in_own_process() {
///     return;
/// }
/// ```
///
/// # Panics
///
/// Panics with the child's output if the test fails there.
#[track_caller]
pub fn in_own_process() -> bool {
    let name = test_name();
    if std::env::var(ISOLATED).is_ok_and(|isolated| isolated == name) {
        return true;
    }
    let output = this_test()
        .env(ISOLATED, &name)
        .stdin(Stdio::null())
        .output()
        .expect("failed to start the test binary");
    let stdout = String::from_utf8_lossy(&output.stdout);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success() && stdout.contains("1 passed"),
        "{name} did not pass in its own process ({}):\n{stdout}\n{stderr}",
        output.status
    );
    false
}

/// Returns a command that runs only the current test, without capturing its output.
#[track_caller]
pub fn this_test() -> Command {
    let binary = std::env::current_exe().expect("failed to find the test binary");
    let mut command = Command::new(binary);
    command.args([&test_name(), "--exact", "--include-ignored", "--nocapture"]);
    command
}

/// The test harness names each test's thread after the test.
#[track_caller]
fn test_name() -> String {
    let thread = std::thread::current();
    let name = thread.name().expect("this must run on the test's thread");
    name.to_owned()
}
