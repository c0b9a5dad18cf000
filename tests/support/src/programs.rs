//! Programs that other packages of the workspace build.

/// Returns the path of a program in the build directory, such as `treewarden` or
/// `examples/macro`.
///
/// Cargo builds these programs together with the tests, unless the command selects one package or
/// one test target. This function never starts Cargo, so that no compiler runs beside the tests.
///
/// # Panics
///
/// Panics if the program has not been built.
#[track_caller]
pub fn built(program: &str) -> String {
    let test = std::env::current_exe().expect("failed to find the test binary");
    // Cargo stores a test in `PROFILE/build/PACKAGE/HASH/out`.
    let directory = test
        .ancestors()
        .nth(5)
        .expect("the test was built by Cargo");
    let path = directory.join(format!("{program}{}", std::env::consts::EXE_SUFFIX));
    let shown = path.display();
    assert!(
        path.is_file(),
        "{shown} does not exist; build it with `cargo test --workspace --no-run`"
    );
    shown.to_string()
}
