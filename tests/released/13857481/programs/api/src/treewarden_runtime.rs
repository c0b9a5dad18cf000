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
use treewarden_runtime::Actor as _;
fn f34<'this, This: treewarden_runtime::Actor>(_0: &'this mut This, _1: & mut treewarden_runtime::Context<This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::Actor>::started(_0, _1) }
fn f35<'this, This: treewarden_runtime::Actor>(_0: &'this mut This, _1: This::Msg, _2: & mut treewarden_runtime::Context<This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::Actor>::handle(_0, _1, _2) }
fn f36<'this, This: treewarden_runtime::Actor>(_0: &'this mut This, _1: & treewarden_runtime::ExitReason, _2: & mut treewarden_runtime::Context<This>) -> (impl std::future::Future<Output = ()> + std::marker::Send) { <This as treewarden_runtime::Actor>::stopped(_0, _1, _2) }
fn f37<This: treewarden_runtime::Actor>(_0: & This::Msg) -> &'static str { <This as treewarden_runtime::Actor>::label(_0) }
use treewarden_runtime::ActorId as _;
fn f38(_0: treewarden_runtime::ActorId) -> u64 { <treewarden_runtime::ActorId>::get(_0) }
fn f39(it: treewarden_runtime::ActorId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_runtime::ActorRef as _;
fn f40<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: M) -> std::result::Result<(), treewarden_runtime::TellError<M>> where M:  { <treewarden_runtime::ActorRef<M>>::try_tell(_0, _1) }
fn f41<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: M, _2: treewarden_runtime::MessageContext) -> std::result::Result<(), treewarden_runtime::TellError<M>> where M:  { <treewarden_runtime::ActorRef<M>>::try_tell_with(_0, _1, _2) }
fn f42<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: & mut std::collections::vec_deque::VecDeque<M>) -> std::result::Result<(), treewarden_runtime::TellError<M>> where M:  { <treewarden_runtime::ActorRef<M>>::try_tell_all(_0, _1) }
fn f43<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: M) -> treewarden_runtime::Tell<'this, M> where M:  { <treewarden_runtime::ActorRef<M>>::tell(_0, _1) }
fn f44<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: M, _2: treewarden_runtime::MessageContext) -> treewarden_runtime::Tell<'this, M> where M:  { <treewarden_runtime::ActorRef<M>>::tell_with(_0, _1, _2) }
async fn f45<'this, M: std::marker::Send + 'static, I: >(_0: &'this treewarden_runtime::ActorRef<M>, _1: I) -> std::result::Result<(), treewarden_runtime::TellAllError<M, I::IntoIter>> where M: , I: std::iter::IntoIterator<Item = M> { <treewarden_runtime::ActorRef<M>>::tell_all::<I>(_0, _1).await }
fn f46<'this, M: std::marker::Send + 'static, T: , F: >(_0: &'this treewarden_runtime::ActorRef<M>, _1: F) -> treewarden_runtime::Ask<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_runtime::ActorRef<M>>::ask::<T, F>(_0, _1) }
fn f47<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>) -> bool where M:  { <treewarden_runtime::ActorRef<M>>::is_current(_0) }
fn f48<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::WeakActorRef<M> where M:  { <treewarden_runtime::ActorRef<M>>::downgrade(_0) }
fn f49<'this, M: std::marker::Send + 'static, T: >(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::Recipient<T> where M: , T: std::marker::Send + 'static, M: std::convert::From<T> { <treewarden_runtime::ActorRef<M>>::recipient::<T>(_0) }
fn f50<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::Monitor where M:  { <treewarden_runtime::ActorRef<M>>::monitor(_0) }
async fn f51<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::ExitReason where M:  { <treewarden_runtime::ActorRef<M>>::closed(_0).await }
fn f52<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) where M:  { <treewarden_runtime::ActorRef<M>>::stop(_0) }
fn f53<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) where M:  { <treewarden_runtime::ActorRef<M>>::drain(_0) }
fn f54<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) where M:  { <treewarden_runtime::ActorRef<M>>::kill(_0) }
fn f55<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> std::sync::Arc<str> where M:  { <treewarden_runtime::ActorRef<M>>::path(_0) }
fn f56<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::ActorId where M:  { <treewarden_runtime::ActorRef<M>>::id(_0) }
fn f57<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> &'this treewarden_runtime::System where M:  { <treewarden_runtime::ActorRef<M>>::system(_0) }
fn f58<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> u64 where M:  { <treewarden_runtime::ActorRef<M>>::incarnation(_0) }
fn f59<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::AddressState where M:  { <treewarden_runtime::ActorRef<M>>::state(_0) }
fn f60<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> bool where M:  { <treewarden_runtime::ActorRef<M>>::is_gone(_0) }
fn f61<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> usize where M:  { <treewarden_runtime::ActorRef<M>>::queue_depth(_0) }
fn f62<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::MailboxLoad where M:  { <treewarden_runtime::ActorRef<M>>::mailbox_load(_0) }
fn f63<'this, M: std::marker::Send + 'static, Request: , Answer: , F: >(_0: &'this treewarden_runtime::ActorRef<M>, _1: F) -> treewarden_runtime::AskService<M, Request, Answer, F> where M: , F: std::ops::Fn(Request, treewarden_runtime::Reply<Answer>) -> M + std::marker::Send + std::marker::Sync + 'static, Answer: std::marker::Send + 'static { <treewarden_runtime::ActorRef<M>>::service::<Request, Answer, F>(_0, _1) }
fn f64<'this, M: std::marker::Send + 'static, T: , F: >(_0: &'this treewarden_runtime::ActorRef<M>, _1: F) -> treewarden_runtime::ActorSink<M, F> where M: , F: std::ops::FnMut(T) -> M { <treewarden_runtime::ActorRef<M>>::sink::<T, F>(_0, _1) }
fn f65<M: >(it: treewarden_runtime::ActorRef<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f66<M: >(it: treewarden_runtime::ActorRef<M>) -> impl std::marker::Unpin + std::clone::Clone + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Debug where M:  { it }
use treewarden_runtime::ActorSink as _;
fn f67<M: , F: >(it: treewarden_runtime::ActorSink<M, F>) -> impl std::marker::Send where F: std::marker::Send, M: std::marker::Send, M: , F:  { it }
fn f68<M: , F: >(it: treewarden_runtime::ActorSink<M, F>) -> impl std::marker::Unpin + std::fmt::Debug where M: , F:  { it }
fn f69<M: std::marker::Send + 'static, T: , F: std::ops::FnMut(T) -> M>(it: treewarden_runtime::ActorSink<M, F>) -> impl futures_sink::Sink<T, Error = treewarden_runtime::TellError<M>> where M: , F:  { it }
use treewarden_runtime::AddressState as _;
fn f70() -> treewarden_runtime::AddressState { treewarden_runtime::AddressState::Running {  } }
fn f71() -> treewarden_runtime::AddressState { treewarden_runtime::AddressState::Restarting {  } }
fn f72() -> treewarden_runtime::AddressState { treewarden_runtime::AddressState::Stopped {  } }
fn f73() -> treewarden_runtime::AddressState { treewarden_runtime::AddressState::Gone {  } }
fn f74(it: treewarden_runtime::AddressState) { match it { treewarden_runtime::AddressState::Running { .. } => {}, treewarden_runtime::AddressState::Restarting { .. } => {}, treewarden_runtime::AddressState::Stopped { .. } => {}, treewarden_runtime::AddressState::Gone { .. } => {} } }
fn f75(_0: treewarden_runtime::AddressState) -> &'static str { <treewarden_runtime::AddressState>::kind(_0) }
fn f76(it: treewarden_runtime::AddressState) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Ask as _;
fn f77<'a, M: , T: , F: >(_0: treewarden_runtime::Ask<'a, M, T, F>, _1: std::time::Duration) -> treewarden_runtime::Ask<'a, M, T, F> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F:  { <treewarden_runtime::Ask<'a, M, T, F>>::timeout(_0, _1) }
fn f78<'a, M: , T: , F: >(_0: treewarden_runtime::Ask<'a, M, T, F>, _1: tokio::time::Instant) -> treewarden_runtime::Ask<'a, M, T, F> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F:  { <treewarden_runtime::Ask<'a, M, T, F>>::deadline(_0, _1) }
fn f79<'a, M: , T: , F: >(_0: treewarden_runtime::Ask<'a, M, T, F>, _1: treewarden_runtime::MessageContext) -> treewarden_runtime::Ask<'a, M, T, F> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F:  { <treewarden_runtime::Ask<'a, M, T, F>>::context(_0, _1) }
fn f80<'a, M: , T: , F: >(it: treewarden_runtime::Ask<'a, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F:  { it }
fn f81<'of, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: >(it: treewarden_runtime::Ask<'of, M, T, F>) -> impl std::marker::Unpin + std::fmt::Debug { it }
fn f82<'of, M: , T: , F: >(it: treewarden_runtime::Ask<'of, M, T, F>) -> impl std::future::Future<Output = std::result::Result<T, treewarden_runtime::AskError>> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { it }
use treewarden_runtime::AskError as _;
fn f83() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Refused {  } }
fn f84() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Expired {  } }
fn f85() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Timeout {  } }
fn f86() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Dead {  } }
fn f87() -> treewarden_runtime::AskError { treewarden_runtime::AskError::CrashedBeforeHandling {  } }
fn f88() -> treewarden_runtime::AskError { treewarden_runtime::AskError::CrashedWhileHandling {  } }
fn f89() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Shed {  } }
fn f90() -> treewarden_runtime::AskError { treewarden_runtime::AskError::NoReply {  } }
fn f91() -> treewarden_runtime::AskError { treewarden_runtime::AskError::SelfAsk {  } }
fn f92() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Disconnected {  } }
fn f93(_bytes_max: u32) -> treewarden_runtime::AskError { treewarden_runtime::AskError::TooLarge { bytes_max: _bytes_max } }
fn f94(_count_max: u32) -> treewarden_runtime::AskError { treewarden_runtime::AskError::TooMany { count_max: _count_max } }
fn f95() -> treewarden_runtime::AskError { treewarden_runtime::AskError::NotEncoded {  } }
fn f96() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Incompatible {  } }
fn f97(_0: treewarden_runtime::AskError) -> bool { <treewarden_runtime::AskError>::is_safe_to_retry(_0) }
fn f98(it: treewarden_runtime::AskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display + std::error::Error + axum_core::response::IntoResponse { it }
fn f99(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::AskError> { it }
fn f100(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::AskError> { it }
use treewarden_runtime::AskService as _;
fn f101<M: , Request: , Answer: , F: >(it: treewarden_runtime::AskService<M, Request, Answer, F>) -> impl std::marker::Send + std::marker::Sync where F: std::marker::Sync + std::marker::Send, M: std::marker::Send, M: , Request: , Answer: , F:  { it }
fn f102<M: , Request: , Answer: , F: >(it: treewarden_runtime::AskService<M, Request, Answer, F>) -> impl std::marker::Unpin + std::clone::Clone where M: , Request: , Answer: , F:  { it }
fn f103<M: , F: , Request: , Answer: >(it: treewarden_runtime::AskService<M, Request, Answer, F>) -> impl tower_service::Service<Request, Response = Answer, Error = treewarden_runtime::AskError, Future = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = std::result::Result<Answer, treewarden_runtime::AskError>> + std::marker::Send)>>> where M: std::marker::Send + 'static, Request: std::marker::Send + 'static, Answer: std::marker::Send + 'static, F: std::ops::Fn(Request, treewarden_runtime::Reply<Answer>) -> M + std::marker::Send + std::marker::Sync + 'static, M: , Request: , Answer: , F:  { it }
fn f104<M: std::marker::Send + 'static, Request: , Answer: , F: >(it: treewarden_runtime::AskService<M, Request, Answer, F>) -> impl std::fmt::Debug where M: , Request: , Answer: , F:  { it }
use treewarden_runtime::Attachment as _;
fn f105<'this>(_0: &'this treewarden_runtime::Attachment) { <treewarden_runtime::Attachment>::detach(_0) }
fn f106<'this>(_0: &'this treewarden_runtime::Attachment) -> bool { <treewarden_runtime::Attachment>::is_active(_0) }
fn f107(it: treewarden_runtime::Attachment) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::Broadcast as _;
fn f108(_told: usize, _missed: usize) -> treewarden_runtime::Broadcast { treewarden_runtime::Broadcast { told: _told, missed: _missed } }
fn f109(it: treewarden_runtime::Broadcast) -> usize { it.told }
fn f110(it: treewarden_runtime::Broadcast) -> usize { it.missed }
fn f111(it: treewarden_runtime::Broadcast) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::ByClass as _;
fn f112(it: treewarden_runtime::ByClass) -> u64 { it.sheddable }
fn f113(it: treewarden_runtime::ByClass) -> u64 { it.default }
fn f114(it: treewarden_runtime::ByClass) -> u64 { it.critical }
fn f115<'this>(_0: &'this treewarden_runtime::ByClass) -> u64 { <treewarden_runtime::ByClass>::total(_0) }
fn f116<'this>(_0: &'this treewarden_runtime::ByClass, _1: treewarden_runtime::Criticality) -> u64 { <treewarden_runtime::ByClass>::of(_0, _1) }
fn f117(it: treewarden_runtime::ByClass) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::ops::AddAssign { it }
use treewarden_runtime::Context as _;
fn f118<'this, A: treewarden_runtime::Actor, B: treewarden_runtime::Actor<Msg = A::Msg>>(_0: &'this treewarden_runtime::Context<A>) -> treewarden_runtime::Context<B> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::wrapped::<B>(_0) }
fn f119<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> treewarden_runtime::ActorRef<A::Msg> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::myself(_0) }
fn f120<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> &'this treewarden_runtime::System where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::system(_0) }
fn f121<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> std::sync::Arc<str> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::path(_0) }
fn f122<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> treewarden_runtime::ActorId where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::id(_0) }
fn f123<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> u64 where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::incarnation(_0) }
fn f124<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> std::option::Option<&'this treewarden_runtime::MessageContext> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::message(_0) }
fn f125<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::stop(_0) }
fn f126<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::drain(_0) }
fn f127<'this, A: treewarden_runtime::Actor, N: , F: >(_0: &'this treewarden_runtime::Context<A>, _1: & treewarden_runtime::ActorRef<N>, _2: F) -> treewarden_runtime::MonitorHandle where A: treewarden_runtime::Actor, N: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::MonitorEvent) -> A::Msg + std::marker::Send + std::marker::Sync + 'static { <treewarden_runtime::Context<A>>::monitor::<N, F>(_0, _1, _2) }
fn f128<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> bool where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::is_stopping(_0) }
fn f129<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> treewarden_runtime::FailureHandle<A::Msg> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::failure_handle(_0) }
fn f130<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: treewarden_runtime::Stash) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::set_stash(_0, _1) }
fn f131<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: A::Msg) -> std::result::Result<(), treewarden_runtime::StashFull<A::Msg>> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::stash(_0, _1) }
fn f132<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::unstash(_0) }
fn f133<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> usize where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::stashed(_0) }
fn f134<'this, A: treewarden_runtime::Actor, S: >(_0: &'this mut treewarden_runtime::Context<A>, _1: S, _2: (impl std::ops::FnMut(std::option::Option<S::Item>) -> A::Msg + std::marker::Send + 'static)) -> treewarden_runtime::Attachment where A: treewarden_runtime::Actor, S: futures_core::stream::Stream + std::marker::Send + 'static, S::Item: std::marker::Send { <treewarden_runtime::Context<A>>::attach::<S>(_0, _1, _2) }
async fn f135<'this, A: treewarden_runtime::Actor, F: >(_0: &'this mut treewarden_runtime::Context<A>, _1: F, _2: (impl std::ops::FnOnce(F::Output) -> A::Msg + std::marker::Send + 'static)) where A: treewarden_runtime::Actor, F: std::future::Future<Output: std::marker::Send> + std::marker::Send + 'static { <treewarden_runtime::Context<A>>::pipe::<F>(_0, _1, _2).await }
async fn f136<'this, A: treewarden_runtime::Actor, F: >(_0: &'this mut treewarden_runtime::Context<A>, _1: F, _2: (impl std::ops::FnOnce(std::result::Result<F::Output, treewarden_runtime::Panic>) -> A::Msg + std::marker::Send + 'static)) where A: treewarden_runtime::Actor, F: std::future::Future<Output: std::marker::Send> + std::marker::Send + 'static { <treewarden_runtime::Context<A>>::try_pipe::<F>(_0, _1, _2).await }
async fn f137<'this, A: treewarden_runtime::Actor, T: std::marker::Send + 'static>(_0: &'this mut treewarden_runtime::Context<A>, _1: (impl std::ops::FnOnce() -> T + std::marker::Send + 'static), _2: (impl std::ops::FnOnce(T) -> A::Msg + std::marker::Send + 'static)) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::pipe_blocking::<T>(_0, _1, _2).await }
async fn f138<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: (impl std::future::Future<Output = ()> + std::marker::Send + 'static)) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::spawn(_0, _1).await }
fn f139<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: usize) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::set_tasks_max(_0, _1) }
fn f140<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: std::time::Duration, _2: A::Msg) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::send_after(_0, _1, _2) }
fn f141<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: tokio::time::Instant, _2: A::Msg) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::send_at(_0, _1, _2) }
fn f142<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: std::time::Duration, _2: treewarden_runtime::MissedTicks, _3: (impl std::ops::FnMut() -> A::Msg + std::marker::Send + 'static)) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::send_every(_0, _1, _2, _3) }
fn f143<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: std::time::Duration, _2: (impl std::ops::FnMut() -> A::Msg + std::marker::Send + 'static)) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::idle_timeout(_0, _1, _2) }
fn f144<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: std::time::Duration, _2: A::Msg) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::receive_timeout(_0, _1, _2) }
fn f145<A: >(it: treewarden_runtime::Context<A>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin where A: treewarden_runtime::Actor { it }
fn f146<A: treewarden_runtime::Actor>(it: treewarden_runtime::Context<A>) -> impl std::fmt::Debug where A: treewarden_runtime::Actor { it }
use treewarden_runtime::Criticality as _;
fn f147() -> treewarden_runtime::Criticality { treewarden_runtime::Criticality::Sheddable {  } }
fn f148() -> treewarden_runtime::Criticality { treewarden_runtime::Criticality::Default {  } }
fn f149() -> treewarden_runtime::Criticality { treewarden_runtime::Criticality::Critical {  } }
fn f150(it: treewarden_runtime::Criticality) { match it { treewarden_runtime::Criticality::Sheddable { .. } => {}, treewarden_runtime::Criticality::Default { .. } => {}, treewarden_runtime::Criticality::Critical { .. } => {} } }
fn f151(it: treewarden_runtime::Criticality) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_runtime::DeadLetter as _;
fn f152(_path: std::sync::Arc<str>, _message_type: &'static str, _reason: treewarden_runtime::DeadLetterReason, _context: std::option::Option<treewarden_runtime::MessageContext>) -> treewarden_runtime::DeadLetter { treewarden_runtime::DeadLetter { path: _path, message_type: _message_type, reason: _reason, context: _context } }
fn f153(it: treewarden_runtime::DeadLetter) -> std::sync::Arc<str> { it.path }
fn f154(it: treewarden_runtime::DeadLetter) -> &'static str { it.message_type }
fn f155(it: treewarden_runtime::DeadLetter) -> treewarden_runtime::DeadLetterReason { it.reason }
fn f156(it: treewarden_runtime::DeadLetter) -> std::option::Option<treewarden_runtime::MessageContext> { it.context }
fn f157(it: treewarden_runtime::DeadLetter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::DeadLetterReason as _;
fn f158() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::DroppedNewest {  } }
fn f159() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::DroppedOldest {  } }
fn f160() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Expired {  } }
fn f161() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Stopped {  } }
fn f162() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Gone {  } }
fn f163() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::GroupRestart {  } }
fn f164() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::ReplyDiscarded {  } }
fn f165() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Stale {  } }
fn f166() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::SlowSubscriber {  } }
fn f167() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Stashed {  } }
fn f168() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Shed {  } }
fn f169() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::OverShare {  } }
fn f170() -> [treewarden_runtime::DeadLetterReason; 12] { <treewarden_runtime::DeadLetterReason>::ALL }
fn f171(_0: treewarden_runtime::DeadLetterReason) -> &'static str { <treewarden_runtime::DeadLetterReason>::kind(_0) }
fn f172(it: treewarden_runtime::DeadLetterReason) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_runtime::DeadLetters as _;
fn f173<'this>(_0: &'this treewarden_runtime::DeadLetters, _1: treewarden_runtime::DeadLetterReason) -> u64 { <treewarden_runtime::DeadLetters>::count(_0, _1) }
fn f174<'this>(_0: &'this treewarden_runtime::DeadLetters, _1: treewarden_runtime::DeadLetterReason, _2: treewarden_runtime::Criticality) -> u64 { <treewarden_runtime::DeadLetters>::count_of(_0, _1, _2) }
fn f175<'this>(_0: &'this treewarden_runtime::DeadLetters) -> u64 { <treewarden_runtime::DeadLetters>::total(_0) }
fn f176<'this>(_0: &'this treewarden_runtime::DeadLetters) -> tokio::sync::broadcast::Receiver<treewarden_runtime::DeadLetter> { <treewarden_runtime::DeadLetters>::subscribe(_0) }
fn f177(it: treewarden_runtime::DeadLetters) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_runtime::Deliver as _;
fn f178<'this, T: , This: treewarden_runtime::Deliver<T>>(_0: &'this This, _1: T) -> std::result::Result<(), treewarden_runtime::TellError<()>> { <This as treewarden_runtime::Deliver<T>>::try_deliver(_0, _1) }
fn f179<'this, T: , This: treewarden_runtime::Deliver<T>>(_0: &'this This, _1: T) -> treewarden_runtime::RecipientTell<'this> { <This as treewarden_runtime::Deliver<T>>::deliver(_0, _1) }
fn f180<'this, T: , This: treewarden_runtime::Deliver<T>>(_0: &'this This) -> std::sync::Arc<str> { <This as treewarden_runtime::Deliver<T>>::path(_0) }
use treewarden_runtime::Dispatcher as _;
fn f181() -> treewarden_runtime::Dispatcher { treewarden_runtime::Dispatcher::Caller {  } }
fn f182(_0: std::sync::Arc<str>) -> treewarden_runtime::Dispatcher { treewarden_runtime::Dispatcher::Dispatcher { 0: _0 } }
fn f183() -> treewarden_runtime::Dispatcher { treewarden_runtime::Dispatcher::OwnThread {  } }
fn f184(it: treewarden_runtime::Dispatcher) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Ejection as _;
fn f185(_0: u32) -> treewarden_runtime::Ejection { <treewarden_runtime::Ejection>::after(_0) }
fn f186(_0: treewarden_runtime::Ejection, _1: std::time::Duration, _2: std::time::Duration) -> treewarden_runtime::Ejection { <treewarden_runtime::Ejection>::lasting(_0, _1, _2) }
fn f187(_0: treewarden_runtime::Ejection, _1: f64) -> treewarden_runtime::Ejection { <treewarden_runtime::Ejection>::share_max(_0, _1) }
fn f188<'this>(_0: &'this treewarden_runtime::Ejection, _1: usize, _2: usize) -> bool { <treewarden_runtime::Ejection>::has_room(_0, _1, _2) }
fn f189(it: treewarden_runtime::Ejection) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_runtime::EventSink as _;
fn f190<'this, This: treewarden_runtime::EventSink>(_0: &'this This, _1: treewarden_runtime::SystemEvent) { <This as treewarden_runtime::EventSink>::record(_0, _1) }
use treewarden_runtime::ExitReason as _;
fn f191() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Normal {  } }
fn f192() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Shutdown {  } }
fn f193(_0: treewarden_runtime::Failure) -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Failed { 0: _0 } }
fn f194(_0: treewarden_runtime::Panic) -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Panicked { 0: _0 } }
fn f195() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Killed {  } }
fn f196() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Hung {  } }
fn f197(_0: treewarden_runtime::Failure) -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Escalated { 0: _0 } }
fn f198() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::NodeDown {  } }
fn f199() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Unreachable {  } }
fn f200<'this>(_0: &'this treewarden_runtime::ExitReason) -> bool { <treewarden_runtime::ExitReason>::is_orderly(_0) }
fn f201<'this>(_0: &'this treewarden_runtime::ExitReason) -> &'static str { <treewarden_runtime::ExitReason>::kind(_0) }
fn f202(it: treewarden_runtime::ExitReason) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_runtime::Exits as _;
fn f203(it: treewarden_runtime::Exits) -> u64 { it.failed }
fn f204(it: treewarden_runtime::Exits) -> u64 { it.panicked }
fn f205(it: treewarden_runtime::Exits) -> u64 { it.killed }
fn f206(it: treewarden_runtime::Exits) -> u64 { it.hung }
fn f207(it: treewarden_runtime::Exits) -> u64 { it.escalated }
fn f208(it: treewarden_runtime::Exits) -> u64 { it.lost }
fn f209<'this>(_0: &'this mut treewarden_runtime::Exits, _1: & treewarden_runtime::ExitReason) { <treewarden_runtime::Exits>::note(_0, _1) }
fn f210<'this>(_0: &'this treewarden_runtime::Exits) -> [(&'static str,u64,); 6] { <treewarden_runtime::Exits>::by_reason(_0) }
fn f211(it: treewarden_runtime::Exits) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Failure as _;
fn f212(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_runtime::Failure { <treewarden_runtime::Failure>::msg(_0) }
fn f213(_0: std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>) -> treewarden_runtime::Failure { <treewarden_runtime::Failure>::boxed(_0) }
fn f214(_0: (impl std::error::Error + std::marker::Send + std::marker::Sync + 'static), _1: (impl std::convert::Into<std::boxed::Box<str>>)) -> treewarden_runtime::Failure { <treewarden_runtime::Failure>::with_text(_0, _1) }
fn f215(_0: (impl std::convert::Into<std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>>)) -> treewarden_runtime::Failure { <treewarden_runtime::Failure>::permanent(_0) }
fn f216<'this>(_0: &'this treewarden_runtime::Failure) -> bool { <treewarden_runtime::Failure>::is_permanent(_0) }
fn f217<'this>(_0: &'this treewarden_runtime::Failure) -> &'this (dyn std::error::Error + std::marker::Send + std::marker::Sync + 'static) { <treewarden_runtime::Failure>::error(_0) }
fn f218<'this, E: std::error::Error + 'static>(_0: &'this treewarden_runtime::Failure) -> std::option::Option<&'this E> { <treewarden_runtime::Failure>::downcast_ref::<E>(_0) }
fn f219<'this>(_0: &'this treewarden_runtime::Failure) -> &'static std::panic::Location<'static> { <treewarden_runtime::Failure>::location(_0) }
fn f220<'this>(_0: &'this treewarden_runtime::Failure) -> &'this std::backtrace::Backtrace { <treewarden_runtime::Failure>::backtrace(_0) }
fn f221<'this>(_0: &'this treewarden_runtime::Failure) -> (impl std::iter::Iterator<Item = &'this (dyn std::error::Error + 'static)>) { <treewarden_runtime::Failure>::chain(_0) }
fn f222(it: treewarden_runtime::Failure) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Display + std::fmt::Debug { it }
fn f223<E: std::error::Error + std::marker::Send + std::marker::Sync + 'static>(it: treewarden_runtime::Failure) -> impl std::convert::From<E> { it }
fn f224(it: std::boxed::Box<(dyn std::error::Error)>) -> impl std::convert::From<treewarden_runtime::Failure> { it }
fn f225(it: std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>) -> impl std::convert::From<treewarden_runtime::Failure> { it }
use treewarden_runtime::FailureHandle as _;
fn f226<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::FailureHandle<M>, _1: treewarden_runtime::Failure) where M:  { <treewarden_runtime::FailureHandle<M>>::fail(_0, _1) }
fn f227<M: >(it: treewarden_runtime::FailureHandle<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f228<M: >(it: treewarden_runtime::FailureHandle<M>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where M:  { it }
use treewarden_runtime::Gather as _;
fn f229<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::first(_0) }
fn f230<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>, _1: usize) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::quorum(_0, _1) }
fn f231<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::all(_0) }
fn f232<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>, _1: std::time::Duration) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::timeout(_0, _1) }
fn f233<'a, M: , T: , F: , R: >(_0: treewarden_runtime::Gather<'a, M, T, F, R>, _1: tokio::time::Instant) -> treewarden_runtime::Gather<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::Gather<'a, M, T, F, R>>::deadline(_0, _1) }
fn f234<'a, M: , T: , F: , R: >(it: treewarden_runtime::Gather<'a, M, T, F, R>) -> impl std::marker::Send where F: std::marker::Send, R: std::marker::Sync, M: , T: , F: , R:  { it }
fn f235<'a, M: , T: , F: , R: >(it: treewarden_runtime::Gather<'a, M, T, F, R>) -> impl std::marker::Sync where F: std::marker::Sync, R: std::marker::Sync, M: , T: , F: , R:  { it }
fn f236<'a, M: , T: , F: , R: >(it: treewarden_runtime::Gather<'a, M, T, F, R>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F: , R:  { it }
fn f237<'of, M: , T: , F: , R: std::fmt::Debug>(it: treewarden_runtime::Gather<'of, M, T, F, R>) -> impl std::fmt::Debug { it }
use treewarden_runtime::Gathered as _;
fn f238<T: , W: , E: >(_answers: std::vec::Vec<T>, _failures: std::vec::Vec<(W,E,)>) -> treewarden_runtime::Gathered<T, W, E> { treewarden_runtime::Gathered { answers: _answers, failures: _failures } }
fn f239<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> std::vec::Vec<T> { it.answers }
fn f240<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> std::vec::Vec<(W,E,)> { it.failures }
fn f241<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::marker::Send where T: std::marker::Send, W: std::marker::Send, E: std::marker::Send, T: , W: , E:  { it }
fn f242<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::marker::Sync where T: std::marker::Sync, W: std::marker::Sync, E: std::marker::Sync, T: , W: , E:  { it }
fn f243<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::marker::Unpin where T: std::marker::Unpin, W: std::marker::Unpin, E: std::marker::Unpin, T: , W: , E:  { it }
fn f244<T: std::clone::Clone, W: std::clone::Clone, E: std::clone::Clone>(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::clone::Clone where T: , W: , E:  { it }
fn f245<T: std::fmt::Debug, W: std::fmt::Debug, E: std::fmt::Debug>(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::fmt::Debug where T: , W: , E:  { it }
fn f246<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::default::Default where T: , W: , E:  { it }
use treewarden_runtime::GroupChange as _;
fn f247() -> treewarden_runtime::GroupChange { treewarden_runtime::GroupChange::Joined {  } }
fn f248() -> treewarden_runtime::GroupChange { treewarden_runtime::GroupChange::Left {  } }
fn f249(it: treewarden_runtime::GroupChange) { match it { treewarden_runtime::GroupChange::Joined { .. } => {}, treewarden_runtime::GroupChange::Left { .. } => {} } }
fn f250(it: treewarden_runtime::GroupChange) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::GroupEvent as _;
fn f251(_group: std::sync::Arc<str>, _member: treewarden_runtime::ActorId, _path: std::sync::Arc<str>, _change: treewarden_runtime::GroupChange) -> treewarden_runtime::GroupEvent { treewarden_runtime::GroupEvent { group: _group, member: _member, path: _path, change: _change } }
fn f252(it: treewarden_runtime::GroupEvent) -> std::sync::Arc<str> { it.group }
fn f253(it: treewarden_runtime::GroupEvent) -> treewarden_runtime::ActorId { it.member }
fn f254(it: treewarden_runtime::GroupEvent) -> std::sync::Arc<str> { it.path }
fn f255(it: treewarden_runtime::GroupEvent) -> treewarden_runtime::GroupChange { it.change }
fn f256(it: treewarden_runtime::GroupEvent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Groups as _;
fn f257<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Groups, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<bool, treewarden_runtime::LookupError> { <treewarden_runtime::Groups>::join::<M>(_0, _1, _2) }
fn f258<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Groups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> bool { <treewarden_runtime::Groups>::leave::<M>(_0, _1, _2) }
fn f259<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Groups, _1: & str) -> std::result::Result<std::vec::Vec<treewarden_runtime::ActorRef<M>>, treewarden_runtime::LookupError> { <treewarden_runtime::Groups>::members::<M>(_0, _1) }
fn f260<'this>(_0: &'this treewarden_runtime::Groups, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> tokio::sync::broadcast::Receiver<treewarden_runtime::GroupEvent> { <treewarden_runtime::Groups>::subscribe(_0, _1) }
fn f261<'this>(_0: &'this treewarden_runtime::Groups) -> std::vec::Vec<std::sync::Arc<str>> { <treewarden_runtime::Groups>::names(_0) }
fn f262(it: treewarden_runtime::Groups) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::HandlerBudget as _;
fn f263(_0: std::time::Duration) -> treewarden_runtime::HandlerBudget { <treewarden_runtime::HandlerBudget>::report(_0) }
fn f264(_0: std::time::Duration) -> treewarden_runtime::HandlerBudget { <treewarden_runtime::HandlerBudget>::cancel(_0) }
fn f265(_0: std::time::Duration) -> treewarden_runtime::HandlerBudget { <treewarden_runtime::HandlerBudget>::give_up(_0) }
fn f266(it: treewarden_runtime::HandlerBudget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::HandlerOverran as _;
fn f267(_label: &'static str, _limit: std::time::Duration) -> treewarden_runtime::HandlerOverran { treewarden_runtime::HandlerOverran { label: _label, limit: _limit } }
fn f268(it: treewarden_runtime::HandlerOverran) -> &'static str { it.label }
fn f269(it: treewarden_runtime::HandlerOverran) -> std::time::Duration { it.limit }
fn f270(it: treewarden_runtime::HandlerOverran) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::HealthChecks as _;
use treewarden_runtime::HealthProblem as _;
use treewarden_runtime::Init as _;
fn f271<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> treewarden_runtime::ActorRef<M> where M:  { <treewarden_runtime::Init<M>>::myself(_0) }
fn f272<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> &'this treewarden_runtime::System where M:  { <treewarden_runtime::Init<M>>::system(_0) }
fn f273<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> u64 where M:  { <treewarden_runtime::Init<M>>::incarnation(_0) }
fn f274<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> std::option::Option<treewarden_runtime::ExitReason> where M:  { <treewarden_runtime::Init<M>>::last_exit(_0) }
fn f275<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> treewarden_runtime::FailureHandle<M> where M:  { <treewarden_runtime::Init<M>>::failure_handle(_0) }
fn f276<M: >(it: treewarden_runtime::Init<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f277<M: >(it: treewarden_runtime::Init<M>) -> impl std::marker::Unpin where M:  { it }
fn f278<M: std::marker::Send + 'static>(it: treewarden_runtime::Init<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_runtime::Inspect as _;
fn f279<'this, This: treewarden_runtime::Inspect>(_0: &'this This) -> treewarden_runtime::TreeSnapshot { <This as treewarden_runtime::Inspect>::inspect(_0) }
fn f280<'this, This: treewarden_runtime::Inspect>(_0: &'this This) -> treewarden_runtime::NodeReading { <This as treewarden_runtime::Inspect>::figures(_0) }
fn f281<'this, This: treewarden_runtime::Inspect>(_0: &'this This, _1: usize) -> treewarden_runtime::Slice { <This as treewarden_runtime::Inspect>::read(_0, _1) }
fn f282<'this, This: treewarden_runtime::Inspect>(_0: &'this This) -> bool { <This as treewarden_runtime::Inspect>::is_parent(_0) }
use treewarden_runtime::Leaving as _;
fn f283<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Leaving<M>) -> &'this treewarden_runtime::ActorRef<M> where M:  { <treewarden_runtime::Leaving<M>>::worker(_0) }
async fn f284<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Leaving<M>) where M:  { <treewarden_runtime::Leaving<M>>::answered(_0).await }
fn f285<M: >(it: treewarden_runtime::Leaving<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f286<M: >(it: treewarden_runtime::Leaving<M>) -> impl std::marker::Unpin where M:  { it }
fn f287<M: std::marker::Send + 'static>(it: treewarden_runtime::Leaving<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_runtime::LookupError as _;
fn f288(_name: std::sync::Arc<str>) -> treewarden_runtime::LookupError { treewarden_runtime::LookupError::NotFound { name: _name } }
fn f289(_name: std::sync::Arc<str>, _expected: &'static str, _found: &'static str) -> treewarden_runtime::LookupError { treewarden_runtime::LookupError::OtherType { name: _name, expected: _expected, found: _found } }
fn f290(it: treewarden_runtime::LookupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::Mailbox as _;
fn f291() -> usize { <treewarden_runtime::Mailbox>::DEFAULT_CAPACITY }
fn f292(_0: usize) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::bounded(_0) }
fn f293() -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::unbounded() }
fn f294(_0: treewarden_runtime::Mailbox, _1: treewarden_runtime::Overflow) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::overflow(_0, _1) }
fn f295(_0: treewarden_runtime::Mailbox, _1: (impl treewarden_runtime::OverflowPolicy)) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::overflow_policy(_0, _1) }
fn f296(_0: treewarden_runtime::Mailbox, _1: treewarden_runtime::Shedding) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::shed(_0, _1) }
fn f297<M: 'static, K: std::hash::Hash>(_0: treewarden_runtime::Mailbox, _1: (impl std::ops::Fn(& M) -> K + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::fair_by::<M, K>(_0, _1) }
fn f298<M: 'static>(_0: treewarden_runtime::Mailbox, _1: usize, _2: (impl std::ops::Fn(& M) -> usize + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::weigh::<M>(_0, _1, _2) }
fn f299(_0: treewarden_runtime::Mailbox, _1: usize) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::with_capacity(_0, _1) }
fn f300<'this>(_0: &'this treewarden_runtime::Mailbox) -> std::option::Option<usize> { <treewarden_runtime::Mailbox>::capacity(_0) }
fn f301(it: treewarden_runtime::Mailbox) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::MailboxLoad as _;
fn f302(it: treewarden_runtime::MailboxLoad) -> usize { it.len }
fn f303(it: treewarden_runtime::MailboxLoad) -> usize { it.capacity }
fn f304(it: treewarden_runtime::MailboxLoad) -> usize { it.weight_bytes }
fn f305(it: treewarden_runtime::MailboxLoad) -> usize { it.weight_bytes_max }
fn f306(it: treewarden_runtime::MailboxLoad) -> usize { it.senders_waiting }
fn f307(it: treewarden_runtime::MailboxLoad) -> std::option::Option<std::time::Duration> { it.oldest_waited }
fn f308(it: treewarden_runtime::MailboxLoad) -> treewarden_runtime::ByClass { it.refused }
fn f309(it: treewarden_runtime::MailboxLoad) -> treewarden_runtime::ByClass { it.shed }
fn f310(it: treewarden_runtime::MailboxLoad) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Measure as _;
fn f311() -> treewarden_runtime::Measure { treewarden_runtime::Measure::Reported {  } }
fn f312() -> treewarden_runtime::Measure { treewarden_runtime::Measure::Cancelled {  } }
fn f313() -> treewarden_runtime::Measure { treewarden_runtime::Measure::GivenUp {  } }
fn f314() -> treewarden_runtime::Measure { treewarden_runtime::Measure::NotGivenUp {  } }
fn f315(it: treewarden_runtime::Measure) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::MessageContext as _;
fn f316() -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::new() }
fn f317(_0: treewarden_runtime::MessageContext, _1: tokio::time::Instant) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_deadline(_0, _1) }
fn f318(_0: treewarden_runtime::MessageContext, _1: treewarden_runtime::Criticality) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_criticality(_0, _1) }
fn f319(_0: treewarden_runtime::MessageContext, _1: u32) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_attempt(_0, _1) }
fn f320(_0: treewarden_runtime::MessageContext, _1: std::num::NonZeroU64) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_request_id(_0, _1) }
fn f321(_0: treewarden_runtime::MessageContext, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_trace_parent(_0, _1) }
fn f322<'a>(_0: treewarden_runtime::MessageContext, _1: (impl std::iter::IntoIterator<Item = &'a str>)) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_trace_state(_0, _1) }
fn f323(_0: treewarden_runtime::MessageContext, _1: treewarden_runtime::Receipt) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_receipt(_0, _1) }
fn f324<F: std::future::Future>(_0: treewarden_runtime::MessageContext, _1: F) -> (impl std::future::Future<Output = F::Output>) { <treewarden_runtime::MessageContext>::scope::<F>(_0, _1) }
fn f325() -> std::option::Option<treewarden_runtime::MessageContext> { <treewarden_runtime::MessageContext>::inherited() }
fn f326<'this>(_0: &'this treewarden_runtime::MessageContext) -> std::option::Option<tokio::time::Instant> { <treewarden_runtime::MessageContext>::deadline(_0) }
fn f327<'this>(_0: &'this treewarden_runtime::MessageContext) -> treewarden_runtime::Criticality { <treewarden_runtime::MessageContext>::criticality(_0) }
fn f328<'this>(_0: &'this treewarden_runtime::MessageContext) -> u32 { <treewarden_runtime::MessageContext>::attempt(_0) }
fn f329<'this>(_0: &'this treewarden_runtime::MessageContext) -> std::option::Option<std::num::NonZeroU64> { <treewarden_runtime::MessageContext>::request_id(_0) }
fn f330<'this>(_0: &'this treewarden_runtime::MessageContext) -> std::option::Option<&'this str> { <treewarden_runtime::MessageContext>::trace_parent(_0) }
fn f331<'this>(_0: &'this treewarden_runtime::MessageContext) -> std::option::Option<&'this str> { <treewarden_runtime::MessageContext>::trace_state(_0) }
fn f332(it: treewarden_runtime::MessageContext) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::MetricFamily as _;
fn f333(it: treewarden_runtime::MetricFamily) -> std::borrow::Cow<'static, str> { it.name }
fn f334(it: treewarden_runtime::MetricFamily) -> &'static str { it.help }
fn f335(it: treewarden_runtime::MetricFamily) -> treewarden_runtime::MetricKind { it.kind }
fn f336(it: treewarden_runtime::MetricFamily) -> std::vec::Vec<treewarden_runtime::Sample> { it.samples }
fn f337(_0: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _1: &'static str) -> treewarden_runtime::MetricFamily { <treewarden_runtime::MetricFamily>::gauge(_0, _1) }
fn f338(_0: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _1: &'static str) -> treewarden_runtime::MetricFamily { <treewarden_runtime::MetricFamily>::counter(_0, _1) }
fn f339(_0: treewarden_runtime::MetricFamily, _1: (impl std::iter::IntoIterator<Item = (&'static str,std::borrow::Cow<'static, str>,)>), _2: f64) -> treewarden_runtime::MetricFamily { <treewarden_runtime::MetricFamily>::sample(_0, _1, _2) }
fn f340<'this>(_0: &'this mut treewarden_runtime::MetricFamily, _1: (impl std::iter::IntoIterator<Item = (&'static str,std::borrow::Cow<'static, str>,)>), _2: f64) { <treewarden_runtime::MetricFamily>::push(_0, _1, _2) }
fn f341(it: treewarden_runtime::MetricFamily) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::MetricKind as _;
fn f342() -> treewarden_runtime::MetricKind { treewarden_runtime::MetricKind::Gauge {  } }
fn f343() -> treewarden_runtime::MetricKind { treewarden_runtime::MetricKind::Counter {  } }
fn f344(it: treewarden_runtime::MetricKind) { match it { treewarden_runtime::MetricKind::Gauge { .. } => {}, treewarden_runtime::MetricKind::Counter { .. } => {} } }
fn f345(it: treewarden_runtime::MetricKind) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Metrics as _;
fn f346<'this>(_0: &'this treewarden_runtime::Metrics, _1: (impl std::ops::Fn() -> std::option::Option<std::vec::Vec<treewarden_runtime::MetricFamily>> + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_runtime::Metrics>::add(_0, _1) }
fn f347<'this>(_0: &'this treewarden_runtime::Metrics) -> std::vec::Vec<treewarden_runtime::MetricFamily> { <treewarden_runtime::Metrics>::read(_0) }
fn f348(it: treewarden_runtime::Metrics) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::MissedTicks as _;
fn f349() -> treewarden_runtime::MissedTicks { treewarden_runtime::MissedTicks::Skip {  } }
fn f350() -> treewarden_runtime::MissedTicks { treewarden_runtime::MissedTicks::Burst {  } }
fn f351() -> treewarden_runtime::MissedTicks { treewarden_runtime::MissedTicks::Delay {  } }
fn f352(it: treewarden_runtime::MissedTicks) { match it { treewarden_runtime::MissedTicks::Skip { .. } => {}, treewarden_runtime::MissedTicks::Burst { .. } => {}, treewarden_runtime::MissedTicks::Delay { .. } => {} } }
fn f353(it: treewarden_runtime::MissedTicks) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Monitor as _;
async fn f354<'this>(_0: &'this mut treewarden_runtime::Monitor) -> std::option::Option<treewarden_runtime::MonitorEvent> { <treewarden_runtime::Monitor>::next(_0).await }
fn f355(it: treewarden_runtime::Monitor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_runtime::MonitorEvent as _;
fn f356(_incarnation: u64, _reason: treewarden_runtime::ExitReason, _restart_follows: bool, _missed: u64) -> treewarden_runtime::MonitorEvent { treewarden_runtime::MonitorEvent::Down { incarnation: _incarnation, reason: _reason, restart_follows: _restart_follows, missed: _missed } }
fn f357(_reason: treewarden_runtime::ExitReason, _missed: u64) -> treewarden_runtime::MonitorEvent { treewarden_runtime::MonitorEvent::Gone { reason: _reason, missed: _missed } }
fn f358<'this>(_0: &'this treewarden_runtime::MonitorEvent) -> &'this treewarden_runtime::ExitReason { <treewarden_runtime::MonitorEvent>::reason(_0) }
fn f359(it: treewarden_runtime::MonitorEvent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::MonitorHandle as _;
fn f360<'this>(_0: &'this treewarden_runtime::MonitorHandle) { <treewarden_runtime::MonitorHandle>::cancel(_0) }
fn f361(it: treewarden_runtime::MonitorHandle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::NameTaken as _;
fn f362(_name: std::sync::Arc<str>) -> treewarden_runtime::NameTaken { treewarden_runtime::NameTaken { name: _name } }
fn f363(it: treewarden_runtime::NameTaken) -> std::sync::Arc<str> { it.name }
fn f364(it: treewarden_runtime::NameTaken) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::NodeReading as _;
fn f365(it: treewarden_runtime::NodeReading) -> std::sync::Arc<str> { it.path }
fn f366(it: treewarden_runtime::NodeReading) -> std::borrow::Cow<'static, str> { it.kind }
fn f367(it: treewarden_runtime::NodeReading) -> std::borrow::Cow<'static, str> { it.state }
fn f368(it: treewarden_runtime::NodeReading) -> std::option::Option<usize> { it.queued }
fn f369(it: treewarden_runtime::NodeReading) -> std::option::Option<usize> { it.capacity }
fn f370(it: treewarden_runtime::NodeReading) -> std::option::Option<std::time::Duration> { it.oldest_waited }
fn f371(it: treewarden_runtime::NodeReading) -> treewarden_runtime::Totals { it.totals }
fn f372(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _2: (impl std::convert::Into<std::borrow::Cow<'static, str>>)) -> treewarden_runtime::NodeReading { <treewarden_runtime::NodeReading>::new(_0, _1, _2) }
fn f373(_0: & treewarden_runtime::TreeSnapshot) -> treewarden_runtime::NodeReading { <treewarden_runtime::NodeReading>::of(_0) }
fn f374<'this>(_0: &'this mut treewarden_runtime::NodeReading, _1: & treewarden_runtime::MailboxLoad) { <treewarden_runtime::NodeReading>::set_mailbox(_0, _1) }
fn f375(it: treewarden_runtime::NodeReading) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::Observed as _;
fn f376<A: treewarden_runtime::Actor>(_0: A) -> treewarden_runtime::Observed<A> where A: treewarden_runtime::Actor { <treewarden_runtime::Observed<A>>::new(_0) }
fn f377<A: >(it: treewarden_runtime::Observed<A>) -> impl std::marker::Send where A: treewarden_runtime::Actor { it }
fn f378<A: >(it: treewarden_runtime::Observed<A>) -> impl std::marker::Sync where A: std::marker::Sync, A: treewarden_runtime::Actor { it }
fn f379<A: >(it: treewarden_runtime::Observed<A>) -> impl std::marker::Unpin where A: std::marker::Unpin, A: treewarden_runtime::Actor { it }
fn f380<A: treewarden_runtime::Actor>(it: treewarden_runtime::Observed<A>) -> impl treewarden_runtime::Actor<Msg = <A as treewarden_runtime::Actor>::Msg, Error = <A as treewarden_runtime::Actor>::Error> + std::fmt::Debug where A: treewarden_runtime::Actor { it }
use treewarden_runtime::OnFull as _;
fn f381() -> treewarden_runtime::OnFull { treewarden_runtime::OnFull::Wait {  } }
fn f382() -> treewarden_runtime::OnFull { treewarden_runtime::OnFull::Refuse {  } }
fn f383() -> treewarden_runtime::OnFull { treewarden_runtime::OnFull::DropNewest {  } }
fn f384() -> treewarden_runtime::OnFull { treewarden_runtime::OnFull::DropOldest {  } }
fn f385(it: treewarden_runtime::OnFull) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Overflow as _;
fn f386() -> treewarden_runtime::Overflow { treewarden_runtime::Overflow::Wait {  } }
fn f387() -> treewarden_runtime::Overflow { treewarden_runtime::Overflow::Refuse {  } }
fn f388() -> treewarden_runtime::Overflow { treewarden_runtime::Overflow::DropNewest {  } }
fn f389() -> treewarden_runtime::Overflow { treewarden_runtime::Overflow::DropOldest {  } }
fn f390(it: treewarden_runtime::Overflow) { match it { treewarden_runtime::Overflow::Wait { .. } => {}, treewarden_runtime::Overflow::Refuse { .. } => {}, treewarden_runtime::Overflow::DropNewest { .. } => {}, treewarden_runtime::Overflow::DropOldest { .. } => {} } }
fn f391(it: treewarden_runtime::Overflow) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + treewarden_runtime::OverflowPolicy { it }
use treewarden_runtime::OverflowPolicy as _;
fn f392<'this, This: treewarden_runtime::OverflowPolicy>(_0: &'this This, _1: & treewarden_runtime::MailboxLoad) -> treewarden_runtime::OnFull { <This as treewarden_runtime::OverflowPolicy>::on_full(_0, _1) }
use treewarden_runtime::Overrun as _;
fn f393(_label: &'static str, _elapsed: std::time::Duration, _whereabouts: treewarden_runtime::OverrunLocation, _measure: treewarden_runtime::Measure, _specified_at: &'static std::panic::Location<'static>) -> treewarden_runtime::Overrun { treewarden_runtime::Overrun { label: _label, elapsed: _elapsed, whereabouts: _whereabouts, measure: _measure, specified_at: _specified_at } }
fn f394(it: treewarden_runtime::Overrun) -> &'static str { it.label }
fn f395(it: treewarden_runtime::Overrun) -> std::time::Duration { it.elapsed }
fn f396(it: treewarden_runtime::Overrun) -> treewarden_runtime::OverrunLocation { it.whereabouts }
fn f397(it: treewarden_runtime::Overrun) -> treewarden_runtime::Measure { it.measure }
fn f398(it: treewarden_runtime::Overrun) -> &'static std::panic::Location<'static> { it.specified_at }
fn f399(it: treewarden_runtime::Overrun) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_runtime::OverrunLocation as _;
fn f400() -> treewarden_runtime::OverrunLocation { treewarden_runtime::OverrunLocation::Awaiting {  } }
fn f401() -> treewarden_runtime::OverrunLocation { treewarden_runtime::OverrunLocation::Blocking {  } }
fn f402(it: treewarden_runtime::OverrunLocation) { match it { treewarden_runtime::OverrunLocation::Awaiting { .. } => {}, treewarden_runtime::OverrunLocation::Blocking { .. } => {} } }
fn f403(it: treewarden_runtime::OverrunLocation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Panic as _;
fn f404(_0: std::boxed::Box<(dyn std::any::Any + std::marker::Send)>) -> treewarden_runtime::Panic { <treewarden_runtime::Panic>::from_payload(_0) }
fn f405<'this>(_0: &'this treewarden_runtime::Panic) -> &'this str { <treewarden_runtime::Panic>::message(_0) }
fn f406<'this>(_0: &'this treewarden_runtime::Panic) -> std::option::Option<&'this str> { <treewarden_runtime::Panic>::location(_0) }
fn f407<'this>(_0: &'this treewarden_runtime::Panic) -> std::option::Option<&'this std::backtrace::Backtrace> { <treewarden_runtime::Panic>::backtrace(_0) }
fn f408(it: treewarden_runtime::Panic) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Display + std::fmt::Debug { it }
use treewarden_runtime::PeakEwma as _;
fn f409(_decay: std::time::Duration) -> treewarden_runtime::PeakEwma { treewarden_runtime::PeakEwma { decay: _decay } }
fn f410(it: treewarden_runtime::PeakEwma) -> std::time::Duration { it.decay }
fn f411(it: treewarden_runtime::PeakEwma) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_runtime::Published as _;
fn f412(_delivered: usize, _missed: usize, _unsubscribed: usize) -> treewarden_runtime::Published { treewarden_runtime::Published { delivered: _delivered, missed: _missed, unsubscribed: _unsubscribed } }
fn f413(it: treewarden_runtime::Published) -> usize { it.delivered }
fn f414(it: treewarden_runtime::Published) -> usize { it.missed }
fn f415(it: treewarden_runtime::Published) -> usize { it.unsubscribed }
fn f416(it: treewarden_runtime::Published) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::PushError as _;
fn f417<T: >(_0: T) -> treewarden_runtime::PushError<T> { treewarden_runtime::PushError::Full { 0: _0 } }
fn f418<T: >(_0: T) -> treewarden_runtime::PushError<T> { treewarden_runtime::PushError::Closed { 0: _0 } }
fn f419<T: >(it: treewarden_runtime::PushError<T>) { match it { treewarden_runtime::PushError::Full { .. } => {}, treewarden_runtime::PushError::Closed { .. } => {} } }
fn f420<T: >(_0: treewarden_runtime::PushError<T>) -> T where T:  { <treewarden_runtime::PushError<T>>::into_item(_0) }
fn f421<T: >(it: treewarden_runtime::PushError<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f422<T: >(it: treewarden_runtime::PushError<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f423<T: >(it: treewarden_runtime::PushError<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f424<T: >(it: treewarden_runtime::PushError<T>) -> impl axum_core::response::IntoResponse + std::fmt::Display + std::fmt::Debug + std::error::Error where T:  { it }
fn f425<T: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::PushError<T>> { it }
fn f426<T: >(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::PushError<T>> { it }
fn f427<T: std::clone::Clone>(it: treewarden_runtime::PushError<T>) -> impl std::clone::Clone where T:  { it }
fn f428<T: std::marker::Copy>(it: treewarden_runtime::PushError<T>) -> impl std::marker::Copy where T:  { it }
fn f429<T: std::cmp::PartialEq>(it: treewarden_runtime::PushError<T>) -> impl std::cmp::PartialEq where T:  { it }
fn f430<T: std::cmp::Eq>(it: treewarden_runtime::PushError<T>) -> impl std::cmp::Eq where T:  { it }
use treewarden_runtime::Reader as _;
fn f431(_0: std::sync::Arc<(dyn treewarden_runtime::Inspect)>) -> treewarden_runtime::Reader { <treewarden_runtime::Reader>::below(_0) }
fn f432(_0: treewarden_runtime::Reader, _1: usize) -> treewarden_runtime::Reader { <treewarden_runtime::Reader>::depth_max(_0, _1) }
fn f433(_0: treewarden_runtime::Reader) -> treewarden_runtime::Totals { <treewarden_runtime::Reader>::totals(_0) }
fn f434<K: std::cmp::Ord>(_0: treewarden_runtime::Reader, _1: usize, _2: (impl std::ops::Fn(& treewarden_runtime::NodeReading) -> K)) -> std::vec::Vec<treewarden_runtime::NodeReading> { <treewarden_runtime::Reader>::top::<K>(_0, _1, _2) }
fn f435(it: treewarden_runtime::Reader) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::iter::Iterator<Item = treewarden_runtime::Slice> + std::fmt::Debug { it }
use treewarden_runtime::Receipt as _;
fn f436(_0: (impl std::ops::FnOnce(bool) + std::marker::Send + 'static)) -> treewarden_runtime::Receipt { <treewarden_runtime::Receipt>::new(_0) }
fn f437(it: treewarden_runtime::Receipt) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_runtime::ReceiverStream as _;
fn f438<T: >(it: treewarden_runtime::ReceiverStream<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Send, T:  { it }
fn f439<T: >(it: treewarden_runtime::ReceiverStream<T>) -> impl std::marker::Unpin + futures_core::stream::Stream<Item = T> where T:  { it }
fn f440<T: std::fmt::Debug>(it: treewarden_runtime::ReceiverStream<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden_runtime::Recipient as _;
fn f441<T: std::marker::Send + 'static>(_0: (impl treewarden_runtime::Deliver<T>)) -> treewarden_runtime::Recipient<T> where T:  { <treewarden_runtime::Recipient<T>>::of(_0) }
fn f442<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Recipient<T>, _1: T) -> std::result::Result<(), treewarden_runtime::TellError<()>> where T:  { <treewarden_runtime::Recipient<T>>::try_tell(_0, _1) }
fn f443<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Recipient<T>, _1: T) -> treewarden_runtime::RecipientTell<'this> where T:  { <treewarden_runtime::Recipient<T>>::tell(_0, _1) }
fn f444<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Recipient<T>) -> std::sync::Arc<str> where T:  { <treewarden_runtime::Recipient<T>>::path(_0) }
fn f445<T: >(it: treewarden_runtime::Recipient<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone where T:  { it }
fn f446<T: std::marker::Send + 'static>(it: treewarden_runtime::Recipient<T>) -> impl std::convert::From<tokio::sync::mpsc::Sender<T>> + std::cmp::PartialEq + std::fmt::Debug where T:  { it }
use treewarden_runtime::RecipientTell as _;
use treewarden_runtime::Registry as _;
fn f447<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Registry, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_runtime::NameTaken> { <treewarden_runtime::Registry>::register::<M>(_0, _1, _2) }
fn f448<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Registry, _1: & str) -> std::result::Result<treewarden_runtime::ActorRef<M>, treewarden_runtime::LookupError> { <treewarden_runtime::Registry>::lookup::<M>(_0, _1) }
fn f449<'this>(_0: &'this treewarden_runtime::Registry, _1: & str) -> bool { <treewarden_runtime::Registry>::unregister(_0, _1) }
fn f450<'this>(_0: &'this treewarden_runtime::Registry) -> std::vec::Vec<std::sync::Arc<str>> { <treewarden_runtime::Registry>::names(_0) }
fn f451(it: treewarden_runtime::Registry) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::Reply as _;
fn f452<T: std::marker::Send + 'static>(_0: (impl std::ops::FnOnce(std::result::Result<T, treewarden_runtime::AskError>) + std::marker::Send + 'static)) -> treewarden_runtime::Reply<T> where T: std::marker::Send + 'static { <treewarden_runtime::Reply<T>>::from_fn(_0) }
fn f453<T: std::marker::Send + 'static>(_0: treewarden_runtime::Reply<T>, _1: T) where T: std::marker::Send + 'static { <treewarden_runtime::Reply<T>>::send(_0, _1) }
fn f454<T: std::marker::Send + 'static>(_0: treewarden_runtime::Reply<T>, _1: treewarden_runtime::AskError) where T: std::marker::Send + 'static { <treewarden_runtime::Reply<T>>::refuse(_0, _1) }
fn f455<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Reply<T>) -> bool where T: std::marker::Send + 'static { <treewarden_runtime::Reply<T>>::is_abandoned(_0) }
fn f456<T: >(it: treewarden_runtime::Reply<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Send + 'static { it }
fn f457<T: >(it: treewarden_runtime::Reply<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T: std::marker::Send + 'static { it }
fn f458<T: std::marker::Send + 'static>(it: treewarden_runtime::Reply<T>) -> impl std::fmt::Debug where T: std::marker::Send + 'static { it }
fn f459<T: serde::de::DeserializeOwned + std::marker::Send + 'static>(it: treewarden_runtime::Reply<T>) -> impl serde::ser::Serialize where T: std::marker::Send + 'static { it }
fn f460<'de, T: serde::ser::Serialize + std::marker::Send + 'static>(it: treewarden_runtime::Reply<T>) -> impl serde::de::Deserialize<'de> where T: std::marker::Send + 'static { it }
use treewarden_runtime::RouteError as _;
fn f461<M: >(_0: M) -> treewarden_runtime::RouteError<M> { treewarden_runtime::RouteError::NobodyEligible { 0: _0 } }
fn f462<M: >(_0: M) -> treewarden_runtime::RouteError<M> { treewarden_runtime::RouteError::Full { 0: _0 } }
fn f463<M: >(_0: M) -> treewarden_runtime::RouteError<M> { treewarden_runtime::RouteError::TooHeavy { 0: _0 } }
fn f464<M: >(it: treewarden_runtime::RouteError<M>) { match it { treewarden_runtime::RouteError::NobodyEligible { .. } => {}, treewarden_runtime::RouteError::Full { .. } => {}, treewarden_runtime::RouteError::TooHeavy { .. } => {} } }
fn f465<M: >(_0: treewarden_runtime::RouteError<M>) -> M where M:  { <treewarden_runtime::RouteError<M>>::into_message(_0) }
fn f466<M: >(it: treewarden_runtime::RouteError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f467<M: >(it: treewarden_runtime::RouteError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f468<M: >(it: treewarden_runtime::RouteError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f469<M: >(it: treewarden_runtime::RouteError<M>) -> impl axum_core::response::IntoResponse + std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
fn f470<M: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::RouteError<M>> { it }
fn f471<M: >(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::RouteError<M>> { it }
fn f472<M: std::clone::Clone>(it: treewarden_runtime::RouteError<M>) -> impl std::clone::Clone where M:  { it }
fn f473<M: std::marker::Copy>(it: treewarden_runtime::RouteError<M>) -> impl std::marker::Copy where M:  { it }
fn f474<M: std::cmp::PartialEq>(it: treewarden_runtime::RouteError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f475<M: std::cmp::Eq>(it: treewarden_runtime::RouteError<M>) -> impl std::cmp::Eq where M:  { it }
use treewarden_runtime::RoutedAsk as _;
fn f476<'a, M: , T: , F: , R: >(_0: treewarden_runtime::RoutedAsk<'a, M, T, F, R>, _1: std::time::Duration) -> treewarden_runtime::RoutedAsk<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::RoutedAsk<'a, M, T, F, R>>::timeout(_0, _1) }
fn f477<'a, M: , T: , F: , R: >(_0: treewarden_runtime::RoutedAsk<'a, M, T, F, R>, _1: tokio::time::Instant) -> treewarden_runtime::RoutedAsk<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::RoutedAsk<'a, M, T, F, R>>::deadline(_0, _1) }
fn f478<'a, M: , T: , F: , R: >(_0: treewarden_runtime::RoutedAsk<'a, M, T, F, R>, _1: treewarden_runtime::MessageContext) -> treewarden_runtime::RoutedAsk<'a, M, T, F, R> where M: , T: , F: , R:  { <treewarden_runtime::RoutedAsk<'a, M, T, F, R>>::context(_0, _1) }
fn f479<'a, M: , T: , F: , R: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F, R>) -> impl std::marker::Send where F: std::marker::Send, R: std::marker::Sync, M: , T: , F: , R:  { it }
fn f480<'a, M: , T: , F: , R: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F, R>) -> impl std::marker::Sync where F: std::marker::Sync, R: std::marker::Sync, M: , T: , F: , R:  { it }
fn f481<'a, M: , T: , F: , R: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F, R>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F: , R:  { it }
fn f482<'of, M: , T: , F: , R: std::fmt::Debug>(it: treewarden_runtime::RoutedAsk<'of, M, T, F, R>) -> impl std::fmt::Debug { it }
use treewarden_runtime::RoutedAskError as _;
fn f483() -> treewarden_runtime::RoutedAskError { treewarden_runtime::RoutedAskError::NotEligible {  } }
fn f484(_0: treewarden_runtime::AskError) -> treewarden_runtime::RoutedAskError { treewarden_runtime::RoutedAskError::Failed { 0: _0 } }
fn f485(it: treewarden_runtime::RoutedAskError) { match it { treewarden_runtime::RoutedAskError::NotEligible { .. } => {}, treewarden_runtime::RoutedAskError::Failed { .. } => {} } }
fn f486(_0: treewarden_runtime::RoutedAskError) -> bool { <treewarden_runtime::RoutedAskError>::is_safe_to_retry(_0) }
fn f487(it: treewarden_runtime::RoutedAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + axum_core::response::IntoResponse + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display + std::error::Error { it }
fn f488(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::RoutedAskError> { it }
fn f489(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::RoutedAskError> { it }
use treewarden_runtime::Router as _;
fn f490<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::System, _2: (impl std::convert::Into<std::sync::Arc<str>>)) where M:  { <treewarden_runtime::Router<M>>::register_metrics(_0, _1, _2) }
fn f491(_0: treewarden_runtime::Routing) -> treewarden_runtime::RouterBuilder { <treewarden_runtime::Router<()>>::builder(_0) }
fn f492<M: std::marker::Send + 'static>(_0: treewarden_runtime::Routing) -> treewarden_runtime::Router<M> where M:  { <treewarden_runtime::Router<M>>::new(_0) }
fn f493<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: treewarden_runtime::ActorRef<M>) where M:  { <treewarden_runtime::Router<M>>::add(_0, _1) }
fn f494<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::ActorRef<M>) -> std::option::Option<treewarden_runtime::Leaving<M>> where M:  { <treewarden_runtime::Router<M>>::remove(_0, _1) }
fn f495<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>) -> std::vec::Vec<treewarden_runtime::WorkerLoad<M>> where M:  { <treewarden_runtime::Router<M>>::workers(_0) }
fn f496<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>) -> usize where M:  { <treewarden_runtime::Router<M>>::count(_0) }
fn f497<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::ActorRef<M>, _2: std::option::Option<std::time::Duration>) -> bool where M:  { <treewarden_runtime::Router<M>>::eject(_0, _1, _2) }
fn f498<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::ActorRef<M>) -> bool where M:  { <treewarden_runtime::Router<M>>::readmit(_0, _1) }
fn f499<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::ActorRef<M>, _2: bool) -> bool where M:  { <treewarden_runtime::Router<M>>::report(_0, _1, _2) }
async fn f500<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: M) -> std::result::Result<(), treewarden_runtime::RouteError<M>> where M:  { <treewarden_runtime::Router<M>>::tell(_0, _1).await }
fn f501<'a, M: std::marker::Send + 'static, K: std::hash::Hash + ?std::marker::Sized>(_0: &'a treewarden_runtime::Router<M>, _1: & K, _2: M) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::RouteError<M>>> + std::marker::Send + use<'a, M, K>) where M:  { <treewarden_runtime::Router<M>>::tell_by::<K>(_0, _1, _2) }
fn f502<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: M) -> std::result::Result<(), treewarden_runtime::RouteError<M>> where M:  { <treewarden_runtime::Router<M>>::try_tell(_0, _1) }
fn f503<'this, M: std::marker::Send + 'static, K: std::hash::Hash + ?std::marker::Sized>(_0: &'this treewarden_runtime::Router<M>, _1: & K, _2: M) -> std::result::Result<(), treewarden_runtime::RouteError<M>> where M:  { <treewarden_runtime::Router<M>>::try_tell_by::<K>(_0, _1, _2) }
fn f504<'this, M: std::marker::Send + 'static, T: , F: >(_0: &'this treewarden_runtime::Router<M>, _1: F) -> treewarden_runtime::RoutedAsk<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_runtime::Router<M>>::ask::<T, F>(_0, _1) }
fn f505<'this, M: std::marker::Send + 'static, K: , T: , F: >(_0: &'this treewarden_runtime::Router<M>, _1: & K, _2: F) -> treewarden_runtime::RoutedAsk<'this, M, T, F> where M: , K: std::hash::Hash + ?std::marker::Sized, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_runtime::Router<M>>::ask_by::<K, T, F>(_0, _1, _2) }
async fn f506<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: M) -> treewarden_runtime::Broadcast where M: , M: std::clone::Clone { <treewarden_runtime::Router<M>>::broadcast(_0, _1).await }
fn f507<'this, M: std::marker::Send + 'static, T: , F: >(_0: &'this treewarden_runtime::Router<M>, _1: F) -> treewarden_runtime::Gather<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::Reply<T>) -> M { <treewarden_runtime::Router<M>>::gather::<T, F>(_0, _1) }
fn f508<M: >(it: treewarden_runtime::Router<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f509<M: >(it: treewarden_runtime::Router<M>) -> impl std::marker::Unpin + std::clone::Clone where M:  { it }
fn f510<M: std::marker::Send + 'static>(it: treewarden_runtime::Router<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_runtime::RouterBuilder as _;
fn f511(_0: treewarden_runtime::RouterBuilder, _1: treewarden_runtime::Ejection) -> treewarden_runtime::RouterBuilder { <treewarden_runtime::RouterBuilder>::eject(_0, _1) }
fn f512(_0: treewarden_runtime::RouterBuilder, _1: u64) -> treewarden_runtime::RouterBuilder { <treewarden_runtime::RouterBuilder>::seed(_0, _1) }
fn f513<M: std::marker::Send + 'static>(_0: treewarden_runtime::RouterBuilder) -> treewarden_runtime::Router<M> { <treewarden_runtime::RouterBuilder>::build::<M>(_0) }
fn f514(it: treewarden_runtime::RouterBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug { it }
use treewarden_runtime::Routing as _;
fn f515() -> treewarden_runtime::Routing { treewarden_runtime::Routing::RoundRobin {  } }
fn f516() -> treewarden_runtime::Routing { treewarden_runtime::Routing::LeastLoaded {  } }
fn f517(_0: treewarden_runtime::PeakEwma) -> treewarden_runtime::Routing { treewarden_runtime::Routing::PowerOfTwo { 0: _0 } }
fn f518() -> treewarden_runtime::Routing { treewarden_runtime::Routing::Rendezvous {  } }
fn f519(it: treewarden_runtime::Routing) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_runtime::Sample as _;
fn f520(it: treewarden_runtime::Sample) -> std::vec::Vec<(&'static str,std::borrow::Cow<'static, str>,)> { it.labels }
fn f521(it: treewarden_runtime::Sample) -> f64 { it.value }
fn f522(it: treewarden_runtime::Sample) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_runtime::Setting as _;
fn f523(_0: bool) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Flag { 0: _0 } }
fn f524(_0: u64) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Count { 0: _0 } }
fn f525(_0: std::time::Duration) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Time { 0: _0 } }
fn f526(_0: std::time::SystemTime) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Moment { 0: _0 } }
fn f527(_0: std::borrow::Cow<'static, str>) -> treewarden_runtime::Setting { treewarden_runtime::Setting::Text { 0: _0 } }
fn f528(_0: std::vec::Vec<std::string::String>) -> treewarden_runtime::Setting { treewarden_runtime::Setting::List { 0: _0 } }
fn f529(it: treewarden_runtime::Setting) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::convert::From<bool> + std::convert::From<u64> + std::convert::From<std::time::Duration> + std::convert::From<std::time::SystemTime> + std::convert::From<&'static str> + std::convert::From<std::string::String> + std::convert::From<std::vec::Vec<std::string::String>> { it }
use treewarden_runtime::Setup as _;
fn f530(it: treewarden_runtime::Setup) -> &'static str { it.kind }
fn f531(it: treewarden_runtime::Setup) -> std::sync::Arc<str> { it.path }
fn f532(_0: &'static str, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::Setup { <treewarden_runtime::Setup>::new(_0, _1) }
fn f533(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: (impl std::convert::Into<std::string::String>)) -> treewarden_runtime::Setup { <treewarden_runtime::Setup>::call(_0, _1) }
fn f534(_0: treewarden_runtime::Setup, _1: &'static str, _2: (impl std::convert::Into<treewarden_runtime::Setting>)) -> treewarden_runtime::Setup { <treewarden_runtime::Setup>::with(_0, _1, _2) }
fn f535(_0: treewarden_runtime::Setup, _1: &'static str, _2: std::option::Option<(impl std::convert::Into<treewarden_runtime::Setting>)>) -> treewarden_runtime::Setup { <treewarden_runtime::Setup>::with_some(_0, _1, _2) }
fn f536<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> std::option::Option<&'this treewarden_runtime::Setting> { <treewarden_runtime::Setup>::get(_0, _1) }
fn f537<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> bool { <treewarden_runtime::Setup>::is(_0, _1) }
fn f538<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> std::option::Option<u64> { <treewarden_runtime::Setup>::count(_0, _1) }
fn f539<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> std::option::Option<std::time::Duration> { <treewarden_runtime::Setup>::time(_0, _1) }
fn f540<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> std::option::Option<std::time::SystemTime> { <treewarden_runtime::Setup>::moment(_0, _1) }
fn f541<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> &'this str { <treewarden_runtime::Setup>::text(_0, _1) }
fn f542<'this>(_0: &'this treewarden_runtime::Setup, _1: & str) -> &'this [std::string::String] { <treewarden_runtime::Setup>::list(_0, _1) }
fn f543(it: treewarden_runtime::Setup) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Setups as _;
fn f544<'this>(_0: &'this treewarden_runtime::Setups, _1: (impl std::ops::Fn() -> std::option::Option<std::vec::Vec<treewarden_runtime::Setup>> + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_runtime::Setups>::add(_0, _1) }
fn f545(it: treewarden_runtime::Setups) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::Severity as _;
fn f546() -> treewarden_runtime::Severity { treewarden_runtime::Severity::Debug {  } }
fn f547() -> treewarden_runtime::Severity { treewarden_runtime::Severity::Info {  } }
fn f548() -> treewarden_runtime::Severity { treewarden_runtime::Severity::Warn {  } }
fn f549() -> treewarden_runtime::Severity { treewarden_runtime::Severity::Error {  } }
fn f550(it: treewarden_runtime::Severity) { match it { treewarden_runtime::Severity::Debug { .. } => {}, treewarden_runtime::Severity::Info { .. } => {}, treewarden_runtime::Severity::Warn { .. } => {}, treewarden_runtime::Severity::Error { .. } => {} } }
fn f551(_0: treewarden_runtime::Severity) -> &'static str { <treewarden_runtime::Severity>::kind(_0) }
fn f552(it: treewarden_runtime::Severity) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_runtime::Shared as _;
fn f553<S: treewarden_runtime::SharedState>(_0: S) -> treewarden_runtime::Shared<S> where S:  { <treewarden_runtime::Shared<S>>::new(_0) }
fn f554<S: treewarden_runtime::SharedState>(_0: treewarden_runtime::Shared<S>, _1: u32) -> treewarden_runtime::Shared<S> where S:  { <treewarden_runtime::Shared<S>>::reads_max(_0, _1) }
fn f555<S: >(it: treewarden_runtime::Shared<S>) -> impl std::marker::Send + std::marker::Sync where S: std::marker::Sync + std::marker::Send, S:  { it }
fn f556<S: >(it: treewarden_runtime::Shared<S>) -> impl std::marker::Unpin + std::fmt::Debug where S:  { it }
fn f557<S: treewarden_runtime::SharedState>(it: treewarden_runtime::Shared<S>) -> impl treewarden_runtime::Actor<Msg = treewarden_runtime::Access<<S as treewarden_runtime::SharedState>::Read, <S as treewarden_runtime::SharedState>::Write>, Error = treewarden_runtime::Failure> where S:  { it }
use treewarden_runtime::SharedState as _;
fn f558<'this, This: treewarden_runtime::SharedState>(_0: &'this This, _1: This::Read) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::SharedState>::read(_0, _1) }
fn f559<'this, This: treewarden_runtime::SharedState>(_0: &'this mut This, _1: This::Write, _2: & mut treewarden_runtime::Context<treewarden_runtime::Shared<This>>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::SharedState>::write(_0, _1, _2) }
fn f560<'this, This: treewarden_runtime::SharedState>(_0: &'this mut This, _1: & mut treewarden_runtime::Context<treewarden_runtime::Shared<This>>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::SharedState>::started(_0, _1) }
fn f561<'this, This: treewarden_runtime::SharedState>(_0: &'this mut This, _1: & treewarden_runtime::ExitReason, _2: & mut treewarden_runtime::Context<treewarden_runtime::Shared<This>>) -> (impl std::future::Future<Output = ()> + std::marker::Send) { <This as treewarden_runtime::SharedState>::stopped(_0, _1, _2) }
fn f562<This: treewarden_runtime::SharedState>(_0: & treewarden_runtime::Access<This::Read, This::Write>) -> &'static str { <This as treewarden_runtime::SharedState>::label(_0) }
use treewarden_runtime::Shedding as _;
fn f563() -> std::time::Duration { <treewarden_runtime::Shedding>::DEFAULT_TARGET }
fn f564() -> std::time::Duration { <treewarden_runtime::Shedding>::DEFAULT_INTERVAL }
fn f565() -> treewarden_runtime::Shedding { <treewarden_runtime::Shedding>::adaptive() }
fn f566() -> treewarden_runtime::Shedding { <treewarden_runtime::Shedding>::codel() }
fn f567(_0: treewarden_runtime::Shedding, _1: std::time::Duration) -> treewarden_runtime::Shedding { <treewarden_runtime::Shedding>::target(_0, _1) }
fn f568(_0: treewarden_runtime::Shedding, _1: std::time::Duration) -> treewarden_runtime::Shedding { <treewarden_runtime::Shedding>::interval(_0, _1) }
fn f569(it: treewarden_runtime::Shedding) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Slice as _;
fn f570(it: treewarden_runtime::Slice) -> std::sync::Arc<str> { it.path }
fn f571(it: treewarden_runtime::Slice) -> usize { it.depth }
fn f572(it: treewarden_runtime::Slice) -> std::vec::Vec<treewarden_runtime::NodeReading> { it.nodes }
fn f573(it: treewarden_runtime::Slice) -> treewarden_runtime::Totals { it.left }
fn f574(it: treewarden_runtime::Slice) -> treewarden_runtime::TotalsByGroup { it.left_below }
fn f575(_0: std::sync::Arc<str>) -> treewarden_runtime::Slice { <treewarden_runtime::Slice>::of(_0) }
fn f576<'this>(_0: &'this mut treewarden_runtime::Slice, _1: std::sync::Arc<(dyn treewarden_runtime::Inspect)>) { <treewarden_runtime::Slice>::add_parent(_0, _1) }
fn f577<'this>(_0: &'this mut treewarden_runtime::Slice, _1: usize) { <treewarden_runtime::Slice>::set_next(_0, _1) }
fn f578<'this>(_0: &'this treewarden_runtime::Slice) -> treewarden_runtime::Totals { <treewarden_runtime::Slice>::totals(_0) }
fn f579<'this>(_0: &'this treewarden_runtime::Slice) -> treewarden_runtime::Totals { <treewarden_runtime::Slice>::totals_here(_0) }
fn f580(it: treewarden_runtime::Slice) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_runtime::SlowSubscriber as _;
fn f581() -> treewarden_runtime::SlowSubscriber { treewarden_runtime::SlowSubscriber::Wait {  } }
fn f582() -> treewarden_runtime::SlowSubscriber { treewarden_runtime::SlowSubscriber::Miss {  } }
fn f583() -> treewarden_runtime::SlowSubscriber { treewarden_runtime::SlowSubscriber::Unsubscribe {  } }
fn f584(it: treewarden_runtime::SlowSubscriber) { match it { treewarden_runtime::SlowSubscriber::Wait { .. } => {}, treewarden_runtime::SlowSubscriber::Miss { .. } => {}, treewarden_runtime::SlowSubscriber::Unsubscribe { .. } => {} } }
fn f585(it: treewarden_runtime::SlowSubscriber) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Snapshot as _;
fn f586(_system: std::sync::Arc<str>, _roots: std::vec::Vec<treewarden_runtime::TreeSnapshot>, _dead_letters: u64) -> treewarden_runtime::Snapshot { treewarden_runtime::Snapshot { system: _system, roots: _roots, dead_letters: _dead_letters } }
fn f587(it: treewarden_runtime::Snapshot) -> std::sync::Arc<str> { it.system }
fn f588(it: treewarden_runtime::Snapshot) -> std::vec::Vec<treewarden_runtime::TreeSnapshot> { it.roots }
fn f589(it: treewarden_runtime::Snapshot) -> u64 { it.dead_letters }
fn f590<'this>(_0: &'this treewarden_runtime::Snapshot, _1: & str) -> std::option::Option<&'this treewarden_runtime::TreeSnapshot> { <treewarden_runtime::Snapshot>::find(_0, _1) }
fn f591(it: treewarden_runtime::Snapshot) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_runtime::SpawnError as _;
fn f592(_0: treewarden_runtime::NameTaken) -> treewarden_runtime::SpawnError { treewarden_runtime::SpawnError::NameTaken { 0: _0 } }
fn f593(_0: treewarden_runtime::WeighsOtherMessages) -> treewarden_runtime::SpawnError { treewarden_runtime::SpawnError::WeighsOtherMessages { 0: _0 } }
fn f594(_name: std::sync::Arc<str>) -> treewarden_runtime::SpawnError { treewarden_runtime::SpawnError::NoSuchDispatcher { name: _name } }
fn f595(_cause: std::sync::Arc<str>) -> treewarden_runtime::SpawnError { treewarden_runtime::SpawnError::NoThread { cause: _cause } }
fn f596(it: treewarden_runtime::SpawnError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::SpawnOptions as _;
fn f597() -> treewarden_runtime::SpawnOptions { <treewarden_runtime::SpawnOptions>::new() }
fn f598(_0: treewarden_runtime::SpawnOptions, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::SpawnOptions { <treewarden_runtime::SpawnOptions>::name(_0, _1) }
fn f599(_0: treewarden_runtime::SpawnOptions, _1: treewarden_runtime::Mailbox) -> treewarden_runtime::SpawnOptions { <treewarden_runtime::SpawnOptions>::mailbox(_0, _1) }
fn f600(_0: treewarden_runtime::SpawnOptions, _1: treewarden_runtime::Dispatcher) -> treewarden_runtime::SpawnOptions { <treewarden_runtime::SpawnOptions>::dispatcher(_0, _1) }
fn f601(it: treewarden_runtime::SpawnOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_runtime::Stash as _;
fn f602(_0: usize) -> treewarden_runtime::Stash { <treewarden_runtime::Stash>::bounded(_0) }
fn f603(_0: treewarden_runtime::Stash) -> treewarden_runtime::Stash { <treewarden_runtime::Stash>::kept_across_restarts(_0) }
fn f604(it: treewarden_runtime::Stash) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_runtime::StashFull as _;
fn f605<M: >(_message: M, _capacity: usize) -> treewarden_runtime::StashFull<M> { treewarden_runtime::StashFull { message: _message, capacity: _capacity } }
fn f606<M: >(it: treewarden_runtime::StashFull<M>) -> M { it.message }
fn f607<M: >(it: treewarden_runtime::StashFull<M>) -> usize { it.capacity }
fn f608<M: >(it: treewarden_runtime::StashFull<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f609<M: >(it: treewarden_runtime::StashFull<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f610<M: >(it: treewarden_runtime::StashFull<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f611<M: std::clone::Clone>(it: treewarden_runtime::StashFull<M>) -> impl std::clone::Clone where M:  { it }
fn f612<M: std::marker::Copy>(it: treewarden_runtime::StashFull<M>) -> impl std::marker::Copy where M:  { it }
fn f613<M: std::cmp::PartialEq>(it: treewarden_runtime::StashFull<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f614<M: std::cmp::Eq>(it: treewarden_runtime::StashFull<M>) -> impl std::cmp::Eq where M:  { it }
fn f615<M: >(it: treewarden_runtime::StashFull<M>) -> impl std::fmt::Debug + std::fmt::Display + std::error::Error where M:  { it }
use treewarden_runtime::Subscription as _;
fn f616<'this, T: >(_0: &'this treewarden_runtime::Subscription<T>) -> bool where T:  { <treewarden_runtime::Subscription<T>>::unsubscribe(_0) }
fn f617<'this, T: >(_0: &'this treewarden_runtime::Subscription<T>) -> u64 where T:  { <treewarden_runtime::Subscription<T>>::missed(_0) }
fn f618<T: >(it: treewarden_runtime::Subscription<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug where T:  { it }
use treewarden_runtime::Suspect as _;
fn f619(_sequence: u64, _label: &'static str, _context: std::option::Option<std::sync::Arc<treewarden_runtime::MessageContext>>) -> treewarden_runtime::Suspect { treewarden_runtime::Suspect { sequence: _sequence, label: _label, context: _context } }
fn f620(it: treewarden_runtime::Suspect) -> u64 { it.sequence }
fn f621(it: treewarden_runtime::Suspect) -> &'static str { it.label }
fn f622(it: treewarden_runtime::Suspect) -> std::option::Option<std::sync::Arc<treewarden_runtime::MessageContext>> { it.context }
fn f623(it: treewarden_runtime::Suspect) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::System as _;
fn f624<'this>(_0: &'this treewarden_runtime::System, _1: (impl std::ops::FnOnce() -> std::sync::Arc<(dyn treewarden_runtime::EventSink)>)) -> &'this std::sync::Arc<(dyn treewarden_runtime::EventSink)> { <treewarden_runtime::System>::event_sink_or(_0, _1) }
fn f625<'this>(_0: &'this treewarden_runtime::System) -> bool { <treewarden_runtime::System>::has_event_sink(_0) }
fn f626<'this>(_0: &'this treewarden_runtime::System, _1: (impl std::ops::FnOnce() -> treewarden_runtime::SystemEvent)) { <treewarden_runtime::System>::emit_event(_0, _1) }
fn f627<'this>(_0: &'this treewarden_runtime::System) -> std::vec::Vec<treewarden_runtime::Setup> { <treewarden_runtime::System>::read_setups(_0) }
fn f628<'this>(_0: &'this treewarden_runtime::System) -> treewarden_runtime::Reader { <treewarden_runtime::System>::read(_0) }
fn f629<'this>(_0: &'this treewarden_runtime::System, _1: & str) -> std::vec::Vec<treewarden_runtime::Action> { <treewarden_runtime::System>::actions_at(_0, _1) }
fn f630<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::System, _1: A) -> treewarden_runtime::ActorRef<A::Msg> { <treewarden_runtime::System>::spawn::<A>(_0, _1) }
fn f631<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: A) -> std::result::Result<treewarden_runtime::ActorRef<A::Msg>, treewarden_runtime::NameTaken> { <treewarden_runtime::System>::spawn_named::<A>(_0, _1, _2) }
fn f632<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::System, _1: treewarden_runtime::SpawnOptions, _2: A) -> std::result::Result<treewarden_runtime::ActorRef<A::Msg>, treewarden_runtime::SpawnError> { <treewarden_runtime::System>::spawn_with::<A>(_0, _1, _2) }
fn f633(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::System { <treewarden_runtime::System>::new(_0) }
fn f634(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::System>::builder(_0) }
fn f635<'this>(_0: &'this treewarden_runtime::System) -> &'this str { <treewarden_runtime::System>::name(_0) }
fn f636<'this>(_0: &'this treewarden_runtime::System) -> usize { <treewarden_runtime::System>::hung(_0) }
fn f637<'this>(_0: &'this treewarden_runtime::System) -> u64 { <treewarden_runtime::System>::seed(_0) }
fn f638<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Registry { <treewarden_runtime::System>::registry(_0) }
fn f639<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Groups { <treewarden_runtime::System>::groups(_0) }
fn f640<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::protection::Protections { <treewarden_runtime::System>::protections(_0) }
fn f641<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Metrics { <treewarden_runtime::System>::metrics(_0) }
fn f642<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden::HealthChecks { <treewarden_runtime::System>::health(_0) }
fn f643<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Actions { <treewarden_runtime::System>::actions(_0) }
fn f644<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Setups { <treewarden_runtime::System>::setups(_0) }
fn f645<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::System, _1: & str) -> std::result::Result<treewarden_runtime::ActorRef<M>, treewarden_runtime::LookupError> { <treewarden_runtime::System>::actor::<M>(_0, _1) }
fn f646<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::DeadLetters { <treewarden_runtime::System>::dead_letters(_0) }
fn f647<'this>(_0: &'this treewarden_runtime::System) -> treewarden_runtime::Snapshot { <treewarden_runtime::System>::snapshot(_0) }
async fn f648<'this>(_0: &'this treewarden_runtime::System) { <treewarden_runtime::System>::shutdown(_0).await }
fn f649<'this>(_0: &'this treewarden_runtime::System) -> bool { <treewarden_runtime::System>::is_closed(_0) }
fn f650<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> std::result::Result<treewarden_runtime::Topic<T>, treewarden_runtime::LookupError> { <treewarden_runtime::System>::topic::<T>(_0, _1) }
fn f651(it: treewarden_runtime::System) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::SystemBuilder as _;
fn f652(_0: treewarden_runtime::SystemBuilder, _1: usize) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::SystemBuilder>::hung_max(_0, _1) }
fn f653(_0: treewarden_runtime::SystemBuilder, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: tokio::runtime::Handle) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::SystemBuilder>::dispatcher(_0, _1, _2) }
fn f654(_0: treewarden_runtime::SystemBuilder, _1: u64) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::SystemBuilder>::seed(_0, _1) }
fn f655(_0: treewarden_runtime::SystemBuilder) -> treewarden_runtime::System { <treewarden_runtime::SystemBuilder>::build(_0) }
fn f656(it: treewarden_runtime::SystemBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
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
use treewarden_runtime::Tell as _;
fn f669<'a, M: std::marker::Send + 'static>(_0: treewarden_runtime::Tell<'a, M>) -> std::option::Option<M> where M:  { <treewarden_runtime::Tell<'a, M>>::cancel(_0) }
fn f670<'a, M: >(it: treewarden_runtime::Tell<'a, M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f671<'a, M: >(it: treewarden_runtime::Tell<'a, M>) -> impl std::marker::Sync where M: std::marker::Sync + std::marker::Send, M:  { it }
fn f672<'of, M: >(it: treewarden_runtime::Tell<'of, M>) -> impl std::marker::Unpin + std::fmt::Debug { it }
fn f673<'of, M: std::marker::Send + 'static>(it: treewarden_runtime::Tell<'of, M>) -> impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::TellError<M>>> { it }
use treewarden_runtime::TellAllError as _;
fn f674<M: , I: >(_error: treewarden_runtime::TellError<M>, _rest: treewarden_runtime::Unsent<M, I>) -> treewarden_runtime::TellAllError<M, I> { treewarden_runtime::TellAllError { error: _error, rest: _rest } }
fn f675<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> treewarden_runtime::TellError<M> { it.error }
fn f676<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> treewarden_runtime::Unsent<M, I> { it.rest }
fn f677<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> impl std::marker::Send where M: std::marker::Send, I: std::marker::Send, M: , I:  { it }
fn f678<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> impl std::marker::Sync where M: std::marker::Sync, I: std::marker::Sync, M: , I:  { it }
fn f679<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> impl std::marker::Unpin where M: std::marker::Unpin, I: std::marker::Unpin, M: , I:  { it }
fn f680<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where M: , I:  { it }
use treewarden_runtime::TellError as _;
fn f681<M: >(_0: M) -> treewarden_runtime::TellError<M> { treewarden_runtime::TellError::Full { 0: _0 } }
fn f682<M: >(_0: M) -> treewarden_runtime::TellError<M> { treewarden_runtime::TellError::TooHeavy { 0: _0 } }
fn f683<M: >(_0: M) -> treewarden_runtime::TellError<M> { treewarden_runtime::TellError::Stopped { 0: _0 } }
fn f684<M: >(_0: M) -> treewarden_runtime::TellError<M> { treewarden_runtime::TellError::Gone { 0: _0 } }
fn f685<M: >(it: treewarden_runtime::TellError<M>) { match it { treewarden_runtime::TellError::Full { .. } => {}, treewarden_runtime::TellError::TooHeavy { .. } => {}, treewarden_runtime::TellError::Stopped { .. } => {}, treewarden_runtime::TellError::Gone { .. } => {} } }
fn f686<M: >(_0: treewarden_runtime::TellError<M>) -> M where M:  { <treewarden_runtime::TellError<M>>::into_message(_0) }
fn f687<M: , N: >(_0: treewarden_runtime::TellError<M>, _1: (impl std::ops::FnOnce(M) -> N)) -> treewarden_runtime::TellError<N> where M:  { <treewarden_runtime::TellError<M>>::map::<N>(_0, _1) }
fn f688<M: >(it: treewarden_runtime::TellError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f689<M: >(it: treewarden_runtime::TellError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f690<M: >(it: treewarden_runtime::TellError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f691<M: >(it: treewarden_runtime::TellError<M>) -> impl axum_core::response::IntoResponse + std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
fn f692<M: >(it: treewarden::http::Refusal) -> impl std::convert::From<treewarden_runtime::TellError<M>> { it }
fn f693<M: >(it: tonic::Status) -> impl std::convert::From<treewarden_runtime::TellError<M>> { it }
fn f694<M: std::clone::Clone>(it: treewarden_runtime::TellError<M>) -> impl std::clone::Clone where M:  { it }
fn f695<M: std::marker::Copy>(it: treewarden_runtime::TellError<M>) -> impl std::marker::Copy where M:  { it }
fn f696<M: std::cmp::PartialEq>(it: treewarden_runtime::TellError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f697<M: std::cmp::Eq>(it: treewarden_runtime::TellError<M>) -> impl std::cmp::Eq where M:  { it }
use treewarden_runtime::Timer as _;
fn f698<'this>(_0: &'this treewarden_runtime::Timer) -> bool { <treewarden_runtime::Timer>::cancel(_0) }
fn f699<'this>(_0: &'this treewarden_runtime::Timer) -> bool { <treewarden_runtime::Timer>::is_active(_0) }
fn f700(it: treewarden_runtime::Timer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::TooFew as _;
fn f701<T: , W: , E: >(_needed: usize, _gathered: treewarden_runtime::Gathered<T, W, E>) -> treewarden_runtime::TooFew<T, W, E> { treewarden_runtime::TooFew { needed: _needed, gathered: _gathered } }
fn f702<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> usize { it.needed }
fn f703<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> treewarden_runtime::Gathered<T, W, E> { it.gathered }
fn f704<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::marker::Send where T: std::marker::Send, W: std::marker::Send, E: std::marker::Send, T: , W: , E:  { it }
fn f705<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::marker::Sync where T: std::marker::Sync, W: std::marker::Sync, E: std::marker::Sync, T: , W: , E:  { it }
fn f706<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::marker::Unpin where T: std::marker::Unpin, W: std::marker::Unpin, E: std::marker::Unpin, T: , W: , E:  { it }
fn f707<T: std::clone::Clone, W: std::clone::Clone, E: std::clone::Clone>(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::clone::Clone where T: , W: , E:  { it }
fn f708<T: std::fmt::Debug, W: std::fmt::Debug, E: std::fmt::Debug>(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::fmt::Debug where T: , W: , E:  { it }
fn f709<T: , W: std::fmt::Display, E: std::fmt::Display>(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::fmt::Display where T: , W: , E:  { it }
fn f710<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::error::Error where T: std::fmt::Debug, W: std::fmt::Debug + std::fmt::Display, E: std::fmt::Debug + std::fmt::Display, T: , W: , E:  { it }
use treewarden_runtime::Topic as _;
fn f711<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::Topic<T>) -> &'this std::sync::Arc<str> where T:  { <treewarden_runtime::Topic<T>>::name(_0) }
fn f712<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::Topic<T>, _1: treewarden_runtime::Recipient<T>, _2: treewarden_runtime::SlowSubscriber) -> treewarden_runtime::Subscription<T> where T:  { <treewarden_runtime::Topic<T>>::subscribe(_0, _1, _2) }
fn f713<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::Topic<T>) -> usize where T:  { <treewarden_runtime::Topic<T>>::subscribers(_0) }
async fn f714<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::Topic<T>, _1: T) -> treewarden_runtime::Published where T:  { <treewarden_runtime::Topic<T>>::publish(_0, _1).await }
fn f715<T: >(it: treewarden_runtime::Topic<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where T:  { it }
use treewarden_runtime::Totals as _;
fn f716(it: treewarden_runtime::Totals) -> u64 { it.handled }
fn f717(it: treewarden_runtime::Totals) -> u64 { it.restarts }
fn f718(it: treewarden_runtime::Totals) -> treewarden_runtime::ByClass { it.shed }
fn f719(it: treewarden_runtime::Totals) -> treewarden_runtime::Exits { it.exits }
fn f720(it: treewarden_runtime::Totals) -> u64 { it.escalations }
fn f721(it: treewarden_runtime::Totals) -> u64 { it.overruns }
fn f722(it: treewarden_runtime::Totals) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::ops::AddAssign { it }
use treewarden_runtime::TotalsByGroup as _;
fn f723(_0: std::sync::Arc<(dyn treewarden_runtime::Inspect)>) -> treewarden_runtime::TotalsByGroup { <treewarden_runtime::TotalsByGroup>::below(_0) }
fn f724<'this>(_0: &'this mut treewarden_runtime::TotalsByGroup, _1: & str, _2: treewarden_runtime::Totals) { <treewarden_runtime::TotalsByGroup>::add(_0, _1, _2) }
fn f725<'this>(_0: &'this mut treewarden_runtime::TotalsByGroup, _1: treewarden_runtime::TotalsByGroup) { <treewarden_runtime::TotalsByGroup>::add_all(_0, _1) }
fn f726<'this>(_0: &'this treewarden_runtime::TotalsByGroup) -> (impl std::iter::Iterator<Item = (&'this std::sync::Arc<str>,&'this treewarden_runtime::Totals,)>) { <treewarden_runtime::TotalsByGroup>::iter(_0) }
fn f727<'this>(_0: &'this treewarden_runtime::TotalsByGroup) -> treewarden_runtime::Totals { <treewarden_runtime::TotalsByGroup>::sum(_0) }
fn f728(it: treewarden_runtime::TotalsByGroup) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::TreeSnapshot as _;
fn f729(_path: std::sync::Arc<str>, _kind: std::borrow::Cow<'static, str>, _state: std::borrow::Cow<'static, str>, _queue_depth: std::option::Option<usize>, _handled: std::option::Option<u64>, _shed: treewarden_runtime::ByClass, _restarts: u64, _last_exits: std::vec::Vec<treewarden_runtime::ExitReason>, _since_last_exit: std::option::Option<std::time::Duration>, _children: std::vec::Vec<treewarden_runtime::TreeSnapshot>) -> treewarden_runtime::TreeSnapshot { treewarden_runtime::TreeSnapshot { path: _path, kind: _kind, state: _state, queue_depth: _queue_depth, handled: _handled, shed: _shed, restarts: _restarts, last_exits: _last_exits, since_last_exit: _since_last_exit, children: _children } }
fn f730(it: treewarden_runtime::TreeSnapshot) -> std::sync::Arc<str> { it.path }
fn f731(it: treewarden_runtime::TreeSnapshot) -> std::borrow::Cow<'static, str> { it.kind }
fn f732(it: treewarden_runtime::TreeSnapshot) -> std::borrow::Cow<'static, str> { it.state }
fn f733(it: treewarden_runtime::TreeSnapshot) -> std::option::Option<usize> { it.queue_depth }
fn f734(it: treewarden_runtime::TreeSnapshot) -> std::option::Option<u64> { it.handled }
fn f735(it: treewarden_runtime::TreeSnapshot) -> treewarden_runtime::ByClass { it.shed }
fn f736(it: treewarden_runtime::TreeSnapshot) -> u64 { it.restarts }
fn f737(it: treewarden_runtime::TreeSnapshot) -> std::vec::Vec<treewarden_runtime::ExitReason> { it.last_exits }
fn f738(it: treewarden_runtime::TreeSnapshot) -> std::option::Option<std::time::Duration> { it.since_last_exit }
fn f739(it: treewarden_runtime::TreeSnapshot) -> std::vec::Vec<treewarden_runtime::TreeSnapshot> { it.children }
fn f740(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _2: (impl std::convert::Into<std::borrow::Cow<'static, str>>)) -> treewarden_runtime::TreeSnapshot { <treewarden_runtime::TreeSnapshot>::new(_0, _1, _2) }
fn f741<'this>(_0: &'this treewarden_runtime::TreeSnapshot) -> &'this str { <treewarden_runtime::TreeSnapshot>::name(_0) }
fn f742(it: treewarden_runtime::TreeSnapshot) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_runtime::Unsent as _;
fn f743<M: , I: >(it: treewarden_runtime::Unsent<M, I>) -> impl std::marker::Send where I: std::marker::Send, M: std::marker::Send, M: , I:  { it }
fn f744<M: , I: >(it: treewarden_runtime::Unsent<M, I>) -> impl std::marker::Sync where I: std::marker::Sync, M: std::marker::Sync, M: , I:  { it }
fn f745<M: , I: >(it: treewarden_runtime::Unsent<M, I>) -> impl std::marker::Unpin where I: std::marker::Unpin, M: std::marker::Unpin, M: , I:  { it }
fn f746<M: , I: std::iter::Iterator<Item = M>>(it: treewarden_runtime::Unsent<M, I>) -> impl std::iter::Iterator<Item = M> where M: , I:  { it }
use treewarden_runtime::WeakActorRef as _;
fn f747<'this, M: >(_0: &'this treewarden_runtime::WeakActorRef<M>) -> std::option::Option<treewarden_runtime::ActorRef<M>> where M:  { <treewarden_runtime::WeakActorRef<M>>::upgrade(_0) }
fn f748<M: >(it: treewarden_runtime::WeakActorRef<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f749<M: >(it: treewarden_runtime::WeakActorRef<M>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where M:  { it }
use treewarden_runtime::WeighsOtherMessages as _;
fn f750(_weighed: &'static str, _received: &'static str) -> treewarden_runtime::WeighsOtherMessages { treewarden_runtime::WeighsOtherMessages { weighed: _weighed, received: _received } }
fn f751(it: treewarden_runtime::WeighsOtherMessages) -> &'static str { it.weighed }
fn f752(it: treewarden_runtime::WeighsOtherMessages) -> &'static str { it.received }
fn f753(it: treewarden_runtime::WeighsOtherMessages) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::Work as _;
fn f754<T: std::marker::Send + 'static>(_0: treewarden_runtime::Work<T>) where T: std::marker::Send + 'static { <treewarden_runtime::Work<T>>::done(_0) }
fn f755<T: std::marker::Send + 'static>(_0: treewarden_runtime::Work<T>) -> T where T: std::marker::Send + 'static { <treewarden_runtime::Work<T>>::take(_0) }
fn f756<T: std::marker::Send + 'static>(_0: treewarden_runtime::Work<T>) where T: std::marker::Send + 'static { <treewarden_runtime::Work<T>>::give_back(_0) }
fn f757<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Work<T>) -> u32 where T: std::marker::Send + 'static { <treewarden_runtime::Work<T>>::attempt(_0) }
fn f758<T: >(it: treewarden_runtime::Work<T>) -> impl std::marker::Send where T: std::marker::Send + 'static { it }
fn f759<T: >(it: treewarden_runtime::Work<T>) -> impl std::marker::Sync where T: std::marker::Sync, T: std::marker::Send + 'static { it }
fn f760<T: >(it: treewarden_runtime::Work<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T: std::marker::Send + 'static { it }
fn f761<T: std::marker::Send + 'static>(it: treewarden_runtime::Work<T>) -> impl std::ops::Deref<Target = T> + std::ops::DerefMut + std::fmt::Debug where T: std::marker::Send + 'static { it }
use treewarden_runtime::WorkCounts as _;
fn f762(it: treewarden_runtime::WorkCounts) -> usize { it.waiting }
fn f763(it: treewarden_runtime::WorkCounts) -> usize { it.held }
fn f764(it: treewarden_runtime::WorkCounts) -> u64 { it.done }
fn f765(it: treewarden_runtime::WorkCounts) -> u64 { it.crashed }
fn f766(it: treewarden_runtime::WorkCounts) -> u64 { it.redelivered }
fn f767(it: treewarden_runtime::WorkCounts) -> u64 { it.lost }
fn f768(it: treewarden_runtime::WorkCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::WorkQueue as _;
fn f769<'this, T: std::marker::Send + 'static, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::WorkQueue<T>, _1: & treewarden_runtime::Context<A>, _2: (impl std::ops::FnOnce(treewarden_runtime::Work<T>) -> A::Msg + std::marker::Send + 'static)) where T:  { <treewarden_runtime::WorkQueue<T>>::pull::<A>(_0, _1, _2) }
fn f770<T: std::marker::Send + 'static>(_0: usize) -> treewarden_runtime::WorkQueue<T> where T:  { <treewarden_runtime::WorkQueue<T>>::new(_0) }
fn f771<T: std::marker::Send + 'static>(_0: usize) -> treewarden_runtime::WorkQueueBuilder<T> where T:  { <treewarden_runtime::WorkQueue<T>>::builder(_0) }
async fn f772<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>, _1: T) -> std::result::Result<(), treewarden_runtime::PushError<T>> where T:  { <treewarden_runtime::WorkQueue<T>>::push(_0, _1).await }
fn f773<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>, _1: T) -> std::result::Result<(), treewarden_runtime::PushError<T>> where T:  { <treewarden_runtime::WorkQueue<T>>::try_push(_0, _1) }
async fn f774<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>) -> std::option::Option<treewarden_runtime::Work<T>> where T:  { <treewarden_runtime::WorkQueue<T>>::next(_0).await }
fn f775<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>) where T:  { <treewarden_runtime::WorkQueue<T>>::close(_0) }
async fn f776<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>) where T:  { <treewarden_runtime::WorkQueue<T>>::finished(_0).await }
fn f777<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>) -> treewarden_runtime::WorkCounts where T:  { <treewarden_runtime::WorkQueue<T>>::counts(_0) }
fn f778<T: >(it: treewarden_runtime::WorkQueue<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Send, T:  { it }
fn f779<T: >(it: treewarden_runtime::WorkQueue<T>) -> impl std::marker::Unpin + std::clone::Clone where T:  { it }
fn f780<T: std::marker::Send + 'static>(it: treewarden_runtime::WorkQueue<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden_runtime::WorkQueueBuilder as _;
fn f781<T: std::marker::Send + 'static>(_0: treewarden_runtime::WorkQueueBuilder<T>, _1: u32) -> treewarden_runtime::WorkQueueBuilder<T> where T:  { <treewarden_runtime::WorkQueueBuilder<T>>::redeliver(_0, _1) }
fn f782<T: std::marker::Send + 'static>(_0: treewarden_runtime::WorkQueueBuilder<T>, _1: (impl std::ops::Fn(T) + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_runtime::WorkQueueBuilder<T> where T:  { <treewarden_runtime::WorkQueueBuilder<T>>::on_lost(_0, _1) }
fn f783<T: std::marker::Send + 'static>(_0: treewarden_runtime::WorkQueueBuilder<T>) -> treewarden_runtime::WorkQueue<T> where T:  { <treewarden_runtime::WorkQueueBuilder<T>>::build(_0) }
fn f784<T: >(it: treewarden_runtime::WorkQueueBuilder<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug where T:  { it }
use treewarden_runtime::WorkerLoad as _;
fn f785<M: >(it: treewarden_runtime::WorkerLoad<M>) -> treewarden_runtime::ActorRef<M> { it.worker }
fn f786<M: >(it: treewarden_runtime::WorkerLoad<M>) -> usize { it.in_flight }
fn f787<M: >(it: treewarden_runtime::WorkerLoad<M>) -> usize { it.queued }
fn f788<M: >(it: treewarden_runtime::WorkerLoad<M>) -> std::option::Option<std::time::Duration> { it.latency }
fn f789<M: >(it: treewarden_runtime::WorkerLoad<M>) -> bool { it.is_eligible }
fn f790<M: >(it: treewarden_runtime::WorkerLoad<M>) -> bool { it.is_ejected }
fn f791<'this, M: >(_0: &'this treewarden_runtime::WorkerLoad<M>) -> usize where M:  { <treewarden_runtime::WorkerLoad<M>>::outstanding(_0) }
fn f792<M: >(it: treewarden_runtime::WorkerLoad<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f793<M: >(it: treewarden_runtime::WorkerLoad<M>) -> impl std::marker::Unpin where M:  { it }
fn f794<M: std::clone::Clone>(it: treewarden_runtime::WorkerLoad<M>) -> impl std::clone::Clone where M:  { it }
fn f795<M: std::fmt::Debug>(it: treewarden_runtime::WorkerLoad<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_runtime::group_of as _;
fn f796(_0: & str) -> std::borrow::Cow<'_, str> { treewarden_runtime::group_of(_0) }
use treewarden_runtime::http as _;
use treewarden_runtime::http::Answering as _;
use treewarden_runtime::http::Refusal as _;
use treewarden_runtime::http::RequestLayer as _;
use treewarden_runtime::http::RequestService as _;
use treewarden_runtime::http::outgoing_headers as _;
use treewarden_runtime::of_receiver as _;
fn f797<T: >(_0: tokio::sync::mpsc::Receiver<T>) -> treewarden_runtime::ReceiverStream<T> { treewarden_runtime::of_receiver::<T>(_0) }
use treewarden_runtime::protection as _;
use treewarden_runtime::protection::MetricValue as _;
fn f798(_0: f64) -> treewarden_runtime::protection::MetricValue { treewarden_runtime::protection::MetricValue::Gauge { 0: _0 } }
fn f799(_0: u64) -> treewarden_runtime::protection::MetricValue { treewarden_runtime::protection::MetricValue::Count { 0: _0 } }
fn f800(it: treewarden_runtime::protection::MetricValue) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::fmt::Display { it }
use treewarden_runtime::protection::Passage as _;
fn f801() -> treewarden_runtime::protection::Passage { treewarden_runtime::protection::Passage::Free {  } }
fn f802() -> treewarden_runtime::protection::Passage { treewarden_runtime::protection::Passage::Limited {  } }
fn f803() -> treewarden_runtime::protection::Passage { treewarden_runtime::protection::Passage::Blocked {  } }
fn f804(it: treewarden_runtime::protection::Passage) { match it { treewarden_runtime::protection::Passage::Free { .. } => {}, treewarden_runtime::protection::Passage::Limited { .. } => {}, treewarden_runtime::protection::Passage::Blocked { .. } => {} } }
fn f805(it: treewarden_runtime::protection::Passage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_runtime::protection::ProtectionSnapshot as _;
fn f806(it: treewarden_runtime::protection::ProtectionSnapshot) -> std::sync::Arc<str> { it.name }
fn f807(it: treewarden_runtime::protection::ProtectionSnapshot) -> &'static str { it.kind }
fn f808(it: treewarden_runtime::protection::ProtectionSnapshot) -> std::borrow::Cow<'static, str> { it.state }
fn f809(it: treewarden_runtime::protection::ProtectionSnapshot) -> treewarden_runtime::protection::Passage { it.passage }
fn f810(it: treewarden_runtime::protection::ProtectionSnapshot) -> std::option::Option<std::time::Duration> { it.since }
fn f811(it: treewarden_runtime::protection::ProtectionSnapshot) -> std::vec::Vec<(&'static str,treewarden_runtime::protection::MetricValue,)> { it.figures }
fn f812(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: &'static str, _2: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _3: treewarden_runtime::protection::Passage) -> treewarden_runtime::protection::ProtectionSnapshot { <treewarden_runtime::protection::ProtectionSnapshot>::new(_0, _1, _2, _3) }
fn f813(_0: treewarden_runtime::protection::ProtectionSnapshot, _1: std::time::Duration) -> treewarden_runtime::protection::ProtectionSnapshot { <treewarden_runtime::protection::ProtectionSnapshot>::since(_0, _1) }
fn f814(_0: treewarden_runtime::protection::ProtectionSnapshot, _1: &'static str, _2: treewarden_runtime::protection::MetricValue) -> treewarden_runtime::protection::ProtectionSnapshot { <treewarden_runtime::protection::ProtectionSnapshot>::metric(_0, _1, _2) }
fn f815<'this>(_0: &'this treewarden_runtime::protection::ProtectionSnapshot) -> bool { <treewarden_runtime::protection::ProtectionSnapshot>::is_degraded(_0) }
fn f816(it: treewarden_runtime::protection::ProtectionSnapshot) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::fmt::Display { it }
use treewarden_runtime::protection::Protections as _;
fn f817<'this>(_0: &'this treewarden_runtime::protection::Protections) { <treewarden_runtime::protection::Protections>::publish(_0) }
fn f818<'this>(_0: &'this treewarden_runtime::protection::Protections, _1: (impl std::ops::Fn() -> std::option::Option<treewarden_runtime::protection::ProtectionSnapshot> + std::marker::Send + std::marker::Sync + 'static)) { <treewarden_runtime::protection::Protections>::add(_0, _1) }
fn f819<'this>(_0: &'this treewarden_runtime::protection::Protections) -> std::vec::Vec<treewarden_runtime::protection::ProtectionSnapshot> { <treewarden_runtime::protection::Protections>::snapshot(_0) }
fn f820(it: treewarden_runtime::protection::Protections) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::record_panic_locations as _;
fn f821() { treewarden_runtime::record_panic_locations() }
