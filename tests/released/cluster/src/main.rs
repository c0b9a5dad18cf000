//! A cluster whose nodes are of two versions of Treewarden. This program is built once with each of them, so it uses only what both have.
//!
//! | command | what |
//! |---|---|
//! | `upgrade THEN NOW` | plays a rolling upgrade and a way back with nodes of these two programs |
//! | `certs DIR` | writes keys and certificates for them |
//! | `node NAME DIR ADDR SEED...` | is a node |

#![allow(unreachable_pub)]

mod checks;
mod desk;
mod node;
mod upgrade;

use std::process::ExitCode;

use treewarden::prelude::Failure;

/// The nodes of the cluster.
pub const NODES: [&str; 3] = ["a", "b", "c"];

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let done = match words.as_slice() {
        ["upgrade", then, now] => upgrade::play(then, now),
        ["certs", dir] => write_certificates(dir),
        ["node", name, dir, addr, seeds @ ..] => node::run(name, dir, addr, seeds),
        _ => Err(Failure::msg("there is no such command")),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("{}: {why}", words.join(" "));
            ExitCode::FAILURE
        }
    }
}

fn write_certificates(dir: &str) -> Result<(), Failure> {
    treewarden_certs::write(&treewarden_certs::Plan {
        dir: dir.into(),
        cluster: Some("upgrade".into()),
        nodes: NODES.map(str::to_owned).into(),
        days: 1,
    })?;
    Ok(())
}
