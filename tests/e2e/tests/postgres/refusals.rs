//! Rejected servers and addresses. Each error has the place, the cause and a remedy, but no
//! password.

use treewarden_persistence::storage::{Postgres, StorageErrorKind};
use treewarden_persistence::{DamageKind, Expected, OpenError, StoreOptions};
use treewarden_test_support::{free_port, this_test};

use super::open;
use super::server::{PASSWORD, Server};

/// Closes the store again. A store that outlives its server would keep retrying in the background.
fn accepted(storage: Postgres) {
    open(storage).close_blocking().expect("it closes");
}

/// Asserts that opening fails without being retried, and that the message has all `hints`.
fn refused(storage: Postgres, hints: &[&str]) {
    assert!(!format!("{storage:?}").contains(PASSWORD), "{storage:?}");
    // With this timeout, retries would never end.
    let storage = storage.retry_timeout(std::time::Duration::MAX);
    let (sender, opened) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        sender
            .send(StoreOptions::new().open_blocking(storage).err())
            .is_ok()
    });
    let opened = opened.recv_timeout(treewarden_test_support::DEADLINE);
    let error = opened.expect("opening is not retried").expect(hints[0]);
    let text = error.to_string();
    for hint in hints {
        assert!(text.contains(hint), "{hint}: {text}");
    }
    assert!(!format!("{text} {error:?}").contains(PASSWORD), "{error:?}");
    assert!(matches!(&error, OpenError::Storage(error) if error.kind == StorageErrorKind::Failed));
}

#[test]
fn a_wrong_address_is_refused_with_its_place_and_a_remedy() {
    let Some(server) = Server::shared() else {
        return;
    };
    let good = server.url_at(server.port);
    let place = format!("127.0.0.1:{}", server.port);
    open(Postgres::at(&good).schema("addressed"));
    refused(Postgres::at("host=db"), &["postgres://"]);
    refused(
        Postgres::at(good.replace("/postgres?", "/shop?")),
        &[&place, "shop", "create the database"],
    );
    refused(
        Postgres::at(good.replace(PASSWORD, "wrong")),
        &[&place, "check the user and the password"],
    );
    let closed = free_port();
    refused(
        Postgres::at(server.url_at(closed)),
        &[&format!("127.0.0.1:{closed}"), "refused"],
    );
    refused(
        Postgres::at(&good).schema("no\"schema"),
        &["no\\\"schema", "characters"],
    );
    for name in ["a\0b", &"x".repeat(256)] {
        refused(Postgres::at(&good).store(name), &["invalid store name"]);
    }
}

#[test]
fn role_without_privileges_gets_a_remedy() {
    let Some(server) = Server::shared() else {
        return;
    };
    server.sql("CREATE ROLE guest LOGIN");
    let url = server.url().replace("app@", "guest@");
    refused(
        Postgres::at(&url).schema("guest"),
        &["permission denied", "CREATE SCHEMA name AUTHORIZATION role"],
    );
    server.sql("CREATE SCHEMA guest AUTHORIZATION guest");
    open(Postgres::at(&url).schema("guest"));
}

#[test]
fn read_only_server_is_refused() {
    let Some(server) = Server::shared() else {
        return;
    };
    server
        .sql("CREATE ROLE reader LOGIN; ALTER ROLE reader SET default_transaction_read_only = on");
    let url = server.url().replace("app@", "reader@");
    refused(Postgres::at(url), &["standby", "primary"]);
}

#[test]
fn server_with_fsync_off_is_refused() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("ALTER SYSTEM SET fsync = off");
    server.stop();
    server.resume();
    refused(
        super::in_schema(&server, "lost"),
        &["fsync = off", "power cut", "allow_fsync_off=true"],
    );
    let url = format!("{}&allow_fsync_off=true", server.url());
    open(Postgres::at(url)).close_blocking().expect("it closes");
}

#[test]
fn tables_of_a_later_version_are_refused_and_not_changed() {
    let Some(server) = Server::shared() else {
        return;
    };
    open(super::in_schema(server, "later"))
        .close_blocking()
        .expect("it closes");
    server.sql("CREATE OR REPLACE VIEW later.store AS SELECT 3 AS format");
    let epoch = server.sql("SELECT epoch FROM later.log");
    refused(
        super::in_schema(server, "later"),
        &["later", "reads format 3"],
    );
    assert_eq!(server.sql("SELECT epoch FROM later.log"), epoch);
}

#[test]
fn schema_with_foreign_tables_is_refused() {
    let Some(server) = Server::shared() else {
        return;
    };
    server.sql("CREATE SCHEMA shop; CREATE TABLE shop.file (path text)");
    refused(
        super::in_schema(server, "shop"),
        &["already exists", "Postgres::schema"],
    );
    server.sql("CREATE SCHEMA chain; CREATE TABLE chain.store (city text)");
    refused(
        super::in_schema(server, "chain"),
        &["does not exist", "Postgres::schema"],
    );
}

#[test]
fn the_certificate_of_a_server_is_checked() {
    // A child process takes the password and the root certificate from its environment.
    const CHILD_URL: &str = "TREEWARDEN_TLS_STORE";
    if let Ok(url) = std::env::var(CHILD_URL) {
        open(Postgres::at(url).schema("environment"));
        return;
    }
    let Some(server) = Server::start() else {
        return;
    };
    let own = rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("a certificate");
    server.write("server.crt", &own.cert.pem());
    server.write("server.key", &own.signing_key.serialize_pem());
    server.sql("ALTER SYSTEM SET ssl = on");
    server.stop();
    server.resume();

    let url = format!(
        "postgres://app:{PASSWORD}@localhost:{}/postgres?sslmode=verify-full",
        server.port
    );
    refused(Postgres::at(&url), &["localhost", "sslrootcert"]);
    let trusted = format!(
        "{url}&sslrootcert={}",
        server.directory().join("data/server.crt").display()
    );
    accepted(Postgres::at(&trusted));
    let other_name = trusted.replace("@localhost", "@127.0.0.1");
    refused(Postgres::at(other_name), &["127.0.0.1", "certificate"]);
    let required = url.replace("verify-full", "require");
    refused(
        Postgres::at(&required),
        &["sslrootcert", "uselibpqcompat=true"],
    );
    accepted(Postgres::at(format!("{required}&uselibpqcompat=true")));

    let mut child = this_test();
    child.env(CHILD_URL, url.replace(&format!(":{PASSWORD}"), ""));
    child.env("PGSSLROOTCERT", server.directory().join("data/server.crt"));
    let output = child
        .env("PGPASSWORD", PASSWORD)
        .output()
        .expect("it starts");
    assert!(output.status.success(), "{output:?}");
    assert_eq!(server.sql("SELECT count(*) FROM environment.store"), "1");
}

#[test]
fn tables_that_lost_their_newest_file_or_all_files_are_refused() {
    let Some(server) = Server::shared() else {
        return;
    };
    for _ in 0..2 {
        let store = open(super::in_schema(server, "emptied"));
        super::append(&store.journal("a"), Expected::Any, b"one").expect("an append");
        store.close_blocking().expect("it closes");
    }
    let assert_refused = |kind| {
        let opened = StoreOptions::new().open_blocking(super::in_schema(server, "emptied"));
        let Err(OpenError::Damaged(damage)) = opened else {
            panic!("{opened:?}");
        };
        assert_eq!(
            (damage.file.as_str(), damage.kind),
            ("log-0000000002", kind)
        );
    };
    // As after a pg_restore that was interrupted.
    server.sql(
        "DELETE FROM emptied.chunk
         WHERE file = (SELECT id FROM emptied.file WHERE name = 'log-0000000002')",
    );
    assert_refused(DamageKind::Truncated);
    server.sql("TRUNCATE emptied.file");
    assert_refused(DamageKind::Missing);
}
