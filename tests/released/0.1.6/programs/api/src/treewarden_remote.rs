//! What `treewarden_remote` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f111<'this>(_0: &'this mut treewarden_remote::Payload, _1: & (impl serde::ser::Serialize)) -> std::result::Result<(), treewarden_remote::CodecError> { <treewarden_remote::Payload>::message_pack(_0, _1) }
fn f144() -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::NotConnected {  } }
fn f145(_target: std::sync::Arc<str>) -> treewarden_remote::RemoteAskError { treewarden_remote::RemoteAskError::NoReceiver { target: _target } }
fn f179<M: treewarden_remote::RemoteMessage>(it: treewarden_remote::RemoteRef<M>) -> impl treewarden_runtime::Monitorable<M> where M:  { it }
fn f190<M: >(_message: M, _target: std::sync::Arc<str>) -> treewarden_remote::RemoteTellError<M> { treewarden_remote::RemoteTellError::NoReceiver { message: _message, target: _target } }
use treewarden_remote::from_message_pack as _;
fn f330<T: serde::de::DeserializeOwned>(_0: & [u8]) -> std::result::Result<T, treewarden_remote::CodecError> { treewarden_remote::from_message_pack::<T>(_0) }
