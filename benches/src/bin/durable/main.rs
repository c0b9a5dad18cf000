//! `durable`: events per second that are acknowledged only once they are durable. Compares
//! Treewarden's file store with redb, fjall, SQLite and PostgreSQL.
//!
//! `cargo run --release -p treewarden-benches --bin durable -- [--quick] [--rounds N] [--only
//! WORKLOAD] [--system NAME]... [--dir DIR] [--json FILE] [--events N]`
//!
//! The workloads are:
//!
//! - `append`: 1, 64 and 1000 writers. Each has its own journal, and waits for every
//!   acknowledgement.
//! - `actor`: 64 and 1000 callers ask one persistent actor, which writes an event per request. It
//!   runs only on Treewarden, and is compared with the same number of writers.
//! - `recovery`: a new process opens a store with a million events in one journal, and reads and
//!   verifies all of them. It also reports their size on disk.
//!
//! `file` is the baseline: a preallocated file that is written and synced (`fdatasync`) in the same
//! batches. The other stores get the group commit that Treewarden has built in: one thread writes
//! all pending events in one transaction. The key is the journal and the sequence number. Each
//! store is fully durable. SQLite uses a WAL and `synchronous=FULL`, fjall and redb sync each
//! transaction, and PostgreSQL uses its default settings over its Unix socket.
//!
//! Each measurement runs in its own process and starts with an empty store. The systems are
//! measured in turn. redb, fjall, SQLite and the PostgreSQL client are in a separate package,
//! `benches/store-peers`, which is built when the benchmark starts. If PostgreSQL or cargo is
//! missing, the affected systems are reported and skipped. An interrupted run leaves behind its
//! directory, whose name starts with `durable-`.

mod cli;
mod measure;
mod report;
mod systems;

use std::process::ExitCode;

use cli::{PROGRAM, Request};
use treewarden_workloads::durable::{group, load};

fn main() -> ExitCode {
    match PROGRAM.parse(cli::parse) {
        Request::Job(system, job) => {
            PROGRAM.finish(systems::run(system, &job).map(|figures| load::print(&figures)))
        }
        Request::Measure(plan) => {
            PROGRAM.finish(measure::run(&plan).and_then(|rows| report::write(&rows, &plan)))
        }
    }
}
