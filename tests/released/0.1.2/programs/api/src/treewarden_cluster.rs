//! What `treewarden_cluster` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f45<'this>(_0: &'this treewarden_cluster::NodeConfig) -> &'this str { <treewarden_cluster::NodeConfig>::name(_0) }
fn f60(it: treewarden_cluster::NodeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f68() -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::NoTimers {  } }
fn f69() -> treewarden_cluster::agent::AgentError { treewarden_cluster::agent::AgentError::NoIo {  } }
fn f70(it: treewarden_cluster::agent::AgentError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f83(it: treewarden_cluster::agent::CallError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f135(it: treewarden_cluster::agent::SeedError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f151(it: treewarden_cluster::datagram::KeyError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f155(it: treewarden_cluster::datagram::KeyFileError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f174(it: treewarden_cluster::datagram::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::cmp::PartialOrd + std::cmp::Ord + std::hash::Hash + std::error::Error + std::fmt::Display { it }
fn f260<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::error::Error where treewarden_cluster::groups::ClusterTellError<M>: std::fmt::Debug + std::fmt::Display, M:  { it }
fn f261<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::fmt::Display where treewarden_runtime::TellError<M>: std::fmt::Display, treewarden_remote::RemoteTellError<M>: std::fmt::Display, M:  { it }
fn f262<M: >(it: treewarden_cluster::groups::ClusterTellError<M>) -> impl std::fmt::Debug where M:  { it }
fn f276(it: treewarden_cluster::groups::GroupAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f281(it: treewarden_cluster::groups::GroupError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f293<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::error::Error where treewarden_cluster::groups::GroupRouteError<M>: std::fmt::Debug + std::fmt::Display, M:  { it }
fn f294<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::fmt::Display where treewarden_cluster::groups::ClusterTellError<M>: std::fmt::Display, M:  { it }
fn f295<M: >(it: treewarden_cluster::groups::GroupRouteError<M>) -> impl std::fmt::Debug where M:  { it }
fn f347(it: treewarden_cluster::membership::CommandError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display + std::convert::From<treewarden_cluster::membership::NoticeError> + std::convert::From<treewarden_cluster::membership::ConfigError> + std::convert::From<treewarden_cluster::membership::MetadataError> { it }
fn f385(it: treewarden_cluster::membership::ConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f446(it: treewarden_cluster::membership::MetadataError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f455(it: treewarden_cluster::membership::NameError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f467(it: treewarden_cluster::membership::NoticeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f541(it: treewarden_cluster::node::VotersError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f555(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::DownAfter { <treewarden_cluster::partition::DownAfter>::new(_0) }
fn f557(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::DownAll { <treewarden_cluster::partition::DownAll>::new(_0) }
fn f559(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::KeepMajority { <treewarden_cluster::partition::KeepMajority>::new(_0) }
fn f563(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::KeepOldest { <treewarden_cluster::partition::KeepOldest>::new(_0) }
fn f572(_0: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::LeaseMajority { <treewarden_cluster::partition::LeaseMajority>::new(_0) }
use treewarden_cluster::partition::StabilityWindow as _;
fn f594(_stable_after: std::time::Duration, _restless: treewarden_cluster::partition::OnFlapping) -> treewarden_cluster::partition::StabilityWindow { treewarden_cluster::partition::StabilityWindow { stable_after: _stable_after, restless: _restless } }
fn f595(it: treewarden_cluster::partition::StabilityWindow) -> std::time::Duration { it.stable_after }
fn f596(it: treewarden_cluster::partition::StabilityWindow) -> treewarden_cluster::partition::OnFlapping { it.restless }
fn f597(_0: std::time::Duration) -> treewarden_cluster::partition::StabilityWindow { <treewarden_cluster::partition::StabilityWindow>::new(_0) }
fn f598<'this>(_0: &'this treewarden_cluster::partition::StabilityWindow, _1: usize) -> std::time::Duration { <treewarden_cluster::partition::StabilityWindow>::stable_after(_0, _1) }
fn f599(it: treewarden_cluster::partition::StabilityWindow) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::convert::From<std::time::Duration> { it }
fn f600(_0: usize, _1: (impl std::convert::Into<treewarden_cluster::partition::StabilityWindow>)) -> treewarden_cluster::partition::StaticQuorum { <treewarden_cluster::partition::StaticQuorum>::new(_0, _1) }
use treewarden_cluster::remote::DEPTH_MAX as _;
fn f687(it: treewarden_cluster::transport::IdentityError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f700<'this, This: treewarden_cluster::transport::Transport>(_0: &'this This) { <This as treewarden_cluster::transport::Transport>::close(_0) }
