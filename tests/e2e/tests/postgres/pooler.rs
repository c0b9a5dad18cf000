//! PgBouncer in transaction mode: each transaction may get another connection to the server.

use treewarden_persistence::Expected;
use treewarden_persistence::storage::Postgres;
use treewarden_test_support::pooler::Pooler;

use super::{append, open, payloads, sql_at};
use treewarden_test_support::postgres::Server;

#[test]
fn a_pooler_may_give_each_transaction_another_connection() {
    let Some(server) = Server::shared() else {
        return;
    };
    let Some(pooler) = Pooler::start(server, "app") else {
        return;
    };
    let port = pooler.port;

    // More stores than connections to the server.
    let with_rows = super::rows::Process::new(server.url_at(port), "pooled_rows");
    let storage = |at| {
        if at >= 4 {
            return with_rows.storage(true).store(format!("ranges/{at}"));
        }
        Postgres::at(server.url_at(port))
            .schema(&format!("pooled_{at}"))
            .file_length(64 << 10)
    };
    std::thread::scope(|scope| {
        for at in 0..6 {
            scope.spawn(move || {
                let store = open(storage(at));
                for last in 0..40 {
                    append(&store.journal("a"), Expected::At(last), &[at; 2000])
                        .expect("an append");
                }
                assert_eq!(payloads(&store.journal("a")), vec![[at; 2000]; 40]);
                store.close_blocking().expect("it closes");
                assert_eq!(payloads(&open(storage(at)).journal("a")).len(), 40);
            });
        }
    });
    // The sessions are shared with other clients, so they must stay as they were.
    let session = "SELECT current_setting('lock_timeout'), count(*) FROM pg_prepared_statements";
    assert_eq!(sql_at(server, &server.url_at(port), session), "0|0");
}
