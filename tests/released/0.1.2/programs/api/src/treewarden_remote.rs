//! What `treewarden_remote` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f3(it: treewarden_remote::CodecError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
use treewarden_remote::DEPTH_MAX as _;
fn f4() -> usize { treewarden_remote::DEPTH_MAX }
fn f9(it: treewarden_remote::DeliveryError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f14(it: treewarden_remote::ExposeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f43(_bytes: usize) -> treewarden_remote::LinkConfigError { treewarden_remote::LinkConfigError::ClusterName { bytes: _bytes } }
fn f44(it: treewarden_remote::LinkConfigError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f94(it: treewarden_remote::LinksError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f144(it: treewarden_remote::RemoteAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display + std::convert::From<treewarden_runtime::AskError> { it }
fn f156<This: treewarden_remote::RemoteMessage>() -> u32 { <This as treewarden_remote::RemoteMessage>::COMPATIBLE_SINCE }
fn f157<'this, This: treewarden_remote::RemoteMessage>(_0: &'this This) -> u32 { <This as treewarden_remote::RemoteMessage>::introduced_in(_0) }
fn f193<M: >(it: treewarden_remote::RemoteTellError<M>) -> impl std::error::Error where treewarden_remote::RemoteTellError<M>: std::fmt::Debug + std::fmt::Display, M:  { it }
fn f194<M: >(it: treewarden_remote::RemoteTellError<M>) -> impl std::fmt::Display + std::fmt::Debug where M:  { it }
fn f204(it: treewarden_remote::UnknownTarget) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f254(it: treewarden_remote::frame::FrameError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
