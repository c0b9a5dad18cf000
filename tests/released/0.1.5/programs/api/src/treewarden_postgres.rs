//! What `treewarden_postgres` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
async fn f7<'this>(_0: &'this treewarden_postgres::Address, _1: std::option::Option<std::sync::Arc<(dyn std::ops::Fn(& str) + std::marker::Send + std::marker::Sync)>>) -> std::result::Result<tokio_postgres::Client, treewarden_postgres::ConnectError> { <treewarden_postgres::Address>::connect_with(_0, _1).await }
async fn f9<'this>(_0: &'this treewarden_postgres::Address) -> std::time::Duration { <treewarden_postgres::Address>::search_time(_0).await }
async fn f10<'this>(_0: &'this treewarden_postgres::Address, _1: std::time::Duration) -> bool { <treewarden_postgres::Address>::drops_packets(_0, _1).await }
