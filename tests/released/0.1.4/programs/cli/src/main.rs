//! Runs the current command, which `TREEWARDEN_COMMAND` names. Tests can only start a program of
//! their own package.

use std::os::unix::process::CommandExt;

fn main() {
    let command = std::env::var_os("TREEWARDEN_COMMAND").expect("TREEWARDEN_COMMAND is set");
    let error = std::process::Command::new(command)
        .args(std::env::args_os().skip(1))
        .exec();
    panic!("failed to start the current command: {error}");
}
