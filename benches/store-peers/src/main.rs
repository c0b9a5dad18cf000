//! Runs the `durable` benchmark's workloads on redb, fjall, SQLite and PostgreSQL. That benchmark
//! builds and runs this program.
//!
//! `store-peers --job SYSTEM TASK COUNT BYTES MILLIS DIRECTORY` prints one line per result. For
//! PostgreSQL, DIRECTORY contains the server's socket.

mod fjall;
mod postgres;
mod redb;
mod sqlite;

use load::{Job, Outcome};
use treewarden_workloads::durable::{group, load};

fn main() -> Outcome {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [flag, system, job @ ..] = &args[..] else {
        return Err("store-peers --job SYSTEM JOB...; the benchmark `durable` calls this".into());
    };
    let job = Job::from_args(job)?;
    let figures = match (&**flag, &**system) {
        ("--job", "redb") => group::measure::<redb::Store>(&job)?,
        ("--job", "fjall") => group::measure::<fjall::Store>(&job)?,
        ("--job", "sqlite") => group::measure::<sqlite::Store>(&job)?,
        ("--job", "postgres") => group::measure::<postgres::Store>(&job)?,
        _ => return Err(format!("there is no {flag} {system}").into()),
    };
    load::print(&figures);
    Ok(())
}
