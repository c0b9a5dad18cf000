//! Counts the words of text files on a cluster of real processes, while workers crash and one process is killed.
//!
//! Run `cargo run --release -p treewarden-examples --example cluster`; `-- --help` lists the options.
//!
//! The launcher starts this program again for each node. `treewarden_wordcount` explains how it works.

use std::{env, process::ExitCode};

use treewarden_wordcount::{launcher, node_process, processes::NodeCommand};

/// The argument that makes this program a node.
const NODE: &str = "node-process";

fn main() -> ExitCode {
    if env::args_os()
        .nth(1)
        .is_some_and(|argument| argument == NODE)
    {
        return node_process::main();
    }
    match env::current_exe() {
        Ok(program) => launcher::main(&NodeCommand {
            program,
            arguments: vec![NODE.into()],
        }),
        Err(error) => {
            eprintln!("cluster: cannot find this program to start it again: {error}");
            ExitCode::FAILURE
        }
    }
}
