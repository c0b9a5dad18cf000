//! What `treewarden` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden::HealthChecks as _;
fn f1<'this>(_0: &'this treewarden::HealthChecks, _1: (impl std::ops::Fn() -> std::option::Option<std::vec::Vec<treewarden::HealthProblem>> + std::marker::Send + std::marker::Sync + 'static)) { <treewarden::HealthChecks>::add(_0, _1) }
fn f2<'this>(_0: &'this treewarden::HealthChecks) -> std::vec::Vec<treewarden::HealthProblem> { <treewarden::HealthChecks>::read(_0) }
fn f3<'this>(_0: &'this treewarden::HealthChecks) -> bool { <treewarden::HealthChecks>::is_ready(_0) }
fn f4(it: treewarden::HealthChecks) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden::HealthProblem as _;
fn f5(it: treewarden::HealthProblem) -> std::string::String { it.component }
fn f6(it: treewarden::HealthProblem) -> std::string::String { it.reason }
fn f7(it: treewarden::HealthProblem) -> std::option::Option<std::string::String> { it.detail }
fn f8(it: treewarden::HealthProblem) -> bool { it.blocks_readiness }
fn f9(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::convert::Into<std::string::String>)) -> treewarden::HealthProblem { <treewarden::HealthProblem>::not_ready(_0, _1) }
fn f10(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::convert::Into<std::string::String>)) -> treewarden::HealthProblem { <treewarden::HealthProblem>::degraded(_0, _1) }
fn f11(_0: treewarden::HealthProblem, _1: (impl std::fmt::Display)) -> treewarden::HealthProblem { <treewarden::HealthProblem>::with_detail(_0, _1) }
fn f12(it: treewarden::HealthProblem) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden::Stored as _;
fn f13<'this, This: treewarden::Stored>(_0: &'this This) -> (&'static str,u32,) { <This as treewarden::Stored>::format(_0) }
fn f14<'this, This: treewarden::Stored>(_0: &'this This, _1: & mut std::vec::Vec<u8>) -> std::result::Result<(), treewarden_persistence::actor::CodecError> { <This as treewarden::Stored>::encode(_0, _1) }
fn f15<This: treewarden::Stored>(_0: & str, _1: u32, _2: & [u8]) -> std::result::Result<This, treewarden_persistence::actor::CodecError> { <This as treewarden::Stored>::decode(_0, _1, _2) }
use treewarden::app as _;
use treewarden::app::Admin as _;
async fn f16<'this>(_0: &'this treewarden::app::Admin) -> std::result::Result<(), treewarden_sharding::AdminError> { <treewarden::app::Admin>::purge(_0).await }
fn f17(it: treewarden::app::Admin) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden::app::AdminError as _;
use treewarden::app::App as _;
fn f18<'this>(_0: &'this treewarden::app::App) -> treewarden::app::Admin { <treewarden::app::App>::admin(_0) }
async fn f19(_0: & treewarden_runtime::System, _1: treewarden::app::AppConfig) -> std::result::Result<treewarden::app::App, treewarden::app::AppError> { <treewarden::app::App>::open(_0, _1).await }
fn f20<'this, E: treewarden::app::DurableEntity>(_0: &'this mut treewarden::app::App) -> std::result::Result<treewarden::app::Entities<E>, treewarden::app::AppError> { <treewarden::app::App>::entities::<E>(_0) }
fn f21<'this, E: treewarden::app::DurableEntity>(_0: &'this mut treewarden::app::App, _1: treewarden::app::EntityOptions) -> std::result::Result<treewarden::app::Entities<E>, treewarden::app::AppError> { <treewarden::app::App>::entities_with::<E>(_0, _1) }
fn f22<'this, T: std::marker::Send + std::marker::Sync + 'static>(_0: &'this mut treewarden::app::App, _1: T) { <treewarden::app::App>::provide::<T>(_0, _1) }
fn f23<'this>(_0: &'this mut treewarden::app::App, _1: (impl std::convert::Into<treewarden_supervisor::Child>)) { <treewarden::app::App>::supervise(_0, _1) }
fn f24(_0: treewarden::app::App) -> treewarden_supervisor::Child { <treewarden::app::App>::child(_0) }
fn f25<'this>(_0: &'this treewarden::app::App) -> &'this treewarden_runtime::System { <treewarden::app::App>::system(_0) }
fn f26<'this>(_0: &'this treewarden::app::App) -> std::option::Option<&'this std::sync::Arc<treewarden_cluster::Node>> { <treewarden::app::App>::node(_0) }
fn f27<'this>(_0: &'this treewarden::app::App) -> std::option::Option<&'this treewarden_consensus::Consensus> { <treewarden::app::App>::consensus(_0) }
fn f28<'this>(_0: &'this treewarden::app::App) -> std::option::Option<&'this treewarden_sharding::Sharding> { <treewarden::app::App>::sharding(_0) }
fn f29<'this>(_0: &'this treewarden::app::App) -> std::option::Option<&'this treewarden_volumes::Volumes> { <treewarden::app::App>::volumes(_0) }
fn f30<'this, T: treewarden::Stored + std::marker::Send + 'static>(_0: &'this mut treewarden::app::App, _1: & str, _2: (impl treewarden::app::OutboxHandler<T>)) -> std::result::Result<(), treewarden::app::AppError> { <treewarden::app::App>::outbox::<T>(_0, _1, _2) }
fn f31<'this, T: treewarden::Stored + std::marker::Send + 'static>(_0: &'this mut treewarden::app::App, _1: & str, _2: treewarden::app::SenderOptions, _3: (impl treewarden::app::OutboxHandler<T>)) -> std::result::Result<(), treewarden::app::AppError> { <treewarden::app::App>::outbox_with::<T>(_0, _1, _2, _3) }
fn f32<'this, M: treewarden::app::PostgresReadModel>(_0: &'this mut treewarden::app::App, _1: & treewarden::app::Entities<M::Entity>, _2: (impl std::convert::Into<treewarden::app::ReadModelOptions>), _3: & treewarden::app::PostgresTarget, _4: M) -> std::result::Result<treewarden::app::ReadModel, treewarden::app::AppError> { <treewarden::app::App>::postgres_read_model::<M>(_0, _1, _2, _3, _4) }
fn f33<'this, E: , Row: >(_0: &'this mut treewarden::app::App, _1: & treewarden::app::Entities<E>, _2: (impl std::convert::Into<treewarden::app::ReadModelOptions>), _3: (impl std::ops::Fn(& mut std::option::Option<Row>, & E::Key, & E::Event) + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden::app::View<E, Row>, treewarden::app::AppError> where E: treewarden::app::DurableEntity, Row: treewarden::Stored + 'static { <treewarden::app::App>::view::<E, Row>(_0, _1, _2, _3) }
async fn f34(_0: & str, _1: (impl std::ops::AsyncFnOnce(& mut treewarden::app::App) -> std::result::Result<axum::routing::Router, treewarden_runtime::Failure>)) -> std::process::ExitCode { <treewarden::app::App>::run(_0, _1).await }
fn f35(it: treewarden::app::App) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden::app::AppConfig as _;
fn f36(_0: (impl std::convert::Into<std::string::String>)) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::new(_0) }
fn f37(_0: (impl std::convert::Into<std::string::String>)) -> std::result::Result<treewarden::app::AppConfig, treewarden::app::AppError> { <treewarden::app::AppConfig>::from_env(_0) }
fn f38(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::iter::IntoIterator<Item = ((impl std::convert::Into<std::ffi::os_str::OsString>),(impl std::convert::Into<std::ffi::os_str::OsString>),)>)) -> std::result::Result<treewarden::app::AppConfig, treewarden::app::AppError> { <treewarden::app::AppConfig>::from_variables(_0, _1) }
fn f39(_0: treewarden::app::AppConfig, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::data_dir(_0, _1) }
fn f40(_0: treewarden::app::AppConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::database_url(_0, _1) }
fn f41(_0: treewarden::app::AppConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::database_schema(_0, _1) }
fn f42(_0: treewarden::app::AppConfig, _1: treewarden_cluster::NodeConfig) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::node(_0, _1) }
fn f43(_0: treewarden::app::AppConfig, _1: usize) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::replicas(_0, _1) }
fn f44(_0: treewarden::app::AppConfig, _1: std::time::Duration) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::session(_0, _1) }
fn f45(_0: treewarden::app::AppConfig, _1: std::time::Duration) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::call_timeout(_0, _1) }
fn f46(_0: treewarden::app::AppConfig, _1: std::time::Duration) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::idempotency_retention(_0, _1) }
fn f47(_0: treewarden::app::AppConfig, _1: usize) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::idempotency_keys_max(_0, _1) }
fn f48(_0: treewarden::app::AppConfig, _1: usize) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::backlog_max(_0, _1) }
fn f49(_0: treewarden::app::AppConfig, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::backup_dir(_0, _1) }
fn f50(_0: treewarden::app::AppConfig, _1: std::time::Duration) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::backup_every(_0, _1) }
fn f51(_0: treewarden::app::AppConfig, _1: std::time::Duration) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::backup_keep(_0, _1) }
fn f52(_0: treewarden::app::AppConfig, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::restore_from(_0, _1) }
fn f53(_0: treewarden::app::AppConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::restore_id(_0, _1) }
fn f54(_0: treewarden::app::AppConfig, _1: std::net::SocketAddr) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::listen(_0, _1) }
fn f55(_0: treewarden::app::AppConfig, _1: std::net::SocketAddr) -> treewarden::app::AppConfig { <treewarden::app::AppConfig>::operate(_0, _1) }
fn f56(it: treewarden::app::AppConfig) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden::app::AppError as _;
fn f57(_0: treewarden::config::ConfigError) -> treewarden::app::AppError { treewarden::app::AppError::Config { 0: _0 } }
fn f58(_0: treewarden_cluster::node::NodeFileError) -> treewarden::app::AppError { treewarden::app::AppError::NodeFile { 0: _0 } }
fn f59(_0: treewarden_cluster::NodeError) -> treewarden::app::AppError { treewarden::app::AppError::Node { 0: _0 } }
fn f60(_0: treewarden_persistence::storage::StorageError) -> treewarden::app::AppError { treewarden::app::AppError::Database { 0: _0 } }
fn f61(_0: std::string::String) -> treewarden::app::AppError { treewarden::app::AppError::Invalid { 0: _0 } }
fn f62(_0: std::string::String) -> treewarden::app::AppError { treewarden::app::AppError::OtherData { 0: _0 } }
fn f63(_path: std::path::PathBuf, _error: std::io::Error) -> treewarden::app::AppError { treewarden::app::AppError::Io { path: _path, error: _error } }
fn f64(it: treewarden::app::AppError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden::config::ConfigError> + std::convert::From<treewarden_cluster::node::NodeFileError> + std::convert::From<treewarden_cluster::NodeError> + std::convert::From<treewarden_persistence::storage::StorageError> { it }
use treewarden::app::Call as _;
fn f65<E: treewarden::app::DurableEntity, R: >(_0: treewarden::app::Call<E, R>, _1: std::time::Duration) -> treewarden::app::Call<E, R> where E: , R:  { <treewarden::app::Call<E, R>>::timeout(_0, _1) }
fn f66<E: treewarden::app::DurableEntity, R: >(_0: treewarden::app::Call<E, R>, _1: (impl std::convert::Into<treewarden::app::IdempotencyKey>)) -> treewarden::app::Call<E, R> where E: , R:  { <treewarden::app::Call<E, R>>::idempotency_key(_0, _1) }
fn f67<E: , R: >(it: treewarden::app::Call<E, R>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin where E: , R:  { it }
fn f68<E: treewarden::app::DurableEntity, R: serde::de::DeserializeOwned + 'static>(it: treewarden::app::Call<E, R>) -> impl std::future::IntoFuture<Output = std::result::Result<R, treewarden::app::CallError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden::app::Call<E, R> as std::future::IntoFuture>::Output> + std::marker::Send)>>> where E: , R:  { it }
fn f69<E: treewarden::app::DurableEntity, R: >(it: treewarden::app::Call<E, R>) -> impl std::fmt::Debug where E: , R:  { it }
use treewarden::app::CallError as _;
fn f70(_0: treewarden_runtime::AskError) -> treewarden::app::CallError { treewarden::app::CallError::Ask { 0: _0 } }
fn f71(_0: std::string::String) -> treewarden::app::CallError { treewarden::app::CallError::Rejected { 0: _0 } }
fn f72(_0: std::string::String) -> treewarden::app::CallError { treewarden::app::CallError::UnknownCommand { 0: _0 } }
fn f73(_0: std::string::String) -> treewarden::app::CallError { treewarden::app::CallError::BadReply { 0: _0 } }
fn f74(_0: std::string::String) -> treewarden::app::CallError { treewarden::app::CallError::Busy { 0: _0 } }
fn f75(_0: std::string::String) -> treewarden::app::CallError { treewarden::app::CallError::InvalidKey { 0: _0 } }
fn f76() -> treewarden::app::CallError { treewarden::app::CallError::KeyReused {  } }
fn f77<'this>(_0: &'this treewarden::app::CallError) -> bool { <treewarden::app::CallError>::is_safe_to_retry(_0) }
fn f78(it: treewarden::app::CallError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display + std::convert::From<treewarden_runtime::AskError> + axum_core::response::IntoResponse { it }
use treewarden::app::Context as _;
fn f79<'this, E: treewarden::app::DurableEntity>(_0: &'this treewarden::app::Context<E>) -> &'this E::Key where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::key(_0) }
fn f80<'this, E: treewarden::app::DurableEntity>(_0: &'this mut treewarden::app::Context<E>, _1: E::Event) where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::persist(_0, _1) }
fn f81<'this, E: treewarden::app::DurableEntity>(_0: &'this mut treewarden::app::Context<E>) where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::delete(_0) }
fn f82<'this, E: treewarden::app::DurableEntity>(_0: &'this mut treewarden::app::Context<E>, _1: & (impl serde::ser::Serialize)) where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::reply(_0, _1) }
fn f83<'this, E: treewarden::app::DurableEntity, T: treewarden::app::DurableEntity>(_0: &'this mut treewarden::app::Context<E>, _1: treewarden::app::Call<T, ()>) where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::send::<T>(_0, _1) }
fn f84<'this, E: treewarden::app::DurableEntity>(_0: &'this mut treewarden::app::Context<E>, _1: (impl std::convert::Into<std::string::String>), _2: std::time::Duration, _3: treewarden::app::Call<E, ()>) where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::timer(_0, _1, _2, _3) }
fn f85<'this, E: treewarden::app::DurableEntity>(_0: &'this mut treewarden::app::Context<E>, _1: (impl std::convert::Into<std::string::String>), _2: std::time::Duration, _3: treewarden::app::Call<E, ()>) where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::periodic_timer(_0, _1, _2, _3) }
fn f86<'this, E: treewarden::app::DurableEntity>(_0: &'this mut treewarden::app::Context<E>, _1: (impl std::convert::Into<std::string::String>)) where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::cancel_timer(_0, _1) }
fn f87<'this, E: treewarden::app::DurableEntity, T: treewarden::Stored + 'static>(_0: &'this mut treewarden::app::Context<E>, _1: T) where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::deliver::<T>(_0, _1) }
fn f88<'this, E: treewarden::app::DurableEntity, T: treewarden::Stored + 'static>(_0: &'this mut treewarden::app::Context<E>, _1: T) where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::deliver_in_order::<T>(_0, _1) }
fn f89<'this, E: treewarden::app::DurableEntity, T: treewarden::app::DurableEntity>(_0: &'this treewarden::app::Context<E>, _1: (impl treewarden::app::IntoKey<T::Key>)) -> T::Client where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::of::<T>(_0, _1) }
fn f90<'this, E: treewarden::app::DurableEntity>(_0: &'this treewarden::app::Context<E>) -> E::Client where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::myself(_0) }
fn f91<'this, E: treewarden::app::DurableEntity, T: 'static>(_0: &'this treewarden::app::Context<E>) -> &'this T where E: treewarden::app::DurableEntity { <treewarden::app::Context<E>>::resource::<T>(_0) }
fn f92<E: >(it: treewarden::app::Context<E>) -> impl std::marker::Send where E: treewarden::app::DurableEntity { it }
fn f93<E: >(it: treewarden::app::Context<E>) -> impl std::marker::Sync where <E as treewarden::app::DurableEntity>::Event: std::marker::Sync, E: treewarden::app::DurableEntity { it }
fn f94<E: >(it: treewarden::app::Context<E>) -> impl std::marker::Unpin where <E as treewarden::app::DurableEntity>::Event: std::marker::Unpin, E: treewarden::app::DurableEntity { it }
fn f95<E: treewarden::app::DurableEntity>(it: treewarden::app::Context<E>) -> impl std::fmt::Debug where E: treewarden::app::DurableEntity { it }
use treewarden::app::Delivery as _;
fn f96<T: >(it: treewarden::app::Delivery<T>) -> T { it.message }
fn f97<T: >(it: treewarden::app::Delivery<T>) -> treewarden_resilience::IdempotencyKey { it.key }
fn f98<T: >(it: treewarden::app::Delivery<T>) -> u32 { it.attempt }
fn f99<T: >(it: treewarden::app::Delivery<T>) -> std::time::SystemTime { it.queued_at }
fn f100<T: >(it: treewarden::app::Delivery<T>) -> std::option::Option<std::sync::Arc<str>> { it.order }
fn f101<T: >(it: treewarden::app::Delivery<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f102<T: >(it: treewarden::app::Delivery<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f103<T: >(it: treewarden::app::Delivery<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f104<T: std::clone::Clone>(it: treewarden::app::Delivery<T>) -> impl std::clone::Clone where T:  { it }
fn f105<T: std::fmt::Debug>(it: treewarden::app::Delivery<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden::app::DurableEntity as _;
fn f106<This: treewarden::app::DurableEntity>() -> &'static str { <This as treewarden::app::DurableEntity>::NAME }
fn f107<This: treewarden::app::DurableEntity>() -> treewarden::app::Model { <This as treewarden::app::DurableEntity>::MODEL }
fn f108<'this, This: treewarden::app::DurableEntity>(_0: &'this mut This, _1: & This::Event) { <This as treewarden::app::DurableEntity>::apply(_0, _1) }
fn f109<'this, This: treewarden::app::DurableEntity>(_0: &'this mut This, _1: This::Event) { <This as treewarden::app::DurableEntity>::apply_owned(_0, _1) }
fn f110<'this, This: treewarden::app::DurableEntity>(_0: &'this This, _1: This::Command, _2: & mut treewarden::app::Context<This>) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden::app::DurableEntity>::handle(_0, _1, _2) }
fn f111<This: treewarden::app::DurableEntity>() -> treewarden::app::Snapshots<This> { <This as treewarden::app::DurableEntity>::snapshots() }
use treewarden::app::Entities as _;
async fn f112<'this, E: treewarden::app::DurableEntity>(_0: &'this treewarden::app::Entities<E>, _1: std::option::Option<& str>, _2: usize) -> std::result::Result<treewarden_sharding::KeyPage, treewarden_sharding::AdminError> where E:  { <treewarden::app::Entities<E>>::keys(_0, _1, _2).await }
fn f113<'this, E: treewarden::app::DurableEntity>(_0: &'this treewarden::app::Entities<E>, _1: (impl treewarden::app::IntoKey<E::Key>), _2: u64, _3: usize) -> (impl std::future::Future<Output = std::result::Result<treewarden_sharding::EventPage, treewarden_sharding::AdminError>> + std::marker::Send) where E:  { <treewarden::app::Entities<E>>::events(_0, _1, _2, _3) }
fn f114<'this, E: treewarden::app::DurableEntity>(_0: &'this treewarden::app::Entities<E>, _1: (impl treewarden::app::IntoKey<E::Key>)) -> E::Client where E:  { <treewarden::app::Entities<E>>::of(_0, _1) }
fn f115<'this, E: treewarden::app::DurableEntity>(_0: &'this treewarden::app::Entities<E>, _1: (impl treewarden::app::IntoKey<E::Key>)) -> treewarden::app::Call<E, ()> where E:  { <treewarden::app::Entities<E>>::delete(_0, _1) }
fn f116<E: >(it: treewarden::app::Entities<E>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone where E:  { it }
fn f117<E: treewarden::app::DurableEntity>(it: treewarden::app::Entities<E>) -> impl std::fmt::Debug where E:  { it }
use treewarden::app::EntityOptions as _;
fn f118() -> treewarden::app::EntityOptions { <treewarden::app::EntityOptions>::new() }
fn f119(_0: treewarden::app::EntityOptions, _1: (impl std::convert::Into<std::option::Option<std::time::Duration>>)) -> treewarden::app::EntityOptions { <treewarden::app::EntityOptions>::idle_after(_0, _1) }
fn f120(_0: treewarden::app::EntityOptions, _1: usize) -> treewarden::app::EntityOptions { <treewarden::app::EntityOptions>::active_max(_0, _1) }
fn f121(_0: treewarden::app::EntityOptions, _1: usize) -> treewarden::app::EntityOptions { <treewarden::app::EntityOptions>::queue(_0, _1) }
fn f122(it: treewarden::app::EntityOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden::app::EntityRef as _;
fn f123<'this, E: treewarden::app::DurableEntity>(_0: &'this treewarden::app::EntityRef<E>) -> &'this str where E:  { <treewarden::app::EntityRef<E>>::key(_0) }
fn f124<'this, E: treewarden::app::DurableEntity, R: >(_0: &'this treewarden::app::EntityRef<E>, _1: E::Command) -> treewarden::app::Call<E, R> where E:  { <treewarden::app::EntityRef<E>>::call::<R>(_0, _1) }
fn f125<E: >(it: treewarden::app::EntityRef<E>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone where E:  { it }
fn f126<E: treewarden::app::DurableEntity>(it: treewarden::app::EntityRef<E>) -> impl std::fmt::Debug where E:  { it }
use treewarden::app::EventPage as _;
use treewarden::app::IdempotencyKey as _;
fn f127<'this>(_0: &'this treewarden::app::IdempotencyKey) -> std::option::Option<&'this str> { <treewarden::app::IdempotencyKey>::as_str(_0) }
fn f128(it: treewarden::app::IdempotencyKey) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<std::string::String> + std::convert::From<treewarden_resilience::IdempotencyKey> { it }
fn f129<'with>(it: treewarden::app::IdempotencyKey) -> impl std::convert::From<&'with std::string::String> + std::convert::From<&'with str> { it }
fn f130<T: std::convert::Into<treewarden::app::IdempotencyKey>>(it: treewarden::app::IdempotencyKey) -> impl std::convert::From<std::option::Option<T>> { it }
fn f131<S: std::marker::Sync>(it: treewarden::app::IdempotencyKey) -> impl axum_core::extract::FromRequestParts<S, Rejection = treewarden::app::CallError> { it }
use treewarden::app::IntoKey as _;
fn f132<K: , This: treewarden::app::IntoKey<K>>(_0: This) -> std::string::String { <This as treewarden::app::IntoKey<K>>::into_text(_0) }
use treewarden::app::KeyPage as _;
use treewarden::app::Model as _;
fn f133() -> treewarden::app::Model { treewarden::app::Model::EventSourced {  } }
fn f134() -> treewarden::app::Model { treewarden::app::Model::StateStored {  } }
fn f135(it: treewarden::app::Model) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden::app::NotDelivered as _;
fn f136(_0: (impl std::fmt::Display)) -> treewarden::app::NotDelivered { <treewarden::app::NotDelivered>::permanent(_0) }
fn f137(_0: (impl std::fmt::Display)) -> treewarden::app::NotDelivered { <treewarden::app::NotDelivered>::transient(_0) }
fn f138(_0: (impl std::fmt::Display)) -> treewarden::app::NotDelivered { <treewarden::app::NotDelivered>::for_good(_0) }
fn f139(_0: (impl std::fmt::Display)) -> treewarden::app::NotDelivered { <treewarden::app::NotDelivered>::for_now(_0) }
fn f140(_0: treewarden::app::NotDelivered, _1: std::time::Duration) -> treewarden::app::NotDelivered { <treewarden::app::NotDelivered>::retry_after(_0, _1) }
fn f141(it: treewarden::app::NotDelivered) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
fn f142<E: std::error::Error>(it: treewarden::app::NotDelivered) -> impl std::convert::From<E> { it }
use treewarden::app::OutboxHandler as _;
fn f143<T: , This: treewarden::app::OutboxHandler<T>>(_0: This, _1: treewarden::app::Delivery<T>) -> (impl std::future::Future<Output = std::result::Result<(), treewarden::app::NotDelivered>> + std::marker::Send) { <This as treewarden::app::OutboxHandler<T>>::attempt(_0, _1) }
use treewarden::app::Page as _;
fn f144<Key: , Row: >(it: treewarden::app::Page<Key, Row>) -> std::vec::Vec<(Key,Row,)> { it.rows }
fn f145<Key: , Row: >(it: treewarden::app::Page<Key, Row>) -> std::option::Option<std::string::String> { it.next }
fn f146<Key: , Row: >(it: treewarden::app::Page<Key, Row>) -> impl std::marker::Send where Key: std::marker::Send, Row: std::marker::Send, Key: , Row:  { it }
fn f147<Key: , Row: >(it: treewarden::app::Page<Key, Row>) -> impl std::marker::Sync where Key: std::marker::Sync, Row: std::marker::Sync, Key: , Row:  { it }
fn f148<Key: , Row: >(it: treewarden::app::Page<Key, Row>) -> impl std::marker::Unpin where Key: std::marker::Unpin, Row: std::marker::Unpin, Key: , Row:  { it }
fn f149<Key: std::clone::Clone, Row: std::clone::Clone>(it: treewarden::app::Page<Key, Row>) -> impl std::clone::Clone where Key: , Row:  { it }
fn f150<Key: std::fmt::Debug, Row: std::fmt::Debug>(it: treewarden::app::Page<Key, Row>) -> impl std::fmt::Debug where Key: , Row:  { it }
fn f151<Key: std::cmp::PartialEq, Row: std::cmp::PartialEq>(it: treewarden::app::Page<Key, Row>) -> impl std::cmp::PartialEq where Key: , Row:  { it }
fn f152<Key: std::cmp::Eq, Row: std::cmp::Eq>(it: treewarden::app::Page<Key, Row>) -> impl std::cmp::Eq where Key: , Row:  { it }
fn f153<Key: , Row: >(it: treewarden::app::Page<Key, Row>) -> impl serde::ser::Serialize where Key: serde::ser::Serialize, Row: serde::ser::Serialize, Key: , Row:  { it }
use treewarden::app::PostgresReadModel as _;
fn f154<'this, This: treewarden::app::PostgresReadModel>(_0: &'this This, _1: & tokio_postgres::Transaction<'_>) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden::app::PostgresReadModel>::reset(_0, _1) }
fn f155<'this, This: treewarden::app::PostgresReadModel>(_0: &'this This, _1: & tokio_postgres::Transaction<'_>, _2: & <This::Entity as treewarden::app::DurableEntity>::Key, _3: <This::Entity as treewarden::app::DurableEntity>::Event) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden::app::PostgresReadModel>::apply(_0, _1, _2, _3) }
fn f156<'this, This: treewarden::app::PostgresReadModel>(_0: &'this This, _1: & tokio_postgres::Transaction<'_>, _2: & <This::Entity as treewarden::app::DurableEntity>::Key) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send) { <This as treewarden::app::PostgresReadModel>::delete(_0, _1, _2) }
use treewarden::app::PostgresTarget as _;
fn f157(_0: & str) -> std::result::Result<treewarden::app::PostgresTarget, treewarden::app::AppError> { <treewarden::app::PostgresTarget>::new(_0) }
fn f158(_0: & str, _1: usize) -> std::result::Result<treewarden::app::PostgresTarget, treewarden::app::AppError> { <treewarden::app::PostgresTarget>::with_connections(_0, _1) }
fn f159(it: treewarden::app::PostgresTarget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden::app::ReadModel as _;
fn f160<'this>(_0: &'this treewarden::app::ReadModel) -> &'this str { <treewarden::app::ReadModel>::name(_0) }
async fn f161<'this>(_0: &'this treewarden::app::ReadModel) -> treewarden::app::ReadModelStatus { <treewarden::app::ReadModel>::status(_0).await }
async fn f162<'this>(_0: &'this treewarden::app::ReadModel) -> std::result::Result<(), treewarden::app::ReadModelError> { <treewarden::app::ReadModel>::caught_up(_0).await }
async fn f163<'this>(_0: &'this treewarden::app::ReadModel) -> std::result::Result<(), treewarden::app::ReadModelError> { <treewarden::app::ReadModel>::rebuild(_0).await }
fn f164(it: treewarden::app::ReadModel) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden::app::ReadModelError as _;
fn f165(_0: std::string::String) -> treewarden::app::ReadModelError { treewarden::app::ReadModelError::Unavailable { 0: _0 } }
fn f166(_0: usize) -> treewarden::app::ReadModelError { treewarden::app::ReadModelError::InvalidLimit { 0: _0 } }
fn f167(_0: std::string::String) -> treewarden::app::ReadModelError { treewarden::app::ReadModelError::BadRow { 0: _0 } }
fn f168(it: treewarden::app::ReadModelError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display + axum_core::response::IntoResponse { it }
use treewarden::app::ReadModelOptions as _;
fn f169(_0: (impl std::convert::Into<std::string::String>)) -> treewarden::app::ReadModelOptions { <treewarden::app::ReadModelOptions>::new(_0) }
fn f170(_0: treewarden::app::ReadModelOptions, _1: u32) -> treewarden::app::ReadModelOptions { <treewarden::app::ReadModelOptions>::version(_0, _1) }
fn f171(_0: treewarden::app::ReadModelOptions, _1: std::time::Duration) -> treewarden::app::ReadModelOptions { <treewarden::app::ReadModelOptions>::interval(_0, _1) }
fn f172(_0: treewarden::app::ReadModelOptions, _1: u64) -> treewarden::app::ReadModelOptions { <treewarden::app::ReadModelOptions>::keep(_0, _1) }
fn f173(_0: treewarden::app::ReadModelOptions, _1: std::time::Duration) -> treewarden::app::ReadModelOptions { <treewarden::app::ReadModelOptions>::stall_timeout(_0, _1) }
fn f174(_0: treewarden::app::ReadModelOptions) -> treewarden::app::ReadModelOptions { <treewarden::app::ReadModelOptions>::without_deleted(_0) }
fn f175(it: treewarden::app::ReadModelOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f176<'with>(it: treewarden::app::ReadModelOptions) -> impl std::convert::From<&'with str> { it }
use treewarden::app::ReadModelStatus as _;
fn f177(it: treewarden::app::ReadModelStatus) -> usize { it.stores }
fn f178(it: treewarden::app::ReadModelStatus) -> treewarden_persistence::follow::Lag { it.lag }
fn f179(it: treewarden::app::ReadModelStatus) -> std::collections::btree_map::BTreeMap<u16, std::string::String> { it.failing }
fn f180(it: treewarden::app::ReadModelStatus) -> std::collections::btree_map::BTreeMap<u16, std::string::String> { it.unreachable }
fn f181<'this>(_0: &'this treewarden::app::ReadModelStatus) -> bool { <treewarden::app::ReadModelStatus>::is_healthy(_0) }
fn f182(it: treewarden::app::ReadModelStatus) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden::app::SenderOptions as _;
fn f183() -> treewarden::app::SenderOptions { <treewarden::app::SenderOptions>::new() }
fn f184(_0: treewarden::app::SenderOptions, _1: usize) -> treewarden::app::SenderOptions { <treewarden::app::SenderOptions>::concurrency(_0, _1) }
fn f185(_0: treewarden::app::SenderOptions, _1: u32) -> treewarden::app::SenderOptions { <treewarden::app::SenderOptions>::attempts_max(_0, _1) }
fn f186(_0: treewarden::app::SenderOptions, _1: usize) -> treewarden::app::SenderOptions { <treewarden::app::SenderOptions>::memory(_0, _1) }
fn f187(_0: treewarden::app::SenderOptions, _1: treewarden_resilience::backoff::Backoff) -> treewarden::app::SenderOptions { <treewarden::app::SenderOptions>::backoff(_0, _1) }
fn f188(_0: treewarden::app::SenderOptions, _1: std::time::Duration) -> treewarden::app::SenderOptions { <treewarden::app::SenderOptions>::timeout(_0, _1) }
fn f189(_0: treewarden::app::SenderOptions, _1: std::sync::Arc<treewarden_resilience::budget::Budget>) -> treewarden::app::SenderOptions { <treewarden::app::SenderOptions>::budget(_0, _1) }
fn f190(_0: treewarden::app::SenderOptions, _1: std::sync::Arc<treewarden_resilience::breaker::Breaker>) -> treewarden::app::SenderOptions { <treewarden::app::SenderOptions>::breaker(_0, _1) }
fn f191<T: , F: , Fut: >(_0: treewarden::app::SenderOptions, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_persistence::outbox::Outbox<T>, _3: F) -> treewarden_supervisor::Child where T: treewarden::Stored + std::marker::Send + 'static, F: std::ops::Fn(treewarden::app::Delivery<T>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<(), treewarden::app::NotDelivered>> + std::marker::Send + 'static { <treewarden::app::SenderOptions>::child::<T, F, Fut>(_0, _1, _2, _3) }
fn f192(it: treewarden::app::SenderOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden::app::Snapshots as _;
fn f193<S: >() -> treewarden::app::Snapshots<S> where S:  { <treewarden::app::Snapshots<S>>::never() }
fn f194<S: >(_0: treewarden::app::Snapshots<S>, _1: u64) -> treewarden::app::Snapshots<S> where S:  { <treewarden::app::Snapshots<S>>::or_after_bytes(_0, _1) }
fn f195<S: >(_0: treewarden::app::Snapshots<S>, _1: std::time::Duration) -> treewarden::app::Snapshots<S> where S:  { <treewarden::app::Snapshots<S>>::or_after(_0, _1) }
fn f196<S: >(_0: treewarden::app::Snapshots<S>) -> treewarden::app::Snapshots<S> where S:  { <treewarden::app::Snapshots<S>>::delete_events(_0) }
fn f197<'this, S: >(_0: &'this treewarden::app::Snapshots<S>) -> bool where S:  { <treewarden::app::Snapshots<S>>::deletes_events(_0) }
fn f198<S: treewarden::Stored + std::clone::Clone + std::marker::Send + 'static>(_0: u64) -> treewarden::app::Snapshots<S> where S:  { <treewarden::app::Snapshots<S>>::every(_0) }
fn f199<S: >(it: treewarden::app::Snapshots<S>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where S:  { it }
use treewarden::app::Stored as _;
use treewarden::app::StoredEvent as _;
use treewarden::app::View as _;
fn f200<'this, E: treewarden::app::DurableEntity, Row: treewarden::Stored>(_0: &'this treewarden::app::View<E, Row>, _1: (impl treewarden::app::IntoKey<E::Key>)) -> (impl std::future::Future<Output = std::result::Result<std::option::Option<Row>, treewarden::app::ReadModelError>> + std::marker::Send) where E: , Row:  { <treewarden::app::View<E, Row>>::get(_0, _1) }
async fn f201<'this, E: treewarden::app::DurableEntity, Row: treewarden::Stored>(_0: &'this treewarden::app::View<E, Row>, _1: std::option::Option<& str>, _2: usize) -> std::result::Result<treewarden::app::Page<E::Key, Row>, treewarden::app::ReadModelError> where E: , Row:  { <treewarden::app::View<E, Row>>::list(_0, _1, _2).await }
fn f202<E: , Row: >(it: treewarden::app::View<E, Row>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::ops::Deref<Target = treewarden::app::ReadModel> + std::clone::Clone + std::fmt::Debug where E: , Row:  { it }
use treewarden::chaos::experiment::register_reports as _;
use treewarden::cluster::partition::StabilityWindow as _;
use treewarden::cluster::remote::DEPTH_MAX as _;
fn f223(it: treewarden::config::Sources) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden::entities::KeyTypeError as _;
use treewarden::entities::Location as _;
use treewarden::entities::accept_key_type as _;
use treewarden::leases::consul::TTL_MAX as _;
use treewarden::operate::HealthReason as _;
use treewarden::persistence::DamageKind as _;
use treewarden::persistence::FollowerRetention as _;
use treewarden::persistence::PurgeError as _;
use treewarden::persistence::actor::Model as _;
use treewarden::persistence::actor::cbor as _;
use treewarden::persistence::actor::cbor::DEPTH_MAX as _;
use treewarden::persistence::actor::cbor::check_format as _;
use treewarden::persistence::actor::cbor::decode as _;
use treewarden::persistence::actor::cbor::encode as _;
use treewarden::persistence::actor::cbor::encode_checked as _;
use treewarden::persistence::backup::StoreView as _;
use treewarden::persistence::backup::register as _;
use treewarden::persistence::backup::service as _;
use treewarden::persistence::backup::service::Archive as _;
use treewarden::persistence::backup::service::BackupConfig as _;
use treewarden::persistence::backup::service::Backups as _;
use treewarden::persistence::backup::service::RestoreSource as _;
use treewarden::persistence::backup::service::RestoreState as _;
use treewarden::persistence::backup::service::ServiceBackup as _;
use treewarden::persistence::backup::service::ServiceBackupError as _;
use treewarden::persistence::backup::service::ServiceBackupInfo as _;
use treewarden::persistence::follow::Change as _;
use treewarden::persistence::follow::DELETED as _;
use treewarden::persistence::follow::EventId as _;
use treewarden::persistence::follow::ParseCursorError as _;
use treewarden::persistence::follow::ProjectionError as _;
use treewarden::persistence::follow::ProjectionFailure as _;
use treewarden::persistence::follow::ProjectionHandle as _;
use treewarden::persistence::follow::ProjectionOptions as _;
use treewarden::persistence::standby::StoreReplica as _;
use treewarden::persistence::storage::AsyncReader as _;
use treewarden::persistence::storage::AsyncStorage as _;
use treewarden::persistence::storage::DurableEnd as _;
use treewarden::persistence::storage::Replicas as _;
use treewarden::persistence::storage::StorageFuture as _;
use treewarden::protection::register as _;
fn f268(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & (impl treewarden_resilience::status::Watch)) { treewarden::protection::register(_0, _1, _2) }
use treewarden::protection::register_adjustable as _;
fn f269(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & (impl treewarden::protection::Adjust)) { treewarden::protection::register_adjustable(_0, _1, _2) }
use treewarden::protection::register_call as _;
fn f270(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::convert::Into<std::string::String>), _3: & treewarden_resilience::retry::Retry) { treewarden::protection::register_call(_0, _1, _2, _3) }
use treewarden::resilience::status::MetricValue as _;
use treewarden::runtime::HealthChecks as _;
use treewarden::runtime::HealthProblem as _;
use treewarden::runtime::OverrunLocation as _;
use treewarden::runtime::SystemEvent as _;
use treewarden::runtime::protection::MetricValue as _;
use treewarden::sharding::Admin as _;
use treewarden::sharding::AdminError as _;
use treewarden::sharding::EntityLocation as _;
use treewarden::sharding::EventPage as _;
use treewarden::sharding::KeyPage as _;
use treewarden::sharding::Leaving as _;
use treewarden::sharding::RANGES as _;
use treewarden::sharding::StoredEvent as _;
use treewarden::sharding::range_of as _;
use treewarden::sharding::range_of_shard as _;
use treewarden::testkit::StoredSamples as _;
fn f277<T: treewarden::Stored + std::cmp::PartialEq + std::fmt::Debug>(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden::testkit::StoredSamples<T> where T:  { <treewarden::testkit::StoredSamples<T>>::new(_0) }
fn f278<T: treewarden::Stored + std::cmp::PartialEq + std::fmt::Debug>(_0: treewarden::testkit::StoredSamples<T>, _1: & str, _2: T) -> treewarden::testkit::StoredSamples<T> where T:  { <treewarden::testkit::StoredSamples<T>>::sample(_0, _1, _2) }
fn f279<T: treewarden::Stored + std::cmp::PartialEq + std::fmt::Debug>(_0: treewarden::testkit::StoredSamples<T>) where T:  { <treewarden::testkit::StoredSamples<T>>::check(_0) }
fn f280<T: >(it: treewarden::testkit::StoredSamples<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f281<T: >(it: treewarden::testkit::StoredSamples<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f282<T: >(it: treewarden::testkit::StoredSamples<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f283<T: std::fmt::Debug>(it: treewarden::testkit::StoredSamples<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden::testkit::TestCluster as _;
async fn f284<T: std::marker::Send + 'static>(_0: usize, _1: (impl std::ops::Fn(& mut treewarden::app::App) -> std::result::Result<T, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden::testkit::TestCluster<T>, treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::start(_0, _1).await }
fn f285<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: usize) -> &'this T where T:  { <treewarden::testkit::TestCluster<T>>::node(_0, _1) }
fn f286<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: usize) -> &'this treewarden_runtime::System where T:  { <treewarden::testkit::TestCluster<T>>::system(_0, _1) }
fn f287<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: usize) -> std::path::PathBuf where T:  { <treewarden::testkit::TestCluster<T>>::data_dir(_0, _1) }
fn f288<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>) -> std::vec::Vec<usize> where T:  { <treewarden::testkit::TestCluster<T>>::running(_0) }
fn f289<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: (impl std::fmt::Display)) -> std::option::Option<usize> where T:  { <treewarden::testkit::TestCluster<T>>::owner(_0, _1) }
fn f290<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) where T:  { <treewarden::testkit::TestCluster<T>>::kill(_0, _1) }
async fn f291<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) where T:  { <treewarden::testkit::TestCluster<T>>::stop(_0, _1).await }
async fn f292<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::restart(_0, _1).await }
async fn f293<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize, _2: (impl std::ops::Fn(& mut treewarden::app::App) -> std::result::Result<T, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::restart_with(_0, _1, _2).await }
async fn f294<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) -> std::result::Result<usize, treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::add(_0).await }
fn f295<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: & [usize]) where T:  { <treewarden::testkit::TestCluster<T>>::partition(_0, _1) }
fn f296<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) where T:  { <treewarden::testkit::TestCluster<T>>::heal(_0) }
async fn f297<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>) where T:  { <treewarden::testkit::TestCluster<T>>::ready(_0).await }
fn f298<T: >(it: treewarden::testkit::TestCluster<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f299<T: >(it: treewarden::testkit::TestCluster<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f300<T: >(it: treewarden::testkit::TestCluster<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f301<T: >(it: treewarden::testkit::TestCluster<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden::testkit::TestClusterBuilder as _;
fn f302(_0: usize) -> treewarden::testkit::TestClusterBuilder { <treewarden::testkit::TestClusterBuilder>::new(_0) }
fn f303(_0: treewarden::testkit::TestClusterBuilder, _1: (impl std::ops::Fn(treewarden::app::AppConfig) -> treewarden::app::AppConfig + std::marker::Send + std::marker::Sync + 'static)) -> treewarden::testkit::TestClusterBuilder { <treewarden::testkit::TestClusterBuilder>::configure(_0, _1) }
async fn f304<T: std::marker::Send + 'static>(_0: treewarden::testkit::TestClusterBuilder, _1: (impl std::ops::Fn(& mut treewarden::app::App) -> std::result::Result<T, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden::testkit::TestCluster<T>, treewarden_runtime::Failure> { <treewarden::testkit::TestClusterBuilder>::start::<T>(_0, _1).await }
fn f305(it: treewarden::testkit::TestClusterBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
