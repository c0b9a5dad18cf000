//! What `treewarden_entities` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_entities::Ask as _;
fn f1<'a, K: , M: , T: , F: >(it: treewarden_entities::Ask<'a, K, M, T, F>) -> impl std::marker::Send where F: std::marker::Send, K: std::marker::Send + 'static, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F:  { it }
fn f2<'of, K: std::marker::Send + 'static, M: std::marker::Send + 'static, T: std::marker::Send + 'static, F: >(it: treewarden_entities::Ask<'of, K, M, T, F>) -> impl std::marker::Unpin + std::fmt::Debug { it }
use treewarden_entities::BusyKey as _;
fn f3<K: >(it: treewarden_entities::BusyKey<K>) -> K { it.key }
fn f4<K: >(it: treewarden_entities::BusyKey<K>) -> f64 { it.share }
fn f5<K: >(it: treewarden_entities::BusyKey<K>) -> impl std::marker::Send where K: std::marker::Send, K:  { it }
fn f6<K: >(it: treewarden_entities::BusyKey<K>) -> impl std::marker::Sync where K: std::marker::Sync, K:  { it }
fn f7<K: >(it: treewarden_entities::BusyKey<K>) -> impl std::marker::Unpin where K: std::marker::Unpin, K:  { it }
fn f8<K: std::clone::Clone>(it: treewarden_entities::BusyKey<K>) -> impl std::clone::Clone where K:  { it }
fn f9<K: std::fmt::Debug>(it: treewarden_entities::BusyKey<K>) -> impl std::fmt::Debug where K:  { it }
fn f10<K: std::cmp::PartialEq>(it: treewarden_entities::BusyKey<K>) -> impl std::cmp::PartialEq where K:  { it }
use treewarden_entities::ConfigError as _;
fn f11(it: treewarden_entities::ConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_entities::EndReason as _;
fn f12() -> treewarden_entities::EndReason { treewarden_entities::EndReason::Idle {  } }
fn f13() -> treewarden_entities::EndReason { treewarden_entities::EndReason::Displaced {  } }
fn f14() -> treewarden_entities::EndReason { treewarden_entities::EndReason::Stopped {  } }
fn f15() -> treewarden_entities::EndReason { treewarden_entities::EndReason::Moved {  } }
fn f16() -> treewarden_entities::EndReason { treewarden_entities::EndReason::Shutdown {  } }
fn f17(_0: treewarden_runtime::Failure) -> treewarden_entities::EndReason { treewarden_entities::EndReason::Failed { 0: _0 } }
fn f18<'this>(_0: &'this treewarden_entities::EndReason) -> &'static str { <treewarden_entities::EndReason>::kind(_0) }
fn f19(it: treewarden_entities::EndReason) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::fmt::Display { it }
use treewarden_entities::Entities as _;
fn f20<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_entities::Entities<K, M>, _1: & K, _2: M) -> treewarden_entities::Tell<'this, K, M> where K: , M:  { <treewarden_entities::Entities<K, M>>::tell(_0, _1, _2) }
fn f21<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_entities::Entities<K, M>, _1: & K, _2: M, _3: treewarden_runtime::MessageContext) -> treewarden_entities::Tell<'this, K, M> where K: , M:  { <treewarden_entities::Entities<K, M>>::tell_with(_0, _1, _2, _3) }
fn f22<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_entities::Entities<K, M>, _1: & K, _2: M) -> std::result::Result<(), treewarden_runtime::TellError<M>> where K: , M:  { <treewarden_entities::Entities<K, M>>::try_tell(_0, _1, _2) }
async fn f23<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_entities::Entities<K, M>, _1: & K) where K: , M:  { <treewarden_entities::Entities<K, M>>::wake(_0, _1).await }
fn f24<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_entities::Entities<K, M>) -> &'this std::sync::Arc<str> where K: , M:  { <treewarden_entities::Entities<K, M>>::kind(_0) }
fn f25<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_entities::Entities<K, M>, _1: & K) -> std::sync::Arc<str> where K: , M:  { <treewarden_entities::Entities<K, M>>::path_of(_0, _1) }
async fn f26<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_entities::Entities<K, M>, _1: & K) -> treewarden_entities::Located where K: , M:  { <treewarden_entities::Entities<K, M>>::locate(_0, _1).await }
async fn f27<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static>(_0: &'this treewarden_entities::Entities<K, M>) -> std::vec::Vec<treewarden_entities::BusyKey<K>> where K: , M:  { <treewarden_entities::Entities<K, M>>::busiest(_0).await }
fn f28<'this, K: treewarden_entities::Key, M: std::marker::Send + 'static, T: >(_0: &'this treewarden_entities::Entities<K, M>, _1: & K) -> treewarden_runtime::Recipient<T> where K: , M: , T: std::marker::Send + 'static, M: std::convert::From<T> { <treewarden_entities::Entities<K, M>>::recipient::<T>(_0, _1) }
fn f29<K: , M: >(it: treewarden_entities::Entities<K, M>) -> impl std::marker::Send + std::marker::Sync where K: std::marker::Send, M: std::marker::Send, K: , M:  { it }
fn f30<K: , M: >(it: treewarden_entities::Entities<K, M>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where K: , M:  { it }
use treewarden_entities::Entity as _;
fn f31<'this, This: treewarden_entities::Entity>(_0: &'this mut This, _1: & mut treewarden_entities::EntityContext<This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_entities::Entity>::started(_0, _1) }
fn f32<'this, This: treewarden_entities::Entity>(_0: &'this mut This, _1: This::Msg, _2: & mut treewarden_entities::EntityContext<This>) -> (impl std::future::Future<Output = std::result::Result<(), This::Error>> + std::marker::Send) { <This as treewarden_entities::Entity>::handle(_0, _1, _2) }
fn f33<'this, This: treewarden_entities::Entity>(_0: &'this mut This, _1: & treewarden_entities::EndReason, _2: & mut treewarden_entities::EntityContext<This>) -> (impl std::future::Future<Output = ()> + std::marker::Send) { <This as treewarden_entities::Entity>::stopped(_0, _1, _2) }
fn f34<'this, This: treewarden_entities::Entity>(_0: &'this This) -> usize { <This as treewarden_entities::Entity>::memory(_0) }
fn f35<This: treewarden_entities::Entity>(_0: & This::Msg) -> &'static str { <This as treewarden_entities::Entity>::label(_0) }
use treewarden_entities::EntityContext as _;
fn f36<'this, E: treewarden_entities::Entity>(_0: &'this treewarden_entities::EntityContext<E>) -> &'this E::Key where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::key(_0) }
fn f37<'this, E: treewarden_entities::Entity>(_0: &'this treewarden_entities::EntityContext<E>) -> &'this treewarden_entities::Entities<E::Key, E::Msg> where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::entities(_0) }
fn f38<'this, E: treewarden_entities::Entity>(_0: &'this treewarden_entities::EntityContext<E>) -> &'this treewarden_runtime::System where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::system(_0) }
fn f39<'this, E: treewarden_entities::Entity>(_0: &'this treewarden_entities::EntityContext<E>) -> std::sync::Arc<str> where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::path(_0) }
fn f40<'this, E: treewarden_entities::Entity>(_0: &'this treewarden_entities::EntityContext<E>) -> std::option::Option<&'this treewarden_runtime::MessageContext> where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::message(_0) }
fn f41<'this, E: treewarden_entities::Entity>(_0: &'this treewarden_entities::EntityContext<E>) -> treewarden::lease::Token where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::token(_0) }
fn f42<'this, E: treewarden_entities::Entity>(_0: &'this mut treewarden_entities::EntityContext<E>) where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::stop(_0) }
fn f43<'this, E: treewarden_entities::Entity>(_0: &'this mut treewarden_entities::EntityContext<E>, _1: std::time::Duration, _2: E::Msg) -> treewarden_entities::EntityTimer where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::send_after(_0, _1, _2) }
fn f44<'this, E: treewarden_entities::Entity>(_0: &'this mut treewarden_entities::EntityContext<E>, _1: std::time::Duration, _2: (impl std::ops::FnMut() -> E::Msg + std::marker::Send + 'static)) -> treewarden_entities::EntityTimer where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::send_every(_0, _1, _2) }
fn f45<'this, E: treewarden_entities::Entity>(_0: &'this mut treewarden_entities::EntityContext<E>, _1: treewarden_entities::EntityTimer) where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::cancel_timer(_0, _1) }
fn f46<'this, E: treewarden_entities::Entity>(_0: &'this mut treewarden_entities::EntityContext<E>, _1: E::Msg) -> std::result::Result<(), treewarden_runtime::StashFull<E::Msg>> where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::stash(_0, _1) }
fn f47<'this, E: treewarden_entities::Entity>(_0: &'this mut treewarden_entities::EntityContext<E>) where E: treewarden_entities::Entity { <treewarden_entities::EntityContext<E>>::unstash(_0) }
fn f48<E: >(it: treewarden_entities::EntityContext<E>) -> impl std::marker::Send where E: treewarden_entities::Entity { it }
fn f49<E: >(it: treewarden_entities::EntityContext<E>) -> impl std::marker::Unpin where <E as treewarden_entities::Entity>::Key: std::marker::Unpin, E: treewarden_entities::Entity { it }
fn f50<E: treewarden_entities::Entity>(it: treewarden_entities::EntityContext<E>) -> impl std::fmt::Debug where E: treewarden_entities::Entity { it }
use treewarden_entities::EntityState as _;
fn f51(it: treewarden_entities::EntityState) -> &'static str { it.stage }
fn f52(it: treewarden_entities::EntityState) -> usize { it.queued }
fn f53(it: treewarden_entities::EntityState) -> usize { it.stashed }
fn f54(it: treewarden_entities::EntityState) -> usize { it.timers }
fn f55(it: treewarden_entities::EntityState) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::default::Default + std::fmt::Display { it }
use treewarden_entities::EntityTimer as _;
fn f56(it: treewarden_entities::EntityTimer) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash { it }
use treewarden_entities::HASH_VERSION as _;
fn f57() -> u32 { treewarden_entities::HASH_VERSION }
use treewarden_entities::Key as _;
fn f58<'this, This: treewarden_entities::Key, R: >(_0: &'this This, _1: (impl std::ops::FnOnce(& [u8]) -> R)) -> R { <This as treewarden_entities::Key>::with_bytes::<R>(_0, _1) }
fn f59<'this, This: treewarden_entities::Key>(_0: &'this This) -> std::borrow::Cow<'this, str> { <This as treewarden_entities::Key>::text(_0) }
fn f60<This: treewarden_entities::Key>(_0: & str) -> std::option::Option<This> { <This as treewarden_entities::Key>::parse(_0) }
use treewarden_entities::Kind as _;
fn f61<K: treewarden_entities::Key, A: treewarden_runtime::Actor, F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_entities::Kind<treewarden_entities::WholeActor<K, A>> where F: std::ops::Fn(K, treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_entities::Kind<treewarden_entities::WholeActor<K, A>>>::of_actors::<F, Fut>(_0, _1) }
fn f62<K: treewarden_entities::Key, A: treewarden_runtime::Actor>(_0: treewarden_entities::Kind<treewarden_entities::WholeActor<K, A>>, _1: fn(& A) -> usize) -> treewarden_entities::Kind<treewarden_entities::WholeActor<K, A>> { <treewarden_entities::Kind<treewarden_entities::WholeActor<K, A>>>::memory_of(_0, _1) }
fn f63<K: treewarden_entities::Key, A: treewarden_persistence::actor::EventSourced, F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & treewarden_persistence::Store, _2: F) -> treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<A>>> where F: std::ops::Fn(K, treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<A>>>>::persistent::<F, Fut>(_0, _1, _2) }
fn f64<K: treewarden_entities::Key, A: treewarden_persistence::actor::EventSourced, F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & treewarden_persistence::Store, _2: treewarden_persistence::actor::PersistentOptions<A>, _3: F) -> treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<A>>> where F: std::ops::Fn(K, treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<A>>>>::persistent_with::<F, Fut>(_0, _1, _2, _3) }
fn f65<K: treewarden_entities::Key, A: treewarden_persistence::actor::EventSourced, S: , Opening: , F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: S, _2: treewarden_persistence::actor::PersistentOptions<A>, _3: F) -> treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<A>>> where S: std::ops::Fn(treewarden_entities::ShardId, treewarden::lease::Token) -> Opening + std::marker::Send + std::marker::Sync + 'static, Opening: std::future::Future<Output = std::result::Result<treewarden_persistence::Store, treewarden_runtime::Failure>> + std::marker::Send + 'static, F: std::ops::Fn(K, treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<A>>>>::persistent_in::<S, Opening, F, Fut>(_0, _1, _2, _3) }
fn f66<K: treewarden_entities::Key, A: treewarden_persistence::actor::StateStored, F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: & treewarden_persistence::Store, _2: F) -> treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<treewarden_persistence::actor::Whole<A>>>> where F: std::ops::Fn(K, treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<treewarden_persistence::actor::Whole<A>>>>>::state_stored::<F, Fut>(_0, _1, _2) }
fn f67<K: treewarden_entities::Key, A: treewarden_persistence::actor::StateStored, S: , Opening: , F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: S, _2: F) -> treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<treewarden_persistence::actor::Whole<A>>>> where S: std::ops::Fn(treewarden_entities::ShardId, treewarden::lease::Token) -> Opening + std::marker::Send + std::marker::Sync + 'static, Opening: std::future::Future<Output = std::result::Result<treewarden_persistence::Store, treewarden_runtime::Failure>> + std::marker::Send + 'static, F: std::ops::Fn(K, treewarden_runtime::Init<A::Msg>) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_entities::Kind<treewarden_entities::WholeActor<K, treewarden_persistence::actor::Persistent<treewarden_persistence::actor::Whole<A>>>>>::state_stored_in::<S, Opening, F, Fut>(_0, _1, _2) }
fn f68<E: treewarden_entities::Entity>(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: (impl std::ops::Fn(& E::Key) -> E + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::new(_0, _1) }
fn f69<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>, _1: (impl std::convert::Into<std::option::Option<std::time::Duration>>)) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::idle_after(_0, _1) }
fn f70<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>, _1: usize) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::awake_max(_0, _1) }
fn f71<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>, _1: u64) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::memory_max(_0, _1) }
fn f72<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>, _1: usize) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::queue(_0, _1) }
fn f73<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>, _1: u32, _2: std::time::Duration) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::failures_max(_0, _1, _2) }
fn f74<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>, _1: usize) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::waiting_max(_0, _1) }
fn f75<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>, _1: usize) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::hosts(_0, _1) }
fn f76<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>, _1: std::time::Duration) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::shutdown_timeout(_0, _1) }
fn f77<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>, _1: (impl std::ops::Fn(treewarden_entities::ShardChange) + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_entities::Kind<E> where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::watch_shards(_0, _1) }
fn f78<E: treewarden_entities::Entity>(_0: treewarden_entities::Kind<E>) -> (treewarden_entities::Entities<E::Key, E::Msg>,treewarden_supervisor::Child,) where E: treewarden_entities::Entity { <treewarden_entities::Kind<E>>::child(_0) }
fn f79<E: >(it: treewarden_entities::Kind<E>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin where E: treewarden_entities::Entity { it }
fn f80<E: treewarden_entities::Entity>(it: treewarden_entities::Kind<E>) -> impl std::fmt::Debug where E: treewarden_entities::Entity { it }
use treewarden_entities::Located as _;
fn f81(it: treewarden_entities::Located) -> std::sync::Arc<str> { it.path }
fn f82(it: treewarden_entities::Located) -> treewarden_entities::ShardId { it.shard }
fn f83(it: treewarden_entities::Located) -> std::option::Option<std::sync::Arc<str>> { it.host }
fn f84(it: treewarden_entities::Located) -> std::option::Option<treewarden_entities::EntityState> { it.state }
fn f85(it: treewarden_entities::Located) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_entities::Reminder as _;
fn f86(it: treewarden_entities::Reminder) -> std::string::String { it.key }
fn f87(it: treewarden_entities::Reminder) -> std::string::String { it.name }
fn f88(it: treewarden_entities::Reminder) -> std::time::SystemTime { it.due }
fn f89(it: treewarden_entities::Reminder) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_entities::Reminders as _;
fn f90<K: treewarden_entities::Key, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static, M: >(_0: & str, _1: & treewarden_persistence::Store, _2: & treewarden_entities::Entities<K, M>) -> (treewarden_entities::Reminders<K, R>,treewarden_supervisor::Child,) where K: , R: , M: std::convert::From<R> + std::marker::Send + 'static { <treewarden_entities::Reminders<K, R>>::new::<M>(_0, _1, _2) }
fn f91<K: treewarden_entities::Key, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static, M: >(_0: fn() -> std::time::SystemTime, _1: & str, _2: & treewarden_persistence::Store, _3: & treewarden_entities::Entities<K, M>) -> (treewarden_entities::Reminders<K, R>,treewarden_supervisor::Child,) where K: , R: , M: std::convert::From<R> + std::marker::Send + 'static { <treewarden_entities::Reminders<K, R>>::new_by::<M>(_0, _1, _2, _3) }
async fn f92<'this, K: treewarden_entities::Key, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static>(_0: &'this treewarden_entities::Reminders<K, R>, _1: & K, _2: (impl std::convert::Into<std::string::String>), _3: std::time::Duration, _4: R) -> std::result::Result<(), treewarden_runtime::AskError> where K: , R:  { <treewarden_entities::Reminders<K, R>>::set(_0, _1, _2, _3, _4).await }
async fn f93<'this, K: treewarden_entities::Key, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static>(_0: &'this treewarden_entities::Reminders<K, R>, _1: & K, _2: (impl std::convert::Into<std::string::String>)) -> std::result::Result<bool, treewarden_runtime::AskError> where K: , R:  { <treewarden_entities::Reminders<K, R>>::cancel(_0, _1, _2).await }
async fn f94<'this, K: treewarden_entities::Key, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static>(_0: &'this treewarden_entities::Reminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::AskError> where K: , R:  { <treewarden_entities::Reminders<K, R>>::remember(_0, _1).await }
async fn f95<'this, K: treewarden_entities::Key, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static>(_0: &'this treewarden_entities::Reminders<K, R>, _1: & K) -> std::result::Result<(), treewarden_runtime::AskError> where K: , R:  { <treewarden_entities::Reminders<K, R>>::forget(_0, _1).await }
async fn f96<'this, K: treewarden_entities::Key, R: treewarden_persistence::actor::Stored + std::marker::Send + 'static>(_0: &'this treewarden_entities::Reminders<K, R>) -> std::result::Result<std::vec::Vec<treewarden_entities::Reminder>, treewarden_runtime::AskError> where K: , R:  { <treewarden_entities::Reminders<K, R>>::pending(_0).await }
fn f97<K: , R: >(it: treewarden_entities::Reminders<K, R>) -> impl std::marker::Send + std::marker::Sync where K: std::marker::Send, R: std::marker::Send, K: , R:  { it }
fn f98<K: , R: >(it: treewarden_entities::Reminders<K, R>) -> impl std::marker::Unpin + std::clone::Clone + std::fmt::Debug where K: , R:  { it }
use treewarden_entities::SHARDS as _;
fn f99() -> usize { treewarden_entities::SHARDS }
use treewarden_entities::ShardChange as _;
fn f100(_shard: treewarden_entities::ShardId, _token: treewarden::lease::Token) -> treewarden_entities::ShardChange { treewarden_entities::ShardChange::Opened { shard: _shard, token: _token } }
fn f101(_shard: treewarden_entities::ShardId) -> treewarden_entities::ShardChange { treewarden_entities::ShardChange::Closed { shard: _shard } }
fn f102(it: treewarden_entities::ShardChange) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_entities::ShardId as _;
fn f103<K: treewarden_entities::Key>(_0: & K) -> treewarden_entities::ShardId { <treewarden_entities::ShardId>::of::<K>(_0) }
fn f104(_0: u16) -> std::option::Option<treewarden_entities::ShardId> { <treewarden_entities::ShardId>::new(_0) }
fn f105() -> (impl std::iter::ExactSizeIterator<Item = treewarden_entities::ShardId> + std::clone::Clone) { <treewarden_entities::ShardId>::all() }
fn f106(_0: treewarden_entities::ShardId) -> u16 { <treewarden_entities::ShardId>::get(_0) }
fn f107(it: treewarden_entities::ShardId) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::fmt::Display { it }
use treewarden_entities::Tell as _;
fn f108<'a, K: , M: >(it: treewarden_entities::Tell<'a, K, M>) -> impl std::marker::Send where K: std::marker::Send, M: std::marker::Send, K: , M:  { it }
fn f109<'a, K: , M: >(it: treewarden_entities::Tell<'a, K, M>) -> impl std::marker::Unpin where K: , M:  { it }
fn f110<'of, K: std::marker::Send + 'static, M: std::marker::Send + 'static>(it: treewarden_entities::Tell<'of, K, M>) -> impl std::future::Future<Output = std::result::Result<(), treewarden_runtime::TellError<M>>> { it }
fn f111<'of, K: , M: >(it: treewarden_entities::Tell<'of, K, M>) -> impl std::fmt::Debug { it }
use treewarden_entities::WholeActor as _;
fn f112<K: , A: >(it: treewarden_entities::WholeActor<K, A>) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin where K: treewarden_entities::Key, A: treewarden_runtime::Actor { it }
fn f113<K: treewarden_entities::Key, A: treewarden_runtime::Actor>(it: treewarden_entities::WholeActor<K, A>) -> impl treewarden_entities::Entity<Key = K, Msg = <A as treewarden_runtime::Actor>::Msg, Error = treewarden_runtime::Failure> + std::fmt::Debug where K: treewarden_entities::Key, A: treewarden_runtime::Actor { it }
