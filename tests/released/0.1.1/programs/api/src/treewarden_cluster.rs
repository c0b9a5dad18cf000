//! What `treewarden_cluster` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
async fn f4<'this>(_0: &'this treewarden_cluster::Node, _1: std::time::Duration) -> treewarden_cluster::node::Drained { <treewarden_cluster::Node>::retire(_0, _1).await }
fn f7<'this>(_0: &'this treewarden_cluster::Node) -> treewarden_membership::NodeId { <treewarden_cluster::Node>::id(_0) }
fn f10<'this>(_0: &'this treewarden_cluster::Node) -> std::vec::Vec<treewarden_membership::MemberInfo> { <treewarden_cluster::Node>::members(_0) }
fn f11<'this>(_0: &'this treewarden_cluster::Node, _1: & str) -> std::option::Option<treewarden_membership::MemberInfo> { <treewarden_cluster::Node>::member(_0, _1) }
fn f13<'this>(_0: &'this treewarden_cluster::Node) -> &'this treewarden_membership::AgentHandle { <treewarden_cluster::Node>::agent(_0) }
fn f14<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::Node, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_remote::ExposeError> { <treewarden_cluster::Node>::expose::<M>(_0, _1, _2) }
fn f15<'this, W: treewarden_remote::RemoteMessage, M: std::convert::From<W> + std::marker::Send + 'static>(_0: &'this treewarden_cluster::Node, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_remote::ExposeError> { <treewarden_cluster::Node>::expose_also::<W, M>(_0, _1, _2) }
fn f17<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::Node, _1: & treewarden_membership::NodeId, _2: & str) -> treewarden_remote::RemoteRef<M> { <treewarden_cluster::Node>::remote::<M>(_0, _1, _2) }
fn f18<'this>(_0: &'this treewarden_cluster::Node) -> &'this treewarden_remote::LinkCounters { <treewarden_cluster::Node>::counters(_0) }
fn f20<'this>(_0: &'this treewarden_cluster::Node, _1: & str, _2: (impl std::convert::Into<treewarden_cluster::singleton::SingletonOptions>)) -> treewarden_cluster::singleton::SingletonElection { <treewarden_cluster::Node>::singleton(_0, _1, _2) }
fn f21<'this>(_0: &'this treewarden_cluster::Node) -> std::option::Option<&'this treewarden_cluster::node::ConsensusSettings> { <treewarden_cluster::Node>::consensus_settings(_0) }
fn f34(_0: treewarden_cluster::NodeConfig, _1: std::sync::Arc<(dyn treewarden::lease::Lease)>) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::partition_by_lease(_0, _1) }
fn f37(_0: treewarden_cluster::NodeConfig, _1: treewarden_membership::Metadata) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::metadata(_0, _1) }
fn f38(_0: treewarden_cluster::NodeConfig) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::secondary(_0) }
fn f39(_0: treewarden_cluster::NodeConfig, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::value(_0, _1, _2) }
fn f42(_0: treewarden_cluster::NodeConfig, _1: treewarden_remote::LinkConfig) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::links(_0, _1) }
fn f43(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::agent::Gate) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::gate(_0, _1) }
fn f44(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::node::ConsensusSettings) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::consensus(_0, _1) }
fn f45<'this>(_0: &'this treewarden_cluster::NodeConfig) -> std::option::Option<&'this treewarden_cluster::node::ConsensusSettings> { <treewarden_cluster::NodeConfig>::consensus_settings(_0) }
fn f46(_0: treewarden_cluster::NodeConfig) -> std::result::Result<(), treewarden_cluster::NodeError> { <treewarden_cluster::NodeConfig>::check(_0) }
fn f47(_0: treewarden_cluster::NodeConfig) -> std::result::Result<treewarden_membership::AgentConfig, treewarden_cluster::NodeError> { <treewarden_cluster::NodeConfig>::into_membership_alone(_0) }
fn f57(_0: treewarden_remote::LinkConfigError) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::Links { 0: _0 } }
use treewarden_cluster::agent::Direction as _;
fn f86() -> treewarden_cluster::agent::Direction { treewarden_cluster::agent::Direction::In {  } }
fn f87() -> treewarden_cluster::agent::Direction { treewarden_cluster::agent::Direction::Out {  } }
fn f88(it: treewarden_cluster::agent::Direction) { match it { treewarden_cluster::agent::Direction::In { .. } => {}, treewarden_cluster::agent::Direction::Out { .. } => {} } }
fn f89(it: treewarden_cluster::agent::Direction) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord { it }
async fn f90<'this>(_0: &'this mut treewarden_cluster::agent::Events) -> std::option::Option<treewarden_membership::Event> { <treewarden_cluster::agent::Events>::next(_0).await }
use treewarden_cluster::agent::Gate as _;
fn f93() -> treewarden_cluster::agent::Gate { <treewarden_cluster::agent::Gate>::new() }
fn f94<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr) { <treewarden_cluster::agent::Gate>::cut(_0, _1) }
fn f95<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr) { <treewarden_cluster::agent::Gate>::heal(_0, _1) }
fn f96<'this>(_0: &'this treewarden_cluster::agent::Gate) { <treewarden_cluster::agent::Gate>::heal_all(_0) }
fn f97<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr) -> bool { <treewarden_cluster::agent::Gate>::is_cut(_0, _1) }
fn f98<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr, _2: treewarden_cluster::agent::Direction, _3: treewarden_cluster::agent::Impairment) { <treewarden_cluster::agent::Gate>::impair(_0, _1, _2, _3) }
fn f99<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr, _2: treewarden_cluster::agent::Direction) -> treewarden_cluster::agent::Impairment { <treewarden_cluster::agent::Gate>::impairment(_0, _1, _2) }
fn f100(it: treewarden_cluster::agent::Gate) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_cluster::agent::Impairment as _;
fn f101(_is_cut: bool, _delay: std::time::Duration, _bytes_per_second: std::option::Option<u64>) -> treewarden_cluster::agent::Impairment { treewarden_cluster::agent::Impairment { is_cut: _is_cut, delay: _delay, bytes_per_second: _bytes_per_second } }
fn f102(it: treewarden_cluster::agent::Impairment) -> bool { it.is_cut }
fn f103(it: treewarden_cluster::agent::Impairment) -> std::time::Duration { it.delay }
fn f104(it: treewarden_cluster::agent::Impairment) -> std::option::Option<u64> { it.bytes_per_second }
fn f105(it: treewarden_cluster::agent::Impairment) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
fn f137(_0: (impl std::convert::AsRef<std::path::Path>)) -> std::result::Result<treewarden_cluster::datagram::Key, treewarden_cluster::datagram::KeyFileError> { <treewarden_cluster::datagram::Key>::from_file(_0) }
use treewarden_cluster::datagram::KeyFileError as _;
fn f149(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cluster::datagram::KeyFileError { treewarden_cluster::datagram::KeyFileError::Read { path: _path, source: _source } }
fn f150(_path: std::path::PathBuf, _source: treewarden_cluster::datagram::KeyError) -> treewarden_cluster::datagram::KeyFileError { treewarden_cluster::datagram::KeyFileError::Key { path: _path, source: _source } }
fn f151(it: treewarden_cluster::datagram::KeyFileError) { match it { treewarden_cluster::datagram::KeyFileError::Read { .. } => {}, treewarden_cluster::datagram::KeyFileError::Key { .. } => {} } }
fn f152(it: treewarden_cluster::datagram::KeyFileError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::datagram::SecureSessions as _;
fn f179(_0: & str, _1: treewarden_cluster::membership::BootUid, _2: treewarden_cluster::datagram::Keyring, _3: treewarden_cluster::datagram::Entropy, _4: usize) -> treewarden_cluster::datagram::SecureSessions { <treewarden_cluster::datagram::SecureSessions>::new(_0, _1, _2, _3, _4) }
fn f180<'this>(_0: &'this treewarden_cluster::datagram::SecureSessions) -> &'this treewarden_cluster::datagram::Keyring { <treewarden_cluster::datagram::SecureSessions>::keyring(_0) }
fn f181<'this>(_0: &'this mut treewarden_cluster::datagram::SecureSessions) -> &'this mut treewarden_cluster::datagram::Keyring { <treewarden_cluster::datagram::SecureSessions>::keyring_mut(_0) }
fn f182<'this>(_0: &'this treewarden_cluster::datagram::SecureSessions) -> treewarden_cluster::datagram::Refusals { <treewarden_cluster::datagram::SecureSessions>::refusals(_0) }
fn f183<'this>(_0: &'this treewarden_cluster::datagram::SecureSessions) -> treewarden_cluster::membership::BootUid { <treewarden_cluster::datagram::SecureSessions>::boot(_0) }
fn f184<'this>(_0: &'this mut treewarden_cluster::datagram::SecureSessions, _1: treewarden_cluster::membership::BootUid) { <treewarden_cluster::datagram::SecureSessions>::begin_boot(_0, _1) }
fn f185<'this>(_0: &'this mut treewarden_cluster::datagram::SecureSessions, _1: std::time::Duration, _2: std::net::SocketAddr, _3: std::vec::Vec<u8>) -> std::vec::Vec<u8> { <treewarden_cluster::datagram::SecureSessions>::seal(_0, _1, _2, _3) }
fn f186<'this>(_0: &'this mut treewarden_cluster::datagram::SecureSessions, _1: std::time::Duration, _2: std::net::SocketAddr, _3: & [u8]) -> std::result::Result<treewarden_cluster::datagram::Opened, (treewarden_cluster::datagram::Refusal,std::option::Option<std::vec::Vec<u8>>,)> { <treewarden_cluster::datagram::SecureSessions>::open(_0, _1, _2, _3) }
fn f187(it: treewarden_cluster::datagram::SecureSessions) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::datagram::SecureStream as _;
fn f188(_0: std::option::Option<treewarden_cluster::datagram::Keyring>, _1: & str, _2: & [u8; 16], _3: & [u8; 16], _4: bool) -> treewarden_cluster::datagram::SecureStream { <treewarden_cluster::datagram::SecureStream>::new(_0, _1, _2, _3, _4) }
fn f189<'this>(_0: &'this mut treewarden_cluster::datagram::SecureStream, _1: & [u8], _2: [u8; 24]) -> std::vec::Vec<u8> { <treewarden_cluster::datagram::SecureStream>::seal(_0, _1, _2) }
fn f190<'this>(_0: &'this mut treewarden_cluster::datagram::SecureStream, _1: & [u8]) -> std::result::Result<std::vec::Vec<u8>, treewarden_cluster::datagram::Refusal> { <treewarden_cluster::datagram::SecureStream>::open(_0, _1) }
fn f191(it: treewarden_cluster::datagram::SecureStream) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
fn f194(_node: treewarden_membership::NodeId, _target: std::string::String) -> treewarden_cluster::groups::Address { treewarden_cluster::groups::Address { node: _node, target: _target } }
fn f195(it: treewarden_cluster::groups::Address) -> treewarden_membership::NodeId { it.node }
fn f203(_node: treewarden_membership::NodeId) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Unreachable { node: _node } }
fn f204(_node: treewarden_membership::NodeId) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Reachable { node: _node } }
use treewarden_cluster::groups::ClusterAsk as _;
fn f209<'of, M: , T: , F: >(_0: treewarden_cluster::groups::ClusterAsk<'of, M, T, F>, _1: std::time::Duration) -> treewarden_cluster::groups::ClusterAsk<'of, M, T, F> { <treewarden_cluster::groups::ClusterAsk<'of, M, T, F>>::timeout(_0, _1) }
fn f210<'of, M: , T: , F: >(_0: treewarden_cluster::groups::ClusterAsk<'of, M, T, F>, _1: tokio::time::Instant) -> treewarden_cluster::groups::ClusterAsk<'of, M, T, F> { <treewarden_cluster::groups::ClusterAsk<'of, M, T, F>>::deadline(_0, _1) }
fn f211<'of, M: , T: , F: >(_0: treewarden_cluster::groups::ClusterAsk<'of, M, T, F>, _1: treewarden_runtime::MessageContext) -> treewarden_cluster::groups::ClusterAsk<'of, M, T, F> { <treewarden_cluster::groups::ClusterAsk<'of, M, T, F>>::context(_0, _1) }
fn f212<'a, M: , T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'a, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, M: std::marker::Send, M: , T: , F:  { it }
fn f213<'a, M: , T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'a, M, T, F>) -> impl std::marker::Sync where F: std::marker::Sync, M: std::marker::Send, M: , T: , F:  { it }
fn f214<'a, M: , T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'a, M, T, F>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F:  { it }
fn f215<'a, M: , T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'a, M, T, F>) -> impl std::future::IntoFuture<Output = std::result::Result<T, treewarden_remote::RemoteAskError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_cluster::groups::ClusterAsk<'a, M, T, F> as std::future::IntoFuture>::Output> + std::marker::Send + 'a)>>> where M: treewarden_remote::RemoteMessage, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin + 'a, M: , T: , F:  { it }
fn f216<'of, M: std::marker::Send + 'static, T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'of, M, T, F>) -> impl std::fmt::Debug { it }
fn f217<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::groups::GroupError> { <treewarden_cluster::groups::ClusterGroups>::join::<M>(_0, _1, _2) }
fn f218<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> bool { <treewarden_cluster::groups::ClusterGroups>::leave::<M>(_0, _1, _2) }
fn f219<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::groups::GroupError> { <treewarden_cluster::groups::ClusterGroups>::register::<M>(_0, _1, _2) }
fn f222<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::vec::Vec<treewarden_cluster::groups::ClusterRef<M>> { <treewarden_cluster::groups::ClusterGroups>::members::<M>(_0, _1) }
fn f223<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & treewarden_runtime::ActorRef<M>) -> treewarden_cluster::groups::Address { <treewarden_cluster::groups::ClusterGroups>::address::<M>(_0, _1) }
fn f225<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::option::Option<treewarden_cluster::groups::ClusterRef<M>> { <treewarden_cluster::groups::ClusterGroups>::find::<M>(_0, _1) }
fn f229<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: treewarden_runtime::Routing) -> treewarden_cluster::groups::GroupRouter<M> { <treewarden_cluster::groups::ClusterGroups>::router::<M>(_0, _1, _2) }
fn f230<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: treewarden_runtime::Routing) -> treewarden_cluster::groups::GroupRouter<M> { <treewarden_cluster::groups::ClusterGroups>::router_over_all_zones::<M>(_0, _1, _2) }
fn f234<M: >(_0: treewarden_remote::RemoteRef<M>) -> treewarden_cluster::groups::ClusterRef<M> { treewarden_cluster::groups::ClusterRef::Remote { 0: _0 } }
fn f236<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: F) -> treewarden_cluster::groups::ClusterAsk<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::ClusterRef<M>>::request::<T, F>(_0, _1) }
fn f237<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::ClusterTellError<M>> where M:  { <treewarden_cluster::groups::ClusterRef<M>>::try_tell(_0, _1) }
async fn f238<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::ClusterTellError<M>> where M:  { <treewarden_cluster::groups::ClusterRef<M>>::tell(_0, _1).await }
async fn f239<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: std::time::Duration, _2: F) -> std::result::Result<T, treewarden_remote::RemoteAskError> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin { <treewarden_cluster::groups::ClusterRef<M>>::ask::<T, F>(_0, _1, _2).await }
fn f240<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>) -> bool where M:  { <treewarden_cluster::groups::ClusterRef<M>>::is_local(_0) }
fn f241<'this, M: treewarden_remote::RemoteMessage, T: std::marker::Send + 'static>(_0: &'this treewarden_cluster::groups::ClusterRef<M>) -> treewarden_runtime::Recipient<T> where M: , M: std::convert::From<T> { <treewarden_cluster::groups::ClusterRef<M>>::recipient::<T>(_0) }
fn f244<T: std::marker::Send + 'static, M: treewarden_remote::RemoteMessage + std::convert::From<T>>(it: treewarden_cluster::groups::ClusterRef<M>) -> impl treewarden_runtime::Deliver<T> where M:  { it }
fn f247<M: >(_0: treewarden_remote::RemoteTellError<M>) -> treewarden_cluster::groups::ClusterTellError<M> { treewarden_cluster::groups::ClusterTellError::Remote { 0: _0 } }
use treewarden_cluster::groups::GroupAsk as _;
fn f268(_0: treewarden_remote::RemoteAskError) -> treewarden_cluster::groups::GroupAskError { treewarden_cluster::groups::GroupAskError::Failed { 0: _0 } }
fn f275(_0: treewarden_remote::ExposeError) -> treewarden_cluster::groups::GroupError { treewarden_cluster::groups::GroupError::Expose { 0: _0 } }
async fn f289<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::GroupRouteError<M>> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::tell(_0, _1).await }
async fn f290<'this, M: treewarden_remote::RemoteMessage, K: std::hash::Hash + std::marker::Sync + ?std::marker::Sized>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & K, _2: M) -> std::result::Result<(), treewarden_cluster::groups::GroupRouteError<M>> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::tell_by::<K>(_0, _1, _2).await }
fn f291<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::GroupRouteError<M>> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::try_tell(_0, _1) }
fn f292<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: F) -> treewarden_cluster::groups::GroupAsk<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::GroupRouter<M>>::request::<T, F>(_0, _1) }
fn f293<'this, M: treewarden_remote::RemoteMessage, K: , T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & K, _2: F) -> treewarden_cluster::groups::GroupAsk<'this, M, T, F> where M: , K: std::hash::Hash + ?std::marker::Sized, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::GroupRouter<M>>::request_by::<K, T, F>(_0, _1, _2) }
fn f294<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: F) -> treewarden_cluster::groups::GroupGather<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::GroupRouter<M>>::request_all::<T, F>(_0, _1) }
async fn f295<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: std::time::Duration, _2: F) -> std::result::Result<T, treewarden_cluster::groups::GroupAskError> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin { <treewarden_cluster::groups::GroupRouter<M>>::ask::<T, F>(_0, _1, _2).await }
async fn f296<'this, M: treewarden_remote::RemoteMessage, K: , T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & K, _2: std::time::Duration, _3: F) -> std::result::Result<T, treewarden_cluster::groups::GroupAskError> where M: , K: std::hash::Hash + std::marker::Sync + ?std::marker::Sized, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin { <treewarden_cluster::groups::GroupRouter<M>>::ask_by::<K, T, F>(_0, _1, _2, _3).await }
fn f297<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: std::time::Duration, _2: F) -> treewarden_cluster::groups::GroupGather<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::GroupRouter<M>>::gather::<T, F>(_0, _1, _2) }
async fn f298<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: M) -> treewarden_runtime::Broadcast where M: , M: std::clone::Clone { <treewarden_cluster::groups::GroupRouter<M>>::broadcast(_0, _1).await }
fn f299<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>) -> std::vec::Vec<treewarden_cluster::groups::MemberLoad> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::members(_0) }
fn f300<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & treewarden_cluster::groups::Address, _2: std::option::Option<std::time::Duration>) -> bool where M:  { <treewarden_cluster::groups::GroupRouter<M>>::eject(_0, _1, _2) }
fn f301<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & treewarden_cluster::groups::Address) -> bool where M:  { <treewarden_cluster::groups::GroupRouter<M>>::readmit(_0, _1) }
fn f302<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & treewarden_cluster::groups::Address, _2: bool) -> bool where M:  { <treewarden_cluster::groups::GroupRouter<M>>::report(_0, _1, _2) }
fn f308<M: treewarden_remote::RemoteMessage>(_0: treewarden_cluster::groups::GroupRouterBuilder) -> treewarden_cluster::groups::GroupRouter<M> { <treewarden_cluster::groups::GroupRouterBuilder>::build::<M>(_0) }
fn f324(_accuser: treewarden_membership::NodeName) -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Suspect { accuser: _accuser } }
fn f325(_accuser: treewarden_membership::NodeName) -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Unreachable { accuser: _accuser } }
fn f326(_reason: treewarden_cluster::membership::DownReason, _decider: treewarden_membership::NodeName) -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Down { reason: _reason, decider: _decider } }
fn f386(_id: treewarden_membership::NodeId, _addr: std::net::SocketAddr, _metadata: treewarden_membership::Metadata) -> treewarden_cluster::membership::Identity { treewarden_cluster::membership::Identity { id: _id, addr: _addr, metadata: _metadata } }
fn f387(it: treewarden_cluster::membership::Identity) -> treewarden_membership::NodeId { it.id }
fn f389(it: treewarden_cluster::membership::Identity) -> treewarden_membership::Metadata { it.metadata }
fn f399<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & [std::net::SocketAddr]) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::join_resolved(_0, _1, _2) }
fn f400<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & [treewarden_membership::MemberInfo]) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::take_over(_0, _1, _2) }
fn f402<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: treewarden_membership::Metadata) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::set_metadata(_0, _1, _2) }
fn f403<'this>(_0: &'this treewarden_cluster::membership::Machine) -> u64 { <treewarden_cluster::membership::Machine>::epoch_seen(_0) }
fn f404<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: u64) { <treewarden_cluster::membership::Machine>::note_epoch(_0, _1, _2) }
fn f405<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & treewarden_membership::NodeName) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::down(_0, _1, _2) }
fn f410<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & treewarden_membership::NodeId, _3: std::time::Duration) -> bool { <treewarden_cluster::membership::Machine>::is_silent(_0, _1, _2, _3) }
fn f411<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & treewarden_membership::NodeId) { <treewarden_cluster::membership::Machine>::handle_refused(_0, _1, _2) }
fn f413<'this>(_0: &'this treewarden_cluster::membership::Machine) -> treewarden_cluster::membership::BootUid { <treewarden_cluster::membership::Machine>::boot_seen(_0) }
fn f414<'this>(_0: &'this treewarden_cluster::membership::Machine) -> bool { <treewarden_cluster::membership::Machine>::is_kept_out(_0) }
fn f417<'this>(_0: &'this treewarden_cluster::membership::Machine) -> &'this treewarden_membership::NodeId { <treewarden_cluster::membership::Machine>::id(_0) }
fn f421<'this>(_0: &'this treewarden_cluster::membership::Machine) -> (impl std::iter::Iterator<Item = treewarden_membership::MemberInfo>) { <treewarden_cluster::membership::Machine>::members(_0) }
fn f422<'this>(_0: &'this treewarden_cluster::membership::Machine, _1: & treewarden_membership::NodeName) -> std::option::Option<treewarden_membership::MemberInfo> { <treewarden_cluster::membership::Machine>::member(_0, _1) }
fn f434<'this>(_0: &'this mut treewarden_cluster::membership::Machine) -> std::option::Option<treewarden_membership::Event> { <treewarden_cluster::membership::Machine>::poll_event(_0) }
fn f449(_origin: treewarden_membership::NodeId, _number: u64, _name: std::sync::Arc<str>, _payload: std::sync::Arc<[u8]>, _unknown: std::boxed::Box<[u8]>) -> treewarden_cluster::membership::Notice { treewarden_cluster::membership::Notice { origin: _origin, number: _number, name: _name, payload: _payload, unknown: _unknown } }
fn f450(it: treewarden_cluster::membership::Notice) -> treewarden_membership::NodeId { it.origin }
fn f503(_name: treewarden_membership::NodeName, _boot: treewarden_cluster::membership::BootUid, _incarnation: u64, _claim: treewarden_cluster::membership::Claim, _record: std::option::Option<std::sync::Arc<treewarden_cluster::membership::Record>>, _unknown: std::boxed::Box<[u8]>) -> treewarden_cluster::membership::Update { treewarden_cluster::membership::Update { name: _name, boot: _boot, incarnation: _incarnation, claim: _claim, record: _record, unknown: _unknown } }
fn f504(it: treewarden_cluster::membership::Update) -> treewarden_membership::NodeName { it.name }
use treewarden_cluster::node::ConsensusSettings as _;
fn f511(_0: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<std::string::String>)>), _1: (impl std::convert::Into<std::path::PathBuf>)) -> std::result::Result<treewarden_cluster::node::ConsensusSettings, treewarden_cluster::node::VotersError> { <treewarden_cluster::node::ConsensusSettings>::new(_0, _1) }
fn f512<'this>(_0: &'this treewarden_cluster::node::ConsensusSettings) -> &'this [std::string::String] { <treewarden_cluster::node::ConsensusSettings>::voters(_0) }
fn f513<'this>(_0: &'this treewarden_cluster::node::ConsensusSettings) -> &'this std::path::Path { <treewarden_cluster::node::ConsensusSettings>::dir(_0) }
fn f514(it: treewarden_cluster::node::ConsensusSettings) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::node::VotersError as _;
fn f531(_count: usize) -> treewarden_cluster::node::VotersError { treewarden_cluster::node::VotersError::Count { count: _count } }
fn f532(_name: std::string::String) -> treewarden_cluster::node::VotersError { treewarden_cluster::node::VotersError::Twice { name: _name } }
fn f533(_name: std::string::String) -> treewarden_cluster::node::VotersError { treewarden_cluster::node::VotersError::Name { name: _name } }
fn f534(it: treewarden_cluster::node::VotersError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f545(_0: treewarden_remote::LinkConfigError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Links { 0: _0 } }
fn f560<'this, This: treewarden_cluster::partition::Lease>(_0: &'this This, _1: & treewarden_membership::NodeId) -> treewarden_cluster::partition::LeaseFuture<'this> { <This as treewarden_cluster::partition::Lease>::acquire(_0, _1) }
use treewarden_cluster::partition::OnFlapping as _;
fn f575() -> treewarden_cluster::partition::OnFlapping { treewarden_cluster::partition::OnFlapping::Decide {  } }
fn f576() -> treewarden_cluster::partition::OnFlapping { treewarden_cluster::partition::OnFlapping::DownAll {  } }
fn f577(it: treewarden_cluster::partition::OnFlapping) { match it { treewarden_cluster::partition::OnFlapping::Decide { .. } => {}, treewarden_cluster::partition::OnFlapping::DownAll { .. } => {} } }
fn f578(it: treewarden_cluster::partition::OnFlapping) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
fn f581(_stable_after: std::time::Duration, _restless: treewarden_cluster::partition::OnFlapping) -> treewarden_cluster::partition::Patience { treewarden_cluster::partition::Patience { stable_after: _stable_after, restless: _restless } }
fn f583(it: treewarden_cluster::partition::Patience) -> treewarden_cluster::partition::OnFlapping { it.restless }
fn f587(_id: treewarden_membership::NodeId, _record: std::sync::Arc<treewarden_cluster::membership::Record>) -> treewarden_cluster::partition::Peer { treewarden_cluster::partition::Peer { id: _id, record: _record } }
fn f588(it: treewarden_cluster::partition::Peer) -> treewarden_membership::NodeId { it.id }
use treewarden_cluster::partition::SideLease as _;
fn f591(_0: std::sync::Arc<(dyn treewarden::lease::Lease)>, _1: (impl std::convert::Into<std::string::String>), _2: std::time::Duration) -> treewarden_cluster::partition::SideLease { <treewarden_cluster::partition::SideLease>::new(_0, _1, _2) }
fn f592(it: treewarden_cluster::partition::SideLease) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::Lease { it }
use treewarden_cluster::remote::transport as _;
use treewarden_cluster::remote::transport::Arriving as _;
use treewarden_cluster::remote::transport::BINDING_BYTES as _;
use treewarden_cluster::remote::transport::Boxed as _;
use treewarden_cluster::remote::transport::Connection as _;
use treewarden_cluster::remote::transport::Credentials as _;
use treewarden_cluster::remote::transport::CredentialsError as _;
use treewarden_cluster::remote::transport::Direction as _;
use treewarden_cluster::remote::transport::Gate as _;
use treewarden_cluster::remote::transport::Identity as _;
use treewarden_cluster::remote::transport::IdentityError as _;
use treewarden_cluster::remote::transport::Impairment as _;
use treewarden_cluster::remote::transport::Part as _;
use treewarden_cluster::remote::transport::Reader as _;
use treewarden_cluster::remote::transport::Tcp as _;
use treewarden_cluster::remote::transport::Tls as _;
use treewarden_cluster::remote::transport::Transport as _;
use treewarden_cluster::remote::transport::Writer as _;
use treewarden_cluster::singleton::SingletonCommand as _;
fn f621(_0: treewarden_cluster::singleton::Term) -> treewarden_cluster::singleton::SingletonCommand { treewarden_cluster::singleton::SingletonCommand::Begin { 0: _0 } }
fn f622() -> treewarden_cluster::singleton::SingletonCommand { treewarden_cluster::singleton::SingletonCommand::Stop {  } }
fn f623(it: treewarden_cluster::singleton::SingletonCommand) { match it { treewarden_cluster::singleton::SingletonCommand::Begin { .. } => {}, treewarden_cluster::singleton::SingletonCommand::Stop { .. } => {} } }
fn f624(it: treewarden_cluster::singleton::SingletonCommand) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
fn f632(_0: treewarden_cluster::singleton::SingletonConfig, _1: std::sync::Arc<(dyn treewarden::lease::Lease)>) -> treewarden_cluster::singleton::SingletonOptions { <treewarden_cluster::singleton::SingletonConfig>::exclusive(_0, _1) }
fn f634(it: treewarden_cluster::singleton::SingletonOptions) -> impl std::convert::From<treewarden_cluster::singleton::SingletonConfig> { it }
use treewarden_cluster::singleton::SingletonElection as _;
fn f635<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) -> &'this str { <treewarden_cluster::singleton::SingletonElection>::name(_0) }
fn f636<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) -> std::option::Option<&'this str> { <treewarden_cluster::singleton::SingletonElection>::role(_0) }
fn f637<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) -> bool { <treewarden_cluster::singleton::SingletonElection>::is_working(_0) }
fn f638<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) -> std::option::Option<treewarden_membership::NodeId> { <treewarden_cluster::singleton::SingletonElection>::host(_0) }
async fn f639<'this>(_0: &'this mut treewarden_cluster::singleton::SingletonElection) -> std::option::Option<treewarden_cluster::singleton::SingletonCommand> { <treewarden_cluster::singleton::SingletonElection>::next(_0).await }
async fn f640<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) { <treewarden_cluster::singleton::SingletonElection>::lapsed(_0).await }
fn f641<'this>(_0: &'this mut treewarden_cluster::singleton::SingletonElection) { <treewarden_cluster::singleton::SingletonElection>::stopped(_0) }
fn f642(it: treewarden_cluster::singleton::SingletonElection) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::singleton::SingletonOptions as _;
fn f643<'this>(_0: &'this treewarden_cluster::singleton::SingletonOptions) -> bool { <treewarden_cluster::singleton::SingletonOptions>::is_exclusive(_0) }
fn f644(_0: treewarden_cluster::singleton::SingletonOptions, _1: std::time::Duration) -> treewarden_cluster::singleton::SingletonOptions { <treewarden_cluster::singleton::SingletonOptions>::ttl(_0, _1) }
fn f645(_0: treewarden_cluster::singleton::SingletonOptions, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::singleton::SingletonOptions { <treewarden_cluster::singleton::SingletonOptions>::lease_name(_0, _1) }
fn f646(it: treewarden_cluster::singleton::SingletonOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::convert::From<treewarden_cluster::singleton::SingletonConfig> { it }
fn f649<'this>(_0: &'this treewarden_cluster::singleton::Term) -> treewarden::lease::Token { <treewarden_cluster::singleton::Term>::token(_0) }
fn f664<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> std::option::Option<std::time::Duration> { <treewarden_cluster::transport::Credentials>::ends_at(_0) }
use treewarden_cluster::transport::Direction as _;
use treewarden_cluster::transport::Impairment as _;
