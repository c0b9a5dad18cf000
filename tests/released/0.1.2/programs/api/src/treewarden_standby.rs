//! What `treewarden_standby` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f21(it: treewarden_standby::TakeOverError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
