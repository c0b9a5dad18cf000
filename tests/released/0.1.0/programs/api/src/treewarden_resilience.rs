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
fn f33<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) -> treewarden_resilience::breaker::Counts { <treewarden_resilience::breaker::Breaker>::counts(_0, _1) }
fn f34<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) -> std::result::Result<treewarden_resilience::breaker::Permit<'this>, treewarden_resilience::breaker::Rejected> { <treewarden_resilience::breaker::Breaker>::try_acquire(_0, _1) }
fn f35<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: (impl std::ops::Fn() -> std::time::Instant)) -> std::result::Result<treewarden_resilience::breaker::Permit<'this>, treewarden_resilience::breaker::Rejected> { <treewarden_resilience::breaker::Breaker>::try_acquire_with(_0, _1) }
fn f36<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) { <treewarden_resilience::breaker::Breaker>::force_open(_0, _1) }
fn f37<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) { <treewarden_resilience::breaker::Breaker>::force_closed(_0, _1) }
fn f38<'this>(_0: &'this treewarden_resilience::breaker::Breaker, _1: std::time::Instant) { <treewarden_resilience::breaker::Breaker>::release(_0, _1) }
async fn f39<'this, T: , E: >(_0: &'this treewarden_resilience::breaker::Breaker, _1: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<T, treewarden_resilience::breaker::CallError<E>> { <treewarden_resilience::breaker::Breaker>::call::<T, E>(_0, _1).await }
async fn f40<'this, T: , E: >(_0: &'this treewarden_resilience::breaker::Breaker, _1: (impl std::ops::FnOnce(& std::result::Result<T, E>) -> bool), _2: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<T, treewarden_resilience::breaker::CallError<E>> { <treewarden_resilience::breaker::Breaker>::call_with::<T, E>(_0, _1, _2).await }
fn f41(it: treewarden_resilience::breaker::Breaker) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::breaker::BreakerConfig as _;
fn f42(_0: treewarden_resilience::breaker::BreakerConfig, _1: u32) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::last_calls(_0, _1) }
fn f43(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::last_time(_0, _1) }
fn f44(_0: treewarden_resilience::breaker::BreakerConfig, _1: u32) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::min_calls(_0, _1) }
fn f45(_0: treewarden_resilience::breaker::BreakerConfig, _1: f64) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::failure_ratio(_0, _1) }
fn f46(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration, _2: f64) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::slow_calls(_0, _1, _2) }
fn f47(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::open_for(_0, _1) }
fn f48(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::open_for_max(_0, _1) }
fn f49(_0: treewarden_resilience::breaker::BreakerConfig, _1: u32) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::probes(_0, _1) }
fn f50(_0: treewarden_resilience::breaker::BreakerConfig, _1: std::time::Duration) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::probe_patience(_0, _1) }
fn f51(_0: treewarden_resilience::breaker::BreakerConfig, _1: (impl std::ops::Fn(treewarden_resilience::breaker::Transition) + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_resilience::breaker::BreakerConfig { <treewarden_resilience::breaker::BreakerConfig>::on_transition(_0, _1) }
fn f52(_0: treewarden_resilience::breaker::BreakerConfig) -> std::result::Result<treewarden_resilience::breaker::Breaker, treewarden_resilience::ConfigError> { <treewarden_resilience::breaker::BreakerConfig>::build(_0) }
fn f53(it: treewarden_resilience::breaker::BreakerConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden_resilience::breaker::CallError as _;
fn f54<E: >(_0: treewarden_resilience::breaker::Rejected) -> treewarden_resilience::breaker::CallError<E> { treewarden_resilience::breaker::CallError::Rejected { 0: _0 } }
fn f55<E: >(_0: E) -> treewarden_resilience::breaker::CallError<E> { treewarden_resilience::breaker::CallError::Failed { 0: _0 } }
fn f56<E: >(it: treewarden_resilience::breaker::CallError<E>) { match it { treewarden_resilience::breaker::CallError::Rejected { .. } => {}, treewarden_resilience::breaker::CallError::Failed { .. } => {} } }
fn f57<E: >(it: treewarden_resilience::breaker::CallError<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f58<E: >(it: treewarden_resilience::breaker::CallError<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f59<E: >(it: treewarden_resilience::breaker::CallError<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f60<E: std::clone::Clone>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::clone::Clone where E:  { it }
fn f61<E: std::fmt::Debug>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::fmt::Debug where E:  { it }
fn f62<E: std::cmp::PartialEq>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f63<E: std::cmp::Eq>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::cmp::Eq where E:  { it }
fn f64<E: std::fmt::Display>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::fmt::Display where E:  { it }
fn f65<E: std::error::Error + 'static>(it: treewarden_resilience::breaker::CallError<E>) -> impl std::error::Error where E:  { it }
use treewarden_resilience::breaker::Cause as _;
fn f66() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::Failures {  } }
fn f67() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::SlowCalls {  } }
fn f68() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::WaitOver {  } }
fn f69() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::ProbesPassed {  } }
fn f70() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::ProbesFailed {  } }
fn f71() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::ProbesLost {  } }
fn f72() -> treewarden_resilience::breaker::Cause { treewarden_resilience::breaker::Cause::Operator {  } }
fn f73(it: treewarden_resilience::breaker::Cause) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_resilience::breaker::Counts as _;
fn f74(it: treewarden_resilience::breaker::Counts) -> u64 { it.calls }
fn f75(it: treewarden_resilience::breaker::Counts) -> u64 { it.failed }
fn f76(it: treewarden_resilience::breaker::Counts) -> u64 { it.slow }
fn f77(it: treewarden_resilience::breaker::Counts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_resilience::breaker::Permit as _;
fn f78<'of>(_0: treewarden_resilience::breaker::Permit<'of>, _1: std::time::Instant) { <treewarden_resilience::breaker::Permit<'of>>::success(_0, _1) }
fn f79<'of>(_0: treewarden_resilience::breaker::Permit<'of>, _1: std::time::Instant) { <treewarden_resilience::breaker::Permit<'of>>::failure(_0, _1) }
fn f80<'of>(_0: treewarden_resilience::breaker::Permit<'of>, _1: bool, _2: (impl std::ops::Fn() -> std::time::Instant)) { <treewarden_resilience::breaker::Permit<'of>>::finish(_0, _1, _2) }
fn f81<'a>(it: treewarden_resilience::breaker::Permit<'a>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::breaker::Rejected as _;
fn f82(it: treewarden_resilience::breaker::Rejected) -> treewarden_resilience::breaker::State { it.state }
fn f83(it: treewarden_resilience::breaker::Rejected) -> std::option::Option<std::time::Duration> { it.retry_after }
fn f84(it: treewarden_resilience::breaker::Rejected) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f85(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::breaker::Rejected> { it }
use treewarden_resilience::breaker::State as _;
fn f86() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::Closed {  } }
fn f87() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::Open {  } }
fn f88() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::HalfOpen {  } }
fn f89() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::ForcedOpen {  } }
fn f90() -> treewarden_resilience::breaker::State { treewarden_resilience::breaker::State::ForcedClosed {  } }
fn f91(it: treewarden_resilience::breaker::State) { match it { treewarden_resilience::breaker::State::Closed { .. } => {}, treewarden_resilience::breaker::State::Open { .. } => {}, treewarden_resilience::breaker::State::HalfOpen { .. } => {}, treewarden_resilience::breaker::State::ForcedOpen { .. } => {}, treewarden_resilience::breaker::State::ForcedClosed { .. } => {} } }
fn f92(it: treewarden_resilience::breaker::State) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_resilience::breaker::Transition as _;
fn f93(it: treewarden_resilience::breaker::Transition) -> u64 { it.number }
fn f94(it: treewarden_resilience::breaker::Transition) -> treewarden_resilience::breaker::State { it.from }
fn f95(it: treewarden_resilience::breaker::Transition) -> treewarden_resilience::breaker::State { it.to }
fn f96(it: treewarden_resilience::breaker::Transition) -> treewarden_resilience::breaker::Cause { it.cause }
fn f97(it: treewarden_resilience::breaker::Transition) -> std::time::Instant { it.at }
fn f98(it: treewarden_resilience::breaker::Transition) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::budget as _;
use treewarden_resilience::budget::Budget as _;
fn f99<'this>(_0: &'this treewarden_resilience::budget::Budget, _1: std::time::Instant) { <treewarden_resilience::budget::Budget>::deposit(_0, _1) }
fn f100<'this>(_0: &'this treewarden_resilience::budget::Budget, _1: std::time::Instant) -> std::result::Result<(), treewarden_resilience::budget::BudgetExhausted> { <treewarden_resilience::budget::Budget>::withdraw(_0, _1) }
fn f101<'this>(_0: &'this treewarden_resilience::budget::Budget, _1: std::time::Instant) -> u64 { <treewarden_resilience::budget::Budget>::available(_0, _1) }
fn f102(it: treewarden_resilience::budget::Budget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::budget::BudgetConfig as _;
fn f103(_0: treewarden_resilience::budget::BudgetConfig, _1: f64) -> treewarden_resilience::budget::BudgetConfig { <treewarden_resilience::budget::BudgetConfig>::ratio(_0, _1) }
fn f104(_0: treewarden_resilience::budget::BudgetConfig, _1: f64) -> treewarden_resilience::budget::BudgetConfig { <treewarden_resilience::budget::BudgetConfig>::reserve_per_second(_0, _1) }
fn f105(_0: treewarden_resilience::budget::BudgetConfig, _1: std::time::Duration) -> treewarden_resilience::budget::BudgetConfig { <treewarden_resilience::budget::BudgetConfig>::window(_0, _1) }
fn f106(_0: treewarden_resilience::budget::BudgetConfig) -> std::result::Result<treewarden_resilience::budget::Budget, treewarden_resilience::ConfigError> { <treewarden_resilience::budget::BudgetConfig>::build(_0) }
fn f107(it: treewarden_resilience::budget::BudgetConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_resilience::budget::BudgetExhausted as _;
fn f108() -> treewarden_resilience::budget::BudgetExhausted { treewarden_resilience::budget::BudgetExhausted }
fn f109(it: treewarden_resilience::budget::BudgetExhausted) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_resilience::bulkhead as _;
use treewarden_resilience::bulkhead::Acquire as _;
fn f110(it: treewarden_resilience::bulkhead::Acquire) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::future::Future<Output = std::result::Result<treewarden_resilience::bulkhead::Permit, treewarden_resilience::bulkhead::Full>> { it }
use treewarden_resilience::bulkhead::Bulkhead as _;
fn f111<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> u32 { <treewarden_resilience::bulkhead::Bulkhead>::permits_left(_0) }
fn f112<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> std::option::Option<u64> { <treewarden_resilience::bulkhead::Bulkhead>::weight_left(_0) }
fn f113<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead) -> u32 { <treewarden_resilience::bulkhead::Bulkhead>::waiting(_0) }
fn f114<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead, _1: u64) -> std::result::Result<treewarden_resilience::bulkhead::Permit, treewarden_resilience::bulkhead::Full> { <treewarden_resilience::bulkhead::Bulkhead>::try_acquire(_0, _1) }
fn f115<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead, _1: u64) -> treewarden_resilience::bulkhead::Acquire { <treewarden_resilience::bulkhead::Bulkhead>::acquire(_0, _1) }
async fn f116<'this>(_0: &'this treewarden_resilience::bulkhead::Bulkhead, _1: u64, _2: std::time::Duration) -> std::result::Result<treewarden_resilience::bulkhead::Permit, treewarden_resilience::bulkhead::Full> { <treewarden_resilience::bulkhead::Bulkhead>::acquire_within(_0, _1, _2).await }
fn f117(it: treewarden_resilience::bulkhead::Bulkhead) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::bulkhead::BulkheadConfig as _;
fn f118(_0: u32) -> treewarden_resilience::bulkhead::BulkheadConfig { <treewarden_resilience::bulkhead::BulkheadConfig>::new(_0) }
fn f119(_0: treewarden_resilience::bulkhead::BulkheadConfig, _1: u64) -> treewarden_resilience::bulkhead::BulkheadConfig { <treewarden_resilience::bulkhead::BulkheadConfig>::weight_max(_0, _1) }
fn f120(_0: treewarden_resilience::bulkhead::BulkheadConfig, _1: u32) -> treewarden_resilience::bulkhead::BulkheadConfig { <treewarden_resilience::bulkhead::BulkheadConfig>::waiting_max(_0, _1) }
fn f121(_0: treewarden_resilience::bulkhead::BulkheadConfig) -> std::result::Result<treewarden_resilience::bulkhead::Bulkhead, treewarden_resilience::ConfigError> { <treewarden_resilience::bulkhead::BulkheadConfig>::build(_0) }
fn f122(it: treewarden_resilience::bulkhead::BulkheadConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::bulkhead::Full as _;
fn f123(_waiting: u32) -> treewarden_resilience::bulkhead::Full { treewarden_resilience::bulkhead::Full::NoRoom { waiting: _waiting } }
fn f124(_weight: u64, _weight_max: u64) -> treewarden_resilience::bulkhead::Full { treewarden_resilience::bulkhead::Full::TooHeavy { weight: _weight, weight_max: _weight_max } }
fn f125() -> treewarden_resilience::bulkhead::Full { treewarden_resilience::bulkhead::Full::TimedOut {  } }
fn f126(it: treewarden_resilience::bulkhead::Full) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f127(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::bulkhead::Full> { it }
use treewarden_resilience::bulkhead::Permit as _;
fn f128(it: treewarden_resilience::bulkhead::Permit) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::degradation as _;
use treewarden_resilience::degradation::Degradation as _;
fn f129<'this>(_0: &'this treewarden_resilience::degradation::Degradation) -> u8 { <treewarden_resilience::degradation::Degradation>::level(_0) }
fn f130<'this>(_0: &'this treewarden_resilience::degradation::Degradation, _1: & str) -> std::result::Result<treewarden_resilience::degradation::Feature, treewarden_resilience::degradation::UnknownFeature> { <treewarden_resilience::degradation::Degradation>::feature(_0, _1) }
fn f131<'this>(_0: &'this treewarden_resilience::degradation::Degradation, _1: f64, _2: std::time::Instant) -> std::option::Option<treewarden_resilience::degradation::LevelChange> { <treewarden_resilience::degradation::Degradation>::observe(_0, _1, _2) }
fn f132<'this>(_0: &'this treewarden_resilience::degradation::Degradation, _1: u8) -> std::option::Option<treewarden_resilience::degradation::LevelChange> { <treewarden_resilience::degradation::Degradation>::fix(_0, _1) }
fn f133<'this>(_0: &'this treewarden_resilience::degradation::Degradation) { <treewarden_resilience::degradation::Degradation>::release(_0) }
fn f134(it: treewarden_resilience::degradation::Degradation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::degradation::DegradationConfig as _;
fn f135() -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::new() }
fn f136(_0: treewarden_resilience::degradation::DegradationConfig, _1: f64, _2: f64) -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::level(_0, _1, _2) }
fn f137(_0: treewarden_resilience::degradation::DegradationConfig, _1: std::time::Duration) -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::hold_up(_0, _1) }
fn f138(_0: treewarden_resilience::degradation::DegradationConfig, _1: std::time::Duration) -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::hold_down(_0, _1) }
fn f139(_0: treewarden_resilience::degradation::DegradationConfig, _1: &'static str, _2: treewarden_resilience::degradation::Importance) -> treewarden_resilience::degradation::DegradationConfig { <treewarden_resilience::degradation::DegradationConfig>::feature(_0, _1, _2) }
fn f140(_0: treewarden_resilience::degradation::DegradationConfig) -> std::result::Result<treewarden_resilience::degradation::Degradation, treewarden_resilience::ConfigError> { <treewarden_resilience::degradation::DegradationConfig>::build(_0) }
fn f141(it: treewarden_resilience::degradation::DegradationConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_resilience::degradation::Feature as _;
fn f142<'this>(_0: &'this treewarden_resilience::degradation::Feature) -> bool { <treewarden_resilience::degradation::Feature>::is_on(_0) }
fn f143<'this>(_0: &'this treewarden_resilience::degradation::Feature, _1: treewarden_resilience::degradation::Switch) { <treewarden_resilience::degradation::Feature>::switch(_0, _1) }
fn f144<'this>(_0: &'this treewarden_resilience::degradation::Feature) -> &'static str { <treewarden_resilience::degradation::Feature>::name(_0) }
fn f145(it: treewarden_resilience::degradation::Feature) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::degradation::Importance as _;
fn f146() -> treewarden_resilience::degradation::Importance { treewarden_resilience::degradation::Importance::Core {  } }
fn f147(_off_at: u8) -> treewarden_resilience::degradation::Importance { treewarden_resilience::degradation::Importance::NonCore { off_at: _off_at } }
fn f148(it: treewarden_resilience::degradation::Importance) { match it { treewarden_resilience::degradation::Importance::Core { .. } => {}, treewarden_resilience::degradation::Importance::NonCore { .. } => {} } }
fn f149(it: treewarden_resilience::degradation::Importance) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::degradation::LevelChange as _;
fn f150(_from: u8, _to: u8) -> treewarden_resilience::degradation::LevelChange { treewarden_resilience::degradation::LevelChange { from: _from, to: _to } }
fn f151(it: treewarden_resilience::degradation::LevelChange) -> u8 { it.from }
fn f152(it: treewarden_resilience::degradation::LevelChange) -> u8 { it.to }
fn f153(it: treewarden_resilience::degradation::LevelChange) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::degradation::Switch as _;
fn f154() -> treewarden_resilience::degradation::Switch { treewarden_resilience::degradation::Switch::Auto {  } }
fn f155() -> treewarden_resilience::degradation::Switch { treewarden_resilience::degradation::Switch::On {  } }
fn f156() -> treewarden_resilience::degradation::Switch { treewarden_resilience::degradation::Switch::Off {  } }
fn f157(it: treewarden_resilience::degradation::Switch) { match it { treewarden_resilience::degradation::Switch::Auto { .. } => {}, treewarden_resilience::degradation::Switch::On { .. } => {}, treewarden_resilience::degradation::Switch::Off { .. } => {} } }
fn f158(it: treewarden_resilience::degradation::Switch) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_resilience::degradation::UnknownFeature as _;
fn f159(_name: std::string::String) -> treewarden_resilience::degradation::UnknownFeature { treewarden_resilience::degradation::UnknownFeature { name: _name } }
fn f160(it: treewarden_resilience::degradation::UnknownFeature) -> std::string::String { it.name }
fn f161(it: treewarden_resilience::degradation::UnknownFeature) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_resilience::fallback as _;
use treewarden_resilience::fallback::Answer as _;
fn f162<T: >(_value: T, _source: treewarden_resilience::fallback::Source) -> treewarden_resilience::fallback::Answer<T> { treewarden_resilience::fallback::Answer { value: _value, source: _source } }
fn f163<T: >(it: treewarden_resilience::fallback::Answer<T>) -> T { it.value }
fn f164<T: >(it: treewarden_resilience::fallback::Answer<T>) -> treewarden_resilience::fallback::Source { it.source }
fn f165<'this, T: >(_0: &'this treewarden_resilience::fallback::Answer<T>) -> bool where T:  { <treewarden_resilience::fallback::Answer<T>>::is_degraded(_0) }
fn f166<T: >(it: treewarden_resilience::fallback::Answer<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f167<T: >(it: treewarden_resilience::fallback::Answer<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f168<T: >(it: treewarden_resilience::fallback::Answer<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f169<T: std::clone::Clone>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::clone::Clone where T:  { it }
fn f170<T: std::marker::Copy>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::marker::Copy where T:  { it }
fn f171<T: std::fmt::Debug>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::fmt::Debug where T:  { it }
fn f172<T: std::cmp::PartialEq>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::cmp::PartialEq where T:  { it }
fn f173<T: std::cmp::Eq>(it: treewarden_resilience::fallback::Answer<T>) -> impl std::cmp::Eq where T:  { it }
use treewarden_resilience::fallback::LastGood as _;
fn f174<'this, T: std::clone::Clone>(_0: &'this treewarden_resilience::fallback::LastGood<T>, _1: T, _2: std::time::Instant) where T:  { <treewarden_resilience::fallback::LastGood<T>>::store(_0, _1, _2) }
fn f175<'this, T: std::clone::Clone>(_0: &'this treewarden_resilience::fallback::LastGood<T>, _1: std::time::Instant) -> std::option::Option<treewarden_resilience::fallback::Answer<T>> where T:  { <treewarden_resilience::fallback::LastGood<T>>::get(_0, _1) }
async fn f176<'this, T: std::clone::Clone, E: >(_0: &'this treewarden_resilience::fallback::LastGood<T>, _1: (impl std::ops::FnOnce(& E) -> bool), _2: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<treewarden_resilience::fallback::Answer<T>, E> where T:  { <treewarden_resilience::fallback::LastGood<T>>::or_last_good::<E>(_0, _1, _2).await }
fn f177<T: >(it: treewarden_resilience::fallback::LastGood<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Sync + std::marker::Send, T:  { it }
fn f178<T: >(it: treewarden_resilience::fallback::LastGood<T>) -> impl std::marker::Unpin where T:  { it }
fn f179<T: std::fmt::Debug>(it: treewarden_resilience::fallback::LastGood<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden_resilience::fallback::LastGoodConfig as _;
fn f180(_0: std::time::Duration) -> treewarden_resilience::fallback::LastGoodConfig { <treewarden_resilience::fallback::LastGoodConfig>::new(_0) }
fn f181<T: std::clone::Clone>(_0: treewarden_resilience::fallback::LastGoodConfig) -> std::result::Result<treewarden_resilience::fallback::LastGood<T>, treewarden_resilience::ConfigError> { <treewarden_resilience::fallback::LastGoodConfig>::build::<T>(_0) }
fn f182(it: treewarden_resilience::fallback::LastGoodConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::fallback::Source as _;
fn f183() -> treewarden_resilience::fallback::Source { treewarden_resilience::fallback::Source::Primary {  } }
fn f184(_age: std::time::Duration) -> treewarden_resilience::fallback::Source { treewarden_resilience::fallback::Source::Stale { age: _age } }
fn f185() -> treewarden_resilience::fallback::Source { treewarden_resilience::fallback::Source::Fallback {  } }
fn f186(it: treewarden_resilience::fallback::Source) { match it { treewarden_resilience::fallback::Source::Primary { .. } => {}, treewarden_resilience::fallback::Source::Stale { .. } => {}, treewarden_resilience::fallback::Source::Fallback { .. } => {} } }
fn f187(it: treewarden_resilience::fallback::Source) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::fallback::or_else as _;
async fn f188<T: , E: , E2: , F: >(_0: (impl std::future::Future<Output = std::result::Result<T, E>>), _1: (impl std::ops::FnOnce(& E) -> bool), _2: (impl std::ops::FnOnce() -> F)) -> std::result::Result<treewarden_resilience::fallback::Answer<T>, E> where F: std::future::Future<Output = std::result::Result<T, E2>> { treewarden_resilience::fallback::or_else::<T, E, E2, F>(_0, _1, _2).await }
use treewarden_resilience::hedge as _;
use treewarden_resilience::hedge::Hedge as _;
fn f189<'this>(_0: &'this treewarden_resilience::hedge::Hedge) -> std::time::Duration { <treewarden_resilience::hedge::Hedge>::delay(_0) }
fn f190<'this>(_0: &'this treewarden_resilience::hedge::Hedge, _1: treewarden_resilience::retry::Idempotency, _2: std::time::Instant) -> treewarden_resilience::hedge::Race { <treewarden_resilience::hedge::Hedge>::begin(_0, _1, _2) }
async fn f191<'this, T: , E: , F: >(_0: &'this treewarden_resilience::hedge::Hedge, _1: treewarden_resilience::retry::Idempotency, _2: (impl std::ops::FnMut(u32) -> F)) -> std::result::Result<T, E> where F: std::future::Future<Output = std::result::Result<T, E>> { <treewarden_resilience::hedge::Hedge>::run::<T, E, F>(_0, _1, _2).await }
fn f192(it: treewarden_resilience::hedge::Hedge) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::hedge::HedgeConfig as _;
fn f193(_0: treewarden_resilience::hedge::HedgeConfig, _1: u32) -> treewarden_resilience::hedge::HedgeConfig { <treewarden_resilience::hedge::HedgeConfig>::attempts_max(_0, _1) }
fn f194(_0: treewarden_resilience::hedge::HedgeConfig, _1: treewarden_resilience::hedge::HedgeDelay) -> treewarden_resilience::hedge::HedgeConfig { <treewarden_resilience::hedge::HedgeConfig>::delay(_0, _1) }
fn f195(_0: treewarden_resilience::hedge::HedgeConfig, _1: std::sync::Arc<treewarden_resilience::budget::Budget>) -> treewarden_resilience::hedge::HedgeConfig { <treewarden_resilience::hedge::HedgeConfig>::budget(_0, _1) }
fn f196(_0: treewarden_resilience::hedge::HedgeConfig) -> std::result::Result<treewarden_resilience::hedge::Hedge, treewarden_resilience::ConfigError> { <treewarden_resilience::hedge::HedgeConfig>::build(_0) }
fn f197(it: treewarden_resilience::hedge::HedgeConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_resilience::hedge::HedgeDelay as _;
fn f198(_0: std::time::Duration) -> treewarden_resilience::hedge::HedgeDelay { treewarden_resilience::hedge::HedgeDelay::Fixed { 0: _0 } }
fn f199(_share: f64, _at_first: std::time::Duration) -> treewarden_resilience::hedge::HedgeDelay { treewarden_resilience::hedge::HedgeDelay::Percentile { share: _share, at_first: _at_first } }
fn f200(it: treewarden_resilience::hedge::HedgeDelay) { match it { treewarden_resilience::hedge::HedgeDelay::Fixed { .. } => {}, treewarden_resilience::hedge::HedgeDelay::Percentile { .. } => {} } }
fn f201(it: treewarden_resilience::hedge::HedgeDelay) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_resilience::hedge::Race as _;
fn f202<'this>(_0: &'this treewarden_resilience::hedge::Race) -> std::option::Option<std::time::Instant> { <treewarden_resilience::hedge::Race>::hedge_at(_0) }
fn f203<'this>(_0: &'this mut treewarden_resilience::hedge::Race, _1: std::time::Instant) -> std::option::Option<u32> { <treewarden_resilience::hedge::Race>::hedge(_0, _1) }
fn f204<'this>(_0: &'this mut treewarden_resilience::hedge::Race, _1: u32) -> bool { <treewarden_resilience::hedge::Race>::failed(_0, _1) }
fn f205(_0: treewarden_resilience::hedge::Race, _1: std::time::Instant) { <treewarden_resilience::hedge::Race>::succeeded(_0, _1) }
fn f206(it: treewarden_resilience::hedge::Race) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::idempotency as _;
use treewarden_resilience::idempotency::Begin as _;
fn f207<A: >(_0: treewarden_resilience::idempotency::Operation<A>) -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::New { 0: _0 } }
fn f208<A: >(_0: A) -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::Done { 0: _0 } }
fn f209<A: >() -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::UnderWay {  } }
fn f210<A: >() -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::Interrupted {  } }
fn f211<A: >() -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::Mismatch {  } }
fn f212<A: >() -> treewarden_resilience::idempotency::Begin<A> { treewarden_resilience::idempotency::Begin::Full {  } }
fn f213<A: >(it: treewarden_resilience::idempotency::Begin<A>) { match it { treewarden_resilience::idempotency::Begin::New { .. } => {}, treewarden_resilience::idempotency::Begin::Done { .. } => {}, treewarden_resilience::idempotency::Begin::UnderWay { .. } => {}, treewarden_resilience::idempotency::Begin::Interrupted { .. } => {}, treewarden_resilience::idempotency::Begin::Mismatch { .. } => {}, treewarden_resilience::idempotency::Begin::Full { .. } => {} } }
fn f214<A: >(it: treewarden_resilience::idempotency::Begin<A>) -> impl std::marker::Send where A: std::marker::Send + std::marker::Sync, A:  { it }
fn f215<A: >(it: treewarden_resilience::idempotency::Begin<A>) -> impl std::marker::Sync where A: std::marker::Sync + std::marker::Send, A:  { it }
fn f216<A: >(it: treewarden_resilience::idempotency::Begin<A>) -> impl std::marker::Unpin where A: std::marker::Unpin, A:  { it }
fn f217<A: std::fmt::Debug>(it: treewarden_resilience::idempotency::Begin<A>) -> impl std::fmt::Debug where A:  { it }
use treewarden_resilience::idempotency::IdempotencyConfig as _;
fn f218(_0: treewarden_resilience::idempotency::IdempotencyConfig, _1: usize) -> treewarden_resilience::idempotency::IdempotencyConfig { <treewarden_resilience::idempotency::IdempotencyConfig>::keys_max(_0, _1) }
fn f219(_0: treewarden_resilience::idempotency::IdempotencyConfig, _1: std::time::Duration) -> treewarden_resilience::idempotency::IdempotencyConfig { <treewarden_resilience::idempotency::IdempotencyConfig>::keep(_0, _1) }
fn f220<A: std::clone::Clone>(_0: treewarden_resilience::idempotency::IdempotencyConfig) -> std::result::Result<treewarden_resilience::idempotency::IdempotencyStore<A>, treewarden_resilience::ConfigError> { <treewarden_resilience::idempotency::IdempotencyConfig>::build::<A>(_0) }
fn f221(it: treewarden_resilience::idempotency::IdempotencyConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_resilience::idempotency::IdempotencyKey as _;
use treewarden_resilience::idempotency::IdempotencyStore as _;
fn f222<'this, A: std::clone::Clone>(_0: &'this treewarden_resilience::idempotency::IdempotencyStore<A>, _1: treewarden_resilience::IdempotencyKey, _2: u64, _3: std::time::Instant) -> treewarden_resilience::idempotency::Begin<A> where A:  { <treewarden_resilience::idempotency::IdempotencyStore<A>>::begin(_0, _1, _2, _3) }
fn f223<'this, A: std::clone::Clone>(_0: &'this treewarden_resilience::idempotency::IdempotencyStore<A>, _1: treewarden_resilience::IdempotencyKey) -> bool where A:  { <treewarden_resilience::idempotency::IdempotencyStore<A>>::forget(_0, _1) }
fn f224<'this, A: std::clone::Clone>(_0: &'this treewarden_resilience::idempotency::IdempotencyStore<A>) -> usize where A:  { <treewarden_resilience::idempotency::IdempotencyStore<A>>::len(_0) }
fn f225<'this, A: std::clone::Clone>(_0: &'this treewarden_resilience::idempotency::IdempotencyStore<A>) -> bool where A:  { <treewarden_resilience::idempotency::IdempotencyStore<A>>::is_empty(_0) }
fn f226<A: >(it: treewarden_resilience::idempotency::IdempotencyStore<A>) -> impl std::marker::Send + std::marker::Sync where A: std::marker::Sync + std::marker::Send, A:  { it }
fn f227<A: >(it: treewarden_resilience::idempotency::IdempotencyStore<A>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where A:  { it }
use treewarden_resilience::idempotency::Operation as _;
fn f228<A: >(_0: treewarden_resilience::idempotency::Operation<A>, _1: A, _2: std::time::Instant) where A:  { <treewarden_resilience::idempotency::Operation<A>>::finish(_0, _1, _2) }
fn f229<A: >(_0: treewarden_resilience::idempotency::Operation<A>) where A:  { <treewarden_resilience::idempotency::Operation<A>>::not_done(_0) }
fn f230<A: >(it: treewarden_resilience::idempotency::Operation<A>) -> impl std::marker::Send + std::marker::Sync where A: std::marker::Sync + std::marker::Send, A:  { it }
fn f231<A: >(it: treewarden_resilience::idempotency::Operation<A>) -> impl std::marker::Unpin where A:  { it }
fn f232<A: std::fmt::Debug>(it: treewarden_resilience::idempotency::Operation<A>) -> impl std::fmt::Debug where A:  { it }
use treewarden_resilience::limiter as _;
use treewarden_resilience::limiter::Algorithm as _;
fn f233(_increase: f64, _decrease: f64, _overloaded_after: std::option::Option<std::time::Duration>) -> treewarden_resilience::limiter::Algorithm { treewarden_resilience::limiter::Algorithm::Aimd { increase: _increase, decrease: _decrease, overloaded_after: _overloaded_after } }
fn f234(_tolerance: f64, _baseline_every: std::time::Duration) -> treewarden_resilience::limiter::Algorithm { treewarden_resilience::limiter::Algorithm::Gradient { tolerance: _tolerance, baseline_every: _baseline_every } }
fn f235(it: treewarden_resilience::limiter::Algorithm) { match it { treewarden_resilience::limiter::Algorithm::Aimd { .. } => {}, treewarden_resilience::limiter::Algorithm::Gradient { .. } => {} } }
fn f236() -> treewarden_resilience::limiter::Algorithm { <treewarden_resilience::limiter::Algorithm>::aimd() }
fn f237() -> treewarden_resilience::limiter::Algorithm { <treewarden_resilience::limiter::Algorithm>::gradient() }
fn f238(it: treewarden_resilience::limiter::Algorithm) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_resilience::limiter::InFlight as _;
fn f239(_0: treewarden_resilience::limiter::InFlight, _1: std::time::Instant) { <treewarden_resilience::limiter::InFlight>::success(_0, _1) }
fn f240(_0: treewarden_resilience::limiter::InFlight, _1: std::time::Instant) { <treewarden_resilience::limiter::InFlight>::overloaded(_0, _1) }
fn f241(it: treewarden_resilience::limiter::InFlight) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::limiter::LimitedError as _;
fn f242<E: >(_0: treewarden_resilience::limiter::Saturated) -> treewarden_resilience::limiter::LimitedError<E> { treewarden_resilience::limiter::LimitedError::Saturated { 0: _0 } }
fn f243<E: >(_0: E) -> treewarden_resilience::limiter::LimitedError<E> { treewarden_resilience::limiter::LimitedError::Failed { 0: _0 } }
fn f244<E: >(it: treewarden_resilience::limiter::LimitedError<E>) { match it { treewarden_resilience::limiter::LimitedError::Saturated { .. } => {}, treewarden_resilience::limiter::LimitedError::Failed { .. } => {} } }
fn f245<E: >(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f246<E: >(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f247<E: >(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f248<E: std::clone::Clone>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::clone::Clone where E:  { it }
fn f249<E: std::fmt::Debug>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::fmt::Debug where E:  { it }
fn f250<E: std::cmp::PartialEq>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f251<E: std::cmp::Eq>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::cmp::Eq where E:  { it }
fn f252<E: std::fmt::Display>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::fmt::Display where E:  { it }
fn f253<E: std::error::Error + 'static>(it: treewarden_resilience::limiter::LimitedError<E>) -> impl std::error::Error where E:  { it }
use treewarden_resilience::limiter::Limiter as _;
fn f254<'this>(_0: &'this treewarden_resilience::limiter::Limiter) -> u32 { <treewarden_resilience::limiter::Limiter>::limit(_0) }
fn f255<'this>(_0: &'this treewarden_resilience::limiter::Limiter) -> u32 { <treewarden_resilience::limiter::Limiter>::in_flight(_0) }
fn f256<'this>(_0: &'this treewarden_resilience::limiter::Limiter, _1: std::time::Instant) -> std::result::Result<treewarden_resilience::limiter::InFlight, treewarden_resilience::limiter::Saturated> { <treewarden_resilience::limiter::Limiter>::try_acquire(_0, _1) }
fn f257<'this>(_0: &'this treewarden_resilience::limiter::Limiter, _1: f64, _2: std::time::Instant) -> std::result::Result<treewarden_resilience::limiter::InFlight, treewarden_resilience::limiter::Saturated> { <treewarden_resilience::limiter::Limiter>::try_acquire_within(_0, _1, _2) }
async fn f258<'this, T: , E: >(_0: &'this treewarden_resilience::limiter::Limiter, _1: (impl std::ops::FnOnce(& E) -> bool), _2: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<T, treewarden_resilience::limiter::LimitedError<E>> { <treewarden_resilience::limiter::Limiter>::call::<T, E>(_0, _1, _2).await }
fn f259(it: treewarden_resilience::limiter::Limiter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::limiter::LimiterConfig as _;
fn f260(_0: treewarden_resilience::limiter::LimiterConfig, _1: treewarden_resilience::limiter::Algorithm) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::algorithm(_0, _1) }
fn f261(_0: treewarden_resilience::limiter::LimiterConfig, _1: u32) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::begin(_0, _1) }
fn f262(_0: treewarden_resilience::limiter::LimiterConfig, _1: u32, _2: u32) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::limits(_0, _1, _2) }
fn f263(_0: treewarden_resilience::limiter::LimiterConfig, _1: std::time::Duration) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::window(_0, _1) }
fn f264(_0: treewarden_resilience::limiter::LimiterConfig, _1: u32) -> treewarden_resilience::limiter::LimiterConfig { <treewarden_resilience::limiter::LimiterConfig>::window_calls_min(_0, _1) }
fn f265(_0: treewarden_resilience::limiter::LimiterConfig) -> std::result::Result<treewarden_resilience::limiter::Limiter, treewarden_resilience::ConfigError> { <treewarden_resilience::limiter::LimiterConfig>::build(_0) }
fn f266(it: treewarden_resilience::limiter::LimiterConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_resilience::limiter::Saturated as _;
fn f267(_in_flight: u32, _limit: u32) -> treewarden_resilience::limiter::Saturated { treewarden_resilience::limiter::Saturated { in_flight: _in_flight, limit: _limit } }
fn f268(it: treewarden_resilience::limiter::Saturated) -> u32 { it.in_flight }
fn f269(it: treewarden_resilience::limiter::Saturated) -> u32 { it.limit }
fn f270(it: treewarden_resilience::limiter::Saturated) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f271(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::limiter::Saturated> { it }
use treewarden_resilience::rate as _;
use treewarden_resilience::rate::Limited as _;
fn f272(_retry_after: std::time::Duration) -> treewarden_resilience::rate::Limited { treewarden_resilience::rate::Limited::NotYet { retry_after: _retry_after } }
fn f273(_weight: u32, _burst: u32) -> treewarden_resilience::rate::Limited { treewarden_resilience::rate::Limited::TooHeavy { weight: _weight, burst: _burst } }
fn f274(it: treewarden_resilience::rate::Limited) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f275(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::rate::Limited> { it }
use treewarden_resilience::rate::Rate as _;
fn f276<'this>(_0: &'this treewarden_resilience::rate::Rate, _1: u32, _2: std::time::Instant) -> std::result::Result<(), treewarden_resilience::rate::Limited> { <treewarden_resilience::rate::Rate>::try_acquire(_0, _1, _2) }
fn f277<'this>(_0: &'this treewarden_resilience::rate::Rate, _1: u32, _2: std::time::Duration, _3: std::time::Instant) -> std::result::Result<std::time::Duration, treewarden_resilience::rate::Limited> { <treewarden_resilience::rate::Rate>::reserve(_0, _1, _2, _3) }
async fn f278<'this>(_0: &'this treewarden_resilience::rate::Rate, _1: u32, _2: std::time::Duration) -> std::result::Result<(), treewarden_resilience::rate::Limited> { <treewarden_resilience::rate::Rate>::acquire(_0, _1, _2).await }
fn f279(it: treewarden_resilience::rate::Rate) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::rate::RateConfig as _;
fn f280(_0: u32, _1: std::time::Duration) -> treewarden_resilience::rate::RateConfig { <treewarden_resilience::rate::RateConfig>::new(_0, _1) }
fn f281(_0: treewarden_resilience::rate::RateConfig, _1: u32) -> treewarden_resilience::rate::RateConfig { <treewarden_resilience::rate::RateConfig>::burst(_0, _1) }
fn f282(_0: treewarden_resilience::rate::RateConfig) -> std::result::Result<treewarden_resilience::rate::Rate, treewarden_resilience::ConfigError> { <treewarden_resilience::rate::RateConfig>::build(_0) }
fn f283(it: treewarden_resilience::rate::RateConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::retry as _;
use treewarden_resilience::retry::Attempt as _;
fn f284(_number: u32, _key: std::option::Option<treewarden_resilience::IdempotencyKey>, _time_left: std::time::Duration) -> treewarden_resilience::retry::Attempt { treewarden_resilience::retry::Attempt { number: _number, key: _key, time_left: _time_left } }
fn f285(it: treewarden_resilience::retry::Attempt) -> u32 { it.number }
fn f286(it: treewarden_resilience::retry::Attempt) -> std::option::Option<treewarden_resilience::IdempotencyKey> { it.key }
fn f287(it: treewarden_resilience::retry::Attempt) -> std::time::Duration { it.time_left }
fn f288(it: treewarden_resilience::retry::Attempt) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::retry::Class as _;
fn f289() -> treewarden_resilience::retry::Class { treewarden_resilience::retry::Class::Permanent {  } }
fn f290() -> treewarden_resilience::retry::Class { treewarden_resilience::retry::Class::NotHandled {  } }
fn f291() -> treewarden_resilience::retry::Class { treewarden_resilience::retry::Class::MaybeHandled {  } }
fn f292(it: treewarden_resilience::retry::Class) { match it { treewarden_resilience::retry::Class::Permanent { .. } => {}, treewarden_resilience::retry::Class::NotHandled { .. } => {}, treewarden_resilience::retry::Class::MaybeHandled { .. } => {} } }
fn f293(_0: treewarden_resilience::retry::Class, _1: std::time::Duration) -> treewarden_resilience::retry::Failed { <treewarden_resilience::retry::Class>::after(_0, _1) }
fn f294(it: treewarden_resilience::retry::Class) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
fn f295(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::retry::Class> { it }
use treewarden_resilience::retry::Decision as _;
fn f296(_at: std::time::Instant) -> treewarden_resilience::retry::Decision { treewarden_resilience::retry::Decision::Retry { at: _at } }
fn f297(_0: treewarden_resilience::retry::GiveUp) -> treewarden_resilience::retry::Decision { treewarden_resilience::retry::Decision::GiveUp { 0: _0 } }
fn f298(it: treewarden_resilience::retry::Decision) { match it { treewarden_resilience::retry::Decision::Retry { .. } => {}, treewarden_resilience::retry::Decision::GiveUp { .. } => {} } }
fn f299(it: treewarden_resilience::retry::Decision) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_resilience::retry::Failed as _;
fn f300(_class: treewarden_resilience::retry::Class, _retry_after: std::option::Option<std::time::Duration>) -> treewarden_resilience::retry::Failed { treewarden_resilience::retry::Failed { class: _class, retry_after: _retry_after } }
fn f301(it: treewarden_resilience::retry::Failed) -> treewarden_resilience::retry::Class { it.class }
fn f302(it: treewarden_resilience::retry::Failed) -> std::option::Option<std::time::Duration> { it.retry_after }
fn f303(it: treewarden_resilience::retry::Failed) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<treewarden_resilience::retry::Class> + std::convert::From<treewarden_resilience::breaker::Rejected> + std::convert::From<treewarden_resilience::limiter::Saturated> + std::convert::From<treewarden_resilience::throttle::Throttled> + std::convert::From<treewarden_resilience::rate::Limited> + std::convert::From<treewarden_resilience::bulkhead::Full> + std::convert::From<treewarden_resilience::timeout::DeadlineOver> { it }
use treewarden_resilience::retry::GiveUp as _;
fn f304() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::Permanent {  } }
fn f305() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::NotIdempotent {  } }
fn f306() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::AttemptsExhausted {  } }
fn f307() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::Deadline {  } }
fn f308() -> treewarden_resilience::retry::GiveUp { treewarden_resilience::retry::GiveUp::BudgetExhausted {  } }
fn f309(it: treewarden_resilience::retry::GiveUp) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_resilience::retry::Idempotency as _;
fn f310() -> treewarden_resilience::retry::Idempotency { treewarden_resilience::retry::Idempotency::No {  } }
fn f311() -> treewarden_resilience::retry::Idempotency { treewarden_resilience::retry::Idempotency::Natural {  } }
fn f312(_0: treewarden_resilience::IdempotencyKey) -> treewarden_resilience::retry::Idempotency { treewarden_resilience::retry::Idempotency::Key { 0: _0 } }
fn f313(it: treewarden_resilience::retry::Idempotency) { match it { treewarden_resilience::retry::Idempotency::No { .. } => {}, treewarden_resilience::retry::Idempotency::Natural { .. } => {}, treewarden_resilience::retry::Idempotency::Key { .. } => {} } }
fn f314(_0: treewarden_resilience::retry::Idempotency) -> std::option::Option<treewarden_resilience::IdempotencyKey> { <treewarden_resilience::retry::Idempotency>::key(_0) }
fn f315(it: treewarden_resilience::retry::Idempotency) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_resilience::retry::Operation as _;
fn f316(_0: treewarden_resilience::retry::Operation, _1: std::time::Instant) -> treewarden_resilience::retry::Operation { <treewarden_resilience::retry::Operation>::not_after(_0, _1) }
fn f317<'this>(_0: &'this treewarden_resilience::retry::Operation) -> u32 { <treewarden_resilience::retry::Operation>::attempts(_0) }
fn f318<'this>(_0: &'this mut treewarden_resilience::retry::Operation, _1: std::time::Instant) -> std::result::Result<treewarden_resilience::retry::Attempt, treewarden_resilience::retry::GiveUp> { <treewarden_resilience::retry::Operation>::next_attempt(_0, _1) }
fn f319<'this>(_0: &'this mut treewarden_resilience::retry::Operation, _1: (impl std::convert::Into<treewarden_resilience::retry::Failed>), _2: std::time::Instant, _3: u64) -> treewarden_resilience::retry::Decision { <treewarden_resilience::retry::Operation>::fail(_0, _1, _2, _3) }
fn f320(it: treewarden_resilience::retry::Operation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::retry::Retry as _;
fn f321<'this>(_0: &'this treewarden_resilience::retry::Retry, _1: treewarden_resilience::retry::Idempotency, _2: std::time::Instant) -> treewarden_resilience::retry::Operation { <treewarden_resilience::retry::Retry>::begin(_0, _1, _2) }
async fn f322<'this, T: , E: , F: >(_0: &'this treewarden_resilience::retry::Retry, _1: treewarden_resilience::retry::Idempotency, _2: (impl std::ops::Fn(& E) -> treewarden_resilience::retry::Failed), _3: (impl std::ops::FnMut(treewarden_resilience::retry::Attempt) -> F)) -> std::result::Result<T, treewarden_resilience::retry::RetryError<E>> where F: std::future::Future<Output = std::result::Result<T, E>> { <treewarden_resilience::retry::Retry>::run::<T, E, F>(_0, _1, _2, _3).await }
async fn f323<'this, T: , E: , F: >(_0: &'this treewarden_resilience::retry::Retry, _1: treewarden_resilience::retry::Operation, _2: (impl std::ops::Fn(& E) -> treewarden_resilience::retry::Failed), _3: (impl std::ops::FnMut(treewarden_resilience::retry::Attempt) -> F)) -> std::result::Result<T, treewarden_resilience::retry::RetryError<E>> where F: std::future::Future<Output = std::result::Result<T, E>> { <treewarden_resilience::retry::Retry>::run_operation::<T, E, F>(_0, _1, _2, _3).await }
fn f324(it: treewarden_resilience::retry::Retry) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_resilience::retry::RetryConfig as _;
fn f325(_0: treewarden_resilience::retry::RetryConfig, _1: u32) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::attempts_max(_0, _1) }
fn f326(_0: treewarden_resilience::retry::RetryConfig, _1: std::time::Duration) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::deadline(_0, _1) }
fn f327(_0: treewarden_resilience::retry::RetryConfig, _1: std::time::Duration) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::attempt_timeout(_0, _1) }
fn f328(_0: treewarden_resilience::retry::RetryConfig, _1: treewarden_resilience::backoff::Backoff) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::backoff(_0, _1) }
fn f329(_0: treewarden_resilience::retry::RetryConfig, _1: std::sync::Arc<treewarden_resilience::budget::Budget>) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::budget(_0, _1) }
fn f330(_0: treewarden_resilience::retry::RetryConfig, _1: std::sync::Arc<treewarden_resilience::budget::Budget>) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::shared_budget(_0, _1) }
fn f331(_0: treewarden_resilience::retry::RetryConfig, _1: u64) -> treewarden_resilience::retry::RetryConfig { <treewarden_resilience::retry::RetryConfig>::seed(_0, _1) }
fn f332(_0: treewarden_resilience::retry::RetryConfig) -> std::result::Result<treewarden_resilience::retry::Retry, treewarden_resilience::ConfigError> { <treewarden_resilience::retry::RetryConfig>::build(_0) }
fn f333(it: treewarden_resilience::retry::RetryConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_resilience::retry::RetryError as _;
fn f334<E: >(_reason: treewarden_resilience::retry::GiveUp, _attempts: u32, _last: std::option::Option<E>) -> treewarden_resilience::retry::RetryError<E> { treewarden_resilience::retry::RetryError { reason: _reason, attempts: _attempts, last: _last } }
fn f335<E: >(it: treewarden_resilience::retry::RetryError<E>) -> treewarden_resilience::retry::GiveUp { it.reason }
fn f336<E: >(it: treewarden_resilience::retry::RetryError<E>) -> u32 { it.attempts }
fn f337<E: >(it: treewarden_resilience::retry::RetryError<E>) -> std::option::Option<E> { it.last }
fn f338<E: >(it: treewarden_resilience::retry::RetryError<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f339<E: >(it: treewarden_resilience::retry::RetryError<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f340<E: >(it: treewarden_resilience::retry::RetryError<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f341<E: std::clone::Clone>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::clone::Clone where E:  { it }
fn f342<E: std::fmt::Debug>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::fmt::Debug where E:  { it }
fn f343<E: std::cmp::PartialEq>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f344<E: std::cmp::Eq>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::cmp::Eq where E:  { it }
fn f345<E: std::fmt::Display>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::fmt::Display where E:  { it }
fn f346<E: std::error::Error + 'static>(it: treewarden_resilience::retry::RetryError<E>) -> impl std::error::Error where E:  { it }
use treewarden_resilience::throttle as _;
use treewarden_resilience::throttle::Throttle as _;
fn f347<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: std::time::Instant, _2: u64) -> std::result::Result<(), treewarden_resilience::throttle::Throttled> { <treewarden_resilience::throttle::Throttle>::admit(_0, _1, _2) }
fn f348<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: std::time::Instant) { <treewarden_resilience::throttle::Throttle>::accepted(_0, _1) }
fn f349<'this>(_0: &'this treewarden_resilience::throttle::Throttle, _1: std::time::Instant) -> f64 { <treewarden_resilience::throttle::Throttle>::rejection_probability(_0, _1) }
async fn f350<'this, T: , E: >(_0: &'this treewarden_resilience::throttle::Throttle, _1: (impl std::ops::FnOnce(& E) -> bool), _2: (impl std::future::Future<Output = std::result::Result<T, E>>)) -> std::result::Result<T, treewarden_resilience::throttle::ThrottleError<E>> { <treewarden_resilience::throttle::Throttle>::call::<T, E>(_0, _1, _2).await }
fn f351(it: treewarden_resilience::throttle::Throttle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_resilience::throttle::ThrottleConfig as _;
fn f352(_0: treewarden_resilience::throttle::ThrottleConfig, _1: f64) -> treewarden_resilience::throttle::ThrottleConfig { <treewarden_resilience::throttle::ThrottleConfig>::k(_0, _1) }
fn f353(_0: treewarden_resilience::throttle::ThrottleConfig, _1: std::time::Duration) -> treewarden_resilience::throttle::ThrottleConfig { <treewarden_resilience::throttle::ThrottleConfig>::window(_0, _1) }
fn f354(_0: treewarden_resilience::throttle::ThrottleConfig, _1: f64) -> treewarden_resilience::throttle::ThrottleConfig { <treewarden_resilience::throttle::ThrottleConfig>::probability_max(_0, _1) }
fn f355(_0: treewarden_resilience::throttle::ThrottleConfig, _1: u64) -> treewarden_resilience::throttle::ThrottleConfig { <treewarden_resilience::throttle::ThrottleConfig>::seed(_0, _1) }
fn f356(_0: treewarden_resilience::throttle::ThrottleConfig) -> std::result::Result<treewarden_resilience::throttle::Throttle, treewarden_resilience::ConfigError> { <treewarden_resilience::throttle::ThrottleConfig>::build(_0) }
fn f357(it: treewarden_resilience::throttle::ThrottleConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::default::Default { it }
use treewarden_resilience::throttle::ThrottleError as _;
fn f358<E: >(_0: treewarden_resilience::throttle::Throttled) -> treewarden_resilience::throttle::ThrottleError<E> { treewarden_resilience::throttle::ThrottleError::Throttled { 0: _0 } }
fn f359<E: >(_0: E) -> treewarden_resilience::throttle::ThrottleError<E> { treewarden_resilience::throttle::ThrottleError::Failed { 0: _0 } }
fn f360<E: >(it: treewarden_resilience::throttle::ThrottleError<E>) { match it { treewarden_resilience::throttle::ThrottleError::Throttled { .. } => {}, treewarden_resilience::throttle::ThrottleError::Failed { .. } => {} } }
fn f361<E: >(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::marker::Send where E: std::marker::Send, E:  { it }
fn f362<E: >(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::marker::Sync where E: std::marker::Sync, E:  { it }
fn f363<E: >(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::marker::Unpin where E: std::marker::Unpin, E:  { it }
fn f364<E: std::clone::Clone>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::clone::Clone where E:  { it }
fn f365<E: std::fmt::Debug>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::fmt::Debug where E:  { it }
fn f366<E: std::cmp::PartialEq>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::cmp::PartialEq where E:  { it }
fn f367<E: std::fmt::Display>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::fmt::Display where E:  { it }
fn f368<E: std::error::Error + 'static>(it: treewarden_resilience::throttle::ThrottleError<E>) -> impl std::error::Error where E:  { it }
use treewarden_resilience::throttle::Throttled as _;
fn f369(_probability: f64) -> treewarden_resilience::throttle::Throttled { treewarden_resilience::throttle::Throttled { probability: _probability } }
fn f370(it: treewarden_resilience::throttle::Throttled) -> f64 { it.probability }
fn f371(it: treewarden_resilience::throttle::Throttled) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::fmt::Display + std::error::Error { it }
fn f372(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::throttle::Throttled> { it }
use treewarden_resilience::timeout as _;
use treewarden_resilience::timeout::Deadline as _;
fn f373(_0: std::time::Instant) -> treewarden_resilience::timeout::Deadline { <treewarden_resilience::timeout::Deadline>::at(_0) }
fn f374(_0: std::time::Duration, _1: std::time::Instant) -> treewarden_resilience::timeout::Deadline { <treewarden_resilience::timeout::Deadline>::after(_0, _1) }
fn f375(_0: treewarden_resilience::timeout::Deadline) -> std::time::Instant { <treewarden_resilience::timeout::Deadline>::instant(_0) }
fn f376(_0: treewarden_resilience::timeout::Deadline, _1: std::time::Instant) -> std::time::Duration { <treewarden_resilience::timeout::Deadline>::remaining(_0, _1) }
fn f377(_0: treewarden_resilience::timeout::Deadline, _1: std::time::Instant) -> bool { <treewarden_resilience::timeout::Deadline>::is_over(_0, _1) }
fn f378(_0: treewarden_resilience::timeout::Deadline, _1: std::time::Duration, _2: std::time::Instant) -> treewarden_resilience::timeout::Deadline { <treewarden_resilience::timeout::Deadline>::at_most(_0, _1, _2) }
fn f379(_0: treewarden_resilience::timeout::Deadline, _1: std::time::Duration) -> treewarden_resilience::timeout::Deadline { <treewarden_resilience::timeout::Deadline>::keep_back(_0, _1) }
async fn f380<T: >(_0: treewarden_resilience::timeout::Deadline, _1: (impl std::future::Future<Output = T>)) -> std::result::Result<T, treewarden_resilience::timeout::DeadlineOver> { <treewarden_resilience::timeout::Deadline>::run::<T>(_0, _1).await }
fn f381(it: treewarden_resilience::timeout::Deadline) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_resilience::timeout::DeadlineOver as _;
fn f382(_begun: bool) -> treewarden_resilience::timeout::DeadlineOver { treewarden_resilience::timeout::DeadlineOver { begun: _begun } }
fn f383(it: treewarden_resilience::timeout::DeadlineOver) -> bool { it.begun }
fn f384(it: treewarden_resilience::timeout::DeadlineOver) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
fn f385(it: treewarden_resilience::retry::Failed) -> impl std::convert::From<treewarden_resilience::timeout::DeadlineOver> { it }
