//! What `treewarden_consensus` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f33(it: treewarden_consensus::ConsensusError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display + std::convert::From<treewarden_consensus::Unserved> { it }
fn f40(it: treewarden_consensus::NotConfigured) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f46<'this>(_0: &'this treewarden_consensus::RecoverError) -> bool { <treewarden_consensus::RecoverError>::is_usage_error(_0) }
fn f48(it: treewarden_consensus::RecoverError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f54(it: treewarden_consensus::Recovered) -> std::option::Option<std::string::String> { it.damage }
fn f70<'this>(_0: &'this treewarden_consensus::Report) -> bool { <treewarden_consensus::Report>::is_healthy(_0) }
fn f78<'this>(_0: &'this treewarden_consensus::Timing, _1: std::time::Duration) -> std::time::Duration { <treewarden_consensus::Timing>::holder_ttl(_0, _1) }
fn f80<'this>(_0: &'this treewarden_consensus::Timing, _1: std::time::Duration) -> std::time::Duration { <treewarden_consensus::Timing>::store_ttl(_0, _1) }
fn f105(it: treewarden_consensus::control::ControlError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
fn f123<'this, T: >(_0: &'this treewarden_consensus::engine::Engine, _1: (impl std::ops::FnOnce(& treewarden_consensus::state::State) -> T)) -> T { <treewarden_consensus::engine::Engine>::read_stale::<T>(_0, _1) }
fn f134(_0: treewarden_consensus::engine::EngineOptions, _1: bool) -> treewarden_consensus::engine::EngineOptions { <treewarden_consensus::engine::EngineOptions>::must_exist(_0, _1) }
fn f140(it: treewarden_consensus::engine::InitializeError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f152(it: treewarden_consensus::engine::OpenError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::error::Error + std::fmt::Display + std::convert::From<treewarden_persistence::storage::StorageError> { it }
fn f155(it: treewarden_consensus::engine::PeerError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::error::Error + std::fmt::Display { it }
fn f171(it: treewarden_consensus::engine::Refusal) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + serde::ser::Serialize + std::error::Error + std::fmt::Display { it }
