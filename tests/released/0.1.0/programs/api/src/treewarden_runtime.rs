//! What `treewarden_runtime` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_runtime::Actor as _;
fn f1<'this, This: treewarden_runtime::Actor>(_0: &'this mut This, _1: & mut treewarden_runtime::Context<This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::Actor>::started(_0, _1) }
fn f2<'this, This: treewarden_runtime::Actor>(_0: &'this mut This, _1: This::Msg, _2: & mut treewarden_runtime::Context<This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_runtime::Actor>::handle(_0, _1, _2) }
fn f3<'this, This: treewarden_runtime::Actor>(_0: &'this mut This, _1: & treewarden_runtime::ExitReason, _2: & mut treewarden_runtime::Context<This>) -> (impl std::future::Future<Output = ()> + std::marker::Send) { <This as treewarden_runtime::Actor>::stopped(_0, _1, _2) }
fn f4<This: treewarden_runtime::Actor>(_0: & This::Msg) -> &'static str { <This as treewarden_runtime::Actor>::label(_0) }
use treewarden_runtime::ActorId as _;
fn f5(_0: treewarden_runtime::ActorId) -> u64 { <treewarden_runtime::ActorId>::get(_0) }
fn f6(it: treewarden_runtime::ActorId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_runtime::ActorRef as _;
fn f7<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: M) -> std::result::Result<(), treewarden_runtime::TellError<M>> where M:  { <treewarden_runtime::ActorRef<M>>::try_tell(_0, _1) }
fn f8<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: M, _2: treewarden_runtime::MessageContext) -> std::result::Result<(), treewarden_runtime::TellError<M>> where M:  { <treewarden_runtime::ActorRef<M>>::try_tell_with(_0, _1, _2) }
fn f9<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: & mut std::collections::vec_deque::VecDeque<M>) -> std::result::Result<(), treewarden_runtime::TellError<M>> where M:  { <treewarden_runtime::ActorRef<M>>::try_tell_all(_0, _1) }
fn f10<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: M) -> treewarden_runtime::Tell<'this, M> where M:  { <treewarden_runtime::ActorRef<M>>::tell(_0, _1) }
fn f11<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: M, _2: treewarden_runtime::MessageContext) -> treewarden_runtime::Tell<'this, M> where M:  { <treewarden_runtime::ActorRef<M>>::tell_with(_0, _1, _2) }
async fn f12<'this, M: std::marker::Send + 'static, I: >(_0: &'this treewarden_runtime::ActorRef<M>, _1: I) -> std::result::Result<(), treewarden_runtime::TellAllError<M, I::IntoIter>> where M: , I: std::iter::IntoIterator<Item = M> { <treewarden_runtime::ActorRef<M>>::tell_all::<I>(_0, _1).await }
fn f13<'this, M: std::marker::Send + 'static, T: , F: >(_0: &'this treewarden_runtime::ActorRef<M>, _1: F) -> treewarden_runtime::Ask<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_runtime::ActorRef<M>>::ask::<T, F>(_0, _1) }
fn f14<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>) -> bool where M:  { <treewarden_runtime::ActorRef<M>>::is_current(_0) }
fn f15<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::WeakActorRef<M> where M:  { <treewarden_runtime::ActorRef<M>>::downgrade(_0) }
fn f16<'this, M: std::marker::Send + 'static, T: >(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::Recipient<T> where M: , T: std::marker::Send + 'static, M: std::convert::From<T> { <treewarden_runtime::ActorRef<M>>::recipient::<T>(_0) }
fn f17<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::Monitor where M:  { <treewarden_runtime::ActorRef<M>>::monitor(_0) }
async fn f18<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::ExitReason where M:  { <treewarden_runtime::ActorRef<M>>::closed(_0).await }
fn f19<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) where M:  { <treewarden_runtime::ActorRef<M>>::stop(_0) }
fn f20<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) where M:  { <treewarden_runtime::ActorRef<M>>::drain(_0) }
fn f21<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) where M:  { <treewarden_runtime::ActorRef<M>>::kill(_0) }
fn f22<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> std::sync::Arc<str> where M:  { <treewarden_runtime::ActorRef<M>>::path(_0) }
fn f23<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::ActorId where M:  { <treewarden_runtime::ActorRef<M>>::id(_0) }
fn f24<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> &'this treewarden_runtime::System where M:  { <treewarden_runtime::ActorRef<M>>::system(_0) }
fn f25<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> u64 where M:  { <treewarden_runtime::ActorRef<M>>::incarnation(_0) }
fn f26<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::AddressState where M:  { <treewarden_runtime::ActorRef<M>>::state(_0) }
fn f27<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> bool where M:  { <treewarden_runtime::ActorRef<M>>::is_gone(_0) }
fn f28<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> usize where M:  { <treewarden_runtime::ActorRef<M>>::queue_depth(_0) }
fn f29<'this, M: >(_0: &'this treewarden_runtime::ActorRef<M>) -> treewarden_runtime::MailboxLoad where M:  { <treewarden_runtime::ActorRef<M>>::mailbox_load(_0) }
fn f30<'this, M: std::marker::Send + 'static, Request: , Answer: , F: >(_0: &'this treewarden_runtime::ActorRef<M>, _1: F) -> treewarden_runtime::AskService<M, Request, Answer, F> where M: , F: std::ops::Fn(Request, treewarden_runtime::Reply<Answer>) -> M + std::marker::Send + std::marker::Sync + 'static, Answer: std::marker::Send + 'static { <treewarden_runtime::ActorRef<M>>::service::<Request, Answer, F>(_0, _1) }
fn f31<'this, M: std::marker::Send + 'static, T: , F: >(_0: &'this treewarden_runtime::ActorRef<M>, _1: F) -> treewarden_runtime::ActorSink<M, F> where M: , F: std::ops::FnMut(T) -> M { <treewarden_runtime::ActorRef<M>>::sink::<T, F>(_0, _1) }
fn f32<M: >(it: treewarden_runtime::ActorRef<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f33<M: >(it: treewarden_runtime::ActorRef<M>) -> impl std::marker::Unpin + std::clone::Clone + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Debug where M:  { it }
use treewarden_runtime::ActorSink as _;
fn f34<M: , F: >(it: treewarden_runtime::ActorSink<M, F>) -> impl std::marker::Send where F: std::marker::Send, M: std::marker::Send, M: , F:  { it }
fn f35<M: , F: >(it: treewarden_runtime::ActorSink<M, F>) -> impl std::marker::Unpin + std::fmt::Debug where M: , F:  { it }
fn f36<M: std::marker::Send + 'static, T: , F: std::ops::FnMut(T) -> M>(it: treewarden_runtime::ActorSink<M, F>) -> impl futures_sink::Sink<T, Error = treewarden_runtime::TellError<M>> where M: , F:  { it }
use treewarden_runtime::AddressState as _;
fn f37() -> treewarden_runtime::AddressState { treewarden_runtime::AddressState::Running {  } }
fn f38() -> treewarden_runtime::AddressState { treewarden_runtime::AddressState::Restarting {  } }
fn f39() -> treewarden_runtime::AddressState { treewarden_runtime::AddressState::Stopped {  } }
fn f40() -> treewarden_runtime::AddressState { treewarden_runtime::AddressState::Gone {  } }
fn f41(it: treewarden_runtime::AddressState) { match it { treewarden_runtime::AddressState::Running { .. } => {}, treewarden_runtime::AddressState::Restarting { .. } => {}, treewarden_runtime::AddressState::Stopped { .. } => {}, treewarden_runtime::AddressState::Gone { .. } => {} } }
fn f42(_0: treewarden_runtime::AddressState) -> &'static str { <treewarden_runtime::AddressState>::kind(_0) }
fn f43(it: treewarden_runtime::AddressState) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Ask as _;
fn f44<'a, M: , T: , F: >(_0: treewarden_runtime::Ask<'a, M, T, F>, _1: std::time::Duration) -> treewarden_runtime::Ask<'a, M, T, F> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F:  { <treewarden_runtime::Ask<'a, M, T, F>>::timeout(_0, _1) }
fn f45<'a, M: , T: , F: >(_0: treewarden_runtime::Ask<'a, M, T, F>, _1: tokio::time::Instant) -> treewarden_runtime::Ask<'a, M, T, F> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F:  { <treewarden_runtime::Ask<'a, M, T, F>>::deadline(_0, _1) }
fn f46<'a, M: , T: , F: >(_0: treewarden_runtime::Ask<'a, M, T, F>, _1: treewarden_runtime::MessageContext) -> treewarden_runtime::Ask<'a, M, T, F> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F:  { <treewarden_runtime::Ask<'a, M, T, F>>::context(_0, _1) }
fn f47<'a, M: , T: , F: >(it: treewarden_runtime::Ask<'a, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F:  { it }
fn f48<'of, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: >(it: treewarden_runtime::Ask<'of, M, T, F>) -> impl std::marker::Unpin + std::fmt::Debug { it }
fn f49<'of, M: , T: , F: >(it: treewarden_runtime::Ask<'of, M, T, F>) -> impl std::future::Future<Output = std::result::Result<T, treewarden_runtime::AskError>> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { it }
use treewarden_runtime::AskError as _;
fn f50() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Refused {  } }
fn f51() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Expired {  } }
fn f52() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Timeout {  } }
fn f53() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Dead {  } }
fn f54() -> treewarden_runtime::AskError { treewarden_runtime::AskError::CrashedBeforeHandling {  } }
fn f55() -> treewarden_runtime::AskError { treewarden_runtime::AskError::CrashedWhileHandling {  } }
fn f56() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Shed {  } }
fn f57() -> treewarden_runtime::AskError { treewarden_runtime::AskError::NoReply {  } }
fn f58() -> treewarden_runtime::AskError { treewarden_runtime::AskError::SelfAsk {  } }
fn f59() -> treewarden_runtime::AskError { treewarden_runtime::AskError::Disconnected {  } }
fn f60(_0: treewarden_runtime::AskError) -> bool { <treewarden_runtime::AskError>::is_safe_to_retry(_0) }
fn f61(it: treewarden_runtime::AskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::AskService as _;
fn f62<M: , Request: , Answer: , F: >(it: treewarden_runtime::AskService<M, Request, Answer, F>) -> impl std::marker::Send + std::marker::Sync where F: std::marker::Sync + std::marker::Send, M: std::marker::Send, M: , Request: , Answer: , F:  { it }
fn f63<M: , Request: , Answer: , F: >(it: treewarden_runtime::AskService<M, Request, Answer, F>) -> impl std::marker::Unpin + std::clone::Clone where M: , Request: , Answer: , F:  { it }
fn f64<M: , F: , Request: , Answer: >(it: treewarden_runtime::AskService<M, Request, Answer, F>) -> impl tower_service::Service<Request, Response = Answer, Error = treewarden_runtime::AskError, Future = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = std::result::Result<Answer, treewarden_runtime::AskError>> + std::marker::Send)>>> where M: std::marker::Send + 'static, Request: std::marker::Send + 'static, Answer: std::marker::Send + 'static, F: std::ops::Fn(Request, treewarden_runtime::Reply<Answer>) -> M + std::marker::Send + std::marker::Sync + 'static, M: , Request: , Answer: , F:  { it }
fn f65<M: std::marker::Send + 'static, Request: , Answer: , F: >(it: treewarden_runtime::AskService<M, Request, Answer, F>) -> impl std::fmt::Debug where M: , Request: , Answer: , F:  { it }
use treewarden_runtime::Attachment as _;
fn f66<'this>(_0: &'this treewarden_runtime::Attachment) { <treewarden_runtime::Attachment>::detach(_0) }
fn f67<'this>(_0: &'this treewarden_runtime::Attachment) -> bool { <treewarden_runtime::Attachment>::is_active(_0) }
fn f68(it: treewarden_runtime::Attachment) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::Broadcast as _;
fn f69(_told: usize, _missed: usize) -> treewarden_runtime::Broadcast { treewarden_runtime::Broadcast { told: _told, missed: _missed } }
fn f70(it: treewarden_runtime::Broadcast) -> usize { it.told }
fn f71(it: treewarden_runtime::Broadcast) -> usize { it.missed }
fn f72(it: treewarden_runtime::Broadcast) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::ByClass as _;
fn f73(it: treewarden_runtime::ByClass) -> u64 { it.sheddable }
fn f74(it: treewarden_runtime::ByClass) -> u64 { it.default }
fn f75(it: treewarden_runtime::ByClass) -> u64 { it.critical }
fn f76<'this>(_0: &'this treewarden_runtime::ByClass) -> u64 { <treewarden_runtime::ByClass>::total(_0) }
fn f77<'this>(_0: &'this treewarden_runtime::ByClass, _1: treewarden_runtime::Criticality) -> u64 { <treewarden_runtime::ByClass>::of(_0, _1) }
fn f78(it: treewarden_runtime::ByClass) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Context as _;
fn f79<'this, A: treewarden_runtime::Actor, B: treewarden_runtime::Actor<Msg = A::Msg>>(_0: &'this treewarden_runtime::Context<A>) -> treewarden_runtime::Context<B> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::wrapped::<B>(_0) }
fn f80<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> treewarden_runtime::ActorRef<A::Msg> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::myself(_0) }
fn f81<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> &'this treewarden_runtime::System where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::system(_0) }
fn f82<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> std::sync::Arc<str> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::path(_0) }
fn f83<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> treewarden_runtime::ActorId where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::id(_0) }
fn f84<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> u64 where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::incarnation(_0) }
fn f85<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> std::option::Option<&'this treewarden_runtime::MessageContext> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::message(_0) }
fn f86<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::stop(_0) }
fn f87<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::drain(_0) }
fn f88<'this, A: treewarden_runtime::Actor, N: , F: >(_0: &'this treewarden_runtime::Context<A>, _1: & treewarden_runtime::ActorRef<N>, _2: F) -> treewarden_runtime::MonitorHandle where A: treewarden_runtime::Actor, N: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::MonitorEvent) -> A::Msg + std::marker::Send + std::marker::Sync + 'static { <treewarden_runtime::Context<A>>::monitor::<N, F>(_0, _1, _2) }
fn f89<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: treewarden_runtime::Stash) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::set_stash(_0, _1) }
fn f90<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: A::Msg) -> std::result::Result<(), treewarden_runtime::StashFull<A::Msg>> where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::stash(_0, _1) }
fn f91<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>) where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::unstash(_0) }
fn f92<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::Context<A>) -> usize where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::stashed(_0) }
fn f93<'this, A: treewarden_runtime::Actor, S: >(_0: &'this mut treewarden_runtime::Context<A>, _1: S, _2: (impl std::ops::FnMut(std::option::Option<S::Item>) -> A::Msg + std::marker::Send + 'static)) -> treewarden_runtime::Attachment where A: treewarden_runtime::Actor, S: futures_core::stream::Stream + std::marker::Send + 'static, S::Item: std::marker::Send { <treewarden_runtime::Context<A>>::attach::<S>(_0, _1, _2) }
fn f94<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: std::time::Duration, _2: A::Msg) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::send_after(_0, _1, _2) }
fn f95<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: tokio::time::Instant, _2: A::Msg) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::send_at(_0, _1, _2) }
fn f96<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: std::time::Duration, _2: treewarden_runtime::MissedTicks, _3: (impl std::ops::FnMut() -> A::Msg + std::marker::Send + 'static)) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::send_every(_0, _1, _2, _3) }
fn f97<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: std::time::Duration, _2: (impl std::ops::FnMut() -> A::Msg + std::marker::Send + 'static)) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::idle_timeout(_0, _1, _2) }
fn f98<'this, A: treewarden_runtime::Actor>(_0: &'this mut treewarden_runtime::Context<A>, _1: std::time::Duration, _2: A::Msg) -> treewarden_runtime::Timer where A: treewarden_runtime::Actor { <treewarden_runtime::Context<A>>::receive_timeout(_0, _1, _2) }
fn f99<A: >(it: treewarden_runtime::Context<A>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin where A: treewarden_runtime::Actor { it }
fn f100<A: treewarden_runtime::Actor>(it: treewarden_runtime::Context<A>) -> impl std::fmt::Debug where A: treewarden_runtime::Actor { it }
use treewarden_runtime::Criticality as _;
fn f101() -> treewarden_runtime::Criticality { treewarden_runtime::Criticality::Sheddable {  } }
fn f102() -> treewarden_runtime::Criticality { treewarden_runtime::Criticality::Default {  } }
fn f103() -> treewarden_runtime::Criticality { treewarden_runtime::Criticality::Critical {  } }
fn f104(it: treewarden_runtime::Criticality) { match it { treewarden_runtime::Criticality::Sheddable { .. } => {}, treewarden_runtime::Criticality::Default { .. } => {}, treewarden_runtime::Criticality::Critical { .. } => {} } }
fn f105(it: treewarden_runtime::Criticality) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash { it }
use treewarden_runtime::DeadLetter as _;
fn f106(_path: std::sync::Arc<str>, _message_type: &'static str, _reason: treewarden_runtime::DeadLetterReason, _context: std::option::Option<treewarden_runtime::MessageContext>) -> treewarden_runtime::DeadLetter { treewarden_runtime::DeadLetter { path: _path, message_type: _message_type, reason: _reason, context: _context } }
fn f107(it: treewarden_runtime::DeadLetter) -> std::sync::Arc<str> { it.path }
fn f108(it: treewarden_runtime::DeadLetter) -> &'static str { it.message_type }
fn f109(it: treewarden_runtime::DeadLetter) -> treewarden_runtime::DeadLetterReason { it.reason }
fn f110(it: treewarden_runtime::DeadLetter) -> std::option::Option<treewarden_runtime::MessageContext> { it.context }
fn f111(it: treewarden_runtime::DeadLetter) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::DeadLetterReason as _;
fn f112() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::DroppedNewest {  } }
fn f113() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::DroppedOldest {  } }
fn f114() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Expired {  } }
fn f115() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Stopped {  } }
fn f116() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Gone {  } }
fn f117() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::GroupRestart {  } }
fn f118() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::ReplyDiscarded {  } }
fn f119() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Stale {  } }
fn f120() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::SlowSubscriber {  } }
fn f121() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Stashed {  } }
fn f122() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::Shed {  } }
fn f123() -> treewarden_runtime::DeadLetterReason { treewarden_runtime::DeadLetterReason::OverShare {  } }
fn f124() -> [treewarden_runtime::DeadLetterReason; 12] { <treewarden_runtime::DeadLetterReason>::ALL }
fn f125(_0: treewarden_runtime::DeadLetterReason) -> &'static str { <treewarden_runtime::DeadLetterReason>::kind(_0) }
fn f126(it: treewarden_runtime::DeadLetterReason) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_runtime::DeadLetters as _;
fn f127<'this>(_0: &'this treewarden_runtime::DeadLetters, _1: treewarden_runtime::DeadLetterReason) -> u64 { <treewarden_runtime::DeadLetters>::count(_0, _1) }
fn f128<'this>(_0: &'this treewarden_runtime::DeadLetters, _1: treewarden_runtime::DeadLetterReason, _2: treewarden_runtime::Criticality) -> u64 { <treewarden_runtime::DeadLetters>::count_of(_0, _1, _2) }
fn f129<'this>(_0: &'this treewarden_runtime::DeadLetters) -> u64 { <treewarden_runtime::DeadLetters>::total(_0) }
fn f130<'this>(_0: &'this treewarden_runtime::DeadLetters) -> tokio::sync::broadcast::Receiver<treewarden_runtime::DeadLetter> { <treewarden_runtime::DeadLetters>::subscribe(_0) }
fn f131(it: treewarden_runtime::DeadLetters) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_runtime::Deliver as _;
fn f132<'this, T: , This: treewarden_runtime::Deliver<T>>(_0: &'this This, _1: T) -> std::result::Result<(), treewarden_runtime::TellError<()>> { <This as treewarden_runtime::Deliver<T>>::try_deliver(_0, _1) }
fn f133<'this, T: , This: treewarden_runtime::Deliver<T>>(_0: &'this This, _1: T) -> treewarden_runtime::RecipientTell<'this> { <This as treewarden_runtime::Deliver<T>>::deliver(_0, _1) }
fn f134<'this, T: , This: treewarden_runtime::Deliver<T>>(_0: &'this This) -> std::sync::Arc<str> { <This as treewarden_runtime::Deliver<T>>::path(_0) }
use treewarden_runtime::Ejection as _;
fn f135(_0: u32) -> treewarden_runtime::Ejection { <treewarden_runtime::Ejection>::after(_0) }
fn f136(_0: treewarden_runtime::Ejection, _1: std::time::Duration, _2: std::time::Duration) -> treewarden_runtime::Ejection { <treewarden_runtime::Ejection>::lasting(_0, _1, _2) }
fn f137(_0: treewarden_runtime::Ejection, _1: f64) -> treewarden_runtime::Ejection { <treewarden_runtime::Ejection>::at_most(_0, _1) }
fn f138<'this>(_0: &'this treewarden_runtime::Ejection, _1: usize, _2: usize) -> bool { <treewarden_runtime::Ejection>::has_room(_0, _1, _2) }
fn f139(it: treewarden_runtime::Ejection) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_runtime::ExitReason as _;
fn f140() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Normal {  } }
fn f141() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Shutdown {  } }
fn f142(_0: treewarden_runtime::Failure) -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Failed { 0: _0 } }
fn f143(_0: treewarden_runtime::Panic) -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Panicked { 0: _0 } }
fn f144() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Killed {  } }
fn f145() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Hung {  } }
fn f146(_0: treewarden_runtime::Failure) -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Escalated { 0: _0 } }
fn f147() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::NodeDown {  } }
fn f148() -> treewarden_runtime::ExitReason { treewarden_runtime::ExitReason::Unreachable {  } }
fn f149<'this>(_0: &'this treewarden_runtime::ExitReason) -> bool { <treewarden_runtime::ExitReason>::is_orderly(_0) }
fn f150<'this>(_0: &'this treewarden_runtime::ExitReason) -> &'static str { <treewarden_runtime::ExitReason>::kind(_0) }
fn f151(it: treewarden_runtime::ExitReason) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_runtime::Failure as _;
fn f152(_0: (impl std::convert::Into<std::string::String>)) -> treewarden_runtime::Failure { <treewarden_runtime::Failure>::msg(_0) }
fn f153(_0: std::boxed::Box<(dyn std::error::Error + std::marker::Send + std::marker::Sync)>) -> treewarden_runtime::Failure { <treewarden_runtime::Failure>::boxed(_0) }
fn f154<'this>(_0: &'this treewarden_runtime::Failure) -> &'this (dyn std::error::Error + std::marker::Send + std::marker::Sync + 'static) { <treewarden_runtime::Failure>::error(_0) }
fn f155<'this, E: std::error::Error + 'static>(_0: &'this treewarden_runtime::Failure) -> std::option::Option<&'this E> { <treewarden_runtime::Failure>::downcast_ref::<E>(_0) }
fn f156<'this>(_0: &'this treewarden_runtime::Failure) -> &'static std::panic::Location<'static> { <treewarden_runtime::Failure>::location(_0) }
fn f157<'this>(_0: &'this treewarden_runtime::Failure) -> &'this std::backtrace::Backtrace { <treewarden_runtime::Failure>::backtrace(_0) }
fn f158<'this>(_0: &'this treewarden_runtime::Failure) -> (impl std::iter::Iterator<Item = &'this (dyn std::error::Error + 'static)>) { <treewarden_runtime::Failure>::chain(_0) }
fn f159(it: treewarden_runtime::Failure) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Display + std::fmt::Debug { it }
fn f160<E: std::error::Error + std::marker::Send + std::marker::Sync + 'static>(it: treewarden_runtime::Failure) -> impl std::convert::From<E> { it }
use treewarden_runtime::Gather as _;
fn f161<'of, M: , T: , F: >(_0: treewarden_runtime::Gather<'of, M, T, F>) -> treewarden_runtime::Gather<'of, M, T, F> { <treewarden_runtime::Gather<'of, M, T, F>>::first(_0) }
fn f162<'of, M: , T: , F: >(_0: treewarden_runtime::Gather<'of, M, T, F>, _1: usize) -> treewarden_runtime::Gather<'of, M, T, F> { <treewarden_runtime::Gather<'of, M, T, F>>::quorum(_0, _1) }
fn f163<'of, M: , T: , F: >(_0: treewarden_runtime::Gather<'of, M, T, F>) -> treewarden_runtime::Gather<'of, M, T, F> { <treewarden_runtime::Gather<'of, M, T, F>>::all(_0) }
fn f164<'of, M: , T: , F: >(_0: treewarden_runtime::Gather<'of, M, T, F>, _1: std::time::Duration) -> treewarden_runtime::Gather<'of, M, T, F> { <treewarden_runtime::Gather<'of, M, T, F>>::timeout(_0, _1) }
fn f165<'of, M: , T: , F: >(_0: treewarden_runtime::Gather<'of, M, T, F>, _1: tokio::time::Instant) -> treewarden_runtime::Gather<'of, M, T, F> { <treewarden_runtime::Gather<'of, M, T, F>>::deadline(_0, _1) }
fn f166<'a, M: , T: , F: >(it: treewarden_runtime::Gather<'a, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, M: std::marker::Send, M: , T: , F:  { it }
fn f167<'a, M: , T: , F: >(it: treewarden_runtime::Gather<'a, M, T, F>) -> impl std::marker::Sync where F: std::marker::Sync, M: std::marker::Send, M: , T: , F:  { it }
fn f168<'a, M: , T: , F: >(it: treewarden_runtime::Gather<'a, M, T, F>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F:  { it }
fn f169<'a, M: , T: , F: >(it: treewarden_runtime::Gather<'a, M, T, F>) -> impl std::future::IntoFuture<Output = std::result::Result<treewarden_runtime::Gathered<T>, treewarden_runtime::TooFew<T>>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_runtime::Gather<'a, M, T, F> as std::future::IntoFuture>::Output> + std::marker::Send + 'a)>>> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::Reply<T>) -> M + std::marker::Send + std::marker::Sync + 'a, M: , T: , F:  { it }
fn f170<'of, M: std::marker::Send + 'static, T: , F: >(it: treewarden_runtime::Gather<'of, M, T, F>) -> impl std::fmt::Debug { it }
use treewarden_runtime::Gathered as _;
fn f171<T: , W: , E: >(_answers: std::vec::Vec<T>, _failures: std::vec::Vec<(W,E,)>) -> treewarden_runtime::Gathered<T, W, E> { treewarden_runtime::Gathered { answers: _answers, failures: _failures } }
fn f172<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> std::vec::Vec<T> { it.answers }
fn f173<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> std::vec::Vec<(W,E,)> { it.failures }
fn f174<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::marker::Send where T: std::marker::Send, W: std::marker::Send, E: std::marker::Send, T: , W: , E:  { it }
fn f175<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::marker::Sync where T: std::marker::Sync, W: std::marker::Sync, E: std::marker::Sync, T: , W: , E:  { it }
fn f176<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::marker::Unpin where T: std::marker::Unpin, W: std::marker::Unpin, E: std::marker::Unpin, T: , W: , E:  { it }
fn f177<T: std::clone::Clone, W: std::clone::Clone, E: std::clone::Clone>(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::clone::Clone where T: , W: , E:  { it }
fn f178<T: std::fmt::Debug, W: std::fmt::Debug, E: std::fmt::Debug>(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::fmt::Debug where T: , W: , E:  { it }
fn f179<T: , W: , E: >(it: treewarden_runtime::Gathered<T, W, E>) -> impl std::default::Default where T: , W: , E:  { it }
use treewarden_runtime::GroupChange as _;
fn f180() -> treewarden_runtime::GroupChange { treewarden_runtime::GroupChange::Joined {  } }
fn f181() -> treewarden_runtime::GroupChange { treewarden_runtime::GroupChange::Left {  } }
fn f182(it: treewarden_runtime::GroupChange) { match it { treewarden_runtime::GroupChange::Joined { .. } => {}, treewarden_runtime::GroupChange::Left { .. } => {} } }
fn f183(it: treewarden_runtime::GroupChange) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::GroupEvent as _;
fn f184(_group: std::sync::Arc<str>, _member: treewarden_runtime::ActorId, _path: std::sync::Arc<str>, _change: treewarden_runtime::GroupChange) -> treewarden_runtime::GroupEvent { treewarden_runtime::GroupEvent { group: _group, member: _member, path: _path, change: _change } }
fn f185(it: treewarden_runtime::GroupEvent) -> std::sync::Arc<str> { it.group }
fn f186(it: treewarden_runtime::GroupEvent) -> treewarden_runtime::ActorId { it.member }
fn f187(it: treewarden_runtime::GroupEvent) -> std::sync::Arc<str> { it.path }
fn f188(it: treewarden_runtime::GroupEvent) -> treewarden_runtime::GroupChange { it.change }
fn f189(it: treewarden_runtime::GroupEvent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Groups as _;
fn f190<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Groups, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<bool, treewarden_runtime::LookupError> { <treewarden_runtime::Groups>::join::<M>(_0, _1, _2) }
fn f191<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Groups, _1: & str, _2: & treewarden_runtime::ActorRef<M>) -> bool { <treewarden_runtime::Groups>::leave::<M>(_0, _1, _2) }
fn f192<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Groups, _1: & str) -> std::result::Result<std::vec::Vec<treewarden_runtime::ActorRef<M>>, treewarden_runtime::LookupError> { <treewarden_runtime::Groups>::members::<M>(_0, _1) }
fn f193<'this>(_0: &'this treewarden_runtime::Groups, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> tokio::sync::broadcast::Receiver<treewarden_runtime::GroupEvent> { <treewarden_runtime::Groups>::subscribe(_0, _1) }
fn f194<'this>(_0: &'this treewarden_runtime::Groups) -> std::vec::Vec<std::sync::Arc<str>> { <treewarden_runtime::Groups>::names(_0) }
fn f195(it: treewarden_runtime::Groups) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::HandlerBudget as _;
fn f196(_0: std::time::Duration) -> treewarden_runtime::HandlerBudget { <treewarden_runtime::HandlerBudget>::report(_0) }
fn f197(_0: std::time::Duration) -> treewarden_runtime::HandlerBudget { <treewarden_runtime::HandlerBudget>::cancel(_0) }
fn f198(_0: std::time::Duration) -> treewarden_runtime::HandlerBudget { <treewarden_runtime::HandlerBudget>::give_up(_0) }
fn f199(it: treewarden_runtime::HandlerBudget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::HandlerOverran as _;
fn f200(_label: &'static str, _limit: std::time::Duration) -> treewarden_runtime::HandlerOverran { treewarden_runtime::HandlerOverran { label: _label, limit: _limit } }
fn f201(it: treewarden_runtime::HandlerOverran) -> &'static str { it.label }
fn f202(it: treewarden_runtime::HandlerOverran) -> std::time::Duration { it.limit }
fn f203(it: treewarden_runtime::HandlerOverran) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::Init as _;
fn f204<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> treewarden_runtime::ActorRef<M> where M:  { <treewarden_runtime::Init<M>>::myself(_0) }
fn f205<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> &'this treewarden_runtime::System where M:  { <treewarden_runtime::Init<M>>::system(_0) }
fn f206<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> u64 where M:  { <treewarden_runtime::Init<M>>::incarnation(_0) }
fn f207<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Init<M>) -> std::option::Option<treewarden_runtime::ExitReason> where M:  { <treewarden_runtime::Init<M>>::last_exit(_0) }
fn f208<M: >(it: treewarden_runtime::Init<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f209<M: >(it: treewarden_runtime::Init<M>) -> impl std::marker::Unpin where M:  { it }
fn f210<M: std::marker::Send + 'static>(it: treewarden_runtime::Init<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_runtime::Inspect as _;
fn f211<'this, This: treewarden_runtime::Inspect>(_0: &'this This) -> treewarden_runtime::NodeSnapshot { <This as treewarden_runtime::Inspect>::inspect(_0) }
use treewarden_runtime::Leaving as _;
fn f212<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Leaving<M>) -> &'this treewarden_runtime::ActorRef<M> where M:  { <treewarden_runtime::Leaving<M>>::worker(_0) }
async fn f213<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Leaving<M>) where M:  { <treewarden_runtime::Leaving<M>>::answered(_0).await }
fn f214<M: >(it: treewarden_runtime::Leaving<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f215<M: >(it: treewarden_runtime::Leaving<M>) -> impl std::marker::Unpin where M:  { it }
fn f216<M: std::marker::Send + 'static>(it: treewarden_runtime::Leaving<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_runtime::LookupError as _;
fn f217(_name: std::sync::Arc<str>) -> treewarden_runtime::LookupError { treewarden_runtime::LookupError::NotFound { name: _name } }
fn f218(_name: std::sync::Arc<str>, _expected: &'static str, _found: &'static str) -> treewarden_runtime::LookupError { treewarden_runtime::LookupError::OtherType { name: _name, expected: _expected, found: _found } }
fn f219(it: treewarden_runtime::LookupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::Mailbox as _;
fn f220() -> usize { <treewarden_runtime::Mailbox>::DEFAULT_CAPACITY }
fn f221(_0: usize) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::bounded(_0) }
fn f222() -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::unbounded() }
fn f223(_0: treewarden_runtime::Mailbox, _1: treewarden_runtime::Overflow) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::overflow(_0, _1) }
fn f224(_0: treewarden_runtime::Mailbox, _1: (impl treewarden_runtime::OverflowPolicy)) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::overflow_policy(_0, _1) }
fn f225(_0: treewarden_runtime::Mailbox, _1: treewarden_runtime::Shedding) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::shed(_0, _1) }
fn f226<M: 'static, K: std::hash::Hash>(_0: treewarden_runtime::Mailbox, _1: (impl std::ops::Fn(& M) -> K + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::fair_by::<M, K>(_0, _1) }
fn f227<M: 'static>(_0: treewarden_runtime::Mailbox, _1: usize, _2: (impl std::ops::Fn(& M) -> usize + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_runtime::Mailbox { <treewarden_runtime::Mailbox>::weigh::<M>(_0, _1, _2) }
fn f228<'this>(_0: &'this treewarden_runtime::Mailbox) -> std::option::Option<usize> { <treewarden_runtime::Mailbox>::capacity(_0) }
fn f229(it: treewarden_runtime::Mailbox) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::MailboxLoad as _;
fn f230(it: treewarden_runtime::MailboxLoad) -> usize { it.len }
fn f231(it: treewarden_runtime::MailboxLoad) -> usize { it.capacity }
fn f232(it: treewarden_runtime::MailboxLoad) -> usize { it.weight_bytes }
fn f233(it: treewarden_runtime::MailboxLoad) -> usize { it.weight_bytes_max }
fn f234(it: treewarden_runtime::MailboxLoad) -> usize { it.senders_waiting }
fn f235(it: treewarden_runtime::MailboxLoad) -> std::option::Option<std::time::Duration> { it.oldest_waited }
fn f236(it: treewarden_runtime::MailboxLoad) -> treewarden_runtime::ByClass { it.refused }
fn f237(it: treewarden_runtime::MailboxLoad) -> treewarden_runtime::ByClass { it.shed }
fn f238(it: treewarden_runtime::MailboxLoad) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Measure as _;
fn f239() -> treewarden_runtime::Measure { treewarden_runtime::Measure::Reported {  } }
fn f240() -> treewarden_runtime::Measure { treewarden_runtime::Measure::Cancelled {  } }
fn f241() -> treewarden_runtime::Measure { treewarden_runtime::Measure::GivenUp {  } }
fn f242() -> treewarden_runtime::Measure { treewarden_runtime::Measure::NotGivenUp {  } }
fn f243(it: treewarden_runtime::Measure) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::MessageContext as _;
fn f244() -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::new() }
fn f245(_0: treewarden_runtime::MessageContext, _1: tokio::time::Instant) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_deadline(_0, _1) }
fn f246(_0: treewarden_runtime::MessageContext, _1: treewarden_runtime::Criticality) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_criticality(_0, _1) }
fn f247(_0: treewarden_runtime::MessageContext, _1: u32) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_attempt(_0, _1) }
fn f248(_0: treewarden_runtime::MessageContext, _1: std::num::NonZeroU64) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_request_id(_0, _1) }
fn f249(_0: treewarden_runtime::MessageContext, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_trace_parent(_0, _1) }
fn f250(_0: treewarden_runtime::MessageContext, _1: treewarden_runtime::Receipt) -> treewarden_runtime::MessageContext { <treewarden_runtime::MessageContext>::with_receipt(_0, _1) }
fn f251() -> std::option::Option<treewarden_runtime::MessageContext> { <treewarden_runtime::MessageContext>::inherited() }
fn f252<'this>(_0: &'this treewarden_runtime::MessageContext) -> std::option::Option<tokio::time::Instant> { <treewarden_runtime::MessageContext>::deadline(_0) }
fn f253<'this>(_0: &'this treewarden_runtime::MessageContext) -> treewarden_runtime::Criticality { <treewarden_runtime::MessageContext>::criticality(_0) }
fn f254<'this>(_0: &'this treewarden_runtime::MessageContext) -> u32 { <treewarden_runtime::MessageContext>::attempt(_0) }
fn f255<'this>(_0: &'this treewarden_runtime::MessageContext) -> std::option::Option<std::num::NonZeroU64> { <treewarden_runtime::MessageContext>::request_id(_0) }
fn f256<'this>(_0: &'this treewarden_runtime::MessageContext) -> std::option::Option<&'this str> { <treewarden_runtime::MessageContext>::trace_parent(_0) }
fn f257(it: treewarden_runtime::MessageContext) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::MissedTicks as _;
fn f258() -> treewarden_runtime::MissedTicks { treewarden_runtime::MissedTicks::Skip {  } }
fn f259() -> treewarden_runtime::MissedTicks { treewarden_runtime::MissedTicks::Burst {  } }
fn f260() -> treewarden_runtime::MissedTicks { treewarden_runtime::MissedTicks::Delay {  } }
fn f261(it: treewarden_runtime::MissedTicks) { match it { treewarden_runtime::MissedTicks::Skip { .. } => {}, treewarden_runtime::MissedTicks::Burst { .. } => {}, treewarden_runtime::MissedTicks::Delay { .. } => {} } }
fn f262(it: treewarden_runtime::MissedTicks) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Monitor as _;
async fn f263<'this>(_0: &'this mut treewarden_runtime::Monitor) -> std::option::Option<treewarden_runtime::MonitorEvent> { <treewarden_runtime::Monitor>::next(_0).await }
fn f264(it: treewarden_runtime::Monitor) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_runtime::MonitorEvent as _;
fn f265(_incarnation: u64, _reason: treewarden_runtime::ExitReason, _restart_follows: bool, _missed: u64) -> treewarden_runtime::MonitorEvent { treewarden_runtime::MonitorEvent::Down { incarnation: _incarnation, reason: _reason, restart_follows: _restart_follows, missed: _missed } }
fn f266(_reason: treewarden_runtime::ExitReason, _missed: u64) -> treewarden_runtime::MonitorEvent { treewarden_runtime::MonitorEvent::Gone { reason: _reason, missed: _missed } }
fn f267<'this>(_0: &'this treewarden_runtime::MonitorEvent) -> &'this treewarden_runtime::ExitReason { <treewarden_runtime::MonitorEvent>::reason(_0) }
fn f268(it: treewarden_runtime::MonitorEvent) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::MonitorHandle as _;
fn f269<'this>(_0: &'this treewarden_runtime::MonitorHandle) { <treewarden_runtime::MonitorHandle>::cancel(_0) }
fn f270(it: treewarden_runtime::MonitorHandle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::NameTaken as _;
fn f271(_name: std::sync::Arc<str>) -> treewarden_runtime::NameTaken { treewarden_runtime::NameTaken { name: _name } }
fn f272(it: treewarden_runtime::NameTaken) -> std::sync::Arc<str> { it.name }
fn f273(it: treewarden_runtime::NameTaken) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::NodeSnapshot as _;
fn f274(_path: std::sync::Arc<str>, _kind: std::borrow::Cow<'static, str>, _state: std::borrow::Cow<'static, str>, _queue_depth: std::option::Option<usize>, _handled: std::option::Option<u64>, _shed: treewarden_runtime::ByClass, _restarts: u64, _last_exits: std::vec::Vec<treewarden_runtime::ExitReason>, _since_last_exit: std::option::Option<std::time::Duration>, _children: std::vec::Vec<treewarden_runtime::NodeSnapshot>) -> treewarden_runtime::NodeSnapshot { treewarden_runtime::NodeSnapshot { path: _path, kind: _kind, state: _state, queue_depth: _queue_depth, handled: _handled, shed: _shed, restarts: _restarts, last_exits: _last_exits, since_last_exit: _since_last_exit, children: _children } }
fn f275(it: treewarden_runtime::NodeSnapshot) -> std::sync::Arc<str> { it.path }
fn f276(it: treewarden_runtime::NodeSnapshot) -> std::borrow::Cow<'static, str> { it.kind }
fn f277(it: treewarden_runtime::NodeSnapshot) -> std::borrow::Cow<'static, str> { it.state }
fn f278(it: treewarden_runtime::NodeSnapshot) -> std::option::Option<usize> { it.queue_depth }
fn f279(it: treewarden_runtime::NodeSnapshot) -> std::option::Option<u64> { it.handled }
fn f280(it: treewarden_runtime::NodeSnapshot) -> treewarden_runtime::ByClass { it.shed }
fn f281(it: treewarden_runtime::NodeSnapshot) -> u64 { it.restarts }
fn f282(it: treewarden_runtime::NodeSnapshot) -> std::vec::Vec<treewarden_runtime::ExitReason> { it.last_exits }
fn f283(it: treewarden_runtime::NodeSnapshot) -> std::option::Option<std::time::Duration> { it.since_last_exit }
fn f284(it: treewarden_runtime::NodeSnapshot) -> std::vec::Vec<treewarden_runtime::NodeSnapshot> { it.children }
fn f285<'this>(_0: &'this treewarden_runtime::NodeSnapshot) -> &'this str { <treewarden_runtime::NodeSnapshot>::name(_0) }
fn f286(it: treewarden_runtime::NodeSnapshot) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_runtime::Observed as _;
fn f287<A: treewarden_runtime::Actor>(_0: A) -> treewarden_runtime::Observed<A> where A: treewarden_runtime::Actor { <treewarden_runtime::Observed<A>>::new(_0) }
fn f288<A: >(it: treewarden_runtime::Observed<A>) -> impl std::marker::Send where A: treewarden_runtime::Actor { it }
fn f289<A: >(it: treewarden_runtime::Observed<A>) -> impl std::marker::Sync where A: std::marker::Sync, A: treewarden_runtime::Actor { it }
fn f290<A: >(it: treewarden_runtime::Observed<A>) -> impl std::marker::Unpin where A: std::marker::Unpin, A: treewarden_runtime::Actor { it }
fn f291<A: treewarden_runtime::Actor>(it: treewarden_runtime::Observed<A>) -> impl treewarden_runtime::Actor<Msg = <A as treewarden_runtime::Actor>::Msg, Error = <A as treewarden_runtime::Actor>::Error> + std::fmt::Debug where A: treewarden_runtime::Actor { it }
use treewarden_runtime::OnFull as _;
fn f292() -> treewarden_runtime::OnFull { treewarden_runtime::OnFull::Wait {  } }
fn f293() -> treewarden_runtime::OnFull { treewarden_runtime::OnFull::Refuse {  } }
fn f294() -> treewarden_runtime::OnFull { treewarden_runtime::OnFull::DropNewest {  } }
fn f295() -> treewarden_runtime::OnFull { treewarden_runtime::OnFull::DropOldest {  } }
fn f296(it: treewarden_runtime::OnFull) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::Overflow as _;
fn f297() -> treewarden_runtime::Overflow { treewarden_runtime::Overflow::Wait {  } }
fn f298() -> treewarden_runtime::Overflow { treewarden_runtime::Overflow::Refuse {  } }
fn f299() -> treewarden_runtime::Overflow { treewarden_runtime::Overflow::DropNewest {  } }
fn f300() -> treewarden_runtime::Overflow { treewarden_runtime::Overflow::DropOldest {  } }
fn f301(it: treewarden_runtime::Overflow) { match it { treewarden_runtime::Overflow::Wait { .. } => {}, treewarden_runtime::Overflow::Refuse { .. } => {}, treewarden_runtime::Overflow::DropNewest { .. } => {}, treewarden_runtime::Overflow::DropOldest { .. } => {} } }
fn f302(it: treewarden_runtime::Overflow) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + treewarden_runtime::OverflowPolicy { it }
use treewarden_runtime::OverflowPolicy as _;
fn f303<'this, This: treewarden_runtime::OverflowPolicy>(_0: &'this This, _1: & treewarden_runtime::MailboxLoad) -> treewarden_runtime::OnFull { <This as treewarden_runtime::OverflowPolicy>::on_full(_0, _1) }
use treewarden_runtime::Overrun as _;
fn f304(_label: &'static str, _elapsed: std::time::Duration, _whereabouts: treewarden_runtime::Whereabouts, _measure: treewarden_runtime::Measure, _specified_at: &'static std::panic::Location<'static>) -> treewarden_runtime::Overrun { treewarden_runtime::Overrun { label: _label, elapsed: _elapsed, whereabouts: _whereabouts, measure: _measure, specified_at: _specified_at } }
fn f305(it: treewarden_runtime::Overrun) -> &'static str { it.label }
fn f306(it: treewarden_runtime::Overrun) -> std::time::Duration { it.elapsed }
fn f307(it: treewarden_runtime::Overrun) -> treewarden_runtime::Whereabouts { it.whereabouts }
fn f308(it: treewarden_runtime::Overrun) -> treewarden_runtime::Measure { it.measure }
fn f309(it: treewarden_runtime::Overrun) -> &'static std::panic::Location<'static> { it.specified_at }
fn f310(it: treewarden_runtime::Overrun) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_runtime::Panic as _;
fn f311(_0: std::boxed::Box<(dyn std::any::Any + std::marker::Send)>) -> treewarden_runtime::Panic { <treewarden_runtime::Panic>::from_payload(_0) }
fn f312<'this>(_0: &'this treewarden_runtime::Panic) -> &'this str { <treewarden_runtime::Panic>::message(_0) }
fn f313<'this>(_0: &'this treewarden_runtime::Panic) -> std::option::Option<&'this str> { <treewarden_runtime::Panic>::location(_0) }
fn f314<'this>(_0: &'this treewarden_runtime::Panic) -> std::option::Option<&'this std::backtrace::Backtrace> { <treewarden_runtime::Panic>::backtrace(_0) }
fn f315(it: treewarden_runtime::Panic) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Display + std::fmt::Debug { it }
use treewarden_runtime::PeakEwma as _;
fn f316(_decay: std::time::Duration) -> treewarden_runtime::PeakEwma { treewarden_runtime::PeakEwma { decay: _decay } }
fn f317(it: treewarden_runtime::PeakEwma) -> std::time::Duration { it.decay }
fn f318(it: treewarden_runtime::PeakEwma) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_runtime::Placement as _;
fn f319() -> treewarden_runtime::Placement { treewarden_runtime::Placement::Caller {  } }
fn f320(_0: std::sync::Arc<str>) -> treewarden_runtime::Placement { treewarden_runtime::Placement::Dispatcher { 0: _0 } }
fn f321() -> treewarden_runtime::Placement { treewarden_runtime::Placement::OwnThread {  } }
fn f322(it: treewarden_runtime::Placement) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Published as _;
fn f323(_delivered: usize, _missed: usize, _unsubscribed: usize) -> treewarden_runtime::Published { treewarden_runtime::Published { delivered: _delivered, missed: _missed, unsubscribed: _unsubscribed } }
fn f324(it: treewarden_runtime::Published) -> usize { it.delivered }
fn f325(it: treewarden_runtime::Published) -> usize { it.missed }
fn f326(it: treewarden_runtime::Published) -> usize { it.unsubscribed }
fn f327(it: treewarden_runtime::Published) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::PushError as _;
fn f328<T: >(_0: T) -> treewarden_runtime::PushError<T> { treewarden_runtime::PushError::Full { 0: _0 } }
fn f329<T: >(_0: T) -> treewarden_runtime::PushError<T> { treewarden_runtime::PushError::Closed { 0: _0 } }
fn f330<T: >(it: treewarden_runtime::PushError<T>) { match it { treewarden_runtime::PushError::Full { .. } => {}, treewarden_runtime::PushError::Closed { .. } => {} } }
fn f331<T: >(_0: treewarden_runtime::PushError<T>) -> T where T:  { <treewarden_runtime::PushError<T>>::into_item(_0) }
fn f332<T: >(it: treewarden_runtime::PushError<T>) -> impl std::marker::Send where T: std::marker::Send, T:  { it }
fn f333<T: >(it: treewarden_runtime::PushError<T>) -> impl std::marker::Sync where T: std::marker::Sync, T:  { it }
fn f334<T: >(it: treewarden_runtime::PushError<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T:  { it }
fn f335<T: std::clone::Clone>(it: treewarden_runtime::PushError<T>) -> impl std::clone::Clone where T:  { it }
fn f336<T: std::marker::Copy>(it: treewarden_runtime::PushError<T>) -> impl std::marker::Copy where T:  { it }
fn f337<T: std::cmp::PartialEq>(it: treewarden_runtime::PushError<T>) -> impl std::cmp::PartialEq where T:  { it }
fn f338<T: std::cmp::Eq>(it: treewarden_runtime::PushError<T>) -> impl std::cmp::Eq where T:  { it }
fn f339<T: >(it: treewarden_runtime::PushError<T>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where T:  { it }
use treewarden_runtime::Receipt as _;
fn f340(_0: (impl std::ops::FnOnce(bool) + std::marker::Send + 'static)) -> treewarden_runtime::Receipt { <treewarden_runtime::Receipt>::new(_0) }
fn f341(it: treewarden_runtime::Receipt) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_runtime::ReceiverStream as _;
fn f342<T: >(it: treewarden_runtime::ReceiverStream<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Send, T:  { it }
fn f343<T: >(it: treewarden_runtime::ReceiverStream<T>) -> impl std::marker::Unpin + futures_core::stream::Stream<Item = T> where T:  { it }
fn f344<T: std::fmt::Debug>(it: treewarden_runtime::ReceiverStream<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden_runtime::Recipient as _;
fn f345<T: std::marker::Send + 'static>(_0: (impl treewarden_runtime::Deliver<T>)) -> treewarden_runtime::Recipient<T> where T:  { <treewarden_runtime::Recipient<T>>::of(_0) }
fn f346<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Recipient<T>, _1: T) -> std::result::Result<(), treewarden_runtime::TellError<()>> where T:  { <treewarden_runtime::Recipient<T>>::try_tell(_0, _1) }
fn f347<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Recipient<T>, _1: T) -> treewarden_runtime::RecipientTell<'this> where T:  { <treewarden_runtime::Recipient<T>>::tell(_0, _1) }
fn f348<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Recipient<T>) -> std::sync::Arc<str> where T:  { <treewarden_runtime::Recipient<T>>::path(_0) }
fn f349<T: >(it: treewarden_runtime::Recipient<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone where T:  { it }
fn f350<T: std::marker::Send + 'static>(it: treewarden_runtime::Recipient<T>) -> impl std::convert::From<tokio::sync::mpsc::Sender<T>> + std::cmp::PartialEq + std::fmt::Debug where T:  { it }
use treewarden_runtime::RecipientTell as _;
use treewarden_runtime::Registry as _;
fn f351<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Registry, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: & treewarden_runtime::ActorRef<M>) -> std::result::Result<(), treewarden_runtime::NameTaken> { <treewarden_runtime::Registry>::register::<M>(_0, _1, _2) }
fn f352<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Registry, _1: & str) -> std::result::Result<treewarden_runtime::ActorRef<M>, treewarden_runtime::LookupError> { <treewarden_runtime::Registry>::lookup::<M>(_0, _1) }
fn f353<'this>(_0: &'this treewarden_runtime::Registry, _1: & str) -> bool { <treewarden_runtime::Registry>::unregister(_0, _1) }
fn f354<'this>(_0: &'this treewarden_runtime::Registry) -> std::vec::Vec<std::sync::Arc<str>> { <treewarden_runtime::Registry>::names(_0) }
fn f355(it: treewarden_runtime::Registry) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::default::Default + std::fmt::Debug { it }
use treewarden_runtime::Reply as _;
fn f356<T: std::marker::Send + 'static>(_0: (impl std::ops::FnOnce(std::result::Result<T, treewarden_runtime::AskError>) + std::marker::Send + 'static)) -> treewarden_runtime::Reply<T> where T: std::marker::Send + 'static { <treewarden_runtime::Reply<T>>::from_fn(_0) }
fn f357<T: std::marker::Send + 'static>(_0: treewarden_runtime::Reply<T>, _1: T) where T: std::marker::Send + 'static { <treewarden_runtime::Reply<T>>::send(_0, _1) }
fn f358<T: std::marker::Send + 'static>(_0: treewarden_runtime::Reply<T>, _1: treewarden_runtime::AskError) where T: std::marker::Send + 'static { <treewarden_runtime::Reply<T>>::refuse(_0, _1) }
fn f359<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Reply<T>) -> bool where T: std::marker::Send + 'static { <treewarden_runtime::Reply<T>>::is_abandoned(_0) }
fn f360<T: >(it: treewarden_runtime::Reply<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Send + 'static { it }
fn f361<T: >(it: treewarden_runtime::Reply<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T: std::marker::Send + 'static { it }
fn f362<T: std::marker::Send + 'static>(it: treewarden_runtime::Reply<T>) -> impl std::fmt::Debug where T: std::marker::Send + 'static { it }
fn f363<T: serde::de::DeserializeOwned + std::marker::Send + 'static>(it: treewarden_runtime::Reply<T>) -> impl serde::ser::Serialize where T: std::marker::Send + 'static { it }
fn f364<'de, T: serde::ser::Serialize + std::marker::Send + 'static>(it: treewarden_runtime::Reply<T>) -> impl serde::de::Deserialize<'de> where T: std::marker::Send + 'static { it }
use treewarden_runtime::Root as _;
fn f365<'this, This: treewarden_runtime::Root>(_0: &'this This) -> std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = ()> + std::marker::Send + '_)>> { <This as treewarden_runtime::Root>::shutdown(_0) }
fn f366<This: treewarden_runtime::Root>(_0: std::sync::Arc<This>, _1: & str) -> std::option::Option<(std::boxed::Box<(dyn std::any::Any + std::marker::Send)>,&'static str,)> { <This as treewarden_runtime::Root>::find(_0, _1) }
use treewarden_runtime::RootAttachment as _;
fn f367(it: treewarden_runtime::RootAttachment) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_runtime::RouteError as _;
fn f368<M: >(_0: M) -> treewarden_runtime::RouteError<M> { treewarden_runtime::RouteError::NobodyEligible { 0: _0 } }
fn f369<M: >(_0: M) -> treewarden_runtime::RouteError<M> { treewarden_runtime::RouteError::Full { 0: _0 } }
fn f370<M: >(_0: M) -> treewarden_runtime::RouteError<M> { treewarden_runtime::RouteError::TooHeavy { 0: _0 } }
fn f371<M: >(it: treewarden_runtime::RouteError<M>) { match it { treewarden_runtime::RouteError::NobodyEligible { .. } => {}, treewarden_runtime::RouteError::Full { .. } => {}, treewarden_runtime::RouteError::TooHeavy { .. } => {} } }
fn f372<M: >(_0: treewarden_runtime::RouteError<M>) -> M where M:  { <treewarden_runtime::RouteError<M>>::into_message(_0) }
fn f373<M: >(it: treewarden_runtime::RouteError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f374<M: >(it: treewarden_runtime::RouteError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f375<M: >(it: treewarden_runtime::RouteError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f376<M: std::clone::Clone>(it: treewarden_runtime::RouteError<M>) -> impl std::clone::Clone where M:  { it }
fn f377<M: std::marker::Copy>(it: treewarden_runtime::RouteError<M>) -> impl std::marker::Copy where M:  { it }
fn f378<M: std::cmp::PartialEq>(it: treewarden_runtime::RouteError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f379<M: std::cmp::Eq>(it: treewarden_runtime::RouteError<M>) -> impl std::cmp::Eq where M:  { it }
fn f380<M: >(it: treewarden_runtime::RouteError<M>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
use treewarden_runtime::RoutedAsk as _;
fn f381<'a, M: std::marker::Send + 'static, T: , F: >(_0: treewarden_runtime::RoutedAsk<'a, M, T, F>, _1: std::time::Duration) -> treewarden_runtime::RoutedAsk<'a, M, T, F> where M: , T: , F:  { <treewarden_runtime::RoutedAsk<'a, M, T, F>>::timeout(_0, _1) }
fn f382<'a, M: std::marker::Send + 'static, T: , F: >(_0: treewarden_runtime::RoutedAsk<'a, M, T, F>, _1: tokio::time::Instant) -> treewarden_runtime::RoutedAsk<'a, M, T, F> where M: , T: , F:  { <treewarden_runtime::RoutedAsk<'a, M, T, F>>::deadline(_0, _1) }
fn f383<'a, M: std::marker::Send + 'static, T: , F: >(_0: treewarden_runtime::RoutedAsk<'a, M, T, F>, _1: treewarden_runtime::MessageContext) -> treewarden_runtime::RoutedAsk<'a, M, T, F> where M: , T: , F:  { <treewarden_runtime::RoutedAsk<'a, M, T, F>>::context(_0, _1) }
fn f384<'a, M: , T: , F: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, M: std::marker::Send, M: , T: , F:  { it }
fn f385<'a, M: , T: , F: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F>) -> impl std::marker::Sync where F: std::marker::Sync, M: std::marker::Send, M: , T: , F:  { it }
fn f386<'a, M: , T: , F: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F>) -> impl std::marker::Unpin where F: std::marker::Unpin, M: , T: , F:  { it }
fn f387<'a, M: , T: , F: >(it: treewarden_runtime::RoutedAsk<'a, M, T, F>) -> impl std::future::IntoFuture<Output = std::result::Result<T, treewarden_runtime::RoutedAskError>, IntoFuture = std::pin::Pin<std::boxed::Box<(dyn std::future::Future<Output = <treewarden_runtime::RoutedAsk<'a, M, T, F> as std::future::IntoFuture>::Output> + std::marker::Send + 'a)>>> where M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M + std::marker::Unpin + std::marker::Send + 'a, M: , T: , F:  { it }
fn f388<'of, M: std::marker::Send + 'static, T: , F: >(it: treewarden_runtime::RoutedAsk<'of, M, T, F>) -> impl std::fmt::Debug { it }
use treewarden_runtime::RoutedAskError as _;
fn f389() -> treewarden_runtime::RoutedAskError { treewarden_runtime::RoutedAskError::NotEligible {  } }
fn f390(_0: treewarden_runtime::AskError) -> treewarden_runtime::RoutedAskError { treewarden_runtime::RoutedAskError::Failed { 0: _0 } }
fn f391(it: treewarden_runtime::RoutedAskError) { match it { treewarden_runtime::RoutedAskError::NotEligible { .. } => {}, treewarden_runtime::RoutedAskError::Failed { .. } => {} } }
fn f392(_0: treewarden_runtime::RoutedAskError) -> bool { <treewarden_runtime::RoutedAskError>::is_safe_to_retry(_0) }
fn f393(it: treewarden_runtime::RoutedAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::Router as _;
fn f394<'this, M: std::marker::Send + 'static, T: , F: >(_0: &'this treewarden_runtime::Router<M>, _1: F) -> treewarden_runtime::Gather<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::Fn(treewarden_runtime::Reply<T>) -> M { <treewarden_runtime::Router<M>>::gather::<T, F>(_0, _1) }
async fn f395<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: M) -> std::result::Result<(), treewarden_runtime::RouteError<M>> where M:  { <treewarden_runtime::Router<M>>::tell(_0, _1).await }
fn f396<'a, M: std::marker::Send + 'static, K: std::hash::Hash + ?std::marker::Sized>(_0: &'a treewarden_runtime::Router<M>, _1: & K, _2: M) -> (impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::RouteError<M>>> + std::marker::Send + use<'a, M, K>) where M:  { <treewarden_runtime::Router<M>>::tell_by::<K>(_0, _1, _2) }
fn f397<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: M) -> std::result::Result<(), treewarden_runtime::RouteError<M>> where M:  { <treewarden_runtime::Router<M>>::try_tell(_0, _1) }
fn f398<'this, M: std::marker::Send + 'static, K: std::hash::Hash + ?std::marker::Sized>(_0: &'this treewarden_runtime::Router<M>, _1: & K, _2: M) -> std::result::Result<(), treewarden_runtime::RouteError<M>> where M:  { <treewarden_runtime::Router<M>>::try_tell_by::<K>(_0, _1, _2) }
fn f399<'this, M: std::marker::Send + 'static, T: , F: >(_0: &'this treewarden_runtime::Router<M>, _1: F) -> treewarden_runtime::RoutedAsk<'this, M, T, F> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_runtime::Router<M>>::ask::<T, F>(_0, _1) }
fn f400<'this, M: std::marker::Send + 'static, K: , T: , F: >(_0: &'this treewarden_runtime::Router<M>, _1: & K, _2: F) -> treewarden_runtime::RoutedAsk<'this, M, T, F> where M: , K: std::hash::Hash + ?std::marker::Sized, T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_runtime::Router<M>>::ask_by::<K, T, F>(_0, _1, _2) }
async fn f401<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: M) -> treewarden_runtime::Broadcast where M: , M: std::clone::Clone { <treewarden_runtime::Router<M>>::broadcast(_0, _1).await }
fn f402(_0: treewarden_runtime::Routing) -> treewarden_runtime::RouterBuilder { <treewarden_runtime::Router<()>>::builder(_0) }
fn f403<M: std::marker::Send + 'static>(_0: treewarden_runtime::Routing) -> treewarden_runtime::Router<M> where M:  { <treewarden_runtime::Router<M>>::new(_0) }
fn f404<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: treewarden_runtime::ActorRef<M>) where M:  { <treewarden_runtime::Router<M>>::add(_0, _1) }
fn f405<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::ActorRef<M>) -> std::option::Option<treewarden_runtime::Leaving<M>> where M:  { <treewarden_runtime::Router<M>>::remove(_0, _1) }
fn f406<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>) -> std::vec::Vec<treewarden_runtime::WorkerLoad<M>> where M:  { <treewarden_runtime::Router<M>>::workers(_0) }
fn f407<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>) -> usize where M:  { <treewarden_runtime::Router<M>>::count(_0) }
fn f408<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::ActorRef<M>, _2: std::option::Option<std::time::Duration>) -> bool where M:  { <treewarden_runtime::Router<M>>::eject(_0, _1, _2) }
fn f409<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::ActorRef<M>) -> bool where M:  { <treewarden_runtime::Router<M>>::readmit(_0, _1) }
fn f410<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Router<M>, _1: & treewarden_runtime::ActorRef<M>, _2: bool) -> bool where M:  { <treewarden_runtime::Router<M>>::report(_0, _1, _2) }
fn f411<M: >(it: treewarden_runtime::Router<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f412<M: >(it: treewarden_runtime::Router<M>) -> impl std::marker::Unpin + std::clone::Clone where M:  { it }
fn f413<M: std::marker::Send + 'static>(it: treewarden_runtime::Router<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_runtime::RouterBuilder as _;
fn f414(_0: treewarden_runtime::RouterBuilder, _1: treewarden_runtime::Ejection) -> treewarden_runtime::RouterBuilder { <treewarden_runtime::RouterBuilder>::eject(_0, _1) }
fn f415(_0: treewarden_runtime::RouterBuilder, _1: u64) -> treewarden_runtime::RouterBuilder { <treewarden_runtime::RouterBuilder>::seed(_0, _1) }
fn f416<M: std::marker::Send + 'static>(_0: treewarden_runtime::RouterBuilder) -> treewarden_runtime::Router<M> { <treewarden_runtime::RouterBuilder>::build::<M>(_0) }
fn f417(it: treewarden_runtime::RouterBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug { it }
use treewarden_runtime::Routing as _;
fn f418() -> treewarden_runtime::Routing { treewarden_runtime::Routing::RoundRobin {  } }
fn f419() -> treewarden_runtime::Routing { treewarden_runtime::Routing::LeastLoaded {  } }
fn f420(_0: treewarden_runtime::PeakEwma) -> treewarden_runtime::Routing { treewarden_runtime::Routing::PowerOfTwo { 0: _0 } }
fn f421() -> treewarden_runtime::Routing { treewarden_runtime::Routing::Rendezvous {  } }
fn f422(it: treewarden_runtime::Routing) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden_runtime::Shedding as _;
fn f423() -> std::time::Duration { <treewarden_runtime::Shedding>::DEFAULT_TARGET }
fn f424() -> std::time::Duration { <treewarden_runtime::Shedding>::DEFAULT_INTERVAL }
fn f425() -> treewarden_runtime::Shedding { <treewarden_runtime::Shedding>::adaptive() }
fn f426() -> treewarden_runtime::Shedding { <treewarden_runtime::Shedding>::codel() }
fn f427(_0: treewarden_runtime::Shedding, _1: std::time::Duration) -> treewarden_runtime::Shedding { <treewarden_runtime::Shedding>::target(_0, _1) }
fn f428(_0: treewarden_runtime::Shedding, _1: std::time::Duration) -> treewarden_runtime::Shedding { <treewarden_runtime::Shedding>::interval(_0, _1) }
fn f429(it: treewarden_runtime::Shedding) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_runtime::SlowSubscriber as _;
fn f430() -> treewarden_runtime::SlowSubscriber { treewarden_runtime::SlowSubscriber::Wait {  } }
fn f431() -> treewarden_runtime::SlowSubscriber { treewarden_runtime::SlowSubscriber::Miss {  } }
fn f432() -> treewarden_runtime::SlowSubscriber { treewarden_runtime::SlowSubscriber::Unsubscribe {  } }
fn f433(it: treewarden_runtime::SlowSubscriber) { match it { treewarden_runtime::SlowSubscriber::Wait { .. } => {}, treewarden_runtime::SlowSubscriber::Miss { .. } => {}, treewarden_runtime::SlowSubscriber::Unsubscribe { .. } => {} } }
fn f434(it: treewarden_runtime::SlowSubscriber) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Snapshot as _;
fn f435(_system: std::sync::Arc<str>, _roots: std::vec::Vec<treewarden_runtime::NodeSnapshot>, _dead_letters: u64) -> treewarden_runtime::Snapshot { treewarden_runtime::Snapshot { system: _system, roots: _roots, dead_letters: _dead_letters } }
fn f436(it: treewarden_runtime::Snapshot) -> std::sync::Arc<str> { it.system }
fn f437(it: treewarden_runtime::Snapshot) -> std::vec::Vec<treewarden_runtime::NodeSnapshot> { it.roots }
fn f438(it: treewarden_runtime::Snapshot) -> u64 { it.dead_letters }
fn f439<'this>(_0: &'this treewarden_runtime::Snapshot, _1: & str) -> std::option::Option<&'this treewarden_runtime::NodeSnapshot> { <treewarden_runtime::Snapshot>::find(_0, _1) }
fn f440(it: treewarden_runtime::Snapshot) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_runtime::SpawnError as _;
fn f441(_0: treewarden_runtime::NameTaken) -> treewarden_runtime::SpawnError { treewarden_runtime::SpawnError::NameTaken { 0: _0 } }
fn f442(_0: treewarden_runtime::WeighsOtherMessages) -> treewarden_runtime::SpawnError { treewarden_runtime::SpawnError::WeighsOtherMessages { 0: _0 } }
fn f443(_name: std::sync::Arc<str>) -> treewarden_runtime::SpawnError { treewarden_runtime::SpawnError::NoSuchDispatcher { name: _name } }
fn f444(_cause: std::sync::Arc<str>) -> treewarden_runtime::SpawnError { treewarden_runtime::SpawnError::NoThread { cause: _cause } }
fn f445(it: treewarden_runtime::SpawnError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::SpawnOptions as _;
fn f446() -> treewarden_runtime::SpawnOptions { <treewarden_runtime::SpawnOptions>::new() }
fn f447(_0: treewarden_runtime::SpawnOptions, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::SpawnOptions { <treewarden_runtime::SpawnOptions>::name(_0, _1) }
fn f448(_0: treewarden_runtime::SpawnOptions, _1: treewarden_runtime::Mailbox) -> treewarden_runtime::SpawnOptions { <treewarden_runtime::SpawnOptions>::mailbox(_0, _1) }
fn f449(_0: treewarden_runtime::SpawnOptions, _1: treewarden_runtime::Placement) -> treewarden_runtime::SpawnOptions { <treewarden_runtime::SpawnOptions>::placement(_0, _1) }
fn f450(it: treewarden_runtime::SpawnOptions) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden_runtime::Stash as _;
fn f451(_0: usize) -> treewarden_runtime::Stash { <treewarden_runtime::Stash>::bounded(_0) }
fn f452(_0: treewarden_runtime::Stash) -> treewarden_runtime::Stash { <treewarden_runtime::Stash>::kept_across_restarts(_0) }
fn f453(it: treewarden_runtime::Stash) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default { it }
use treewarden_runtime::StashFull as _;
fn f454<M: >(_message: M, _capacity: usize) -> treewarden_runtime::StashFull<M> { treewarden_runtime::StashFull { message: _message, capacity: _capacity } }
fn f455<M: >(it: treewarden_runtime::StashFull<M>) -> M { it.message }
fn f456<M: >(it: treewarden_runtime::StashFull<M>) -> usize { it.capacity }
fn f457<M: >(it: treewarden_runtime::StashFull<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f458<M: >(it: treewarden_runtime::StashFull<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f459<M: >(it: treewarden_runtime::StashFull<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f460<M: std::clone::Clone>(it: treewarden_runtime::StashFull<M>) -> impl std::clone::Clone where M:  { it }
fn f461<M: std::marker::Copy>(it: treewarden_runtime::StashFull<M>) -> impl std::marker::Copy where M:  { it }
fn f462<M: std::cmp::PartialEq>(it: treewarden_runtime::StashFull<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f463<M: std::cmp::Eq>(it: treewarden_runtime::StashFull<M>) -> impl std::cmp::Eq where M:  { it }
fn f464<M: >(it: treewarden_runtime::StashFull<M>) -> impl std::fmt::Debug + std::fmt::Display + std::error::Error where M:  { it }
use treewarden_runtime::Subscription as _;
fn f465<'this, T: >(_0: &'this treewarden_runtime::Subscription<T>) -> bool where T:  { <treewarden_runtime::Subscription<T>>::unsubscribe(_0) }
fn f466<'this, T: >(_0: &'this treewarden_runtime::Subscription<T>) -> u64 where T:  { <treewarden_runtime::Subscription<T>>::missed(_0) }
fn f467<T: >(it: treewarden_runtime::Subscription<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug where T:  { it }
use treewarden_runtime::Suspect as _;
fn f468(_sequence: u64, _label: &'static str, _context: std::option::Option<std::sync::Arc<treewarden_runtime::MessageContext>>) -> treewarden_runtime::Suspect { treewarden_runtime::Suspect { sequence: _sequence, label: _label, context: _context } }
fn f469(it: treewarden_runtime::Suspect) -> u64 { it.sequence }
fn f470(it: treewarden_runtime::Suspect) -> &'static str { it.label }
fn f471(it: treewarden_runtime::Suspect) -> std::option::Option<std::sync::Arc<treewarden_runtime::MessageContext>> { it.context }
fn f472(it: treewarden_runtime::Suspect) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::System as _;
fn f473<'this>(_0: &'this treewarden_runtime::System, _1: std::sync::Weak<(dyn treewarden_runtime::Root)>) -> treewarden_runtime::RootAttachment { <treewarden_runtime::System>::attach_root(_0, _1) }
fn f474<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::System, _1: A) -> treewarden_runtime::ActorRef<A::Msg> { <treewarden_runtime::System>::spawn::<A>(_0, _1) }
fn f475<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: A) -> std::result::Result<treewarden_runtime::ActorRef<A::Msg>, treewarden_runtime::NameTaken> { <treewarden_runtime::System>::spawn_named::<A>(_0, _1, _2) }
fn f476<'this, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::System, _1: treewarden_runtime::SpawnOptions, _2: A) -> std::result::Result<treewarden_runtime::ActorRef<A::Msg>, treewarden_runtime::SpawnError> { <treewarden_runtime::System>::spawn_with::<A>(_0, _1, _2) }
fn f477<'this, A: , F: , Fut: >(_0: &'this treewarden_runtime::System, _1: treewarden_runtime::host::HostSpec, _2: F, _3: std::sync::Arc<(dyn treewarden_runtime::host::Observer)>) -> std::result::Result<(treewarden_runtime::ActorRef<A::Msg>,treewarden_runtime::host::HostHandle,), treewarden_runtime::SpawnError> where A: treewarden_runtime::Actor, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<std::option::Option<A>, A::Error>> + std::marker::Send + 'static { <treewarden_runtime::System>::host::<A, F, Fut>(_0, _1, _2, _3) }
fn f478<'this>(_0: &'this treewarden_runtime::System, _1: & treewarden_runtime::Placement) -> std::result::Result<tokio::runtime::Handle, treewarden_runtime::SpawnError> { <treewarden_runtime::System>::runtime(_0, _1) }
fn f479<'this>(_0: &'this treewarden_runtime::System, _1: & tokio::runtime::Handle, _2: (impl std::future::Future<Output = ()> + std::marker::Send + 'static)) { <treewarden_runtime::System>::spawn_task(_0, _1, _2) }
fn f480(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::System { <treewarden_runtime::System>::new(_0) }
fn f481(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::System>::builder(_0) }
fn f482<'this>(_0: &'this treewarden_runtime::System) -> &'this str { <treewarden_runtime::System>::name(_0) }
fn f483<'this>(_0: &'this treewarden_runtime::System) -> usize { <treewarden_runtime::System>::hung(_0) }
fn f484<'this>(_0: &'this treewarden_runtime::System) -> u64 { <treewarden_runtime::System>::seed(_0) }
fn f485<'this>(_0: &'this treewarden_runtime::System) -> bool { <treewarden_runtime::System>::has_turnstile(_0) }
fn f486<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Registry { <treewarden_runtime::System>::registry(_0) }
fn f487<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::Groups { <treewarden_runtime::System>::groups(_0) }
fn f488<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::System, _1: & str) -> std::result::Result<treewarden_runtime::ActorRef<M>, treewarden_runtime::LookupError> { <treewarden_runtime::System>::actor::<M>(_0, _1) }
fn f489<'this>(_0: &'this treewarden_runtime::System) -> &'this treewarden_runtime::DeadLetters { <treewarden_runtime::System>::dead_letters(_0) }
fn f490<'this>(_0: &'this treewarden_runtime::System) -> treewarden_runtime::Snapshot { <treewarden_runtime::System>::snapshot(_0) }
async fn f491<'this>(_0: &'this treewarden_runtime::System) { <treewarden_runtime::System>::shutdown(_0).await }
fn f492<'this>(_0: &'this treewarden_runtime::System) -> bool { <treewarden_runtime::System>::is_closed(_0) }
fn f493<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::System, _1: (impl std::convert::Into<std::sync::Arc<str>>)) -> std::result::Result<treewarden_runtime::Topic<T>, treewarden_runtime::LookupError> { <treewarden_runtime::System>::topic::<T>(_0, _1) }
fn f494(it: treewarden_runtime::System) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::SystemBuilder as _;
fn f495(_0: treewarden_runtime::SystemBuilder, _1: usize) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::SystemBuilder>::max_hung(_0, _1) }
fn f496(_0: treewarden_runtime::SystemBuilder, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: tokio::runtime::Handle) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::SystemBuilder>::dispatcher(_0, _1, _2) }
fn f497(_0: treewarden_runtime::SystemBuilder, _1: u64) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::SystemBuilder>::seed(_0, _1) }
fn f498(_0: treewarden_runtime::SystemBuilder, _1: std::sync::Arc<(dyn treewarden_runtime::Turnstile)>) -> treewarden_runtime::SystemBuilder { <treewarden_runtime::SystemBuilder>::turnstile(_0, _1) }
fn f499(_0: treewarden_runtime::SystemBuilder) -> treewarden_runtime::System { <treewarden_runtime::SystemBuilder>::build(_0) }
fn f500(it: treewarden_runtime::SystemBuilder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden_runtime::Task as _;
use treewarden_runtime::Tell as _;
fn f501<'a, M: std::marker::Send + 'static>(_0: treewarden_runtime::Tell<'a, M>) -> std::option::Option<M> where M:  { <treewarden_runtime::Tell<'a, M>>::cancel(_0) }
fn f502<'a, M: >(it: treewarden_runtime::Tell<'a, M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f503<'a, M: >(it: treewarden_runtime::Tell<'a, M>) -> impl std::marker::Sync where M: std::marker::Sync + std::marker::Send, M:  { it }
fn f504<'of, M: >(it: treewarden_runtime::Tell<'of, M>) -> impl std::marker::Unpin + std::fmt::Debug { it }
fn f505<'of, M: std::marker::Send + 'static>(it: treewarden_runtime::Tell<'of, M>) -> impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::TellError<M>>> { it }
use treewarden_runtime::TellAllError as _;
fn f506<M: , I: >(_error: treewarden_runtime::TellError<M>, _rest: treewarden_runtime::Unsent<M, I>) -> treewarden_runtime::TellAllError<M, I> { treewarden_runtime::TellAllError { error: _error, rest: _rest } }
fn f507<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> treewarden_runtime::TellError<M> { it.error }
fn f508<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> treewarden_runtime::Unsent<M, I> { it.rest }
fn f509<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> impl std::marker::Send where M: std::marker::Send, I: std::marker::Send, M: , I:  { it }
fn f510<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> impl std::marker::Sync where M: std::marker::Sync, I: std::marker::Sync, M: , I:  { it }
fn f511<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> impl std::marker::Unpin where M: std::marker::Unpin, I: std::marker::Unpin, M: , I:  { it }
fn f512<M: , I: >(it: treewarden_runtime::TellAllError<M, I>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where M: , I:  { it }
use treewarden_runtime::TellError as _;
fn f513<M: >(_0: M) -> treewarden_runtime::TellError<M> { treewarden_runtime::TellError::Full { 0: _0 } }
fn f514<M: >(_0: M) -> treewarden_runtime::TellError<M> { treewarden_runtime::TellError::TooHeavy { 0: _0 } }
fn f515<M: >(_0: M) -> treewarden_runtime::TellError<M> { treewarden_runtime::TellError::Stopped { 0: _0 } }
fn f516<M: >(_0: M) -> treewarden_runtime::TellError<M> { treewarden_runtime::TellError::Gone { 0: _0 } }
fn f517<M: >(it: treewarden_runtime::TellError<M>) { match it { treewarden_runtime::TellError::Full { .. } => {}, treewarden_runtime::TellError::TooHeavy { .. } => {}, treewarden_runtime::TellError::Stopped { .. } => {}, treewarden_runtime::TellError::Gone { .. } => {} } }
fn f518<M: >(_0: treewarden_runtime::TellError<M>) -> M where M:  { <treewarden_runtime::TellError<M>>::into_message(_0) }
fn f519<M: , N: >(_0: treewarden_runtime::TellError<M>, _1: (impl std::ops::FnOnce(M) -> N)) -> treewarden_runtime::TellError<N> where M:  { <treewarden_runtime::TellError<M>>::map::<N>(_0, _1) }
fn f520<M: >(it: treewarden_runtime::TellError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f521<M: >(it: treewarden_runtime::TellError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f522<M: >(it: treewarden_runtime::TellError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f523<M: std::clone::Clone>(it: treewarden_runtime::TellError<M>) -> impl std::clone::Clone where M:  { it }
fn f524<M: std::marker::Copy>(it: treewarden_runtime::TellError<M>) -> impl std::marker::Copy where M:  { it }
fn f525<M: std::cmp::PartialEq>(it: treewarden_runtime::TellError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f526<M: std::cmp::Eq>(it: treewarden_runtime::TellError<M>) -> impl std::cmp::Eq where M:  { it }
fn f527<M: >(it: treewarden_runtime::TellError<M>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
use treewarden_runtime::Timer as _;
fn f528<'this>(_0: &'this treewarden_runtime::Timer) -> bool { <treewarden_runtime::Timer>::cancel(_0) }
fn f529<'this>(_0: &'this treewarden_runtime::Timer) -> bool { <treewarden_runtime::Timer>::is_active(_0) }
fn f530(it: treewarden_runtime::Timer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::TooFew as _;
fn f531<T: , W: , E: >(_needed: usize, _gathered: treewarden_runtime::Gathered<T, W, E>) -> treewarden_runtime::TooFew<T, W, E> { treewarden_runtime::TooFew { needed: _needed, gathered: _gathered } }
fn f532<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> usize { it.needed }
fn f533<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> treewarden_runtime::Gathered<T, W, E> { it.gathered }
fn f534<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::marker::Send where T: std::marker::Send, W: std::marker::Send, E: std::marker::Send, T: , W: , E:  { it }
fn f535<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::marker::Sync where T: std::marker::Sync, W: std::marker::Sync, E: std::marker::Sync, T: , W: , E:  { it }
fn f536<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::marker::Unpin where T: std::marker::Unpin, W: std::marker::Unpin, E: std::marker::Unpin, T: , W: , E:  { it }
fn f537<T: std::clone::Clone, W: std::clone::Clone, E: std::clone::Clone>(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::clone::Clone where T: , W: , E:  { it }
fn f538<T: std::fmt::Debug, W: std::fmt::Debug, E: std::fmt::Debug>(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::fmt::Debug where T: , W: , E:  { it }
fn f539<T: , W: std::fmt::Display, E: std::fmt::Display>(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::fmt::Display where T: , W: , E:  { it }
fn f540<T: , W: , E: >(it: treewarden_runtime::TooFew<T, W, E>) -> impl std::error::Error where T: std::fmt::Debug, W: std::fmt::Debug + std::fmt::Display, E: std::fmt::Debug + std::fmt::Display, T: , W: , E:  { it }
use treewarden_runtime::Topic as _;
fn f541<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::Topic<T>) -> &'this std::sync::Arc<str> where T:  { <treewarden_runtime::Topic<T>>::name(_0) }
fn f542<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::Topic<T>, _1: treewarden_runtime::Recipient<T>, _2: treewarden_runtime::SlowSubscriber) -> treewarden_runtime::Subscription<T> where T:  { <treewarden_runtime::Topic<T>>::subscribe(_0, _1, _2) }
fn f543<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::Topic<T>) -> usize where T:  { <treewarden_runtime::Topic<T>>::subscribers(_0) }
async fn f544<'this, T: std::clone::Clone + std::marker::Send + 'static>(_0: &'this treewarden_runtime::Topic<T>, _1: T) -> treewarden_runtime::Published where T:  { <treewarden_runtime::Topic<T>>::publish(_0, _1).await }
fn f545<T: >(it: treewarden_runtime::Topic<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug where T:  { it }
use treewarden_runtime::Turnstile as _;
fn f546<'this, This: treewarden_runtime::Turnstile>(_0: &'this This, _1: treewarden_runtime::Task) -> treewarden_runtime::Task { <This as treewarden_runtime::Turnstile>::pass(_0, _1) }
use treewarden_runtime::Unsent as _;
fn f547<M: , I: >(it: treewarden_runtime::Unsent<M, I>) -> impl std::marker::Send where I: std::marker::Send, M: std::marker::Send, M: , I:  { it }
fn f548<M: , I: >(it: treewarden_runtime::Unsent<M, I>) -> impl std::marker::Sync where I: std::marker::Sync, M: std::marker::Sync, M: , I:  { it }
fn f549<M: , I: >(it: treewarden_runtime::Unsent<M, I>) -> impl std::marker::Unpin where I: std::marker::Unpin, M: std::marker::Unpin, M: , I:  { it }
fn f550<M: , I: std::iter::Iterator<Item = M>>(it: treewarden_runtime::Unsent<M, I>) -> impl std::iter::Iterator<Item = M> where M: , I:  { it }
use treewarden_runtime::WeakActorRef as _;
fn f551<'this, M: >(_0: &'this treewarden_runtime::WeakActorRef<M>) -> std::option::Option<treewarden_runtime::ActorRef<M>> where M:  { <treewarden_runtime::WeakActorRef<M>>::upgrade(_0) }
fn f552<M: >(it: treewarden_runtime::WeakActorRef<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f553<M: >(it: treewarden_runtime::WeakActorRef<M>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where M:  { it }
use treewarden_runtime::WeighsOtherMessages as _;
fn f554(_weighed: &'static str, _received: &'static str) -> treewarden_runtime::WeighsOtherMessages { treewarden_runtime::WeighsOtherMessages { weighed: _weighed, received: _received } }
fn f555(it: treewarden_runtime::WeighsOtherMessages) -> &'static str { it.weighed }
fn f556(it: treewarden_runtime::WeighsOtherMessages) -> &'static str { it.received }
fn f557(it: treewarden_runtime::WeighsOtherMessages) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::Whereabouts as _;
fn f558() -> treewarden_runtime::Whereabouts { treewarden_runtime::Whereabouts::Awaiting {  } }
fn f559() -> treewarden_runtime::Whereabouts { treewarden_runtime::Whereabouts::Blocking {  } }
fn f560(it: treewarden_runtime::Whereabouts) { match it { treewarden_runtime::Whereabouts::Awaiting { .. } => {}, treewarden_runtime::Whereabouts::Blocking { .. } => {} } }
fn f561(it: treewarden_runtime::Whereabouts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::Work as _;
fn f562<T: std::marker::Send + 'static>(_0: treewarden_runtime::Work<T>) where T: std::marker::Send + 'static { <treewarden_runtime::Work<T>>::done(_0) }
fn f563<T: std::marker::Send + 'static>(_0: treewarden_runtime::Work<T>) -> T where T: std::marker::Send + 'static { <treewarden_runtime::Work<T>>::take(_0) }
fn f564<T: std::marker::Send + 'static>(_0: treewarden_runtime::Work<T>) where T: std::marker::Send + 'static { <treewarden_runtime::Work<T>>::give_back(_0) }
fn f565<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::Work<T>) -> u32 where T: std::marker::Send + 'static { <treewarden_runtime::Work<T>>::attempt(_0) }
fn f566<T: >(it: treewarden_runtime::Work<T>) -> impl std::marker::Send where T: std::marker::Send + 'static { it }
fn f567<T: >(it: treewarden_runtime::Work<T>) -> impl std::marker::Sync where T: std::marker::Sync, T: std::marker::Send + 'static { it }
fn f568<T: >(it: treewarden_runtime::Work<T>) -> impl std::marker::Unpin where T: std::marker::Unpin, T: std::marker::Send + 'static { it }
fn f569<T: std::marker::Send + 'static>(it: treewarden_runtime::Work<T>) -> impl std::ops::Deref<Target = T> + std::ops::DerefMut + std::fmt::Debug where T: std::marker::Send + 'static { it }
use treewarden_runtime::WorkCounts as _;
fn f570(it: treewarden_runtime::WorkCounts) -> usize { it.waiting }
fn f571(it: treewarden_runtime::WorkCounts) -> usize { it.held }
fn f572(it: treewarden_runtime::WorkCounts) -> u64 { it.done }
fn f573(it: treewarden_runtime::WorkCounts) -> u64 { it.crashed }
fn f574(it: treewarden_runtime::WorkCounts) -> u64 { it.redelivered }
fn f575(it: treewarden_runtime::WorkCounts) -> u64 { it.lost }
fn f576(it: treewarden_runtime::WorkCounts) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::WorkQueue as _;
fn f577<'this, T: std::marker::Send + 'static, A: treewarden_runtime::Actor>(_0: &'this treewarden_runtime::WorkQueue<T>, _1: & treewarden_runtime::Context<A>, _2: (impl std::ops::FnOnce(treewarden_runtime::Work<T>) -> A::Msg + std::marker::Send + 'static)) where T:  { <treewarden_runtime::WorkQueue<T>>::pull::<A>(_0, _1, _2) }
fn f578<T: std::marker::Send + 'static>(_0: usize) -> treewarden_runtime::WorkQueue<T> where T:  { <treewarden_runtime::WorkQueue<T>>::new(_0) }
fn f579<T: std::marker::Send + 'static>(_0: usize) -> treewarden_runtime::WorkQueueBuilder<T> where T:  { <treewarden_runtime::WorkQueue<T>>::builder(_0) }
async fn f580<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>, _1: T) -> std::result::Result<(), treewarden_runtime::PushError<T>> where T:  { <treewarden_runtime::WorkQueue<T>>::push(_0, _1).await }
fn f581<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>, _1: T) -> std::result::Result<(), treewarden_runtime::PushError<T>> where T:  { <treewarden_runtime::WorkQueue<T>>::try_push(_0, _1) }
async fn f582<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>) -> std::option::Option<treewarden_runtime::Work<T>> where T:  { <treewarden_runtime::WorkQueue<T>>::next(_0).await }
fn f583<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>) where T:  { <treewarden_runtime::WorkQueue<T>>::close(_0) }
async fn f584<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>) where T:  { <treewarden_runtime::WorkQueue<T>>::finished(_0).await }
fn f585<'this, T: std::marker::Send + 'static>(_0: &'this treewarden_runtime::WorkQueue<T>) -> treewarden_runtime::WorkCounts where T:  { <treewarden_runtime::WorkQueue<T>>::counts(_0) }
fn f586<T: >(it: treewarden_runtime::WorkQueue<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Send, T:  { it }
fn f587<T: >(it: treewarden_runtime::WorkQueue<T>) -> impl std::marker::Unpin + std::clone::Clone where T:  { it }
fn f588<T: std::marker::Send + 'static>(it: treewarden_runtime::WorkQueue<T>) -> impl std::fmt::Debug where T:  { it }
use treewarden_runtime::WorkQueueBuilder as _;
fn f589<T: std::marker::Send + 'static>(_0: treewarden_runtime::WorkQueueBuilder<T>, _1: u32) -> treewarden_runtime::WorkQueueBuilder<T> where T:  { <treewarden_runtime::WorkQueueBuilder<T>>::redeliver(_0, _1) }
fn f590<T: std::marker::Send + 'static>(_0: treewarden_runtime::WorkQueueBuilder<T>, _1: (impl std::ops::Fn(T) + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_runtime::WorkQueueBuilder<T> where T:  { <treewarden_runtime::WorkQueueBuilder<T>>::on_lost(_0, _1) }
fn f591<T: std::marker::Send + 'static>(_0: treewarden_runtime::WorkQueueBuilder<T>) -> treewarden_runtime::WorkQueue<T> where T:  { <treewarden_runtime::WorkQueueBuilder<T>>::build(_0) }
fn f592<T: >(it: treewarden_runtime::WorkQueueBuilder<T>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug where T:  { it }
use treewarden_runtime::WorkerLoad as _;
fn f593<M: >(it: treewarden_runtime::WorkerLoad<M>) -> treewarden_runtime::ActorRef<M> { it.worker }
fn f594<M: >(it: treewarden_runtime::WorkerLoad<M>) -> usize { it.in_flight }
fn f595<M: >(it: treewarden_runtime::WorkerLoad<M>) -> usize { it.queued }
fn f596<M: >(it: treewarden_runtime::WorkerLoad<M>) -> std::option::Option<std::time::Duration> { it.latency }
fn f597<M: >(it: treewarden_runtime::WorkerLoad<M>) -> bool { it.is_eligible }
fn f598<M: >(it: treewarden_runtime::WorkerLoad<M>) -> bool { it.is_ejected }
fn f599<'this, M: >(_0: &'this treewarden_runtime::WorkerLoad<M>) -> usize where M:  { <treewarden_runtime::WorkerLoad<M>>::outstanding(_0) }
fn f600<M: >(it: treewarden_runtime::WorkerLoad<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f601<M: >(it: treewarden_runtime::WorkerLoad<M>) -> impl std::marker::Unpin where M:  { it }
fn f602<M: std::clone::Clone>(it: treewarden_runtime::WorkerLoad<M>) -> impl std::clone::Clone where M:  { it }
fn f603<M: std::fmt::Debug>(it: treewarden_runtime::WorkerLoad<M>) -> impl std::fmt::Debug where M:  { it }
use treewarden_runtime::host as _;
use treewarden_runtime::host::HostHandle as _;
fn f604<'this>(_0: &'this treewarden_runtime::host::HostHandle) { <treewarden_runtime::host::HostHandle>::start(_0) }
fn f605<'this>(_0: &'this treewarden_runtime::host::HostHandle, _1: bool) { <treewarden_runtime::host::HostHandle>::stop(_0, _1) }
fn f606<'this>(_0: &'this treewarden_runtime::host::HostHandle) { <treewarden_runtime::host::HostHandle>::kill(_0) }
fn f607<'this>(_0: &'this treewarden_runtime::host::HostHandle, _1: treewarden_runtime::AddressState) { <treewarden_runtime::host::HostHandle>::mark(_0, _1) }
fn f608<'this>(_0: &'this treewarden_runtime::host::HostHandle, _1: treewarden_runtime::DeadLetterReason) { <treewarden_runtime::host::HostHandle>::discard_queue(_0, _1) }
fn f609<'this>(_0: &'this treewarden_runtime::host::HostHandle) { <treewarden_runtime::host::HostHandle>::retire(_0) }
fn f610<'this>(_0: &'this treewarden_runtime::host::HostHandle) -> treewarden_runtime::AddressState { <treewarden_runtime::host::HostHandle>::state(_0) }
fn f611<'this>(_0: &'this treewarden_runtime::host::HostHandle) -> usize { <treewarden_runtime::host::HostHandle>::queue_depth(_0) }
fn f612<'this>(_0: &'this treewarden_runtime::host::HostHandle) -> treewarden_runtime::MailboxLoad { <treewarden_runtime::host::HostHandle>::mailbox_load(_0) }
fn f613<'this>(_0: &'this treewarden_runtime::host::HostHandle) -> u64 { <treewarden_runtime::host::HostHandle>::handled(_0) }
fn f614<'this>(_0: &'this treewarden_runtime::host::HostHandle) -> std::sync::Arc<str> { <treewarden_runtime::host::HostHandle>::path(_0) }
fn f615<'this>(_0: &'this treewarden_runtime::host::HostHandle) -> treewarden_runtime::NodeSnapshot { <treewarden_runtime::host::HostHandle>::inspect(_0) }
fn f616(it: treewarden_runtime::host::HostHandle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::host::HostSpec as _;
fn f617(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_runtime::host::HostSpec { <treewarden_runtime::host::HostSpec>::new(_0) }
fn f618(_0: treewarden_runtime::host::HostSpec, _1: treewarden_runtime::Mailbox) -> treewarden_runtime::host::HostSpec { <treewarden_runtime::host::HostSpec>::mailbox(_0, _1) }
fn f619(_0: treewarden_runtime::host::HostSpec, _1: treewarden_runtime::HandlerBudget, _2: &'static std::panic::Location<'static>) -> treewarden_runtime::host::HostSpec { <treewarden_runtime::host::HostSpec>::budget(_0, _1, _2) }
fn f620(_0: treewarden_runtime::host::HostSpec, _1: treewarden_runtime::Placement) -> treewarden_runtime::host::HostSpec { <treewarden_runtime::host::HostSpec>::placement(_0, _1) }
fn f621(it: treewarden_runtime::host::HostSpec) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::host::Life as _;
fn f622(_incarnation: u64) -> treewarden_runtime::host::Life { treewarden_runtime::host::Life::Started { incarnation: _incarnation } }
fn f623(_incarnation: u64) -> treewarden_runtime::host::Life { treewarden_runtime::host::Life::Ignored { incarnation: _incarnation } }
fn f624(_incarnation: u64, _reason: treewarden_runtime::ExitReason) -> treewarden_runtime::host::Life { treewarden_runtime::host::Life::StartFailed { incarnation: _incarnation, reason: _reason } }
fn f625(_incarnation: u64, _reason: treewarden_runtime::ExitReason, _suspect: std::option::Option<treewarden_runtime::Suspect>) -> treewarden_runtime::host::Life { treewarden_runtime::host::Life::Exited { incarnation: _incarnation, reason: _reason, suspect: _suspect } }
fn f626(_incarnation: u64, _overrun: treewarden_runtime::Overrun) -> treewarden_runtime::host::Life { treewarden_runtime::host::Life::Overran { incarnation: _incarnation, overrun: _overrun } }
fn f627(it: treewarden_runtime::host::Life) { match it { treewarden_runtime::host::Life::Started { .. } => {}, treewarden_runtime::host::Life::Ignored { .. } => {}, treewarden_runtime::host::Life::StartFailed { .. } => {}, treewarden_runtime::host::Life::Exited { .. } => {}, treewarden_runtime::host::Life::Overran { .. } => {} } }
fn f628(it: treewarden_runtime::host::Life) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_runtime::host::Observer as _;
fn f629<'this, This: treewarden_runtime::host::Observer>(_0: &'this This, _1: treewarden_runtime::host::Life) { <This as treewarden_runtime::host::Observer>::on_life(_0, _1) }
fn f630<'this, This: treewarden_runtime::host::Observer>(_0: &'this This, _1: treewarden_runtime::host::Life) { <This as treewarden_runtime::host::Observer>::on_life_at_rest(_0, _1) }
use treewarden_runtime::host::thread_of as _;
fn f631(_0: & str) -> std::thread::Builder { treewarden_runtime::host::thread_of(_0) }
use treewarden_runtime::of_receiver as _;
fn f632<T: >(_0: tokio::sync::mpsc::Receiver<T>) -> treewarden_runtime::ReceiverStream<T> { treewarden_runtime::of_receiver::<T>(_0) }
use treewarden_runtime::record_panic_locations as _;
fn f633() { treewarden_runtime::record_panic_locations() }
use treewarden_runtime::routing as _;
use treewarden_runtime::routing::Candidates as _;
fn f634<'this, This: treewarden_runtime::routing::Candidates>(_0: &'this This) -> usize { <This as treewarden_runtime::routing::Candidates>::count(_0) }
fn f635<'this, This: treewarden_runtime::routing::Candidates>(_0: &'this This, _1: usize) -> bool { <This as treewarden_runtime::routing::Candidates>::is_eligible(_0, _1) }
fn f636<'this, This: treewarden_runtime::routing::Candidates>(_0: &'this This, _1: usize) -> u64 { <This as treewarden_runtime::routing::Candidates>::identity(_0, _1) }
fn f637<'this, This: treewarden_runtime::routing::Candidates>(_0: &'this This, _1: usize) -> usize { <This as treewarden_runtime::routing::Candidates>::outstanding(_0, _1) }
fn f638<'this, This: treewarden_runtime::routing::Candidates>(_0: &'this This, _1: usize) -> std::option::Option<f64> { <This as treewarden_runtime::routing::Candidates>::latency(_0, _1) }
use treewarden_runtime::routing::Draw as _;
fn f639(_turn: usize, _random: u64, _key: std::option::Option<u64>) -> treewarden_runtime::routing::Draw { treewarden_runtime::routing::Draw { turn: _turn, random: _random, key: _key } }
fn f640(it: treewarden_runtime::routing::Draw) -> usize { it.turn }
fn f641(it: treewarden_runtime::routing::Draw) -> u64 { it.random }
fn f642(it: treewarden_runtime::routing::Draw) -> std::option::Option<u64> { it.key }
fn f643(it: treewarden_runtime::routing::Draw) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug { it }
use treewarden_runtime::routing::Health as _;
fn f644<'this>(_0: &'this treewarden_runtime::routing::Health, _1: tokio::time::Instant) -> bool { <treewarden_runtime::routing::Health>::is_ejected(_0, _1) }
fn f645<'this>(_0: &'this treewarden_runtime::routing::Health) -> bool { <treewarden_runtime::routing::Health>::is_clean(_0) }
fn f646<'this>(_0: &'this mut treewarden_runtime::routing::Health, _1: tokio::time::Instant, _2: std::option::Option<std::time::Duration>) { <treewarden_runtime::routing::Health>::eject_by_hand(_0, _1, _2) }
fn f647<'this>(_0: &'this mut treewarden_runtime::routing::Health) { <treewarden_runtime::routing::Health>::readmit(_0) }
fn f648<'this>(_0: &'this mut treewarden_runtime::routing::Health, _1: tokio::time::Instant) { <treewarden_runtime::routing::Health>::succeeded(_0, _1) }
fn f649<'this>(_0: &'this mut treewarden_runtime::routing::Health, _1: tokio::time::Instant, _2: & treewarden_runtime::Ejection, _3: (impl std::ops::FnOnce() -> bool)) -> bool { <treewarden_runtime::routing::Health>::failed(_0, _1, _2, _3) }
fn f650(it: treewarden_runtime::routing::Health) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_runtime::routing::Latency as _;
fn f651<'this>(_0: &'this treewarden_runtime::routing::Latency, _1: tokio::time::Instant, _2: std::time::Duration) -> std::option::Option<f64> { <treewarden_runtime::routing::Latency>::read(_0, _1, _2) }
fn f652<'this>(_0: &'this mut treewarden_runtime::routing::Latency, _1: std::time::Duration, _2: tokio::time::Instant, _3: std::time::Duration) { <treewarden_runtime::routing::Latency>::answered(_0, _1, _2, _3) }
fn f653<'this>(_0: &'this mut treewarden_runtime::routing::Latency, _1: std::time::Duration, _2: tokio::time::Instant, _3: std::time::Duration) { <treewarden_runtime::routing::Latency>::unanswered(_0, _1, _2, _3) }
fn f654(it: treewarden_runtime::routing::Latency) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::default::Default { it }
use treewarden_runtime::routing::Need as _;
fn f655(_0: usize) -> treewarden_runtime::routing::Need { treewarden_runtime::routing::Need::Some { 0: _0 } }
fn f656() -> treewarden_runtime::routing::Need { treewarden_runtime::routing::Need::All {  } }
fn f657(it: treewarden_runtime::routing::Need) { match it { treewarden_runtime::routing::Need::Some { .. } => {}, treewarden_runtime::routing::Need::All { .. } => {} } }
fn f658(it: treewarden_runtime::routing::Need) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_runtime::routing::choose as _;
fn f659(_0: treewarden_runtime::Routing, _1: treewarden_runtime::routing::Draw, _2: & (impl treewarden_runtime::routing::Candidates)) -> std::option::Option<usize> { treewarden_runtime::routing::choose(_0, _1, _2) }
use treewarden_runtime::routing::collect as _;
async fn f660<T: , W: , E: , A: >(_0: treewarden_runtime::routing::Need, _1: treewarden_runtime::Gathered<T, W, E>, _2: std::vec::Vec<(W,A,)>) -> std::result::Result<treewarden_runtime::Gathered<T, W, E>, treewarden_runtime::TooFew<T, W, E>> where A: std::future::Future<Output = std::result::Result<T, E>> { treewarden_runtime::routing::collect::<T, W, E, A>(_0, _1, _2).await }
use treewarden_runtime::routing::hash_of as _;
fn f661<K: std::hash::Hash + ?std::marker::Sized>(_0: & K) -> u64 { treewarden_runtime::routing::hash_of::<K>(_0) }
use treewarden_runtime::routing::mix as _;
fn f662(_0: u64) -> u64 { treewarden_runtime::routing::mix(_0) }
use treewarden_runtime::wire as _;
use treewarden_runtime::wire::Export as _;
use treewarden_runtime::wire::Import as _;
fn f663<'this, This: treewarden_runtime::wire::Import>(_0: &'this This, _1: u64) -> treewarden_runtime::wire::ReplySource { <This as treewarden_runtime::wire::Import>::import(_0, _1) }
use treewarden_runtime::wire::ReplySink as _;
use treewarden_runtime::wire::ReplySource as _;
use treewarden_runtime::wire::receive as _;
fn f664<R: >(_0: std::sync::Arc<(dyn treewarden_runtime::wire::Import)>, _1: (impl std::ops::FnOnce() -> R)) -> R { treewarden_runtime::wire::receive::<R>(_0, _1) }
use treewarden_runtime::wire::ship as _;
fn f665<R: >(_0: treewarden_runtime::wire::Export, _1: (impl std::ops::FnOnce() -> R)) -> R { treewarden_runtime::wire::ship::<R>(_0, _1) }
