//! What `treewarden_sharding` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_sharding::Admin as _;
async fn f1<'this>(_0: &'this treewarden_sharding::Admin, _1: & str, _2: std::option::Option<& str>, _3: usize) -> std::result::Result<treewarden_sharding::KeyPage, treewarden_sharding::AdminError> { <treewarden_sharding::Admin>::keys(_0, _1, _2, _3).await }
async fn f2<'this>(_0: &'this treewarden_sharding::Admin, _1: & str, _2: & str, _3: u64, _4: usize) -> std::result::Result<treewarden_sharding::EventPage, treewarden_sharding::AdminError> { <treewarden_sharding::Admin>::events(_0, _1, _2, _3, _4).await }
async fn f3<'this>(_0: &'this treewarden_sharding::Admin, _1: & str, _2: & str) -> std::result::Result<(), treewarden_sharding::AdminError> { <treewarden_sharding::Admin>::delete(_0, _1, _2).await }
async fn f4<'this>(_0: &'this treewarden_sharding::Admin) -> std::result::Result<(), treewarden_sharding::AdminError> { <treewarden_sharding::Admin>::purge(_0).await }
fn f5(it: treewarden_sharding::Admin) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_sharding::AdminError as _;
fn f6(_0: usize) -> treewarden_sharding::AdminError { treewarden_sharding::AdminError::InvalidLimit { 0: _0 } }
fn f7(_0: std::string::String) -> treewarden_sharding::AdminError { treewarden_sharding::AdminError::Unsupported { 0: _0 } }
fn f8(_0: std::string::String) -> treewarden_sharding::AdminError { treewarden_sharding::AdminError::Unavailable { 0: _0 } }
fn f9(it: treewarden_sharding::AdminError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_sharding::EntityLocation as _;
fn f10(it: treewarden_sharding::EntityLocation) -> u16 { it.shard }
fn f11(it: treewarden_sharding::EntityLocation) -> u16 { it.range }
fn f12(it: treewarden_sharding::EntityLocation) -> std::option::Option<std::string::String> { it.owner }
fn f13(it: treewarden_sharding::EntityLocation) -> u64 { it.token }
fn f14(it: treewarden_sharding::EntityLocation) -> std::vec::Vec<std::string::String> { it.from }
fn f15(it: treewarden_sharding::EntityLocation) -> treewarden_sharding::Why { it.why }
fn f16(it: treewarden_sharding::EntityLocation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f17<'de>(it: treewarden_sharding::EntityLocation) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::EventPage as _;
fn f18(it: treewarden_sharding::EventPage) -> std::vec::Vec<treewarden_sharding::StoredEvent> { it.events }
fn f19(it: treewarden_sharding::EventPage) -> std::option::Option<u64> { it.next }
fn f20(it: treewarden_sharding::EventPage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f21<'de>(it: treewarden_sharding::EventPage) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::KeyPage as _;
fn f22(it: treewarden_sharding::KeyPage) -> std::vec::Vec<std::string::String> { it.keys }
fn f23(it: treewarden_sharding::KeyPage) -> std::option::Option<std::string::String> { it.next }
fn f24(it: treewarden_sharding::KeyPage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
use treewarden_sharding::Leaving as _;
fn f29<'this>(_0: &'this treewarden_sharding::Leaving) -> bool { <treewarden_sharding::Leaving>::has_started(_0) }
async fn f30<'this>(_0: &'this treewarden_sharding::Leaving) { <treewarden_sharding::Leaving>::started(_0).await }
fn f31(it: treewarden_sharding::Leaving) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f32(it: treewarden_sharding::NameError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_sharding::RANGES as _;
fn f37() -> usize { treewarden_sharding::RANGES }
fn f45(it: treewarden_sharding::Report) -> std::vec::Vec<treewarden_sharding::EntityLocation> { it.ranges }
async fn f48<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K, _2: (impl std::convert::Into<std::string::String>), _3: std::time::Duration, _4: R) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::set(_0, _1, _2, _3, _4).await }
async fn f49<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K, _2: (impl std::convert::Into<std::string::String>)) -> std::result::Result<bool, treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::cancel(_0, _1, _2).await }
async fn f50<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::cancel_all(_0, _1).await }
async fn f51<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::remember(_0, _1).await }
async fn f52<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::forget(_0, _1).await }
fn f53<K: , R: >(it: treewarden_sharding::ShardedReminders<K, R>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where K: , R:  { it }
fn f54<'this>(_0: &'this treewarden_sharding::Sharding) -> treewarden_sharding::Admin { <treewarden_sharding::Sharding>::admin(_0) }
fn f55<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_sharding::Sharding, _1: & treewarden_entities::Entities<K, M>, _2: (impl std::ops::Fn(& K) -> std::string::String + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_sharding::Sharding>::timers_named::<K, M>(_0, _1, _2) }
fn f56<'this>(_0: &'this treewarden_sharding::Sharding, _1: treewarden_persistence::backup::service::BackupConfig) -> treewarden_persistence::backup::service::Backups { <treewarden_sharding::Sharding>::backups(_0, _1) }
fn f57<'this>(_0: &'this treewarden_sharding::Sharding, _1: treewarden_persistence::backup::service::RestoreSource) { <treewarden_sharding::Sharding>::restore_from(_0, _1) }
fn f61<'this, K: , M: , R: >(_0: &'this treewarden_sharding::Sharding, _1: & treewarden_entities::Entities<K, M>, _2: & treewarden_sharding::Stores) -> treewarden_sharding::ShardedReminders<K, R> where K: treewarden_sharding::RemoteKey, M: std::convert::From<R> + std::marker::Send + 'static, R: treewarden::Stored + std::marker::Send + 'static { <treewarden_sharding::Sharding>::reminders::<K, M, R>(_0, _1, _2) }
async fn f64<'this>(_0: &'this treewarden_sharding::Sharding, _1: & str, _2: u16) -> std::result::Result<(), treewarden_runtime::Failure> { <treewarden_sharding::Sharding>::accept_store_loss(_0, _1, _2).await }
fn f65<'this>(_0: &'this treewarden_sharding::Sharding, _1: & (impl treewarden_entities::Key)) -> treewarden_sharding::EntityLocation { <treewarden_sharding::Sharding>::locate(_0, _1) }
fn f72(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::delivery_timeout(_0, _1) }
use treewarden_sharding::StoredEvent as _;
fn f78(it: treewarden_sharding::StoredEvent) -> u64 { it.sequence }
fn f79(it: treewarden_sharding::StoredEvent) -> std::string::String { it.name }
fn f80(it: treewarden_sharding::StoredEvent) -> u32 { it.version }
fn f81(it: treewarden_sharding::StoredEvent) -> bytes::Bytes { it.payload }
fn f82<'this>(_0: &'this treewarden_sharding::StoredEvent) -> std::string::String { <treewarden_sharding::StoredEvent>::to_json(_0) }
fn f83(it: treewarden_sharding::StoredEvent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f84<'de>(it: treewarden_sharding::StoredEvent) -> impl serde::de::Deserialize<'de> { it }
async fn f85<'this, K: treewarden_entities::Key>(_0: &'this treewarden_sharding::Stores, _1: & str, _2: & K, _3: treewarden::lease::Token) -> std::result::Result<treewarden_persistence::Journal, treewarden_persistence::OpenError> { <treewarden_sharding::Stores>::journal_of::<K>(_0, _1, _2, _3).await }
fn f88<'this, F: >(_0: &'this treewarden_sharding::Stores, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::ops::Fn(u16, treewarden_persistence::Store, treewarden_sharding::Leaving) -> F + std::marker::Send + std::marker::Sync + 'static)) where F: std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_sharding::Stores>::for_each_range_gracefully::<F>(_0, _1, _2) }
use treewarden_sharding::range_of as _;
fn f102(_0: & (impl treewarden_entities::Key)) -> u16 { treewarden_sharding::range_of(_0) }
use treewarden_sharding::range_of_shard as _;
fn f103(_0: treewarden_entities::ShardId) -> u16 { treewarden_sharding::range_of_shard(_0) }
