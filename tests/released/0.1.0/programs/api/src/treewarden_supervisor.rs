//! What `treewarden_supervisor` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_supervisor::AdminError as _;
fn f1<R: >(_0: treewarden_supervisor::ChildKey) -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::AlreadyStarted { 0: _0 } }
fn f2<R: >() -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::AlreadyPresent {  } }
fn f3<R: >() -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::Running {  } }
fn f4<R: >() -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::Restarting {  } }
fn f5<R: >() -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::NotFound {  } }
fn f6<R: >() -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::Dynamic {  } }
fn f7<R: >() -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::MaxChildren {  } }
fn f8<R: >(_0: R) -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::StartFailed { 0: _0 } }
fn f9<R: >() -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::Declined {  } }
fn f10<R: >(_0: treewarden_supervisor::SpecError) -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::Invalid { 0: _0 } }
fn f11<R: >() -> treewarden_supervisor::AdminError<R> { treewarden_supervisor::AdminError::ShuttingDown {  } }
fn f12<R: >(it: treewarden_supervisor::AdminError<R>) -> impl std::marker::Send where R: std::marker::Send, R:  { it }
fn f13<R: >(it: treewarden_supervisor::AdminError<R>) -> impl std::marker::Sync where R: std::marker::Sync, R:  { it }
fn f14<R: >(it: treewarden_supervisor::AdminError<R>) -> impl std::marker::Unpin where R: std::marker::Unpin, R:  { it }
fn f15<R: std::clone::Clone>(it: treewarden_supervisor::AdminError<R>) -> impl std::clone::Clone where R:  { it }
fn f16<R: std::fmt::Debug>(it: treewarden_supervisor::AdminError<R>) -> impl std::fmt::Debug where R:  { it }
fn f17<R: std::cmp::PartialEq>(it: treewarden_supervisor::AdminError<R>) -> impl std::cmp::PartialEq where R:  { it }
fn f18<R: std::fmt::Display>(it: treewarden_supervisor::AdminError<R>) -> impl std::fmt::Display where R:  { it }
fn f19<R: std::fmt::Debug + std::fmt::Display>(it: treewarden_supervisor::AdminError<R>) -> impl std::error::Error where R:  { it }
use treewarden_supervisor::AutoShutdown as _;
fn f20() -> treewarden_supervisor::AutoShutdown { treewarden_supervisor::AutoShutdown::Never {  } }
fn f21() -> treewarden_supervisor::AutoShutdown { treewarden_supervisor::AutoShutdown::AnySignificant {  } }
fn f22() -> treewarden_supervisor::AutoShutdown { treewarden_supervisor::AutoShutdown::AllSignificant {  } }
fn f23(it: treewarden_supervisor::AutoShutdown) { match it { treewarden_supervisor::AutoShutdown::Never { .. } => {}, treewarden_supervisor::AutoShutdown::AnySignificant { .. } => {}, treewarden_supervisor::AutoShutdown::AllSignificant { .. } => {} } }
fn f24(_0: treewarden_supervisor::AutoShutdown, _1: bool, _2: usize) -> bool { <treewarden_supervisor::AutoShutdown>::ends_with(_0, _1, _2) }
fn f25(it: treewarden_supervisor::AutoShutdown) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_supervisor::Autoscale as _;
fn f26(_0: usize, _1: usize) -> treewarden_supervisor::Autoscale { <treewarden_supervisor::Autoscale>::between(_0, _1) }
fn f27(_0: treewarden_supervisor::Autoscale, _1: f64) -> treewarden_supervisor::Autoscale { <treewarden_supervisor::Autoscale>::target(_0, _1) }
fn f28(_0: treewarden_supervisor::Autoscale, _1: std::time::Duration) -> treewarden_supervisor::Autoscale { <treewarden_supervisor::Autoscale>::every(_0, _1) }
fn f29(_0: treewarden_supervisor::Autoscale, _1: std::time::Duration) -> treewarden_supervisor::Autoscale { <treewarden_supervisor::Autoscale>::grow_pause(_0, _1) }
fn f30(_0: treewarden_supervisor::Autoscale, _1: std::time::Duration) -> treewarden_supervisor::Autoscale { <treewarden_supervisor::Autoscale>::cool_down(_0, _1) }
fn f31(it: treewarden_supervisor::Autoscale) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_supervisor::Backoff as _;
fn f32(_first: std::time::Duration, _cap: std::time::Duration, _factor: f64, _jitter: f64, _reset_after: std::time::Duration, _max_consecutive: std::option::Option<u32>, _give_up_after: std::option::Option<std::time::Duration>) -> treewarden_supervisor::Backoff { treewarden_supervisor::Backoff { first: _first, cap: _cap, factor: _factor, jitter: _jitter, reset_after: _reset_after, max_consecutive: _max_consecutive, give_up_after: _give_up_after } }
fn f33(it: treewarden_supervisor::Backoff) -> std::time::Duration { it.first }
fn f34(it: treewarden_supervisor::Backoff) -> std::time::Duration { it.cap }
fn f35(it: treewarden_supervisor::Backoff) -> f64 { it.factor }
fn f36(it: treewarden_supervisor::Backoff) -> f64 { it.jitter }
fn f37(it: treewarden_supervisor::Backoff) -> std::time::Duration { it.reset_after }
fn f38(it: treewarden_supervisor::Backoff) -> std::option::Option<u32> { it.max_consecutive }
fn f39(it: treewarden_supervisor::Backoff) -> std::option::Option<std::time::Duration> { it.give_up_after }
fn f40(_0: std::time::Duration, _1: std::time::Duration) -> treewarden_supervisor::Backoff { <treewarden_supervisor::Backoff>::exponential(_0, _1) }
fn f41(_0: std::time::Duration) -> treewarden_supervisor::Backoff { <treewarden_supervisor::Backoff>::constant(_0) }
fn f42(_0: treewarden_supervisor::Backoff, _1: f64) -> treewarden_supervisor::Backoff { <treewarden_supervisor::Backoff>::factor(_0, _1) }
fn f43(_0: treewarden_supervisor::Backoff, _1: f64) -> treewarden_supervisor::Backoff { <treewarden_supervisor::Backoff>::jitter(_0, _1) }
fn f44(_0: treewarden_supervisor::Backoff, _1: std::time::Duration) -> treewarden_supervisor::Backoff { <treewarden_supervisor::Backoff>::reset_after(_0, _1) }
fn f45(_0: treewarden_supervisor::Backoff, _1: u32) -> treewarden_supervisor::Backoff { <treewarden_supervisor::Backoff>::max_consecutive(_0, _1) }
fn f46(_0: treewarden_supervisor::Backoff, _1: std::time::Duration) -> treewarden_supervisor::Backoff { <treewarden_supervisor::Backoff>::give_up_after(_0, _1) }
fn f47<'this>(_0: &'this treewarden_supervisor::Backoff, _1: u32, _2: u64) -> std::time::Duration { <treewarden_supervisor::Backoff>::delay(_0, _1, _2) }
fn f48(it: treewarden_supervisor::Backoff) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_supervisor::BlockingContext as _;
fn f49<'this>(_0: &'this treewarden_supervisor::BlockingContext) { <treewarden_supervisor::BlockingContext>::ready(_0) }
fn f50<'this>(_0: &'this treewarden_supervisor::BlockingContext) -> bool { <treewarden_supervisor::BlockingContext>::is_cancelled(_0) }
fn f51<'this>(_0: &'this treewarden_supervisor::BlockingContext) -> &'this crossbeam_channel::Receiver<std::convert::Infallible> { <treewarden_supervisor::BlockingContext>::cancelled(_0) }
fn f52<'this, T: , E: >(_0: &'this treewarden_supervisor::BlockingContext, _1: & crossbeam_channel::Receiver<T>, _2: (impl std::ops::FnMut(T) -> std::result::Result<(), E>)) -> std::result::Result<(), E> { <treewarden_supervisor::BlockingContext>::each::<T, E>(_0, _1, _2) }
fn f53<'this>(_0: &'this treewarden_supervisor::BlockingContext) -> u64 { <treewarden_supervisor::BlockingContext>::incarnation(_0) }
fn f54<'this>(_0: &'this treewarden_supervisor::BlockingContext) -> std::option::Option<&'this treewarden_runtime::ExitReason> { <treewarden_supervisor::BlockingContext>::last_exit(_0) }
fn f55<'this>(_0: &'this treewarden_supervisor::BlockingContext) -> &'this std::sync::Arc<str> { <treewarden_supervisor::BlockingContext>::path(_0) }
fn f56<'this>(_0: &'this treewarden_supervisor::BlockingContext) -> &'this treewarden_runtime::System { <treewarden_supervisor::BlockingContext>::system(_0) }
fn f57(it: treewarden_supervisor::BlockingContext) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_supervisor::CallError as _;
use treewarden_supervisor::Changed as _;
fn f58(_changed: std::vec::Vec<std::sync::Arc<str>>, _missing: std::vec::Vec<std::sync::Arc<str>>, _kept: std::vec::Vec<std::sync::Arc<str>>) -> treewarden_supervisor::Changed { treewarden_supervisor::Changed { changed: _changed, missing: _missing, kept: _kept } }
fn f59(it: treewarden_supervisor::Changed) -> std::vec::Vec<std::sync::Arc<str>> { it.changed }
fn f60(it: treewarden_supervisor::Changed) -> std::vec::Vec<std::sync::Arc<str>> { it.missing }
fn f61(it: treewarden_supervisor::Changed) -> std::vec::Vec<std::sync::Arc<str>> { it.kept }
fn f62(it: treewarden_supervisor::Changed) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_supervisor::Child as _;
fn f63<A: , F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Child where A: treewarden_runtime::Actor, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_supervisor::Child>::actor::<A, F, Fut>(_0, _1) }
fn f64<A: , F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Child where A: treewarden_runtime::Actor, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<std::option::Option<A>, A::Error>> + std::marker::Send + 'static { <treewarden_supervisor::Child>::actor_or_ignore::<A, F, Fut>(_0, _1) }
fn f65<F: , Fut: , E: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Child where F: std::ops::FnMut(treewarden_supervisor::TaskContext) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<(), E>> + std::marker::Send + 'static, E: std::convert::Into<treewarden_runtime::Failure> { <treewarden_supervisor::Child>::task::<F, Fut, E>(_0, _1) }
fn f66<F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Child where F: std::ops::FnMut() -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = ()> + std::marker::Send + 'static { <treewarden_supervisor::Child>::future::<F, Fut>(_0, _1) }
fn f67<F: , E: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Child where F: std::ops::Fn(& treewarden_supervisor::BlockingContext) -> std::result::Result<(), E> + std::marker::Send + std::marker::Sync + 'static, E: std::convert::Into<treewarden_runtime::Failure> { <treewarden_supervisor::Child>::blocking::<F, E>(_0, _1) }
fn f68<F: , Fut: , E: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Child where F: std::ops::FnMut(ractor::ActorCell) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<ractor::ActorCell, E>> + std::marker::Send + 'static, E: std::convert::Into<treewarden_runtime::Failure> { <treewarden_supervisor::Child>::ractor::<F, Fut, E>(_0, _1) }
fn f69<F: , E: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Child where F: std::ops::FnMut() -> tokio::task::JoinHandle<std::result::Result<(), E>> + std::marker::Send + 'static, E: std::convert::Into<treewarden_runtime::Failure> + std::marker::Send + 'static { <treewarden_supervisor::Child>::join_handle::<F, E>(_0, _1) }
fn f70(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: treewarden_supervisor::Process) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::process(_0, _1) }
fn f71<F: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Child where F: std::ops::Fn(treewarden_supervisor::ChildPlace) -> std::result::Result<std::boxed::Box<(dyn treewarden_supervisor::ChildKind)>, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static { <treewarden_supervisor::Child>::custom::<F>(_0, _1) }
fn f72(_0: treewarden_supervisor::Child, _1: treewarden_supervisor::Restart) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::restart(_0, _1) }
fn f73(_0: treewarden_supervisor::Child, _1: treewarden_supervisor::Shutdown) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::shutdown(_0, _1) }
fn f74(_0: treewarden_supervisor::Child, _1: treewarden_supervisor::Backoff) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::backoff(_0, _1) }
fn f75(_0: treewarden_supervisor::Child, _1: bool) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::significant(_0, _1) }
fn f76(_0: treewarden_supervisor::Child, _1: std::time::Duration) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::start_timeout(_0, _1) }
fn f77(_0: treewarden_supervisor::Child, _1: treewarden_supervisor::QueueFate) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::queue_on_own_restart(_0, _1) }
fn f78(_0: treewarden_supervisor::Child, _1: treewarden_supervisor::QueueFate) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::queue_on_group_restart(_0, _1) }
fn f79(_0: treewarden_supervisor::Child, _1: treewarden_runtime::Mailbox) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::mailbox(_0, _1) }
fn f80(_0: treewarden_supervisor::Child, _1: treewarden_runtime::Placement) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::placement(_0, _1) }
fn f81(_0: treewarden_supervisor::Child, _1: bool) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::drain(_0, _1) }
fn f82(_0: treewarden_supervisor::Child, _1: treewarden_runtime::HandlerBudget) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::handler_budget(_0, _1) }
fn f83<'this>(_0: &'this treewarden_supervisor::Child) -> &'this std::sync::Arc<str> { <treewarden_supervisor::Child>::id(_0) }
fn f84(it: treewarden_supervisor::Child) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::convert::From<treewarden_supervisor::Supervisor> + std::fmt::Debug { it }
use treewarden_supervisor::ChildCounts as _;
fn f85(_specs: usize, _active: usize, _supervisors: usize, _workers: usize) -> treewarden_supervisor::ChildCounts { treewarden_supervisor::ChildCounts { specs: _specs, active: _active, supervisors: _supervisors, workers: _workers } }
fn f86(it: treewarden_supervisor::ChildCounts) -> usize { it.specs }
fn f87(it: treewarden_supervisor::ChildCounts) -> usize { it.active }
fn f88(it: treewarden_supervisor::ChildCounts) -> usize { it.supervisors }
fn f89(it: treewarden_supervisor::ChildCounts) -> usize { it.workers }
fn f90(it: treewarden_supervisor::ChildCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_supervisor::ChildHandle as _;
fn f91<'this>(_0: &'this treewarden_supervisor::ChildHandle) -> treewarden_supervisor::ChildKey { <treewarden_supervisor::ChildHandle>::key(_0) }
fn f92<'this>(_0: &'this treewarden_supervisor::ChildHandle) -> &'this std::sync::Arc<str> { <treewarden_supervisor::ChildHandle>::path(_0) }
fn f93<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::ChildHandle) -> std::result::Result<treewarden_runtime::ActorRef<M>, treewarden_runtime::LookupError> { <treewarden_supervisor::ChildHandle>::actor::<M>(_0) }
fn f94(it: treewarden_supervisor::ChildHandle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f95<'with>(it: treewarden_supervisor::Target) -> impl std::convert::From<&'with treewarden_supervisor::ChildHandle> { it }
use treewarden_supervisor::ChildInfo as _;
fn f96(_id: std::sync::Arc<str>, _key: treewarden_supervisor::ChildKey, _status: treewarden_supervisor::Status, _role: treewarden_supervisor::ChildRole) -> treewarden_supervisor::ChildInfo { treewarden_supervisor::ChildInfo { id: _id, key: _key, status: _status, role: _role } }
fn f97(it: treewarden_supervisor::ChildInfo) -> std::sync::Arc<str> { it.id }
fn f98(it: treewarden_supervisor::ChildInfo) -> treewarden_supervisor::ChildKey { it.key }
fn f99(it: treewarden_supervisor::ChildInfo) -> treewarden_supervisor::Status { it.status }
fn f100(it: treewarden_supervisor::ChildInfo) -> treewarden_supervisor::ChildRole { it.role }
fn f101(it: treewarden_supervisor::ChildInfo) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_supervisor::ChildKey as _;
fn f102(_0: treewarden_supervisor::ChildKey) -> usize { <treewarden_supervisor::ChildKey>::index(_0) }
fn f103(it: treewarden_supervisor::ChildKey) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::cmp::PartialOrd + std::cmp::Ord { it }
fn f104(it: treewarden_supervisor::Target) -> impl std::convert::From<treewarden_supervisor::ChildKey> { it }
use treewarden_supervisor::ChildKind as _;
fn f105<'this, This: treewarden_supervisor::ChildKind>(_0: &'this This) -> std::borrow::Cow<'static, str> { <This as treewarden_supervisor::ChildKind>::kind(_0) }
fn f106<'this, This: treewarden_supervisor::ChildKind>(_0: &'this mut This, _1: u64) { <This as treewarden_supervisor::ChildKind>::start(_0, _1) }
fn f107<'this, This: treewarden_supervisor::ChildKind>(_0: &'this mut This) { <This as treewarden_supervisor::ChildKind>::stop(_0) }
fn f108<'this, This: treewarden_supervisor::ChildKind>(_0: &'this mut This) { <This as treewarden_supervisor::ChildKind>::kill(_0) }
fn f109<'this, This: treewarden_supervisor::ChildKind>(_0: &'this mut This, _1: treewarden_runtime::AddressState) { <This as treewarden_supervisor::ChildKind>::mark(_0, _1) }
fn f110<'this, This: treewarden_supervisor::ChildKind>(_0: &'this mut This) { <This as treewarden_supervisor::ChildKind>::discard_queue(_0) }
fn f111<'this, This: treewarden_supervisor::ChildKind>(_0: &'this mut This) { <This as treewarden_supervisor::ChildKind>::retire(_0) }
fn f112<'this, This: treewarden_supervisor::ChildKind>(_0: &'this This, _1: & mut treewarden_runtime::NodeSnapshot) { <This as treewarden_supervisor::ChildKind>::inspect(_0, _1) }
fn f113<'this, This: treewarden_supervisor::ChildKind>(_0: &'this This, _1: & str) -> std::option::Option<treewarden_supervisor::Found> { <This as treewarden_supervisor::ChildKind>::find(_0, _1) }
use treewarden_supervisor::ChildPlace as _;
fn f114<'this>(_0: &'this treewarden_supervisor::ChildPlace) -> &'this treewarden_runtime::System { <treewarden_supervisor::ChildPlace>::system(_0) }
fn f115<'this>(_0: &'this treewarden_supervisor::ChildPlace) -> &'this std::sync::Arc<str> { <treewarden_supervisor::ChildPlace>::path(_0) }
fn f116<'this>(_0: &'this treewarden_supervisor::ChildPlace) -> &'this std::sync::Arc<(dyn treewarden_runtime::host::Observer)> { <treewarden_supervisor::ChildPlace>::observer(_0) }
fn f117(it: treewarden_supervisor::ChildPlace) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_supervisor::ChildRole as _;
fn f118() -> treewarden_supervisor::ChildRole { treewarden_supervisor::ChildRole::Worker {  } }
fn f119() -> treewarden_supervisor::ChildRole { treewarden_supervisor::ChildRole::Supervisor {  } }
fn f120(it: treewarden_supervisor::ChildRole) { match it { treewarden_supervisor::ChildRole::Worker { .. } => {}, treewarden_supervisor::ChildRole::Supervisor { .. } => {} } }
fn f121(it: treewarden_supervisor::ChildRole) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_supervisor::Escalation as _;
fn f122() -> treewarden_supervisor::Escalation { treewarden_supervisor::Escalation::Escalated {  } }
fn f123() -> treewarden_supervisor::Escalation { treewarden_supervisor::Escalation::Shutdown {  } }
fn f124(it: treewarden_supervisor::Escalation) { match it { treewarden_supervisor::Escalation::Escalated { .. } => {}, treewarden_supervisor::Escalation::Shutdown { .. } => {} } }
fn f125(it: treewarden_supervisor::Escalation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_supervisor::Found as _;
fn f126<M: std::marker::Send + 'static>(_0: treewarden_runtime::ActorRef<M>) -> treewarden_supervisor::Found { <treewarden_supervisor::Found>::actor::<M>(_0) }
fn f127(it: treewarden_supervisor::Found) -> impl std::marker::Send + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_supervisor::GaveUp as _;
fn f128(_child: std::sync::Arc<str>, _limit: treewarden_supervisor::Limit, _reason: treewarden_runtime::ExitReason) -> treewarden_supervisor::GaveUp { treewarden_supervisor::GaveUp { child: _child, limit: _limit, reason: _reason } }
fn f129(it: treewarden_supervisor::GaveUp) -> std::sync::Arc<str> { it.child }
fn f130(it: treewarden_supervisor::GaveUp) -> treewarden_supervisor::Limit { it.limit }
fn f131(it: treewarden_supervisor::GaveUp) -> treewarden_runtime::ExitReason { it.reason }
fn f132(it: treewarden_supervisor::GaveUp) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_supervisor::Limit as _;
fn f133() -> treewarden_supervisor::Limit { treewarden_supervisor::Limit::Intensity {  } }
fn f134() -> treewarden_supervisor::Limit { treewarden_supervisor::Limit::Consecutive {  } }
fn f135() -> treewarden_supervisor::Limit { treewarden_supervisor::Limit::Time {  } }
fn f136(it: treewarden_supervisor::Limit) { match it { treewarden_supervisor::Limit::Intensity { .. } => {}, treewarden_supervisor::Limit::Consecutive { .. } => {}, treewarden_supervisor::Limit::Time { .. } => {} } }
fn f137(it: treewarden_supervisor::Limit) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_supervisor::Output as _;
fn f138() -> treewarden_supervisor::Output { treewarden_supervisor::Output::Events {  } }
fn f139() -> treewarden_supervisor::Output { treewarden_supervisor::Output::Inherit {  } }
fn f140() -> treewarden_supervisor::Output { treewarden_supervisor::Output::Discard {  } }
fn f141(it: treewarden_supervisor::Output) { match it { treewarden_supervisor::Output::Events { .. } => {}, treewarden_supervisor::Output::Inherit { .. } => {}, treewarden_supervisor::Output::Discard { .. } => {} } }
fn f142(it: treewarden_supervisor::Output) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_supervisor::PartitionSupervisor as _;
fn f143(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: usize, _2: (impl std::ops::Fn(usize) -> treewarden_supervisor::Child + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_supervisor::PartitionSupervisor { <treewarden_supervisor::PartitionSupervisor>::new(_0, _1, _2) }
fn f144(_0: treewarden_supervisor::PartitionSupervisor, _1: (impl std::ops::FnOnce(treewarden_supervisor::Supervisor) -> treewarden_supervisor::Supervisor)) -> treewarden_supervisor::PartitionSupervisor { <treewarden_supervisor::PartitionSupervisor>::with(_0, _1) }
fn f145<'this>(_0: &'this treewarden_supervisor::PartitionSupervisor) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::PartitionSupervisor>::child(_0) }
fn f146<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::PartitionSupervisor, _1: & treewarden_supervisor::Tree) -> std::result::Result<treewarden_supervisor::Partitions<M>, treewarden_runtime::LookupError> { <treewarden_supervisor::PartitionSupervisor>::find::<M>(_0, _1) }
fn f147(it: treewarden_supervisor::PartitionSupervisor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_supervisor::Partitions as _;
fn f148<'this, M: std::marker::Send + 'static, K: std::hash::Hash + ?std::marker::Sized>(_0: &'this treewarden_supervisor::Partitions<M>, _1: & K) -> treewarden_runtime::ActorRef<M> where M:  { <treewarden_supervisor::Partitions<M>>::of::<K>(_0, _1) }
fn f149<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Partitions<M>) -> std::vec::Vec<treewarden_runtime::ActorRef<M>> where M:  { <treewarden_supervisor::Partitions<M>>::all(_0) }
fn f150<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Partitions<M>) -> usize where M:  { <treewarden_supervisor::Partitions<M>>::count(_0) }
async fn f151<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Partitions<M>, _1: usize) -> std::result::Result<(), treewarden_supervisor::CallError> where M:  { <treewarden_supervisor::Partitions<M>>::resize(_0, _1).await }
fn f152<M: >(it: treewarden_supervisor::Partitions<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f153<M: >(it: treewarden_supervisor::Partitions<M>) -> impl std::marker::Unpin + std::clone::Clone where M:  { it }
fn f154<M: std::marker::Send + 'static>(it: treewarden_supervisor::Partitions<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_supervisor::PhaseReport as _;
fn f155(it: treewarden_supervisor::PhaseReport) -> std::sync::Arc<str> { it.name }
fn f156(it: treewarden_supervisor::PhaseReport) -> std::time::Duration { it.took }
fn f157(it: treewarden_supervisor::PhaseReport) -> std::vec::Vec<std::sync::Arc<str>> { it.unfinished }
fn f158(it: treewarden_supervisor::PhaseReport) -> std::vec::Vec<std::sync::Arc<str>> { it.not_found }
fn f159(it: treewarden_supervisor::PhaseReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_supervisor::PlanReport as _;
fn f160(it: treewarden_supervisor::PlanReport) -> std::vec::Vec<treewarden_supervisor::PhaseReport> { it.phases }
fn f161(it: treewarden_supervisor::PlanReport) -> treewarden_supervisor::ShutdownReport { it.tree }
fn f162<'this>(_0: &'this treewarden_supervisor::PlanReport) -> bool { <treewarden_supervisor::PlanReport>::is_clean(_0) }
fn f163(it: treewarden_supervisor::PlanReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_supervisor::Pool as _;
fn f164(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: usize, _2: (impl std::ops::Fn(usize) -> treewarden_supervisor::Child + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_supervisor::Pool { <treewarden_supervisor::Pool>::new(_0, _1, _2) }
fn f165(_0: treewarden_supervisor::Pool, _1: (impl std::ops::FnOnce(treewarden_supervisor::Supervisor) -> treewarden_supervisor::Supervisor)) -> treewarden_supervisor::Pool { <treewarden_supervisor::Pool>::with(_0, _1) }
fn f166(_0: treewarden_supervisor::Pool, _1: treewarden_runtime::Routing) -> treewarden_supervisor::Pool { <treewarden_supervisor::Pool>::routing(_0, _1) }
fn f167(_0: treewarden_supervisor::Pool, _1: treewarden_runtime::RouterBuilder) -> treewarden_supervisor::Pool { <treewarden_supervisor::Pool>::router(_0, _1) }
fn f168(_0: treewarden_supervisor::Pool, _1: std::time::Duration) -> treewarden_supervisor::Pool { <treewarden_supervisor::Pool>::drain_for(_0, _1) }
fn f169<'this>(_0: &'this treewarden_supervisor::Pool) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Pool>::child(_0) }
fn f170<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Pool, _1: & treewarden_supervisor::Tree) -> std::result::Result<treewarden_supervisor::Workers<M>, treewarden_runtime::LookupError> { <treewarden_supervisor::Pool>::find::<M>(_0, _1) }
fn f171(it: treewarden_supervisor::Pool) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_supervisor::Process as _;
fn f172(_0: (impl std::ops::FnMut() -> tokio::process::Command + std::marker::Send + 'static)) -> treewarden_supervisor::Process { <treewarden_supervisor::Process>::new(_0) }
fn f173(_0: treewarden_supervisor::Process, _1: treewarden_supervisor::Output) -> treewarden_supervisor::Process { <treewarden_supervisor::Process>::output(_0, _1) }
fn f174(_0: treewarden_supervisor::Process, _1: (impl std::ops::Fn(& str) -> bool + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_supervisor::Process { <treewarden_supervisor::Process>::ready_when(_0, _1) }
fn f175(_0: treewarden_supervisor::Process, _1: bool) -> treewarden_supervisor::Process { <treewarden_supervisor::Process>::reaper(_0, _1) }
fn f176(it: treewarden_supervisor::Process) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_supervisor::ProcessFailed as _;
fn f177(_status: std::process::ExitStatus) -> treewarden_supervisor::ProcessFailed { treewarden_supervisor::ProcessFailed { status: _status } }
fn f178(it: treewarden_supervisor::ProcessFailed) -> std::process::ExitStatus { it.status }
fn f179(it: treewarden_supervisor::ProcessFailed) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_supervisor::QueueFate as _;
fn f180() -> treewarden_supervisor::QueueFate { treewarden_supervisor::QueueFate::Keep {  } }
fn f181() -> treewarden_supervisor::QueueFate { treewarden_supervisor::QueueFate::DeadLetters {  } }
fn f182(it: treewarden_supervisor::QueueFate) { match it { treewarden_supervisor::QueueFate::Keep { .. } => {}, treewarden_supervisor::QueueFate::DeadLetters { .. } => {} } }
fn f183(it: treewarden_supervisor::QueueFate) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_supervisor::Report as _;
fn f184<R: >(_id: std::sync::Arc<str>, _generation: u64) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Started { id: _id, generation: _generation } }
fn f185<R: >(_id: std::sync::Arc<str>, _generation: u64) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Ignored { id: _id, generation: _generation } }
fn f186<R: >(_id: std::sync::Arc<str>, _generation: u64, _reason: R) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::StartFailed { id: _id, generation: _generation, reason: _reason } }
fn f187<R: >(_id: std::sync::Arc<str>, _generation: u64, _reason: R) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Exited { id: _id, generation: _generation, reason: _reason } }
fn f188<R: >(_id: std::sync::Arc<str>, _after: std::time::Duration, _failures_in_a_row: u32) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Restarting { id: _id, after: _after, failures_in_a_row: _failures_in_a_row } }
fn f189<R: >(_id: std::sync::Arc<str>, _generation: u64) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Stopped { id: _id, generation: _generation } }
fn f190<R: >(_id: std::sync::Arc<str>, _generation: u64, _reason: R) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::StoppedBadly { id: _id, generation: _generation, reason: _reason } }
fn f191<R: >(_id: std::sync::Arc<str>, _generation: u64, _waited: std::time::Duration, _starting: bool) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Stalled { id: _id, generation: _generation, waited: _waited, starting: _starting } }
fn f192<R: >(_id: std::sync::Arc<str>, _generation: u64, _abandoned: bool) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Hung { id: _id, generation: _generation, abandoned: _abandoned } }
fn f193<R: >(_id: std::sync::Arc<str>, _generation: u64, _overrun: treewarden_runtime::Overrun) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Overran { id: _id, generation: _generation, overrun: _overrun } }
fn f194<R: >(_id: std::sync::Arc<str>, _limit: treewarden_supervisor::Limit, _reason: R) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Escalated { id: _id, limit: _limit, reason: _reason } }
fn f195<R: >(_id: std::sync::Arc<str>) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::AutoShutdown { id: _id } }
fn f196<R: >(it: treewarden_supervisor::Report<R>) -> impl std::marker::Send where R: std::marker::Send, R:  { it }
fn f197<R: >(it: treewarden_supervisor::Report<R>) -> impl std::marker::Sync where R: std::marker::Sync, R:  { it }
fn f198<R: >(it: treewarden_supervisor::Report<R>) -> impl std::marker::Unpin where R: std::marker::Unpin, R:  { it }
fn f199<R: std::clone::Clone>(it: treewarden_supervisor::Report<R>) -> impl std::clone::Clone where R:  { it }
fn f200<R: std::fmt::Debug>(it: treewarden_supervisor::Report<R>) -> impl std::fmt::Debug where R:  { it }
fn f201<R: std::cmp::PartialEq>(it: treewarden_supervisor::Report<R>) -> impl std::cmp::PartialEq where R:  { it }
use treewarden_supervisor::Resolution as _;
fn f202() -> treewarden_supervisor::Resolution { treewarden_supervisor::Resolution::Exact {  } }
fn f203() -> treewarden_supervisor::Resolution { treewarden_supervisor::Resolution::WholeSeconds {  } }
fn f204(it: treewarden_supervisor::Resolution) { match it { treewarden_supervisor::Resolution::Exact { .. } => {}, treewarden_supervisor::Resolution::WholeSeconds { .. } => {} } }
fn f205(it: treewarden_supervisor::Resolution) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_supervisor::Restart as _;
fn f206() -> treewarden_supervisor::Restart { treewarden_supervisor::Restart::Permanent {  } }
fn f207() -> treewarden_supervisor::Restart { treewarden_supervisor::Restart::Transient {  } }
fn f208() -> treewarden_supervisor::Restart { treewarden_supervisor::Restart::Temporary {  } }
fn f209(it: treewarden_supervisor::Restart) { match it { treewarden_supervisor::Restart::Permanent { .. } => {}, treewarden_supervisor::Restart::Transient { .. } => {}, treewarden_supervisor::Restart::Temporary { .. } => {} } }
fn f210(it: treewarden_supervisor::Restart) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_supervisor::Shutdown as _;
fn f211() -> treewarden_supervisor::Shutdown { treewarden_supervisor::Shutdown::BrutalKill {  } }
fn f212(_0: std::time::Duration) -> treewarden_supervisor::Shutdown { treewarden_supervisor::Shutdown::Timeout { 0: _0 } }
fn f213() -> treewarden_supervisor::Shutdown { treewarden_supervisor::Shutdown::Infinity {  } }
fn f214(it: treewarden_supervisor::Shutdown) { match it { treewarden_supervisor::Shutdown::BrutalKill { .. } => {}, treewarden_supervisor::Shutdown::Timeout { .. } => {}, treewarden_supervisor::Shutdown::Infinity { .. } => {} } }
fn f215() -> treewarden_supervisor::Shutdown { <treewarden_supervisor::Shutdown>::WORKER }
fn f216() -> treewarden_supervisor::Shutdown { <treewarden_supervisor::Shutdown>::SUPERVISOR }
fn f217(it: treewarden_supervisor::Shutdown) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::default::Default { it }
use treewarden_supervisor::ShutdownPlan as _;
fn f218() -> treewarden_supervisor::ShutdownPlan { <treewarden_supervisor::ShutdownPlan>::new() }
fn f219(_0: treewarden_supervisor::ShutdownPlan, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: std::time::Duration) -> treewarden_supervisor::ShutdownPlan { <treewarden_supervisor::ShutdownPlan>::phase(_0, _1, _2) }
fn f220(_0: treewarden_supervisor::ShutdownPlan, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: (impl std::future::Future<Output = ()> + std::marker::Send + 'static)) -> treewarden_supervisor::ShutdownPlan { <treewarden_supervisor::ShutdownPlan>::action(_0, _1, _2) }
fn f221(_0: treewarden_supervisor::ShutdownPlan, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_supervisor::ShutdownPlan { <treewarden_supervisor::ShutdownPlan>::child(_0, _1) }
async fn f222(_0: treewarden_supervisor::ShutdownPlan, _1: & treewarden_supervisor::Tree) -> treewarden_supervisor::PlanReport { <treewarden_supervisor::ShutdownPlan>::run(_0, _1).await }
fn f223(it: treewarden_supervisor::ShutdownPlan) -> impl std::marker::Send + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_supervisor::ShutdownReport as _;
fn f224(it: treewarden_supervisor::ShutdownReport) -> treewarden_runtime::ExitReason { it.reason }
fn f225(it: treewarden_supervisor::ShutdownReport) -> std::time::Duration { it.took }
fn f226(it: treewarden_supervisor::ShutdownReport) -> std::vec::Vec<treewarden_supervisor::Stall> { it.stalled }
fn f227(it: treewarden_supervisor::ShutdownReport) -> std::vec::Vec<(std::sync::Arc<str>,treewarden_runtime::ExitReason,)> { it.ended_badly }
fn f228<'this>(_0: &'this treewarden_supervisor::ShutdownReport) -> bool { <treewarden_supervisor::ShutdownReport>::is_clean(_0) }
fn f229(it: treewarden_supervisor::ShutdownReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_supervisor::Signal as _;
fn f230() -> treewarden_supervisor::Signal { treewarden_supervisor::Signal::Interrupt {  } }
fn f231() -> treewarden_supervisor::Signal { treewarden_supervisor::Signal::Terminate {  } }
fn f232(it: treewarden_supervisor::Signal) { match it { treewarden_supervisor::Signal::Interrupt { .. } => {}, treewarden_supervisor::Signal::Terminate { .. } => {} } }
fn f233(it: treewarden_supervisor::Signal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_supervisor::SpecError as _;
fn f234(_id: std::sync::Arc<str>) -> treewarden_supervisor::SpecError { treewarden_supervisor::SpecError::DuplicateId { id: _id } }
fn f235(_id: std::sync::Arc<str>) -> treewarden_supervisor::SpecError { treewarden_supervisor::SpecError::SignificantWithoutAutoShutdown { id: _id } }
fn f236() -> treewarden_supervisor::SpecError { treewarden_supervisor::SpecError::DynamicForEver {  } }
fn f237(_id: std::sync::Arc<str>) -> treewarden_supervisor::SpecError { treewarden_supervisor::SpecError::SignificantAndPermanent { id: _id } }
fn f238(it: treewarden_supervisor::SpecError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_supervisor::Stall as _;
fn f239(_path: std::sync::Arc<str>, _waited: std::time::Duration, _handling: std::option::Option<&'static str>, _reason: std::option::Option<treewarden_runtime::ExitReason>) -> treewarden_supervisor::Stall { treewarden_supervisor::Stall { path: _path, waited: _waited, handling: _handling, reason: _reason } }
fn f240(it: treewarden_supervisor::Stall) -> std::sync::Arc<str> { it.path }
fn f241(it: treewarden_supervisor::Stall) -> std::time::Duration { it.waited }
fn f242(it: treewarden_supervisor::Stall) -> std::option::Option<&'static str> { it.handling }
fn f243(it: treewarden_supervisor::Stall) -> std::option::Option<treewarden_runtime::ExitReason> { it.reason }
fn f244(it: treewarden_supervisor::Stall) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_supervisor::StartError as _;
fn f245(_path: std::sync::Arc<str>, _error: treewarden_supervisor::SpecError) -> treewarden_supervisor::StartError { treewarden_supervisor::StartError::Invalid { path: _path, error: _error } }
fn f246(_path: std::sync::Arc<str>, _failure: treewarden_runtime::Failure) -> treewarden_supervisor::StartError { treewarden_supervisor::StartError::Impossible { path: _path, failure: _failure } }
fn f247(_path: std::sync::Arc<str>, _reason: treewarden_runtime::ExitReason) -> treewarden_supervisor::StartError { treewarden_supervisor::StartError::Child { path: _path, reason: _reason } }
fn f248(_path: std::sync::Arc<str>, _reason: treewarden_runtime::ExitReason) -> treewarden_supervisor::StartError { treewarden_supervisor::StartError::Interrupted { path: _path, reason: _reason } }
fn f249(it: treewarden_supervisor::StartError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
use treewarden_supervisor::Status as _;
fn f250() -> treewarden_supervisor::Status { treewarden_supervisor::Status::Stopped {  } }
fn f251() -> treewarden_supervisor::Status { treewarden_supervisor::Status::AwaitingGroup {  } }
fn f252() -> treewarden_supervisor::Status { treewarden_supervisor::Status::Starting {  } }
fn f253() -> treewarden_supervisor::Status { treewarden_supervisor::Status::Running {  } }
fn f254() -> treewarden_supervisor::Status { treewarden_supervisor::Status::Stopping {  } }
fn f255() -> treewarden_supervisor::Status { treewarden_supervisor::Status::Ended {  } }
fn f256() -> treewarden_supervisor::Status { treewarden_supervisor::Status::Restarting {  } }
fn f257(it: treewarden_supervisor::Status) { match it { treewarden_supervisor::Status::Stopped { .. } => {}, treewarden_supervisor::Status::AwaitingGroup { .. } => {}, treewarden_supervisor::Status::Starting { .. } => {}, treewarden_supervisor::Status::Running { .. } => {}, treewarden_supervisor::Status::Stopping { .. } => {}, treewarden_supervisor::Status::Ended { .. } => {}, treewarden_supervisor::Status::Restarting { .. } => {} } }
fn f258(_0: treewarden_supervisor::Status) -> bool { <treewarden_supervisor::Status>::is_live(_0) }
fn f259(_0: treewarden_supervisor::Status) -> bool { <treewarden_supervisor::Status>::is_without_instance(_0) }
fn f260(it: treewarden_supervisor::Status) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_supervisor::Supervisor as _;
fn f261(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::one_for_one(_0) }
fn f262(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::one_for_all(_0) }
fn f263(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::rest_for_one(_0) }
fn f264(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::dynamic(_0) }
fn f265(_0: treewarden_supervisor::Supervisor, _1: u32, _2: std::time::Duration) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::intensity(_0, _1, _2) }
fn f266(_0: treewarden_supervisor::Supervisor, _1: treewarden_supervisor::Resolution) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::resolution(_0, _1) }
fn f267(_0: treewarden_supervisor::Supervisor, _1: treewarden_supervisor::AutoShutdown) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::auto_shutdown(_0, _1) }
fn f268(_0: treewarden_supervisor::Supervisor, _1: treewarden_supervisor::Escalation) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::escalation(_0, _1) }
fn f269(_0: treewarden_supervisor::Supervisor, _1: usize) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::max_children(_0, _1) }
fn f270(_0: treewarden_supervisor::Supervisor, _1: std::time::Duration) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::report_hung_after(_0, _1) }
fn f271(_0: treewarden_supervisor::Supervisor) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::abandon_hung_on_shutdown(_0) }
fn f272(_0: treewarden_supervisor::Supervisor, _1: (impl std::convert::Into<treewarden_supervisor::Child>)) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::child(_0, _1) }
fn f273<C: std::convert::Into<treewarden_supervisor::Child>>(_0: treewarden_supervisor::Supervisor, _1: (impl std::iter::IntoIterator<Item = C>)) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::children::<C>(_0, _1) }
async fn f274(_0: treewarden_supervisor::Supervisor, _1: & treewarden_runtime::System) -> std::result::Result<treewarden_supervisor::Tree, treewarden_supervisor::StartError> { <treewarden_supervisor::Supervisor>::start(_0, _1).await }
fn f275(_0: treewarden_supervisor::Supervisor, _1: & treewarden_runtime::System) -> std::result::Result<treewarden_supervisor::Tree, treewarden_supervisor::StartError> { <treewarden_supervisor::Supervisor>::launch(_0, _1) }
fn f276(it: treewarden_supervisor::Supervisor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f277(it: treewarden_supervisor::Child) -> impl std::convert::From<treewarden_supervisor::Supervisor> { it }
use treewarden_supervisor::Target as _;
fn f278(_0: std::sync::Arc<str>) -> treewarden_supervisor::Target { treewarden_supervisor::Target::Id { 0: _0 } }
fn f279(_0: treewarden_supervisor::ChildKey) -> treewarden_supervisor::Target { treewarden_supervisor::Target::Key { 0: _0 } }
fn f280(it: treewarden_supervisor::Target) { match it { treewarden_supervisor::Target::Id { .. } => {}, treewarden_supervisor::Target::Key { .. } => {} } }
fn f281(it: treewarden_supervisor::Target) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::convert::From<std::sync::Arc<str>> + std::convert::From<treewarden_supervisor::ChildKey> { it }
fn f282<'with>(it: treewarden_supervisor::Target) -> impl std::convert::From<&'with str> + std::convert::From<&'with treewarden_supervisor::ChildHandle> { it }
use treewarden_supervisor::TaskContext as _;
fn f283<'this>(_0: &'this treewarden_supervisor::TaskContext) { <treewarden_supervisor::TaskContext>::ready(_0) }
async fn f284<'this>(_0: &'this treewarden_supervisor::TaskContext) { <treewarden_supervisor::TaskContext>::cancelled(_0).await }
fn f285<'this>(_0: &'this treewarden_supervisor::TaskContext) -> bool { <treewarden_supervisor::TaskContext>::is_cancelled(_0) }
fn f286<'this>(_0: &'this treewarden_supervisor::TaskContext) -> &'this treewarden_runtime::System { <treewarden_supervisor::TaskContext>::system(_0) }
fn f287<'this>(_0: &'this treewarden_supervisor::TaskContext) -> &'this std::sync::Arc<str> { <treewarden_supervisor::TaskContext>::path(_0) }
fn f288<'this>(_0: &'this treewarden_supervisor::TaskContext) -> u64 { <treewarden_supervisor::TaskContext>::incarnation(_0) }
fn f289<'this>(_0: &'this treewarden_supervisor::TaskContext) -> std::option::Option<&'this treewarden_runtime::ExitReason> { <treewarden_supervisor::TaskContext>::last_exit(_0) }
fn f290<'this>(_0: &'this treewarden_supervisor::TaskContext) -> tokio_util::sync::CancellationToken { <treewarden_supervisor::TaskContext>::cancellation_token(_0) }
fn f291(it: treewarden_supervisor::TaskContext) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_supervisor::Tree as _;
async fn f292<'this>(_0: &'this treewarden_supervisor::Tree, _1: & tokio_util::sync::CancellationToken) -> std::option::Option<treewarden_supervisor::ShutdownReport> { <treewarden_supervisor::Tree>::shutdown_when(_0, _1).await }
fn f293<'this>(_0: &'this treewarden_supervisor::Tree) -> &'this std::sync::Arc<str> { <treewarden_supervisor::Tree>::path(_0) }
fn f294<'this>(_0: &'this treewarden_supervisor::Tree) -> &'this treewarden_runtime::System { <treewarden_supervisor::Tree>::system(_0) }
fn f295<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Tree, _1: & str) -> std::result::Result<treewarden_runtime::ActorRef<M>, treewarden_runtime::LookupError> { <treewarden_supervisor::Tree>::actor::<M>(_0, _1) }
fn f296<'this>(_0: &'this treewarden_supervisor::Tree, _1: & str) -> std::result::Result<treewarden_supervisor::Tree, treewarden_runtime::LookupError> { <treewarden_supervisor::Tree>::supervisor(_0, _1) }
async fn f297<'this>(_0: &'this treewarden_supervisor::Tree, _1: (impl std::convert::Into<treewarden_supervisor::Child>)) -> std::result::Result<treewarden_supervisor::ChildHandle, treewarden_supervisor::CallError> { <treewarden_supervisor::Tree>::start_child(_0, _1).await }
async fn f298<'this>(_0: &'this treewarden_supervisor::Tree, _1: (impl std::convert::Into<treewarden_supervisor::Target>)) -> std::result::Result<(), treewarden_supervisor::CallError> { <treewarden_supervisor::Tree>::terminate_child(_0, _1).await }
async fn f299<'this>(_0: &'this treewarden_supervisor::Tree, _1: (impl std::convert::Into<treewarden_supervisor::Target>)) -> std::result::Result<treewarden_supervisor::ChildHandle, treewarden_supervisor::CallError> { <treewarden_supervisor::Tree>::restart_child(_0, _1).await }
async fn f300<'this>(_0: &'this treewarden_supervisor::Tree, _1: (impl std::convert::Into<treewarden_supervisor::Target>)) -> std::result::Result<(), treewarden_supervisor::CallError> { <treewarden_supervisor::Tree>::delete_child(_0, _1).await }
async fn f301<'this>(_0: &'this treewarden_supervisor::Tree, _1: treewarden_supervisor::Supervisor) -> std::result::Result<treewarden_supervisor::Changed, treewarden_supervisor::CallError> { <treewarden_supervisor::Tree>::change(_0, _1).await }
async fn f302<'this>(_0: &'this treewarden_supervisor::Tree) -> std::result::Result<std::vec::Vec<treewarden_supervisor::ChildInfo>, treewarden_supervisor::CallError> { <treewarden_supervisor::Tree>::which_children(_0).await }
async fn f303<'this>(_0: &'this treewarden_supervisor::Tree) -> std::result::Result<treewarden_supervisor::ChildCounts, treewarden_supervisor::CallError> { <treewarden_supervisor::Tree>::count_children(_0).await }
fn f304<'this>(_0: &'this treewarden_supervisor::Tree) -> tokio::sync::broadcast::Receiver<treewarden_supervisor::TreeEvent> { <treewarden_supervisor::Tree>::events(_0) }
fn f305<'this>(_0: &'this treewarden_supervisor::Tree) -> treewarden_runtime::NodeSnapshot { <treewarden_supervisor::Tree>::inspect(_0) }
async fn f306<'this>(_0: &'this treewarden_supervisor::Tree) -> treewarden_supervisor::ShutdownReport { <treewarden_supervisor::Tree>::shutdown(_0).await }
fn f307<'this>(_0: &'this treewarden_supervisor::Tree) { <treewarden_supervisor::Tree>::kill(_0) }
async fn f308<'this>(_0: &'this treewarden_supervisor::Tree) -> treewarden_runtime::ExitReason { <treewarden_supervisor::Tree>::wait(_0).await }
fn f309(it: treewarden_supervisor::Tree) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_supervisor::TreeEvent as _;
fn f310(_path: std::sync::Arc<str>, _report: treewarden_supervisor::Report<treewarden_runtime::ExitReason>, _suspect: std::option::Option<treewarden_runtime::Suspect>) -> treewarden_supervisor::TreeEvent { treewarden_supervisor::TreeEvent { path: _path, report: _report, suspect: _suspect } }
fn f311(it: treewarden_supervisor::TreeEvent) -> std::sync::Arc<str> { it.path }
fn f312(it: treewarden_supervisor::TreeEvent) -> treewarden_supervisor::Report<treewarden_runtime::ExitReason> { it.report }
fn f313(it: treewarden_supervisor::TreeEvent) -> std::option::Option<treewarden_runtime::Suspect> { it.suspect }
fn f314(it: treewarden_supervisor::TreeEvent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_supervisor::Workers as _;
fn f315<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Workers<M>) -> &'this treewarden_runtime::Router<M> where M:  { <treewarden_supervisor::Workers<M>>::router(_0) }
fn f316<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Workers<M>) -> usize where M:  { <treewarden_supervisor::Workers<M>>::count(_0) }
fn f317<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Workers<M>) -> std::vec::Vec<treewarden_runtime::ActorRef<M>> where M:  { <treewarden_supervisor::Workers<M>>::all(_0) }
async fn f318<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Workers<M>, _1: usize) -> std::result::Result<(), treewarden_supervisor::CallError> where M:  { <treewarden_supervisor::Workers<M>>::resize(_0, _1).await }
async fn f319<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_supervisor::Workers<M>, _1: treewarden_supervisor::Autoscale) where M:  { <treewarden_supervisor::Workers<M>>::scale_by_load(_0, _1).await }
fn f320<M: >(it: treewarden_supervisor::Workers<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f321<M: >(it: treewarden_supervisor::Workers<M>) -> impl std::marker::Unpin + std::clone::Clone where M:  { it }
fn f322<M: std::marker::Send + 'static>(it: treewarden_supervisor::Workers<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_supervisor::terminated as _;
async fn f323() -> std::io::Result<treewarden_supervisor::Signal> { treewarden_supervisor::terminated().await }
