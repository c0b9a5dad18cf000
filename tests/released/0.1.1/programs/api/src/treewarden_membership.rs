//! What `treewarden_membership` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_membership::Agent as _;
fn f1() -> treewarden_membership::Agent { treewarden_membership::Agent }
async fn f2(_0: treewarden_membership::AgentConfig) -> std::result::Result<treewarden_membership::AgentHandle, treewarden_cluster::agent::AgentError> { <treewarden_membership::Agent>::start(_0).await }
fn f3<T: treewarden_cluster::agent::DatagramTransport>(_0: T, _1: treewarden_membership::AgentConfig) -> std::result::Result<treewarden_membership::AgentHandle, treewarden_cluster::agent::AgentError> { <treewarden_membership::Agent>::start_on::<T>(_0, _1) }
fn f4<T: treewarden_cluster::agent::DatagramTransport>(_0: T, _1: tokio::net::TcpListener, _2: treewarden_membership::AgentConfig) -> std::result::Result<treewarden_membership::AgentHandle, treewarden_cluster::agent::AgentError> { <treewarden_membership::Agent>::start_on_both::<T>(_0, _1, _2) }
fn f5(_0: treewarden_membership::AgentConfig, _1: std::net::SocketAddr) -> std::result::Result<(), treewarden_cluster::agent::AgentError> { <treewarden_membership::Agent>::check(_0, _1) }
fn f6(it: treewarden_membership::Agent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_membership::AgentConfig as _;
fn f7(_cluster: std::string::String, _node: std::string::String, _bind: std::net::SocketAddr, _advertise: std::option::Option<std::net::SocketAddr>, _seeds: std::vec::Vec<treewarden_cluster::agent::Seed>, _resolve_interval: std::time::Duration, _resolver: std::sync::Arc<(dyn treewarden_cluster::agent::Resolver)>, _security: treewarden_cluster::agent::Security, _membership: treewarden_cluster::membership::Config, _policy: std::boxed::Box<(dyn treewarden_cluster::partition::PartitionPolicy)>, _lease: std::option::Option<std::sync::Arc<(dyn treewarden_cluster::partition::Lease)>>, _lease_timeout: std::time::Duration, _metadata: treewarden_membership::Metadata, _rejoin: treewarden_cluster::agent::Rejoin, _events_waiting_max: usize) -> treewarden_membership::AgentConfig { treewarden_membership::AgentConfig { cluster: _cluster, node: _node, bind: _bind, advertise: _advertise, seeds: _seeds, resolve_interval: _resolve_interval, resolver: _resolver, security: _security, membership: _membership, policy: _policy, lease: _lease, lease_timeout: _lease_timeout, metadata: _metadata, rejoin: _rejoin, events_waiting_max: _events_waiting_max } }
fn f8(it: treewarden_membership::AgentConfig) -> std::string::String { it.cluster }
fn f9(it: treewarden_membership::AgentConfig) -> std::string::String { it.node }
fn f10(it: treewarden_membership::AgentConfig) -> std::net::SocketAddr { it.bind }
fn f11(it: treewarden_membership::AgentConfig) -> std::option::Option<std::net::SocketAddr> { it.advertise }
fn f12(it: treewarden_membership::AgentConfig) -> std::vec::Vec<treewarden_cluster::agent::Seed> { it.seeds }
fn f13(it: treewarden_membership::AgentConfig) -> std::time::Duration { it.resolve_interval }
fn f14(it: treewarden_membership::AgentConfig) -> std::sync::Arc<(dyn treewarden_cluster::agent::Resolver)> { it.resolver }
fn f15(it: treewarden_membership::AgentConfig) -> treewarden_cluster::agent::Security { it.security }
fn f16(it: treewarden_membership::AgentConfig) -> treewarden_cluster::membership::Config { it.membership }
fn f17(it: treewarden_membership::AgentConfig) -> std::boxed::Box<(dyn treewarden_cluster::partition::PartitionPolicy)> { it.policy }
fn f18(it: treewarden_membership::AgentConfig) -> std::option::Option<std::sync::Arc<(dyn treewarden_cluster::partition::Lease)>> { it.lease }
fn f19(it: treewarden_membership::AgentConfig) -> std::time::Duration { it.lease_timeout }
fn f20(it: treewarden_membership::AgentConfig) -> treewarden_membership::Metadata { it.metadata }
fn f21(it: treewarden_membership::AgentConfig) -> treewarden_cluster::agent::Rejoin { it.rejoin }
fn f22(it: treewarden_membership::AgentConfig) -> usize { it.events_waiting_max }
fn f23(_0: & str, _1: & str, _2: std::net::SocketAddr, _3: treewarden_cluster::datagram::Key, _4: treewarden_cluster::agent::Preset) -> treewarden_membership::AgentConfig { <treewarden_membership::AgentConfig>::new(_0, _1, _2, _3, _4) }
fn f24(it: treewarden_membership::AgentConfig) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_membership::AgentHandle as _;
fn f25<'this>(_0: &'this treewarden_membership::AgentHandle) -> treewarden_membership::NodeId { <treewarden_membership::AgentHandle>::id(_0) }
fn f26<'this>(_0: &'this treewarden_membership::AgentHandle) -> std::net::SocketAddr { <treewarden_membership::AgentHandle>::addr(_0) }
fn f27<'this>(_0: &'this treewarden_membership::AgentHandle) -> treewarden_cluster::membership::State { <treewarden_membership::AgentHandle>::state(_0) }
fn f28<'this>(_0: &'this treewarden_membership::AgentHandle) -> treewarden_membership::Metadata { <treewarden_membership::AgentHandle>::metadata(_0) }
fn f29<'this>(_0: &'this treewarden_membership::AgentHandle) -> std::vec::Vec<treewarden_membership::MemberInfo> { <treewarden_membership::AgentHandle>::members(_0) }
fn f30<'this>(_0: &'this treewarden_membership::AgentHandle, _1: & str) -> std::option::Option<treewarden_membership::MemberInfo> { <treewarden_membership::AgentHandle>::member(_0, _1) }
fn f31<'this>(_0: &'this treewarden_membership::AgentHandle) -> treewarden_cluster::agent::Events { <treewarden_membership::AgentHandle>::subscribe(_0) }
async fn f32<'this>(_0: &'this treewarden_membership::AgentHandle, _1: & str, _2: & [u8]) -> std::result::Result<u64, treewarden_cluster::agent::CallError> { <treewarden_membership::AgentHandle>::post(_0, _1, _2).await }
fn f33<'this>(_0: &'this treewarden_membership::AgentHandle) -> treewarden_cluster::agent::Notices { <treewarden_membership::AgentHandle>::notices(_0) }
async fn f34<'this>(_0: &'this treewarden_membership::AgentHandle, _1: treewarden_membership::Metadata) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_membership::AgentHandle>::set_metadata(_0, _1).await }
async fn f35<'this>(_0: &'this treewarden_membership::AgentHandle, _1: (impl std::ops::FnOnce(& mut treewarden_membership::Metadata))) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_membership::AgentHandle>::change_metadata(_0, _1).await }
async fn f36<'this>(_0: &'this treewarden_membership::AgentHandle, _1: & treewarden_membership::NodeName) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_membership::AgentHandle>::down(_0, _1).await }
async fn f37<'this>(_0: &'this treewarden_membership::AgentHandle) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_membership::AgentHandle>::leave(_0).await }
async fn f38<'this>(_0: &'this treewarden_membership::AgentHandle) { <treewarden_membership::AgentHandle>::shutdown(_0).await }
async fn f39<'this>(_0: &'this treewarden_membership::AgentHandle, _1: treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_membership::AgentHandle>::add_key(_0, _1).await }
async fn f40<'this>(_0: &'this treewarden_membership::AgentHandle, _1: treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_membership::AgentHandle>::use_key(_0, _1).await }
async fn f41<'this>(_0: &'this treewarden_membership::AgentHandle, _1: treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_membership::AgentHandle>::remove_key(_0, _1).await }
async fn f42<'this>(_0: &'this treewarden_membership::AgentHandle) -> std::result::Result<treewarden_cluster::agent::AgentStats, treewarden_cluster::agent::CallError> { <treewarden_membership::AgentHandle>::stats(_0).await }
fn f43(it: treewarden_membership::AgentHandle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_membership::Event as _;
fn f44(_0: treewarden_membership::MemberInfo) -> treewarden_membership::Event { treewarden_membership::Event::MemberJoined { 0: _0 } }
fn f45(_0: treewarden_membership::MemberInfo) -> treewarden_membership::Event { treewarden_membership::Event::MemberUpdated { 0: _0 } }
fn f46(_id: treewarden_membership::NodeId, _accuser: treewarden_membership::NodeName) -> treewarden_membership::Event { treewarden_membership::Event::MemberSuspected { id: _id, accuser: _accuser } }
fn f47(_id: treewarden_membership::NodeId) -> treewarden_membership::Event { treewarden_membership::Event::AnsweredByStreamAlone { id: _id } }
fn f48(_id: treewarden_membership::NodeId) -> treewarden_membership::Event { treewarden_membership::Event::SuspicionRefuted { id: _id } }
fn f49(_id: treewarden_membership::NodeId, _accuser: treewarden_membership::NodeName) -> treewarden_membership::Event { treewarden_membership::Event::MemberUnreachable { id: _id, accuser: _accuser } }
fn f50(_id: treewarden_membership::NodeId) -> treewarden_membership::Event { treewarden_membership::Event::MemberReachable { id: _id } }
fn f51(_id: treewarden_membership::NodeId, _reason: treewarden_cluster::membership::DownReason, _decider: treewarden_membership::NodeName) -> treewarden_membership::Event { treewarden_membership::Event::MemberDown { id: _id, reason: _reason, decider: _decider } }
fn f52(_id: treewarden_membership::NodeId) -> treewarden_membership::Event { treewarden_membership::Event::MemberForgotten { id: _id } }
fn f53(_via: treewarden_membership::NodeId) -> treewarden_membership::Event { treewarden_membership::Event::Joined { via: _via } }
fn f54(_incarnation: u64, _accuser: treewarden_membership::NodeName) -> treewarden_membership::Event { treewarden_membership::Event::Refuted { incarnation: _incarnation, accuser: _accuser } }
fn f55(_reason: treewarden_cluster::membership::DownReason, _decider: treewarden_membership::NodeName) -> treewarden_membership::Event { treewarden_membership::Event::SelfDown { reason: _reason, decider: _decider } }
fn f56(_reason: treewarden_cluster::partition::Undecided) -> treewarden_membership::Event { treewarden_membership::Event::PartitionUndecided { reason: _reason } }
fn f57(_number: u64, _owner: treewarden_membership::NodeId) -> treewarden_membership::Event { treewarden_membership::Event::LeaseWanted { number: _number, owner: _owner } }
fn f58() -> treewarden_membership::Event { treewarden_membership::Event::RejoinPossible {  } }
fn f59(_id: treewarden_membership::NodeId) -> treewarden_membership::Event { treewarden_membership::Event::PredecessorAhead { id: _id } }
fn f60(_id: treewarden_membership::NodeId) -> treewarden_membership::Event { treewarden_membership::Event::Rejoined { id: _id } }
fn f61() -> treewarden_membership::Event { treewarden_membership::Event::LeaveComplete {  } }
fn f62(_late: std::time::Duration) -> treewarden_membership::Event { treewarden_membership::Event::Paused { late: _late } }
fn f63(it: treewarden_membership::Event) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_membership::MemberInfo as _;
fn f64(_id: treewarden_membership::NodeId, _state: treewarden_cluster::membership::State, _incarnation: u64, _record: std::sync::Arc<treewarden_cluster::membership::Record>, _since: std::time::Duration) -> treewarden_membership::MemberInfo { treewarden_membership::MemberInfo { id: _id, state: _state, incarnation: _incarnation, record: _record, since: _since } }
fn f65(it: treewarden_membership::MemberInfo) -> treewarden_membership::NodeId { it.id }
fn f66(it: treewarden_membership::MemberInfo) -> treewarden_cluster::membership::State { it.state }
fn f67(it: treewarden_membership::MemberInfo) -> u64 { it.incarnation }
fn f68(it: treewarden_membership::MemberInfo) -> std::sync::Arc<treewarden_cluster::membership::Record> { it.record }
fn f69(it: treewarden_membership::MemberInfo) -> std::time::Duration { it.since }
fn f70(it: treewarden_membership::MemberInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_membership::Metadata as _;
fn f71(_stream_addr: std::option::Option<std::net::SocketAddr>, _health_percent: u8, _zone: std::string::String, _roles: std::vec::Vec<std::string::String>, _values: std::collections::btree_map::BTreeMap<std::string::String, std::string::String>) -> treewarden_membership::Metadata { treewarden_membership::Metadata { stream_addr: _stream_addr, health_percent: _health_percent, zone: _zone, roles: _roles, values: _values } }
fn f72(it: treewarden_membership::Metadata) -> std::option::Option<std::net::SocketAddr> { it.stream_addr }
fn f73(it: treewarden_membership::Metadata) -> u8 { it.health_percent }
fn f74(it: treewarden_membership::Metadata) -> std::string::String { it.zone }
fn f75(it: treewarden_membership::Metadata) -> std::vec::Vec<std::string::String> { it.roles }
fn f76(it: treewarden_membership::Metadata) -> std::collections::btree_map::BTreeMap<std::string::String, std::string::String> { it.values }
fn f77<'this>(_0: &'this treewarden_membership::Metadata) -> bool { <treewarden_membership::Metadata>::is_draining(_0) }
fn f78<'this>(_0: &'this treewarden_membership::Metadata) -> bool { <treewarden_membership::Metadata>::is_cordoned(_0) }
fn f79(it: treewarden_membership::Metadata) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_membership::NodeId as _;
fn f80(_name: treewarden_membership::NodeName, _boot: treewarden_cluster::membership::BootUid) -> treewarden_membership::NodeId { treewarden_membership::NodeId { name: _name, boot: _boot } }
fn f81(it: treewarden_membership::NodeId) -> treewarden_membership::NodeName { it.name }
fn f82(it: treewarden_membership::NodeId) -> treewarden_cluster::membership::BootUid { it.boot }
fn f83(it: treewarden_membership::NodeId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::fmt::Display { it }
fn f84<'de>(it: treewarden_membership::NodeId) -> impl serde::de::Deserialize<'de> { it }
use treewarden_membership::NodeName as _;
fn f85(_0: & str) -> std::result::Result<treewarden_membership::NodeName, treewarden_cluster::membership::NameError> { <treewarden_membership::NodeName>::new(_0) }
fn f86<'this>(_0: &'this treewarden_membership::NodeName) -> &'this str { <treewarden_membership::NodeName>::as_str(_0) }
fn f87(it: treewarden_membership::NodeName) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::convert::TryFrom<std::string::String, Error = treewarden_cluster::membership::NameError> + std::borrow::Borrow<str> + std::fmt::Display + std::fmt::Debug { it }
fn f88<'de>(it: treewarden_membership::NodeName) -> impl serde::de::Deserialize<'de> { it }
fn f89(it: std::string::String) -> impl std::convert::From<treewarden_membership::NodeName> { it }
use treewarden_membership::agent as _;
use treewarden_membership::agent::Agent as _;
use treewarden_membership::agent::AgentConfig as _;
use treewarden_membership::agent::AgentError as _;
use treewarden_membership::agent::AgentHandle as _;
use treewarden_membership::agent::AgentStats as _;
use treewarden_membership::agent::CallError as _;
use treewarden_membership::agent::DatagramTransport as _;
use treewarden_membership::agent::Direction as _;
use treewarden_membership::agent::Events as _;
use treewarden_membership::agent::Gate as _;
use treewarden_membership::agent::Impairment as _;
use treewarden_membership::agent::Notices as _;
use treewarden_membership::agent::Preset as _;
use treewarden_membership::agent::Rejoin as _;
use treewarden_membership::agent::ResolveFuture as _;
use treewarden_membership::agent::Resolver as _;
use treewarden_membership::agent::Security as _;
use treewarden_membership::agent::Seed as _;
use treewarden_membership::agent::SeedError as _;
use treewarden_membership::agent::SystemResolver as _;
use treewarden_membership::agent::seeds_from_env as _;
use treewarden_membership::datagram as _;
use treewarden_membership::datagram::Courier as _;
use treewarden_membership::datagram::Entropy as _;
use treewarden_membership::datagram::GREETING as _;
use treewarden_membership::datagram::Key as _;
use treewarden_membership::datagram::KeyError as _;
use treewarden_membership::datagram::KeyFileError as _;
use treewarden_membership::datagram::Keyring as _;
use treewarden_membership::datagram::Line as _;
use treewarden_membership::datagram::NONCE_BYTES as _;
use treewarden_membership::datagram::OPENING_BYTES as _;
use treewarden_membership::datagram::OVERHEAD_BYTES_MAX as _;
use treewarden_membership::datagram::Opened as _;
use treewarden_membership::datagram::Refusal as _;
use treewarden_membership::datagram::Refusals as _;
use treewarden_membership::datagram::SEAL_BYTES as _;
use treewarden_membership::datagram::SecureSessions as _;
use treewarden_membership::datagram::SecureStream as _;
use treewarden_membership::datagram::opening as _;
use treewarden_membership::datagram::read_opening as _;
use treewarden_membership::partition as _;
use treewarden_membership::partition::DownAfter as _;
use treewarden_membership::partition::DownAll as _;
use treewarden_membership::partition::KeepMajority as _;
use treewarden_membership::partition::KeepOldest as _;
use treewarden_membership::partition::Lease as _;
use treewarden_membership::partition::LeaseAnswer as _;
use treewarden_membership::partition::LeaseFuture as _;
use treewarden_membership::partition::LeaseMajority as _;
use treewarden_membership::partition::OfTwo as _;
use treewarden_membership::partition::OnFlapping as _;
use treewarden_membership::partition::PartitionPolicy as _;
use treewarden_membership::partition::Patience as _;
use treewarden_membership::partition::Peer as _;
use treewarden_membership::partition::SideLease as _;
use treewarden_membership::partition::StaticQuorum as _;
use treewarden_membership::partition::Undecided as _;
use treewarden_membership::partition::Unreachable as _;
use treewarden_membership::partition::Verdict as _;
use treewarden_membership::partition::View as _;
use treewarden_membership::swim as _;
use treewarden_membership::swim::BootUid as _;
use treewarden_membership::swim::CORDON as _;
use treewarden_membership::swim::Claim as _;
use treewarden_membership::swim::CommandError as _;
use treewarden_membership::swim::Config as _;
use treewarden_membership::swim::ConfigError as _;
use treewarden_membership::swim::DownReason as _;
use treewarden_membership::swim::Event as _;
use treewarden_membership::swim::INCARNATION_MAX as _;
use treewarden_membership::swim::Identity as _;
use treewarden_membership::swim::Lifeguard as _;
use treewarden_membership::swim::Machine as _;
use treewarden_membership::swim::MemberInfo as _;
use treewarden_membership::swim::Metadata as _;
use treewarden_membership::swim::MetadataError as _;
use treewarden_membership::swim::NAME_BYTES_MAX as _;
use treewarden_membership::swim::NOTICES_OF_ONES_OWN_MAX as _;
use treewarden_membership::swim::NOTICE_BYTES_MAX as _;
use treewarden_membership::swim::NOTICE_NAME_BYTES_MAX as _;
use treewarden_membership::swim::NameError as _;
use treewarden_membership::swim::NodeId as _;
use treewarden_membership::swim::NodeName as _;
use treewarden_membership::swim::Notice as _;
use treewarden_membership::swim::NoticeError as _;
use treewarden_membership::swim::PACKET_BYTES_MIN as _;
use treewarden_membership::swim::RECORD_BYTES_MAX as _;
use treewarden_membership::swim::Record as _;
use treewarden_membership::swim::State as _;
use treewarden_membership::swim::Stats as _;
use treewarden_membership::swim::StreamCall as _;
use treewarden_membership::swim::Transmit as _;
use treewarden_membership::swim::Update as _;
