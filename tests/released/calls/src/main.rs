//! Plain calls in a cluster whose nodes are of two versions. This program is built once with each
//! version, so it uses only what both have.
//!
//! | Command | Effect |
//! |---|---|
//! | `play RELEASED CURRENT` | Runs the scenario with nodes of these two programs |
//! | `node NAME SEED...` | Runs a node, which reads orders from its input |

mod node;
mod scenario;

use treewarden::prelude::Failure;

fn main() -> Result<(), Failure> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match words.as_slice() {
        ["play", released, current] => scenario::play(released, current),
        ["node", name, seeds @ ..] => node::run(name, seeds),
        _ => Err(Failure::msg("unknown command")),
    }
}
