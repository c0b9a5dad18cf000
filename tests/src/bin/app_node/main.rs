//! A node of an `App`, for the black-box test in `treewarden_tests::blackbox`.
//!
//! `.ci/released-clusters` also builds this program against each release that has `App`. It must
//! therefore use only the public API of 7e3d4b6. The data in `tests/released/*/data/app-*.tar.gz`
//! was written by it, so its stored formats must not change.

mod entities;
#[allow(dead_code, unreachable_pub)]
#[path = "../../nodes/input.rs"]
mod input;
#[path = "../../blackbox/node/main_loop.rs"]
mod main_loop;
#[path = "../../blackbox/node/network.rs"]
mod network;
#[allow(dead_code, unreachable_pub)]
#[path = "../../blackbox/protocol.rs"]
mod protocol;
#[allow(unreachable_pub)]
#[path = "../../nodes/said.rs"]
mod said;
mod service;

fn main() -> std::process::ExitCode {
    main_loop::run()
}
