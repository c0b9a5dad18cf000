//! What `treewarden_cluster` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_cluster::Node as _;
async fn f1<'this>(_0: &'this treewarden_cluster::Node, _1: & str) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::Node>::cordon(_0, _1).await }
async fn f2<'this>(_0: &'this treewarden_cluster::Node) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::Node>::uncordon(_0).await }
fn f3<'this>(_0: &'this treewarden_cluster::Node) -> bool { <treewarden_cluster::Node>::is_cordoned(_0) }
async fn f4<'this>(_0: &'this treewarden_cluster::Node, _1: std::time::Duration) -> treewarden_cluster::node::Drained { <treewarden_cluster::Node>::drain(_0, _1).await }
async fn f5(_0: & treewarden_runtime::System, _1: treewarden_cluster::NodeConfig) -> std::result::Result<treewarden_cluster::Node, treewarden_cluster::NodeError> { <treewarden_cluster::Node>::start(_0, _1).await }
fn f6<'this>(_0: &'this treewarden_cluster::Node) -> treewarden_cluster::membership::NodeId { <treewarden_cluster::Node>::id(_0) }
fn f7<'this>(_0: &'this treewarden_cluster::Node) -> std::net::SocketAddr { <treewarden_cluster::Node>::local_addr(_0) }
fn f8<'this>(_0: &'this treewarden_cluster::Node) -> &'this treewarden_runtime::System { <treewarden_cluster::Node>::system(_0) }
fn f9<'this>(_0: &'this treewarden_cluster::Node) -> std::vec::Vec<treewarden_cluster::membership::MemberInfo> { <treewarden_cluster::Node>::members(_0) }
fn f10<'this>(_0: &'this treewarden_cluster::Node, _1: & str) -> std::option::Option<treewarden_cluster::membership::MemberInfo> { <treewarden_cluster::Node>::member(_0, _1) }
fn f11<'this>(_0: &'this treewarden_cluster::Node) -> treewarden_cluster::agent::Events { <treewarden_cluster::Node>::events(_0) }
fn f12<'this>(_0: &'this treewarden_cluster::Node) -> &'this treewarden_cluster::agent::AgentHandle { <treewarden_cluster::Node>::agent(_0) }
fn f13<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::Node, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::remote::ExposeError> { <treewarden_cluster::Node>::expose::<M>(_0, _1, _2) }
fn f14<'this, W: treewarden_cluster::remote::RemoteMessage, M: std::convert::From<W> + std::marker::Send + 'static>(_0: &'this treewarden_cluster::Node, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::remote::ExposeError> { <treewarden_cluster::Node>::expose_also::<W, M>(_0, _1, _2) }
fn f15<'this>(_0: &'this treewarden_cluster::Node, _1: & str) -> bool { <treewarden_cluster::Node>::withdraw(_0, _1) }
fn f16<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::Node, _1: & treewarden_cluster::membership::NodeId, _2: & str) -> treewarden_cluster::remote::RemoteRef<M> { <treewarden_cluster::Node>::remote::<M>(_0, _1, _2) }
fn f17<'this>(_0: &'this treewarden_cluster::Node) -> &'this treewarden_cluster::remote::LinkCounters { <treewarden_cluster::Node>::counters(_0) }
fn f18<'this>(_0: &'this treewarden_cluster::Node) -> treewarden_cluster::groups::ClusterGroups { <treewarden_cluster::Node>::groups(_0) }
fn f19<'this>(_0: &'this treewarden_cluster::Node, _1: & str, _2: treewarden_cluster::singleton::SingletonConfig) -> treewarden_cluster::singleton::Duty { <treewarden_cluster::Node>::singleton(_0, _1, _2) }
async fn f20<'this>(_0: &'this treewarden_cluster::Node) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::Node>::leave(_0).await }
async fn f21<'this>(_0: &'this treewarden_cluster::Node) { <treewarden_cluster::Node>::shutdown(_0).await }
fn f22(it: treewarden_cluster::Node) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::NodeConfig as _;
fn f23(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::new(_0, _1) }
fn f24(_0: treewarden_cluster::NodeConfig, _1: std::net::SocketAddr) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::listen(_0, _1) }
fn f25(_0: treewarden_cluster::NodeConfig, _1: std::net::SocketAddr) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::advertise(_0, _1) }
fn f26(_0: treewarden_cluster::NodeConfig, _1: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<treewarden_cluster::agent::Seed>)>)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::seeds(_0, _1) }
fn f27(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::datagram::Key) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::key(_0, _1) }
fn f28(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::datagram::Keyring) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::keyring(_0, _1) }
fn f29(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::agent::Preset) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::preset(_0, _1) }
fn f30(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::membership::Config) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::membership(_0, _1) }
fn f31(_0: treewarden_cluster::NodeConfig, _1: (impl treewarden_cluster::partition::PartitionPolicy + 'static)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::policy(_0, _1) }
fn f32(_0: treewarden_cluster::NodeConfig, _1: (impl treewarden_cluster::partition::Lease + 'static)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::lease(_0, _1) }
fn f33(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::agent::Rejoin) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::rejoin(_0, _1) }
fn f34(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::membership::Metadata) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::metadata(_0, _1) }
fn f35(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::transport::Credentials) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::credentials(_0, _1) }
fn f36(_0: treewarden_cluster::NodeConfig) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::plaintext_links_on_loopback(_0) }
fn f37(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::remote::LinkConfig) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::links(_0, _1) }
fn f38(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::transport::Gate) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::gate(_0, _1) }
fn f39(_0: treewarden_cluster::NodeConfig) -> std::result::Result<treewarden_cluster::agent::AgentConfig, treewarden_cluster::NodeError> { <treewarden_cluster::NodeConfig>::into_membership_alone(_0) }
fn f40(_0: (impl std::convert::AsRef<std::path::Path>)) -> std::result::Result<treewarden_cluster::NodeConfig, treewarden_cluster::node::NodeFileError> { <treewarden_cluster::NodeConfig>::from_file(_0) }
fn f41(_0: & str) -> std::result::Result<treewarden_cluster::NodeConfig, treewarden_cluster::node::NodeFileError> { <treewarden_cluster::NodeConfig>::from_toml(_0) }
fn f42(it: treewarden_cluster::NodeConfig) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::NodeError as _;
fn f43(_addr: std::net::SocketAddr, _protocol: treewarden_cluster::node::Protocol) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::AddressInUse { addr: _addr, protocol: _protocol } }
fn f44(_addr: std::net::SocketAddr, _protocol: treewarden_cluster::node::Protocol, _source: std::io::Error) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::Bind { addr: _addr, protocol: _protocol, source: _source } }
fn f45() -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::KeyNeeded {  } }
fn f46() -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::LinkSecurityNeeded {  } }
fn f47(_addr: std::net::SocketAddr) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::PlaintextBeyondLoopback { addr: _addr } }
fn f48(_found: treewarden_cluster::transport::Identity, _wanted: std::string::String) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::WrongCredentials { found: _found, wanted: _wanted } }
fn f49(_0: treewarden_cluster::remote::LinkConfigError) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::Links { 0: _0 } }
fn f50(_0: treewarden_cluster::agent::AgentError) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::Agent { 0: _0 } }
fn f51(it: treewarden_cluster::NodeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::agent as _;
use treewarden_cluster::agent::Agent as _;
fn f52() -> treewarden_cluster::agent::Agent { treewarden_cluster::agent::Agent }
async fn f53(_0: treewarden_cluster::agent::AgentConfig) -> std::result::Result<treewarden_cluster::agent::AgentHandle, treewarden_cluster::agent::AgentError> { <treewarden_cluster::agent::Agent>::start(_0).await }
fn f54<T: treewarden_cluster::agent::DatagramTransport>(_0: T, _1: treewarden_cluster::agent::AgentConfig) -> std::result::Result<treewarden_cluster::agent::AgentHandle, treewarden_cluster::agent::AgentError> { <treewarden_cluster::agent::Agent>::start_on::<T>(_0, _1) }
fn f55<T: treewarden_cluster::agent::DatagramTransport>(_0: T, _1: tokio::net::TcpListener, _2: treewarden_cluster::agent::AgentConfig) -> std::result::Result<treewarden_cluster::agent::AgentHandle, treewarden_cluster::agent::AgentError> { <treewarden_cluster::agent::Agent>::start_on_both::<T>(_0, _1, _2) }
fn f56(it: treewarden_cluster::agent::Agent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::agent::AgentConfig as _;
fn f57(_cluster: std::string::String, _node: std::string::String, _bind: std::net::SocketAddr, _advertise: std::option::Option<std::net::SocketAddr>, _seeds: std::vec::Vec<treewarden_cluster::agent::Seed>, _resolve_interval: std::time::Duration, _resolver: std::sync::Arc<(dyn treewarden_cluster::agent::Resolver)>, _security: treewarden_cluster::agent::Security, _membership: treewarden_cluster::membership::Config, _policy: std::boxed::Box<(dyn treewarden_cluster::partition::PartitionPolicy)>, _lease: std::option::Option<std::sync::Arc<(dyn treewarden_cluster::partition::Lease)>>, _lease_timeout: std::time::Duration, _metadata: treewarden_cluster::membership::Metadata, _rejoin: treewarden_cluster::agent::Rejoin, _events_waiting_max: usize) -> treewarden_cluster::agent::AgentConfig { treewarden_cluster::agent::AgentConfig { cluster: _cluster, node: _node, bind: _bind, advertise: _advertise, seeds: _seeds, resolve_interval: _resolve_interval, resolver: _resolver, security: _security, membership: _membership, policy: _policy, lease: _lease, lease_timeout: _lease_timeout, metadata: _metadata, rejoin: _rejoin, events_waiting_max: _events_waiting_max } }
fn f58(it: treewarden_cluster::agent::AgentConfig) -> std::string::String { it.cluster }
fn f59(it: treewarden_cluster::agent::AgentConfig) -> std::string::String { it.node }
fn f60(it: treewarden_cluster::agent::AgentConfig) -> std::net::SocketAddr { it.bind }
fn f61(it: treewarden_cluster::agent::AgentConfig) -> std::option::Option<std::net::SocketAddr> { it.advertise }
fn f62(it: treewarden_cluster::agent::AgentConfig) -> std::vec::Vec<treewarden_cluster::agent::Seed> { it.seeds }
fn f63(it: treewarden_cluster::agent::AgentConfig) -> std::time::Duration { it.resolve_interval }
fn f64(it: treewarden_cluster::agent::AgentConfig) -> std::sync::Arc<(dyn treewarden_cluster::agent::Resolver)> { it.resolver }
fn f65(it: treewarden_cluster::agent::AgentConfig) -> treewarden_cluster::agent::Security { it.security }
fn f66(it: treewarden_cluster::agent::AgentConfig) -> treewarden_cluster::membership::Config { it.membership }
fn f67(it: treewarden_cluster::agent::AgentConfig) -> std::boxed::Box<(dyn treewarden_cluster::partition::PartitionPolicy)> { it.policy }
fn f68(it: treewarden_cluster::agent::AgentConfig) -> std::option::Option<std::sync::Arc<(dyn treewarden_cluster::partition::Lease)>> { it.lease }
fn f69(it: treewarden_cluster::agent::AgentConfig) -> std::time::Duration { it.lease_timeout }
fn f70(it: treewarden_cluster::agent::AgentConfig) -> treewarden_cluster::membership::Metadata { it.metadata }
fn f71(it: treewarden_cluster::agent::AgentConfig) -> treewarden_cluster::agent::Rejoin { it.rejoin }
fn f72(it: treewarden_cluster::agent::AgentConfig) -> usize { it.events_waiting_max }
fn f73(_0: & str, _1: & str, _2: std::net::SocketAddr, _3: treewarden_cluster::datagram::Key, _4: treewarden_cluster::agent::Preset) -> treewarden_cluster::agent::AgentConfig { <treewarden_cluster::agent::AgentConfig>::new(_0, _1, _2, _3, _4) }
fn f74(it: treewarden_cluster::agent::AgentConfig) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::agent::AgentError as _;
fn f75(_0: treewarden_cluster::membership::NameError) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::Name { 0: _0 } }
fn f76(_0: treewarden_cluster::membership::CommandError) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::Settings { 0: _0 } }
fn f77(_addr: std::net::SocketAddr) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::AddressInUse { addr: _addr } }
fn f78(_addr: std::net::SocketAddr, _source: std::io::Error) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::Bind { addr: _addr, source: _source } }
fn f79(_bind: std::net::SocketAddr) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::AdvertiseNeeded { bind: _bind } }
fn f80() -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::LeaseNeeded {  } }
fn f81() -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::Randomness {  } }
fn f82(it: treewarden_cluster::agent::AgentError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::agent::AgentHandle as _;
fn f83<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) -> treewarden_cluster::membership::NodeId { <treewarden_cluster::agent::AgentHandle>::id(_0) }
fn f84<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) -> std::net::SocketAddr { <treewarden_cluster::agent::AgentHandle>::addr(_0) }
fn f85<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) -> treewarden_cluster::membership::State { <treewarden_cluster::agent::AgentHandle>::state(_0) }
fn f86<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) -> treewarden_cluster::membership::Metadata { <treewarden_cluster::agent::AgentHandle>::metadata(_0) }
fn f87<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) -> std::vec::Vec<treewarden_cluster::membership::MemberInfo> { <treewarden_cluster::agent::AgentHandle>::members(_0) }
fn f88<'this>(_0: &'this treewarden_cluster::agent::AgentHandle, _1: & str) -> std::option::Option<treewarden_cluster::membership::MemberInfo> { <treewarden_cluster::agent::AgentHandle>::member(_0, _1) }
fn f89<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) -> treewarden_cluster::agent::Events { <treewarden_cluster::agent::AgentHandle>::subscribe(_0) }
async fn f90<'this>(_0: &'this treewarden_cluster::agent::AgentHandle, _1: & str, _2: & [u8]) -> std::result::Result<u64, treewarden_cluster::agent::CallError> { <treewarden_cluster::agent::AgentHandle>::post(_0, _1, _2).await }
fn f91<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) -> treewarden_cluster::agent::Notices { <treewarden_cluster::agent::AgentHandle>::notices(_0) }
async fn f92<'this>(_0: &'this treewarden_cluster::agent::AgentHandle, _1: treewarden_cluster::membership::Metadata) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::agent::AgentHandle>::set_metadata(_0, _1).await }
async fn f93<'this>(_0: &'this treewarden_cluster::agent::AgentHandle, _1: (impl std::ops::FnOnce(& mut treewarden_cluster::membership::Metadata))) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::agent::AgentHandle>::change_metadata(_0, _1).await }
async fn f94<'this>(_0: &'this treewarden_cluster::agent::AgentHandle, _1: & treewarden_cluster::membership::NodeName) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::agent::AgentHandle>::down(_0, _1).await }
async fn f95<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::agent::AgentHandle>::leave(_0).await }
async fn f96<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) { <treewarden_cluster::agent::AgentHandle>::shutdown(_0).await }
async fn f97<'this>(_0: &'this treewarden_cluster::agent::AgentHandle, _1: treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::agent::AgentHandle>::add_key(_0, _1).await }
async fn f98<'this>(_0: &'this treewarden_cluster::agent::AgentHandle, _1: treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::agent::AgentHandle>::use_key(_0, _1).await }
async fn f99<'this>(_0: &'this treewarden_cluster::agent::AgentHandle, _1: treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::agent::AgentHandle>::remove_key(_0, _1).await }
async fn f100<'this>(_0: &'this treewarden_cluster::agent::AgentHandle) -> std::result::Result<treewarden_cluster::agent::AgentStats, treewarden_cluster::agent::CallError> { <treewarden_cluster::agent::AgentHandle>::stats(_0).await }
fn f101(it: treewarden_cluster::agent::AgentHandle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::agent::AgentStats as _;
fn f102(_membership: treewarden_cluster::membership::Stats, _refusals: treewarden_cluster::datagram::Refusals, _send_errors: u64, _receive_errors: u64, _streams_refused: u64, _seeds_failed: u64) -> treewarden_cluster::agent::AgentStats { treewarden_cluster::agent::AgentStats { membership: _membership, refusals: _refusals, send_errors: _send_errors, receive_errors: _receive_errors, streams_refused: _streams_refused, seeds_failed: _seeds_failed } }
fn f103(it: treewarden_cluster::agent::AgentStats) -> treewarden_cluster::membership::Stats { it.membership }
fn f104(it: treewarden_cluster::agent::AgentStats) -> treewarden_cluster::datagram::Refusals { it.refusals }
fn f105(it: treewarden_cluster::agent::AgentStats) -> u64 { it.send_errors }
fn f106(it: treewarden_cluster::agent::AgentStats) -> u64 { it.receive_errors }
fn f107(it: treewarden_cluster::agent::AgentStats) -> u64 { it.streams_refused }
fn f108(it: treewarden_cluster::agent::AgentStats) -> u64 { it.seeds_failed }
fn f109(it: treewarden_cluster::agent::AgentStats) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::agent::CallError as _;
fn f110(_0: treewarden_cluster::membership::CommandError) -> treewarden_cluster::agent::CallError { treewarden_cluster::agent::CallError::Refused { 0: _0 } }
fn f111(_0: treewarden_cluster::datagram::KeyError) -> treewarden_cluster::agent::CallError { treewarden_cluster::agent::CallError::Key { 0: _0 } }
fn f112() -> treewarden_cluster::agent::CallError { treewarden_cluster::agent::CallError::NoKeyring {  } }
fn f113() -> treewarden_cluster::agent::CallError { treewarden_cluster::agent::CallError::Stopped {  } }
fn f114(it: treewarden_cluster::agent::CallError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::agent::DatagramTransport as _;
fn f115<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This) -> (impl std::future::Future<Output = std::io::Result<()>> + std::marker::Send) { <This as treewarden_cluster::agent::DatagramTransport>::readable(_0) }
fn f116<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This, _1: & mut [u8]) -> std::io::Result<(usize,std::net::SocketAddr,)> { <This as treewarden_cluster::agent::DatagramTransport>::try_recv_from(_0, _1) }
fn f117<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This, _1: & [u8], _2: std::net::SocketAddr) -> std::io::Result<usize> { <This as treewarden_cluster::agent::DatagramTransport>::try_send_to(_0, _1, _2) }
fn f118<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This, _1: std::net::SocketAddr) -> bool { <This as treewarden_cluster::agent::DatagramTransport>::is_open(_0, _1) }
fn f119<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This) -> std::io::Result<std::net::SocketAddr> { <This as treewarden_cluster::agent::DatagramTransport>::local_addr(_0) }
use treewarden_cluster::agent::Events as _;
async fn f120<'this>(_0: &'this mut treewarden_cluster::agent::Events) -> std::option::Option<treewarden_cluster::membership::Event> { <treewarden_cluster::agent::Events>::next(_0).await }
fn f121<'this>(_0: &'this treewarden_cluster::agent::Events) -> u64 { <treewarden_cluster::agent::Events>::missed(_0) }
fn f122(it: treewarden_cluster::agent::Events) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::agent::Notices as _;
async fn f123<'this>(_0: &'this mut treewarden_cluster::agent::Notices) -> std::option::Option<treewarden_cluster::membership::Notice> { <treewarden_cluster::agent::Notices>::next(_0).await }
fn f124<'this>(_0: &'this treewarden_cluster::agent::Notices) -> u64 { <treewarden_cluster::agent::Notices>::missed(_0) }
fn f125(it: treewarden_cluster::agent::Notices) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::agent::Preset as _;
fn f126() -> treewarden_cluster::agent::Preset { treewarden_cluster::agent::Preset::Local {  } }
fn f127() -> treewarden_cluster::agent::Preset { treewarden_cluster::agent::Preset::Lan {  } }
fn f128() -> treewarden_cluster::agent::Preset { treewarden_cluster::agent::Preset::Wan {  } }
fn f129(it: treewarden_cluster::agent::Preset) { match it { treewarden_cluster::agent::Preset::Local { .. } => {}, treewarden_cluster::agent::Preset::Lan { .. } => {}, treewarden_cluster::agent::Preset::Wan { .. } => {} } }
fn f130(_0: treewarden_cluster::agent::Preset) -> treewarden_cluster::membership::Config { <treewarden_cluster::agent::Preset>::membership(_0) }
fn f131(_0: treewarden_cluster::agent::Preset) -> std::time::Duration { <treewarden_cluster::agent::Preset>::stable_after(_0) }
fn f132(it: treewarden_cluster::agent::Preset) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::agent::Rejoin as _;
fn f133() -> treewarden_cluster::agent::Rejoin { treewarden_cluster::agent::Rejoin::Automatically {  } }
fn f134() -> treewarden_cluster::agent::Rejoin { treewarden_cluster::agent::Rejoin::Never {  } }
fn f135(it: treewarden_cluster::agent::Rejoin) { match it { treewarden_cluster::agent::Rejoin::Automatically { .. } => {}, treewarden_cluster::agent::Rejoin::Never { .. } => {} } }
fn f136(it: treewarden_cluster::agent::Rejoin) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::agent::ResolveFuture as _;
use treewarden_cluster::agent::Resolver as _;
fn f137<'r, This: treewarden_cluster::agent::Resolver>(_0: &'r This, _1: &'r str) -> treewarden_cluster::agent::ResolveFuture<'r> { <This as treewarden_cluster::agent::Resolver>::resolve(_0, _1) }
use treewarden_cluster::agent::Security as _;
fn f138(_0: treewarden_cluster::datagram::Keyring) -> treewarden_cluster::agent::Security { treewarden_cluster::agent::Security::Keyring { 0: _0 } }
fn f139() -> treewarden_cluster::agent::Security { treewarden_cluster::agent::Security::PlaintextForLoopback {  } }
fn f140(it: treewarden_cluster::agent::Security) { match it { treewarden_cluster::agent::Security::Keyring { .. } => {}, treewarden_cluster::agent::Security::PlaintextForLoopback { .. } => {} } }
fn f141(it: treewarden_cluster::agent::Security) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::agent::Seed as _;
fn f142(_0: std::net::SocketAddr) -> treewarden_cluster::agent::Seed { treewarden_cluster::agent::Seed::Addr { 0: _0 } }
fn f143(_0: std::string::String) -> treewarden_cluster::agent::Seed { treewarden_cluster::agent::Seed::Host { 0: _0 } }
fn f144(_0: std::path::PathBuf) -> treewarden_cluster::agent::Seed { treewarden_cluster::agent::Seed::File { 0: _0 } }
fn f145(it: treewarden_cluster::agent::Seed) { match it { treewarden_cluster::agent::Seed::Addr { .. } => {}, treewarden_cluster::agent::Seed::Host { .. } => {}, treewarden_cluster::agent::Seed::File { .. } => {} } }
fn f146(it: treewarden_cluster::agent::Seed) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<std::net::SocketAddr> + std::str::FromStr<Err = treewarden_cluster::agent::SeedError> { it }
use treewarden_cluster::agent::SeedError as _;
fn f147(_text: std::string::String) -> treewarden_cluster::agent::SeedError { treewarden_cluster::agent::SeedError { text: _text } }
fn f148(it: treewarden_cluster::agent::SeedError) -> std::string::String { it.text }
fn f149(it: treewarden_cluster::agent::SeedError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::agent::SystemResolver as _;
fn f150() -> treewarden_cluster::agent::SystemResolver { treewarden_cluster::agent::SystemResolver }
fn f151(it: treewarden_cluster::agent::SystemResolver) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + treewarden_cluster::agent::Resolver { it }
use treewarden_cluster::agent::seeds_from_env as _;
fn f152(_0: & str) -> std::result::Result<std::vec::Vec<treewarden_cluster::agent::Seed>, treewarden_cluster::agent::SeedError> { treewarden_cluster::agent::seeds_from_env(_0) }
use treewarden_cluster::datagram as _;
use treewarden_cluster::datagram::Courier as _;
fn f153(_0: & str, _1: treewarden_cluster::membership::BootUid, _2: treewarden_cluster::datagram::Keyring, _3: treewarden_cluster::datagram::Entropy, _4: usize) -> treewarden_cluster::datagram::Courier { <treewarden_cluster::datagram::Courier>::new(_0, _1, _2, _3, _4) }
fn f154<'this>(_0: &'this treewarden_cluster::datagram::Courier) -> &'this treewarden_cluster::datagram::Keyring { <treewarden_cluster::datagram::Courier>::keyring(_0) }
fn f155<'this>(_0: &'this mut treewarden_cluster::datagram::Courier) -> &'this mut treewarden_cluster::datagram::Keyring { <treewarden_cluster::datagram::Courier>::keyring_mut(_0) }
fn f156<'this>(_0: &'this treewarden_cluster::datagram::Courier) -> treewarden_cluster::datagram::Refusals { <treewarden_cluster::datagram::Courier>::refusals(_0) }
fn f157<'this>(_0: &'this mut treewarden_cluster::datagram::Courier, _1: treewarden_cluster::membership::BootUid) { <treewarden_cluster::datagram::Courier>::begin_boot(_0, _1) }
fn f158<'this>(_0: &'this mut treewarden_cluster::datagram::Courier, _1: std::time::Duration, _2: std::net::SocketAddr, _3: std::vec::Vec<u8>) -> std::vec::Vec<u8> { <treewarden_cluster::datagram::Courier>::seal(_0, _1, _2, _3) }
fn f159<'this>(_0: &'this mut treewarden_cluster::datagram::Courier, _1: std::time::Duration, _2: std::net::SocketAddr, _3: & [u8]) -> std::result::Result<treewarden_cluster::datagram::Opened, (treewarden_cluster::datagram::Refusal,std::option::Option<std::vec::Vec<u8>>,)> { <treewarden_cluster::datagram::Courier>::open(_0, _1, _2, _3) }
fn f160(it: treewarden_cluster::datagram::Courier) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::datagram::Entropy as _;
use treewarden_cluster::datagram::GREETING as _;
fn f161() -> [u8; 4] { treewarden_cluster::datagram::GREETING }
use treewarden_cluster::datagram::Key as _;
fn f162(_0: [u8; 32]) -> treewarden_cluster::datagram::Key { <treewarden_cluster::datagram::Key>::from_bytes(_0) }
fn f163(_0: & str) -> std::result::Result<treewarden_cluster::datagram::Key, treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Key>::from_hex(_0) }
fn f164() -> std::result::Result<treewarden_cluster::datagram::Key, treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Key>::generate() }
fn f165<'this>(_0: &'this treewarden_cluster::datagram::Key) -> std::string::String { <treewarden_cluster::datagram::Key>::to_hex(_0) }
fn f166(it: treewarden_cluster::datagram::Key) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Debug { it }
use treewarden_cluster::datagram::KeyError as _;
fn f167(_digits: usize) -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::Length { digits: _digits } }
fn f168() -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::Digit {  } }
fn f169() -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::Randomness {  } }
fn f170() -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::Unknown {  } }
fn f171() -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::InUse {  } }
fn f172(it: treewarden_cluster::datagram::KeyError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::datagram::Keyring as _;
fn f173(_0: treewarden_cluster::datagram::Key) -> treewarden_cluster::datagram::Keyring { <treewarden_cluster::datagram::Keyring>::new(_0) }
fn f174<'this>(_0: &'this mut treewarden_cluster::datagram::Keyring, _1: treewarden_cluster::datagram::Key) { <treewarden_cluster::datagram::Keyring>::add(_0, _1) }
fn f175<'this>(_0: &'this mut treewarden_cluster::datagram::Keyring, _1: & treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Keyring>::use_key(_0, _1) }
fn f176<'this>(_0: &'this mut treewarden_cluster::datagram::Keyring, _1: & treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Keyring>::remove(_0, _1) }
fn f177(it: treewarden_cluster::datagram::Keyring) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::datagram::Line as _;
fn f178(_0: std::option::Option<treewarden_cluster::datagram::Keyring>, _1: & str, _2: & [u8; 16], _3: & [u8; 16], _4: bool) -> treewarden_cluster::datagram::Line { <treewarden_cluster::datagram::Line>::new(_0, _1, _2, _3, _4) }
fn f179<'this>(_0: &'this mut treewarden_cluster::datagram::Line, _1: & [u8], _2: [u8; 24]) -> std::vec::Vec<u8> { <treewarden_cluster::datagram::Line>::seal(_0, _1, _2) }
fn f180<'this>(_0: &'this mut treewarden_cluster::datagram::Line, _1: & [u8]) -> std::result::Result<std::vec::Vec<u8>, treewarden_cluster::datagram::Refusal> { <treewarden_cluster::datagram::Line>::open(_0, _1) }
fn f181(it: treewarden_cluster::datagram::Line) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::datagram::NONCE_BYTES as _;
fn f182() -> usize { treewarden_cluster::datagram::NONCE_BYTES }
use treewarden_cluster::datagram::OPENING_BYTES as _;
fn f183() -> usize { treewarden_cluster::datagram::OPENING_BYTES }
use treewarden_cluster::datagram::OVERHEAD_BYTES_MAX as _;
fn f184() -> usize { treewarden_cluster::datagram::OVERHEAD_BYTES_MAX }
use treewarden_cluster::datagram::Opened as _;
fn f185(_0: std::vec::Vec<u8>) -> treewarden_cluster::datagram::Opened { treewarden_cluster::datagram::Opened::Payload { 0: _0 } }
fn f186(_0: std::vec::Vec<std::vec::Vec<u8>>) -> treewarden_cluster::datagram::Opened { treewarden_cluster::datagram::Opened::Answer { 0: _0 } }
fn f187(it: treewarden_cluster::datagram::Opened) { match it { treewarden_cluster::datagram::Opened::Payload { .. } => {}, treewarden_cluster::datagram::Opened::Answer { .. } => {} } }
fn f188(it: treewarden_cluster::datagram::Opened) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::datagram::Refusal as _;
fn f189() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Malformed {  } }
fn f190() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Version {  } }
fn f191() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Unauthentic {  } }
fn f192() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Replayed {  } }
fn f193() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Unproven {  } }
fn f194() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Unasked {  } }
fn f195(it: treewarden_cluster::datagram::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::datagram::Refusals as _;
fn f196(_malformed: u64, _unauthentic: u64, _replayed: u64, _unproven: u64) -> treewarden_cluster::datagram::Refusals { treewarden_cluster::datagram::Refusals { malformed: _malformed, unauthentic: _unauthentic, replayed: _replayed, unproven: _unproven } }
fn f197(it: treewarden_cluster::datagram::Refusals) -> u64 { it.malformed }
fn f198(it: treewarden_cluster::datagram::Refusals) -> u64 { it.unauthentic }
fn f199(it: treewarden_cluster::datagram::Refusals) -> u64 { it.replayed }
fn f200(it: treewarden_cluster::datagram::Refusals) -> u64 { it.unproven }
fn f201(it: treewarden_cluster::datagram::Refusals) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::datagram::SEAL_BYTES as _;
fn f202() -> usize { treewarden_cluster::datagram::SEAL_BYTES }
use treewarden_cluster::datagram::opening as _;
fn f203(_0: bool, _1: & [u8; 16]) -> [u8; 22] { treewarden_cluster::datagram::opening(_0, _1) }
use treewarden_cluster::datagram::read_opening as _;
fn f204(_0: & [u8; 22], _1: bool) -> std::result::Result<[u8; 16], treewarden_cluster::datagram::Refusal> { treewarden_cluster::datagram::read_opening(_0, _1) }
use treewarden_cluster::groups as _;
use treewarden_cluster::groups::Address as _;
fn f205(_node: treewarden_cluster::membership::NodeId, _target: std::string::String) -> treewarden_cluster::groups::Address { treewarden_cluster::groups::Address { node: _node, target: _target } }
fn f206(it: treewarden_cluster::groups::Address) -> treewarden_cluster::membership::NodeId { it.node }
fn f207(it: treewarden_cluster::groups::Address) -> std::string::String { it.target }
fn f208(it: treewarden_cluster::groups::Address) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::fmt::Display { it }
fn f209<'de>(it: treewarden_cluster::groups::Address) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::groups::Change as _;
fn f210(_group: std::string::String, _member: treewarden_cluster::groups::Address) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Joined { group: _group, member: _member } }
fn f211(_group: std::string::String, _member: treewarden_cluster::groups::Address) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Left { group: _group, member: _member } }
fn f212(_name: std::string::String, _holder: std::option::Option<treewarden_cluster::groups::Address>) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Name { name: _name, holder: _holder } }
fn f213(_name: std::string::String, _loser: treewarden_cluster::groups::Address, _holder: treewarden_cluster::groups::Address) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::NameLost { name: _name, loser: _loser, holder: _holder } }
fn f214(_node: treewarden_cluster::membership::NodeId) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Unreachable { node: _node } }
fn f215(_node: treewarden_cluster::membership::NodeId) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Reachable { node: _node } }
fn f216(it: treewarden_cluster::groups::Change) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::groups::Changes as _;
async fn f217<'this>(_0: &'this mut treewarden_cluster::groups::Changes) -> std::option::Option<treewarden_cluster::groups::Change> { <treewarden_cluster::groups::Changes>::next(_0).await }
fn f218<'this>(_0: &'this treewarden_cluster::groups::Changes) -> u64 { <treewarden_cluster::groups::Changes>::missed(_0) }
fn f219(it: treewarden_cluster::groups::Changes) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::groups::ClusterGroups as _;
fn f220<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::groups::GroupError> { <treewarden_cluster::groups::ClusterGroups>::join::<M>(_0, _1, _2) }
fn f221<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> bool { <treewarden_cluster::groups::ClusterGroups>::leave::<M>(_0, _1, _2) }
fn f222<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::groups::GroupError> { <treewarden_cluster::groups::ClusterGroups>::register::<M>(_0, _1, _2) }
fn f223<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> bool { <treewarden_cluster::groups::ClusterGroups>::unregister(_0, _1) }
fn f224<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::vec::Vec<treewarden_cluster::groups::Found> { <treewarden_cluster::groups::ClusterGroups>::addresses(_0, _1) }
fn f225<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::vec::Vec<treewarden_cluster::groups::ClusterRef<M>> { <treewarden_cluster::groups::ClusterGroups>::members::<M>(_0, _1) }
fn f226<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & treewarden_runtime::ActorRef<M>) -> treewarden_cluster::groups::Address { <treewarden_cluster::groups::ClusterGroups>::address::<M>(_0, _1) }
fn f227<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::option::Option<treewarden_cluster::groups::Found> { <treewarden_cluster::groups::ClusterGroups>::whereis(_0, _1) }
fn f228<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::option::Option<treewarden_cluster::groups::ClusterRef<M>> { <treewarden_cluster::groups::ClusterGroups>::find::<M>(_0, _1) }
fn f229<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups) -> treewarden_cluster::groups::Changes { <treewarden_cluster::groups::ClusterGroups>::changes(_0) }
fn f230<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups) -> u64 { <treewarden_cluster::groups::ClusterGroups>::refused(_0) }
fn f231<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups) -> u64 { <treewarden_cluster::groups::ClusterGroups>::generation(_0) }
fn f232<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: treewarden_runtime::Routing) -> treewarden_cluster::groups::GroupRouter<M> { <treewarden_cluster::groups::ClusterGroups>::router::<M>(_0, _1, _2) }
fn f233<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: treewarden_runtime::Routing) -> treewarden_cluster::groups::GroupRouter<M> { <treewarden_cluster::groups::ClusterGroups>::router_over_all_zones::<M>(_0, _1, _2) }
fn f234<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: treewarden_runtime::Routing) -> treewarden_cluster::groups::GroupRouterBuilder { <treewarden_cluster::groups::ClusterGroups>::router_builder(_0, _1, _2) }
fn f235(it: treewarden_cluster::groups::ClusterGroups) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::groups::ClusterRef as _;
fn f236<M: >(_0: treewarden_runtime::ActorRef<M>) -> treewarden_cluster::groups::ClusterRef<M> { treewarden_cluster::groups::ClusterRef::Local { 0: _0 } }
fn f237<M: >(_0: treewarden_cluster::remote::RemoteRef<M>) -> treewarden_cluster::groups::ClusterRef<M> { treewarden_cluster::groups::ClusterRef::Remote { 0: _0 } }
fn f238<M: >(it: treewarden_cluster::groups::ClusterRef<M>) { match it { treewarden_cluster::groups::ClusterRef::Local { .. } => {}, treewarden_cluster::groups::ClusterRef::Remote { .. } => {} } }
fn f239<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::ClusterTellError<M>> where M:  { <treewarden_cluster::groups::ClusterRef<M>>::try_tell(_0, _1) }
async fn f240<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::ClusterTellError<M>> where M:  { <treewarden_cluster::groups::ClusterRef<M>>::tell(_0, _1).await }
async fn f241<'this, M: treewarden_cluster::remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: std::time::Duration, _2: F) -> std::result::Result<T, treewarden_cluster::remote::RemoteAskError> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin { <treewarden_cluster::groups::ClusterRef<M>>::ask::<T, F>(_0, _1, _2).await }
fn f242<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>) -> bool where M:  { <treewarden_cluster::groups::ClusterRef<M>>::is_local(_0) }
fn f243<'this, M: treewarden_cluster::remote::RemoteMessage, T: std::marker::Send + 'static>(_0: &'this treewarden_cluster::groups::ClusterRef<M>) -> treewarden_runtime::Recipient<T> where M: , M: std::convert::From<T> { <treewarden_cluster::groups::ClusterRef<M>>::recipient::<T>(_0) }
fn f244<M: >(it: treewarden_cluster::groups::ClusterRef<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f245<M: >(it: treewarden_cluster::groups::ClusterRef<M>) -> impl std::marker::Unpin + std::clone::Clone where M:  { it }
fn f246<T: std::marker::Send + 'static, M: treewarden_cluster::remote::RemoteMessage + std::convert::From<T>>(it: treewarden_cluster::groups::ClusterRef<M>) -> impl treewarden_runtime::Deliver<T> where M:  { it }
fn f247<M: std::marker::Send + 'static>(it: treewarden_cluster::groups::ClusterRef<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_cluster::groups::ClusterTellError as _;
fn f248<M: >(_0: treewarden_runtime::TellError<M>) -> treewarden_cluster::groups::ClusterTellError<M> { treewarden_cluster::groups::ClusterTellError::Local { 0: _0 } }
fn f249<M: >(_0: treewarden_cluster::remote::RemoteTellError<M>) -> treewarden_cluster::groups::ClusterTellError<M> { treewarden_cluster::groups::ClusterTellError::Remote { 0: _0 } }
fn f250<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) { match it { treewarden_cluster::groups::ClusterTellError::Local { .. } => {}, treewarden_cluster::groups::ClusterTellError::Remote { .. } => {} } }
fn f251<M: >(_0: treewarden_cluster::groups::ClusterTellError<M>) -> M where M:  { <treewarden_cluster::groups::ClusterTellError<M>>::into_message(_0) }
fn f252<'this, M: >(_0: &'this treewarden_cluster::groups::ClusterTellError<M>) -> bool where M:  { <treewarden_cluster::groups::ClusterTellError<M>>::is_full(_0) }
fn f253<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f254<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f255<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f256<M: std::clone::Clone>(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::clone::Clone where M:  { it }
fn f257<M: std::cmp::PartialEq>(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f258<M: std::cmp::Eq>(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::cmp::Eq where M:  { it }
fn f259<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
use treewarden_cluster::groups::ENTRIES_MAX as _;
fn f260() -> usize { treewarden_cluster::groups::ENTRIES_MAX }
use treewarden_cluster::groups::Found as _;
fn f261(_address: treewarden_cluster::groups::Address, _is_reachable: bool, _is_draining: bool, _is_cordoned: bool, _zone: std::string::String) -> treewarden_cluster::groups::Found { treewarden_cluster::groups::Found { address: _address, is_reachable: _is_reachable, is_draining: _is_draining, is_cordoned: _is_cordoned, zone: _zone } }
fn f262(it: treewarden_cluster::groups::Found) -> treewarden_cluster::groups::Address { it.address }
fn f263(it: treewarden_cluster::groups::Found) -> bool { it.is_reachable }
fn f264(it: treewarden_cluster::groups::Found) -> bool { it.is_draining }
fn f265(it: treewarden_cluster::groups::Found) -> bool { it.is_cordoned }
fn f266(it: treewarden_cluster::groups::Found) -> std::string::String { it.zone }
fn f267<'this>(_0: &'this treewarden_cluster::groups::Found) -> bool { <treewarden_cluster::groups::Found>::takes_work(_0) }
fn f268(it: treewarden_cluster::groups::Found) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::groups::GroupAskError as _;
fn f269() -> treewarden_cluster::groups::GroupAskError { treewarden_cluster::groups::GroupAskError::NobodyEligible {  } }
fn f270(_0: treewarden_cluster::remote::RemoteAskError) -> treewarden_cluster::groups::GroupAskError { treewarden_cluster::groups::GroupAskError::Failed { 0: _0 } }
fn f271(it: treewarden_cluster::groups::GroupAskError) { match it { treewarden_cluster::groups::GroupAskError::NobodyEligible { .. } => {}, treewarden_cluster::groups::GroupAskError::Failed { .. } => {} } }
fn f272<'this>(_0: &'this treewarden_cluster::groups::GroupAskError) -> bool { <treewarden_cluster::groups::GroupAskError>::is_safe_to_retry(_0) }
fn f273(it: treewarden_cluster::groups::GroupAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::groups::GroupError as _;
fn f274(_bytes: usize) -> treewarden_cluster::groups::GroupError { treewarden_cluster::groups::GroupError::NameLength { bytes: _bytes } }
fn f275() -> treewarden_cluster::groups::GroupError { treewarden_cluster::groups::GroupError::TooManyEntries {  } }
fn f276(_name: std::string::String, _holder: treewarden_cluster::groups::Address) -> treewarden_cluster::groups::GroupError { treewarden_cluster::groups::GroupError::NameTaken { name: _name, holder: _holder } }
fn f277(_0: treewarden_cluster::remote::ExposeError) -> treewarden_cluster::groups::GroupError { treewarden_cluster::groups::GroupError::Expose { 0: _0 } }
fn f278(it: treewarden_cluster::groups::GroupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::groups::GroupGather as _;
fn f279<'of, M: , T: , F: >(_0: treewarden_cluster::groups::GroupGather<'of, M, T, F>) -> treewarden_cluster::groups::GroupGather<'of, M, T, F> { <treewarden_cluster::groups::GroupGather<'of, M, T, F>>::first(_0) }
fn f280<'of, M: , T: , F: >(_0: treewarden_cluster::groups::GroupGather<'of, M, T, F>, _1: usize) -> treewarden_cluster::groups::GroupGather<'of, M, T, F> { <treewarden_cluster::groups::GroupGather<'of, M, T, F>>::quorum(_0, _1) }
fn f281<'of, M: , T: , F: >(_0: treewarden_cluster::groups::GroupGather<'of, M, T, F>) -> treewarden_cluster::groups::GroupGather<'of, M, T, F> { <treewarden_cluster::groups::GroupGather<'of, M, T, F>>::all(_0) }
fn f282<'a, M: , T: , F: >(it: treewarden_cluster::groups::GroupGather<'a, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, M: std::marker::Send, M: , T: , F:  { it }
fn f283<'a, M: , T: , F: >(it: treewarden_cluster::groups::GroupGather<'a, M, T, F>) -> impl std::marker::Sync where F: std::marker::Sync, M: std::marker::Send, M: , T: , F:  { it }
fn f284<'a, M: , T: , F: >(it: treewarden_cluster::groups::GroupGather<'a, M, T, F>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F:  { it }
fn f285<'a, M: , T: , F: >(it: treewarden_cluster::groups::GroupGather<'a, M, T, F>) -> impl std::future::IntoFuture<Output = std::result::Result<treewarden_runtime::Gathered<T, treewarden_cluster::groups::Address, treewarden_cluster::groups::GroupAskError>, treewarden_runtime::TooFew<T, treewarden_cluster::groups::Address, treewarden_cluster::groups::GroupAskError>>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_cluster::groups::GroupGather<'a, M, T, F> as std::future::IntoFuture>::Output> + std::marker::Send + 'a)>>> where M: treewarden_cluster::remote::RemoteMessage, T: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Sync + 'a, M: , T: , F:  { it }
fn f286<'of, M: , T: , F: >(it: treewarden_cluster::groups::GroupGather<'of, M, T, F>) -> impl std::fmt::Debug { it }
use treewarden_cluster::groups::GroupGathered as _;
use treewarden_cluster::groups::GroupRouteError as _;
fn f287<M: >(_0: M) -> treewarden_cluster::groups::GroupRouteError<M> { treewarden_cluster::groups::GroupRouteError::NobodyEligible { 0: _0 } }
fn f288<M: >(_0: M) -> treewarden_cluster::groups::GroupRouteError<M> { treewarden_cluster::groups::GroupRouteError::Full { 0: _0 } }
fn f289<M: >(_0: treewarden_cluster::groups::ClusterTellError<M>) -> treewarden_cluster::groups::GroupRouteError<M> { treewarden_cluster::groups::GroupRouteError::Failed { 0: _0 } }
fn f290<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) { match it { treewarden_cluster::groups::GroupRouteError::NobodyEligible { .. } => {}, treewarden_cluster::groups::GroupRouteError::Full { .. } => {}, treewarden_cluster::groups::GroupRouteError::Failed { .. } => {} } }
fn f291<M: >(_0: treewarden_cluster::groups::GroupRouteError<M>) -> M where M:  { <treewarden_cluster::groups::GroupRouteError<M>>::into_message(_0) }
fn f292<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f293<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f294<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f295<M: std::clone::Clone>(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::clone::Clone where M:  { it }
fn f296<M: std::cmp::PartialEq>(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f297<M: std::cmp::Eq>(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::cmp::Eq where M:  { it }
fn f298<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
use treewarden_cluster::groups::GroupRouter as _;
fn f299<'this, M: treewarden_cluster::remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: std::time::Duration, _2: F) -> treewarden_cluster::groups::GroupGather<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::GroupRouter<M>>::gather::<T, F>(_0, _1, _2) }
async fn f300<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::GroupRouteError<M>> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::tell(_0, _1).await }
async fn f301<'this, M: treewarden_cluster::remote::RemoteMessage, K: std::hash::Hash + std::marker::Sync + ?std::marker::Sized>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & K, _2: M) -> std::result::Result<(), treewarden_cluster::groups::GroupRouteError<M>> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::tell_by::<K>(_0, _1, _2).await }
fn f302<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::GroupRouteError<M>> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::try_tell(_0, _1) }
async fn f303<'this, M: treewarden_cluster::remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: std::time::Duration, _2: F) -> std::result::Result<T, treewarden_cluster::groups::GroupAskError> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin { <treewarden_cluster::groups::GroupRouter<M>>::ask::<T, F>(_0, _1, _2).await }
async fn f304<'this, M: treewarden_cluster::remote::RemoteMessage, K: , T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & K, _2: std::time::Duration, _3: F) -> std::result::Result<T, treewarden_cluster::groups::GroupAskError> where M: , K: std::hash::Hash + std::marker::Sync + ?std::marker::Sized, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin { <treewarden_cluster::groups::GroupRouter<M>>::ask_by::<K, T, F>(_0, _1, _2, _3).await }
async fn f305<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: M) -> treewarden_runtime::Broadcast where M: , M: std::clone::Clone { <treewarden_cluster::groups::GroupRouter<M>>::broadcast(_0, _1).await }
fn f306<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>) -> std::vec::Vec<treewarden_cluster::groups::MemberLoad> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::members(_0) }
fn f307<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & treewarden_cluster::groups::Address, _2: std::option::Option<std::time::Duration>) -> bool where M:  { <treewarden_cluster::groups::GroupRouter<M>>::eject(_0, _1, _2) }
fn f308<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & treewarden_cluster::groups::Address) -> bool where M:  { <treewarden_cluster::groups::GroupRouter<M>>::readmit(_0, _1) }
fn f309<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & treewarden_cluster::groups::Address, _2: bool) -> bool where M:  { <treewarden_cluster::groups::GroupRouter<M>>::report(_0, _1, _2) }
fn f310<M: >(it: treewarden_cluster::groups::GroupRouter<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f311<M: >(it: treewarden_cluster::groups::GroupRouter<M>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where M:  { it }
use treewarden_cluster::groups::GroupRouterBuilder as _;
fn f312(_0: treewarden_cluster::groups::GroupRouterBuilder, _1: treewarden_runtime::Ejection) -> treewarden_cluster::groups::GroupRouterBuilder { <treewarden_cluster::groups::GroupRouterBuilder>::eject(_0, _1) }
fn f313(_0: treewarden_cluster::groups::GroupRouterBuilder) -> treewarden_cluster::groups::GroupRouterBuilder { <treewarden_cluster::groups::GroupRouterBuilder>::over_all_zones(_0) }
fn f314(_0: treewarden_cluster::groups::GroupRouterBuilder, _1: u64) -> treewarden_cluster::groups::GroupRouterBuilder { <treewarden_cluster::groups::GroupRouterBuilder>::seed(_0, _1) }
fn f315<M: treewarden_cluster::remote::RemoteMessage>(_0: treewarden_cluster::groups::GroupRouterBuilder) -> treewarden_cluster::groups::GroupRouter<M> { <treewarden_cluster::groups::GroupRouterBuilder>::build::<M>(_0) }
fn f316(it: treewarden_cluster::groups::GroupRouterBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::groups::GroupTooFew as _;
use treewarden_cluster::groups::MemberLoad as _;
fn f317(it: treewarden_cluster::groups::MemberLoad) -> treewarden_cluster::groups::Address { it.address }
fn f318(it: treewarden_cluster::groups::MemberLoad) -> usize { it.in_flight }
fn f319(it: treewarden_cluster::groups::MemberLoad) -> std::option::Option<usize> { it.queued }
fn f320(it: treewarden_cluster::groups::MemberLoad) -> std::option::Option<std::time::Duration> { it.latency }
fn f321(it: treewarden_cluster::groups::MemberLoad) -> bool { it.is_eligible }
fn f322(it: treewarden_cluster::groups::MemberLoad) -> bool { it.is_ejected }
fn f323(it: treewarden_cluster::groups::MemberLoad) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::groups::TOPIC_BYTES_MAX as _;
fn f324() -> usize { treewarden_cluster::groups::TOPIC_BYTES_MAX }
use treewarden_cluster::membership as _;
use treewarden_cluster::membership::BootUid as _;
fn f325(_0: u64) -> treewarden_cluster::membership::BootUid { treewarden_cluster::membership::BootUid { 0: _0 } }
fn f326(it: treewarden_cluster::membership::BootUid) -> u64 { it.0 }
fn f327(it: treewarden_cluster::membership::BootUid) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::fmt::Display { it }
fn f328<'de>(it: treewarden_cluster::membership::BootUid) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::membership::CORDON as _;
fn f329() -> &'static str { treewarden_cluster::membership::CORDON }
use treewarden_cluster::membership::Claim as _;
fn f330() -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Alive {  } }
fn f331(_accuser: treewarden_cluster::membership::NodeName) -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Suspect { accuser: _accuser } }
fn f332(_accuser: treewarden_cluster::membership::NodeName) -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Unreachable { accuser: _accuser } }
fn f333(_reason: treewarden_cluster::membership::DownReason, _decider: treewarden_cluster::membership::NodeName) -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Down { reason: _reason, decider: _decider } }
fn f334(it: treewarden_cluster::membership::Claim) { match it { treewarden_cluster::membership::Claim::Alive { .. } => {}, treewarden_cluster::membership::Claim::Suspect { .. } => {}, treewarden_cluster::membership::Claim::Unreachable { .. } => {}, treewarden_cluster::membership::Claim::Down { .. } => {} } }
fn f335<'this>(_0: &'this treewarden_cluster::membership::Claim) -> treewarden_cluster::membership::State { <treewarden_cluster::membership::Claim>::state(_0) }
fn f336<'this>(_0: &'this treewarden_cluster::membership::Claim, _1: u64, _2: & treewarden_cluster::membership::Claim, _3: u64) -> bool { <treewarden_cluster::membership::Claim>::beats(_0, _1, _2, _3) }
fn f337(it: treewarden_cluster::membership::Claim) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::CommandError as _;
fn f338(_0: treewarden_cluster::membership::ConfigError) -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::Config { 0: _0 } }
fn f339(_0: treewarden_cluster::membership::MetadataError) -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::Metadata { 0: _0 } }
fn f340(_0: treewarden_cluster::membership::NoticeError) -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::Notice { 0: _0 } }
fn f341() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::UnknownMember {  } }
fn f342() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::Myself {  } }
fn f343() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::AlreadyDown {  } }
fn f344() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::NotUp {  } }
fn f345() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::NotDown {  } }
fn f346() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::BootNotGreater {  } }
fn f347(it: treewarden_cluster::membership::CommandError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error + std::convert::From<treewarden_cluster::membership::NoticeError> + std::convert::From<treewarden_cluster::membership::ConfigError> + std::convert::From<treewarden_cluster::membership::MetadataError> { it }
use treewarden_cluster::membership::Config as _;
fn f348(_probe_interval: std::time::Duration, _probe_timeout: std::time::Duration, _indirect_probes: usize, _stream_fallback: bool, _gossip_interval: std::time::Duration, _gossip_fanout: usize, _retransmit_factor: u32, _suspicion_alpha: f64, _suspicion_beta: f64, _suspicion_confirmations: usize, _health_max: u32, _lifeguard: treewarden_cluster::membership::Lifeguard, _sync_interval: std::time::Duration, _sync_packets_max: usize, _contact_interval: std::time::Duration, _pause_threshold: std::time::Duration, _tombstone_for: std::time::Duration, _leave_linger: std::time::Duration, _packet_bytes_max: usize, _members_max: usize, _wire_version_max: u8) -> treewarden_cluster::membership::Config { treewarden_cluster::membership::Config { probe_interval: _probe_interval, probe_timeout: _probe_timeout, indirect_probes: _indirect_probes, stream_fallback: _stream_fallback, gossip_interval: _gossip_interval, gossip_fanout: _gossip_fanout, retransmit_factor: _retransmit_factor, suspicion_alpha: _suspicion_alpha, suspicion_beta: _suspicion_beta, suspicion_confirmations: _suspicion_confirmations, health_max: _health_max, lifeguard: _lifeguard, sync_interval: _sync_interval, sync_packets_max: _sync_packets_max, contact_interval: _contact_interval, pause_threshold: _pause_threshold, tombstone_for: _tombstone_for, leave_linger: _leave_linger, packet_bytes_max: _packet_bytes_max, members_max: _members_max, wire_version_max: _wire_version_max } }
fn f349(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.probe_interval }
fn f350(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.probe_timeout }
fn f351(it: treewarden_cluster::membership::Config) -> usize { it.indirect_probes }
fn f352(it: treewarden_cluster::membership::Config) -> bool { it.stream_fallback }
fn f353(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.gossip_interval }
fn f354(it: treewarden_cluster::membership::Config) -> usize { it.gossip_fanout }
fn f355(it: treewarden_cluster::membership::Config) -> u32 { it.retransmit_factor }
fn f356(it: treewarden_cluster::membership::Config) -> f64 { it.suspicion_alpha }
fn f357(it: treewarden_cluster::membership::Config) -> f64 { it.suspicion_beta }
fn f358(it: treewarden_cluster::membership::Config) -> usize { it.suspicion_confirmations }
fn f359(it: treewarden_cluster::membership::Config) -> u32 { it.health_max }
fn f360(it: treewarden_cluster::membership::Config) -> treewarden_cluster::membership::Lifeguard { it.lifeguard }
fn f361(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.sync_interval }
fn f362(it: treewarden_cluster::membership::Config) -> usize { it.sync_packets_max }
fn f363(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.contact_interval }
fn f364(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.pause_threshold }
fn f365(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.tombstone_for }
fn f366(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.leave_linger }
fn f367(it: treewarden_cluster::membership::Config) -> usize { it.packet_bytes_max }
fn f368(it: treewarden_cluster::membership::Config) -> usize { it.members_max }
fn f369(it: treewarden_cluster::membership::Config) -> u8 { it.wire_version_max }
fn f370() -> treewarden_cluster::membership::Config { <treewarden_cluster::membership::Config>::local() }
fn f371() -> treewarden_cluster::membership::Config { <treewarden_cluster::membership::Config>::lan() }
fn f372() -> treewarden_cluster::membership::Config { <treewarden_cluster::membership::Config>::wan() }
fn f373<'this>(_0: &'this treewarden_cluster::membership::Config) -> std::result::Result<(), treewarden_cluster::membership::ConfigError> { <treewarden_cluster::membership::Config>::validate(_0) }
fn f374<'this>(_0: &'this treewarden_cluster::membership::Config) -> treewarden_cluster::membership::wire::Versions { <treewarden_cluster::membership::Config>::versions(_0) }
fn f375<'this>(_0: &'this treewarden_cluster::membership::Config, _1: usize) -> u32 { <treewarden_cluster::membership::Config>::notice_transmits(_0, _1) }
fn f376<'this>(_0: &'this treewarden_cluster::membership::Config, _1: usize) -> u32 { <treewarden_cluster::membership::Config>::retransmits(_0, _1) }
fn f377<'this>(_0: &'this treewarden_cluster::membership::Config, _1: usize) -> (std::time::Duration,std::time::Duration,) { <treewarden_cluster::membership::Config>::suspicion_bounds(_0, _1) }
fn f378<'this>(_0: &'this treewarden_cluster::membership::Config, _1: usize) -> usize { <treewarden_cluster::membership::Config>::confirmations(_0, _1) }
fn f379(it: treewarden_cluster::membership::Config) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_cluster::membership::ConfigError as _;
fn f380() -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::TooShort {  } }
fn f381() -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::TimeoutNotBelowInterval {  } }
fn f382(_bytes: usize) -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::PacketSize { bytes: _bytes } }
fn f383() -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::Suspicion {  } }
fn f384() -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::Zero {  } }
fn f385(_version: u8) -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::WireVersion { version: _version } }
fn f386(it: treewarden_cluster::membership::ConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f387(it: treewarden_cluster::membership::CommandError) -> impl std::convert::From<treewarden_cluster::membership::ConfigError> { it }
use treewarden_cluster::membership::DownReason as _;
fn f388() -> treewarden_cluster::membership::DownReason { treewarden_cluster::membership::DownReason::Left {  } }
fn f389() -> treewarden_cluster::membership::DownReason { treewarden_cluster::membership::DownReason::Policy {  } }
fn f390() -> treewarden_cluster::membership::DownReason { treewarden_cluster::membership::DownReason::Operator {  } }
fn f391() -> treewarden_cluster::membership::DownReason { treewarden_cluster::membership::DownReason::Replaced {  } }
fn f392(it: treewarden_cluster::membership::DownReason) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_cluster::membership::Event as _;
fn f393(_0: treewarden_cluster::membership::MemberInfo) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::MemberJoined { 0: _0 } }
fn f394(_0: treewarden_cluster::membership::MemberInfo) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::MemberUpdated { 0: _0 } }
fn f395(_id: treewarden_cluster::membership::NodeId, _accuser: treewarden_cluster::membership::NodeName) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::MemberSuspected { id: _id, accuser: _accuser } }
fn f396(_id: treewarden_cluster::membership::NodeId) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::AnsweredByStreamAlone { id: _id } }
fn f397(_id: treewarden_cluster::membership::NodeId) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::SuspicionRefuted { id: _id } }
fn f398(_id: treewarden_cluster::membership::NodeId, _accuser: treewarden_cluster::membership::NodeName) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::MemberUnreachable { id: _id, accuser: _accuser } }
fn f399(_id: treewarden_cluster::membership::NodeId) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::MemberReachable { id: _id } }
fn f400(_id: treewarden_cluster::membership::NodeId, _reason: treewarden_cluster::membership::DownReason, _decider: treewarden_cluster::membership::NodeName) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::MemberDown { id: _id, reason: _reason, decider: _decider } }
fn f401(_id: treewarden_cluster::membership::NodeId) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::MemberForgotten { id: _id } }
fn f402(_via: treewarden_cluster::membership::NodeId) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::Joined { via: _via } }
fn f403(_incarnation: u64, _accuser: treewarden_cluster::membership::NodeName) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::Refuted { incarnation: _incarnation, accuser: _accuser } }
fn f404(_reason: treewarden_cluster::membership::DownReason, _decider: treewarden_cluster::membership::NodeName) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::SelfDown { reason: _reason, decider: _decider } }
fn f405(_reason: treewarden_cluster::partition::Undecided) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::PartitionUndecided { reason: _reason } }
fn f406(_number: u64, _owner: treewarden_cluster::membership::NodeId) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::LeaseWanted { number: _number, owner: _owner } }
fn f407() -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::RejoinPossible {  } }
fn f408(_id: treewarden_cluster::membership::NodeId) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::Rejoined { id: _id } }
fn f409() -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::LeaveComplete {  } }
fn f410(_late: std::time::Duration) -> treewarden_cluster::membership::Event { treewarden_cluster::membership::Event::Paused { late: _late } }
fn f411(it: treewarden_cluster::membership::Event) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::membership::INCARNATION_MAX as _;
fn f412() -> u64 { treewarden_cluster::membership::INCARNATION_MAX }
use treewarden_cluster::membership::Identity as _;
fn f413(_id: treewarden_cluster::membership::NodeId, _addr: std::net::SocketAddr, _metadata: treewarden_cluster::membership::Metadata) -> treewarden_cluster::membership::Identity { treewarden_cluster::membership::Identity { id: _id, addr: _addr, metadata: _metadata } }
fn f414(it: treewarden_cluster::membership::Identity) -> treewarden_cluster::membership::NodeId { it.id }
fn f415(it: treewarden_cluster::membership::Identity) -> std::net::SocketAddr { it.addr }
fn f416(it: treewarden_cluster::membership::Identity) -> treewarden_cluster::membership::Metadata { it.metadata }
fn f417(it: treewarden_cluster::membership::Identity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::membership::Lifeguard as _;
fn f418(_local_health: bool, _dynamic_suspicion: bool, _buddy: bool) -> treewarden_cluster::membership::Lifeguard { treewarden_cluster::membership::Lifeguard { local_health: _local_health, dynamic_suspicion: _dynamic_suspicion, buddy: _buddy } }
fn f419(it: treewarden_cluster::membership::Lifeguard) -> bool { it.local_health }
fn f420(it: treewarden_cluster::membership::Lifeguard) -> bool { it.dynamic_suspicion }
fn f421(it: treewarden_cluster::membership::Lifeguard) -> bool { it.buddy }
fn f422() -> treewarden_cluster::membership::Lifeguard { <treewarden_cluster::membership::Lifeguard>::ALL }
fn f423() -> treewarden_cluster::membership::Lifeguard { <treewarden_cluster::membership::Lifeguard>::NONE }
fn f424(it: treewarden_cluster::membership::Lifeguard) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::Machine as _;
fn f425<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & [std::net::SocketAddr]) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::join(_0, _1, _2) }
fn f426<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & [treewarden_cluster::membership::MemberInfo]) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::take_over(_0, _1, _2) }
fn f427<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::leave(_0, _1) }
fn f428<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: treewarden_cluster::membership::Metadata) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::set_metadata(_0, _1, _2) }
fn f429<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & treewarden_cluster::membership::NodeName) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::down(_0, _1, _2) }
fn f430<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: treewarden_cluster::membership::BootUid) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::rejoin(_0, _1, _2) }
fn f431<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & str, _3: & [u8]) -> std::result::Result<u64, treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::post(_0, _1, _2, _3) }
fn f432<'this>(_0: &'this mut treewarden_cluster::membership::Machine) -> std::option::Option<treewarden_cluster::membership::Notice> { <treewarden_cluster::membership::Machine>::poll_notice(_0) }
fn f433<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: std::net::SocketAddr, _3: & [u8]) -> std::result::Result<(), treewarden_cluster::membership::wire::PacketError> { <treewarden_cluster::membership::Machine>::handle_packet(_0, _1, _2, _3) }
fn f434<'this>(_0: &'this mut treewarden_cluster::membership::Machine) -> std::option::Option<treewarden_cluster::membership::StreamCall> { <treewarden_cluster::membership::Machine>::poll_call(_0) }
fn f435<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: std::net::SocketAddr, _3: & [u8]) -> std::result::Result<std::vec::Vec<std::vec::Vec<u8>>, treewarden_cluster::membership::wire::PacketError> { <treewarden_cluster::membership::Machine>::handle_stream(_0, _1, _2, _3) }
fn f436<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: std::time::Duration) -> bool { <treewarden_cluster::membership::Machine>::is_in_touch(_0, _1, _2) }
fn f437<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & treewarden_cluster::membership::NodeId, _3: std::time::Duration) -> bool { <treewarden_cluster::membership::Machine>::is_silent(_0, _1, _2, _3) }
fn f438<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & treewarden_cluster::membership::NodeId) { <treewarden_cluster::membership::Machine>::handle_refused(_0, _1, _2) }
fn f439<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: u64, _3: treewarden_cluster::partition::LeaseAnswer) { <treewarden_cluster::membership::Machine>::handle_lease(_0, _1, _2, _3) }
fn f440(_0: std::time::Duration, _1: treewarden_cluster::membership::Config, _2: treewarden_cluster::membership::Identity, _3: std::boxed::Box<(dyn treewarden_cluster::partition::PartitionPolicy)>, _4: u64) -> std::result::Result<treewarden_cluster::membership::Machine, treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::new(_0, _1, _2, _3, _4) }
fn f441<'this>(_0: &'this treewarden_cluster::membership::Machine) -> &'this treewarden_cluster::membership::NodeId { <treewarden_cluster::membership::Machine>::id(_0) }
fn f442<'this>(_0: &'this treewarden_cluster::membership::Machine) -> u64 { <treewarden_cluster::membership::Machine>::incarnation(_0) }
fn f443<'this>(_0: &'this treewarden_cluster::membership::Machine) -> &'this std::sync::Arc<treewarden_cluster::membership::Record> { <treewarden_cluster::membership::Machine>::record(_0) }
fn f444<'this>(_0: &'this treewarden_cluster::membership::Machine) -> treewarden_cluster::membership::State { <treewarden_cluster::membership::Machine>::state(_0) }
fn f445<'this>(_0: &'this treewarden_cluster::membership::Machine) -> (impl std::iter::Iterator<Item = treewarden_cluster::membership::MemberInfo>) { <treewarden_cluster::membership::Machine>::members(_0) }
fn f446<'this>(_0: &'this treewarden_cluster::membership::Machine, _1: & treewarden_cluster::membership::NodeName) -> std::option::Option<treewarden_cluster::membership::MemberInfo> { <treewarden_cluster::membership::Machine>::member(_0, _1) }
fn f447<'this>(_0: &'this treewarden_cluster::membership::Machine) -> usize { <treewarden_cluster::membership::Machine>::live_count(_0) }
fn f448<'this>(_0: &'this treewarden_cluster::membership::Machine) -> usize { <treewarden_cluster::membership::Machine>::unreachable_count(_0) }
fn f449<'this>(_0: &'this treewarden_cluster::membership::Machine) -> u64 { <treewarden_cluster::membership::Machine>::digest(_0) }
fn f450<'this>(_0: &'this treewarden_cluster::membership::Machine) -> u32 { <treewarden_cluster::membership::Machine>::health_counter(_0) }
fn f451<'this>(_0: &'this treewarden_cluster::membership::Machine) -> (usize,u32,) { <treewarden_cluster::membership::Machine>::broadcasts_waiting(_0) }
fn f452<'this>(_0: &'this treewarden_cluster::membership::Machine) -> (usize,u32,) { <treewarden_cluster::membership::Machine>::notices_waiting(_0) }
fn f453<'this>(_0: &'this treewarden_cluster::membership::Machine) -> &'this treewarden_cluster::membership::Config { <treewarden_cluster::membership::Machine>::config(_0) }
fn f454<'this>(_0: &'this treewarden_cluster::membership::Machine) -> treewarden_cluster::membership::Stats { <treewarden_cluster::membership::Machine>::stats(_0) }
fn f455<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration) { <treewarden_cluster::membership::Machine>::handle_timeout(_0, _1) }
fn f456<'this>(_0: &'this treewarden_cluster::membership::Machine) -> std::option::Option<std::time::Duration> { <treewarden_cluster::membership::Machine>::poll_timeout(_0) }
fn f457<'this>(_0: &'this mut treewarden_cluster::membership::Machine) -> std::option::Option<treewarden_cluster::membership::Transmit> { <treewarden_cluster::membership::Machine>::poll_transmit(_0) }
fn f458<'this>(_0: &'this mut treewarden_cluster::membership::Machine) -> std::option::Option<treewarden_cluster::membership::Event> { <treewarden_cluster::membership::Machine>::poll_event(_0) }
fn f459(it: treewarden_cluster::membership::Machine) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::membership::MemberInfo as _;
fn f460(_id: treewarden_cluster::membership::NodeId, _state: treewarden_cluster::membership::State, _incarnation: u64, _record: std::sync::Arc<treewarden_cluster::membership::Record>, _since: std::time::Duration) -> treewarden_cluster::membership::MemberInfo { treewarden_cluster::membership::MemberInfo { id: _id, state: _state, incarnation: _incarnation, record: _record, since: _since } }
fn f461(it: treewarden_cluster::membership::MemberInfo) -> treewarden_cluster::membership::NodeId { it.id }
fn f462(it: treewarden_cluster::membership::MemberInfo) -> treewarden_cluster::membership::State { it.state }
fn f463(it: treewarden_cluster::membership::MemberInfo) -> u64 { it.incarnation }
fn f464(it: treewarden_cluster::membership::MemberInfo) -> std::sync::Arc<treewarden_cluster::membership::Record> { it.record }
fn f465(it: treewarden_cluster::membership::MemberInfo) -> std::time::Duration { it.since }
fn f466(it: treewarden_cluster::membership::MemberInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::membership::Metadata as _;
fn f467(_stream_addr: std::option::Option<std::net::SocketAddr>, _health_percent: u8, _zone: std::string::String, _roles: std::vec::Vec<std::string::String>, _values: std::collections::btree_map::BTreeMap<std::string::String, std::string::String>) -> treewarden_cluster::membership::Metadata { treewarden_cluster::membership::Metadata { stream_addr: _stream_addr, health_percent: _health_percent, zone: _zone, roles: _roles, values: _values } }
fn f468(it: treewarden_cluster::membership::Metadata) -> std::option::Option<std::net::SocketAddr> { it.stream_addr }
fn f469(it: treewarden_cluster::membership::Metadata) -> u8 { it.health_percent }
fn f470(it: treewarden_cluster::membership::Metadata) -> std::string::String { it.zone }
fn f471(it: treewarden_cluster::membership::Metadata) -> std::vec::Vec<std::string::String> { it.roles }
fn f472(it: treewarden_cluster::membership::Metadata) -> std::collections::btree_map::BTreeMap<std::string::String, std::string::String> { it.values }
fn f473<'this>(_0: &'this treewarden_cluster::membership::Metadata) -> bool { <treewarden_cluster::membership::Metadata>::is_draining(_0) }
fn f474<'this>(_0: &'this treewarden_cluster::membership::Metadata) -> bool { <treewarden_cluster::membership::Metadata>::is_cordoned(_0) }
fn f475(it: treewarden_cluster::membership::Metadata) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_cluster::membership::MetadataError as _;
fn f476(_bytes: usize) -> treewarden_cluster::membership::MetadataError { treewarden_cluster::membership::MetadataError::TooLarge { bytes: _bytes } }
fn f477() -> treewarden_cluster::membership::MetadataError { treewarden_cluster::membership::MetadataError::TooLong {  } }
fn f478() -> treewarden_cluster::membership::MetadataError { treewarden_cluster::membership::MetadataError::HealthAbove100 {  } }
fn f479(it: treewarden_cluster::membership::MetadataError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f480(it: treewarden_cluster::membership::CommandError) -> impl std::convert::From<treewarden_cluster::membership::MetadataError> { it }
use treewarden_cluster::membership::NAME_BYTES_MAX as _;
fn f481() -> usize { treewarden_cluster::membership::NAME_BYTES_MAX }
use treewarden_cluster::membership::NOTICES_OF_ONES_OWN_MAX as _;
fn f482() -> usize { treewarden_cluster::membership::NOTICES_OF_ONES_OWN_MAX }
use treewarden_cluster::membership::NOTICE_BYTES_MAX as _;
fn f483() -> usize { treewarden_cluster::membership::NOTICE_BYTES_MAX }
use treewarden_cluster::membership::NOTICE_NAME_BYTES_MAX as _;
fn f484() -> usize { treewarden_cluster::membership::NOTICE_NAME_BYTES_MAX }
use treewarden_cluster::membership::NameError as _;
fn f485() -> treewarden_cluster::membership::NameError { treewarden_cluster::membership::NameError::Empty {  } }
fn f486(_bytes: usize) -> treewarden_cluster::membership::NameError { treewarden_cluster::membership::NameError::TooLong { bytes: _bytes } }
fn f487() -> treewarden_cluster::membership::NameError { treewarden_cluster::membership::NameError::ControlCharacter {  } }
fn f488(it: treewarden_cluster::membership::NameError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::membership::NodeId as _;
fn f489(_name: treewarden_cluster::membership::NodeName, _boot: treewarden_cluster::membership::BootUid) -> treewarden_cluster::membership::NodeId { treewarden_cluster::membership::NodeId { name: _name, boot: _boot } }
fn f490(it: treewarden_cluster::membership::NodeId) -> treewarden_cluster::membership::NodeName { it.name }
fn f491(it: treewarden_cluster::membership::NodeId) -> treewarden_cluster::membership::BootUid { it.boot }
fn f492(it: treewarden_cluster::membership::NodeId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::fmt::Display { it }
fn f493<'de>(it: treewarden_cluster::membership::NodeId) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::membership::NodeName as _;
fn f494(_0: & str) -> std::result::Result<treewarden_cluster::membership::NodeName, treewarden_cluster::membership::NameError> { <treewarden_cluster::membership::NodeName>::new(_0) }
fn f495<'this>(_0: &'this treewarden_cluster::membership::NodeName) -> &'this str { <treewarden_cluster::membership::NodeName>::as_str(_0) }
fn f496(it: treewarden_cluster::membership::NodeName) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::convert::TryFrom<std::string::String, Error = treewarden_cluster::membership::NameError> + std::borrow::Borrow<str> + std::fmt::Display + std::fmt::Debug { it }
fn f497<'de>(it: treewarden_cluster::membership::NodeName) -> impl serde::de::Deserialize<'de> { it }
fn f498(it: std::string::String) -> impl std::convert::From<treewarden_cluster::membership::NodeName> { it }
use treewarden_cluster::membership::Notice as _;
fn f499(_origin: treewarden_cluster::membership::NodeId, _number: u64, _name: std::sync::Arc<str>, _payload: std::sync::Arc<[u8]>, _unknown: std::boxed::Box<[u8]>) -> treewarden_cluster::membership::Notice { treewarden_cluster::membership::Notice { origin: _origin, number: _number, name: _name, payload: _payload, unknown: _unknown } }
fn f500(it: treewarden_cluster::membership::Notice) -> treewarden_cluster::membership::NodeId { it.origin }
fn f501(it: treewarden_cluster::membership::Notice) -> u64 { it.number }
fn f502(it: treewarden_cluster::membership::Notice) -> std::sync::Arc<str> { it.name }
fn f503(it: treewarden_cluster::membership::Notice) -> std::sync::Arc<[u8]> { it.payload }
fn f504(it: treewarden_cluster::membership::Notice) -> std::boxed::Box<[u8]> { it.unknown }
fn f505(it: treewarden_cluster::membership::Notice) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::NoticeError as _;
fn f506(_bytes: usize) -> treewarden_cluster::membership::NoticeError { treewarden_cluster::membership::NoticeError::PayloadTooLarge { bytes: _bytes } }
fn f507(_bytes: usize) -> treewarden_cluster::membership::NoticeError { treewarden_cluster::membership::NoticeError::NameTooLong { bytes: _bytes } }
fn f508() -> treewarden_cluster::membership::NoticeError { treewarden_cluster::membership::NoticeError::TooManyWaiting {  } }
fn f509() -> treewarden_cluster::membership::NoticeError { treewarden_cluster::membership::NoticeError::VersionPinned {  } }
fn f510(it: treewarden_cluster::membership::NoticeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f511(it: treewarden_cluster::membership::CommandError) -> impl std::convert::From<treewarden_cluster::membership::NoticeError> { it }
use treewarden_cluster::membership::PACKET_BYTES_MIN as _;
fn f512() -> usize { treewarden_cluster::membership::PACKET_BYTES_MIN }
use treewarden_cluster::membership::RECORD_BYTES_MAX as _;
fn f513() -> usize { treewarden_cluster::membership::RECORD_BYTES_MAX }
use treewarden_cluster::membership::Record as _;
fn f514(_version: u64, _addr: std::net::SocketAddr, _metadata: treewarden_cluster::membership::Metadata, _versions: treewarden_cluster::membership::wire::Versions, _unknown: std::boxed::Box<[u8]>) -> treewarden_cluster::membership::Record { treewarden_cluster::membership::Record { version: _version, addr: _addr, metadata: _metadata, versions: _versions, unknown: _unknown } }
fn f515(it: treewarden_cluster::membership::Record) -> u64 { it.version }
fn f516(it: treewarden_cluster::membership::Record) -> std::net::SocketAddr { it.addr }
fn f517(it: treewarden_cluster::membership::Record) -> treewarden_cluster::membership::Metadata { it.metadata }
fn f518(it: treewarden_cluster::membership::Record) -> treewarden_cluster::membership::wire::Versions { it.versions }
fn f519(it: treewarden_cluster::membership::Record) -> std::boxed::Box<[u8]> { it.unknown }
fn f520(it: treewarden_cluster::membership::Record) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::Rng as _;
fn f521(_0: u64) -> treewarden_cluster::membership::Rng { <treewarden_cluster::membership::Rng>::new(_0) }
fn f522<'this>(_0: &'this mut treewarden_cluster::membership::Rng) -> u64 { <treewarden_cluster::membership::Rng>::next_u64(_0) }
fn f523<'this>(_0: &'this mut treewarden_cluster::membership::Rng, _1: usize) -> usize { <treewarden_cluster::membership::Rng>::below(_0, _1) }
fn f524<'this>(_0: &'this mut treewarden_cluster::membership::Rng) -> f64 { <treewarden_cluster::membership::Rng>::unit(_0) }
fn f525<'this>(_0: &'this mut treewarden_cluster::membership::Rng, _1: f64) -> bool { <treewarden_cluster::membership::Rng>::chance(_0, _1) }
fn f526<'this>(_0: &'this mut treewarden_cluster::membership::Rng, _1: std::time::Duration) -> std::time::Duration { <treewarden_cluster::membership::Rng>::duration_below(_0, _1) }
fn f527<'this, T: >(_0: &'this mut treewarden_cluster::membership::Rng, _1: & mut [T]) { <treewarden_cluster::membership::Rng>::shuffle::<T>(_0, _1) }
fn f528(it: treewarden_cluster::membership::Rng) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::membership::State as _;
fn f529() -> treewarden_cluster::membership::State { treewarden_cluster::membership::State::Alive {  } }
fn f530() -> treewarden_cluster::membership::State { treewarden_cluster::membership::State::Suspect {  } }
fn f531() -> treewarden_cluster::membership::State { treewarden_cluster::membership::State::Unreachable {  } }
fn f532(_0: treewarden_cluster::membership::DownReason) -> treewarden_cluster::membership::State { treewarden_cluster::membership::State::Down { 0: _0 } }
fn f533(it: treewarden_cluster::membership::State) { match it { treewarden_cluster::membership::State::Alive { .. } => {}, treewarden_cluster::membership::State::Suspect { .. } => {}, treewarden_cluster::membership::State::Unreachable { .. } => {}, treewarden_cluster::membership::State::Down { .. } => {} } }
fn f534(_0: treewarden_cluster::membership::State) -> bool { <treewarden_cluster::membership::State>::is_reachable(_0) }
fn f535(_0: treewarden_cluster::membership::State) -> bool { <treewarden_cluster::membership::State>::is_down(_0) }
fn f536(it: treewarden_cluster::membership::State) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_cluster::membership::Stats as _;
fn f537(_packets_sent: u64, _bytes_sent: u64, _packets_received: u64, _packets_refused: u64, _versions_refused: u64, _probes_failed: u64, _stream_calls: u64, _stream_answers: u64, _refutations: u64, _syncs_started: u64, _members_refused: u64, _pauses: u64, _notices_posted: u64, _notices_arrived: u64, _notices_repeated: u64, _notices_superseded: u64, _notices_replaced: u64, _notices_cut_short: u64, _notices_refused: u64, _notices_unread: u64) -> treewarden_cluster::membership::Stats { treewarden_cluster::membership::Stats { packets_sent: _packets_sent, bytes_sent: _bytes_sent, packets_received: _packets_received, packets_refused: _packets_refused, versions_refused: _versions_refused, probes_failed: _probes_failed, stream_calls: _stream_calls, stream_answers: _stream_answers, refutations: _refutations, syncs_started: _syncs_started, members_refused: _members_refused, pauses: _pauses, notices_posted: _notices_posted, notices_arrived: _notices_arrived, notices_repeated: _notices_repeated, notices_superseded: _notices_superseded, notices_replaced: _notices_replaced, notices_cut_short: _notices_cut_short, notices_refused: _notices_refused, notices_unread: _notices_unread } }
fn f538(it: treewarden_cluster::membership::Stats) -> u64 { it.packets_sent }
fn f539(it: treewarden_cluster::membership::Stats) -> u64 { it.bytes_sent }
fn f540(it: treewarden_cluster::membership::Stats) -> u64 { it.packets_received }
fn f541(it: treewarden_cluster::membership::Stats) -> u64 { it.packets_refused }
fn f542(it: treewarden_cluster::membership::Stats) -> u64 { it.versions_refused }
fn f543(it: treewarden_cluster::membership::Stats) -> u64 { it.probes_failed }
fn f544(it: treewarden_cluster::membership::Stats) -> u64 { it.stream_calls }
fn f545(it: treewarden_cluster::membership::Stats) -> u64 { it.stream_answers }
fn f546(it: treewarden_cluster::membership::Stats) -> u64 { it.refutations }
fn f547(it: treewarden_cluster::membership::Stats) -> u64 { it.syncs_started }
fn f548(it: treewarden_cluster::membership::Stats) -> u64 { it.members_refused }
fn f549(it: treewarden_cluster::membership::Stats) -> u64 { it.pauses }
fn f550(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_posted }
fn f551(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_arrived }
fn f552(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_repeated }
fn f553(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_superseded }
fn f554(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_replaced }
fn f555(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_cut_short }
fn f556(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_refused }
fn f557(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_unread }
fn f558(it: treewarden_cluster::membership::Stats) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::StreamCall as _;
fn f559(_to: std::net::SocketAddr, _packet: std::vec::Vec<u8>, _within: std::time::Duration) -> treewarden_cluster::membership::StreamCall { treewarden_cluster::membership::StreamCall { to: _to, packet: _packet, within: _within } }
fn f560(it: treewarden_cluster::membership::StreamCall) -> std::net::SocketAddr { it.to }
fn f561(it: treewarden_cluster::membership::StreamCall) -> std::vec::Vec<u8> { it.packet }
fn f562(it: treewarden_cluster::membership::StreamCall) -> std::time::Duration { it.within }
fn f563(it: treewarden_cluster::membership::StreamCall) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::Transmit as _;
fn f564(_to: std::net::SocketAddr, _bytes: std::vec::Vec<u8>) -> treewarden_cluster::membership::Transmit { treewarden_cluster::membership::Transmit { to: _to, bytes: _bytes } }
fn f565(it: treewarden_cluster::membership::Transmit) -> std::net::SocketAddr { it.to }
fn f566(it: treewarden_cluster::membership::Transmit) -> std::vec::Vec<u8> { it.bytes }
fn f567(it: treewarden_cluster::membership::Transmit) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::Update as _;
fn f568(_name: treewarden_cluster::membership::NodeName, _boot: treewarden_cluster::membership::BootUid, _incarnation: u64, _claim: treewarden_cluster::membership::Claim, _record: std::option::Option<std::sync::Arc<treewarden_cluster::membership::Record>>, _unknown: std::boxed::Box<[u8]>) -> treewarden_cluster::membership::Update { treewarden_cluster::membership::Update { name: _name, boot: _boot, incarnation: _incarnation, claim: _claim, record: _record, unknown: _unknown } }
fn f569(it: treewarden_cluster::membership::Update) -> treewarden_cluster::membership::NodeName { it.name }
fn f570(it: treewarden_cluster::membership::Update) -> treewarden_cluster::membership::BootUid { it.boot }
fn f571(it: treewarden_cluster::membership::Update) -> u64 { it.incarnation }
fn f572(it: treewarden_cluster::membership::Update) -> treewarden_cluster::membership::Claim { it.claim }
fn f573(it: treewarden_cluster::membership::Update) -> std::option::Option<std::sync::Arc<treewarden_cluster::membership::Record>> { it.record }
fn f574(it: treewarden_cluster::membership::Update) -> std::boxed::Box<[u8]> { it.unknown }
fn f575(it: treewarden_cluster::membership::Update) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::wire as _;
use treewarden_cluster::membership::wire::BUCKETS as _;
fn f576() -> usize { treewarden_cluster::membership::wire::BUCKETS }
use treewarden_cluster::membership::wire::Body as _;
fn f577(_seq: u64) -> treewarden_cluster::membership::wire::Body { treewarden_cluster::membership::wire::Body::Ping { seq: _seq } }
fn f578(_seq: u64) -> treewarden_cluster::membership::wire::Body { treewarden_cluster::membership::wire::Body::Ack { seq: _seq } }
fn f579(_seq: u64, _target: treewarden_cluster::membership::NodeId, _nack_after_ms: u32) -> treewarden_cluster::membership::wire::Body { treewarden_cluster::membership::wire::Body::PingRequest { seq: _seq, target: _target, nack_after_ms: _nack_after_ms } }
fn f580(_seq: u64) -> treewarden_cluster::membership::wire::Body { treewarden_cluster::membership::wire::Body::Nack { seq: _seq } }
fn f581(_seq: u64) -> treewarden_cluster::membership::wire::Body { treewarden_cluster::membership::wire::Body::RelayedAck { seq: _seq } }
fn f582() -> treewarden_cluster::membership::wire::Body { treewarden_cluster::membership::wire::Body::Gossip {  } }
fn f583(_buckets: std::boxed::Box<[u32; 64]>) -> treewarden_cluster::membership::wire::Body { treewarden_cluster::membership::wire::Body::SyncRequest { buckets: _buckets } }
fn f584(_differing: u64, _digests: std::vec::Vec<u32>, _more: bool) -> treewarden_cluster::membership::wire::Body { treewarden_cluster::membership::wire::Body::SyncReply { differing: _differing, digests: _digests, more: _more } }
fn f585(it: treewarden_cluster::membership::wire::Body) { match it { treewarden_cluster::membership::wire::Body::Ping { .. } => {}, treewarden_cluster::membership::wire::Body::Ack { .. } => {}, treewarden_cluster::membership::wire::Body::PingRequest { .. } => {}, treewarden_cluster::membership::wire::Body::Nack { .. } => {}, treewarden_cluster::membership::wire::Body::RelayedAck { .. } => {}, treewarden_cluster::membership::wire::Body::Gossip { .. } => {}, treewarden_cluster::membership::wire::Body::SyncRequest { .. } => {}, treewarden_cluster::membership::wire::Body::SyncReply { .. } => {} } }
fn f586(it: treewarden_cluster::membership::wire::Body) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::wire::Header as _;
fn f587(_version: u8, _versions: treewarden_cluster::membership::wire::Versions, _from: treewarden_cluster::membership::NodeId, _phase: treewarden_cluster::membership::wire::Phase, _introduce: bool, _quorate: bool, _digest: u32) -> treewarden_cluster::membership::wire::Header { treewarden_cluster::membership::wire::Header { version: _version, versions: _versions, from: _from, phase: _phase, introduce: _introduce, quorate: _quorate, digest: _digest } }
fn f588(it: treewarden_cluster::membership::wire::Header) -> u8 { it.version }
fn f589(it: treewarden_cluster::membership::wire::Header) -> treewarden_cluster::membership::wire::Versions { it.versions }
fn f590(it: treewarden_cluster::membership::wire::Header) -> treewarden_cluster::membership::NodeId { it.from }
fn f591(it: treewarden_cluster::membership::wire::Header) -> treewarden_cluster::membership::wire::Phase { it.phase }
fn f592(it: treewarden_cluster::membership::wire::Header) -> bool { it.introduce }
fn f593(it: treewarden_cluster::membership::wire::Header) -> bool { it.quorate }
fn f594(it: treewarden_cluster::membership::wire::Header) -> u32 { it.digest }
fn f595(it: treewarden_cluster::membership::wire::Header) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::wire::Packet as _;
fn f596(_header: treewarden_cluster::membership::wire::Header, _body: treewarden_cluster::membership::wire::Body, _updates: std::vec::Vec<treewarden_cluster::membership::Update>, _notices: std::vec::Vec<treewarden_cluster::membership::Notice>) -> treewarden_cluster::membership::wire::Packet { treewarden_cluster::membership::wire::Packet { header: _header, body: _body, updates: _updates, notices: _notices } }
fn f597(it: treewarden_cluster::membership::wire::Packet) -> treewarden_cluster::membership::wire::Header { it.header }
fn f598(it: treewarden_cluster::membership::wire::Packet) -> treewarden_cluster::membership::wire::Body { it.body }
fn f599(it: treewarden_cluster::membership::wire::Packet) -> std::vec::Vec<treewarden_cluster::membership::Update> { it.updates }
fn f600(it: treewarden_cluster::membership::wire::Packet) -> std::vec::Vec<treewarden_cluster::membership::Notice> { it.notices }
fn f601(_0: & [u8]) -> std::result::Result<treewarden_cluster::membership::wire::Packet, treewarden_cluster::membership::wire::PacketError> { <treewarden_cluster::membership::wire::Packet>::decode(_0) }
fn f602(_0: treewarden_cluster::membership::wire::Versions, _1: & [u8]) -> std::result::Result<treewarden_cluster::membership::wire::Packet, treewarden_cluster::membership::wire::PacketError> { <treewarden_cluster::membership::wire::Packet>::decode_in(_0, _1) }
fn f603(it: treewarden_cluster::membership::wire::Packet) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::wire::PacketError as _;
fn f604() -> treewarden_cluster::membership::wire::PacketError { treewarden_cluster::membership::wire::PacketError::Truncated {  } }
fn f605(_version: u8) -> treewarden_cluster::membership::wire::PacketError { treewarden_cluster::membership::wire::PacketError::Version { version: _version } }
fn f606(_0: u8) -> treewarden_cluster::membership::wire::PacketError { treewarden_cluster::membership::wire::PacketError::Kind { 0: _0 } }
fn f607() -> treewarden_cluster::membership::wire::PacketError { treewarden_cluster::membership::wire::PacketError::Name {  } }
fn f608() -> treewarden_cluster::membership::wire::PacketError { treewarden_cluster::membership::wire::PacketError::Text {  } }
fn f609() -> treewarden_cluster::membership::wire::PacketError { treewarden_cluster::membership::wire::PacketError::Value {  } }
fn f610() -> treewarden_cluster::membership::wire::PacketError { treewarden_cluster::membership::wire::PacketError::TooLong {  } }
fn f611() -> treewarden_cluster::membership::wire::PacketError { treewarden_cluster::membership::wire::PacketError::FromMyself {  } }
fn f612(it: treewarden_cluster::membership::wire::PacketError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::membership::wire::PacketWriter as _;
fn f613(_0: & treewarden_cluster::membership::wire::Header, _1: & treewarden_cluster::membership::wire::Body, _2: usize) -> treewarden_cluster::membership::wire::PacketWriter { <treewarden_cluster::membership::wire::PacketWriter>::new(_0, _1, _2) }
fn f614<'this>(_0: &'this mut treewarden_cluster::membership::wire::PacketWriter, _1: & treewarden_cluster::membership::Update) -> bool { <treewarden_cluster::membership::wire::PacketWriter>::push(_0, _1) }
fn f615<'this>(_0: &'this mut treewarden_cluster::membership::wire::PacketWriter, _1: & treewarden_cluster::membership::Notice) -> bool { <treewarden_cluster::membership::wire::PacketWriter>::push_notice(_0, _1) }
fn f616<'this>(_0: &'this treewarden_cluster::membership::wire::PacketWriter) -> bool { <treewarden_cluster::membership::wire::PacketWriter>::has_notices(_0) }
fn f617<'this>(_0: &'this treewarden_cluster::membership::wire::PacketWriter) -> usize { <treewarden_cluster::membership::wire::PacketWriter>::updates(_0) }
fn f618<'this>(_0: &'this treewarden_cluster::membership::wire::PacketWriter) -> usize { <treewarden_cluster::membership::wire::PacketWriter>::room(_0) }
fn f619(_0: treewarden_cluster::membership::wire::PacketWriter) -> std::vec::Vec<u8> { <treewarden_cluster::membership::wire::PacketWriter>::finish(_0) }
fn f620(it: treewarden_cluster::membership::wire::PacketWriter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::membership::wire::Phase as _;
fn f621() -> treewarden_cluster::membership::wire::Phase { treewarden_cluster::membership::wire::Phase::Up {  } }
fn f622() -> treewarden_cluster::membership::wire::Phase { treewarden_cluster::membership::wire::Phase::Leaving {  } }
fn f623() -> treewarden_cluster::membership::wire::Phase { treewarden_cluster::membership::wire::Phase::Downed {  } }
fn f624(it: treewarden_cluster::membership::wire::Phase) { match it { treewarden_cluster::membership::wire::Phase::Up { .. } => {}, treewarden_cluster::membership::wire::Phase::Leaving { .. } => {}, treewarden_cluster::membership::wire::Phase::Downed { .. } => {} } }
fn f625(it: treewarden_cluster::membership::wire::Phase) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::wire::VERSION_MAX as _;
fn f626() -> u8 { treewarden_cluster::membership::wire::VERSION_MAX }
use treewarden_cluster::membership::wire::VERSION_MIN as _;
fn f627() -> u8 { treewarden_cluster::membership::wire::VERSION_MIN }
use treewarden_cluster::membership::wire::VERSION_OF_NOTICES as _;
fn f628() -> u8 { treewarden_cluster::membership::wire::VERSION_OF_NOTICES }
use treewarden_cluster::membership::wire::Versions as _;
fn f629() -> treewarden_cluster::membership::wire::Versions { <treewarden_cluster::membership::wire::Versions>::FIRST }
fn f630(_0: u8) -> treewarden_cluster::membership::wire::Versions { <treewarden_cluster::membership::wire::Versions>::up_to(_0) }
fn f631(_0: treewarden_cluster::membership::wire::Versions) -> u8 { <treewarden_cluster::membership::wire::Versions>::oldest(_0) }
fn f632(_0: treewarden_cluster::membership::wire::Versions) -> u8 { <treewarden_cluster::membership::wire::Versions>::newest(_0) }
fn f633(_0: treewarden_cluster::membership::wire::Versions, _1: u8) -> bool { <treewarden_cluster::membership::wire::Versions>::contain(_0, _1) }
fn f634(_0: treewarden_cluster::membership::wire::Versions, _1: treewarden_cluster::membership::wire::Versions) -> u8 { <treewarden_cluster::membership::wire::Versions>::to_speak_with(_0, _1) }
fn f635(it: treewarden_cluster::membership::wire::Versions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::wire::record_bytes as _;
fn f636(_0: & treewarden_cluster::membership::Record) -> usize { treewarden_cluster::membership::wire::record_bytes(_0) }
use treewarden_cluster::node as _;
use treewarden_cluster::node::Drained as _;
fn f637(_asks_left: u64) -> treewarden_cluster::node::Drained { treewarden_cluster::node::Drained { asks_left: _asks_left } }
fn f638(it: treewarden_cluster::node::Drained) -> u64 { it.asks_left }
fn f639(it: treewarden_cluster::node::Drained) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::node::Key as _;
use treewarden_cluster::node::LinkSecurity as _;
fn f640(_0: treewarden_cluster::transport::Credentials) -> treewarden_cluster::node::LinkSecurity { treewarden_cluster::node::LinkSecurity::Tls { 0: _0 } }
fn f641() -> treewarden_cluster::node::LinkSecurity { treewarden_cluster::node::LinkSecurity::PlaintextOnLoopback {  } }
fn f642(it: treewarden_cluster::node::LinkSecurity) { match it { treewarden_cluster::node::LinkSecurity::Tls { .. } => {}, treewarden_cluster::node::LinkSecurity::PlaintextOnLoopback { .. } => {} } }
fn f643(it: treewarden_cluster::node::LinkSecurity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::node::Node as _;
use treewarden_cluster::node::NodeConfig as _;
use treewarden_cluster::node::NodeError as _;
use treewarden_cluster::node::NodeFileError as _;
fn f644(_file: std::option::Option<std::path::PathBuf>, _field: std::string::String, _wrong: treewarden_cluster::node::Wrong) -> treewarden_cluster::node::NodeFileError { treewarden_cluster::node::NodeFileError { file: _file, field: _field, wrong: _wrong } }
fn f645(it: treewarden_cluster::node::NodeFileError) -> std::option::Option<std::path::PathBuf> { it.file }
fn f646(it: treewarden_cluster::node::NodeFileError) -> std::string::String { it.field }
fn f647(it: treewarden_cluster::node::NodeFileError) -> treewarden_cluster::node::Wrong { it.wrong }
fn f648(it: treewarden_cluster::node::NodeFileError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::node::Preset as _;
use treewarden_cluster::node::Protocol as _;
fn f649() -> treewarden_cluster::node::Protocol { treewarden_cluster::node::Protocol::Tcp {  } }
fn f650() -> treewarden_cluster::node::Protocol { treewarden_cluster::node::Protocol::Udp {  } }
fn f651(it: treewarden_cluster::node::Protocol) { match it { treewarden_cluster::node::Protocol::Tcp { .. } => {}, treewarden_cluster::node::Protocol::Udp { .. } => {} } }
fn f652(it: treewarden_cluster::node::Protocol) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_cluster::node::Rejoin as _;
use treewarden_cluster::node::Seed as _;
use treewarden_cluster::node::Wrong as _;
fn f653(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Unreadable { path: _path, source: _source } }
fn f654(_line: usize, _message: std::string::String) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Syntax { line: _line, message: _message } }
fn f655(_known: std::vec::Vec<&'static str>) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Unknown { known: _known } }
fn f656() -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Missing {  } }
fn f657(_wanted: &'static str, _found: &'static str) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Type { wanted: _wanted, found: _found } }
fn f658(_found: std::string::String, _bound: std::string::String) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Value { found: _found, bound: _bound } }
fn f659(_other: &'static str) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Conflict { other: _other } }
fn f660(_path: std::path::PathBuf, _source: treewarden_cluster::datagram::KeyError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Key { path: _path, source: _source } }
fn f661(_0: treewarden_cluster::transport::CredentialsError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Credentials { 0: _0 } }
fn f662(_0: treewarden_cluster::membership::ConfigError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Membership { 0: _0 } }
fn f663(_0: treewarden_cluster::remote::LinkConfigError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Links { 0: _0 } }
fn f664(_0: treewarden_cluster::NodeError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Node { 0: _0 } }
fn f665(it: treewarden_cluster::node::Wrong) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display { it }
use treewarden_cluster::partition as _;
use treewarden_cluster::partition::DownAfter as _;
fn f666(_0: (impl std::convert::Into<treewarden_cluster::partition::Patience>)) -> treewarden_cluster::partition::DownAfter { <treewarden_cluster::partition::DownAfter>::new(_0) }
fn f667(it: treewarden_cluster::partition::DownAfter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::DownAll as _;
fn f668(_0: (impl std::convert::Into<treewarden_cluster::partition::Patience>)) -> treewarden_cluster::partition::DownAll { <treewarden_cluster::partition::DownAll>::new(_0) }
fn f669(it: treewarden_cluster::partition::DownAll) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::KeepMajority as _;
fn f670(_0: (impl std::convert::Into<treewarden_cluster::partition::Patience>)) -> treewarden_cluster::partition::KeepMajority { <treewarden_cluster::partition::KeepMajority>::new(_0) }
fn f671(_0: treewarden_cluster::partition::KeepMajority, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::partition::KeepMajority { <treewarden_cluster::partition::KeepMajority>::role(_0, _1) }
fn f672(_0: treewarden_cluster::partition::KeepMajority, _1: treewarden_cluster::partition::OfTwo) -> treewarden_cluster::partition::KeepMajority { <treewarden_cluster::partition::KeepMajority>::of_two(_0, _1) }
fn f673(it: treewarden_cluster::partition::KeepMajority) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::KeepOldest as _;
fn f674(_0: (impl std::convert::Into<treewarden_cluster::partition::Patience>)) -> treewarden_cluster::partition::KeepOldest { <treewarden_cluster::partition::KeepOldest>::new(_0) }
fn f675(_0: treewarden_cluster::partition::KeepOldest, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::partition::KeepOldest { <treewarden_cluster::partition::KeepOldest>::role(_0, _1) }
fn f676(_0: treewarden_cluster::partition::KeepOldest) -> treewarden_cluster::partition::KeepOldest { <treewarden_cluster::partition::KeepOldest>::even_if_alone(_0) }
fn f677(it: treewarden_cluster::partition::KeepOldest) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::Lease as _;
fn f678<'this, This: treewarden_cluster::partition::Lease>(_0: &'this This, _1: & treewarden_cluster::membership::NodeId) -> treewarden_cluster::partition::LeaseFuture<'this> { <This as treewarden_cluster::partition::Lease>::acquire(_0, _1) }
use treewarden_cluster::partition::LeaseAnswer as _;
fn f679() -> treewarden_cluster::partition::LeaseAnswer { treewarden_cluster::partition::LeaseAnswer::Granted {  } }
fn f680() -> treewarden_cluster::partition::LeaseAnswer { treewarden_cluster::partition::LeaseAnswer::Refused {  } }
fn f681(it: treewarden_cluster::partition::LeaseAnswer) { match it { treewarden_cluster::partition::LeaseAnswer::Granted { .. } => {}, treewarden_cluster::partition::LeaseAnswer::Refused { .. } => {} } }
fn f682(it: treewarden_cluster::partition::LeaseAnswer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::LeaseFuture as _;
use treewarden_cluster::partition::LeaseMajority as _;
fn f683(_0: (impl std::convert::Into<treewarden_cluster::partition::Patience>)) -> treewarden_cluster::partition::LeaseMajority { <treewarden_cluster::partition::LeaseMajority>::new(_0) }
fn f684(_0: treewarden_cluster::partition::LeaseMajority, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::partition::LeaseMajority { <treewarden_cluster::partition::LeaseMajority>::role(_0, _1) }
fn f685(_0: treewarden_cluster::partition::LeaseMajority, _1: std::time::Duration) -> treewarden_cluster::partition::LeaseMajority { <treewarden_cluster::partition::LeaseMajority>::minority_waits(_0, _1) }
fn f686(it: treewarden_cluster::partition::LeaseMajority) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::OfTwo as _;
fn f687() -> treewarden_cluster::partition::OfTwo { treewarden_cluster::partition::OfTwo::AskOperator {  } }
fn f688() -> treewarden_cluster::partition::OfTwo { treewarden_cluster::partition::OfTwo::KeepOldest {  } }
fn f689() -> treewarden_cluster::partition::OfTwo { treewarden_cluster::partition::OfTwo::BothGoOn {  } }
fn f690() -> treewarden_cluster::partition::OfTwo { treewarden_cluster::partition::OfTwo::BothYield {  } }
fn f691(it: treewarden_cluster::partition::OfTwo) { match it { treewarden_cluster::partition::OfTwo::AskOperator { .. } => {}, treewarden_cluster::partition::OfTwo::KeepOldest { .. } => {}, treewarden_cluster::partition::OfTwo::BothGoOn { .. } => {}, treewarden_cluster::partition::OfTwo::BothYield { .. } => {} } }
fn f692(it: treewarden_cluster::partition::OfTwo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::PartitionPolicy as _;
fn f693<'this, This: treewarden_cluster::partition::PartitionPolicy>(_0: &'this This, _1: & treewarden_cluster::partition::View) -> treewarden_cluster::partition::Verdict { <This as treewarden_cluster::partition::PartitionPolicy>::decide(_0, _1) }
fn f694<'this, This: treewarden_cluster::partition::PartitionPolicy>(_0: &'this This) -> bool { <This as treewarden_cluster::partition::PartitionPolicy>::needs_lease(_0) }
use treewarden_cluster::partition::Patience as _;
fn f695(_stable_after: std::time::Duration, _restless: treewarden_cluster::partition::Restless) -> treewarden_cluster::partition::Patience { treewarden_cluster::partition::Patience { stable_after: _stable_after, restless: _restless } }
fn f696(it: treewarden_cluster::partition::Patience) -> std::time::Duration { it.stable_after }
fn f697(it: treewarden_cluster::partition::Patience) -> treewarden_cluster::partition::Restless { it.restless }
fn f698(_0: std::time::Duration) -> treewarden_cluster::partition::Patience { <treewarden_cluster::partition::Patience>::new(_0) }
fn f699<'this>(_0: &'this treewarden_cluster::partition::Patience, _1: usize) -> std::time::Duration { <treewarden_cluster::partition::Patience>::stable_after(_0, _1) }
fn f700(it: treewarden_cluster::partition::Patience) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<std::time::Duration> { it }
use treewarden_cluster::partition::Peer as _;
fn f701(_id: treewarden_cluster::membership::NodeId, _record: std::sync::Arc<treewarden_cluster::membership::Record>) -> treewarden_cluster::partition::Peer { treewarden_cluster::partition::Peer { id: _id, record: _record } }
fn f702(it: treewarden_cluster::partition::Peer) -> treewarden_cluster::membership::NodeId { it.id }
fn f703(it: treewarden_cluster::partition::Peer) -> std::sync::Arc<treewarden_cluster::membership::Record> { it.record }
fn f704(it: treewarden_cluster::partition::Peer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::Restless as _;
fn f705() -> treewarden_cluster::partition::Restless { treewarden_cluster::partition::Restless::Decide {  } }
fn f706() -> treewarden_cluster::partition::Restless { treewarden_cluster::partition::Restless::DownAll {  } }
fn f707(it: treewarden_cluster::partition::Restless) { match it { treewarden_cluster::partition::Restless::Decide { .. } => {}, treewarden_cluster::partition::Restless::DownAll { .. } => {} } }
fn f708(it: treewarden_cluster::partition::Restless) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::StaticQuorum as _;
fn f709(_0: usize, _1: (impl std::convert::Into<treewarden_cluster::partition::Patience>)) -> treewarden_cluster::partition::StaticQuorum { <treewarden_cluster::partition::StaticQuorum>::new(_0, _1) }
fn f710(_0: treewarden_cluster::partition::StaticQuorum, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::partition::StaticQuorum { <treewarden_cluster::partition::StaticQuorum>::role(_0, _1) }
fn f711(it: treewarden_cluster::partition::StaticQuorum) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::Undecided as _;
fn f712() -> treewarden_cluster::partition::Undecided { treewarden_cluster::partition::Undecided::TwoNodes {  } }
fn f713(it: treewarden_cluster::partition::Undecided) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::Unreachable as _;
fn f714(_peer: treewarden_cluster::partition::Peer, _refused: bool, _for_duration: std::time::Duration) -> treewarden_cluster::partition::Unreachable { treewarden_cluster::partition::Unreachable { peer: _peer, refused: _refused, for_duration: _for_duration } }
fn f715(it: treewarden_cluster::partition::Unreachable) -> treewarden_cluster::partition::Peer { it.peer }
fn f716(it: treewarden_cluster::partition::Unreachable) -> bool { it.refused }
fn f717(it: treewarden_cluster::partition::Unreachable) -> std::time::Duration { it.for_duration }
fn f718(it: treewarden_cluster::partition::Unreachable) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::Verdict as _;
fn f719(_0: std::time::Duration) -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::WaitFor { 0: _0 } }
fn f720() -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::Ask {  } }
fn f721() -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::AskLease {  } }
fn f722() -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::DownUnreachable {  } }
fn f723() -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::DownMyself {  } }
fn f724(_0: treewarden_cluster::partition::Undecided) -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::Undecided { 0: _0 } }
fn f725(it: treewarden_cluster::partition::Verdict) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::View as _;
fn f726(_reachable: std::vec::Vec<treewarden_cluster::partition::Peer>, _silent: std::vec::Vec<treewarden_cluster::partition::Peer>, _newcomers: std::vec::Vec<treewarden_cluster::partition::Peer>, _unreachable: std::vec::Vec<treewarden_cluster::partition::Unreachable>, _witnessed: bool, _stable_for: std::time::Duration, _lease: std::option::Option<treewarden_cluster::partition::LeaseAnswer>) -> treewarden_cluster::partition::View { treewarden_cluster::partition::View { reachable: _reachable, silent: _silent, newcomers: _newcomers, unreachable: _unreachable, witnessed: _witnessed, stable_for: _stable_for, lease: _lease } }
fn f727(it: treewarden_cluster::partition::View) -> std::vec::Vec<treewarden_cluster::partition::Peer> { it.reachable }
fn f728(it: treewarden_cluster::partition::View) -> std::vec::Vec<treewarden_cluster::partition::Peer> { it.silent }
fn f729(it: treewarden_cluster::partition::View) -> std::vec::Vec<treewarden_cluster::partition::Peer> { it.newcomers }
fn f730(it: treewarden_cluster::partition::View) -> std::vec::Vec<treewarden_cluster::partition::Unreachable> { it.unreachable }
fn f731(it: treewarden_cluster::partition::View) -> bool { it.witnessed }
fn f732(it: treewarden_cluster::partition::View) -> std::time::Duration { it.stable_for }
fn f733(it: treewarden_cluster::partition::View) -> std::option::Option<treewarden_cluster::partition::LeaseAnswer> { it.lease }
fn f734<'this>(_0: &'this treewarden_cluster::partition::View) -> usize { <treewarden_cluster::partition::View>::len(_0) }
fn f735<'this>(_0: &'this treewarden_cluster::partition::View) -> bool { <treewarden_cluster::partition::View>::is_empty(_0) }
fn f736(it: treewarden_cluster::partition::View) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::remote as _;
use treewarden_cluster::remote::CodecError as _;
fn f737(_bytes_max: usize) -> treewarden_cluster::remote::CodecError { treewarden_cluster::remote::CodecError::TooLarge { bytes_max: _bytes_max } }
fn f738(_0: std::string::String) -> treewarden_cluster::remote::CodecError { treewarden_cluster::remote::CodecError::Failed { 0: _0 } }
fn f739(it: treewarden_cluster::remote::CodecError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::remote::DeliveryError as _;
fn f740() -> treewarden_cluster::remote::DeliveryError { treewarden_cluster::remote::DeliveryError::HasReply {  } }
fn f741(_attempts: u32, _reason: treewarden_cluster::remote::RemoteAskError) -> treewarden_cluster::remote::DeliveryError { treewarden_cluster::remote::DeliveryError::NotHandled { attempts: _attempts, reason: _reason } }
fn f742(_attempts: u32, _reason: treewarden_cluster::remote::RemoteAskError) -> treewarden_cluster::remote::DeliveryError { treewarden_cluster::remote::DeliveryError::Unknown { attempts: _attempts, reason: _reason } }
fn f743<'this>(_0: &'this treewarden_cluster::remote::DeliveryError) -> bool { <treewarden_cluster::remote::DeliveryError>::is_safe_to_retry(_0) }
fn f744(it: treewarden_cluster::remote::DeliveryError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::remote::Directory as _;
fn f745<'this, This: treewarden_cluster::remote::Directory>(_0: &'this This, _1: & treewarden_cluster::membership::NodeId) -> treewarden_cluster::remote::Location { <This as treewarden_cluster::remote::Directory>::locate(_0, _1) }
use treewarden_cluster::remote::ExposeError as _;
fn f746(_name: std::sync::Arc<str>) -> treewarden_cluster::remote::ExposeError { treewarden_cluster::remote::ExposeError::NameTaken { name: _name } }
fn f747(_name: std::sync::Arc<str>) -> treewarden_cluster::remote::ExposeError { treewarden_cluster::remote::ExposeError::NotExposed { name: _name } }
fn f748(_bytes: usize) -> treewarden_cluster::remote::ExposeError { treewarden_cluster::remote::ExposeError::NameLength { bytes: _bytes } }
fn f749(it: treewarden_cluster::remote::ExposeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::remote::KEY_BYTES as _;
fn f750() -> usize { treewarden_cluster::remote::KEY_BYTES }
use treewarden_cluster::remote::Lane as _;
fn f751() -> treewarden_cluster::remote::Lane { treewarden_cluster::remote::Lane::Control {  } }
fn f752() -> treewarden_cluster::remote::Lane { treewarden_cluster::remote::Lane::Data {  } }
fn f753() -> treewarden_cluster::remote::Lane { treewarden_cluster::remote::Lane::Bulk {  } }
fn f754(it: treewarden_cluster::remote::Lane) { match it { treewarden_cluster::remote::Lane::Control { .. } => {}, treewarden_cluster::remote::Lane::Data { .. } => {}, treewarden_cluster::remote::Lane::Bulk { .. } => {} } }
fn f755() -> [treewarden_cluster::remote::Lane; 3] { <treewarden_cluster::remote::Lane>::ALL }
fn f756(it: treewarden_cluster::remote::Lane) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize { it }
fn f757<'de>(it: treewarden_cluster::remote::Lane) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::remote::LinkConfig as _;
fn f758(_message_bytes_max: usize, _window: treewarden_cluster::remote::Window, _queue_bytes_max: usize, _asks_max: usize, _channels_max: usize, _connect_timeout: std::time::Duration, _handshakes_max: usize, _ping_interval: std::time::Duration, _silence_max: std::time::Duration, _frame_timeout: std::time::Duration, _backoff_min: std::time::Duration, _backoff_max: std::time::Duration, _close_timeout: std::time::Duration) -> treewarden_cluster::remote::LinkConfig { treewarden_cluster::remote::LinkConfig { message_bytes_max: _message_bytes_max, window: _window, queue_bytes_max: _queue_bytes_max, asks_max: _asks_max, channels_max: _channels_max, connect_timeout: _connect_timeout, handshakes_max: _handshakes_max, ping_interval: _ping_interval, silence_max: _silence_max, frame_timeout: _frame_timeout, backoff_min: _backoff_min, backoff_max: _backoff_max, close_timeout: _close_timeout } }
fn f759(it: treewarden_cluster::remote::LinkConfig) -> usize { it.message_bytes_max }
fn f760(it: treewarden_cluster::remote::LinkConfig) -> treewarden_cluster::remote::Window { it.window }
fn f761(it: treewarden_cluster::remote::LinkConfig) -> usize { it.queue_bytes_max }
fn f762(it: treewarden_cluster::remote::LinkConfig) -> usize { it.asks_max }
fn f763(it: treewarden_cluster::remote::LinkConfig) -> usize { it.channels_max }
fn f764(it: treewarden_cluster::remote::LinkConfig) -> std::time::Duration { it.connect_timeout }
fn f765(it: treewarden_cluster::remote::LinkConfig) -> usize { it.handshakes_max }
fn f766(it: treewarden_cluster::remote::LinkConfig) -> std::time::Duration { it.ping_interval }
fn f767(it: treewarden_cluster::remote::LinkConfig) -> std::time::Duration { it.silence_max }
fn f768(it: treewarden_cluster::remote::LinkConfig) -> std::time::Duration { it.frame_timeout }
fn f769(it: treewarden_cluster::remote::LinkConfig) -> std::time::Duration { it.backoff_min }
fn f770(it: treewarden_cluster::remote::LinkConfig) -> std::time::Duration { it.backoff_max }
fn f771(it: treewarden_cluster::remote::LinkConfig) -> std::time::Duration { it.close_timeout }
fn f772<'this>(_0: &'this treewarden_cluster::remote::LinkConfig) -> std::result::Result<(), treewarden_cluster::remote::LinkConfigError> { <treewarden_cluster::remote::LinkConfig>::validate(_0) }
fn f773(it: treewarden_cluster::remote::LinkConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_cluster::remote::LinkConfigError as _;
fn f774(_bytes: usize) -> treewarden_cluster::remote::LinkConfigError { treewarden_cluster::remote::LinkConfigError::MessageBytes { bytes: _bytes } }
fn f775(_field: &'static str) -> treewarden_cluster::remote::LinkConfigError { treewarden_cluster::remote::LinkConfigError::Zero { field: _field } }
fn f776() -> treewarden_cluster::remote::LinkConfigError { treewarden_cluster::remote::LinkConfigError::SilenceNotAbovePing {  } }
fn f777() -> treewarden_cluster::remote::LinkConfigError { treewarden_cluster::remote::LinkConfigError::BackoffMaxBelowMin {  } }
fn f778(it: treewarden_cluster::remote::LinkConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::remote::LinkCount as _;
fn f779() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::LinksDialed {  } }
fn f780() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::LinksAccepted {  } }
fn f781() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::DialsFailed {  } }
fn f782() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::CallsLost {  } }
fn f783() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::LinksLost {  } }
fn f784() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::RulesBroken {  } }
fn f785() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::FramesTooSlow {  } }
fn f786() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::MessagesUnsent {  } }
fn f787() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::MessagesNacked {  } }
fn f788() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::MessagesMisdirected {  } }
fn f789() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::MessagesUndecodable {  } }
fn f790() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::MessagesRefused {  } }
fn f791() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::MessagesDiscarded {  } }
fn f792() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::DuplicatesDropped {  } }
fn f793() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::RepliesLate {  } }
fn f794() -> treewarden_cluster::remote::LinkCount { treewarden_cluster::remote::LinkCount::RepliesUnsent {  } }
fn f795() -> [treewarden_cluster::remote::LinkCount; 16] { <treewarden_cluster::remote::LinkCount>::ALL }
fn f796(_0: treewarden_cluster::remote::LinkCount) -> &'static str { <treewarden_cluster::remote::LinkCount>::kind(_0) }
fn f797(it: treewarden_cluster::remote::LinkCount) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_cluster::remote::LinkCounters as _;
fn f798<'this>(_0: &'this treewarden_cluster::remote::LinkCounters, _1: treewarden_cluster::remote::LinkCount) -> u64 { <treewarden_cluster::remote::LinkCounters>::count(_0, _1) }
fn f799<'this>(_0: &'this treewarden_cluster::remote::LinkCounters, _1: treewarden_cluster::remote::Refusal) -> u64 { <treewarden_cluster::remote::LinkCounters>::refused(_0, _1) }
fn f800<'this>(_0: &'this treewarden_cluster::remote::LinkCounters, _1: treewarden_cluster::remote::Refusal) -> u64 { <treewarden_cluster::remote::LinkCounters>::was_refused(_0, _1) }
fn f801<'this>(_0: &'this treewarden_cluster::remote::LinkCounters) -> u64 { <treewarden_cluster::remote::LinkCounters>::asks_in_hand(_0) }
fn f802(it: treewarden_cluster::remote::LinkCounters) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_cluster::remote::LinkIdentity as _;
fn f803(_id: treewarden_cluster::membership::NodeId, _cluster: std::string::String, _keys: treewarden_cluster::remote::LinkKeys) -> treewarden_cluster::remote::LinkIdentity { treewarden_cluster::remote::LinkIdentity { id: _id, cluster: _cluster, keys: _keys } }
fn f804(it: treewarden_cluster::remote::LinkIdentity) -> treewarden_cluster::membership::NodeId { it.id }
fn f805(it: treewarden_cluster::remote::LinkIdentity) -> std::string::String { it.cluster }
fn f806(it: treewarden_cluster::remote::LinkIdentity) -> treewarden_cluster::remote::LinkKeys { it.keys }
fn f807(it: treewarden_cluster::remote::LinkIdentity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::remote::LinkKeys as _;
fn f808(_0: (impl std::iter::IntoIterator<Item = [u8; 32]>)) -> treewarden_cluster::remote::LinkKeys { <treewarden_cluster::remote::LinkKeys>::derive(_0) }
fn f809(it: treewarden_cluster::remote::LinkKeys) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::remote::Links as _;
fn f810(_0: (impl treewarden_cluster::transport::Transport + 'static), _1: treewarden_cluster::remote::LinkIdentity, _2: treewarden_cluster::remote::LinkConfig, _3: std::sync::Arc<(dyn treewarden_cluster::remote::Directory)>) -> std::result::Result<treewarden_cluster::remote::Links, treewarden_cluster::remote::LinksError> { <treewarden_cluster::remote::Links>::start(_0, _1, _2, _3) }
fn f811<'this>(_0: &'this treewarden_cluster::remote::Links) -> std::net::SocketAddr { <treewarden_cluster::remote::Links>::local_addr(_0) }
fn f812<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::Links, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::remote::ExposeError> { <treewarden_cluster::remote::Links>::expose::<M>(_0, _1, _2) }
fn f813<'this, W: treewarden_cluster::remote::RemoteMessage, M: std::convert::From<W> + std::marker::Send + 'static>(_0: &'this treewarden_cluster::remote::Links, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::remote::ExposeError> { <treewarden_cluster::remote::Links>::expose_also::<W, M>(_0, _1, _2) }
fn f814<'this>(_0: &'this treewarden_cluster::remote::Links, _1: & str) -> bool { <treewarden_cluster::remote::Links>::withdraw(_0, _1) }
fn f815<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::Links, _1: & treewarden_cluster::membership::NodeId, _2: & str) -> treewarden_cluster::remote::RemoteRef<M> { <treewarden_cluster::remote::Links>::remote::<M>(_0, _1, _2) }
fn f816<'this>(_0: &'this treewarden_cluster::remote::Links) -> &'this treewarden_cluster::remote::LinkCounters { <treewarden_cluster::remote::Links>::counters(_0) }
fn f817<'this>(_0: &'this treewarden_cluster::remote::Links, _1: & treewarden_cluster::membership::NodeId) { <treewarden_cluster::remote::Links>::node_down(_0, _1) }
fn f818<'this>(_0: &'this treewarden_cluster::remote::Links, _1: & treewarden_cluster::membership::NodeId) { <treewarden_cluster::remote::Links>::node_superseded(_0, _1) }
fn f819<'this>(_0: &'this treewarden_cluster::remote::Links, _1: & treewarden_cluster::membership::NodeId) { <treewarden_cluster::remote::Links>::node_unreachable(_0, _1) }
fn f820<'this>(_0: &'this treewarden_cluster::remote::Links, _1: & treewarden_cluster::membership::NodeId) { <treewarden_cluster::remote::Links>::node_reachable(_0, _1) }
fn f821<'this>(_0: &'this treewarden_cluster::remote::Links, _1: treewarden_cluster::membership::NodeId) { <treewarden_cluster::remote::Links>::begin_boot(_0, _1) }
fn f822<'this>(_0: &'this treewarden_cluster::remote::Links) { <treewarden_cluster::remote::Links>::break_all(_0) }
fn f823<'this>(_0: &'this treewarden_cluster::remote::Links, _1: treewarden_cluster::remote::LinkKeys) { <treewarden_cluster::remote::Links>::set_keys(_0, _1) }
async fn f824<'this>(_0: &'this treewarden_cluster::remote::Links) { <treewarden_cluster::remote::Links>::shutdown(_0).await }
fn f825(it: treewarden_cluster::remote::Links) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::remote::LinksError as _;
fn f826(_0: treewarden_cluster::remote::LinkConfigError) -> treewarden_cluster::remote::LinksError { treewarden_cluster::remote::LinksError::Config { 0: _0 } }
fn f827(_0: std::io::Error) -> treewarden_cluster::remote::LinksError { treewarden_cluster::remote::LinksError::Io { 0: _0 } }
fn f828(it: treewarden_cluster::remote::LinksError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::remote::Location as _;
fn f829(_0: std::net::SocketAddr) -> treewarden_cluster::remote::Location { treewarden_cluster::remote::Location::At { 0: _0 } }
fn f830() -> treewarden_cluster::remote::Location { treewarden_cluster::remote::Location::Unknown {  } }
fn f831() -> treewarden_cluster::remote::Location { treewarden_cluster::remote::Location::Down {  } }
fn f832(it: treewarden_cluster::remote::Location) { match it { treewarden_cluster::remote::Location::At { .. } => {}, treewarden_cluster::remote::Location::Unknown { .. } => {}, treewarden_cluster::remote::Location::Down { .. } => {} } }
fn f833(it: treewarden_cluster::remote::Location) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::remote::OpenRefusal as _;
fn f834() -> treewarden_cluster::remote::OpenRefusal { treewarden_cluster::remote::OpenRefusal::UnknownTarget {  } }
fn f835() -> treewarden_cluster::remote::OpenRefusal { treewarden_cluster::remote::OpenRefusal::WrongType {  } }
fn f836(_takes: u32) -> treewarden_cluster::remote::OpenRefusal { treewarden_cluster::remote::OpenRefusal::WrongVersion { takes: _takes } }
fn f837(it: treewarden_cluster::remote::OpenRefusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + serde::ser::Serialize { it }
fn f838<'de>(it: treewarden_cluster::remote::OpenRefusal) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::remote::PROTOCOL as _;
fn f839() -> u8 { treewarden_cluster::remote::PROTOCOL }
use treewarden_cluster::remote::PROTOCOL_MIN as _;
fn f840() -> u8 { treewarden_cluster::remote::PROTOCOL_MIN }
use treewarden_cluster::remote::Payload as _;
fn f841<'this>(_0: &'this mut treewarden_cluster::remote::Payload, _1: & [u8]) -> std::result::Result<(), treewarden_cluster::remote::CodecError> { <treewarden_cluster::remote::Payload>::extend(_0, _1) }
fn f842<'this>(_0: &'this mut treewarden_cluster::remote::Payload, _1: bytes::Bytes) -> std::result::Result<(), treewarden_cluster::remote::CodecError> { <treewarden_cluster::remote::Payload>::extend_shared(_0, _1) }
fn f843<'this>(_0: &'this mut treewarden_cluster::remote::Payload, _1: & (impl serde::ser::Serialize)) -> std::result::Result<(), treewarden_cluster::remote::CodecError> { <treewarden_cluster::remote::Payload>::postcard(_0, _1) }
fn f844(it: treewarden_cluster::remote::Payload) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::io::Write { it }
use treewarden_cluster::remote::Refusal as _;
fn f845() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::WrongCluster {  } }
fn f846() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::WrongProtocol {  } }
fn f847() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::WrongKey {  } }
fn f848() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::WrongNode {  } }
fn f849() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::Outdated {  } }
fn f850() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::DialerDown {  } }
fn f851() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::NotAHandshake {  } }
fn f852() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::TooSlow {  } }
fn f853() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::Busy {  } }
fn f854() -> treewarden_cluster::remote::Refusal { treewarden_cluster::remote::Refusal::WrongCertificate {  } }
fn f855() -> [treewarden_cluster::remote::Refusal; 10] { <treewarden_cluster::remote::Refusal>::ALL }
fn f856(_0: treewarden_cluster::remote::Refusal) -> &'static str { <treewarden_cluster::remote::Refusal>::kind(_0) }
fn f857(it: treewarden_cluster::remote::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::fmt::Display { it }
fn f858<'de>(it: treewarden_cluster::remote::Refusal) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::remote::RemoteAsk as _;
fn f859<'of, M: , T: , F: >(_0: treewarden_cluster::remote::RemoteAsk<'of, M, T, F>, _1: std::time::Duration) -> treewarden_cluster::remote::RemoteAsk<'of, M, T, F> { <treewarden_cluster::remote::RemoteAsk<'of, M, T, F>>::timeout(_0, _1) }
fn f860<'of, M: , T: , F: >(_0: treewarden_cluster::remote::RemoteAsk<'of, M, T, F>, _1: tokio::time::Instant) -> treewarden_cluster::remote::RemoteAsk<'of, M, T, F> { <treewarden_cluster::remote::RemoteAsk<'of, M, T, F>>::deadline(_0, _1) }
fn f861<'of, M: , T: , F: >(_0: treewarden_cluster::remote::RemoteAsk<'of, M, T, F>, _1: treewarden_runtime::MessageContext) -> treewarden_cluster::remote::RemoteAsk<'of, M, T, F> { <treewarden_cluster::remote::RemoteAsk<'of, M, T, F>>::context(_0, _1) }
fn f862<'a, M: , T: , F: >(it: treewarden_cluster::remote::RemoteAsk<'a, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, M: , T: , F:  { it }
fn f863<'a, M: , T: , F: >(it: treewarden_cluster::remote::RemoteAsk<'a, M, T, F>) -> impl std::marker::Sync where F: std::marker::Sync, M: , T: , F:  { it }
fn f864<'a, M: , T: , F: >(it: treewarden_cluster::remote::RemoteAsk<'a, M, T, F>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F:  { it }
fn f865<'a, M: , T: , F: >(it: treewarden_cluster::remote::RemoteAsk<'a, M, T, F>) -> impl std::future::IntoFuture<Output = std::result::Result<T, treewarden_cluster::remote::RemoteAskError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_cluster::remote::RemoteAsk<'a, M, T, F> as std::future::IntoFuture>::Output> + std::marker::Send + 'a)>>> where M: treewarden_cluster::remote::RemoteMessage, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + 'a, M: , T: , F:  { it }
fn f866<'of, M: , T: , F: >(it: treewarden_cluster::remote::RemoteAsk<'of, M, T, F>) -> impl std::fmt::Debug { it }
use treewarden_cluster::remote::RemoteAskError as _;
fn f867(_0: treewarden_runtime::AskError) -> treewarden_cluster::remote::RemoteAskError { treewarden_cluster::remote::RemoteAskError::Ask { 0: _0 } }
fn f868(_0: treewarden_cluster::remote::OpenRefusal) -> treewarden_cluster::remote::RemoteAskError { treewarden_cluster::remote::RemoteAskError::NotOpened { 0: _0 } }
fn f869() -> treewarden_cluster::remote::RemoteAskError { treewarden_cluster::remote::RemoteAskError::Undecodable {  } }
fn f870(_bytes_max: usize) -> treewarden_cluster::remote::RemoteAskError { treewarden_cluster::remote::RemoteAskError::TooLarge { bytes_max: _bytes_max } }
fn f871(_error: std::string::String) -> treewarden_cluster::remote::RemoteAskError { treewarden_cluster::remote::RemoteAskError::Unencodable { error: _error } }
fn f872(_bytes: u64) -> treewarden_cluster::remote::RemoteAskError { treewarden_cluster::remote::RemoteAskError::AnswerTooLarge { bytes: _bytes } }
fn f873(_asks_max: usize) -> treewarden_cluster::remote::RemoteAskError { treewarden_cluster::remote::RemoteAskError::TooManyAsks { asks_max: _asks_max } }
fn f874() -> treewarden_cluster::remote::RemoteAskError { treewarden_cluster::remote::RemoteAskError::NodeDown {  } }
fn f875() -> treewarden_cluster::remote::RemoteAskError { treewarden_cluster::remote::RemoteAskError::ShutDown {  } }
fn f876<'this>(_0: &'this treewarden_cluster::remote::RemoteAskError) -> bool { <treewarden_cluster::remote::RemoteAskError>::is_safe_to_retry(_0) }
fn f877(it: treewarden_cluster::remote::RemoteAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<treewarden_runtime::AskError> + std::fmt::Display + std::error::Error { it }
fn f878(it: treewarden_runtime::AskError) -> impl std::convert::From<treewarden_cluster::remote::RemoteAskError> { it }
use treewarden_cluster::remote::RemoteDelivery as _;
fn f879<'a, M: treewarden_cluster::remote::RemoteMessage>(_0: treewarden_cluster::remote::RemoteDelivery<'a, M>, _1: std::time::Duration) -> treewarden_cluster::remote::RemoteDelivery<'a, M> where M:  { <treewarden_cluster::remote::RemoteDelivery<'a, M>>::timeout(_0, _1) }
fn f880<'a, M: treewarden_cluster::remote::RemoteMessage>(_0: treewarden_cluster::remote::RemoteDelivery<'a, M>, _1: tokio::time::Instant) -> treewarden_cluster::remote::RemoteDelivery<'a, M> where M:  { <treewarden_cluster::remote::RemoteDelivery<'a, M>>::deadline(_0, _1) }
fn f881<'a, M: treewarden_cluster::remote::RemoteMessage>(_0: treewarden_cluster::remote::RemoteDelivery<'a, M>, _1: treewarden_runtime::MessageContext) -> treewarden_cluster::remote::RemoteDelivery<'a, M> where M:  { <treewarden_cluster::remote::RemoteDelivery<'a, M>>::context(_0, _1) }
fn f882<'a, M: >(it: treewarden_cluster::remote::RemoteDelivery<'a, M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f883<'a, M: >(it: treewarden_cluster::remote::RemoteDelivery<'a, M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f884<'a, M: >(it: treewarden_cluster::remote::RemoteDelivery<'a, M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f885<'a, M: treewarden_cluster::remote::RemoteMessage>(it: treewarden_cluster::remote::RemoteDelivery<'a, M>) -> impl std::future::IntoFuture<Output = std::result::Result<(), treewarden_cluster::remote::DeliveryError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_cluster::remote::RemoteDelivery<'a, M> as std::future::IntoFuture>::Output> + std::marker::Send + 'a)>>> where M:  { it }
fn f886<'of, M: >(it: treewarden_cluster::remote::RemoteDelivery<'of, M>) -> impl std::fmt::Debug { it }
use treewarden_cluster::remote::RemoteMessage as _;
fn f887<This: treewarden_cluster::remote::RemoteMessage>() -> &'static str { <This as treewarden_cluster::remote::RemoteMessage>::NAME }
fn f888<This: treewarden_cluster::remote::RemoteMessage>() -> u32 { <This as treewarden_cluster::remote::RemoteMessage>::VERSION }
fn f889<'this, This: treewarden_cluster::remote::RemoteMessage>(_0: &'this This, _1: & mut treewarden_cluster::remote::Payload) -> std::result::Result<(), treewarden_cluster::remote::CodecError> { <This as treewarden_cluster::remote::RemoteMessage>::encode(_0, _1) }
fn f890<This: treewarden_cluster::remote::RemoteMessage>(_0: & [u8]) -> std::result::Result<This, treewarden_cluster::remote::CodecError> { <This as treewarden_cluster::remote::RemoteMessage>::decode(_0) }
use treewarden_cluster::remote::RemoteMonitor as _;
async fn f891<'this>(_0: &'this mut treewarden_cluster::remote::RemoteMonitor) -> std::option::Option<treewarden_runtime::MonitorEvent> { <treewarden_cluster::remote::RemoteMonitor>::next(_0).await }
fn f892(it: treewarden_cluster::remote::RemoteMonitor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::remote::RemoteRef as _;
fn f893<'this, M: treewarden_cluster::remote::RemoteMessage, T: std::marker::Send + 'static>(_0: &'this treewarden_cluster::remote::RemoteRef<M>) -> treewarden_runtime::Recipient<T> where M: , M: std::convert::From<T> { <treewarden_cluster::remote::RemoteRef<M>>::recipient::<T>(_0) }
fn f894<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::RemoteRef<M>, _1: treewarden_cluster::remote::Lane) -> treewarden_cluster::remote::RemoteRef<M> where M:  { <treewarden_cluster::remote::RemoteRef<M>>::on(_0, _1) }
fn f895<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::RemoteRef<M>) -> treewarden_cluster::remote::Lane where M:  { <treewarden_cluster::remote::RemoteRef<M>>::lane(_0) }
fn f896<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::RemoteRef<M>, _1: M) -> std::result::Result<(), treewarden_cluster::remote::RemoteTellError<M>> where M:  { <treewarden_cluster::remote::RemoteRef<M>>::try_tell(_0, _1) }
fn f897<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::RemoteRef<M>, _1: M, _2: treewarden_runtime::MessageContext) -> std::result::Result<(), treewarden_cluster::remote::RemoteTellError<M>> where M:  { <treewarden_cluster::remote::RemoteRef<M>>::try_tell_with(_0, _1, _2) }
fn f898<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::RemoteRef<M>, _1: M) -> treewarden_cluster::remote::RemoteTell<'this, M> where M:  { <treewarden_cluster::remote::RemoteRef<M>>::tell(_0, _1) }
fn f899<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::RemoteRef<M>, _1: M, _2: treewarden_runtime::MessageContext) -> treewarden_cluster::remote::RemoteTell<'this, M> where M:  { <treewarden_cluster::remote::RemoteRef<M>>::tell_with(_0, _1, _2) }
fn f900<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::RemoteRef<M>, _1: M) -> treewarden_cluster::remote::RemoteDelivery<'this, M> where M:  { <treewarden_cluster::remote::RemoteRef<M>>::deliver(_0, _1) }
fn f901<'this, M: treewarden_cluster::remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::remote::RemoteRef<M>, _1: F) -> treewarden_cluster::remote::RemoteAsk<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::remote::RemoteRef<M>>::ask::<T, F>(_0, _1) }
fn f902<'this, M: treewarden_cluster::remote::RemoteMessage>(_0: &'this treewarden_cluster::remote::RemoteRef<M>) -> treewarden_cluster::remote::RemoteMonitor where M:  { <treewarden_cluster::remote::RemoteRef<M>>::monitor(_0) }
fn f903<'this, M: >(_0: &'this treewarden_cluster::remote::RemoteRef<M>) -> &'this treewarden_cluster::membership::NodeId where M:  { <treewarden_cluster::remote::RemoteRef<M>>::node(_0) }
fn f904<'this, M: >(_0: &'this treewarden_cluster::remote::RemoteRef<M>) -> &'this str where M:  { <treewarden_cluster::remote::RemoteRef<M>>::name(_0) }
fn f905<M: >(it: treewarden_cluster::remote::RemoteRef<M>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Debug where M:  { it }
use treewarden_cluster::remote::RemoteTell as _;
fn f906<'of, M: >(_0: treewarden_cluster::remote::RemoteTell<'of, M>) -> std::option::Option<M> { <treewarden_cluster::remote::RemoteTell<'of, M>>::cancel(_0) }
fn f907<'a, M: >(it: treewarden_cluster::remote::RemoteTell<'a, M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f908<'a, M: >(it: treewarden_cluster::remote::RemoteTell<'a, M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f909<'of, M: >(it: treewarden_cluster::remote::RemoteTell<'of, M>) -> impl std::marker::Unpin + std::future::Future<Output = std::result::Result<(), treewarden_cluster::remote::RemoteTellError<M>>> + std::fmt::Debug { it }
use treewarden_cluster::remote::RemoteTellError as _;
fn f910<M: >(_0: M) -> treewarden_cluster::remote::RemoteTellError<M> { treewarden_cluster::remote::RemoteTellError::Full { 0: _0 } }
fn f911<M: >(_message: M, _bytes_max: usize) -> treewarden_cluster::remote::RemoteTellError<M> { treewarden_cluster::remote::RemoteTellError::TooLarge { message: _message, bytes_max: _bytes_max } }
fn f912<M: >(_message: M, _error: std::string::String) -> treewarden_cluster::remote::RemoteTellError<M> { treewarden_cluster::remote::RemoteTellError::Unencodable { message: _message, error: _error } }
fn f913<M: >(_0: M) -> treewarden_cluster::remote::RemoteTellError<M> { treewarden_cluster::remote::RemoteTellError::Disconnected { 0: _0 } }
fn f914<M: >(_0: M) -> treewarden_cluster::remote::RemoteTellError<M> { treewarden_cluster::remote::RemoteTellError::NodeDown { 0: _0 } }
fn f915<M: >(_0: M) -> treewarden_cluster::remote::RemoteTellError<M> { treewarden_cluster::remote::RemoteTellError::ShutDown { 0: _0 } }
fn f916<M: >(_0: treewarden_cluster::remote::RemoteTellError<M>) -> M where M:  { <treewarden_cluster::remote::RemoteTellError<M>>::into_message(_0) }
fn f917<M: >(it: treewarden_cluster::remote::RemoteTellError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f918<M: >(it: treewarden_cluster::remote::RemoteTellError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f919<M: >(it: treewarden_cluster::remote::RemoteTellError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f920<M: std::clone::Clone>(it: treewarden_cluster::remote::RemoteTellError<M>) -> impl std::clone::Clone where M:  { it }
fn f921<M: std::cmp::PartialEq>(it: treewarden_cluster::remote::RemoteTellError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f922<M: std::cmp::Eq>(it: treewarden_cluster::remote::RemoteTellError<M>) -> impl std::cmp::Eq where M:  { it }
fn f923<M: >(it: treewarden_cluster::remote::RemoteTellError<M>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
use treewarden_cluster::remote::SharedBytes as _;
fn f924(_0: bytes::Bytes) -> treewarden_cluster::remote::SharedBytes { treewarden_cluster::remote::SharedBytes { 0: _0 } }
fn f925(it: treewarden_cluster::remote::SharedBytes) -> bytes::Bytes { it.0 }
fn f926(it: treewarden_cluster::remote::SharedBytes) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::cmp::PartialOrd + std::cmp::Ord + serde::ser::Serialize + std::ops::Deref<Target = bytes::Bytes> + std::fmt::Debug { it }
fn f927<'de>(it: treewarden_cluster::remote::SharedBytes) -> impl serde::de::Deserialize<'de> { it }
fn f928<T: std::convert::Into<bytes::Bytes>>(it: treewarden_cluster::remote::SharedBytes) -> impl std::convert::From<T> { it }
use treewarden_cluster::remote::TARGET_BYTES_MAX as _;
fn f929() -> usize { treewarden_cluster::remote::TARGET_BYTES_MAX }
use treewarden_cluster::remote::UnknownTarget as _;
fn f930(_node: treewarden_cluster::membership::NodeId, _target: std::sync::Arc<str>) -> treewarden_cluster::remote::UnknownTarget { treewarden_cluster::remote::UnknownTarget { node: _node, target: _target } }
fn f931(it: treewarden_cluster::remote::UnknownTarget) -> treewarden_cluster::membership::NodeId { it.node }
fn f932(it: treewarden_cluster::remote::UnknownTarget) -> std::sync::Arc<str> { it.target }
fn f933(it: treewarden_cluster::remote::UnknownTarget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::remote::Window as _;
fn f934(_messages: u32, _bytes: u64) -> treewarden_cluster::remote::Window { treewarden_cluster::remote::Window { messages: _messages, bytes: _bytes } }
fn f935(it: treewarden_cluster::remote::Window) -> u32 { it.messages }
fn f936(it: treewarden_cluster::remote::Window) -> u64 { it.bytes }
fn f937() -> treewarden_cluster::remote::Window { <treewarden_cluster::remote::Window>::INITIAL }
fn f938(it: treewarden_cluster::remote::Window) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::remote::frame as _;
use treewarden_cluster::remote::frame::Decoder as _;
fn f939() -> treewarden_cluster::remote::frame::Decoder { <treewarden_cluster::remote::frame::Decoder>::new() }
async fn f940<'this>(_0: &'this mut treewarden_cluster::remote::frame::Decoder, _1: & mut (impl tokio::io::AsyncRead + std::marker::Unpin)) -> std::io::Result<usize> { <treewarden_cluster::remote::frame::Decoder>::read_from(_0, _1).await }
fn f941<'this>(_0: &'this mut treewarden_cluster::remote::frame::Decoder, _1: & [u8]) { <treewarden_cluster::remote::frame::Decoder>::feed(_0, _1) }
fn f942<'this>(_0: &'this treewarden_cluster::remote::frame::Decoder, _1: usize) -> std::result::Result<bool, treewarden_cluster::remote::frame::FrameError> { <treewarden_cluster::remote::frame::Decoder>::is_ready(_0, _1) }
fn f943<'this>(_0: &'this mut treewarden_cluster::remote::frame::Decoder, _1: usize) -> std::result::Result<std::option::Option<treewarden_cluster::remote::frame::Frame<'this>>, treewarden_cluster::remote::frame::FrameError> { <treewarden_cluster::remote::frame::Decoder>::next(_0, _1) }
fn f944<'this>(_0: &'this mut treewarden_cluster::remote::frame::Decoder, _1: usize) -> std::result::Result<std::option::Option<(treewarden_cluster::remote::frame::Frame<'this>,std::option::Option<&'this bytes::Bytes>,)>, treewarden_cluster::remote::frame::FrameError> { <treewarden_cluster::remote::frame::Decoder>::next_with_memory(_0, _1) }
fn f945<'this>(_0: &'this treewarden_cluster::remote::frame::Decoder) -> bool { <treewarden_cluster::remote::frame::Decoder>::has_part(_0) }
fn f946<'this>(_0: &'this treewarden_cluster::remote::frame::Decoder) -> usize { <treewarden_cluster::remote::frame::Decoder>::capacity(_0) }
fn f947(it: treewarden_cluster::remote::frame::Decoder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_cluster::remote::frame::FRAGMENT_BYTES as _;
fn f948() -> usize { treewarden_cluster::remote::frame::FRAGMENT_BYTES }
use treewarden_cluster::remote::frame::FRAME_BYTES_MAX as _;
fn f949() -> usize { treewarden_cluster::remote::frame::FRAME_BYTES_MAX }
use treewarden_cluster::remote::frame::FRAMING as _;
fn f950() -> u8 { treewarden_cluster::remote::frame::FRAMING }
use treewarden_cluster::remote::frame::Frame as _;
fn f951<'a>(_0: treewarden_cluster::remote::frame::Hello<'a>) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Hello { 0: _0 } }
fn f952<'a>(_body: &'a [u8], _proof: &'a [u8]) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Welcome { body: _body, proof: _proof } }
fn f953<'a>(_proof: &'a [u8]) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Confirm { proof: _proof } }
fn f954<'a>(_reason: treewarden_cluster::remote::Refusal) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Refuse { reason: _reason } }
fn f955<'a>(_channel: u32, _target: &'a str, _message: &'a str, _version: u32) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Open { channel: _channel, target: _target, message: _message, version: _version } }
fn f956<'a>(_channel: u32) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Close { channel: _channel } }
fn f957<'a>(_channel: u32) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Closed { channel: _channel } }
fn f958<'a>(_channel: u32, _payload: &'a [u8]) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Tell { channel: _channel, payload: _payload } }
fn f959<'a>(_channel: u32, _context: treewarden_cluster::remote::frame::WireContext<'a>, _payload: &'a [u8]) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::TellWith { channel: _channel, context: _context, payload: _payload } }
fn f960<'a>(_channel: u32, _messages: u32, _bytes: u64) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Credit { channel: _channel, messages: _messages, bytes: _bytes } }
fn f961<'a>(_channel: u32, _sequence: u64, _reason: treewarden_cluster::remote::frame::Nack) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Nack { channel: _channel, sequence: _sequence, reason: _reason } }
fn f962<'a>(_channel: u32, _reason: treewarden_cluster::remote::OpenRefusal) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::OpenRefused { channel: _channel, reason: _reason } }
fn f963<'a>(_number: u64, _payload: &'a [u8]) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Reply { number: _number, payload: _payload } }
fn f964<'a>(_number: u64, _error: treewarden_cluster::remote::frame::NoAnswer) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::ReplyError { number: _number, error: _error } }
fn f965<'a>(_number: u64, _target: &'a str) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Monitor { number: _number, target: _target } }
fn f966<'a>(_number: u64) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Demonitor { number: _number } }
fn f967<'a>(_number: u64, _exit: treewarden_cluster::remote::frame::WireExit<'a>) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Down { number: _number, exit: _exit } }
fn f968<'a>() -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Ping {  } }
fn f969<'a>() -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Goodbye {  } }
fn f970<'a>(_channel: u32, _bytes: u32, _context: std::option::Option<treewarden_cluster::remote::frame::WireContext<'a>>) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::TellBegin { channel: _channel, bytes: _bytes, context: _context } }
fn f971<'a>(_channel: u32, _payload: &'a [u8]) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Fragment { channel: _channel, payload: _payload } }
fn f972<'a>(_number: u64, _bytes: u32) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::ReplyBegin { number: _number, bytes: _bytes } }
fn f973<'a>(_number: u64, _payload: &'a [u8]) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::ReplyFragment { number: _number, payload: _payload } }
fn f974<'a>(_channel: u32, _messages: treewarden_cluster::remote::frame::Messages<'a>) -> treewarden_cluster::remote::frame::Frame<'a> { treewarden_cluster::remote::frame::Frame::Tells { channel: _channel, messages: _messages } }
fn f975<'a>(it: treewarden_cluster::remote::frame::Frame<'a>) { match it { treewarden_cluster::remote::frame::Frame::Hello { .. } => {}, treewarden_cluster::remote::frame::Frame::Welcome { .. } => {}, treewarden_cluster::remote::frame::Frame::Confirm { .. } => {}, treewarden_cluster::remote::frame::Frame::Refuse { .. } => {}, treewarden_cluster::remote::frame::Frame::Open { .. } => {}, treewarden_cluster::remote::frame::Frame::Close { .. } => {}, treewarden_cluster::remote::frame::Frame::Closed { .. } => {}, treewarden_cluster::remote::frame::Frame::Tell { .. } => {}, treewarden_cluster::remote::frame::Frame::TellWith { .. } => {}, treewarden_cluster::remote::frame::Frame::Credit { .. } => {}, treewarden_cluster::remote::frame::Frame::Nack { .. } => {}, treewarden_cluster::remote::frame::Frame::OpenRefused { .. } => {}, treewarden_cluster::remote::frame::Frame::Reply { .. } => {}, treewarden_cluster::remote::frame::Frame::ReplyError { .. } => {}, treewarden_cluster::remote::frame::Frame::Monitor { .. } => {}, treewarden_cluster::remote::frame::Frame::Demonitor { .. } => {}, treewarden_cluster::remote::frame::Frame::Down { .. } => {}, treewarden_cluster::remote::frame::Frame::Ping { .. } => {}, treewarden_cluster::remote::frame::Frame::Goodbye { .. } => {}, treewarden_cluster::remote::frame::Frame::TellBegin { .. } => {}, treewarden_cluster::remote::frame::Frame::Fragment { .. } => {}, treewarden_cluster::remote::frame::Frame::ReplyBegin { .. } => {}, treewarden_cluster::remote::frame::Frame::ReplyFragment { .. } => {}, treewarden_cluster::remote::frame::Frame::Tells { .. } => {} } }
fn f976<'a>(it: treewarden_cluster::remote::frame::Frame<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f977<'de, 'a>(it: treewarden_cluster::remote::frame::Frame<'a>) -> impl serde::de::Deserialize<'de> where 'de: 'a { it }
use treewarden_cluster::remote::frame::FrameError as _;
fn f978(_bytes: usize, _bytes_max: usize) -> treewarden_cluster::remote::frame::FrameError { treewarden_cluster::remote::frame::FrameError::TooLong { bytes: _bytes, bytes_max: _bytes_max } }
fn f979() -> treewarden_cluster::remote::frame::FrameError { treewarden_cluster::remote::frame::FrameError::TooShort {  } }
fn f980(_found: u8) -> treewarden_cluster::remote::frame::FrameError { treewarden_cluster::remote::frame::FrameError::Framing { found: _found } }
fn f981(_kind: u8) -> treewarden_cluster::remote::frame::FrameError { treewarden_cluster::remote::frame::FrameError::UnknownKind { kind: _kind } }
fn f982(_kind: u8) -> treewarden_cluster::remote::frame::FrameError { treewarden_cluster::remote::frame::FrameError::Malformed { kind: _kind } }
fn f983(it: treewarden_cluster::remote::frame::FrameError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::remote::frame::HANDSHAKE_FRAME_BYTES_MAX as _;
fn f984() -> usize { treewarden_cluster::remote::frame::HANDSHAKE_FRAME_BYTES_MAX }
use treewarden_cluster::remote::frame::Hello as _;
fn f985<'a>(_protocol_min: u8, _protocol_max: u8, _cluster: &'a str, _from_name: &'a str, _from_boot: u64, _to_name: &'a str, _to_boot: u64, _link: u64, _lane: treewarden_cluster::remote::Lane, _message_bytes_max: u32, _challenge: [u8; 32]) -> treewarden_cluster::remote::frame::Hello<'a> { treewarden_cluster::remote::frame::Hello { protocol_min: _protocol_min, protocol_max: _protocol_max, cluster: _cluster, from_name: _from_name, from_boot: _from_boot, to_name: _to_name, to_boot: _to_boot, link: _link, lane: _lane, message_bytes_max: _message_bytes_max, challenge: _challenge } }
fn f986<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> u8 { it.protocol_min }
fn f987<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> u8 { it.protocol_max }
fn f988<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> &'a str { it.cluster }
fn f989<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> &'a str { it.from_name }
fn f990<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> u64 { it.from_boot }
fn f991<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> &'a str { it.to_name }
fn f992<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> u64 { it.to_boot }
fn f993<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> u64 { it.link }
fn f994<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> treewarden_cluster::remote::Lane { it.lane }
fn f995<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> u32 { it.message_bytes_max }
fn f996<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> [u8; 32] { it.challenge }
fn f997<'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f998<'de, 'a>(it: treewarden_cluster::remote::frame::Hello<'a>) -> impl serde::de::Deserialize<'de> where 'de: 'a { it }
use treewarden_cluster::remote::frame::LENGTH_BYTES as _;
fn f999() -> usize { treewarden_cluster::remote::frame::LENGTH_BYTES }
use treewarden_cluster::remote::frame::Messages as _;
fn f1000<'this, 'a>(_0: &'this treewarden_cluster::remote::frame::Messages<'a>) -> usize { <treewarden_cluster::remote::frame::Messages<'a>>::count(_0) }
fn f1001<'this, 'a>(_0: &'this treewarden_cluster::remote::frame::Messages<'a>) -> treewarden_cluster::remote::frame::MessagesIter<'a> { <treewarden_cluster::remote::frame::Messages<'a>>::iter(_0) }
fn f1002<'a>(it: treewarden_cluster::remote::frame::Messages<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::iter::IntoIterator<Item = &'a [u8], IntoIter = treewarden_cluster::remote::frame::MessagesIter<'a>> { it }
fn f1003<'of>(it: treewarden_cluster::remote::frame::Messages<'of>) -> impl std::cmp::PartialEq + std::fmt::Debug { it }
use treewarden_cluster::remote::frame::MessagesIter as _;
fn f1004<'a>(it: treewarden_cluster::remote::frame::MessagesIter<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::iter::Iterator<Item = &'a [u8]> { it }
use treewarden_cluster::remote::frame::Nack as _;
fn f1005() -> treewarden_cluster::remote::frame::Nack { treewarden_cluster::remote::frame::Nack::Undecodable {  } }
fn f1006() -> treewarden_cluster::remote::frame::Nack { treewarden_cluster::remote::frame::Nack::Full {  } }
fn f1007() -> treewarden_cluster::remote::frame::Nack { treewarden_cluster::remote::frame::Nack::TooHeavy {  } }
fn f1008() -> treewarden_cluster::remote::frame::Nack { treewarden_cluster::remote::frame::Nack::Stopped {  } }
fn f1009() -> treewarden_cluster::remote::frame::Nack { treewarden_cluster::remote::frame::Nack::Gone {  } }
fn f1010(it: treewarden_cluster::remote::frame::Nack) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + serde::ser::Serialize { it }
fn f1011<'de>(it: treewarden_cluster::remote::frame::Nack) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::remote::frame::NoAnswer as _;
fn f1012() -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::Refused {  } }
fn f1013() -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::Expired {  } }
fn f1014() -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::Timeout {  } }
fn f1015() -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::Dead {  } }
fn f1016() -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::CrashedBeforeHandling {  } }
fn f1017() -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::CrashedWhileHandling {  } }
fn f1018() -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::NoReply {  } }
fn f1019() -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::SelfAsk {  } }
fn f1020() -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::Disconnected {  } }
fn f1021(_bytes: u64) -> treewarden_cluster::remote::frame::NoAnswer { treewarden_cluster::remote::frame::NoAnswer::TooLarge { bytes: _bytes } }
fn f1022(it: treewarden_cluster::remote::frame::NoAnswer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + serde::ser::Serialize { it }
fn f1023<'de>(it: treewarden_cluster::remote::frame::NoAnswer) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::remote::frame::OpenRefusal as _;
use treewarden_cluster::remote::frame::Refusal as _;
use treewarden_cluster::remote::frame::Welcome as _;
fn f1024(_protocol: u8, _message_bytes_max: u32, _challenge: [u8; 32]) -> treewarden_cluster::remote::frame::Welcome { treewarden_cluster::remote::frame::Welcome { protocol: _protocol, message_bytes_max: _message_bytes_max, challenge: _challenge } }
fn f1025(it: treewarden_cluster::remote::frame::Welcome) -> u8 { it.protocol }
fn f1026(it: treewarden_cluster::remote::frame::Welcome) -> u32 { it.message_bytes_max }
fn f1027(it: treewarden_cluster::remote::frame::Welcome) -> [u8; 32] { it.challenge }
fn f1028(it: treewarden_cluster::remote::frame::Welcome) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f1029<'de>(it: treewarden_cluster::remote::frame::Welcome) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::remote::frame::WireContext as _;
fn f1030<'a>(_remaining_us: std::option::Option<u64>, _criticality: u8, _attempt: u32, _request_id: u64, _trace_parent: std::option::Option<&'a str>, _delivery: std::option::Option<treewarden_cluster::remote::frame::WireDelivery>) -> treewarden_cluster::remote::frame::WireContext<'a> { treewarden_cluster::remote::frame::WireContext { remaining_us: _remaining_us, criticality: _criticality, attempt: _attempt, request_id: _request_id, trace_parent: _trace_parent, delivery: _delivery } }
fn f1031<'a>(it: treewarden_cluster::remote::frame::WireContext<'a>) -> std::option::Option<u64> { it.remaining_us }
fn f1032<'a>(it: treewarden_cluster::remote::frame::WireContext<'a>) -> u8 { it.criticality }
fn f1033<'a>(it: treewarden_cluster::remote::frame::WireContext<'a>) -> u32 { it.attempt }
fn f1034<'a>(it: treewarden_cluster::remote::frame::WireContext<'a>) -> u64 { it.request_id }
fn f1035<'a>(it: treewarden_cluster::remote::frame::WireContext<'a>) -> std::option::Option<&'a str> { it.trace_parent }
fn f1036<'a>(it: treewarden_cluster::remote::frame::WireContext<'a>) -> std::option::Option<treewarden_cluster::remote::frame::WireDelivery> { it.delivery }
fn f1037<'a>(it: treewarden_cluster::remote::frame::WireContext<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f1038<'de, 'a>(it: treewarden_cluster::remote::frame::WireContext<'a>) -> impl serde::de::Deserialize<'de> where 'de: 'a { it }
use treewarden_cluster::remote::frame::WireDelivery as _;
fn f1039(_boot: u64, _delivery: u64, _number: u64) -> treewarden_cluster::remote::frame::WireDelivery { treewarden_cluster::remote::frame::WireDelivery { boot: _boot, delivery: _delivery, number: _number } }
fn f1040(it: treewarden_cluster::remote::frame::WireDelivery) -> u64 { it.boot }
fn f1041(it: treewarden_cluster::remote::frame::WireDelivery) -> u64 { it.delivery }
fn f1042(it: treewarden_cluster::remote::frame::WireDelivery) -> u64 { it.number }
fn f1043(it: treewarden_cluster::remote::frame::WireDelivery) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize { it }
fn f1044<'de>(it: treewarden_cluster::remote::frame::WireDelivery) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::remote::frame::WireExit as _;
fn f1045<'a>(_incarnation: std::option::Option<u64>, _restart_follows: bool, _missed: u64, _kind: &'a str, _text: &'a str) -> treewarden_cluster::remote::frame::WireExit<'a> { treewarden_cluster::remote::frame::WireExit { incarnation: _incarnation, restart_follows: _restart_follows, missed: _missed, kind: _kind, text: _text } }
fn f1046<'a>(it: treewarden_cluster::remote::frame::WireExit<'a>) -> std::option::Option<u64> { it.incarnation }
fn f1047<'a>(it: treewarden_cluster::remote::frame::WireExit<'a>) -> bool { it.restart_follows }
fn f1048<'a>(it: treewarden_cluster::remote::frame::WireExit<'a>) -> u64 { it.missed }
fn f1049<'a>(it: treewarden_cluster::remote::frame::WireExit<'a>) -> &'a str { it.kind }
fn f1050<'a>(it: treewarden_cluster::remote::frame::WireExit<'a>) -> &'a str { it.text }
fn f1051<'a>(it: treewarden_cluster::remote::frame::WireExit<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + serde::ser::Serialize { it }
fn f1052<'de, 'a>(it: treewarden_cluster::remote::frame::WireExit<'a>) -> impl serde::de::Deserialize<'de> where 'de: 'a { it }
use treewarden_cluster::remote::frame::encode as _;
fn f1053(_0: & mut std::vec::Vec<u8>, _1: & treewarden_cluster::remote::frame::Frame<'_>) { treewarden_cluster::remote::frame::encode(_0, _1) }
use treewarden_cluster::remote::from_postcard as _;
fn f1054<T: serde::de::DeserializeOwned>(_0: & [u8]) -> std::result::Result<T, treewarden_cluster::remote::CodecError> { treewarden_cluster::remote::from_postcard::<T>(_0) }
use treewarden_cluster::singleton as _;
use treewarden_cluster::singleton::Duty as _;
fn f1055<'this>(_0: &'this treewarden_cluster::singleton::Duty) -> &'this str { <treewarden_cluster::singleton::Duty>::name(_0) }
fn f1056<'this>(_0: &'this treewarden_cluster::singleton::Duty) -> bool { <treewarden_cluster::singleton::Duty>::is_working(_0) }
fn f1057<'this>(_0: &'this treewarden_cluster::singleton::Duty) -> std::option::Option<treewarden_cluster::membership::NodeId> { <treewarden_cluster::singleton::Duty>::host(_0) }
async fn f1058<'this>(_0: &'this mut treewarden_cluster::singleton::Duty) -> std::option::Option<treewarden_cluster::singleton::Verdict> { <treewarden_cluster::singleton::Duty>::next(_0).await }
fn f1059<'this>(_0: &'this mut treewarden_cluster::singleton::Duty) { <treewarden_cluster::singleton::Duty>::stopped(_0) }
fn f1060(it: treewarden_cluster::singleton::Duty) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::singleton::Machine as _;
fn f1061(_0: treewarden_cluster::singleton::SingletonConfig) -> treewarden_cluster::singleton::Machine { <treewarden_cluster::singleton::Machine>::new(_0) }
fn f1062<'this>(_0: &'this treewarden_cluster::singleton::Machine) -> &'this treewarden_cluster::singleton::SingletonConfig { <treewarden_cluster::singleton::Machine>::config(_0) }
fn f1063<'this>(_0: &'this treewarden_cluster::singleton::Machine) -> bool { <treewarden_cluster::singleton::Machine>::is_working(_0) }
fn f1064<'this>(_0: &'this mut treewarden_cluster::singleton::Machine) { <treewarden_cluster::singleton::Machine>::leave(_0) }
fn f1065<'this>(_0: &'this mut treewarden_cluster::singleton::Machine) { <treewarden_cluster::singleton::Machine>::stay(_0) }
fn f1066<'this>(_0: &'this mut treewarden_cluster::singleton::Machine) { <treewarden_cluster::singleton::Machine>::stopped(_0) }
fn f1067<'this>(_0: &'this treewarden_cluster::singleton::Machine) -> std::option::Option<std::time::Duration> { <treewarden_cluster::singleton::Machine>::poll_timeout(_0) }
fn f1068<'this>(_0: &'this mut treewarden_cluster::singleton::Machine, _1: std::time::Duration, _2: u64, _3: (& treewarden_cluster::membership::NodeId,treewarden_cluster::membership::State,), _4: (bool,bool,), _5: & [treewarden_cluster::singleton::Voter]) -> std::option::Option<treewarden_cluster::singleton::Verdict> { <treewarden_cluster::singleton::Machine>::observe(_0, _1, _2, _3, _4, _5) }
fn f1069(it: treewarden_cluster::singleton::Machine) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::singleton::SingletonConfig as _;
fn f1070(_role: std::option::Option<std::string::String>, _margin: std::time::Duration, _settling: std::time::Duration, _contact: std::time::Duration) -> treewarden_cluster::singleton::SingletonConfig { treewarden_cluster::singleton::SingletonConfig { role: _role, margin: _margin, settling: _settling, contact: _contact } }
fn f1071(it: treewarden_cluster::singleton::SingletonConfig) -> std::option::Option<std::string::String> { it.role }
fn f1072(it: treewarden_cluster::singleton::SingletonConfig) -> std::time::Duration { it.margin }
fn f1073(it: treewarden_cluster::singleton::SingletonConfig) -> std::time::Duration { it.settling }
fn f1074(it: treewarden_cluster::singleton::SingletonConfig) -> std::time::Duration { it.contact }
fn f1075(_0: std::time::Duration) -> treewarden_cluster::singleton::SingletonConfig { <treewarden_cluster::singleton::SingletonConfig>::new(_0) }
fn f1076(_0: treewarden_cluster::singleton::SingletonConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::singleton::SingletonConfig { <treewarden_cluster::singleton::SingletonConfig>::role(_0, _1) }
fn f1077(it: treewarden_cluster::singleton::SingletonConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_cluster::singleton::Term as _;
fn f1078(_epoch: u64) -> treewarden_cluster::singleton::Term { treewarden_cluster::singleton::Term { epoch: _epoch } }
fn f1079(it: treewarden_cluster::singleton::Term) -> u64 { it.epoch }
fn f1080(it: treewarden_cluster::singleton::Term) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_cluster::singleton::Verdict as _;
fn f1081(_0: treewarden_cluster::singleton::Term) -> treewarden_cluster::singleton::Verdict { treewarden_cluster::singleton::Verdict::Begin { 0: _0 } }
fn f1082() -> treewarden_cluster::singleton::Verdict { treewarden_cluster::singleton::Verdict::Stop {  } }
fn f1083(it: treewarden_cluster::singleton::Verdict) { match it { treewarden_cluster::singleton::Verdict::Begin { .. } => {}, treewarden_cluster::singleton::Verdict::Stop { .. } => {} } }
fn f1084(it: treewarden_cluster::singleton::Verdict) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::singleton::Voter as _;
fn f1085(_id: treewarden_cluster::membership::NodeId, _state: treewarden_cluster::membership::State) -> treewarden_cluster::singleton::Voter { treewarden_cluster::singleton::Voter { id: _id, state: _state } }
fn f1086(it: treewarden_cluster::singleton::Voter) -> treewarden_cluster::membership::NodeId { it.id }
fn f1087(it: treewarden_cluster::singleton::Voter) -> treewarden_cluster::membership::State { it.state }
fn f1088(it: treewarden_cluster::singleton::Voter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::transport as _;
use treewarden_cluster::transport::Arriving as _;
fn f1089<This: treewarden_cluster::transport::Arriving>(_0: std::boxed::Box<This>) -> treewarden_cluster::transport::Boxed<'static, std::io::Result<treewarden_cluster::transport::Connection>> { <This as treewarden_cluster::transport::Arriving>::establish(_0) }
fn f1090<This: treewarden_cluster::transport::Arriving>(_0: std::boxed::Box<This>, _1: & [u8]) { <This as treewarden_cluster::transport::Arriving>::turn_away(_0, _1) }
use treewarden_cluster::transport::BINDING_BYTES as _;
fn f1091() -> usize { treewarden_cluster::transport::BINDING_BYTES }
use treewarden_cluster::transport::Boxed as _;
use treewarden_cluster::transport::Connection as _;
fn f1092(_reader: treewarden_cluster::transport::Reader, _writer: treewarden_cluster::transport::Writer, _identity: std::option::Option<treewarden_cluster::transport::Identity>, _binding: [u8; 32]) -> treewarden_cluster::transport::Connection { treewarden_cluster::transport::Connection { reader: _reader, writer: _writer, identity: _identity, binding: _binding } }
fn f1093(it: treewarden_cluster::transport::Connection) -> treewarden_cluster::transport::Reader { it.reader }
fn f1094(it: treewarden_cluster::transport::Connection) -> treewarden_cluster::transport::Writer { it.writer }
fn f1095(it: treewarden_cluster::transport::Connection) -> std::option::Option<treewarden_cluster::transport::Identity> { it.identity }
fn f1096(it: treewarden_cluster::transport::Connection) -> [u8; 32] { it.binding }
fn f1097(it: treewarden_cluster::transport::Connection) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::transport::Credentials as _;
fn f1098(_0: (impl std::convert::AsRef<std::path::Path>), _1: & str) -> std::result::Result<treewarden_cluster::transport::Credentials, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::from_dir(_0, _1) }
fn f1099(_0: & std::path::Path, _1: & std::path::Path, _2: & std::path::Path) -> std::result::Result<treewarden_cluster::transport::Credentials, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::from_files(_0, _1, _2) }
fn f1100(_0: & [u8], _1: & [u8], _2: & [u8]) -> std::result::Result<treewarden_cluster::transport::Credentials, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::from_pem(_0, _1, _2) }
fn f1101(_0: std::vec::Vec<rustls_pki_types::CertificateDer<'static>>, _1: std::vec::Vec<rustls_pki_types::CertificateDer<'static>>, _2: rustls_pki_types::PrivateKeyDer<'static>) -> std::result::Result<treewarden_cluster::transport::Credentials, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::new(_0, _1, _2) }
fn f1102<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> &'this treewarden_cluster::transport::Identity { <treewarden_cluster::transport::Credentials>::identity(_0) }
fn f1103(it: treewarden_cluster::transport::Credentials) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::transport::CredentialsError as _;
fn f1104(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::Read { path: _path, source: _source } }
fn f1105(_part: treewarden_cluster::transport::Part) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::Pem { part: _part } }
fn f1106(_path: std::path::PathBuf, _part: treewarden_cluster::transport::Part) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::PemFile { path: _path, part: _part } }
fn f1107() -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::NoCertificate {  } }
fn f1108(_0: treewarden_cluster::transport::IdentityError) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::Identity { 0: _0 } }
fn f1109(_0: std::string::String) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::Authority { 0: _0 } }
fn f1110(_0: std::string::String) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::Unacceptable { 0: _0 } }
fn f1111(_0: rustls::Error) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::Tls { 0: _0 } }
fn f1112(it: treewarden_cluster::transport::CredentialsError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::transport::Gate as _;
fn f1113() -> treewarden_cluster::transport::Gate { <treewarden_cluster::transport::Gate>::new() }
fn f1114<'this>(_0: &'this treewarden_cluster::transport::Gate, _1: std::net::SocketAddr) { <treewarden_cluster::transport::Gate>::cut(_0, _1) }
fn f1115<'this>(_0: &'this treewarden_cluster::transport::Gate, _1: std::net::SocketAddr) { <treewarden_cluster::transport::Gate>::heal(_0, _1) }
fn f1116<'this>(_0: &'this treewarden_cluster::transport::Gate) { <treewarden_cluster::transport::Gate>::heal_all(_0) }
fn f1117<'this>(_0: &'this treewarden_cluster::transport::Gate, _1: std::net::SocketAddr) -> bool { <treewarden_cluster::transport::Gate>::is_cut(_0, _1) }
fn f1118(it: treewarden_cluster::transport::Gate) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_cluster::transport::Identity as _;
fn f1119(_cluster: std::string::String, _node: std::string::String) -> treewarden_cluster::transport::Identity { treewarden_cluster::transport::Identity { cluster: _cluster, node: _node } }
fn f1120(it: treewarden_cluster::transport::Identity) -> std::string::String { it.cluster }
fn f1121(it: treewarden_cluster::transport::Identity) -> std::string::String { it.node }
fn f1122(_0: & str, _1: & str) -> std::result::Result<treewarden_cluster::transport::Identity, treewarden_cluster::transport::IdentityError> { <treewarden_cluster::transport::Identity>::new(_0, _1) }
fn f1123<'this>(_0: &'this treewarden_cluster::transport::Identity) -> std::string::String { <treewarden_cluster::transport::Identity>::uri(_0) }
fn f1124(_0: & rustls_pki_types::CertificateDer<'_>) -> std::result::Result<treewarden_cluster::transport::Identity, treewarden_cluster::transport::IdentityError> { <treewarden_cluster::transport::Identity>::of_certificate(_0) }
fn f1125(it: treewarden_cluster::transport::Identity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_cluster::transport::IdentityError as _;
fn f1126(_what: &'static str, _name: std::string::String) -> treewarden_cluster::transport::IdentityError { treewarden_cluster::transport::IdentityError::Name { what: _what, name: _name } }
fn f1127() -> treewarden_cluster::transport::IdentityError { treewarden_cluster::transport::IdentityError::Malformed {  } }
fn f1128() -> treewarden_cluster::transport::IdentityError { treewarden_cluster::transport::IdentityError::NotOneNode {  } }
fn f1129(it: treewarden_cluster::transport::IdentityError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::transport::Part as _;
fn f1130() -> treewarden_cluster::transport::Part { treewarden_cluster::transport::Part::Authority {  } }
fn f1131() -> treewarden_cluster::transport::Part { treewarden_cluster::transport::Part::Certificate {  } }
fn f1132() -> treewarden_cluster::transport::Part { treewarden_cluster::transport::Part::Key {  } }
fn f1133(it: treewarden_cluster::transport::Part) { match it { treewarden_cluster::transport::Part::Authority { .. } => {}, treewarden_cluster::transport::Part::Certificate { .. } => {}, treewarden_cluster::transport::Part::Key { .. } => {} } }
fn f1134(it: treewarden_cluster::transport::Part) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_cluster::transport::Reader as _;
use treewarden_cluster::transport::Tcp as _;
fn f1135(_0: tokio::net::TcpListener) -> treewarden_cluster::transport::Tcp { <treewarden_cluster::transport::Tcp>::new(_0) }
fn f1136(it: treewarden_cluster::transport::Tcp) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_cluster::transport::Transport { it }
use treewarden_cluster::transport::Tls as _;
fn f1137(_0: tokio::net::TcpListener, _1: treewarden_cluster::transport::Credentials) -> treewarden_cluster::transport::Tls { <treewarden_cluster::transport::Tls>::new(_0, _1) }
fn f1138(it: treewarden_cluster::transport::Tls) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_cluster::transport::Transport { it }
use treewarden_cluster::transport::Transport as _;
fn f1139<'this, This: treewarden_cluster::transport::Transport>(_0: &'this This, _1: std::net::SocketAddr) -> treewarden_cluster::transport::Boxed<'this, std::io::Result<treewarden_cluster::transport::Connection>> { <This as treewarden_cluster::transport::Transport>::dial(_0, _1) }
fn f1140<'this, This: treewarden_cluster::transport::Transport>(_0: &'this This) -> treewarden_cluster::transport::Boxed<'this, std::io::Result<std::boxed::Box<(dyn treewarden_cluster::transport::Arriving)>>> { <This as treewarden_cluster::transport::Transport>::accept(_0) }
fn f1141<'this, This: treewarden_cluster::transport::Transport>(_0: &'this This) -> std::io::Result<std::net::SocketAddr> { <This as treewarden_cluster::transport::Transport>::local_addr(_0) }
use treewarden_cluster::transport::Writer as _;
