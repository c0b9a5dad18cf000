//! What `treewarden` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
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
use treewarden::chaos::experiment::show_reports as _;
use treewarden::cluster::agent::Direction as _;
use treewarden::cluster::agent::Gate as _;
use treewarden::cluster::agent::Impairment as _;
use treewarden::cluster::datagram::KeyFileError as _;
use treewarden::cluster::datagram::SecureSessions as _;
use treewarden::cluster::datagram::SecureStream as _;
use treewarden::cluster::groups::ClusterAsk as _;
use treewarden::cluster::groups::GroupAsk as _;
use treewarden::cluster::node::ConsensusSettings as _;
use treewarden::cluster::node::VotersError as _;
use treewarden::cluster::partition::OnFlapping as _;
use treewarden::cluster::partition::SideLease as _;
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
use treewarden::cluster::singleton::SingletonCommand as _;
use treewarden::cluster::singleton::SingletonElection as _;
use treewarden::cluster::singleton::SingletonOptions as _;
use treewarden::cluster::transport::Direction as _;
use treewarden::cluster::transport::Impairment as _;
use treewarden::config as _;
use treewarden::config::Config as _;
fn f1<T: >(_0: treewarden::config::Config<T>) -> T where T:  { <treewarden::config::Config<T>>::into_own(_0) }
fn f2<'this, T: serde::ser::Serialize>(_0: &'this treewarden::config::Config<T>, _1: & treewarden_supervisor::Supervisor) -> std::result::Result<std::string::String, treewarden_supervisor::StartError> where T:  { <treewarden::config::Config<T>>::show(_0, _1) }
fn f3<T: >(it: treewarden::config::Config<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f4<T: >(it: treewarden::config::Config<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f5<T: >(it: treewarden::config::Config<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f6<T: std::clone::Clone>(it: treewarden::config::Config<T>) -> impl std::clone::Clone where T:  { it }
fn f7<T: std::fmt::Debug>(it: treewarden::config::Config<T>) -> impl std::fmt::Debug where T:  { it }
fn f8<T: >(it: treewarden::config::Config<T>) -> impl std::ops::Deref<Target = T> where T:  { it }
use treewarden::config::ConfigError as _;
fn f9<'this>(_0: &'this treewarden::config::ConfigError) -> &'this treewarden::config::Origin { <treewarden::config::ConfigError>::place(_0) }
fn f10<'this>(_0: &'this treewarden::config::ConfigError) -> &'this str { <treewarden::config::ConfigError>::field(_0) }
fn f11(it: treewarden::config::ConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden::config::Origin as _;
fn f12(_path: std::sync::Arc<std::path::Path>, _line: usize) -> treewarden::config::Origin { treewarden::config::Origin::File { path: _path, line: _line } }
fn f13(_0: std::sync::Arc<str>) -> treewarden::config::Origin { treewarden::config::Origin::Variable { 0: _0 } }
fn f14(it: treewarden::config::Origin) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden::config::Sources as _;
fn f15() -> treewarden::config::Sources { <treewarden::config::Sources>::new() }
fn f16(_0: treewarden::config::Sources, _1: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden::config::Sources { <treewarden::config::Sources>::file(_0, _1) }
fn f17(_0: treewarden::config::Sources, _1: (impl std::convert::Into<std::string::String>)) -> treewarden::config::Sources { <treewarden::config::Sources>::text(_0, _1) }
fn f18(_0: treewarden::config::Sources, _1: (impl std::convert::Into<std::string::String>)) -> treewarden::config::Sources { <treewarden::config::Sources>::env(_0, _1) }
fn f19<N: , V: >(_0: treewarden::config::Sources, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::iter::IntoIterator<Item = (N,V,)>)) -> treewarden::config::Sources where N: std::convert::Into<std::ffi::os_str::OsString>, V: std::convert::Into<std::ffi::os_str::OsString> { <treewarden::config::Sources>::variables::<N, V>(_0, _1, _2) }
fn f20<T: >(_0: treewarden::config::Sources) -> std::result::Result<treewarden::config::Config<T>, treewarden::config::ConfigError> where T: serde::de::DeserializeOwned + serde::ser::Serialize { <treewarden::config::Sources>::read::<T>(_0) }
fn f21(it: treewarden::config::Sources) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden::config::TreeOnly as _;
fn f22(it: treewarden::config::TreeOnly) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + serde::ser::Serialize { it }
fn f23<'de>(it: treewarden::config::TreeOnly) -> impl serde::de::Deserialize<'de> { it }
use treewarden::config::time as _;
use treewarden::config::time::deserialize as _;
fn f24<'de, D: serde::de::Deserializer<'de>>(_0: D) -> std::result::Result<std::time::Duration, D::Error> { treewarden::config::time::deserialize::<D>(_0) }
use treewarden::config::time::serialize as _;
fn f25<S: serde::ser::Serializer>(_0: & std::time::Duration, _1: S) -> std::result::Result<S::Ok, S::Error> { treewarden::config::time::serialize::<S>(_0, _1) }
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
use treewarden::entities::Kind as _;
use treewarden::entities::Located as _;
use treewarden::entities::Reminder as _;
use treewarden::entities::Reminders as _;
use treewarden::entities::SHARDS as _;
use treewarden::entities::ShardChange as _;
use treewarden::entities::ShardId as _;
use treewarden::entities::Tell as _;
use treewarden::entities::WholeActor as _;
use treewarden::http as _;
use treewarden::http::Answering as _;
fn f26<F: >(it: treewarden::http::Answering<F>) -> impl std::marker::Send where F: std::marker::Send, F:  { it }
fn f27<F: >(it: treewarden::http::Answering<F>) -> impl std::marker::Sync where F: std::marker::Sync, F:  { it }
fn f28<F: , R: , E: >(it: treewarden::http::Answering<F>) -> impl std::future::Future<Output = std::result::Result<http::response::Response<R>, std::convert::Infallible>> where F: std::future::Future<Output = std::result::Result<http::response::Response<R>, E>>, E: std::convert::Into<std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>>, R: std::default::Default, F:  { it }
fn f29<F: >(it: treewarden::http::Answering<F>) -> impl std::fmt::Debug where F:  { it }
use treewarden::http::Refusal as _;
fn f30() -> treewarden::http::Refusal { treewarden::http::Refusal::Busy {  } }
fn f31() -> treewarden::http::Refusal { treewarden::http::Refusal::TooLate {  } }
fn f32() -> treewarden::http::Refusal { treewarden::http::Refusal::Gone {  } }
fn f33() -> treewarden::http::Refusal { treewarden::http::Refusal::TooLarge {  } }
fn f34() -> treewarden::http::Refusal { treewarden::http::Refusal::Failed {  } }
fn f35(_0: treewarden::http::Refusal) -> http::status::StatusCode { <treewarden::http::Refusal>::status(_0) }
fn f36(_0: treewarden::http::Refusal) -> u8 { <treewarden::http::Refusal>::grpc_code(_0) }
fn f37(_0: treewarden::http::Refusal) -> &'static str { <treewarden::http::Refusal>::text(_0) }
fn f38(it: treewarden::http::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + axum_core::response::IntoResponse + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::convert::From<treewarden_runtime::AskError> + std::convert::From<treewarden_runtime::RoutedAskError> + std::fmt::Display + std::error::Error { it }
fn f39<M: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::TellError<M>> + std::convert::From<treewarden_runtime::RouteError<M>> { it }
fn f40<T: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::PushError<T>> { it }
fn f41(it: tonic::Status) -> impl std::convert::From<treewarden::http::Refusal> { it }
use treewarden::http::RequestLayer as _;
fn f42() -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::new() }
fn f43(_0: treewarden::http::RequestLayer, _1: std::time::Duration) -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::timeout(_0, _1) }
fn f44(_0: treewarden::http::RequestLayer, _1: std::time::Duration) -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::grace(_0, _1) }
fn f45(_0: treewarden::http::RequestLayer, _1: treewarden_runtime::Criticality) -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::criticality(_0, _1) }
fn f46(_0: treewarden::http::RequestLayer) -> treewarden::http::RequestLayer { <treewarden::http::RequestLayer>::trust_priority(_0) }
fn f47(it: treewarden::http::RequestLayer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default { it }
fn f48<S: >(it: treewarden::http::RequestLayer) -> impl tower_layer::Layer<S, Service = treewarden::http::RequestService<S>> { it }
use treewarden::http::RequestService as _;
fn f49<S: >(it: treewarden::http::RequestService<S>) -> impl std::marker::Send where S: std::marker::Send, S:  { it }
fn f50<S: >(it: treewarden::http::RequestService<S>) -> impl std::marker::Sync where S: std::marker::Sync, S:  { it }
fn f51<S: >(it: treewarden::http::RequestService<S>) -> impl std::marker::Unpin where S: std::marker::Unpin, S:  { it }
fn f52<S: std::fmt::Debug>(it: treewarden::http::RequestService<S>) -> impl std::fmt::Debug where S:  { it }
fn f53<S: std::clone::Clone>(it: treewarden::http::RequestService<S>) -> impl std::clone::Clone where S:  { it }
fn f54<S: , B: , R: >(it: treewarden::http::RequestService<S>) -> impl tower_service::Service<http::request::Request<B>, Response = http::response::Response<R>, Error = std::convert::Infallible, Future = treewarden::http::Answering<<S as tower_service::Service<http::request::Request<B>>>::Future>> where S: tower_service::Service<http::request::Request<B>, Response = http::response::Response<R>>, S::Error: std::convert::Into<std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>>, R: std::default::Default, S:  { it }
use treewarden::http::outgoing_headers as _;
fn f55(_0: & mut http::header::HeaderMap) { treewarden::http::outgoing_headers(_0) }
use treewarden::lease as _;
use treewarden::lease::Lease as _;
fn f56<'l, This: treewarden::lease::Lease>(_0: &'l This, _1: &'l str, _2: &'l str, _3: std::time::Duration) -> treewarden::lease::LeaseFuture<'l, treewarden::lease::Token> { <This as treewarden::lease::Lease>::acquire(_0, _1, _2, _3) }
fn f57<'l, This: treewarden::lease::Lease>(_0: &'l This, _1: &'l str, _2: &'l str, _3: treewarden::lease::Token) -> treewarden::lease::LeaseFuture<'l, ()> { <This as treewarden::lease::Lease>::release(_0, _1, _2, _3) }
use treewarden::lease::LeaseError as _;
fn f58() -> treewarden::lease::LeaseError { treewarden::lease::LeaseError::Held {  } }
fn f59(_why: std::string::String) -> treewarden::lease::LeaseError { treewarden::lease::LeaseError::Unknown { why: _why } }
fn f60(_why: std::string::String) -> treewarden::lease::LeaseError { treewarden::lease::LeaseError::Unavailable { why: _why } }
fn f61(it: treewarden::lease::LeaseError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden::lease::LeaseFuture as _;
use treewarden::lease::Token as _;
fn f62(_0: u64) -> treewarden::lease::Token { treewarden::lease::Token { 0: _0 } }
fn f63(it: treewarden::lease::Token) -> u64 { it.0 }
fn f64(it: treewarden::lease::Token) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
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
use treewarden::persistence::Event as _;
use treewarden::persistence::Events as _;
use treewarden::persistence::Expected as _;
use treewarden::persistence::History as _;
use treewarden::persistence::Hold as _;
use treewarden::persistence::Journal as _;
use treewarden::persistence::KeptFor as _;
use treewarden::persistence::NewEvent as _;
use treewarden::persistence::OpenError as _;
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
use treewarden::persistence::actor::Persistent as _;
use treewarden::persistence::actor::PersistentChild as _;
use treewarden::persistence::actor::PersistentOptions as _;
use treewarden::persistence::actor::RecoveryError as _;
use treewarden::persistence::actor::Snapshots as _;
use treewarden::persistence::actor::StateEffects as _;
use treewarden::persistence::actor::StateStored as _;
use treewarden::persistence::actor::Stored as _;
use treewarden::persistence::actor::Whole as _;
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
use treewarden::persistence::backup::Utc as _;
use treewarden::persistence::backup::show as _;
use treewarden::persistence::conformance as _;
use treewarden::persistence::conformance::run as _;
use treewarden::persistence::follow as _;
use treewarden::persistence::follow::Batch as _;
use treewarden::persistence::follow::Cursor as _;
use treewarden::persistence::follow::Follow as _;
use treewarden::persistence::follow::FollowError as _;
use treewarden::persistence::follow::Followed as _;
use treewarden::persistence::follow::Follower as _;
use treewarden::persistence::follow::Lag as _;
use treewarden::persistence::follow::NoCursor as _;
use treewarden::persistence::follow::Projection as _;
use treewarden::persistence::follow::ProjectionChild as _;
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
use treewarden::persistence::storage as _;
use treewarden::persistence::storage::Epoch as _;
use treewarden::persistence::storage::Fault as _;
use treewarden::persistence::storage::FileInfo as _;
use treewarden::persistence::storage::FileName as _;
use treewarden::persistence::storage::Files as _;
use treewarden::persistence::storage::Operation as _;
use treewarden::persistence::storage::Postgres as _;
use treewarden::persistence::storage::Reader as _;
use treewarden::persistence::storage::SimulatedDisk as _;
use treewarden::persistence::storage::SimulatedStorage as _;
use treewarden::persistence::storage::Storage as _;
use treewarden::persistence::storage::StorageError as _;
use treewarden::persistence::storage::StorageErrorKind as _;
use treewarden::persistence::timers as _;
use treewarden::persistence::timers::Due as _;
use treewarden::persistence::timers::Fired as _;
use treewarden::persistence::timers::Timers as _;
use treewarden::persistence::timers::TimersError as _;
use treewarden::placement::KeeperOptions as _;
use treewarden::placement::singleton as _;
use treewarden::placement::singleton::child as _;
use treewarden::prelude::Kept as _;
use treewarden::protection as _;
use treewarden::protection::Adjust as _;
use treewarden::protection::need as _;
fn f65(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & (impl treewarden_resilience::status::Watch)) -> treewarden_supervisor::Need { treewarden::protection::need(_0, _1) }
use treewarden::protection::show as _;
fn f66(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & (impl treewarden_resilience::status::Watch)) { treewarden::protection::show(_0, _1, _2) }
use treewarden::protection::show_adjustable as _;
fn f67(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & (impl treewarden::protection::Adjust)) { treewarden::protection::show_adjustable(_0, _1, _2) }
use treewarden::protection::show_call as _;
fn f68(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::convert::Into<std::string::String>), _3: & treewarden_resilience::retry::Retry) { treewarden::protection::show_call(_0, _1, _2, _3) }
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
use treewarden::resilience::bulkhead::WeakBulkhead as _;
use treewarden::resilience::dependency as _;
use treewarden::resilience::dependency::Dependency as _;
use treewarden::resilience::dependency::DependencyConfig as _;
use treewarden::resilience::dependency::NoAnswer as _;
use treewarden::resilience::limiter::WeakLimiter as _;
use treewarden::resilience::status as _;
use treewarden::resilience::status::Describe as _;
use treewarden::resilience::status::Figure as _;
use treewarden::resilience::status::Passage as _;
use treewarden::resilience::status::Status as _;
use treewarden::resilience::status::Watch as _;
use treewarden::resilience::status::Watched as _;
use treewarden::runtime::Access as _;
use treewarden::runtime::Acting as _;
use treewarden::runtime::Action as _;
use treewarden::runtime::ActionInput as _;
use treewarden::runtime::ActionOrder as _;
use treewarden::runtime::Actions as _;
use treewarden::runtime::Dispatcher as _;
use treewarden::runtime::EventSink as _;
use treewarden::runtime::Exits as _;
use treewarden::runtime::FailureHandle as _;
use treewarden::runtime::MetricFamily as _;
use treewarden::runtime::MetricKind as _;
use treewarden::runtime::Metrics as _;
use treewarden::runtime::NodeReading as _;
use treewarden::runtime::Occurrence as _;
use treewarden::runtime::Reader as _;
use treewarden::runtime::Sample as _;
use treewarden::runtime::Setting as _;
use treewarden::runtime::Setup as _;
use treewarden::runtime::Setups as _;
use treewarden::runtime::Severity as _;
use treewarden::runtime::Shared as _;
use treewarden::runtime::SharedState as _;
use treewarden::runtime::Slice as _;
use treewarden::runtime::Totals as _;
use treewarden::runtime::TotalsByGroup as _;
use treewarden::runtime::TreeSnapshot as _;
use treewarden::runtime::group_of as _;
use treewarden::runtime::http as _;
use treewarden::runtime::http::Answering as _;
use treewarden::runtime::http::Refusal as _;
use treewarden::runtime::http::RequestLayer as _;
use treewarden::runtime::http::RequestService as _;
use treewarden::runtime::http::outgoing_headers as _;
use treewarden::runtime::protection as _;
use treewarden::runtime::protection::Figure as _;
use treewarden::runtime::protection::Passage as _;
use treewarden::runtime::protection::ProtectionSnapshot as _;
use treewarden::runtime::protection::Protections as _;
use treewarden::sharding as _;
use treewarden::sharding::KindReport as _;
use treewarden::sharding::NameError as _;
use treewarden::sharding::NodeReport as _;
use treewarden::sharding::RemoteKey as _;
use treewarden::sharding::Report as _;
use treewarden::sharding::ShardedReminders as _;
use treewarden::sharding::Sharding as _;
use treewarden::sharding::ShardingConfig as _;
use treewarden::sharding::Stores as _;
use treewarden::sharding::Whereabouts as _;
use treewarden::sharding::Why as _;
fn f69(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: std::sync::Arc<treewarden_cluster::Node>, _2: (impl std::convert::Into<treewarden_cluster::singleton::SingletonOptions>), _3: (impl std::ops::Fn(treewarden_cluster::singleton::Term) -> treewarden_supervisor::Supervisor + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_supervisor::Child { treewarden::singleton::child(_0, _1, _2, _3) }
use treewarden::standby as _;
use treewarden::standby::Replica as _;
use treewarden::standby::Role as _;
use treewarden::standby::Status as _;
use treewarden::standby::TakeOverError as _;
use treewarden::steps as _;
use treewarden::steps::finish as _;
async fn f70<T: >(_0: (impl std::future::Future<Output = T> + std::marker::Send + 'static)) -> std::result::Result<T, treewarden_runtime::AskError> where T: std::marker::Send + 'static { treewarden::steps::finish::<T>(_0).await }
use treewarden::steps::insist as _;
async fn f71<T: , A: >(_0: (impl std::ops::Fn() -> A)) -> std::result::Result<T, treewarden_runtime::AskError> where A: std::future::IntoFuture<Output = std::result::Result<T, treewarden_runtime::AskError>> { treewarden::steps::insist::<T, A>(_0).await }
use treewarden::supervisor::ChildContext as _;
use treewarden::supervisor::Due as _;
use treewarden::supervisor::Exceeded as _;
use treewarden::supervisor::GroupKilled as _;
use treewarden::supervisor::Kept as _;
use treewarden::supervisor::Need as _;
use treewarden::supervisor::Outcome as _;
use treewarden::supervisor::Recycle as _;
use treewarden::supervisor::SiblingError as _;
use treewarden::supervisor::Siblings as _;
use treewarden::supervisor::Spawned as _;
use treewarden::supervisor::Using as _;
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
use treewarden::testkit::LogCapture as _;
use treewarden::testkit::Logged as _;
use treewarden::testkit::subscribe as _;
use treewarden::volumes as _;
use treewarden::volumes::Report as _;
use treewarden::volumes::VolumeReport as _;
use treewarden::volumes::VolumeStorage as _;
use treewarden::volumes::Volumes as _;
use treewarden::volumes::VolumesConfig as _;
