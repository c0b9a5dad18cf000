//! Runs the command under test.

use std::process::{Command, Output};

use treewarden_test_support::TempDir;

/// Returns the command, without the variables that would change its behavior.
pub(crate) fn command() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_treewarden"));
    for variable in [
        "TREEWARDEN_CA",
        "TREEWARDEN_JOIN",
        "TREEWARDEN_TOKEN",
        "TREEWARDEN_TOKEN_FILE",
    ] {
        command.env_remove(variable);
    }
    command
}

/// Returns the path of `name` in `directory`, as an argument for the command.
pub(crate) fn path_in(directory: &TempDir, name: &str) -> String {
    directory.path().join(name).display().to_string()
}

/// Returns the standard output followed by the standard error, and the exit code.
pub(crate) fn said(output: &Output) -> (String, Option<i32>) {
    let out = &output.stdout;
    let error = &output.stderr;
    let text = [out, error].map(|bytes| String::from_utf8_lossy(bytes).into_owned());
    (text.concat(), output.status.code())
}
