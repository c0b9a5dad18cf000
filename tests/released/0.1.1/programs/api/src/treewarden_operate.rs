//! What `treewarden_operate` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_operate::ActError as _;
fn f1(_path: std::string::String, _verb: std::string::String, _offered: std::vec::Vec<&'static str>) -> treewarden_operate::ActError { treewarden_operate::ActError::Unknown { path: _path, verb: _verb, offered: _offered } }
fn f2(_0: treewarden_runtime::Failure) -> treewarden_operate::ActError { treewarden_operate::ActError::Failed { 0: _0 } }
fn f3(it: treewarden_operate::ActError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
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
fn f44(it: treewarden_operate::Finding) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::GroupReading as _;
fn f45(it: treewarden_operate::GroupReading) -> std::sync::Arc<str> { it.name }
fn f46(it: treewarden_operate::GroupReading) -> u64 { it.running }
fn f47(it: treewarden_operate::GroupReading) -> u64 { it.waiting }
fn f48(it: treewarden_operate::GroupReading) -> u64 { it.stopped }
fn f49(it: treewarden_operate::GroupReading) -> u64 { it.queued }
fn f50(it: treewarden_operate::GroupReading) -> f64 { it.queue_fullness }
fn f51(it: treewarden_operate::GroupReading) -> std::time::Duration { it.oldest_wait }
fn f52(it: treewarden_operate::GroupReading) -> treewarden_runtime::Totals { it.totals }
fn f53<'this>(_0: &'this treewarden_operate::GroupReading) -> u64 { <treewarden_operate::GroupReading>::children(_0) }
fn f54(it: treewarden_operate::GroupReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::HealthReport as _;
fn f55(it: treewarden_operate::HealthReport) -> treewarden_operate::HealthStatus { it.status }
fn f56(it: treewarden_operate::HealthReport) -> std::vec::Vec<treewarden_operate::Why> { it.why }
fn f57<'this>(_0: &'this treewarden_operate::HealthReport) -> bool { <treewarden_operate::HealthReport>::is_ready(_0) }
fn f58(it: treewarden_operate::HealthReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::HealthStatus as _;
fn f59() -> treewarden_operate::HealthStatus { treewarden_operate::HealthStatus::Ok {  } }
fn f60() -> treewarden_operate::HealthStatus { treewarden_operate::HealthStatus::Degraded {  } }
fn f61() -> treewarden_operate::HealthStatus { treewarden_operate::HealthStatus::Down {  } }
fn f62(it: treewarden_operate::HealthStatus) { match it { treewarden_operate::HealthStatus::Ok { .. } => {}, treewarden_operate::HealthStatus::Degraded { .. } => {}, treewarden_operate::HealthStatus::Down { .. } => {} } }
fn f63(_0: treewarden_operate::HealthStatus) -> &'static str { <treewarden_operate::HealthStatus>::kind(_0) }
fn f64(it: treewarden_operate::HealthStatus) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_operate::Listen as _;
fn f65(_0: treewarden_operate::Listen, _1: std::net::SocketAddr) -> treewarden_operate::Listen { <treewarden_operate::Listen>::page(_0, _1) }
fn f66(_0: treewarden_operate::Listen) -> treewarden_operate::Listen { <treewarden_operate::Listen>::no_page(_0) }
fn f67(_0: treewarden_operate::Listen, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::Listen { <treewarden_operate::Listen>::host(_0, _1) }
fn f68(_0: treewarden_operate::Listen, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::Listen { <treewarden_operate::Listen>::token(_0, _1) }
fn f69(_0: treewarden_operate::Listen, _1: (impl std::convert::Into<std::path::PathBuf>), _2: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_operate::Listen { <treewarden_operate::Listen>::tls(_0, _1, _2) }
fn f70(_0: treewarden_operate::Listen) -> treewarden_operate::Listen { <treewarden_operate::Listen>::read_only(_0) }
fn f71(it: treewarden_operate::Listen) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::convert::From<std::net::SocketAddr> { it }
use treewarden_operate::Operate as _;
fn f72<'this>(_0: &'this treewarden_operate::Operate, _1: & str) -> std::vec::Vec<treewarden_runtime::Action> { <treewarden_operate::Operate>::actions(_0, _1) }
async fn f73<'this>(_0: &'this treewarden_operate::Operate, _1: & str, _2: & str, _3: treewarden_runtime::ActionOrder) -> std::result::Result<std::string::String, treewarden_operate::ActError> { <treewarden_operate::Operate>::act(_0, _1, _2, _3).await }
async fn f74<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::ops::FnMut(treewarden_operate::alerts::Notice))) { <treewarden_operate::Operate>::watch_alerts(_0, _1).await }
fn f75(_0: & treewarden_runtime::System) -> treewarden_operate::Operate { <treewarden_operate::Operate>::attach(_0) }
fn f76<'this>(_0: &'this treewarden_operate::Operate) -> &'this treewarden_runtime::System { <treewarden_operate::Operate>::system(_0) }
fn f77<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> &'this treewarden_operate::Operate { <treewarden_operate::Operate>::core(_0, _1) }
fn f78<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> &'this treewarden_operate::Operate { <treewarden_operate::Operate>::expect_tree(_0, _1) }
fn f79<'this>(_0: &'this treewarden_operate::Operate) { <treewarden_operate::Operate>::has_started(_0) }
fn f80<'this>(_0: &'this treewarden_operate::Operate, _1: bool) { <treewarden_operate::Operate>::cordon(_0, _1) }
fn f81<'this>(_0: &'this treewarden_operate::Operate) { <treewarden_operate::Operate>::retire(_0) }
fn f82<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::HealthReport { <treewarden_operate::Operate>::live(_0) }
fn f83<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::HealthReport { <treewarden_operate::Operate>::started(_0) }
async fn f84<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::HealthReport { <treewarden_operate::Operate>::ready(_0).await }
fn f85<'this>(_0: &'this treewarden_operate::Operate, _1: treewarden_operate::Cursor) -> treewarden_operate::EventPage { <treewarden_operate::Operate>::events(_0, _1) }
async fn f86<'this>(_0: &'this treewarden_operate::Operate) -> std::sync::Arc<treewarden_operate::Reading> { <treewarden_operate::Operate>::reading(_0).await }
fn f87<'this>(_0: &'this treewarden_operate::Operate) -> std::vec::Vec<treewarden_operate::Point> { <treewarden_operate::Operate>::history(_0) }
async fn f88<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::Diagnosis { <treewarden_operate::Operate>::verdict(_0).await }
fn f89<'this>(_0: &'this treewarden_operate::Operate, _1: & str) -> treewarden_operate::Requests { <treewarden_operate::Operate>::requests(_0, _1) }
async fn f90<'this>(_0: &'this treewarden_operate::Operate) -> treewarden_operate::audit::Audit { <treewarden_operate::Operate>::audit(_0).await }
fn f91<'this>(_0: &'this treewarden_operate::Operate, _1: & str) -> treewarden_operate::edge::Edge { <treewarden_operate::Operate>::edge(_0, _1) }
fn f92<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::convert::Into<treewarden_operate::Listen>)) -> std::io::Result<treewarden_operate::Server> { <treewarden_operate::Operate>::serve(_0, _1) }
fn f93<'this>(_0: &'this treewarden_operate::Operate) -> axum::routing::Router { <treewarden_operate::Operate>::probes_router(_0) }
fn f94<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::iter::IntoIterator<Item = std::string::String>)) -> axum::routing::Router { <treewarden_operate::Operate>::page_router(_0, _1) }
fn f95<'this>(_0: &'this treewarden_operate::Operate, _1: (impl std::iter::IntoIterator<Item = std::string::String>), _2: (impl std::ops::Fn(& http::header::HeaderMap) -> std::option::Option<std::string::String> + std::marker::Send + std::marker::Sync + 'static)) -> axum::routing::Router { <treewarden_operate::Operate>::page_router_for(_0, _1, _2) }
async fn f96<'this>(_0: &'this treewarden_operate::Operate, _1: treewarden_operate::metrics::Push) -> std::result::Result<std::convert::Infallible, treewarden_operate::metrics::PushError> { <treewarden_operate::Operate>::push_metrics(_0, _1).await }
fn f97(it: treewarden_operate::Operate) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::Outcome as _;
fn f98() -> treewarden_operate::Outcome { treewarden_operate::Outcome::Ok {  } }
fn f99() -> treewarden_operate::Outcome { treewarden_operate::Outcome::Refused {  } }
fn f100() -> treewarden_operate::Outcome { treewarden_operate::Outcome::Error {  } }
fn f101() -> treewarden_operate::Outcome { treewarden_operate::Outcome::ClientError {  } }
fn f102(it: treewarden_operate::Outcome) { match it { treewarden_operate::Outcome::Ok { .. } => {}, treewarden_operate::Outcome::Refused { .. } => {}, treewarden_operate::Outcome::Error { .. } => {}, treewarden_operate::Outcome::ClientError { .. } => {} } }
fn f103(_0: u16) -> treewarden_operate::Outcome { <treewarden_operate::Outcome>::of_status(_0) }
fn f104(_0: treewarden_operate::Outcome) -> &'static str { <treewarden_operate::Outcome>::kind(_0) }
fn f105(it: treewarden_operate::Outcome) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_operate::Point as _;
fn f106(it: treewarden_operate::Point) -> std::time::SystemTime { it.at }
fn f107(it: treewarden_operate::Point) -> u64 { it.handled }
fn f108(it: treewarden_operate::Point) -> u64 { it.crashes }
fn f109(it: treewarden_operate::Point) -> u64 { it.requests }
fn f110(it: treewarden_operate::Point) -> u64 { it.errors }
fn f111(it: treewarden_operate::Point) -> [u64; 11] { it.buckets }
fn f112(it: treewarden_operate::Point) -> std::time::Duration { it.busy }
fn f113(it: treewarden_operate::Point) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::ProcessReading as _;
fn f114(it: treewarden_operate::ProcessReading) -> std::time::Duration { it.cpu }
fn f115(it: treewarden_operate::ProcessReading) -> u64 { it.resident_bytes }
fn f116(it: treewarden_operate::ProcessReading) -> u64 { it.open_fds }
fn f117(it: treewarden_operate::ProcessReading) -> u64 { it.max_fds }
fn f118(it: treewarden_operate::ProcessReading) -> f64 { it.start_time }
fn f119(it: treewarden_operate::ProcessReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq { it }
use treewarden_operate::Reading as _;
fn f120(it: treewarden_operate::Reading) -> std::time::SystemTime { it.at }
fn f121(it: treewarden_operate::Reading) -> std::time::Instant { it.instant }
fn f122(it: treewarden_operate::Reading) -> std::time::Duration { it.took }
fn f123(it: treewarden_operate::Reading) -> std::sync::Arc<str> { it.system }
fn f124(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_operate::GroupReading> { it.groups }
fn f125(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_operate::ClusterNode> { it.nodes }
fn f126(it: treewarden_operate::Reading) -> std::vec::Vec<(treewarden_runtime::DeadLetterReason,treewarden_runtime::Criticality,u64,)> { it.dead_letters }
fn f127(it: treewarden_operate::Reading) -> usize { it.handlers_hung }
fn f128(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_runtime::protection::ProtectionSnapshot> { it.protections }
fn f129(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_runtime::MetricFamily> { it.parts }
fn f130(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden_operate::RequestsReading> { it.requests }
fn f131(it: treewarden_operate::Reading) -> bool { it.ready }
fn f132(it: treewarden_operate::Reading) -> u64 { it.events }
fn f133(it: treewarden_operate::Reading) -> u64 { it.events_forgotten }
fn f134(it: treewarden_operate::Reading) -> std::option::Option<treewarden_operate::WorkersReading> { it.workers }
fn f135(it: treewarden_operate::Reading) -> std::option::Option<treewarden_operate::ProcessReading> { it.process }
fn f136<'this>(_0: &'this treewarden_operate::Reading) -> treewarden_operate::GroupReading { <treewarden_operate::Reading>::sum(_0) }
fn f137(it: treewarden_operate::Reading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::Requests as _;
fn f138<'this>(_0: &'this treewarden_operate::Requests, _1: treewarden_operate::Outcome, _2: std::time::Duration) { <treewarden_operate::Requests>::note(_0, _1, _2) }
fn f139<'this>(_0: &'this treewarden_operate::Requests) -> &'this std::sync::Arc<str> { <treewarden_operate::Requests>::service(_0) }
fn f140<'this>(_0: &'this treewarden_operate::Requests) -> treewarden_operate::RequestsReading { <treewarden_operate::Requests>::reading(_0) }
fn f141(it: treewarden_operate::Requests) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::RequestsReading as _;
fn f142(it: treewarden_operate::RequestsReading) -> std::sync::Arc<str> { it.service }
fn f143(it: treewarden_operate::RequestsReading) -> [u64; 11] { it.buckets }
fn f144(it: treewarden_operate::RequestsReading) -> std::time::Duration { it.took }
fn f145<'this>(_0: &'this treewarden_operate::RequestsReading, _1: treewarden_operate::Outcome) -> u64 { <treewarden_operate::RequestsReading>::count(_0, _1) }
fn f146(it: treewarden_operate::RequestsReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::Server as _;
fn f147<'this>(_0: &'this treewarden_operate::Server) -> std::net::SocketAddr { <treewarden_operate::Server>::probes_addr(_0) }
fn f148<'this>(_0: &'this treewarden_operate::Server) -> std::option::Option<std::net::SocketAddr> { <treewarden_operate::Server>::page_addr(_0) }
async fn f149<'this>(_0: &'this treewarden_operate::Server) { <treewarden_operate::Server>::stop(_0).await }
fn f150(it: treewarden_operate::Server) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::Why as _;
fn f151(it: treewarden_operate::Why) -> std::sync::Arc<str> { it.path }
fn f152(it: treewarden_operate::Why) -> std::option::Option<std::time::Duration> { it.since }
fn f153(it: treewarden_operate::Why) -> std::string::String { it.text }
fn f154(it: treewarden_operate::Why) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::WorkersReading as _;
fn f155(it: treewarden_operate::WorkersReading) -> usize { it.threads }
fn f156(it: treewarden_operate::WorkersReading) -> std::time::Duration { it.busy }
fn f157(it: treewarden_operate::WorkersReading) -> usize { it.tasks }
fn f158(it: treewarden_operate::WorkersReading) -> usize { it.queued }
fn f159(it: treewarden_operate::WorkersReading) -> std::time::Duration { it.lag }
fn f160(it: treewarden_operate::WorkersReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq { it }
use treewarden_operate::alerts as _;
use treewarden_operate::alerts::Evaluator as _;
fn f161(_0: std::vec::Vec<treewarden_operate::alerts::Rule>, _1: treewarden_operate::alerts::Needs) -> treewarden_operate::alerts::Evaluator { <treewarden_operate::alerts::Evaluator>::new(_0, _1) }
fn f162(_0: treewarden_operate::alerts::Evaluator, _1: std::time::Duration) -> treewarden_operate::alerts::Evaluator { <treewarden_operate::alerts::Evaluator>::keep(_0, _1) }
fn f163<'this>(_0: &'this mut treewarden_operate::alerts::Evaluator, _1: & str) { <treewarden_operate::alerts::Evaluator>::forget(_0, _1) }
fn f164<'this>(_0: &'this treewarden_operate::alerts::Evaluator, _1: & treewarden_operate::alerts::Expr, _2: std::time::SystemTime) -> std::collections::btree_map::BTreeMap<std::collections::btree_map::BTreeMap<std::string::String, std::string::String>, f64> { <treewarden_operate::alerts::Evaluator>::value(_0, _1, _2) }
fn f165<'this>(_0: &'this mut treewarden_operate::alerts::Evaluator, _1: std::time::SystemTime, _2: std::option::Option<& str>, _3: & str) { <treewarden_operate::alerts::Evaluator>::read(_0, _1, _2, _3) }
fn f166<'this>(_0: &'this mut treewarden_operate::alerts::Evaluator, _1: std::time::SystemTime) -> std::vec::Vec<treewarden_operate::alerts::Notice> { <treewarden_operate::alerts::Evaluator>::judge(_0, _1) }
fn f167<'this>(_0: &'this treewarden_operate::alerts::Evaluator) -> (impl std::iter::Iterator<Item = (&'static str,&'this std::collections::btree_map::BTreeMap<std::string::String, std::string::String>,)>) { <treewarden_operate::alerts::Evaluator>::firing(_0) }
fn f168<'this>(_0: &'this treewarden_operate::alerts::Evaluator) -> u64 { <treewarden_operate::alerts::Evaluator>::left_out(_0) }
fn f169(it: treewarden_operate::alerts::Evaluator) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_operate::alerts::Expr as _;
fn f170(_0: treewarden_operate::alerts::Series) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Last { 0: _0 } }
fn f171(_0: treewarden_operate::alerts::Series, _1: std::time::Duration) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Increase { 0: _0, 1: _1 } }
fn f172(_0: treewarden_operate::alerts::Series, _1: std::time::Duration) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Rate { 0: _0, 1: _1 } }
fn f173(_0: treewarden_operate::alerts::Fold, _1: std::vec::Vec<std::borrow::Cow<'static, str>>, _2: std::boxed::Box<treewarden_operate::alerts::Expr>) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::By { 0: _0, 1: _1, 2: _2 } }
fn f174(_0: f64, _1: std::boxed::Box<treewarden_operate::alerts::Expr>) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Quantile { 0: _0, 1: _1 } }
fn f175(_0: std::boxed::Box<treewarden_operate::alerts::Expr>, _1: treewarden_operate::alerts::Operator, _2: std::boxed::Box<treewarden_operate::alerts::Expr>) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Pair { 0: _0, 1: _1, 2: _2 } }
fn f176(_0: f64) -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Number { 0: _0 } }
fn f177() -> treewarden_operate::alerts::Expr { treewarden_operate::alerts::Expr::Time {  } }
fn f178(_0: treewarden_operate::alerts::Expr, _1: treewarden_operate::alerts::Fold, _2: & [&'static str]) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::by(_0, _1, _2) }
fn f179(_0: treewarden_operate::alerts::Expr, _1: f64) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::quantile(_0, _1) }
fn f180(_0: treewarden_operate::alerts::Expr, _1: treewarden_operate::alerts::Operator, _2: (impl std::convert::Into<treewarden_operate::alerts::Expr>)) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::pair(_0, _1, _2) }
fn f181(_0: treewarden_operate::alerts::Expr, _1: (impl std::convert::Into<treewarden_operate::alerts::Expr>)) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::above(_0, _1) }
fn f182(_0: treewarden_operate::alerts::Expr, _1: (impl std::convert::Into<treewarden_operate::alerts::Expr>)) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::below(_0, _1) }
fn f183(_0: treewarden_operate::alerts::Expr, _1: (impl std::convert::Into<treewarden_operate::alerts::Expr>)) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Expr>::and(_0, _1) }
fn f184<'this>(_0: &'this treewarden_operate::alerts::Expr) -> std::vec::Vec<std::string::String> { <treewarden_operate::alerts::Expr>::metrics(_0) }
fn f185(it: treewarden_operate::alerts::Expr) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::convert::From<f64> + std::fmt::Display + std::str::FromStr<Err = treewarden_operate::alerts::ExprError> { it }
use treewarden_operate::alerts::ExprError as _;
fn f186(_at: usize, _why: std::string::String) -> treewarden_operate::alerts::ExprError { treewarden_operate::alerts::ExprError { at: _at, why: _why } }
fn f187(it: treewarden_operate::alerts::ExprError) -> usize { it.at }
fn f188(it: treewarden_operate::alerts::ExprError) -> std::string::String { it.why }
fn f189(it: treewarden_operate::alerts::ExprError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_operate::alerts::Fold as _;
fn f190() -> treewarden_operate::alerts::Fold { treewarden_operate::alerts::Fold::Sum {  } }
fn f191() -> treewarden_operate::alerts::Fold { treewarden_operate::alerts::Fold::Max {  } }
fn f192() -> treewarden_operate::alerts::Fold { treewarden_operate::alerts::Fold::Min {  } }
fn f193() -> treewarden_operate::alerts::Fold { treewarden_operate::alerts::Fold::Count {  } }
fn f194(it: treewarden_operate::alerts::Fold) { match it { treewarden_operate::alerts::Fold::Sum { .. } => {}, treewarden_operate::alerts::Fold::Max { .. } => {}, treewarden_operate::alerts::Fold::Min { .. } => {}, treewarden_operate::alerts::Fold::Count { .. } => {} } }
fn f195(it: treewarden_operate::alerts::Fold) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::alerts::Needs as _;
fn f196() -> treewarden_operate::alerts::Needs { treewarden_operate::alerts::Needs::Node {  } }
fn f197() -> treewarden_operate::alerts::Needs { treewarden_operate::alerts::Needs::Cluster {  } }
fn f198() -> treewarden_operate::alerts::Needs { treewarden_operate::alerts::Needs::Prometheus {  } }
fn f199(it: treewarden_operate::alerts::Needs) { match it { treewarden_operate::alerts::Needs::Node { .. } => {}, treewarden_operate::alerts::Needs::Cluster { .. } => {}, treewarden_operate::alerts::Needs::Prometheus { .. } => {} } }
fn f200(it: treewarden_operate::alerts::Needs) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord { it }
use treewarden_operate::alerts::Notice as _;
fn f201(it: treewarden_operate::alerts::Notice) -> &'static str { it.rule }
fn f202(it: treewarden_operate::alerts::Notice) -> std::collections::btree_map::BTreeMap<std::string::String, std::string::String> { it.labels }
fn f203(it: treewarden_operate::alerts::Notice) -> f64 { it.value }
fn f204(it: treewarden_operate::alerts::Notice) -> &'static str { it.summary }
fn f205(it: treewarden_operate::alerts::Notice) -> std::time::SystemTime { it.since }
fn f206(it: treewarden_operate::alerts::Notice) -> std::option::Option<std::time::SystemTime> { it.over }
fn f207(it: treewarden_operate::alerts::Notice) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_operate::alerts::Operator as _;
fn f208() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Minus {  } }
fn f209() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::DividedBy {  } }
fn f210() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Above {  } }
fn f211() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Below {  } }
fn f212() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::AtLeast {  } }
fn f213() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Equals {  } }
fn f214() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::Differs {  } }
fn f215() -> treewarden_operate::alerts::Operator { treewarden_operate::alerts::Operator::And {  } }
fn f216(it: treewarden_operate::alerts::Operator) { match it { treewarden_operate::alerts::Operator::Minus { .. } => {}, treewarden_operate::alerts::Operator::DividedBy { .. } => {}, treewarden_operate::alerts::Operator::Above { .. } => {}, treewarden_operate::alerts::Operator::Below { .. } => {}, treewarden_operate::alerts::Operator::AtLeast { .. } => {}, treewarden_operate::alerts::Operator::Equals { .. } => {}, treewarden_operate::alerts::Operator::Differs { .. } => {}, treewarden_operate::alerts::Operator::And { .. } => {} } }
fn f217(it: treewarden_operate::alerts::Operator) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::alerts::Rule as _;
fn f218(it: treewarden_operate::alerts::Rule) -> &'static str { it.name }
fn f219(it: treewarden_operate::alerts::Rule) -> treewarden_operate::alerts::Severity { it.severity }
fn f220(it: treewarden_operate::alerts::Rule) -> treewarden_operate::alerts::Expr { it.expr }
fn f221(it: treewarden_operate::alerts::Rule) -> std::time::Duration { it.lasts }
fn f222(it: treewarden_operate::alerts::Rule) -> std::time::Duration { it.stays }
fn f223(it: treewarden_operate::alerts::Rule) -> &'static str { it.summary }
fn f224(it: treewarden_operate::alerts::Rule) -> treewarden_operate::alerts::Needs { it.needs }
fn f225(it: treewarden_operate::alerts::Rule) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::alerts::Series as _;
fn f226(_0: treewarden_operate::alerts::Series, _1: &'static str, _2: & [&'static str]) -> treewarden_operate::alerts::Series { <treewarden_operate::alerts::Series>::with(_0, _1, _2) }
fn f227(_0: treewarden_operate::alerts::Series) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Series>::last(_0) }
fn f228(_0: treewarden_operate::alerts::Series, _1: std::time::Duration) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Series>::increase(_0, _1) }
fn f229(_0: treewarden_operate::alerts::Series, _1: std::time::Duration) -> treewarden_operate::alerts::Expr { <treewarden_operate::alerts::Series>::rate(_0, _1) }
fn f230(it: treewarden_operate::alerts::Series) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::fmt::Display { it }
use treewarden_operate::alerts::Severity as _;
fn f231() -> treewarden_operate::alerts::Severity { treewarden_operate::alerts::Severity::Page {  } }
fn f232() -> treewarden_operate::alerts::Severity { treewarden_operate::alerts::Severity::Ticket {  } }
fn f233(it: treewarden_operate::alerts::Severity) { match it { treewarden_operate::alerts::Severity::Page { .. } => {}, treewarden_operate::alerts::Severity::Ticket { .. } => {} } }
fn f234(_0: treewarden_operate::alerts::Severity) -> &'static str { <treewarden_operate::alerts::Severity>::kind(_0) }
fn f235(it: treewarden_operate::alerts::Severity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::alerts::Webhook as _;
fn f236(_0: (impl std::convert::Into<std::string::String>), _1: & str) -> std::result::Result<treewarden_operate::alerts::Webhook, treewarden_operate::alerts::WebhookError> { <treewarden_operate::alerts::Webhook>::start(_0, _1) }
fn f237<'this>(_0: &'this treewarden_operate::alerts::Webhook, _1: treewarden_operate::alerts::Notice) { <treewarden_operate::alerts::Webhook>::send(_0, _1) }
fn f238<'this>(_0: &'this treewarden_operate::alerts::Webhook) -> treewarden_operate::alerts::WebhookCounts { <treewarden_operate::alerts::Webhook>::counts(_0) }
fn f239(it: treewarden_operate::alerts::Webhook) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_operate::alerts::WebhookCounts as _;
fn f240(it: treewarden_operate::alerts::WebhookCounts) -> u64 { it.sent }
fn f241(it: treewarden_operate::alerts::WebhookCounts) -> u64 { it.repeated }
fn f242(it: treewarden_operate::alerts::WebhookCounts) -> u64 { it.dropped }
fn f243(it: treewarden_operate::alerts::WebhookCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::alerts::WebhookError as _;
fn f244(_0: std::string::String) -> treewarden_operate::alerts::WebhookError { treewarden_operate::alerts::WebhookError::Address { 0: _0 } }
fn f245(_0: std::io::Error) -> treewarden_operate::alerts::WebhookError { treewarden_operate::alerts::WebhookError::Thread { 0: _0 } }
fn f246(it: treewarden_operate::alerts::WebhookError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_operate::alerts::prometheus_rules as _;
fn f247() -> std::string::String { treewarden_operate::alerts::prometheus_rules() }
use treewarden_operate::alerts::rules as _;
fn f248() -> std::vec::Vec<treewarden_operate::alerts::Rule> { treewarden_operate::alerts::rules() }
use treewarden_operate::alerts::runbook_url as _;
fn f249(_0: & str) -> std::string::String { treewarden_operate::alerts::runbook_url(_0) }
use treewarden_operate::alerts::series as _;
fn f250(_0: (impl std::convert::Into<std::borrow::Cow<'static, str>>)) -> treewarden_operate::alerts::Series { treewarden_operate::alerts::series(_0) }
use treewarden_operate::audit as _;
use treewarden_operate::audit::Audit as _;
fn f251(it: treewarden_operate::audit::Audit) -> std::time::SystemTime { it.at }
fn f252(it: treewarden_operate::audit::Audit) -> std::vec::Vec<treewarden_operate::audit::Finding> { it.findings }
fn f253(it: treewarden_operate::audit::Audit) -> usize { it.left_out }
fn f254(it: treewarden_operate::audit::Audit) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::audit::Finding as _;
fn f255(it: treewarden_operate::audit::Finding) -> &'static treewarden_operate::audit::Rule { it.rule }
fn f256(it: treewarden_operate::audit::Finding) -> std::string::String { it.path }
fn f257(it: treewarden_operate::audit::Finding) -> std::string::String { it.reason }
fn f258(it: treewarden_operate::audit::Finding) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::audit::Risk as _;
fn f259() -> treewarden_operate::audit::Risk { treewarden_operate::audit::Risk::Low {  } }
fn f260() -> treewarden_operate::audit::Risk { treewarden_operate::audit::Risk::Medium {  } }
fn f261() -> treewarden_operate::audit::Risk { treewarden_operate::audit::Risk::High {  } }
fn f262(it: treewarden_operate::audit::Risk) { match it { treewarden_operate::audit::Risk::Low { .. } => {}, treewarden_operate::audit::Risk::Medium { .. } => {}, treewarden_operate::audit::Risk::High { .. } => {} } }
fn f263(_0: treewarden_operate::audit::Risk) -> &'static str { <treewarden_operate::audit::Risk>::kind(_0) }
fn f264(it: treewarden_operate::audit::Risk) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_operate::audit::Rule as _;
fn f265(it: treewarden_operate::audit::Rule) -> &'static str { it.name }
fn f266(it: treewarden_operate::audit::Rule) -> treewarden_operate::audit::Risk { it.risk }
fn f267(it: treewarden_operate::audit::Rule) -> &'static str { it.then }
fn f268(it: treewarden_operate::audit::Rule) -> &'static str { it.remedy }
fn f269<'this>(_0: &'this treewarden_operate::audit::Rule) -> std::string::String { <treewarden_operate::audit::Rule>::runbook(_0) }
fn f270(it: treewarden_operate::audit::Rule) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_operate::audit::rules as _;
fn f271() -> &'static [treewarden_operate::audit::Rule] { treewarden_operate::audit::rules() }
use treewarden_operate::child as _;
fn f272(_0: (impl std::convert::Into<treewarden_operate::Listen>)) -> treewarden_supervisor::Child { treewarden_operate::child(_0) }
use treewarden_operate::edge as _;
use treewarden_operate::edge::Connection as _;
fn f273(it: treewarden_operate::edge::Connection) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + tokio::io::AsyncRead + tokio::io::AsyncWrite + std::fmt::Debug { it }
use treewarden_operate::edge::Edge as _;
fn f274() -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::new() }
fn f275(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::notice(_0, _1) }
fn f276(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::patience(_0, _1) }
fn f277(_0: treewarden_operate::edge::Edge, _1: (impl std::ops::Fn(u16, std::time::Duration) + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::on_answer(_0, _1) }
fn f278(_0: treewarden_operate::edge::Edge, _1: (impl std::ops::FnOnce() + std::marker::Send + 'static)) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::on_leave(_0, _1) }
async fn f279<'this>(_0: &'this treewarden_operate::edge::Edge, _1: (impl tokio::net::ToSocketAddrs)) -> std::io::Result<treewarden_operate::edge::EdgeListener> { <treewarden_operate::edge::Edge>::listen(_0, _1).await }
fn f280<'this>(_0: &'this treewarden_operate::edge::Edge) -> std::option::Option<std::net::SocketAddr> { <treewarden_operate::edge::Edge>::address(_0) }
fn f281<'this>(_0: &'this treewarden_operate::edge::Edge) -> treewarden_operate::edge::EdgeLayer { <treewarden_operate::edge::Edge>::layer(_0) }
fn f282<'this>(_0: &'this treewarden_operate::edge::Edge) -> bool { <treewarden_operate::edge::Edge>::is_leaving(_0) }
async fn f283<'this>(_0: &'this treewarden_operate::edge::Edge) -> treewarden_operate::edge::Left { <treewarden_operate::edge::Edge>::leave(_0).await }
fn f284<'this>(_0: &'this treewarden_operate::edge::Edge) -> (impl std::future::Future<Output = ()> + std::marker::Send + 'static) { <treewarden_operate::edge::Edge>::left(_0) }
fn f285<'this>(_0: &'this treewarden_operate::edge::Edge) -> std::time::Duration { <treewarden_operate::edge::Edge>::leaves_within(_0) }
fn f286<'this, A: , F: , Fut: >(_0: &'this treewarden_operate::edge::Edge, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: A, _3: F) -> treewarden_supervisor::Child where A: tokio::net::ToSocketAddrs + std::fmt::Display + std::clone::Clone + std::marker::Send + std::marker::Sync + 'static, F: std::ops::Fn(treewarden_supervisor::TaskContext) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<axum::routing::Router, treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_operate::edge::Edge>::child::<A, F, Fut>(_0, _1, _2, _3) }
fn f287<'this, S: >(_0: &'this treewarden_operate::edge::Edge, _1: S) -> treewarden_operate::edge::EdgeUsing<S> { <treewarden_operate::edge::Edge>::using::<S>(_0, _1) }
fn f288(it: treewarden_operate::edge::Edge) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden_operate::edge::EdgeLayer as _;
fn f289(it: treewarden_operate::edge::EdgeLayer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f290<S: >(it: treewarden_operate::edge::EdgeLayer) -> impl tower_layer::Layer<S, Service = treewarden_operate::edge::EdgeService<S>> { it }
use treewarden_operate::edge::EdgeListener as _;
fn f291(it: treewarden_operate::edge::EdgeListener) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + axum::serve::Listener<Io = treewarden_operate::edge::Connection, Addr = std::net::SocketAddr> + std::fmt::Debug { it }
use treewarden_operate::edge::EdgeService as _;
fn f292<S: >(it: treewarden_operate::edge::EdgeService<S>) -> impl std::marker::Send where S: std::marker::Send, S:  { it }
fn f293<S: >(it: treewarden_operate::edge::EdgeService<S>) -> impl std::marker::Sync where S: std::marker::Sync, S:  { it }
fn f294<S: >(it: treewarden_operate::edge::EdgeService<S>) -> impl std::marker::Unpin where S: std::marker::Unpin, S:  { it }
fn f295<S: std::clone::Clone>(it: treewarden_operate::edge::EdgeService<S>) -> impl std::clone::Clone where S:  { it }
fn f296<S: >(it: treewarden_operate::edge::EdgeService<S>) -> impl tower_service::Service<http::request::Request<axum_core::body::Body>, Response = http::response::Response<axum_core::body::Body>, Error = <S as tower_service::Service<http::request::Request<axum_core::body::Body>>>::Error, Future = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = std::result::Result<http::response::Response<axum_core::body::Body>, <S as tower_service::Service<http::request::Request<axum_core::body::Body>>>::Error>> + std::marker::Send)>>> where S: tower_service::Service<axum_core::extract::Request, Response = axum_core::response::Response>, S::Future: std::marker::Send + 'static, S:  { it }
fn f297<S: std::fmt::Debug>(it: treewarden_operate::edge::EdgeService<S>) -> impl std::fmt::Debug where S:  { it }
use treewarden_operate::edge::EdgeUsing as _;
fn f298<S: , Given: , A: , F: , Fut: >(_0: treewarden_operate::edge::EdgeUsing<S>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: A, _3: F) -> treewarden_supervisor::Child where S: , S: treewarden_supervisor::Siblings<Given>, Given: 'static, A: tokio::net::ToSocketAddrs + std::fmt::Display + std::clone::Clone + std::marker::Send + std::marker::Sync + 'static, F: std::ops::Fn(treewarden_supervisor::TaskContext, Given) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<axum::routing::Router, treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_operate::edge::EdgeUsing<S>>::child::<Given, A, F, Fut>(_0, _1, _2, _3) }
fn f299<S: >(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::marker::Send where S: std::marker::Send, S:  { it }
fn f300<S: >(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::marker::Sync where S: std::marker::Sync, S:  { it }
fn f301<S: >(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::marker::Unpin where S: std::marker::Unpin, S:  { it }
fn f302<S: std::clone::Clone>(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::clone::Clone where S:  { it }
fn f303<S: std::fmt::Debug>(it: treewarden_operate::edge::EdgeUsing<S>) -> impl std::fmt::Debug where S:  { it }
use treewarden_operate::edge::Left as _;
fn f304(it: treewarden_operate::edge::Left) -> usize { it.connections_left }
fn f305(it: treewarden_operate::edge::Left) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::edge::trace_headers as _;
fn f306(_0: & mut http::header::HeaderMap) { treewarden_operate::edge::trace_headers(_0) }
use treewarden_operate::logs as _;
use treewarden_operate::logs::CHANGES_MAX as _;
fn f307() -> usize { treewarden_operate::logs::CHANGES_MAX }
use treewarden_operate::logs::ChangeError as _;
fn f308(_0: treewarden_operate::logs::Scope) -> treewarden_operate::logs::ChangeError { treewarden_operate::logs::ChangeError::NoScope { 0: _0 } }
fn f309() -> treewarden_operate::logs::ChangeError { treewarden_operate::logs::ChangeError::TooMany {  } }
fn f310(it: treewarden_operate::logs::ChangeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_operate::logs::InstalledLogs as _;
fn f311(it: treewarden_operate::logs::InstalledLogs) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::ops::Deref<Target = treewarden_operate::logs::Logs> { it }
use treewarden_operate::logs::LevelChange as _;
fn f312(it: treewarden_operate::logs::LevelChange) -> treewarden_operate::logs::Scope { it.scope }
fn f313(it: treewarden_operate::logs::LevelChange) -> tracing_core::metadata::LevelFilter { it.level }
fn f314(it: treewarden_operate::logs::LevelChange) -> std::time::Instant { it.until }
fn f315(it: treewarden_operate::logs::LevelChange) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::logs::LogCounts as _;
fn f316(it: treewarden_operate::logs::LogCounts) -> u64 { it.written }
fn f317(it: treewarden_operate::logs::LogCounts) -> u64 { it.dropped }
fn f318(it: treewarden_operate::logs::LogCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::logs::Logs as _;
fn f319(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::Logs>::builder(_0) }
fn f320<'this, S: >(_0: &'this treewarden_operate::logs::Logs) -> (impl tracing_subscriber::layer::Layer<S> + std::marker::Send + std::marker::Sync + 'static) where S: tracing_core::subscriber::Subscriber + for<'l> tracing_subscriber::registry::LookupSpan<'l> + 'static { <treewarden_operate::logs::Logs>::layer::<S>(_0) }
fn f321<'this>(_0: &'this treewarden_operate::logs::Logs, _1: treewarden_operate::logs::Scope, _2: (impl std::convert::Into<tracing_core::metadata::LevelFilter>), _3: std::time::Duration) -> std::result::Result<(), treewarden_operate::logs::ChangeError> { <treewarden_operate::logs::Logs>::change(_0, _1, _2, _3) }
fn f322<'this>(_0: &'this treewarden_operate::logs::Logs, _1: & treewarden_operate::logs::Scope) -> bool { <treewarden_operate::logs::Logs>::end_change(_0, _1) }
fn f323<'this>(_0: &'this treewarden_operate::logs::Logs) -> std::vec::Vec<treewarden_operate::logs::LevelChange> { <treewarden_operate::logs::Logs>::changes(_0) }
fn f324<'this>(_0: &'this treewarden_operate::logs::Logs) -> treewarden_operate::logs::LogCounts { <treewarden_operate::logs::Logs>::counts(_0) }
fn f325<'this>(_0: &'this treewarden_operate::logs::Logs, _1: std::time::Duration) -> bool { <treewarden_operate::logs::Logs>::flush(_0, _1) }
fn f326<'this>(_0: &'this treewarden_operate::logs::Logs, _1: & treewarden_runtime::System) { <treewarden_operate::logs::Logs>::show(_0, _1) }
fn f327(it: treewarden_operate::logs::Logs) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::logs::LogsBuilder as _;
fn f328(_0: treewarden_operate::logs::LogsBuilder) -> std::result::Result<treewarden_operate::logs::InstalledLogs, treewarden_operate::logs::LogsError> { <treewarden_operate::logs::LogsBuilder>::install(_0) }
fn f329(_0: treewarden_operate::logs::LogsBuilder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::LogsBuilder>::version(_0, _1) }
fn f330(_0: treewarden_operate::logs::LogsBuilder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::LogsBuilder>::node(_0, _1) }
fn f331(_0: treewarden_operate::logs::LogsBuilder, _1: & str) -> std::result::Result<treewarden_operate::logs::LogsBuilder, treewarden_operate::logs::LogsError> { <treewarden_operate::logs::LogsBuilder>::levels(_0, _1) }
fn f332(_0: treewarden_operate::logs::LogsBuilder, _1: (impl std::io::Write + std::marker::Send + 'static)) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::LogsBuilder>::to(_0, _1) }
fn f333(_0: treewarden_operate::logs::LogsBuilder, _1: usize) -> treewarden_operate::logs::LogsBuilder { <treewarden_operate::logs::LogsBuilder>::queue_bytes_max(_0, _1) }
fn f334(_0: treewarden_operate::logs::LogsBuilder) -> std::result::Result<treewarden_operate::logs::Logs, treewarden_operate::logs::LogsError> { <treewarden_operate::logs::LogsBuilder>::start(_0) }
fn f335(it: treewarden_operate::logs::LogsBuilder) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_operate::logs::LogsError as _;
fn f336(_given: std::string::String, _why: std::string::String) -> treewarden_operate::logs::LogsError { treewarden_operate::logs::LogsError::Levels { given: _given, why: _why } }
fn f337(_0: std::io::Error) -> treewarden_operate::logs::LogsError { treewarden_operate::logs::LogsError::Thread { 0: _0 } }
fn f338() -> treewarden_operate::logs::LogsError { treewarden_operate::logs::LogsError::Installed {  } }
fn f339(it: treewarden_operate::logs::LogsError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_operate::logs::Scope as _;
fn f340(_0: std::string::String) -> treewarden_operate::logs::Scope { treewarden_operate::logs::Scope::Target { 0: _0 } }
fn f341(_0: std::string::String) -> treewarden_operate::logs::Scope { treewarden_operate::logs::Scope::Subtree { 0: _0 } }
fn f342(it: treewarden_operate::logs::Scope) { match it { treewarden_operate::logs::Scope::Target { .. } => {}, treewarden_operate::logs::Scope::Subtree { .. } => {} } }
fn f343(it: treewarden_operate::logs::Scope) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::metrics as _;
use treewarden_operate::metrics::Push as _;
fn f344(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::new(_0) }
fn f345(_0: treewarden_operate::metrics::Push, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::node(_0, _1) }
fn f346(_0: treewarden_operate::metrics::Push, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::endpoint(_0, _1) }
fn f347(_0: treewarden_operate::metrics::Push, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::header(_0, _1, _2) }
fn f348(_0: treewarden_operate::metrics::Push, _1: std::time::Duration) -> treewarden_operate::metrics::Push { <treewarden_operate::metrics::Push>::every(_0, _1) }
fn f349(it: treewarden_operate::metrics::Push) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::metrics::PushError as _;
fn f350(_0: std::string::String) -> treewarden_operate::metrics::PushError { treewarden_operate::metrics::PushError::Endpoint { 0: _0 } }
fn f351(it: treewarden_operate::metrics::PushError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_operate::metrics::families as _;
fn f352(_0: & treewarden_operate::Reading) -> std::vec::Vec<treewarden_runtime::MetricFamily> { treewarden_operate::metrics::families(_0) }
use treewarden_operate::metrics::text as _;
fn f353(_0: & treewarden_operate::Reading) -> std::string::String { treewarden_operate::metrics::text(_0) }
use treewarden_operate::serve as _;
fn f354(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<treewarden_operate::Listen>)) -> std::io::Result<treewarden_operate::Server> { treewarden_operate::serve(_0, _1) }
use treewarden_operate::traces as _;
use treewarden_operate::traces::ATTRIBUTES_MAX as _;
fn f355() -> usize { treewarden_operate::traces::ATTRIBUTES_MAX }
use treewarden_operate::traces::Attributes as _;
fn f356<'this>(_0: &'this treewarden_operate::traces::Attributes) -> (impl std::iter::Iterator<Item = (&'this str,&'this treewarden_operate::traces::Value,)>) { <treewarden_operate::traces::Attributes>::iter(_0) }
fn f357<'this>(_0: &'this treewarden_operate::traces::Attributes, _1: & str) -> std::option::Option<&'this treewarden_operate::traces::Value> { <treewarden_operate::traces::Attributes>::get(_0, _1) }
fn f358<'this>(_0: &'this treewarden_operate::traces::Attributes) -> u32 { <treewarden_operate::traces::Attributes>::dropped(_0) }
fn f359(it: treewarden_operate::traces::Attributes) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + tracing_core::field::Visit { it }
use treewarden_operate::traces::EVENTS_MAX as _;
fn f360() -> usize { treewarden_operate::traces::EVENTS_MAX }
use treewarden_operate::traces::FinishedSpan as _;
fn f361(it: treewarden_operate::traces::FinishedSpan) -> treewarden_operate::traces::TraceContext { it.context }
fn f362(it: treewarden_operate::traces::FinishedSpan) -> std::option::Option<u64> { it.parent }
fn f363(it: treewarden_operate::traces::FinishedSpan) -> bool { it.is_parent_remote }
fn f364(it: treewarden_operate::traces::FinishedSpan) -> std::option::Option<treewarden_operate::traces::TraceContext> { it.follows }
fn f365(it: treewarden_operate::traces::FinishedSpan) -> std::borrow::Cow<'static, str> { it.name }
fn f366(it: treewarden_operate::traces::FinishedSpan) -> treewarden_operate::traces::SpanKind { it.kind }
fn f367(it: treewarden_operate::traces::FinishedSpan) -> std::time::SystemTime { it.began }
fn f368(it: treewarden_operate::traces::FinishedSpan) -> std::time::SystemTime { it.ended }
fn f369(it: treewarden_operate::traces::FinishedSpan) -> treewarden_operate::traces::Attributes { it.attributes }
fn f370(it: treewarden_operate::traces::FinishedSpan) -> std::vec::Vec<treewarden_operate::traces::SpanEvent> { it.events }
fn f371(it: treewarden_operate::traces::FinishedSpan) -> u32 { it.events_dropped }
fn f372(it: treewarden_operate::traces::FinishedSpan) -> bool { it.is_error }
fn f373(it: treewarden_operate::traces::FinishedSpan) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::traces::NoTraceParent as _;
fn f374() -> treewarden_operate::traces::NoTraceParent { treewarden_operate::traces::NoTraceParent }
fn f375(it: treewarden_operate::traces::NoTraceParent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_operate::traces::Otlp as _;
fn f376(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::Otlp>::builder(_0) }
fn f377<'this>(_0: &'this treewarden_operate::traces::Otlp) -> (impl std::ops::Fn(treewarden_operate::traces::FinishedSpan) + std::marker::Send + std::marker::Sync + 'static) { <treewarden_operate::traces::Otlp>::keep(_0) }
fn f378<'this>(_0: &'this treewarden_operate::traces::Otlp) -> treewarden_operate::traces::OtlpCounts { <treewarden_operate::traces::Otlp>::counts(_0) }
fn f379<'this>(_0: &'this treewarden_operate::traces::Otlp, _1: std::time::Duration) -> bool { <treewarden_operate::traces::Otlp>::flush(_0, _1) }
fn f380(it: treewarden_operate::traces::Otlp) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::traces::OtlpBuilder as _;
fn f381(_0: treewarden_operate::traces::OtlpBuilder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::OtlpBuilder>::node(_0, _1) }
fn f382(_0: treewarden_operate::traces::OtlpBuilder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::OtlpBuilder>::endpoint(_0, _1) }
fn f383(_0: treewarden_operate::traces::OtlpBuilder, _1: std::time::Duration) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::OtlpBuilder>::timeout(_0, _1) }
fn f384(_0: treewarden_operate::traces::OtlpBuilder, _1: usize) -> treewarden_operate::traces::OtlpBuilder { <treewarden_operate::traces::OtlpBuilder>::queue_max(_0, _1) }
fn f385(_0: treewarden_operate::traces::OtlpBuilder) -> std::result::Result<treewarden_operate::traces::Otlp, treewarden_operate::traces::OtlpError> { <treewarden_operate::traces::OtlpBuilder>::start(_0) }
fn f386(it: treewarden_operate::traces::OtlpBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::traces::OtlpCounts as _;
fn f387(it: treewarden_operate::traces::OtlpCounts) -> u64 { it.sent }
fn f388(it: treewarden_operate::traces::OtlpCounts) -> u64 { it.dropped }
fn f389(it: treewarden_operate::traces::OtlpCounts) -> u64 { it.failed }
fn f390(it: treewarden_operate::traces::OtlpCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::traces::OtlpError as _;
fn f391(it: treewarden_operate::traces::OtlpError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_operate::traces::SpanEvent as _;
fn f392(it: treewarden_operate::traces::SpanEvent) -> std::time::SystemTime { it.at }
fn f393(it: treewarden_operate::traces::SpanEvent) -> std::borrow::Cow<'static, str> { it.name }
fn f394(it: treewarden_operate::traces::SpanEvent) -> treewarden_operate::traces::Attributes { it.attributes }
fn f395(it: treewarden_operate::traces::SpanEvent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_operate::traces::SpanKind as _;
fn f396() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Internal {  } }
fn f397() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Server {  } }
fn f398() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Client {  } }
fn f399() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Producer {  } }
fn f400() -> treewarden_operate::traces::SpanKind { treewarden_operate::traces::SpanKind::Consumer {  } }
fn f401(it: treewarden_operate::traces::SpanKind) { match it { treewarden_operate::traces::SpanKind::Internal { .. } => {}, treewarden_operate::traces::SpanKind::Server { .. } => {}, treewarden_operate::traces::SpanKind::Client { .. } => {}, treewarden_operate::traces::SpanKind::Producer { .. } => {}, treewarden_operate::traces::SpanKind::Consumer { .. } => {} } }
fn f402(it: treewarden_operate::traces::SpanKind) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_operate::traces::TEXT_BYTES_MAX as _;
fn f403() -> usize { treewarden_operate::traces::TEXT_BYTES_MAX }
use treewarden_operate::traces::TraceContext as _;
fn f404(_trace_id: u128, _span_id: u64, _is_sampled: bool) -> treewarden_operate::traces::TraceContext { treewarden_operate::traces::TraceContext { trace_id: _trace_id, span_id: _span_id, is_sampled: _is_sampled } }
fn f405(it: treewarden_operate::traces::TraceContext) -> u128 { it.trace_id }
fn f406(it: treewarden_operate::traces::TraceContext) -> u64 { it.span_id }
fn f407(it: treewarden_operate::traces::TraceContext) -> bool { it.is_sampled }
fn f408(_0: bool) -> treewarden_operate::traces::TraceContext { <treewarden_operate::traces::TraceContext>::root(_0) }
fn f409(_0: treewarden_operate::traces::TraceContext) -> treewarden_operate::traces::TraceContext { <treewarden_operate::traces::TraceContext>::child(_0) }
fn f410(it: treewarden_operate::traces::TraceContext) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display + std::str::FromStr<Err = treewarden_operate::traces::NoTraceParent> { it }
use treewarden_operate::traces::Traces as _;
fn f411() -> treewarden_operate::traces::Traces { <treewarden_operate::traces::Traces>::new() }
fn f412(_0: treewarden_operate::traces::Traces, _1: f64) -> treewarden_operate::traces::Traces { <treewarden_operate::traces::Traces>::share(_0, _1) }
fn f413(_0: treewarden_operate::traces::Traces, _1: (impl std::ops::Fn(treewarden_operate::traces::FinishedSpan) + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_operate::traces::Traces { <treewarden_operate::traces::Traces>::keep(_0, _1) }
fn f414(it: treewarden_operate::traces::Traces) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
fn f415<S: >(it: treewarden_operate::traces::Traces) -> impl tracing_subscriber::layer::Layer<S> where S: tracing_core::subscriber::Subscriber + for<'l> tracing_subscriber::registry::LookupSpan<'l> { it }
use treewarden_operate::traces::Value as _;
fn f416(_0: bool) -> treewarden_operate::traces::Value { treewarden_operate::traces::Value::Bool { 0: _0 } }
fn f417(_0: i64) -> treewarden_operate::traces::Value { treewarden_operate::traces::Value::Int { 0: _0 } }
fn f418(_0: f64) -> treewarden_operate::traces::Value { treewarden_operate::traces::Value::Float { 0: _0 } }
fn f419(_0: std::string::String) -> treewarden_operate::traces::Value { treewarden_operate::traces::Value::Text { 0: _0 } }
fn f420(it: treewarden_operate::traces::Value) { match it { treewarden_operate::traces::Value::Bool { .. } => {}, treewarden_operate::traces::Value::Int { .. } => {}, treewarden_operate::traces::Value::Float { .. } => {}, treewarden_operate::traces::Value::Text { .. } => {} } }
fn f421(it: treewarden_operate::traces::Value) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + serde::ser::Serialize + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::convert::From<bool> + std::convert::From<i64> { it }
fn f422<'with>(it: treewarden_operate::traces::Value) -> impl std::convert::From<&'with str> { it }
