//! What `treewarden_app` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_app::ActivityContext as _;
fn f1<'this>(_0: &'this treewarden_app::ActivityContext) -> treewarden_resilience::IdempotencyKey { <treewarden_app::ActivityContext>::idempotency_key(_0) }
fn f2<'this>(_0: &'this treewarden_app::ActivityContext) -> u32 { <treewarden_app::ActivityContext>::attempt(_0) }
fn f3<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::ActivityContext, _1: (impl treewarden_app::IntoKey<E::Key>)) -> E::Client { <treewarden_app::ActivityContext>::of::<E>(_0, _1) }
fn f4<'this, T: 'static>(_0: &'this treewarden_app::ActivityContext) -> &'this T { <treewarden_app::ActivityContext>::resource::<T>(_0) }
fn f5<'this, T: serde::de::DeserializeOwned>(_0: &'this treewarden_app::ActivityContext) -> std::result::Result<std::option::Option<T>, treewarden_app::ProgressError> { <treewarden_app::ActivityContext>::progress::<T>(_0) }
fn f6<'this, T: serde::ser::Serialize + serde::de::DeserializeOwned>(_0: &'this treewarden_app::ActivityContext, _1: & T) -> futures_core::future::BoxFuture<'this, std::result::Result<(), treewarden_app::ProgressError>> { <treewarden_app::ActivityContext>::save_progress::<T>(_0, _1) }
fn f7(it: treewarden_app::ActivityContext) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_app::ActivityError as _;
fn f8(_0: (impl std::fmt::Display)) -> treewarden_app::ActivityError { <treewarden_app::ActivityError>::transient(_0) }
fn f9(_0: (impl std::fmt::Display)) -> treewarden_app::ActivityError { <treewarden_app::ActivityError>::permanent(_0) }
fn f10(_0: treewarden_app::ActivityError, _1: std::time::Duration) -> treewarden_app::ActivityError { <treewarden_app::ActivityError>::retry_after(_0, _1) }
fn f11(it: treewarden_app::ActivityError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display { it }
fn f12<E: std::convert::Into<std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>>>(it: treewarden_app::ActivityError) -> impl std::convert::From<E> { it }
use treewarden_app::ActivityFn as _;
fn f13<I: , This: treewarden_app::ActivityFn<I>>(_0: This, _1: treewarden_app::ActivityContext, _2: I) -> (impl std::future::Future<Output = std::result::Result<This::Output, treewarden_app::ActivityError>> + std::marker::Send) { <This as treewarden_app::ActivityFn<I>>::attempt(_0, _1, _2) }
use treewarden_app::ActivityOptions as _;
fn f14() -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::new() }
fn f15(_0: treewarden_app::ActivityOptions, _1: u32) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::attempts_max(_0, _1) }
fn f16(_0: treewarden_app::ActivityOptions, _1: treewarden_resilience::backoff::Backoff) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::backoff(_0, _1) }
fn f17(_0: treewarden_app::ActivityOptions, _1: std::time::Duration) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::attempt_timeout(_0, _1) }
fn f18(_0: treewarden_app::ActivityOptions, _1: std::time::Duration) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::total_timeout(_0, _1) }
fn f19(_0: treewarden_app::ActivityOptions) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::retry_forever(_0) }
fn f20(_0: treewarden_app::ActivityOptions, _1: usize) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::concurrency(_0, _1) }
fn f21(_0: treewarden_app::ActivityOptions, _1: usize) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::cluster_concurrency(_0, _1) }
fn f22(_0: treewarden_app::ActivityOptions, _1: std::sync::Arc<treewarden_resilience::breaker::Breaker>) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::breaker(_0, _1) }
fn f23(it: treewarden_app::ActivityOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_app::Admin as _;
async fn f24<'this>(_0: &'this treewarden_app::Admin, _1: & str, _2: & str) -> std::result::Result<std::option::Option<std::string::String>, treewarden_sharding::AdminError> { <treewarden_app::Admin>::cancel(_0, _1, _2).await }
async fn f25<'this>(_0: &'this treewarden_app::Admin, _1: & treewarden_app::Deliveries) -> std::result::Result<(), treewarden_sharding::AdminError> { <treewarden_app::Admin>::pause(_0, _1).await }
async fn f26<'this>(_0: &'this treewarden_app::Admin, _1: & treewarden_app::Deliveries) -> std::result::Result<bool, treewarden_sharding::AdminError> { <treewarden_app::Admin>::resume(_0, _1).await }
async fn f27<'this>(_0: &'this treewarden_app::Admin) -> std::result::Result<std::vec::Vec<treewarden_app::Deliveries>, treewarden_sharding::AdminError> { <treewarden_app::Admin>::paused(_0).await }
async fn f28<'this>(_0: &'this treewarden_app::Admin) -> std::result::Result<(), treewarden_sharding::AdminError> { <treewarden_app::Admin>::purge(_0).await }
async fn f29<'this>(_0: &'this treewarden_app::Admin) -> std::result::Result<std::vec::Vec<treewarden_app::Suspect>, treewarden_sharding::AdminError> { <treewarden_app::Admin>::suspects(_0).await }
async fn f30<'this>(_0: &'this treewarden_app::Admin, _1: & str) -> std::result::Result<bool, treewarden_sharding::AdminError> { <treewarden_app::Admin>::release(_0, _1).await }
async fn f31<'this>(_0: &'this treewarden_app::Admin) -> std::result::Result<(), treewarden_sharding::AdminError> { <treewarden_app::Admin>::upgrade_formats(_0).await }
async fn f32<'this>(_0: &'this treewarden_app::Admin) -> std::result::Result<treewarden_app::FormatStatus, treewarden_sharding::AdminError> { <treewarden_app::Admin>::formats(_0).await }
fn f33(it: treewarden_app::Admin) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_app::App as _;
fn f34<'this>(_0: &'this mut treewarden_app::App, _1: &'static str) { <treewarden_app::App>::retire_entities(_0, _1) }
fn f35<'this>(_0: &'this treewarden_app::App) -> treewarden_app::Admin { <treewarden_app::App>::admin(_0) }
async fn f36(_0: & treewarden_runtime::System, _1: treewarden_app::AppConfig) -> std::result::Result<treewarden_app::App, treewarden_app::AppError> { <treewarden_app::App>::open(_0, _1).await }
fn f37<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::App) -> std::result::Result<treewarden_app::Entities<E>, treewarden_app::AppError> { <treewarden_app::App>::entities::<E>(_0) }
fn f38<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::App, _1: treewarden_app::EntityOptions) -> std::result::Result<treewarden_app::Entities<E>, treewarden_app::AppError> { <treewarden_app::App>::entities_with::<E>(_0, _1) }
fn f39<'this, T: std::marker::Send + std::marker::Sync + 'static>(_0: &'this mut treewarden_app::App, _1: T) { <treewarden_app::App>::provide::<T>(_0, _1) }
fn f40<'this>(_0: &'this mut treewarden_app::App, _1: (impl std::convert::Into<treewarden_supervisor::Child>)) { <treewarden_app::App>::supervise(_0, _1) }
fn f41(_0: treewarden_app::App) -> treewarden_supervisor::Child { <treewarden_app::App>::child(_0) }
fn f42<'this>(_0: &'this treewarden_app::App) -> &'this treewarden_runtime::System { <treewarden_app::App>::system(_0) }
fn f43<'this>(_0: &'this treewarden_app::App) -> std::option::Option<&'this std::sync::Arc<treewarden_cluster::Node>> { <treewarden_app::App>::node(_0) }
fn f44<'this>(_0: &'this treewarden_app::App) -> std::option::Option<&'this treewarden_consensus::Consensus> { <treewarden_app::App>::consensus(_0) }
fn f45<'this>(_0: &'this treewarden_app::App) -> std::option::Option<&'this treewarden_sharding::Sharding> { <treewarden_app::App>::sharding(_0) }
fn f46<'this>(_0: &'this treewarden_app::App) -> std::option::Option<&'this treewarden_volumes::Volumes> { <treewarden_app::App>::volumes(_0) }
fn f47<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::App, _1: & str, _2: & treewarden_app::Schedule, _3: treewarden_app::Call<E, ()>) -> std::result::Result<(), treewarden_app::AppError> { <treewarden_app::App>::schedule::<E>(_0, _1, _2, _3) }
fn f48<'this, I: , F: >(_0: &'this mut treewarden_app::App, _1: & str, _2: F) -> std::result::Result<(), treewarden_app::AppError> where I: serde::ser::Serialize + serde::de::DeserializeOwned + std::marker::Send + 'static, F: treewarden_app::ActivityFn<I> { <treewarden_app::App>::activity::<I, F>(_0, _1, _2) }
fn f49<'this, I: , F: >(_0: &'this mut treewarden_app::App, _1: & str, _2: treewarden_app::ActivityOptions, _3: F) -> std::result::Result<(), treewarden_app::AppError> where I: serde::ser::Serialize + serde::de::DeserializeOwned + std::marker::Send + 'static, F: treewarden_app::ActivityFn<I> { <treewarden_app::App>::activity_with::<I, F>(_0, _1, _2, _3) }
fn f50<'this, T: treewarden::Stored + std::marker::Send + 'static>(_0: &'this mut treewarden_app::App, _1: & str, _2: (impl treewarden_app::OutboxHandler<T>)) -> std::result::Result<(), treewarden_app::AppError> { <treewarden_app::App>::outbox::<T>(_0, _1, _2) }
fn f51<'this, T: treewarden::Stored + std::marker::Send + 'static>(_0: &'this mut treewarden_app::App, _1: & str, _2: treewarden_app::SenderOptions, _3: (impl treewarden_app::OutboxHandler<T>)) -> std::result::Result<(), treewarden_app::AppError> { <treewarden_app::App>::outbox_with::<T>(_0, _1, _2, _3) }
fn f52() -> std::io::Result<()> { <treewarden_app::App>::record_aborts() }
fn f53<'this, M: treewarden_app::PostgresReadModel>(_0: &'this mut treewarden_app::App, _1: & treewarden_app::Entities<M::Entity>, _2: (impl std::convert::Into<treewarden_app::ReadModelOptions>), _3: & treewarden_app::PostgresTarget, _4: M) -> std::result::Result<treewarden_app::ReadModel, treewarden_app::AppError> { <treewarden_app::App>::postgres_read_model::<M>(_0, _1, _2, _3, _4) }
fn f54<'this, E: , Row: treewarden::Stored, K: treewarden_app::IndexKey>(_0: &'this mut treewarden_app::App, _1: & treewarden_app::View<E, Row>, _2: & str, _3: (impl std::ops::Fn(& Row) -> K + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden_app::Index<E, Row, K>, treewarden_app::AppError> { <treewarden_app::App>::index::<E, Row, K>(_0, _1, _2, _3) }
fn f55<'this, E: , Row: treewarden::Stored, I: std::iter::IntoIterator<Item: treewarden_app::IndexKey>>(_0: &'this mut treewarden_app::App, _1: & treewarden_app::View<E, Row>, _2: & str, _3: (impl std::ops::Fn(& Row) -> I + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden_app::Index<E, Row, I::Item>, treewarden_app::AppError> { <treewarden_app::App>::index_many::<E, Row, I>(_0, _1, _2, _3) }
fn f56<'this, E: , Row: >(_0: &'this mut treewarden_app::App, _1: & treewarden_app::Entities<E>, _2: (impl std::convert::Into<treewarden_app::ReadModelOptions>), _3: (impl std::ops::Fn(& mut std::option::Option<Row>, & E::Key, & E::Event) + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden_app::View<E, Row>, treewarden_app::AppError> where E: treewarden_app::DurableEntity, Row: treewarden::Stored + 'static { <treewarden_app::App>::view::<E, Row>(_0, _1, _2, _3) }
async fn f57(_0: & str, _1: (impl std::ops::AsyncFnOnce(& mut treewarden_app::App) -> std::result::Result<axum::routing::Router, treewarden_runtime::Failure>)) -> std::process::ExitCode { <treewarden_app::App>::run(_0, _1).await }
fn f58(it: treewarden_app::App) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_app::AppConfig as _;
fn f59(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::new(_0) }
fn f60(_0: (impl std::convert::Into<std::string::String>)) -> std::result::Result<treewarden_app::AppConfig, treewarden_app::AppError> { <treewarden_app::AppConfig>::from_env(_0) }
fn f61(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::iter::IntoIterator<Item = ((impl std::convert::Into<std::ffi::os_str::OsString>),(impl std::convert::Into<std::ffi::os_str::OsString>),)>)) -> std::result::Result<treewarden_app::AppConfig, treewarden_app::AppError> { <treewarden_app::AppConfig>::from_variables(_0, _1) }
fn f62(_0: treewarden_app::AppConfig, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::data_dir(_0, _1) }
fn f63(_0: treewarden_app::AppConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::database_url(_0, _1) }
fn f64(_0: treewarden_app::AppConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::database_schema(_0, _1) }
fn f65(_0: treewarden_app::AppConfig, _1: treewarden_cluster::NodeConfig) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::node(_0, _1) }
fn f66(_0: treewarden_app::AppConfig, _1: usize) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::replicas(_0, _1) }
fn f67(_0: treewarden_app::AppConfig, _1: std::time::Duration) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::session(_0, _1) }
fn f68(_0: treewarden_app::AppConfig, _1: std::time::Duration) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::call_timeout(_0, _1) }
fn f69(_0: treewarden_app::AppConfig, _1: std::time::Duration) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::handler_timeout(_0, _1) }
fn f70(_0: treewarden_app::AppConfig, _1: u64) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::entity_memory_mib(_0, _1) }
fn f71(_0: treewarden_app::AppConfig, _1: u64) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::index_cache_kib(_0, _1) }
fn f72(_0: treewarden_app::AppConfig, _1: u32) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::format_level(_0, _1) }
fn f73(_0: treewarden_app::AppConfig, _1: std::time::Duration) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::idempotency_retention(_0, _1) }
fn f74(_0: treewarden_app::AppConfig, _1: usize) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::idempotency_keys_max(_0, _1) }
fn f75(_0: treewarden_app::AppConfig, _1: usize) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::backlog_max(_0, _1) }
fn f76(_0: treewarden_app::AppConfig, _1: usize) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::subscriptions_max(_0, _1) }
fn f77(_0: treewarden_app::AppConfig, _1: std::time::Duration) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::drain_timeout(_0, _1) }
fn f78(_0: treewarden_app::AppConfig, _1: bool) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::suspects_wait(_0, _1) }
fn f79(_0: treewarden_app::AppConfig, _1: u64) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::disk_reserve_mib(_0, _1) }
fn f80(_0: treewarden_app::AppConfig, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::backup_dir(_0, _1) }
fn f81(_0: treewarden_app::AppConfig, _1: std::time::Duration) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::backup_every(_0, _1) }
fn f82(_0: treewarden_app::AppConfig, _1: std::time::Duration) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::backup_keep(_0, _1) }
fn f83(_0: treewarden_app::AppConfig, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::restore_from(_0, _1) }
fn f84(_0: treewarden_app::AppConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::restore_id(_0, _1) }
fn f85(_0: treewarden_app::AppConfig, _1: std::net::SocketAddr) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::listen(_0, _1) }
fn f86(_0: treewarden_app::AppConfig, _1: std::net::SocketAddr) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::operate(_0, _1) }
fn f87(it: treewarden_app::AppConfig) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_app::AppError as _;
fn f88(_0: treewarden::config::ConfigError) -> treewarden_app::AppError { treewarden_app::AppError::Config { 0: _0 } }
fn f89(_0: treewarden_cluster::node::NodeFileError) -> treewarden_app::AppError { treewarden_app::AppError::NodeFile { 0: _0 } }
fn f90(_0: treewarden_cluster::NodeError) -> treewarden_app::AppError { treewarden_app::AppError::Node { 0: _0 } }
fn f91(_0: treewarden_persistence::storage::StorageError) -> treewarden_app::AppError { treewarden_app::AppError::Database { 0: _0 } }
fn f92(_0: std::string::String) -> treewarden_app::AppError { treewarden_app::AppError::Invalid { 0: _0 } }
fn f93(_0: std::string::String) -> treewarden_app::AppError { treewarden_app::AppError::OtherData { 0: _0 } }
fn f94(_path: std::path::PathBuf, _error: std::io::Error) -> treewarden_app::AppError { treewarden_app::AppError::Io { path: _path, error: _error } }
fn f95(it: treewarden_app::AppError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden::config::ConfigError> + std::convert::From<treewarden_cluster::node::NodeFileError> + std::convert::From<treewarden_cluster::NodeError> + std::convert::From<treewarden_persistence::storage::StorageError> { it }
use treewarden_app::Call as _;
fn f96<E: treewarden_app::DurableEntity, R: >(_0: treewarden_app::Call<E, R>, _1: std::time::Duration) -> treewarden_app::Call<E, R> where E: , R:  { <treewarden_app::Call<E, R>>::timeout(_0, _1) }
fn f97<E: treewarden_app::DurableEntity, R: >(_0: treewarden_app::Call<E, R>, _1: treewarden_runtime::Criticality) -> treewarden_app::Call<E, R> where E: , R:  { <treewarden_app::Call<E, R>>::criticality(_0, _1) }
fn f98<E: treewarden_app::DurableEntity, R: >(_0: treewarden_app::Call<E, R>, _1: (impl std::convert::Into<treewarden_app::IdempotencyKey>)) -> treewarden_app::Call<E, R> where E: , R:  { <treewarden_app::Call<E, R>>::idempotency_key(_0, _1) }
async fn f99<E: treewarden_app::DurableEntity, R: >(_0: treewarden_app::Call<E, R>) -> std::result::Result<(treewarden_app::WriteToken,R,), treewarden_app::CallError> where E: , R: , R: serde::de::DeserializeOwned + 'static { <treewarden_app::Call<E, R>>::with_token(_0).await }
fn f100<E: , R: >(it: treewarden_app::Call<E, R>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin where E: , R:  { it }
fn f101<E: treewarden_app::DurableEntity, R: serde::de::DeserializeOwned + 'static>(it: treewarden_app::Call<E, R>) -> impl std::future::IntoFuture<Output = std::result::Result<R, treewarden_app::CallError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_app::Call<E, R> as std::future::IntoFuture>::Output> + std::marker::Send)>>> where E: , R:  { it }
fn f102<E: treewarden_app::DurableEntity, R: >(it: treewarden_app::Call<E, R>) -> impl std::fmt::Debug where E: , R:  { it }
use treewarden_app::CallError as _;
fn f103(_0: treewarden_runtime::AskError) -> treewarden_app::CallError { treewarden_app::CallError::Ask { 0: _0 } }
fn f104(_0: std::string::String) -> treewarden_app::CallError { treewarden_app::CallError::Rejected { 0: _0 } }
fn f105(_0: std::string::String) -> treewarden_app::CallError { treewarden_app::CallError::UnknownCommand { 0: _0 } }
fn f106(_0: std::string::String) -> treewarden_app::CallError { treewarden_app::CallError::BadReply { 0: _0 } }
fn f107(_0: std::string::String) -> treewarden_app::CallError { treewarden_app::CallError::Busy { 0: _0 } }
fn f108(_0: std::string::String) -> treewarden_app::CallError { treewarden_app::CallError::InvalidKey { 0: _0 } }
fn f109() -> treewarden_app::CallError { treewarden_app::CallError::KeyReused {  } }
fn f110(_0: std::string::String) -> treewarden_app::CallError { treewarden_app::CallError::Cancelled { 0: _0 } }
fn f111(_0: std::string::String) -> treewarden_app::CallError { treewarden_app::CallError::Unreadable { 0: _0 } }
fn f112<'this>(_0: &'this treewarden_app::CallError) -> bool { <treewarden_app::CallError>::is_safe_to_retry(_0) }
fn f113(it: treewarden_app::CallError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display + std::convert::From<treewarden_runtime::AskError> + axum_core::response::IntoResponse { it }
use treewarden_app::Context as _;
fn f114<'this, E: treewarden_app::DurableEntity, I: , F: >(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::convert::Into<std::string::String>), _2: F, _3: I, _4: (impl std::ops::FnOnce(& E::Client, treewarden_app::Outcome<F::Output>) -> treewarden_app::Call<E, ()>)) where E: treewarden_app::DurableEntity, I: serde::ser::Serialize + serde::de::DeserializeOwned, F: treewarden_app::ActivityFn<I> { <treewarden_app::Context<E>>::activity::<I, F>(_0, _1, _2, _3, _4) }
fn f115<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::convert::Into<std::string::String>)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::cancel_activity(_0, _1) }
fn f116<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::Context<E>) -> &'this E::Key where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::key(_0) }
fn f117<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::Context<E>) -> std::time::SystemTime where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::now(_0) }
fn f118<'this, E: treewarden_app::DurableEntity, T: std::default::Default + std::marker::Send + std::marker::Sync + 'static>(_0: &'this mut treewarden_app::Context<E>) -> &'this mut T where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::transient::<T>(_0) }
fn f119<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: E::Event) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::persist(_0, _1) }
fn f120<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::delete(_0) }
fn f121<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: & (impl serde::ser::Serialize)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::reply(_0, _1) }
fn f122<'this, E: treewarden_app::DurableEntity, R: serde::ser::Serialize + serde::de::DeserializeOwned>(_0: &'this mut treewarden_app::Context<E>, _1: & (impl serde::ser::Serialize)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::reply_checked::<R>(_0, _1) }
fn f123<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::roll_back(_0) }
fn f124<'this, E: treewarden_app::DurableEntity, T: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: treewarden_app::Call<T, ()>) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::send::<T>(_0, _1) }
fn f125<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::convert::Into<std::string::String>), _2: std::time::Duration, _3: treewarden_app::Call<E, ()>) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::timer(_0, _1, _2, _3) }
fn f126<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::convert::Into<std::string::String>), _2: std::time::Duration, _3: treewarden_app::Call<E, ()>) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::periodic_timer(_0, _1, _2, _3) }
fn f127<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::convert::Into<std::string::String>)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::cancel_timer(_0, _1) }
fn f128<'this, E: treewarden_app::DurableEntity, T: treewarden::Stored + 'static>(_0: &'this mut treewarden_app::Context<E>, _1: T) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::deliver::<T>(_0, _1) }
fn f129<'this, E: treewarden_app::DurableEntity, T: treewarden::Stored + 'static>(_0: &'this mut treewarden_app::Context<E>, _1: T) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::deliver_in_order::<T>(_0, _1) }
fn f130<'this, E: treewarden_app::DurableEntity, T: treewarden_app::DurableEntity>(_0: &'this treewarden_app::Context<E>, _1: (impl treewarden_app::IntoKey<T::Key>)) -> T::Client where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::of::<T>(_0, _1) }
fn f131<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::Context<E>) -> E::Client where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::myself(_0) }
fn f132<'this, E: treewarden_app::DurableEntity, T: 'static>(_0: &'this treewarden_app::Context<E>) -> &'this T where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::resource::<T>(_0) }
fn f133<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::convert::Into<std::string::String>), _2: std::time::SystemTime, _3: treewarden_app::Call<E, ()>) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::timer_at(_0, _1, _2, _3) }
fn f134<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::convert::Into<std::string::String>), _2: & treewarden_app::Schedule, _3: treewarden_app::Call<E, ()>) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::schedule(_0, _1, _2, _3) }
fn f135<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::Context<E>) -> std::time::SystemTime where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::due_at(_0) }
fn f136<E: >(it: treewarden_app::Context<E>) -> impl std::marker::Send where E: treewarden_app::DurableEntity { it }
fn f137<E: >(it: treewarden_app::Context<E>) -> impl std::marker::Sync where <E as treewarden_app::DurableEntity>::Event: std::marker::Sync, E: treewarden_app::DurableEntity { it }
fn f138<E: >(it: treewarden_app::Context<E>) -> impl std::marker::Unpin where <E as treewarden_app::DurableEntity>::Event: std::marker::Unpin, E: treewarden_app::DurableEntity { it }
fn f139<E: treewarden_app::DurableEntity>(it: treewarden_app::Context<E>) -> impl std::fmt::Debug where E: treewarden_app::DurableEntity { it }
use treewarden_app::Deliveries as _;
fn f140<E: treewarden_app::DurableEntity>(_0: (impl treewarden_app::IntoKey<E::Key>)) -> treewarden_app::Deliveries { <treewarden_app::Deliveries>::to_entity::<E>(_0) }
fn f141<E: treewarden_app::DurableEntity>() -> treewarden_app::Deliveries { <treewarden_app::Deliveries>::to_type::<E>() }
fn f142(_0: & str) -> treewarden_app::Deliveries { <treewarden_app::Deliveries>::to_outbox(_0) }
fn f143(_0: & str) -> treewarden_app::Deliveries { <treewarden_app::Deliveries>::to_activity(_0) }
fn f144(it: treewarden_app::Deliveries) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_app::Delivery as _;
fn f145<T: >(it: treewarden_app::Delivery<T>) -> T { it.message }
fn f146<T: >(it: treewarden_app::Delivery<T>) -> treewarden_resilience::IdempotencyKey { it.key }
fn f147<T: >(it: treewarden_app::Delivery<T>) -> u32 { it.attempt }
fn f148<T: >(it: treewarden_app::Delivery<T>) -> std::time::SystemTime { it.queued_at }
fn f149<T: >(it: treewarden_app::Delivery<T>) -> std::option::Option<std::sync::Arc<str>> { it.order }
fn f150<T: >(it: treewarden_app::Delivery<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f151<T: >(it: treewarden_app::Delivery<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f152<T: >(it: treewarden_app::Delivery<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f153<T: std::clone::Clone>(it: treewarden_app::Delivery<T>) -> impl std::clone::Clone where T:  { it }
fn f154<T: std::fmt::Debug>(it: treewarden_app::Delivery<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden_app::DurableEntity as _;
fn f155<This: treewarden_app::DurableEntity>() -> &'static str { <This as treewarden_app::DurableEntity>::NAME }
fn f156<This: treewarden_app::DurableEntity>() -> treewarden_app::Model { <This as treewarden_app::DurableEntity>::MODEL }
fn f157<'this, This: treewarden_app::DurableEntity>(_0: &'this mut This, _1: & This::Event) { <This as treewarden_app::DurableEntity>::apply(_0, _1) }
fn f158<'this, This: treewarden_app::DurableEntity>(_0: &'this mut This, _1: This::Event) { <This as treewarden_app::DurableEntity>::apply_owned(_0, _1) }
fn f159<'this, This: treewarden_app::DurableEntity>(_0: &'this This, _1: This::Command, _2: & mut treewarden_app::Context<This>) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden_app::DurableEntity>::handle(_0, _1, _2) }
fn f160<This: treewarden_app::DurableEntity>() -> treewarden_app::Snapshots<This> { <This as treewarden_app::DurableEntity>::snapshots() }
use treewarden_app::Entities as _;
async fn f161<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::Entities<E>, _1: std::option::Option<& str>, _2: usize) -> std::result::Result<treewarden_sharding::KeyPage, treewarden_sharding::AdminError> where E:  { <treewarden_app::Entities<E>>::keys(_0, _1, _2).await }
fn f162<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::Entities<E>, _1: (impl treewarden_app::IntoKey<E::Key>), _2: u64, _3: usize) -> (impl std::future::Future<Output = std::result::Result<treewarden_sharding::EventPage, treewarden_sharding::AdminError>> + std::marker::Send) where E:  { <treewarden_app::Entities<E>>::events(_0, _1, _2, _3) }
fn f163<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::Entities<E>, _1: (impl treewarden_app::IntoKey<E::Key>)) -> E::Client where E:  { <treewarden_app::Entities<E>>::of(_0, _1) }
fn f164<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::Entities<E>, _1: (impl treewarden_app::IntoKey<E::Key>)) -> treewarden_app::Call<E, ()> where E:  { <treewarden_app::Entities<E>>::delete(_0, _1) }
fn f165<E: >(it: treewarden_app::Entities<E>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone where E:  { it }
fn f166<E: treewarden_app::DurableEntity>(it: treewarden_app::Entities<E>) -> impl std::fmt::Debug where E:  { it }
use treewarden_app::EntityOptions as _;
fn f167() -> treewarden_app::EntityOptions { <treewarden_app::EntityOptions>::new() }
fn f168(_0: treewarden_app::EntityOptions, _1: (impl std::convert::Into<std::option::Option<std::time::Duration>>)) -> treewarden_app::EntityOptions { <treewarden_app::EntityOptions>::idle_after(_0, _1) }
fn f169(_0: treewarden_app::EntityOptions, _1: usize) -> treewarden_app::EntityOptions { <treewarden_app::EntityOptions>::active_max(_0, _1) }
fn f170(_0: treewarden_app::EntityOptions, _1: std::time::Duration) -> treewarden_app::EntityOptions { <treewarden_app::EntityOptions>::handler_timeout(_0, _1) }
fn f171(_0: treewarden_app::EntityOptions, _1: usize) -> treewarden_app::EntityOptions { <treewarden_app::EntityOptions>::queue(_0, _1) }
fn f172(it: treewarden_app::EntityOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_app::EntityRef as _;
fn f173<'this, E: treewarden_app::DurableEntity>(_0: &'this treewarden_app::EntityRef<E>) -> &'this str where E:  { <treewarden_app::EntityRef<E>>::key(_0) }
fn f174<'this, E: treewarden_app::DurableEntity, R: >(_0: &'this treewarden_app::EntityRef<E>, _1: E::Command) -> treewarden_app::Call<E, R> where E:  { <treewarden_app::EntityRef<E>>::call::<R>(_0, _1) }
fn f175<E: >(it: treewarden_app::EntityRef<E>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::convert::AsRef<treewarden_app::EntityRef<E>> + std::clone::Clone where E:  { it }
fn f176<E: treewarden_app::DurableEntity>(it: treewarden_app::EntityRef<E>) -> impl std::fmt::Debug where E:  { it }
use treewarden_app::FormatStatus as _;
fn f177(it: treewarden_app::FormatStatus) -> u32 { it.level }
fn f178(it: treewarden_app::FormatStatus) -> std::collections::btree_map::BTreeMap<std::string::String, u64> { it.remaining }
fn f179<'this>(_0: &'this treewarden_app::FormatStatus) -> bool { <treewarden_app::FormatStatus>::is_complete(_0) }
fn f180(it: treewarden_app::FormatStatus) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_app::IdempotencyKey as _;
fn f181<'this>(_0: &'this treewarden_app::IdempotencyKey) -> std::option::Option<&'this str> { <treewarden_app::IdempotencyKey>::as_str(_0) }
fn f182(it: treewarden_app::IdempotencyKey) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<std::string::String> + std::convert::From<treewarden_resilience::IdempotencyKey> { it }
fn f183<'with>(it: treewarden_app::IdempotencyKey) -> impl std::convert::From<&'with std::string::String> + std::convert::From<&'with str> { it }
fn f184<T: std::convert::Into<treewarden_app::IdempotencyKey>>(it: treewarden_app::IdempotencyKey) -> impl std::convert::From<std::option::Option<T>> { it }
fn f185<S: std::marker::Sync>(it: treewarden_app::IdempotencyKey) -> impl axum_core::extract::FromRequestParts<S, Rejection = treewarden_app::CallError> { it }
use treewarden_app::Index as _;
fn f186<'this, E: , Row: , K: treewarden_app::IndexKey, Q: treewarden_app::IndexKey + ?std::marker::Sized>(_0: &'this treewarden_app::Index<E, Row, K>, _1: & Q) -> treewarden_app::IndexQuery<E, Row> where E: , Row: , K: , K: std::borrow::Borrow<Q> { <treewarden_app::Index<E, Row, K>>::find::<Q>(_0, _1) }
fn f187<'this, E: , Row: , K: treewarden_app::IndexKey>(_0: &'this treewarden_app::Index<E, Row, K>, _1: (impl std::ops::RangeBounds<K>)) -> treewarden_app::IndexQuery<E, Row> where E: , Row: , K:  { <treewarden_app::Index<E, Row, K>>::range(_0, _1) }
fn f188<'this, E: , Row: >(_0: &'this treewarden_app::Index<E, Row, std::string::String>, _1: & str) -> treewarden_app::IndexQuery<E, Row> { <treewarden_app::Index<E, Row, std::string::String>>::prefix(_0, _1) }
fn f189<'this, E: , Row: , A: treewarden_app::IndexKey, B: treewarden_app::IndexKey, Q: treewarden_app::IndexKey + ?std::marker::Sized>(_0: &'this treewarden_app::Index<E, Row, (A,B,)>, _1: & Q) -> treewarden_app::IndexQuery<E, Row> where A: std::borrow::Borrow<Q> { <treewarden_app::Index<E, Row, (A,B,)>>::prefix::<Q>(_0, _1) }
fn f190<'this, E: , Row: , A: treewarden_app::IndexKey, B: treewarden_app::IndexKey, C: treewarden_app::IndexKey, Q: treewarden_app::IndexKey + ?std::marker::Sized>(_0: &'this treewarden_app::Index<E, Row, (A,B,C,)>, _1: & Q) -> treewarden_app::IndexQuery<E, Row> where A: std::borrow::Borrow<Q> { <treewarden_app::Index<E, Row, (A,B,C,)>>::prefix::<Q>(_0, _1) }
fn f191<'this, E: , Row: , A: treewarden_app::IndexKey, B: treewarden_app::IndexKey, C: treewarden_app::IndexKey, D: treewarden_app::IndexKey, Q: treewarden_app::IndexKey + ?std::marker::Sized>(_0: &'this treewarden_app::Index<E, Row, (A,B,C,D,)>, _1: & Q) -> treewarden_app::IndexQuery<E, Row> where A: std::borrow::Borrow<Q> { <treewarden_app::Index<E, Row, (A,B,C,D,)>>::prefix::<Q>(_0, _1) }
fn f192<E: , Row: , K: >(it: treewarden_app::Index<E, Row, K>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where E: , Row: , K:  { it }
use treewarden_app::IndexKey as _;
fn f193<'this, This: treewarden_app::IndexKey>(_0: &'this This, _1: & mut std::vec::Vec<u8>) { <This as treewarden_app::IndexKey>::encode_key(_0, _1) }
use treewarden_app::IndexQuery as _;
fn f194<E: , Row: >(_0: treewarden_app::IndexQuery<E, Row>, _1: usize) -> treewarden_app::IndexQuery<E, Row> where E: , Row:  { <treewarden_app::IndexQuery<E, Row>>::limit(_0, _1) }
fn f195<E: , Row: >(_0: treewarden_app::IndexQuery<E, Row>, _1: std::option::Option<& str>) -> treewarden_app::IndexQuery<E, Row> where E: , Row:  { <treewarden_app::IndexQuery<E, Row>>::after(_0, _1) }
fn f196<E: , Row: >(_0: treewarden_app::IndexQuery<E, Row>) -> treewarden_app::IndexQuery<E, Row> where E: , Row:  { <treewarden_app::IndexQuery<E, Row>>::descending(_0) }
fn f197<E: , Row: >(_0: treewarden_app::IndexQuery<E, Row>, _1: & treewarden_app::WriteToken) -> treewarden_app::IndexQuery<E, Row> where E: , Row:  { <treewarden_app::IndexQuery<E, Row>>::including(_0, _1) }
fn f198<E: , Row: >(_0: treewarden_app::IndexQuery<E, Row>, _1: treewarden_app::PageRequest) -> treewarden_app::IndexQuery<E, Row> where E: , Row:  { <treewarden_app::IndexQuery<E, Row>>::page(_0, _1) }
fn f199<E: , Row: >(it: treewarden_app::IndexQuery<E, Row>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug where E: , Row:  { it }
fn f200<E: treewarden_app::DurableEntity, Row: treewarden::Stored + 'static>(it: treewarden_app::IndexQuery<E, Row>) -> impl std::future::IntoFuture<Output = std::result::Result<treewarden_app::Page<<E as treewarden_app::DurableEntity>::Key, Row>, treewarden_app::ReadModelError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_app::IndexQuery<E, Row> as std::future::IntoFuture>::Output> + std::marker::Send)>>> where E: , Row:  { it }
use treewarden_app::IntoKey as _;
fn f201<K: , This: treewarden_app::IntoKey<K>>(_0: This) -> std::string::String { <This as treewarden_app::IntoKey<K>>::into_text(_0) }
use treewarden_app::Model as _;
fn f202() -> treewarden_app::Model { treewarden_app::Model::EventSourced {  } }
fn f203() -> treewarden_app::Model { treewarden_app::Model::StateStored {  } }
fn f204(it: treewarden_app::Model) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_app::NotDelivered as _;
fn f205(_0: (impl std::fmt::Display)) -> treewarden_app::NotDelivered { <treewarden_app::NotDelivered>::permanent(_0) }
fn f206(_0: (impl std::fmt::Display)) -> treewarden_app::NotDelivered { <treewarden_app::NotDelivered>::transient(_0) }
fn f207(_0: (impl std::fmt::Display)) -> treewarden_app::NotDelivered { <treewarden_app::NotDelivered>::for_good(_0) }
fn f208(_0: (impl std::fmt::Display)) -> treewarden_app::NotDelivered { <treewarden_app::NotDelivered>::for_now(_0) }
fn f209(_0: treewarden_app::NotDelivered, _1: std::time::Duration) -> treewarden_app::NotDelivered { <treewarden_app::NotDelivered>::retry_after(_0, _1) }
fn f210(it: treewarden_app::NotDelivered) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
fn f211<E: std::error::Error>(it: treewarden_app::NotDelivered) -> impl std::convert::From<E> { it }
use treewarden_app::OutboxHandler as _;
fn f212<T: , This: treewarden_app::OutboxHandler<T>>(_0: This, _1: treewarden_app::Delivery<T>) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_app::NotDelivered>> + std::marker::Send) { <This as treewarden_app::OutboxHandler<T>>::attempt(_0, _1) }
use treewarden_app::Outcome as _;
fn f213<T: >(_0: T) -> treewarden_app::Outcome<T> { treewarden_app::Outcome::Done { 0: _0 } }
fn f214<T: >(_0: std::string::String) -> treewarden_app::Outcome<T> { treewarden_app::Outcome::Failed { 0: _0 } }
fn f215<T: >() -> treewarden_app::Outcome<T> { treewarden_app::Outcome::TimedOut {  } }
fn f216<T: >() -> treewarden_app::Outcome<T> { treewarden_app::Outcome::Cancelled {  } }
fn f217<T: >(it: treewarden_app::Outcome<T>) { match it { treewarden_app::Outcome::Done { .. } => {}, treewarden_app::Outcome::Failed { .. } => {}, treewarden_app::Outcome::TimedOut { .. } => {}, treewarden_app::Outcome::Cancelled { .. } => {} } }
fn f218<T: >(_0: treewarden_app::Outcome<T>) -> std::result::Result<T, std::string::String> where T:  { <treewarden_app::Outcome<T>>::into_result(_0) }
fn f219<T: >(it: treewarden_app::Outcome<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f220<T: >(it: treewarden_app::Outcome<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f221<T: >(it: treewarden_app::Outcome<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f222<T: std::clone::Clone>(it: treewarden_app::Outcome<T>) -> impl std::clone::Clone where T:  { it }
fn f223<T: std::fmt::Debug>(it: treewarden_app::Outcome<T>) -> impl std::fmt::Debug where T:  { it }
fn f224<T: std::cmp::PartialEq>(it: treewarden_app::Outcome<T>) -> impl std::cmp::PartialEq where T:  { it }
fn f225<T: std::cmp::Eq>(it: treewarden_app::Outcome<T>) -> impl std::cmp::Eq where T:  { it }
fn f226<T: >(it: treewarden_app::Outcome<T>) -> impl serde::ser::Serialize where T: serde::ser::Serialize, T:  { it }
fn f227<'de, T: >(it: treewarden_app::Outcome<T>) -> impl serde::de::Deserialize<'de> where T: serde::de::Deserialize<'de>, T:  { it }
use treewarden_app::Page as _;
fn f228<Key: , Row: >(it: treewarden_app::Page<Key, Row>) -> std::vec::Vec<(Key,Row,)> { it.rows }
fn f229<Key: , Row: >(it: treewarden_app::Page<Key, Row>) -> std::option::Option<std::string::String> { it.next }
fn f230<Key: , Row: >(it: treewarden_app::Page<Key, Row>) -> impl std::marker::Send where Key: std::marker::Send, Row: std::marker::Send, Key: , Row:  { it }
fn f231<Key: , Row: >(it: treewarden_app::Page<Key, Row>) -> impl std::marker::Sync where Key: std::marker::Sync, Row: std::marker::Sync, Key: , Row:  { it }
fn f232<Key: , Row: >(it: treewarden_app::Page<Key, Row>) -> impl std::marker::Unpin where Key: std::marker::Unpin, Row: std::marker::Unpin, Key: , Row:  { it }
fn f233<Key: serde::ser::Serialize, Row: serde::ser::Serialize>(it: treewarden_app::Page<Key, Row>) -> impl axum_core::response::IntoResponse where Key: , Row:  { it }
fn f234<Key: std::clone::Clone, Row: std::clone::Clone>(it: treewarden_app::Page<Key, Row>) -> impl std::clone::Clone where Key: , Row:  { it }
fn f235<Key: std::fmt::Debug, Row: std::fmt::Debug>(it: treewarden_app::Page<Key, Row>) -> impl std::fmt::Debug where Key: , Row:  { it }
fn f236<Key: std::cmp::PartialEq, Row: std::cmp::PartialEq>(it: treewarden_app::Page<Key, Row>) -> impl std::cmp::PartialEq where Key: , Row:  { it }
fn f237<Key: std::cmp::Eq, Row: std::cmp::Eq>(it: treewarden_app::Page<Key, Row>) -> impl std::cmp::Eq where Key: , Row:  { it }
fn f238<Key: , Row: >(it: treewarden_app::Page<Key, Row>) -> impl serde::ser::Serialize where Key: serde::ser::Serialize, Row: serde::ser::Serialize, Key: , Row:  { it }
use treewarden_app::PageRequest as _;
fn f239(it: treewarden_app::PageRequest) -> std::option::Option<std::string::String> { it.after }
fn f240(it: treewarden_app::PageRequest) -> std::option::Option<usize> { it.limit }
fn f241(it: treewarden_app::PageRequest) -> treewarden_app::WriteToken { it.token }
fn f242(it: treewarden_app::PageRequest) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
fn f243<'de>(it: treewarden_app::PageRequest) -> impl serde::de::Deserialize<'de> { it }
fn f244<S: std::marker::Sync>(it: treewarden_app::PageRequest) -> impl axum_core::extract::FromRequestParts<S, Rejection = http::response::Response<axum_core::body::Body>> { it }
use treewarden_app::Position as _;
fn f245<'this>(_0: &'this treewarden_app::Position) -> u64 { <treewarden_app::Position>::sequence(_0) }
fn f246(it: treewarden_app::Position) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<u64> + std::fmt::Display + std::str::FromStr<Err = treewarden_app::SubscriptionError> + serde::ser::Serialize { it }
fn f247<'de>(it: treewarden_app::Position) -> impl serde::de::Deserialize<'de> { it }
use treewarden_app::PostgresReadModel as _;
fn f248<'this, This: treewarden_app::PostgresReadModel>(_0: &'this This, _1: & tokio_postgres::Transaction<'_>) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden_app::PostgresReadModel>::reset(_0, _1) }
fn f249<'this, This: treewarden_app::PostgresReadModel>(_0: &'this This, _1: & tokio_postgres::Transaction<'_>, _2: & <This::Entity as treewarden_app::DurableEntity>::Key, _3: <This::Entity as treewarden_app::DurableEntity>::Event) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden_app::PostgresReadModel>::apply(_0, _1, _2, _3) }
fn f250<'this, This: treewarden_app::PostgresReadModel>(_0: &'this This, _1: & tokio_postgres::Transaction<'_>, _2: & <This::Entity as treewarden_app::DurableEntity>::Key) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden_app::PostgresReadModel>::delete(_0, _1, _2) }
use treewarden_app::PostgresTarget as _;
fn f251(_0: & str) -> std::result::Result<treewarden_app::PostgresTarget, treewarden_app::AppError> { <treewarden_app::PostgresTarget>::new(_0) }
fn f252(_0: & str, _1: usize) -> std::result::Result<treewarden_app::PostgresTarget, treewarden_app::AppError> { <treewarden_app::PostgresTarget>::with_connections(_0, _1) }
fn f253(it: treewarden_app::PostgresTarget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_app::Presence as _;
fn f254<'this, T: std::cmp::Ord>(_0: &'this mut treewarden_app::Presence<T>, _1: T, _2: std::time::Duration) -> bool where T:  { <treewarden_app::Presence<T>>::touch(_0, _1, _2) }
fn f255<'this, T: std::cmp::Ord, Q: std::cmp::Ord + ?std::marker::Sized>(_0: &'this mut treewarden_app::Presence<T>, _1: & Q) where T: , T: std::borrow::Borrow<Q> { <treewarden_app::Presence<T>>::leave::<Q>(_0, _1) }
fn f256<'this, T: std::cmp::Ord>(_0: &'this treewarden_app::Presence<T>) -> (impl std::iter::Iterator<Item = &'this T>) where T:  { <treewarden_app::Presence<T>>::members(_0) }
fn f257<T: >(it: treewarden_app::Presence<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f258<T: >(it: treewarden_app::Presence<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f259<T: >(it: treewarden_app::Presence<T>) -> impl std::marker::Unpin + std::default::Default where T:  { it }
fn f260<T: std::clone::Clone>(it: treewarden_app::Presence<T>) -> impl std::clone::Clone where T:  { it }
fn f261<T: std::fmt::Debug>(it: treewarden_app::Presence<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden_app::ProgressError as _;
fn f262(_bytes: usize, _bytes_max: usize) -> treewarden_app::ProgressError { treewarden_app::ProgressError::TooLarge { bytes: _bytes, bytes_max: _bytes_max } }
fn f263(_0: std::string::String) -> treewarden_app::ProgressError { treewarden_app::ProgressError::Format { 0: _0 } }
fn f264(it: treewarden_app::ProgressError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_app::ReadModel as _;
fn f265<'this>(_0: &'this treewarden_app::ReadModel) -> &'this str { <treewarden_app::ReadModel>::name(_0) }
async fn f266<'this>(_0: &'this treewarden_app::ReadModel) -> treewarden_app::ReadModelStatus { <treewarden_app::ReadModel>::status(_0).await }
async fn f267<'this>(_0: &'this treewarden_app::ReadModel) -> std::result::Result<(), treewarden_app::ReadModelError> { <treewarden_app::ReadModel>::caught_up(_0).await }
async fn f268<'this>(_0: &'this treewarden_app::ReadModel, _1: & treewarden_app::WriteToken) -> std::result::Result<(), treewarden_app::ReadModelError> { <treewarden_app::ReadModel>::wait_for(_0, _1).await }
async fn f269<'this>(_0: &'this treewarden_app::ReadModel) -> std::result::Result<(), treewarden_app::ReadModelError> { <treewarden_app::ReadModel>::rebuild(_0).await }
fn f270(it: treewarden_app::ReadModel) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_app::ReadModelError as _;
fn f271(_0: std::string::String) -> treewarden_app::ReadModelError { treewarden_app::ReadModelError::Unavailable { 0: _0 } }
fn f272(_0: usize) -> treewarden_app::ReadModelError { treewarden_app::ReadModelError::InvalidLimit { 0: _0 } }
fn f273(_0: std::string::String) -> treewarden_app::ReadModelError { treewarden_app::ReadModelError::BadRow { 0: _0 } }
fn f274() -> treewarden_app::ReadModelError { treewarden_app::ReadModelError::InvalidCursor {  } }
fn f275() -> treewarden_app::ReadModelError { treewarden_app::ReadModelError::InvalidToken {  } }
fn f276(_0: usize) -> treewarden_app::ReadModelError { treewarden_app::ReadModelError::KeyTooLong { 0: _0 } }
fn f277(it: treewarden_app::ReadModelError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display + axum_core::response::IntoResponse { it }
use treewarden_app::ReadModelOptions as _;
fn f278(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_app::ReadModelOptions { <treewarden_app::ReadModelOptions>::new(_0) }
fn f279(_0: treewarden_app::ReadModelOptions, _1: u32) -> treewarden_app::ReadModelOptions { <treewarden_app::ReadModelOptions>::version(_0, _1) }
fn f280(_0: treewarden_app::ReadModelOptions, _1: std::time::Duration) -> treewarden_app::ReadModelOptions { <treewarden_app::ReadModelOptions>::interval(_0, _1) }
fn f281(_0: treewarden_app::ReadModelOptions, _1: u64) -> treewarden_app::ReadModelOptions { <treewarden_app::ReadModelOptions>::keep(_0, _1) }
fn f282(_0: treewarden_app::ReadModelOptions, _1: std::time::Duration) -> treewarden_app::ReadModelOptions { <treewarden_app::ReadModelOptions>::stall_timeout(_0, _1) }
fn f283(_0: treewarden_app::ReadModelOptions, _1: std::time::Duration) -> treewarden_app::ReadModelOptions { <treewarden_app::ReadModelOptions>::handler_timeout(_0, _1) }
fn f284(_0: treewarden_app::ReadModelOptions) -> treewarden_app::ReadModelOptions { <treewarden_app::ReadModelOptions>::without_deleted(_0) }
fn f285(it: treewarden_app::ReadModelOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f286<'with>(it: treewarden_app::ReadModelOptions) -> impl std::convert::From<&'with str> { it }
use treewarden_app::ReadModelStatus as _;
fn f287(it: treewarden_app::ReadModelStatus) -> usize { it.stores }
fn f288(it: treewarden_app::ReadModelStatus) -> treewarden_persistence::follow::Lag { it.lag }
fn f289(it: treewarden_app::ReadModelStatus) -> std::collections::btree_map::BTreeMap<u16, std::string::String> { it.failing }
fn f290(it: treewarden_app::ReadModelStatus) -> std::collections::btree_map::BTreeMap<u16, std::string::String> { it.unreachable }
fn f291<'this>(_0: &'this treewarden_app::ReadModelStatus) -> bool { <treewarden_app::ReadModelStatus>::is_healthy(_0) }
fn f292(it: treewarden_app::ReadModelStatus) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_app::Schedule as _;
fn f293(_0: & str, _1: & str) -> std::result::Result<treewarden_app::Schedule, treewarden_app::ScheduleError> { <treewarden_app::Schedule>::cron(_0, _1) }
fn f294<'this>(_0: &'this treewarden_app::Schedule, _1: std::time::SystemTime) -> std::option::Option<std::time::SystemTime> { <treewarden_app::Schedule>::next_after(_0, _1) }
fn f295(it: treewarden_app::Schedule) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f296<'de>(it: treewarden_app::Schedule) -> impl serde::de::Deserialize<'de> { it }
use treewarden_app::ScheduleError as _;
fn f297(_0: std::string::String) -> treewarden_app::ScheduleError { treewarden_app::ScheduleError::Expression { 0: _0 } }
fn f298(_0: std::string::String) -> treewarden_app::ScheduleError { treewarden_app::ScheduleError::Zone { 0: _0 } }
fn f299(it: treewarden_app::ScheduleError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_app::SenderOptions as _;
fn f300() -> treewarden_app::SenderOptions { <treewarden_app::SenderOptions>::new() }
fn f301(_0: treewarden_app::SenderOptions, _1: usize) -> treewarden_app::SenderOptions { <treewarden_app::SenderOptions>::concurrency(_0, _1) }
fn f302(_0: treewarden_app::SenderOptions, _1: u32) -> treewarden_app::SenderOptions { <treewarden_app::SenderOptions>::attempts_max(_0, _1) }
fn f303(_0: treewarden_app::SenderOptions, _1: usize) -> treewarden_app::SenderOptions { <treewarden_app::SenderOptions>::memory(_0, _1) }
fn f304(_0: treewarden_app::SenderOptions, _1: treewarden_resilience::backoff::Backoff) -> treewarden_app::SenderOptions { <treewarden_app::SenderOptions>::backoff(_0, _1) }
fn f305(_0: treewarden_app::SenderOptions, _1: std::time::Duration) -> treewarden_app::SenderOptions { <treewarden_app::SenderOptions>::timeout(_0, _1) }
fn f306(_0: treewarden_app::SenderOptions, _1: std::sync::Arc<treewarden_resilience::budget::Budget>) -> treewarden_app::SenderOptions { <treewarden_app::SenderOptions>::budget(_0, _1) }
fn f307(_0: treewarden_app::SenderOptions, _1: std::sync::Arc<treewarden_resilience::breaker::Breaker>) -> treewarden_app::SenderOptions { <treewarden_app::SenderOptions>::breaker(_0, _1) }
fn f308<T: , F: , Fut: >(_0: treewarden_app::SenderOptions, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_persistence::outbox::Outbox<T>, _3: F) -> treewarden_supervisor::Child where T: treewarden::Stored + std::marker::Send + 'static, F: std::ops::Fn(treewarden_app::Delivery<T>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<(), treewarden_app::NotDelivered>> + std::marker::Send + 'static { <treewarden_app::SenderOptions>::child::<T, F, Fut>(_0, _1, _2, _3) }
fn f309(it: treewarden_app::SenderOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_app::ServerSentEvents as _;
fn f310<T: serde::ser::Serialize + 'static>(_0: treewarden_app::ServerSentEvents, _1: treewarden_app::Subscription<T>) -> axum_core::response::Response { <treewarden_app::ServerSentEvents>::stream::<T>(_0, _1) }
fn f311<T: 'static, U: serde::ser::Serialize>(_0: treewarden_app::ServerSentEvents, _1: treewarden_app::Subscription<T>, _2: (impl std::ops::FnMut(T) -> std::option::Option<U> + std::marker::Send + 'static)) -> axum_core::response::Response { <treewarden_app::ServerSentEvents>::stream_with::<T, U>(_0, _1, _2) }
fn f312<E: treewarden_app::DurableEntity, R: serde::ser::Serialize + serde::de::DeserializeOwned + 'static>(_0: treewarden_app::ServerSentEvents, _1: std::time::Duration, _2: & str, _3: (impl std::ops::Fn() -> treewarden_app::Call<E, R> + std::marker::Send + 'static)) -> treewarden_app::ServerSentEvents { <treewarden_app::ServerSentEvents>::every::<E, R>(_0, _1, _2, _3) }
fn f313(it: treewarden_app::ServerSentEvents) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
fn f314<S: std::marker::Sync>(it: treewarden_app::ServerSentEvents) -> impl axum_core::extract::FromRequestParts<S, Rejection = treewarden_app::SubscriptionError> { it }
use treewarden_app::ShutdownSignal as _;
fn f315<'this>(_0: &'this treewarden_app::ShutdownSignal) -> (impl std::future::Future<Output = ()> + std::marker::Send + use<>) { <treewarden_app::ShutdownSignal>::wait(_0) }
fn f316(it: treewarden_app::ShutdownSignal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f317<S: std::marker::Sync>(it: treewarden_app::ShutdownSignal) -> impl axum_core::extract::FromRequestParts<S, Rejection = std::convert::Infallible> { it }
use treewarden_app::Snapshots as _;
fn f318<S: >() -> treewarden_app::Snapshots<S> where S:  { <treewarden_app::Snapshots<S>>::never() }
fn f319<S: >(_0: treewarden_app::Snapshots<S>, _1: u64) -> treewarden_app::Snapshots<S> where S:  { <treewarden_app::Snapshots<S>>::or_after_bytes(_0, _1) }
fn f320<S: >(_0: treewarden_app::Snapshots<S>, _1: std::time::Duration) -> treewarden_app::Snapshots<S> where S:  { <treewarden_app::Snapshots<S>>::or_after(_0, _1) }
fn f321<S: >(_0: treewarden_app::Snapshots<S>) -> treewarden_app::Snapshots<S> where S:  { <treewarden_app::Snapshots<S>>::delete_events(_0) }
fn f322<S: >(_0: treewarden_app::Snapshots<S>, _1: u32) -> treewarden_app::Snapshots<S> where S:  { <treewarden_app::Snapshots<S>>::discard_before_version(_0, _1) }
fn f323<'this, S: >(_0: &'this treewarden_app::Snapshots<S>) -> bool where S:  { <treewarden_app::Snapshots<S>>::deletes_events(_0) }
fn f324<S: treewarden::Stored + std::clone::Clone + std::marker::Send + 'static>(_0: u64) -> treewarden_app::Snapshots<S> where S:  { <treewarden_app::Snapshots<S>>::every(_0) }
fn f325<S: >(it: treewarden_app::Snapshots<S>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where S:  { it }
use treewarden_app::StdError as _;
fn f326(it: treewarden_app::StdError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_app::StdErrorExt as _;
fn f327<T: , This: treewarden_app::StdErrorExt<T>>(_0: This) -> std::result::Result<T, treewarden_app::StdError> { <This as treewarden_app::StdErrorExt<T>>::std_err(_0) }
use treewarden_app::Stored as _;
use treewarden_app::Subscribe as _;
fn f328<'this, E: treewarden_app::DurableEntity, This: treewarden_app::Subscribe<E>>(_0: &'this This, _1: (impl std::convert::Into<treewarden_app::Position>)) -> treewarden_app::Subscription<E::Event> { <This as treewarden_app::Subscribe<E>>::subscribe(_0, _1) }
fn f329<'this, E: treewarden_app::DurableEntity, This: treewarden_app::Subscribe<E>>(_0: &'this This) -> treewarden_app::Subscription<E> where E: std::clone::Clone { <This as treewarden_app::Subscribe<E>>::states(_0) }
fn f330<'this, E: treewarden_app::DurableEntity, This: treewarden_app::Subscribe<E>, T: 'static>(_0: &'this This, _1: (impl std::ops::FnMut(& E) -> T + std::marker::Send + 'static)) -> treewarden_app::Subscription<T> { <This as treewarden_app::Subscribe<E>>::states_with::<T>(_0, _1) }
fn f331<'this, 'a, E: treewarden_app::DurableEntity, This: treewarden_app::Subscribe<E>>(_0: &'this This, _1: (impl std::ops::FnMut(& E) -> bool + std::marker::Send + 'a)) -> futures_core::future::BoxFuture<'a, std::result::Result<E, treewarden_app::SubscriptionError>> { <This as treewarden_app::Subscribe<E>>::wait_until(_0, _1) }
fn f332<'this, E: treewarden_app::DurableEntity, This: treewarden_app::Subscribe<E>>(_0: &'this This) -> futures_core::future::BoxFuture<'static, std::result::Result<treewarden_app::Position, treewarden_app::SubscriptionError>> { <This as treewarden_app::Subscribe<E>>::current_position(_0) }
use treewarden_app::Subscription as _;
async fn f333<'this, T: >(_0: &'this mut treewarden_app::Subscription<T>) -> std::result::Result<treewarden_app::Update<T>, treewarden_app::SubscriptionError> where T:  { <treewarden_app::Subscription<T>>::recv(_0).await }
fn f334<T: >(_0: treewarden_app::Subscription<T>) -> futures_core::stream::BoxStream<'static, std::string::String> where T: , T: serde::ser::Serialize + 'static { <treewarden_app::Subscription<T>>::into_json(_0) }
fn f335<T: >(it: treewarden_app::Subscription<T>) -> impl std::marker::Send + std::marker::Unpin + futures_core::stream::Stream<Item = std::result::Result<treewarden_app::Update<T>, treewarden_app::SubscriptionError>> + std::fmt::Debug where T:  { it }
use treewarden_app::SubscriptionError as _;
fn f336() -> treewarden_app::SubscriptionError { treewarden_app::SubscriptionError::Deleted {  } }
fn f337(_first: u64) -> treewarden_app::SubscriptionError { treewarden_app::SubscriptionError::Trimmed { first: _first } }
fn f338() -> treewarden_app::SubscriptionError { treewarden_app::SubscriptionError::HistoryLost {  } }
fn f339(_0: std::string::String) -> treewarden_app::SubscriptionError { treewarden_app::SubscriptionError::Unreadable { 0: _0 } }
fn f340(_0: usize) -> treewarden_app::SubscriptionError { treewarden_app::SubscriptionError::TooMany { 0: _0 } }
fn f341() -> treewarden_app::SubscriptionError { treewarden_app::SubscriptionError::Stopped {  } }
fn f342() -> treewarden_app::SubscriptionError { treewarden_app::SubscriptionError::InvalidPosition {  } }
fn f343(_0: usize) -> treewarden_app::SubscriptionError { treewarden_app::SubscriptionError::KeyTooLong { 0: _0 } }
fn f344(it: treewarden_app::SubscriptionError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display + axum_core::response::IntoResponse { it }
use treewarden_app::Suspect as _;
fn f345(it: treewarden_app::Suspect) -> std::string::String { it.id }
fn f346(it: treewarden_app::Suspect) -> std::string::String { it.target }
fn f347(it: treewarden_app::Suspect) -> std::string::String { it.work }
fn f348(it: treewarden_app::Suspect) -> u32 { it.crashes }
fn f349(it: treewarden_app::Suspect) -> bool { it.is_quarantined }
fn f350(it: treewarden_app::Suspect) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f351<'de>(it: treewarden_app::Suspect) -> impl serde::de::Deserialize<'de> { it }
use treewarden_app::Update as _;
fn f352<T: >(it: treewarden_app::Update<T>) -> treewarden_app::Position { it.position }
fn f353<T: >(it: treewarden_app::Update<T>) -> T { it.value }
fn f354<T: >(it: treewarden_app::Update<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f355<T: >(it: treewarden_app::Update<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f356<T: >(it: treewarden_app::Update<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f357<T: std::clone::Clone>(it: treewarden_app::Update<T>) -> impl std::clone::Clone where T:  { it }
fn f358<T: std::fmt::Debug>(it: treewarden_app::Update<T>) -> impl std::fmt::Debug where T:  { it }
fn f359<T: std::cmp::PartialEq>(it: treewarden_app::Update<T>) -> impl std::cmp::PartialEq where T:  { it }
fn f360<T: std::cmp::Eq>(it: treewarden_app::Update<T>) -> impl std::cmp::Eq where T:  { it }
fn f361<T: >(it: treewarden_app::Update<T>) -> impl serde::ser::Serialize where T: serde::ser::Serialize, T:  { it }
use treewarden_app::View as _;
fn f362<'this, E: treewarden_app::DurableEntity, Row: treewarden::Stored>(_0: &'this treewarden_app::View<E, Row>, _1: (impl treewarden_app::IntoKey<E::Key>)) -> (impl std::future::Future<Output = std::result::Result<std::option::Option<Row>, treewarden_app::ReadModelError>> + std::marker::Send) where E: , Row:  { <treewarden_app::View<E, Row>>::get(_0, _1) }
async fn f363<'this, E: treewarden_app::DurableEntity, Row: treewarden::Stored>(_0: &'this treewarden_app::View<E, Row>, _1: std::option::Option<& str>, _2: usize) -> std::result::Result<treewarden_app::Page<E::Key, Row>, treewarden_app::ReadModelError> where E: , Row:  { <treewarden_app::View<E, Row>>::list(_0, _1, _2).await }
fn f364<E: , Row: >(it: treewarden_app::View<E, Row>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::ops::Deref<Target = treewarden_app::ReadModel> + std::clone::Clone + std::fmt::Debug where E: , Row:  { it }
use treewarden_app::WriteToken as _;
fn f365<'this>(_0: &'this mut treewarden_app::WriteToken, _1: & treewarden_app::WriteToken) { <treewarden_app::WriteToken>::merge(_0, _1) }
fn f366(it: treewarden_app::WriteToken) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::str::FromStr<Err = treewarden_app::ReadModelError> + serde::ser::Serialize + axum_core::response::IntoResponseParts<Error = std::convert::Infallible> { it }
fn f367<'de>(it: treewarden_app::WriteToken) -> impl serde::de::Deserialize<'de> { it }
fn f368<S: std::marker::Sync>(it: treewarden_app::WriteToken) -> impl axum_core::extract::FromRequestParts<S, Rejection = treewarden_app::ReadModelError> { it }
use treewarden_app::prelude as _;
use treewarden_app::prelude::ActivityContext as _;
use treewarden_app::prelude::ActivityError as _;
use treewarden_app::prelude::ActivityOptions as _;
use treewarden_app::prelude::App as _;
use treewarden_app::prelude::AppConfig as _;
use treewarden_app::prelude::CallError as _;
use treewarden_app::prelude::Context as _;
use treewarden_app::prelude::Delivery as _;
use treewarden_app::prelude::Entities as _;
use treewarden_app::prelude::EntityOptions as _;
use treewarden_app::prelude::Failure as _;
use treewarden_app::prelude::IdempotencyKey as _;
use treewarden_app::prelude::Index as _;
use treewarden_app::prelude::NotDelivered as _;
use treewarden_app::prelude::Outcome as _;
use treewarden_app::prelude::Page as _;
use treewarden_app::prelude::PageRequest as _;
use treewarden_app::prelude::Position as _;
use treewarden_app::prelude::Presence as _;
use treewarden_app::prelude::Schedule as _;
use treewarden_app::prelude::ServerSentEvents as _;
use treewarden_app::prelude::ShutdownSignal as _;
use treewarden_app::prelude::StdErrorExt as _;
use treewarden_app::prelude::Stored as _;
use treewarden_app::prelude::Subscribe as _;
use treewarden_app::prelude::SubscriptionError as _;
use treewarden_app::prelude::View as _;
use treewarden_app::prelude::WriteToken as _;
use treewarden_app::testkit as _;
use treewarden_app::testkit::NodeFault as _;
use treewarden_app::testkit::Simulation as _;
use treewarden_app::testkit::SimulationRun as _;
use treewarden_app::testkit::TestClient as _;
use treewarden_app::testkit::TestCluster as _;
use treewarden_app::testkit::TestClusterBuilder as _;
use treewarden_app::testkit::TestDatabase as _;
use treewarden_app::testkit::simulate as _;
