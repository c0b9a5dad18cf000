//! The program has no default settings. The end-to-end tests run it from its manifest, and Cargo
//! builds it for them only because this package has an integration test.

use std::process::Command;

#[test]
fn program_does_not_start_without_settings() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_durable"));
    let output = command.env_clear().output().unwrap();
    assert!(!output.status.success(), "{output:?}");
}
