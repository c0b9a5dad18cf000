//! What `treewarden_app` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f3<'this>(_0: &'this treewarden_app::ActivityContext) -> u32 { <treewarden_app::ActivityContext>::failures(_0) }
async fn f10<'this, T: , E: , F: >(_0: &'this treewarden_app::ActivityContext, _1: & str, _2: (impl std::ops::FnOnce(treewarden_resilience::IdempotencyKey) -> F)) -> std::result::Result<T, treewarden_app::ActivityError> where T: serde::ser::Serialize + serde::de::DeserializeOwned, E: std::convert::Into<treewarden_app::ActivityError>, F: std::future::IntoFuture<Output = std::result::Result<T, E>> { <treewarden_app::ActivityContext>::step::<T, E, F>(_0, _1, _2).await }
fn f14<'this>(_0: &'this treewarden_app::ActivityError) -> bool { <treewarden_app::ActivityError>::is_permanent(_0) }
fn f25(_0: treewarden_app::ActivityOptions, _1: std::time::Duration) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::retry_for(_0, _1) }
fn f26(_0: treewarden_app::ActivityOptions, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::alias(_0, _1) }
fn f67<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::App, _1: & treewarden_app::Entities<E>, _2: & str) -> std::result::Result<(), treewarden_app::AppError> { <treewarden_app::App>::expose_to_operators::<E>(_0, _1, _2) }
fn f88(_0: treewarden_app::AppConfig, _1: bool) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::fast_failover(_0, _1) }
fn f224<Key: , Event: >(it: treewarden_app::EntityChange<Key, Event>) -> u64 { it.version }
fn f239(_0: treewarden_app::EntityOptions, _1: bool) -> treewarden_app::EntityOptions { <treewarden_app::EntityOptions>::command_history(_0, _1) }
fn f338<'this>(_0: &'this treewarden_app::PostgresTarget, _1: & str) -> std::result::Result<treewarden_app::PostgresTarget, treewarden_app::AppError> { <treewarden_app::PostgresTarget>::schema(_0, _1) }
async fn f355<'this>(_0: &'this treewarden_app::ReadModel) -> std::result::Result<u64, treewarden_app::ReadModelError> { <treewarden_app::ReadModel>::stale_below(_0).await }
