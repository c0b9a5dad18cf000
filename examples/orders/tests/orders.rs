//! The program needs no settings. The end-to-end tests run it in each deployment, and Cargo builds
//! it for them only because this package has an integration test.

use std::process::Command;

#[test]
fn default_settings_are_valid() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
    let output = command.arg("--check-config").env_clear().output().unwrap();
    assert!(output.status.success(), "{output:?}");
}
