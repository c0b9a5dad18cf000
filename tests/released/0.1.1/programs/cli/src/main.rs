//! Becomes the command of today, which TREEWARDEN_COMMAND names: tests can only start a program of their own package.

use std::os::unix::process::CommandExt;

fn main() {
    let command = std::env::var_os("TREEWARDEN_COMMAND").expect("TREEWARDEN_COMMAND is set");
    let why = std::process::Command::new(command)
        .args(std::env::args_os().skip(1))
        .exec();
    panic!("the command of today cannot be started: {why}");
}
