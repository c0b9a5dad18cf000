//! What `treewarden_persistence` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
async fn f57<'this>(_0: &'this treewarden_persistence::Journal, _1: u64) -> std::result::Result<std::option::Option<std::time::SystemTime>, treewarden_persistence::ReadError> { <treewarden_persistence::Journal>::written_at(_0, _1).await }
fn f619(_0: & str, _1: std::option::Option<& str>) -> std::result::Result<std::string::String, treewarden_persistence::storage::StorageError> { <treewarden_persistence::storage::Postgres>::replicas_sql(_0, _1) }
