//! `consensus`: leases and writes in a Raft store with three voters, compared with a three-member
//! etcd cluster.
//!
//! `cargo run --release -p treewarden-benches --bin consensus -- [--quick] [--rounds N] [--only
//! WORKLOAD] [--system NAME] [--json FILE]`
//!
//! The workloads are:
//!
//! - `put-N`: each of N clients writes its own 64-byte entry, and waits for each response.
//! - `lease-N`: N clients acquire and release a lease. Only the acquisition is timed.
//! - `renew-64`: 64 clients renew a lease that they hold.
//! - `failover`: the time from killing the leader with SIGKILL until a retrying client can write.
//! - `idle`: the CPU time of a voter that receives no requests.
//!
//! Each voter and etcd member is a separate process, with its files in `TMPDIR`. Treewarden's
//! clients are tasks on a fourth node, and use TLS links. etcd's clients are tasks that share 8
//! gRPC connections to the leader, without TLS. Both systems keep running and are measured in turn.
//! The results are medians over the rounds. Both use an election timeout of 1 to 2 s.
//!
//! etcd is skipped unless it is in the `PATH` (Debian package: `etcd-server`).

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
