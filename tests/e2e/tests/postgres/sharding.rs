//! Sharded entities whose stores are in PostgreSQL.

#[path = "../../../../cluster/sharding/tests/ledger.rs"]
mod ledger;

use treewarden_persistence::storage::Postgres;

use self::ledger::{writes_across_a_move, writes_with_all_sizes_of_tokens};
use super::server::Server;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stores_in_postgresql_move_between_nodes() {
    let Some(server) = Server::shared() else {
        return;
    };
    writes_across_a_move(move |range| {
        Postgres::at(server.url())
            .schema(&format!("ledgers_{range}"))
            .file_length(64 << 10)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn postgresql_takes_fencing_tokens_of_all_sizes() {
    let Some(server) = Server::shared() else {
        return;
    };
    writes_with_all_sizes_of_tokens(move |range| {
        Postgres::at(server.url())
            .schema(&format!("tokens_{range}"))
            .file_length(64 << 10)
    })
    .await;
}
