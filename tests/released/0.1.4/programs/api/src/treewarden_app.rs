//! What `treewarden_app` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f6<'this>(_0: &'this treewarden_app::ActivityContext) { <treewarden_app::ActivityContext>::heartbeat(_0) }
fn f8<'this>(_0: &'this treewarden_app::ActivityContext, _1: & (impl serde::ser::Serialize)) -> futures_core::future::BoxFuture<'this, std::result::Result<(), treewarden_app::ActivityError>> { <treewarden_app::ActivityContext>::broadcast(_0, _1) }
fn f20(_0: treewarden_app::ActivityOptions, _1: std::time::Duration) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::heartbeat_timeout(_0, _1) }
fn f25(_0: treewarden_app::ActivityOptions, _1: std::sync::Arc<treewarden_resilience::rate::Rate>) -> treewarden_app::ActivityOptions { <treewarden_app::ActivityOptions>::rate_limit(_0, _1) }
fn f51<'this>(_0: &'this mut treewarden_app::App, _1: & str, _2: u32) -> std::result::Result<(), treewarden_app::AppError> { <treewarden_app::App>::bulk(_0, _1, _2) }
fn f64<'this>(_0: &'this treewarden_app::AppConfig) -> std::result::Result<std::string::String, treewarden_app::AppError> { <treewarden_app::AppConfig>::show(_0) }
fn f71(_0: treewarden_app::AppConfig, _1: usize) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::database_connections(_0, _1) }
fn f72(_0: treewarden_app::AppConfig) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::cluster_on_postgres(_0) }
fn f73(_0: treewarden_app::AppConfig, _1: std::net::SocketAddr) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::cluster_listen(_0, _1) }
fn f74(_0: treewarden_app::AppConfig, _1: std::net::SocketAddr) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::cluster_advertise(_0, _1) }
fn f75(_0: treewarden_app::AppConfig, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::cluster_secrets(_0, _1) }
fn f78(_0: treewarden_app::AppConfig, _1: u16) -> treewarden_app::AppConfig { <treewarden_app::AppConfig>::volumes(_0, _1) }
use treewarden_app::Broadcast as _;
fn f108<T: >(_0: T) -> treewarden_app::Broadcast<T> { treewarden_app::Broadcast::Value { 0: _0 } }
fn f109<T: >(_activity: std::string::String) -> treewarden_app::Broadcast<T> { treewarden_app::Broadcast::Started { activity: _activity } }
fn f110<T: >() -> treewarden_app::Broadcast<T> { treewarden_app::Broadcast::Gap {  } }
fn f111<T: >(it: treewarden_app::Broadcast<T>) { match it { treewarden_app::Broadcast::Value { .. } => {}, treewarden_app::Broadcast::Started { .. } => {}, treewarden_app::Broadcast::Gap { .. } => {} } }
fn f112<T: >(it: treewarden_app::Broadcast<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f113<T: >(it: treewarden_app::Broadcast<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f114<T: >(it: treewarden_app::Broadcast<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f115<T: std::clone::Clone>(it: treewarden_app::Broadcast<T>) -> impl std::clone::Clone where T:  { it }
fn f116<T: std::fmt::Debug>(it: treewarden_app::Broadcast<T>) -> impl std::fmt::Debug where T:  { it }
fn f117<T: std::cmp::PartialEq>(it: treewarden_app::Broadcast<T>) -> impl std::cmp::PartialEq where T:  { it }
fn f118<T: std::cmp::Eq>(it: treewarden_app::Broadcast<T>) -> impl std::cmp::Eq where T:  { it }
fn f119<T: >(it: treewarden_app::Broadcast<T>) -> impl serde::ser::Serialize where T: serde::ser::Serialize, T:  { it }
fn f120<'de, T: >(it: treewarden_app::Broadcast<T>) -> impl serde::de::Deserialize<'de> where T: serde::de::Deserialize<'de>, T:  { it }
use treewarden_app::Broadcasts as _;
async fn f121<'this, T: serde::de::DeserializeOwned + 'static>(_0: &'this mut treewarden_app::Broadcasts<T>) -> std::option::Option<treewarden_app::Broadcast<T>> where T:  { <treewarden_app::Broadcasts<T>>::recv(_0).await }
fn f122<T: >(it: treewarden_app::Broadcasts<T>) -> impl std::marker::Send + std::marker::Unpin + futures_core::stream::Stream<Item = treewarden_app::Broadcast<T>> + std::fmt::Debug where T:  { it }
use treewarden_app::BulkCounts as _;
fn f123(it: treewarden_app::BulkCounts) -> u64 { it.handled }
fn f124(it: treewarden_app::BulkCounts) -> u64 { it.declined }
fn f125(it: treewarden_app::BulkCounts) -> u64 { it.skipped }
fn f126(it: treewarden_app::BulkCounts) -> u64 { it.discarded }
fn f127(it: treewarden_app::BulkCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f128<'de>(it: treewarden_app::BulkCounts) -> impl serde::de::Deserialize<'de> { it }
fn f147<'this, E: treewarden_app::DurableEntity, T: treewarden_app::DurableEntity, R: >(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::convert::Into<std::string::String>), _2: treewarden_app::Selection<T>, _3: (impl std::ops::FnOnce(& T::Client) -> treewarden_app::Call<T, R>), _4: (impl std::ops::FnOnce(& E::Client, treewarden_app::Outcome<treewarden_app::BulkCounts>) -> treewarden_app::Call<E, ()>)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::bulk::<T, R>(_0, _1, _2, _3, _4) }
fn f148<'this, E: treewarden_app::DurableEntity, T: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::convert::Into<std::string::String>), _2: treewarden_app::Selection<T>, _3: (impl std::ops::FnOnce(& E::Client, treewarden_app::Outcome<treewarden_app::BulkCounts>) -> treewarden_app::Call<E, ()>)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::bulk_delete::<T>(_0, _1, _2, _3) }
fn f149<'this, E: treewarden_app::DurableEntity, T: treewarden_app::DurableEntity, R: >(_0: &'this mut treewarden_app::Context<E>, _1: treewarden_app::Call<T, R>, _2: (impl std::ops::FnOnce(& E::Client, treewarden_app::Outcome<R>) -> treewarden_app::Call<E, ()>)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::request::<T, R>(_0, _1, _2) }
fn f150<'this, E: treewarden_app::DurableEntity, T: treewarden_app::DurableEntity, R: >(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::iter::IntoIterator<Item = treewarden_app::Call<T, R>>), _2: (impl std::ops::FnOnce(& E::Client, treewarden_app::Outcome<std::vec::Vec<R>>) -> treewarden_app::Call<E, ()>)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::request_all::<T, R>(_0, _1, _2) }
fn f152<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: (impl std::fmt::Display)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::set_tenant(_0, _1) }
fn f163<'this, E: treewarden_app::DurableEntity>(_0: &'this mut treewarden_app::Context<E>, _1: & (impl serde::ser::Serialize)) where E: treewarden_app::DurableEntity { <treewarden_app::Context<E>>::broadcast(_0, _1) }
fn f199<This: treewarden_app::DurableEntity>(_0: & This::Command) -> treewarden_app::Repeatable { <This as treewarden_app::DurableEntity>::repeatable(_0) }
fn f201<'this, This: treewarden_app::DurableEntity>(_0: &'this This) -> std::option::Option<std::string::String> { <This as treewarden_app::DurableEntity>::state_as_text(_0) }
use treewarden_app::History as _;
fn f222<'this, E: treewarden_app::DurableEntity, This: treewarden_app::History<E>>(_0: &'this This, _1: std::option::Option<u64>, _2: usize) -> futures_core::future::BoxFuture<'static, std::result::Result<treewarden_app::HistoryPage<E::Event>, treewarden_app::ReadModelError>> { <This as treewarden_app::History<E>>::events_after(_0, _1, _2) }
fn f223<'this, E: treewarden_app::DurableEntity, This: treewarden_app::History<E>>(_0: &'this This, _1: std::option::Option<u64>, _2: usize) -> futures_core::future::BoxFuture<'static, std::result::Result<treewarden_app::HistoryPage<E::Event>, treewarden_app::ReadModelError>> { <This as treewarden_app::History<E>>::events_before(_0, _1, _2) }
use treewarden_app::HistoryPage as _;
fn f224<T: >(it: treewarden_app::HistoryPage<T>) -> std::vec::Vec<(u64,T,)> { it.events }
fn f225<T: >(it: treewarden_app::HistoryPage<T>) -> std::option::Option<u64> { it.next }
fn f226<T: >(it: treewarden_app::HistoryPage<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f227<T: >(it: treewarden_app::HistoryPage<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f228<T: >(it: treewarden_app::HistoryPage<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f229<T: std::clone::Clone>(it: treewarden_app::HistoryPage<T>) -> impl std::clone::Clone where T:  { it }
fn f230<T: std::fmt::Debug>(it: treewarden_app::HistoryPage<T>) -> impl std::fmt::Debug where T:  { it }
fn f231<T: std::cmp::PartialEq>(it: treewarden_app::HistoryPage<T>) -> impl std::cmp::PartialEq where T:  { it }
fn f232<T: std::cmp::Eq>(it: treewarden_app::HistoryPage<T>) -> impl std::cmp::Eq where T:  { it }
fn f233<T: >(it: treewarden_app::HistoryPage<T>) -> impl serde::ser::Serialize where T: serde::ser::Serialize, T:  { it }
fn f254<E: , Row: >(it: treewarden_app::Selection<E>) -> impl std::convert::From<treewarden_app::IndexQuery<E, Row>> { it }
use treewarden_app::KeyError as _;
fn f256(it: treewarden_app::KeyError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_app::Repeatable as _;
fn f348() -> treewarden_app::Repeatable { treewarden_app::Repeatable::No {  } }
fn f349() -> treewarden_app::Repeatable { treewarden_app::Repeatable::Yes {  } }
fn f350() -> treewarden_app::Repeatable { treewarden_app::Repeatable::ReadOnly {  } }
fn f351(it: treewarden_app::Repeatable) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_app::Selection as _;
fn f359<E: >() -> treewarden_app::Selection<E> where E:  { <treewarden_app::Selection<E>>::all() }
fn f360<E: >(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_app::Selection<E> where E:  { <treewarden_app::Selection<E>>::prefix(_0) }
fn f361<E: >(it: treewarden_app::Selection<E>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + serde::ser::Serialize + std::clone::Clone + std::fmt::Debug where E:  { it }
fn f362<E: , Row: >(it: treewarden_app::Selection<E>) -> impl std::convert::From<treewarden_app::IndexQuery<E, Row>> where E:  { it }
fn f363<'de, E: >(it: treewarden_app::Selection<E>) -> impl serde::de::Deserialize<'de> where E:  { it }
fn f377<T: serde::ser::Serialize + 'static>(_0: treewarden_app::ServerSentEvents, _1: & str, _2: treewarden_app::Broadcasts<T>) -> treewarden_app::ServerSentEvents { <treewarden_app::ServerSentEvents>::with_broadcasts::<T>(_0, _1, _2) }
fn f397<'this, E: treewarden_app::DurableEntity, This: treewarden_app::Subscribe<E>, T: serde::de::DeserializeOwned + 'static>(_0: &'this This) -> futures_core::future::BoxFuture<'static, std::result::Result<treewarden_app::Broadcasts<T>, treewarden_app::SubscriptionError>> { <This as treewarden_app::Subscribe<E>>::broadcasts::<T>(_0) }
fn f432(it: treewarden_app::WriteToken) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::str::FromStr<Err = treewarden_app::ReadModelError> + serde::ser::Serialize + axum_core::response::IntoResponse + axum_core::response::IntoResponseParts<Error = std::convert::Infallible> { it }
use treewarden_app::prelude::Broadcast as _;
use treewarden_app::prelude::BulkCounts as _;
use treewarden_app::prelude::Selection as _;
