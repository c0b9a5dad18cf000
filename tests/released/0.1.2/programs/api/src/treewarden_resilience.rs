//! What `treewarden_resilience` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f52(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::probe_timeout(_0, _1) }
use treewarden_resilience::status::MetricValue as _;
fn f390(_0: f64) -> treewarden_resilience::status::MetricValue { treewarden_resilience::status::MetricValue::Gauge { 0: _0 } }
fn f391(_0: u64) -> treewarden_resilience::status::MetricValue { treewarden_resilience::status::MetricValue::Count { 0: _0 } }
fn f392(it: treewarden_resilience::status::MetricValue) { match it { treewarden_resilience::status::MetricValue::Gauge { .. } => {}, treewarden_resilience::status::MetricValue::Count { .. } => {} } }
fn f393(it: treewarden_resilience::status::MetricValue) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
fn f403(it: treewarden_resilience::status::Status) -> std::vec::Vec<(&'static str,treewarden_resilience::status::MetricValue,)> { it.figures }
