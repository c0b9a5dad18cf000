//! What `treewarden_cluster` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_cluster::Node as _;
async fn f1<'this>(_0: &'this treewarden_cluster::Node, _1: & str) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::Node>::cordon(_0, _1).await }
async fn f2<'this>(_0: &'this treewarden_cluster::Node) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::Node>::uncordon(_0).await }
fn f3<'this>(_0: &'this treewarden_cluster::Node) -> bool { <treewarden_cluster::Node>::is_cordoned(_0) }
async fn f4<'this>(_0: &'this treewarden_cluster::Node, _1: std::time::Duration) -> treewarden_cluster::node::Drained { <treewarden_cluster::Node>::retire(_0, _1).await }
async fn f5<'this>(_0: &'this treewarden_cluster::Node, _1: std::time::Duration) -> treewarden_cluster::node::Drained { <treewarden_cluster::Node>::drain(_0, _1).await }
async fn f6(_0: & treewarden_runtime::System, _1: treewarden_cluster::NodeConfig) -> std::result::Result<treewarden_cluster::Node, treewarden_cluster::NodeError> { <treewarden_cluster::Node>::start(_0, _1).await }
fn f7<'this>(_0: &'this treewarden_cluster::Node) -> treewarden_membership::NodeId { <treewarden_cluster::Node>::id(_0) }
fn f8<'this>(_0: &'this treewarden_cluster::Node) -> std::net::SocketAddr { <treewarden_cluster::Node>::local_addr(_0) }
fn f9<'this>(_0: &'this treewarden_cluster::Node) -> &'this treewarden_runtime::System { <treewarden_cluster::Node>::system(_0) }
fn f10<'this>(_0: &'this treewarden_cluster::Node) -> std::vec::Vec<treewarden_membership::MemberInfo> { <treewarden_cluster::Node>::members(_0) }
fn f11<'this>(_0: &'this treewarden_cluster::Node, _1: & str) -> std::option::Option<treewarden_membership::MemberInfo> { <treewarden_cluster::Node>::member(_0, _1) }
fn f12<'this>(_0: &'this treewarden_cluster::Node) -> treewarden_cluster::agent::Events { <treewarden_cluster::Node>::events(_0) }
fn f13<'this>(_0: &'this treewarden_cluster::Node) -> &'this treewarden_membership::AgentHandle { <treewarden_cluster::Node>::agent(_0) }
fn f14<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::Node, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_remote::ExposeError> { <treewarden_cluster::Node>::expose::<M>(_0, _1, _2) }
fn f15<'this, W: treewarden_remote::RemoteMessage, M: std::convert::From<W> + std::marker::Send + 'static>(_0: &'this treewarden_cluster::Node, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_remote::ExposeError> { <treewarden_cluster::Node>::expose_also::<W, M>(_0, _1, _2) }
fn f16<'this>(_0: &'this treewarden_cluster::Node, _1: & str) -> bool { <treewarden_cluster::Node>::withdraw(_0, _1) }
fn f17<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::Node, _1: & treewarden_membership::NodeId, _2: & str) -> treewarden_remote::RemoteRef<M> { <treewarden_cluster::Node>::remote::<M>(_0, _1, _2) }
fn f18<'this>(_0: &'this treewarden_cluster::Node) -> &'this treewarden_remote::LinkCounters { <treewarden_cluster::Node>::counters(_0) }
fn f19<'this>(_0: &'this treewarden_cluster::Node) -> treewarden_cluster::groups::ClusterGroups { <treewarden_cluster::Node>::groups(_0) }
fn f20<'this>(_0: &'this treewarden_cluster::Node, _1: & str, _2: (impl std::convert::Into<treewarden_cluster::singleton::SingletonOptions>)) -> treewarden_cluster::singleton::SingletonElection { <treewarden_cluster::Node>::singleton(_0, _1, _2) }
fn f21<'this>(_0: &'this treewarden_cluster::Node) -> std::option::Option<&'this treewarden_cluster::node::ConsensusSettings> { <treewarden_cluster::Node>::consensus_settings(_0) }
async fn f22<'this>(_0: &'this treewarden_cluster::Node) -> std::result::Result<(), treewarden_cluster::agent::CallError> { <treewarden_cluster::Node>::leave(_0).await }
async fn f23<'this>(_0: &'this treewarden_cluster::Node) { <treewarden_cluster::Node>::shutdown(_0).await }
fn f24(it: treewarden_cluster::Node) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::NodeConfig as _;
fn f25(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::new(_0, _1) }
fn f26(_0: treewarden_cluster::NodeConfig, _1: std::net::SocketAddr) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::listen(_0, _1) }
fn f27(_0: treewarden_cluster::NodeConfig, _1: std::net::SocketAddr) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::advertise(_0, _1) }
fn f28(_0: treewarden_cluster::NodeConfig, _1: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<treewarden_cluster::agent::Seed>)>)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::seeds(_0, _1) }
fn f29(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::datagram::Key) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::key(_0, _1) }
fn f30(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::datagram::Keyring) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::keyring(_0, _1) }
fn f31(_0: treewarden_cluster::NodeConfig, _1: (impl std::convert::AsRef<std::path::Path>)) -> std::result::Result<treewarden_cluster::NodeConfig, treewarden_cluster::datagram::KeyFileError> { <treewarden_cluster::NodeConfig>::key_file(_0, _1) }
fn f32(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::agent::Preset) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::preset(_0, _1) }
fn f33(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::membership::Config) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::membership(_0, _1) }
fn f34(_0: treewarden_cluster::NodeConfig, _1: (impl treewarden_cluster::partition::PartitionPolicy + 'static)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::policy(_0, _1) }
fn f35(_0: treewarden_cluster::NodeConfig, _1: std::sync::Arc<(dyn treewarden::lease::Lease)>) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::partition_by_lease(_0, _1) }
fn f36(_0: treewarden_cluster::NodeConfig, _1: (impl treewarden_cluster::partition::Lease + 'static)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::lease(_0, _1) }
fn f37(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::agent::Rejoin) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::rejoin(_0, _1) }
fn f38(_0: treewarden_cluster::NodeConfig, _1: treewarden_membership::Metadata) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::metadata(_0, _1) }
fn f39(_0: treewarden_cluster::NodeConfig) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::secondary(_0) }
fn f40(_0: treewarden_cluster::NodeConfig, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::value(_0, _1, _2) }
fn f41(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::transport::Credentials) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::credentials(_0, _1) }
fn f42(_0: treewarden_cluster::NodeConfig) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::plaintext_links_on_loopback(_0) }
fn f43(_0: treewarden_cluster::NodeConfig, _1: treewarden_remote::LinkConfig) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::links(_0, _1) }
fn f44(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::agent::Gate) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::gate(_0, _1) }
fn f45(_0: treewarden_cluster::NodeConfig, _1: treewarden_cluster::node::ConsensusSettings) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::consensus(_0, _1) }
fn f46<'this>(_0: &'this treewarden_cluster::NodeConfig) -> &'this str { <treewarden_cluster::NodeConfig>::name(_0) }
fn f47<'this>(_0: &'this treewarden_cluster::NodeConfig) -> std::option::Option<&'this treewarden_cluster::node::ConsensusSettings> { <treewarden_cluster::NodeConfig>::consensus_settings(_0) }
fn f48(_0: treewarden_cluster::NodeConfig) -> std::result::Result<(), treewarden_cluster::NodeError> { <treewarden_cluster::NodeConfig>::check(_0) }
fn f49(_0: treewarden_cluster::NodeConfig) -> std::result::Result<treewarden_membership::AgentConfig, treewarden_cluster::NodeError> { <treewarden_cluster::NodeConfig>::into_membership_alone(_0) }
fn f50(_0: (impl std::convert::AsRef<std::path::Path>)) -> std::result::Result<treewarden_cluster::NodeConfig, treewarden_cluster::node::NodeFileError> { <treewarden_cluster::NodeConfig>::from_file(_0) }
fn f51(_0: & str) -> std::result::Result<treewarden_cluster::NodeConfig, treewarden_cluster::node::NodeFileError> { <treewarden_cluster::NodeConfig>::from_toml(_0) }
fn f52(it: treewarden_cluster::NodeConfig) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::NodeError as _;
fn f53(_addr: std::net::SocketAddr, _protocol: treewarden_cluster::node::Protocol) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::AddressInUse { addr: _addr, protocol: _protocol } }
fn f54(_addr: std::net::SocketAddr, _protocol: treewarden_cluster::node::Protocol, _source: std::io::Error) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::Bind { addr: _addr, protocol: _protocol, source: _source } }
fn f55() -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::KeyNeeded {  } }
fn f56() -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::LinkSecurityNeeded {  } }
fn f57(_addr: std::net::SocketAddr) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::PlaintextBeyondLoopback { addr: _addr } }
fn f58(_found: treewarden_cluster::transport::Identity, _wanted: std::string::String) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::WrongCredentials { found: _found, wanted: _wanted } }
fn f59(_0: treewarden_remote::LinkConfigError) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::Links { 0: _0 } }
fn f60(_0: treewarden_cluster::agent::AgentError) -> treewarden_cluster::NodeError { treewarden_cluster::NodeError::Agent { 0: _0 } }
fn f61(it: treewarden_cluster::NodeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::agent as _;
use treewarden_cluster::agent::Agent as _;
use treewarden_cluster::agent::AgentConfig as _;
use treewarden_cluster::agent::AgentError as _;
fn f62(_0: treewarden_cluster::membership::NameError) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::Name { 0: _0 } }
fn f63(_0: treewarden_cluster::membership::CommandError) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::Settings { 0: _0 } }
fn f64(_addr: std::net::SocketAddr) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::AddressInUse { addr: _addr } }
fn f65(_addr: std::net::SocketAddr, _source: std::io::Error) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::Bind { addr: _addr, source: _source } }
fn f66(_bind: std::net::SocketAddr) -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::AdvertiseNeeded { bind: _bind } }
fn f67() -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::LeaseNeeded {  } }
fn f68() -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::Randomness {  } }
fn f69() -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::NoTimers {  } }
fn f70() -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::NoIo {  } }
fn f71(it: treewarden_cluster::agent::AgentError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::agent::AgentHandle as _;
use treewarden_cluster::agent::AgentStats as _;
fn f72(_membership: treewarden_cluster::membership::Stats, _refusals: treewarden_cluster::datagram::Refusals, _send_errors: u64, _receive_errors: u64, _streams_refused: u64, _seeds_failed: u64) -> treewarden_cluster::agent::AgentStats { treewarden_cluster::agent::AgentStats { membership: _membership, refusals: _refusals, send_errors: _send_errors, receive_errors: _receive_errors, streams_refused: _streams_refused, seeds_failed: _seeds_failed } }
fn f73(it: treewarden_cluster::agent::AgentStats) -> treewarden_cluster::membership::Stats { it.membership }
fn f74(it: treewarden_cluster::agent::AgentStats) -> treewarden_cluster::datagram::Refusals { it.refusals }
fn f75(it: treewarden_cluster::agent::AgentStats) -> u64 { it.send_errors }
fn f76(it: treewarden_cluster::agent::AgentStats) -> u64 { it.receive_errors }
fn f77(it: treewarden_cluster::agent::AgentStats) -> u64 { it.streams_refused }
fn f78(it: treewarden_cluster::agent::AgentStats) -> u64 { it.seeds_failed }
fn f79(it: treewarden_cluster::agent::AgentStats) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::agent::CallError as _;
fn f80(_0: treewarden_cluster::membership::CommandError) -> treewarden_cluster::agent::CallError { treewarden_cluster::agent::CallError::Refused { 0: _0 } }
fn f81(_0: treewarden_cluster::datagram::KeyError) -> treewarden_cluster::agent::CallError { treewarden_cluster::agent::CallError::Key { 0: _0 } }
fn f82() -> treewarden_cluster::agent::CallError { treewarden_cluster::agent::CallError::NoKeyring {  } }
fn f83() -> treewarden_cluster::agent::CallError { treewarden_cluster::agent::CallError::Stopped {  } }
fn f84(it: treewarden_cluster::agent::CallError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::agent::DatagramTransport as _;
fn f85<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This) -> (impl std::future::Future<Output = std::io::Result<()>> + std::marker::Send) { <This as treewarden_cluster::agent::DatagramTransport>::readable(_0) }
fn f86<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This, _1: & mut [u8]) -> std::io::Result<(usize,std::net::SocketAddr,)> { <This as treewarden_cluster::agent::DatagramTransport>::try_recv_from(_0, _1) }
fn f87<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This, _1: & [u8], _2: std::net::SocketAddr) -> std::io::Result<usize> { <This as treewarden_cluster::agent::DatagramTransport>::try_send_to(_0, _1, _2) }
fn f88<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This, _1: std::net::SocketAddr) -> bool { <This as treewarden_cluster::agent::DatagramTransport>::is_open(_0, _1) }
fn f89<'this, This: treewarden_cluster::agent::DatagramTransport>(_0: &'this This) -> std::io::Result<std::net::SocketAddr> { <This as treewarden_cluster::agent::DatagramTransport>::local_addr(_0) }
use treewarden_cluster::agent::Direction as _;
fn f90() -> treewarden_cluster::agent::Direction { treewarden_cluster::agent::Direction::In {  } }
fn f91() -> treewarden_cluster::agent::Direction { treewarden_cluster::agent::Direction::Out {  } }
fn f92(it: treewarden_cluster::agent::Direction) { match it { treewarden_cluster::agent::Direction::In { .. } => {}, treewarden_cluster::agent::Direction::Out { .. } => {} } }
fn f93(it: treewarden_cluster::agent::Direction) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord { it }
use treewarden_cluster::agent::Events as _;
async fn f94<'this>(_0: &'this mut treewarden_cluster::agent::Events) -> std::option::Option<treewarden_membership::Event> { <treewarden_cluster::agent::Events>::next(_0).await }
fn f95<'this>(_0: &'this treewarden_cluster::agent::Events) -> u64 { <treewarden_cluster::agent::Events>::missed(_0) }
fn f96(it: treewarden_cluster::agent::Events) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::agent::Gate as _;
fn f97() -> treewarden_cluster::agent::Gate { <treewarden_cluster::agent::Gate>::new() }
fn f98<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr) { <treewarden_cluster::agent::Gate>::cut(_0, _1) }
fn f99<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr) { <treewarden_cluster::agent::Gate>::heal(_0, _1) }
fn f100<'this>(_0: &'this treewarden_cluster::agent::Gate) { <treewarden_cluster::agent::Gate>::heal_all(_0) }
fn f101<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr) -> bool { <treewarden_cluster::agent::Gate>::is_cut(_0, _1) }
fn f102<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr, _2: treewarden_cluster::agent::Direction, _3: treewarden_cluster::agent::Impairment) { <treewarden_cluster::agent::Gate>::impair(_0, _1, _2, _3) }
fn f103<'this>(_0: &'this treewarden_cluster::agent::Gate, _1: std::net::SocketAddr, _2: treewarden_cluster::agent::Direction) -> treewarden_cluster::agent::Impairment { <treewarden_cluster::agent::Gate>::impairment(_0, _1, _2) }
fn f104(it: treewarden_cluster::agent::Gate) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_cluster::agent::Impairment as _;
fn f105(_is_cut: bool, _delay: std::time::Duration, _bytes_per_second: std::option::Option<u64>) -> treewarden_cluster::agent::Impairment { treewarden_cluster::agent::Impairment { is_cut: _is_cut, delay: _delay, bytes_per_second: _bytes_per_second } }
fn f106(it: treewarden_cluster::agent::Impairment) -> bool { it.is_cut }
fn f107(it: treewarden_cluster::agent::Impairment) -> std::time::Duration { it.delay }
fn f108(it: treewarden_cluster::agent::Impairment) -> std::option::Option<u64> { it.bytes_per_second }
fn f109(it: treewarden_cluster::agent::Impairment) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::agent::Notices as _;
async fn f110<'this>(_0: &'this mut treewarden_cluster::agent::Notices) -> std::option::Option<treewarden_cluster::membership::Notice> { <treewarden_cluster::agent::Notices>::next(_0).await }
fn f111<'this>(_0: &'this treewarden_cluster::agent::Notices) -> u64 { <treewarden_cluster::agent::Notices>::missed(_0) }
fn f112(it: treewarden_cluster::agent::Notices) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::agent::Preset as _;
fn f113() -> treewarden_cluster::agent::Preset { treewarden_cluster::agent::Preset::Local {  } }
fn f114() -> treewarden_cluster::agent::Preset { treewarden_cluster::agent::Preset::Lan {  } }
fn f115() -> treewarden_cluster::agent::Preset { treewarden_cluster::agent::Preset::Wan {  } }
fn f116(it: treewarden_cluster::agent::Preset) { match it { treewarden_cluster::agent::Preset::Local { .. } => {}, treewarden_cluster::agent::Preset::Lan { .. } => {}, treewarden_cluster::agent::Preset::Wan { .. } => {} } }
fn f117(_0: treewarden_cluster::agent::Preset) -> treewarden_cluster::membership::Config { <treewarden_cluster::agent::Preset>::membership(_0) }
fn f118(_0: treewarden_cluster::agent::Preset) -> std::time::Duration { <treewarden_cluster::agent::Preset>::stable_after(_0) }
fn f119(it: treewarden_cluster::agent::Preset) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::agent::Rejoin as _;
fn f120() -> treewarden_cluster::agent::Rejoin { treewarden_cluster::agent::Rejoin::Automatically {  } }
fn f121() -> treewarden_cluster::agent::Rejoin { treewarden_cluster::agent::Rejoin::Never {  } }
fn f122(it: treewarden_cluster::agent::Rejoin) { match it { treewarden_cluster::agent::Rejoin::Automatically { .. } => {}, treewarden_cluster::agent::Rejoin::Never { .. } => {} } }
fn f123(it: treewarden_cluster::agent::Rejoin) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::agent::ResolveFuture as _;
use treewarden_cluster::agent::Resolver as _;
fn f124<'r, This: treewarden_cluster::agent::Resolver>(_0: &'r This, _1: &'r str) -> treewarden_cluster::agent::ResolveFuture<'r> { <This as treewarden_cluster::agent::Resolver>::resolve(_0, _1) }
use treewarden_cluster::agent::Security as _;
fn f125(_0: treewarden_cluster::datagram::Keyring) -> treewarden_cluster::agent::Security { treewarden_cluster::agent::Security::Keyring { 0: _0 } }
fn f126() -> treewarden_cluster::agent::Security { treewarden_cluster::agent::Security::PlaintextForLoopback {  } }
fn f127(it: treewarden_cluster::agent::Security) { match it { treewarden_cluster::agent::Security::Keyring { .. } => {}, treewarden_cluster::agent::Security::PlaintextForLoopback { .. } => {} } }
fn f128(it: treewarden_cluster::agent::Security) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::agent::Seed as _;
fn f129(_0: std::net::SocketAddr) -> treewarden_cluster::agent::Seed { treewarden_cluster::agent::Seed::Addr { 0: _0 } }
fn f130(_0: std::string::String) -> treewarden_cluster::agent::Seed { treewarden_cluster::agent::Seed::Host { 0: _0 } }
fn f131(_0: std::path::PathBuf) -> treewarden_cluster::agent::Seed { treewarden_cluster::agent::Seed::File { 0: _0 } }
fn f132(it: treewarden_cluster::agent::Seed) { match it { treewarden_cluster::agent::Seed::Addr { .. } => {}, treewarden_cluster::agent::Seed::Host { .. } => {}, treewarden_cluster::agent::Seed::File { .. } => {} } }
fn f133(it: treewarden_cluster::agent::Seed) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<std::net::SocketAddr> + std::str::FromStr<Err = treewarden_cluster::agent::SeedError> { it }
use treewarden_cluster::agent::SeedError as _;
fn f134(_text: std::string::String) -> treewarden_cluster::agent::SeedError { treewarden_cluster::agent::SeedError { text: _text } }
fn f135(it: treewarden_cluster::agent::SeedError) -> std::string::String { it.text }
fn f136(it: treewarden_cluster::agent::SeedError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::agent::SystemResolver as _;
fn f137() -> treewarden_cluster::agent::SystemResolver { treewarden_cluster::agent::SystemResolver }
fn f138(it: treewarden_cluster::agent::SystemResolver) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + treewarden_cluster::agent::Resolver { it }
use treewarden_cluster::agent::seeds_from_env as _;
fn f139(_0: & str) -> std::result::Result<std::vec::Vec<treewarden_cluster::agent::Seed>, treewarden_cluster::agent::SeedError> { treewarden_cluster::agent::seeds_from_env(_0) }
use treewarden_cluster::datagram as _;
use treewarden_cluster::datagram::Courier as _;
use treewarden_cluster::datagram::Entropy as _;
use treewarden_cluster::datagram::GREETING as _;
fn f140() -> [u8; 4] { treewarden_cluster::datagram::GREETING }
use treewarden_cluster::datagram::Key as _;
fn f141(_0: (impl std::convert::AsRef<std::path::Path>)) -> std::result::Result<treewarden_cluster::datagram::Key, treewarden_cluster::datagram::KeyFileError> { <treewarden_cluster::datagram::Key>::from_file(_0) }
fn f142(_0: [u8; 32]) -> treewarden_cluster::datagram::Key { <treewarden_cluster::datagram::Key>::from_bytes(_0) }
fn f143(_0: & str) -> std::result::Result<treewarden_cluster::datagram::Key, treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Key>::from_hex(_0) }
fn f144() -> std::result::Result<treewarden_cluster::datagram::Key, treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Key>::generate() }
fn f145<'this>(_0: &'this treewarden_cluster::datagram::Key) -> std::string::String { <treewarden_cluster::datagram::Key>::to_hex(_0) }
fn f146(it: treewarden_cluster::datagram::Key) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Debug { it }
use treewarden_cluster::datagram::KeyError as _;
fn f147(_digits: usize) -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::Length { digits: _digits } }
fn f148() -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::Digit {  } }
fn f149() -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::Randomness {  } }
fn f150() -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::Unknown {  } }
fn f151() -> treewarden_cluster::datagram::KeyError { treewarden_cluster::datagram::KeyError::InUse {  } }
fn f152(it: treewarden_cluster::datagram::KeyError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::datagram::KeyFileError as _;
fn f153(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cluster::datagram::KeyFileError { treewarden_cluster::datagram::KeyFileError::Read { path: _path, source: _source } }
fn f154(_path: std::path::PathBuf, _source: treewarden_cluster::datagram::KeyError) -> treewarden_cluster::datagram::KeyFileError { treewarden_cluster::datagram::KeyFileError::Key { path: _path, source: _source } }
fn f155(it: treewarden_cluster::datagram::KeyFileError) { match it { treewarden_cluster::datagram::KeyFileError::Read { .. } => {}, treewarden_cluster::datagram::KeyFileError::Key { .. } => {} } }
fn f156(it: treewarden_cluster::datagram::KeyFileError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::datagram::Keyring as _;
fn f157(_0: (impl std::convert::AsRef<std::path::Path>)) -> std::result::Result<treewarden_cluster::datagram::Keyring, treewarden_cluster::datagram::KeyFileError> { <treewarden_cluster::datagram::Keyring>::from_file(_0) }
fn f158(_0: & str) -> std::result::Result<treewarden_cluster::datagram::Keyring, treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Keyring>::from_lines(_0) }
fn f159(_0: treewarden_cluster::datagram::Key) -> treewarden_cluster::datagram::Keyring { <treewarden_cluster::datagram::Keyring>::new(_0) }
fn f160<'this>(_0: &'this mut treewarden_cluster::datagram::Keyring, _1: treewarden_cluster::datagram::Key) { <treewarden_cluster::datagram::Keyring>::add(_0, _1) }
fn f161<'this>(_0: &'this mut treewarden_cluster::datagram::Keyring, _1: & treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Keyring>::use_key(_0, _1) }
fn f162<'this>(_0: &'this mut treewarden_cluster::datagram::Keyring, _1: & treewarden_cluster::datagram::Key) -> std::result::Result<(), treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Keyring>::remove(_0, _1) }
fn f163(it: treewarden_cluster::datagram::Keyring) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::datagram::Line as _;
use treewarden_cluster::datagram::NONCE_BYTES as _;
fn f164() -> usize { treewarden_cluster::datagram::NONCE_BYTES }
use treewarden_cluster::datagram::OPENING_BYTES as _;
fn f165() -> usize { treewarden_cluster::datagram::OPENING_BYTES }
use treewarden_cluster::datagram::OVERHEAD_BYTES_MAX as _;
fn f166() -> usize { treewarden_cluster::datagram::OVERHEAD_BYTES_MAX }
use treewarden_cluster::datagram::Opened as _;
fn f167(_0: std::vec::Vec<u8>) -> treewarden_cluster::datagram::Opened { treewarden_cluster::datagram::Opened::Payload { 0: _0 } }
fn f168(_0: std::vec::Vec<std::vec::Vec<u8>>) -> treewarden_cluster::datagram::Opened { treewarden_cluster::datagram::Opened::Answer { 0: _0 } }
fn f169(it: treewarden_cluster::datagram::Opened) { match it { treewarden_cluster::datagram::Opened::Payload { .. } => {}, treewarden_cluster::datagram::Opened::Answer { .. } => {} } }
fn f170(it: treewarden_cluster::datagram::Opened) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::datagram::Refusal as _;
fn f171() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Malformed {  } }
fn f172() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Version {  } }
fn f173() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Unauthentic {  } }
fn f174() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Replayed {  } }
fn f175() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Unproven {  } }
fn f176() -> treewarden_cluster::datagram::Refusal { treewarden_cluster::datagram::Refusal::Unasked {  } }
fn f177(it: treewarden_cluster::datagram::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::datagram::Refusals as _;
fn f178(_malformed: u64, _unauthentic: u64, _replayed: u64, _unproven: u64) -> treewarden_cluster::datagram::Refusals { treewarden_cluster::datagram::Refusals { malformed: _malformed, unauthentic: _unauthentic, replayed: _replayed, unproven: _unproven } }
fn f179(it: treewarden_cluster::datagram::Refusals) -> u64 { it.malformed }
fn f180(it: treewarden_cluster::datagram::Refusals) -> u64 { it.unauthentic }
fn f181(it: treewarden_cluster::datagram::Refusals) -> u64 { it.replayed }
fn f182(it: treewarden_cluster::datagram::Refusals) -> u64 { it.unproven }
fn f183(it: treewarden_cluster::datagram::Refusals) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::datagram::SEAL_BYTES as _;
fn f184() -> usize { treewarden_cluster::datagram::SEAL_BYTES }
use treewarden_cluster::datagram::SecureSessions as _;
fn f185(_0: & str, _1: treewarden_cluster::membership::BootUid, _2: treewarden_cluster::datagram::Keyring, _3: treewarden_cluster::datagram::Entropy, _4: usize) -> treewarden_cluster::datagram::SecureSessions { <treewarden_cluster::datagram::SecureSessions>::new(_0, _1, _2, _3, _4) }
fn f186<'this>(_0: &'this treewarden_cluster::datagram::SecureSessions) -> &'this treewarden_cluster::datagram::Keyring { <treewarden_cluster::datagram::SecureSessions>::keyring(_0) }
fn f187<'this>(_0: &'this mut treewarden_cluster::datagram::SecureSessions) -> &'this mut treewarden_cluster::datagram::Keyring { <treewarden_cluster::datagram::SecureSessions>::keyring_mut(_0) }
fn f188<'this>(_0: &'this treewarden_cluster::datagram::SecureSessions) -> treewarden_cluster::datagram::Refusals { <treewarden_cluster::datagram::SecureSessions>::refusals(_0) }
fn f189<'this>(_0: &'this treewarden_cluster::datagram::SecureSessions) -> treewarden_cluster::membership::BootUid { <treewarden_cluster::datagram::SecureSessions>::boot(_0) }
fn f190<'this>(_0: &'this mut treewarden_cluster::datagram::SecureSessions, _1: treewarden_cluster::membership::BootUid) { <treewarden_cluster::datagram::SecureSessions>::begin_boot(_0, _1) }
fn f191<'this>(_0: &'this mut treewarden_cluster::datagram::SecureSessions, _1: std::time::Duration, _2: std::net::SocketAddr, _3: std::vec::Vec<u8>) -> std::vec::Vec<u8> { <treewarden_cluster::datagram::SecureSessions>::seal(_0, _1, _2, _3) }
fn f192<'this>(_0: &'this mut treewarden_cluster::datagram::SecureSessions, _1: std::time::Duration, _2: std::net::SocketAddr, _3: & [u8]) -> std::result::Result<treewarden_cluster::datagram::Opened, (treewarden_cluster::datagram::Refusal,std::option::Option<std::vec::Vec<u8>>,)> { <treewarden_cluster::datagram::SecureSessions>::open(_0, _1, _2, _3) }
fn f193(it: treewarden_cluster::datagram::SecureSessions) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::datagram::SecureStream as _;
fn f194(_0: std::option::Option<treewarden_cluster::datagram::Keyring>, _1: & str, _2: & [u8; 16], _3: & [u8; 16], _4: bool) -> treewarden_cluster::datagram::SecureStream { <treewarden_cluster::datagram::SecureStream>::new(_0, _1, _2, _3, _4) }
fn f195<'this>(_0: &'this mut treewarden_cluster::datagram::SecureStream, _1: & [u8], _2: [u8; 24]) -> std::vec::Vec<u8> { <treewarden_cluster::datagram::SecureStream>::seal(_0, _1, _2) }
fn f196<'this>(_0: &'this mut treewarden_cluster::datagram::SecureStream, _1: & [u8]) -> std::result::Result<std::vec::Vec<u8>, treewarden_cluster::datagram::Refusal> { <treewarden_cluster::datagram::SecureStream>::open(_0, _1) }
fn f197(it: treewarden_cluster::datagram::SecureStream) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::datagram::opening as _;
fn f198(_0: bool, _1: & [u8; 16]) -> [u8; 22] { treewarden_cluster::datagram::opening(_0, _1) }
use treewarden_cluster::datagram::read_opening as _;
fn f199(_0: & [u8; 22], _1: bool) -> std::result::Result<[u8; 16], treewarden_cluster::datagram::Refusal> { treewarden_cluster::datagram::read_opening(_0, _1) }
use treewarden_cluster::groups as _;
use treewarden_cluster::groups::Address as _;
fn f200(_node: treewarden_membership::NodeId, _target: std::string::String) -> treewarden_cluster::groups::Address { treewarden_cluster::groups::Address { node: _node, target: _target } }
fn f201(it: treewarden_cluster::groups::Address) -> treewarden_membership::NodeId { it.node }
fn f202(it: treewarden_cluster::groups::Address) -> std::string::String { it.target }
fn f203(it: treewarden_cluster::groups::Address) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::fmt::Display { it }
fn f204<'de>(it: treewarden_cluster::groups::Address) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::groups::Change as _;
fn f205(_group: std::string::String, _member: treewarden_cluster::groups::Address) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Joined { group: _group, member: _member } }
fn f206(_group: std::string::String, _member: treewarden_cluster::groups::Address) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Left { group: _group, member: _member } }
fn f207(_name: std::string::String, _holder: std::option::Option<treewarden_cluster::groups::Address>) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Name { name: _name, holder: _holder } }
fn f208(_name: std::string::String, _loser: treewarden_cluster::groups::Address, _holder: treewarden_cluster::groups::Address) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::NameLost { name: _name, loser: _loser, holder: _holder } }
fn f209(_node: treewarden_membership::NodeId) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Unreachable { node: _node } }
fn f210(_node: treewarden_membership::NodeId) -> treewarden_cluster::groups::Change { treewarden_cluster::groups::Change::Reachable { node: _node } }
fn f211(it: treewarden_cluster::groups::Change) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::groups::Changes as _;
async fn f212<'this>(_0: &'this mut treewarden_cluster::groups::Changes) -> std::option::Option<treewarden_cluster::groups::Change> { <treewarden_cluster::groups::Changes>::next(_0).await }
fn f213<'this>(_0: &'this treewarden_cluster::groups::Changes) -> u64 { <treewarden_cluster::groups::Changes>::missed(_0) }
fn f214(it: treewarden_cluster::groups::Changes) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::groups::ClusterAsk as _;
fn f215<'of, M: , T: , F: >(_0: treewarden_cluster::groups::ClusterAsk<'of, M, T, F>, _1: std::time::Duration) -> treewarden_cluster::groups::ClusterAsk<'of, M, T, F> { <treewarden_cluster::groups::ClusterAsk<'of, M, T, F>>::timeout(_0, _1) }
fn f216<'of, M: , T: , F: >(_0: treewarden_cluster::groups::ClusterAsk<'of, M, T, F>, _1: tokio::time::Instant) -> treewarden_cluster::groups::ClusterAsk<'of, M, T, F> { <treewarden_cluster::groups::ClusterAsk<'of, M, T, F>>::deadline(_0, _1) }
fn f217<'of, M: , T: , F: >(_0: treewarden_cluster::groups::ClusterAsk<'of, M, T, F>, _1: treewarden_runtime::MessageContext) -> treewarden_cluster::groups::ClusterAsk<'of, M, T, F> { <treewarden_cluster::groups::ClusterAsk<'of, M, T, F>>::context(_0, _1) }
fn f218<'a, M: , T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'a, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, M: std::marker::Send, M: , T: , F:  { it }
fn f219<'a, M: , T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'a, M, T, F>) -> impl std::marker::Sync where F: std::marker::Sync, M: std::marker::Send, M: , T: , F:  { it }
fn f220<'a, M: , T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'a, M, T, F>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F:  { it }
fn f221<'a, M: , T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'a, M, T, F>) -> impl std::future::IntoFuture<Output = std::result::Result<T, treewarden_remote::RemoteAskError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_cluster::groups::ClusterAsk<'a, M, T, F> as std::future::IntoFuture>::Output> + std::marker::Send + 'a)>>> where M: treewarden_remote::RemoteMessage, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin + 'a, M: , T: , F:  { it }
fn f222<'of, M: std::marker::Send + 'static, T: , F: >(it: treewarden_cluster::groups::ClusterAsk<'of, M, T, F>) -> impl std::fmt::Debug { it }
use treewarden_cluster::groups::ClusterGroups as _;
fn f223<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::groups::GroupError> { <treewarden_cluster::groups::ClusterGroups>::join::<M>(_0, _1, _2) }
fn f224<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> bool { <treewarden_cluster::groups::ClusterGroups>::leave::<M>(_0, _1, _2) }
fn f225<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_cluster::groups::GroupError> { <treewarden_cluster::groups::ClusterGroups>::register::<M>(_0, _1, _2) }
fn f226<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> bool { <treewarden_cluster::groups::ClusterGroups>::unregister(_0, _1) }
fn f227<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::vec::Vec<treewarden_cluster::groups::Found> { <treewarden_cluster::groups::ClusterGroups>::addresses(_0, _1) }
fn f228<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::vec::Vec<treewarden_cluster::groups::ClusterRef<M>> { <treewarden_cluster::groups::ClusterGroups>::members::<M>(_0, _1) }
fn f229<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & treewarden_runtime::ActorRef<M>) -> treewarden_cluster::groups::Address { <treewarden_cluster::groups::ClusterGroups>::address::<M>(_0, _1) }
fn f230<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::option::Option<treewarden_cluster::groups::Found> { <treewarden_cluster::groups::ClusterGroups>::whereis(_0, _1) }
fn f231<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str) -> std::option::Option<treewarden_cluster::groups::ClusterRef<M>> { <treewarden_cluster::groups::ClusterGroups>::find::<M>(_0, _1) }
fn f232<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups) -> treewarden_cluster::groups::Changes { <treewarden_cluster::groups::ClusterGroups>::changes(_0) }
fn f233<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups) -> u64 { <treewarden_cluster::groups::ClusterGroups>::refused(_0) }
fn f234<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups) -> u64 { <treewarden_cluster::groups::ClusterGroups>::generation(_0) }
fn f235<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: treewarden_runtime::Routing) -> treewarden_cluster::groups::GroupRouter<M> { <treewarden_cluster::groups::ClusterGroups>::router::<M>(_0, _1, _2) }
fn f236<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: treewarden_runtime::Routing) -> treewarden_cluster::groups::GroupRouter<M> { <treewarden_cluster::groups::ClusterGroups>::router_over_all_zones::<M>(_0, _1, _2) }
fn f237<'this>(_0: &'this treewarden_cluster::groups::ClusterGroups, _1: & str, _2: treewarden_runtime::Routing) -> treewarden_cluster::groups::GroupRouterBuilder { <treewarden_cluster::groups::ClusterGroups>::router_builder(_0, _1, _2) }
fn f238(it: treewarden_cluster::groups::ClusterGroups) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::groups::ClusterRef as _;
fn f239<M: >(_0: treewarden_runtime::ActorRef<M>) -> treewarden_cluster::groups::ClusterRef<M> { treewarden_cluster::groups::ClusterRef::Local { 0: _0 } }
fn f240<M: >(_0: treewarden_remote::RemoteRef<M>) -> treewarden_cluster::groups::ClusterRef<M> { treewarden_cluster::groups::ClusterRef::Remote { 0: _0 } }
fn f241<M: >(it: treewarden_cluster::groups::ClusterRef<M>) { match it { treewarden_cluster::groups::ClusterRef::Local { .. } => {}, treewarden_cluster::groups::ClusterRef::Remote { .. } => {} } }
fn f242<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: F) -> treewarden_cluster::groups::ClusterAsk<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::ClusterRef<M>>::request::<T, F>(_0, _1) }
fn f243<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::ClusterTellError<M>> where M:  { <treewarden_cluster::groups::ClusterRef<M>>::try_tell(_0, _1) }
async fn f244<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::ClusterTellError<M>> where M:  { <treewarden_cluster::groups::ClusterRef<M>>::tell(_0, _1).await }
async fn f245<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::ClusterRef<M>, _1: std::time::Duration, _2: F) -> std::result::Result<T, treewarden_remote::RemoteAskError> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin { <treewarden_cluster::groups::ClusterRef<M>>::ask::<T, F>(_0, _1, _2).await }
fn f246<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::ClusterRef<M>) -> bool where M:  { <treewarden_cluster::groups::ClusterRef<M>>::is_local(_0) }
fn f247<'this, M: treewarden_remote::RemoteMessage, T: std::marker::Send + 'static>(_0: &'this treewarden_cluster::groups::ClusterRef<M>) -> treewarden_runtime::Recipient<T> where M: , M: std::convert::From<T> { <treewarden_cluster::groups::ClusterRef<M>>::recipient::<T>(_0) }
fn f248<M: >(it: treewarden_cluster::groups::ClusterRef<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f249<M: >(it: treewarden_cluster::groups::ClusterRef<M>) -> impl std::marker::Unpin + std::clone::Clone where M:  { it }
fn f250<T: std::marker::Send + 'static, M: treewarden_remote::RemoteMessage + std::convert::From<T>>(it: treewarden_cluster::groups::ClusterRef<M>) -> impl treewarden_runtime::Deliver<T> where M:  { it }
fn f251<M: std::marker::Send + 'static>(it: treewarden_cluster::groups::ClusterRef<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_cluster::groups::ClusterTellError as _;
fn f252<M: >(_0: treewarden_runtime::TellError<M>) -> treewarden_cluster::groups::ClusterTellError<M> { treewarden_cluster::groups::ClusterTellError::Local { 0: _0 } }
fn f253<M: >(_0: treewarden_remote::RemoteTellError<M>) -> treewarden_cluster::groups::ClusterTellError<M> { treewarden_cluster::groups::ClusterTellError::Remote { 0: _0 } }
fn f254<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) { match it { treewarden_cluster::groups::ClusterTellError::Local { .. } => {}, treewarden_cluster::groups::ClusterTellError::Remote { .. } => {} } }
fn f255<M: >(_0: treewarden_cluster::groups::ClusterTellError<M>) -> M where M:  { <treewarden_cluster::groups::ClusterTellError<M>>::into_message(_0) }
fn f256<'this, M: >(_0: &'this treewarden_cluster::groups::ClusterTellError<M>) -> bool where M:  { <treewarden_cluster::groups::ClusterTellError<M>>::is_full(_0) }
fn f257<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f258<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f259<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f260<M: std::clone::Clone>(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::clone::Clone where M:  { it }
fn f261<M: std::cmp::PartialEq>(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f262<M: std::cmp::Eq>(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::cmp::Eq where M:  { it }
fn f263<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::error::Error where treewarden_cluster::groups::ClusterTellError<M>: std::fmt::Debug + std::fmt::Display, M:  { it }
fn f264<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::fmt::Display where treewarden_runtime::TellError<M>: std::fmt::Display, treewarden_remote::RemoteTellError<M>: std::fmt::Display, M:  { it }
fn f265<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_cluster::groups::ENTRIES_MAX as _;
fn f266() -> usize { treewarden_cluster::groups::ENTRIES_MAX }
use treewarden_cluster::groups::Found as _;
fn f267(_address: treewarden_cluster::groups::Address, _is_reachable: bool, _is_draining: bool, _is_cordoned: bool, _zone: std::string::String) -> treewarden_cluster::groups::Found { treewarden_cluster::groups::Found { address: _address, is_reachable: _is_reachable, is_draining: _is_draining, is_cordoned: _is_cordoned, zone: _zone } }
fn f268(it: treewarden_cluster::groups::Found) -> treewarden_cluster::groups::Address { it.address }
fn f269(it: treewarden_cluster::groups::Found) -> bool { it.is_reachable }
fn f270(it: treewarden_cluster::groups::Found) -> bool { it.is_draining }
fn f271(it: treewarden_cluster::groups::Found) -> bool { it.is_cordoned }
fn f272(it: treewarden_cluster::groups::Found) -> std::string::String { it.zone }
fn f273<'this>(_0: &'this treewarden_cluster::groups::Found) -> bool { <treewarden_cluster::groups::Found>::takes_work(_0) }
fn f274(it: treewarden_cluster::groups::Found) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::groups::GroupAsk as _;
use treewarden_cluster::groups::GroupAskError as _;
fn f275() -> treewarden_cluster::groups::GroupAskError { treewarden_cluster::groups::GroupAskError::NobodyEligible {  } }
fn f276(_0: treewarden_remote::RemoteAskError) -> treewarden_cluster::groups::GroupAskError { treewarden_cluster::groups::GroupAskError::Failed { 0: _0 } }
fn f277(it: treewarden_cluster::groups::GroupAskError) { match it { treewarden_cluster::groups::GroupAskError::NobodyEligible { .. } => {}, treewarden_cluster::groups::GroupAskError::Failed { .. } => {} } }
fn f278<'this>(_0: &'this treewarden_cluster::groups::GroupAskError) -> bool { <treewarden_cluster::groups::GroupAskError>::is_safe_to_retry(_0) }
fn f279(it: treewarden_cluster::groups::GroupAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::groups::GroupError as _;
fn f280(_bytes: usize) -> treewarden_cluster::groups::GroupError { treewarden_cluster::groups::GroupError::NameLength { bytes: _bytes } }
fn f281() -> treewarden_cluster::groups::GroupError { treewarden_cluster::groups::GroupError::TooManyEntries {  } }
fn f282(_name: std::string::String, _holder: treewarden_cluster::groups::Address) -> treewarden_cluster::groups::GroupError { treewarden_cluster::groups::GroupError::NameTaken { name: _name, holder: _holder } }
fn f283(_0: treewarden_remote::ExposeError) -> treewarden_cluster::groups::GroupError { treewarden_cluster::groups::GroupError::Expose { 0: _0 } }
fn f284(it: treewarden_cluster::groups::GroupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::groups::GroupGather as _;
use treewarden_cluster::groups::GroupGathered as _;
use treewarden_cluster::groups::GroupRouteError as _;
fn f285<M: >(_0: M) -> treewarden_cluster::groups::GroupRouteError<M> { treewarden_cluster::groups::GroupRouteError::NobodyEligible { 0: _0 } }
fn f286<M: >(_0: M) -> treewarden_cluster::groups::GroupRouteError<M> { treewarden_cluster::groups::GroupRouteError::Full { 0: _0 } }
fn f287<M: >(_0: treewarden_cluster::groups::ClusterTellError<M>) -> treewarden_cluster::groups::GroupRouteError<M> { treewarden_cluster::groups::GroupRouteError::Failed { 0: _0 } }
fn f288<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) { match it { treewarden_cluster::groups::GroupRouteError::NobodyEligible { .. } => {}, treewarden_cluster::groups::GroupRouteError::Full { .. } => {}, treewarden_cluster::groups::GroupRouteError::Failed { .. } => {} } }
fn f289<M: >(_0: treewarden_cluster::groups::GroupRouteError<M>) -> M where M:  { <treewarden_cluster::groups::GroupRouteError<M>>::into_message(_0) }
fn f290<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f291<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f292<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f293<M: std::clone::Clone>(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::clone::Clone where M:  { it }
fn f294<M: std::cmp::PartialEq>(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f295<M: std::cmp::Eq>(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::cmp::Eq where M:  { it }
fn f296<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::error::Error where treewarden_cluster::groups::GroupRouteError<M>: std::fmt::Debug + std::fmt::Display, M:  { it }
fn f297<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::fmt::Display where treewarden_cluster::groups::ClusterTellError<M>: std::fmt::Display, M:  { it }
fn f298<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_cluster::groups::GroupRouter as _;
async fn f299<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::GroupRouteError<M>> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::tell(_0, _1).await }
async fn f300<'this, M: treewarden_remote::RemoteMessage, K: std::hash::Hash + std::marker::Sync + ?std::marker::Sized>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & K, _2: M) -> std::result::Result<(), treewarden_cluster::groups::GroupRouteError<M>> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::tell_by::<K>(_0, _1, _2).await }
fn f301<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: M) -> std::result::Result<(), treewarden_cluster::groups::GroupRouteError<M>> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::try_tell(_0, _1) }
fn f302<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: F) -> treewarden_cluster::groups::GroupAsk<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::GroupRouter<M>>::request::<T, F>(_0, _1) }
fn f303<'this, M: treewarden_remote::RemoteMessage, K: , T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & K, _2: F) -> treewarden_cluster::groups::GroupAsk<'this, M, T, F> where M: , K: std::hash::Hash + ?std::marker::Sized, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::GroupRouter<M>>::request_by::<K, T, F>(_0, _1, _2) }
fn f304<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: F) -> treewarden_cluster::groups::GroupGather<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::GroupRouter<M>>::request_all::<T, F>(_0, _1) }
async fn f305<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: std::time::Duration, _2: F) -> std::result::Result<T, treewarden_cluster::groups::GroupAskError> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin { <treewarden_cluster::groups::GroupRouter<M>>::ask::<T, F>(_0, _1, _2).await }
async fn f306<'this, M: treewarden_remote::RemoteMessage, K: , T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & K, _2: std::time::Duration, _3: F) -> std::result::Result<T, treewarden_cluster::groups::GroupAskError> where M: , K: std::hash::Hash + std::marker::Sync + ?std::marker::Sized, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Unpin { <treewarden_cluster::groups::GroupRouter<M>>::ask_by::<K, T, F>(_0, _1, _2, _3).await }
fn f307<'this, M: treewarden_remote::RemoteMessage, T: , F: >(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: std::time::Duration, _2: F) -> treewarden_cluster::groups::GroupGather<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::Reply<T>) -> M { <treewarden_cluster::groups::GroupRouter<M>>::gather::<T, F>(_0, _1, _2) }
async fn f308<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: M) -> treewarden_runtime::Broadcast where M: , M: std::clone::Clone { <treewarden_cluster::groups::GroupRouter<M>>::broadcast(_0, _1).await }
fn f309<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>) -> std::vec::Vec<treewarden_cluster::groups::MemberLoad> where M:  { <treewarden_cluster::groups::GroupRouter<M>>::members(_0) }
fn f310<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & treewarden_cluster::groups::Address, _2: std::option::Option<std::time::Duration>) -> bool where M:  { <treewarden_cluster::groups::GroupRouter<M>>::eject(_0, _1, _2) }
fn f311<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & treewarden_cluster::groups::Address) -> bool where M:  { <treewarden_cluster::groups::GroupRouter<M>>::readmit(_0, _1) }
fn f312<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden_cluster::groups::GroupRouter<M>, _1: & treewarden_cluster::groups::Address, _2: bool) -> bool where M:  { <treewarden_cluster::groups::GroupRouter<M>>::report(_0, _1, _2) }
fn f313<M: >(it: treewarden_cluster::groups::GroupRouter<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f314<M: >(it: treewarden_cluster::groups::GroupRouter<M>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where M:  { it }
use treewarden_cluster::groups::GroupRouterBuilder as _;
fn f315(_0: treewarden_cluster::groups::GroupRouterBuilder, _1: treewarden_runtime::Ejection) -> treewarden_cluster::groups::GroupRouterBuilder { <treewarden_cluster::groups::GroupRouterBuilder>::eject(_0, _1) }
fn f316(_0: treewarden_cluster::groups::GroupRouterBuilder) -> treewarden_cluster::groups::GroupRouterBuilder { <treewarden_cluster::groups::GroupRouterBuilder>::over_all_zones(_0) }
fn f317(_0: treewarden_cluster::groups::GroupRouterBuilder, _1: u64) -> treewarden_cluster::groups::GroupRouterBuilder { <treewarden_cluster::groups::GroupRouterBuilder>::seed(_0, _1) }
fn f318<M: treewarden_remote::RemoteMessage>(_0: treewarden_cluster::groups::GroupRouterBuilder) -> treewarden_cluster::groups::GroupRouter<M> { <treewarden_cluster::groups::GroupRouterBuilder>::build::<M>(_0) }
fn f319(it: treewarden_cluster::groups::GroupRouterBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::groups::GroupTooFew as _;
use treewarden_cluster::groups::MemberLoad as _;
fn f320(it: treewarden_cluster::groups::MemberLoad) -> treewarden_cluster::groups::Address { it.address }
fn f321(it: treewarden_cluster::groups::MemberLoad) -> usize { it.in_flight }
fn f322(it: treewarden_cluster::groups::MemberLoad) -> std::option::Option<usize> { it.queued }
fn f323(it: treewarden_cluster::groups::MemberLoad) -> std::option::Option<std::time::Duration> { it.latency }
fn f324(it: treewarden_cluster::groups::MemberLoad) -> bool { it.is_eligible }
fn f325(it: treewarden_cluster::groups::MemberLoad) -> bool { it.is_ejected }
fn f326(it: treewarden_cluster::groups::MemberLoad) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::groups::TOPIC_BYTES_MAX as _;
fn f327() -> usize { treewarden_cluster::groups::TOPIC_BYTES_MAX }
use treewarden_cluster::membership as _;
use treewarden_cluster::membership::BootUid as _;
fn f328(_0: u64) -> treewarden_cluster::membership::BootUid { treewarden_cluster::membership::BootUid { 0: _0 } }
fn f329(it: treewarden_cluster::membership::BootUid) -> u64 { it.0 }
fn f330(it: treewarden_cluster::membership::BootUid) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + serde::ser::Serialize + std::fmt::Display { it }
fn f331<'de>(it: treewarden_cluster::membership::BootUid) -> impl serde::de::Deserialize<'de> { it }
use treewarden_cluster::membership::CORDON as _;
fn f332() -> &'static str { treewarden_cluster::membership::CORDON }
use treewarden_cluster::membership::Claim as _;
fn f333() -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Alive {  } }
fn f334(_accuser: treewarden_membership::NodeName) -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Suspect { accuser: _accuser } }
fn f335(_accuser: treewarden_membership::NodeName) -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Unreachable { accuser: _accuser } }
fn f336(_reason: treewarden_cluster::membership::DownReason, _decider: treewarden_membership::NodeName) -> treewarden_cluster::membership::Claim { treewarden_cluster::membership::Claim::Down { reason: _reason, decider: _decider } }
fn f337(it: treewarden_cluster::membership::Claim) { match it { treewarden_cluster::membership::Claim::Alive { .. } => {}, treewarden_cluster::membership::Claim::Suspect { .. } => {}, treewarden_cluster::membership::Claim::Unreachable { .. } => {}, treewarden_cluster::membership::Claim::Down { .. } => {} } }
fn f338<'this>(_0: &'this treewarden_cluster::membership::Claim) -> treewarden_cluster::membership::State { <treewarden_cluster::membership::Claim>::state(_0) }
fn f339<'this>(_0: &'this treewarden_cluster::membership::Claim, _1: u64, _2: & treewarden_cluster::membership::Claim, _3: u64) -> bool { <treewarden_cluster::membership::Claim>::beats(_0, _1, _2, _3) }
fn f340(it: treewarden_cluster::membership::Claim) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::CommandError as _;
fn f341(_0: treewarden_cluster::membership::ConfigError) -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::Config { 0: _0 } }
fn f342(_0: treewarden_cluster::membership::MetadataError) -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::Metadata { 0: _0 } }
fn f343(_0: treewarden_cluster::membership::NoticeError) -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::Notice { 0: _0 } }
fn f344() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::UnknownMember {  } }
fn f345() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::Myself {  } }
fn f346() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::AlreadyDown {  } }
fn f347() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::NotUp {  } }
fn f348() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::NotDown {  } }
fn f349() -> treewarden_cluster::membership::CommandError { treewarden_cluster::membership::CommandError::BootNotGreater {  } }
fn f350(it: treewarden_cluster::membership::CommandError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display + std::convert::From<treewarden_cluster::membership::NoticeError> + std::convert::From<treewarden_cluster::membership::ConfigError> + std::convert::From<treewarden_cluster::membership::MetadataError> { it }
use treewarden_cluster::membership::Config as _;
fn f351(_probe_interval: std::time::Duration, _probe_timeout: std::time::Duration, _indirect_probes: usize, _stream_fallback: bool, _gossip_interval: std::time::Duration, _gossip_fanout: usize, _retransmit_factor: u32, _suspicion_alpha: f64, _suspicion_beta: f64, _suspicion_confirmations: usize, _health_max: u32, _lifeguard: treewarden_cluster::membership::Lifeguard, _sync_interval: std::time::Duration, _sync_packets_max: usize, _contact_interval: std::time::Duration, _pause_threshold: std::time::Duration, _tombstone_for: std::time::Duration, _leave_linger: std::time::Duration, _packet_bytes_max: usize, _members_max: usize, _wire_version_max: u8) -> treewarden_cluster::membership::Config { treewarden_cluster::membership::Config { probe_interval: _probe_interval, probe_timeout: _probe_timeout, indirect_probes: _indirect_probes, stream_fallback: _stream_fallback, gossip_interval: _gossip_interval, gossip_fanout: _gossip_fanout, retransmit_factor: _retransmit_factor, suspicion_alpha: _suspicion_alpha, suspicion_beta: _suspicion_beta, suspicion_confirmations: _suspicion_confirmations, health_max: _health_max, lifeguard: _lifeguard, sync_interval: _sync_interval, sync_packets_max: _sync_packets_max, contact_interval: _contact_interval, pause_threshold: _pause_threshold, tombstone_for: _tombstone_for, leave_linger: _leave_linger, packet_bytes_max: _packet_bytes_max, members_max: _members_max, wire_version_max: _wire_version_max } }
fn f352(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.probe_interval }
fn f353(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.probe_timeout }
fn f354(it: treewarden_cluster::membership::Config) -> usize { it.indirect_probes }
fn f355(it: treewarden_cluster::membership::Config) -> bool { it.stream_fallback }
fn f356(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.gossip_interval }
fn f357(it: treewarden_cluster::membership::Config) -> usize { it.gossip_fanout }
fn f358(it: treewarden_cluster::membership::Config) -> u32 { it.retransmit_factor }
fn f359(it: treewarden_cluster::membership::Config) -> f64 { it.suspicion_alpha }
fn f360(it: treewarden_cluster::membership::Config) -> f64 { it.suspicion_beta }
fn f361(it: treewarden_cluster::membership::Config) -> usize { it.suspicion_confirmations }
fn f362(it: treewarden_cluster::membership::Config) -> u32 { it.health_max }
fn f363(it: treewarden_cluster::membership::Config) -> treewarden_cluster::membership::Lifeguard { it.lifeguard }
fn f364(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.sync_interval }
fn f365(it: treewarden_cluster::membership::Config) -> usize { it.sync_packets_max }
fn f366(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.contact_interval }
fn f367(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.pause_threshold }
fn f368(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.tombstone_for }
fn f369(it: treewarden_cluster::membership::Config) -> std::time::Duration { it.leave_linger }
fn f370(it: treewarden_cluster::membership::Config) -> usize { it.packet_bytes_max }
fn f371(it: treewarden_cluster::membership::Config) -> usize { it.members_max }
fn f372(it: treewarden_cluster::membership::Config) -> u8 { it.wire_version_max }
fn f373() -> treewarden_cluster::membership::Config { <treewarden_cluster::membership::Config>::local() }
fn f374() -> treewarden_cluster::membership::Config { <treewarden_cluster::membership::Config>::lan() }
fn f375() -> treewarden_cluster::membership::Config { <treewarden_cluster::membership::Config>::wan() }
fn f376<'this>(_0: &'this treewarden_cluster::membership::Config) -> std::result::Result<(), treewarden_cluster::membership::ConfigError> { <treewarden_cluster::membership::Config>::validate(_0) }
fn f377<'this>(_0: &'this treewarden_cluster::membership::Config, _1: usize) -> u32 { <treewarden_cluster::membership::Config>::notice_transmits(_0, _1) }
fn f378<'this>(_0: &'this treewarden_cluster::membership::Config, _1: usize) -> u32 { <treewarden_cluster::membership::Config>::retransmits(_0, _1) }
fn f379<'this>(_0: &'this treewarden_cluster::membership::Config, _1: usize) -> (std::time::Duration,std::time::Duration,) { <treewarden_cluster::membership::Config>::suspicion_bounds(_0, _1) }
fn f380<'this>(_0: &'this treewarden_cluster::membership::Config, _1: usize) -> usize { <treewarden_cluster::membership::Config>::confirmations(_0, _1) }
fn f381(it: treewarden_cluster::membership::Config) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_cluster::membership::ConfigError as _;
fn f382() -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::TooShort {  } }
fn f383() -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::TimeoutNotBelowInterval {  } }
fn f384(_bytes: usize) -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::PacketSize { bytes: _bytes } }
fn f385() -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::Suspicion {  } }
fn f386() -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::Zero {  } }
fn f387(_version: u8) -> treewarden_cluster::membership::ConfigError { treewarden_cluster::membership::ConfigError::WireVersion { version: _version } }
fn f388(it: treewarden_cluster::membership::ConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f389(it: treewarden_cluster::membership::CommandError) -> impl std::convert::From<treewarden_cluster::membership::ConfigError> { it }
use treewarden_cluster::membership::DownReason as _;
fn f390() -> treewarden_cluster::membership::DownReason { treewarden_cluster::membership::DownReason::Left {  } }
fn f391() -> treewarden_cluster::membership::DownReason { treewarden_cluster::membership::DownReason::Policy {  } }
fn f392() -> treewarden_cluster::membership::DownReason { treewarden_cluster::membership::DownReason::Operator {  } }
fn f393() -> treewarden_cluster::membership::DownReason { treewarden_cluster::membership::DownReason::Replaced {  } }
fn f394(it: treewarden_cluster::membership::DownReason) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_cluster::membership::Event as _;
use treewarden_cluster::membership::INCARNATION_MAX as _;
fn f395() -> u64 { treewarden_cluster::membership::INCARNATION_MAX }
use treewarden_cluster::membership::Identity as _;
fn f396(_id: treewarden_membership::NodeId, _addr: std::net::SocketAddr, _metadata: treewarden_membership::Metadata) -> treewarden_cluster::membership::Identity { treewarden_cluster::membership::Identity { id: _id, addr: _addr, metadata: _metadata } }
fn f397(it: treewarden_cluster::membership::Identity) -> treewarden_membership::NodeId { it.id }
fn f398(it: treewarden_cluster::membership::Identity) -> std::net::SocketAddr { it.addr }
fn f399(it: treewarden_cluster::membership::Identity) -> treewarden_membership::Metadata { it.metadata }
fn f400(it: treewarden_cluster::membership::Identity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::membership::Lifeguard as _;
fn f401(_local_health: bool, _dynamic_suspicion: bool, _buddy: bool) -> treewarden_cluster::membership::Lifeguard { treewarden_cluster::membership::Lifeguard { local_health: _local_health, dynamic_suspicion: _dynamic_suspicion, buddy: _buddy } }
fn f402(it: treewarden_cluster::membership::Lifeguard) -> bool { it.local_health }
fn f403(it: treewarden_cluster::membership::Lifeguard) -> bool { it.dynamic_suspicion }
fn f404(it: treewarden_cluster::membership::Lifeguard) -> bool { it.buddy }
fn f405() -> treewarden_cluster::membership::Lifeguard { <treewarden_cluster::membership::Lifeguard>::ALL }
fn f406() -> treewarden_cluster::membership::Lifeguard { <treewarden_cluster::membership::Lifeguard>::NONE }
fn f407(it: treewarden_cluster::membership::Lifeguard) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::Machine as _;
fn f408<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & [std::net::SocketAddr]) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::join(_0, _1, _2) }
fn f409<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & [std::net::SocketAddr]) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::join_resolved(_0, _1, _2) }
fn f410<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & [treewarden_membership::MemberInfo]) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::take_over(_0, _1, _2) }
fn f411<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::leave(_0, _1) }
fn f412<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: treewarden_membership::Metadata) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::set_metadata(_0, _1, _2) }
fn f413<'this>(_0: &'this treewarden_cluster::membership::Machine) -> u64 { <treewarden_cluster::membership::Machine>::epoch_seen(_0) }
fn f414<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: u64) { <treewarden_cluster::membership::Machine>::note_epoch(_0, _1, _2) }
fn f415<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & treewarden_membership::NodeName) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::down(_0, _1, _2) }
fn f416<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: treewarden_cluster::membership::BootUid) -> std::result::Result<(), treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::rejoin(_0, _1, _2) }
fn f417<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & str, _3: & [u8]) -> std::result::Result<u64, treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::post(_0, _1, _2, _3) }
fn f418<'this>(_0: &'this mut treewarden_cluster::membership::Machine) -> std::option::Option<treewarden_cluster::membership::Notice> { <treewarden_cluster::membership::Machine>::poll_notice(_0) }
fn f419<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: std::time::Duration) -> bool { <treewarden_cluster::membership::Machine>::is_in_touch(_0, _1, _2) }
fn f420<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & treewarden_membership::NodeId, _3: std::time::Duration) -> bool { <treewarden_cluster::membership::Machine>::is_silent(_0, _1, _2, _3) }
fn f421<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: & treewarden_membership::NodeId) { <treewarden_cluster::membership::Machine>::handle_refused(_0, _1, _2) }
fn f422<'this>(_0: &'this mut treewarden_cluster::membership::Machine) -> std::option::Option<treewarden_cluster::membership::StreamCall> { <treewarden_cluster::membership::Machine>::poll_call(_0) }
fn f423<'this>(_0: &'this treewarden_cluster::membership::Machine) -> treewarden_cluster::membership::BootUid { <treewarden_cluster::membership::Machine>::boot_seen(_0) }
fn f424<'this>(_0: &'this treewarden_cluster::membership::Machine) -> bool { <treewarden_cluster::membership::Machine>::is_kept_out(_0) }
fn f425<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration, _2: u64, _3: treewarden_cluster::partition::LeaseAnswer) { <treewarden_cluster::membership::Machine>::handle_lease(_0, _1, _2, _3) }
fn f426(_0: std::time::Duration, _1: treewarden_cluster::membership::Config, _2: treewarden_cluster::membership::Identity, _3: std::boxed::Box<(dyn treewarden_cluster::partition::PartitionPolicy)>, _4: u64) -> std::result::Result<treewarden_cluster::membership::Machine, treewarden_cluster::membership::CommandError> { <treewarden_cluster::membership::Machine>::new(_0, _1, _2, _3, _4) }
fn f427<'this>(_0: &'this treewarden_cluster::membership::Machine) -> &'this treewarden_membership::NodeId { <treewarden_cluster::membership::Machine>::id(_0) }
fn f428<'this>(_0: &'this treewarden_cluster::membership::Machine) -> u64 { <treewarden_cluster::membership::Machine>::incarnation(_0) }
fn f429<'this>(_0: &'this treewarden_cluster::membership::Machine) -> &'this std::sync::Arc<treewarden_cluster::membership::Record> { <treewarden_cluster::membership::Machine>::record(_0) }
fn f430<'this>(_0: &'this treewarden_cluster::membership::Machine) -> treewarden_cluster::membership::State { <treewarden_cluster::membership::Machine>::state(_0) }
fn f431<'this>(_0: &'this treewarden_cluster::membership::Machine) -> (impl std::iter::Iterator<Item = treewarden_membership::MemberInfo>) { <treewarden_cluster::membership::Machine>::members(_0) }
fn f432<'this>(_0: &'this treewarden_cluster::membership::Machine, _1: & treewarden_membership::NodeName) -> std::option::Option<treewarden_membership::MemberInfo> { <treewarden_cluster::membership::Machine>::member(_0, _1) }
fn f433<'this>(_0: &'this treewarden_cluster::membership::Machine) -> usize { <treewarden_cluster::membership::Machine>::live_count(_0) }
fn f434<'this>(_0: &'this treewarden_cluster::membership::Machine) -> usize { <treewarden_cluster::membership::Machine>::unreachable_count(_0) }
fn f435<'this>(_0: &'this treewarden_cluster::membership::Machine) -> u64 { <treewarden_cluster::membership::Machine>::digest(_0) }
fn f436<'this>(_0: &'this treewarden_cluster::membership::Machine) -> u32 { <treewarden_cluster::membership::Machine>::health_counter(_0) }
fn f437<'this>(_0: &'this treewarden_cluster::membership::Machine) -> (usize,u32,) { <treewarden_cluster::membership::Machine>::broadcasts_waiting(_0) }
fn f438<'this>(_0: &'this treewarden_cluster::membership::Machine) -> (usize,u32,) { <treewarden_cluster::membership::Machine>::notices_waiting(_0) }
fn f439<'this>(_0: &'this treewarden_cluster::membership::Machine) -> &'this treewarden_cluster::membership::Config { <treewarden_cluster::membership::Machine>::config(_0) }
fn f440<'this>(_0: &'this treewarden_cluster::membership::Machine) -> treewarden_cluster::membership::Stats { <treewarden_cluster::membership::Machine>::stats(_0) }
fn f441<'this>(_0: &'this mut treewarden_cluster::membership::Machine, _1: std::time::Duration) { <treewarden_cluster::membership::Machine>::handle_timeout(_0, _1) }
fn f442<'this>(_0: &'this treewarden_cluster::membership::Machine) -> std::option::Option<std::time::Duration> { <treewarden_cluster::membership::Machine>::poll_timeout(_0) }
fn f443<'this>(_0: &'this mut treewarden_cluster::membership::Machine) -> std::option::Option<treewarden_cluster::membership::Transmit> { <treewarden_cluster::membership::Machine>::poll_transmit(_0) }
fn f444<'this>(_0: &'this mut treewarden_cluster::membership::Machine) -> std::option::Option<treewarden_membership::Event> { <treewarden_cluster::membership::Machine>::poll_event(_0) }
fn f445(it: treewarden_cluster::membership::Machine) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::membership::MemberInfo as _;
use treewarden_cluster::membership::Metadata as _;
use treewarden_cluster::membership::MetadataError as _;
fn f446(_bytes: usize) -> treewarden_cluster::membership::MetadataError { treewarden_cluster::membership::MetadataError::TooLarge { bytes: _bytes } }
fn f447() -> treewarden_cluster::membership::MetadataError { treewarden_cluster::membership::MetadataError::TooLong {  } }
fn f448() -> treewarden_cluster::membership::MetadataError { treewarden_cluster::membership::MetadataError::HealthAbove100 {  } }
fn f449(it: treewarden_cluster::membership::MetadataError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f450(it: treewarden_cluster::membership::CommandError) -> impl std::convert::From<treewarden_cluster::membership::MetadataError> { it }
use treewarden_cluster::membership::NAME_BYTES_MAX as _;
fn f451() -> usize { treewarden_cluster::membership::NAME_BYTES_MAX }
use treewarden_cluster::membership::NOTICES_OF_ONES_OWN_MAX as _;
fn f452() -> usize { treewarden_cluster::membership::NOTICES_OF_ONES_OWN_MAX }
use treewarden_cluster::membership::NOTICE_BYTES_MAX as _;
fn f453() -> usize { treewarden_cluster::membership::NOTICE_BYTES_MAX }
use treewarden_cluster::membership::NOTICE_NAME_BYTES_MAX as _;
fn f454() -> usize { treewarden_cluster::membership::NOTICE_NAME_BYTES_MAX }
use treewarden_cluster::membership::NameError as _;
fn f455() -> treewarden_cluster::membership::NameError { treewarden_cluster::membership::NameError::Empty {  } }
fn f456(_bytes: usize) -> treewarden_cluster::membership::NameError { treewarden_cluster::membership::NameError::TooLong { bytes: _bytes } }
fn f457() -> treewarden_cluster::membership::NameError { treewarden_cluster::membership::NameError::ControlCharacter {  } }
fn f458(it: treewarden_cluster::membership::NameError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::membership::NodeId as _;
use treewarden_cluster::membership::NodeName as _;
use treewarden_cluster::membership::Notice as _;
fn f459(_origin: treewarden_membership::NodeId, _number: u64, _name: std::sync::Arc<str>, _payload: std::sync::Arc<[u8]>, _unknown: std::boxed::Box<[u8]>) -> treewarden_cluster::membership::Notice { treewarden_cluster::membership::Notice { origin: _origin, number: _number, name: _name, payload: _payload, unknown: _unknown } }
fn f460(it: treewarden_cluster::membership::Notice) -> treewarden_membership::NodeId { it.origin }
fn f461(it: treewarden_cluster::membership::Notice) -> u64 { it.number }
fn f462(it: treewarden_cluster::membership::Notice) -> std::sync::Arc<str> { it.name }
fn f463(it: treewarden_cluster::membership::Notice) -> std::sync::Arc<[u8]> { it.payload }
fn f464(it: treewarden_cluster::membership::Notice) -> std::boxed::Box<[u8]> { it.unknown }
fn f465(it: treewarden_cluster::membership::Notice) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::NoticeError as _;
fn f466(_bytes: usize) -> treewarden_cluster::membership::NoticeError { treewarden_cluster::membership::NoticeError::PayloadTooLarge { bytes: _bytes } }
fn f467(_bytes: usize) -> treewarden_cluster::membership::NoticeError { treewarden_cluster::membership::NoticeError::NameTooLong { bytes: _bytes } }
fn f468() -> treewarden_cluster::membership::NoticeError { treewarden_cluster::membership::NoticeError::TooManyWaiting {  } }
fn f469() -> treewarden_cluster::membership::NoticeError { treewarden_cluster::membership::NoticeError::VersionPinned {  } }
fn f470(it: treewarden_cluster::membership::NoticeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f471(it: treewarden_cluster::membership::CommandError) -> impl std::convert::From<treewarden_cluster::membership::NoticeError> { it }
use treewarden_cluster::membership::PACKET_BYTES_MIN as _;
fn f472() -> usize { treewarden_cluster::membership::PACKET_BYTES_MIN }
use treewarden_cluster::membership::RECORD_BYTES_MAX as _;
fn f473() -> usize { treewarden_cluster::membership::RECORD_BYTES_MAX }
use treewarden_cluster::membership::Record as _;
use treewarden_cluster::membership::State as _;
fn f474() -> treewarden_cluster::membership::State { treewarden_cluster::membership::State::Alive {  } }
fn f475() -> treewarden_cluster::membership::State { treewarden_cluster::membership::State::Suspect {  } }
fn f476() -> treewarden_cluster::membership::State { treewarden_cluster::membership::State::Unreachable {  } }
fn f477(_0: treewarden_cluster::membership::DownReason) -> treewarden_cluster::membership::State { treewarden_cluster::membership::State::Down { 0: _0 } }
fn f478(it: treewarden_cluster::membership::State) { match it { treewarden_cluster::membership::State::Alive { .. } => {}, treewarden_cluster::membership::State::Suspect { .. } => {}, treewarden_cluster::membership::State::Unreachable { .. } => {}, treewarden_cluster::membership::State::Down { .. } => {} } }
fn f479(_0: treewarden_cluster::membership::State) -> bool { <treewarden_cluster::membership::State>::is_reachable(_0) }
fn f480(_0: treewarden_cluster::membership::State) -> bool { <treewarden_cluster::membership::State>::is_down(_0) }
fn f481(it: treewarden_cluster::membership::State) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_cluster::membership::Stats as _;
fn f482(_packets_sent: u64, _bytes_sent: u64, _packets_received: u64, _packets_refused: u64, _versions_refused: u64, _probes_failed: u64, _stream_calls: u64, _stream_answers: u64, _refutations: u64, _syncs_started: u64, _members_refused: u64, _pauses: u64, _notices_posted: u64, _notices_arrived: u64, _notices_repeated: u64, _notices_superseded: u64, _notices_replaced: u64, _notices_cut_short: u64, _notices_refused: u64, _notices_unread: u64) -> treewarden_cluster::membership::Stats { treewarden_cluster::membership::Stats { packets_sent: _packets_sent, bytes_sent: _bytes_sent, packets_received: _packets_received, packets_refused: _packets_refused, versions_refused: _versions_refused, probes_failed: _probes_failed, stream_calls: _stream_calls, stream_answers: _stream_answers, refutations: _refutations, syncs_started: _syncs_started, members_refused: _members_refused, pauses: _pauses, notices_posted: _notices_posted, notices_arrived: _notices_arrived, notices_repeated: _notices_repeated, notices_superseded: _notices_superseded, notices_replaced: _notices_replaced, notices_cut_short: _notices_cut_short, notices_refused: _notices_refused, notices_unread: _notices_unread } }
fn f483(it: treewarden_cluster::membership::Stats) -> u64 { it.packets_sent }
fn f484(it: treewarden_cluster::membership::Stats) -> u64 { it.bytes_sent }
fn f485(it: treewarden_cluster::membership::Stats) -> u64 { it.packets_received }
fn f486(it: treewarden_cluster::membership::Stats) -> u64 { it.packets_refused }
fn f487(it: treewarden_cluster::membership::Stats) -> u64 { it.versions_refused }
fn f488(it: treewarden_cluster::membership::Stats) -> u64 { it.probes_failed }
fn f489(it: treewarden_cluster::membership::Stats) -> u64 { it.stream_calls }
fn f490(it: treewarden_cluster::membership::Stats) -> u64 { it.stream_answers }
fn f491(it: treewarden_cluster::membership::Stats) -> u64 { it.refutations }
fn f492(it: treewarden_cluster::membership::Stats) -> u64 { it.syncs_started }
fn f493(it: treewarden_cluster::membership::Stats) -> u64 { it.members_refused }
fn f494(it: treewarden_cluster::membership::Stats) -> u64 { it.pauses }
fn f495(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_posted }
fn f496(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_arrived }
fn f497(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_repeated }
fn f498(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_superseded }
fn f499(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_replaced }
fn f500(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_cut_short }
fn f501(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_refused }
fn f502(it: treewarden_cluster::membership::Stats) -> u64 { it.notices_unread }
fn f503(it: treewarden_cluster::membership::Stats) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::StreamCall as _;
fn f504(_to: std::net::SocketAddr, _packet: std::vec::Vec<u8>, _within: std::time::Duration) -> treewarden_cluster::membership::StreamCall { treewarden_cluster::membership::StreamCall { to: _to, packet: _packet, within: _within } }
fn f505(it: treewarden_cluster::membership::StreamCall) -> std::net::SocketAddr { it.to }
fn f506(it: treewarden_cluster::membership::StreamCall) -> std::vec::Vec<u8> { it.packet }
fn f507(it: treewarden_cluster::membership::StreamCall) -> std::time::Duration { it.within }
fn f508(it: treewarden_cluster::membership::StreamCall) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::Transmit as _;
fn f509(_to: std::net::SocketAddr, _bytes: std::vec::Vec<u8>) -> treewarden_cluster::membership::Transmit { treewarden_cluster::membership::Transmit { to: _to, bytes: _bytes } }
fn f510(it: treewarden_cluster::membership::Transmit) -> std::net::SocketAddr { it.to }
fn f511(it: treewarden_cluster::membership::Transmit) -> std::vec::Vec<u8> { it.bytes }
fn f512(it: treewarden_cluster::membership::Transmit) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::membership::Update as _;
fn f513(_name: treewarden_membership::NodeName, _boot: treewarden_cluster::membership::BootUid, _incarnation: u64, _claim: treewarden_cluster::membership::Claim, _record: std::option::Option<std::sync::Arc<treewarden_cluster::membership::Record>>, _unknown: std::boxed::Box<[u8]>) -> treewarden_cluster::membership::Update { treewarden_cluster::membership::Update { name: _name, boot: _boot, incarnation: _incarnation, claim: _claim, record: _record, unknown: _unknown } }
fn f514(it: treewarden_cluster::membership::Update) -> treewarden_membership::NodeName { it.name }
fn f515(it: treewarden_cluster::membership::Update) -> treewarden_cluster::membership::BootUid { it.boot }
fn f516(it: treewarden_cluster::membership::Update) -> u64 { it.incarnation }
fn f517(it: treewarden_cluster::membership::Update) -> treewarden_cluster::membership::Claim { it.claim }
fn f518(it: treewarden_cluster::membership::Update) -> std::option::Option<std::sync::Arc<treewarden_cluster::membership::Record>> { it.record }
fn f519(it: treewarden_cluster::membership::Update) -> std::boxed::Box<[u8]> { it.unknown }
fn f520(it: treewarden_cluster::membership::Update) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::node as _;
use treewarden_cluster::node::ConsensusSettings as _;
fn f521(_0: (impl std::iter::IntoIterator<Item = (impl std::convert::Into<std::string::String>)>), _1: (impl std::convert::Into<std::path::PathBuf>)) -> std::result::Result<treewarden_cluster::node::ConsensusSettings, treewarden_cluster::node::VotersError> { <treewarden_cluster::node::ConsensusSettings>::new(_0, _1) }
fn f522<'this>(_0: &'this treewarden_cluster::node::ConsensusSettings) -> &'this [std::string::String] { <treewarden_cluster::node::ConsensusSettings>::voters(_0) }
fn f523<'this>(_0: &'this treewarden_cluster::node::ConsensusSettings) -> &'this std::path::Path { <treewarden_cluster::node::ConsensusSettings>::dir(_0) }
fn f524(it: treewarden_cluster::node::ConsensusSettings) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::node::Drained as _;
fn f525(_asks_left: u64) -> treewarden_cluster::node::Drained { treewarden_cluster::node::Drained { asks_left: _asks_left } }
fn f526(it: treewarden_cluster::node::Drained) -> u64 { it.asks_left }
fn f527(it: treewarden_cluster::node::Drained) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::node::Key as _;
use treewarden_cluster::node::LinkSecurity as _;
fn f528(_0: treewarden_cluster::transport::Credentials) -> treewarden_cluster::node::LinkSecurity { treewarden_cluster::node::LinkSecurity::Tls { 0: _0 } }
fn f529() -> treewarden_cluster::node::LinkSecurity { treewarden_cluster::node::LinkSecurity::PlaintextOnLoopback {  } }
fn f530(it: treewarden_cluster::node::LinkSecurity) { match it { treewarden_cluster::node::LinkSecurity::Tls { .. } => {}, treewarden_cluster::node::LinkSecurity::PlaintextOnLoopback { .. } => {} } }
fn f531(it: treewarden_cluster::node::LinkSecurity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::node::Node as _;
use treewarden_cluster::node::NodeConfig as _;
use treewarden_cluster::node::NodeError as _;
use treewarden_cluster::node::NodeFileError as _;
fn f532(_file: std::option::Option<std::path::PathBuf>, _field: std::string::String, _wrong: treewarden_cluster::node::Wrong) -> treewarden_cluster::node::NodeFileError { treewarden_cluster::node::NodeFileError { file: _file, field: _field, wrong: _wrong } }
fn f533(it: treewarden_cluster::node::NodeFileError) -> std::option::Option<std::path::PathBuf> { it.file }
fn f534(it: treewarden_cluster::node::NodeFileError) -> std::string::String { it.field }
fn f535(it: treewarden_cluster::node::NodeFileError) -> treewarden_cluster::node::Wrong { it.wrong }
fn f536(it: treewarden_cluster::node::NodeFileError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_cluster::node::Preset as _;
use treewarden_cluster::node::Protocol as _;
fn f537() -> treewarden_cluster::node::Protocol { treewarden_cluster::node::Protocol::Tcp {  } }
fn f538() -> treewarden_cluster::node::Protocol { treewarden_cluster::node::Protocol::Udp {  } }
fn f539(it: treewarden_cluster::node::Protocol) { match it { treewarden_cluster::node::Protocol::Tcp { .. } => {}, treewarden_cluster::node::Protocol::Udp { .. } => {} } }
fn f540(it: treewarden_cluster::node::Protocol) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_cluster::node::Rejoin as _;
use treewarden_cluster::node::Seed as _;
use treewarden_cluster::node::VotersError as _;
fn f541(_count: usize) -> treewarden_cluster::node::VotersError { treewarden_cluster::node::VotersError::Count { count: _count } }
fn f542(_name: std::string::String) -> treewarden_cluster::node::VotersError { treewarden_cluster::node::VotersError::Twice { name: _name } }
fn f543(_name: std::string::String) -> treewarden_cluster::node::VotersError { treewarden_cluster::node::VotersError::Name { name: _name } }
fn f544(it: treewarden_cluster::node::VotersError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::node::Wrong as _;
fn f545(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Unreadable { path: _path, source: _source } }
fn f546(_line: usize, _message: std::string::String) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Syntax { line: _line, message: _message } }
fn f547(_known: std::vec::Vec<&'static str>) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Unknown { known: _known } }
fn f548() -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Missing {  } }
fn f549(_wanted: &'static str, _found: &'static str) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Type { wanted: _wanted, found: _found } }
fn f550(_found: std::string::String, _bound: std::string::String) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Value { found: _found, bound: _bound } }
fn f551(_other: &'static str) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Conflict { other: _other } }
fn f552(_path: std::path::PathBuf, _source: treewarden_cluster::datagram::KeyError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Key { path: _path, source: _source } }
fn f553(_0: treewarden_cluster::transport::CredentialsError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Credentials { 0: _0 } }
fn f554(_0: treewarden_cluster::membership::ConfigError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Membership { 0: _0 } }
fn f555(_0: treewarden_remote::LinkConfigError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Links { 0: _0 } }
fn f556(_0: treewarden_cluster::NodeError) -> treewarden_cluster::node::Wrong { treewarden_cluster::node::Wrong::Node { 0: _0 } }
fn f557(it: treewarden_cluster::node::Wrong) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display { it }
use treewarden_cluster::partition as _;
use treewarden_cluster::partition::DownAfter as _;
fn f558(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::DownAfter { <treewarden_cluster::partition::DownAfter>::new(_0) }
fn f559(it: treewarden_cluster::partition::DownAfter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::DownAll as _;
fn f560(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::DownAll { <treewarden_cluster::partition::DownAll>::new(_0) }
fn f561(it: treewarden_cluster::partition::DownAll) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::KeepMajority as _;
fn f562(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::KeepMajority { <treewarden_cluster::partition::KeepMajority>::new(_0) }
fn f563(_0: treewarden_cluster::partition::KeepMajority, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::partition::KeepMajority { <treewarden_cluster::partition::KeepMajority>::role(_0, _1) }
fn f564(_0: treewarden_cluster::partition::KeepMajority, _1: treewarden_cluster::partition::OfTwo) -> treewarden_cluster::partition::KeepMajority { <treewarden_cluster::partition::KeepMajority>::of_two(_0, _1) }
fn f565(it: treewarden_cluster::partition::KeepMajority) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::KeepOldest as _;
fn f566(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::KeepOldest { <treewarden_cluster::partition::KeepOldest>::new(_0) }
fn f567(_0: treewarden_cluster::partition::KeepOldest, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::partition::KeepOldest { <treewarden_cluster::partition::KeepOldest>::role(_0, _1) }
fn f568(_0: treewarden_cluster::partition::KeepOldest) -> treewarden_cluster::partition::KeepOldest { <treewarden_cluster::partition::KeepOldest>::even_if_alone(_0) }
fn f569(it: treewarden_cluster::partition::KeepOldest) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::Lease as _;
fn f570<'this, This: treewarden_cluster::partition::Lease>(_0: &'this This, _1: & treewarden_membership::NodeId) -> treewarden_cluster::partition::LeaseFuture<'this> { <This as treewarden_cluster::partition::Lease>::acquire(_0, _1) }
use treewarden_cluster::partition::LeaseAnswer as _;
fn f571() -> treewarden_cluster::partition::LeaseAnswer { treewarden_cluster::partition::LeaseAnswer::Granted {  } }
fn f572() -> treewarden_cluster::partition::LeaseAnswer { treewarden_cluster::partition::LeaseAnswer::Refused {  } }
fn f573(it: treewarden_cluster::partition::LeaseAnswer) { match it { treewarden_cluster::partition::LeaseAnswer::Granted { .. } => {}, treewarden_cluster::partition::LeaseAnswer::Refused { .. } => {} } }
fn f574(it: treewarden_cluster::partition::LeaseAnswer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::LeaseFuture as _;
use treewarden_cluster::partition::LeaseMajority as _;
fn f575(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::LeaseMajority { <treewarden_cluster::partition::LeaseMajority>::new(_0) }
fn f576(_0: treewarden_cluster::partition::LeaseMajority, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::partition::LeaseMajority { <treewarden_cluster::partition::LeaseMajority>::role(_0, _1) }
fn f577(_0: treewarden_cluster::partition::LeaseMajority, _1: std::time::Duration) -> treewarden_cluster::partition::LeaseMajority { <treewarden_cluster::partition::LeaseMajority>::minority_waits(_0, _1) }
fn f578(it: treewarden_cluster::partition::LeaseMajority) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::OfTwo as _;
fn f579() -> treewarden_cluster::partition::OfTwo { treewarden_cluster::partition::OfTwo::AskOperator {  } }
fn f580() -> treewarden_cluster::partition::OfTwo { treewarden_cluster::partition::OfTwo::KeepOldest {  } }
fn f581() -> treewarden_cluster::partition::OfTwo { treewarden_cluster::partition::OfTwo::BothGoOn {  } }
fn f582() -> treewarden_cluster::partition::OfTwo { treewarden_cluster::partition::OfTwo::BothYield {  } }
fn f583(it: treewarden_cluster::partition::OfTwo) { match it { treewarden_cluster::partition::OfTwo::AskOperator { .. } => {}, treewarden_cluster::partition::OfTwo::KeepOldest { .. } => {}, treewarden_cluster::partition::OfTwo::BothGoOn { .. } => {}, treewarden_cluster::partition::OfTwo::BothYield { .. } => {} } }
fn f584(it: treewarden_cluster::partition::OfTwo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::OnFlapping as _;
fn f585() -> treewarden_cluster::partition::OnFlapping { treewarden_cluster::partition::OnFlapping::Decide {  } }
fn f586() -> treewarden_cluster::partition::OnFlapping { treewarden_cluster::partition::OnFlapping::DownAll {  } }
fn f587(it: treewarden_cluster::partition::OnFlapping) { match it { treewarden_cluster::partition::OnFlapping::Decide { .. } => {}, treewarden_cluster::partition::OnFlapping::DownAll { .. } => {} } }
fn f588(it: treewarden_cluster::partition::OnFlapping) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::PartitionPolicy as _;
fn f589<'this, This: treewarden_cluster::partition::PartitionPolicy>(_0: &'this This, _1: & treewarden_cluster::partition::View) -> treewarden_cluster::partition::Verdict { <This as treewarden_cluster::partition::PartitionPolicy>::decide(_0, _1) }
fn f590<'this, This: treewarden_cluster::partition::PartitionPolicy>(_0: &'this This) -> bool { <This as treewarden_cluster::partition::PartitionPolicy>::needs_lease(_0) }
use treewarden_cluster::partition::Peer as _;
fn f591(_id: treewarden_membership::NodeId, _record: std::sync::Arc<treewarden_cluster::membership::Record>) -> treewarden_cluster::partition::Peer { treewarden_cluster::partition::Peer { id: _id, record: _record } }
fn f592(it: treewarden_cluster::partition::Peer) -> treewarden_membership::NodeId { it.id }
fn f593(it: treewarden_cluster::partition::Peer) -> std::sync::Arc<treewarden_cluster::membership::Record> { it.record }
fn f594(it: treewarden_cluster::partition::Peer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::SideLease as _;
fn f595(_0: std::sync::Arc<(dyn treewarden::lease::Lease)>, _1: (impl std::convert::Into<std::string::String>), _2: std::time::Duration) -> treewarden_cluster::partition::SideLease { <treewarden_cluster::partition::SideLease>::new(_0, _1, _2) }
fn f596(it: treewarden_cluster::partition::SideLease) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::Lease { it }
use treewarden_cluster::partition::StabilityWindow as _;
fn f597(_stable_after: std::time::Duration, _restless: treewarden_cluster::partition::OnFlapping) -> treewarden_cluster::partition::StabilityWindow { treewarden_cluster::partition::StabilityWindow { stable_after: _stable_after, restless: _restless } }
fn f598(it: treewarden_cluster::partition::StabilityWindow) -> std::time::Duration { it.stable_after }
fn f599(it: treewarden_cluster::partition::StabilityWindow) -> treewarden_cluster::partition::OnFlapping { it.restless }
fn f600(_0: std::time::Duration) -> treewarden_cluster::partition::StabilityWindow { <treewarden_cluster::partition::StabilityWindow>::new(_0) }
fn f601<'this>(_0: &'this treewarden_cluster::partition::StabilityWindow, _1: usize) -> std::time::Duration { <treewarden_cluster::partition::StabilityWindow>::stable_after(_0, _1) }
fn f602(it: treewarden_cluster::partition::StabilityWindow) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<std::time::Duration> { it }
use treewarden_cluster::partition::StaticQuorum as _;
fn f603(_0: usize, _1: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::StaticQuorum { <treewarden_cluster::partition::StaticQuorum>::new(_0, _1) }
fn f604(_0: treewarden_cluster::partition::StaticQuorum, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::partition::StaticQuorum { <treewarden_cluster::partition::StaticQuorum>::role(_0, _1) }
fn f605(it: treewarden_cluster::partition::StaticQuorum) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_cluster::partition::PartitionPolicy { it }
use treewarden_cluster::partition::Undecided as _;
fn f606() -> treewarden_cluster::partition::Undecided { treewarden_cluster::partition::Undecided::TwoNodes {  } }
fn f607(it: treewarden_cluster::partition::Undecided) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::Unreachable as _;
fn f608(_peer: treewarden_cluster::partition::Peer, _refused: bool, _for_duration: std::time::Duration) -> treewarden_cluster::partition::Unreachable { treewarden_cluster::partition::Unreachable { peer: _peer, refused: _refused, for_duration: _for_duration } }
fn f609(it: treewarden_cluster::partition::Unreachable) -> treewarden_cluster::partition::Peer { it.peer }
fn f610(it: treewarden_cluster::partition::Unreachable) -> bool { it.refused }
fn f611(it: treewarden_cluster::partition::Unreachable) -> std::time::Duration { it.for_duration }
fn f612(it: treewarden_cluster::partition::Unreachable) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::Verdict as _;
fn f613(_0: std::time::Duration) -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::WaitFor { 0: _0 } }
fn f614() -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::Ask {  } }
fn f615() -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::AskLease {  } }
fn f616() -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::DownUnreachable {  } }
fn f617() -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::DownMyself {  } }
fn f618(_0: treewarden_cluster::partition::Undecided) -> treewarden_cluster::partition::Verdict { treewarden_cluster::partition::Verdict::Undecided { 0: _0 } }
fn f619(it: treewarden_cluster::partition::Verdict) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::partition::View as _;
fn f620(_reachable: std::vec::Vec<treewarden_cluster::partition::Peer>, _silent: std::vec::Vec<treewarden_cluster::partition::Peer>, _newcomers: std::vec::Vec<treewarden_cluster::partition::Peer>, _unreachable: std::vec::Vec<treewarden_cluster::partition::Unreachable>, _witnessed: bool, _stable_for: std::time::Duration, _lease: std::option::Option<treewarden_cluster::partition::LeaseAnswer>) -> treewarden_cluster::partition::View { treewarden_cluster::partition::View { reachable: _reachable, silent: _silent, newcomers: _newcomers, unreachable: _unreachable, witnessed: _witnessed, stable_for: _stable_for, lease: _lease } }
fn f621(it: treewarden_cluster::partition::View) -> std::vec::Vec<treewarden_cluster::partition::Peer> { it.reachable }
fn f622(it: treewarden_cluster::partition::View) -> std::vec::Vec<treewarden_cluster::partition::Peer> { it.silent }
fn f623(it: treewarden_cluster::partition::View) -> std::vec::Vec<treewarden_cluster::partition::Peer> { it.newcomers }
fn f624(it: treewarden_cluster::partition::View) -> std::vec::Vec<treewarden_cluster::partition::Unreachable> { it.unreachable }
fn f625(it: treewarden_cluster::partition::View) -> bool { it.witnessed }
fn f626(it: treewarden_cluster::partition::View) -> std::time::Duration { it.stable_for }
fn f627(it: treewarden_cluster::partition::View) -> std::option::Option<treewarden_cluster::partition::LeaseAnswer> { it.lease }
fn f628<'this>(_0: &'this treewarden_cluster::partition::View) -> usize { <treewarden_cluster::partition::View>::len(_0) }
fn f629<'this>(_0: &'this treewarden_cluster::partition::View) -> bool { <treewarden_cluster::partition::View>::is_empty(_0) }
fn f630(it: treewarden_cluster::partition::View) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::remote as _;
use treewarden_cluster::remote::CodecError as _;
use treewarden_cluster::remote::DEPTH_MAX as _;
use treewarden_cluster::remote::DeliveryError as _;
use treewarden_cluster::remote::Directory as _;
use treewarden_cluster::remote::ExposeError as _;
use treewarden_cluster::remote::KEY_BYTES as _;
use treewarden_cluster::remote::Lane as _;
use treewarden_cluster::remote::LinkConfig as _;
use treewarden_cluster::remote::LinkConfigError as _;
use treewarden_cluster::remote::LinkCount as _;
use treewarden_cluster::remote::LinkCounters as _;
use treewarden_cluster::remote::LinkIdentity as _;
use treewarden_cluster::remote::LinkKeys as _;
use treewarden_cluster::remote::Links as _;
use treewarden_cluster::remote::LinksError as _;
use treewarden_cluster::remote::Location as _;
use treewarden_cluster::remote::OpenRefusal as _;
use treewarden_cluster::remote::PROTOCOL as _;
use treewarden_cluster::remote::PROTOCOL_MIN as _;
use treewarden_cluster::remote::Payload as _;
use treewarden_cluster::remote::Refusal as _;
use treewarden_cluster::remote::RemoteAsk as _;
use treewarden_cluster::remote::RemoteAskError as _;
use treewarden_cluster::remote::RemoteDelivery as _;
use treewarden_cluster::remote::RemoteMessage as _;
use treewarden_cluster::remote::RemoteMonitor as _;
use treewarden_cluster::remote::RemoteRef as _;
use treewarden_cluster::remote::RemoteTell as _;
use treewarden_cluster::remote::RemoteTellError as _;
use treewarden_cluster::remote::SharedBytes as _;
use treewarden_cluster::remote::TARGET_BYTES_MAX as _;
use treewarden_cluster::remote::UnknownTarget as _;
use treewarden_cluster::remote::Window as _;
use treewarden_cluster::remote::frame as _;
use treewarden_cluster::remote::frame::Decoder as _;
use treewarden_cluster::remote::frame::FRAGMENT_BYTES as _;
use treewarden_cluster::remote::frame::FRAME_BYTES_MAX as _;
use treewarden_cluster::remote::frame::FRAMING as _;
use treewarden_cluster::remote::frame::Frame as _;
use treewarden_cluster::remote::frame::FrameError as _;
use treewarden_cluster::remote::frame::HANDSHAKE_FRAME_BYTES_MAX as _;
use treewarden_cluster::remote::frame::Hello as _;
use treewarden_cluster::remote::frame::LENGTH_BYTES as _;
use treewarden_cluster::remote::frame::Messages as _;
use treewarden_cluster::remote::frame::MessagesIter as _;
use treewarden_cluster::remote::frame::Nack as _;
use treewarden_cluster::remote::frame::NoAnswer as _;
use treewarden_cluster::remote::frame::OpenRefusal as _;
use treewarden_cluster::remote::frame::Refusal as _;
use treewarden_cluster::remote::frame::Welcome as _;
use treewarden_cluster::remote::frame::WireContext as _;
use treewarden_cluster::remote::frame::WireDelivery as _;
use treewarden_cluster::remote::frame::WireExit as _;
use treewarden_cluster::remote::frame::encode as _;
use treewarden_cluster::remote::from_postcard as _;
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
use treewarden_cluster::singleton as _;
use treewarden_cluster::singleton::Duty as _;
use treewarden_cluster::singleton::SingletonCommand as _;
fn f631(_0: treewarden_cluster::singleton::Term) -> treewarden_cluster::singleton::SingletonCommand { treewarden_cluster::singleton::SingletonCommand::Begin { 0: _0 } }
fn f632() -> treewarden_cluster::singleton::SingletonCommand { treewarden_cluster::singleton::SingletonCommand::Stop {  } }
fn f633(it: treewarden_cluster::singleton::SingletonCommand) { match it { treewarden_cluster::singleton::SingletonCommand::Begin { .. } => {}, treewarden_cluster::singleton::SingletonCommand::Stop { .. } => {} } }
fn f634(it: treewarden_cluster::singleton::SingletonCommand) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_cluster::singleton::SingletonConfig as _;
fn f635(_role: std::option::Option<std::string::String>, _margin: std::time::Duration, _settling: std::time::Duration, _contact: std::time::Duration) -> treewarden_cluster::singleton::SingletonConfig { treewarden_cluster::singleton::SingletonConfig { role: _role, margin: _margin, settling: _settling, contact: _contact } }
fn f636(it: treewarden_cluster::singleton::SingletonConfig) -> std::option::Option<std::string::String> { it.role }
fn f637(it: treewarden_cluster::singleton::SingletonConfig) -> std::time::Duration { it.margin }
fn f638(it: treewarden_cluster::singleton::SingletonConfig) -> std::time::Duration { it.settling }
fn f639(it: treewarden_cluster::singleton::SingletonConfig) -> std::time::Duration { it.contact }
fn f640(_0: std::time::Duration) -> treewarden_cluster::singleton::SingletonConfig { <treewarden_cluster::singleton::SingletonConfig>::new(_0) }
fn f641(_0: treewarden_cluster::singleton::SingletonConfig, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::singleton::SingletonConfig { <treewarden_cluster::singleton::SingletonConfig>::role(_0, _1) }
fn f642(_0: treewarden_cluster::singleton::SingletonConfig, _1: std::sync::Arc<(dyn treewarden::lease::Lease)>) -> treewarden_cluster::singleton::SingletonOptions { <treewarden_cluster::singleton::SingletonConfig>::exclusive(_0, _1) }
fn f643(it: treewarden_cluster::singleton::SingletonConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
fn f644(it: treewarden_cluster::singleton::SingletonOptions) -> impl std::convert::From<treewarden_cluster::singleton::SingletonConfig> { it }
use treewarden_cluster::singleton::SingletonElection as _;
fn f645<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) -> &'this str { <treewarden_cluster::singleton::SingletonElection>::name(_0) }
fn f646<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) -> std::option::Option<&'this str> { <treewarden_cluster::singleton::SingletonElection>::role(_0) }
fn f647<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) -> bool { <treewarden_cluster::singleton::SingletonElection>::is_working(_0) }
fn f648<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) -> std::option::Option<treewarden_membership::NodeId> { <treewarden_cluster::singleton::SingletonElection>::host(_0) }
async fn f649<'this>(_0: &'this mut treewarden_cluster::singleton::SingletonElection) -> std::option::Option<treewarden_cluster::singleton::SingletonCommand> { <treewarden_cluster::singleton::SingletonElection>::next(_0).await }
async fn f650<'this>(_0: &'this treewarden_cluster::singleton::SingletonElection) { <treewarden_cluster::singleton::SingletonElection>::lapsed(_0).await }
fn f651<'this>(_0: &'this mut treewarden_cluster::singleton::SingletonElection) { <treewarden_cluster::singleton::SingletonElection>::stopped(_0) }
fn f652(it: treewarden_cluster::singleton::SingletonElection) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::singleton::SingletonOptions as _;
fn f653<'this>(_0: &'this treewarden_cluster::singleton::SingletonOptions) -> bool { <treewarden_cluster::singleton::SingletonOptions>::is_exclusive(_0) }
fn f654(_0: treewarden_cluster::singleton::SingletonOptions, _1: std::time::Duration) -> treewarden_cluster::singleton::SingletonOptions { <treewarden_cluster::singleton::SingletonOptions>::ttl(_0, _1) }
fn f655(_0: treewarden_cluster::singleton::SingletonOptions, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_cluster::singleton::SingletonOptions { <treewarden_cluster::singleton::SingletonOptions>::lease_name(_0, _1) }
fn f656(it: treewarden_cluster::singleton::SingletonOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::convert::From<treewarden_cluster::singleton::SingletonConfig> { it }
use treewarden_cluster::singleton::Term as _;
fn f657(_epoch: u64) -> treewarden_cluster::singleton::Term { treewarden_cluster::singleton::Term { epoch: _epoch } }
fn f658(it: treewarden_cluster::singleton::Term) -> u64 { it.epoch }
fn f659<'this>(_0: &'this treewarden_cluster::singleton::Term) -> treewarden::lease::Token { <treewarden_cluster::singleton::Term>::token(_0) }
fn f660(it: treewarden_cluster::singleton::Term) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_cluster::transport as _;
use treewarden_cluster::transport::Arriving as _;
fn f661<This: treewarden_cluster::transport::Arriving>(_0: std::boxed::Box<This>) -> treewarden_cluster::transport::Boxed<'static, std::io::Result<treewarden_cluster::transport::Connection>> { <This as treewarden_cluster::transport::Arriving>::establish(_0) }
fn f662<This: treewarden_cluster::transport::Arriving>(_0: std::boxed::Box<This>, _1: & [u8]) { <This as treewarden_cluster::transport::Arriving>::turn_away(_0, _1) }
use treewarden_cluster::transport::BINDING_BYTES as _;
fn f663() -> usize { treewarden_cluster::transport::BINDING_BYTES }
use treewarden_cluster::transport::Boxed as _;
use treewarden_cluster::transport::Connection as _;
fn f664(_reader: treewarden_cluster::transport::Reader, _writer: treewarden_cluster::transport::Writer, _identity: std::option::Option<treewarden_cluster::transport::Identity>, _binding: [u8; 32]) -> treewarden_cluster::transport::Connection { treewarden_cluster::transport::Connection { reader: _reader, writer: _writer, identity: _identity, binding: _binding } }
fn f665(it: treewarden_cluster::transport::Connection) -> treewarden_cluster::transport::Reader { it.reader }
fn f666(it: treewarden_cluster::transport::Connection) -> treewarden_cluster::transport::Writer { it.writer }
fn f667(it: treewarden_cluster::transport::Connection) -> std::option::Option<treewarden_cluster::transport::Identity> { it.identity }
fn f668(it: treewarden_cluster::transport::Connection) -> [u8; 32] { it.binding }
fn f669(it: treewarden_cluster::transport::Connection) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_cluster::transport::Credentials as _;
fn f670<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> bool { <treewarden_cluster::transport::Credentials>::has_files(_0) }
fn f671<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> std::result::Result<bool, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::reload(_0) }
fn f672(_0: (impl std::convert::AsRef<std::path::Path>), _1: & str) -> std::result::Result<treewarden_cluster::transport::Credentials, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::from_dir(_0, _1) }
fn f673(_0: & std::path::Path, _1: & std::path::Path, _2: & std::path::Path) -> std::result::Result<treewarden_cluster::transport::Credentials, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::from_files(_0, _1, _2) }
fn f674(_0: & [u8], _1: & [u8], _2: & [u8]) -> std::result::Result<treewarden_cluster::transport::Credentials, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::from_pem(_0, _1, _2) }
fn f675(_0: std::vec::Vec<rustls_pki_types::CertificateDer<'static>>, _1: std::vec::Vec<rustls_pki_types::CertificateDer<'static>>, _2: rustls_pki_types::PrivateKeyDer<'static>) -> std::result::Result<treewarden_cluster::transport::Credentials, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::new(_0, _1, _2) }
fn f676<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> std::option::Option<std::time::Duration> { <treewarden_cluster::transport::Credentials>::starts_at(_0) }
fn f677<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> std::option::Option<std::time::Duration> { <treewarden_cluster::transport::Credentials>::ends_at(_0) }
fn f678<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> &'this treewarden_cluster::transport::Identity { <treewarden_cluster::transport::Credentials>::identity(_0) }
fn f679(it: treewarden_cluster::transport::Credentials) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_cluster::transport::CredentialsError as _;
fn f680(_path: std::path::PathBuf, _source: std::io::Error) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::Read { path: _path, source: _source } }
fn f681(_part: treewarden_cluster::transport::Part) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::Pem { part: _part } }
fn f682(_path: std::path::PathBuf, _part: treewarden_cluster::transport::Part) -> treewarden_cluster::transport::CredentialsError { treewarden_cluster::transport::CredentialsError::PemFile { path: _path, part: _part } }
use treewarden_cluster::transport::Direction as _;
use treewarden_cluster::transport::Gate as _;
use treewarden_cluster::transport::Identity as _;
fn f683(_cluster: std::string::String, _node: std::string::String) -> treewarden_cluster::transport::Identity { treewarden_cluster::transport::Identity { cluster: _cluster, node: _node } }
fn f684(it: treewarden_cluster::transport::Identity) -> std::string::String { it.cluster }
fn f685(it: treewarden_cluster::transport::Identity) -> std::string::String { it.node }
fn f686(_0: & str, _1: & str) -> std::result::Result<treewarden_cluster::transport::Identity, treewarden_cluster::transport::IdentityError> { <treewarden_cluster::transport::Identity>::new(_0, _1) }
fn f687<'this>(_0: &'this treewarden_cluster::transport::Identity) -> std::string::String { <treewarden_cluster::transport::Identity>::uri(_0) }
fn f688(_0: & rustls_pki_types::CertificateDer<'_>) -> std::result::Result<treewarden_cluster::transport::Identity, treewarden_cluster::transport::IdentityError> { <treewarden_cluster::transport::Identity>::of_certificate(_0) }
fn f689(it: treewarden_cluster::transport::Identity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_cluster::transport::IdentityError as _;
fn f690(_what: &'static str, _name: std::string::String) -> treewarden_cluster::transport::IdentityError { treewarden_cluster::transport::IdentityError::Name { what: _what, name: _name } }
fn f691() -> treewarden_cluster::transport::IdentityError { treewarden_cluster::transport::IdentityError::Malformed {  } }
fn f692() -> treewarden_cluster::transport::IdentityError { treewarden_cluster::transport::IdentityError::NotOneNode {  } }
fn f693(it: treewarden_cluster::transport::IdentityError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_cluster::transport::Impairment as _;
use treewarden_cluster::transport::Part as _;
fn f694() -> treewarden_cluster::transport::Part { treewarden_cluster::transport::Part::Authority {  } }
fn f695() -> treewarden_cluster::transport::Part { treewarden_cluster::transport::Part::Certificate {  } }
fn f696() -> treewarden_cluster::transport::Part { treewarden_cluster::transport::Part::Key {  } }
fn f697(it: treewarden_cluster::transport::Part) { match it { treewarden_cluster::transport::Part::Authority { .. } => {}, treewarden_cluster::transport::Part::Certificate { .. } => {}, treewarden_cluster::transport::Part::Key { .. } => {} } }
fn f698(it: treewarden_cluster::transport::Part) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_cluster::transport::Reader as _;
use treewarden_cluster::transport::Tcp as _;
fn f699(_0: tokio::net::TcpListener) -> treewarden_cluster::transport::Tcp { <treewarden_cluster::transport::Tcp>::new(_0) }
fn f700(it: treewarden_cluster::transport::Tcp) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_cluster::transport::Transport { it }
use treewarden_cluster::transport::Tls as _;
fn f701(_0: tokio::net::TcpListener, _1: treewarden_cluster::transport::Credentials) -> treewarden_cluster::transport::Tls { <treewarden_cluster::transport::Tls>::new(_0, _1) }
fn f702(it: treewarden_cluster::transport::Tls) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_cluster::transport::Transport { it }
use treewarden_cluster::transport::Transport as _;
fn f703<'this, This: treewarden_cluster::transport::Transport>(_0: &'this This, _1: std::net::SocketAddr) -> treewarden_cluster::transport::Boxed<'this, std::io::Result<treewarden_cluster::transport::Connection>> { <This as treewarden_cluster::transport::Transport>::dial(_0, _1) }
fn f704<'this, This: treewarden_cluster::transport::Transport>(_0: &'this This) -> treewarden_cluster::transport::Boxed<'this, std::io::Result<std::boxed::Box<(dyn treewarden_cluster::transport::Arriving)>>> { <This as treewarden_cluster::transport::Transport>::accept(_0) }
fn f705<'this, This: treewarden_cluster::transport::Transport>(_0: &'this This) -> std::io::Result<std::net::SocketAddr> { <This as treewarden_cluster::transport::Transport>::local_addr(_0) }
fn f706<'this, This: treewarden_cluster::transport::Transport>(_0: &'this This) { <This as treewarden_cluster::transport::Transport>::close(_0) }
use treewarden_cluster::transport::Writer as _;
