//! A node of a durable sharded cluster, for the black-box test in `treewarden_tests::blackbox`.
//!
//! `.ci/released-clusters` also builds this program against each release that has volumes. It must
//! therefore use only the public API of 8f7e94e, and it includes the files that it shares with the
//! driver by path. The data in `tests/released/*/data/cluster.tar.gz` was written by it, so its
//! stored formats must not change.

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
