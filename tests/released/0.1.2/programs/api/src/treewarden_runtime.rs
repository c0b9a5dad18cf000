//! What `treewarden_runtime` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f93(_bytes_max: u32) -> treewarden_runtime::AskError { treewarden_runtime::AskError::TooLarge { bytes_max: _bytes_max } }
fn f94(_count_max: u32) -> treewarden_runtime::AskError { treewarden_runtime::AskError::TooMany { count_max: _count_max } }
fn f95() -> treewarden_runtime::AskError { treewarden_runtime::AskError::NotEncoded {  } }
fn f96() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Incompatible {  } }
fn f190<'this, This: treewarden_runtime::EventSink>(_0: &'this This, _1: treewarden_runtime::SystemEvent) { <This as treewarden_runtime::EventSink>::record(_0, _1) }
use treewarden_runtime::HealthChecks as _;
use treewarden_runtime::HealthProblem as _;
fn f322<'a>(_0: treewarden_runtime::MessageContext, _1: (impl std::iter::IntoIterator<Item = &'a str>)) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_trace_state(_0, _1) }
fn f331<'this>(_0: &'this treewarden_runtime::MessageContext) -> std::option::Option<&'this str> { <treewarden_runtime::MessageContext>::trace_state(_0) }
fn f393(_label: &'static str, _elapsed: std::time::Duration, _whereabouts: treewarden_runtime::OverrunLocation, _measure: treewarden_runtime::Measure, _specified_at: &'static std::panic::Location<'static>) -> treewarden_runtime::Overrun { treewarden_runtime::Overrun { label: _label, elapsed: _elapsed, whereabouts: _whereabouts, measure: _measure, specified_at: _specified_at } }
fn f396(it: treewarden_runtime::Overrun) -> treewarden_runtime::OverrunLocation { it.whereabouts }
use treewarden_runtime::OverrunLocation as _;
fn f400() -> treewarden_runtime::OverrunLocation { treewarden_runtime::OverrunLocation::Awaiting {  } }
fn f401() -> treewarden_runtime::OverrunLocation { treewarden_runtime::OverrunLocation::Blocking {  } }
fn f402(it: treewarden_runtime::OverrunLocation) { match it { treewarden_runtime::OverrunLocation::Awaiting { .. } => {}, treewarden_runtime::OverrunLocation::Blocking { .. } => {} } }
fn f403(it: treewarden_runtime::OverrunLocation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
fn f490<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::System, _2: (impl std::convert::Into<std::sync::Arc<str>>)) where M:  { <treewarden_runtime::Router<M>>::register_metrics(_0, _1, _2) }
fn f626<'this>(_0: &'this treewarden_runtime::System, _1: (impl std::ops::FnOnce() -> treewarden_runtime::SystemEvent)) { <treewarden_runtime::System>::emit_event(_0, _1) }
fn f642<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden::HealthChecks { <treewarden_runtime::System>::health(_0) }
use treewarden_runtime::SystemEvent as _;
fn f657(it: treewarden_runtime::SystemEvent) -> std::sync::Arc<str> { it.path }
fn f658(it: treewarden_runtime::SystemEvent) -> &'static str { it.kind }
fn f659(it: treewarden_runtime::SystemEvent) -> treewarden_runtime::Severity { it.severity }
fn f660(it: treewarden_runtime::SystemEvent) -> &'static str { it.reason }
fn f661(it: treewarden_runtime::SystemEvent) -> std::string::String { it.text }
fn f662(it: treewarden_runtime::SystemEvent) -> u64 { it.incarnation }
fn f663(it: treewarden_runtime::SystemEvent) -> std::option::Option<&'static str> { it.handling }
fn f664(it: treewarden_runtime::SystemEvent) -> std::option::Option<std::sync::Arc<treewarden_runtime::MessageContext>> { it.context }
fn f665(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: &'static str, _2: (impl std::convert::Into<std::string::String>)) -> treewarden_runtime::SystemEvent { <treewarden_runtime::SystemEvent>::new(_0, _1, _2) }
fn f666(_0: treewarden_runtime::SystemEvent, _1: treewarden_runtime::Severity) -> treewarden_runtime::SystemEvent { <treewarden_runtime::SystemEvent>::severity(_0, _1) }
fn f667(_0: treewarden_runtime::SystemEvent, _1: &'static str) -> treewarden_runtime::SystemEvent { <treewarden_runtime::SystemEvent>::reason(_0, _1) }
fn f668(it: treewarden_runtime::SystemEvent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::protection::MetricValue as _;
fn f798(_0: f64) -> treewarden_runtime::protection::MetricValue { treewarden_runtime::protection::MetricValue::Gauge { 0: _0 } }
fn f799(_0: u64) -> treewarden_runtime::protection::MetricValue { treewarden_runtime::protection::MetricValue::Count { 0: _0 } }
fn f800(it: treewarden_runtime::protection::MetricValue) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::fmt::Display { it }
fn f811(it: treewarden_runtime::protection::ProtectionSnapshot) -> std::vec::Vec<(&'static str,treewarden_runtime::protection::MetricValue,)> { it.figures }
fn f814(_0: treewarden_runtime::protection::ProtectionSnapshot, _1: &'static str, _2: treewarden_runtime::protection::MetricValue) -> treewarden_runtime::protection::ProtectionSnapshot { <treewarden_runtime::protection::ProtectionSnapshot>::metric(_0, _1, _2) }
