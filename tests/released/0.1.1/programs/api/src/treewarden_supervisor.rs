//! What `treewarden_supervisor` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f65<S: , A: , F: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: S, _2: F) -> treewarden_supervisor::Child where S: std::marker::Send + 'static, A: treewarden_runtime::Actor, F: std::ops::Fn(treewarden_supervisor::Kept<S>) -> A + std::marker::Send + std::marker::Sync + 'static { <treewarden_supervisor::Child>::keeping::<S, A, F>(_0, _1, _2) }
fn f72<F: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Child where F: std::ops::Fn(treewarden_supervisor::ChildContext) -> std::result::Result<std::boxed::Box<(dyn treewarden_supervisor::ChildKind)>, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static { <treewarden_supervisor::Child>::custom::<F>(_0, _1) }
fn f76(_0: treewarden_supervisor::Child, _1: (impl std::convert::Into<treewarden_supervisor::Need>)) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::waits_for(_0, _1) }
fn f77(_0: treewarden_supervisor::Child, _1: treewarden_supervisor::Recycle) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::recycle(_0, _1) }
fn f83(_0: treewarden_supervisor::Child, _1: treewarden_runtime::Dispatcher) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::dispatcher(_0, _1) }
fn f84(_0: treewarden_supervisor::Child, _1: treewarden_runtime::Dispatcher) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::placement(_0, _1) }
fn f88<S: >(_0: S) -> treewarden_supervisor::Using<S> { <treewarden_supervisor::Child>::using::<S>(_0) }
use treewarden_supervisor::ChildContext as _;
fn f90<'this>(_0: &'this treewarden_supervisor::ChildContext) -> &'this treewarden_runtime::System { <treewarden_supervisor::ChildContext>::system(_0) }
fn f91<'this>(_0: &'this treewarden_supervisor::ChildContext) -> &'this std::sync::Arc<str> { <treewarden_supervisor::ChildContext>::path(_0) }
fn f92(it: treewarden_supervisor::ChildContext) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
fn f114<'this, This: treewarden_supervisor::ChildKind>(_0: &'this mut This, _1: treewarden_supervisor::Restart, _2: treewarden_supervisor::Shutdown) { <This as treewarden_supervisor::ChildKind>::configure(_0, _1, _2) }
fn f117<'this, This: treewarden_supervisor::ChildKind>(_0: &'this mut This) { <This as treewarden_supervisor::ChildKind>::renew(_0) }
fn f118<'this, This: treewarden_supervisor::ChildKind>(_0: &'this This) -> std::option::Option<u64> { <This as treewarden_supervisor::ChildKind>::memory(_0) }
fn f123<'this, This: treewarden_supervisor::ChildKind>(_0: &'this This, _1: & mut treewarden_runtime::TreeSnapshot) { <This as treewarden_supervisor::ChildKind>::inspect(_0, _1) }
fn f124<'this, This: treewarden_supervisor::ChildKind>(_0: &'this This, _1: & mut treewarden_runtime::NodeReading) { <This as treewarden_supervisor::ChildKind>::figures(_0, _1) }
use treewarden_supervisor::Due as _;
fn f130() -> treewarden_supervisor::Due { treewarden_supervisor::Due::Age {  } }
fn f131() -> treewarden_supervisor::Due { treewarden_supervisor::Due::Messages {  } }
fn f132() -> treewarden_supervisor::Due { treewarden_supervisor::Due::Memory {  } }
fn f133(it: treewarden_supervisor::Due) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::hash::Hash + std::fmt::Display { it }
use treewarden_supervisor::Exceeded as _;
fn f138(_restarts: u32, _period: std::time::Duration) -> treewarden_supervisor::Exceeded { treewarden_supervisor::Exceeded::Intensity { restarts: _restarts, period: _period } }
fn f139(_failures: u32) -> treewarden_supervisor::Exceeded { treewarden_supervisor::Exceeded::Consecutive { failures: _failures } }
fn f140(_unhealthy: std::time::Duration) -> treewarden_supervisor::Exceeded { treewarden_supervisor::Exceeded::Time { unhealthy: _unhealthy } }
fn f141(_0: treewarden_supervisor::Exceeded) -> treewarden_supervisor::Limit { <treewarden_supervisor::Exceeded>::limit(_0) }
fn f142(it: treewarden_supervisor::Exceeded) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_supervisor::GroupKilled as _;
fn f150(it: treewarden_supervisor::GroupKilled) -> std::process::ExitStatus { it.status }
fn f151(it: treewarden_supervisor::GroupKilled) -> std::vec::Vec<std::string::String> { it.killed }
fn f152(it: treewarden_supervisor::GroupKilled) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_supervisor::Kept as _;
fn f153<S: >(it: treewarden_supervisor::Kept<S>) -> impl std::marker::Send where S: std::marker::Send, S:  { it }
fn f154<S: >(it: treewarden_supervisor::Kept<S>) -> impl std::marker::Sync where S: std::marker::Send + std::marker::Sync, S:  { it }
fn f155<S: >(it: treewarden_supervisor::Kept<S>) -> impl std::marker::Unpin + std::ops::Deref<Target = S> + std::ops::DerefMut where S:  { it }
fn f156<S: std::fmt::Debug>(it: treewarden_supervisor::Kept<S>) -> impl std::fmt::Debug where S:  { it }
use treewarden_supervisor::Need as _;
fn f162(_0: (impl std::convert::Into<std::sync::Arc<str>>)) -> treewarden_supervisor::Need { <treewarden_supervisor::Need>::child(_0) }
fn f163<F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: F) -> treewarden_supervisor::Need where F: std::ops::Fn() -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = bool> + std::marker::Send + 'static { <treewarden_supervisor::Need>::probe::<F, Fut>(_0, _1) }
fn f164(it: treewarden_supervisor::Need) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::cmp::PartialEq + std::fmt::Debug { it }
fn f165<N: std::convert::Into<std::sync::Arc<str>>>(it: treewarden_supervisor::Need) -> impl std::convert::From<N> { it }
use treewarden_supervisor::Outcome as _;
fn f176<M: std::marker::Send + 'static>(it: treewarden_supervisor::PartitionSupervisor) -> impl treewarden_supervisor::Siblings<treewarden_supervisor::Partitions<M>> { it }
fn f184<M: std::marker::Send + 'static>(it: treewarden_supervisor::PartitionSupervisor) -> impl treewarden_supervisor::Siblings<treewarden_supervisor::Partitions<M>> { it }
fn f202<M: std::marker::Send + 'static>(it: treewarden_supervisor::Pool) -> impl treewarden_supervisor::Siblings<treewarden_supervisor::Workers<M>> { it }
use treewarden_supervisor::Recycle as _;
fn f215() -> treewarden_supervisor::Recycle { <treewarden_supervisor::Recycle>::new() }
fn f216(_0: treewarden_supervisor::Recycle, _1: std::time::Duration) -> treewarden_supervisor::Recycle { <treewarden_supervisor::Recycle>::age(_0, _1) }
fn f217(_0: treewarden_supervisor::Recycle, _1: u64) -> treewarden_supervisor::Recycle { <treewarden_supervisor::Recycle>::messages(_0, _1) }
fn f218(_0: treewarden_supervisor::Recycle, _1: u64, _2: (impl std::ops::Fn() -> u64 + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_supervisor::Recycle { <treewarden_supervisor::Recycle>::memory(_0, _1, _2) }
fn f219(_0: treewarden_supervisor::Recycle, _1: u64) -> treewarden_supervisor::Recycle { <treewarden_supervisor::Recycle>::process_memory(_0, _1) }
fn f220(it: treewarden_supervisor::Recycle) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::default::Default + std::cmp::PartialEq + std::fmt::Debug { it }
fn f226<R: >(_id: std::sync::Arc<str>, _need: std::sync::Arc<str>) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Waiting { id: _id, need: _need } }
fn f227<R: >(_id: std::sync::Arc<str>, _need: std::sync::Arc<str>) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::WaitOver { id: _id, need: _need } }
fn f228<R: >(_id: std::sync::Arc<str>, _generation: u64, _due: treewarden_supervisor::Due) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::Renewing { id: _id, generation: _generation, due: _due } }
fn f234<R: >(_id: std::sync::Arc<str>, _exceeded: treewarden_supervisor::Exceeded) -> treewarden_supervisor::Report<R> { treewarden_supervisor::Report::LimitExceeded { id: _id, exceeded: _exceeded } }
fn f269(it: treewarden_supervisor::ShutdownReport) -> std::vec::Vec<(std::sync::Arc<str>,treewarden_supervisor::Exceeded,)> { it.gave_up }
use treewarden_supervisor::SiblingError as _;
fn f272(_name: std::sync::Arc<str>, _present: std::vec::Vec<std::sync::Arc<str>>) -> treewarden_supervisor::SiblingError { treewarden_supervisor::SiblingError::Missing { name: _name, present: _present } }
fn f273(_name: std::sync::Arc<str>) -> treewarden_supervisor::SiblingError { treewarden_supervisor::SiblingError::StartsLater { name: _name } }
fn f274(_name: std::sync::Arc<str>) -> treewarden_supervisor::SiblingError { treewarden_supervisor::SiblingError::Itself { name: _name } }
fn f275(_name: std::sync::Arc<str>, _expected: &'static str, _found: &'static str) -> treewarden_supervisor::SiblingError { treewarden_supervisor::SiblingError::OtherType { name: _name, expected: _expected, found: _found } }
fn f276(it: treewarden_supervisor::SiblingError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error + std::convert::From<treewarden_runtime::LookupError> { it }
use treewarden_supervisor::Siblings as _;
use treewarden_supervisor::Spawned as _;
fn f281<'this>(_0: &'this treewarden_supervisor::Spawned) { <treewarden_supervisor::Spawned>::abort(_0) }
fn f282<'this>(_0: &'this treewarden_supervisor::Spawned) -> bool { <treewarden_supervisor::Spawned>::is_finished(_0) }
fn f283(it: treewarden_supervisor::Spawned) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::future::Future<Output = treewarden_runtime::ExitReason> { it }
fn f287(_id: std::sync::Arc<str>, _need: std::sync::Arc<str>) -> treewarden_supervisor::SpecError { treewarden_supervisor::SpecError::UnknownNeed { id: _id, need: _need } }
fn f312<T: >(_0: treewarden_supervisor::Supervisor, _1: & treewarden::config::Config<T>) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::configured::<T>(_0, _1) }
fn f321(_0: treewarden_supervisor::Supervisor, _1: usize) -> treewarden_supervisor::Supervisor { <treewarden_supervisor::Supervisor>::children_max(_0, _1) }
fn f345<'this, F: , Fut: >(_0: &'this treewarden_supervisor::Tree, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: F) -> treewarden_supervisor::Spawned where F: std::ops::FnMut() -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output: treewarden_supervisor::Outcome> + std::marker::Send + 'static { <treewarden_supervisor::Tree>::spawn::<F, Fut>(_0, _1, _2) }
fn f346<'this, F: , Fut: >(_0: &'this treewarden_supervisor::Tree, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: F) -> treewarden_supervisor::Spawned where F: std::ops::FnMut(tokio_util::sync::CancellationToken) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output: treewarden_supervisor::Outcome> + std::marker::Send + 'static { <treewarden_supervisor::Tree>::spawn_with_token::<F, Fut>(_0, _1, _2) }
fn f360<'this>(_0: &'this treewarden_supervisor::Tree) -> treewarden_runtime::TreeSnapshot { <treewarden_supervisor::Tree>::inspect(_0) }
fn f361<'this>(_0: &'this treewarden_supervisor::Tree) -> treewarden_runtime::Reader { <treewarden_supervisor::Tree>::read(_0) }
fn f366(it: &'static str) -> impl treewarden_supervisor::Siblings<treewarden_supervisor::Tree> { it }
fn f367(it: std::string::String) -> impl treewarden_supervisor::Siblings<treewarden_supervisor::Tree> { it }
fn f368(it: std::sync::Arc<str>) -> impl treewarden_supervisor::Siblings<treewarden_supervisor::Tree> { it }
use treewarden_supervisor::Using as _;
fn f374<S: , Given: , A: , F: , Fut: >(_0: treewarden_supervisor::Using<S>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: F) -> treewarden_supervisor::Child where S: , S: treewarden_supervisor::Siblings<Given>, Given: 'static, A: treewarden_runtime::Actor, F: std::ops::FnMut(treewarden_runtime::Init<A::Msg>, Given) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden_supervisor::Using<S>>::actor::<Given, A, F, Fut>(_0, _1, _2) }
fn f375<S: , Given: , F: , Fut: , E: >(_0: treewarden_supervisor::Using<S>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: F) -> treewarden_supervisor::Child where S: , S: treewarden_supervisor::Siblings<Given>, Given: 'static, F: std::ops::FnMut(treewarden_supervisor::TaskContext, Given) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = std::result::Result<(), E>> + std::marker::Send + 'static, E: std::convert::Into<treewarden_runtime::Failure> { <treewarden_supervisor::Using<S>>::task::<Given, F, Fut, E>(_0, _1, _2) }
fn f376<S: , Given: , F: , Fut: >(_0: treewarden_supervisor::Using<S>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: F) -> treewarden_supervisor::Child where S: , S: treewarden_supervisor::Siblings<Given>, Given: 'static, F: std::ops::FnMut(Given) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output = ()> + std::marker::Send + 'static { <treewarden_supervisor::Using<S>>::future::<Given, F, Fut>(_0, _1, _2) }
fn f377<S: , Given: , F: , E: >(_0: treewarden_supervisor::Using<S>, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: F) -> treewarden_supervisor::Child where S: , S: treewarden_supervisor::Siblings<Given>, Given: 'static, F: std::ops::Fn(& treewarden_supervisor::BlockingContext, Given) -> std::result::Result<(), E> + std::marker::Send + std::marker::Sync + 'static, E: std::convert::Into<treewarden_runtime::Failure> { <treewarden_supervisor::Using<S>>::blocking::<Given, F, E>(_0, _1, _2) }
fn f378<S: >(it: treewarden_supervisor::Using<S>) -> impl std::marker::Send + std::marker::Sync where S: std::marker::Sync + std::marker::Send, S:  { it }
fn f379<S: >(it: treewarden_supervisor::Using<S>) -> impl std::marker::Unpin + std::fmt::Debug where S:  { it }
fn f380<S: std::clone::Clone>(it: treewarden_supervisor::Using<S>) -> impl std::clone::Clone where S:  { it }
fn f385<M: std::marker::Send + 'static>(_0: treewarden_supervisor::Workers<M>) -> treewarden_supervisor::Workers<M> where M:  { <treewarden_supervisor::Workers<M>>::show(_0) }
fn f390<M: std::marker::Send + 'static>(it: treewarden_supervisor::Pool) -> impl treewarden_supervisor::Siblings<treewarden_supervisor::Workers<M>> { it }
use treewarden_supervisor::config as _;
use treewarden_supervisor::config::Config as _;
use treewarden_supervisor::config::ConfigError as _;
use treewarden_supervisor::config::Origin as _;
use treewarden_supervisor::config::Sources as _;
use treewarden_supervisor::config::TreeOnly as _;
use treewarden_supervisor::config::time as _;
use treewarden_supervisor::config::time::deserialize as _;
use treewarden_supervisor::config::time::serialize as _;
use treewarden_supervisor::run as _;
async fn f391<T: >(_0: (impl std::future::Future<Output = std::result::Result<T, treewarden_runtime::Failure>>)) -> std::process::ExitCode where T: std::convert::Into<std::option::Option<treewarden_supervisor::Tree>> { treewarden_supervisor::run::<T>(_0).await }
