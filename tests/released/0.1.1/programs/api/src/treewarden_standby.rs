//! What `treewarden_standby` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_standby::Replica as _;
fn f1(_0: std::sync::Arc<treewarden_cluster::Node>, _1: & str, _2: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_standby::Replica { <treewarden_standby::Replica>::new(_0, _1, _2) }
fn f2(_0: std::sync::Arc<treewarden_cluster::Node>, _1: & str, _2: (impl std::convert::Into<std::path::PathBuf>), _3: treewarden_persistence::StoreOptions) -> treewarden_standby::Replica { <treewarden_standby::Replica>::with(_0, _1, _2, _3) }
fn f3<'this>(_0: &'this treewarden_standby::Replica, _1: (impl std::convert::Into<treewarden_cluster::singleton::SingletonOptions>), _2: (impl std::ops::Fn(& treewarden_persistence::Store, treewarden_cluster::singleton::Term) -> treewarden_supervisor::Supervisor + std::marker::Send + std::marker::Sync + 'static)) -> treewarden_supervisor::Child { <treewarden_standby::Replica>::child(_0, _1, _2) }
fn f4<'this>(_0: &'this treewarden_standby::Replica) -> treewarden_supervisor::Child { <treewarden_standby::Replica>::follower(_0) }
async fn f5<'this>(_0: &'this treewarden_standby::Replica) -> treewarden_standby::Status { <treewarden_standby::Replica>::status(_0).await }
async fn f6<'this>(_0: &'this treewarden_standby::Replica, _1: u64) -> std::result::Result<treewarden_persistence::Store, treewarden_standby::TakeOverError> { <treewarden_standby::Replica>::open(_0, _1).await }
fn f7(it: treewarden_standby::Replica) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_standby::Role as _;
fn f8() -> treewarden_standby::Role { treewarden_standby::Role::Idle {  } }
fn f9() -> treewarden_standby::Role { treewarden_standby::Role::Copy {  } }
fn f10() -> treewarden_standby::Role { treewarden_standby::Role::Writer {  } }
fn f11(it: treewarden_standby::Role) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_standby::Status as _;
fn f12(it: treewarden_standby::Status) -> treewarden_standby::Role { it.role }
fn f13(it: treewarden_standby::Status) -> u64 { it.position }
fn f14(it: treewarden_standby::Status) -> std::option::Option<treewarden_persistence::standby::Lag> { it.lag }
fn f15(it: treewarden_standby::Status) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_standby::TakeOverError as _;
fn f16(_epoch: u64) -> treewarden_standby::TakeOverError { treewarden_standby::TakeOverError::Late { epoch: _epoch } }
fn f17(_position: u64, _ahead: u64) -> treewarden_standby::TakeOverError { treewarden_standby::TakeOverError::Behind { position: _position, ahead: _ahead } }
fn f18() -> treewarden_standby::TakeOverError { treewarden_standby::TakeOverError::Unopened {  } }
fn f19(_0: treewarden_persistence::standby::StandbyError) -> treewarden_standby::TakeOverError { treewarden_standby::TakeOverError::Copy { 0: _0 } }
fn f20(_0: treewarden_persistence::OpenError) -> treewarden_standby::TakeOverError { treewarden_standby::TakeOverError::Open { 0: _0 } }
fn f21(it: treewarden_standby::TakeOverError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::fmt::Display + std::error::Error { it }
