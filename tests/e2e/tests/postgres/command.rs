//! `treewarden store` with a store in a real PostgreSQL server.

use std::process::Command;

use treewarden_persistence::storage::Postgres;
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_test_support::postgres::{PASSWORD, Server};
use treewarden_test_support::{TempDir, built, temp_dir};

fn path_in(directory: &TempDir, name: &str) -> String {
    directory.path().join(name).display().to_string()
}

/// Runs the command, and returns its exit code with all that it has printed.
fn store(args: &[&str]) -> (i32, String) {
    let ran = Command::new(built("treewarden"))
        .arg("store")
        .args(args)
        .env("PGPASSWORD", PASSWORD)
        .output()
        .expect("it runs");
    let said = [ran.stdout, ran.stderr].concat();
    let said = String::from_utf8(said).expect("text");
    assert!(!said.contains(PASSWORD), "{said}");
    (ran.status.code().expect("it ends"), said)
}

fn open(server: &Server, schema: &str) -> Store {
    let storage = Postgres::at(server.url())
        .schema(schema)
        .file_length(64 << 10);
    StoreOptions::new()
        .open_blocking(storage)
        .expect("it opens")
}

#[test]
fn a_store_in_postgresql_is_looked_at_backed_up_drilled_and_restored() {
    let Some(server) = Server::shared() else {
        return;
    };
    let directory = temp_dir();
    let join = |name: &str| path_in(&directory, name);
    let backup = join("backup");
    let scratch = join("scratch");
    let files = join("files");
    // With a password, which the command takes from its environment.
    let url = server
        .url_at(server.port)
        .replace(&format!(":{PASSWORD}"), "");
    let place = [url.as_str(), "--schema", "orders"];
    let run = |args: &[&str]| {
        let (code, said) = store(args);
        assert_eq!(code, 0, "{args:?}: {said}");
        said
    };

    let live = open(server, "orders");
    let event = [NewEvent::new("added", 1, b"apples")];
    for _ in 0..20 {
        let appending = live.journal("cart-7").append(Expected::Any, &event);
        appending.wait().expect("an append");
    }
    let info = run(&[&["info"][..], &place].concat());
    assert!(info.contains("journals    1\n"), "{info}");
    run(&[&["check"][..], &place].concat());
    let dump = run(&[&["dump"][..], &place].concat());
    assert_eq!(dump.matches("apples").count(), 20, "{dump}");
    run(&[&["backup"][..], &place, &[backup.as_str()]].concat());
    let drill = ["drill", &backup, "--scratch", &scratch, "--live"];
    let drill = run(&[&drill[..], &place].concat());
    assert!(drill.contains("has all that the store has"), "{drill}");

    run(&["restore", &backup, &url, "--schema", "restored"]);
    assert_eq!(
        open(server, "restored").journal("cart-7").last_sequence(),
        20
    );
    let (code, said) = store(&["restore", &backup, &url, "--schema", "restored"]);
    assert_eq!(code, 2, "{said}");
    assert!(said.contains("nothing is ever overwritten"), "{said}");
    run(&["restore", &backup, &files]);
    assert!(run(&["dump", &files]).contains("apples"));
}

#[test]
fn named_stores_in_a_printed_schema_are_listed_and_addressed() {
    let Some(server) = Server::shared() else {
        return;
    };
    let run = |args: &[&str]| {
        let (code, said) = store(&[args, &["--schema", "printed"]].concat());
        assert_eq!(code, 0, "{args:?}: {said}");
        said
    };
    server.sql("CREATE ROLE service LOGIN");
    server.sql(&run(&["schema", "--role", "service"]));
    let upgrade = run(&["schema", "--upgrade"]);
    assert!(upgrade.contains("TABLE store_entry") && !upgrade.contains("TABLE chunk"));
    let url = server.url().replace("app@", "service@");
    let storage = Postgres::at(&url).schema("printed").store("ranges/17");
    let live = StoreOptions::new()
        .open_blocking(storage)
        .expect("it opens");
    let event = [NewEvent::new("added", 1, b"apples")];
    let appending = live.journal("cart").append(Expected::Any, &event);
    appending.wait().expect("an append");

    let directory = temp_dir();
    let backup = path_in(&directory, "backup");
    run(&["backup", &url, "--name", "ranges/17", &backup]);
    run(&["restore", &backup, &url, "--name", "copy"]);
    assert!(run(&["dump", &url, "--name", "copy"]).contains("apples"));
    assert_eq!(run(&["list", &url]), "copy\nranges/17\n");
    assert!(run(&["migrate", &url]).contains("already has format 2"));
    for args in [
        &["info", &url, "--schema", "printed", "--name", "other"][..],
        &["list", &url, "--schema", "nowhere"],
        &["migrate", &url, "--schema", "nowhere"],
    ] {
        let (code, said) = store(args);
        assert!(code == 2 && said.contains("no store"), "{args:?}: {said}");
    }
}

#[test]
fn a_place_in_postgresql_without_a_store_is_named() {
    let Some(server) = Server::shared() else {
        return;
    };
    let url = server.url();
    let url_at = server.url_at(server.port);
    let other_user = url_at.replace(PASSWORD, "wr0ng");
    let other_database = url_at.replace("/postgres?", "/nowhere?");
    for (args, hint) in [
        (["info", &url, "--schema", "nowhere"], "no store"),
        (["info", &url, "--schema", "no\"name"], "characters"),
        (
            ["info", &other_user, "--schema", "orders"],
            "check the user",
        ),
        (
            ["info", &other_database, "--schema", "orders"],
            "create the database",
        ),
        (["info", "data", "--schema", "orders"], "--schema"),
        (["info", "postgres:///shop", "--schema", "orders"], "?host="),
    ] {
        let (code, said) = store(&args);
        assert_eq!(code, 2, "{said}");
        assert!(said.contains(hint), "{args:?}: {said}");
    }
}

#[test]
fn no_mistake_in_the_arguments_shows_a_password() {
    let url = format!("postgres://app:{PASSWORD}@127.0.0.1/shop");
    let url = url.as_str();
    let wrong = url.replace("postgres:", "psql:");
    for (args, hint) in [
        (&[url][..], "unrecognized subcommand"),
        (&["info", &wrong], "postgres://"),
        (&["info", "data", url], "unexpected argument"),
        (&["info", url, "--schema", url], "--schema is an address"),
        (&["dump", "data", "--from", url], "invalid value"),
        (&["restore", "data", "new", "--to", url], "invalid value"),
        (&["backup", "data", url], "always a directory"),
        (&["drill", "data", "--scratch", url], "always a directory"),
        (&["info", url, "--name", url], "--name is an address"),
        (&["list", "data"], "needs a PostgreSQL URL"),
        (&["migrate", url, "--all", "--schema", "a"], "either"),
        (&["drill", "data", "--schema", "orders"], "--live"),
    ] {
        let (code, said) = store(args);
        assert_eq!(code, 2, "{said}");
        assert!(said.contains(hint), "{hint}: {said}");
    }
}

#[test]
fn take_over_names_the_previous_owner_and_refuses_the_wrong_deployment() {
    let Some(server) = Server::shared() else {
        return;
    };
    open(server, "my_shop").close_blocking().expect("it closes");
    let url = server.url();
    for (args, succeeds, expected) in [
        (&["my-shop"][..], true, "previous owner: none"),
        (&["my-shop", "--cluster", "a"], false, "omit --cluster"),
        (&["bank"], false, "no store"),
        (
            &["bank", "--schema", "my_shop"],
            true,
            "owner: app \"my-shop\"",
        ),
    ] {
        let (code, said) = store(&[&["take-over", &url, "--app"], args].concat());
        assert!(
            (code == 0) == succeeds && said.contains(expected),
            "{args:?}: {said}"
        );
    }

    // This is the form in which messages name a store.
    let printed = format!("{url}, schema my_shop");
    let (code, said) = store(&["take-over", &printed, "--app", "shop"]);
    assert!(code == 0 && said.contains("app \"bank\""), "{said}");
}

#[test]
fn take_over_of_a_target_names_the_tables_that_it_may_not_change() {
    let Some(server) = Server::start() else {
        return;
    };
    for schema in ["own", "foreign_schema"] {
        server.sql(&format!(
            "CREATE SCHEMA {schema}; GRANT USAGE ON SCHEMA {schema} TO trusted;
            CREATE TABLE {schema}.treewarden_read_models AS
            SELECT 'shop' AS app, '$owner/orders' AS name, 'service 1' AS cursor"
        ));
    }
    server
        .sql("ALTER ROLE trusted NOSUPERUSER; GRANT ALL ON own.treewarden_read_models TO trusted");

    let url = server.trusted_url_at(server.port);
    let take_over = |place: &str| store(&["take-over", place, "--app", "shop", "--target"]);
    let (code, said) = take_over(&url);
    assert!(code == 0 && said.contains("freed: own.orders"), "{said}");
    assert!(
        said.contains("foreign_schema.treewarden_read_models"),
        "{said}"
    );

    let (code, said) = take_over(&format!("{url}, schema own"));
    assert!(code == 0 && !said.contains("foreign_schema"), "{said}");
}
