//! Tables of format 1 keep their format until they are migrated.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use treewarden_persistence::storage::{Epoch, FileName, Postgres, Storage, StorageErrorKind};
use treewarden_persistence::{Expected, StoreOptions, conformance};
use treewarden_test_support::until_blocking;

use super::proxy::{Cut, Proxy};
use super::server::Server;
use super::{Session, append, open, payloads, sql_at};

/// Returns the SQL for an empty store, as release 0.1.1 has created it.
pub(crate) fn tables_of_format_1(schema: &str) -> String {
    format!(
        "CREATE SCHEMA {schema};
        CREATE TABLE {schema}.store (
            one boolean PRIMARY KEY DEFAULT true CHECK (one), format int NOT NULL,
            epoch bigint NOT NULL, stamp bigint NOT NULL, home text NOT NULL DEFAULT '');
        CREATE TABLE {schema}.file (
            name text PRIMARY KEY, number bigint NOT NULL GENERATED ALWAYS AS IDENTITY);
        CREATE TABLE {schema}.bytes (at bigint PRIMARY KEY, bytes bytea NOT NULL);
        ALTER TABLE {schema}.bytes ALTER bytes SET STORAGE PLAIN;
        INSERT INTO {schema}.store (format, epoch, stamp) VALUES (1, 0, 0)"
    )
}

/// A database that belongs to a role of the same name, and has a store of format 1.
struct Database {
    server: &'static Server,
    url: String,
}

impl Database {
    fn new(name: &str) -> Option<Self> {
        let server = Server::shared()?;
        server.sql(&format!("CREATE ROLE {name} LOGIN"));
        server.sql(&format!("CREATE DATABASE {name} OWNER {name}"));
        let url = server
            .url()
            .replace("app@/postgres", &format!("{name}@/{name}"));
        let database = Self { server, url };
        database.sql(&tables_of_format_1("old"));
        Some(database)
    }

    fn sql(&self, statements: &str) -> String {
        sql_at(self.server, &self.url, statements)
    }

    fn storage(&self, schema: &str) -> Postgres {
        Postgres::at(&self.url).schema(schema).file_length(64 << 10)
    }
}

#[test]
fn an_unmigrated_schema_keeps_format_1_and_conforms() {
    let Some(database) = Database::new("unmigrated") else {
        return;
    };
    let database = &database;
    conformance::run(|case| {
        let schema = format!("case_{case}");
        database.sql(&tables_of_format_1(&schema));
        move || database.storage(&schema)
    });
    assert_eq!(database.sql("SELECT format FROM case_1.store"), "1");

    let named = StoreOptions::new().open_blocking(database.storage("old").store("a"));
    let error = named.expect_err("it has no room for names").to_string();
    assert!(error.contains("treewarden store migrate"), "{error}");
}

#[test]
fn new_schemas_get_format_2_beside_one_of_format_1() {
    let Some(database) = Database::new("extended") else {
        return;
    };
    open(database.storage("unnamed"));
    open(database.storage("named").store("a"));
    for (schema, format) in [("old", "1"), ("unnamed", "2"), ("named", "2")] {
        let select = format!("SELECT format FROM {schema}.store");
        assert_eq!(database.sql(&select), format, "{schema}");
    }
}

#[test]
fn format_1_survives_broken_connections_and_stuck_writers() {
    let Some(database) = Database::new("interrupted") else {
        return;
    };
    let proxy = Proxy::to(database.server.port);
    let url = database.server.trusted_url_at(proxy.port);
    let store = open(Postgres::at(url.replace("/postgres?", "/interrupted?")).schema("old"));
    for (last, cut) in (0..).zip([Cut::Before, Cut::After, Cut::After]) {
        proxy.cut(cut);
        append(&store.journal("a"), Expected::At(last), b"x").expect("an append");
    }
    assert_eq!(proxy.broken.load(Relaxed), 3);
    let lock = "SELECT FROM old.store FOR UPDATE";
    let _stuck = Session::holding(database.server, &database.url, lock);
    let successor = open(Postgres::at(database.url.replace("interrupted@", "app@")).schema("old"));
    assert_eq!(payloads(&successor.journal("a")), [b"x"; 3]);
}

#[test]
fn a_removed_file_of_format_1_is_dropped_once_no_dump_locks_it() {
    let Some(database) = Database::new("dumped") else {
        return;
    };
    let file = |name| FileName::new(name).expect("a valid name");
    let tables = || database.sql("SELECT count(*) FROM pg_tables WHERE tablename ~ '^bytes_'");
    let mut storage = database.storage("old");
    storage.claim(Epoch(0)).expect("a claim");
    for name in ["a", "b"] {
        storage.create(&file(name)).expect("a new file");
    }
    storage.remove(&file("a")).expect("a removal");
    assert_eq!(tables(), "1");

    let lock = "LOCK old.bytes_2 IN ACCESS SHARE MODE";
    let dump = Session::holding(database.server, &database.url, lock);
    storage.remove(&file("b")).expect("a removal");
    assert_eq!(tables(), "1", "the removal did not wait for the lock");
    let gone = storage.reader().read(&file("b"), 0, &mut [0]);
    assert_eq!(gone.expect_err("removed").kind, StorageErrorKind::NotFound);
    drop(dump);
    storage.claim(Epoch(0)).expect("a claim");
    assert_eq!(tables(), "0");
}

#[test]
fn a_migration_keeps_every_acknowledged_append_and_stops_the_writer() {
    let Some(database) = Database::new("migrated") else {
        return;
    };
    let store = open(database.storage("old"));
    let payload = |number: u64| number.to_le_bytes().repeat(600);
    // The administrator is not the service's role, which must keep its access.
    let admin = Postgres::at(database.url.replace("migrated@", "app@")).schema("old");
    assert_eq!(
        admin.unmigrated_schemas_blocking().expect("a list"),
        ["old"]
    );
    let acknowledged = AtomicU64::new(0);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let journal = store.journal("a");
            let write = |last| append(&journal, Expected::At(last), &payload(last + 1));
            while let Ok(appended) = write(acknowledged.load(Relaxed)) {
                acknowledged.store(appended.sequence, Relaxed);
            }
        });
        until_blocking("several files", || acknowledged.load(Relaxed) > 40);
        assert!(admin.migrate_blocking().expect("a migration"));
    });
    assert!(!admin.migrate_blocking().expect("nothing to do"));
    assert_eq!(
        admin.unmigrated_schemas_blocking().expect("a list"),
        [""; 0]
    );
    // This is the query with which every release decides whether it can open the store.
    assert_eq!(database.sql("SELECT format FROM old.store"), "2");
    let tables = "SELECT count(*) FROM pg_tables WHERE schemaname = 'old'";
    assert_eq!(database.sql(tables), "3");

    let mut storage = database.storage("old");
    assert!(storage.recorded_end().expect("it reads").is_some());
    assert!(storage.claim(Epoch(0)).expect("a claim") > Epoch(1));
    assert!(!storage.is_copy());
    let expected: Vec<_> = (1..=acknowledged.load(Relaxed)).map(payload).collect();
    assert!(payloads(&open(storage).journal("a")) == expected);
    open(database.storage("old").store("another"));
    assert_eq!(
        admin.store_names_blocking().expect("names"),
        ["", "another"]
    );
}

#[test]
fn a_migration_that_finds_a_table_missing_changes_nothing() {
    let Some(database) = Database::new("incomplete") else {
        return;
    };
    let store = open(database.storage("old"));
    store.close_blocking().expect("it closes");
    database.sql("ALTER TABLE old.bytes_1 RENAME TO lost");
    let failed = database.storage("old").migrate_blocking();
    assert!(
        failed
            .expect_err("it fails")
            .to_string()
            .contains("bytes_1")
    );
    database.sql("ALTER TABLE old.lost RENAME TO bytes_1");
    open(database.storage("old"));
    assert_eq!(database.sql("SELECT format FROM old.store"), "1");
}
