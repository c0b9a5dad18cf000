//! What `treewarden_regions` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f14(it: treewarden_regions::JoinError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display { it }
