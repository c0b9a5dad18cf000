//! What `treewarden_resilience` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f33<'this>(_0: &'this treewarden_resilience::breaker::Breaker) -> f64 { <treewarden_resilience::breaker::Breaker>::failure_ratio(_0) }
fn f34<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: f64) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::breaker::Breaker>::set_failure_ratio(_0, _1) }
fn f43(it: treewarden_resilience::breaker::Breaker) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_resilience::status::Describe { it }
fn f86(_0: treewarden_resilience::breaker::Rejected) -> treewarden_resilience::retry::Failed { <treewarden_resilience::breaker::Rejected>::wait_for_probe(_0) }
fn f104<'this>(_0: &'this treewarden_resilience::budget::Budget, _1: std::time::Instant) { <treewarden_resilience::budget::Budget>::give_back(_0, _1) }
fn f106(it: treewarden_resilience::budget::Budget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_resilience::status::Describe { it }
fn f115<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead, _1: u32) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::bulkhead::Bulkhead>::set_permits(_0, _1) }
fn f116<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> treewarden_resilience::bulkhead::WeakBulkhead { <treewarden_resilience::bulkhead::Bulkhead>::downgrade(_0) }
fn f117<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> u32 { <treewarden_resilience::bulkhead::Bulkhead>::permits(_0) }
fn f124(it: treewarden_resilience::bulkhead::Bulkhead) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_resilience::status::Watch + treewarden_resilience::status::Describe { it }
use treewarden_resilience::bulkhead::WeakBulkhead as _;
fn f136<'this>(_0: &'this treewarden_resilience::bulkhead::WeakBulkhead) -> std::option::Option<treewarden_resilience::bulkhead::Bulkhead> { <treewarden_resilience::bulkhead::WeakBulkhead>::upgrade(_0) }
fn f137(it: treewarden_resilience::bulkhead::WeakBulkhead) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f143(it: treewarden_resilience::degradation::Degradation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_resilience::status::Watch + treewarden_resilience::status::Describe { it }
use treewarden_resilience::dependency as _;
use treewarden_resilience::dependency::Dependency as _;
async fn f171<'this, T: , E: , F: >(_0: &'this treewarden_resilience::dependency::Dependency, _1: treewarden_resilience::retry::Idempotency, _2: (impl std::ops::Fn(& E) -> treewarden_resilience::retry::Class), _3: (impl std::ops::FnMut() -> F)) -> std::result::Result<T, treewarden_resilience::dependency::NoAnswer<E>> where F: std::future::Future<Output = std::result::Result<T, E>> { <treewarden_resilience::dependency::Dependency>::call::<T, E, F>(_0, _1, _2, _3).await }
fn f172<'this>(_0: &'this treewarden_resilience::dependency::Dependency) -> &'this std::sync::Arc<treewarden_resilience::breaker::Breaker> { <treewarden_resilience::dependency::Dependency>::breaker(_0) }
fn f173(it: treewarden_resilience::dependency::Dependency) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::dependency::DependencyConfig as _;
fn f174(_0: std::time::Duration) -> treewarden_resilience::dependency::DependencyConfig { <treewarden_resilience::dependency::DependencyConfig>::new(_0) }
fn f175(_0: treewarden_resilience::dependency::DependencyConfig, _1: treewarden_resilience::breaker::BreakerConfig) -> treewarden_resilience::dependency::DependencyConfig { <treewarden_resilience::dependency::DependencyConfig>::breaker(_0, _1) }
fn f176(_0: treewarden_resilience::dependency::DependencyConfig, _1: treewarden_resilience::retry::RetryConfig) -> treewarden_resilience::dependency::DependencyConfig { <treewarden_resilience::dependency::DependencyConfig>::retry(_0, _1) }
fn f177(_0: treewarden_resilience::dependency::DependencyConfig) -> std::result::Result<treewarden_resilience::dependency::Dependency, treewarden_resilience::ConfigError> { <treewarden_resilience::dependency::DependencyConfig>::build(_0) }
fn f178(it: treewarden_resilience::dependency::DependencyConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::dependency::NoAnswer as _;
fn f179<E: >(it: treewarden_resilience::dependency::NoAnswer<E>) -> bool { it.maybe_handled }
fn f180<E: >(it: treewarden_resilience::dependency::NoAnswer<E>) -> std::option::Option<E> { it.error }
fn f181<E: >(it: treewarden_resilience::dependency::NoAnswer<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f182<E: >(it: treewarden_resilience::dependency::NoAnswer<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f183<E: >(it: treewarden_resilience::dependency::NoAnswer<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f184<E: std::clone::Clone>(it: treewarden_resilience::dependency::NoAnswer<E>) -> impl std::clone::Clone where E:  { it }
fn f185<E: std::fmt::Debug>(it: treewarden_resilience::dependency::NoAnswer<E>) -> impl std::fmt::Debug where E:  { it }
fn f186<E: std::cmp::PartialEq>(it: treewarden_resilience::dependency::NoAnswer<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f187<E: std::cmp::Eq>(it: treewarden_resilience::dependency::NoAnswer<E>) -> impl std::cmp::Eq where E:  { it }
fn f188<E: std::fmt::Display>(it: treewarden_resilience::dependency::NoAnswer<E>) -> impl std::fmt::Display where E:  { it }
fn f189<E: std::error::Error + 'static>(it: treewarden_resilience::dependency::NoAnswer<E>) -> impl std::error::Error where E:  { it }
fn f256<A: std::clone::Clone + std::marker::Send + std::marker::Sync + 'static>(it: treewarden_resilience::idempotency::IdempotencyStore<A>) -> impl treewarden_resilience::status::Watch where A:  { it }
fn f257<A: std::clone::Clone>(it: treewarden_resilience::idempotency::IdempotencyStore<A>) -> impl treewarden_resilience::status::Describe where A:  { it }
fn f285<'this>(_0: &'this treewarden_resilience::limiter::Limiter) -> u32 { <treewarden_resilience::limiter::Limiter>::highest(_0) }
fn f286<'this>(_0: &'this treewarden_resilience::limiter::Limiter, _1: u32) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::limiter::Limiter>::set_highest(_0, _1) }
fn f287<'this>(_0: &'this treewarden_resilience::limiter::Limiter) -> treewarden_resilience::limiter::WeakLimiter { <treewarden_resilience::limiter::Limiter>::downgrade(_0) }
fn f292(it: treewarden_resilience::limiter::Limiter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_resilience::status::Watch + treewarden_resilience::status::Describe { it }
use treewarden_resilience::limiter::WeakLimiter as _;
fn f305<'this>(_0: &'this treewarden_resilience::limiter::WeakLimiter) -> std::option::Option<treewarden_resilience::limiter::Limiter> { <treewarden_resilience::limiter::WeakLimiter>::upgrade(_0) }
fn f306(it: treewarden_resilience::limiter::WeakLimiter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f313<'this>(_0: &'this treewarden_resilience::rate::Rate) -> f64 { <treewarden_resilience::rate::Rate>::per_second(_0) }
fn f314<'this>(_0: &'this treewarden_resilience::rate::Rate, _1: f64, _2: std::time::Instant) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::rate::Rate>::set_per_second(_0, _1, _2) }
fn f316(it: treewarden_resilience::rate::Rate) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_resilience::status::Describe { it }
fn f345() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::WaitTooLong {  } }
fn f359<'this>(_0: &'this treewarden_resilience::retry::Retry) -> u32 { <treewarden_resilience::retry::Retry>::attempts_max(_0) }
fn f360<'this>(_0: &'this treewarden_resilience::retry::Retry) -> std::time::Duration { <treewarden_resilience::retry::Retry>::deadline(_0) }
fn f361<'this>(_0: &'this treewarden_resilience::retry::Retry) -> bool { <treewarden_resilience::retry::Retry>::has_budget(_0) }
fn f369(_0: treewarden_resilience::retry::RetryConfig, _1: std::time::Duration) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::wait_max(_0, _1) }
use treewarden_resilience::status as _;
use treewarden_resilience::status::Describe as _;
fn f389<'this, This: treewarden_resilience::status::Describe>(_0: &'this This, _1: std::time::Instant) -> treewarden_resilience::status::Status { <This as treewarden_resilience::status::Describe>::status(_0, _1) }
use treewarden_resilience::status::Figure as _;
fn f390(_0: f64) -> treewarden_resilience::status::Figure { treewarden_resilience::status::Figure::Gauge { 0: _0 } }
fn f391(_0: u64) -> treewarden_resilience::status::Figure { treewarden_resilience::status::Figure::Count { 0: _0 } }
fn f392(it: treewarden_resilience::status::Figure) { match it { treewarden_resilience::status::Figure::Gauge { .. } => {}, treewarden_resilience::status::Figure::Count { .. } => {} } }
fn f393(it: treewarden_resilience::status::Figure) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_resilience::status::Passage as _;
fn f394() -> treewarden_resilience::status::Passage { treewarden_resilience::status::Passage::Free {  } }
fn f395() -> treewarden_resilience::status::Passage { treewarden_resilience::status::Passage::Limited {  } }
fn f396() -> treewarden_resilience::status::Passage { treewarden_resilience::status::Passage::Blocked {  } }
fn f397(it: treewarden_resilience::status::Passage) { match it { treewarden_resilience::status::Passage::Free { .. } => {}, treewarden_resilience::status::Passage::Limited { .. } => {}, treewarden_resilience::status::Passage::Blocked { .. } => {} } }
fn f398(it: treewarden_resilience::status::Passage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_resilience::status::Status as _;
fn f399(it: treewarden_resilience::status::Status) -> &'static str { it.kind }
fn f400(it: treewarden_resilience::status::Status) -> &'static str { it.state }
fn f401(it: treewarden_resilience::status::Status) -> treewarden_resilience::status::Passage { it.passage }
fn f402(it: treewarden_resilience::status::Status) -> std::option::Option<std::time::Duration> { it.since }
fn f403(it: treewarden_resilience::status::Status) -> std::vec::Vec<(&'static str,treewarden_resilience::status::Figure,)> { it.figures }
fn f404(_0: &'static str, _1: &'static str, _2: treewarden_resilience::status::Passage) -> treewarden_resilience::status::Status { <treewarden_resilience::status::Status>::new(_0, _1, _2) }
fn f405(_0: treewarden_resilience::status::Status, _1: &'static str, _2: (impl std::convert::Into<f64>)) -> treewarden_resilience::status::Status { <treewarden_resilience::status::Status>::gauge(_0, _1, _2) }
fn f406(_0: treewarden_resilience::status::Status, _1: &'static str, _2: u64) -> treewarden_resilience::status::Status { <treewarden_resilience::status::Status>::count(_0, _1, _2) }
fn f407(it: treewarden_resilience::status::Status) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_resilience::status::Watch as _;
fn f408<'this, This: treewarden_resilience::status::Watch>(_0: &'this This, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_resilience::status::Watched { <This as treewarden_resilience::status::Watch>::watch(_0, _1) }
use treewarden_resilience::status::Watched as _;
fn f409<'this>(_0: &'this treewarden_resilience::status::Watched) -> std::option::Option<treewarden_resilience::status::Status> { <treewarden_resilience::status::Watched>::status_now(_0) }
fn f410<'this>(_0: &'this treewarden_resilience::status::Watched) -> &'this std::sync::Arc<str> { <treewarden_resilience::status::Watched>::name(_0) }
fn f411<'this>(_0: &'this treewarden_resilience::status::Watched, _1: std::time::Instant) -> std::option::Option<treewarden_resilience::status::Status> { <treewarden_resilience::status::Watched>::status(_0, _1) }
fn f412(it: treewarden_resilience::status::Watched) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
fn f414<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: std::time::Instant) { <treewarden_resilience::throttle::Throttle>::cancelled(_0, _1) }
fn f417<'this>(_0: &'this treewarden_resilience::throttle::Throttle) -> f64 { <treewarden_resilience::throttle::Throttle>::k(_0) }
fn f418<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: f64) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::throttle::Throttle>::set_k(_0, _1) }
fn f420(it: treewarden_resilience::throttle::Throttle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + treewarden_resilience::status::Describe + std::fmt::Debug { it }
