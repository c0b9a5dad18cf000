//! What `treewarden_sharding` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_sharding::KindReport as _;
fn f1(it: treewarden_sharding::KindReport) -> usize { it.ranges }
fn f2(it: treewarden_sharding::KindReport) -> u64 { it.messages }
fn f3(it: treewarden_sharding::KindReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f4<'de>(it: treewarden_sharding::KindReport) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::NameError as _;
fn f5(it: treewarden_sharding::NameError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_sharding::NodeReport as _;
fn f6(it: treewarden_sharding::NodeReport) -> usize { it.ranges }
fn f7(it: treewarden_sharding::NodeReport) -> usize { it.arriving }
fn f8(it: treewarden_sharding::NodeReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f9<'de>(it: treewarden_sharding::NodeReport) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::RemoteKey as _;
use treewarden_sharding::Report as _;
fn f10(it: treewarden_sharding::Report) -> std::string::String { it.name }
fn f11(it: treewarden_sharding::Report) -> std::string::String { it.node }
fn f12(it: treewarden_sharding::Report) -> bool { it.has_session }
fn f13(it: treewarden_sharding::Report) -> u64 { it.version }
fn f14(it: treewarden_sharding::Report) -> std::collections::btree_map::BTreeMap<std::string::String, treewarden_sharding::NodeReport> { it.nodes }
fn f15(it: treewarden_sharding::Report) -> usize { it.unowned }
fn f16(it: treewarden_sharding::Report) -> std::collections::btree_map::BTreeMap<std::string::String, treewarden_sharding::KindReport> { it.kinds }
fn f17(it: treewarden_sharding::Report) -> std::vec::Vec<treewarden_sharding::Whereabouts> { it.ranges }
fn f18(it: treewarden_sharding::Report) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f19<'de>(it: treewarden_sharding::Report) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::ShardedReminders as _;
async fn f20<'this, K: treewarden_sharding::RemoteKey, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K, _2: (impl std::convert::Into<std::string::String>), _3: std::time::Duration, _4: R) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::set(_0, _1, _2, _3, _4).await }
async fn f21<'this, K: treewarden_sharding::RemoteKey, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K, _2: (impl std::convert::Into<std::string::String>)) -> std::result::Result<bool, treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::cancel(_0, _1, _2).await }
async fn f22<'this, K: treewarden_sharding::RemoteKey, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::remember(_0, _1).await }
async fn f23<'this, K: treewarden_sharding::RemoteKey, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static>(_0: &'this treewarden_sharding::ShardedReminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::Failure> where K: , R:  { <treewarden_sharding::ShardedReminders<K, R>>::forget(_0, _1).await }
fn f24<K: , R: >(it: treewarden_sharding::ShardedReminders<K, R>) -> impl std::marker::Send + std::marker::Sync where K: std::marker::Send, R: std::marker::Send, K: , R:  { it }
fn f25<K: , R: >(it: treewarden_sharding::ShardedReminders<K, R>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where K: , R:  { it }
use treewarden_sharding::Sharding as _;
fn f26(_0: std::sync::Arc<treewarden_cluster::Node>, _1: treewarden_sharding::ShardingConfig) -> std::result::Result<treewarden_sharding::Sharding, treewarden_sharding::NameError> { <treewarden_sharding::Sharding>::new(_0, _1) }
fn f27<'this, E: >(_0: &'this treewarden_sharding::Sharding, _1: treewarden_entities::Kind<E>) -> std::result::Result<treewarden_entities::Entities<E::Key, E::Msg>, treewarden_sharding::NameError> where E: treewarden_entities::Entity, E::Key: treewarden_sharding::RemoteKey, E::Msg: treewarden_remote::RemoteMessage { <treewarden_sharding::Sharding>::kind::<E>(_0, _1) }
fn f28<'this, E: >(_0: &'this treewarden_sharding::Sharding, _1: treewarden_entities::Kind<E>, _2: & treewarden_sharding::Stores) -> std::result::Result<treewarden_entities::Entities<E::Key, E::Msg>, treewarden_sharding::NameError> where E: treewarden_entities::Entity, E::Key: treewarden_sharding::RemoteKey, E::Msg: treewarden_remote::RemoteMessage { <treewarden_sharding::Sharding>::kind_with_stores::<E>(_0, _1, _2) }
fn f29<'this, K: , M: , R: >(_0: &'this treewarden_sharding::Sharding, _1: & treewarden_entities::Entities<K, M>, _2: & treewarden_sharding::Stores) -> treewarden_sharding::ShardedReminders<K, R> where K: treewarden_sharding::RemoteKey, M: std::convert::From<R> + std::marker::Send + 'static, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static { <treewarden_sharding::Sharding>::reminders::<K, M, R>(_0, _1, _2) }
fn f30<'this>(_0: &'this treewarden_sharding::Sharding) -> treewarden_supervisor::Child { <treewarden_sharding::Sharding>::child(_0) }
async fn f31<'this>(_0: &'this treewarden_sharding::Sharding, _1: std::time::Duration) -> usize { <treewarden_sharding::Sharding>::drain(_0, _1).await }
fn f32<'this>(_0: &'this treewarden_sharding::Sharding, _1: & (impl treewarden_entities::Key)) -> treewarden_sharding::Whereabouts { <treewarden_sharding::Sharding>::locate(_0, _1) }
fn f33<'this>(_0: &'this treewarden_sharding::Sharding) -> treewarden_sharding::Report { <treewarden_sharding::Sharding>::report(_0) }
fn f34(it: treewarden_sharding::Sharding) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_sharding::ShardingConfig as _;
fn f35(_0: (impl std::convert::Into<std::string::String>), _1: & treewarden_consensus::Consensus) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::new(_0, _1) }
fn f36(_0: (impl std::convert::Into<std::string::String>), _1: std::sync::Arc<(dyn treewarden::lease::Lease)>) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::by_leases(_0, _1) }
fn f37(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::session(_0, _1) }
fn f38(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::hand_over_within(_0, _1) }
fn f39(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::patience(_0, _1) }
fn f40(_0: treewarden_sharding::ShardingConfig, _1: usize) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::moves_max(_0, _1) }
fn f41(_0: treewarden_sharding::ShardingConfig, _1: std::time::Duration) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::balance_after(_0, _1) }
fn f42(_0: treewarden_sharding::ShardingConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_sharding::ShardingConfig { <treewarden_sharding::ShardingConfig>::version(_0, _1) }
fn f43(it: treewarden_sharding::ShardingConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_sharding::Stores as _;
fn f44<S: treewarden_persistence::storage::Storage>(_0: (impl std::ops::Fn(u16) -> S + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_sharding::Stores { <treewarden_sharding::Stores>::new::<S>(_0) }
async fn f45<'this>(_0: &'this treewarden_sharding::Stores, _1: treewarden_entities::ShardId, _2: treewarden::lease::Token) -> std::result::Result<treewarden_persistence::Store, treewarden_persistence::OpenError> { <treewarden_sharding::Stores>::store(_0, _1, _2).await }
fn f46<'this, F: >(_0: &'this treewarden_sharding::Stores, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::ops::Fn(u16, treewarden_persistence::Store) -> F + std::marker::Send + std::marker::Sync + 'static)) where F: std::future::Future<Output = std::result::Result<(), treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_sharding::Stores>::for_each_range::<F>(_0, _1, _2) }
fn f47<'this>(_0: &'this treewarden_sharding::Stores) -> (impl std::ops::Fn(treewarden_entities::ShardId, treewarden::lease::Token) -> std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = std::result::Result<treewarden_persistence::Store, treewarden_runtime::Failure>> + std::marker::Send)>> + std::marker::Send + std::marker::Sync + 'static) { <treewarden_sharding::Stores>::by_shard(_0) }
async fn f48<'this>(_0: &'this treewarden_sharding::Stores, _1: & (impl treewarden_entities::Key), _2: treewarden::lease::Token) -> std::result::Result<treewarden_persistence::Journal, treewarden_persistence::OpenError> { <treewarden_sharding::Stores>::journal(_0, _1, _2).await }
fn f49(it: treewarden_sharding::Stores) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_sharding::Whereabouts as _;
fn f50(it: treewarden_sharding::Whereabouts) -> u16 { it.shard }
fn f51(it: treewarden_sharding::Whereabouts) -> u16 { it.range }
fn f52(it: treewarden_sharding::Whereabouts) -> std::option::Option<std::string::String> { it.owner }
fn f53(it: treewarden_sharding::Whereabouts) -> u64 { it.token }
fn f54(it: treewarden_sharding::Whereabouts) -> std::vec::Vec<std::string::String> { it.from }
fn f55(it: treewarden_sharding::Whereabouts) -> treewarden_sharding::Why { it.why }
fn f56(it: treewarden_sharding::Whereabouts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display { it }
fn f57<'de>(it: treewarden_sharding::Whereabouts) -> impl serde::de::Deserialize<'de> { it }
use treewarden_sharding::Why as _;
fn f58() -> treewarden_sharding::Why { treewarden_sharding::Why::Free {  } }
fn f59() -> treewarden_sharding::Why { treewarden_sharding::Why::Lost {  } }
fn f60() -> treewarden_sharding::Why { treewarden_sharding::Why::Drain {  } }
fn f61() -> treewarden_sharding::Why { treewarden_sharding::Why::Balance {  } }
fn f62() -> treewarden_sharding::Why { treewarden_sharding::Why::Overdue {  } }
fn f63() -> treewarden_sharding::Why { treewarden_sharding::Why::Done {  } }
fn f64(_0: treewarden_sharding::Why) -> &'static str { <treewarden_sharding::Why>::kind(_0) }
fn f65(it: treewarden_sharding::Why) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f66<'de>(it: treewarden_sharding::Why) -> impl serde::de::Deserialize<'de> { it }
