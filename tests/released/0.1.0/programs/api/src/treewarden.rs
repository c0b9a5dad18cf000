//! What `treewarden` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden::cluster as _;
use treewarden::cluster::Node as _;
use treewarden::cluster::NodeConfig as _;
use treewarden::cluster::NodeError as _;
use treewarden::cluster::agent as _;
use treewarden::cluster::agent::Agent as _;
use treewarden::cluster::agent::AgentConfig as _;
use treewarden::cluster::agent::AgentError as _;
use treewarden::cluster::agent::AgentHandle as _;
use treewarden::cluster::agent::AgentStats as _;
use treewarden::cluster::agent::CallError as _;
use treewarden::cluster::agent::DatagramTransport as _;
use treewarden::cluster::agent::Events as _;
use treewarden::cluster::agent::Notices as _;
use treewarden::cluster::agent::Preset as _;
use treewarden::cluster::agent::Rejoin as _;
use treewarden::cluster::agent::ResolveFuture as _;
use treewarden::cluster::agent::Resolver as _;
use treewarden::cluster::agent::Security as _;
use treewarden::cluster::agent::Seed as _;
use treewarden::cluster::agent::SeedError as _;
use treewarden::cluster::agent::SystemResolver as _;
use treewarden::cluster::agent::seeds_from_env as _;
use treewarden::cluster::datagram as _;
use treewarden::cluster::datagram::Courier as _;
use treewarden::cluster::datagram::Entropy as _;
use treewarden::cluster::datagram::GREETING as _;
use treewarden::cluster::datagram::Key as _;
use treewarden::cluster::datagram::KeyError as _;
use treewarden::cluster::datagram::Keyring as _;
use treewarden::cluster::datagram::Line as _;
use treewarden::cluster::datagram::NONCE_BYTES as _;
use treewarden::cluster::datagram::OPENING_BYTES as _;
use treewarden::cluster::datagram::OVERHEAD_BYTES_MAX as _;
use treewarden::cluster::datagram::Opened as _;
use treewarden::cluster::datagram::Refusal as _;
use treewarden::cluster::datagram::Refusals as _;
use treewarden::cluster::datagram::SEAL_BYTES as _;
use treewarden::cluster::datagram::opening as _;
use treewarden::cluster::datagram::read_opening as _;
use treewarden::cluster::groups as _;
use treewarden::cluster::groups::Address as _;
use treewarden::cluster::groups::Change as _;
use treewarden::cluster::groups::Changes as _;
use treewarden::cluster::groups::ClusterGroups as _;
use treewarden::cluster::groups::ClusterRef as _;
use treewarden::cluster::groups::ClusterTellError as _;
use treewarden::cluster::groups::ENTRIES_MAX as _;
use treewarden::cluster::groups::Found as _;
use treewarden::cluster::groups::GroupAskError as _;
use treewarden::cluster::groups::GroupError as _;
use treewarden::cluster::groups::GroupGather as _;
use treewarden::cluster::groups::GroupGathered as _;
use treewarden::cluster::groups::GroupRouteError as _;
use treewarden::cluster::groups::GroupRouter as _;
use treewarden::cluster::groups::GroupRouterBuilder as _;
use treewarden::cluster::groups::GroupTooFew as _;
use treewarden::cluster::groups::MemberLoad as _;
use treewarden::cluster::groups::TOPIC_BYTES_MAX as _;
use treewarden::cluster::membership as _;
use treewarden::cluster::membership::BootUid as _;
use treewarden::cluster::membership::CORDON as _;
use treewarden::cluster::membership::Claim as _;
use treewarden::cluster::membership::CommandError as _;
use treewarden::cluster::membership::Config as _;
use treewarden::cluster::membership::ConfigError as _;
use treewarden::cluster::membership::DownReason as _;
use treewarden::cluster::membership::Event as _;
use treewarden::cluster::membership::INCARNATION_MAX as _;
use treewarden::cluster::membership::Identity as _;
use treewarden::cluster::membership::Lifeguard as _;
use treewarden::cluster::membership::Machine as _;
use treewarden::cluster::membership::MemberInfo as _;
use treewarden::cluster::membership::Metadata as _;
use treewarden::cluster::membership::MetadataError as _;
use treewarden::cluster::membership::NAME_BYTES_MAX as _;
use treewarden::cluster::membership::NOTICES_OF_ONES_OWN_MAX as _;
use treewarden::cluster::membership::NOTICE_BYTES_MAX as _;
use treewarden::cluster::membership::NOTICE_NAME_BYTES_MAX as _;
use treewarden::cluster::membership::NameError as _;
use treewarden::cluster::membership::NodeId as _;
use treewarden::cluster::membership::NodeName as _;
use treewarden::cluster::membership::Notice as _;
use treewarden::cluster::membership::NoticeError as _;
use treewarden::cluster::membership::PACKET_BYTES_MIN as _;
use treewarden::cluster::membership::RECORD_BYTES_MAX as _;
use treewarden::cluster::membership::Record as _;
use treewarden::cluster::membership::Rng as _;
use treewarden::cluster::membership::State as _;
use treewarden::cluster::membership::Stats as _;
use treewarden::cluster::membership::StreamCall as _;
use treewarden::cluster::membership::Transmit as _;
use treewarden::cluster::membership::Update as _;
use treewarden::cluster::membership::wire as _;
use treewarden::cluster::membership::wire::BUCKETS as _;
use treewarden::cluster::membership::wire::Body as _;
use treewarden::cluster::membership::wire::Header as _;
use treewarden::cluster::membership::wire::Packet as _;
use treewarden::cluster::membership::wire::PacketError as _;
use treewarden::cluster::membership::wire::PacketWriter as _;
use treewarden::cluster::membership::wire::Phase as _;
use treewarden::cluster::membership::wire::VERSION_MAX as _;
use treewarden::cluster::membership::wire::VERSION_MIN as _;
use treewarden::cluster::membership::wire::VERSION_OF_NOTICES as _;
use treewarden::cluster::membership::wire::Versions as _;
use treewarden::cluster::membership::wire::record_bytes as _;
use treewarden::cluster::node as _;
use treewarden::cluster::node::Drained as _;
use treewarden::cluster::node::Key as _;
use treewarden::cluster::node::LinkSecurity as _;
use treewarden::cluster::node::Node as _;
use treewarden::cluster::node::NodeConfig as _;
use treewarden::cluster::node::NodeError as _;
use treewarden::cluster::node::NodeFileError as _;
use treewarden::cluster::node::Preset as _;
use treewarden::cluster::node::Protocol as _;
use treewarden::cluster::node::Rejoin as _;
use treewarden::cluster::node::Seed as _;
use treewarden::cluster::node::Wrong as _;
use treewarden::cluster::partition as _;
use treewarden::cluster::partition::DownAfter as _;
use treewarden::cluster::partition::DownAll as _;
use treewarden::cluster::partition::KeepMajority as _;
use treewarden::cluster::partition::KeepOldest as _;
use treewarden::cluster::partition::Lease as _;
use treewarden::cluster::partition::LeaseAnswer as _;
use treewarden::cluster::partition::LeaseFuture as _;
use treewarden::cluster::partition::LeaseMajority as _;
use treewarden::cluster::partition::OfTwo as _;
use treewarden::cluster::partition::PartitionPolicy as _;
use treewarden::cluster::partition::Patience as _;
use treewarden::cluster::partition::Peer as _;
use treewarden::cluster::partition::Restless as _;
use treewarden::cluster::partition::StaticQuorum as _;
use treewarden::cluster::partition::Undecided as _;
use treewarden::cluster::partition::Unreachable as _;
use treewarden::cluster::partition::Verdict as _;
use treewarden::cluster::partition::View as _;
use treewarden::cluster::remote as _;
use treewarden::cluster::remote::CodecError as _;
use treewarden::cluster::remote::DeliveryError as _;
use treewarden::cluster::remote::Directory as _;
use treewarden::cluster::remote::ExposeError as _;
use treewarden::cluster::remote::KEY_BYTES as _;
use treewarden::cluster::remote::Lane as _;
use treewarden::cluster::remote::LinkConfig as _;
use treewarden::cluster::remote::LinkConfigError as _;
use treewarden::cluster::remote::LinkCount as _;
use treewarden::cluster::remote::LinkCounters as _;
use treewarden::cluster::remote::LinkIdentity as _;
use treewarden::cluster::remote::LinkKeys as _;
use treewarden::cluster::remote::Links as _;
use treewarden::cluster::remote::LinksError as _;
use treewarden::cluster::remote::Location as _;
use treewarden::cluster::remote::OpenRefusal as _;
use treewarden::cluster::remote::PROTOCOL as _;
use treewarden::cluster::remote::PROTOCOL_MIN as _;
use treewarden::cluster::remote::Payload as _;
use treewarden::cluster::remote::Refusal as _;
use treewarden::cluster::remote::RemoteAsk as _;
use treewarden::cluster::remote::RemoteAskError as _;
use treewarden::cluster::remote::RemoteDelivery as _;
use treewarden::cluster::remote::RemoteMessage as _;
use treewarden::cluster::remote::RemoteMonitor as _;
use treewarden::cluster::remote::RemoteRef as _;
use treewarden::cluster::remote::RemoteTell as _;
use treewarden::cluster::remote::RemoteTellError as _;
use treewarden::cluster::remote::SharedBytes as _;
use treewarden::cluster::remote::TARGET_BYTES_MAX as _;
use treewarden::cluster::remote::UnknownTarget as _;
use treewarden::cluster::remote::Window as _;
use treewarden::cluster::remote::frame as _;
use treewarden::cluster::remote::frame::Decoder as _;
use treewarden::cluster::remote::frame::FRAGMENT_BYTES as _;
use treewarden::cluster::remote::frame::FRAME_BYTES_MAX as _;
use treewarden::cluster::remote::frame::FRAMING as _;
use treewarden::cluster::remote::frame::Frame as _;
use treewarden::cluster::remote::frame::FrameError as _;
use treewarden::cluster::remote::frame::HANDSHAKE_FRAME_BYTES_MAX as _;
use treewarden::cluster::remote::frame::Hello as _;
use treewarden::cluster::remote::frame::LENGTH_BYTES as _;
use treewarden::cluster::remote::frame::Messages as _;
use treewarden::cluster::remote::frame::MessagesIter as _;
use treewarden::cluster::remote::frame::Nack as _;
use treewarden::cluster::remote::frame::NoAnswer as _;
use treewarden::cluster::remote::frame::OpenRefusal as _;
use treewarden::cluster::remote::frame::Refusal as _;
use treewarden::cluster::remote::frame::Welcome as _;
use treewarden::cluster::remote::frame::WireContext as _;
use treewarden::cluster::remote::frame::WireDelivery as _;
use treewarden::cluster::remote::frame::WireExit as _;
use treewarden::cluster::remote::frame::encode as _;
use treewarden::cluster::remote::from_postcard as _;
use treewarden::cluster::singleton as _;
use treewarden::cluster::singleton::Duty as _;
use treewarden::cluster::singleton::Machine as _;
use treewarden::cluster::singleton::SingletonConfig as _;
use treewarden::cluster::singleton::Term as _;
use treewarden::cluster::singleton::Verdict as _;
use treewarden::cluster::singleton::Voter as _;
use treewarden::cluster::transport as _;
use treewarden::cluster::transport::Arriving as _;
use treewarden::cluster::transport::BINDING_BYTES as _;
use treewarden::cluster::transport::Boxed as _;
use treewarden::cluster::transport::Connection as _;
use treewarden::cluster::transport::Credentials as _;
use treewarden::cluster::transport::CredentialsError as _;
use treewarden::cluster::transport::Gate as _;
use treewarden::cluster::transport::Identity as _;
use treewarden::cluster::transport::IdentityError as _;
use treewarden::cluster::transport::Part as _;
use treewarden::cluster::transport::Reader as _;
use treewarden::cluster::transport::Tcp as _;
use treewarden::cluster::transport::Tls as _;
use treewarden::cluster::transport::Transport as _;
use treewarden::cluster::transport::Writer as _;
use treewarden::placement as _;
use treewarden::placement::Command as _;
fn f1(_item: std::string::String, _node: treewarden_cluster::membership::NodeId) -> treewarden::placement::Command { treewarden::placement::Command::Start { item: _item, node: _node } }
fn f2(_item: std::string::String, _node: treewarden_cluster::membership::NodeId) -> treewarden::placement::Command { treewarden::placement::Command::Stop { item: _item, node: _node } }
fn f3(it: treewarden::placement::Command) { match it { treewarden::placement::Command::Start { .. } => {}, treewarden::placement::Command::Stop { .. } => {} } }
fn f4(it: treewarden::placement::Command) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord { it }
use treewarden::placement::Item as _;
fn f5(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::convert::Into<std::string::String>), _2: & (impl serde::ser::Serialize)) -> std::result::Result<treewarden::placement::Item, std::string::String> { <treewarden::placement::Item>::new(_0, _1, _2) }
fn f6(_0: treewarden::placement::Item, _1: usize) -> treewarden::placement::Item { <treewarden::placement::Item>::replicas(_0, _1) }
fn f7(it: treewarden::placement::Item) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden::placement::KeeperConfig as _;
fn f8(_singleton: treewarden_cluster::singleton::SingletonConfig, _pace: treewarden::placement::Pace) -> treewarden::placement::KeeperConfig { treewarden::placement::KeeperConfig { singleton: _singleton, pace: _pace } }
fn f9(it: treewarden::placement::KeeperConfig) -> treewarden_cluster::singleton::SingletonConfig { it.singleton }
fn f10(it: treewarden::placement::KeeperConfig) -> treewarden::placement::Pace { it.pace }
fn f11(_0: std::time::Duration) -> treewarden::placement::KeeperConfig { <treewarden::placement::KeeperConfig>::new(_0) }
fn f12(it: treewarden::placement::KeeperConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden::placement::Kinds as _;
fn f13() -> treewarden::placement::Kinds { <treewarden::placement::Kinds>::new() }
fn f14<M: treewarden_cluster::remote::RemoteMessage, A: serde::de::DeserializeOwned>(_0: treewarden::placement::Kinds, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::ops::Fn(& str, A) -> treewarden_supervisor::Child + std::marker::Send + std::marker::Sync + 'static)) -> treewarden::placement::Kinds { <treewarden::placement::Kinds>::actor::<M, A>(_0, _1, _2) }
fn f15(_0: treewarden::placement::Kinds, _1: usize) -> treewarden::placement::Kinds { <treewarden::placement::Kinds>::children_max(_0, _1) }
fn f16(it: treewarden::placement::Kinds) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden::placement::Pace as _;
fn f17(_settling: std::time::Duration, _starts_max: usize, _started_within: std::time::Duration, _visible_within: std::time::Duration, _retry_after: std::time::Duration) -> treewarden::placement::Pace { treewarden::placement::Pace { settling: _settling, starts_max: _starts_max, started_within: _started_within, visible_within: _visible_within, retry_after: _retry_after } }
fn f18(it: treewarden::placement::Pace) -> std::time::Duration { it.settling }
fn f19(it: treewarden::placement::Pace) -> usize { it.starts_max }
fn f20(it: treewarden::placement::Pace) -> std::time::Duration { it.started_within }
fn f21(it: treewarden::placement::Pace) -> std::time::Duration { it.visible_within }
fn f22(it: treewarden::placement::Pace) -> std::time::Duration { it.retry_after }
fn f23(it: treewarden::placement::Pace) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden::placement::Place as _;
use treewarden::placement::Planner as _;
fn f24(_0: std::vec::Vec<treewarden::placement::Wanted>, _1: treewarden::placement::Pace) -> treewarden::placement::Planner { <treewarden::placement::Planner>::new(_0, _1) }
fn f25<'this>(_0: &'this mut treewarden::placement::Planner, _1: std::time::Duration, _2: & treewarden::placement::Command, _3: bool) { <treewarden::placement::Planner>::ended(_0, _1, _2, _3) }
fn f26<'this>(_0: &'this treewarden::placement::Planner) -> std::option::Option<std::time::Duration> { <treewarden::placement::Planner>::poll_timeout(_0) }
fn f27<'this>(_0: &'this mut treewarden::placement::Planner, _1: std::time::Duration, _2: & [treewarden::placement::Site], _3: & std::collections::btree_set::BTreeSet<treewarden::placement::Place>) -> std::vec::Vec<treewarden::placement::Command> { <treewarden::placement::Planner>::observe(_0, _1, _2, _3) }
fn f28(it: treewarden::placement::Planner) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden::placement::Refusal as _;
fn f29() -> treewarden::placement::Refusal { treewarden::placement::Refusal::UnknownKind {  } }
fn f30() -> treewarden::placement::Refusal { treewarden::placement::Refusal::BadArguments {  } }
fn f31(_address: treewarden_cluster::groups::Address) -> treewarden::placement::Refusal { treewarden::placement::Refusal::AlreadyRunning { address: _address } }
fn f32(_children_max: usize) -> treewarden::placement::Refusal { treewarden::placement::Refusal::TooMany { children_max: _children_max } }
fn f33() -> treewarden::placement::Refusal { treewarden::placement::Refusal::Draining {  } }
fn f34() -> treewarden::placement::Refusal { treewarden::placement::Refusal::Cordoned {  } }
fn f35() -> treewarden::placement::Refusal { treewarden::placement::Refusal::Outdated {  } }
fn f36(_reason: std::string::String) -> treewarden::placement::Refusal { treewarden::placement::Refusal::Failed { reason: _reason } }
fn f37(it: treewarden::placement::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::fmt::Display + std::error::Error { it }
fn f38<'de>(it: treewarden::placement::Refusal) -> impl serde::de::Deserialize<'de> { it }
use treewarden::placement::Site as _;
fn f39(_node: treewarden_cluster::membership::NodeId, _zone: std::string::String, _standing: treewarden::placement::Standing) -> treewarden::placement::Site { treewarden::placement::Site { node: _node, zone: _zone, standing: _standing } }
fn f40(it: treewarden::placement::Site) -> treewarden_cluster::membership::NodeId { it.node }
fn f41(it: treewarden::placement::Site) -> std::string::String { it.zone }
fn f42(it: treewarden::placement::Site) -> treewarden::placement::Standing { it.standing }
fn f43(it: treewarden::placement::Site) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden::placement::Standing as _;
fn f44() -> treewarden::placement::Standing { treewarden::placement::Standing::Open {  } }
fn f45() -> treewarden::placement::Standing { treewarden::placement::Standing::Cordoned {  } }
fn f46() -> treewarden::placement::Standing { treewarden::placement::Standing::Draining {  } }
fn f47() -> treewarden::placement::Standing { treewarden::placement::Standing::Unreachable {  } }
fn f48(it: treewarden::placement::Standing) { match it { treewarden::placement::Standing::Open { .. } => {}, treewarden::placement::Standing::Cordoned { .. } => {}, treewarden::placement::Standing::Draining { .. } => {}, treewarden::placement::Standing::Unreachable { .. } => {} } }
fn f49(it: treewarden::placement::Standing) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden::placement::StartError as _;
fn f50(_0: treewarden::placement::Refusal) -> treewarden::placement::StartError { treewarden::placement::StartError::Refused { 0: _0 } }
fn f51(_error: std::string::String) -> treewarden::placement::StartError { treewarden::placement::StartError::Arguments { error: _error } }
fn f52(_0: treewarden_cluster::remote::RemoteAskError) -> treewarden::placement::StartError { treewarden::placement::StartError::NoAnswer { 0: _0 } }
fn f53(it: treewarden::placement::StartError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden::placement::Wanted as _;
fn f54(_name: std::string::String, _replicas: usize) -> treewarden::placement::Wanted { treewarden::placement::Wanted { name: _name, replicas: _replicas } }
fn f55(it: treewarden::placement::Wanted) -> std::string::String { it.name }
fn f56(it: treewarden::placement::Wanted) -> usize { it.replicas }
fn f57(it: treewarden::placement::Wanted) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden::placement::cordon as _;
async fn f58(_0: & treewarden_cluster::Node, _1: & str) -> std::result::Result<(), treewarden_cluster::agent::CallError> { treewarden::placement::cordon(_0, _1).await }
use treewarden::placement::drain as _;
async fn f59(_0: & treewarden_cluster::Node, _1: std::time::Duration) -> std::result::Result<usize, treewarden_cluster::agent::CallError> { treewarden::placement::drain(_0, _1).await }
use treewarden::placement::host as _;
fn f60(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: std::sync::Arc<treewarden_cluster::Node>, _2: treewarden::placement::Kinds) -> treewarden_supervisor::Child { treewarden::placement::host(_0, _1, _2) }
use treewarden::placement::keeper as _;
fn f61(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: std::sync::Arc<treewarden_cluster::Node>, _2: treewarden::placement::KeeperConfig, _3: std::vec::Vec<treewarden::placement::Item>) -> treewarden_supervisor::Child { treewarden::placement::keeper(_0, _1, _2, _3) }
use treewarden::placement::start as _;
async fn f62<M: treewarden_cluster::remote::RemoteMessage>(_0: & treewarden_cluster::Node, _1: & treewarden_cluster::membership::NodeId, _2: & str, _3: & str, _4: & (impl serde::ser::Serialize), _5: std::time::Duration) -> std::result::Result<treewarden_cluster::remote::RemoteRef<M>, treewarden::placement::StartError> { treewarden::placement::start::<M>(_0, _1, _2, _3, _4, _5).await }
use treewarden::placement::stop as _;
async fn f63(_0: & treewarden_cluster::Node, _1: & treewarden_cluster::membership::NodeId, _2: & str, _3: std::time::Duration) -> std::result::Result<bool, treewarden_cluster::remote::RemoteAskError> { treewarden::placement::stop(_0, _1, _2, _3).await }
use treewarden::placement::uncordon as _;
async fn f64(_0: & treewarden_cluster::Node) -> std::result::Result<(), treewarden_cluster::agent::CallError> { treewarden::placement::uncordon(_0).await }
use treewarden::prelude as _;
use treewarden::prelude::Actor as _;
use treewarden::prelude::ActorRef as _;
use treewarden::prelude::AskError as _;
use treewarden::prelude::Backoff as _;
use treewarden::prelude::Child as _;
use treewarden::prelude::Context as _;
use treewarden::prelude::ExitReason as _;
use treewarden::prelude::Failure as _;
use treewarden::prelude::Init as _;
use treewarden::prelude::Mailbox as _;
use treewarden::prelude::Overflow as _;
use treewarden::prelude::Pool as _;
use treewarden::prelude::Reply as _;
use treewarden::prelude::Restart as _;
use treewarden::prelude::Router as _;
use treewarden::prelude::Routing as _;
use treewarden::prelude::Shutdown as _;
use treewarden::prelude::SpawnOptions as _;
use treewarden::prelude::Supervisor as _;
use treewarden::prelude::System as _;
use treewarden::prelude::TaskContext as _;
use treewarden::prelude::TellError as _;
use treewarden::prelude::Tree as _;
use treewarden::resilience as _;
use treewarden::resilience::ConfigError as _;
use treewarden::resilience::Dice as _;
use treewarden::resilience::IdempotencyKey as _;
use treewarden::resilience::backoff as _;
use treewarden::resilience::backoff::Backoff as _;
use treewarden::resilience::backoff::BackoffConfig as _;
use treewarden::resilience::backoff::Delays as _;
use treewarden::resilience::backoff::Jitter as _;
use treewarden::resilience::breaker as _;
use treewarden::resilience::breaker::Breaker as _;
use treewarden::resilience::breaker::BreakerConfig as _;
use treewarden::resilience::breaker::CallError as _;
use treewarden::resilience::breaker::Cause as _;
use treewarden::resilience::breaker::Counts as _;
use treewarden::resilience::breaker::Permit as _;
use treewarden::resilience::breaker::Rejected as _;
use treewarden::resilience::breaker::State as _;
use treewarden::resilience::breaker::Transition as _;
use treewarden::resilience::budget as _;
use treewarden::resilience::budget::Budget as _;
use treewarden::resilience::budget::BudgetConfig as _;
use treewarden::resilience::budget::BudgetExhausted as _;
use treewarden::resilience::bulkhead as _;
use treewarden::resilience::bulkhead::Acquire as _;
use treewarden::resilience::bulkhead::Bulkhead as _;
use treewarden::resilience::bulkhead::BulkheadConfig as _;
use treewarden::resilience::bulkhead::Full as _;
use treewarden::resilience::bulkhead::Permit as _;
use treewarden::resilience::degradation as _;
use treewarden::resilience::degradation::Degradation as _;
use treewarden::resilience::degradation::DegradationConfig as _;
use treewarden::resilience::degradation::Feature as _;
use treewarden::resilience::degradation::Importance as _;
use treewarden::resilience::degradation::LevelChange as _;
use treewarden::resilience::degradation::Switch as _;
use treewarden::resilience::degradation::UnknownFeature as _;
use treewarden::resilience::fallback as _;
use treewarden::resilience::fallback::Answer as _;
use treewarden::resilience::fallback::LastGood as _;
use treewarden::resilience::fallback::LastGoodConfig as _;
use treewarden::resilience::fallback::Source as _;
use treewarden::resilience::fallback::or_else as _;
use treewarden::resilience::hedge as _;
use treewarden::resilience::hedge::Hedge as _;
use treewarden::resilience::hedge::HedgeConfig as _;
use treewarden::resilience::hedge::HedgeDelay as _;
use treewarden::resilience::hedge::Race as _;
use treewarden::resilience::idempotency as _;
use treewarden::resilience::idempotency::Begin as _;
use treewarden::resilience::idempotency::IdempotencyConfig as _;
use treewarden::resilience::idempotency::IdempotencyKey as _;
use treewarden::resilience::idempotency::IdempotencyStore as _;
use treewarden::resilience::idempotency::Operation as _;
use treewarden::resilience::limiter as _;
use treewarden::resilience::limiter::Algorithm as _;
use treewarden::resilience::limiter::InFlight as _;
use treewarden::resilience::limiter::LimitedError as _;
use treewarden::resilience::limiter::Limiter as _;
use treewarden::resilience::limiter::LimiterConfig as _;
use treewarden::resilience::limiter::Saturated as _;
use treewarden::resilience::rate as _;
use treewarden::resilience::rate::Limited as _;
use treewarden::resilience::rate::Rate as _;
use treewarden::resilience::rate::RateConfig as _;
use treewarden::resilience::retry as _;
use treewarden::resilience::retry::Attempt as _;
use treewarden::resilience::retry::Class as _;
use treewarden::resilience::retry::Decision as _;
use treewarden::resilience::retry::Failed as _;
use treewarden::resilience::retry::GiveUp as _;
use treewarden::resilience::retry::Idempotency as _;
use treewarden::resilience::retry::Operation as _;
use treewarden::resilience::retry::Retry as _;
use treewarden::resilience::retry::RetryConfig as _;
use treewarden::resilience::retry::RetryError as _;
use treewarden::resilience::throttle as _;
use treewarden::resilience::throttle::Throttle as _;
use treewarden::resilience::throttle::ThrottleConfig as _;
use treewarden::resilience::throttle::ThrottleError as _;
use treewarden::resilience::throttle::Throttled as _;
use treewarden::resilience::timeout as _;
use treewarden::resilience::timeout::Deadline as _;
use treewarden::resilience::timeout::DeadlineOver as _;
use treewarden::runtime as _;
use treewarden::runtime::Actor as _;
use treewarden::runtime::ActorId as _;
use treewarden::runtime::ActorRef as _;
use treewarden::runtime::ActorSink as _;
use treewarden::runtime::AddressState as _;
use treewarden::runtime::Ask as _;
use treewarden::runtime::AskError as _;
use treewarden::runtime::AskService as _;
use treewarden::runtime::Attachment as _;
use treewarden::runtime::Broadcast as _;
use treewarden::runtime::ByClass as _;
use treewarden::runtime::Context as _;
use treewarden::runtime::Criticality as _;
use treewarden::runtime::DeadLetter as _;
use treewarden::runtime::DeadLetterReason as _;
use treewarden::runtime::DeadLetters as _;
use treewarden::runtime::Deliver as _;
use treewarden::runtime::Ejection as _;
use treewarden::runtime::ExitReason as _;
use treewarden::runtime::Failure as _;
use treewarden::runtime::Gather as _;
use treewarden::runtime::Gathered as _;
use treewarden::runtime::GroupChange as _;
use treewarden::runtime::GroupEvent as _;
use treewarden::runtime::Groups as _;
use treewarden::runtime::HandlerBudget as _;
use treewarden::runtime::HandlerOverran as _;
use treewarden::runtime::Init as _;
use treewarden::runtime::Inspect as _;
use treewarden::runtime::Leaving as _;
use treewarden::runtime::LookupError as _;
use treewarden::runtime::Mailbox as _;
use treewarden::runtime::MailboxLoad as _;
use treewarden::runtime::Measure as _;
use treewarden::runtime::MessageContext as _;
use treewarden::runtime::MissedTicks as _;
use treewarden::runtime::Monitor as _;
use treewarden::runtime::MonitorEvent as _;
use treewarden::runtime::MonitorHandle as _;
use treewarden::runtime::NameTaken as _;
use treewarden::runtime::NodeSnapshot as _;
use treewarden::runtime::Observed as _;
use treewarden::runtime::OnFull as _;
use treewarden::runtime::Overflow as _;
use treewarden::runtime::OverflowPolicy as _;
use treewarden::runtime::Overrun as _;
use treewarden::runtime::Panic as _;
use treewarden::runtime::PeakEwma as _;
use treewarden::runtime::Placement as _;
use treewarden::runtime::Published as _;
use treewarden::runtime::PushError as _;
use treewarden::runtime::Receipt as _;
use treewarden::runtime::ReceiverStream as _;
use treewarden::runtime::Recipient as _;
use treewarden::runtime::RecipientTell as _;
use treewarden::runtime::Registry as _;
use treewarden::runtime::Reply as _;
use treewarden::runtime::Root as _;
use treewarden::runtime::RootAttachment as _;
use treewarden::runtime::RouteError as _;
use treewarden::runtime::RoutedAsk as _;
use treewarden::runtime::RoutedAskError as _;
use treewarden::runtime::Router as _;
use treewarden::runtime::RouterBuilder as _;
use treewarden::runtime::Routing as _;
use treewarden::runtime::Shedding as _;
use treewarden::runtime::SlowSubscriber as _;
use treewarden::runtime::Snapshot as _;
use treewarden::runtime::SpawnError as _;
use treewarden::runtime::SpawnOptions as _;
use treewarden::runtime::Stash as _;
use treewarden::runtime::StashFull as _;
use treewarden::runtime::Subscription as _;
use treewarden::runtime::Suspect as _;
use treewarden::runtime::System as _;
use treewarden::runtime::SystemBuilder as _;
use treewarden::runtime::Task as _;
use treewarden::runtime::Tell as _;
use treewarden::runtime::TellAllError as _;
use treewarden::runtime::TellError as _;
use treewarden::runtime::Timer as _;
use treewarden::runtime::TooFew as _;
use treewarden::runtime::Topic as _;
use treewarden::runtime::Turnstile as _;
use treewarden::runtime::Unsent as _;
use treewarden::runtime::WeakActorRef as _;
use treewarden::runtime::WeighsOtherMessages as _;
use treewarden::runtime::Whereabouts as _;
use treewarden::runtime::Work as _;
use treewarden::runtime::WorkCounts as _;
use treewarden::runtime::WorkQueue as _;
use treewarden::runtime::WorkQueueBuilder as _;
use treewarden::runtime::WorkerLoad as _;
use treewarden::runtime::host as _;
use treewarden::runtime::host::HostHandle as _;
use treewarden::runtime::host::HostSpec as _;
use treewarden::runtime::host::Life as _;
use treewarden::runtime::host::Observer as _;
use treewarden::runtime::host::thread_of as _;
use treewarden::runtime::of_receiver as _;
use treewarden::runtime::record_panic_locations as _;
use treewarden::runtime::routing as _;
use treewarden::runtime::routing::Candidates as _;
use treewarden::runtime::routing::Draw as _;
use treewarden::runtime::routing::Health as _;
use treewarden::runtime::routing::Latency as _;
use treewarden::runtime::routing::Need as _;
use treewarden::runtime::routing::choose as _;
use treewarden::runtime::routing::collect as _;
use treewarden::runtime::routing::hash_of as _;
use treewarden::runtime::routing::mix as _;
use treewarden::runtime::wire as _;
use treewarden::runtime::wire::Export as _;
use treewarden::runtime::wire::Import as _;
use treewarden::runtime::wire::ReplySink as _;
use treewarden::runtime::wire::ReplySource as _;
use treewarden::runtime::wire::receive as _;
use treewarden::runtime::wire::ship as _;
use treewarden::singleton as _;
use treewarden::singleton::child as _;
fn f65(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: std::sync::Arc<treewarden_cluster::Node>, _2: treewarden_cluster::singleton::SingletonConfig, _3: (impl std::ops::Fn(treewarden_cluster::singleton::Term) -> treewarden_supervisor::Supervisor + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_supervisor::Child { treewarden::singleton::child(_0, _1, _2, _3) }
use treewarden::supervisor as _;
use treewarden::supervisor::AdminError as _;
use treewarden::supervisor::AutoShutdown as _;
use treewarden::supervisor::Autoscale as _;
use treewarden::supervisor::Backoff as _;
use treewarden::supervisor::BlockingContext as _;
use treewarden::supervisor::CallError as _;
use treewarden::supervisor::Changed as _;
use treewarden::supervisor::Child as _;
use treewarden::supervisor::ChildCounts as _;
use treewarden::supervisor::ChildHandle as _;
use treewarden::supervisor::ChildInfo as _;
use treewarden::supervisor::ChildKey as _;
use treewarden::supervisor::ChildKind as _;
use treewarden::supervisor::ChildPlace as _;
use treewarden::supervisor::ChildRole as _;
use treewarden::supervisor::Escalation as _;
use treewarden::supervisor::Found as _;
use treewarden::supervisor::GaveUp as _;
use treewarden::supervisor::Limit as _;
use treewarden::supervisor::Output as _;
use treewarden::supervisor::PartitionSupervisor as _;
use treewarden::supervisor::Partitions as _;
use treewarden::supervisor::PhaseReport as _;
use treewarden::supervisor::PlanReport as _;
use treewarden::supervisor::Pool as _;
use treewarden::supervisor::Process as _;
use treewarden::supervisor::ProcessFailed as _;
use treewarden::supervisor::QueueFate as _;
use treewarden::supervisor::Report as _;
use treewarden::supervisor::Resolution as _;
use treewarden::supervisor::Restart as _;
use treewarden::supervisor::Shutdown as _;
use treewarden::supervisor::ShutdownPlan as _;
use treewarden::supervisor::ShutdownReport as _;
use treewarden::supervisor::Signal as _;
use treewarden::supervisor::SpecError as _;
use treewarden::supervisor::Stall as _;
use treewarden::supervisor::StartError as _;
use treewarden::supervisor::Status as _;
use treewarden::supervisor::Supervisor as _;
use treewarden::supervisor::Target as _;
use treewarden::supervisor::TaskContext as _;
use treewarden::supervisor::Tree as _;
use treewarden::supervisor::TreeEvent as _;
use treewarden::supervisor::Workers as _;
use treewarden::supervisor::terminated as _;
use treewarden::testkit as _;
use treewarden::testkit::Crash as _;
use treewarden::testkit::DeadLetterProbe as _;
use treewarden::testkit::Env as _;
use treewarden::testkit::Failed as _;
use treewarden::testkit::Fault as _;
use treewarden::testkit::FaultPlan as _;
use treewarden::testkit::Faulty as _;
use treewarden::testkit::FaultyStart as _;
use treewarden::testkit::Injected as _;
use treewarden::testkit::Probe as _;
use treewarden::testkit::Run as _;
use treewarden::testkit::Seeds as _;
use treewarden::testkit::When as _;
use treewarden::testkit::expect_end as _;
use treewarden::testkit::run as _;
use treewarden::testkit::settle as _;
