//! What `treewarden_runtime` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_runtime::Access as _;
fn f1<R: , W: >(_0: R) -> treewarden_runtime::Access<R, W> { treewarden_runtime::Access::Read { 0: _0 } }
fn f2<R: , W: >(_0: W) -> treewarden_runtime::Access<R, W> { treewarden_runtime::Access::Write { 0: _0 } }
fn f3<R: , W: >(it: treewarden_runtime::Access<R, W>) { match it { treewarden_runtime::Access::Read { .. } => {}, treewarden_runtime::Access::Write { .. } => {} } }
fn f4<R: , W: >(it: treewarden_runtime::Access<R, W>) -> impl std::marker::Send where R: std::marker::Send, W: std::marker::Send, R: , W:  { it }
fn f5<R: , W: >(it: treewarden_runtime::Access<R, W>) -> impl std::marker::Sync where R: std::marker::Sync, W: std::marker::Sync, R: , W:  { it }
fn f6<R: , W: >(it: treewarden_runtime::Access<R, W>) -> impl std::marker::Unpin where R: std::marker::Unpin, W: std::marker::Unpin, R: , W:  { it }
fn f7<R: std::clone::Clone, W: std::clone::Clone>(it: treewarden_runtime::Access<R, W>) -> impl std::clone::Clone where R: , W:  { it }
fn f8<R: std::marker::Copy, W: std::marker::Copy>(it: treewarden_runtime::Access<R, W>) -> impl std::marker::Copy where R: , W:  { it }
fn f9<R: std::fmt::Debug, W: std::fmt::Debug>(it: treewarden_runtime::Access<R, W>) -> impl std::fmt::Debug where R: , W:  { it }
fn f10<R: std::cmp::PartialEq, W: std::cmp::PartialEq>(it: treewarden_runtime::Access<R, W>) -> impl std::cmp::PartialEq where R: , W:  { it }
fn f11<R: std::cmp::Eq, W: std::cmp::Eq>(it: treewarden_runtime::Access<R, W>) -> impl std::cmp::Eq where R: , W:  { it }
use treewarden_runtime::Acting as _;
use treewarden_runtime::Action as _;
fn f12(it: treewarden_runtime::Action) -> std::sync::Arc<str> { it.path }
fn f13(it: treewarden_runtime::Action) -> &'static str { it.verb }
fn f14(it: treewarden_runtime::Action) -> std::string::String { it.effect }
fn f15(it: treewarden_runtime::Action) -> std::option::Option<treewarden_runtime::ActionInput> { it.input }
fn f16(it: treewarden_runtime::Action) -> bool { it.is_for_programs }
fn f17<F: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: &'static str, _2: (impl std::convert::Into<std::string::String>), _3: (impl std::ops::Fn(treewarden_runtime::ActionOrder) -> F + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_runtime::Action where F: std::future::Future<Output = std::result::Result<std::string::String, treewarden_runtime::Failure>> + std::marker::Send + 'static { <treewarden_runtime::Action>::new::<F>(_0, _1, _2, _3) }
fn f18(_0: treewarden_runtime::Action, _1: (impl std::convert::Into<std::string::String>), _2: (impl std::string::ToString)) -> treewarden_runtime::Action { <treewarden_runtime::Action>::input(_0, _1, _2) }
fn f19(_0: treewarden_runtime::Action) -> treewarden_runtime::Action { <treewarden_runtime::Action>::for_programs(_0) }
fn f20<'this>(_0: &'this treewarden_runtime::Action, _1: treewarden_runtime::ActionOrder) -> treewarden_runtime::Acting { <treewarden_runtime::Action>::act(_0, _1) }
fn f21(it: treewarden_runtime::Action) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::ActionInput as _;
fn f22(it: treewarden_runtime::ActionInput) -> std::string::String { it.label }
fn f23(it: treewarden_runtime::ActionInput) -> std::string::String { it.now }
fn f24(it: treewarden_runtime::ActionInput) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::ActionOrder as _;
fn f25(it: treewarden_runtime::ActionOrder) -> std::string::String { it.by }
fn f26(it: treewarden_runtime::ActionOrder) -> std::string::String { it.value }
fn f27(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_runtime::ActionOrder { <treewarden_runtime::ActionOrder>::by(_0) }
fn f28(_0: treewarden_runtime::ActionOrder, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_runtime::ActionOrder { <treewarden_runtime::ActionOrder>::value(_0, _1) }
fn f29<'this>(_0: &'this treewarden_runtime::ActionOrder, _1: u64, _2: u64) -> std::result::Result<u64, treewarden_runtime::Failure> { <treewarden_runtime::ActionOrder>::number(_0, _1, _2) }
fn f30(it: treewarden_runtime::ActionOrder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_runtime::Actions as _;
fn f31<'this>(_0: &'this treewarden_runtime::Actions, _1: (impl std::ops::Fn() -> std::option::Option<std::vec::Vec<treewarden_runtime::Action>> + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_runtime::Actions>::add(_0, _1) }
fn f32<'this>(_0: &'this treewarden_runtime::Actions) -> std::vec::Vec<treewarden_runtime::Action> { <treewarden_runtime::Actions>::all(_0) }
fn f33(it: treewarden_runtime::Actions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
fn f94(it: treewarden_runtime::AskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display + std::error::Error + axum_core::response::IntoResponse { it }
fn f95(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::AskError> { it }
fn f96(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::AskError> { it }
fn f113(it: treewarden_runtime::ByClass) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::ops::AddAssign { it }
fn f124<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> bool where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::is_stopping(_0) }
fn f125<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> treewarden_runtime::FailureHandle<A::Msg> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::failure_handle(_0) }
async fn f131<'this, A: treewarden_runtime::Actor, F: >(_0: &'this mut treewarden_runtime::Context<A>, _1: F, _2: (impl std::ops::FnOnce(F::Output) -> A::Msg + std::marker::Send + 'static)) where A: treewarden_runtime::Actor, F: std::future::Future<Output: std::marker::Send> + std::marker::Send + 'static { <treewarden_runtime::Context<A>>::pipe::<F>(_0, _1, _2).await }
async fn f132<'this, A: treewarden_runtime::Actor, F: >(_0: &'this mut treewarden_runtime::Context<A>, _1: F, _2: (impl std::ops::FnOnce(std::result::Result<F::Output, treewarden_runtime::Panic>) -> A::Msg + std::marker::Send + 'static)) where A: treewarden_runtime::Actor, F: std::future::Future<Output: std::marker::Send> + std::marker::Send + 'static { <treewarden_runtime::Context<A>>::try_pipe::<F>(_0, _1, _2).await }
async fn f133<'this, A: treewarden_runtime::Actor, T: std::marker::Send + 'static>(_0: &'this mut treewarden_runtime::Context<A>, _1: (impl std::ops::FnOnce() -> T + std::marker::Send + 'static), _2: (impl std::ops::FnOnce(T) -> A::Msg + std::marker::Send + 'static)) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::pipe_blocking::<T>(_0, _1, _2).await }
async fn f134<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: (impl std::future::Future<Output = ()> + std::marker::Send + 'static)) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::spawn(_0, _1).await }
fn f135<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: usize) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::set_tasks_max(_0, _1) }
use treewarden_runtime::Dispatcher as _;
fn f177() -> treewarden_runtime::Dispatcher { treewarden_runtime::Dispatcher::Caller {  } }
fn f178(_0: std::sync::Arc<str>) -> treewarden_runtime::Dispatcher { treewarden_runtime::Dispatcher::Dispatcher { 0: _0 } }
fn f179() -> treewarden_runtime::Dispatcher { treewarden_runtime::Dispatcher::OwnThread {  } }
fn f180(it: treewarden_runtime::Dispatcher) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
fn f183(_0: treewarden_runtime::Ejection, _1: f64) -> treewarden_runtime::Ejection { <treewarden_runtime::Ejection>::share_max(_0, _1) }
use treewarden_runtime::EventSink as _;
fn f186<'this, This: treewarden_runtime::EventSink>(_0: &'this This, _1: treewarden_runtime::Occurrence) { <This as treewarden_runtime::EventSink>::record(_0, _1) }
use treewarden_runtime::Exits as _;
fn f199(it: treewarden_runtime::Exits) -> u64 { it.failed }
fn f200(it: treewarden_runtime::Exits) -> u64 { it.panicked }
fn f201(it: treewarden_runtime::Exits) -> u64 { it.killed }
fn f202(it: treewarden_runtime::Exits) -> u64 { it.hung }
fn f203(it: treewarden_runtime::Exits) -> u64 { it.escalated }
fn f204(it: treewarden_runtime::Exits) -> u64 { it.lost }
fn f205<'this>(_0: &'this mut treewarden_runtime::Exits, _1: & treewarden_runtime::ExitReason) { <treewarden_runtime::Exits>::note(_0, _1) }
fn f206<'this>(_0: &'this treewarden_runtime::Exits) -> [(&'static str,u64,); 6] { <treewarden_runtime::Exits>::by_reason(_0) }
fn f207(it: treewarden_runtime::Exits) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
fn f210(_0: (impl std::error::Error + std::marker::Send + std::marker::Sync + 'static), _1: (impl std::convert::Into<std::boxed::Box<str>>)) -> treewarden_runtime::Failure { <treewarden_runtime::Failure>::with_text(_0, _1) }
fn f211(_0: (impl std::convert::Into<std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>>)) -> treewarden_runtime::Failure { <treewarden_runtime::Failure>::permanent(_0) }
fn f212<'this>(_0: &'this treewarden_runtime::Failure) -> bool { <treewarden_runtime::Failure>::is_permanent(_0) }
fn f220(it: std::boxed::Box<(dyn std::error::Error)>) -> impl std::convert::From<treewarden_runtime::Failure> { it }
fn f221(it: std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>) -> impl std::convert::From<treewarden_runtime::Failure> { it }
use treewarden_runtime::FailureHandle as _;
fn f222<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::FailureHandle<M>, _1: treewarden_runtime::Failure) where M:  { <treewarden_runtime::FailureHandle<M>>::fail(_0, _1) }
fn f223<M: >(it: treewarden_runtime::FailureHandle<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f224<M: >(it: treewarden_runtime::FailureHandle<M>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where M:  { it }
fn f225<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::first(_0) }
fn f226<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>, _1: usize) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::quorum(_0, _1) }
fn f227<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::all(_0) }
fn f228<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>, _1: std::time::Duration) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::timeout(_0, _1) }
fn f229<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>, _1: tokio::time::Instant) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::deadline(_0, _1) }
fn f230<'a, M: , T: , F: , R: >(it: treewarden_runtime::Gather<'a, M, T, F, R>) -> impl std::marker::Send where F: std::marker::Send, R: std::marker::Sync, M: , T: , F: , R:  { it }
fn f231<'a, M: , T: , F: , R: >(it: treewarden_runtime::Gather<'a, M, T, F, R>) -> impl std::marker::Sync where F: std::marker::Sync, R: std::marker::Sync, M: , T: , F: , R:  { it }
fn f232<'a, M: , T: , F: , R: >(it: treewarden_runtime::Gather<'a, M, T, F, R>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F: , R:  { it }
fn f233<'of, M: , T: , F: , R: std::fmt::Debug>(it: treewarden_runtime::Gather<'of, M, T, F, R>) -> impl std::fmt::Debug { it }
fn f271<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> treewarden_runtime::FailureHandle<M> where M:  { <treewarden_runtime::Init<M>>::failure_handle(_0) }
fn f275<'this, This: treewarden_runtime::Inspect>(_0: &'this This) -> treewarden_runtime::TreeSnapshot { <This as treewarden_runtime::Inspect>::inspect(_0) }
fn f276<'this, This: treewarden_runtime::Inspect>(_0: &'this This) -> treewarden_runtime::NodeReading { <This as treewarden_runtime::Inspect>::figures(_0) }
fn f277<'this, This: treewarden_runtime::Inspect>(_0: &'this This, _1: usize) -> treewarden_runtime::Slice { <This as treewarden_runtime::Inspect>::read(_0, _1) }
fn f278<'this, This: treewarden_runtime::Inspect>(_0: &'this This) -> bool { <This as treewarden_runtime::Inspect>::is_parent(_0) }
fn f295(_0: treewarden_runtime::Mailbox, _1: usize) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::with_capacity(_0, _1) }
fn f319<F: std::future::Future>(_0: treewarden_runtime::MessageContext, _1: F) -> (impl std::future::Future<Output = F::Output>) { <treewarden_runtime::MessageContext>::scope::<F>(_0, _1) }
use treewarden_runtime::MetricFamily as _;
fn f327(it: treewarden_runtime::MetricFamily) -> std::borrow::Cow<'static, str> { it.name }
fn f328(it: treewarden_runtime::MetricFamily) -> &'static str { it.help }
fn f329(it: treewarden_runtime::MetricFamily) -> treewarden_runtime::MetricKind { it.kind }
fn f330(it: treewarden_runtime::MetricFamily) -> std::vec::Vec<treewarden_runtime::Sample> { it.samples }
fn f331(_0: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _1: &'static str) -> treewarden_runtime::MetricFamily { <treewarden_runtime::MetricFamily>::gauge(_0, _1) }
fn f332(_0: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _1: &'static str) -> treewarden_runtime::MetricFamily { <treewarden_runtime::MetricFamily>::counter(_0, _1) }
fn f333(_0: treewarden_runtime::MetricFamily, _1: (impl std::iter::IntoIterator<Item = (&'static str,std::borrow::Cow<'static, str>,)>), _2: f64) -> treewarden_runtime::MetricFamily { <treewarden_runtime::MetricFamily>::sample(_0, _1, _2) }
fn f334<'this>(_0: &'this mut treewarden_runtime::MetricFamily, _1: (impl std::iter::IntoIterator<Item = (&'static str,std::borrow::Cow<'static, str>,)>), _2: f64) { <treewarden_runtime::MetricFamily>::push(_0, _1, _2) }
fn f335(it: treewarden_runtime::MetricFamily) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::MetricKind as _;
fn f336() -> treewarden_runtime::MetricKind { treewarden_runtime::MetricKind::Gauge {  } }
fn f337() -> treewarden_runtime::MetricKind { treewarden_runtime::MetricKind::Counter {  } }
fn f338(it: treewarden_runtime::MetricKind) { match it { treewarden_runtime::MetricKind::Gauge { .. } => {}, treewarden_runtime::MetricKind::Counter { .. } => {} } }
fn f339(it: treewarden_runtime::MetricKind) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Metrics as _;
fn f340<'this>(_0: &'this treewarden_runtime::Metrics, _1: (impl std::ops::Fn() -> std::option::Option<std::vec::Vec<treewarden_runtime::MetricFamily>> + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_runtime::Metrics>::add(_0, _1) }
fn f341<'this>(_0: &'this treewarden_runtime::Metrics) -> std::vec::Vec<treewarden_runtime::MetricFamily> { <treewarden_runtime::Metrics>::read(_0) }
fn f342(it: treewarden_runtime::Metrics) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::NodeReading as _;
fn f359(it: treewarden_runtime::NodeReading) -> std::sync::Arc<str> { it.path }
fn f360(it: treewarden_runtime::NodeReading) -> std::borrow::Cow<'static, str> { it.kind }
fn f361(it: treewarden_runtime::NodeReading) -> std::borrow::Cow<'static, str> { it.state }
fn f362(it: treewarden_runtime::NodeReading) -> std::option::Option<usize> { it.queued }
fn f363(it: treewarden_runtime::NodeReading) -> std::option::Option<usize> { it.capacity }
fn f364(it: treewarden_runtime::NodeReading) -> std::option::Option<std::time::Duration> { it.oldest_waited }
fn f365(it: treewarden_runtime::NodeReading) -> treewarden_runtime::Totals { it.totals }
fn f366(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _2: (impl std::convert::Into<std::borrow::Cow<'static, str>>)) -> treewarden_runtime::NodeReading { <treewarden_runtime::NodeReading>::new(_0, _1, _2) }
fn f367(_0: & treewarden_runtime::TreeSnapshot) -> treewarden_runtime::NodeReading { <treewarden_runtime::NodeReading>::of(_0) }
fn f368<'this>(_0: &'this mut treewarden_runtime::NodeReading, _1: & treewarden_runtime::MailboxLoad) { <treewarden_runtime::NodeReading>::set_mailbox(_0, _1) }
fn f369(it: treewarden_runtime::NodeReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::Occurrence as _;
fn f375(it: treewarden_runtime::Occurrence) -> std::sync::Arc<str> { it.path }
fn f376(it: treewarden_runtime::Occurrence) -> &'static str { it.kind }
fn f377(it: treewarden_runtime::Occurrence) -> treewarden_runtime::Severity { it.severity }
fn f378(it: treewarden_runtime::Occurrence) -> &'static str { it.reason }
fn f379(it: treewarden_runtime::Occurrence) -> std::string::String { it.text }
fn f380(it: treewarden_runtime::Occurrence) -> u64 { it.incarnation }
fn f381(it: treewarden_runtime::Occurrence) -> std::option::Option<&'static str> { it.handling }
fn f382(it: treewarden_runtime::Occurrence) -> std::option::Option<std::sync::Arc<treewarden_runtime::MessageContext>> { it.context }
fn f383(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: &'static str, _2: (impl std::convert::Into<std::string::String>)) -> treewarden_runtime::Occurrence { <treewarden_runtime::Occurrence>::new(_0, _1, _2) }
fn f384(_0: treewarden_runtime::Occurrence, _1: treewarden_runtime::Severity) -> treewarden_runtime::Occurrence { <treewarden_runtime::Occurrence>::severity(_0, _1) }
fn f385(_0: treewarden_runtime::Occurrence, _1: &'static str) -> treewarden_runtime::Occurrence { <treewarden_runtime::Occurrence>::reason(_0, _1) }
fn f386(it: treewarden_runtime::Occurrence) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f426<T: >(it: treewarden_runtime::PushError<T>) -> impl axum_core::response::IntoResponse + std::fmt::Display + std::fmt::Debug + std::error::Error where T:  { it }
fn f427<T: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::PushError<T>> { it }
fn f428<T: >(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::PushError<T>> { it }
use treewarden_runtime::Reader as _;
fn f433(_0: std::sync::Arc<(dyn treewarden_runtime::Inspect)>) -> treewarden_runtime::Reader { <treewarden_runtime::Reader>::below(_0) }
fn f434(_0: treewarden_runtime::Reader, _1: usize) -> treewarden_runtime::Reader { <treewarden_runtime::Reader>::depth_max(_0, _1) }
fn f435(_0: treewarden_runtime::Reader) -> treewarden_runtime::Totals { <treewarden_runtime::Reader>::totals(_0) }
fn f436<K: std::cmp::Ord>(_0: treewarden_runtime::Reader, _1: usize, _2: (impl std::ops::Fn(& treewarden_runtime::NodeReading) -> K)) -> std::vec::Vec<treewarden_runtime::NodeReading> { <treewarden_runtime::Reader>::top::<K>(_0, _1, _2) }
fn f437(it: treewarden_runtime::Reader) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::iter::Iterator<Item = treewarden_runtime::Slice> + std::fmt::Debug { it }
fn f471<M: >(it: treewarden_runtime::RouteError<M>) -> impl axum_core::response::IntoResponse + std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
fn f472<M: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::RouteError<M>> { it }
fn f473<M: >(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::RouteError<M>> { it }
fn f478<'a, M: , T: , F: , R: >(_0: treewarden_runtime::RoutedAsk<'a, M, T, F, R>, _1: std::time::Duration) -> treewarden_runtime::RoutedAsk<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::RoutedAsk<'a, M, T, F, R>>::timeout(_0, _1) }
fn f479<'a, M: , T: , F: , R: >(_0: treewarden_runtime::RoutedAsk<'a, M, T, F, R>, _1: tokio::time::Instant) -> treewarden_runtime::RoutedAsk<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::RoutedAsk<'a, M, T, F, R>>::deadline(_0, _1) }
fn f480<'a, M: , T: , F: , R: >(_0: treewarden_runtime::RoutedAsk<'a, M, T, F, R>, _1: treewarden_runtime::MessageContext) -> treewarden_runtime::RoutedAsk<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::RoutedAsk<'a, M, T, F, R>>::context(_0, _1) }
fn f481<'a, M: , T: , F: , R: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F, R>) -> impl std::marker::Send where F: std::marker::Send, R: std::marker::Sync, M: , T: , F: , R:  { it }
fn f482<'a, M: , T: , F: , R: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F, R>) -> impl std::marker::Sync where F: std::marker::Sync, R: std::marker::Sync, M: , T: , F: , R:  { it }
fn f483<'a, M: , T: , F: , R: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F, R>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F: , R:  { it }
fn f484<'of, M: , T: , F: , R: std::fmt::Debug>(it: treewarden_runtime::RoutedAsk<'of, M, T, F, R>) -> impl std::fmt::Debug { it }
fn f489(it: treewarden_runtime::RoutedAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + axum_core::response::IntoResponse + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display + std::error::Error { it }
fn f490(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::RoutedAskError> { it }
fn f491(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::RoutedAskError> { it }
fn f492<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::System, _2: (impl std::convert::Into<std::sync::Arc<str>>)) where M:  { <treewarden_runtime::Router<M>>::show(_0, _1, _2) }
use treewarden_runtime::Sample as _;
fn f522(it: treewarden_runtime::Sample) -> std::vec::Vec<(&'static str,std::borrow::Cow<'static, str>,)> { it.labels }
fn f523(it: treewarden_runtime::Sample) -> f64 { it.value }
fn f524(it: treewarden_runtime::Sample) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_runtime::Setting as _;
fn f525(_0: bool) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Flag { 0: _0 } }
fn f526(_0: u64) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Count { 0: _0 } }
fn f527(_0: std::time::Duration) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Time { 0: _0 } }
fn f528(_0: std::time::SystemTime) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Moment { 0: _0 } }
fn f529(_0: std::borrow::Cow<'static, str>) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Text { 0: _0 } }
fn f530(_0: std::vec::Vec<std::string::String>) -> treewarden_runtime::Setting { treewarden_runtime::Setting::List { 0: _0 } }
fn f531(it: treewarden_runtime::Setting) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::convert::From<bool> + std::convert::From<u64> + std::convert::From<std::time::Duration> + std::convert::From<std::time::SystemTime> + std::convert::From<&'static str> + std::convert::From<std::string::String> + std::convert::From<std::vec::Vec<std::string::String>> { it }
use treewarden_runtime::Setup as _;
fn f532(it: treewarden_runtime::Setup) -> &'static str { it.kind }
fn f533(it: treewarden_runtime::Setup) -> std::sync::Arc<str> { it.path }
fn f534(_0: &'static str, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::Setup { <treewarden_runtime::Setup>::new(_0, _1) }
fn f535(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: (impl std::convert::Into<std::string::String>)) -> treewarden_runtime::Setup { <treewarden_runtime::Setup>::call(_0, _1) }
fn f536(_0: treewarden_runtime::Setup, _1: &'static str, _2: (impl std::convert::Into<treewarden_runtime::Setting>)) -> treewarden_runtime::Setup { <treewarden_runtime::Setup>::with(_0, _1, _2) }
fn f537(_0: treewarden_runtime::Setup, _1: &'static str, _2: std::option::Option<(impl std::convert::Into<treewarden_runtime::Setting>)>) -> treewarden_runtime::Setup { <treewarden_runtime::Setup>::with_some(_0, _1, _2) }
fn f538<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> std::option::Option<&'this treewarden_runtime::Setting> { <treewarden_runtime::Setup>::get(_0, _1) }
fn f539<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> bool { <treewarden_runtime::Setup>::is(_0, _1) }
fn f540<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> std::option::Option<u64> { <treewarden_runtime::Setup>::count(_0, _1) }
fn f541<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> std::option::Option<std::time::Duration> { <treewarden_runtime::Setup>::time(_0, _1) }
fn f542<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> std::option::Option<std::time::SystemTime> { <treewarden_runtime::Setup>::moment(_0, _1) }
fn f543<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> &'this str { <treewarden_runtime::Setup>::text(_0, _1) }
fn f544<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> &'this [std::string::String] { <treewarden_runtime::Setup>::list(_0, _1) }
fn f545(it: treewarden_runtime::Setup) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Setups as _;
fn f546<'this>(_0: &'this treewarden_runtime::Setups, _1: (impl std::ops::Fn() -> std::option::Option<std::vec::Vec<treewarden_runtime::Setup>> + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_runtime::Setups>::add(_0, _1) }
fn f547(it: treewarden_runtime::Setups) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::Severity as _;
fn f548() -> treewarden_runtime::Severity { treewarden_runtime::Severity::Debug {  } }
fn f549() -> treewarden_runtime::Severity { treewarden_runtime::Severity::Info {  } }
fn f550() -> treewarden_runtime::Severity { treewarden_runtime::Severity::Warn {  } }
fn f551() -> treewarden_runtime::Severity { treewarden_runtime::Severity::Error {  } }
fn f552(it: treewarden_runtime::Severity) { match it { treewarden_runtime::Severity::Debug { .. } => {}, treewarden_runtime::Severity::Info { .. } => {}, treewarden_runtime::Severity::Warn { .. } => {}, treewarden_runtime::Severity::Error { .. } => {} } }
fn f553(_0: treewarden_runtime::Severity) -> &'static str { <treewarden_runtime::Severity>::kind(_0) }
fn f554(it: treewarden_runtime::Severity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_runtime::Shared as _;
fn f555<S: treewarden_runtime::SharedState>(_0: S) -> treewarden_runtime::Shared<S> where S:  { <treewarden_runtime::Shared<S>>::new(_0) }
fn f556<S: treewarden_runtime::SharedState>(_0: treewarden_runtime::Shared<S>, _1: u32) -> treewarden_runtime::Shared<S> where S:  { <treewarden_runtime::Shared<S>>::reads_max(_0, _1) }
fn f557<S: >(it: treewarden_runtime::Shared<S>) -> impl std::marker::Send + std::marker::Sync where S: std::marker::Sync + std::marker::Send, S:  { it }
fn f558<S: >(it: treewarden_runtime::Shared<S>) -> impl std::marker::Unpin + std::fmt::Debug where S:  { it }
fn f559<S: treewarden_runtime::SharedState>(it: treewarden_runtime::Shared<S>) -> impl treewarden_runtime::Actor<Msg = treewarden_runtime::Access<<S as treewarden_runtime::SharedState>::Read, <S as treewarden_runtime::SharedState>::Write>, Error = treewarden_runtime::Failure> where S:  { it }
use treewarden_runtime::SharedState as _;
fn f560<'this, This: treewarden_runtime::SharedState>(_0: &'this This, _1: This::Read) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::SharedState>::read(_0, _1) }
fn f561<'this, This: treewarden_runtime::SharedState>(_0: &'this mut This, _1: This::Write, _2: & mut treewarden_runtime::Context<treewarden_runtime::Shared<This>>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::SharedState>::write(_0, _1, _2) }
fn f562<'this, This: treewarden_runtime::SharedState>(_0: &'this mut This, _1: & mut treewarden_runtime::Context<treewarden_runtime::Shared<This>>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::SharedState>::started(_0, _1) }
fn f563<'this, This: treewarden_runtime::SharedState>(_0: &'this mut This, _1: & treewarden_runtime::ExitReason, _2: & mut treewarden_runtime::Context<treewarden_runtime::Shared<This>>) -> (impl std::future::Future<Output = ()> + std::marker::Send) { <This as treewarden_runtime::SharedState>::stopped(_0, _1, _2) }
fn f564<This: treewarden_runtime::SharedState>(_0: & treewarden_runtime::Access<This::Read, This::Write>) -> &'static str { <This as treewarden_runtime::SharedState>::label(_0) }
use treewarden_runtime::Slice as _;
fn f572(it: treewarden_runtime::Slice) -> std::sync::Arc<str> { it.path }
fn f573(it: treewarden_runtime::Slice) -> usize { it.depth }
fn f574(it: treewarden_runtime::Slice) -> std::vec::Vec<treewarden_runtime::NodeReading> { it.nodes }
fn f575(it: treewarden_runtime::Slice) -> treewarden_runtime::Totals { it.left }
fn f576(it: treewarden_runtime::Slice) -> treewarden_runtime::TotalsByGroup { it.left_below }
fn f577(_0: std::sync::Arc<str>) -> treewarden_runtime::Slice { <treewarden_runtime::Slice>::of(_0) }
fn f578<'this>(_0: &'this mut treewarden_runtime::Slice, _1: std::sync::Arc<(dyn treewarden_runtime::Inspect)>) { <treewarden_runtime::Slice>::add_parent(_0, _1) }
fn f579<'this>(_0: &'this mut treewarden_runtime::Slice, _1: usize) { <treewarden_runtime::Slice>::set_next(_0, _1) }
fn f580<'this>(_0: &'this treewarden_runtime::Slice) -> treewarden_runtime::Totals { <treewarden_runtime::Slice>::totals(_0) }
fn f581<'this>(_0: &'this treewarden_runtime::Slice) -> treewarden_runtime::Totals { <treewarden_runtime::Slice>::totals_here(_0) }
fn f582(it: treewarden_runtime::Slice) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
fn f588(_system: std::sync::Arc<str>, _roots: std::vec::Vec<treewarden_runtime::TreeSnapshot>, _dead_letters: u64) -> treewarden_runtime::Snapshot { treewarden_runtime::Snapshot { system: _system, roots: _roots, dead_letters: _dead_letters } }
fn f590(it: treewarden_runtime::Snapshot) -> std::vec::Vec<treewarden_runtime::TreeSnapshot> { it.roots }
fn f592<'this>(_0: &'this treewarden_runtime::Snapshot, _1: & str) -> std::option::Option<&'this treewarden_runtime::TreeSnapshot> { <treewarden_runtime::Snapshot>::find(_0, _1) }
fn f602(_0: treewarden_runtime::SpawnOptions, _1: treewarden_runtime::Dispatcher) -> treewarden_runtime::SpawnOptions { <treewarden_runtime::SpawnOptions>::dispatcher(_0, _1) }
fn f626<'this>(_0: &'this treewarden_runtime::System, _1: (impl std::ops::FnOnce() -> std::sync::Arc<(dyn treewarden_runtime::EventSink)>)) -> &'this std::sync::Arc<(dyn treewarden_runtime::EventSink)> { <treewarden_runtime::System>::event_sink_or(_0, _1) }
fn f627<'this>(_0: &'this treewarden_runtime::System) -> bool { <treewarden_runtime::System>::has_event_sink(_0) }
fn f628<'this>(_0: &'this treewarden_runtime::System, _1: (impl std::ops::FnOnce() -> treewarden_runtime::Occurrence)) { <treewarden_runtime::System>::tell_event(_0, _1) }
fn f629<'this>(_0: &'this treewarden_runtime::System) -> std::vec::Vec<treewarden_runtime::Setup> { <treewarden_runtime::System>::read_setups(_0) }
fn f630<'this>(_0: &'this treewarden_runtime::System) -> treewarden_runtime::Reader { <treewarden_runtime::System>::read(_0) }
fn f631<'this>(_0: &'this treewarden_runtime::System, _1: & str) -> std::vec::Vec<treewarden_runtime::Action> { <treewarden_runtime::System>::actions_at(_0, _1) }
fn f642<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::protection::Protections { <treewarden_runtime::System>::protections(_0) }
fn f643<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Metrics { <treewarden_runtime::System>::metrics(_0) }
fn f644<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Actions { <treewarden_runtime::System>::actions(_0) }
fn f645<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Setups { <treewarden_runtime::System>::setups(_0) }
fn f653(_0: treewarden_runtime::SystemBuilder, _1: usize) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::SystemBuilder>::hung_max(_0, _1) }
fn f680<M: >(it: treewarden_runtime::TellError<M>) -> impl axum_core::response::IntoResponse + std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
fn f681<M: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::TellError<M>> { it }
fn f682<M: >(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::TellError<M>> { it }
use treewarden_runtime::Totals as _;
fn f705(it: treewarden_runtime::Totals) -> u64 { it.handled }
fn f706(it: treewarden_runtime::Totals) -> u64 { it.restarts }
fn f707(it: treewarden_runtime::Totals) -> treewarden_runtime::ByClass { it.shed }
fn f708(it: treewarden_runtime::Totals) -> treewarden_runtime::Exits { it.exits }
fn f709(it: treewarden_runtime::Totals) -> u64 { it.escalations }
fn f710(it: treewarden_runtime::Totals) -> u64 { it.overruns }
fn f711(it: treewarden_runtime::Totals) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::ops::AddAssign { it }
use treewarden_runtime::TotalsByGroup as _;
fn f712(_0: std::sync::Arc<(dyn treewarden_runtime::Inspect)>) -> treewarden_runtime::TotalsByGroup { <treewarden_runtime::TotalsByGroup>::below(_0) }
fn f713<'this>(_0: &'this mut treewarden_runtime::TotalsByGroup, _1: & str, _2: treewarden_runtime::Totals) { <treewarden_runtime::TotalsByGroup>::add(_0, _1, _2) }
fn f714<'this>(_0: &'this mut treewarden_runtime::TotalsByGroup, _1: treewarden_runtime::TotalsByGroup) { <treewarden_runtime::TotalsByGroup>::add_all(_0, _1) }
fn f715<'this>(_0: &'this treewarden_runtime::TotalsByGroup) -> (impl std::iter::Iterator<Item = (&'this std::sync::Arc<str>,&'this treewarden_runtime::Totals,)>) { <treewarden_runtime::TotalsByGroup>::iter(_0) }
fn f716<'this>(_0: &'this treewarden_runtime::TotalsByGroup) -> treewarden_runtime::Totals { <treewarden_runtime::TotalsByGroup>::sum(_0) }
fn f717(it: treewarden_runtime::TotalsByGroup) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::TreeSnapshot as _;
fn f718(_path: std::sync::Arc<str>, _kind: std::borrow::Cow<'static, str>, _state: std::borrow::Cow<'static, str>, _queue_depth: std::option::Option<usize>, _handled: std::option::Option<u64>, _shed: treewarden_runtime::ByClass, _restarts: u64, _last_exits: std::vec::Vec<treewarden_runtime::ExitReason>, _since_last_exit: std::option::Option<std::time::Duration>, _children: std::vec::Vec<treewarden_runtime::TreeSnapshot>) -> treewarden_runtime::TreeSnapshot { treewarden_runtime::TreeSnapshot { path: _path, kind: _kind, state: _state, queue_depth: _queue_depth, handled: _handled, shed: _shed, restarts: _restarts, last_exits: _last_exits, since_last_exit: _since_last_exit, children: _children } }
fn f719(it: treewarden_runtime::TreeSnapshot) -> std::sync::Arc<str> { it.path }
fn f720(it: treewarden_runtime::TreeSnapshot) -> std::borrow::Cow<'static, str> { it.kind }
fn f721(it: treewarden_runtime::TreeSnapshot) -> std::borrow::Cow<'static, str> { it.state }
fn f722(it: treewarden_runtime::TreeSnapshot) -> std::option::Option<usize> { it.queue_depth }
fn f723(it: treewarden_runtime::TreeSnapshot) -> std::option::Option<u64> { it.handled }
fn f724(it: treewarden_runtime::TreeSnapshot) -> treewarden_runtime::ByClass { it.shed }
fn f725(it: treewarden_runtime::TreeSnapshot) -> u64 { it.restarts }
fn f726(it: treewarden_runtime::TreeSnapshot) -> std::vec::Vec<treewarden_runtime::ExitReason> { it.last_exits }
fn f727(it: treewarden_runtime::TreeSnapshot) -> std::option::Option<std::time::Duration> { it.since_last_exit }
fn f728(it: treewarden_runtime::TreeSnapshot) -> std::vec::Vec<treewarden_runtime::TreeSnapshot> { it.children }
fn f729(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _2: (impl std::convert::Into<std::borrow::Cow<'static, str>>)) -> treewarden_runtime::TreeSnapshot { <treewarden_runtime::TreeSnapshot>::new(_0, _1, _2) }
fn f730<'this>(_0: &'this treewarden_runtime::TreeSnapshot) -> &'this str { <treewarden_runtime::TreeSnapshot>::name(_0) }
fn f731(it: treewarden_runtime::TreeSnapshot) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_runtime::group_of as _;
fn f789(_0: & str) -> std::borrow::Cow<'_, str> { treewarden_runtime::group_of(_0) }
use treewarden_runtime::http as _;
use treewarden_runtime::http::Answering as _;
use treewarden_runtime::http::Refusal as _;
use treewarden_runtime::http::RequestLayer as _;
use treewarden_runtime::http::RequestService as _;
use treewarden_runtime::http::outgoing_headers as _;
use treewarden_runtime::protection as _;
use treewarden_runtime::protection::Figure as _;
fn f791(_0: f64) -> treewarden_runtime::protection::Figure { treewarden_runtime::protection::Figure::Gauge { 0: _0 } }
fn f792(_0: u64) -> treewarden_runtime::protection::Figure { treewarden_runtime::protection::Figure::Count { 0: _0 } }
fn f793(it: treewarden_runtime::protection::Figure) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::fmt::Display { it }
use treewarden_runtime::protection::Passage as _;
fn f794() -> treewarden_runtime::protection::Passage { treewarden_runtime::protection::Passage::Free {  } }
fn f795() -> treewarden_runtime::protection::Passage { treewarden_runtime::protection::Passage::Limited {  } }
fn f796() -> treewarden_runtime::protection::Passage { treewarden_runtime::protection::Passage::Blocked {  } }
fn f797(it: treewarden_runtime::protection::Passage) { match it { treewarden_runtime::protection::Passage::Free { .. } => {}, treewarden_runtime::protection::Passage::Limited { .. } => {}, treewarden_runtime::protection::Passage::Blocked { .. } => {} } }
fn f798(it: treewarden_runtime::protection::Passage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_runtime::protection::ProtectionSnapshot as _;
fn f799(it: treewarden_runtime::protection::ProtectionSnapshot) -> std::sync::Arc<str> { it.name }
fn f800(it: treewarden_runtime::protection::ProtectionSnapshot) -> &'static str { it.kind }
fn f801(it: treewarden_runtime::protection::ProtectionSnapshot) -> std::borrow::Cow<'static, str> { it.state }
fn f802(it: treewarden_runtime::protection::ProtectionSnapshot) -> treewarden_runtime::protection::Passage { it.passage }
fn f803(it: treewarden_runtime::protection::ProtectionSnapshot) -> std::option::Option<std::time::Duration> { it.since }
fn f804(it: treewarden_runtime::protection::ProtectionSnapshot) -> std::vec::Vec<(&'static str,treewarden_runtime::protection::Figure,)> { it.figures }
fn f805(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: &'static str, _2: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _3: treewarden_runtime::protection::Passage) -> treewarden_runtime::protection::ProtectionSnapshot { <treewarden_runtime::protection::ProtectionSnapshot>::new(_0, _1, _2, _3) }
fn f806(_0: treewarden_runtime::protection::ProtectionSnapshot, _1: std::time::Duration) -> treewarden_runtime::protection::ProtectionSnapshot { <treewarden_runtime::protection::ProtectionSnapshot>::since(_0, _1) }
fn f807(_0: treewarden_runtime::protection::ProtectionSnapshot, _1: &'static str, _2: treewarden_runtime::protection::Figure) -> treewarden_runtime::protection::ProtectionSnapshot { <treewarden_runtime::protection::ProtectionSnapshot>::figure(_0, _1, _2) }
fn f808<'this>(_0: &'this treewarden_runtime::protection::ProtectionSnapshot) -> bool { <treewarden_runtime::protection::ProtectionSnapshot>::is_degraded(_0) }
fn f809(it: treewarden_runtime::protection::ProtectionSnapshot) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::fmt::Display { it }
use treewarden_runtime::protection::Protections as _;
fn f810<'this>(_0: &'this treewarden_runtime::protection::Protections) { <treewarden_runtime::protection::Protections>::publish(_0) }
fn f811<'this>(_0: &'this treewarden_runtime::protection::Protections, _1: (impl std::ops::Fn() -> std::option::Option<treewarden_runtime::protection::ProtectionSnapshot> + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_runtime::protection::Protections>::add(_0, _1) }
fn f812<'this>(_0: &'this treewarden_runtime::protection::Protections) -> std::vec::Vec<treewarden_runtime::protection::ProtectionSnapshot> { <treewarden_runtime::protection::Protections>::snapshot(_0) }
fn f813(it: treewarden_runtime::protection::Protections) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
