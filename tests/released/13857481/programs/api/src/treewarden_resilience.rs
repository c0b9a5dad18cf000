//! What `treewarden_resilience` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_resilience::ConfigError as _;
fn f1(it: treewarden_resilience::ConfigError) -> &'static str { it.policy }
fn f2(it: treewarden_resilience::ConfigError) -> &'static str { it.field }
fn f3(it: treewarden_resilience::ConfigError) -> std::string::String { it.got }
fn f4(it: treewarden_resilience::ConfigError) -> std::string::String { it.bound }
fn f5(it: treewarden_resilience::ConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_resilience::Dice as _;
fn f6(_0: u64) -> treewarden_resilience::Dice { <treewarden_resilience::Dice>::seeded(_0) }
fn f7() -> treewarden_resilience::Dice { <treewarden_resilience::Dice>::unseeded() }
fn f8<'this>(_0: &'this treewarden_resilience::Dice) -> u64 { <treewarden_resilience::Dice>::roll(_0) }
fn f9(it: treewarden_resilience::Dice) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_resilience::IdempotencyKey as _;
fn f10(_0: u128) -> treewarden_resilience::IdempotencyKey { <treewarden_resilience::IdempotencyKey>::new(_0) }
fn f11(_0: treewarden_resilience::IdempotencyKey) -> u128 { <treewarden_resilience::IdempotencyKey>::bits(_0) }
fn f12(it: treewarden_resilience::IdempotencyKey) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::cmp::PartialOrd + std::cmp::Ord + std::fmt::Display { it }
use treewarden_resilience::backoff as _;
use treewarden_resilience::backoff::Backoff as _;
fn f13<'this>(_0: &'this treewarden_resilience::backoff::Backoff) -> treewarden_resilience::backoff::Delays { <treewarden_resilience::backoff::Backoff>::delays(_0) }
fn f14<'this>(_0: &'this treewarden_resilience::backoff::Backoff) -> std::time::Duration { <treewarden_resilience::backoff::Backoff>::cap(_0) }
fn f15(it: treewarden_resilience::backoff::Backoff) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_resilience::backoff::BackoffConfig as _;
fn f16(_0: treewarden_resilience::backoff::BackoffConfig, _1: std::time::Duration) -> treewarden_resilience::backoff::BackoffConfig { <treewarden_resilience::backoff::BackoffConfig>::first(_0, _1) }
fn f17(_0: treewarden_resilience::backoff::BackoffConfig, _1: std::time::Duration) -> treewarden_resilience::backoff::BackoffConfig { <treewarden_resilience::backoff::BackoffConfig>::cap(_0, _1) }
fn f18(_0: treewarden_resilience::backoff::BackoffConfig, _1: f64) -> treewarden_resilience::backoff::BackoffConfig { <treewarden_resilience::backoff::BackoffConfig>::factor(_0, _1) }
fn f19(_0: treewarden_resilience::backoff::BackoffConfig, _1: treewarden_resilience::backoff::Jitter) -> treewarden_resilience::backoff::BackoffConfig { <treewarden_resilience::backoff::BackoffConfig>::jitter(_0, _1) }
fn f20(_0: treewarden_resilience::backoff::BackoffConfig) -> std::result::Result<treewarden_resilience::backoff::Backoff, treewarden_resilience::ConfigError> { <treewarden_resilience::backoff::BackoffConfig>::build(_0) }
fn f21(it: treewarden_resilience::backoff::BackoffConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_resilience::backoff::Delays as _;
fn f22<'this>(_0: &'this mut treewarden_resilience::backoff::Delays, _1: u64) -> std::time::Duration { <treewarden_resilience::backoff::Delays>::next(_0, _1) }
fn f23<'this>(_0: &'this treewarden_resilience::backoff::Delays) -> u32 { <treewarden_resilience::backoff::Delays>::failures(_0) }
fn f24<'this>(_0: &'this mut treewarden_resilience::backoff::Delays) { <treewarden_resilience::backoff::Delays>::reset(_0) }
fn f25(it: treewarden_resilience::backoff::Delays) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_resilience::backoff::Jitter as _;
fn f26() -> treewarden_resilience::backoff::Jitter { treewarden_resilience::backoff::Jitter::None {  } }
fn f27() -> treewarden_resilience::backoff::Jitter { treewarden_resilience::backoff::Jitter::Full {  } }
fn f28() -> treewarden_resilience::backoff::Jitter { treewarden_resilience::backoff::Jitter::Equal {  } }
fn f29() -> treewarden_resilience::backoff::Jitter { treewarden_resilience::backoff::Jitter::Decorrelated {  } }
fn f30(it: treewarden_resilience::backoff::Jitter) { match it { treewarden_resilience::backoff::Jitter::None { .. } => {}, treewarden_resilience::backoff::Jitter::Full { .. } => {}, treewarden_resilience::backoff::Jitter::Equal { .. } => {}, treewarden_resilience::backoff::Jitter::Decorrelated { .. } => {} } }
fn f31(it: treewarden_resilience::backoff::Jitter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_resilience::breaker as _;
use treewarden_resilience::breaker::Breaker as _;
fn f32<'this>(_0: &'this treewarden_resilience::breaker::Breaker) -> treewarden_resilience::breaker::State { <treewarden_resilience::breaker::Breaker>::state(_0) }
fn f33<'this>(_0: &'this treewarden_resilience::breaker::Breaker) -> f64 { <treewarden_resilience::breaker::Breaker>::failure_ratio(_0) }
fn f34<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: f64) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::breaker::Breaker>::set_failure_ratio(_0, _1) }
fn f35<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) -> treewarden_resilience::breaker::Counts { <treewarden_resilience::breaker::Breaker>::counts(_0, _1) }
fn f36<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) -> std::result::Result<treewarden_resilience::breaker::Permit<'this>, treewarden_resilience::breaker::Rejected> { <treewarden_resilience::breaker::Breaker>::try_acquire(_0, _1) }
fn f37<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: (impl std::ops::Fn() -> std::time::Instant)) -> std::result::Result<treewarden_resilience::breaker::Permit<'this>, treewarden_resilience::breaker::Rejected> { <treewarden_resilience::breaker::Breaker>::try_acquire_with(_0, _1) }
fn f38<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) { <treewarden_resilience::breaker::Breaker>::force_open(_0, _1) }
fn f39<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) { <treewarden_resilience::breaker::Breaker>::force_closed(_0, _1) }
fn f40<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) { <treewarden_resilience::breaker::Breaker>::release(_0, _1) }
async fn f41<'this, T: , E: >(_0: &'this treewarden_resilience::breaker::Breaker, _1: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<T, treewarden_resilience::breaker::CallError<E>> { <treewarden_resilience::breaker::Breaker>::call::<T, E>(_0, _1).await }
async fn f42<'this, T: , E: >(_0: &'this treewarden_resilience::breaker::Breaker, _1: (impl std::ops::FnOnce(& std::result::Result<T, E>) -> bool), _2: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<T, treewarden_resilience::breaker::CallError<E>> { <treewarden_resilience::breaker::Breaker>::call_with::<T, E>(_0, _1, _2).await }
fn f43(it: treewarden_resilience::breaker::Breaker) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_resilience::status::Describe { it }
use treewarden_resilience::breaker::BreakerConfig as _;
fn f44(_0: treewarden_resilience::breaker::BreakerConfig, _1: u32) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::last_calls(_0, _1) }
fn f45(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::last_time(_0, _1) }
fn f46(_0: treewarden_resilience::breaker::BreakerConfig, _1: u32) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::min_calls(_0, _1) }
fn f47(_0: treewarden_resilience::breaker::BreakerConfig, _1: f64) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::failure_ratio(_0, _1) }
fn f48(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration, _2: f64) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::slow_calls(_0, _1, _2) }
fn f49(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::open_for(_0, _1) }
fn f50(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::open_for_max(_0, _1) }
fn f51(_0: treewarden_resilience::breaker::BreakerConfig, _1: u32) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::probes(_0, _1) }
fn f52(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::probe_timeout(_0, _1) }
fn f53(_0: treewarden_resilience::breaker::BreakerConfig, _1: (impl std::ops::Fn(treewarden_resilience::breaker::Transition) + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::on_transition(_0, _1) }
fn f54(_0: treewarden_resilience::breaker::BreakerConfig) -> std::result::Result<treewarden_resilience::breaker::Breaker, treewarden_resilience::ConfigError> { <treewarden_resilience::breaker::BreakerConfig>::build(_0) }
fn f55(it: treewarden_resilience::breaker::BreakerConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden_resilience::breaker::CallError as _;
fn f56<E: >(_0: treewarden_resilience::breaker::Rejected) -> treewarden_resilience::breaker::CallError<E> { treewarden_resilience::breaker::CallError::Rejected { 0: _0 } }
fn f57<E: >(_0: E) -> treewarden_resilience::breaker::CallError<E> { treewarden_resilience::breaker::CallError::Failed { 0: _0 } }
fn f58<E: >(it: treewarden_resilience::breaker::CallError<E>) { match it { treewarden_resilience::breaker::CallError::Rejected { .. } => {}, treewarden_resilience::breaker::CallError::Failed { .. } => {} } }
fn f59<E: >(it: treewarden_resilience::breaker::CallError<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f60<E: >(it: treewarden_resilience::breaker::CallError<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f61<E: >(it: treewarden_resilience::breaker::CallError<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f62<E: std::clone::Clone>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::clone::Clone where E:  { it }
fn f63<E: std::fmt::Debug>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::fmt::Debug where E:  { it }
fn f64<E: std::cmp::PartialEq>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f65<E: std::cmp::Eq>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::cmp::Eq where E:  { it }
fn f66<E: std::fmt::Display>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::fmt::Display where E:  { it }
fn f67<E: std::error::Error + 'static>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::error::Error where E:  { it }
use treewarden_resilience::breaker::Cause as _;
fn f68() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::Failures {  } }
fn f69() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::SlowCalls {  } }
fn f70() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::WaitOver {  } }
fn f71() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::ProbesPassed {  } }
fn f72() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::ProbesFailed {  } }
fn f73() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::ProbesLost {  } }
fn f74() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::Operator {  } }
fn f75(it: treewarden_resilience::breaker::Cause) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_resilience::breaker::Counts as _;
fn f76(it: treewarden_resilience::breaker::Counts) -> u64 { it.calls }
fn f77(it: treewarden_resilience::breaker::Counts) -> u64 { it.failed }
fn f78(it: treewarden_resilience::breaker::Counts) -> u64 { it.slow }
fn f79(it: treewarden_resilience::breaker::Counts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_resilience::breaker::Permit as _;
fn f80<'of>(_0: treewarden_resilience::breaker::Permit<'of>, _1: std::time::Instant) { <treewarden_resilience::breaker::Permit<'of>>::success(_0, _1) }
fn f81<'of>(_0: treewarden_resilience::breaker::Permit<'of>, _1: std::time::Instant) { <treewarden_resilience::breaker::Permit<'of>>::failure(_0, _1) }
fn f82<'of>(_0: treewarden_resilience::breaker::Permit<'of>, _1: bool, _2: (impl std::ops::Fn() -> std::time::Instant)) { <treewarden_resilience::breaker::Permit<'of>>::finish(_0, _1, _2) }
fn f83<'a>(it: treewarden_resilience::breaker::Permit<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::breaker::Rejected as _;
fn f84(it: treewarden_resilience::breaker::Rejected) -> treewarden_resilience::breaker::State { it.state }
fn f85(it: treewarden_resilience::breaker::Rejected) -> std::option::Option<std::time::Duration> { it.retry_after }
fn f86(_0: treewarden_resilience::breaker::Rejected) -> treewarden_resilience::retry::Failed { <treewarden_resilience::breaker::Rejected>::wait_for_probe(_0) }
fn f87(it: treewarden_resilience::breaker::Rejected) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f88(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::breaker::Rejected> { it }
use treewarden_resilience::breaker::State as _;
fn f89() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::Closed {  } }
fn f90() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::Open {  } }
fn f91() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::HalfOpen {  } }
fn f92() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::ForcedOpen {  } }
fn f93() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::ForcedClosed {  } }
fn f94(it: treewarden_resilience::breaker::State) { match it { treewarden_resilience::breaker::State::Closed { .. } => {}, treewarden_resilience::breaker::State::Open { .. } => {}, treewarden_resilience::breaker::State::HalfOpen { .. } => {}, treewarden_resilience::breaker::State::ForcedOpen { .. } => {}, treewarden_resilience::breaker::State::ForcedClosed { .. } => {} } }
fn f95(it: treewarden_resilience::breaker::State) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_resilience::breaker::Transition as _;
fn f96(it: treewarden_resilience::breaker::Transition) -> u64 { it.number }
fn f97(it: treewarden_resilience::breaker::Transition) -> treewarden_resilience::breaker::State { it.from }
fn f98(it: treewarden_resilience::breaker::Transition) -> treewarden_resilience::breaker::State { it.to }
fn f99(it: treewarden_resilience::breaker::Transition) -> treewarden_resilience::breaker::Cause { it.cause }
fn f100(it: treewarden_resilience::breaker::Transition) -> std::time::Instant { it.at }
fn f101(it: treewarden_resilience::breaker::Transition) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::budget as _;
use treewarden_resilience::budget::Budget as _;
fn f102<'this>(_0: &'this treewarden_resilience::budget::Budget, _1: std::time::Instant) { <treewarden_resilience::budget::Budget>::deposit(_0, _1) }
fn f103<'this>(_0: &'this treewarden_resilience::budget::Budget, _1: std::time::Instant) -> std::result::Result<(), treewarden_resilience::budget::BudgetExhausted> { <treewarden_resilience::budget::Budget>::withdraw(_0, _1) }
fn f104<'this>(_0: &'this treewarden_resilience::budget::Budget, _1: std::time::Instant) { <treewarden_resilience::budget::Budget>::give_back(_0, _1) }
fn f105<'this>(_0: &'this treewarden_resilience::budget::Budget, _1: std::time::Instant) -> u64 { <treewarden_resilience::budget::Budget>::available(_0, _1) }
fn f106(it: treewarden_resilience::budget::Budget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_resilience::status::Describe { it }
use treewarden_resilience::budget::BudgetConfig as _;
fn f107(_0: treewarden_resilience::budget::BudgetConfig, _1: f64) -> treewarden_resilience::budget::BudgetConfig { <treewarden_resilience::budget::BudgetConfig>::ratio(_0, _1) }
fn f108(_0: treewarden_resilience::budget::BudgetConfig, _1: f64) -> treewarden_resilience::budget::BudgetConfig { <treewarden_resilience::budget::BudgetConfig>::reserve_per_second(_0, _1) }
fn f109(_0: treewarden_resilience::budget::BudgetConfig, _1: std::time::Duration) -> treewarden_resilience::budget::BudgetConfig { <treewarden_resilience::budget::BudgetConfig>::window(_0, _1) }
fn f110(_0: treewarden_resilience::budget::BudgetConfig) -> std::result::Result<treewarden_resilience::budget::Budget, treewarden_resilience::ConfigError> { <treewarden_resilience::budget::BudgetConfig>::build(_0) }
fn f111(it: treewarden_resilience::budget::BudgetConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_resilience::budget::BudgetExhausted as _;
fn f112() -> treewarden_resilience::budget::BudgetExhausted { treewarden_resilience::budget::BudgetExhausted }
fn f113(it: treewarden_resilience::budget::BudgetExhausted) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_resilience::bulkhead as _;
use treewarden_resilience::bulkhead::Acquire as _;
fn f114(it: treewarden_resilience::bulkhead::Acquire) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::future::Future<Output = std::result::Result<treewarden_resilience::bulkhead::Permit, treewarden_resilience::bulkhead::Full>> { it }
use treewarden_resilience::bulkhead::Bulkhead as _;
fn f115<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead, _1: u32) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::bulkhead::Bulkhead>::set_permits(_0, _1) }
fn f116<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> treewarden_resilience::bulkhead::WeakBulkhead { <treewarden_resilience::bulkhead::Bulkhead>::downgrade(_0) }
fn f117<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> u32 { <treewarden_resilience::bulkhead::Bulkhead>::permits(_0) }
fn f118<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> u32 { <treewarden_resilience::bulkhead::Bulkhead>::permits_left(_0) }
fn f119<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> std::option::Option<u64> { <treewarden_resilience::bulkhead::Bulkhead>::weight_left(_0) }
fn f120<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> u32 { <treewarden_resilience::bulkhead::Bulkhead>::waiting(_0) }
fn f121<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead, _1: u64) -> std::result::Result<treewarden_resilience::bulkhead::Permit, treewarden_resilience::bulkhead::Full> { <treewarden_resilience::bulkhead::Bulkhead>::try_acquire(_0, _1) }
fn f122<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead, _1: u64) -> treewarden_resilience::bulkhead::Acquire { <treewarden_resilience::bulkhead::Bulkhead>::acquire(_0, _1) }
async fn f123<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead, _1: u64, _2: std::time::Duration) -> std::result::Result<treewarden_resilience::bulkhead::Permit, treewarden_resilience::bulkhead::Full> { <treewarden_resilience::bulkhead::Bulkhead>::acquire_within(_0, _1, _2).await }
fn f124(it: treewarden_resilience::bulkhead::Bulkhead) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_resilience::status::Watch + treewarden_resilience::status::Describe { it }
use treewarden_resilience::bulkhead::BulkheadConfig as _;
fn f125(_0: u32) -> treewarden_resilience::bulkhead::BulkheadConfig { <treewarden_resilience::bulkhead::BulkheadConfig>::new(_0) }
fn f126(_0: treewarden_resilience::bulkhead::BulkheadConfig, _1: u64) -> treewarden_resilience::bulkhead::BulkheadConfig { <treewarden_resilience::bulkhead::BulkheadConfig>::weight_max(_0, _1) }
fn f127(_0: treewarden_resilience::bulkhead::BulkheadConfig, _1: u32) -> treewarden_resilience::bulkhead::BulkheadConfig { <treewarden_resilience::bulkhead::BulkheadConfig>::waiting_max(_0, _1) }
fn f128(_0: treewarden_resilience::bulkhead::BulkheadConfig) -> std::result::Result<treewarden_resilience::bulkhead::Bulkhead, treewarden_resilience::ConfigError> { <treewarden_resilience::bulkhead::BulkheadConfig>::build(_0) }
fn f129(it: treewarden_resilience::bulkhead::BulkheadConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::bulkhead::Full as _;
fn f130(_waiting: u32) -> treewarden_resilience::bulkhead::Full { treewarden_resilience::bulkhead::Full::NoRoom { waiting: _waiting } }
fn f131(_weight: u64, _weight_max: u64) -> treewarden_resilience::bulkhead::Full { treewarden_resilience::bulkhead::Full::TooHeavy { weight: _weight, weight_max: _weight_max } }
fn f132() -> treewarden_resilience::bulkhead::Full { treewarden_resilience::bulkhead::Full::TimedOut {  } }
fn f133(it: treewarden_resilience::bulkhead::Full) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f134(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::bulkhead::Full> { it }
use treewarden_resilience::bulkhead::Permit as _;
fn f135(it: treewarden_resilience::bulkhead::Permit) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::bulkhead::WeakBulkhead as _;
fn f136<'this>(_0: &'this treewarden_resilience::bulkhead::WeakBulkhead) -> std::option::Option<treewarden_resilience::bulkhead::Bulkhead> { <treewarden_resilience::bulkhead::WeakBulkhead>::upgrade(_0) }
fn f137(it: treewarden_resilience::bulkhead::WeakBulkhead) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::degradation as _;
use treewarden_resilience::degradation::Degradation as _;
fn f138<'this>(_0: &'this treewarden_resilience::degradation::Degradation) -> u8 { <treewarden_resilience::degradation::Degradation>::level(_0) }
fn f139<'this>(_0: &'this treewarden_resilience::degradation::Degradation, _1: & str) -> std::result::Result<treewarden_resilience::degradation::Feature, treewarden_resilience::degradation::UnknownFeature> { <treewarden_resilience::degradation::Degradation>::feature(_0, _1) }
fn f140<'this>(_0: &'this treewarden_resilience::degradation::Degradation, _1: f64, _2: std::time::Instant) -> std::option::Option<treewarden_resilience::degradation::LevelChange> { <treewarden_resilience::degradation::Degradation>::observe(_0, _1, _2) }
fn f141<'this>(_0: &'this treewarden_resilience::degradation::Degradation, _1: u8) -> std::option::Option<treewarden_resilience::degradation::LevelChange> { <treewarden_resilience::degradation::Degradation>::fix(_0, _1) }
fn f142<'this>(_0: &'this treewarden_resilience::degradation::Degradation) { <treewarden_resilience::degradation::Degradation>::release(_0) }
fn f143(it: treewarden_resilience::degradation::Degradation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_resilience::status::Watch + treewarden_resilience::status::Describe { it }
use treewarden_resilience::degradation::DegradationConfig as _;
fn f144() -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::new() }
fn f145(_0: treewarden_resilience::degradation::DegradationConfig, _1: f64, _2: f64) -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::level(_0, _1, _2) }
fn f146(_0: treewarden_resilience::degradation::DegradationConfig, _1: std::time::Duration) -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::hold_up(_0, _1) }
fn f147(_0: treewarden_resilience::degradation::DegradationConfig, _1: std::time::Duration) -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::hold_down(_0, _1) }
fn f148(_0: treewarden_resilience::degradation::DegradationConfig, _1: &'static str, _2: treewarden_resilience::degradation::Importance) -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::feature(_0, _1, _2) }
fn f149(_0: treewarden_resilience::degradation::DegradationConfig) -> std::result::Result<treewarden_resilience::degradation::Degradation, treewarden_resilience::ConfigError> { <treewarden_resilience::degradation::DegradationConfig>::build(_0) }
fn f150(it: treewarden_resilience::degradation::DegradationConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_resilience::degradation::Feature as _;
fn f151<'this>(_0: &'this treewarden_resilience::degradation::Feature) -> bool { <treewarden_resilience::degradation::Feature>::is_on(_0) }
fn f152<'this>(_0: &'this treewarden_resilience::degradation::Feature, _1: treewarden_resilience::degradation::Switch) { <treewarden_resilience::degradation::Feature>::switch(_0, _1) }
fn f153<'this>(_0: &'this treewarden_resilience::degradation::Feature) -> &'static str { <treewarden_resilience::degradation::Feature>::name(_0) }
fn f154(it: treewarden_resilience::degradation::Feature) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::degradation::Importance as _;
fn f155() -> treewarden_resilience::degradation::Importance { treewarden_resilience::degradation::Importance::Core {  } }
fn f156(_off_at: u8) -> treewarden_resilience::degradation::Importance { treewarden_resilience::degradation::Importance::NonCore { off_at: _off_at } }
fn f157(it: treewarden_resilience::degradation::Importance) { match it { treewarden_resilience::degradation::Importance::Core { .. } => {}, treewarden_resilience::degradation::Importance::NonCore { .. } => {} } }
fn f158(it: treewarden_resilience::degradation::Importance) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::degradation::LevelChange as _;
fn f159(_from: u8, _to: u8) -> treewarden_resilience::degradation::LevelChange { treewarden_resilience::degradation::LevelChange { from: _from, to: _to } }
fn f160(it: treewarden_resilience::degradation::LevelChange) -> u8 { it.from }
fn f161(it: treewarden_resilience::degradation::LevelChange) -> u8 { it.to }
fn f162(it: treewarden_resilience::degradation::LevelChange) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::degradation::Switch as _;
fn f163() -> treewarden_resilience::degradation::Switch { treewarden_resilience::degradation::Switch::Auto {  } }
fn f164() -> treewarden_resilience::degradation::Switch { treewarden_resilience::degradation::Switch::On {  } }
fn f165() -> treewarden_resilience::degradation::Switch { treewarden_resilience::degradation::Switch::Off {  } }
fn f166(it: treewarden_resilience::degradation::Switch) { match it { treewarden_resilience::degradation::Switch::Auto { .. } => {}, treewarden_resilience::degradation::Switch::On { .. } => {}, treewarden_resilience::degradation::Switch::Off { .. } => {} } }
fn f167(it: treewarden_resilience::degradation::Switch) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_resilience::degradation::UnknownFeature as _;
fn f168(_name: std::string::String) -> treewarden_resilience::degradation::UnknownFeature { treewarden_resilience::degradation::UnknownFeature { name: _name } }
fn f169(it: treewarden_resilience::degradation::UnknownFeature) -> std::string::String { it.name }
fn f170(it: treewarden_resilience::degradation::UnknownFeature) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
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
use treewarden_resilience::fallback as _;
use treewarden_resilience::fallback::Answer as _;
fn f190<T: >(_value: T, _source: treewarden_resilience::fallback::Source) -> treewarden_resilience::fallback::Answer<T> { treewarden_resilience::fallback::Answer { value: _value, source: _source } }
fn f191<T: >(it: treewarden_resilience::fallback::Answer<T>) -> T { it.value }
fn f192<T: >(it: treewarden_resilience::fallback::Answer<T>) -> treewarden_resilience::fallback::Source { it.source }
fn f193<'this, T: >(_0: &'this treewarden_resilience::fallback::Answer<T>) -> bool where T:  { <treewarden_resilience::fallback::Answer<T>>::is_degraded(_0) }
fn f194<T: >(it: treewarden_resilience::fallback::Answer<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f195<T: >(it: treewarden_resilience::fallback::Answer<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f196<T: >(it: treewarden_resilience::fallback::Answer<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f197<T: std::clone::Clone>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::clone::Clone where T:  { it }
fn f198<T: std::marker::Copy>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::marker::Copy where T:  { it }
fn f199<T: std::fmt::Debug>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::fmt::Debug where T:  { it }
fn f200<T: std::cmp::PartialEq>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::cmp::PartialEq where T:  { it }
fn f201<T: std::cmp::Eq>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::cmp::Eq where T:  { it }
use treewarden_resilience::fallback::LastGood as _;
fn f202<'this, T: std::clone::Clone>(_0: &'this treewarden_resilience::fallback::LastGood<T>, _1: T, _2: std::time::Instant) where T:  { <treewarden_resilience::fallback::LastGood<T>>::store(_0, _1, _2) }
fn f203<'this, T: std::clone::Clone>(_0: &'this treewarden_resilience::fallback::LastGood<T>, _1: std::time::Instant) -> std::option::Option<treewarden_resilience::fallback::Answer<T>> where T:  { <treewarden_resilience::fallback::LastGood<T>>::get(_0, _1) }
async fn f204<'this, T: std::clone::Clone, E: >(_0: &'this treewarden_resilience::fallback::LastGood<T>, _1: (impl std::ops::FnOnce(& E) -> bool), _2: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<treewarden_resilience::fallback::Answer<T>, E> where T:  { <treewarden_resilience::fallback::LastGood<T>>::or_last_good::<E>(_0, _1, _2).await }
fn f205<T: >(it: treewarden_resilience::fallback::LastGood<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Sync + std::marker::Send, T:  { it }
fn f206<T: >(it: treewarden_resilience::fallback::LastGood<T>) -> impl std::marker::Unpin where T:  { it }
fn f207<T: std::fmt::Debug>(it: treewarden_resilience::fallback::LastGood<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden_resilience::fallback::LastGoodConfig as _;
fn f208(_0: std::time::Duration) -> treewarden_resilience::fallback::LastGoodConfig { <treewarden_resilience::fallback::LastGoodConfig>::new(_0) }
fn f209<T: std::clone::Clone>(_0: treewarden_resilience::fallback::LastGoodConfig) -> std::result::Result<treewarden_resilience::fallback::LastGood<T>, treewarden_resilience::ConfigError> { <treewarden_resilience::fallback::LastGoodConfig>::build::<T>(_0) }
fn f210(it: treewarden_resilience::fallback::LastGoodConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::fallback::Source as _;
fn f211() -> treewarden_resilience::fallback::Source { treewarden_resilience::fallback::Source::Primary {  } }
fn f212(_age: std::time::Duration) -> treewarden_resilience::fallback::Source { treewarden_resilience::fallback::Source::Stale { age: _age } }
fn f213() -> treewarden_resilience::fallback::Source { treewarden_resilience::fallback::Source::Fallback {  } }
fn f214(it: treewarden_resilience::fallback::Source) { match it { treewarden_resilience::fallback::Source::Primary { .. } => {}, treewarden_resilience::fallback::Source::Stale { .. } => {}, treewarden_resilience::fallback::Source::Fallback { .. } => {} } }
fn f215(it: treewarden_resilience::fallback::Source) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::fallback::or_else as _;
async fn f216<T: , E: , E2: , F: >(_0: (impl std::future::Future<Output = std::result::Result<T, E>>), _1: (impl std::ops::FnOnce(& E) -> bool), _2: (impl std::ops::FnOnce() -> F)) -> std::result::Result<treewarden_resilience::fallback::Answer<T>, E> where F: std::future::Future<Output = std::result::Result<T, E2>> { treewarden_resilience::fallback::or_else::<T, E, E2, F>(_0, _1, _2).await }
use treewarden_resilience::hedge as _;
use treewarden_resilience::hedge::Hedge as _;
fn f217<'this>(_0: &'this treewarden_resilience::hedge::Hedge) -> std::time::Duration { <treewarden_resilience::hedge::Hedge>::delay(_0) }
fn f218<'this>(_0: &'this treewarden_resilience::hedge::Hedge, _1: treewarden_resilience::retry::Idempotency, _2: std::time::Instant) -> treewarden_resilience::hedge::Race { <treewarden_resilience::hedge::Hedge>::begin(_0, _1, _2) }
async fn f219<'this, T: , E: , F: >(_0: &'this treewarden_resilience::hedge::Hedge, _1: treewarden_resilience::retry::Idempotency, _2: (impl std::ops::FnMut(u32) -> F)) -> std::result::Result<T, E> where F: std::future::Future<Output = std::result::Result<T, E>> { <treewarden_resilience::hedge::Hedge>::run::<T, E, F>(_0, _1, _2).await }
fn f220(it: treewarden_resilience::hedge::Hedge) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::hedge::HedgeConfig as _;
fn f221(_0: treewarden_resilience::hedge::HedgeConfig, _1: u32) -> treewarden_resilience::hedge::HedgeConfig { <treewarden_resilience::hedge::HedgeConfig>::attempts_max(_0, _1) }
fn f222(_0: treewarden_resilience::hedge::HedgeConfig, _1: treewarden_resilience::hedge::HedgeDelay) -> treewarden_resilience::hedge::HedgeConfig { <treewarden_resilience::hedge::HedgeConfig>::delay(_0, _1) }
fn f223(_0: treewarden_resilience::hedge::HedgeConfig, _1: std::sync::Arc<treewarden_resilience::budget::Budget>) -> treewarden_resilience::hedge::HedgeConfig { <treewarden_resilience::hedge::HedgeConfig>::budget(_0, _1) }
fn f224(_0: treewarden_resilience::hedge::HedgeConfig) -> std::result::Result<treewarden_resilience::hedge::Hedge, treewarden_resilience::ConfigError> { <treewarden_resilience::hedge::HedgeConfig>::build(_0) }
fn f225(it: treewarden_resilience::hedge::HedgeConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_resilience::hedge::HedgeDelay as _;
fn f226(_0: std::time::Duration) -> treewarden_resilience::hedge::HedgeDelay { treewarden_resilience::hedge::HedgeDelay::Fixed { 0: _0 } }
fn f227(_share: f64, _at_first: std::time::Duration) -> treewarden_resilience::hedge::HedgeDelay { treewarden_resilience::hedge::HedgeDelay::Percentile { share: _share, at_first: _at_first } }
fn f228(it: treewarden_resilience::hedge::HedgeDelay) { match it { treewarden_resilience::hedge::HedgeDelay::Fixed { .. } => {}, treewarden_resilience::hedge::HedgeDelay::Percentile { .. } => {} } }
fn f229(it: treewarden_resilience::hedge::HedgeDelay) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_resilience::hedge::Race as _;
fn f230<'this>(_0: &'this treewarden_resilience::hedge::Race) -> std::option::Option<std::time::Instant> { <treewarden_resilience::hedge::Race>::hedge_at(_0) }
fn f231<'this>(_0: &'this mut treewarden_resilience::hedge::Race, _1: std::time::Instant) -> std::option::Option<u32> { <treewarden_resilience::hedge::Race>::hedge(_0, _1) }
fn f232<'this>(_0: &'this mut treewarden_resilience::hedge::Race, _1: u32) -> bool { <treewarden_resilience::hedge::Race>::failed(_0, _1) }
fn f233(_0: treewarden_resilience::hedge::Race, _1: std::time::Instant) { <treewarden_resilience::hedge::Race>::succeeded(_0, _1) }
fn f234(it: treewarden_resilience::hedge::Race) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::idempotency as _;
use treewarden_resilience::idempotency::Begin as _;
fn f235<A: >(_0: treewarden_resilience::idempotency::Operation<A>) -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::New { 0: _0 } }
fn f236<A: >(_0: A) -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::Done { 0: _0 } }
fn f237<A: >() -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::UnderWay {  } }
fn f238<A: >() -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::Interrupted {  } }
fn f239<A: >() -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::Mismatch {  } }
fn f240<A: >() -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::Full {  } }
fn f241<A: >(it: treewarden_resilience::idempotency::Begin<A>) { match it { treewarden_resilience::idempotency::Begin::New { .. } => {}, treewarden_resilience::idempotency::Begin::Done { .. } => {}, treewarden_resilience::idempotency::Begin::UnderWay { .. } => {}, treewarden_resilience::idempotency::Begin::Interrupted { .. } => {}, treewarden_resilience::idempotency::Begin::Mismatch { .. } => {}, treewarden_resilience::idempotency::Begin::Full { .. } => {} } }
fn f242<A: >(it: treewarden_resilience::idempotency::Begin<A>) -> impl std::marker::Send where A: std::marker::Send + std::marker::Sync, A:  { it }
fn f243<A: >(it: treewarden_resilience::idempotency::Begin<A>) -> impl std::marker::Sync where A: std::marker::Sync + std::marker::Send, A:  { it }
fn f244<A: >(it: treewarden_resilience::idempotency::Begin<A>) -> impl std::marker::Unpin where A: std::marker::Unpin, A:  { it }
fn f245<A: std::fmt::Debug>(it: treewarden_resilience::idempotency::Begin<A>) -> impl std::fmt::Debug where A:  { it }
use treewarden_resilience::idempotency::IdempotencyConfig as _;
fn f246(_0: treewarden_resilience::idempotency::IdempotencyConfig, _1: usize) -> treewarden_resilience::idempotency::IdempotencyConfig { <treewarden_resilience::idempotency::IdempotencyConfig>::keys_max(_0, _1) }
fn f247(_0: treewarden_resilience::idempotency::IdempotencyConfig, _1: std::time::Duration) -> treewarden_resilience::idempotency::IdempotencyConfig { <treewarden_resilience::idempotency::IdempotencyConfig>::keep(_0, _1) }
fn f248<A: std::clone::Clone>(_0: treewarden_resilience::idempotency::IdempotencyConfig) -> std::result::Result<treewarden_resilience::idempotency::IdempotencyStore<A>, treewarden_resilience::ConfigError> { <treewarden_resilience::idempotency::IdempotencyConfig>::build::<A>(_0) }
fn f249(it: treewarden_resilience::idempotency::IdempotencyConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_resilience::idempotency::IdempotencyKey as _;
use treewarden_resilience::idempotency::IdempotencyStore as _;
fn f250<'this, A: std::clone::Clone>(_0: &'this treewarden_resilience::idempotency::IdempotencyStore<A>, _1: treewarden_resilience::IdempotencyKey, _2: u64, _3: std::time::Instant) -> treewarden_resilience::idempotency::Begin<A> where A:  { <treewarden_resilience::idempotency::IdempotencyStore<A>>::begin(_0, _1, _2, _3) }
fn f251<'this, A: std::clone::Clone>(_0: &'this treewarden_resilience::idempotency::IdempotencyStore<A>, _1: treewarden_resilience::IdempotencyKey) -> bool where A:  { <treewarden_resilience::idempotency::IdempotencyStore<A>>::forget(_0, _1) }
fn f252<'this, A: std::clone::Clone>(_0: &'this treewarden_resilience::idempotency::IdempotencyStore<A>) -> usize where A:  { <treewarden_resilience::idempotency::IdempotencyStore<A>>::len(_0) }
fn f253<'this, A: std::clone::Clone>(_0: &'this treewarden_resilience::idempotency::IdempotencyStore<A>) -> bool where A:  { <treewarden_resilience::idempotency::IdempotencyStore<A>>::is_empty(_0) }
fn f254<A: >(it: treewarden_resilience::idempotency::IdempotencyStore<A>) -> impl std::marker::Send + std::marker::Sync where A: std::marker::Sync + std::marker::Send, A:  { it }
fn f255<A: >(it: treewarden_resilience::idempotency::IdempotencyStore<A>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where A:  { it }
fn f256<A: std::clone::Clone + std::marker::Send + std::marker::Sync + 'static>(it: treewarden_resilience::idempotency::IdempotencyStore<A>) -> impl treewarden_resilience::status::Watch where A:  { it }
fn f257<A: std::clone::Clone>(it: treewarden_resilience::idempotency::IdempotencyStore<A>) -> impl treewarden_resilience::status::Describe where A:  { it }
use treewarden_resilience::idempotency::Operation as _;
fn f258<A: >(_0: treewarden_resilience::idempotency::Operation<A>, _1: A, _2: std::time::Instant) where A:  { <treewarden_resilience::idempotency::Operation<A>>::finish(_0, _1, _2) }
fn f259<A: >(_0: treewarden_resilience::idempotency::Operation<A>) where A:  { <treewarden_resilience::idempotency::Operation<A>>::not_done(_0) }
fn f260<A: >(it: treewarden_resilience::idempotency::Operation<A>) -> impl std::marker::Send + std::marker::Sync where A: std::marker::Sync + std::marker::Send, A:  { it }
fn f261<A: >(it: treewarden_resilience::idempotency::Operation<A>) -> impl std::marker::Unpin where A:  { it }
fn f262<A: std::fmt::Debug>(it: treewarden_resilience::idempotency::Operation<A>) -> impl std::fmt::Debug where A:  { it }
use treewarden_resilience::limiter as _;
use treewarden_resilience::limiter::Algorithm as _;
fn f263(_increase: f64, _decrease: f64, _overloaded_after: std::option::Option<std::time::Duration>) -> treewarden_resilience::limiter::Algorithm { treewarden_resilience::limiter::Algorithm::Aimd { increase: _increase, decrease: _decrease, overloaded_after: _overloaded_after } }
fn f264(_tolerance: f64, _baseline_every: std::time::Duration) -> treewarden_resilience::limiter::Algorithm { treewarden_resilience::limiter::Algorithm::Gradient { tolerance: _tolerance, baseline_every: _baseline_every } }
fn f265(it: treewarden_resilience::limiter::Algorithm) { match it { treewarden_resilience::limiter::Algorithm::Aimd { .. } => {}, treewarden_resilience::limiter::Algorithm::Gradient { .. } => {} } }
fn f266() -> treewarden_resilience::limiter::Algorithm { <treewarden_resilience::limiter::Algorithm>::aimd() }
fn f267() -> treewarden_resilience::limiter::Algorithm { <treewarden_resilience::limiter::Algorithm>::gradient() }
fn f268(it: treewarden_resilience::limiter::Algorithm) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_resilience::limiter::InFlight as _;
fn f269(_0: treewarden_resilience::limiter::InFlight, _1: std::time::Instant) { <treewarden_resilience::limiter::InFlight>::success(_0, _1) }
fn f270(_0: treewarden_resilience::limiter::InFlight, _1: std::time::Instant) { <treewarden_resilience::limiter::InFlight>::overloaded(_0, _1) }
fn f271(it: treewarden_resilience::limiter::InFlight) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::limiter::LimitedError as _;
fn f272<E: >(_0: treewarden_resilience::limiter::Saturated) -> treewarden_resilience::limiter::LimitedError<E> { treewarden_resilience::limiter::LimitedError::Saturated { 0: _0 } }
fn f273<E: >(_0: E) -> treewarden_resilience::limiter::LimitedError<E> { treewarden_resilience::limiter::LimitedError::Failed { 0: _0 } }
fn f274<E: >(it: treewarden_resilience::limiter::LimitedError<E>) { match it { treewarden_resilience::limiter::LimitedError::Saturated { .. } => {}, treewarden_resilience::limiter::LimitedError::Failed { .. } => {} } }
fn f275<E: >(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f276<E: >(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f277<E: >(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f278<E: std::clone::Clone>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::clone::Clone where E:  { it }
fn f279<E: std::fmt::Debug>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::fmt::Debug where E:  { it }
fn f280<E: std::cmp::PartialEq>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f281<E: std::cmp::Eq>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::cmp::Eq where E:  { it }
fn f282<E: std::fmt::Display>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::fmt::Display where E:  { it }
fn f283<E: std::error::Error + 'static>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::error::Error where E:  { it }
use treewarden_resilience::limiter::Limiter as _;
fn f284<'this>(_0: &'this treewarden_resilience::limiter::Limiter) -> u32 { <treewarden_resilience::limiter::Limiter>::limit(_0) }
fn f285<'this>(_0: &'this treewarden_resilience::limiter::Limiter) -> u32 { <treewarden_resilience::limiter::Limiter>::highest(_0) }
fn f286<'this>(_0: &'this treewarden_resilience::limiter::Limiter, _1: u32) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::limiter::Limiter>::set_highest(_0, _1) }
fn f287<'this>(_0: &'this treewarden_resilience::limiter::Limiter) -> treewarden_resilience::limiter::WeakLimiter { <treewarden_resilience::limiter::Limiter>::downgrade(_0) }
fn f288<'this>(_0: &'this treewarden_resilience::limiter::Limiter) -> u32 { <treewarden_resilience::limiter::Limiter>::in_flight(_0) }
fn f289<'this>(_0: &'this treewarden_resilience::limiter::Limiter, _1: std::time::Instant) -> std::result::Result<treewarden_resilience::limiter::InFlight, treewarden_resilience::limiter::Saturated> { <treewarden_resilience::limiter::Limiter>::try_acquire(_0, _1) }
fn f290<'this>(_0: &'this treewarden_resilience::limiter::Limiter, _1: f64, _2: std::time::Instant) -> std::result::Result<treewarden_resilience::limiter::InFlight, treewarden_resilience::limiter::Saturated> { <treewarden_resilience::limiter::Limiter>::try_acquire_within(_0, _1, _2) }
async fn f291<'this, T: , E: >(_0: &'this treewarden_resilience::limiter::Limiter, _1: (impl std::ops::FnOnce(& E) -> bool), _2: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<T, treewarden_resilience::limiter::LimitedError<E>> { <treewarden_resilience::limiter::Limiter>::call::<T, E>(_0, _1, _2).await }
fn f292(it: treewarden_resilience::limiter::Limiter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + treewarden_resilience::status::Watch + treewarden_resilience::status::Describe { it }
use treewarden_resilience::limiter::LimiterConfig as _;
fn f293(_0: treewarden_resilience::limiter::LimiterConfig, _1: treewarden_resilience::limiter::Algorithm) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::algorithm(_0, _1) }
fn f294(_0: treewarden_resilience::limiter::LimiterConfig, _1: u32) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::begin(_0, _1) }
fn f295(_0: treewarden_resilience::limiter::LimiterConfig, _1: u32, _2: u32) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::limits(_0, _1, _2) }
fn f296(_0: treewarden_resilience::limiter::LimiterConfig, _1: std::time::Duration) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::window(_0, _1) }
fn f297(_0: treewarden_resilience::limiter::LimiterConfig, _1: u32) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::window_calls_min(_0, _1) }
fn f298(_0: treewarden_resilience::limiter::LimiterConfig) -> std::result::Result<treewarden_resilience::limiter::Limiter, treewarden_resilience::ConfigError> { <treewarden_resilience::limiter::LimiterConfig>::build(_0) }
fn f299(it: treewarden_resilience::limiter::LimiterConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_resilience::limiter::Saturated as _;
fn f300(_in_flight: u32, _limit: u32) -> treewarden_resilience::limiter::Saturated { treewarden_resilience::limiter::Saturated { in_flight: _in_flight, limit: _limit } }
fn f301(it: treewarden_resilience::limiter::Saturated) -> u32 { it.in_flight }
fn f302(it: treewarden_resilience::limiter::Saturated) -> u32 { it.limit }
fn f303(it: treewarden_resilience::limiter::Saturated) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f304(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::limiter::Saturated> { it }
use treewarden_resilience::limiter::WeakLimiter as _;
fn f305<'this>(_0: &'this treewarden_resilience::limiter::WeakLimiter) -> std::option::Option<treewarden_resilience::limiter::Limiter> { <treewarden_resilience::limiter::WeakLimiter>::upgrade(_0) }
fn f306(it: treewarden_resilience::limiter::WeakLimiter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::rate as _;
use treewarden_resilience::rate::Limited as _;
fn f307(_retry_after: std::time::Duration) -> treewarden_resilience::rate::Limited { treewarden_resilience::rate::Limited::NotYet { retry_after: _retry_after } }
fn f308(_weight: u32, _burst: u32) -> treewarden_resilience::rate::Limited { treewarden_resilience::rate::Limited::TooHeavy { weight: _weight, burst: _burst } }
fn f309(it: treewarden_resilience::rate::Limited) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f310(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::rate::Limited> { it }
use treewarden_resilience::rate::Rate as _;
fn f311<'this>(_0: &'this treewarden_resilience::rate::Rate, _1: u32, _2: std::time::Instant) -> std::result::Result<(), treewarden_resilience::rate::Limited> { <treewarden_resilience::rate::Rate>::try_acquire(_0, _1, _2) }
fn f312<'this>(_0: &'this treewarden_resilience::rate::Rate, _1: u32, _2: std::time::Duration, _3: std::time::Instant) -> std::result::Result<std::time::Duration, treewarden_resilience::rate::Limited> { <treewarden_resilience::rate::Rate>::reserve(_0, _1, _2, _3) }
fn f313<'this>(_0: &'this treewarden_resilience::rate::Rate) -> f64 { <treewarden_resilience::rate::Rate>::per_second(_0) }
fn f314<'this>(_0: &'this treewarden_resilience::rate::Rate, _1: f64, _2: std::time::Instant) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::rate::Rate>::set_per_second(_0, _1, _2) }
async fn f315<'this>(_0: &'this treewarden_resilience::rate::Rate, _1: u32, _2: std::time::Duration) -> std::result::Result<(), treewarden_resilience::rate::Limited> { <treewarden_resilience::rate::Rate>::acquire(_0, _1, _2).await }
fn f316(it: treewarden_resilience::rate::Rate) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + treewarden_resilience::status::Describe { it }
use treewarden_resilience::rate::RateConfig as _;
fn f317(_0: u32, _1: std::time::Duration) -> treewarden_resilience::rate::RateConfig { <treewarden_resilience::rate::RateConfig>::new(_0, _1) }
fn f318(_0: treewarden_resilience::rate::RateConfig, _1: u32) -> treewarden_resilience::rate::RateConfig { <treewarden_resilience::rate::RateConfig>::burst(_0, _1) }
fn f319(_0: treewarden_resilience::rate::RateConfig) -> std::result::Result<treewarden_resilience::rate::Rate, treewarden_resilience::ConfigError> { <treewarden_resilience::rate::RateConfig>::build(_0) }
fn f320(it: treewarden_resilience::rate::RateConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::retry as _;
use treewarden_resilience::retry::Attempt as _;
fn f321(_number: u32, _key: std::option::Option<treewarden_resilience::IdempotencyKey>, _time_left: std::time::Duration) -> treewarden_resilience::retry::Attempt { treewarden_resilience::retry::Attempt { number: _number, key: _key, time_left: _time_left } }
fn f322(it: treewarden_resilience::retry::Attempt) -> u32 { it.number }
fn f323(it: treewarden_resilience::retry::Attempt) -> std::option::Option<treewarden_resilience::IdempotencyKey> { it.key }
fn f324(it: treewarden_resilience::retry::Attempt) -> std::time::Duration { it.time_left }
fn f325(it: treewarden_resilience::retry::Attempt) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::retry::Class as _;
fn f326() -> treewarden_resilience::retry::Class { treewarden_resilience::retry::Class::Permanent {  } }
fn f327() -> treewarden_resilience::retry::Class { treewarden_resilience::retry::Class::NotHandled {  } }
fn f328() -> treewarden_resilience::retry::Class { treewarden_resilience::retry::Class::MaybeHandled {  } }
fn f329(it: treewarden_resilience::retry::Class) { match it { treewarden_resilience::retry::Class::Permanent { .. } => {}, treewarden_resilience::retry::Class::NotHandled { .. } => {}, treewarden_resilience::retry::Class::MaybeHandled { .. } => {} } }
fn f330(_0: treewarden_resilience::retry::Class, _1: std::time::Duration) -> treewarden_resilience::retry::Failed { <treewarden_resilience::retry::Class>::after(_0, _1) }
fn f331(it: treewarden_resilience::retry::Class) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
fn f332(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::retry::Class> { it }
use treewarden_resilience::retry::Decision as _;
fn f333(_at: std::time::Instant) -> treewarden_resilience::retry::Decision { treewarden_resilience::retry::Decision::Retry { at: _at } }
fn f334(_0: treewarden_resilience::retry::GiveUp) -> treewarden_resilience::retry::Decision { treewarden_resilience::retry::Decision::GiveUp { 0: _0 } }
fn f335(it: treewarden_resilience::retry::Decision) { match it { treewarden_resilience::retry::Decision::Retry { .. } => {}, treewarden_resilience::retry::Decision::GiveUp { .. } => {} } }
fn f336(it: treewarden_resilience::retry::Decision) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::retry::Failed as _;
fn f337(_class: treewarden_resilience::retry::Class, _retry_after: std::option::Option<std::time::Duration>) -> treewarden_resilience::retry::Failed { treewarden_resilience::retry::Failed { class: _class, retry_after: _retry_after } }
fn f338(it: treewarden_resilience::retry::Failed) -> treewarden_resilience::retry::Class { it.class }
fn f339(it: treewarden_resilience::retry::Failed) -> std::option::Option<std::time::Duration> { it.retry_after }
fn f340(it: treewarden_resilience::retry::Failed) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<treewarden_resilience::retry::Class> + std::convert::From<treewarden_resilience::breaker::Rejected> + std::convert::From<treewarden_resilience::limiter::Saturated> + std::convert::From<treewarden_resilience::throttle::Throttled> + std::convert::From<treewarden_resilience::rate::Limited> + std::convert::From<treewarden_resilience::bulkhead::Full> + std::convert::From<treewarden_resilience::timeout::DeadlineOver> { it }
use treewarden_resilience::retry::GiveUp as _;
fn f341() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::Permanent {  } }
fn f342() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::NotIdempotent {  } }
fn f343() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::AttemptsExhausted {  } }
fn f344() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::Deadline {  } }
fn f345() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::WaitTooLong {  } }
fn f346() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::BudgetExhausted {  } }
fn f347(it: treewarden_resilience::retry::GiveUp) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_resilience::retry::Idempotency as _;
fn f348() -> treewarden_resilience::retry::Idempotency { treewarden_resilience::retry::Idempotency::No {  } }
fn f349() -> treewarden_resilience::retry::Idempotency { treewarden_resilience::retry::Idempotency::Natural {  } }
fn f350(_0: treewarden_resilience::IdempotencyKey) -> treewarden_resilience::retry::Idempotency { treewarden_resilience::retry::Idempotency::Key { 0: _0 } }
fn f351(it: treewarden_resilience::retry::Idempotency) { match it { treewarden_resilience::retry::Idempotency::No { .. } => {}, treewarden_resilience::retry::Idempotency::Natural { .. } => {}, treewarden_resilience::retry::Idempotency::Key { .. } => {} } }
fn f352(_0: treewarden_resilience::retry::Idempotency) -> std::option::Option<treewarden_resilience::IdempotencyKey> { <treewarden_resilience::retry::Idempotency>::key(_0) }
fn f353(it: treewarden_resilience::retry::Idempotency) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_resilience::retry::Operation as _;
fn f354(_0: treewarden_resilience::retry::Operation, _1: std::time::Instant) -> treewarden_resilience::retry::Operation { <treewarden_resilience::retry::Operation>::not_after(_0, _1) }
fn f355<'this>(_0: &'this treewarden_resilience::retry::Operation) -> u32 { <treewarden_resilience::retry::Operation>::attempts(_0) }
fn f356<'this>(_0: &'this mut treewarden_resilience::retry::Operation, _1: std::time::Instant) -> std::result::Result<treewarden_resilience::retry::Attempt, treewarden_resilience::retry::GiveUp> { <treewarden_resilience::retry::Operation>::next_attempt(_0, _1) }
fn f357<'this>(_0: &'this mut treewarden_resilience::retry::Operation, _1: (impl std::convert::Into<treewarden_resilience::retry::Failed>), _2: std::time::Instant, _3: u64) -> treewarden_resilience::retry::Decision { <treewarden_resilience::retry::Operation>::fail(_0, _1, _2, _3) }
fn f358(it: treewarden_resilience::retry::Operation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::retry::Retry as _;
fn f359<'this>(_0: &'this treewarden_resilience::retry::Retry) -> u32 { <treewarden_resilience::retry::Retry>::attempts_max(_0) }
fn f360<'this>(_0: &'this treewarden_resilience::retry::Retry) -> std::time::Duration { <treewarden_resilience::retry::Retry>::deadline(_0) }
fn f361<'this>(_0: &'this treewarden_resilience::retry::Retry) -> bool { <treewarden_resilience::retry::Retry>::has_budget(_0) }
fn f362<'this>(_0: &'this treewarden_resilience::retry::Retry, _1: treewarden_resilience::retry::Idempotency, _2: std::time::Instant) -> treewarden_resilience::retry::Operation { <treewarden_resilience::retry::Retry>::begin(_0, _1, _2) }
async fn f363<'this, T: , E: , F: >(_0: &'this treewarden_resilience::retry::Retry, _1: treewarden_resilience::retry::Idempotency, _2: (impl std::ops::Fn(& E) -> treewarden_resilience::retry::Failed), _3: (impl std::ops::FnMut(treewarden_resilience::retry::Attempt) -> F)) -> std::result::Result<T, treewarden_resilience::retry::RetryError<E>> where F: std::future::Future<Output = std::result::Result<T, E>> { <treewarden_resilience::retry::Retry>::run::<T, E, F>(_0, _1, _2, _3).await }
async fn f364<'this, T: , E: , F: >(_0: &'this treewarden_resilience::retry::Retry, _1: treewarden_resilience::retry::Operation, _2: (impl std::ops::Fn(& E) -> treewarden_resilience::retry::Failed), _3: (impl std::ops::FnMut(treewarden_resilience::retry::Attempt) -> F)) -> std::result::Result<T, treewarden_resilience::retry::RetryError<E>> where F: std::future::Future<Output = std::result::Result<T, E>> { <treewarden_resilience::retry::Retry>::run_operation::<T, E, F>(_0, _1, _2, _3).await }
fn f365(it: treewarden_resilience::retry::Retry) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::retry::RetryConfig as _;
fn f366(_0: treewarden_resilience::retry::RetryConfig, _1: u32) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::attempts_max(_0, _1) }
fn f367(_0: treewarden_resilience::retry::RetryConfig, _1: std::time::Duration) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::deadline(_0, _1) }
fn f368(_0: treewarden_resilience::retry::RetryConfig, _1: std::time::Duration) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::attempt_timeout(_0, _1) }
fn f369(_0: treewarden_resilience::retry::RetryConfig, _1: std::time::Duration) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::wait_max(_0, _1) }
fn f370(_0: treewarden_resilience::retry::RetryConfig, _1: treewarden_resilience::backoff::Backoff) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::backoff(_0, _1) }
fn f371(_0: treewarden_resilience::retry::RetryConfig, _1: std::sync::Arc<treewarden_resilience::budget::Budget>) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::budget(_0, _1) }
fn f372(_0: treewarden_resilience::retry::RetryConfig, _1: std::sync::Arc<treewarden_resilience::budget::Budget>) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::shared_budget(_0, _1) }
fn f373(_0: treewarden_resilience::retry::RetryConfig, _1: u64) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::seed(_0, _1) }
fn f374(_0: treewarden_resilience::retry::RetryConfig) -> std::result::Result<treewarden_resilience::retry::Retry, treewarden_resilience::ConfigError> { <treewarden_resilience::retry::RetryConfig>::build(_0) }
fn f375(it: treewarden_resilience::retry::RetryConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_resilience::retry::RetryError as _;
fn f376<E: >(_reason: treewarden_resilience::retry::GiveUp, _attempts: u32, _last: std::option::Option<E>) -> treewarden_resilience::retry::RetryError<E> { treewarden_resilience::retry::RetryError { reason: _reason, attempts: _attempts, last: _last } }
fn f377<E: >(it: treewarden_resilience::retry::RetryError<E>) -> treewarden_resilience::retry::GiveUp { it.reason }
fn f378<E: >(it: treewarden_resilience::retry::RetryError<E>) -> u32 { it.attempts }
fn f379<E: >(it: treewarden_resilience::retry::RetryError<E>) -> std::option::Option<E> { it.last }
fn f380<E: >(it: treewarden_resilience::retry::RetryError<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f381<E: >(it: treewarden_resilience::retry::RetryError<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f382<E: >(it: treewarden_resilience::retry::RetryError<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f383<E: std::clone::Clone>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::clone::Clone where E:  { it }
fn f384<E: std::fmt::Debug>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::fmt::Debug where E:  { it }
fn f385<E: std::cmp::PartialEq>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f386<E: std::cmp::Eq>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::cmp::Eq where E:  { it }
fn f387<E: std::fmt::Display>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::fmt::Display where E:  { it }
fn f388<E: std::error::Error + 'static>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::error::Error where E:  { it }
use treewarden_resilience::status as _;
use treewarden_resilience::status::Describe as _;
fn f389<'this, This: treewarden_resilience::status::Describe>(_0: &'this This, _1: std::time::Instant) -> treewarden_resilience::status::Status { <This as treewarden_resilience::status::Describe>::status(_0, _1) }
use treewarden_resilience::status::MetricValue as _;
fn f390(_0: f64) -> treewarden_resilience::status::MetricValue { treewarden_resilience::status::MetricValue::Gauge { 0: _0 } }
fn f391(_0: u64) -> treewarden_resilience::status::MetricValue { treewarden_resilience::status::MetricValue::Count { 0: _0 } }
fn f392(it: treewarden_resilience::status::MetricValue) { match it { treewarden_resilience::status::MetricValue::Gauge { .. } => {}, treewarden_resilience::status::MetricValue::Count { .. } => {} } }
fn f393(it: treewarden_resilience::status::MetricValue) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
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
fn f403(it: treewarden_resilience::status::Status) -> std::vec::Vec<(&'static str,treewarden_resilience::status::MetricValue,)> { it.figures }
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
use treewarden_resilience::throttle as _;
use treewarden_resilience::throttle::Throttle as _;
fn f413<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: std::time::Instant, _2: u64) -> std::result::Result<(), treewarden_resilience::throttle::Throttled> { <treewarden_resilience::throttle::Throttle>::admit(_0, _1, _2) }
fn f414<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: std::time::Instant) { <treewarden_resilience::throttle::Throttle>::cancelled(_0, _1) }
fn f415<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: std::time::Instant) { <treewarden_resilience::throttle::Throttle>::accepted(_0, _1) }
fn f416<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: std::time::Instant) -> f64 { <treewarden_resilience::throttle::Throttle>::rejection_probability(_0, _1) }
fn f417<'this>(_0: &'this treewarden_resilience::throttle::Throttle) -> f64 { <treewarden_resilience::throttle::Throttle>::k(_0) }
fn f418<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: f64) -> std::result::Result<(), treewarden_resilience::ConfigError> { <treewarden_resilience::throttle::Throttle>::set_k(_0, _1) }
async fn f419<'this, T: , E: >(_0: &'this treewarden_resilience::throttle::Throttle, _1: (impl std::ops::FnOnce(& E) -> bool), _2: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<T, treewarden_resilience::throttle::ThrottleError<E>> { <treewarden_resilience::throttle::Throttle>::call::<T, E>(_0, _1, _2).await }
fn f420(it: treewarden_resilience::throttle::Throttle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + treewarden_resilience::status::Describe + std::fmt::Debug { it }
use treewarden_resilience::throttle::ThrottleConfig as _;
fn f421(_0: treewarden_resilience::throttle::ThrottleConfig, _1: f64) -> treewarden_resilience::throttle::ThrottleConfig { <treewarden_resilience::throttle::ThrottleConfig>::k(_0, _1) }
fn f422(_0: treewarden_resilience::throttle::ThrottleConfig, _1: std::time::Duration) -> treewarden_resilience::throttle::ThrottleConfig { <treewarden_resilience::throttle::ThrottleConfig>::window(_0, _1) }
fn f423(_0: treewarden_resilience::throttle::ThrottleConfig, _1: f64) -> treewarden_resilience::throttle::ThrottleConfig { <treewarden_resilience::throttle::ThrottleConfig>::probability_max(_0, _1) }
fn f424(_0: treewarden_resilience::throttle::ThrottleConfig, _1: u64) -> treewarden_resilience::throttle::ThrottleConfig { <treewarden_resilience::throttle::ThrottleConfig>::seed(_0, _1) }
fn f425(_0: treewarden_resilience::throttle::ThrottleConfig) -> std::result::Result<treewarden_resilience::throttle::Throttle, treewarden_resilience::ConfigError> { <treewarden_resilience::throttle::ThrottleConfig>::build(_0) }
fn f426(it: treewarden_resilience::throttle::ThrottleConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_resilience::throttle::ThrottleError as _;
fn f427<E: >(_0: treewarden_resilience::throttle::Throttled) -> treewarden_resilience::throttle::ThrottleError<E> { treewarden_resilience::throttle::ThrottleError::Throttled { 0: _0 } }
fn f428<E: >(_0: E) -> treewarden_resilience::throttle::ThrottleError<E> { treewarden_resilience::throttle::ThrottleError::Failed { 0: _0 } }
fn f429<E: >(it: treewarden_resilience::throttle::ThrottleError<E>) { match it { treewarden_resilience::throttle::ThrottleError::Throttled { .. } => {}, treewarden_resilience::throttle::ThrottleError::Failed { .. } => {} } }
fn f430<E: >(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f431<E: >(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f432<E: >(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f433<E: std::clone::Clone>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::clone::Clone where E:  { it }
fn f434<E: std::fmt::Debug>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::fmt::Debug where E:  { it }
fn f435<E: std::cmp::PartialEq>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f436<E: std::fmt::Display>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::fmt::Display where E:  { it }
fn f437<E: std::error::Error + 'static>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::error::Error where E:  { it }
use treewarden_resilience::throttle::Throttled as _;
fn f438(_probability: f64) -> treewarden_resilience::throttle::Throttled { treewarden_resilience::throttle::Throttled { probability: _probability } }
fn f439(it: treewarden_resilience::throttle::Throttled) -> f64 { it.probability }
fn f440(it: treewarden_resilience::throttle::Throttled) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::fmt::Display + std::error::Error { it }
fn f441(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::throttle::Throttled> { it }
use treewarden_resilience::timeout as _;
use treewarden_resilience::timeout::Deadline as _;
fn f442(_0: std::time::Instant) -> treewarden_resilience::timeout::Deadline { <treewarden_resilience::timeout::Deadline>::at(_0) }
fn f443(_0: std::time::Duration, _1: std::time::Instant) -> treewarden_resilience::timeout::Deadline { <treewarden_resilience::timeout::Deadline>::after(_0, _1) }
fn f444(_0: treewarden_resilience::timeout::Deadline) -> std::time::Instant { <treewarden_resilience::timeout::Deadline>::instant(_0) }
fn f445(_0: treewarden_resilience::timeout::Deadline, _1: std::time::Instant) -> std::time::Duration { <treewarden_resilience::timeout::Deadline>::remaining(_0, _1) }
fn f446(_0: treewarden_resilience::timeout::Deadline, _1: std::time::Instant) -> bool { <treewarden_resilience::timeout::Deadline>::is_over(_0, _1) }
fn f447(_0: treewarden_resilience::timeout::Deadline, _1: std::time::Duration, _2: std::time::Instant) -> treewarden_resilience::timeout::Deadline { <treewarden_resilience::timeout::Deadline>::at_most(_0, _1, _2) }
fn f448(_0: treewarden_resilience::timeout::Deadline, _1: std::time::Duration) -> treewarden_resilience::timeout::Deadline { <treewarden_resilience::timeout::Deadline>::keep_back(_0, _1) }
async fn f449<T: >(_0: treewarden_resilience::timeout::Deadline, _1: (impl std::future::Future<Output = T>)) -> std::result::Result<T, treewarden_resilience::timeout::DeadlineOver> { <treewarden_resilience::timeout::Deadline>::run::<T>(_0, _1).await }
fn f450(it: treewarden_resilience::timeout::Deadline) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_resilience::timeout::DeadlineOver as _;
fn f451(_begun: bool) -> treewarden_resilience::timeout::DeadlineOver { treewarden_resilience::timeout::DeadlineOver { begun: _begun } }
fn f452(it: treewarden_resilience::timeout::DeadlineOver) -> bool { it.begun }
fn f453(it: treewarden_resilience::timeout::DeadlineOver) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f454(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::timeout::DeadlineOver> { it }
