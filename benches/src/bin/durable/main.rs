//! Answered appends: how many events a second are durable before their writers are answered. Treewarden on files beside redb, fjall, SQLite and
//! PostgreSQL.
//!
//! `cargo run --release -p treewarden-benches --bin durable -- [--quick] [--rounds N] [--only WORKLOAD] [--system NAME]... [--dir DIR] [--json FILE]
//! [--events N]`
//!
//! | workload | what |
//! |---|---|
//! | `append` | 1, 64 and 1000 writers, each with a journal of its own, each waiting for every answer |
//! | `actor` | 64 and 1000 callers ask one persistent actor, which writes an event for each. Treewarden alone; beside what as many writers get |
//! | `recovery` | a new process opens a store with a million events in one journal, and reads and compares all of them; and the bytes that they take on disk |
//!
//! `file` is the limit: a file whose blocks are there already, written and synced (`fdatasync`) in the same groups. The other stores get what
//! Treewarden has inside: one thread that writes all that waits in one transaction. Keys are journal and sequence. Each is as durable as it can be:
//! SQLite with a WAL and `synchronous=FULL`, fjall and redb with a sync for each transaction, PostgreSQL as it comes, over its socket.
//!
//! Each measurement is a process of its own, and begins with an empty store; the systems take turns. redb, fjall, SQLite and PostgreSQL's client are a
//! package of their own (`benches/store-peers`) that is built when the benchmark starts. What is not there (PostgreSQL, or cargo) is named and left out.
//! A run that is interrupted leaves its directory behind, `durable-` and a number.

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
