//! `remote`: messages between two processes on loopback. It compares Treewarden's plain and TLS
//! links with Erlang distribution, gRPC (tonic), ractor_cluster and plain TCP.
//!
//! `cargo benchmark remote -- [--rounds N] [--quick] [--only
//! WORKLOAD] [--bytes N] [--system SYSTEM] [--json FILE]`
//!
//! The workloads are:
//!
//! - `tell`: messages *handled* per second. The client sends without waiting for replies, and the
//!   time runs until the server has counted all messages.
//! - `ask-1`: the latency of sequential round trips.
//! - `ask-64`: the latency of round trips from 64 concurrent clients.
//! - `ask-beside-large`: the latency while 64 MiB messages go in the same direction, on a separate
//!   lane if the system has one. It alternates with `ask-beside-large-alone`, which has no other
//!   traffic.
//! - `slow-actor` (Treewarden only): the latency while 64 senders use the same link to flood an
//!   actor that handles 100 messages per second. It alternates with `slow-actor-alone`, which has
//!   no such senders. It also reports the memory growth of both processes.
//!
//! Each system is used as its documentation recommends for speed. Erlang uses its default
//! distribution. tonic uses a stream for tells, unary calls for asks, and a separate connection for
//! large messages. ractor_cluster uses `cast` and `call` on an actor in a group. tonic and
//! ractor_cluster are in a separate package, `benches/remote-peers`, which is built when the
//! benchmark starts. If `erl` or cargo is missing, the affected systems are reported and skipped.
//!
//! `client` is Treewarden with a generated client, and `treewarden` has handwritten postcard messages.
//!
//! The systems are measured in turn in each workload, so that changes in machine speed affect all
//! of them. `tcp` is the baseline: the same frames, socket type and batching, but no actor. `least`
//! adds only an actor, and runs only the `tell` workload. `least-window` also respects the flow
//! control window of links.

mod cli;
mod measure;
mod report;
mod systems;

use std::process::ExitCode;

use cli::{PROGRAM, Request};
use treewarden_workloads::remote::{load, server};

fn main() -> ExitCode {
    match PROGRAM.parse(cli::parse) {
        Request::Serve(system) => PROGRAM.finish(systems::serve(system)),
        Request::Measure(plan) => {
            PROGRAM.finish(measure::run(&plan).and_then(|rows| report::write(&rows, &plan)))
        }
    }
}
