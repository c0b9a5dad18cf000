//! What `treewarden_operate` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f3(it: treewarden_operate::ActError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f44(it: treewarden_operate::Finding) -> usize { it.count }
fn f45(it: treewarden_operate::Finding) -> std::vec::Vec<std::sync::Arc<str>> { it.alike }
fn f46(it: treewarden_operate::Finding) -> std::option::Option<std::sync::Arc<str>> { it.caused_by }
use treewarden_operate::HealthReason as _;
fn f58(it: treewarden_operate::HealthReason) -> std::sync::Arc<str> { it.path }
fn f59(it: treewarden_operate::HealthReason) -> std::option::Option<std::time::Duration> { it.since }
fn f60(it: treewarden_operate::HealthReason) -> std::string::String { it.text }
fn f61(it: treewarden_operate::HealthReason) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
fn f63(it: treewarden_operate::HealthReport) -> std::vec::Vec<treewarden_operate::HealthReason> { it.why }
fn f76(_0: treewarden_operate::Listen) -> treewarden_operate::Listen { <treewarden_operate::Listen>::require_token(_0) }
fn f87<'this>(_0: &'this treewarden_operate::Operate) { <treewarden_operate::Operate>::mark_started(_0) }
fn f106<'this>(_0: &'this treewarden_operate::Operate) -> std::io::Result<()> { <treewarden_operate::Operate>::notify_systemd(_0) }
fn f142(it: treewarden_operate::Reading) -> std::vec::Vec<treewarden::HealthProblem> { it.problems }
fn f149<'this>(_0: &'this treewarden_operate::Requests, _1: treewarden_operate::Outcome, _2: std::time::Duration) { <treewarden_operate::Requests>::record(_0, _1, _2) }
fn f174<'this>(_0: &'this mut treewarden_operate::alerts::Evaluator, _1: std::time::SystemTime) -> std::vec::Vec<treewarden_operate::alerts::Notice> { <treewarden_operate::alerts::Evaluator>::evaluate(_0, _1) }
fn f198(it: treewarden_operate::alerts::ExprError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f255(it: treewarden_operate::alerts::WebhookError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f285(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::drain_timeout(_0, _1) }
fn f320(it: treewarden_operate::logs::ChangeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f336<'this>(_0: &'this treewarden_operate::logs::Logs, _1: & treewarden_runtime::System) { <treewarden_operate::logs::Logs>::register(_0, _1) }
fn f350(it: treewarden_operate::logs::LogsError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f362(_0: std::string::String) -> treewarden_operate::metrics::PushError { treewarden_operate::metrics::PushError::Setting { 0: _0 } }
fn f363(it: treewarden_operate::metrics::PushError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f387(it: treewarden_operate::traces::NoTraceParent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f403(it: treewarden_operate::traces::OtlpError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f424(_0: treewarden_operate::traces::Traces, _1: f64) -> treewarden_operate::traces::Traces { <treewarden_operate::traces::Traces>::sample_ratio(_0, _1) }
