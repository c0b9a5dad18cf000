//! What `treewarden` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden::app::ActivityContext as _;
use treewarden::app::ActivityError as _;
use treewarden::app::ActivityFn as _;
use treewarden::app::ActivityOptions as _;
use treewarden::app::Deliveries as _;
use treewarden::app::FormatStatus as _;
use treewarden::app::Index as _;
use treewarden::app::IndexKey as _;
use treewarden::app::IndexQuery as _;
use treewarden::app::Outcome as _;
use treewarden::app::PageRequest as _;
use treewarden::app::Position as _;
use treewarden::app::Presence as _;
use treewarden::app::ProgressError as _;
use treewarden::app::Schedule as _;
use treewarden::app::ScheduleError as _;
use treewarden::app::ServerSentEvents as _;
use treewarden::app::ShutdownSignal as _;
use treewarden::app::StdError as _;
use treewarden::app::StdErrorExt as _;
use treewarden::app::Subscribe as _;
use treewarden::app::Subscription as _;
use treewarden::app::SubscriptionError as _;
use treewarden::app::Suspect as _;
use treewarden::app::Update as _;
use treewarden::app::WriteToken as _;
use treewarden::app::prelude as _;
use treewarden::app::prelude::ActivityContext as _;
use treewarden::app::prelude::ActivityError as _;
use treewarden::app::prelude::ActivityOptions as _;
use treewarden::app::prelude::App as _;
use treewarden::app::prelude::AppConfig as _;
use treewarden::app::prelude::CallError as _;
use treewarden::app::prelude::Context as _;
use treewarden::app::prelude::Delivery as _;
use treewarden::app::prelude::Entities as _;
use treewarden::app::prelude::EntityOptions as _;
use treewarden::app::prelude::Failure as _;
use treewarden::app::prelude::IdempotencyKey as _;
use treewarden::app::prelude::Index as _;
use treewarden::app::prelude::NotDelivered as _;
use treewarden::app::prelude::Outcome as _;
use treewarden::app::prelude::Page as _;
use treewarden::app::prelude::PageRequest as _;
use treewarden::app::prelude::Position as _;
use treewarden::app::prelude::Presence as _;
use treewarden::app::prelude::Schedule as _;
use treewarden::app::prelude::ServerSentEvents as _;
use treewarden::app::prelude::ShutdownSignal as _;
use treewarden::app::prelude::StdErrorExt as _;
use treewarden::app::prelude::Stored as _;
use treewarden::app::prelude::Subscribe as _;
use treewarden::app::prelude::SubscriptionError as _;
use treewarden::app::prelude::View as _;
use treewarden::app::prelude::WriteToken as _;
use treewarden::app::testkit as _;
use treewarden::app::testkit::NodeFault as _;
use treewarden::app::testkit::Simulation as _;
use treewarden::app::testkit::SimulationRun as _;
use treewarden::app::testkit::TestClient as _;
use treewarden::app::testkit::TestCluster as _;
use treewarden::app::testkit::TestClusterBuilder as _;
use treewarden::app::testkit::TestDatabase as _;
use treewarden::app::testkit::simulate as _;
use treewarden::operate::edge::ShutdownSignal as _;
use treewarden::persistence::actor::cbor::decode_checked as _;
use treewarden::testkit::NodeFault as _;
fn f90() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::Kill {  } }
fn f91() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::PowerLoss {  } }
fn f92() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::Pause {  } }
fn f93() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::Isolated {  } }
fn f94() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::CannotSend {  } }
fn f95() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::CannotReceive {  } }
fn f96(_0: usize) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::CannotSendTo { 0: _0 } }
fn f97(_delay: std::time::Duration, _loss: f64) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::BadNetwork { delay: _delay, loss: _loss } }
fn f98() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskFull {  } }
fn f99(_0: std::time::Duration) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskSlow { 0: _0 } }
fn f100() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskHangs {  } }
fn f101() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskFails {  } }
fn f102() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::DiskCorrupt {  } }
fn f103(_0: i64) -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::ClockJump { 0: _0 } }
fn f104(it: treewarden::testkit::NodeFault) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq { it }
use treewarden::testkit::Simulation as _;
fn f105() -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::new() }
fn f106(_0: treewarden::testkit::Simulation, _1: u64) -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::seeds(_0, _1) }
fn f107(_0: treewarden::testkit::Simulation, _1: u64) -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::seed(_0, _1) }
fn f108(_0: treewarden::testkit::Simulation, _1: std::time::Duration) -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::time_limit(_0, _1) }
fn f109(_0: treewarden::testkit::Simulation, _1: & [usize]) -> treewarden::testkit::Simulation { <treewarden::testkit::Simulation>::ranges(_0, _1) }
fn f110<'this>(_0: &'this treewarden::testkit::Simulation, _1: (impl std::ops::AsyncFn() + std::marker::Sync)) -> std::vec::Vec<treewarden::testkit::SimulationRun> { <treewarden::testkit::Simulation>::run(_0, _1) }
fn f111(_0: std::ops::Range<u64>) -> u64 { <treewarden::testkit::Simulation>::random(_0) }
fn f112(_0: (impl std::fmt::Display)) { <treewarden::testkit::Simulation>::note(_0) }
fn f113(it: treewarden::testkit::Simulation) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default { it }
use treewarden::testkit::SimulationRun as _;
fn f114(it: treewarden::testkit::SimulationRun) -> u64 { it.seed }
fn f115(it: treewarden::testkit::SimulationRun) -> std::time::Duration { it.elapsed }
fn f116(it: treewarden::testkit::SimulationRun) -> u64 { it.fingerprint }
fn f117(it: treewarden::testkit::SimulationRun) -> u64 { it.warnings }
fn f118(it: treewarden::testkit::SimulationRun) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden::testkit::TestClient as _;
async fn f126<'this, T: std::clone::Clone>(_0: &'this treewarden::testkit::TestClient<T>) -> T where T:  { <treewarden::testkit::TestClient<T>>::node(_0).await }
fn f127<T: >(it: treewarden::testkit::TestClient<T>) -> impl std::marker::Send + std::marker::Sync where T: std::marker::Send + std::marker::Sync, T:  { it }
fn f128<T: >(it: treewarden::testkit::TestClient<T>) -> impl std::marker::Unpin + std::fmt::Debug where T:  { it }
fn f129<T: std::clone::Clone>(it: treewarden::testkit::TestClient<T>) -> impl std::clone::Clone where T:  { it }
async fn f130<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: std::time::Duration) where T:  { <treewarden::testkit::TestCluster<T>>::advance(_0, _1).await }
fn f131<'this, T: std::clone::Clone + std::marker::Send + std::marker::Sync + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) -> treewarden::testkit::TestClient<T> where T:  { <treewarden::testkit::TestCluster<T>>::client(_0) }
async fn f132<T: std::marker::Send + 'static>(_0: usize, _1: (impl std::ops::Fn(& mut treewarden_app::App) -> std::result::Result<T, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden::testkit::TestCluster<T>, treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::start(_0, _1).await }
async fn f141<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize, _2: (impl std::ops::Fn(& mut treewarden_app::App) -> std::result::Result<T, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::restart_with(_0, _1, _2).await }
async fn f143<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::remove(_0, _1).await }
async fn f144<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::rolling_restart(_0).await }
fn f145<'this, T: std::marker::Send + 'static, R: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>, _1: usize, _2: (impl std::future::Future<Output = R> + std::marker::Send + 'static)) -> tokio::task::JoinHandle<R> where T:  { <treewarden::testkit::TestCluster<T>>::spawn::<R>(_0, _1, _2) }
fn f149<'this, T: std::marker::Send + 'static>(_0: &'this treewarden::testkit::TestCluster<T>) -> std::option::Option<treewarden::testkit::TestDatabase> where T:  { <treewarden::testkit::TestCluster<T>>::database(_0) }
fn f150<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize, _2: treewarden::testkit::NodeFault) where T:  { <treewarden::testkit::TestCluster<T>>::inject(_0, _1, _2) }
fn f151<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>) -> (usize,treewarden::testkit::NodeFault,) where T:  { <treewarden::testkit::TestCluster<T>>::inject_random(_0) }
async fn f152<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: usize) -> std::result::Result<(), treewarden_runtime::Failure> where T:  { <treewarden::testkit::TestCluster<T>>::repair(_0, _1).await }
async fn f153<'this, T: std::marker::Send + 'static>(_0: &'this mut treewarden::testkit::TestCluster<T>, _1: std::time::Duration) where T:  { <treewarden::testkit::TestCluster<T>>::random_faults(_0, _1).await }
fn f159(_0: treewarden::testkit::TestClusterBuilder, _1: (impl std::ops::Fn(treewarden_app::AppConfig) -> treewarden_app::AppConfig + std::marker::Send + std::marker::Sync + 'static)) -> treewarden::testkit::TestClusterBuilder { <treewarden::testkit::TestClusterBuilder>::configure(_0, _1) }
fn f160(_0: treewarden::testkit::TestClusterBuilder, _1: u64) -> treewarden::testkit::TestClusterBuilder { <treewarden::testkit::TestClusterBuilder>::disk_size(_0, _1) }
async fn f161<T: std::marker::Send + 'static>(_0: treewarden::testkit::TestClusterBuilder, _1: (impl std::ops::Fn(& mut treewarden_app::App) -> std::result::Result<T, treewarden_runtime::Failure> + std::marker::Send + std::marker::Sync + 'static)) -> std::result::Result<treewarden::testkit::TestCluster<T>, treewarden_runtime::Failure> { <treewarden::testkit::TestClusterBuilder>::start::<T>(_0, _1).await }
use treewarden::testkit::TestDatabase as _;
fn f163<'this>(_0: &'this treewarden::testkit::TestDatabase) { <treewarden::testkit::TestDatabase>::stop(_0) }
fn f164<'this>(_0: &'this treewarden::testkit::TestDatabase) { <treewarden::testkit::TestDatabase>::resume(_0) }
fn f165<'this>(_0: &'this mut treewarden::testkit::TestDatabase) { <treewarden::testkit::TestDatabase>::stop_replication(_0) }
fn f166<'this>(_0: &'this mut treewarden::testkit::TestDatabase) { <treewarden::testkit::TestDatabase>::fail_over(_0) }
fn f167(it: treewarden::testkit::TestDatabase) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug { it }
use treewarden::testkit::simulate as _;
fn f168(_0: (impl std::ops::AsyncFn() + std::marker::Sync)) { treewarden::testkit::simulate(_0) }
