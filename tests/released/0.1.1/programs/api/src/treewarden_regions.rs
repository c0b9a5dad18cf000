//! What `treewarden_regions` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_regions::Change as _;
fn f1<'this, 'of, S: treewarden_regions::Replicated>(_0: &'this treewarden_regions::Change<'of, S>) -> &'this S::Key { <treewarden_regions::Change<'of, S>>::key(_0) }
fn f2<'this, 'of, S: treewarden_regions::Replicated>(_0: &'this treewarden_regions::Change<'of, S>) -> treewarden_regions::crdt::Replica { <treewarden_regions::Change<'of, S>>::replica(_0) }
fn f3<'this, 'of, S: treewarden_regions::Replicated, T: std::marker::Send + 'static>(_0: &'this mut treewarden_regions::Change<'of, S>, _1: treewarden_runtime::Reply<T>, _2: T) { <treewarden_regions::Change<'of, S>>::reply::<T>(_0, _1, _2) }
fn f4<'c, S: >(it: treewarden_regions::Change<'c, S>) -> impl std::marker::Send + std::marker::Unpin where S: treewarden_regions::Replicated { it }
fn f5<'of, S: treewarden_regions::Replicated>(it: treewarden_regions::Change<'of, S>) -> impl std::fmt::Debug { it }
use treewarden_regions::Input as _;
fn f6<M: >(it: treewarden_regions::Input<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f7<M: >(it: treewarden_regions::Input<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f8<M: >(it: treewarden_regions::Input<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f9<M: >(it: treewarden_regions::Input<M>) -> impl serde::ser::Serialize where M: serde::ser::Serialize, M:  { it }
fn f10<'de, M: >(it: treewarden_regions::Input<M>) -> impl serde::de::Deserialize<'de> where M: serde::de::Deserialize<'de>, M:  { it }
fn f11<M: treewarden_remote::RemoteMessage>(it: treewarden_regions::Input<M>) -> impl treewarden_remote::RemoteMessage where M:  { it }
use treewarden_regions::JoinError as _;
fn f12(_0: std::string::String) -> treewarden_regions::JoinError { treewarden_regions::JoinError::Setting { 0: _0 } }
fn f13(_0: treewarden_cluster::NodeError) -> treewarden_regions::JoinError { treewarden_regions::JoinError::Node { 0: _0 } }
fn f14(it: treewarden_regions::JoinError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_regions::RegionReport as _;
fn f15(it: treewarden_regions::RegionReport) -> usize { it.nodes }
fn f16(it: treewarden_regions::RegionReport) -> std::time::Duration { it.lag }
fn f17(it: treewarden_regions::RegionReport) -> std::option::Option<std::string::String> { it.trouble }
fn f18(it: treewarden_regions::RegionReport) -> u64 { it.sent }
fn f19(it: treewarden_regions::RegionReport) -> u64 { it.resyncs }
fn f20(it: treewarden_regions::RegionReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_regions::Regions as _;
async fn f21(_0: & treewarden_runtime::System, _1: treewarden_cluster::NodeConfig, _2: treewarden_regions::RegionsConfig) -> std::result::Result<treewarden_regions::Regions, treewarden_regions::JoinError> { <treewarden_regions::Regions>::join(_0, _1, _2).await }
fn f22<'this, S: treewarden_regions::Replicated>(_0: &'this treewarden_regions::Regions, _1: treewarden_regions::ReplicatedKind<S>, _2: & treewarden_persistence::Store) -> (treewarden_regions::ReplicatedEntities<S>,treewarden_supervisor::Child,) { <treewarden_regions::Regions>::kind::<S>(_0, _1, _2) }
fn f23<'this, S: treewarden_regions::Replicated<Msg: treewarden_remote::RemoteMessage>>(_0: &'this treewarden_regions::Regions, _1: treewarden_regions::ReplicatedKind<S>, _2: & treewarden_sharding::Sharding, _3: & treewarden_sharding::Stores) -> std::result::Result<(treewarden_regions::ReplicatedEntities<S>,treewarden_supervisor::Child,), treewarden_sharding::NameError> { <treewarden_regions::Regions>::sharded_kind::<S>(_0, _1, _2, _3) }
fn f24<'this>(_0: &'this treewarden_regions::Regions) -> treewarden_regions::Report { <treewarden_regions::Regions>::report(_0) }
fn f25<'this>(_0: &'this treewarden_regions::Regions) -> &'this treewarden_cluster::Node { <treewarden_regions::Regions>::node(_0) }
fn f26(it: treewarden_regions::Regions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_regions::RegionsConfig as _;
fn f27(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<std::string::String>)>)) -> treewarden_regions::RegionsConfig { <treewarden_regions::RegionsConfig>::new(_0, _1) }
fn f28(_0: treewarden_regions::RegionsConfig, _1: std::time::Duration) -> treewarden_regions::RegionsConfig { <treewarden_regions::RegionsConfig>::check_every(_0, _1) }
fn f29(_0: treewarden_regions::RegionsConfig, _1: u64) -> treewarden_regions::RegionsConfig { <treewarden_regions::RegionsConfig>::keep(_0, _1) }
fn f30(it: treewarden_regions::RegionsConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_regions::Replicated as _;
fn f31<This: treewarden_regions::Replicated>() -> u32 { <This as treewarden_regions::Replicated>::VERSION }
fn f32<'this, This: treewarden_regions::Replicated>(_0: &'this mut This, _1: This::Msg, _2: & mut treewarden_regions::Change<'_, This>) -> std::result::Result<(), treewarden_runtime::Failure> { <This as treewarden_regions::Replicated>::handle(_0, _1, _2) }
fn f33<This: treewarden_regions::Replicated>(_0: u32, _1: & [u8]) -> std::result::Result<This, treewarden_runtime::Failure> { <This as treewarden_regions::Replicated>::upgrade(_0, _1) }
use treewarden_regions::ReplicatedEntities as _;
async fn f34<'this, S: treewarden_regions::Replicated>(_0: &'this treewarden_regions::ReplicatedEntities<S>, _1: & S::Key, _2: S::Msg) -> std::result::Result<(), treewarden_runtime::TellError<S::Msg>> where S: treewarden_regions::Replicated { <treewarden_regions::ReplicatedEntities<S>>::tell(_0, _1, _2).await }
fn f35<'this, S: treewarden_regions::Replicated>(_0: &'this treewarden_regions::ReplicatedEntities<S>, _1: & S::Key, _2: S::Msg) -> std::result::Result<(), treewarden_runtime::TellError<S::Msg>> where S: treewarden_regions::Replicated { <treewarden_regions::ReplicatedEntities<S>>::try_tell(_0, _1, _2) }
fn f36<S: >(it: treewarden_regions::ReplicatedEntities<S>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin where S: treewarden_regions::Replicated { it }
fn f37<S: treewarden_regions::Replicated>(it: treewarden_regions::ReplicatedEntities<S>) -> impl std::clone::Clone + std::fmt::Debug where S: treewarden_regions::Replicated { it }
use treewarden_regions::ReplicatedEntity as _;
fn f38<S: >(it: treewarden_regions::ReplicatedEntity<S>) -> impl std::marker::Send where S: std::marker::Send, S:  { it }
fn f39<S: >(it: treewarden_regions::ReplicatedEntity<S>) -> impl std::marker::Sync where S: std::marker::Sync, S:  { it }
fn f40<S: >(it: treewarden_regions::ReplicatedEntity<S>) -> impl std::marker::Unpin where S: std::marker::Unpin, S:  { it }
fn f41<S: treewarden_regions::Replicated>(it: treewarden_regions::ReplicatedEntity<S>) -> impl treewarden_entities::Entity<Key = <S as treewarden_regions::Replicated>::Key, Msg = treewarden_regions::Input<<S as treewarden_regions::Replicated>::Msg>, Error = treewarden_runtime::Failure> where S:  { it }
fn f42<S: >(it: treewarden_regions::ReplicatedEntity<S>) -> impl std::fmt::Debug where S:  { it }
use treewarden_regions::ReplicatedKind as _;
fn f43<S: treewarden_regions::Replicated>(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_regions::ReplicatedKind<S> where S: treewarden_regions::Replicated { <treewarden_regions::ReplicatedKind<S>>::new(_0) }
fn f44<S: treewarden_regions::Replicated>(_0: treewarden_regions::ReplicatedKind<S>, _1: (impl std::ops::FnOnce(treewarden_entities::Kind<treewarden_regions::ReplicatedEntity<S>>) -> treewarden_entities::Kind<treewarden_regions::ReplicatedEntity<S>> + std::marker::Send + 'static)) -> treewarden_regions::ReplicatedKind<S> where S: treewarden_regions::Replicated { <treewarden_regions::ReplicatedKind<S>>::with(_0, _1) }
fn f45<S: >(it: treewarden_regions::ReplicatedKind<S>) -> impl std::marker::Send + std::marker::Unpin where S: treewarden_regions::Replicated { it }
fn f46<S: treewarden_regions::Replicated>(it: treewarden_regions::ReplicatedKind<S>) -> impl std::fmt::Debug where S: treewarden_regions::Replicated { it }
use treewarden_regions::Report as _;
fn f47(it: treewarden_regions::Report) -> std::collections::btree_map::BTreeMap<std::string::String, treewarden_regions::RegionReport> { it.regions }
fn f48(it: treewarden_regions::Report) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_regions::STATE_BYTES_MAX as _;
fn f49() -> usize { treewarden_regions::STATE_BYTES_MAX }
use treewarden_regions::crdt as _;
use treewarden_regions::crdt::Convergent as _;
fn f50<'this, This: treewarden_regions::crdt::Convergent>(_0: &'this mut This, _1: & This) { <This as treewarden_regions::crdt::Convergent>::merge(_0, _1) }
use treewarden_regions::crdt::Counter as _;
fn f51<'this>(_0: &'this mut treewarden_regions::crdt::Counter, _1: treewarden_regions::crdt::Replica, _2: i64) { <treewarden_regions::crdt::Counter>::add(_0, _1, _2) }
fn f52<'this>(_0: &'this treewarden_regions::crdt::Counter) -> i128 { <treewarden_regions::crdt::Counter>::value(_0) }
fn f53(it: treewarden_regions::crdt::Counter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + treewarden_regions::crdt::Convergent { it }
fn f54<'de>(it: treewarden_regions::crdt::Counter) -> impl serde::de::Deserialize<'de> { it }
use treewarden_regions::crdt::GrowOnlyMap as _;
fn f55<'this, K: std::cmp::Ord, C: treewarden_regions::crdt::Convergent>(_0: &'this mut treewarden_regions::crdt::GrowOnlyMap<K, C>, _1: K) -> &'this mut C where K: std::cmp::Ord, C:  { <treewarden_regions::crdt::GrowOnlyMap<K, C>>::entry(_0, _1) }
fn f56<'this, K: std::cmp::Ord, C: treewarden_regions::crdt::Convergent, Q: std::cmp::Ord + ?std::marker::Sized>(_0: &'this treewarden_regions::crdt::GrowOnlyMap<K, C>, _1: & Q) -> std::option::Option<&'this C> where K: std::cmp::Ord, C: , K: std::borrow::Borrow<Q> { <treewarden_regions::crdt::GrowOnlyMap<K, C>>::get::<Q>(_0, _1) }
fn f57<'this, K: std::cmp::Ord, C: treewarden_regions::crdt::Convergent>(_0: &'this treewarden_regions::crdt::GrowOnlyMap<K, C>) -> (impl std::iter::ExactSizeIterator<Item = (&'this K,&'this C,)>) where K: std::cmp::Ord, C:  { <treewarden_regions::crdt::GrowOnlyMap<K, C>>::iter(_0) }
fn f58<K: , C: >(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl std::marker::Send where K: std::marker::Send, C: std::marker::Send, K: std::cmp::Ord, C:  { it }
fn f59<K: , C: >(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl std::marker::Sync where K: std::marker::Sync, C: std::marker::Sync, K: std::cmp::Ord, C:  { it }
fn f60<K: , C: >(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl std::marker::Unpin where K: std::cmp::Ord, C:  { it }
fn f61<K: std::clone::Clone + std::cmp::Ord, C: std::clone::Clone>(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl std::clone::Clone where K: std::cmp::Ord, C:  { it }
fn f62<K: std::fmt::Debug + std::cmp::Ord, C: std::fmt::Debug>(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl std::fmt::Debug where K: std::cmp::Ord, C:  { it }
fn f63<K: std::cmp::PartialEq + std::cmp::Ord, C: std::cmp::PartialEq>(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl std::cmp::PartialEq where K: std::cmp::Ord, C:  { it }
fn f64<K: std::cmp::Eq + std::cmp::Ord, C: std::cmp::Eq>(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl std::cmp::Eq where K: std::cmp::Ord, C:  { it }
fn f65<K: , C: >(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl serde::ser::Serialize where K: serde::ser::Serialize + std::cmp::Ord, C: serde::ser::Serialize, K: std::cmp::Ord, C:  { it }
fn f66<'de, K: , C: >(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl serde::de::Deserialize<'de> where K: serde::de::Deserialize<'de> + std::cmp::Ord, C: serde::de::Deserialize<'de>, K: std::cmp::Ord, C:  { it }
fn f67<K: std::cmp::Ord, C: >(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl std::default::Default where K: std::cmp::Ord, C:  { it }
fn f68<K: std::cmp::Ord + std::clone::Clone, C: treewarden_regions::crdt::Convergent>(it: treewarden_regions::crdt::GrowOnlyMap<K, C>) -> impl treewarden_regions::crdt::Convergent where K: std::cmp::Ord, C:  { it }
use treewarden_regions::crdt::Map as _;
fn f69<'this, K: std::cmp::Ord, V: >(_0: &'this mut treewarden_regions::crdt::Map<K, V>, _1: treewarden_regions::crdt::Replica, _2: K, _3: V) where K: std::cmp::Ord, V:  { <treewarden_regions::crdt::Map<K, V>>::insert(_0, _1, _2, _3) }
fn f70<'this, K: std::cmp::Ord, V: , Q: std::cmp::Ord + ?std::marker::Sized>(_0: &'this mut treewarden_regions::crdt::Map<K, V>, _1: & Q) -> bool where K: std::cmp::Ord, V: , K: std::borrow::Borrow<Q> { <treewarden_regions::crdt::Map<K, V>>::remove::<Q>(_0, _1) }
fn f71<'this, K: std::cmp::Ord, V: >(_0: &'this mut treewarden_regions::crdt::Map<K, V>) where K: std::cmp::Ord, V:  { <treewarden_regions::crdt::Map<K, V>>::clear(_0) }
fn f72<'this, K: std::cmp::Ord, V: , Q: std::cmp::Ord + ?std::marker::Sized>(_0: &'this treewarden_regions::crdt::Map<K, V>, _1: & Q) -> std::option::Option<&'this V> where K: std::cmp::Ord, V: , K: std::borrow::Borrow<Q> { <treewarden_regions::crdt::Map<K, V>>::get::<Q>(_0, _1) }
fn f73<'m, K: std::cmp::Ord, V: , Q: std::cmp::Ord + ?std::marker::Sized>(_0: &'m treewarden_regions::crdt::Map<K, V>, _1: & Q) -> (impl std::iter::Iterator<Item = &'m V> + use<'m, K, V, Q>) where K: std::cmp::Ord, V: , K: std::borrow::Borrow<Q> { <treewarden_regions::crdt::Map<K, V>>::get_all::<Q>(_0, _1) }
fn f74<'this, K: std::cmp::Ord, V: >(_0: &'this treewarden_regions::crdt::Map<K, V>) -> (impl std::iter::Iterator<Item = (&'this K,&'this V,)>) where K: std::cmp::Ord, V:  { <treewarden_regions::crdt::Map<K, V>>::iter(_0) }
fn f75<'this, K: std::cmp::Ord, V: >(_0: &'this treewarden_regions::crdt::Map<K, V>) -> usize where K: std::cmp::Ord, V:  { <treewarden_regions::crdt::Map<K, V>>::len(_0) }
fn f76<'this, K: std::cmp::Ord, V: >(_0: &'this treewarden_regions::crdt::Map<K, V>) -> bool where K: std::cmp::Ord, V:  { <treewarden_regions::crdt::Map<K, V>>::is_empty(_0) }
fn f77<K: , V: >(it: treewarden_regions::crdt::Map<K, V>) -> impl std::marker::Send where K: std::marker::Send, V: std::marker::Send, K: std::cmp::Ord, V:  { it }
fn f78<K: , V: >(it: treewarden_regions::crdt::Map<K, V>) -> impl std::marker::Sync where K: std::marker::Sync, V: std::marker::Sync, K: std::cmp::Ord, V:  { it }
fn f79<K: , V: >(it: treewarden_regions::crdt::Map<K, V>) -> impl std::marker::Unpin where K: std::cmp::Ord, V:  { it }
fn f80<K: std::clone::Clone + std::cmp::Ord, V: std::clone::Clone>(it: treewarden_regions::crdt::Map<K, V>) -> impl std::clone::Clone where K: std::cmp::Ord, V:  { it }
fn f81<K: std::fmt::Debug + std::cmp::Ord, V: std::fmt::Debug>(it: treewarden_regions::crdt::Map<K, V>) -> impl std::fmt::Debug where K: std::cmp::Ord, V:  { it }
fn f82<K: std::cmp::PartialEq + std::cmp::Ord, V: std::cmp::PartialEq>(it: treewarden_regions::crdt::Map<K, V>) -> impl std::cmp::PartialEq where K: std::cmp::Ord, V:  { it }
fn f83<K: std::cmp::Eq + std::cmp::Ord, V: std::cmp::Eq>(it: treewarden_regions::crdt::Map<K, V>) -> impl std::cmp::Eq where K: std::cmp::Ord, V:  { it }
fn f84<K: , V: >(it: treewarden_regions::crdt::Map<K, V>) -> impl serde::ser::Serialize where K: serde::ser::Serialize + std::cmp::Ord, V: serde::ser::Serialize, K: std::cmp::Ord, V:  { it }
fn f85<'de, K: , V: >(it: treewarden_regions::crdt::Map<K, V>) -> impl serde::de::Deserialize<'de> where K: serde::de::Deserialize<'de> + std::cmp::Ord, V: serde::de::Deserialize<'de>, K: std::cmp::Ord, V:  { it }
fn f86<K: std::cmp::Ord, V: >(it: treewarden_regions::crdt::Map<K, V>) -> impl std::default::Default where K: std::cmp::Ord, V:  { it }
fn f87<K: std::cmp::Ord + std::clone::Clone, V: std::clone::Clone>(it: treewarden_regions::crdt::Map<K, V>) -> impl treewarden_regions::crdt::Convergent where K: std::cmp::Ord, V:  { it }
use treewarden_regions::crdt::Register as _;
fn f88<'this, T: >(_0: &'this mut treewarden_regions::crdt::Register<T>, _1: treewarden_regions::crdt::Replica, _2: T) where T:  { <treewarden_regions::crdt::Register<T>>::set(_0, _1, _2) }
fn f89<'this, T: >(_0: &'this mut treewarden_regions::crdt::Register<T>) where T:  { <treewarden_regions::crdt::Register<T>>::clear(_0) }
fn f90<'this, T: >(_0: &'this treewarden_regions::crdt::Register<T>) -> std::option::Option<&'this T> where T:  { <treewarden_regions::crdt::Register<T>>::get(_0) }
fn f91<'this, T: >(_0: &'this treewarden_regions::crdt::Register<T>) -> (impl std::iter::Iterator<Item = &'this T>) where T:  { <treewarden_regions::crdt::Register<T>>::get_all(_0) }
fn f92<T: >(it: treewarden_regions::crdt::Register<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f93<T: >(it: treewarden_regions::crdt::Register<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f94<T: >(it: treewarden_regions::crdt::Register<T>) -> impl std::marker::Unpin + std::default::Default where T:  { it }
fn f95<T: std::clone::Clone>(it: treewarden_regions::crdt::Register<T>) -> impl std::clone::Clone + treewarden_regions::crdt::Convergent where T:  { it }
fn f96<T: std::fmt::Debug>(it: treewarden_regions::crdt::Register<T>) -> impl std::fmt::Debug where T:  { it }
fn f97<T: std::cmp::PartialEq>(it: treewarden_regions::crdt::Register<T>) -> impl std::cmp::PartialEq where T:  { it }
fn f98<T: std::cmp::Eq>(it: treewarden_regions::crdt::Register<T>) -> impl std::cmp::Eq where T:  { it }
fn f99<T: >(it: treewarden_regions::crdt::Register<T>) -> impl serde::ser::Serialize where T: serde::ser::Serialize, T:  { it }
fn f100<'de, T: >(it: treewarden_regions::crdt::Register<T>) -> impl serde::de::Deserialize<'de> where T: serde::de::Deserialize<'de>, T:  { it }
use treewarden_regions::crdt::Replica as _;
fn f101(_0: u64) -> treewarden_regions::crdt::Replica { treewarden_regions::crdt::Replica { 0: _0 } }
fn f102(it: treewarden_regions::crdt::Replica) -> u64 { it.0 }
fn f103(it: treewarden_regions::crdt::Replica) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize { it }
fn f104<'de>(it: treewarden_regions::crdt::Replica) -> impl serde::de::Deserialize<'de> { it }
use treewarden_regions::crdt::Set as _;
fn f105<'this, T: std::cmp::Ord>(_0: &'this mut treewarden_regions::crdt::Set<T>, _1: treewarden_regions::crdt::Replica, _2: T) where T: std::cmp::Ord { <treewarden_regions::crdt::Set<T>>::insert(_0, _1, _2) }
fn f106<'this, T: std::cmp::Ord, Q: std::cmp::Ord + ?std::marker::Sized>(_0: &'this mut treewarden_regions::crdt::Set<T>, _1: & Q) -> bool where T: std::cmp::Ord, T: std::borrow::Borrow<Q> { <treewarden_regions::crdt::Set<T>>::remove::<Q>(_0, _1) }
fn f107<'this, T: std::cmp::Ord>(_0: &'this mut treewarden_regions::crdt::Set<T>) where T: std::cmp::Ord { <treewarden_regions::crdt::Set<T>>::clear(_0) }
fn f108<'this, T: std::cmp::Ord, Q: std::cmp::Ord + ?std::marker::Sized>(_0: &'this treewarden_regions::crdt::Set<T>, _1: & Q) -> bool where T: std::cmp::Ord, T: std::borrow::Borrow<Q> { <treewarden_regions::crdt::Set<T>>::contains::<Q>(_0, _1) }
fn f109<'this, T: std::cmp::Ord>(_0: &'this treewarden_regions::crdt::Set<T>) -> (impl std::iter::Iterator<Item = &'this T>) where T: std::cmp::Ord { <treewarden_regions::crdt::Set<T>>::iter(_0) }
fn f110<'this, T: std::cmp::Ord>(_0: &'this treewarden_regions::crdt::Set<T>) -> usize where T: std::cmp::Ord { <treewarden_regions::crdt::Set<T>>::len(_0) }
fn f111<'this, T: std::cmp::Ord>(_0: &'this treewarden_regions::crdt::Set<T>) -> bool where T: std::cmp::Ord { <treewarden_regions::crdt::Set<T>>::is_empty(_0) }
fn f112<T: >(it: treewarden_regions::crdt::Set<T>) -> impl std::marker::Send where T: std::marker::Send, T: std::cmp::Ord { it }
fn f113<T: >(it: treewarden_regions::crdt::Set<T>) -> impl std::marker::Sync where T: std::marker::Sync, T: std::cmp::Ord { it }
fn f114<T: >(it: treewarden_regions::crdt::Set<T>) -> impl std::marker::Unpin where T: std::cmp::Ord { it }
fn f115<T: std::clone::Clone + std::cmp::Ord>(it: treewarden_regions::crdt::Set<T>) -> impl std::clone::Clone where T: std::cmp::Ord { it }
fn f116<T: std::fmt::Debug + std::cmp::Ord>(it: treewarden_regions::crdt::Set<T>) -> impl std::fmt::Debug where T: std::cmp::Ord { it }
fn f117<T: std::cmp::PartialEq + std::cmp::Ord>(it: treewarden_regions::crdt::Set<T>) -> impl std::cmp::PartialEq where T: std::cmp::Ord { it }
fn f118<T: std::cmp::Eq + std::cmp::Ord>(it: treewarden_regions::crdt::Set<T>) -> impl std::cmp::Eq where T: std::cmp::Ord { it }
fn f119<T: >(it: treewarden_regions::crdt::Set<T>) -> impl serde::ser::Serialize where T: serde::ser::Serialize + std::cmp::Ord, T: std::cmp::Ord { it }
fn f120<'de, T: >(it: treewarden_regions::crdt::Set<T>) -> impl serde::de::Deserialize<'de> where T: serde::de::Deserialize<'de> + std::cmp::Ord, T: std::cmp::Ord { it }
fn f121<T: std::cmp::Ord>(it: treewarden_regions::crdt::Set<T>) -> impl std::default::Default where T: std::cmp::Ord { it }
fn f122<T: std::cmp::Ord + std::clone::Clone>(it: treewarden_regions::crdt::Set<T>) -> impl treewarden_regions::crdt::Convergent where T: std::cmp::Ord { it }
