//! Stores in PostgreSQL. These tests start their own servers.

mod actors;
mod copies;
mod outages;
mod pooler;
mod proxy;
mod readers;
mod refusals;
use treewarden_test_support::postgres as server;
mod storage;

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

/// Returns storage in `schema`, with short files.
fn in_schema(server: &server::Server, schema: &str) -> treewarden_persistence::storage::Postgres {
    treewarden_persistence::storage::Postgres::at(server.url())
        .schema(schema)
        .file_length(64 << 10)
}
