//! What `treewarden` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden::HealthChecks as _;
fn f1<'this>(_0: &'this treewarden::HealthChecks, _1: (impl std::ops::Fn() -> std::option::Option<std::vec::Vec<treewarden::HealthProblem>> + std::marker::Send + std::marker::Sync + 'static)) { <treewarden::HealthChecks>::add(_0, _1) }
fn f2<'this>(_0: &'this treewarden::HealthChecks) -> std::vec::Vec<treewarden::HealthProblem> { <treewarden::HealthChecks>::read(_0) }
fn f3<'this>(_0: &'this treewarden::HealthChecks) -> bool { <treewarden::HealthChecks>::is_ready(_0) }
fn f4(it: treewarden::HealthChecks) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden::HealthProblem as _;
fn f5(it: treewarden::HealthProblem) -> std::string::String { it.component }
fn f6(it: treewarden::HealthProblem) -> std::string::String { it.reason }
fn f7(it: treewarden::HealthProblem) -> std::option::Option<std::string::String> { it.detail }
fn f8(it: treewarden::HealthProblem) -> bool { it.blocks_readiness }
fn f9(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::convert::Into<std::string::String>)) -> treewarden::HealthProblem { <treewarden::HealthProblem>::not_ready(_0, _1) }
fn f10(_0: (impl std::convert::Into<std::string::String>), _1: (impl std::convert::Into<std::string::String>)) -> treewarden::HealthProblem { <treewarden::HealthProblem>::degraded(_0, _1) }
fn f11(_0: treewarden::HealthProblem, _1: (impl std::fmt::Display)) -> treewarden::HealthProblem { <treewarden::HealthProblem>::with_detail(_0, _1) }
fn f12(it: treewarden::HealthProblem) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden::Stored as _;
fn f13<'this, This: treewarden::Stored>(_0: &'this This) -> (&'static str,u32,) { <This as treewarden::Stored>::format(_0) }
fn f14<'this, This: treewarden::Stored>(_0: &'this This, _1: & mut std::vec::Vec<u8>) -> std::result::Result<(), treewarden_persistence::actor::CodecError> { <This as treewarden::Stored>::encode(_0, _1) }
fn f15<This: treewarden::Stored>(_0: & str, _1: u32, _2: & [u8]) -> std::result::Result<This, treewarden_persistence::actor::CodecError> { <This as treewarden::Stored>::decode(_0, _1, _2) }
use treewarden::app as _;
use treewarden::app::ActivityContext as _;
use treewarden::app::ActivityError as _;
use treewarden::app::ActivityFn as _;
use treewarden::app::ActivityOptions as _;
use treewarden::app::Admin as _;
use treewarden::app::App as _;
use treewarden::app::AppConfig as _;
use treewarden::app::AppError as _;
use treewarden::app::Call as _;
use treewarden::app::CallError as _;
use treewarden::app::Context as _;
use treewarden::app::Deliveries as _;
use treewarden::app::Delivery as _;
use treewarden::app::DurableEntity as _;
use treewarden::app::Entities as _;
use treewarden::app::EntityOptions as _;
use treewarden::app::EntityRef as _;
use treewarden::app::FormatStatus as _;
use treewarden::app::IdempotencyKey as _;
use treewarden::app::Index as _;
use treewarden::app::IndexKey as _;
use treewarden::app::IndexQuery as _;
use treewarden::app::IntoKey as _;
use treewarden::app::Model as _;
use treewarden::app::NotDelivered as _;
use treewarden::app::OutboxHandler as _;
use treewarden::app::Outcome as _;
use treewarden::app::Page as _;
use treewarden::app::PageRequest as _;
use treewarden::app::Position as _;
use treewarden::app::PostgresReadModel as _;
use treewarden::app::PostgresTarget as _;
use treewarden::app::Presence as _;
use treewarden::app::ProgressError as _;
use treewarden::app::ReadModel as _;
use treewarden::app::ReadModelError as _;
use treewarden::app::ReadModelOptions as _;
use treewarden::app::ReadModelStatus as _;
use treewarden::app::Schedule as _;
use treewarden::app::ScheduleError as _;
use treewarden::app::SenderOptions as _;
use treewarden::app::ServerSentEvents as _;
use treewarden::app::ShutdownSignal as _;
use treewarden::app::Snapshots as _;
use treewarden::app::StdError as _;
use treewarden::app::StdErrorExt as _;
use treewarden::app::Stored as _;
use treewarden::app::Subscribe as _;
use treewarden::app::Subscription as _;
use treewarden::app::SubscriptionError as _;
use treewarden::app::Suspect as _;
use treewarden::app::Update as _;
use treewarden::app::View as _;
use treewarden::app::WriteToken as _;
use treewarden::app::prelude as _;
use treewarden::app::prelude::ActivityContext as _;
use treewarden::app::prelude::ActivityError as _;
use treewarden::app::prelude::ActivityOptions as _;
use treewarden::app::prelude::App as _;
use treewarden::app::prelude::AppConfig as _;
use treewarden::app::prelude::CallError as _;
use treewarden::app::prelude::Context as _;
use treewarden::app::prelude::Delivery as _;
use treewarden::app::prelude::Entities as _;
use treewarden::app::prelude::EntityOptions as _;
use treewarden::app::prelude::Failure as _;
use treewarden::app::prelude::IdempotencyKey as _;
use treewarden::app::prelude::Index as _;
use treewarden::app::prelude::NotDelivered as _;
use treewarden::app::prelude::Outcome as _;
use treewarden::app::prelude::Page as _;
use treewarden::app::prelude::PageRequest as _;
use treewarden::app::prelude::Position as _;
use treewarden::app::prelude::Presence as _;
use treewarden::app::prelude::Schedule as _;
use treewarden::app::prelude::ServerSentEvents as _;
use treewarden::app::prelude::ShutdownSignal as _;
use treewarden::app::prelude::StdErrorExt as _;
use treewarden::app::prelude::Stored as _;
use treewarden::app::prelude::Subscribe as _;
use treewarden::app::prelude::SubscriptionError as _;
use treewarden::app::prelude::View as _;
use treewarden::app::prelude::WriteToken as _;
use treewarden::app::testkit as _;
use treewarden::app::testkit::NodeFault as _;
use treewarden::app::testkit::Simulation as _;
use treewarden::app::testkit::SimulationRun as _;
use treewarden::app::testkit::TestClient as _;
use treewarden::app::testkit::TestCluster as _;
use treewarden::app::testkit::TestClusterBuilder as _;
use treewarden::app::testkit::TestDatabase as _;
use treewarden::app::testkit::simulate as _;
use treewarden::chaos as _;
use treewarden::chaos::BeginError as _;
use treewarden::chaos::Begun as _;
use treewarden::chaos::Chaos as _;
use treewarden::chaos::Experiment as _;
use treewarden::chaos::FaultId as _;
use treewarden::chaos::FieldError as _;
use treewarden::chaos::Monkey as _;
use treewarden::chaos::MonkeyError as _;
use treewarden::chaos::Order as _;
use treewarden::chaos::Settings as _;
use treewarden::chaos::SettingsError as _;
use treewarden::chaos::Window as _;
use treewarden::chaos::WindowError as _;
use treewarden::chaos::experiment as _;
use treewarden::chaos::experiment::Conclusion as _;
use treewarden::chaos::experiment::Experiment as _;
use treewarden::chaos::experiment::FaultReport as _;
use treewarden::chaos::experiment::FileError as _;
use treewarden::chaos::experiment::MeasureReport as _;
use treewarden::chaos::experiment::Moment as _;
use treewarden::chaos::experiment::Report as _;
use treewarden::chaos::experiment::RunError as _;
use treewarden::chaos::experiment::Spread as _;
use treewarden::chaos::experiment::register_reports as _;
use treewarden::chaos::experiment::show_reports as _;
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
use treewarden::cluster::agent::Direction as _;
use treewarden::cluster::agent::Events as _;
use treewarden::cluster::agent::Gate as _;
use treewarden::cluster::agent::Impairment as _;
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
use treewarden::cluster::datagram::KeyFileError as _;
use treewarden::cluster::datagram::Keyring as _;
use treewarden::cluster::datagram::Line as _;
use treewarden::cluster::datagram::NONCE_BYTES as _;
use treewarden::cluster::datagram::OPENING_BYTES as _;
use treewarden::cluster::datagram::OVERHEAD_BYTES_MAX as _;
use treewarden::cluster::datagram::Opened as _;
use treewarden::cluster::datagram::Refusal as _;
use treewarden::cluster::datagram::Refusals as _;
use treewarden::cluster::datagram::SEAL_BYTES as _;
use treewarden::cluster::datagram::SecureSessions as _;
use treewarden::cluster::datagram::SecureStream as _;
use treewarden::cluster::datagram::opening as _;
use treewarden::cluster::datagram::read_opening as _;
use treewarden::cluster::groups as _;
use treewarden::cluster::groups::Address as _;
use treewarden::cluster::groups::Change as _;
use treewarden::cluster::groups::Changes as _;
use treewarden::cluster::groups::ClusterAsk as _;
use treewarden::cluster::groups::ClusterGroups as _;
use treewarden::cluster::groups::ClusterRef as _;
use treewarden::cluster::groups::ClusterTellError as _;
use treewarden::cluster::groups::ENTRIES_MAX as _;
use treewarden::cluster::groups::Found as _;
use treewarden::cluster::groups::GroupAsk as _;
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
use treewarden::cluster::membership::State as _;
use treewarden::cluster::membership::Stats as _;
use treewarden::cluster::membership::StreamCall as _;
use treewarden::cluster::membership::Transmit as _;
use treewarden::cluster::membership::Update as _;
use treewarden::cluster::node as _;
use treewarden::cluster::node::ConsensusSettings as _;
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
use treewarden::cluster::node::VotersError as _;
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
use treewarden::cluster::partition::OnFlapping as _;
use treewarden::cluster::partition::PartitionPolicy as _;
use treewarden::cluster::partition::Peer as _;
use treewarden::cluster::partition::SideLease as _;
use treewarden::cluster::partition::StabilityWindow as _;
use treewarden::cluster::partition::StaticQuorum as _;
use treewarden::cluster::partition::Undecided as _;
use treewarden::cluster::partition::Unreachable as _;
use treewarden::cluster::partition::Verdict as _;
use treewarden::cluster::partition::View as _;
use treewarden::cluster::remote as _;
use treewarden::cluster::remote::CodecError as _;
use treewarden::cluster::remote::DEPTH_MAX as _;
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
use treewarden::cluster::remote::transport as _;
use treewarden::cluster::remote::transport::Arriving as _;
use treewarden::cluster::remote::transport::BINDING_BYTES as _;
use treewarden::cluster::remote::transport::Boxed as _;
use treewarden::cluster::remote::transport::Connection as _;
use treewarden::cluster::remote::transport::Credentials as _;
use treewarden::cluster::remote::transport::CredentialsError as _;
use treewarden::cluster::remote::transport::Direction as _;
use treewarden::cluster::remote::transport::Gate as _;
use treewarden::cluster::remote::transport::Identity as _;
use treewarden::cluster::remote::transport::IdentityError as _;
use treewarden::cluster::remote::transport::Impairment as _;
use treewarden::cluster::remote::transport::Part as _;
use treewarden::cluster::remote::transport::Reader as _;
use treewarden::cluster::remote::transport::Tcp as _;
use treewarden::cluster::remote::transport::Tls as _;
use treewarden::cluster::remote::transport::Transport as _;
use treewarden::cluster::remote::transport::Writer as _;
use treewarden::cluster::singleton as _;
use treewarden::cluster::singleton::Duty as _;
use treewarden::cluster::singleton::SingletonCommand as _;
use treewarden::cluster::singleton::SingletonConfig as _;
use treewarden::cluster::singleton::SingletonElection as _;
use treewarden::cluster::singleton::SingletonOptions as _;
use treewarden::cluster::singleton::Term as _;
use treewarden::cluster::transport as _;
use treewarden::cluster::transport::Arriving as _;
use treewarden::cluster::transport::BINDING_BYTES as _;
use treewarden::cluster::transport::Boxed as _;
use treewarden::cluster::transport::Connection as _;
use treewarden::cluster::transport::Credentials as _;
use treewarden::cluster::transport::CredentialsError as _;
use treewarden::cluster::transport::Direction as _;
use treewarden::cluster::transport::Gate as _;
use treewarden::cluster::transport::Identity as _;
use treewarden::cluster::transport::IdentityError as _;
use treewarden::cluster::transport::Impairment as _;
use treewarden::cluster::transport::Part as _;
use treewarden::cluster::transport::Reader as _;
use treewarden::cluster::transport::Tcp as _;
use treewarden::cluster::transport::Tls as _;
use treewarden::cluster::transport::Transport as _;
use treewarden::cluster::transport::Writer as _;
use treewarden::config as _;
use treewarden::config::Config as _;
fn f16<T: >(_0: treewarden::config::Config<T>) -> T where T:  { <treewarden::config::Config<T>>::into_own(_0) }
fn f17<'this, T: serde::ser::Serialize>(_0: &'this treewarden::config::Config<T>, _1: & treewarden_supervisor::Supervisor) -> std::result::Result<std::string::String, treewarden_supervisor::StartError> where T:  { <treewarden::config::Config<T>>::show(_0, _1) }
fn f18<T: >(it: treewarden::config::Config<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f19<T: >(it: treewarden::config::Config<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f20<T: >(it: treewarden::config::Config<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f21<T: std::clone::Clone>(it: treewarden::config::Config<T>) -> impl std::clone::Clone where T:  { it }
fn f22<T: std::fmt::Debug>(it: treewarden::config::Config<T>) -> impl std::fmt::Debug where T:  { it }
fn f23<T: >(it: treewarden::config::Config<T>) -> impl std::ops::Deref<Target = T> where T:  { it }
use treewarden::config::ConfigError as _;
fn f24<'this>(_0: &'this treewarden::config::ConfigError) -> &'this treewarden::config::Origin { <treewarden::config::ConfigError>::place(_0) }
fn f25<'this>(_0: &'this treewarden::config::ConfigError) -> &'this str { <treewarden::config::ConfigError>::field(_0) }
fn f26(it: treewarden::config::ConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden::config::Origin as _;
fn f27(_path: std::sync::Arc<std::path::Path>, _line: usize) -> treewarden::config::Origin { treewarden::config::Origin::File { path: _path, line: _line } }
fn f28(_0: std::sync::Arc<str>) -> treewarden::config::Origin { treewarden::config::Origin::Variable { 0: _0 } }
fn f29(it: treewarden::config::Origin) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden::config::Sources as _;
fn f30() -> treewarden::config::Sources { <treewarden::config::Sources>::new() }
fn f31(_0: treewarden::config::Sources, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden::config::Sources { <treewarden::config::Sources>::file(_0, _1) }
fn f32(_0: treewarden::config::Sources, _1: (impl std::convert::Into<std::string::String>)) -> treewarden::config::Sources { <treewarden::config::Sources>::text(_0, _1) }
fn f33(_0: treewarden::config::Sources, _1: (impl std::convert::Into<std::string::String>)) -> treewarden::config::Sources { <treewarden::config::Sources>::env(_0, _1) }
fn f34<N: , V: >(_0: treewarden::config::Sources, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::iter::IntoIterator<Item = (N,V,)>)) -> treewarden::config::Sources where N: std::convert::Into<std::ffi::os_str::OsString>, V: std::convert::Into<std::ffi::os_str::OsString> { <treewarden::config::Sources>::variables::<N, V>(_0, _1, _2) }
fn f35<T: >(_0: treewarden::config::Sources) -> std::result::Result<treewarden::config::Config<T>, treewarden::config::ConfigError> where T: serde::de::DeserializeOwned + serde::ser::Serialize { <treewarden::config::Sources>::read::<T>(_0) }
fn f36(it: treewarden::config::Sources) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden::config::TreeOnly as _;
fn f37(it: treewarden::config::TreeOnly) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + serde::ser::Serialize { it }
fn f38<'de>(it: treewarden::config::TreeOnly) -> impl serde::de::Deserialize<'de> { it }
use treewarden::config::time as _;
use treewarden::config::time::deserialize as _;
fn f39<'de, D: serde::de::Deserializer<'de>>(_0: D) -> std::result::Result<std::time::Duration, D::Error> { treewarden::config::time::deserialize::<D>(_0) }
use treewarden::config::time::serialize as _;
fn f40<S: serde::ser::Serializer>(_0: & std::time::Duration, _1: S) -> std::result::Result<S::Ok, S::Error> { treewarden::config::time::serialize::<S>(_0, _1) }
use treewarden::consensus as _;
use treewarden::consensus::Change as _;
use treewarden::consensus::Consensus as _;
use treewarden::consensus::ConsensusConfig as _;
use treewarden::consensus::ConsensusError as _;
use treewarden::consensus::Entry as _;
use treewarden::consensus::NotConfigured as _;
use treewarden::consensus::RecoverError as _;
use treewarden::consensus::Recovered as _;
use treewarden::consensus::Refused as _;
use treewarden::consensus::Report as _;
use treewarden::consensus::Timing as _;
use treewarden::consensus::Unserved as _;
use treewarden::consensus::VoterReport as _;
use treewarden::consensus::VoterState as _;
use treewarden::consensus::Watch as _;
use treewarden::consensus::control as _;
use treewarden::consensus::control::ControlError as _;
use treewarden::consensus::control::Order as _;
use treewarden::consensus::control::OrderAnswer as _;
use treewarden::consensus::control::order as _;
use treewarden::consensus::engine as _;
use treewarden::consensus::engine::Answer as _;
use treewarden::consensus::engine::Call as _;
use treewarden::consensus::engine::Engine as _;
use treewarden::consensus::engine::EngineOptions as _;
use treewarden::consensus::engine::InitializeError as _;
use treewarden::consensus::engine::NoMajority as _;
use treewarden::consensus::engine::OpenError as _;
use treewarden::consensus::engine::PeerError as _;
use treewarden::consensus::engine::Peers as _;
use treewarden::consensus::engine::Recovered as _;
use treewarden::consensus::engine::Refusal as _;
use treewarden::consensus::engine::Request as _;
use treewarden::consensus::engine::Role as _;
use treewarden::consensus::engine::Status as _;
use treewarden::consensus::engine::Timing as _;
use treewarden::consensus::engine::VoterChange as _;
use treewarden::consensus::engine::VoterId as _;
use treewarden::consensus::engine::recover as _;
use treewarden::consensus::recover as _;
use treewarden::consensus::state as _;
use treewarden::consensus::state::ENTRIES_MAX as _;
use treewarden::consensus::state::Expected as _;
use treewarden::consensus::state::ITEMS_BYTES_MAX as _;
use treewarden::consensus::state::Item as _;
use treewarden::consensus::state::KEY_MAX as _;
use treewarden::consensus::state::LEASES_MAX as _;
use treewarden::consensus::state::Lease as _;
use treewarden::consensus::state::Limit as _;
use treewarden::consensus::state::NAME_MAX as _;
use treewarden::consensus::state::State as _;
use treewarden::consensus::state::TTL_MAX as _;
use treewarden::consensus::state::TTL_MIN as _;
use treewarden::consensus::state::VALUE_MAX as _;
use treewarden::entities as _;
use treewarden::entities::Ask as _;
use treewarden::entities::BusyKey as _;
use treewarden::entities::ConfigError as _;
use treewarden::entities::EndReason as _;
use treewarden::entities::Entities as _;
use treewarden::entities::Entity as _;
use treewarden::entities::EntityContext as _;
use treewarden::entities::EntityState as _;
use treewarden::entities::EntityTimer as _;
use treewarden::entities::HASH_VERSION as _;
use treewarden::entities::Key as _;
use treewarden::entities::KeyTypeError as _;
use treewarden::entities::Kind as _;
use treewarden::entities::Located as _;
use treewarden::entities::Location as _;
use treewarden::entities::Reminder as _;
use treewarden::entities::Reminders as _;
use treewarden::entities::SHARDS as _;
use treewarden::entities::ShardChange as _;
use treewarden::entities::ShardId as _;
use treewarden::entities::Tell as _;
use treewarden::entities::WholeActor as _;
use treewarden::entities::accept_key_type as _;
use treewarden::http as _;
use treewarden::http::Answering as _;
fn f41<F: >(it: treewarden::http::Answering<F>) -> impl std::marker::Send where F: std::marker::Send, F:  { it }
fn f42<F: >(it: treewarden::http::Answering<F>) -> impl std::marker::Sync where F: std::marker::Sync, F:  { it }
fn f43<F: , R: , E: >(it: treewarden::http::Answering<F>) -> impl std::future::Future<Output = std::result::Result<http::response::Response<R>, std::convert::Infallible>> where F: std::future::Future<Output = std::result::Result<http::response::Response<R>, E>>, E: std::convert::Into<std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>>, R: std::default::Default, F:  { it }
fn f44<F: >(it: treewarden::http::Answering<F>) -> impl std::fmt::Debug where F:  { it }
use treewarden::http::Refusal as _;
fn f45() -> treewarden::http::Refusal { treewarden::http::Refusal::Busy {  } }
fn f46() -> treewarden::http::Refusal { treewarden::http::Refusal::TooLate {  } }
fn f47() -> treewarden::http::Refusal { treewarden::http::Refusal::Gone {  } }
fn f48() -> treewarden::http::Refusal { treewarden::http::Refusal::TooLarge {  } }
fn f49() -> treewarden::http::Refusal { treewarden::http::Refusal::Failed {  } }
fn f50(_0: treewarden::http::Refusal) -> http::status::StatusCode { <treewarden::http::Refusal>::status(_0) }
fn f51(_0: treewarden::http::Refusal) -> u8 { <treewarden::http::Refusal>::grpc_code(_0) }
fn f52(_0: treewarden::http::Refusal) -> &'static str { <treewarden::http::Refusal>::text(_0) }
fn f53(it: treewarden::http::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + axum_core::response::IntoResponse + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::convert::From<treewarden_runtime::AskError> + std::convert::From<treewarden_runtime::RoutedAskError> + std::fmt::Display + std::error::Error { it }
fn f54<M: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::TellError<M>> + std::convert::From<treewarden_runtime::RouteError<M>> { it }
fn f55<T: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::PushError<T>> { it }
fn f56(it: tonic::Status) -> impl std::convert::From<treewarden::http::Refusal> { it }
use treewarden::http::RequestLayer as _;
fn f57() -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::new() }
fn f58(_0: treewarden::http::RequestLayer, _1: std::time::Duration) -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::timeout(_0, _1) }
fn f59(_0: treewarden::http::RequestLayer, _1: std::time::Duration) -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::grace(_0, _1) }
fn f60(_0: treewarden::http::RequestLayer, _1: treewarden_runtime::Criticality) -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::criticality(_0, _1) }
fn f61(_0: treewarden::http::RequestLayer) -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::trust_priority(_0) }
fn f62(it: treewarden::http::RequestLayer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default { it }
fn f63<S: >(it: treewarden::http::RequestLayer) -> impl tower_layer::Layer<S, Service = treewarden::http::RequestService<S>> { it }
use treewarden::http::RequestService as _;
fn f64<S: >(it: treewarden::http::RequestService<S>) -> impl std::marker::Send where S: std::marker::Send, S:  { it }
fn f65<S: >(it: treewarden::http::RequestService<S>) -> impl std::marker::Sync where S: std::marker::Sync, S:  { it }
fn f66<S: >(it: treewarden::http::RequestService<S>) -> impl std::marker::Unpin where S: std::marker::Unpin, S:  { it }
fn f67<S: std::fmt::Debug>(it: treewarden::http::RequestService<S>) -> impl std::fmt::Debug where S:  { it }
fn f68<S: std::clone::Clone>(it: treewarden::http::RequestService<S>) -> impl std::clone::Clone where S:  { it }
fn f69<S: , B: , R: >(it: treewarden::http::RequestService<S>) -> impl tower_service::Service<http::request::Request<B>, Response = http::response::Response<R>, Error = std::convert::Infallible, Future = treewarden::http::Answering<<S as tower_service::Service<http::request::Request<B>>>::Future>> where S: tower_service::Service<http::request::Request<B>, Response = http::response::Response<R>>, S::Error: std::convert::Into<std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>>, R: std::default::Default, S:  { it }
use treewarden::http::outgoing_headers as _;
fn f70(_0: & mut http::header::HeaderMap) { treewarden::http::outgoing_headers(_0) }
use treewarden::lease as _;
use treewarden::lease::Lease as _;
fn f71<'l, This: treewarden::lease::Lease>(_0: &'l This, _1: &'l str, _2: &'l str, _3: std::time::Duration) -> treewarden::lease::LeaseFuture<'l, treewarden::lease::Token> { <This as treewarden::lease::Lease>::acquire(_0, _1, _2, _3) }
fn f72<'l, This: treewarden::lease::Lease>(_0: &'l This, _1: &'l str, _2: &'l str, _3: treewarden::lease::Token) -> treewarden::lease::LeaseFuture<'l, ()> { <This as treewarden::lease::Lease>::release(_0, _1, _2, _3) }
use treewarden::lease::LeaseError as _;
fn f73() -> treewarden::lease::LeaseError { treewarden::lease::LeaseError::Held {  } }
fn f74(_why: std::string::String) -> treewarden::lease::LeaseError { treewarden::lease::LeaseError::Unknown { why: _why } }
fn f75(_why: std::string::String) -> treewarden::lease::LeaseError { treewarden::lease::LeaseError::Unavailable { why: _why } }
fn f76(it: treewarden::lease::LeaseError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden::lease::LeaseFuture as _;
use treewarden::lease::Token as _;
fn f77(_0: u64) -> treewarden::lease::Token { treewarden::lease::Token { 0: _0 } }
fn f78(it: treewarden::lease::Token) -> u64 { it.0 }
fn f79(it: treewarden::lease::Token) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden::leases as _;
use treewarden::leases::Access as _;
use treewarden::leases::Held as _;
use treewarden::leases::SettingError as _;
use treewarden::leases::TOKENS_FROM as _;
use treewarden::leases::conformance as _;
use treewarden::leases::conformance::Subject as _;
use treewarden::leases::conformance::run as _;
use treewarden::leases::consul as _;
use treewarden::leases::consul::Consul as _;
use treewarden::leases::consul::TTL_MAX as _;
use treewarden::leases::etcd as _;
use treewarden::leases::etcd::Etcd as _;
use treewarden::leases::hold as _;
use treewarden::leases::hold as _;
use treewarden::leases::hold::End as _;
use treewarden::leases::hold::Held as _;
use treewarden::leases::hold::hold as _;
use treewarden::leases::kubernetes as _;
use treewarden::leases::kubernetes::Kubernetes as _;
use treewarden::leases::limits as _;
use treewarden::leases::limits::NAME_MAX as _;
use treewarden::leases::limits::OWNER_MAX as _;
use treewarden::leases::limits::TTL_MAX as _;
use treewarden::leases::memory as _;
use treewarden::leases::memory::Memory as _;
use treewarden::leases::postgres as _;
use treewarden::leases::postgres::Postgres as _;
use treewarden::leases::postgres::setup as _;
use treewarden::leases::zookeeper as _;
use treewarden::leases::zookeeper::ZooKeeper as _;
use treewarden::operate as _;
use treewarden::operate::ActError as _;
use treewarden::operate::BOUNDS as _;
use treewarden::operate::ClusterNode as _;
use treewarden::operate::Cursor as _;
use treewarden::operate::Diagnosis as _;
use treewarden::operate::Event as _;
use treewarden::operate::EventPage as _;
use treewarden::operate::Finding as _;
use treewarden::operate::GroupReading as _;
use treewarden::operate::HealthReason as _;
use treewarden::operate::HealthReport as _;
use treewarden::operate::HealthStatus as _;
use treewarden::operate::Listen as _;
use treewarden::operate::Operate as _;
use treewarden::operate::Outcome as _;
use treewarden::operate::Point as _;
use treewarden::operate::ProcessReading as _;
use treewarden::operate::Reading as _;
use treewarden::operate::Requests as _;
use treewarden::operate::RequestsReading as _;
use treewarden::operate::Server as _;
use treewarden::operate::Why as _;
use treewarden::operate::WorkersReading as _;
use treewarden::operate::alerts as _;
use treewarden::operate::alerts::Evaluator as _;
use treewarden::operate::alerts::Expr as _;
use treewarden::operate::alerts::ExprError as _;
use treewarden::operate::alerts::Fold as _;
use treewarden::operate::alerts::Needs as _;
use treewarden::operate::alerts::Notice as _;
use treewarden::operate::alerts::Operator as _;
use treewarden::operate::alerts::Rule as _;
use treewarden::operate::alerts::Series as _;
use treewarden::operate::alerts::Severity as _;
use treewarden::operate::alerts::Webhook as _;
use treewarden::operate::alerts::WebhookCounts as _;
use treewarden::operate::alerts::WebhookError as _;
use treewarden::operate::alerts::prometheus_rules as _;
use treewarden::operate::alerts::rules as _;
use treewarden::operate::alerts::runbook_url as _;
use treewarden::operate::alerts::series as _;
use treewarden::operate::audit as _;
use treewarden::operate::audit::Audit as _;
use treewarden::operate::audit::Finding as _;
use treewarden::operate::audit::Risk as _;
use treewarden::operate::audit::Rule as _;
use treewarden::operate::audit::rules as _;
use treewarden::operate::child as _;
use treewarden::operate::edge as _;
use treewarden::operate::edge::Connection as _;
use treewarden::operate::edge::Edge as _;
use treewarden::operate::edge::EdgeLayer as _;
use treewarden::operate::edge::EdgeListener as _;
use treewarden::operate::edge::EdgeService as _;
use treewarden::operate::edge::EdgeUsing as _;
use treewarden::operate::edge::Left as _;
use treewarden::operate::edge::ShutdownSignal as _;
use treewarden::operate::edge::trace_headers as _;
use treewarden::operate::logs as _;
use treewarden::operate::logs::CHANGES_MAX as _;
use treewarden::operate::logs::ChangeError as _;
use treewarden::operate::logs::InstalledLogs as _;
use treewarden::operate::logs::LevelChange as _;
use treewarden::operate::logs::LogCounts as _;
use treewarden::operate::logs::Logs as _;
use treewarden::operate::logs::LogsBuilder as _;
use treewarden::operate::logs::LogsError as _;
use treewarden::operate::logs::Scope as _;
use treewarden::operate::metrics as _;
use treewarden::operate::metrics::Push as _;
use treewarden::operate::metrics::PushError as _;
use treewarden::operate::metrics::families as _;
use treewarden::operate::metrics::text as _;
use treewarden::operate::serve as _;
use treewarden::operate::traces as _;
use treewarden::operate::traces::ATTRIBUTES_MAX as _;
use treewarden::operate::traces::Attributes as _;
use treewarden::operate::traces::EVENTS_MAX as _;
use treewarden::operate::traces::FinishedSpan as _;
use treewarden::operate::traces::NoTraceParent as _;
use treewarden::operate::traces::Otlp as _;
use treewarden::operate::traces::OtlpBuilder as _;
use treewarden::operate::traces::OtlpCounts as _;
use treewarden::operate::traces::OtlpError as _;
use treewarden::operate::traces::SpanEvent as _;
use treewarden::operate::traces::SpanKind as _;
use treewarden::operate::traces::TEXT_BYTES_MAX as _;
use treewarden::operate::traces::TraceContext as _;
use treewarden::operate::traces::Traces as _;
use treewarden::operate::traces::Value as _;
use treewarden::persistence as _;
use treewarden::persistence::AppendError as _;
use treewarden::persistence::Appended as _;
use treewarden::persistence::Appending as _;
use treewarden::persistence::Damage as _;
use treewarden::persistence::DamageKind as _;
use treewarden::persistence::Event as _;
use treewarden::persistence::Events as _;
use treewarden::persistence::Expected as _;
use treewarden::persistence::FollowerRetention as _;
use treewarden::persistence::History as _;
use treewarden::persistence::Hold as _;
use treewarden::persistence::Journal as _;
use treewarden::persistence::KeptFor as _;
use treewarden::persistence::NewEvent as _;
use treewarden::persistence::OpenError as _;
use treewarden::persistence::PurgeError as _;
use treewarden::persistence::ReadError as _;
use treewarden::persistence::Replay as _;
use treewarden::persistence::Snapshot as _;
use treewarden::persistence::SnapshotError as _;
use treewarden::persistence::Stats as _;
use treewarden::persistence::Store as _;
use treewarden::persistence::StoreId as _;
use treewarden::persistence::StoreOptions as _;
use treewarden::persistence::Transaction as _;
use treewarden::persistence::actor as _;
use treewarden::persistence::actor::CodecError as _;
use treewarden::persistence::actor::Effects as _;
use treewarden::persistence::actor::EventSourced as _;
use treewarden::persistence::actor::Model as _;
use treewarden::persistence::actor::Persistent as _;
use treewarden::persistence::actor::PersistentChild as _;
use treewarden::persistence::actor::PersistentOptions as _;
use treewarden::persistence::actor::RecoveryError as _;
use treewarden::persistence::actor::Snapshots as _;
use treewarden::persistence::actor::StateEffects as _;
use treewarden::persistence::actor::StateStored as _;
use treewarden::persistence::actor::Stored as _;
use treewarden::persistence::actor::Whole as _;
use treewarden::persistence::actor::cbor as _;
use treewarden::persistence::actor::cbor::DEPTH_MAX as _;
use treewarden::persistence::actor::cbor::check_format as _;
use treewarden::persistence::actor::cbor::decode as _;
use treewarden::persistence::actor::cbor::decode_checked as _;
use treewarden::persistence::actor::cbor::encode as _;
use treewarden::persistence::actor::cbor::encode_checked as _;
use treewarden::persistence::backup as _;
use treewarden::persistence::backup::Backup as _;
use treewarden::persistence::backup::BackupError as _;
use treewarden::persistence::backup::BackupInfo as _;
use treewarden::persistence::backup::BackupReport as _;
use treewarden::persistence::backup::Checked as _;
use treewarden::persistence::backup::Cut as _;
use treewarden::persistence::backup::Drill as _;
use treewarden::persistence::backup::JournalInfo as _;
use treewarden::persistence::backup::Live as _;
use treewarden::persistence::backup::Look as _;
use treewarden::persistence::backup::Moment as _;
use treewarden::persistence::backup::MomentError as _;
use treewarden::persistence::backup::Progress as _;
use treewarden::persistence::backup::Restored as _;
use treewarden::persistence::backup::SegmentInfo as _;
use treewarden::persistence::backup::StoreFiles as _;
use treewarden::persistence::backup::StoreView as _;
use treewarden::persistence::backup::Utc as _;
use treewarden::persistence::backup::register as _;
use treewarden::persistence::backup::service as _;
use treewarden::persistence::backup::service::Archive as _;
use treewarden::persistence::backup::service::BackupConfig as _;
use treewarden::persistence::backup::service::Backups as _;
use treewarden::persistence::backup::service::RestoreSource as _;
use treewarden::persistence::backup::service::RestoreState as _;
use treewarden::persistence::backup::service::ServiceBackup as _;
use treewarden::persistence::backup::service::ServiceBackupError as _;
use treewarden::persistence::backup::service::ServiceBackupInfo as _;
use treewarden::persistence::backup::show as _;
use treewarden::persistence::conformance as _;
use treewarden::persistence::conformance::run as _;
use treewarden::persistence::follow as _;
use treewarden::persistence::follow::Batch as _;
use treewarden::persistence::follow::Change as _;
use treewarden::persistence::follow::Cursor as _;
use treewarden::persistence::follow::DELETED as _;
use treewarden::persistence::follow::EventId as _;
use treewarden::persistence::follow::Follow as _;
use treewarden::persistence::follow::FollowError as _;
use treewarden::persistence::follow::Followed as _;
use treewarden::persistence::follow::Follower as _;
use treewarden::persistence::follow::Lag as _;
use treewarden::persistence::follow::NoCursor as _;
use treewarden::persistence::follow::ParseCursorError as _;
use treewarden::persistence::follow::Projection as _;
use treewarden::persistence::follow::ProjectionChild as _;
use treewarden::persistence::follow::ProjectionError as _;
use treewarden::persistence::follow::ProjectionFailure as _;
use treewarden::persistence::follow::ProjectionHandle as _;
use treewarden::persistence::follow::ProjectionOptions as _;
use treewarden::persistence::outbox as _;
use treewarden::persistence::outbox::Backlog as _;
use treewarden::persistence::outbox::DeadLetter as _;
use treewarden::persistence::outbox::Delivery as _;
use treewarden::persistence::outbox::NotDelivered as _;
use treewarden::persistence::outbox::Outbox as _;
use treewarden::persistence::outbox::OutboxError as _;
use treewarden::persistence::outbox::Outgoing as _;
use treewarden::persistence::outbox::SenderOptions as _;
use treewarden::persistence::standby as _;
use treewarden::persistence::standby::Copy as _;
use treewarden::persistence::standby::Lag as _;
use treewarden::persistence::standby::Source as _;
use treewarden::persistence::standby::StandbyError as _;
use treewarden::persistence::standby::StoreReplica as _;
use treewarden::persistence::storage as _;
use treewarden::persistence::storage::AsyncReader as _;
use treewarden::persistence::storage::AsyncStorage as _;
use treewarden::persistence::storage::DurableEnd as _;
use treewarden::persistence::storage::Epoch as _;
use treewarden::persistence::storage::Fault as _;
use treewarden::persistence::storage::FileInfo as _;
use treewarden::persistence::storage::FileName as _;
use treewarden::persistence::storage::Files as _;
use treewarden::persistence::storage::Operation as _;
use treewarden::persistence::storage::Postgres as _;
use treewarden::persistence::storage::Reader as _;
use treewarden::persistence::storage::Replicas as _;
use treewarden::persistence::storage::SimulatedDisk as _;
use treewarden::persistence::storage::SimulatedStorage as _;
use treewarden::persistence::storage::Storage as _;
use treewarden::persistence::storage::StorageError as _;
use treewarden::persistence::storage::StorageErrorKind as _;
use treewarden::persistence::storage::StorageFuture as _;
use treewarden::persistence::timers as _;
use treewarden::persistence::timers::Due as _;
use treewarden::persistence::timers::Fired as _;
use treewarden::persistence::timers::Timers as _;
use treewarden::persistence::timers::TimersError as _;
use treewarden::placement as _;
use treewarden::placement::Item as _;
use treewarden::placement::KeeperConfig as _;
use treewarden::placement::KeeperOptions as _;
use treewarden::placement::Kinds as _;
use treewarden::placement::Pace as _;
use treewarden::placement::Refusal as _;
use treewarden::placement::StartError as _;
use treewarden::placement::cordon as _;
use treewarden::placement::drain as _;
use treewarden::placement::host as _;
use treewarden::placement::keeper as _;
use treewarden::placement::singleton as _;
use treewarden::placement::singleton::child as _;
use treewarden::placement::start as _;
use treewarden::placement::stop as _;
use treewarden::placement::uncordon as _;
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
use treewarden::prelude::Kept as _;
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
use treewarden::protection as _;
use treewarden::protection::Adjust as _;
use treewarden::protection::need as _;
fn f80(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & (impl treewarden_resilience::status::Watch)) -> treewarden_supervisor::Need { treewarden::protection::need(_0, _1) }
use treewarden::protection::register as _;
fn f81(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & (impl treewarden_resilience::status::Watch)) { treewarden::protection::register(_0, _1, _2) }
use treewarden::protection::register_adjustable as _;
fn f82(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & (impl treewarden::protection::Adjust)) { treewarden::protection::register_adjustable(_0, _1, _2) }
use treewarden::protection::register_call as _;
fn f83(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::convert::Into<std::string::String>), _3: & treewarden_resilience::retry::Retry) { treewarden::protection::register_call(_0, _1, _2, _3) }
use treewarden::protection::show as _;
fn f84(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & (impl treewarden_resilience::status::Watch)) { treewarden::protection::show(_0, _1, _2) }
use treewarden::protection::show_adjustable as _;
fn f85(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & (impl treewarden::protection::Adjust)) { treewarden::protection::show_adjustable(_0, _1, _2) }
use treewarden::protection::show_call as _;
fn f86(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::convert::Into<std::string::String>), _3: & treewarden_resilience::retry::Retry) { treewarden::protection::show_call(_0, _1, _2, _3) }
use treewarden::regions as _;
use treewarden::regions::Change as _;
use treewarden::regions::Input as _;
use treewarden::regions::JoinError as _;
use treewarden::regions::RegionReport as _;
use treewarden::regions::Regions as _;
use treewarden::regions::RegionsConfig as _;
use treewarden::regions::Replicated as _;
use treewarden::regions::ReplicatedEntities as _;
use treewarden::regions::ReplicatedEntity as _;
use treewarden::regions::ReplicatedKind as _;
use treewarden::regions::Report as _;
use treewarden::regions::STATE_BYTES_MAX as _;
use treewarden::regions::crdt as _;
use treewarden::regions::crdt::Convergent as _;
use treewarden::regions::crdt::Counter as _;
use treewarden::regions::crdt::GrowOnlyMap as _;
use treewarden::regions::crdt::Map as _;
use treewarden::regions::crdt::Register as _;
use treewarden::regions::crdt::Replica as _;
use treewarden::regions::crdt::Set as _;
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
use treewarden::resilience::bulkhead::WeakBulkhead as _;
use treewarden::resilience::degradation as _;
use treewarden::resilience::degradation::Degradation as _;
use treewarden::resilience::degradation::DegradationConfig as _;
use treewarden::resilience::degradation::Feature as _;
use treewarden::resilience::degradation::Importance as _;
use treewarden::resilience::degradation::LevelChange as _;
use treewarden::resilience::degradation::Switch as _;
use treewarden::resilience::degradation::UnknownFeature as _;
use treewarden::resilience::dependency as _;
use treewarden::resilience::dependency::Dependency as _;
use treewarden::resilience::dependency::DependencyConfig as _;
use treewarden::resilience::dependency::NoAnswer as _;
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
use treewarden::resilience::limiter::WeakLimiter as _;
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
use treewarden::resilience::status as _;
use treewarden::resilience::status::Describe as _;
use treewarden::resilience::status::MetricValue as _;
use treewarden::resilience::status::Passage as _;
use treewarden::resilience::status::Status as _;
use treewarden::resilience::status::Watch as _;
use treewarden::resilience::status::Watched as _;
use treewarden::resilience::throttle as _;
use treewarden::resilience::throttle::Throttle as _;
use treewarden::resilience::throttle::ThrottleConfig as _;
use treewarden::resilience::throttle::ThrottleError as _;
use treewarden::resilience::throttle::Throttled as _;
use treewarden::resilience::timeout as _;
use treewarden::resilience::timeout::Deadline as _;
use treewarden::resilience::timeout::DeadlineOver as _;
use treewarden::runtime as _;
use treewarden::runtime::Access as _;
use treewarden::runtime::Acting as _;
use treewarden::runtime::Action as _;
use treewarden::runtime::ActionInput as _;
use treewarden::runtime::ActionOrder as _;
use treewarden::runtime::Actions as _;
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
use treewarden::runtime::Dispatcher as _;
use treewarden::runtime::Ejection as _;
use treewarden::runtime::EventSink as _;
use treewarden::runtime::ExitReason as _;
use treewarden::runtime::Exits as _;
use treewarden::runtime::Failure as _;
use treewarden::runtime::FailureHandle as _;
use treewarden::runtime::Gather as _;
use treewarden::runtime::Gathered as _;
use treewarden::runtime::GroupChange as _;
use treewarden::runtime::GroupEvent as _;
use treewarden::runtime::Groups as _;
use treewarden::runtime::HandlerBudget as _;
use treewarden::runtime::HandlerOverran as _;
use treewarden::runtime::HealthChecks as _;
use treewarden::runtime::HealthProblem as _;
use treewarden::runtime::Init as _;
use treewarden::runtime::Inspect as _;
use treewarden::runtime::Leaving as _;
use treewarden::runtime::LookupError as _;
use treewarden::runtime::Mailbox as _;
use treewarden::runtime::MailboxLoad as _;
use treewarden::runtime::Measure as _;
use treewarden::runtime::MessageContext as _;
use treewarden::runtime::MetricFamily as _;
use treewarden::runtime::MetricKind as _;
use treewarden::runtime::Metrics as _;
use treewarden::runtime::MissedTicks as _;
use treewarden::runtime::Monitor as _;
use treewarden::runtime::MonitorEvent as _;
use treewarden::runtime::MonitorHandle as _;
use treewarden::runtime::NameTaken as _;
use treewarden::runtime::NodeReading as _;
use treewarden::runtime::Observed as _;
use treewarden::runtime::OnFull as _;
use treewarden::runtime::Overflow as _;
use treewarden::runtime::OverflowPolicy as _;
use treewarden::runtime::Overrun as _;
use treewarden::runtime::OverrunLocation as _;
use treewarden::runtime::Panic as _;
use treewarden::runtime::PeakEwma as _;
use treewarden::runtime::Published as _;
use treewarden::runtime::PushError as _;
use treewarden::runtime::Reader as _;
use treewarden::runtime::Receipt as _;
use treewarden::runtime::ReceiverStream as _;
use treewarden::runtime::Recipient as _;
use treewarden::runtime::RecipientTell as _;
use treewarden::runtime::Registry as _;
use treewarden::runtime::Reply as _;
use treewarden::runtime::RouteError as _;
use treewarden::runtime::RoutedAsk as _;
use treewarden::runtime::RoutedAskError as _;
use treewarden::runtime::Router as _;
use treewarden::runtime::RouterBuilder as _;
use treewarden::runtime::Routing as _;
use treewarden::runtime::Sample as _;
use treewarden::runtime::Setting as _;
use treewarden::runtime::Setup as _;
use treewarden::runtime::Setups as _;
use treewarden::runtime::Severity as _;
use treewarden::runtime::Shared as _;
use treewarden::runtime::SharedState as _;
use treewarden::runtime::Shedding as _;
use treewarden::runtime::Slice as _;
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
use treewarden::runtime::SystemEvent as _;
use treewarden::runtime::Tell as _;
use treewarden::runtime::TellAllError as _;
use treewarden::runtime::TellError as _;
use treewarden::runtime::Timer as _;
use treewarden::runtime::TooFew as _;
use treewarden::runtime::Topic as _;
use treewarden::runtime::Totals as _;
use treewarden::runtime::TotalsByGroup as _;
use treewarden::runtime::TreeSnapshot as _;
use treewarden::runtime::Unsent as _;
use treewarden::runtime::WeakActorRef as _;
use treewarden::runtime::WeighsOtherMessages as _;
use treewarden::runtime::Work as _;
use treewarden::runtime::WorkCounts as _;
use treewarden::runtime::WorkQueue as _;
use treewarden::runtime::WorkQueueBuilder as _;
use treewarden::runtime::WorkerLoad as _;
use treewarden::runtime::group_of as _;
use treewarden::runtime::http as _;
use treewarden::runtime::http::Answering as _;
use treewarden::runtime::http::Refusal as _;
use treewarden::runtime::http::RequestLayer as _;
use treewarden::runtime::http::RequestService as _;
use treewarden::runtime::http::outgoing_headers as _;
use treewarden::runtime::of_receiver as _;
use treewarden::runtime::protection as _;
use treewarden::runtime::protection::MetricValue as _;
use treewarden::runtime::protection::Passage as _;
use treewarden::runtime::protection::ProtectionSnapshot as _;
use treewarden::runtime::protection::Protections as _;
use treewarden::runtime::record_panic_locations as _;
use treewarden::sharding as _;
use treewarden::sharding::Admin as _;
use treewarden::sharding::EntityLocation as _;
use treewarden::sharding::KindReport as _;
use treewarden::sharding::Leaving as _;
use treewarden::sharding::NameError as _;
use treewarden::sharding::NodeReport as _;
use treewarden::sharding::RANGES as _;
use treewarden::sharding::RemoteKey as _;
use treewarden::sharding::Report as _;
use treewarden::sharding::ShardedReminders as _;
use treewarden::sharding::Sharding as _;
use treewarden::sharding::ShardingConfig as _;
use treewarden::sharding::Stores as _;
use treewarden::sharding::Whereabouts as _;
use treewarden::sharding::Why as _;
use treewarden::sharding::range_of as _;
use treewarden::sharding::range_of_shard as _;
use treewarden::singleton as _;
use treewarden::singleton::child as _;
fn f87(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: std::sync::Arc<treewarden_cluster::Node>, _2: (impl std::convert::Into<treewarden_cluster::singleton::SingletonOptions>), _3: (impl std::ops::Fn(treewarden_cluster::singleton::Term) -> treewarden_supervisor::Supervisor + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_supervisor::Child { treewarden::singleton::child(_0, _1, _2, _3) }
use treewarden::standby as _;
use treewarden::standby::Replica as _;
use treewarden::standby::Role as _;
use treewarden::standby::Status as _;
use treewarden::standby::TakeOverError as _;
use treewarden::steps as _;
use treewarden::steps::finish as _;
async fn f88<T: >(_0: (impl std::future::Future<Output = T> + std::marker::Send + 'static)) -> std::result::Result<T, treewarden_runtime::AskError> where T: std::marker::Send + 'static { treewarden::steps::finish::<T>(_0).await }
use treewarden::steps::insist as _;
async fn f89<T: , A: >(_0: (impl std::ops::Fn() -> A)) -> std::result::Result<T, treewarden_runtime::AskError> where A: std::future::IntoFuture<Output = std::result::Result<T, treewarden_runtime::AskError>> { treewarden::steps::insist::<T, A>(_0).await }
use treewarden::supervisor as _;
use treewarden::supervisor::AdminError as _;
use treewarden::supervisor::AutoShutdown as _;
use treewarden::supervisor::Autoscale as _;
use treewarden::supervisor::Backoff as _;
use treewarden::supervisor::BlockingContext as _;
use treewarden::supervisor::CallError as _;
use treewarden::supervisor::Changed as _;
use treewarden::supervisor::Child as _;
use treewarden::supervisor::ChildContext as _;
use treewarden::supervisor::ChildCounts as _;
use treewarden::supervisor::ChildHandle as _;
use treewarden::supervisor::ChildInfo as _;
use treewarden::supervisor::ChildKey as _;
use treewarden::supervisor::ChildKind as _;
use treewarden::supervisor::ChildPlace as _;
use treewarden::supervisor::ChildRole as _;
use treewarden::supervisor::Due as _;
use treewarden::supervisor::Escalation as _;
use treewarden::supervisor::Exceeded as _;
use treewarden::supervisor::Found as _;
use treewarden::supervisor::GaveUp as _;
use treewarden::supervisor::GroupKilled as _;
use treewarden::supervisor::Kept as _;
use treewarden::supervisor::Limit as _;
use treewarden::supervisor::Need as _;
use treewarden::supervisor::Outcome as _;
use treewarden::supervisor::Output as _;
use treewarden::supervisor::PartitionSupervisor as _;
use treewarden::supervisor::Partitions as _;
use treewarden::supervisor::PhaseReport as _;
use treewarden::supervisor::PlanReport as _;
use treewarden::supervisor::Pool as _;
use treewarden::supervisor::Process as _;
use treewarden::supervisor::ProcessFailed as _;
use treewarden::supervisor::QueueFate as _;
use treewarden::supervisor::Recycle as _;
use treewarden::supervisor::Report as _;
use treewarden::supervisor::Resolution as _;
use treewarden::supervisor::Restart as _;
use treewarden::supervisor::Shutdown as _;
use treewarden::supervisor::ShutdownPlan as _;
use treewarden::supervisor::ShutdownReport as _;
use treewarden::supervisor::SiblingError as _;
use treewarden::supervisor::Siblings as _;
use treewarden::supervisor::Signal as _;
use treewarden::supervisor::Spawned as _;
use treewarden::supervisor::SpecError as _;
use treewarden::supervisor::Stall as _;
use treewarden::supervisor::StartError as _;
use treewarden::supervisor::Status as _;
use treewarden::supervisor::Supervisor as _;
use treewarden::supervisor::Target as _;
use treewarden::supervisor::TaskContext as _;
use treewarden::supervisor::Tree as _;
use treewarden::supervisor::TreeEvent as _;
use treewarden::supervisor::Using as _;
use treewarden::supervisor::Workers as _;
use treewarden::supervisor::config as _;
use treewarden::supervisor::config::Config as _;
use treewarden::supervisor::config::ConfigError as _;
use treewarden::supervisor::config::Origin as _;
use treewarden::supervisor::config::Sources as _;
use treewarden::supervisor::config::TreeOnly as _;
use treewarden::supervisor::config::time as _;
use treewarden::supervisor::config::time::deserialize as _;
use treewarden::supervisor::config::time::serialize as _;
use treewarden::supervisor::run as _;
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
use treewarden::testkit::LogCapture as _;
use treewarden::testkit::Logged as _;
use treewarden::testkit::NodeFault as _;
fn f90() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::Kill {  } }
fn f91() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::PowerLoss {  } }
fn f92() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::Pause {  } }
fn f93() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::Isolated {  } }
fn f94() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::CannotSend {  } }
fn f95() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::CannotReceive {  } }
fn f96(_0: usize) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::CannotSendTo { 0: _0 } }
fn f97(_delay: std::time::Duration, _loss: f64) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::BadNetwork { delay: _delay, loss: _loss } }
fn f98() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskFull {  } }
fn f99(_0: std::time::Duration) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskSlow { 0: _0 } }
fn f100() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskHangs {  } }
fn f101() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskFails {  } }
fn f102() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskCorrupt {  } }
fn f103(_0: i64) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::ClockJump { 0: _0 } }
fn f104(it: treewarden::testkit::NodeFault) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden::testkit::Probe as _;
use treewarden::testkit::Run as _;
use treewarden::testkit::Seeds as _;
use treewarden::testkit::Simulation as _;
fn f105() -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::new() }
fn f106(_0: treewarden::testkit::Simulation, _1: u64) -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::seeds(_0, _1) }
fn f107(_0: treewarden::testkit::Simulation, _1: u64) -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::seed(_0, _1) }
fn f108(_0: treewarden::testkit::Simulation, _1: std::time::Duration) -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::time_limit(_0, _1) }
fn f109(_0: treewarden::testkit::Simulation, _1: & [usize]) -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::ranges(_0, _1) }
fn f110<'this>(_0: &'this treewarden::testkit::Simulation, _1: (impl std::ops::AsyncFn() + std::marker::Sync)) -> std::vec::Vec<treewarden::testkit::SimulationRun> { <treewarden::testkit::Simulation>::run(_0, _1) }
fn f111(_0: std::ops::Range<u64>) -> u64 { <treewarden::testkit::Simulation>::random(_0) }
fn f112(_0: (impl std::fmt::Display)) { <treewarden::testkit::Simulation>::note(_0) }
fn f113(it: treewarden::testkit::Simulation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden::testkit::SimulationRun as _;
fn f114(it: treewarden::testkit::SimulationRun) -> u64 { it.seed }
fn f115(it: treewarden::testkit::SimulationRun) -> std::time::Duration { it.elapsed }
fn f116(it: treewarden::testkit::SimulationRun) -> u64 { it.fingerprint }
fn f117(it: treewarden::testkit::SimulationRun) -> u64 { it.warnings }
fn f118(it: treewarden::testkit::SimulationRun) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden::testkit::StoredSamples as _;
fn f119<T: treewarden::Stored + std::cmp::PartialEq + std::fmt::Debug>(_0: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden::testkit::StoredSamples<T> where T:  { <treewarden::testkit::StoredSamples<T>>::new(_0) }
fn f120<T: treewarden::Stored + std::cmp::PartialEq + std::fmt::Debug>(_0: treewarden::testkit::StoredSamples<T>, _1: & str, _2: T) -> treewarden::testkit::StoredSamples<T> where T:  { <treewarden::testkit::StoredSamples<T>>::sample(_0, _1, _2) }
fn f121<T: treewarden::Stored + std::cmp::PartialEq + std::fmt::Debug>(_0: treewarden::testkit::StoredSamples<T>) where T:  { <treewarden::testkit::StoredSamples<T>>::check(_0) }
fn f122<T: >(it: treewarden::testkit::StoredSamples<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f123<T: >(it: treewarden::testkit::StoredSamples<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f124<T: >(it: treewarden::testkit::StoredSamples<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f125<T: std::fmt::Debug>(it: treewarden::testkit::StoredSamples<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden::testkit::TestClient as _;
async fn f126<'this, T: std::clone::Clone>(_0: &'this treewarden::testkit::TestClient<T>) -> T where T:  { <treewarden::testkit::TestClient<T>>::node(_0).await }
fn f127<T: >(it: treewarden::testkit::TestClient<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Send + std::marker::Sync, T:  { it }
fn f128<T: >(it: treewarden::testkit::TestClient<T>) -> impl std::marker::Unpin + std::fmt::Debug where T:  { it }
fn f129<T: std::clone::Clone>(it: treewarden::testkit::TestClient<T>) -> impl std::clone::Clone where T:  { it }
use treewarden::testkit::TestCluster as _;
async fn f130<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: std::time::Duration) where T:  { <treewarden::testkit::TestCluster<T>>::advance(_0, _1).await }
fn f131<'this, T: std::clone::Clone + std::marker::Send + std::marker::Sync + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) -> treewarden::testkit::TestClient<T> where T:  { <treewarden::testkit::TestCluster<T>>::client(_0) }
async fn f132<T: std::marker::Send + 'static>(_0: usize, _1: (impl std::ops::Fn(& mut treewarden_app::App) -> std::result::Result<T, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden::testkit::TestCluster<T>, treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::start(_0, _1).await }
fn f133<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: usize) -> &'this T where T:  { <treewarden::testkit::TestCluster<T>>::node(_0, _1) }
fn f134<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: usize) -> &'this treewarden_runtime::System where T:  { <treewarden::testkit::TestCluster<T>>::system(_0, _1) }
fn f135<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: usize) -> std::path::PathBuf where T:  { <treewarden::testkit::TestCluster<T>>::data_dir(_0, _1) }
fn f136<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>) -> std::vec::Vec<usize> where T:  { <treewarden::testkit::TestCluster<T>>::running(_0) }
fn f137<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: (impl std::fmt::Display)) -> std::option::Option<usize> where T:  { <treewarden::testkit::TestCluster<T>>::owner(_0, _1) }
fn f138<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) where T:  { <treewarden::testkit::TestCluster<T>>::kill(_0, _1) }
async fn f139<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) where T:  { <treewarden::testkit::TestCluster<T>>::stop(_0, _1).await }
async fn f140<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::restart(_0, _1).await }
async fn f141<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize, _2: (impl std::ops::Fn(& mut treewarden_app::App) -> std::result::Result<T, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::restart_with(_0, _1, _2).await }
async fn f142<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) -> std::result::Result<usize, treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::add(_0).await }
async fn f143<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::remove(_0, _1).await }
async fn f144<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::rolling_restart(_0).await }
fn f145<'this, T: std::marker::Send + 'static, R: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: usize, _2: (impl std::future::Future<Output = R> + std::marker::Send + 'static)) -> tokio::task::JoinHandle<R> where T:  { <treewarden::testkit::TestCluster<T>>::spawn::<R>(_0, _1, _2) }
fn f146<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: & [usize]) where T:  { <treewarden::testkit::TestCluster<T>>::partition(_0, _1) }
fn f147<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) where T:  { <treewarden::testkit::TestCluster<T>>::heal(_0) }
async fn f148<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>) where T:  { <treewarden::testkit::TestCluster<T>>::ready(_0).await }
fn f149<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>) -> std::option::Option<treewarden::testkit::TestDatabase> where T:  { <treewarden::testkit::TestCluster<T>>::database(_0) }
fn f150<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize, _2: treewarden::testkit::NodeFault) where T:  { <treewarden::testkit::TestCluster<T>>::inject(_0, _1, _2) }
fn f151<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) -> (usize,treewarden::testkit::NodeFault,) where T:  { <treewarden::testkit::TestCluster<T>>::inject_random(_0) }
async fn f152<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::repair(_0, _1).await }
async fn f153<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: std::time::Duration) where T:  { <treewarden::testkit::TestCluster<T>>::random_faults(_0, _1).await }
fn f154<T: >(it: treewarden::testkit::TestCluster<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f155<T: >(it: treewarden::testkit::TestCluster<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f156<T: >(it: treewarden::testkit::TestCluster<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f157<T: >(it: treewarden::testkit::TestCluster<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden::testkit::TestClusterBuilder as _;
fn f158(_0: usize) -> treewarden::testkit::TestClusterBuilder { <treewarden::testkit::TestClusterBuilder>::new(_0) }
fn f159(_0: treewarden::testkit::TestClusterBuilder, _1: (impl std::ops::Fn(treewarden_app::AppConfig) -> treewarden_app::AppConfig + std::marker::Send + std::marker::Sync + 'static)) -> treewarden::testkit::TestClusterBuilder { <treewarden::testkit::TestClusterBuilder>::configure(_0, _1) }
fn f160(_0: treewarden::testkit::TestClusterBuilder, _1: u64) -> treewarden::testkit::TestClusterBuilder { <treewarden::testkit::TestClusterBuilder>::disk_size(_0, _1) }
async fn f161<T: std::marker::Send + 'static>(_0: treewarden::testkit::TestClusterBuilder, _1: (impl std::ops::Fn(& mut treewarden_app::App) -> std::result::Result<T, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden::testkit::TestCluster<T>, treewarden_runtime::Failure> { <treewarden::testkit::TestClusterBuilder>::start::<T>(_0, _1).await }
fn f162(it: treewarden::testkit::TestClusterBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden::testkit::TestDatabase as _;
fn f163<'this>(_0: &'this treewarden::testkit::TestDatabase) { <treewarden::testkit::TestDatabase>::stop(_0) }
fn f164<'this>(_0: &'this treewarden::testkit::TestDatabase) { <treewarden::testkit::TestDatabase>::resume(_0) }
fn f165<'this>(_0: &'this mut treewarden::testkit::TestDatabase) { <treewarden::testkit::TestDatabase>::stop_replication(_0) }
fn f166<'this>(_0: &'this mut treewarden::testkit::TestDatabase) { <treewarden::testkit::TestDatabase>::fail_over(_0) }
fn f167(it: treewarden::testkit::TestDatabase) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden::testkit::When as _;
use treewarden::testkit::expect_end as _;
use treewarden::testkit::run as _;
use treewarden::testkit::settle as _;
use treewarden::testkit::simulate as _;
fn f168(_0: (impl std::ops::AsyncFn() + std::marker::Sync)) { treewarden::testkit::simulate(_0) }
use treewarden::testkit::subscribe as _;
use treewarden::volumes as _;
use treewarden::volumes::Report as _;
use treewarden::volumes::VolumeReport as _;
use treewarden::volumes::VolumeStorage as _;
use treewarden::volumes::Volumes as _;
use treewarden::volumes::VolumesConfig as _;
