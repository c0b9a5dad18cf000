//! Rows that a real server has lost.

use treewarden_persistence::storage::Postgres;
use treewarden_persistence::{Expected, Store, StoreOptions};

use super::row_fixture::put_all;
use super::rows::Process;
use super::server::Server;
use super::{append, open};

fn open_rows(server: &Server, schema: &'static str) -> Store {
    open(Process::new(server.url(), schema).storage(true))
}

#[tokio::test]
async fn missing_row_of_any_table_is_found_by_a_check_and_by_the_owner() {
    let Some(server) = Server::shared() else {
        return;
    };
    for (schema, rows, expected) in [
        (
            "rows_lost_entry",
            "store_entry WHERE sequence = 2",
            "store_entry or",
        ),
        (
            "rows_lost_journal",
            "store_journal WHERE name = 'key/1'",
            "store_journal",
        ),
        ("rows_lost_head", "store_head", "table store_head"),
        ("rows_lost_marker", "file", "table file"),
    ] {
        let store = open_rows(server, schema);
        let check = || {
            Postgres::at(server.url())
                .schema(schema)
                .check_rows_blocking()
        };
        put_all(&store, 3, 1).await;
        put_all(&store, 1, 1).await;
        assert!(check().unwrap().unwrap().damages.is_empty());
        assert_eq!(store.check_rows().await.unwrap(), None);
        server.sql(&format!("DELETE FROM {schema}.{rows}"));
        let found = check().unwrap().unwrap().damages;
        assert!(found[0].what.contains(expected), "{found:?}");
        assert!(!matches!(store.check_rows().await, Ok(None)), "{rows}");
    }
}

#[tokio::test]
async fn lost_entry_is_found_before_a_converted_store_has_totals() {
    let Some(server) = Server::shared() else {
        return;
    };
    let process = Process::new(server.url(), "rows_untotaled");
    let open = || {
        StoreOptions::new()
            .scrub_rate(0)
            .open(process.storage(false))
    };
    open().await.unwrap().convert_to_rows().await.unwrap();
    let store = open().await.unwrap();
    put_all(&store, 3, 1).await;
    put_all(&store, 1, 1).await;
    let check = || {
        Postgres::at(server.url())
            .schema("rows_untotaled")
            .check_rows_blocking()
    };
    assert!(check().unwrap().unwrap().damages.is_empty());
    server.sql("DELETE FROM rows_untotaled.store_entry WHERE sequence = 2");
    assert_eq!(check().unwrap().unwrap().damages.len(), 1);
    assert!(open().await.unwrap().check_rows().await.unwrap().is_some());
}

#[tokio::test]
async fn read_fails_for_an_event_on_a_zeroed_page_that_was_vacuumed() {
    let Some(server) = Server::start() else {
        return;
    };
    let store = open_rows(&server, "rows_zeroed");
    for _ in 0..100 {
        append(&store.journal("a"), Expected::Any, &[7; 500]).unwrap();
    }
    store.close().await.unwrap();
    server.sql("VACUUM rows_zeroed.store_entry");
    let file = server.sql("SELECT current_setting('data_directory') || '/' || pg_relation_filepath('rows_zeroed.store_entry')");
    // Each connection fills its own page, so the newest row need not be on the last one.
    let page = server
        .sql("SELECT (ctid::text::point)[0] FROM rows_zeroed.store_entry WHERE sequence = 100");
    server.stop();
    let mut bytes = std::fs::read(&file).unwrap();
    let page = bytes.chunks_mut(8192).nth(page.parse().unwrap());
    page.unwrap().fill(0);
    std::fs::write(&file, bytes).unwrap();
    server.resume();

    let journal = open_rows(&server, "rows_zeroed").journal("a");
    assert_eq!(journal.load().await.unwrap(), 100);
    assert!(journal.replay(100..).next().await.unwrap_err().is_damage());
}
