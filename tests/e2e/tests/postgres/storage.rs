//! The guarantees of the PostgreSQL storage, and the layout of its tables.

use std::io::Write;
use std::process::Stdio;

use treewarden_persistence::storage::{Epoch, FileName, Postgres, Storage, StorageErrorKind};
use treewarden_persistence::{AppendError, Expected, conformance};
use treewarden_test_support::until_blocking;

use super::server::Server;
use super::{Session, append, open, payloads};

#[test]
fn a_schema_conforms() {
    let Some(server) = Server::shared() else {
        return;
    };
    conformance::run(|case| move || super::in_schema(server, &format!("case_{case}")));
}

#[test]
fn last_open_fences_the_previous_writer() {
    let Some(server) = Server::shared() else {
        return;
    };
    let first = open(super::in_schema(server, "last"));
    append(&first.journal("a"), Expected::At(0), b"one").expect("an append");
    let second = open(super::in_schema(server, "last"));
    let late = append(&first.journal("a"), Expected::At(1), b"too late");
    assert!(matches!(late, Err(AppendError::Fenced(_))), "{late:?}");
    append(&second.journal("a"), Expected::At(1), b"two").expect("an append");
    assert_eq!(payloads(&second.journal("a")), [&b"one"[..], b"two"]);
}

#[test]
fn concurrent_claims_of_a_new_store_get_distinct_epochs() {
    let Some(server) = Server::shared() else {
        return;
    };
    let mut epochs: Vec<Epoch> = std::thread::scope(|scope| {
        let claim = || {
            super::in_schema(server, "begun")
                .claim(Epoch(0))
                .expect("a claim")
        };
        let claims: Vec<_> = (0..6).map(|_| scope.spawn(claim)).collect();
        claims
            .into_iter()
            .map(|claim| claim.join().expect("no panic"))
            .collect()
    });
    epochs.sort();
    epochs.dedup();
    assert_eq!(epochs.len(), 6, "each has an epoch of its own");
}

#[test]
fn claim_terminates_a_stuck_transaction_of_the_previous_owner() {
    let Some(server) = Server::shared() else {
        return;
    };
    server.sql("CREATE ROLE humble LOGIN; CREATE SCHEMA stuck AUTHORIZATION humble");
    let humble = Postgres::at(server.url().replace("app@", "humble@")).schema("stuck");
    let first = open(humble);
    append(&first.journal("a"), Expected::At(0), b"one").expect("an append");
    // This simulates a process that hangs in the middle of a change.
    let _stuck = Session::holding(server, &server.url(), "SELECT FROM stuck.log FOR UPDATE");
    let mut humble = Postgres::at(server.url().replace("app@", "humble@")).schema("stuck");
    let refused = humble.claim(Epoch(0)).expect_err("it may not end it");
    assert_eq!(refused.kind, StorageErrorKind::InUse, "{refused}");
    // psql keeps its transaction open, so this succeeds only by terminating it.
    let second = open(super::in_schema(server, "stuck"));
    append(&second.journal("a"), Expected::At(1), b"two").expect("an append");
}

#[test]
fn full_server_refuses_appends_until_there_is_space() {
    let Some(server) = Server::shared() else {
        return;
    };
    let store = open(super::in_schema(server, "filled"));
    let journal = store.journal("a");
    append(&journal, Expected::At(0), b"one").expect("an append");
    let table = "filled.chunk";
    // The error that the server raises when it cannot extend a table.
    server.sql(&format!(
        "CREATE FUNCTION filled.no_room() RETURNS trigger LANGUAGE plpgsql AS
         $$ BEGIN RAISE 'could not extend file: No space left on device' USING ERRCODE = 'disk_full'; END $$;
         CREATE TRIGGER no_room BEFORE INSERT ON {table} EXECUTE FUNCTION filled.no_room()"
    ));
    for _ in 0..2 {
        let refused = append(&journal, Expected::At(1), b"no");
        assert!(matches!(refused, Err(AppendError::Full(_))), "{refused:?}");
    }
    assert_eq!(payloads(&journal), [b"one"]);
    server.sql(&format!("DROP TRIGGER no_room ON {table}"));
    append(&journal, Expected::At(1), b"two").expect("there is room");
    assert_eq!(payloads(&journal), [b"one", b"two"]);
}

#[test]
fn commits_are_synchronous_even_if_the_role_disables_that() {
    let Some(server) = Server::shared() else {
        return;
    };
    server.sql("CREATE ROLE hasty LOGIN; ALTER ROLE hasty SET synchronous_commit = off; CREATE SCHEMA hasty AUTHORIZATION hasty");
    let url = server.url().replace("app@", "hasty@");
    let storage = Postgres::at(url).schema("hasty");
    let store = open(storage);
    // A deferred trigger sees the setting with which the transaction commits.
    server.sql(
        "CREATE TABLE hasty.seen (setting text); GRANT ALL ON hasty.seen TO hasty;
         CREATE FUNCTION hasty.look() RETURNS trigger LANGUAGE plpgsql AS
         $$ BEGIN INSERT INTO hasty.seen VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$;
         CREATE CONSTRAINT TRIGGER look AFTER INSERT ON hasty.chunk INITIALLY DEFERRED
         FOR EACH ROW EXECUTE FUNCTION hasty.look()",
    );
    append(&store.journal("a"), Expected::At(0), b"one").expect("an append");
    assert_eq!(server.sql("SELECT DISTINCT setting FROM hasty.seen"), "on");
}

#[test]
fn removed_file_frees_its_space_even_during_a_dump() {
    let Some(server) = Server::shared() else {
        return;
    };
    let file = |name| FileName::new(name).expect("a good name");
    let bytes = || server.sql("SELECT coalesce(sum(length(bytes)), 0) FROM space.chunk");
    let mut storage = super::in_schema(server, "space");
    storage.claim(Epoch(0)).expect("a claim");
    for name in ["a", "b"] {
        storage.create(&file(name)).expect("a new file");
        storage
            .append(&file(name), 0, &[7; 100_000])
            .expect("an append");
    }
    assert_eq!(bytes(), "200000");
    storage.remove(&file("a")).expect("a removal");
    assert_eq!(bytes(), "100000");

    // As pg_dump does.
    let lock = "LOCK space.log, space.file, space.chunk IN ACCESS SHARE MODE";
    let _dump = Session::holding(server, &server.url(), lock);
    storage.remove(&file("b")).expect("a removal");
    assert_eq!(bytes(), "0");
    let gone = storage
        .reader()
        .read(&file("b"), 0, &mut [0])
        .expect_err("it was removed");
    assert_eq!(gone.kind, StorageErrorKind::NotFound);
}

/// Returns whether the tables were copied from elsewhere, and records their current location.
fn is_copy(mut storage: Postgres) -> bool {
    storage.claim(Epoch(0)).expect("a claim");
    let is_copy = storage.is_copy();
    storage.settle().expect("it is owned");
    is_copy
}

#[test]
fn store_detects_a_promoted_server() {
    let Some(server) = Server::start() else {
        return;
    };
    let storage = || super::in_schema(&server, "promoted");
    assert!(!is_copy(storage()));
    server.stop();
    server.resume();
    assert!(!is_copy(storage()));
    // The server starts archive recovery, finds no more WAL, and promotes itself.
    server.sql("ALTER SYSTEM SET restore_command = 'false'");
    server.stop();
    server.write("recovery.signal", "");
    server.resume();
    until_blocking("the promotion", || {
        server.sql("SELECT pg_is_in_recovery()") == "f"
    });
    assert!(is_copy(storage()));
    assert!(!is_copy(storage()));
}

#[test]
fn restored_pg_dump_opens_as_a_copy_of_the_store() {
    let Some(server) = Server::shared() else {
        return;
    };
    assert!(!is_copy(super::in_schema(server, "saved")));
    let store = open(super::in_schema(server, "saved"));
    for last in 0..50 {
        append(&store.journal("a"), Expected::At(last), &[last as u8; 3000]).expect("an append");
    }
    let dump = server
        .program("pg_dump")
        .args(["-n", "saved"])
        .output()
        .expect("it runs");
    assert!(dump.status.success());
    append(&store.journal("a"), Expected::At(50), b"not in the backup").expect("an append");

    server.sql("CREATE DATABASE restored");
    let url = server.url().replace("/postgres?", "/restored?");
    let mut psql = server.program("psql");
    let mut psql = psql
        .args(["-q", "-d", &url])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .expect("psql runs");
    psql.stdin
        .take()
        .expect("it is piped")
        .write_all(&dump.stdout)
        .expect("psql listens");
    assert!(psql.wait().expect("it ends").success());
    let restored = || Postgres::at(&url).schema("saved");
    assert!(
        is_copy(restored()),
        "its messages are not those of the original"
    );
    assert!(
        !is_copy(restored()),
        "from then on it is a store like any other"
    );
    let found = payloads(&open(restored()).journal("a"));
    assert_eq!(found.len(), 50);
    assert!((0..50).all(|at| found[at] == [at as u8; 3000]));
}
