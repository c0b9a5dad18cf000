//! What `treewarden_sharding` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_sharding::Admin as _;
async fn f1<'this>(_0: &'this treewarden_sharding::Admin, _1: & str, _2: std::option::Option<& str>, _3: usize) -> std::result::Result<treewarden_sharding::KeyPage, treewarden_sharding::AdminError> { <treewarden_sharding::Admin>::keys(_0, _1, _2, _3).await }
async fn f2<'this>(_0: &'this treewarden_sharding::Admin, _1: & str, _2: & str, _3: u64, _4: usize) -> std::result::Result<treewarden_sharding::EventPage, treewarden_sharding::AdminError> { <treewarden_sharding::Admin>::events(_0, _1, _2, _3, _4).await }
async fn f3<'this>(_0: &'this treewarden_sharding::Admin, _1: & str, _2: & str) -> std::result::Result<(), treewarden_sharding::AdminError> { <treewarden_sharding::Admin>::delete(_0, _1, _2).await }
async fn f4<'this>(_0: &'this treewarden_sharding::Admin) -> std::result::Result<(), treewarden_sharding::AdminError> { <treewarden_sharding::Admin>::purge(_0).await }
fn f5(it: treewarden_sharding::Admin) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_sharding::EntityLocation as _;
fn f6(it: treewarden_sharding::EntityLocation) -> u16 { it.shard }
fn f7(it: treewarden_sharding::EntityLocation) -> u16 { it.range }
fn f8(it: treewarden_sharding::EntityLocation) -> std::option::Option<std::string::String> { it.owner }
fn f9(it: treewarden_sharding::EntityLocation) -> u64 { it.token }
fn f10(it: treewarden_sharding::EntityLocation) -> std::vec::Vec<std::string::String> { it.from }
fn f11(it: treewarden_sharding::EntityLocation) -> treewarden_sharding::Why { it.why }
fn f12(it: treewarden_sharding::EntityLocation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f13<'de>(it: treewarden_sharding::EntityLocation) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::KindReport as _;
fn f14(it: treewarden_sharding::KindReport) -> usize { it.ranges }
fn f15(it: treewarden_sharding::KindReport) -> u64 { it.messages }
fn f16(it: treewarden_sharding::KindReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f17<'de>(it: treewarden_sharding::KindReport) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::Leaving as _;
fn f18<'this>(_0: &'this treewarden_sharding::Leaving) -> bool { <treewarden_sharding::Leaving>::has_started(_0) }
async fn f19<'this>(_0: &'this treewarden_sharding::Leaving) { <treewarden_sharding::Leaving>::started(_0).await }
fn f20(it: treewarden_sharding::Leaving) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_sharding::NameError as _;
fn f21(it: treewarden_sharding::NameError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_sharding::NodeReport as _;
fn f22(it: treewarden_sharding::NodeReport) -> usize { it.ranges }
fn f23(it: treewarden_sharding::NodeReport) -> usize { it.arriving }
fn f24(it: treewarden_sharding::NodeReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f25<'de>(it: treewarden_sharding::NodeReport) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::RANGES as _;
fn f26() -> usize { treewarden_sharding::RANGES }
use treewarden_sharding::RemoteKey as _;
use treewarden_sharding::Report as _;
fn f27(it: treewarden_sharding::Report) -> std::string::String { it.name }
fn f28(it: treewarden_sharding::Report) -> std::string::String { it.node }
fn f29(it: treewarden_sharding::Report) -> bool { it.has_session }
fn f30(it: treewarden_sharding::Report) -> u64 { it.version }
fn f31(it: treewarden_sharding::Report) -> std::collections::btree_map::BTreeMap<std::string::String, treewarden_sharding::NodeReport> { it.nodes }
fn f32(it: treewarden_sharding::Report) -> usize { it.unowned }
fn f33(it: treewarden_sharding::Report) -> std::collections::btree_map::BTreeMap<std::string::String, treewarden_sharding::KindReport> { it.kinds }
fn f34(it: treewarden_sharding::Report) -> std::vec::Vec<treewarden_sharding::EntityLocation> { it.ranges }
fn f35(it: treewarden_sharding::Report) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f36<'de>(it: treewarden_sharding::Report) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::ShardedReminders as _;
async fn f37<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K, _2: (impl std::convert::Into<std::string::String>), _3: std::time::Duration, _4: R) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::set(_0, _1, _2, _3, _4).await }
async fn f38<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K, _2: (impl std::convert::Into<std::string::String>)) -> std::result::Result<bool, treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::cancel(_0, _1, _2).await }
async fn f39<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::cancel_all(_0, _1).await }
async fn f40<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::remember(_0, _1).await }
async fn f41<'this, K: treewarden_sharding::RemoteKey, R: treewarden::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::forget(_0, _1).await }
fn f42<K: , R: >(it: treewarden_sharding::ShardedReminders<K, R>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where K: , R:  { it }
use treewarden_sharding::Sharding as _;
fn f43<'this>(_0: &'this treewarden_sharding::Sharding) -> treewarden_sharding::Admin { <treewarden_sharding::Sharding>::admin(_0) }
fn f44<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_sharding::Sharding, _1: & treewarden_entities::Entities<K, M>, _2: (impl std::ops::Fn(& K) -> std::string::String + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_sharding::Sharding>::timers_named::<K, M>(_0, _1, _2) }
fn f45<'this>(_0: &'this treewarden_sharding::Sharding, _1: treewarden_persistence::backup::service::BackupConfig) -> treewarden_persistence::backup::service::Backups { <treewarden_sharding::Sharding>::backups(_0, _1) }
fn f46<'this>(_0: &'this treewarden_sharding::Sharding, _1: treewarden_persistence::backup::service::RestoreSource) { <treewarden_sharding::Sharding>::restore_from(_0, _1) }
fn f47(_0: std::sync::Arc<treewarden_cluster::Node>, _1: treewarden_sharding::ShardingConfig) -> std::result::Result<treewarden_sharding::Sharding, treewarden_sharding::NameError> { <treewarden_sharding::Sharding>::new(_0, _1) }
fn f48<'this, E: >(_0: &'this treewarden_sharding::Sharding, _1: treewarden_entities::Kind<E>) -> std::result::Result<treewarden_entities::Entities<E::Key, E::Msg>, treewarden_sharding::NameError> where E: treewarden_entities::Entity, E::Key: treewarden_sharding::RemoteKey, E::Msg: treewarden_remote::RemoteMessage { <treewarden_sharding::Sharding>::kind::<E>(_0, _1) }
fn f49<'this, E: >(_0: &'this treewarden_sharding::Sharding, _1: treewarden_entities::Kind<E>, _2: & treewarden_sharding::Stores) -> std::result::Result<treewarden_entities::Entities<E::Key, E::Msg>, treewarden_sharding::NameError> where E: treewarden_entities::Entity, E::Key: treewarden_sharding::RemoteKey, E::Msg: treewarden_remote::RemoteMessage { <treewarden_sharding::Sharding>::kind_with_stores::<E>(_0, _1, _2) }
fn f50<'this, K: , M: , R: >(_0: &'this treewarden_sharding::Sharding, _1: & treewarden_entities::Entities<K, M>, _2: & treewarden_sharding::Stores) -> treewarden_sharding::ShardedReminders<K, R> where K: treewarden_sharding::RemoteKey, M: std::convert::From<R> + std::marker::Send + 'static, R: treewarden::Stored + std::marker::Send + 'static { <treewarden_sharding::Sharding>::reminders::<K, M, R>(_0, _1, _2) }
fn f51<'this>(_0: &'this treewarden_sharding::Sharding) -> treewarden_supervisor::Child { <treewarden_sharding::Sharding>::child(_0) }
async fn f52<'this>(_0: &'this treewarden_sharding::Sharding, _1: std::time::Duration) -> usize { <treewarden_sharding::Sharding>::drain(_0, _1).await }
async fn f53<'this>(_0: &'this treewarden_sharding::Sharding, _1: & str, _2: u16) -> std::result::Result<(), treewarden_runtime::Failure> { <treewarden_sharding::Sharding>::accept_store_loss(_0, _1, _2).await }
fn f54<'this>(_0: &'this treewarden_sharding::Sharding, _1: & (impl treewarden_entities::Key)) -> treewarden_sharding::EntityLocation { <treewarden_sharding::Sharding>::locate(_0, _1) }
fn f55<'this>(_0: &'this treewarden_sharding::Sharding) -> treewarden_sharding::Report { <treewarden_sharding::Sharding>::report(_0) }
fn f56(it: treewarden_sharding::Sharding) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_sharding::ShardingConfig as _;
fn f57(_0: (impl std::convert::Into<std::string::String>), _1: & treewarden_consensus::Consensus) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::new(_0, _1) }
fn f58(_0: (impl std::convert::Into<std::string::String>), _1: std::sync::Arc<(dyn treewarden::lease::Lease)>) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::by_leases(_0, _1) }
fn f59(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::session(_0, _1) }
fn f60(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::hand_over_within(_0, _1) }
fn f61(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::delivery_timeout(_0, _1) }
fn f62(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::patience(_0, _1) }
fn f63(_0: treewarden_sharding::ShardingConfig, _1: usize) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::moves_max(_0, _1) }
fn f64(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::balance_after(_0, _1) }
fn f65(_0: treewarden_sharding::ShardingConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::version(_0, _1) }
fn f66(it: treewarden_sharding::ShardingConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_sharding::Stores as _;
async fn f67<'this, K: treewarden_entities::Key>(_0: &'this treewarden_sharding::Stores, _1: & str, _2: & K, _3: treewarden::lease::Token) -> std::result::Result<treewarden_persistence::Journal, treewarden_persistence::OpenError> { <treewarden_sharding::Stores>::journal_of::<K>(_0, _1, _2, _3).await }
async fn f68<'this>(_0: &'this treewarden_sharding::Stores, _1: & (impl treewarden_entities::Key), _2: treewarden::lease::Token) -> std::result::Result<treewarden_persistence::Journal, treewarden_persistence::OpenError> { <treewarden_sharding::Stores>::journal(_0, _1, _2).await }
fn f69<'this, F: >(_0: &'this treewarden_sharding::Stores, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::ops::Fn(u16, treewarden_persistence::Store) -> F + std::marker::Send + std::marker::Sync + 'static)) where F: std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_sharding::Stores>::for_each_range::<F>(_0, _1, _2) }
fn f70<'this, F: >(_0: &'this treewarden_sharding::Stores, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::ops::Fn(u16, treewarden_persistence::Store, treewarden_sharding::Leaving) -> F + std::marker::Send + std::marker::Sync + 'static)) where F: std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_sharding::Stores>::for_each_range_gracefully::<F>(_0, _1, _2) }
fn f71<S: treewarden_persistence::storage::Storage>(_0: (impl std::ops::Fn(u16) -> S + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_sharding::Stores { <treewarden_sharding::Stores>::new::<S>(_0) }
async fn f72<'this>(_0: &'this treewarden_sharding::Stores, _1: treewarden_entities::ShardId, _2: treewarden::lease::Token) -> std::result::Result<treewarden_persistence::Store, treewarden_persistence::OpenError> { <treewarden_sharding::Stores>::store(_0, _1, _2).await }
fn f73<'this>(_0: &'this treewarden_sharding::Stores) -> (impl std::ops::Fn(treewarden_entities::ShardId, treewarden::lease::Token) -> std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = std::result::Result<treewarden_persistence::Store, treewarden_runtime::Failure>> + std::marker::Send)>> + std::marker::Send + std::marker::Sync + 'static) { <treewarden_sharding::Stores>::by_shard(_0) }
fn f74(it: treewarden_sharding::Stores) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_sharding::Whereabouts as _;
use treewarden_sharding::Why as _;
fn f75() -> treewarden_sharding::Why { treewarden_sharding::Why::Free {  } }
fn f76() -> treewarden_sharding::Why { treewarden_sharding::Why::Lost {  } }
fn f77() -> treewarden_sharding::Why { treewarden_sharding::Why::Drain {  } }
fn f78() -> treewarden_sharding::Why { treewarden_sharding::Why::Balance {  } }
fn f79() -> treewarden_sharding::Why { treewarden_sharding::Why::Overdue {  } }
fn f80() -> treewarden_sharding::Why { treewarden_sharding::Why::Done {  } }
fn f81(_0: treewarden_sharding::Why) -> &'static str { <treewarden_sharding::Why>::kind(_0) }
fn f82(it: treewarden_sharding::Why) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f83<'de>(it: treewarden_sharding::Why) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::range_of as _;
fn f84(_0: & (impl treewarden_entities::Key)) -> u16 { treewarden_sharding::range_of(_0) }
use treewarden_sharding::range_of_shard as _;
fn f85(_0: treewarden_entities::ShardId) -> u16 { treewarden_sharding::range_of_shard(_0) }
