//! What `treewarden_operate` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_operate::ActError as _;
fn f1(_path: std::string::String, _verb: std::string::String, _offered: std::vec::Vec<&'static str>) -> treewarden_operate::ActError { treewarden_operate::ActError::Unknown { path: _path, verb: _verb, offered: _offered } }
fn f2(_0: treewarden_runtime::Failure) -> treewarden_operate::ActError { treewarden_operate::ActError::Failed { 0: _0 } }
fn f3(it: treewarden_operate::ActError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_operate::BOUNDS as _;
fn f4() -> [f64; 10] { treewarden_operate::BOUNDS }
use treewarden_operate::ClusterNode as _;
fn f5(it: treewarden_operate::ClusterNode) -> std::string::String { it.name }
fn f6(it: treewarden_operate::ClusterNode) -> std::string::String { it.state }
fn f7(it: treewarden_operate::ClusterNode) -> std::vec::Vec<(std::string::String,std::string::String,)> { it.members }
fn f8(it: treewarden_operate::ClusterNode) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::Cursor as _;
fn f9(it: treewarden_operate::Cursor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::str::FromStr<Err = std::num::ParseIntError> { it }
use treewarden_operate::Diagnosis as _;
fn f10(it: treewarden_operate::Diagnosis) -> std::vec::Vec<treewarden_operate::Finding> { it.findings }
fn f11(it: treewarden_operate::Diagnosis) -> std::option::Option<treewarden_operate::Event> { it.last }
fn f12(_0: & treewarden_operate::Reading, _1: & [treewarden_operate::Event], _2: & treewarden_operate::HealthReport, _3: std::time::SystemTime) -> treewarden_operate::Diagnosis { <treewarden_operate::Diagnosis>::of(_0, _1, _2, _3) }
fn f13<'this>(_0: &'this treewarden_operate::Diagnosis) -> bool { <treewarden_operate::Diagnosis>::is_well(_0) }
fn f14<'this>(_0: &'this treewarden_operate::Diagnosis) -> std::option::Option<std::time::SystemTime> { <treewarden_operate::Diagnosis>::since(_0) }
fn f15(it: treewarden_operate::Diagnosis) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq { it }
use treewarden_operate::Event as _;
fn f16(it: treewarden_operate::Event) -> u64 { it.number }
fn f17(it: treewarden_operate::Event) -> std::time::SystemTime { it.at }
fn f18(it: treewarden_operate::Event) -> std::time::SystemTime { it.last_at }
fn f19(it: treewarden_operate::Event) -> u64 { it.count }
fn f20(it: treewarden_operate::Event) -> std::sync::Arc<str> { it.path }
fn f21(it: treewarden_operate::Event) -> &'static str { it.kind }
fn f22(it: treewarden_operate::Event) -> treewarden_runtime::Severity { it.severity }
fn f23(it: treewarden_operate::Event) -> &'static str { it.reason }
fn f24(it: treewarden_operate::Event) -> std::sync::Arc<str> { it.text }
fn f25(it: treewarden_operate::Event) -> u64 { it.incarnation }
fn f26(it: treewarden_operate::Event) -> std::option::Option<&'static str> { it.handling }
fn f27(it: treewarden_operate::Event) -> std::option::Option<std::num::NonZeroU64> { it.request_id }
fn f28(it: treewarden_operate::Event) -> std::option::Option<std::sync::Arc<str>> { it.trace_parent }
fn f29(it: treewarden_operate::Event) -> std::option::Option<u64> { it.cause }
fn f30<'this>(_0: &'this treewarden_operate::Event) -> bool { <treewarden_operate::Event>::is_trouble(_0) }
fn f31(it: treewarden_operate::Event) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::EventPage as _;
fn f32(it: treewarden_operate::EventPage) -> std::vec::Vec<treewarden_operate::Event> { it.events }
fn f33(it: treewarden_operate::EventPage) -> u64 { it.missed }
fn f34(it: treewarden_operate::EventPage) -> treewarden_operate::Cursor { it.next }
fn f35(it: treewarden_operate::EventPage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_operate::Finding as _;
fn f36(it: treewarden_operate::Finding) -> std::sync::Arc<str> { it.path }
fn f37(it: treewarden_operate::Finding) -> std::string::String { it.what }
fn f38(it: treewarden_operate::Finding) -> std::option::Option<std::sync::Arc<str>> { it.error }
fn f39(it: treewarden_operate::Finding) -> std::option::Option<std::time::SystemTime> { it.since }
fn f40(it: treewarden_operate::Finding) -> std::vec::Vec<std::sync::Arc<str>> { it.drags }
fn f41(it: treewarden_operate::Finding) -> &'static str { it.remedy }
fn f42(it: treewarden_operate::Finding) -> std::option::Option<u64> { it.event }
fn f43(it: treewarden_operate::Finding) -> std::option::Option<treewarden_operate::Event> { it.before }
fn f44(it: treewarden_operate::Finding) -> usize { it.count }
fn f45(it: treewarden_operate::Finding) -> std::vec::Vec<std::sync::Arc<str>> { it.alike }
fn f46(it: treewarden_operate::Finding) -> std::option::Option<std::sync::Arc<str>> { it.caused_by }
fn f47(it: treewarden_operate::Finding) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::GroupReading as _;
fn f48(it: treewarden_operate::GroupReading) -> std::sync::Arc<str> { it.name }
fn f49(it: treewarden_operate::GroupReading) -> u64 { it.running }
fn f50(it: treewarden_operate::GroupReading) -> u64 { it.waiting }
fn f51(it: treewarden_operate::GroupReading) -> u64 { it.stopped }
fn f52(it: treewarden_operate::GroupReading) -> u64 { it.queued }
fn f53(it: treewarden_operate::GroupReading) -> f64 { it.queue_fullness }
fn f54(it: treewarden_operate::GroupReading) -> std::time::Duration { it.oldest_wait }
fn f55(it: treewarden_operate::GroupReading) -> treewarden_runtime::Totals { it.totals }
fn f56<'this>(_0: &'this treewarden_operate::GroupReading) -> u64 { <treewarden_operate::GroupReading>::children(_0) }
fn f57(it: treewarden_operate::GroupReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::HealthReason as _;
fn f58(it: treewarden_operate::HealthReason) -> std::sync::Arc<str> { it.path }
fn f59(it: treewarden_operate::HealthReason) -> std::option::Option<std::time::Duration> { it.since }
fn f60(it: treewarden_operate::HealthReason) -> std::string::String { it.text }
fn f61(it: treewarden_operate::HealthReason) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::HealthReport as _;
fn f62(it: treewarden_operate::HealthReport) -> treewarden_operate::HealthStatus { it.status }
fn f63(it: treewarden_operate::HealthReport) -> std::vec::Vec<treewarden_operate::HealthReason> { it.why }
fn f64<'this>(_0: &'this treewarden_operate::HealthReport) -> bool { <treewarden_operate::HealthReport>::is_ready(_0) }
fn f65(it: treewarden_operate::HealthReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::HealthStatus as _;
fn f66() -> treewarden_operate::HealthStatus { treewarden_operate::HealthStatus::Ok {  } }
fn f67() -> treewarden_operate::HealthStatus { treewarden_operate::HealthStatus::Degraded {  } }
fn f68() -> treewarden_operate::HealthStatus { treewarden_operate::HealthStatus::Down {  } }
fn f69(it: treewarden_operate::HealthStatus) { match it { treewarden_operate::HealthStatus::Ok { .. } => {}, treewarden_operate::HealthStatus::Degraded { .. } => {}, treewarden_operate::HealthStatus::Down { .. } => {} } }
fn f70(_0: treewarden_operate::HealthStatus) -> &'static str { <treewarden_operate::HealthStatus>::kind(_0) }
fn f71(it: treewarden_operate::HealthStatus) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_operate::Listen as _;
fn f72(_0: treewarden_operate::Listen, _1: std::net::SocketAddr) -> treewarden_operate::Listen { <treewarden_operate::Listen>::page(_0, _1) }
fn f73(_0: treewarden_operate::Listen) -> treewarden_operate::Listen { <treewarden_operate::Listen>::no_page(_0) }
fn f74(_0: treewarden_operate::Listen, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::Listen { <treewarden_operate::Listen>::host(_0, _1) }
fn f75(_0: treewarden_operate::Listen, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::Listen { <treewarden_operate::Listen>::token(_0, _1) }
fn f76(_0: treewarden_operate::Listen) -> treewarden_operate::Listen { <treewarden_operate::Listen>::require_token(_0) }
fn f77(_0: treewarden_operate::Listen, _1: (impl std::convert::Into<std::path::PathBuf>), _2: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_operate::Listen { <treewarden_operate::Listen>::tls(_0, _1, _2) }
fn f78(_0: treewarden_operate::Listen) -> treewarden_operate::Listen { <treewarden_operate::Listen>::read_only(_0) }
fn f79(it: treewarden_operate::Listen) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::convert::From<std::net::SocketAddr> { it }
use treewarden_operate::Operate as _;
fn f80<'this>(_0: &'this treewarden_operate::Operate, _1: & str) -> std::vec::Vec<treewarden_runtime::Action> { <treewarden_operate::Operate>::actions(_0, _1) }
async fn f81<'this>(_0: &'this treewarden_operate::Operate, _1: & str, _2: & str, _3: treewarden_runtime::ActionOrder) -> std::result::Result<std::string::String, treewarden_operate::ActError> { <treewarden_operate::Operate>::act(_0, _1, _2, _3).await }
async fn f82<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::ops::FnMut(treewarden_operate::alerts::Notice))) { <treewarden_operate::Operate>::watch_alerts(_0, _1).await }
fn f83(_0: & treewarden_runtime::System) -> treewarden_operate::Operate { <treewarden_operate::Operate>::attach(_0) }
fn f84<'this>(_0: &'this treewarden_operate::Operate) -> &'this treewarden_runtime::System { <treewarden_operate::Operate>::system(_0) }
fn f85<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> &'this treewarden_operate::Operate { <treewarden_operate::Operate>::core(_0, _1) }
fn f86<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> &'this treewarden_operate::Operate { <treewarden_operate::Operate>::expect_tree(_0, _1) }
fn f87<'this>(_0: &'this treewarden_operate::Operate) { <treewarden_operate::Operate>::mark_started(_0) }
fn f88<'this>(_0: &'this treewarden_operate::Operate) { <treewarden_operate::Operate>::has_started(_0) }
fn f89<'this>(_0: &'this treewarden_operate::Operate, _1: bool) { <treewarden_operate::Operate>::cordon(_0, _1) }
fn f90<'this>(_0: &'this treewarden_operate::Operate) { <treewarden_operate::Operate>::retire(_0) }
fn f91<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::HealthReport { <treewarden_operate::Operate>::live(_0) }
fn f92<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::HealthReport { <treewarden_operate::Operate>::started(_0) }
async fn f93<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::HealthReport { <treewarden_operate::Operate>::ready(_0).await }
fn f94<'this>(_0: &'this treewarden_operate::Operate, _1: treewarden_operate::Cursor) -> treewarden_operate::EventPage { <treewarden_operate::Operate>::events(_0, _1) }
async fn f95<'this>(_0: &'this treewarden_operate::Operate) -> std::sync::Arc<treewarden_operate::Reading> { <treewarden_operate::Operate>::reading(_0).await }
fn f96<'this>(_0: &'this treewarden_operate::Operate) -> std::vec::Vec<treewarden_operate::Point> { <treewarden_operate::Operate>::history(_0) }
async fn f97<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::Diagnosis { <treewarden_operate::Operate>::verdict(_0).await }
fn f98<'this>(_0: &'this treewarden_operate::Operate, _1: & str) -> treewarden_operate::Requests { <treewarden_operate::Operate>::requests(_0, _1) }
async fn f99<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::audit::Audit { <treewarden_operate::Operate>::audit(_0).await }
fn f100<'this>(_0: &'this treewarden_operate::Operate, _1: & str) -> treewarden_operate::edge::Edge { <treewarden_operate::Operate>::edge(_0, _1) }
fn f101<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::convert::Into<treewarden_operate::Listen>)) -> std::io::Result<treewarden_operate::Server> { <treewarden_operate::Operate>::serve(_0, _1) }
fn f102<'this>(_0: &'this treewarden_operate::Operate) -> axum::routing::Router { <treewarden_operate::Operate>::probes_router(_0) }
fn f103<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::iter::IntoIterator<Item = std::string::String>)) -> axum::routing::Router { <treewarden_operate::Operate>::page_router(_0, _1) }
fn f104<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::iter::IntoIterator<Item = std::string::String>), _2: (impl std::ops::Fn(& http::header::HeaderMap) -> std::option::Option<std::string::String> + std::marker::Send + std::marker::Sync + 'static)) -> axum::routing::Router { <treewarden_operate::Operate>::page_router_for(_0, _1, _2) }
async fn f105<'this>(_0: &'this treewarden_operate::Operate, _1: treewarden_operate::metrics::Push) -> std::result::Result<std::convert::Infallible, treewarden_operate::metrics::PushError> { <treewarden_operate::Operate>::push_metrics(_0, _1).await }
fn f106<'this>(_0: &'this treewarden_operate::Operate) -> std::io::Result<()> { <treewarden_operate::Operate>::notify_systemd(_0) }
fn f107(it: treewarden_operate::Operate) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::Outcome as _;
fn f108() -> treewarden_operate::Outcome { treewarden_operate::Outcome::Ok {  } }
fn f109() -> treewarden_operate::Outcome { treewarden_operate::Outcome::Refused {  } }
fn f110() -> treewarden_operate::Outcome { treewarden_operate::Outcome::Error {  } }
fn f111() -> treewarden_operate::Outcome { treewarden_operate::Outcome::ClientError {  } }
fn f112(it: treewarden_operate::Outcome) { match it { treewarden_operate::Outcome::Ok { .. } => {}, treewarden_operate::Outcome::Refused { .. } => {}, treewarden_operate::Outcome::Error { .. } => {}, treewarden_operate::Outcome::ClientError { .. } => {} } }
fn f113(_0: u16) -> treewarden_operate::Outcome { <treewarden_operate::Outcome>::of_status(_0) }
fn f114(_0: treewarden_operate::Outcome) -> &'static str { <treewarden_operate::Outcome>::kind(_0) }
fn f115(it: treewarden_operate::Outcome) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_operate::Point as _;
fn f116(it: treewarden_operate::Point) -> std::time::SystemTime { it.at }
fn f117(it: treewarden_operate::Point) -> u64 { it.handled }
fn f118(it: treewarden_operate::Point) -> u64 { it.crashes }
fn f119(it: treewarden_operate::Point) -> u64 { it.requests }
fn f120(it: treewarden_operate::Point) -> u64 { it.errors }
fn f121(it: treewarden_operate::Point) -> [u64; 11] { it.buckets }
fn f122(it: treewarden_operate::Point) -> std::time::Duration { it.busy }
fn f123(it: treewarden_operate::Point) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::ProcessReading as _;
fn f124(it: treewarden_operate::ProcessReading) -> std::time::Duration { it.cpu }
fn f125(it: treewarden_operate::ProcessReading) -> u64 { it.resident_bytes }
fn f126(it: treewarden_operate::ProcessReading) -> u64 { it.open_fds }
fn f127(it: treewarden_operate::ProcessReading) -> u64 { it.max_fds }
fn f128(it: treewarden_operate::ProcessReading) -> f64 { it.start_time }
fn f129(it: treewarden_operate::ProcessReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq { it }
use treewarden_operate::Reading as _;
fn f130(it: treewarden_operate::Reading) -> std::time::SystemTime { it.at }
fn f131(it: treewarden_operate::Reading) -> std::time::Instant { it.instant }
fn f132(it: treewarden_operate::Reading) -> std::time::Duration { it.took }
fn f133(it: treewarden_operate::Reading) -> std::sync::Arc<str> { it.system }
fn f134(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_operate::GroupReading> { it.groups }
fn f135(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_operate::ClusterNode> { it.nodes }
fn f136(it: treewarden_operate::Reading) -> std::vec::Vec<(treewarden_runtime::DeadLetterReason,treewarden_runtime::Criticality,u64,)> { it.dead_letters }
fn f137(it: treewarden_operate::Reading) -> usize { it.handlers_hung }
fn f138(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_runtime::protection::ProtectionSnapshot> { it.protections }
fn f139(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_runtime::MetricFamily> { it.parts }
fn f140(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_operate::RequestsReading> { it.requests }
fn f141(it: treewarden_operate::Reading) -> bool { it.ready }
fn f142(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden::HealthProblem> { it.problems }
fn f143(it: treewarden_operate::Reading) -> u64 { it.events }
fn f144(it: treewarden_operate::Reading) -> u64 { it.events_forgotten }
fn f145(it: treewarden_operate::Reading) -> std::option::Option<treewarden_operate::WorkersReading> { it.workers }
fn f146(it: treewarden_operate::Reading) -> std::option::Option<treewarden_operate::ProcessReading> { it.process }
fn f147<'this>(_0: &'this treewarden_operate::Reading) -> treewarden_operate::GroupReading { <treewarden_operate::Reading>::sum(_0) }
fn f148(it: treewarden_operate::Reading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::Requests as _;
fn f149<'this>(_0: &'this treewarden_operate::Requests, _1: treewarden_operate::Outcome, _2: std::time::Duration) { <treewarden_operate::Requests>::record(_0, _1, _2) }
fn f150<'this>(_0: &'this treewarden_operate::Requests, _1: treewarden_operate::Outcome, _2: std::time::Duration) { <treewarden_operate::Requests>::note(_0, _1, _2) }
fn f151<'this>(_0: &'this treewarden_operate::Requests) -> &'this std::sync::Arc<str> { <treewarden_operate::Requests>::service(_0) }
fn f152<'this>(_0: &'this treewarden_operate::Requests) -> treewarden_operate::RequestsReading { <treewarden_operate::Requests>::reading(_0) }
fn f153(it: treewarden_operate::Requests) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::RequestsReading as _;
fn f154(it: treewarden_operate::RequestsReading) -> std::sync::Arc<str> { it.service }
fn f155(it: treewarden_operate::RequestsReading) -> [u64; 11] { it.buckets }
fn f156(it: treewarden_operate::RequestsReading) -> std::time::Duration { it.took }
fn f157<'this>(_0: &'this treewarden_operate::RequestsReading, _1: treewarden_operate::Outcome) -> u64 { <treewarden_operate::RequestsReading>::count(_0, _1) }
fn f158(it: treewarden_operate::RequestsReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::Server as _;
fn f159<'this>(_0: &'this treewarden_operate::Server) -> std::net::SocketAddr { <treewarden_operate::Server>::probes_addr(_0) }
fn f160<'this>(_0: &'this treewarden_operate::Server) -> std::option::Option<std::net::SocketAddr> { <treewarden_operate::Server>::page_addr(_0) }
async fn f161<'this>(_0: &'this treewarden_operate::Server) { <treewarden_operate::Server>::stop(_0).await }
fn f162(it: treewarden_operate::Server) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::Why as _;
use treewarden_operate::WorkersReading as _;
fn f163(it: treewarden_operate::WorkersReading) -> usize { it.threads }
fn f164(it: treewarden_operate::WorkersReading) -> std::time::Duration { it.busy }
fn f165(it: treewarden_operate::WorkersReading) -> usize { it.tasks }
fn f166(it: treewarden_operate::WorkersReading) -> usize { it.queued }
fn f167(it: treewarden_operate::WorkersReading) -> std::time::Duration { it.lag }
fn f168(it: treewarden_operate::WorkersReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq { it }
use treewarden_operate::alerts as _;
use treewarden_operate::alerts::Evaluator as _;
fn f169(_0: std::vec::Vec<treewarden_operate::alerts::Rule>, _1: treewarden_operate::alerts::Needs) -> treewarden_operate::alerts::Evaluator { <treewarden_operate::alerts::Evaluator>::new(_0, _1) }
fn f170(_0: treewarden_operate::alerts::Evaluator, _1: std::time::Duration) -> treewarden_operate::alerts::Evaluator { <treewarden_operate::alerts::Evaluator>::keep(_0, _1) }
fn f171<'this>(_0: &'this mut treewarden_operate::alerts::Evaluator, _1: & str) { <treewarden_operate::alerts::Evaluator>::forget(_0, _1) }
fn f172<'this>(_0: &'this treewarden_operate::alerts::Evaluator, _1: & treewarden_operate::alerts::Expr, _2: std::time::SystemTime) -> std::collections::btree_map::BTreeMap<std::collections::btree_map::BTreeMap<std::string::String, std::string::String>, f64> { <treewarden_operate::alerts::Evaluator>::value(_0, _1, _2) }
fn f173<'this>(_0: &'this mut treewarden_operate::alerts::Evaluator, _1: std::time::SystemTime, _2: std::option::Option<& str>, _3: & str) { <treewarden_operate::alerts::Evaluator>::read(_0, _1, _2, _3) }
fn f174<'this>(_0: &'this mut treewarden_operate::alerts::Evaluator, _1: std::time::SystemTime) -> std::vec::Vec<treewarden_operate::alerts::Notice> { <treewarden_operate::alerts::Evaluator>::evaluate(_0, _1) }
fn f175<'this>(_0: &'this mut treewarden_operate::alerts::Evaluator, _1: std::time::SystemTime) -> std::vec::Vec<treewarden_operate::alerts::Notice> { <treewarden_operate::alerts::Evaluator>::judge(_0, _1) }
fn f176<'this>(_0: &'this treewarden_operate::alerts::Evaluator) -> (impl std::iter::Iterator<Item = (&'static str,&'this std::collections::btree_map::BTreeMap<std::string::String, std::string::String>,)>) { <treewarden_operate::alerts::Evaluator>::firing(_0) }
fn f177<'this>(_0: &'this treewarden_operate::alerts::Evaluator) -> u64 { <treewarden_operate::alerts::Evaluator>::left_out(_0) }
fn f178(it: treewarden_operate::alerts::Evaluator) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_operate::alerts::Expr as _;
fn f179(_0: treewarden_operate::alerts::Series) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Last { 0: _0 } }
fn f180(_0: treewarden_operate::alerts::Series, _1: std::time::Duration) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Increase { 0: _0, 1: _1 } }
fn f181(_0: treewarden_operate::alerts::Series, _1: std::time::Duration) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Rate { 0: _0, 1: _1 } }
fn f182(_0: treewarden_operate::alerts::Fold, _1: std::vec::Vec<std::borrow::Cow<'static, str>>, _2: std::boxed::Box<treewarden_operate::alerts::Expr>) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::By { 0: _0, 1: _1, 2: _2 } }
fn f183(_0: f64, _1: std::boxed::Box<treewarden_operate::alerts::Expr>) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Quantile { 0: _0, 1: _1 } }
fn f184(_0: std::boxed::Box<treewarden_operate::alerts::Expr>, _1: treewarden_operate::alerts::Operator, _2: std::boxed::Box<treewarden_operate::alerts::Expr>) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Pair { 0: _0, 1: _1, 2: _2 } }
fn f185(_0: f64) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Number { 0: _0 } }
fn f186() -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Time {  } }
fn f187(_0: treewarden_operate::alerts::Expr, _1: treewarden_operate::alerts::Fold, _2: & [&'static str]) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::by(_0, _1, _2) }
fn f188(_0: treewarden_operate::alerts::Expr, _1: f64) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::quantile(_0, _1) }
fn f189(_0: treewarden_operate::alerts::Expr, _1: treewarden_operate::alerts::Operator, _2: (impl std::convert::Into<treewarden_operate::alerts::Expr>)) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::pair(_0, _1, _2) }
fn f190(_0: treewarden_operate::alerts::Expr, _1: (impl std::convert::Into<treewarden_operate::alerts::Expr>)) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::above(_0, _1) }
fn f191(_0: treewarden_operate::alerts::Expr, _1: (impl std::convert::Into<treewarden_operate::alerts::Expr>)) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::below(_0, _1) }
fn f192(_0: treewarden_operate::alerts::Expr, _1: (impl std::convert::Into<treewarden_operate::alerts::Expr>)) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::and(_0, _1) }
fn f193<'this>(_0: &'this treewarden_operate::alerts::Expr) -> std::vec::Vec<std::string::String> { <treewarden_operate::alerts::Expr>::metrics(_0) }
fn f194(it: treewarden_operate::alerts::Expr) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::convert::From<f64> + std::fmt::Display + std::str::FromStr<Err = treewarden_operate::alerts::ExprError> { it }
use treewarden_operate::alerts::ExprError as _;
fn f195(_at: usize, _why: std::string::String) -> treewarden_operate::alerts::ExprError { treewarden_operate::alerts::ExprError { at: _at, why: _why } }
fn f196(it: treewarden_operate::alerts::ExprError) -> usize { it.at }
fn f197(it: treewarden_operate::alerts::ExprError) -> std::string::String { it.why }
fn f198(it: treewarden_operate::alerts::ExprError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_operate::alerts::Fold as _;
fn f199() -> treewarden_operate::alerts::Fold { treewarden_operate::alerts::Fold::Sum {  } }
fn f200() -> treewarden_operate::alerts::Fold { treewarden_operate::alerts::Fold::Max {  } }
fn f201() -> treewarden_operate::alerts::Fold { treewarden_operate::alerts::Fold::Min {  } }
fn f202() -> treewarden_operate::alerts::Fold { treewarden_operate::alerts::Fold::Count {  } }
fn f203(it: treewarden_operate::alerts::Fold) { match it { treewarden_operate::alerts::Fold::Sum { .. } => {}, treewarden_operate::alerts::Fold::Max { .. } => {}, treewarden_operate::alerts::Fold::Min { .. } => {}, treewarden_operate::alerts::Fold::Count { .. } => {} } }
fn f204(it: treewarden_operate::alerts::Fold) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::alerts::Needs as _;
fn f205() -> treewarden_operate::alerts::Needs { treewarden_operate::alerts::Needs::Node {  } }
fn f206() -> treewarden_operate::alerts::Needs { treewarden_operate::alerts::Needs::Cluster {  } }
fn f207() -> treewarden_operate::alerts::Needs { treewarden_operate::alerts::Needs::Prometheus {  } }
fn f208(it: treewarden_operate::alerts::Needs) { match it { treewarden_operate::alerts::Needs::Node { .. } => {}, treewarden_operate::alerts::Needs::Cluster { .. } => {}, treewarden_operate::alerts::Needs::Prometheus { .. } => {} } }
fn f209(it: treewarden_operate::alerts::Needs) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord { it }
use treewarden_operate::alerts::Notice as _;
fn f210(it: treewarden_operate::alerts::Notice) -> &'static str { it.rule }
fn f211(it: treewarden_operate::alerts::Notice) -> std::collections::btree_map::BTreeMap<std::string::String, std::string::String> { it.labels }
fn f212(it: treewarden_operate::alerts::Notice) -> f64 { it.value }
fn f213(it: treewarden_operate::alerts::Notice) -> &'static str { it.summary }
fn f214(it: treewarden_operate::alerts::Notice) -> std::time::SystemTime { it.since }
fn f215(it: treewarden_operate::alerts::Notice) -> std::option::Option<std::time::SystemTime> { it.over }
fn f216(it: treewarden_operate::alerts::Notice) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::alerts::Operator as _;
fn f217() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Minus {  } }
fn f218() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::DividedBy {  } }
fn f219() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Above {  } }
fn f220() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Below {  } }
fn f221() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::AtLeast {  } }
fn f222() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Equals {  } }
fn f223() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Differs {  } }
fn f224() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::And {  } }
fn f225(it: treewarden_operate::alerts::Operator) { match it { treewarden_operate::alerts::Operator::Minus { .. } => {}, treewarden_operate::alerts::Operator::DividedBy { .. } => {}, treewarden_operate::alerts::Operator::Above { .. } => {}, treewarden_operate::alerts::Operator::Below { .. } => {}, treewarden_operate::alerts::Operator::AtLeast { .. } => {}, treewarden_operate::alerts::Operator::Equals { .. } => {}, treewarden_operate::alerts::Operator::Differs { .. } => {}, treewarden_operate::alerts::Operator::And { .. } => {} } }
fn f226(it: treewarden_operate::alerts::Operator) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::alerts::Rule as _;
fn f227(it: treewarden_operate::alerts::Rule) -> &'static str { it.name }
fn f228(it: treewarden_operate::alerts::Rule) -> treewarden_operate::alerts::Severity { it.severity }
fn f229(it: treewarden_operate::alerts::Rule) -> treewarden_operate::alerts::Expr { it.expr }
fn f230(it: treewarden_operate::alerts::Rule) -> std::time::Duration { it.lasts }
fn f231(it: treewarden_operate::alerts::Rule) -> std::time::Duration { it.stays }
fn f232(it: treewarden_operate::alerts::Rule) -> &'static str { it.summary }
fn f233(it: treewarden_operate::alerts::Rule) -> treewarden_operate::alerts::Needs { it.needs }
fn f234(it: treewarden_operate::alerts::Rule) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::alerts::Series as _;
fn f235(_0: treewarden_operate::alerts::Series, _1: &'static str, _2: & [&'static str]) -> treewarden_operate::alerts::Series { <treewarden_operate::alerts::Series>::with(_0, _1, _2) }
fn f236(_0: treewarden_operate::alerts::Series) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Series>::last(_0) }
fn f237(_0: treewarden_operate::alerts::Series, _1: std::time::Duration) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Series>::increase(_0, _1) }
fn f238(_0: treewarden_operate::alerts::Series, _1: std::time::Duration) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Series>::rate(_0, _1) }
fn f239(it: treewarden_operate::alerts::Series) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::fmt::Display { it }
use treewarden_operate::alerts::Severity as _;
fn f240() -> treewarden_operate::alerts::Severity { treewarden_operate::alerts::Severity::Page {  } }
fn f241() -> treewarden_operate::alerts::Severity { treewarden_operate::alerts::Severity::Ticket {  } }
fn f242(it: treewarden_operate::alerts::Severity) { match it { treewarden_operate::alerts::Severity::Page { .. } => {}, treewarden_operate::alerts::Severity::Ticket { .. } => {} } }
fn f243(_0: treewarden_operate::alerts::Severity) -> &'static str { <treewarden_operate::alerts::Severity>::kind(_0) }
fn f244(it: treewarden_operate::alerts::Severity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::alerts::Webhook as _;
fn f245(_0: (impl std::convert::Into<std::string::String>), _1: & str) -> std::result::Result<treewarden_operate::alerts::Webhook, treewarden_operate::alerts::WebhookError> { <treewarden_operate::alerts::Webhook>::start(_0, _1) }
fn f246<'this>(_0: &'this treewarden_operate::alerts::Webhook, _1: treewarden_operate::alerts::Notice) { <treewarden_operate::alerts::Webhook>::send(_0, _1) }
fn f247<'this>(_0: &'this treewarden_operate::alerts::Webhook) -> treewarden_operate::alerts::WebhookCounts { <treewarden_operate::alerts::Webhook>::counts(_0) }
fn f248(it: treewarden_operate::alerts::Webhook) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_operate::alerts::WebhookCounts as _;
fn f249(it: treewarden_operate::alerts::WebhookCounts) -> u64 { it.sent }
fn f250(it: treewarden_operate::alerts::WebhookCounts) -> u64 { it.repeated }
fn f251(it: treewarden_operate::alerts::WebhookCounts) -> u64 { it.dropped }
fn f252(it: treewarden_operate::alerts::WebhookCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::alerts::WebhookError as _;
fn f253(_0: std::string::String) -> treewarden_operate::alerts::WebhookError { treewarden_operate::alerts::WebhookError::Address { 0: _0 } }
fn f254(_0: std::io::Error) -> treewarden_operate::alerts::WebhookError { treewarden_operate::alerts::WebhookError::Thread { 0: _0 } }
fn f255(it: treewarden_operate::alerts::WebhookError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_operate::alerts::prometheus_rules as _;
fn f256() -> std::string::String { treewarden_operate::alerts::prometheus_rules() }
use treewarden_operate::alerts::rules as _;
fn f257() -> std::vec::Vec<treewarden_operate::alerts::Rule> { treewarden_operate::alerts::rules() }
use treewarden_operate::alerts::runbook_url as _;
fn f258(_0: & str) -> std::string::String { treewarden_operate::alerts::runbook_url(_0) }
use treewarden_operate::alerts::series as _;
fn f259(_0: (impl std::convert::Into<std::borrow::Cow<'static, str>>)) -> treewarden_operate::alerts::Series { treewarden_operate::alerts::series(_0) }
use treewarden_operate::audit as _;
use treewarden_operate::audit::Audit as _;
fn f260(it: treewarden_operate::audit::Audit) -> std::time::SystemTime { it.at }
fn f261(it: treewarden_operate::audit::Audit) -> std::vec::Vec<treewarden_operate::audit::Finding> { it.findings }
fn f262(it: treewarden_operate::audit::Audit) -> usize { it.left_out }
fn f263(it: treewarden_operate::audit::Audit) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::audit::Finding as _;
fn f264(it: treewarden_operate::audit::Finding) -> &'static treewarden_operate::audit::Rule { it.rule }
fn f265(it: treewarden_operate::audit::Finding) -> std::string::String { it.path }
fn f266(it: treewarden_operate::audit::Finding) -> std::string::String { it.reason }
fn f267(it: treewarden_operate::audit::Finding) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::audit::Risk as _;
fn f268() -> treewarden_operate::audit::Risk { treewarden_operate::audit::Risk::Low {  } }
fn f269() -> treewarden_operate::audit::Risk { treewarden_operate::audit::Risk::Medium {  } }
fn f270() -> treewarden_operate::audit::Risk { treewarden_operate::audit::Risk::High {  } }
fn f271(it: treewarden_operate::audit::Risk) { match it { treewarden_operate::audit::Risk::Low { .. } => {}, treewarden_operate::audit::Risk::Medium { .. } => {}, treewarden_operate::audit::Risk::High { .. } => {} } }
fn f272(_0: treewarden_operate::audit::Risk) -> &'static str { <treewarden_operate::audit::Risk>::kind(_0) }
fn f273(it: treewarden_operate::audit::Risk) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_operate::audit::Rule as _;
fn f274(it: treewarden_operate::audit::Rule) -> &'static str { it.name }
fn f275(it: treewarden_operate::audit::Rule) -> treewarden_operate::audit::Risk { it.risk }
fn f276(it: treewarden_operate::audit::Rule) -> &'static str { it.then }
fn f277(it: treewarden_operate::audit::Rule) -> &'static str { it.remedy }
fn f278<'this>(_0: &'this treewarden_operate::audit::Rule) -> std::string::String { <treewarden_operate::audit::Rule>::runbook(_0) }
fn f279(it: treewarden_operate::audit::Rule) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_operate::audit::rules as _;
fn f280() -> &'static [treewarden_operate::audit::Rule] { treewarden_operate::audit::rules() }
use treewarden_operate::child as _;
fn f281(_0: (impl std::convert::Into<treewarden_operate::Listen>)) -> treewarden_supervisor::Child { treewarden_operate::child(_0) }
use treewarden_operate::edge as _;
use treewarden_operate::edge::Connection as _;
fn f282(it: treewarden_operate::edge::Connection) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + tokio::io::AsyncRead + tokio::io::AsyncWrite + std::fmt::Debug { it }
use treewarden_operate::edge::Edge as _;
fn f283() -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::new() }
fn f284(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::notice(_0, _1) }
fn f285(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::drain_timeout(_0, _1) }
fn f286(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::patience(_0, _1) }
fn f287(_0: treewarden_operate::edge::Edge, _1: (impl std::ops::Fn(u16, std::time::Duration) + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::on_answer(_0, _1) }
fn f288(_0: treewarden_operate::edge::Edge, _1: (impl std::ops::FnOnce() + std::marker::Send + 'static)) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::on_leave(_0, _1) }
async fn f289<'this>(_0: &'this treewarden_operate::edge::Edge, _1: (impl tokio::net::ToSocketAddrs)) -> std::io::Result<treewarden_operate::edge::EdgeListener> { <treewarden_operate::edge::Edge>::listen(_0, _1).await }
fn f290<'this>(_0: &'this treewarden_operate::edge::Edge) -> std::option::Option<std::net::SocketAddr> { <treewarden_operate::edge::Edge>::address(_0) }
fn f291<'this>(_0: &'this treewarden_operate::edge::Edge) -> treewarden_operate::edge::EdgeLayer { <treewarden_operate::edge::Edge>::layer(_0) }
fn f292<'this>(_0: &'this treewarden_operate::edge::Edge) -> bool { <treewarden_operate::edge::Edge>::is_leaving(_0) }
async fn f293<'this>(_0: &'this treewarden_operate::edge::Edge) -> treewarden_operate::edge::Left { <treewarden_operate::edge::Edge>::leave(_0).await }
fn f294<'this>(_0: &'this treewarden_operate::edge::Edge) -> (impl std::future::Future<Output = ()> + std::marker::Send + 'static) { <treewarden_operate::edge::Edge>::left(_0) }
fn f295<'this>(_0: &'this treewarden_operate::edge::Edge) -> std::time::Duration { <treewarden_operate::edge::Edge>::leaves_within(_0) }
fn f296(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::header_timeout(_0, _1) }
fn f297(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::idle_timeout(_0, _1) }
fn f298(_0: treewarden_operate::edge::Edge, _1: usize) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::connections_max(_0, _1) }
fn f299<'this, A: , F: , Fut: >(_0: &'this treewarden_operate::edge::Edge, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: A, _3: F) -> treewarden_supervisor::Child where A: tokio::net::ToSocketAddrs + std::fmt::Display + std::clone::Clone + std::marker::Send + std::marker::Sync + 'static, F: std::ops::Fn(treewarden_supervisor::TaskContext) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<axum::routing::Router, treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_operate::edge::Edge>::child::<A, F, Fut>(_0, _1, _2, _3) }
fn f300<'this, S: >(_0: &'this treewarden_operate::edge::Edge, _1: S) -> treewarden_operate::edge::EdgeUsing<S> { <treewarden_operate::edge::Edge>::using::<S>(_0, _1) }
fn f301(it: treewarden_operate::edge::Edge) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden_operate::edge::EdgeLayer as _;
fn f302(it: treewarden_operate::edge::EdgeLayer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f303<S: >(it: treewarden_operate::edge::EdgeLayer) -> impl tower_layer::Layer<S, Service = treewarden_operate::edge::EdgeService<S>> { it }
use treewarden_operate::edge::EdgeListener as _;
fn f304(it: treewarden_operate::edge::EdgeListener) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + axum::serve::Listener<Io = treewarden_operate::edge::Connection, Addr = std::net::SocketAddr> + std::fmt::Debug { it }
use treewarden_operate::edge::EdgeService as _;
fn f305<S: >(it: treewarden_operate::edge::EdgeService<S>) -> impl std::marker::Send where S: std::marker::Send, S:  { it }
fn f306<S: >(it: treewarden_operate::edge::EdgeService<S>) -> impl std::marker::Sync where S: std::marker::Sync, S:  { it }
fn f307<S: >(it: treewarden_operate::edge::EdgeService<S>) -> impl std::marker::Unpin where S: std::marker::Unpin, S:  { it }
fn f308<S: std::clone::Clone>(it: treewarden_operate::edge::EdgeService<S>) -> impl std::clone::Clone where S:  { it }
fn f309<S: >(it: treewarden_operate::edge::EdgeService<S>) -> impl tower_service::Service<http::request::Request<axum_core::body::Body>, Response = http::response::Response<axum_core::body::Body>, Error = <S as tower_service::Service<http::request::Request<axum_core::body::Body>>>::Error, Future = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = std::result::Result<http::response::Response<axum_core::body::Body>, <S as tower_service::Service<http::request::Request<axum_core::body::Body>>>::Error>> + std::marker::Send)>>> where S: tower_service::Service<axum_core::extract::Request, Response = axum_core::response::Response>, S::Future: std::marker::Send + 'static, S:  { it }
fn f310<S: std::fmt::Debug>(it: treewarden_operate::edge::EdgeService<S>) -> impl std::fmt::Debug where S:  { it }
use treewarden_operate::edge::EdgeUsing as _;
fn f311<S: , Given: , A: , F: , Fut: >(_0: treewarden_operate::edge::EdgeUsing<S>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: A, _3: F) -> treewarden_supervisor::Child where S: , S: treewarden_supervisor::Siblings<Given>, Given: 'static, A: tokio::net::ToSocketAddrs + std::fmt::Display + std::clone::Clone + std::marker::Send + std::marker::Sync + 'static, F: std::ops::Fn(treewarden_supervisor::TaskContext, Given) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<axum::routing::Router, treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_operate::edge::EdgeUsing<S>>::child::<Given, A, F, Fut>(_0, _1, _2, _3) }
fn f312<S: >(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::marker::Send where S: std::marker::Send, S:  { it }
fn f313<S: >(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::marker::Sync where S: std::marker::Sync, S:  { it }
fn f314<S: >(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::marker::Unpin where S: std::marker::Unpin, S:  { it }
fn f315<S: std::clone::Clone>(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::clone::Clone where S:  { it }
fn f316<S: std::fmt::Debug>(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::fmt::Debug where S:  { it }
use treewarden_operate::edge::Left as _;
fn f317(it: treewarden_operate::edge::Left) -> usize { it.connections_left }
fn f318(it: treewarden_operate::edge::Left) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::edge::ShutdownSignal as _;
use treewarden_operate::edge::trace_headers as _;
fn f319(_0: & mut http::header::HeaderMap) { treewarden_operate::edge::trace_headers(_0) }
use treewarden_operate::logs as _;
use treewarden_operate::logs::CHANGES_MAX as _;
fn f320() -> usize { treewarden_operate::logs::CHANGES_MAX }
use treewarden_operate::logs::ChangeError as _;
fn f321(_0: treewarden_operate::logs::Scope) -> treewarden_operate::logs::ChangeError { treewarden_operate::logs::ChangeError::NoScope { 0: _0 } }
fn f322() -> treewarden_operate::logs::ChangeError { treewarden_operate::logs::ChangeError::TooMany {  } }
fn f323(it: treewarden_operate::logs::ChangeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_operate::logs::InstalledLogs as _;
fn f324(it: treewarden_operate::logs::InstalledLogs) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::ops::Deref<Target = treewarden_operate::logs::Logs> { it }
use treewarden_operate::logs::LevelChange as _;
fn f325(it: treewarden_operate::logs::LevelChange) -> treewarden_operate::logs::Scope { it.scope }
fn f326(it: treewarden_operate::logs::LevelChange) -> tracing_core::metadata::LevelFilter { it.level }
fn f327(it: treewarden_operate::logs::LevelChange) -> std::time::Instant { it.until }
fn f328(it: treewarden_operate::logs::LevelChange) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::logs::LogCounts as _;
fn f329(it: treewarden_operate::logs::LogCounts) -> u64 { it.written }
fn f330(it: treewarden_operate::logs::LogCounts) -> u64 { it.dropped }
fn f331(it: treewarden_operate::logs::LogCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::logs::Logs as _;
fn f332(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::Logs>::builder(_0) }
fn f333<'this, S: >(_0: &'this treewarden_operate::logs::Logs) -> (impl tracing_subscriber::layer::Layer<S> + std::marker::Send + std::marker::Sync + 'static) where S: tracing_core::subscriber::Subscriber + for<'l> tracing_subscriber::registry::LookupSpan<'l> + 'static { <treewarden_operate::logs::Logs>::layer::<S>(_0) }
fn f334<'this>(_0: &'this treewarden_operate::logs::Logs, _1: treewarden_operate::logs::Scope, _2: (impl std::convert::Into<tracing_core::metadata::LevelFilter>), _3: std::time::Duration) -> std::result::Result<(), treewarden_operate::logs::ChangeError> { <treewarden_operate::logs::Logs>::change(_0, _1, _2, _3) }
fn f335<'this>(_0: &'this treewarden_operate::logs::Logs, _1: & treewarden_operate::logs::Scope) -> bool { <treewarden_operate::logs::Logs>::end_change(_0, _1) }
fn f336<'this>(_0: &'this treewarden_operate::logs::Logs) -> std::vec::Vec<treewarden_operate::logs::LevelChange> { <treewarden_operate::logs::Logs>::changes(_0) }
fn f337<'this>(_0: &'this treewarden_operate::logs::Logs) -> treewarden_operate::logs::LogCounts { <treewarden_operate::logs::Logs>::counts(_0) }
fn f338<'this>(_0: &'this treewarden_operate::logs::Logs, _1: std::time::Duration) -> bool { <treewarden_operate::logs::Logs>::flush(_0, _1) }
fn f339<'this>(_0: &'this treewarden_operate::logs::Logs, _1: & treewarden_runtime::System) { <treewarden_operate::logs::Logs>::register(_0, _1) }
fn f340<'this>(_0: &'this treewarden_operate::logs::Logs, _1: & treewarden_runtime::System) { <treewarden_operate::logs::Logs>::show(_0, _1) }
fn f341(it: treewarden_operate::logs::Logs) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::logs::LogsBuilder as _;
fn f342(_0: treewarden_operate::logs::LogsBuilder) -> std::result::Result<treewarden_operate::logs::InstalledLogs, treewarden_operate::logs::LogsError> { <treewarden_operate::logs::LogsBuilder>::install(_0) }
fn f343(_0: treewarden_operate::logs::LogsBuilder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::LogsBuilder>::version(_0, _1) }
fn f344(_0: treewarden_operate::logs::LogsBuilder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::LogsBuilder>::node(_0, _1) }
fn f345(_0: treewarden_operate::logs::LogsBuilder, _1: & str) -> std::result::Result<treewarden_operate::logs::LogsBuilder, treewarden_operate::logs::LogsError> { <treewarden_operate::logs::LogsBuilder>::levels(_0, _1) }
fn f346(_0: treewarden_operate::logs::LogsBuilder, _1: (impl std::io::Write + std::marker::Send + 'static)) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::LogsBuilder>::to(_0, _1) }
fn f347(_0: treewarden_operate::logs::LogsBuilder, _1: usize) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::LogsBuilder>::queue_bytes_max(_0, _1) }
fn f348(_0: treewarden_operate::logs::LogsBuilder) -> std::result::Result<treewarden_operate::logs::Logs, treewarden_operate::logs::LogsError> { <treewarden_operate::logs::LogsBuilder>::start(_0) }
fn f349(it: treewarden_operate::logs::LogsBuilder) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_operate::logs::LogsError as _;
fn f350(_given: std::string::String, _why: std::string::String) -> treewarden_operate::logs::LogsError { treewarden_operate::logs::LogsError::Levels { given: _given, why: _why } }
fn f351(_0: std::io::Error) -> treewarden_operate::logs::LogsError { treewarden_operate::logs::LogsError::Thread { 0: _0 } }
fn f352() -> treewarden_operate::logs::LogsError { treewarden_operate::logs::LogsError::Installed {  } }
fn f353(it: treewarden_operate::logs::LogsError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_operate::logs::Scope as _;
fn f354(_0: std::string::String) -> treewarden_operate::logs::Scope { treewarden_operate::logs::Scope::Target { 0: _0 } }
fn f355(_0: std::string::String) -> treewarden_operate::logs::Scope { treewarden_operate::logs::Scope::Subtree { 0: _0 } }
fn f356(it: treewarden_operate::logs::Scope) { match it { treewarden_operate::logs::Scope::Target { .. } => {}, treewarden_operate::logs::Scope::Subtree { .. } => {} } }
fn f357(it: treewarden_operate::logs::Scope) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::metrics as _;
use treewarden_operate::metrics::Push as _;
fn f358(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::new(_0) }
fn f359(_0: treewarden_operate::metrics::Push, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::node(_0, _1) }
fn f360(_0: treewarden_operate::metrics::Push, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::endpoint(_0, _1) }
fn f361(_0: treewarden_operate::metrics::Push, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::header(_0, _1, _2) }
fn f362(_0: treewarden_operate::metrics::Push, _1: std::time::Duration) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::every(_0, _1) }
fn f363(it: treewarden_operate::metrics::Push) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::metrics::PushError as _;
fn f364(_0: std::string::String) -> treewarden_operate::metrics::PushError { treewarden_operate::metrics::PushError::Endpoint { 0: _0 } }
fn f365(_0: std::string::String) -> treewarden_operate::metrics::PushError { treewarden_operate::metrics::PushError::Setting { 0: _0 } }
fn f366(it: treewarden_operate::metrics::PushError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_operate::metrics::families as _;
fn f367(_0: & treewarden_operate::Reading) -> std::vec::Vec<treewarden_runtime::MetricFamily> { treewarden_operate::metrics::families(_0) }
use treewarden_operate::metrics::text as _;
fn f368(_0: & treewarden_operate::Reading) -> std::string::String { treewarden_operate::metrics::text(_0) }
use treewarden_operate::serve as _;
fn f369(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<treewarden_operate::Listen>)) -> std::io::Result<treewarden_operate::Server> { treewarden_operate::serve(_0, _1) }
use treewarden_operate::traces as _;
use treewarden_operate::traces::ATTRIBUTES_MAX as _;
fn f370() -> usize { treewarden_operate::traces::ATTRIBUTES_MAX }
use treewarden_operate::traces::Attributes as _;
fn f371<'this>(_0: &'this treewarden_operate::traces::Attributes) -> (impl std::iter::Iterator<Item = (&'this str,&'this treewarden_operate::traces::Value,)>) { <treewarden_operate::traces::Attributes>::iter(_0) }
fn f372<'this>(_0: &'this treewarden_operate::traces::Attributes, _1: & str) -> std::option::Option<&'this treewarden_operate::traces::Value> { <treewarden_operate::traces::Attributes>::get(_0, _1) }
fn f373<'this>(_0: &'this treewarden_operate::traces::Attributes) -> u32 { <treewarden_operate::traces::Attributes>::dropped(_0) }
fn f374(it: treewarden_operate::traces::Attributes) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + tracing_core::field::Visit { it }
use treewarden_operate::traces::EVENTS_MAX as _;
fn f375() -> usize { treewarden_operate::traces::EVENTS_MAX }
use treewarden_operate::traces::FinishedSpan as _;
fn f376(it: treewarden_operate::traces::FinishedSpan) -> treewarden_operate::traces::TraceContext { it.context }
fn f377(it: treewarden_operate::traces::FinishedSpan) -> std::option::Option<u64> { it.parent }
fn f378(it: treewarden_operate::traces::FinishedSpan) -> bool { it.is_parent_remote }
fn f379(it: treewarden_operate::traces::FinishedSpan) -> std::option::Option<treewarden_operate::traces::TraceContext> { it.follows }
fn f380(it: treewarden_operate::traces::FinishedSpan) -> std::borrow::Cow<'static, str> { it.name }
fn f381(it: treewarden_operate::traces::FinishedSpan) -> treewarden_operate::traces::SpanKind { it.kind }
fn f382(it: treewarden_operate::traces::FinishedSpan) -> std::time::SystemTime { it.began }
fn f383(it: treewarden_operate::traces::FinishedSpan) -> std::time::SystemTime { it.ended }
fn f384(it: treewarden_operate::traces::FinishedSpan) -> treewarden_operate::traces::Attributes { it.attributes }
fn f385(it: treewarden_operate::traces::FinishedSpan) -> std::vec::Vec<treewarden_operate::traces::SpanEvent> { it.events }
fn f386(it: treewarden_operate::traces::FinishedSpan) -> u32 { it.events_dropped }
fn f387(it: treewarden_operate::traces::FinishedSpan) -> bool { it.is_error }
fn f388(it: treewarden_operate::traces::FinishedSpan) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::traces::NoTraceParent as _;
fn f389() -> treewarden_operate::traces::NoTraceParent { treewarden_operate::traces::NoTraceParent }
fn f390(it: treewarden_operate::traces::NoTraceParent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_operate::traces::Otlp as _;
fn f391(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::Otlp>::builder(_0) }
fn f392<'this>(_0: &'this treewarden_operate::traces::Otlp) -> (impl std::ops::Fn(treewarden_operate::traces::FinishedSpan) + std::marker::Send + std::marker::Sync + 'static) { <treewarden_operate::traces::Otlp>::keep(_0) }
fn f393<'this>(_0: &'this treewarden_operate::traces::Otlp) -> treewarden_operate::traces::OtlpCounts { <treewarden_operate::traces::Otlp>::counts(_0) }
fn f394<'this>(_0: &'this treewarden_operate::traces::Otlp, _1: std::time::Duration) -> bool { <treewarden_operate::traces::Otlp>::flush(_0, _1) }
fn f395(it: treewarden_operate::traces::Otlp) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::traces::OtlpBuilder as _;
fn f396(_0: treewarden_operate::traces::OtlpBuilder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::OtlpBuilder>::node(_0, _1) }
fn f397(_0: treewarden_operate::traces::OtlpBuilder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::OtlpBuilder>::endpoint(_0, _1) }
fn f398(_0: treewarden_operate::traces::OtlpBuilder, _1: std::time::Duration) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::OtlpBuilder>::timeout(_0, _1) }
fn f399(_0: treewarden_operate::traces::OtlpBuilder, _1: usize) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::OtlpBuilder>::queue_max(_0, _1) }
fn f400(_0: treewarden_operate::traces::OtlpBuilder) -> std::result::Result<treewarden_operate::traces::Otlp, treewarden_operate::traces::OtlpError> { <treewarden_operate::traces::OtlpBuilder>::start(_0) }
fn f401(it: treewarden_operate::traces::OtlpBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::traces::OtlpCounts as _;
fn f402(it: treewarden_operate::traces::OtlpCounts) -> u64 { it.sent }
fn f403(it: treewarden_operate::traces::OtlpCounts) -> u64 { it.dropped }
fn f404(it: treewarden_operate::traces::OtlpCounts) -> u64 { it.failed }
fn f405(it: treewarden_operate::traces::OtlpCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::traces::OtlpError as _;
fn f406(it: treewarden_operate::traces::OtlpError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
use treewarden_operate::traces::SpanEvent as _;
fn f407(it: treewarden_operate::traces::SpanEvent) -> std::time::SystemTime { it.at }
fn f408(it: treewarden_operate::traces::SpanEvent) -> std::borrow::Cow<'static, str> { it.name }
fn f409(it: treewarden_operate::traces::SpanEvent) -> treewarden_operate::traces::Attributes { it.attributes }
fn f410(it: treewarden_operate::traces::SpanEvent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::traces::SpanKind as _;
fn f411() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Internal {  } }
fn f412() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Server {  } }
fn f413() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Client {  } }
fn f414() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Producer {  } }
fn f415() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Consumer {  } }
fn f416(it: treewarden_operate::traces::SpanKind) { match it { treewarden_operate::traces::SpanKind::Internal { .. } => {}, treewarden_operate::traces::SpanKind::Server { .. } => {}, treewarden_operate::traces::SpanKind::Client { .. } => {}, treewarden_operate::traces::SpanKind::Producer { .. } => {}, treewarden_operate::traces::SpanKind::Consumer { .. } => {} } }
fn f417(it: treewarden_operate::traces::SpanKind) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::traces::TEXT_BYTES_MAX as _;
fn f418() -> usize { treewarden_operate::traces::TEXT_BYTES_MAX }
use treewarden_operate::traces::TraceContext as _;
fn f419(_trace_id: u128, _span_id: u64, _is_sampled: bool) -> treewarden_operate::traces::TraceContext { treewarden_operate::traces::TraceContext { trace_id: _trace_id, span_id: _span_id, is_sampled: _is_sampled } }
fn f420(it: treewarden_operate::traces::TraceContext) -> u128 { it.trace_id }
fn f421(it: treewarden_operate::traces::TraceContext) -> u64 { it.span_id }
fn f422(it: treewarden_operate::traces::TraceContext) -> bool { it.is_sampled }
fn f423(_0: bool) -> treewarden_operate::traces::TraceContext { <treewarden_operate::traces::TraceContext>::root(_0) }
fn f424(_0: treewarden_operate::traces::TraceContext) -> treewarden_operate::traces::TraceContext { <treewarden_operate::traces::TraceContext>::child(_0) }
fn f425(it: treewarden_operate::traces::TraceContext) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display + std::str::FromStr<Err = treewarden_operate::traces::NoTraceParent> { it }
use treewarden_operate::traces::Traces as _;
fn f426() -> treewarden_operate::traces::Traces { <treewarden_operate::traces::Traces>::new() }
fn f427(_0: treewarden_operate::traces::Traces, _1: f64) -> treewarden_operate::traces::Traces { <treewarden_operate::traces::Traces>::sample_ratio(_0, _1) }
fn f428(_0: treewarden_operate::traces::Traces, _1: f64) -> treewarden_operate::traces::Traces { <treewarden_operate::traces::Traces>::share(_0, _1) }
fn f429(_0: treewarden_operate::traces::Traces, _1: (impl std::ops::Fn(treewarden_operate::traces::FinishedSpan) + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_operate::traces::Traces { <treewarden_operate::traces::Traces>::keep(_0, _1) }
fn f430(it: treewarden_operate::traces::Traces) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
fn f431<S: >(it: treewarden_operate::traces::Traces) -> impl tracing_subscriber::layer::Layer<S> where S: tracing_core::subscriber::Subscriber + for<'l> tracing_subscriber::registry::LookupSpan<'l> { it }
use treewarden_operate::traces::Value as _;
fn f432(_0: bool) -> treewarden_operate::traces::Value { treewarden_operate::traces::Value::Bool { 0: _0 } }
fn f433(_0: i64) -> treewarden_operate::traces::Value { treewarden_operate::traces::Value::Int { 0: _0 } }
fn f434(_0: f64) -> treewarden_operate::traces::Value { treewarden_operate::traces::Value::Float { 0: _0 } }
fn f435(_0: std::string::String) -> treewarden_operate::traces::Value { treewarden_operate::traces::Value::Text { 0: _0 } }
fn f436(it: treewarden_operate::traces::Value) { match it { treewarden_operate::traces::Value::Bool { .. } => {}, treewarden_operate::traces::Value::Int { .. } => {}, treewarden_operate::traces::Value::Float { .. } => {}, treewarden_operate::traces::Value::Text { .. } => {} } }
fn f437(it: treewarden_operate::traces::Value) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + serde::ser::Serialize + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::convert::From<bool> + std::convert::From<i64> { it }
fn f438<'with>(it: treewarden_operate::traces::Value) -> impl std::convert::From<&'with str> { it }
