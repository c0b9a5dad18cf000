//! Compile errors in macro input point to the user's line.
#![allow(missing_docs)]

use std::process::Command;

#[test]
fn macro_errors_point_to_the_users_line_and_suggest_a_fix() {
    trybuild::TestCases::new().compile_fail("tests/ui/*.rs");
}

/// These messages come from rustc, so they are compared only on the version that recorded them.
#[test]
fn compiler_errors_point_to_the_users_line() {
    let compiler = std::env::var_os("RUSTC").unwrap_or("rustc".into());
    let version = Command::new(compiler).arg("--version").output().unwrap();
    if version.stdout.starts_with(b"rustc 1.100.") {
        trybuild::TestCases::new().compile_fail("tests/ui/compiler/*.rs");
    }
}
