//! What `treewarden` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden::cluster::ActorHandle as _;
use treewarden::cluster::groups::BlockingCallError as _;
use treewarden::cluster::groups::ClusterMonitor as _;
use treewarden::cluster::groups::HandleAsk as _;
use treewarden::cluster::groups::HandleTell as _;
use treewarden::cluster::groups::WaitLimits as _;
use treewarden::cluster::remote::from_message_pack as _;
use treewarden::placement::singleton::Singleton as _;
use treewarden::runtime::Monitorable as _;
use treewarden::singleton::Singleton as _;
fn f89<M: treewarden_remote::RemoteMessage, A: , F: , Fut: >(_0: & str, _1: & std::sync::Arc<treewarden_cluster::Node>, _2: F) -> treewarden::singleton::Singleton<M> where M: , A: treewarden_runtime::Actor<Msg = M>, F: std::ops::Fn(treewarden_cluster::singleton::Term) -> Fut + std::marker::Send + std::marker::Sync + 'static, Fut: std::future::Future<Output = std::result::Result<A, A::Error>> + std::marker::Send + 'static { <treewarden::singleton::Singleton<M>>::new::<A, F, Fut>(_0, _1, _2) }
fn f90<M: treewarden_remote::RemoteMessage>(_0: treewarden::singleton::Singleton<M>, _1: (impl std::convert::Into<treewarden_cluster::singleton::SingletonOptions>)) -> treewarden::singleton::Singleton<M> where M:  { <treewarden::singleton::Singleton<M>>::config(_0, _1) }
fn f91<M: treewarden_remote::RemoteMessage>(_0: treewarden::singleton::Singleton<M>, _1: (impl std::ops::Fn(treewarden_supervisor::Child) -> treewarden_supervisor::Child + std::marker::Send + std::marker::Sync + 'static)) -> treewarden::singleton::Singleton<M> where M:  { <treewarden::singleton::Singleton<M>>::configure_actor(_0, _1) }
fn f92<'this, M: treewarden_remote::RemoteMessage>(_0: &'this treewarden::singleton::Singleton<M>) -> treewarden_cluster::ActorHandle<M> where M:  { <treewarden::singleton::Singleton<M>>::handle(_0) }
fn f93<M: >(it: treewarden::singleton::Singleton<M>) -> impl std::marker::Send + std::marker::Sync where M: std::marker::Send, M:  { it }
fn f94<M: >(it: treewarden::singleton::Singleton<M>) -> impl std::marker::Unpin + std::fmt::Debug where M:  { it }
fn f95<M: treewarden_remote::RemoteMessage>(it: treewarden_supervisor::Child) -> impl std::convert::From<treewarden::singleton::Singleton<M>> { it }
use treewarden::supervisor::Listener as _;
use treewarden::supervisor::TreeFailed as _;
fn f118() -> treewarden::testkit::NodeFault { treewarden::testkit::NodeFault::RejectsTcp {  } }
