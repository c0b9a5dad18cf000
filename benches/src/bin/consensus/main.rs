//! What a majority has agreed on: leases and entries of three voters, beside etcd with three members.
//!
//! `cargo run --release -p treewarden-benches --bin consensus -- [--quick] [--rounds N] [--only WORKLOAD] [--system NAME] [--json FILE]`
//!
//! | workload | what |
//! |---|---|
//! | `put-N` | N clients write entries of 64 bytes, each its own, and wait for each answer |
//! | `lease-N` | N clients take a lease and give it back; what is timed is the taking |
//! | `renew-64` | 64 clients ask for a lease that they have |
//! | `failover` | SIGKILL for the leader, until the next write of a client that keeps trying |
//! | `idle` | processor time of a voter that nobody asks anything |
//!
//! All voters and members are processes of their own with their files in the directory for temporary files (`TMPDIR`). Treewarden's clients are tasks of one more node of
//! the cluster, over links with TLS; etcd's are tasks with 8 connections to the leader, by gRPC without TLS. Both systems run all the time, and take turns; the
//! figures are medians of the rounds. Both have an election timeout of 1 to 2 s.
//!
//! etcd is used if it is in the `PATH` (Debian: `etcd-server`), and left out if not.

mod cli;
mod etcd;
mod grpc;
mod load;
mod measure;
mod report;
mod treewarden;

use std::process::ExitCode;

use cli::{PROGRAM, Request};

fn main() -> ExitCode {
    match PROGRAM.parse(cli::parse) {
        Request::Node(settings) => PROGRAM.finish(treewarden_tests::voters::run(&settings)),
        Request::Measure(plan) => {
            PROGRAM.finish(measure::run(&plan).and_then(|rows| report::write(&rows, &plan)))
        }
    }
}
