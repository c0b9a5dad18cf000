//! What `treewarden_testkit` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_testkit::Crash as _;
fn f1() -> treewarden_testkit::Crash { treewarden_testkit::Crash::Panic {  } }
fn f2() -> treewarden_testkit::Crash { treewarden_testkit::Crash::Error {  } }
fn f3(it: treewarden_testkit::Crash) { match it { treewarden_testkit::Crash::Panic { .. } => {}, treewarden_testkit::Crash::Error { .. } => {} } }
fn f4(it: treewarden_testkit::Crash) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_testkit::DeadLetterProbe as _;
fn f5(_0: & treewarden_runtime::System) -> treewarden_testkit::DeadLetterProbe { <treewarden_testkit::DeadLetterProbe>::new(_0) }
fn f6<'this>(_0: &'this mut treewarden_testkit::DeadLetterProbe, _1: std::time::Duration, _2: treewarden_runtime::DeadLetterReason) -> (impl std::future::Future<Output = treewarden_runtime::DeadLetter>) { <treewarden_testkit::DeadLetterProbe>::expect(_0, _1, _2) }
fn f7<'this>(_0: &'this mut treewarden_testkit::DeadLetterProbe, _1: std::time::Duration) -> (impl std::future::Future<Output = ()>) { <treewarden_testkit::DeadLetterProbe>::expect_nothing(_0, _1) }
fn f8(it: treewarden_testkit::DeadLetterProbe) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_testkit::Env as _;
fn f9<'this>(_0: &'this treewarden_testkit::Env) -> u64 { <treewarden_testkit::Env>::seed(_0) }
fn f10<'this>(_0: &'this treewarden_testkit::Env) -> &'this treewarden_runtime::System { <treewarden_testkit::Env>::system(_0) }
fn f11<'this>(_0: &'this treewarden_testkit::Env) -> treewarden_runtime::System { <treewarden_testkit::Env>::another_system(_0) }
fn f12<'this, F: >(_0: &'this treewarden_testkit::Env, _1: F) -> tokio::task::JoinHandle<F::Output> where F: std::future::Future<Output: std::marker::Send + 'static> + std::marker::Send + 'static { <treewarden_testkit::Env>::spawn::<F>(_0, _1) }
fn f13<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_testkit::Env) -> treewarden_testkit::FaultPlan<M> { <treewarden_testkit::Env>::faults::<M>(_0) }
fn f14<'this>(_0: &'this treewarden_testkit::Env) -> u64 { <treewarden_testkit::Env>::random(_0) }
async fn f15<'this>(_0: &'this treewarden_testkit::Env) { <treewarden_testkit::Env>::yield_now(_0).await }
fn f16<'this>(_0: &'this treewarden_testkit::Env, _1: (impl std::convert::Into<std::string::String>)) { <treewarden_testkit::Env>::note(_0, _1) }
fn f17<'this>(_0: &'this treewarden_testkit::Env) -> std::vec::Vec<std::string::String> { <treewarden_testkit::Env>::notes(_0) }
fn f18(it: treewarden_testkit::Env) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_testkit::Failed as _;
fn f19(_0: std::string::String) -> treewarden_testkit::Failed { treewarden_testkit::Failed::Panicked { 0: _0 } }
fn f20(_0: std::string::String) -> treewarden_testkit::Failed { treewarden_testkit::Failed::TaskPanicked { 0: _0 } }
fn f21(_0: std::time::Duration) -> treewarden_testkit::Failed { treewarden_testkit::Failed::OutOfTime { 0: _0 } }
fn f22(_0: u64) -> treewarden_testkit::Failed { treewarden_testkit::Failed::OutOfTurns { 0: _0 } }
fn f23(it: treewarden_testkit::Failed) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_testkit::Fault as _;
fn f24(_0: std::time::Duration) -> treewarden_testkit::Fault { treewarden_testkit::Fault::Delayed { 0: _0 } }
fn f25() -> treewarden_testkit::Fault { treewarden_testkit::Fault::Dropped {  } }
fn f26() -> treewarden_testkit::Fault { treewarden_testkit::Fault::Lost {  } }
fn f27() -> treewarden_testkit::Fault { treewarden_testkit::Fault::Duplicated {  } }
fn f28(_0: treewarden_testkit::Crash) -> treewarden_testkit::Fault { treewarden_testkit::Fault::Crashed { 0: _0 } }
fn f29(_0: treewarden_testkit::Crash) -> treewarden_testkit::Fault { treewarden_testkit::Fault::CrashedAfter { 0: _0 } }
fn f30() -> treewarden_testkit::Fault { treewarden_testkit::Fault::StartFailed {  } }
fn f31() -> treewarden_testkit::Fault { treewarden_testkit::Fault::NotAccepted {  } }
fn f32(it: treewarden_testkit::Fault) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_testkit::FaultPlan as _;
fn f33<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_testkit::FaultPlan<M>, _1: & treewarden_runtime::System, _2: & treewarden_runtime::ActorRef<M>) -> treewarden_runtime::ActorRef<M> where M:  { <treewarden_testkit::FaultPlan<M>>::between(_0, _1, _2) }
fn f34<M: std::marker::Send + 'static>(_0: u64) -> treewarden_testkit::FaultPlan<M> where M:  { <treewarden_testkit::FaultPlan<M>>::seeded(_0) }
fn f35<M: std::marker::Send + 'static>(_0: treewarden_testkit::FaultPlan<M>, _1: treewarden_testkit::When<M>, _2: std::time::Duration) -> treewarden_testkit::FaultPlan<M> where M:  { <treewarden_testkit::FaultPlan<M>>::delay(_0, _1, _2) }
fn f36<M: std::marker::Send + 'static>(_0: treewarden_testkit::FaultPlan<M>, _1: treewarden_testkit::When<M>, _2: std::time::Duration) -> treewarden_testkit::FaultPlan<M> where M:  { <treewarden_testkit::FaultPlan<M>>::jitter(_0, _1, _2) }
fn f37<M: std::marker::Send + 'static>(_0: treewarden_testkit::FaultPlan<M>, _1: treewarden_testkit::When<M>) -> treewarden_testkit::FaultPlan<M> where M:  { <treewarden_testkit::FaultPlan<M>>::drop(_0, _1) }
fn f38<M: std::marker::Send + 'static>(_0: treewarden_testkit::FaultPlan<M>, _1: treewarden_testkit::When<M>) -> treewarden_testkit::FaultPlan<M> where M:  { <treewarden_testkit::FaultPlan<M>>::lose(_0, _1) }
fn f39<M: std::marker::Send + 'static>(_0: treewarden_testkit::FaultPlan<M>, _1: treewarden_testkit::When<M>) -> treewarden_testkit::FaultPlan<M> where M: , M: std::clone::Clone { <treewarden_testkit::FaultPlan<M>>::duplicate(_0, _1) }
fn f40<M: std::marker::Send + 'static>(_0: treewarden_testkit::FaultPlan<M>, _1: treewarden_testkit::When<M>, _2: treewarden_testkit::Crash) -> treewarden_testkit::FaultPlan<M> where M:  { <treewarden_testkit::FaultPlan<M>>::crash(_0, _1, _2) }
fn f41<M: std::marker::Send + 'static>(_0: treewarden_testkit::FaultPlan<M>, _1: treewarden_testkit::When<M>, _2: treewarden_testkit::Crash) -> treewarden_testkit::FaultPlan<M> where M:  { <treewarden_testkit::FaultPlan<M>>::crash_after(_0, _1, _2) }
fn f42<M: std::marker::Send + 'static>(_0: treewarden_testkit::FaultPlan<M>, _1: (impl std::ops::RangeBounds<u64>)) -> treewarden_testkit::FaultPlan<M> where M:  { <treewarden_testkit::FaultPlan<M>>::fail_starts(_0, _1) }
fn f43<'this, M: std::marker::Send + 'static, A: treewarden_runtime::Actor<Msg = M>>(_0: &'this treewarden_testkit::FaultPlan<M>, _1: A) -> treewarden_testkit::Faulty<A> where M:  { <treewarden_testkit::FaultPlan<M>>::wrap::<A>(_0, _1) }
fn f44<'this, M: std::marker::Send + 'static, A: , F: , Fut: >(_0: &'this treewarden_testkit::FaultPlan<M>, _1: F) -> (impl std::ops::FnMut(treewarden_runtime::Init<M>) -> treewarden_testkit::FaultyStart<A> + std::marker::Send + 'static) where M: , A: treewarden_runtime::Actor<Msg = M>, F: std::ops::FnMut(treewarden_runtime::Init<M>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_testkit::FaultPlan<M>>::factory::<A, F, Fut>(_0, _1) }
fn f45<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_testkit::FaultPlan<M>) -> std::vec::Vec<treewarden_testkit::Injected> where M:  { <treewarden_testkit::FaultPlan<M>>::injected(_0) }
fn f46<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_testkit::FaultPlan<M>, _1: (impl std::ops::FnMut(& treewarden_testkit::Fault) -> bool)) -> usize where M:  { <treewarden_testkit::FaultPlan<M>>::count(_0, _1) }
fn f47<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_testkit::FaultPlan<M>) -> u64 where M:  { <treewarden_testkit::FaultPlan<M>>::messages(_0) }
fn f48<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_testkit::FaultPlan<M>) -> std::vec::Vec<M> where M:  { <treewarden_testkit::FaultPlan<M>>::take_lost(_0) }
fn f49<M: >(it: treewarden_testkit::FaultPlan<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f50<M: >(it: treewarden_testkit::FaultPlan<M>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where M:  { it }
use treewarden_testkit::Faulty as _;
fn f51<A: >(it: treewarden_testkit::Faulty<A>) -> impl std::marker::Send where A: treewarden_runtime::Actor { it }
fn f52<A: >(it: treewarden_testkit::Faulty<A>) -> impl std::marker::Sync where A: std::marker::Sync, A: treewarden_runtime::Actor { it }
fn f53<A: >(it: treewarden_testkit::Faulty<A>) -> impl std::marker::Unpin where A: std::marker::Unpin, A: treewarden_runtime::Actor { it }
fn f54<A: treewarden_runtime::Actor>(it: treewarden_testkit::Faulty<A>) -> impl treewarden_runtime::Actor<Msg = <A as treewarden_runtime::Actor>::Msg, Error = treewarden_runtime::Failure> + std::fmt::Debug where A: treewarden_runtime::Actor { it }
use treewarden_testkit::FaultyStart as _;
use treewarden_testkit::Injected as _;
fn f55(_fault: treewarden_testkit::Fault, _nth: u64, _label: &'static str, _path: std::sync::Arc<str>, _incarnation: u64) -> treewarden_testkit::Injected { treewarden_testkit::Injected { fault: _fault, nth: _nth, label: _label, path: _path, incarnation: _incarnation } }
fn f56(it: treewarden_testkit::Injected) -> treewarden_testkit::Fault { it.fault }
fn f57(it: treewarden_testkit::Injected) -> u64 { it.nth }
fn f58(it: treewarden_testkit::Injected) -> &'static str { it.label }
fn f59(it: treewarden_testkit::Injected) -> std::sync::Arc<str> { it.path }
fn f60(it: treewarden_testkit::Injected) -> u64 { it.incarnation }
fn f61(it: treewarden_testkit::Injected) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_testkit::Probe as _;
fn f62<M: std::marker::Send + 'static>(_0: & treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_testkit::Probe<M> where M:  { <treewarden_testkit::Probe<M>>::spawn(_0, _1) }
fn f63<M: std::marker::Send + 'static>(_0: & treewarden_runtime::System) -> treewarden_testkit::Probe<M> where M:  { <treewarden_testkit::Probe<M>>::nameless(_0) }
fn f64<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_testkit::Probe<M>) -> treewarden_runtime::ActorRef<M> where M:  { <treewarden_testkit::Probe<M>>::actor_ref(_0) }
fn f65<'this, M: std::marker::Send + 'static, T: std::marker::Send + 'static>(_0: &'this treewarden_testkit::Probe<M>) -> treewarden_runtime::Recipient<T> where M: , M: std::convert::From<T> { <treewarden_testkit::Probe<M>>::recipient::<T>(_0) }
fn f66<'this, M: std::marker::Send + 'static>(_0: &'this mut treewarden_testkit::Probe<M>) -> std::option::Option<M> where M:  { <treewarden_testkit::Probe<M>>::take(_0) }
fn f67<'this, M: std::fmt::Debug + std::marker::Send + 'static>(_0: &'this mut treewarden_testkit::Probe<M>, _1: std::time::Duration) -> (impl std::future::Future<Output = M>) where M:  { <treewarden_testkit::Probe<M>>::expect(_0, _1) }
fn f68<'this, M: std::fmt::Debug + std::marker::Send + 'static>(_0: &'this mut treewarden_testkit::Probe<M>, _1: std::time::Duration, _2: (impl std::ops::FnMut(& M) -> bool)) -> (impl std::future::Future<Output = M>) where M:  { <treewarden_testkit::Probe<M>>::expect_where(_0, _1, _2) }
fn f69<'this, M: std::fmt::Debug + std::marker::Send + 'static, T: >(_0: &'this mut treewarden_testkit::Probe<M>, _1: std::time::Duration, _2: (impl std::ops::FnMut(M) -> std::result::Result<T, M>)) -> (impl std::future::Future<Output = T>) where M:  { <treewarden_testkit::Probe<M>>::expect_map::<T>(_0, _1, _2) }
fn f70<'this, M: std::fmt::Debug + std::marker::Send + 'static>(_0: &'this mut treewarden_testkit::Probe<M>, _1: std::time::Duration, _2: (impl std::iter::IntoIterator<Item = M>)) -> (impl std::future::Future<Output = ()>) where M: , M: std::cmp::PartialEq { <treewarden_testkit::Probe<M>>::expect_in_order(_0, _1, _2) }
fn f71<'this, M: std::fmt::Debug + std::marker::Send + 'static>(_0: &'this mut treewarden_testkit::Probe<M>, _1: std::time::Duration) -> (impl std::future::Future<Output = ()>) where M:  { <treewarden_testkit::Probe<M>>::expect_nothing(_0, _1) }
fn f72<M: >(it: treewarden_testkit::Probe<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f73<M: >(it: treewarden_testkit::Probe<M>) -> impl std::marker::Unpin + std::fmt::Debug where M:  { it }
use treewarden_testkit::Run as _;
fn f74(_seed: u64, _turns: u64, _fingerprint: u64, _notes: std::vec::Vec<std::string::String>, _failed: std::option::Option<treewarden_testkit::Failed>) -> treewarden_testkit::Run { treewarden_testkit::Run { seed: _seed, turns: _turns, fingerprint: _fingerprint, notes: _notes, failed: _failed } }
fn f75(it: treewarden_testkit::Run) -> u64 { it.seed }
fn f76(it: treewarden_testkit::Run) -> u64 { it.turns }
fn f77(it: treewarden_testkit::Run) -> u64 { it.fingerprint }
fn f78(it: treewarden_testkit::Run) -> std::vec::Vec<std::string::String> { it.notes }
fn f79(it: treewarden_testkit::Run) -> std::option::Option<treewarden_testkit::Failed> { it.failed }
fn f80(it: treewarden_testkit::Run) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_testkit::Seeds as _;
fn f81(_0: u64) -> treewarden_testkit::Seeds { <treewarden_testkit::Seeds>::first(_0) }
fn f82(_0: std::ops::Range<u64>) -> treewarden_testkit::Seeds { <treewarden_testkit::Seeds>::range(_0) }
fn f83(_0: treewarden_testkit::Seeds, _1: std::time::Duration) -> treewarden_testkit::Seeds { <treewarden_testkit::Seeds>::time_max(_0, _1) }
fn f84(_0: treewarden_testkit::Seeds, _1: u64) -> treewarden_testkit::Seeds { <treewarden_testkit::Seeds>::turns_max(_0, _1) }
fn f85<F: , Fut: >(_0: treewarden_testkit::Seeds, _1: F) where F: std::ops::Fn(treewarden_testkit::Env) -> Fut, Fut: std::future::Future<Output = ()> + std::marker::Send + 'static { <treewarden_testkit::Seeds>::run::<F, Fut>(_0, _1) }
fn f86<'this, F: , Fut: >(_0: &'this treewarden_testkit::Seeds, _1: F) -> std::option::Option<treewarden_testkit::Run> where F: std::ops::Fn(treewarden_testkit::Env) -> Fut, Fut: std::future::Future<Output = ()> + std::marker::Send + 'static { <treewarden_testkit::Seeds>::find_failure::<F, Fut>(_0, _1) }
fn f87<'this, F: , Fut: >(_0: &'this treewarden_testkit::Seeds, _1: F) -> (impl std::iter::Iterator<Item = treewarden_testkit::Run> + use<F, Fut>) where F: std::ops::Fn(treewarden_testkit::Env) -> Fut, Fut: std::future::Future<Output = ()> + std::marker::Send + 'static { <treewarden_testkit::Seeds>::runs::<F, Fut>(_0, _1) }
fn f88(it: treewarden_testkit::Seeds) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_testkit::When as _;
fn f89<M: >(_0: u64) -> treewarden_testkit::When<M> where M:  { <treewarden_testkit::When<M>>::nth(_0) }
fn f90<M: >(_0: u64) -> treewarden_testkit::When<M> where M:  { <treewarden_testkit::When<M>>::every(_0) }
fn f91<M: >(_0: f64) -> treewarden_testkit::When<M> where M:  { <treewarden_testkit::When<M>>::chance(_0) }
fn f92<M: >(_0: treewarden_testkit::When<M>, _1: (impl std::ops::Fn(& M) -> bool + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_testkit::When<M> where M:  { <treewarden_testkit::When<M>>::of(_0, _1) }
fn f93<M: >(it: treewarden_testkit::When<M>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug where M:  { it }
use treewarden_testkit::expect_end as _;
fn f94<M: std::marker::Send + 'static>(_0: & treewarden_runtime::ActorRef<M>, _1: std::time::Duration) -> (impl std::future::Future<Output = treewarden_runtime::ExitReason> + use<M>) { treewarden_testkit::expect_end::<M>(_0, _1) }
use treewarden_testkit::run as _;
fn f95<F: , Fut: >(_0: u64, _1: F) where F: std::ops::Fn(treewarden_testkit::Env) -> Fut, Fut: std::future::Future<Output = ()> + std::marker::Send + 'static { treewarden_testkit::run::<F, Fut>(_0, _1) }
use treewarden_testkit::settle as _;
async fn f96() { treewarden_testkit::settle().await }
