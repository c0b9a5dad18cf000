//! What `treewarden_cluster` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_cluster::ActorHandle as _;
fn f1<'a, M: treewarden_remote::RemoteMessage, T: std::marker::Send + 'static>(_0: &'a treewarden_cluster::ActorHandle<M>, _1: (impl std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + 'a)) -> treewarden_cluster::groups::HandleAsk<'a, M, T> where M:  { <treewarden_cluster::ActorHandle<M>>::ask::<T>(_0, _1) }
fn f2<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::ActorHandle<M>) -> treewarden_cluster::groups::ClusterMonitor where M:  { <treewarden_cluster::ActorHandle<M>>::monitor(_0) }
fn f3<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::ActorHandle<M>, _1: M) -> treewarden_cluster::groups::HandleTell<'this, M> where M:  { <treewarden_cluster::ActorHandle<M>>::tell(_0, _1) }
fn f4<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::ActorHandle<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::ClusterTellError<M>> where M:  { <treewarden_cluster::ActorHandle<M>>::try_tell(_0, _1) }
fn f5<'this, M: >(_0: &'this treewarden_cluster::ActorHandle<M>) -> std::option::Option<&'this treewarden_runtime::ActorRef<M>> where M:  { <treewarden_cluster::ActorHandle<M>>::local(_0) }
fn f6<M: >(it: treewarden_cluster::ActorHandle<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f7<M: >(it: treewarden_cluster::ActorHandle<M>) -> impl std::marker::Unpin + std::convert::From<treewarden_cluster::groups::ClusterRef<M>> + std::convert::From<treewarden_runtime::ActorRef<M>> + std::convert::From<treewarden_remote::RemoteRef<M>> + std::convert::From<treewarden_runtime::Router<M>> + std::convert::From<treewarden_cluster::groups::GroupRouter<M>> + std::clone::Clone where M:  { it }
fn f8<M: treewarden_remote::RemoteMessage>(it: treewarden_cluster::ActorHandle<M>) -> impl treewarden_runtime::Monitorable<M> + serde::ser::Serialize + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Debug where M:  { it }
fn f9<'de, M: treewarden_remote::RemoteMessage>(it: treewarden_cluster::ActorHandle<M>) -> impl serde::de::Deserialize<'de> where M:  { it }
async fn f10(_0: & treewarden_runtime::System) -> std::result::Result<std::sync::Arc<treewarden_cluster::Node>, treewarden_runtime::Failure> { <treewarden_cluster::Node>::from_env(_0).await }
fn f55(_0: treewarden_cluster::NodeConfig, _1: usize) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::directory_entries_max(_0, _1) }
fn f73(_entries: usize) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::DirectoryEntries { entries: _entries } }
use treewarden_cluster::groups::BlockingCallError as _;
fn f218<E: >() -> treewarden_cluster::groups::BlockingCallError<E> { treewarden_cluster::groups::BlockingCallError::InAsyncContext {  } }
fn f219<E: >() -> treewarden_cluster::groups::BlockingCallError<E> { treewarden_cluster::groups::BlockingCallError::Timeout {  } }
fn f220<E: >(_0: E) -> treewarden_cluster::groups::BlockingCallError<E> { treewarden_cluster::groups::BlockingCallError::Failed { 0: _0 } }
fn f221<E: >(it: treewarden_cluster::groups::BlockingCallError<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f222<E: >(it: treewarden_cluster::groups::BlockingCallError<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f223<E: >(it: treewarden_cluster::groups::BlockingCallError<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f224<E: std::clone::Clone>(it: treewarden_cluster::groups::BlockingCallError<E>) -> impl std::clone::Clone where E:  { it }
fn f225<E: std::fmt::Debug>(it: treewarden_cluster::groups::BlockingCallError<E>) -> impl std::fmt::Debug where E:  { it }
fn f226<E: std::cmp::PartialEq>(it: treewarden_cluster::groups::BlockingCallError<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f227<E: std::cmp::Eq>(it: treewarden_cluster::groups::BlockingCallError<E>) -> impl std::cmp::Eq where E:  { it }
fn f228<E: >(it: treewarden_cluster::groups::BlockingCallError<E>) -> impl std::error::Error where E: std::error::Error, treewarden_cluster::groups::BlockingCallError<E>: std::fmt::Debug + std::fmt::Display, E:  { it }
fn f229<E: >(it: treewarden_cluster::groups::BlockingCallError<E>) -> impl std::fmt::Display where E: std::fmt::Display, E:  { it }
fn f248<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> treewarden_cluster::ActorHandle<M> { <treewarden_cluster::groups::ClusterGroups>::named::<M>(_0, _1) }
fn f249<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: treewarden_cluster::groups::WaitLimits) -> treewarden_cluster::ActorHandle<M> { <treewarden_cluster::groups::ClusterGroups>::named_with::<M>(_0, _1, _2) }
use treewarden_cluster::groups::ClusterMonitor as _;
async fn f266<'this>(_0: &'this mut treewarden_cluster::groups::ClusterMonitor) -> std::option::Option<treewarden_runtime::MonitorEvent> { <treewarden_cluster::groups::ClusterMonitor>::next(_0).await }
fn f267(it: treewarden_cluster::groups::ClusterMonitor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
fn f272<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>) -> treewarden_cluster::groups::ClusterMonitor where M:  { <treewarden_cluster::groups::ClusterRef<M>>::monitor(_0) }
fn f280<M: treewarden_remote::RemoteMessage>(it: treewarden_cluster::groups::ClusterRef<M>) -> impl treewarden_runtime::Monitorable<M> + serde::ser::Serialize + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash where M:  { it }
fn f281<'de, M: treewarden_remote::RemoteMessage>(it: treewarden_cluster::groups::ClusterRef<M>) -> impl serde::de::Deserialize<'de> where M:  { it }
fn f282<M: >(it: treewarden_cluster::ActorHandle<M>) -> impl std::convert::From<treewarden_cluster::groups::ClusterRef<M>> { it }
fn f348<M: >(it: treewarden_cluster::ActorHandle<M>) -> impl std::convert::From<treewarden_cluster::groups::GroupRouter<M>> { it }
use treewarden_cluster::groups::HandleAsk as _;
fn f354<'of, M: , T: std::marker::Send + 'static>(_0: treewarden_cluster::groups::HandleAsk<'of, M, T>, _1: std::time::Duration) -> treewarden_cluster::groups::HandleAsk<'of, M, T> { <treewarden_cluster::groups::HandleAsk<'of, M, T>>::timeout(_0, _1) }
fn f355<'of, M: , T: std::marker::Send + 'static>(_0: treewarden_cluster::groups::HandleAsk<'of, M, T>, _1: tokio::time::Instant) -> treewarden_cluster::groups::HandleAsk<'of, M, T> { <treewarden_cluster::groups::HandleAsk<'of, M, T>>::deadline(_0, _1) }
fn f356<'of, M: , T: std::marker::Send + 'static>(_0: treewarden_cluster::groups::HandleAsk<'of, M, T>, _1: treewarden_runtime::MessageContext) -> treewarden_cluster::groups::HandleAsk<'of, M, T> { <treewarden_cluster::groups::HandleAsk<'of, M, T>>::context(_0, _1) }
fn f357<'of, M: treewarden_remote::RemoteMessage, T: std::marker::Send + 'static>(_0: treewarden_cluster::groups::HandleAsk<'of, M, T>, _1: std::time::Duration) -> std::result::Result<T, treewarden_cluster::groups::BlockingCallError<treewarden_remote::RemoteAskError>> { <treewarden_cluster::groups::HandleAsk<'of, M, T>>::blocking(_0, _1) }
fn f358<'a, M: , T: >(it: treewarden_cluster::groups::HandleAsk<'a, M, T>) -> impl std::marker::Send where M: std::marker::Send, M: , T: std::marker::Send + 'static { it }
fn f359<'a, M: , T: >(it: treewarden_cluster::groups::HandleAsk<'a, M, T>) -> impl std::marker::Unpin where M: , T: std::marker::Send + 'static { it }
fn f360<'of, M: treewarden_remote::RemoteMessage, T: std::marker::Send + 'static>(it: treewarden_cluster::groups::HandleAsk<'of, M, T>) -> impl std::future::Future<Output = std::result::Result<T, treewarden_remote::RemoteAskError>> + std::fmt::Debug { it }
use treewarden_cluster::groups::HandleTell as _;
fn f361<'of, M: treewarden_remote::RemoteMessage>(_0: treewarden_cluster::groups::HandleTell<'of, M>, _1: std::time::Duration) -> std::result::Result<(), treewarden_cluster::groups::BlockingCallError<treewarden_cluster::groups::ClusterTellError<M>>> { <treewarden_cluster::groups::HandleTell<'of, M>>::blocking(_0, _1) }
fn f362<'a, M: >(it: treewarden_cluster::groups::HandleTell<'a, M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f363<'a, M: >(it: treewarden_cluster::groups::HandleTell<'a, M>) -> impl std::marker::Unpin where M:  { it }
fn f364<'of, M: treewarden_remote::RemoteMessage>(it: treewarden_cluster::groups::HandleTell<'of, M>) -> impl std::future::Future<Output = std::result::Result<(), treewarden_cluster::groups::ClusterTellError<M>>> { it }
fn f365<'of, M: >(it: treewarden_cluster::groups::HandleTell<'of, M>) -> impl std::fmt::Debug { it }
use treewarden_cluster::groups::WaitLimits as _;
fn f374(_0: treewarden_cluster::groups::WaitLimits, _1: std::time::Duration) -> treewarden_cluster::groups::WaitLimits { <treewarden_cluster::groups::WaitLimits>::time(_0, _1) }
fn f375(_0: treewarden_cluster::groups::WaitLimits, _1: usize) -> treewarden_cluster::groups::WaitLimits { <treewarden_cluster::groups::WaitLimits>::calls(_0, _1) }
fn f376(it: treewarden_cluster::groups::WaitLimits) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_cluster::remote::from_message_pack as _;
fn f701(_0: treewarden_cluster::singleton::SingletonElection) { <treewarden_cluster::singleton::SingletonElection>::resign(_0) }
