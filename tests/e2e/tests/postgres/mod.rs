//! Stores in PostgreSQL. These tests start their own servers.

mod actors;
mod command;
mod commits;
mod connections;
mod copies;
mod damage;
pub(crate) mod format1;
mod libpq;
mod outages;
mod pooler;
mod providers;
mod proxy;
mod readers;
mod refusals;
#[allow(dead_code)]
#[path = "../../../../state/persistence/tests/rows/fixture/mod.rs"]
mod row_fixture;
mod rows;
mod sharding;
use treewarden_test_support::postgres as server;
mod service;
mod sharing;
mod storage;
mod traffic;

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Stdio};

use treewarden_persistence::storage::Storage;
use treewarden_persistence::{
    AppendError, Appended, Expected, Journal, NewEvent, Store, StoreOptions,
};

fn open(storage: impl Storage) -> Store {
    StoreOptions::new()
        .open_blocking(storage)
        .expect("it opens")
}

fn append(journal: &Journal, expected: Expected, payload: &[u8]) -> Result<Appended, AppendError> {
    journal
        .append(expected, &[NewEvent::new("written", 1, payload)])
        .wait()
}

/// Returns the payloads of a journal. Panics if a sequence number is missing.
fn payloads(journal: &Journal) -> Vec<Vec<u8>> {
    let mut replay = journal.replay(..);
    let mut payloads = Vec::new();
    while let Some(events) = replay.next_blocking().expect("it reads") {
        for event in events.iter() {
            payloads.push(event.payload.to_vec());
            assert_eq!(event.sequence, payloads.len() as u64);
        }
    }
    payloads
}

/// Runs statements with the role and in the database of `url`, and returns their output.
fn sql_at(server: &server::Server, url: &str, statements: &str) -> String {
    let mut psql = server.program("psql");
    psql.args([
        "-XqAt",
        "-v",
        "ON_ERROR_STOP=1",
        "-d",
        url,
        "-c",
        statements,
    ]);
    let output = psql.output().expect("psql runs");
    assert!(output.status.success(), "{statements}: {output:?}");
    String::from_utf8_lossy(&output.stdout)
        .trim_end()
        .to_owned()
}

/// An open transaction, which ends when it is dropped.
struct Session(Child);

impl Session {
    /// Returns once the transaction has executed `statements`.
    fn holding(server: &server::Server, url: &str, statements: &str) -> Self {
        let mut psql = server.program("psql");
        psql.args(["-XqAt", "-v", "ON_ERROR_STOP=1", "-d", url]);
        let psql = psql.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut psql = psql.expect("psql runs");
        let input = psql.stdin.as_mut().expect("it is piped");
        writeln!(input, "BEGIN; {statements}; SELECT 'held';").expect("psql reads");
        let mut output = BufReader::new(psql.stdout.as_mut().expect("it is piped")).lines();
        assert!(output.any(|line| line.expect("text") == "held"));
        Self(psql)
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        drop(self.0.stdin.take());
        let _ = self.0.wait();
    }
}

/// Returns storage in `schema`, with short files.
fn in_schema(server: &server::Server, schema: &str) -> treewarden_persistence::storage::Postgres {
    treewarden_persistence::storage::Postgres::at(server.url())
        .schema(schema)
        .file_length(64 << 10)
}
